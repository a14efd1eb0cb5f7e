//! Reads text files for all commands.
//!
//! Windows-1252 accepts any bytes, so the decoder takes care not to mistake damaged UTF-8 for it.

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
    #[error("it is larger than {}, the limit", format_byte_size(*most))]
    TooLarge {
        /// The limit, in bytes.
        most: u64,
    },
    /// The text is in UTF-16, but is cut or damaged.
    #[error("it is damaged text in UTF-16. Save it as UTF-8")]
    Utf16,
    /// The file is not text, or mixes encodings.
    #[error("it is not a text file in UTF-8 (byte {at}). Save it as UTF-8")]
    NotText {
        /// Position of the first invalid byte, from 0.
        at: usize,
    },
}

/// Formats a size in the largest unit that divides it, e.g. `16 MiB`, `64 KiB` or `1000 bytes`.
pub(crate) fn format_byte_size(bytes: u64) -> String {
    const KIB: u64 = 1 << 10;
    const MIB: u64 = 1 << 20;

    if bytes >= MIB && bytes.is_multiple_of(MIB) {
        format!("{} MiB", bytes / MIB)
    } else if bytes >= KIB && bytes.is_multiple_of(KIB) {
        format!("{} KiB", bytes / KIB)
    } else {
        format!("{bytes} bytes")
    }
}

/// Reads a text of up to `max_bytes` from a file, a pipe, or standard input if the path is `-`.
///
/// [`text_of`] decodes the bytes. This blocks until the writer of a pipe closes it.
pub fn read_text(path: &Path, max_bytes: u64) -> Result<String, TextError> {
    text_of(read_bytes(path, max_bytes)?)
}

