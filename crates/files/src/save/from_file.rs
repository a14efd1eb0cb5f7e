//! Converts the structs of a save to a world. Fills in defaults, and checks what the world does not
//! check itself.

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

use raft_consensus::__private::with_plain_figure_2;
use raft_consensus::types::{NodeId, ProposalId, VirtualTime};
use raft_consensus::{Compaction, InFlightLimit, Limits, Protections, RuleSet};
use raft_simulator::check::Violation;
use raft_simulator::playground::{
    AskingImage, DiskSettings, LinkImage, LinkSettings, MessageId, NodeImage, Settings, Span, Switch,
    WorldImage,
};

pub(super) use self::entry::{configuration_of, entries_of, highest_id};
use super::format::{
    DiskSettingsFile, LimitsFile, LinkFile, LinkSettingsFile, NodeFile, NodesFile, SaveFile, SettingsFile,
    WorldCountersFile,
};
use super::locate::SaveProblemLocation;
use super::scalar::{List, Milliseconds, neutralised};

/// Description of a mistake, in a sentence.
#[derive(Debug)]
pub(super) struct SaveProblem(pub(super) String);

/// A mistake with the part of the save that contains it.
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
    /// Adds the part of the save.
    fn at(self, location: SaveProblemLocation) -> LocatedSaveProblem {
        LocatedSaveProblem {
            location: Some(location),
            problem: self,
        }
    }

    fn new(what: impl Into<String>) -> Self {
        Self(what.into())
    }
}

pub(super) fn ensure(holds: bool, what: impl Into<String>) -> Result<(), SaveProblem> {
    if holds {
        Ok(())
    } else {
        Err(SaveProblem::new(what))
    }
}

/// Collects the values, and rejects duplicates.
fn each_once<T: Ord>(
    items: impl Iterator<Item = Result<T, SaveProblem>>,
    twice: impl Fn(&T) -> String,
) -> Result<BTreeSet<T>, SaveProblem> {
    let mut known = BTreeSet::new();
    for item in items {
        let item = item?;
        ensure(!known.contains(&item), twice(&item))?;
        known.insert(item);
    }
    Ok(known)
}

/// Collects the pairs in a map, and rejects duplicate keys.
fn each_pair_once<K: Ord, V>(
    pairs: impl Iterator<Item = Result<(K, V), SaveProblem>>,
    twice: impl Fn(&K) -> String,
) -> Result<BTreeMap<K, V>, SaveProblem> {
    let mut known = BTreeMap::new();
    for pair in pairs {
        let (key, value) = pair?;
        ensure(!known.contains_key(&key), twice(&key))?;
        known.insert(key, value);
    }
    Ok(known)
}

fn ensure_to_come(what: &str, due: VirtualTime, now: VirtualTime) -> Result<(), SaveProblem> {
    ensure(
        due >= now,
        format!("{what} at {due} s, which is in the past: the save is at {now} s"),
    )
}

/// Checks a violation, whose description can come from a person.
fn violation_of(violation: Violation, members: MemberCount) -> Result<Violation, SaveProblem> {
    members.check(&violation.nodes)?;
    let detail = neutralised(&violation.detail);
    Ok(Violation { detail, ..violation })
}

/// Rejects disks that are too large for a save.
pub(super) fn check_size(file: &SaveFile) -> Result<(), String> {
    match &file.nodes {
        NodesFile::Each(nodes) => disk::check_size(nodes.iter()).map_err(|SaveProblem(what)| what),
        NodesFile::Count(_) | NodesFile::Typed(_) => Ok(()),
    }
}

