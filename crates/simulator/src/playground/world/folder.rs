//! Keeps the data directory equal to the simulated disks.
//!
//! The folder of a stopped server belongs to the user, who may change its files before a restart. So it
//! is written only if the server's disk changes, or if the server starts without having read it.

use std::path::PathBuf;

use raft_consensus::types::NodeId;
use raft_server::node::first_nodes;
use raft_server::storage::Syncing;

use super::super::host::{HostRequest, HostResponse, StoppedNode};
use super::super::mirror::collect_log_files;
use super::server_files::write_log_files;
use super::{Simulation, WorldError};

impl Simulation {
    /// Mirrors the disks to an empty folder that the caller deletes after the run. Nothing in it is
    /// synced.
    ///
    /// # Errors
    ///
    /// If the files can't be written. The world can continue without them.
    #[expect(clippy::needless_pass_by_value, reason = "users' programs pass a `PathBuf`")]
    pub fn mirror_to_temporary(&mut self, path: PathBuf) -> Result<(), WorldError> {
        self.mirror_to_vacant_folder(&path, Syncing::Never)
    }

    /// True if the disks are mirrored [to a temporary folder](Self::mirror_to_temporary).
    #[doc(hidden)]
    pub fn has_temporary_files(&self) -> bool {
        let moving_folder = self.unfinished_move.as_ref().map(|unfinished| &unfinished.folder);
        self.data_dir
            .as_ref()
            .or(moving_folder)
            .is_some_and(|folder| !folder.is_lasting())
    }

    /// Rewrites the files of running servers that another program has deleted or changed, and reports that.
    ///
    /// If the description of the cluster is gone, the whole folder was deleted or cleaned. That is no lost
    /// disk, so the files of stopped servers are rewritten too.
    pub(super) fn repair_mirrors(&mut self) {
        let Some(folder) = &mut self.data_dir else {
            return self.retry_folder_move();
        };

        if !folder.is_marked() {
            let path = folder.path().display().to_string();
            if let Some(folder_move) = self.release_folder() {
                self.move_folder(folder_move);
            }
            if self.data_dir.is_some() {
                self.mirror_errors
                    .push(format!("Files in {path} were deleted, and are written again"));
            }
            return;
        }

        // The folder may have been replaced by a copy. If this fails, the mirrors report that.
        drop(folder.reclaim());

        // No later run reads a temporary folder, so its files can wait until their server stops.
        if !folder.is_lasting() {
            return;
        }

        for id in first_nodes(self.nodes.len() as u64) {
            let stopped = self.server(id).stopped.as_ref();
            let mirror = stopped.and_then(|stopped| stopped.mirror.as_ref());
            let is_left_to_user = mirror.is_some_and(|mirror| !mirror.has_failed());
            if !is_left_to_user {
                self.repair_files_of(id);
            }
        }
    }

    /// Rewrites the files of one server if another program has deleted or changed them, and reports that.
    pub(super) fn repair_files_of(&mut self, id: NodeId) {
        let Some(folder) = self.data_dir.as_ref().map(|data_dir| data_dir.folder_of(id)) else {
            return;
        };
        let messages = match &mut self.server(id).stopped {
            // A stopped server's files are synced now, because the user may take them away.
            Some(StoppedNode {
                mirror: Some(mirror),
                disk,
                ..
            }) => [mirror.repair_files(&folder, disk), mirror.sync()],
            Some(_) => return,
            None => match self.host.call(id, HostRequest::MendMirror(folder)) {
                HostResponse::Done(message) => [message, None],
                _ => return,
            },
        };
        self.mirror_errors.extend(messages.into_iter().flatten());
    }

    /// Writes the new disk of a stopped server to its folder.
    pub(super) fn overwrite_files(&mut self, id: NodeId) {
        let stopped = self.nodes.get_mut(&id).and_then(|server| server.stopped.as_mut());
        let (Some(folder), Some(stopped)) = (&mut self.data_dir, stopped) else {
            return;
        };

        // The old mirror may hold handles of deleted files.
        if stopped.mirror.take().is_none() {
            folder.remember_displaced_files(id);
        }
        match write_log_files(folder, id, &collect_log_files(&stopped.disk)) {
            Ok(mirror) => stopped.set_mirror(Some(mirror)),
            Err(error) => self.mirror_errors.push(error.to_string()),
        }
    }
}
