//! Helpers for storage tests: an in-memory log for comparisons, and all possible power failures.

use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::durable::{Metadata, Store, Write};
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{
    ClusterId, Configuration, Entries, Entry, LogIndex, LogPosition, NodeId, Snapshot, Term, WriteSequence,
};
use raft_server::storage::simulated::{SimulatedDisk, Unsynced};
use raft_server::storage::wal::{Identity, Recovered, Wal, WalOptions};

pub const IDENTITY: Identity = Identity {
    cluster: ClusterId::new(7),
    node: NodeId::new(3),
};

/// Options with which small tests never fill a segment.
pub const ONE_SEGMENT: WalOptions = WalOptions {
    segment_bytes: 1 << 20,
    room_bytes: 0,
};

/// A simple model of the log's content.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Model {
    pub metadata: Metadata,
    pub snapshot: Option<Snapshot>,
    pub base: LogPosition,
    pub entries: Vec<Entry>,
}

impl Model {
    pub fn of(recovered: &Recovered) -> Self {
        assert_eq!(recovered.entries.first_index(), recovered.base.index.next());
        Self {
            metadata: recovered.metadata,
            snapshot: recovered.snapshot.clone(),
            base: recovered.base,
            entries: recovered.entries.as_slice().to_vec(),
        }
    }

    pub fn apply(&mut self, write: &Write) {
        if let Some(metadata) = write.metadata {
            self.metadata = metadata;
        }
        if let Some(snapshot) = &write.snapshot {
            self.snapshot = Some(snapshot.clone());
        }
        if let Some(through) = write.compact {
            self.compact(through);
        }
        if let Some(from) = write.truncate {
            self.entries.truncate(self.place(from));
        }
        self.entries.extend_from_slice(write.append.as_slice());
    }

    fn compact(&mut self, through: LogPosition) {
        if through.index < self.base.index {
            return;
        }
        if self.position(through.index) == Some(through) {
            self.entries.drain(..self.place(through.index.next()));
        } else {
            self.entries.clear();
        }
        self.base = through;
    }

    /// Returns the position of an entry, or of the log's base.
    pub fn position(&self, index: LogIndex) -> Option<LogPosition> {
        if index == self.base.index {
            return Some(self.base);
        }
        let entry = self.entries.get(self.place(index))?;
        Some(LogPosition::new(index, entry.term))
    }

    pub fn last_index(&self) -> LogIndex {
        LogIndex::new(self.base.index.number() + self.entries.len() as u64)
    }

    fn place(&self, index: LogIndex) -> usize {
        usize::try_from(index.number() - self.base.index.number() - 1).unwrap()
    }

    pub fn after(mut self, write: &Write) -> Self {
        self.apply(write);
        self
    }
}

/// Returns a write without changes, as a basis for others.
pub fn nothing() -> Write {
    Write {
        sequence: WriteSequence::new(1),
        metadata: None,
        snapshot: None,
        compact: None,
        truncate: None,
        append: Entries::empty(LogIndex::new(1)),
    }
}

pub fn metadata(term: u64, vote: Option<u64>) -> Metadata {
    Metadata {
        term: Term::new(term),
        vote: vote.map(NodeId::new),
    }
}

/// Returns a write that appends one command of `len` bytes.
pub fn append(index: u64, term: u64, len: usize) -> Write {
    let fill = u8::try_from(index % 251).unwrap() + 1;
    let entry = Entry::command(Term::new(term), Bytes::from(vec![fill; len]));
    Write {
        append: Entries::new(LogIndex::new(index), [entry]),
        ..nothing()
    }
}

/// Returns a write that replaces all entries from `index` on by one command.
pub fn replace(index: u64, term: u64, len: usize) -> Write {
    Write {
        truncate: Some(LogIndex::new(index)),
        ..append(index, term, len)
    }
}

pub fn position(index: u64, term: u64) -> LogPosition {
    LogPosition::new(LogIndex::new(index), Term::new(term))
}