/// Creates the image of a world from a save.
pub(super) fn image_of(file: SaveFile) -> Result<WorldImage, LocatedSaveProblem> {
    let at = |field| move |problem: SaveProblem| problem.at(SaveProblemLocation::Field(field));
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
    let next = clients.next;
    if matches!(&nodes, NodesFile::Typed(logs) if logs.is_figure_2) {
        settings.figure_2 = Switch::On;
    }
    let nodes = numbered(nodes).map_err(at("nodes"))?;
    let members = MemberCount(nodes.len() as u64);
    let founders = founders.unwrap_or(members.0);
    ensure(
        (1..=members.0).contains(&founders),
        format!(
            "`founders` is how many of the nodes the cluster began with: 1 to {}",
            members.0
        ),
    )
    .map_err(at("founders"))?;
    let mut image = WorldImage {
        seed,
        now: now.instant(),
        settings: Settings::try_from(settings).map_err(at("settings"))?,
        next_ordinal: counters.records,
        trace_hash: trace_hash.0,
        delivered: counters.delivered,
        violations: violations
            .into_iter()
            .map(|violation| violation_of(violation, members))
            .collect::<Result<_, _>>()
            .map_err(at("violations"))?,
        is_halted: stopped,
        next_order: 0,
        next_proposal: ProposalId::default(),
        asking: AskingImage {
            next: None,
            asked: clients.times,
        },
        clients: client::clients_of(clients),
        joining: each_pair_once(
            joining
                .iter()
                .map(|(token, seed)| Ok((*token, members.node(*seed)?))),
            |token| format!("two new servers join with the token {token}"),
        )
        .map_err(at("joining"))?,
        next_message: MessageId(0),
        links: links_of(links, members).map_err(at("links"))?,
        partition: partition_of(&partition, members).map_err(at("partition"))?,
        messages: Vec::new(),
        founders,
        nodes: nodes.iter().map(|(id, node)| blank(*id, node)).collect(),
    };
    disk::check_size(nodes.values())?;
    let mut orders = EventOrderCounter::after(&counters, next, &messages, &nodes);
    image.asking.next = client::next_of(next, &image, &mut orders).map_err(at("clients"))?;
    let context = message::MessageRestoreContext {
        image: &image,
        members,
        terms: nodes
            .iter()
            .map(|(id, node)| (*id, node::term_of(node)))
            .collect(),
        waiting: node::waiting_messages(&nodes),
    };
    let messages = message::in_flight(messages, &context, &mut orders)?;
    let nodes = nodes.into_iter().map(|(id, node)| {
        let read = node::node_of(id, node, &image, members, &mut orders);
        read.map_err(|SaveProblem(what)| {
            SaveProblem(format!("{id}: {what}")).at(SaveProblemLocation::Node(id))
        })
    });
    let nodes = nodes.collect::<Result<_, LocatedSaveProblem>>()?;
    (image.messages, image.nodes) = (messages, nodes);
    count_on(&mut image, &counters, &orders);
    Ok(image)
}

/// The number of existing nodes, which are S1 up to this number.
#[derive(Clone, Copy, Debug)]
struct MemberCount(u64);

impl MemberCount {
    fn node(self, id: NodeId) -> Result<NodeId, SaveProblem> {
        let Self(count) = self;
        ensure(
            (1..=count).contains(&id.number()),
            format!("there is no {id}. The servers are S1 to S{count}"),
        )?;
        Ok(id)
    }

    /// Checks that all these nodes exist.
    fn check<'a>(self, ids: impl IntoIterator<Item = &'a NodeId>) -> Result<(), SaveProblem> {
        ids.into_iter().try_for_each(|id| self.node(*id).map(drop))
    }

    /// Returns the node with this ID. It can be a future node, because a joining server gets its ID
    /// before it starts.
    fn possible(id: NodeId) -> Result<NodeId, SaveProblem> {
        let most = super::format::NODES_MOST as u64;
        ensure(
            (1..=most).contains(&id.number()),
            format!("members are S1 to S{most}, not {id}"),
        )?;
        Ok(id)
    }

    fn all(self) -> impl Iterator<Item = NodeId> {
        (1..=self.0).map(NodeId::new)
    }
}

/// Assigns the order of scheduled events. Events with an order in the save keep it, and the others
/// come later.
#[derive(Debug)]
struct EventOrderCounter {
    next: u64,
}

impl EventOrderCounter {
    fn after(
        counters: &WorldCountersFile,
        of_clients: Option<(VirtualTime, u64)>,
        messages: &[super::format::MessageFile],
        nodes: &BTreeMap<NodeId, NodeFile>,
    ) -> Self {
        let of_messages = messages.iter().filter_map(|message| message.order);
        let of_nodes = nodes.values().flat_map(|node| {
            let writes = node.writes.iter().filter_map(|(_, write)| write.due);
            let due = writes
                .chain(node.gossip)
                .chain(node.waits_due)
                .chain(node.taking_due);
            due.map(|(_, order)| order).chain(node.timer_order)
        });
        let of_clients = of_clients.map(|(_, order)| order);
        let named = of_messages.chain(of_nodes).chain(of_clients);
        Self {
            next: named.map(|order| order + 1).fold(counters.order, u64::max),
        }
    }

    fn place(&mut self, named: Option<u64>) -> u64 {
        named.unwrap_or_else(|| {
            self.next += 1;
            self.next - 1
        })
    }
}

/// Sets every counter to continue after the largest number in the save.
fn count_on(image: &mut WorldImage, counters: &WorldCountersFile, orders: &EventOrderCounter) {
    image.next_order = orders.next;
    let messages = image.messages.iter().map(|message| message.id.0 + 1);
    image.next_message = MessageId(messages.fold(counters.message, u64::max));
    let proposals = image
        .nodes
        .iter()
        .flat_map(node::proposals_of)
        .chain(image.clients.asked.keys().copied())
        .map(|id| id.number() + 1);
    let tokens = image.joining.keys().map(|token| token.number() + 1);
    let proposals = proposals.chain(tokens);
    image.next_proposal = ProposalId::new(proposals.fold(counters.proposal.number().max(1), u64::max));
}

