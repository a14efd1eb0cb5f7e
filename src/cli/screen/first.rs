//! From a [`RunStartSpec`] to the first thing on the screen.

use std::path::Path;

use raft_play_files::__private::slides::{SlideAddress, included_text};
use raft_play_files::__private::{TaskLimitEnforcer, labelled, played_by, with_machine};
use raft_play_files::possible::State;
use raft_play_files::save::script::Script;
use raft_play_files::save::{SavedRun, Shelf};
use raft_play_screen::__private::ClusterDataFolder;
use raft_play_screen::hosts::disk::drawn_seed;
use raft_play_screen::state::opening::Opening;
use raft_server::machine::Inspect;
use raft_simulator::playground::TimedCommand;

use super::programs_of;
use crate::cli::ScreenArgs;
use crate::cli::start::{PreparedCluster, RunStartSpec, RunSubject, WorldSource, labels};
use crate::error::CliError;

/// The first cluster or activity of a screen.
pub(super) struct ScreenStartupPlan {
    pub(super) opening: Opening,
    pub(super) folder: Option<ClusterDataFolder>,
    /// The cluster of `opening`, if commands follow. They are played only when there is a terminal.
    pub(super) scripted: Option<PreparedCluster>,
    /// The typed logs that `opening` is, with another seed or other rules.
    pub(super) typed: Option<State>,
    /// The slide that `--from` names.
    pub(super) from: Option<SlideAddress>,
    pub(super) remarks: Vec<String>,
    /// The options that give `run` the same start, if `opening` can't say them.
    pub(super) options: Option<String>,
    /// The lines of `--do`.
    pub(super) lines: Vec<String>,
    /// True if a prompt takes the place of the full screen.
    pub(super) is_prompt: bool,
}

impl From<Opening> for ScreenStartupPlan {
    fn from(opening: Opening) -> Self {
        Self {
            opening,
            folder: None,
            scripted: None,
            typed: None,
            from: None,
            remarks: Vec::new(),
            options: None,
            lines: Vec::new(),
            is_prompt: false,
        }
    }
}

impl ScreenStartupPlan {
    /// `usual_nodes` is the number of servers in the user's configuration.
    pub(super) fn of<M: Inspect + Default>(
        mut start: RunStartSpec,
        shelf: &Shelf,
        args: &ScreenArgs,
        usual_nodes: Option<u64>,
    ) -> Result<Self, CliError> {
        if args.from.is_some() && !matches!(start.subject, RunSubject::Slides(_) | RunSubject::Code(_)) {
            return Err(CliError::Usage(
                "--from needs a lecture, as in: --lecture raft-basics".to_owned(),
            ));
        }

        // Plain lines mean the same run everywhere, as they do in a lesson.
        if matches!(start.subject, RunSubject::New) && !start.has_lines {
            start.seed.get_or_insert_with(drawn_seed);
            start.nodes = start.nodes.or(usual_nodes.filter(|_| args.data_dir.is_none()));
        }

        let mut folder = args.data_dir.clone().map(ClusterDataFolder::from);
        if let Some(opening) = as_it_is(&start, args) {
            return Ok(Self {
                folder,
                from: start.from,
                lines: start.first_lines,
                ..opening.into()
            });
        }

        let options = start.options();
        let typed = match &start.subject {
            RunSubject::Logs(state) if start.commands.is_none() => Some(state.clone()),
            _ => None,
        };
        let cluster = start.clusters::<M>(shelf)?.pop().expect("a start has a cluster");
        let opening = match &cluster.source {
            &WorldSource::Fresh { nodes, seed, rules } => {
                if let Some(folder) = &mut folder {
                    (folder.rules, folder.labels) = (rules, labels::read(&folder.path)?);
                }
                Opening::New(nodes, Some(seed))
            }
            WorldSource::Save(save, labels) => {
                let run = with_machine(
                    SavedRun::new((**save).clone(), cluster.past.clone()),
                    played_by(shelf),
                );
                Opening::Run(Box::new(labelled(run, labels.clone())))
            }
        };
        Ok(Self {
            opening,
            folder,
            scripted: cluster.commands.is_some().then_some(cluster),
            // The screen's verdict on typed logs contains these.
            remarks: if typed.is_some() {
                Vec::new()
            } else {
                start.remarks
            },
            typed,
            from: start.from,
            options: Some(options),
            lines: start.first_lines,
            is_prompt: false,
        })
    }

