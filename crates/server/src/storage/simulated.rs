//! A disk in memory that loses in a power failure what a real disk can lose.
//!
//! # What a power failure can lose
//!
//! Everything before the last settled sync survives. Later changes can be lost as follows:
//!
//! - Each 512-byte sector keeps the first N changes made to it, for any N. Sectors are independent
//!   of each other, so any subset of the unsynced sectors can be lost, in any order.
//! - The last write can be cut off after any byte.
//! - The length of a file keeps the first N changes, for any N, whatever happened to its bytes. If
//!   the file grew but the new bytes were lost, they are zeros.
//! - The directory keeps the first N creations, renames and removals since its last sync, for any
//!   N.
//!
//! A sync that has begun but has not settled guarantees nothing. The caller of
//! [`power_cut`](SimulatedDisk::power_cut) decides what is lost: at random, or by trying every
//! possibility.
//!
//! A crash of the process loses nothing. Written bytes stay readable after the restart, and stay
//! unsynced.

#[cfg(feature = "simulation")]
mod base64;
mod file;
mod image;
mod pages;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};
use std::io::{self, ErrorKind};

use bytes::Bytes;
use raft_consensus::types::disk::Disk;

use self::file::SimulatedFile;
pub use self::file::{FileOp, UnsyncedOp};
pub use self::image::{DiskImage, FileContent, FileImage, ImageError};
pub use self::pages::Pages;
use super::contents::{DiskOp, difference};
use super::name;

/// Longest file, in bytes. Longer writes fail with `FileTooLarge`.
pub const LONGEST_FILE: u64 = 1 << 28;

/// Size of a sector in bytes. The device writes a sector completely or not at all.
pub const SECTOR_BYTES: u64 = 512;

/// Identifies a file of a [`SimulatedDisk`], even if it is renamed. Numbers are never reused.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "simulation", derive(serde::Serialize, serde::Deserialize))]
pub struct FileNumber(u64);

/// Sequence number of a change to a [`SimulatedDisk`], counted over all its files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "simulation", derive(serde::Serialize, serde::Deserialize))]
pub struct OpNumber(u64);

/// A sync of one file. When it settles, all changes to the file up to `through` are durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "simulation", derive(serde::Serialize, serde::Deserialize))]
pub struct SimulatedSync {
    file: FileNumber,
    through: OpNumber,
    outcome: SyncOutcome,
}

/// Result of a sync of a [`SimulatedDisk`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "simulation", derive(serde::Serialize, serde::Deserialize))]
pub enum SyncOutcome {
    /// The sync succeeds.
    Succeeds,
    /// The sync fails. It began while [`SimulatedDisk::set_syncs_fail`] was on.
    Fails,
}

/// Something that a power failure can lose, as passed to the callback of
/// [`SimulatedDisk::power_cut`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Unsynced<'a> {
    /// The directory. Its changes are creations, renames and removals.
    Directory,
    /// The last write to the disk. Its "changes" are the written bytes.
    LastWrite {
        /// Name of the file.
        file: &'a str,
    },
    /// The length of a file. Its changes are truncations and writes past the end.
    Length {
        /// Name of the file.
        file: &'a str,
    },
    /// One sector of a file. Its changes are the writes and truncations that touch it.
    Sector {
        /// Name of the file.
        file: &'a str,
        /// Number of the sector in the file, from 0.
        sector: u64,
    },
}

/// A disk in memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct SimulatedDisk {
    files: BTreeMap<FileNumber, SimulatedFile>,
    durable_names: FilesByName,
    /// Changes to the directory since its last sync, in order.
    unsynced_directory_ops: Vec<DirectoryOp>,
    /// The names that a reader sees: the durable ones after all directory changes.
    visible_names: FilesByName,
    last_file: FileNumber,
    last_op: OpNumber,
    capacity: Option<u64>,
    syncs_fail: bool,
    journal: RecordedDiskOps,
}

type FilesByName = BTreeMap<String, FileNumber>;

/// A change to the directory that is not durable yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "simulation", derive(serde::Serialize, serde::Deserialize))]
pub enum DirectoryOp {
    /// A file was created.
    Create {
        /// Name of the file.
        name: String,
        /// Number of the file.
        file: FileNumber,
    },
    /// A file was renamed.
    Rename {
        /// Old name.
        from: String,
        /// New name. A file that had this name is replaced.
        to: String,
    },
    /// A file was removed.
    Remove {
        /// Name of the file.
        name: String,
    },
}

impl FileNumber {
    /// Creates a file number.
    pub const fn new(number: u64) -> Self {
        Self(number)
    }

    /// Returns the number as an integer.
    pub const fn number(self) -> u64 {
        self.0
    }
}

impl OpNumber {
    /// Creates a change number.
    pub const fn new(number: u64) -> Self {
        Self(number)
    }

