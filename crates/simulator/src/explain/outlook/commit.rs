//! Explains why an entry is not committed: where each voter's copy and acknowledgement are.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::{AppendEntriesResponse, Envelope, LogIndex, Message, NodeId};

use super::ClusterOutlook;
use crate::explain::cause::StoryLineId;
use crate::explain::faults::needed::{VoterObstacle, is_delayed_beyond};
use crate::explain::faults::{FaultKind, SLOW_MESSAGE, SLOW_SYNC};
use crate::explain::memory::traffic::{UndeliveredEntryRange, entry_range_of_message};
use crate::playground::{Condition, MessageView, NodeView, RoleView, Whereabouts};

/// The state of the first entry after a server's commit index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NextCommitStatus {
    /// The server knows that its whole log is committed.
    Complete,
    /// The server is down.
    Down,
    /// The server knows no leader.
    NoLeader,
    /// It is committed, but the server has not heard that from this leader.
    Unannounced(NodeId),
    /// This leader of the server has not committed it either.
    AtLeader(NodeId),
    /// This leader of the server has another entry there, or none.
    Differs(NodeId),
    /// The server leads, and must commit it with an entry of its own term (§5.4.2). This is the
    /// first one.
    EarlierTerm(Option<LogIndex>),
    /// The server leads, and these voters have not confirmed it.
    Awaits(BTreeMap<NodeId, ReplicationStage>),
    /// The server leads, and has enough copies since a rule has changed. It has not counted them again.
    NotRecounted,
}

/// How far an entry has come on its way to a voter and back. A duration is the time left in that
/// step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReplicationStage {
    /// The voter has it, and waits for its disk.
    Disk(Duration),
    /// The confirmation travels.
    Answer(Duration),
    /// The entry travels.
    Request(Duration),
    /// A command holds the entry or the confirmation.
    Held,
    /// Neither is under way, because a message was lost.
    Lost,
    /// Neither is under way.
    Unsent,
    /// The voter ignores the leader's term, because a rule is off.
    IgnoresTerm,
    /// The voter is in a later term.
    LaterTerm,
    /// The leader reaches the voter, but does not hear it.
    Unheard,
    /// The voter is frozen.
    Frozen,
    /// The leader does not reach the voter.
    Unreached,
    /// The voter is down.
    Down,
    /// The messages of this cluster are unknown.
    Unknown,
}

/// The reason why a confirmation takes longer than usual.
///
/// The order matters: a variant is blamed only if a majority remains after the earlier variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReplicationDelayReason {
    /// The voter has stopped, or its link carries nothing.
    Blocked,
    /// The voter is in a later term.
    LaterTerm,
    /// The voter is in a later term, which the leader ignores.
    IgnoredLaterTerm,
    /// The voter ignores the leader's term.
    IgnoredTerm,
    /// A command holds a message that it needs.
    Held,
    /// A message that it needs is slow.
    SlowNetwork,
    /// The voter waits for a slow sync.
    SlowDisk,
    /// A message that it needs was lost.
    Lost,
    /// The voter lacks earlier entries.
    Behind,
}

impl NodeView {
    /// Returns the servers whose copies of an entry this leader counts.
    ///
    /// The leader counts its own copy once that is on disk. Empty if this server does not lead.
    #[doc(hidden)]
    pub fn find_acknowledging_servers(&self, index: LogIndex) -> BTreeSet<NodeId> {
        let RoleView::Leader { peers, .. } = &self.role else {
            return BTreeSet::new();
        };

        let mut servers = BTreeSet::new();
        for (&follower, progress) in peers {
            if progress.matched >= index {
                servers.insert(follower);
            }
        }
        if self.durable >= index {
            servers.insert(self.id);
        }
        servers
    }
}

/// Returns the first uncommitted entry of a leader's current term.
pub(super) fn find_first_uncommitted_in_term(leader: &NodeView) -> Option<LogIndex> {
    let uncommitted_indices = leader.commit.next().number()..=leader.log.last_index().number();
    uncommitted_indices
        .map(LogIndex::new)
        .find(|index| leader.log.term_at(*index) == Some(leader.term))
}

const fn is_held(message: &MessageView) -> bool {
    matches!(message.whereabouts, Whereabouts::Held { .. })
}

