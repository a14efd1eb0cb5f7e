//! `raft-play grade`: grades homework.

mod check;
mod json;
mod table;
mod text;

use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::PoisonError;
use std::time::Duration;

use raft_play_files::__private::language::ambiguities_in;
use raft_play_files::__private::{TaskPointAllocation, labels_of_task};
use raft_play_files::homework;
use raft_play_files::homework::{Grade, Task, TaskText, plain_name};
use raft_play_files::save::scalar::neutralised;
use raft_play_grading::__private::grade::answers::MarkingTable;
use raft_play_grading::__private::grade::gradebook::Gradebook;
use raft_play_grading::__private::grade::graded::{GradedSolution, SubmissionGradeRow, grade_one};
use raft_play_grading::__private::grade::roster::Roster;
use raft_play_grading::__private::grade::submissions::Submission;
use raft_play_grading::__private::grade::{copies, line_of, marks, students, submissions};
use rayon::iter::{IntoParallelIterator, ParallelIterator};

use super::progress::ProgressLine;
use super::{GradeFormat, values};
use crate::error::CliError;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play --task lost-value --student anna        solve it; :script anna.ron saves the solution
  raft-play grade lost-value anna.ron               check each goal
  raft-play grade ./my-task.ron anna.ron --format json
  raft-play grade lost-value class --format csv > grades.csv      a folder
  raft-play grade lost-value class.zip --gradebook export.csv --answers answers.csv > import.csv
  raft-play grade --check ./my-task.ron             see what earns points

