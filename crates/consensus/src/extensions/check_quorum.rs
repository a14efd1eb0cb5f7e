//! CheckQuorum and leader stickiness (thesis §4.2.3, §6.2, §6.4.1).
//!
//! CheckQuorum has two parts:
//!
//! - A leader that has not heard from a majority for an election timeout steps down.
//! - A server that heard from a leader less than an election timeout ago ignores other candidates,
//!   and does not start an election. This is leader stickiness. A leader that heard from a majority
//!   within that time can rely on it.
//!
//! Leader stickiness comes before the rule that servers adopt higher terms (§5.1). Otherwise the
//! higher term of a candidate would depose the leader.

use std::collections::BTreeSet;

use crate::event::{Event, Observer, Quiet, emit};
use crate::io::TimerChange;
use crate::quorum::{self, Election};
use crate::raft::Raft;
use crate::rule::Rule;
use crate::state::{Leader, Role};
use crate::types::{ElectionOrigin, LocalTime, Message, NodeId};

impl Raft {
    /// Returns why a vote request must be ignored, or `None`. Requests after a leadership transfer
    /// are never ignored, because the leader itself asked for the election.
    pub(crate) fn reason_to_ignore_candidate(&self, message: &Message) -> Option<Quiet> {
        match message {
            Message::RequestVote(request) if request.origin == ElectionOrigin::Timeout => {
                self.reason_to_abstain()
            }
            _ => None,
        }
    }

    /// Returns why this server must neither start an election nor vote, or `None`. Only CheckQuorum
    /// restricts it.
    pub(crate) fn reason_to_abstain(&self) -> Option<Quiet> {
        if !self.settings.protections.check_quorum {
            return None;
        }
        self.leader_stickiness_reason()
            .or_else(|| self.reason_to_abstain_after_restart())
    }

    /// Returns a reason to ignore candidates if this server heard from a leader, or as a leader from a
    /// majority, less than an election timeout ago.
    pub(crate) fn leader_stickiness_reason(&self) -> Option<Quiet> {
        if !self.rules().keeps(Rule::PromiseRunOut) {
            return None;
        }
        let timeout = self.settings.election_timeout;
        if let Role::Leader(leader) = &self.state.role {
            return self.has_heard_quorum(leader).then_some(Quiet::Leads);
        }

        let last_heard_leader = self.state.volatile.heard?;
        let elapsed = self.batch.now.since(last_heard_leader);
        (elapsed < timeout).then(|| Quiet::HeardLeader {
            ago_nanos: saturating_nanos(elapsed),
            promise_nanos: saturating_nanos(timeout),
        })
    }

    /// Returns a reason to ignore candidates if this server restarted less than an election timeout ago. It
    /// does not know when it last heard from a leader. On the first start ever there was no leader before.
    fn reason_to_abstain_after_restart(&self) -> Option<Quiet> {
        let timeout = self.settings.election_timeout;
        let elapsed = self.batch.now.since(self.settings.started);
        let has_restarted = self.settings.incarnation.number() > 1;
        let must_abstain =
            has_restarted && elapsed < timeout && self.rules().keeps(Rule::RestartedVoterQuiet);
        must_abstain.then(|| Quiet::Restarted {
            ago_nanos: saturating_nanos(elapsed),
            promise_nanos: saturating_nanos(timeout),
        })
    }

    /// Returns the servers that a leader heard from within the last election timeout, including
    /// itself.
    fn recently_heard_from(&self, leader: &Leader) -> BTreeSet<NodeId> {
        let now = self.batch.now;
        let is_recent = |heard: LocalTime| now.since(heard) < self.settings.election_timeout;
        let peers = leader
            .peers
            .iter()
            .filter(|(_, peer)| is_recent(peer.heard))
            .map(|(id, _)| *id);
        peers.chain([self.id()]).collect()
    }

    /// True if the leader heard from a majority of each voter set within the last election timeout.
    fn has_heard_quorum(&self, leader: &Leader) -> bool {
        let heard = self.recently_heard_from(leader);
        quorum::election(
            &self.deciding_configuration(),
            self.threshold(),
            &heard,
            &BTreeSet::new(),
        ) == Election::Won
    }

    /// Thesis §6.2: a leader that does not hear from a majority steps down, so that clients look
    /// for another leader.
    pub(crate) fn check_quorum(&mut self, observer: &mut impl Observer) {
        let Role::Leader(leader) = &self.state.role else {
            return;
        };
        if !self.settings.protections.check_quorum || self.has_heard_quorum(leader) {
            return;
        }

        let heard = self.build_tally(&self.recently_heard_from(leader), &BTreeSet::new());
        emit(observer, || Event::LostQuorum { heard });
        self.become_follower(None, observer);
        self.batch.election = Some(TimerChange::Restart);
    }
}

fn saturating_nanos(duration: std::time::Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}