impl<'a> ClusterOutlook<'a> {
    /// Returns the state of the first entry that a server does not know to be committed.
    pub fn next_commit_status(&self, node: &'a NodeView) -> NextCommitStatus {
        let index = node.commit.next();
        if index > node.log.last_index() {
            return NextCommitStatus::Complete;
        }
        if node.condition == Condition::Down {
            return NextCommitStatus::Down;
        }

        match node.role {
            RoleView::Leader { .. } if self.awaits_recount(node, index) => NextCommitStatus::NotRecounted,
            RoleView::Leader { .. } if self.can_commit_by_counting(node, index) => {
                let stages = self
                    .awaited_acks(node, index)
                    .map(|ack| (ack.voter.id, ack.determine_stage()));
                NextCommitStatus::Awaits(stages.collect())
            }
            RoleView::Leader { .. } => NextCommitStatus::EarlierTerm(find_first_uncommitted_in_term(node)),
            RoleView::Follower {
                leader: Some(leader_id),
            } => {
                let Some(leader) = self.cluster.node(leader_id) else {
                    return NextCommitStatus::NoLeader;
                };

                let has_same_entry = leader.log.term_at(index) == node.log.term_at(index);
                let is_committed_at_leader = has_same_entry && leader.commit >= index;
                if self.cluster.is_committed(node, index) || is_committed_at_leader {
                    NextCommitStatus::Unannounced(leader_id)
                } else if has_same_entry {
                    NextCommitStatus::AtLeader(leader_id)
                } else {
                    NextCommitStatus::Differs(leader_id)
                }
            }
            _ => NextCommitStatus::NoLeader,
        }
    }

    /// True if a leader would commit an entry if it counted its copies again.
    pub(super) fn awaits_recount(&self, leader: &'a NodeView, index: LogIndex) -> bool {
        index > leader.commit
            && self.can_commit_by_counting(leader, index)
            && self.are_enough_after_rule_change(leader, &leader.find_acknowledging_servers(index))
    }

    /// True if a leader commits this entry as soon as a majority has it (§5.4.2).
    pub fn can_commit_by_counting(&self, leader: &NodeView, index: LogIndex) -> bool {
        leader.log.term_at(index) == Some(leader.term) || !self.is_rule_on(Rule::CommitOwnTermOnly)
    }

    /// Returns the entry whose copies a leader is counting.
    ///
    /// That is its first uncommitted entry. If that is from an earlier term, it is usually the
    /// first entry of the leader's term instead, which commits both (§5.4.2).
    pub fn find_entry_being_counted(&self, leader: &'a NodeView) -> Option<LogIndex> {
        let first_uncommitted = leader.commit.next();
        if first_uncommitted > leader.log.last_index() {
            return None;
        }
        if self.can_commit_by_counting(leader, first_uncommitted) {
            return Some(first_uncommitted);
        }

        // Without a no-op, old entries wait until a client writes, so they are of no interest.
        if self.cluster.settings.rules.is_plain_figure_2() {
            return find_first_uncommitted_in_term(leader);
        }

        // Prefer the old entry if it only looks committed, because a majority has it.
        let holders = leader.find_acknowledging_servers(first_uncommitted);
        let is_on_majority = self
            .faults()
            .has_majority(&self.effective_configuration(leader), |voter| {
                holders.contains(&voter)
            });
        if is_on_majority && !self.cluster.is_committed(leader, first_uncommitted) {
            return Some(first_uncommitted);
        }

        Some(find_first_uncommitted_in_term(leader).unwrap_or(first_uncommitted))
    }

    /// Returns the servers that have an entry of `node` on disk, and the server whose voters count.
    ///
    /// Servers can disagree about the voters (§6). A leader that has the entry decides, because it
    /// would commit it.
    pub fn find_holders_and_counting_server(
        &self,
        node: &'a NodeView,
        index: LogIndex,
    ) -> (BTreeSet<NodeId>, &'a NodeView) {
        let has_entry = |leader: &&NodeView| leader.log.term_at(index) == node.log.term_at(index);
        let counting_server = match node.role {
            RoleView::Leader { .. } => node,
            _ => self.cluster.leaders().into_iter().find(has_entry).unwrap_or(node),
        };

        // If the disks can't be seen, or only with a delay, an acknowledgement proves a copy.
        let mut holders = self.cluster.holders(node, index);
        if !self.is_fully_observable() {
            holders.extend(counting_server.find_acknowledging_servers(index));
        }
        (holders, counting_server)
    }

