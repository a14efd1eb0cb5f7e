//! Moves the data directory atomically to the state of another world, such as another branch.
//!
//! The servers' folders can't all change at once. So a move has three steps:
//!
//! 1. The cluster file is replaced by one that contains all new files, as *pending* files. From then on,
//!    they count instead of the files in the servers' folders.
//! 2. The files are written to those folders.
//! 3. The cluster file is replaced by one without pending files.
//!
//! If a step fails, no server writes to the folder, and the next sync begins the move again with the
//! latest disks. A start that finds pending files does the same.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use raft_consensus::types::NodeId;
use raft_server::node::first_nodes;
use raft_server::storage::Syncing;

use super::super::data_dir::{DataDir, StoredCluster};
use super::super::host::{HostRequest, HostResponse};
use super::super::mirror::{DiskFileMirror, LogFiles, collect_log_files};
use super::server_files::{is_unreadable_disk, write_log_files};
use super::{Simulation, WorldError};

/// A data directory that follows no world.
pub(super) struct FolderMove {
    pub(super) folder: DataDir,
    /// The folders of stopped servers. They belong to the user, so a move keeps them if it can.
    user_folders: BTreeMap<NodeId, StoppedServerFolder>,
    /// True if the user knows that the move has failed.
    is_failure_reported: bool,
}

/// The folder of a server that was stopped in the world that the data directory followed last.
struct StoppedServerFolder {
    /// The files on the server's disk in that world.
    files: LogFiles,
    mirror: Option<DiskFileMirror>,
}

impl FolderMove {
    const fn new(folder: DataDir) -> Self {
        Self {
            folder,
            user_folders: BTreeMap::new(),
            is_failure_reported: false,
        }
    }
}

impl Simulation {
    /// Takes over the data directory of another world, and mirrors this world's disks there. If that fails,
    /// it is [reported](Self::drain_complaints), and each [sync](Self::sync_mirrors) tries again.
    pub fn take_files_from(&mut self, mut previous: Self) {
        if let Some(mut folder_move) = previous.release_folder() {
            folder_move.is_failure_reported = false;
            self.move_folder(folder_move);
        }
    }

    /// Mirrors the disks to a folder that is empty or missing.
    pub(super) fn mirror_to_vacant_folder(
        &mut self,
        path: &Path,
        syncing: Syncing,
    ) -> Result<(), WorldError> {
        let folder = DataDir::open_vacant(self.machine_vtable.for_data_folder(), path, syncing)?;
        self.try_to_move_folder(&mut FolderMove::new(folder))
    }

    /// Writes the disks that were loaded from `pending` files to their folders.
    pub(super) fn finish_interrupted_move(&mut self, pending: BTreeMap<NodeId, LogFiles>) {
        if pending.is_empty() {
            return;
        }
        let Some(mut folder_move) = self.release_folder() else {
            return;
        };

        for (id, files) in pending {
            // The disk of a server that could not start may lack these files.
            if folder_move.user_folders.remove(&id).is_some() {
                folder_move.folder.displaced_files.insert(id, Arc::new(files));
            }
        }
        self.move_folder(folder_move);
    }

    pub(super) fn retry_folder_move(&mut self) {
        if let Some(folder_move) = self.unfinished_move.take() {
            self.move_folder(folder_move);
        }
    }

    /// Stops all mirrors, and returns the data directory if there is one.
    pub(super) fn release_folder(&mut self) -> Option<FolderMove> {
        let Some(folder) = self.data_dir.take() else {
            return self.unfinished_move.take();
        };

        let mut folder_move = FolderMove::new(folder);
        for id in first_nodes(self.nodes.len() as u64) {
            let Some(stopped) = &mut self.server(id).stopped else {
                self.host.call(id, HostRequest::SetMirror(None));
                continue;
            };
            let user_folder = StoppedServerFolder {
                files: collect_log_files(&stopped.disk),
                mirror: stopped.mirror.take(),
            };
            folder_move.user_folders.insert(id, user_folder);
        }
        Some(folder_move)
    }

    /// Makes the folder follow this world. After a failure, it keeps the move for a retry.
    pub(super) fn move_folder(&mut self, mut folder_move: FolderMove) {
        let Err(error) = self.try_to_move_folder(&mut folder_move) else {
            return;
        };

        if !folder_move.is_failure_reported {
            folder_move.is_failure_reported = true;
            self.mirror_errors.push(format!(
                "{error}. The servers' files are written again when you have corrected that"
            ));
        }
        self.unfinished_move = Some(folder_move);
    }

