//! Turns a session into a [`Past`].

use std::time::Duration;

use raft_play_files::save::past::{PastBranch, Pose, Position};
use raft_play_files::save::{Fingerprint, Past};
use raft_simulator::playground::{Branch, BranchId, Moment};

use super::RewindableCluster;
use super::run::WallTimeLimit;
use crate::cluster::backend::BackendCheckpoint;

impl RewindableCluster {
    /// Returns all branches, the bookmarks and the current moment, as a save stores them. The
    /// caller must fill in the start and the note.
    pub(crate) fn to_saved_past(&self) -> Past {
        let branches = self.timeline.branches().iter();
        let saved_branches = branches.map(|branch| self.to_saved_branch(branch)).collect();
        let shown_position = self.to_saved_position(self.current_position());

        // Bookmarks on removed branches are left out.
        let mut bookmarks = Vec::new();
        for bookmark in &self.time_travel.bookmarks {
            if let Some(position) = self.to_saved_position((bookmark.branch, bookmark.moment)) {
                bookmarks.push((bookmark.name.clone(), position));
            }
        }

        Past {
            branches: saved_branches,
            shown: shown_position.expect("the current branch exists"),
            is_undone: self.time_travel.has_undone(),
            bookmarks,
            ..Past::new(None)
        }
    }

    /// Converts a branch for a save, without the commands that it shares with its parent.
    fn to_saved_branch(&self, branch: &Branch<BackendCheckpoint>) -> PastBranch {
        let shared_command_count = branch.from().map_or(0, |(_, fork)| fork.commands);

        // The recorded end state is outdated if the branch has grown since. It is not needed if
        // the session is at that end, because the save has the shown state anyway.
        let is_end_shown = (branch.id(), branch.end()) == self.current_position();
        let end_state = match self.branch_end_states.get(&branch.id()) {
            Some((moment, state)) if *moment == branch.end() && !is_end_shown => Some(*state),
            _ => None,
        };

        PastBranch {
            from: branch.from().and_then(|fork| self.to_saved_position(fork)),
            commands: branch.commands()[shared_command_count..].to_vec(),
            end: branch.end(),
            reached: end_state,
        }
    }

    /// Converts a position for a save, which identifies branches by index. Returns `None` if the
    /// branch was removed.
    fn to_saved_position(&self, (id, moment): (BranchId, Moment)) -> Option<Position> {
        let branch = self.find_branch_index(id)?;
        Some(Position { branch, moment })
    }

    fn find_branch_index(&self, id: BranchId) -> Option<usize> {
        self.timeline
            .branches()
            .iter()
            .position(|branch| branch.id() == id)
    }

    /// Returns the state of undo and redo, as a save stores it. The caller must set whether time
    /// runs.
    pub(crate) fn to_saved_undo_state(&self) -> Pose {
        let joined_commands = self
            .time_travel
            .joined_commands
            .iter()
            .filter_map(|&(id, command_index)| {
                let branch_index = self.find_branch_index(id)?;
                Some((branch_index, command_index))
            });
        let redo_positions = self
            .time_travel
            .redo_stack
            .iter()
            .filter_map(|position| self.to_saved_position(*position));

        let mut pose = Pose::default().with_joined_commands(joined_commands.collect());
        pose.redo = redo_positions.collect();
        pose
    }

    /// Returns the current branch, the shown moment, and the end of the branch.
    pub(crate) fn position_and_branch_end(&self) -> (BranchId, Moment, Moment) {
        let (branch, shown_moment) = self.current_position();
        (branch, shown_moment, self.timeline.end())
    }

    /// Remembers the state at the end of a branch if the session has just left it. Must be called
    /// before the view of the cluster is refreshed, because that view is the state.
    pub(super) fn record_end_state_of_exited_branch(&mut self) {
        let current_position = self.current_position();
        let previous_position = std::mem::replace(&mut self.view_position, current_position);
        if previous_position == current_position {
            return;
        }

        let (id, moment) = previous_position;
        let was_at_end = self.find_branch(id).is_some_and(|branch| branch.end() == moment);
        if was_at_end {
            self.branch_end_states
                .insert(id, (moment, Fingerprint::of(&self.cluster)));
        }
    }

    /// Starts a timer. Returns a function that returns true until `longest` has passed on the wall
    /// clock, or always if the session has no limit of wall time.
    pub(crate) fn start_wall_time_limit(&self, longest: Duration) -> impl Fn() -> bool + use<> {
        let limit = self
            .wall_time_limit
            .map(|limit| WallTimeLimit { longest, ..limit });
        WallTimeLimit::start_timer(limit)
    }
}
