//! Decides before a run begins which commands it gets, and when it ends.

use std::io::Write;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::slides::ScriptStatusRequest;
use raft_play_files::save::Shelf;
use raft_play_labs::programs::{Programs, TimeTravel, interrupt_on_signals};
use raft_server::machine::Inspect;
use raft_simulator::playground::TimedCommand;

use super::{AddedRunArgs, RunArgs};
use crate::cli::Format;
use crate::cli::start::{ExplicitRunOptions, PreparedCluster, ScriptCommands, ScriptForm, StartArgs};
use crate::error::CliError;

/// The run of one cluster.
pub(super) struct RunPlan {
    pub(super) cluster: PreparedCluster,
    /// All commands in order, also those after the end.
    pub(super) commands: Vec<TimedCommand>,
    /// The moments at which the cluster is printed.
    pub(super) statuses: Vec<ScriptStatusRequest>,
    pub(super) end: VirtualTime,
    /// The number of events that are executed at `end`.
    pub(super) events: u32,
    /// False for a lesson, its lines and a share code, whose authors have watched the run go on.
    pub(super) stops_at_violations: bool,
    /// The number of typed commands after the end.
    pub(super) unread: usize,
    /// The file of the commands, for messages.
    pub(super) path: PathBuf,
    pub(super) programs: Programs,
    /// Set by Ctrl-C if there are programs of the user.
    pub(super) interrupted: Arc<AtomicBool>,
}

impl RunPlan {
    pub(super) fn of<M: Inspect + Default>(
        mut cluster: PreparedCluster,
        shelf: &Shelf,
        args: &RunArgs,
        explicit: ExplicitRunOptions,
        complaints: &mut impl Write,
    ) -> Result<Self, CliError> {
        let script = cluster.commands.as_ref();
        let path = script.map_or_else(|| cluster.name.clone().into(), |script| script.path.clone());
        if let Some(ScriptForm::Timed(written) | ScriptForm::Recorded(written)) =
            script.map(|script| &script.form)
            && written.script.is_of_other_simulator()
        {
            let path = path.display();
            writeln!(
                complaints,
                "{path}: another version recorded it, so this run can differ from that one"
            )?;
        }

        let interrupted = Arc::new(AtomicBool::new(false));
        if !args.programs.is_empty() {
            interrupt_on_signals(&interrupted)?;
        }
        let programs_for = |travel| Programs::new(args.programs.clone(), travel, Arc::clone(&interrupted));

        // To find the effect of a plain line, its rehearsal looks ahead and then goes back in time.
        let rehearsed = programs_for(match script.map(|script| &script.form) {
            Some(ScriptForm::Plain(_)) => TimeTravel::Possible,
            _ => TimeTravel::Impossible,
        });

        let goes_on = matches!(
            script.map(|script| &script.form),
            Some(ScriptForm::Plain(_) | ScriptForm::Exact(_))
        );
        let usual_end = cluster.now().after(args.duration);
        let follows_script = !explicit.has_duration && script.is_some_and(ScriptCommands::has_end);
        // The lines of `--do` can make a run longer, but not shorter.
        let is_open_ended = matches!(script.map(|script| &script.form), Some(ScriptForm::Plain(plain)) if plain.is_only_added());
        let limit = (!follows_script).then_some(usual_end);
        let schedule = cluster.schedule::<M>(shelf, rehearsed.into_source().as_deref(), limit)?;
        for remark in &schedule.remarks {
            writeln!(complaints, "warning: {remark}")?;
        }

        let (end, events) = schedule
            .end
            .filter(|(end, _)| follows_script && (!is_open_ended || *end > usual_end))
            .unwrap_or((usual_end, u32::MAX));

        let mut statuses = schedule.statuses;
        if args.format == Format::Json {
            statuses.clear();
        }
        let late = statuses.extract_if(.., |status| status.at > end).count();

        Ok(Self {
            statuses,
            end: end.max(cluster.now()),
            cluster,
            commands: schedule.commands,
            events,
            stops_at_violations: !goes_on,
            unread: schedule.unread + late,
            path,
            programs: programs_for(TimeTravel::Impossible),
            interrupted,
        })
    }
}

/// Returns what the command line says about the start.
pub(super) fn options<'a>(
    args: &'a RunArgs,
    added: &AddedRunArgs,
    explicit: ExplicitRunOptions,
) -> StartArgs<'a> {
    StartArgs {
        file: args.save_to_load.as_deref(),
        open: added.open.clone(),
        nodes: args.nodes,
        seed: explicit.has_seed.then_some(args.seed),
        rules: added.rules.clone(),
        commands: args.commands.as_deref(),
        data_dir: args.data_dir.as_deref(),
        from: None,
        first_lines: added.first_lines.clone(),
        has_programs: !args.programs.is_empty(),
    }
}

/// Returns the options for a cluster of a lesson that is not its last one. A file can describe only one.
pub(super) fn without_files(args: &RunArgs) -> RunArgs {
    RunArgs {
        save: None,
        history: None,
        lamport: None,
        #[cfg(feature = "tui")]
        record: None,
        ..args.clone()
    }
}
