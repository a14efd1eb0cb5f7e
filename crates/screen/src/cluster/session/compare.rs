//! Comparison of two branches of a session.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::{BranchId, Rewind as _};

use super::RewindableCluster;
use crate::cluster::compare::{Comparison, Side};

/// Number of requests that are kept of each branch.
const REQUESTS_KEPT: usize = 2;

impl RewindableCluster {
    /// Compares the current branch with another one at a given time. A branch that ends earlier is
    /// run up to that time.
    ///
    /// Returns `None` if there is no such branch, if the time is no longer stored, or if the work
    /// was stopped. The session itself doesn't change.
    pub fn compare(&mut self, other_name: &str, time: VirtualTime) -> Option<Comparison> {
        let other_branch = self.find_branch_id_by_name(other_name)?;
        let current_branch = self.history_position.branch;

        // Visiting the branches moves the session, so remember where it is.
        let return_point = self.timeline.return_point(&mut self.world)?;
        let saved_position = self.time_travel.save_position();

        let [current, other] = self.run_with_progress("comparing", time, |session| {
            [current_branch, other_branch].map(|branch| session.go_to_branch_and_capture_side(branch, time))
        });

        // Go back even if a visit has failed.
        let has_returned = self.return_to_point(&return_point);
        self.time_travel.restore_position(saved_position);
        self.refresh_derived_state();
        if !has_returned {
            return None;
        }

        Some(Comparison::new([current?, other?]))
    }

    /// Moves the session to a branch at `time`, and returns the state and the story there. Returns
    /// `None` if that moment is no longer stored, or if the user has stopped the work.
    fn go_to_branch_and_capture_side(&mut self, branch: BranchId, time: VirtualTime) -> Option<Side> {
        let has_switched = self.go_to_end_of_branch(branch);
        if !has_switched {
            return None;
        }

        if self.timeline.end().at < time {
            // The branch ends too early, so extend it.
            self.timeline.run_until(&mut self.world, time);
            self.refresh_after_jump(None);
        } else {
            let has_arrived = self.go_to_time(time);
            if !has_arrived {
                return None;
            }
        }

        let is_cancelled = !self.world.goes_on();
        if is_cancelled {
            return None;
        }

        let mut story = self.story.clone();
        story.show_only(None);
        story.truncate(self.history_position.passed(story.len()));
        Some(Side {
            branch,
            cluster: self.cluster.clone(),
            lines: self.story.to_vec(),
            story,
            requests: self.world.requests(REQUESTS_KEPT),
        })
    }

    /// Switches to another branch, and goes to `time` in it. Returns false if either step fails.
    pub fn switch_at(&mut self, branch: BranchId, time: VirtualTime) -> bool {
        let has_switched = self.go_to_end_of_branch(branch);
        if !has_switched {
            return false;
        }
        self.go_to_time(time)
    }
}
