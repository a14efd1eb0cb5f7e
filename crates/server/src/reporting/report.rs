//! Reports of a server about itself: log messages, and metrics through the crate `metrics`.
//!
//! Both follow from changes of the [`Status`]. Without the feature `metrics`, no metrics are kept.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::error::Error;
use std::io::ErrorKind;
use std::time::{Duration, Instant};

use raft_consensus::types::{LocalTime, LogIndex, NodeId, Term};

use crate::network::links::LinkError;
use crate::node::shortage::Shortage;
use crate::observer::TracingObserver;
use crate::reporting::lag::FollowerLag;
#[cfg(feature = "metrics")]
use crate::reporting::metrics::ServerMetrics;
use crate::reporting::status::{PeerStatus, Status};
use crate::reporting::trouble::{StderrWarningLog, StderrWarningTopic};
use crate::stderr_log;

/// While a link keeps failing, its error is logged once in this time.
const LINK_ERROR_INTERVAL: Duration = Duration::from_secs(60);

/// A lasting shortage or alert is logged once in this time.
const TROUBLE_INTERVAL: Duration = Duration::from_secs(60);

/// A server warns of the end of its certificate this long before.
const CERTIFICATE_WARNING_DAYS: u64 = 30;

/// Maximum number of link errors that are remembered, so that they are not logged again.
const MAX_LINK_ERRORS: usize = 16;

/// A problem that only an operator can solve.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub(crate) enum OperatorAlert {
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
    #[error(
        "can't write the file `alarm` ({0}), so a restart would forget the lost data. Do not start this server again"
    )]
    AlarmNotStored(ErrorKind),
    #[error(
        "refused a link, because {0} links are open already. Check which programs connect to this port, or raise \
         `ulimit -n`"
    )]
    TooManyLinks(usize),
    #[error(
        "its certificate expires within {}, and other servers will then refuse its links. Replace the \
         certificate, and restart this server",
        if *days == 1 { "a day".to_owned() } else { format!("{days} days") }
    )]
    CertificateExpires { days: u64 },
    #[error(
        "its certificate has expired, so other servers refuse its new links. Replace the certificate, and restart \
         this server"
    )]
    CertificateExpired,
}

impl OperatorAlert {
    /// Returns the alert for a certificate that is valid for `time_left`, or `None` if it needs none.
    fn for_certificate(time_left: Duration) -> Option<Self> {
        match time_left.as_secs().div_ceil(24 * 3600) {
            0 => Some(Self::CertificateExpired),
            days @ 1..=CERTIFICATE_WARNING_DAYS => Some(Self::CertificateExpires { days }),
            _ => None,
        }
    }
}

#[derive(Clone, Copy)]
struct LoggedShortage {
    shortage: Shortage,
    at: LocalTime,
}

/// Reports the changes of one server.
pub(crate) struct StatusChangeReporter {
    term: Term,
    leader: Option<NodeId>,
    /// The last entry of the latest snapshot.
    snapshot: LogIndex,
    /// Followers whose loss of data was reported in this term.
    reported_data_losses: BTreeSet<NodeId>,
    /// The followers that lack committed entries of this term's leader.
    lags: BTreeMap<NodeId, FollowerLag>,
    /// The shortage that was logged last, and when.
    shortage: Option<LoggedShortage>,
    /// When each alert was logged last.
    alerts: BTreeMap<OperatorAlert, LocalTime>,
    /// The link errors that were logged last, oldest first.
    link_errors: VecDeque<(Instant, LinkError)>,
    /// The last alert about the certificate. It changes once a day.
    certificate_alert: Option<OperatorAlert>,
    stderr: StderrWarningLog,
    #[cfg(feature = "metrics")]
    metrics: ServerMetrics,
    sync_time: SyncTimeHistogram,
}

impl StatusChangeReporter {
    pub(crate) fn new(node: NodeId) -> Self {
        Self {
            term: Term::default(),
            leader: None,
            snapshot: LogIndex::GENESIS,
            reported_data_losses: BTreeSet::new(),
            lags: BTreeMap::new(),
            shortage: None,
            alerts: BTreeMap::new(),
            link_errors: VecDeque::new(),
            certificate_alert: None,
            stderr: StderrWarningLog::new(node),
            #[cfg(feature = "metrics")]
            metrics: ServerMetrics::new(node),
            sync_time: SyncTimeHistogram::new(node),
        }
    }

