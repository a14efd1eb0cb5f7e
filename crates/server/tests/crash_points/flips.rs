//! Flips every bit in the files of a row, and classifies the effect.

use std::collections::{BTreeMap, VecDeque};

use raft_consensus::durable::Driver;
use raft_consensus::types::Incarnation;
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::{OpenError, Wal};

use super::families::Row;
use super::matrix::Flow;
use crate::common::storage::{IDENTITY, LOST, Model, header_bytes};

/// The effect of a flipped bit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Class {
    /// The log doesn't open, and the error says why.
    Refused,
    /// The log opens with its full content.
    Harmless,
    /// The end of the log is removed like an incomplete write, and this is reported. Only possible
    /// if no later write confirms that this part was synced.
    LikeATear,
}

/// The files of a row. All writes were acknowledged.
pub struct Image {
    files: BTreeMap<String, Vec<u8>>,
    states: Vec<Model>,
    last_file: String,
    /// The end of the part of the last segment that the latest batch confirms as synced.
    mark: u64,
    /// The number of writes before this mark.
    marked: usize,
}

impl Image {
    pub fn of(row: &Row, flow: Flow) -> Self {
        let wal = Wal::open(SimulatedDisk::new(), IDENTITY, row.options)
            .expect("an empty disk")
            .0;
        let mut driver = Driver::new(wal, IDENTITY.node, Incarnation::new(1)).0;
        let (mut under_way, mut ends, mut mark) = (VecDeque::new(), Vec::new(), header_bytes());
        for write in &row.writes {
            under_way.push_back(driver.begin(write).expect("a sound disk"));
            let wal = driver.store();
            // No sync completes while a write starts, so this is the value that the batch contains.
            mark = wal.synced();
            ends.push((wal.segment().file_name(), wal.end()));
            if under_way.len() == flow.depth()
                && let Some(pending) = flow.next(&mut under_way)
            {
                driver.complete(pending.sync()).expect("a sound disk");
            }
        }
        for pending in under_way {
            driver.complete(pending.sync()).expect("a sound disk");
        }
        let last_file = driver.store().segment().file_name();
        let is_marked = |(file, end): &&(String, u64)| *file < last_file || *end <= mark;
        Self {
            files: driver.into_store().into_disk().contents(),
            states: row.states(),
            marked: ends.iter().filter(is_marked).count(),
            last_file,
            mark,
        }
    }

    /// Flips the chosen bits, one at a time. Returns the number of bits for each file and class,
    /// with the offsets of the first and the last one.
    pub fn flip(&self, chosen: impl Fn(usize) -> bool) -> BTreeMap<(String, Class), (u64, usize, usize)> {
        let mut found = BTreeMap::new();
        for (file, bytes) in &self.files {
            for bit in (0..bytes.len() * 8).filter(|bit| chosen(*bit)) {
                let class = self.class(file, bit);
                let (count, _, last) = found.entry((file.clone(), class)).or_insert((0, bit / 8, 0));
                (*count, *last) = (*count + 1, bit / 8);
            }
        }
        found
    }

    fn class(&self, file: &str, bit: usize) -> Class {
        let mut files = self.files.clone();
        files.get_mut(file).expect("it is there")[bit / 8] ^= 1 << (bit % 8);
        let disk = SimulatedDisk::from_contents(files).expect("the files of a disk");
        let whole = &self.states[self.states.len() - 1];
        match Wal::inspect(&disk, IDENTITY) {
            Err(error) => {
                check_words(&error, file, bit);
                Class::Refused
            }
            Ok(recovered) => {
                let model = Model::of(&recovered);
                match recovered.cut {
                    None => {
                        assert_eq!(
                            &model, whole,
                            "{file}, bit {bit}: something is gone, and nobody says so"
                        );
                        Class::Harmless
                    }
                    Some(cut) => {
                        let place = bit as u64 / 8;
                        assert!(
                            file == self.last_file
                                && cut.file == file
                                && place >= self.mark
                                && cut.offset >= self.mark,
                            "{file}, bit {bit}: {cut}, and {} bytes had been synced",
                            self.mark
                        );
                        assert!(
                            self.states[self.marked..].contains(&model),
                            "{file}, bit {bit}: {cut}, and with it what lies before the mark"
                        );
                        Class::LikeATear
                    }
                }
            }
        }
    }
}

/// Checks the error message: it must name the damaged file or snapshot, and say what to do.
fn check_words(error: &OpenError, file: &str, bit: usize) {
    let told = error.to_string();
    let is_told = match error {
        OpenError::Damaged { .. } | OpenError::Inconsistent { .. } | OpenError::SnapshotDamaged { .. } => {
            told.starts_with(file) && told.contains(" at byte ") && told.ends_with(LOST)
        }
        OpenError::Disk { .. }
        | OpenError::Version { .. }
        | OpenError::Foreign { .. }
        | OpenError::Missing { .. }
        | OpenError::NewestMissing { .. }
        | OpenError::SnapshotMissing { .. }
        | OpenError::Image { .. } => false,
    };
    assert!(is_told, "{file}, bit {bit}: {told}");
}
