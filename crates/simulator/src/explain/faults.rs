//! The faults of one moment, each with the line that began it.

pub(crate) mod needed;
pub(crate) mod reach;
pub(crate) mod side_effects;
pub(crate) mod timeouts;

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::NodeId;

use crate::explain::cause::StoryLineId;
use crate::playground::{
    ClusterView, Command, Condition, DiskFault, DiskSettings, LinkSettings, Loss, Settings, Span,
};

/// Maximum number of remembered faults that have ended.
const ENDED_KEPT: usize = 64;

/// A message is slow if it takes longer than this, which is twice the usual maximum.
pub(crate) const SLOW_MESSAGE: Duration = Duration::from_millis(30);

/// A sync is slow if it takes longer than this, which is twice the usual maximum.
pub(crate) const SLOW_SYNC: Duration = Duration::from_millis(6);

/// The longest usual time for a request and its answer, each after a sync.
pub(crate) const USUAL_ROUND_TRIP: Duration = SLOW_MESSAGE.saturating_add(SLOW_SYNC);

/// True if the maximum of `latency` is more than twice the usual maximum.
pub fn is_slower_than_usual(latency: Span, usual_latency: Span) -> bool {
    latency.max() > 2 * usual_latency.max()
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
type LinkSelector = Option<(NodeId, NodeId)>;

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

    /// These links lose this share of their messages, in parts per million. With 0, they are an
    /// exception from an earlier fault.
    Loss(LinkSelector, u32),
    /// The messages on these links take this time. The usual time is an exception, too.
    Latency(LinkSelector, Span),
    /// Some messages on these links are much slower than the others. With `false`, they are an
    /// exception.
    Stragglers(LinkSelector, bool),
    /// A sync takes this time, on one disk or on all.
    DiskLatency(Option<NodeId>, Span),
    /// The server's disk fails or fills.
    BrokenDisk(NodeId),
    /// The server's disk was wiped, or got other files. This never ends, because the harm can come much later.
    LostDisk(NodeId),
    /// The server's clock runs fast.
    FastClock(NodeId),
    /// The server's clock runs slow.
    SlowClock(NodeId),
    /// Election timeouts have this range, at one server or at all. The usual range is an exception.
    ElectionTimeouts(Option<NodeId>, Span),
    /// Heartbeats are rarer than usual.
    RareHeartbeats,
    /// The rule is off.
    RuleOff(Rule),
}

fn includes_link(links: LinkSelector, from: NodeId, to: NodeId) -> bool {
    links.is_none_or(|link| link == (from, to))
}

/// Returns the links between `servers` with this sender and this receiver. `None` means any server.
fn select_links(servers: &[NodeId], from: Option<NodeId>, to: Option<NodeId>) -> Vec<(NodeId, NodeId)> {
    let mut links = Vec::new();
    for &sender in servers {
        for &receiver in servers {
            let is_selected = from.is_none_or(|id| id == sender) && to.is_none_or(|id| id == receiver);
            if is_selected && sender != receiver {
                links.push((sender, receiver));
            }
        }
    }
    links
}

/// Returns the links whose sender lacks the current address of the receiver.
pub(super) fn list_missing_addresses(cluster: &ClusterView) -> Vec<(NodeId, NodeId)> {
    // A server without any route is observed or recorded, so its addresses are unknown.
    let senders = cluster
        .nodes
        .iter()
        .filter(|node| !node.routes.known().is_empty());

    let mut links = Vec::new();
    for sender in senders {
        for receiver in cluster.nodes.iter().filter(|node| node.id != sender.id) {
            if sender.routes.address_of(receiver.id) != Some(&receiver.routes.own().address) {
                links.push((sender.id, receiver.id));
            }
        }

        // A joining server is a learner at once, but starts only when its entry is committed.
        let learners = sender.log.configuration().learners.iter();
        let absent_learners = learners.filter(|id| cluster.node(**id).is_none());
        links.extend(absent_learners.flat_map(|id| [(sender.id, *id), (*id, sender.id)]));
    }
    links
}

