//! Adapts an external implementation of the deprecated [`Library`] to the screen's file traits.

use std::path::PathBuf;

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::{AttemptedCommands, labels_in};
use raft_play_files::lecture::{Lecture, SpeakerNotes};
use raft_play_files::lesson::{CommandKind, Step};
use raft_play_files::save::past::Pose;
use raft_play_files::save::{Fingerprint, Past, SavedRun};

use super::library::Library;
use crate::cluster::details::label;
use crate::cluster::progress::Watcher;
use crate::cluster::session::{Playable, Recording};
use crate::describe::command_prefix::CommandPrefix;
use crate::export::animation::Shot;
use crate::state::assignment::Assignment;
use crate::state::overlay::TaskProgress;
use crate::state::view::OpenRow;
use crate::store::error::{FileError, UnsupportedError};
use crate::store::files::{
    ClusterSource, ExportFiles, OpenedCluster, Repeat, RunToReplay, SaveFiles, Screenshot, TaskFiles,
};
use crate::store::host::Overwrite;

/// Implements [`SaveFiles`], [`TaskFiles`] and [`ExportFiles`] by forwarding to a [`Library`].
pub(super) struct LibraryAdapter<W> {
    pub(super) library: Box<dyn Library<W>>,
}

impl<W: Playable> LibraryAdapter<W> {
    /// Opens a saved run. A [`Library`] can only open its state, so this adds the rest.
    fn open_saved_run(&mut self, run: SavedRun) -> Result<OpenedCluster<W>, FileError> {
        let labels = labels_in(&run).cloned();
        let opened_state = self.library.open_state(run.save).map_err(FileError::Host)?;
        let mut opened = OpenedCluster::from(opened_state);

        label(&mut opened.world, labels);
        if run.past.is_some() {
            opened.world.replace_past(run.past);
            opened.pose = Some(run.pose);
        }
        Ok(opened)
    }
}

impl<W: Playable> SaveFiles<W> for LibraryAdapter<W> {
    fn list_saves(&self) -> Vec<OpenRow> {
        self.library.list()
    }

    fn preview_save(&self, name: &str) -> Vec<String> {
        self.library.preview(name)
    }

    fn open_cluster(&mut self, source: ClusterSource) -> Result<OpenedCluster<W>, FileError> {
        let opened = match source {
            ClusterSource::New { nodes, .. } => self.library.new_cluster(nodes),
            ClusterSource::Name(name) => self.library.open(&name),
            ClusterSource::Student(name) => self.library.open_for(&name),
            ClusterSource::Run(run) => return self.open_saved_run(*run),
            ClusterSource::Start(_) | ClusterSource::Task(_) => {
                return Err(UnsupportedError::OnlySaves.into());
            }
        };
        opened.map(OpenedCluster::from).map_err(FileError::Host)
    }

    fn peek_save(&mut self, name: &str) -> Result<OpenedCluster<W>, FileError> {
        self.library
            .peek(name)
            .map(OpenedCluster::from)
            .map_err(FileError::Host)
    }

    fn create_cluster_at_start_of_past(&self, past: &Past) -> Result<W, FileError> {
        self.library.begin_past(past).map_err(FileError::Host)
    }

    fn adopt_past(&mut self, past: Option<&Past>) {
        self.library.adopt_past(past);
    }

    fn replace_notes(&mut self, notes: &[Step]) {
        self.library.replace_notes(notes);
    }

    fn update_progress(&mut self, recording: Recording<'_>, note_index: usize) {
        self.library.update_progress(recording, note_index);
    }

    fn capture_run(&mut self, world: &mut W) -> Option<SavedRun> {
        self.library.current_run(world)
    }