/// Returns the nodes by ID. A node without an ID gets its position in the list.
fn numbered(nodes: NodesFile) -> Result<BTreeMap<NodeId, NodeFile>, SaveProblem> {
    let most = super::format::NODES_MOST;
    let wrong_count = |count| SaveProblem(format!("a cluster has 1 to {most} servers, not {count}"));
    let nodes = match nodes {
        NodesFile::Count(count) => {
            let few = usize::try_from(count).ok().filter(|few| *few <= most);
            vec![NodeFile::default(); few.ok_or_else(|| wrong_count(count))?]
        }
        NodesFile::Each(nodes) => nodes.0,
        NodesFile::Typed(logs) => node::of_board(&logs),
    };
    if nodes.is_empty() {
        return Err(wrong_count(0));
    }
    let count = nodes.len() as u64;
    let mut numbered = BTreeMap::new();
    for (place, node) in (1..).zip(nodes) {
        let id = node.id.map_or(place, NodeId::number);
        ensure(
            (1..=count).contains(&id),
            format!("{count} servers are S1 to S{count}, but there is a server {id}"),
        )?;
        let before = numbered.insert(NodeId::new(id), node);
        ensure(before.is_none(), format!("two servers are S{id}"))?;
    }
    Ok(numbered)
}

/// Returns a placeholder with the node's address. Other parts need the number of nodes.
fn blank(id: NodeId, file: &NodeFile) -> NodeImage {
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
        syncs_begun: 0,
        last_sync_due: VirtualTime::default(),
        process: None,
        failure: None,
    }
}

fn links_of<const MOST: usize>(
    links: List<LinkFile, MOST>,
    members: MemberCount,
) -> Result<BTreeMap<(NodeId, NodeId), LinkImage>, SaveProblem> {
    let mut images = BTreeMap::new();
    for link in links {
        let (from, to) = (members.node(link.from)?, members.node(link.to)?);
        ensure(from != to, format!("{from} has no link to itself"))?;
        let image = LinkImage {
            is_cut: link.cut,
            settings: link.settings.map(LinkSettings::try_from).transpose()?,
            last_due: link.last_due,
            sent: link.sent,
        };
        let before = images.insert((from, to), image);
        ensure(
            before.is_none(),
            format!("the link from {from} to {to} is named twice"),
        )?;
    }
    Ok(images)
}

/// Returns the groups of the partition. Nodes that are in no group are alone.
fn partition_of<const GROUPS: usize, const NODES: usize>(
    groups: &List<List<NodeId, NODES>, GROUPS>,
    members: MemberCount,
) -> Result<Vec<BTreeSet<NodeId>>, SaveProblem> {
    let mut named = BTreeSet::new();
    let mut parts = Vec::new();
    for group in groups.iter().filter(|group| !group.is_empty()) {
        let mut part = BTreeSet::new();
        for &number in group.iter() {
            let id = members.node(number)?;
            ensure(named.insert(id), format!("{id} is twice in the partition"))?;
            part.insert(id);
        }
        parts.push(part);
    }
    if !parts.is_empty() {
        let alone = members.all().filter(|id| !named.contains(id));
        parts.extend(alone.map(|id| BTreeSet::from([id])));
    }
    Ok(parts)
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
        let whole = with_plain_figure_2(RuleSet::sound(), figure_2.is_on());
        let settings = Self {
            election_timeout: span("election_timeout_ms", election_timeout_ms)?,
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
            rules: broken
                .iter()
                .fold(whole, |rules, rule| rule.0.removed_from(rules)),
        };
        settings.check().map_err(SaveProblem::new)?;
        Ok(settings)
    }
}

fn span(
    field: &str,
    (Milliseconds(min), Milliseconds(max)): (Milliseconds, Milliseconds),
) -> Result<Span, SaveProblem> {
    let sentence = || SaveProblem(format!("{field} is a range up to an hour, the shortest first"));
    Span::new(min, max).ok_or_else(sentence)
}

impl TryFrom<LinkSettingsFile> for LinkSettings {
    type Error = SaveProblem;

    fn try_from(file: LinkSettingsFile) -> Result<Self, SaveProblem> {
        let settings = Self {
            latency: span("a link's latency_ms", file.latency_ms)?,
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
            latency: span("a disk's latency_ms", file.latency_ms)?,
        })
    }
}

impl From<LimitsFile> for Limits {
    fn from(file: LimitsFile) -> Self {
        let size = |number: u64| usize::try_from(number).unwrap_or(usize::MAX);
        Self {
            entries_per_request: size(file.entries),
            weight_per_request: file.bytes,
            in_flight: InFlightLimit {
                requests: size(file.in_flight),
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
