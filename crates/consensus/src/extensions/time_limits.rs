//! Time limits for client requests.
//!
//! A client gets an answer even if its server never learns the outcome. This happens if the server
//! was removed, is partitioned, or leads without a majority. All limits are multiples of the
//! minimum election timeout:
//!
//! - A server that knows that it was removed ends all waits immediately, because it receives no
//!   more entries.
//! - A server that is not the leader and can't reach a majority ends them after
//!   [`NO_CONTACT_LIMIT`].
//! - Any other server ends them after [`NO_PROGRESS_LIMIT`]. If a request waits for an entry, this
//!   time starts again whenever the commit index advances.
//!
//! If a request may have taken effect, the answer is "unknown". Reads have no effect, so they are
//! refused.

use std::time::Duration;

use crate::event::{Event, Observer, emit};
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{LocalTime, NodeId, ProposalOutcome, ProposalRefusal};

/// Number of election timeouts without contact to a majority after which a server that is not the
/// leader ends all waits.
pub(crate) const NO_CONTACT_LIMIT: u32 = 2;

/// Number of election timeouts without progress after which a server ends any wait.
pub(crate) const NO_PROGRESS_LIMIT: u32 = 4;

impl Raft {
    /// Returns the deadline for a client that waits for an entry. The host must then answer without it.
    /// `since` is the start of the wait, or the last time that the commit index advanced.
    pub fn entry_wait_end(&self, since: LocalTime) -> LocalTime {
        if self.is_removed() {
            since
        } else {
            self.wait_deadline(since)
        }
    }

    /// Returns the next time at which the host must call [`end_waits`](Self::end_waits), or `None`
    /// if the core has no waiting requests.
    pub fn waits_due(&self, now: LocalTime) -> Option<LocalTime> {
        let oldest_forwarded = self.state.volatile.passed_on.front();
        let forwarding_deadline =
            oldest_forwarded.map(|request| self.next_forwarding_check(request.since, now));

        let oldest_read = match &self.state.role {
            Role::Leader(leader) => leader.reading.waiting.first(),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        };
        let read_deadline = oldest_read.map(|read| self.wait_deadline(read.since));

        [forwarding_deadline, read_deadline].into_iter().flatten().min()
    }

    /// Returns when the forwarded requests must be checked next. The oldest one has waited from `since` on.
    fn next_forwarding_check(&self, since: LocalTime, now: LocalTime) -> LocalTime {
        let mut deadline = self.wait_deadline(since);
        if deadline <= now {
            // Large requests get more time to reach the leader.
            deadline = self.extended_wait_deadline(since, self.forwarding_transit_time());
        }

        // Forwarded requests have further time limits, for example for sending them again. None is shorter
        // than a quarter of an election timeout, so check at least that often.
        let periodic_check = now.after(self.settings.election_timeout / 4);
        deadline.min(periodic_check)
    }

    /// Answers all clients whose time limit has passed, and repeats forwarded requests that were
    /// probably lost.
    pub fn end_waits(&mut self, now: LocalTime, observer: &mut impl Observer) {
        self.batch.now = now;
        self.refuse_timed_out_reads();
        self.advance_forwarded_requests(observer);
    }

    /// Returns the reason to refuse a read that this server can't serve.
    pub fn reason_not_to_serve(&self) -> ProposalRefusal {
        if self.is_removed() {
            ProposalRefusal::NotAMember
        } else {
            let leader = self.state.role.leader();
            ProposalRefusal::NotLeader { leader }
        }
    }

    /// Emits [`Event::WaitsEnded`]. `requests` is the number of requests that the host has answered without
    /// the entries that they waited for.
    pub fn note_ended_waits(&self, requests: usize, observer: &mut impl Observer) {
        emit(observer, || Event::WaitsEnded {
            requests,
            commit: self.state.volatile.commit,
            is_removed: self.is_removed(),
        });
    }

    /// Returns the time at which a wait that began at `since` ends, if the server was not removed.
    pub(crate) fn wait_deadline(&self, since: LocalTime) -> LocalTime {
        self.extended_wait_deadline(since, Duration::ZERO)
    }

    /// Like `wait_deadline`, with `extra_time` that counts only while the server has contact to a majority.
    pub(crate) fn extended_wait_deadline(&self, since: LocalTime, extra_time: Duration) -> LocalTime {
        let no_progress_limit = self.election_timeouts(NO_PROGRESS_LIMIT);
        let no_progress_deadline = since.after(no_progress_limit.saturating_add(extra_time));
        if self.is_leader() {
            return no_progress_deadline;
        }

        let last_contact = self.state.volatile.contact.unwrap_or_default().max(since);
        let no_contact_deadline = last_contact.after(self.election_timeouts(NO_CONTACT_LIMIT));
        no_progress_deadline.min(no_contact_deadline)
    }

    pub(crate) fn election_timeouts(&self, count: u32) -> Duration {
        self.settings.election_timeout.saturating_mul(count)
    }

    /// True if the server knows that a committed configuration has removed it.
    pub fn is_removed(&self) -> bool {
        !self.is_leader() && self.has_removed(self.id())
    }

    /// True if server `id` was removed: the latest configuration is committed and does not contain it,
    /// although its ID was already assigned. The last condition excludes servers that have just
    /// joined.
    pub fn has_removed(&self, id: NodeId) -> bool {
        let (index, latest) = self.state.persistent.log.latest_configuration();
        *index <= self.state.volatile.commit && id <= latest.last_id && !latest.is_member(id)
    }

    /// Refuses reads that have waited too long. A leader without a majority could never answer
    /// them.
    fn refuse_timed_out_reads(&mut self) {
        let now = self.batch.now;
        let limit = self.election_timeouts(NO_PROGRESS_LIMIT);
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };

        // The oldest reads come first.
        let waiting = &mut leader.reading.waiting;
        let late_count = waiting.partition_point(|read| now.since(read.since) >= limit);
        let late_reads: Vec<_> = waiting.drain(..late_count).collect();

        let outcome = ProposalOutcome::Refused(ProposalRefusal::NotLeader { leader: None });
        for read in late_reads {
            self.answer_client(read.caller, outcome);
        }
    }
}
