//! Chooses which log indices get a column. Like a diff, the table shows the places where long logs
//! differ, and *folds* each run of other entries into a single column.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use raft_consensus::Log;
use raft_consensus::types::LogIndex;
use raft_simulator::playground::NodeView;

/// Logs that overlap in up to this many entries are compared entry by entry. A user can write such
/// logs by hand, so they need not have the Log Matching Property.
const MAX_LINEAR_SEARCH_LENGTH: u64 = 64;

/// This many of the newest entries have priority over the neighbours of the required ones.
const PREFERRED_NEWEST_COUNT: usize = 3;

/// The indices of a column: one entry, or several that are folded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::draw) struct IndexSpan {
    pub(in crate::draw) first: u64,
    pub(in crate::draw) last: u64,
}

impl IndexSpan {
    pub(super) const fn from_index(index: u64) -> Self {
        Self {
            first: index,
            last: index,
        }
    }

    pub(in crate::draw) const fn is_folded(self) -> bool {
        self.first < self.last
    }
}

/// The log indices that should not be folded.
#[derive(Clone)]
pub(in crate::draw) struct ImportantIndices {
    /// The last index of the longest log.
    pub(super) last_index: u64,
    /// The last index that all servers have compacted.
    pub(super) last_compacted: u64,
    /// Indices up to this one get no column at all, not even a folded one.
    last_omitted: u64,
    /// The indices that must be visible, most important first.
    required: Vec<u64>,
}

impl ImportantIndices {
    /// Finds the important indices of the servers' logs.
    ///
    /// `visible_commit_index` returns a server's commit index, unless the screen must hide it.
    /// `highlighted` are the entries that are being explained or marked.
    pub(in crate::draw) fn from_logs(
        nodes: &[NodeView],
        visible_commit_index: impl Fn(&NodeView) -> Option<LogIndex>,
        highlighted: impl Iterator<Item = LogIndex>,
    ) -> Self {
        let log_ends = || nodes.iter().map(|node| node.log.last_index().number());
        let log_bases = || nodes.iter().map(|node| node.log.base().index.number());
        let last_index = log_ends().max().unwrap_or(0);

        // Collect the indices in order of importance. After the highlighted ones come those at
        // which two logs diverge.
        let mut candidates: Vec<u64> = highlighted.map(LogIndex::number).collect();
        for (position, node) in nodes.iter().enumerate() {
            for earlier_node in &nodes[..position] {
                if let Some(index) = find_first_difference(&node.log, &earlier_node.log) {
                    candidates.push(index);
                }
            }
        }
        candidates.push(last_index);
        candidates.extend(log_ends());
        candidates.extend(
            nodes
                .iter()
                .filter_map(visible_commit_index)
                .map(LogIndex::number),
        );
        // If it were folded, the first entry after a snapshot would look like a part of the
        // snapshot.
        candidates.extend(log_bases().filter(|base| *base > 0).map(|base| base + 1));

        // Drop duplicates, and indices at which no log has an entry.
        let mut required = Vec::new();
        for index in candidates {
            if (1..=last_index).contains(&index) && !required.contains(&index) {
                required.push(index);
            }
        }

        Self {
            last_index,
            last_compacted: log_bases().min().unwrap_or(0),
            last_omitted: 0,
            required,
        }
    }

    /// Leaves out all entries up to `last_omitted`. Typed logs use this to start at a later index.
    pub(super) fn omit_up_to(mut self, last_omitted: u64) -> Self {
        self.required.retain(|index| *index > last_omitted);
        Self {
            last_compacted: self.last_compacted.max(last_omitted),
            last_omitted,
            ..self
        }
    }

    /// Returns a copy that also requires all uncompacted entries up to `last_typed_index`. Returns
    /// `None` if there are more than `max_count` of those.
    pub(super) fn with_typed_entries_required(&self, last_typed_index: u64, max_count: u16) -> Option<Self> {
        let last_typed_index = last_typed_index.min(self.last_index);
        if last_typed_index.saturating_sub(self.last_compacted) > u64::from(max_count) {
            return None;
        }

        let mut extended = self.clone();
        for index in self.last_compacted + 1..=last_typed_index {
            if !self.required.contains(&index) {
                extended.required.push(index);
            }
        }
        Some(extended)
    }

