//! Compares and copies the files of disks.

use std::collections::BTreeMap;
use std::io;

use bytes::Bytes;
use raft_consensus::types::disk::Disk;

/// One change to a disk. Applying all changes of a disk in order to a copy keeps the copy equal.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum DiskOp {
    /// [`Disk::create`].
    Create {
        /// Name of the new file.
        name: String,
    },
    /// [`Disk::write_at`].
    Write {
        /// Name of the file.
        name: String,
        /// Position in the file, in bytes.
        offset: u64,
        /// The written bytes.
        bytes: Bytes,
    },
    /// [`Disk::set_len`].
    SetLen {
        /// Name of the file.
        name: String,
        /// New length in bytes.
        len: u64,
    },
    /// [`Disk::rename`].
    Rename {
        /// Old name.
        from: String,
        /// New name.
        to: String,
    },
    /// [`Disk::remove`].
    Remove {
        /// Name of the file.
        name: String,
    },
}

impl DiskOp {
    /// Applies the change to `disk`.
    pub fn apply(&self, disk: &mut impl Disk) -> io::Result<()> {
        match self {
            Self::Create { name } => disk.create(name),
            Self::Write { name, offset, bytes } => disk.write_at(name, *offset, bytes),
            Self::SetLen { name, len } => disk.set_len(name, *len),
            Self::Rename { from, to } => disk.rename(from, to),
            Self::Remove { name } => disk.remove(name),
        }
    }
}

/// Returns the name and the content of every file of a disk.
pub fn contents(disk: &impl Disk) -> io::Result<BTreeMap<String, Vec<u8>>> {
    disk.list()?
        .into_iter()
        .map(|name| disk.read(&name).map(|bytes| (name, bytes)))
        .collect()
}

/// Returns the changes that turn the files `from` into the files `to`.
pub fn difference(from: &BTreeMap<String, Vec<u8>>, to: &BTreeMap<String, Vec<u8>>) -> Vec<DiskOp> {
    let removed = from.keys().filter(|name| !to.contains_key(*name));
    let mut changes: Vec<_> = removed
        .map(|name| DiskOp::Remove { name: name.clone() })
        .collect();

    for (name, bytes) in to {
        let old_bytes = from.get(name);
        if old_bytes.is_none() {
            changes.push(DiskOp::Create { name: name.clone() });
        }
        changes.extend(diff_into_disk_ops(
            name,
            old_bytes.map_or(&[], Vec::as_slice),
            bytes,
        ));
    }
    changes
}

/// Returns the changes that turn the bytes `from` of one file into `to`: a truncation if the file
/// gets shorter, and a write from the first byte that differs.
fn diff_into_disk_ops(name: &str, from: &[u8], to: &[u8]) -> Vec<DiskOp> {
    let common_prefix = from
        .iter()
        .zip(to)
        .take_while(|(left, right)| left == right)
        .count();

    let mut changes = Vec::new();
    if from.len() > to.len() {
        changes.push(DiskOp::SetLen {
            name: name.into(),
            len: to.len() as u64,
        });
    }
    if to.len() > common_prefix {
        let bytes = Bytes::copy_from_slice(&to[common_prefix..]);
        changes.push(DiskOp::Write {
            name: name.into(),
            offset: common_prefix as u64,
            bytes,
        });
    }
    changes
}
