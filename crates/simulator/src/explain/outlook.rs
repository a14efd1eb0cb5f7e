//! The possibilities of a moment: can a server win, commit or read, and what does a request wait for?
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

use super::faults::reach::{ReachableVoters, is_majority};
use super::faults::{FaultHistory, FaultKind};
use super::memory::NarratorMemory;
use super::memory::traffic::{DeliveryProblem, DeliveryProblemMemory};
use crate::playground::{ClusterView, MessageView, NodeView};

/// The facts about a moment that only the record shows, and a [`ClusterView`] does not.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TraceFacts {
    faults: Arc<FaultHistory>,
    traffic: Arc<DeliveryProblemMemory>,
    /// The time at which each server last heard a leader, or as the leader a majority.
    contacts: BTreeMap<NodeId, VirtualTime>,
    restarts: BTreeMap<NodeId, VirtualTime>,
}

impl TraceFacts {
    pub(super) fn of(memory: &NarratorMemory) -> Self {
        let ids = || memory.lifelines().map(|own| own.id);
        Self {
            faults: Arc::clone(&memory.faults),
            traffic: Arc::clone(&memory.traffic),
            contacts: ids()
                .filter_map(|id| Some((id, memory.node(id).contact(id)?)))
                .collect(),
            restarts: ids()
                .filter_map(|id| Some((id, memory.node(id).restarted?)))
                .collect(),
        }
    }

    fn without_record(cluster: &ClusterView) -> Self {
        let mut faults = FaultHistory::of(cluster);
        for node in cluster.nodes.iter().filter(|node| node.unreachable.is_some()) {
            faults.begin(FaultKind::Down(node.id), None);
        }
        Self {
            faults: Arc::new(faults),
            ..Self::default()
        }
    }
}

/// The reason why a server takes nothing from another one.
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

/// A moment of a cluster, to which questions can be put.
#[derive(Debug)]
pub struct ClusterOutlook<'a> {
    /// The cluster.
    pub cluster: &'a ClusterView,
    recorded: Option<&'a TraceFacts>,
    assumed: OnceCell<TraceFacts>,
}

impl<'a> ClusterOutlook<'a> {
    /// Combines a view of the cluster with the trace facts of the same moment. Real clusters have none.
    pub const fn new(cluster: &'a ClusterView, trace_facts: Option<&'a TraceFacts>) -> Self {
        Self {
            cluster,
            recorded: trace_facts,
            assumed: OnceCell::new(),
        }
    }

    /// Looks at a `ClusterView` alone. It shows neither lost messages nor the speeds of single disks.
    pub const fn of(cluster: &'a ClusterView) -> Self {
        Self::new(cluster, None)
    }

    fn trace_facts(&self) -> &TraceFacts {
        self.recorded.unwrap_or_else(|| {
            self.assumed
                .get_or_init(|| TraceFacts::without_record(self.cluster))
        })
    }

    /// Returns the faults that are on.
    pub fn faults(&self) -> &FaultHistory {
        &self.trace_facts().faults
    }

    fn keeps(&self, rule: Rule) -> bool {
        self.cluster.settings.rules.keeps(rule)
    }

    /// False for real servers and foreign logs, whose messages and disks are not all known.
    fn sees_all(&self) -> bool {
        !self.cluster.is_observed && !self.cluster.nodes.iter().any(|node| node.unknown.log)
    }

    /// Returns the configuration by which a server counts. If none is known, all servers vote.
    pub fn members(&self, node: &'a NodeView) -> Cow<'a, Configuration> {
        let all = || {
            Cow::Owned(Configuration::of_voters(
                self.cluster.nodes.iter().map(|node| node.id),
            ))
        };
        let mut members = self
            .cluster
            .configuration_of(node)
            .map_or_else(all, Cow::Borrowed);
        if !self.keeps(Rule::JointNeedsBothMajorities) {
            members.to_mut().outgoing = None;
        }
        if !self.keeps(Rule::LearnersDoNotCount) {
            let members = members.to_mut();
            members.voters.append(&mut members.learners);
        }
        members
    }

    /// Returns the voters with which a server can exchange messages.
    pub fn reach(&self, node: &'a NodeView) -> ReachableVoters {
        self.faults().reach(node.id, &self.members(node))
    }

    /// Returns all servers with which a server can exchange messages, voters or not.
    pub fn group(&self, id: NodeId) -> Vec<&'a NodeView> {
        self.cluster
            .nodes
            .iter()
            .filter(|other| self.faults().connects(id, other.id))
            .collect()
    }

    /// Returns why a server takes no message that another one has sent, or `None` if it can.
    pub fn absence(&self, server: NodeId, sender: NodeId) -> Option<UnreachableReason> {
        let (node, theirs) = (self.cluster.node(server)?, self.cluster.node(sender)?.term);
        if !node.is_up() {
            Some(UnreachableReason::Down)
        } else if self.faults().is_cut(sender, server) {
            Some(UnreachableReason::Cut)
        } else {
            (node.term > theirs).then_some(UnreachableReason::LaterTerm(node.term))
        }
    }

    fn reaches_majority(&self, node: &'a NodeView) -> bool {
        is_majority(&self.members(node), |id| self.faults().connects(node.id, id))
    }

    /// True if a server would not enter this term, because the rule for that is off.
    fn ignores_term(&self, node: &NodeView, term: Term) -> bool {
        node.term < term && !self.keeps(Rule::StepDownOnHigherTerm)
    }

    /// Returns the voters that would confirm a leadership for a read (§8).
    pub fn confirming(&self, leader: &'a NodeView) -> BTreeSet<NodeId> {
        let follows = |node: &NodeView| node.term <= leader.term && !self.ignores_term(node, leader.term);
        let mut voters = self.reach(leader).reached;
        voters.retain(|id| self.cluster.node(*id).is_some_and(follows));
        voters
    }

    fn messages(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = &'a MessageView> + use<'a> {
        let all = self.cluster.messages.iter();
        all.filter(move |own| (own.envelope.from, own.envelope.to) == (from, to))
    }

    fn until(&self, time: VirtualTime) -> Duration {
        time.since(self.cluster.now)
    }

    /// Returns the time until a disk has finished all that it has begun.
    fn busy(&self, node: &NodeView) -> Option<Duration> {
        node.writes.iter().map(|(_, done)| self.until(*done)).max()
    }
}
