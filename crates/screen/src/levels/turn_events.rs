//! The events of a level's turns, as data. Reports, goals and hints are all based on them.

mod reader;

use std::collections::BTreeMap;

use raft_consensus::types::{AppendEntriesResponse, Envelope, LogPosition, Message, NodeId, Term};
use raft_simulator::explain::{ElectionAttempt, ServerEffectExtractor, UnreachableReason};
use raft_simulator::playground::{ClientBar, ClusterView, Record};

use super::wording::{CourseLogEntry, summarize_entries};

/// The events of all moves of an attempt.
#[derive(Clone, Debug, Default)]
pub(super) struct LevelEventJournal {
    moves: Vec<MoveEvents>,
    /// Has processed all trace records so far.
    pub(super) effect_extractor: ServerEffectExtractor,
}

/// The part of a journal that is about one move.
#[derive(Clone, Debug)]
struct MoveEvents {
    /// The last position of each log before the move.
    log_ends_before: BTreeMap<NodeId, LogPosition>,
    /// In the order in which they happened.
    events: Vec<TurnEvent>,
}

/// A cluster with all client requests so far.
#[derive(Clone, Copy)]
pub(super) struct ClusterWithRequests<'a> {
    pub(super) cluster: &'a ClusterView,
    pub(super) requests: &'a [ClientBar],
}

/// An event of a turn, or a group of similar events.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum TurnEvent {
    /// Entries have reached the logs of followers.
    Copied {
        leader: NodeId,
        followers: Vec<NodeId>,
        entries: Vec<CourseLogEntry>,
        arrival: EntryArrivalKind,
    },
    /// A new write has not reached these servers.
    Missed {
        entry: CourseLogEntry,
        servers: Vec<(NodeId, UnreachableReason)>,
    },
    /// A message that was in flight before the move is lost.
    MessageLost {
        from: NodeId,
        to: NodeId,
        data: MessageOrDiskPayload,
        reason: UnreachableReason,
    },
    /// A stuck message was released.
    Unstuck {
        to: NodeId,
        /// Why the message was then lost. `None` if it has arrived.
        loss: Option<UnreachableReason>,
    },
    /// A follower has deleted entries.
    Deleted {
        leader: NodeId,
        follower: NodeId,
        entries: Vec<CourseLogEntry>,
        /// The entry that has replaced the first deleted one.
        replacement: Option<CourseLogEntry>,
    },
    /// A follower has installed a leader's snapshot.
    SnapshotInstalled {
        leader: NodeId,
        follower: NodeId,
    },
    /// A disk has finished saving data that was still unsaved before the move.
    Saved {
        server: NodeId,
        data: MessageOrDiskPayload,
    },
    /// A server has crashed or lost power. `outcome` says what became of `data`, its newest data.
    Stopped {
        server: NodeId,
        data: MessageOrDiskPayload,
        outcome: UnsavedDataOutcome,
    },
    /// A server has stopped, because its disk is full.
    DiskFull {
        server: NodeId,
    },
    /// A leader has committed a write, and has answered its client.
    Confirmed {
        leader: NodeId,
        entry: CourseLogEntry,
        /// The followers that had acknowledged the entry. `None` if a later leader has committed
        /// it.
        acknowledged_by: Option<Vec<NodeId>>,
    },
    /// A write has ended without being confirmed, or a read has ended in any way.
    RequestEnded {
        server: NodeId,
        request: ClientBar,
    },
    Election(ElectionAttempt),
    /// A leader has become a follower, because it has heard of a higher term.
    SteppedDown {
        leader: NodeId,
        from: NodeId,
        term: Term,
    },
    /// A server that was cut off is connected again, because another server was cut off instead.
    Rejoined {
        server: NodeId,
    },
}

/// The way in which entries have reached a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EntryArrivalKind {
    Ordinary,
    /// The follower had received the entries before, and had lost them.
    Resent,
    /// The leader stopped while the entries were in flight.
    AfterLeaderStopped,
}

/// The content of a message, or of a write to a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum MessageOrDiskPayload {
    Entries(Vec<CourseLogEntry>),
    /// A follower's acknowledgement that it has this entry.
    Confirmation(CourseLogEntry),
    /// A vote for this candidate.
    Vote(NodeId),
}

/// The effect of a crash or a power failure on data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UnsavedDataOutcome {
    /// The power failed before the data was saved.
    Erased,
    /// The data was saved before the power failed.
    SavedInTime,
    /// The data was not saved yet, but a crash does not stop the disk.
    SavedAfterCrash,
}

impl LevelEventJournal {
    /// Creates an empty journal for the cluster before the first move.
    pub(super) fn new(cluster: &ClusterView) -> Self {
        Self {
            moves: Vec::new(),
            effect_extractor: ServerEffectExtractor::from_cluster(cluster),
        }
    }

    /// Returns a copy of the journal with the events of one more turn. The events of a turn that
    /// does not start with a move are added to the previous move.
    pub(super) fn with_turn_appended(
        &self,
        starts_with_move: bool,
        records: &[Record],
        before: ClusterWithRequests<'_>,
        after: ClusterWithRequests<'_>,
    ) -> Self {
        let (events, effect_extractor) = reader::extract_turn_events(self, records, before, after);

        let mut moves = self.moves.clone();
        if starts_with_move {
            let nodes = before.cluster.nodes.iter();
            let log_ends_before = nodes.map(|node| (node.id, node.log.last_position())).collect();
            moves.push(MoveEvents {
                log_ends_before,
                events,
            });
        } else if let Some(last_move) = moves.last_mut() {
            last_move.events.extend(events);
        }

        Self {
            moves,
            effect_extractor,
        }
    }

