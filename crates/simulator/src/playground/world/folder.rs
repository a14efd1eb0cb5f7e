//! Keeps the data directory equal to the simulated disks.
//!
//! The folder of a stopped server belongs to the user, who may change its files before a restart. So it
//! is written only if the server's disk changes, or if the server starts without having read it.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raft_consensus::types::NodeId;
use raft_server::machine::Inspect;
use raft_server::node::first_nodes;
use raft_server::storage::Syncing;

use super::super::data_dir::{self, DataDir};
use super::super::host::{HostRequest, HostResponse, StoppedNode};
use super::super::mirror::DiskFileMirror;
use super::server_files::{is_unreadable_disk, open_folder, write_disk_files};
use super::{World, WorldError};

impl<M: Inspect + Default> World<M> {
    /// Mirrors the disks to an empty folder that the caller deletes after the run. Nothing in it is
    /// synced.
    ///
    /// # Errors
    ///
    /// If the files can't be written. The world can continue without them.
    #[inline(never)]
    pub fn mirror_to_temporary(&mut self, path: PathBuf) -> Result<(), WorldError> {
        let folder = DataDir {
            syncing: Syncing::Never,
            ..DataDir::lasting(self.machine_vtable, path)
        };
        data_dir::check_vacant(&folder)?;
        self.begin_mirroring_disks(&folder, BTreeMap::new())
    }

    /// True if the disks are mirrored [to a temporary folder](Self::mirror_to_temporary).
    #[doc(hidden)]
    pub fn has_temporary_files(&self) -> bool {
        self.data_dir.as_ref().is_some_and(|folder| !folder.is_lasting())
    }

    /// Takes over the data directory of another world, and mirrors this world's disks there. If
    /// that fails, it is [reported](Self::drain_complaints), and the world continues without files.
    #[inline(never)]
    pub fn take_files_from(&mut self, mut previous: Self) {
        let Some(folder) = previous.data_dir.take() else {
            return;
        };

        let mut kept_mirrors = BTreeMap::new();
        for id in first_nodes(previous.nodes.len() as u64) {
            let Some(mut stopped) = previous.server(id).stopped.take() else {
                continue;
            };
            if folder.is_marked() && self.has_same_stopped_disk(id, &stopped) {
                kept_mirrors.insert(id, stopped.mirror);
            } else if let Some(mirror) = &mut stopped.mirror {
                // Tell the user if changes to the files are lost.
                self.mirror_errors.extend(mirror.repair_files(&mut stopped.disk));
            }
        }

        drop(previous);
        if let Err(error) = self.begin_mirroring_disks(&folder, kept_mirrors) {
            self.mirror_errors.push(error.to_string());
        }
    }

    /// True if a node is stopped here too, with the disk that the folder of `other` was given.
    fn has_same_stopped_disk(&self, id: NodeId, other: &StoppedNode) -> bool {
        let has_mirror_failed = other.mirror.as_ref().is_some_and(DiskFileMirror::has_failed);
        let stopped = self.nodes.get(&id).and_then(|server| server.stopped.as_ref());
        !has_mirror_failed && stopped.is_some_and(|stopped| stopped.disk.contents() == other.disk.contents())
    }

    /// Writes all disks to the data directory, except those of the stopped servers in `kept_mirrors`.
    ///
    /// The description of the cluster is removed first and written last, so that an incomplete folder is
    /// never used as a cluster.
    pub(super) fn begin_mirroring_disks(
        &mut self,
        folder: &DataDir,
        mut kept_mirrors: BTreeMap<NodeId, Option<DiskFileMirror>>,
    ) -> Result<(), WorldError> {
        data_dir::mark_incomplete(folder)?;

        for id in first_nodes(self.nodes.len() as u64) {
            if let Some(stopped) = self.server(id).stopped.as_mut() {
                stopped.mirror = match kept_mirrors.remove(&id) {
                    Some(mirror) => mirror,
                    None if is_unreadable_disk(&stopped.disk) => None,
                    None => Some(write_disk_files(folder, id, &mut stopped.disk)?),
                };
                stopped.disk.enable_journal();
                continue;
            }

            // A running node owns its disk, so its host writes the files.
            let mirror = DiskFileMirror::unwritten(open_folder(folder, id)?);
            if let HostResponse::Done(Some(mirror_error)) =
                self.host.call(id, HostRequest::BeginMirror(mirror))
            {
                self.mirror_errors.push(mirror_error);
            }
        }

        data_dir::write_rules_marker(folder, self.settings.rules)?;
        data_dir::mark_complete(
            folder,
            self.nodes.len() as u64,
            self.configuration.voters.len() as u64,
        )?;
        self.data_dir = Some(folder.to_owned());
        Ok(())
    }

    /// Rewrites the files of running servers that another program has deleted or changed, and reports that.
    ///
    /// If the description of the cluster is gone, the whole folder was deleted or cleaned. That is no lost
    /// disk, so the files of stopped servers are rewritten too.
    pub(super) fn repair_mirrors(&mut self) {
        let Some(folder) = self.data_dir.clone() else {
            return;
        };
        // No later run reads a temporary folder, so its files can wait until their server stops.
        let is_marked = folder.is_marked();
        if is_marked && !folder.is_lasting() {
            return;
        }

        for id in first_nodes(self.nodes.len() as u64) {
            let mirror = self
                .server(id)
                .stopped
                .as_ref()
                .map(|stopped| stopped.mirror.as_ref());
            let is_left_to_user = is_marked && mirror.flatten().is_some_and(|mirror| !mirror.has_failed());
            if !is_left_to_user {
                self.repair_files_of(id);
            }
        }

        let founders = self.configuration.voters.len() as u64;
        if !is_marked && let Err(error) = data_dir::mark_complete(&folder, self.nodes.len() as u64, founders)
        {
            self.mirror_errors.push(error.to_string());
        }
    }

    /// Rewrites the files of one server if another program has deleted or changed them, and reports that.
    pub(super) fn repair_files_of(&mut self, id: NodeId) {
        let messages = match &mut self.server(id).stopped {
            // A stopped server's files are synced now, because the user may take them away.
            Some(StoppedNode {
                mirror: Some(mirror),
                disk,
                ..
            }) => [mirror.repair_files(disk), mirror.sync()],
            Some(_) => return,
            None => match self.host.call(id, HostRequest::MendMirror) {
                HostResponse::Done(message) => [message, None],
                _ => return,
            },
        };
        self.mirror_errors.extend(messages.into_iter().flatten());
    }

    /// Writes the new disk of a stopped server to its folder.
    pub(super) fn overwrite_files(&mut self, id: NodeId) {
        let folder = self.data_dir.clone();
        let (Some(folder), Some(stopped)) = (folder, self.server(id).stopped.as_mut()) else {
            return;
        };

        // The old mirror holds the folder's lock, and maybe handles of deleted files.
        stopped.mirror = None;
        match write_disk_files(&folder, id, &mut stopped.disk) {
            Ok(mirror) => stopped.mirror = Some(mirror),
            Err(error) => self.mirror_errors.push(error.to_string()),
        }
    }
}
