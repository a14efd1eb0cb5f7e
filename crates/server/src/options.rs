//! Options of a server.

use std::time::Duration;

use raft_consensus::types::{
    Address, ClusterId, Configuration, Incarnation, LocalTime, NodeId, Route, RouteNews, RouteVersion,
};
use raft_consensus::{Compaction, Limits, Protections, RuleSet, Settings};

use crate::engine::clock::{self, MonotonicClock};
use crate::node::budget::MemoryBudget;
use crate::node::{Applying, NodeSettings, ROUTES_MOST, Routes};
use crate::storage::wal::{Identity, WalOptions};
use crate::wire::{self, Versions};

/// Bounds of the timers. With shorter ones, a server would do nothing else.
const SHORTEST_TIMER: Duration = Duration::from_millis(1);
const LONGEST_TIMER: Duration = Duration::from_hours(365 * 24);

const MEMORY_MIN: u64 = 1 << 20;

pub(crate) const DEFAULT_WAL: WalOptions = WalOptions {
    segment_bytes: 64 << 20,
    room_bytes: 512 << 10,
};

const NO_LIMIT_ADVICE: &str = ". Use `None` for no limit";

/// Options of a server.
///
/// All servers of a cluster must use the same values, except for [`id`](Self::id),
/// [`address`](Self::address) and [`peers`](Self::peers).
///
/// A server does not start with a value out of its bounds. The timeout and both intervals must be
/// between a millisecond and a year.
#[derive(Clone, Debug)]
pub struct ServerOptions {
    /// ID of the cluster. Messages from other clusters are refused.
    ///
    /// With the default, 0, the first leader picks a random ID, and all servers store it. If you choose
    /// an ID, use a new one each time you found a cluster.
    pub cluster: ClusterId,
    /// ID of the server. Unique in the cluster, and never reused.
    pub id: NodeId,
    /// Address at which other servers reach this one.
    pub address: Address,
    /// Known addresses of other servers, up to 256. The server learns further ones by gossip.
    ///
    /// The server stores the addresses that it learns. An address in this list replaces a stored one only if
    /// you have changed it since the last start.
    pub peers: Vec<(NodeId, Address)>,
    /// Minimum time without a leader until a server starts an election. The actual timeout is
    /// random, up to 1.4 times this value (§5.2).
    pub election_timeout: Duration,
    /// Interval between the heartbeats of a leader. Usually a tenth of the election timeout. It
    /// must not exceed a third.
    pub heartbeat_interval: Duration,
    /// Interval between gossip messages, which spread the addresses of servers. Each goes to a
    /// random peer.
    pub gossip_interval: Duration,
    /// Switches for `PreVote`, `CheckQuorum` and lease reads.
    pub protections: Protections,
    /// Maximum difference in speed between the clocks of two servers, in parts per million. Leases
    /// are shortened by it. If clocks differ more, lease reads can return old data.
    pub drift_ppm: u32,
    /// True if a learner becomes a voter automatically when it has caught up. The default is false.
    pub auto_promote: bool,
    /// True if followers forward client requests to the leader. The default is true.
    pub reroute: bool,
    /// Limits for messages and for the log, and when to take snapshots. Commands, requests and
    /// chunks can have up to 32 MiB, and a request up to 65,536 entries.
    ///
    /// If `compaction` has a `weight`, large snapshots are taken less often. A snapshot of at least 1 MiB is
    /// replaced only when the entries after it have reached its size, or when the disk is nearly full. If the
    /// whole log is in memory, half its size is enough. The first snapshot after a start does not wait.
    pub limits: Limits,
    /// Limit for the entries in memory and the waiting requests together, in bytes. It must be at least
    /// 1 MiB. `None` means 512 MiB, or more for larger [`limits`](Self::limits).
    ///
    /// The server lowers `limits` to fit, takes snapshots as needed, and keeps older entries only on the
    /// disk. Near the limit, writers wait for up to three election timeouts, and then get
    /// [`Overloaded`](crate::AskError::Overloaded).
    ///
    /// A server has its whole log in memory if it has no disk, or if its store has no
    /// [`log_reader`](raft_consensus::durable::Store::log_reader). On such a server:
    ///
    /// - `None` also grows with a snapshot of more than 192 MiB.
    /// - All applied entries stay if `compaction` has no `weight`, or if the state machine
    ///   [refuses](crate::machine::SnapshotError::Refused) all snapshots.
    pub memory_limit: Option<u64>,
    /// Options of the log. Not used by servers without a disk.
    pub wal: WalOptions,
    /// Where the state machine applies commands. The main thread is fastest for commands that take
    /// microseconds. For slower state machines use [`Applying::Apart`], so that replication,
    /// heartbeats and other clients do not wait.
    pub applying: Applying,
    /// Versions of the protocol between servers. Tests change them to simulate an upgrade.
    pub(super) versions: Versions,
    /// Tests replace the clock to simulate sleep.
    pub(super) clock: MonotonicClock,
    /// See [`Self::require_distinct_addresses`].
    pub(super) needs_distinct_addresses: bool,
}

