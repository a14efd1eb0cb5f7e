//! Replays the past without some of its commands, in a spare cluster. The session never changes.
//!
//! A key press waits for these replays, so their work is limited. The limits count trace records
//! instead of time, so that every machine gives the same result.

use std::collections::BTreeSet;
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_simulator::explain::StoryEvent;
use raft_simulator::explain::story::NarratedLine;
use raft_simulator::playground::{Command, Rewind as _, StepTime as _, TimedCommand};

use super::RewindableCluster;
use crate::cluster::backend::ClusterBackend;
use crate::cluster::story::Story;

/// Only commands within this number of trace records before a line can be left out. Five idle
/// servers make that many in about half a minute.
const LOOKBACK_RECORDS: u64 = 20_000;
/// Maximum number of trace records in all replays of one [`Replayer`].
const RECORDS_MAX: u64 = 200_000;

/// Replays the run up to one line of its Story.
pub(crate) struct Replayer<'a> {
    session: &'a RewindableCluster,
    spare: ClusterBackend,
    /// The time of that line.
    end: VirtualTime,
    /// The number of the branch's commands up to that line. No later command is replayed.
    command_count: usize,
    /// The commands that can be left out, oldest first.
    omissible: Vec<OmissibleCommand>,
    remaining_records: u64,
}

#[derive(Clone, Copy)]
struct OmissibleCommand {
    /// Its index among the commands of the branch.
    index: usize,
    /// The index of its line in the Story.
    line: usize,
}

/// Why a replay has ended before its time was up.
enum Interruption {
    /// The caller has seen enough.
    Satisfied,
    OutOfBudget,
}

impl RewindableCluster {
    /// Prepares replays of the run up to a line of the Story. Returns `None` if the cluster can't be
    /// copied, or if no recent command can be left out.
    pub(crate) fn prepare_replays(&self, last_line: usize) -> Option<Replayer<'_>> {
        let story = &self.story;
        let first_ordinal = story[last_line].ordinal.saturating_sub(LOOKBACK_RECORDS);
        let start = story[story.partition_point(|line| line.ordinal < first_ordinal)].at;
        let end = story[last_line].at;

        let commands = self.timeline.branch().commands();
        let first_command = commands.partition_point(|timed| timed.at < start);
        let command_count = commands.partition_point(|timed| timed.at <= end);
        if first_command >= command_count {
            return None;
        }

        let mut replayer = Replayer {
            session: self,
            spare: self.world.create_spare()?,
            end,
            command_count,
            omissible: Vec::new(),
            remaining_records: RECORDS_MAX,
        };
        replayer.locate_commands_in_story(first_command, last_line)?;
        Some(replayer)
    }
}