    pub(super) fn last_move_events(&self) -> &[TurnEvent] {
        self.moves.last().map_or(&[], |last_move| &last_move.events)
    }

    /// Returns the number of moves, which is also the number of the last move.
    pub(super) fn move_count(&self) -> usize {
        self.moves.len()
    }

    /// Returns all events, oldest first, each with the number of its move. Moves count from 1.
    pub(super) fn events_with_move_numbers(&self) -> impl DoubleEndedIterator<Item = (usize, &TurnEvent)> {
        self.moves
            .iter()
            .enumerate()
            .flat_map(|(move_index, move_events)| {
                let move_number = move_index + 1;
                move_events.events.iter().map(move |event| (move_number, event))
            })
    }

    /// Returns the elections of all moves, oldest first.
    pub(super) fn elections(&self) -> impl DoubleEndedIterator<Item = &ElectionAttempt> {
        self.events_with_move_numbers()
            .filter_map(|(_, event)| event.as_election())
    }

    /// Returns the elections of the last move, oldest first.
    pub(super) fn last_move_elections(&self) -> impl DoubleEndedIterator<Item = &ElectionAttempt> {
        self.last_move_events().iter().filter_map(TurnEvent::as_election)
    }

    /// Returns the last election that was won in the last move.
    pub(super) fn last_move_win(&self) -> Option<&ElectionAttempt> {
        self.last_move_elections().rfind(|election| election.is_won)
    }

    /// Returns the number of the last move in which an entry reached a follower, and how it
    /// arrived.
    pub(super) fn find_last_arrival(
        &self,
        follower: NodeId,
        entry: &CourseLogEntry,
    ) -> Option<(usize, EntryArrivalKind)> {
        let mut newest_first = self.events_with_move_numbers().rev();
        newest_first.find_map(|(move_number, event)| match event {
            TurnEvent::Copied {
                followers,
                entries,
                arrival,
                ..
            } if followers.contains(&follower) && entries.contains(entry) => Some((move_number, *arrival)),
            _ => None,
        })
    }

    /// Returns the entry that made a voter's log more up-to-date than that of the last move's
    /// candidate, after the number of the move in which it arrived.
    ///
    /// Returns `None` if the voter was ahead from the start, or wrote that entry itself as a
    /// leader.
    pub(super) fn find_entry_that_put_voter_ahead(
        &self,
        voter: NodeId,
        candidate: NodeId,
    ) -> Option<(usize, &CourseLogEntry)> {
        let candidate_log_end = *self.moves.last()?.log_ends_before.get(&candidate)?;

        // Find the last move before which the voter was not ahead yet.
        let move_index = self.moves.iter().rposition(|move_events| {
            let voter_log_end = move_events.log_ends_before.get(&voter);
            voter_log_end.is_some_and(|log_end| *log_end <= candidate_log_end)
        })?;

        let entry = self.moves[move_index]
            .events
            .iter()
            .find_map(|event| match event {
                TurnEvent::Copied {
                    followers, entries, ..
                } if followers.contains(&voter) => {
                    entries.iter().find(|entry| entry.position > candidate_log_end)
                }
                _ => None,
            })?;
        Some((move_index + 1, entry))
    }
}

impl TurnEvent {
    fn as_election(&self) -> Option<&ElectionAttempt> {
        match self {
            Self::Election(election) => Some(election),
            _ => None,
        }
    }
}

impl MessageOrDiskPayload {
    /// Returns the new entries or the acknowledgement that a message carries. Returns `None` for
    /// any other message, and if the content changes nothing at the receiver, as with a heartbeat.
    pub(super) fn from_message(envelope: &Envelope, cluster: &ClusterView) -> Option<Self> {
        let receiver = cluster.node(envelope.to)?;
        match &envelope.message {
            Message::AppendEntries(request) => {
                let new_entries: Vec<CourseLogEntry> = request
                    .entries
                    .iter()
                    .map(|(index, entry)| CourseLogEntry::new(index, entry))
                    .filter(|entry| !entry.is_in_log_of(receiver))
                    .collect();
                if new_entries.is_empty() {
                    return None;
                }
                Some(Self::Entries(new_entries))
            }
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
                let can_advance_commit = receiver.is_up() && *through > receiver.commit;
                if !can_advance_commit {
                    return None;
                }
                CourseLogEntry::from_log_at(receiver, *through).map(Self::Confirmation)
            }
            _ => None,
        }
    }

    /// Returns e.g. `x=2` or `its vote for S1`. `possessive` stands for the server that has sent or
    /// saved the data, e.g. `its` or `S2's`.
    pub(super) fn describe(&self, possessive: &str) -> String {
        match self {
            Self::Entries(entries) => summarize_entries(entries),
            Self::Confirmation(entry) => format!("{possessive} confirmation of {entry}"),
            Self::Vote(candidate) => format!("{possessive} vote for {candidate}"),
        }
    }

    /// Returns the log entries that the data contains or acknowledges.
    pub(super) fn entries(&self) -> &[CourseLogEntry] {
        match self {
            Self::Entries(entries) => entries,
            Self::Confirmation(entry) => std::slice::from_ref(entry),
            Self::Vote(_) => &[],
        }
    }
}
