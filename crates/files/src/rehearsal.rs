//! Runs a cluster in advance, without a screen, to resolve typed lines such as `crash leader` into
//! concrete commands and their moments.
//!
//! Runs are deterministic, so the resulting list of timed commands produces the same run on every
//! screen. All mistakes of a file are known before anything is shown. The prompt has its own runner,
//! because its user sees the result of each line before typing the next.

mod change_level;
mod effect;
mod facts;

use std::time::Duration;

use raft_consensus::types::{NodeId, Term, VirtualTime};
use raft_simulator::playground::{
    Checkpoint, ClusterView, Command, CommandError, Record, ServerNames, Simulation, StepTime, TimedCommand,
};

pub(crate) use self::effect::has_delayed_effect;
pub use self::effect::{
    CommandPrerequisite, default_effect_duration, effect_includes_elections, must_finish_before_next,
    refers_to_missing_leader, run_ahead_to_find_last_change,
};
pub use self::facts::{describe_actual_state, explain_unmet_condition};
use crate::language::condition::{ChangeLevel, Condition, Watch, find_latest_leader};
use crate::language::{
    LineReading, ParseContext, ServerNameResolver, StoredCommand, StoredCommandError, TimedStoredCommand,
    WAIT_MAX, WaitCommand, parse_cluster_commands, unparse_command,
};
use crate::lesson::guide::{Guide, current_watch};
use crate::lesson::{CommandKind, LectureNote};
use crate::player::{CommandPlayer, CommandSchedule, PlayableCluster, PlayerStep, PlayerStopReason};

/// Maximum number of events in a lecture or a plain script. Five idle servers have 11,000 in a minute.
pub(crate) const EVENTS_MAX: u64 = 500_000;

/// A section of a run: its commands, and the moment at which it ends.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunSegment {
    /// The commands, in order.
    pub commands: Vec<TimedCommand>,
    /// The time at its end.
    pub until: VirtualTime,
    /// Number of events that are executed at that time.
    pub events: u32,
    /// Hash of the trace at its end.
    pub hash: u128,
    /// The server whose response to a request ends the segment. The log view then highlights what
    /// decided that response.
    pub decider: Option<NodeId>,
}

/// Why a rehearsal can't do what a file asks for.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RehearsalError {
    /// The line is invalid for this cluster.
    #[error("{0}")]
    Unreadable(String),
    /// The command needs a leader.
    #[error("No server leads at this moment. Give the command later, or name a server")]
    NoLeader,
    /// The cluster has refused the command for another reason.
    #[error("{0}")]
    Refused(String),
    /// A condition was not met in time.
    #[error("This does not happen within {} s. Instead, {instead}", WAIT_MAX.as_secs())]
    Unmet {
        /// The state of the cluster in a few words.
        instead: String,
    },
    /// Time must advance, but the cluster is in manual mode.
    #[error("Time stands still in manual mode. `manual off` ends it")]
    Manual,
    /// The budget of events is used up.
    #[error(
        "The run has more than {EVENTS_MAX} events here, which is the limit. Wait less, or slow the workload"
    )]
    TooLong,
}

/// A cluster that is played in advance. Violations do not stop it.
pub struct Rehearsal {
    world: Simulation,
    names: ServerNames,
    reading: LineReading,
    progress: RehearsalProgress,
    /// The trace records of the last command or event.
    latest_records: Vec<Record>,
    /// The number of events that may still be executed.
    event_budget: u64,
    /// True if conditions are checked only after the events that can change them.
    skips_messages: bool,
}

/// The state besides the world that a checkpoint must restore.
#[derive(Clone, Default)]
struct RehearsalProgress {
    schedule: CommandSchedule,
    executed_commands: Vec<TimedCommand>,
    /// The number of earlier commands that a claim such as `you crash` ignores.
    ignored_commands: usize,
    /// The leader of the highest term so far, sampled before each command.
    latest_leader: Option<(Term, NodeId)>,
}

/// A saved state to which a rehearsal can return.
pub(crate) struct RehearsalCheckpoint {
    world: Checkpoint,
    progress: RehearsalProgress,
}

