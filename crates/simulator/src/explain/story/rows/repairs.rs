//! The rows of servers that start, catch up and take snapshots.

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, LogPosition, NodeId};

use super::{Now, Rows};
use crate::explain::meaning::Stretch;
use crate::explain::story::outcome::{Outcome, Repair};

impl Rows {
    pub(super) fn start(
        &mut self,
        now: Now<'_>,
        node: NodeId,
        unsynced: &Stretch,
        last: LogPosition,
    ) -> usize {
        self.requests.add_copies(node, unsynced);
        self.requests.recover(node, last);
        self.behind.remove(&node);

        // In a foreign log, no command comes before.
        let row = match self.last_open() {
            Some((number, row)) if matches!(row.latest(), Outcome::Actions(_)) => number,
            _ => self.event(now),
        };
        self.of_follower.insert(node, row);
        row
    }

    pub(super) fn save(
        &mut self,
        now: Now<'_>,
        node: NodeId,
        entries: &Stretch,
        is_caught_up: bool,
    ) -> Option<usize> {
        self.requests.add_copies(node, entries);
        if is_caught_up && self.behind.contains(&node) {
            self.repair(now, node, |repair| repair.is_done = true);
            self.behind.remove(&node);
        }
        self.row_of_copy(Some(node), entries)
    }

    pub(super) fn repair(
        &mut self,
        now: Now<'_>,
        follower: NodeId,
        change: impl FnOnce(&mut Repair),
    ) -> usize {
        let row = self.if_open(self.joinable.repairs.get(&follower).copied());
        let row = row.unwrap_or_else(|| {
            let repair = Repair {
                follower,
                deleted: Stretch::default(),
                has_snapshot: false,
                is_done: false,
            };
            self.begin(now, Outcome::Repair(repair))
        });

        self.joinable.repairs.insert(follower, row);
        self.of_follower.insert(follower, row);
        self.behind.insert(follower);
        self.change(row, |outcome| {
            if let Outcome::Repair(repair) = outcome {
                repair.is_done = false;
                change(repair);
            }
        });
        row
    }

    pub(super) fn delete(&mut self, now: Now<'_>, node: NodeId, entries: &Stretch) -> usize {
        self.requests.delete_copies(node, entries);
        self.repair(now, node, |repair| repair.deleted = entries.clone())
    }

    pub(super) fn install(&mut self, now: Now<'_>, node: NodeId, last: LogIndex, keeps_rest: bool) -> usize {
        self.requests.install(node, last, keeps_rest);
        self.repair(now, node, |repair| repair.has_snapshot = true)
    }

    pub(super) fn snapshot(&mut self, now: Now<'_>, node: NodeId) -> usize {
        let row = self.if_open(self.joinable.snapshots);
        let row = row.unwrap_or_else(|| self.begin(now, Outcome::Snapshots(BTreeSet::new())));

        self.joinable.snapshots = Some(row);
        self.change(row, |outcome| {
            if let Outcome::Snapshots(nodes) = outcome {
                nodes.insert(node);
            }
        });
        row
    }
}
