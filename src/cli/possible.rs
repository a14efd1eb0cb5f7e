//! `raft-play possible`: answers a question about a save or about typed logs.

mod opening;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::{BYTES_MAX, Overwrite, Save, SaveFolders, SavedRun};
use raft_play_files::teaching::possible::question::ParsedPossibilityQuestion;
use raft_play_files::teaching::possible::{Answer, Question, State, Verdict, ask, ask_of_logs};
use raft_simulator::explain::phrases::format_count;
use raft_simulator::playground::MachineVtable;

use self::opening::{PossibilityQueryCluster, load_save_or_typed_logs, task_refusal_error};
use super::progress::ProgressLine;
use super::{Format, start};
use crate::error::CliError;
use crate::words::quote_logs_for_shell;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play possible --logs \"1 1 2 / 1 / 1 3\"           can this state occur?
  raft-play possible figure-7 S2 leads next
  raft-play possible figure-7 --all                      who can lead, and what becomes of each entry
  raft-play possible --logs \"A: 1 1 down / B: 1 / C: 1 1\" B leads next --stay-down
  raft-play possible --logs \"1 2 4 / 1 2 / 1 2 / 1 / 1 3\" entry 2 of term 2 lost --save run.ron
  raft-play possible last entry 2 of term 4 committed --format json

Write a log as the terms of its entries. Use `-` for an empty log, and `?` for an unknown log.
After a log, t4 sets the server's current term to 4, and c2 its commit index to 2.
You can also add `down` or `leader`. If you set no current terms, they are inferred from the logs.

Exit codes:
  0  The question was answered, even if the answer is no or unknown.
  2  The arguments, the file or the question are invalid.";

/// Options of a question.
#[derive(Clone, Debug, Args)]
pub struct PossibleArgs {
    /// A scene or a saved run (not needed with --logs or --load), followed by an optional question.
    /// `S2 leads next`, `entry 2 of term 4 lost` and `entry 2 of term 4 committed` ask what can still happen.
    /// Put `is` before the last one to ask if it has already happened
    #[arg(value_name = "SAVE QUESTION", required_unless_present_any = ["logs", "load"])]
    words: Vec<String>,
    /// The logs. Write each entry's term, `/` between servers, and `-` for an empty log. Example:
    /// "1 1 2 / - / 1 3"
    #[arg(long, value_name = "LOGS", allow_hyphen_values = true)]
    logs: Option<String>,
    /// Ask about this save
    #[arg(long, value_name = "SAVE", conflicts_with = "logs", num_args = 0..=1, default_missing_value = "")]
    load: Option<String>,
    /// List every possible next leader, and what can happen to each entry
    #[arg(long)]
    all: bool,
    /// Assume that crashed servers stay down
    #[arg(long)]
    stay_down: bool,
    /// Output: sentences, or one JSON object
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
    /// If the answer is yes, save a run that proves it, as a scene with notes
    #[arg(long, value_name = "OUT.ron")]
    pub(super) save: Option<PathBuf>,
}

impl PossibleArgs {
    /// Returns the name of the save that the question is about, or `None` if it is about `--logs`.
    fn save_name(&self) -> Option<String> {
        if self.is_first_word_a_save() {
            self.words.first().cloned()
        } else {
            self.load.clone()
        }
    }

    /// True if no option names the cluster, so that the first positional word does.
    fn is_first_word_a_save(&self) -> bool {
        self.logs.is_none() && self.load.is_none()
    }
}

/// Exit code if the question was not understood.
const EXIT_INVALID_QUESTION: u8 = 2;

/// Returns an error that suggests `--logs`, if the user typed logs in place of a save's name, e.g.
/// `possible 1 1 2 / 1`.
fn error_if_words_look_like_logs(words: &[String]) -> Option<CliError> {
    // Require a space: a file can be called `1`, and a path has no spaces around its slashes.
    let looks_like_logs = |text: &String| text.contains(' ') && text.parse::<State>().is_ok();

    // The logs are one word if the user quoted them, and otherwise all words.
    let candidates = [words.first()?.clone(), words.join(" ")];
    let logs = candidates.into_iter().find(looks_like_logs)?;
    Some(CliError::Usage(format!(
        "There is no such save. To ask about logs, put --logs before them: raft-play possible --logs {}",
        neutralised(&quote_logs_for_shell(&logs))
    )))
}

