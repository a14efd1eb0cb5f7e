//! Passes the events of a world to the checks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::durable::{Metadata, Write};
use raft_consensus::types::{
    Configuration, Entries, Envelope, LogIndex, LogPosition, NodeId, Payload, ProposalId, Snapshot, Term,
    WriteSequence,
};
use raft_consensus::{Event, Log, Persistent, RoleName, State};
use raft_server::machine::Execution;
use raft_server::node::{Applied, ClientAnswer};

use super::super::program::WrongStep;
use super::examiner::StateMachineFinding;
use super::image::ImagePendingEffects;
use super::reference_machine::AnswerComparison;
use super::replica::SnapshotReplayChecker;
use crate::check::{Ballot, Base, Checker, Effect, Fact, Found, Kept, Outline, Property, Violation};
use crate::playground::machine_vtable::MachineVtable;

/// The checks, with the violations that they found.
#[derive(Clone)]
pub(super) struct SafetyChecks {
    checker: Checker,
    snapshot_replay: SnapshotReplayChecker,
    violations: Vec<Violation>,
    /// Violations that have not stopped time yet. `violations` has them, too.
    new_violations: Vec<Violation>,
    /// The number of violations before those that last stopped time.
    earlier_count: usize,
    /// Properties that were violated. Each stops time only once, because later events would violate
    /// it again.
    violated_properties: BTreeSet<Property>,
    /// The latest mistake of the state machine, under the violation that reports it.
    finding: Option<(Violation, Option<Arc<StateMachineFinding>>)>,
    /// Steps of programs that break a rule of Figure 2.
    wrong_steps: Vec<WrongStep>,
    /// True if all checks are off.
    is_off: bool,
}

/// Maximum number of wrong steps that are kept. The first ones explain the others.
const WRONG_STEPS_MAX: usize = 100;

impl SafetyChecks {
    pub(super) fn new(vtable: &'static MachineVtable, configuration: &Configuration) -> Self {
        Self {
            checker: Checker::new(configuration.clone()),
            snapshot_replay: SnapshotReplayChecker::new(vtable),
            violations: Vec::new(),
            new_violations: Vec::new(),
            earlier_count: 0,
            violated_properties: BTreeSet::new(),
            finding: None,
            wrong_steps: Vec::new(),
            is_off: false,
        }
    }

    /// Sets the configuration of servers whose logs contain none.
    pub(super) fn use_configuration(&mut self, configuration: &Arc<Configuration>) {
        self.checker.use_configuration(configuration);
    }

    /// Returns the data of a snapshot through `last`, for a server whose log does not contain it.
    /// `covered` are the entries that the server knows. If some are unknown, the state begins empty.
    pub(super) fn replay_snapshot_or_assume_empty(
        &mut self,
        last: LogIndex,
        covered: Vec<(LogIndex, Payload)>,
    ) -> Bytes {
        for (index, payload) in covered {
            self.snapshot_replay.record_applied(index, &payload);
        }
        if let Some(data) = self.snapshot_replay.replay_snapshot_data_through(last) {
            return data;
        }

        // Entries are missing. Use the snapshot of an empty state, and let later replays begin from it.
        let empty_state = self
            .snapshot_replay
            .take_snapshot_of_empty_state()
            .unwrap_or_default();
        self.snapshot_replay.trust_data(last, empty_state.clone());
        empty_state
    }

    /// Returns the entries that any server ever committed.
    pub(super) fn committed(&self) -> &Outline {
        self.checker.committed()
    }

    /// Selects the properties that the next facts can violate.
    pub(super) fn select_properties(&mut self, is_watched: impl Fn(Property) -> bool) {
        self.checker.set_watched(is_watched);
    }

    pub(super) fn mark_as_program(&mut self, node: NodeId) {
        self.checker.mark_as_program(node);
    }

    /// Turns all checks off.
    pub(super) fn turn_off(&mut self) {
        self.is_off = true;
    }

    /// Takes over the violations of a save. They are not reported again.
    pub(super) fn restore_violations(&mut self, violations: Vec<Violation>) {
        self.violated_properties = violations.iter().map(|violation| violation.property).collect();
        if !violations.is_empty() {
            self.checker.record_earlier_violation();
        }
        // Only the last one counts as having stopped time.
        self.earlier_count = violations.len().saturating_sub(1);
        self.violations = violations;
    }

    pub(super) fn count_requests_after(&mut self, last: LogIndex) {
        self.checker.count_requests_after(last);
    }

