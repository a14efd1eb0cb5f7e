//! How a [`Desk`] makes share codes, scripts, lessons and pictures.

use std::path::{Path, PathBuf};

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::ExportKind;
use raft_play_files::__private::slides::ExportedLecture;
use raft_play_files::homework::Solution;
use raft_play_files::lecture::SpeakerNotes;
use raft_play_files::save::past::Pose;
use raft_play_files::save::script::{SCRIPT_BYTES_MAX, Script};
use raft_play_files::save::share::{Begun, Shared};
use raft_play_files::save::{BYTES_MAX, Fingerprint, SCENES, Save, revision};
use raft_server::machine::Inspect;
use raft_simulator::playground::HostKind;

use super::{Desk, Store, script_of};
use crate::cluster::details::ClusterDetails as _;
use crate::cluster::session::{Playable as _, REPLAY_MOST, Recording, Session};
use crate::cluster::simulated::NarratedWorld;
use crate::export::animation::{self, Shot};
use crate::store::error::{FileError, UnsupportedError};
use crate::store::files::{ExportFiles, OpenedCluster, RunToReplay, Screenshot};
use crate::store::host::{Overwrite, write_new};

impl<M: Inspect + Default, S: Store> ExportFiles<NarratedWorld<M>> for Desk<S> {
    fn share_run(&mut self, world: &mut NarratedWorld<M>, pose: Pose) -> Option<String> {
        if self.program_options().is_some() {
            return None;
        }
        let mut run = self.run_of(world).ok()?;
        run.pose = pose;
        if let Ok(code) = run.code() {
            return Some(code);
        }

        // The state is too large, so the code has only its fingerprint. The receiver must repeat the run.
        let past = run.past.filter(|_| run.save.image.next_ordinal <= REPLAY_MOST)?;
        let script = past.script().reaching(Fingerprint::of(&world.snapshot()));
        let begun = past.start?;
        Shared { begun, script }.code().ok()
    }

    fn share_commands(&mut self, recording: Recording<'_>) -> Result<String, FileError> {
        if self.program_options().is_some() {
            return Err(UnsupportedError::SharingPrograms.into());
        }
        if let Some(homework) = &self.task {
            return code_of(Save {
                title: Some(homework.task.title.clone()),
                solution: Some(Box::new(homework.solution())),
                ..homework.task.start.clone()
            });
        }

        let shared = Shared {
            begun: self.begun.clone(),
            script: script_of(recording),
        };
        Ok(shared.code()?)
    }

    fn share_state(&mut self, world: &mut NarratedWorld<M>) -> Result<String, FileError> {
        code_of(self.save_of(world)?)
    }

    fn script(
        &mut self,
        name: &str,
        recording: Recording<'_>,
        state: Option<Fingerprint>,
    ) -> Result<PathBuf, FileError> {
        let path = self.store.path(name, "ron");
        ExportKind::Text.check(&path)?;

        let Some(homework) = &mut self.task else {
            let text = self.script_text(recording, &path)?;
            return Ok(self.store.write(&path, &text, Overwrite::No)?);
        };
        let mut script = homework.script(script_of(recording));
        if let Some(state) = state {
            script = script.reaching(state);
        }

        // The user can correct a solution and save it again. Other files are never replaced.
        let mut overwrite = Overwrite::No;
        if let Some(earlier) = self
            .store
            .script(&path)
            .filter(|earlier| homework.replaces(earlier))
        {
            homework.confirm_replacing(&earlier, &script)?;
            overwrite = Overwrite::Yes;
        }

        let text = Solution::of(&homework.task, script).text(&homework.comment(&path));
        Ok(self
            .store
            .write(&path, &text.map_err(FileError::Script)?, overwrite)?)
    }

    fn text(&mut self, name: &str, text: &str) -> Result<PathBuf, FileError> {
        write_new(&mut self.store, name, ExportKind::Text, text)
    }

