//! The fault profile of a seed: kinds and rates of its faults.
//!
//! If all faults are always present, they hide each other. For example, a cluster that crashes all
//! the time never completes a change of its configuration. So each seed has only some of the
//! faults, each with its own rate (swarm testing: Groce, Zhang, Eide, Chen, Regehr, "Swarm
//! testing", 2012).
//!
//! A quarter of the seeds test old leaders. They cut off a leader, elect another as soon as the followers
//! may vote, and read at the old leader when the new one has acknowledged a write. In many seeds, single
//! messages are held until their receiver starts, campaigns or leads again. Some arrive twice.

use std::time::Duration;

use raft_consensus::{ReadWay, RuleSet};

use super::random::Random;
use crate::playground::{Command, DiskSettings, LinkSettings, Span, Switch};

/// Number of nodes that can join during a run.
const EXTRA_NODES: u64 = 3;
/// Maximum clock drift in runs with lease reads, in parts per million. Leases allow for this much.
const LEASE_SAFE_DRIFT_PPM: u64 = 47_500;
/// Maximum clock drift in all other runs, in parts per million.
const LARGE_DRIFT_PPM: u64 = 400_000;

/// A kind of action of the fuzzer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum FuzzActionKind {
    /// Propose commands.
    Propose,
    /// Open, use or close a session, or repeat a command in it.
    Session,
    /// Read.
    Read,
    /// Crash a process and restart it.
    Crash,
    /// Cut a machine's power and restart it.
    PowerCut,
    /// Crash all processes or cut the power of all machines at once.
    Blackout,
    /// Freeze a process for some time.
    Freeze,
    /// Partition the network.
    Partition,
    /// Cut the links from or to a node in one direction.
    OneWay,
    /// Partition the network so that one node can reach both parts.
    Bridge,
    /// Delay the messages of a short time for very long.
    Hold,
    /// Change the latency and loss rate of the network.
    Network,
    /// Slow a disk down.
    SlowDisk,
    /// Make a disk fail or run full.
    BadDisk,
    /// Let a clock drift.
    Drift,
    /// Change the configuration.
    Change,
    /// Transfer the leadership.
    Transfer,
    /// Take a snapshot.
    Snapshot,
    /// Make election timers expire early or together.
    Timers,
    /// Turn a protection such as PreVote on or off.
    Switches,
    /// Disconnect the leader and let another server campaign, while clients still ask the old one.
    Rival,
    /// Remove routes and change addresses.
    Routes,
}

/// Probability of a reaction to each kind of event: one in this number. `None` means never.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct FaultTriggerOdds {
    /// A server was elected.
    pub(super) leader: Option<u64>,
    /// A leader committed entries.
    pub(super) commit: Option<u64>,
    /// A leader appended a configuration.
    pub(super) configuration: Option<u64>,
    /// A write was started.
    pub(super) write: Option<u64>,
    /// A server started an election.
    pub(super) candidate: Option<u64>,
    /// A follower received a snapshot or a chunk of it.
    pub(super) snapshot: Option<u64>,
    /// A leader started a transfer.
    pub(super) transfer: Option<u64>,
    /// A message was sent.
    pub(super) message: Option<u64>,
}

