//! Converts a parsed save to a `WorldImage`. Fills in defaults, and validates whatever the
//! simulator does not validate when it restores the image.
//!
//! Throughout this module, the *order* of an event breaks ties between events at the same time.

mod client;
mod disk;
mod entry;
mod message;
mod node;
mod process;
mod route;
mod snapshot;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{JoinToken, NodeId, ProposalId, VirtualTime};
use raft_consensus::{Compaction, InFlightLimit, Limits, Protections, RuleSet};
use raft_simulator::check::Violation;
use raft_simulator::playground::{
    AskingImage, DiskSettings, LinkImage, LinkSettings, MessageId, NodeImage, Settings, Span, Switch,
    WorldImage,
};

pub(super) use self::entry::{build_configuration, build_entries, check_order_of_terms, highest_node_id};
use super::format::{
    DiskSettingsFile, LimitsFile, LinkFile, LinkSettingsFile, MessageFile, NODES_MAX, NodeFile, NodesFile,
    SaveFile, SettingsFile, WorldCountersFile,
};
use super::locate::SaveProblemLocation;
use super::scalar::{List, Milliseconds, neutralised};

/// A sentence that tells the user what is wrong with a save.
#[derive(Debug)]
pub(super) struct SaveProblem(pub(super) String);

/// A problem, and the part of the save that causes it.
#[derive(Debug)]
pub(super) struct LocatedSaveProblem {
    pub(super) location: Option<SaveProblemLocation>,
    pub(super) problem: SaveProblem,
}

impl From<SaveProblem> for LocatedSaveProblem {
    fn from(problem: SaveProblem) -> Self {
        Self {
            location: None,
            problem,
        }
    }
}

impl SaveProblem {
    fn new(message: impl Into<String>) -> Self {
        Self(message.into())
    }

    fn with_location(self, location: SaveProblemLocation) -> LocatedSaveProblem {
        LocatedSaveProblem {
            location: Some(location),
            problem: self,
        }
    }
}

/// Returns a function for `map_err` that locates a problem in a top-level field of the save.
fn locate_in_field(field: &'static str) -> impl Fn(SaveProblem) -> LocatedSaveProblem {
    move |problem| problem.with_location(SaveProblemLocation::Field(field))
}

/// Fails with `message` unless `condition` is true.
pub(super) fn ensure(condition: bool, message: impl Into<String>) -> Result<(), SaveProblem> {
    if condition {
        Ok(())
    } else {
        Err(SaveProblem::new(message))
    }
}

/// Collects items into a set. Fails at the first error or duplicate.
fn collect_unique_set<T: Ord>(
    items: impl Iterator<Item = Result<T, SaveProblem>>,
    describe_duplicate: impl Fn(&T) -> String,
) -> Result<BTreeSet<T>, SaveProblem> {
    let mut set = BTreeSet::new();
    for item in items {
        let item = item?;
        ensure(!set.contains(&item), describe_duplicate(&item))?;
        set.insert(item);
    }
    Ok(set)
}

/// Collects key-value pairs into a map. Fails at the first error or duplicate key.
fn collect_unique_map<K: Ord, V>(
    pairs: impl Iterator<Item = Result<(K, V), SaveProblem>>,
    describe_duplicate: impl Fn(&K) -> String,
) -> Result<BTreeMap<K, V>, SaveProblem> {
    let mut map = BTreeMap::new();
    for pair in pairs {
        let (key, value) = pair?;
        ensure(!map.contains_key(&key), describe_duplicate(&key))?;
        map.insert(key, value);
    }
    Ok(map)
}

/// Rejects an event that is scheduled before `now`. `event` starts the error message, e.g.
/// `it arrives`.
fn ensure_not_in_past(event: &str, due: VirtualTime, now: VirtualTime) -> Result<(), SaveProblem> {
    ensure(
        due >= now,
        format!("{event} at {due} s, which is in the past: the save is at {now} s"),
    )
}

/// Checks that the violations name existing nodes. Also replaces terminal control characters in
/// their descriptions, which may be hand-written.
fn validate_and_sanitize_violations(
    mut violations: Vec<Violation>,
    members: MemberCount,
) -> Result<Vec<Violation>, SaveProblem> {
    for violation in &mut violations {
        members.check_ids(&violation.nodes)?;
        violation.detail = neutralised(&violation.detail);
    }
    Ok(violations)
}

