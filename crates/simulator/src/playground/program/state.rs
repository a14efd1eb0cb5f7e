//! The state of a server that is a program: its reported state, its disk and its
//! messages.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::durable::{Metadata, Write};
use raft_consensus::types::{
    AppendEntriesResponse, Configuration, Entries, Envelope, LocalTime, LogIndex, LogPosition, Message,
    MessageKind, NodeId, ProposalId, RequestVoteResponse, Round, Snapshot, Term, WriteSequence,
};
use raft_consensus::{Log, Persistent, RoleName, TimerChange};

use super::disk::ProgramDisk;
use super::events::StateBeforeEvent;
use super::translation::{RawProgramMessage, request_of, response_to};
use super::tutor::{self, Difference, ProgramStepUnderReview, ServerObservedFacts};
use super::{EventId, MessageBody, ProgramAnswer, ProgramClock, ProgramEvent, ProgramMessage, Rpc};
use crate::check::{Ballot, Property};
use crate::playground::recording::Unknown;

/// Number of requests to each server whose responses can still be recognised.
const ASKED_KEPT: usize = 1_024;

/// Everything about the server but its program and its state machine.
#[derive(Clone, Debug)]
pub(in crate::playground) struct ProgramServerState {
    pub(super) id: NodeId,
    pub(super) founders: Arc<Configuration>,
    /// The timers that run.
    pub(super) timers: RunningTimers,
    /// The program's own clock after its last answer. It takes the place of the timers.
    pub(super) clock: Option<ProgramClock>,
    /// The server's time at its last start, and at its last input.
    pub(super) started: LocalTime,
    pub(super) now: LocalTime,
    /// The current configuration, if a recording has changed it.
    pub(super) recorded_configuration: Option<Arc<Configuration>>,
    /// The last event that the program handled. `None` before the first one.
    pub(super) last_event: Option<EventId>,
    pub(super) is_running: bool,
    pub(super) role: RoleName,
    pub(super) ballot: Ballot,
    /// The entries after the snapshot.
    pub(super) log: Log,
    pub(super) snapshot: Option<Snapshot>,
    pub(super) commit: LogIndex,
    pub(super) applied: LogIndex,
    /// `nextIndex` and `matchIndex`.
    pub(super) progress: BTreeMap<NodeId, (LogIndex, LogIndex)>,
    /// The leader of this term, if it has sent a message.
    pub(super) leader: Option<NodeId>,
    /// Votes that the program received as a candidate.
    pub(super) granted: BTreeSet<NodeId>,
    pub(super) refused: BTreeSet<NodeId>,
    /// Number of changes of term, vote and log. The checks number them as writes.
    pub(super) changes: u64,
    pub(super) disk: ProgramDisk,
    /// Messages that wait for a write, oldest first.
    pub(super) held: VecDeque<(WriteSequence, OutgoingMessage)>,
    /// Requests of other servers without a response.
    pub(super) requests: BTreeMap<u64, PendingIncomingRpc>,
    pub(super) last_request: u64,
    /// Own requests to servers that are not programs, for their responses.
    pub(super) asked: BTreeMap<NodeId, VecDeque<SentRpcRequest>>,
    /// Number of requests that the program has sent.
    pub(super) rounds: u64,
    /// Clients that wait for an entry.
    pub(super) proposals: BTreeMap<LogIndex, Vec<(Term, ProposalId)>>,
    /// Earlier steps, as the tutor remembers them.
    pub(super) evidence: ServerObservedFacts,
    /// The parts of the state that the log of another implementation does not contain.
    pub(super) unknown: Unknown,
    /// True if the program can take snapshots.
    pub(super) takes_snapshots: bool,
    /// The property that the program violates if its answer is refused now.
    pub(super) at_stake: Property,
    /// Snapshots that the program got, and can report.
    pub(super) given: VecDeque<Snapshot>,
    /// Last entry of the last snapshot that the program was asked to take.
    pub(super) offered: LogIndex,
    /// Chunks of a snapshot from a server that is not a program.
    pub(super) incoming: Option<(LogPosition, Vec<u8>)>,
}

