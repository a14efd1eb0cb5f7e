//! The part of a run that a checker has missed. A check skips only what can depend on that part.

use std::collections::BTreeMap;

use raft_consensus::types::{LogIndex, NodeId, Term};

use super::Checker;

/// The moment from which a checker has seen everything.
#[derive(Clone, Debug)]
pub(super) enum CheckerStartPoint {
    /// The checker has seen the whole history of the cluster.
    WithCluster,
    /// The checker began at a save, and knows bounds for what happened before it.
    AtSave(UnobservedHistoryBounds),
    /// The checker has found running servers, but not their messages and their clients. These can have
    /// effects at any later time.
    Late,
}

/// Upper bounds for the elections and entries that began before a save.
#[derive(Clone, Debug, Default)]
pub(crate) struct UnobservedHistoryBounds {
    /// For each server, the highest term in which it can have been given a vote.
    highest_campaign_terms: BTreeMap<NodeId, Term>,
    /// Highest index that can have been committed before the save.
    last_entry: LogIndex,
    /// For each term whose leader the checker has seen, the end of its log at that moment.
    log_end_when_leader_seen: BTreeMap<Term, LogIndex>,
}

impl UnobservedHistoryBounds {
    /// Records that a server may have received votes in this term.
    pub(crate) fn record_campaign(&mut self, candidate: NodeId, term: Term) {
        let highest = self.highest_campaign_terms.entry(candidate).or_default();
        *highest = term.max(*highest);
    }

    /// Records that an entry with this index existed.
    pub(crate) fn record_entry(&mut self, index: LogIndex) {
        self.last_entry = self.last_entry.max(index);
    }

    /// Records that the leader of `term` has a log up to `last`. The checker sees it create all later
    /// entries.
    pub(super) fn record_leader(&mut self, term: Term, last: LogIndex) {
        let log_end = self.log_end_when_leader_seen.entry(term).or_default();
        *log_end = last.max(*log_end);
    }
}

impl Checker {
    /// Declares that the checker has found all servers of a save, and sees everything from now on.
    ///
    /// `bounds` must cover the messages in flight. The caller must then report each pending request as a
    /// fact.
    pub(crate) fn begin_at_save(&mut self, mut bounds: UnobservedHistoryBounds) {
        for (id, server) in self.servers.iter() {
            bounds.record_campaign(*id, server.ballot.term);
            bounds.record_entry(server.log.last_index());
            if let Some(term) = server.leader_term {
                bounds.record_leader(term, server.log.last_index());
            }
        }
        self.start_point = CheckerStartPoint::AtSave(bounds);
    }

    /// True if the checker has seen all votes that a server was given in a term.
    pub(super) fn has_seen_election(&self, candidate: NodeId, term: Term) -> bool {
        match &self.start_point {
            CheckerStartPoint::WithCluster => true,
            // `None` is less than every term: the server never campaigned before the save.
            CheckerStartPoint::AtSave(bounds) => bounds.highest_campaign_terms.get(&candidate) < Some(&term),
            CheckerStartPoint::Late => false,
        }
    }

    /// True if the checker would know that the entry at this index is committed.
    pub(super) fn would_see_commit(&self, index: LogIndex) -> bool {
        match &self.start_point {
            CheckerStartPoint::WithCluster => true,
            CheckerStartPoint::AtSave(bounds) => index > bounds.last_entry,
            CheckerStartPoint::Late => false,
        }
    }

    /// True if the checker knows the request behind the committed entry at this index.
    pub(super) fn has_seen_request(&self, index: LogIndex) -> bool {
        match &self.start_point {
            CheckerStartPoint::WithCluster => true,
            CheckerStartPoint::AtSave(bounds) => {
                // The request is known if the entry's leader created it after the checker first saw
                // that leader.
                let term = self.committed.log().term_at(index);
                let log_end = term.and_then(|term| bounds.log_end_when_leader_seen.get(&term));
                log_end.is_some_and(|log_end| index > *log_end)
            }
            CheckerStartPoint::Late => false,
        }
    }
}
