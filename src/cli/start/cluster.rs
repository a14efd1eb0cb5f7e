//! From a [`RunStartSpec`] to the state with which its run begins.

use std::path::PathBuf;

use raft_consensus::__private::with_plain_figure_2;
use raft_consensus::RuleSet;
use raft_consensus::types::VirtualTime;
use raft_play_files::__private::language::{Rehearsal, StoredCommandError};
use raft_play_files::__private::slides::{ClusterOrigin, RunRecipe, SlideContentProblem, unpack_lesson};
use raft_play_files::__private::typed::remarks_on;
use raft_play_files::__private::{
    JoinedCommandPositions, TaskLimitEnforcer, joined_in, labelled, labels_in, labels_of_task, played_by,
};
use raft_play_files::homework::TaskText;
use raft_play_files::save;
use raft_play_files::save::script::Script;
use raft_play_files::save::share::{Code, ShareError, Shared};
use raft_play_files::save::{Past, SCENES, Save, SavedRun, Shelf, share};
use raft_server::machine::{Inspect, KeyValue};
use raft_simulator::__private::{MachineVtable, has_figure_2, restore_world, stored_nodes_of};
use raft_simulator::playground::{HostKind, ProgramSource, Settings, TimedCommand};

use super::script::{RunSchedule, ScriptCommands, ScriptForm};
use super::{NODES, RunStartSpec, RunSubject, SEED, StartedCluster, WorldSource, begin, slides};
use crate::error::CliError;

/// A cluster that is ready to begin.
pub(crate) struct PreparedCluster {
    pub(crate) source: WorldSource,
    pub(crate) commands: Option<ScriptCommands>,
    pub(crate) data_dir: Option<PathBuf>,
    /// The name of its save, or an empty text.
    pub(crate) name: String,
    /// The past of its save.
    pub(crate) past: Option<Past>,
    /// The commands of that past that continue a line.
    pub(crate) joined: JoinedCommandPositions,
    /// The task that limits its commands.
    pub(crate) referee: Option<TaskLimitEnforcer>,
}

impl From<WorldSource> for PreparedCluster {
    fn from(source: WorldSource) -> Self {
        Self {
            source,
            commands: None,
            data_dir: None,
            name: String::new(),
            past: None,
            joined: JoinedCommandPositions::new(),
            referee: None,
        }
    }
}

impl RunStartSpec {
    /// Returns the clusters of the run, in order. Only a lesson or a lecture has several, and the last one
    /// gets the data folder.
    pub(crate) fn clusters<M: Inspect + Default>(
        &mut self,
        saves: &Shelf,
    ) -> Result<Vec<PreparedCluster>, CliError> {
        let mut clusters = match self.subject.clone() {
            RunSubject::New => {
                self.adopt_figure_2();
                vec![self.new_cluster::<M>(played_by(saves))?]
            }
            RunSubject::Logs(state) => {
                self.remarks.extend(remarks_on(&state));
                vec![self.changed(ClusterOrigin::Logs(state))?]
            }
            RunSubject::Save(name) => vec![self.saved(saves.load_run(&name)?, name)?],
            RunSubject::Scene(name) => {
                let scene = save::shipped(&name).expect("the reader of the script has found it")?;
                vec![self.saved(scene.into(), name)?]
            }
            RunSubject::Loaded(run) => vec![self.saved(*run, String::new())?],
            RunSubject::Task(text) => vec![self.of_task(&text)?],
            RunSubject::Code(code) => of_code(&code)?,
            RunSubject::Slides(name) => {
                let mut clusters = Vec::new();
                for lecture in slides::lessons_named(saves, &name)? {
                    let about_files = lecture
                        .findings
                        .iter()
                        .filter(|it| it.loss == Some(SlideContentProblem::OtherFile));
                    self.remarks.extend(about_files.map(|it| it.text.clone()));
                    clusters.extend(slides::clusters_of(lecture, &name)?);
                }
                clusters
            }
            RunSubject::Recording(path) => {
                let problem = format!(
                    "{} is a recording of real servers, and begins no cluster",
                    path.display()
                );
                return Err(CliError::Usage(problem));
            }
        };

        let last = clusters.last_mut().expect("a lesson without mistakes has a part");
        last.commands = last.commands.take().or(self.commands.take());
        last.data_dir.clone_from(&self.data_dir);
        Ok(clusters)
    }

