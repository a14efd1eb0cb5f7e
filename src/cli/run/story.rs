//! `raft-play run --story`: prints each row of the Story when it can no longer change, in the order
//! of their times.

use std::io::{self, Write};

use raft_consensus::types::VirtualTime;
use raft_simulator::explain::story::{NarratedLine, StoryRows};

use super::line::{print_timestamped_text, terminal_columns};

/// Buffers the rows of the Story until they are final.
pub(super) struct StoryPrinter {
    pending_rows: Box<StoryRows>,
    /// The times and texts of final rows. An election or a repair has the time of its end, so such
    /// a row waits for the rows that have begun before that.
    final_rows: Vec<(VirtualTime, String)>,
    columns: Option<u16>,
}

impl StoryPrinter {
    pub(super) fn new() -> Self {
        Self {
            pending_rows: Box::new(StoryRows::without_history()),
            final_rows: Vec::new(),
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
            self.final_rows.push((time, row.describe_final_state()));
        }
        self.final_rows.sort_by_key(|(time, _)| *time);

        // No row has a time before its first line.
        let earliest_open_time = self.pending_rows.all().first().map(|row| row.head_line.at);
        let due_count = self
            .final_rows
            .partition_point(|(time, _)| earliest_open_time.is_none_or(|open| *time <= open));
        for (time, text) in self.final_rows.drain(..due_count) {
            print_timestamped_text(out, time, &text, self.columns)?;
        }
        Ok(())
    }
}
