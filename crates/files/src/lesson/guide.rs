//! Decides when a step that waits for a condition is finished.

use raft_consensus::types::{NodeId, Term};
use raft_simulator::playground::{ClusterView, TimedCommand};

use super::SceneNote;
use crate::language::condition::{Condition, Watch, find_latest_leader};

/// Follows the user through the steps, and decides when a waiting step is done.
#[derive(Clone, Debug, Default)]
pub struct Guide {
    /// Index of the current step. It is `None` before the first call of `follow`.
    step_index: Option<usize>,
    /// Evaluates the current step's condition, if it has one.
    watch: Option<Watch>,
    /// True if the condition was met at the previous check. It starts as true for a revisited
    /// step, so that a condition that still holds doesn't finish the step at once.
    was_met: bool,
    /// True if an event has finished the step since the last call of `follow`.
    is_step_finished: bool,
    /// The highest step index so far.
    furthest_step_index: usize,
    /// Number of commands that were executed before the current step began.
    commands_before_step: usize,
    /// Leader of the highest term so far.
    latest_leader: Option<(Term, NodeId)>,
}

impl Guide {
    /// Records the cluster's latest leader, so that a later step can refer to it even after it has
    /// crashed.
    pub fn look(&mut self, cluster: &ClusterView) {
        self.latest_leader = find_latest_leader(cluster).max(self.latest_leader);
    }

    /// Returns true if the current step waits for something that has not happened yet.
    pub fn is_waiting(&self) -> bool {
        self.watch.is_some() && !self.was_met
    }

    /// Makes `steps[step_index]` the current step and checks it. Returns true, once, when its
    /// condition becomes met.
    ///
    /// If the user returns to a step whose condition is already met, the step stays until the
    /// condition is met again, for example after the user went back in time.
    ///
    /// Conditions with a duration are only as exact as the interval between calls.
    pub fn follow(
        &mut self,
        steps: &[SceneNote],
        step_index: usize,
        cluster: &ClusterView,
        commands: &[TimedCommand],
    ) -> bool {
        if step_index >= steps.len() {
            return false;
        }

        self.watch_step(steps, step_index, commands.len());
        self.finish_step_if_condition_newly_met(cluster, commands);
        std::mem::take(&mut self.is_step_finished)
    }

    fn begin_step(&mut self, step: &SceneNote, step_index: usize, command_count: usize) {
        let new_watch = |condition| Watch::new(condition).with_latest_leader(self.latest_leader);
        self.watch = step.until.clone().map(new_watch);
        self.step_index = Some(step_index);
        self.commands_before_step = command_count;
        self.is_step_finished = false;

        // A revisited step must not finish at once because its condition still holds.
        let is_revisited = step_index < self.furthest_step_index;
        self.was_met = is_revisited;
        self.furthest_step_index = self.furthest_step_index.max(step_index);
    }

    /// Marks the step as finished if its condition has changed from unmet to met.
    fn finish_step_if_condition_newly_met(&mut self, cluster: &ClusterView, commands: &[TimedCommand]) {
        let commands_in_step = commands.get(self.commands_before_step..).unwrap_or_default();
        let is_met = match &mut self.watch {
            Some(watch) => watch.is_met(cluster, commands_in_step),
            None => false,
        };

        if is_met && !self.was_met {
            self.is_step_finished = true;
        }
        self.was_met = is_met;
    }

    /// Returns the condition that the current step waits for, unless an event has already met it.
    pub fn awaited_condition(&self) -> Option<&Condition> {
        if self.is_step_finished {
            return None;
        }
        self.watch.as_ref().map(Watch::condition)
    }

    /// Checks the current step's condition after an event, and returns true if the step is finished. In
    /// that case, the next call of [`Guide::follow`] returns true as well.
    pub fn check_step_finished(&mut self, cluster: &ClusterView, commands: &[TimedCommand]) -> bool {
        self.finish_step_if_condition_newly_met(cluster, commands);
        self.is_step_finished
    }

    /// Like [`watch_step`](Self::watch_step), but also begins the current step again, and forgets what was
    /// done for it.
    pub fn restart_step(&mut self, steps: &[SceneNote], step_index: usize, command_count: usize) {
        if let Some(step) = steps.get(step_index) {
            self.begin_step(step, step_index, command_count);
        }
    }

    /// Makes `steps[step_index]` the current step without checking it, unless it is the current one.
    /// `command_count` is the number of commands so far.
    pub fn watch_step(&mut self, steps: &[SceneNote], step_index: usize, command_count: usize) {
        if self.step_index != Some(step_index) {
            self.restart_step(steps, step_index, command_count);
        }
    }
}

/// Returns the watch of the current step's condition, and the number of commands before that step.
pub(crate) fn current_watch(guide: &Guide) -> Option<(Watch, usize)> {
    Some((guide.watch.clone()?, guide.commands_before_step))
}