    /// Reports what has changed since the last status.
    pub(crate) fn report_status_changes(&mut self, status: &Status, now: LocalTime, log: TracingObserver) {
        #[cfg(feature = "metrics")]
        self.metrics.update(status, status.term > self.term);
        if status.term > self.term {
            self.reported_data_losses.clear();
            self.lags.clear();
        }

        // A new term usually begins without a leader. That is not worth a message.
        let has_leader_changed = status.leader != self.leader || status.term > self.term;
        if has_leader_changed && (status.leader.is_some() || self.leader.is_some()) {
            log.leader_changed(status.leader, status.term);
        }
        self.term = status.term;
        self.leader = status.leader;

        for peer in &status.peers {
            self.report_data_loss(peer, log);
            self.report_growing_lag(peer, status, now, log);
        }
        self.snapshot = status.snapshot;
        self.warn_if_leaderless_or_unreachable(status, now);
    }

    /// Reports a follower that has lost data, once per term.
    fn report_data_loss(&mut self, peer: &PeerStatus, log: TracingObserver) {
        let Some(acknowledged) = peer.lost_data else {
            return;
        };
        let is_new = self.reported_data_losses.insert(peer.id);
        if is_new {
            log.data_lost(peer.id, acknowledged);
            self.stderr.print_once(
                StderrWarningTopic::DataLost(peer.id),
                format_args!(
                    "{} has lost data that it had acknowledged. Remove it, and add a new server",
                    peer.id
                ),
            );
        }
    }

    /// Reports a follower that can't catch up.
    fn report_growing_lag(
        &mut self,
        peer: &PeerStatus,
        status: &Status,
        now: LocalTime,
        log: TracingObserver,
    ) {
        if peer.matched >= status.commit {
            self.lags.remove(&peer.id);
            return;
        }

        let lag = self.lags.entry(peer.id).or_default();
        let is_growing = lag.record_and_detect_growth(peer, status.snapshot, now);
        if is_growing {
            log.follower_behind(peer.id, peer.lag);
            self.stderr.print_once(
                StderrWarningTopic::FollowerBehind(peer.id),
                format_args!(
                    "{} can't catch up. Check its link, its disk and its state machine",
                    peer.id
                ),
            );
        }
    }

    /// Prints a lasting lack of a leader, and the members that stay unreachable.
    fn warn_if_leaderless_or_unreachable(&mut self, status: &Status, now: LocalTime) {
        // A server that joins knows no members yet. A removed server never hears of a leader again.
        let members = &status.configuration;
        let needs_leader =
            status.leader.is_none() && (members.voters.is_empty() || members.is_member(status.id));
        self.stderr.forget_ended(|topic| match topic {
            StderrWarningTopic::NoLeader => !needs_leader,
            StderrWarningTopic::Unreachable(peer) => !status.unreachable.contains_key(&peer),
            _ => false,
        });

        if needs_leader {
            let message = "knows no leader. Check that a majority of the voters run and reach each other";
            self.stderr
                .print_if_lasting(StderrWarningTopic::NoLeader, now, message);
        }
        for (&peer, reason) in &status.unreachable {
            if members.is_member(peer) {
                self.stderr.print_if_lasting(
                    StderrWarningTopic::Unreachable(peer),
                    now,
                    format_args!("can't send to {peer}: {reason}. Start that server, or replace it"),
                );
            }
        }
    }

    pub(crate) fn report_snapshot_failure(&mut self, reason: &str, log: TracingObserver) {
        log.snapshot_failed(reason);
        self.stderr.print_once(
            StderrWarningTopic::SnapshotFailure(self.snapshot),
            format_args!("a snapshot has failed, and the log grows until one succeeds: {reason}"),
        );
    }

    /// Reports the current shortage, or that there is none.
    pub(crate) fn report_shortage(
        &mut self,
        shortage: Option<Shortage>,
        now: LocalTime,
        log: TracingObserver,
    ) {
        #[cfg(feature = "metrics")]
        self.metrics.set_shortage(shortage);

        match shortage {
            Some(shortage @ Shortage::Disk) => {
                self.stderr.print_once(StderrWarningTopic::FullDisk, shortage);
            }
            Some(shortage @ (Shortage::Memory | Shortage::Majority)) => {
                self.stderr
                    .print_if_lasting(StderrWarningTopic::NoRoom, now, shortage);
            }
            None => self
                .stderr
                .forget_ended(|topic| topic == StderrWarningTopic::NoRoom),
        }

        self.log_shortage(shortage, now, log);
    }

