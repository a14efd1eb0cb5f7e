//! Checks of messages: the data that must be durable before a server sends them.

use raft_consensus::types::{
    AppendEntriesResponse, Envelope, LogIndex, LogPosition, Message, NodeId, RequestVoteResponse, Term,
};

use crate::check::Checker;
use crate::check::fact::Ballot;
use crate::check::violation::{Property, Violation};

impl Checker {
    /// Checks that the sender's state allows this message.
    pub(in crate::check) fn on_sent(&mut self, envelope: &Envelope) {
        let Envelope { from, to, term, .. } = *envelope;
        self.check_sent_term(from, term);
        match &envelope.message {
            // A request for votes implies the candidate's vote for itself.
            Message::RequestVote(_) => self.check_sent_vote(from, from, term),
            Message::RequestVoteResponse(RequestVoteResponse::Granted) => {
                self.check_sent_vote(from, to, term);
            }
            Message::AppendEntries(request) => {
                self.check_sender_is_only_leader(from, term);
                self.check_matched_entries_not_resent(from, to, term, request.previous.index);
            }
            Message::InstallSnapshot(_) => self.check_sender_is_only_leader(from, term),
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
                self.check_acknowledgement(from, to, term, *through);
            }
            _ => {}
        }
    }

    /// Checks that a term is durable before it is sent, and that no term decreases after a restart.
    /// A delayed message of an earlier term is allowed.
    fn check_sent_term(&mut self, node: NodeId, term: Term) {
        let server = self.server(node);
        let started_in_term = server.started_in_term;
        let on_disk = server.disk.ballot;
        server.highest_sent_term = server.highest_sent_term.max(term);

        if term < started_in_term {
            let detail =
                format!("{node} sent a message in term {term}, but it had started in term {started_in_term}");
            let violation = Violation::new(Property::TermMonotonic, node, detail);
            self.report(violation.with_term(term).with_term(started_in_term));
        }

        if let Some(on_disk) = on_disk
            && term > on_disk.term
        {
            let detail = format!(
                "{node} sent a message in term {term}, but its disk still has term {}",
                on_disk.term
            );
            let violation = Violation::new(Property::DurableBeforeSent, node, detail);
            self.report(violation.with_term(term).with_term(on_disk.term));
        }
    }

    /// Checks that a vote is durable before it is sent, and is the only one of the voter in its term.
    fn check_sent_vote(&mut self, voter: NodeId, candidate: NodeId, term: Term) {
        let vote = Some(candidate);
        self.check_and_record_vote(voter, Ballot { term, vote });
        let on_disk = self.server(voter).disk.ballot;
        if let Some(on_disk) = on_disk
            && on_disk.term == term
            && on_disk.vote != vote
        {
            let detail = format!("{voter} sent its vote for {candidate} in term {term} before saving it");
            let violation = Violation::new(Property::DurableBeforeSent, voter, detail);
            self.report(violation.with_node(candidate).with_term(term));
        }
    }

    /// Checks that no other server leads the term in which `node` sends entries or a snapshot.
    fn check_sender_is_only_leader(&mut self, node: NodeId, term: Term) {
        if let Some(&leader) = self.leaders.get(&term)
            && leader != node
        {
            let detail =
                format!("{node} sent entries as the leader of term {term}, but {leader} leads this term");
            let violation = Violation::new(Property::ElectionSafety, node, detail);
            self.report(violation.with_node(leader).with_term(term));
        }
    }

    /// Checks that a server has the leader's entries on disk when it acknowledges them. A server in
    /// a later term is skipped, because that term's leader can have overwritten them. A late
    /// acknowledgement does no harm.
    fn check_acknowledgement(&mut self, node: NodeId, leader: NodeId, term: Term, through: LogIndex) {
        let server = self.server(node);
        if server.ballot.term == term {
            server.acknowledge(through);
        }

        let disk = &server.disk;
        let is_disk_in_term = disk.ballot.is_some_and(|ballot| ballot.term == term);
        if !is_disk_in_term || !server.knows_disk(through) {
            return;
        }

        let to_violation = |detail| {
            let violation = Violation::new(Property::AcknowledgedDurable, node, detail);
            violation.with_node(leader).with_term(term).with_index(through)
        };
        let Some(entry_term) = disk.log.term_at(through) else {
            let last = disk.log.last_index();
            let detail = format!(
                "{node} acknowledged entries up to {through}, but has entries only up to {last} on disk"
            );
            return self.report(to_violation(detail));
        };

        // The leader's log is a valid reference only while it still leads this term.
        let current_leader = self
            .servers
            .get(&leader)
            .filter(|server| server.leader_term == Some(term));
        if let Some(current_leader) = current_leader
            && !current_leader
                .log
                .may_contain(LogPosition::new(through, entry_term))
        {
            let detail = format!(
                "{node} acknowledged entries up to {through}, but they differ from those of {leader}"
            );
            self.report(to_violation(detail));
        }
    }
}