    /// Returns the acknowledgements of voters that a leader still lacks for an entry.
    pub(super) fn awaited_acks(
        &self,
        leader: &'a NodeView,
        index: LogIndex,
    ) -> impl Iterator<Item = AwaitedReplicationAck<'_>> {
        let holders = leader.find_acknowledging_servers(index);
        let members = self.effective_configuration(leader);
        let is_awaited = move |node: &&NodeView| members.is_voter(node.id) && !holders.contains(&node.id);

        let awaited_voters = self.cluster.nodes.iter().filter(is_awaited);
        awaited_voters.map(move |voter| AwaitedReplicationAck {
            outlook: self,
            leader,
            voter,
            index,
        })
    }
}

/// What delays one acknowledgement.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct AckHoldup {
    pub(super) reason: ReplicationDelayReason,
    /// The line of the fault behind it.
    pub(super) origin: Option<StoryLineId>,
}

impl AckHoldup {
    const fn new(reason: ReplicationDelayReason, origin: Option<StoryLineId>) -> Self {
        Self { reason, origin }
    }
}

/// One voter's acknowledgement of an entry, which a leader still lacks.
pub(super) struct AwaitedReplicationAck<'a> {
    outlook: &'a ClusterOutlook<'a>,
    leader: &'a NodeView,
    pub(super) voter: &'a NodeView,
    index: LogIndex,
}

impl<'a> AwaitedReplicationAck<'a> {
    /// Returns the last entry that the leader knows the voter to have.
    fn match_index(&self) -> LogIndex {
        let RoleView::Leader { peers, .. } = &self.leader.role else {
            return LogIndex::GENESIS;
        };
        let progress = peers.get(&self.voter.id);
        progress.map(|progress| progress.matched).unwrap_or_default()
    }

