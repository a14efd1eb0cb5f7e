//! The application's only interface to files: [`SaveFiles`], [`TaskFiles`] and [`ExportFiles`].
//!
//! `SimulatedFiles` implements all methods, for simulated clusters. The defaults are for real clusters, which
//! have no tasks, no past and no automatic saves.
//!
//! A save is more than a cluster. Before saving, the application attaches the commands so far to the
//! cluster, as its [`Past`]. It passes the state of the screen as a [`Pose`].

use std::path::PathBuf;

use raft_consensus::Rule;
use raft_consensus::types::VirtualTime;
use raft_play_files::language::LineReading;
use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::lesson::{CommandKind, SceneNote};
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::past::Pose;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Fingerprint, Overwrite, Past, Save, SavedRun};
use raft_play_files::teaching::homework::TaskText;
use raft_play_files::teaching::homework::permit::AttemptedCommands;
use raft_play_files::teaching::lecture::{Lecture, SpeakerNotes};
use raft_play_files::teaching::slides::{AuthorFinding, CompiledLecture, ExportedLecture};
use raft_simulator::playground::{MachineVtable, TimedCommand};

use super::error::{FileError, TaskActionError, UnsupportedError};
use crate::cluster::backend::ClusterBackend;
use crate::cluster::progress::Watcher;
use crate::cluster::session::Recording;
use crate::cluster::simulated::NarratedWorld;
use crate::describe::command_prefix::CommandPrefix;
use crate::export::animation::Shot;
use crate::state::assignment::Assignment;
use crate::state::opening::Opening;
use crate::state::overlay::TaskProgress;
use crate::state::slide::ShownSlide;
use crate::state::view::OpenRow;

/// All files of a screen that shows clusters of the type `W`.
pub(crate) trait ScreenFiles: SaveFiles + TaskFiles + ExportFiles {}

impl<F: SaveFiles + TaskFiles + ExportFiles> ScreenFiles for F {}

