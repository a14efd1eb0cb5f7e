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
    /// Answers a new round of heartbeats at once, if the acknowledgement up to `through` must wait for the
    /// disk. Otherwise a leader would take followers with slow disks for lost, and step down.
    pub(crate) fn acknowledge_durable(&mut self, leader: NodeId, through: LogIndex, round: Round) {
        let Some(safeguards) = &mut self.safeguards else {
            return;
        };
        let last_round = std::mem::replace(&mut safeguards.round, round);

        // The response claims only what is on the disk already, so it is safe to send now. One for each round
        // is enough.
        let durable = self.state.volatile.durability.through;
        if round != last_round && durable < through {
            let reply = AppendEntriesResponse::Matched {
                through: durable,
                round,
            };
            self.draft(
                leader,
                Message::AppendEntriesResponse(reply),
                DurabilityRequirement::Log(durable),
            );
        }
    }

    /// Records that a long message of another server is arriving. Its heartbeats and responses wait
    /// behind that message, but it is alive.
    ///
    /// A follower tells its leader so, with a refusal in the leader's own term. That proves nothing about
    /// the log, a read or a lease.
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
            (volatile.heard, volatile.contact) = (Some(now), Some(now));

            // The answers to forwarded requests wait behind it, too. So their time limits begin again.
            for request in &mut volatile.passed_on {
                (request.since, request.sent) = (now, now);
            }

            // The leader gets no other response until its message is complete.
            let sign = Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm);
            self.draft(from, sign, DurabilityRequirement::Metadata);
        }
    }
}
