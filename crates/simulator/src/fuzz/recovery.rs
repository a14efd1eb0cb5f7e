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

use raft_consensus::types::{Configuration, NodeId, Term, VirtualTime};

use super::Workload;
use super::generator::FuzzCommandGenerator;
use super::profile::{FuzzActionKind, RECOVERY_DISK, RECOVERY_LINK, RECOVERY_TIMEOUT};
use super::random::Random;
use crate::playground::{ClusterView, Command, Condition, DiskFault, NodeView, RoleView, Switch};

/// Interval between two checks of the cluster's state.
const POLL_INTERVAL: Duration = Duration::from_millis(25);
/// Time limit for electing a leader: ten times the maximum election timeout.
const ELECTION_LIMIT: Duration = Duration::from_secs(3);
/// Maximum duration of split votes. With bad luck, two candidates repeatedly take each other's
/// votes.
const SPLIT_VOTE_LIMIT: Duration = Duration::from_secs(6);
/// Time limit for completing changes of the configuration.
const SETTLING_LIMIT: Duration = Duration::from_secs(6);
/// Time after which a proposal is repeated.
const RETRY_INTERVAL: Duration = Duration::from_millis(300);
/// Maximum number of attempts per proposal.
const PROPOSAL_ATTEMPTS: u32 = 10;
/// Number of proposals that must be committed.
const PROPOSALS: u32 = 3;
/// Additional time that a program has for each entry of the longest log: two heartbeats to find the
/// last common entry, two to send the next one, and as much again because messages can take longer.
const REPAIR_TIME_PER_ENTRY: Duration = Duration::from_millis(8 * RECOVERY_HEARTBEAT_MS);
/// Heartbeat interval in the recovery phase, in milliseconds.
const RECOVERY_HEARTBEAT_MS: u64 = 50;
/// Time during which the term must not change.
const STABLE_TERM_DURATION: Duration = Duration::from_secs(1);
/// Time limit for all nodes of the core to have the same state.
const CONVERGENCE_LIMIT: Duration = Duration::from_secs(3);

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
    fn new(demand: Demand, detail: impl Into<String>) -> Self {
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
    pub(super) fn heal_core_and_check_liveness(&mut self) -> Result<(), UnmetLivenessRequirement> {
        self.ignores_events = true;
        let mut core = self.heal_core();
        let leader = self.await_leader(&mut core)?;
        self.propose_and_await_commits()?;
        self.await_convergence(&core, leader)
    }

    /// Ends all faults, selects the core, and disconnects it from the other nodes.
    fn heal_core(&mut self) -> BTreeSet<NodeId> {
        self.end_all_faults();
        let core = choose_majority_to_heal(&self.world.snapshot(), &mut self.random);
        self.isolate_core(&core);
        self.restart_stopped_or_stuck_nodes(&core);
        core
    }

    /// Repairs links, disks and clocks, thaws all nodes, and returns to ordinary settings. Stopped nodes
    /// stay down.
    fn end_all_faults(&mut self) {
        // The empty partition loses all messages in flight, even very late ones.
        self.give(Command::Partition(Vec::new()));
        self.give(Command::Heal);

        for command in [
            Command::Link {
                from: None,
                to: None,
                settings: RECOVERY_LINK,
            },
            Command::Disk {
                node: None,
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
    }

    fn isolate_core(&mut self, core: &BTreeSet<NodeId>) {
        self.give(Command::Partition(vec![core.iter().copied().collect()]));
    }

    /// Restarts all stopped nodes, and those with a write, snapshot or timer that would take too
    /// long.
    fn restart_stopped_or_stuck_nodes(&mut self, core: &BTreeSet<NodeId>) {
        let cluster = self.world.snapshot();
        let latest_acceptable = cluster.now.after(RECOVERY_TIMEOUT);
        for node in cluster.nodes.iter().filter(|node| core.contains(&node.id)) {
            // Syncs that started on a failing disk still fail.
            let is_stuck =
                has_work_due_after(node, latest_acceptable) || self.faulty_disks.contains(&node.id);
            if is_stuck && node.condition != Condition::Down {
                self.give(Command::Crash(node.id));
            }
            // The world refuses this if the node is running.
            self.give(Command::Restart(node.id));
        }
    }

    /// Waits until the core has one leader and one committed configuration, and returns the leader. Servers
    /// that this configuration has removed leave `core`.
    fn await_leader(&mut self, core: &mut BTreeSet<NodeId>) -> Result<NodeId, UnmetLivenessRequirement> {
        let start = self.world.now();
        loop {
            self.run_for(POLL_INTERVAL);
            if self.has_failed() {
                return Err(UnmetLivenessRequirement::new(Demand::Leader, "the run ended"));
            }

            let cluster = self.world.snapshot();
            let Some(leader) = agreed_leader(&cluster, core) else {
                self.check_election_deadline(start, &cluster, core)?;
                self.check_settling_deadline(start, &cluster)?;
                continue;
            };

            let members = leader.log.configuration().members();
            let core_has_removed_server = has_committed_final_configuration(leader)
                && members.contains(&leader.id)
                && !core.is_subset(&members);
            if core_has_removed_server {
                // A removed server gets no heartbeats and would campaign forever.
                core.retain(|id| members.contains(id));
                let core = core.clone();
                self.isolate_core(&core);
            } else if is_settled(&cluster, leader, core, self.world.has_programs()) {
                return Ok(leader.id);
            }
            self.check_settling_deadline(start, &cluster)?;
        }
    }

    /// Returns when the time limits begin: at the last split vote, but only up to [`SPLIT_VOTE_LIMIT`]
    /// after `start`.
    fn time_limit_start(&self, start: VirtualTime) -> VirtualTime {
        self.last_split_vote.clamp(start, start.after(SPLIT_VOTE_LIMIT))
    }

    /// Returns the additional time that programs have to repair their logs.
    fn repair_time(&self, cluster: &ClusterView) -> Duration {
        if !self.world.has_programs() {
            return Duration::ZERO;
        }
        let log_lengths = cluster.nodes.iter().map(|node| node.log.len());
        let longest = log_lengths.max().unwrap_or_default();
        REPAIR_TIME_PER_ENTRY.saturating_mul(u32::try_from(longest).unwrap_or(u32::MAX))
    }

    /// Returns an error if the core has had enough time for an election, and none of its nodes leads.
    fn check_election_deadline(
        &self,
        start: VirtualTime,
        cluster: &ClusterView,
        core: &BTreeSet<NodeId>,
    ) -> Result<(), UnmetLivenessRequirement> {
        let is_overdue = self.world.now() > self.time_limit_start(start).after(ELECTION_LIMIT);
        if is_overdue && !cluster.leaders().iter().any(|node| core.contains(&node.id)) {
            let core = join_names(core);
            let detail = format!("there is no leader, although {core} are up and reach each other");
            return Err(UnmetLivenessRequirement::new(Demand::Leader, detail));
        }
        Ok(())
    }

    /// Returns an error if the core has had enough time to agree on a leader and a configuration.
    fn check_settling_deadline(
        &self,
        start: VirtualTime,
        cluster: &ClusterView,
    ) -> Result<(), UnmetLivenessRequirement> {
        let limit = SETTLING_LIMIT + self.repair_time(cluster);
        if self.world.now() <= self.time_limit_start(start).after(limit) {
            return Ok(());
        }

        let leaders: Vec<String> = cluster.leaders().iter().map(|node| node.id.to_string()).collect();
        let detail = format!(
            "the servers still do not follow one leader. Leaders: {}",
            leaders.join(" ")
        );
        Err(UnmetLivenessRequirement::new(Demand::Settled, detail))
    }

    /// Proposes [`PROPOSALS`] commands, and repeats each until it is acknowledged.
    fn propose_and_await_commits(&mut self) -> Result<(), UnmetLivenessRequirement> {
        let cluster = self.world.snapshot();
        let extra_attempts = self.repair_time(&cluster).as_millis() / RETRY_INTERVAL.as_millis();
        let max_attempts =
            PROPOSAL_ATTEMPTS.saturating_add(u32::try_from(extra_attempts).unwrap_or(u32::MAX));

        for _ in 0..PROPOSALS {
            let count_before = self.acknowledged_count;
            let command = M::command(&mut self.random);
            let mut attempts = 0;
            while self.acknowledged_count == count_before {
                if attempts == max_attempts || self.has_failed() {
                    let detail = format!("`{command}` was proposed {attempts} times, but is not committed");
                    return Err(UnmetLivenessRequirement::new(Demand::Committed, detail));
                }
                attempts += 1;
                self.give(Command::Propose {
                    to: None,
                    command: command.clone(),
                });
                self.await_acknowledgement(count_before);
            }
        }
        Ok(())
    }

    /// Runs until more than `count_before` commands are acknowledged, or until it is time for a retry.
    fn await_acknowledgement(&mut self, count_before: u64) {
        let retry_at = self.world.now().after(RETRY_INTERVAL);
        while self.acknowledged_count == count_before && self.world.now() < retry_at && !self.has_failed() {
            self.run_for(POLL_INTERVAL);
        }
    }

    /// Waits until all nodes of the core have the same log and state. They must stay in the leader's
    /// term.
    fn await_convergence(
        &mut self,
        core: &BTreeSet<NodeId>,
        leader: NodeId,
    ) -> Result<(), UnmetLivenessRequirement> {
        let cluster = self.world.snapshot();
        let term = term_of(&cluster, leader);
        let limit = CONVERGENCE_LIMIT + self.repair_time(&cluster);
        self.run_for(STABLE_TERM_DURATION);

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
                return Err(UnmetLivenessRequirement::new(Demand::TermStands, detail));
            }

            let difference = nodes
                .windows(2)
                .find_map(|pair| describe_difference(pair[0], pair[1]));
            let Some(detail) = difference else {
                return self.check_acknowledged_entries_applied(&nodes);
            };
            if self.world.now() > start.after(limit) || self.has_failed() {
                return Err(UnmetLivenessRequirement::new(Demand::Converged, detail));
            }
            self.run_for(POLL_INTERVAL);
        }
    }

    /// Checks that all nodes have applied every acknowledged entry.
    fn check_acknowledged_entries_applied(
        &self,
        nodes: &[&NodeView],
    ) -> Result<(), UnmetLivenessRequirement> {
        for (&index, &term) in &self.acknowledged {
            // An applied entry that a snapshot has replaced has no term to compare.
            let lacks_entry = |node: &NodeView| {
                node.applied < index
                    || node
                        .log
                        .term_at(index)
                        .is_some_and(|entry_term| entry_term != term)
            };
            if let Some(node) = nodes.iter().find(|node| lacks_entry(node)) {
                let detail = format!(
                    "entry {index} of term {term} was acknowledged, but {} does not have it",
                    node.id
                );
                return Err(UnmetLivenessRequirement::new(Demand::Acknowledged, detail));
            }
        }
        Ok(())
    }
}

