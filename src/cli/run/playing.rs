//! Lets the player run a cluster, and prints what happens meanwhile.

use std::collections::VecDeque;
use std::io::{self, Write};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::player::{CommandPlayer, PlayerStep, PlayerStopReason};
use raft_play_files::__private::slides::ScriptStatusRequest;
use raft_play_labs::__private::programs::check_starts;
use raft_play_labs::programs::Programs;
use raft_server::machine::Inspect;
use raft_simulator::playground::{Rewind, TimedCommand, World};

use super::output::RunOutputWriter;
use crate::cli::progress::ProgressLine;
use crate::cli::start::SceneTexts;
use crate::error::CliError;

/// Number of events between two outputs. Limits the memory that long runs need.
const EVENTS_AT_ONCE: u32 = 1024;

/// The state of the run.
pub(super) struct HeadlessRun<'a, O> {
    pub(super) output: RunOutputWriter<'a, O>,
    /// The commands of the save that are still to come. The others are the user's own.
    pub(super) scripted: VecDeque<TimedCommand>,
    /// The times at which commands were executed early, because manual mode stopped time.
    pub(super) early: Vec<VirtualTime>,
    /// The executed commands, with the moments at which they were really executed.
    pub(super) done: Vec<TimedCommand>,
    /// Set by Ctrl-C if there are programs of the user.
    pub(super) interrupted: Arc<AtomicBool>,
    pub(super) programs: Programs,
    /// Shows the progress if the run prints nothing.
    pub(super) line: ProgressLine,
}

impl<O: Write> HeadlessRun<'_, O> {
    /// Names the commands that were not executed, or before their time.
    pub(super) fn complain_of_commands(
        &self,
        (left, end): (usize, VirtualTime),
        path: &Path,
        complaints: &mut impl Write,
    ) -> io::Result<()> {
        if left > 0 {
            writeln!(
                complaints,
                "{}: {} not executed, because the run ended at {end}",
                path.display(),
                commands_were(left)
            )?;
        }
        let Some(stopped) = self.early.last() else {
            return Ok(());
        };
        writeln!(
            complaints,
            "{}: {} executed before their time, because manual mode stopped time at {stopped}",
            path.display(),
            commands_were(self.early.len())
        )
    }

    /// Plays up to each `status` line of the script, and prints the cluster there.
    pub(super) fn print_statuses<M: Inspect + Default>(
        &mut self,
        world: &mut World<M>,
        statuses: &[ScriptStatusRequest],
        commands: &[TimedCommand],
        scene: &SceneTexts,
        path: &Path,
    ) -> Result<(), CliError> {
        for status in statuses {
            self.play(
                world,
                CommandPlayer::to(status.at, status.events),
                &commands[..status.commands],
                path,
            )?;
            self.output.print_status(world, status.form, scene)?;
        }
        Ok(())
    }

    /// Gives the commands that are not done yet, plays to the end, and prints what happens. Returns true if
    /// no command is left.
    pub(super) fn play<M: Inspect + Default>(
        &mut self,
        world: &mut World<M>,
        player: CommandPlayer,
        commands: &[TimedCommand],
        path: &Path,
    ) -> Result<bool, CliError> {
        let now = world.now();
        let left = &commands[self.done.len()..];
        if let Some(first) = left.first().filter(|first| first.at < now) {
            return Err(CliError::Past {
                path: path.to_owned(),
                at: first.at,
                now,
            });
        }

        self.tell(world)?;

        let mut player = player.after(left.iter().cloned());
        let mut events: u32 = 0;
        let mut told = Ok(());
        let stop = player.play_while(world, |world, step| {
            told = match step {
                PlayerStep::Event => {
                    events = events.wrapping_add(1);
                    self.after_event(world, commands, events)
                }
                PlayerStep::Command(timed) => self.after_command(world, timed),
            };
            told.is_ok()
        });
        told?;
        self.tell(world)?;

        match stop {
            PlayerStopReason::Refused(TimedCommand { at, .. }, source) => Err(CliError::Command {
                path: path.to_owned(),
                at,
                source,
            }),
            PlayerStopReason::Goal
            | PlayerStopReason::Limit
            | PlayerStopReason::Interrupted
            | PlayerStopReason::Violation => Ok(player.commands_left() == 0),
        }
    }

    fn after_event<M: Inspect + Default>(
        &mut self,
        world: &mut World<M>,
        commands: &[TimedCommand],
        events: u32,
    ) -> Result<(), CliError> {
        // The lines before a command must not be credited to it.
        let next = commands.get(self.done.len());
        let is_before_command = next.is_some_and(|next| !Rewind::is_due_before(world, next.at, next.after));
        if is_before_command || events.is_multiple_of(EVENTS_AT_ONCE) {
            self.tell(world)?;
            self.line.show(|| format!("running: {} s", world.now()));
        }
        Ok(())
    }

    fn after_command<M: Inspect + Default>(
        &mut self,
        world: &mut World<M>,
        timed: &TimedCommand,
    ) -> Result<(), CliError> {
        self.early.extend((world.now() < timed.at).then(|| world.now()));
        self.done.push(TimedCommand {
            at: world.now(),
            after: world.carried_out(),
            command: timed.command.clone(),
        });

        let is_scripted = self.scripted.front() == Some(timed);
        if is_scripted {
            self.scripted.pop_front();
        }
        Ok(self.output.tell(world, is_scripted)?)
    }

    /// Prints what has happened since the last call. Fails if a program of the user was stopped.
    fn tell<M: Inspect + Default>(&mut self, world: &mut World<M>) -> Result<(), CliError> {
        if self.interrupted.load(Ordering::Relaxed) {
            return Err(CliError::Interrupted);
        }
        check_starts(&self.programs)?;
        Ok(self.output.tell(world, false)?)
    }
}

fn commands_were(count: usize) -> String {
    match count {
        1 => "1 command was".to_owned(),
        count => format!("{count} commands were"),
    }
}