    /// Returns the matching message of the leader's term that arrives first, in either direction.
    ///
    /// Held messages come last.
    fn find_next_message(&self, is_match: impl Fn(&Message) -> bool) -> Option<&'a MessageView> {
        let to_voter = self.outlook.messages_on_link(self.leader.id, self.voter.id);
        let to_leader = self.outlook.messages_on_link(self.voter.id, self.leader.id);
        to_voter
            .chain(to_leader)
            .filter(|view| view.envelope.term == self.leader.term && is_match(&view.envelope.message))
            .min_by_key(|view| (is_held(view), view.due))
    }

    /// Returns the next AppendEntries that carries the entry.
    fn find_request_in_flight(&self) -> Option<&'a MessageView> {
        self.find_next_message(|message| match message {
            Message::AppendEntries(request) => request.entries.entry(self.index).is_some(),
            _ => false,
        })
    }

    /// Returns the next response that acknowledges the entry.
    fn find_answer_in_flight(&self) -> Option<&'a MessageView> {
        self.find_next_message(|message| match message {
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
                *through >= self.index
            }
            _ => false,
        })
    }

    /// Returns the lost entries that the voter needs for this acknowledgement, or else the lost
    /// answers.
    fn find_undelivered_entry_range(&self) -> Option<&'a UndeliveredEntryRange> {
        let gaps = &self.outlook.trace_facts().traffic.gaps;
        let lost_entries = gaps.get(&(self.leader.id, self.voter.id));
        let lost_answers = gaps.get(&(self.voter.id, self.leader.id));

        let is_open = |gap: &&UndeliveredEntryRange| {
            gap.term == self.leader.term && gap.first <= self.index && gap.last > self.match_index()
        };
        [lost_entries, lost_answers].into_iter().flatten().find(is_open)
    }

    /// True if the voter has the leader's entry at `index`, in its log or in its snapshot.
    fn voter_has_entry(&self, index: LogIndex) -> bool {
        let is_in_snapshot = self.voter.log.base().index > index;
        is_in_snapshot || self.voter.log.term_at(index) == self.leader.log.term_at(index)
    }

    /// Returns how far the entry has come on its way to the voter and back, or what stops it.
    pub(super) fn determine_stage(&self) -> ReplicationStage {
        let Self {
            outlook,
            leader,
            voter,
            ..
        } = *self;
        if !outlook.is_fully_observable() {
            return self.determine_stage_from_faults();
        }

        // An answer that travels is not affected by the state of the voter.
        let answer = self.find_answer_in_flight();
        if let Some(time_left) = self.time_until_arrival(answer) {
            return ReplicationStage::Answer(time_left);
        }

        match voter.condition {
            Condition::Down => return ReplicationStage::Down,
            Condition::Frozen => return ReplicationStage::Frozen,
            Condition::Up => {}
        }

        let can_reach_voter = self.is_link_open(leader.id, voter.id);
        let can_hear_voter = self.is_link_open(voter.id, leader.id);
        if !can_hear_voter {
            return if can_reach_voter {
                ReplicationStage::Unheard
            } else {
                ReplicationStage::Unreached
            };
        }

        // The link to the voter doesn't matter if the entry has arrived, or is travelling already.
        if let Some(time_left) = outlook.time_until_disk_idle(voter)
            && self.voter_has_entry(self.index)
        {
            return ReplicationStage::Disk(time_left);
        }
        let request = self.find_request_in_flight();
        let request_time_left = self.time_until_arrival(request);
        if request_time_left.is_none() && !can_reach_voter {
            return ReplicationStage::Unreached;
        }

        if voter.term > leader.term {
            ReplicationStage::LaterTerm
        } else if outlook.would_ignore_term(voter, leader.term) {
            ReplicationStage::IgnoresTerm
        } else if let Some(time_left) = request_time_left {
            ReplicationStage::Request(time_left)
        } else if request.is_some() || answer.is_some() {
            ReplicationStage::Held
        } else if self.find_undelivered_entry_range().is_some() {
            ReplicationStage::Lost
        } else {
            ReplicationStage::Unsent
        }
    }

    /// Returns the stage for real servers and foreign logs, whose messages are not all known.
    fn determine_stage_from_faults(&self) -> ReplicationStage {
        if self.outlook.cluster.is_observed {
            return ReplicationStage::Unknown;
        }

        // A foreign log can lack entries, and still show crashes and cuts.
        let faults = self.outlook.faults();
        match self.voter.condition {
            Condition::Down => ReplicationStage::Down,
            Condition::Frozen => ReplicationStage::Frozen,
            Condition::Up if faults.is_cut(self.leader.id, self.voter.id) => ReplicationStage::Unreached,
            Condition::Up if faults.is_cut(self.voter.id, self.leader.id) => ReplicationStage::Unheard,
            Condition::Up => ReplicationStage::Unknown,
        }
    }

    /// Returns the time until a message arrives, or `None` if there is no message or it is held.
    fn time_until_arrival(&self, message: Option<&MessageView>) -> Option<Duration> {
        let message = message?;
        if is_held(message) {
            return None;
        }
        Some(self.outlook.time_until(message.due))
    }

    /// True if no fault blocks a link. A frozen leader does not count as a fault of its links.
    fn is_link_open(&self, from: NodeId, to: NodeId) -> bool {
        let mut blockers = self.outlook.faults().blocking_faults(from, to);
        blockers.all(|fault| fault.kind == FaultKind::Frozen(self.leader.id))
    }

    /// Returns the least time from `stage` until the leader has the acknowledgement.
    ///
    /// Returns `Duration::MAX` if nothing is under way.
    pub(super) fn min_remaining_time(&self, stage: ReplicationStage) -> Duration {
        let answer_time = if self.voter.id == self.leader.id {
            Duration::ZERO
        } else {
            self.outlook
                .cluster
                .link(self.voter.id, self.leader.id)
                .latency
                .min()
        };

        match stage {
            ReplicationStage::Answer(time_left) => time_left,
            ReplicationStage::Disk(time_left) => time_left + answer_time,
            ReplicationStage::Request(time_left) => {
                let sync_time = self.outlook.faults().disk_latency(self.voter.id).min();
                time_left + sync_time + answer_time
            }
            _ => Duration::MAX,
        }
    }

    /// Returns the faults that have delayed the acknowledgement for the time `waited`, or would
    /// have.
    ///
    /// `holdup` is what delays it at its current stage.
    pub(super) fn collect_obstacles(&self, holdup: AckHoldup, waited: Duration) -> Vec<VoterObstacle> {
        let faults = self.outlook.faults();

        // Include all slow settings: the entry may not have reached a slow link or disk yet, or a
        // crash may hide the delay.
        let mut obstacles = faults.find_delaying_obstacles(self.leader.id, self.voter.id);

        if holdup.reason == ReplicationDelayReason::Blocked {
            obstacles.extend(faults.find_blocking_obstacles(self.leader.id, self.voter.id));
        } else if !is_delayed_beyond(&obstacles, waited) {
            // The slow settings don't explain the whole wait, so count the holdup as blocking.
            obstacles.push(VoterObstacle::new_blocking(holdup.origin));
        }
        obstacles
    }

    /// Returns what delays the acknowledgement at `stage`, or `None` if no delay is known.
    pub(super) fn find_holdup(&self, stage: ReplicationStage) -> Option<AckHoldup> {
        match stage {
            ReplicationStage::Down
            | ReplicationStage::Frozen
            | ReplicationStage::Unreached
            | ReplicationStage::Unheard => Some(AckHoldup::new(ReplicationDelayReason::Blocked, None)),
            ReplicationStage::LaterTerm if self.outlook.is_rule_on(Rule::StepDownOnHigherTerm) => {
                Some(AckHoldup::new(ReplicationDelayReason::LaterTerm, None))
            }
            ReplicationStage::LaterTerm | ReplicationStage::IgnoresTerm => {
                let reason = if stage == ReplicationStage::LaterTerm {
                    ReplicationDelayReason::IgnoredLaterTerm
                } else {
                    ReplicationDelayReason::IgnoredTerm
                };
                let rule_off = FaultKind::RuleOff(Rule::StepDownOnHigherTerm);
                let origin = self.outlook.faults().origin_of(&rule_off);
                Some(AckHoldup::new(reason, origin))
            }
            ReplicationStage::Held => {
                let held_message = self.find_answer_in_flight().or(self.find_request_in_flight())?;
                self.find_message_holdup(held_message)
            }
            ReplicationStage::Disk(_) => self.find_disk_holdup(),
            ReplicationStage::Answer(_) => self.find_message_holdup(self.find_answer_in_flight()?),
            ReplicationStage::Request(_) => {
                let request = self.find_request_in_flight();
                let message_holdup = request.and_then(|request| self.find_message_holdup(request));
                message_holdup.or_else(|| self.find_loss_holdup(request))
            }
            ReplicationStage::Lost => self.find_loss_holdup(None),
            ReplicationStage::Unsent => self.find_holdup_of_unsent_entry(),
            ReplicationStage::Unknown => None,
        }
    }

    /// Returns a holdup if a message is held or slow.
    fn find_message_holdup(&self, message: &MessageView) -> Option<AckHoldup> {
        let Envelope { from, to, .. } = message.envelope;

        if is_held(message) {
            let hold_lines = &self.outlook.trace_facts().traffic.hold_lines;
            let origin = hold_lines.get(&(from, to)).copied();
            return Some(AckHoldup::new(ReplicationDelayReason::Held, origin));
        }

        if message.due.since(message.sent) > SLOW_MESSAGE {
            let origin = self.outlook.faults().origin_of_slow_message(from, to);
            return Some(AckHoldup::new(ReplicationDelayReason::SlowNetwork, origin));
        }
        None
    }

    /// Returns a holdup if the voter's disk stays busy for unusually long.
    fn find_disk_holdup(&self) -> Option<AckHoldup> {
        let time_left = self.outlook.time_until_disk_idle(self.voter)?;
        if time_left <= SLOW_SYNC {
            return None;
        }

        let origin = self.outlook.faults().origin_of_slow_disk(self.voter.id);
        Some(AckHoldup::new(ReplicationDelayReason::SlowDisk, origin))
    }

    /// Returns a holdup if a lost message has delayed the acknowledgement.
    fn find_loss_holdup(&self, request_in_flight: Option<&MessageView>) -> Option<AckHoldup> {
        let loss = self.find_undelivered_entry_range()?.incident;

        // A loss has cost time only if the request that travels now was sent after it.
        if request_in_flight.is_some_and(|request| request.sent <= loss.time) {
            return None;
        }
        Some(AckHoldup::new(ReplicationDelayReason::Lost, loss.origin))
    }

    /// Returns why the leader has not sent the entry yet.
    fn find_holdup_of_unsent_entry(&self) -> Option<AckHoldup> {
        // A leader sends an entry only when it knows where the voter's log ends. So it can be
        // waiting for a message about earlier entries, or for the voter to save them.
        let earlier_message = self.find_next_message(|message| {
            entry_range_of_message(message).is_some_and(|(_, last)| last > self.match_index())
        });
        let message_holdup = earlier_message.and_then(|message| self.find_message_holdup(message));
        if let Some(holdup) = message_holdup.or_else(|| self.find_disk_holdup()) {
            return Some(holdup);
        }

        let is_behind = !self.voter_has_entry(self.index.previous());
        is_behind.then_some(AckHoldup::new(ReplicationDelayReason::Behind, None))
    }
}