    /// Begins all checks, once the servers of a save are restored.
    pub(super) fn begin_at_save(&mut self, pending: ImagePendingEffects) {
        self.checker.begin_at_save(pending.bounds);
        for (_, request, ref command) in pending.requests {
            self.check_fact(&Fact::CommandSent { request, command });
        }
    }

    /// Returns the earlier violations, and those that last stopped time.
    pub(super) fn earlier_and_latest(&self) -> (&[Violation], &[Violation]) {
        self.violations.split_at(self.earlier_count)
    }

    /// Returns the approximate number of entries that a clone does not share.
    pub(super) fn entries_copied(&self) -> usize {
        self.snapshot_replay.entries_copied()
    }

    /// Returns all violations so far.
    pub(super) fn violations(&self) -> &[Violation] {
        &self.violations
    }

    /// True if [`take_new_violations`](Self::take_new_violations) has something to return.
    pub(super) fn has_new_violation(&self) -> bool {
        !self.new_violations.is_empty()
    }

    /// Returns the violations found since the last call.
    pub(super) fn take_new_violations(&mut self) -> Vec<Violation> {
        if self.has_new_violation() {
            self.earlier_count = self.violations.len() - self.new_violations.len();
        }
        std::mem::take(&mut self.new_violations)
    }

    /// Records the state that a node has recovered from its disk.
    pub(super) fn on_started(&mut self, node: NodeId, persistent: &Persistent) {
        let snapshot = self.trust_and_normalize_snapshot(persistent);
        let log = all_entries(&persistent.log);
        self.check_fact(&Fact::Started {
            node,
            ballot: ballot(persistent.metadata),
            base: log_base(persistent, snapshot.as_ref()),
            log: &log,
        });
    }

    /// Takes a node's existing snapshot as correct, and returns it in the form that the checks compare.
    fn trust_and_normalize_snapshot(&mut self, persistent: &Persistent) -> Option<Snapshot> {
        let snapshot = persistent.snapshot.as_ref()?;
        self.snapshot_replay.trust_snapshot(snapshot);
        Some(self.snapshot_replay.normalize_snapshot_bytes(snapshot))
    }

    /// Records the state of a node that was running when a save was made.
    pub(super) fn on_restored(&mut self, node: NodeId, state: &State) {
        let snapshot = self.trust_and_normalize_snapshot(&state.persistent);
        let entries = state.persistent.log.iter();
        for (index, entry) in entries.take_while(|(index, _)| *index <= state.volatile.applied) {
            self.snapshot_replay.record_applied(index, &entry.payload);
        }

        let durability = &state.volatile.durability;
        let log = all_entries(&state.persistent.log);
        let under_way: Vec<_> = durability.under_way.iter().copied().collect();
        self.check_fact(&Fact::Found(Found {
            node,
            ballot: ballot(state.persistent.metadata),
            ballot_write: (!durability.is_metadata_flushed()).then_some(durability.metadata),
            base: log_base(&state.persistent, snapshot.as_ref()),
            log: &log,
            on_disk: durability.through,
            under_way: &under_way,
            commit: state.volatile.commit,
            applied: state.volatile.applied,
        }));

        if state.role.name() == RoleName::Leader {
            self.check_fact(&Fact::Led {
                node,
                term: state.persistent.metadata.term,
            });
        }
    }

    /// Adds a violation that was found outside the checker. It always stops time.
    pub(super) fn report(&mut self, violation: Violation) {
        self.violations.push(violation.clone());
        self.new_violations.push(violation);
    }

    /// Like [`report`](Self::report), unless its property was violated before.
    pub(super) fn report_once(&mut self, violation: Violation) {
        if !self.is_off && self.violated_properties.insert(violation.property) {
            self.report(violation);
        }
    }

    /// Like [`report_once`](Self::report_once), for a mistake of the state machine.
    pub(super) fn report_finding(&mut self, finding: Box<StateMachineFinding>) {
        let violation = finding.violation.clone();
        if !self.violated_properties.contains(&violation.property) {
            self.finding = Some((violation.clone(), Some(finding.into())));
        }
        self.report_once(violation);
    }

    /// Returns the mistake behind a violation. If that was not reported here, `find` is called once.
    pub(super) fn cached_finding_or_search(
        &mut self,
        violation: &Violation,
        find: impl FnOnce() -> Option<Box<StateMachineFinding>>,
    ) -> Option<Arc<StateMachineFinding>> {
        // Discard a cached finding of another violation.
        self.finding
            .take_if(|(cached_violation, _)| cached_violation != violation);
        let (_, finding) = self
            .finding
            .get_or_insert_with(|| (violation.clone(), find().map(Arc::from)));
        finding.clone()
    }

