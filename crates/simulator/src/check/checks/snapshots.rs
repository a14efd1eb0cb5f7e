//! Checks of snapshots.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use raft_consensus::types::{Configuration, LogIndex, LogPosition, NodeId, Snapshot};

use crate::check::beginning::CheckerStartPoint;
use crate::check::fact::{Base, Kept};
use crate::check::outline::Outline;
use crate::check::violation::{Property, Violation};
use crate::check::{Checker, FirstSnapshot};

impl Checker {
    /// Returns the log that a snapshot through `last` covers, as far as it is known.
    pub(in crate::check) fn log_covered_by_snapshot(&self, last: LogPosition) -> Outline {
        let committed = self.committed.log();
        let is_known_committed = committed.last_index() >= last.index
            && committed.knows(last.index)
            && committed.may_contain(last);
        if is_known_committed {
            committed.through(last.index)
        } else {
            Outline::unknown_through(last)
        }
    }

    /// Records the beginning of a log that existed before the checker. Known facts are not
    /// replaced.
    pub(super) fn record_log_base(&mut self, node: NodeId, base: Base<'_>) {
        self.entry_digests.record_base(base.position);

        // A log can keep entries that its snapshot covers. After a restart, the server uses the snapshot's
        // configuration as the configuration before these entries, although one of them may have changed it.
        // So with a snapshot, record the configuration at the snapshot's last entry.
        let (position, configuration) = match base.snapshot {
            Some(snapshot) => (snapshot.last, Some(&snapshot.configuration)),
            None => (base.position, base.configuration),
        };
        if let Some(configuration) = configuration
            && position.index > LogIndex::GENESIS
            && self.configuration_through(position.index).is_none()
        {
            self.configurations.insert(position, Arc::clone(configuration));
        }

        if let Some(snapshot) = base.snapshot {
            self.check_and_record_snapshot_state(node, snapshot);
        }
    }

    /// Checks that a snapshot contains the state that results from the committed entries up to its
    /// last one. The server has applied these entries, directly or with the snapshot.
    pub(super) fn check_and_record_snapshot(&mut self, node: NodeId, new_snapshot: Kept<'_>) {
        let Kept { snapshot, replayed } = new_snapshot;
        let last = snapshot.last;
        self.check_snapshot_end_is_committed(node, last);

        if let Some(expected) = self.configuration_through(last.index)
            && *expected != *snapshot.configuration
        {
            let detail = format!(
                "{node} has a snapshot up to {last} with the configuration {} instead of {expected}",
                snapshot.configuration
            );
            self.report_wrong_snapshot(node, last, detail);
        }

        if replayed.is_some_and(|replayed| snapshot.data != *replayed) {
            let detail = format!(
                "{node} has a snapshot up to {last} with a state that does not result from these entries"
            );
            self.report_wrong_snapshot(node, last, detail);
        }

        self.check_and_record_snapshot_state(node, snapshot);

        // All entries that the snapshot covers count as committed and applied.
        let server = self.server(node);
        server.snapshot = server.snapshot.max(last.index);
        server.commit = server.commit.max(last.index);
        server.applied = server.applied.max(last.index);
    }

    /// Checks that the last entry of a snapshot is a committed entry.
    fn check_snapshot_end_is_committed(&mut self, node: NodeId, last: LogPosition) {
        let committed = self.committed.log();
        let last_committed = committed.last_index();

        if !committed.knows(last.index) {
            return;
        }

        if last.index > last_committed {
            // If the checker joined a running cluster, entries can be committed of which it does not know.
            let may_have_missed_commit =
                !self.would_see_commit(last.index) || last_committed == LogIndex::GENESIS;
            if may_have_missed_commit {
                return;
            }
            let detail = format!(
                "{node} has a snapshot up to {last}, but the log is committed only up to {last_committed}"
            );
            self.report_wrong_snapshot(node, last, detail);
        } else if !committed.may_contain(last) {
            let detail =
                format!("{node} has a snapshot up to {last}, but a different entry is committed there");
            self.report_wrong_snapshot(node, last, detail);
        }
    }

    /// Compares the state in a snapshot with other snapshots through the same entry.
    fn check_and_record_snapshot_state(&mut self, node: NodeId, snapshot: &Snapshot) {
        let mut hasher = DefaultHasher::new();
        snapshot.data.hash(&mut hasher);
        let digest = hasher.finish();

        let last = snapshot.last;
        let first = *self
            .first_snapshots
            .entry(last.index)
            .or_insert(FirstSnapshot { digest, node });
        if first.digest != digest {
            let first_node = first.node;
            let detail = format!(
                "{node} has a snapshot up to {last} with a different state than {first_node} had there"
            );
            self.report_wrong_snapshot(node, last, detail);
        }
    }

    fn report_wrong_snapshot(&mut self, node: NodeId, last: LogPosition, detail: String) {
        let violation = Violation::new(Property::SnapshotEqualsPrefix, node, detail);
        self.report(violation.with_index(last.index).with_term(last.term));
    }

    /// Returns the configuration after the committed entries up to `index`, if it is known.
    fn configuration_through(&self, index: LogIndex) -> Option<&Configuration> {
        let committed = self.committed.log();
        let latest = self.latest_configuration_matching(committed, |position| position.index <= index);

        // An unknown entry could hide a configuration, so usually the whole log must be known. A save can
        // lack the first entries, but it has each configuration from its snapshots on.
        let needed_from = match (&self.start_point, latest) {
            (CheckerStartPoint::AtSave(_), Some((position, _))) => position.index,
            _ => LogIndex::GENESIS,
        };
        let is_known = committed.knows(needed_from) && committed.last_index() >= index;
        is_known.then(|| latest.map_or(&*self.genesis, |(_, configuration)| configuration))
    }
}