impl ServerOptions {
    /// Creates options with these defaults:
    ///
    /// - an election timeout of 1 to 1.4 seconds, and a heartbeat every 100 ms
    /// - `PreVote` and `CheckQuorum` on, lease reads off
    /// - a snapshot after 65,536 entries or 64 MiB
    pub fn new(id: NodeId, address: Address) -> Self {
        Self {
            cluster: ClusterId::default(),
            id,
            address,
            peers: Vec::new(),
            election_timeout: Duration::from_secs(1),
            heartbeat_interval: Duration::from_millis(100),
            gossip_interval: Duration::from_secs(1),
            protections: Protections {
                pre_vote: true,
                check_quorum: true,
                lease: false,
            },
            drift_ppm: 100_000,
            auto_promote: false,
            reroute: true,
            limits: Limits {
                entries_per_request: 8192,
                compaction: Compaction::of(Some(1 << 16), Some(64 << 20), 1 << 13),
                ..Limits::default()
            },
            memory_limit: None,
            wal: DEFAULT_WAL,
            applying: Applying::Here,
            versions: Versions::SUPPORTED,
            clock: clock::system,
            needs_distinct_addresses: false,
        }
    }

    /// Checks that all values are within their bounds.
    ///
    /// # Errors
    ///
    /// Returns a sentence that names the first wrong value and its bound.
    pub(super) fn check(&self) -> Result<(), String> {
        let timers = [
            ("election_timeout", self.election_timeout),
            ("heartbeat_interval", self.heartbeat_interval),
            ("gossip_interval", self.gossip_interval),
        ];
        if let Some((name, time)) = timers
            .iter()
            .find(|(_, time)| !(SHORTEST_TIMER..=LONGEST_TIMER).contains(time))
        {
            return Err(format!(
                "`{name}` is {time:?}, but it must be between a millisecond and a year"
            ));
        }

        if self.heartbeat_interval > self.election_timeout / 3 {
            return Err(format!(
                "`heartbeat_interval` is {:?}, but it must not exceed a third of `election_timeout`, which is \
                 {:?}. Otherwise servers start elections although they have a leader",
                self.heartbeat_interval, self.election_timeout
            ));
        }

        if self.protections.lease && !self.protections.check_quorum {
            return Err("`protections.lease` requires `protections.check_quorum`".to_owned());
        }

        let peer_count = self.peers.iter().filter(|(id, _)| *id != self.id).count();
        if peer_count > ROUTES_MOST {
            return Err(format!(
                "`peers` has {peer_count} servers, and the limit is {ROUTES_MOST}"
            ));
        }

        if let Some(bytes) = self.memory_limit
            && bytes < MEMORY_MIN
        {
            return Err(format!(
                "`memory_limit` is {bytes} bytes, but it must be at least {MEMORY_MIN}"
            ));
        }

        self.check_limits()
    }

    fn check_limits(&self) -> Result<(), String> {
        let Limits {
            entries_per_request,
            weight_per_request,
            in_flight,
            uncommitted_weight: _,
            command_bytes,
            compaction,
            chunk_bytes,
        } = self.limits;

        let wire_limits = wire::Limits::default();
        // Half a frame leaves enough room for everything else in a message.
        let message_bytes = u64::from(wire_limits.frame_bytes) / 2;
        // Each row has the name of an option, its value and its limit.
        let upper_bounds = [
            (
                "entries_per_request",
                entries_per_request as u64,
                wire_limits.items.into(),
            ),
            ("weight_per_request", weight_per_request, message_bytes),
            ("command_bytes", command_bytes, message_bytes),
            ("chunk_bytes", chunk_bytes, message_bytes),
        ];
        if let Some((name, value, limit)) = upper_bounds.iter().find(|(_, value, limit)| value > limit) {
            return Err(format!("`limits.{name}` is {value}, and the limit is {limit}"));
        }

        // Each row has the name of an option, whether it is 0, and advice for the error message.
        let must_be_positive = [
            ("in_flight.requests", in_flight.requests == 0, ""),
            ("in_flight.weight", in_flight.weight == 0, ""),
            (
                "compaction.entries",
                compaction.entries == Some(0),
                NO_LIMIT_ADVICE,
            ),
            ("compaction.weight", compaction.weight == Some(0), NO_LIMIT_ADVICE),
        ];
        match must_be_positive.iter().find(|(_, is_zero, _)| *is_zero) {
            Some((name, _, advice)) => Err(format!("`limits.{name}` must not be 0{advice}")),
            None => Ok(()),
        }
    }

    pub(super) fn budget(&self) -> MemoryBudget {
        match (self.memory_limit, self.limits.compaction.weight) {
            (Some(bytes), _) => MemoryBudget::Fixed(bytes),
            (None, Some(_)) => MemoryBudget::Automatic,
            (None, None) => MemoryBudget::WithoutSnapshots,
        }
    }

