//! One file of a simulated disk: its durable bytes, and the changes since.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::pages::Pages;
use super::{OpNumber, SECTOR_BYTES, Unsynced, min_usize};

/// A change to one file.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "simulation", derive(serde::Serialize, serde::Deserialize))]
pub enum FileOp {
    /// Bytes were written. The file grew if they ended past its end.
    Write {
        /// Position in the file, in bytes.
        offset: u64,
        /// The written bytes.
        #[cfg_attr(feature = "simulation", serde(with = "super::base64"))]
        bytes: Bytes,
    },
    /// The file was truncated, or extended with zeros, to this length in bytes.
    SetLen(u64),
}

/// A change to one file that is not durable yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "simulation", derive(serde::Serialize, serde::Deserialize))]
pub struct UnsyncedOp {
    /// Number of the change.
    pub number: OpNumber,
    /// The change.
    pub op: FileOp,
}

/// A file: its durable bytes, and the unsynced changes on top of them, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct SimulatedFile {
    durable: Pages,
    unsynced: Vec<UnsyncedOp>,
    /// Length that a reader sees, in bytes.
    len: u64,
}

/// A length that a file had since it was last durable.
#[derive(Clone, Copy)]
struct LengthVersion {
    len: u64,
    /// Number of unsynced changes up to and including the one that set this length.
    op_count: usize,
}

impl FileOp {
    /// Returns the length of a file after this change, if it was `before`.
    pub(super) fn len_after(&self, before: u64) -> u64 {
        match self {
            Self::Write { offset, bytes } => before.max(offset + bytes.len() as u64),
            Self::SetLen(len) => *len,
        }
    }

    /// Applies the change to `part`, the bytes of the file from `start` on. The length of `part`
    /// stays.
    fn apply_to_part(&self, start: u64, part: &mut [u8]) {
        match self {
            Self::Write { offset, bytes } => {
                // Copy the overlap of the write and `part`. Either of them can begin first.
                let source_start = min_usize(start.saturating_sub(*offset), bytes.len());
                let target_start = min_usize(offset.saturating_sub(start), part.len());
                let count = (bytes.len() - source_start).min(part.len() - target_start);
                part[target_start..target_start + count]
                    .copy_from_slice(&bytes[source_start..source_start + count]);
            }
            Self::SetLen(len) => {
                // Bytes past the new end of the file become zeros.
                let end_in_part = min_usize(len.saturating_sub(start), part.len());
                part[end_in_part..].fill(0);
            }
        }
    }

    /// Applies the change to a whole file.
    fn apply(&self, file: &mut Pages) {
        let len = self.len_after(file.len() as u64);
        file.resize(min_usize(len, usize::MAX));
        if let Self::Write { offset, bytes } = self {
            file.write(min_usize(*offset, usize::MAX), bytes);
        }
    }

    /// Returns the sectors whose bytes the change can alter, in a file of up to `max_len` bytes.
    fn sectors(&self, max_len: u64) -> std::ops::Range<u64> {
        match self {
            Self::Write { offset, bytes } => {
                offset / SECTOR_BYTES..(offset + bytes.len() as u64).div_ceil(SECTOR_BYTES)
            }
            Self::SetLen(len) => len / SECTOR_BYTES..max_len.div_ceil(SECTOR_BYTES),
        }
    }
}

impl SimulatedFile {
    pub(super) fn new(durable: Pages, unsynced: Vec<UnsyncedOp>) -> Self {
        let len = unsynced
            .iter()
            .fold(durable.len() as u64, |len, unsynced| unsynced.op.len_after(len));
        Self {
            durable,
            unsynced,
            len,
        }
    }

    pub(super) fn durable(&self) -> &Pages {
        &self.durable
    }

    pub(super) fn unsynced(&self) -> &[UnsyncedOp] {
        &self.unsynced
    }

    pub(super) fn len(&self) -> u64 {
        self.len
    }

    /// Returns the content that a reader sees.
    pub(super) fn visible_content(&self) -> Vec<u8> {
        let mut file = self.durable.clone();
        for unsynced in &self.unsynced {
            unsynced.op.apply(&mut file);
        }
        file.to_vec()
    }

    pub(super) fn unsynced_bytes(&self) -> u64 {
        let written = |unsynced: &UnsyncedOp| match &unsynced.op {
            FileOp::Write { bytes, .. } => bytes.len() as u64,
            FileOp::SetLen(_) => 0,
        };
        self.unsynced.iter().map(written).sum()
    }

    /// Returns how many bytes come before the first byte that an unsynced change touches.
    pub(super) fn durable_prefix_len(&self) -> u64 {
        let first_touched_offsets = self.unsynced.iter().map(|unsynced| match &unsynced.op {
            FileOp::Write { offset, .. } => *offset,
            FileOp::SetLen(len) => *len,
        });
        let durable = self.durable.len() as u64;
        first_touched_offsets
            .min()
            .map_or(durable, |first| first.min(durable))
    }

    pub(super) fn push(&mut self, number: OpNumber, op: FileOp) {
        self.len = op.len_after(self.len);
        self.unsynced.push(UnsyncedOp { number, op });
    }

    /// Makes all changes up to `through` durable.
    pub(super) fn settle(&mut self, through: OpNumber) {
        let count = self
            .unsynced
            .partition_point(|unsynced| unsynced.number <= through);
        for unsynced in self.unsynced.drain(..count) {
            unsynced.op.apply(&mut self.durable);
        }
    }

    /// Returns how many bytes the last change wrote, if it is a write with this number.
    pub(super) fn last_write_len(&self, number: OpNumber) -> Option<u64> {
        match self.unsynced.last() {
            Some(UnsyncedOp {
                number: last_number,
                op: FileOp::Write { bytes, .. },
            }) if *last_number == number => Some(bytes.len() as u64),
            _ => None,
        }
    }

