//! The tutor: compares each step of a program with Figure 2 of the paper.
//!
//! Our algorithm takes the same step from the same state ([`reference_step`]). If the results differ, the
//! rules of Figure 2 decide: a difference is either wrong, or a freedom that the paper leaves. The
//! rules compare a result with everything that the paper allows, and not with our result.
//!
//! The tutor only observes. It never changes a run.
//!
//! The rules use only facts that the program could know, so they never call a correct program wrong. Our
//! algorithm reads the whole log first, so logs of more than 2,000 entries get only the rules.

mod elections;
mod evidence;
mod followers;
mod leaders;
mod messages;
mod reference_step;
mod rule;

use raft_consensus::RoleName;
use raft_consensus::durable::Write;
use raft_consensus::types::{AppendEntries, Envelope, LogIndex, Message, NodeId, Term, VirtualTime};

pub(super) use self::evidence::ServerObservedFacts;
use self::evidence::StepDeviationKind;
pub use self::rule::StepRule;
use super::events::StateBeforeEvent;
use super::state::{PendingIncomingRpc, ProgramServerState};
use super::{ProgramAnswer, ProgramEvent, ProgramMessage};

/// A difference between a program's step and the same step of our algorithm.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Difference {
    /// The broken rule, or `None` if the paper allows the difference.
    pub broken: Option<StepRule>,
    /// The step, with the values that decided. A sentence without a full stop.
    pub sentence: String,
}

/// A step of a program that breaks a rule of Figure 2.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrongStep {
    /// Time of the step.
    pub at: VirtualTime,
    /// The server that the program runs.
    pub node: NodeId,
    /// The broken rule.
    pub rule: StepRule,
    /// The step, with the values that decided. A sentence without a full stop.
    pub sentence: String,
}

impl std::fmt::Display for WrongStep {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{} ({})", self.sentence, self.rule.section())
    }
}

/// A step of a program, before its messages leave.
pub(super) struct ProgramStepUnderReview<'a> {
    /// The state before the event.
    pub(super) before: &'a StateBeforeEvent,
    /// The server after the event. Its role and commit index are still the old ones.
    pub(super) state: &'a ProgramServerState,
    pub(super) event: &'a ProgramEvent,
    /// The received message.
    pub(super) received: Option<&'a Envelope>,
    pub(super) answer: &'a ProgramAnswer,
    /// The change of term, vote and log.
    pub(super) change: Option<&'a Write>,
}

/// Compares a step with Figure 2, and updates `facts`. Returns each kind of difference only once
/// in a term.
pub(super) fn review_step(
    step: &ProgramStepUnderReview<'_>,
    facts: &mut ServerObservedFacts,
) -> Vec<Difference> {
    // Our algorithm starts from the facts before the event. For a program with a clock, a heartbeat timeout
    // is only a wake-up, which our algorithm does not have.
    let is_wake_up = step.has_clock() && matches!(step.event, ProgramEvent::HeartbeatTimeout);
    let reference = if is_wake_up {
        None
    } else {
        reference_step::run_reference_algorithm_step(step, facts)
    };
    facts.observe_event(step);

    // Messages and timers are always checked. The state is only checked if it can differ from our
    // algorithm's.
    let mut findings = StepFindings::default();
    step.check_messages(facts, &mut findings);
    if !step.has_clock() {
        step.check_running_timers(&mut findings);
    }
    let matches_reference = reference
        .as_ref()
        .is_some_and(|reference| reference.matches_program(step));
    if !matches_reference {
        step.check_terms(facts, &mut findings);
        step.check_votes(&mut findings);
        step.check_log(&mut findings);
        step.check_commit(facts, &mut findings);
    }

    // A difference that the paper allows is only reported if the step breaks no rule.
    let term = step.term();
    let mut differences = findings.differences;
    if !differences.is_empty() {
        remove_repeated_mistakes(&mut differences, facts, term);
    } else if let Some(reference) = reference
        && let Some((kind, difference)) = reference.allowed_difference(step)
    {
        let is_first_report = facts.mark_reported(kind, term);
        if is_first_report {
            differences.push(difference);
        }
    }
    differences
}

/// Removes the broken rules that were already reported in `term`, and marks the others as reported.
fn remove_repeated_mistakes(mistakes: &mut Vec<Difference>, facts: &mut ServerObservedFacts, term: Term) {
    mistakes.retain(|mistake| {
        let kind = mistake.broken.map(StepDeviationKind::Wrong);
        kind.is_some_and(|kind| facts.mark_reported(kind, term))
    });
}

/// The broken rules of a step.
#[derive(Default)]
struct StepFindings {
    differences: Vec<Difference>,
}

impl StepFindings {
    /// Adds a broken rule. Each rule counts once in a step.
    fn add(&mut self, rule: StepRule, sentence: String) {
        if !self.has(rule) {
            let broken = Some(rule);
            self.differences.push(Difference { broken, sentence });
        }
    }

    fn has(&self, rule: StepRule) -> bool {
        self.differences
            .iter()
            .any(|difference| difference.broken == Some(rule))
    }
}

impl ProgramStepUnderReview<'_> {
    fn id(&self) -> NodeId {
        self.state.id
    }

    /// True if the program has a clock, and so can have threads. It can give up a call, repeat one of an
    /// earlier term, and handle a message later.
    fn has_clock(&self) -> bool {
        self.state.has_clock()
    }

    /// Returns the term after the event.
    fn term(&self) -> Term {
        self.answer.state.term
    }

    /// Returns the vote after the event.
    fn vote(&self) -> Option<NodeId> {
        self.answer.state.vote
    }

    /// Returns the role after the event.
    fn role(&self) -> RoleName {
        self.answer.state.role
    }

    /// Returns the commit index after the event. A snapshot contains only committed entries.
    fn commit(&self) -> LogIndex {
        self.answer.state.commit.max(self.state.log.base().index)
    }

    /// True if the server leads the same term before and after the event.
    fn is_still_leader(&self) -> bool {
        self.before.role == RoleName::Leader
            && self.role() == RoleName::Leader
            && self.before.ballot.term == self.term()
    }

    /// Returns the leader and its request, if this event is an `AppendEntries` of the current term.
    fn received_append_request(&self) -> Option<(NodeId, &AppendEntries)> {
        let envelope = self.received.filter(|envelope| envelope.term == self.term())?;
        match &envelope.message {
            Message::AppendEntries(request) => Some((envelope.from, request)),
            _ => None,
        }
    }

    /// Returns the ID of the request that the server received with this event.
    fn request_id(&self) -> Option<u64> {
        match self.event {
            ProgramEvent::Request { request_id, .. } => Some(*request_id),
            _ => None,
        }
    }

    /// Returns each response with the request that it answers.
    fn responses(&self) -> impl Iterator<Item = ProgramRpcResponse<'_>> {
        self.answer.send.iter().filter_map(|message| {
            let request_id = message.reply_to?;
            let PendingIncomingRpc { envelope, .. } = self.state.open_requests.get(&request_id)?;
            Some(ProgramRpcResponse {
                message,
                request: envelope,
                is_immediate: self.request_id() == Some(request_id),
            })
        })
    }

    /// Returns the requests without a response. The program may have waited to process them.
    fn open_requests(&self) -> impl Iterator<Item = &Envelope> {
        self.state.open_requests.values().map(|request| &request.envelope)
    }
}

/// A response of the program.
struct ProgramRpcResponse<'a> {
    message: &'a ProgramMessage,
    /// The request that it answers.
    request: &'a Envelope,
    /// True if the request arrived with this event. A program can also respond later.
    is_immediate: bool,
}
