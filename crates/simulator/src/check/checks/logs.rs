//! Checks of writes: allowed changes of the term, the vote and the log.

use std::collections::BTreeSet;
use std::sync::Arc;

use raft_consensus::types::{
    Configuration, Entries, Entry, LogIndex, LogPosition, NodeId, Payload, Term, WriteSequence, majority_of,
};

use crate::check::archive::EntryComparison;
use crate::check::fact::{Ballot, Fact, Kept};
use crate::check::outline::Outline;
use crate::check::server::DestructiveWriteParts;
use crate::check::violation::{Property, Violation};
use crate::check::{Checker, ConfigurationChange};

impl Checker {
    pub(in crate::check) fn on_wrote(
        &mut self,
        node: NodeId,
        sequence: WriteSequence,
        removals: DestructiveWriteParts,
        append: &Entries,
    ) {
        self.server(node).write(sequence, removals);
        if !append.is_empty() {
            self.check_append_position(node, append);
            self.check_terms(node, append);
            self.note_change(node, append);
            let before = append.first_index().previous();
            let term = self.server(node).log.term_at(before);
            self.record_log(node, LogPosition::new(before, term.unwrap_or_default()), append);
        }
        self.server(node).append_to_write(append);
    }

    /// Checks what a write removes or replaces. Its new entries are checked later.
    pub(in crate::check) fn prepare_write(
        &mut self,
        node: NodeId,
        ballot: Option<Ballot>,
        snapshot: Option<Kept<'_>>,
        compact: Option<LogPosition>,
        truncate: Option<LogIndex>,
    ) -> DestructiveWriteParts {
        if let Some(ballot) = ballot {
            self.check_ballot(node, ballot);
        }
        if let Some(kept) = snapshot {
            self.check_snapshot(node, kept);
        }
        if let Some(from) = truncate {
            self.check_truncation(node, from);
        }
        if let Some(base) = compact {
            self.check_compaction(node, base.index);
        }
        DestructiveWriteParts {
            ballot,
            compact: compact.map(|base| Box::new((base, self.covered_log(base)))),
            truncate,
        }
    }

    /// Records and checks a leader's new configuration.
    fn note_change(&mut self, leader: NodeId, append: &Entries) {
        let Some(term) = self.server(leader).leads else {
            return;
        };
        let is_change = |entry: &Entry| matches!(entry.payload, Payload::Configuration(_));
        let Some((index, _)) = append.iter().find(|(_, entry)| is_change(entry)) else {
            return;
        };
        let log = self.server(leader).log.clone();
        let before = self
            .latest_configuration(&log, |_| true)
            .map(|(position, _)| position);
        if let Some(Payload::Configuration(after)) = append.entry(index).map(|entry| &entry.payload) {
            self.check_overlap(leader, &log, index, after);
            self.forget_changed_members(leader, &log, after);
        }
        self.change = Some(ConfigurationChange {
            leader,
            term,
            index,
            before,
        });
    }

    /// Forgets the match indices of members that the change adds or removes. A leader starts anew
    /// with a server that joins again.
    fn forget_changed_members(&mut self, leader: NodeId, log: &Outline, after: &Configuration) {
        let before = self.configuration_of(log).members();
        let stays = |id: &NodeId| before.contains(id) && after.is_member(*id);
        self.server(leader).matched.retain(|id, _| stays(id));
    }

    /// Checks that each majority of the old configuration shares a server with each majority of the
    /// new one (§6, thesis §4.1).
    fn check_overlap(&mut self, leader: NodeId, log: &Outline, index: LogIndex, after: &Configuration) {
        let before = self.configuration_of(log);
        let shares_a_server = |one: &BTreeSet<NodeId>, other: &BTreeSet<NodeId>| {
            majority_of(one) + majority_of(other) > one.union(other).count()
        };
        let shares_with = |one: &BTreeSet<NodeId>| {
            let mut others = after.electorates();
            others.any(|other| shares_a_server(one, other))
        };
        if before.electorates().any(shares_with) {
            return;
        }
        let detail = format!(
            "{leader} changes the configuration at {index} from {before} to {after}, but their majorities need not overlap"
        );
        let violation = Violation::new(Property::ConfigurationSafety, leader, detail);
        self.report(violation.at(index));
    }

    /// Checks that a leader has committed the previous configuration and an entry of its own term
    /// before it changes the configuration (thesis §4.1). The step that made the change can also
    /// have committed them. That fact comes after the write, so the check waits for the next step.
    pub(in crate::check) fn check_last_change(&mut self, next: &Fact<'_>) {
        let leader = self.change.map(|change| change.leader);
        let is_same_step = match *next {
            Fact::Led { node, .. } | Fact::Committed { node, .. } => Some(node) == leader,
            _ => false,
        };
        if is_same_step {
            return;
        }
        let Some(ConfigurationChange {
            leader,
            term,
            index,
            before,
        }) = self.change.take()
        else {
            return;
        };
        let committed = self.committed.log();
        let is_own_term_committed = committed.last_position().term >= term;
        let lacking = match before.filter(|before| !committed.holds(*before)) {
            Some(open) => format!("the previous one at {} is not committed", open.index),
            None if is_own_term_committed => return,
            None => format!("no entry of its term {term} is committed"),
        };
        let detail = format!("{leader} changes the configuration at {index}, but {lacking}");
        let violation = Violation::new(Property::ConfigurationSafety, leader, detail);
        self.report(violation.at(index).in_term(term));
    }

