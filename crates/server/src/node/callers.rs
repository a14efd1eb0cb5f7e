//! Responses to client requests.

use bytes::Bytes;
use raft_consensus::durable::Store;
use raft_consensus::types::{
    AppendEntriesResponse, Envelope, LocalTime, LogIndex, LogPosition, Message, NodeId, Payload, ProposalId,
    Term,
};
use raft_consensus::{Answer, Input, Observer, ProposalOutcome, ProposalRefusal};

use super::io::answer_bytes;
use super::{ClientAnswer, Effects, Node, NodeInput};
use crate::machine::{Execution, StateMachine};

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Returns the requests whose result is not known yet. Reads come last.
    pub fn open_proposals(&self) -> impl Iterator<Item = ProposalId> + '_ {
        let is_not_read = |id: &ProposalId| !self.read_queries.contains_key(id);
        let appended = self.proposals.iter().map(|(_, id)| *id);
        let passed_on = &self.raft.state().volatile.passed_on;
        let forwarded = passed_on.iter().map(|request| request.id);
        let reads = self.read_queries.keys().copied();
        appended.chain(forwarded).filter(is_not_read).chain(reads)
    }

    /// Returns the number of reads that wait for the leader or for an entry.
    pub(crate) fn open_read_count(&self) -> usize {
        self.read_queries.len()
    }

    /// Refuses a request of a client, or one that another server has forwarded. Panics for other inputs.
    pub(crate) fn refuse(
        &mut self,
        now: LocalTime,
        request: NodeInput<S>,
        reason: ProposalRefusal,
        effects: &mut Effects<S>,
        observer: &mut impl Observer,
    ) {
        let refused = |id| (id, ClientAnswer::Refused(reason));
        match request {
            NodeInput::Request { id, .. } | NodeInput::Read { id, .. } => effects.answers.push(refused(id)),
            NodeInput::ProposeMany { first, commands } => {
                let ids = (first.number()..).take(commands.len()).map(ProposalId::new);
                effects.answers.extend(ids.map(refused));
            }
            NodeInput::Receive { message, .. } => {
                // The algorithm responds to the other server, so it must refuse this one message.
                self.raft.refuse_forwarded_requests(Some(reason));
                self.raft.absorb(now, Input::Receive(message), observer);
                self.raft.refuse_forwarded_requests(None);
            }
            _ => unreachable!("other inputs are no requests"),
        }
    }

    /// Handles the algorithm's answer to a request. The client gets a final answer now, or the request
    /// waits for an entry.
    pub(super) fn answer_client_or_keep_waiting(&mut self, answer: &Answer, effects: &mut Effects<S>) {
        let client_answer = match self.outcome_or_unknown_if_mismatched(answer) {
            ProposalOutcome::Appended(position) => {
                return self.await_entry_or_answer_now(answer.id, position, effects);
            }
            ProposalOutcome::ReadAt(index) => {
                self.reads_awaiting_apply.insert((index, answer.id));
                return;
            }
            ProposalOutcome::Unknown => ClientAnswer::Unknown,
            ProposalOutcome::Refused(ProposalRefusal::NotLeader { .. })
                if self.read_queries.contains_key(&answer.id) && self.is_full_follower() =>
            {
                ClientAnswer::Refused(ProposalRefusal::DiskFull)
            }
            ProposalOutcome::Refused(reason) => ClientAnswer::Refused(reason),
            ProposalOutcome::ChangeRefused(reason) => ClientAnswer::ChangeRefused(reason),
            ProposalOutcome::Joined(node) => ClientAnswer::Joined(node),
            ProposalOutcome::TransferStarted => ClientAnswer::TransferStarted,
            ProposalOutcome::TransferRefused(reason) => ClientAnswer::TransferRefused(reason),
        };
        self.read_queries.remove(&answer.id);
        effects.answers.push((answer.id, client_answer));
    }

    /// Returns the outcome if it fits the request, and `Unknown` otherwise. Another server answers
    /// a forwarded request, and its answer can be wrong.
    fn outcome_or_unknown_if_mismatched(&self, answer: &Answer) -> ProposalOutcome {
        let is_read = || self.read_queries.contains_key(&answer.id);
        let is_mismatch = match answer.outcome {
            ProposalOutcome::ReadAt(_) => !is_read(),
            ProposalOutcome::ChangeRefused(_)
            | ProposalOutcome::Joined(_)
            | ProposalOutcome::TransferStarted
            | ProposalOutcome::TransferRefused(_) => is_read(),
            ProposalOutcome::Appended(_) | ProposalOutcome::Refused(_) | ProposalOutcome::Unknown => false,
        };
        if is_mismatch {
            ProposalOutcome::Unknown
        } else {
            answer.outcome
        }
    }

    /// Lets a request wait until its entry is applied, or answers it now if waiting is useless.
    fn await_entry_or_answer_now(&mut self, id: ProposalId, position: LogPosition, effects: &mut Effects<S>) {
        let LogPosition { index, term } = position;
        let client_answer = if index <= self.raft.state().volatile.applied {
            // The entry was applied before the leader's response arrived, so its result is gone.
            ClientAnswer::Unknown
        } else if self.has_applied_term_after(term) {
            // Terms never decrease in a log, so the entry can't be committed any more.
            ClientAnswer::Overwritten { index }
        } else {
            let is_waiting = self.proposals.insert(position, id);
            if is_waiting {
                return;
            }
            // Another request already waits for the same entry.
            ClientAnswer::Unknown
        };
        self.read_queries.remove(&id);
        effects.answers.push((id, client_answer));
    }

    /// True if the last applied entry is of a later term than `term`.
    #[inline]
    fn has_applied_term_after(&self, term: Term) -> bool {
        // No entry has a later term than the server, so the usual case needs no look at the log.
        let current_term = self.raft.state().persistent.metadata.term;
        term < current_term
            && self
                .applied_term()
                .is_some_and(|applied_term| applied_term > term)
    }

    /// Completes the requests that waited for the index of an applied entry. Requests whose entry was
    /// replaced get `Overwritten`.
    #[inline]
    pub(super) fn complete_proposals_at(
        &mut self,
        position: LogPosition,
        payload: &Payload,
        execution: &Execution,
        applied_through: LogIndex,
        effects: &mut Effects<S>,
    ) {
        let LogPosition { index, term } = position;
        while let Some((awaited, id)) = self.proposals.pop_first_through(index) {
            // A request is a read if it has a query. Usually no read is open, which saves the search.
            let read_query = if self.read_queries.is_empty() {
                None
            } else {
                self.read_queries.remove(&id)
            };

            if awaited.term != term {
                effects.answers.push((id, ClientAnswer::Overwritten { index }));
            } else if let Some(query) = read_query {
                self.answer_read(id, query, applied_through, effects);
            } else {
                let client_answer = to_client_answer(position, payload, execution);
                effects.answers.push((id, client_answer));
            }
        }
    }

    /// Completes all requests of earlier terms when the first entry of `term` is applied. Terms
    /// never decrease in a log, so their entries can't be committed any more, not even at later
    /// indices.
    pub(super) fn fail_proposals_before_term(&mut self, term: Term, effects: &mut Effects<S>) {
        for (LogPosition { index, .. }, id) in self.proposals.take_before_term(term) {
            self.read_queries.remove(&id);
            effects.answers.push((id, ClientAnswer::Overwritten { index }));
        }
    }

    /// Times out the requests that have waited too long for an uncommitted entry, because this server may
    /// never get it. Also tells the host the next deadline.
    pub(super) fn time_out_stalled_requests(
        &mut self,
        now: LocalTime,
        effects: &mut Effects<S>,
        observer: &mut impl Observer,
    ) {
        let commit = self.raft.state().volatile.commit;
        let has_commit_advanced = effects.commit.is_some();
        if !self.has_requests_waiting_after(commit) {
            self.waiting_since = None;
        } else if self.waiting_since.is_none() || has_commit_advanced {
            self.waiting_since = Some(now);
        }

        let mut entry_deadline = self.waiting_since.map(|since| self.raft.entry_wait_end(since));
        // After a pause, a server must first process the messages that arrived in the meantime. So requests
        // time out only in the step for `EndWaits`, or on a removed server, which gets no further entries.
        let is_timeout_step = std::mem::take(&mut self.is_ending_waits);
        let may_time_out = is_timeout_step || self.raft.is_removed();
        if may_time_out && entry_deadline.is_some_and(|deadline| deadline <= now) {
            entry_deadline = None;
            self.waiting_since = None;
            self.time_out_requests_after(commit, effects, observer);
        }

        effects.waits_due = entry_deadline.into_iter().chain(self.raft.waits_due(now)).min();
    }

    /// True if a read or a proposal waits for an entry after `index`.
    fn has_requests_waiting_after(&self, index: LogIndex) -> bool {
        let last_read = self.reads_awaiting_apply.last();
        last_read.is_some_and(|(awaited, _)| *awaited > index) || self.proposals.has_any_after(index)
    }

    /// Completes the requests that wait for an entry after the commit index. Reads have no effect,
    /// so they are refused. The result of a command is unknown, because it can still take effect.
    fn time_out_requests_after(
        &mut self,
        commit: LogIndex,
        effects: &mut Effects<S>,
        observer: &mut impl Observer,
    ) {
        let refusal = self.refusal_for_stalled_reads();
        let proposals = self.proposals.take_after(commit).into_iter().map(|(_, id)| id);
        let lowest_key_after_commit = (commit.next(), ProposalId::new(0));
        let reads = self.reads_awaiting_apply.split_off(&lowest_key_after_commit);

        let answer_count_before = effects.answers.len();
        for id in proposals.chain(reads.into_iter().map(|(_, id)| id)) {
            let is_read = self.read_queries.remove(&id).is_some();
            let client_answer = if is_read {
                ClientAnswer::Refused(refusal)
            } else {
                ClientAnswer::Unknown
            };
            effects.answers.push((id, client_answer));
        }

        let timed_out_count = effects.answers.len() - answer_count_before;
        self.raft.note_ended_waits(timed_out_count, observer);
    }

    /// Returns why this server refuses the reads whose entries have not arrived.
    fn refusal_for_stalled_reads(&self) -> ProposalRefusal {
        let refusal = self.raft.reason_not_to_serve();
        let is_real_follower = self.is_hosted && !self.raft.is_leader();
        match refusal {
            ProposalRefusal::NotLeader { .. } if self.is_full_follower() => ProposalRefusal::DiskFull,
            ProposalRefusal::NotLeader { leader: Some(leader) } if is_real_follower => {
                ProposalRefusal::Behind { leader }
            }
            _ => refusal,
        }
    }

    /// True if this server would serve reads as a follower, but its disk keeps it from following.
    fn is_full_follower(&self) -> bool {
        self.is_hosted
            && self.settings.raft.reroute
            && !self.raft.is_leader()
            && self.lacks_disk_room_to_follow()
    }

    /// Replaces "no effect" by "unknown" for requests that two leaders may have accepted. The other
    /// leader may have executed them.
    pub(super) fn mark_repeated_requests_unknown(&mut self, effects: &mut Effects<S>) {
        if self.repeated_requests.is_empty() {
            return;
        }
        for (id, client_answer) in &mut effects.answers {
            let was_repeated = self.repeated_requests.remove(id);
            if was_repeated && client_answer.denies_effect() {
                *client_answer = ClientAnswer::Unknown;
            }
        }
    }

    /// Answers the reads whose index is applied. They wait while another thread has the state machine.
    pub(super) fn answer_applied_reads(&mut self, effects: &mut Effects<S>) {
        if self.is_machine_away() {
            return;
        }

        let applied = self.raft.state().volatile.applied;
        while let Some(&(index, id)) = self.reads_awaiting_apply.first()
            && index <= applied
        {
            self.reads_awaiting_apply.pop_first();
            let query = self.read_queries.remove(&id);
            let query = query.expect("the query stays until the read is answered");
            self.answer_read(id, query, applied, effects);
        }
    }

    /// Queries the state machine, or queues the read if the host runs the queries.
    fn answer_read(&mut self, id: ProposalId, query: Bytes, applied: LogIndex, effects: &mut Effects<S>) {
        if let Some(due_reads) = &mut self.due_reads {
            due_reads.push((id, query));
        } else {
            let answer = self.machine().query(&query);
            effects.answers.push((id, ClientAnswer::Read { applied, answer }));
        }
    }

    /// Returns the reads that may be answered from the current or any later state. After the first call,
    /// the node leaves all queries to its host.
    pub(crate) fn take_due_reads(&mut self) -> impl Iterator<Item = (ProposalId, Bytes)> {
        self.due_reads.get_or_insert_default().drain(..)
    }

    /// See [`Raft::note_arriving`](raft_consensus::Raft::note_arriving). While a long message from the
    /// leader arrives, waiting requests do not time out.
    pub(crate) fn on_message_arriving(&mut self, now: LocalTime, from: NodeId) {
        self.raft.note_arriving(now, from);
        if self.raft.state().role.leader() == Some(from) {
            self.waiting_since = None;
        }
    }

    /// Restarts the timeout of waiting requests if a follower reports that a long message is arriving.
    ///
    /// The follower reports that with a `StaleTerm` response in the leader's own term.
    pub(super) fn extend_waits_on_progress(&mut self, now: LocalTime, envelope: &Envelope) {
        let is_stale_term_response = matches!(
            envelope.message,
            Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm)
        );
        if self.is_hosted
            && is_stale_term_response
            && envelope.term == self.raft.state().persistent.metadata.term
            && self.waiting_since.is_some()
        {
            self.waiting_since = Some(now);
        }
    }
}

/// Returns the result of a request whose entry was applied.
#[inline]
fn to_client_answer(position: LogPosition, payload: &Payload, execution: &Execution) -> ClientAnswer {
    let index = position.index;
    match execution {
        Execution::Refused(reason) => ClientAnswer::SessionRefused {
            index,
            reason: *reason,
        },
        Execution::Opened(session) => ClientAnswer::SessionOpened(*session),
        Execution::Closed(session) => ClientAnswer::SessionClosed(*session),
        Execution::Executed(answer) | Execution::Repeated(answer) => ClientAnswer::Done {
            index,
            answer: answer.clone(),
        },
        Execution::AnswerLost => ClientAnswer::AnswerLost,
        Execution::Nothing | Execution::Expired(_) => ClientAnswer::Done {
            index,
            answer: answer_bytes(execution, payload),
        },
    }
}