    fn rules_from(&self, rules: RuleSet) -> RuleSet {
        let rules = if self.is_whole_raft {
            with_plain_figure_2(rules, false)
        } else {
            rules
        };
        self.rules.applied_to(rules)
    }

    /// Goes on with plain Figure 2 if the cluster in the data folder had it, and the user has not chosen.
    fn adopt_figure_2(&mut self) {
        let has_chosen = self.rules.is_figure_2 || self.is_whole_raft;
        if !has_chosen && self.data_dir.as_deref().is_some_and(has_figure_2) {
            self.rules.is_figure_2 = true;
            self.remarks.push(
                "This cluster continues with plain Figure 2. To end that, delete the file `figure-2` in its folder"
                    .to_owned(),
            );
        }
    }

    /// True if the data folder has a cluster already.
    fn continues_folder(&self, vtable: &'static MachineVtable) -> Result<bool, CliError> {
        let stored = self
            .data_dir
            .as_deref()
            .map(|folder| stored_nodes_of(vtable, folder));
        Ok(stored.transpose()?.flatten().is_some())
    }

    fn new_cluster<M: Inspect + Default>(
        &self,
        vtable: &'static MachineVtable,
    ) -> Result<PreparedCluster, CliError> {
        // The released `--figure-2` begins from this scene. The events are the same, but a new cluster records
        // the starts of its servers, so its hash would be another one.
        let is_option_alone = self.rules.is_figure_2 && self.rules.broken.is_empty() && !self.has_lines;
        if is_option_alone && !vtable.is_custom_machine() && !self.continues_folder(vtable)? {
            let (nodes, seed) = (self.nodes.unwrap_or(NODES), self.seed.unwrap_or(SEED));
            let mut run = SavedRun::parse(&format!("(nodes: {nodes}, seed: {seed})"), "the new cluster")?;
            run.save.image.settings.rules = self.rules_from(run.save.image.settings.rules);
            return Ok(WorldSource::of(run).into());
        }

        let source = WorldSource::Fresh {
            nodes: self.nodes,
            seed: self.seed.unwrap_or(SEED),
            rules: self.rules_from(Settings::default().rules),
        };
        if self.rules.is_empty() || self.data_dir.is_some() {
            return Ok(source.into());
        }

        // The past of a save can name new servers only with the usual rules, so these begin as a state.
        let mut started = begin::<M>(vtable, source, None, HostKind::Inline, None)?;
        let save = Save {
            title: None,
            notes: Vec::new(),
            image: started.world.image()?,
            then: Vec::new(),
            solution: None,
        };
        Ok(WorldSource::Save(Box::new(save), None).into())
    }

    /// Returns an origin with the seed and the rules, as a lesson would begin it.
    fn changed(&self, origin: ClusterOrigin) -> Result<PreparedCluster, CliError> {
        let recipe = RunRecipe {
            seed: self.seed,
            ..origin.into()
        };
        let mut run = recipe.cluster().map_err(CliError::Usage)?;
        let rules = &mut run.save.image.settings.rules;
        *rules = self.rules_from(*rules);
        Ok(WorldSource::of(run).into())
    }

    fn saved(&mut self, mut run: SavedRun, mut name: String) -> Result<PreparedCluster, CliError> {
        // A script belongs to the revision of the scene with which it was recorded.
        let is_included = matches!(share::Begun::of(&name, &run.save), share::Begun::Shipped(_));
        if let Some(ScriptCommands {
            form: ScriptForm::Timed(written),
            ..
        }) = &self.commands
            && let Some(revision) = written.script.recorded_revision().filter(|_| is_included)
            && let Some(recorded) = save::shipped(&SCENES.name_of(&name, revision))
        {
            (run.save, name) = (recorded?, SCENES.name_of(&name, revision));
        }

        let (seed, rules) = (run.save.image.seed, run.save.image.settings.rules);
        if self.seed.is_none_or(|own| own == seed) && self.rules_from(rules) == rules {
            let past = run.past.take();
            return Ok(PreparedCluster {
                name,
                past,
                joined: joined_in(&run.pose).clone(),
                ..WorldSource::of(run).into()
            });
        }

        // Neither the past nor the solution of a task would lead to this state any more.
        if run.past.is_some() || run.save.solution.is_some() {
            run.save.solution = None;
            self.remarks.push(
                "With another seed or other rules, the run begins at the saved moment, without its past"
                    .to_owned(),
            );
        }
        let labels = labels_in(&run).cloned();
        let origin = if is_included {
            ClusterOrigin::Scene(name.clone())
        } else {
            ClusterOrigin::File(name.clone(), Box::new(run))
        };
        let mut cluster = self.changed(origin)?;
        if let WorldSource::Save(_, own) = &mut cluster.source {
            *own = labels;
        }
        Ok(PreparedCluster { name, ..cluster })
    }