    fn check_ballot(&mut self, node: NodeId, ballot: Ballot) {
        let server = self.server(node);
        let before = server.ballot;
        if ballot.term > before.term {
            server.leads = None;
        }
        if ballot.term < before.term {
            let detail = format!("{node}'s term decreased from {} to {}", before.term, ballot.term);
            let violation = Violation::new(Property::TermMonotonic, node, detail);
            self.report(violation.in_term(before.term).in_term(ballot.term));
        }
        if ballot.term == before.term
            && let Some(vote) = before.vote
            && ballot.vote != Some(vote)
        {
            let detail = match ballot.vote {
                Some(next) => voted_twice(node, vote, next, ballot.term),
                None => format!("{node} forgot its vote for {vote} in term {}", ballot.term),
            };
            let violation = Violation::new(Property::VoteUnique, node, detail);
            self.report(violation.and(vote).in_term(ballot.term));
        }
    }

    /// Checks that a server only discards entries that its snapshot covers.
    fn check_compaction(&mut self, node: NodeId, through: LogIndex) {
        let snapshot = self.server(node).snapshot;
        if through > snapshot {
            let detail =
                format!("{node} discarded its log up to {through}, but its snapshot ends at {snapshot}");
            let violation = Violation::new(Property::IndexOrder, node, detail);
            self.report(violation.at(through).at(snapshot));
        }
    }

    fn check_truncation(&mut self, node: NodeId, from: LogIndex) {
        let server = self.server(node);
        let (leads, commit) = (server.leads, server.commit);
        if let Some(term) = leads {
            let detail = format!("{node} deleted its entries from {from} on while it led term {term}");
            let violation = Violation::new(Property::LeaderAppendOnly, node, detail);
            self.report(violation.in_term(term).at(from));
        }
        if from <= commit {
            let detail = format!(
                "{node} deleted its entries from {from} on, although entries up to {commit} are committed"
            );
            let violation = Violation::new(Property::IndexOrder, node, detail);
            self.report(violation.at(from).at(commit));
        }
    }

    /// Checks that new entries follow the last one. A leader that writes elsewhere overwrites its
    /// log.
    fn check_append_position(&mut self, node: NodeId, append: &Entries) {
        let server = self.server(node);
        let (leads, last) = (server.leads, server.log.last_index());
        let first = append.first_index();
        if first == last.next() {
            return;
        }
        let property = if leads.is_some() {
            Property::LeaderAppendOnly
        } else {
            Property::IndexOrder
        };
        let detail = format!("{node} wrote an entry at {first}, but its log ended at {last}");
        self.report(Violation::new(property, node, detail).at(first).at(last));
    }

    fn check_terms(&mut self, node: NodeId, append: &Entries) {
        let server = self.server(node);
        let (last, current) = (server.log.last_position(), server.ballot.term);
        let mut before = last.term;
        for (index, entry) in append.iter() {
            if entry.term < before || entry.term > current {
                let detail = format!(
                    "{node} wrote entry {} in term {current}, after an entry of term {before}",
                    LogPosition::new(index, entry.term)
                );
                let violation = Violation::new(Property::TermMonotonic, node, detail);
                return self.report(violation.at(index).in_term(entry.term));
            }
            before = entry.term;
        }
    }

    /// Compares entries with all logs that ever existed (Log Matching).
    pub(super) fn record_log(&mut self, node: NodeId, before: LogPosition, entries: &Entries) {
        let mut previous = before;
        for (index, entry) in entries.iter() {
            let comparison = self.archive.add(previous, entry);
            previous = LogPosition::new(index, entry.term);
            if let Payload::Configuration(configuration) = &entry.payload {
                self.configurations.insert(previous, Arc::clone(configuration));
            }
            if comparison == EntryComparison::Different {
                return self.report_mismatch(node, previous);
            }
        }
    }

    fn report_mismatch(&mut self, node: NodeId, position: LogPosition) {
        let has_it = |id: NodeId| id != node && self.servers[&id].log.holds(position);
        let other = self.servers.keys().copied().find(|&id| has_it(id));
        let whose = other.map_or_else(|| "a log that is gone".to_owned(), |other| other.to_string());
        let detail = format!("{node} and {whose} have entry {position}, but not the same log up to it");
        let violation = Violation::new(Property::LogMatching, node, detail);
        let violation = other.into_iter().fold(violation, Violation::and);
        self.report(violation.at(position.index).in_term(position.term));
    }

    /// Records a vote, and compares it with the server's earlier votes in the same term.
    pub(super) fn note_vote(&mut self, node: NodeId, ballot: Ballot) {
        let Some(vote) = ballot.vote else {
            return;
        };
        let first = *self.votes.entry((ballot.term, node)).or_insert(vote);
        if first != vote {
            let term: Term = ballot.term;
            let detail = voted_twice(node, first, vote, term);
            let violation = Violation::new(Property::VoteUnique, node, detail);
            self.report(violation.and(vote).and(first).in_term(term));
        }
    }
}

fn voted_twice(node: NodeId, first: NodeId, second: NodeId, term: Term) -> String {
    let name = |vote: NodeId| {
        if vote == node {
            "itself".to_owned()
        } else {
            vote.to_string()
        }
    };
    format!(
        "{node} voted for {}, then for {}, in term {term}",
        name(first),
        name(second)
    )
}
