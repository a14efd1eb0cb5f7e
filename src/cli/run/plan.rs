//! Decides before a run begins which commands it gets, and when it ends.

use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::save::SaveFolders;
use raft_play_files::teaching::slides::ScriptViewRequest;
use raft_play_labs::programs::{Programs, TimeTravel, interrupt_on_signals};
use raft_simulator::playground::{ProgramSource, TimedCommand};

use super::RunArgs;
use crate::cli::Format;
use crate::cli::start::{PreparedCluster, ScriptCommands, ScriptForm, StartArgs};
use crate::error::CliError;

/// The simulated time of a run, unless `--for` or its script says otherwise.
const DEFAULT_DURATION: Duration = Duration::from_secs(10);

/// Everything that is needed to run one cluster.
pub(super) struct RunPlan {
    pub(super) cluster: PreparedCluster,
    pub(super) timeline: RunTimeline,
    pub(super) programs: Programs,
    /// Set by Ctrl-C if servers run the user's programs.
    pub(super) interrupted: Arc<AtomicBool>,
}

/// The commands of a run, and its end.
pub(super) struct RunTimeline {
    /// All commands in order, including those after the end.
    pub(super) commands: Vec<TimedCommand>,
    /// The lines that print the cluster, with their moments.
    pub(super) view_requests: Vec<ScriptViewRequest>,
    pub(super) end: VirtualTime,
    /// The number of events that are executed at `end`. `u32::MAX` means all.
    pub(super) events_at_end: u32,
    /// False for a lecture, a plain script and a share code, whose authors have watched the run
    /// continue after the violation.
    pub(super) stops_at_violations: bool,
    /// The number of typed commands and view commands that were dropped because they follow the
    /// end.
    pub(super) dropped_line_count: usize,
    /// The file of the commands, for messages.
    pub(super) script_path: PathBuf,
}

impl RunPlan {
    /// Plans the run of `cluster`, and prints the warnings about its script.
    pub(super) fn new(
        mut cluster: PreparedCluster,
        save_folders: &SaveFolders,
        args: &RunArgs,
        stderr: &mut impl Write,
    ) -> Result<Self, CliError> {
        if let Some(script) = &cluster.commands {
            warn_if_recorded_by_other_version(script, stderr)?;
        }

        let interrupted = Arc::new(AtomicBool::new(false));
        if !args.programs.is_empty() {
            interrupt_on_signals(&interrupted)?;
        }
        let new_programs =
            |time_travel| Programs::new(args.programs.clone(), time_travel, Arc::clone(&interrupted));

        // To find the effect of a plain line, the rehearsal looks ahead and then goes back in time.
        let script_form = cluster.commands.as_ref().map(|script| &script.form);
        let rehearsal_time_travel = match script_form {
            Some(ScriptForm::Plain(_)) => TimeTravel::Possible,
            _ => TimeTravel::Impossible,
        };
        let timeline = RunTimeline::take_from_cluster(
            &mut cluster,
            save_folders,
            new_programs(rehearsal_time_travel).into_source().as_deref(),
            args,
            stderr,
        )?;

        Ok(Self {
            cluster,
            timeline,
            programs: new_programs(TimeTravel::Impossible),
            interrupted,
        })
    }
}

impl RunTimeline {
    /// Takes the script out of `cluster`, schedules its commands, and decides when the run ends.
    fn take_from_cluster(
        cluster: &mut PreparedCluster,
        save_folders: &SaveFolders,
        rehearsal_programs: Option<&dyn ProgramSource>,
        args: &RunArgs,
        stderr: &mut impl Write,
    ) -> Result<Self, CliError> {
        // Inspect the script first, because scheduling consumes it.
        let script = cluster.commands.as_ref();
        let script_path = script.map_or_else(|| cluster.name.clone().into(), |script| script.path.clone());
        let script_form = script.map(|script| &script.form);
        let stops_at_violations = !matches!(script_form, Some(ScriptForm::Plain(_) | ScriptForm::Exact(_)));
        let has_only_do_lines =
            matches!(script_form, Some(ScriptForm::Plain(plain)) if plain.has_only_command_line_commands());
        let script_decides_end = args.duration.is_none() && script.is_some_and(ScriptCommands::has_end);

        // The default duration must not skip a command. If it would, it counts from the last one.
        let duration = args.duration.unwrap_or(DEFAULT_DURATION);
        let mut duration_end = cluster.start_time().after(duration);
        if args.duration.is_none()
            && let Some(last_command_time) = script.and_then(ScriptCommands::last_command_time)
            && last_command_time > duration_end
        {
            duration_end = last_command_time.after(duration);
        }

        let time_limit = if script_decides_end {
            None
        } else {
            Some(duration_end)
        };
        let schedule =
            cluster.take_script_and_build_schedule(save_folders, rehearsal_programs, time_limit)?;
        for remark in &schedule.remarks {
            writeln!(stderr, "warning: {remark}")?;
        }

        let (end, events_at_end) = match schedule.end {
            // The lines of `--do` can make a run longer, but not shorter.
            Some((time, _)) if has_only_do_lines && time <= duration_end => (duration_end, u32::MAX),
            Some(script_end) if script_decides_end => script_end,
            _ => (duration_end, u32::MAX),
        };

        // The JSON format prints only one object, at the end.
        let mut view_requests = schedule.view_requests;
        if args.format == Format::Json {
            for ScriptViewRequest { command, .. } in view_requests.drain(..) {
                writeln!(stderr, "warning: `{command}` prints nothing with --format json")?;
            }
        }
        let late_view_count = view_requests.extract_if(.., |request| request.time > end).count();

        Ok(Self {
            commands: schedule.commands,
            view_requests,
            end: end.max(cluster.start_time()),
            events_at_end,
            stops_at_violations,
            dropped_line_count: schedule.dropped_command_count + late_view_count,
            script_path,
        })
    }
}

fn warn_if_recorded_by_other_version(script: &ScriptCommands, stderr: &mut impl Write) -> io::Result<()> {
    if let ScriptForm::Timed(timed) | ScriptForm::Recorded(timed) = &script.form
        && timed.script.is_of_other_simulator()
    {
        let path = script.path.display();
        writeln!(
            stderr,
            "{path}: another version recorded it, so this run can differ from that one"
        )?;
    }
    Ok(())
}

/// Collects the options of `run` that say how the run starts.
pub(super) fn collect_start_args(args: &RunArgs) -> StartArgs<'_> {
    StartArgs {
        file: args.save_to_load.as_deref(),
        open: args.open.clone(),
        nodes: args.nodes,
        seed: args.seed,
        rules: args.rules.clone(),
        commands: args.commands.as_deref(),
        data_dir: args.data_dir.as_deref(),
        first_slide: None,
        do_lines: args.first_lines.clone(),
        has_programs: !args.programs.is_empty(),
        prefers_logs: false,
    }
}

/// Returns a copy of `args` that writes no output files.
pub(super) fn without_output_files(args: &RunArgs) -> RunArgs {
    RunArgs {
        save: None,
        history: None,
        lamport: None,
        stretch: None,
        #[cfg(feature = "tui")]
        record: None,
        ..args.clone()
    }
}
