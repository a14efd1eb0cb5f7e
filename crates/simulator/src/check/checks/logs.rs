//! Checks of writes: allowed changes of the term, the vote and the log.

use std::collections::BTreeSet;
use std::sync::Arc;

use raft_consensus::types::{
    Configuration, Entries, Entry, LogIndex, LogPosition, NodeId, Payload, Term, WriteSequence, majority_of,
};

use crate::check::archive::EntryComparison;
use crate::check::fact::{Ballot, Fact, Kept};
use crate::check::outline::Outline;
use crate::check::server::{Compaction, DestructiveWriteParts};
use crate::check::violation::{Property, Violation};
use crate::check::{Checker, ConfigurationChange};

impl Checker {
    /// Checks the new entries of a write, and applies the write to the checker's copy of the server.
    pub(in crate::check) fn check_and_record_appended_entries(
        &mut self,
        node: NodeId,
        sequence: WriteSequence,
        removals: DestructiveWriteParts,
        append: &Entries,
    ) {
        self.server(node).begin_write(sequence, removals);

        // Here the server's log has lost what the write removes, but lacks the new entries.
        if !append.is_empty() {
            self.check_append_position(node, append);
            self.check_appended_terms(node, append);
            self.check_and_record_configuration_change(node, append);

            let previous_index = append.first_index().previous();
            let previous_term = self.server(node).log.term_at(previous_index);
            self.check_and_record_entries(
                node,
                LogPosition::new(previous_index, previous_term.unwrap_or_default()),
                append,
            );
        }
        self.server(node).append_to_write(append);
    }

    /// Checks and returns what a write removes or replaces.
    /// [`check_and_record_appended_entries`](Self::check_and_record_appended_entries) checks its
    /// new entries.
    pub(in crate::check) fn check_write_removals(
        &mut self,
        node: NodeId,
        ballot: Option<Ballot>,
        snapshot: Option<Kept<'_>>,
        compact: Option<LogPosition>,
        truncate: Option<LogIndex>,
    ) -> DestructiveWriteParts {
        if let Some(ballot) = ballot {
            self.check_ballot_change(node, ballot);
        }
        if let Some(new_snapshot) = snapshot {
            self.check_and_record_snapshot(node, new_snapshot);
        }
        if let Some(from) = truncate {
            self.check_truncation(node, from);
        }
        if let Some(base) = compact {
            self.check_compaction(node, base.index);
        }

        DestructiveWriteParts {
            ballot,
            compact: compact.map(|base| {
                let covered_log = self.log_covered_by_snapshot(base);
                Box::new(Compaction { base, covered_log })
            }),
            truncate,
        }
    }

    /// If a leader appends a configuration, checks it, and records it for `check_change_preconditions`.
    fn check_and_record_configuration_change(&mut self, leader: NodeId, append: &Entries) {
        let Some(term) = self.server(leader).leader_term else {
            return;
        };
        let is_change = |entry: &Entry| matches!(entry.payload, Payload::Configuration(_));
        let Some((index, _)) = append.iter().find(|(_, entry)| is_change(entry)) else {
            return;
        };

        let log = self.server(leader).log.clone();
        let previous = self
            .latest_configuration_matching(&log, |_| true)
            .map(|(position, _)| position);
        if let Some(Payload::Configuration(new_configuration)) =
            append.entry(index).map(|entry| &entry.payload)
        {
            self.check_majorities_overlap(leader, &log, index, new_configuration);
            self.forget_changed_members(leader, &log, new_configuration);
        }

        self.unchecked_change = Some(ConfigurationChange {
            leader,
            term,
            index,
            previous,
        });
    }

    /// Forgets the match indices of members that the change adds or removes. If a server joins again,
    /// the leader starts over with its match index.
    fn forget_changed_members(&mut self, leader: NodeId, log: &Outline, new_configuration: &Configuration) {
        let old_members = self.configuration_of(log).members();
        let stays_member = |id: &NodeId| old_members.contains(id) && new_configuration.is_member(*id);
        self.server(leader).match_indices.retain(|id, _| stays_member(id));
    }