/// Like [`read_text`], for the output of a program. Invalid bytes become `U+FFFD`.
pub fn read_output(path: &Path, max_bytes: u64) -> Result<String, TextError> {
    let bytes = read_bytes(path, max_bytes)?;
    reject_compressed(&bytes)?;

    let text = match try_decode_text(bytes) {
        Ok(text) => text,
        Err(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
    };
    Ok(normalize_newlines_and_strip_markers(text))
}

/// Like [`read_text`], without decoding.
pub fn read_bytes(path: &Path, max_bytes: u64) -> Result<Vec<u8>, TextError> {
    if path == Path::new(STDIN) {
        return bytes_of(io::stdin().lock(), max_bytes);
    }

    // Check this first, because Windows refuses to open a folder, and only reports "access denied".
    if path.is_dir() {
        return Err(TextError::Folder);
    }

    // A pipe reports a length of 0, so `bytes_of` has to check the limit again.
    let file = File::open(path)?;
    if file.metadata()?.len() > max_bytes {
        return Err(TextError::TooLarge { most: max_bytes });
    }
    bytes_of(file, max_bytes)
}

/// Reads `source` to its end. Fails if it has more than `max_bytes`.
pub fn bytes_of(source: impl Read, max_bytes: u64) -> Result<Vec<u8>, TextError> {
    // One extra byte is enough to detect that the source is too large.
    let mut bytes = Vec::new();
    source.take(max_bytes.saturating_add(1)).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > max_bytes {
        return Err(TextError::TooLarge { most: max_bytes });
    }
    Ok(bytes)
}

/// Decodes UTF-8, UTF-16 or Windows-1252, and normalizes the result with [`tidy`]. A NUL character
/// is an error, because it indicates a binary file.
pub fn text_of(bytes: Vec<u8>) -> Result<String, TextError> {
    reject_compressed(&bytes)?;

    let text = try_decode_text(bytes).map_err(|bytes| diagnose_undecodable_bytes(&bytes))?;
    if let Some(offset) = text.find('\0') {
        return Err(TextError::NotText { at: offset });
    }
    Ok(tidy(text))
}

/// Fails if the bytes begin like a compressed file.
fn reject_compressed(bytes: &[u8]) -> Result<(), TextError> {
    let format = match bytes {
        [0x1f, 0x8b, ..] => "gzip",
        [b'B', b'Z', b'h', _, b'1', b'A', b'Y', b'&', b'S', b'Y', ..] => "bzip2",
        [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => "xz",
        [0x28, 0xb5, 0x2f, 0xfd, ..] => "zstd",
        [b'7', b'z', 0xbc, 0xaf, 0x27, 0x1c, ..] => "7z",
        [b'P', b'K', 3, 4, ..] => "zip",
        _ => return Ok(()),
    };

    // Word, Excel and PowerPoint write zip archives.
    let advice = if format == "zip" {
        "Unpack it first. If it is an office document, save it as plain text"
    } else {
        "Unpack it first"
    };

    // `TextError` is released, so it can't get a variant for this.
    let problem = format!("it is compressed with {format}. {advice}");
    Err(io::Error::new(io::ErrorKind::InvalidData, problem).into())
}

/// Returns the error for bytes that [`try_decode_text`] has rejected.
fn diagnose_undecodable_bytes(bytes: &[u8]) -> TextError {
    if detect_utf16_byte_order(bytes).is_some() {
        return TextError::Utf16;
    }
    let valid_length = match str::from_utf8(bytes) {
        Ok(text) => text.len(),
        Err(error) => error.valid_up_to(),
    };
    TextError::NotText { at: valid_length }
}

/// If the bytes look like UTF-16, returns the function that reads a code unit in their byte order.
///
/// Without a byte order mark, the text must begin with two ASCII characters.
fn detect_utf16_byte_order(bytes: &[u8]) -> Option<fn([u8; 2]) -> u16> {
    match bytes {
        [0xff, 0xfe, ..] | [1..=127, 0, 1..=127, 0, ..] => Some(u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=127, 0, 1..=127, ..] => Some(u16::from_be_bytes),
        _ => None,
    }
}

/// Decodes UTF-16, UTF-8 or Windows-1252. Gives the bytes back if no encoding fits.
fn try_decode_text(bytes: Vec<u8>) -> Result<String, Vec<u8>> {
    if let Some(read_code_unit) = detect_utf16_byte_order(&bytes) {
        let (byte_pairs, leftover) = bytes.as_chunks();
        if !leftover.is_empty() {
            return Err(bytes);
        }
        let code_units = byte_pairs.iter().copied().map(read_code_unit);
        let text: Result<String, _> = char::decode_utf16(code_units).collect();
        return text.map_err(|_| bytes);
    }

    let bytes = match String::from_utf8(bytes) {
        Ok(text) => return Ok(text),
        Err(error) => error.into_bytes(),
    };

    // Windows-1252 accepts any bytes, so it would silently garble damaged UTF-8.
    let has_multibyte_utf8 = bytes.utf8_chunks().any(|chunk| !chunk.valid().is_ascii());
    if has_multibyte_utf8 {
        return Err(bytes);
    }
    Ok(CP1252.decode(&bytes).into_owned())
}

/// Ends all lines with `\n`, and removes the markers that some systems put around a text.
fn normalize_newlines_and_strip_markers(mut text: String) -> String {
    // A pipe on Windows can double the `\r`.
    for line_ending in ["\r\r\n", "\r\n", "\r"] {
        if text.contains(line_ending) {
            text = text.replace(line_ending, "\n");
        }
    }

    // DOS ends files with Ctrl-Z.
    text.truncate(text.trim_end_matches('\x1a').len());

    let byte_order_mark_length = text.len() - text.trim_start_matches('\u{feff}').len();
    text.drain(..byte_order_mark_length);
    text
}

/// True for white space outside of ASCII, such as the no-break space, and for zero-width spaces.
fn is_unusual_space(character: char) -> bool {
    let is_zero_width = "\u{200b}\u{feff}".contains(character);
    is_zero_width || (character.is_whitespace() && !character.is_ascii())
}

/// Removes the byte order mark, and ends lines with `\n`. Outside of quoted strings and comments,
/// no-break spaces and other unusual spaces become plain ones.
pub fn tidy(text: String) -> String {
    let text = normalize_newlines_and_strip_markers(text);
    if text.is_ascii() || !text.contains(is_unusual_space) {
        return text;
    }

    let mut normalized = String::with_capacity(text.len());
    let mut rest = text.as_str();
    while let Some(first_char) = rest.chars().next() {
        // A token is a whole string, a whole comment, or a single character.
        let after_token = past(rest, first_char);
        let token = &rest[..rest.len() - after_token.len()];

        if is_unusual_space(first_char) {
            normalized.push(' ');
        } else {
            normalized.push_str(token);
        }
        rest = after_token;
    }
    normalized
}

#[cfg(test)]
mod tests {
    use encoding_rs::{UTF_16BE, UTF_16LE, WINDOWS_1252};

    use super::*;

    #[test]
    fn decodes_bytes_like_a_browser() {
        // The byte order mark of UTF-16 is followed by letters, halves of surrogate pairs, and a lone byte.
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
                try_decode_text(bytes.clone()).ok().as_deref(),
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
        let max_bytes = 10;
        for (length, is_read) in [(9, true), (10, true), (11, false)] {
            assert_eq!(
                bytes_of(io::repeat(b'a').take(length), max_bytes).is_ok(),
                is_read,
                "{length}"
            );
        }
        assert!(
            bytes_of(io::repeat(b'a'), max_bytes).is_err(),
            "reading an endless source must stop"
        );
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("text");
        for (length, is_read) in [(9, true), (10, true), (11, false)] {
            std::fs::write(&path, "a".repeat(length)).unwrap();
            assert_eq!(read_text(&path, max_bytes).is_ok(), is_read, "{length}");
        }
        assert!(matches!(
            read_text(folder.path(), max_bytes),
            Err(TextError::Folder)
        ));
    }
}
