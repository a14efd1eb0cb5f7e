//! The rows of the crash matrix. Each row covers one kind of write of the log store.

use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::durable::Write;
use raft_consensus::types::{Configuration, Entries, Entry, LogIndex, NodeId, Term, WriteSequence};
use raft_server::storage::wal::WalOptions;

use crate::common::storage::{Model, append, compact, metadata, nothing, position, replace, snapshot};

/// A sequence of writes to an empty log.
pub struct Row {
    pub name: &'static str,
    pub options: WalOptions,
    pub writes: Vec<Write>,
    /// Minimum number of different cases in the quick version. Detects a test that skips cases by
    /// mistake.
    pub floor: u64,
}

impl Row {
    /// Creates a row with this segment size.
    fn new(name: &'static str, segment_bytes: u64, floor: u64, writes: Vec<Write>) -> Self {
        let numbered = (1..).zip(writes).map(|(number, write)| Write {
            sequence: WriteSequence::new(number),
            ..write
        });
        Self {
            name,
            options: WalOptions {
                segment_bytes,
                ..WalOptions::default()
            },
            writes: numbered.collect(),
            floor,
        }
    }

    /// Allocates files in advance, in steps of this size.
    fn with_room(mut self, room_bytes: u64) -> Self {
        self.options.room_bytes = room_bytes;
        self
    }

    /// Returns the content of the log before the first write, and after each write.
    pub fn states(&self) -> Vec<Model> {
        let mut states = vec![Model::default()];
        for write in &self.writes {
            states.push(states[states.len() - 1].clone().after(write));
        }
        states
    }
}

/// A segment size that is never reached.
const LONG: u64 = 1 << 20;

/// A segment size that the first batch exceeds.
const SHORT: u64 = 200;

/// Returns all rows.
pub fn rows() -> Vec<Row> {
    vec![
        vote(),
        appending(),
        truncation(),
        segment_roll(),
        room(),
        snapshot_write(),
        snapshots_in_one_segment(),
        install(),
        compaction(),
        configuration(),
        mixture(),
    ]
}

/// New terms, and votes in them.
fn vote() -> Row {
    let vote = |term, vote| Write {
        metadata: Some(metadata(term, vote)),
        ..nothing()
    };
    let writes = vec![vote(1, None), vote(1, Some(2)), vote(3, Some(1)), vote(4, None)];
    Row::new("vote", LONG, 1_000, writes)
}

/// Entries together with a new term in the same write, across a sector boundary.
fn appending() -> Row {
    let both = [
        Entry::noop(Term::new(2)),
        Entry::command(Term::new(2), Bytes::from_static(b"x=1")),
    ];
    let writes = vec![
        in_term(1, append(1, 1, 20)),
        append(2, 1, 400),
        in_term(
            2,
            Write {
                append: Entries::new(LogIndex::new(3), both),
                ..nothing()
            },
        ),
        append(5, 2, 30),
    ];
    Row::new("append", LONG, 2_400, writes)
}

/// Truncations after a conflict with the leader, with and without new entries in the same write.
fn truncation() -> Row {
    let truncate = |index| Write {
        truncate: Some(LogIndex::new(index)),
        ..nothing()
    };
    let writes = vec![
        in_term(1, append(1, 1, 20)),
        append(2, 1, 30),
        append(3, 1, 30),
        in_term(2, replace(2, 2, 30)),
        in_term(3, truncate(2)),
        append(2, 3, 30),
    ];
    Row::new("truncate and append", LONG, 2_100, writes)
}

/// Each write fills a segment.
fn segment_roll() -> Row {
    let writes = vec![
        in_term(1, append(1, 1, 60)),
        append(2, 1, 60),
        in_term(2, replace(2, 2, 60)),
        append(3, 2, 10),
    ];
    Row::new("segment roll", SHORT, 2_400, writes)
}

/// Preallocated space. Batches overwrite zeros or extend the file. The segment is closed with and
/// without space left.
fn room() -> Row {
    let writes = vec![
        in_term(1, append(1, 1, 20)),
        append(2, 1, 30),
        in_term(2, replace(2, 2, 20)),
        append(3, 2, 150),
        append(4, 2, 10),
    ];
    Row::new("room", 400, 1_000, writes).with_room(256)
}

