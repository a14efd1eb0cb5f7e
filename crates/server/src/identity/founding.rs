//! The cluster ID, which distinguishes one founding of a cluster from another.
//!
//! Raft assumes that two entries with the same index and term are equal. That holds only within one
//! founding, so servers of different foundings must refuse each other. But founders start separately,
//! and share no value that is new each time. So the ID is tied to the first log entry:
//!
//! 1. A leader that writes entry 1 draws a random ID. Every message carries the ID of its sender's
//!    entry 1, or 0 until the sender has stored one.
//! 2. A follower stores that ID before it stores the entry. Until entry 1 is committed, another
//!    leader can replace the entry, and with it the ID.
//! 3. When entry 1 is committed, the ID is *settled*: no leader can replace it any more.
//!
//! An ID in the options is settled from the start. So is the 0 of a log without the file `founding`.
//! [Newcomers](super::newcomers) still have another ID than their settled cluster.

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

pub(crate) const FILE: &str = "founding";
/// An empty file. It distinguishes a directory that has lost [`FILE`] from an old one that never had it.
pub(crate) const MARKER_FILE: &str = "has-founding";
const FIRST_INDEX: LogIndex = LogIndex::new(1);

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename = "Stored")]
enum StoredFoundingId {
    /// The ID for each term that entry 1 can have. So the file matches the log after any crash.
    Open(BTreeMap<Term, u64>),
    Settled(u64),
}

/// The cluster ID of a server, and the file that stores it.
pub(crate) struct FoundingIdFile {
    /// `None` for a server in memory.
    disk: Option<RealDisk>,
    stored: StoredFoundingId,
}

impl FoundingIdFile {
    /// Reads the stored ID, if there is one. Changes nothing on the disk.
    pub(crate) fn open(disk: Option<RealDisk>, configured_id: ClusterId, log: &Log) -> io::Result<Self> {
        let mut stored = None;
        let mut is_marked = false;
        if let Some(disk) = &disk {
            stored = side_file::read(disk, FILE)?;
            is_marked = side_file::exists(disk, MARKER_FILE)?;
        }

        let has_configured_id = configured_id != ClusterId::default();
        let stored = match stored {
            // No ID has been drawn yet, so the one in the options can still take its place.
            Some(StoredFoundingId::Open(id_by_term)) if id_by_term.is_empty() && has_configured_id => {
                StoredFoundingId::Settled(configured_id.number())
            }
            Some(stored) => stored,
            // A new server without an ID in its options.
            None if !has_configured_id && log.last_index() < FIRST_INDEX => {
                StoredFoundingId::Open(BTreeMap::new())
            }
            None if is_marked => {
                return Err(io::Error::other(format!(
                    "the file `{FILE}` is missing. Copy it from another server of this cluster. If this is the \
                     only server, delete the file `{MARKER_FILE}` instead"
                )));
            }
            // The options have an ID, or the log is older than this file.
            None => StoredFoundingId::Settled(configured_id.number()),
        };
        Ok(Self { disk, stored })
    }

    /// Creates the marker file, so that a later loss of the ID's file is detected.
    pub(crate) fn create_marker(&mut self) -> io::Result<()> {
        // The marker says that the ID's file exists, so that file comes first.
        if !self.is_settled() {
            self.store()?;
        }

        if let Some(disk) = &mut self.disk
            && side_file::exists(disk, FILE)?
            && !side_file::exists(disk, MARKER_FILE)?
        {
            disk.create(MARKER_FILE)?;
            disk.sync_directory()?;
        }
        Ok(())
    }

    /// Returns the cluster ID that a server with this log puts into its messages.
    pub(crate) fn cluster_id_for_log(&self, log: &Log) -> ClusterId {
        let id_by_term = match &self.stored {
            StoredFoundingId::Settled(number) => return ClusterId::new(*number),
            StoredFoundingId::Open(id_by_term) => id_by_term,
        };

        let stored_number = match log.term_at(FIRST_INDEX) {
            Some(term) => id_by_term.get(&term),
            // A crash can lose entry 1 after a peer has seen its ID. A 0 would look like a lost
            // folder, so take the ID of the latest term.
            None => id_by_term.values().next_back(),
        };
        ClusterId::new(stored_number.copied().unwrap_or(0))
    }

    /// Draws an ID if this leader has written entry 1, and settles the ID once that entry is committed.
    /// Call it before the messages of a step leave, and before its write.
    pub(crate) fn generate_or_finalize_id(&mut self, state: &State) -> io::Result<()> {
        let StoredFoundingId::Open(id_by_term) = &mut self.stored else {
            return Ok(());
        };

        let log = &state.persistent.log;
        let term = state.persistent.metadata.term;
        let has_written_first_entry =
            state.role.name() == RoleName::Leader && log.term_at(FIRST_INDEX) == Some(term);
        if has_written_first_entry && !id_by_term.contains_key(&term) {
            id_by_term.insert(term, draw_cluster_id().number());
            self.store()?;
        }

        let durably_committed = state.volatile.commit.min(state.volatile.durability.through);
        if durably_committed >= FIRST_INDEX {
            self.settle(self.cluster_id_for_log(log))?;
        }
        Ok(())
    }

