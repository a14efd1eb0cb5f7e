//! Shortens the old part of a long Story. Rows keep their outcomes, and lose their routine events.
//!
//! The rows of that part can't be found from its remaining lines again, so it is kept as a whole.

use std::cmp::Reverse;
use std::sync::Arc;

use super::StoryHistory;
use crate::explain::story::row_content::RowContent;
use crate::explain::story::rows::StoryRows;

/// Maximum number of lines in a Story. At the highest speed, a cluster produces more than anyone can read.
pub const LINES_MAX: usize = 20_000;

/// The number of the newest lines that are always complete.
const COMPLETE: usize = 10_000;

/// Maximum number of rows and of lines before those. A row needs up to three lines.
const OLD_ROWS: usize = 1_500;
const OLD_LINES: usize = 5_000;

/// The number of events at the beginning of a row that show how it goes. The later ones repeat that.
const OPENING: usize = 30;

/// The use of an old line, least first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum LineImportance {
    Nothing,
    /// It changes a count. Lines with rounder numbers stay longer, so they are spread evenly.
    Sample(u32),
    Opening,
    /// It is a step of a request, or of a chain of causes.
    Step,
    /// It begins, decides or ends a row.
    Essential,
}

impl StoryHistory {
    /// Drops old routine events if the lines are too many. That changes all indices.
    pub fn shorten(&mut self) {
        if self.lines.len() <= LINES_MAX {
            return;
        }

        let (mut old, mut complete) = std::mem::take(self).into_parts();
        let newest = complete.split_off(complete.len() - COMPLETE);
        old.extend(complete);
        old.rows.omit_beyond(OLD_ROWS);

        let worth = old.worth_of_lines();
        let mut kept: Vec<usize> = (0..worth.len())
            .filter(|line| worth[*line] > LineImportance::Nothing)
            .collect();
        kept.sort_by_key(|line| Reverse(worth[*line]));
        kept.truncate(OLD_LINES);
        kept.sort_unstable();
        old.keep_lines(&kept);

        *self = Self::after(Arc::new(old));
        self.extend(newest);
    }

    fn worth_of_lines(&self) -> Vec<LineImportance> {
        let mut worth = vec![LineImportance::Nothing; self.lines.len()];
        let mut raise = |line: usize, to: LineImportance| worth[line] = worth[line].max(to);
        for row in self.rows.all() {
            for (line, _) in &row.states {
                raise(
                    *line,
                    LineImportance::Sample(self.numbers[*line].trailing_zeros()),
                );
            }
            if !matches!(row.latest(), RowContent::Omitted(_)) {
                row.lines
                    .iter()
                    .take(OPENING)
                    .for_each(|line| raise(*line, LineImportance::Opening));
            }
            for line in [
                row.first,
                row.deciding_line(usize::MAX),
                row.states[row.states.len() - 1].0,
            ] {
                raise(line, LineImportance::Essential);
            }
        }
        self.rows
            .request_lines()
            .for_each(|line| raise(line, LineImportance::Step));

        for line in (0..worth.len()).rev() {
            let causes = self.line_facts[line]
                .cause
                .after
                .iter()
                .filter_map(|id| self.line_of(*id));
            for cause in causes {
                worth[cause] = worth[cause].max(worth[line].min(LineImportance::Step));
            }
        }
        worth
    }

    /// `kept` has the indices of the remaining lines, in order.
    fn keep_lines(&mut self, kept: &[usize]) {
        fn keep<T>(items: &mut Vec<T>, kept: &[usize]) {
            let all = std::mem::take(items).into_iter().enumerate();
            *items = all
                .filter(|(index, _)| kept.binary_search(index).is_ok())
                .map(|(_, item)| item)
                .collect();
            items.shrink_to_fit();
        }

        keep(&mut self.lines, kept);
        keep(&mut self.line_facts, kept);
        keep(&mut self.numbers, kept);
        self.rows.keep_lines(kept);

        self.row_of_line = vec![0; kept.len()];
        for (place, row) in self.rows.all().iter().enumerate() {
            for line in &row.lines {
                self.row_of_line[*line] = place;
            }
        }
    }

    /// Ends a shortened part early, because a branch begins within it.
    pub(super) fn cut_summary(&mut self, told: u64) {
        let passed = self.passed(told);

        // All steps of requests are kept, so their lines show what was still open.
        let mut again = StoryRows::default();
        for (line, meaning) in self.lines.iter().zip(&self.line_facts).take(passed) {
            again.add(line, meaning);
        }

        self.rows.cut(passed, again);
        self.keep_lines(&(0..passed).collect::<Vec<_>>());
        self.told = told;
    }
}
