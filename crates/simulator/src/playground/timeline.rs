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

/// The operations of a world that time travel needs.
pub trait Rewind {
    /// A copy of the world's state.
    type Checkpoint;

    /// Returns the virtual time.
    fn now(&self) -> VirtualTime;

    /// Returns the number of events executed at the current time.
    fn carried_out(&self) -> u32;

    /// Returns the time of the next event, or `None` if no event is scheduled.
    fn next_event_at(&self) -> Option<VirtualTime>;

    /// True if a violation has stopped time.
    fn is_halted(&self) -> bool;

    /// Lets time continue after a violation.
    fn go_on(&mut self);

    /// Returns the number of records so far. It measures how long a replay takes.
    fn happened(&self) -> u64;

    /// Returns the number of records so far to which the user can go.
    fn told(&mut self) -> u64;

    /// Executes the next event. Returns false if no event is scheduled, or if a violation has
    /// stopped time.
    fn step(&mut self) -> bool;

    /// Executes all events up to and including `until`, and moves time there. Stops early at a
    /// violation.
    fn run_until(&mut self, until: VirtualTime);

    /// Executes all events before `time` and the first `events` at `time`, and moves time there.
    /// Stops early at a violation.
    fn run_into(&mut self, time: VirtualTime, events: u32);

    /// True if the next event is before `time`, or is one of the first `events` at `time`.
    fn is_due_before(&self, time: VirtualTime, events: u32) -> bool {
        match self.next_event_at() {
            Some(at) if at == time && self.now() == time => self.carried_out() < events,
            Some(at) if at == time => events > 0,
            Some(at) => at < time,
            None => false,
        }
    }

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

/// Number of events after which a long run asks whether to continue.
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
    done: usize,
    /// Number of branches created so far, including forgotten ones.
    named: u32,
}

impl<C> Timeline<C> {
    /// Creates a timeline that begins at the current moment.
    pub fn new<W: Rewind<Checkpoint = C>>(world: &mut W) -> Self {
        Self::spaced(world, SPACING)
    }

    /// Like [`new`](Self::new), with another minimum number of records between two checkpoints.
    pub fn spaced<W: Rewind<Checkpoint = C>>(world: &mut W, spacing: u64) -> Self {
        let begun = moment(world, 0);
        let mut timeline = Self {
            branches: vec![Branch::first_run(begun, spacing)],
            current: 0,
            done: 0,
            named: 0,
        };
        timeline.add_checkpoint(world, begun);
        timeline
    }

    /// Returns the current moment.
    pub fn here<W: Rewind<Checkpoint = C>>(&self, world: &W) -> Moment {
        moment(world, self.done)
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
        &self.branch().commands[..self.done]
    }

    /// Returns the next command that a replay executes, or `None` after the last.
    pub fn next_command(&self) -> Option<&TimedCommand> {
        self.branch().commands.get(self.done)
    }

    /// Returns the number of checkpoints of the current branch.
    pub fn kept(&self) -> usize {
        self.branch().kept.len()
    }

    /// Records a command that the world has just executed at the moment `given`. If later moments
    /// are known, this begins a new branch and returns the previous one.
    pub fn command<W: Rewind<Checkpoint = C>>(
        &mut self,
        world: &mut W,
        given: Moment,
        command: Command,
    ) -> Option<BranchId> {
        let left = (given < self.end()).then(|| self.fork(given));
        let Moment { at, after, .. } = given;
        let branch = &mut self.branches[self.current];
        branch.commands.push(TimedCommand { at, after, command });
        self.done += 1;
        self.reached(world);
        left
    }

    /// Begins a new branch at the current moment if later moments are known, and returns the
    /// previous branch. Otherwise returns `None`.
    pub fn leave<W: Rewind<Checkpoint = C>>(&mut self, world: &W) -> Option<BranchId> {
        let here = self.here(world);
        (here < self.end()).then(|| self.fork(here))
    }

    /// Begins a new branch at the current moment, and returns the previous one.
    fn fork(&mut self, here: Moment) -> BranchId {
        let left = self.branch().id;
        self.named += 1;
        let fork = self.branch().fork(BranchId(self.named), here, self.done);
        self.branches.push(fork);
        self.current = self.branches.len() - 1;
        self.forget_branches();
        left
    }

