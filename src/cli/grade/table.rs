//! Grades as a table, with a row for each submission.

use raft_play_files::homework::Task;
use raft_play_grading::__private::grade::graded::{GradedSolution, SubmissionGradeRow};
use raft_play_grading::__private::grade::marks::{ItemMark, PointTotals};

use super::unanswered;

/// Names of the columns, before those for the answers.
const COLUMNS: [&str; 11] = [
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

/// Returns the head and the rows. A file that can't be read has only an error.
pub(super) fn of(rows: &[SubmissionGradeRow], task: &Task) -> Vec<Vec<String>> {
    let numbered =
        |name: &'static str, count: usize| (1..=count).map(move |number| format!("{name}_{number}"));
    let head = COLUMNS
        .map(str::to_owned)
        .into_iter()
        .chain(numbered("answer", task.questions.len()));
    let head = head
        .chain(PointTotals::COLUMNS.map(str::to_owned))
        .chain(numbered("goal", task.goals.len()));
    let head: Vec<String> = head.collect();
    let rows = rows.iter().map(|SubmissionGradeRow { file, result, .. }| {
        let mut cells = match result {
            Ok(graded) => cells_of(file, graded, task.questions.len()),
            Err(error) => [
                vec![file.clone()],
                vec![String::new(); COLUMNS.len() - 2],
                vec![error.clone()],
            ]
            .concat(),
        };
        cells.resize(head.len(), String::new());
        cells
    });
    [head.clone()].into_iter().chain(rows).collect()
}

fn cells_of(file: &str, graded: &GradedSolution, questions: usize) -> Vec<String> {
    let grade = &graded.decided();
    let judged = || grade.questions.iter().filter_map(|question| question.is_right);
    let mut cells = vec![
        file.to_owned(),
        graded.task.variant.student.clone().unwrap_or_default(),
        grade
            .verdict()
            .map_or("unknown".to_owned(), |passes| passes.to_string()),
        grade.goals.iter().filter(|goal| goal.is_met).count().to_string(),
        grade.goals.len().to_string(),
        judged().filter(|is_right| *is_right).count().to_string(),
        judged().count().to_string(),
        unanswered(grade).to_string(),
        [&grade.faults[..], &graded.remarks].concat().join("; "),
        graded.alike.join("; "),
        String::new(),
    ];
    cells.extend(
        grade
            .questions
            .iter()
            .map(|question| question.answer.trim().to_owned()),
    );
    // An earlier revision can have another number of questions.
    cells.resize(COLUMNS.len() + questions, String::new());
    cells.extend(graded.points().cells());
    cells.extend(graded.marks().iter().take(grade.goals.len()).map(ItemMark::cell));
    cells
}
