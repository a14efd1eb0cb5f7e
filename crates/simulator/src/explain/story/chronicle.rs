//! A Story that can be read at any of its moments.

use std::ops::{Range, RangeBounds};

use super::outcome::Request;
use super::rows::Rows;
use super::{Mark, StoryLine};
use crate::explain::cause::LineId;
use crate::explain::meaning::{Lifeline, Meaning};

/// The number of rows in which a request is searched, so that a frame costs the same in a long run.
const SEARCHED_ROWS: usize = 400;

/// A line with its meaning.
pub type Told = (StoryLine, Meaning);

/// The lines of a run, oldest first, with their meanings and their rows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Chronicle {
    lines: Vec<StoryLine>,
    meanings: Vec<Meaning>,
    row_of_line: Vec<usize>,
    rows: Rows,
}

impl Chronicle {
    /// Returns all lines.
    pub fn lines(&self) -> &[StoryLine] {
        &self.lines
    }

    /// Returns the meaning of each line.
    pub fn meanings(&self) -> &[Meaning] {
        &self.meanings
    }

    /// Returns all rows.
    pub fn rows(&self) -> &Rows {
        &self.rows
    }

    /// Returns the row beneath which a line is folded.
    pub fn row_of_line(&self, line: usize) -> Option<usize> {
        self.row_of_line.get(line).copied()
    }

    /// Returns the index of a line, unless it is forgotten.
    pub fn line_of(&self, id: LineId) -> Option<usize> {
        let mut lines = self.lines_at(id);
        let first = lines.clone().next();
        lines
            .find(|line| self.lines[*line].mark != Some(Mark::Violation))
            .or(first)
    }

    /// Returns the lines at a position of the trace. A violation shares its position with the next event.
    pub fn lines_at(&self, LineId(ordinal): LineId) -> Range<usize> {
        self.lines.partition_point(|line| line.ordinal < ordinal)
            ..self.lines.partition_point(|line| line.ordinal <= ordinal)
    }

    /// Returns the number of rows that have begun after `passed` lines.
    pub fn begun(&self, passed: usize) -> usize {
        self.rows.all().partition_point(|row| row.first < passed)
    }

    /// Returns the servers beside a row. A row that has begun shows nothing after `passed` lines.
    pub fn lifelines(&self, row: usize, passed: usize) -> &[Lifeline] {
        if row + 1 == self.begun(passed) {
            return &self.meanings[passed - 1].lifelines;
        }
        &self.rows.all()[row].lifelines
    }

    /// Returns the requests that the rows tell of after `passed` lines, the latest first. So a request
    /// comes first with its current status.
    pub fn requests(&self, passed: usize) -> impl Iterator<Item = &Request> {
        let rows = self.rows.all()[..self.begun(passed)]
            .iter()
            .rev()
            .take(SEARCHED_ROWS);
        rows.flat_map(move |row| row.after(passed).requests())
    }

    /// Appends a line.
    pub fn push(&mut self, (line, meaning): Told) {
        self.row_of_line.push(self.rows.add(&line, &meaning));
        self.lines.push(line);
        self.meanings.push(meaning);
    }

    /// Keeps only these lines, and finds their rows again.
    pub fn keep(&mut self, kept: impl RangeBounds<usize>) {
        let Self { lines, meanings, .. } = std::mem::take(self);
        for (index, told) in lines.into_iter().zip(meanings).enumerate() {
            if kept.contains(&index) {
                self.push(told);
            }
        }
    }
}
