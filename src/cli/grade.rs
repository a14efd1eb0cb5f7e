//! `raft-play grade`: grades homework.

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::PoisonError;
use std::time::Instant;

use rayon::iter::{IntoParallelRefIterator, ParallelIterator};
use serde::Serialize;

use super::error::CliError;
use super::progress::ProgressLine;
use super::report::hash_text;
use super::{GradeArgs, GradeFormat};
use crate::homework::{self, Grade, Task, TaskText};
use crate::playground::TimedCommand;
use crate::save::scalar::neutralised;

/// Runs the solutions from the start of the task, and prints their grades. A file that can't be read
/// does not prevent the grades of the others.
pub(super) fn grade(
    args: &GradeArgs,
    out: &mut impl Write,
    complaints: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let Some(task) = args.task.as_deref().filter(|_| !args.words) else {
        write!(out, "{}", homework::words())?;
        return Ok(ExitCode::SUCCESS);
    };
    let task = TaskText::named(task)?;
    let args = &GradeArgs {
        submissions: solutions_in(&args.submissions)?,
        ..args.clone()
    };
    // A mistake in the task is reported once, and not for each student.
    let questions = task.task(None)?.questions.len();
    let mut results = grade_all(args, &task);
    compare(&args.submissions, &mut results);
    let is_single = results.len() == 1;
    let mut table = csv::Writer::from_writer(Vec::new());
    if args.format == GradeFormat::Csv {
        let answers = (1..=questions).map(|number| format!("answer_{number}"));
        let names = COLUMNS.iter().map(|name| (*name).to_owned()).chain(answers);
        table.write_record(names).map_err(io::Error::from)?;
    }
    let (mut verdicts, mut are_all_read) = (Vec::new(), true);
    for (place, (submission, result)) in args.submissions.iter().zip(results).enumerate() {
        if args.format == GradeFormat::Csv {
            let row = row_of(submission, result.as_ref(), questions);
            table.write_record(row).map_err(io::Error::from)?;
        }
        let graded = match result {
            Ok(read) => read,
            Err(error) if is_single && args.format == GradeFormat::Text => return Err(error),
            Err(error) => {
                if args.format == GradeFormat::Json {
                    let report = Unread {
                        file: submission.display().to_string(),
                        error: error.to_string(),
                    };
                    print_json(&report, out)?;
                }
                writeln!(complaints, "{error}")?;
                are_all_read = false;
                continue;
            }
        };
        verdicts.push(graded.grade.verdict());
        match args.format {
            GradeFormat::Text => {
                if place > 0 {
                    writeln!(out)?;
                }
                tell(&graded, submission, out)?;
            }
            GradeFormat::Json => print_json(&Report::of(&graded, submission), out)?,
            GradeFormat::Csv => {}
        }
    }
    out.write_all(
        &table
            .into_inner()
            .map_err(|error| io::Error::other(error.to_string()))?,
    )?;
    Ok(match (are_all_read, verdicts.into_iter().min()) {
        (false, _) => ExitCode::from(2),
        (true, Some(None)) => ExitCode::from(3),
        (true, Some(Some(false))) => ExitCode::FAILURE,
        (true, Some(Some(true)) | None) => ExitCode::SUCCESS,
    })
}

/// Replaces each folder by the scripts in it and in its folders, ordered by name.
fn solutions_in(named: &[PathBuf]) -> Result<Vec<PathBuf>, CliError> {
    let mut found = Vec::new();
    for path in named {
        if !path.is_dir() {
            found.push(path.clone());
            continue;
        }
        let before = found.len();
        add_scripts(path, &mut found)
            .map_err(|error| CliError::Usage(format!("{}: it can't be read: {error}", path.display())))?;
        if found.len() == before {
            return Err(CliError::Usage(format!(
                "{}: there is no `.ron` file in it",
                path.display()
            )));
        }
        found[before..].sort();
    }
    Ok(found)
}

fn add_scripts(folder: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        // A link is not followed, because it can lead back to its own folder.
        if entry.file_type()?.is_dir() {
            add_scripts(&path, found)?;
        } else if path
            .extension()
            .is_some_and(|ending| ending.eq_ignore_ascii_case("ron"))
        {
            found.push(path);
        }
    }
    Ok(())
}

