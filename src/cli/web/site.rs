//! The files that `raft-play web` serves.
//!
//! All of them are read at the start, so no request can name a file on the disk.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write as _};
use std::path::Path;

use bytes::Bytes;
use flate2::{Compression, write::GzEncoder};
use headers::{ETag, HeaderMapExt, IfNoneMatch};
use http_body_util::Full;
use hyper::header::{ACCEPT_ENCODING, ALLOW, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE, VARY};
use hyper::{HeaderMap, Method, Request, Response, StatusCode};

/// `web/build` creates this file.
const PAGE: &[u8] = include_bytes!("../../../web/dist/raft-play.html");
const HTML: &str = "text/html; charset=utf-8";
/// Maximum size of the manual, in bytes. Ours has about 5 MB, and all of it stays in memory.
const MANUAL_MAX: u64 = 64 << 20;

/// The files by their addresses. All visitors share their bytes.
pub(super) struct StaticSite(BTreeMap<String, SiteFile>);

impl StaticSite {
    pub(super) fn of_page() -> io::Result<Self> {
        let page = SiteFile::new(HTML, PAGE.into())?;
        let addresses = ["/", "/index.html", "/raft-play.html"];
        Ok(Self(
            addresses.map(|address| (address.to_owned(), page.clone())).into(),
        ))
    }

    /// Adds the manual if this folder contains it. After an error, the site is unchanged.
    pub(super) fn add_manual(&mut self, folder: &Path) -> io::Result<()> {
        // A program that was moved can lie beside a private folder of the same name.
        if !folder.join("GOLAB.html").is_file() {
            return Ok(());
        }

        let mut files = BTreeMap::new();
        let mut room = MANUAL_MAX;
        add_folder(&mut files, &mut room, folder, "/manual")?;
        self.0.append(&mut files);
        Ok(())
    }

    pub(super) fn answer<B>(&self, request: &Request<B>) -> Response<Full<Bytes>> {
        let response = match self.0.get(request.uri().path()) {
            None => Response::builder()
                .status(StatusCode::NOT_FOUND)
                .body("There is no such page. Open /\n".into()),
            Some(file) if matches!(*request.method(), Method::GET | Method::HEAD) => {
                file.get(request.headers())
            }
            Some(_) => Response::builder()
                .status(StatusCode::METHOD_NOT_ALLOWED)
                .header(ALLOW, "GET, HEAD")
                .body(Full::default()),
        };
        response.expect("the headers are constants")
    }
}

/// Adds the files of a folder below an address, and takes their sizes from `room`. Symbolic links are left out.
fn add_folder(
    files: &mut BTreeMap<String, SiteFile>,
    room: &mut u64,
    folder: &Path,
    address: &str,
) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        let address = format!("{address}/{}", entry.file_name().display());

        let kind = entry.file_type()?;
        if kind.is_dir() {
            add_folder(files, room, &path, &address)?;
        } else if kind.is_file() {
            let too_large = || io::Error::other(format!("it has more than {} MiB", MANUAL_MAX >> 20));
            *room = room.checked_sub(entry.metadata()?.len()).ok_or_else(too_large)?;
            files.insert(
                address,
                SiteFile::new(media_type(&path), fs::read(&path)?.into())?,
            );
        }
    }
    Ok(())
}

fn media_type(path: &Path) -> &'static str {
    match path.extension().and_then(|ending| ending.to_str()) {
        Some("html") => HTML,
        Some("css") => "text/css",
        Some("js") => "text/javascript",
        Some("png") => "image/png",
        Some("svg") => "image/svg+xml",
        Some("woff2") => "font/woff2",
        _ => "text/plain; charset=utf-8",
    }
}

/// Both forms of a file.
#[derive(Clone)]
struct SiteFile {
    media_type: &'static str,
    plain: (ETag, Bytes),
    compressed: (ETag, Bytes),
}

impl SiteFile {
    fn new(media_type: &'static str, content: Bytes) -> io::Result<Self> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(&content)?;
        let tagged = |bytes: Bytes| {
            let tag = format!("\"{:x}-{:x}\"", bytes.len(), crc32c::crc32c(&bytes));
            (tag.parse().expect("digits in quotes are a tag"), bytes)
        };
        Ok(Self {
            media_type,
            plain: tagged(content),
            compressed: tagged(encoder.finish()?.into()),
        })
    }

    fn get(&self, headers: &HeaderMap) -> hyper::http::Result<Response<Full<Bytes>>> {
        let mut response = Response::builder()
            .header(CONTENT_TYPE, self.media_type)
            .header(VARY, "Accept-Encoding")
            .header(CACHE_CONTROL, "no-cache");
        let (tag, bytes) = if accepts_gzip(headers) {
            response = response.header(CONTENT_ENCODING, "gzip");
            &self.compressed
        } else {
            &self.plain
        };
        let mut response = match headers.typed_get::<IfNoneMatch>() {
            Some(known) if !known.precondition_passes(tag) => {
                response.status(StatusCode::NOT_MODIFIED).body(Full::default())?
            }
            Some(_) | None => response.body(bytes.clone().into())?,
        };
        response.headers_mut().typed_insert(tag.clone());
        Ok(response)
    }
}

fn accepts_gzip(headers: &HeaderMap) -> bool {
    let lines = headers
        .get_all(ACCEPT_ENCODING)
        .iter()
        .filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).any(|choice| {
        let (name, weight) = choice.split_once(';').unwrap_or((choice, "q=1"));
        name.trim().eq_ignore_ascii_case("gzip") && weight.contains(|digit| ('1'..='9').contains(&digit))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_our_own_manual_is_served() {
        let folder = tempfile::tempdir().unwrap();
        let status = |address| {
            let mut site = StaticSite::of_page().unwrap();
            site.add_manual(&folder.path().join("manual")).unwrap();
            site.answer(&Request::get(address).body(()).unwrap()).status()
        };
        fs::create_dir_all(folder.path().join("manual/reference")).unwrap();
        fs::write(folder.path().join("manual/reference/keys.html"), "Keys").unwrap();
        fs::write(folder.path().join("secret"), "").unwrap();
        assert_eq!(status("/manual/reference/keys.html"), StatusCode::NOT_FOUND);

        fs::write(folder.path().join("manual/GOLAB.html"), "Go").unwrap();
        assert_eq!(status("/manual/reference/keys.html"), StatusCode::OK);
        assert_eq!(status("/manual/../secret"), StatusCode::NOT_FOUND);
    }

    #[test]
    fn the_page_is_served_without_a_manual_that_is_too_large() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("GOLAB.html"), "Go").unwrap();
        let film = fs::File::create(folder.path().join("lecture.mp4")).unwrap();
        film.set_len(MANUAL_MAX - 1).unwrap();

        let mut site = StaticSite::of_page().unwrap();
        assert!(site.add_manual(folder.path()).is_err());
        assert_eq!(
            site.0.keys().collect::<Vec<_>>(),
            ["/", "/index.html", "/raft-play.html"]
        );
    }
}
