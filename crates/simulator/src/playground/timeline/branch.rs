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
    pub(super) kept: Vec<TimelineCheckpoint<C>>,
    spacing: u64,
}

/// A checkpoint with its moment.
#[derive(Debug)]
pub(super) struct TimelineCheckpoint<C> {
    pub(super) moment: Moment,
    pub(super) happened: u64,
    pub(super) told: u64,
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
    /// Minimum number of checkpoints. Fewer are never kept to save memory.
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
            kept: Vec::new(),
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

    /// Creates a branch that begins at a moment of this one.
    pub(super) fn fork(&self, id: BranchId, here: Moment, done: usize) -> Self {
        let kept = self.kept.iter().take_while(|kept| kept.moment <= here);
        Self {
            id,
            from: Some((self.id, here)),
            beginning: self.beginning,
            end: here,
            commands: self.commands[..done].to_vec(),
            kept: kept.cloned().collect(),
            spacing: self.spacing,
        }
    }

    /// Returns the last checkpoint that meets a condition. The condition must be true up to some
    /// checkpoint, and false after it.
    pub(super) fn checkpoint_before(
        &self,
        holds: impl Fn(&TimelineCheckpoint<C>) -> bool,
    ) -> Option<TimelineCheckpoint<C>> {
        let until = self.kept.partition_point(holds);
        until.checked_sub(1).map(|place| self.kept[place].clone())
    }

    /// True if the current moment needs a checkpoint.
    pub(super) fn needs_checkpoint(&self, here: Moment, happened: u64) -> bool {
        self.kept
            .last()
            .is_none_or(|last| here > last.moment && happened >= last.happened + self.spacing)
    }

    /// Adds a checkpoint. If checkpoints use too much memory, every second one is dropped, and new
    /// ones are taken half as often.
    pub(super) fn add_checkpoint(&mut self, moment: TimelineCheckpoint<C>) {
        self.kept.push(moment);
        let weight: u64 = self.kept.iter().map(|kept| kept.weight).sum();
        let is_heavy = weight > Self::MEMORY_MAX && self.kept.len() > Self::CHECKPOINTS_MIN;
        if self.kept.len() > Self::CHECKPOINTS_MAX || is_heavy {
            let mut place = 0;
            self.kept.retain(|_| {
                place += 1;
                place % 2 == 1
            });
            self.spacing *= 2;
        }
    }
}
