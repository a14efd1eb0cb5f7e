//! The part of a run that a checker has missed. A check skips only what can depend on that part.

use std::collections::BTreeMap;

use raft_consensus::types::{LogIndex, NodeId, Term};

use super::Checker;

/// The moment from which a checker has seen everything.
#[derive(Clone, Debug)]
pub(super) enum CheckerStartPoint {
    WithCluster,
    AtSave(UnobservedHistoryBounds),
    /// It has found running servers, but not their messages and their clients. These can have effects at
    /// any later time.
    Late,
}

/// The bounds of all that had begun before a save.
#[derive(Clone, Debug, Default)]
pub(crate) struct UnobservedHistoryBounds {
    /// For each server, the highest term in which it can have been given a vote.
    campaigns: BTreeMap<NodeId, Term>,
    /// No later entry can have been committed.
    last_entry: LogIndex,
    /// For each term whose leader the checker has seen, the end of its log at that moment.
    led_from: BTreeMap<Term, LogIndex>,
}

impl UnobservedHistoryBounds {
    /// Notes that a server can have been given votes in this term.
    pub(crate) fn note_campaign(&mut self, candidate: NodeId, term: Term) {
        let highest = self.campaigns.entry(candidate).or_default();
        *highest = term.max(*highest);
    }

    /// Notes that an entry with this index has existed.
    pub(crate) fn note_entry(&mut self, index: LogIndex) {
        self.last_entry = self.last_entry.max(index);
    }

    /// Notes that the checker sees how the entries of a term after `last` are created.
    pub(super) fn note_leader(&mut self, term: Term, last: LogIndex) {
        let from = self.led_from.entry(term).or_default();
        *from = last.max(*from);
    }
}

impl Checker {
    /// Declares that the checker has found all servers of a save, and sees everything from now on.
    /// `loaded` must have the bounds of the messages that are under way, and each waiting request must follow
    /// as a fact.
    pub(crate) fn begin_at_save(&mut self, mut loaded: UnobservedHistoryBounds) {
        for (id, server) in self.servers.iter() {
            loaded.note_campaign(*id, server.ballot.term);
            loaded.note_entry(server.log.last_index());
            if let Some(term) = server.leads {
                loaded.note_leader(term, server.log.last_index());
            }
        }
        self.beginning = CheckerStartPoint::AtSave(loaded);
    }

    /// True if the checker has seen all votes that a server was given in a term.
    pub(super) fn has_seen_election(&self, candidate: NodeId, term: Term) -> bool {
        match &self.beginning {
            CheckerStartPoint::WithCluster => true,
            CheckerStartPoint::AtSave(loaded) => loaded.campaigns.get(&candidate) < Some(&term),
            CheckerStartPoint::Late => false,
        }
    }

    /// True if the checker would know that the entry at this index is committed.
    pub(super) fn would_see_commit(&self, index: LogIndex) -> bool {
        match &self.beginning {
            CheckerStartPoint::WithCluster => true,
            CheckerStartPoint::AtSave(loaded) => index > loaded.last_entry,
            CheckerStartPoint::Late => false,
        }
    }

    /// True if the checker knows the request behind the committed entry at this index.
    pub(super) fn has_seen_request(&self, index: LogIndex) -> bool {
        match &self.beginning {
            CheckerStartPoint::WithCluster => true,
            CheckerStartPoint::AtSave(loaded) => {
                let term = self.committed.log().term_at(index);
                let from = term.and_then(|term| loaded.led_from.get(&term));
                from.is_some_and(|from| index > *from)
            }
            CheckerStartPoint::Late => false,
        }
    }
}
