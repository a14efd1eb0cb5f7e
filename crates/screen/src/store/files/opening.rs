//! How [`ScreenFiles`] opens a cluster and makes it the current one.

use std::collections::BTreeMap;

use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::script::check_student;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Save, SavedRun};
use raft_play_files::teaching::homework as tasks;
use raft_play_files::teaching::homework::TaskText;
use raft_play_files::teaching::lookup::TASK_NAME_PREFIX;
use raft_play_syntax::shell::quote_for_shell;
use raft_simulator::playground::{Settings, Simulation, WorldError, WorldOptions, stored_nodes_of};

use super::runs::continued;
use super::{Homework, OpenedCluster, ScreenFiles};
use crate::cluster::simulated::NarratedWorld;
use crate::store::begin::{ClusterDataFolder, format_headless_command, restore_cluster};
use crate::store::error::{FileError, TaskActionError};
use crate::store::open::{DEFAULT_NODE_COUNT, OpenError};
use crate::store::typed_path::quote_typed_path;

type OpenClusterResult = Result<OpenedCluster, FileError>;

impl ScreenFiles {
    /// Opens a new cluster, an included scene or a save as the start of a run.
    pub(super) fn open_start(&mut self, start: Begun) -> OpenClusterResult {
        let opened = self.create_cluster(&start, self.host)?;
        self.record_start_and_clear_task(start, &opened);
        Ok(opened)
    }

    /// Records that the current run begins at `start`, with the title and notes of `opened` and no task.
    fn record_start_and_clear_task(&mut self, start: Begun, opened: &OpenedCluster) {
        self.headless = format_headless_command(self.machine_vtable(), &start);
        self.begun = start;
        // The options depend on `self.begun`.
        self.headless += &self.program_options().unwrap_or_default();

        self.title.clone_from(&opened.title);
        self.notes.clone_from(&opened.notes);
        self.task = None;
    }

    /// Opens a row of the list of saves, such as `figure-8` or `task grow`, or a file with a save or
    /// a task.
    pub(super) fn open_by_name(&mut self, name: &str) -> OpenClusterResult {
        let included_task = name.strip_prefix(TASK_NAME_PREFIX);
        self.store.check_ready(included_task.unwrap_or(name))?;

        if let Some(task_name) = included_task {
            let Some(text) = TaskText::included(task_name) else {
                return Err(FileError::UnknownTask {
                    name: neutralised(task_name),
                    task_names: tasks::shipped_names().collect(),
                });
            };
            return self.open_task_text(text);
        }
        if let Some(text) = self.store.task(name) {
            return self.open_task_text(text);
        }

        let run = match self.store.load_run(name, &self.watcher) {
            Ok(run) => run,
            Err(error) => self.load_handed_in_solution(name)?.ok_or(error)?,
        };
        self.store.remember(name);
        self.open_saved_run(run, name)
    }

    /// Loads the file `name` as a run that continues a task. Returns `None` if it is no solution.
    fn load_handed_in_solution(&self, name: &str) -> Result<Option<SavedRun>, FileError> {
        let path = self.store.path(name, "ron");
        let Some(solution) = self.store.script(&path) else {
            return Ok(None);
        };
        let Some(task_name) = solution.task.clone() else {
            return Ok(None);
        };

        // A solution only names its task. That can be open, in a file beside it, or included.
        let open_task = self
            .task
            .as_ref()
            .filter(|homework| homework.task.name == task_name);
        let file_beside = path.with_file_name(format!("{task_name}.ron"));
        let text = open_task
            .map(|homework| homework.text.clone())
            .or_else(|| solution.revision.and_then(|_| TaskText::included(&task_name)))
            .or_else(|| self.store.task(&file_beside.to_string_lossy()))
            .or_else(|| TaskText::included(&task_name))
            .ok_or_else(|| TaskActionError::NotOpen(neutralised(&task_name)))?;
        Ok(Some(Homework::build_save_from_solution(&text, solution)?.into()))
    }