    /// Logs the beginning and the end of a shortage, and repeats a lasting one every [`TROUBLE_INTERVAL`].
    fn log_shortage(&mut self, shortage: Option<Shortage>, now: LocalTime, log: TracingObserver) {
        let is_recent = |logged: LoggedShortage| now.since(logged.at) < TROUBLE_INTERVAL;
        match (shortage, self.shortage) {
            (None, None) => {}
            // Under load, memory is short for moments. Their ends must not fill the log.
            (None, Some(logged)) if logged.shortage == Shortage::Memory && is_recent(logged) => {}
            (None, Some(_)) => {
                self.shortage = None;
                log.shortage(None);
            }
            (Some(shortage), Some(logged)) if logged.shortage == shortage && is_recent(logged) => {}
            (Some(shortage), _) => {
                self.shortage = Some(LoggedShortage { shortage, at: now });
                log.shortage(Some(shortage));
            }
        }
    }

    /// Reports that `leader` has contradicted a committed entry.
    pub(crate) fn report_contradiction(&mut self, leader: NodeId, now: LocalTime, log: TracingObserver) {
        #[cfg(feature = "metrics")]
        self.metrics.raise_alarm();
        self.report_alert(OperatorAlert::Contradiction(leader), now, log);
    }

    /// Reports how long the server's certificate is still valid. Near its end, logs an alert once a day.
    pub(crate) fn report_certificate(&mut self, time_left: Duration, now: LocalTime, log: TracingObserver) {
        #[cfg(feature = "metrics")]
        self.metrics.set_certificate_time_left(time_left);

        let alert = OperatorAlert::for_certificate(time_left);
        let previous_alert = std::mem::replace(&mut self.certificate_alert, alert);
        if alert != previous_alert
            && let Some(alert) = alert
        {
            self.report_alert(alert, now, log);
        }
    }

    /// Reports an alert. The same alert is logged only once in [`TROUBLE_INTERVAL`].
    pub(crate) fn report_alert(&mut self, alert: OperatorAlert, now: LocalTime, log: TracingObserver) {
        self.stderr.print_once(StderrWarningTopic::Alert(alert), alert);
        self.alerts
            .retain(|_, logged| now.since(*logged) < TROUBLE_INTERVAL);
        if let Entry::Vacant(entry) = self.alerts.entry(alert) {
            log.alert(alert);
            entry.insert(now);
        }
    }

    /// Reports why a link was closed. The sender tries again several times per second, so the same
    /// error is logged only once in [`LINK_ERROR_INTERVAL`].
    pub(crate) fn report_closed_link(&mut self, error: LinkError, log: TracingObserver) {
        let now = Instant::now();
        self.link_errors
            .retain(|(logged, _)| now.duration_since(*logged) < LINK_ERROR_INTERVAL);
        if self.link_errors.iter().any(|(_, logged)| *logged == error) {
            return;
        }

        log.link_closed(&error);
        self.stderr.print_once(
            StderrWarningTopic::RefusedLink,
            format_args!("closed a link from another server: {}", error.error),
        );

        if self.link_errors.len() == MAX_LINK_ERRORS {
            self.link_errors.pop_front();
        }
        self.link_errors.push_back((now, error));
    }

    pub(crate) fn sync_time(&self) -> &SyncTimeHistogram {
        &self.sync_time
    }
}

/// Reports that the server `node` has stopped. `failure` is the reason if it stopped by itself.
pub(crate) fn report_end(node: NodeId, failure: Option<&impl Error>, log: TracingObserver) {
    let reason = failure.map(ToString::to_string);
    log.server_ended(reason.as_deref());
    if let Some(reason) = reason {
        stderr_log::print_unless_traced(format_args!("{node} has stopped: {reason}"));
    }
}

/// Durations of the syncs of the log.
pub(crate) struct SyncTimeHistogram {
    #[cfg(feature = "metrics")]
    histogram: metrics::Histogram,
}

#[cfg(feature = "metrics")]
impl SyncTimeHistogram {
    pub(crate) fn new(node: NodeId) -> Self {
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
impl SyncTimeHistogram {
    pub(crate) fn new(_: NodeId) -> Self {
        Self {}
    }

    #[expect(clippy::unused_self, reason = "the feature `metrics` needs it")]
    pub(crate) fn record(&self, _: Duration) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificate_gets_an_alert_in_its_last_thirty_days_and_afterwards() {
        let alert_at = |hours: u64| OperatorAlert::for_certificate(Duration::from_secs(hours * 3600));

        assert_eq!(alert_at(30 * 24 + 1), None);
        assert_eq!(
            alert_at(30 * 24),
            Some(OperatorAlert::CertificateExpires { days: 30 })
        );
        assert_eq!(alert_at(1), Some(OperatorAlert::CertificateExpires { days: 1 }));
        assert_eq!(alert_at(0), Some(OperatorAlert::CertificateExpired));
    }
}
