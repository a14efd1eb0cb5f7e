//! The faults of one moment, each with the line that began it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use crate::consensus::Rule;
use crate::playground::{
    Command, Condition, DiskFault, DiskSettings, LinkSettings, MessageId, Settings, Snapshot, Span,
};
use crate::types::{Configuration, NodeId, majority_of};

/// Maximum number of remembered faults that are over.
const ENDED_KEPT: usize = 64;

/// True if the longest time is more than twice as long as usual.
pub fn is_delayed(span: Span, usual: Span) -> bool {
    span.max() > 2 * usual.max()
}

/// A difference from a healthy cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// Its effect.
    pub kind: FaultKind,
    /// The line that began it, by its position in the trace. `None` if it is older than the Story.
    pub origin: Option<u64>,
}

/// The senders and the receivers of some links. `None` means all servers.
type Links = (Option<NodeId>, Option<NodeId>);

/// The effect of a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultKind {
    /// The server has stopped.
    Down(NodeId),
    /// The server is frozen.
    Frozen(NodeId),
    /// Only servers of the same group reach each other.
    Partition(Vec<Vec<NodeId>>),
    /// The link from the first server to the second is cut.
    Cut(NodeId, NodeId),
    /// The first server lacks the address of the second.
    NoAddress(NodeId, NodeId),
    /// A command has dropped or holds this message from the first server to the second.
    Intercepted(MessageId, NodeId, NodeId),
    /// These links lose this share of their messages, in parts per million. With 0, they are an exception
    /// from an earlier fault.
    Loss(Links, u32),
    /// The messages on these links take this time. The usual time is an exception, too.
    Latency(Links, Span),
    /// A sync takes this time, on one disk or on all.
    DiskLatency(Option<NodeId>, Span),
    /// The server's disk fails or fills.
    BrokenDisk(NodeId),
    /// The server's clock runs fast.
    FastClock(NodeId),
    /// The election timeouts are not the usual ones.
    Timeouts,
    /// Heartbeats are rarer than usual.
    RareHeartbeats,
    /// The rule is off.
    RuleOff(Rule),
}

fn covers((senders, receivers): Links, from: NodeId, to: NodeId) -> bool {
    senders.is_none_or(|id| id == from) && receivers.is_none_or(|id| id == to)
}

fn contains(wide: Links, narrow: Links) -> bool {
    (wide.0.is_none() || wide.0 == narrow.0) && (wide.1.is_none() || wide.1 == narrow.1)
}

impl FaultKind {
    /// True if it lets no message of one server have an effect on another.
    pub fn blocks(&self, from: NodeId, to: NodeId) -> bool {
        match self {
            Self::Down(id) | Self::Frozen(id) => *id == from || *id == to,
            _ if from == to => false,
            Self::Partition(groups) => !groups
                .iter()
                .any(|group| group.contains(&from) && group.contains(&to)),
            Self::Cut(sender, receiver) | Self::NoAddress(sender, receiver) => {
                (*sender, *receiver) == (from, to)
            }
            Self::Loss(links, ppm) => *ppm == LinkSettings::ALL_PPM && covers(*links, from, to),
            _ => false,
        }
    }

    /// True if it can make a message of one server late for another, or the answer that must be saved first.
    pub fn slows(&self, from: NodeId, to: NodeId) -> bool {
        match *self {
            Self::Intercepted(_, sender, receiver) => (sender, receiver) == (from, to),
            Self::Loss(links, ppm) => ppm > 0 && from != to && covers(links, from, to),
            Self::Latency(links, span) => {
                is_delayed(span, LinkSettings::default().latency) && from != to && covers(links, from, to)
            }
            Self::DiskLatency(disk, span) => {
                is_delayed(span, DiskSettings::default().latency) && disk.is_none_or(|id| id == to)
            }
            _ => false,
        }
    }

    /// True if it sets the same property as a later fault, in a part of its places.
    fn is_replaced_by(&self, later: &Self) -> bool {
        match (self, later) {
            (Self::Loss(own, _), Self::Loss(theirs, _))
            | (Self::Latency(own, _), Self::Latency(theirs, _)) => contains(*theirs, *own),
            (Self::DiskLatency(own, _), Self::DiskLatency(theirs, _)) => theirs.is_none() || theirs == own,
            (Self::Partition(_), Self::Partition(_)) => true,
            _ => false,
        }
    }

