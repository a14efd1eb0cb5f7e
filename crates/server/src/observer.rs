//! Logging of a server with the crate `tracing`. Without a subscriber, only lasting trouble goes to
//! [standard error](crate::stderr_log).

use raft_consensus::types::{LogIndex, NodeId, Term};
use raft_consensus::{Event, Observer};

use crate::network::links::LinkError;
use crate::node::shortage::Shortage;
use crate::reporting::report::OperatorAlert;

/// Logs the events of one server.
#[derive(Clone, Copy, Debug)]
pub(super) struct TracingObserver {
    #[cfg(feature = "tracing")]
    node: NodeId,
}

#[cfg(feature = "tracing")]
impl TracingObserver {
    /// Logs the start of a server. Later it logs each [`Event`] at level debug.
    pub(super) fn server_started(node: NodeId) -> Self {
        tracing::info!(%node, "server started");
        Self { node }
    }

    /// Logs that the server knows a new leader, or that it no longer knows one.
    pub(super) fn leader_changed(self, leader: Option<NodeId>, term: Term) {
        let node = self.node;
        match leader {
            Some(leader) if leader == node => tracing::info!(%node, %term, "became the leader"),
            Some(leader) => tracing::info!(%node, %leader, %term, "follows a new leader"),
            None => tracing::info!(%node, %term, "knows no leader"),
        }
    }

    /// Logs that a follower has lost entries that it had acknowledged, up to the index `acknowledged`.
    pub(super) fn data_lost(self, follower: NodeId, acknowledged: LogIndex) {
        let advice = "remove it from the cluster, and add a new server under a new id";
        tracing::error!(node = %self.node, %follower, %acknowledged, advice, "a follower lost data that it had acknowledged");
    }

    /// Logs trouble that only an operator can fix.
    pub(super) fn alert(self, alert: OperatorAlert) {
        if matches!(alert, OperatorAlert::CertificateExpires { .. }) {
            tracing::warn!(node = %self.node, "{alert}");
        } else {
            tracing::error!(node = %self.node, "{alert}");
        }
    }

    /// Logs that a follower falls further behind.
    pub(super) fn follower_behind(self, follower: NodeId, lag: u64) {
        let advice = "its link, disk or state machine may be slower than the writers";
        tracing::warn!(node = %self.node, %follower, lag, advice, "a follower can't catch up");
    }

    /// Logs why the server has no room for writes, or with `None` that it has room again.
    pub(super) fn shortage(self, shortage: Option<Shortage>) {
        let node = self.node;
        if let Some(reason) = shortage {
            tracing::warn!(%node, %reason, "the server lacks room for writes");
        } else {
            tracing::info!(%node, "the server has room for writes again");
        }
    }

    /// Logs a link that this server refused or closed. The sender logs the same reason.
    pub(super) fn link_closed(self, closed: &LinkError) {
        let from = closed.from.map(tracing::field::display);
        let host = closed.host.map(tracing::field::display);
        tracing::warn!(node = %self.node, from, host, reason = %closed.error, "closed a link from another server");
    }

    /// Logs that the link to another server has failed, or works again.
    pub(super) fn link_changed(self, to: NodeId, failure: Option<&str>) {
        let node = self.node;
        if let Some(reason) = failure {
            tracing::warn!(%node, %to, reason, "can't send to another server");
        } else {
            tracing::info!(%node, %to, "can send to another server again");
        }
    }

    /// Logs that the connections with a removed server were closed.
    pub(super) fn removed_disconnected(self, removed: NodeId) {
        tracing::info!(node = %self.node, %removed, "closed the connections with a server that was removed from the cluster");
    }

    /// Logs a snapshot that could not be taken, sent or written. The server tries again.
    pub(super) fn snapshot_failed(self, reason: &str) {
        tracing::warn!(node = %self.node, reason, "a snapshot failed; the server tries again");
    }

    /// Logs that the stored addresses can't be used.
    pub(super) fn addresses_damaged(self) {
        tracing::warn!(node = %self.node, "the file `addresses` is damaged; the server learns them again");
    }

    /// Logs that the server has stopped. `reason` is its failure, if any.
    pub(super) fn server_ended(self, reason: Option<&str>) {
        let node = self.node;
        match reason {
            None => tracing::info!(%node, "server stopped"),
            Some(reason) => tracing::error!(%node, reason, "server failed"),
        }
    }
}

/// The algorithm has many events, so they are created only if level debug is on.
#[cfg(feature = "tracing")]
impl Observer for TracingObserver {
    fn is_enabled(&self) -> bool {
        tracing::enabled!(tracing::Level::DEBUG)
    }

    fn observe(&mut self, event: Event) {
        tracing::debug!(node = %self.node, ?event);
    }
}

#[cfg(not(feature = "tracing"))]
impl TracingObserver {
    pub(super) fn server_started(_: NodeId) -> Self {
        Self {}
    }

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn leader_changed(self, _: Option<NodeId>, _: Term) {}

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn data_lost(self, _: NodeId, _: LogIndex) {}

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn alert(self, _: OperatorAlert) {}

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn follower_behind(self, _: NodeId, _: u64) {}

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn shortage(self, _: Option<Shortage>) {}

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn link_closed(self, _: &LinkError) {}

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn link_changed(self, _: NodeId, _: Option<&str>) {}

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn removed_disconnected(self, _: NodeId) {}

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn snapshot_failed(self, _: &str) {}

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn addresses_damaged(self) {}

    #[expect(clippy::unused_self, reason = "the feature `tracing` needs the node")]
    pub(super) fn server_ended(self, _: Option<&str>) {}
}

/// Without the feature, events are not even created.
#[cfg(not(feature = "tracing"))]
impl Observer for TracingObserver {
    const ENABLED: bool = false;

    fn observe(&mut self, _: Event) {}
}
