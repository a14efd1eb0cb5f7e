//! Real files that mirror a node's simulated disk. A run never depends on them.
//!
//! So an I/O error does not fail the node. The methods return it as a message for the user, and mirroring
//! stops until the files are written again.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use raft_consensus::types::disk::Disk;
use raft_server::storage;
use raft_server::storage::real::{DirectoryError, RealDisk};
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::{DiskOp, Syncing};

/// The files of one node.
pub(super) struct DiskFileMirror {
    disk: RealDisk,
    /// Files that changed since the last sync.
    unsynced: BTreeSet<String>,
    /// Why the files no longer follow the disk.
    failure: Option<io::ErrorKind>,
}

impl DiskFileMirror {
    /// Writes the contents of a disk to real files, and mirrors its changes from then on.
    pub(super) fn begin(mut disk: RealDisk, contents: &BTreeMap<String, Vec<u8>>) -> io::Result<Self> {
        storage::mirror(contents, &mut disk)?;
        Ok(Self::unwritten(disk))
    }

    /// Returns a mirror to which nothing was written yet.
    pub(super) fn unwritten(disk: RealDisk) -> Self {
        Self {
            disk,
            unsynced: BTreeSet::new(),
            failure: None,
        }
    }

    /// Writes the contents of a disk to the files, and resumes mirroring after a failure. The files
    /// are durable after the next [`sync`](Self::sync).
    pub(super) fn write_all(&mut self, contents: &BTreeMap<String, Vec<u8>>) -> Option<String> {
        let result = storage::contents(&self.disk).and_then(|on_disk| {
            let mut changes = storage::difference(&on_disk, contents).into_iter();
            changes.try_for_each(|change| self.apply(&change))
        });
        self.failure = None;
        self.stop_mirroring_on_error(result)
    }

    /// Rewrites the files that another program has deleted or changed, and returns a message if there were
    /// any. Files that do not belong to the disk stay.
    pub(super) fn repair_files(&mut self, disk: &mut SimulatedDisk) -> Option<String> {
        let failure_message = self.apply_changes(disk.drain_journal());

        let contents = disk.contents();
        let differs = |(name, bytes): (&String, &Vec<u8>)| self.disk.read(name).ok().as_ref() != Some(bytes);
        let was_changed_outside = match self.failure {
            // After any other failure, such as a full disk, the files differ without outside changes.
            Some(kind) => kind == io::ErrorKind::NotFound,
            None => contents.iter().any(differs),
        };
        if !was_changed_outside {
            return failure_message;
        }

        self.failure = None;
        let written = self.reopen_and_rewrite(&contents);
        self.stop_mirroring_on_error(written).or_else(|| {
            Some(format!(
                "Files in {} were deleted or changed. They are only copies of a simulated disk, so nothing \
                 is lost, and they are written again",
                self.disk.directory().display()
            ))
        })
    }

    fn reopen_and_rewrite(&mut self, contents: &BTreeMap<String, Vec<u8>>) -> io::Result<()> {
        // The open files may be the deleted ones. If the folder is still locked, this mirror holds the lock.
        self.disk = match RealDisk::open_with(self.disk.directory(), Syncing::IfPossible) {
            Ok(disk) => disk,
            Err(DirectoryError::InUse { .. }) => self.disk.share().ok_or(io::ErrorKind::Unsupported)?,
            Err(error) => return Err(io::Error::other(error)),
        };
        self.unsynced.retain(|name| contents.contains_key(name));

        let mut on_disk = storage::contents(&self.disk)?;
        on_disk.retain(|name, _| contents.contains_key(name));
        storage::difference(&on_disk, contents)
            .iter()
            .try_for_each(|change| self.apply(change))
    }

    /// Applies changes of the disk to the files. Returns a message at the first failure, and does
    /// nothing after that.
    pub(super) fn apply_changes(&mut self, changes: Vec<DiskOp>) -> Option<String> {
        if self.failure.is_some() {
            return None;
        }
        let result = changes.into_iter().try_for_each(|change| self.apply(&change));
        self.stop_mirroring_on_error(result)
    }

    /// Makes all changes durable.
    pub(super) fn sync(&mut self) -> Option<String> {
        if self.failure.is_some() {
            return None;
        }
        let names = std::mem::take(&mut self.unsynced);
        let result = names.iter().try_for_each(|name| self.disk.sync_now(name));
        let result = result.and_then(|()| self.disk.sync_directory());
        self.stop_mirroring_on_error(result)
    }

    /// Applies a change to the files, and remembers which of them need a sync.
    fn apply(&mut self, change: &DiskOp) -> io::Result<()> {
        change.apply(&mut self.disk)?;
        match change {
            DiskOp::Create { name } | DiskOp::Write { name, .. } | DiskOp::SetLen { name, .. } => {
                self.unsynced.insert(name.clone());
            }
            DiskOp::Rename { from, to } => {
                self.unsynced.remove(from);
                self.unsynced.insert(to.clone());
            }
            DiskOp::Remove { name } => {
                self.unsynced.remove(name);
            }
        }
        Ok(())
    }

    /// Stops mirroring if `result` is an error, and returns a message about it.
    fn stop_mirroring_on_error(&mut self, result: io::Result<()>) -> Option<String> {
        let error = result.err()?;
        self.failure = Some(error.kind());

        // Unlike a real server, the node has lost nothing.
        let reason = match error.kind() {
            io::ErrorKind::NotFound => "they were moved or deleted".to_owned(),
            _ => error.to_string(),
        };
        Some(format!(
            "the files in the data directory no longer follow: {reason}"
        ))
    }
}
