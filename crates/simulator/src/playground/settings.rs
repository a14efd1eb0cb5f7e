//! Settings of a world. The defaults resemble a small data center, slowed down for watching.

use std::time::Duration;

use raft_consensus::{Limits, Protections, RuleSet};
use raft_server::storage::simulated::SimulatedDisk;
use serde::{Deserialize, Serialize};

use super::load::Load;

/// Maximum size of a snapshot chunk in one message. It is small, so that several chunks can be
/// watched.
const CHUNK_BYTES: u64 = 32;

/// State of an option.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Switch {
    /// Off.
    #[default]
    Off,
    /// On.
    On,
}

impl Switch {
    /// True if the option is on.
    pub fn is_on(self) -> bool {
        self == Self::On
    }
}

impl From<bool> for Switch {
    fn from(is_on: bool) -> Self {
        if is_on { Self::On } else { Self::Off }
    }
}

/// Settings of a world.
#[expect(
    clippy::struct_excessive_bools,
    reason = "independent options, which the user sees"
)]
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Settings {
    /// Range of the election timeout.
    pub election_timeout: Span,
    /// Interval between a leader's heartbeats.
    pub heartbeat: Duration,
    /// Settings of all links that have no individual settings.
    pub link: LinkSettings,
    /// Settings of all disks that have no individual settings.
    pub disk: DiskSettings,
    /// Extensions of the paper's Raft, such as PreVote. All are off by default.
    pub protections: Protections,
    /// Whether leaders promote learners that have caught up. Off by default.
    pub auto_promote: bool,
    /// Whether nodes forward client requests to the leader. Off by default.
    pub reroute: bool,
    /// Whether nodes exchange addresses by gossip. Off by default.
    pub gossip: bool,
    /// Whether time stands still and only commands execute events. Off by default.
    pub manual: bool,
    /// Workload of simulated clients. `None` by default.
    pub load: Option<Load>,
    /// Limits on what leaders send.
    pub limits: Limits,
    /// The rules of Raft that are in force. By default all are.
    pub rules: RuleSet,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            election_timeout: Span::of_millis(150, 300),
            heartbeat: Duration::from_millis(50),
            link: LinkSettings::default(),
            disk: DiskSettings::default(),
            protections: Protections::default(),
            auto_promote: false,
            reroute: false,
            gossip: false,
            manual: false,
            load: None,
            limits: Limits {
                chunk_bytes: CHUNK_BYTES,
                ..Limits::default()
            },
            rules: RuleSet::sound(),
        }
    }
}

impl Settings {
    /// Checks the settings. Invalid ones would stop time or block all messages.
    ///
    /// # Errors
    ///
    /// Describes the invalid setting.
    pub fn check(&self) -> Result<(), &'static str> {
        if let Some(load) = &self.load {
            load.check()?;
        }
        if !self.link.is_valid() {
            return Err("a share of messages is at most 1000000 ppm");
        }

        let limits = &self.limits;
        let blocks_replication = limits.entries_per_request == 0
            || limits.in_flight.requests == 0
            || limits.in_flight.weight == 0
            || limits.chunk_bytes == 0;
        if blocks_replication {
            return Err("the limits for replication must not be 0");
        }
        if limits.compaction.entries == Some(0) || limits.compaction.weight == Some(0) {
            return Err("the interval between snapshots must not be 0");
        }

        if self.heartbeat.is_zero() {
            return Err("the heartbeat interval must not be 0");
        }
        if self.election_timeout.max().is_zero() {
            return Err("the longest election timeout must not be 0");
        }
        Ok(())
    }
}

/// A range of durations, including both ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "(u64, u64)", into = "(u64, u64)")]
pub struct Span {
    min: Duration,
    max: Duration,
}

impl Span {
    /// Upper bound for both ends: an hour.
    pub const LONGEST: Duration = Duration::from_secs(3600);

