//! The same step by our own algorithm.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use raft_consensus::durable::{Inbound, Metadata, Write};
use raft_consensus::types::{
    ClientRequest, Incarnation, LocalTime, LogIndex, Message, NodeId, NodeMap, Payload, ProposalId, Round,
};
use raft_consensus::{
    Candidate, Durability, Follower, Input, Leader, Limits, NoopObserver, Output, Persistent, Progress,
    Protections, Raft, Reading, ReplicationState, Role, RoleName, RuleSet, Settings, State, Volatile,
};

use super::{Difference, ProgramStepUnderReview, ServerObservedFacts, StepDeviationKind};
use crate::check::Ballot;
use crate::playground::program::{ProgramEvent, Rpc};

/// Maximum length of a log for the comparison. Our algorithm reads the whole log before each step.
const ENTRIES_MAX: u64 = 2_000;

/// A freedom that the paper leaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AllowedDeviation {
    /// The program starts no election at a timeout.
    LongerTimeout,
    /// A new leader adds no no-op entry.
    NoNoop,
    /// A follower refuses entries without `conflictIndex`.
    NoHint,
    /// The program does not respond to a request at once.
    NoResponse,
    /// The program sends nothing, but our algorithm does.
    EntriesLater,
    /// The program's commit index is behind ours.
    CommitLater,
    Other,
}

/// Result of our algorithm.
pub(super) struct ReferenceStep {
    raft: Raft,
    output: Output,
}

/// Lets our algorithm take the step. Returns `None` if our algorithm can't reach the program's state, or if
/// the log is long. The rules of Figure 2 are still checked then.
pub(super) fn run_reference_algorithm_step(
    step: &ProgramStepUnderReview<'_>,
    facts: &ServerObservedFacts,
) -> Option<ReferenceStep> {
    let log = &step.before.log;
    if log.last_index().number() - log.base().index.number() > ENTRIES_MAX {
        return None;
    }

    let input = match (step.event, step.received) {
        (ProgramEvent::ElectionTimeout, _) => Input::ElectionTimeout,
        (ProgramEvent::HeartbeatTimeout, _) => Input::HeartbeatTimeout,
        (ProgramEvent::Propose { command }, _) => Input::Request {
            id: ProposalId::new(1),
            request: ClientRequest::Propose(command.clone().into()),
        },
        (_, Some(envelope)) => Input::Receive(Inbound::received(envelope.clone())),
        (_, None) => return None,
    };
    let mut raft = Raft::resume(reference_settings(step.id()), state_before_event(step, facts)).ok()?;
    // A wrong program can reach a state that our algorithm does not expect.
    let result = catch_unwind(AssertUnwindSafe(|| {
        let mut output = Output::default();
        raft.step(LocalTime::default(), input, &mut NoopObserver, &mut output);
        output
    }));
    let output = result.ok()?;
    Some(ReferenceStep { raft, output })
}

fn reference_settings(id: NodeId) -> Settings {
    Settings {
        id,
        incarnation: Incarnation::new(1),
        started: LocalTime::default(),
        election_timeout: Duration::from_millis(150),
        protections: Protections::default(),
        auto_promote: false,
        reroute: false,
        drift_ppm: 0,
        limits: Limits::default(),
        rules: RuleSet::default(),
    }
}

/// Returns the program's state before the event as a state of our algorithm.
fn state_before_event(step: &ProgramStepUnderReview<'_>, facts: &ServerObservedFacts) -> State {
    let before = step.before;
    let last = before.log.last_index();
    let mut granted = facts.votes.clone();
    granted.insert(step.id());

    let role = match before.role {
        RoleName::Follower => Role::Follower(Follower {
            leader: before.leader,
            ..Follower::default()
        }),
        RoleName::PreCandidate | RoleName::Candidate => Role::Candidate(Candidate {
            granted,
            ..Candidate::default()
        }),
        RoleName::Leader => Role::Leader(leader_before_event(step, facts)),
    };

    State {
        persistent: Persistent {
            metadata: Metadata {
                term: before.ballot.term,
                vote: before.ballot.vote,
            },
            log: before.log.clone(),
            snapshot: None,
        },
        volatile: Volatile {
            commit: before.commit,
            applied: before.commit,
            durability: Durability::recovered(last),
            ..Volatile::default()
        },
        role,
    }
}

