//! The check of each fact.

mod leaders;
mod logs;
mod messages;
mod snapshots;

use std::collections::BTreeSet;
use std::sync::Arc;

use raft_consensus::types::{
    Configuration, Entries, LogIndex, LogPosition, NodeId, Payload, Term, majority_of,
};

use super::Checker;
use super::archive::EntryComparison;
use super::beginning::CheckerStartPoint;
use super::fact::{Ballot, Base, Found};
use super::outline::Outline;
use super::server::ObservedServer;
use super::violation::{Property, Violation};

/// Starts and restarts.
impl Checker {
    /// Replaces the checker's copy of a server by the state that it has read from its disk. At a restart,
    /// checks that nothing durable was lost.
    #[cold]
    pub(super) fn on_started(&mut self, node: NodeId, ballot: Ballot, base: Base<'_>, log: &Entries) {
        let outline = self.log_covered_by_snapshot(base.position).followed_by(log);

        // At a restart, compare the recovered state with the state before.
        let mut highest_sent_term = Term::default();
        let mut acknowledged = LogPosition::GENESIS;
        let before_restart = self.servers.remove(&node);
        let is_new = before_restart.is_none();
        if let Some(before) = before_restart {
            highest_sent_term = before.highest_sent_term;
            acknowledged = before.acknowledged;
            self.check_recovered_ballot(node, &before, ballot);
            self.check_recovered_log(node, &before, &outline);
            self.check_recovered_acknowledgement(node, acknowledged, &outline);
        }

        self.check_terms_of_log(node, ballot, &outline);
        self.record_log_base(node, base);
        self.check_and_record_entries(node, base.position, log);

        let snapshot_index = base
            .snapshot
            .map(|snapshot| snapshot.last.index)
            .unwrap_or_default();
        let mut server = ObservedServer::from_disk(ballot, outline, highest_sent_term, snapshot_index);
        server.acknowledged = acknowledged;
        self.servers.insert(node, server);
        self.check_and_record_vote(node, ballot);

        if is_new {
            // The server was down when the cluster was saved. Its snapshot shows what was
            // committed, possibly under an earlier configuration.
            self.check_and_record_commit(node, snapshot_index, CommitSource::Loaded);
        }
    }

    /// Adds a server that was already running in a save. Its commit index is trusted.
    #[cold]
    pub(super) fn on_running_server_loaded(&mut self, found: &Found<'_>) {
        let server = ObservedServer::from_save(found, &self.log_covered_by_snapshot(found.base.position));
        self.check_terms_of_log(found.node, found.ballot, &server.log);
        self.record_log_base(found.node, found.base);
        self.check_and_record_entries(found.node, found.base.position, found.log);

        let durable_ballot = server.disk.ballot;
        self.servers.insert(found.node, server);
        if let Some(ballot) = durable_ballot {
            self.check_and_record_vote(found.node, ballot);
        }
        self.check_and_record_commit(found.node, found.commit, CommitSource::Loaded);
    }

    /// Checks that a restart has lost neither a term that was sent, nor a term or vote that was durable.
    fn check_recovered_ballot(&mut self, node: NodeId, before: &ObservedServer, recovered: Ballot) {
        if recovered.term < before.highest_sent_term {
            let detail = format!(
                "{node} restarted in term {}, but it had sent messages in term {}",
                recovered.term, before.highest_sent_term
            );
            let violation = Violation::new(Property::TermMonotonic, node, detail);
            self.report(
                violation
                    .with_term(recovered.term)
                    .with_term(before.highest_sent_term),
            );
        }

        let Some(on_disk) = before.disk.ballot else {
            return;
        };
        let is_term_lost = recovered.term < on_disk.term;
        let is_vote_lost =
            recovered.term == on_disk.term && on_disk.vote.is_some() && recovered.vote != on_disk.vote;
        if is_term_lost || is_vote_lost {
            let detail = format!(
                "{node} restarted with {}, but {} {}",
                describe_ballot(recovered),
                describe_ballot(on_disk),
                self.describe_durability(node)
            );
            let violation = Violation::new(Property::SyncedSurvives, node, detail);
            self.report(violation.with_term(recovered.term).with_term(on_disk.term));
        }
    }

