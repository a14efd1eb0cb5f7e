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
    pub(super) fn check_election(&mut self, node: NodeId, term: Term) {
        if !self.has_seen_election(node, term) {
            return;
        }
        // The leader wrote entries of its own term after the election, so they don't count.
        let log = &self.servers[&node].log;
        let latest = self.latest_configuration(log, |position| position.term < term);
        let configuration = latest.map_or(&*self.genesis, |(_, configuration)| configuration);
        let voted = |id: &&NodeId| self.votes.get(&(term, **id)) == Some(&node);
        let lacking = |electorate: &&BTreeSet<NodeId>| {
            electorate.iter().filter(voted).count() < majority_of(electorate)
        };
        let Some(electorate) = configuration.electorates().find(lacking) else {
            return;
        };
        let detail = format!(
            "{node} leads term {term} with {} of {} votes",
            electorate.iter().filter(voted).count(),
            electorate.len()
        );
        let violation = Violation::new(Property::ElectedByMajority, node, detail);
        self.report(violation.in_term(term));
    }

    pub(in crate::check) fn on_matched(&mut self, node: NodeId, follower: NodeId, through: LogIndex) {
        let Some(term) = self.server(node).leads else {
            return;
        };
        let before = self.server(node).matched.insert(follower, through);
        if let Some(before) = before.filter(|before| *before > through) {
            let detail =
                format!("{node} has match index {through} for {follower}, but it was {before} before");
            let violation = Violation::new(Property::MatchIsTrue, node, detail);
            self.report(violation.and(follower).at(through).at(before).in_term(term));
        }
        self.check_copy((node, term), follower, through);
        self.check_commit_is_current(node, term);
    }

    /// Checks that a follower's disk has the entries up to its match index. A follower in a later
    /// term is skipped, because that term's leader can have overwritten them.
    fn check_copy(&mut self, (node, term): (NodeId, Term), follower: NodeId, through: LogIndex) {
        let own = self.servers[&node].log.term_at(through);
        let has_it = |server: &ObservedServer, own: Term| {
            let disk = &server.disk.log;
            !server.knows_disk(through)
                || (through <= disk.last_index() && disk.holds(LogPosition::new(through, own)))
        };
        let is_true = match (self.servers.get(&follower), own) {
            (Some(server), Some(own)) => server.ballot.term > term || has_it(server, own),
            (None, _) | (_, None) => true,
        };
        if !is_true {
            let detail = format!(
                "{node} has match index {through} for {follower}, but {follower}'s disk lacks that entry"
            );
            let violation = Violation::new(Property::MatchIsTrue, node, detail);
            self.report(violation.and(follower).at(through).in_term(term));
        }
    }

    /// Checks that a leader sends no entries up to a follower's match index.
    pub(super) fn check_sent_from(&mut self, node: NodeId, to: NodeId, term: Term, previous: LogIndex) {
        let server = self.server(node);
        let known = server.matched.get(&to).copied().unwrap_or_default();
        if server.leads == Some(term) && previous < known {
            let detail = format!(
                "{node} sends {to} the entries after {previous}, although its match index is {known}"
            );
            let violation = Violation::new(Property::MatchIsTrue, node, detail);
            self.report(violation.and(to).at(previous).at(known).in_term(term));
        }
    }

    /// Checks that a leader commits as soon as it can. Its commitments must be reported before.
    fn check_commit_is_current(&mut self, node: NodeId, term: Term) {
        let server = &self.servers[&node];
        let commit = server.commit;
        let is_past = |through: LogIndex| through > commit;
        // Usually no copy is after the commit index.
        if !is_past(server.disk.log.last_index()) && !server.matched.values().any(|through| is_past(*through))
        {
            return;
        }
        let configuration = self.configuration_of(&server.log);
        let has = |id: &NodeId| {
            if *id == node {
                server.disk.log.last_index()
            } else {
                server.matched.get(id).copied().unwrap_or_default()
            }
        };
        let through = |electorate: &BTreeSet<NodeId>| {
            let mut copies: SmallVec<[LogIndex; 9]> = electorate.iter().map(has).collect();
            copies.sort_unstable_by_key(|index| std::cmp::Reverse(*index));
            let last = majority_of(electorate) - 1;
            copies.get(last).copied().unwrap_or_default()
        };
        let Some(could) = configuration.electorates().map(through).min() else {
            return;
        };
        if is_past(could) && server.log.term_at(could) == Some(term) {
            let detail = format!(
                "{node} leads term {term} and has committed entries up to {commit}, although it knows that {could} is on a majority of disks"
            );
            let violation = Violation::new(Property::CommitsWhatItCan, node, detail);
            self.report(violation.at(could).at(commit).in_term(term));
        }
    }
}
