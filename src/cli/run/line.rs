//! Prints a sentence with its time.

use std::io::{self, Write};

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::StoryLine;

/// Width of the time column, including the gap after it.
const TIME_COLUMN_WIDTH: u16 = 11;

/// Prints a line of the story after its time. `columns` is the terminal's width, if there is one.
pub(in crate::cli) fn print_story_line(
    out: &mut impl Write,
    line: &StoryLine,
    columns: Option<u16>,
) -> io::Result<()> {
    print_timestamped_text(out, line.at, &line.long, columns)
}

/// Prints `text` after `time`. If `columns` is set, a long text is wrapped and indented.
pub(super) fn print_timestamped_text(
    out: &mut impl Write,
    time: VirtualTime,
    text: &str,
    columns: Option<u16>,
) -> io::Result<()> {
    let rows = match columns {
        Some(columns) => wrap_text(text, columns.saturating_sub(TIME_COLUMN_WIDTH)),
        None => vec![text.to_owned()],
    };

    let first_row = rows.first().map_or("", String::as_str);
    writeln!(out, "{time:>9}  {first_row}")?;

    let indent = usize::from(TIME_COLUMN_WIDTH);
    for row in rows.iter().skip(1) {
        writeln!(out, "{:indent$}{row}", "")?;
    }
    Ok(())
}

/// Wraps a text between words. If the terminal is too narrow, leaves the wrapping to the terminal.
#[cfg(feature = "tui")]
pub(super) fn wrap_text(text: &str, columns: u16) -> Vec<String> {
    const MIN_COLUMNS: u16 = 20;

    if columns < MIN_COLUMNS {
        return vec![text.to_owned()];
    }
    raft_play_screen::draw::text::wrap(text, columns)
}

/// Returns the text as one row, because wrapping needs the screen crate.
#[cfg(not(feature = "tui"))]
pub(super) fn wrap_text(text: &str, _columns: u16) -> Vec<String> {
    vec![text.to_owned()]
}

/// Returns the width of the terminal, or `None` if standard output is not a terminal.
pub(in crate::cli) fn terminal_columns() -> Option<u16> {
    #[cfg(feature = "tui")]
    return raft_play_screen::hosts::terminal::columns();
    #[cfg(not(feature = "tui"))]
    None
}
