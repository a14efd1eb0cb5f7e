//! `raft-play grade`: grades homework.

mod check;
mod json;
mod table;
mod text;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::PoisonError;
use std::time::Duration;

use raft_play_files::language::describe_ambiguous_claims;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::teaching::homework;
use raft_play_files::teaching::homework::score::TaskPointAllocation;
use raft_play_files::teaching::homework::{Grade, Task, TaskText, plain_name};
use raft_play_grading::grade::answers::MarkingTable;
use raft_play_grading::grade::gradebook::Gradebook;
use raft_play_grading::grade::graded::{SubmissionGradeRow, replay_and_grade_solution};
use raft_play_grading::grade::roster::Roster;
use raft_play_grading::grade::submissions::Submission;
use raft_play_grading::grade::{copies, marks, students, submissions, to_safe_line};
use rayon::iter::{IntoParallelIterator, ParallelIterator};

use super::progress::ProgressLine;
use super::{GradeFormat, values};
use crate::error::CliError;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play --task lost-value --student anna        solve it; :script anna.ron saves the solution
  raft-play grade lost-value anna.ron               check each goal
  raft-play grade ./my-task.ron anna.ron --format json
  raft-play grade lost-value class --format csv --output grades.csv      a folder
  raft-play grade lost-value class.zip --gradebook export.csv --answers answers.csv --output import.csv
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
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command line")]
pub struct GradeArgs {
    /// Task: a file, or the name of an included task
    #[arg(value_name = "TASK", required_unless_present = "words", value_parser = values::task_name_parser(), hide_possible_values = true)]
    pub task: Option<String>,
    /// The students' solutions, saved with the `:script` command, or folders and zip files that contain them
    #[arg(value_name = "SOLUTION.ron", required_unless_present_any = ["words", "handout", "check"])]
    pub submissions: Vec<PathBuf>,
    /// List the conditions and commands that you can use in tasks and scenes
    #[arg(long, exclusive = true)]
    pub words: bool,
    /// Format of the grades
    #[arg(long, value_enum, default_value = "text")]
    pub format: GradeFormat,
    /// Write the grades, the gradebook or the handout to this file instead of printing them
    #[arg(long, value_name = "FILE")]
    pub(super) output: Option<PathBuf>,
    /// Wall-clock time limit. A solution that takes longer fails
    #[arg(long, value_name = "TIME", default_value = "30s", value_parser = values::parse_duration)]
    pub time: Duration,
    /// Accept only a solution by this student
    #[arg(long, value_name = "NAME")]
    pub student: Option<String>,
    /// Print the task without its answers and comments, for students
    #[arg(long, conflicts_with = "submissions")]
    pub handout: bool,
    /// Print this Moodle or Canvas gradebook with the points filled in, ready to import
    #[arg(long, value_name = "FILE.csv", conflicts_with_all = ["format", "handout"])]
    pub(super) gradebook: Option<PathBuf>,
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

/// Tests a task for its author: prints remarks on its wording, and shows how many points an empty
/// or a random solution earns.
pub(super) fn report_task_weaknesses(
    task_text: &TaskText,
    student: Option<&str>,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let task = task_text.task(student)?;

    let mut remarks = Vec::new();
    if task.labels().has_former_numbering() {
        remarks.push(
            "The names in `start` are not used, because a goal or a note names a server that `start` lacks. \
             So `S1` means its first server"
                .to_owned(),
        );
    }
    let goal_conditions = task.goals.iter().map(|goal| goal.aim.condition());
    let note_conditions = task.notes.iter().flat_map(|note| &note.until);
    for condition in goal_conditions.chain(note_conditions) {
        remarks.extend(describe_ambiguous_claims(condition));
    }
    for remark in remarks {
        writeln!(out, "{}: remark: {remark}", neutralised(task_text.name()))?;
    }

    let allocation = TaskPointAllocation::from_task(&task, task_text);
    check::grade_empty_and_random_solutions(&task, &allocation, out)
}

/// Grades the solutions, and prints the result or writes it to the file of `--output`.
pub(super) fn run_grade_command(
    args: &GradeArgs,
    out: &mut impl Write,
    stderr: &mut impl Write,
) -> Result<ExitCode, CliError> {
    super::outputs::write_or_print_grades(args.output.as_deref(), out, |mut out| {
        grade_and_print(args, &mut out, stderr)
    })
}

/// Runs the solutions from the start of the task, and prints their grades. A file that can't be read
/// does not prevent the grades of the others.
fn grade_and_print(
    args: &GradeArgs,
    out: &mut impl Write,
    stderr: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let task_name = match &args.task {
        Some(name) if !args.words => name,
        _ => {
            write!(out, "{}", homework::words())?;
            return Ok(ExitCode::SUCCESS);
        }
    };
    let task_text = TaskText::named(task_name)?;
    // Build the task here, so that a mistake in it is reported once, and not for each student.
    let task = task_text.task(None)?;

    if args.handout {
        write!(out, "{}", task_text.handout())?;
        return Ok(ExitCode::SUCCESS);
    }
    if args.check {
        return report_task_weaknesses(&task_text, args.student.as_deref(), out);
    }

    // Open the teacher's spreadsheets.
    let gradebook = match &args.gradebook {
        Some(path) => Some(Gradebook::read(path, args.column.as_deref())?),
        None => None,
    };
    let mut marking_table = args.answers.as_deref().map(open_marking_table).transpose()?;

    // Find the submissions. Gradescope grades one student at a time, so it gets only one.
    let empty_roster = Roster::default();
    let roster = gradebook
        .as_ref()
        .map_or(&empty_roster, |gradebook| &gradebook.roster);
    let mut search = submissions::collect_submissions(&args.submissions, &task_text, roster);
    if args.format == GradeFormat::Gradescope {
        let best_submission = students::choose_best_submission(search.submissions, &mut search.skipped);
        search.submissions = Vec::from_iter(best_submission);
    }
    for skipped_file in &search.skipped {
        writeln!(stderr, "skipped {}", to_safe_line(skipped_file))?;
    }

    // Grade them, flag possible copies, and merge in the teacher's points for free-text answers.
    let mut rows = grade_submissions(args, &task_text, search.submissions);
    copies::flag_possible_copies(&mut rows, roster);
    rows.iter_mut()
        .for_each(SubmissionGradeRow::hide_name_if_anonymous);
    if let Some(marking_table) = &mut marking_table {
        marking_table.apply_marks_and_save_new_answers(&mut rows)?;
    }

    // The status of the marking table is printed even if printing the grades returns an error.
    let verdict = match gradebook {
        Some(gradebook) => fill_and_print_gradebook(gradebook, &rows, args, out, stderr),
        None => print_grades(&rows, &task, &task_text, args.format, out, stderr),
    };
    if let Some(marking_table) = marking_table {
        writeln!(stderr, "{marking_table}")?;
    }
    Ok(verdict?.exit_code())
}

/// Opens the table of `--answers`. A new file needs a suitable extension, but an existing file is
/// read whatever its name is.
fn open_marking_table(path: &Path) -> Result<MarkingTable, CliError> {
    if !path.exists() {
        super::outputs::check_file_extension(path, raft_play_files::save::export::ExportKind::Table)?;
    }
    Ok(MarkingTable::open(path)?)
}

/// Enters the grades in the gradebook and prints it. Then fails if a submission matched no row.
fn fill_and_print_gradebook(
    mut gradebook: Gradebook,
    rows: &[SubmissionGradeRow],
    args: &GradeArgs,
    out: &mut impl Write,
    stderr: &mut impl Write,
) -> Result<GradeVerdict, CliError> {
    // Point the teacher to suspicious submissions, e.g. possible copies.
    for row in rows {
        let doubts = match &row.result {
            Ok(graded) => &graded.warnings,
            Err(_) => &row.doubts,
        };
        if !doubts.is_empty() {
            let reasons = to_safe_line(&doubts.join("; "));
            writeln!(stderr, "look at {}: {reasons}", to_safe_line(&row.file))?;
        }
    }

    let report = gradebook.fill_in_grades(rows, args.answers.is_some(), args.replace);
    for remark in &report.remarks {
        writeln!(stderr, "{remark}")?;
    }
    gradebook.sheet.write_csv(out)?;

    if !report.errors.is_empty() {
        return Err(CliError::Usage(report.errors.join("\n")));
    }

    // If a grade is left to the teacher, the verdict is `Unknown` at best.
    let best_possible = if report.needs_manual_grading {
        GradeVerdict::Unknown
    } else {
        GradeVerdict::Passed
    };
    Ok(GradeVerdict::from_worst_row(rows).min(best_possible))
}

/// Prints the grades to `out` in the requested format, and the errors of unreadable files to
/// `stderr`.
fn print_grades(
    rows: &[SubmissionGradeRow],
    task: &Task,
    task_text: &TaskText,
    format: GradeFormat,
    out: &mut impl Write,
    stderr: &mut impl Write,
) -> Result<GradeVerdict, CliError> {
    // If the only file is unreadable, a text report would have nothing but that error.
    let is_single_text_report = rows.len() == 1 && format == GradeFormat::Text;
    for error in rows.iter().filter_map(|row| row.result.as_ref().err()) {
        if is_single_text_report {
            return Err(CliError::Usage(neutralised(error)));
        }
        writeln!(stderr, "{}", neutralised(error))?;
    }

    let allocation = TaskPointAllocation::from_task(task, task_text);
    let mark_sheets = || {
        rows.iter()
            .map(|row| row.to_mark_sheet(&allocation))
            .collect::<Vec<_>>()
    };
    match format {
        GradeFormat::Text => text::print_text_grades(rows, out)?,
        GradeFormat::Json => json::print_json_grades(rows, out)?,
        GradeFormat::Csv | GradeFormat::Excel => {
            let is_for_excel = format == GradeFormat::Excel;
            marks::write_csv(table::build_grade_table(rows, task), is_for_excel, out)?;
        }
        GradeFormat::Gradescope => {
            // Students can hand in again, so they must not learn which answer is right. They only
            // see the marks for the goals, which come first.
            let graded = rows.first().and_then(|row| row.result.as_ref().ok());
            let visible_mark_count = graded.map(|graded| graded.grade.goals.len());
            marks::write_gradescope(&mark_sheets(), visible_mark_count, out)?;
        }
        GradeFormat::Junit => marks::write_junit(&mark_sheets(), out)?,
    }
    Ok(GradeVerdict::from_worst_row(rows))
}

/// The outcome of grading, ordered from worst to best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum GradeVerdict {
    Unreadable,
    /// The solution needs manual grading.
    Unknown,
    Failed,
    Passed,
}

