//! The pictures of a lesson. A lesson is untrusted, so they come only from its own text and its folder.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::percent_decode_str;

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
    /// It has an address on the web.
    #[error("a lecture fetches nothing from the web. Put the file beside the lecture")]
    Remote,
    /// Its path leaves the folder of the lesson.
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
    /// The lesson has too many bytes of pictures.
    #[error("the pictures of a lecture can have up to {} MiB. Scale them down", ALL_BYTES_MAX >> 20)]
    TooMany,
    /// Browsers can't show its format.
    #[error("it is not a PNG, JPEG, GIF, WebP or SVG file. Convert it")]
    Format,
}

/// Reads a file by its path within the lesson's folder.
pub(super) type ReadFileFn<'a> = &'a dyn Fn(&Path) -> Result<Vec<u8>, PictureError>;

/// Loads each picture of a lesson once.
pub(super) struct PictureCache<'a> {
    read: ReadFileFn<'a>,
    known: BTreeMap<String, Result<Arc<PictureData>, PictureError>>,
    bytes: usize,
}

impl SlidePicture {
    /// Returns the text that takes its place.
    pub fn label(&self) -> String {
        match self.description.as_str() {
            "" => "[picture]".to_owned(),
            description => format!("[picture: {description}]"),
        }
    }
}

impl PictureData {
    /// Returns its size.
    pub const fn bytes(&self) -> usize {
        self.bytes.len()
    }

    /// Returns an address that contains the whole picture. In an `img`, even an SVG can't run or fetch
    /// anything.
    pub fn address(&self) -> String {
        format!("data:{};base64,{}", self.media_type, STANDARD.encode(&self.bytes))
    }

    /// The content decides the type, so that the name of a file can't copy a secret into a page.
    fn of(bytes: Vec<u8>) -> Result<Self, PictureError> {
        const HEAD: usize = 4096;

        let head = String::from_utf8_lossy(&bytes[..bytes.len().min(HEAD)]);
        let is_xml = head.trim_start_matches('\u{feff}').trim_start().starts_with('<');
        let media_type = match bytes.as_slice() {
            [0x89, b'P', b'N', b'G', ..] => "image/png",
            [0xff, 0xd8, 0xff, ..] => "image/jpeg",
            [b'G', b'I', b'F', b'8', ..] => "image/gif",
            [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => "image/webp",
            _ if is_xml && head.contains("<svg") => "image/svg+xml",
            _ => return Err(PictureError::Format),
        };
        Ok(Self { media_type, bytes })
    }
}

impl<'a> PictureCache<'a> {
    pub(super) fn new(read: ReadFileFn<'a>) -> Self {
        Self {
            read,
            known: BTreeMap::new(),
            bytes: 0,
        }
    }

    /// Returns the picture at an address in the Markdown.
    pub(super) fn load(&mut self, source: &str) -> Result<Arc<PictureData>, PictureError> {
        if self.bytes > ALL_BYTES_MAX {
            return Err(PictureError::TooMany);
        }
        if !self.known.contains_key(source) {
            let file = self.bytes_of(source).and_then(PictureData::of);
            self.known.insert(source.to_owned(), file.map(Arc::new));
        }

        // A picture counts each time that it is used, because the printable page repeats it.
        let file = self.known[source].clone()?;
        self.bytes += file.bytes.len();
        if self.bytes > ALL_BYTES_MAX {
            return Err(PictureError::TooMany);
        }
        Ok(file)
    }

    fn bytes_of(&self, source: &str) -> Result<Vec<u8>, PictureError> {
        if source.starts_with("data:") {
            return data_in(source);
        }
        if source.contains("://") || source.starts_with("//") {
            return Err(PictureError::Remote);
        }

        let path = source.split(['?', '#']).next().unwrap_or_default();
        let path = within_folder(&percent_decode_str(path).decode_utf8_lossy());
        (self.read)(&path.ok_or(PictureError::Outside)?)
    }
}

/// Returns the content of an address that begins with `data:`.
pub fn data_in(address: &str) -> Result<Vec<u8>, PictureError> {
    let (head, data) = address.split_once(',').ok_or(PictureError::Format)?;
    let bytes = if head.ends_with(";base64") {
        STANDARD.decode(data).map_err(|_| PictureError::Format)?
    } else {
        percent_decode_str(data).collect()
    };

    if bytes.len() as u64 > PICTURE_BYTES_MAX {
        return Err(PictureError::TooLarge);
    }
    Ok(bytes)
}

/// Returns a path of a lesson, or `None` if it can leave the lesson's folder. The answer is the same on every
/// system.
pub fn within_folder(path: &str) -> Option<PathBuf> {
    let path = PathBuf::from(path.replace('\\', "/"));
    let is_inside = |part: Component<'_>| match part {
        // On Windows, a colon names a drive.
        Component::Normal(name) => !name.to_string_lossy().ends_with(':'),
        Component::CurDir => true,
        Component::ParentDir | Component::RootDir | Component::Prefix(_) => false,
    };
    path.components().all(is_inside).then_some(path)
}
