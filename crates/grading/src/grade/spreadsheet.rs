//! CSV files that may have been saved by a spreadsheet program. They are written back as UTF-8,
//! with the delimiter that they had.

use std::cmp::Reverse;
use std::fmt;
use std::io::{self, Write};
use std::path::Path;

use encoding_rs::Encoding;
use raft_play_files::save::TextError;
use raft_play_files::save::text::{read_bytes, text_of};

/// Maximum size of a file, in bytes.
const BYTES_MAX: u64 = 16 << 20;
const BYTE_ORDER_MARK: &str = "\u{feff}";
/// The delimiters that need no `sep=` line. If several fit equally well, the first one wins.
const USUAL_DELIMITERS: [u8; 3] = *b",;\t";
/// Every usable header has at least this many filled cells. Most titles have fewer.
const HEADER_CELLS_MIN: usize = 3;

/// Why a CSV file can't be read.
#[derive(Debug, thiserror::Error)]
pub enum SpreadsheetError {
    #[error(transparent)]
    Text(#[from] TextError),
    #[error(transparent)]
    Csv(#[from] csv::Error),
}

/// The cells of a CSV file, and its dialect.
pub struct Spreadsheet {
    /// The rows above the header, such as a title, or the line `sep=;` for Excel.
    pub(crate) title_rows: Vec<Vec<String>>,
    /// The header row, followed by the other rows. Never empty.
    pub rows: Vec<Vec<String>>,
    /// The position of each row, as long as `rows` is as it was read from the file.
    pub(crate) row_positions: Vec<RowPosition>,
    delimiter: u8,
    /// Excel recognises UTF-8 only by a byte order mark.
    pub(crate) has_byte_order_mark: bool,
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

impl Spreadsheet {
    /// Creates a comma-separated sheet that has only a header row.
    pub fn new(headers: &[&str]) -> Self {
        let header_row = headers.iter().map(|&header| header.to_owned()).collect();
        Self {
            title_rows: Vec::new(),
            rows: vec![header_row],
            row_positions: Vec::new(),
            delimiter: b',',
            has_byte_order_mark: true,
        }
    }

    /// Reads a CSV file. The `expected_headers` help to find its header row and its delimiter.
    pub fn read(path: &Path, expected_headers: &[&str]) -> Result<Self, SpreadsheetError> {
        let bytes = read_bytes(path, BYTES_MAX)?;
        let text = text_of(&bytes)?;

        // A title can contain any delimiter, so compare the best header that each one gives.
        let declared_delimiter = text.strip_prefix("sep=").and_then(|rest| rest.bytes().next());
        let declared_delimiter = declared_delimiter.filter(u8::is_ascii);
        let mut best_rank = None;
        let mut sheet = Self::new(&[]);
        for delimiter in declared_delimiter.into_iter().chain(USUAL_DELIMITERS) {
            let (mut positions, mut rows): (Vec<_>, Vec<_>) =
                parse_rows(&text, delimiter)?.into_iter().unzip();
            let ranks = rows.iter().zip(&positions);
            let ranks = ranks.map(|(row, position)| HeaderRank::new(row, *position, expected_headers));
            if let Some((rank, header_index)) = ranks.zip(0..).max()
                && Some(rank) > best_rank
            {
                best_rank = Some(rank);
                sheet.rows = rows.split_off(header_index);
                sheet.row_positions = positions.split_off(header_index);
                sheet.title_rows = rows;
                sheet.delimiter = delimiter;
            }
        }

        sheet.has_byte_order_mark = Encoding::for_bom(&bytes).is_some();
        Ok(sheet)
    }

    /// Returns the index of the first column with this header, ignoring ASCII case.
    pub fn find_column(&self, name: &str) -> Option<usize> {
        find_cell(&self.rows[0], name)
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
        for row in self.title_rows.iter().chain(&self.rows) {
            writer.write_record(row)?;
        }
        writer.flush()
    }
}

/// How much a row looks like the header. Earlier fields weigh more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct HeaderRank {
    expected_header_count: usize,
    has_enough_cells: bool,
    /// A header comes before its data.
    line: Reverse<usize>,
    /// The right delimiter splits a line into the most cells.
    filled_cell_count: usize,
}

impl HeaderRank {
    fn new(row: &[String], position: RowPosition, expected_headers: &[&str]) -> Self {
        let found_headers = expected_headers.iter().filter_map(|name| find_cell(row, name));
        let filled_cell_count = row.iter().filter(|cell| !cell.trim().is_empty()).count();
        Self {
            expected_header_count: found_headers.count(),
            has_enough_cells: filled_cell_count >= HEADER_CELLS_MIN,
            line: Reverse(position.line),
            filled_cell_count,
        }
    }
}

fn find_cell(row: &[String], text: &str) -> Option<usize> {
    row.iter().position(|cell| cell.trim().eq_ignore_ascii_case(text))
}

/// Parses CSV, and skips the blank rows at its start.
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
    Ok(rows)
}

pub(crate) fn is_blank_row(row: &[String]) -> bool {
    row.iter().all(|cell| cell.trim().is_empty())
}
