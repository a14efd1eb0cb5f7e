//! Chooses the rows for a view that has no room for all.

use std::ops::Range;

use super::Rows;
use crate::explain::meaning::Standing;
use crate::explain::story::outcome::{EventKind, Outcome, Request, Status};

/// For each row that is shown, this number of rows is looked at. So a frame costs the same in a long run.
const SEARCHED: usize = 20;

/// The order in which rows give way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// The lifelines, the logs or a later row say enough.
    Routine,
    /// It explains a result.
    Reason,
    /// A new leader, a command, a fault, or the fate of a request.
    Essential,
}

impl Rows {
    /// Returns up to `room` of these rows, in order, by their places in [`all`](Self::all). The less
    /// important ones give way first, and among equals the older ones.
    pub fn most_important(&self, rows: Range<usize>, room: usize) -> Vec<usize> {
        let searched = rows.rev().take(SEARCHED * room);
        let mut ranked: Vec<(Rank, usize)> = searched.map(|row| (self.rank(row), row)).collect();

        // No later row would show that this leader's lifeline has ended.
        let is_undecided =
            |row: usize| matches!(self.kept[row].latest(), Outcome::Election(own) if own.winner.is_none());
        let mut latest = ranked
            .iter_mut()
            .take_while(|(rank, row)| *rank != Rank::Essential || is_undecided(*row));
        if let Some((rank, _)) = latest.find(|(_, row)| self.changes_leaders(*row)) {
            *rank = Rank::Essential;
        }
        // The newest outcome shows what the last command has led to. Snapshots come by themselves.
        let is_news = |row: usize| {
            !matches!(
                self.kept[row].latest(),
                Outcome::Snapshots(_) | Outcome::Workload(_)
            )
        };
        if let Some((rank, _)) = ranked.iter_mut().find(|(_, row)| is_news(*row)) {
            *rank = Rank::Essential;
        }

        ranked.sort_unstable();

        let mut chosen: Vec<usize> = ranked.iter().rev().take(room).map(|(_, row)| *row).collect();
        chosen.sort_unstable();
        chosen
    }

    /// True if a row is among the last to give way.
    pub fn is_essential(&self, row: usize) -> bool {
        self.rank(row) == Rank::Essential
    }

    fn changes_leaders(&self, row: usize) -> bool {
        let leaders = |row: usize| {
            let lifelines = self.kept[row].lifelines.iter();
            lifelines
                .filter(|own| own.standing == Standing::Leader)
                .map(|own| own.id)
        };
        row > 0 && !leaders(row).eq(leaders(row - 1))
    }

    fn rank(&self, row: usize) -> Rank {
        let is_outdated = |told: &Request| {
            let is_interim = matches!(told.status(), Status::Waits | Status::Doomed);
            is_interim
                && self
                    .requests
                    .get(told.id)
                    .is_some_and(|(latest, _)| latest.status() != told.status())
        };
        match self.kept[row].latest() {
            // While elections keep failing, that is the news.
            Outcome::Election(election)
                if election.failure.is_some() && self.joinable.election == Some(self.taken + row) =>
            {
                Rank::Essential
            }
            Outcome::Election(election) if election.winner.is_none() => Rank::Routine,
            Outcome::Repair(repair) if repair.deleted.named.is_empty() => Rank::Routine,
            Outcome::Snapshots(_) | Outcome::Event(EventKind::Deposed | EventKind::NewServer(_), _) => {
                Rank::Routine
            }
            Outcome::Results(requests) if requests.iter().all(is_outdated) => Rank::Reason,
            Outcome::Violation(violation) if violation.is_side_effect => Rank::Reason,
            Outcome::Repair(_)
            | Outcome::Workload(_)
            | Outcome::Entries(_)
            | Outcome::Event(EventKind::Other, _) => Rank::Reason,
            Outcome::Election(_)
            | Outcome::Actions(_)
            | Outcome::Request(_)
            | Outcome::Results(_)
            | Outcome::Violation(_)
            | Outcome::Omitted(_)
            | Outcome::Event(EventKind::Failure, _) => Rank::Essential,
        }
    }
}
