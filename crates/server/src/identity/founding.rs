//! The identity of a founding.
//!
//! Raft takes two entries with the same index and term for equal. That holds only within one
//! founding, so servers of different foundings must refuse each other. But founders start separately,
//! and share no number that is new each time. So the number belongs to the first log entry:
//!
//! 1. A leader that writes entry 1 draws a number. Every message names the number of its sender's
//!    entry 1, or 0 until it has stored one.
//! 2. A follower stores that number before it stores the entry. Until entry 1 is committed, another
//!    leader can replace it, and with it the number.
//! 3. When entry 1 is committed, the number is settled.
//!
//! A number in the options is settled from the start. So is the 0 of a log without this file.
//! [Newcomers](super::newcomers) still have another number than their settled cluster.

use std::collections::BTreeMap;
use std::io;

use raft_consensus::types::disk::Disk;
use raft_consensus::types::{ClusterId, LogIndex, LogPosition, Message, Term};
use raft_consensus::{Log, RoleName, State};
use serde::{Deserialize, Serialize};

use crate::identity::newcomers::may_be_from_newcomer;
use crate::identity::side_file;
use crate::reporting::journal::unix_time;
use crate::storage::real::RealDisk;
use crate::wire::{DRAWN_CLUSTERS, may_be_one_cluster};

const FILE: &str = "founding";
/// An empty file. It tells a directory that has lost [`FILE`] from an old one that never had it.
const MARK: &str = "has-founding";
const FIRST: LogIndex = LogIndex::new(1);

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename = "Stored")]
enum StoredFoundingId {
    /// The number for each term that entry 1 can have. So the file fits the log after any crash.
    Open(BTreeMap<Term, u64>),
    Settled(u64),
}

pub(crate) struct FoundingIdFile {
    /// `None` for a server in memory.
    disk: Option<RealDisk>,
    stored: StoredFoundingId,
}

impl FoundingIdFile {
    /// Changes nothing on the disk.
    pub(crate) fn open(disk: Option<RealDisk>, given: ClusterId, log: &Log) -> io::Result<Self> {
        let stored = disk
            .as_ref()
            .map_or(Ok(None), |disk| side_file::read(disk, FILE))?;
        let is_marked = disk
            .as_ref()
            .map_or(Ok(false), |disk| side_file::exists(disk, MARK))?;
        let stored = match stored {
            Some(StoredFoundingId::Open(numbers)) if numbers.is_empty() && given.number() != 0 => {
                StoredFoundingId::Settled(given.number())
            }
            Some(stored) => stored,
            None if given.number() == 0 && log.last_index() < FIRST => {
                StoredFoundingId::Open(BTreeMap::new())
            }
            None if is_marked => {
                return Err(io::Error::other(format!(
                    "the file `{FILE}` is missing. Copy it from another server of this cluster. If this is the \
                     only server, delete the file `{MARK}` instead"
                )));
            }
            None => StoredFoundingId::Settled(given.number()),
        };
        Ok(Self { disk, stored })
    }

    /// Makes a later loss of the file noticeable.
    pub(crate) fn mark(&mut self) -> io::Result<()> {
        if !self.is_settled() {
            self.store()?;
        }

        if let Some(disk) = &mut self.disk
            && side_file::exists(disk, FILE)?
            && !side_file::exists(disk, MARK)?
        {
            disk.create(MARK)?;
            disk.sync_directory()?;
        }
        Ok(())
    }

    /// Returns the number for the messages of a server with this log.
    pub(crate) fn cluster(&self, log: &Log) -> ClusterId {
        ClusterId::new(match &self.stored {
            StoredFoundingId::Settled(number) => *number,
            StoredFoundingId::Open(numbers) => match log.term_at(FIRST) {
                Some(term) => numbers.get(&term).copied().unwrap_or(0),
                // A crash can lose entry 1 after a peer has seen its number. A 0 would look like a lost
                // folder.
                None => numbers.values().next_back().copied().unwrap_or(0),
            },
        })
    }

    /// Draws or settles the number. Call it before the messages of a step leave, and before its write.
    pub(crate) fn advance(&mut self, state: &State) -> io::Result<()> {
        let StoredFoundingId::Open(numbers) = &mut self.stored else {
            return Ok(());
        };
        let (log, term) = (&state.persistent.log, state.persistent.metadata.term);
        let has_written_first = state.role.name() == RoleName::Leader && log.term_at(FIRST) == Some(term);
        if has_written_first && !numbers.contains_key(&term) {
            numbers.insert(term, draw().number());
            self.store()?;
        }
        if state.volatile.commit.min(state.volatile.durability.through) >= FIRST {
            self.settle(self.cluster(log))?;
        }
        Ok(())
    }

    pub(crate) fn is_settled(&self) -> bool {
        matches!(self.stored, StoredFoundingId::Settled(_))
    }

