//! Turns a [`RunStartSpec`] into the initial state of its run.

use std::path::PathBuf;

use raft_consensus::RuleSet;
use raft_consensus::types::VirtualTime;
use raft_play_files::language::StoredCommandError;
use raft_play_files::rehearsal::Rehearsal;
use raft_play_files::save;
use raft_play_files::save::joined::JoinedCommandPositions;
use raft_play_files::save::script::Script;
use raft_play_files::save::share::{Code, ShareError, Shared};
use raft_play_files::save::{Past, SCENES, Save, SaveFolders, SavedRun, share};
use raft_play_files::teaching::homework::TaskText;
use raft_play_files::teaching::homework::referee::TaskLimitEnforcer;
use raft_play_files::teaching::possible::State;
use raft_play_files::teaching::slides::{ClusterOrigin, RunRecipe, SlideContentProblem, unpack_lecture};
use raft_simulator::playground::{
    HostKind, MachineVtable, ProgramSource, Settings, Simulation, TimedCommand, has_figure_2, stored_nodes_of,
};

use super::script::{RunSchedule, ScriptCommands, ScriptForm};
use super::{
    DEFAULT_NODES, DEFAULT_SEED, RunStartSpec, RunSubject, StartedCluster, WorldSource, slides, start_cluster,
};
use crate::error::CliError;

/// A cluster that is ready to start, and its script.
pub(crate) struct PreparedCluster {
    pub(crate) source: WorldSource,
    pub(crate) commands: Option<ScriptCommands>,
    pub(crate) data_dir: Option<PathBuf>,
    /// The name of its save. Empty if it has none.
    pub(crate) name: String,
    /// The commands that led to the saved state.
    pub(crate) past: Option<Past>,
    /// The commands in `past` that continue the typed line of the command before them.
    pub(crate) joined_commands: JoinedCommandPositions,
    /// Restricts the commands to those that the cluster's task allows.
    pub(crate) task_limits: Option<TaskLimitEnforcer>,
}

impl From<WorldSource> for PreparedCluster {
    fn from(source: WorldSource) -> Self {
        Self {
            source,
            commands: None,
            data_dir: None,
            name: String::new(),
            past: None,
            joined_commands: JoinedCommandPositions::new(),
            task_limits: None,
        }
    }
}

impl RunStartSpec {
    /// Prepares the clusters of the run, in order. Only a lecture has several.
    ///
    /// The last cluster gets the data folder, and the script is moved out of `self` into it.
    pub(crate) fn prepare_clusters(
        &mut self,
        save_store: &SaveFolders,
    ) -> Result<Vec<PreparedCluster>, CliError> {
        let mut clusters = match self.subject.clone() {
            RunSubject::New => {
                self.inherit_figure_2_from_data_dir();
                vec![self.prepare_new_cluster(save_store.machine_vtable())?]
            }
            RunSubject::Logs(state) => vec![self.prepare_typed_logs(state)?],
            RunSubject::Save(name) => vec![self.prepare_saved_cluster(save_store.load_run(&name)?, name)?],
            RunSubject::Scene(name) => {
                let scene = save::shipped(&name).expect("the reader of the script has found it")?;
                vec![self.prepare_saved_cluster(scene.into(), name)?]
            }
            RunSubject::Loaded(run) => vec![self.prepare_saved_cluster(*run, String::new())?],
            RunSubject::Task(text) => vec![self.prepare_task_cluster(&text)?],
            RunSubject::Code(code) => prepare_share_code_clusters(&code)?,
            RunSubject::Slides(name) => self.prepare_lecture_clusters(save_store, &name)?,
            RunSubject::Recording(path) => {
                return Err(CliError::Usage(format!(
                    "{} is a recording of real servers, and begins no cluster",
                    path.display()
                )));
            }
        };

        let script = self.commands.take();
        let last = clusters.last_mut().expect("a valid lecture has a part");
        if last.commands.is_none() {
            last.commands = script;
        }
        last.data_dir.clone_from(&self.data_dir);
        Ok(clusters)
    }

