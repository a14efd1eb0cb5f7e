//! Turns a [`RunStartSpec`] into the first thing that the screen shows.

use std::path::{Path, PathBuf};

use raft_play_files::save::script::Script;
use raft_play_files::save::{SaveFolders, SavedRun};
use raft_play_files::teaching::homework::referee::TaskLimitEnforcer;
use raft_play_files::teaching::possible::State;
use raft_play_files::teaching::slides::{SlideAddress, find_included_lecture_text};
use raft_play_screen::app::Start;
use raft_play_screen::hosts::disk::drawn_seed;
use raft_play_screen::state::opening::Opening;
use raft_play_screen::store::begin::ClusterDataFolder;
use raft_simulator::playground::TimedCommand;

use super::programs_with_time_travel;
use crate::cli::ScreenArgs;
use crate::cli::start::{PreparedCluster, RunStartSpec, RunSubject, WorldSource, labels};
use crate::error::CliError;

/// The first cluster or activity of a screen.
pub(super) struct ScreenStartupPlan {
    pub(super) opening: Opening,
    pub(super) data_folder: Option<ClusterDataFolder>,
    /// The cluster of `opening`, if it has a script. The script is played only if there is a
    /// terminal.
    scripted_cluster: Option<PreparedCluster>,
    /// The typed logs that `opening` was built from, if it has another seed or other rules.
    pub(super) typed_logs: Option<State>,
    /// The slide that `--from` names.
    first_slide: Option<SlideAddress>,
    pub(super) remarks: Vec<String>,
    /// The options that give `run` the same start, if they can't be derived from `opening`.
    pub(super) run_options: Option<String>,
    /// The lines of `--do`.
    pub(super) do_lines: Vec<String>,
    /// True if a prompt takes the place of the full screen.
    pub(super) is_prompt: bool,
}

/// A script whose commands have exact moments, so that the screen can play it.
pub(super) struct RehearsedScript {
    pub(super) script: Script,
    /// The lines that change the view instead of the cluster.
    pub(super) view_commands: Vec<String>,
}

impl From<Opening> for ScreenStartupPlan {
    fn from(opening: Opening) -> Self {
        Self {
            opening,
            data_folder: None,
            scripted_cluster: None,
            typed_logs: None,
            first_slide: None,
            remarks: Vec::new(),
            run_options: None,
            do_lines: Vec::new(),
            is_prompt: false,
        }
    }
}

impl ScreenStartupPlan {
    /// Decides what the screen opens for `start`.
    ///
    /// `configured_nodes` is the number of servers in the user's configuration.
    pub(super) fn new(
        mut start: RunStartSpec,
        save_folders: &SaveFolders,
        args: &ScreenArgs,
        configured_nodes: Option<u64>,
    ) -> Result<Self, CliError> {
        let can_have_slides = matches!(start.subject, RunSubject::Slides(_) | RunSubject::Code(_));
        if args.from.is_some() && !can_have_slides {
            return Err(CliError::Usage(
                "--from needs a lecture, as in: --lecture raft-basics".to_owned(),
            ));
        }

        // A new cluster gets a random seed and the configured size. A plain script gets neither,
        // because it must give the same run everywhere, as it does in a lecture.
        if matches!(start.subject, RunSubject::New) && !start.has_plain_script {
            start.seed.get_or_insert_with(drawn_seed);
            if args.data_dir.is_none() {
                start.nodes = start.nodes.or(configured_nodes);
            }
        }

        let data_folder = args.data_dir.clone().map(ClusterDataFolder::from);
        let Some(opening) = opening_for_unmodified_subject(&start, args) else {
            return Self::with_prepared_cluster(start, save_folders, data_folder);
        };
        Ok(Self {
            data_folder,
            first_slide: start.first_slide,
            do_lines: start.do_lines,
            ..opening.into()
        })
    }

