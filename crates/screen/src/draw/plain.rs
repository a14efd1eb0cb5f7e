//! The panes as plain text, for the prompt and for `run`. The text has no frames and no colours, so
//! a screen reader can read it.

pub(crate) mod help;
pub(crate) mod panes;
pub mod status;
pub(crate) mod story;

use raft_consensus::types::VirtualTime;
use raft_play_files::save::scalar::neutralised;

use super::text::{width, wrap};
use super::theme::ascii;

/// The space before a table, and between its columns.
const GAP: &str = "  ";
/// If less than this width is left beside its margin, a text is not wrapped. The terminal does
/// that.
const MIN_WRAP_WIDTH: u16 = 20;

/// Lines of text that are not wrapped yet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PlainPrintout {
    paragraphs: Vec<PrintoutParagraph>,
    /// The width that the table of the logs may have. `None` if there is no terminal.
    pub(crate) columns: Option<u16>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum PrintoutParagraph {
    /// Text that can be wrapped. `margin` precedes the first line, and indents the other lines.
    Text { margin: String, text: String },
    /// A line for other programs to read. It is neither wrapped nor converted to ASCII.
    Verbatim(String),
}

impl PlainPrintout {
    /// True if the printout has no line.
    pub fn is_empty(&self) -> bool {
        self.paragraphs.is_empty()
    }

    /// Adds each line of `text` as a paragraph without a margin.
    pub(crate) fn push_text(&mut self, text: &str) {
        for line in text.lines() {
            self.push_with_margin("", line);
        }
    }

    /// Adds a line that is neither wrapped nor converted to ASCII.
    pub(crate) fn push_verbatim(&mut self, line: String) {
        self.paragraphs.push(PrintoutParagraph::Verbatim(line));
    }

    /// Adds all paragraphs of `other`.
    pub(crate) fn append(&mut self, mut other: Self) {
        self.paragraphs.append(&mut other.paragraphs);
    }

    /// Adds a paragraph. If it is wrapped, its later lines are indented by the width of `margin`.
    fn push_with_margin(&mut self, margin: &str, text: &str) {
        self.paragraphs.push(PrintoutParagraph::Text {
            margin: neutralised(margin),
            text: neutralised(text),
        });
    }

    fn push_indented(&mut self, text: &str) {
        self.push_with_margin(GAP, text);
    }

    /// Adds a sentence after its time, as `run` prints it.
    pub(crate) fn push_with_time(&mut self, time: VirtualTime, text: &str) {
        self.push_with_margin(&format!("{time:>9}{GAP}"), text);
    }

    /// Adds rows with aligned columns. The last cell of a row can be of any length.
    fn push_table(&mut self, rows: impl IntoIterator<Item = Vec<String>>) {
        let rows: Vec<Vec<String>> = rows.into_iter().collect();
        let column_widths = measure_leading_columns(&rows);

        // The leading cells form the margin, so that only the last cell is wrapped.
        for row in &rows {
            let Some((last_cell, leading_cells)) = row.split_last() else {
                continue;
            };
            let mut margin = GAP.to_owned();
            for (cell, column_width) in leading_cells.iter().zip(&column_widths) {
                let padding = usize::from(column_width - width(cell));
                margin.push_str(cell);
                margin.push_str(&" ".repeat(padding));
                margin.push_str(GAP);
            }
            self.push_with_margin(&margin, last_cell);
        }
    }

    /// Renders all paragraphs, each followed by a line break.
    ///
    /// `columns` is the width of the terminal. If it is `None`, no line is wrapped. `is_ascii`
    /// replaces symbols such as `→` with ASCII.
    pub fn text(&self, columns: Option<u16>, is_ascii: bool) -> String {
        let render = |margin: &str, text: &str| {
            if is_ascii {
                wrap_beside_margin(&symbols_to_ascii(margin), &symbols_to_ascii(text), columns)
            } else {
                wrap_beside_margin(margin, text, columns)
            }
        };

        let mut output = String::new();
        for paragraph in &self.paragraphs {
            let rendered = match paragraph {
                PrintoutParagraph::Text { margin, text } => render(margin, text),
                PrintoutParagraph::Verbatim(line) => line.clone(),
            };
            output.push_str(rendered.trim_end());
            output.push('\n');
        }
        output
    }
}

/// Returns the width of each column of a table, ignoring the last cell of each row.
fn measure_leading_columns(rows: &[Vec<String>]) -> Vec<u16> {
    let mut column_widths: Vec<u16> = Vec::new();
    for row in rows {
        let Some((_, leading_cells)) = row.split_last() else {
            continue;
        };
        if column_widths.len() < leading_cells.len() {
            column_widths.resize(leading_cells.len(), 0);
        }
        for (column_width, cell) in column_widths.iter_mut().zip(leading_cells) {
            *column_width = width(cell).max(*column_width);
        }
    }
    column_widths
}

/// Returns `margin` followed by `text`, wrapped to `columns`. Later lines are indented by the width
/// of `margin`.
fn wrap_beside_margin(margin: &str, text: &str, columns: Option<u16>) -> String {
    let text_width = columns.map_or(0, |columns| columns.saturating_sub(width(margin)));
    let needs_wrapping = text_width >= MIN_WRAP_WIDTH && width(text) > text_width;

    // A share code or a long path must stay in one line, so that the user can copy it.
    let has_overlong_word = || text.split(' ').any(|word| width(word) > text_width);
    if !needs_wrapping || has_overlong_word() {
        return format!("{margin}{text}");
    }

    let line_break = format!("\n{}", " ".repeat(width(margin).into()));
    format!("{margin}{}", wrap(text, text_width).join(&line_break))
}

/// Replaces the program's symbols with ASCII, e.g. `→` with `->`. Unlike on the screen, a symbol
/// can become several characters, and other non-ASCII characters, such as those in a user's text,
/// stay.
fn symbols_to_ascii(text: &str) -> String {
    let mut converted = String::new();
    for character in text.chars() {
        match character {
            '§' => converted.push_str("section "),
            '→' => converted.push_str("->"),
            '…' => converted.push_str("..."),
            '·' => converted.push('-'),
            '▒' => converted.push('|'),
            // The screen shows `?` for a character that has no replacement.
            _ if ascii(character) == '?' => converted.push(character),
            _ => converted.push(ascii(character)),
        }
    }
    converted
}
