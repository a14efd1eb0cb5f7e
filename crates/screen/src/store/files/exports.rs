//! How [`ScreenFiles`] makes share codes, scripts, lectures and pictures.

use std::path::{Path, PathBuf};

use raft_consensus::types::VirtualTime;
use raft_play_files::save::export::ExportKind;
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::output::OutputKind;
use raft_play_files::save::past::Pose;
use raft_play_files::save::script::{SCRIPT_BYTES_MAX, Script};
use raft_play_files::save::share::{Begun, Shared};
use raft_play_files::save::{BYTES_MAX, Fingerprint, Overwrite, SCENES, Save, revision};
use raft_play_files::teaching::homework::Solution;
use raft_play_files::teaching::lecture::SpeakerNotes;
use raft_play_files::teaching::sharing::{SharedMaterial, encode_for_students};
use raft_play_files::teaching::slides::ExportedLecture;
use raft_play_syntax::shell::quote_for_shell;
use raft_simulator::playground::HostKind;

use super::{OpenedCluster, RunToReplay, ScreenFiles, Screenshot, recording_to_script};
use crate::cluster::backend::ClusterBackend;
use crate::cluster::session::{REPLAY_MOST, Recording, RewindableCluster};
use crate::cluster::simulated::NarratedWorld;
use crate::export::animation::{self, Shot};
use crate::store::error::{FileError, UnsupportedError};
use crate::store::host::{check_replaceable, write_new_export};

impl ScreenFiles {
    /// Returns a share code for the cluster and its attached past, or `None` if they are too large.
    pub(crate) fn share_run(&mut self, world: &mut ClusterBackend, pose: Pose) -> Option<String> {
        let world = world.as_simulated()?;
        if self.runs_user_programs() {
            return None;
        }

        let mut run = self.build_saved_run(world).ok()?;
        run.pose = pose;
        if let Ok(code) = encode_for_students(SharedMaterial::Run(Box::new(run.clone()))) {
            return Some(code);
        }

        // The state is too large, so the code gets only the commands and the state's fingerprint. The
        // receiver must replay the run, which limits its length.
        if run.save.image.next_ordinal > REPLAY_MOST {
            return None;
        }
        let past = run.past?;
        let script = past.script().reaching(Fingerprint::of(&world.snapshot()));
        let begun = past.start?;
        encode_for_students(SharedMaterial::Commands(Box::new(Shared { begun, script }))).ok()
    }

    /// Returns a share code for the start of the run and its commands.
    pub(crate) fn share_commands(&mut self, recording: Recording<'_>) -> Result<String, FileError> {
        if self.shows_real_cluster() {
            return Err(UnsupportedError::SharingRealCluster.into());
        }

        if self.runs_user_programs() {
            return Err(UnsupportedError::SharingPrograms.into());
        }

        // A task is shared as its start, with the solution so far.
        if let Some(homework) = &self.task {
            return encode_save_as_share_code(Save {
                title: Some(homework.task.title.clone()),
                solution: Some(Box::new(homework.build_solution())),
                ..homework.task.start.clone()
            });
        }

        let shared = Shared {
            begun: self.begun.clone(),
            script: recording_to_script(recording),
        };
        Ok(encode_for_students(SharedMaterial::Commands(Box::new(shared)))?)
    }

    /// Returns a share code for the current state, without the run that led to it.
    pub(crate) fn share_state(&mut self, world: &mut ClusterBackend) -> Result<String, FileError> {
        let world = world.as_simulated().ok_or(UnsupportedError::SharingRealCluster)?;
        encode_save_as_share_code(self.build_save(world)?)
    }

    /// Writes the commands to a script. The solution of a task also records the `state` it has reached.
    pub(crate) fn write_script(
        &mut self,
        name: &str,
        recording: Recording<'_>,
        state: Option<Fingerprint>,
    ) -> Result<WrittenOutput, FileError> {
        if self.shows_real_cluster() {
            return Err(UnsupportedError::ScriptOfRealCluster.into());
        }

        let path = self.store.path(name, "ron");
        ExportKind::Text.check(&path)?;

        let Some(homework) = &mut self.task else {
            let text = self.format_plain_script(recording, &path)?;
            return Ok(self.store.write(&path, &text, Overwrite::Ask)?.into());
        };

        let mut solution = homework.attach_task_and_answers(recording_to_script(recording));
        if let Some(state) = state {
            solution = solution.reaching(state);
        }

        // The user can correct a solution and save it again. Other files are never replaced.
        let mut overwrite = Overwrite::Ask;
        if let Some(stored_script) = self.store.script(&path)
            && homework.has_same_task_and_student(&stored_script)
        {
            check_replaceable(&*self.store, &path, OutputKind::Solution)?;
            homework.refuse_smaller_solution_once(&stored_script, &solution)?;
            overwrite = Overwrite::Replace;
        }

        let comment = homework.format_solution_comment(&path);
        let text = Solution::of(&homework.task, solution)
            .text(&comment)
            .map_err(FileError::Script)?;
        Ok(self
            .store
            .write_output(OutputKind::Solution, &path, &text, overwrite)?)
    }

    /// Writes a new text file.
    pub(crate) fn write_text(&mut self, name: &str, text: &str) -> Result<PathBuf, FileError> {
        if self.shows_real_cluster() {
            return Err(UnsupportedError::Writing.into());
        }

        write_new_export(&mut *self.store, name, ExportKind::Text, text)
    }