    /// If there are too many branches, removes the oldest one from which no other branch began.
    fn forget_branches(&mut self) {
        if self.branches.len() <= Branch::<C>::BRANCHES_MAX {
            return;
        }
        let is_needed = |place: usize| {
            let id = self.branches[place].id;
            place == self.current
                || self
                    .branches
                    .iter()
                    .any(|other| other.from.is_some_and(|(from, _)| from == id))
        };
        if let Some(place) = (1..self.branches.len()).find(|place| !is_needed(*place)) {
            self.branches.remove(place);
            self.current -= usize::from(place < self.current);
        }
    }

    /// Executes the next event, or the next known command if it comes first. Returns false if there
    /// is neither, or if a violation has stopped time.
    pub fn step<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W) -> bool {
        if let Some((at, after)) = self.next_command().map(|next| (next.at, next.after)) {
            let is_next = match world.next_event_at() {
                Some(event) if event == at && world.now() == at => world.carried_out() >= after,
                Some(event) if event == at => after == 0,
                Some(event) => event > at,
                None => true,
            };
            if is_next && !world.is_halted() || (world.now(), world.carried_out()) == (at, after) {
                world.run_into(at, after);
                let is_there = (world.now(), world.carried_out()) >= (at, after);
                if is_there {
                    self.repeat(world);
                }
                self.reached(world);
                return is_there;
            }
        }
        let has_stepped = world.step();
        self.reached(world);
        has_stepped
    }

    /// Runs to a time and repeats the known commands on the way. Stops early at a violation, or if
    /// [`Rewind::goes_on`] returns false.
    pub fn run_until<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, until: VirtualTime) {
        while let Some((at, after)) = self.next_command().map(|next| (next.at, next.after)) {
            if at > until {
                break;
            }
            if !run_in_portions(world, at, after) || (world.now(), world.carried_out()) < (at, after) {
                return self.reached(world);
            }
            self.repeat(world);
        }
        if run_in_portions(world, until, u32::MAX) {
            world.run_until(until);
        }
        self.reached(world);
    }

    /// Runs to a moment beyond the end of the branch.
    pub fn run_into<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, time: VirtualTime, events: u32) {
        world.run_into(time, events);
        self.reached(world);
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
        let found = self.branches.iter().position(|branch| branch.id == point.branch);
        let Some(found) = found else { return false };
        let has_returned = run_inline(world, |world| world.return_to(&point.checkpoint));
        if has_returned {
            self.current = found;
            self.done = point.moment.commands;
        }
        has_returned
    }

    fn repeat<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W) {
        if let Some(next) = self.branches[self.current].commands.get(self.done) {
            world.repeat(&next.command);
            self.done += 1;
        }
    }

    /// Updates the end of the branch, and takes a checkpoint if one is needed.
    fn reached<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W) {
        let here = self.here(world);
        let branch = &mut self.branches[self.current];
        branch.end = branch.end.max(here);
        if branch.needs_checkpoint(here, world.happened()) {
            self.add_checkpoint(world, here);
        }
    }

    fn add_checkpoint<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, here: Moment) {
        let (happened, told) = (world.happened(), world.told());
        if let Some(checkpoint) = world.checkpoint() {
            self.branches[self.current].add_checkpoint(TimelineCheckpoint {
                moment: here,
                happened,
                told,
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
        let Some(kept) = self.branch().checkpoint_before(|kept| kept.moment <= goal) else {
            return false;
        };
        run_inline(world, |world| {
            if (here > goal || here < kept.moment) && !self.return_to(world, &kept) {
                return false;
            }
            self.replay(world, goal)
        })
    }

    /// Takes the world to the first moment of the current branch with more than `told` records, or
    /// to the branch's end. Returns false if the world can't be restored, or if the replay was
    /// stopped.
    pub fn go_past<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, told: u64) -> bool {
        let here = self.here(world);
        let Some(kept) = self.checkpoint_for(told) else {
            return false;
        };
        run_inline(world, |world| {
            if (world.told() > told || here < kept.moment) && !self.return_to(world, &kept) {
                return false;
            }
            let mut events: u32 = 0;
            while world.told() <= told && self.is_past(world) {
                events += 1;
                if events.is_multiple_of(PORTION) && !world.goes_on() {
                    return false;
                }
                if world.is_halted() {
                    world.go_on();
                }
                if world.next_event_at().is_some_and(|at| at <= self.end().at)
                    || self.next_command().is_some()
                {
                    self.step(world);
                } else {
                    self.run_until(world, self.end().at);
                }
            }
            true
        })
    }

    /// Makes another branch the current one, and takes the world to its end. The replay ends early
    /// if [`Rewind::goes_on`] returns false. Returns false if there is no such branch, or if the
    /// world can't be restored. The world is then unchanged.
    pub fn switch<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, id: BranchId) -> bool {
        let Some(place) = self.branches.iter().position(|branch| branch.id == id) else {
            return false;
        };
        let Some(kept) = self.branches[place].checkpoint_before(|_| true) else {
            return false;
        };
        run_inline(world, |world| {
            if !world.return_to(&kept.checkpoint) {
                return false;
            }
            self.current = place;
            self.done = kept.moment.commands;
            self.replay(world, self.end());
            true
        })
    }

    /// Records before the first checkpoint belong to the beginning.
    fn checkpoint_for(&self, told: u64) -> Option<TimelineCheckpoint<C>> {
        let kept = self.branch().checkpoint_before(|kept| kept.told <= told);
        kept.or_else(|| self.branch().kept.first().cloned())
    }

    fn return_to<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, kept: &TimelineCheckpoint<C>) -> bool {
        let has_returned = world.return_to(&kept.checkpoint);
        if has_returned {
            self.done = kept.moment.commands;
        }
        has_returned
    }

    /// Replays the branch up to a known moment. Returns false if the replay was stopped.
    fn replay<W: Rewind<Checkpoint = C>>(&mut self, world: &mut W, goal: Moment) -> bool {
        while self.done < goal.commands
            && let Some((at, after)) = self.next_command().map(|next| (next.at, next.after))
        {
            if !reach(world, at, after) {
                return false;
            }
            self.repeat(world);
        }
        reach(world, goal.at, goal.after)
    }
}