/// The fault profile of a seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FaultProfile {
    /// Number of nodes at the beginning.
    pub(super) nodes: u64,
    /// Maximum number of nodes, including joined ones.
    pub(super) max_nodes: u64,
    /// Commands at the first moment.
    pub(super) initial_commands: Vec<Command>,
    /// Settings of links without a fault.
    pub(super) link: LinkSettings,
    /// Settings of disks without a fault.
    pub(super) disk: DiskSettings,
    /// Average time between two actions, in milliseconds.
    pub(super) mean_pause_ms: u64,
    /// Kinds of actions with their weights.
    pub(super) actions: Vec<(FuzzActionKind, u64)>,
    /// Probabilities of reactions.
    pub(super) reactions: FaultTriggerOdds,
    /// Minimum election timeout at the beginning, in milliseconds.
    pub(super) election_ms: u64,
    /// Kinds of reads.
    pub(super) read_ways: Vec<ReadWay>,
    /// Maximum clock drift, in parts per million. If there are lease reads, it stays within the
    /// drift that leases allow for.
    pub(super) drift_ppm: u64,
    /// Maximum duration of a fault, in milliseconds.
    pub(super) longest_fault_ms: u64,
    /// True if half of the power failures tear a write, so that some unsynced data survives.
    pub(super) tears_writes: bool,
    /// Number of stopped or frozen nodes beyond which no further ones are stopped.
    pub(super) max_down: u64,
}

/// The range of the election timeout, and the heartbeat interval, in milliseconds.
#[derive(Clone, Copy)]
struct Timers {
    election_min: u64,
    election_max: u64,
    heartbeat: u64,
}

impl FaultProfile {
    /// Creates the fault profile of a seed.
    pub(super) fn generate(random: &mut Random, nodes: Option<u64>, rules: RuleSet) -> Self {
        let has_rivals = random.one_in(4);
        let usual = Self::generate_usual(random, nodes, rules, has_rivals);
        if has_rivals {
            usual.with_stale_leader_actions(random)
        } else {
            usual
        }
    }

    /// Replaces most actions by attempts to get wrong answers from an old leader. Links and disks
    /// are fast, because such answers are possible only for some milliseconds.
    fn with_stale_leader_actions(self, random: &mut Random) -> Self {
        Self {
            mean_pause_ms: random.one_of(&[100, 300]),
            actions: vec![
                (FuzzActionKind::Propose, 2),
                (FuzzActionKind::Read, 1),
                (FuzzActionKind::Transfer, 1),
                (FuzzActionKind::Rival, 6),
            ],
            reactions: FaultTriggerOdds {
                message: self.reactions.message,
                ..FaultTriggerOdds::default()
            },
            longest_fault_ms: 500,
            ..self
        }
    }

    /// Draws a profile with ordinary actions. `has_rivals` prepares it for
    /// `with_stale_leader_actions`: it gets fast links and disks, and leases more often. A value
    /// that is repeated in a list is drawn more often.
    fn generate_usual(random: &mut Random, nodes: Option<u64>, rules: RuleSet, has_rivals: bool) -> Self {
        let nodes = nodes.unwrap_or_else(|| random.one_of(&[1, 2, 3, 3, 3, 4, 5, 5, 5, 5, 7]));
        let actions = choose_actions(random);
        let has_gossip = actions.iter().any(|&(kind, _)| kind == FuzzActionKind::Routes);

        let has_leases = random.one_in(if has_rivals { 2 } else { 3 });
        let mut read_ways = vec![ReadWay::Log, ReadWay::Index];
        if has_leases {
            // Lease reads are as frequent as both other kinds together.
            read_ways.extend([ReadWay::Lease, ReadWay::Lease]);
        }

        let (link, disk) = if has_rivals {
            (FAST_LINK, FAST_DISK)
        } else {
            (choose_link_settings(random), choose_disk_settings(random))
        };
        let timers = choose_timers(random);
        let initial_commands =
            choose_initial_commands(random, link, disk, timers, has_leases, has_gossip, rules);

        Self {
            nodes,
            max_nodes: nodes + EXTRA_NODES,
            initial_commands,
            link,
            disk,
            mean_pause_ms: random.one_of(&[15, 40, 40, 100]),
            reactions: choose_reaction_odds(random),
            actions,
            election_ms: timers.election_min,
            read_ways,
            drift_ppm: if has_leases {
                LEASE_SAFE_DRIFT_PPM
            } else {
                LARGE_DRIFT_PPM
            },
            longest_fault_ms: random.one_of(&[100, 500, 2_000]),
            tears_writes: random.one_in(2),
            max_down: random.one_of(&[1, nodes / 2, nodes / 2, nodes]),
        }
    }

