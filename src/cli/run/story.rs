//! `raft-play run --story`: prints each row of the Story when it can no longer change.

use std::io::{self, Write};

use raft_simulator::explain::story::{NarratedLine, StoryRows};

use super::line::{print_timestamped_text, terminal_columns};

/// Buffers the rows of the Story until they are final.
pub(super) struct StoryPrinter {
    pending_rows: Box<StoryRows>,
    columns: Option<u16>,
}

impl StoryPrinter {
    pub(super) fn new() -> Self {
        Self {
            pending_rows: Box::new(StoryRows::without_history()),
            columns: terminal_columns(),
        }
    }

    /// Adds lines to the Story, and prints the rows that can no longer change.
    pub(super) fn add_lines(&mut self, lines: &[NarratedLine], out: &mut impl Write) -> io::Result<()> {
        for (line, meaning) in lines {
            self.pending_rows.add_line(line, meaning);
        }
        self.print_closed_rows(out)
    }

    /// Closes all open rows, and prints them.
    pub(super) fn flush(&mut self, out: &mut impl Write) -> io::Result<()> {
        self.pending_rows.close_all();
        self.print_closed_rows(out)
    }

    fn print_closed_rows(&mut self, out: &mut impl Write) -> io::Result<()> {
        for row in self.pending_rows.take_closed() {
            let (time, _) = row.time_and_server(usize::MAX);
            print_timestamped_text(out, time, &row.describe_final_state(), self.columns)?;
        }
        Ok(())
    }
}
