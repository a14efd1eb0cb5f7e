//! Turns a session into a [`Past`], and a past into a session.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::save::past::{PastBranch, Pose, Position};
use raft_play_files::save::{Fingerprint, Past};
use raft_simulator::playground::{Branch, BranchId, HostKind, Moment, Rewind as _, StepTime as _};

use super::run::WallTimeLimit;
use super::travel::Bookmark;
use super::{DataFolderSyncTarget, RewindableCluster};
use crate::cluster::backend::{BackendCheckpoint, ClusterBackend};

/// Maximum number of events in a branch of a save. Repeating them takes some minutes.
const RECOVERED_EVENTS_MAX: u64 = 100_000_000;
/// The error if the replay of a save does not lead to the saved state.
const REPLAY_DIVERGED: &str = "here its commands lead to another state";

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

    fn branch_id_at_index(&self, index: usize) -> Option<BranchId> {
        self.timeline.branches().get(index).map(Branch::id)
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

    /// Goes to a position from a save. Fails if the replayed run doesn't have that position.
    fn go_to_saved_position(&mut self, position: Position) -> Result<(), String> {
        let branch = self.branch_id_at_index(position.branch).ok_or(REPLAY_DIVERGED)?;
        let has_arrived = self.go_to_moment_in_branch(branch, position.moment);
        if !has_arrived {
            return Err(REPLAY_DIVERGED.to_owned());
        }
        Ok(())
    }

    /// Begins a new branch at a position from a save.
    fn fork_at_saved_position(&mut self, position: Position) -> Result<(), String> {
        self.go_to_saved_position(position)?;

        let line_count = self.world.told();
        let left_branch = self.timeline.leave(&self.world).ok_or(REPLAY_DIVERGED)?;
        self.clear_redo_and_fork_story(Some(left_branch), line_count);
        Ok(())
    }

    /// Adds the bookmarks of a save. Fails if one is on a branch that the replayed run doesn't
    /// have.
    fn restore_bookmarks(&mut self, past: &Past) -> Result<(), String> {
        for (name, position) in &past.bookmarks {
            let branch = self.branch_id_at_index(position.branch).ok_or(REPLAY_DIVERGED)?;
            self.time_travel.bookmarks.push(Bookmark {
                name: name.clone(),
                branch,
                moment: position.moment,
            });
        }
        Ok(())
    }

    /// Restores the state of undo and redo from a save. Skips positions on unknown branches.
    fn restore_undo_state(&mut self, past: &Past, pose: &Pose) {
        self.time_travel.undo_target = past.is_undone.then_some(past.shown.moment);

        let redo_positions = pose.redo.iter().filter_map(|position| {
            let branch = self.branch_id_at_index(position.branch)?;
            Some((branch, position.moment))
        });
        self.time_travel.redo_stack = redo_positions.collect();

        let joined_commands = pose
            .joined_commands()
            .iter()
            .filter_map(|&(branch_index, command_index)| {
                let branch = self.branch_id_at_index(branch_index)?;
                Some((branch, command_index))
            });
        self.time_travel.joined_commands = joined_commands.collect();
    }

    /// Checks that this replayed session has reached the state of the `stored` one. The error says
    /// how they differ.
    fn verify_same_state(&mut self, stored: &mut Self) -> Result<(), String> {
        if stored.world.is_edit_of(&mut self.world) {
            return Err("the save was edited".to_owned());
        }
        if Fingerprint::of(&stored.cluster) != Fingerprint::of(&self.cluster) {
            return Err(REPLAY_DIVERGED.to_owned());
        }

        // A mistake of a user's state machine can depend on chance. The user opens this save to see it.
        let is_custom_machine = stored.story.machine_vtable().is_custom_machine();
        if is_custom_machine && stored.world.is_halted() && !self.world.is_halted() {
            return Err("the mistake of your state machine does not occur in every run".to_owned());
        }
        Ok(())
    }
}

/// Rebuilds a session by replaying the past of a save, a portion at a time. Meanwhile, the screen
/// shows the stored state.
pub(crate) struct SessionHistoryRecovery {
    session: RewindableCluster,
    past: Past,
    pose: Pose,
    /// The index of the branch that is being replayed.
    branch_index: usize,
    /// The index of the next command among those that the save has for this branch.
    command_index: usize,
}

