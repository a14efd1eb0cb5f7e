//! Settings of a server.

use std::time::Duration;

use super::extensions::snapshots::Compaction;
use super::progress::InFlightLimit;
use super::rule::RuleSet;
use crate::types::{Incarnation, LocalTime, NodeId};

/// Settings that a server gets when it starts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Settings {
    /// ID of the server.
    pub id: NodeId,
    /// Number of this start of the server, counted from 1. It must increase with each restart.
    pub incarnation: Incarnation,
    /// Time of the start, on the server's own clock.
    pub started: LocalTime,
    /// Minimum election timeout. For this long after it heard from a leader, a server with
    /// CheckQuorum ignores other candidates.
    pub election_timeout: Duration,
    /// Protections against disruptive servers.
    pub protections: Protections,
    /// Whether a leader makes a joined server a voter when it has caught up (thesis §4.2.1).
    pub auto_promote: bool,
    /// Whether the server forwards client requests to the leader (thesis §6.2).
    pub reroute: bool,
    /// Maximum difference between the speeds of two clocks, in parts per million. A lease is
    /// shortened by it.
    pub drift_ppm: u32,
    /// Limits for messages, memory and the log.
    pub limits: Limits,
    /// Rules that the server follows. Rules are disabled only for teaching and in tests.
    pub rules: RuleSet,
}

/// Extensions that protect a cluster from disruptive servers. All servers must use the same ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Protections {
    /// PreVote: a server checks that it can win before it starts an election (thesis §9.6).
    pub pre_vote: bool,
    /// CheckQuorum: a leader steps down if it does not hear from a majority (thesis §6.2), and
    /// servers that recently heard from a leader ignore other candidates (thesis §4.2.3).
    pub check_quorum: bool,
    /// Leases: a leader can serve reads without heartbeats for a limited time (thesis §6.4.1).
    /// Requires CheckQuorum.
    pub lease: bool,
}

/// Limits for messages to one follower, for memory, and for the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Limits {
    /// Maximum number of entries in one AppendEntries request. Values below 1 count as 1.
    pub entries_per_request: usize,
    /// Maximum [weight](crate::types::Entry::weight) of one request, in bytes. A single entry can exceed it.
    pub weight_per_request: u64,
    /// Maximum amount of unacknowledged requests to one follower.
    pub in_flight: InFlightLimit,
    /// Maximum weight of uncommitted entries, in bytes. A leader refuses further proposals. If
    /// nothing is uncommitted, it accepts a command of any weight.
    pub uncommitted_weight: u64,
    /// Maximum length of a command in bytes. Longer commands are refused, because they must fit
    /// into one message and one log record.
    pub command_bytes: u64,
    /// When to take snapshots, and how much of the log to keep.
    pub compaction: Compaction,
    /// Maximum size of a snapshot chunk in bytes. Values below 1 count as 1.
    pub chunk_bytes: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            entries_per_request: 64,
            weight_per_request: 1 << 20,
            in_flight: InFlightLimit {
                requests: 256,
                weight: 16 << 20,
            },
            uncommitted_weight: 64 << 20,
            command_bytes: 32 << 20,
            compaction: Compaction::default(),
            chunk_bytes: 1 << 20,
        }
    }
}