    /// True if clients use lease reads.
    pub(super) fn reads_by_lease(&self) -> bool {
        self.read_ways.contains(&ReadWay::Lease)
    }

    /// True if the profile contains this kind of action.
    pub(super) fn has(&self, action: FuzzActionKind) -> bool {
        self.actions.iter().any(|&(kind, _)| kind == action)
    }
}

const FAST_LINK: LinkSettings = LinkSettings {
    latency: Span::of_millis(1, 1),
    ..RECOVERY_LINK
};

const FAST_DISK: DiskSettings = DiskSettings {
    latency: Span::of_millis(0, 1),
};

/// Each of these is in half of the usual profiles.
const COMMON_ACTIONS: &[FuzzActionKind] = &[
    FuzzActionKind::Session,
    FuzzActionKind::Read,
    FuzzActionKind::Crash,
    FuzzActionKind::PowerCut,
    FuzzActionKind::Freeze,
    FuzzActionKind::Partition,
    FuzzActionKind::OneWay,
    FuzzActionKind::Bridge,
    FuzzActionKind::Hold,
    FuzzActionKind::SlowDisk,
    FuzzActionKind::BadDisk,
    FuzzActionKind::Change,
    FuzzActionKind::Transfer,
    FuzzActionKind::Snapshot,
    FuzzActionKind::Timers,
    FuzzActionKind::Rival,
];

/// Each of these is in a quarter of the usual profiles.
const RARE_ACTIONS: &[FuzzActionKind] = &[
    FuzzActionKind::Blackout,
    FuzzActionKind::Network,
    FuzzActionKind::Drift,
    FuzzActionKind::Switches,
    FuzzActionKind::Routes,
];

/// Selects the kinds of actions of a run, each with its weight. Every run has proposals.
fn choose_actions(random: &mut Random) -> Vec<(FuzzActionKind, u64)> {
    let mut actions = vec![(FuzzActionKind::Propose, random.one_of(&[4, 8, 16]))];
    for &action in COMMON_ACTIONS {
        if random.one_in(2) {
            actions.push((action, random.one_of(&[1, 2, 4])));
        }
    }
    for &action in RARE_ACTIONS {
        if random.one_in(4) {
            actions.push((action, 1));
        }
    }
    actions
}

fn choose_reaction_odds(random: &mut Random) -> FaultTriggerOdds {
    let mut choose_odds = |options: &[u64]| random.one_in(2).then(|| random.one_of(options));
    FaultTriggerOdds {
        leader: choose_odds(&[1, 2, 4]),
        commit: choose_odds(&[10, 40, 100]),
        configuration: choose_odds(&[1, 2, 4]),
        write: choose_odds(&[20, 60]),
        candidate: choose_odds(&[4, 10]),
        snapshot: choose_odds(&[4, 20]),
        transfer: choose_odds(&[1, 2]),
        message: choose_odds(&[20, 100, 400]),
    }
}

fn choose_timers(random: &mut Random) -> Timers {
    let (election_min, election_max, heartbeat) = random.one_of(&[
        (150, 300, 50),
        (150, 300, 50),
        (100, 150, 30),
        (300, 600, 100),
        (150, 160, 40),
    ]);
    Timers {
        election_min,
        election_max,
        heartbeat,
    }
}

fn choose_link_settings(random: &mut Random) -> LinkSettings {
    let (min, max) = random.one_of(&[(1, 1), (1, 10), (1, 10), (5, 30), (10, 15), (1, 100), (1, 300)]);
    LinkSettings {
        latency: Span::of_millis(min, max),
        loss_ppm: random.one_of(&[0, 0, 10_000, 100_000, 200_000]),
        duplication_ppm: random.one_of(&[0, 0, 20_000, 200_000]),
        reordering_ppm: random.one_of(&[0, 0, 20_000, 100_000, 300_000]),
        straggling_ppm: random.one_of(&[0, 0, 0, 5_000, 20_000, 50_000]),
    }
}

