//! Time travel: takes a world to any moment of its run, and lets the user continue differently from
//! there.
//!
//! A world is deterministic. So a [`Timeline`] stores all commands and some
//! [`Checkpoint`](super::Checkpoint)s. To go to a moment, it restores the last checkpoint before it
//! and replays the commands. The longer the run, the further apart are the checkpoints.
//!
//! A command in the past begins a new [`Branch`], and the previous one is kept. Random values
//! depend only on the seed and their event. So two branches differ only in the consequences of the
//! command.
//!
//! A replay runs all nodes on one thread, which is much faster than threads that wait for each other. If
//! the checkpoints use too much memory, every second one is dropped.

mod branch;
mod world;

pub use self::branch::{Branch, BranchId};

use std::sync::Arc;

use raft_consensus::types::VirtualTime;

use self::branch::TimelineCheckpoint;
use super::command::{Command, TimedCommand};
use super::host::HostKind;
use super::step_time::StepTime;

/// The operations of a world that time travel needs.
pub trait Rewind: StepTime {
    /// A copy of the world's state.
    type Checkpoint;

    /// Returns the number of trace records so far. It estimates how long a replay takes.
    fn happened(&self) -> u64;

    /// Returns the number of records so far that the user can jump to. [`Timeline::go_past`] counts these.
    fn told(&mut self) -> u64;

    /// Called after every [`PORTION`] of events of a long run. Returns false to stop the run.
    fn goes_on(&mut self) -> bool {
        true
    }

    /// Repeats a command during a replay.
    fn repeat(&mut self, command: &Command);

    /// Returns a copy of the current state, or `None` if that is impossible.
    fn checkpoint(&mut self) -> Option<Self::Checkpoint>;

    /// Returns the approximate size of a checkpoint in memory, in bytes.
    fn weight(checkpoint: &Self::Checkpoint) -> u64;

    /// Restores a checkpoint. Returns false if that is impossible. The world is then unchanged.
    fn return_to(&mut self, checkpoint: &Self::Checkpoint) -> bool;

    /// Returns the host that runs the nodes.
    fn host(&self) -> HostKind;

    /// Moves all nodes to another host.
    fn run_on(&mut self, host: HostKind);
}

/// A moment in a run. Two different states of the run never have the same moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Moment {
    /// Virtual time.
    pub at: VirtualTime,
    /// Number of events executed at this time.
    pub after: u32,
    /// Number of commands executed since the beginning of the run.
    pub commands: usize,
}

/// Number of events after which a long run calls [`Rewind::goes_on`].
pub const PORTION: u32 = 1_000;

/// A moment of a branch that can be restored without a replay.
#[derive(Debug)]
pub struct ReturnPoint<C> {
    branch: BranchId,
    moment: Moment,
    checkpoint: C,
}

impl<C> ReturnPoint<C> {
    /// Returns the branch that contains the moment.
    pub fn branch(&self) -> BranchId {
        self.branch
    }
}

/// Minimum number of records between two checkpoints.
const SPACING: u64 = 2_000;

/// All branches of a world's run.
///
/// Invariant: the world is at a moment of the current branch.
#[derive(Debug)]
pub struct Timeline<C> {
    branches: Vec<Branch<C>>,
    /// Position of the current branch in `branches`.
    current: usize,
    /// Number of the branch's commands that the world has executed.
    executed_commands: usize,
    /// Number of forks so far, including removed branches. It numbers the branches.
    forks: u32,
}

impl<C> Timeline<C> {
    /// Creates a timeline that begins at the current moment.
    pub fn new<W: Rewind<Checkpoint = C>>(world: &mut W) -> Self {
        Self::spaced(world, SPACING)
    }

    /// Like [`new`](Self::new), with another minimum number of records between two checkpoints.
    pub fn spaced<W: Rewind<Checkpoint = C>>(world: &mut W, spacing: u64) -> Self {
        let beginning = current_moment(world, 0);
        let mut timeline = Self {
            branches: vec![Branch::first_run(beginning, spacing)],
            current: 0,
            executed_commands: 0,
            forks: 0,
        };
        timeline.add_checkpoint(world, beginning);
        timeline
    }