/// Fails if the nodes' disks together are too large for a save.
pub(super) fn check_total_disk_size(file: &SaveFile) -> Result<(), String> {
    match &file.nodes {
        NodesFile::Listed(nodes) => {
            disk::check_total_disk_bytes(nodes.iter()).map_err(|SaveProblem(message)| message)
        }
        NodesFile::Count(_) | NodesFile::Typed { .. } => Ok(()),
    }
}

/// Validates a parsed save and builds the image from which the simulator restores the world.
pub(super) fn build_world_image(file: SaveFile) -> Result<WorldImage, LocatedSaveProblem> {
    // The ignored fields are not part of the world's state.
    let SaveFile {
        version: _,
        trace: _,
        machine: _,
        title: _,
        notes: _,
        labels: _,
        seed,
        now,
        mut settings,
        partition,
        counters,
        trace_hash,
        clients,
        violations,
        stopped,
        links,
        messages,
        founders,
        joining,
        then: _,
        solution: _,
        past: _,
        nodes,
    } = file;
    if matches!(&nodes, NodesFile::Typed { logs, .. } if logs.is_figure_2) {
        settings.figure_2 = Switch::On;
    }

    let node_files = index_nodes_by_id(nodes).map_err(locate_in_field("nodes"))?;
    let members = MemberCount(node_files.len() as u64);
    let founders = resolve_founder_count(founders, members).map_err(locate_in_field("founders"))?;
    let saved_next_request = clients.next;

    // Start with an incomplete image. The defaults for nodes and messages depend on its seed, time,
    // settings and links.
    let mut image = WorldImage {
        seed,
        now: now.to_virtual_time(),
        settings: Settings::try_from(settings).map_err(locate_in_field("settings"))?,
        next_ordinal: counters.records,
        trace_hash: trace_hash.0,
        delivered: counters.delivered,
        violations: validate_and_sanitize_violations(violations.0, members)
            .map_err(locate_in_field("violations"))?,
        is_halted: stopped,
        next_order: 0,
        next_proposal: ProposalId::default(),
        asking: AskingImage {
            next: None,
            asked: clients.times,
        },
        clients: client::build_clients(clients),
        joining: build_joining_servers(&joining, members).map_err(locate_in_field("joining"))?,
        next_message: MessageId(0),
        links: build_links(links, members).map_err(locate_in_field("links"))?,
        partition: build_partition(&partition, members).map_err(locate_in_field("partition"))?,
        messages: Vec::new(),
        founders,
        nodes: node_files
            .iter()
            .map(|(id, file)| build_placeholder_node(*id, file))
            .collect(),
    };
    disk::check_total_disk_bytes(node_files.values())?;

    // Fill in the parts with scheduled events: the workload, the messages and the nodes.
    let mut order_counter =
        EventOrderCounter::starting_after_saved_orders(&counters, saved_next_request, &messages, &node_files);
    image.asking.next =
        client::restore_or_schedule_next_request(saved_next_request, &image, &mut order_counter)
            .map_err(locate_in_field("clients"))?;

    let context = message::MessageRestoreContext {
        image: &image,
        members,
        terms: node_files
            .iter()
            .map(|(id, file)| (*id, node::resolve_current_term(file)))
            .collect(),
        backlogged_messages: node::collect_backlogged_messages(&node_files),
    };
    image.messages = message::build_in_flight_messages(messages, &context, &mut order_counter)?;
    image.nodes = build_nodes(node_files, &image, members, &mut order_counter)?;

    set_next_ids(&mut image, &counters, &order_counter);
    Ok(image)
}

/// Returns the number of nodes that the cluster started with. By default that is all of them.
fn resolve_founder_count(founders: Option<u64>, members: MemberCount) -> Result<u64, SaveProblem> {
    let MemberCount(node_count) = members;
    let founders = founders.unwrap_or(node_count);
    ensure(
        (1..=node_count).contains(&founders),
        format!("`founders` is how many of the servers the cluster began with: 1 to {node_count}"),
    )?;
    Ok(founders)
}

