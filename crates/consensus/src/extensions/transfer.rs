//! Leadership transfer (thesis §3.10): a leader makes another server its successor.
//!
//! The leader stops accepting proposals, and brings the target's log up to date. It then sends TimeoutNow,
//! and the target starts an election at once. The leader gives up after an election timeout.

use crate::batch::DurabilityRequirement;
use crate::event::{Event, IgnoreReason, Observer, emit};
use crate::raft::Raft;
use crate::state::{Role, Transfer, TransferStage};
use crate::types::{
    Caller, ElectionOrigin, LogIndex, Message, MessageKind, NodeId, ProposalOutcome, TimeoutNow,
    TransferRefusal,
};

impl Raft {
    /// Starts the leadership transfer that a client asks for, or refuses it.
    pub(crate) fn on_leadership_transfer_request(
        &mut self,
        caller: Caller,
        target: NodeId,
        observer: &mut impl Observer,
    ) {
        let outcome = if let Some(reason) = self.reason_to_refuse_transfer(target) {
            emit(observer, || Event::TransferRefused { reason });
            ProposalOutcome::TransferRefused(reason)
        } else {
            self.begin_transfer(target, observer);
            ProposalOutcome::TransferStarted
        };
        self.answer_client(caller, outcome);
    }

    fn reason_to_refuse_transfer(&self, target: NodeId) -> Option<TransferRefusal> {
        let Role::Leader(leader) = &self.state.role else {
            let leader = self.state.role.leader();
            return Some(TransferRefusal::NotLeader { leader });
        };
        if let Some(transfer) = leader.transfer {
            return Some(TransferRefusal::UnderWay {
                target: transfer.target,
            });
        }
        if target == self.id() || !self.configuration().is_member(target) {
            return Some(TransferRefusal::NoSuchTarget);
        }

        // An outgoing voter could win the election. But it would have to step down when the joint
        // configuration ends.
        if !self.configuration().voters.contains(&target) {
            return Some(TransferRefusal::NoVote { target });
        }
        None
    }

    /// True while this leader transfers its leadership. It must not append entries then: voters
    /// would refuse a target whose log is shorter.
    pub(crate) fn is_transferring(&self) -> bool {
        matches!(&self.state.role, Role::Leader(leader) if leader.transfer.is_some())
    }

    pub(crate) fn begin_transfer(&mut self, target: NodeId, observer: &mut impl Observer) {
        let last = self.state.persistent.log.last_index();
        let since = self.batch.now;
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };

        let matched = leader
            .peers
            .get(&target)
            .map_or(LogIndex::GENESIS, |peer| peer.matched);
        leader.transfer = Some(Transfer {
            target,
            since,
            stage: TransferStage::CatchingUp,
        });
        emit(observer, || Event::TransferStarted {
            target,
            matched,
            last,
        });
        self.send_timeout_now_when_ready(observer);
    }

    /// Sends TimeoutNow to the target when the target has all entries.
    ///
    /// A removed leader first waits until all entries are committed. It would never learn of later
    /// commits and could not answer its clients. Then it steps down.
    pub(crate) fn send_timeout_now_when_ready(&mut self, observer: &mut impl Observer) {
        let last = self.state.persistent.log.last_position();
        let removed_at = self.own_removal_index();
        if removed_at.is_some() && self.state.volatile.commit < last.index {
            return;
        }
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        let Some(transfer) = &mut leader.transfer else {
            return;
        };
        let target = transfer.target;

        let matched = leader
            .peers
            .get(&target)
            .map_or(LogIndex::GENESIS, |peer| peer.matched);
        let is_already_sent = transfer.stage == TransferStage::Asked;
        let target_lacks_entries = matched < last.index;
        if is_already_sent || target_lacks_entries {
            return;
        }

        transfer.stage = TransferStage::Asked;
        self.void_lease();
        emit(observer, || Event::TransferAsked { target });
        if let Some(index) = removed_at {
            self.step_down_after_removal(index, observer);
        }
        self.queue_message(
            target,
            Message::TimeoutNow(TimeoutNow { last }),
            DurabilityRequirement::Metadata,
        );
    }

    /// Aborts a transfer that takes longer than an election timeout (thesis §3.10).
    pub(crate) fn abort_timed_out_transfer(&mut self, observer: &mut impl Observer) {
        let now = self.batch.now;
        let timeout = self.settings.election_timeout;
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        let is_late = |transfer: &mut Transfer| now.since(transfer.since) >= timeout;
        let Some(Transfer { target, .. }) = leader.transfer.take_if(is_late) else {
            return;
        };

        // A removed leader must step down even without a successor.
        if let Some(index) = self.own_removal_index() {
            return self.step_down_after_removal(index, observer);
        }
        emit(observer, || Event::TransferAborted { target });

        // Continue the membership change that the transfer postponed. If the leader has not committed an
        // entry of its term yet, a joint configuration ends with that commit instead.
        if self.may_change_membership() || !self.configuration().is_joint() {
            self.act_on_committed_configuration(observer);
        }
    }

    /// Starts an election immediately, because the leader asked for it.
    ///
    /// A delayed request must not disturb the cluster. So the sender must be the current leader,
    /// and the log must contain all its entries.
    pub(crate) fn on_timeout_now(&mut self, from: NodeId, request: TimeoutNow, observer: &mut impl Observer) {
        let is_from_leader = match &self.state.role {
            Role::Follower(follower) => follower.leader == Some(from),
            Role::PreCandidate(_) | Role::Candidate(_) | Role::Leader(_) => false,
        };
        let may_campaign = self.is_voter() && self.has_next_term() && !self.is_installing();

        if is_from_leader && may_campaign && self.state.persistent.log.last_position() >= request.last {
            self.campaign(ElectionOrigin::Transfer, observer);
        } else {
            Self::report_ignored_message(from, MessageKind::TimeoutNow, IgnoreReason::OutOfDate, observer);
        }
    }
}