impl SessionHistoryRecovery {
    /// Prepares the replay. `initial_world` must be the cluster at the start of the past.
    pub(crate) fn new(mut initial_world: ClusterBackend, past: Past, pose: Pose) -> Self {
        initial_world.run_on(HostKind::Inline);
        Self {
            session: RewindableCluster::new(initial_world),
            past,
            pose,
            branch_index: 0,
            command_index: 0,
        }
    }

    pub(crate) fn past(&self) -> &Past {
        &self.past
    }

    pub(crate) fn saved_undo_state(&self) -> Pose {
        self.pose.clone()
    }

    /// Returns the time that the current branch has reached, and its end.
    pub(crate) fn progress(&self) -> (VirtualTime, VirtualTime) {
        let branch = &self.past.branches[self.branch_index];
        (self.session.world.now(), branch.end.at)
    }

    /// Continues the replay while `has_time` returns true. Returns true when all branches are
    /// complete.
    ///
    /// # Errors
    ///
    /// Returns the reason if the replay is too long, or differs from the stored run.
    pub(crate) fn continue_replay(&mut self, has_time: impl Fn() -> bool) -> Result<bool, String> {
        let session = &mut self.session;
        while has_time() {
            let record_count = session.world.happened().saturating_sub(session.initial_trace_len);
            if record_count > RECOVERED_EVENTS_MAX {
                return Err(format!("it is longer than {RECOVERED_EVENTS_MAX} events"));
            }

            // Run towards the branch's next command, and execute it on arrival.
            let branch = &self.past.branches[self.branch_index];
            if let Some(command) = branch.commands.get(self.command_index) {
                let has_reached_command = session.replay_event_batch_towards(command.at, command.after);
                if has_reached_command {
                    session.replay_command(command).map_err(|_| REPLAY_DIVERGED)?;
                    self.command_index += 1;
                }
                continue;
            }

            // No command is left. Run to the end of the branch, and verify the state there.
            let has_reached_end = session.replay_event_batch_towards(branch.end.at, branch.end.after);
            if !has_reached_end {
                continue;
            }
            session.refresh_derived_state();
            if let Some(saved_state) = branch.reached
                && saved_state != Fingerprint::of(&session.cluster)
            {
                return Err(REPLAY_DIVERGED.to_owned());
            }

            // Begin the next branch at the position where it forks.
            let next_branch = self.past.branches.get(self.branch_index + 1);
            let Some(fork_position) = next_branch.and_then(|branch| branch.from) else {
                return Ok(true);
            };
            session.fork_at_saved_position(fork_position)?;
            self.branch_index += 1;
            self.command_index = 0;
        }
        Ok(false)
    }

    /// Replaces `stored`, which has only the saved state, by the replayed session with its whole
    /// history. Returns the past.
    ///
    /// # Errors
    ///
    /// Returns how the two sessions differ, if they do. `stored` is then unchanged.
    pub(crate) fn replace_stored_session(self, stored: &mut RewindableCluster) -> Result<Past, String> {
        let Self {
            session: mut replayed,
            past,
            pose,
            ..
        } = self;

        // Go to the moment that the save shows, and compare the states.
        replayed.restore_bookmarks(&past)?;
        replayed.go_to_saved_position(past.shown)?;
        if !stored.world.is_halted() {
            replayed.go_on();
        }
        replayed.verify_same_state(stored)?;

        replayed.restore_undo_state(&past, &pose);
        // The replay has begun the branches, so don't report one as the result of a command.
        replayed.take_left();

        // Carry over the settings of the stored session.
        replayed.user_action_count = stored.user_action_count;
        replayed.world.run_on(stored.world.host());
        replayed.end = stored.end;
        replayed.journal = stored.journal.take();
        let sync_target = match stored.data_folder_sync_target {
            DataFolderSyncTarget::Branch(_) => DataFolderSyncTarget::Branch(replayed.timeline.branch().id()),
            other => other,
        };

        // `take_over` resets the sync target, so set that last.
        let previous = std::mem::replace(stored, replayed);
        stored.take_over(previous);
        stored.set_data_folder_sync_target(sync_target);
        Ok(past)
    }
}