    /// Returns the cluster and the server that the log must belong to.
    pub(super) fn identity(&self) -> Identity {
        Identity {
            cluster: self.cluster,
            node: self.id,
        }
    }

    /// Returns the settings of the node for this start. `genesis` is the initial configuration.
    pub(super) fn node_settings(&self, genesis: Configuration, incarnation: Incarnation) -> NodeSettings {
        // The configured addresses enter the table of routes like gossip, with the default version.
        let mut routes = Routes::new(self.id, self.address.clone());
        for (node, address) in &self.peers {
            let route = Route {
                address: address.clone(),
                version: RouteVersion::default(),
            };
            let news = RouteNews {
                node: *node,
                route,
                age: Duration::ZERO,
            };
            routes.note(LocalTime::default(), news);
        }

        NodeSettings {
            cluster: self.cluster,
            genesis,
            raft: Settings {
                id: self.id,
                incarnation,
                started: LocalTime::default(),
                election_timeout: self.election_timeout,
                protections: self.protections,
                auto_promote: self.auto_promote,
                reroute: self.reroute,
                drift_ppm: self.drift_ppm,
                limits: self.limits,
                rules: RuleSet::default(),
            },
            wal: self.wal,
            routes,
        }
    }

    /// Keeps a learner at the address of a voter from catching up. An application's own transport may give all
    /// servers one address, so this is not the default.
    #[doc(hidden)]
    pub fn require_distinct_addresses(&mut self) {
        self.needs_distinct_addresses = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    fn check(change: impl FnOnce(&mut ServerOptions)) -> Result<(), String> {
        let mut options = ServerOptions::new(NodeId::new(1), Address::new("s1").unwrap());
        change(&mut options);
        options.check()
    }

    fn peers(count: u64) -> Vec<(NodeId, Address)> {
        let peer = |id| (NodeId::new(id), Address::new(&format!("s{id}")).unwrap());
        (2..count + 2).map(peer).collect()
    }

    /// For each option, a value at its limit is accepted, and the next one is refused.
    #[test]
    fn options_are_checked_at_their_limits() {
        type Change = fn(&mut ServerOptions, u64);
        let third = |options: &mut ServerOptions, nanos| {
            options.election_timeout = Duration::from_secs(3);
            options.heartbeat_interval = Duration::from_nanos(nanos);
        };
        let cases: &[(&str, Change, u64, u64)] = &[
            ("`heartbeat_interval`", third, 1_000_000_000, 1_000_000_001),
            ("`heartbeat_interval`", third, 1_000_000, 999_999),
            (
                "`election_timeout`",
                |options, seconds| options.election_timeout = Duration::from_secs(seconds),
                LONGEST_TIMER.as_secs(),
                LONGEST_TIMER.as_secs() + 1,
            ),
            (
                "`gossip_interval`",
                |options, millis| options.gossip_interval = Duration::from_millis(millis),
                1,
                0,
            ),
            (
                "`gossip_interval`",
                |options, seconds| options.gossip_interval = Duration::from_secs(seconds),
                LONGEST_TIMER.as_secs(),
                u64::MAX,
            ),
            (
                "`memory_limit`",
                |options, bytes| options.memory_limit = Some(bytes),
                MIB,
                MIB - 1,
            ),
            ("`peers`", |options, count| options.peers = peers(count), 256, 257),
            (
                "`protections.lease`",
                |options, has_lease| {
                    options.protections.check_quorum = false;
                    options.protections.lease = has_lease == 1;
                },
                0,
                1,
            ),
            (
                "`limits.entries_per_request`",
                |options, entries| options.limits.entries_per_request = usize::try_from(entries).unwrap(),
                65_536,
                65_537,
            ),
            (
                "`limits.weight_per_request`",
                |options, bytes| options.limits.weight_per_request = bytes,
                32 * MIB,
                32 * MIB + 1,
            ),
            (
                "`limits.command_bytes`",
                |options, bytes| options.limits.command_bytes = bytes,
                32 * MIB,
                32 * MIB + 1,
            ),
            (
                "`limits.chunk_bytes`",
                |options, bytes| options.limits.chunk_bytes = bytes,
                32 * MIB,
                32 * MIB + 1,
            ),
            (
                "`limits.in_flight.requests`",
                |options, count| options.limits.in_flight.requests = usize::try_from(count).unwrap(),
                1,
                0,
            ),
            (
                "`limits.in_flight.weight`",
                |options, bytes| options.limits.in_flight.weight = bytes,
                1,
                0,
            ),
            (
                "`limits.compaction.entries`",
                |options, entries| options.limits.compaction.entries = Some(entries),
                1,
                0,
            ),
            (
                "`limits.compaction.weight`",
                |options, bytes| options.limits.compaction.weight = Some(bytes),
                1,
                0,
            ),
        ];
        for (name, change, good, bad) in cases {
            assert_eq!(check(|options| change(options, *good)), Ok(()), "{name}: {good}");
            let error = check(|options| change(options, *bad)).expect_err(name);
            assert!(error.starts_with(name), "{name}: {error}");
        }
    }
}
