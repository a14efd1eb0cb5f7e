//! Points of the timeline, to which the notes of a scene return.

use raft_play_files::player::CommandPlayer;
use raft_simulator::playground::{BranchId, Moment, Rewind as _};

use super::RewindableCluster;

/// A moment of a branch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TimelinePoint {
    pub(crate) branch: BranchId,
    pub(crate) moment: Moment,
}

impl TimelinePoint {
    /// True if only time lies between the two points.
    pub(crate) fn has_same_commands_as(self, other: Self) -> bool {
        self.branch == other.branch && self.moment.commands == other.moment.commands
    }
}

impl RewindableCluster {
    /// Returns the point that the session shows.
    pub(crate) fn current_point(&self) -> TimelinePoint {
        let (branch, moment) = self.current_position();
        TimelinePoint { branch, moment }
    }

    /// Returns the beginning of the first run. Its branch is never removed.
    pub(crate) fn first_point(&self) -> TimelinePoint {
        TimelinePoint {
            branch: self.timeline.branches()[0].id(),
            moment: self.timeline.beginning(),
        }
    }

    /// Goes to a point. Returns false if it is no longer stored.
    pub(crate) fn go_to_point(&mut self, point: TimelinePoint) -> bool {
        // After an undo, even a jump to the same point matters: it lets time follow the branch again.
        if point == self.current_point() && !self.time_travel.has_undone() {
            return true;
        }
        self.go_to_moment_in_branch(point.branch, point.moment)
    }

    /// True if the session shows the past of its branch, and a recorded command lies ahead.
    pub(crate) fn has_recorded_command_ahead(&self) -> bool {
        self.timeline.next_command().is_some()
    }

    /// Begins a new branch if time would otherwise repeat recorded commands.
    pub(crate) fn leave_recorded_commands(&mut self) {
        if !self.has_recorded_command_ahead() {
            return;
        }

        let line_count = self.world.told();
        let left_branch = self.timeline.leave(&self.world);
        self.clear_redo_and_fork_story(left_branch, line_count);

        // The user has not begun this branch, so don't report it.
        self.take_left();
        self.refresh_derived_state();
    }

    /// Sets a later moment of the current branch as the goal.
    pub(crate) fn aim_at_moment(&mut self, moment: Moment) {
        self.set_goal(CommandPlayer::until_moment(moment.at, moment.after));
    }
}
