//! Grades as text for people.

use std::io::{self, Write};

use raft_play_files::language::format_condition_with_names;
use raft_play_files::teaching::homework::{Grade, Task};
use raft_play_grading::grade::graded::{GradedSolution, SubmissionGradeRow};
use raft_play_grading::grade::to_safe_line;
use raft_simulator::explain::phrases::format_count;

use super::count_unanswered_questions;
use crate::cli::report::format_trace_hash;

/// Prints a report for each submission, with blank lines between the reports.
pub(super) fn print_text_grades(rows: &[SubmissionGradeRow], out: &mut impl Write) -> io::Result<()> {
    for (index, row) in rows.iter().enumerate() {
        if index > 0 {
            writeln!(out)?;
        }
        match &row.result {
            Ok(graded) => print_solution_report(graded, &row.file, out)?,
            Err(error) => writeln!(out, "not graded: {}", to_safe_line(error))?,
        }
    }
    Ok(())
}

/// Prints the report for one solution: heading, problems, goals, answers, points and verdict.
fn print_solution_report(graded: &GradedSolution, file: &str, out: &mut impl Write) -> io::Result<()> {
    let grade = &graded.grade_with_teacher_marks();
    print_heading(&graded.task, grade, file, out)?;

    for remark in &graded.remarks {
        writeln!(out, "note  {remark}")?;
    }
    for fault in &grade.faults {
        writeln!(
            out,
            "{}  {}",
            format_run_result(grade, false),
            to_safe_line(fault)
        )?;
    }
    for possible_copy in &graded.warnings {
        writeln!(out, "copy? {}", to_safe_line(possible_copy))?;
    }

    print_goals(&graded.task, grade, out)?;
    print_answers(grade, out)?;

    writeln!(out, "points: {}", graded.point_totals())?;
    let verdict = grade.verdict().map_or("unknown", format_pass_or_fail);
    writeln!(out, "{verdict}: {}", summarize_grade(grade))
}

/// Prints a line of the form `TITLE (STUDENT): FILE, 3 commands until TIME, trace HASH`.
fn print_heading(task: &Task, grade: &Grade, file: &str, out: &mut impl Write) -> io::Result<()> {
    let student = match &task.variant.student {
        Some(name) => format!(" ({name})"),
        None => String::new(),
    };
    let commands = format_count(grade.commands, "command", "commands");
    writeln!(
        out,
        "{}{student}: {}, {commands} until {}, trace {}",
        task.title,
        to_safe_line(file),
        grade.end,
        format_trace_hash(grade.trace_hash)
    )
}

/// Prints a line for each goal: whether and when it was met, and its condition.
fn print_goals(task: &Task, grade: &Grade, out: &mut impl Write) -> io::Result<()> {
    let server_names = task.labels().shown_names();
    for (result, goal) in grade.goals.iter().zip(&task.goals) {
        let verdict = format_run_result(grade, result.is_met);
        let when = match result.at {
            Some(time) if result.is_met => format!(": at {time}"),
            Some(time) => format!(": not at {time}"),
            None => String::new(),
        };
        let condition = format_condition_with_names(goal.aim.condition(), &server_names);
        writeln!(
            out,
            "{verdict}  {}{when}   ({}: {condition})",
            result.goal, result.aim
        )?;
    }
    Ok(())
}

/// Prints each question with its verdict, and the student's answer below it.
fn print_answers(grade: &Grade, out: &mut impl Write) -> io::Result<()> {
    for question in &grade.questions {
        let verdict = match question.is_right {
            Some(is_right) => format_pass_or_fail(is_right),
            // The teacher has to read this answer.
            None if question.is_answered() => "read",
            None => "FAIL",
        };
        let answer = match question.answer.trim() {
            "" => "(no answer)".to_owned(),
            answer => to_safe_line(answer),
        };
        let expected = match &question.expected {
            Some(right_answer) => format!("   (expected: {right_answer})"),
            None => String::new(),
        };
        writeln!(out, "{verdict}  {}\n      {answer}{expected}", question.question)?;
    }
    Ok(())
}

/// Returns the reasons for the verdict, e.g. `4 of 4 goals met, 0 of 1 answers right`.
fn summarize_grade(grade: &Grade) -> String {
    let met_count = grade.goals.iter().filter(|goal| goal.is_met).count();
    let mut parts = vec![format!("{met_count} of {} goals met", grade.goals.len())];

    let judged_answers = || grade.questions.iter().filter_map(|question| question.is_right);
    let judged_count = judged_answers().count();
    if judged_count > 0 {
        let right_count = judged_answers().filter(|is_right| *is_right).count();
        parts.push(format!("{right_count} of {judged_count} answers right"));
    }

    let unanswered_count = count_unanswered_questions(grade);
    if unanswered_count > 0 {
        parts.push(format_count(unanswered_count, "question", "questions") + " without an answer");
    }
    if !grade.faults.is_empty() {
        parts.push(format_count(grade.faults.len(), "problem", "problems") + " with the script");
    }
    parts.join(", ")
}

/// Returns `pass` or `FAIL` for a result that depends on the simulated run. A failure becomes `?`
/// if the graded run may differ from the one that the student saw.
fn format_run_result(grade: &Grade, has_passed: bool) -> &'static str {
    if !has_passed && grade.unrepeatable.is_some() {
        return "?   ";
    }
    format_pass_or_fail(has_passed)
}

fn format_pass_or_fail(has_passed: bool) -> &'static str {
    if has_passed { "pass" } else { "FAIL" }
}
