//! Why an entry is not committed: where the copy and the confirmation of each voter are.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::__private::is_plain_figure_2;
use raft_consensus::Rule;
use raft_consensus::types::{AppendEntriesResponse, Envelope, LogIndex, Message, NodeId};

use super::ClusterOutlook;
use crate::explain::cause::StoryLineId;
use crate::explain::faults::needed::{VoterObstacle, outlast};
use crate::explain::faults::reach::is_majority;
use crate::explain::faults::{FaultKind, SLOW_MESSAGE, SLOW_SYNC};
use crate::explain::memory::traffic::{UndeliveredEntryRange, concerned};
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
    /// The server leads, and must commit it with an entry of its own term (§5.4.2). This is the first one.
    EarlierTerm(Option<LogIndex>),
    /// The server leads, and these voters have not confirmed it.
    Awaits(BTreeMap<NodeId, ReplicationStage>),
}

/// The place that an entry has reached on its way to a voter and back. A time is the rest of that step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReplicationStage {
    /// The voter has it, and waits for its disk.
    Disk(Duration),
    /// The confirmation travels.
    Answer(Duration),
    /// The entry travels.
    Request(Duration),
    /// A command holds one of the two.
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

/// The reason why a confirmation takes longer than usual. A kind is to blame only if the earlier kinds have
/// left a majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReplicationDelayReason {
    /// The voter has stopped, or its link carries nothing.
    Blocked,
    /// The voter is in a later term.
    LaterTerm,
    /// The voter ignores the leader's term.
    IgnoredTerm,
    /// A command holds a message that it needs.
    Held,
    /// Such a message is slow.
    SlowNetwork,
    /// The voter waits for a slow sync.
    SlowDisk,
    /// A message that it needs was lost.
    Lost,
    /// The voter lacks earlier entries.
    Behind,
}

/// Returns the servers whose copies of an entry a leader counts. It counts its own once that is on disk.
pub fn acknowledged(leader: &NodeView, index: LogIndex) -> BTreeSet<NodeId> {
    let RoleView::Leader { peers, .. } = &leader.role else {
        return BTreeSet::new();
    };

    let others = peers.iter().filter(|(_, peer)| peer.matched >= index);
    let own = (leader.durable >= index).then_some(leader.id);
    others.map(|(id, _)| *id).chain(own).collect()
}

/// Returns the first uncommitted entry of a leader's own term.
pub(super) fn first_of_own_term(leader: &NodeView) -> Option<LogIndex> {
    let mut entries = (leader.commit.next().number()..=leader.log.last_index().number()).map(LogIndex::new);
    entries.find(|index| leader.log.term_at(*index) == Some(leader.term))
}

const fn is_held(message: &MessageView) -> bool {
    matches!(message.whereabouts, Whereabouts::Held { .. })
}

impl<'a> ClusterOutlook<'a> {
    /// Returns the state of the first entry that a server does not know to be committed.
    pub fn commit(&self, node: &'a NodeView) -> NextCommitStatus {
        let index = node.commit.next();
        match node.role {
            _ if index > node.log.last_index() => NextCommitStatus::Complete,
            _ if node.condition == Condition::Down => NextCommitStatus::Down,
            RoleView::Leader { .. } if self.counts_copies(node, index) => NextCommitStatus::Awaits(
                self.awaited(node, index)
                    .map(|own| (own.voter.id, own.stage()))
                    .collect(),
            ),
            RoleView::Leader { .. } => NextCommitStatus::EarlierTerm(first_of_own_term(node)),
            RoleView::Follower { leader: Some(id) } => {
                let Some(leader) = self.cluster.node(id) else {
                    return NextCommitStatus::NoLeader;
                };

                let is_same = leader.log.term_at(index) == node.log.term_at(index);
                if self.cluster.is_committed(node, index) || (is_same && leader.commit >= index) {
                    NextCommitStatus::Unannounced(id)
                } else if is_same {
                    NextCommitStatus::AtLeader(id)
                } else {
                    NextCommitStatus::Differs(id)
                }
            }
            _ => NextCommitStatus::NoLeader,
        }
    }

    /// True if a leader commits this entry as soon as a majority has it.
    pub fn counts_copies(&self, leader: &NodeView, index: LogIndex) -> bool {
        leader.log.term_at(index) == Some(leader.term) || !self.keeps(Rule::CommitOwnTermOnly)
    }

    /// Returns the entry whose copies a leader counts: its first uncommitted one, or else the first of its
    /// own term, which commits both (§5.4.2). An earlier one is returned only if it looks committed.
    pub fn counted(&self, leader: &'a NodeView) -> Option<LogIndex> {
        let first = Some(leader.commit.next()).filter(|first| *first <= leader.log.last_index())?;
        if self.counts_copies(leader, first) {
            return Some(first);
        }

        // Without a no-op, old entries wait as long as no client writes, and the first one is of no interest.
        if is_plain_figure_2(self.cluster.settings.rules) {
            return first_of_own_term(leader);
        }

        let known = acknowledged(leader, first);
        if is_majority(&self.members(leader), |id| known.contains(&id))
            && !self.cluster.is_committed(leader, first)
        {
            return Some(first);
        }
        first_of_own_term(leader).or(Some(first))
    }