    /// Returns the end of a message about lost data. For a program, it also says where to look for the
    /// bug.
    fn describe_durability(&self, node: NodeId) -> &'static str {
        if self.programs.contains(&node) {
            "was its state at its last `save`. Either `save` lacks it, or `start` does not restore it"
        } else {
            "was on its disk"
        }
    }

    /// Checks that a restart has lost no durable entry, except those that a pending write removes.
    fn check_recovered_log(&mut self, node: NodeId, before: &ObservedServer, recovered: &Outline) {
        let Some(required) = before.last_entry_safe_from_restart() else {
            return;
        };
        if required.index <= recovered.last_index() && recovered.may_contain(required) {
            return;
        }

        let missing = before.disk.log.first_missing_in(recovered, required.index);
        let missing = missing.unwrap_or(required);
        let detail = format!(
            "{node} restarted without entry {missing}, which {}",
            self.describe_durability(node)
        );
        let violation = Violation::new(Property::SyncedSurvives, node, detail);
        self.report(violation.with_index(missing.index).with_term(missing.term));
    }

    /// Checks that a restarted server still has all entries that it acknowledged.
    fn check_recovered_acknowledgement(
        &mut self,
        node: NodeId,
        acknowledged: LogPosition,
        recovered: &Outline,
    ) {
        if acknowledged.index <= recovered.last_index() && recovered.may_contain(acknowledged) {
            return;
        }
        let detail = format!("{node} restarted without entry {acknowledged}, which it had acknowledged");
        let violation = Violation::new(Property::AcknowledgedDurable, node, detail);
        self.report(
            violation
                .with_index(acknowledged.index)
                .with_term(acknowledged.term),
        );
    }

    /// Checks that the last entry's term does not exceed the server's term.
    fn check_terms_of_log(&mut self, node: NodeId, ballot: Ballot, log: &Outline) {
        let last = log.last_position();
        if last.term > ballot.term {
            let detail = format!("{node} has entry {last}, though its term is {}", ballot.term);
            let violation = Violation::new(Property::TermMonotonic, node, detail);
            self.report(violation.with_index(last.index).with_term(last.term));
        }
    }
}

/// Leaders.
impl Checker {
    /// Checks a new leader: it is the only one of its term, has a majority of votes, and has all
    /// committed entries.
    pub(super) fn on_became_leader(&mut self, node: NodeId, term: Term) {
        if self.server(node).leader_term == Some(term) {
            return;
        }
        let first_leader = *self.leaders.entry(term).or_insert(node);
        if first_leader != node {
            let detail = format!("{node} and {first_leader} were both elected leader of term {term}");
            let violation = Violation::new(Property::ElectionSafety, node, detail);
            self.report(violation.with_node(first_leader).with_term(term));
        }

        self.server(node).become_leader(term);
        if let CheckerStartPoint::AtSave(bounds) = &mut self.start_point {
            bounds.record_leader(term, self.servers[&node].log.last_index());
        }

        // A leader has voted for itself.
        let vote = Some(node);
        self.check_and_record_vote(node, Ballot { term, vote });
        self.check_elected_by_majority(node, term);
        self.check_leader_completeness(node, term);
        self.check_commits_before_replacements(node, term);
    }

    /// Checks that a new leader has the entries that were committed when a disk was replaced.
    ///
    /// A server with another disk can win an old term again, so no term excuses it. And after a save was
    /// loaded, the checker may know of these commits only through the replacement.
    fn check_commits_before_replacements(&mut self, node: NodeId, term: Term) {
        let replacements = self.replaced_disks.iter();
        let required = replacements.filter(|(id, last_commit)| **id == node || term > last_commit.term);
        if let Some(last_commit) = required.map(|(_, last_commit)| *last_commit).max() {
            self.check_leader_has_entry(node, term, last_commit);
        }
    }

