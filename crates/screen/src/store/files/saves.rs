//! How [`ScreenFiles`] lists, opens and saves clusters.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raft_consensus::Rule;
use raft_play_files::lesson::SceneNote;
use raft_play_files::save::folders::LAST;
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::past::Pose;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Overwrite, Past, Save, SavedRun};
use raft_play_files::teaching::lecture::Lecture;
use raft_play_files::teaching::lookup::TASK_NAME_PREFIX;
use raft_play_files::teaching::slides::{AuthorFinding, CompiledLecture};
use raft_play_files::teaching::without::Counterexample;
use raft_play_files::teaching::{homework as tasks, lookup};
use raft_play_syntax::shell::quote_for_shell;
use raft_simulator::playground::HostKind;

use super::homework::build_task_notes;
use super::{ClusterSource, Homework, OpenedCluster, ScreenFiles, UserNamedSave, recording_to_script};
use crate::cluster::backend::ClusterBackend;
use crate::cluster::progress::Watcher;
use crate::cluster::session::Recording;
use crate::cluster::simulated::NarratedWorld;
use crate::state::opening::Opening;
use crate::state::view::OpenRow;
use crate::store::begin::{create_cluster_at_start, format_headless_command};
use crate::store::error::{FileError, TaskActionError, UnsupportedError};
use crate::store::lookup::{resolve_included_name_or_logs_file, unambiguous_save_name};
use crate::store::markdown;
use crate::store::preview::format_preview;

impl ScreenFiles {
    /// Returns the saves that can be opened.
    pub(crate) fn list_saves(&self) -> Vec<OpenRow> {
        if self.shows_real_cluster() {
            return Vec::new();
        }

        let mut rows = self.store.list();

        // The included tasks only work with the key-value store.
        if self.machine_vtable().is_custom_machine() {
            return rows;
        }

        for name in tasks::shipped_names() {
            let title = match tasks::named(name) {
                Ok(task) => task.title,
                Err(error) => error.to_string(),
            };
            rows.push(OpenRow {
                name: format!("{TASK_NAME_PREFIX}{name}"),
                title,
                origin: "exercise".to_owned(),
            });
        }
        rows
    }

    /// Describes a save in a few lines, or says why it can't be read.
    pub(crate) fn preview_save(&self, name: &str) -> Vec<String> {
        if !name.starts_with(TASK_NAME_PREFIX) && self.store.is_large(name) {
            return vec!["a large save, without a preview".to_owned()];
        }

        match self.load_run_for_preview(name) {
            Ok(run) => format_preview(self.machine_vtable(), run),
            Err(error) => vec![error.to_string()],
        }
    }

    /// Opens a cluster, which becomes the current one. After a failure, the current one stays.
    pub(crate) fn open_cluster(&mut self, source: ClusterSource) -> Result<OpenedCluster, FileError> {
        if self.shows_real_cluster() {
            return Err(match source {
                ClusterSource::Name(name) => UnsupportedError::OpeningOverRealCluster(name).into(),
                _ => UnsupportedError::SimulatingOverRealCluster.into(),
            });
        }

        match source {
            ClusterSource::New { nodes, seed } => {
                let seed = seed.unwrap_or_else(|| self.store.seed());
                self.open_start(Begun::Fresh { nodes, seed })
            }
            ClusterSource::Start(begun) => self.open_start(begun),
            ClusterSource::Name(name) => self.open_by_name(&name),
            ClusterSource::Run(run) => self.open_saved_run(*run, "SAVE"),
            ClusterSource::Task(text) => self.open_task_text(text),
            ClusterSource::Student(name) => self.restart_task_for_student(&name),
        }
    }

    /// Opens a save without making it the current cluster, which is the one that is saved and shared.
    pub(crate) fn peek_save(&mut self, name: &str) -> Result<OpenedCluster, FileError> {
        if self.shows_real_cluster() {
            return Err(UnsupportedError::OpeningOverRealCluster(name.to_owned()).into());
        }

        // Opening overwrites the description of the current cluster, so restore it afterwards.
        let begun = self.begun.clone();
        let headless = self.headless.clone();
        let title = self.title.clone();
        let notes = self.notes.clone();
        let task = self.task.take();
        let student = self.student.clone();

        let opened = self.open_by_name(name);

        self.begun = begun;
        self.headless = headless;
        self.title = title;
        self.notes = notes;
        self.task = task;
        self.student = student;
        opened
    }

    /// Creates the cluster from which `past`, the saved history of the current cluster, is replayed.
    pub(crate) fn create_cluster_at_start_of_past(&self, past: &Past) -> Result<NarratedWorld, FileError> {
        let start = self
            .find_start_of_past(past)
            .ok_or(TaskActionError::TaskNotIncluded)?;
        let opened =
            create_cluster_at_start(self.machine_vtable(), &start, BTreeMap::new(), HostKind::Inline)?;
        Ok(opened.world)
    }

