//! The rows of servers that start, catch up and take snapshots.

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, LogPosition, NodeId};

use super::{IncomingStoryLine, StoryRows};
use crate::explain::line_facts::LabelledEntryRange;
use crate::explain::story::row_content::{LogRepairSummary, RowContent};

impl StoryRows {
    pub(super) fn start(
        &mut self,
        current: IncomingStoryLine<'_>,
        node: NodeId,
        unsynced: &LabelledEntryRange,
        last: LogPosition,
    ) -> usize {
        self.requests.add_copies(node, unsynced);
        self.requests.recover(node, last);
        self.behind.remove(&node);

        // In a foreign log, no command comes before.
        let row = match self.last_open() {
            Some((number, row)) if matches!(row.latest(), RowContent::Actions(_)) => number,
            _ => self.event(current),
        };
        self.of_follower.insert(node, row);
        row
    }

    pub(super) fn save(
        &mut self,
        current: IncomingStoryLine<'_>,
        node: NodeId,
        entries: &LabelledEntryRange,
        is_caught_up: bool,
    ) -> Option<usize> {
        self.requests.add_copies(node, entries);
        if is_caught_up && self.behind.contains(&node) {
            self.repair(current, node, |repair| repair.is_done = true);
            self.behind.remove(&node);
        }
        self.row_of_copy(Some(node), entries)
    }

    pub(super) fn repair(
        &mut self,
        current: IncomingStoryLine<'_>,
        follower: NodeId,
        change: impl FnOnce(&mut LogRepairSummary),
    ) -> usize {
        let row = self.if_open(self.joinable.repairs.get(&follower).copied());
        let row = row.unwrap_or_else(|| {
            let repair = LogRepairSummary {
                follower,
                deleted: LabelledEntryRange::default(),
                has_snapshot: false,
                is_done: false,
            };
            self.begin(current, RowContent::Repair(repair))
        });

        self.joinable.repairs.insert(follower, row);
        self.of_follower.insert(follower, row);
        self.behind.insert(follower);
        self.change(row, |content| {
            if let RowContent::Repair(repair) = content {
                repair.is_done = false;
                change(repair);
            }
        });
        row
    }

    pub(super) fn delete(
        &mut self,
        current: IncomingStoryLine<'_>,
        node: NodeId,
        entries: &LabelledEntryRange,
    ) -> usize {
        self.requests.delete_copies(node, entries);
        self.repair(current, node, |repair| repair.deleted = entries.clone())
    }

    pub(super) fn install(
        &mut self,
        current: IncomingStoryLine<'_>,
        node: NodeId,
        last: LogIndex,
        keeps_rest: bool,
    ) -> usize {
        self.requests.install(node, last, keeps_rest);
        self.repair(current, node, |repair| repair.has_snapshot = true)
    }

    pub(super) fn snapshot(&mut self, current: IncomingStoryLine<'_>, node: NodeId) -> usize {
        let row = self.if_open(self.joinable.snapshots);
        let row = row.unwrap_or_else(|| self.begin(current, RowContent::Snapshots(BTreeSet::new())));

        self.joinable.snapshots = Some(row);
        self.change(row, |content| {
            if let RowContent::Snapshots(nodes) = content {
                nodes.insert(node);
            }
        });
        row
    }
}