    /// True if it decides this property of a link, and of the disk at its end.
    fn sets(&self, other: &Self, from: NodeId, to: NodeId) -> bool {
        match (self, other) {
            (Self::Loss(links, _), Self::Loss(..)) | (Self::Latency(links, _), Self::Latency(..)) => {
                covers(*links, from, to)
            }
            (Self::DiskLatency(disk, _), Self::DiskLatency(..)) => disk.is_none_or(|id| id == to),
            _ => false,
        }
    }
}

/// The voters with which a server can exchange messages.
#[derive(Clone, Debug)]
pub struct Reach {
    /// These voters. A voter that runs reaches itself.
    pub reached: BTreeSet<NodeId>,
    /// True if they are every majority that the server needs.
    pub is_enough: bool,
    /// The lines of the faults that block the other voters. The decisive one is first.
    pub origins: Vec<u64>,
}

impl Reach {
    /// True if these servers are every majority that a configuration needs.
    pub(crate) fn is_majority(servers: &BTreeSet<NodeId>, members: &Configuration) -> bool {
        let mut electorates = members.electorates();
        electorates.all(|voters| voters.intersection(servers).count() >= majority_of(voters))
    }
}

/// The faults that are on, and the latest ones that are over.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Faults {
    /// Oldest first.
    on: Vec<Fault>,
    /// Each with the line that ended it, in that order.
    ended: VecDeque<(Fault, u64)>,
}

impl Faults {
    /// Returns the faults of a running cluster.
    pub(crate) fn of(snapshot: &Snapshot) -> Self {
        let mut faults = Self::default();
        faults.assume(&snapshot.settings);
        for (&(from, to), settings) in &snapshot.links {
            faults.set_links((Some(from), Some(to)), settings, None);
        }

        let groups = snapshot.partition.iter();
        let groups: Vec<_> = groups.map(|group| group.iter().copied().collect()).collect();
        if !groups.is_empty() {
            faults.begin(FaultKind::Partition(groups), None);
        }
        for &(from, to) in &snapshot.cut {
            if faults.blocking(from, to).next().is_none() {
                faults.begin(FaultKind::Cut(from, to), None);
            }
        }

        for node in &snapshot.nodes {
            match node.condition {
                Condition::Up => {}
                Condition::Frozen => faults.begin(FaultKind::Frozen(node.id), None),
                Condition::Down => faults.begin(FaultKind::Down(node.id), None),
            }
        }
        faults
    }

    /// Takes over the settings with which a run begins.
    pub(crate) fn assume(&mut self, settings: &Settings) {
        let usual = Settings::default();
        if settings.link != usual.link {
            self.set_links((None, None), &settings.link, None);
        }
        if settings.disk != usual.disk {
            self.begin(FaultKind::DiskLatency(None, settings.disk.latency), None);
        }
        if settings.election_timeout != usual.election_timeout {
            self.begin(FaultKind::Timeouts, None);
        }
        if settings.heartbeat > usual.heartbeat {
            self.begin(FaultKind::RareHeartbeats, None);
        }
        for rule in settings.rules.broken() {
            self.begin(FaultKind::RuleOff(rule), None);
        }
    }

    /// Returns the faults that are on, oldest first.
    pub fn on(&self) -> impl DoubleEndedIterator<Item = &Fault> {
        self.on.iter()
    }

    /// Returns the faults that have ended after a line, each with the line of its end. The latest is first.
    pub fn ended_after(&self, line: u64) -> impl Iterator<Item = (&Fault, u64)> {
        let ended = self.ended.iter().rev().map(|(fault, end)| (fault, *end));
        ended.take_while(move |(_, end)| *end > line)
    }

    /// Returns this fault, if it is on.
    pub fn find(&self, kind: &FaultKind) -> Option<&Fault> {
        self.on.iter().find(|fault| fault.kind == *kind)
    }

