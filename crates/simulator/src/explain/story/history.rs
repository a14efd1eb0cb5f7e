//! The lines and rows of a run, stored so that the Story can be shown as of any earlier line.
//!
//! A long Story drops old routine lines. So a line has an *index* among the retained lines, and a
//! *number* among all lines of the run. A `line_count` parameter counts retained lines, and a
//! `run_line_count` parameter includes the dropped ones.

pub(crate) mod summary;

use std::ops::Range;
use std::sync::Arc;

use super::row_content::TrackedRequest;
use super::rows::StoryRows;
use super::{Mark, StoryLine};
use crate::explain::cause::StoryLineId;
use crate::explain::line_facts::{LifelineServerState, LineFacts};

/// Number of recent rows that are searched for requests. The limit keeps the cost of a frame
/// constant in a long run.
const SEARCHED_ROWS: usize = 400;

/// A line of the Story, with the facts that it describes.
pub type NarratedLine = (StoryLine, LineFacts);

/// The lines of a run, oldest first, with their facts and the rows that group them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoryHistory {
    lines: Vec<StoryLine>,
    line_facts: Vec<LineFacts>,
    row_of_line: Vec<usize>,
    rows: StoryRows,
    /// For each line, the number of lines of the run before it, including the dropped ones.
    line_numbers: Vec<u64>,
    /// Number of lines of the run, including the dropped ones.
    run_line_count: u64,
    /// A separate copy of the shortened beginning. That copy has no summary itself.
    summary: Option<Arc<Self>>,
}

impl Extend<NarratedLine> for StoryHistory {
    fn extend<T: IntoIterator<Item = NarratedLine>>(&mut self, lines: T) {
        for line in lines {
            self.push(line);
        }
    }
}

impl StoryHistory {
    /// Creates a Story that continues from a shortened beginning.
    pub fn from_summary(summary: Arc<Self>) -> Self {
        let beginning = Self::clone(&summary);
        Self {
            summary: Some(summary),
            ..beginning
        }
    }

    /// Returns the shortened beginning, or `None` if the Story has never been shortened.
    pub const fn summary(&self) -> Option<&Arc<Self>> {
        self.summary.as_ref()
    }

    /// Returns the number of lines of the run, including the dropped ones.
    pub const fn run_line_count(&self) -> u64 {
        self.run_line_count
    }

    /// Converts a line's index to its number in the run, which also counts the dropped lines.
    /// An index past the end gets the number that a future line at that index would have.
    pub fn line_number_in_run(&self, line_index: usize) -> u64 {
        if let Some(number) = self.line_numbers.get(line_index) {
            return *number;
        }

        let distance_past_end = (line_index - self.lines.len()) as u64;
        self.run_line_count.saturating_add(distance_past_end)
    }

    /// Returns how many of the first `run_line_count` lines of the run have not been dropped.
    pub fn count_retained_lines(&self, run_line_count: u64) -> usize {
        self.line_numbers
            .partition_point(|number| *number < run_line_count)
    }

    /// Returns all retained lines.
    pub fn lines(&self) -> &[StoryLine] {
        &self.lines
    }

    /// Returns the facts of each retained line.
    pub fn line_facts(&self) -> &[LineFacts] {
        &self.line_facts
    }

    /// Returns all rows.
    pub fn rows(&self) -> &StoryRows {
        &self.rows
    }

    /// Returns the index of the row beneath which a line is folded.
    pub fn row_of_line(&self, line_index: usize) -> Option<usize> {
        self.row_of_line.get(line_index).copied()
    }

    /// Returns the index of the line with this ID, or `None` if the line was dropped.
    pub fn find_line_index(&self, id: StoryLineId) -> Option<usize> {
        // A violation shares its ID with the next event. Prefer the line of that event.
        let mut indices = self.line_indices_with_id(id);
        let first_index = indices.clone().next();
        let event_index = indices.find(|index| self.lines[*index].mark != Some(Mark::Violation));
        event_index.or(first_index)
    }

    /// Returns the indices of the lines at a position of the trace. There can be several, because
    /// a violation shares its position with the next event.
    pub fn line_indices_with_id(&self, StoryLineId(ordinal): StoryLineId) -> Range<usize> {
        let start = self.lines.partition_point(|line| line.ordinal < ordinal);
        let end = self.lines.partition_point(|line| line.ordinal <= ordinal);
        start..end
    }

    /// Returns the number of rows that begin within the first `line_count` lines.
    pub fn count_begun_rows(&self, line_count: usize) -> usize {
        self.rows
            .all()
            .partition_point(|row| row.first_line_index < line_count)
    }

    /// Returns the server states to draw beside a row when `line_count` lines have happened.
    pub fn lifelines_beside_row(&self, row_index: usize, line_count: usize) -> &[LifelineServerState] {
        // A row stores the states at its end. For the newest row, that can be in the future.
        let is_newest_row = row_index + 1 == self.count_begun_rows(line_count);
        if is_newest_row {
            return &self.line_facts[line_count - 1].lifelines;
        }
        &self.rows.all()[row_index].lifelines
    }

    /// Returns the requests in the recent rows after `line_count` lines, newest row first. If a
    /// request appears in several rows, its first occurrence has its current status.
    pub fn recent_requests(&self, line_count: usize) -> impl Iterator<Item = &TrackedRequest> {
        let begun_rows = &self.rows.all()[..self.count_begun_rows(line_count)];
        let recent_rows = begun_rows.iter().rev().take(SEARCHED_ROWS);
        recent_rows.flat_map(move |row| row.content_after(line_count).requests())
    }

    /// Appends a line, and sorts it into a row.
    pub fn push(&mut self, (line, facts): NarratedLine) {
        let row_index = self.rows.add_line(&line, &facts);
        self.row_of_line.push(row_index);

        self.line_numbers.push(self.run_line_count);
        self.run_line_count += 1;

        self.lines.push(line);
        self.line_facts.push(facts);
    }

    /// Removes everything after the first `run_line_count` lines of the run.
    pub fn truncate(&mut self, run_line_count: u64) {
        if run_line_count >= self.run_line_count {
            return;
        }

        // Cut off the complete lines, and also the summary if the new end lies within it.
        let line_count = self.count_retained_lines(run_line_count);
        let (mut summary, mut complete_lines) = std::mem::take(self).into_summary_and_complete_lines();
        complete_lines.truncate(line_count.saturating_sub(summary.lines.len()));
        if run_line_count < summary.run_line_count {
            summary.truncate_summary(run_line_count);
        }

        // Rebuild the rows from what is left.
        if summary.run_line_count > 0 {
            *self = Self::from_summary(Arc::new(summary));
        }
        self.extend(complete_lines);
    }

    /// Splits the Story into its shortened beginning, which can be empty, and the lines after it.
    fn into_summary_and_complete_lines(self) -> (Self, Vec<NarratedLine>) {
        let summary = self.summary.map(Arc::unwrap_or_clone).unwrap_or_default();
        let all_lines = self.lines.into_iter().zip(self.line_facts);
        let complete_lines = all_lines.skip(summary.lines.len()).collect();
        (summary, complete_lines)
    }
}
