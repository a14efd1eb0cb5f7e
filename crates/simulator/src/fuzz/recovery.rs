//! The recovery phase: checks that the cluster makes progress after the faults.
//!
//! The fuzzer heals a random set of nodes, the core. It contains a majority of every configuration
//! that its nodes use, and the node with the most up-to-date log. The other nodes stay
//! disconnected, in any state. Then the core must meet each [`Demand`]:
//!
//! - There is a leader within ten election timeouts, counted from the last split vote.
//! - The term does not change afterwards.
//! - Every proposal that is repeated is committed.
//! - All nodes of the core have the same log and state, with every acknowledged entry.
//!
//! Programs of the user have more time, because Raft allows them to repair a log with one entry for
//! each heartbeat.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use raft_consensus::__private::is_plain_figure_2;
use raft_consensus::types::{Configuration, NodeId, Term, VirtualTime};

use super::Workload;
use super::generator::FuzzCommandGenerator;
use super::profile::{FuzzActionKind, RECOVERY_DISK, RECOVERY_LINK, RECOVERY_TIMEOUT};
use crate::playground::{ClusterView, Command, Condition, DiskFault, NodeView, RoleView, Switch};

/// Interval between two checks of the cluster's state.
const LOOK: Duration = Duration::from_millis(25);
/// Time limit for electing a leader: ten times the maximum election timeout.
const ELECTION: Duration = Duration::from_secs(3);
/// Maximum duration of split votes. With bad luck, two candidates repeatedly take each other's
/// votes.
const CONTENTION: Duration = Duration::from_secs(6);
/// Time limit for completing changes of the configuration.
const CHANGES: Duration = Duration::from_secs(6);
/// Time after which a proposal is repeated.
const RETRY: Duration = Duration::from_millis(300);
/// Maximum number of attempts per proposal.
const TRIES: u32 = 10;
/// Number of proposals that must be committed.
const PROPOSALS: u32 = 3;
/// Additional time that a program has for each entry of the longest log: two heartbeats to find the
/// last common entry, two to send the next one, and as much again because messages can take longer.
const PROGRAM_ENTRY: Duration = Duration::from_millis(8 * RECOVERY_HEARTBEAT_MS);
/// Heartbeat interval in the recovery phase, in milliseconds.
const RECOVERY_HEARTBEAT_MS: u64 = 50;
/// Time during which the term must not change.
const STABLE: Duration = Duration::from_secs(1);
/// Time limit for all nodes of the core to have the same state.
const CONVERGENCE: Duration = Duration::from_secs(3);

/// A requirement in the recovery phase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Demand {
    /// There is a leader within ten election timeouts.
    Leader,
    /// Pending changes of the configuration are completed.
    Settled,
    /// Every proposal that clients repeat is committed.
    Committed,
    /// The term no longer increases.
    TermStands,
    /// All nodes have the same log and the same state.
    Converged,
    /// All acknowledged entries are in the log.
    Acknowledged,
}

impl Demand {
    /// All requirements.
    pub const ALL: &[Self] = &[
        Self::Leader,
        Self::Settled,
        Self::Committed,
        Self::TermStands,
        Self::Converged,
        Self::Acknowledged,
    ];
}

impl fmt::Display for Demand {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Leader => "a leader within ten election timeouts",
            Self::Settled => "no unfinished configuration change",
            Self::Committed => "every repeated proposal committed",
            Self::TermStands => "no new term once there is a leader",
            Self::Converged => "equal logs and states",
            Self::Acknowledged => "all acknowledged entries present",
        })
    }
}

/// A requirement that was not met.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct UnmetLivenessRequirement {
    pub(super) demand: Demand,
    pub(super) detail: String,
}

impl UnmetLivenessRequirement {
    fn of(demand: Demand, detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self { demand, detail }
    }
}

