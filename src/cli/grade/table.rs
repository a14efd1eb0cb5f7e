//! Grades as a table, with a row for each submission.

use raft_play_files::teaching::homework::Task;
use raft_play_grading::grade::graded::{GradedSolution, SubmissionGradeRow};
use raft_play_grading::grade::marks::{ItemMark, PointTotals};

use super::count_unanswered_questions;

/// The first columns of every table. Columns for the answers, the points and the goals follow.
const FIXED_COLUMNS: [&str; 11] = [
    "file",
    "student",
    "passed",
    "goals_met",
    "goals",
    "answers_right",
    "answers",
    "unanswered",
    "problems",
    "duplicates",
    "error",
];

/// Returns the header and a row for each submission. All rows have the width of the header.
pub(super) fn build_grade_table(rows: &[SubmissionGradeRow], task: &Task) -> Vec<Vec<String>> {
    let header = build_header(task);
    let column_count = header.len();

    let mut table = vec![header];
    for SubmissionGradeRow { file, result, .. } in rows {
        let mut cells = match result {
            Ok(graded) => build_graded_row(file, graded, task.questions.len()),
            Err(error) => build_error_row(file, error),
        };
        cells.resize(column_count, String::new());
        table.push(cells);
    }
    table
}

/// Returns the fixed columns, then `answer_1` and so on, the points, and `goal_1` and so on.
fn build_header(task: &Task) -> Vec<String> {
    let numbered_columns =
        |name: &'static str, count: usize| (1..=count).map(move |number| format!("{name}_{number}"));

    let mut header = Vec::from(FIXED_COLUMNS.map(str::to_owned));
    header.extend(numbered_columns("answer", task.questions.len()));
    header.extend(PointTotals::COLUMNS.map(str::to_owned));
    header.extend(numbered_columns("goal", task.goals.len()));
    header
}

/// Returns the fixed columns for an unreadable file. Only `file` and `error` have a value.
fn build_error_row(file: &str, error: &str) -> Vec<String> {
    let mut cells = vec![file.to_owned()];
    cells.resize(FIXED_COLUMNS.len() - 1, String::new());
    cells.push(error.to_owned());
    cells
}

/// Returns the cells of a graded solution, in the order of the header.
fn build_graded_row(file: &str, graded: &GradedSolution, question_count: usize) -> Vec<String> {
    let grade = &graded.grade_with_teacher_marks();
    let student = graded.task.variant.student.clone().unwrap_or_default();
    let passed = match grade.verdict() {
        Some(has_passed) => has_passed.to_string(),
        None => "unknown".to_owned(),
    };
    let goals_met = grade.goals.iter().filter(|goal| goal.is_met).count();
    let judged_answers = || grade.questions.iter().filter_map(|question| question.is_right);
    let answers_right = judged_answers().filter(|is_right| *is_right).count();
    let problems = [&grade.faults[..], &graded.remarks].concat().join("; ");
    let duplicates = graded.warnings.join("; ");
    let no_error = String::new();

    let mut cells = vec![
        file.to_owned(),
        student,
        passed,
        goals_met.to_string(),
        grade.goals.len().to_string(),
        answers_right.to_string(),
        judged_answers().count().to_string(),
        count_unanswered_questions(grade).to_string(),
        problems,
        duplicates,
        no_error,
    ];

    for question in &grade.questions {
        cells.push(question.answer.trim().to_owned());
    }
    // The solution may be for an earlier revision of the task, with a different number of
    // questions.
    cells.resize(FIXED_COLUMNS.len() + question_count, String::new());

    cells.extend(graded.point_totals().to_table_cells());
    cells.extend(
        graded
            .build_marks()
            .iter()
            .take(grade.goals.len())
            .map(ItemMark::format_earned_points),
    );
    cells
}