    /// Checks that the leader of `term` has all entries that were committed in earlier terms.
    /// Entries that were committed in this term or later are not required, because the leader can
    /// be superseded.
    pub(super) fn check_leader_completeness(&mut self, node: NodeId, term: Term) {
        let through = self.committed.last_committed_before(term);
        if let Some(expected_term) = self.committed.log().term_at(through) {
            self.check_leader_has_entry(node, term, LogPosition::new(through, expected_term));
        }
    }

    /// Checks that a leader has a committed entry. By Log Matching, it then has all entries before it.
    fn check_leader_has_entry(&mut self, node: NodeId, term: Term, expected: LogPosition) {
        let log = &self.servers[&node].log;
        if log.may_contain(expected) {
            return;
        }

        let first_missing = self.committed.log().first_missing_in(log, expected.index);
        let missing = first_missing.unwrap_or(expected);
        let detail = format!("{node} leads term {term} without entry {missing}, which was committed");
        let violation = Violation::new(Property::LeaderCompleteness, node, detail);
        self.report(
            violation
                .with_term(term)
                .with_term(missing.term)
                .with_index(missing.index),
        );
    }
}

/// How the checker learned of a commitment. It decides whether the commitment is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CommitSource {
    /// It was made before the checker began, and is assumed to be correct.
    Loaded,
    /// It was made now, and is checked against the servers' disks.
    Observed,
}

/// Commitment and application.
impl Checker {
    pub(super) fn on_committed(&mut self, node: NodeId, through: LogIndex) {
        let server = self.server(node);
        let old_commit = std::mem::replace(&mut server.commit, through);
        if through < old_commit {
            let detail = format!("{node}'s commit index decreased from {old_commit} to {through}");
            let violation = Violation::new(Property::IndexOrder, node, detail);
            self.report(violation.with_index(old_commit).with_index(through));
        }
        if through > old_commit {
            self.check_and_record_commit(node, through, CommitSource::Observed);
        }
    }

    /// Checks a server's entries up to `through` against the committed ones, and adds the new ones to
    /// them.
    fn check_and_record_commit(&mut self, node: NodeId, through: LogIndex, source: CommitSource) {
        let last_index = self.servers[&node].log.last_index();
        if through > last_index {
            let detail =
                format!("{node} committed entries up to {through}, but its log ends at {last_index}");
            let violation = Violation::new(Property::IndexOrder, node, detail);
            self.report(violation.with_index(through).with_index(last_index));
        }

        let through = through.min(last_index);
        if let Some(violation) = self.find_conflicting_commit(node, &self.servers[&node].log, through) {
            self.report(violation);
        }

        if through <= self.committed.last_index() {
            return;
        }

        // This server is the first to commit these entries.
        let term = self.servers[&node].ballot.term;
        if source == CommitSource::Observed {
            self.check_commit_has_quorum(node, through);
        }
        self.committed.extend(&self.servers[&node].log, through, term);
        self.check_later_leaders_are_complete(term);
    }

    /// Checks that the entries which `node` commits up to `through` are on a majority of disks. That goes
    /// for its latest configuration, and for a joint one that it has just left.
    fn check_commit_has_quorum(&mut self, node: NodeId, through: LogIndex) {
        let log = &self.servers[&node].log;
        let joint = self.joint_configuration_left_in_this_step(node, log);
        let joint_violation =
            joint.and_then(|(joint, index)| self.find_missing_quorum(node, log, index, &joint));
        let latest_violation = self.find_missing_quorum(node, log, through, self.configuration_of(log));
        for violation in joint_violation.into_iter().chain(latest_violation) {
            self.report(violation);
        }
    }