impl<M: Workload> FuzzCommandGenerator<'_, M> {
    /// Heals a core of nodes, and checks that it makes progress.
    ///
    /// # Errors
    ///
    /// The first requirement that is not met.
    pub(super) fn recover(&mut self) -> Result<(), UnmetLivenessRequirement> {
        self.ignores_events = true;
        let mut core = self.heal_core();
        let leader = self.await_leader(&mut core)?;
        self.await_commits()?;
        self.await_convergence(&core, leader)
    }

    fn heal_core(&mut self) -> BTreeSet<NodeId> {
        // The empty partition loses all messages in flight, even very late ones.
        self.give(Command::Partition(Vec::new()));
        self.give(Command::Heal);
        let (from, to, node) = (None, None, None);
        for command in [
            Command::Link {
                from,
                to,
                settings: RECOVERY_LINK,
            },
            Command::Disk {
                node,
                settings: RECOVERY_DISK,
            },
            Command::ElectionTimeout {
                min_ms: 150,
                max_ms: 300,
            },
            Command::Heartbeat {
                every_ms: RECOVERY_HEARTBEAT_MS,
            },
            Command::Batch { entries: 64 },
            Command::Chunk { bytes: 4_096 },
            Command::UncommittedLimit { bytes: 1 << 20 },
            // Promoting removed servers would change the configuration forever. Only the fault
            // phase tests that.
            Command::AutoPromote(Switch::Off),
        ] {
            self.give(command);
        }
        for id in self.all_nodes() {
            if self.profile.has(FuzzActionKind::Drift) {
                self.give(Command::Drift { node: id, ppm: 0 });
            }
            if self.faulty_disks.contains(&id) {
                let fault = DiskFault::Mended;
                self.give(Command::DiskFault { node: id, fault });
            }
            self.give(Command::Thaw(id));
        }
        let core = core_of(&self.world.snapshot(), &mut self.random);
        self.isolate_core(&core);
        self.restart_stuck(&core);
        core
    }

    fn isolate_core(&mut self, core: &BTreeSet<NodeId>) {
        self.give(Command::Partition(vec![core.iter().copied().collect()]));
    }

    /// Restarts all stopped nodes, and those with a write, snapshot or timer that would take too
    /// long.
    fn restart_stuck(&mut self, core: &BTreeSet<NodeId>) {
        let cluster = self.world.snapshot();
        let soon = cluster.now.after(RECOVERY_TIMEOUT);
        for node in cluster.nodes.iter().filter(|node| core.contains(&node.id)) {
            let is_late = |due: &VirtualTime| *due > soon;
            let is_stuck = node.writes.iter().any(|(_, due)| is_late(due))
                || node.timer.is_some_and(|timer| is_late(&timer.deadline))
                || node
                    .taking
                    .is_some_and(|(_, due)| due.as_ref().is_some_and(is_late));
            // Syncs that started on a failing disk still fail.
            let is_stuck = is_stuck || self.faulty_disks.contains(&node.id);
            if is_stuck && node.condition != Condition::Down {
                self.give(Command::Crash(node.id));
            }
            self.give(Command::Restart(node.id));
        }
    }

    /// Waits until the core has one leader and one committed configuration.
    fn await_leader(&mut self, core: &mut BTreeSet<NodeId>) -> Result<NodeId, UnmetLivenessRequirement> {
        let start = self.world.now();
        loop {
            self.run_for(LOOK);
            if self.is_over() {
                return Err(UnmetLivenessRequirement::of(Demand::Leader, "the run ended"));
            }
            let cluster = self.world.snapshot();
            let Some(leader) = leader_among(&cluster, core) else {
                if self.world.now() > self.settling_from(start).after(ELECTION)
                    && !cluster.leaders().iter().any(|node| core.contains(&node.id))
                {
                    let core = names(core);
                    let detail = format!("there is no leader, although {core} are up and reach each other");
                    return Err(UnmetLivenessRequirement::of(Demand::Leader, detail));
                }
                self.check_settling(start, &cluster)?;
                continue;
            };
            let members = leader.log.configuration().members();
            if is_committed(leader) && members.contains(&leader.id) && !core.is_subset(&members) {
                // A removed server gets no heartbeats and would campaign forever.
                core.retain(|id| members.contains(id));
                let core = core.clone();
                self.isolate_core(&core);
            } else if is_settled(&cluster, leader, core, self.world.has_programs()) {
                return Ok(leader.id);
            }
            self.check_settling(start, &cluster)?;
        }
    }

    /// Returns when the time limits begin: at the last split vote, but only up to [`CONTENTION`]
    /// after `start`.
    fn settling_from(&self, start: VirtualTime) -> VirtualTime {
        self.last_split_vote.clamp(start, start.after(CONTENTION))
    }

    /// Returns the additional time that programs have to repair their logs.
    fn repair_time(&self, cluster: &ClusterView) -> Duration {
        if !self.world.has_programs() {
            return Duration::ZERO;
        }
        let entries = cluster.nodes.iter().map(|node| node.log.len());
        let longest = entries.max().unwrap_or_default();
        PROGRAM_ENTRY.saturating_mul(u32::try_from(longest).unwrap_or(u32::MAX))
    }

    fn check_settling(
        &self,
        start: VirtualTime,
        cluster: &ClusterView,
    ) -> Result<(), UnmetLivenessRequirement> {
        let limit = CHANGES + self.repair_time(cluster);
        if self.world.now() <= self.settling_from(start).after(limit) {
            return Ok(());
        }
        let leaders: Vec<String> = cluster.leaders().iter().map(|node| node.id.to_string()).collect();
        let detail = format!(
            "the servers still do not follow one leader. Leaders: {}",
            leaders.join(" ")
        );
        Err(UnmetLivenessRequirement::of(Demand::Settled, detail))
    }

    fn await_commits(&mut self) -> Result<(), UnmetLivenessRequirement> {
        let cluster = self.world.snapshot();
        let more = self.repair_time(&cluster).as_millis() / RETRY.as_millis();
        let most = TRIES.saturating_add(u32::try_from(more).unwrap_or(u32::MAX));
        for _ in 0..PROPOSALS {
            let done = self.done;
            let command = M::command(&mut self.random);
            let mut tries = 0;
            while self.done == done {
                if tries == most || self.is_over() {
                    let detail = format!("`{command}` was proposed {tries} times, but is not committed");
                    return Err(UnmetLivenessRequirement::of(Demand::Committed, detail));
                }
                tries += 1;
                let (to, command) = (None, command.clone());
                self.give(Command::Propose { to, command });
                let end = self.world.now().after(RETRY);
                while self.done == done && self.world.now() < end && !self.is_over() {
                    self.run_for(LOOK);
                }
            }
        }
        Ok(())
    }

    fn await_convergence(
        &mut self,
        core: &BTreeSet<NodeId>,
        leader: NodeId,
    ) -> Result<(), UnmetLivenessRequirement> {
        let cluster = self.world.snapshot();
        let (term, limit) = (
            term_of(&cluster, leader),
            CONVERGENCE + self.repair_time(&cluster),
        );
        self.run_for(STABLE);
        let start = self.world.now();
        loop {
            let cluster = self.world.snapshot();
            let nodes: Vec<&NodeView> = cluster
                .nodes
                .iter()
                .filter(|node| core.contains(&node.id))
                .collect();
            if let Some(node) = nodes.iter().find(|node| Some(node.term) != term) {
                let detail = format!(
                    "{} is in term {}, although {leader} led another term",
                    node.id, node.term
                );
                return Err(UnmetLivenessRequirement::of(Demand::TermStands, detail));
            }
            match nodes.windows(2).find_map(|pair| difference(pair[0], pair[1])) {
                None => return self.check_acknowledged(&nodes),
                Some(detail) if self.world.now() > start.after(limit) || self.is_over() => {
                    return Err(UnmetLivenessRequirement::of(Demand::Converged, detail));
                }
                Some(_) => self.run_for(LOOK),
            }
        }
    }

    fn check_acknowledged(&self, nodes: &[&NodeView]) -> Result<(), UnmetLivenessRequirement> {
        let missing = self.acknowledged.iter().find_map(|(&index, &term)| {
            let lacks = |node: &&&NodeView| {
                node.applied < index || node.log.term_at(index).is_some_and(|found| found != term)
            };
            let node = nodes.iter().find(lacks)?;
            Some(format!(
                "entry {index} of term {term} was acknowledged, but {} does not have it",
                node.id
            ))
        });
        match missing {
            Some(detail) => Err(UnmetLivenessRequirement::of(Demand::Acknowledged, detail)),
            None => Ok(()),
        }
    }
}