    /// Returns the start of a task. Its save names the task, so that a screen goes on with it.
    fn of_task(&self, text: &TaskText) -> Result<PreparedCluster, CliError> {
        let (task, solution) = if let Some(solution) = &self.solution {
            (solution.task(text)?, solution.script.clone())
        } else {
            let empty = Script {
                student: self.student.clone(),
                ..Script::default()
            };
            (text.task(self.student.as_deref())?, empty)
        };

        let solution = Script {
            task: Some(text.name().to_owned()),
            task_text: text.own_text().map(str::to_owned),
            commands: Vec::new(),
            until: None,
            after: None,
            ..solution
        };
        let save = Save {
            solution: Some(Box::new(solution)),
            ..task.start.clone()
        };
        let source = WorldSource::Save(Box::new(save), labels_of_task(&task).for_run());
        Ok(PreparedCluster {
            referee: Some(TaskLimitEnforcer::new(task)),
            ..source.into()
        })
    }
}

/// Returns the way to the moment of a share code, or the clusters of the lesson in it.
fn of_code(code: &str) -> Result<Vec<PreparedCluster>, CliError> {
    const NAME: &str = "the share code";

    let wrong = |error: ShareError| CliError::Share(error.to_string());
    if let Some(text) = unpack_lesson(code) {
        return slides::clusters_of(slides::lesson_in_code(&text.map_err(wrong)?)?, NAME);
    }

    let Shared {
        mut begun,
        mut script,
    } = Shared::parse(code).map_err(wrong)?;
    let labels = match Code::parse(code).map_err(wrong)? {
        Code::Run(run) => {
            // The past of a task begins with that task.
            if let Some(solution) = run.save.solution.as_deref() {
                let name = solution.task.as_deref().unwrap_or_default();
                let own = solution.task_text.clone().map(|text| TaskText::of(text, name));
                if let Some(text) = own.or_else(|| TaskText::included(name)) {
                    begun = share::Begun::Save(Box::new(text.task_of(solution)?.start));
                    script = run.past.as_ref().map_or_else(|| solution.clone(), Past::script);
                }
            }
            labels_in(&run).cloned()
        }
        _ => None,
    };

    let (source, name) = match begun {
        share::Begun::Fresh { nodes, seed } => (WorldSource::fresh(nodes, seed), String::new()),
        share::Begun::Shipped(name) => {
            let scene = save::shipped(&name).ok_or_else(|| wrong(ShareError::Begun(name.clone())))??;
            (WorldSource::of(labelled(scene.into(), labels)), name)
        }
        share::Begun::Save(save) => (WorldSource::Save(save, labels), String::new()),
    };
    let commands = ScriptCommands {
        path: NAME.into(),
        form: ScriptForm::Exact(script),
    };
    Ok(vec![PreparedCluster {
        name,
        commands: Some(commands),
        ..source.into()
    }])
}

impl PreparedCluster {
    /// Returns the time at which it begins.
    pub(crate) fn now(&self) -> VirtualTime {
        match &self.source {
            WorldSource::Fresh { .. } => VirtualTime::default(),
            WorldSource::Save(save, _) => save.image.now,
        }
    }

    /// Returns the commands that its save has scheduled.
    pub(crate) fn then(&self) -> &[TimedCommand] {
        match &self.source {
            WorldSource::Fresh { .. } => &[],
            WorldSource::Save(save, _) => &save.then,
        }
    }

