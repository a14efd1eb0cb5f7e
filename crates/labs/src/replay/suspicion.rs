//! Decides whether a violation in a log is certain, or only a *suspicion*.
//!
//! It is a suspicion if the files disagree about its run. The text log of a library can also be out
//! of order, and can mix clusters in ways that no list of patterns covers. So a violation in such a
//! log needs evidence for the order and the cluster of its two conflicting lines.
//!
//! Two lines prove a violation only if all of this is true:
//!
//! - The times of their servers never go back. Two lines of one server have different times.
//! - Apart from the event, the server and the time, both lines have the same words. Another word
//!   could name another product or Raft group.
//! - Two servers mention each other or a common third one, name the same group, or have separate
//!   files.
//! - Neither server starts with an empty state between the two lines.

use std::collections::BTreeSet;

use raft_consensus::RoleName;
use raft_consensus::types::{NodeId, Term, VirtualTime};
use raft_simulator::check::{Property, Violation};
use raft_simulator::playground::{Cause, RecordedStep};
use serde::Serialize;

use super::logs::LoggedRun;

/// Evidence about when and where a log line was written.
#[derive(Default)]
pub struct LogLineProvenance {
    /// Position of its file among all files.
    pub(super) file: usize,
    /// The beginning of the line.
    pub(super) text: String,
    /// The timestamp in the line itself.
    pub(super) seconds: Option<f64>,
    /// A hash of the words that were not understood. One of them may name a product or a group.
    pub(super) context_hash: u128,
    /// The host or container.
    pub(super) origin: Option<String>,
    /// True if the line names the server that wrote it.
    pub(super) has_server_name: bool,
    pub(super) has_group_name: bool,
    /// True if the line reports a role or a term.
    pub(super) has_state: bool,
    /// Another server that the line mentions.
    pub(super) other_server: Option<NodeId>,
}

#[derive(Clone, Copy, Debug, Serialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum ViolationDoubtReason {
    #[error("the order of these lines is not certain")]
    Order,
    #[error("these lines may come from different clusters")]
    Cluster,
}

/// Why it is not certain which events belong to a run.
#[derive(Clone, Debug, thiserror::Error)]
pub enum RunBoundaryAmbiguity {
    /// The run may contain events of another run, and may be missing events.
    #[error(
        "{} and {} disagree about where runs begin. Begin each run with the same title in all files, such as \
         `=== RUN TestA`",
        files[0],
        files[1]
    )]
    Boundaries { files: [String; 2] },
    /// No event is missing, but another run may begin with the event at the log time `seconds`.
    #[error("line {line} of {file} may begin another run. Delete that line, or add it to the other files")]
    StrayTitle { file: String, line: usize, seconds: f64 },
}

/// A violation that may come from reading the log wrongly.
#[derive(Serialize)]
pub struct DoubtfulViolation {
    pub(crate) property: Property,
    pub detail: String,
    pub doubt: ViolationDoubtReason,
    pub lines: [QuotedLine; 2],
    /// Position of the step that would violate the property.
    #[serde(skip)]
    pub step: usize,
}

#[derive(Serialize)]
pub struct QuotedLine {
    pub line: usize,
    pub text: String,
}

/// The steps of a run, and the provenance of each step at the same index.
struct StepsWithProvenance<'a> {
    steps: &'a [RecordedStep],
    provenances: &'a [LogLineProvenance],
}

impl LoggedRun {
    /// Checks whether a violation that was detected at `time` may come from misreading the log.
    /// Returns `None` if the violation is certain.
    pub fn find_doubt_about_violation(
        &self,
        violation: &Violation,
        time: VirtualTime,
    ) -> Option<DoubtfulViolation> {
        let steps = &self.recording.steps;
        let evidence = StepsWithProvenance {
            steps,
            provenances: &self.provenances,
        };

        let first_disputed_step = steps.get(self.undisputed_steps);
        if first_disputed_step.is_some_and(|step| step.at <= time) {
            Some(evidence.build_mixed_runs_doubt(violation, time))
        } else if self.is_library_log {
            evidence.find_doubt_from_text_log(violation, time)
        } else {
            None
        }
    }
}

