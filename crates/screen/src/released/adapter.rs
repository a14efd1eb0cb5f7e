//! Lets the [`Library`] of another program serve as the files of a screen.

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
use crate::export::animation::Shot;
use crate::state::assignment::Assignment;
use crate::state::overlay::TaskProgress;
use crate::state::view::OpenRow;
use crate::store::error::{FileError, UnsupportedError};
use crate::store::files::{
    ClusterSource, ExportFiles, OpenedCluster, Repeat, RunToReplay, SaveFiles, Screenshot, TaskFiles,
};
use crate::store::host::Overwrite;

pub(super) struct Adapter<W>(pub(super) Box<dyn Library<W>>);

impl<W: Playable> Adapter<W> {
    fn open_run(&mut self, run: SavedRun) -> Result<OpenedCluster<W>, FileError> {
        let labels = labels_in(&run).cloned();
        let mut opened: OpenedCluster<W> = self.0.open_state(run.save).map_err(FileError::Host)?.into();
        label(&mut opened.world, labels);

        if run.past.is_some() {
            opened.world.replace_past(run.past);
            opened.pose = Some(run.pose);
        }
        Ok(opened)
    }
}

impl<W: Playable> SaveFiles<W> for Adapter<W> {
    fn list(&self) -> Vec<OpenRow> {
        self.0.list()
    }

    fn preview(&self, name: &str) -> Vec<String> {
        self.0.preview(name)
    }

    fn open(&mut self, source: ClusterSource) -> Result<OpenedCluster<W>, FileError> {
        let opened = match source {
            ClusterSource::New { nodes, .. } => self.0.new_cluster(nodes),
            ClusterSource::Name(name) => self.0.open(&name),
            ClusterSource::Student(name) => self.0.open_for(&name),
            ClusterSource::Run(run) => return self.open_run(*run),
            ClusterSource::Start(_) | ClusterSource::Task(_) => {
                return Err(UnsupportedError::OnlySaves.into());
            }
        };
        opened.map(OpenedCluster::from).map_err(FileError::Host)
    }

    fn peek(&mut self, name: &str) -> Result<OpenedCluster<W>, FileError> {
        self.0
            .peek(name)
            .map(OpenedCluster::from)
            .map_err(FileError::Host)
    }

    fn begin_past(&self, past: &Past) -> Result<W, FileError> {
        self.0.begin_past(past).map_err(FileError::Host)
    }

    fn adopt_past(&mut self, past: Option<&Past>) {
        self.0.adopt_past(past);
    }

    fn replace_notes(&mut self, notes: &[Step]) {
        self.0.replace_notes(notes);
    }

    fn update_progress(&mut self, recording: Recording<'_>, note: usize) {
        self.0.update_progress(recording, note);
    }

    fn current_run(&mut self, world: &mut W) -> Option<SavedRun> {
        self.0.current_run(world)
    }

    fn save(
        &mut self,
        world: &mut W,
        _: Pose,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<PathBuf, FileError> {
        Ok(self.0.save(world, name, overwrite)?)
    }

    fn saves_last(&self) -> bool {
        self.0.saves_last()
    }

    fn has_last(&self) -> bool {
        self.0.has_last()
    }

    fn save_last(&mut self, world: &mut W, _: Pose) -> Result<PathBuf, FileError> {
        self.0.save_last(world).map_err(FileError::Host)
    }

    fn save_previous(&mut self, run: &SavedRun) -> Result<(), FileError> {
        self.0.keep_previous(run).map_err(FileError::Host)
    }

    fn farewell(&self) -> String {
        self.0.farewell()
    }

    fn lecture(&self, name: &str) -> Option<Result<Lecture, FileError>> {
        Some(self.0.lecture(name)?.map_err(FileError::Host))
    }

    fn watch(&mut self, watcher: &Watcher) {
        self.0.watch(watcher);
    }
}

impl<W> TaskFiles for Adapter<W> {
    fn ends_at(&self) -> Option<VirtualTime> {
        self.0.ends_at()
    }

    fn take_run(&mut self) -> Option<Repeat> {
        self.0.take_run()
    }

    fn permitted(&self) -> Option<Vec<CommandKind>> {
        self.0.permitted()
    }

    fn permits(&self, attempt: AttemptedCommands<'_>, given: usize) -> Result<(), FileError> {
        let mut commands = attempt.commands.iter().zip(given..);
        commands.try_for_each(|(command, given)| self.0.permits(command, given).map_err(FileError::Host))
    }

    fn assignment(&mut self, recording: Recording<'_>) -> Option<Assignment> {
        self.0.assignment(recording)
    }

    fn grade(&mut self, recording: Recording<'_>) -> Result<TaskProgress, FileError> {
        self.0.grade(recording).map_err(FileError::Host)
    }

    fn answer(&mut self, question: usize, text: &str) -> Result<String, FileError> {
        self.0.answer(question, text).map_err(FileError::Host)
    }

    fn course_progress(&self) -> Option<Result<String, FileError>> {
        Some(self.0.course_progress()?.map_err(FileError::Host))
    }

    fn keep_course_progress(&mut self, text: &str) -> Result<(), FileError> {
        self.0.keep_course_progress(text).map_err(FileError::Host)
    }
}

impl<W> ExportFiles<W> for Adapter<W> {
    fn share_run(&mut self, world: &mut W, _: Pose) -> Option<String> {
        self.0.share_run(world)
    }

    fn share_commands(&mut self, recording: Recording<'_>) -> Result<String, FileError> {
        self.0.share(recording).map_err(FileError::Host)
    }

    fn share_state(&mut self, world: &mut W) -> Result<String, FileError> {
        self.0.share_state(world).map_err(FileError::Host)
    }

    fn script(
        &mut self,
        name: &str,
        recording: Recording<'_>,
        state: Option<Fingerprint>,
    ) -> Result<PathBuf, FileError> {
        let written = match state {
            Some(state) => self.0.script_reaching(name, recording, state),
            None => self.0.script(name, recording),
        };
        Ok(written?)
    }

    fn text(&mut self, name: &str, text: &str) -> Result<PathBuf, FileError> {
        Ok(self.0.write(name, text)?)
    }

    fn screenshot(&mut self, name: &str, screenshot: &Screenshot<'_>) -> Result<PathBuf, FileError> {
        Ok(self.0.export(name, &screenshot.pane_input, screenshot.size)?)
    }

    fn diagram(
        &mut self,
        name: &str,
        run: RunToReplay<'_>,
        stretch: (VirtualTime, VirtualTime),
    ) -> Result<PathBuf, FileError> {
        Ok(self.0.lamport(name, run.recording, stretch)?)
    }

    fn animation(&mut self, name: &str, run: RunToReplay<'_>, shot: Shot) -> Result<PathBuf, FileError> {
        Ok(self.0.record(name, run.recording, shot)?)
    }

    fn inform_speaker(&mut self, notes: &SpeakerNotes) -> Result<(), FileError> {
        self.0.inform_speaker(notes).map_err(FileError::Host)
    }
}
