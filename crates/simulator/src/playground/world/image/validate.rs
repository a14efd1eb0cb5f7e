//! Validates a world image, which can come from an edited file.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{Envelope, LogIndex, Message, NodeId, VirtualTime};
use raft_consensus::{Role, RoleName, State};
use raft_server::node::first_nodes;

use super::super::super::cluster_view::MessageId;
use super::super::super::network::LinkId;
use super::super::super::record::Timer;
use super::super::routes::address_of;
use super::super::start::NODES_MAX;
use super::{
    BacklogImage, ImageError, MessageImage, NodeImage, ProcessImage, TimerImage, WorldImage, WriteImage,
};

/// Maximum of all counters, and of the time in nanoseconds, in an image.
pub const COUNT_MAX: u64 = 1 << 63;
/// The same maximum for a world without a trace. No run is long enough to get from here past
/// [`COUNT_MAX`], so every image of it can be restored.
const FIRST_COUNT_MAX: u64 = 1 << 62;

impl WorldImage {
    pub(super) fn validate(&self) -> Result<(), ImageError> {
        let count = self.nodes.len() as u64;
        let ids = self.nodes.iter().map(|node| node.id);
        if !(1..=NODES_MAX).contains(&count) || !ids.eq(first_nodes(count)) {
            return Err(ImageError::Nodes);
        }
        ensure(
            (1..=count).contains(&self.founders),
            "a cluster begins with 1 node at least, and with no more than there are",
        )?;
        self.validate_node_ids()?;

        let exists = |id: &NodeId| (1..=count).contains(&id.number());
        let link_exists = |(from, to): &LinkId| exists(from) && exists(to) && from != to;
        self.settings.check().map_err(ImageError::World)?;
        let workload_receiver = self.settings.load.and_then(|load| load.at);
        let is_request_scheduled = self.asking.next.is_some();
        let has_workload = self.settings.load.is_some();
        ensure(
            is_request_scheduled == has_workload && workload_receiver.iter().all(exists),
            "clients wait to ask where none do, or do not where they do; or they ask a node that there is not",
        )?;
        ensure(
            self.nodes
                .iter()
                .all(|node| node.clock.is_valid() && node.clock.since <= self.now),
            "a clock runs off by nine tenths at most, and was not set in the future",
        )?;

        self.validate_links(link_exists)?;
        self.validate_partition(exists)?;
        self.validate_messages(link_exists)?;
        self.validate_backlogs()?;
        self.validate_routes(exists)?;
        self.validate_queue_slots()?;

        let has_empty_trace = self.trace_hash == 0;
        let counter_limit = if has_empty_trace {
            FIRST_COUNT_MAX
        } else {
            COUNT_MAX
        };
        ensure(
            self.counters().all(|count| count <= counter_limit),
            "a number is larger than any world counts to",
        )
    }

    /// Checks the node IDs in the nodes' memories. They can belong to future nodes, because a
    /// joining server gets its ID before it starts.
    fn validate_node_ids(&self) -> Result<(), ImageError> {
        let mut states = self.processes().map(|(_, process)| &process.memory.state);
        ensure(
            states.all(names_only_possible_nodes),
            "a node speaks of one that can't exist",
        )
    }

    fn validate_links(&self, exists: impl Fn(&LinkId) -> bool) -> Result<(), ImageError> {
        ensure(
            self.links.keys().all(exists),
            "a link leads to or from a node that does not exist",
        )?;
        let mut settings = self.links.values().filter_map(|link| link.settings);
        ensure(
            settings.all(|settings| settings.is_valid()),
            "a share of messages is at most 1000000 ppm",
        )
    }

    fn validate_partition(&self, exists: impl Fn(&NodeId) -> bool) -> Result<(), ImageError> {
        let named: Vec<NodeId> = self.partition.iter().flatten().copied().collect();
        let distinct: BTreeSet<NodeId> = named.iter().copied().collect();
        let covers_all_nodes = named.is_empty() || distinct.len() == self.nodes.len();
        ensure(
            distinct.len() == named.len() && named.iter().all(exists) && covers_all_nodes,
            "the partition must name every node once",
        )
    }

