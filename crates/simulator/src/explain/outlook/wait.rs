//! Explains why a request is still waiting. Waiting is not an event, so it has no line with a
//! cause.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use raft_consensus::types::{LogIndex, LogPosition, Message, NodeId};

use super::ClusterOutlook;
use super::commit::{
    AckHoldup, AwaitedReplicationAck, ReplicationDelayReason, ReplicationStage,
    find_first_uncommitted_in_term,
};
use crate::explain::cause::StoryLineId;
use crate::explain::faults::reach::ReachableVoters;
use crate::explain::faults::{FaultHistory, FaultKind, SLOW_MESSAGE};
use crate::explain::line_facts::{LifelineRole, LineFacts, RequestContent};
use crate::explain::story::row_content::TrackedRequest;
use crate::playground::{Condition, MessageView, NodeView, RoleView, Whereabouts};

/// The obstacle of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitReason {
    /// What the request waits for.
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
    /// No leader has its entry. This server is the newest leader.
    NotInLog(NodeId),
    /// This leader can't exchange messages with a majority.
    OutOfReach(NodeId, ReachableVoters),
    /// This leader must commit an entry of its own term first (§5.4.2).
    EarlierTerm(NodeId),
    /// It is a read, and no majority has confirmed this leader since.
    Unconfirmed(NodeId),
    /// This server waits for answers, which are held up.
    HeldUp(NodeId, ReplicationDelayReason),
    /// This server has forwarded it, and that message or its answer was lost or is held.
    NotForwarded(NodeId),
    /// This leader has enough copies since a rule has changed, but has not counted them again.
    NotRecounted(NodeId),
    /// All that it needs is under way.
    OnTheWay,
}

impl WaitReason {
    fn new(kind: WaitReasonKind, causes: impl IntoIterator<Item = StoryLineId>) -> Self {
        let causes = causes.into_iter().collect();
        Self { kind, causes }
    }

    fn from_frozen_server(id: NodeId, faults: &FaultHistory) -> Self {
        let freeze_line = faults.origin_of(&FaultKind::Frozen(id));
        Self::new(WaitReasonKind::Frozen(id), freeze_line)
    }

    fn from_unreachable_majority(leader: NodeId, reach: ReachableVoters) -> Self {
        let causes = reach.origins.clone();
        Self::new(WaitReasonKind::OutOfReach(leader, reach), causes)
    }

    /// Returns why a request was waiting at an earlier line, which has the facts `line_facts`.
    ///
    /// A line does not say where the messages were, so only an obstacle that has stopped all of
    /// them counts.
    pub fn find_at_past_line(request: &TrackedRequest, line_facts: &LineFacts) -> Option<Self> {
        let servers = &line_facts.lifelines;

        if request.is_withheld() {
            let leaders = servers
                .iter()
                .filter(|server| server.role == LifelineRole::Leader);
            let newest_leader = leaders.max_by_key(|leader| leader.term)?;
            return Some(Self::new(WaitReasonKind::EarlierTerm(newest_leader.id), None));
        }

        let server = servers
            .iter()
            .find(|server| Some(server.id) == request.server())?;
        if server.is_frozen {
            return Some(Self::from_frozen_server(server.id, &line_facts.faults));
        }

        let reach = line_facts
            .faults
            .find_reachable_voters(server.id, &request.effective_configuration(servers));
        if server.role == LifelineRole::Leader && was_cut_off_before_request(&reach, request) {
            return Some(Self::from_unreachable_majority(server.id, reach));
        }
        None
    }
}

/// True if a server reaches no majority, because of faults that all began before the request was
/// sent.
fn was_cut_off_before_request(reach: &ReachableVoters, request: &TrackedRequest) -> bool {
    !reach.is_enough && reach.origins.iter().all(|origin| *origin < request.lines.sent)
}

/// A holdup with its rank. When looking for the decisive holdup, voters are left out in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct RankedHoldup {
    /// The reason, except that a slow disk ranks like a slow network.
    category: ReplicationDelayReason,
    /// A leader does not wait for its slowest voters, so those come first. Zero for other holdups.
    remaining_time: Reverse<Duration>,
    holdup: AckHoldup,
}

