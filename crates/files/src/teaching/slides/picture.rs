//! Loads the pictures of a lecture. A lecture is untrusted, so its pictures come only from its text
//! and its folder.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use data_url::DataUrl;
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};

/// Maximum size of a picture, in bytes.
pub const PICTURE_BYTES_MAX: u64 = 8 << 20;
/// Maximum size of all pictures on the slides of a lecture, in bytes.
const ALL_BYTES_MAX: usize = 64 << 20;

/// A picture on a slide.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SlidePicture {
    /// Its description, or else the name of its file.
    pub description: String,
    /// `None` if it can't be shown.
    pub file: Option<Arc<PictureData>>,
}

/// The content of a picture.
#[derive(Debug, PartialEq, Eq)]
pub struct PictureData {
    media_type: &'static str,
    bytes: Vec<u8>,
}

/// Why a picture can't be shown.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PictureError {
    /// Its URL points to the web.
    #[error("a lecture fetches nothing from the web. Put the file beside the lecture")]
    Remote,
    /// Its path leaves the folder of the lecture.
    #[error("it is outside the lecture's folder. Copy it there")]
    Outside,
    /// The host has no such file.
    #[error("its file can't be read. Check its name")]
    Missing,
    /// The user has not given its file to the web page.
    #[error("the page does not have its file. Drop that here, too")]
    NotDropped,
    /// It is beyond [`PICTURE_BYTES_MAX`].
    #[error("it has more than {} MiB. Scale it down", PICTURE_BYTES_MAX >> 20)]
    TooLarge,
    /// The lecture has too many bytes of pictures.
    #[error("the pictures of a lecture can have up to {} MiB. Scale them down", ALL_BYTES_MAX >> 20)]
    TooMany,
    /// Browsers can't show its format.
    #[error("it is not a PNG, JPEG, GIF, WebP or SVG file. Convert it")]
    Format,
}

/// Reads a file by its path within the lecture's folder.
pub(super) type ReadFileFn<'a> = &'a dyn Fn(&Path) -> Result<Vec<u8>, PictureError>;

/// Loads each picture of a lecture once.
pub(super) struct PictureCache<'a> {
    read_file: ReadFileFn<'a>,
    results_by_url: BTreeMap<String, Result<Arc<PictureData>, PictureError>>,
    /// The total size of the pictures so far, with each use of a picture counted.
    used_bytes: usize,
}

impl SlidePicture {
    /// Returns the text that stands in for the picture, e.g. `[picture: Figure 8]`.
    pub fn label(&self) -> String {
        match self.description.as_str() {
            "" => "[picture]".to_owned(),
            description => format!("[picture: {description}]"),
        }
    }
}

impl PictureData {
    /// Returns the size of the picture's file, in bytes.
    pub const fn size_in_bytes(&self) -> usize {
        self.bytes.len()
    }

    /// Returns a `data:` URL that contains the whole picture. In an `img` element, even an SVG
    /// can't run or fetch anything.
    pub fn to_data_url(&self) -> String {
        format!("data:{};base64,{}", self.media_type, STANDARD.encode(&self.bytes))
    }

    /// Detects the picture's format from its first bytes.
    ///
    /// The file's name is ignored, so that a lecture can't copy a secret file into a page.
    fn from_bytes(bytes: Vec<u8>) -> Result<Self, PictureError> {
        const SVG_SEARCH_BYTES: usize = 4096;

        let head = String::from_utf8_lossy(&bytes[..bytes.len().min(SVG_SEARCH_BYTES)]);
        let is_xml = head.trim_start_matches('\u{feff}').trim_start().starts_with('<');
        let media_type = match infer::get(&bytes).map(|format| format.mime_type()) {
            Some(media_type @ ("image/png" | "image/jpeg" | "image/gif" | "image/webp")) => media_type,
            // An SVG has no signature.
            _ if is_xml && head.contains("<svg") => "image/svg+xml",
            _ => return Err(PictureError::Format),
        };
        Ok(Self { media_type, bytes })
    }
}