    /// Returns the slide to go to after the opening.
    pub(super) fn slide_address(&self) -> Result<Option<SlideAddress>, CliError> {
        Ok(match &self.opening {
            Opening::Code(_) | Opening::Name(_) if self.from.is_some() => self.from,
            // This opening names its slide itself, but not the answer.
            Opening::Lecture(..) => self.from.filter(|address| address.is_played),
            Opening::Code(link) if link.contains("&from=") => {
                let problem = "The end of this link is damaged. It must look like &from=3.2";
                Some(SlideAddress::in_link(link).ok_or_else(|| CliError::Usage(problem.to_owned()))?)
            }
            _ => None,
        })
    }

    /// Rehearses the commands. Returns the script that the screen must repeat, and the commands for its view.
    pub(super) fn rehearse<M: Inspect + Default>(
        &mut self,
        saves: &Shelf,
        args: &ScreenArgs,
    ) -> Result<Option<(Script, Vec<String>)>, CliError> {
        let Some(mut cluster) = self.scripted.take() else {
            return Ok(None);
        };
        let path = cluster
            .commands
            .as_ref()
            .map(|commands| commands.path.clone())
            .unwrap_or_default();

        // Unlike `run`, the screen goes on with the task of a save.
        if let (None, WorldSource::Save(save, _)) = (&cluster.referee, &cluster.source) {
            cluster.referee = TaskLimitEnforcer::of_save(save);
        }

        let programs = programs_of(&args.programs).into_source();
        let schedule = cluster.schedule::<M>(saves, programs.as_deref(), None)?;
        let (commands, mut script) = (schedule.commands, schedule.script);
        self.remarks.extend(schedule.remarks);

        let now = cluster.now();
        if let Some(first) = commands.first().filter(|first| first.at < now) {
            return Err(CliError::Past {
                path,
                at: first.at,
                now,
            });
        }
        if let Opening::Run(run) = &mut self.opening {
            continue_run(run, &mut script, commands);
        }
        Ok(Some((script, schedule.view)))
    }
}

/// Prepares a save and a script, so that the screen plays them as `run` does. `commands` are those of both.
fn continue_run(run: &mut SavedRun, script: &mut Script, commands: Vec<TimedCommand>) {
    // The screen counts scheduled commands as events, and `run` doesn't. So the script takes them over. A task
    // schedules its own again.
    if run.save.solution.is_none() && !run.save.then.is_empty() {
        let end = script.until.or(script.commands.last().map(|last| last.at));
        let is_due = |timed: &TimedCommand| end.is_some_and(|end| timed.at <= end);
        (script.commands, run.save.then) = commands.into_iter().partition(is_due);
        run.past = None;
    }

    // The script leaves the commands of a later moment behind, and its events count from the saved moment.
    if let Some(past) = &mut run.past {
        let here = past.shown.moment;
        past.extend(Vec::new(), here.at, 0);
        for timed in script.commands.iter_mut().filter(|timed| timed.at == here.at) {
            timed.after = timed.after.saturating_add(here.after);
        }
        if script.until == Some(here.at) {
            script.after = script.after.map(|after| after.saturating_add(here.after));
        }
    }
}

/// Returns the opening for a subject to which the command line adds nothing. The screen then knows where it is
/// from, as if the user had opened it there.
fn as_it_is(start: &RunStartSpec, args: &ScreenArgs) -> Option<Opening> {
    Some(match start.subject.clone() {
        _ if !start.is_plain() => return None,
        RunSubject::New | RunSubject::Scene(_) | RunSubject::Recording(_) => return None,
        RunSubject::Logs(state) => Opening::Logs(state, None),
        RunSubject::Save(name) => Opening::Name(name),
        RunSubject::Loaded(run) => Opening::Run(run),
        RunSubject::Task(text) => Opening::Task(text),
        RunSubject::Code(code) => Opening::Code(code),
        RunSubject::Slides(name) => {
            // A lesson opens for a student, who goes through it alone.
            let is_listed = included_text(&name).is_none() && !Path::new(&name).exists();
            if args.lecture.is_some() || is_listed {
                Opening::Lecture(name, args.from.unwrap_or((1, 1)))
            } else {
                Opening::Name(name)
            }
        }
    })
}
