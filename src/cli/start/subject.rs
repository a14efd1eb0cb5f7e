//! Finds out what a name on the command line means.
//!
//! Built-in names mean the same as after `open` on the screen. But only the command line detects
//! the [`FileKind`] of every file.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use raft_play_files::recording;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::script::SCRIPT_BYTES_MAX;
use raft_play_files::save::text::{STDIN, read_text, text_of};
use raft_play_files::save::{SaveError, SaveFolders, SavedRun, shipped_text};
use raft_play_files::teaching::homework;
use raft_play_files::teaching::homework::TaskText;
use raft_play_files::teaching::lecture::Lecture;
use raft_play_files::teaching::lookup::{
    Included, find_ambiguous_name_warning, find_included, is_included_lecture_or_task,
};
use raft_play_files::teaching::possible::State;
use raft_play_files::teaching::slides::{
    ParsedCommandScript, has_markdown_extension, lecture_names, pack_own_lecture,
};
use raft_server::storage::wal::{LogFileKind, SegmentNumber};
use raft_simulator::playground::is_data_dir;

use super::kind::{FileKind, contains_share_code, has_only_comments};
use super::script::ScriptText;
use super::slides::with_compile_host;
use crate::error::CliError;
use crate::experiment;
use crate::words::quote_for_shell;

/// What a run starts from.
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
    /// A Markdown lecture or a list of scenes, by its name.
    Slides(String),
    /// A share code.
    Code(String),
    /// A recording of real servers.
    Recording(PathBuf),
}

/// What the argument `FILE` or the value of `--load` refers to.
pub(super) enum ResolvedFileArgument {
    Subject(RunSubject),
    Script(ScriptText),
    /// A script that names its task.
    Solution(ScriptText),
    /// A file that can't start a run, because it belongs to another command.
    OtherCommand(SuggestedCommand),
}

/// The command that reads a file which can't start a run.
#[derive(Clone, Debug)]
pub(crate) struct SuggestedCommand {
    pub(crate) file: String,
    /// The subcommand or the option that comes before the file.
    pub(crate) command: &'static str,
    /// The kind of the file with its article, e.g. `an experiment`.
    description: &'static str,
    /// The content of a server's log that came through a pipe, which can be read only once.
    #[cfg_attr(
        not(feature = "tui"),
        expect(dead_code, reason = "only the screen's crate can print a log")
    )]
    pub(crate) piped_log: Option<Vec<u8>>,
}

impl SuggestedCommand {
    /// The `command` for a server's log, which needs no subcommand.
    pub(crate) const PRINT_LOG: &str = "";
    /// The `command` for a data folder.
    pub(crate) const OPEN_FOLDER: &str = "--data-dir";

    /// Returns the paths of the files `wal-*.log` in a server's folder, oldest first.
    pub(crate) fn list_log_segments(folder: &Path) -> io::Result<Vec<PathBuf>> {
        let mut segments = Vec::new();
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            if SegmentNumber::from_file_name(&entry.file_name().to_string_lossy()).is_some() {
                segments.push(entry.path());
            }
        }
        segments.sort();
        Ok(segments)
    }
}

impl From<SuggestedCommand> for CliError {
    /// Returns e.g. `a.ron is an experiment. This command reads it: raft-play experiment a.ron`.
    fn from(suggestion: SuggestedCommand) -> Self {
        let name = neutralised(&suggestion.file);
        let quoted_name = neutralised(&quote_for_shell(&suggestion.file));
        let arguments = format!("{} {quoted_name}", suggestion.command);
        Self::Usage(format!(
            "{name} is {}. This command reads it: raft-play {}",
            suggestion.description,
            arguments.trim_start()
        ))
    }
}