/// Maps the token of each joining server to the existing node that it asked.
fn build_joining_servers(
    joining: &[(JoinToken, NodeId)],
    members: MemberCount,
) -> Result<BTreeMap<JoinToken, NodeId>, SaveProblem> {
    let checked_pairs = joining
        .iter()
        .map(|&(token, contact)| Ok((token, members.check_id(contact)?)));
    collect_unique_map(checked_pairs, |token| {
        format!("two new servers join with the token {token}")
    })
}

/// Converts all nodes. An error message starts with the node's name, e.g. `S2: `.
fn build_nodes(
    files: BTreeMap<NodeId, NodeFile>,
    image: &WorldImage,
    members: MemberCount,
    order_counter: &mut EventOrderCounter,
) -> Result<Vec<NodeImage>, LocatedSaveProblem> {
    let mut nodes = Vec::new();
    for (id, file) in files {
        match node::build_node(id, file, image, members, order_counter) {
            Ok(node) => nodes.push(node),
            Err(SaveProblem(message)) => {
                let problem = SaveProblem(format!("{id}: {message}"));
                return Err(problem.with_location(SaveProblemLocation::Node(id)));
            }
        }
    }
    Ok(nodes)
}

/// The number of nodes in the save. Their IDs run from S1 to this number.
#[derive(Clone, Copy, Debug)]
struct MemberCount(u64);

impl MemberCount {
    /// Returns `id` if that node exists.
    fn check_id(self, id: NodeId) -> Result<NodeId, SaveProblem> {
        let Self(count) = self;
        ensure(
            (1..=count).contains(&id.number()),
            format!("there is no {id}. The servers are S1 to S{count}"),
        )?;
        Ok(id)
    }

    /// Checks that all these nodes exist.
    fn check_ids<'a>(self, ids: impl IntoIterator<Item = &'a NodeId>) -> Result<(), SaveProblem> {
        for &id in ids {
            self.check_id(id)?;
        }
        Ok(())
    }

    /// Returns `id` if it is within the maximum cluster size. The node need not exist yet, because
    /// a joining server gets its ID before it starts.
    fn check_possible_id(id: NodeId) -> Result<NodeId, SaveProblem> {
        let highest_id = NODES_MAX as u64;
        ensure(
            (1..=highest_id).contains(&id.number()),
            format!("members are S1 to S{highest_id}, not {id}"),
        )?;
        Ok(id)
    }

    fn all_ids(self) -> impl Iterator<Item = NodeId> {
        (1..=self.0).map(NodeId::new)
    }
}

/// Assigns scheduled events their order, which breaks ties between events at the same time.
/// Events with an order in the save keep it, and the others come after all of those.
#[derive(Debug)]
struct EventOrderCounter {
    next: u64,
}

impl EventOrderCounter {
    /// Creates a counter that starts above every order in the save, and at least at
    /// `counters.order`.
    fn starting_after_saved_orders(
        counters: &WorldCountersFile,
        next_client_request: Option<(VirtualTime, u64)>,
        messages: &[MessageFile],
        nodes: &BTreeMap<NodeId, NodeFile>,
    ) -> Self {
        let mut counter = Self { next: counters.order };

        if let Some((_, order)) = next_client_request {
            counter.advance_past(order);
        }
        for order in messages.iter().filter_map(|message| message.order) {
            counter.advance_past(order);
        }

        for node in nodes.values() {
            let write_events = node.writes.iter().map(|(_, write)| write.due);
            let other_events = [node.gossip, node.waits_due, node.taking_due];
            for (_, order) in write_events.chain(other_events).flatten() {
                counter.advance_past(order);
            }
            if let Some(order) = node.timer_order {
                counter.advance_past(order);
            }
        }
        counter
    }

    fn advance_past(&mut self, used_order: u64) {
        self.next = self.next.max(used_order + 1);
    }

    /// Returns the event's saved order, or allocates the next free one if it has none.
    fn assign(&mut self, saved_order: Option<u64>) -> u64 {
        if let Some(order) = saved_order {
            return order;
        }

        let order = self.next;
        self.next += 1;
        order
    }
}

