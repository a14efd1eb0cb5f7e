//! Linearizable reads (§8, thesis §6.4): a read returns the result of every write that was
//! acknowledged before the read began.
//!
//! - **Log read**: the leader appends an entry and serves the read when the entry is applied. This
//!   is always safe, and as slow as a write.
//! - **ReadIndex**: the leader stores its commit index as the read index. It then sends heartbeats.
//!   When a majority has answered, the leader knows that it was not deposed, and serves the read.
//!   All waiting reads share one round of heartbeats.
//! - **Lease read**: the leader serves the read without heartbeats, as long as a majority ignores
//!   other candidates. The lease is measured from the moment at which the confirmed heartbeats were
//!   *sent*. It is shorter than an election timeout, because clocks can run at different speeds. It
//!   ends for the rest of the term when the leader sends TimeoutNow, because voters accept that
//!   candidate immediately.
//!
//! A new leader does not know which entries are committed before it has committed one of its own
//! term (§8). Until then all reads wait.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use crate::event::{Event, Observer, emit};
use crate::quorum;
use crate::raft::Raft;
use crate::rule::Rule;
use crate::state::{Confirmed, Leader, Lease, Reading, Role, Transfer, WaitingRead};
use crate::types::{
    Caller, ClientRequest, Entry, LocalTime, LogIndex, LogPosition, NodeId, ProposalOutcome, ProposalRefusal,
    ReadWay, Round,
};

const MILLION: u64 = 1_000_000;

/// Maximum number of unanswered rounds whose start times a leader keeps.
const MAX_OPEN_ROUNDS: usize = 1024;

impl Raft {
    /// Serves a read in the requested way, or refuses it.
    pub(crate) fn on_read(&mut self, caller: Caller, way: ReadWay, observer: &mut impl Observer) {
        if let Some(reason) = self.reason_to_refuse_read(way) {
            emit(observer, || Event::ReadRefused { reason });
            let outcome = ProposalOutcome::Refused(reason);
            return self.answer_client(caller, outcome);
        }

        match way {
            // Every state has applied index 0, so the read doesn't wait.
            ReadWay::Local => self.answer_client(caller, ProposalOutcome::ReadAt(LogIndex::GENESIS)),
            ReadWay::Log => self.read_through_log(caller, observer),
            ReadWay::Index => self.queue_read_for_heartbeat_round(caller, observer),
            ReadWay::Lease => match self.remaining_lease() {
                Some(remaining) if self.knows_commit() => self.serve_by_lease(caller, remaining, observer),
                Some(_) | None => {
                    emit(observer, || Event::NoLease);
                    self.queue_read_for_heartbeat_round(caller, observer);
                }
            },
        }
    }

