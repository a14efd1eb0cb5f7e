//! Counts the user's actions, and decides which run the data folder follows and when it is read.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{BranchId, Command, CommandError, Condition};

use super::RewindableCluster;

/// Which run the user's data folder follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DataFolderSyncTarget {
    /// The end of the branch in which the user acted last.
    Branch(BranchId),
    /// No run, until the user acts.
    Waiting,
    /// No run, because the folder belongs to another cluster.
    Never,
}

impl RewindableCluster {
    /// Returns what the data folder must follow if this run is opened again at this moment.
    pub(crate) fn sync_target_after_reopening(&self) -> DataFolderSyncTarget {
        if self.is_mirrored_to_data_folder() {
            return DataFolderSyncTarget::Branch(BranchId::MAIN);
        }

        match self.data_folder_sync_target {
            DataFolderSyncTarget::Never => DataFolderSyncTarget::Never,
            DataFolderSyncTarget::Branch(_) | DataFolderSyncTarget::Waiting => DataFolderSyncTarget::Waiting,
        }
    }

    /// Sets which run the data folder follows.
    pub(crate) fn set_data_folder_sync_target(&mut self, target: DataFolderSyncTarget) {
        self.data_folder_sync_target = target;
        self.refresh_derived_state();
    }

    /// True if the session is at the end of the branch that the data folder follows.
    pub(crate) fn is_mirrored_to_data_folder(&self) -> bool {
        let current_branch = self.timeline.branch().id();
        let follows_branch = self.data_folder_sync_target == DataFolderSyncTarget::Branch(current_branch);
        follows_branch && !self.timeline.is_past(&self.world)
    }

    /// Returns a number that grows with each command, bookmark, edit and answer of the user. It is 0 if
    /// the user has only watched.
    pub(crate) fn user_action_count(&self) -> u64 {
        self.user_action_count
    }

    /// Counts something that the user did, and that must not be lost.
    pub(crate) fn count_user_action(&mut self) {
        self.user_action_count += 1;
    }

    /// Counts a change of the cluster by the user, and makes the data folder follow this branch
    /// unless the folder belongs to another cluster.
    pub(super) fn record_user_change(&mut self) {
        self.count_user_action();
        if self.data_folder_sync_target != DataFolderSyncTarget::Never {
            self.data_folder_sync_target = DataFolderSyncTarget::Branch(self.timeline.branch().id());
        }
    }

    /// Restarts a server from the files in its folder. If the user has changed them, a command with their
    /// bytes is recorded first, so that the run can be repeated without them. One undo reverts both.
    ///
    /// # Errors
    ///
    /// Returns the reason if the server can't restart, or if the files can't become its disk. Nothing is
    /// recorded then.
    pub(crate) fn restart_from_files(&mut self, node: NodeId) -> Result<(), CommandError> {
        let first_index = self.commands().len();
        if let Some(replacement) = self.read_changed_files(node)? {
            self.command(replacement)?;
        }

        self.command(Command::Restart(node))?;
        self.join_commands_for_undo(first_index);
        Ok(())
    }

    /// Reads the folder of a stopped server, unless the session shows the past. An undo makes the moment
    /// before its command the present.
    fn read_changed_files(&mut self, node: NodeId) -> Result<Option<Command>, CommandError> {
        if self.timeline.is_past(&self.world) && !self.time_travel.has_undone() {
            return Ok(None);
        }

        // The restart makes the folder follow this run. That keeps the files of a server whose disk is the same.
        let is_down = self
            .cluster
            .node(node)
            .is_some_and(|node| node.condition == Condition::Down);
        if is_down && self.data_folder_sync_target != DataFolderSyncTarget::Never {
            self.world.resume_files();
        }
        self.world.read_changed_files(node)
    }

    /// Syncs the files that mirror the servers' disks. Called when time is paused.
    pub fn sync_files(&mut self) {
        self.world.sync_files();
    }

    /// Returns the errors of the mirror files and of the playback since the last call, as messages for
    /// the user.
    pub fn drain_complaints(&mut self) -> Vec<String> {
        let mut errors = self.world.drain_complaints();
        errors.extend(self.playback_error.take());
        errors
    }
}