impl RankedHoldup {
    fn new(holdup: AckHoldup, ack: &AwaitedReplicationAck<'_>, stage: ReplicationStage) -> Self {
        match holdup.reason {
            ReplicationDelayReason::SlowNetwork | ReplicationDelayReason::SlowDisk => Self {
                category: ReplicationDelayReason::SlowNetwork,
                remaining_time: Reverse(ack.min_remaining_time(stage)),
                holdup,
            },
            reason => Self {
                category: reason,
                remaining_time: Reverse(Duration::ZERO),
                holdup,
            },
        }
    }
}

impl<'a> ClusterOutlook<'a> {
    /// Returns why a request is waiting now, or `None` if neither the cluster nor the trace shows
    /// why.
    pub fn explain_waiting_request(&self, request: &TrackedRequest) -> Option<WaitReason> {
        if let Some(entry) = &request.entry {
            return self.explain_uncommitted_entry(entry.position, request);
        }

        let server = self.cluster.node(request.server()?)?;
        if server.condition == Condition::Frozen {
            return Some(WaitReason::from_frozen_server(server.id, self.faults()));
        }
        if let Some(reason) = self.explain_forwarded_request(request, server.id) {
            return Some(reason);
        }

        // The only case left is a read that waits for a majority to confirm the leader.
        let is_read = matches!(request.content, RequestContent::Read(..));
        let is_leader = matches!(server.role, RoleView::Leader { .. });
        if !is_read || !is_leader {
            return None;
        }

        let reach = self.find_reachable_voters(server);
        if was_cut_off_before_request(&reach, request) {
            return Some(WaitReason::from_unreachable_majority(server.id, reach));
        }
        Some(WaitReason::new(WaitReasonKind::Unconfirmed(server.id), None))
    }

    /// Returns why a request that `forwarder` has forwarded to its leader is waiting.
    ///
    /// Returns `None` if the request is not in flight, and no problem has hit it or its answer.
    fn explain_forwarded_request(&self, request: &TrackedRequest, forwarder: NodeId) -> Option<WaitReason> {
        let carries_request = |view: &&MessageView| {
            let is_held = matches!(view.whereabouts, Whereabouts::Held { .. });
            !is_held
                && matches!(&view.envelope.message, Message::Forward(forward) if forward.id == request.id)
        };
        let Some(message) = self.cluster.messages.iter().find(carries_request) else {
            let incident = self.trace_facts().traffic.forward_incident(request.id)?;
            return Some(WaitReason::new(
                WaitReasonKind::NotForwarded(forwarder),
                incident.origin,
            ));
        };

        // A message stays in flight after its arrival only if its receiver is frozen.
        let leader = message.envelope.to;
        if message.whereabouts == Whereabouts::Arrived {
            return Some(WaitReason::from_frozen_server(leader, self.faults()));
        }

        if message.due.since(message.sent) > SLOW_MESSAGE {
            let kind = WaitReasonKind::HeldUp(forwarder, ReplicationDelayReason::SlowNetwork);
            let fault_line = self.faults().origin_of_slow_message(forwarder, leader);
            return Some(WaitReason::new(kind, fault_line));
        }
        Some(WaitReason::new(WaitReasonKind::OnTheWay, None))
    }

    /// Returns why the log entry of a request is not committed yet.
    fn explain_uncommitted_entry(&self, entry: LogPosition, request: &TrackedRequest) -> Option<WaitReason> {
        // Only a leader of the entry's term or a later one can commit it.
        let mut leaders = self.cluster.leaders();
        leaders.retain(|leader| leader.term >= entry.term);
        let Some(newest_leader) = leaders.first() else {
            return Some(WaitReason::new(WaitReasonKind::NoLeader, None));
        };

        let has_entry = |leader: &&NodeView| leader.log.term_at(entry.index) == Some(entry.term);
        let Some(leader) = leaders.iter().copied().find(has_entry) else {
            // If the logs are not fully known, a leader may have the entry after all.
            if !self.is_fully_observable() {
                return None;
            }
            return Some(WaitReason::new(WaitReasonKind::NotInLog(newest_leader.id), None));
        };

        let waited = self.cluster.now.since(request.at);
        if self.can_commit_by_counting(leader, entry.index) {
            return self.explain_missing_acks(leader, entry.index, waited);
        }

        // The entry is from an earlier term, so it waits for the first entry of the leader's term
        // (§5.4.2). If the commit was withheld and that entry is merely under way, name the rule.
        if let Some(index) = find_first_uncommitted_in_term(leader)
            && let Some(reason) = self.explain_missing_acks(leader, index, waited)
            && (reason.kind != WaitReasonKind::OnTheWay || !request.is_withheld())
        {
            return Some(reason);
        }
        Some(WaitReason::new(WaitReasonKind::EarlierTerm(leader.id), None))
    }