    /// Returns the current moment.
    pub fn here<W: Rewind<Checkpoint = C>>(&self, world: &W) -> Moment {
        current_moment(world, self.executed_commands)
    }

    /// Returns the latest moment that the current branch has reached.
    pub fn end(&self) -> Moment {
        self.branch().end
    }

    /// Returns the first moment of the run.
    pub fn beginning(&self) -> Moment {
        self.branches[0].beginning
    }

    /// True if the world is before the end of the current branch.
    pub fn is_past<W: Rewind<Checkpoint = C>>(&self, world: &W) -> bool {
        self.here(world) < self.end()
    }

    /// Returns the current branch.
    pub fn branch(&self) -> &Branch<C> {
        &self.branches[self.current]
    }

    /// Returns all branches, beginning with the first run.
    pub fn branches(&self) -> &[Branch<C>] {
        &self.branches
    }

    /// Returns the commands executed so far, oldest first.
    pub fn commands(&self) -> &[TimedCommand] {
        &self.branch().commands[..self.executed_commands]
    }

    /// Returns the next command that a replay executes, or `None` after the last.
    pub fn next_command(&self) -> Option<&TimedCommand> {
        self.branch().commands.get(self.executed_commands)
    }

    /// Returns the number of checkpoints of the current branch.
    pub fn kept(&self) -> usize {
        self.branch().checkpoints.len()
    }

    /// Records a command that the world has just executed at the moment `given`. If later moments
    /// are known, this begins a new branch and returns the previous one.
    pub fn command<W: Rewind<Checkpoint = C>>(
        &mut self,
        world: &mut W,
        given: Moment,
        command: Command,
    ) -> Option<BranchId> {
        let previous_branch = (given < self.end()).then(|| self.fork(given));

        let Moment { at, after, .. } = given;
        let branch = &mut self.branches[self.current];
        branch.commands.push(TimedCommand { at, after, command });
        self.executed_commands += 1;
        self.record_progress(world);
        previous_branch
    }

    /// Begins a new branch at the current moment if later moments are known, and returns the
    /// previous branch. Otherwise returns `None`.
    pub fn leave<W: Rewind<Checkpoint = C>>(&mut self, world: &W) -> Option<BranchId> {
        let here = self.here(world);
        (here < self.end()).then(|| self.fork(here))
    }

    /// Begins a new branch at the current moment, and returns the previous one.
    fn fork(&mut self, here: Moment) -> BranchId {
        let previous_branch = self.branch().id;
        self.forks += 1;
        let fork = self
            .branch()
            .fork(BranchId(self.forks), here, self.executed_commands);
        self.branches.push(fork);
        self.current = self.branches.len() - 1;
        self.remove_excess_branch();
        previous_branch
    }

    /// If there are too many branches, removes the oldest one from which no other branch began.
    fn remove_excess_branch(&mut self) {
        if self.branches.len() <= Branch::<C>::BRANCHES_MAX {
            return;
        }

        let is_needed = |place: usize| place == self.current || self.has_fork(self.branches[place].id);
        // The first run, at position 0, is never removed.
        if let Some(place) = (1..self.branches.len()).find(|place| !is_needed(*place)) {
            self.branches.remove(place);
            if place < self.current {
                self.current -= 1;
            }
        }
    }

    /// True if another branch began from the branch `id`.
    fn has_fork(&self, id: BranchId) -> bool {
        let mut branches = self.branches.iter();
        branches.any(|branch| branch.from.is_some_and(|(parent, _)| parent == id))
    }

