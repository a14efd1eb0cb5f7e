//! The point at which a player is done.

use raft_consensus::types::VirtualTime;

use super::PlayableCluster;
use crate::language::condition::{ChangeLevel, Condition, Watch};
use crate::language::time_of;

#[derive(Clone, Debug)]
pub(super) enum PlaybackGoal {
    /// A time, and the number of events at that time.
    Moment(VirtualTime, u32),
    /// The number of events that are still to be executed.
    Events(u64),
    Condition(Box<AwaitedCondition>),
    Reached,
}

/// The first step from some time on that meets a condition.
#[derive(Clone, Debug)]
pub(super) struct AwaitedCondition {
    /// Without one, only the time counts.
    watch: Option<Watch>,
    earliest: VirtualTime,
    /// The number of commands that the condition is not about.
    skipped: usize,
    /// An event with smaller news needs no check.
    least_news: ChangeLevel,
    /// True if the watch has seen the cluster since the last step. A further check between two events would
    /// make a duration depend on the frames of the screen.
    is_checked: bool,
}

impl PlaybackGoal {
    pub(super) fn condition(watch: Option<Watch>, earliest: VirtualTime, skipped: usize) -> Self {
        let condition = watch.as_ref().map(Watch::condition);
        Self::Condition(Box::new(AwaitedCondition {
            earliest: earliest.max(condition.and_then(time_of).unwrap_or_default()),
            least_news: condition.map_or(ChangeLevel::Message, Condition::least_news),
            watch,
            skipped,
            is_checked: false,
        }))
    }

    pub(super) fn time(&self) -> Option<VirtualTime> {
        match self {
            Self::Moment(time, _) => Some(*time),
            Self::Condition(awaited) => Some(awaited.earliest),
            Self::Events(_) | Self::Reached => None,
        }
    }

    /// Returns the moment to which time must move if no event leads there.
    pub(super) fn moment(&self, now: VirtualTime) -> Option<(VirtualTime, u32)> {
        match self {
            Self::Moment(time, events) => Some((*time, *events)),
            Self::Condition(awaited) if now < awaited.earliest => Some((awaited.earliest, u32::MAX)),
            Self::Condition(_) | Self::Events(_) | Self::Reached => None,
        }
    }

    pub(super) fn forget_check(&mut self) {
        if let Self::Condition(awaited) = self {
            awaited.is_checked = false;
        }
    }

    /// Notes an event. It `counts` if it comes after the last command.
    pub(super) fn note_event(&mut self, counts: bool, level: ChangeLevel) {
        match self {
            Self::Events(left) if counts => *left -= 1,
            Self::Condition(awaited) if level >= awaited.least_news => awaited.is_checked = false,
            Self::Events(_) | Self::Condition(_) | Self::Moment(..) | Self::Reached => {}
        }
    }

    /// Notes that time was moved towards the [moment](Self::moment). Returns false if the goal is out of reach,
    /// because manual mode has stopped time.
    pub(super) fn note_time(&mut self, now: VirtualTime) -> bool {
        match self {
            // In manual mode, all that a script has planned happens at the present time.
            Self::Moment(..) => *self = Self::Reached,
            Self::Condition(awaited) if now < awaited.earliest => return false,
            Self::Condition(_) | Self::Events(_) | Self::Reached => self.forget_check(),
        }
        true
    }

    pub(super) fn is_reached(&mut self, cluster: &mut impl PlayableCluster) -> bool {
        let is_reached = match self {
            Self::Moment(time, events) => cluster.now() >= *time && !cluster.is_due_before(*time, *events),
            Self::Events(left) => *left == 0,
            Self::Condition(awaited) => awaited.is_met(cluster),
            Self::Reached => true,
        };
        if is_reached {
            *self = Self::Reached;
        }
        is_reached
    }
}

impl AwaitedCondition {
    fn is_met(&mut self, cluster: &mut impl PlayableCluster) -> bool {
        if self.is_checked || cluster.now() < self.earliest {
            return false;
        }
        self.is_checked = true;

        let Some(watch) = &mut self.watch else {
            return true;
        };
        let snapshot = cluster.snapshot();
        watch.is_met(
            &snapshot,
            cluster.commands().get(self.skipped..).unwrap_or_default(),
        )
    }
}
