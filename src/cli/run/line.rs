//! Prints a sentence with its time.

use std::io::{self, Write};

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::StoryLine;

/// Width of the time and the gap after it.
const INDENT: u16 = 11;

/// Prints a line of the story. On a terminal, long lines are wrapped and indented.
pub(in crate::cli) fn print_line(
    out: &mut impl Write,
    line: &StoryLine,
    columns: Option<u16>,
) -> io::Result<()> {
    print_text(out, line.at, &line.long, columns)
}

pub(super) fn print_text(
    out: &mut impl Write,
    at: VirtualTime,
    text: &str,
    columns: Option<u16>,
) -> io::Result<()> {
    let rows = match columns {
        Some(columns) => wrapped(text, columns.saturating_sub(INDENT)),
        None => vec![text.to_owned()],
    };
    let mut rows = rows.iter();
    writeln!(out, "{at:>9}  {}", rows.next().map_or("", String::as_str))?;
    rows.try_for_each(|row| writeln!(out, "{:width$}{row}", "", width = usize::from(INDENT)))
}

/// Wraps a text between words. If the terminal is too narrow, leaves the wrapping to the terminal.
#[cfg(feature = "tui")]
pub(super) fn wrapped(text: &str, columns: u16) -> Vec<String> {
    const LEAST: u16 = 20;
    if columns < LEAST {
        return vec![text.to_owned()];
    }
    raft_play_screen::draw::text::wrap(text, columns)
}

#[cfg(not(feature = "tui"))]
pub(super) fn wrapped(text: &str, _: u16) -> Vec<String> {
    vec![text.to_owned()]
}

/// Returns the width of the terminal, or `None` if standard output is not a terminal.
pub(in crate::cli) fn terminal_columns() -> Option<u16> {
    #[cfg(feature = "tui")]
    return raft_play_screen::hosts::terminal::columns();
    #[cfg(not(feature = "tui"))]
    None
}
