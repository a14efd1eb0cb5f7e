//! An outcome: how an election, a request or a repair has ended, or what it waits for.

use std::collections::{BTreeMap, BTreeSet};

use crate::meaning::{Action, Answer, Ask, NamedEntry, Stretch};
use crate::types::{NodeId, Term};

/// The state of a row of the Story at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// An event that is no part of anything larger, and how often it has happened in a row.
    Event(usize),
    /// A command of the user that gets no answer.
    Action(Action),
    Election(Election),
    Request(Request),
    Workload(Workload),
    Entries(Entries),
    Repair(Repair),
    /// The servers that have taken snapshots.
    Snapshots(BTreeSet<NodeId>),
}

/// An election, with the failed ones directly before it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Election {
    pub(crate) first: Term,
    pub(crate) last: Term,
    /// Each candidate with its latest term, and the servers that have voted for it in that term.
    pub(crate) candidates: BTreeMap<NodeId, (Term, BTreeSet<NodeId>)>,
    /// False while the candidates have asked only for pre-votes.
    pub(crate) is_real: bool,
    pub(crate) winner: Option<Winner>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Winner {
    pub(crate) id: NodeId,
    pub(crate) term: Term,
    /// Includes the votes that were cast after the majority. Empty if a foreign log names none.
    pub(crate) votes: BTreeSet<NodeId>,
}

/// A request of the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Request {
    pub(crate) ask: Ask,
    pub(crate) answer: Option<Answer>,
    pub(crate) entry: Option<NamedEntry>,
    pub(crate) fate: Fate,
    /// The servers that have its entry on disk.
    pub(crate) holders: BTreeSet<NodeId>,
}

/// The state of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Open,
    Committed,
    /// Another entry is committed, with which it can't be in one log.
    Lost,
}

/// The requests of the workload's clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Workload {
    pub(crate) asked: usize,
    pub(crate) done: usize,
    pub(crate) refused: usize,
    pub(crate) unknown: usize,
}

/// Entries whose requests are unknown, as in the log of another implementation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entries {
    pub(crate) first: NamedEntry,
    pub(crate) last: NamedEntry,
    pub(crate) count: usize,
    pub(crate) committed: usize,
    pub(crate) lost: usize,
}

/// A follower gets the leader's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Repair {
    pub(crate) follower: NodeId,
    pub(crate) deleted: Stretch,
    pub(crate) has_snapshot: bool,
    pub(crate) is_done: bool,
}

impl Outcome {
    pub(super) fn note_answer(&mut self, answer: &Answer) {
        match (self, answer) {
            (Self::Request(request), _) => request.answer = Some(answer.clone()),
            (Self::Workload(workload), Answer::Done(_)) => workload.done += 1,
            (Self::Workload(workload), Answer::Refused) => workload.refused += 1,
            (Self::Workload(workload), Answer::Unknown) => workload.unknown += 1,
            _ => {}
        }
    }
}
