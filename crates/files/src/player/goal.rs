//! The point at which a player is done.

use raft_consensus::types::VirtualTime;

use super::{ALL_EVENTS, PlayableCluster};
use crate::language::awaited_clock_time;
use crate::language::condition::{ChangeLevel, Condition, Watch};

#[derive(Clone, Debug)]
pub(super) enum PlaybackGoal {
    /// Reached after the first `event_count` events at `time`.
    Moment {
        time: VirtualTime,
        event_count: u32,
    },
    /// Reached after this many more events.
    Events {
        remaining: u64,
    },
    Condition(Box<AwaitedCondition>),
    Reached,
}

/// A goal that is reached at the first step, from `earliest_time` on, that meets a condition.
#[derive(Clone, Debug)]
pub(super) struct AwaitedCondition {
    /// Evaluates the condition. If it is `None`, the goal only waits for `earliest_time`.
    watch: Option<Watch>,
    earliest_time: VirtualTime,
    /// The number of earlier commands that a claim such as `you crash` ignores.
    ignored_commands: usize,
    /// Events below this level can't affect the condition, so they need no check.
    min_change_level: ChangeLevel,
    /// True if the watch has seen the cluster since the last step. Checking again between two
    /// events would make a condition with a duration depend on the screen's frame rate.
    is_checked: bool,
}

impl PlaybackGoal {
    pub(super) fn from_watch(
        watch: Option<Watch>,
        earliest_time: VirtualTime,
        ignored_commands: usize,
    ) -> Self {
        let condition = watch.as_ref().map(Watch::condition);
        let min_change_level = condition.map_or(ChangeLevel::Message, Condition::min_relevant_change_level);

        // A condition such as `time 2 s` can't be met before the time that it names.
        let time_in_condition = condition.and_then(awaited_clock_time).unwrap_or_default();

        Self::Condition(Box::new(AwaitedCondition {
            watch,
            earliest_time: earliest_time.max(time_in_condition),
            ignored_commands,
            min_change_level,
            is_checked: false,
        }))
    }

    /// Returns the earliest time at which the goal can be reached, if it depends on a time.
    pub(super) fn earliest_time(&self) -> Option<VirtualTime> {
        match self {
            Self::Moment { time, .. } => Some(*time),
            Self::Condition(awaited) => Some(awaited.earliest_time),
            Self::Events { .. } | Self::Reached => None,
        }
    }

    /// Returns the time and event count that the cluster must reach, even if no event happens then.
    pub(super) fn target_moment(&self, now: VirtualTime) -> Option<(VirtualTime, u32)> {
        match self {
            Self::Moment { time, event_count } => Some((*time, *event_count)),
            Self::Condition(awaited) if now < awaited.earliest_time => {
                Some((awaited.earliest_time, ALL_EVENTS))
            }
            Self::Condition(_) | Self::Events { .. } | Self::Reached => None,
        }
    }

    /// Makes the next [`update_and_check_reached`](Self::update_and_check_reached) evaluate the
    /// condition again.
    pub(super) fn request_recheck(&mut self) {
        if let Self::Condition(awaited) = self {
            awaited.is_checked = false;
        }
    }

    /// Updates the goal after the cluster has executed an event.
    pub(super) fn record_event(&mut self, is_after_last_command: bool, change_level: ChangeLevel) {
        match self {
            // Counting starts once all commands are executed.
            Self::Events { remaining } if is_after_last_command => *remaining -= 1,
            // The event may have affected the condition, so it must be checked again.
            Self::Condition(awaited) if change_level >= awaited.min_change_level => {
                awaited.is_checked = false;
            }
            Self::Events { .. } | Self::Condition(_) | Self::Moment { .. } | Self::Reached => {}
        }
    }

    /// Updates the goal after the player has tried to advance the clock to the
    /// [`target_moment`](Self::target_moment). Returns false if the goal is unreachable.
    pub(super) fn record_time_advance(&mut self, now: VirtualTime) -> bool {
        // If the clock is still too early for the condition, manual mode has stopped it.
        if let Self::Condition(awaited) = self
            && now < awaited.earliest_time
        {
            return false;
        }

        // A moment counts as reached even if the clock did not move: in manual mode, everything
        // that a script has planned happens at the current time.
        if let Self::Moment { .. } = self {
            *self = Self::Reached;
        } else {
            self.request_recheck();
        }
        true
    }

    /// Returns true if the cluster has reached the goal. From then on, the goal stays reached.
    pub(super) fn update_and_check_reached(&mut self, cluster: &mut impl PlayableCluster) -> bool {
        let is_reached = match self {
            Self::Moment { time, event_count } => {
                cluster.now() >= *time && !cluster.is_due_before(*time, *event_count)
            }
            Self::Events { remaining } => *remaining == 0,
            Self::Condition(awaited) => awaited.check_condition(cluster),
            Self::Reached => true,
        };

        if is_reached {
            *self = Self::Reached;
        }
        is_reached
    }
}

impl AwaitedCondition {
    /// Returns true if the condition is met. Evaluates it at most once per step, and never before
    /// `earliest_time`.
    fn check_condition(&mut self, cluster: &mut impl PlayableCluster) -> bool {
        if self.is_checked || cluster.now() < self.earliest_time {
            return false;
        }
        self.is_checked = true;

        // Without a condition, reaching the time is enough.
        let Some(watch) = &mut self.watch else {
            return true;
        };

        let view = cluster.snapshot();
        let new_commands = cluster
            .executed_commands()
            .get(self.ignored_commands..)
            .unwrap_or_default();
        watch.is_met(&view, new_commands)
    }
}