fn print_json(report: &impl Serialize, out: &mut impl Write) -> io::Result<()> {
    serde_json::to_writer(&mut *out, report).map_err(io::Error::from)?;
    writeln!(out)
}

/// A graded solution, with the student's variant of the task.
struct Graded {
    task: Task,
    grade: Grade,
    commands: Vec<TimedCommand>,
    /// Other files that could be copies, in one sentence each.
    alike: Vec<String>,
    /// Remarks for the teacher about the version of the task or the program.
    remarks: Vec<String>,
}

/// Grades all solutions, on all cores. The results have the order of the files.
#[expect(
    clippy::disallowed_types,
    reason = "all threads show their progress in one line"
)]
fn grade_all(args: &GradeArgs, task: &TaskText) -> Vec<Result<Graded, CliError>> {
    let line = std::sync::Mutex::new((ProgressLine::new(true), 0));
    let all = args.submissions.len();
    let graded = args.submissions.par_iter().map(|submission| {
        let graded = grade_one(args, task, submission);
        let mut line = line.lock().unwrap_or_else(PoisonError::into_inner);
        line.1 += 1;
        let finished = line.1;
        line.0.show(|| format!("{finished} of {all} solutions"));
        graded
    });
    graded.collect()
}

fn grade_one(args: &GradeArgs, task: &TaskText, submission: &Path) -> Result<Graded, CliError> {
    let script = homework::read_solution(submission).map_err(CliError::Submission)?;
    let (today, task) = (task.task(script.student.as_deref())?, task.task_of(&script)?);
    let begun = Instant::now();
    let grade = homework::grade_while(&task, &script, &mut |_| begun.elapsed() < args.time)?;
    let revision = task.revision.filter(|_| task.revision != today.revision);
    let title = task
        .variant
        .key
        .as_deref()
        .filter(|_| revision.is_none() && task.variant.key != today.variant.key);
    let remarks = [
        revision.map(|revision| format!("graded by revision {revision} of the task, which the student had")),
        title.map(|title| format!("the variant is that for the title `{}`", line_of(title))),
        grade.unrepeatable.clone(),
    ];
    Ok(Graded {
        remarks: remarks.into_iter().flatten().collect(),
        task,
        grade,
        commands: script.commands,
        alike: Vec::new(),
    })
}

/// Finds solutions that are alike, and solutions without a name in a class with names.
fn compare(files: &[PathBuf], grades: &mut [Result<Graded, CliError>]) {
    let name = |graded: &Graded| graded.task.variant.student.clone();
    let has_names = grades.iter().flatten().any(|graded| name(graded).is_some());
    for place in 0..grades.len() {
        let Ok(own) = &grades[place] else { continue };
        let mut alike = Vec::new();
        for (file, other) in files
            .iter()
            .zip(&*grades)
            .enumerate()
            .filter_map(|(at, pair)| (at != place).then_some(pair))
        {
            let Ok(other) = other else { continue };
            if name(own).is_some() && name(own) == name(other) {
                alike.push(format!("{} is of the same student", file.display()));
            }
            if !own.commands.is_empty() && own.commands == other.commands {
                alike.push(format!("{} has the same commands", file.display()));
            }
        }
        let is_nameless = has_names && name(own).is_none();
        if let Ok(own) = &mut grades[place] {
            own.alike = alike;
            if is_nameless {
                let fault = "it names no student, but other solutions do. The line `student:` is missing";
                own.grade.faults.push(fault.to_owned());
            }
        }
    }
}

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

/// Returns a row of the table. A file that can't be read has only an error.
fn row_of(submission: &Path, graded: Result<&Graded, &CliError>, questions: usize) -> Vec<String> {
    let file = submission.display().to_string();
    let Graded {
        task,
        grade,
        alike,
        remarks,
        ..
    } = match graded {
        Ok(graded) => graded,
        Err(error) => {
            let mut row = vec![String::new(); COLUMNS.len() + questions];
            (row[0], row[COLUMNS.len() - 1]) = (cell(&file), cell(&error.to_string()));
            return row;
        }
    };
    let judged = || grade.questions.iter().filter_map(|question| question.is_right);
    let row = [
        cell(&file),
        cell(task.variant.student.as_deref().unwrap_or_default()),
        grade
            .verdict()
            .map_or("unknown".to_owned(), |passes| passes.to_string()),
        grade.goals.iter().filter(|goal| goal.is_met).count().to_string(),
        grade.goals.len().to_string(),
        judged().filter(|is_right| *is_right).count().to_string(),
        judged().count().to_string(),
        unanswered(grade).to_string(),
        cell(&[&grade.faults[..], remarks].concat().join("; ")),
        cell(&alike.join("; ")),
        String::new(),
    ];
    let answers = grade
        .questions
        .iter()
        .map(|question| cell(question.answer.trim()));
    row.into_iter().chain(answers).collect()
}

