//! Finds out what a name on the command line means.

use std::path::{Path, PathBuf};

use raft_play_files::__private::lookup::{find_included_task, means_included, warning_about_name};
use raft_play_files::__private::slides::{is_lesson_name, lecture_names, pack_lesson};
use raft_play_files::__private::{check_known, parse_piped, played_by, read_piped};
use raft_play_files::homework::TaskText;
use raft_play_files::lecture::Lecture;
use raft_play_files::possible::State;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::script::SCRIPT_BYTES_MAX;
use raft_play_files::save::text::{STDIN, read_text};
use raft_play_files::save::{SaveError, SavedRun, Shelf};
use raft_play_files::{homework, recording};

use super::kind::{FileKind, is_code};
use super::script::ScriptText;
use crate::error::CliError;
use crate::experiment;
use crate::words::shell_word;

/// The thing with which a run begins.
#[derive(Clone, Debug)]
pub(crate) enum RunSubject {
    /// New servers, or those of the data folder.
    New,
    Logs(State),
    /// A save or a scene, by its name.
    Save(String),
    /// An included scene, even if a file has its name.
    Scene(String),
    /// A save that a script has opened, or one from a pipe, which can be read only once.
    Loaded(Box<SavedRun>),
    Task(TaskText),
    /// A lesson or a lecture, by its name.
    Slides(String),
    /// A share code.
    Code(String),
    /// A recording of real servers.
    Recording(PathBuf),
}

/// The meaning of a name.
pub(super) enum ResolvedFileArgument {
    Subject(RunSubject),
    Script(ScriptText),
    /// A script that begins with its task.
    Solution(ScriptText),
    /// A file that is no start.
    Other(SuggestedCommand),
}

/// The command for a file that is no start.
#[derive(Clone, Debug)]
pub(crate) struct SuggestedCommand {
    pub(crate) file: String,
    /// The subcommand or the option that comes before the file.
    pub(crate) command: &'static str,
    /// The kind of the file, with its article.
    what: &'static str,
}

impl From<SuggestedCommand> for CliError {
    fn from(SuggestedCommand { file, command, what }: SuggestedCommand) -> Self {
        let (name, word) = (neutralised(&file), neutralised(&shell_word(&file)));
        Self::Usage(format!(
            "{name} is {what}. This command reads it: raft-play {command} {word}"
        ))
    }
}

/// Returns the meaning of a path, of the name of a save or of something included, or of a share code.
pub(super) fn named(shelf: &Shelf, name: &str) -> Result<ResolvedFileArgument, CliError> {
    let path = Path::new(name);
    if name == STDIN || path.exists() && !path.is_file() && !path.is_dir() {
        return piped(shelf, name);
    }

    if means_included(shelf, name) {
        return without_file(shelf, name);
    }
    let Some(found) = shelf.file_of(name) else {
        return without_file(shelf, name);
    };
    // Messages repeat the name as the user wrote it.
    let path = if path.canonicalize().ok() == found.canonicalize().ok() {
        path
    } else {
        &found
    };
    if recording::is_recording(path) {
        return Ok(ResolvedFileArgument::Subject(RunSubject::Recording(
            path.to_owned(),
        )));
    }

    // Only a save is larger than this limit, and its reader says why a file can't be read.
    let (file, save) = (path.display().to_string(), RunSubject::Save(name.to_owned()));
    let Ok(text) = read_text(path, SCRIPT_BYTES_MAX) else {
        return Ok(ResolvedFileArgument::Subject(save));
    };
    match FileKind::of(shelf, &file, &text) {
        // A solution often has the name of its task.
        FileKind::Solution if TaskText::included(name).is_some() => without_file(shelf, name),
        FileKind::Task => Ok(ResolvedFileArgument::Subject(RunSubject::Task(TaskText::named(
            &file,
        )?))),
        FileKind::Lesson | FileKind::Lecture => Ok(ResolvedFileArgument::Subject(RunSubject::Slides(file))),
        kind => Ok(of_text(kind, file, text)?.unwrap_or(ResolvedFileArgument::Subject(save))),
    }
}

/// Returns a warning if a name, whose meaning is `found`, may not open what the user expects.
pub(super) fn warning_about(shelf: &Shelf, name: &str, found: &ResolvedFileArgument) -> Option<String> {
    let is_included_task =
        matches!(found, ResolvedFileArgument::Subject(RunSubject::Task(task)) if task.own_text().is_none());

    // A solution with the name of its task hides nothing.
    if is_included_task && !means_included(shelf, name) {
        return None;
    }
    warning_about_name(shelf, name)
}

/// Returns a warning if `--lecture` names a file with a list of scenes that hides an included lecture.
pub(super) fn warning_about_lecture(shelf: &Shelf, name: &str) -> Option<String> {
    // A pipe has no warning, so it is never read here.
    let warning = warning_about_name(shelf, name)?;
    Lecture::in_file(name).is_some().then_some(warning)
}

