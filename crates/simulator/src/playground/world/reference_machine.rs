//! The reference machine: replays the committed entries outside the cluster, and compares every
//! answer to a client with its own.
//!
//! In addition, [`check`](crate::check) verifies that a command comes after all commands in the log
//! that were acknowledged before it was sent. Together this proves linearizability. The log gives
//! the order, so no search is needed.
//!
//! The cost per event is constant. An entry is replayed when the first node applies it. The hash of
//! its answer is kept for the other nodes. Each node that answers reads from an older state has its
//! own replay.

mod changes;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{BuildHasher, Hash, Hasher};

use bytes::Bytes;
use foldhash::quality::FixedState;
use raft_consensus::Persistent;
use raft_consensus::types::{LogIndex, NodeId, Payload, ProposalId, Snapshot};
use raft_server::machine::{Execution, SerialCheck, Sessions, StateMachine, readable};
use raft_server::node::{Applied, ClientAnswer, snapshot};

pub use self::changes::AppliedStateChange;
use self::changes::StateChangeReplay;
use super::examiner::{
    StateMachineCheckCounts, StateMachineExaminer, StateMachineFinding, StateMachineInputEntry,
    StateMachineMistake,
};
use crate::check::{Violation, WrongAnswer};
use crate::playground::any_machine::AnyMachine;
use crate::playground::machine_vtable::MachineVtable;
use crate::playground::panics::catch_panic;

/// Minimum number of latest entries that are kept. The maximum is twice as many. Answers from older
/// states are not checked.
const ENTRIES_KEPT: usize = 2_048;

/// Number of bytes of each answer that are kept to describe a difference.
const BYTES_KEPT: usize = 160;
/// Maximum number of characters of a command or an answer in a description.
const CHARACTERS_SHOWN: usize = 40;

/// A mistake that depends on chance is searched for in up to this many attempts, and this many entries in
/// all.
const ATTEMPTS_MAX: usize = 128;
const ATTEMPTED_ENTRIES_MAX: usize = 2 * ENTRIES_KEPT;

/// The reference machine, with the entries that it has replayed.
pub(super) struct ReferenceMachine {
    vtable: &'static MachineVtable,
    /// State from which all replays begin.
    base: ReplayBaseSnapshot,
    /// The next `base`, once enough entries follow it.
    next_base: Option<ReplayBaseSnapshot>,
    /// Entries after the base, with their answers.
    entries: VecDeque<ReplayedEntry>,
    /// The replay that has applied all entries.
    latest: MachineReplay,
    /// Replays for nodes that answered reads from older states.
    lagging_replays: BTreeMap<NodeId, MachineReplay>,
    /// Replays for nodes whose states the screen shows.
    change_replays: BTreeMap<NodeId, StateChangeReplay>,
    /// Pending reads.
    pending_reads: BTreeMap<ProposalId, Bytes>,
    /// The local reads among them.
    local_reads: BTreeSet<ProposalId>,
    /// Gets the same commands as `latest`. It is dropped at its first finding.
    examiner: Option<Box<StateMachineExaminer>>,
    /// The checks of all examiners so far.
    pub(super) examined: StateMachineCheckCounts,
    /// True if a state machine without an examiner has broken its invariant.
    has_broken_invariant: bool,
    /// True if the check is off.
    is_off: bool,
}

/// A state from which a replay begins.
struct ReplayBaseSnapshot {
    /// Last entry that was applied to it.
    index: LogIndex,
    /// Snapshot of the state. `None` is the initial state.
    data: Option<Bytes>,
}

/// A state machine that has applied all entries up to an index.
struct MachineReplay {
    machine: Sessions<AnyMachine>,
    applied: LogIndex,
}

/// A replayed entry.
struct ReplayedEntry {
    payload: Payload,
    /// Hash of the answer.
    hash: u64,
    /// The first bytes of the answer.
    answer_prefix: Bytes,
}

/// Result of comparing an answer with the replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct AnswerComparison {
    /// Index of the command, or of the last entry that a read saw.
    pub(super) index: LogIndex,
    /// The difference, or `None` if the answers are equal.
    pub(super) wrong: Option<WrongAnswer>,
}