    fn validate_messages(&self, link_exists: impl Fn(&LinkId) -> bool) -> Result<(), ImageError> {
        let ids: BTreeSet<MessageId> = self.messages.iter().map(|message| message.id).collect();
        ensure(
            ids.len() == self.messages.len() && ids.iter().all(|id| *id < self.next_message),
            "two messages have one number, or one has a number that was never given",
        )?;

        let has_valid_hold = |message: &MessageImage| {
            let Some(held_since) = message.held else {
                return true;
            };
            let is_scheduled = message.order.is_some();
            !is_scheduled && held_since <= message.due && held_since <= self.now
        };
        ensure(
            self.messages.iter().all(has_valid_hold),
            "a message is held that is due, was held when it had arrived, or will be held",
        )?;

        let envelopes = || self.messages.iter().map(|message| &message.envelope);
        ensure(
            envelopes().all(|envelope| link_exists(&(envelope.from, envelope.to))),
            "a message travels from or to a node that does not exist",
        )?;

        // Messages that their senders keep back until a write is durable.
        let unsent = || self.processes().flat_map(|(_, process)| &process.memory.held);
        ensure(
            unsent().all(|(_, envelope)| is_possible_node(envelope.to)),
            "a message waits for a write that is to a node that does not exist",
        )?;

        let has_valid_indices = |envelope: &Envelope| match &envelope.message {
            Message::AppendEntries(request) => request.is_contiguous(),
            Message::InstallSnapshot(request) => request.end().is_some(),
            _ => true,
        };
        ensure(
            envelopes()
                .chain(unsent().map(|(_, envelope)| envelope))
                .all(has_valid_indices),
            "the entries of a message do not follow the one before them, or a piece of a snapshot is longer than that",
        )
    }

    /// Checks that each node has its own table of addresses, and that exactly the running nodes
    /// gossip if gossip is on.
    fn validate_routes(&self, exists: impl Fn(&NodeId) -> bool) -> Result<(), ImageError> {
        let has_consistent_routes = |node: &NodeImage| {
            let should_gossip = self.settings.gossip && node.process.is_some();
            node.routes.id() == node.id
                && node.routes.own().address == address_of(node.id, node.moves)
                && node.gossip.is_some() == should_gossip
        };
        ensure(
            self.nodes.iter().all(has_consistent_routes),
            "a node's routes are not its own, or it gossips where nodes do not",
        )?;

        let unsent = self.processes().flat_map(|(_, process)| &process.memory.held);
        let unsent = unsent.map(|(_, envelope)| envelope);
        let envelopes = self
            .messages
            .iter()
            .map(|message| &message.envelope)
            .chain(unsent);
        let gossiped_news = envelopes.flat_map(|envelope| match &envelope.message {
            Message::Gossip(gossip) => gossip.news(),
            _ => &[],
        });
        let known_ids = self.nodes.iter().flat_map(|node| node.routes.known().keys());
        let mut named_ids = known_ids.copied().chain(gossiped_news.map(|news| news.node));
        ensure(
            named_ids.all(is_possible_node) && self.joining.values().all(exists),
            "a route leads to a node that can't exist, or a new server has asked such a node",
        )
    }

