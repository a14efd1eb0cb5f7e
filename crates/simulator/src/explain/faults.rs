//! The faults of one moment, each with the line that began it.

pub(crate) mod needed;
pub(crate) mod reach;
pub(crate) mod side_effects;

use std::collections::VecDeque;
use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::NodeId;

use crate::explain::cause::StoryLineId;
use crate::playground::{
    ClusterView, Command, Condition, DiskFault, DiskSettings, LinkSettings, Loss, Settings, Span,
};

/// Maximum number of remembered faults that are over.
const ENDED_KEPT: usize = 64;

/// A message is slow if it takes longer: twice the usual maximum.
pub(crate) const SLOW_MESSAGE: Duration = Duration::from_millis(30);

/// The same for a sync.
pub(crate) const SLOW_SYNC: Duration = Duration::from_millis(6);

/// The longest usual time for a request and its answer, each after a sync.
pub(crate) const USUAL_ROUND_TRIP: Duration = SLOW_MESSAGE.saturating_add(SLOW_SYNC);

/// True if the longest time is more than twice as long as usual.
pub fn is_delayed(span: Span, usual: Span) -> bool {
    span.max() > 2 * usual.max()
}

/// A difference from a healthy cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InjectedFault {
    /// Its effect.
    pub kind: FaultKind,
    /// The line that began it. `None` if it is older than the Story.
    pub origin: Option<StoryLineId>,
}

/// A link by its sender and its receiver. `None` means all links.
type LinkEnds = Option<(NodeId, NodeId)>;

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

    /// These links lose this share of their messages, in parts per million. With 0, they are an exception
    /// from an earlier fault.
    Loss(LinkEnds, u32),
    /// The messages on these links take this time. The usual time is an exception, too.
    Latency(LinkEnds, Span),
    /// Some messages on these links are much slower than the others. With `false`, they are an exception.
    Stragglers(LinkEnds, bool),
    /// A sync takes this time, on one disk or on all.
    DiskLatency(Option<NodeId>, Span),
    /// The server's disk fails or fills.
    BrokenDisk(NodeId),
    /// The server's clock runs fast.
    FastClock(NodeId),
    /// Election timeouts can be shorter than usual.
    ShortTimeouts,
    /// All election timeouts are equal.
    EqualTimeouts,
    /// Heartbeats are rarer than usual.
    RareHeartbeats,
    /// The rule is off.
    RuleOff(Rule),
}

fn covers(links: LinkEnds, from: NodeId, to: NodeId) -> bool {
    links.is_none_or(|link| link == (from, to))
}

/// Returns the links with this sender and this receiver. `None` means any.
fn links_among(servers: &[NodeId], from: Option<NodeId>, to: Option<NodeId>) -> Vec<(NodeId, NodeId)> {
    let ends = |end: Option<NodeId>| {
        servers
            .iter()
            .copied()
            .filter(move |id| end.is_none_or(|end| end == *id))
    };
    let links = ends(from).flat_map(|sender| ends(to).map(move |receiver| (sender, receiver)));
    links.filter(|(sender, receiver)| sender != receiver).collect()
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

    /// True if it sets the same property as a later fault, in a part of its places.
    fn is_replaced_by(&self, later: &Self) -> bool {
        match (self, later) {
            (Self::Loss(own, _), Self::Loss(theirs, _))
            | (Self::Latency(own, _), Self::Latency(theirs, _))
            | (Self::Stragglers(own, _), Self::Stragglers(theirs, _)) => theirs.is_none() || theirs == own,
            (Self::DiskLatency(own, _), Self::DiskLatency(theirs, _)) => theirs.is_none() || theirs == own,
            (Self::Partition(_), Self::Partition(_)) => true,
            _ => false,
        }
    }

    /// True if it is a setting of this link, or of the disk at its end.
    fn sets(&self, from: NodeId, to: NodeId) -> bool {
        match *self {
            Self::Loss(links, _) | Self::Latency(links, _) | Self::Stragglers(links, _) => {
                covers(links, from, to)
            }
            Self::DiskLatency(disk, _) => disk.is_none_or(|id| id == to),
            _ => false,
        }
    }
}

/// The faults that are on, and the latest ones that are over.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultHistory {
    /// Oldest first.
    on: Vec<InjectedFault>,
    /// Each with the line that ended it, in that order.
    ended: VecDeque<(InjectedFault, StoryLineId)>,
}