/// Returns the text of a cell. Spreadsheets would execute a text of a student that begins like a
/// formula, so an apostrophe precedes it.
fn cell(text: &str) -> String {
    let is_formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']) && text.parse::<f64>().is_err();
    if is_formula {
        format!("'{text}")
    } else {
        text.to_owned()
    }
}

fn unanswered(grade: &Grade) -> usize {
    grade
        .questions
        .iter()
        .filter(|question| !question.is_answered())
        .count()
}

fn tell(graded: &Graded, submission: &Path, out: &mut impl Write) -> io::Result<()> {
    let Graded {
        task, grade, alike, ..
    } = graded;
    writeln!(
        out,
        "{}{}: {}, {} until {}, trace {}",
        task.title,
        task.variant
            .student
            .as_ref()
            .map_or_else(String::new, |student| format!(" ({student})")),
        submission.display(),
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
        if is_well || grade.verdict().is_some() {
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
    for goal in &grade.goals {
        let verdict = of_run(goal.is_met);
        let when = match (goal.at, goal.is_met) {
            (Some(at), true) => format!(": at {at}"),
            (Some(at), false) => format!(": not at {at}"),
            (None, _) => String::new(),
        };
        writeln!(
            out,
            "{verdict}  {}{when}   ({}: {})",
            goal.goal, goal.aim, goal.condition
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
        "{}: {}",
        grade.verdict().map_or("unknown", word),
        summary(grade)
    )
}

/// Returns a text of a student in one line, so that it can't look like a line of the output.
fn line_of(text: &str) -> String {
    neutralised(text).replace('\n', " ")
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

/// The JSON output for a file that can't be read.
#[derive(Serialize)]
struct Unread {
    file: String,
    error: String,
}

/// The JSON output.
#[derive(Serialize)]
struct Report<'a> {
    file: String,
    task: &'a str,
    student: Option<&'a str>,
    passed: Option<bool>,
    remarks: &'a [String],
    faults: &'a [String],
    duplicates: &'a [String],
    goals: Vec<GoalReport<'a>>,
    questions: Vec<QuestionReport<'a>>,
    commands: usize,
    end_s: f64,
    trace_hash: String,
}

#[derive(Serialize)]
struct GoalReport<'a> {
    goal: &'a str,
    aim: &'a str,
    condition: &'a str,
    passed: bool,
    at_s: Option<f64>,
}

#[derive(Serialize)]
struct QuestionReport<'a> {
    question: &'a str,
    answer: &'a str,
    expected: Option<&'a str>,
    right: Option<bool>,
}

#[expect(
    clippy::cast_precision_loss,
    reason = "JSON has no better number, and 2^53 ns are 104 days"
)]
fn seconds(at: crate::types::VirtualTime) -> f64 {
    at.nanos() as f64 / 1e9
}

impl<'a> Report<'a> {
    fn of(graded: &'a Graded, submission: &Path) -> Self {
        let Graded {
            task, grade, alike, ..
        } = graded;
        let goals = grade.goals.iter().map(|goal| GoalReport {
            goal: &goal.goal,
            aim: goal.aim,
            condition: &goal.condition,
            passed: goal.is_met,
            at_s: goal.at.map(seconds),
        });
        let questions = grade.questions.iter().map(|question| QuestionReport {
            question: &question.question,
            answer: &question.answer,
            expected: question.expected.as_deref(),
            right: question.is_right,
        });
        Self {
            file: submission.display().to_string(),
            task: &task.title,
            student: task.variant.student.as_deref(),
            passed: grade.verdict(),
            remarks: &graded.remarks,
            faults: &grade.faults,
            duplicates: alike,
            goals: goals.collect(),
            questions: questions.collect(),
            commands: grade.commands,
            end_s: seconds(grade.end),
            trace_hash: hash_text(grade.trace_hash),
        }
    }
}
