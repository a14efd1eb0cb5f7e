//! The narrator's memory: values from earlier records that later lines need.

pub(crate) mod applied;
mod node;
pub(crate) mod traffic;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::quorum::Threshold;
use raft_consensus::types::{
    AppendEntriesResponse, Configuration, Entries, Entry, Envelope, LogIndex, LogPosition, Message,
    MessageKind, NodeId, Payload, ProposalId, SessionCommand, Term, VirtualTime,
};
use raft_consensus::{Event, IgnoredInput, RoleName, Rule, RuleSet};
use raft_server::node::{ClientAnswer, RouteEvent};

use self::applied::AppliedEntries;
pub(super) use self::node::{NarratorNodeMemory, RoleDetails};
use self::traffic::{DeliveryIncident, DeliveryProblemMemory};
use super::cause::StoryLineId;
use super::election::ElectionTracker;
use super::faults::{FaultHistory, FaultKind};
use super::line_facts::{LifelineRole, LifelineServerState};
use crate::playground::{ClusterView, Command, Loss, NodeView, Record, Settings, Stop, TraceEvent};

/// Maximum number of remembered proposals.
const PROPOSALS_KEPT: usize = 1024;

/// Maximum number of remembered changes of the members.
const CHANGES_KEPT: usize = 256;

/// The rules without which a follower can lose entries that it has acknowledged.
pub(super) const DATA_LOSS_RULES: [Rule; 3] = [
    Rule::TruncateOnlyOnConflict,
    Rule::PersistEntriesBeforeAcknowledging,
    Rule::RefuseOldTerms,
];

/// Everything that the narrator remembers.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct NarratorMemory {
    nodes: BTreeMap<NodeId, NarratorNodeMemory>,
    /// The state of servers that have not occurred in any record.
    default_node: NarratorNodeMemory,
    /// Lines share the fault history until it changes.
    pub(super) faults: Arc<FaultHistory>,
    pub(super) traffic: Arc<DeliveryProblemMemory>,
    pub(super) elections: ElectionTracker,
    pub(super) applied: AppliedEntries,
    /// The links for which the story already says that they deliver nothing.
    reported_dead_links: BTreeSet<(NodeId, NodeId)>,
    pub(super) are_disks_unknown: bool,
    /// True if the records come from real servers.
    pub(super) is_observed: bool,
    /// True while the user chooses each event.
    pub(super) is_manual: bool,
    /// The interval between heartbeats. `None` means the default.
    pub(super) heartbeat: Option<Duration>,
    /// The drift of each clock, in parts per million.
    pub(super) clock_drifts: BTreeMap<NodeId, i32>,
    gossip: bool,
    auto_promote: bool,
    rules: RuleSet,
    /// Proposals that no server has accepted or refused yet, with the server that they were sent
    /// to.
    pending_proposals: VecDeque<(Option<NodeId>, Payload)>,
    /// The latest proposals that servers have forwarded. If such a server wins an election, it
    /// appends them itself.
    forwarded_proposals: BTreeMap<(ProposalId, NodeId), Payload>,
    /// The last proposal of the user, which `retry` repeats.
    last_proposed: Option<Payload>,
    /// The configuration before each of the latest changes of the members.
    replaced_configurations: BTreeMap<LogPosition, Arc<Configuration>>,
}

impl NarratorMemory {
    /// Creates a memory with the state of a running cluster.
    pub(super) fn from_cluster(cluster: &ClusterView) -> Self {
        let nodes = cluster
            .nodes
            .iter()
            .map(|view| (view.id, NarratorNodeMemory::from_view(view)));
        Self {
            nodes: nodes.collect(),
            faults: Arc::new(FaultHistory::from_view(cluster)),
            elections: ElectionTracker::from_view(cluster),
            is_observed: cluster.is_observed,
            is_manual: cluster.settings.manual,
            heartbeat: Some(cluster.settings.heartbeat),
            clock_drifts: cluster
                .nodes
                .iter()
                .map(|node| (node.id, node.clock.drift_ppm))
                .collect(),
            gossip: cluster.settings.gossip,
            auto_promote: cluster.settings.auto_promote,
            rules: cluster.settings.rules,
            replaced_configurations: cluster
                .nodes
                .iter()
                .flat_map(list_replaced_configurations)
                .collect(),
            ..Self::default()
        }
    }

