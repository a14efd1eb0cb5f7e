//! Reads text files for all commands.
//!
//! Text is UTF-8, or UTF-16 with a byte order mark. Other encodings are refused, because their bytes
//! don't tell them apart: `Łódź` in Windows-1250 is `£ódŸ` in Windows-1252.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use encoding_rs::{Encoding, UTF_8};
use raft_play_syntax::past;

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
    /// The file is in another encoding, is damaged, or is not text.
    #[error(
        "line {line} is not text in UTF-8. Save the file again, and choose the encoding UTF-8. In Excel, \
         choose the format “CSV UTF-8”"
    )]
    NotText {
        /// The first line with an invalid byte, from 1.
        line: usize,
    },
    /// The file is compressed, in a format other than zip.
    #[error("it is a .{extension} archive. Unpack it first")]
    Compressed {
        /// The usual extension of its format, e.g. `gz`.
        extension: &'static str,
    },
    /// The file is a zip archive, as the documents of office programs are.
    #[error(
        "it is a .zip archive. Unpack it first. If it is an office document, save it as plain text, or as \
         “CSV UTF-8”"
    )]
    Zip,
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
    // A web page has no files. Returning here lets the linker drop the decoder, whose tables for
    // Chinese, Japanese and Korean would enlarge the page.
    if cfg!(all(target_family = "wasm", target_os = "unknown")) {
        return Err(TextError::Read(io::ErrorKind::Unsupported.into()));
    }
    text_of(&read_bytes(path, max_bytes)?)
}

/// Like [`read_text`], for the output of a program. Bytes that are not UTF-8 are
/// [escaped](escape_invalid_utf8).
pub fn read_output(path: &Path, max_bytes: u64) -> Result<String, TextError> {
    let bytes = read_bytes(path, max_bytes)?;
    reject_compressed(&bytes)?;

    let text = match Encoding::for_bom(&bytes) {
        None => escape_invalid_utf8(&bytes),
        Some((encoding, mark_length)) if encoding == UTF_8 => escape_invalid_utf8(&bytes[mark_length..]),
        // UTF-16 can end in half a character, if its writer was killed. Other damage is refused.
        Some(_) => {
            let whole_units = &bytes[..bytes.len() - bytes.len() % 2];
            match decode_lossily(whole_units) {
                (text, false) => text.into_owned(),
                (_, true) => decode_text(whole_units)?,
            }
        }
    };
    Ok(normalize_line_endings(text))
}

/// Converts bytes to text so that different bytes give different texts. An invalid byte becomes
/// `U+FFFD` and its two hexadecimal digits: `Müller` in Latin-1 gives `M�FCller`.
pub fn escape_invalid_utf8(bytes: &[u8]) -> String {
    const MARK: &str = "\u{fffd}";
    let push_escapes = |text: &mut String, bytes: &[u8]| {
        for byte in bytes {
            let _ = write!(text, "{MARK}{byte:02X}");
        }
    };

    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        let mut pieces = chunk.valid().split(MARK);
        text.extend(pieces.next());
        for piece in pieces {
            // A real `U+FFFD` is escaped only if it would look like an escape.
            let looks_escaped = matches!(
                piece.as_bytes(),
                [b'8'..=b'9' | b'A'..=b'F', b'0'..=b'9' | b'A'..=b'F', ..]
            );
            if looks_escaped {
                push_escapes(&mut text, MARK.as_bytes());
            } else {
                text.push_str(MARK);
            }
            text.push_str(piece);
        }
        push_escapes(&mut text, chunk.invalid());
    }
    text
}

