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

use std::collections::{BTreeMap, VecDeque};
use std::hash::{BuildHasher, Hash, Hasher};

use bytes::Bytes;
use foldhash::quality::FixedState;
use raft_consensus::Persistent;
use raft_consensus::types::{LogIndex, NodeId, Payload, ProposalId, Snapshot};
use raft_server::machine::{Execution, Inspect, SerialCheck, Sessions, StateMachine, readable};
use raft_server::node::{Applied, ClientAnswer, snapshot};

pub use self::changes::AppliedStateChange;
use self::changes::StateChangeReplay;
use super::examiner::{
    StateMachineCheckCounts, StateMachineExaminer, StateMachineFinding, StateMachineInputEntry,
    StateMachineMistake,
};
use crate::check::{Violation, WrongAnswer};
use crate::playground::panics::caught;

/// Minimum number of latest entries that are kept. The maximum is twice as many. Answers from older
/// states are not checked.
const KEPT: usize = 2_048;

/// Number of bytes of each answer that are kept to describe a difference.
const BYTES_KEPT: usize = 160;
/// Maximum number of characters of a command or an answer in a description.
const CHARACTERS_SHOWN: usize = 40;

/// A mistake that depends on chance is searched for in up to this many attempts, and this many entries in
/// all.
const ATTEMPTS_MAX: usize = 128;
const ATTEMPTED_ENTRIES_MAX: usize = 2 * KEPT;

/// The reference machine, with the entries that it has replayed.
pub(super) struct ReferenceMachine<M> {
    /// State from which all replays begin.
    origin: ReplayBaseSnapshot,
    /// The next `origin`, once enough entries follow it.
    next_origin: Option<ReplayBaseSnapshot>,
    /// Entries after the origin, with their answers.
    entries: VecDeque<ReplayedEntry>,
    latest: MachineReplay<M>,
    /// Replays for nodes that answered reads from older states.
    behind: BTreeMap<NodeId, MachineReplay<M>>,
    /// Replays for nodes whose states the screen shows.
    shown: BTreeMap<NodeId, StateChangeReplay<M>>,
    /// Pending reads.
    asked: BTreeMap<ProposalId, Bytes>,
    /// It gets the same commands as `latest`, up to its first finding.
    examiner: Option<Box<StateMachineExaminer<M>>>,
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
struct MachineReplay<M> {
    machine: Sessions<M>,
    applied: LogIndex,
}

/// A replayed entry.
struct ReplayedEntry {
    payload: Payload,
    /// Hash of the answer.
    hash: u64,
    /// The first bytes of the answer.
    beginning: Bytes,
}

/// Result of comparing an answer with the replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct AnswerComparison {
    /// Index of the command, or of the last entry that a read saw.
    pub(super) index: LogIndex,
    /// The difference, or `None` if the answers are equal.
    pub(super) wrong: Option<WrongAnswer>,
}

impl<M: StateMachine + Default> MachineReplay<M> {
    /// Creates a state machine from an origin. Returns `None` if its data is invalid.
    fn from(origin: &ReplayBaseSnapshot) -> Option<Self> {
        let mut machine = Sessions::around(M::default());
        if let Some(data) = &origin.data {
            snapshot::restore(&mut machine, &data.clone().into()).ok()?;
        }
        let applied = origin.index;
        Some(Self { machine, applied })
    }

    fn apply(&mut self, payload: &Payload) -> Execution {
        self.applied = self.applied.next();
        self.machine.apply(self.applied, payload, SerialCheck::Kept)
    }

