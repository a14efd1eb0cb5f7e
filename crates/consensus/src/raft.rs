//! The core of the algorithm: applies inputs to the state, and collects the resulting writes,
//! messages and timer changes.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use super::durable::{DurabilityProof, Metadata, PendingSend, Write};
use super::event::{Event, IgnoreReason, IgnoredInput, Observer, RoleName, emit};
use super::io::{Answer, Input, Output, TimerChange};
use super::rule::{Rule, RuleSet};
use super::safeguards::Safeguards;
use super::settings::Settings;
use super::state::{Follower, Role, State, StateError};
use crate::types::{
    Configuration, Entries, Envelope, Gossip, InstallSnapshot, LocalTime, LogIndex, LogPosition, Message,
    MessageKind, NodeId, ProposalId, RequestPreVoteResponse, Snapshot, Term, WriteSequence,
};

/// One server of the cluster, as a state machine without side effects.
///
/// Call [`absorb`](Self::absorb) for any number of inputs, then [`flush`](Self::flush) once. The
/// output contains all messages and at most one write. The server uses no clock, no random numbers,
/// no threads and no files.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Raft {
    pub(super) settings: Settings,
    pub(super) state: State,
    pub(super) batch: Batch,
    /// True if the host stores the chunks of a snapshot that a leader sends. Otherwise they are
    /// kept in the state.
    pub(super) host_stores_chunks: bool,
    /// True while the host restores the state machine from such a snapshot.
    pub(super) is_restoring: bool,
    /// The leader, while the connection from it is closed. It has probably crashed.
    pub(super) disconnected_leader: Option<NodeId>,
    /// `None` until they are [enabled](Self::enable_safeguards).
    pub(super) safeguards: Option<Safeguards>,
}

/// Results of the inputs since the last flush.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Batch {
    /// The server's own clock at the current input.
    pub(super) now: LocalTime,
    is_metadata_changed: bool,
    /// The next write must contain the log entries from this index on.
    changed_from: Option<LogIndex>,
    /// The next write must first remove the log entries on disk from this index on.
    truncated_from: Option<LogIndex>,
    /// Origin of a new snapshot that must be written.
    pub(super) new_snapshot: Option<SnapshotOrigin>,
    /// The next write must discard the log entries up to and including this one.
    compacted: Option<LogPosition>,
    /// Snapshot from which the host must restore the state machine.
    pub(super) restore: Option<Snapshot>,
    /// Chunks of a snapshot that the host must store.
    pub(super) received: Vec<InstallSnapshot>,
    /// Chunks of this server's snapshot that the host must read, with the followers that need them.
    pub(super) unread: Vec<(NodeId, Range<u64>)>,
    drafts: Vec<Draft>,
    /// True if a round of heartbeats has started. Each follower that gets no other message then
    /// gets a heartbeat.
    pub(super) is_round_begun: bool,
    /// Followers with a client that waits for the new commit index. They receive it with this
    /// batch, not with the next heartbeat.
    pub(super) awaiting_commit: BTreeSet<NodeId>,
    pub(super) election: Option<TimerChange>,
    pub(super) heartbeat: Option<TimerChange>,
    pub(super) commit: Option<LogIndex>,
    pub(super) answers: Vec<Answer>,
    pub(super) repeated: Vec<ProposalId>,
}

/// Origin of a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum SnapshotOrigin {
    /// This server took it.
    Own,
    /// The leader sent it.
    Leader,
}

/// A message that was not sent yet, with the state that must be durable first.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Draft {
    envelope: Envelope,
    requirement: DurabilityRequirement,
}

/// State that must be durable before a message may be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum DurabilityRequirement {
    /// Nothing. This applies to AppendEntries requests: the leader's term was durable before it
    /// became the leader.
    Nothing,
    /// Term and vote.
    Metadata,
    /// Term, vote, and the log up to and including this index.
    Log(LogIndex),
}

impl Raft {
    /// Starts a server with the state that was recovered from its disk. The first
    /// [`flush`](Self::flush) starts the election timer.
    ///
    /// # Errors
    ///
    /// Fails if the state is invalid.
    pub fn start(settings: Settings, recovered: State) -> Result<Self, StateError> {
        let mut raft = Self::resume(settings, recovered)?;
        raft.batch.election = Some(TimerChange::Restart);
        Ok(raft)
    }

