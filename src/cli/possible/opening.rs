//! Opens the file that a question is about, in the same way as `run`.

use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::share::Code;
use raft_play_files::save::{SaveFolders, SavedRun, shipped};
use raft_play_files::teaching::lookup::{find_ambiguous_save_warning, is_included_lecture_or_task};
use raft_play_files::teaching::possible::State;
use raft_play_files::teaching::slides::lecture_names;

use crate::cli::print_warning;
use crate::cli::start::{RunStartSpec, RunSubject, StartArgs};
use crate::error::CliError;
use crate::words::quote_for_shell;

/// The cluster that a question is about.
pub(super) enum PossibilityQueryCluster {
    Logs(State),
    Saved(Box<SavedRun>),
}

/// Opens a save, a scene, a share code or a file with typed logs.
pub(super) fn load_save_or_typed_logs(
    save_folders: &SaveFolders,
    name: &str,
) -> Result<PossibilityQueryCluster, CliError> {
    let load_save = |name: &str| {
        Ok(PossibilityQueryCluster::Saved(Box::new(
            save_folders.load_run(name)?,
        )))
    };

    // Questions are never about lectures or tasks. So if a save has the name of a built-in one, the
    // user means the save.
    let has_file = save_folders.file_of(name).is_some();
    if has_file && is_included_lecture_or_task(save_folders, name) {
        if let Some(warning) = find_ambiguous_save_warning(save_folders, name) {
            print_warning(&warning);
        }
        return load_save(name);
    }

    // Detect the kind of the file. It must describe a state, and not commands that lead to one.
    let start_args = StartArgs {
        file: Some(name),
        prefers_logs: true,
        ..StartArgs::default()
    };
    let start = RunStartSpec::from_args(save_folders, start_args)??;
    if !start.is_subject_unmodified() {
        return Err(unplayed_run_error(name));
    }

    match start.subject {
        RunSubject::Logs(state) => Ok(PossibilityQueryCluster::Logs(state)),
        RunSubject::Save(name) => load_save(&name),
        RunSubject::Scene(name) => {
            let scene = shipped(&name).expect("the reader of the script has found it")?;
            Ok(PossibilityQueryCluster::Saved(Box::new(scene.into())))
        }
        RunSubject::Loaded(run) => Ok(PossibilityQueryCluster::Saved(run)),
        RunSubject::Code(code) => match Code::parse(&code) {
            Ok(Code::Run(run)) => Ok(PossibilityQueryCluster::Saved(run)),
            Ok(_) | Err(_) => Err(unplayed_run_error(name)),
        },
        RunSubject::Task(_) => Err(task_refusal_error(name)),
        // Any name with a comma counts as a lecture, because it could be a list of scenes. If no
        // such lecture exists, loading the name as a save reports that it is missing.
        RunSubject::Slides(_) if !has_file && lecture_names().all(|lecture| lecture != name) => {
            load_save(name)
        }
        RunSubject::Slides(_) => Err(CliError::Usage(format!(
            "{} is read as a lecture, but a question needs a save or typed logs. Put the logs into a file that \
             ends in .txt, or `:save` the slide that you want to ask about",
            neutralised(name)
        ))),
        RunSubject::New => Err(unplayed_run_error(name)),
        RunSubject::Recording(_) => Err(CliError::Usage(format!(
            "{} is a recording of real servers. Type the logs that you want to ask about after --logs",
            neutralised(name)
        ))),
    }
}

/// Returns the error for a question about a task, which students must solve unaided.
pub(super) fn task_refusal_error(name: &str) -> CliError {
    let name = neutralised(name);
    CliError::Usage(format!("{name} is a task. Its answers are for you to find"))
}

/// Returns the error for a file that must be played before it has a state to ask about.
fn unplayed_run_error(name: &str) -> CliError {
    let quoted_name = neutralised(&quote_for_shell(name));
    CliError::Usage(format!(
        "a question needs a save or typed logs. Save the end of this run, and ask about that file: \
         raft-play run {quoted_name} --save FILE.ron"
    ))
}
