//! The events of the turns of a level, as data. Reports, goals and hints are all based on them.

mod reader;

use std::collections::BTreeMap;

use raft_consensus::types::{AppendEntriesResponse, Envelope, LogPosition, Message, NodeId, Term};
use raft_simulator::__private::explain::{ElectionAttempt, ServerEffectExtractor, UnreachableReason};
use raft_simulator::playground::{ClientBar, ClusterView, Record};

use super::wording::{self, CourseLogEntry};

/// The news of all moves of a try.
#[derive(Clone, Debug, Default)]
pub(super) struct LevelEventJournal {
    moves: Vec<MoveEvents>,
    /// It has read all records so far.
    pub(super) finder: ServerEffectExtractor,
}

/// The part of a journal that is about one move.
#[derive(Clone, Debug)]
struct MoveEvents {
    /// The end of each log before the move.
    ends: BTreeMap<NodeId, LogPosition>,
    /// In the order of the events.
    news: Vec<TurnEvent>,
}

/// A cluster with all requests so far.
#[derive(Clone, Copy)]
pub(super) struct ClusterWithRequests<'a> {
    pub(super) seen: &'a ClusterView,
    pub(super) requests: &'a [ClientBar],
}

/// An event of a turn, or several that are alike.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum TurnEvent {
    /// Entries have reached the logs of followers.
    Copied {
        leader: NodeId,
        followers: Vec<NodeId>,
        entries: Vec<CourseLogEntry>,
        how: EntryArrivalKind,
    },
    /// A new write has not reached these servers.
    Missed {
        entry: CourseLogEntry,
        servers: Vec<(NodeId, UnreachableReason)>,
    },
    /// A message that was on its way before the move is lost.
    Lost {
        from: NodeId,
        to: NodeId,
        data: MessageOrDiskPayload,
        why: UnreachableReason,
    },
    /// A message is no longer stuck. It has arrived, unless this has prevented it.
    Unstuck {
        to: NodeId,
        loss: Option<UnreachableReason>,
    },
    /// A follower has deleted entries.
    Deleted {
        leader: NodeId,
        follower: NodeId,
        entries: Vec<CourseLogEntry>,
        /// The entry that has taken the place of the first one.
        replacement: Option<CourseLogEntry>,
    },
    /// A follower has got a snapshot.
    Installed {
        leader: NodeId,
        follower: NodeId,
    },
    /// A disk has saved something that it was still saving before the move.
    Saved {
        server: NodeId,
        data: MessageOrDiskPayload,
    },
    /// A server has stopped. `data` is its newest data.
    Stopped {
        server: NodeId,
        data: MessageOrDiskPayload,
        effect: UnsavedDataOutcome,
    },
    /// A server has stopped, because its disk is full.
    DiskFull {
        server: NodeId,
    },
    /// A leader has committed a write, and has answered its client.
    Confirmed {
        leader: NodeId,
        entry: CourseLogEntry,
        /// The followers that had confirmed it to the leader. `None` if a later leader has committed it.
        by: Option<Vec<NodeId>>,
    },
    /// A request has ended in another way. For a read, that can be its answer.
    Ended {
        server: NodeId,
        request: ClientBar,
    },
    Election(ElectionAttempt),
    /// A leader has become a follower, because it has heard of a higher term.
    GaveWay {
        leader: NodeId,
        from: NodeId,
        term: Term,
    },
    /// A server was cut off, and no longer is, because another one is.
    Rejoined {
        server: NodeId,
    },
}

/// The way in which entries have reached a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EntryArrivalKind {
    Ordinary,
    /// The follower had had them before, and had lost them.
    Again,
    /// The leader had stopped since it sent them.
    AfterStop,
}

/// The content of a message, or of a write to a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum MessageOrDiskPayload {
    Entries(Vec<CourseLogEntry>),
    /// A follower's answer that it has this entry.
    Confirmation(CourseLogEntry),
    Vote(NodeId),
}

/// The effect of a crash or a power failure on data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UnsavedDataOutcome {
    /// It was not saved, and the power failed.
    Erased,
    /// It was saved before the power failed.
    SavedInTime,
    /// It was not saved, but a crash does not stop the disk.
    SavedAfterCrash,
}

impl LevelEventJournal {
    /// Begins before the first move.
    pub(super) fn of(seen: &ClusterView) -> Self {
        Self {
            moves: Vec::new(),
            finder: ServerEffectExtractor::of(seen),
        }
    }

