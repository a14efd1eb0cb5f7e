//! Responses to client requests.

use bytes::Bytes;
use raft_consensus::durable::Store;
use raft_consensus::types::{
    AppendEntriesResponse, Envelope, LocalTime, LogIndex, LogPosition, Message, NodeId, Payload, ProposalId,
    Term,
};
use raft_consensus::{Answer, Input, Observer, ProposalOutcome, ProposalRefusal};

use super::io::answer_of;
use super::{ClientAnswer, Effects, Node, NodeInput};
use crate::machine::{Execution, StateMachine};

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Returns the requests whose result is not known yet. Reads come last.
    pub fn open_proposals(&self) -> impl Iterator<Item = ProposalId> + '_ {
        let is_not_read = |id: &ProposalId| !self.queries.contains_key(id);
        let forwarded = self
            .raft
            .state()
            .volatile
            .passed_on
            .iter()
            .map(|forwarded| forwarded.id);
        let proposals = self
            .proposals
            .iter()
            .map(|(_, id)| *id)
            .chain(forwarded)
            .filter(is_not_read);
        proposals.chain(self.queries.keys().copied())
    }

    /// Returns the number of reads that wait for the leader or for an entry.
    pub(crate) fn open_reads(&self) -> usize {
        self.queries.len()
    }

    /// Refuses a request of a client, or one that another server has forwarded.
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
                self.raft.__private_refuse_forwarded(Some(reason));
                self.raft.absorb(now, Input::Receive(message), observer);
                self.raft.__private_refuse_forwarded(None);
            }
            _ => unreachable!("other inputs are no requests"),
        }
    }

    pub(super) fn note_answer(&mut self, answer: &Answer, effects: &mut Effects<S>) {
        let end = match self.checked_outcome(answer) {
            ProposalOutcome::Appended(position) => return self.await_entry(answer.id, position, effects),
            ProposalOutcome::ReadAt(index) => {
                self.ready.insert((index, answer.id));
                return;
            }
            ProposalOutcome::Unknown => ClientAnswer::Unknown,
            ProposalOutcome::Refused(reason) => ClientAnswer::Refused(reason),
            ProposalOutcome::ChangeRefused(reason) => ClientAnswer::ChangeRefused(reason),
            ProposalOutcome::Joined(node) => ClientAnswer::Joined(node),
            ProposalOutcome::TransferStarted => ClientAnswer::TransferStarted,
            ProposalOutcome::TransferRefused(reason) => ClientAnswer::TransferRefused(reason),
        };
        self.queries.remove(&answer.id);
        effects.answers.push((answer.id, end));
    }

    /// Returns the outcome if it fits the request, and `Unknown` otherwise. Another server answers
    /// a forwarded request, and its answer can be wrong.
    fn checked_outcome(&self, answer: &Answer) -> ProposalOutcome {
        let is_mismatch = match answer.outcome {
            ProposalOutcome::ReadAt(_) => !self.queries.contains_key(&answer.id),
            ProposalOutcome::ChangeRefused(_)
            | ProposalOutcome::Joined(_)
            | ProposalOutcome::TransferStarted
            | ProposalOutcome::TransferRefused(_) => self.queries.contains_key(&answer.id),
            ProposalOutcome::Appended(_) | ProposalOutcome::Refused(_) | ProposalOutcome::Unknown => false,
        };
        if is_mismatch {
            ProposalOutcome::Unknown
        } else {
            answer.outcome
        }
    }

    /// Waits until the entry is applied. If it was applied before the leader's response arrived,
    /// its result is unknown. If the log already has a later term at an earlier index, the entry
    /// can't be committed any more, because terms never decrease in a log.
    fn await_entry(&mut self, id: ProposalId, position: LogPosition, effects: &mut Effects<S>) {
        let LogPosition { index, term } = position;
        let state = self.raft.state();
        let applied = state.volatile.applied;
        // The term of an entry never exceeds the term of the server.
        let may_be_past = term < state.persistent.metadata.term;
        let reached = may_be_past
            .then(|| state.persistent.log.term_at(applied))
            .flatten();
        let end = if index <= applied {
            ClientAnswer::Unknown
        } else if reached.is_some_and(|reached| reached > term) {
            ClientAnswer::Overwritten { index }
        } else if self.proposals.insert(position, id) {
            return;
        } else {
            ClientAnswer::Unknown
        };
        self.queries.remove(&id);
        effects.answers.push((id, end));
    }

    /// Completes the requests that waited for this index, when an entry is applied there. Requests
    /// for replaced entries get `Overwritten`.
    #[inline]
    pub(super) fn end_proposals(
        &mut self,
        position: LogPosition,
        payload: &Payload,
        execution: &Execution,
        reached: LogIndex,
        effects: &mut Effects<S>,
    ) {
        let LogPosition { index, term } = position;
        while let Some((entry, id)) = self.proposals.take_through(index) {
            let query = if self.queries.is_empty() {
                None
            } else {
                self.queries.remove(&id)
            };
            let end = match (entry.term == term, query) {
                (true, None) => end_of(position, payload, execution),
                (true, Some(query)) => {
                    self.answer_read((id, query), reached, effects);
                    continue;
                }
                (false, _) => ClientAnswer::Overwritten { index },
            };
            effects.answers.push((id, end));
        }
    }

    /// Completes all requests of earlier terms when the first entry of `term` is applied. Terms
    /// never decrease in a log, so their entries can't be committed any more, not even at later
    /// indices.
    pub(super) fn end_proposals_before(&mut self, term: Term, effects: &mut Effects<S>) {
        for (LogPosition { index, .. }, id) in self.proposals.take_before(term) {
            self.queries.remove(&id);
            effects.answers.push((id, ClientAnswer::Overwritten { index }));
        }
    }

    /// Answers requests that have waited too long for an entry. This server may never get it.
    pub(super) fn end_stalled_waits(
        &mut self,
        now: LocalTime,
        effects: &mut Effects<S>,
        observer: &mut impl Observer,
    ) {
        let commit = self.raft.state().volatile.commit;
        let is_read_waiting = self.ready.last().is_some_and(|(index, _)| *index > commit);
        if !is_read_waiting && !self.proposals.is_past(commit) {
            self.waiting_since = None;
        } else if self.waiting_since.is_none() || effects.commit.is_some() {
            self.waiting_since = Some(now);
        }
        let mut entry_due = self.waiting_since.map(|since| self.raft.entry_wait_end(since));
        // After a pause, a server must first process the messages that arrived in the meantime.
        let is_ending = std::mem::take(&mut self.is_ending_waits) || self.raft.is_removed();
        if entry_due.take_if(|due| is_ending && *due <= now).is_some() {
            self.waiting_since = None;
            self.end_waits_past(commit, effects, observer);
        }
        effects.waits_due = entry_due.into_iter().chain(self.raft.waits_due(now)).min();
    }

    /// Completes the requests that wait for an entry after the commit index. Reads have no effect,
    /// so they are refused. The result of a command is unknown, because it can still take effect.
    fn end_waits_past(&mut self, commit: LogIndex, effects: &mut Effects<S>, observer: &mut impl Observer) {
        let refusal = self.raft.reason_not_to_serve();
        let proposals = self.proposals.take_past(commit).into_iter().map(|(_, id)| id);
        let reads = self.ready.split_off(&(commit.next(), ProposalId::new(0)));
        let before = effects.answers.len();
        for id in proposals.chain(reads.into_iter().map(|(_, id)| id)) {
            let end = match self.queries.remove(&id) {
                Some(_) => ClientAnswer::Refused(refusal),
                None => ClientAnswer::Unknown,
            };
            effects.answers.push((id, end));
        }
        self.raft
            .note_ended_waits(effects.answers.len() - before, observer);
    }

    /// Replaces "no effect" by "unknown" for requests that two leaders may have accepted. The other
    /// leader may have executed them.
    pub(super) fn correct_repeated(&mut self, effects: &mut Effects<S>) {
        if self.repeated.is_empty() {
            return;
        }
        for (id, end) in &mut effects.answers {
            if self.repeated.remove(id) && end.denies_effect() {
                *end = ClientAnswer::Unknown;
            }
        }
    }

    /// Answers the reads whose index is applied.
    pub(super) fn answer_ready(&mut self, effects: &mut Effects<S>) {
        let applied = self.raft.state().volatile.applied;
        while let Some(&(index, id)) = self.ready.first()
            && !self.is_machine_away()
            && index <= applied
        {
            self.ready.pop_first();
            let query = self.queries.remove(&id);
            let query = query.expect("the query stays until the read is answered");
            self.answer_read((id, query), applied, effects);
        }
    }

    fn answer_read(&mut self, (id, query): (ProposalId, Bytes), applied: LogIndex, effects: &mut Effects<S>) {
        if let Some(due) = &mut self.due_reads {
            due.push((id, query));
        } else {
            let answer = self.machine().query(&query);
            effects.answers.push((id, ClientAnswer::Read { applied, answer }));
        }
    }

    /// Returns the reads that this and every later state may answer. From the first call on, the node
    /// leaves all queries to its host.
    pub(crate) fn take_due_reads(&mut self) -> impl Iterator<Item = (ProposalId, Bytes)> {
        self.due_reads.get_or_insert_default().drain(..)
    }

    /// See [`Raft::note_arriving`](raft_consensus::Raft::note_arriving). Requests wait for such a
    /// message of the leader.
    pub(crate) fn note_arriving(&mut self, now: LocalTime, from: NodeId) {
        self.raft.note_arriving(now, from);
        if self.raft.state().role.leader() == Some(from) {
            self.waiting_since = None;
        }
    }

    /// Requests at a leader wait for the long message that a follower says it is receiving.
    pub(super) fn note_sign_of_progress(&mut self, now: LocalTime, envelope: &Envelope) {
        if self.is_hosted
            && matches!(
                envelope.message,
                Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm)
            )
            && envelope.term == self.raft.state().persistent.metadata.term
        {
            self.waiting_since = self.waiting_since.and(Some(now));
        }
    }
}

/// Returns the result of a request whose entry was applied.
#[inline]
fn end_of(position: LogPosition, payload: &Payload, execution: &Execution) -> ClientAnswer {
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
        Execution::Nothing | Execution::Expired(_) => ClientAnswer::Done {
            index,
            answer: answer_of(execution, payload),
        },
    }
}
