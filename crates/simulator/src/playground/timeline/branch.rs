//! A branch: one run of a world from its beginning.

use std::fmt;
use std::sync::Arc;

use super::Moment;
use crate::playground::command::TimedCommand;

/// Number of a branch, in the order of creation. The first run has number 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BranchId(pub(super) u32);

impl BranchId {
    /// The first run.
    pub const MAIN: Self = Self(0);
}

impl fmt::Display for BranchId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            0 => formatter.write_str("main"),
            number => write!(formatter, "b{number}"),
        }
    }
}

/// One run of a world from its beginning: all commands, and some checkpoints.
#[derive(Debug)]
pub struct Branch<C> {
    pub(super) id: BranchId,
    pub(super) from: Option<(BranchId, Moment)>,
    pub(super) beginning: Moment,
    pub(super) end: Moment,
    pub(super) commands: Vec<TimedCommand>,
    /// Checkpoints in order of time. The ones before the branch began are shared with the branch
    /// from which it began.
    pub(super) checkpoints: Vec<TimelineCheckpoint<C>>,
    /// Minimum number of records between two checkpoints.
    spacing: u64,
}

/// A checkpoint with its moment.
#[derive(Debug)]
pub(super) struct TimelineCheckpoint<C> {
    pub(super) moment: Moment,
    /// The value of [`Rewind::happened`](super::Rewind::happened) at that moment.
    pub(super) trace_records: u64,
    /// The value of [`Rewind::told`](super::Rewind::told) at that moment.
    pub(super) navigable_records: u64,
    /// Approximate size in memory, in bytes.
    pub(super) weight: u64,
    pub(super) checkpoint: Arc<C>,
}

impl<C> Clone for TimelineCheckpoint<C> {
    fn clone(&self) -> Self {
        Self {
            checkpoint: Arc::clone(&self.checkpoint),
            ..*self
        }
    }
}

impl<C> Branch<C> {
    /// Maximum number of branches.
    pub(super) const BRANCHES_MAX: usize = 50;
    /// Maximum number of checkpoints in a branch.
    const CHECKPOINTS_MAX: usize = 128;
    /// Up to this number of checkpoints, none are dropped to save memory.
    const CHECKPOINTS_MIN: usize = 8;
    /// Maximum memory of a branch's checkpoints, in bytes.
    const MEMORY_MAX: u64 = 48 << 20;

    pub(super) fn first_run(beginning: Moment, spacing: u64) -> Self {
        Self {
            id: BranchId::MAIN,
            from: None,
            beginning,
            end: beginning,
            commands: Vec::new(),
            checkpoints: Vec::new(),
            spacing,
        }
    }

    /// Returns the ID. It is displayed as `main` for the first run, then `b1`, `b2`, ….
    pub fn id(&self) -> BranchId {
        self.id
    }

    /// Returns the branch and moment from which this branch began, or `None` for the first run.
    pub fn from(&self) -> Option<(BranchId, Moment)> {
        self.from
    }

    /// Returns the latest moment that this branch has reached.
    pub fn end(&self) -> Moment {
        self.end
    }

    /// Returns all commands since the beginning of the first run.
    pub fn commands(&self) -> &[TimedCommand] {
        &self.commands
    }

    /// Creates a branch that begins at a moment of this one, and has its first `executed_commands` commands.
    pub(super) fn fork(&self, id: BranchId, here: Moment, executed_commands: usize) -> Self {
        let shared = self
            .checkpoints
            .iter()
            .take_while(|checkpoint| checkpoint.moment <= here);
        Self {
            id,
            from: Some((self.id, here)),
            beginning: self.beginning,
            end: here,
            commands: self.commands[..executed_commands].to_vec(),
            checkpoints: shared.cloned().collect(),
            spacing: self.spacing,
        }
    }

    /// Returns the last checkpoint that meets a condition. The condition must be true up to some
    /// checkpoint, and false after it.
    pub(super) fn last_checkpoint_matching(
        &self,
        condition: impl Fn(&TimelineCheckpoint<C>) -> bool,
    ) -> Option<TimelineCheckpoint<C>> {
        let matching = self.checkpoints.partition_point(condition);
        matching
            .checked_sub(1)
            .map(|place| self.checkpoints[place].clone())
    }

    /// True if the current moment needs a checkpoint.
    pub(super) fn needs_checkpoint(&self, here: Moment, trace_records: u64) -> bool {
        self.checkpoints
            .last()
            .is_none_or(|last| here > last.moment && trace_records >= last.trace_records + self.spacing)
    }

    /// Adds a checkpoint. If checkpoints use too much memory, every second one is dropped, and new
    /// ones are taken half as often.
    pub(super) fn add_checkpoint(&mut self, checkpoint: TimelineCheckpoint<C>) {
        self.checkpoints.push(checkpoint);

        let weight: u64 = self.checkpoints.iter().map(|checkpoint| checkpoint.weight).sum();
        let uses_too_much_memory =
            weight > Self::MEMORY_MAX && self.checkpoints.len() > Self::CHECKPOINTS_MIN;
        if self.checkpoints.len() > Self::CHECKPOINTS_MAX || uses_too_much_memory {
            // The first checkpoint stays, so the beginning of the run can always be restored.
            let mut place = 0;
            self.checkpoints.retain(|_| {
                place += 1;
                place % 2 == 1
            });
            self.spacing *= 2;
        }
    }
}
