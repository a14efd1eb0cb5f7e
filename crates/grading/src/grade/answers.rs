//! The table in which a teacher marks the answers that a program can't judge.
//!
//! Spreadsheets change texts, so a row is found by its key alone. The table only grows: no row and no
//! column of the teacher is ever removed. It names no student.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};

use raft_play_files::__private::{PointScore, PointScoreParseError, is_exact};
use raft_play_files::digest::digest;
use raft_play_files::homework::plain_name;
use raft_play_files::save;
use raft_play_files::save::Overwrite;

use super::graded::{GradedSolution, SubmissionGradeRow, TeacherMark};
use super::line_of;
use super::spreadsheet::{Spreadsheet, SpreadsheetError};
use crate::grade::GradeError;
use crate::grade::marks::cell;

const COLUMNS: [&str; 6] = ["question", "answer", "out_of", "points", "comment", "key"];
/// Length of a key. It begins with a letter, so that no spreadsheet takes it for a number.
const KEY_LENGTH: usize = 17;

#[derive(Debug, thiserror::Error)]
pub enum MarkingTableError {
    #[error(transparent)]
    File(#[from] SpreadsheetError),
    #[error("the column `{0}` is missing. Restore it, or name a new file for a new table")]
    Column(&'static str),
    #[error("row {0} has the points `{1}`, but {2}")]
    Points(usize, String, PointScoreParseError),
    #[error("row {0} has {1} points, but its question has only {2}")]
    TooMany(usize, PointScore, PointScore),
    #[error("the key of row {0} is damaged. Restore it, or delete the row to have it written again")]
    Key(usize),
    #[error("rows {0} and {1} mark the same answer differently. Delete one of them")]
    Twice(usize, usize),
    #[error("row {0} has the key of another answer. Undo your sorting, and sort with all columns")]
    Mixed(usize),
}

pub struct MarkingTable {
    path: PathBuf,
    pub sheet: Spreadsheet,
    keys: BTreeSet<String>,
    /// For each key with points: its row, from 1, and what the teacher has entered.
    marks: BTreeMap<String, (usize, TeacherMark)>,
    /// The rows to add, by question, answer and key.
    new: BTreeMap<(usize, String, String), [String; 6]>,
    /// The keys of the answers that still need points.
    open: BTreeSet<String>,
    /// The [`letters`] of the answer that each key stands for, in this run.
    meant: BTreeMap<String, String>,
}

impl MarkingTable {
    /// Reads the table, or begins one if there is no such file.
    pub fn open(path: &Path) -> Result<Self, GradeError> {
        Self::read(path).map_err(|error| problem_in(path, error))
    }

    fn read(path: &Path) -> Result<Self, MarkingTableError> {
        let sheet = if path.exists() {
            Spreadsheet::read(path)?
        } else {
            Spreadsheet::new(&COLUMNS)
        };
        let column = |name| sheet.column(name).ok_or(MarkingTableError::Column(name));
        let columns = [column("key")?, column("points")?, column("comment")?];

        let mut keys = BTreeSet::new();
        let mut marks = BTreeMap::new();
        for (number, row) in (1..).zip(&sheet.rows).skip(1) {
            let [key, points, comment] = columns.map(|place| row.get(place).map_or("", |cell| cell.trim()));
            let key = key.to_lowercase();
            keys.insert(key.clone());
            if points.is_empty() {
                continue;
            }
            if key.len() != KEY_LENGTH {
                return Err(MarkingTableError::Key(number));
            }

            let marked = TeacherMark {
                points: points
                    .parse()
                    .map_err(|error| MarkingTableError::Points(number, line_of(points), error))?,
                comment: comment.to_owned(),
            };
            let (first, known) = marks.entry(key).or_insert_with(|| (number, marked.clone()));
            if *known != marked {
                return Err(MarkingTableError::Twice(*first, number));
            }
        }
        Ok(Self {
            path: path.to_owned(),
            sheet,
            keys,
            marks,
            new: BTreeMap::new(),
            open: BTreeSet::new(),
            meant: BTreeMap::new(),
        })
    }

    /// Gives the solutions their marks, and adds the answers that the file does not have yet.
    pub fn exchange(&mut self, rows: &mut [SubmissionGradeRow]) -> Result<(), GradeError> {
        let graded = rows.iter_mut().filter_map(|row| row.result.as_mut().ok());
        for graded in graded.filter(|graded| !graded.is_of_other_task) {
            for question in 0..graded.grade.questions.len() {
                let result = self.mark(graded, question);
                result.map_err(|error| problem_in(&self.path, error))?;
            }
        }
        if let Some(row) = self.mixed_row() {
            return Err(problem_in(&self.path, MarkingTableError::Mixed(row)));
        }
        if self.new.is_empty() && self.path.exists() {
            return Ok(());
        }

        for cells in self.new.values() {
            let mut row = vec![String::new(); self.sheet.rows[0].len()];
            for (name, text) in COLUMNS.iter().zip(cells) {
                if let Some(place) = self.sheet.column(name) {
                    row[place].clone_from(text);
                }
            }
            self.sheet.rows.push(row);
        }

        let mut bytes = Vec::new();
        self.sheet.has_byte_order_mark = true;
        self.sheet.write(&mut bytes)?;
        save::write_text(&self.path, &String::from_utf8_lossy(&bytes), Overwrite::Replace)?;
        Ok(())
    }

    /// Returns a row that shows one answer, and has the key of another one.
    fn mixed_row(&self) -> Option<usize> {
        let column = self.sheet.column("answer")?;
        let known: BTreeSet<&String> = self.meant.values().collect();
        let mixed = self.marks.iter().filter_map(|(key, (row, _))| {
            let shown = letters(self.sheet.rows[row - 1].get(column)?);
            (shown != *self.meant.get(key)? && known.contains(&shown)).then_some(*row)
        });
        mixed.min()
    }

    fn mark(&mut self, graded: &mut GradedSolution, place: usize) -> Result<(), MarkingTableError> {
        let given = &graded.grade.questions[place];
        let is_settled = given.is_right.is_some() && is_exact(&graded.task.questions[place], &given.answer);
        if is_settled || !given.is_answered() {
            return Ok(());
        }

        // The key is stored in files. It covers all that a mark depends on.
        let most = graded.scale.questions[place];
        let answer = plain_name(&given.answer).trim_end_matches('.').to_owned();
        let expected = given
            .expected
            .as_ref()
            .map(|right| format!(" (expected: {right})"));
        let question = format!("{}{}", given.question, expected.unwrap_or_default());
        let key = format!("k{:016x}", digest(&format!("{question}\n{most}\n{answer}")) >> 64);
        self.meant.insert(key.clone(), letters(&given.answer));

        if let Some((row, marked)) = self.marks.get(&key) {
            if marked.points > most {
                return Err(MarkingTableError::TooMany(*row, marked.points, most));
            }
            graded.marked.insert(place, marked.clone());
            return Ok(());
        }

        if given.is_right.is_none() {
            self.open.insert(key.clone());
        }
        let is_new = self.keys.insert(key.clone());
        if is_new {
            let proposed = given
                .is_right
                .map(|is_right| if is_right { most } else { PointScore::default() });
            let cells = [
                line_of(&format!("{}. {question}", place + 1)),
                cell(line_of(given.answer.trim()), true),
                most.to_string(),
                proposed.map(|points| points.to_string()).unwrap_or_default(),
                String::new(),
                key.clone(),
            ];
            self.new.insert((place, answer, key), cells);
        }
        Ok(())
    }
}

/// Returns the part of a text that survives any encoding.
fn letters(text: &str) -> String {
    plain_name(text)
        .chars()
        .filter(char::is_ascii_alphanumeric)
        .collect()
}

/// Says what is left to do.
impl fmt::Display for MarkingTable {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.display();
        match self.open.len() {
            0 => write!(formatter, "{path}: all answers have their points"),
            open => {
                let answers = if open == 1 {
                    "1 answer".to_owned()
                } else {
                    format!("{open} answers")
                };
                write!(
                    formatter,
                    "{path}: enter the points for {answers}, and run this command again"
                )
            }
        }
    }
}

fn problem_in(path: &Path, source: MarkingTableError) -> GradeError {
    GradeError::Answers {
        path: path.to_owned(),
        source,
    }
}