    /// Records a step of a program that breaks a rule. It does not stop time.
    pub(super) fn record_wrong_step(&mut self, step: WrongStep) {
        if self.wrong_steps.len() < WRONG_STEPS_MAX {
            self.wrong_steps.push(step);
        }
    }

    pub(super) fn wrong_steps(&self) -> &[WrongStep] {
        &self.wrong_steps
    }

    /// Records that a node got another disk when `last_commit` was the last committed entry.
    ///
    /// From now on, only violations that a client can notice are reported. The other checks assume that
    /// disks keep their data. They would report every harmless wipe, and hide a later loss.
    pub(super) fn on_disk_replaced(&mut self, node: NodeId, last_commit: LogPosition) {
        self.select_properties(Property::protects_clients);
        self.checker.record_replaced_disk(node, last_commit);
    }

    /// Returns the nodes whose disks were replaced, each with the last committed entry at that time.
    pub(super) fn replaced_disks(&self) -> &BTreeMap<NodeId, LogPosition> {
        self.checker.replaced_disks()
    }

    pub(super) fn on_stopped(&mut self, node: NodeId) {
        self.check_fact(&Fact::Stopped { node });
    }

    /// Checks what a node did in one step: its write, its leadership, its commit index and its match indices.
    pub(super) fn on_step(
        &mut self,
        node: NodeId,
        term: Term,
        role: RoleName,
        write: Option<&Write>,
        commit: Option<LogIndex>,
        events: &[Event],
    ) {
        if self.is_off {
            return;
        }
        if let Some(write) = write {
            self.check_write(node, write);
        }
        if role == RoleName::Leader {
            self.check_fact(&Fact::Led { node, term });
        }
        if let Some(through) = commit {
            self.check_fact(&Fact::Committed { node, through });
        }
        for event in events {
            if let Event::MatchAdvanced { follower, matched } = event {
                self.check_fact(&Fact::Matched {
                    node,
                    follower: *follower,
                    through: *matched,
                });
            }
        }
    }

    /// Checks a write that a node has begun. A snapshot in it is compared with a replay of the committed entries.
    fn check_write(&mut self, node: NodeId, write: &Write) {
        let Write {
            sequence,
            metadata,
            snapshot,
            compact,
            truncate,
            append,
        } = write;

        // Replay first: `normalized` compares the snapshot with the replayed state.
        let snapshot = snapshot.as_ref();
        let replayed = snapshot.and_then(|snapshot| {
            self.snapshot_replay
                .replay_snapshot_data_through(snapshot.last.index)
        });
        let snapshot = snapshot.map(|snapshot| self.snapshot_replay.normalize_snapshot_bytes(snapshot));
        if let Some(first) = self.snapshot_replay.first_state_index() {
            self.checker.forget_states_before(first);
        }

        let snapshot_with_replay = snapshot.as_ref().map(|snapshot| Kept {
            snapshot,
            replayed: replayed.as_deref(),
        });
        self.check_fact(&Fact::Wrote {
            node,
            sequence: *sequence,
            ballot: metadata.map(ballot),
            snapshot: snapshot_with_replay,
            compact: *compact,
            truncate: *truncate,
            append,
        });
    }

    /// Checks each round that a node has confirmed in one step. If the step appended a configuration before
    /// the confirmation, the check gets that configuration.
    pub(super) fn check_confirmations(&mut self, node: NodeId, events: &[Event]) {
        let mut appended_configuration = None;
        for event in events {
            if let Event::ConfigurationAppended { after, .. } = event {
                appended_configuration = Some(&**after);
            } else if let Event::RoundConfirmed { by, .. } = event
                && let Some(violation) =
                    self.checker
                        .check_read_confirmed_by_majority(node, by, appended_configuration)
            {
                self.report_once(violation);
            }
        }
    }

    pub(super) fn on_flushed(&mut self, node: NodeId, through: WriteSequence) {
        self.check_fact(&Fact::Durable { node, through });
    }

    pub(super) fn on_command_sent(&mut self, request: ProposalId, command: &Bytes) {
        self.check_fact(&Fact::WriteBegan { write: request });
        self.check_fact(&Fact::CommandSent { request, command });
    }

    /// Records the comparison of an answer with a replay. It is ignored if this step already
    /// violated another property, because that explains the difference.
    pub(super) fn on_answer_compared(&mut self, node: NodeId, comparison: Option<AnswerComparison>) {
        if let Some(AnswerComparison { index, wrong }) = comparison
            && !self.has_new_violation()
        {
            let wrong = wrong.as_ref();
            self.check_fact(&Fact::Replayed { node, index, wrong });
        }
    }

