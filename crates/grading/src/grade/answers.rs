//! The table in which a teacher marks the answers that a program can't judge.
//!
//! Spreadsheet programs alter cell text, so a row is identified only by its key. The table only
//! grows: the teacher's rows and columns are never removed. It contains no student names.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};

use raft_play_files::digest::digest;
use raft_play_files::save;
use raft_play_files::save::Overwrite;
use raft_play_files::teaching::homework::plain_name;
use raft_play_files::teaching::homework::score::{PointScore, PointScoreParseError};
use raft_simulator::explain::phrases::format_count;

use super::graded::{GradedSolution, SubmissionGradeRow, TeacherMark};
use super::spreadsheet::{Spreadsheet, SpreadsheetError};
use super::to_safe_line;
use crate::grade::GradeError;
use crate::grade::marks::escape_spreadsheet_cell;

const COLUMNS: [&str; 6] = ["question", "answer", "out_of", "points", "comment", "key"];
/// Length of a key: `k` and 16 hex digits. The letter stops spreadsheets from reading it as a
/// number.
const KEY_LENGTH: usize = 17;

/// Why the marking table can't be used. Row numbers start at 1, as in a spreadsheet.
#[derive(Debug, thiserror::Error)]
pub enum MarkingTableError {
    #[error(transparent)]
    File(#[from] SpreadsheetError),
    #[error("the column `{0}` is missing. Restore it, or name a new file for a new table")]
    MissingColumn(&'static str),
    #[error("row {0} has the points `{1}`, but {2}")]
    InvalidPoints(usize, String, PointScoreParseError),
    #[error("row {0} has {1} points, but its question has only {2}")]
    TooManyPoints(usize, PointScore, PointScore),
    #[error("the key of row {0} is damaged. Restore it, or delete the row to have it written again")]
    DamagedKey(usize),
    #[error("rows {0} and {1} mark the same answer differently. Delete one of them")]
    ConflictingMarks(usize, usize),
    #[error("row {0} has the key of another answer. Undo your sorting, and sort with all columns")]
    KeyOfOtherAnswer(usize),
    #[error("the header is in row {0}, below some answers. Move it to the top")]
    HeaderBelowAnswers(usize),
}

/// The file of `--answers`, with one row for each distinct answer.
pub struct MarkingTable {
    path: PathBuf,
    pub sheet: Spreadsheet,
    /// The keys of all rows, including `new_rows`.
    keys: BTreeSet<String>,
    /// The rows that have points, by key.
    marked_rows: BTreeMap<String, MarkedRow>,
    /// The rows to append. Their cells are in the order of [`COLUMNS`].
    new_rows: BTreeMap<RowSortKey, [String; 6]>,
    /// The keys of the answers that still need points.
    unmarked_keys: BTreeSet<String>,
    /// The submitted answer for each key, reduced by [`to_ascii_fingerprint`].
    answer_fingerprints: BTreeMap<String, String>,
}

/// A row of the file that has points.
struct MarkedRow {
    /// Starts at 1.
    row_number: usize,
    /// Index in the sheet's `rows`, which lack titles and empty lines.
    row_index: usize,
    mark: TeacherMark,
}

/// Orders new rows by question, and then by answer.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RowSortKey {
    question_index: usize,
    normalized_answer: String,
    key: String,
}

impl MarkingTable {
    /// Reads the table, or starts an empty one if the file is missing or empty.
    pub fn open(path: &Path) -> Result<Self, GradeError> {
        Self::read_or_start_empty(path).map_err(|error| add_path_to_error(path, error))
    }