/// A request of another server without a response.
#[derive(Clone, Debug)]
pub(super) struct PendingIncomingRpc {
    pub(super) envelope: Envelope,
    pub(super) body: MessageBody,
}

/// A request that the program has sent.
#[derive(Clone, Debug)]
pub(super) struct SentRpcRequest {
    pub(super) round: Round,
    pub(super) term: Term,
    pub(super) kind: MessageKind,
    pub(super) text: Arc<str>,
}

/// A message that leaves the server.
#[derive(Clone, Debug)]
pub(in crate::playground) struct OutgoingMessage {
    pub(in crate::playground) envelope: Envelope,
    pub(in crate::playground) original: Option<Arc<RawProgramMessage>>,
}

/// The timers of a server that run. Both are stopped when it starts.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RunningTimers {
    pub(super) election: bool,
    pub(super) heartbeat: bool,
}

impl RunningTimers {
    /// Returns the timers that run after an answer. A timer that has run out starts again by itself.
    pub(super) fn after(self, answer: &ProgramAnswer) -> Self {
        let runs = |change: Option<TimerChange>, before| match change {
            Some(TimerChange::Restart) => true,
            Some(TimerChange::Stop) => false,
            None => before,
        };
        Self {
            election: runs(answer.election, self.election),
            heartbeat: runs(answer.heartbeat, self.heartbeat),
        }
    }
}

impl ProgramServerState {
    pub(super) fn new(id: NodeId, founders: Arc<Configuration>) -> Self {
        Self {
            id,
            last_event: None,
            is_running: false,
            role: RoleName::Follower,
            ballot: Ballot::default(),
            log: Log::of(Arc::clone(&founders), Entries::empty(LogIndex::new(1))),
            founders,
            timers: RunningTimers::default(),
            clock: None,
            started: LocalTime::default(),
            now: LocalTime::default(),
            recorded_configuration: None,
            snapshot: None,
            commit: LogIndex::GENESIS,
            applied: LogIndex::GENESIS,
            progress: BTreeMap::new(),
            leader: None,
            granted: BTreeSet::new(),
            refused: BTreeSet::new(),
            changes: 0,
            disk: ProgramDisk::default(),
            held: VecDeque::new(),
            requests: BTreeMap::new(),
            last_request: 0,
            asked: BTreeMap::new(),
            rounds: 0,
            proposals: BTreeMap::new(),
            evidence: ServerObservedFacts::default(),
            unknown: Unknown::default(),
            takes_snapshots: false,
            at_stake: Property::ProgramAnswers,
            given: VecDeque::new(),
            offered: LogIndex::GENESIS,
            incoming: None,
        }
    }

    pub(super) fn others(&self) -> impl Iterator<Item = NodeId> + use<> {
        self.founders.peers_of(self.id)
    }

    pub(super) fn configuration(&self) -> &Configuration {
        self.recorded_configuration.as_ref().unwrap_or(&self.founders)
    }

    /// Returns the reported part of the state that a server must not lose.
    pub(in crate::playground) fn persistent(&self) -> Persistent {
        Persistent {
            metadata: metadata(self.ballot),
            log: self.log.clone(),
            snapshot: self.snapshot.clone(),
        }
    }

    /// Returns the last log index that a restart would read.
    pub(in crate::playground) fn disk_last_index(&self) -> LogIndex {
        self.disk.last_index()
    }

    pub(in crate::playground) fn applied(&self) -> LogIndex {
        self.applied
    }

    pub(in crate::playground) fn term_and_role(&self) -> (Term, RoleName) {
        (self.ballot.term, self.role)
    }

    pub(in crate::playground) fn has_clock(&self) -> bool {
        self.clock.is_some()
    }