    /// Returns why a leader has too few acknowledgements of an entry, after it has `waited` for
    /// them.
    pub(super) fn explain_missing_acks(
        &self,
        leader: &'a NodeView,
        index: LogIndex,
        waited: Duration,
    ) -> Option<WaitReason> {
        if leader.condition == Condition::Frozen {
            return Some(WaitReason::from_frozen_server(leader.id, self.faults()));
        }

        if self.awaits_recount(leader, index) {
            let rule_change = self.faults().list_counting_rule_changes().max().flatten();
            return Some(WaitReason::new(
                WaitReasonKind::NotRecounted(leader.id),
                rule_change,
            ));
        }

        // Find where each missing acknowledgement is, and what delays it.
        let mut stages = BTreeMap::new();
        let mut holdups = BTreeMap::new();
        let mut obstacles = BTreeMap::new();
        for ack in self.awaited_acks(leader, index) {
            let voter = ack.voter.id;
            let stage = ack.determine_stage();
            stages.insert(voter, stage);
            if let Some(holdup) = ack.find_holdup(stage) {
                holdups.insert(voter, RankedHoldup::new(holdup, &ack, stage));
                obstacles.insert(voter, ack.collect_obstacles(holdup, waited));
            }
        }

        let members = self.effective_configuration(leader);
        let decisive_holdup = self
            .faults()
            .find_decisive_obstacle(&members, &holdups)
            .map(|ranked| ranked.holdup);

        // Unreachable voters are the reason if they cost the majority, or if the messages are
        // unknown.
        let reach = self.find_reachable_voters(leader);
        let is_blocked =
            decisive_holdup.is_some_and(|holdup| holdup.reason == ReplicationDelayReason::Blocked);
        if !reach.is_enough && (is_blocked || !self.is_fully_observable()) {
            return Some(WaitReason::from_unreachable_majority(leader.id, reach));
        }

        if let Some(holdup) = decisive_holdup {
            if holdup.origin.is_none() {
                return Some(WaitReason::new(
                    WaitReasonKind::HeldUp(leader.id, holdup.reason),
                    None,
                ));
            }
            let needed_faults = self
                .faults()
                .find_faults_needed_to_stall_quorum(&members, &obstacles, waited);
            return Some(build_reason_from_needed_faults(
                leader.id,
                holdup,
                &holdups,
                needed_faults,
            ));
        }

        // No holdup costs the majority. Check that enough acknowledgements are really under way.
        let is_under_way = |stage: &ReplicationStage| {
            matches!(
                stage,
                ReplicationStage::Request(_) | ReplicationStage::Disk(_) | ReplicationStage::Answer(_)
            )
        };
        let will_acknowledge = |voter| {
            // A joining server is a member before it exists.
            self.cluster.node(voter).is_some() && stages.get(&voter).is_none_or(is_under_way)
        };
        if self.faults().has_majority(&members, will_acknowledge) {
            return Some(WaitReason::new(WaitReasonKind::OnTheWay, None));
        }
        None
    }
}

/// Builds the reason for a leader whose acknowledgements are held up, with the needed faults as
/// causes.
///
/// The reason should be about a needed fault. So if the fault behind `decisive_holdup` is not
/// needed, the first other holdup with a needed fault takes its place.
fn build_reason_from_needed_faults(
    leader: NodeId,
    decisive_holdup: AckHoldup,
    holdups: &BTreeMap<NodeId, RankedHoldup>,
    mut needed_faults: Vec<StoryLineId>,
) -> WaitReason {
    let has_needed_fault =
        |holdup: &AckHoldup| holdup.origin.is_some_and(|line| needed_faults.contains(&line));
    let other_holdups = holdups.values().map(|ranked| ranked.holdup);
    let mut decisive_first = [decisive_holdup].into_iter().chain(other_holdups);
    let main_holdup = decisive_first.find(has_needed_fault).unwrap_or(decisive_holdup);

    // The main cause comes first.
    if let Some(main_cause) = main_holdup.origin {
        needed_faults.retain(|line| *line != main_cause);
        needed_faults.insert(0, main_cause);
    }
    WaitReason::new(WaitReasonKind::HeldUp(leader, main_holdup.reason), needed_faults)
}
