//! Changes the rows of the old part of a long Story.

use super::StoryRows;
use crate::explain::story::Weight;
use crate::explain::story::row::StoryRow;
use crate::explain::story::row_content::RowContent;

/// The number of rows after a command that count as its outcomes.
const OUTCOMES: usize = 4;

impl StoryRow {
    /// Merges the next row into this one. The result only counts the rows that it replaces.
    fn absorb(&mut self, next: Self) {
        let count = |row: &Self| match row.latest() {
            RowContent::Omitted(count) => *count,
            _ => 1,
        };
        self.states = vec![(self.first, RowContent::Omitted(count(self) + count(&next)))];
        self.lifelines = next.lifelines;
        self.lines.extend(next.lines);
    }
}

impl StoryRows {
    /// Returns the lines that have changed a request.
    pub(in crate::explain::story) fn request_lines(&self) -> impl Iterator<Item = usize> {
        self.request_lines.iter().copied()
    }

    /// Folds the oldest closed rows until `most` are left. Commands and their outcomes are the last to go.
    pub(in crate::explain::story) fn omit_beyond(&mut self, most: usize) {
        for spares_commands in [true, false] {
            let (closed, mut surplus) = (self.closed - self.taken, self.kept.len().saturating_sub(most));
            let (mut command, mut can_absorb) = (0, false);

            for (place, row) in std::mem::take(&mut self.kept).into_iter().enumerate() {
                if row.weight() == Weight::Act {
                    command = place;
                }
                let is_outcome = place <= command + OUTCOMES
                    || matches!(row.latest(), RowContent::Results(_) | RowContent::Violation(_));
                let can_go = place < closed && surplus > 0 && !(spares_commands && is_outcome);

                match self.kept.last_mut() {
                    Some(last) if can_go && can_absorb => {
                        last.absorb(row);
                        surplus -= 1;

                        // The open rows keep their numbers.
                        self.taken += 1;
                    }
                    _ => self.kept.push(row),
                }
                can_absorb = can_go;
            }
        }
    }

    /// Numbers the lines again. A state whose line is gone begins at the next line, so it is never early.
    pub(in crate::explain::story) fn keep_lines(&mut self, kept: &[usize]) {
        let moved = |line: usize| kept.partition_point(|own| *own < line);
        let remaining = |lines: &[usize]| -> Vec<usize> {
            lines
                .iter()
                .filter_map(|line| kept.binary_search(line).ok())
                .collect()
        };

        for row in &mut self.kept {
            (row.first, row.closed_by) = (moved(row.first), row.closed_by.map(moved));
            row.lines = remaining(&row.lines);
            row.lines.sort_unstable();
            for (line, state) in std::mem::take(&mut row.states) {
                row.states.pop_if(|(earlier, _)| *earlier == moved(line));
                row.states.push((moved(line), state));
            }
        }
        self.request_lines = remaining(&self.request_lines);
        self.passed = kept.len();
    }

    /// Keeps the rows as they were after `passed` lines, and closes them. `then` has read those lines.
    pub(in crate::explain::story) fn cut(&mut self, passed: usize, then: Self) {
        let mut kept = std::mem::take(&mut self.kept);
        kept.retain(|row| row.first < passed);
        for row in &mut kept {
            row.states.retain(|(line, _)| *line < passed);
            row.closed_by.get_or_insert(passed);
        }

        // The numbers of its rows all lie before these, so they count as closed.
        let taken = then.count();
        *self = Self {
            closed: taken + kept.len(),
            kept,
            taken,
            ..then
        };
    }
}