impl<'a> Replayer<'a> {
    /// Returns the Story of the real run.
    pub(crate) const fn story(&self) -> &'a Story {
        &self.session.story
    }

    /// Returns the lines of the commands that can be left out, oldest first.
    pub(crate) fn omissible_lines(&self) -> impl Iterator<Item = usize> {
        self.omissible.iter().map(|command| command.line)
    }

    /// Replays the run without the commands at `omitted_lines`, and lets it go on for `aftermath`.
    /// Calls `visit` with each line from the first omitted command on, until it breaks.
    ///
    /// Returns false if the replay was impossible or took too long, so that it proves nothing.
    pub(crate) fn replay_without(
        &mut self,
        omitted_lines: &BTreeSet<usize>,
        aftermath: Duration,
        mut visit: impl FnMut(&NarratedLine) -> ControlFlow<()>,
    ) -> bool {
        let omitted_commands = self
            .omissible
            .iter()
            .filter(|command| omitted_lines.contains(&command.line));
        let omitted: BTreeSet<usize> = omitted_commands.map(|command| command.index).collect();
        let Some(&first_omitted) = omitted.first() else {
            return false;
        };
        if self.go_to_command(first_omitted).is_none() {
            return false;
        }

        let mut result = self.play_commands(first_omitted..self.command_count, &omitted, &mut visit);
        if result.is_continue() {
            result = self.run_to(self.end.after(aftermath), 0, &mut visit);
        }
        !matches!(result, ControlFlow::Break(Interruption::OutOfBudget))
    }

    /// Finds the line of each command from `first_command` up to `last_line`. The timeline doesn't
    /// store it, so this takes a replay. Returns `None` if that fails.
    fn locate_commands_in_story(&mut self, first_command: usize, last_line: usize) -> Option<()> {
        let story = self.story();
        let lines_before_session = self.session.time_travel.lines_before_session;
        self.go_to_command(first_command)?;

        for index in first_command..self.command_count {
            let timed = self.command_at(index);
            self.run_to(timed.at, timed.after, &mut ignore_line)
                .continue_value()?;

            let line_number = self.spare.told().checked_sub(lines_before_session)?;
            let line = story.history().count_retained_lines(line_number);
            if line > last_line {
                self.command_count = index;
                break;
            }

            self.spare.repeat(&timed.command);
            let has_lines = self.spare.told() > lines_before_session + line_number;
            let is_line_retained = story.history().line_number_in_run(line) == line_number;
            let is_command_line = matches!(
                story.line_facts(line).event,
                StoryEvent::Action(_) | StoryEvent::Request { .. }
            );
            if matches!(timed.command, Command::Manual(_)) {
                self.omissible.clear();
            } else if has_lines && is_line_retained && is_command_line {
                self.omissible.push(OmissibleCommand { index, line });
            }
        }

        // In manual mode, commands name messages by numbers that any omission shifts. So no command
        // is left out before or during that mode.
        let is_manual = self.spare.view_without_contents().settings.manual;
        (!is_manual).then_some(())
    }

    fn command_at(&self, index: usize) -> &'a TimedCommand {
        &self.session.timeline.branch().commands()[index]
    }

    /// Takes the spare cluster to the moment just before a command. Returns `None` if that fails.
    fn go_to_command(&mut self, index: usize) -> Option<()> {
        let timeline = &self.session.timeline;
        let executed_count = timeline.restore_world_before_command(&mut self.spare, index)?;
        self.play_commands(executed_count..index, &BTreeSet::new(), &mut ignore_line)
            .continue_value()?;

        let timed = self.command_at(index);
        self.run_to(timed.at, timed.after, &mut ignore_line)
            .continue_value()
    }

    /// Executes each command of a range at its moment, except the `omitted` ones.
    fn play_commands(
        &mut self,
        indices: Range<usize>,
        omitted: &BTreeSet<usize>,
        visit: &mut impl FnMut(&NarratedLine) -> ControlFlow<()>,
    ) -> ControlFlow<Interruption> {
        for index in indices.filter(|index| !omitted.contains(index)) {
            let timed = self.command_at(index);
            self.run_to(timed.at, timed.after, visit)?;
            self.advance(visit, |spare| {
                // A refusal is normal here, e.g. of a restart whose crash was left out.
                let _ = spare.command(timed.command.clone());
            })?;
        }
        ControlFlow::Continue(())
    }

    /// Executes all events before `time` and the first `events` at `time`, also after violations.
    fn run_to(
        &mut self,
        time: VirtualTime,
        events: u32,
        visit: &mut impl FnMut(&NarratedLine) -> ControlFlow<()>,
    ) -> ControlFlow<Interruption> {
        while self.spare.is_due_before(time, events) {
            self.advance(visit, |spare| {
                spare.step();
            })?;
        }

        self.spare.go_on();
        self.spare.run_into(time, events);
        ControlFlow::Continue(())
    }

    /// Executes one event or command, charges it to the budget, and visits its lines.
    fn advance(
        &mut self,
        visit: &mut impl FnMut(&NarratedLine) -> ControlFlow<()>,
        execute: impl FnOnce(&mut ClusterBackend),
    ) -> ControlFlow<Interruption> {
        if self.remaining_records == 0 {
            return ControlFlow::Break(Interruption::OutOfBudget);
        }

        let records_before = self.spare.happened();
        self.spare.go_on();
        execute(&mut self.spare);

        // A step without a record has a price too, so that every loop ends.
        let cost = (self.spare.happened() - records_before).max(1);
        self.remaining_records = self.remaining_records.saturating_sub(cost);

        let lines = self.spare.drain_narrated_lines();
        lines
            .iter()
            .try_for_each(visit)
            .map_break(|()| Interruption::Satisfied)
    }
}

const fn ignore_line(_: &NarratedLine) -> ControlFlow<()> {
    ControlFlow::Continue(())
}
