//! Shortens and truncates the rows in the old part of a long Story.

use super::StoryRows;
use crate::explain::story::Weight;
use crate::explain::story::row::StoryRow;
use crate::explain::story::row_content::RowContent;

/// Number of rows after a command that count as its outcomes.
const OUTCOME_ROWS_PER_COMMAND: usize = 4;

impl StoryRow {
    /// Merges the next row into this one, which becomes a placeholder that only counts the rows
    /// that it replaces.
    fn merge_as_omitted(&mut self, next: Self) {
        let represented_rows = |row: &Self| match row.latest_content() {
            RowContent::Omitted(count) => *count,
            _ => 1,
        };
        let omitted_count = represented_rows(self) + represented_rows(&next);

        self.states = vec![(self.first_line_index, RowContent::Omitted(omitted_count))];
        self.lifelines = next.lifelines;
        self.line_indices.extend(next.line_indices);
    }
}

impl StoryRows {
    /// Returns the indices of the lines that have changed a tracked request.
    pub(in crate::explain::story) fn request_lines(&self) -> impl Iterator<Item = usize> {
        self.request_lines.iter().copied()
    }

    /// Replaces the oldest closed rows by placeholders until `row_limit` rows are left. Commands
    /// and their outcomes are the last to go, and violations always stay.
    pub(in crate::explain::story) fn omit_old_rows(&mut self, row_limit: usize) {
        for spare_outcomes in [true, false] {
            self.merge_surplus_rows_into_placeholders(row_limit, spare_outcomes);
        }
    }

    /// Merges runs of adjacent closed rows into placeholders, oldest first, while there are more
    /// than `row_limit` rows. If `spare_outcomes` is true, commands and their outcomes stay.
    fn merge_surplus_rows_into_placeholders(&mut self, row_limit: usize, spare_outcomes: bool) {
        let first_open_index = self.closed_count - self.removed_count;
        let mut surplus = self.rows.len().saturating_sub(row_limit);
        let mut last_command_index = 0;
        let mut can_omit_previous = false;

        for (index, row) in std::mem::take(&mut self.rows).into_iter().enumerate() {
            if row.weight() == Weight::Act {
                last_command_index = index;
            }
            let is_outcome = index <= last_command_index + OUTCOME_ROWS_PER_COMMAND
                || matches!(row.latest_content(), RowContent::Results(_));
            let is_violation = matches!(row.latest_content(), RowContent::Violation(_));
            let is_spared = is_violation || (spare_outcomes && is_outcome);
            let can_omit = index < first_open_index && surplus > 0 && !is_spared;

            // A placeholder is a row itself, so only two or more adjacent rows are worth merging.
            match self.rows.last_mut() {
                Some(previous) if can_omit && can_omit_previous => {
                    previous.merge_as_omitted(row);
                    surplus -= 1;

                    // Count the row as removed, so that the open rows keep their numbers.
                    self.removed_count += 1;
                }
                _ => self.rows.push(row),
            }
            can_omit_previous = can_omit;
        }
    }

    /// Updates all line indices after the Story has dropped all but the sorted `retained_lines`.
    ///
    /// A state whose line was dropped begins at the next retained line, so it never shows early.
    pub(in crate::explain::story) fn retain_lines(&mut self, retained_lines: &[usize]) {
        let new_index_or_next = |line: usize| retained_lines.partition_point(|retained| *retained < line);
        let new_indices_of_retained = |lines: &[usize]| -> Vec<usize> {
            lines
                .iter()
                .filter_map(|line| retained_lines.binary_search(line).ok())
                .collect()
        };

        for row in &mut self.rows {
            row.first_line_index = new_index_or_next(row.first_line_index);
            row.closed_by = row.closed_by.map(new_index_or_next);
            row.line_indices = new_indices_of_retained(&row.line_indices);
            row.line_indices.sort_unstable();

            // If several states move to the same line, the last one wins.
            for (old_line, state) in std::mem::take(&mut row.states) {
                let new_line = new_index_or_next(old_line);
                row.states.pop_if(|(previous_line, _)| *previous_line == new_line);
                row.states.push((new_line, state));
            }
        }

        self.request_lines = new_indices_of_retained(&self.request_lines);
        self.line_count = retained_lines.len();
    }

    /// Resets the rows to their state after `line_count` lines, and closes them. All other state,
    /// such as the open requests, comes from `replayed`, which must have been given those lines.
    pub(in crate::explain::story) fn truncate_and_close(&mut self, line_count: usize, replayed: Self) {
        let mut rows = std::mem::take(&mut self.rows);
        rows.retain(|row| row.first_line_index < line_count);
        for row in &mut rows {
            row.states.retain(|(line, _)| *line < line_count);
            row.closed_by.get_or_insert(line_count);
        }

        // The maps in `replayed` refer to its rows. Number our rows after those, so that all these
        // references count as closed.
        let removed_count = replayed.total_row_count();
        *self = Self {
            closed_count: removed_count + rows.len(),
            rows,
            removed_count,
            ..replayed
        };
    }
}