    /// Prepares the cluster of `start` as `run` would, and returns a plan that opens that cluster.
    fn with_prepared_cluster(
        mut start: RunStartSpec,
        save_folders: &SaveFolders,
        mut data_folder: Option<ClusterDataFolder>,
    ) -> Result<Self, CliError> {
        // Read these first, because preparing the cluster changes `start`.
        let run_options = start.format_as_run_options();
        let typed_logs = match &start.subject {
            RunSubject::Logs(state) if start.commands.is_none() => Some(state.clone()),
            _ => None,
        };

        let cluster = start
            .prepare_clusters(save_folders)?
            .pop()
            .expect("a start has a cluster");
        let opening = match &cluster.source {
            &WorldSource::Fresh { nodes, seed, rules } => {
                if let Some(folder) = &mut data_folder {
                    folder.labels = labels::read_labels(&folder.path)?;
                    folder.rules = rules;
                }
                Opening::New(nodes, Some(seed))
            }
            WorldSource::Save(save, labels) => {
                let run = SavedRun::new((**save).clone(), cluster.past.clone());
                let run = run.with_machine_vtable(save_folders.machine_vtable());
                Opening::Run(Box::new(run.with_labels(labels.clone())))
            }
        };

        // For typed logs, the screen's verdict already contains the remarks.
        let remarks = if typed_logs.is_some() {
            Vec::new()
        } else {
            start.remarks
        };
        let has_script = cluster.commands.is_some();
        Ok(Self {
            opening,
            data_folder,
            scripted_cluster: has_script.then_some(cluster),
            typed_logs,
            first_slide: start.first_slide,
            remarks,
            run_options: Some(run_options),
            do_lines: start.do_lines,
            is_prompt: false,
        })
    }

    /// Hides the hints for beginners if there are commands or a prompt, and pauses on typed logs.
    pub(super) fn adjust_start_options(&self, options: &mut Start) {
        let has_commands = self.scripted_cluster.is_some() || !self.do_lines.is_empty();
        if has_commands || self.is_prompt {
            options.first_steps = false;
        }
        if self.typed_logs.is_some() {
            options.is_paused = true;
        }
    }

    /// Returns the slide that `--from` or a link names, unless `opening` already goes there.
    pub(super) fn slide_to_jump_to(&self) -> Result<Option<SlideAddress>, CliError> {
        match &self.opening {
            Opening::Code(_) | Opening::Name(_) if self.first_slide.is_some() => Ok(self.first_slide),
            // This opening contains the slide's number, so only its answer needs a jump.
            Opening::Lecture(..) => Ok(self.first_slide.filter(|address| address.is_played)),
            Opening::Code(link) if link.contains("&from=") => match SlideAddress::in_link(link) {
                Some(address) => Ok(Some(address)),
                None => Err(CliError::Usage(
                    "The end of this link is damaged. It must look like &from=3.2".to_owned(),
                )),
            },
            _ => Ok(None),
        }
    }

    /// Finds the exact moment of each command of the script. Returns `None` if there is no script.
    pub(super) fn rehearse_script(
        &mut self,
        save_store: &SaveFolders,
        args: &ScreenArgs,
    ) -> Result<Option<RehearsedScript>, CliError> {
        let Some(mut cluster) = self.scripted_cluster.take() else {
            return Ok(None);
        };
        let script_path = match &cluster.commands {
            Some(commands) => commands.path.clone(),
            None => PathBuf::new(),
        };

        // Unlike `run`, the screen continues the task of a save, so the task's limits apply.
        if cluster.task_limits.is_none()
            && let WorldSource::Save(save, _) = &cluster.source
        {
            cluster.task_limits = TaskLimitEnforcer::from_save(save);
        }

        let programs = programs_with_time_travel(&args.programs).into_source();
        let schedule = cluster.take_script_and_build_schedule(save_store, programs.as_deref(), None)?;
        self.remarks.extend(schedule.remarks);

        let start_time = cluster.start_time();
        if let Some(first) = schedule.commands.first()
            && first.at < start_time
        {
            return Err(CliError::Past {
                path: script_path,
                at: first.at,
                now: start_time,
            });
        }

        // Make the screen play the save and the script exactly as `run` does.
        let mut script = schedule.script;
        if let Opening::Run(run) = &mut self.opening {
            move_scheduled_commands_into_script(run, &mut script, schedule.commands);
            align_script_with_saved_moment(run, &mut script);
        }

        // The prompt begins at the end of the script, so it can't show the earlier moments.
        let view_commands: Vec<String> = schedule
            .view_requests
            .into_iter()
            .map(|request| request.command)
            .collect();
        if self.is_prompt && !view_commands.is_empty() {
            self.remarks.push(format!(
                "The prompt prints nothing for these lines of the script: `{}`. Type them here, or use `raft-play run`",
                view_commands.join("`, `")
            ));
        }
        Ok(Some(RehearsedScript {
            script,
            view_commands,
        }))
    }
}