    /// Checks that each majority of the old configuration shares a server with each majority of the
    /// new one (§6, thesis §4.1).
    fn check_majorities_overlap(
        &mut self,
        leader: NodeId,
        log: &Outline,
        index: LogIndex,
        new_configuration: &Configuration,
    ) {
        let old_configuration = self.configuration_of(log);
        // Two majorities must share a server if together they need more servers than there are.
        let majorities_overlap = |old: &BTreeSet<NodeId>, new: &BTreeSet<NodeId>| {
            majority_of(old) + majority_of(new) > old.union(new).count()
        };
        // A joint configuration needs a majority of both its voter sets, so one overlapping pair is enough.
        let has_overlap = old_configuration.electorates().any(|old| {
            new_configuration
                .electorates()
                .any(|new| majorities_overlap(old, new))
        });
        if has_overlap {
            return;
        }

        let detail = format!(
            "{leader} changes the configuration at {index} from {old_configuration} to {new_configuration}, but their majorities need not overlap"
        );
        let violation = Violation::new(Property::ConfigurationSafety, leader, detail);
        self.report(violation.with_index(index));
    }

    /// Checks that a leader has committed the previous configuration and an entry of its own term before
    /// it changes the configuration (thesis §4.1).
    ///
    /// The step that made the change can also have committed them. That fact comes after the write, so
    /// the check waits until `next_fact` belongs to another step.
    pub(in crate::check) fn check_change_preconditions(&mut self, next_fact: &Fact<'_>) {
        let leader = self.unchecked_change.map(|change| change.leader);
        let is_same_step = match *next_fact {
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
            previous,
        }) = self.unchecked_change.take()
        else {
            return;
        };

