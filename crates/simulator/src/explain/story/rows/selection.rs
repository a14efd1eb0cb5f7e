//! Chooses the rows for a view that has no room for all of them.

use std::ops::Range;

use super::StoryRows;
use crate::explain::line_facts::LifelineRole;
use crate::explain::story::row_content::{RequestStatus, RowContent, RowEventKind, TrackedRequest};

/// Number of rows that are considered for each row that is shown. The limit keeps the cost of a
/// frame constant in a long run.
const SEARCHED_PER_SHOWN_ROW: usize = 20;

/// How important it is to show a row, least first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RowPriority {
    /// The lifelines, the logs or a later row say enough.
    Routine,
    /// The row explains a result.
    Reason,
    /// A new leader, a command, a fault, or the fate of a request.
    Essential,
    /// A violation that a client can notice.
    Harm,
}

/// A row that competes for a place in the view. Sorts by priority, and then from old to new.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct RankedRow {
    priority: RowPriority,
    index: usize,
}

impl StoryRows {
    /// Returns up to `limit` of the `row_indices`, in ascending order. Less important rows are left
    /// out first, and among equals the older ones. The indices refer to [`all`](Self::all).
    pub fn select_most_important(&self, row_indices: Range<usize>, limit: usize) -> Vec<usize> {
        let newest_first = row_indices.rev().take(SEARCHED_PER_SHOWN_ROW * limit);
        let mut ranked_rows: Vec<RankedRow> = newest_first
            .map(|index| RankedRow {
                priority: self.row_priority(index),
                index,
            })
            .collect();
        self.promote_latest_leader_change(&mut ranked_rows);
        self.promote_latest_outcome(&mut ranked_rows);

        ranked_rows.sort_unstable();
        let best_rows = ranked_rows.iter().rev().take(limit);
        let mut chosen_indices: Vec<usize> = best_rows.map(|row| row.index).collect();
        chosen_indices.sort_unstable();
        chosen_indices
    }

    /// Makes the latest change of leaders essential, unless an essential row follows it. Otherwise
    /// no visible row would show that a leader's lifeline has ended.
    fn promote_latest_leader_change(&self, newest_first: &mut [RankedRow]) {
        for row in newest_first {
            let content = self.rows[row.index].latest_content();
            let is_undecided_election =
                matches!(content, RowContent::Election(election) if election.winner.is_none());
            if row.priority >= RowPriority::Essential && !is_undecided_election {
                return;
            }

            if self.changes_leaders(row.index) {
                row.priority = RowPriority::Essential;
                return;
            }
        }
    }

    /// Makes the newest outcome essential, because it shows what the last command has led to.
    /// Snapshots and the workload don't count, because they happen by themselves.
    fn promote_latest_outcome(&self, newest_first: &mut [RankedRow]) {
        for row in newest_first {
            let content = self.rows[row.index].latest_content();
            let is_background = matches!(content, RowContent::Snapshots(_) | RowContent::Workload(_));
            if !is_background {
                row.priority = row.priority.max(RowPriority::Essential);
                return;
            }
        }
    }

    /// True if a row is among the last to be left out when a view has too little room.
    pub fn is_essential(&self, row_index: usize) -> bool {
        self.row_priority(row_index) >= RowPriority::Essential
    }

    /// True if a row ends with different leaders than the row before it.
    fn changes_leaders(&self, row_index: usize) -> bool {
        let leaders_after = |index: usize| {
            let servers = self.rows[index].lifelines.iter();
            servers
                .filter(|server| server.role == LifelineRole::Leader)
                .map(|leader| leader.id)
        };
        row_index > 0 && !leaders_after(row_index).eq(leaders_after(row_index - 1))
    }

    fn row_priority(&self, row_index: usize) -> RowPriority {
        let is_current_election = self.mergeable.election == Some(self.removed_count + row_index);
        match self.rows[row_index].latest_content() {
            RowContent::Violation(violation) if violation.property.protects_clients() => RowPriority::Harm,

            // While elections keep failing, that is the main news.
            RowContent::Election(election) if election.failure().is_some() && is_current_election => {
                RowPriority::Essential
            }

            RowContent::Election(election) if election.winner.is_none() => RowPriority::Routine,
            RowContent::Repair(repair) if repair.deleted.labelled_entries.is_empty() => RowPriority::Routine,
            RowContent::Snapshots(_)
            | RowContent::Event(RowEventKind::Deposed | RowEventKind::NewServer(_), _) => {
                RowPriority::Routine
            }

            RowContent::Results(requests)
                if requests.iter().all(|request| self.is_status_outdated(request)) =>
            {
                RowPriority::Reason
            }
            RowContent::Violation(violation) if violation.is_side_effect => RowPriority::Reason,
            RowContent::Repair(_)
            | RowContent::Workload(_)
            | RowContent::Entries(_)
            | RowContent::Event(RowEventKind::Other, _) => RowPriority::Reason,

            RowContent::Election(_)
            | RowContent::Actions(_)
            | RowContent::Request(_)
            | RowContent::Results(_)
            | RowContent::Violation(_)
            | RowContent::Omitted(_)
            | RowContent::Event(RowEventKind::Failure, _) => RowPriority::Essential,
        }
    }

    /// True if a row's copy of a request has an interim status that has changed since.
    fn is_status_outdated(&self, request_in_row: &TrackedRequest) -> bool {
        let Some((current, _)) = self.requests.get(request_in_row.id) else {
            return false;
        };
        let status_in_row = request_in_row.status();
        let is_interim = matches!(status_in_row, RequestStatus::Pending | RequestStatus::Doomed);
        is_interim && current.status() != status_in_row
    }
}
