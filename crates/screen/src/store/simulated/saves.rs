//! How a [`Desk`] lists, opens and saves clusters.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raft_consensus::__private::AnyRule;
use raft_play_files::__private::lookup::{check_scene_files, warning_about_name};
use raft_play_files::__private::slides::{AuthorFinding, CompiledLecture};
use raft_play_files::__private::story_in;
use raft_play_files::homework as tasks;
use raft_play_files::lecture::Lecture;
use raft_play_files::lesson::Step;
use raft_play_files::save::past::Pose;
use raft_play_files::save::share::Begun;
use raft_play_files::save::shelf::LAST;
use raft_play_files::save::{Past, Save, SavedRun};
use raft_server::machine::Inspect;
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::HostKind;

use super::homework::briefing;
use super::{Desk, Homework, Store, script_of};
use crate::cluster::progress::Watcher;
use crate::cluster::session::Recording;
use crate::cluster::simulated::NarratedWorld;
use crate::state::opening::{Opening, TASK};
use crate::state::view::OpenRow;
use crate::store::begin::{begin_with, headless_of};
use crate::store::error::{FileError, TaskActionError, UnsupportedError};
use crate::store::files::{ClusterSource, OpenedCluster, SaveFiles, UserNamedSave};
use crate::store::host::Overwrite;
use crate::store::lesson;
use crate::store::lookup::{resolve_name, unambiguous_save_name};
use crate::store::preview::preview_of;

impl<M: Inspect + Default, S: Store> SaveFiles<NarratedWorld<M>> for Desk<S> {
    fn played(&self) -> &'static MachineVtable {
        Self::machine_vtable(self)
    }

    fn list(&self) -> Vec<OpenRow> {
        let tasks = tasks::shipped_names().filter(|_| !self.machine_vtable().is_custom_machine());
        let tasks = tasks.map(|name| OpenRow {
            name: format!("{TASK}{name}"),
            title: tasks::named(name).map_or_else(|error| error.to_string(), |task| task.title),
            origin: "exercise".to_owned(),
        });
        self.store.list().into_iter().chain(tasks).collect()
    }

    fn preview(&self, name: &str) -> Vec<String> {
        if !name.starts_with(TASK) && self.store.is_large(name) {
            return vec!["a large save, without a preview".to_owned()];
        }
        match self.run_to_preview(name) {
            Ok(run) => preview_of::<M>(run),
            Err(error) => vec![error.to_string()],
        }
    }

    fn open(&mut self, source: ClusterSource) -> Result<OpenedCluster<NarratedWorld<M>>, FileError> {
        match source {
            ClusterSource::New { nodes, seed } => {
                let seed = seed.unwrap_or_else(|| self.store.seed());
                self.open_start(Begun::Fresh { nodes, seed })
            }
            ClusterSource::Start(begun) => self.open_start(begun),
            ClusterSource::Name(name) => self.open_by_name(&name),
            ClusterSource::Run(run) => self.continue_run(*run, "SAVE"),
            ClusterSource::Task(text) => self.open_text(text),
            ClusterSource::Student(name) => self.open_variant(&name),
        }
    }

    fn peek(&mut self, name: &str) -> Result<OpenedCluster<NarratedWorld<M>>, FileError> {
        let start = (self.begun.clone(), self.headless.clone());
        let texts = (self.title.clone(), self.notes.clone());
        let homework = (self.task.take(), self.student.clone());

        let opened = self.open_by_name(name);

        (self.begun, self.headless) = start;
        (self.title, self.notes) = texts;
        (self.task, self.student) = homework;
        opened
    }

    fn begin_past(&self, past: &Past) -> Result<NarratedWorld<M>, FileError> {
        let start = self.start_of(past).ok_or(TaskActionError::Missing)?;
        Ok(begin_with(self.machine_vtable(), &start, BTreeMap::new(), HostKind::Inline)?.world)
    }

    fn adopt_past(&mut self, past: Option<&Past>) {
        let Some(start) = past.and_then(|past| self.start_of(past)) else {
            // Grading repeats a solution from the start, so it can't continue from a stored state.
            self.task = None;
            return;
        };
        if self.task.is_none() {
            self.headless = headless_of(self.machine_vtable(), &start);
        }

        // The user's programs run in every new cluster. This run had none, so its start must become a save.
        self.begun = match (&start, &self.programs) {
            (Begun::Fresh { .. }, Some(_)) => {
                let opened =
                    begin_with::<M>(self.machine_vtable(), &start, BTreeMap::new(), HostKind::Inline);
                let save = opened.and_then(|mut opened| self.save_of(&mut opened.world));
                save.map_or(start, |save| Begun::Save(Box::new(save)))
            }
            _ => start,
        };
    }

    fn replace_notes(&mut self, notes: &[Step]) {
        self.notes = notes.to_vec();
    }

    fn update_progress(&mut self, recording: Recording<'_>, note: usize) {
        for (place, step) in self.notes.iter_mut().enumerate() {
            step.is_current = place == note && note > 0;
        }
        if let Some(homework) = &mut self.task {
            homework.run = script_of(recording);
        }
    }

    fn current_run(&mut self, world: &mut NarratedWorld<M>) -> Option<SavedRun> {
        if self.program_options().is_some() {
            return None;
        }

        let run = self.run_of(world).ok()?;
        // A failure loses nothing, because the run contains the task, too.
        let _ = self.store_unfinished(&run);
        Some(run)
    }

    fn save(
        &mut self,
        world: &mut NarratedWorld<M>,
        pose: Pose,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<PathBuf, FileError> {
        let mut run = self.run_of(world)?;
        run.pose = pose;
        Ok(self.store.save_run(name, &run, overwrite)?)
    }

    fn own_save(&self, name: &str) -> Option<UserNamedSave> {
        let (name, stamp) = self.store.__private_stamp(name)?;
        Some(UserNamedSave {
            name,
            stamp: Some(stamp),
        })
    }

    fn saves_last(&self) -> bool {
        self.program_options().is_none()
    }

    fn has_last(&self) -> bool {
        self.store.load_automatic(LAST).is_some()
    }

    fn save_last(&mut self, world: &mut NarratedWorld<M>, pose: Pose) -> Result<PathBuf, FileError> {
        if self.shows_log() {
            return Err(UnsupportedError::SavingLog.into());
        }
        if self.program_options().is_some() {
            let again = self.command_line();
            return Err(UnsupportedError::SavingPrograms { again }.into());
        }

        let mut run = self.run_of(world)?;
        run.pose = pose;
        self.store_last(&run)
    }

    fn save_previous(&mut self, run: &SavedRun) -> Result<(), FileError> {
        self.store_previous(run)
    }

    fn farewell(&self) -> String {
        if let Some(name) = self.name_of_saved_task() {
            return format!("To continue your task: raft-play --load {name}");
        }

        let program = self.machine_vtable().program;
        match self.last() {
            Ok((name, _)) if name != LAST => {
                format!("`last` can't be read, and stays as it is. To continue: {program} --load {name}")
            }
            Ok(_) | Err(_) => format!("To continue: {program} --load last"),
        }
    }

    fn resolve_name(&self, name: &str) -> Option<Opening> {
        resolve_name(&self.store, name)
    }

    fn warning_about_name(&self, name: &str) -> Option<String> {
        warning_about_name(self.store.__private_shelf()?, name)
    }

    fn check_scene_files(&self, lecture: &Lecture) -> Vec<AuthorFinding> {
        match self.store.__private_shelf() {
            Some(folders) => check_scene_files(folders, lecture),
            None => Vec::new(),
        }
    }

    fn lecture(&self, name: &str) -> Option<Result<Lecture, FileError>> {
        Some(self.store.lecture(name)?.map_err(FileError::from))
    }

    fn lesson_text(&self, name: &str) -> Option<Result<String, FileError>> {
        Some(lesson::text_of(&self.store, name)?.map_err(FileError::Host))
    }

    fn read_lesson(&self, name: &str, text: &str) -> CompiledLecture {
        lesson::read_file(&self.store, name, text)
    }

    fn story_in(&self, name: &str) -> Option<AnyRule> {
        story_in(&self.store.load_run(name, &self.watcher).ok()?.save)
    }

    fn watch(&mut self, watcher: &Watcher) {
        self.watcher = watcher.clone();
    }
}