impl FaultHistory {
    /// Returns the faults of a running cluster.
    pub(crate) fn of(cluster: &ClusterView) -> Self {
        let mut faults = Self::default();
        faults.assume(&cluster.settings);
        for (&(from, to), settings) in &cluster.links {
            faults.set_links(Some((from, to)), settings, None);
        }

        let groups = cluster.partition.iter();
        let groups: Vec<_> = groups.map(|group| group.iter().copied().collect()).collect();
        if !groups.is_empty() {
            faults.begin(FaultKind::Partition(groups), None);
        }
        for &(from, to) in &cluster.cut {
            if !faults.is_cut(from, to) {
                faults.begin(FaultKind::Cut(from, to), None);
            }
        }

        for node in &cluster.nodes {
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
            self.set_links(None, &settings.link, None);
        }
        if settings.disk != usual.disk {
            self.begin(FaultKind::DiskLatency(None, settings.disk.latency), None);
        }
        if settings.election_timeout.min() < usual.election_timeout.min() {
            self.begin(FaultKind::ShortTimeouts, None);
        }
        if settings.election_timeout.min() == settings.election_timeout.max() {
            self.begin(FaultKind::EqualTimeouts, None);
        }
        if settings.heartbeat > usual.heartbeat {
            self.begin(FaultKind::RareHeartbeats, None);
        }
        for rule in settings.rules.broken() {
            self.begin(FaultKind::RuleOff(rule), None);
        }
    }

    /// Returns the faults that are on, oldest first.
    pub fn on(&self) -> impl DoubleEndedIterator<Item = &InjectedFault> {
        self.on.iter()
    }

    /// Returns the faults that have ended after a line, each with the line of its end. The latest is first.
    pub fn ended_after(&self, line: StoryLineId) -> impl Iterator<Item = (&InjectedFault, StoryLineId)> {
        let ended = self.ended.iter().rev().map(|(fault, end)| (fault, *end));
        ended.take_while(move |(_, end)| *end > line)
    }

    /// Returns this fault, if it is on.
    pub fn find(&self, kind: &FaultKind) -> Option<&InjectedFault> {
        self.on.iter().find(|fault| fault.kind == *kind)
    }

    /// Returns the line that began this fault, if it is on.
    pub fn origin_of(&self, kind: &FaultKind) -> Option<StoryLineId> {
        self.find(kind)?.origin
    }

    /// Returns this fault, if it was on at some time after a line.
    pub(crate) fn since(&self, line: StoryLineId, kind: &FaultKind) -> Option<&InjectedFault> {
        let mut ended = self.ended_after(line).map(|(fault, _)| fault);
        self.find(kind)
            .or_else(|| ended.find(|fault| fault.kind == *kind))
    }

    /// Returns the setting of a kind that is in force for a link. A later one replaces an earlier one.
    fn setting(&self, from: NodeId, to: NodeId, is_kind: fn(&FaultKind) -> bool) -> Option<&InjectedFault> {
        self.on
            .iter()
            .rfind(|fault| is_kind(&fault.kind) && fault.kind.sets(from, to))
    }

    /// Returns the faults that stop all messages of one server to another, oldest first.
    pub fn blocking(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = &InjectedFault> {
        let is_in_force = move |fault: &&InjectedFault| {
            !matches!(fault.kind, FaultKind::Loss(..))
                || self.behind_loss(from, to, Loss::Chance) == Some(fault)
        };
        self.on
            .iter()
            .filter(move |fault| fault.kind.blocks(from, to))
            .filter(is_in_force)
    }

    /// True if a link is cut or crosses the partition, whether its servers run or not.
    pub fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        self.behind_loss(from, to, Loss::Cut).is_some()
    }

    /// Returns the fault that loses a message in this way.
    pub(crate) fn behind_loss(&self, from: NodeId, to: NodeId, loss: Loss) -> Option<&InjectedFault> {
        let cuts = |fault: &&InjectedFault| {
            matches!(fault.kind, FaultKind::Cut(..) | FaultKind::Partition(_)) && fault.kind.blocks(from, to)
        };
        match loss {
            Loss::Cut => self.on.iter().find(cuts),
            Loss::Chance => self.setting(from, to, |kind| matches!(kind, FaultKind::Loss(..))),
            Loss::ReceiverDown => self.find(&FaultKind::Down(to)),
            Loss::NoRoute | Loss::NobodyThere => self.find(&FaultKind::NoAddress(from, to)),
            Loss::ByHand => None,
        }
    }

    /// Returns the latest fault between two servers that has ended after a line, and the line of its end.
    pub fn repair(
        &self,
        one: NodeId,
        other: NodeId,
        after: StoryLineId,
    ) -> Option<(&InjectedFault, StoryLineId)> {
        self.ended_after(after)
            .find(|(fault, _)| fault.kind.blocks(one, other) || fault.kind.blocks(other, one))
    }

    /// Returns the time that a server's disk takes for a sync.
    pub(crate) fn sync_time(&self, id: NodeId) -> Span {
        match self.setting(id, id, |kind| matches!(kind, FaultKind::DiskLatency(..))) {
            Some(&InjectedFault {
                kind: FaultKind::DiskLatency(_, span),
                ..
            }) => span,
            _ => DiskSettings::default().latency,
        }
    }

    /// Returns the line of the latest fitting fault. Links and disks keep their order, so a fault that is
    /// over can still hold up later work.
    fn latest_origin(&self, fits: impl Fn(&FaultKind) -> bool) -> Option<StoryLineId> {
        let ended = self.ended.iter().map(|(fault, _)| fault);
        ended.chain(&self.on).rfind(|fault| fits(&fault.kind))?.origin
    }