impl FaultKind {
    /// True if this fault keeps every message of `from` from having an effect on `to`.
    ///
    /// Only a crash or a freeze blocks a server from itself.
    pub fn blocks_messages(&self, from: NodeId, to: NodeId) -> bool {
        match self {
            Self::Down(id) | Self::Frozen(id) => *id == from || *id == to,
            _ if from == to => false,
            Self::Partition(groups) => !groups
                .iter()
                .any(|group| group.contains(&from) && group.contains(&to)),
            Self::Cut(sender, receiver) | Self::NoAddress(sender, receiver) => {
                *sender == from && *receiver == to
            }
            Self::Loss(links, loss_ppm) => {
                *loss_ppm == LinkSettings::ALL_PPM && includes_link(*links, from, to)
            }
            _ => false,
        }
    }

    /// Names the fault, e.g. `a slow disk`, if it affects one of `servers` or their messages.
    ///
    /// Returns `None` for a rule, and for a setting that restores the usual value.
    pub fn name_if_affecting(&self, servers: &BTreeSet<NodeId>) -> Option<&'static str> {
        let has_server = |id: NodeId| servers.contains(&id);
        let has_link =
            |links: LinkSelector| links.is_none_or(|(from, to)| has_server(from) || has_server(to));

        let (name, is_affecting) = match *self {
            Self::Down(id) => ("a stopped server", has_server(id)),
            Self::Frozen(id) => ("a frozen server", has_server(id)),
            Self::Partition(_) => ("a partition", true),
            Self::Cut(from, to) => ("a cut link", has_link(Some((from, to)))),
            Self::NoAddress(from, to) => ("an unknown address", has_link(Some((from, to)))),
            Self::Loss(links, loss_ppm) => ("lost messages", loss_ppm > 0 && has_link(links)),
            Self::Latency(links, latency) => {
                ("slow messages", latency.max() > SLOW_MESSAGE && has_link(links))
            }
            Self::Stragglers(links, is_on) => ("slow messages", is_on && has_link(links)),
            Self::DiskLatency(disk, latency) => (
                "a slow disk",
                latency.max() > SLOW_SYNC && disk.is_none_or(has_server),
            ),
            Self::BrokenDisk(id) => ("a failing disk", has_server(id)),
            Self::LostDisk(id) => ("a lost disk", has_server(id)),
            Self::FastClock(id) | Self::SlowClock(id) => ("a drifting clock", has_server(id)),
            Self::ElectionTimeouts(server, range) if timeouts::is_short(range) => {
                ("short timeouts", server.is_none_or(has_server))
            }
            Self::ElectionTimeouts(server, range) => (
                "fixed timeouts",
                range.min() == range.max() && server.is_none_or(has_server),
            ),
            Self::RareHeartbeats => ("rare heartbeats", true),
            Self::RuleOff(_) => return None,
        };
        is_affecting.then_some(name)
    }

    /// True if `later` sets the same property on all the links or servers that this fault applies to.
    fn is_setting_overridden_by(&self, later: &Self) -> bool {
        match (self, later) {
            (Self::Loss(links, _), Self::Loss(later_links, _))
            | (Self::Latency(links, _), Self::Latency(later_links, _))
            | (Self::Stragglers(links, _), Self::Stragglers(later_links, _)) => {
                later_links.is_none() || later_links == links
            }
            (Self::DiskLatency(server, _), Self::DiskLatency(later_server, _))
            | (Self::ElectionTimeouts(server, _), Self::ElectionTimeouts(later_server, _)) => {
                later_server.is_none() || later_server == server
            }
            (Self::Partition(_), Self::Partition(_)) => true,
            _ => false,
        }
    }

    /// True if this fault is a setting of the link from `from` to `to`, or of the server `to`.
    fn is_setting_for(&self, from: NodeId, to: NodeId) -> bool {
        match *self {
            Self::Loss(links, _) | Self::Latency(links, _) | Self::Stragglers(links, _) => {
                includes_link(links, from, to)
            }
            Self::DiskLatency(server, _) | Self::ElectionTimeouts(server, _) => {
                server.is_none_or(|id| id == to)
            }
            _ => false,
        }
    }
}

