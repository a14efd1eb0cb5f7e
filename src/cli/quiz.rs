//! `raft-play quiz`: generated questions about logs, on the screen or on paper.

mod sheet;

use std::hash::{BuildHasher as _, RandomState};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use raft_play_files::save;
use raft_play_files::save::export::ExportKind;
use raft_play_files::save::{Overwrite, SaveError};
use raft_play_files::teaching::quiz::Plan;

use crate::error::CliError;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play quiz                             ten questions, from easy to hard
  raft-play quiz --seed g4-7                 the same questions every time
  raft-play quiz --forms votes,fate --level hard
  raft-play quiz --sheet exam.html           also writes the answers to exam-key.html";

/// Options of a quiz.
#[derive(Clone, Debug, Args)]
pub struct QuizArgs {
    /// The same seed and number give the same questions: g4-7, as on an answer sheet. A plain number has only
    /// four forms, unless --forms or --level is given [default: random]
    #[arg(long, value_name = "S")]
    seed: Option<Plan>,
    /// Kinds of questions [default: all]
    #[arg(long, value_delimiter = ',', value_parser = ["votes", "leads", "down", "lost", "committed", "fate", "occurs", "without", "server"])]
    forms: Vec<String>,
    /// Difficulty [default: from easy to hard]
    #[arg(long, value_parser = ["easy", "medium", "hard"])]
    level: Option<String>,
    /// Number of questions, 1 to 100 [default: 10, and 12 for the form server]
    #[arg(long, value_name = "N", value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(1..=100))]
    questions: Option<usize>,
    /// Write the questions to a page for printing, and the answers to a second one
    #[arg(long, value_name = "OUT.html")]
    sheet: Option<PathBuf>,
    /// URL of your published copy of raft-play.html, for the links from the answers to their runs
    #[arg(
        long,
        value_name = "URL",
        default_value = "raft-play.html",
        requires = "sheet"
    )]
    page: String,
    #[cfg(feature = "tui")]
    #[command(flatten)]
    look: super::screen::AppearanceArgs,
}

/// Returns a random seed of up to six digits.
pub(super) fn random_seed() -> u64 {
    // Each `RandomState` has random keys, so the hash of any value is a random number.
    let random_number = RandomState::new().hash_one(());
    random_number % 1_000_000
}

/// Opens the quiz on the screen, or with `--sheet`, writes it as pages for printing.
pub(super) fn run_quiz_command(args: &QuizArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let mut plan = args
        .seed
        .unwrap_or_else(|| Plan::with_latest_generator(random_seed()));
    for level_or_form in args.level.iter().chain(&args.forms) {
        plan = plan.with(level_or_form).map_err(CliError::Usage)?;
    }
    let question_count = args.questions.unwrap_or(plan.usual_count());

    match &args.sheet {
        Some(path) => write_exam_and_key(path, plan, question_count, &args.page, out),
        #[cfg(feature = "tui")]
        None => super::screen::open_screen_on(
            &args.look,
            raft_play_screen::state::opening::Opening::Quiz(Some(plan), question_count),
        ),
        #[cfg(not(feature = "tui"))]
        None => Err(CliError::Usage(
            "this build has no screen. Use --sheet".to_owned(),
        )),
    }
}

/// Writes the questions to `exam_path`, e.g. `exam.html`, and the answers to `exam-key.html`.
fn write_exam_and_key(
    exam_path: &Path,
    plan: Plan,
    question_count: usize,
    page_url: &str,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    super::outputs::check_file_extension(exam_path, ExportKind::Sheet)?;
    let stem = exam_path.file_stem().unwrap_or_default().to_string_lossy();
    let key_path = exam_path.with_file_name(format!("{stem}-key.html"));

    // A printed exam needs its key, so neither file is ever replaced.
    for path in [exam_path, &key_path] {
        if path.exists() {
            return Err(SaveError::Exists {
                path: path.to_owned(),
            }
            .into());
        }
    }

    let exercises = plan.items(question_count);
    if exercises.len() < question_count {
        return Err(CliError::Usage(format!(
            "these forms have only {} different questions. Ask for fewer, or add a form",
            exercises.len()
        )));
    }

    let exam_html = sheet::render_exam(&exercises);
    save::write_text(exam_path, &exam_html, Overwrite::Ask)?;
    let key_html = sheet::render_answer_key(&exercises, plan, page_url);
    save::write_text(&key_path, &key_html, Overwrite::Ask)?;

    writeln!(
        out,
        "The questions are in {}, and the answers in {}. The seed is {plan}.",
        exam_path.display(),
        key_path.display(),
    )?;
    Ok(ExitCode::SUCCESS)
}