    /// Returns the line of the fault behind a message that is known to be slow.
    pub(crate) fn origin_of_delay(&self, from: NodeId, to: NodeId) -> Option<StoryLineId> {
        let is_slow =
            |kind: &FaultKind| matches!(kind, FaultKind::Latency(_, span) if span.max() > SLOW_MESSAGE);
        match self.setting(from, to, |kind| matches!(kind, FaultKind::Latency(..))) {
            Some(fault) if is_slow(&fault.kind) => fault.origin,
            _ => self.latest_origin(|kind| {
                kind.sets(from, to) && (is_slow(kind) || matches!(kind, FaultKind::Stragglers(_, true)))
            }),
        }
    }

    /// Returns the line of the fault behind a sync that is known to be slow.
    pub(crate) fn origin_of_slow_disk(&self, id: NodeId) -> Option<StoryLineId> {
        self.latest_origin(|kind| {
            kind.sets(id, id) && matches!(kind, FaultKind::DiskLatency(_, span) if span.max() > SLOW_SYNC)
        })
    }

    /// Returns the line of the fault behind a timer that is known to be short.
    pub(crate) fn origin_of_short_timer(&self, id: NodeId) -> Option<StoryLineId> {
        self.origin_of(&FaultKind::ShortTimeouts).or_else(|| {
            self.latest_origin(|kind| [FaultKind::ShortTimeouts, FaultKind::FastClock(id)].contains(kind))
        })
    }

    /// Begins a fault, unless it is on.
    pub(crate) fn begin(&mut self, kind: FaultKind, origin: Option<StoryLineId>) {
        if let Some(line) = origin {
            self.end(line, |own| *own != kind && own.is_replaced_by(&kind));
        }
        if self.find(&kind).is_none() {
            self.on.push(InjectedFault { kind, origin });
        }
    }

    pub(crate) fn end(&mut self, line: StoryLineId, is_over: impl Fn(&FaultKind) -> bool) {
        for fault in self.on.extract_if(.., |fault| is_over(&fault.kind)) {
            self.ended.push_back((fault, line));
        }
        self.ended.drain(..self.ended.len().saturating_sub(ENDED_KEPT));
    }

    fn set(&mut self, kind: FaultKind, is_on: bool, line: StoryLineId) {
        if is_on {
            self.begin(kind, Some(line));
        } else {
            self.end(line, |own| *own == kind);
        }
    }

    /// A command sets all properties of its links. Those that it does not change keep their origins.
    fn set_links(&mut self, links: LinkEnds, settings: &LinkSettings, origin: Option<StoryLineId>) {
        // The network never loses a duplicate, so such a link is not dead.
        let most = LinkSettings::ALL_PPM - u32::from(settings.duplication_ppm > 0);
        self.begin(FaultKind::Loss(links, settings.loss_ppm.min(most)), origin);
        self.begin(FaultKind::Latency(links, settings.latency), origin);
        let has_stragglers = settings.reordering_ppm > 0 || settings.straggling_ppm > 0;
        self.begin(FaultKind::Stragglers(links, has_stragglers), origin);
    }

    fn set_cut(&mut self, links: &[(NodeId, NodeId)], is_cut: bool, line: StoryLineId) {
        for &(from, to) in links {
            self.set(FaultKind::Cut(from, to), is_cut, line);
        }
    }

    /// Applies the command of a line to a cluster with these servers.
    pub(crate) fn apply(&mut self, command: &Command, line: StoryLineId, servers: &[NodeId]) {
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
                from: None,
                to: None,
                ref settings,
            } => self.set_links(None, settings, Some(line)),
            Command::Link {
                from,
                to,
                ref settings,
            } => {
                for link in links_among(servers, from, to) {
                    self.set_links(Some(link), settings, Some(line));
                }
            }
            Command::LoseRoute { at, of } => self.set(FaultKind::NoAddress(at, of), true, line),
            Command::Readdress(id) => {
                for (from, to) in links_among(servers, None, Some(id)) {
                    self.set(FaultKind::NoAddress(from, to), true, line);
                }
            }

            Command::Disk { node, settings } => {
                self.set(FaultKind::DiskLatency(node, settings.latency), true, line);
            }
            Command::DiskFault { node, fault } => {
                self.set(FaultKind::BrokenDisk(node), fault != DiskFault::Mended, line);
            }
            Command::Drift { node, ppm } => self.set(FaultKind::FastClock(node), ppm > 0, line),
            Command::ElectionTimeout { min_ms, max_ms } => {
                self.set(FaultKind::EqualTimeouts, min_ms == max_ms, line);
                let is_short = Duration::from_millis(min_ms) < usual.election_timeout.min();
                self.set(FaultKind::ShortTimeouts, false, line);
                self.set(FaultKind::ShortTimeouts, is_short, line);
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

    pub(crate) fn stop(&mut self, id: NodeId, line: StoryLineId) {
        self.set(FaultKind::Frozen(id), false, line);
        self.set(FaultKind::Down(id), true, line);
    }
}