    /// Executes the next event, or the next known command if it comes first. Returns false if there
    /// is neither, or if a violation has stopped time.
    pub fn step<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W) -> bool {
        if let Some(&TimedCommand { at, after, .. }) = self.next_command() {
            // A command that is due at this very moment is repeated even if a violation has stopped time.
            let is_next = is_moment_before_next_event(world, at, after) && !world.is_halted();
            if is_next || is_exactly_at(world, at, after) {
                world.run_into(at, after);
                let has_arrived = has_reached(world, at, after);
                if has_arrived {
                    self.repeat_next_command(world);
                }
                self.record_progress(world);
                return has_arrived;
            }
        }

        let has_stepped = world.step();
        self.record_progress(world);
        has_stepped
    }

    /// Runs to a time and repeats the known commands on the way. Stops early at a violation, or if
    /// [`Rewind::goes_on`] returns false.
    pub fn run_until<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, until: VirtualTime) {
        while let Some(&TimedCommand { at, after, .. }) = self.next_command() {
            if at > until {
                break;
            }
            let was_stopped = !run_cancellably_to(world, at, after);
            if was_stopped || !has_reached(world, at, after) {
                return self.record_progress(world);
            }
            self.repeat_next_command(world);
        }

        // No command is left up to `until`. Execute the remaining events, including all at `until`.
        let all_events = u32::MAX;
        let was_stopped = !run_cancellably_to(world, until, all_events);
        if !was_stopped {
            world.run_until(until);
        }
        self.record_progress(world);
    }

    /// Runs to a moment beyond the end of the branch.
    pub fn run_into<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, time: VirtualTime, events: u32) {
        world.run_into(time, events);
        self.record_progress(world);
    }

    /// Returns a point to which [`return_to_point`](Self::return_to_point) can go, or `None` if the
    /// state can't be copied.
    pub fn return_point<W: Rewind<Checkpoint = C>>(&self, world: &mut W) -> Option<ReturnPoint<C>> {
        Some(ReturnPoint {
            branch: self.branch().id,
            moment: self.here(world),
            checkpoint: world.checkpoint()?,
        })
    }

    /// Restores a return point. Returns false if that is impossible. The world is then unchanged.
    pub fn return_to_point<W: Rewind<Checkpoint = C>>(
        &mut self,
        world: &mut W,
        point: &ReturnPoint<C>,
    ) -> bool {
        let Some(place) = self.branches.iter().position(|branch| branch.id == point.branch) else {
            return false;
        };

        let has_returned = run_inline(world, |world| world.return_to(&point.checkpoint));
        if has_returned {
            self.current = place;
            self.executed_commands = point.moment.commands;
        }
        has_returned
    }

    /// Repeats the next known command of the branch, if there is one.
    fn repeat_next_command<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W) {
        if let Some(next) = self.branches[self.current].commands.get(self.executed_commands) {
            world.repeat(&next.command);
            self.executed_commands += 1;
        }
    }

    /// Updates the end of the branch, and takes a checkpoint if one is needed.
    fn record_progress<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W) {
        let here = self.here(world);
        let branch = &mut self.branches[self.current];
        branch.end = branch.end.max(here);
        if branch.needs_checkpoint(here, world.happened()) {
            self.add_checkpoint(world, here);
        }
    }

    fn add_checkpoint<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, here: Moment) {
        let trace_records = world.happened();
        let navigable_records = world.told();
        if let Some(checkpoint) = world.checkpoint() {
            self.branches[self.current].add_checkpoint(TimelineCheckpoint {
                moment: here,
                trace_records,
                navigable_records,
                weight: W::weight(&checkpoint),
                checkpoint: Arc::new(checkpoint),
            });
        }
    }

    /// Takes the world to a moment of the current branch, or to the branch's end if that is
    /// earlier. Returns false if the world can't be restored, or if the replay was stopped.
    pub fn go_to<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, goal: Moment) -> bool {
        let goal = goal.clamp(self.beginning(), self.end());
        let here = self.here(world);
        let Some(saved) = self
            .branch()
            .last_checkpoint_matching(|saved| saved.moment <= goal)
        else {
            return false;
        };
        run_inline(world, |world| {
            // Between the checkpoint and the goal, the world can replay from where it is.
            let can_replay_from_here = saved.moment <= here && here <= goal;
            if !can_replay_from_here {
                let is_restored = self.restore_checkpoint(world, &saved);
                if !is_restored {
                    return false;
                }
            }
            self.replay(world, goal)
        })
    }

    /// Takes the world to the first moment of the current branch at which it has produced more than
    /// `record_count` records, as [`Rewind::told`] counts them, or to the branch's end. Returns false if the
    /// world can't be restored, or if the replay was stopped.
    pub fn go_past<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, record_count: u64) -> bool {
        let here = self.here(world);
        let Some(saved) = self.checkpoint_before_record(record_count) else {
            return false;
        };
        run_inline(world, |world| {
            // A world only runs forward, so going back needs the checkpoint. Going forward, the checkpoint
            // is a shortcut if it lies ahead of the world.
            let is_past_goal = world.told() > record_count;
            let is_checkpoint_ahead = here < saved.moment;
            if is_past_goal || is_checkpoint_ahead {
                let is_restored = self.restore_checkpoint(world, &saved);
                if !is_restored {
                    return false;
                }
            }
            self.replay_past_record(world, record_count)
        })
    }

    /// Replays step by step until the world has produced more than `record_count` records, or has reached
    /// the branch's end. Returns false if the replay was stopped.
    fn replay_past_record<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, record_count: u64) -> bool {
        let mut steps: u32 = 0;
        while world.told() <= record_count && self.is_past(world) {
            // Now and then, the world gets a chance to cancel a long replay.
            steps += 1;
            if steps.is_multiple_of(PORTION) {
                let is_cancelled = !world.goes_on();
                if is_cancelled {
                    return false;
                }
            }

            // A violation halts the world. The branch continues beyond it, so resume.
            if world.is_halted() {
                world.go_on();
            }

            let has_event_before_end = world.next_event_at().is_some_and(|at| at <= self.end().at);
            if has_event_before_end || self.next_command().is_some() {
                self.step(world);
            } else {
                // Nothing more happens in this branch: only time passes.
                self.run_until(world, self.end().at);
            }
        }
        true
    }

    /// Makes another branch the current one, and takes the world to its end. The replay ends early
    /// if [`Rewind::goes_on`] returns false. Returns false if there is no such branch, or if the
    /// world can't be restored. The world is then unchanged.
    pub fn switch<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, id: BranchId) -> bool {
        let Some(place) = self.branches.iter().position(|branch| branch.id == id) else {
            return false;
        };
        let latest_checkpoint = self.branches[place].last_checkpoint_matching(|_| true);
        let Some(saved) = latest_checkpoint else {
            return false;
        };
        run_inline(world, |world| {
            let is_restored = world.return_to(&saved.checkpoint);
            if !is_restored {
                return false;
            }
            self.current = place;
            self.executed_commands = saved.moment.commands;
            self.replay(world, self.end());
            true
        })
    }

    /// Returns the last checkpoint with up to `record_count` records. If there is none, returns the first
    /// checkpoint.
    fn checkpoint_before_record(&self, record_count: u64) -> Option<TimelineCheckpoint<C>> {
        let saved = self
            .branch()
            .last_checkpoint_matching(|saved| saved.navigable_records <= record_count);
        saved.or_else(|| self.branch().checkpoints.first().cloned())
    }

    /// Restores a checkpoint of the current branch. Returns false if that is impossible.
    fn restore_checkpoint<W: Rewind<Checkpoint = C>>(
        &mut self,
        world: &mut W,
        saved: &TimelineCheckpoint<C>,
    ) -> bool {
        let has_returned = world.return_to(&saved.checkpoint);
        if has_returned {
            self.executed_commands = saved.moment.commands;
        }
        has_returned
    }

    /// Replays the branch up to a known moment. Returns false if the replay was stopped.
    fn replay<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, goal: Moment) -> bool {
        while self.executed_commands < goal.commands
            && let Some(&TimedCommand { at, after, .. }) = self.next_command()
        {
            if !replay_through_violations(world, at, after) {
                return false;
            }
            self.repeat_next_command(world);
        }
        replay_through_violations(world, goal.at, goal.after)
    }

    /// Like [`Timeline::go_past`], for a world in any state. The timeline stays at its own moment. With
    /// `stops_short`, the world stops just before the event or the command that makes the record.
    #[doc(hidden)]
    pub fn replay_world_to_record<W: Rewind<Checkpoint = C>>(
        &mut self,
        world: &mut W,
        record_count: u64,
        stops_short: bool,
    ) -> bool {
        let Some(saved) = self.checkpoint_before_record(record_count) else {
            return false;
        };

        let executed_commands = self.executed_commands;
        let mut has_arrived = self.restore_checkpoint(world, &saved) && self.go_past(world, record_count);
        if has_arrived && stops_short {
            let before = moment_before_last_step(self, world);
            has_arrived = self.go_to(world, before);
        }

        self.executed_commands = executed_commands;
        has_arrived
    }

    /// Takes a world in any state to the last checkpoint before the command at `index` of the current
    /// branch. Returns the number of commands before that checkpoint, or `None` if it can't be restored.
    #[doc(hidden)]
    pub fn restore_world_before_command<W: Rewind<Checkpoint = C>>(
        &self,
        world: &mut W,
        index: usize,
    ) -> Option<usize> {
        let saved = self
            .branch()
            .last_checkpoint_matching(|saved| saved.moment.commands <= index)?;
        let is_restored = world.return_to(&saved.checkpoint);
        is_restored.then_some(saved.moment.commands)
    }
}