impl MachineReplay {
    /// Creates a state machine from a base snapshot. Returns `None` if its data is invalid.
    fn from_base(vtable: &'static MachineVtable, base: &ReplayBaseSnapshot) -> Option<Self> {
        let machine = match &base.data {
            Some(data) => vtable.restore_sessions(&data.clone().into())?,
            None => Sessions::around(vtable.create_machine()),
        };
        let applied = base.index;
        Some(Self { machine, applied })
    }

    fn apply(&mut self, payload: &Payload) -> Execution {
        self.applied = self.applied.next();
        self.machine.apply(self.applied, payload, SerialCheck::Kept)
    }

    /// Returns the entry that was just applied, if it reached the state machine. A repeated command does not.
    fn last_machine_input(&self, payload: &Payload, execution: &Execution) -> Option<StateMachineInputEntry> {
        let is_time_input =
            self.machine.machine().uses_cluster_time() && matches!(payload, Payload::ClusterTime(_));
        (is_time_input || matches!(execution, Execution::Executed(_))).then(|| StateMachineInputEntry {
            index: self.applied,
            time: self.machine.table().time(),
            payload: payload.clone(),
        })
    }

    /// Returns a snapshot of the state, or `None` if the state machine does not support snapshots.
    fn take_snapshot(&mut self) -> Option<ReplayBaseSnapshot> {
        let machine = self.machine.machine_mut();
        machine.perform_snapshot(self.applied).wait().ok()?;
        let state = machine.snapshot()?.into_bytes().ok()?;
        Some(ReplayBaseSnapshot {
            index: self.applied,
            data: Some(snapshot::encode(self.machine.table(), &state)),
        })
    }
}

impl ReferenceMachine {
    pub(super) fn new(vtable: &'static MachineVtable) -> Self {
        let machine = Sessions::around(vtable.create_machine());
        let index = LogIndex::GENESIS;
        Self {
            vtable,
            base: ReplayBaseSnapshot { index, data: None },
            next_base: None,
            entries: VecDeque::new(),
            latest: MachineReplay {
                machine,
                applied: index,
            },
            lagging_replays: BTreeMap::new(),
            change_replays: BTreeMap::new(),
            pending_reads: BTreeMap::new(),
            local_reads: BTreeSet::new(),
            examiner: StateMachineExaminer::new_if_opted_in(vtable).map(Box::new),
            examined: StateMachineCheckCounts::default(),
            has_broken_invariant: false,
            is_off: false,
        }
    }

    /// Turns the check off.
    pub(super) fn turn_off(&mut self) {
        self.is_off = true;
        self.examiner = None;
    }

    /// Replays what a node that starts, or that a save contains, has applied beyond the replay. That state
    /// is assumed to be correct.
    pub(super) fn catch_up_with_node(&mut self, persistent: &Persistent, applied: LogIndex) {
        if applied <= self.latest.applied || self.is_off {
            return;
        }
        match &persistent.snapshot {
            Some(snapshot) => self.skip_to_snapshot(snapshot),
            None if persistent.log.base().index == LogIndex::GENESIS => {}
            // The log was compacted, and no snapshot replaces its beginning.
            None => return,
        }

        for (index, entry) in persistent.log.iter() {
            if index > applied {
                continue;
            }
            let input = self.replay_entry_if_next(index, &entry.payload);
            if let Some(input) = input
                && let Some(examiner) = &mut self.examiner
            {
                examiner.apply_unchecked(&input);
            }
        }
    }

    /// Restarts the replay from a node's snapshot if that is newer. The snapshot is assumed to be correct,
    /// because [`SnapshotEqualsPrefix`](crate::check::Property::SnapshotEqualsPrefix) checks it.
    pub(super) fn skip_to_snapshot(&mut self, snapshot: &Snapshot) {
        let index = snapshot.last.index;
        if index <= self.latest.applied || self.is_off {
            return;
        }

        let data = snapshot.data.read_all().ok();
        let base = ReplayBaseSnapshot { index, data };
        if let Some(latest) = MachineReplay::from_base(self.vtable, &base) {
            self.examiner = base
                .data
                .as_ref()
                .and_then(|data| StateMachineExaminer::from_snapshot(self.vtable, index, data))
                .map(Box::new);
            self.base = base;
            self.next_base = None;
            self.latest = latest;
            self.entries.clear();
            self.lagging_replays.clear();
        }
    }