/// Finds out what `name` refers to. It can be a path, `-`, a share code, or the name of a save or
/// of something included, such as `figure-8`.
pub(super) fn resolve_file_argument(
    save_folders: &SaveFolders,
    name: &str,
) -> Result<ResolvedFileArgument, CliError> {
    let typed_path = Path::new(name);
    let is_pipe = name == STDIN || (typed_path.exists() && !typed_path.is_file() && !typed_path.is_dir());
    if is_pipe {
        return resolve_piped_input(save_folders, name);
    }

    if let Some(resolved) = resolve_log_file(name)? {
        return Ok(resolved);
    }

    let save_folders_path = match save_folders.file_of(name) {
        Some(path) if !is_included_lecture_or_task(save_folders, name) => path,
        _ => return resolve_name_without_file(save_folders, name),
    };

    // Prefer the path as the user typed it, because messages repeat it.
    let is_same_file = typed_path.canonicalize().ok() == save_folders_path.canonicalize().ok();
    let path = if is_same_file {
        typed_path
    } else {
        &save_folders_path
    };
    if recording::is_recording(path) {
        return Ok(ResolvedFileArgument::Subject(RunSubject::Recording(
            path.to_owned(),
        )));
    }

    // Treat an unreadable file as a save. Only a save can exceed this size limit, and its loader
    // explains any other error.
    let as_save = ResolvedFileArgument::Subject(RunSubject::Save(name.to_owned()));
    let Ok(text) = read_text(path, SCRIPT_BYTES_MAX) else {
        return Ok(as_save);
    };

    let file = path.display().to_string();
    match FileKind::detect(save_folders, &file, &text) {
        // A solution often has the name of its task, and must not hide that task.
        FileKind::Solution if TaskText::included(name).is_some() => {
            resolve_name_without_file(save_folders, name)
        }
        FileKind::Task => {
            let task = TaskText::named(&file)?;
            Ok(ResolvedFileArgument::Subject(RunSubject::Task(task)))
        }
        FileKind::Markdown | FileKind::SceneList => {
            Ok(ResolvedFileArgument::Subject(RunSubject::Slides(file)))
        }
        kind => Ok(resolve_file_contents(save_folders, kind, file, text)?.unwrap_or(as_save)),
    }
}

/// Recognises a file of a server's log. Returns `None` for any other name.
fn resolve_log_file(name: &str) -> Result<Option<ResolvedFileArgument>, CliError> {
    let path = Path::new(name);
    let mut prefix = Vec::new();
    let prefix_result =
        File::open(path).and_then(|file| file.take(LogFileKind::PREFIX_BYTES).read_to_end(&mut prefix));
    if prefix_result.is_err() {
        return Ok(None);
    }

    resolve_log_bytes(name, &prefix)
}

/// Like [`resolve_log_file`], for a file that begins with `prefix`.
fn resolve_log_bytes(name: &str, prefix: &[u8]) -> Result<Option<ResolvedFileArgument>, CliError> {
    let file_name = Path::new(name).file_name().unwrap_or_default().to_string_lossy();
    match LogFileKind::detect(&file_name, prefix) {
        Some(LogFileKind::Segment) => Ok(Some(suggest(
            name.to_owned(),
            SuggestedCommand::PRINT_LOG,
            "a server's log",
        ))),
        Some(LogFileKind::Other) => Err(CliError::Usage(format!(
            "{} belongs to a server's log, but has no records. They are in the files wal-*.log next to it",
            neutralised(name)
        ))),
        None => Ok(None),
    }
}

/// Resolves the name of a folder that is neither a save nor a scene.
fn resolve_folder(name: &str) -> Result<ResolvedFileArgument, CliError> {
    if is_data_dir(Path::new(name)) {
        return Ok(suggest(
            name.to_owned(),
            SuggestedCommand::OPEN_FOLDER,
            "a data folder",
        ));
    }
    if SuggestedCommand::list_log_segments(Path::new(name)).is_ok_and(|segments| !segments.is_empty()) {
        return Ok(suggest(
            name.to_owned(),
            SuggestedCommand::PRINT_LOG,
            "a server's log",
        ));
    }
    Err(CliError::Usage(format!(
        "{} is a folder without a cluster.ron or a server's log. Name a file, the data folder of a cluster, or \
         the folder of one of its servers",
        neutralised(name)
    )))
}

/// Returns the result for a file that `raft-play COMMAND FILE` reads.
fn suggest(file: String, command: &'static str, description: &'static str) -> ResolvedFileArgument {
    ResolvedFileArgument::OtherCommand(SuggestedCommand {
        file,
        command,
        description,
        piped_log: None,
    })
}