    fn write_named_save(
        &mut self,
        world: &mut W,
        _: Pose,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<PathBuf, FileError> {
        Ok(self.library.save(world, name, overwrite)?)
    }

    fn can_save_last(&self) -> bool {
        self.library.saves_last()
    }

    fn has_last_save(&self) -> bool {
        self.library.has_last()
    }

    fn save_last(&mut self, world: &mut W, _: Pose) -> Result<PathBuf, FileError> {
        self.library.save_last(world).map_err(FileError::Host)
    }

    fn save_previous(&mut self, run: &SavedRun) -> Result<(), FileError> {
        self.library.keep_previous(run).map_err(FileError::Host)
    }

    fn farewell_message(&self) -> String {
        self.library.farewell()
    }

    fn load_lecture(&self, name: &str) -> Option<Result<Lecture, FileError>> {
        Some(self.library.lecture(name)?.map_err(FileError::Host))
    }

    fn set_watcher(&mut self, watcher: &Watcher) {
        self.library.watch(watcher);
    }
}

impl<W> TaskFiles for LibraryAdapter<W> {
    fn task_end_time(&self) -> Option<VirtualTime> {
        self.library.ends_at()
    }

    fn take_run_to_repeat(&mut self) -> Option<Repeat> {
        self.library.take_run()
    }

    fn permitted_command_kinds(&self) -> Option<Vec<CommandKind>> {
        self.library.permitted()
    }

    fn check_commands_permitted(
        &self,
        attempt: AttemptedCommands<'_>,
        commands_before: usize,
    ) -> Result<(), FileError> {
        // A `Library` checks one command at a time, and needs the number of commands before each.
        for (index, command) in attempt.commands.iter().enumerate() {
            self.library
                .permits(command, commands_before + index)
                .map_err(FileError::Host)?;
        }
        Ok(())
    }

    fn grade_for_task_panel(&mut self, recording: Recording<'_>) -> Option<Assignment> {
        self.library.assignment(recording)
    }

    fn grade_run(&mut self, recording: Recording<'_>, _: CommandPrefix) -> Result<TaskProgress, FileError> {
        self.library.grade(recording).map_err(FileError::Host)
    }

    fn store_answer(&mut self, question: usize, text: &str) -> Result<String, FileError> {
        self.library.answer(question, text).map_err(FileError::Host)
    }

    fn load_course_progress(&self) -> Option<Result<String, FileError>> {
        Some(self.library.course_progress()?.map_err(FileError::Host))
    }

    fn save_course_progress(&mut self, text: &str) -> Result<(), FileError> {
        self.library.keep_course_progress(text).map_err(FileError::Host)
    }
}

impl<W> ExportFiles<W> for LibraryAdapter<W> {
    fn share_run(&mut self, world: &mut W, _: Pose) -> Option<String> {
        self.library.share_run(world)
    }

    fn share_commands(&mut self, recording: Recording<'_>) -> Result<String, FileError> {
        self.library.share(recording).map_err(FileError::Host)
    }

    fn share_state(&mut self, world: &mut W) -> Result<String, FileError> {
        self.library.share_state(world).map_err(FileError::Host)
    }

    fn write_script(
        &mut self,
        name: &str,
        recording: Recording<'_>,
        final_state: Option<Fingerprint>,
    ) -> Result<PathBuf, FileError> {
        let path = match final_state {
            Some(fingerprint) => self.library.script_reaching(name, recording, fingerprint)?,
            None => self.library.script(name, recording)?,
        };
        Ok(path)
    }

    fn write_text(&mut self, name: &str, text: &str) -> Result<PathBuf, FileError> {
        Ok(self.library.write(name, text)?)
    }

    fn write_screenshot(&mut self, name: &str, screenshot: &Screenshot<'_>) -> Result<PathBuf, FileError> {
        Ok(self
            .library
            .export(name, &screenshot.pane_input, screenshot.size)?)
    }

    fn write_diagram(
        &mut self,
        name: &str,
        run: RunToReplay<'_>,
        time_range: (VirtualTime, VirtualTime),
    ) -> Result<PathBuf, FileError> {
        Ok(self.library.lamport(name, run.recording, time_range)?)
    }

    fn write_animation(
        &mut self,
        name: &str,
        run: RunToReplay<'_>,
        shot: Shot,
    ) -> Result<PathBuf, FileError> {
        Ok(self.library.record(name, run.recording, shot)?)
    }

    fn send_speaker_notes(&mut self, notes: &SpeakerNotes) -> Result<(), FileError> {
        self.library.inform_speaker(notes).map_err(FileError::Host)
    }
}