fn choose_disk_settings(random: &mut Random) -> DiskSettings {
    let (min, max) = random.one_of(&[(0, 0), (1, 3), (1, 3), (1, 20), (5, 150), (100, 500)]);
    DiskSettings {
        latency: Span::of_millis(min, max),
    }
}

/// Returns the settings as commands at the first moment, so that the commands describe the whole
/// run.
fn choose_initial_commands(
    random: &mut Random,
    link: LinkSettings,
    disk: DiskSettings,
    timers: Timers,
    has_leases: bool,
    has_gossip: bool,
    rules: RuleSet,
) -> Vec<Command> {
    // A part of a rule is broken from the start, without a command.
    let whole_rules = rules.broken().filter(|rule| rule.part_of().is_none());
    let mut commands: Vec<Command> = whole_rules.map(Command::Break).collect();

    commands.push(Command::Link {
        from: None,
        to: None,
        settings: link,
    });
    commands.push(Command::Disk {
        node: None,
        settings: disk,
    });
    commands.push(Command::ElectionTimeout {
        min_ms: timers.election_min,
        max_ms: timers.election_max,
    });
    commands.push(Command::Heartbeat {
        every_ms: timers.heartbeat,
    });

    push_random_limits(random, &mut commands);
    push_random_switches(random, has_leases, &mut commands);
    if has_gossip {
        commands.push(Command::Gossip(Switch::On));
    }
    commands
}

/// Adds commands that set some small limits: for batches, logs, snapshot chunks and uncommitted entries.
fn push_random_limits(random: &mut Random, commands: &mut Vec<Command>) {
    if random.one_in(2) {
        let entries = random.one_of(&[1, 1, 2]);
        commands.push(Command::Batch { entries });
    }
    if random.one_in(3) {
        let (entries, bytes) = random.one_of(&[
            (Some(1), None),
            (Some(3), None),
            (Some(8), None),
            (Some(20), None),
            (None, Some(100)),
        ]);
        let keep = random.one_of(&[0, 0, 1, 5]);
        commands.push(Command::Compact { entries, bytes, keep });
    }
    if random.one_in(2) {
        let bytes = random.one_of(&[3, 16, 200]);
        commands.push(Command::Chunk { bytes });
    }
    if random.one_in(8) {
        let bytes = random.one_of(&[1, 100]);
        commands.push(Command::UncommittedLimit { bytes });
    }
}

/// Adds commands that turn some optional features on.
fn push_random_switches(random: &mut Random, has_leases: bool, commands: &mut Vec<Command>) {
    if random.one_in(2) {
        commands.push(Command::PreVote(Switch::On));
    }
    if random.one_in(3) {
        commands.push(Command::CheckQuorum(Switch::On));
    }
    if has_leases {
        commands.push(Command::Lease(Switch::On));
        if random.one_in(2) {
            commands.push(Command::CheckQuorum(Switch::Off));
        }
    }
    if random.one_in(3) {
        commands.push(Command::Reroute(Switch::On));
    }
    if random.one_in(4) {
        commands.push(Command::AutoPromote(Switch::On));
    }
}

/// Link settings in the recovery phase.
pub(super) const RECOVERY_LINK: LinkSettings = LinkSettings {
    latency: Span::of_millis(1, 5),
    loss_ppm: 0,
    duplication_ppm: 0,
    reordering_ppm: 0,
    straggling_ppm: 0,
};

/// Disk settings in the recovery phase.
pub(super) const RECOVERY_DISK: DiskSettings = DiskSettings {
    latency: Span::of_millis(1, 3),
};

/// Maximum election timeout in the recovery phase.
pub(super) const RECOVERY_TIMEOUT: Duration = Duration::from_millis(300);