    /// Begins the same cluster without files. Programs can't be copied, so they start once more.
    pub(crate) fn copy<M: Inspect + Default>(
        &self,
        vtable: &'static MachineVtable,
        programs: Option<&dyn ProgramSource>,
    ) -> Result<StartedCluster<M>, CliError> {
        let continued = match (&self.source, &self.data_dir) {
            (WorldSource::Fresh { .. }, Some(folder)) => {
                stored_nodes_of(vtable, folder)?.map(|_| folder.clone())
            }
            _ => None,
        };
        let has_files = continued.is_some();
        let mut started = begin::<M>(vtable, self.source.clone(), programs, HostKind::Inline, continued)?;

        // No event has happened yet, so the real run finds the folder as it was.
        if has_files {
            started.world = restore_world(vtable, started.world.image()?, HostKind::Inline, None)?;
        }
        Ok(started)
    }

    /// Begins a rehearsal of typed commands.
    pub(crate) fn rehearsal<M: Inspect + Default>(
        &self,
        vtable: &'static MachineVtable,
        programs: Option<&dyn ProgramSource>,
    ) -> Result<Rehearsal<M>, CliError> {
        let StartedCluster {
            world, then, scene, ..
        } = self.copy(vtable, programs)?;

        // With the shown names, a number means the same server as on the screen, even if a row was called `1`.
        Ok(Rehearsal::new(world, &then).playing(vtable).named(scene.names()))
    }

    /// Holds commands to its task. Returns the first timed one that the task refuses. Plain lines have no moments
    /// yet, so they are checked while they play.
    pub(crate) fn hold_to_task(&self, form: &mut ScriptForm) -> Result<Option<StoredCommandError>, CliError> {
        let Some(referee) = &self.referee else {
            return Ok(None);
        };

        match form {
            ScriptForm::Timed(written) | ScriptForm::Recorded(written) => {
                let rehearsal = self.rehearsal::<KeyValue>(MachineVtable::key_value(), None)?;
                return Ok(referee.check(rehearsal, &written.orders).err());
            }
            ScriptForm::Plain(plain) => plain.referee = Some(Box::new(referee.clone())),
            ScriptForm::Exact(_) => {}
        }
        Ok(None)
    }

    /// Takes its commands, and finds their moments. If the user has limited the run, the number of its events
    /// is not limited.
    pub(crate) fn schedule<M: Inspect + Default>(
        &mut self,
        saves: &Shelf,
        programs: Option<&dyn ProgramSource>,
        limit: Option<VirtualTime>,
    ) -> Result<RunSchedule, CliError> {
        let Some(mut commands) = self.commands.take() else {
            return Ok(RunSchedule {
                commands: self.then().to_vec(),
                ..RunSchedule::default()
            });
        };

        if let Some(refusal) = self.hold_to_task(&mut commands.form)? {
            return Err(CliError::Usage(format!("{}: {refusal}", commands.path.display())));
        }

        let is_limited = limit.is_some() && !matches!(commands.form, ScriptForm::Plain(_));
        commands.schedule(saves, self.then(), limit, || {
            let rehearsal = self.rehearsal::<M>(played_by(saves), programs)?;
            Ok(if is_limited {
                rehearsal.up_to(u64::MAX)
            } else {
                rehearsal
            })
        })
    }

    /// Returns the past of a run that executes the scheduled commands up to `end` as its own. A cluster from a
    /// data folder has none.
    pub(crate) fn past_until(&self, end: VirtualTime) -> Option<Past> {
        let start = match &self.source {
            WorldSource::Fresh { .. } if self.data_dir.is_some() => return None,
            &WorldSource::Fresh { nodes, seed, .. } => share::Begun::Fresh {
                nodes: nodes.unwrap_or(NODES),
                seed,
            },
            WorldSource::Save(save, _) if save.then.is_empty() => {
                if let Some(past) = self.past.as_ref().filter(|past| past.start.is_some()) {
                    return Some(past.clone());
                }
                share::Begun::of(
                    &self.name,
                    &Save {
                        solution: None,
                        ..(**save).clone()
                    },
                )
            }
            WorldSource::Save(save, _) => share::Begun::Save(Box::new(Save {
                then: save.then.iter().filter(|timed| timed.at > end).cloned().collect(),
                solution: None,
                ..(**save).clone()
            })),
        };
        Some(Past::new(Some(start)))
    }
}
