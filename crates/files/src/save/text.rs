//! Reads text files for all commands.
//!
//! Damaged UTF-8 is not taken for Windows-1252, because that encoding accepts any bytes.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use raft_play_syntax::past;
use yore::code_pages::CP1252;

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
    /// The text is in UTF-16, but is cut or damaged.
    #[error("it is damaged text in UTF-16. Save it as UTF-8")]
    Utf16,
    /// The file is no text, or mixes encodings.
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
/// The result is that of [`text_of`]. A pipe is read until its writer closes it, so callers must be
/// able to wait.
pub fn read_text(path: &Path, most: u64) -> Result<String, TextError> {
    text_of(read_bytes(path, most)?)
}

/// Like [`read_text`], for the output of a program. Stray bytes become `U+FFFD`.
pub fn read_output(path: &Path, most: u64) -> Result<String, TextError> {
    let text =
        decoded(read_bytes(path, most)?).unwrap_or_else(|bytes| String::from_utf8_lossy(&bytes).into());
    Ok(with_plain_lines(text))
}

/// Like [`read_text`], without decoding.
pub fn read_bytes(path: &Path, most: u64) -> Result<Vec<u8>, TextError> {
    if path == Path::new(STDIN) {
        bytes_of(io::stdin().lock(), most)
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
        bytes_of(file, most)
    }
}

/// Reads up to `most` bytes, and fails if there are more.
pub fn bytes_of(source: impl Read, most: u64) -> Result<Vec<u8>, TextError> {
    let mut bytes = Vec::new();
    source.take(most.saturating_add(1)).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > most {
        return Err(TextError::TooLarge { most });
    }
    Ok(bytes)
}

/// Decodes UTF-8, UTF-16 or Windows-1252. The result is [`tidy`].
pub fn text_of(bytes: Vec<u8>) -> Result<String, TextError> {
    let text = decoded(bytes).map_err(|bytes| match str::from_utf8(&bytes) {
        _ if utf16_of(&bytes).is_some() => TextError::Utf16,
        text => TextError::NotText {
            at: text.map_or_else(|error| error.valid_up_to(), str::len),
        },
    })?;
    match text.find('\0') {
        Some(at) => Err(TextError::NotText { at }),
        None => Ok(tidy(text)),
    }
}

/// Returns the byte order if the bytes are UTF-16. Without a mark, the text must begin in ASCII.
fn utf16_of(bytes: &[u8]) -> Option<fn([u8; 2]) -> u16> {
    match bytes {
        [0xff, 0xfe, ..] | [1..=127, 0, 1..=127, 0, ..] => Some(u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=127, 0, 1..=127, ..] => Some(u16::from_be_bytes),
        _ => None,
    }
}

/// Returns the text, or the bytes if no encoding fits.
fn decoded(bytes: Vec<u8>) -> Result<String, Vec<u8>> {
    if let Some(unit_of) = utf16_of(&bytes) {
        let (pairs, []) = bytes.as_chunks() else {
            return Err(bytes);
        };
        let text: Result<String, _> = char::decode_utf16(pairs.iter().copied().map(unit_of)).collect();
        return text.map_err(|_| bytes);
    }

    let bytes = match String::from_utf8(bytes) {
        Ok(text) => return Ok(text),
        Err(error) => error.into_bytes(),
    };
    // Windows-1252 accepts all bytes, so it would garble damaged UTF-8 in silence.
    if bytes.utf8_chunks().all(|chunk| chunk.valid().is_ascii()) {
        Ok(CP1252.decode(&bytes).into_owned())
    } else {
        Err(bytes)
    }
}

fn with_plain_lines(mut text: String) -> String {
    // A pipe on Windows can double the `\r`.
    for end in ["\r\r\n", "\r\n", "\r"] {
        if text.contains(end) {
            text = text.replace(end, "\n");
        }
    }
    // DOS ends files with Ctrl-Z.
    text.truncate(text.trim_end_matches('\x1a').len());
    text.drain(..text.len() - text.trim_start_matches('\u{feff}').len());
    text
}

/// Removes the byte order mark, and ends lines with `\n`. Outside of quotation marks and comments,
/// no-break spaces and other blanks become plain ones.
pub fn tidy(text: String) -> String {
    let text = with_plain_lines(text);
    let is_odd =
        |letter: char| !letter.is_ascii() && letter.is_whitespace() || "\u{200b}\u{feff}".contains(letter);
    if text.is_ascii() || !text.contains(is_odd) {
        return text;
    }
    let (mut tidy, mut rest) = (String::with_capacity(text.len()), text.as_str());
    while let Some(letter) = rest.chars().next() {
        let after = past(rest, letter);
        tidy += if is_odd(letter) {
            " "
        } else {
            &rest[..rest.len() - after.len()]
        };
        rest = after;
    }
    tidy
}

#[cfg(test)]
mod tests {
    use encoding_rs::{UTF_16BE, UTF_16LE, WINDOWS_1252};

    use super::*;

    #[test]
    fn bytes_mean_what_they_mean_to_a_browser() {
        // The mark of UTF-16 is followed by letters, halves of surrogate pairs, and a lone byte.
        let tails =
            (0..=u8::MAX).flat_map(|byte| [vec![byte], vec![byte, byte], vec![0xd8, 0xd8, byte, byte]]);
        let texts = tails
            .flat_map(|tail| {
                [(UTF_16LE, [0xff, 0xfe]), (UTF_16BE, [0xfe, 0xff])]
                    .map(|(encoding, mark)| (encoding, [&mark[..], &tail].concat()))
            })
            .chain((0..=u8::MAX).map(|byte| (WINDOWS_1252, vec![b'a', byte])));

        for (encoding, bytes) in texts {
            let expected = encoding.decode_without_bom_handling_and_without_replacement(&bytes);
            assert_eq!(
                decoded(bytes.clone()).ok().as_deref(),
                expected.as_deref(),
                "{bytes:?}"
            );
        }
    }

    #[test]
    fn every_encoding_and_line_end_gives_the_clean_text() {
        let clean = "(a: \"grün\u{a0}€\", // \"\n b: 1)\n";
        for end in ["\n", "\r\n", "\r", "\r\r\n"] {
            let text = clean.replace('\n', end).replace(": ", ":\u{a0}");
            let mut forms = vec![WINDOWS_1252.encode(&text).0.into_owned()];
            for text in [format!("\u{feff}{text}"), text.clone()] {
                forms.push(text.encode_utf16().flat_map(u16::to_le_bytes).collect());
                forms.push(text.encode_utf16().flat_map(u16::to_be_bytes).collect());
                forms.push(text.into_bytes());
            }
            for bytes in forms {
                assert_eq!(text_of(bytes).unwrap(), clean, "{end:?}");
            }
        }
    }

    #[test]
    fn damaged_text_is_refused_with_its_cause() {
        let error = |bytes: &[u8]| text_of(bytes.to_vec()).unwrap_err().to_string();
        assert!(error(b"\xff\xfe(\0)").contains("UTF-16"));
        assert!(error(b"\x7fELF\0").contains("byte 4"));
        assert!(error(b"\xc3\xbc\xff").contains("byte 2"));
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