/// Opens clusters, and saves the user's work. Remembers where the current cluster came from.
pub(crate) trait SaveFiles {
    /// Returns the state machine that the saves belong to.
    fn state_machine_vtable(&self) -> &'static MachineVtable {
        MachineVtable::key_value()
    }

    /// Returns the saves that can be opened.
    fn list_saves(&self) -> Vec<OpenRow> {
        Vec::new()
    }

    /// Describes a save in a few lines, or says why it can't be read.
    fn preview_save(&self, _name: &str) -> Vec<String> {
        Vec::new()
    }

    /// Opens a cluster, which becomes the current one. After a failure, the current one stays.
    fn open_cluster(&mut self, source: ClusterSource) -> Result<OpenedCluster, FileError>;

    /// Opens a save without making it the current cluster, which is the one that is saved and shared.
    fn peek_save(&mut self, name: &str) -> Result<OpenedCluster, FileError> {
        Err(UnsupportedError::OpeningOverRealCluster(name.to_owned()).into())
    }

    /// Creates the cluster from which `past`, the saved history of the current cluster, is replayed.
    fn create_cluster_at_start_of_past(&self, _past: &Past) -> Result<NarratedWorld, FileError> {
        Err(UnsupportedError::OnlySaves.into())
    }

    /// Makes the start of `past` the start of the current run. Must be called once the past has been
    /// recovered, or with `None` if the recovery is abandoned.
    fn adopt_past(&mut self, _past: Option<&Past>) {}

    /// Replaces the notes that the current cluster is saved with.
    fn replace_notes(&mut self, _notes: &[SceneNote]) {}

    /// Updates the solution of the current task, and the index of the current note. Must be called
    /// before a save or a share code is made, because both contain them.
    fn update_progress(&mut self, _recording: Recording<'_>, _note: usize) {}

    /// Returns the cluster with its attached past, or `None` if it can't be saved.
    fn capture_run(&mut self, _world: &mut ClusterBackend) -> Option<SavedRun> {
        None
    }

    /// Writes a save that the user has named.
    fn write_named_save(
        &mut self,
        world: &mut ClusterBackend,
        pose: Pose,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, FileError>;

    /// If `name` opens a save of the user, returns its name and the hash of its current state.
    fn find_user_save(&self, _name: &str) -> Option<UserNamedSave> {
        None
    }

    /// True if the current cluster can be saved as `last`.
    fn can_save_last(&self) -> bool {
        false
    }

    /// True if there is a save named `last`.
    fn has_last_save(&self) -> bool {
        false
    }

    /// Replaces the save named `last`. Only a screen without [`Slots`](super::history::Slots) needs this.
    fn save_last(&mut self, world: &mut ClusterBackend, pose: Pose) -> Result<PathBuf, FileError>;

    /// Writes the save named `previous`. Only a screen without [`Slots`](super::history::Slots) needs this.
    fn save_previous(&mut self, _run: &SavedRun) -> Result<(), FileError> {
        Err(UnsupportedError::Writing.into())
    }

    /// Returns the message to print when the user quits, e.g. `To continue: raft-play --load last`.
    fn farewell_message(&self) -> String;

    /// Returns what to open if `name` means an included task, an included lecture, or a file with
    /// typed logs.
    fn resolve_name(&self, _name: &str) -> Option<Opening> {
        None
    }

    /// Returns a warning if `name` opens a file in another folder, or hides something of the same name.
    fn warning_about_name(&self, _name: &str) -> Option<String> {
        None
    }

    /// Returns a warning for each scene of a lecture whose file is in another folder, or hides
    /// something of the same name.
    fn check_scene_files(&self, _lecture: &Lecture) -> Vec<AuthorFinding> {
        Vec::new()
    }

    /// Returns the lecture in this file, or `None` if it is something else.
    fn load_lecture(&self, _name: &str) -> Option<Result<Lecture, FileError>> {
        None
    }

    /// Returns the Markdown lecture with this name, or `None` if the name means something else.
    fn load_markdown_text(&self, _name: &str) -> Option<Result<String, FileError>> {
        None
    }

    /// Compiles the text of a Markdown file. By default, the lecture can open only included scenes.
    fn compile_markdown(&self, _name: &str, text: &str) -> CompiledLecture {
        super::markdown::compile_shared_lecture(text, LineReading::Current)
    }

    /// If `without --save` wrote the save `name`, returns the rule whose story it tells.
    fn find_story_rule(&self, _name: &str) -> Option<Rule> {
        None
    }

    /// Sets the watcher that receives the progress of long operations, and can cancel them.
    fn set_watcher(&mut self, _watcher: &Watcher) {}
}

/// The task that the user is solving, and the progress in the course.
pub(crate) trait TaskFiles {
    /// Returns the time at which the current task ends, or `None` without a task.
    fn task_end_time(&self) -> Option<VirtualTime> {
        None
    }

    /// True if the current task has a teacher's answers, so that a share code has only its handout.
    fn has_private_answers(&self) -> bool {
        false
    }

    /// Takes the run that must be replayed when the user continues a task. Later calls return `None`.
    fn take_run_to_repeat(&mut self) -> Option<Repeat> {
        None
    }

    /// Returns the kinds of commands that are permitted, or `None` if all are.
    fn permitted_command_kinds(&self) -> Option<Vec<CommandKind>> {
        None
    }

    /// Checks that the current task permits the commands of a typed line, after the user has already
    /// given `used_count` commands.
    fn check_commands_permitted(
        &self,
        _attempt: AttemptedCommands<'_>,
        _used_count: usize,
    ) -> Result<(), FileError> {
        Ok(())
    }

    /// Grades the run, and returns the content of the task's panel, or `None` without a task.
    fn grade_for_task_panel(&mut self, _recording: Recording<'_>) -> Option<Assignment> {
        None
    }

    /// Grades the run, because the user has asked for that.
    fn grade_run(
        &mut self,
        _recording: Recording<'_>,
        _colon: CommandPrefix,
    ) -> Result<TaskProgress, FileError> {
        Err(TaskActionError::NothingToGrade.into())
    }

    /// Stores the answer to a question, and returns a confirmation. Questions are numbered from 1.
    fn store_answer(&mut self, _question: usize, _text: &str) -> Result<String, FileError> {
        Err(TaskActionError::NothingToAnswer.into())
    }

    /// Returns the progress in the course, or `None` if nothing is stored.
    fn load_course_progress(&self) -> Option<Result<String, FileError>> {
        None
    }

    /// Stores the progress in the course.
    fn save_course_progress(&mut self, _text: &str) -> Result<(), FileError> {
        Ok(())
    }
}

/// Exports a run as a share code or as a file. A method that writes a file returns its path.
pub(crate) trait ExportFiles {
    /// Returns a share code for the cluster and its attached past, or `None` if they are too large.
    fn share_run(&mut self, _world: &mut ClusterBackend, _pose: Pose) -> Option<String> {
        None
    }

    /// Returns a share code for the start of the run and its commands.
    fn share_commands(&mut self, recording: Recording<'_>) -> Result<String, FileError>;

    /// Returns a share code for the current state, without the run that led to it.
    fn share_state(&mut self, world: &mut ClusterBackend) -> Result<String, FileError>;

    /// Writes the commands to a script. The solution of a task also records the `state` it has reached.
    fn write_script(
        &mut self,
        name: &str,
        recording: Recording<'_>,
        state: Option<Fingerprint>,
    ) -> Result<WrittenOutput, FileError>;

    /// Writes a new text file.
    fn write_text(&mut self, _name: &str, _text: &str) -> Result<PathBuf, FileError> {
        Err(UnsupportedError::Writing.into())
    }

    /// Writes a Markdown lecture, and the save that it starts from.
    fn write_lecture(
        &mut self,
        _name: &str,
        _exported: &ExportedLecture,
        _overwrite: Overwrite,
    ) -> Result<WrittenOutput, FileError> {
        Err(UnsupportedError::OnlySaves.into())
    }

    /// Writes a picture of the screen.
    fn write_screenshot(&mut self, name: &str, screenshot: &Screenshot<'_>) -> Result<PathBuf, FileError>;

    /// Writes a space-time diagram of the run between two times.
    fn write_diagram(
        &mut self,
        _name: &str,
        _run: RunToReplay<'_>,
        _time_range: (VirtualTime, VirtualTime),
    ) -> Result<PathBuf, FileError> {
        Err(UnsupportedError::Writing.into())
    }

    /// Records a part of the run as an animated image or a terminal recording.
    fn write_animation(
        &mut self,
        _name: &str,
        _run: RunToReplay<'_>,
        _shot: Shot,
    ) -> Result<PathBuf, FileError> {
        Err(UnsupportedError::Writing.into())
    }

    /// Shows the speaker notes of a lecture in another window.
    fn send_speaker_notes(&mut self, _notes: &SpeakerNotes) -> Result<(), FileError> {
        Ok(())
    }
}

/// A save that the user has named.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UserNamedSave {
    /// Saving under this name replaces it.
    pub(crate) name: String,
    /// A hash that changes with the save. `None` if the user must always confirm replacing it.
    pub(crate) stamp: Option<u128>,
}

/// The origin of a cluster.
pub(crate) enum ClusterSource {
    /// A new cluster. Without a seed, it gets a random one.
    New { nodes: u64, seed: Option<u64> },
    /// The start of a share code.
    Start(Begun),
    /// A row of the list of saves, or a file with a save or a task.
    Name(String),
    /// A run that has no file.
    Run(Box<SavedRun>),
    /// A task, in the variant of the current student.
    Task(TaskText),
    /// The current task again, in the variant of this student.
    Student(String),
}

impl ClusterSource {
    /// Creates a source for a saved state without a past. `labels` are those of its typed logs.
    pub(crate) fn from_state(save: Save, labels: Option<LogTableLabels>) -> Self {
        Self::Run(Box::new(SavedRun::from(save).with_labels(labels)))
    }
}

/// An opened cluster.
pub(crate) struct OpenedCluster {
    pub(crate) world: NarratedWorld,
    pub(crate) title: Option<String>,
    pub(crate) notes: Vec<SceneNote>,
    /// The state of the screen when it was saved. Only a save with a past has this.
    pub(crate) pose: Option<Pose>,
}

impl OpenedCluster {
    /// Returns a cluster without a title or notes.
    pub(crate) const fn from_world(world: NarratedWorld) -> Self {
        Self {
            world,
            title: None,
            notes: Vec::new(),
            pose: None,
        }
    }
}

/// The current run, for a picture that is drawn by playing it again from its start.
#[derive(Clone, Copy)]
pub(crate) struct RunToReplay<'a> {
    pub(crate) recording: Recording<'a>,
    pub(crate) labels: Option<&'a LogTableLabels>,
    /// The slide of a lecture.
    pub(crate) slide: Option<&'a ShownSlide>,
}

/// A picture of the screen.
pub(crate) struct Screenshot<'a> {
    pub(crate) svg: &'a str,
    /// True if the host converts the SVG to a PNG file. Only a browser can.
    pub(crate) becomes_png: bool,
}

/// A recorded run that must be repeated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Repeat {
    /// The commands, in order of time.
    pub commands: Vec<TimedCommand>,
    /// The time at which the run ended.
    pub until: VirtualTime,
    /// The number of events that had been executed at that time.
    pub events: u32,
    /// The time to go back to after that. `None` stays at the end.
    pub back_to: Option<VirtualTime>,
}
