//! Makes a cluster the current one of a [`Desk`].

use std::collections::BTreeMap;

use raft_play_files::__private::{labels_in, labels_of_task};
use raft_play_files::homework as tasks;
use raft_play_files::homework::TaskText;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::script::check_student;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Save, SavedRun};
use raft_server::machine::Inspect;
use raft_simulator::__private::{begin_world, stored_nodes_of};
use raft_simulator::playground::{Settings, WorldError, WorldOptions};

use super::runs::continued;
use super::{Desk, Homework, Store};
use crate::cluster::details::ClusterDetails as _;
use crate::cluster::session::Playable as _;
use crate::cluster::simulated::NarratedWorld;
use crate::state::opening::TASK;
use crate::store::begin::{ClusterDataFolder, headless_of, opened};
use crate::store::error::{FileError, TaskActionError};
use crate::store::files::OpenedCluster;
use crate::store::open::{NODES, OpenError};

type OpenClusterResult<M> = Result<OpenedCluster<NarratedWorld<M>>, FileError>;

impl<S: Store> Desk<S> {
    pub(super) fn open_start<M: Inspect + Default>(&mut self, begun: Begun) -> OpenClusterResult<M> {
        let opened = self.begin(&begun, self.host)?;
        self.adopt_start(begun, &opened);
        Ok(opened)
    }

    fn adopt_start<W>(&mut self, begun: Begun, opened: &OpenedCluster<W>) {
        self.headless = headless_of(self.machine_vtable(), &begun);
        self.begun = begun;
        self.headless += &self.program_options().unwrap_or_default();
        (self.title, self.notes, self.task) = (opened.title.clone(), opened.notes.clone(), None);
    }

    /// Opens a row of the list of saves, or a file with a save or a task.
    pub(super) fn open_by_name<M: Inspect + Default>(&mut self, name: &str) -> OpenClusterResult<M> {
        let included_task = name.strip_prefix(TASK);
        let ready = self.store.check_ready(included_task.unwrap_or(name));
        ready.map_err(FileError::Host)?;

        if let Some(task) = included_task {
            let text = TaskText::included(task).ok_or_else(|| FileError::UnknownTask {
                name: neutralised(task),
                known: tasks::shipped_names().collect(),
            });
            return self.open_text(text?);
        }
        if let Some(text) = self.store.task(name) {
            return self.open_text(text);
        }

        let run = self
            .store
            .load_run(name, &self.watcher)
            .map_err(FileError::Host)?;
        self.store.remember(name);
        self.continue_run(run, name)
    }

    /// Opens a run that was loaded by this name. The screen recovers its past. If it is a task, the user
    /// continues it.
    pub(crate) fn continue_run<M: Inspect + Default>(
        &mut self,
        run: SavedRun,
        name: &str,
    ) -> OpenClusterResult<M> {
        let labels = labels_in(&run).cloned();
        let pose = run.past.is_some().then(|| run.pose.clone());
        let (SavedRun { save, past, .. }, task) = continued(run).map_err(FileError::Invalid)?;

        let mut opened = if let Some(homework) = task {
            self.open_task(save, homework)?
        } else {
            let headless = format!("{} run {name}", self.machine_vtable().program);
            let mut opened = self.open_described(save, name, headless, None)?;
            opened.world.label(labels);
            opened
        };

        opened.world.replace_past(past);
        Ok(OpenedCluster { pose, ..opened })
    }

    pub(super) fn open_text<M: Inspect + Default>(&mut self, text: TaskText) -> OpenClusterResult<M> {
        let homework = Homework::new(text, self.student.as_deref())?.with_reminder(&self.store);
        self.open_task(homework.start(), homework)
    }

    /// Begins the current task again, in the variant for a student.
    pub(super) fn open_variant<M: Inspect + Default>(&mut self, student: &str) -> OpenClusterResult<M> {
        let current = self.task.as_ref().ok_or(TaskActionError::NeedsNoName)?;
        check_student(student)?;

        let homework = current.for_student(student.trim())?.with_reminder(&self.store);
        self.open_task(homework.start(), homework)
    }

    fn open_task<M: Inspect + Default>(&mut self, save: Save, homework: Homework) -> OpenClusterResult<M> {
        let headless = format!(
            "raft-play grade {} {}",
            homework.source(),
            homework.task.solution_file()
        );
        let student = homework.student().map(str::to_owned);
        let labels = labels_of_task(&homework.task).for_run();

        let mut opened = self.open_described(save, "", headless, Some(homework))?;
        opened.world.label(labels);
        self.student = student.or(self.student.take());
        Ok(opened)
    }

    /// Opens a save. The desk changes only if that works.
    fn open_described<M: Inspect + Default>(
        &mut self,
        save: Save,
        name: &str,
        headless: String,
        task: Option<Homework>,
    ) -> OpenClusterResult<M> {
        let begun = Begun::of(name, &save);
        let opened = opened(self.machine_vtable(), save, self.host)?;

        (self.begun, self.headless, self.task) = (begun, headless, task);
        (self.title, self.notes) = (opened.title.clone(), opened.notes.clone());
        Ok(opened)
    }

    /// Opens the cluster in a data folder, or founds one there.
    pub(crate) fn open_folder<M: Inspect + Default>(
        &mut self,
        ClusterDataFolder { path, rules, labels }: ClusterDataFolder,
        nodes: Option<u64>,
        seed: u64,
    ) -> Result<OpenedCluster<NarratedWorld<M>>, OpenError> {
        let stored = stored_nodes_of(self.machine_vtable(), &path).map_err(WorldError::from)?;
        let options = WorldOptions {
            nodes: nodes.or(stored).unwrap_or(NODES),
            seed,
            settings: Settings {
                rules,
                ..Settings::default()
            },
            host: self.host,
            data_dir: Some(path),
        };
        let world = begin_world(self.machine_vtable(), options, BTreeMap::new())?;
        let mut opened = OpenedCluster::bare(NarratedWorld::from_the_start(world).in_data_folder());
        opened.world.label(labels);

        // Saves and share codes can't refer to a folder, so the run begins at this state.
        (self.title, self.notes, self.task) = (None, Vec::new(), None);
        let start = self.save_of(&mut opened.world)?;
        self.adopt_start(Begun::Save(Box::new(start)), &opened);
        Ok(opened)
    }
}
