//! Why a request still waits. That is no event, so it has no line with a cause.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use raft_consensus::types::{LogIndex, LogPosition, Message, NodeId};

use super::Outlook;
use super::commit::{Holdup, Stage, first_of_own_term};
use crate::explain::cause::LineId;
use crate::explain::faults::reach::{Reach, decisive, is_majority};
use crate::explain::faults::{FaultKind, Faults, SLOW_MESSAGE};
use crate::explain::meaning::{Ask, Meaning, Standing};
use crate::explain::story::outcome::Request;
use crate::playground::{Condition, MessageView, NodeView, RoleView, Whereabouts};

/// The obstacle of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wait {
    /// Its kind.
    pub kind: WaitKind,
    /// The lines that have caused it. The main one is first.
    pub causes: Vec<LineId>,
}

/// The thing that a request waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WaitKind {
    /// This server must handle it, but is frozen.
    Frozen(NodeId),
    /// No server leads its term or a later one.
    NoLeader,
    /// No leader has its entry. This is the newest one.
    NotInLog(NodeId),
    /// This leader can exchange messages with no majority.
    OutOfReach(NodeId, Reach),
    /// This leader must commit an entry of its own term first (§5.4.2).
    EarlierTerm(NodeId),
    /// It is a read, and no majority has confirmed this leader since.
    Unconfirmed(NodeId),
    /// This server waits for answers, which are held up.
    HeldUp(NodeId, Holdup),
    /// This server has forwarded it, and that message or its answer was lost or is held.
    NotForwarded(NodeId),
    /// All that it needs is under way.
    OnTheWay,
}

impl Wait {
    fn new(kind: WaitKind, causes: impl IntoIterator<Item = LineId>) -> Self {
        let causes = causes.into_iter().collect();
        Self { kind, causes }
    }

    fn frozen(id: NodeId, faults: &Faults) -> Self {
        Self::new(WaitKind::Frozen(id), faults.origin_of(&FaultKind::Frozen(id)))
    }

    fn out_of_reach(leader: NodeId, reach: Reach) -> Self {
        let causes = reach.origins.clone();
        Self::new(WaitKind::OutOfReach(leader, reach), causes)
    }

    /// Returns why a request waited at a line of the past. A line does not say where the messages were, so
    /// only an obstacle that has stopped all of them counts.
    pub fn at_line(request: &Request, then: &Meaning) -> Option<Self> {
        let leaders = then
            .lifelines
            .iter()
            .filter(|own| own.standing == Standing::Leader);
        if request.is_withheld() {
            return Some(Self::new(
                WaitKind::EarlierTerm(leaders.max_by_key(|own| own.term)?.id),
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
        (server.standing == Standing::Leader && !reach.is_enough && is_from_start)
            .then(|| Self::out_of_reach(server.id, reach))
    }
}

impl<'a> Outlook<'a> {
    /// Returns why a request waits now. `None` if neither the cluster nor the record shows a reason.
    pub fn wait(&self, request: &Request) -> Option<Wait> {
        if let Some(entry) = &request.entry {
            return self.wait_of_entry(entry.position, request.is_withheld());
        }

        let server = self.snapshot.node(request.server()?)?;
        if server.condition == Condition::Frozen {
            return Some(Wait::frozen(server.id, self.faults()));
        }
        if let Some(wait) = self.wait_of_forwarded(request, server.id) {
            return Some(wait);
        }
        if !matches!(
            (&request.ask, &server.role),
            (Ask::Read(..), RoleView::Leader { .. })
        ) {
            return None;
        }

        let reach = self.reach(server);
        if !reach.is_enough && reach.origins.iter().all(|origin| *origin < request.lines.sent) {
            return Some(Wait::out_of_reach(server.id, reach));
        }
        Some(Wait::new(WaitKind::Unconfirmed(server.id), None))
    }

    fn wait_of_forwarded(&self, request: &Request, server: NodeId) -> Option<Wait> {
        let is_it = |own: &&MessageView| {
            matches!(&own.envelope.message, Message::Forward(forward) if forward.id == request.id)
                && !matches!(own.whereabouts, Whereabouts::Held { .. })
        };
        let Some(message) = self.snapshot.messages.iter().find(is_it) else {
            let setback = (*self.account().traffic.forwards.get(&request.id)?)?;
            return Some(Wait::new(WaitKind::NotForwarded(server), setback.origin));
        };

        let leader = message.envelope.to;
        Some(if message.whereabouts == Whereabouts::Arrived {
            Wait::frozen(leader, self.faults())
        } else if message.due.since(message.sent) > SLOW_MESSAGE {
            Wait::new(
                WaitKind::HeldUp(server, Holdup::SlowNetwork),
                self.faults().origin_of_delay(server, leader),
            )
        } else {
            Wait::new(WaitKind::OnTheWay, None)
        })
    }

    fn wait_of_entry(&self, entry: LogPosition, is_withheld: bool) -> Option<Wait> {
        let mut leaders = self.snapshot.leaders();
        leaders.retain(|leader| leader.term >= entry.term);
        let has_it = |leader: &&&NodeView| leader.log.term_at(entry.index) == Some(entry.term);
        let leader = match (leaders.iter().find(has_it), leaders.first()) {
            (Some(leader), _) => *leader,
            (None, Some(newest)) => {
                return self
                    .sees_all()
                    .then(|| Wait::new(WaitKind::NotInLog(newest.id), None));
            }
            (None, None) => return Some(Wait::new(WaitKind::NoLeader, None)),
        };
        if self.counts_copies(leader, entry.index) {
            return self.wait_at(leader, entry.index);
        }

        let earlier_term = Wait::new(WaitKind::EarlierTerm(leader.id), None);
        let of_own = first_of_own_term(leader).and_then(|own| self.wait_at(leader, own));
        let of_own = of_own.filter(|own| own.kind != WaitKind::OnTheWay || !is_withheld);
        Some(of_own.unwrap_or(earlier_term))
    }

    /// Returns why a leader has too few confirmations of an entry.
    pub(super) fn wait_at(&self, leader: &'a NodeView, index: LogIndex) -> Option<Wait> {
        if leader.condition == Condition::Frozen {
            return Some(Wait::frozen(leader.id, self.faults()));
        }

        let (mut stages, mut holdups) = (BTreeMap::new(), BTreeMap::new());
        for awaited in self.awaited(leader, index) {
            let (id, stage) = (awaited.voter.id, awaited.stage());
            stages.insert(id, stage);
            if let Some((kind, origin)) = awaited.holdup(stage) {
                // A leader does not wait for its slowest voters, so those are left out first.
                let rank = match kind {
                    Holdup::SlowNetwork | Holdup::SlowDisk => {
                        (Holdup::SlowNetwork, Reverse(awaited.rest(stage)))
                    }
                    _ => (kind, Reverse::default()),
                };
                holdups.insert(id, (rank, kind, origin));
            }
        }

        let (members, reach) = (self.members(leader), self.reach(leader));
        let holdup = decisive(&members, &holdups);
        if !reach.is_enough && (matches!(holdup, Some((_, Holdup::Blocked, _))) || !self.sees_all()) {
            return Some(Wait::out_of_reach(leader.id, reach));
        }
        if let Some((_, kind, origin)) = holdup {
            return Some(Wait::new(WaitKind::HeldUp(leader.id, kind), origin));
        }

        let moves = |stage: &Stage| matches!(stage, Stage::Request(_) | Stage::Disk(_) | Stage::Answer(_));
        is_majority(&members, |id| stages.get(&id).is_none_or(moves))
            .then(|| Wait::new(WaitKind::OnTheWay, None))
    }
}