/// Snapshots of the server's own state. No entries are removed.
fn snapshot_write() -> Row {
    let taken = |index, term, len| Write {
        snapshot: Some(snapshot(position(index, term), len)),
        ..nothing()
    };
    let writes = vec![
        in_term(1, append(1, 1, 20)),
        taken(1, 1, 40),
        append(2, 1, 20),
        taken(2, 1, 500),
        append(3, 1, 20),
    ];
    Row::new("snapshot write", LONG, 3_800, writes)
}

/// With preallocated space, the second snapshot does not end the segment, but the third does.
fn snapshots_in_one_segment() -> Row {
    let taken = |index| Write {
        snapshot: Some(snapshot(position(index, 1), 8)),
        compact: Some(position(index, 1)),
        ..append(index + 1, 1, 8)
    };
    let writes = vec![
        in_term(1, append(1, 1, 8)),
        taken(1),
        taken(2),
        taken(3),
        append(5, 1, 8),
    ];
    Row::new("snapshots in a segment", 3 * LONG, 1_000, writes).with_room(256)
}

/// Snapshots from a leader: beyond the end of the log, in place of conflicting entries, and
/// followed by entries.
fn install() -> Row {
    let writes = vec![
        in_term(1, append(1, 1, 20)),
        in_term(2, compact(position(4, 2), 40)),
        in_term(
            3,
            Write {
                append: append(7, 3, 20).append,
                ..compact(position(6, 3), 30)
            },
        ),
        in_term(4, compact(position(7, 4), 10)),
        append(8, 4, 20),
    ];
    Row::new("install", LONG, 4_600, writes)
}

/// Entries are removed up to a snapshot or less. Files that are no longer needed are deleted.
fn compaction() -> Row {
    let keeping = |last, through, term| Write {
        compact: Some(position(through, term)),
        ..compact(position(last, term), 30)
    };
    let writes = vec![
        in_term(1, append(1, 1, 60)),
        append(2, 1, 60),
        append(3, 1, 60),
        keeping(3, 2, 1),
        append(4, 1, 60),
        Write {
            compact: Some(position(3, 1)),
            ..nothing()
        },
        compact(position(4, 1), 20),
        append(5, 1, 10),
    ];
    Row::new("compaction and purge", SHORT, 6_700, writes)
}

/// Configurations in the log. One is truncated, and one comes from a snapshot.
fn configuration() -> Row {
    let members = |index, term, voters: &[u64]| {
        let configuration = Configuration::of_voters(voters.iter().copied().map(NodeId::new));
        let entry = Entry::configuration(Term::new(term), configuration);
        Entries::new(LogIndex::new(index), [entry])
    };
    let mut taken = snapshot(position(2, 2), 10);
    taken.configuration = Arc::new(Configuration::of_voters([1, 2, 4].map(NodeId::new)));
    let writes = vec![
        in_term(1, append(1, 1, 20)),
        Write {
            append: members(2, 1, &[1, 2, 3, 4]),
            ..nothing()
        },
        in_term(
            2,
            Write {
                truncate: Some(LogIndex::new(2)),
                append: members(2, 2, &[1, 2, 4]),
                ..nothing()
            },
        ),
        Write {
            snapshot: Some(taken),
            compact: Some(position(2, 2)),
            ..nothing()
        },
        append(3, 2, 20),
    ];
    Row::new("configuration", LONG, 2_600, writes)
}

/// A mixture of all kinds.
fn mixture() -> Row {
    let writes = vec![
        in_term(1, append(1, 1, 60)),
        append(2, 1, 60),
        compact(position(1, 1), 30),
        in_term(2, replace(2, 2, 60)),
        in_term(3, compact(position(5, 3), 10)),
        append(6, 3, 60),
        in_term(4, replace(6, 4, 60)),
        nothing(),
    ];
    Row::new("mixture", SHORT, 6_900, writes)
}

fn in_term(term: u64, write: Write) -> Write {
    Write {
        metadata: Some(metadata(term, Some(1))),
        ..write
    }
}