    fn read_or_start_empty(path: &Path) -> Result<Self, MarkingTableError> {
        let is_empty_file = path
            .metadata()
            .is_ok_and(|metadata| metadata.is_file() && metadata.len() == 0);
        let sheet = if path.exists() && !is_empty_file {
            Spreadsheet::read(path, &COLUMNS)?
        } else {
            Spreadsheet::new(&COLUMNS)
        };
        let require_column = |name| {
            sheet
                .find_column(name)
                .ok_or(MarkingTableError::MissingColumn(name))
        };
        let key_column = require_column("key")?;
        let points_column = require_column("points")?;
        let comment_column = require_column("comment")?;

        // Sorting can move the header down. The marks above it must not pass as a title.
        let mut cells_above_key = sheet.title_rows.iter().filter_map(|row| row.get(key_column));
        if cells_above_key.any(|cell| cell.len() == KEY_LENGTH && cell.starts_with('k')) {
            return Err(MarkingTableError::HeaderBelowAnswers(sheet.row_positions[0].row));
        }

        let mut keys = BTreeSet::new();
        let mut marked_rows: BTreeMap<String, MarkedRow> = BTreeMap::new();
        for (row_index, (row, position)) in sheet.rows.iter().zip(&sheet.row_positions).enumerate().skip(1) {
            let row_number = position.row;
            let cell_text = |column: usize| row.get(column).map_or("", |text| text.trim());
            let key = cell_text(key_column).to_lowercase();
            keys.insert(key.clone());

            let points_text = cell_text(points_column);
            if points_text.is_empty() {
                continue;
            }
            if key.len() != KEY_LENGTH {
                return Err(MarkingTableError::DamagedKey(row_number));
            }
            let points = points_text.parse().map_err(|error| {
                MarkingTableError::InvalidPoints(row_number, to_safe_line(points_text), error)
            })?;
            let comment = cell_text(comment_column).to_owned();
            let mark = TeacherMark { points, comment };

            // A key may occur in several rows, as long as they agree.
            if let Some(earlier_row) = marked_rows.get(&key) {
                if earlier_row.mark != mark {
                    return Err(MarkingTableError::ConflictingMarks(
                        earlier_row.row_number,
                        row_number,
                    ));
                }
            } else {
                marked_rows.insert(
                    key,
                    MarkedRow {
                        row_number,
                        row_index,
                        mark,
                    },
                );
            }
        }

        Ok(Self {
            path: path.to_owned(),
            sheet,
            keys,
            marked_rows,
            new_rows: BTreeMap::new(),
            unmarked_keys: BTreeSet::new(),
            answer_fingerprints: BTreeMap::new(),
        })
    }

    /// Copies the teacher's marks into the solutions, and appends the answers that the file does
    /// not have yet.
    pub fn apply_marks_and_save_new_answers(
        &mut self,
        rows: &mut [SubmissionGradeRow],
    ) -> Result<(), GradeError> {
        for row in rows {
            let Ok(graded) = &mut row.result else {
                continue;
            };
            if graded.is_for_other_task {
                continue;
            }
            for question_index in 0..graded.grade.questions.len() {
                self.apply_mark_or_queue_row(graded, question_index)
                    .map_err(|error| add_path_to_error(&self.path, error))?;
            }
        }

        if let Some(row_number) = self.find_row_with_wrong_key() {
            return Err(add_path_to_error(
                &self.path,
                MarkingTableError::KeyOfOtherAnswer(row_number),
            ));
        }

        let is_file_up_to_date = self.new_rows.is_empty() && self.path.exists();
        if is_file_up_to_date {
            return Ok(());
        }
        self.append_new_rows();
        self.save_to_file()
    }

    /// Appends `new_rows` to the sheet. Columns are found by name, because the teacher may have
    /// moved them.
    fn append_new_rows(&mut self) {
        let column_count = self.sheet.rows[0].len();
        for cells in self.new_rows.values() {
            let mut row = vec![String::new(); column_count];
            for (column_name, text) in COLUMNS.iter().zip(cells) {
                if let Some(column) = self.sheet.find_column(column_name) {
                    row[column].clone_from(text);
                }
            }
            self.sheet.rows.push(row);
        }
    }

    fn save_to_file(&mut self) -> Result<(), GradeError> {
        let mut bytes = Vec::new();
        self.sheet.has_byte_order_mark = true;
        self.sheet.write_csv(&mut bytes)?;
        save::write_text(&self.path, &String::from_utf8_lossy(&bytes), Overwrite::Replace)?;
        Ok(())
    }