/// Returns a leader's state before the event. The match indices are what the followers have acknowledged, and
/// all entries count as sent.
fn leader_before_event(step: &ProgramStepUnderReview<'_>, facts: &ServerObservedFacts) -> Leader {
    let before = step.before;
    let last = before.log.last_index();
    let peers = step.state.peers().map(|peer| {
        let matched = facts.matched.get(&peer).copied().unwrap_or_default();
        let progress = Progress {
            matched: matched.min(last),
            next: last.next(),
            flow: ReplicationState::Replicate {
                in_flight: VecDeque::new(),
            },
            heard: LocalTime::default(),
            round: Round::default(),
            doubted: None,
            lost: None,
        };
        (peer, progress)
    });
    Leader {
        peers: peers.collect::<NodeMap<_>>(),
        reading: Reading {
            round: Round::new(step.state.last_round),
            ..Reading::default()
        },
        uncommitted: before.log.weight_between(before.commit, last),
        ..Leader::default()
    }
}

impl ReferenceStep {
    /// True if the program has the same state and gives the same answer.
    pub(super) fn matches_program(&self, step: &ProgramStepUnderReview<'_>) -> bool {
        let state = self.raft.state();
        let metadata = state.persistent.metadata;
        let ballot = Ballot {
            term: metadata.term,
            vote: metadata.vote,
        };
        ballot == step.state.ballot
            && state.role.name() == step.role()
            && state.volatile.commit == step.commit()
            && is_same_log_change(self.output.write.as_ref(), step.change)
            && self.has_same_response(step)
    }

    /// True if the program at once grants or refuses a received request as our algorithm does. Also true if
    /// the event is no `RequestVote` or `AppendEntries`.
    fn has_same_response(&self, step: &ProgramStepUnderReview<'_>) -> bool {
        let Some(envelope) = step.received else {
            return true;
        };
        let state = self.raft.state();
        let is_current = envelope.term == state.persistent.metadata.term;
        let we_accept = match &envelope.message {
            Message::RequestVote(_) => is_current && state.persistent.metadata.vote == Some(envelope.from),
            Message::AppendEntries(request) => {
                let previous_term = state.persistent.log.term_at(request.previous.index);
                is_current && previous_term == Some(request.previous.term)
            }
            _ => return true,
        };

        let mut immediate_responses = step.responses().filter(|response| response.is_immediate);
        immediate_responses
            .next()
            .is_some_and(|response| match response.message.rpc {
                Rpc::RequestVoteResponse { vote_granted, .. } => vote_granted == we_accept,
                Rpc::AppendEntriesResponse { success, .. } => success == we_accept,
                Rpc::RequestVote { .. }
                | Rpc::AppendEntries { .. }
                | Rpc::InstallSnapshot { .. }
                | Rpc::InstallSnapshotResponse { .. } => false,
            })
    }

