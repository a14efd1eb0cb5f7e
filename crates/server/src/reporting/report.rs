//! Reports of a server about itself: log messages, and metrics through the crate `metrics`.
//!
//! Both follow from changes of the [`Status`]. Without the feature `metrics`, no metrics are kept.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use crate::network::links::LinkError;
use crate::node::shortage::Shortage;
use crate::observer::TracingObserver;
use crate::reporting::lag::Lag;
#[cfg(feature = "metrics")]
use crate::reporting::metrics::Metrics;
use crate::reporting::status::Status;
use crate::types::{LocalTime, NodeId, Term};

/// While a link keeps failing, its error is logged once in this time.
const LINK_ERROR_INTERVAL: Duration = Duration::from_secs(60);

/// A lasting shortage or alert is logged once in this time.
const TROUBLE_INTERVAL: Duration = Duration::from_secs(60);

/// Maximum number of link errors that are remembered, so that they are not logged again.
const MAX_LINK_ERRORS: usize = 16;

/// Trouble with another server that only an operator can end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub(crate) enum Alert {
    #[error(
        "refused a server without data that calls itself {0}. If {0} has lost its folder, remove it from the \
         cluster, and add a new server"
    )]
    EmptyVoter(NodeId),
    #[error(
        "{learner} has the address of {voter}, so it gets no entries. If it replaces {voter}, remove {voter}"
    )]
    SharedAddress { learner: NodeId, voter: NodeId },
    #[error(
        "the log of the leader {0} contradicts a committed entry, so the servers differ. Stop all of them, and \
         copy their folders. Then recover the cluster from one server"
    )]
    Contradiction(NodeId),
}

/// Reports the changes of one server.
pub(crate) struct Reporter {
    term: Term,
    leader: Option<NodeId>,
    /// Followers whose loss of data was reported in this term.
    damaged: BTreeSet<NodeId>,
    /// The followers that lack committed entries of this term's leader.
    lags: BTreeMap<NodeId, Lag>,
    /// The shortage that was logged last, and when.
    shortage: Option<(Shortage, LocalTime)>,
    /// When each alert was logged last.
    alerts: BTreeMap<Alert, LocalTime>,
    /// The link errors that were logged last, oldest first.
    link_errors: VecDeque<(Instant, LinkError)>,
    #[cfg(feature = "metrics")]
    metrics: Metrics,
    sync_time: SyncTime,
}

impl Reporter {
    pub(crate) fn new(node: NodeId) -> Self {
        Self {
            term: Term::default(),
            leader: None,
            damaged: BTreeSet::new(),
            lags: BTreeMap::new(),
            shortage: None,
            alerts: BTreeMap::new(),
            link_errors: VecDeque::new(),
            #[cfg(feature = "metrics")]
            metrics: Metrics::new(node),
            sync_time: SyncTime::of(node),
        }
    }

    pub(crate) fn update(&mut self, status: &Status, now: LocalTime, log: TracingObserver) {
        #[cfg(feature = "metrics")]
        self.metrics.update(status, status.term > self.term);
        if status.term > self.term {
            self.damaged.clear();
            self.lags.clear();
        }
        // A new term usually begins without a leader. That is not worth a message.
        let has_leader_changed = status.leader != self.leader || status.term > self.term;
        if has_leader_changed && (status.leader.is_some() || self.leader.is_some()) {
            log.leader_changed(status.leader, status.term);
        }
        (self.term, self.leader) = (status.term, status.leader);
        for peer in &status.peers {
            if let Some(acknowledged) = peer.lost_data.filter(|_| self.damaged.insert(peer.id)) {
                log.data_lost(peer.id, acknowledged);
            }
            if peer.matched >= status.commit {
                self.lags.remove(&peer.id);
            } else if self
                .lags
                .entry(peer.id)
                .or_default()
                .is_growing(peer, status.snapshot, now)
            {
                log.follower_behind(peer.id, peer.lag);
            }
        }
    }

    pub(crate) fn note_shortage(&mut self, shortage: Option<Shortage>, now: LocalTime, log: TracingObserver) {
        #[cfg(feature = "metrics")]
        self.metrics.note_shortage(shortage);

        let Some(shortage) = shortage else {
            // Under load, memory is short for moments. These must not fill the log.
            let is_over = |(last, at): &mut (Shortage, LocalTime)| {
                *last != Shortage::Memory || now.since(*at) >= TROUBLE_INTERVAL
            };
            if self.shortage.take_if(is_over).is_some() {
                log.shortage(None);
            }
            return;
        };
        let is_told = |(last, at)| last == shortage && now.since(at) < TROUBLE_INTERVAL;
        if !self.shortage.is_some_and(is_told) {
            self.shortage = Some((shortage, now));
            log.shortage(Some(shortage));
        }
    }

    pub(crate) fn alert(&mut self, alert: Alert, now: LocalTime, log: TracingObserver) {
        self.alerts
            .retain(|_, logged| now.since(*logged) < TROUBLE_INTERVAL);
        self.alerts.entry(alert).or_insert_with(|| {
            log.alert(alert);
            now
        });
    }

    /// Reports why a link was closed. The sender tries again several times per second, so the same
    /// error is logged only once in [`LINK_ERROR_INTERVAL`].
    pub(crate) fn link_closed(&mut self, error: LinkError, log: TracingObserver) {
        let now = Instant::now();
        self.link_errors
            .retain(|(logged, _)| now.duration_since(*logged) < LINK_ERROR_INTERVAL);
        if self.link_errors.iter().any(|(_, logged)| *logged == error) {
            return;
        }
        log.link_closed(&error);
        if self.link_errors.len() == MAX_LINK_ERRORS {
            self.link_errors.pop_front();
        }
        self.link_errors.push_back((now, error));
    }

    pub(crate) fn sync_time(&self) -> &SyncTime {
        &self.sync_time
    }
}

/// Durations of the syncs of the log.
pub(crate) struct SyncTime {
    #[cfg(feature = "metrics")]
    histogram: metrics::Histogram,
}

#[cfg(feature = "metrics")]
impl SyncTime {
    pub(crate) fn of(node: NodeId) -> Self {
        let server = node.number().to_string();
        metrics::describe_histogram!("raft_sync_seconds", "Duration of a sync of the log");
        let histogram = metrics::histogram!("raft_sync_seconds", "server" => server);
        Self { histogram }
    }

    pub(crate) fn record(&self, duration: Duration) {
        self.histogram.record(duration);
    }
}

#[cfg(not(feature = "metrics"))]
impl SyncTime {
    pub(crate) fn of(_: NodeId) -> Self {
        Self {}
    }

    #[expect(clippy::unused_self, reason = "the feature `metrics` needs it")]
    pub(crate) fn record(&self, _: Duration) {}
}