    /// Returns the number of the first marked row that shows one answer, but has the key of
    /// another. This happens if the teacher sorts only some of the columns.
    fn find_row_with_wrong_key(&self) -> Option<usize> {
        let answer_column = self.sheet.find_column("answer")?;
        let all_fingerprints: BTreeSet<&String> = self.answer_fingerprints.values().collect();

        let mut wrong_rows = Vec::new();
        for (key, row) in &self.marked_rows {
            let Some(answer_cell) = self.sheet.rows[row.row_index].get(answer_column) else {
                continue;
            };
            let Some(expected_fingerprint) = self.answer_fingerprints.get(key) else {
                continue;
            };

            // A cell that matches no submitted answer may just have been altered by a spreadsheet.
            let fingerprint = to_ascii_fingerprint(answer_cell);
            if fingerprint != *expected_fingerprint && all_fingerprints.contains(&fingerprint) {
                wrong_rows.push(row.row_number);
            }
        }
        wrong_rows.into_iter().min()
    }

    /// Gives one answer the teacher's mark from the table. If the table has no row for that answer,
    /// queues a new one.
    fn apply_mark_or_queue_row(
        &mut self,
        graded: &mut GradedSolution,
        question_index: usize,
    ) -> Result<(), MarkingTableError> {
        let response = &graded.grade.questions[question_index];
        let is_judged_reliably = response.is_right.is_some()
            && graded.task.questions[question_index].is_unambiguous_answer(&response.answer);
        if is_judged_reliably || !response.is_answered() {
            return Ok(());
        }

        let max_points = graded.point_allocation.questions[question_index];
        let normalized_answer = plain_name(&response.answer).trim_end_matches('.').to_owned();
        let question = match &response.expected {
            Some(right_answer) => format!("{} (expected: {right_answer})", response.question),
            None => response.question.clone(),
        };
        let key = compute_row_key(&question, max_points, &normalized_answer);
        self.answer_fingerprints
            .insert(key.clone(), to_ascii_fingerprint(&response.answer));

        // Use the teacher's mark, if there is one.
        if let Some(MarkedRow { row_number, mark, .. }) = self.marked_rows.get(&key) {
            if mark.points > max_points {
                return Err(MarkingTableError::TooManyPoints(
                    *row_number,
                    mark.points,
                    max_points,
                ));
            }
            graded.teacher_marks.insert(question_index, mark.clone());
            return Ok(());
        }

        if response.is_right.is_none() {
            self.unmarked_keys.insert(key.clone());
        }
        let is_new_key = self.keys.insert(key.clone());
        if !is_new_key {
            return Ok(());
        }

        // Queue a row. If the program has judged the answer, the row proposes those points.
        let proposed_points = match response.is_right {
            Some(true) => max_points.to_string(),
            Some(false) => PointScore::default().to_string(),
            None => String::new(),
        };
        let is_for_excel = true;
        let cells = [
            to_safe_line(&format!("{}. {question}", question_index + 1)),
            escape_spreadsheet_cell(to_safe_line(response.answer.trim()), is_for_excel),
            max_points.to_string(),
            proposed_points,
            String::new(),
            key.clone(),
        ];
        self.new_rows.insert(
            RowSortKey {
                question_index,
                normalized_answer,
                key,
            },
            cells,
        );
        Ok(())
    }
}

/// Hashes everything that a mark depends on. Keys are stored in files, so this must not change.
fn compute_row_key(question: &str, max_points: PointScore, answer: &str) -> String {
    let hash = digest(&format!("{question}\n{max_points}\n{answer}"));
    format!("k{:016x}", hash >> 64)
}

/// Normalizes a text and keeps only its ASCII letters and digits, which survive any encoding.
fn to_ascii_fingerprint(text: &str) -> String {
    plain_name(text)
        .chars()
        .filter(char::is_ascii_alphanumeric)
        .collect()
}

/// Tells the teacher what is left to do, e.g. `answers.csv: all answers have their points`.
impl fmt::Display for MarkingTable {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.display();
        let answers = match self.unmarked_keys.len() {
            0 => return write!(formatter, "{path}: all answers have their points"),
            count => format_count(count, "answer", "answers"),
        };
        write!(
            formatter,
            "{path}: enter the points for {answers}, and run this command again"
        )
    }
}

fn add_path_to_error(path: &Path, source: MarkingTableError) -> GradeError {
    GradeError::Answers {
        path: path.to_owned(),
        source,
    }
}
