//! The state of a server that is a program: its reported state, its disk and its messages.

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
use super::translation::{RawProgramMessage, to_request_envelope, to_response_envelope};
use super::tutor::{self, Difference, ProgramStepUnderReview, ServerObservedFacts};
use super::{EventId, MessageBody, ProgramAnswer, ProgramClock, ProgramEvent, ProgramMessage, Rpc};
use crate::check::{Ballot, Property};
use crate::playground::recording::Unknown;

/// Number of requests to each server whose responses can still be recognised.
const SENT_REQUESTS_KEPT: usize = 1_024;

/// Everything about the server but its program and its state machine.
#[derive(Clone, Debug)]
pub(in crate::playground) struct ProgramServerState {
    pub(super) id: NodeId,
    /// The configuration with which the cluster began.
    pub(super) founders: Arc<Configuration>,
    /// The timers that run.
    pub(super) timers: RunningTimers,
    /// The program's own clock after its last answer. It takes the place of the timers.
    pub(super) clock: Option<ProgramClock>,
    /// The server's time at its last start.
    pub(super) started_at: LocalTime,
    /// The server's time at its last input.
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
    /// `nextIndex` and `matchIndex` of each peer, if the program reports them.
    pub(super) progress: BTreeMap<NodeId, (LogIndex, LogIndex)>,
    /// The leader of this term, if it has sent a message.
    pub(super) leader: Option<NodeId>,
    /// Servers that granted their vote in this term.
    pub(super) granted: BTreeSet<NodeId>,
    /// Servers that refused their vote in this term.
    pub(super) refused: BTreeSet<NodeId>,
    /// Number of changes of term, vote and log. The checks number them as writes.
    pub(super) change_count: u64,
    pub(super) disk: ProgramDisk,
    /// Messages with the write that must be durable before they leave, oldest first.
    pub(super) held_messages: VecDeque<(WriteSequence, OutgoingMessage)>,
    /// Requests of other servers that the program has not answered, by their `request_id`.
    pub(super) open_requests: BTreeMap<u64, PendingIncomingRpc>,
    pub(super) last_request_id: u64,
    /// The latest requests to each server. A response of one of our servers is matched against them.
    pub(super) sent_requests: BTreeMap<NodeId, VecDeque<SentRpcRequest>>,
    /// Number of requests that the program has sent. Each one gets the next number as its round.
    pub(super) last_round: u64,
    /// Proposals that wait until their index is applied, each with the term of its entry.
    pub(super) proposals: BTreeMap<LogIndex, Vec<(Term, ProposalId)>>,
    /// What the tutor remembers of earlier steps.
    pub(super) facts: ServerObservedFacts,
    /// The parts of the state that the log of another implementation does not contain.
    pub(super) unknown: Unknown,
    /// True if the program can take snapshots.
    pub(super) takes_snapshots: bool,
    /// The property that the program violates if its answer is refused now.
    pub(super) property_at_stake: Property,
    /// The latest snapshots that the program received. It may report only these.
    pub(super) known_snapshots: VecDeque<Snapshot>,
    /// Last entry of the last snapshot that the program was asked to take.
    pub(super) offered_through: LogIndex,
    /// Chunks of a snapshot from a server that is not a program.
    pub(super) partial_snapshot: Option<PartialSnapshot>,
}

/// The chunks of a snapshot that have arrived so far.
#[derive(Clone, Debug)]
pub(super) struct PartialSnapshot {
    /// Last entry that the snapshot covers.
    pub(super) last: LogPosition,
    pub(super) bytes: Vec<u8>,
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
    pub(super) fn after_answer(self, answer: &ProgramAnswer) -> Self {
        let is_running = |change: Option<TimerChange>, was_running| match change {
            Some(TimerChange::Restart) => true,
            Some(TimerChange::Stop) => false,
            None => was_running,
        };
        Self {
            election: is_running(answer.election, self.election),
            heartbeat: is_running(answer.heartbeat, self.heartbeat),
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
            started_at: LocalTime::default(),
            now: LocalTime::default(),
            recorded_configuration: None,
            snapshot: None,
            commit: LogIndex::GENESIS,
            applied: LogIndex::GENESIS,
            progress: BTreeMap::new(),
            leader: None,
            granted: BTreeSet::new(),
            refused: BTreeSet::new(),
            change_count: 0,
            disk: ProgramDisk::default(),
            held_messages: VecDeque::new(),
            open_requests: BTreeMap::new(),
            last_request_id: 0,
            sent_requests: BTreeMap::new(),
            last_round: 0,
            proposals: BTreeMap::new(),
            facts: ServerObservedFacts::default(),
            unknown: Unknown::default(),
            takes_snapshots: false,
            property_at_stake: Property::ProgramAnswers,
            known_snapshots: VecDeque::new(),
            offered_through: LogIndex::GENESIS,
            partial_snapshot: None,
        }
    }