    /// Returns the range, or `None` if `min > max` or `max` exceeds [`LONGEST`](Self::LONGEST).
    pub fn new(min: Duration, max: Duration) -> Option<Self> {
        (min <= max && max <= Self::LONGEST).then_some(Self { min, max })
    }

    /// Returns a range in milliseconds.
    ///
    /// # Panics
    ///
    /// If `min > max`, or if `max` exceeds an hour.
    pub const fn of_millis(min: u64, max: u64) -> Self {
        assert!(
            min <= max && max <= 3_600_000,
            "a span must be ordered and last at most an hour"
        );
        Self {
            min: Duration::from_millis(min),
            max: Duration::from_millis(max),
        }
    }

    /// Returns the lower bound.
    pub const fn min(self) -> Duration {
        self.min
    }

    /// Returns the upper bound.
    pub const fn max(self) -> Duration {
        self.max
    }
}

/// Converts microseconds, the unit in saves and commands.
impl TryFrom<(u64, u64)> for Span {
    type Error = String;

    fn try_from((min, max): (u64, u64)) -> Result<Self, String> {
        Self::new(Duration::from_micros(min), Duration::from_micros(max))
            .ok_or_else(|| format!("({min}, {max}) is not a range of microseconds up to an hour"))
    }
}

impl From<Span> for (u64, u64) {
    fn from(span: Span) -> Self {
        let micros = |duration: Duration| u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
        (micros(span.min), micros(span.max))
    }
}

/// Settings of a link. Probabilities are in parts per million.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LinkSettings {
    /// Range of the travel time, in microseconds when serialized.
    pub latency: Span,
    /// Probability that a message is lost.
    pub loss_ppm: u32,
    /// Probability that a message arrives twice.
    pub duplication_ppm: u32,
    /// Probability that a message is delayed, so that later ones overtake it. All others keep their
    /// order.
    pub reordering_ppm: u32,
    /// Probability that a message is delayed for very long: for up to 256 times the maximum
    /// latency, but at most 4 s. A delay of one to two times that latency is as probable as one of
    /// two to four times.
    #[serde(skip_serializing_if = "is_zero_ppm")]
    pub straggling_ppm: u32,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde requires this signature")]
fn is_zero_ppm(share: &u32) -> bool {
    *share == 0
}

impl Default for LinkSettings {
    fn default() -> Self {
        Self {
            latency: Span::of_millis(10, 15),
            loss_ppm: 0,
            duplication_ppm: 0,
            reordering_ppm: 0,
            straggling_ppm: 0,
        }
    }
}

impl LinkSettings {
    /// A probability of 1, in parts per million.
    pub const ALL_PPM: u32 = 1_000_000;

    /// True if every probability is at most 1.
    pub fn is_valid(&self) -> bool {
        let shares = [
            self.loss_ppm,
            self.duplication_ppm,
            self.reordering_ppm,
            self.straggling_ppm,
        ];
        shares.iter().all(|&share| share <= Self::ALL_PPM)
    }
}

/// Fault of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum DiskFault {
    /// All syncs that start from now on fail.
    SyncsFail,
    /// The disk is full after this number of further bytes.
    Full(u64),
    /// The disk works again: new syncs succeed, and space is unlimited.
    #[serde(rename = "Repaired", alias = "Mended")]
    Mended,
}

impl DiskFault {
    /// Applies the fault to a disk.
    pub(super) fn apply_to(self, disk: &mut SimulatedDisk) {
        match self {
            Self::SyncsFail => disk.set_syncs_fail(true),
            Self::Full(room) => disk.set_capacity(Some(disk.used().saturating_add(room))),
            Self::Mended => {
                disk.set_syncs_fail(false);
                disk.set_capacity(None);
            }
        }
    }
}

/// Settings of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct DiskSettings {
    /// Range of the duration of a sync, in microseconds when serialized.
    pub latency: Span,
}

impl Default for DiskSettings {
    fn default() -> Self {
        Self {
            latency: Span::of_millis(1, 3),
        }
    }
}