/// Selects the nodes of the core at random, until it contains a majority of every configuration
/// that its nodes use. The first one has the most up-to-date log, so the core contains all
/// committed entries.
fn core_of(cluster: &ClusterView, random: &mut super::random::Random) -> BTreeSet<NodeId> {
    let most = cluster.nodes.iter().max_by_key(|node| {
        let last = node.log.last_position();
        (last.term, last.index)
    });
    let mut core: BTreeSet<NodeId> = most.map(|node| node.id).into_iter().collect();
    loop {
        let configurations: Vec<Configuration> = cluster
            .nodes
            .iter()
            .filter(|node| core.contains(&node.id))
            .map(|node| Configuration::clone(node.log.configuration()))
            .collect();
        let lacking = configurations
            .iter()
            .flat_map(Configuration::electorates)
            .find(|electorate| 2 * electorate.intersection(&core).count() <= electorate.len());
        let Some(electorate) = lacking else {
            return core;
        };
        let out: Vec<NodeId> = electorate.difference(&core).copied().collect();
        match random.any_of(&out) {
            Some(id) => core.insert(id),
            None => return core,
        };
    }
}

/// Returns the leader if all members of its configuration in the core follow it.
fn leader_among<'a>(cluster: &'a ClusterView, core: &BTreeSet<NodeId>) -> Option<&'a NodeView> {
    let leads = |node: &&NodeView| core.contains(&node.id) && matches!(node.role, RoleView::Leader { .. });
    let leader = cluster.nodes.iter().filter(leads).max_by_key(|node| node.term)?;
    let members = leader.log.configuration().members();
    let follows = |node: &NodeView| {
        node.id == leader.id
            || node.role
                == RoleView::Follower {
                    leader: Some(leader.id),
                }
    };
    let mut others = cluster
        .nodes
        .iter()
        .filter(|node| core.contains(&node.id) && members.contains(&node.id));
    others.all(follows).then_some(leader)
}

