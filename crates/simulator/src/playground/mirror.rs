//! Real files that mirror a node's simulated disk. They affect a run only through a recorded command, which
//! contains their bytes.
//!
//! So an I/O error does not fail the node. The methods return it as a message for the user, and mirroring
//! stops until the files are written again.
//!
//! The user may keep other files in a node's folder. Only the log's files are read, written and deleted.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::Path;
use std::{fs, io};

use raft_consensus::types::disk::Disk;
use raft_server::storage;
use raft_server::storage::DiskOp;
use raft_server::storage::real::{DirectoryError, RealDisk};
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::is_log_file;

/// Returns the name and the length of each of the log's files in a node's folder, which may be missing.
pub(super) fn list_log_files(folder: &Path) -> io::Result<BTreeMap<String, u64>> {
    let entries = match fs::read_dir(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
        entries => entries?,
    };

    let mut lengths = BTreeMap::new();
    for entry in entries {
        let path = entry?.path();
        let name = path.file_name().and_then(OsStr::to_str).unwrap_or_default();
        if !is_log_file(name) {
            continue;
        }

        // Reading a pipe or a device might never end.
        let metadata = fs::metadata(&path)?;
        if !metadata.is_file() {
            return Err(io::Error::other(format!("{name} is not a file")));
        }
        lengths.insert(name.to_owned(), metadata.len());
    }
    Ok(lengths)
}

/// Returns the name and the content of each of the log's files in a node's folder.
pub(super) fn read_log_files(folder: &Path) -> io::Result<BTreeMap<String, Vec<u8>>> {
    let names = list_log_files(folder)?.into_keys();
    names
        .map(|name| fs::read(folder.join(&name)).map(|bytes| (name, bytes)))
        .collect()
}

/// Returns the name and the content of each of the log's files on a disk. The disk in a save can have other
/// files too.
pub(super) fn collect_log_files(disk: &SimulatedDisk) -> BTreeMap<String, Vec<u8>> {
    let mut contents = disk.contents();
    contents.retain(|name, _| is_log_file(name));
    contents
}

/// True if the log's files in a folder are exactly these. A file of another length is not read.
pub(super) fn has_log_files(folder: &Path, contents: &BTreeMap<String, Vec<u8>>) -> bool {
    let expected_lengths = contents
        .iter()
        .map(|(name, bytes)| (name.clone(), bytes.len() as u64));
    list_log_files(folder).is_ok_and(|lengths| lengths.into_iter().eq(expected_lengths))
        && read_log_files(folder).is_ok_and(|files| files == *contents)
}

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
    pub(super) fn begin(disk: RealDisk, contents: &BTreeMap<String, Vec<u8>>) -> io::Result<Self> {
        let mut mirror = Self::unwritten(disk);
        mirror.write_difference(contents)?;

        // An earlier process may have ended before it synced the files that are equal already.
        mirror.unsynced = contents
            .keys()
            .filter(|name| is_log_file(name))
            .cloned()
            .collect();
        mirror.sync_changed_files()?;
        Ok(mirror)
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
        let result = self.write_difference(contents);
        self.failure = None;
        self.stop_mirroring_on_error(result)
    }

    /// Makes the log's files in the folder equal to those in `contents`.
    fn write_difference(&mut self, contents: &BTreeMap<String, Vec<u8>>) -> io::Result<()> {
        let changes = storage::difference(&read_log_files(self.disk.directory())?, contents);
        changes.iter().try_for_each(|change| self.apply(change))
    }

    /// True if the files no longer follow the disk.
    pub(super) const fn has_failed(&self) -> bool {
        self.failure.is_some()
    }

    /// Rewrites the files that another program has deleted or changed, and returns a message if there were
    /// any.
    pub(super) fn repair_files(&mut self, disk: &mut SimulatedDisk) -> Option<String> {
        let failure_message = self.apply_changes(disk.drain_journal());

        let contents = collect_log_files(disk);
        let was_changed_outside = match self.failure {
            // After any other failure, such as a full disk, the files differ without outside changes.
            Some(io::ErrorKind::NotFound) => true,
            Some(_) => return failure_message,
            None => !has_log_files(self.disk.directory(), &contents),
        };

        // Even equal files can be new ones, as after a backup was put back. So always reopen them.
        self.failure = None;
        let mut result = self.reopen_folder();
        if was_changed_outside && result.is_ok() {
            self.unsynced.retain(|name| contents.contains_key(name));
            result = self.write_difference(&contents);
        }

        self.stop_mirroring_on_error(result).or_else(|| {
            was_changed_outside.then(|| {
                format!(
                    "Files in {} were deleted or changed, and are written again. A change counts only \
                     if you make it while the server is down, and then restart the server",
                    self.disk.directory().display()
                )
            })
        })
    }

    fn reopen_folder(&mut self) -> io::Result<()> {
        // The open files may be the deleted ones. If the folder is still locked, this mirror holds the lock.
        self.disk = match RealDisk::open_with(self.disk.directory(), self.disk.syncing()) {
            Ok(disk) => disk,
            Err(DirectoryError::InUse { .. }) => self.disk.share().ok_or(io::ErrorKind::Unsupported)?,
            Err(error) => return Err(io::Error::other(error)),
        };
        Ok(())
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
        let result = self.sync_changed_files();
        self.stop_mirroring_on_error(result)
    }

    fn sync_changed_files(&mut self) -> io::Result<()> {
        for name in std::mem::take(&mut self.unsynced) {
            self.disk.sync_now(&name)?;
        }
        self.disk.sync_directory()?;

        // Close the files until their next change. On Windows, the user can't delete a file that is open.
        if let Some(disk) = self.disk.share() {
            self.disk = disk;
        }
        Ok(())
    }

    /// Applies a change to the files, and remembers which of them need a sync.
    fn apply(&mut self, change: &DiskOp) -> io::Result<()> {
        // The disk in a save can have other files too. They must not replace the user's.
        let (DiskOp::Create { name }
        | DiskOp::Write { name, .. }
        | DiskOp::SetLen { name, .. }
        | DiskOp::Rename { to: name, .. }
        | DiskOp::Remove { name }) = change;
        if !is_log_file(name) {
            return Ok(());
        }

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
