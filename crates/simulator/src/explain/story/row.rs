//! A row of the Story.

use std::sync::Arc;

use raft_consensus::types::{NodeId, VirtualTime};

use super::row_content::{RequestStatus, RowContent};
use super::{StoryLine, Weight};
use crate::explain::cause::StoryLineId;
use crate::explain::faults::FaultHistory;
use crate::explain::faults::side_effects::RepartitionSideEffect;
use crate::explain::line_facts::LifelineServerState;
use crate::playground::names::ServerNames;

/// An outcome at its place. It keeps its earlier states, so that a frame in the past only looks them up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoryRow {
    /// The index of the line that has begun it. One line can begin several rows.
    pub first: usize,
    /// That line.
    pub head: StoryLine,
    /// The lines that are folded beneath it, by index. Each line is in one row.
    pub lines: Vec<usize>,
    /// The servers as they are when the next row begins.
    pub lifelines: Arc<[LifelineServerState]>,
    pub(super) names: Arc<ServerNames>,
    /// The faults after its first line.
    pub(super) faults: Arc<FaultHistory>,
    /// True if a script has given its command, and not the user.
    pub(super) is_scripted: bool,
    /// The index of the line that has closed it.
    pub(super) closed_by: Option<usize>,
    /// Each state with the line that caused it. There is at least one.
    pub(super) states: Vec<(usize, RowContent)>,
}

impl StoryRow {
    /// Returns its state when this number of lines had happened. A later row has its last state.
    pub fn after(&self, passed: usize) -> &RowContent {
        let known = self.states.partition_point(|(line, _)| *line < passed);
        &self.states[known.checked_sub(1).unwrap_or(self.states.len() - 1)].1
    }

    /// True if it can still change after this number of lines.
    pub fn is_open_after(&self, passed: usize) -> bool {
        self.closed_by.is_none_or(|line| line >= passed)
    }

    /// Returns the servers that its partition has reconnected.
    pub(super) fn repartition_side_effect(&self) -> Option<RepartitionSideEffect> {
        let all: Vec<NodeId> = self.lifelines.iter().map(|own| own.id).collect();
        self.faults.reconnection(StoryLineId(self.head.ordinal), &all)
    }

    /// Returns its last state.
    pub fn latest(&self) -> &RowContent {
        &self.states[self.states.len() - 1].1
    }

    /// Returns its importance. Its first line can be a command that has only caused it.
    pub fn weight(&self) -> Weight {
        match self.latest() {
            RowContent::Results(_) => Weight::Turn,
            RowContent::Workload(_) | RowContent::Omitted(_) => Weight::Step,
            _ => self.head.weight,
        }
    }

    /// Returns the time and the server at which it stands after `passed` lines.
    pub fn place(&self, passed: usize) -> (VirtualTime, Option<NodeId>) {
        let content = self.after(passed);
        match (content, content.winner()) {
            (RowContent::Violation(violation), _) => (violation.at, None),
            (_, Some(winner)) => (winner.at, Some(winner.id)),
            (_, None) => (self.head.at, self.head.node),
        }
    }

    /// Returns the line that explains its state after `passed` lines: the one that has decided it.
    pub fn deciding_line(&self, passed: usize) -> usize {
        let first_with = |is_decided: &dyn Fn(&RowContent) -> bool| {
            let mut states = self.states.iter();
            states.find(|(_, state)| is_decided(state)).map(|(line, _)| *line)
        };
        let line = match self.after(passed) {
            content if content.winner().is_some() => first_with(&|state| state.winner().is_some()),
            RowContent::Request(request) if request.status() != RequestStatus::Waits => {
                let decided = first_with(
                    &|state| matches!(state, RowContent::Request(own) if own.status() == request.status()),
                );
                if request.status() == RequestStatus::Refused && request.entry.is_none() {
                    // The server gives its reason before its answer leaves.
                    self.lines.iter().copied().rfind(|line| Some(*line) < decided)
                } else {
                    decided
                }
            }
            RowContent::Repair(repair) if !repair.deleted.named.is_empty() => {
                first_with(&|state| matches!(state, RowContent::Repair(own) if !own.deleted.named.is_empty()))
            }
            content @ (RowContent::Violation(_) | RowContent::Actions(_)) => {
                first_with(&|state| state == content)
            }
            RowContent::Event(..) | RowContent::Results(_) | RowContent::Omitted(_) => Some(self.first),
            _ => None,
        };

        let latest = self.lines.iter().rev().find(|line| **line < passed);
        line.or(latest.copied()).unwrap_or(self.first)
    }
}