    /// Returns the last entry if it has reached the state machine. A repeated command does not.
    fn last_entry(&self, payload: &Payload, execution: &Execution) -> Option<StateMachineInputEntry> {
        let is_used_time = M::__private_uses_time() && matches!(payload, Payload::ClusterTime(_));
        (is_used_time || matches!(execution, Execution::Executed(_))).then(|| StateMachineInputEntry {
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

impl<M: Inspect + Default> ReferenceMachine<M> {
    pub(super) fn new() -> Self {
        let machine = Sessions::around(M::default());
        let index = LogIndex::GENESIS;
        Self {
            origin: ReplayBaseSnapshot { index, data: None },
            next_origin: None,
            entries: VecDeque::new(),
            latest: MachineReplay {
                machine,
                applied: index,
            },
            behind: BTreeMap::new(),
            shown: BTreeMap::new(),
            asked: BTreeMap::new(),
            examiner: StateMachineExaminer::new().map(Box::new),
            examined: StateMachineCheckCounts::default(),
            has_broken_invariant: false,
            is_off: false,
        }
    }

    /// Turns the check off.
    pub(super) fn turn_off(&mut self) {
        (self.is_off, self.examiner) = (true, None);
    }

    /// Records the state of a node that starts, or that a save contains. If it is newer than the
    /// replay, it is assumed to be correct.
    pub(super) fn found(&mut self, persistent: &Persistent, applied: LogIndex) {
        if applied <= self.latest.applied || self.is_off {
            return;
        }
        match &persistent.snapshot {
            Some(snapshot) => self.installed(snapshot),
            None if persistent.log.base().index == LogIndex::GENESIS => {}
            None => return,
        }
        for (index, entry) in persistent.log.iter() {
            if index <= applied
                && let Some(entry) = self.replay(index, &entry.payload)
                && let Some(examiner) = &mut self.examiner
            {
                examiner.follow(&entry);
            }
        }
    }

    /// Records a snapshot that a node installs. If it is newer than the replay, it is assumed to be
    /// correct. [`SnapshotEqualsPrefix`](crate::check::Property::SnapshotEqualsPrefix) checks
    /// snapshots.
    pub(super) fn installed(&mut self, snapshot: &Snapshot) {
        let index = snapshot.last.index;
        if index <= self.latest.applied || self.is_off {
            return;
        }
        let data = snapshot.data.read_all().ok();
        let origin = ReplayBaseSnapshot { index, data };
        if let Some(latest) = MachineReplay::from(&origin) {
            self.examiner = origin
                .data
                .as_ref()
                .and_then(|data| StateMachineExaminer::after(index, data))
                .map(Box::new);
            (self.origin, self.next_origin, self.latest) = (origin, None, latest);
            self.entries.clear();
            self.behind.clear();
        }
    }

    /// Replays an entry if it is the next one. Returns it if the examiner needs it.
    fn replay(&mut self, index: LogIndex, payload: &Payload) -> Option<StateMachineInputEntry> {
        if index != self.latest.applied.next() {
            return None;
        }

        let execution = self.latest.apply(payload);
        let answer = answer_of(&execution);
        self.entries.push_back(ReplayedEntry {
            payload: payload.clone(),
            hash: hash(&execution),
            beginning: Bytes::copy_from_slice(&answer[..answer.len().min(BYTES_KEPT)]),
        });
        if self.entries.len().is_multiple_of(KEPT) {
            self.forget_old_entries();
        }

        self.examiner.as_ref()?;
        self.latest.last_entry(payload, &execution)
    }

    /// Replays an entry that a node has applied, if it is new. Returns a mistake of the state machine.
    pub(super) fn advance(&mut self, node: NodeId, applied: &Applied) -> Option<Box<StateMachineFinding>> {
        if self.is_off {
            return None;
        }
        let index = applied.position.index;
        let is_new = index == self.latest.applied.next();
        match self.replay(index, &applied.payload) {
            Some(entry) => self.examine(|examiner| examiner.examine(node, &entry)),
            None if is_new && M::machine_name().is_none() => self.check_invariant(node, applied),
            None => None,
        }
    }

    /// Reports the first command that breaks the invariant of a state machine without a name.
    fn check_invariant(&mut self, node: NodeId, applied: &Applied) -> Option<Box<StateMachineFinding>> {
        let reason = self.latest.machine.machine().check_invariant().err()?;
        applied.payload.command()?;
        if std::mem::replace(&mut self.has_broken_invariant, true) {
            return None;
        }
        Some(StateMachineMistake::BareInvariant(reason.to_string()).at::<M>(
            node,
            applied.position.index,
            &applied.payload,
        ))
    }

    /// Returns a mistake that the state machine would make at this restart of a node, if it had its own disk.
    pub(super) fn restarted(&mut self, node: NodeId) -> Option<Box<StateMachineFinding>> {
        self.examine(|examiner| examiner.restart(node))
    }

    fn examine(
        &mut self,
        check: impl FnOnce(&mut StateMachineExaminer<M>) -> Result<(), Box<StateMachineFinding>>,
    ) -> Option<Box<StateMachineFinding>> {
        let examiner = self.examiner.as_mut()?;
        let checked = check(examiner);
        self.examined += examiner.take_examined();

        let finding = checked.err()?;
        self.examiner = None;
        Some(finding)
    }

    /// Searches the entries up to a violation for a mistake of the state machine. A save has only the
    /// violation, without the two states. And by chance, the examiner's copies can have agreed although a
    /// node differs.
    pub(super) fn find_again(&self, violation: &Violation) -> Option<Box<StateMachineFinding>> {
        M::machine_name()?;
        let node = *violation.nodes.first()?;
        let count = self.place(*violation.indices.first()?)? + 1;

        let attempt = || {
            let mut replay = MachineReplay::<M>::from(&self.origin)?;
            let mut examiner = match &self.origin.data {
                Some(data) => StateMachineExaminer::<M>::after(self.origin.index, data),
                None => StateMachineExaminer::new(),
            }?;
            self.entries.iter().take(count).find_map(|replayed| {
                let execution = replay.apply(&replayed.payload);
                examiner
                    .examine(node, &replay.last_entry(&replayed.payload, &execution)?)
                    .err()
            })
        };
        let attempts = (ATTEMPTED_ENTRIES_MAX / count).clamp(1, ATTEMPTS_MAX);
        (0..attempts).find_map(|_| caught(attempt).ok()?)
    }

    fn forget_old_entries(&mut self) {
        if let Some(origin) = self.next_origin.take() {
            let past = origin.index.number() - self.origin.index.number();
            self.entries.drain(..usize::try_from(past).unwrap_or(usize::MAX));
            self.behind.retain(|_, replay| replay.applied >= origin.index);
            self.origin = origin;
        }
        self.next_origin = self.latest.take_snapshot();
    }

    /// Compares the answer to an entry with the replay. Returns `None` if the entry is too old or
    /// unknown.
    pub(super) fn applied(&self, applied: &Applied) -> Option<AnswerComparison> {
        if self.is_off {
            return None;
        }
        let index = applied.position.index;
        let replayed = self.entries.get(self.place(index)?)?;
        let is_wrong = replayed.hash != hash(&applied.execution);
        let wrong = is_wrong.then(|| WrongAnswer {
            request: match &applied.payload {
                Payload::Command(command) => quoted(command),
                Payload::SessionCommand(guarded) => quoted(&guarded.command),
                _ => format!("entry {index}"),
            },
            answer: quoted(answer_of(&applied.execution)),
            replayed: quoted(&replayed.beginning),
        });
        Some(AnswerComparison { index, wrong })
    }

    /// Records a client's read.
    pub(super) fn asked(&mut self, read: ProposalId, query: Bytes) {
        if !self.is_off {
            self.asked.insert(read, query);
        }
    }

    /// Compares the answer to a read with the replay. Returns `None` for other answers, and if the
    /// state is too old or unknown.
    pub(super) fn answered(
        &mut self,
        node: NodeId,
        call: ProposalId,
        answer: &ClientAnswer,
    ) -> Option<AnswerComparison> {
        let query = self.asked.remove(&call)?;
        let ClientAnswer::Read { applied, answer } = answer else {
            return None;
        };
        let index = *applied;
        let replay = if index == self.latest.applied {
            &self.latest
        } else {
            self.state_at(node, index)?
        };
        let replayed = replay.machine.machine().query(&query);
        let wrong = (replayed != *answer).then(|| WrongAnswer {
            request: format!("the query {}", quoted(&query)),
            answer: quoted_against(answer, &replayed),
            replayed: quoted_against(&replayed, answer),
        });
        Some(AnswerComparison { index, wrong })
    }

    /// Returns the state at an earlier index. A running node never goes back, so it replays each
    /// entry at most once.
    fn state_at(&mut self, node: NodeId, index: LogIndex) -> Option<&MachineReplay<M>> {
        if index < self.origin.index || index > self.latest.applied {
            return None;
        }
        let before = self.behind.remove(&node).filter(|replay| replay.applied <= index);
        let mut replay = before.or_else(|| MachineReplay::from(&self.origin))?;
        while replay.applied < index {
            let next = &self.entries[self.place(replay.applied.next())?];
            replay.apply(&next.payload);
        }
        Some(self.behind.entry(node).or_insert(replay))
    }

    /// Returns the position of an entry in `entries`.
    fn place(&self, index: LogIndex) -> Option<usize> {
        let place = index.number().checked_sub(self.origin.index.number() + 1)?;
        usize::try_from(place).ok()
    }
}

/// Returns the answer of the state machine, which is empty if it did not execute the entry.
fn answer_of(execution: &Execution) -> &[u8] {
    match execution {
        Execution::Executed(answer) | Execution::Repeated(answer) => answer,
        Execution::Nothing
        | Execution::Opened(_)
        | Execution::Closed(_)
        | Execution::Expired(_)
        | Execution::Refused(_) => &[],
    }
}

/// Returns the beginning of a command or an answer, for people.
fn quoted(bytes: &[u8]) -> String {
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

/// Like [`quoted`], but leaves out a beginning that would hide the difference from another answer.
fn quoted_against(bytes: &[u8], other: &[u8]) -> String {
    let (text, other) = (readable(bytes), readable(other));
    let equal = text
        .chars()
        .zip(other.chars())
        .take_while(|(own, other)| own == other)
        .count();
    if equal < CHARACTERS_SHOWN {
        return quoted(bytes);
    }
    let rest: String = text.chars().skip(equal - CHARACTERS_SHOWN / 2).collect();
    quoted(rest.as_bytes()).replacen('`', "`…", 1)
}

/// Hashes the answer to a command. A repeated answer has the same hash as the first one.
fn hash(execution: &Execution) -> u64 {
    let mut hasher = FixedState::default().build_hasher();
    match execution {
        Execution::Executed(answer) | Execution::Repeated(answer) => answer.hash(&mut hasher),
        other @ (Execution::Nothing
        | Execution::Opened(_)
        | Execution::Closed(_)
        | Execution::Expired(_)
        | Execution::Refused(_)) => {
            other.hash(&mut hasher);
        }
    }
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::{LogPosition, Term};
    use raft_server::machine::KeyValue;

    use super::*;

    const S1: NodeId = NodeId::new(1);

    fn applied(at: u64, answer: &str) -> Applied {
        Applied {
            position: LogPosition::new(LogIndex::new(at), Term::new(1)),
            payload: Payload::Command(Bytes::from("append x .")),
            execution: Execution::Executed(Bytes::copy_from_slice(answer.as_bytes())),
        }
    }

    fn compare(
        reference_machine: &mut ReferenceMachine<KeyValue>,
        applied: &Applied,
    ) -> Option<AnswerComparison> {
        assert_eq!(reference_machine.advance(S1, applied), None);
        reference_machine.applied(applied)
    }

    /// Returns whether the check accepts a read at S1 after `at` entries that saw `dots` dots.
    fn read(reference_machine: &mut ReferenceMachine<KeyValue>, at: u64, dots: usize) -> Option<bool> {
        let call = ProposalId::new(1);
        reference_machine.asked(call, Bytes::from("x"));
        let read = ClientAnswer::Read {
            applied: LogIndex::new(at),
            answer: Bytes::from(".".repeat(dots)),
        };
        let comparison = reference_machine.answered(S1, call, &read);
        comparison.map(|comparison| comparison.wrong.is_none())
    }

    #[test]
    fn answers_are_compared_with_the_state_that_they_saw() {
        let mut reference_machine = ReferenceMachine::<KeyValue>::new();
        for at in 1..=5 {
            let answer = ".".repeat(usize::try_from(at).unwrap());
            let comparison = compare(&mut reference_machine, &applied(at, &answer)).unwrap();
            assert_eq!(comparison.wrong, None, "{at}");
        }
        let wrong = reference_machine
            .applied(&applied(3, ".."))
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
        let unasked = reference_machine.answered(S1, call, &ClientAnswer::Read { applied, answer });
        assert_eq!(unasked, None);
    }

    #[test]
    fn old_entries_are_forgotten_and_no_longer_checked() {
        let mut reference_machine = ReferenceMachine::<KeyValue>::new();
        let most = u64::try_from(5 * KEPT).unwrap();
        for at in 1..=most {
            let payload = Payload::Command(Bytes::from("x=1"));
            let execution = Execution::Executed(Bytes::from("ok"));
            let applied = Applied {
                payload,
                execution,
                ..applied(at, "")
            };
            assert_eq!(compare(&mut reference_machine, &applied).unwrap().wrong, None);
            assert!(reference_machine.entries.len() <= 2 * KEPT);
        }
        assert!(reference_machine.applied(&applied(1, "")).is_none());
        assert_eq!(read(&mut reference_machine, 1, 1), None);
        let recent = most + 1 - u64::try_from(KEPT).unwrap();
        assert_eq!(read(&mut reference_machine, recent, 0), Some(false));
        let comparison = reference_machine.applied(&applied(recent, "")).unwrap();
        assert_ne!(comparison.wrong, None);
    }

    #[test]
    fn long_and_binary_answers_are_shortened() {
        let long = "ä".repeat(BYTES_KEPT);
        // The last byte is the first half of a character.
        let beginning = &long.as_bytes()[..BYTES_KEPT - 1];
        let shown = format!("`{}…`", "ä".repeat(CHARACTERS_SHOWN));
        let cases = [
            (beginning, shown.as_str()),
            (b"", "nothing"),
            (b"a\nb", "`a\\u{a}b`"),
            (&[0xff, 0x00], "`ff00`"),
        ];
        for (bytes, expected) in cases {
            assert_eq!(quoted(bytes), expected);
        }

        let [one, other] = ["1", "2"].map(|end| format!("{long}{end}"));
        let told = quoted_against(one.as_bytes(), other.as_bytes());
        assert_eq!(told, format!("`…{}1`", "ä".repeat(CHARACTERS_SHOWN / 2)));
    }
}
