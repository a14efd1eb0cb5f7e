//! Queries to the state machine. Slow ones must not delay heartbeats, so the apply thread answers them.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use raft_consensus::durable::Store;
use raft_consensus::types::{LocalTime, LogIndex, ProposalRefusal};

use crate::engine::apply::TURN;
use crate::engine::conditions::ConditionalReads;
use crate::engine::mailbox::ReplyChannel;
use crate::machine::StateMachine;
use crate::node::budget::MemoryBudgetShare;
use crate::node::{Applying, ClientAnswer, Node, StateQuery, Work};

/// The most queries in a task. A task can end early, so it must be cheap to make.
const TASK_MAX: usize = 256;

/// The bytes that each waiting read counts. A longer query also counts its length.
const READ_BYTES: usize = 256;

/// A long query. It counts until it is dropped, wherever it waits.
struct CountedQueryBytes(Bytes, Arc<AtomicU64>);

impl AsRef<[u8]> for CountedQueryBytes {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

impl Drop for CountedQueryBytes {
    fn drop(&mut self) {
        self.1.fetch_sub(self.0.len() as u64, Ordering::Relaxed);
    }
}

/// Queries that the current state may answer, in the order in which they became due.
pub(crate) struct ReadQueue {
    waiting: VecDeque<(StateQuery, ReplyChannel)>,
    pub(crate) conditions: ConditionalReads,
    /// The bytes of all [`CountedQueryBytes`] queries.
    counted: Arc<AtomicU64>,
    /// The answers that must be sent.
    pub(crate) answered: Vec<(ReplyChannel, ClientAnswer)>,
    applying: Applying,
    /// When a query was last slow.
    slow: Option<Instant>,
    /// While the apply thread has queries: the index of its state, and when it got them.
    lent: Option<(LogIndex, Instant)>,
    /// True if the last task was queries. They take turns with entries, so that neither starves.
    were_last: bool,
}

impl ReadQueue {
    /// The main thread answers again when no query was slow for this many turns.
    const CALM_TURNS: u32 = 5_000;

    pub(crate) fn new(applying: Applying) -> Self {
        Self {
            waiting: VecDeque::new(),
            conditions: ConditionalReads::default(),
            counted: Arc::default(),
            answered: Vec::new(),
            applying,
            slow: None,
            lent: None,
            were_last: false,
        }
    }

    /// Returns the query of a new read, or a refusal if too many reads wait.
    pub(crate) fn admit<M: StateMachine, S: Store>(
        &self,
        query: Bytes,
        node: &Node<M, S>,
    ) -> Result<Bytes, ProposalRefusal> {
        self.check_room(node)?;
        if query.len() <= READ_BYTES {
            return Ok(query);
        }

        self.counted.fetch_add(query.len() as u64, Ordering::Relaxed);
        Ok(Bytes::from_owner(CountedQueryBytes(
            query,
            Arc::clone(&self.counted),
        )))
    }

    /// Returns a refusal if too many reads wait.
    pub(crate) fn check_room<M: StateMachine, S: Store>(
        &self,
        node: &Node<M, S>,
    ) -> Result<(), ProposalRefusal> {
        let count = self.waiting.len() + node.open_reads();
        let weight = (count * READ_BYTES) as u64 + self.counted.load(Ordering::Relaxed);
        let limit = node.share(MemoryBudgetShare::WAITING_READS);
        if weight >= limit {
            return Err(ProposalRefusal::TooMuchUncommitted { weight, limit });
        }
        Ok(())
    }

    pub(crate) fn add(&mut self, query: StateQuery, reply: ReplyChannel) {
        self.waiting.push_back((query, reply));
    }

    /// Lets the parked conditions see a new state. Returns the time after which to call this again.
    pub(crate) fn resume_conditions<M: StateMachine, S: Store>(
        &mut self,
        node: &Node<M, S>,
        now: LocalTime,
    ) -> Option<Duration> {
        let volatile = &node.state().volatile;
        match self.conditions.pause_left(volatile.applied, now) {
            Some(Duration::ZERO) => {
                for (closure, caller) in self.conditions.begin_round(now) {
                    self.add(StateQuery::Condition(closure), ReplyChannel::Once(caller));
                }
            }
            Some(pause) => return Some(pause),
            // They have seen the last state that this server will ever have.
            None if node.is_removed() && volatile.applied == volatile.commit => {
                for (_, caller) in self.conditions.begin_round(now) {
                    self.answered.push((
                        ReplyChannel::Once(caller),
                        ClientAnswer::Refused(ProposalRefusal::NotAMember),
                    ));
                }
            }
            None => {}
        }
        None
    }

    fn settle(&mut self, query: StateQuery, reply: ReplyChannel, applied: LogIndex, answer: Bytes) {
        match (query, reply) {
            (StateQuery::Condition(closure), ReplyChannel::Once(caller)) if answer == StateQuery::NOT_YET => {
                self.conditions.park(closure, applied, caller);
            }
            (_, reply) => self
                .answered
                .push((reply, ClientAnswer::Read { applied, answer })),
        }
    }

    /// Gives up all queries, when the server stops.
    pub(crate) fn abandon(&mut self) -> impl Iterator<Item = ReplyChannel> {
        self.waiting.drain(..).map(|(_, reply)| reply)
    }

    /// Answers quick queries. Returns the next task for the apply thread.
    pub(crate) fn next_work<M: StateMachine, S: Store>(&mut self, node: &mut Node<M, S>) -> Option<Work<M>> {
        if node.is_machine_away() {
            return None;
        }
        let applied = node.state().volatile.applied;
        if !self.waiting.is_empty() && self.applying == Applying::Here {
            self.answer_here(node.machine(), applied);
        }
        if (std::mem::take(&mut self.were_last) || self.waiting.is_empty())
            && let Some(work) = node.take_work()
        {
            return Some(work);
        }
        self.waiting.front()?;
        (self.lent, self.were_last) = (Some((applied, Instant::now())), true);
        let queries = self.waiting.iter().take(TASK_MAX);
        node.take_queries(queries.map(|(query, _)| query.clone()).collect())
    }

    fn answer_here(&mut self, machine: &impl StateMachine, applied: LogIndex) {
        let begun = Instant::now();
        self.slow.take_if(|slow| begun - *slow > TURN * Self::CALM_TURNS);
        let mut count = 0;
        while self.slow.is_none()
            && let Some((query, reply)) = self.waiting.pop_front()
        {
            let answer = query.ask(machine);
            self.settle(query, reply, applied, answer);
            count += 1;
            if begun.elapsed() > TURN {
                return self.note_time(begun, count);
            }
        }
    }

    /// Takes the answers of the apply thread.
    pub(crate) fn finish(&mut self, answers: Vec<Bytes>) {
        let Some((applied, begun)) = self.lent.take() else {
            return;
        };
        self.note_time(begun, answers.len());
        for answer in answers {
            if let Some((query, reply)) = self.waiting.pop_front() {
                self.settle(query, reply, applied, answer);
            }
        }
    }

    /// Many quick queries can fill a turn, and a busy computer can delay any. Neither makes them slow.
    fn note_time(&mut self, begun: Instant, count: usize) {
        if begun.elapsed() / u32::try_from(count.max(1)).unwrap_or(u32::MAX) > TURN * 5 {
            self.slow = Some(Instant::now());
        }
    }
}