    /// Begins the faults that a run starts with: those in its settings, and those that no
    /// `ClusterView` shows.
    pub(super) fn add_initial_faults(
        &mut self,
        settings: &Settings,
        hidden_faults: impl Iterator<Item = FaultKind>,
    ) {
        self.heartbeat = Some(settings.heartbeat);

        let faults = Arc::make_mut(&mut self.faults);
        faults.apply_initial_settings(settings);
        for kind in hidden_faults {
            faults.begin_fault(kind, None);
        }
    }

    /// Returns the only rule that is off among those that keep a follower's acknowledged entries.
    pub(crate) fn find_rule_behind_data_loss(&self) -> Option<Rule> {
        let mut disabled_rules = DATA_LOSS_RULES.into_iter().filter(|rule| !self.keeps_rule(*rule));
        let rule = disabled_rules.next()?;
        disabled_rules.next().is_none().then_some(rule)
    }

    /// Remembers the term and the new entries of an observed server, which no record contains.
    pub(super) fn remember_term_and_entries(&mut self, id: NodeId, term: Term, entries: &Entries) {
        self.is_observed = true;

        let node = self.node_mut(id);
        node.term = term;
        for (index, entry) in entries.iter() {
            node.remember_entry(index, entry.clone());
        }
    }

    /// Returns what is known about a server.
    pub(super) fn node(&self, id: NodeId) -> &NarratorNodeMemory {
        self.nodes.get(&id).unwrap_or(&self.default_node)
    }

    /// Returns an entry of a server's log, or `None` if it is unknown.
    pub(super) fn entry(&self, id: NodeId, index: LogIndex) -> Option<&Entry> {
        self.nodes.get(&id)?.entries.get(&index)
    }

    /// True if a server's log has an entry, or if the narrator has forgotten that part of the log.
    pub(super) fn may_log_have(&self, id: NodeId, position: LogPosition) -> bool {
        match self.entry(id, position.index) {
            Some(entry) => entry.term == position.term,
            None => position.index <= self.node(id).last_index().max(self.node(id).commit),
        }
    }

    /// True if any server [may have](Self::may_log_have) an entry, whether it runs or not.
    pub(super) fn may_any_log_have(&self, position: LogPosition) -> bool {
        self.nodes.keys().any(|id| self.may_log_have(*id, position))
    }

    /// Returns the last index of the longest log.
    pub(super) fn highest_log_index(&self) -> LogIndex {
        let last_indices = self.nodes.values().map(NarratorNodeMemory::last_index);
        last_indices.max().unwrap_or_default()
    }

    /// Returns the known entries of a server's log from `first` through `last`.
    pub(super) fn entries_in_range(
        &self,
        id: NodeId,
        first: LogIndex,
        last: LogIndex,
    ) -> impl Iterator<Item = (LogIndex, &Entry)> {
        let entries_from_first = self.node(id).entries.range(first..);
        entries_from_first
            .map(|(index, entry)| (*index, entry))
            .take_while(move |(index, _)| *index <= last)
    }

    /// Returns the term and the role of each known server, as its lifeline in the Story shows them.
    pub(super) fn lifeline_states(&self) -> impl Iterator<Item = LifelineServerState> {
        self.nodes.iter().map(|(&id, node)| LifelineServerState {
            id,
            term: node.term,
            is_frozen: node.is_frozen && !node.is_down,
            role: match node.role {
                _ if node.is_down => LifelineRole::Down,
                RoleDetails::Follower => LifelineRole::Follower,
                RoleDetails::PreCandidate | RoleDetails::Candidate { .. } => LifelineRole::Candidate,
                RoleDetails::Leader { .. } => LifelineRole::Leader,
            },
        })
    }

    /// Returns the client request in an entry. Returns `None` if the entry is unknown or not from a
    /// client.
    pub(super) fn client_request_at(&self, id: NodeId, index: LogIndex) -> Option<&Payload> {
        let payload = &self.entry(id, index)?.payload;
        match payload {
            Payload::Noop | Payload::Configuration(_) | Payload::ClusterTime(_) => None,
            Payload::Command(_)
            | Payload::OpenSession { .. }
            | Payload::CloseSession(_)
            | Payload::SessionCommand(_) => Some(payload),
        }
    }