    /// Adds the events of a turn. Unless it begins with a move, it continues the turn before it.
    pub(super) fn after(
        &self,
        is_move: bool,
        records: &[Record],
        before: ClusterWithRequests<'_>,
        now: ClusterWithRequests<'_>,
    ) -> Self {
        let (news, finder) = reader::read(self, records, before, now);
        let mut moves = self.moves.clone();
        if is_move {
            let nodes = before.seen.nodes.iter();
            let ends = nodes.map(|node| (node.id, node.log.last_position())).collect();
            moves.push(MoveEvents { ends, news });
        } else if let Some(last) = moves.last_mut() {
            last.news.extend(news);
        }
        Self { moves, finder }
    }

    /// Returns the news of the last move.
    pub(super) fn latest(&self) -> &[TurnEvent] {
        self.moves.last().map_or(&[], |move_events| &move_events.news)
    }

    /// Returns the number of moves.
    pub(super) fn moves(&self) -> usize {
        self.moves.len()
    }

    /// Returns all news, each with the number of its move, from 1.
    pub(super) fn all(&self) -> impl DoubleEndedIterator<Item = (usize, &TurnEvent)> {
        let moves = self.moves.iter().enumerate();
        moves.flat_map(|(place, move_events)| move_events.news.iter().map(move |own| (place + 1, own)))
    }

    /// Returns the elections, each with the number of its move.
    pub(super) fn elections(&self) -> impl DoubleEndedIterator<Item = (usize, &ElectionAttempt)> {
        self.all().filter_map(|(number, event)| match event {
            TurnEvent::Election(election) => Some((number, election)),
            _ => None,
        })
    }

    /// Returns the last move in which an entry has reached a follower, and how it did.
    pub(super) fn arrival(
        &self,
        follower: NodeId,
        entry: &CourseLogEntry,
    ) -> Option<(usize, EntryArrivalKind)> {
        self.all().rev().find_map(|(number, event)| match event {
            TurnEvent::Copied {
                followers,
                entries,
                how,
                ..
            } if followers.contains(&follower) && entries.contains(entry) => Some((number, *how)),
            _ => None,
        })
    }

    /// Returns the arrival that has made a voter's log more up-to-date than that of the last move's
    /// candidate. `None` if it was ahead from the start, or has got there by its own entries.
    pub(super) fn overtaking(&self, voter: NodeId, candidate: NodeId) -> Option<(usize, &CourseLogEntry)> {
        let theirs = *self.moves.last()?.ends.get(&candidate)?;
        let was_not_ahead =
            |move_events: &MoveEvents| move_events.ends.get(&voter).is_some_and(|own| *own <= theirs);
        let place = self.moves.iter().rposition(was_not_ahead)?;

        let entry = self.moves[place].news.iter().find_map(|event| match event {
            TurnEvent::Copied {
                followers, entries, ..
            } if followers.contains(&voter) => entries.iter().find(|entry| entry.position > theirs),
            _ => None,
        })?;
        Some((place + 1, entry))
    }

    /// Returns the election that was won last in the last move.
    pub(super) fn latest_win(&self) -> Option<&ElectionAttempt> {
        let (_, won) = self
            .elections()
            .rfind(|(number, own)| own.is_won && *number == self.moves())?;
        Some(won)
    }
}

impl MessageOrDiskPayload {
    /// Returns the content of a message. `None` if it can't change anything, as with a heartbeat.
    pub(super) fn of(envelope: &Envelope, seen: &ClusterView) -> Option<Self> {
        let receiver = seen.node(envelope.to)?;
        match &envelope.message {
            Message::AppendEntries(request) => {
                let entries = request
                    .entries
                    .iter()
                    .map(|(index, entry)| CourseLogEntry::new(index, entry));
                let new: Vec<CourseLogEntry> = entries.filter(|entry| !entry.is_in(receiver)).collect();
                (!new.is_empty()).then_some(Self::Entries(new))
            }
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
                let is_awaited = receiver.is_up() && *through > receiver.commit;
                CourseLogEntry::at(receiver, *through)
                    .filter(|_| is_awaited)
                    .map(Self::Confirmation)
            }
            _ => None,
        }
    }

    /// Names it. `owner` is the word for the server that has sent or saved it: `its`, `S2's`.
    pub(super) fn words(&self, owner: &str) -> String {
        match self {
            Self::Entries(entries) => wording::entries(entries),
            Self::Confirmation(entry) => format!("{owner} confirmation of {entry}"),
            Self::Vote(candidate) => format!("{owner} vote for {candidate}"),
        }
    }

    pub(super) fn entries(&self) -> &[CourseLogEntry] {
        match self {
            Self::Entries(entries) => entries,
            Self::Confirmation(entry) => std::slice::from_ref(entry),
            Self::Vote(_) => &[],
        }
    }
}