    /// Returns how long a program with a clock wants to sleep.
    pub(in crate::playground) fn sleep(&self) -> Option<Duration> {
        Some(self.clock?.wake_at?.saturating_sub(self.now.since(self.started)))
    }

    /// False if the log of another implementation has not named the term yet.
    pub(in crate::playground) fn knows_term(&self) -> bool {
        !self.unknown.term
    }

    /// True if the server leads, but the log of another implementation has not named its entries yet.
    pub(in crate::playground) fn leads_without_log(&self) -> bool {
        self.role == RoleName::Leader && self.unknown.log
    }

    /// Returns the property that a refused answer violates.
    pub(in crate::playground) fn failed_property(&self) -> Property {
        self.at_stake
    }

    /// Notes that a mistake concerns the content of a snapshot, and not the protocol.
    pub(super) fn wrong_snapshot(&mut self, mistake: String) -> String {
        self.at_stake = Property::SnapshotEqualsPrefix;
        mistake
    }

    /// Forgets what a crash destroys.
    pub(super) fn forget(&mut self) {
        let fresh = Self::new(self.id, Arc::clone(&self.founders));
        *self = Self {
            last_event: self.last_event,
            changes: self.changes,
            disk: std::mem::take(&mut self.disk),
            last_request: self.last_request,
            rounds: self.rounds,
            takes_snapshots: self.takes_snapshots,
            clock: self.clock,
            ..fresh
        };
    }

    /// Checks that a started server knows only what it had saved.
    pub(super) fn check_nothing_is_left_over(&self) -> Result<(), String> {
        let saved = self.disk.durable();
        let (term, last) = saved.map_or((Term::default(), LogPosition::GENESIS), |state| {
            (state.ballot.term, state.log.last_position())
        });
        let own = self.log.last_position();
        let what = if self.ballot.term > term {
            format!("term {}, but had saved term {term}", self.ballot.term)
        } else if own > last || own.index > last.index {
            format!("a log up to {own}, but had saved one up to {last}")
        } else {
            return Ok(());
        };
        Err(format!(
            "{} started with {what}. After `start`, only `saved` counts: reset all variables",
            self.id
        ))
    }

    /// Takes over the reported snapshot, log, term and vote. Returns the change as a write.
    pub(super) fn take_state(&mut self, answer: &ProgramAnswer) -> Result<Option<Write>, String> {
        let snapshot = self.take_base(answer.state.base)?;
        let end = &answer.state.log_end;
        self.check_log_end(end)?;
        let same = end
            .iter()
            .take_while(|(index, entry)| self.log.entry(*index) == Some(entry));
        let append = end.starting_at(LogIndex::new(end.first_index().number() + same.count() as u64));
        let truncate = (append.first_index() <= self.log.last_index()).then(|| append.first_index());
        if let Some(from) = truncate {
            self.log.truncate_from(from);
        }
        self.extend_log(append.clone());
        let ballot = Ballot {
            term: answer.state.term,
            vote: answer.state.vote,
        };
        let has_ballot_changed = std::mem::replace(&mut self.ballot, ballot) != ballot;
        if !has_ballot_changed && snapshot.is_none() && truncate.is_none() && append.is_empty() {
            return Ok(None);
        }
        self.changes += 1;
        Ok(Some(Write {
            sequence: WriteSequence::new(self.changes),
            metadata: has_ballot_changed.then(|| metadata(ballot)),
            compact: snapshot.as_ref().map(|snapshot| snapshot.last),
            snapshot,
            truncate,
            append,
        }))
    }

    /// Appends entries. Each step clones the log, which takes time for each of its runs. So full blocks
    /// become one run, and a long log has few of them.
    fn extend_log(&mut self, entries: Entries) {
        let before = self.log.last_index().number();
        self.log.extend(entries);
        let after = self.log.last_index().number();
        if let Some(block) = [1 << 22, 1 << 18, 1 << 14, 1 << 10]
            .into_iter()
            .find(|block| before / block < after / block)
        {
            let from = LogIndex::new(before / block * block + 1).max(self.log.first_index());
            let run = self.log.slice(from, usize::MAX, u64::MAX);
            self.log.truncate_from(from);
            self.log.extend(run);
        }
    }

