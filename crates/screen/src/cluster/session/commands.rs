//! Gives commands to the cluster, records them, and repeats a recorded run.

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::player::{CommandPlayer, PlayerStopReason};
use raft_simulator::playground::{Command, CommandError, PORTION, TimedCommand};

use super::{Playable, REPLAY_MOST, Session};
use crate::cluster::details::details;

/// A recorded run.
#[derive(Clone, Copy, Debug)]
pub struct Recording<'a> {
    /// The commands, in order of time.
    pub commands: &'a [TimedCommand],
    /// The current time, at which the recording ends.
    pub until: VirtualTime,
    /// The number of events that have been executed at that time.
    pub events: u32,
}

impl<W: Playable> Session<W> {
    /// Returns the recorded commands.
    pub fn commands(&self) -> &[TimedCommand] {
        self.timeline.commands()
    }

    /// Returns the recorded run up to the current moment.
    pub fn run_so_far(&self) -> Recording<'_> {
        Recording {
            commands: self.commands(),
            until: self.cluster.now,
            events: self.carried_out(),
        }
    }

    /// Returns the whole run of the current branch, also if the session shows its past. If the last
    /// command was undone, the run ends before it.
    pub fn whole_run(&self) -> Recording<'_> {
        if self.travels.has_undone() {
            return self.run_so_far();
        }
        let end = self.timeline.end();
        Recording {
            commands: self.timeline.branch().commands(),
            until: end.at,
            events: end.after,
        }
    }

    /// Returns true if the run is short enough to be shared and repeated.
    pub fn is_repeatable(&self) -> bool {
        self.world.happened().saturating_sub(self.begun) <= REPLAY_MOST
    }

    /// Executes a command of the user, records it, and counts it as work that must be saved.
    ///
    /// # Errors
    ///
    /// Returns the reason if the command is invalid. Nothing is recorded then.
    pub fn command(&mut self, command: Command) -> Result<(), CommandError> {
        self.execute_and_record(command)?;
        self.note_change();
        if self.is_mirrored() {
            self.world.resume_files();
        }
        Ok(())
    }

    /// Like [`command`](Self::command), for a command that is not the user's own.
    pub(crate) fn scripted_command(&mut self, command: Command) -> Result<(), CommandError> {
        self.as_script(|session| session.execute_and_record(command))
    }

    pub(super) fn as_script<T>(&mut self, commands: impl FnOnce(&mut Self) -> T) -> T {
        self.is_scripted = true;
        let done = commands(self);
        self.is_scripted = false;
        done
    }

    /// Executes a command, records it in the timeline, and adds its events to the Story. The moves of a level
    /// call this directly, because they are no work that must be saved.
    pub(crate) fn execute_and_record(&mut self, command: Command) -> Result<(), CommandError> {
        if let Some(live) = self.live {
            if !live.follows {
                let reason = "This is the past. End returns to the running cluster";
                return Err(CommandError::Observed(reason.to_owned()));
            }
            // The recording contains the command.
            return self.world.command(command);
        }

        let moment = self.timeline.here(&self.world);
        let story_line_count = self.world.told();
        self.world.command(command.clone())?;
        let left_branch = self.timeline.command(&mut self.world, moment, command);
        self.branched(left_branch, story_line_count);
        self.leave_cursor();
        self.collect_story_lines();
        self.refresh_derived_state();
        Ok(())
    }

    /// Repeats a recorded run. It ends at the time `until`, after `events` events at that time.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if a command fails, or if the run is longer than
    /// [`REPLAY_MOST`]. The session then stays where the run stopped.
    pub fn replay(
        &mut self,
        commands: &[TimedCommand],
        until: VirtualTime,
        events: u32,
    ) -> Result<(), String> {
        let until = until.max(self.world.now());
        let replayed = self.at_once(|session| {
            session.work("repeating the run", until, |session| {
                session.replay_all(commands, until, events)
            })
        });
        self.collect_story_lines();
        self.refresh_derived_state();
        replayed
    }

    fn replay_all(
        &mut self,
        commands: &[TimedCommand],
        until: VirtualTime,
        events: u32,
    ) -> Result<(), String> {
        for timed in commands {
            self.replay_into(timed.at, timed.after)?;
            let done = self.replay_command(timed);
            done.map_err(|error| format!("The command at {} can't be repeated: {error}", timed.at))?;
        }
        self.replay_into(until, events)
    }

    pub(super) fn replay_command(&mut self, timed: &TimedCommand) -> Result<(), CommandError> {
        let given = self.timeline.here(&self.world);
        self.world.command(timed.command.clone())?;
        self.timeline
            .command(&mut self.world, given, timed.command.clone());
        self.collect_story_lines();
        Ok(())
    }

    fn replay_into(&mut self, at: VirtualTime, after: u32) -> Result<(), String> {
        while self.is_repeatable() {
            if self.replay_portion(at, after) {
                return Ok(());
            }
            if !self.world.goes_on() {
                return Err(format!(
                    "Stopped at {} of {at} s. Space continues from here",
                    self.world.now()
                ));
            }
        }
        Err(format!(
            "The run is longer than {REPLAY_MOST} events, so it was repeated only up to {} of {at} s",
            self.world.now()
        ))
    }

    /// Executes up to [`PORTION`] events, also after violations. Returns true if the moment is reached.
    pub(super) fn replay_portion(&mut self, at: VirtualTime, after: u32) -> bool {
        let mut left = PORTION;
        let stop = self.play(&mut CommandPlayer::to(at, after), |_| {
            left -= 1;
            left > 0
        });
        self.collect_story_lines();
        stop != PlayerStopReason::Interrupted
    }

    /// Returns a sentence about a scheduled command that the cluster has refused since the last call.
    pub(crate) fn take_refusal(&mut self) -> Option<String> {
        details(&mut self.world)?.take_refusal()
    }
}