fn piped(shelf: &Shelf, name: &str) -> Result<ResolvedFileArgument, CliError> {
    let text = read_piped(shelf, name)?;
    let subject = match FileKind::of(shelf, name, &text) {
        FileKind::Task => RunSubject::Task(TaskText::of(text, name)),
        // Like a lesson from a link, it has no folder.
        FileKind::Lesson => {
            RunSubject::Code(pack_lesson(&text).map_err(|error| CliError::Share(error.to_string()))?)
        }
        FileKind::Save | FileKind::Lecture | FileKind::Unknown => {
            RunSubject::Loaded(Box::new(parse_piped(shelf, &text, name)?))
        }
        kind => return Ok(of_text(kind, name.to_owned(), text)?.expect("only a save has no meaning yet")),
    };
    Ok(ResolvedFileArgument::Subject(subject))
}

/// Returns the error of the reader of typed logs, if most words of the text are numbers that can be terms.
fn find_mistake_in_logs(text: &str) -> Option<String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let term_count = words.iter().filter(|word| word.parse::<u8>().is_ok()).count();
    if 2 * term_count <= words.len() {
        return None;
    }
    text.parse::<State>().err()
}

/// Returns the meaning of a text, or `None` if it depends on the place of its file.
fn of_text(kind: FileKind, file: String, text: String) -> Result<Option<ResolvedFileArgument>, CliError> {
    let (command, what) = match kind {
        FileKind::Save | FileKind::Task | FileKind::Lesson | FileKind::Lecture => return Ok(None),
        // The reader of saves names the line of the mistake.
        FileKind::Unknown
            if text.trim().is_empty() || Path::new(&file).extension() == Some("ron".as_ref()) =>
        {
            return Ok(None);
        }
        FileKind::Script => return Ok(Some(ResolvedFileArgument::Script(ScriptText::new(file, text)))),
        FileKind::Solution => return Ok(Some(ResolvedFileArgument::Solution(ScriptText::new(file, text)))),
        FileKind::Code => return Ok(Some(ResolvedFileArgument::Subject(RunSubject::Code(text)))),
        FileKind::Logs => {
            let state = text.parse().map_err(CliError::Usage)?;
            return Ok(Some(ResolvedFileArgument::Subject(RunSubject::Logs(state))));
        }
        FileKind::Experiment => ("experiment", "an experiment"),
        FileKind::History => ("check-history", "a history of clients"),
        FileKind::Trace => ("replay", "the trace of another implementation"),
        FileKind::Mapping => (
            "replay LOG --mapping",
            "a mapping for the log of another implementation",
        ),
        FileKind::Configuration => ("--config", "a configuration"),
        FileKind::Unknown => {
            let (name, word) = (neutralised(&file), neutralised(&shell_word(&file)));
            if let Some(mistake) = find_mistake_in_logs(&text) {
                return Err(CliError::Usage(format!(
                    "{name} seems to have typed logs. {mistake}"
                )));
            }
            return Err(CliError::Usage(format!(
                "{name} is no save, script, lecture or other file of raft-play. If it is the log of another \
                 implementation: raft-play replay {word}"
            )));
        }
    };
    Ok(Some(ResolvedFileArgument::Other(SuggestedCommand {
        file,
        command,
        what,
    })))
}

fn without_file(shelf: &Shelf, name: &str) -> Result<ResolvedFileArgument, CliError> {
    let task = find_included_task(name);
    let slides: Vec<&str> = lecture_names().collect();

    let subject = if let Some(task) = task {
        RunSubject::Task(task)
    } else if slides.contains(&name) || is_lesson_name(name) {
        RunSubject::Slides(name.to_owned())
    } else if is_code(name) {
        RunSubject::Code(name.to_owned())
    } else if name.contains(',') && !Path::new(name).exists() {
        // A lecture can be a list of scenes.
        RunSubject::Slides(name.to_owned())
    } else if experiment::shipped().any(|own| own == name) && check_known(shelf, name, &[]).is_err() {
        let found = of_text(FileKind::Experiment, name.to_owned(), String::new())?;
        return Ok(found.expect("an experiment has a reader"));
    } else {
        let mut others: Vec<&str> = homework::shipped_names().chain(slides).collect();
        others.retain(|_| !played_by(shelf).is_custom_machine());
        check_known(shelf, name, &others).map_err(|error| match error {
            SaveError::Unknown { hint, shipped, .. } if name.is_empty() => {
                CliError::Usage(format!("name the save to open.{hint} The scenes are {shipped}"))
            }
            error => error.into(),
        })?;
        RunSubject::Save(name.to_owned())
    };
    Ok(ResolvedFileArgument::Subject(subject))
}