/// Returns the moment just before the command or the event that the world executed last.
fn moment_before_last_step<W: Rewind>(timeline: &Timeline<W::Checkpoint>, world: &W) -> Moment {
    let mut moment = timeline.here(world);
    let last_command = timeline.commands().last();
    let was_command = last_command.is_some_and(|last| last.at == moment.at && last.after == moment.after);
    if was_command {
        moment.commands -= 1;
    } else {
        moment.after = moment.after.saturating_sub(1);
    }
    moment
}

fn current_moment<W: Rewind>(world: &W, commands: usize) -> Moment {
    Moment {
        at: world.now(),
        after: world.carried_out(),
        commands,
    }
}

/// True if the world has executed exactly `after` events at the time `at`.
fn is_exactly_at<W: Rewind>(world: &W, at: VirtualTime, after: u32) -> bool {
    (world.now(), world.carried_out()) == (at, after)
}

/// True if the world has executed `after` events at the time `at`, or is further.
fn has_reached<W: Rewind>(world: &W, at: VirtualTime, after: u32) -> bool {
    (world.now(), world.carried_out()) >= (at, after)
}

/// True if a command that was given at the time `at`, after `after` events, comes before the next event.
fn is_moment_before_next_event<W: Rewind>(world: &W, at: VirtualTime, after: u32) -> bool {
    match world.next_event_at() {
        // At equal times, the command comes first once `after` events of that time have run. If the world
        // has not reached that time yet, none has.
        Some(event_at) if event_at == at && world.now() == at => world.carried_out() >= after,
        Some(event_at) if event_at == at => after == 0,
        Some(event_at) => event_at > at,
        None => true,
    }
}

