//! Checks of messages: the data that must be durable before a server sends them.

use raft_consensus::types::{
    AppendEntriesResponse, Envelope, LogIndex, LogPosition, Message, NodeId, RequestVoteResponse, Term,
};

use crate::check::Checker;
use crate::check::fact::Ballot;
use crate::check::violation::{Property, Violation};

impl Checker {
    pub(in crate::check) fn on_sent(&mut self, envelope: &Envelope) {
        let Envelope { from, to, term, .. } = *envelope;
        self.check_sent_term(from, term);
        match &envelope.message {
            Message::RequestVote(_) => self.check_sent_vote(from, from, term),
            Message::RequestVoteResponse(RequestVoteResponse::Granted) => {
                self.check_sent_vote(from, to, term);
            }
            Message::AppendEntries(request) => {
                self.check_sent_append(from, term);
                self.check_sent_from(from, to, term, request.previous.index);
            }
            Message::InstallSnapshot(_) => self.check_sent_append(from, term),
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
        let (started_in_term, highest_sent_term) = (server.started_in_term, server.highest_sent_term);
        let on_disk = server.disk.ballot;
        server.highest_sent_term = highest_sent_term.max(term);
        if term < started_in_term {
            let detail =
                format!("{node} sent a message in term {term}, but it had started in term {started_in_term}");
            let violation = Violation::new(Property::TermMonotonic, node, detail);
            self.report(violation.in_term(term).in_term(started_in_term));
        }
        if let Some(on_disk) = on_disk
            && term > on_disk.term
        {
            let detail = format!(
                "{node} sent a message in term {term}, but its disk still has term {}",
                on_disk.term
            );
            let violation = Violation::new(Property::DurableBeforeSent, node, detail);
            self.report(violation.in_term(term).in_term(on_disk.term));
        }
    }

    fn check_sent_vote(&mut self, voter: NodeId, candidate: NodeId, term: Term) {
        let vote = Some(candidate);
        self.note_vote(voter, Ballot { term, vote });
        let on_disk = self.server(voter).disk.ballot;
        if let Some(on_disk) = on_disk
            && on_disk.term == term
            && on_disk.vote != vote
        {
            let detail = format!("{voter} sent its vote for {candidate} in term {term} before saving it");
            let violation = Violation::new(Property::DurableBeforeSent, voter, detail);
            self.report(violation.and(candidate).in_term(term));
        }
    }

    fn check_sent_append(&mut self, node: NodeId, term: Term) {
        if let Some(&leader) = self.leaders.get(&term)
            && leader != node
        {
            let detail =
                format!("{node} sent entries as the leader of term {term}, but {leader} leads this term");
            let violation = Violation::new(Property::ElectionSafety, node, detail);
            self.report(violation.and(leader).in_term(term));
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
        if disk.ballot.is_none_or(|ballot| ballot.term != term) || !server.knows_disk(through) {
            return;
        }
        let blame = |detail| {
            let violation = Violation::new(Property::AcknowledgedDurable, node, detail);
            violation.and(leader).in_term(term).at(through)
        };
        let Some(own) = disk.log.term_at(through) else {
            let last = disk.log.last_index();
            let detail = format!(
                "{node} acknowledged entries up to {through}, but has entries only up to {last} on disk"
            );
            return self.report(blame(detail));
        };
        let theirs = self
            .servers
            .get(&leader)
            .filter(|server| server.leads == Some(term));
        if let Some(theirs) = theirs
            && !theirs.log.holds(LogPosition::new(through, own))
        {
            let detail = format!(
                "{node} acknowledged entries up to {through}, but they differ from those of {leader}"
            );
            self.report(blame(detail));
        }
    }
}