    /// Prepares the clusters of a lecture, and adds its warnings about file names to `remarks`.
    fn prepare_lecture_clusters(
        &mut self,
        save_store: &SaveFolders,
        name: &str,
    ) -> Result<Vec<PreparedCluster>, CliError> {
        let mut clusters = Vec::new();
        for lecture in slides::load_lectures(save_store, name)? {
            for finding in &lecture.findings {
                if finding.content_problem == Some(SlideContentProblem::OtherFile) {
                    self.remarks.push(finding.text.clone());
                }
            }
            clusters.extend(slides::prepare_lecture_clusters(lecture, name)?);
        }
        Ok(clusters)
    }

    /// Returns `rules`, changed by `figure-2 off`, `--figure-2` and `--break`.
    fn with_rule_overrides(&self, mut rules: RuleSet) -> RuleSet {
        if self.turns_figure_2_off {
            rules = rules.with_plain_figure_2(false);
        }
        self.rules.apply_to(rules)
    }

    /// Turns plain Figure 2 on if the cluster in the data folder had it, and the user has not
    /// chosen.
    fn inherit_figure_2_from_data_dir(&mut self) {
        let user_has_chosen = self.rules.is_figure_2 || self.turns_figure_2_off;
        if !user_has_chosen && self.data_dir.as_deref().is_some_and(has_figure_2) {
            self.rules.is_figure_2 = true;
            self.remarks.push(
                "This cluster continues with plain Figure 2. To end that, delete the file `figure-2` in its folder"
                    .to_owned(),
            );
        }
    }

    fn data_dir_has_cluster(&self, vtable: &'static MachineVtable) -> Result<bool, CliError> {
        let Some(folder) = &self.data_dir else {
            return Ok(false);
        };
        Ok(stored_nodes_of(vtable, folder)?.is_some())
    }

    /// Prepares new servers, or those of the data folder.
    fn prepare_new_cluster(&self, vtable: &'static MachineVtable) -> Result<PreparedCluster, CliError> {
        let seed = self.seed.unwrap_or(DEFAULT_SEED);

        // Printed hashes depend on `--figure-2` starting from this minimal scene. A fresh cluster would have the
        // same events but another trace hash, because it also records the start of each server.
        let has_only_figure_2_option =
            self.rules.is_figure_2 && self.rules.broken.is_empty() && !self.has_plain_script;
        if has_only_figure_2_option && !vtable.is_custom_machine() && !self.data_dir_has_cluster(vtable)? {
            let nodes = self.nodes.unwrap_or(DEFAULT_NODES);
            let mut run = SavedRun::parse(
                &format!("(nodes: {nodes}, seed: {seed})"),
                "the new cluster",
                MachineVtable::key_value(),
            )?;
            let settings = &mut run.save.image.settings;
            settings.rules = self.with_rule_overrides(settings.rules);
            return Ok(WorldSource::from_saved_run(run).into());
        }

        let source = WorldSource::Fresh {
            nodes: self.nodes,
            seed,
            rules: self.with_rule_overrides(Settings::default().rules),
        };
        if self.rules.is_empty() || self.data_dir.is_some() {
            return Ok(source.into());
        }

        // The past of a save can describe a fresh cluster only with the default rules. So a cluster
        // with other rules is started once, and the run begins from an image of that state.
        let mut started = start_cluster(vtable, source, None, HostKind::Inline, None)?;
        let save = Save {
            title: None,
            notes: Vec::new(),
            image: started.world.image()?,
            then: Vec::new(),
            solution: None,
        };
        Ok(WorldSource::Save(Box::new(save), None).into())
    }

    /// Prepares the cluster of typed logs, and adds what was assumed about them to `remarks`.
    fn prepare_typed_logs(&mut self, state: State) -> Result<PreparedCluster, CliError> {
        self.remarks.extend(state.list_parser_remarks());
        self.remarks.extend(state.describe_implied_votes());
        self.prepare_with_seed_and_rules(ClusterOrigin::Logs(state.with_implied_votes()))
    }

