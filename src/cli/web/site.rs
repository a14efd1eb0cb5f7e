//! The files that `raft-play web` serves.
//!
//! All files are loaded at startup, so no request can name a file on the disk.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write as _};
use std::path::Path;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use headers::{ETag, HeaderMapExt, IfNoneMatch};
use http_body_util::Full;
use hyper::header::{ACCEPT_ENCODING, ALLOW, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE, VARY};
use hyper::{HeaderMap, Method, Request, Response, StatusCode};

/// `cargo page` creates this file.
const PAGE: &[u8] = include_bytes!("../../../web/dist/raft-play.html");
const HTML_MEDIA_TYPE: &str = "text/html; charset=utf-8";
/// Maximum size of the manual, in bytes. Ours has about 5 MB, and all of it stays in memory.
const MANUAL_BYTES_MAX: u64 = 64 << 20;

/// The files, by URL path. All responses share their bytes.
pub(super) struct StaticSite(BTreeMap<String, SiteFile>);

impl StaticSite {
    /// Creates a site with only the page that is built into the program.
    pub(super) fn with_built_in_page() -> io::Result<Self> {
        let page = SiteFile::new(HTML_MEDIA_TYPE, PAGE.into())?;
        let url_paths = ["/", "/index.html", "/raft-play.html"];
        let files = url_paths.map(|url_path| (url_path.to_owned(), page.clone()));
        Ok(Self(files.into()))
    }

    /// Adds the manual if this folder contains it. After an error, the site is unchanged.
    pub(super) fn add_manual(&mut self, folder: &Path) -> io::Result<()> {
        // Look for a page that only our manual has. An executable that was moved can be next to a
        // private folder of the same name.
        if !folder.join("GOLAB.html").is_file() {
            return Ok(());
        }

        let mut files = BTreeMap::new();
        let mut remaining_bytes = MANUAL_BYTES_MAX;
        load_folder_recursively(&mut files, &mut remaining_bytes, folder, "/manual")?;
        self.0.append(&mut files);
        Ok(())
    }

    pub(super) fn handle_request<B>(&self, request: &Request<B>) -> Response<Full<Bytes>> {
        let response = match self.0.get(request.uri().path()) {
            None => Response::builder()
                .status(StatusCode::NOT_FOUND)
                .body("There is no such page. Open /\n".into()),
            Some(file) if matches!(*request.method(), Method::GET | Method::HEAD) => {
                file.build_response(request.headers())
            }
            Some(_) => Response::builder()
                .status(StatusCode::METHOD_NOT_ALLOWED)
                .header(ALLOW, "GET, HEAD")
                .body(Full::default()),
        };
        response.expect("the headers are constants")
    }
}

/// Adds all files in `folder` to `files`, with URL paths below `url_prefix`. Skips symbolic links.
/// Subtracts each file's size from `remaining_bytes`, and fails if they run out.
fn load_folder_recursively(
    files: &mut BTreeMap<String, SiteFile>,
    remaining_bytes: &mut u64,
    folder: &Path,
    url_prefix: &str,
) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        let url_path = format!("{url_prefix}/{}", entry.file_name().display());

        let file_type = entry.file_type()?;
        if file_type.is_dir() {
            load_folder_recursively(files, remaining_bytes, &path, &url_path)?;
        } else if file_type.is_file() {
            let size = entry.metadata()?.len();
            if size > *remaining_bytes {
                return Err(io::Error::other(format!(
                    "it has more than {} MiB",
                    MANUAL_BYTES_MAX >> 20
                )));
            }
            *remaining_bytes -= size;

            let file = SiteFile::new(guess_media_type(&path), fs::read(&path)?.into())?;
            files.insert(url_path, file);
        }
    }
    Ok(())
}

fn guess_media_type(path: &Path) -> &'static str {
    match path.extension().and_then(|extension| extension.to_str()) {
        Some("html") => HTML_MEDIA_TYPE,
        Some("css") => "text/css",
        Some("js") => "text/javascript",
        Some("png") => "image/png",
        Some("svg") => "image/svg+xml",
        Some("woff2") => "font/woff2",
        _ => "text/plain; charset=utf-8",
    }
}

/// A file in plain and in gzip-compressed form, each with its entity tag.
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
        let compressed = Bytes::from(encoder.finish()?);

        Ok(Self {
            media_type,
            plain: (compute_etag(&content), content),
            compressed: (compute_etag(&compressed), compressed),
        })
    }

    /// Returns the file, compressed if the client accepts gzip. Returns `304 Not Modified` if the
    /// client has cached this version.
    fn build_response(&self, request_headers: &HeaderMap) -> hyper::http::Result<Response<Full<Bytes>>> {
        let mut builder = Response::builder()
            .header(CONTENT_TYPE, self.media_type)
            .header(VARY, "Accept-Encoding")
            .header(CACHE_CONTROL, "no-cache");
        let (etag, body) = if accepts_gzip(request_headers) {
            builder = builder.header(CONTENT_ENCODING, "gzip");
            &self.compressed
        } else {
            &self.plain
        };

        let is_cached = request_headers
            .typed_get::<IfNoneMatch>()
            .is_some_and(|if_none_match| !if_none_match.precondition_passes(etag));
        let mut response = if is_cached {
            builder.status(StatusCode::NOT_MODIFIED).body(Full::default())?
        } else {
            builder.body(body.clone().into())?
        };
        response.headers_mut().typed_insert(etag.clone());
        Ok(response)
    }
}

/// Returns an entity tag made of the content's length and checksum.
fn compute_etag(content: &[u8]) -> ETag {
    let tag = format!("\"{:x}-{:x}\"", content.len(), crc32c::crc32c(content));
    tag.parse().expect("digits in quotes are a tag")
}

/// True if `Accept-Encoding` lists gzip with a weight above zero, e.g. `br, gzip;q=0.8`.
fn accepts_gzip(headers: &HeaderMap) -> bool {
    let header_values = headers
        .get_all(ACCEPT_ENCODING)
        .iter()
        .filter_map(|value| value.to_str().ok());
    let mut encodings = header_values.flat_map(|value| value.split(','));

    encodings.any(|encoding| {
        let (name, weight) = encoding.split_once(';').unwrap_or((encoding, "q=1"));
        let has_nonzero_weight = weight.contains(|character| ('1'..='9').contains(&character));
        name.trim().eq_ignore_ascii_case("gzip") && has_nonzero_weight
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn serves_manual_folder_only_if_it_is_our_manual() {
        let folder = tempfile::tempdir().unwrap();
        let status = |address| {
            let mut site = StaticSite::with_built_in_page().unwrap();
            site.add_manual(&folder.path().join("manual")).unwrap();
            site.handle_request(&Request::get(address).body(()).unwrap())
                .status()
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
    fn rejects_oversized_manual_and_keeps_page() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("GOLAB.html"), "Go").unwrap();
        let film = fs::File::create(folder.path().join("lecture.mp4")).unwrap();
        film.set_len(MANUAL_BYTES_MAX - 1).unwrap();

        let mut site = StaticSite::with_built_in_page().unwrap();
        assert!(site.add_manual(folder.path()).is_err());
        assert_eq!(
            site.0.keys().collect::<Vec<_>>(),
            ["/", "/index.html", "/raft-play.html"]
        );
    }
}