/// Like [`Timeline::go_past`], for a world in any state. The timeline stays at its own moment. With
/// `stops_short`, the world stops just before the event or the command that makes the record.
pub fn send_past<W: Rewind>(
    timeline: &mut Timeline<W::Checkpoint>,
    other: &mut W,
    told: u64,
    stops_short: bool,
) -> bool {
    let Some(kept) = timeline.checkpoint_for(told) else {
        return false;
    };

    let done = timeline.done;
    let mut has_arrived = timeline.return_to(other, &kept) && timeline.go_past(other, told);
    if has_arrived && stops_short {
        let mut before = timeline.here(other);
        match timeline.commands().last() {
            Some(last) if (last.at, last.after) == (before.at, before.after) => before.commands -= 1,
            Some(_) | None => before.after = before.after.saturating_sub(1),
        }
        has_arrived = timeline.go_to(other, before);
    }

    timeline.done = done;
    has_arrived
}

fn moment<W: Rewind>(world: &W, commands: usize) -> Moment {
    Moment {
        at: world.now(),
        after: world.carried_out(),
        commands,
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

/// Like [`Rewind::run_into`], but asks [`Rewind::goes_on`] after every portion of events. Returns
/// false if it stopped the run.
fn run_in_portions<W: Rewind>(world: &mut W, time: VirtualTime, events: u32) -> bool {
    let mut carried_out: u32 = 0;
    while world.is_due_before(time, events) && world.step() {
        carried_out += 1;
        if carried_out.is_multiple_of(PORTION) {
            carried_out = 0;
            if !world.goes_on() {
                return false;
            }
        }
    }
    world.run_into(time, events);
    true
}

/// Runs to a moment that this branch has reached before, and continues after every violation.
/// Returns false if the run was stopped.
fn reach<W: Rewind>(world: &mut W, at: VirtualTime, after: u32) -> bool {
    loop {
        if !run_in_portions(world, at, after) {
            return false;
        }
        if (world.now(), world.carried_out()) >= (at, after) || !world.is_halted() {
            return true;
        }
        world.go_on();
    }
}