    /// Builds the cluster of `origin` as a lecture would, with the user's seed and rules.
    fn prepare_with_seed_and_rules(&self, origin: ClusterOrigin) -> Result<PreparedCluster, CliError> {
        let recipe = RunRecipe {
            seed: self.seed,
            ..origin.into()
        };
        let mut run = recipe.build_cluster().map_err(CliError::Usage)?;

        let settings = &mut run.save.image.settings;
        settings.rules = self.with_rule_overrides(settings.rules);
        Ok(WorldSource::from_saved_run(run).into())
    }

    /// Prepares the cluster of a save or a scene. It keeps its past, unless the user changes its
    /// seed or its rules.
    fn prepare_saved_cluster(
        &mut self,
        mut run: SavedRun,
        mut name: String,
    ) -> Result<PreparedCluster, CliError> {
        self.remarks.extend(run.warn_about_edits());

        // A script belongs to the revision of the scene with which it was recorded, so switch to
        // that.
        let is_included_scene = matches!(share::Begun::of(&name, &run.save), share::Begun::Shipped(_));
        if is_included_scene
            && let Some(commands) = &self.commands
            && let ScriptForm::Timed(timed) = &commands.form
            && let Some(revision) = timed.script.recorded_revision()
        {
            let revision_name = SCENES.name_of(&name, revision);
            if let Some(scene) = save::shipped(&revision_name) {
                run.save = scene?;
                name = revision_name;
            }
        }

        let saved_rules = run.save.image.settings.rules;
        let keeps_seed = self.seed.is_none_or(|seed| seed == run.save.image.seed);
        let keeps_rules = self.with_rule_overrides(saved_rules) == saved_rules;
        if keeps_seed && keeps_rules {
            let past = run.past.take();
            return Ok(PreparedCluster {
                name,
                past,
                joined_commands: run.pose.joined_commands().clone(),
                ..WorldSource::from_saved_run(run).into()
            });
        }

        // With another seed or other rules, neither the past nor a task's solution leads to this
        // state.
        if run.past.is_some() || run.save.solution.is_some() {
            run.save.solution = None;
            self.remarks.push(
                "With another seed or other rules, the run begins at the saved moment, without its past"
                    .to_owned(),
            );
        }

        // Rebuild the cluster, but keep the labels of the save.
        let saved_labels = run.labels().cloned();
        let origin = if is_included_scene {
            ClusterOrigin::Scene(name.clone())
        } else {
            ClusterOrigin::File(name.clone(), Box::new(run))
        };
        let mut cluster = self.prepare_with_seed_and_rules(origin)?;
        if let WorldSource::Save(_, labels) = &mut cluster.source {
            *labels = saved_labels;
        }
        Ok(PreparedCluster { name, ..cluster })
    }

    /// Prepares the initial cluster of a task, in the variant of the solution or of `--student`.
    fn prepare_task_cluster(&self, task_text: &TaskText) -> Result<PreparedCluster, CliError> {
        let (task, base_script) = if let Some(solution) = &self.solution {
            (solution.task(task_text)?, solution.script.clone())
        } else {
            let empty_script = Script {
                student: self.student.clone(),
                ..Script::default()
            };
            (task_text.task(self.student.as_deref())?, empty_script)
        };

        // A solution without commands makes the save name the task, so that the screen continues
        // it.
        let empty_solution = Script {
            task: Some(task_text.name().to_owned()),
            task_text: task_text.own_text().map(str::to_owned),
            commands: Vec::new(),
            until: None,
            after: None,
            ..base_script
        };
        let save = Save {
            solution: Some(Box::new(empty_solution)),
            ..task.start.clone()
        };

        let source = WorldSource::Save(Box::new(save), task.labels().to_run_labels());
        Ok(PreparedCluster {
            task_limits: Some(TaskLimitEnforcer::new(task)),
            ..source.into()
        })
    }
}