    /// Checks that the leaders of terms after `term` have the entries that were just committed in it.
    /// Usually there is no such leader.
    fn check_later_leaders_are_complete(&mut self, term: Term) {
        let as_later_leader = |(id, server): (&NodeId, &ObservedServer)| {
            let leader_term = server.leader_term?;
            (leader_term > term).then_some((*id, leader_term))
        };
        let later_leaders: Vec<_> = self.servers.iter().filter_map(as_later_leader).collect();
        for (leader, leader_term) in later_leaders {
            self.check_leader_completeness(leader, leader_term);
        }
    }

    /// Returns a violation if a server commits other entries than those that were committed before.
    fn find_conflicting_commit(&self, node: NodeId, log: &Outline, through: LogIndex) -> Option<Violation> {
        let committed = self.committed.log();
        let shared = through.min(committed.last_index());
        if !committed.knows(shared) {
            return None;
        }

        // By Log Matching, the last shared entry stands for all entries before it.
        let last_shared = LogPosition::new(shared, committed.term_at(shared).unwrap_or_default());
        if log.may_contain(last_shared) {
            return None;
        }

        let expected = committed.first_missing_in(log, shared).unwrap_or(last_shared);
        let actual_term = log.term_at(expected.index).unwrap_or_default();
        let detail = format!(
            "{node} committed entry {} of term {actual_term}, but the entry of term {} was committed before",
            expected.index, expected.term
        );
        let violation = Violation::new(Property::StateMachineSafety, node, detail);
        Some(
            violation
                .with_index(expected.index)
                .with_term(actual_term)
                .with_term(expected.term),
        )
    }

    /// Returns a violation unless a majority of each voter set has the entry at `through` on disk.
    fn find_missing_quorum(
        &self,
        node: NodeId,
        log: &Outline,
        through: LogIndex,
        configuration: &Configuration,
    ) -> Option<Violation> {
        let term = log.term_at(through)?;
        let position = LogPosition::new(through, term);

        let has_copy = |id: &NodeId| self.may_have_on_disk(*id, position);
        let lacks_majority = |voters: &&BTreeSet<NodeId>| {
            voters.iter().filter(|id| has_copy(id)).count() < majority_of(voters)
        };
        let voters = configuration.electorates().find(lacks_majority)?;

        let (holders, without_copy): (Vec<NodeId>, Vec<NodeId>) = voters.iter().partition(|id| has_copy(id));
        let old_or_new = match &configuration.outgoing {
            None => "",
            Some(outgoing) if outgoing == voters => "old ",
            Some(_) => "new ",
        };
        let detail = format!(
            "{node} committed entry {position}, which only {} of {} {old_or_new}voters have on disk",
            holders.len(),
            voters.len()
        );
        let violation = Violation::new(Property::CommitOnDurableQuorum, node, detail);
        let violation = violation.with_index(through).with_term(position.term);
        // Also name the other voters that lack the entry.
        let violation = without_copy
            .into_iter()
            .filter(|&id| id != node)
            .fold(violation, Violation::with_node);
        Some(violation)
    }

    /// True if a server's disk has an entry. A server that the checker does not know is assumed to have it.
    fn may_have_on_disk(&self, node: NodeId, position: LogPosition) -> bool {
        self.servers.get(&node).is_none_or(|server| {
            position.index <= server.disk.log.last_index() && server.disk.log.may_contain(position)
        })
    }

    /// Returns the joint configuration that a leader has left in the current step, and its index.
    ///
    /// A leader leaves a joint configuration in the step that commits it, and the checker sees the write
    /// first. So the log already ends with the new configuration, but the joint one still needs both
    /// majorities.
    fn joint_configuration_left_in_this_step(
        &self,
        node: NodeId,
        log: &Outline,
    ) -> Option<(Configuration, LogIndex)> {
        let change = self.unchecked_change.filter(|change| change.leader == node)?;
        let previous_position = change.previous?;
        let previous = self.configurations.get(&previous_position)?;
        let has_left_joint = previous.is_joint() && !self.configuration_of(log).is_joint();
        has_left_joint.then(|| (Configuration::clone(previous), previous_position.index))
    }