    /// Replays an entry if it is the next one. Returns it if the examiner needs it.
    fn replay_entry_if_next(&mut self, index: LogIndex, payload: &Payload) -> Option<StateMachineInputEntry> {
        if index != self.latest.applied.next() {
            return None;
        }

        let execution = self.latest.apply(payload);
        let answer = execution_answer(&execution);
        self.entries.push_back(ReplayedEntry {
            payload: payload.clone(),
            hash: hash_answer(&execution),
            answer_prefix: Bytes::copy_from_slice(&answer[..answer.len().min(BYTES_KEPT)]),
        });
        if self.entries.len().is_multiple_of(ENTRIES_KEPT) {
            self.forget_old_entries();
        }

        if self.examiner.is_some() {
            self.latest.last_machine_input(payload, &execution)
        } else {
            None
        }
    }

    /// Replays an entry that a node has applied, if it is new. Returns a mistake of the state machine.
    pub(super) fn replay_and_check(
        &mut self,
        node: NodeId,
        applied: &Applied,
    ) -> Option<Box<StateMachineFinding>> {
        if self.is_off {
            return None;
        }
        let index = applied.position.index;
        let is_new = index == self.latest.applied.next();
        match self.replay_entry_if_next(index, &applied.payload) {
            Some(entry) => self.run_examiner(|examiner| examiner.apply_and_check_entry(node, &entry)),
            // A state machine without a name may have no examiner, but its invariant is still checked.
            None if is_new && !self.vtable.is_custom_machine() => self.check_invariant(node, applied),
            None => None,
        }
    }

    /// Reports the first command that breaks the invariant of a state machine without a name.
    fn check_invariant(&mut self, node: NodeId, applied: &Applied) -> Option<Box<StateMachineFinding>> {
        let reason = self.latest.machine.machine().check_invariant().err()?;
        let is_command = applied.payload.command().is_some();
        if !is_command || self.has_broken_invariant {
            return None;
        }

        self.has_broken_invariant = true;
        let mistake = StateMachineMistake::BareInvariant(reason.to_string());
        Some(mistake.into_finding(self.vtable, node, applied.position.index, &applied.payload))
    }

    /// Returns a mistake that the state machine would make at this restart of a node, if it had its own disk.
    pub(super) fn check_restarts(&mut self, node: NodeId) -> Option<Box<StateMachineFinding>> {
        self.run_examiner(|examiner| examiner.check_restarts_if_due(node))
    }

    /// Runs a check of the examiner, if there is one. A finding ends all its checks.
    fn run_examiner(
        &mut self,
        check: impl FnOnce(&mut StateMachineExaminer) -> Result<(), Box<StateMachineFinding>>,
    ) -> Option<Box<StateMachineFinding>> {
        let examiner = self.examiner.as_mut()?;
        let checked = check(examiner);
        self.examined += examiner.take_check_counts();

        let finding = checked.err()?;
        self.examiner = None;
        Some(finding)
    }

    /// Searches the entries up to a violation for a mistake of the state machine.
    ///
    /// There are two reasons why a violation can lack its finding. A save has only the violation, without the
    /// two states. And the examiner's copies can have agreed by chance, although a node differs.
    pub(super) fn search_for_mistake_behind(
        &self,
        violation: &Violation,
    ) -> Option<Box<StateMachineFinding>> {
        // Only a state machine with a name is searched.
        self.vtable.name()?;
        let node = *violation.nodes.first()?;
        let entry_count = self.position_of(*violation.indices.first()?)? + 1;

        // The mistake can depend on chance, so try several times. An attempt that panics finds nothing.
        let attempts = (ATTEMPTED_ENTRIES_MAX / entry_count).clamp(1, ATTEMPTS_MAX);
        (0..attempts).find_map(|_| {
            catch_panic(|| self.examine_from_base(node, entry_count))
                .ok()
                .flatten()
        })
    }

    /// Passes the first `entry_count` entries after the base to a new examiner, and returns its first finding.
    fn examine_from_base(&self, node: NodeId, entry_count: usize) -> Option<Box<StateMachineFinding>> {
        let mut replay = MachineReplay::from_base(self.vtable, &self.base)?;
        let mut examiner = match &self.base.data {
            Some(data) => StateMachineExaminer::from_snapshot(self.vtable, self.base.index, data)?,
            None => StateMachineExaminer::new_if_opted_in(self.vtable)?,
        };
        self.entries.iter().take(entry_count).find_map(|replayed| {
            let execution = replay.apply(&replayed.payload);
            let input = replay.last_machine_input(&replayed.payload, &execution)?;
            examiner.apply_and_check_entry(node, &input).err()
        })
    }

