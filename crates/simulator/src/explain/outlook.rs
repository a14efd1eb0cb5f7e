//! What is possible now: can a server win, commit or read, and what does a request wait for?
//!
//! Nothing here runs the algorithm. The tests do, and compare each answer with a copy of the world.

pub(crate) mod commit;
pub(crate) mod forecast;
pub(crate) mod situation;
pub(crate) mod wait;

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::{Configuration, NodeId, Term, VirtualTime};

use super::faults::reach::{ReachableVoters, apply_rules_to_members};
use super::faults::{FaultHistory, FaultKind, list_missing_addresses};
use super::memory::NarratorMemory;
use super::memory::traffic::{DeliveryProblem, DeliveryProblemMemory};
use crate::playground::{ClusterView, MessageView, NodeView};

/// The facts about a moment that only the trace shows, and a [`ClusterView`] does not.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TraceFacts {
    faults: Arc<FaultHistory>,
    traffic: Arc<DeliveryProblemMemory>,
    /// The time at which each server last heard a leader, or as the leader a majority.
    contact_times: BTreeMap<NodeId, VirtualTime>,
    restart_times: BTreeMap<NodeId, VirtualTime>,
}

impl TraceFacts {
    pub(super) fn from_memory(memory: &NarratorMemory) -> Self {
        let mut contact_times = BTreeMap::new();
        let mut restart_times = BTreeMap::new();
        for server in memory.lifeline_states() {
            let node = memory.node(server.id);
            if let Some(time) = node.last_contact_time(server.id, &memory.faults) {
                contact_times.insert(server.id, time);
            }
            if let Some(time) = node.restarted_at {
                restart_times.insert(server.id, time);
            }
        }

        Self {
            faults: Arc::clone(&memory.faults),
            traffic: Arc::clone(&memory.traffic),
            contact_times,
            restart_times,
        }
    }

    /// Adds the addresses that servers lack, e.g. after `join via 3`. The trace shows such a gap only once
    /// it has cost a message.
    fn with_missing_addresses(mut self, cluster: &ClusterView) -> Self {
        for (from, to) in list_missing_addresses(cluster) {
            let kind = FaultKind::NoAddress(from, to);
            if self.faults.find_active(&kind).is_none() {
                Arc::make_mut(&mut self.faults).begin_fault(kind, None);
            }
        }
        self
    }

    /// Infers the faults of a cluster that has no trace. A server that can't be observed counts as
    /// down.
    fn infer_from_view(cluster: &ClusterView) -> Self {
        let mut faults = FaultHistory::from_view(cluster);
        for node in cluster.nodes.iter().filter(|node| node.unreachable.is_some()) {
            faults.begin_fault(FaultKind::Down(node.id), None);
        }

        Self {
            faults: Arc::new(faults),
            ..Self::default()
        }
    }
}

/// The reason why a server accepts no messages from another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnreachableReason {
    /// It does not run.
    Down,
    /// Its link is cut.
    Cut,
    /// It refuses messages of a term that is lower than this one.
    LaterTerm(Term),
}

impl From<DeliveryProblem> for UnreachableReason {
    fn from(problem: DeliveryProblem) -> Self {
        if problem == DeliveryProblem::Down {
            Self::Down
        } else {
            Self::Cut
        }
    }
}

/// Answers questions about a cluster at one moment.
#[derive(Debug)]
pub struct ClusterOutlook<'a> {
    /// The state of the cluster.
    pub cluster: &'a ClusterView,
    recorded_facts: Option<&'a TraceFacts>,
    /// The recorded facts together with those of the view. Computed on first use.
    all_facts: OnceCell<TraceFacts>,
}

impl<'a> ClusterOutlook<'a> {
    /// Combines a view of the cluster with the trace facts of the same moment. Real clusters have
    /// none.
    pub const fn new(cluster: &'a ClusterView, trace_facts: Option<&'a TraceFacts>) -> Self {
        Self {
            cluster,
            recorded_facts: trace_facts,
            all_facts: OnceCell::new(),
        }
    }

    /// Creates an outlook without trace facts. It knows neither lost messages nor the speeds of
    /// single disks.
    pub const fn from_cluster(cluster: &'a ClusterView) -> Self {
        Self::new(cluster, None)
    }

    fn trace_facts(&self) -> &TraceFacts {
        self.all_facts.get_or_init(|| match self.recorded_facts {
            Some(facts) => facts.clone().with_missing_addresses(self.cluster),
            None => TraceFacts::infer_from_view(self.cluster),
        })
    }

