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

/// Compares a step with Figure 2, and updates the evidence. Returns each kind of difference only once
/// in a term.
pub(super) fn judge(
    step: &ProgramStepUnderReview<'_>,
    evidence: &mut ServerObservedFacts,
) -> Vec<Difference> {
    // Our algorithm starts from the facts before the event.
    let is_wake = step.has_clock() && matches!(step.event, ProgramEvent::HeartbeatTimeout);
    let ours = (!is_wake).then(|| reference_step::take(step, evidence)).flatten();
    evidence.note_event(step);
    let mut found = StepFindings::default();
    step.check_messages(evidence, &mut found);
    if !step.has_clock() {
        step.check_timers(&mut found);
    }
    if !ours.as_ref().is_some_and(|ours| ours.is_same(step)) {
        step.check_terms(evidence, &mut found);
        step.check_votes(&mut found);
        step.check_log(&mut found);
        step.check_commit(evidence, &mut found);
    }
    let term = step.term();
    let mut differences = found.differences;
    if differences.is_empty() {
        let allowed = ours.and_then(|ours| ours.difference(step));
        let allowed = allowed.filter(|(topic, _)| evidence.is_new(*topic, term));
        differences.extend(allowed.map(|(_, difference)| difference));
    } else {
        differences.retain(|difference| {
            let topic = difference.broken.map(StepDeviationKind::Wrong);
            topic.is_some_and(|topic| evidence.is_new(topic, term))
        });
    }
    differences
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
        self.differences.iter().any(|known| known.broken == Some(rule))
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

    /// Returns the entries that the leader of the current term sent with this event.
    fn entries_of_leader(&self) -> Option<(NodeId, &AppendEntries)> {
        let envelope = self.received.filter(|envelope| envelope.term == self.term())?;
        match &envelope.message {
            Message::AppendEntries(request) => Some((envelope.from, request)),
            _ => None,
        }
    }

    /// Returns the number of the request that the server received with this event.
    fn request_id(&self) -> Option<u64> {
        match self.event {
            ProgramEvent::Request { request_id, .. } => Some(*request_id),
            _ => None,
        }
    }

    /// Returns each response with the request that it answers.
    fn responses(&self) -> impl Iterator<Item = ProgramRpcResponse<'_>> {
        self.answer.send.iter().filter_map(|message| {
            let number = message.reply_to?;
            let PendingIncomingRpc { envelope, .. } = self.state.requests.get(&number)?;
            Some(ProgramRpcResponse {
                message,
                request: envelope,
                is_immediate: self.request_id() == Some(number),
            })
        })
    }

    /// Returns the requests without a response. The program may have waited to process them.
    fn open_requests(&self) -> impl Iterator<Item = &Envelope> {
        self.state.requests.values().map(|open| &open.envelope)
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