impl Rehearsal {
    /// Creates a rehearsal from a cluster and the commands that are scheduled for it.
    pub fn new(world: Simulation, scheduled: &[TimedCommand]) -> Self {
        Self {
            world,
            names: ServerNames::default(),
            reading: LineReading::Current,
            progress: RehearsalProgress {
                schedule: CommandSchedule::new(scheduled.iter().cloned()),
                ..RehearsalProgress::default()
            },
            latest_records: Vec::new(),
            event_budget: EVENTS_MAX,
            skips_messages: false,
        }
    }

    /// Sets the number of events that may be executed.
    #[must_use]
    pub fn with_event_budget(self, event_budget: u64) -> Self {
        Self { event_budget, ..self }
    }

    /// Sets whether a condition is checked only after the events that can change it. This saves
    /// time across thousands of long runs.
    #[must_use]
    pub fn skipping_irrelevant_condition_checks(self, skips_messages: bool) -> Self {
        Self {
            skips_messages,
            ..self
        }
    }

    /// Sets the server names that commands may use: the names that users type, not the displayed
    /// ones.
    #[must_use]
    pub fn with_server_names(self, names: ServerNames) -> Self {
        Self { names, ..self }
    }

    /// Sets how typed lines are read.
    #[must_use]
    pub(crate) fn with_reading(self, reading: LineReading) -> Self {
        Self { reading, ..self }
    }

    /// Resolves each line of a script into concrete commands, in the cluster at that line's moment.
    ///
    /// The result includes commands that the cluster refuses, so that the real run reports them.
    pub fn resolve_script_lines(
        self,
        lines: &[TimedStoredCommand],
    ) -> Result<Vec<TimedCommand>, StoredCommandError> {
        self.resolve_allowed_script_lines(lines, |_, _, _| true)
    }

    /// Like [`resolve_script_lines`](Self::resolve_script_lines), but drops the lines that
    /// `is_allowed` rejects.
    ///
    /// `is_allowed` gets a line, its commands, and the number of commands resolved before it. It is
    /// not called for the lines after the last typed one.
    pub(crate) fn resolve_allowed_script_lines(
        mut self,
        lines: &[TimedStoredCommand],
        mut is_allowed: impl FnMut(&TimedStoredCommand, &[Command], usize) -> bool,
    ) -> Result<Vec<TimedCommand>, StoredCommandError> {
        // Only typed lines, such as `crash leader`, depend on the cluster. So the simulation can
        // stop after the last of them.
        let last_typed_index = lines.iter().rposition(|line| line.to_timed_command().is_none());
        let simulated_count = last_typed_index.map_or(0, |index| index + 1);
        let (simulated_lines, remaining_lines) = lines.split_at(simulated_count);

        let mut resolved_commands = Vec::new();
        for line in simulated_lines {
            self.run_to_moment(line.at, line.after)
                .map_err(|error| line.stored.build_error(error))?;

            let commands = self.resolve_stored_command(&line.stored)?;
            if !is_allowed(line, &commands, resolved_commands.len()) {
                continue;
            }

            for command in commands {
                // Keep a refused command too, so that the real run reports it.
                drop(self.resume_and_execute(command.clone()));
                resolved_commands.push(TimedCommand {
                    at: line.at,
                    after: line.after,
                    command,
                });
            }
        }

        resolved_commands.extend(
            remaining_lines
                .iter()
                .filter_map(TimedStoredCommand::to_timed_command),
        );
        Ok(resolved_commands)
    }

    /// Resolves a command from a file, e.g. `Crash(3)` or `"crash leader"`, in the current cluster.
    pub(crate) fn resolve_stored_command(
        &mut self,
        stored_command: &StoredCommand,
    ) -> Result<Vec<Command>, StoredCommandError> {
        if let Some(serialized_command) = stored_command.as_serialized_command() {
            return Ok(vec![serialized_command.clone()]);
        }

        let typed_line = self.with_parse_context(|context| stored_command.to_line_in(context));
        self.parse_command_line(&typed_line)
            .map_err(|error| stored_command.build_error(error))
    }