/// Prepares the clusters of the lecture in a share code, or the cluster whose script leads to the
/// shared moment.
fn prepare_share_code_clusters(code: &str) -> Result<Vec<PreparedCluster>, CliError> {
    const NAME_IN_MESSAGES: &str = "the share code";

    let to_cli_error = |error: ShareError| CliError::Share(error.to_string());
    if let Some(unpacked) = unpack_lecture(code) {
        let (text, reading) = unpacked.map_err(to_cli_error)?;
        let lecture = slides::compile_lecture_of_code(code, &text, reading)?;
        return slides::prepare_lecture_clusters(lecture, NAME_IN_MESSAGES);
    }

    let Shared {
        begun: mut origin,
        mut script,
    } = Shared::parse(code).map_err(to_cli_error)?;

    // A code that contains a saved run can also have labels, and a task.
    let mut labels = None;
    if let Code::Run(run) = Code::parse(code).map_err(to_cli_error)? {
        labels = run.labels().cloned();

        // The past of a solution begins at the start of its task.
        if let Some(solution) = run.save.solution.as_deref()
            && let Some(task_text) = find_embedded_or_included_task(solution)
        {
            origin = share::Begun::Save(Box::new(task_text.task_of(solution)?.start));
            script = run.past.as_ref().map_or_else(|| solution.clone(), Past::script);
        }
    }

    let (source, name) = match origin {
        share::Begun::Fresh { nodes, seed } => (WorldSource::fresh(nodes, seed), String::new()),
        share::Begun::Shipped(name) => {
            let Some(scene) = save::shipped(&name) else {
                return Err(to_cli_error(ShareError::Begun(name)));
            };
            let run = SavedRun::from(scene?).with_labels(labels);
            (WorldSource::from_saved_run(run), name)
        }
        share::Begun::Save(save) => (WorldSource::Save(save, labels), String::new()),
    };
    let commands = ScriptCommands {
        path: NAME_IN_MESSAGES.into(),
        form: ScriptForm::Exact(script),
    };
    Ok(vec![PreparedCluster {
        name,
        commands: Some(commands),
        ..source.into()
    }])
}

/// Returns the task whose text is in `solution`, or else the included task that `solution` names.
fn find_embedded_or_included_task(solution: &Script) -> Option<TaskText> {
    let task_name = solution.task.as_deref().unwrap_or_default();
    match &solution.task_text {
        Some(text) => Some(TaskText::of(text.clone(), task_name)),
        None => TaskText::included(task_name),
    }
}

impl PreparedCluster {
    pub(crate) fn start_time(&self) -> VirtualTime {
        match &self.source {
            WorldSource::Fresh { .. } => VirtualTime::default(),
            WorldSource::Save(save, _) => save.image.now,
        }
    }

    /// Returns the commands that the cluster's save has scheduled.
    pub(crate) fn scheduled_commands(&self) -> &[TimedCommand] {
        match &self.source {
            WorldSource::Fresh { .. } => &[],
            WorldSource::Save(save, _) => &save.then,
        }
    }

    /// Starts a copy of the cluster that has no files. The user's programs can't be copied, so they
    /// are started once more.
    pub(crate) fn start_copy(
        &self,
        vtable: &'static MachineVtable,
        programs: Option<&dyn ProgramSource>,
    ) -> Result<StartedCluster, CliError> {
        // If the run resumes from the data folder, the copy must read its state from there too.
        let mut folder_to_resume = None;
        if let (WorldSource::Fresh { .. }, Some(folder)) = (&self.source, &self.data_dir)
            && stored_nodes_of(vtable, folder)?.is_some()
        {
            folder_to_resume = Some(folder.clone());
        }
        let has_files = folder_to_resume.is_some();
        let mut started = start_cluster(
            vtable,
            self.source.clone(),
            programs,
            HostKind::Inline,
            folder_to_resume,
        )?;

        // Detach the copy from the folder before any event, so that the real run finds it
        // unchanged.
        if has_files {
            started.world = Simulation::restore(vtable, started.world.image()?, HostKind::Inline, None)?;
        }
        Ok(started)
    }

