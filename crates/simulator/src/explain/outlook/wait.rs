//! Why a request still waits. That is no event, so it has no line with a cause.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use raft_consensus::types::{LogIndex, LogPosition, Message, NodeId};

use super::ClusterOutlook;
use super::commit::{ReplicationDelayReason, ReplicationStage, first_of_own_term};
use crate::explain::cause::StoryLineId;
use crate::explain::faults::needed::needed_faults;
use crate::explain::faults::reach::{ReachableVoters, decisive, is_majority};
use crate::explain::faults::{FaultHistory, FaultKind, SLOW_MESSAGE};
use crate::explain::line_facts::{LifelineRole, LineFacts, RequestContent};
use crate::explain::story::row_content::TrackedRequest;
use crate::playground::{Condition, MessageView, NodeView, RoleView, Whereabouts};

/// The obstacle of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitReason {
    /// Its kind.
    pub kind: WaitReasonKind,
    /// The lines that have caused it. The main one is first.
    pub causes: Vec<StoryLineId>,
}

/// The thing that a request waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WaitReasonKind {
    /// This server must handle it, but is frozen.
    Frozen(NodeId),
    /// No server leads its term or a later one.
    NoLeader,
    /// No leader has its entry. This is the newest one.
    NotInLog(NodeId),
    /// This leader can exchange messages with no majority.
    OutOfReach(NodeId, ReachableVoters),
    /// This leader must commit an entry of its own term first (§5.4.2).
    EarlierTerm(NodeId),
    /// It is a read, and no majority has confirmed this leader since.
    Unconfirmed(NodeId),
    /// This server waits for answers, which are held up.
    HeldUp(NodeId, ReplicationDelayReason),
    /// This server has forwarded it, and that message or its answer was lost or is held.
    NotForwarded(NodeId),
    /// All that it needs is under way.
    OnTheWay,
}

impl WaitReason {
    fn new(kind: WaitReasonKind, causes: impl IntoIterator<Item = StoryLineId>) -> Self {
        let causes = causes.into_iter().collect();
        Self { kind, causes }
    }

    fn frozen(id: NodeId, faults: &FaultHistory) -> Self {
        Self::new(
            WaitReasonKind::Frozen(id),
            faults.origin_of(&FaultKind::Frozen(id)),
        )
    }

    fn out_of_reach(leader: NodeId, reach: ReachableVoters) -> Self {
        let causes = reach.origins.clone();
        Self::new(WaitReasonKind::OutOfReach(leader, reach), causes)
    }

    /// Returns why a request waited at a line of the past. A line does not say where the messages were, so
    /// only an obstacle that has stopped all of them counts.
    pub fn at_line(request: &TrackedRequest, then: &LineFacts) -> Option<Self> {
        let leaders = then
            .lifelines
            .iter()
            .filter(|own| own.role == LifelineRole::Leader);
        if request.is_withheld() {
            return Some(Self::new(
                WaitReasonKind::EarlierTerm(leaders.max_by_key(|own| own.term)?.id),
                None,
            ));
        }

        let server = then
            .lifelines
            .iter()
            .find(|own| Some(own.id) == request.server())?;
        if server.is_frozen {
            return Some(Self::frozen(server.id, &then.faults));
        }

        let reach = then.faults.reach(server.id, &request.voters(&then.lifelines));
        let is_from_start = reach.origins.iter().all(|origin| *origin < request.lines.sent);
        (server.role == LifelineRole::Leader && !reach.is_enough && is_from_start)
            .then(|| Self::out_of_reach(server.id, reach))
    }
}

impl<'a> ClusterOutlook<'a> {
    /// Returns why a request waits now. `None` if neither the cluster nor the record shows a reason.
    pub fn wait(&self, request: &TrackedRequest) -> Option<WaitReason> {
        if let Some(entry) = &request.entry {
            return self.wait_of_entry(entry.position, request);
        }

        let server = self.cluster.node(request.server()?)?;
        if server.condition == Condition::Frozen {
            return Some(WaitReason::frozen(server.id, self.faults()));
        }
        if let Some(wait) = self.wait_of_forwarded(request, server.id) {
            return Some(wait);
        }
        if !matches!(
            (&request.content, &server.role),
            (RequestContent::Read(..), RoleView::Leader { .. })
        ) {
            return None;
        }

        let reach = self.reach(server);
        if !reach.is_enough && reach.origins.iter().all(|origin| *origin < request.lines.sent) {
            return Some(WaitReason::out_of_reach(server.id, reach));
        }
        Some(WaitReason::new(WaitReasonKind::Unconfirmed(server.id), None))
    }