    /// Returns the configuration that the change of the members at this position has replaced.
    pub(super) fn configuration_before_change(&self, change: LogPosition) -> Option<&Configuration> {
        self.replaced_configurations.get(&change).map(Arc::as_ref)
    }

    /// Returns true if the entry is a time stamp.
    pub(super) fn is_time_stamp_entry(&self, id: NodeId, index: LogIndex) -> bool {
        let entry = self.entry(id, index);
        entry.is_some_and(|entry| matches!(entry.payload, Payload::ClusterTime(_)))
    }

    /// Returns true if the server has just received a time stamp at this index.
    pub(super) fn has_just_received_time_stamp(&self, id: NodeId, index: LogIndex) -> bool {
        let Some((_, request)) = self.node(id).received_append_entries() else {
            return false;
        };
        let entry = request.entries.entry(index);
        entry.is_some_and(|entry| matches!(entry.payload, Payload::ClusterTime(_)))
    }

    /// Returns the last proposal of a client.
    pub(super) fn last_proposed(&self) -> Option<&Payload> {
        self.last_proposed.as_ref()
    }

    /// Returns the proposal that the server will accept or refuse next.
    pub(super) fn next_pending_proposal(&self, id: NodeId) -> Option<&Payload> {
        let position = self.find_pending_proposal_position(id)?;
        let (_, payload) = &self.pending_proposals[position];
        Some(payload)
    }

    /// Returns the leader with the highest term, among the servers that are not down.
    pub(super) fn find_highest_term_leader(&self) -> Option<NodeId> {
        self.nodes
            .iter()
            .filter(|(_, node)| !node.is_down && node.role_name() == RoleName::Leader)
            .max_by_key(|(_, node)| node.term)
            .map(|(id, _)| *id)
    }

    /// Returns the servers among `nodes` that a cut link or a partition separates from `from`.
    pub(super) fn filter_cut_off_servers(&self, from: NodeId, nodes: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        let is_cut = |to: &NodeId| self.faults.is_cut(from, *to);
        nodes.iter().copied().filter(is_cut).collect()
    }

    /// Returns the servers among `nodes` that are down.
    pub(super) fn filter_down_servers(&self, nodes: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        let is_down = |id: &NodeId| self.nodes.get(id).is_some_and(|node| node.is_down);
        nodes.iter().copied().filter(is_down).collect()
    }

    /// True if the newest leader no longer counts a server among the members.
    ///
    /// A leader that lacks the entry with which the server has joined has never counted it.
    pub(super) fn is_removed(&self, id: NodeId) -> bool {
        let Some(win) = self.elections.newest_win() else {
            return false;
        };
        let leader = self.node(win.candidate);
        leader
            .members
            .as_ref()
            .is_some_and(|members| !members.is_member(id) && id <= members.last_id)
    }

    /// Returns the number of voters in the newest leader's configuration, or else that of all servers.
    pub(super) fn count_voters(&self) -> usize {
        let leader = self.find_highest_term_leader().map(|id| self.node(id));
        let members = leader.and_then(|leader| leader.members.as_ref());
        members.map_or(self.nodes.len(), |members| members.voters.len())
    }

    /// Returns the configuration of a candidate, given the other voters that it asks for votes.
    pub(super) fn infer_candidate_configuration(
        &self,
        candidate: NodeId,
        asked_voters: &BTreeSet<NodeId>,
    ) -> Configuration {
        // A power failure can have undone the last known change. So use the known configuration
        // only if it has exactly the voters that the candidate asks.
        if let Some(members) = self.node(candidate).members.as_deref()
            && members.voters_beside(candidate).eq(asked_voters.iter().copied())
        {
            return members.clone();
        }
        Configuration::of_voters(asked_voters.iter().copied().chain([candidate]))
    }

