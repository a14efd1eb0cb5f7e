//! Settings of a world.

use raft_consensus::Rule;
use raft_simulator::playground::{DiskSettings, LinkSettings, Load, Settings, Switch};
use serde::{Deserialize, Serialize};

use crate::save::scalar::{List, Milliseconds, is_default};

const BROKEN_RULES_MAX: usize = 64;

/// The `settings` field of a save.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Settings", deny_unknown_fields, default)]
pub(in crate::save) struct SettingsFile {
    /// Shortest and longest election timeout.
    pub(in crate::save) election_timeout_ms: (Milliseconds, Milliseconds),
    /// Time between two heartbeats.
    pub(in crate::save) heartbeat_ms: Milliseconds,
    /// Settings of all links.
    pub(in crate::save) link: LinkSettingsFile,
    /// Settings of all disks.
    pub(in crate::save) disk: DiskSettingsFile,
    /// Sizes of messages, and when servers take snapshots.
    pub(in crate::save) limits: LimitsFile,
    /// Whether a server asks before it starts an election (thesis §9.6).
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) pre_vote: Switch,
    /// Whether a leader without a majority steps down (thesis §6.2).
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) check_quorum: Switch,
    /// Whether learners become voters when they have caught up.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) auto_promote: Switch,
    /// Whether servers forward client requests to the leader.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) reroute: Switch,
    /// Whether servers exchange addresses by gossip.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) gossip: Switch,
    /// Whether leaders answer reads with a lease (thesis §6.4.1).
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) lease: Switch,
    /// Whether time stands still and only commands execute events.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) manual: Switch,
    /// Workload of simulated clients. By default none.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) load: Option<Load>,
    /// Whether servers follow plain Figure 2: no no-op, and `nextIndex` falls by one.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) figure_2: Switch,
    /// Rules of Raft that are broken on purpose.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) broken: List<Rule, BROKEN_RULES_MAX>,
}

impl Default for SettingsFile {
    fn default() -> Self {
        Self::from(&Settings::default())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "LinkSettings", deny_unknown_fields, default)]
pub(in crate::save) struct LinkSettingsFile {
    /// Shortest and longest travel time.
    pub(in crate::save) latency_ms: (Milliseconds, Milliseconds),
    /// Lost messages, per million.
    pub(in crate::save) loss_ppm: u32,
    /// Messages that arrive twice, per million.
    pub(in crate::save) duplication_ppm: u32,
    /// Messages that leave the order of the link, per million.
    pub(in crate::save) reordering_ppm: u32,
    /// Messages with a very long delay, per million.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) straggling_ppm: u32,
}

impl Default for LinkSettingsFile {
    fn default() -> Self {
        LinkSettings::default().into()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "DiskSettings", deny_unknown_fields, default)]
pub(in crate::save) struct DiskSettingsFile {
    /// Shortest and longest time of a sync.
    pub(in crate::save) latency_ms: (Milliseconds, Milliseconds),
}

impl Default for DiskSettingsFile {
    fn default() -> Self {
        DiskSettings::default().into()
    }
}

/// Limits on what a leader sends to a follower, and the thresholds for taking snapshots.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Limits", deny_unknown_fields, default)]
pub(in crate::save) struct LimitsFile {
    /// Maximum number of entries in a request.
    pub(in crate::save) entries: u64,
    /// Maximum size of the entries in a request.
    pub(in crate::save) bytes: u64,
    /// Maximum number of unanswered requests to a follower.
    pub(in crate::save) in_flight: u64,
    /// Maximum size of these requests.
    pub(in crate::save) in_flight_bytes: u64,
    /// Maximum size of uncommitted entries.
    pub(in crate::save) uncommitted_bytes: u64,
    /// Maximum size of a snapshot chunk.
    pub(in crate::save) snapshot_piece_bytes: u64,
    /// Number of entries after which servers take a snapshot. By default never.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) snapshot_entries: Option<u64>,
    /// Size of entries after which servers take a snapshot. By default never.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) snapshot_bytes: Option<u64>,
    /// Number of entries that stay in the log behind a snapshot.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) snapshot_keeps: u64,
}

impl Default for LimitsFile {
    fn default() -> Self {
        Settings::default().limits.into()
    }
}