    /// Parses a typed line, e.g. `crash leader`, into commands for the current cluster.
    pub(crate) fn parse_command_line(&mut self, line: &str) -> Result<Vec<Command>, RehearsalError> {
        self.with_parse_context(|context| match parse_cluster_commands(line, context) {
            Ok(commands) => Ok(commands),
            Err(_) if refers_to_missing_leader(line, context.cluster) => Err(RehearsalError::NoLeader),
            Err(message) => Err(RehearsalError::Unreadable(message)),
        })
    }

    /// Returns the server names as messages to the user display them.
    pub(crate) fn server_display_names(&self) -> ServerNames {
        ServerNameResolver::new(&self.names).display_names()
    }

    /// Formats a command as the line that a user would type for it in the current cluster.
    pub(crate) fn format_command_line(&mut self, command: &Command) -> String {
        self.with_parse_context(|context| unparse_command(command, context))
    }

    /// Returns e.g. `S1 leads term 2, S3 down, 4 committed`.
    ///
    /// It includes the highest commit index, because many command blocks change nothing else.
    pub(crate) fn summarize_cluster(&mut self) -> String {
        let cluster = self.view_without_contents();
        let summary = facts::summarize_cluster(&cluster, &self.server_display_names());

        let commit_indices = cluster.nodes.iter().map(|node| node.commit.number());
        let highest_commit_index = commit_indices.max().unwrap_or(0);
        if highest_commit_index == 0 {
            return summary;
        }
        format!("{summary}, {highest_commit_index} committed")
    }