/// Moves the commands that the save has scheduled up to the script's end into the script.
///
/// The screen counts scheduled commands as events, and `run` doesn't, so their runs would differ.
/// `all_commands` has the commands of both the save and the script, in order.
fn move_scheduled_commands_into_script(
    run: &mut SavedRun,
    script: &mut Script,
    all_commands: Vec<TimedCommand>,
) {
    // A task schedules its commands again, so they can't be moved.
    let is_task = run.save.solution.is_some();
    if is_task || run.save.then.is_empty() {
        return;
    }

    let last_command_time = script.commands.last().map(|command| command.at);
    let script_end = script.until.or(last_command_time);
    let (due_commands, later_commands) = all_commands
        .into_iter()
        .partition(|command| script_end.is_some_and(|end| command.at <= end));

    script.commands = due_commands;
    run.save.then = later_commands;
    run.past = None;
}

/// Makes `script` continue from the moment at which `run` was saved. Does nothing without a past.
fn align_script_with_saved_moment(run: &mut SavedRun, script: &mut Script) {
    let Some(past) = &mut run.past else {
        return;
    };

    // The script leaves behind the commands that the past has for later moments.
    let saved_moment = past.shown.moment;
    past.extend(Vec::new(), saved_moment.at, 0);

    // The script counts events from the saved moment. Add the events that had already been executed
    // at that time.
    for command in &mut script.commands {
        if command.at == saved_moment.at {
            command.after = command.after.saturating_add(saved_moment.after);
        }
    }
    if script.until == Some(saved_moment.at) {
        script.after = script
            .after
            .map(|events| events.saturating_add(saved_moment.after));
    }
}

/// Returns an opening with which the screen loads the subject itself, as if the user had opened it
/// there. The screen then knows where the subject is from.
///
/// Returns `None` if the command line changes the subject, or if the subject has no such opening.
fn opening_for_unmodified_subject(start: &RunStartSpec, args: &ScreenArgs) -> Option<Opening> {
    if !start.is_subject_unmodified() {
        return None;
    }

    let opening = match start.subject.clone() {
        RunSubject::New | RunSubject::Scene(_) | RunSubject::Recording(_) => return None,
        RunSubject::Logs(state) => Opening::Logs(state, None),
        RunSubject::Save(name) => Opening::Name(name),
        RunSubject::Loaded(run) => Opening::Run(run),
        RunSubject::Task(text) => Opening::Task(text),
        RunSubject::Code(code) => Opening::Code(code),
        RunSubject::Slides(name) => {
            // Without `--lecture`, a Markdown lecture opens for a student who goes through it alone.
            let is_scene_list = find_included_lecture_text(&name).is_none() && !Path::new(&name).exists();
            if args.lecture.is_some() || is_scene_list {
                Opening::Lecture(name, args.from.unwrap_or(SlideAddress::FIRST).numbers)
            } else {
                Opening::Name(name)
            }
        }
    };
    Some(opening)
}