    /// True for a message between a leader and a follower that its receiver will accept as a sign
    /// of life.
    pub(super) fn is_sign_of_life(&self, envelope: &Envelope) -> bool {
        let receiver = self.node(envelope.to);

        let is_follower_answer = matches!(
            envelope.message,
            Message::AppendEntriesResponse(_) | Message::InstallSnapshotResponse(_)
        );
        if is_follower_answer {
            return envelope.term == receiver.term;
        }

        if !is_sent_by_leader(envelope) {
            return false;
        }
        if envelope.term > receiver.term {
            return self.keeps_rule(Rule::StepDownOnHigherTerm);
        }
        envelope.term == receiver.term && receiver.role_name() != RoleName::Leader
    }

    /// Returns whether learners become voters automatically when they have caught up.
    pub(super) fn is_auto_promote_on(&self) -> bool {
        self.auto_promote
    }

    /// Returns what restoring a rule changes: the rule itself, or the one part of it that is off.
    pub(super) fn find_broken_part_of_rule(&self, rule: Rule) -> Rule {
        let broken_part = self.rules.broken().find(|broken| broken.whole() == rule);
        broken_part.unwrap_or(rule)
    }

    /// Returns true if the rule is on. A part of it can still be off.
    pub(super) fn keeps_rule(&self, rule: Rule) -> bool {
        self.rules.keeps(rule)
    }

    /// Returns the rules that are on.
    pub(super) const fn rules(&self) -> RuleSet {
        self.rules
    }

    /// Returns how many voters are enough under these rules.
    pub(super) const fn threshold(&self) -> Threshold {
        Threshold::from_rules(self.rules)
    }

    /// True if a server's disk was ever wiped, or got other files.
    pub(super) fn has_lost_disk(&self, id: NodeId) -> bool {
        self.faults.find_active(&FaultKind::LostDisk(id)).is_some()
    }

    /// True if any server's disk was ever wiped, or got other files.
    pub(super) fn is_any_disk_lost(&self) -> bool {
        self.faults.list_lost_disks().next().is_some()
    }

    /// Returns true if all acknowledged entries are on disk. False if one of the rules that ensure
    /// this is broken.
    pub(super) fn copies_are_durable(&self) -> bool {
        self.keeps_rule(Rule::PersistEntriesBeforeAcknowledging)
            && self.keeps_rule(Rule::LeaderCountsFlushedOnly)
    }

    /// Returns true if no server can vote twice in a term. False if one of the rules that ensure
    /// this is broken, even in part.
    pub(super) fn prevents_second_votes(&self) -> bool {
        let mut broken_rules = self.rules.incomplete();
        !broken_rules.any(|rule| matches!(rule, Rule::OneVotePerTerm | Rule::PersistVoteBeforeAnswering))
    }

    pub(super) fn is_gossip_on(&self) -> bool {
        self.gossip
    }

    /// Returns true if the story already says that this link delivers nothing.
    pub(super) fn is_dead_link_reported(&self, from: NodeId, to: NodeId) -> bool {
        self.reported_dead_links.contains(&(from, to))
    }

