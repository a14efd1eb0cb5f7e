//! The deprecated interface through which the screen reads and writes files.

use std::path::PathBuf;

use raft_consensus::types::VirtualTime;
use raft_play_files::lecture::{Lecture, SpeakerNotes};
use raft_play_files::lesson::{CommandKind, Step};
use raft_play_files::save::{Fingerprint, Past, Save, SavedRun};
use raft_simulator::playground::Command;

use crate::cluster::progress::Watcher;
use crate::cluster::session::Recording;
use crate::export::animation::Shot;
use crate::state::action::Size;
use crate::state::assignment::Assignment;
use crate::state::overlay::TaskProgress;
use crate::state::view::{OpenRow, PaneInput};
use crate::store::error::FileError;
use crate::store::files::{self, Repeat};
use crate::store::host::{Overwrite, Refusal};

/// A store of saves, which also writes other files.
#[deprecated = "implement `Store`, and pass a `Desk` to `App::showing`"]
pub trait Library<W> {
    /// Returns the saves that can be opened.
    fn list(&self) -> Vec<OpenRow>;

    /// Describes the content of a save in a few lines. Returns nothing if the save is unreadable.
    fn preview(&self, _name: &str) -> Vec<String> {
        Vec::new()
    }

    /// Opens a save.
    ///
    /// # Errors
    ///
    /// Returns a message for the user that says what is wrong with the save.
    fn open(&mut self, name: &str) -> Result<Opened<W>, String>;

    /// Like [`open`](Self::open), but saving and sharing still apply to the current cluster.
    fn peek(&mut self, name: &str) -> Result<Opened<W>, String> {
        self.open(name)
    }

    /// Creates the cluster from which the opened save's history (its [`Past`]) starts.
    fn begin_past(&self, _past: &Past) -> Result<W, String> {
        Err("this library has no starts".to_owned())
    }

    /// Called when the opened cluster's history is rebuilt, or with `None` if it is discarded.
    fn adopt_past(&mut self, _past: Option<&Past>) {}

    /// Creates a new cluster of this size.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the cluster can't start.
    fn new_cluster(&mut self, _node_count: u64) -> Result<Opened<W>, String> {
        Err("This library has saved clusters only.".to_owned())
    }

    /// Writes a save and returns its full path.
    ///
    /// # Errors
    ///
    /// [`Refusal::Exists`] if the file exists and `overwrite` doesn't allow replacing it.
    fn save(&mut self, world: &mut W, name: &str, overwrite: Overwrite) -> Result<PathBuf, Refusal>;

    /// Writes the save named `last`, and replaces the previous one.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the save can't be written.
    fn save_last(&mut self, world: &mut W) -> Result<PathBuf, String>;

    /// Returns the message to print when the user quits, after
    /// [`save_last`](Self::save_last).
    fn farewell(&self) -> String {
        "To continue: raft-play --load last".to_owned()
    }

    /// Returns the current cluster as a save, or `None` if it can't be saved. Called before another
    /// cluster is opened.
    fn current(&mut self, _world: &mut W) -> Option<Save> {
        None
    }

    /// Writes the save named `previous`: the cluster that was on the screen before this one.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the save can't be written.
    fn save_previous(&mut self, _save: &Save) -> Result<(), String> {
        Err("This library has no save `previous`.".to_owned())
    }

    /// Like [`current`](Self::current), but includes the cluster's history.
    fn current_run(&mut self, world: &mut W) -> Option<SavedRun> {
        self.current(world).map(SavedRun::from)
    }

    /// Like [`save_previous`](Self::save_previous), but includes the cluster's history.
    fn keep_previous(&mut self, run: &SavedRun) -> Result<(), String> {
        self.save_previous(&run.save)
    }

    /// True if the current cluster can be saved as `last`.
    fn saves_last(&self) -> bool {
        false
    }

    /// True if there is a save named `last`.
    fn has_last(&self) -> bool {
        false
    }

    /// Like [`script`](Self::script), but a task's solution also records its final state.
    fn script_reaching(
        &mut self,
        name: &str,
        recording: Recording<'_>,
        _final_state: Fingerprint,
    ) -> Result<PathBuf, Refusal> {
        self.script(name, recording)
    }

    /// Returns a share code for the current state and its history, or `None` if they are too large.
    fn share_run(&mut self, _world: &mut W) -> Option<String> {
        None
    }

