//! The deprecated API of [`Desk`].

use std::collections::BTreeMap;
use std::path::PathBuf;

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::AttemptedCommands;
use raft_play_files::lecture::{Lecture, SpeakerNotes};
use raft_play_files::lesson::{CommandKind, Step};
use raft_play_files::save::past::Pose;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Fingerprint, Past, Save, SavedRun};
use raft_server::machine::KeyValue;
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{Command, HostKind};

use super::library::{Library, Opened};
use super::pictures::export_screenshot;
use crate::cluster::progress::Watcher;
use crate::cluster::session::Recording;
use crate::cluster::simulated::NarratedWorld;
use crate::describe::command_prefix::CommandPrefix;
use crate::export::animation::Shot;
use crate::state::action::Size;
use crate::state::assignment::Assignment;
use crate::state::overlay::TaskProgress;
use crate::state::view::{OpenRow, PaneInput};
use crate::store::begin::{create_cluster_at_start, format_headless_command};
use crate::store::error::FileError;
use crate::store::files::{self, ClusterSource, ExportFiles, Repeat, RunToReplay, SaveFiles, TaskFiles};
use crate::store::host::{Overwrite, Refusal, Store};
use crate::store::simulated::{Desk, Homework};

type Cluster = NarratedWorld<KeyValue>;

/// Starts a run again from its starting point.
///
/// # Errors
///
/// Returns a message for the user if the cluster can't start, or if there is no such save.
#[deprecated = "use `App::showing`"]
pub fn begin(begun: &Begun, host: HostKind) -> Result<Opened<NarratedWorld<KeyValue>>, String> {
    let opened = create_cluster_at_start(MachineVtable::key_value(), begun, BTreeMap::new(), host);
    to_released_result(opened)
}

/// Returns the command that runs the same cluster from its beginning without a screen.
#[deprecated = "`App::showing` fills in `Desk::headless`"]
pub fn headless(begun: &Begun) -> String {
    format_headless_command(MachineVtable::key_value(), begun)
}

/// Converts the result of opening a cluster to the types of the deprecated API.
fn to_released_result(
    opened: Result<files::OpenedCluster<Cluster>, FileError>,
) -> Result<Opened<Cluster>, String> {
    opened.map(Opened::from).map_err(String::from)
}