/// Sets the image's next event order, message ID and proposal ID, so that none of them collides
/// with a number in the save. The saved `counters` are lower bounds.
fn set_next_ids(image: &mut WorldImage, counters: &WorldCountersFile, order_counter: &EventOrderCounter) {
    image.next_order = order_counter.next;

    let mut next_message = counters.message;
    for message in &image.messages {
        next_message = next_message.max(message.id.0 + 1);
    }
    image.next_message = MessageId(next_message);

    // Proposal IDs start at 1. The simulator draws join tokens from the same counter.
    let mut next_proposal = counters.proposal.number().max(1);
    let node_requests = image.nodes.iter().flat_map(node::collect_request_ids);
    let session_requests = image.clients.asked.keys().copied();
    for id in node_requests.chain(session_requests) {
        next_proposal = next_proposal.max(id.number() + 1);
    }
    for token in image.joining.keys() {
        next_proposal = next_proposal.max(token.number() + 1);
    }
    image.next_proposal = ProposalId::new(next_proposal);
}

/// Expands any form of `nodes` to one `NodeFile` per ID. A node without an ID gets its position in
/// the list. The IDs must run from 1 to the number of nodes, without duplicates.
fn index_nodes_by_id(nodes: NodesFile) -> Result<BTreeMap<NodeId, NodeFile>, SaveProblem> {
    let wrong_count_problem =
        |count| SaveProblem(format!("a cluster has 1 to {NODES_MAX} servers, not {count}"));
    let nodes = match nodes {
        NodesFile::Count(count) => match usize::try_from(count) {
            Ok(length) if length <= NODES_MAX => vec![NodeFile::default(); length],
            _ => return Err(wrong_count_problem(count)),
        },
        NodesFile::Listed(nodes) => nodes.0,
        NodesFile::Typed { logs, .. } => node::typed_logs_to_node_files(&logs),
    };
    if nodes.is_empty() {
        return Err(wrong_count_problem(0));
    }

    let count = nodes.len() as u64;
    let mut nodes_by_id = BTreeMap::new();
    for (position, node) in (1..).zip(nodes) {
        let id = node.id.map_or(position, NodeId::number);
        ensure(
            (1..=count).contains(&id),
            format!("{count} servers are S1 to S{count}, but there is a server {id}"),
        )?;

        let duplicate = nodes_by_id.insert(NodeId::new(id), node);
        ensure(duplicate.is_none(), format!("two servers are S{id}"))?;
    }
    Ok(nodes_by_id)
}

/// Returns a node image with only the ID, the number of address changes and the timeouts set. The default
/// routes and timers need these before the node is converted.
fn build_placeholder_node(id: NodeId, file: &NodeFile) -> NodeImage {
    NodeImage {
        moves: file.moves,
        routes: raft_server::node::Routes::default(),
        gossip: None,
        gossips: 0,
        id,
        incarnation: raft_consensus::types::Incarnation::default(),
        started: raft_consensus::types::LocalTime::default(),
        clock: raft_simulator::playground::Clock::default(),
        attempt: 0,
        disk: raft_server::storage::simulated::DiskImage::default(),
        disk_settings: None,
        disk_replaced_after: None,
        election_timeout: file
            .election_timeout_ms
            .and_then(|range| build_span("", range).ok()),
        syncs_begun: 0,
        last_sync_due: VirtualTime::default(),
        process: None,
        failure: None,
    }
}

/// Converts the links, keyed by sender and receiver. Rejects self-links and duplicates.
fn build_links<const LIMIT: usize>(
    links: List<LinkFile, LIMIT>,
    members: MemberCount,
) -> Result<BTreeMap<(NodeId, NodeId), LinkImage>, SaveProblem> {
    let mut images = BTreeMap::new();
    for link in links {
        let from = members.check_id(link.from)?;
        let to = members.check_id(link.to)?;
        ensure(from != to, format!("{from} has no link to itself"))?;

        let image = LinkImage {
            is_cut: link.cut,
            settings: link.settings.map(LinkSettings::try_from).transpose()?,
            last_due: link.last_due,
            sent: link.sent,
        };
        let duplicate = images.insert((from, to), image);
        ensure(
            duplicate.is_none(),
            format!("the link from {from} to {to} is named twice"),
        )?;
    }
    Ok(images)
}

