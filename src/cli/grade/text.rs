//! Grades as text for people.

use std::io::{self, Write};

use raft_play_files::__private::labels_of_task;
use raft_play_files::__private::language::condition_with_names;
use raft_play_files::homework::Grade;
use raft_play_grading::__private::grade::graded::{GradedSolution, SubmissionGradeRow};
use raft_play_grading::__private::grade::line_of;

use super::unanswered;
use crate::cli::report::hash_text;

pub(super) fn print(rows: &[SubmissionGradeRow], out: &mut impl Write) -> io::Result<()> {
    for (place, row) in rows.iter().enumerate() {
        if place > 0 {
            writeln!(out)?;
        }
        match &row.result {
            Ok(graded) => tell(graded, &row.file, out)?,
            Err(error) => writeln!(out, "not graded: {}", line_of(error))?,
        }
    }
    Ok(())
}

fn tell(graded: &GradedSolution, file: &str, out: &mut impl Write) -> io::Result<()> {
    let GradedSolution { task, alike, .. } = graded;
    let grade = &graded.decided();
    writeln!(
        out,
        "{}{}: {}, {} until {}, trace {}",
        task.title,
        task.variant
            .student
            .as_ref()
            .map_or_else(String::new, |student| format!(" ({student})")),
        line_of(file),
        if grade.commands == 1 {
            "1 command".to_owned()
        } else {
            format!("{} commands", grade.commands)
        },
        grade.end,
        hash_text(grade.trace_hash)
    )?;
    for remark in &graded.remarks {
        writeln!(out, "note  {remark}")?;
    }
    let of_run = |is_well: bool| {
        if is_well || grade.unrepeatable.is_none() {
            word(is_well)
        } else {
            "?   "
        }
    };
    for fault in &grade.faults {
        writeln!(out, "{}  {}", of_run(false), line_of(fault))?;
    }
    for other in alike {
        writeln!(out, "copy? {}", line_of(other))?;
    }
    let names = labels_of_task(task).shown_names();
    for (goal, written) in grade.goals.iter().zip(&task.goals) {
        let verdict = of_run(goal.is_met);
        let when = match (goal.at, goal.is_met) {
            (Some(at), true) => format!(": at {at}"),
            (Some(at), false) => format!(": not at {at}"),
            (None, _) => String::new(),
        };
        writeln!(
            out,
            "{verdict}  {}{when}   ({}: {})",
            goal.goal,
            goal.aim,
            condition_with_names(written.aim.condition(), &names)
        )?;
    }
    for question in &grade.questions {
        let verdict = match question.is_right {
            Some(is_right) => word(is_right),
            None if question.is_answered() => "read",
            None => "FAIL",
        };
        let answer = match question.answer.trim() {
            "" => "(no answer)".to_owned(),
            answer => line_of(answer),
        };
        let expected = question.expected.as_ref();
        let expected = expected.map_or_else(String::new, |right| format!("   (expected: {right})"));
        writeln!(out, "{verdict}  {}\n      {answer}{expected}", question.question)?;
    }
    writeln!(
        out,
        "points: {}\n{}: {}",
        graded.points(),
        grade.verdict().map_or("unknown", word),
        summary(grade)
    )
}

/// Summarizes the grade, so that the verdict is understandable: `4 of 4 goals met, 0 of 1 answers
/// right`.
fn summary(grade: &Grade) -> String {
    let met = grade.goals.iter().filter(|goal| goal.is_met).count();
    let judged = || grade.questions.iter().filter_map(|question| question.is_right);
    let (right, answers) = (judged().filter(|is_right| *is_right).count(), judged().count());
    let mut parts = vec![format!("{met} of {} goals met", grade.goals.len())];
    if answers > 0 {
        parts.push(format!("{right} of {answers} answers right"));
    }
    match unanswered(grade) {
        0 => {}
        1 => parts.push("1 question without an answer".to_owned()),
        count => parts.push(format!("{count} questions without an answer")),
    }
    match grade.faults.len() {
        0 => {}
        1 => parts.push("1 problem with the script".to_owned()),
        count => parts.push(format!("{count} problems with the script")),
    }
    parts.join(", ")
}

fn word(is_well: bool) -> &'static str {
    if is_well { "pass" } else { "FAIL" }
}