    /// Returns the servers that have an entry of `node` on disk, and the server whose voters count.
    ///
    /// Servers can disagree about the voters (§6). A leader that has the entry decides, because it would
    /// commit it.
    pub fn copies(&self, node: &'a NodeView, index: LogIndex) -> (BTreeSet<NodeId>, &'a NodeView) {
        let has_entry = |leader: &&NodeView| leader.log.term_at(index) == node.log.term_at(index);
        let counter = match node.role {
            RoleView::Leader { .. } => node,
            _ => self.cluster.leaders().into_iter().find(has_entry).unwrap_or(node),
        };

        // If the disks can't be seen, or only with a delay, an acknowledgement proves a copy.
        let mut holders = self.cluster.holders(node, index);
        if !self.sees_all() {
            holders.extend(acknowledged(counter, index));
        }
        (holders, counter)
    }

    /// Returns the confirmations that a leader lacks for an entry.
    pub(super) fn awaited(
        &self,
        leader: &'a NodeView,
        index: LogIndex,
    ) -> impl Iterator<Item = AwaitedReplicationAck<'_>> {
        let (known, members) = (acknowledged(leader, index), self.members(leader));
        let is_awaited = move |node: &&NodeView| members.is_voter(node.id) && !known.contains(&node.id);
        let voters = self.cluster.nodes.iter().filter(is_awaited);
        voters.map(move |voter| AwaitedReplicationAck {
            outlook: self,
            leader,
            voter,
            index,
        })
    }
}

/// A confirmation that a leader lacks.
pub(super) struct AwaitedReplicationAck<'a> {
    outlook: &'a ClusterOutlook<'a>,
    leader: &'a NodeView,
    pub(super) voter: &'a NodeView,
    index: LogIndex,
}

impl<'a> AwaitedReplicationAck<'a> {
    fn matched(&self) -> LogIndex {
        match &self.leader.role {
            RoleView::Leader { peers, .. } => peers
                .get(&self.voter.id)
                .map(|peer| peer.matched)
                .unwrap_or_default(),
            _ => LogIndex::GENESIS,
        }
    }