/// True if a node has a write, a timer or a snapshot in progress that ends after `time`.
fn has_work_due_after(node: &NodeView, time: VirtualTime) -> bool {
    let is_late = |due: &VirtualTime| *due > time;
    node.writes.iter().any(|(_, due)| is_late(due))
        || node.timer.is_some_and(|timer| is_late(&timer.deadline))
        || node
            .taking
            .is_some_and(|(_, due)| due.as_ref().is_some_and(is_late))
}

/// Selects the nodes of the core at random, until it contains a majority of every configuration
/// that its nodes use. The first one has the most up-to-date log, so the core contains all
/// committed entries.
fn choose_majority_to_heal(cluster: &ClusterView, random: &mut Random) -> BTreeSet<NodeId> {
    let most_up_to_date = cluster.nodes.iter().max_by_key(|node| {
        let last = node.log.last_position();
        (last.term, last.index)
    });
    let mut core: BTreeSet<NodeId> = most_up_to_date.map(|node| node.id).into_iter().collect();
    loop {
        let configurations: Vec<Configuration> = cluster
            .nodes
            .iter()
            .filter(|node| core.contains(&node.id))
            .map(|node| Configuration::clone(node.log.configuration()))
            .collect();
        let without_majority = configurations
            .iter()
            .flat_map(Configuration::electorates)
            .find(|voters| 2 * voters.intersection(&core).count() <= voters.len());
        let Some(voters) = without_majority else {
            return core;
        };

        // Add one of these voters. It can use yet another configuration, so check again.
        let outside_core: Vec<NodeId> = voters.difference(&core).copied().collect();
        match random.any_of(&outside_core) {
            Some(id) => core.insert(id),
            None => return core,
        };
    }
}