    /// Returns a violation unless a majority has confirmed a leader for its reads (thesis §6.4).
    /// `appended` is a configuration that the leader has not written yet.
    pub(crate) fn check_read_confirmed_by_majority(
        &self,
        node: NodeId,
        confirmed_by: &BTreeSet<NodeId>,
        appended: Option<&Configuration>,
    ) -> Option<Violation> {
        let configuration = match appended {
            Some(configuration) => configuration,
            None => self.configuration_of(&self.servers.get(&node)?.log),
        };
        let lacks_majority =
            |voters: &BTreeSet<NodeId>| 2 * voters.intersection(confirmed_by).count() <= voters.len();
        configuration.electorates().any(lacks_majority).then(|| {
            let detail = format!("{node} confirmed a read without a majority of {configuration}");
            Violation::new(Property::ReadsSeeAcknowledged, node, detail)
        })
    }

    /// Sets the configuration of servers whose logs contain none.
    pub fn use_configuration(&mut self, configuration: &Arc<Configuration>) {
        self.genesis = Arc::clone(configuration);
    }

    /// Returns the configuration that a server with this log uses: the latest in the log.
    pub(super) fn configuration_of(&self, log: &Outline) -> &Configuration {
        let latest = self.latest_configuration_matching(log, |_| true);
        latest.map_or(&*self.genesis, |(_, configuration)| configuration)
    }

    /// Returns the latest configuration in a log among those whose position is eligible.
    pub(super) fn latest_configuration_matching(
        &self,
        log: &Outline,
        is_eligible: impl Fn(LogPosition) -> bool,
    ) -> Option<(LogPosition, &Configuration)> {
        let latest = self
            .configurations
            .iter()
            .filter(|(position, _)| is_eligible(**position) && log.may_contain(**position))
            .max_by_key(|(position, _)| position.index);
        latest.map(|(position, configuration)| (*position, &**configuration))
    }

    /// Checks that a server applies its entries in order, and applies the same entries that were
    /// committed.
    pub(super) fn on_applied(&mut self, node: NodeId, position: LogPosition, payload: &Payload) {
        self.check_and_record_apply_order(node, position.index);
        self.check_applied_entry_was_committed(node, position, payload);
    }

    /// Checks that `index` follows the server's last applied entry, and is not beyond its commit index.
    fn check_and_record_apply_order(&mut self, node: NodeId, index: LogIndex) {
        let server = self.server(node);
        let commit = server.commit;
        let expected = server.applied.next();
        server.applied = index;
        if index != expected || index > commit {
            let detail = format!(
                "{node} applied entry {index}, but the next one is {expected} and the commit index is {commit}"
            );
            let violation = Violation::new(Property::IndexOrder, node, detail);
            self.report(violation.with_index(index).with_index(commit));
        }
    }

    /// Checks that an applied entry has the term and the content of the committed one.
    fn check_applied_entry_was_committed(&mut self, node: NodeId, position: LogPosition, payload: &Payload) {
        let LogPosition { term, index } = position;
        let committed = self.committed.log();

        // The digest of an entry includes that of the previous one, which must therefore be known.
        let previous_index = index.previous();
        let previous = LogPosition::new(
            previous_index,
            committed.term_at(previous_index).unwrap_or_default(),
        );
        if !committed.knows(previous_index) {
            return;
        }

        let is_committed_entry = committed.term_at(index) == Some(term)
            && self.entry_digests.compare(previous, (term, payload)) == EntryComparison::Same;
        if !is_committed_entry {
            let detail = format!("{node} applied a different entry at {index} than the committed one");
            let violation = Violation::new(Property::StateMachineSafety, node, detail);
            self.report(violation.with_index(index).with_term(term));
        }
    }
}

fn describe_ballot(ballot: Ballot) -> String {
    match ballot.vote {
        Some(vote) => format!("term {} and its vote for {vote}", ballot.term),
        None => format!("term {} and no vote", ballot.term),
    }
}
