//! CSV files that may have passed through a spreadsheet. They are written back in the form that they had.

use std::io::{self, Write};
use std::path::Path;

use crate::save::TextError;
use crate::save::text::{read_bytes, text_of};

/// Maximum size of a file, in bytes.
const BYTES_MAX: u64 = 16 << 20;

#[derive(Debug, thiserror::Error)]
pub(crate) enum SpreadsheetError {
    #[error(transparent)]
    Text(#[from] TextError),
    #[error(transparent)]
    Csv(#[from] csv::Error),
    #[error("this is an office document. Save it as CSV")]
    Office,
}

pub(crate) struct Spreadsheet {
    /// The head, and then the other rows. Never empty.
    pub(crate) rows: Vec<Vec<String>>,
    delimiter: u8,
    /// Excel recognises UTF-8 only by a byte order mark.
    pub(crate) has_byte_order_mark: bool,
}

impl Spreadsheet {
    pub(crate) fn new(head: &[&str]) -> Self {
        Self {
            rows: vec![head.iter().map(|name| (*name).to_owned()).collect()],
            delimiter: b',',
            has_byte_order_mark: true,
        }
    }

    pub(crate) fn read(path: &Path) -> Result<Self, SpreadsheetError> {
        let bytes = read_bytes(path, BYTES_MAX)?;
        if bytes.starts_with(b"PK\x03\x04") {
            return Err(SpreadsheetError::Office);
        }
        let has_byte_order_mark = !str::from_utf8(&bytes).is_ok_and(|text| !text.starts_with('\u{feff}'));
        let text = text_of(bytes)?;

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
        })
    }

    /// Returns the position of the column with this name.
    pub(crate) fn column(&self, name: &str) -> Option<usize> {
        self.rows[0]
            .iter()
            .position(|own| own.trim().eq_ignore_ascii_case(name))
    }

    pub(crate) fn write(&self, out: &mut impl Write) -> io::Result<()> {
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

pub(crate) fn is_blank(row: &[String]) -> bool {
    row.iter().all(|cell| cell.trim().is_empty())
}
