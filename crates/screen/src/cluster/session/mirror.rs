//! The user's work, and the run that the data folder follows.

use raft_simulator::playground::BranchId;

use super::{Playable, Session};

/// Which run the user's data folder follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DataFolderSyncTarget {
    /// The end of the branch in which the user acted last.
    Branch(BranchId),
    /// None, until the user acts.
    Waiting,
    /// None, because the folder belongs to another cluster.
    Never,
}

impl<W: Playable> Session<W> {
    /// Returns what the data folder must follow if this run is opened again at this moment.
    pub(crate) fn mirrored_again(&self) -> DataFolderSyncTarget {
        match self.data_folder_sync_target {
            _ if self.is_mirrored() => DataFolderSyncTarget::Branch(BranchId::MAIN),
            DataFolderSyncTarget::Never => DataFolderSyncTarget::Never,
            DataFolderSyncTarget::Branch(_) | DataFolderSyncTarget::Waiting => DataFolderSyncTarget::Waiting,
        }
    }

    pub(crate) fn mirror(&mut self, data_folder_sync_target: DataFolderSyncTarget) {
        self.data_folder_sync_target = data_folder_sync_target;
        self.refresh_derived_state();
    }

    pub(crate) fn is_mirrored(&self) -> bool {
        self.data_folder_sync_target == DataFolderSyncTarget::Branch(self.timeline.branch().id())
            && !self.timeline.is_past(&self.world)
    }

    /// Returns a number that grows with each command, bookmark, edit and answer of the user. It is 0 if
    /// the user has only watched.
    pub(crate) fn work_done(&self) -> u64 {
        self.work
    }

    /// Counts something that the user did, and that must not be lost.
    pub(crate) fn note_work(&mut self) {
        self.work += 1;
    }

    /// Counts a change of the cluster by the user.
    pub(super) fn note_change(&mut self) {
        self.note_work();
        if self.data_folder_sync_target != DataFolderSyncTarget::Never {
            self.data_folder_sync_target = DataFolderSyncTarget::Branch(self.timeline.branch().id());
        }
    }

    /// Syncs the files that mirror the servers' disks. Called when time is paused.
    pub fn sync_files(&mut self) {
        self.world.sync_files();
    }

    /// Returns the errors of those files since the last call.
    pub fn drain_complaints(&mut self) -> Vec<String> {
        self.world.drain_complaints()
    }
}