    pub(super) fn peers(&self) -> impl Iterator<Item = NodeId> + use<> {
        self.founders.peers_of(self.id)
    }

    pub(super) fn configuration(&self) -> &Configuration {
        self.recorded_configuration.as_ref().unwrap_or(&self.founders)
    }

    /// Returns the reported part of the state that a server must not lose.
    pub(in crate::playground) fn persistent(&self) -> Persistent {
        Persistent {
            metadata: to_metadata(self.ballot),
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
    pub(in crate::playground) fn time_until_wake_up(&self) -> Option<Duration> {
        Some(
            self.clock?
                .wake_at?
                .saturating_sub(self.now.since(self.started_at)),
        )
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
        self.property_at_stake
    }

    /// Marks `mistake` as one in the content of a snapshot, and not in the protocol. Returns it unchanged.
    pub(super) fn blame_snapshot(&mut self, mistake: String) -> String {
        self.property_at_stake = Property::SnapshotEqualsPrefix;
        mistake
    }

    /// Forgets what a crash destroys.
    pub(super) fn clear_volatile_state(&mut self) {
        let fresh = Self::new(self.id, Arc::clone(&self.founders));
        *self = Self {
            last_event: self.last_event,
            change_count: self.change_count,
            disk: std::mem::take(&mut self.disk),
            last_request_id: self.last_request_id,
            last_round: self.last_round,
            takes_snapshots: self.takes_snapshots,
            clock: self.clock,
            ..fresh
        };
    }

    /// Checks that a started server knows only what it had saved.
    pub(super) fn check_started_from_saved_state(&self) -> Result<(), String> {
        let saved = self.disk.durable();
        let (saved_term, saved_last) = saved.map_or((Term::default(), LogPosition::GENESIS), |state| {
            (state.ballot.term, state.log.last_position())
        });
        let reported_last = self.log.last_position();

        // Positions compare by term first, so a longer log is not always the later one.
        let is_log_ahead = reported_last > saved_last || reported_last.index > saved_last.index;
        let unsaved = if self.ballot.term > saved_term {
            format!("term {}, but had saved term {saved_term}", self.ballot.term)
        } else if is_log_ahead {
            format!("a log up to {reported_last}, but had saved one up to {saved_last}")
        } else {
            return Ok(());
        };
        Err(format!(
            "{} started with {unsaved}. After `start`, only `saved` counts: reset all variables",
            self.id
        ))
    }

    /// Adopts the reported snapshot, log, term and vote. Returns the change as a write, or `None` if nothing
    /// changed.
    pub(super) fn adopt_reported_state(&mut self, answer: &ProgramAnswer) -> Result<Option<Write>, String> {
        let snapshot = self.adopt_reported_snapshot(answer.state.base)?;
        let end = &answer.state.log_end;
        self.check_log_end(end)?;

        // The reported end can repeat entries that the log already has. The change begins after them.
        let unchanged = end
            .iter()
            .take_while(|(index, entry)| self.log.entry(*index) == Some(entry))
            .count();
        let append = end.starting_at(LogIndex::new(end.first_index().number() + unchanged as u64));
        let truncate = (append.first_index() <= self.log.last_index()).then(|| append.first_index());
        if let Some(from) = truncate {
            self.log.truncate_from(from);
        }
        self.extend_log(append.clone());

        let ballot = Ballot {
            term: answer.state.term,
            vote: answer.state.vote,
        };
        let has_ballot_changed = self.ballot != ballot;
        self.ballot = ballot;

        if !has_ballot_changed && snapshot.is_none() && truncate.is_none() && append.is_empty() {
            return Ok(None);
        }

        self.change_count += 1;
        Ok(Some(Write {
            sequence: WriteSequence::new(self.change_count),
            metadata: has_ballot_changed.then(|| to_metadata(ballot)),
            compact: snapshot.as_ref().map(|snapshot| snapshot.last),
            snapshot,
            truncate,
            append,
        }))
    }

    /// Appends entries. Each step clones the log, which takes time for each run of entries in it. So the
    /// runs of a full block are merged into one, and a long log has few runs.
    fn extend_log(&mut self, entries: Entries) {
        let old_last = self.log.last_index().number();
        self.log.extend(entries);
        let new_last = self.log.last_index().number();

        // A block is filled when the last index crosses a multiple of its size. Merge from the start of the
        // largest such block, by reading its entries as one run and putting that in their place.
        let block_sizes = [1 << 22, 1 << 18, 1 << 14, 1 << 10];
        let filled_block = block_sizes
            .into_iter()
            .find(|size| old_last / size < new_last / size);
        if let Some(block_size) = filled_block {
            let from = LogIndex::new(old_last / block_size * block_size + 1).max(self.log.first_index());
            let run = self.log.slice(from, usize::MAX, u64::MAX);
            self.log.truncate_from(from);
            self.log.extend(run);
        }
    }

    /// Checks that the reported end of the log leaves no gap, and that its terms never decrease.
    pub(super) fn check_log_end(&self, end: &Entries) -> Result<(), String> {
        let id = self.id;
        let first = end.first_index();
        let last = self.log.last_index();
        if first < self.log.first_index() || first > last.next() {
            return Err(format!(
                "{id} reported its log from entry {first} on, but its last answer had entries up to {last}"
            ));
        }

        let mut previous_term = self.log.term_at(first.previous()).unwrap_or_default();
        for (index, entry) in end.iter() {
            if entry.term < previous_term {
                return Err(format!(
                    "{id} has entry {index} of term {} after an entry of term {previous_term}. Terms never decrease in a log",
                    entry.term
                ));
            }
            previous_term = entry.term;
        }
        Ok(())
    }

    /// Returns the request that a response of one of our servers answers. If the response names no round,
    /// this is the latest request whose kind and term fit.
    pub(super) fn find_answered_request(&self, envelope: &Envelope) -> Option<&SentRpcRequest> {
        let mut newest_first = self.sent_requests.get(&envelope.from)?.iter().rev();
        let is_vote = |request: &SentRpcRequest| request.kind == MessageKind::RequestVote;
        match &envelope.message {
            Message::AppendEntriesResponse(
                AppendEntriesResponse::Matched { round, .. } | AppendEntriesResponse::Diverged { round, .. },
            ) => newest_first.find(|request| request.round == *round),
            // A refusal for a stale term carries the responder's term, which is higher than the request's.
            Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm) => {
                newest_first.find(|request| !is_vote(request) && request.term < envelope.term)
            }
            Message::InstallSnapshotResponse(_) => newest_first
                .find(|request| request.kind == MessageKind::InstallSnapshot && request.term < envelope.term),
            Message::RequestVoteResponse(RequestVoteResponse::Granted) => {
                newest_first.find(|request| is_vote(request) && request.term == envelope.term)
            }
            // A refused vote can carry the request's term or a higher one.
            _ => newest_first.find(|request| is_vote(request) && request.term <= envelope.term),
        }
    }

    /// Checks a message that the program sends, and translates it for the network.
    pub(super) fn translate_outgoing(&mut self, message: &ProgramMessage) -> Result<OutgoingMessage, String> {
        let id = self.id;
        let quoted = excerpt(&message.text);
        if message.to == id || !self.founders.is_member(message.to) {
            return Err(format!(
                "{id} sent a message to server {to}. `to` must be another server: {quoted}",
                to = message.to.number()
            ));
        }

        match message.reply_to {
            None => self.translate_request(message, quoted),
            Some(request_id) => self.translate_response(message, request_id, quoted),
        }
    }

    /// Translates a message without `reply_to`, and remembers it for its response. Errors end with `quoted`.
    fn translate_request(
        &mut self,
        message: &ProgramMessage,
        quoted: &str,
    ) -> Result<OutgoingMessage, String> {
        let id = self.id;
        let name = message.rpc.name();
        let claimed_sender = match &message.rpc {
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
        if claimed_sender != id {
            return Err(format!(
                "{id} sent {name} in the name of server {}. Use its own `id`: {quoted}",
                claimed_sender.number()
            ));
        }
        if let Rpc::InstallSnapshot { last, data, .. } = &message.rpc
            && let Some(mistake) = self.mistake_in_snapshot(*last, data)
        {
            return Err(self.blame_snapshot(mistake));
        }

        self.last_round += 1;
        let round = Round::new(self.last_round);
        let envelope = to_request_envelope(id, message.to, &message.rpc, round, &self.founders)
            .expect("responses were handled above");

        let sent_requests = self.sent_requests.entry(message.to).or_default();
        if sent_requests.len() == SENT_REQUESTS_KEPT {
            sent_requests.pop_front();
        }
        sent_requests.push_back(SentRpcRequest {
            round,
            term: envelope.term,
            kind: envelope.message.kind(),
            text: Arc::clone(&message.text),
        });

        let original = RawProgramMessage {
            text: Arc::clone(&message.text),
            request_term: None,
            request: None,
        };
        Ok(OutgoingMessage {
            envelope,
            original: Some(Arc::new(original)),
        })
    }

    /// Translates a message with `reply_to`, and closes the request that it answers. Errors end with
    /// `quoted`.
    fn translate_response(
        &mut self,
        message: &ProgramMessage,
        reply_to: u64,
        quoted: &str,
    ) -> Result<OutgoingMessage, String> {
        let id = self.id;
        let name = message.rpc.name();
        if !message.rpc.is_response() {
            return Err(format!(
                "{id} sent the request {name} with `reply_to`. Only responses have it: {quoted}"
            ));
        }

        let request = self.open_requests.remove(&reply_to).ok_or_else(|| {
            format!(
                "{id} answered request {reply_to}, which it never received since its start, or has answered before: {quoted}"
            )
        })?;
        let requester = request.envelope.from;
        if requester != message.to {
            return Err(format!(
                "{id} sent the response to request {reply_to} to server {}, but server {} had sent the request: {quoted}",
                message.to.number(),
                requester.number()
            ));
        }

        let envelope = to_response_envelope(&request.envelope, &message.rpc, self.ballot.term, &self.log)
            .ok_or_else(|| {
                format!("{id} answered request {reply_to} with {name}, which does not fit: {quoted}")
            })?;
        let original = RawProgramMessage {
            text: Arc::clone(&message.text),
            request_term: Some(request.envelope.term),
            request: Some(request.body),
        };
        Ok(OutgoingMessage {
            envelope,
            original: Some(Arc::new(original)),
        })
    }

    /// Releases the messages whose writes are durable.
    pub(super) fn release_messages(&mut self, sent: &mut Vec<OutgoingMessage>) {
        let last_durable = self.disk.last_durable();
        while self
            .held_messages
            .front()
            .is_some_and(|(waits_for, _)| *waits_for <= last_durable)
        {
            sent.extend(self.held_messages.pop_front().map(|(_, message)| message));
        }
    }

    /// Learns who leads and who has voted from a message that the program has handled.
    pub(super) fn track_leader_and_votes(&mut self, before: &StateBeforeEvent, received: Option<&Envelope>) {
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

    /// Has the tutor compare a step with Figure 2 and with our algorithm.
    pub(super) fn review_step(
        &mut self,
        before: &StateBeforeEvent,
        change: Option<&Write>,
        event: &ProgramEvent,
        received: Option<&Envelope>,
        answer: &ProgramAnswer,
    ) -> Vec<Difference> {
        let mut facts = std::mem::take(&mut self.facts);
        let step = ProgramStepUnderReview {
            before,
            state: self,
            event,
            received,
            answer,
            change,
        };
        let differences = tutor::review_step(&step, &mut facts);
        self.facts = facts;
        differences
    }

    /// Copies the reported state, so that the state after the next event can be compared with it.
    pub(super) fn capture_before_event(&self) -> StateBeforeEvent {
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

/// Returns the beginning of a message, to quote it in an error.
fn excerpt(text: &str) -> &str {
    const CHARACTERS: usize = 300;
    let end = text.char_indices().nth(CHARACTERS);
    end.map_or(text, |(offset, _)| &text[..offset])
}

fn to_metadata(ballot: Ballot) -> Metadata {
    Metadata {
        term: ballot.term,
        vote: ballot.vote,
    }
}