/// Converts the groups of the network partition. Each unlisted node gets a group to itself.
fn build_partition<const GROUPS: usize, const NODES: usize>(
    listed_groups: &List<List<NodeId, NODES>, GROUPS>,
    members: MemberCount,
) -> Result<Vec<BTreeSet<NodeId>>, SaveProblem> {
    let mut listed_nodes = BTreeSet::new();
    let mut groups = Vec::new();
    for group in listed_groups.iter().filter(|group| !group.is_empty()) {
        for &id in group.iter() {
            members.check_id(id)?;
            let is_new = listed_nodes.insert(id);
            ensure(is_new, format!("{id} is twice in the partition"))?;
        }
        groups.push(group.iter().copied().collect());
    }

    // Without any group, the network is not partitioned, so no node is isolated.
    if !groups.is_empty() {
        let unlisted_nodes = members.all_ids().filter(|id| !listed_nodes.contains(id));
        groups.extend(unlisted_nodes.map(|id| BTreeSet::from([id])));
    }
    Ok(groups)
}

impl TryFrom<SettingsFile> for Settings {
    type Error = SaveProblem;

    fn try_from(file: SettingsFile) -> Result<Self, SaveProblem> {
        let SettingsFile {
            election_timeout_ms,
            heartbeat_ms: Milliseconds(heartbeat),
            link,
            disk,
            limits,
            pre_vote,
            check_quorum,
            auto_promote,
            reroute,
            gossip,
            manual,
            load,
            lease,
            figure_2,
            broken,
        } = file;
        ensure(
            (Duration::from_micros(1)..=Span::LONGEST).contains(&heartbeat),
            "heartbeat_ms goes from a microsecond to an hour",
        )?;

        let mut rules = RuleSet::sound().with_plain_figure_2(figure_2.is_on());
        for broken_rule in broken {
            rules = rules.without(broken_rule);
        }

        let settings = Self {
            election_timeout: build_span("election_timeout_ms", election_timeout_ms)?,
            heartbeat,
            link: link.try_into()?,
            disk: disk.try_into()?,
            limits: limits.into(),
            protections: Protections {
                pre_vote: pre_vote.is_on(),
                check_quorum: check_quorum.is_on(),
                lease: lease.is_on(),
            },
            auto_promote: auto_promote.is_on(),
            reroute: reroute.is_on(),
            gossip: gossip.is_on(),
            manual: manual.is_on(),
            load,
            rules,
        };
        settings.check().map_err(SaveProblem::new)?;
        Ok(settings)
    }
}

/// Converts a range of milliseconds, e.g. `(150, 300)`. `field_name` is for the error message.
fn build_span(field_name: &str, range: (Milliseconds, Milliseconds)) -> Result<Span, SaveProblem> {
    let (Milliseconds(min), Milliseconds(max)) = range;
    Span::new(min, max).ok_or_else(|| {
        SaveProblem(format!(
            "{field_name} is a range up to an hour, the shortest first"
        ))
    })
}

impl TryFrom<LinkSettingsFile> for LinkSettings {
    type Error = SaveProblem;

    fn try_from(file: LinkSettingsFile) -> Result<Self, SaveProblem> {
        let settings = Self {
            latency: build_span("a link's latency_ms", file.latency_ms)?,
            loss_ppm: file.loss_ppm,
            duplication_ppm: file.duplication_ppm,
            reordering_ppm: file.reordering_ppm,
            straggling_ppm: file.straggling_ppm,
        };
        ensure(
            settings.is_valid(),
            "a share of messages is at most 1000000 ppm, which is all of them",
        )?;
        Ok(settings)
    }
}

impl TryFrom<DiskSettingsFile> for DiskSettings {
    type Error = SaveProblem;

    fn try_from(file: DiskSettingsFile) -> Result<Self, SaveProblem> {
        Ok(Self {
            latency: build_span("a disk's latency_ms", file.latency_ms)?,
        })
    }
}

impl From<LimitsFile> for Limits {
    fn from(file: LimitsFile) -> Self {
        let saturating_usize = |number: u64| usize::try_from(number).unwrap_or(usize::MAX);
        Self {
            entries_per_request: saturating_usize(file.entries),
            weight_per_request: file.bytes,
            in_flight: InFlightLimit {
                requests: saturating_usize(file.in_flight),
                weight: file.in_flight_bytes,
            },
            uncommitted_weight: file.uncommitted_bytes,
            command_bytes: Self::default().command_bytes,
            compaction: Compaction {
                entries: file.snapshot_entries,
                weight: file.snapshot_bytes,
                retain: file.snapshot_keeps,
            },
            chunk_bytes: file.snapshot_piece_bytes,
        }
    }
}
