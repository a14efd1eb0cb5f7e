//! Decides if a violation in a log is certain. It is not if the files disagree about its run.
//!
//! The text log of a library can also be in any order, and can mix clusters in ways that no list of spellings
//! covers. So a violation needs evidence for the order and the cluster of its two lines. Without that, it is
//! a suspicion.
//!
//! Two lines prove a violation only if all of this is true:
//!
//! - The times of their servers never go back. Two lines of one server have different times.
//! - Apart from the event, the server and the time, both lines have the same words. Another word could name
//!   another product or Raft group.
//! - Two servers mention each other or a common third one, name the same group, or have separate files.
//! - Neither server starts from nothing between the two lines.

use std::collections::BTreeSet;

use raft_consensus::RoleName;
use raft_consensus::types::{NodeId, Term, VirtualTime};
use raft_simulator::check::{Property, Violation};
use raft_simulator::playground::{Cause, RecordedStep};
use serde::Serialize;

use super::logs::LoggedRun;

/// What a line of a library says besides its event.
#[derive(Default)]
pub struct LogLineProvenance {
    /// Position of its file among all files.
    pub(super) file: usize,
    /// The beginning of the line.
    pub(super) text: String,
    /// Its own time.
    pub(super) seconds: Option<f64>,
    /// A hash of the words that were not understood. One of them may name a product or a group.
    pub(super) frame: u128,
    /// The host or container.
    pub(super) origin: Option<String>,
    pub(super) names_server: bool,
    pub(super) names_group: bool,
    pub(super) has_state: bool,
    /// Another server that it mentions.
    pub(super) other: Option<NodeId>,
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
    /// The run may have events of another run, and may lack some of its own.
    #[error(
        "{} and {} disagree about where runs begin. Begin each run with the same title in all files, such as \
         `=== RUN TestA`",
        files[0],
        files[1]
    )]
    Boundaries { files: [String; 2] },
    /// The run lacks no event. But another run may begin with the event at `seconds`, a time in the log.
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

/// The steps of a run, each with its source.
struct StepsWithProvenance<'a> {
    steps: &'a [RecordedStep],
    sources: &'a [LogLineProvenance],
}

impl LoggedRun {
    /// Returns `None` if the violation, which was found at this time, is certain.
    pub fn find_suspicion(&self, violation: &Violation, at: VirtualTime) -> Option<DoubtfulViolation> {
        let steps = &self.recording.steps;
        let evidence = StepsWithProvenance {
            steps,
            sources: &self.sources,
        };

        let first_disputed = steps.get(self.undisputed_steps);
        if first_disputed.is_some_and(|step| step.at <= at) {
            Some(evidence.suspect_mixed_runs(violation, at))
        } else if self.is_text {
            evidence.suspicion(violation, at)
        } else {
            None
        }
    }
}