/// Answers the question in `args`, and prints the answer. With `--save`, also saves its proof.
pub(super) fn run_possible_command(args: &PossibleArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let save_limit_mib = BYTES_MAX >> 20;
    let save_folders = start::open_save_folders(MachineVtable::key_value(), save_limit_mib);
    let save_name = args.save_name().unwrap_or_default();
    let cluster = match &args.logs {
        Some(logs) => PossibilityQueryCluster::Logs(logs.parse().map_err(CliError::Usage)?),
        None => load_save_or_typed_logs(&save_folders, &save_name)
            .map_err(|error| error_if_words_look_like_logs(&args.words).unwrap_or(error))?,
    };

    // For a saved run, `state` has no logs. It only supplies the names of the servers.
    let (state, labels, saved_run) = match cluster {
        PossibilityQueryCluster::Logs(state) => {
            let labels = state.table_labels();
            (state, labels, None)
        }
        PossibilityQueryCluster::Saved(run) => {
            let labels = run.labels().cloned().unwrap_or_default();
            (State::default().with_labels(labels.clone()), labels, Some(run))
        }
    };
    let is_typed_logs = saved_run.is_none();

    let parsed = parse_question(args, &state).map_err(CliError::Usage)?;
    let question = parsed.question;
    let mut remarks = if is_typed_logs {
        state.list_parser_remarks()
    } else {
        Vec::new()
    };
    if let Some(remark) = parsed.fallback_notice() {
        remarks.push(remark.to_owned());
    }

    // Search for the answer. Tasks are refused, because students must solve them unaided.
    let save = saved_run.map(|run| run.save);
    if save.as_ref().is_some_and(|save| save.solution.is_some()) {
        return Err(task_refusal_error(&save_name));
    }
    let cluster_size = save
        .as_ref()
        .map_or(state.servers.len(), |save| save.image.nodes.len());
    let mut answer = search_for_answer(save.as_ref(), &state, question).map_err(CliError::Usage)?;

    match args.format {
        Format::Json => {
            // The verdict of the fallback answer is about the logs, and not about this question.
            if !parsed.is_understood {
                answer.answer = Verdict::Unknown;
            }
            let report = PossibilityAnswerReport {
                answer: &answer,
                question: state.named(&question.sentence()),
                cluster_size,
                remarks,
            };
            let json = serde_json::to_string(&report).map_err(std::io::Error::from)?;
            writeln!(out, "{json}")?;
        }
        Format::Text => {
            if is_typed_logs {
                writeln!(out, "{}", format_typed_logs(&state, question))?;
            }
            for remark in &remarks {
                writeln!(out, "{remark}")?;
            }
            write!(out, "{}", format_answer(&answer, question, &state))?;

            let servers = format_count(cluster_size, "server", "servers");
            let size_hint = if is_typed_logs && !answer.is_survey() {
                " Add `/ ?` for each additional server."
            } else {
                ""
            };
            writeln!(out, "This is for a cluster of {servers}.{size_hint}")?;
        }
    }

    if let Some(path) = &args.save {
        save_proof_run(&answer, question, labels, path, &save_folders)?;
    }
    if !parsed.is_understood {
        return Ok(ExitCode::from(EXIT_INVALID_QUESTION));
    }
    Ok(ExitCode::SUCCESS)
}

/// Answers `question` for `save`, or without one, for the logs in `state`. Shows the elapsed time
/// while it searches. The answer uses the server names of `state`.
fn search_for_answer(save: Option<&Save>, state: &State, question: Question) -> Result<Answer, String> {
    let mut progress = ProgressLine::new(true);
    let mut show_progress_and_continue = || {
        let seconds = progress.elapsed().as_secs();
        progress.update_text(|| format!("searching: {seconds} s"));
        true
    };

    let Some(save) = save else {
        return ask_of_logs(state, question, &mut show_progress_and_continue);
    };
    match ask(save, question, &mut show_progress_and_continue) {
        Ok(answer) => Ok(answer.with_custom_names(state)),
        Err(error) => Err(state.named(&error)),
    }
}

/// Returns the line that starts with `Logs:` and shows how the typed logs were understood.
fn format_typed_logs(state: &State, question: Question) -> String {
    // When asked whether the logs can occur, show the terms that an exam would assume. Higher
    // terms, which only an exception needs, are part of the answer.
    let exam_state = if question == Question::Occurs {
        state.usual()
    } else {
        None
    };
    format!("Logs: {:#}", exam_state.as_ref().unwrap_or(state))
}

/// Saves the run that proves an answer, with the names and the first index of the typed logs. Only
/// warns if the answer has no run.
fn save_proof_run(
    answer: &Answer,
    question: Question,
    labels: LogTableLabels,
    path: &Path,
    save_folders: &SaveFolders,
) -> Result<(), CliError> {
    let Some(save) = answer.to_scene(question, &labels.display_names()) else {
        super::print_warning(&format!(
            "{} is not written, because this answer has no run",
            path.display()
        ));
        return Ok(());
    };

    // Labels need a newer file format, so leave them out if they are the defaults.
    let custom_labels = if labels == LogTableLabels::default() {
        None
    } else {
        Some(labels)
    };
    let written = save_folders.write_run(
        path,
        &SavedRun::from(save).with_labels(custom_labels),
        Overwrite::Replace,
    )?;
    super::outputs::warn_about_kept_copies(written.kept_copies);
    Ok(())
}

/// Parses the question in the positional words, e.g. `S2 leads next`, and applies `--all` and
/// `--stay-down`.
fn parse_question(args: &PossibleArgs, state: &State) -> Result<ParsedPossibilityQuestion, String> {
    let question_words = if args.is_first_word_a_save() {
        &args.words[1..]
    } else {
        &args.words[..]
    };
    if args.all && !question_words.is_empty() {
        return Err("--all answers all questions. Leave out either it or the question".to_owned());
    }

    let question_text = if args.all {
        "all".to_owned()
    } else {
        question_words.join(" ")
    };
    let mut parsed = state.parse_question_or_ask_all(&question_text)?;
    if args.stay_down {
        parsed.question = parsed.question.while_down()?;
    }
    Ok(parsed)
}

/// The JSON output: an answer, with the question as it was understood.
#[derive(serde::Serialize)]
struct PossibilityAnswerReport<'a> {
    #[serde(flatten)]
    answer: &'a Answer,
    question: String,
    cluster_size: usize,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<String>,
}

/// Returns the question and its answer as text, followed by the numbered steps of the run that
/// proves the answer, if there is one.
fn format_answer(answer: &Answer, question: Question, state: &State) -> String {
    // A survey answers all questions at once, so it starts on a new line.
    let separator = if answer.is_survey() { '\n' } else { ' ' };
    let question_text = state.named(&question.sentence());
    let mut lines = vec![format!("{question_text}{separator}{}\n", answer.sentence())];

    if let Some((_, run)) = &answer.run {
        for ((step_text, _), number) in run.steps.iter().zip(1..) {
            lines.push(format!("{number:>3}. {}\n", state.named(step_text)));
        }
    }
    lines.concat()
}