impl StepsWithProvenance<'_> {
    /// Checks the evidence for a violation that was detected at `time` in a library's text log.
    /// Returns `None` if the violation is certain.
    fn find_doubt_from_text_log(
        &self,
        violation: &Violation,
        time: VirtualTime,
    ) -> Option<DoubtfulViolation> {
        let conflicting_steps = self.find_conflicting_steps(violation);
        let detection_step = self.steps.iter().position(|step| step.at == time)?;
        let reason = match conflicting_steps {
            Some(pair) if !self.is_order_certain(pair) => ViolationDoubtReason::Order,
            Some(pair) if self.are_from_same_cluster(pair) => return None,
            Some(_) | None => ViolationDoubtReason::Cluster,
        };

        // If the conflicting steps are unknown, quote the detecting step and its predecessor.
        let quoted_steps = conflicting_steps.unwrap_or([detection_step.saturating_sub(1), detection_step]);
        Some(DoubtfulViolation {
            property: violation.property,
            detail: violation.detail.clone(),
            doubt: reason,
            lines: quoted_steps.map(|index| self.quote_step_line(index)),
            step: quoted_steps[1],
        })
    }

    /// Returns the suspicion for a violation at `time` whose lines may come from different runs.
    fn build_mixed_runs_doubt(&self, violation: &Violation, time: VirtualTime) -> DoubtfulViolation {
        // Several steps can have this time, and any of them can be the cause. So the suspicion
        // starts at the first of them.
        let first_step = self.steps.partition_point(|step| step.at < time);
        let last_step = self
            .steps
            .partition_point(|step| step.at <= time)
            .saturating_sub(1);

        let quoted_steps = match self.find_conflicting_steps(violation) {
            Some(pair) if pair[1] <= last_step => pair,
            Some(_) | None => [last_step.saturating_sub(1), last_step],
        };
        DoubtfulViolation {
            property: violation.property,
            detail: violation.detail.clone(),
            doubt: ViolationDoubtReason::Cluster,
            lines: quoted_steps.map(|index| self.quote_step_line(index)),
            step: first_step.max(1),
        }
    }

    fn quote_step_line(&self, step_index: usize) -> QuotedLine {
        QuotedLine {
            line: self.steps[step_index].line,
            text: self.provenances[step_index].text.clone(),
        }
    }

    /// Returns the indices of a server's steps whose lines report its state.
    fn steps_with_state(&self, node: NodeId) -> impl Iterator<Item = usize> {
        (0..self.steps.len())
            .filter(move |&index| self.steps[index].node == node && self.provenances[index].has_state)
    }

    /// Returns the indices of the two steps that contradict each other, the earlier one first.
    fn find_conflicting_steps(&self, violation: &Violation) -> Option<[usize; 2]> {
        let culprit = *violation.nodes.first()?;
        let is_relevant_term = |term: Term| violation.terms.is_empty() || violation.terms.contains(&term);

        // For two leaders in one term, these are the steps in which they became leader.
        if violation.property == Property::ElectionSafety {
            let find_election_win = |node| {
                self.steps_with_state(node).find(|&index| {
                    let state = &self.steps[index].state;
                    state.role == RoleName::Leader && is_relevant_term(state.term)
                })
            };
            let earlier_leader = *violation.nodes.get(1)?;
            return Some([find_election_win(earlier_leader)?, find_election_win(culprit)?]);
        }

        // Otherwise, look for consecutive steps in which the term decreases or the vote changes.
        let later_steps = self.steps_with_state(culprit).skip(1);
        for (first, second) in self.steps_with_state(culprit).zip(later_steps) {
            let before = &self.steps[first].state;
            let after = &self.steps[second].state;
            let has_term_decreased = after.term < before.term;
            let has_vote_changed =
                before.term == after.term && before.vote.is_some() && before.vote != after.vote;
            let is_relevant = is_relevant_term(before.term) || is_relevant_term(after.term);
            if is_relevant && (has_term_decreased || has_vote_changed) {
                return Some([first, second]);
            }
        }
        None
    }

    /// True if the timestamps of both steps' servers never go back. Two steps of the same server
    /// must also have strictly increasing timestamps.
    fn is_order_certain(&self, [first, second]: [usize; 2]) -> bool {
        let timestamp = |index: usize| self.provenances[index].seconds;
        let has_monotonic_clock = |node| self.steps_with_state(node).filter_map(timestamp).is_sorted();

        let first_node = self.steps[first].node;
        let second_node = self.steps[second].node;
        if !has_monotonic_clock(first_node) || !has_monotonic_clock(second_node) {
            return false;
        }

        let is_strictly_later = timestamp(first).is_some() && timestamp(first) < timestamp(second);
        first_node != second_node || is_strictly_later
    }

    /// True if there is enough evidence that two steps come from the same cluster.
    fn are_from_same_cluster(&self, [first, second]: [usize; 2]) -> bool {
        let first_line = &self.provenances[first];
        let second_line = &self.provenances[second];
        if first_line.context_hash != second_line.context_hash {
            return false;
        }

        // A cluster that is created again from scratch reuses the same names and terms.
        let nodes = [self.steps[first].node, self.steps[second].node];
        let is_fresh_start = |step: &RecordedStep| {
            matches!(step.cause, Cause::Start)
                && step.state.term <= Term::new(1)
                && nodes.contains(&step.node)
        };
        let mut steps_between = self.steps.iter().take(second + 1).skip(first + 1);
        if steps_between.any(is_fresh_start) {
            return false;
        }

        let have_server_names = first_line.has_server_name && second_line.has_server_name;
        let is_same_file = first_line.file == second_line.file;
        if nodes[0] == nodes[1] {
            return have_server_names && is_same_file && first_line.origin == second_line.origin;
        }

        // By passing several files, the user says that they belong to one cluster.
        if !is_same_file {
            return true;
        }
        have_server_names && (first_line.has_group_name || self.have_common_contact(nodes))
    }

    /// True if one server mentions the other, or if both deal with the same third server.
    fn have_common_contact(&self, [first, second]: [NodeId; 2]) -> bool {
        !self
            .collect_servers_linked_by_mentions(first)
            .is_disjoint(&self.collect_servers_linked_by_mentions(second))
    }

    /// Returns the servers that mention `node` or that it mentions. If there are any, the result
    /// also includes `node` itself.
    fn collect_servers_linked_by_mentions(&self, node: NodeId) -> BTreeSet<NodeId> {
        let mut contacts = BTreeSet::new();
        for (step, provenance) in self.steps.iter().zip(self.provenances) {
            let is_author_certain = provenance.has_server_name || provenance.origin.is_some();
            if is_author_certain
                && let Some(other_server) = provenance.other_server
                && (step.node == node || other_server == node)
            {
                contacts.extend([step.node, other_server]);
            }
        }
        contacts
    }
}
