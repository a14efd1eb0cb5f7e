//! A voter that has lost its folder, and begins again under its old ID.
//!
//! It has forgotten its votes and its entries, so it could elect a leader that lacks committed ones. By
//! itself, it can't tell that from being a late founder. But the others can:
//!
//! 1. A message leaves a server only when its term and the number of its cluster are durable. So a voter that
//!    has sent both is never [blank](is_blank) again. Each server [stores](super::addresses) these voters.
//! 2. It drops a blank message from such a voter, and answers with a [notice].
//! 3. A server that gets a notice stops, if it is blank. So a stray one can't stop a healthy server.
//!    It stores an [alarm](super::alarm) first, because no peer may be there to object to its next start.
//! 4. A leader's first message would end that state. So a blank server [asks](LostFolderInquiry) before it takes one.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::durable::Inbound;
use raft_consensus::types::{
    ClusterId, Configuration, Envelope, Gossip, LocalTime, LogIndex, Message, NodeId, Route, RouteNews, Term,
};

use crate::identity::alarm::DataLossAlarm;
use crate::node::Routes;

/// The longest wait for peers that do not answer. A link needs less to connect again.
const PATIENCE_MAX: Duration = Duration::from_secs(1);

/// Further messages are lost, which Raft tolerates. A leader sends little to a server that does not answer.
const HELD_MAX: usize = 4096;

#[derive(Debug, thiserror::Error)]
#[error("{}", self.alarm().explain(self.own))]
pub(crate) struct LostFolderEvidence {
    pub(crate) own: NodeId,
    pub(crate) witness: NodeId,
}

impl LostFolderEvidence {
    pub(crate) fn alarm(&self) -> DataLossAlarm {
        DataLossAlarm::LostFolder {
            witness: self.witness,
        }
    }
}

/// True if a server with this term and this number has never taken part in `cluster`, but could.
pub(crate) fn is_blank(term: Term, number: ClusterId, cluster: ClusterId) -> bool {
    if number == cluster {
        term == Term::default()
    } else {
        number == ClusterId::default()
    }
}

/// Tells a server that it has taken part before. This is a route to itself without an address, so that every
/// transport carries it, and earlier releases ignore it.
pub(crate) fn notice(to: NodeId) -> Gossip {
    Gossip::Reply(vec![RouteNews {
        node: to,
        route: Route::default(),
        age: Duration::ZERO,
    }])
}

pub(crate) fn is_notice(envelope: &Envelope) -> bool {
    matches!(&envelope.message, Message::Gossip(gossip) if *gossip == notice(envelope.to))
}

/// The questions of a server without a term. It gossips, and an ordinary reply means that it is unknown.
pub(crate) struct LostFolderInquiry {
    unanswered: BTreeSet<NodeId>,
    patience: Duration,
    next_question: LocalTime,
    held: Vec<(ClusterId, Inbound<Envelope>)>,
    /// When the first message was held.
    waiting_since: Option<LocalTime>,
}

impl LostFolderInquiry {
    pub(crate) fn new(routes: &Routes, members: &Configuration, election_timeout: Duration) -> Self {
        // A server that joins knows no members yet.
        let may_know = |id: &&NodeId| members.voters.is_empty() || members.is_member(**id);
        Self {
            unanswered: routes.known().keys().filter(may_know).copied().collect(),
            patience: election_timeout.min(PATIENCE_MAX),
            // The other founders may still be starting. But two blank ones must ask before they elect each
            // other.
            next_question: LocalTime::default().after(election_timeout / 2),
            held: Vec::new(),
            waiting_since: None,
        }
    }

    /// Returns false if a message must wait, because a peer may still object.
    pub(crate) fn admit(&mut self, envelope: &Envelope, now: LocalTime) -> bool {
        let is_harmless = match &envelope.message {
            Message::Gossip(Gossip::Reply(_)) => {
                self.unanswered.remove(&envelope.from);
                true
            }
            // These change no term.
            Message::Gossip(Gossip::Push(_)) | Message::RequestPreVote(_) => true,
            // The first election of a cluster.
            Message::RequestVote(request) => request.last.index == LogIndex::GENESIS,
            _ => envelope.term == Term::default(),
        };
        is_harmless || (self.held.is_empty() && self.is_over(now))
    }

    /// Keeps a message that was not admitted.
    pub(crate) fn hold(&mut self, cluster: ClusterId, message: Inbound<Envelope>, now: LocalTime) {
        if self.waiting_since.is_none() {
            self.waiting_since = Some(now);
            self.next_question = now;
        }
        if self.held.len() < HELD_MAX {
            self.held.push((cluster, message));
        }
    }

    /// Returns the held messages, oldest first, once no peer can object any more.
    pub(crate) fn release(&mut self, now: LocalTime) -> Vec<(ClusterId, Inbound<Envelope>)> {
        if self.held.is_empty() || !self.is_over(now) {
            return Vec::new();
        }
        std::mem::take(&mut self.held)
    }

    fn is_over(&self, now: LocalTime) -> bool {
        self.unanswered.is_empty()
            || self
                .waiting_since
                .is_some_and(|since| now.since(since) >= self.patience)
    }

    /// Returns the peers to ask now.
    pub(crate) fn take_questions(&mut self, now: LocalTime) -> Vec<NodeId> {
        if now < self.next_question {
            return Vec::new();
        }
        self.next_question = now.after(self.patience / 10);
        self.unanswered.iter().copied().collect()
    }

    pub(crate) fn time_to_next_question(&self, now: LocalTime) -> Option<Duration> {
        (!self.unanswered.is_empty()).then(|| self.next_question.since(now))
    }
}
