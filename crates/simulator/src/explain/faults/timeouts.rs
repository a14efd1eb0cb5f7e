//! The election timeouts of each server, which commands set for all servers or for one.

use std::time::Duration;

use raft_consensus::types::NodeId;

use super::{FaultHistory, FaultKind, InjectedFault};
use crate::explain::cause::StoryLineId;
use crate::playground::{LinkSettings, Settings, Span};

/// Servers whose election timeouts are too similar to break a tie (§5.2).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SimilarTimeouts {
    /// At least two servers, ordered by ID.
    pub servers: Vec<NodeId>,
    /// The range of all their timeouts. It is a single value if they are equal.
    pub range: Span,
    /// The lines that have set these timeouts, oldest first.
    pub origins: Vec<StoryLineId>,
}

/// True if a timeout in this range can be shorter than usual.
pub(super) fn is_short(timeouts: Span) -> bool {
    timeouts.min() < Settings::default().election_timeout.min()
}

impl FaultHistory {
    /// Sets the range of one server's election timeouts, or of all servers'.
    pub(super) fn set_election_timeouts(
        &mut self,
        server: Option<NodeId>,
        min_ms: u64,
        max_ms: u64,
        line: StoryLineId,
    ) {
        // A world refuses an invalid range, but a recording from a file can have one.
        if let Some(range) = Span::new(Duration::from_millis(min_ms), Duration::from_millis(max_ms)) {
            self.begin_fault(FaultKind::ElectionTimeouts(server, range), Some(line));
        }
    }

    fn find_timeout_setting(&self, id: NodeId) -> Option<&InjectedFault> {
        self.find_effective_setting(id, id, |kind| matches!(kind, FaultKind::ElectionTimeouts(..)))
    }

    /// Returns the range from which a server draws its next election timeout.
    fn election_timeout(&self, id: NodeId) -> Span {
        match self.find_timeout_setting(id).map(|fault| &fault.kind) {
            Some(FaultKind::ElectionTimeouts(_, timeouts)) => *timeouts,
            _ => Settings::default().election_timeout,
        }
    }

    /// True if the range for all servers is a single value. Single servers can have other ranges.
    pub(crate) fn is_common_timeout_fixed(&self) -> bool {
        self.active.iter().any(|fault| {
            matches!(fault.kind, FaultKind::ElectionTimeouts(None, range) if range.min() == range.max())
        })
    }

    /// Returns the line of the fault behind a timer that is known to be short.
    pub(crate) fn origin_of_short_timer(&self, id: NodeId) -> Option<StoryLineId> {
        if is_short(self.election_timeout(id)) {
            return self.find_timeout_setting(id)?.origin;
        }

        // A running timer keeps its deadline, so the fault can have ended.
        self.find_latest_origin(|kind| match *kind {
            FaultKind::ElectionTimeouts(_, timeouts) => kind.is_setting_for(id, id) && is_short(timeouts),
            _ => *kind == FaultKind::FastClock(id),
        })
    }

    /// Returns the largest group among `servers` that time out together again after a tie.
    ///
    /// Returns `None` if chance or the settings separate the timeouts of any two of them.
    pub fn find_similar_timeouts(
        &self,
        servers: impl IntoIterator<Item = NodeId>,
    ) -> Option<SimilarTimeouts> {
        let mut servers: Vec<NodeId> = servers
            .into_iter()
            .filter(|id| !self.has_drifting_clock(*id))
            .collect();
        servers.sort_unstable();

        // A candidate breaks a tie only if its request arrives before the next server times out.
        let message_time = LinkSettings::default().latency.max();
        let group_from = |first: &NodeId| -> Vec<NodeId> {
            let start = self.election_timeout(*first).min();
            let is_similar = |id: &NodeId| {
                let timeouts = self.election_timeout(*id);
                start <= timeouts.min() && timeouts.max() <= start + message_time
            };
            servers.iter().copied().filter(is_similar).collect()
        };
        let group = servers.iter().map(group_from).max_by_key(Vec::len)?;
        if group.len() < 2 {
            return None;
        }

        let ranges = || group.iter().map(|id| self.election_timeout(*id));
        let range = Span::new(ranges().map(Span::min).min()?, ranges().map(Span::max).max()?)?;

        let settings = group.iter().filter_map(|id| self.find_timeout_setting(*id));
        let mut origins: Vec<StoryLineId> = settings.filter_map(|fault| fault.origin).collect();
        origins.sort_unstable();
        origins.dedup();
        Some(SimilarTimeouts {
            servers: group,
            range,
            origins,
        })
    }

    fn has_drifting_clock(&self, id: NodeId) -> bool {
        let drifts = [FaultKind::FastClock(id), FaultKind::SlowClock(id)];
        drifts.iter().any(|kind| self.find_active(kind).is_some())
    }
}
