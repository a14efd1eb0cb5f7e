//! Real files that mirror a node's simulated disk. They affect a run only through a recorded command, which
//! contains their bytes.
//!
//! So an I/O error does not fail the node. The methods return it as a message for the user, and mirroring
//! stops until the files are written again.
//!
//! The user may keep other files in a node's folder. Only the log's files are read, written and deleted.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::PathBuf;
use std::sync::Arc;
use std::{fs, io};

use raft_consensus::types::NodeId;
use raft_consensus::types::disk::Disk;
use raft_server::storage;
use raft_server::storage::DiskOp;
use raft_server::storage::real::RealDisk;
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::{ClusterTag, is_log_file};

/// The name and the content of each file of a log, as on a simulated disk.
pub(super) type LogFiles = BTreeMap<String, Vec<u8>>;

/// The folder of one server in a data directory. It may be missing.
pub(super) struct ServerFolder {
    data_dir: Arc<RealDisk>,
    name: String,
    tag: ClusterTag,
}

impl ServerFolder {
    pub(super) fn new(data_dir: Arc<RealDisk>, id: NodeId, tag: ClusterTag) -> Self {
        let name = id.to_string();
        Self { data_dir, name, tag }
    }

    pub(super) fn path(&self) -> PathBuf {
        self.data_dir.directory().join(&self.name)
    }

    /// Opens the folder for writing, and creates it if it is missing.
    fn open(&self) -> io::Result<RealDisk> {
        let opened = self.data_dir.open_subdirectory(&self.name);
        opened.map_err(|error| match error.kind() {
            io::ErrorKind::AlreadyExists => {
                io::Error::new(io::ErrorKind::NotADirectory, "it is not a folder")
            }
            _ => error,
        })
    }

