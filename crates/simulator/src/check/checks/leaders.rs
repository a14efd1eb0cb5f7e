//! Checks of leaders: their votes, match indices and commitments.

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, LogPosition, NodeId, Term, majority_of};
use smallvec::SmallVec;

use crate::check::Checker;
use crate::check::server::ObservedServer;
use crate::check::violation::{Property, Violation};

impl Checker {
    /// Checks that a leader has votes from a majority, or from both majorities of a joint
    /// configuration. This is skipped if votes could have been sent before the checker began.
    pub(super) fn check_elected_by_majority(&mut self, node: NodeId, term: Term) {
        if !self.has_seen_election(node, term) {
            return;
        }

        // The leader wrote entries of its own term after the election, so they don't count.
        let log = &self.servers[&node].log;
        let latest = self.latest_configuration_matching(log, |position| position.term < term);
        let configuration = latest.map_or(&*self.genesis, |(_, configuration)| configuration);

        let has_voted_for_node = |id: &&NodeId| self.votes.get(&(term, **id)) == Some(&node);
        let lacks_majority = |voters: &&BTreeSet<NodeId>| {
            voters.iter().filter(has_voted_for_node).count() < majority_of(voters)
        };
        let Some(voters) = configuration.electorates().find(lacks_majority) else {
            return;
        };

        let detail = format!(
            "{node} leads term {term} with {} of {} votes",
            voters.iter().filter(has_voted_for_node).count(),
            voters.len()
        );
        let violation = Violation::new(Property::ElectedByMajority, node, detail);
        self.report(violation.with_term(term));
    }

    /// Checks a new match index: it does not decrease, the follower has the entries, and the leader
    /// commits what it can.
    pub(in crate::check) fn on_match_index_updated(
        &mut self,
        node: NodeId,
        follower: NodeId,
        through: LogIndex,
    ) {
        let Some(term) = self.server(node).leader_term else {
            return;
        };

        let replaced = self.server(node).match_indices.insert(follower, through);
        if let Some(old_match) = replaced
            && old_match > through
        {
            let detail =
                format!("{node} has match index {through} for {follower}, but it was {old_match} before");
            let violation = Violation::new(Property::MatchIsTrue, node, detail);
            self.report(
                violation
                    .with_node(follower)
                    .with_index(through)
                    .with_index(old_match)
                    .with_term(term),
            );
        }

        self.check_follower_has_match(node, term, follower, through);
        self.check_leader_commits_promptly(node, term);
    }

    /// Checks that a follower's disk has the entries up to its match index. A follower in a later
    /// term is skipped, because that term's leader can have overwritten them.
    fn check_follower_has_match(&mut self, node: NodeId, term: Term, follower: NodeId, through: LogIndex) {
        let Some(entry_term) = self.servers[&node].log.term_at(through) else {
            return;
        };
        let Some(server) = self.servers.get(&follower) else {
            return;
        };
        if server.ballot.term > term || !server.knows_disk(through) {
            return;
        }

        let disk = &server.disk.log;
        let has_entry =
            through <= disk.last_index() && disk.may_contain(LogPosition::new(through, entry_term));
        if !has_entry {
            let detail = format!(
                "{node} has match index {through} for {follower}, but {follower}'s disk lacks that entry"
            );
            let violation = Violation::new(Property::MatchIsTrue, node, detail);
            self.report(violation.with_node(follower).with_index(through).with_term(term));
        }
    }

    /// Checks that a leader sends no entries up to a follower's match index.
    pub(super) fn check_matched_entries_not_resent(
        &mut self,
        node: NodeId,
        to: NodeId,
        term: Term,
        previous: LogIndex,
    ) {
        let server = self.server(node);
        let match_index = server.match_indices.get(&to).copied().unwrap_or_default();
        if server.leader_term == Some(term) && previous < match_index {
            let detail = format!(
                "{node} sends {to} the entries after {previous}, although its match index is {match_index}"
            );
            let violation = Violation::new(Property::MatchIsTrue, node, detail);
            self.report(
                violation
                    .with_node(to)
                    .with_index(previous)
                    .with_index(match_index)
                    .with_term(term),
            );
        }
    }

    /// Checks that a leader commits as soon as it can. The caller must report the leader's commitment
    /// before the match index that caused it.
    fn check_leader_commits_promptly(&mut self, node: NodeId, term: Term) {
        let server = &self.servers[&node];
        let commit = server.commit;
        let is_uncommitted = |through: LogIndex| through > commit;

        // Usually no copy is after the commit index.
        let has_uncommitted_copy = is_uncommitted(server.disk.log.last_index())
            || server
                .match_indices
                .values()
                .any(|through| is_uncommitted(*through));
        if !has_uncommitted_copy {
            return;
        }

        // A joint configuration needs a majority of both its voter sets.
        let configuration = self.configuration_of(&server.log);
        let majority_index = |voters: &BTreeSet<NodeId>| last_index_on_majority(node, server, voters);
        let Some(committable) = configuration.electorates().map(majority_index).min() else {
            return;
        };

        // A leader commits only entries of its own term by counting copies (§5.4.2).
        if is_uncommitted(committable) && server.log.term_at(committable) == Some(term) {
            let detail = format!(
                "{node} leads term {term} and has committed entries up to {commit}, although it knows that {committable} is on a majority of disks"
            );
            let violation = Violation::new(Property::CommitsWhatItCan, node, detail);
            self.report(
                violation
                    .with_index(committable)
                    .with_index(commit)
                    .with_term(term),
            );
        }
    }
}

/// Returns the highest index that a leader knows to be on the disks of a majority of `voters`.
fn last_index_on_majority(leader_id: NodeId, leader: &ObservedServer, voters: &BTreeSet<NodeId>) -> LogIndex {
    let last_copy_on = |id: &NodeId| {
        if *id == leader_id {
            leader.disk.log.last_index()
        } else {
            leader.match_indices.get(id).copied().unwrap_or_default()
        }
    };
    let mut copies: SmallVec<[LogIndex; 9]> = voters.iter().map(last_copy_on).collect();

    // In descending order, the nth index is on at least n disks.
    copies.sort_unstable_by_key(|index| std::cmp::Reverse(*index));
    copies.get(majority_of(voters) - 1).copied().unwrap_or_default()
}
