//! The tutor's memory of a server since its start, and since its current term began.
//!
//! A program need not report how it decides. So the tutor collects the facts that a correct program
//! could know: votes, acknowledgements, refusals and the leader's entries.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use raft_consensus::RoleName;
use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, LogIndex, Message, NodeId, RequestVoteResponse, Round, Term,
};

use super::reference_step::AllowedDeviation;
use super::{ProgramStepUnderReview, StepRule};

/// Number of requests to each follower that are remembered.
const REQUESTS_KEPT: usize = 64;

/// Facts that a correct program could know.
#[derive(Clone, Debug, Default)]
pub(in crate::playground::program) struct ServerObservedFacts {
    /// Term of the request that the last received response answers.
    pub(in crate::playground::program) request_term: Option<Term>,
    /// The term of the facts below.
    term: Term,
    /// Servers that voted for this one.
    pub(super) votes: BTreeSet<NodeId>,
    /// Last entry that each follower has acknowledged to this leader.
    pub(in crate::playground::program) matched: BTreeMap<NodeId, LogIndex>,
    followers: BTreeMap<NodeId, FollowerSendHistory>,
    /// Last entry that is known to equal the leader's.
    pub(super) verified: LogIndex,
    /// The highest commit index that the leader has sent.
    pub(super) leader_commit: LogIndex,
    /// True if a leader has sent a message since the last election timeout, in any term.
    pub(super) has_heard: bool,
    /// The last term in which each difference was reported.
    reported: BTreeMap<StepDeviationKind, Term>,
}

/// Kind of a difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum StepDeviationKind {
    Wrong(StepRule),
    Allowed(AllowedDeviation),
}

/// Entries that a leader has sent to a follower.
#[derive(Clone, Debug, Default)]
struct FollowerSendHistory {
    /// The latest requests: their numbers, and the index before their first entry.
    sent: VecDeque<(Round, LogIndex)>,
    /// The index at which the follower has refused entries, until the leader goes back.
    refused: Option<LogIndex>,
    /// Last entry of the last snapshot that the leader has sent. It answers refusals up to there.
    snapshot: LogIndex,
}

impl ServerObservedFacts {
    /// Notes the event of a step.
    pub(super) fn note_event(&mut self, step: &ProgramStepUnderReview<'_>) {
        let term = step.term();
        if term != self.term {
            *self = Self {
                term,
                request_term: self.request_term,
                has_heard: self.has_heard,
                reported: std::mem::take(&mut self.reported),
                ..Self::default()
            };
        }
        if step.is_election_timeout() {
            self.has_heard = false;
        }
        for response in step.responses().filter(|response| !response.is_immediate) {
            if let Message::AppendEntries(request) = &response.request.message
                && response.request.term == term
            {
                self.note_entries(step, request);
            }
        }
        let Some(envelope) = step.received else { return };
        let is_of_this_term = self.request_term == Some(term);
        match &envelope.message {
            Message::RequestVoteResponse(RequestVoteResponse::Granted) if is_of_this_term => {
                self.votes.insert(envelope.from);
            }
            Message::AppendEntriesResponse(response) if is_of_this_term => {
                self.note_response(envelope.from, response);
            }
            Message::AppendEntries(request) if envelope.term == term => self.note_entries(step, request),
            // A snapshot contains only committed entries (§7).
            Message::InstallSnapshot(request) if envelope.term == term => {
                self.has_heard = true;
                self.leader_commit = self.leader_commit.max(request.last.index);
                self.verified = self.verified.max(request.last.index);
            }
            _ => {}
        }
    }

    fn note_entries(&mut self, step: &ProgramStepUnderReview<'_>, request: &AppendEntries) {
        self.has_heard = true;
        self.leader_commit = self.leader_commit.max(request.commit);
        let log = &step.state.log;
        // A snapshot covers only committed entries, so they are equal to the leader's.
        let has = |index: LogIndex, term| index <= log.base().index || log.term_at(index) == Some(term);
        if !has(request.previous.index, request.previous.term) {
            return;
        }
        let same = request.entries.iter();
        let same = same.take_while(|(index, entry)| has(*index, entry.term));
        let last = same.last().map_or(request.previous.index, |(index, _)| index);
        self.verified = self.verified.max(last);
    }

    fn note_response(&mut self, from: NodeId, response: &AppendEntriesResponse) {
        let matched = self.matched.entry(from).or_default();
        let follower_send_history = self.followers.entry(from).or_default();
        match *response {
            AppendEntriesResponse::Matched { through, .. } => {
                *matched = through.max(*matched);
                follower_send_history.refused = follower_send_history
                    .refused
                    .filter(|refused| *refused > *matched);
            }
            AppendEntriesResponse::Diverged { rejected, round, .. }
                if rejected > *matched && rejected > follower_send_history.snapshot =>
            {
                // A late response proves nothing if the leader has gone back since the request.
                let is_kept = follower_send_history.sent.iter().any(|(sent, _)| *sent == round);
                let has_gone_back = follower_send_history
                    .sent
                    .iter()
                    .any(|(sent, previous)| *sent > round && *previous < rejected);
                if is_kept && !has_gone_back {
                    let lowest = follower_send_history
                        .refused
                        .map_or(rejected, |refused| refused.min(rejected));
                    follower_send_history.refused = Some(lowest);
                }
            }
            AppendEntriesResponse::Diverged { .. } | AppendEntriesResponse::StaleTerm => {}
        }
    }

    /// Notes entries that a leader sends. Returns the index at which the follower has refused entries,
    /// if the leader has not gone back since then.
    pub(super) fn note_request(&mut self, to: NodeId, round: Round, previous: LogIndex) -> Option<LogIndex> {
        let sent = self.followers.entry(to).or_default();
        if sent.sent.len() == REQUESTS_KEPT {
            sent.sent.pop_front();
        }
        sent.sent.push_back((round, previous));
        sent.refused = sent.refused.filter(|refused| previous >= *refused);
        sent.refused
    }

    /// Notes a snapshot that a leader sends.
    pub(super) fn note_snapshot(&mut self, to: NodeId, last: LogIndex) {
        let sent = self.followers.entry(to).or_default();
        sent.snapshot = sent.snapshot.max(last);
        sent.refused = sent.refused.filter(|refused| *refused > last);
    }

    /// True if a difference of this kind was not reported in this term yet. A server can repeat the
    /// same mistake with each heartbeat.
    pub(super) fn is_new(&mut self, topic: StepDeviationKind, term: Term) -> bool {
        self.reported.insert(topic, term) != Some(term)
    }
}

impl ServerObservedFacts {
    /// True if a leader or a candidate received a response to a request of its current term.
    pub(super) fn is_awaited_response(&self, step: &ProgramStepUnderReview<'_>) -> bool {
        let Some(envelope) = step.received else {
            return false;
        };
        let role = match envelope.message {
            Message::RequestVoteResponse(_) => RoleName::Candidate,
            Message::AppendEntriesResponse(_) => RoleName::Leader,
            _ => return false,
        };
        step.before.role == role && self.request_term == Some(step.before.ballot.term)
    }
}