/// Returns a warning if `name` may not open what the user expects.
pub(super) fn warning_about_ambiguous_name(
    save_folders: &SaveFolders,
    name: &str,
    resolved: &ResolvedFileArgument,
) -> Option<String> {
    let is_included_task = matches!(resolved, ResolvedFileArgument::Subject(RunSubject::Task(task)) if task.own_text().is_none());

    // If the included task opens although a nearby file has its name, that file is a solution, and
    // hides nothing.
    if is_included_task && !is_included_lecture_or_task(save_folders, name) {
        return None;
    }
    find_ambiguous_name_warning(save_folders, name)
}

/// Returns a warning if `--lecture` names a file with a list of scenes that hides an included lecture.
pub(super) fn warning_about_lecture(save_folders: &SaveFolders, name: &str) -> Option<String> {
    // A pipe never gets a warning, so this returns before `Lecture::for_file` could consume it.
    let warning = find_ambiguous_name_warning(save_folders, name)?;

    let is_scene_list = Lecture::in_file(name).is_some();
    is_scene_list.then_some(warning)
}

/// Reads standard input or a named pipe. It can be read only once, so the result holds its
/// contents.
fn resolve_piped_input(save_folders: &SaveFolders, name: &str) -> Result<ResolvedFileArgument, CliError> {
    let bytes = save_folders.read_piped_bytes(name)?;
    if let Some(ResolvedFileArgument::OtherCommand(log)) = resolve_log_bytes(name, &bytes)? {
        return Ok(ResolvedFileArgument::OtherCommand(SuggestedCommand {
            piped_log: Some(bytes),
            ..log
        }));
    }
    let text = text_of(&bytes).map_err(|source| SaveError::Text {
        path: name.into(),
        source,
    })?;

    let subject = match FileKind::detect(save_folders, name, &text) {
        FileKind::Task => RunSubject::Task(TaskText::of(text, name)),
        // A piped lecture has no folder, so it is treated like a lecture from a link.
        FileKind::Markdown => {
            let code = pack_own_lecture(&text).map_err(|error| CliError::Share(error.to_string()))?;
            RunSubject::Code(code)
        }
        FileKind::Unknown if has_only_comments(&text) => return Err(empty_file_error(name)),
        FileKind::Save | FileKind::SceneList | FileKind::Unknown => {
            RunSubject::Loaded(Box::new(save_folders.parse_piped_save(&text, name)?))
        }
        kind => {
            let resolved = resolve_file_contents(save_folders, kind, name.to_owned(), text)?;
            return Ok(resolved.expect("only a save has no meaning yet"));
        }
    };
    Ok(ResolvedFileArgument::Subject(subject))
}

/// Returns the parse error if `text` looks like typed logs, because most of its words can be terms.
fn parse_error_if_log_like(text: &str) -> Option<String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let term_count = words.iter().filter(|word| word.parse::<u8>().is_ok()).count();
    let is_mostly_terms = 2 * term_count > words.len();
    if !is_mostly_terms {
        return None;
    }

    text.parse::<State>().err()
}

/// Resolves the kinds of files that mean the same on disk and in a pipe. Returns `None` for the
/// others, which the caller must load.
fn resolve_file_contents(
    save_folders: &SaveFolders,
    kind: FileKind,
    file: String,
    text: String,
) -> Result<Option<ResolvedFileArgument>, CliError> {
    let resolved = match kind {
        FileKind::Save | FileKind::Task | FileKind::Markdown | FileKind::SceneList => return Ok(None),
        FileKind::Script => ResolvedFileArgument::Script(ScriptText::new(file, text)),
        FileKind::Solution => ResolvedFileArgument::Solution(ScriptText::new(file, text)),
        FileKind::Code => ResolvedFileArgument::Subject(RunSubject::Code(text)),
        FileKind::Logs => {
            let state = text.parse().map_err(CliError::Usage)?;
            ResolvedFileArgument::Subject(RunSubject::Logs(state))
        }
        FileKind::Experiment => suggest(file, "experiment", "an experiment"),
        FileKind::History => suggest(file, "check-history", "a history of clients"),
        FileKind::Trace => suggest(file, "replay", "the trace of another implementation"),
        FileKind::Mapping => suggest(
            file,
            "replay LOG --mapping",
            "a mapping for the log of another implementation",
        ),
        FileKind::Configuration => suggest(file, "--config", "a configuration"),
        FileKind::Unknown => {
            if has_only_comments(&text) {
                return Err(empty_file_error(&file));
            }

            // Leave a broken save to its parser, which names the line of the mistake.
            let has_ron_extension = Path::new(&file).extension() == Some("ron".as_ref());
            if has_ron_extension {
                return Ok(None);
            }
            return Err(unknown_file_error(save_folders, &file, &text));
        }
    };
    Ok(Some(resolved))
}