    /// Returns the faults that are on, except those from which a later one exempts this link.
    fn acting(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = &Fault> {
        let is_acting = move |(place, fault): &(usize, &Fault)| {
            let is_setting = fault.kind.sets(&fault.kind, from, to);
            let mut later = self.on[place + 1..].iter();
            !(is_setting && later.any(|later| later.kind.sets(&fault.kind, from, to)))
        };
        self.on
            .iter()
            .enumerate()
            .filter(is_acting)
            .map(|(_, fault)| fault)
    }

    /// Returns the faults that stop all messages of one server to another, oldest first.
    pub fn blocking(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = &Fault> {
        self.acting(from, to)
            .filter(move |fault| fault.kind.blocks(from, to))
    }

    /// Returns the faults that can delay a request of one server to another, or its response.
    pub fn slowing(&self, one: NodeId, other: NodeId) -> impl Iterator<Item = &Fault> {
        let way = |from, to| {
            self.acting(from, to)
                .filter(move |fault| fault.kind.slows(from, to))
        };
        way(one, other).chain(way(other, one))
    }

    /// Returns the latest fault between two servers that has ended after a line, and the line of its end.
    pub fn repair(&self, one: NodeId, other: NodeId, after: u64) -> Option<(&Fault, u64)> {
        self.ended_after(after)
            .find(|(fault, _)| fault.kind.blocks(one, other) || fault.kind.blocks(other, one))
    }

    /// Returns the longest time for a request and its response, if both servers must save before they send.
    pub(crate) fn round_trip(&self, one: NodeId, other: NodeId) -> Duration {
        let way = |from, to| {
            let (mut link, mut disk) = (LinkSettings::default().latency, DiskSettings::default().latency);
            for fault in &self.on {
                match fault.kind {
                    FaultKind::Latency(links, span) if covers(links, from, to) => link = span,
                    FaultKind::DiskLatency(own, span) if own.is_none_or(|id| id == to) => disk = span,
                    _ => {}
                }
            }
            link.max() + disk.max()
        };
        way(one, other) + way(other, one)
    }

    /// Returns the voters that a server reaches, and the causes for the others.
    pub fn reach(&self, server: NodeId, members: &Configuration) -> Reach {
        let blockers = |voter: NodeId| {
            let faults = self.blocking(server, voter).chain(self.blocking(voter, server));
            (voter, faults.map(|fault| fault.origin).collect())
        };
        let blockers: BTreeMap<NodeId, BTreeSet<Option<u64>>> =
            members.all_voters().into_iter().map(blockers).collect();
        let reached_without = |origin: Option<u64>| -> BTreeSet<NodeId> {
            let is_free = |own: &BTreeSet<Option<u64>>| own.iter().all(|own| own.is_some() && *own == origin);
            let free = blockers.iter().filter(|(_, own)| is_free(own));
            free.map(|(voter, _)| *voter).collect()
        };

        // The decisive fault is the latest one without which the server would have its majority.
        let origins: BTreeSet<u64> = blockers.values().flatten().flatten().copied().collect();
        let mut origins: Vec<u64> = origins.into_iter().rev().collect();
        origins.sort_by_cached_key(|origin| !Reach::is_majority(&reached_without(Some(*origin)), members));

        let reached = reached_without(None);
        Reach {
            is_enough: Reach::is_majority(&reached, members),
            reached,
            origins,
        }
    }

    /// Begins a fault, unless it is on.
    pub(crate) fn begin(&mut self, kind: FaultKind, origin: Option<u64>) {
        if let Some(line) = origin {
            self.end(line, |own| *own != kind && own.is_replaced_by(&kind));
        }
        if self.find(&kind).is_none() {
            self.on.push(Fault { kind, origin });
        }
    }

    pub(crate) fn end(&mut self, line: u64, is_over: impl Fn(&FaultKind) -> bool) {
        for fault in self.on.extract_if(.., |fault| is_over(&fault.kind)) {
            self.ended.push_back((fault, line));
        }
        self.ended.drain(..self.ended.len().saturating_sub(ENDED_KEPT));
    }

    fn set(&mut self, kind: FaultKind, is_on: bool, line: u64) {
        if is_on {
            self.begin(kind, Some(line));
        } else {
            self.end(line, |own| *own == kind);
        }
    }

    /// A command sets all properties of its links. Those that it does not change keep their origins.
    fn set_links(&mut self, links: Links, settings: &LinkSettings, origin: Option<u64>) {
        self.begin(FaultKind::Loss(links, settings.loss_ppm), origin);
        self.begin(FaultKind::Latency(links, settings.latency), origin);
    }

    fn set_cut(&mut self, links: &[(NodeId, NodeId)], is_cut: bool, line: u64) {
        for &(from, to) in links {
            self.set(FaultKind::Cut(from, to), is_cut, line);
        }
    }

    /// Applies the command of a line.
    pub(crate) fn apply(&mut self, command: &Command, line: u64) {
        use FaultKind::{Cut, Partition};

        let usual = Settings::default();
        match *command {
            Command::Crash(id) | Command::CutPower(id) | Command::Tear(id) => self.stop(id, line),
            Command::Restart(id) => self.set(FaultKind::Down(id), false, line),
            Command::Freeze(id) => self.set(FaultKind::Frozen(id), true, line),
            Command::Thaw(id) => self.set(FaultKind::Frozen(id), false, line),

            Command::Partition(ref groups) => self.set(Partition(groups.clone()), true, line),
            Command::Cut { from, to } => self.set_cut(&[(from, to), (to, from)], true, line),
            Command::Mend { from, to } => self.set_cut(&[(from, to), (to, from)], false, line),
            Command::CutOneWay { from, to } => self.set_cut(&[(from, to)], true, line),
            Command::MendOneWay { from, to } => self.set_cut(&[(from, to)], false, line),
            Command::Heal => self.end(line, |own| matches!(own, Cut(..) | Partition(_))),
            Command::CutOnly(ref links) => {
                self.end(line, |own| match *own {
                    Cut(from, to) => !links.contains(&(from, to)),
                    _ => matches!(own, Partition(_)),
                });
                self.set_cut(links, true, line);
            }
            Command::Link {
                from,
                to,
                ref settings,
            } => self.set_links((from, to), settings, Some(line)),

            Command::Disk { node, settings } => {
                self.set(FaultKind::DiskLatency(node, settings.latency), true, line);
            }
            Command::DiskFault { node, fault } => {
                self.set(FaultKind::BrokenDisk(node), fault != DiskFault::Mended, line);
            }
            Command::Drift { node, ppm } => self.set(FaultKind::FastClock(node), ppm > 0, line),
            Command::ElectionTimeout { min_ms, max_ms } => {
                let span = Span::new(Duration::from_millis(min_ms), Duration::from_millis(max_ms));
                self.set(FaultKind::Timeouts, false, line);
                self.set(FaultKind::Timeouts, span != Some(usual.election_timeout), line);
            }
            Command::Heartbeat { every_ms } => {
                let is_rare = Duration::from_millis(every_ms) > usual.heartbeat;
                self.set(FaultKind::RareHeartbeats, false, line);
                self.set(FaultKind::RareHeartbeats, is_rare, line);
            }
            Command::Break(rule) => self.set(FaultKind::RuleOff(rule), true, line),
            Command::Keep(rule) => self.set(FaultKind::RuleOff(rule), false, line),
            _ => {}
        }
    }

    pub(crate) fn stop(&mut self, id: NodeId, line: u64) {
        self.set(FaultKind::Frozen(id), false, line);
        self.set(FaultKind::Down(id), true, line);
    }

    /// Names what is still wrong after a command that sounds like a complete repair.
    pub(crate) fn left_by(&self, command: &Command) -> Option<&'static str> {
        let usual_link = LinkSettings::default().latency;
        let of_network = |fault: &Fault| match fault.kind {
            FaultKind::Loss(_, 1..) => Some("links still lose messages"),
            FaultKind::Latency(_, span) if is_delayed(span, usual_link) => Some("delay stays"),
            _ => None,
        };

        match *command {
            Command::Heal => self.on.iter().find_map(of_network),
            Command::Mend { from, to } | Command::MendOneWay { from, to } => {
                let mut blocking = self.blocking(from, to);
                let is_parted = blocking.any(|fault| matches!(fault.kind, FaultKind::Partition(_)));
                is_parted.then_some("the partition stays")
            }
            Command::DiskFault {
                node,
                fault: DiskFault::Mended,
            } => self.slowing(node, node).next().map(|_| "it stays slow"),
            Command::Disk {
                node: Some(id),
                settings,
            } if settings == DiskSettings::default() => {
                self.find(&FaultKind::BrokenDisk(id)).map(|_| "it still fails")
            }
            _ => None,
        }
    }
}
