//! CSV files that may have been saved by a spreadsheet program. They are written back as UTF-8,
//! with the delimiter that they had.

use std::fmt;
use std::io::{self, Write};
use std::path::Path;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::Encoding;
use raft_play_files::save::TextError;
use raft_play_files::save::text::{read_bytes, text_of};

use super::to_safe_line;

/// Maximum size of a file, in bytes.
const BYTES_MAX: u64 = 16 << 20;
/// Maximum length of the word that shows an encoding, in characters.
const SAMPLE_MAX: usize = 30;
const BYTE_ORDER_MARK: &str = "\u{feff}";
/// The first bytes of a zip archive. Office documents such as `.xlsx` are zip archives.
const ZIP_SIGNATURE: &[u8] = b"PK\x03\x04";

/// Why a CSV file can't be read.
#[derive(Debug, thiserror::Error)]
pub enum SpreadsheetError {
    #[error(transparent)]
    Text(#[from] TextError),
    #[error(transparent)]
    Csv(#[from] csv::Error),
    #[error("this is an office document. Save it as CSV")]
    Office,
}

/// The cells of a CSV file, and its dialect.
pub struct Spreadsheet {
    /// The header row, followed by the other rows. Never empty.
    pub rows: Vec<Vec<String>>,
    /// The position of each row, as long as `rows` is as it was read from the file.
    pub(crate) row_positions: Vec<RowPosition>,
    delimiter: u8,
    /// Excel recognises UTF-8 only by a byte order mark.
    pub(crate) has_byte_order_mark: bool,
    pub encoding_guess: Option<EncodingGuess>,
}

/// The position of a row in its file. Blank rows count. Both numbers count from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RowPosition {
    /// The number that a spreadsheet program shows.
    pub(crate) row: usize,
    /// The number that a text editor shows. It is higher below a cell with several lines.
    line: usize,
}

impl fmt::Display for RowPosition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "row {}", self.row)?;
        if self.line != self.row {
            write!(formatter, " (line {})", self.line)?;
        }
        Ok(())
    }
}

/// The guessed encoding of a file that is not Unicode. Excel saves in the legacy encoding of the
/// system's language.
pub struct EncodingGuess {
    encoding: &'static str,
    /// The first word that is not ASCII. It lets the teacher check the guess.
    sample: String,
}

impl Spreadsheet {
    /// Creates a comma-separated sheet that has only a header row.
    pub fn new(headers: &[&str]) -> Self {
        let header_row = headers.iter().map(|&header| header.to_owned()).collect();
        Self {
            rows: vec![header_row],
            row_positions: Vec::new(),
            delimiter: b',',
            has_byte_order_mark: true,
            encoding_guess: None,
        }
    }

    /// Reads a CSV file, and detects its encoding and its delimiter.
    pub fn read(path: &Path) -> Result<Self, SpreadsheetError> {
        let bytes = read_bytes(path, BYTES_MAX)?;
        if bytes.starts_with(ZIP_SIGNATURE) {
            return Err(SpreadsheetError::Office);
        }

        let has_byte_order_mark = match str::from_utf8(&bytes) {
            Ok(text) => text.starts_with(BYTE_ORDER_MARK),
            // The file is written back as UTF-8, which Excel only recognises with the mark.
            Err(_) => true,
        };
        let (text, guess) = decode_text(bytes)?;
        let delimiter = detect_delimiter(&text);
        let (row_positions, rows) = parse_rows(&text, delimiter)?.into_iter().unzip();

        Ok(Self {
            rows,
            row_positions,
            delimiter,
            has_byte_order_mark,
            encoding_guess: guess,
        })
    }

    /// Returns the index of the first column with this header, ignoring ASCII case.
    pub fn find_column(&self, name: &str) -> Option<usize> {
        self.rows[0]
            .iter()
            .position(|header| header.trim().eq_ignore_ascii_case(name))
    }

    /// Writes the sheet as CSV in UTF-8.
    pub fn write_csv(&self, out: &mut impl Write) -> io::Result<()> {
        if self.has_byte_order_mark {
            out.write_all(BYTE_ORDER_MARK.as_bytes())?;
        }

        let mut writer = csv::WriterBuilder::new()
            .flexible(true)
            .delimiter(self.delimiter)
            .from_writer(out);
        for row in &self.rows {
            writer.write_record(row)?;
        }
        writer.flush()
    }
}