    /// Returns the active faults, and the latest ones that have ended.
    pub fn faults(&self) -> &FaultHistory {
        &self.trace_facts().faults
    }

    fn is_rule_on(&self, rule: Rule) -> bool {
        self.cluster.settings.rules.keeps(rule)
    }

    /// False for real servers and foreign logs, whose messages and disks are not all known.
    fn is_fully_observable(&self) -> bool {
        !self.cluster.is_observed && !self.cluster.nodes.iter().any(|node| node.unknown.log)
    }

    /// Returns the configuration by which a server counts majorities, adjusted for rules that are
    /// off.
    ///
    /// If the server's configuration is unknown, all servers vote.
    pub fn effective_configuration(&self, node: &'a NodeView) -> Cow<'a, Configuration> {
        let all_servers = self.cluster.nodes.iter().map(|server| server.id);
        let members = match self.cluster.configuration_of(node) {
            Some(configuration) => Cow::Borrowed(configuration),
            None => Cow::Owned(Configuration::of_voters(all_servers)),
        };
        apply_rules_to_members(members, self.cluster.settings.rules)
    }

    /// Returns the voters with which a server can exchange messages.
    pub fn find_reachable_voters(&self, node: &'a NodeView) -> ReachableVoters {
        self.faults()
            .find_reachable_voters(node.id, &self.effective_configuration(node))
    }

    /// Returns all servers with which a server can exchange messages, voters or not.
    pub fn find_connected_servers(&self, id: NodeId) -> Vec<&'a NodeView> {
        self.cluster
            .nodes
            .iter()
            .filter(|other| self.faults().are_connected(id, other.id))
            .collect()
    }

    /// Returns why `receiver` accepts no message from `sender`, or `None` if it can accept one.
    pub fn unreachable_reason(&self, receiver: NodeId, sender: NodeId) -> Option<UnreachableReason> {
        let receiver_node = self.cluster.node(receiver)?;
        let sender_term = self.cluster.node(sender)?.term;

        if !receiver_node.is_up() {
            Some(UnreachableReason::Down)
        } else if self.faults().is_cut(sender, receiver) {
            Some(UnreachableReason::Cut)
        } else if receiver_node.term > sender_term {
            Some(UnreachableReason::LaterTerm(receiver_node.term))
        } else {
            None
        }
    }

    fn can_reach_majority(&self, node: &'a NodeView) -> bool {
        let members = self.effective_configuration(node);
        self.faults()
            .has_majority(&members, |voter| self.faults().are_connected(node.id, voter))
    }

    /// True if these servers are enough for `node`, but only since a command has changed a rule. A server
    /// counts again only when its next vote or copy arrives.
    fn are_enough_after_rule_change(&self, node: &'a NodeView, servers: &BTreeSet<NodeId>) -> bool {
        let faults = self.faults();
        faults.list_counting_rule_changes().next().is_some()
            && faults.has_majority(&self.effective_configuration(node), |voter| {
                servers.contains(&voter)
            })
    }

    /// True if a server would not enter this higher term, because the rule for that is off.
    fn would_ignore_term(&self, node: &NodeView, term: Term) -> bool {
        node.term < term && !self.is_rule_on(Rule::StepDownOnHigherTerm)
    }

    /// Returns the voters that would confirm a leadership for a read (§8).
    pub fn find_voters_confirming_leader(&self, leader: &'a NodeView) -> BTreeSet<NodeId> {
        let accepts_term =
            |voter: &NodeView| voter.term <= leader.term && !self.would_ignore_term(voter, leader.term);

        let mut voters = self.find_reachable_voters(leader).reached;
        voters.retain(|id| self.cluster.node(*id).is_some_and(accepts_term));
        voters
    }

    /// Returns the messages that are in flight from one server to another.
    fn messages_on_link(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = &'a MessageView> + use<'a> {
        let messages = self.cluster.messages.iter();
        messages.filter(move |message| message.envelope.from == from && message.envelope.to == to)
    }

    fn time_until(&self, time: VirtualTime) -> Duration {
        time.since(self.cluster.now)
    }

    /// Returns the time until a server's disk has finished its writes, or `None` if it is idle.
    fn time_until_disk_idle(&self, node: &NodeView) -> Option<Duration> {
        node.writes
            .iter()
            .map(|(_, done_at)| self.time_until(*done_at))
            .max()
    }
}