    /// Continues a server from a save. The save was made between two steps.
    ///
    /// # Errors
    ///
    /// Fails if the state is invalid.
    pub fn resume(settings: Settings, state: State) -> Result<Self, StateError> {
        state.validate(settings.id)?;
        Ok(Self {
            settings,
            state,
            batch: Batch::default(),
            host_stores_chunks: false,
            is_restoring: false,
            disconnected_leader: None,
            safeguards: None,
        })
    }

    /// Returns the current state.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Returns the current settings.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Changes the settings. `id`, `incarnation` and `started` can't change: they keep their values.
    pub fn change_settings(&mut self, change: impl FnOnce(&mut Settings)) {
        let before = self.settings.clone();
        change(&mut self.settings);
        self.settings.id = before.id;
        self.settings.incarnation = before.incarnation;
        self.settings.started = before.started;
        let (old, new) = (before.protections, self.settings.protections);
        let is_check_quorum_new = new.check_quorum && !old.check_quorum;
        let needs_new_lease = !old.lease
            || self.settings.election_timeout != before.election_timeout
            || (is_check_quorum_new && self.rules().keeps(Rule::CheckQuorumRenewsLease));
        if new.lease && needs_new_lease {
            self.renew_lease();
        }
    }

    /// Declares that the host stores the chunks of snapshots from a leader, for example in a file.
    /// The host receives them in [`Output::received`]. It responds with [`Input::SnapshotRestored`]
    /// or [`Input::SnapshotLost`].
    pub fn set_host_keeps_pieces(&mut self) {
        self.host_stores_chunks = true;
    }

    /// Declares that the host has started to restore the state machine. The server does not start
    /// an election until the host has finished.
    pub fn begin_restoring(&mut self) {
        self.is_restoring = true;
    }

    /// Processes one input and returns its results.
    pub fn step(&mut self, now: LocalTime, input: Input, observer: &mut impl Observer, out: &mut Output) {
        self.absorb(now, input, observer);
        self.flush(out);
    }