/// The active faults, and the latest ones that have ended.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultHistory {
    /// Oldest first.
    active: Vec<InjectedFault>,
    /// Each fault with the line that ended it, in the order in which they ended.
    ended: VecDeque<(InjectedFault, StoryLineId)>,
}

impl FaultHistory {
    /// Returns the faults of a running cluster. None of them has a line as its origin.
    pub(crate) fn from_view(cluster: &ClusterView) -> Self {
        let mut faults = Self::default();
        faults.apply_initial_settings(&cluster.settings);
        for (&link, settings) in &cluster.links {
            faults.apply_link_settings(Some(link), settings, None);
        }

        let groups: Vec<Vec<NodeId>> = cluster
            .partition
            .iter()
            .map(|group| group.iter().copied().collect())
            .collect();
        if !groups.is_empty() {
            faults.begin_fault(FaultKind::Partition(groups), None);
        }
        for &(from, to) in &cluster.cut {
            // A link that crosses the partition needs no fault of its own.
            if !faults.is_cut(from, to) {
                faults.begin_fault(FaultKind::Cut(from, to), None);
            }
        }

        for (from, to) in list_missing_addresses(cluster) {
            faults.begin_fault(FaultKind::NoAddress(from, to), None);
        }

        for &id in &cluster.replaced_disks {
            faults.begin_fault(FaultKind::LostDisk(id), None);
        }
        for (&id, &range) in &cluster.election_timeouts {
            faults.begin_fault(FaultKind::ElectionTimeouts(Some(id), range), None);
        }

        for node in &cluster.nodes {
            match node.condition {
                Condition::Up => {}
                Condition::Frozen => faults.begin_fault(FaultKind::Frozen(node.id), None),
                Condition::Down => faults.begin_fault(FaultKind::Down(node.id), None),
            }
            match node.clock.drift_ppm {
                0 => {}
                1.. => faults.begin_fault(FaultKind::FastClock(node.id), None),
                ..0 => faults.begin_fault(FaultKind::SlowClock(node.id), None),
            }
        }
        faults
    }

    /// Begins a fault for each initial setting that differs from a healthy cluster.
    pub(crate) fn apply_initial_settings(&mut self, settings: &Settings) {
        let defaults = Settings::default();

        if settings.link != defaults.link {
            self.apply_link_settings(None, &settings.link, None);
        }
        if settings.disk != defaults.disk {
            self.begin_fault(FaultKind::DiskLatency(None, settings.disk.latency), None);
        }

        if settings.election_timeout != defaults.election_timeout {
            self.begin_fault(FaultKind::ElectionTimeouts(None, settings.election_timeout), None);
        }
        if settings.heartbeat > defaults.heartbeat {
            self.begin_fault(FaultKind::RareHeartbeats, None);
        }

        for rule in settings.rules.incomplete() {
            self.begin_fault(FaultKind::RuleOff(rule), None);
        }
    }

    /// Returns the active faults, oldest first.
    pub fn active_faults(&self) -> impl DoubleEndedIterator<Item = &InjectedFault> {
        self.active.iter()
    }

    /// Returns the faults that have ended after a line, each with the line of its end, latest
    /// first.
    pub fn faults_ended_after(
        &self,
        line: StoryLineId,
    ) -> impl Iterator<Item = (&InjectedFault, StoryLineId)> {
        let latest_first = self
            .ended
            .iter()
            .rev()
            .map(|(fault, end_line)| (fault, *end_line));
        latest_first.take_while(move |(_, end_line)| *end_line > line)
    }

    /// Returns the active fault of this kind.
    pub fn find_active(&self, kind: &FaultKind) -> Option<&InjectedFault> {
        self.active.iter().find(|fault| fault.kind == *kind)
    }

    /// Returns each server whose disk was lost, with the line of its latest loss, oldest first.
    pub fn list_lost_disks(&self) -> impl DoubleEndedIterator<Item = (NodeId, Option<StoryLineId>)> {
        self.active.iter().filter_map(|fault| match fault.kind {
            FaultKind::LostDisk(id) => Some((id, fault.origin)),
            _ => None,
        })
    }

