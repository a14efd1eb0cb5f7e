//! Plays the commands of a run on a cluster, and prints the events as they happen.

use std::collections::VecDeque;
use std::io::{self, IsTerminal, Write};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use raft_consensus::types::VirtualTime;
use raft_play_files::player::{CommandPlayer, PlayerStep, PlayerStopReason};
use raft_play_labs::programs::Programs;
use raft_play_labs::programs::observed::check_no_spawn_error;
use raft_simulator::explain::phrases::format_count;
use raft_simulator::playground::{Simulation, StepTime as _, TimedCommand};

use super::output::RunOutputWriter;
use super::plan::RunTimeline;
use crate::cli::Format;
use crate::cli::progress::ProgressLine;
use crate::cli::start::{SceneTexts, is_scheduled};
use crate::error::CliError;

/// Events are printed in batches of up to this size, which limits the memory of a long run.
const EVENTS_PER_BATCH: u32 = 1024;

/// The state of a run without a screen.
pub(super) struct HeadlessRun<'a, O> {
    pub(super) output: RunOutputWriter<'a, O>,
    /// The pending commands that the save has scheduled. All other commands are the user's.
    scheduled_by_save: VecDeque<TimedCommand>,
    /// The times at which commands were executed early, because manual mode stopped time.
    early_command_times: Vec<VirtualTime>,
    /// The executed commands, with the moments at which they were really executed.
    pub(super) executed: Vec<TimedCommand>,
    /// Set by Ctrl-C if servers run the user's programs.
    interrupted: Arc<AtomicBool>,
    programs: Programs,
    /// Shown only if the run prints no events to the terminal.
    pub(super) progress: ProgressLine,
}

impl<'a, O: Write> HeadlessRun<'a, O> {
    /// Creates a run that has executed no command yet. `scheduled` are the save's scheduled
    /// commands.
    pub(super) fn new(
        output: RunOutputWriter<'a, O>,
        timeline: &RunTimeline,
        scheduled: &[TimedCommand],
        programs: Programs,
        interrupted: Arc<AtomicBool>,
        format: Format,
    ) -> Self {
        // Use the timeline's copies, because a rehearsal may have changed their event counts.
        let scheduled_by_save = timeline
            .commands
            .iter()
            .filter(|command| is_scheduled(command, scheduled))
            .cloned()
            .collect();
        let is_terminal_free = format == Format::Json || !io::stdout().is_terminal();

        Self {
            output,
            scheduled_by_save,
            early_command_times: Vec::new(),
            executed: Vec::new(),
            interrupted,
            programs,
            progress: ProgressLine::new(is_terminal_free),
        }
    }

    /// Plays a timeline to its end. Warns about commands that were skipped or executed early.
    ///
    /// `postponed_count` is the number of commands that the save has scheduled for after the end.
    /// They don't count as skipped.
    pub(super) fn play_timeline(
        &mut self,
        world: &mut Simulation,
        timeline: &RunTimeline,
        scene: &SceneTexts,
        postponed_count: usize,
        stderr: &mut impl Write,
    ) -> Result<(), CliError> {
        let commands = &timeline.commands;
        let script_path = &timeline.script_path;

        // Stop at each view command of the script, such as `status`, to print the cluster.
        for request in &timeline.view_requests {
            let player = CommandPlayer::until_moment(request.time, request.events);
            self.play_commands(world, player, &commands[..request.command_count], script_path)?;
            self.output
                .print_view_command(&request.command, world, scene, stderr)?;
        }

        // Play the rest.
        let due_count = commands.partition_point(|command| command.at <= timeline.end);
        let player = CommandPlayer::until_moment(timeline.end, timeline.events_at_end)
            .stopping_at_violations(timeline.stops_at_violations);
        let executed_all = self.play_commands(world, player, &commands[..due_count], script_path)?;

        let late_count = if executed_all {
            commands.len() - due_count
        } else {
            0
        };
        let skipped_count = timeline.dropped_line_count + late_count.saturating_sub(postponed_count);
        self.warn_about_skipped_and_early_commands(skipped_count, timeline, stderr)?;
        Ok(())
    }

