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
    pub(super) verified_through: LogIndex,
    /// The highest commit index that the leader has sent.
    pub(super) leader_commit: LogIndex,
    /// True if a leader has sent a message since the last election timeout, in any term.
    pub(super) has_heard_from_leader: bool,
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
    /// The latest requests, oldest first.
    requests: VecDeque<SentAppendRequest>,
    /// The index at which the follower has refused entries, until the leader goes back.
    refused: Option<LogIndex>,
    /// Last entry of the last snapshot that the leader has sent. Refusals up to there need no other reaction.
    snapshot: LogIndex,
}

/// An `AppendEntries` request that a leader has sent.
#[derive(Clone, Copy, Debug)]
struct SentAppendRequest {
    round: Round,
    /// Index before its first entry.
    previous: LogIndex,
}

impl ServerObservedFacts {
    /// Updates the facts with the event of a step. Most facts are reset when the term changes.
    pub(super) fn observe_event(&mut self, step: &ProgramStepUnderReview<'_>) {
        let term = step.term();
        if term != self.term {
            *self = Self {
                term,
                request_term: self.request_term,
                has_heard_from_leader: self.has_heard_from_leader,
                reported: std::mem::take(&mut self.reported),
                ..Self::default()
            };
        }
        if step.is_election_timeout() {
            self.has_heard_from_leader = false;
        }

        // A late response means that the program has only now processed that request.
        for response in step.responses().filter(|response| !response.is_immediate) {
            if let Message::AppendEntries(request) = &response.request.message
                && response.request.term == term
            {
                self.observe_leader_entries(step, request);
            }
        }

        let Some(envelope) = step.received else { return };
        let answers_current_term = self.request_term == Some(term);
        match &envelope.message {
            Message::RequestVoteResponse(RequestVoteResponse::Granted) if answers_current_term => {
                self.votes.insert(envelope.from);
            }
            Message::AppendEntriesResponse(response) if answers_current_term => {
                self.observe_append_response(envelope.from, response);
            }
            Message::AppendEntries(request) if envelope.term == term => {
                self.observe_leader_entries(step, request);
            }
            // A snapshot contains only committed entries (§7).
            Message::InstallSnapshot(request) if envelope.term == term => {
                self.has_heard_from_leader = true;
                self.leader_commit = self.leader_commit.max(request.last.index);
                self.verified_through = self.verified_through.max(request.last.index);
            }
            _ => {}
        }
    }

    /// Records the leader's commit index, and how far a request proves that the log equals the leader's.
    fn observe_leader_entries(&mut self, step: &ProgramStepUnderReview<'_>, request: &AppendEntries) {
        self.has_heard_from_leader = true;
        self.leader_commit = self.leader_commit.max(request.commit);

        let log = &step.state.log;
        // A snapshot covers only committed entries, so they are equal to the leader's.
        let has_entry = |index: LogIndex, term| index <= log.base().index || log.term_at(index) == Some(term);
        if !has_entry(request.previous.index, request.previous.term) {
            return;
        }
        let stored_entries = request
            .entries
            .iter()
            .take_while(|(index, entry)| has_entry(*index, entry.term));
        let last = stored_entries
            .last()
            .map_or(request.previous.index, |(index, _)| index);
        self.verified_through = self.verified_through.max(last);
    }

    /// Records what a follower has acknowledged or refused.
    fn observe_append_response(&mut self, from: NodeId, response: &AppendEntriesResponse) {
        let matched = self.matched.entry(from).or_default();
        let history = self.followers.entry(from).or_default();
        match *response {
            AppendEntriesResponse::Matched { through, .. } => {
                *matched = through.max(*matched);
                // A refusal is settled once the follower has the entry at that index.
                history.refused = history.refused.filter(|refused| *refused > *matched);
            }
            AppendEntriesResponse::Diverged { rejected, round, .. }
                if rejected > *matched && rejected > history.snapshot =>
            {
                // A late response proves nothing if the leader has gone back since the request.
                let is_remembered = history.requests.iter().any(|request| request.round == round);
                let has_gone_back = history
                    .requests
                    .iter()
                    .any(|request| request.round > round && request.previous < rejected);
                if is_remembered && !has_gone_back {
                    let lowest = history.refused.map_or(rejected, |refused| refused.min(rejected));
                    history.refused = Some(lowest);
                }
            }
            AppendEntriesResponse::Diverged { .. } | AppendEntriesResponse::StaleTerm => {}
        }
    }

    /// Records an `AppendEntries` that a leader sends. Returns the index at which the follower has refused
    /// entries, if the leader has not gone back since then.
    pub(super) fn observe_sent_entries(
        &mut self,
        to: NodeId,
        round: Round,
        previous: LogIndex,
    ) -> Option<LogIndex> {
        let history = self.followers.entry(to).or_default();
        if history.requests.len() == REQUESTS_KEPT {
            history.requests.pop_front();
        }
        history.requests.push_back(SentAppendRequest { round, previous });

        // A request that begins before the refused index settles the refusal.
        history.refused = history.refused.filter(|refused| previous >= *refused);
        history.refused
    }

    /// Records a snapshot that a leader sends.
    pub(super) fn observe_sent_snapshot(&mut self, to: NodeId, last: LogIndex) {
        let history = self.followers.entry(to).or_default();
        history.snapshot = history.snapshot.max(last);
        history.refused = history.refused.filter(|refused| *refused > last);
    }

    /// Marks a kind of difference as reported in `term`. Returns false if it already was, because a server
    /// can repeat the same mistake with each heartbeat.
    pub(super) fn mark_reported(&mut self, kind: StepDeviationKind, term: Term) -> bool {
        self.reported.insert(kind, term) != Some(term)
    }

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