    /// Describes a difference that the paper allows. Returns `None` if the steps are equal.
    pub(super) fn allowed_difference(
        &self,
        step: &ProgramStepUnderReview<'_>,
    ) -> Option<(StepDeviationKind, Difference)> {
        let id = step.id();
        let state = self.raft.state();
        let (deviation, sentence) = if self.program_skips_election(step) {
            (
                AllowedDeviation::LongerTimeout,
                format!("{id} waits longer before it starts an election. Our algorithm starts one now"),
            )
        } else if self.program_skips_noop(step) {
            (
                AllowedDeviation::NoNoop,
                format!(
                    "{id} begins its term without a no-op entry. Our algorithm adds one, to commit earlier entries at once (§8)"
                ),
            )
        } else if lacks_immediate_response(step) {
            (
                AllowedDeviation::NoResponse,
                format!("{id} does not respond now. Our algorithm does"),
            )
        } else if refuses_without_conflict_hint(step) {
            (
                AllowedDeviation::NoHint,
                format!(
                    "{id} refuses entries without `conflictIndex`. With it, the leader finds the place faster (§5.3)"
                ),
            )
        } else if state.volatile.commit > step.commit() {
            (
                AllowedDeviation::CommitLater,
                format!(
                    "{id} has commitIndex {}. Our algorithm already has {}",
                    step.commit(),
                    state.volatile.commit
                ),
            )
        } else if !self.output.messages.is_empty() && step.answer.send.is_empty() {
            (
                AllowedDeviation::EntriesLater,
                format!("{id} sends nothing now. Our algorithm sends new entries at once"),
            )
        } else if !self.matches_program(step) {
            (
                AllowedDeviation::Other,
                format!(
                    "{id}'s {} differs from that of our algorithm, and the paper allows both",
                    self.differing_part(step)
                ),
            )
        } else {
            return None;
        };

        let difference = Difference {
            broken: None,
            sentence,
        };
        Some((StepDeviationKind::Allowed(deviation), difference))
    }

    /// True if our algorithm starts an election at this timeout, but the program does not.
    fn program_skips_election(&self, step: &ProgramStepUnderReview<'_>) -> bool {
        step.is_election_timeout() && self.raft.state().persistent.metadata.term > step.term()
    }

    /// True if our algorithm adds a no-op entry, but the program leads without adding any entry.
    fn program_skips_noop(&self, step: &ProgramStepUnderReview<'_>) -> bool {
        step.role() == RoleName::Leader
            && self.has_appended_noop()
            && step.change.is_none_or(|change| change.append.is_empty())
    }

    /// Names the first part of the program's result that differs from ours.
    fn differing_part(&self, step: &ProgramStepUnderReview<'_>) -> &'static str {
        let state = self.raft.state();
        let metadata = state.persistent.metadata;
        if metadata.term != step.state.ballot.term {
            "term"
        } else if metadata.vote != step.state.ballot.vote {
            "vote"
        } else if state.role.name() != step.role() {
            "role"
        } else if state.volatile.commit != step.commit() {
            "commitIndex"
        } else if !is_same_log_change(self.output.write.as_ref(), step.change) {
            "log"
        } else {
            "response"
        }
    }

    /// True if our algorithm added an entry without a command.
    fn has_appended_noop(&self) -> bool {
        let write = self.output.write.as_ref();
        write.is_some_and(|write| {
            write
                .append
                .iter()
                .any(|(_, entry)| entry.payload == Payload::Noop)
        })
    }
}

/// True if both changed the log in the same way.
fn is_same_log_change(reference: Option<&Write>, program: Option<&Write>) -> bool {
    let log_change = |write: Option<&Write>| {
        let truncate: Option<LogIndex> = write.and_then(|write| write.truncate);
        let append = write.map(|write| write.append.clone());
        (truncate, append.filter(|append| !append.is_empty()))
    };
    log_change(reference) == log_change(program)
}

/// True if the program received a request, and did not respond to it in the same step.
fn lacks_immediate_response(step: &ProgramStepUnderReview<'_>) -> bool {
    let is_request = step.received.is_some() && step.request_id().is_some();
    is_request && step.responses().all(|response| !response.is_immediate)
}

/// True if the program refuses entries without the optional hint.
fn refuses_without_conflict_hint(step: &ProgramStepUnderReview<'_>) -> bool {
    step.responses().any(|response| {
        matches!(
            response.message.rpc,
            Rpc::AppendEntriesResponse {
                success: false,
                conflict: None,
                term,
            } if term == response.request.term
        )
    })
}