/// Returns a snapshot with a state of `len` bytes.
pub fn snapshot(last: LogPosition, len: usize) -> Snapshot {
    let fill = u8::try_from(last.index.number() % 251).unwrap() + 1;
    Snapshot {
        last,
        configuration: Arc::new(Configuration::of_voters([1, 2, 3].map(NodeId::new))),
        data: vec![fill; len].into(),
    }
}

/// Returns a write that stores a snapshot and removes the entries that it contains.
pub fn compact(last: LogPosition, len: usize) -> Write {
    Write {
        snapshot: Some(snapshot(last, len)),
        compact: Some(last),
        ..nothing()
    }
}

/// Returns a write that appends one command to a recovered log.
pub fn append_to(recovered: &Recovered, term: u64, len: usize) -> Write {
    append(recovered.entries.last_index().number() + 1, term, len)
}

pub fn open<D: Disk>(disk: D) -> (Wal<D>, Recovered) {
    Wal::open(disk, IDENTITY, ONE_SEGMENT).expect("the log is sound")
}

/// Executes and syncs a write.
pub fn write_through<D: Disk>(wal: &mut Wal<D>, write: &Write) {
    let sync = wal.begin(write).expect("the disk has room");
    let synced = Wal::<D>::sync(sync).expect("the disk syncs");
    wal.settle(synced);
}

/// Calls `check` for each possible state of the disk after a power failure. For the last write,
/// only a few prefixes are tried. Returns the number of states.
pub fn every_power_cut(disk: &SimulatedDisk, mut check: impl FnMut(SimulatedDisk)) -> u64 {
    let mut script: Vec<usize> = Vec::new();
    let mut count = 0;
    loop {
        let mut cut = disk.clone();
        let mut taken: Vec<(usize, usize)> = Vec::new();
        cut.power_cut(&mut |place, most| {
            let options = options(place, most);
            let choice = script.get(taken.len()).copied().unwrap_or(0);
            taken.push((choice, options.len()));
            options[choice]
        });
        check(cut);
        count += 1;
        while taken
            .last()
            .is_some_and(|(choice, options)| choice + 1 == *options)
        {
            taken.pop();
        }
        let Some(last) = taken.last_mut() else {
            return count;
        };
        last.0 += 1;
        script = taken.into_iter().map(|(choice, _)| choice).collect();
    }
}

fn options(place: Unsynced<'_>, most: u64) -> Vec<u64> {
    match place {
        Unsynced::LastWrite { .. } => {
            let mut prefixes = vec![0, 3, most / 2, most - 1, most];
            prefixes.retain(|prefix| *prefix <= most);
            prefixes.dedup();
            prefixes
        }
        Unsynced::Directory | Unsynced::Length { .. } | Unsynced::Sector { .. } => (0..=most).collect(),
    }
}

pub const FIRST: &str = "wal-0000000001.log";
pub const SECOND: &str = "wal-0000000002.log";

/// Returns the length of a segment's header. The first batch starts after it.
pub fn header_bytes() -> u64 {
    open(SimulatedDisk::new()).0.end()
}

/// Returns a disk on which these writes are durable, and the end offset of each batch.
pub fn disk_with(writes: &[Write]) -> (SimulatedDisk, Vec<u64>) {
    let (mut wal, _) = open(SimulatedDisk::new());
    let mut ends = Vec::new();
    for write in writes {
        write_through(&mut wal, write);
        ends.push(wal.end());
    }
    (wal.into_disk(), ends)
}

/// Returns a copy of the disk with some bits of one byte flipped.
pub fn flipped(disk: &SimulatedDisk, file: &str, offset: u64, mask: u8) -> SimulatedDisk {
    let mut files = disk.contents();
    files.get_mut(file).unwrap()[usize::try_from(offset).unwrap()] ^= mask;
    SimulatedDisk::from_contents(files).unwrap()
}

pub fn state_after(writes: &[Write]) -> Model {
    writes.iter().fold(Model::default(), Model::after)
}

/// The name of the file that contains the name of the newest segment.
pub const MARK: &str = "newest-segment";

/// The advice in the error message if the disk has lost acknowledged data.
pub const LOST: &str = "remove this server from the cluster, and add a new one under a new id";