    /// Makes the start of `past` the start of the current run. Must be called once the past has been
    /// recovered, or with `None` if the recovery is abandoned.
    pub(crate) fn adopt_past(&mut self, past: Option<&Past>) {
        let Some(start) = past.and_then(|past| self.find_start_of_past(past)) else {
            // Grading replays a solution from its start, so a task can't continue without the past.
            self.task = None;
            return;
        };
        if self.task.is_none() {
            self.headless = format_headless_command(self.machine_vtable(), &start);
        }

        // The user's programs run in every new cluster. This run had none, so its start must be stored
        // as a save instead.
        let would_run_programs = matches!(start, Begun::Fresh { .. }) && self.programs.is_some();
        if would_run_programs && let Ok(save) = self.start_to_save(&start) {
            self.begun = Begun::Save(Box::new(save));
        } else {
            self.begun = start;
        }
    }

    /// Replaces the notes that the current cluster is saved with.
    pub(crate) fn replace_notes(&mut self, notes: &[SceneNote]) {
        self.notes = notes.to_vec();
    }

    /// Updates the solution of the current task, and the index of the current note. Must be called
    /// before a save or a share code is made, because both contain them.
    pub(crate) fn update_progress(&mut self, recording: Recording<'_>, current_note: usize) {
        // The first note needs no mark, because a save without one opens there.
        for (index, note) in self.notes.iter_mut().enumerate() {
            note.is_current = index == current_note && current_note > 0;
        }

        if let Some(homework) = &mut self.task {
            homework.run = recording_to_script(recording);
        }
    }

    /// Returns the cluster with its attached past, or `None` if it can't be saved.
    pub(crate) fn capture_run(&mut self, world: &mut ClusterBackend) -> Option<SavedRun> {
        let world = world.as_simulated()?;
        if self.runs_user_programs() {
            return None;
        }

        let run = self.build_saved_run(world).ok()?;

        // Ignore a failure: nothing is lost, because the returned run also contains the solution.
        let _ = self.autosave_task_solution(&run);
        Some(run)
    }

