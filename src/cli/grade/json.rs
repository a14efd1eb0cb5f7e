//! Grades as JSON, with one object in each line.

use std::io::{self, Write};

use raft_play_files::teaching::homework::Grade;
use raft_play_files::teaching::homework::score::PointScore;
use raft_play_grading::grade::graded::{GradedSolution, SubmissionGradeRow};
use raft_play_grading::grade::marks::PointTotals;
use serde::Serialize;
use serde_json::json;

use crate::cli::report::format_trace_hash;

/// Prints a line of JSON for each submission. An unreadable file has only `file` and `error`.
pub(super) fn print_json_grades(rows: &[SubmissionGradeRow], out: &mut impl Write) -> io::Result<()> {
    for SubmissionGradeRow { file, result, .. } in rows {
        match result {
            Ok(graded) => {
                let grade = graded.grade_with_teacher_marks();
                serde_json::to_writer(&mut *out, &GradeReport::new(graded, &grade, file))?;
            }
            Err(error) => serde_json::to_writer(&mut *out, &json!({"file": file, "error": error}))?,
        }
        writeln!(out)?;
    }
    Ok(())
}

/// The JSON object for one graded solution.
#[derive(Serialize)]
struct GradeReport<'a> {
    file: String,
    task: &'a str,
    student: Option<&'a str>,
    passed: Option<bool>,
    remarks: &'a [String],
    faults: &'a [String],
    duplicates: &'a [String],
    goals: Vec<GoalGradeReport<'a>>,
    questions: Vec<QuestionGradeReport<'a>>,
    commands: usize,
    end_s: f64,
    trace_hash: String,
    #[serde(flatten)]
    points: PointTotals,
}

#[derive(Serialize)]
struct GoalGradeReport<'a> {
    goal: &'a str,
    aim: &'a str,
    condition: &'a str,
    passed: bool,
    at_s: Option<f64>,
    points_possible: PointScore,
}

#[derive(Serialize)]
struct QuestionGradeReport<'a> {
    question: &'a str,
    answer: &'a str,
    expected: Option<&'a str>,
    right: Option<bool>,
    points_possible: PointScore,
}

#[expect(
    clippy::cast_precision_loss,
    reason = "JSON has no better number, and 2^53 ns are 104 days"
)]
fn to_seconds(time: raft_consensus::types::VirtualTime) -> f64 {
    time.nanos() as f64 / 1e9
}

impl<'a> GradeReport<'a> {
    /// `grade` is the result of `graded.decided()`. The caller keeps it, because the report borrows
    /// it.
    fn new(graded: &'a GradedSolution, grade: &'a Grade, file: &str) -> Self {
        let goals_with_points = grade.goals.iter().zip(&graded.point_allocation.goals);
        let goals = goals_with_points.map(|(goal, points)| GoalGradeReport {
            goal: &goal.goal,
            aim: goal.aim,
            condition: &goal.condition,
            passed: goal.is_met,
            at_s: goal.at.map(to_seconds),
            points_possible: *points,
        });

        let questions_with_points = grade.questions.iter().zip(&graded.point_allocation.questions);
        let questions = questions_with_points.map(|(question, points)| QuestionGradeReport {
            question: &question.question,
            answer: &question.answer,
            expected: question.expected.as_deref(),
            right: question.is_right,
            points_possible: *points,
        });

        Self {
            file: file.to_owned(),
            points: graded.point_totals(),
            task: &graded.task.title,
            student: graded.task.variant.student.as_deref(),
            passed: grade.verdict(),
            remarks: &graded.remarks,
            faults: &grade.faults,
            duplicates: &graded.warnings,
            goals: goals.collect(),
            questions: questions.collect(),
            commands: grade.commands,
            end_s: to_seconds(grade.end),
            trace_hash: format_trace_hash(grade.trace_hash),
        }
    }
}