    /// Returns the number as an integer.
    pub const fn number(self) -> u64 {
        self.0
    }
}

impl SimulatedSync {
    /// Creates a sync from a saved state. It can't make more durable than was written: settling it
    /// affects only changes that the disk has.
    pub const fn new(file: FileNumber, through: OpNumber, outcome: SyncOutcome) -> Self {
        Self {
            file,
            through,
            outcome,
        }
    }

    /// Number of the synced file.
    pub const fn file(&self) -> FileNumber {
        self.file
    }

    /// Last change that the sync covers.
    pub const fn through(&self) -> OpNumber {
        self.through
    }

    /// Result that the sync will have.
    pub const fn outcome(&self) -> SyncOutcome {
        self.outcome
    }
}

impl SimulatedDisk {
    /// Creates an empty disk.
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates a disk that holds these files. All of them are durable.
    ///
    /// # Errors
    ///
    /// Returns an error if a name is invalid or a file is longer than [`LONGEST_FILE`].
    pub fn from_contents(files: BTreeMap<String, Vec<u8>>) -> io::Result<Self> {
        let mut disk = Self::new();
        for (name, bytes) in files {
            disk.create(&name)?;
            disk.write_at(&name, 0, &bytes)?;
            disk.sync_now(&name)?;
        }
        disk.sync_directory()?;
        Ok(disk)
    }

    /// Returns the name and the content of every file.
    pub fn contents(&self) -> BTreeMap<String, Vec<u8>> {
        self.visible_files()
            .map(|(name, file)| (name.to_owned(), file.visible_content()))
            .collect()
    }

    /// Returns the total length of all files in bytes.
    pub fn used(&self) -> u64 {
        self.visible_files().map(|(_, file)| file.len()).sum()
    }

    /// Returns how many written bytes are not durable yet.
    pub fn unsynced_bytes(&self) -> u64 {
        self.files.values().map(SimulatedFile::unsynced_bytes).sum()
    }

    /// Returns how many bytes at the beginning of a file a power failure can't change. The count
    /// ends at the first byte that an unsynced change touches. It is 0 if the name of the file is
    /// not durable.
    pub fn durable_bytes(&self, name: &str) -> u64 {
        let Some(number) = self.visible_names.get(name) else {
            return 0;
        };
        if self.durable_names.get(name) != Some(number) {
            return 0;
        }
        self.files
            .get(number)
            .map_or(0, SimulatedFile::durable_prefix_len)
    }

    /// Limits the total length of all files in bytes. A write that does not fit writes the bytes
    /// that fit, and then returns `StorageFull`. Existing files are not shortened.
    pub fn set_capacity(&mut self, capacity: Option<u64>) {
        self.capacity = capacity;
    }

    /// Returns the limit in bytes, or `None` if there is none.
    pub fn capacity(&self) -> Option<u64> {
        self.capacity
    }

    /// Makes all syncs that begin from now on fail, or succeed again. After a failed sync the bytes
    /// stay readable, but a power failure can still lose them.
    pub fn set_syncs_fail(&mut self, fail: bool) {
        self.syncs_fail = fail;
    }

    /// True if syncs that begin now fail.
    pub fn syncs_fail(&self) -> bool {
        self.syncs_fail
    }

    /// Starts to record every change, so that a copy can be kept equal. The journal is not part of
    /// the disk: equality and hash ignore it.
    pub fn enable_journal(&mut self) {
        self.journal.0.get_or_insert_default();
    }