    /// Returns the reason to refuse a read, or `None`. A log read needs an entry, so the limits for
    /// proposals apply to it.
    fn reason_to_refuse_read(&self, way: ReadWay) -> Option<ProposalRefusal> {
        match (way, &self.state.role) {
            (ReadWay::Local, _) | (ReadWay::Index | ReadWay::Lease, Role::Leader(_)) => None,
            (_, role @ (Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_))) => {
                Some(ProposalRefusal::NotLeader {
                    leader: role.leader(),
                })
            }
            (ReadWay::Log, Role::Leader(leader)) => {
                if let Some(Transfer { target, .. }) = leader.transfer {
                    return Some(ProposalRefusal::Transferring { target });
                }
                let weight = leader.uncommitted;
                let limit = self.settings.limits.uncommitted_weight;
                let is_full = self.exceeds_uncommitted_limit(weight, 0);
                is_full.then_some(ProposalRefusal::TooMuchUncommitted { weight, limit })
            }
        }
    }

    fn read_through_log(&mut self, caller: Caller, observer: &mut impl Observer) {
        let index = self.append(Entry::noop(self.term()));
        emit(observer, || Event::ReadAppended { index });
        let outcome = ProposalOutcome::Appended(LogPosition::new(index, self.term()));
        self.answer_client(caller, outcome);
        self.advance_commit(observer);
    }

    fn serve_by_lease(&mut self, caller: Caller, remaining: Duration, observer: &mut impl Observer) {
        let index = self.state.volatile.commit;
        let left_nanos = u64::try_from(remaining.as_nanos()).unwrap_or(u64::MAX);
        emit(observer, || Event::ReadByLease { index, left_nanos });

        // No heartbeat precedes this answer, so the follower may not know the commit index yet.
        self.batch.awaiting_commit.extend(caller.remote_node());
        let outcome = ProposalOutcome::ReadAt(index);
        self.answer_client(caller, outcome);
    }

    /// Thesis §6.4, steps 1 to 3: stores the read index, if it is known already, and starts a round
    /// of heartbeats.
    fn queue_read_for_heartbeat_round(&mut self, caller: Caller, observer: &mut impl Observer) {
        if !self.knows_commit() {
            self.append_late_noop(observer);
        }

        let round = self.begin_round_for_read();
        let index = self.knows_commit().then_some(self.state.volatile.commit);
        emit(observer, || Event::ReadWaits { round, index });

        let since = self.batch.now;
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        leader.reading.waiting.push(WaitingRead {
            caller,
            round,
            index,
            since,
        });

        // A leader that is the only voter needs no response.
        self.confirm_heartbeat_rounds(observer);
        self.serve_confirmed_reads(observer);
    }

    /// Starts the round of heartbeats that a new read must wait for, and returns it.
    ///
    /// Only heartbeats that are sent after the read arrived prove that the leader was not deposed before
    /// (thesis §6.4).
    fn begin_round_for_read(&mut self) -> Round {
        if !self.rules().keeps(Rule::ReadStartsRound)
            && let Role::Leader(leader) = &self.state.role
            && let Some(&(open_round, _)) = leader.reading.open.back()
        {
            return open_round;
        }
        self.begin_heartbeat_round()
    }

    /// §8: true if the leader knows the current commit index, because it has committed an entry of
    /// its own term.
    fn knows_commit(&self) -> bool {
        let committed_term = self.state.persistent.log.term_at(self.state.volatile.commit);
        committed_term == Some(self.term()) || !self.rules().keeps(Rule::NoopBeforeReads)
    }

    /// Starts a round of heartbeats and returns it. All inputs until the next flush share one round. Returns
    /// round 0 if this server is not the leader.
    pub(crate) fn begin_heartbeat_round(&mut self) -> Round {
        let Role::Leader(leader) = &mut self.state.role else {
            return Round::default();
        };
        if !self.batch.is_round_begun {
            let reading = &mut leader.reading;
            reading.round = reading.round.next();
            reading.open.push_back((reading.round, self.batch.now));
            thin_out_open_rounds(&mut reading.open);
        }
        let round = leader.reading.round;
        self.batch.is_round_begun = true;
        round
    }

    /// Marks the open rounds that a majority of each voter set has answered as confirmed.
    pub(crate) fn confirm_heartbeat_rounds(&mut self, observer: &mut impl Observer) {
        let Role::Leader(leader) = &self.state.role else {
            return;
        };
        if leader.reading.open.is_empty() {
            return;
        }
        let majority_round = quorum::agreed(&self.deciding_configuration(), self.threshold(), |peer| {
            self.latest_round_answered_by(leader, peer)
        });

        let lease_starts_at_sending = self.rules().keeps(Rule::LeaseStartsAtSending);
        let now = self.batch.now;
        let Role::Leader(Leader { reading, .. }) = &mut self.state.role else {
            return;
        };

        // Close all rounds up to the majority's. Only the newest one is remembered, for reads and the lease.
        let mut newest_confirmed = None;
        while let Some(&(round, sent)) = reading.open.front()
            && round <= majority_round
        {
            let sent = if lease_starts_at_sending { sent } else { now };
            newest_confirmed = Some(Confirmed { round, sent });
            reading.open.pop_front();
        }
        let Some(confirmed) = newest_confirmed else { return };
        reading.confirmed = Some(confirmed);

        // Report the round only if a read waits for it.
        let round = confirmed.round;
        if reading.waiting.iter().any(|read| read.round <= round) {
            emit(observer, || Event::RoundConfirmed {
                round,
                by: self.voters_that_answered(majority_round),
            });
        }
    }

    /// Returns the latest round that a server has answered. The leader itself has always answered
    /// its current round.
    fn latest_round_answered_by(&self, leader: &Leader, peer: NodeId) -> Round {
        match leader.peers.get(&peer) {
            _ if peer == self.id() => leader.reading.round,
            Some(progress) => progress.round,
            None => Round::default(),
        }
    }

    /// Returns the voters that have answered round `through` or a later one.
    fn voters_that_answered(&self, through: Round) -> BTreeSet<NodeId> {
        let mut voters = self.deciding_configuration().all_voters();
        match &self.state.role {
            Role::Leader(leader) => {
                voters.retain(|&peer| self.latest_round_answered_by(leader, peer) >= through);
            }
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => voters.clear(),
        }
        voters
    }

    /// Answers the reads whose round is confirmed and whose read index is known.
    pub(crate) fn serve_confirmed_reads(&mut self, observer: &mut impl Observer) {
        let has_waiting_reads =
            matches!(&self.state.role, Role::Leader(leader) if !leader.reading.waiting.is_empty());
        if !has_waiting_reads {
            return;
        }

        let needs_round = self.needs_round_for_reads();
        let knows_commit = self.knows_commit();
        let commit = self.state.volatile.commit;
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        let confirmed_round = leader.reading.confirmed.map(|confirmed| confirmed.round);
        let is_confirmed =
            |read: &WaitingRead| confirmed_round.is_some_and(|round| read.round <= round) || !needs_round;

        // A read first gets its read index, and is served once its round is confirmed, too. Reads wait in
        // order, so none can take a step unless the oldest one can. If each new read scanned all others, a
        // burst of them would take longer than an election timeout. Only servers with safeguards skip the
        // scan: in the playground, switching a rule can upset the order.
        let oldest = &leader.reading.waiting[0];
        let can_oldest_advance = if oldest.index.is_some() {
            is_confirmed(oldest)
        } else {
            knows_commit
        };
        if self.safeguards.is_some() && !can_oldest_advance {
            return;
        }

        // Fill in missing read indices, and take out the reads that are ready.
        let mut ready_reads = Vec::new();
        leader.reading.waiting.retain_mut(|read| {
            if read.index.is_none() && knows_commit {
                read.index = Some(commit);
            }
            match read.index {
                Some(index) if is_confirmed(read) => {
                    ready_reads.push((read.caller, index));
                    false
                }
                Some(_) | None => true,
            }
        });

        for (caller, index) in ready_reads {
            emit(observer, || Event::ReadConfirmed { index });
            let outcome = ProposalOutcome::ReadAt(index);
            self.answer_client(caller, outcome);
        }
    }

    /// §8: a leader must exchange heartbeats with a majority before it answers a read, because it
    /// may have been deposed.
    fn needs_round_for_reads(&self) -> bool {
        self.rules().keeps(Rule::ReadIndexQuorum)
    }

    /// Returns the remaining time of the lease, or `None` if there is no valid lease.
    fn remaining_lease(&self) -> Option<Duration> {
        let remaining = self.lease_end()?.since(self.batch.now);
        (!remaining.is_zero()).then_some(remaining)
    }

    /// Returns the end of the lease on the server's own clock, or `None` if there is none. The time
    /// can be in the past.
    pub fn lease_end(&self) -> Option<LocalTime> {
        let Role::Leader(Leader { reading, .. }) = &self.state.role else {
            return None;
        };
        let confirmed = reading.confirmed?;

        // The confirmed round must have started while leases were valid.
        let is_round_eligible = match reading.lease {
            Lease::Off | Lease::Void => false,
            Lease::From(round) => confirmed.round >= round,
        };
        let has_lease = is_round_eligible && self.may_lease();
        has_lease.then(|| confirmed.sent.after(self.lease_length()))
    }

    /// Thesis §6.4.1: a lease requires followers that ignore other candidates. Only CheckQuorum
    /// makes them do so.
    fn may_lease(&self) -> bool {
        let protections = self.settings.protections;
        let is_protected = protections.check_quorum || !self.rules().keeps(Rule::LeaseNeedsCheckQuorum);
        protections.lease && is_protected
    }

    /// Returns the duration of a lease: the minimum election timeout, reduced by the maximum clock
    /// drift.
    fn lease_length(&self) -> Duration {
        if !self.rules().keeps(Rule::LeaseAllowsForDrift) {
            return self.settings.election_timeout;
        }

        // timeout / (1 + drift), in integers.
        let timeout_nanos = u64::try_from(self.settings.election_timeout.as_nanos()).unwrap_or(u64::MAX);
        let fastest_rate_ppm = u128::from(MILLION) + u128::from(self.settings.drift_ppm);
        let nanos = u128::from(timeout_nanos) * u128::from(MILLION) / fastest_rate_ppm;
        Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }

    /// Creates the read state of a new leader, with its first round of heartbeats open. If leases are on,
    /// they are valid from this round on.
    pub(crate) fn initial_read_state(&self) -> Reading {
        let round = Round::default().next();
        let uses_leases = self.settings.protections.lease;
        Reading {
            round,
            open: VecDeque::from([(round, self.batch.now)]),
            confirmed: None,
            waiting: Vec::new(),
            lease: if uses_leases {
                Lease::From(round)
            } else {
                Lease::Off
            },
        }
    }

    /// Invalidates the lease for the rest of the term. After TimeoutNow, voters accept the target
    /// as a candidate at any time.
    pub(crate) fn void_lease(&mut self) {
        if !self.rules().keeps(Rule::TransferEndsLease) {
            return;
        }
        if let Role::Leader(leader) = &mut self.state.role {
            leader.reading.lease = Lease::Void;
        }
    }

    /// Makes leases valid only from the next round on. Called when leases are switched on, or when
    /// a setting changes that they depend on. Responses to earlier rounds were sent under the old
    /// settings.
    pub(crate) fn invalidate_lease_until_next_round(&mut self) {
        let Role::Leader(Leader { reading, .. }) = &mut self.state.role else {
            return;
        };
        match reading.lease {
            Lease::Off | Lease::From(_) => reading.lease = Lease::From(reading.round.next()),
            Lease::Void => {}
        }
    }

    /// Refuses the waiting reads with `NotLeader`, because this leader steps down.
    ///
    /// After a leadership transfer, a server with safeguards instead forwards the reads of its own clients
    /// to the next leader.
    pub(crate) fn refuse_or_forward_waiting_reads(&mut self, observer: &mut impl Observer) {
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        let reads = std::mem::take(&mut leader.reading.waiting);
        let may_forward = self.safeguards.is_some() && self.settings.reroute;
        let successor = match leader.transfer {
            Some(transfer) if may_forward => Some(transfer.target),
            Some(_) | None => None,
        };

        if !reads.is_empty() {
            let count = reads.len();
            emit(observer, || Event::WaitingReadsRefused { count });
        }

        let outcome = ProposalOutcome::Refused(ProposalRefusal::NotLeader { leader: None });
        for read in reads {
            match (read.caller, successor) {
                (Caller::Here(id), Some(successor)) => {
                    self.queue_for_leader(successor, id, ClientRequest::Read(ReadWay::Index));
                }
                _ => self.answer_client(read.caller, outcome),
            }
        }
    }
}

/// Limits the memory for unanswered rounds: if there are too many, drops every second one. The
/// oldest one stays. An answer to a dropped round confirms the previous one, which started earlier,
/// so leases stay safe.
fn thin_out_open_rounds(open: &mut VecDeque<(Round, LocalTime)>) {
    if open.len() > MAX_OPEN_ROUNDS {
        let mut is_kept = false;
        open.retain(|_| {
            is_kept = !is_kept;
            is_kept
        });
    }
}