    /// Checks that each message that has arrived is exactly once in the backlog of its frozen
    /// receiver.
    fn validate_backlogs(&self) -> Result<(), ImageError> {
        // A message that is neither scheduled nor held has arrived.
        let has_arrived = |message: &&MessageImage| message.order.is_none() && message.held.is_none();
        let arrived = self.messages.iter().filter(has_arrived);
        let expected: BTreeMap<MessageId, NodeId> =
            arrived.map(|message| (message.id, message.envelope.to)).collect();

        let mut in_backlogs: Vec<(MessageId, NodeId)> = Vec::new();
        for (id, process) in self.processes() {
            let backlog = process.frozen.iter().flatten();
            in_backlogs.extend(backlog.filter_map(|event| match event {
                BacklogImage::Message(message) => Some((*message, id)),
                BacklogImage::Timer(_)
                | BacklogImage::Snapshot(_)
                | BacklogImage::Write(_)
                | BacklogImage::Proposal(..) => None,
            }));
        }

        in_backlogs.sort_unstable();
        ensure(
            in_backlogs.into_iter().eq(expected),
            "a message must be due, or wait once for its frozen receiver",
        )
    }

    /// Checks that each scheduled event has its own order, below `next_order`, and is not in the past.
    fn validate_queue_slots(&self) -> Result<(), ImageError> {
        // The order comes first in each pair, so that sorting puts equal orders next to each other.
        let messages = self.messages.iter();
        let mut slots: Vec<(u64, VirtualTime)> = messages
            .filter_map(|message| Some((message.order?, message.due)))
            .collect();
        slots.extend(
            self.nodes
                .iter()
                .filter_map(|node| node.gossip.map(|(at, order)| (order, at))),
        );
        slots.extend(self.asking.next.map(|(at, order)| (order, at)));
        for (_, process) in self.processes() {
            let writes = process.writes.iter().filter_map(|write| write.due);
            slots.extend(writes.map(|(at, order)| (order, at)));
            slots.extend(process.snapshot_due.map(|(at, order)| (order, at)));
            slots.extend(process.waits_due.map(|(at, order)| (order, at)));
            slots.extend(process.timer.map(|timer| (timer.order, timer.deadline)));
        }

        slots.sort_unstable();
        let are_orders_distinct = slots.is_sorted_by(|(earlier, _), (later, _)| earlier < later);
        let is_valid_slot = |(order, at): &(u64, VirtualTime)| *order < self.next_order && *at >= self.now;
        ensure(
            are_orders_distinct && slots.iter().all(is_valid_slot),
            "something is due in the past, or at a place that was never given or is taken",
        )
    }

    /// Returns everything that must be at most [`COUNT_MAX`].
    fn counters(&self) -> impl Iterator<Item = u64> + '_ {
        let world = [
            self.now.nanos(),
            self.next_ordinal,
            self.delivered,
            self.next_order,
            self.next_proposal.number(),
            self.next_message.0,
            self.asking.asked,
        ];
        let links = self.links.values().flat_map(|link| link.sent.values().copied());
        let messages = self.messages.iter().map(|message| message.envelope.term.number());
        let nodes = self.nodes.iter().flat_map(|node| {
            [
                node.incarnation.number(),
                node.syncs_begun,
                node.moves,
                node.gossips,
                node.disk.last_file.number(),
                node.disk.last_op.number(),
            ]
        });
        let processes = self.processes().flat_map(|(_, process)| {
            let state = &process.memory.state;
            [
                state.persistent.metadata.term.number(),
                state.volatile.durability.begun.number(),
            ]
        });
        world
            .into_iter()
            .chain(links)
            .chain(messages)
            .chain(nodes)
            .chain(processes)
    }

    fn processes(&self) -> impl Iterator<Item = (NodeId, &ProcessImage)> {
        self.nodes
            .iter()
            .filter_map(|node| Some((node.id, node.process.as_ref()?)))
    }
}

/// True if a world can have a node with this ID, now or later.
fn is_possible_node(id: NodeId) -> bool {
    (1..=NODES_MAX).contains(&id.number())
}