/// Runs a replay with all nodes on one thread. That is faster, because nodes on several threads
/// would mostly wait for each other.
fn run_inline<W: Rewind, T>(world: &mut W, action: impl FnOnce(&mut W) -> T) -> T {
    let host = world.host();
    world.run_on(HostKind::Inline);
    let result = action(world);
    world.run_on(host);
    result
}

/// Like [`StepTime::run_into`], but asks [`Rewind::goes_on`] after every portion of events. Returns
/// false if it stopped the run.
fn run_cancellably_to<W: Rewind>(world: &mut W, time: VirtualTime, events: u32) -> bool {
    let mut events_in_portion: u32 = 0;
    while world.is_due_before(time, events) && world.step() {
        events_in_portion += 1;
        if events_in_portion.is_multiple_of(PORTION) {
            events_in_portion = 0;
            let is_cancelled = !world.goes_on();
            if is_cancelled {
                return false;
            }
        }
    }
    world.run_into(time, events);
    true
}

/// Runs to a moment that this branch has reached before, and continues after every violation.
/// Returns false if the run was stopped.
fn replay_through_violations<W: Rewind>(world: &mut W, at: VirtualTime, after: u32) -> bool {
    loop {
        let was_stopped = !run_cancellably_to(world, at, after);
        if was_stopped {
            return false;
        }
        if has_reached(world, at, after) || !world.is_halted() {
            return true;
        }
        // A violation has halted the world short of the goal. Resume.
        world.go_on();
    }
}
