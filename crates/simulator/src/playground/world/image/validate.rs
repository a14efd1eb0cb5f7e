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
use super::{BacklogImage, ImageError, MessageImage, ProcessImage, TimerImage, WorldImage, WriteImage};

/// Maximum of all counters, and of the time in nanoseconds, in an image.
pub const COUNT_MAX: u64 = 1 << 63;
/// The same maximum for a world without a trace. No run is long enough to get from here past
/// [`COUNT_MAX`], so every image of it can be restored.
const FIRST_COUNT_MAX: u64 = 1 << 62;

/// The error describes the problem to the user.
type CheckResult = Result<(), &'static str>;

impl WorldImage {
    pub(super) fn validate(&self) -> Result<(), ImageError> {
        let count = self.nodes.len() as u64;
        let ids = self.nodes.iter().map(|node| node.id);
        if !(1..=NODES_MAX).contains(&count) || !ids.eq(first_nodes(count)) {
            return Err(ImageError::Nodes);
        }
        self.validate_parts(count).map_err(ImageError::World)
    }

    /// Checks the rest of an image whose nodes are numbered from 1 to `count`.
    fn validate_parts(&self, count: u64) -> CheckResult {
        ensure(
            (1..=count).contains(&self.founders),
            "`founders` must be between 1 and the number of servers",
        )?;
        self.validate_node_ids()?;

        let exists = |id: &NodeId| (1..=count).contains(&id.number());
        let link_exists = |(from, to): &LinkId| exists(from) && exists(to) && from != to;
        self.settings.check()?;
        match (self.settings.load, self.asking.next) {
            (Some(_), None) => return Err("the workload has no next request"),
            (None, Some(_)) => return Err("a request is scheduled, but there is no workload"),
            (Some(load), Some(_)) => {
                ensure(load.at.iter().all(exists), "the workload's server does not exist")?;
            }
            (None, None) => {}
        }
        for clock in self.nodes.iter().map(|node| node.clock) {
            ensure(clock.is_valid(), "a clock drifts by more than 90 %")?;
            ensure(clock.since <= self.now, "a clock was set in the future")?;
        }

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
            "a counter is too large, and could overflow",
        )
    }

    /// Checks the node IDs in the nodes' memories. They can belong to future nodes, because a
    /// joining server gets its ID before it starts.
    fn validate_node_ids(&self) -> CheckResult {
        let mut states = self.processes().map(|(_, process)| &process.memory.state);
        ensure(
            states.all(names_only_possible_nodes),
            "a server's state contains an impossible server ID",
        )
    }

    fn validate_links(&self, exists: impl Fn(&LinkId) -> bool) -> CheckResult {
        ensure(
            self.links.keys().all(exists),
            "a link must connect two different servers of the cluster",
        )?;
        let mut settings = self.links.values().filter_map(|link| link.settings);
        ensure(
            settings.all(|settings| settings.is_valid()),
            "a share of messages is at most 1000000 ppm",
        )
    }

    fn validate_partition(&self, exists: impl Fn(&NodeId) -> bool) -> CheckResult {
        let named: Vec<NodeId> = self.partition.iter().flatten().copied().collect();
        let distinct: BTreeSet<NodeId> = named.iter().copied().collect();
        let covers_all_nodes = named.is_empty() || distinct.len() == self.nodes.len();
        ensure(
            distinct.len() == named.len() && named.iter().all(exists) && covers_all_nodes,
            "the partition must name every server once",
        )
    }

    fn validate_messages(&self, link_exists: impl Fn(&LinkId) -> bool) -> CheckResult {
        let mut ids = BTreeSet::new();
        for message in &self.messages {
            let is_new = ids.insert(message.id);
            ensure(is_new, "two messages have the same number")?;
            ensure(message.id < self.next_message, "a message's number is too high")?;

            if let Some(held_since) = message.held {
                ensure(message.order.is_none(), "a message is both held and scheduled")?;
                ensure(held_since <= message.due, "a message was held after it arrived")?;
                ensure(held_since <= self.now, "a message was held in the future")?;
            }
        }

        let mut in_flight = self.messages.iter().map(|message| &message.envelope);
        ensure(
            in_flight.all(|envelope| link_exists(&(envelope.from, envelope.to))),
            "a message must travel between two different servers of the cluster",
        )?;
        ensure(
            self.unsent_envelopes()
                .all(|envelope| is_possible_node(envelope.to)),
            "an unsent message is addressed to an impossible server ID",
        )?;

        self.all_envelopes()
            .try_for_each(|envelope| match &envelope.message {
                Message::AppendEntries(request) => ensure(
                    request.is_contiguous(),
                    "the entries of an AppendEntries do not follow its previous index",
                ),
                Message::InstallSnapshot(request) => ensure(
                    request.end().is_some(),
                    "a chunk of a snapshot goes past the end of the snapshot",
                ),
                _ => Ok(()),
            })
    }

    /// Checks that each node has its own table of addresses, and that exactly the running nodes
    /// gossip if gossip is on.
    fn validate_routes(&self, exists: impl Fn(&NodeId) -> bool) -> CheckResult {
        for node in &self.nodes {
            let has_own_address = node.routes.own().address == address_of(node.id, node.moves);
            ensure(
                node.routes.id() == node.id,
                "a server has another server's routes",
            )?;
            ensure(has_own_address, "a server's own route has the wrong address")?;

            let should_gossip = self.settings.gossip && node.process.is_some();
            match node.gossip {
                None => ensure(!should_gossip, "a running server has no next round of gossip")?,
                Some(_) => ensure(
                    should_gossip,
                    "only running servers gossip, and only if gossip is on",
                )?,
            }
        }

        let gossiped_news = self.all_envelopes().flat_map(|envelope| match &envelope.message {
            Message::Gossip(gossip) => gossip.news(),
            _ => &[],
        });
        let known_ids = self.nodes.iter().flat_map(|node| node.routes.known().keys());
        let mut named_ids = known_ids.copied().chain(gossiped_news.map(|news| news.node));
        ensure(
            named_ids.all(is_possible_node),
            "a route leads to an impossible server ID",
        )?;
        ensure(
            self.joining.values().all(exists),
            "a new server has asked to join at a server that does not exist",
        )
    }

    /// Checks that each message that has arrived is exactly once in the backlog of its frozen
    /// receiver.
    fn validate_backlogs(&self) -> CheckResult {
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
            "the backlogs must list exactly the messages that wait for frozen servers",
        )
    }

    /// Checks that each scheduled event has its own order, below `next_order`, and is not in the past.
    fn validate_queue_slots(&self) -> CheckResult {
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
        ensure(are_orders_distinct, "two scheduled events have the same order")?;
        for (order, at) in slots {
            ensure(order < self.next_order, "an event's order is too high")?;
            ensure(at >= self.now, "an event is scheduled in the past")?;
        }
        Ok(())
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

    /// Returns the messages that their senders keep back until a write is durable.
    fn unsent_envelopes(&self) -> impl Iterator<Item = &Envelope> {
        let held = self.processes().flat_map(|(_, process)| &process.memory.held);
        held.map(|(_, envelope)| envelope)
    }

    fn all_envelopes(&self) -> impl Iterator<Item = &Envelope> {
        let in_flight = self.messages.iter().map(|message| &message.envelope);
        in_flight.chain(self.unsent_envelopes())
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

fn ensure(condition: bool, problem: &'static str) -> CheckResult {
    if condition { Ok(()) } else { Err(problem) }
}

/// Checks that a node's saved writes agree with its Raft state and, if it is frozen, with its backlog.
pub(super) fn check_pending_writes(
    state: &State,
    writes: &[WriteImage],
    backlog: &[BacklogImage],
) -> CheckResult {
    // The writes must be exactly those that the algorithm waits for.
    let under_way = &state.volatile.durability.under_way;
    let awaited = under_way.iter().map(|(sequence, _)| *sequence);
    let matches_raft_state = writes.iter().map(|write| write.sequence).eq(awaited);
    ensure(
        matches_raft_state,
        "its pending writes are not the ones that it waits for",
    )?;

    // They must complete in order. Completed writes have no due time, so they sort first.
    let is_in_order = writes.is_sorted_by_key(|write| write.due);
    ensure(is_in_order, "its pending writes complete out of order")?;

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

    ensure(
        completed.eq(in_backlog),
        "its backlog must list exactly its completed writes",
    )
}

/// Checks that the snapshot that a node is taking completes exactly once: at a scheduled time, or
/// when the node is thawed.
pub(super) fn check_pending_snapshot(
    taking: Option<LogIndex>,
    due: Option<(VirtualTime, u64)>,
    backlog: &[BacklogImage],
) -> CheckResult {
    let mut in_backlog = backlog.iter().filter_map(|event| match event {
        BacklogImage::Snapshot(index) => Some(*index),
        _ => None,
    });
    let completions = usize::from(due.is_some()) + in_backlog.clone().count();
    match (taking, completions) {
        (None, 0) => Ok(()),
        (None, _) => Err("it completes a snapshot that it is not taking"),
        (Some(_), 0) => Err("the snapshot that it is taking never completes"),
        (Some(index), 1) => ensure(
            in_backlog.all(|completed| completed == index),
            "its backlog completes the wrong snapshot",
        ),
        (Some(_), _) => Err("the snapshot that it is taking completes more than once"),
    }
}

/// Checks that a node has the timer of its role. The timer of a frozen node can be in its backlog.
pub(super) fn check_timer(
    role: RoleName,
    timer: Option<&TimerImage>,
    backlog: &[BacklogImage],
) -> CheckResult {
    let expired = backlog.iter().filter_map(|event| match event {
        BacklogImage::Timer(timer) => Some(*timer),
        _ => None,
    });
    let timers = timer.map(|timer| timer.timer).into_iter().chain(expired);
    ensure(
        timers.eq([Timer::of(role)]),
        "it must have exactly one timer, the one for its role",
    )
}