    /// Opens a run that was loaded under `name`. If it is a solution, the user continues its task.
    pub(crate) fn open_saved_run(&mut self, run: SavedRun, name: &str) -> OpenClusterResult {
        let labels = run.labels().cloned();
        let edit_warning = run.warn_about_edits();
        let pose = if run.past.is_some() {
            Some(run.pose.clone())
        } else {
            None
        };
        let (run, homework) = continued(run).map_err(FileError::Invalid)?;

        let mut opened = if let Some(homework) = homework {
            // A shared handout is for any student, like the task's file.
            if self.student.is_some() && homework.is_blank() {
                return self.open_task_text(homework.text);
            }
            self.open_homework(run.save, homework)?
        } else {
            let headless = format!("{} run {}", self.machine_vtable().program, quote_typed_path(name));
            let mut opened = self.restore_as_current(run.save, name, headless, None)?;
            opened.world.set_labels(labels);
            opened
        };

        opened.world.add_complaints(edit_warning);

        // Attach the past, so that the screen can recover it.
        opened.world.replace_past(run.past);
        Ok(OpenedCluster { pose, ..opened })
    }

    /// Starts a task from its beginning, in the variant of the current student.
    pub(super) fn open_task_text(&mut self, text: TaskText) -> OpenClusterResult {
        let homework = Homework::new(text, self.student.as_deref())?.with_reminder(&*self.store);
        self.open_homework(homework.start(), homework)
    }

    /// Starts the current task again, in the variant for `student`.
    pub(super) fn restart_task_for_student(&mut self, student: &str) -> OpenClusterResult {
        let current = self.task.as_ref().ok_or(TaskActionError::NeedsNoName)?;
        check_student(student)?;

        let homework = current
            .variant_for_student(student.trim())?
            .with_reminder(&*self.store);
        self.open_homework(homework.start(), homework)
    }

    /// Opens the cluster in `save`, and makes `homework` the current task.
    fn open_homework(&mut self, save: Save, homework: Homework) -> OpenClusterResult {
        let headless = format!(
            "raft-play grade {} {}",
            quote_for_shell(homework.source()),
            quote_for_shell(&homework.task.solution_file())
        );
        let student = homework.student().map(str::to_owned);
        let labels = homework.task.labels().to_run_labels();

        let mut opened = self.restore_as_current(save, "", headless, Some(homework))?;
        opened.world.set_labels(labels);

        // Tasks that are opened later get this student's variant, too.
        if student.is_some() {
            self.student = student;
        }
        Ok(opened)
    }

    /// Restores the cluster in `save`, and records it as the current one. After a failure, `self` is
    /// unchanged. `headless` is the command that runs the cluster without a screen.
    fn restore_as_current(
        &mut self,
        save: Save,
        name: &str,
        headless: String,
        task: Option<Homework>,
    ) -> OpenClusterResult {
        let start = Begun::of(name, &save);
        let opened = restore_cluster(self.machine_vtable(), save, self.host)?;

        self.begun = start;
        self.headless = headless;
        self.task = task;
        self.title.clone_from(&opened.title);
        self.notes.clone_from(&opened.notes);
        Ok(opened)
    }

    /// Opens the cluster in a data folder, or creates one there.
    pub(crate) fn open_or_create_cluster_in_folder(
        &mut self,
        folder: ClusterDataFolder,
        node_count: Option<u64>,
        seed: u64,
    ) -> Result<OpenedCluster, OpenError> {
        let ClusterDataFolder { path, rules, labels } = folder;
        let stored_node_count = stored_nodes_of(self.machine_vtable(), &path).map_err(WorldError::from)?;
        let options = WorldOptions {
            nodes: node_count.or(stored_node_count).unwrap_or(DEFAULT_NODE_COUNT),
            seed,
            settings: Settings {
                rules,
                ..Settings::default()
            },
            host: self.host,
            data_dir: Some(path),
        };

        let world = Simulation::begin(self.machine_vtable(), options, BTreeMap::new())?;
        let mut opened =
            OpenedCluster::from_world(NarratedWorld::from_here(world).with_files_in_data_folder());
        opened.world.set_labels(labels);

        // Saves and share codes can't refer to a folder, so the run starts from a save of this state.
        // That save must not get the title, notes or task of the previous cluster.
        self.title = None;
        self.notes = Vec::new();
        self.task = None;
        let start = self.build_save(&mut opened.world)?;
        self.record_start_and_clear_task(Begun::Save(Box::new(start)), &opened);
        Ok(opened)
    }
}