/// Converts a path to a text that can be compared with others. Bytes that are not UTF-8 are
/// [escaped](escape_invalid_utf8).
pub fn path_to_text(path: impl AsRef<Path>) -> String {
    let path = path.as_ref().as_os_str();
    match path.to_str() {
        Some(text) => text.to_owned(),
        None => escape_invalid_utf8(path.as_encoded_bytes()),
    }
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

/// Decodes a file with [`decode_text`], and normalizes the result with [`tidy`].
pub fn text_of(bytes: &[u8]) -> Result<String, TextError> {
    reject_compressed(bytes)?;
    decode_text(bytes).map(tidy)
}

/// Decodes UTF-8, or UTF-16 with a byte order mark. The result has no mark.
///
/// A NUL character is an error, because it indicates a binary file, or UTF-16 without a mark.
pub fn decode_text(bytes: &[u8]) -> Result<String, TextError> {
    let (text, has_errors) = decode_lossily(bytes);
    let error_offset = if has_errors {
        // The valid part can contain `U+FFFD`, too.
        let valid_start = bytes.utf8_chunks().next().map_or("", |chunk| chunk.valid());
        let valid_count = valid_start.matches(char::REPLACEMENT_CHARACTER).count();
        let replacement = text.match_indices(char::REPLACEMENT_CHARACTER).nth(valid_count);
        replacement.map(|(offset, _)| offset)
    } else {
        text.find('\0')
    };
    let Some(error_offset) = error_offset else {
        return Ok(text.into_owned());
    };

    let text_before = normalize_line_endings(text[..error_offset].to_owned());
    let line = text_before.split('\n').count();
    Err(TextError::NotText { line })
}

/// Returns the text, and true if invalid bytes have become `U+FFFD` in it.
fn decode_lossily(bytes: &[u8]) -> (Cow<'_, str>, bool) {
    let (text, _, has_errors) = UTF_8.decode(bytes);
    (text, has_errors)
}

/// Fails if the bytes begin like a compressed file or an office document.
fn reject_compressed(bytes: &[u8]) -> Result<(), TextError> {
    // Ordinary text can have the signature of other formats, such as `BM` or `%PDF`.
    match infer::get(bytes).map(|format| format.extension()) {
        Some(extension @ ("7z" | "bz2" | "gz" | "rar" | "xz" | "zst")) => {
            Err(TextError::Compressed { extension })
        }
        Some("zip" | "docx" | "odp" | "ods" | "odt" | "pptx" | "xlsx") => Err(TextError::Zip),
        _ => Ok(()),
    }
}

/// Ends all lines with `\n`, and removes the marker that DOS puts after a text.
fn normalize_line_endings(mut text: String) -> String {
    // A pipe on Windows can double the `\r`.
    for line_ending in ["\r\r\n", "\r\n", "\r"] {
        if text.contains(line_ending) {
            text = text.replace(line_ending, "\n");
        }
    }

    // DOS ends files with Ctrl-Z.
    text.truncate(text.trim_end_matches('\x1a').len());
    text
}

fn is_zero_width_space(character: char) -> bool {
    matches!(character, '\u{200b}' | '\u{feff}')
}

/// True for white space outside of ASCII, such as the no-break space, and for zero-width spaces.
fn is_unusual_space(character: char) -> bool {
    is_zero_width_space(character) || (character.is_whitespace() && !character.is_ascii())
}

/// Ends lines with `\n`. Outside of quoted strings and comments, no-break spaces and other unusual
/// spaces become plain ones.
pub fn tidy(text: String) -> String {
    let text = normalize_line_endings(text);
    if text.is_ascii() || !text.contains(is_unusual_space) {
        return text;
    }

    let mut normalized = String::with_capacity(text.len());
    // An invisible character must not indent the first line, which can be the `---` of front matter.
    let mut rest = text.trim_start_matches(is_zero_width_space);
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
    use super::*;

    #[test]
    fn unicode_with_any_line_end_gives_the_clean_text() {
        let clean = "(a: \"grün\u{a0}€\u{fffd}\", // \"\n b: 1)\n";
        for end in ["\n", "\r\n", "\r", "\r\r\n"] {
            let text = clean.replace('\n', end).replace(": ", ":\u{a0}");
            let marked = format!("\u{feff}{text}");
            for bytes in [
                marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
                marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
                format!("\u{feff}{marked}").into_bytes(),
                marked.into_bytes(),
                text.into_bytes(),
            ] {
                assert_eq!(text_of(&bytes).unwrap(), clean, "{end:?}");
            }
        }
    }

    #[test]
    fn other_bytes_are_refused_with_their_line() {
        for (bytes, expected_line) in [
            // `Łódź` in Windows-1250, and `Schön` in Mac Roman.
            (&b"a\r\n\r\n\xa3\xf3d\x9f\r\n"[..], 3),
            (b"a\rSch\x9an\r", 2),
            (b"\xc3\xbc\n\xff", 2),
            // UTF-16 that is cut, and UTF-16 without a mark.
            (b"\xff\xfe(\0\n\0)", 2),
            (b"(\0)\0", 1),
            // `U+FFFD` itself is valid.
            (b"\xef\xbf\xbd\n\0", 2),
            (b"\xef\xbf\xbd\n\xff", 2),
        ] {
            let result = text_of(bytes);
            assert!(
                matches!(result, Err(TextError::NotText { line }) if line == expected_line),
                "{bytes:?}: {result:?}"
            );
        }
    }

    #[test]
    fn different_bytes_are_escaped_as_different_texts() {
        assert_eq!(escape_invalid_utf8(b"M\xfcller"), "M\u{fffd}FCller");
        assert_eq!(escape_invalid_utf8("grün\u{fffd}!".as_bytes()), "grün\u{fffd}!");

        // All sequences of up to five of these bytes, which include those of `U+FFFD`.
        let mut inputs = vec![Vec::new()];
        let mut texts = std::collections::BTreeSet::new();
        while let Some(input) = inputs.pop() {
            assert!(texts.insert(escape_invalid_utf8(&input)), "{input:?}");
            if input.len() < 5 {
                inputs.extend(b"\xef\xbf\xbd\xfcFCE".map(|byte| [&input[..], &[byte]].concat()));
            }
        }
    }

    #[test]
    fn text_with_the_signature_of_another_format_is_read() {
        for text in [
            "BM 1 2",
            "MZ 1 2",
            "GIFT",
            "# Files start with %PDF",
            "#!/bin/sh",
            "<div>",
        ] {
            assert_eq!(text_of(text.as_bytes()).unwrap(), text);
        }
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