/// Returns the delimiter that occurs most often in the first line. On a tie, a comma wins over a
/// semicolon, and a semicolon over a tab.
fn detect_delimiter(text: &str) -> u8 {
    let header_line = text.trim_start().lines().next().unwrap_or_default();
    let count_in_header = |delimiter: &u8| header_line.matches(char::from(*delimiter)).count();
    b"\t;,"
        .iter()
        .copied()
        .max_by_key(count_in_header)
        .unwrap_or(b',')
}

/// Parses CSV, and skips blank rows before the header. An empty file gives one empty row.
fn parse_rows(text: &str, delimiter: u8) -> Result<Vec<(RowPosition, Vec<String>)>, csv::Error> {
    let mut reader = csv::ReaderBuilder::new()
        .has_headers(false)
        .flexible(true)
        .delimiter(delimiter)
        .from_reader(text.as_bytes());

    let mut rows = Vec::new();
    let mut record = csv::StringRecord::new();
    let mut line_breaks_in_cells = 0;
    while reader.read_record(&mut record)? {
        // The reader's position is before the empty lines that it has skipped.
        let start = record.position().expect("a record that was read has a position");
        let from_start = &text[usize::try_from(start.byte()).expect("the text is in memory")..];
        let empty_line_count = from_start.len() - from_start.trim_start_matches('\n').len();
        let line = usize::try_from(start.line()).expect("the text is in memory") + empty_line_count;
        let position = RowPosition {
            row: line - line_breaks_in_cells,
            line,
        };
        line_breaks_in_cells += record.as_slice().matches('\n').count();

        let row: Vec<String> = record.iter().map(str::to_owned).collect();
        let is_leading_blank_row = rows.is_empty() && is_blank_row(&row);
        if !is_leading_blank_row {
            rows.push((position, row));
        }
    }

    if rows.is_empty() {
        rows.push((RowPosition { row: 1, line: 1 }, Vec::new()));
    }
    Ok(rows)
}

/// Decodes a file. If it is neither UTF-8 nor UTF-16, guesses the encoding, and returns that too.
fn decode_text(bytes: Vec<u8>) -> Result<(String, Option<EncodingGuess>), TextError> {
    let is_utf16 = bytes.contains(&0);
    let is_utf8 = bytes.starts_with(BYTE_ORDER_MARK.as_bytes()) || str::from_utf8(&bytes).is_ok();
    // Damaged UTF-8 must be refused by `text_of`, and not be mistaken for another encoding.
    if is_utf16 || is_utf8 || is_mostly_utf8(&bytes) {
        return Ok((text_of(bytes)?, None));
    }

    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&bytes, true);
    let encoding: &Encoding = detector.guess(None, Utf8Detection::Deny);
    let (text, _) = encoding.decode_without_bom_handling(&bytes);

    let mut words = text.split(|character: char| character.is_ascii() && !character.is_ascii_alphabetic());
    let sample = words.find(|word| !word.is_ascii()).unwrap_or_default();
    let guess = EncodingGuess {
        encoding: encoding.name(),
        sample: to_safe_line(sample).chars().take(SAMPLE_MAX).collect(),
    };
    Ok((text_of(text.into_owned().into_bytes())?, Some(guess)))
}

/// True if there are at least as many valid non-ASCII characters as invalid bytes. In other
/// encodings, only a few bytes look like UTF-8 by chance.
fn is_mostly_utf8(bytes: &[u8]) -> bool {
    let mut valid_characters = 0;
    let mut invalid_bytes = 0;
    for chunk in bytes.utf8_chunks() {
        valid_characters += chunk
            .valid()
            .chars()
            .filter(|character| !character.is_ascii())
            .count();
        invalid_bytes += chunk.invalid().len();
    }
    valid_characters >= invalid_bytes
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

pub(crate) fn is_blank_row(row: &[String]) -> bool {
    row.iter().all(|cell| cell.trim().is_empty())
}
