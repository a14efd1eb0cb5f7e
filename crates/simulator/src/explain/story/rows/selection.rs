//! Chooses the rows for a view that has no room for all.

use std::ops::Range;

use super::StoryRows;
use crate::explain::line_facts::LifelineRole;
use crate::explain::story::row_content::{RequestStatus, RowContent, RowEventKind, TrackedRequest};

/// For each row that is shown, this number of rows is looked at. So a frame costs the same in a long run.
const SEARCHED: usize = 20;

/// The order in which rows give way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RowPriority {
    /// The lifelines, the logs or a later row say enough.
    Routine,
    /// It explains a result.
    Reason,
    /// A new leader, a command, a fault, or the fate of a request.
    Essential,
}

impl StoryRows {
    /// Returns up to `room` of these rows, in order, by their places in [`all`](Self::all). The less
    /// important ones give way first, and among equals the older ones.
    pub fn most_important(&self, rows: Range<usize>, room: usize) -> Vec<usize> {
        let searched = rows.rev().take(SEARCHED * room);
        let mut ranked: Vec<(RowPriority, usize)> = searched.map(|row| (self.rank(row), row)).collect();

        // No later row would show that this leader's lifeline has ended.
        let is_undecided =
            |row: usize| matches!(self.kept[row].latest(), RowContent::Election(own) if own.winner.is_none());
        let mut latest = ranked
            .iter_mut()
            .take_while(|(priority, row)| *priority != RowPriority::Essential || is_undecided(*row));
        if let Some((priority, _)) = latest.find(|(_, row)| self.changes_leaders(*row)) {
            *priority = RowPriority::Essential;
        }
        // The newest outcome shows what the last command has led to. Snapshots come by themselves.
        let is_news = |row: usize| {
            !matches!(
                self.kept[row].latest(),
                RowContent::Snapshots(_) | RowContent::Workload(_)
            )
        };
        if let Some((priority, _)) = ranked.iter_mut().find(|(_, row)| is_news(*row)) {
            *priority = RowPriority::Essential;
        }

        ranked.sort_unstable();

        let mut chosen: Vec<usize> = ranked.iter().rev().take(room).map(|(_, row)| *row).collect();
        chosen.sort_unstable();
        chosen
    }

    /// True if a row is among the last to give way.
    pub fn is_essential(&self, row: usize) -> bool {
        self.rank(row) == RowPriority::Essential
    }

    fn changes_leaders(&self, row: usize) -> bool {
        let leaders = |row: usize| {
            let lifelines = self.kept[row].lifelines.iter();
            lifelines
                .filter(|own| own.role == LifelineRole::Leader)
                .map(|own| own.id)
        };
        row > 0 && !leaders(row).eq(leaders(row - 1))
    }

    fn rank(&self, row: usize) -> RowPriority {
        let is_outdated = |told: &TrackedRequest| {
            let is_interim = matches!(told.status(), RequestStatus::Waits | RequestStatus::Doomed);
            is_interim
                && self
                    .requests
                    .get(told.id)
                    .is_some_and(|(latest, _)| latest.status() != told.status())
        };
        match self.kept[row].latest() {
            // While elections keep failing, that is the news.
            RowContent::Election(election)
                if election.failure.is_some() && self.joinable.election == Some(self.taken + row) =>
            {
                RowPriority::Essential
            }
            RowContent::Election(election) if election.winner.is_none() => RowPriority::Routine,
            RowContent::Repair(repair) if repair.deleted.named.is_empty() => RowPriority::Routine,
            RowContent::Snapshots(_)
            | RowContent::Event(RowEventKind::Deposed | RowEventKind::NewServer(_), _) => {
                RowPriority::Routine
            }
            RowContent::Results(requests) if requests.iter().all(is_outdated) => RowPriority::Reason,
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
}