impl<S: Store> Desk<S> {
    /// Returns a save, or the start of a task. The notes of a task are those that the user will see.
    fn run_to_preview(&self, name: &str) -> Result<SavedRun, FileError> {
        if let Some(task) = name.strip_prefix(TASK) {
            let task = tasks::named(task)?;
            let notes = briefing(&task);
            return Ok(Save { notes, ..task.start }.into());
        }

        let mut run = self
            .store
            .load_run(name, &self.watcher)
            .map_err(FileError::Host)?;
        if let Some(homework) = Homework::saved_in(&run.save).map_err(FileError::Invalid)? {
            run.save.notes = briefing(&homework.task);
        }
        Ok(run)
    }

    /// Returns the start of a past. That of a task follows from the task.
    fn start_of(&self, past: &Past) -> Option<Begun> {
        match &self.task {
            Some(homework) => Some(Begun::Save(Box::new(homework.start()))),
            None => past.start.clone(),
        }
    }

    /// Returns the save that continues the current task, or `None` if no solution was saved.
    fn name_of_saved_task(&self) -> Option<String> {
        let homework = self.task.as_ref()?;
        let solution = homework.saved.as_ref()?;

        let has_it = |name: &String| {
            let save = self.store.load(name);
            save.is_ok_and(|save| save.solution.as_deref() == Some(solution))
        };
        let name = homework.names().find(has_it).unwrap_or_else(|| LAST.to_owned());
        Some(unambiguous_save_name(&self.store, name))
    }
}