    /// Calls `callback` with the context for parsing commands in the current cluster.
    pub(crate) fn with_parse_context<T>(&mut self, callback: impl FnOnce(&ParseContext<'_>) -> T) -> T {
        callback(&ParseContext {
            cluster: &self.view_without_contents(),
            selected: None,
            disks: &self.world.disk_overrides(),
            names: ServerNameResolver::new(&self.names).with_reading(self.reading),
            machine_vtable: self.world.machine_vtable(),
        })
    }

    /// Resumes the cluster if a violation has halted it, and executes a command.
    pub(crate) fn resume_and_execute(&mut self, command: Command) -> Result<(), RehearsalError> {
        self.go_on();

        match self.execute_command(command) {
            Ok(()) => Ok(()),
            Err(CommandError::NoLeader) => Err(RehearsalError::NoLeader),
            Err(error) => {
                let message = self
                    .server_display_names()
                    .replace_usual_names(&error.to_string());
                Err(RehearsalError::Refused(message))
            }
        }
    }

    /// Explains why a server refused the request that was just executed, e.g.
    /// `S2 refuses this, because it does not lead`. Returns `None` if no server did.
    pub(crate) fn describe_latest_refusal(&self) -> Option<String> {
        let message = self.latest_records.iter().find_map(facts::describe_refusal)?;
        Some(self.server_display_names().replace_usual_names(&message))
    }

    fn replace_latest_records(&mut self) {
        self.latest_records.clear();
        self.world.drain_records_into(&mut self.latest_records);
    }

    /// Starts a new block of commands. Claims such as `you crash` then ignore all earlier commands.
    pub(crate) const fn begin_command_block(&mut self) {
        self.progress.ignored_commands = self.progress.executed_commands.len();
    }

    /// Creates a player for an `until` or `wait` line.
    pub fn create_player_for_wait(&self, wait: &WaitCommand) -> CommandPlayer {
        CommandPlayer::for_wait_command(
            wait,
            self.progress.latest_leader,
            self.progress.ignored_commands,
            self.now(),
        )
    }

    /// Creates a watch for `condition` that knows the latest leader, even if a command has stopped it.
    pub fn create_condition_watch(&self, condition: Condition) -> Watch {
        Watch::new(condition).with_latest_leader(self.progress.latest_leader)
    }

    /// True if the last event can have changed whether `condition` is met.
    pub fn can_last_event_affect(&self, condition: &Condition) -> bool {
        self.last_event_change_level() >= condition.min_relevant_change_level()
    }

    /// Advances the cluster as an `until` or `wait` line demands.
    pub(crate) fn play_wait_command(&mut self, wait: &WaitCommand) -> Result<(), RehearsalError> {
        // Time stands still in manual mode, so only a wait of zero length can finish.
        let is_zero_wait = *wait == WaitCommand::For(Duration::ZERO);
        if self.world.is_manual() && !is_zero_wait {
            return Err(RehearsalError::Manual);
        }

        let player = self.create_player_for_wait(wait);
        match wait {
            WaitCommand::Until(condition) => self.play_to_goal(player, Some(condition)),
            WaitCommand::For(_) | WaitCommand::Events(_) => self.play(player).map(drop),
        }
    }

    /// Plays a note as a lecture does: calls `execute_commands`, and then waits for the note's
    /// duration and condition.
    ///
    /// The outer error comes from `execute_commands`, and the inner one from the wait.
    pub(crate) fn play_lecture_note<E>(
        &mut self,
        note: &LectureNote,
        execute_commands: impl FnOnce(&mut Self) -> Result<(), E>,
    ) -> Result<Result<(), RehearsalError>, E> {
        // Create the player first, because the condition can refer to what the commands change.
        let min_duration = Duration::from_millis(u64::from(note.for_ms.unwrap_or(0)));
        let player = CommandPlayer::for_lecture_note(note.until.clone(), min_duration, self);

        execute_commands(self)?;

        let wait_result = self.play_to_goal(player, note.until.as_ref());
        Ok(wait_result)
    }

    /// Plays until the player reaches its goal. Otherwise, the error explains why not.
    ///
    /// `condition` is the goal's condition, and is only used for that explanation.
    fn play_to_goal(
        &mut self,
        player: CommandPlayer,
        condition: Option<&Condition>,
    ) -> Result<(), RehearsalError> {
        let earliest_goal_time = player.earliest_goal_time();
        let stop_reason = self.play(player)?;
        if stop_reason == PlayerStopReason::Goal {
            return Ok(());
        }

        let is_goal_in_future = earliest_goal_time.is_some_and(|time| self.now() < time);
        if self.world.is_manual() && is_goal_in_future {
            return Err(RehearsalError::Manual);
        }

        Err(explain_unmet_condition(
            condition,
            &self.world.snapshot(),
            &self.server_display_names(),
        ))
    }

    /// Like [`CommandPlayer::play`], but fails if the event budget runs out.
    pub fn play(&mut self, player: CommandPlayer) -> Result<PlayerStopReason, RehearsalError> {
        self.play_while(player, |_, _| true)
    }

    /// Like [`CommandPlayer::play_while`], but fails if the event budget runs out.
    pub fn play_while(
        &mut self,
        mut player: CommandPlayer,
        mut should_continue: impl FnMut(&mut Self, PlayerStep<'_>) -> bool,
    ) -> Result<PlayerStopReason, RehearsalError> {
        let mut is_over_budget = false;
        let stop_reason = player.play_while(self, |rehearsal, step| {
            if step == PlayerStep::Event {
                if rehearsal.event_budget == 0 {
                    is_over_budget = true;
                    return false;
                }
                rehearsal.event_budget -= 1;
            }
            should_continue(rehearsal, step)
        });

        if is_over_budget {
            return Err(RehearsalError::TooLong);
        }
        Ok(stop_reason)
    }

    /// Executes all events before `time` and the first `event_count` events at `time`, and leaves
    /// the clock at `time`.
    pub(crate) fn run_to_moment(
        &mut self,
        time: VirtualTime,
        event_count: u32,
    ) -> Result<(), RehearsalError> {
        self.play(CommandPlayer::until_moment(time, event_count))?;
        Ok(())
    }

    /// Returns the current time, and the number of events and scheduled commands executed at it.
    pub(crate) fn current_moment(&self) -> (VirtualTime, u32) {
        (self.now(), self.carried_out())
    }

    /// Returns the cluster. The rehearsal does not record changes that are made through it.
    pub const fn world_mut(&mut self) -> &mut Simulation {
        &mut self.world
    }

    pub(crate) fn snapshot(&mut self) -> ClusterView {
        self.world.snapshot()
    }

    pub(crate) const fn remaining_event_budget(&self) -> u64 {
        self.event_budget
    }

    /// Returns the scheduled commands that have not been executed yet.
    pub(crate) fn scheduled_commands(&self) -> Vec<TimedCommand> {
        self.progress.schedule.pending_commands().cloned().collect()
    }

    /// Returns the number of commands executed so far.
    pub(crate) const fn executed_command_count(&self) -> usize {
        self.progress.executed_commands.len()
    }

    /// True if a command of this kind was executed.
    pub(crate) fn has_executed(&self, kind: CommandKind) -> bool {
        self.progress
            .executed_commands
            .iter()
            .any(|timed_command| CommandKind::of(&timed_command.command) == kind)
    }

    /// Returns the run so far, without its first `skipped_commands` commands.
    ///
    /// The segment includes the scheduled commands that were executed, so it must be replayed on a
    /// save that does not schedule them again.
    pub(crate) fn run_segment_after(&self, skipped_commands: usize) -> RunSegment {
        RunSegment {
            commands: self.progress.executed_commands[skipped_commands..].to_vec(),
            until: self.world.now(),
            events: self.world.carried_out(),
            hash: self.world.trace_hash(),
            decider: None,
        }
    }

    /// Saves the current state. Returns `None` if a recent disk failure prevents copying it.
    pub(crate) fn create_checkpoint(&mut self) -> Option<RehearsalCheckpoint> {
        Some(RehearsalCheckpoint {
            world: self.world.checkpoint().ok()?,
            progress: self.progress.clone(),
        })
    }

    /// Returns to a saved state. The event budget that was spent since then is not refunded.
    pub(crate) fn restore_checkpoint(&mut self, checkpoint: &RehearsalCheckpoint) {
        self.world
            .return_to(&checkpoint.world)
            .expect("a world without programs and files can return to its checkpoint");
        self.progress = checkpoint.progress.clone();
    }
}

impl StepTime for Rehearsal {
    fn now(&self) -> VirtualTime {
        self.world.now()
    }

    fn carried_out(&self) -> u32 {
        self.progress.schedule.carried_out(&self.world)
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        self.progress.schedule.next_event_at(&self.world)
    }

    fn step(&mut self) -> bool {
        let due_command = self
            .progress
            .schedule
            .advance_to_and_take_due_command(&mut self.world);
        if let Some(scheduled) = due_command {
            // Ignore a refusal: earlier commands may have made this one impossible. The `check`
            // command reports a scheduled command that never works.
            drop(self.execute_command(scheduled.command));
            return true;
        }

        let has_stepped = self.world.step();
        self.replace_latest_records();
        has_stepped
    }

    fn advance_clock_to(&mut self, time: VirtualTime) {
        self.world.advance_clock_to(time);
    }

    fn is_halted(&self) -> bool {
        self.world.is_halted()
    }

    fn go_on(&mut self) {
        self.world.go_on();
    }
}

impl PlayableCluster for Rehearsal {
    fn execute_command(&mut self, command: Command) -> Result<(), CommandError> {
        // Remember the leader first, because the command may stop it.
        let current_leader = find_latest_leader(&self.view_without_contents());
        self.progress.latest_leader = current_leader.max(self.progress.latest_leader);

        let timed_command = TimedCommand {
            at: self.world.now(),
            after: self.world.carried_out(),
            command: command.clone(),
        };
        self.world.command(command)?;

        self.progress.executed_commands.push(timed_command);
        self.replace_latest_records();
        Ok(())
    }

    fn snapshot(&mut self) -> ClusterView {
        self.world.snapshot()
    }

    fn view_without_contents(&mut self) -> ClusterView {
        self.world.view_without_contents()
    }

    fn executed_commands(&self) -> &[TimedCommand] {
        &self.progress.executed_commands
    }

    fn last_event_change_level(&self) -> ChangeLevel {
        // The highest level makes callers check their condition after every event.
        if !self.skips_messages {
            return ChangeLevel::Anything;
        }

        let change_levels = self
            .latest_records
            .iter()
            .map(change_level::change_level_of_record);
        change_levels.max().unwrap_or(ChangeLevel::Message)
    }
}

impl Guide {
    /// Returns a player that runs from `now` until the condition of the guide's step is met, or `None` if
    /// the step has none. What the user has done since the step began counts.
    pub fn create_player_for_current_step(&self, now: VirtualTime) -> Option<CommandPlayer> {
        let (watch, commands_before_step) = current_watch(self)?;
        Some(CommandPlayer::for_watch(watch, commands_before_step, now))
    }
}