    /// Prints e.g. `faults.txt: 2 commands were not executed, because the run ended at 10.000`.
    fn warn_about_skipped_and_early_commands(
        &self,
        skipped_count: usize,
        timeline: &RunTimeline,
        stderr: &mut impl Write,
    ) -> io::Result<()> {
        let script_path = timeline.script_path.display();

        if skipped_count > 0 {
            writeln!(
                stderr,
                "{script_path}: {} not executed, because the run ended at {}",
                format_count(skipped_count, "command was", "commands were"),
                timeline.end
            )?;
        }

        if let Some(stop_time) = self.early_command_times.last() {
            writeln!(
                stderr,
                "{script_path}: {} executed before their time, because manual mode stopped time at {stop_time}",
                format_count(self.early_command_times.len(), "command was", "commands were")
            )?;
        }
        Ok(())
    }

    /// Runs the cluster until `player` stops, and prints the events. Returns true if all `commands`
    /// were executed.
    ///
    /// `commands` counts from the start of the run. The ones that were already executed are
    /// skipped.
    fn play_commands(
        &mut self,
        world: &mut Simulation,
        player: CommandPlayer,
        commands: &[TimedCommand],
        script_path: &Path,
    ) -> Result<bool, CliError> {
        let now = world.now();
        let pending = &commands[self.executed.len()..];
        if let Some(first) = pending.first()
            && first.at < now
        {
            return Err(CliError::Past {
                path: script_path.to_owned(),
                at: first.at,
                now,
            });
        }

        self.flush_events(world)?;

        // The callback can only return whether to continue, so its error is stored in
        // `step_result`.
        let mut player = player.with_commands(pending.iter().cloned());
        let mut event_count: u32 = 0;
        let mut step_result = Ok(());
        let stop_reason = player.play_while(world, |world, step| {
            step_result = match step {
                PlayerStep::Event => {
                    event_count = event_count.wrapping_add(1);
                    self.flush_events_if_due(world, commands, event_count)
                }
                PlayerStep::Command(command) => self.record_command_and_print_events(world, command),
            };
            step_result.is_ok()
        });
        step_result?;
        self.flush_events(world)?;

        match stop_reason {
            PlayerStopReason::Refused(TimedCommand { at, .. }, source) => Err(CliError::Command {
                path: script_path.to_owned(),
                at,
                source,
            }),
            PlayerStopReason::Goal
            | PlayerStopReason::Limit
            | PlayerStopReason::Interrupted
            | PlayerStopReason::Violation => Ok(player.pending_command_count() == 0),
        }
    }

    /// Prints the buffered events if the batch is full, or if a command is executed next.
    fn flush_events_if_due(
        &mut self,
        world: &mut Simulation,
        commands: &[TimedCommand],
        event_count: u32,
    ) -> Result<(), CliError> {
        // Events from before a command must not be credited to it, so they are printed first.
        let next_command = commands.get(self.executed.len());
        let is_command_next =
            next_command.is_some_and(|command| !world.is_due_before(command.at, command.after));
        let is_batch_full = event_count.is_multiple_of(EVENTS_PER_BATCH);

        if is_command_next || is_batch_full {
            self.flush_events(world)?;
            self.progress
                .update_text(|| format!("running: {} s", world.now()));
        }
        Ok(())
    }

    /// Records the moment at which `command` was really executed, and prints its events.
    fn record_command_and_print_events(
        &mut self,
        world: &mut Simulation,
        command: &TimedCommand,
    ) -> Result<(), CliError> {
        let now = world.now();
        if now < command.at {
            self.early_command_times.push(now);
        }
        self.executed.push(TimedCommand {
            at: now,
            after: world.carried_out(),
            command: command.command.clone(),
        });

        let is_from_save = self.scheduled_by_save.front() == Some(command);
        if is_from_save {
            self.scheduled_by_save.pop_front();
        }
        Ok(self.output.print_new_events(world, is_from_save)?)
    }

    /// Prints the buffered events. Fails after Ctrl-C, or if a user's program could not start.
    fn flush_events(&mut self, world: &mut Simulation) -> Result<(), CliError> {
        if self.interrupted.load(Ordering::Relaxed) {
            return Err(CliError::Interrupted);
        }
        check_no_spawn_error(&self.programs)?;

        Ok(self.output.print_new_events(world, false)?)
    }
}