/// Wraps a recording for an export, without labels and without a lecture slide.
const fn unlabelled_replay(recording: Recording<'_>) -> RunToReplay<'_> {
    RunToReplay {
        recording,
        labels: None,
        slide: None,
    }
}

impl<S: Store> Desk<S> {
    /// Opens a save that was loaded by this name. If it is a task, the user continues it.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the save can't be opened.
    #[deprecated = "use `App::open`"]
    pub fn open_save(&mut self, save: Save, name: &str) -> Result<Opened<NarratedWorld<KeyValue>>, String> {
        self.open_run(save.into(), name)
    }

    /// Opens a run that was loaded by this name. The screen rebuilds its history. If it is a task,
    /// the user continues it.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the run can't be opened.
    #[deprecated = "use `App::open`"]
    pub fn open_run(&mut self, run: SavedRun, name: &str) -> Result<Opened<NarratedWorld<KeyValue>>, String> {
        to_released_result(self.open_saved_run(run, name))
    }
}

impl<S: Store> Library<NarratedWorld<KeyValue>> for Desk<S> {
    fn list(&self) -> Vec<OpenRow> {
        SaveFiles::<Cluster>::list_saves(self)
    }

    fn preview(&self, name: &str) -> Vec<String> {
        SaveFiles::<Cluster>::preview_save(self, name)
    }

    fn open(&mut self, name: &str) -> Result<Opened<Cluster>, String> {
        to_released_result(SaveFiles::open_cluster(
            self,
            ClusterSource::Name(name.to_owned()),
        ))
    }

    fn peek(&mut self, name: &str) -> Result<Opened<Cluster>, String> {
        to_released_result(SaveFiles::peek_save(self, name))
    }

    fn new_cluster(&mut self, node_count: u64) -> Result<Opened<Cluster>, String> {
        to_released_result(SaveFiles::open_cluster(
            self,
            ClusterSource::New {
                nodes: node_count,
                seed: None,
            },
        ))
    }

    fn open_for(&mut self, student: &str) -> Result<Opened<Cluster>, String> {
        to_released_result(SaveFiles::open_cluster(
            self,
            ClusterSource::Student(student.to_owned()),
        ))
    }

    fn open_state(&mut self, save: Save) -> Result<Opened<Cluster>, String> {
        to_released_result(SaveFiles::open_cluster(
            self,
            ClusterSource::from_state(save, None),
        ))
    }

    fn begin_past(&self, past: &Past) -> Result<Cluster, String> {
        Ok(SaveFiles::create_cluster_at_start_of_past(self, past)?)
    }

    fn adopt_past(&mut self, past: Option<&Past>) {
        SaveFiles::<Cluster>::adopt_past(self, past);
    }

    fn save(&mut self, world: &mut Cluster, name: &str, overwrite: Overwrite) -> Result<PathBuf, Refusal> {
        Ok(SaveFiles::write_named_save(
            self,
            world,
            Pose::default(),
            name,
            overwrite,
        )?)
    }

    fn save_last(&mut self, world: &mut Cluster) -> Result<PathBuf, String> {
        Ok(SaveFiles::save_last(self, world, Pose::default())?)
    }

    fn farewell(&self) -> String {
        SaveFiles::<Cluster>::farewell_message(self)
    }

    fn current(&mut self, world: &mut Cluster) -> Option<Save> {
        SaveFiles::capture_run(self, world).map(|run| run.save)
    }

    fn current_run(&mut self, world: &mut Cluster) -> Option<SavedRun> {
        SaveFiles::capture_run(self, world)
    }

    fn save_previous(&mut self, save: &Save) -> Result<(), String> {
        self.store.save_previous(save)
    }

    fn keep_previous(&mut self, run: &SavedRun) -> Result<(), String> {
        Ok(SaveFiles::<Cluster>::save_previous(self, run)?)
    }

    fn saves_last(&self) -> bool {
        SaveFiles::<Cluster>::can_save_last(self)
    }

    fn has_last(&self) -> bool {
        SaveFiles::<Cluster>::has_last_save(self)
    }

    fn update_progress(&mut self, recording: Recording<'_>, note_index: usize) {
        SaveFiles::<Cluster>::update_progress(self, recording, note_index);
    }

    fn replace_notes(&mut self, notes: &[Step]) {
        SaveFiles::<Cluster>::replace_notes(self, notes);
    }

    fn lecture(&self, name: &str) -> Option<Result<Lecture, String>> {
        Some(SaveFiles::<Cluster>::load_lecture(self, name)?.map_err(String::from))
    }

    fn watch(&mut self, watcher: &Watcher) {
        SaveFiles::<Cluster>::set_watcher(self, watcher);
    }

    fn take_run(&mut self) -> Option<Repeat> {
        TaskFiles::take_run_to_repeat(self)
    }

    fn has_answers(&self) -> bool {
        self.task.as_ref().is_some_and(Homework::has_answers)
    }

    fn ends_at(&self) -> Option<VirtualTime> {
        TaskFiles::task_end_time(self)
    }

    fn permitted(&self) -> Option<Vec<CommandKind>> {
        TaskFiles::permitted_command_kinds(self)
    }

    fn permits(&self, command: &Command, commands_before: usize) -> Result<(), String> {
        Ok(TaskFiles::check_commands_permitted(
            self,
            AttemptedCommands::from_command(command),
            commands_before,
        )?)
    }

    fn grade(&mut self, recording: Recording<'_>) -> Result<TaskProgress, String> {
        Ok(TaskFiles::grade_run(self, recording, CommandPrefix::Colon)?)
    }

    fn assignment(&mut self, recording: Recording<'_>) -> Option<Assignment> {
        TaskFiles::grade_for_task_panel(self, recording)
    }

    fn answer(&mut self, question: usize, text: &str) -> Result<String, String> {
        Ok(TaskFiles::store_answer(self, question, text)?)
    }

    fn course_progress(&self) -> Option<Result<String, String>> {
        Some(TaskFiles::load_course_progress(self)?.map_err(String::from))
    }

    fn keep_course_progress(&mut self, text: &str) -> Result<(), String> {
        Ok(TaskFiles::save_course_progress(self, text)?)
    }

    fn share_run(&mut self, world: &mut Cluster) -> Option<String> {
        ExportFiles::share_run(self, world, Pose::default())
    }

    fn share(&mut self, recording: Recording<'_>) -> Result<String, String> {
        Ok(ExportFiles::<Cluster>::share_commands(self, recording)?)
    }

    fn share_state(&mut self, world: &mut Cluster) -> Result<String, String> {
        Ok(ExportFiles::share_state(self, world)?)
    }

    fn script(&mut self, name: &str, recording: Recording<'_>) -> Result<PathBuf, Refusal> {
        Ok(ExportFiles::<Cluster>::write_script(self, name, recording, None)?)
    }

    fn script_reaching(
        &mut self,
        name: &str,
        recording: Recording<'_>,
        final_state: Fingerprint,
    ) -> Result<PathBuf, Refusal> {
        ExportFiles::<Cluster>::write_script(self, name, recording, Some(final_state)).map_err(Refusal::from)
    }

    fn write(&mut self, name: &str, text: &str) -> Result<PathBuf, Refusal> {
        Ok(ExportFiles::<Cluster>::write_text(self, name, text)?)
    }

    fn lamport(
        &mut self,
        name: &str,
        recording: Recording<'_>,
        time_range: (VirtualTime, VirtualTime),
    ) -> Result<PathBuf, Refusal> {
        let run = unlabelled_replay(recording);
        Ok(ExportFiles::<Cluster>::write_diagram(
            self, name, run, time_range,
        )?)
    }

    fn record(&mut self, name: &str, recording: Recording<'_>, shot: Shot) -> Result<PathBuf, Refusal> {
        let run = unlabelled_replay(recording);
        Ok(ExportFiles::<Cluster>::write_animation(self, name, run, shot)?)
    }

    fn export(&mut self, name: &str, input: &PaneInput<'_>, size: Size) -> Result<PathBuf, Refusal> {
        export_screenshot::<Cluster>(self, name, input, size)
    }

    fn inform_speaker(&mut self, notes: &SpeakerNotes) -> Result<(), String> {
        Ok(ExportFiles::<Cluster>::send_speaker_notes(self, notes)?)
    }
}