    /// Starts a copy of the cluster, on which typed commands can be tried out before the real run.
    pub(crate) fn start_rehearsal(
        &self,
        vtable: &'static MachineVtable,
        programs: Option<&dyn ProgramSource>,
    ) -> Result<Rehearsal, CliError> {
        let StartedCluster {
            world,
            scheduled,
            scene,
            ..
        } = self.start_copy(vtable, programs)?;

        // With the displayed names, a number means the same server as on the screen, even if a row
        // of the typed logs was called `1`.
        let server_names = scene.server_names();
        Ok(Rehearsal::new(world, &scheduled).with_server_names(server_names))
    }

    /// Applies the limits of the cluster's task to a script. Returns the first timed command that
    /// the task refuses.
    pub(crate) fn enforce_task_limits(
        &self,
        form: &mut ScriptForm,
    ) -> Result<Option<StoredCommandError>, CliError> {
        let Some(task_limits) = &self.task_limits else {
            return Ok(None);
        };

        match form {
            ScriptForm::Timed(timed) | ScriptForm::Recorded(timed) => {
                let rehearsal = self.start_rehearsal(MachineVtable::key_value(), None)?;
                Ok(task_limits
                    .require_permitted_script_lines(rehearsal, &timed.orders)
                    .err())
            }
            // Plain lines have no moments yet, so they are checked while they play.
            ScriptForm::Plain(plain_script) => {
                plain_script.limit_enforcer = Some(Box::new(task_limits.clone()));
                Ok(None)
            }
            ScriptForm::Exact(_) => Ok(None),
        }
    }

    /// Takes the script out of the cluster, and finds the exact moment of each command.
    pub(crate) fn take_script_and_build_schedule(
        &mut self,
        save_store: &SaveFolders,
        programs: Option<&dyn ProgramSource>,
        time_limit: Option<VirtualTime>,
    ) -> Result<RunSchedule, CliError> {
        let Some(mut script) = self.commands.take() else {
            return Ok(RunSchedule {
                commands: self.scheduled_commands().to_vec(),
                ..RunSchedule::default()
            });
        };

        if let Some(refusal) = self.enforce_task_limits(&mut script.form)? {
            return Err(CliError::Usage(format!("{}: {refusal}", script.path.display())));
        }

        // A time limit bounds the rehearsal of timed commands, so it needs no budget of events.
        let is_bounded_by_time = time_limit.is_some() && !matches!(script.form, ScriptForm::Plain(_));
        let start_rehearsal = || {
            let rehearsal = self.start_rehearsal(save_store.machine_vtable(), programs)?;
            if is_bounded_by_time {
                Ok(rehearsal.with_event_budget(u64::MAX))
            } else {
                Ok(rehearsal)
            }
        };
        script.into_schedule(save_store, self.scheduled_commands(), time_limit, start_rehearsal)
    }

    /// Returns the past to which a run that stops at `end` appends its commands for `--save`.
    ///
    /// Returns `None` for a fresh cluster with a data folder.
    pub(crate) fn past_for_new_save(&self, end: VirtualTime) -> Option<Past> {
        let origin = match &self.source {
            WorldSource::Fresh { .. } if self.data_dir.is_some() => return None,
            &WorldSource::Fresh { nodes, seed, .. } => share::Begun::Fresh {
                nodes: nodes.unwrap_or(DEFAULT_NODES),
                seed,
            },
            WorldSource::Save(save, _) if save.then.is_empty() => {
                // Continue the save's past if its start is known.
                if let Some(past) = &self.past
                    && past.start.is_some()
                {
                    return Some(past.clone());
                }

                let save_without_solution = Save {
                    solution: None,
                    ..(**save).clone()
                };
                share::Begun::of(&self.name, &save_without_solution)
            }
            // The run appends the scheduled commands up to `end` to the past like any others, so
            // the origin keeps only the later ones.
            WorldSource::Save(save, _) => share::Begun::Save(Box::new(Save {
                then: save
                    .then
                    .iter()
                    .filter(|command| command.at > end)
                    .cloned()
                    .collect(),
                solution: None,
                ..(**save).clone()
            })),
        };
        Some(Past::new(Some(origin)))
    }
}