    pub(crate) fn is_settled(&self) -> bool {
        matches!(self.stored, StoredFoundingId::Settled(_))
    }

    /// Returns false if a message with the cluster ID `sender_id` is from another founding than this log.
    /// If the message brings entry 1 or a snapshot, stores the sender's ID first.
    pub(crate) fn check_and_adopt_sender_id(
        &mut self,
        sender_id: ClusterId,
        message: &Message,
        log: &Log,
    ) -> io::Result<bool> {
        let own_id = self.cluster_id_for_log(log);
        if sender_id != own_id && !may_be_one_cluster(sender_id, own_id) {
            return Ok(false);
        }

        // A settled ID never changes. Only a newcomer may still have another one.
        let StoredFoundingId::Open(id_by_term) = &mut self.stored else {
            return Ok(sender_id == own_id || may_be_from_newcomer(sender_id, message));
        };

        // Within one founding, logs with a common entry also have the same entry 1 (§5.3), and so the same
        // ID. So an entry that matches under another ID is from another founding.
        let is_false_match =
            |entry: LogPosition| sender_id != own_id && log.term_at(entry.index) == Some(entry.term);
        if let Message::InstallSnapshot(piece) = message {
            if is_false_match(piece.last) {
                return Ok(false);
            }
            // A snapshot has only committed entries, so the sender's entry 1 is committed.
            self.settle(sender_id)?;
        } else if let Message::AppendEntries(request) = message {
            if request.previous.index >= FIRST_INDEX {
                return Ok(!is_false_match(request.previous));
            }
            // The request begins with entry 1. Within one founding, its term has one leader, and so one ID.
            if let Some((_, first_entry)) = request.entries.iter().next() {
                if let Some(stored_id) = id_by_term.get(&first_entry.term) {
                    return Ok(*stored_id == sender_id.number());
                }
                id_by_term.insert(first_entry.term, sender_id.number());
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
        match &mut self.disk {
            Some(disk) => side_file::write(disk, FILE, &self.stored),
            None => Ok(()),
        }
    }
}

/// True if the server of this directory has had a committed entry.
pub(crate) fn has_committed(disk: &impl Disk) -> io::Result<bool> {
    Ok(matches!(
        side_file::read(disk, FILE)?,
        Some(StoredFoundingId::Settled(_))
    ))
}

/// Gives a stopped server a new random cluster ID.
pub(crate) fn renew(disk: &mut impl Disk) -> io::Result<ClusterId> {
    let cluster = draw_cluster_id();
    assign(disk, cluster)?;
    Ok(cluster)
}

/// Gives a stopped server this cluster ID.
pub(crate) fn assign(disk: &mut impl Disk, cluster: ClusterId) -> io::Result<()> {
    side_file::write(disk, FILE, &StoredFoundingId::Settled(cluster.number()))
}

/// Returns a random cluster ID.
pub(crate) fn draw_cluster_id() -> ClusterId {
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
    fn cluster_id_follows_entry_1_until_it_is_committed() {
        let folder = tempfile::tempdir().unwrap();
        let open = |log: &Log| {
            FoundingIdFile::open(RealDisk::open(folder.path()).ok(), ClusterId::default(), log).unwrap()
        };
        let admit = |log: &Log, theirs, message| {
            open(log)
                .check_and_adopt_sender_id(theirs, &message, log)
                .unwrap()
        };
        let log_of = |term| {
            let mut log = Log::default();
            log.push(noop(term));
            log
        };
        let (first, second) = (draw_cluster_id(), draw_cluster_id());
        assert!(
            !admit(&log_of(1), first, append((0, 0), 2)),
            "a log without the file keeps its 0"
        );
        assert!(admit(&Log::default(), first, append((0, 0), 1)));
        assert_eq!(open(&Log::default()).cluster_id_for_log(&Log::default()), first);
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
            assert_eq!(open(&log_of(term)).cluster_id_for_log(&log_of(term)), expected);
        }
        open(&log_of(2)).settle(second).unwrap();
        assert!(!admit(&log_of(2), first, append((0, 0), 3)));
    }

    /// Returns the cluster ID of a server with an empty log, whose file has an ID for these terms.
    fn open_with_drawn_ids(id_by_term: &[(u64, u64)], configured_id: u64) -> u64 {
        let folder = tempfile::tempdir().unwrap();
        let mut disk = RealDisk::open(folder.path()).unwrap();
        let id_by_term = id_by_term.iter().map(|(term, id)| (Term::new(*term), *id));
        side_file::write(&mut disk, FILE, &StoredFoundingId::Open(id_by_term.collect())).unwrap();

        let log = Log::default();
        let file = FoundingIdFile::open(Some(disk), ClusterId::new(configured_id), &log).unwrap();
        file.cluster_id_for_log(&log).number()
    }

    #[test]
    fn log_that_has_lost_entry_1_has_the_id_of_the_latest_term() {
        assert_eq!(open_with_drawn_ids(&[(1, 20), (2, 10)], 0), 10);
    }

    #[test]
    fn configured_id_counts_only_until_an_id_is_drawn() {
        assert_eq!(open_with_drawn_ids(&[], 7), 7);
        assert_eq!(open_with_drawn_ids(&[(1, 20)], 7), 20);
    }
}