impl GradeVerdict {
    fn from_row(row: &SubmissionGradeRow) -> Self {
        let Ok(graded) = &row.result else {
            return Self::Unreadable;
        };
        match graded.verdict() {
            None => Self::Unknown,
            Some(false) => Self::Failed,
            Some(true) => Self::Passed,
        }
    }

    /// Returns the worst verdict of all rows, or `Unreadable` if there are no rows.
    fn from_worst_row(rows: &[SubmissionGradeRow]) -> Self {
        rows.iter().map(Self::from_row).min().unwrap_or(Self::Unreadable)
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

/// Grades the submissions in parallel, and shows the progress. The rows keep the order of the
/// input.
#[expect(
    clippy::disallowed_types,
    reason = "all threads show their progress in one line"
)]
fn grade_submissions(
    args: &GradeArgs,
    task: &TaskText,
    submissions: Vec<Submission>,
) -> Vec<SubmissionGradeRow> {
    let total_count = submissions.len();
    let progress = std::sync::Mutex::new((ProgressLine::new(true), 0));

    let rows = submissions.into_par_iter().map(|submission| {
        let row = grade_submission(args, task, submission);

        let mut progress = progress.lock().unwrap_or_else(PoisonError::into_inner);
        let (progress_line, graded_count) = &mut *progress;
        *graded_count += 1;
        progress_line.update_text(|| format!("{graded_count} of {total_count} solutions"));

        row
    });
    rows.collect()
}

/// Grades one submission. If it can't be read or played, the row holds the error.
fn grade_submission(args: &GradeArgs, task: &TaskText, submission: Submission) -> SubmissionGradeRow {
    let author = submission.student_name().map(plain_name);
    let Submission {
        file,
        solution: script,
        owner,
        name_match,
        doubts,
        ..
    } = submission;

    let mut result = script.and_then(|script| {
        replay_and_grade_solution(task, &script, args.student.as_deref(), args.time)
            .map_err(|error| format!("{file}: {error}"))
    });
    // Doubts about the submission are reported together with the hints at possible copies.
    if let Ok(graded) = &mut result {
        graded.warnings.clone_from(&doubts);
    }

    SubmissionGradeRow {
        file,
        result,
        owner,
        author,
        name_match,
        doubts,
    }
}

fn count_unanswered_questions(grade: &Grade) -> usize {
    grade
        .questions
        .iter()
        .filter(|question| !question.is_answered())
        .count()
}