    /// Returns the indices that at least one server hasn't compacted.
    const fn uncompacted_indices(&self) -> RangeInclusive<u64> {
        self.last_compacted + 1..=self.last_index
    }

    /// Returns spans that fold no uncompacted entry, or `None` if there are more than `max_count`
    /// such entries.
    pub(super) fn unfolded_spans(&self, max_count: u16) -> Option<Vec<IndexSpan>> {
        if self.last_index - self.last_compacted > u64::from(max_count) {
            return None;
        }
        Some(self.build_spans(&self.uncompacted_indices().collect()))
    }

    /// Returns spans that show only the required indices, and fold all others.
    pub(super) fn required_spans(&self) -> Vec<IndexSpan> {
        self.build_spans(&self.required.iter().copied().collect())
    }

    /// Returns spans that show as many indices as `fits` accepts, by importance, and fold the
    /// others. Returns no spans if even one fold of all entries doesn't fit.
    pub(in crate::draw) fn fold_to_fit(&self, fits: impl Fn(&[IndexSpan]) -> bool) -> Vec<IndexSpan> {
        let uncompacted = self.uncompacted_indices();
        let newest_first = || uncompacted.clone().rev();
        let neighbours = self
            .required
            .iter()
            .flat_map(|index| [index + 1, index - 1])
            .filter(|index| uncompacted.contains(index));

        // Unfold the required indices, the newest few, and then the neighbours of the required
        // ones.
        let mut unfolded = BTreeSet::new();
        let preferred = self
            .required
            .iter()
            .copied()
            .chain(newest_first().take(PREFERRED_NEWEST_COUNT))
            .chain(neighbours);
        for index in preferred {
            self.try_unfold(index, &mut unfolded, &fits);
        }

        // Fill the remaining room with the newest entries.
        for index in newest_first() {
            let is_unfolded = self.try_unfold(index, &mut unfolded, &fits);
            if !is_unfolded {
                break;
            }
        }

        let spans = self.build_spans(&unfolded);
        if fits(&spans) { spans } else { Vec::new() }
    }

    /// Adds `index` to `unfolded` if the columns still fit afterwards. Returns true if the index is
    /// in the set.
    fn try_unfold(
        &self,
        index: u64,
        unfolded: &mut BTreeSet<u64>,
        fits: impl Fn(&[IndexSpan]) -> bool,
    ) -> bool {
        let is_new = unfolded.insert(index);
        if is_new && !fits(&self.build_spans(unfolded)) {
            unfolded.remove(&index);
            return false;
        }
        true
    }

    /// Covers all indices with spans: one for each index in `unfolded`, and one for each gap.
    fn build_spans(&self, unfolded: &BTreeSet<u64>) -> Vec<IndexSpan> {
        let mut spans = Vec::new();
        let mut gap_start = self.last_omitted + 1;

        // An extra index past the end closes the last gap, but gets no span itself.
        let past_end = self.last_index + 1;
        for index in unfolded.iter().copied().chain([past_end]) {
            if gap_start < index {
                spans.push(IndexSpan {
                    first: gap_start,
                    last: index - 1,
                });
            }
            if index < past_end {
                spans.push(IndexSpan::from_index(index));
            }
            gap_start = index + 1;
        }
        spans
    }
}

/// Returns the first index at which both logs have an entry, but not the same one.
fn find_first_difference(log: &Log, other_log: &Log) -> Option<u64> {
    let mut low = log.first_index().max(other_log.first_index()).number();
    let mut high = log.last_index().min(other_log.last_index()).number();
    let differs_at = |index: u64| log.entry(LogIndex::new(index)) != other_log.entry(LogIndex::new(index));

    if high < low.saturating_add(MAX_LINEAR_SEARCH_LENGTH) {
        return (low..=high).find(|index| differs_at(*index));
    }

    // Logs that agree at an index also agree before it (§5.3), so a binary search works.
    if !differs_at(high) {
        return None;
    }
    while low < high {
        let middle = low.midpoint(high);
        if differs_at(middle) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    Some(high)
}
