//! CSV files that may have passed through a spreadsheet. They are written back in the form that they had.

use std::fmt;
use std::io::{self, Write};
use std::path::Path;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::Encoding;
use raft_play_files::save::TextError;
use raft_play_files::save::text::{read_bytes, text_of};

use super::line_of;

/// Maximum size of a file, in bytes.
const BYTES_MAX: u64 = 16 << 20;
/// Maximum length of the word that shows an encoding, in characters.
const SAMPLE_MAX: usize = 30;

#[derive(Debug, thiserror::Error)]
pub enum SpreadsheetError {
    #[error(transparent)]
    Text(#[from] TextError),
    #[error(transparent)]
    Csv(#[from] csv::Error),
    #[error("this is an office document. Save it as CSV")]
    Office,
}

pub struct Spreadsheet {
    /// The head, and then the other rows. Never empty.
    pub rows: Vec<Vec<String>>,
    delimiter: u8,
    /// Excel recognises UTF-8 only by a byte order mark.
    pub(crate) has_byte_order_mark: bool,
    pub guess: Option<EncodingGuess>,
}

/// The encoding of a file that does not name its own. Excel uses that of the system's language.
pub struct EncodingGuess {
    encoding: &'static str,
    /// The first word that depends on it.
    sample: String,
}

impl Spreadsheet {
    pub fn new(head: &[&str]) -> Self {
        Self {
            rows: vec![head.iter().map(|name| (*name).to_owned()).collect()],
            delimiter: b',',
            has_byte_order_mark: true,
            guess: None,
        }
    }

    pub fn read(path: &Path) -> Result<Self, SpreadsheetError> {
        let bytes = read_bytes(path, BYTES_MAX)?;
        if bytes.starts_with(b"PK\x03\x04") {
            return Err(SpreadsheetError::Office);
        }
        let has_byte_order_mark = !str::from_utf8(&bytes).is_ok_and(|text| !text.starts_with('\u{feff}'));
        let (text, guess) = decoded(bytes)?;

        let head = text.trim_start().lines().next().unwrap_or_default();
        let count = |sign: &u8| head.matches(char::from(*sign)).count();
        let delimiter = [b'\t', b';', b','].into_iter().max_by_key(count).unwrap_or(b',');
        let mut reader = csv::ReaderBuilder::new()
            .has_headers(false)
            .flexible(true)
            .delimiter(delimiter)
            .from_reader(text.as_bytes());

        let mut rows = Vec::new();
        for row in reader.records() {
            let row: Vec<String> = row?.iter().map(str::to_owned).collect();
            if !rows.is_empty() || !is_blank(&row) {
                rows.push(row);
            }
        }
        rows.resize(rows.len().max(1), Vec::new());
        Ok(Self {
            rows,
            delimiter,
            has_byte_order_mark,
            guess,
        })
    }

    /// Returns the position of the column with this name.
    pub fn column(&self, name: &str) -> Option<usize> {
        self.rows[0]
            .iter()
            .position(|own| own.trim().eq_ignore_ascii_case(name))
    }

    pub fn write(&self, out: &mut impl Write) -> io::Result<()> {
        if self.has_byte_order_mark {
            out.write_all("\u{feff}".as_bytes())?;
        }
        let mut table = csv::WriterBuilder::new()
            .flexible(true)
            .delimiter(self.delimiter)
            .from_writer(out);
        self.rows.iter().try_for_each(|row| table.write_record(row))?;
        table.flush()
    }
}

fn decoded(bytes: Vec<u8>) -> Result<(String, Option<EncodingGuess>), TextError> {
    let is_utf16 = bytes.contains(&0);
    if is_utf16 || bytes.starts_with("\u{feff}".as_bytes()) || str::from_utf8(&bytes).is_ok() {
        return Ok((text_of(bytes)?, None));
    }

    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&bytes, true);
    let encoding: &Encoding = detector.guess(None, Utf8Detection::Deny);
    // Damaged UTF-8 must be refused. In other encodings, a few bytes look like UTF-8 by chance.
    let (valid, invalid) = bytes.utf8_chunks().fold((0, 0), |(valid, invalid), chunk| {
        let letters = chunk.valid().chars().filter(|letter| !letter.is_ascii());
        (valid + letters.count(), invalid + chunk.invalid().len())
    });
    if valid >= invalid {
        return Ok((text_of(bytes)?, None));
    }

    let (text, _) = encoding.decode_without_bom_handling(&bytes);
    let mut words = text.split(|sign: char| sign.is_ascii() && !sign.is_ascii_alphabetic());
    let sample = words.find(|word| !word.is_ascii()).unwrap_or_default();
    let guess = EncodingGuess {
        encoding: encoding.name(),
        sample: line_of(sample).chars().take(SAMPLE_MAX).collect(),
    };
    Ok((text_of(text.into_owned().into_bytes())?, Some(guess)))
}

impl fmt::Display for EncodingGuess {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { encoding, sample } = self;
        write!(
            formatter,
            "it is not UTF-8, and was read as {encoding}. If `{sample}` is wrong, save it as “CSV UTF-8”"
        )
    }
}

pub(crate) fn is_blank(row: &[String]) -> bool {
    row.iter().all(|cell| cell.trim().is_empty())
}