    /// Returns the line that began this fault, if it is active.
    pub fn origin_of(&self, kind: &FaultKind) -> Option<StoryLineId> {
        self.find_active(kind)?.origin
    }

    /// Returns the fault of this kind, if it is active or has ended after `line`.
    pub(crate) fn find_active_since(&self, line: StoryLineId, kind: &FaultKind) -> Option<&InjectedFault> {
        if let Some(fault) = self.find_active(kind) {
            return Some(fault);
        }

        let mut ended_faults = self.faults_ended_after(line).map(|(fault, _)| fault);
        ended_faults.find(|fault| fault.kind == *kind)
    }

    /// Returns the setting of one kind that is in force for a link, or for the server `to`.
    ///
    /// A later setting overrides an earlier one.
    fn find_effective_setting(
        &self,
        from: NodeId,
        to: NodeId,
        is_kind: fn(&FaultKind) -> bool,
    ) -> Option<&InjectedFault> {
        self.active
            .iter()
            .rfind(|fault| is_kind(&fault.kind) && fault.kind.is_setting_for(from, to))
    }

    /// Returns the faults that stop all messages from one server to another, oldest first.
    pub fn blocking_faults(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = &InjectedFault> {
        // A loss rate for all links stays active when a later one overrides it for this link.
        let is_overridden = move |fault: &InjectedFault| {
            matches!(fault.kind, FaultKind::Loss(..))
                && self.find_fault_behind_loss(from, to, Loss::Chance) != Some(fault)
        };
        self.active
            .iter()
            .filter(move |fault| fault.kind.blocks_messages(from, to) && !is_overridden(fault))
    }

    /// True if a link is cut or crosses the partition, whether its servers run or not.
    pub fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        self.find_fault_behind_loss(from, to, Loss::Cut).is_some()
    }

    /// Returns the active fault that makes a link lose a message for the reason `loss`.
    pub(crate) fn find_fault_behind_loss(
        &self,
        from: NodeId,
        to: NodeId,
        loss: Loss,
    ) -> Option<&InjectedFault> {
        match loss {
            Loss::Cut => self.active.iter().find(|fault| {
                let is_cut_or_partition = matches!(fault.kind, FaultKind::Cut(..) | FaultKind::Partition(_));
                is_cut_or_partition && fault.kind.blocks_messages(from, to)
            }),
            Loss::Chance => self.find_effective_setting(from, to, |kind| matches!(kind, FaultKind::Loss(..))),
            Loss::ReceiverDown => self.find_active(&FaultKind::Down(to)),
            Loss::NoRoute | Loss::NobodyThere => self.find_active(&FaultKind::NoAddress(from, to)),
            Loss::ByHand => None,
        }
    }

    /// Finds the latest fault that blocked a direction between two servers, and has ended after the
    /// line `after`. Returns it with the line of its end.
    pub fn find_repaired_fault(
        &self,
        server: NodeId,
        peer: NodeId,
        after: StoryLineId,
    ) -> Option<(&InjectedFault, StoryLineId)> {
        self.faults_ended_after(after).find(|(fault, _)| {
            fault.kind.blocks_messages(server, peer) || fault.kind.blocks_messages(peer, server)
        })
    }

    /// Returns the range of time that a server's disk takes for a sync.
    pub(crate) fn disk_latency(&self, id: NodeId) -> Span {
        let setting = self.find_effective_setting(id, id, |kind| matches!(kind, FaultKind::DiskLatency(..)));
        match setting.map(|fault| &fault.kind) {
            Some(FaultKind::DiskLatency(_, latency)) => *latency,
            _ => DiskSettings::default().latency,
        }
    }

    /// Returns the line that began the latest matching fault. Active faults come before ended ones.
    ///
    /// Links and disks work in order, so a fault that has ended can still hold up later work.
    fn find_latest_origin(&self, is_match: impl Fn(&FaultKind) -> bool) -> Option<StoryLineId> {
        let ended_faults = self.ended.iter().map(|(fault, _)| fault);
        let latest_match = ended_faults
            .chain(&self.active)
            .rfind(|fault| is_match(&fault.kind))?;
        latest_match.origin
    }