    /// Shortens the last write to its first `surviving_bytes` bytes, and drops it if none are left.
    ///
    /// Does nothing if the last change is not a write.
    pub(super) fn shorten_last_write(&mut self, surviving_bytes: u64) {
        let Some(mut last) = self.unsynced.pop() else {
            return;
        };
        let FileOp::Write { bytes, .. } = &mut last.op else {
            self.unsynced.push(last);
            return;
        };
        bytes.truncate(min_usize(surviving_bytes, bytes.len()));
        if !bytes.is_empty() {
            self.unsynced.push(last);
        }
    }

    /// Applies a power failure. Afterwards the whole file is durable.
    pub(super) fn power_cut(
        &mut self,
        name: &str,
        choose_survivors: &mut dyn FnMut(Unsynced<'_>, u64) -> u64,
    ) {
        if !self.unsynced.is_empty() {
            let LengthVersion { len, op_count } = self.surviving_len(name, choose_survivors);
            let sectors = self.surviving_sectors(name, op_count, choose_survivors);
            self.durable.resize(min_usize(len, usize::MAX));
            for (sector, bytes) in sectors {
                self.durable
                    .write(min_usize(sector * SECTOR_BYTES, usize::MAX), &bytes);
            }
            self.unsynced.clear();
        }
        self.len = self.durable.len() as u64;
    }

    /// Returns the length that survives a power failure.
    fn surviving_len(
        &self,
        name: &str,
        choose_survivors: &mut dyn FnMut(Unsynced<'_>, u64) -> u64,
    ) -> LengthVersion {
        // List every length that the file has had, beginning with the durable one.
        let mut versions = vec![LengthVersion {
            len: self.durable.len() as u64,
            op_count: 0,
        }];
        for (op_index, unsynced) in self.unsynced.iter().enumerate() {
            let before = versions[versions.len() - 1].len;
            let after = unsynced.op.len_after(before);
            if after != before {
                versions.push(LengthVersion {
                    len: after,
                    op_count: op_index + 1,
                });
            }
        }

        let length_changes = versions.len() - 1;
        if length_changes == 0 {
            return versions[0];
        }
        let surviving_changes = choose_survivors(Unsynced::Length { file: name }, length_changes as u64);
        versions[min_usize(surviving_changes, length_changes)]
    }

    /// Returns the surviving content of each sector with unsynced changes, by sector number.
    ///
    /// `ops_in_len` is the number of changes that the surviving length includes.
    fn surviving_sectors(
        &self,
        name: &str,
        ops_in_len: usize,
        choose_survivors: &mut dyn FnMut(Unsynced<'_>, u64) -> u64,
    ) -> BTreeMap<u64, Bytes> {
        let max_len = self.max_len();
        let touched_sectors: BTreeSet<_> = self
            .unsynced
            .iter()
            .flat_map(|unsynced| unsynced.op.sectors(max_len))
            .collect();
        touched_sectors
            .into_iter()
            .map(|sector| {
                (
                    sector,
                    self.surviving_sector(name, sector, ops_in_len, choose_survivors),
                )
            })
            .collect()
    }

    /// Returns the content of a sector after a power failure: its durable bytes, with the first N of its
    /// changes applied. `choose_survivors` picks N.
    ///
    /// `ops_in_len` is the number of changes that the file's surviving length includes. Truncations among
    /// them clear their bytes even if the sector lost all other changes.
    fn surviving_sector(
        &self,
        name: &str,
        sector: u64,
        ops_in_len: usize,
        choose_survivors: &mut dyn FnMut(Unsynced<'_>, u64) -> u64,
    ) -> Bytes {
        let op_indices = self.ops_touching(sector);
        let chosen_count = choose_survivors(Unsynced::Sector { file: name, sector }, op_indices.len() as u64);
        let surviving_count = min_usize(chosen_count, op_indices.len());

        let mut bytes = self.durable_sector(sector);
        for (nth_in_sector, op_index) in op_indices.into_iter().enumerate() {
            let op = &self.unsynced[op_index].op;
            let is_surviving_truncation = matches!(op, FileOp::SetLen(_)) && op_index < ops_in_len;
            if nth_in_sector < surviving_count || is_surviving_truncation {
                op.apply_to_part(sector * SECTOR_BYTES, &mut bytes);
            }
        }
        Bytes::from(bytes)
    }

    /// Returns the positions, among the unsynced changes, of those that touch a sector.
    fn ops_touching(&self, sector: u64) -> Vec<usize> {
        let max_len = self.max_len();
        let touches = |unsynced: &UnsyncedOp| unsynced.op.sectors(max_len).contains(&sector);
        self.unsynced
            .iter()
            .enumerate()
            .filter(|(_, op)| touches(op))
            .map(|(op_index, _)| op_index)
            .collect()
    }

    /// Returns the greatest length that the file had since it was last durable.
    fn max_len(&self) -> u64 {
        let mut len = self.durable.len() as u64;
        let mut max_len = len;
        for unsynced in &self.unsynced {
            len = unsynced.op.len_after(len);
            max_len = max_len.max(len);
        }
        max_len
    }

    /// Returns the durable bytes of a sector, padded with zeros to its full size.
    fn durable_sector(&self, sector: u64) -> Vec<u8> {
        let start = min_usize(sector * SECTOR_BYTES, self.durable.len());
        let mut bytes = self
            .durable
            .part(start..start + min_usize(SECTOR_BYTES, usize::MAX));
        bytes.resize(min_usize(SECTOR_BYTES, usize::MAX), 0);
        bytes
    }
}