        let committed = self.committed.log();
        let is_own_term_committed = committed.last_position().term >= term;
        let unmet_condition = if let Some(previous) = previous
            && !committed.may_contain(previous)
        {
            format!("the previous one at {} is not committed", previous.index)
        } else if !is_own_term_committed {
            format!("no entry of its term {term} is committed")
        } else {
            return;
        };
        let detail = format!("{leader} changes the configuration at {index}, but {unmet_condition}");
        let violation = Violation::new(Property::ConfigurationSafety, leader, detail);
        self.report(violation.with_index(index).with_term(term));
    }

    /// Checks that the term does not decrease, and that a vote does not change within a term. A higher
    /// term ends the leadership.
    fn check_ballot_change(&mut self, node: NodeId, ballot: Ballot) {
        let server = self.server(node);
        let old_ballot = server.ballot;
        if ballot.term > old_ballot.term {
            server.leader_term = None;
        }

        if ballot.term < old_ballot.term {
            let detail = format!(
                "{node}'s term decreased from {} to {}",
                old_ballot.term, ballot.term
            );
            let violation = Violation::new(Property::TermMonotonic, node, detail);
            self.report(violation.with_term(old_ballot.term).with_term(ballot.term));
        }

        if ballot.term == old_ballot.term
            && let Some(vote) = old_ballot.vote
            && ballot.vote != Some(vote)
        {
            let detail = match ballot.vote {
                Some(new_vote) => describe_double_vote(node, vote, new_vote, ballot.term),
                None => format!("{node} forgot its vote for {vote} in term {}", ballot.term),
            };
            let violation = Violation::new(Property::VoteUnique, node, detail);
            self.report(violation.with_node(vote).with_term(ballot.term));
        }
    }

    /// Checks that a server only discards entries that its snapshot covers.
    fn check_compaction(&mut self, node: NodeId, through: LogIndex) {
        let snapshot_index = self.server(node).snapshot;
        if through > snapshot_index {
            let detail = format!(
                "{node} discarded its log up to {through}, but its snapshot ends at {snapshot_index}"
            );
            let violation = Violation::new(Property::IndexOrder, node, detail);
            self.report(violation.with_index(through).with_index(snapshot_index));
        }
    }

    /// Checks that a leader deletes no entries, and that no server deletes committed ones.
    fn check_truncation(&mut self, node: NodeId, from: LogIndex) {
        let server = self.server(node);
        let leader_term = server.leader_term;
        let commit = server.commit;
        if let Some(term) = leader_term {
            let detail = format!("{node} deleted its entries from {from} on while it led term {term}");
            let violation = Violation::new(Property::LeaderAppendOnly, node, detail);
            self.report(violation.with_term(term).with_index(from));
        }

        if from <= commit {
            let detail = format!(
                "{node} deleted its entries from {from} on, although entries up to {commit} are committed"
            );
            let violation = Violation::new(Property::IndexOrder, node, detail);
            self.report(violation.with_index(from).with_index(commit));
        }
    }

    /// Checks that new entries follow the last one. A leader that writes elsewhere overwrites its
    /// log.
    fn check_append_position(&mut self, node: NodeId, append: &Entries) {
        let server = self.server(node);
        let is_leader = server.leader_term.is_some();
        let last = server.log.last_index();
        let first = append.first_index();
        if first == last.next() {
            return;
        }

        let property = if is_leader {
            Property::LeaderAppendOnly
        } else {
            Property::IndexOrder
        };
        let detail = format!("{node} wrote an entry at {first}, but its log ended at {last}");
        self.report(
            Violation::new(property, node, detail)
                .with_index(first)
                .with_index(last),
        );
    }

    /// Checks that the terms of new entries never decrease, and don't exceed the server's term.
    fn check_appended_terms(&mut self, node: NodeId, append: &Entries) {
        let server = self.server(node);
        let current_term = server.ballot.term;
        let mut previous_term = server.log.last_position().term;
        for (index, entry) in append.iter() {
            if entry.term < previous_term || entry.term > current_term {
                let detail = format!(
                    "{node} wrote entry {} in term {current_term}, after an entry of term {previous_term}",
                    LogPosition::new(index, entry.term)
                );
                let violation = Violation::new(Property::TermMonotonic, node, detail);
                return self.report(violation.with_index(index).with_term(entry.term));
            }
            previous_term = entry.term;
        }
    }

    /// Compares the entries after `base` with all logs that ever existed (Log Matching), and records the
    /// configurations among them.
    pub(super) fn check_and_record_entries(&mut self, node: NodeId, base: LogPosition, entries: &Entries) {
        let mut previous = base;
        for (index, entry) in entries.iter() {
            let comparison = self.entry_digests.insert_or_compare(previous, entry);
            let position = LogPosition::new(index, entry.term);
            if let Payload::Configuration(configuration) = &entry.payload {
                self.configurations.insert(position, Arc::clone(configuration));
            }
            if comparison == EntryComparison::Different {
                return self.report_log_mismatch(node, position);
            }
            previous = position;
        }
    }

    /// Reports that `node` has another log up to `position` than an earlier holder of that entry. Names a
    /// server that still holds it, if there is one.
    fn report_log_mismatch(&mut self, node: NodeId, position: LogPosition) {
        let is_other_holder = |id: NodeId| id != node && self.servers[&id].log.may_contain(position);
        let holder = self.servers.keys().copied().find(|&id| is_other_holder(id));
        let holder_name = holder.map_or_else(|| "a log that is gone".to_owned(), |holder| holder.to_string());
        let detail = format!("{node} and {holder_name} have entry {position}, but not the same log up to it");
        let mut violation = Violation::new(Property::LogMatching, node, detail);
        if let Some(holder) = holder {
            violation = violation.with_node(holder);
        }
        self.report(violation.with_index(position.index).with_term(position.term));
    }

    /// Records a vote, and compares it with the server's earlier votes in the same term.
    pub(super) fn check_and_record_vote(&mut self, node: NodeId, ballot: Ballot) {
        let Some(vote) = ballot.vote else {
            return;
        };
        let first_vote = *self.votes.entry((ballot.term, node)).or_insert(vote);
        if first_vote != vote {
            let term = ballot.term;
            let detail = describe_double_vote(node, first_vote, vote, term);
            let violation = Violation::new(Property::VoteUnique, node, detail);
            self.report(violation.with_node(vote).with_node(first_vote).with_term(term));
        }
    }
}

fn describe_double_vote(node: NodeId, first: NodeId, second: NodeId, term: Term) -> String {
    let candidate_name = |vote: NodeId| {
        if vote == node {
            "itself".to_owned()
        } else {
            vote.to_string()
        }
    };
    format!(
        "{node} voted for {}, then for {}, in term {term}",
        candidate_name(first),
        candidate_name(second)
    )
}
