//! Decides when a waiting note is over.

use raft_consensus::types::{NodeId, Term};
use raft_simulator::playground::{ClusterView, TimedCommand};

use super::Step;
use crate::language::condition::{Condition, Watch, latest_leader};

/// Follows the user through the steps, and decides when a waiting step is done.
#[derive(Clone, Debug, Default)]
pub struct Guide {
    /// The current step, and its condition.
    at: Option<(usize, Option<Watch>)>,
    /// True while the condition has been met since before the step was shown.
    was_met: bool,
    /// True if an event has ended the step since the last call of `follow`.
    is_over: bool,
    /// The last step so far.
    reached: usize,
    /// Number of commands before the current step.
    commands_before: usize,
    /// Leader of the highest term so far.
    leader: Option<(Term, NodeId)>,
}

impl Guide {
    /// Records the leader, for steps that begin after it was stopped.
    pub fn look(&mut self, cluster: &ClusterView) {
        self.leader = latest_leader(cluster).max(self.leader);
    }

    /// Returns true if the current step waits for something that has not happened yet.
    pub fn is_waiting(&self) -> bool {
        let waits = self.at.as_ref().is_some_and(|(_, watch)| watch.is_some());
        waits && !self.was_met
    }

    /// Checks the current step. Returns true if its condition is met.
    ///
    /// If the user returns to a step whose condition is already met, the step stays until the
    /// condition is met again, for example after the user went back in time.
    ///
    /// Conditions with a duration are only as exact as the interval between calls.
    pub fn follow(
        &mut self,
        steps: &[Step],
        current: usize,
        cluster: &ClusterView,
        commands: &[TimedCommand],
    ) -> bool {
        let Some(step) = steps.get(current) else {
            return false;
        };
        if self.at.as_ref().is_none_or(|(at, _)| *at != current) {
            let watch = |condition| Watch::new(condition).led_by(self.leader);
            self.at = Some((current, step.until.clone().map(watch)));
            self.commands_before = commands.len();
            self.was_met = current < self.reached;
            self.is_over = false;
            self.reached = self.reached.max(current);
        }

        self.check(cluster, commands);
        std::mem::take(&mut self.is_over)
    }

    fn check(&mut self, cluster: &ClusterView, commands: &[TimedCommand]) {
        let since = commands.get(self.commands_before..).unwrap_or_default();
        let is_met = match &mut self.at {
            Some((_, Some(watch))) => watch.is_met(cluster, since),
            Some((_, None)) | None => false,
        };
        self.is_over |= is_met && !self.was_met;
        self.was_met = is_met;
    }
}

/// Returns the condition for which the current step waits, unless an event has met it already.
pub fn watches(guide: &Guide) -> Option<&Condition> {
    let (_, watch) = guide.at.as_ref().filter(|_| !guide.is_over)?;
    watch.as_ref().map(Watch::condition)
}

/// Checks the current step after an event. If this returns true, so does the next call of [`Guide::follow`].
pub fn is_step_over(guide: &mut Guide, cluster: &ClusterView, commands: &[TimedCommand]) -> bool {
    guide.check(cluster, commands);
    guide.is_over
}