impl StepsWithProvenance<'_> {
    /// Returns `None` if the violation, which was found at this time, is certain.
    fn suspicion(&self, violation: &Violation, at: VirtualTime) -> Option<DoubtfulViolation> {
        let pair = self.pair(violation);
        let found = self.steps.iter().position(|step| step.at == at)?;
        let reason = match pair {
            Some(pair) if !self.is_ordered(pair) => ViolationDoubtReason::Order,
            Some(pair) if self.is_one_cluster(pair) => return None,
            Some(_) | None => ViolationDoubtReason::Cluster,
        };

        let pair = pair.unwrap_or([found.saturating_sub(1), found]);
        Some(DoubtfulViolation {
            property: violation.property,
            detail: violation.detail.clone(),
            doubt: reason,
            lines: pair.map(|place| self.quote(place)),
            step: pair[1],
        })
    }

    /// Returns the suspicion for a violation whose lines may come from different runs.
    fn suspect_mixed_runs(&self, violation: &Violation, at: VirtualTime) -> DoubtfulViolation {
        // Several steps can have this time, and any of them can be the cause. So all of them are cut off.
        let first_step = self.steps.partition_point(|step| step.at < at);
        let last_step = self.steps.partition_point(|step| step.at <= at).saturating_sub(1);
        let pair = self.pair(violation).filter(|pair| pair[1] <= last_step);
        let pair = pair.unwrap_or([last_step.saturating_sub(1), last_step]);

        DoubtfulViolation {
            property: violation.property,
            detail: violation.detail.clone(),
            doubt: ViolationDoubtReason::Cluster,
            lines: pair.map(|place| self.quote(place)),
            step: first_step.max(1),
        }
    }

    fn quote(&self, place: usize) -> QuotedLine {
        QuotedLine {
            line: self.steps[place].line,
            text: self.sources[place].text.clone(),
        }
    }

    /// Returns the steps of a server whose lines say something about its state.
    fn stated(&self, node: NodeId) -> impl Iterator<Item = usize> {
        (0..self.steps.len())
            .filter(move |&place| self.steps[place].node == node && self.sources[place].has_state)
    }

    /// Returns the two steps that contradict each other, the earlier one first.
    fn pair(&self, violation: &Violation) -> Option<[usize; 2]> {
        let state = |place: usize| &self.steps[place].state;
        let is_concerned =
            |place: usize| violation.terms.is_empty() || violation.terms.contains(&state(place).term);
        let culprit = *violation.nodes.first()?;
        if violation.property == Property::ElectionSafety {
            let victory = |node| {
                self.stated(node)
                    .find(|&place| state(place).role == RoleName::Leader && is_concerned(place))
            };
            return Some([victory(*violation.nodes.get(1)?)?, victory(culprit)?]);
        }

        let mut pairs = self.stated(culprit).zip(self.stated(culprit).skip(1));
        let pair = pairs.find(|&(first, second)| {
            let (before, after) = (state(first), state(second));
            let has_other_vote =
                before.term == after.term && before.vote.is_some() && before.vote != after.vote;
            (after.term < before.term || has_other_vote) && (is_concerned(first) || is_concerned(second))
        });
        pair.map(Into::into)
    }

    /// True if the times of both servers never go back, and if they decide between two lines of one server.
    fn is_ordered(&self, [first, second]: [usize; 2]) -> bool {
        let time = |place: usize| self.sources[place].seconds;
        let nodes = [self.steps[first].node, self.steps[second].node];
        let goes_on = |node: &NodeId| self.stated(*node).filter_map(time).is_sorted();
        let is_later = time(first).is_some() && time(first) < time(second);
        nodes.iter().all(goes_on) && (nodes[0] != nodes[1] || is_later)
    }

    fn is_one_cluster(&self, [first, second]: [usize; 2]) -> bool {
        let (one, other) = (&self.sources[first], &self.sources[second]);
        let nodes = [self.steps[first].node, self.steps[second].node];

        // A cluster that is founded again uses the same names and terms.
        let is_founding = |step: &RecordedStep| {
            matches!(step.cause, Cause::Start)
                && step.state.term <= Term::new(1)
                && nodes.contains(&step.node)
        };
        if one.frame != other.frame
            || self
                .steps
                .iter()
                .take(second + 1)
                .skip(first + 1)
                .any(is_founding)
        {
            return false;
        }

        let are_named = one.names_server && other.names_server;
        if nodes[0] == nodes[1] {
            return are_named && one.origin == other.origin && one.file == other.file;
        }
        // By naming several files, the user says that they belong to one cluster.
        one.file != other.file || are_named && (one.names_group || self.know_each_other(nodes))
    }

    /// True if one server mentions the other, or if both deal with the same third one.
    fn know_each_other(&self, nodes: [NodeId; 2]) -> bool {
        let [one, other] = nodes.map(|node| {
            let certain = self
                .steps
                .iter()
                .zip(self.sources)
                .filter(|(_, source)| source.names_server || source.origin.is_some());
            let links = certain.filter_map(|(step, source)| Some([step.node, source.other?]));
            links
                .filter(|link| link.contains(&node))
                .flatten()
                .collect::<BTreeSet<_>>()
        });
        !one.is_disjoint(&other)
    }
}