    /// Processes an input. `now` is the server's own clock. The results accumulate until the next
    /// [`flush`](Self::flush).
    pub fn absorb(&mut self, now: LocalTime, input: Input, observer: &mut impl Observer) {
        self.batch.now = now;
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.note(&input);
        }
        match input {
            Input::Receive(inbound) => self.on_message(inbound.into_inner(), observer),
            Input::ElectionTimeout => self.on_election_timeout(observer),
            Input::HeartbeatTimeout => self.on_heartbeat_timeout(observer),
            Input::Request { id, request } => self.on_client_request(id, request, observer),
            Input::ProposeMany { first, commands } => self.on_propose_many(first, commands, observer),
            Input::SessionsOpen(latest) => self.append_cluster_time(latest, observer),
            Input::Durable(proof) => self.on_durable(&proof, observer),
            Input::Applied(index) => self.on_applied(index),
            Input::SnapshotTaken { index, data } => self.on_snapshot_taken(index, data, observer),
            Input::SnapshotRestored(snapshot) => self.on_snapshot_restored(snapshot, observer),
            Input::SnapshotLost(last) => self.on_snapshot_lost(last),
            Input::Disconnected(from) => self.on_disconnected(from, observer),
        }
        self.begin_snapshots(observer);
    }

    /// Returns the results of all inputs since the last call.
    pub fn flush(&mut self, out: &mut Output) {
        out.clear();
        self.batch.now = LocalTime::default();
        self.state.persistent.log.seal();
        self.draft_follower_messages();
        self.batch.is_round_begun = false;
        self.batch.awaiting_commit.clear();
        out.write = self.flush_write();
        let mut drafts = std::mem::take(&mut self.batch.drafts);
        out.messages
            .extend(drafts.drain(..).map(|draft| self.hold(draft)));
        self.batch.drafts = drafts;
        out.election = self.batch.election.take();
        out.heartbeat = self.batch.heartbeat.take();
        out.commit = self.batch.commit.take();
        out.restore = self.batch.restore.take();
        out.received.append(&mut self.batch.received);
        out.unread.append(&mut self.batch.unread);
        out.answers.append(&mut self.batch.answers);
        out.repeated.append(&mut self.batch.repeated);
    }

    fn flush_write(&mut self) -> Option<Write> {
        let metadata =
            std::mem::take(&mut self.batch.is_metadata_changed).then_some(self.state.persistent.metadata);
        let truncate = self.batch.truncated_from.take();
        let changed = self.batch.changed_from.take();
        let new_snapshot = self.batch.new_snapshot.take();
        let compact = self.batch.compacted.take();
        let is_snapshot_unchanged = new_snapshot.is_none() && compact.is_none();
        if metadata.is_none() && truncate.is_none() && changed.is_none() && is_snapshot_unchanged {
            return None;
        }
        let snapshot = self.state.persistent.snapshot.as_ref();
        let snapshot = snapshot.filter(|_| new_snapshot.is_some()).cloned();
        let log = &self.state.persistent.log;
        let append = match changed {
            Some(from) => log.slice(from, usize::MAX, u64::MAX),
            None => Entries::empty(log.last_index().next()),
        };
        let sequence = self.state.volatile.durability.begin(log.last_index());
        if metadata.is_some() {
            self.state.volatile.durability.metadata = sequence;
        }
        if new_snapshot == Some(SnapshotOrigin::Leader) {
            self.state.volatile.durability.installed = sequence;
        }
        Some(Write {
            sequence,
            metadata,
            snapshot,
            compact,
            truncate,
            append,
        })
    }

    /// Wraps a message so that it can't be sent before the state that it depends on is durable.
    fn hold(&self, draft: Draft) -> PendingSend<Envelope> {
        let durability = &self.state.volatile.durability;
        let waits_for = match draft.requirement {
            DurabilityRequirement::Nothing => WriteSequence::default(),
            DurabilityRequirement::Metadata => durability.metadata,
            DurabilityRequirement::Log(through) => {
                let through = through.min(self.state.persistent.log.last_index());
                durability
                    .write_of(through)
                    .map_or(durability.metadata, |write| write.max(durability.metadata))
            }
        };
        PendingSend::new(
            self.settings.id,
            self.settings.incarnation,
            waits_for,
            draft.envelope,
        )
    }

    fn on_message(&mut self, envelope: Envelope, observer: &mut impl Observer) {
        let Envelope {
            from,
            to,
            term,
            message,
        } = envelope;
        let kind = message.kind();
        if let Some(reason) = self.reason_to_drop(from, to, term, &message) {
            return Self::ignore_message(from, kind, reason, observer);
        }
        if term > self.term() && kind != MessageKind::RequestPreVote {
            self.adopt_term(term, from, kind, observer);
        }
        let own = self.term();
        match message {
            // PreVote requests and grants refer to a future term. So they are valid even if the
            // sender's term is lower.
            Message::RequestPreVote(request) => self.on_pre_vote_request(from, request, observer),
            Message::RequestPreVoteResponse(RequestPreVoteResponse::Granted { asked }) => {
                self.on_pre_vote_granted(from, asked, observer);
            }
            // A response of an earlier leader stays true in later terms.
            Message::ForwardResponse(reply) => self.on_forward_reply(from, term, reply, observer),
            Message::Forward(forward) => self.on_forward(from, term, forward, observer),
            Message::Gossip(_) => unreachable!("gossip was already ignored above"),
            Message::RequestVote(_) if term < own => self.refuse_stale_vote(from, term, observer),
            Message::AppendEntries(_) if term < own => self.refuse_stale_append(from, term, kind, observer),
            Message::InstallSnapshot(_) if term < own => self.refuse_stale_snapshot(from, term, observer),
            _ if term < own && self.ignores_stale(kind) => {
                Self::ignore_message(
                    from,
                    kind,
                    IgnoreReason::StaleTerm { theirs: term, own },
                    observer,
                );
            }
            Message::RequestPreVoteResponse(RequestPreVoteResponse::Refused) => {
                self.on_pre_vote_refused(from, observer);
            }
            Message::RequestVote(request) => self.on_vote_request(from, request, observer),
            Message::RequestVoteResponse(reply) => self.on_vote_reply(from, reply, observer),
            Message::AppendEntries(request) => self.on_append_request(from, &request, kind, observer),
            Message::AppendEntriesResponse(reply) => self.on_append_reply(from, reply, observer),
            Message::InstallSnapshot(request) => self.on_install_snapshot(from, &request, observer),
            Message::InstallSnapshotResponse(reply) => self.on_snapshot_reply(from, reply, observer),
            Message::TimeoutNow(request) => self.on_timeout_now(from, request, observer),
        }
    }

    /// Returns the reason to ignore a message, or `None` if it must be processed.
    fn reason_to_drop(
        &self,
        from: NodeId,
        to: NodeId,
        term: Term,
        message: &Message,
    ) -> Option<IgnoreReason> {
        if to != self.id() {
            Some(IgnoreReason::NotForUs)
        } else if from == self.id()
            || (message.result().is_some()
                && !self.may_have_asked(from)
                && !self.is_expected_response(from, message))
        {
            Some(IgnoreReason::NotAMember)
        } else if matches!(message, Message::Gossip(_)) {
            Some(IgnoreReason::NotOfRaft)
        } else if term == Term::LAST {
            Some(IgnoreReason::Malformed)
        } else if term > self.term() && !self.adopts_higher_terms() {
            Some(IgnoreReason::RuleBroken)
        } else {
            self.reason_to_ignore_candidate(message).map(IgnoreReason::Quiet)
        }
    }

    /// §5.1: a response to a request of an earlier term says nothing about the log of this term's
    /// leader.
    fn ignores_stale(&self, kind: MessageKind) -> bool {
        kind != MessageKind::AppendEntriesResponse || self.rules().keeps(Rule::IgnoreOldResponses)
    }

    /// True if this server may have sent a request to the other one.
    ///
    /// Only responses are checked. Requests are accepted from any server, because the sender may
    /// know a newer configuration (§6).
    fn may_have_asked(&self, from: NodeId) -> bool {
        let is_peer = match &self.state.role {
            Role::Leader(leader) => leader.peers.contains_key(&from),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => false,
        };
        is_peer || self.configuration().is_member(from)
    }

    /// True if this is a leader's response to a forwarded request. The leader may no longer be a
    /// member.
    fn is_expected_response(&self, from: NodeId, message: &Message) -> bool {
        matches!(message, Message::ForwardResponse(_)) && self.has_asked(from)
    }

    /// §5.1: a server that receives a higher term adopts it and becomes a follower.
    fn adopts_higher_terms(&self) -> bool {
        self.rules().keeps(Rule::StepDownOnHigherTerm)
    }

    fn adopt_term(&mut self, term: Term, from: NodeId, kind: MessageKind, observer: &mut impl Observer) {
        let (before, role) = (self.term(), self.state.role.name());
        emit(observer, || Event::AdoptedTerm {
            before,
            role,
            from,
            kind,
        });
        self.set_metadata(Metadata { term, vote: None });
        self.become_follower(None, observer);
        if role != RoleName::Follower {
            self.batch.election = Some(TimerChange::Restart);
        }
    }

    fn on_durable(&mut self, proof: &DurabilityProof, observer: &mut impl Observer) {
        assert!(
            proof.node() == self.id() && proof.incarnation() == self.settings.incarnation,
            "the proof must be for this incarnation of this server"
        );
        assert!(
            proof.through() <= self.state.volatile.durability.begun,
            "the proof must be for a write that was started"
        );
        self.state.volatile.durability.flush_through(proof.through());
        let through = self.state.volatile.durability.through;
        emit(observer, || Event::Flushed {
            sequence: proof.through(),
            through,
        });
        match self.state.role {
            Role::Follower(_) | Role::PreCandidate(_) => {}
            Role::Candidate(_) => self.count_own_vote(observer),
            Role::Leader(_) if through <= self.state.volatile.commit => {}
            Role::Leader(_) => self.advance_commit(observer),
        }
    }

    fn on_applied(&mut self, index: LogIndex) {
        let volatile = &mut self.state.volatile;
        assert!(index <= volatile.commit, "only committed entries may be applied");
        assert!(index >= volatile.applied, "the applied index must not decrease");
        volatile.applied = index;
    }

    pub(super) fn id(&self) -> NodeId {
        self.settings.id
    }

    pub(super) fn term(&self) -> Term {
        self.state.persistent.metadata.term
    }

    pub(super) fn rules(&self) -> RuleSet {
        self.settings.rules
    }

    pub(super) fn set_metadata(&mut self, metadata: Metadata) {
        assert!(metadata.term >= self.term(), "the term must not decrease");
        if metadata != self.state.persistent.metadata {
            self.state.persistent.metadata = metadata;
            self.batch.is_metadata_changed = true;
        }
    }

    pub(super) fn become_follower(&mut self, leader: Option<NodeId>, observer: &mut impl Observer) {
        if matches!(self.state.role, Role::Leader(_)) {
            self.batch.heartbeat = Some(TimerChange::Stop);
            self.end_reads(observer);
        }
        if let Role::Leader(leader) = &mut self.state.role {
            self.state.volatile.served = std::mem::take(&mut leader.served);
        }
        self.state.role = Role::Follower(Follower {
            leader,
            incoming: None,
        });
    }

    /// Marks all entries from `index` on for the next write.
    pub(super) fn mark_changed(&mut self, index: LogIndex) {
        let from = self.batch.changed_from.map_or(index, |before| before.min(index));
        self.batch.changed_from = Some(from);
    }

    /// Truncates the log. Writes in progress then no longer count for the removed entries.
    pub(super) fn truncate_log(&mut self, index: LogIndex) {
        self.state.persistent.log.truncate_from(index);
        self.state.volatile.durability.truncate_from(index);
        let written = self.batch.changed_from.is_none_or(|from| index < from);
        if written {
            let from = self
                .batch
                .truncated_from
                .map_or(index, |before| before.min(index));
            self.batch.truncated_from = Some(from);
        }
    }

    pub(super) fn replace_snapshot(&mut self, snapshot: Snapshot, origin: SnapshotOrigin) {
        self.state.persistent.snapshot = Some(snapshot);
        // If the batch contains a snapshot from a leader, the write counts as an installation. This
        // holds even if a snapshot of this server follows.
        self.batch.new_snapshot = Some(match self.batch.new_snapshot {
            Some(SnapshotOrigin::Leader) => SnapshotOrigin::Leader,
            Some(SnapshotOrigin::Own) | None => origin,
        });
    }

    /// Discards all log entries up to and including `base`. `configuration` is the one in the
    /// current snapshot. The log then reports it for `base`, too.
    ///
    /// If the log does not contain `base`, all entries are discarded, in memory and on disk. Writes
    /// in progress then count only for entries that were already committed.
    pub(super) fn compact_log(&mut self, base: LogPosition, configuration: Arc<Configuration>) {
        let log = &mut self.state.persistent.log;
        if base == log.base() {
            if base.index > LogIndex::GENESIS {
                log.compact(base, configuration);
            }
            return;
        }
        let first = base.index.next();
        if log.term_at(base.index) == Some(base.term) {
            let past = |index: LogIndex| index.max(first);
            self.batch.truncated_from = self.batch.truncated_from.map(past);
            self.batch.changed_from = self.batch.changed_from.map(past);
        } else {
            let kept = self.state.volatile.commit.next();
            self.state.volatile.durability.truncate_from(kept);
            self.batch.truncated_from = Some(first);
            self.batch.changed_from = None;
        }
        log.compact(base, configuration);
        self.batch.compacted = Some(base);
    }

    /// True if the term or vote has changed since the last write.
    pub(super) fn is_metadata_unwritten(&self) -> bool {
        self.batch.is_metadata_changed
    }

    pub(super) fn draft(&mut self, to: NodeId, message: Message, requirement: DurabilityRequirement) {
        let envelope = Envelope {
            from: self.id(),
            to,
            term: self.term(),
            message,
        };
        self.batch.drafts.push(Draft {
            envelope,
            requirement,
        });
    }

    /// Sends a gossip message for the host. All messages contain the sender's term, so this one
    /// also waits until the term is durable.
    pub fn carry(&mut self, now: LocalTime, to: NodeId, gossip: Gossip) {
        self.batch.now = now;
        self.draft(to, Message::Gossip(gossip), DurabilityRequirement::Metadata);
    }

    pub(super) fn ignore_message(
        from: NodeId,
        kind: MessageKind,
        reason: IgnoreReason,
        observer: &mut impl Observer,
    ) {
        let what = IgnoredInput::Message(kind);
        emit(observer, || Event::Ignored {
            from: Some(from),
            what,
            reason,
        });
    }
}
