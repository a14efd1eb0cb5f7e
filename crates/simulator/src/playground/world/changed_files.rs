//! Finds out what the user has done to the files of a stopped server.
//!
//! A run must be repeatable without the files. So a change takes effect only as a command that contains
//! the new bytes.

use std::io;

use raft_consensus::types::NodeId;
use raft_server::node;
use raft_server::storage::simulated::FileContent;
use raft_server::storage::wal::{OpenError, Recovered, is_log_lost};

use super::super::command::{Command, CommandError};
use super::super::mirror::{LogFiles, ServerFolder, collect_log_files, has_foreign_file};
use super::Simulation;
use super::server_files::{create_disk_with_files, identity_of, is_unreadable_disk};

impl Simulation {
    /// Reads the folder of a stopped node. If its files differ from the node's disk, returns the command
    /// that makes them its disk. This does not change the run.
    ///
    /// # Errors
    ///
    /// If the files can't be read, are too large, or belong to another server or cluster.
    pub fn read_changed_files(&mut self, id: NodeId) -> Result<Option<Command>, CommandError> {
        self.retry_folder_move();
        let (Some(data_dir), Some(server)) = (&self.data_dir, self.nodes.get(&id)) else {
            return Ok(None);
        };
        let Some(stopped) = &server.stopped else {
            return Ok(None);
        };

        // A server that could not start from its folder has no mirror, so that it can be repaired.
        let is_folder_intact = match &stopped.mirror {
            Some(mirror) => !mirror.has_failed(),
            None => server.failure.is_some(),
        };
        let folder = data_dir.folder_of(id);
        let can_differ = is_folder_intact && data_dir.is_marked() && !self.has_programs();
        if !can_differ || folder.has_log_files(&collect_log_files(&stopped.disk)) {
            return Ok(None);
        }

        let refuse = |problem: String| CommandError::Files {
            folder: folder.path(),
            problem,
        };
        let files = read_files_within_limit(&folder).map_err(refuse)?;
        if has_foreign_file(&files) {
            return Err(refuse("belong to another cluster".to_owned()));
        }
        let files = files
            .into_iter()
            .map(|(name, bytes)| (name, FileContent(bytes.into())))
            .collect();
        let new_disk = create_disk_with_files(&files);

        // Files that were missing when the folder was opened may still be put back. Only `wipe` gives up on them.
        let is_log_missing = is_log_lost(&new_disk, identity_of(id)).unwrap_or_default();
        if is_log_missing && is_unreadable_disk(&stopped.disk) {
            return Ok(None);
        }

        match node::inspect(&server.settings, &new_disk) {
            Err(OpenError::Foreign { found, expected, .. }) if found.cluster == expected.cluster => {
                Err(refuse("belong to another server".to_owned()))
            }
            Err(OpenError::Foreign { .. }) => Err(refuse("belong to another cluster".to_owned())),
            Ok(recovered) if self.is_from_another_run(id, &recovered) => Err(refuse(
                "belong to another cluster, or to another run of this one".to_owned(),
            )),
            // The restart finds any damage, and keeps the server down.
            Ok(_) | Err(_) => Ok(Some(Command::ReplaceDisk { node: id, files })),
        }
    }

    /// True if a log can't be an earlier one of this node. The branches of a cluster share its identity, and
    /// older folders have none. So only the entries can show that: one has the index and term of a known entry,
    /// but another content.
    fn is_from_another_run(&mut self, id: NodeId, recovered: &Recovered) -> bool {
        let cluster = self.view_without_contents();
        let own_log = cluster.node(id).map(|node| &node.log);

        recovered.entries.iter().any(|(index, entry)| {
            let mut known_entries = cluster.nodes.iter().filter_map(|node| node.log.entry(index));
            let is_own_entry = own_log.and_then(|log| log.entry(index)) == Some(entry);
            !is_own_entry && known_entries.any(|known| known.term == entry.term && known != entry)
        })
    }
}

/// Reads the log's files in a folder. The error continues the sentence `The files in d/S1 …`.
fn read_files_within_limit(folder: &ServerFolder) -> Result<LogFiles, String> {
    let describe_error = |error: io::Error| format!("can't be read: {error}");

    let total_bytes: u64 = folder.list_log_files().map_err(describe_error)?.values().sum();
    if total_bytes > Command::FILE_BYTES_MAX {
        let limit = Command::FILE_BYTES_MAX >> 20;
        return Err(format!(
            "have changed, and exceed the limit of {limit} MiB for changed files"
        ));
    }

    folder.read_log_files().map_err(describe_error)
}