    fn lesson(
        &mut self,
        name: &str,
        written: &ExportedLecture,
        overwrite: Overwrite,
    ) -> Result<PathBuf, FileError> {
        let path = self.store.path(name, "md");
        let saved = self.store.write(&path, &written.text, overwrite)?;

        if let Some((name, start)) = &written.start {
            self.store
                .write(&path.with_file_name(name), &start.text(BYTES_MAX)?, overwrite)?;
        }
        Ok(saved)
    }

    fn screenshot(&mut self, name: &str, screenshot: &Screenshot<'_>) -> Result<PathBuf, FileError> {
        if screenshot.becomes_png {
            return Ok(self.store.write(Path::new(name), screenshot.svg, Overwrite::No)?);
        }
        write_new(&mut self.store, name, ExportKind::Picture, screenshot.svg)
    }

    fn diagram(
        &mut self,
        name: &str,
        run: RunToReplay<'_>,
        (from, to): (VirtualTime, VirtualTime),
    ) -> Result<PathBuf, FileError> {
        let OpenedCluster { world, title, .. } = self.begin_again::<M>(run)?;
        let mut session = Session::new(world.drawn(from, to));
        session.watch(self.watcher.clone());

        let commands = run.recording.commands;
        let before = commands.partition_point(|timed| timed.at <= to);
        session
            .replay(&commands[..before], to, u32::MAX)
            .map_err(FileError::Replay)?;

        let title = title.unwrap_or_else(|| self.command_line());
        let diagram = session.world_mut().take_diagram();
        let svg = diagram.map(|diagram| diagram.svg(&title)).unwrap_or_default();
        write_new(&mut self.store, name, ExportKind::Picture, &svg)
    }

    fn animation(&mut self, name: &str, run: RunToReplay<'_>, shot: Shot) -> Result<PathBuf, FileError> {
        if self.program_options().is_some() {
            return Err(UnsupportedError::RecordingPrograms.into());
        }
        let path = self.store.path(name, "svg");
        let format = animation::Format::of(&path).map_err(FileError::Invalid)?;

        let world = self.begin_again::<M>(run)?.world;
        let mut session = Session::new(world.repeating(run.recording.commands));
        session.watch(self.watcher.clone());

        let film = animation::record_on(run.slide, session, &shot, format).map_err(FileError::Replay)?;
        Ok(self.store.write(&path, &film, Overwrite::No)?)
    }

    fn inform_speaker(&mut self, notes: &SpeakerNotes) -> Result<(), FileError> {
        self.store.inform_speaker(notes).map_err(FileError::Host)
    }
}

impl<S: Store> Desk<S> {
    /// Returns a second cluster at the start of the current run.
    fn begin_again<M: Inspect + Default>(
        &self,
        run: RunToReplay<'_>,
    ) -> Result<OpenedCluster<NarratedWorld<M>>, FileError> {
        let mut opened = self.begin(&self.begun, HostKind::Inline)?;
        opened.world.label(run.labels.cloned());
        Ok(opened)
    }

    /// Returns a script that is no solution. Its comment says how to run it.
    fn script_text(&self, recording: Recording<'_>, path: &Path) -> Result<String, FileError> {
        let mut script = script_of(recording);
        if let Begun::Shipped(scene) = &self.begun {
            script.revision = Some(SCENES.split(scene).1).filter(|number| *number != revision::SECOND);
        }

        let last = recording
            .commands
            .last()
            .map(|timed| timed.at)
            .unwrap_or_default();
        let seconds = last.nanos() / 1_000_000_000 + 1;
        let comment = format!(
            "To run it again: {} --for {seconds}s --commands {}",
            self.headless,
            path.display()
        );
        script
            .text_up_to(&comment, SCRIPT_BYTES_MAX)
            .map_err(FileError::Script)
    }
}

/// Returns the share code of a state without commands.
fn code_of(save: Save) -> Result<String, FileError> {
    let shared = Shared {
        begun: Begun::Save(Box::new(save)),
        script: Script::default(),
    };
    Ok(shared.code()?)
}