    /// Writes the recorded commands to a script, which can be run without a screen.
    ///
    /// # Errors
    ///
    /// [`Refusal::Exists`] if the file exists.
    fn script(&mut self, name: &str, recording: Recording<'_>) -> Result<PathBuf, Refusal>;

    /// Updates the user's progress: the solution of the current task, and the current note. Called
    /// before a save or a share code is created, because it contains them.
    fn update_progress(&mut self, _recording: Recording<'_>, _note_index: usize) {}

    /// Returns the run to repeat if the user continues a task. Returns it only once.
    fn take_run(&mut self) -> Option<Repeat> {
        None
    }

    /// Returns true if the user has answered a question of the current task.
    fn has_answers(&self) -> bool {
        false
    }

    /// Returns the time at which the current task ends, or `None` without a task.
    fn ends_at(&self) -> Option<VirtualTime> {
        None
    }

    /// Returns a share code for the run, which includes its initial state.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no code for this run.
    fn share(&mut self, _recording: Recording<'_>) -> Result<String, String> {
        Err("Sharing is not available here".to_owned())
    }

    /// Returns a share code for the current state, without the run that led to it.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no code for this state.
    fn share_state(&mut self, _world: &mut W) -> Result<String, String> {
        Err("Sharing is not available here".to_owned())
    }

    /// Sets the watcher that receives the progress of long operations, and can cancel them.
    fn watch(&mut self, _watcher: &Watcher) {}

    /// Writes a text to a file.
    ///
    /// # Errors
    ///
    /// [`Refusal::Exists`] if the file exists.
    fn write(&mut self, _name: &str, _text: &str) -> Result<PathBuf, Refusal> {
        Err(Refusal::Failed("Files can't be written here".to_owned()))
    }

    /// Writes a space-time diagram of the run between two times to a file.
    ///
    /// # Errors
    ///
    /// [`Refusal::Exists`] if the file exists.
    fn lamport(
        &mut self,
        _name: &str,
        _recording: Recording<'_>,
        _time_range: (VirtualTime, VirtualTime),
    ) -> Result<PathBuf, Refusal> {
        Err(Refusal::Failed("Files can't be written here".to_owned()))
    }

    /// Records a part of the run as an animated image or a terminal recording.
    ///
    /// # Errors
    ///
    /// [`Refusal::Exists`] if the file exists.
    fn record(&mut self, _name: &str, _recording: Recording<'_>, _shot: Shot) -> Result<PathBuf, Refusal> {
        Err(Refusal::Failed("Files can't be written here".to_owned()))
    }

    /// Returns the kinds of commands that the current task permits, or `None` if all are permitted.
    fn permitted(&self) -> Option<Vec<CommandKind>> {
        None
    }

    /// Checks that the current task permits this command, given the number of commands before it.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the command is not permitted.
    fn permits(&self, _command: &Command, _commands_before: usize) -> Result<(), String> {
        Ok(())
    }

    /// Describes the user's progress in the current task.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no current task.
    fn grade(&mut self, _recording: Recording<'_>) -> Result<TaskProgress, String> {
        Err("This is not a task. raft-play --task NAME starts one".to_owned())
    }

    /// Returns the current task with the user's progress, or `None` if there is no task.
    fn assignment(&mut self, _recording: Recording<'_>) -> Option<Assignment> {
        None
    }

    /// Begins the current task again, in the variant for this student.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no task, or if the name is invalid.
    fn open_for(&mut self, _student: &str) -> Result<Opened<W>, String> {
        Err("This is not a task, so it needs no name".to_owned())
    }

    /// Opens a cluster that has no file.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the cluster is invalid.
    fn open_state(&mut self, _save: Save) -> Result<Opened<W>, String> {
        Err("This library has saved clusters only.".to_owned())
    }

    /// Replaces the notes that the current cluster is saved with.
    fn replace_notes(&mut self, _notes: &[Step]) {}

    /// Returns the stored progress in the course, or `None` if there is none.
    fn course_progress(&self) -> Option<Result<String, String>> {
        None
    }

    /// Stores the progress in the course.
    ///
    /// # Errors
    ///
    /// Returns the reason if it can't be stored.
    fn keep_course_progress(&mut self, _text: &str) -> Result<(), String> {
        Ok(())
    }

    /// Saves the answer to a question of the current task. Questions are numbered from 1.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no such question.
    fn answer(&mut self, _question: usize, _text: &str) -> Result<String, String> {
        Err("This is not a task, so there are no questions".to_owned())
    }

    /// Returns the lecture in this file, or `None` if it is something else.
    fn lecture(&self, _name: &str) -> Option<Result<Lecture, String>> {
        None
    }

    /// Sends the speaker notes to the lecturer's second window.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the notes can't be passed on.
    fn inform_speaker(&mut self, _notes: &SpeakerNotes) -> Result<(), String> {
        Ok(())
    }

    /// Exports the screen to an image file. `size` is the size of the screen.
    ///
    /// # Errors
    ///
    /// [`Refusal::Exists`] if the file exists.
    fn export(&mut self, name: &str, input: &PaneInput<'_>, size: Size) -> Result<PathBuf, Refusal>;
}

/// An opened save.
#[derive(Debug)]
#[deprecated = "`App::showing` and `App::open` open clusters"]
pub struct Opened<W> {
    /// The cluster.
    pub world: W,
    /// The title of the save.
    pub title: Option<String>,
    /// The notes of the save.
    pub notes: Vec<Step>,
}

impl<W> From<files::OpenedCluster<W>> for Opened<W> {
    fn from(opened: files::OpenedCluster<W>) -> Self {
        Self {
            world: opened.world,
            title: opened.title,
            notes: opened.notes,
        }
    }
}

impl<W> From<Opened<W>> for files::OpenedCluster<W> {
    fn from(opened: Opened<W>) -> Self {
        Self {
            title: opened.title,
            notes: opened.notes,
            ..Self::from_world(opened.world)
        }
    }
}

impl From<FileError> for Refusal {
    fn from(error: FileError) -> Self {
        match error {
            FileError::Exists(path) => Self::Exists(path),
            other => Self::Failed(other.to_string()),
        }
    }
}
