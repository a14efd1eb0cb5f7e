//! Reads text files for all commands.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// Path that means standard input.
pub const STDIN: &str = "-";

/// Reason why a file can't be read as text.
#[derive(Debug, thiserror::Error)]
pub enum TextError {
    /// An input error.
    #[error("it can't be read: {0}")]
    Read(#[from] io::Error),
    /// The path is a folder.
    #[error("it is a folder. Name a file in it")]
    Folder,
    /// The file exceeds the limit for its size.
    #[error("it is larger than {}, the limit", size(*most))]
    TooLarge {
        /// The limit, in bytes.
        most: u64,
    },
    /// The text is encoded in UTF-16.
    #[error("it is text in UTF-16. Save it as UTF-8")]
    Utf16,
    /// The file is not valid UTF-8.
    #[error("it is not a text file in UTF-8 (byte {at}). Save it as UTF-8")]
    NotText {
        /// Position of the first invalid byte, from 0.
        at: usize,
    },
}

/// Returns a number of bytes for display.
pub(crate) fn size(bytes: u64) -> String {
    match bytes {
        bytes if bytes >= 1 << 20 && bytes % (1 << 20) == 0 => format!("{} MiB", bytes >> 20),
        bytes if bytes >= 1 << 10 && bytes % (1 << 10) == 0 => format!("{} KiB", bytes >> 10),
        bytes => format!("{bytes} bytes"),
    }
}

/// Reads a text of up to `most` bytes from a file, a pipe, or standard input if the path is `-`.
///
/// The result has no byte order mark, and its lines end with `\n`. A pipe is read until its writer
/// closes it, so callers must be able to wait.
pub fn read_text(path: &Path, most: u64) -> Result<String, TextError> {
    let bytes = if path == Path::new(STDIN) {
        bytes_of(io::stdin().lock(), most)?
    } else {
        let file = File::open(path)?;
        let metadata = file.metadata()?;
        if metadata.is_dir() {
            return Err(TextError::Folder);
        }
        // The length of a pipe is reported as 0.
        if metadata.len() > most {
            return Err(TextError::TooLarge { most });
        }
        bytes_of(file, most)?
    };
    text_of(bytes)
}

fn bytes_of(source: impl Read, most: u64) -> Result<Vec<u8>, TextError> {
    let mut bytes = Vec::new();
    source.take(most.saturating_add(1)).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > most {
        return Err(TextError::TooLarge { most });
    }
    Ok(bytes)
}

/// Decodes UTF-8, and removes byte order marks and Windows line ends.
fn text_of(bytes: Vec<u8>) -> Result<String, TextError> {
    if bytes.starts_with(&[0xff, 0xfe]) || bytes.starts_with(&[0xfe, 0xff]) {
        return Err(TextError::Utf16);
    }
    let mut text = String::from_utf8(bytes).map_err(|error| TextError::NotText {
        at: error.utf8_error().valid_up_to(),
    })?;
    if let Some(at) = text.find('\0') {
        return Err(TextError::NotText { at });
    }
    if text.starts_with('\u{feff}') {
        text.remove(0);
    }
    if text.contains("\r\n") {
        text = text.replace("\r\n", "\n");
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_and_line_ends_of_other_systems_are_removed() {
        let text = |bytes: &[u8]| text_of(bytes.to_vec()).map_err(|error| error.to_string());
        assert_eq!(text(b"\xef\xbb\xbfa\r\nb\rc\n"), Ok("a\nb\rc\n".to_owned()));
        assert_eq!(text(b""), Ok(String::new()));
        assert!(text(b"\xff\xfe(\0").unwrap_err().contains("UTF-16"));
        assert!(text(b"\x7fELF\0").unwrap_err().contains("byte 4"));
        assert!(text(b"a\xff").unwrap_err().contains("byte 1"));
    }

    #[test]
    fn the_limit_is_the_largest_size_that_is_read() {
        let most = 10;
        for (length, is_read) in [(9, true), (10, true), (11, false)] {
            assert_eq!(
                bytes_of(io::repeat(b'a').take(length), most).is_ok(),
                is_read,
                "{length}"
            );
        }
        assert!(
            bytes_of(io::repeat(b'a'), most).is_err(),
            "reading an endless source must stop"
        );
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("text");
        for (length, is_read) in [(9, true), (10, true), (11, false)] {
            std::fs::write(&path, "a".repeat(length)).unwrap();
            assert_eq!(read_text(&path, most).is_ok(), is_read, "{length}");
        }
        assert!(matches!(read_text(folder.path(), most), Err(TextError::Folder)));
    }
}