/// True if all IDs in a node's configurations, its role and its vote are [possible](is_possible_node).
fn names_only_possible_nodes(state: &State) -> bool {
    let persistent = &state.persistent;
    let in_log = persistent
        .log
        .configurations()
        .iter()
        .map(|(_, configuration)| configuration);
    let in_snapshot = persistent.snapshot.iter().map(|snapshot| &snapshot.configuration);
    let members = in_log
        .chain(in_snapshot)
        .flat_map(|configuration| configuration.members());

    let ids_in_role = match &state.role {
        Role::Follower(follower) => {
            let incoming = follower.incoming.iter();
            let members = incoming.flat_map(|incoming| incoming.configuration.members());
            members.chain(follower.leader).collect()
        }
        Role::PreCandidate(candidate) => &candidate.granted | &candidate.refused,
        Role::Candidate(candidate) => &candidate.granted | &candidate.refused,
        Role::Leader(leader) => leader.peers.keys().copied().collect(),
    };

    let vote = persistent.metadata.vote;
    members.chain(ids_in_role).chain(vote).all(is_possible_node)
}

fn ensure(condition: bool, problem: &'static str) -> Result<(), ImageError> {
    if condition {
        Ok(())
    } else {
        Err(ImageError::World(problem))
    }
}

/// Checks that a node's saved writes agree with its Raft state and, if it is frozen, with its backlog.
pub(super) fn check_pending_writes(
    node: NodeId,
    state: &raft_consensus::State,
    writes: &[WriteImage],
    backlog: &[BacklogImage],
) -> Result<(), ImageError> {
    // The writes must be exactly those that the algorithm waits for.
    let under_way = &state.volatile.durability.under_way;
    let awaited = under_way.iter().map(|(sequence, _)| *sequence);
    let matches_raft_state = writes.iter().map(|write| write.sequence).eq(awaited);

    // They must complete in order. Completed writes have no due time, so they sort first.
    let is_in_order = writes.is_sorted_by_key(|write| write.due);

    // The backlog must report exactly the completed writes.
    let completed = writes
        .iter()
        .filter(|write| write.is_completed())
        .map(|write| write.sequence);
    let in_backlog = backlog.iter().filter_map(|event| match event {
        BacklogImage::Write(sequence) => Some(*sequence),
        BacklogImage::Message(_)
        | BacklogImage::Timer(_)
        | BacklogImage::Snapshot(_)
        | BacklogImage::Proposal(..) => None,
    });

    if matches_raft_state && is_in_order && completed.eq(in_backlog) {
        Ok(())
    } else {
        Err(ImageError::Node {
            node,
            problem: "its writes under way are not those that it waits for",
        })
    }
}

/// Checks that the snapshot that a node is taking completes exactly once: at a scheduled time, or
/// when the node is thawed.
pub(super) fn check_pending_snapshot(
    node: NodeId,
    taking: Option<LogIndex>,
    due: Option<(VirtualTime, u64)>,
    backlog: &[BacklogImage],
) -> Result<(), ImageError> {
    let mut in_backlog = backlog.iter().filter_map(|event| match event {
        BacklogImage::Snapshot(index) => Some(*index),
        _ => None,
    });
    let is_scheduled = due.is_some();
    let is_consistent = match taking {
        None => !is_scheduled && in_backlog.next().is_none(),
        Some(_) if is_scheduled => in_backlog.next().is_none(),
        Some(index) => in_backlog.eq([index]),
    };

    if is_consistent {
        Ok(())
    } else {
        let problem = "the snapshot that it takes is never finished, or twice";
        Err(ImageError::Node { node, problem })
    }
}

/// Checks that a node has the timer of its role. The timer of a frozen node can be in its backlog.
pub(super) fn check_timer(
    node: NodeId,
    role: RoleName,
    timer: Option<&TimerImage>,
    backlog: &[BacklogImage],
) -> Result<(), ImageError> {
    let expired = backlog.iter().filter_map(|event| match event {
        BacklogImage::Timer(timer) => Some(*timer),
        _ => None,
    });
    let timers = timer.map(|timer| timer.timer).into_iter().chain(expired);
    if timers.eq([Timer::of(role)]) {
        Ok(())
    } else {
        Err(ImageError::Node {
            node,
            problem: "its timer is not that of its role",
        })
    }
}