    /// Checks that the end of a log fits to the entries before it.
    pub(super) fn check_log_end(&self, end: &Entries) -> Result<(), String> {
        let (id, first, last) = (self.id, end.first_index(), self.log.last_index());
        if first < self.log.first_index() || first > last.next() {
            return Err(format!(
                "{id} reported its log from entry {first} on, but its last answer had entries up to {last}"
            ));
        }
        let mut before = self.log.term_at(first.previous()).unwrap_or_default();
        for (index, entry) in end.iter() {
            if entry.term < before {
                return Err(format!(
                    "{id} has entry {index} of term {} after an entry of term {before}. Terms never decrease in a log",
                    entry.term
                ));
            }
            before = entry.term;
        }
        Ok(())
    }

    /// Returns the request that a response of a server of ours answers.
    pub(super) fn request_of_response(&self, envelope: &Envelope) -> Option<&SentRpcRequest> {
        let mut asked = self.asked.get(&envelope.from)?.iter().rev();
        let is_vote = |request: &SentRpcRequest| request.kind == MessageKind::RequestVote;
        match &envelope.message {
            Message::AppendEntriesResponse(
                AppendEntriesResponse::Matched { round, .. } | AppendEntriesResponse::Diverged { round, .. },
            ) => asked.find(|request| request.round == *round),
            Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm) => {
                asked.find(|request| !is_vote(request) && request.term < envelope.term)
            }
            Message::InstallSnapshotResponse(_) => asked
                .find(|request| request.kind == MessageKind::InstallSnapshot && request.term < envelope.term),
            Message::RequestVoteResponse(RequestVoteResponse::Granted) => {
                asked.find(|request| is_vote(request) && request.term == envelope.term)
            }
            _ => asked.find(|request| is_vote(request) && request.term <= envelope.term),
        }
    }

    /// Translates a message that the program sends.
    pub(super) fn outgoing(&mut self, message: &ProgramMessage) -> Result<OutgoingMessage, String> {
        let (id, to, name) = (self.id, message.to, message.rpc.name());
        let line = &message.text;
        let quoted = beginning(line);
        if to == id || !self.founders.is_member(to) {
            return Err(format!(
                "{id} sent a message to server {to}. `to` must be another server: {quoted}",
                to = to.number()
            ));
        }
        let Some(reply_to) = message.reply_to else {
            let claimed = match &message.rpc {
                Rpc::RequestVote { candidate, .. } => *candidate,
                Rpc::AppendEntries { leader, .. } | Rpc::InstallSnapshot { leader, .. } => *leader,
                Rpc::RequestVoteResponse { .. }
                | Rpc::AppendEntriesResponse { .. }
                | Rpc::InstallSnapshotResponse { .. } => {
                    return Err(format!(
                        "{id} sent {name} without `reply_to`. Add the `request_id` of the request: {quoted}"
                    ));
                }
            };
            if claimed != id {
                return Err(format!(
                    "{id} sent {name} in the name of server {}. Use its own `id`: {quoted}",
                    claimed.number()
                ));
            }
            if let Rpc::InstallSnapshot { last, data, .. } = &message.rpc
                && let Some(mistake) = self.mistake_in_snapshot(*last, data)
            {
                return Err(self.wrong_snapshot(mistake));
            }
            self.rounds += 1;
            let round = Round::new(self.rounds);
            let envelope = request_of((id, to), &message.rpc, round, &self.founders);
            let envelope = envelope.expect("responses were handled above");
            let asked = self.asked.entry(to).or_default();
            if asked.len() == ASKED_KEPT {
                asked.pop_front();
            }
            asked.push_back(SentRpcRequest {
                round,
                term: envelope.term,
                kind: envelope.message.kind(),
                text: Arc::clone(line),
            });
            let original = RawProgramMessage {
                text: Arc::clone(line),
                request_term: None,
                request: None,
            };
            return Ok(OutgoingMessage {
                envelope,
                original: Some(Arc::new(original)),
            });
        };
        if !message.rpc.is_response() {
            return Err(format!(
                "{id} sent the request {name} with `reply_to`. Only responses have it: {quoted}"
            ));
        }
        let request = self.requests.remove(&reply_to).ok_or_else(|| {
            format!(
                "{id} answered request {reply_to}, which it never received since its start, or has answered before: {quoted}"
            )
        })?;
        let asked_by = request.envelope.from;
        if asked_by != to {
            return Err(format!(
                "{id} sent the response to request {reply_to} to server {}, but server {} had sent the request: {quoted}",
                to.number(),
                asked_by.number()
            ));
        }
        let envelope = response_to(&request.envelope, &message.rpc, (self.ballot.term, &self.log))
            .ok_or_else(|| {
                format!("{id} answered request {reply_to} with {name}, which does not fit: {quoted}")
            })?;
        let original = RawProgramMessage {
            text: Arc::clone(line),
            request_term: Some(request.envelope.term),
            request: Some(request.body),
        };
        Ok(OutgoingMessage {
            envelope,
            original: Some(Arc::new(original)),
        })
    }

    /// Releases the messages whose writes are durable.
    pub(super) fn release(&mut self, sent: &mut Vec<OutgoingMessage>) {
        let finished = self.disk.finished();
        while self
            .held
            .front()
            .is_some_and(|(waits_for, _)| *waits_for <= finished)
        {
            sent.extend(self.held.pop_front().map(|(_, message)| message));
        }
    }
}