    /// Returns the line of the fault behind a message that is known to be slow.
    pub(crate) fn origin_of_slow_message(&self, from: NodeId, to: NodeId) -> Option<StoryLineId> {
        let is_high_latency =
            |kind: &FaultKind| matches!(kind, FaultKind::Latency(_, latency) if latency.max() > SLOW_MESSAGE);

        let current_latency =
            self.find_effective_setting(from, to, |kind| matches!(kind, FaultKind::Latency(..)));
        if let Some(fault) = current_latency
            && is_high_latency(&fault.kind)
        {
            return fault.origin;
        }

        // The link's latency is normal, so blame stragglers or an earlier latency.
        self.find_latest_origin(|kind| {
            let slows_messages = is_high_latency(kind) || matches!(kind, FaultKind::Stragglers(_, true));
            kind.is_setting_for(from, to) && slows_messages
        })
    }

    /// Returns the line of the fault behind a sync that is known to be slow.
    pub fn origin_of_slow_disk(&self, id: NodeId) -> Option<StoryLineId> {
        self.find_latest_origin(|kind| {
            let slows_syncs = matches!(kind, FaultKind::DiskLatency(_, latency) if latency.max() > SLOW_SYNC);
            kind.is_setting_for(id, id) && slows_syncs
        })
    }

    /// Begins a fault, unless it is active already. If it has a line, it ends the faults it
    /// replaces.
    pub(crate) fn begin_fault(&mut self, kind: FaultKind, origin: Option<StoryLineId>) {
        if let Some(line) = origin {
            self.end_faults(line, |earlier| {
                *earlier != kind && earlier.is_setting_overridden_by(&kind)
            });
        }
        if self.find_active(&kind).is_none() {
            self.active.push(InjectedFault { kind, origin });
        }
    }

    /// Ends all active faults that satisfy `should_end`, at this line.
    pub(crate) fn end_faults(&mut self, line: StoryLineId, should_end: impl Fn(&FaultKind) -> bool) {
        for fault in self.active.extract_if(.., |fault| should_end(&fault.kind)) {
            self.ended.push_back((fault, line));
        }

        let excess = self.ended.len().saturating_sub(ENDED_KEPT);
        self.ended.drain(..excess);
    }

    fn set_fault_active(&mut self, kind: FaultKind, is_active: bool, line: StoryLineId) {
        if is_active {
            self.begin_fault(kind, Some(line));
        } else {
            self.end_faults(line, |active| *active == kind);
        }
    }

    /// Sets the loss, latency and stragglers of links. An unchanged property keeps its origin.
    fn apply_link_settings(
        &mut self,
        links: LinkSelector,
        settings: &LinkSettings,
        origin: Option<StoryLineId>,
    ) {
        // The network never loses a duplicate, so a link that duplicates messages is never dead.
        let max_loss_ppm = if settings.duplication_ppm > 0 {
            LinkSettings::ALL_PPM - 1
        } else {
            LinkSettings::ALL_PPM
        };
        let loss_ppm = settings.loss_ppm.min(max_loss_ppm);
        let has_stragglers = settings.reordering_ppm > 0 || settings.straggling_ppm > 0;

        self.begin_fault(FaultKind::Loss(links, loss_ppm), origin);
        self.begin_fault(FaultKind::Latency(links, settings.latency), origin);
        self.begin_fault(FaultKind::Stragglers(links, has_stragglers), origin);
    }

    fn set_links_cut(&mut self, links: &[(NodeId, NodeId)], is_cut: bool, line: StoryLineId) {
        for &(from, to) in links {
            self.set_fault_active(FaultKind::Cut(from, to), is_cut, line);
        }
    }