    fn wait_of_forwarded(&self, request: &TrackedRequest, server: NodeId) -> Option<WaitReason> {
        let is_it = |own: &&MessageView| {
            matches!(&own.envelope.message, Message::Forward(forward) if forward.id == request.id)
                && !matches!(own.whereabouts, Whereabouts::Held { .. })
        };
        let Some(message) = self.cluster.messages.iter().find(is_it) else {
            let incident = (*self.trace_facts().traffic.forwards.get(&request.id)?)?;
            return Some(WaitReason::new(
                WaitReasonKind::NotForwarded(server),
                incident.origin,
            ));
        };

        let leader = message.envelope.to;
        Some(if message.whereabouts == Whereabouts::Arrived {
            WaitReason::frozen(leader, self.faults())
        } else if message.due.since(message.sent) > SLOW_MESSAGE {
            WaitReason::new(
                WaitReasonKind::HeldUp(server, ReplicationDelayReason::SlowNetwork),
                self.faults().origin_of_delay(server, leader),
            )
        } else {
            WaitReason::new(WaitReasonKind::OnTheWay, None)
        })
    }

    fn wait_of_entry(&self, entry: LogPosition, request: &TrackedRequest) -> Option<WaitReason> {
        let waited = self.cluster.now.since(request.at);
        let mut leaders = self.cluster.leaders();
        leaders.retain(|leader| leader.term >= entry.term);
        let has_it = |leader: &&&NodeView| leader.log.term_at(entry.index) == Some(entry.term);
        let leader = match (leaders.iter().find(has_it), leaders.first()) {
            (Some(leader), _) => *leader,
            (None, Some(newest)) => {
                return self
                    .sees_all()
                    .then(|| WaitReason::new(WaitReasonKind::NotInLog(newest.id), None));
            }
            (None, None) => return Some(WaitReason::new(WaitReasonKind::NoLeader, None)),
        };
        if self.counts_copies(leader, entry.index) {
            return self.wait_at(leader, entry.index, waited);
        }

        let earlier_term = WaitReason::new(WaitReasonKind::EarlierTerm(leader.id), None);
        let of_own = first_of_own_term(leader).and_then(|own| self.wait_at(leader, own, waited));
        let of_own = of_own.filter(|own| own.kind != WaitReasonKind::OnTheWay || !request.is_withheld());
        Some(of_own.unwrap_or(earlier_term))
    }

    /// Returns why a leader has too few confirmations of an entry, for which it has `waited` so far.
    pub(super) fn wait_at(
        &self,
        leader: &'a NodeView,
        index: LogIndex,
        waited: Duration,
    ) -> Option<WaitReason> {
        if leader.condition == Condition::Frozen {
            return Some(WaitReason::frozen(leader.id, self.faults()));
        }

        let mut stages = BTreeMap::new();
        let mut holdups = BTreeMap::new();
        let mut obstacles = BTreeMap::new();
        for awaited in self.awaited(leader, index) {
            let (id, stage) = (awaited.voter.id, awaited.stage());
            stages.insert(id, stage);
            if let Some((kind, origin)) = awaited.holdup(stage) {
                // A leader does not wait for its slowest voters, so those are left out first.
                let rank = match kind {
                    ReplicationDelayReason::SlowNetwork | ReplicationDelayReason::SlowDisk => {
                        (ReplicationDelayReason::SlowNetwork, Reverse(awaited.rest(stage)))
                    }
                    _ => (kind, Reverse::default()),
                };
                holdups.insert(id, (rank, kind, origin));
                obstacles.insert(id, awaited.obstacles(kind, origin, waited));
            }
        }

        let (members, reach) = (self.members(leader), self.reach(leader));
        let holdup = decisive(&members, &holdups);
        if !reach.is_enough
            && (matches!(holdup, Some((_, ReplicationDelayReason::Blocked, _))) || !self.sees_all())
        {
            return Some(WaitReason::out_of_reach(leader.id, reach));
        }
        if let Some((_, kind, origin)) = holdup {
            let Some(origin) = origin else {
                return Some(WaitReason::new(WaitReasonKind::HeldUp(leader.id, kind), None));
            };

            // The reason must be about a fault that is needed, and that fault is the main cause.
            let mut causes = needed_faults(&members, &obstacles, waited);
            let others = holdups
                .values()
                .filter_map(|&(_, kind, origin)| Some((kind, origin?)));
            let mut candidates = [(kind, origin)].into_iter().chain(others);
            let (kind, origin) = candidates
                .find(|(_, origin)| causes.contains(origin))
                .unwrap_or((kind, origin));

            causes.retain(|cause| *cause != origin);
            causes.insert(0, origin);
            return Some(WaitReason::new(WaitReasonKind::HeldUp(leader.id, kind), causes));
        }

        let moves = |stage: &ReplicationStage| {
            matches!(
                stage,
                ReplicationStage::Request(_) | ReplicationStage::Disk(_) | ReplicationStage::Answer(_)
            )
        };
        is_majority(&members, |id| stages.get(&id).is_none_or(moves))
            .then(|| WaitReason::new(WaitReasonKind::OnTheWay, None))
    }
}