impl<'a> PictureCache<'a> {
    pub(super) fn new(read_file: ReadFileFn<'a>) -> Self {
        Self {
            read_file,
            results_by_url: BTreeMap::new(),
            used_bytes: 0,
        }
    }

    /// Returns the picture at `url`, and counts it towards the lecture's size limit.
    pub(super) fn load_picture(&mut self, url: &str) -> Result<Arc<PictureData>, PictureError> {
        if self.used_bytes > ALL_BYTES_MAX {
            return Err(PictureError::TooMany);
        }

        if !self.results_by_url.contains_key(url) {
            let result = self.read_data_url_or_file(url).and_then(PictureData::from_bytes);
            self.results_by_url.insert(url.to_owned(), result.map(Arc::new));
        }
        let picture = self.results_by_url[url].clone()?;

        // A picture counts each time that it is used, because the printable page repeats it.
        self.used_bytes += picture.bytes.len();
        if self.used_bytes > ALL_BYTES_MAX {
            return Err(PictureError::TooMany);
        }
        Ok(picture)
    }

    /// Reads the content of a `data:` URL, or of a file in the lecture's folder.
    fn read_data_url_or_file(&self, url: &str) -> Result<Vec<u8>, PictureError> {
        if url.starts_with("data:") {
            return data_in(url);
        }
        if url.contains("://") || url.starts_with("//") {
            return Err(PictureError::Remote);
        }

        // Drop the query and the fragment.
        let encoded_path = url.split(['?', '#']).next().unwrap_or_default();
        let decoded_path = percent_decode_str(encoded_path).decode_utf8_lossy();
        let path = parse_path_within_folder(&decoded_path).ok_or(PictureError::Outside)?;
        (self.read_file)(&path)
    }
}

/// Decodes the content of a `data:` URL, such as `data:image/gif;base64,R0lGODlh`.
pub fn data_in(url: &str) -> Result<Vec<u8>, PictureError> {
    // Lectures contain SVG such as `<svg fill="#f00">`. A URL would end at the `#`, and lose its
    // line breaks.
    const SIGNIFICANT_IN_SVG: &AsciiSet = &CONTROLS.add(b'#');

    let url = utf8_percent_encode(url, SIGNIFICANT_IN_SVG).to_string();
    let data_url = DataUrl::process(&url).map_err(|_| PictureError::Format)?;
    let (bytes, _) = data_url.decode_to_vec().map_err(|_| PictureError::Format)?;

    if bytes.len() as u64 > PICTURE_BYTES_MAX {
        return Err(PictureError::TooLarge);
    }
    Ok(bytes)
}

/// Parses a relative path such as `img/log.png`. Returns `None` if it can leave the lecture's
/// folder, as `../log.png` does. The result is the same on every operating system.
pub fn parse_path_within_folder(path: &str) -> Option<PathBuf> {
    let path = PathBuf::from(path.replace('\\', "/"));
    let stays_inside = path.components().all(|component| match component {
        // On Windows, a colon names a drive.
        Component::Normal(name) => !name.to_string_lossy().ends_with(':'),
        Component::CurDir => true,
        Component::ParentDir | Component::RootDir | Component::Prefix(_) => false,
    });
    stays_inside.then_some(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_url_may_have_wrapped_or_unpadded_base64() {
        for url in [
            "data:;base64,R0lGODk=",
            "data:;base64,R0lG\nODk=",
            "data:;BASE64,R0lGODk",
        ] {
            assert_eq!(data_in(url).unwrap(), b"GIF89", "{url}");
        }
    }

    #[test]
    fn svg_in_a_data_url_keeps_its_colours_and_line_breaks() {
        let svg = "<svg\nfill='#f00'>Łódź</svg>";
        let url = format!("data:image/svg+xml,{}", svg.replace('<', "%3C"));
        assert_eq!(data_in(&url).unwrap(), svg.as_bytes());
    }
}