/// Returns the leader if all members of its configuration in the core follow it.
fn agreed_leader<'a>(cluster: &'a ClusterView, core: &BTreeSet<NodeId>) -> Option<&'a NodeView> {
    let is_core_leader =
        |node: &&NodeView| core.contains(&node.id) && matches!(node.role, RoleView::Leader { .. });
    let leader = cluster
        .nodes
        .iter()
        .filter(is_core_leader)
        .max_by_key(|node| node.term)?;
    let members = leader.log.configuration().members();
    let follows_leader = |node: &NodeView| {
        node.id == leader.id
            || node.role
                == RoleView::Follower {
                    leader: Some(leader.id),
                }
    };
    let mut core_members = cluster
        .nodes
        .iter()
        .filter(|node| core.contains(&node.id) && members.contains(&node.id));
    core_members.all(follows_leader).then_some(leader)
}

/// True if no change is pending: the leader is a voter and has committed an entry of its term, and the
/// whole core has committed the same configuration.
fn is_settled(cluster: &ClusterView, leader: &NodeView, core: &BTreeSet<NodeId>, has_programs: bool) -> bool {
    let configuration = leader.log.configuration();
    let has_committed_it = |node: &NodeView| {
        has_committed_final_configuration(node) && node.log.configuration() == configuration
    };
    let mut core_nodes = cluster.nodes.iter().filter(|node| core.contains(&node.id));
    // Programs and plain Figure 2 need not append an entry of their own term before the next proposal.
    let may_lack_no_op = has_programs || cluster.settings.rules.is_plain_figure_2();
    configuration.voters.contains(&leader.id)
        && (may_lack_no_op || leader.log.term_at(leader.commit) == Some(leader.term))
        && core_nodes.all(has_committed_it)
}