    fn try_to_move_folder(&mut self, folder_move: &mut FolderMove) -> Result<(), WorldError> {
        folder_move.folder.reclaim()?;
        let is_marked = folder_move.folder.is_marked();
        self.discard_outdated_user_folders(folder_move, is_marked);

        let FolderMove {
            folder, user_folders, ..
        } = folder_move;
        let mut cluster = self.describe_stored_cluster();
        for id in first_nodes(cluster.nodes).filter(|id| !user_folders.contains_key(id)) {
            cluster.pending.insert(id, self.copy_files_for_folder(id, folder));
        }

        // Step 1. No later run reads a temporary folder, and a return to the same state changes no file.
        let is_written = |(id, files): (&NodeId, &LogFiles)| folder.folder_of(*id).has_log_files(files);
        let needs_pending_files =
            folder.is_lasting() && !(is_marked && cluster.pending.iter().all(is_written));
        folder.write_rules_marker(self.settings.rules)?;
        if needs_pending_files {
            folder.write_cluster_file(&cluster)?;
        }

        // Step 2.
        let mut mirrors = BTreeMap::new();
        for (id, files) in std::mem::take(&mut cluster.pending) {
            let mirror = write_log_files(folder, id, &files)?;
            if self.has_unreadable_disk(id) {
                // A backup that the user moves to this path would land inside an empty folder.
                drop(fs::remove_dir(folder.folder_of(id).path()));
            } else {
                mirrors.insert(id, mirror);
            }
        }

        // Step 3. Only then may the servers write, because the pending files would revert their changes.
        folder.write_cluster_file(&cluster)?;
        for id in first_nodes(cluster.nodes) {
            let kept_mirror = user_folders.remove(&id).and_then(|kept| kept.mirror);
            self.set_mirror(id, mirrors.remove(&id).or(kept_mirror));
            if self.has_unreadable_disk(id) {
                folder.displaced_files.remove(&id);
            }
        }
        self.data_dir = Some(folder.clone());
        Ok(())
    }

    /// Keeps only the folders of servers that are stopped in this world too, with the same disk.
    fn discard_outdated_user_folders(&mut self, folder_move: &mut FolderMove, is_marked: bool) {
        for (id, user_folder) in std::mem::take(&mut folder_move.user_folders) {
            let stopped = self.nodes.get(&id).and_then(|server| server.stopped.as_ref());
            let has_same_disk =
                stopped.is_some_and(|stopped| collect_log_files(&stopped.disk) == user_folder.files);

            // Without its cluster file, the whole folder was deleted or cleaned, which is no lost disk.
            let is_intact = user_folder
                .mirror
                .as_ref()
                .is_none_or(|mirror| is_marked && !mirror.has_failed());
            if has_same_disk && is_intact {
                folder_move.user_folders.insert(id, user_folder);
                continue;
            }

            let server_folder = folder_move.folder.folder_of(id);
            if user_folder.mirror.is_none() {
                folder_move.folder.remember_displaced_files(id);
            } else if is_intact && !server_folder.has_log_files(&user_folder.files) {
                self.mirror_errors
                    .push(server_folder.describe_overwritten_changes());
            }
        }
    }

    /// Returns the files that a server's folder must have in this world.
    fn copy_files_for_folder(&mut self, id: NodeId, folder: &DataDir) -> LogFiles {
        // The folder must not keep the files of another branch, in which this server has started.
        if self.has_unreadable_disk(id) {
            let displaced_files = folder.displaced_files.get(&id);
            return displaced_files
                .map(|files| LogFiles::clone(files))
                .unwrap_or_default();
        }

        if let Some(stopped) = &self.server(id).stopped {
            return collect_log_files(&stopped.disk);
        }
        match self.host.call(id, HostRequest::CopyLogFiles) {
            HostResponse::Copied(files) => files,
            _ => unreachable!("`CopyLogFiles` is answered with `Copied`"),
        }
    }

    fn has_unreadable_disk(&self, id: NodeId) -> bool {
        let stopped = self.nodes.get(&id).and_then(|server| server.stopped.as_ref());
        stopped.is_some_and(|stopped| is_unreadable_disk(&stopped.disk))
    }

    fn set_mirror(&mut self, id: NodeId, mirror: Option<DiskFileMirror>) {
        match &mut self.server(id).stopped {
            Some(stopped) => stopped.set_mirror(mirror),
            None => drop(self.host.call(id, HostRequest::SetMirror(mirror.map(Box::new)))),
        }
    }

    /// Returns the description of this cluster, for a folder that has all its files.
    pub(super) fn describe_stored_cluster(&self) -> StoredCluster {
        StoredCluster {
            nodes: self.nodes.len() as u64,
            founders: self.configuration.voters.len() as u64,
            is_founding: false,
            pending: BTreeMap::new(),
        }
    }
}