Included tasks: choose-leader, two-down, split-twice, lost-value, no-quorum, high-term, grow,
count-too-much, second-vote. To write your own:
  (
      title: \"Who wins?\",
      notes: [\"Make S2 the leader of term 5.\"],
      start: (nodes: 3),
      permit: [\"crash\", \"restart\", \"elect\"],
      goals: [\"S2 leads term 5\", (text: \"No guarantee is violated\", keep: \"no violation\")],
      questions: [\"How did you do it?\"],
  )

Exit codes:
  0  Every solution passes.
  1  A solution misses a goal, or an answer is missing or wrong.
  2  A file can't be read.
  3  A solution needs manual grading.";

/// Options for grading.
#[derive(Clone, Debug, clap::Args)]
pub struct GradeArgs {
    /// Task: a file, or the name of an included task
    #[arg(value_name = "TASK", required_unless_present = "words", value_parser = values::task_name(), hide_possible_values = true)]
    pub task: Option<String>,
    /// The students' solutions, saved with the `:script` command, or folders and zip files that contain them
    #[arg(value_name = "SOLUTION.ron", required_unless_present_any = ["words", "handout"])]
    pub submissions: Vec<PathBuf>,
    /// List the conditions and commands that you can use in tasks and scenes
    #[arg(long, exclusive = true)]
    pub words: bool,
    /// Format of the grades
    #[arg(long, value_enum, default_value = "text")]
    pub format: GradeFormat,
    /// Wall-clock time limit. A solution that takes longer fails
    #[arg(long, value_name = "TIME", default_value = "30s", value_parser = values::duration)]
    pub time: Duration,
    /// Accept only a solution by this student
    #[arg(long, value_name = "NAME")]
    pub student: Option<String>,
    /// Print the task without its answers and comments, for students
    #[arg(long, conflicts_with = "submissions")]
    pub handout: bool,
}

// A doc comment would replace the description of the subcommand.
#[derive(Clone, Debug, Default, clap::Args)]
#[command(mut_arg("submissions", |files| files.required_unless_present("check")))]
pub(crate) struct AddedGradeArgs {
    /// Print this Moodle or Canvas gradebook with the points filled in, ready to import
    #[arg(long, value_name = "FILE.csv", conflicts_with_all = ["format", "handout"])]
    gradebook: Option<PathBuf>,
    /// Full or partial name of the gradebook's column for the points. Optional if there is only one such
    /// column
    #[arg(long, value_name = "NAME", requires = "gradebook")]
    column: Option<String>,
    /// With --gradebook, overwrite existing grades, whether you typed them in or imported them earlier
    #[arg(long, requires = "gradebook")]
    replace: bool,
    /// Write the free-text answers to this CSV file. Enter points there, and run again to import them
    #[arg(long, value_name = "FILE.csv", conflicts_with = "handout")]
    answers: Option<PathBuf>,
    /// Test the task: check whether doing nothing or acting at random earns points
    #[arg(long, conflicts_with_all = ["submissions", "handout", "gradebook", "answers", "format"])]
    check: bool,
}

/// Shows what solutions without any thought earn.
pub(super) fn check_task(
    text: &TaskText,
    student: Option<&str>,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let task = text.task(student)?;
    let goals = task.goals.iter().map(|goal| goal.aim.condition());
    let conditions = goals.chain(task.notes.iter().flat_map(|note| &note.until));

    let on_names = labels_of_task(&task).remark().map(str::to_owned);
    for remark in on_names.into_iter().chain(conditions.flat_map(ambiguities_in)) {
        writeln!(out, "{}: remark: {remark}", neutralised(text.name()))?;
    }
    check::check(&task, &TaskPointAllocation::of(&task, text), out)
}

/// Runs the solutions from the start of the task, and prints their grades. A file that can't be read
/// does not prevent the grades of the others.
pub(super) fn grade(
    args: &GradeArgs,
    added: &AddedGradeArgs,
    out: &mut impl Write,
    complaints: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let Some(task) = args.task.as_deref().filter(|_| !args.words) else {
        write!(out, "{}", homework::words())?;
        return Ok(ExitCode::SUCCESS);
    };
    let text = TaskText::named(task)?;
    // A mistake in the task is reported once, and not for each student.
    let task = text.task(None)?;
    if args.handout {
        write!(out, "{}", text.handout())?;
        return Ok(ExitCode::SUCCESS);
    }
    if added.check {
        return check_task(&text, args.student.as_deref(), out);
    }

    let read = |path| Gradebook::read(path, added.column.as_deref());
    let gradebook = added.gradebook.as_deref().map(read).transpose()?;
    // A table that exists is read, whatever its name is.
    if let Some(new) = added.answers.as_ref().filter(|path| !path.exists()) {
        super::outputs::check_format(new, raft_play_files::__private::ExportKind::Table)?;
    }
    let mut marking_table = added.answers.as_deref().map(MarkingTable::open).transpose()?;
    let sheets = [
        added
            .gradebook
            .as_ref()
            .zip(gradebook.as_ref().map(|book| &book.sheet)),
        added
            .answers
            .as_ref()
            .zip(marking_table.as_ref().map(|marking_table| &marking_table.sheet)),
    ];
    for (path, sheet) in sheets.into_iter().flatten() {
        if let Some(guess) = &sheet.guess {
            writeln!(complaints, "{}: {guess}", path.display())?;
        }
    }

    let empty = Roster::default();
    let roster = gradebook.as_ref().map_or(&empty, |book| &book.roster);
    let mut found = submissions::find(&args.submissions, &text, roster);
    if args.format == GradeFormat::Gradescope {
        found.submissions = Vec::from_iter(students::choose(found.submissions, &mut found.skipped));
    }
    for skipped in &found.skipped {
        writeln!(complaints, "skipped {}", line_of(skipped))?;
    }

    let mut rows = grade_all(args, &text, found.submissions);
    copies::note(&mut rows, roster);
    rows.iter_mut().for_each(SubmissionGradeRow::hide_name);
    if let Some(marking_table) = &mut marking_table {
        marking_table.exchange(&mut rows)?;
    }

    let verdict = match gradebook {
        Some(gradebook) => import(gradebook, &rows, added, out, complaints),
        None => report(&rows, (&task, &text), args.format, out, complaints),
    };
    if let Some(marking_table) = marking_table {
        writeln!(complaints, "{marking_table}")?;
    }
    Ok(verdict?.exit_code())
}

/// Prints the gradebook with the grades in it.
fn import(
    mut gradebook: Gradebook,
    rows: &[SubmissionGradeRow],
    added: &AddedGradeArgs,
    out: &mut impl Write,
    complaints: &mut impl Write,
) -> Result<GradeVerdict, CliError> {
    for row in rows {
        let doubts = row.result.as_ref().map_or(&row.doubts, |graded| &graded.alike);
        if !doubts.is_empty() {
            writeln!(
                complaints,
                "look at {}: {}",
                line_of(&row.file),
                line_of(&doubts.join("; "))
            )?;
        }
    }

    let report = gradebook.fill(rows, added.answers.is_some(), added.replace);
    for remark in &report.remarks {
        writeln!(complaints, "{remark}")?;
    }
    gradebook.sheet.write(out)?;

    if !report.lost.is_empty() {
        return Err(CliError::Usage(report.lost.join("\n")));
    }
    let best = if report.needs_person {
        GradeVerdict::Unknown
    } else {
        GradeVerdict::Passed
    };
    Ok(GradeVerdict::worst(rows).min(best))
}

/// Prints the grades in a format.
fn report(
    rows: &[SubmissionGradeRow],
    (task, text): (&Task, &TaskText),
    format: GradeFormat,
    out: &mut impl Write,
    complaints: &mut impl Write,
) -> Result<GradeVerdict, CliError> {
    for error in rows.iter().filter_map(|row| row.result.as_ref().err()) {
        if rows.len() == 1 && format == GradeFormat::Text {
            return Err(CliError::Usage(neutralised(error)));
        }
        writeln!(complaints, "{}", neutralised(error))?;
    }

    let scale = TaskPointAllocation::of(task, text);
    let sheets = || rows.iter().map(|row| row.sheet(&scale)).collect::<Vec<_>>();
    match format {
        GradeFormat::Text => text::print(rows, out)?,
        GradeFormat::Json => json::print(rows, out)?,
        GradeFormat::Csv | GradeFormat::Excel => {
            marks::write_table(table::of(rows, task), format == GradeFormat::Excel, out)?;
        }
        GradeFormat::Gradescope => {
            // Students can hand in again, so they must not learn which answer is right.
            let graded = rows.first().and_then(|row| row.result.as_ref().ok());
            marks::write_gradescope(&sheets(), graded.map(|graded| graded.grade.goals.len()), out)?;
        }
        GradeFormat::Junit => marks::write_junit(&sheets(), out)?,
    }
    Ok(GradeVerdict::worst(rows))
}

/// The worst comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum GradeVerdict {
    Unreadable,
    Unknown,
    Failed,
    Passed,
}

impl GradeVerdict {
    fn worst(rows: &[SubmissionGradeRow]) -> Self {
        let of = |row: &SubmissionGradeRow| match row.result.as_ref().map(GradedSolution::verdict) {
            Err(_) => Self::Unreadable,
            Ok(None) => Self::Unknown,
            Ok(Some(false)) => Self::Failed,
            Ok(Some(true)) => Self::Passed,
        };
        rows.iter().map(of).min().unwrap_or(Self::Unreadable)
    }

    fn exit_code(self) -> ExitCode {
        match self {
            Self::Unreadable => ExitCode::from(2),
            Self::Unknown => ExitCode::from(3),
            Self::Failed => ExitCode::FAILURE,
            Self::Passed => ExitCode::SUCCESS,
        }
    }
}

/// Grades all solutions, on all cores. The rows have the order of the files.
#[expect(
    clippy::disallowed_types,
    reason = "all threads show their progress in one line"
)]
fn grade_all(args: &GradeArgs, task: &TaskText, submissions: Vec<Submission>) -> Vec<SubmissionGradeRow> {
    let line = std::sync::Mutex::new((ProgressLine::new(true), 0));
    let all = submissions.len();
    let rows = submissions.into_par_iter().map(|submission| {
        let author = submission.student().map(plain_name);
        let Submission {
            file,
            script,
            owner,
            name_match,
            doubts,
            ..
        } = submission;
        let mut result = script.and_then(|script| {
            grade_one(task, &script, args.student.as_deref(), args.time)
                .map_err(|error| format!("{file}: {error}"))
        });
        if let Ok(graded) = &mut result {
            graded.alike.clone_from(&doubts);
        }
        let mut line = line.lock().unwrap_or_else(PoisonError::into_inner);
        line.1 += 1;
        let finished = line.1;
        line.0.show(|| format!("{finished} of {all} solutions"));
        SubmissionGradeRow {
            file,
            result,
            owner,
            author,
            name_match,
            doubts,
        }
    });
    rows.collect()
}

fn unanswered(grade: &Grade) -> usize {
    grade
        .questions
        .iter()
        .filter(|question| !question.is_answered())
        .count()
}