    /// Begins and ends faults as the command of a line does, in a cluster with these servers.
    pub(crate) fn apply_command(&mut self, command: &Command, line: StoryLineId, servers: &[NodeId]) {
        use FaultKind::{Cut, Partition};

        let defaults = Settings::default();
        match *command {
            Command::Crash(id) | Command::CutPower(id) | Command::Tear(id) => self.mark_server_down(id, line),
            Command::Restart(id) => self.set_fault_active(FaultKind::Down(id), false, line),
            Command::Freeze(id) => self.set_fault_active(FaultKind::Frozen(id), true, line),
            Command::Thaw(id) => self.set_fault_active(FaultKind::Frozen(id), false, line),

            Command::Partition(ref groups) => self.set_fault_active(Partition(groups.clone()), true, line),
            Command::Cut { from, to } => self.set_links_cut(&[(from, to), (to, from)], true, line),
            Command::Mend { from, to } => self.set_links_cut(&[(from, to), (to, from)], false, line),
            Command::CutOneWay { from, to } => self.set_links_cut(&[(from, to)], true, line),
            Command::MendOneWay { from, to } => self.set_links_cut(&[(from, to)], false, line),
            Command::Heal => self.end_faults(line, |kind| matches!(kind, Cut(..) | Partition(_))),
            Command::CutOnly(ref links) => {
                self.end_faults(line, |kind| match *kind {
                    Cut(from, to) => !links.contains(&(from, to)),
                    Partition(_) => true,
                    _ => false,
                });
                self.set_links_cut(links, true, line);
            }
            Command::Link {
                from: None,
                to: None,
                ref settings,
            } => self.apply_link_settings(None, settings, Some(line)),
            Command::Link {
                from,
                to,
                ref settings,
            } => {
                for link in select_links(servers, from, to) {
                    self.apply_link_settings(Some(link), settings, Some(line));
                }
            }
            Command::LoseRoute { at: from, of: to } => {
                self.set_fault_active(FaultKind::NoAddress(from, to), true, line);
            }
            Command::Readdress(id) => {
                for (from, to) in select_links(servers, None, Some(id)) {
                    self.set_fault_active(FaultKind::NoAddress(from, to), true, line);
                }
            }

            Command::Disk { node, settings } => {
                self.set_fault_active(FaultKind::DiskLatency(node, settings.latency), true, line);
            }
            Command::DiskFault { node, fault } => {
                self.set_fault_active(FaultKind::BrokenDisk(node), fault != DiskFault::Mended, line);
            }
            Command::ReplaceDisk { node, .. } => {
                self.set_fault_active(FaultKind::BrokenDisk(node), false, line);
                self.replace_fault(FaultKind::LostDisk(node), true, line);
            }

            Command::Drift { node, ppm } => {
                self.set_fault_active(FaultKind::FastClock(node), ppm > 0, line);
                self.set_fault_active(FaultKind::SlowClock(node), ppm < 0, line);
            }
            Command::ElectionTimeout { min_ms, max_ms } => {
                self.set_election_timeouts(None, min_ms, max_ms, line);
            }
            Command::ServerTimeout { node, min_ms, max_ms } => {
                self.set_election_timeouts(Some(node), min_ms, max_ms, line);
            }
            Command::Heartbeat { every_ms } => {
                let is_rare = Duration::from_millis(every_ms) > defaults.heartbeat;
                self.replace_fault(FaultKind::RareHeartbeats, is_rare, line);
            }

            Command::Break(rule) => self.set_fault_active(FaultKind::RuleOff(rule), true, line),
            Command::Keep(rule) => self.set_fault_active(FaultKind::RuleOff(rule), false, line),
            _ => {}
        }
    }

    /// Ends a fault. If it stays active, begins it again, so that `line` becomes its origin.
    fn replace_fault(&mut self, kind: FaultKind, stays_active: bool, line: StoryLineId) {
        self.end_faults(line, |active| *active == kind);
        if stays_active {
            self.begin_fault(kind, Some(line));
        }
    }

    /// Records that a server has stopped, which also ends a freeze.
    pub(crate) fn mark_server_down(&mut self, id: NodeId, line: StoryLineId) {
        self.set_fault_active(FaultKind::Frozen(id), false, line);
        self.set_fault_active(FaultKind::Down(id), true, line);
    }
}
