//! Detects a voter that has lost its folder, and starts again under its old ID.
//!
//! It has forgotten its votes and its entries, so it could elect a leader that lacks committed ones. To
//! that voter, this looks like being a late founder. But its peers can tell the difference:
//!
//! 1. A message leaves a server only when its term and its cluster ID are durable. So a voter that
//!    has sent both is never [blank](is_blank) again. Each server [stores](super::addresses) these voters.
//! 2. A server drops a blank message from such a voter, and answers with a [notice](build_lost_folder_notice).
//! 3. A server that gets a notice stops, if it is blank. So a stray notice can't stop a healthy server.
//!    It stores an [alarm](super::alarm) first, because no peer may be there to object to its next start.
//! 4. A leader's first message would end the blank state. So a blank server
//!    [asks its peers](LostFolderInquiry) before it accepts such a message.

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

/// How often the peers are asked within one wait.
const QUESTIONS_PER_WAIT: u32 = 10;

/// Further messages are lost, which Raft tolerates. A leader sends little to a server that does not answer.
const HELD_MAX: usize = 4096;

/// The peer `witness` has seen this server take part in the cluster, although its folder is new.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.alarm().describe_with_advice(self.node))]
pub(crate) struct LostFolderEvidence {
    pub(crate) node: NodeId,
    pub(crate) witness: NodeId,
}

impl LostFolderEvidence {
    pub(crate) fn alarm(&self) -> DataLossAlarm {
        DataLossAlarm::LostFolder {
            witness: self.witness,
        }
    }
}

/// True if a server with this term and cluster ID has never taken part in `cluster`, but could.
pub(crate) fn is_blank(term: Term, server_cluster: ClusterId, cluster: ClusterId) -> bool {
    if server_cluster == cluster {
        term == Term::default()
    } else {
        server_cluster == ClusterId::default()
    }
}

/// Returns the message that tells a server that it has taken part before.
///
/// It is gossip with a route to that server without an address. So every transport carries it, and
/// earlier releases ignore it.
pub(crate) fn build_lost_folder_notice(to: NodeId) -> Gossip {
    Gossip::Reply(vec![RouteNews {
        node: to,
        route: Route::default(),
        age: Duration::ZERO,
    }])
}

pub(crate) fn is_notice(envelope: &Envelope) -> bool {
    matches!(&envelope.message, Message::Gossip(gossip) if *gossip == build_lost_folder_notice(envelope.to))
}

/// Lets a server in term 0 ask its peers whether it has taken part before.
///
/// The question is a gossip push. An ordinary reply, instead of a
/// [notice](build_lost_folder_notice), means no.
pub(crate) struct LostFolderInquiry {
    /// The peers that have not replied yet.
    unanswered: BTreeSet<NodeId>,
    /// How long held messages wait for these peers.
    max_wait: Duration,
    next_question_at: LocalTime,
    /// Messages that wait for the end of the inquiry, with the cluster IDs of their senders.
    held: Vec<(ClusterId, Inbound<Envelope>)>,
    /// When the first message was held.
    waiting_since: Option<LocalTime>,
}

impl LostFolderInquiry {
    pub(crate) fn new(routes: &Routes, members: &Configuration, election_timeout: Duration) -> Self {
        // A server that joins knows no members yet.
        let may_know_this_server = |id: &&NodeId| members.voters.is_empty() || members.is_member(**id);
        Self {
            unanswered: routes
                .known()
                .keys()
                .filter(may_know_this_server)
                .copied()
                .collect(),
            max_wait: election_timeout.min(PATIENCE_MAX),
            // The other founders may still be starting. But two blank ones must ask before they elect each
            // other.
            next_question_at: LocalTime::default().after(election_timeout / 2),
            held: Vec::new(),
            waiting_since: None,
        }
    }

    /// Returns false if a message must wait, because a peer may still object. Also records gossip replies.
    pub(crate) fn record_reply_and_admit(&mut self, envelope: &Envelope, now: LocalTime) -> bool {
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

        // A message must not overtake the held ones.
        is_harmless || (self.held.is_empty() && self.is_finished(now))
    }

    /// Keeps a message that was not admitted.
    pub(crate) fn hold(&mut self, cluster: ClusterId, message: Inbound<Envelope>, now: LocalTime) {
        // The first held message starts the wait, and makes the next question due at once.
        if self.waiting_since.is_none() {
            self.waiting_since = Some(now);
            self.next_question_at = now;
        }
        if self.held.len() < HELD_MAX {
            self.held.push((cluster, message));
        }
    }

    /// Returns the held messages, oldest first, once no peer can object any more.
    pub(crate) fn release(&mut self, now: LocalTime) -> Vec<(ClusterId, Inbound<Envelope>)> {
        if self.held.is_empty() || !self.is_finished(now) {
            return Vec::new();
        }
        std::mem::take(&mut self.held)
    }

    /// True if all peers have replied, or the held messages have waited long enough.
    fn is_finished(&self, now: LocalTime) -> bool {
        let has_timed_out = |since| now.since(since) >= self.max_wait;
        self.unanswered.is_empty() || self.waiting_since.is_some_and(has_timed_out)
    }

    /// Returns the peers to ask now, and schedules the next round of questions.
    pub(crate) fn take_questions(&mut self, now: LocalTime) -> Vec<NodeId> {
        if now < self.next_question_at {
            return Vec::new();
        }
        self.next_question_at = now.after(self.max_wait / QUESTIONS_PER_WAIT);
        self.unanswered.iter().copied().collect()
    }

    pub(crate) fn time_to_next_question(&self, now: LocalTime) -> Option<Duration> {
        (!self.unanswered.is_empty()).then(|| self.next_question_at.since(now))
    }
}
