//! Keeps a slow disk or a long message from looking like a lost server.
//!
//! In Figure 2, heartbeats and their responses wait behind both. A follower would then campaign, or a leader
//! would step down, although all servers work.

use crate::batch::DurabilityRequirement;
use crate::io::TimerChange;
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{AppendEntriesResponse, LocalTime, LogIndex, Message, NodeId, Round};

impl Raft {
    /// True if a timeout must be ignored, because the current batch has restarted or stopped its timer.
    ///
    /// The host learns of that change only at the next flush. If it was busy for long, its old timer has expired
    /// while the leader's heartbeats were waiting.
    pub(crate) fn is_timeout_outdated(&self, change_in_batch: Option<TimerChange>) -> bool {
        self.safeguards.is_some() && change_in_batch.is_some()
    }

    /// Answers a new round of heartbeats at once, if the acknowledgement up to `through` must wait for the
    /// disk. Otherwise a leader would consider followers with slow disks lost, and step down.
    pub(crate) fn acknowledge_durable_prefix(&mut self, leader: NodeId, through: LogIndex, round: Round) {
        let Some(safeguards) = &mut self.safeguards else {
            return;
        };
        let last_round = std::mem::replace(&mut safeguards.last_leader_round, round);

        // The response claims only what is on the disk already, so it is safe to send now. One for each round
        // is enough.
        let durable = self.state.volatile.durability.through;
        let is_new_round = round != last_round;
        let must_wait_for_disk = durable < through;
        if is_new_round && must_wait_for_disk {
            let response = AppendEntriesResponse::Matched {
                through: durable,
                round,
            };
            self.queue_message(
                leader,
                Message::AppendEntriesResponse(response),
                DurabilityRequirement::Log(durable),
            );
        }
    }

    /// Reports that a long message from another server is still arriving. That server is alive, although its
    /// heartbeats and responses wait behind the message.
    ///
    /// A follower shows its leader that it is alive, too: it sends a refusal in the leader's own term. That
    /// proves nothing about the log, a read or a lease.
    pub fn note_arriving(&mut self, now: LocalTime, from: NodeId) {
        self.batch.now = now;
        if let Role::Leader(leader) = &mut self.state.role {
            if let Some(peer) = leader.peers.get_mut(&from) {
                peer.heard = now;
            }
        } else if self.state.role.leader() == Some(from) {
            // The message counts as a heartbeat.
            self.batch.election = Some(TimerChange::Restart);
            let volatile = &mut self.state.volatile;
            volatile.heard = Some(now);
            volatile.contact = Some(now);

            // The answers to forwarded requests wait behind it, too. So their time limits begin again.
            for request in &mut volatile.passed_on {
                request.since = now;
                request.sent = now;
            }

            // The leader gets no other response until its message is complete.
            let sign_of_life = Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm);
            self.queue_message(from, sign_of_life, DurabilityRequirement::Metadata);
        }
    }
}