    /// Writes a save that the user has named. For a real cluster, that is its recording.
    pub(crate) fn write_named_save(
        &mut self,
        world: &mut ClusterBackend,
        pose: Pose,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, FileError> {
        let world = match world {
            ClusterBackend::Simulated(world) => world,
            #[cfg(feature = "terminal")]
            ClusterBackend::Observed(world) => return self.write_recording(world, name, overwrite),
            #[cfg(not(feature = "terminal"))]
            ClusterBackend::Observed(never) => match **never {},
        };
        let mut run = self.build_saved_run(world)?;
        run.pose = pose;
        Ok(self.store.save_run(name, &run, overwrite)?)
    }

    /// If `name` opens a save of the user, returns its name and the hash of its current state.
    pub(crate) fn find_user_save(&self, name: &str) -> Option<UserNamedSave> {
        if self.shows_real_cluster() {
            return None;
        }

        let (name, stamp) = self.store.stamp_save(name)?;
        Some(UserNamedSave {
            name,
            stamp: Some(stamp),
        })
    }

    /// True if the current cluster can be saved as `last`.
    pub(crate) fn can_save_last(&self) -> bool {
        !self.shows_real_cluster() && !self.runs_user_programs()
    }

    /// True if there is a save named `last`.
    pub(crate) fn has_last_save(&self) -> bool {
        !self.shows_real_cluster() && self.store.load_automatic(LAST).is_some()
    }

    /// Replaces the save named `last`. Only a screen without
    /// [`Slots`](crate::store::history::Slots) needs this.
    pub(crate) fn save_last(&mut self, world: &mut ClusterBackend, pose: Pose) -> Result<PathBuf, FileError> {
        // A real cluster keeps running without the screen.
        let Some(world) = world.as_simulated() else {
            return Ok(PathBuf::new());
        };
        if self.is_replaying_log() {
            return Err(UnsupportedError::SavingLog.into());
        }
        if self.runs_user_programs() {
            let restart_command = self.format_command_for_same_cluster();
            return Err(UnsupportedError::SavingPrograms { restart_command }.into());
        }

        let mut run = self.build_saved_run(world)?;
        run.pose = pose;
        self.store_as_last_keeping_other_work(&run)
    }

    /// Writes the save named `previous`. Only a screen without
    /// [`Slots`](crate::store::history::Slots) needs this.
    pub(crate) fn save_previous(&mut self, run: &SavedRun) -> Result<(), FileError> {
        if self.shows_real_cluster() {
            return Err(UnsupportedError::Writing.into());
        }

        self.store_previous(run)
    }

    /// Returns the message to print when the user quits, e.g. `To continue: raft-play --load last`.
    pub(crate) fn farewell_message(&self) -> String {
        if let Some(farewell) = &self.real_cluster_farewell {
            return farewell.clone();
        }
        if let Some(name) = self.find_saved_task_name() {
            return format!(
                "To continue your task: raft-play --load {}",
                quote_for_shell(&name)
            );
        }

        let program = self.machine_vtable().program;
        match self.load_last_or_spare_slot() {
            Ok((name, _)) if name != LAST => {
                format!("`last` can't be read, and stays as it is. To continue: {program} --load {name}")
            }
            Ok(_) | Err(_) => format!("To continue: {program} --load last"),
        }
    }

    /// Returns what to open if `name` means an included task, an included lecture, or a file with
    /// typed logs.
    pub(crate) fn resolve_name(&self, name: &str) -> Option<Opening> {
        resolve_included_name_or_logs_file(&*self.store, name)
    }

    /// Returns a warning if `name` opens a file in another folder, or hides something of the same name.
    pub(crate) fn warning_about_name(&self, name: &str) -> Option<String> {
        lookup::find_ambiguous_name_warning(self.store.save_folders()?, name)
    }

    /// Returns a warning for each scene of a lecture whose file is in another folder, or hides
    /// something of the same name.
    pub(crate) fn check_scene_files(&self, lecture: &Lecture) -> Vec<AuthorFinding> {
        match self.store.save_folders() {
            Some(folders) => lookup::find_ambiguous_scene_files(folders, lecture),
            None => Vec::new(),
        }
    }

    /// Returns the lecture in this file, or `None` if it is something else.
    pub(crate) fn load_lecture(&self, name: &str) -> Option<Result<Lecture, FileError>> {
        let lecture = self.store.lecture(name)?;
        Some(lecture.map_err(FileError::from))
    }

    /// Returns the Markdown lecture with this name, or `None` if the name means something else.
    pub(crate) fn load_markdown_text(&self, name: &str) -> Option<Result<String, FileError>> {
        let text = markdown::text_of(&*self.store, name)?;
        Some(text.map_err(FileError::from))
    }

    /// Compiles the text of a Markdown file.
    pub(crate) fn compile_markdown(&self, name: &str, text: &str) -> CompiledLecture {
        markdown::read_file(&*self.store, name, text)
    }

    /// If `without --save` wrote the save `name`, returns the rule whose story it tells.
    pub(crate) fn find_story_rule(&self, name: &str) -> Option<Rule> {
        let run = self.store.load_run(name, &self.watcher).ok()?;
        Counterexample::identify_rule(&run.save)
    }

    /// Sets the watcher that receives the progress of long operations, and can cancel them.
    pub(crate) fn set_watcher(&mut self, watcher: &Watcher) {
        self.watcher = watcher.clone();
    }

    /// Loads a save, or the start of an included task. A task gets the notes that the user will see.
    fn load_run_for_preview(&self, name: &str) -> Result<SavedRun, FileError> {
        if let Some(task_name) = name.strip_prefix(TASK_NAME_PREFIX) {
            let task = tasks::named(task_name)?;
            let notes = build_task_notes(&task);
            return Ok(Save { notes, ..task.start }.into());
        }

        let mut run = self.store.load_run(name, &self.watcher)?;
        if let Some(homework) = Homework::saved_in(&run.save).map_err(FileError::Invalid)? {
            run.save.notes = build_task_notes(&homework.task);
        }
        Ok(run)
    }

    /// Returns the initial cluster of a saved run. For homework, the task defines it.
    fn find_start_of_past(&self, past: &Past) -> Option<Begun> {
        match &self.task {
            Some(homework) => Some(Begun::Save(Box::new(homework.start()))),
            None => past.start.clone(),
        }
    }

    /// Creates the cluster at `start` without the user's programs, and returns it as a save.
    fn start_to_save(&self, start: &Begun) -> Result<Save, FileError> {
        let mut opened =
            create_cluster_at_start(self.machine_vtable(), start, BTreeMap::new(), HostKind::Inline)?;
        self.build_save(&mut opened.world)
    }

    /// Returns the name of the save that continues the current task, or `None` if no solution was saved.
    fn find_saved_task_name(&self) -> Option<String> {
        let homework = self.task.as_ref()?;
        let solution = homework.saved_solution.as_ref()?;

        let contains_solution = |name: &String| {
            let run = self.store.load_run(name, &Watcher::default());
            run.is_ok_and(|run| run.save.solution.as_deref() == Some(solution))
        };
        let name = homework
            .autosave_names()
            .find(contains_solution)
            .unwrap_or_else(|| LAST.to_owned());
        Some(unambiguous_save_name(&*self.store, name))
    }
}