    /// Moves the base to the snapshot from the last call, drops the entries that it covers, and takes the
    /// snapshot for the next call.
    fn forget_old_entries(&mut self) {
        if let Some(base) = self.next_base.take() {
            let covered = base.index.number() - self.base.index.number();
            self.entries
                .drain(..usize::try_from(covered).unwrap_or(usize::MAX));
            self.lagging_replays
                .retain(|_, replay| replay.applied >= base.index);
            self.base = base;
        }
        self.next_base = self.latest.take_snapshot();
    }

    /// Compares the answer to an entry with the replay. Returns `None` if the entry is too old or
    /// unknown.
    pub(super) fn compare_entry_answer(&self, applied: &Applied) -> Option<AnswerComparison> {
        if self.is_off {
            return None;
        }
        let index = applied.position.index;
        let replayed = self.entries.get(self.position_of(index)?)?;

        let is_wrong = replayed.hash != hash_answer(&applied.execution);
        let wrong = is_wrong.then(|| WrongAnswer {
            request: match &applied.payload {
                Payload::Command(command) => quote_truncated(command),
                Payload::SessionCommand(session_command) => quote_truncated(&session_command.command),
                _ => format!("entry {index}"),
            },
            answer: quote_truncated(execution_answer(&applied.execution)),
            replayed: quote_truncated(&replayed.answer_prefix),
        });
        Some(AnswerComparison { index, wrong })
    }

    /// Records a client's read.
    pub(super) fn record_read(&mut self, read: ProposalId, query: Bytes) {
        if !self.is_off {
            self.pending_reads.insert(read, query);
        }
    }

    /// Marks a recorded read as a local one.
    pub(super) fn mark_read_as_local(&mut self, read: ProposalId) {
        self.local_reads.insert(read);
    }

    /// True if `answer` is that of a local read, and a state from the index `acknowledged` on gives the
    /// same. Its client then can't tell that the node lags behind.
    pub(super) fn is_current_local_read(
        &mut self,
        node: NodeId,
        proposal: ProposalId,
        answer: &ClientAnswer,
        acknowledged: LogIndex,
    ) -> bool {
        let is_local = self.local_reads.remove(&proposal);
        let (true, ClientAnswer::Read { answer, .. }) = (is_local, answer) else {
            return false;
        };
        let Some(query) = self.pending_reads.get(&proposal).cloned() else {
            return false;
        };

        let first = acknowledged.max(self.base.index).number();
        (first..=self.latest.applied.number()).any(|index| {
            let replay = self.replay_node_to_index(node, LogIndex::new(index));
            replay.is_some_and(|replay| replay.machine.machine().query(&query) == *answer)
        })
    }

    /// Returns the last entry after `applied` and up to `needed` that changes the answer to a pending
    /// read. Returns `None` if none does, or if these states are too old or unknown.
    pub(super) fn find_last_change_of_read(
        &mut self,
        node: NodeId,
        read: ProposalId,
        applied: LogIndex,
        needed: LogIndex,
    ) -> Option<LogIndex> {
        let query = self.pending_reads.get(&read)?.clone();
        let mut answer_at = |index| {
            Some(
                self.replay_node_to_index(node, index)?
                    .machine
                    .machine()
                    .query(&query),
            )
        };

        let mut last_change = None;
        let mut previous_answer = answer_at(applied)?;
        for index in (applied.next().number()..=needed.number()).map(LogIndex::new) {
            let answer = answer_at(index)?;
            if answer != previous_answer {
                last_change = Some(index);
            }
            previous_answer = answer;
        }
        last_change
    }

    /// Compares the answer to a read with the replay. Returns `None` for other answers, and if the
    /// state is too old or unknown.
    pub(super) fn compare_read_answer(
        &mut self,
        node: NodeId,
        proposal: ProposalId,
        answer: &ClientAnswer,
    ) -> Option<AnswerComparison> {
        let query = self.pending_reads.remove(&proposal)?;
        let ClientAnswer::Read { applied, answer } = answer else {
            return None;
        };
        let index = *applied;
        let replay = if index == self.latest.applied {
            &self.latest
        } else {
            self.replay_node_to_index(node, index)?
        };

        let replayed = replay.machine.machine().query(&query);
        let wrong = (replayed != *answer).then(|| WrongAnswer {
            request: format!("the query {}", quote_truncated(&query)),
            answer: quote_near_difference(answer, &replayed),
            replayed: quote_near_difference(&replayed, answer),
        });
        Some(AnswerComparison { index, wrong })
    }