impl ProgramServerState {
    /// Learns who leads and who has voted from a message that the program has handled.
    pub(super) fn note_message(&mut self, before: &StateBeforeEvent, received: Option<&Envelope>) {
        if self.ballot.term != before.ballot.term {
            self.leader = None;
            self.granted.clear();
            self.refused.clear();
        }
        if self.ballot.vote == Some(self.id) {
            self.granted.insert(self.id);
        }
        let Some(envelope) = received.filter(|envelope| envelope.term == self.ballot.term) else {
            return;
        };
        match &envelope.message {
            Message::AppendEntries(_) | Message::InstallSnapshot(_) => self.leader = Some(envelope.from),
            Message::RequestVoteResponse(RequestVoteResponse::Granted) => {
                self.granted.insert(envelope.from);
            }
            Message::RequestVoteResponse(RequestVoteResponse::Refused) => {
                self.refused.insert(envelope.from);
            }
            _ => {}
        }
    }

    /// Compares a step with our algorithm.
    pub(super) fn judge(
        &mut self,
        (before, change): (&StateBeforeEvent, Option<&Write>),
        (event, received): (&ProgramEvent, Option<&Envelope>),
        answer: &ProgramAnswer,
    ) -> Vec<Difference> {
        let mut evidence = std::mem::take(&mut self.evidence);
        let step = ProgramStepUnderReview {
            before,
            state: self,
            event,
            received,
            answer,
            change,
        };
        let differences = tutor::judge(&step, &mut evidence);
        self.evidence = evidence;
        differences
    }

    /// Returns what changes of the state are compared with.
    pub(super) fn before(&self) -> StateBeforeEvent {
        StateBeforeEvent {
            role: self.role,
            ballot: self.ballot,
            log: self.log.clone(),
            commit: self.commit,
            leader: self.leader,
            progress: self.progress.clone(),
        }
    }
}

/// Returns the beginning of a message, to quote it.
fn beginning(text: &str) -> &str {
    const CHARACTERS: usize = 300;
    let end = text.char_indices().nth(CHARACTERS);
    end.map_or(text, |(end, _)| &text[..end])
}

fn metadata(ballot: Ballot) -> Metadata {
    Metadata {
        term: ballot.term,
        vote: ballot.vote,
    }
}
