//! The rows of servers that start, catch up and take snapshots.

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, LogPosition, NodeId, VirtualTime};

use super::{IncomingStoryLine, StoryRows};
use crate::explain::line_facts::{LabelledEntryRange, LifelineRole};
use crate::explain::story::row::StoryRow;
use crate::explain::story::row_content::{LogRepairSummary, RowContent};

impl StoryRows {
    /// Updates the copies of a server that has started, and adds the start to its command's row.
    pub(super) fn record_server_start(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        server: NodeId,
        unsynced: &LabelledEntryRange,
        last_on_disk: LogPosition,
    ) -> usize {
        self.requests.add_copies(server, unsynced);
        self.requests.correct_copies_after_restart(server, last_on_disk);
        self.lagging_followers.remove(&server);

        // In a foreign log, no command precedes the start, so the start gets a row.
        let row_number = match self.last_open_row() {
            Some((row_number, row)) if matches!(row.latest_content(), RowContent::Actions(_)) => row_number,
            _ => self.record_standalone_event(incoming),
        };
        self.recovery_row_by_server.insert(server, row_number);
        row_number
    }

    /// Counts the copies that reached a server's disk, and ends its repair if it has caught up.
    pub(super) fn record_saved_entries(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        server: NodeId,
        entries: &LabelledEntryRange,
        is_caught_up: bool,
    ) -> Option<usize> {
        self.requests.add_copies(server, entries);

        if is_caught_up && let Some(&arrival_time) = self.lagging_followers.get(&server) {
            self.finish_repair(incoming, server, arrival_time);
            self.lagging_followers.remove(&server);
        }
        self.find_replication_row(Some(server), entries)
    }

    /// Reports that a follower has caught up with the entries that reached it at `arrival_time`.
    fn finish_repair(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        follower: NodeId,
        arrival_time: VirtualTime,
    ) {
        let row_number = self.find_or_begin_repair_row(incoming, follower, arrival_time);
        let row_index = row_number - self.removed_count;
        let begun_at = self.rows[row_index].head_line.at;

        // Followers catch up side by side. If another one has begun meanwhile, this row keeps the
        // time of its beginning, so that the times never run backwards.
        let next_row = self.rows.get(row_index + 1);
        let is_overtaken = next_row.is_some_and(|row| row.head_line.at < arrival_time);
        let reported_time = if is_overtaken {
            begun_at
        } else {
            arrival_time.max(begun_at)
        };

        self.update_row(row_number, |content| {
            if let RowContent::Repair(repair) = content {
                repair.done_at = Some(reported_time);
            }
        });
    }

    /// Returns the number of the row that can report a step of a follower's repair at `moment`.
    ///
    /// That is a new row if something else has happened since the follower's last row began.
    fn find_or_begin_repair_row(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        follower: NodeId,
        moment: VirtualTime,
    ) -> usize {
        let is_earlier_news = |row: &StoryRow| {
            row.head_line.at < moment && !matches!(row.latest_content(), RowContent::Repair(_))
        };
        let open_row = self
            .row_if_open(self.mergeable.repairs.get(&follower).copied())
            .filter(|row_number| {
                !self.rows[row_number - self.removed_count..]
                    .iter()
                    .any(is_earlier_news)
            });

        let row_number = open_row.unwrap_or_else(|| {
            let repair = LogRepairSummary {
                follower,
                deleted: LabelledEntryRange::default(),
                has_snapshot: false,
                done_at: None,
            };
            self.begin_row(incoming, RowContent::Repair(repair))
        });
        self.mergeable.repairs.insert(follower, row_number);
        self.recovery_row_by_server.insert(follower, row_number);
        row_number
    }

    /// Reports that a follower is behind, if it has a leader. A message can arrive after its sender
    /// has stopped leading.
    pub(super) fn record_lagging_follower(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        follower: NodeId,
    ) -> Option<usize> {
        let mut servers = incoming.facts.lifelines.iter();
        if !servers.any(|server| server.role == LifelineRole::Leader) {
            return None;
        }
        Some(self.update_or_begin_repair_row(incoming, follower, |_| {}))
    }

    /// Marks a follower as lagging, and changes its open repair row, or a new one. Returns the
    /// row's number.
    fn update_or_begin_repair_row(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        follower: NodeId,
        update: impl FnOnce(&mut LogRepairSummary),
    ) -> usize {
        let row_number = self.find_or_begin_repair_row(incoming, follower, incoming.line.at);
        self.lagging_followers.insert(follower, incoming.line.at);

        self.update_row(row_number, |content| {
            if let RowContent::Repair(repair) = content {
                // A further step reopens a repair that was finished.
                repair.done_at = None;
                update(repair);
            }
        });
        row_number
    }

    /// Removes a follower's copies of the entries that it deleted, and lists them in a repair row.
    pub(super) fn record_deleted_entries(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        follower: NodeId,
        entries: &LabelledEntryRange,
    ) -> usize {
        self.requests.remove_copies(follower, entries);
        self.update_or_begin_repair_row(incoming, follower, |repair| repair.deleted = entries.clone())
    }

    /// Removes the copies that an installed snapshot replaces, and notes it in the repair row.
    pub(super) fn record_snapshot_installed(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        follower: NodeId,
        snapshot_last: LogIndex,
        keeps_rest: bool,
    ) -> usize {
        self.requests
            .remove_copies_replaced_by_snapshot(follower, snapshot_last, keeps_rest);
        self.update_or_begin_repair_row(incoming, follower, |repair| repair.has_snapshot = true)
    }

    /// Adds a server to the open row of servers that have taken snapshots, or to a new one.
    pub(super) fn record_snapshot_taken(&mut self, incoming: IncomingStoryLine<'_>, server: NodeId) -> usize {
        let row_number = self
            .row_if_open(self.mergeable.snapshots)
            .unwrap_or_else(|| self.begin_row(incoming, RowContent::Snapshots(BTreeSet::new())));
        self.mergeable.snapshots = Some(row_number);

        self.update_row(row_number, |content| {
            if let RowContent::Snapshots(servers) = content {
                servers.insert(server);
            }
        });
        row_number
    }
}