    pub(super) fn on_read_sent(&mut self, read: ProposalId) {
        self.check_fact(&Fact::ReadBegan { read });
    }

    /// Returns the highest index that a client knows to be committed.
    pub(super) fn acknowledged(&self) -> LogIndex {
        self.checker.acknowledged()
    }

    /// Returns the index that a pending read must see.
    pub(super) fn index_needed_by_read(&self, read: ProposalId) -> Option<LogIndex> {
        self.checker.index_needed_by_read(read)
    }

    /// Lets a pending read be answered from any state.
    pub(super) fn exempt_read(&mut self, read: ProposalId) {
        self.checker.exempt_read(read);
    }

    /// Records an answer to a client. All later reads must see the acknowledged command.
    pub(super) fn on_answer(&mut self, node: NodeId, proposal: ProposalId, answer: &ClientAnswer) {
        match answer {
            ClientAnswer::Done { index, .. } => self.check_fact(&Fact::WriteDone {
                node,
                write: proposal,
                index: *index,
            }),
            ClientAnswer::Read { applied, .. } => self.check_fact(&Fact::ReadServed {
                node,
                read: proposal,
                applied: *applied,
            }),
            ClientAnswer::Refused(_) | ClientAnswer::Overwritten { .. } => {
                self.check_fact(&Fact::CommandRefused {
                    node,
                    request: proposal,
                });
            }
            ClientAnswer::ChangeRefused(_)
            | ClientAnswer::Joined(_)
            | ClientAnswer::TransferStarted
            | ClientAnswer::TransferRefused(_)
            | ClientAnswer::SessionOpened(_)
            | ClientAnswer::SessionClosed(_)
            | ClientAnswer::SessionRefused { .. }
            | ClientAnswer::Unknown
            | ClientAnswer::AnswerLost => {}
        }
    }

    pub(super) fn on_message_sent(&mut self, envelope: &Envelope) {
        self.check_fact(&Fact::Sent(envelope));
    }

    pub(super) fn on_applied(&mut self, node: NodeId, applied: &Applied) {
        if self.is_off {
            return;
        }

        let position = applied.position;
        let payload = &applied.payload;
        self.snapshot_replay.record_applied(position.index, payload);
        self.check_fact(&Fact::Applied {
            node,
            position,
            payload,
        });

        if let Payload::CloseSession(session) = *payload {
            let is_closed = matches!(applied.execution, Execution::Closed(_));
            let effect = if is_closed { Effect::First } else { Effect::Refused };
            self.check_fact(&Fact::SessionClosed {
                node,
                index: position.index,
                session,
                effect,
            });
        }
        if let Payload::SessionCommand(session_command) = payload
            && let Some((effect, answer)) = command_effect_and_answer(&applied.execution)
        {
            self.check_fact(&Fact::Executed {
                node,
                index: position.index,
                guarded: session_command,
                effect,
                answer,
            });
        }
    }

    /// Passes a fact to the checker, and keeps the first violation of each property.
    fn check_fact(&mut self, fact: &Fact<'_>) {
        if self.is_off {
            return;
        }
        if let Err(violation) = self.checker.observe(fact) {
            self.report_once(violation);
            if let Some(harm) = self.checker.take_accompanying_harm() {
                self.report_once(harm);
            }
        }
    }
}

/// Returns what became of a command in a session, and its answer. `None` if the entry was no command.
fn command_effect_and_answer(execution: &Execution) -> Option<(Effect, &[u8])> {
    match execution {
        Execution::Executed(answer) => Some((Effect::First, &answer[..])),
        Execution::Repeated(answer) => Some((Effect::Repeat, &answer[..])),
        Execution::Refused(_) => Some((Effect::Refused, &[][..])),
        Execution::Nothing
        | Execution::Opened(_)
        | Execution::Closed(_)
        | Execution::Expired(_)
        | Execution::AnswerLost => None,
    }
}

fn ballot(metadata: Metadata) -> Ballot {
    Ballot {
        term: metadata.term,
        vote: metadata.vote,
    }
}

fn log_base<'a>(persistent: &'a Persistent, snapshot: Option<&'a Snapshot>) -> Base<'a> {
    let log = &persistent.log;
    Base {
        position: log.base(),
        configuration: Some(log.configuration_at(log.base().index)),
        snapshot,
    }
}

fn all_entries(log: &Log) -> Entries {
    log.slice(log.first_index(), usize::MAX, u64::MAX)
}