/// True if the node has committed its latest configuration, and that is not a joint one.
fn has_committed_final_configuration(node: &NodeView) -> bool {
    let changes = node.log.configurations();
    let last_change = changes.last().map(|(index, _)| *index).unwrap_or_default();
    node.commit >= last_change && !node.log.configuration().is_joint()
}

fn term_of(cluster: &ClusterView, id: NodeId) -> Option<Term> {
    cluster.node(id).map(|node| node.term)
}

/// Returns the first difference between two nodes that must be equal.
fn describe_difference(one: &NodeView, other: &NodeView) -> Option<String> {
    let property = if one.log.last_position() != other.log.last_position() {
        "last entry"
    } else if one.commit != other.commit {
        "commit index"
    } else if one.applied != other.applied {
        "last applied entry"
    } else if let Some(part) = describe_state_difference(one, other) {
        return Some(part);
    } else if one.sessions != other.sessions {
        "sessions"
    } else {
        // The logs can be compacted up to different indices. Compare the entries that both still have.
        let first = one.log.first_index().max(other.log.first_index());
        let differs = one
            .log
            .iter()
            .skip_while(|(index, _)| *index < first)
            .any(|(index, entry)| other.log.entry(index) != Some(entry));
        if differs { "entries" } else { return None }
    };
    Some(format!(
        "{} and {} do not have the same {property}",
        one.id, other.id
    ))
}

/// Describes the first part of the state in which two nodes differ.
fn describe_state_difference(one: &NodeView, other: &NodeView) -> Option<String> {
    if one.contents == other.contents {
        return None;
    }

    // The contents are pairs of a name and a value. Find a pair that only one of the nodes has.
    let lacks = |node: &NodeView, part: &(String, String)| !node.contents.contains(part);
    let only_in_one = one.contents.iter().find(|part| lacks(other, part));
    let (name, _) = only_in_one.or_else(|| other.contents.iter().find(|part| lacks(one, part)))?;

    let value_at = |node: &NodeView| {
        let value = node.contents.iter().find(|(part_name, _)| part_name == name);
        let value = value.map_or("missing".to_owned(), |(_, value)| format!("`{value}`"));
        format!("{value} at {}", node.id)
    };
    Some(format!(
        "the states differ: `{name}` is {} and {}",
        value_at(one),
        value_at(other)
    ))
}

fn join_names(nodes: &BTreeSet<NodeId>) -> String {
    nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ")
}
