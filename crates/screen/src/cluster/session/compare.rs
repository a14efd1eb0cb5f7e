//! Comparison of two branches of a session.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::{Branch, BranchId};

use super::{Playable, Session};
use crate::cluster::compare::{ComparedBranch, Comparison, Side};

/// Number of requests that are kept of each branch.
const REQUESTS: usize = 2;

impl<W: Playable> Session<W> {
    /// Compares the current branch with another one at a given time. A branch that ends earlier is
    /// run up to that time.
    ///
    /// Returns `None` if there is no such branch, if the time is no longer stored, or if the work
    /// was stopped. The session itself doesn't change.
    pub fn compare(&mut self, other: &str, at: VirtualTime) -> Option<Comparison> {
        let mut ids = self.timeline.branches().iter().map(Branch::id);
        let other = ids.find(|id| id.to_string() == other)?;
        let shown = self.journey.branch;
        let here = self.timeline.return_point(&mut self.world)?;
        let kept = self.travels.put_aside();
        let sides = self.work("comparing", at, |session| {
            [shown, other].map(|branch| Some((session.side(branch, at)?, session.so_far())))
        });
        let is_back = self.return_to(&here);
        self.travels.put_back(kept);
        self.refresh_derived_state();

        let ([Some(one), Some(other)], true) = (sides, is_back) else {
            return None;
        };
        self.compared = [one.1, other.1];
        Some(Comparison::new([one.0, other.0]))
    }

    /// Returns both branches of the last comparison.
    pub(crate) fn compared(&self) -> &[ComparedBranch; 2] {
        &self.compared
    }

    fn so_far(&self) -> ComparedBranch {
        let mut story = self.story.clone();
        story.show_only(None);
        story.truncate(self.journey.passed(story.len()));
        ComparedBranch {
            story,
            requests: self.world.requests(REQUESTS),
        }
    }

    fn side(&mut self, branch: BranchId, at: VirtualTime) -> Option<Side> {
        if !self.show(branch) {
            return None;
        }
        if self.timeline.end().at < at {
            self.timeline.run_until(&mut self.world, at);
            self.arrive(None);
        } else if !self.go_to_time(at) {
            return None;
        }
        if !self.world.goes_on() {
            return None;
        }
        Some(Side {
            branch,
            snapshot: self.cluster.clone(),
            story: self.story.to_vec(),
        })
    }

    /// Switches to another branch, at this time.
    pub fn switch_at(&mut self, branch: BranchId, at: VirtualTime) -> bool {
        self.show(branch) && self.go_to_time(at)
    }
}