    /// Returns the state at an earlier index. A running node never goes back, so it replays each
    /// entry at most once.
    fn replay_node_to_index(&mut self, node: NodeId, index: LogIndex) -> Option<&MachineReplay> {
        if index < self.base.index || index > self.latest.applied {
            return None;
        }

        // A replay can only go forward. If the node's replay is past `index`, begin again from the base.
        let reusable = self
            .lagging_replays
            .remove(&node)
            .filter(|replay| replay.applied <= index);
        let mut replay = reusable.or_else(|| MachineReplay::from_base(self.vtable, &self.base))?;
        while replay.applied < index {
            let next = &self.entries[self.position_of(replay.applied.next())?];
            replay.apply(&next.payload);
        }
        Some(self.lagging_replays.entry(node).or_insert(replay))
    }

    /// Returns the position of an entry in `entries`.
    fn position_of(&self, index: LogIndex) -> Option<usize> {
        let position = index.number().checked_sub(self.base.index.number() + 1)?;
        usize::try_from(position).ok()
    }
}

/// Returns the answer of the state machine, which is empty if it did not execute the entry.
fn execution_answer(execution: &Execution) -> &[u8] {
    match execution {
        Execution::Executed(answer) | Execution::Repeated(answer) => answer,
        Execution::Nothing
        | Execution::Opened(_)
        | Execution::Closed(_)
        | Execution::Expired(_)
        | Execution::Refused(_)
        | Execution::AnswerLost => &[],
    }
}

/// Returns the beginning of a command or an answer, for people.
fn quote_truncated(bytes: &[u8]) -> String {
    let end = match std::str::from_utf8(bytes) {
        // The bytes end within a character.
        Err(error) if error.error_len().is_none() => error.valid_up_to(),
        Ok(_) | Err(_) => bytes.len(),
    };
    let text = readable(&bytes[..end]);
    match text.char_indices().nth(CHARACTERS_SHOWN) {
        Some((end, _)) => format!("`{}…`", &text[..end]),
        None if text.is_empty() => "nothing".to_owned(),
        None => format!("`{text}`"),
    }
}

/// Like [`quote_truncated`], but leaves out a beginning that would hide the difference from another answer.
fn quote_near_difference(bytes: &[u8], other: &[u8]) -> String {
    let text = readable(bytes);
    let other_text = readable(other);
    let common_prefix_length = text
        .chars()
        .zip(other_text.chars())
        .take_while(|(left, right)| left == right)
        .count();
    if common_prefix_length < CHARACTERS_SHOWN {
        return quote_truncated(bytes);
    }

    // Begin so that the difference is in the middle of the quote, and mark the omission with `…`.
    let rest: String = text
        .chars()
        .skip(common_prefix_length - CHARACTERS_SHOWN / 2)
        .collect();
    quote_truncated(rest.as_bytes()).replacen('`', "`…", 1)
}

