//! Shortens the old part of a long Story. Rows keep their outcomes, and lose their routine events.
//!
//! The rows of the old part can't be rebuilt from its remaining lines. So that part is stored with
//! its rows, as the *summary*.

use std::cmp::Reverse;
use std::sync::Arc;

use super::StoryHistory;
use crate::explain::story::row::StoryRow;
use crate::explain::story::row_content::RowContent;
use crate::explain::story::rows::StoryRows;

/// Maximum number of lines in a Story. At the highest speed, a cluster produces more than anyone can read.
pub const LINES_MAX: usize = 20_000;

/// Number of the newest lines that shortening leaves untouched.
const COMPLETE_LINES: usize = 10_000;

/// Maximum number of rows in the summary.
const SUMMARY_ROWS: usize = 1_500;

/// Maximum number of lines in the summary. A row needs up to three lines.
const SUMMARY_LINES: usize = 5_000;

/// Number of lines at the start of a row that show its pattern. Later lines repeat that pattern.
const OPENING_LINES: usize = 30;

/// How much an old line is worth keeping, least first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum LineImportance {
    /// The line is always dropped.
    Disposable,
    /// The line changes a count in its row. The value is the number of trailing zero bits of the
    /// line's number, so that the lines that survive are spread evenly.
    Sample(u32),
    /// The line is among the first `OPENING_LINES` of its row.
    Opening,
    /// The line is a step of a request, or of a chain of causes.
    Step,
    /// The line begins, decides or ends a row.
    Essential,
}

impl StoryHistory {
    /// Drops old routine lines if the Story has more than `LINES_MAX`. This changes all indices.
    pub fn shorten_if_too_long(&mut self) {
        if self.lines.len() <= LINES_MAX {
            return;
        }

        // Move all but the newest lines into the summary.
        let (mut summary, mut complete_lines) = std::mem::take(self).into_summary_and_complete_lines();
        let newest_lines = complete_lines.split_off(complete_lines.len() - COMPLETE_LINES);
        summary.extend(complete_lines);

        // Shrink the summary to its limits.
        summary.rows.omit_old_rows(SUMMARY_ROWS);
        let important_lines = summary.select_important_lines();
        summary.retain_lines(&important_lines);

        *self = Self::from_summary(Arc::new(summary));
        self.extend(newest_lines);
    }

    /// Returns the indices of up to `SUMMARY_LINES` most important lines, in ascending order.
    fn select_important_lines(&self) -> Vec<usize> {
        let importance = self.rate_line_importance();
        let mut indices: Vec<usize> = (0..importance.len())
            .filter(|index| importance[*index] > LineImportance::Disposable)
            .collect();

        indices.sort_by_key(|index| Reverse(importance[*index]));
        indices.truncate(SUMMARY_LINES);
        indices.sort_unstable();
        indices
    }

    /// Returns the importance of each line. A line gets the highest rating that applies to it.
    fn rate_line_importance(&self) -> Vec<LineImportance> {
        let mut importance = vec![LineImportance::Disposable; self.lines.len()];
        for row in self.rows.all() {
            self.raise_importance_of_row_lines(row, &mut importance);
        }
        for line in self.rows.request_lines() {
            importance[line].raise_to(LineImportance::Step);
        }

        // A cause inherits the importance of its effect, up to `Step`. Going backwards passes the
        // importance along whole chains of causes.
        for line in (0..importance.len()).rev() {
            let inherited = importance[line].min(LineImportance::Step);
            for cause_id in &self.line_facts[line].cause.after {
                if let Some(cause) = self.find_line_index(*cause_id) {
                    importance[cause].raise_to(inherited);
                }
            }
        }
        importance
    }

    /// Raises the `importance` of the lines that change, open, decide or end a row.
    fn raise_importance_of_row_lines(&self, row: &StoryRow, importance: &mut [LineImportance]) {
        for (line, _) in &row.states {
            let trailing_zeros = self.line_numbers[*line].trailing_zeros();
            importance[*line].raise_to(LineImportance::Sample(trailing_zeros));
        }

        if !matches!(row.latest_content(), RowContent::Omitted(_)) {
            for line in row.line_indices.iter().take(OPENING_LINES) {
                importance[*line].raise_to(LineImportance::Opening);
            }
        }

        let (last_change, _) = row.states[row.states.len() - 1];
        for line in [
            row.first_line_index,
            row.deciding_line_index(usize::MAX),
            last_change,
        ] {
            importance[line].raise_to(LineImportance::Essential);
        }
    }

    /// Drops all lines but those at `indices`, which must be sorted, and renumbers the rest.
    fn retain_lines(&mut self, indices: &[usize]) {
        retain_indices(&mut self.lines, indices);
        retain_indices(&mut self.line_facts, indices);
        retain_indices(&mut self.line_numbers, indices);
        self.rows.retain_lines(indices);

        self.row_of_line = vec![0; indices.len()];
        for (row_index, row) in self.rows.all().iter().enumerate() {
            for line in &row.line_indices {
                self.row_of_line[*line] = row_index;
            }
        }
    }

    /// Ends a summary after `run_line_count` lines of the run, because a branch begins there.
    pub(super) fn truncate_summary(&mut self, run_line_count: u64) {
        let line_count = self.count_retained_lines(run_line_count);

        // The summary keeps all steps of requests, so a replay shows which ones were still open.
        let mut replayed_rows = StoryRows::default();
        for (line, facts) in self.lines.iter().zip(&self.line_facts).take(line_count) {
            replayed_rows.add_line(line, facts);
        }
        self.rows.truncate_and_close(line_count, replayed_rows);

        let remaining_lines: Vec<usize> = (0..line_count).collect();
        self.retain_lines(&remaining_lines);
        self.run_line_count = run_line_count;
    }
}

impl LineImportance {
    fn raise_to(&mut self, minimum: Self) {
        *self = (*self).max(minimum);
    }
}

/// Keeps only the items at `sorted_indices`, and frees the memory of the others.
fn retain_indices<T>(items: &mut Vec<T>, sorted_indices: &[usize]) {
    let indexed_items = std::mem::take(items).into_iter().enumerate();
    *items = indexed_items
        .filter(|(index, _)| sorted_indices.binary_search(index).is_ok())
        .map(|(_, item)| item)
        .collect();
    items.shrink_to_fit();
}