    /// Returns the changes recorded since the last call, in order. Empty if the journal was never
    /// enabled.
    pub fn drain_journal(&mut self) -> Vec<DiskOp> {
        self.journal.0.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Simulates a power failure. For each [`Unsynced`] item, `choose_survivors` gets the number of its
    /// changes and returns how many of them survive, counted from the first. Larger numbers count
    /// as all.
    ///
    /// The order of the calls is fixed: the directory, the last write, and then for each file its
    /// length and its sectors in ascending order. Items without unsynced changes are skipped. What
    /// survives is durable.
    pub fn power_cut(&mut self, choose_survivors: &mut dyn FnMut(Unsynced<'_>, u64) -> u64) {
        let old_contents = self.journal.is_enabled().then(|| self.contents());

        self.lose_unsynced_directory_ops(choose_survivors);
        self.tear_last_unsynced_write(choose_survivors);
        for (name, number) in &self.visible_names {
            if let Some(file) = self.files.get_mut(number) {
                file.power_cut(name, choose_survivors);
            }
        }

        // The journal gets the losses as ordinary changes, so that a copy of the disk loses the same.
        if let Some(old_contents) = old_contents {
            let changes = difference(&old_contents, &self.contents());
            self.journal.record(|| changes);
        }
    }

    /// Simulates a power failure that loses everything unsynced.
    pub fn power_cut_losing_everything(&mut self) {
        self.power_cut(&mut |_, _| 0);
    }

    /// Keeps the first N unsynced changes to the directory, where `choose_survivors` picks N.
    fn lose_unsynced_directory_ops(&mut self, choose_survivors: &mut dyn FnMut(Unsynced<'_>, u64) -> u64) {
        if !self.unsynced_directory_ops.is_empty() {
            let op_count = self.unsynced_directory_ops.len();
            let surviving_ops = min_usize(choose_survivors(Unsynced::Directory, op_count as u64), op_count);
            for op in self.unsynced_directory_ops.drain(..).take(surviving_ops) {
                op.apply(&mut self.durable_names);
            }
            self.visible_names.clone_from(&self.durable_names);
        }
        self.drop_unnamed_files();
    }

    /// Shortens the last change to the disk, if it is an unsynced write.
    fn tear_last_unsynced_write(&mut self, choose_survivors: &mut dyn FnMut(Unsynced<'_>, u64) -> u64) {
        for (name, number) in &self.visible_names {
            let Some(file) = self.files.get_mut(number) else {
                continue;
            };
            // At most one file holds the disk's last change.
            if let Some(written_bytes) = file.last_write_len(self.last_op) {
                let surviving_bytes = choose_survivors(Unsynced::LastWrite { file: name }, written_bytes);
                file.shorten_last_write(surviving_bytes);
            }
        }
    }

    /// Drops files that have no name now and can't get one back in a power failure.
    fn drop_unnamed_files(&mut self) {
        let created = self.unsynced_directory_ops.iter().filter_map(|op| match op {
            DirectoryOp::Create { file, .. } => Some(*file),
            DirectoryOp::Rename { .. } | DirectoryOp::Remove { .. } => None,
        });
        let reachable: BTreeSet<_> = self.durable_names.values().copied().chain(created).collect();
        self.files.retain(|number, _| reachable.contains(number));
    }

    fn visible_files(&self) -> impl Iterator<Item = (&str, &SimulatedFile)> {
        self.visible_names
            .iter()
            .filter_map(|(name, number)| Some((name.as_str(), self.files.get(number)?)))
    }

    fn file_number(&self, name: &str) -> io::Result<FileNumber> {
        if let Some(number) = self.visible_names.get(name) {
            return Ok(*number);
        }
        // Report an invalid name as invalid, not as missing.
        name::check_file_name(name)?;
        Err(not_found(name))
    }

    fn check_exists(&self, name: &str) -> io::Result<()> {
        self.file_number(name).map(drop)
    }

    fn file_mut(&mut self, name: &str) -> io::Result<&mut SimulatedFile> {
        let number = self.file_number(name)?;
        self.files.get_mut(&number).ok_or_else(|| not_found(name))
    }

    fn next_op_number(&mut self) -> OpNumber {
        self.last_op.0 += 1;
        self.last_op
    }

    fn change_directory(&mut self, op: DirectoryOp) {
        op.apply(&mut self.visible_names);
        self.unsynced_directory_ops.push(op);
    }

    /// Returns how many bytes the files can still grow by.
    fn free_bytes(&self) -> u64 {
        self.capacity
            .map_or(u64::MAX, |capacity| capacity.saturating_sub(self.used()))
    }
}

impl Disk for SimulatedDisk {
    type Sync = SimulatedSync;
    type Synced = SimulatedSync;
    type Shared = Self;

    fn list(&self) -> io::Result<Vec<String>> {
        Ok(self.visible_names.keys().cloned().collect())
    }

    fn read(&self, name: &str) -> io::Result<Vec<u8>> {
        let number = self.file_number(name)?;
        self.files
            .get(&number)
            .map(SimulatedFile::visible_content)
            .ok_or_else(|| not_found(name))
    }

    fn create(&mut self, name: &str) -> io::Result<()> {
        name::check_file_name(name)?;
        if self.visible_names.contains_key(name) {
            return Err(io::Error::new(
                ErrorKind::AlreadyExists,
                format!("{name}: exists already"),
            ));
        }

        self.last_file.0 += 1;
        let file = self.last_file;
        self.files.insert(file, SimulatedFile::default());
        self.change_directory(DirectoryOp::Create {
            name: name.to_owned(),
            file,
        });
        self.journal.record(|| {
            [DiskOp::Create {
                name: name.to_owned(),
            }]
        });
        Ok(())
    }

    fn write_at(&mut self, name: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let free_bytes = self.free_bytes();
        let number = self.file_number(name)?;
        let file = self.files.get_mut(&number).ok_or_else(|| not_found(name))?;
        let end = offset.checked_add(bytes.len() as u64);
        if end.is_none_or(|end| end > LONGEST_FILE) {
            return Err(ErrorKind::FileTooLarge.into());
        }

        // A full disk writes the bytes that fit, and then fails.
        let max_file_len = file.len().saturating_add(free_bytes);
        let fitting_len = min_usize(max_file_len.saturating_sub(offset), bytes.len());
        if fitting_len > 0 {
            let bytes = Bytes::copy_from_slice(&bytes[..fitting_len]);
            let journal_bytes = self.journal.is_enabled().then(|| bytes.clone());
            self.last_op.0 += 1;
            file.push(self.last_op, FileOp::Write { offset, bytes });
            self.journal.record(|| {
                journal_bytes.map(|bytes| DiskOp::Write {
                    name: name.to_owned(),
                    offset,
                    bytes,
                })
            });
        }

        if fitting_len < bytes.len() {
            Err(ErrorKind::StorageFull.into())
        } else {
            Ok(())
        }
    }

    fn set_len(&mut self, name: &str, len: u64) -> io::Result<()> {
        let free_bytes = self.free_bytes();
        let old_len = self.file_mut(name)?.len();
        if len > LONGEST_FILE {
            return Err(ErrorKind::FileTooLarge.into());
        }
        if len.saturating_sub(old_len) > free_bytes {
            return Err(ErrorKind::StorageFull.into());
        }

        let number = self.next_op_number();
        self.file_mut(name)?.push(number, FileOp::SetLen(len));
        self.journal.record(|| {
            [DiskOp::SetLen {
                name: name.to_owned(),
                len,
            }]
        });
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        self.check_exists(from)?;
        name::check_file_name(to)?;
        self.change_directory(DirectoryOp::Rename {
            from: from.to_owned(),
            to: to.to_owned(),
        });
        self.journal.record(|| {
            [DiskOp::Rename {
                from: from.to_owned(),
                to: to.to_owned(),
            }]
        });
        Ok(())
    }

    fn remove(&mut self, name: &str) -> io::Result<()> {
        self.check_exists(name)?;
        self.change_directory(DirectoryOp::Remove {
            name: name.to_owned(),
        });
        self.journal.record(|| {
            [DiskOp::Remove {
                name: name.to_owned(),
            }]
        });
        Ok(())
    }

    fn sync_directory(&mut self) -> io::Result<()> {
        if self.syncs_fail {
            return Err(sync_failure());
        }
        self.durable_names.clone_from(&self.visible_names);
        self.unsynced_directory_ops.clear();
        self.drop_unnamed_files();
        Ok(())
    }

    fn begin_sync(&mut self, name: &str) -> io::Result<SimulatedSync> {
        let outcome = if self.syncs_fail {
            SyncOutcome::Fails
        } else {
            SyncOutcome::Succeeds
        };
        Ok(SimulatedSync {
            file: self.file_number(name)?,
            through: self.last_op,
            outcome,
        })
    }

    /// Returns at once. The simulator decides when the sync is done, and settles it then.
    fn sync(sync: SimulatedSync) -> io::Result<SimulatedSync> {
        match sync.outcome {
            SyncOutcome::Succeeds => Ok(sync),
            SyncOutcome::Fails => Err(sync_failure()),
        }
    }

    fn settle(&mut self, synced: SimulatedSync) {
        if let Some(file) = self.files.get_mut(&synced.file) {
            file.settle(synced.through);
        }
    }
}

impl DirectoryOp {
    fn apply(&self, names: &mut FilesByName) {
        match self {
            Self::Create { name, file } => {
                names.insert(name.clone(), *file);
            }
            Self::Rename { from, to } => {
                if let Some(file) = names.remove(from) {
                    names.insert(to.clone(), file);
                }
            }
            Self::Remove { name } => {
                names.remove(name);
            }
        }
    }
}

/// Recorded changes, or `None` if the journal is disabled. Not part of the disk: all journals are
/// equal.
#[derive(Clone, Debug, Default)]
struct RecordedDiskOps(Option<Vec<DiskOp>>);

impl RecordedDiskOps {
    fn is_enabled(&self) -> bool {
        self.0.is_some()
    }

    /// Records changes. Calls `changes` only if the journal is enabled.
    fn record<I: IntoIterator<Item = DiskOp>>(&mut self, changes: impl FnOnce() -> I) {
        if let Some(journal) = &mut self.0 {
            journal.extend(changes());
        }
    }
}

impl PartialEq for RecordedDiskOps {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for RecordedDiskOps {}

impl Hash for RecordedDiskOps {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

fn not_found(name: &str) -> io::Error {
    io::Error::new(ErrorKind::NotFound, format!("{name}: no such file"))
}

fn sync_failure() -> io::Error {
    io::Error::other("the device failed to sync")
}

/// Returns the smaller of `number` and `max`, as a `usize`.
fn min_usize(number: u64, max: usize) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX).min(max)
}