    /// Returns false if a message that names the number `theirs` is of another founding than this log.
    pub(crate) fn admit(&mut self, theirs: ClusterId, message: &Message, log: &Log) -> io::Result<bool> {
        let own = self.cluster(log);
        if theirs != own && !may_be_one_cluster(theirs, own) {
            return Ok(false);
        }
        let StoredFoundingId::Open(numbers) = &mut self.stored else {
            return Ok(theirs == own || may_be_from_newcomer(theirs, message));
        };
        // Within one founding, logs with a common entry also have the same entry 1 (§5.3).
        let is_false_match =
            |entry: LogPosition| theirs != own && log.term_at(entry.index) == Some(entry.term);
        if let Message::InstallSnapshot(piece) = message {
            if is_false_match(piece.last) {
                return Ok(false);
            }
            self.settle(theirs)?;
        } else if let Message::AppendEntries(request) = message {
            if request.previous.index >= FIRST {
                return Ok(!is_false_match(request.previous));
            }
            if let Some((_, first)) = request.entries.iter().next() {
                if let Some(known) = numbers.get(&first.term) {
                    return Ok(*known == theirs.number());
                }
                numbers.insert(first.term, theirs.number());
                self.store()?;
            }
        }
        Ok(true)
    }

    fn settle(&mut self, cluster: ClusterId) -> io::Result<()> {
        self.stored = StoredFoundingId::Settled(cluster.number());
        self.store()
    }

    fn store(&mut self) -> io::Result<()> {
        self.disk
            .as_mut()
            .map_or(Ok(()), |disk| side_file::write(disk, FILE, &self.stored))
    }
}

/// True if the server of this directory has had a committed entry.
pub(crate) fn has_committed(disk: &impl Disk) -> io::Result<bool> {
    Ok(matches!(
        side_file::read(disk, FILE)?,
        Some(StoredFoundingId::Settled(_))
    ))
}

/// Gives a stopped server a new number.
pub(crate) fn renew(disk: &mut impl Disk) -> io::Result<ClusterId> {
    let cluster = draw();
    assign(disk, cluster)?;
    Ok(cluster)
}

/// Gives a stopped server this number.
pub(crate) fn assign(disk: &mut impl Disk, cluster: ClusterId) -> io::Result<()> {
    side_file::write(disk, FILE, &StoredFoundingId::Settled(cluster.number()))
}

pub(crate) fn draw() -> ClusterId {
    // The time is in the seed, because an application can give `fastrand` a fixed one.
    ClusterId::new(fastrand::Rng::with_seed(fastrand::u64(..) ^ unix_time()).u64(DRAWN_CLUSTERS))
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::{AppendEntries, Entries, Entry, Payload, Round};

    use super::*;

    fn noop(term: u64) -> Entry {
        Entry {
            term: Term::new(term),
            payload: Payload::Noop,
        }
    }

    /// Returns a request with an entry of `term`, after an entry with this index and term.
    fn append(previous: (u64, u64), term: u64) -> Message {
        let previous = LogPosition::new(LogIndex::new(previous.0), Term::new(previous.1));
        let entries = Entries::new(previous.index.next(), vec![noop(term)]);
        Message::AppendEntries(AppendEntries {
            previous,
            entries,
            commit: LogIndex::GENESIS,
            round: Round::default(),
        })
    }

    #[test]
    fn number_follows_entry_1_until_it_is_committed() {
        let folder = tempfile::tempdir().unwrap();
        let open = |log: &Log| {
            FoundingIdFile::open(RealDisk::open(folder.path()).ok(), ClusterId::default(), log).unwrap()
        };
        let admit = |log: &Log, theirs, message| open(log).admit(theirs, &message, log).unwrap();
        let log_of = |term| {
            let mut log = Log::default();
            log.push(noop(term));
            log
        };
        let (first, second) = (draw(), draw());
        assert!(
            !admit(&log_of(1), first, append((0, 0), 2)),
            "a log without the file keeps its 0"
        );
        assert!(admit(&Log::default(), first, append((0, 0), 1)));
        assert_eq!(open(&Log::default()).cluster(&Log::default()), first);
        assert!(
            !admit(&log_of(1), second, append((0, 0), 1)),
            "two leaders of term 1"
        );
        assert!(!admit(&log_of(1), second, append((1, 1), 2)), "a false match");
        assert!(
            admit(&log_of(1), second, append((0, 0), 2)),
            "the next leader of this founding"
        );
        for (term, expected) in [(1, first), (2, second)] {
            assert_eq!(open(&log_of(term)).cluster(&log_of(term)), expected);
        }
        open(&log_of(2)).settle(second).unwrap();
        assert!(!admit(&log_of(2), first, append((0, 0), 3)));
    }
}
