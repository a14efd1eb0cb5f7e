//! The JSON output of a run.

use raft_consensus::types::{NodeId, Payload, VirtualTime};
use raft_server::machine::readable;
use raft_simulator::check::Violation;
use raft_simulator::playground::{
    ClusterView, Condition, MachineVtable, NodeView, Requests, RoleView, ServerNames, Simulation, WrongStep,
};
use serde::Serialize;

/// The result of a run.
#[derive(Debug, Serialize)]
pub(super) struct RunReport {
    time_s: f64,
    seed: u64,
    leader: Option<u64>,
    /// The term of the leader. Without a leader, the highest term.
    term: u64,
    commit: u64,
    violations: Vec<ViolationReport>,
    /// Steps of programs that break a rule of Figure 2. Only runs with programs have them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    wrong_steps: Vec<RuleBreakingStepReport>,
    trace_hash: String,
    nodes: Vec<NodeReport>,
    messages_delivered: u64,
    clients: ClientRequestCounts,
}

/// The numbers of client requests. `asked` is the sum of the others.
#[derive(Debug, Serialize)]
struct ClientRequestCounts {
    asked: u64,
    /// Requests with a result, and refused requests, which had no effect.
    answered: u64,
    /// Requests with an unknown outcome. They may have taken effect, or may still do so.
    unknown: u64,
    /// Requests without an answer so far.
    waiting: u64,
}

/// A violated safety property.
#[derive(Debug, Serialize)]
struct ViolationReport {
    property: &'static str,
    detail: String,
    nodes: Vec<u64>,
    terms: Vec<u64>,
    indices: Vec<u64>,
}

/// A step of a program that breaks a rule of Figure 2.
#[derive(Debug, Serialize)]
struct RuleBreakingStepReport {
    time_s: f64,
    server: u64,
    rule: &'static str,
    section: &'static str,
    detail: String,
}

/// The final state of a server.
#[derive(Debug, Serialize)]
struct NodeReport {
    id: u64,
    /// Only present in a run of typed logs with custom server names.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    role: &'static str,
    up: bool,
    term: u64,
    vote: Option<u64>,
    last: u64,
    commit: u64,
    applied: u64,
    first: u64,
    /// The term and the payload of each entry. A no-op has no payload.
    log: Vec<(u64, Option<String>)>,
}

impl RunReport {
    /// Creates the report of a run.
    pub(super) fn new(
        vtable: &MachineVtable,
        cluster: &ClusterView,
        (violations, wrong_steps): (&[Violation], &[WrongStep]),
        requests: Requests,
    ) -> Self {
        let leader = cluster.leaders().first().copied();
        let term = match leader {
            Some(leader) => leader.term.number(),
            None => max_over_nodes(cluster, |node| node.term.number()),
        };

        Self {
            time_s: to_seconds(cluster.now),
            seed: cluster.seed,
            leader: leader.map(|node| node.id.number()),
            term,
            commit: max_over_nodes(cluster, |node| node.commit.number()),
            violations: violations.iter().map(ViolationReport::from_violation).collect(),
            wrong_steps: wrong_steps
                .iter()
                .map(RuleBreakingStepReport::from_step)
                .collect(),
            trace_hash: format_trace_hash(cluster.trace_hash),
            nodes: cluster
                .nodes
                .iter()
                .map(|node| NodeReport::from_node(vtable, node))
                .collect(),
            messages_delivered: cluster.delivered,
            clients: ClientRequestCounts {
                asked: requests.asked,
                answered: requests.answered,
                unknown: requests.unknown,
                waiting: requests.waiting(),
            },
        }
    }

    /// Adds the custom server names, if any. All other fields refer to servers by their IDs.
    pub(super) fn with_names(mut self, names: &ServerNames) -> Self {
        if names.is_empty() {
            return self;
        }

        for node in &mut self.nodes {
            node.name = Some(names.of(NodeId::new(node.id)).to_string());
        }
        self
    }
}

#[expect(
    clippy::cast_precision_loss,
    reason = "JSON has no better number, and 2^53 ns are 104 days"
)]
fn to_seconds(time: VirtualTime) -> f64 {
    time.nanos() as f64 / 1e9
}

impl RuleBreakingStepReport {
    fn from_step(step: &WrongStep) -> Self {
        Self {
            time_s: to_seconds(step.at),
            server: step.node.number(),
            rule: step.rule.name(),
            section: step.rule.section(),
            detail: readable(step.sentence.as_bytes()),
        }
    }
}

/// Returns the report of a run as one line of JSON.
pub(super) fn format_run_report_json(world: &mut Simulation, names: &ServerNames) -> String {
    let cluster = world.snapshot();
    let report = RunReport::new(
        world.machine_vtable(),
        &cluster,
        (world.violations(), world.wrong_steps()),
        world.requests(),
    );
    serde_json::to_string(&report.with_names(names)).expect("a report has only lists, numbers and texts")
}

/// Formats the hash of a trace as 32 hexadecimal digits.
pub(super) fn format_trace_hash(hash: u128) -> String {
    format!("{hash:032x}")
}

/// Returns the largest value of any node, or 0 if there are no nodes.
fn max_over_nodes(cluster: &ClusterView, node_value: impl Fn(&NodeView) -> u64) -> u64 {
    cluster.nodes.iter().map(node_value).max().unwrap_or(0)
}

impl ViolationReport {
    fn from_violation(violation: &Violation) -> Self {
        Self {
            property: violation.property.name(),
            detail: readable(violation.detail.as_bytes()),
            nodes: violation.nodes.iter().map(|id| id.number()).collect(),
            terms: violation.terms.iter().map(|term| term.number()).collect(),
            indices: violation.indices.iter().map(|index| index.number()).collect(),
        }
    }
}

impl NodeReport {
    fn from_node(vtable: &MachineVtable, node: &NodeView) -> Self {
        let entries = node.log.iter().map(|(_, entry)| {
            let description = if entry.payload == Payload::Noop {
                None
            } else {
                Some(entry.payload.brief(vtable.describe))
            };
            (entry.term.number(), description)
        });

        Self {
            id: node.id.number(),
            name: None,
            role: match node.role {
                RoleView::Follower { .. } => "follower",
                RoleView::PreCandidate { .. } => "pre-candidate",
                RoleView::Candidate { .. } => "candidate",
                RoleView::Leader { .. } => "leader",
            },
            up: node.condition != Condition::Down,
            term: node.term.number(),
            vote: node.vote.map(NodeId::number),
            last: node.log.last_index().number(),
            commit: node.commit.number(),
            applied: node.applied.number(),
            first: node.log.first_index().number(),
            log: entries.collect(),
        }
    }
}