/// True if no change is pending: the leader is a voter, and the whole core has committed the same
/// configuration. A program needs no entry of its own term before the next proposal, and neither does plain
/// Figure 2.
fn is_settled(cluster: &ClusterView, leader: &NodeView, core: &BTreeSet<NodeId>, has_programs: bool) -> bool {
    let configuration = leader.log.configuration();
    let knows = |node: &NodeView| is_committed(node) && node.log.configuration() == configuration;
    let mut members = cluster.nodes.iter().filter(|node| core.contains(&node.id));
    let lacks_no_op = has_programs || is_plain_figure_2(cluster.settings.rules);
    configuration.voters.contains(&leader.id)
        && (lacks_no_op || leader.log.term_at(leader.commit) == Some(leader.term))
        && members.all(knows)
}

/// True if the node has committed its latest configuration, and that is not a joint one.
fn is_committed(node: &NodeView) -> bool {
    let changes = node.log.configurations();
    let last = changes.last().map(|(index, _)| *index).unwrap_or_default();
    node.commit >= last && !node.log.configuration().is_joint()
}

fn term_of(cluster: &ClusterView, id: NodeId) -> Option<Term> {
    cluster.node(id).map(|node| node.term)
}

/// Returns the first difference between two nodes that must be equal.
fn difference(one: &NodeView, other: &NodeView) -> Option<String> {
    let what = if one.log.last_position() != other.log.last_position() {
        "last entry"
    } else if one.commit != other.commit {
        "commit index"
    } else if one.applied != other.applied {
        "last applied entry"
    } else if let Some(part) = different_part(one, other) {
        return Some(part);
    } else if one.sessions != other.sessions {
        "sessions"
    } else {
        let first = one.log.first_index().max(other.log.first_index());
        let differs = one
            .log
            .iter()
            .skip_while(|(index, _)| *index < first)
            .any(|(index, entry)| other.log.entry(index) != Some(entry));
        if differs { "entries" } else { return None }
    };
    Some(format!("{} and {} do not have the same {what}", one.id, other.id))
}

/// Describes the first part of the state in which two nodes differ.
fn different_part(one: &NodeView, other: &NodeView) -> Option<String> {
    if one.contents == other.contents {
        return None;
    }
    let lacks = |node: &NodeView, part: &(String, String)| !node.contents.contains(part);
    let (mut own, mut others) = (one.contents.iter(), other.contents.iter());
    let different = own.find(|part| lacks(other, part));
    let (name, _) = different.or_else(|| others.find(|part| lacks(one, part)))?;
    let value_at = |node: &NodeView| {
        let value = node.contents.iter().find(|(found, _)| found == name);
        let value = value.map_or("missing".to_owned(), |(_, value)| format!("`{value}`"));
        format!("{value} at {}", node.id)
    };
    Some(format!(
        "the states differ: `{name}` is {} and {}",
        value_at(one),
        value_at(other)
    ))
}

fn names(nodes: &BTreeSet<NodeId>) -> String {
    nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ")
}