    /// Returns true for a heartbeat, and for a response that tells the leader nothing new.
    pub(super) fn is_routine_message(&self, envelope: &Envelope) -> bool {
        match &envelope.message {
            Message::InstallSnapshot(request) => request.data.is_empty(),
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
                let leader = self.node(envelope.to);
                let known_holders = leader.find_acknowledged_holders(envelope.to, *through);
                known_holders.contains(&envelope.from)
            }
            message => message.is_periodic(),
        }
    }

    /// Updates the memory. Must be called after the record was converted into a line.
    pub(super) fn update_from_record(&mut self, record: &Record) {
        self.update_faults(record);
        self.update_elections_and_traffic(record);

        match &record.what {
            TraceEvent::WriteBegun { node, due, .. } => self.node_mut(*node).on_write_begun(*due, record.at),
            TraceEvent::Commanded(Command::TieTimers(servers)) => self.on_timers_tied(servers, record.at),
            TraceEvent::Commanded(command) => self.on_command(command),
            TraceEvent::ClientAsked(command) => {
                // `retry` repeats the user's latest command, not one of the workload.
                let last_proposed = self.last_proposed.take();
                self.on_command(command);
                self.last_proposed = last_proposed;
            }
            TraceEvent::Started {
                node,
                term,
                last,
                snapshot,
                ..
            } => self.on_server_started(*node, *term, *last, *snapshot, record.at),
            TraceEvent::Stopped { node, how } => self.on_server_stopped(*node, how),
            TraceEvent::Node { node, event } => self.on_raft_event(*node, event),
            TraceEvent::TimerFired { node, timer, after } => {
                self.node_mut(*node).on_timer_fired(*timer, *after, record.at);
            }
            TraceEvent::Sent { envelope, .. } => self.on_message_sent(envelope),
            TraceEvent::Delivered { envelope, .. } => self.on_message_delivered(envelope, record.at),
            TraceEvent::Lost { envelope, reason, .. } => self.remember_reported_dead_link(envelope, *reason),
            TraceEvent::Routes { node, event } => self.on_route_event(*node, event),
            TraceEvent::Applied {
                position,
                payload,
                execution,
                ..
            } => self.applied.record_applied(*position, payload, execution),
            TraceEvent::Answered {
                node,
                answer,
                verdict,
                ..
            } => {
                self.applied.record_verdict(*verdict);
                if let ClientAnswer::Done { index, .. } = *answer
                    && let Some(entry) = self.entry(*node, index)
                {
                    self.applied
                        .record_confirmation(LogPosition::new(index, entry.term));
                }
            }
            _ => {}
        }
    }

    /// Begins and ends the faults that a record shows.
    fn update_faults(&mut self, record: &Record) {
        let line = StoryLineId(record.ordinal);
        match &record.what {
            TraceEvent::Commanded(command) => {
                // If only a part of the rule was off, this command becomes the origin of the fault.
                if let Command::Break(rule) = *command
                    && self.keeps_rule(rule)
                {
                    self.end_fault_if_active(&FaultKind::RuleOff(rule), line);
                }
                let servers: Vec<NodeId> = self.nodes.keys().copied().collect();
                Arc::make_mut(&mut self.faults).apply_command(command, line, &servers);
            }

            // The log of another implementation has no commands, only stops and starts.
            TraceEvent::Stopped { node, .. } => Arc::make_mut(&mut self.faults).mark_server_down(*node, line),
            TraceEvent::Started { node, .. } => self.end_fault_if_active(&FaultKind::Down(*node), line),

            // A message that is on its way shows that its sender has the receiver's address.
            TraceEvent::Sent {
                envelope,
                due: Some(_),
                ..
            } => self.end_fault_if_active(&FaultKind::NoAddress(envelope.from, envelope.to), line),
            TraceEvent::Routes {
                node,
                event: RouteEvent::Learned { news, .. },
            } => self.end_fault_if_active(&FaultKind::NoAddress(*node, news.node), line),
            TraceEvent::Lost {
                envelope,
                reason: Loss::NoRoute | Loss::NobodyThere,
                ..
            } => {
                let kind = FaultKind::NoAddress(envelope.from, envelope.to);
                if self.faults.find_active(&kind).is_none() {
                    Arc::make_mut(&mut self.faults).begin_fault(kind, None);
                }
            }
            _ => {}
        }
    }

    fn end_fault_if_active(&mut self, kind: &FaultKind, line: StoryLineId) {
        // Most records end no fault, and must not make `Arc::make_mut` copy the shared history.
        if self.faults.find_active(kind).is_some() {
            Arc::make_mut(&mut self.faults).end_faults(line, |active| active == kind);
        }
    }

    /// Records what happens to vote requests, entries, forwarded requests and their answers.
    fn update_elections_and_traffic(&mut self, record: &Record) {
        // Move the tracker out, so that it can read the rest of the memory while it changes.
        let mut elections = std::mem::take(&mut self.elections);
        elections.track_record(record, self);

        if let Some((envelope, incident)) = DeliveryIncident::from_record(record, &self.faults) {
            elections.track_delivery_incident(envelope, incident, self);

            let (leader, follower) = if is_sent_by_leader(envelope) {
                (envelope.from, envelope.to)
            } else {
                (envelope.to, envelope.from)
            };
            let match_index = self.node(leader).match_index(follower);
            Arc::make_mut(&mut self.traffic).record_incident(envelope, incident, match_index);
        }
        self.elections = elections;

        if let TraceEvent::Delivered { envelope, .. } = &record.what {
            let proposal = match &envelope.message {
                Message::Forward(request) => request.id,
                Message::ForwardResponse(answer) => answer.id,
                _ => return,
            };
            Arc::make_mut(&mut self.traffic).record_forward_outcome(proposal, None);
        }
    }

    fn node_mut(&mut self, id: NodeId) -> &mut NarratorNodeMemory {
        self.nodes.entry(id).or_default()
    }

    /// Returns the position of the first pending proposal that is for this server, or for any
    /// server.
    fn find_pending_proposal_position(&self, id: NodeId) -> Option<usize> {
        self.pending_proposals
            .iter()
            .position(|(receiver, _)| receiver.is_none_or(|receiver| receiver == id))
    }

    /// Queues a client's new proposal, and remembers it for a later `retry` command.
    fn queue_retryable_proposal(&mut self, receiver: Option<NodeId>, payload: Payload) {
        self.last_proposed = Some(payload.clone());
        self.queue_proposal(receiver, payload);
    }

    /// Queues a request until a server accepts or refuses it. The receiver defaults to the leader.
    fn queue_proposal(&mut self, receiver: Option<NodeId>, payload: Payload) {
        let receiver = receiver.or_else(|| self.find_highest_term_leader());
        self.pending_proposals.push_back((receiver, payload));
        if self.pending_proposals.len() > PROPOSALS_KEPT {
            self.pending_proposals.pop_front();
        }
    }

    /// Remembers the client request, server state or setting that a command brings.
    fn on_command(&mut self, command: &Command) {
        match command {
            Command::Propose { to, command } => {
                let command = Bytes::copy_from_slice(command.as_bytes());
                self.queue_retryable_proposal(*to, Payload::Command(command));
            }
            Command::OpenSession { to, timeout_ms } => {
                let timeout = Duration::from_millis(*timeout_ms);
                self.queue_proposal(*to, Payload::OpenSession { timeout });
            }
            Command::CloseSession { to, session } => {
                self.queue_proposal(*to, Payload::CloseSession(*session));
            }
            Command::ProposeIn {
                to,
                session,
                serial,
                command,
            } => {
                let serial = serial.unwrap_or_default();
                let session_command = SessionCommand {
                    session: *session,
                    serial,
                    acknowledged: serial,
                    command: Bytes::copy_from_slice(command.as_bytes()),
                };
                self.queue_retryable_proposal(*to, Payload::SessionCommand(session_command));
            }
            Command::Retry { to } => {
                if let Some(payload) = self.last_proposed.clone() {
                    self.queue_proposal(*to, payload);
                }
            }

            // Don't wait for the `Stopped` record: the answers to the server's clients come first.
            Command::Crash(node) | Command::CutPower(node) | Command::Tear(node) => {
                self.node_mut(*node).is_down = true;
            }
            Command::ReplaceDisk { node, files } => self.node_mut(*node).on_disk_replaced(files.is_empty()),
            Command::Freeze(node) => self.node_mut(*node).is_frozen = true,
            Command::Thaw(node) => self.node_mut(*node).is_frozen = false,
            Command::FireTimer(node) => self.node_mut(*node).is_timer_forced = true,

            // After a command has changed a link, the story reports the next loss on it again.
            Command::Partition(_) | Command::CutOnly(_) | Command::Heal => self.reported_dead_links.clear(),
            Command::Mend { from, to } => {
                self.reported_dead_links.remove(&(*from, *to));
                self.reported_dead_links.remove(&(*to, *from));
            }
            Command::LoseRoute { at: from, of: to } | Command::MendOneWay { from, to } => {
                self.reported_dead_links.remove(&(*from, *to));
            }
            Command::Readdress(node) => self.reported_dead_links.retain(|(_, to)| to != node),

            Command::Manual(switch) => self.is_manual = switch.is_on(),
            Command::Heartbeat { every_ms } => self.heartbeat = Some(Duration::from_millis(*every_ms)),
            Command::Drift { node, ppm } => {
                self.clock_drifts.insert(*node, *ppm);
            }
            Command::Gossip(switch) => self.gossip = switch.is_on(),
            Command::AutoPromote(switch) => self.auto_promote = switch.is_on(),
            Command::Break(rule) => self.rules = self.rules.without(*rule),
            Command::Keep(rule) => self.rules = self.rules.with(*rule),
            _ => {}
        }
    }

    /// Records that a command makes election timers expire together. An empty list means all
    /// servers.
    fn on_timers_tied(&mut self, servers: &[NodeId], now: VirtualTime) {
        for (id, node) in &mut self.nodes {
            if servers.is_empty() || servers.contains(id) {
                node.timer_tied_at = Some(now);
            }
        }
    }

    /// Resets the memory of a server to the state that it has recovered from its disk.
    fn on_server_started(
        &mut self,
        id: NodeId,
        term: Term,
        last_entry: LogPosition,
        snapshot_index: LogIndex,
        now: VirtualTime,
    ) {
        if self.has_lost_disk(id) {
            self.node_mut(id).entries = self.find_log_with_entry(last_entry);
        }
        let last_index = last_entry.index;
        let node = self.node_mut(id);

        // Forget the entries after the end of the recovered log.
        let mut entries = std::mem::take(&mut node.entries);
        entries.split_off(&last_index.next());

        *node = NarratorNodeMemory {
            term,
            durable: last_index,
            commit: snapshot_index,
            is_non_voter: node.is_non_voter,
            members: node.members.take(),
            restarted_at: node.is_down.then_some(now),
            entries,
            ..NarratorNodeMemory::default()
        };
        self.reported_dead_links.retain(|(_, to)| *to != id);
    }

    /// Returns the known entries of any log that has this entry. By Log Matching, the earlier ones are
    /// the same in all such logs.
    fn find_log_with_entry(&self, position: LogPosition) -> BTreeMap<LogIndex, Entry> {
        let mut logs = self.nodes.values().map(|node| &node.entries);
        let log = logs.find(|log| {
            log.get(&position.index)
                .is_some_and(|entry| entry.term == position.term)
        });
        log.cloned().unwrap_or_default()
    }

    /// Marks a server as down, and forgets its pending proposals and the entries that it has lost.
    fn on_server_stopped(&mut self, id: NodeId, stop: &Stop) {
        self.pending_proposals
            .retain(|(receiver, _)| *receiver != Some(id));

        let node = self.node_mut(id);
        node.is_down = true;
        node.role = RoleDetails::Follower;
        if let Stop::PowerCut {
            lost: Some((first_lost, _)),
        } = stop
        {
            node.entries.split_off(first_lost);
        }
    }

    /// Clears the voters that a candidate asks. The story reports them with its first vote request.
    fn on_message_sent(&mut self, envelope: &Envelope) {
        let sender = self.node_mut(envelope.from);
        if matches!(envelope.message, Message::RequestVote(_))
            && let RoleDetails::Candidate { asking } = &mut sender.role
        {
            *asking = None;
        }
    }

    /// Remembers if the line for this loss has reported that the link delivers nothing.
    fn remember_reported_dead_link(&mut self, envelope: &Envelope, reason: Loss) {
        let has_reported_dead_link = match reason {
            Loss::NoRoute | Loss::NobodyThere => true,
            Loss::Cut | Loss::ReceiverDown => {
                let is_vote_request = envelope.message.kind() == MessageKind::RequestVote;
                !is_vote_request && !self.is_routine_message(envelope)
            }
            Loss::Chance | Loss::ByHand => false,
        };
        if has_reported_dead_link {
            self.reported_dead_links.insert((envelope.from, envelope.to));
        }
    }

    /// If a server has learned a new address, later losses on this link are reported again.
    fn on_route_event(&mut self, node: NodeId, event: &RouteEvent) {
        match event {
            RouteEvent::Learned { news, .. } => {
                self.reported_dead_links.remove(&(node, news.node));
            }
            RouteEvent::Defended { .. } | RouteEvent::Refused { .. } | RouteEvent::Foreign { .. } => {}
        }
    }

    /// Remembers a message as the cause of its receiver's next events.
    fn on_message_delivered(&mut self, envelope: &Envelope, now: VirtualTime) {
        let is_sign_of_life = self.is_sign_of_life(envelope);

        let receiver = self.node_mut(envelope.to);
        if is_sign_of_life {
            receiver.record_contact(envelope, now);
        }
        receiver.last_received = Some(envelope.clone());
        receiver.has_skipped_election = false;

        // A forwarded request is the next one that its receiver accepts or refuses.
        if let Message::Forward(forward) = &envelope.message
            && let Some(payload) = forward.request.payload()
        {
            self.pending_proposals.push_front((Some(envelope.to), payload));
        }
    }

    /// Forgets a forwarded request that its receiver ignored, because it was a duplicate or came
    /// too late.
    fn forget_ignored_forward(&mut self, id: NodeId) {
        if let Some(envelope) = &self.node(id).last_received
            && let Message::Forward(forward) = &envelope.message
            && forward.request.payload().is_some()
        {
            self.take_pending_proposal(id);
        }
    }

    /// Updates the proposals, the configurations and the memory of server `id` with one of its
    /// events.
    fn on_raft_event(&mut self, id: NodeId, event: &Event) {
        match event {
            Event::Proposed { index, proposal } => self.remember_proposed_entry(id, *index, *proposal),
            Event::ProposalRefused { proposal, .. } => {
                self.take_proposal_payload(id, *proposal);
            }
            Event::PassedOn {
                id: proposal,
                request,
                ..
            } => {
                if let Some(payload) = request.payload() {
                    self.take_proposal_payload(id, *proposal);
                    self.forwarded_proposals.insert((*proposal, id), payload);
                }
                if self.forwarded_proposals.len() > PROPOSALS_KEPT {
                    self.forwarded_proposals.pop_first();
                }
            }
            Event::Ignored {
                what: IgnoredInput::Message(MessageKind::Forward),
                ..
            } => self.forget_ignored_forward(id),
            Event::ConfigurationAppended { index, before, .. } => {
                let position = LogPosition::new(*index, self.node(id).term);
                self.replaced_configurations.insert(position, Arc::clone(before));
                if self.replaced_configurations.len() > CHANGES_KEPT {
                    self.replaced_configurations.pop_first();
                }
                self.node_mut(id).apply_event(id, event);
            }
            _ => self.node_mut(id).apply_event(id, event),
        }
    }

    /// Remembers the entry that a leader has appended: a proposal, or its no-op if that is `None`.
    fn remember_proposed_entry(&mut self, leader: NodeId, index: LogIndex, proposal: Option<ProposalId>) {
        let payload = match proposal {
            Some(proposal) => self.take_proposal_payload(leader, proposal),
            None => Some(Payload::Noop),
        };

        // If the request is unknown, the entry stays unknown. A wrong description would be worse
        // than none.
        let node = self.node_mut(leader);
        if let Some(payload) = payload {
            let term = node.term;
            node.remember_entry(index, Entry { term, payload });
        }
    }

    /// Removes and returns the payload of a proposal that a server handles now. That is the one
    /// that it has forwarded earlier, or else its next pending one.
    fn take_proposal_payload(&mut self, id: NodeId, proposal: ProposalId) -> Option<Payload> {
        let forwarded_payload = self.forwarded_proposals.remove(&(proposal, id));
        forwarded_payload.or_else(|| self.take_pending_proposal(id))
    }

    fn take_pending_proposal(&mut self, id: NodeId) -> Option<Payload> {
        let position = self.find_pending_proposal_position(id)?;
        let (_, payload) = self.pending_proposals.remove(position)?;
        Some(payload)
    }
}

/// Returns the position of each change of the members in a log, with the configuration before it.
fn list_replaced_configurations(node: &NodeView) -> impl Iterator<Item = (LogPosition, Arc<Configuration>)> {
    node.log.configurations().windows(2).filter_map(|pair| {
        let (_, old_configuration) = &pair[0];
        let (change_index, _) = pair[1];
        let position = node.log.position_at(change_index)?;
        Some((position, Arc::clone(old_configuration)))
    })
}

/// True for the requests with which a leader replicates its log: AppendEntries and InstallSnapshot.
pub(super) fn is_sent_by_leader(envelope: &Envelope) -> bool {
    matches!(
        envelope.message,
        Message::AppendEntries(_) | Message::InstallSnapshot(_)
    )
}