    /// Writes a Markdown lecture, and the save that it starts from.
    pub(crate) fn write_lecture(
        &mut self,
        name: &str,
        exported: &ExportedLecture,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, FileError> {
        if self.shows_real_cluster() {
            return Err(UnsupportedError::OnlySaves.into());
        }

        let path = self.store.path(name, "md");
        // The user is asked only about the lecture, and not about the save next to it.
        if let Some((save_name, _)) = &exported.start_save {
            check_replaceable(&*self.store, &path.with_file_name(save_name), OutputKind::Save)?;
        }
        let mut lecture = self
            .store
            .write_output(OutputKind::Lecture, &path, &exported.text, overwrite)?;

        // If the lecture starts from a save, that save must be next to it.
        if let Some((save_name, start)) = &exported.start_save {
            let save_text = start.text(BYTES_MAX)?;
            let save_path = path.with_file_name(save_name);
            let save = self
                .store
                .write_output(OutputKind::Save, &save_path, &save_text, overwrite)?;
            lecture.kept_copies.extend(save.kept_copies);
        }
        Ok(lecture)
    }

    /// Writes a picture of the screen.
    pub(crate) fn write_screenshot(
        &mut self,
        name: &str,
        screenshot: &Screenshot<'_>,
    ) -> Result<PathBuf, FileError> {
        // The browser converts the SVG to a PNG file, so the name is used as it is.
        if screenshot.becomes_png {
            return Ok(self
                .store
                .write(Path::new(name), screenshot.svg, Overwrite::Ask)?);
        }
        write_new_export(&mut *self.store, name, ExportKind::Picture, screenshot.svg)
    }

    /// Writes a space-time diagram of the run between two times.
    pub(crate) fn write_diagram(
        &mut self,
        name: &str,
        run: RunToReplay<'_>,
        (from, to): (VirtualTime, VirtualTime),
    ) -> Result<PathBuf, FileError> {
        if self.shows_real_cluster() {
            return Err(UnsupportedError::Writing.into());
        }

        // The diagram is collected while a second cluster replays the run.
        let OpenedCluster { world, title, .. } = self.create_replay_cluster(run)?;
        let mut session = RewindableCluster::new(ClusterBackend::from(world.drawn(from, to)));
        session.watch(self.watcher.clone());

        let commands = run.recording.commands;
        let command_count = commands.partition_point(|timed| timed.at <= to);
        session
            .replay(&commands[..command_count], to, u32::MAX)
            .map_err(FileError::Replay)?;

        let title = title.unwrap_or_else(|| self.format_command_for_same_cluster());
        let diagram = session
            .world_mut()
            .as_simulated()
            .and_then(NarratedWorld::take_diagram);
        let svg = diagram.map(|diagram| diagram.svg(&title)).unwrap_or_default();
        write_new_export(&mut *self.store, name, ExportKind::Picture, &svg)
    }

    /// Records a part of the run as an animated image or a terminal recording.
    pub(crate) fn write_animation(
        &mut self,
        name: &str,
        run: RunToReplay<'_>,
        shot: &Shot,
    ) -> Result<PathBuf, FileError> {
        if self.shows_real_cluster() {
            return Err(UnsupportedError::Writing.into());
        }

        if self.runs_user_programs() {
            return Err(UnsupportedError::RecordingPrograms.into());
        }

        let path = self.store.path(name, "svg");
        let format = animation::Format::of(&path).map_err(FileError::Invalid)?;

        // The frames are recorded while a second cluster replays the run.
        let world = self.create_replay_cluster(run)?.world;
        let mut session = RewindableCluster::new(ClusterBackend::from(
            world.with_scheduled_user_commands(run.recording.commands),
        ));
        session.watch(self.watcher.clone());

        let text = animation::record_animation_with_slide(run.slide, session, shot, format)
            .map_err(FileError::Replay)?;
        Ok(self.store.write(&path, &text, Overwrite::Ask)?)
    }

    /// Shows the speaker notes of a lecture in another window.
    pub(crate) fn send_speaker_notes(&mut self, notes: &SpeakerNotes) -> Result<(), FileError> {
        self.store.inform_speaker(notes).map_err(FileError::from)
    }

    /// Creates a second cluster at the start of the current run, in which `run` can be replayed.
    fn create_replay_cluster(&self, run: RunToReplay<'_>) -> Result<OpenedCluster, FileError> {
        let mut opened = self.create_cluster(&self.begun, HostKind::Inline)?;
        opened.world.set_labels(run.labels.cloned());
        Ok(opened)
    }

    /// Returns the text of a script that does not belong to a task. It starts with a comment such as
    /// `To run it again: raft-play run figure-8 --for 2.5s --commands demo.ron`.
    fn format_plain_script(&self, recording: Recording<'_>, path: &Path) -> Result<String, FileError> {
        let mut script = recording_to_script(recording);
        if let Begun::Shipped(scene) = &self.begun {
            // Files don't name the second revision, with which new scenes begin.
            let (_, scene_revision) = SCENES.split(scene);
            if scene_revision != revision::SECOND {
                script.revision = Some(scene_revision);
            }
        }

        let start_time = match &self.begun {
            Begun::Save(save) => save.image.now,
            _ => VirtualTime::default(),
        };
        let seconds = recording.until.since(start_time).as_secs_f64();
        let comment = format!(
            "To run it again: {} --for {seconds}s --commands {}",
            self.headless,
            quote_for_shell(&path.to_string_lossy())
        );
        script
            .text_up_to(&comment, SCRIPT_BYTES_MAX)
            .map_err(FileError::Script)
    }
}

/// Returns the share code of a state without commands.
fn encode_save_as_share_code(save: Save) -> Result<String, FileError> {
    let shared = Shared {
        begun: Begun::Save(Box::new(save)),
        script: Script::default(),
    };
    Ok(encode_for_students(SharedMaterial::Commands(Box::new(shared)))?)
}