/// Returns the error for a file without content, which may be meant as a script or as a save.
fn empty_file_error(file: &str) -> CliError {
    CliError::Usage(format!(
        "{} has no command and no cluster. A script has one command in each line, as in: write x=1",
        neutralised(file)
    ))
}

/// Returns the error for a file of no known kind, with a guess at what the user meant.
fn unknown_file_error(save_folders: &SaveFolders, file: &str, text: &str) -> CliError {
    let name = neutralised(file);
    if let Some(mistake) = parse_error_if_log_like(text) {
        return CliError::Usage(format!("{name} seems to have typed logs. {mistake}"));
    }

    // A single line is more likely a mistyped command than a log.
    if text.trim().lines().count() == 1
        && let Ok(mistake) = with_compile_host(save_folders, file, |host| {
            ParsedCommandScript::find_syntax_mistake(text, host)
        })
    {
        let problem = match mistake {
            Some(mistake) => mistake.to_string(),
            None => "This command needs the screen, or the prompt: raft-play --repl".to_owned(),
        };
        return CliError::Usage(format!("{name} is not a save or a script. {problem}"));
    }

    let quoted_name = neutralised(&quote_for_shell(file));
    CliError::Usage(format!(
        "{name} is not a save, script, lecture or other file of raft-play. If it is the log of another \
         implementation: raft-play replay {quoted_name}"
    ))
}

/// Resolves a name without reading a file: something included, a share code, or a list of scenes.
/// Any other name is taken for a save.
fn resolve_name_without_file(
    save_folders: &SaveFolders,
    name: &str,
) -> Result<ResolvedFileArgument, CliError> {
    let subject = match find_included(name) {
        Some(Included::Task(task)) => RunSubject::Task(task),
        Some(Included::Markdown | Included::SceneList) => RunSubject::Slides(name.to_owned()),
        None if Path::new(name).is_dir()
            && shipped_text(name).is_none()
            && !names_only_an_experiment(save_folders, name) =>
        {
            return resolve_folder(name);
        }
        None if has_markdown_extension(name) => RunSubject::Slides(name.to_owned()),
        None if contains_share_code(name) => RunSubject::Code(name.to_owned()),
        // A lecture can be a list of scenes.
        None if name.contains(',') && !Path::new(name).exists() => RunSubject::Slides(name.to_owned()),
        None if names_only_an_experiment(save_folders, name) => {
            let resolved =
                resolve_file_contents(save_folders, FileKind::Experiment, name.to_owned(), String::new())?;
            return Ok(resolved.expect("an experiment has a reader"));
        }
        None => {
            require_existing_save(save_folders, name)?;
            RunSubject::Save(name.to_owned())
        }
    };
    Ok(ResolvedFileArgument::Subject(subject))
}

/// Returns true if an included experiment has this name, and no save or scene has it.
fn names_only_an_experiment(save_folders: &SaveFolders, name: &str) -> bool {
    let is_experiment = experiment::shipped().any(|experiment| experiment == name);
    is_experiment && save_folders.check_name_is_known(name, &[]).is_err()
}

/// Fails if `name` is not a path, and no save or scene has it. The error suggests similar names.
fn require_existing_save(save_folders: &SaveFolders, name: &str) -> Result<(), CliError> {
    // A custom state machine can't open tasks or lectures, so they are not suggested for it.
    let other_names: Vec<&str> = if save_folders.machine_vtable().is_custom_machine() {
        Vec::new()
    } else {
        homework::shipped_names().chain(lecture_names()).collect()
    };

    save_folders
        .check_name_is_known(name, &other_names)
        .map_err(|error| match error {
            // `--load` without a value gives an empty name.
            SaveError::Unknown { hint, shipped, .. } if name.is_empty() => {
                CliError::Usage(format!("name the save to open.{hint} The scenes are {shipped}"))
            }
            error => error.into(),
        })
}
