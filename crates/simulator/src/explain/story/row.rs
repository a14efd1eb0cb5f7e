//! A row of the Story.

use std::sync::Arc;

use raft_consensus::types::{NodeId, VirtualTime};

use super::row_content::{RequestStatus, RowContent, TrackedRequest};
use super::{StoryLine, Weight};
use crate::explain::cause::StoryLineId;
use crate::explain::faults::FaultHistory;
use crate::explain::faults::side_effects::RepartitionSideEffect;
use crate::explain::line_facts::LifelineServerState;
use crate::playground::names::ServerNames;

/// A group of lines with one outcome, such as an election or a request.
///
/// A row keeps its earlier states, so that a frame in the past only has to look them up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoryRow {
    /// Index of the line that began the row. One line can begin several rows.
    pub first_line_index: usize,
    /// A copy of the line that began the row.
    pub head_line: StoryLine,
    /// Indices of the lines that are folded beneath the row. Each line is in exactly one row.
    pub line_indices: Vec<usize>,
    /// The state of the servers when the next row begins.
    pub lifelines: Arc<[LifelineServerState]>,
    pub(super) names: Arc<ServerNames>,
    /// The faults after the row's first line.
    pub(super) faults: Arc<FaultHistory>,
    /// True if the row's command came from a script, and not from the user.
    pub(super) is_scripted: bool,
    /// Index of the line that closed the row.
    pub(super) closed_by: Option<usize>,
    /// Each state of the row, with the index of the line that caused it. Never empty.
    pub(super) states: Vec<(usize, RowContent)>,
}

impl StoryRow {
    /// Returns the row's content when `line_count` lines had happened. A row that had not begun by
    /// then returns its final content.
    pub fn content_after(&self, line_count: usize) -> &RowContent {
        let reached_state_count = self.states.partition_point(|(line, _)| *line < line_count);
        if reached_state_count == 0 {
            return self.latest_content();
        }

        let (_, content) = &self.states[reached_state_count - 1];
        content
    }

    /// True if the row can still change after `line_count` lines.
    pub fn is_open_after(&self, line_count: usize) -> bool {
        self.closed_by.is_none_or(|line| line >= line_count)
    }

    /// Returns the servers that the row's partition command reconnected, by replacing an earlier
    /// partition.
    pub(super) fn repartition_side_effect(&self) -> Option<RepartitionSideEffect> {
        let servers: Vec<NodeId> = self.lifelines.iter().map(|server| server.id).collect();
        self.faults
            .find_repartition_side_effect(StoryLineId(self.head_line.ordinal), &servers)
    }

    /// Returns the row's most recent content.
    pub fn latest_content(&self) -> &RowContent {
        let (_, content) = &self.states[self.states.len() - 1];
        content
    }

    /// Returns the row's importance. It can differ from the weight of the first line, which may be
    /// a command that merely caused the row.
    pub fn weight(&self) -> Weight {
        match self.latest_content() {
            RowContent::Results(_) => Weight::Turn,
            RowContent::Workload(_) | RowContent::Omitted(_) => Weight::Step,
            _ => self.head_line.weight,
        }
    }

    /// Returns the time and the server that the row is shown with after `line_count` lines.
    pub fn time_and_server(&self, line_count: usize) -> (VirtualTime, Option<NodeId>) {
        let StoryLine { at, node, .. } = self.head_line;
        match self.content_after(line_count) {
            RowContent::Violation(violation) => (violation.at, None),
            RowContent::Repair(repair) => (repair.done_at.unwrap_or(at), node),
            content => content
                .winner()
                .map_or((at, node), |winner| (winner.at, Some(winner.id))),
        }
    }

    /// Returns the index of the line that decided the row's state after `line_count` lines, e.g.
    /// the win of an election. If nothing is decided, returns the row's latest line until then.
    pub fn deciding_line_index(&self, line_count: usize) -> usize {
        let has_deleted_entries = |state: &RowContent| matches!(state, RowContent::Repair(repair) if !repair.deleted.labelled_entries.is_empty());
        let deciding_line = match self.content_after(line_count) {
            content if content.winner().is_some() => self.find_first_change(|state| state.winner().is_some()),
            RowContent::Request(request) if request.status() != RequestStatus::Pending => {
                self.find_line_deciding_request(request)
            }
            content if has_deleted_entries(content) => self.find_first_change(has_deleted_entries),
            content @ (RowContent::Violation(_) | RowContent::Actions(_)) => {
                self.find_first_change(|state| state == content)
            }
            RowContent::Event(..) | RowContent::Results(_) | RowContent::Omitted(_) => {
                Some(self.first_line_index)
            }
            _ => None,
        };

        let latest_line = self.line_indices.iter().copied().rfind(|line| *line < line_count);
        deciding_line.or(latest_line).unwrap_or(self.first_line_index)
    }

    /// Returns the index of the line that explains the status of the row's `request`.
    fn find_line_deciding_request(&self, request: &TrackedRequest) -> Option<usize> {
        let status = request.status();
        let status_line = self.find_first_change(
            |state| matches!(state, RowContent::Request(earlier) if earlier.status() == status),
        )?;

        // A server that refuses a request gives its reason in the line before its answer.
        if status == RequestStatus::Refused && request.entry.is_none() {
            return self
                .line_indices
                .iter()
                .copied()
                .rfind(|line| *line < status_line);
        }
        Some(status_line)
    }

    /// Returns the index of the first line that put the row into a state that `is_match` accepts.
    fn find_first_change(&self, is_match: impl Fn(&RowContent) -> bool) -> Option<usize> {
        let (line, _) = self.states.iter().find(|(_, state)| is_match(state))?;
        Some(*line)
    }
}