    /// Returns the next fitting message of the leader's term, in either direction.
    fn next(&self, fits: impl Fn(&Message) -> bool) -> Option<&'a MessageView> {
        let (leader, voter) = (self.leader.id, self.voter.id);
        let both = self
            .outlook
            .messages(leader, voter)
            .chain(self.outlook.messages(voter, leader));
        let fitting = both.filter(|own| own.envelope.term == self.leader.term && fits(&own.envelope.message));
        fitting.min_by_key(|own| (is_held(own), own.due))
    }

    fn request(&self) -> Option<&'a MessageView> {
        self.next(|own| matches!(own, Message::AppendEntries(own) if own.entries.entry(self.index).is_some()))
    }

    fn answer(&self) -> Option<&'a MessageView> {
        self.next(|own| match own {
            Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
                *through >= self.index
            }
            _ => false,
        })
    }

    /// Returns the lost entries that come before the confirmation, or else the lost answers.
    fn gap(&self) -> Option<&'a UndeliveredEntryRange> {
        let (leader, voter) = (self.leader.id, self.voter.id);
        let gaps =
            [(leader, voter), (voter, leader)].map(|link| self.outlook.trace_facts().traffic.gaps.get(&link));
        let is_open = |gap: &&UndeliveredEntryRange| {
            gap.term == self.leader.term && gap.first <= self.index && gap.last > self.matched()
        };
        gaps.into_iter().flatten().find(is_open)
    }

    fn has(&self, index: LogIndex) -> bool {
        self.voter.log.base().index > index || self.voter.log.term_at(index) == self.leader.log.term_at(index)
    }

    pub(super) fn stage(&self) -> ReplicationStage {
        let Self {
            outlook,
            leader,
            voter,
            ..
        } = *self;
        if !outlook.sees_all() {
            // A foreign log can lack entries, and still tell of crashes and cuts.
            return match voter.condition {
                _ if outlook.cluster.is_observed => ReplicationStage::Unknown,
                Condition::Down => ReplicationStage::Down,
                Condition::Frozen => ReplicationStage::Frozen,
                Condition::Up if outlook.faults().is_cut(leader.id, voter.id) => ReplicationStage::Unreached,
                Condition::Up if outlook.faults().is_cut(voter.id, leader.id) => ReplicationStage::Unheard,
                Condition::Up => ReplicationStage::Unknown,
            };
        }

        let (request, answer) = (self.request(), self.answer());
        let left =
            |message: Option<&MessageView>| Some(outlook.until(message.filter(|own| !is_held(own))?.due));
        if let Some(left) = left(answer) {
            return ReplicationStage::Answer(left);
        }

        // A frozen leader is no fault of its links.
        let is_open = |from, to| {
            outlook
                .faults()
                .blocking(from, to)
                .all(|own| own.kind == FaultKind::Frozen(leader.id))
        };
        let (is_reached, is_heard) = (is_open(leader.id, voter.id), is_open(voter.id, leader.id));
        match (voter.condition, outlook.busy(voter), left(request)) {
            (Condition::Down, ..) => ReplicationStage::Down,
            (Condition::Frozen, ..) => ReplicationStage::Frozen,
            _ if !is_heard && is_reached => ReplicationStage::Unheard,
            _ if !is_heard => ReplicationStage::Unreached,
            (_, Some(left), _) if self.has(self.index) => ReplicationStage::Disk(left),
            (.., None) if !is_reached => ReplicationStage::Unreached,
            _ if voter.term > leader.term => ReplicationStage::LaterTerm,
            _ if outlook.ignores_term(voter, leader.term) => ReplicationStage::IgnoresTerm,
            (.., Some(left)) => ReplicationStage::Request(left),
            _ if request.or(answer).is_some() => ReplicationStage::Held,
            _ if self.gap().is_some() => ReplicationStage::Lost,
            _ => ReplicationStage::Unsent,
        }
    }

    /// Returns the least time that it still needs from its stage on.
    pub(super) fn rest(&self, stage: ReplicationStage) -> Duration {
        let (leader, voter) = (self.leader.id, self.voter.id);
        let back = if voter == leader {
            Duration::ZERO
        } else {
            self.outlook.cluster.link(voter, leader).latency.min()
        };
        match stage {
            ReplicationStage::Answer(left) => left,
            ReplicationStage::Disk(left) => left + back,
            ReplicationStage::Request(left) => left + self.outlook.faults().sync_time(voter).min() + back,
            _ => Duration::MAX,
        }
    }

    /// Returns the faults that have held it up for the time `waited`, or would have. `kind` and `origin`
    /// describe its present [holdup](Self::holdup).
    pub(super) fn obstacles(
        &self,
        kind: ReplicationDelayReason,
        origin: Option<StoryLineId>,
        waited: Duration,
    ) -> Vec<VoterObstacle> {
        let (leader, voter) = (self.leader.id, self.voter.id);
        let faults = self.outlook.faults();

        // The entry may not have reached a slow part yet, or a crash may hide that.
        let mut obstacles = faults.delaying_obstacles(leader, voter);
        if kind == ReplicationDelayReason::Blocked {
            obstacles.extend(faults.blocking_obstacles(leader, voter));
        } else if !outlast(&obstacles, waited) {
            obstacles.push(VoterObstacle::blocking(origin));
        }
        obstacles
    }

    /// Returns what holds it up at its stage, with the line of the fault.
    pub(super) fn holdup(
        &self,
        stage: ReplicationStage,
    ) -> Option<(ReplicationDelayReason, Option<StoryLineId>)> {
        let faults = self.outlook.faults();
        let slow = |message: Option<&MessageView>| {
            let Envelope { from, to, .. } = message?.envelope;
            match message? {
                own if is_held(own) => Some((
                    ReplicationDelayReason::Held,
                    self.outlook.trace_facts().traffic.holds.get(&(from, to)).copied(),
                )),
                own => (own.due.since(own.sent) > SLOW_MESSAGE).then(|| {
                    (
                        ReplicationDelayReason::SlowNetwork,
                        faults.origin_of_delay(from, to),
                    )
                }),
            }
        };
        let slow_disk = || {
            (self.outlook.busy(self.voter)? > SLOW_SYNC).then(|| {
                (
                    ReplicationDelayReason::SlowDisk,
                    faults.origin_of_slow_disk(self.voter.id),
                )
            })
        };

        // A loss has cost time only if the message that travels now has left after it.
        let lost_before = |message: Option<&MessageView>| {
            let gap = self
                .gap()
                .filter(|gap| message.is_none_or(|own| gap.incident.at < own.sent))?;
            Some((ReplicationDelayReason::Lost, gap.incident.origin))
        };

        match stage {
            ReplicationStage::Down
            | ReplicationStage::Frozen
            | ReplicationStage::Unreached
            | ReplicationStage::Unheard => Some((ReplicationDelayReason::Blocked, None)),
            ReplicationStage::LaterTerm => Some((ReplicationDelayReason::LaterTerm, None)),
            ReplicationStage::IgnoresTerm => Some((
                ReplicationDelayReason::IgnoredTerm,
                faults.origin_of(&FaultKind::RuleOff(Rule::StepDownOnHigherTerm)),
            )),
            ReplicationStage::Held => slow(self.answer().or(self.request())),
            ReplicationStage::Disk(_) => slow_disk(),
            ReplicationStage::Answer(_) => slow(self.answer()),
            ReplicationStage::Request(_) => slow(self.request()).or_else(|| lost_before(self.request())),
            ReplicationStage::Lost => lost_before(None),
            ReplicationStage::Unsent => {
                // A leader sends an entry only when it knows where the voter's log ends.
                let earlier = self.next(|own| concerned(own).is_some_and(|(_, last)| last > self.matched()));
                let behind =
                    (!self.has(self.index.previous())).then_some((ReplicationDelayReason::Behind, None));
                slow(earlier).or_else(slow_disk).or(behind)
            }
            ReplicationStage::Unknown => None,
        }
    }
}
