//! Judges each answer to a client.
//!
//! The checks report a property only once, and after some violations there is no single log to
//! compare an answer with. A verdict is given for every answer, and is `Right` only with a proof.

use std::hash::{Hash, Hasher};

use linearizability::{Verdict, judge};
use raft_consensus::types::{LogIndex, NodeId, ProposalId};
use raft_server::node::ClientAnswer;

use super::Simulation;
use crate::check::Property;
use crate::playground::clients::SEARCH_LIMITS;
use crate::playground::history::build_history_of_right_answers;

/// Maximum number of requests among which an answer is searched. Each answer needs its own search.
const SEARCHED_REQUESTS: usize = 200;

/// The result of checking an answer. Its client does not know it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AnswerVerdict {
    /// A single server could have given the answer.
    #[default]
    Right,
    /// A read has missed an entry that a client knew before the read began.
    Old {
        /// The last entry that would have changed the answer. It is looked up only for the read
        /// that first violates a guarantee.
        missed: Option<LogIndex>,
    },
    /// The answer contradicts earlier answers.
    Wrong,
    /// An earlier violation has left nothing to compare the answer with.
    Unchecked,
}

impl AnswerVerdict {
    /// Returns `old` or `wrong`, or `None` if the answer is not known to be either.
    pub const fn name_mistake(self) -> Option<&'static str> {
        match self {
            Self::Old { .. } => Some("old"),
            Self::Wrong => Some("wrong"),
            Self::Right | Self::Unchecked => None,
        }
    }
}

/// A verdict is not part of the trace's hash, because the checks must not change a run.
impl Hash for AnswerVerdict {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Simulation {
    /// Passes an answer to the checks and to the recorded requests, and returns its verdict.
    pub(super) fn judge_answer(
        &mut self,
        node: NodeId,
        proposal: ProposalId,
        answer: &ClientAnswer,
    ) -> AnswerVerdict {
        let verdict_by_log = self.compare_answer_with_log(node, proposal, answer);
        let position = match &mut self.calls {
            Some(calls) => calls.record_answer(proposal, self.now, answer),
            None => None,
        };

        // Only a state machine's answer can be wrong. An old read leaves the log as it is.
        let has_value = matches!(answer, ClientAnswer::Done { .. } | ClientAnswer::Read { .. });
        let has_one_log = self.checks.violations().iter().all(|violation| {
            violation.property == Property::ReadsSeeAcknowledged || !violation.property.protects_clients()
        });
        let verdict = if has_one_log || !has_value {
            verdict_by_log
        } else {
            self.compare_answer_with_history(position)
        };

        if verdict != AnswerVerdict::Right
            && let (Some(calls), Some(position)) = (&mut self.calls, position)
        {
            calls.record_verdict(position, verdict);
        }
        verdict
    }

    /// Runs the checks of an answer. The verdict assumes that all servers have applied the same log.
    fn compare_answer_with_log(
        &mut self,
        node: NodeId,
        proposal: ProposalId,
        answer: &ClientAnswer,
    ) -> AnswerVerdict {
        // A follower often lags by entries that don't concern its read. That is no violation.
        let acknowledged = self.checks.acknowledged();
        if self
            .reference_machine
            .is_current_local_read(node, proposal, answer, acknowledged)
        {
            self.checks.exempt_read(proposal);
        }

        let needed_index = self.checks.index_needed_by_read(proposal);
        self.checks.on_answer(node, proposal, answer);
        let verdict = match (answer, needed_index) {
            (&ClientAnswer::Read { applied, .. }, Some(needed)) if applied < needed => {
                let mut missed = None;
                if self.checks.has_new_violation() {
                    missed = self
                        .reference_machine
                        .find_last_change_of_read(node, proposal, applied, needed);
                }
                AnswerVerdict::Old { missed }
            }
            _ => AnswerVerdict::Right,
        };

        let comparison = self.reference_machine.compare_read_answer(node, proposal, answer);
        self.checks.on_answer_compared(node, comparison);
        verdict
    }

    /// Judges the answer to the recorded request at `position` only by what clients have seen.
    fn compare_answer_with_history(&self, position: Option<usize>) -> AnswerVerdict {
        let (Some(calls), Some(position)) = (&self.calls, position) else {
            return AnswerVerdict::Unchecked;
        };
        if calls.calls[position].has_contradicting_answers() {
            return AnswerVerdict::Wrong;
        }

        // The search knows only the key-value store, which has no name.
        if self.machine_vtable.is_custom_machine()
            || calls.calls.len() + calls.earlier.len() > SEARCHED_REQUESTS
        {
            return AnswerVerdict::Unchecked;
        }
        match judge(&build_history_of_right_answers(calls), SEARCH_LIMITS).verdict() {
            Verdict::Linearizable => AnswerVerdict::Right,
            Verdict::NotLinearizable => AnswerVerdict::Wrong,
            Verdict::Undecided => AnswerVerdict::Unchecked,
        }
    }
}
