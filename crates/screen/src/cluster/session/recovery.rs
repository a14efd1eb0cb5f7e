//! Turns the [`Past`] of a save into a session.

use raft_consensus::types::VirtualTime;
use raft_play_files::save::past::{Pose, Position};
use raft_play_files::save::{Fingerprint, Past};
use raft_simulator::playground::{Branch, BranchId, HostKind, Rewind as _, StepTime as _};

use super::travel::Bookmark;
use super::{DataFolderSyncTarget, RewindableCluster};
use crate::cluster::backend::ClusterBackend;

/// Maximum number of events in a branch of a save. Repeating them takes some minutes.
const RECOVERED_EVENTS_MAX: u64 = 100_000_000;
/// The error if the replay of a save does not lead to the saved state.
const REPLAY_DIVERGED: &str = "here its commands lead to another state";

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
            fork_at_saved_position(session, fork_position)?;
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
        restore_bookmarks(&mut replayed, &past)?;
        go_to_saved_position(&mut replayed, past.shown)?;
        if !stored.world.is_halted() {
            replayed.go_on();
        }
        verify_same_state(&mut replayed, stored)?;

        restore_undo_state(&mut replayed, &past, &pose);
        // The replay has begun the branches, so don't report one as the result of a command.
        replayed.take_left();

        // Carry over the settings of the stored session.
        replayed.user_action_count = stored.user_action_count;
        replayed.world.run_on(stored.world.host());
        replayed.story.unlogged_lines = stored.story.unlogged_lines.take();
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

fn branch_id_at_index(session: &RewindableCluster, index: usize) -> Option<BranchId> {
    session.timeline.branches().get(index).map(Branch::id)
}

/// Goes to a position from a save. Fails if the replayed run doesn't have that position.
fn go_to_saved_position(session: &mut RewindableCluster, position: Position) -> Result<(), String> {
    let branch = branch_id_at_index(session, position.branch).ok_or(REPLAY_DIVERGED)?;
    let has_arrived = session.go_to_moment_in_branch(branch, position.moment);
    if !has_arrived {
        return Err(REPLAY_DIVERGED.to_owned());
    }
    Ok(())
}

/// Begins a new branch at a position from a save.
fn fork_at_saved_position(session: &mut RewindableCluster, position: Position) -> Result<(), String> {
    go_to_saved_position(session, position)?;

    let line_count = session.world.told();
    let left_branch = session.timeline.leave(&session.world).ok_or(REPLAY_DIVERGED)?;
    session.clear_redo_and_fork_story(Some(left_branch), line_count);
    Ok(())
}

/// Adds the bookmarks of a save. Fails if one is on a branch that the replayed run doesn't
/// have.
fn restore_bookmarks(session: &mut RewindableCluster, past: &Past) -> Result<(), String> {
    for (name, position) in &past.bookmarks {
        let branch = branch_id_at_index(session, position.branch).ok_or(REPLAY_DIVERGED)?;
        session.time_travel.bookmarks.push(Bookmark {
            name: name.clone(),
            branch,
            moment: position.moment,
        });
    }
    Ok(())
}

/// Restores the state of undo and redo from a save. Skips positions on unknown branches.
fn restore_undo_state(session: &mut RewindableCluster, past: &Past, pose: &Pose) {
    session.time_travel.undo_target = past.is_undone.then_some(past.shown.moment);

    let redo_positions = pose.redo.iter().filter_map(|position| {
        let branch = branch_id_at_index(session, position.branch)?;
        Some((branch, position.moment))
    });
    session.time_travel.redo_stack = redo_positions.collect();

    let joined_commands = pose
        .joined_commands()
        .iter()
        .filter_map(|&(branch_index, command_index)| {
            let branch = branch_id_at_index(session, branch_index)?;
            Some((branch, command_index))
        });
    session.time_travel.joined_commands = joined_commands.collect();
}

/// Checks that the replayed session has reached the state of the `stored` one. The error says
/// how they differ.
fn verify_same_state(session: &mut RewindableCluster, stored: &mut RewindableCluster) -> Result<(), String> {
    if stored.world.is_edit_of(&mut session.world) {
        return Err("the save was edited".to_owned());
    }
    if Fingerprint::of(&stored.cluster) != Fingerprint::of(&session.cluster) {
        return Err(REPLAY_DIVERGED.to_owned());
    }

    // A mistake of a user's state machine can depend on chance. The user opens this save to see it.
    let is_custom_machine = stored.story.machine_vtable().is_custom_machine();
    if is_custom_machine && stored.world.is_halted() && !session.world.is_halted() {
        return Err("the mistake of your state machine does not occur in every run".to_owned());
    }
    Ok(())
}
