//! A Story that can be read at any of its moments.

pub(crate) mod summary;

use std::ops::Range;
use std::sync::Arc;

use super::row_content::TrackedRequest;
use super::rows::StoryRows;
use super::{Mark, StoryLine};
use crate::explain::cause::StoryLineId;
use crate::explain::line_facts::{LifelineServerState, LineFacts};

/// The number of rows in which a request is searched, so that a frame costs the same in a long run.
const SEARCHED_ROWS: usize = 400;

/// A line with its meaning.
pub type NarratedLine = (StoryLine, LineFacts);

/// The lines of a run, oldest first, with their meanings and their rows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoryHistory {
    lines: Vec<StoryLine>,
    line_facts: Vec<LineFacts>,
    row_of_line: Vec<usize>,
    rows: StoryRows,
    /// For each line, the number of lines of the run before it, including the dropped ones.
    numbers: Vec<u64>,
    /// The number of all lines of the run.
    told: u64,
    /// The shortened beginning, on its own. It has no summary itself.
    summary: Option<Arc<Self>>,
}

impl Extend<NarratedLine> for StoryHistory {
    fn extend<T: IntoIterator<Item = NarratedLine>>(&mut self, lines: T) {
        for told in lines {
            self.push(told);
        }
    }
}

impl StoryHistory {
    /// Creates a Story that goes on after a shortened beginning.
    pub fn after(summary: Arc<Self>) -> Self {
        let beginning = Self::clone(&summary);
        Self {
            summary: Some(summary),
            ..beginning
        }
    }

    /// Returns the shortened beginning. `None` while the Story is complete.
    pub const fn summary(&self) -> Option<&Arc<Self>> {
        self.summary.as_ref()
    }

    /// Returns the number of all lines of the run, including the dropped ones.
    pub const fn told(&self) -> u64 {
        self.told
    }

    /// Returns the number of lines of the run before the line with this index.
    pub fn number_of(&self, line: usize) -> u64 {
        let beyond = || self.told.saturating_add((line - self.lines.len()) as u64);
        self.numbers.get(line).copied().unwrap_or_else(beyond)
    }

    /// Returns how many of the first `told` lines of the run are still there.
    pub fn passed(&self, told: u64) -> usize {
        self.numbers.partition_point(|number| *number < told)
    }

    /// Returns all lines.
    pub fn lines(&self) -> &[StoryLine] {
        &self.lines
    }

    /// Returns the meaning of each line.
    pub fn line_facts(&self) -> &[LineFacts] {
        &self.line_facts
    }

    /// Returns all rows.
    pub fn rows(&self) -> &StoryRows {
        &self.rows
    }

    /// Returns the row beneath which a line is folded.
    pub fn row_of_line(&self, line: usize) -> Option<usize> {
        self.row_of_line.get(line).copied()
    }

    /// Returns the index of a line, unless it is forgotten.
    pub fn line_of(&self, id: StoryLineId) -> Option<usize> {
        let mut lines = self.lines_at(id);
        let first = lines.clone().next();
        lines
            .find(|line| self.lines[*line].mark != Some(Mark::Violation))
            .or(first)
    }

    /// Returns the lines at a position of the trace. A violation shares its position with the next event.
    pub fn lines_at(&self, StoryLineId(ordinal): StoryLineId) -> Range<usize> {
        self.lines.partition_point(|line| line.ordinal < ordinal)
            ..self.lines.partition_point(|line| line.ordinal <= ordinal)
    }

    /// Returns the number of rows that have begun after `passed` lines.
    pub fn begun(&self, passed: usize) -> usize {
        self.rows.all().partition_point(|row| row.first < passed)
    }

    /// Returns the servers beside a row. A row that has begun shows nothing after `passed` lines.
    pub fn lifelines(&self, row: usize, passed: usize) -> &[LifelineServerState] {
        if row + 1 == self.begun(passed) {
            return &self.line_facts[passed - 1].lifelines;
        }
        &self.rows.all()[row].lifelines
    }

    /// Returns the requests that the rows tell of after `passed` lines, the latest first. So a request
    /// comes first with its current status.
    pub fn requests(&self, passed: usize) -> impl Iterator<Item = &TrackedRequest> {
        let rows = self.rows.all()[..self.begun(passed)]
            .iter()
            .rev()
            .take(SEARCHED_ROWS);
        rows.flat_map(move |row| row.after(passed).requests())
    }

    /// Appends a line.
    pub fn push(&mut self, (line, facts): NarratedLine) {
        self.row_of_line.push(self.rows.add(&line, &facts));
        self.numbers.push(self.told);
        self.told += 1;
        self.lines.push(line);
        self.line_facts.push(facts);
    }

    /// Keeps only what is left of the first `told` lines of the run.
    pub fn truncate(&mut self, told: u64) {
        if told >= self.told {
            return;
        }

        let passed = self.passed(told);
        let (mut old, mut complete) = std::mem::take(self).into_parts();
        complete.truncate(passed.saturating_sub(old.lines.len()));
        if told < old.told {
            old.cut_summary(told);
        }
        if old.told > 0 {
            *self = Self::after(Arc::new(old));
        }
        self.extend(complete);
    }

    /// Returns the shortened beginning, and the lines after it.
    fn into_parts(self) -> (Self, Vec<NarratedLine>) {
        let old = self.summary.map(Arc::unwrap_or_clone).unwrap_or_default();
        let complete = self
            .lines
            .into_iter()
            .zip(self.line_facts)
            .skip(old.lines.len())
            .collect();
        (old, complete)
    }
}