    /// Returns the name and the length of each of the log's files.
    pub(super) fn list_log_files(&self) -> io::Result<BTreeMap<String, u64>> {
        let entries = match fs::read_dir(self.path()) {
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

    /// Reads the log's files, and removes this cluster's tag from them.
    pub(super) fn read_log_files(&self) -> io::Result<LogFiles> {
        let mut files = LogFiles::new();
        for name in self.list_log_files()?.into_keys() {
            let mut content = fs::read(self.path().join(&name))?;
            self.tag.remove_from(&name, &mut content);
            files.insert(name, content);
        }
        Ok(files)
    }

    /// True if the log's files are exactly these. A file of another length is not read.
    pub(super) fn has_log_files(&self, files: &LogFiles) -> bool {
        let expected_lengths = files
            .iter()
            .map(|(name, bytes)| (name.clone(), bytes.len() as u64));
        self.list_log_files()
            .is_ok_and(|lengths| lengths.into_iter().eq(expected_lengths))
            && self.read_log_files().is_ok_and(|stored| stored == *files)
    }

    /// Returns the message for a user whose changes to this folder are overwritten.
    pub(super) fn describe_overwritten_changes(&self) -> String {
        format!(
            "Files in {} were deleted or changed, and are written again. A change counts only if you make it \
             while the server is down, and then restart the server",
            self.path().display()
        )
    }
}

/// True if another cluster has written one of the files that [`ServerFolder::read_log_files`] has returned.
pub(super) fn has_foreign_file(files: &LogFiles) -> bool {
    files
        .iter()
        .any(|(name, content)| ClusterTag::is_in(name, content))
}

/// Returns the log's files on a disk. The disk in a save can have other files too.
pub(super) fn collect_log_files(disk: &SimulatedDisk) -> LogFiles {
    let mut contents = disk.contents();
    contents.retain(|name, _| is_log_file(name));
    contents
}

#[cfg(test)]
thread_local! {
    /// The number of changes to real files that succeed. All later ones fail, as if the process had ended.
    pub(super) static CHANGES_UNTIL_FAILURE: std::cell::Cell<u64> = const { std::cell::Cell::new(u64::MAX) };
}

/// Applies one change to the files in a data directory. Tests can make any change fail here.
pub(super) fn apply_to_real_files(change: &DiskOp, disk: &mut RealDisk) -> io::Result<()> {
    #[cfg(test)]
    {
        let remaining = CHANGES_UNTIL_FAILURE.get().checked_sub(1);
        CHANGES_UNTIL_FAILURE.set(remaining.ok_or(io::ErrorKind::StorageFull)?);
    }
    change.apply(disk)
}

/// The files of one node.
pub(super) struct DiskFileMirror {
    disk: RealDisk,
    tag: ClusterTag,
    /// Files that changed since the last sync.
    unsynced: BTreeSet<String>,
    /// Why the files no longer follow the disk.
    failure: Option<io::ErrorKind>,
}

impl DiskFileMirror {
    /// Makes `files` the durable log in a folder. Returns the mirror for all later changes.
    pub(super) fn begin(folder: &ServerFolder, files: &LogFiles) -> io::Result<Self> {
        let mut mirror = Self {
            disk: folder.open()?,
            tag: folder.tag,
            unsynced: BTreeSet::new(),
            failure: None,
        };
        mirror.write_difference(folder, files)?;

        // An earlier process may have ended before it synced the files that are equal already.
        mirror.unsynced = files.keys().cloned().collect();
        mirror.sync_changed_files()?;
        Ok(mirror)
    }

    /// Makes the log's files in the folder equal to `files`.
    fn write_difference(&mut self, folder: &ServerFolder, files: &LogFiles) -> io::Result<()> {
        let changes = storage::difference(&folder.read_log_files()?, files);
        changes.iter().try_for_each(|change| self.apply(change))
    }

    /// True if the files no longer follow the disk.
    pub(super) const fn has_failed(&self) -> bool {
        self.failure.is_some()
    }

    /// Rewrites the files that another program has deleted or changed, and returns a message if there were
    /// any.
    pub(super) fn repair_files(&mut self, folder: &ServerFolder, disk: &mut SimulatedDisk) -> Option<String> {
        let failure_message = self.apply_changes(disk.drain_journal());

        let contents = collect_log_files(disk);
        let was_changed_outside = match self.failure {
            // After any other failure, such as a full disk, the files differ without outside changes.
            Some(io::ErrorKind::NotFound) => true,
            Some(_) => return failure_message,
            None => !folder.has_log_files(&contents),
        };

        // Even equal files can be new ones, as after a backup was put back. So always reopen them.
        self.failure = None;
        let mut result = folder.open().map(|reopened| self.disk = reopened);
        if was_changed_outside && result.is_ok() {
            self.unsynced.retain(|name| contents.contains_key(name));
            result = self.write_difference(folder, &contents);
        }

        self.stop_mirroring_on_error(result)
            .or_else(|| was_changed_outside.then(|| folder.describe_overwritten_changes()))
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

        let tagged_change = self.add_tag(change)?;
        apply_to_real_files(&tagged_change, &mut self.disk)?;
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

    /// Returns the change that has the same effect on a real file, whose beginning contains the cluster's tag.
    fn add_tag(&self, change: &DiskOp) -> io::Result<DiskOp> {
        let DiskOp::Write { name, offset, bytes } = change else {
            return Ok(change.clone());
        };
        let start = usize::try_from(*offset).unwrap_or(usize::MAX);
        if start >= ClusterTag::PREFIX_BYTES {
            return Ok(change.clone());
        }

        // The write may cover only a part of the header, so rewrite all of it.
        let end = start + bytes.len();
        let mut content = self.disk.read(name)?;
        content.truncate(ClusterTag::PREFIX_BYTES);
        self.tag.remove_from(name, &mut content);
        content.resize(end.max(content.len()), 0);
        content[start..end].copy_from_slice(bytes);
        self.tag.add_to(name, &mut content);

        Ok(DiskOp::Write {
            name: name.clone(),
            offset: 0,
            bytes: content.into(),
        })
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
