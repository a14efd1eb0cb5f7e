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
    pub(crate) fn on_read(&mut self, caller: Caller, way: ReadWay, observer: &mut impl Observer) {
        if let Some(reason) = self.reason_to_refuse_read(way) {
            emit(observer, || Event::ReadRefused { reason });
            let outcome = ProposalOutcome::Refused(reason);
            return self.answer(caller, outcome);
        }
        match way {
            ReadWay::Log => self.read_through_log(caller, observer),
            ReadWay::Index => self.wait_for_round(caller, observer),
            ReadWay::Lease => match self.lease_left() {
                Some(left) if self.knows_commit() => self.serve_by_lease(caller, left, observer),
                Some(_) | None => {
                    emit(observer, || Event::NoLease);
                    self.wait_for_round(caller, observer);
                }
            },
        }
    }

    /// Returns the reason to refuse a read, or `None`. A log read needs an entry, so the limits for
    /// proposals apply to it.
    fn reason_to_refuse_read(&self, way: ReadWay) -> Option<ProposalRefusal> {
        let Role::Leader(leader) = &self.state.role else {
            let leader = self.state.role.leader();
            return Some(ProposalRefusal::NotLeader { leader });
        };
        match way {
            ReadWay::Index | ReadWay::Lease => None,
            ReadWay::Log => {
                if let Some(Transfer { target, .. }) = leader.transfer {
                    return Some(ProposalRefusal::Transferring { target });
                }
                let (weight, limit) = (leader.uncommitted, self.settings.limits.uncommitted_weight);
                let is_full = self.is_full(weight, 0);
                is_full.then_some(ProposalRefusal::TooMuchUncommitted { weight, limit })
            }
        }
    }

    fn read_through_log(&mut self, caller: Caller, observer: &mut impl Observer) {
        let index = self.append(Entry::noop(self.term()));
        emit(observer, || Event::ReadAppended { index });
        let outcome = ProposalOutcome::Appended(LogPosition::new(index, self.term()));
        self.answer(caller, outcome);
        self.advance_commit(observer);
    }

    fn serve_by_lease(&mut self, caller: Caller, left: Duration, observer: &mut impl Observer) {
        let index = self.state.volatile.commit;
        let left_nanos = u64::try_from(left.as_nanos()).unwrap_or(u64::MAX);
        emit(observer, || Event::ReadByLease { index, left_nanos });
        // No heartbeat precedes this answer, so the follower may not know the commit index yet.
        self.batch.awaiting_commit.extend(caller.remote_node());
        let outcome = ProposalOutcome::ReadAt(index);
        self.answer(caller, outcome);
    }

    /// Thesis §6.4, steps 1 to 3: stores the read index, if it is known already, and starts a round
    /// of heartbeats.
    fn wait_for_round(&mut self, caller: Caller, observer: &mut impl Observer) {
        if !self.knows_commit() {
            self.append_late_noop(observer);
        }

        let round = self.round_for_read();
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
        self.confirm_rounds(observer);
        self.serve_reads(observer);
    }

    /// Thesis §6.4: only heartbeats that are sent after the read arrived prove that the leader was
    /// not deposed before.
    fn round_for_read(&mut self) -> Round {
        let started = match &self.state.role {
            Role::Leader(leader) => leader.reading.open.back().map(|(round, _)| *round),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        };
        let joined = started.filter(|_| !self.rules().keeps(Rule::ReadStartsRound));
        joined.unwrap_or_else(|| self.begin_round())
    }

    /// §8: true if the leader knows the current commit index, because it has committed an entry of
    /// its own term.
    fn knows_commit(&self) -> bool {
        let committed = self.state.persistent.log.term_at(self.state.volatile.commit);
        committed == Some(self.term()) || !self.rules().keeps(Rule::NoopBeforeReads)
    }

    /// Starts a round of heartbeats. All inputs until the next flush share it.
    pub(crate) fn begin_round(&mut self) -> Round {
        let (now, is_begun) = (self.batch.now, self.batch.is_round_begun);
        let Role::Leader(leader) = &mut self.state.role else {
            return Round::default();
        };
        if !is_begun {
            leader.reading.round = leader.reading.round.next();
            leader.reading.open.push_back((leader.reading.round, now));
            thin_out(&mut leader.reading.open);
        }
        let round = leader.reading.round;
        self.batch.is_round_begun = true;
        round
    }

    /// Finds the latest round that a majority of each voter set has answered.
    pub(crate) fn confirm_rounds(&mut self, observer: &mut impl Observer) {
        let starts_at_sending = self.rules().keeps(Rule::LeaseStartsAtSending);
        let now = self.batch.now;
        let through = match &self.state.role {
            Role::Leader(leader) if !leader.reading.open.is_empty() => {
                quorum::agreed(&self.deciding_configuration(), |peer| {
                    self.round_answered(leader, peer)
                })
            }
            Role::Leader(_) | Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => return,
        };
        let Role::Leader(Leader { reading, .. }) = &mut self.state.role else {
            return;
        };
        let mut newest = None;
        while let Some(&(round, sent)) = reading.open.front()
            && round <= through
        {
            let sent = if starts_at_sending { sent } else { now };
            newest = Some(Confirmed { round, sent });
            reading.open.pop_front();
        }
        let Some(confirmed) = newest else { return };
        reading.confirmed = Some(confirmed);
        let round = confirmed.round;
        if reading.waiting.iter().any(|read| read.round <= round) {
            emit(observer, || Event::RoundConfirmed {
                round,
                by: self.voters_that_answered(through),
            });
        }
    }

    /// Returns the latest round that a server has answered. The leader itself has always answered
    /// its current round.
    fn round_answered(&self, leader: &Leader, peer: NodeId) -> Round {
        match leader.peers.get(&peer) {
            _ if peer == self.id() => leader.reading.round,
            Some(progress) => progress.round,
            None => Round::default(),
        }
    }

    fn voters_that_answered(&self, through: Round) -> BTreeSet<NodeId> {
        let mut voters = self.deciding_configuration().all_voters();
        match &self.state.role {
            Role::Leader(leader) => voters.retain(|&peer| self.round_answered(leader, peer) >= through),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => voters.clear(),
        }
        voters
    }

    /// Answers the reads whose round is confirmed and whose read index is known.
    pub(crate) fn serve_reads(&mut self, observer: &mut impl Observer) {
        match &self.state.role {
            Role::Leader(leader) if !leader.reading.waiting.is_empty() => {}
            Role::Leader(_) | Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => return,
        }
        let needs_round = self.needs_round_for_reads();
        let (knows, commit) = (self.knows_commit(), self.state.volatile.commit);
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        let confirmed = leader.reading.confirmed.map(|confirmed| confirmed.round);
        let is_confirmed = |read: &WaitingRead| Some(read.round) <= confirmed || !needs_round;

        // Reads wait in order, so the oldest is the first to change. If each new read looked at all others, a
        // burst of them would take longer than an election timeout. In a lesson, a switched rule can upset
        // the order.
        let oldest = &leader.reading.waiting[0];
        let has_news = if oldest.index.is_some() {
            is_confirmed(oldest)
        } else {
            knows
        };
        if self.safeguards.is_some() && !has_news {
            return;
        }

        let mut served = Vec::new();
        leader.reading.waiting.retain_mut(|read| {
            read.index = read.index.or(knows.then_some(commit));
            let ready = read.index.filter(|_| is_confirmed(read));
            served.extend(ready.map(|index| (read.caller, index)));
            ready.is_none()
        });
        for (caller, index) in served {
            emit(observer, || Event::ReadConfirmed { index });
            let outcome = ProposalOutcome::ReadAt(index);
            self.answer(caller, outcome);
        }
    }

    /// §8: a leader must exchange heartbeats with a majority before it answers a read, because it
    /// may have been deposed.
    fn needs_round_for_reads(&self) -> bool {
        self.rules().keeps(Rule::ReadIndexQuorum)
    }

    /// Returns the remaining time of the lease, or `None` if there is no valid lease.
    fn lease_left(&self) -> Option<Duration> {
        let left = self.lease_end()?.since(self.batch.now);
        (!left.is_zero()).then_some(left)
    }

    /// Returns the end of the lease on the server's own clock, or `None` if there is none. The time
    /// can be in the past.
    pub fn lease_end(&self) -> Option<LocalTime> {
        let Role::Leader(Leader { reading, .. }) = &self.state.role else {
            return None;
        };
        let confirmed = reading.confirmed?;
        let is_since = match reading.lease {
            Lease::Off | Lease::Void => false,
            Lease::From(round) => confirmed.round >= round,
        };
        let counts = is_since && self.may_lease();
        counts.then(|| confirmed.sent.after(self.lease_length()))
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
        let timeout = u64::try_from(self.settings.election_timeout.as_nanos()).unwrap_or(u64::MAX);
        let drift = u128::from(MILLION) + u128::from(self.settings.drift_ppm);
        let nanos = u128::from(timeout) * u128::from(MILLION) / drift;
        Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }

    /// Creates the first round of a new leader. If leases are on, they are valid from this round
    /// on.
    pub(crate) fn first_round(&self) -> Reading {
        let round = Round::default().next();
        let is_on = self.settings.protections.lease;
        Reading {
            round,
            open: VecDeque::from([(round, self.batch.now)]),
            confirmed: None,
            waiting: Vec::new(),
            lease: if is_on { Lease::From(round) } else { Lease::Off },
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
    pub(crate) fn renew_lease(&mut self) {
        let Role::Leader(Leader { reading, .. }) = &mut self.state.role else {
            return;
        };
        match reading.lease {
            Lease::Off | Lease::From(_) => reading.lease = Lease::From(reading.round.next()),
            Lease::Void => {}
        }
    }

    /// Refuses all waiting reads with `NotLeader`, because this server is no longer the leader.
    pub(crate) fn end_reads(&mut self, observer: &mut impl Observer) {
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        let reads = std::mem::take(&mut leader.reading.waiting);
        let may_keep = self.safeguards.is_some() && self.settings.reroute;
        let successor = leader
            .transfer
            .filter(|_| may_keep)
            .map(|transfer| transfer.target);
        if !reads.is_empty() {
            let count = reads.len();
            emit(observer, || Event::WaitingReadsRefused { count });
        }
        let outcome = ProposalOutcome::Refused(ProposalRefusal::NotLeader { leader: None });
        for read in reads {
            match (read.caller, successor) {
                (Caller::Here(id), Some(successor)) => {
                    self.keep_for(successor, id, ClientRequest::Read(ReadWay::Index));
                }
                _ => self.answer(read.caller, outcome),
            }
        }
    }
}

/// Limits the memory for unanswered rounds: if there are too many, drops every second one. The
/// oldest one stays. An answer to a dropped round confirms the previous one, which started earlier,
/// so leases stay safe.
fn thin_out(open: &mut VecDeque<(Round, LocalTime)>) {
    if open.len() > MAX_OPEN_ROUNDS {
        let mut is_kept = false;
        open.retain(|_| {
            is_kept = !is_kept;
            is_kept
        });
    }
}

/// True if the values are valid for a log that ends at `last`: rounds are in order and have
/// started, and no read index is past the end.
pub(crate) fn is_valid(reading: &Reading, last: LogIndex) -> bool {
    let rounds = reading.open.iter().map(|(round, _)| *round);
    let confirmed = reading.confirmed.iter().map(|confirmed| confirmed.round);
    let is_in_order = confirmed
        .chain(rounds)
        .is_sorted_by(|earlier, later| earlier < later);
    let is_begun = |round: Round| round <= reading.round;
    let newest = reading.open.back().map(|(round, _)| *round);
    is_in_order
        && newest
            .or(reading.confirmed.map(|confirmed| confirmed.round))
            .is_none_or(is_begun)
        && reading
            .waiting
            .iter()
            .all(|read| is_begun(read.round) && read.index.is_none_or(|index| index <= last))
}
