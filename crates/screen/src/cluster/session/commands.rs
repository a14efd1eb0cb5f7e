//! Gives commands to the cluster, records them, and repeats a recorded run.

use raft_consensus::types::VirtualTime;
use raft_play_files::player::{CommandPlayer, PlayerStopReason};
use raft_simulator::playground::{Command, CommandError, PORTION, Rewind as _, StepTime as _, TimedCommand};

use super::{REPLAY_MOST, RewindableCluster};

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

impl RewindableCluster {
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
        if self.time_travel.has_undone() {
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
        let record_count = self.world.happened().saturating_sub(self.initial_trace_len);
        record_count <= REPLAY_MOST
    }

    /// Executes a command of the user, records it, and counts it as work that must be saved.
    ///
    /// # Errors
    ///
    /// Returns the reason if the command is invalid. Nothing is recorded then.
    pub fn command(&mut self, command: Command) -> Result<(), CommandError> {
        self.execute_and_record(command)?;
        self.record_user_change();
        if self.is_mirrored_to_data_folder() {
            self.world.resume_files();
        }
        Ok(())
    }

    /// Executes and records a command of a script. It doesn't count as work that must be saved.
    pub(crate) fn execute_scripted_command(&mut self, command: Command) -> Result<(), CommandError> {
        self.run_as_script(|session| session.execute_and_record(command))
    }

    /// Runs `work`, and credits its commands to a script instead of the user.
    pub(super) fn run_as_script<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        self.is_scripted = true;
        let result = work(self);
        self.is_scripted = false;
        result
    }

    /// Executes a command, records it in the timeline, and adds its events to the Story. The moves
    /// of a level call this directly, because they don't count as work that must be saved.
    pub(crate) fn execute_and_record(&mut self, command: Command) -> Result<(), CommandError> {
        if let Some(live) = self.live {
            if !live.shows_present {
                let reason = "This is the past. End returns to the running cluster";
                return Err(CommandError::Observed(reason.to_owned()));
            }
            // A real cluster's recording will contain the command, so the timeline doesn't need it.
            return self.world.command(command);
        }

        let moment = self.timeline.here(&self.world);
        let story_line_count = self.world.told();
        self.world.command(command.clone())?;

        // A command in the past begins a new branch.
        let left_branch = self.timeline.command(&mut self.world, moment, command);
        self.clear_redo_and_fork_story(left_branch, story_line_count);

        self.clear_cursor();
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
        let result = self.runner().run_on_this_thread(|runner| {
            runner
                .session
                .run_with_progress("repeating the run", until, |session| {
                    session.replay_recording_to_end(commands, until, events)
                })
        });

        self.collect_story_lines();
        self.refresh_derived_state();
        result
    }

    /// Executes each command at its recorded moment, then runs to the end of the recording.
    fn replay_recording_to_end(
        &mut self,
        commands: &[TimedCommand],
        until: VirtualTime,
        events: u32,
    ) -> Result<(), String> {
        for timed in commands {
            self.replay_events_until(timed.at, timed.after)?;
            self.replay_command(timed)
                .map_err(|error| format!("The command at {} can't be repeated: {error}", timed.at))?;
        }
        self.replay_events_until(until, events)
    }

    /// Executes a recorded command now, and adds it to the timeline.
    pub(super) fn replay_command(&mut self, timed: &TimedCommand) -> Result<(), CommandError> {
        let moment = self.timeline.here(&self.world);
        self.world.command(timed.command.clone())?;
        self.timeline
            .command(&mut self.world, moment, timed.command.clone());
        self.collect_story_lines();
        Ok(())
    }

    /// Executes all events before `time`, and the first `events` at `time`. Fails if the user stops
    /// the replay, or if the run gets too long.
    fn replay_events_until(&mut self, time: VirtualTime, events: u32) -> Result<(), String> {
        while self.is_repeatable() {
            let has_arrived = self.replay_event_batch_towards(time, events);
            if has_arrived {
                return Ok(());
            }

            let is_cancelled = !self.world.goes_on();
            if is_cancelled {
                return Err(format!(
                    "Stopped at {} of {time} s. Space continues from here",
                    self.world.now()
                ));
            }
        }
        Err(format!(
            "The run is longer than {REPLAY_MOST} events, so it was repeated only up to {} of {time} s",
            self.world.now()
        ))
    }

    /// Executes up to [`PORTION`] events, also after violations. Returns true if the cluster has
    /// reached `time`, and has executed `events` events at that time.
    pub(super) fn replay_event_batch_towards(&mut self, time: VirtualTime, events: u32) -> bool {
        let mut remaining_events = PORTION;
        let stop_reason = self
            .runner()
            .play_while(&mut CommandPlayer::until_moment(time, events), |_| {
                remaining_events -= 1;
                remaining_events > 0
            });

        self.collect_story_lines();
        stop_reason != PlayerStopReason::Interrupted
    }

    /// Returns a sentence about a scheduled command that the cluster has refused since the last call.
    pub(crate) fn take_refusal(&mut self) -> Option<String> {
        self.world.take_refusal()
    }
}
