//! `raft-play run --story`: prints each row of the Story when it can no longer change.

use std::io::{self, Write};

use raft_simulator::__private::story::{NarratedLine, StoryRows};

use super::line::{print_text, terminal_columns};

/// The rows that are not printed yet.
pub(super) struct StoryPrinter {
    rows: Box<StoryRows>,
    columns: Option<u16>,
}

impl StoryPrinter {
    pub(super) fn new() -> Self {
        Self {
            rows: Box::new(StoryRows::without_past()),
            columns: terminal_columns(),
        }
    }

    /// Adds lines, and prints the rows that they close.
    pub(super) fn add(&mut self, lines: &[NarratedLine], out: &mut impl Write) -> io::Result<()> {
        for (line, meaning) in lines {
            self.rows.add(line, meaning);
        }
        for row in self.rows.take_closed() {
            let (at, _) = row.place(usize::MAX);
            print_text(out, at, &row.text(), self.columns)?;
        }
        Ok(())
    }

    /// Prints the rows that are still open.
    pub(super) fn finish(&mut self, out: &mut impl Write) -> io::Result<()> {
        self.rows.close();
        self.add(&[], out)
    }
}
