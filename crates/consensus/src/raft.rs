//! The server: it takes inputs, passes them to their handlers, and returns the results.

use crate::batch::{DurabilityRequirement, PendingOutput};
use crate::event::{Event, IgnoreReason, IgnoredInput, Observer, RoleName, emit};
use crate::extensions::safeguards::OperationalSafeguards;
use crate::io::{Input, Output, TimerChange};
use crate::rule::{Rule, RuleSet};
use crate::settings::Settings;
use crate::state::{State, StateError};
use crate::types::{Gossip, LocalTime, Message, MessageKind, NodeId, Term};

/// One server of the cluster, as a state machine without side effects.
///
/// Call [`absorb`](Self::absorb) for any number of inputs, then [`flush`](Self::flush) once. The
/// output contains all messages and at most one write. The server uses no clock, no random numbers,
/// no threads and no files.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Raft {
    pub(super) settings: Settings,
    pub(super) state: State,
    pub(super) batch: PendingOutput,
    /// True if the host stores the chunks of a snapshot that a leader sends. Otherwise they are
    /// kept in the state.
    pub(super) host_stores_chunks: bool,
    /// True while the host restores the state machine from such a snapshot.
    pub(super) is_restoring: bool,
    /// The leader, while the connection from it is closed. It has probably crashed.
    pub(super) disconnected_leader: Option<NodeId>,
    /// State of the safeguards. `None` until they are [enabled](Self::enable_safeguards).
    pub(super) safeguards: Option<OperationalSafeguards>,
}

impl Raft {
    /// Starts a server with the state that was [recovered](State::recovered) from its disk. The first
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

    /// Resumes a server from a copy of its complete [state](Self::state), taken between two steps.
    /// Simulators use this to load a save. It starts no timer. After a crash, use [`start`](Self::start).
    ///
    /// # Errors
    ///
    /// Fails if the state is invalid.
    pub fn resume(settings: Settings, state: State) -> Result<Self, StateError> {
        state.validate(settings.id)?;
        Ok(Self::from_valid_state(settings, state))
    }

    fn from_valid_state(settings: Settings, state: State) -> Self {
        Self {
            settings,
            state,
            batch: PendingOutput::default(),
            host_stores_chunks: false,
            is_restoring: false,
            disconnected_leader: None,
            safeguards: None,
        }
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

        // Heartbeats that were sent under other settings must not give a lease.
        let protections = self.settings.protections;
        let is_check_quorum_new = protections.check_quorum && !before.protections.check_quorum;
        let needs_new_lease = !before.protections.lease
            || self.settings.election_timeout != before.election_timeout
            || (is_check_quorum_new && self.rules().keeps(Rule::CheckQuorumRenewsLease));
        if protections.lease && needs_new_lease {
            self.invalidate_lease_until_next_round();
        }
    }

    /// Declares that the host stores the chunks of snapshots from a leader, for example in a file.
    /// The host receives them in [`Output::received`]. It responds with [`Input::SnapshotRestored`]
    /// or [`Input::SnapshotLost`].
    pub fn set_host_keeps_pieces(&mut self) {
        self.host_stores_chunks = true;
    }

    /// Declares that the host has started to restore the state machine. The server does not start
    /// an election until the host passes [`Input::SnapshotRestored`].
    pub fn begin_restoring(&mut self) {
        self.is_restoring = true;
    }

    /// Processes one input, and replaces the contents of `out` with the results. This is
    /// [`absorb`](Self::absorb) followed by [`flush`](Self::flush).
    pub fn step(&mut self, now: LocalTime, input: Input, observer: &mut impl Observer, out: &mut Output) {
        self.absorb(now, input, observer);
        self.flush(out);
    }

    /// Processes an input. `now` is the current time on the server's own clock. The results accumulate
    /// until the next [`flush`](Self::flush).
    pub fn absorb(&mut self, now: LocalTime, input: Input, observer: &mut impl Observer) {
        self.batch.now = now;
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.track_input(&input);
        }

        match input {
            Input::Receive(inbound) => self.on_message(inbound.into_inner(), observer),
            Input::ElectionTimeout if self.is_timeout_outdated(self.batch.election) => {}
            Input::HeartbeatTimeout if self.is_timeout_outdated(self.batch.heartbeat) => {}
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

        self.begin_snapshot_transfers(observer);
    }

    /// Replaces the contents of `out` with the results of all inputs since the last call.
    pub fn flush(&mut self, out: &mut Output) {
        out.clear();
        self.batch.now = LocalTime::default();
        self.state.persistent.log.seal();
        self.queue_follower_messages();
        self.take_output(out);
    }

    /// True if this server is the leader.
    pub fn is_leader(&self) -> bool {
        self.state.role.name() == RoleName::Leader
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

    /// Sends a gossip message for the host. All messages contain the sender's term, so this one
    /// also waits until the term is durable.
    pub fn carry(&mut self, now: LocalTime, to: NodeId, gossip: Gossip) {
        self.batch.now = now;
        self.queue_message(to, Message::Gossip(gossip), DurabilityRequirement::Metadata);
    }

    /// Reports that a message was ignored, and why.
    pub(super) fn report_ignored_message(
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

    /// Like [`Raft::resume`], for a simulated server that may have run with a rule disabled.
    ///
    /// # Errors
    ///
    /// Fails if no server can reach the state, whichever rules are disabled.
    #[cfg(feature = "simulation")]
    #[doc(hidden)]
    pub fn resume_simulated(settings: Settings, state: State) -> Result<Self, StateError> {
        state.validate_after_broken_rules(settings.id)?;
        Ok(Self::from_valid_state(settings, state))
    }
}