/// Hashes the answer to a command. A repeated answer has the same hash as the first one.
fn hash_answer(execution: &Execution) -> u64 {
    let mut hasher = FixedState::default().build_hasher();
    match execution {
        Execution::Executed(answer) | Execution::Repeated(answer) => answer.hash(&mut hasher),
        other @ (Execution::Nothing
        | Execution::Opened(_)
        | Execution::Closed(_)
        | Execution::Expired(_)
        | Execution::Refused(_)
        | Execution::AnswerLost) => {
            other.hash(&mut hasher);
        }
    }
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::{LogPosition, Term};

    use super::*;

    const S1: NodeId = NodeId::new(1);

    fn applied(at: u64, answer: &str) -> Applied {
        Applied {
            position: LogPosition::new(LogIndex::new(at), Term::new(1)),
            payload: Payload::Command(Bytes::from("append x .")),
            execution: Execution::Executed(Bytes::copy_from_slice(answer.as_bytes())),
        }
    }

    fn compare(reference_machine: &mut ReferenceMachine, applied: &Applied) -> Option<AnswerComparison> {
        assert_eq!(reference_machine.replay_and_check(S1, applied), None);
        reference_machine.compare_entry_answer(applied)
    }

    /// Returns whether the check accepts a read at S1 after `at` entries that saw `dots` dots.
    fn read(reference_machine: &mut ReferenceMachine, at: u64, dots: usize) -> Option<bool> {
        let call = ProposalId::new(1);
        reference_machine.record_read(call, Bytes::from("x"));
        let read = ClientAnswer::Read {
            applied: LogIndex::new(at),
            answer: Bytes::from(".".repeat(dots)),
        };
        let comparison = reference_machine.compare_read_answer(S1, call, &read);
        comparison.map(|comparison| comparison.wrong.is_none())
    }

    #[test]
    fn answers_are_compared_with_the_state_that_they_saw() {
        let mut reference_machine = ReferenceMachine::new(MachineVtable::key_value());
        for at in 1..=5 {
            let answer = ".".repeat(usize::try_from(at).unwrap());
            let comparison = compare(&mut reference_machine, &applied(at, &answer)).unwrap();
            assert_eq!(comparison.wrong, None, "{at}");
        }
        let wrong = reference_machine
            .compare_entry_answer(&applied(3, ".."))
            .unwrap()
            .wrong
            .unwrap();
        let texts = [wrong.request, wrong.answer, wrong.replayed];
        assert_eq!(texts, ["`append x .`", "`..`", "`...`"]);
        let seen = [(5, 5), (3, 3), (4, 4), (2, 2)];
        for (at, dots) in seen {
            assert_eq!(read(&mut reference_machine, at, dots), Some(true), "{at}");
            assert_eq!(read(&mut reference_machine, at, dots + 1), Some(false), "{at}");
        }
        assert_eq!(
            read(&mut reference_machine, 6, 6),
            None,
            "no node has applied entry 6"
        );
        let call = ProposalId::new(1);
        let applied = LogIndex::new(5);
        let answer = Bytes::new();
        let unasked =
            reference_machine.compare_read_answer(S1, call, &ClientAnswer::Read { applied, answer });
        assert_eq!(unasked, None);
    }

    #[test]
    fn old_entries_are_forgotten_and_no_longer_checked() {
        let mut reference_machine = ReferenceMachine::new(MachineVtable::key_value());
        let most = u64::try_from(5 * ENTRIES_KEPT).unwrap();
        for at in 1..=most {
            let payload = Payload::Command(Bytes::from("x=1"));
            let execution = Execution::Executed(Bytes::from("ok"));
            let applied = Applied {
                payload,
                execution,
                ..applied(at, "")
            };
            assert_eq!(compare(&mut reference_machine, &applied).unwrap().wrong, None);
            assert!(reference_machine.entries.len() <= 2 * ENTRIES_KEPT);
        }
        assert!(reference_machine.compare_entry_answer(&applied(1, "")).is_none());
        assert_eq!(read(&mut reference_machine, 1, 1), None);
        let recent = most + 1 - u64::try_from(ENTRIES_KEPT).unwrap();
        assert_eq!(read(&mut reference_machine, recent, 0), Some(false));
        let comparison = reference_machine
            .compare_entry_answer(&applied(recent, ""))
            .unwrap();
        assert_ne!(comparison.wrong, None);
    }

    #[test]
    fn long_and_binary_answers_are_shortened() {
        let long = "ä".repeat(BYTES_KEPT);
        // The last byte is the first half of a character.
        let answer_prefix = &long.as_bytes()[..BYTES_KEPT - 1];
        let shown = format!("`{}…`", "ä".repeat(CHARACTERS_SHOWN));
        let cases = [
            (answer_prefix, shown.as_str()),
            (b"", "nothing"),
            (b"a\nb", "`a\\u{a}b`"),
            (&[0xff, 0x00], "`ff00`"),
        ];
        for (bytes, expected) in cases {
            assert_eq!(quote_truncated(bytes), expected);
        }

        let [one, other] = ["1", "2"].map(|end| format!("{long}{end}"));
        let told = quote_near_difference(one.as_bytes(), other.as_bytes());
        assert_eq!(told, format!("`…{}1`", "ä".repeat(CHARACTERS_SHOWN / 2)));
    }
}
