//! Runs the state machine on another thread, so that a slow one delays only its own answers.
//!
//! With [`Applying::Apart`], the node passes its state machine and the committed entries to its
//! host as [`Work`]. The host runs the work on another thread, and returns the state machine with
//! the results. In the meantime the node replicates and commits further entries. Reads and
//! snapshots wait until the state machine is back.
//!
//! If the host writes the pieces of the leader's snapshots, the state machine is also restored as
//! [`Work`], with either value of [`Applying`].

use bytes::Bytes;
use raft_consensus::durable::Store;
use raft_consensus::types::{ClusterTime, Entries, LocalTime, LogIndex, Snapshot, Term};
use raft_consensus::{Input, Observer};

use super::snapshot::SnapshotInProgress;
use super::{Effects, Node, NodeError, StateQuery};
use crate::machine::{Execution, RestoreError, SerialCheck, Sessions, StateMachine};

/// Maximum number of runs of entries in a task. A task can end early, so it must be cheap to make.
const RUNS_MAX: usize = 1024;

/// Where committed entries are applied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Applying {
    /// In the node itself, as soon as they are committed.
    #[default]
    Here,
    /// On another thread.
    Apart,
}

/// Where the state machine is.
pub(super) enum StateMachineLocation<M> {
    Here(Sessions<M>),
    /// Another thread has it. The value is what `cluster_time_if_needed` returned when it left.
    OtherThread(Option<ClusterTime>),
}

impl<M: StateMachine> StateMachineLocation<M> {
    pub(super) fn if_here(&self) -> Option<&Sessions<M>> {
        match self {
            Self::Here(machine) => Some(machine),
            Self::OtherThread(_) => None,
        }
    }

    pub(super) fn if_here_mut(&mut self) -> Option<&mut Sessions<M>> {
        match self {
            Self::Here(machine) => Some(machine),
            Self::OtherThread(_) => None,
        }
    }

    /// Returns the state machine. Panics if another thread has it.
    pub(super) fn expect_here(&self) -> &Sessions<M> {
        self.if_here().expect("no other thread has the state machine")
    }

    pub(super) fn expect_here_mut(&mut self) -> &mut Sessions<M> {
        self.if_here_mut().expect("no other thread has the state machine")
    }

    /// See [`StateMachine::substitute_for`].
    pub(super) fn find_substitute(&self, command: &[u8]) -> Option<Bytes> {
        match self {
            Self::Here(machine) => machine.machine().find_substitute(command),
            Self::OtherThread(_) => M::substitute_for(command),
        }
    }

    /// Returns the latest cluster time, or `None` if nothing needs that time to advance.
    pub(super) fn cluster_time_if_needed(&self) -> Option<ClusterTime> {
        match self {
            Self::Here(machine) => {
                let is_needed = machine.machine().uses_cluster_time() || !machine.table().is_empty();
                is_needed.then(|| machine.table().time())
            }
            Self::OtherThread(time) => *time,
        }
    }
}

/// A state machine with a task for another thread.
pub struct Work<M> {
    machine: Sessions<M>,
    task: MachineTask,
    check: SerialCheck,
}

enum MachineTask {
    /// Apply committed entries.
    Apply(Vec<Entries>),
    /// Take a snapshot after this index.
    MakeSnapshot(LogIndex),
    /// Restore the state from a snapshot of the leader.
    Restore(Snapshot),
    /// Answer queries.
    Query(Vec<StateQuery>),
}

/// A state machine that has finished its task, and the result.
pub struct Worked<M> {
    machine: Sessions<M>,
    result: MachineTaskResult,
}

enum MachineTaskResult {
    /// The entries, and the results of those that were applied.
    Applied(Vec<Entries>, Vec<Execution>),
    Snapshot(SnapshotInProgress),
    Restored(Result<Snapshot, RestoreError>),
    /// The answers, in order. There are fewer than queries if the task ran out of time.
    Answers(Vec<Bytes>),
}

impl<M> Worked<M> {
    /// Returns the answers to the queries, in order. There are fewer if the task ran out of time.
    pub(crate) fn take_answers(&mut self) -> Vec<Bytes> {
        match &mut self.result {
            MachineTaskResult::Answers(answers) => std::mem::take(answers),
            MachineTaskResult::Applied(..)
            | MachineTaskResult::Snapshot(_)
            | MachineTaskResult::Restored(_) => Vec::new(),
        }
    }
}

#[cfg(test)]
impl<M> Worked<M> {
    pub(crate) fn is_restore(&self) -> bool {
        matches!(self.result, MachineTaskResult::Restored(_))
    }
}

impl<M: StateMachine> Work<M> {
    /// Runs the task. Blocks as long as the state machine needs.
    #[must_use = "the state machine must go back to the node"]
    pub fn run(self) -> Worked<M> {
        self.run_while(|| true)
    }

    /// Runs the task, but takes further entries or queries only while `has_time` returns true.
    pub(crate) fn run_while(self, mut has_time: impl FnMut() -> bool) -> Worked<M> {
        let Self {
            mut machine,
            task,
            check,
        } = self;
        let result = match task {
            MachineTask::Apply(runs) => {
                let mut executions = Vec::new();
                for (index, entry) in runs.iter().flat_map(Entries::iter) {
                    // Each task applies at least one entry, even if it has no time.
                    executions.push(machine.apply(index, &entry.payload, check));
                    if !has_time() {
                        break;
                    }
                }
                MachineTaskResult::Applied(runs, executions)
            }
            MachineTask::Query(queries) => {
                let mut answers = Vec::new();
                for query in queries {
                    answers.push(query.ask(machine.machine()));
                    if !has_time() {
                        break;
                    }
                }
                MachineTaskResult::Answers(answers)
            }
            MachineTask::MakeSnapshot(index) => {
                MachineTaskResult::Snapshot(SnapshotInProgress::begin(&mut machine, index))
            }
            MachineTask::Restore(snapshot) => {
                let restored = super::snapshot::restore_if_behind(&mut machine, &snapshot);
                MachineTaskResult::Restored(restored.map(|()| snapshot))
            }
        };
        Worked { machine, result }
    }
}

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Sets where entries are applied from now on.
    pub fn set_applying(&mut self, applying: Applying) {
        self.applying = applying;
    }

    /// Returns the state machine with its next task for another thread. Returns `None` if there is
    /// no task, or if another thread already has the state machine.
    pub fn take_work(&mut self) -> Option<Work<M>> {
        if self.is_machine_away() {
            return None;
        }

        let task = if let Some(snapshot) = self.snapshot_to_restore.take() {
            MachineTask::Restore(snapshot)
        } else if let Some(index) = self.take_wanted_snapshot() {
            MachineTask::MakeSnapshot(index)
        } else {
            MachineTask::Apply(self.runs_to_apply()?)
        };
        self.lend_machine(task)
    }

    /// Returns the state machine with queries for another thread, unless one has it already.
    pub(crate) fn take_query_work(&mut self, queries: Vec<StateQuery>) -> Option<Work<M>> {
        self.lend_machine(MachineTask::Query(queries))
    }

    /// Moves the state machine out of the node, into a task. Returns `None` if it is already away.
    fn lend_machine(&mut self, task: MachineTask) -> Option<Work<M>> {
        let check = super::serial_check(&self.raft);
        let other_thread = StateMachineLocation::OtherThread(self.machine.cluster_time_if_needed());
        match std::mem::replace(&mut self.machine, other_thread) {
            StateMachineLocation::Here(machine) => Some(Work { machine, task, check }),
            StateMachineLocation::OtherThread(_) => None,
        }
    }

    /// Returns the committed entries that another thread must apply, or `None` if there are none.
    fn runs_to_apply(&self) -> Option<Vec<Entries>> {
        let volatile = &self.raft.state().volatile;
        let commit = volatile.commit;
        let mut next = volatile.applied.next();
        if self.applying == Applying::Here || next > commit {
            return None;
        }

        let mut runs = Vec::new();
        while next <= commit && runs.len() < RUNS_MAX {
            let Some(run) = self.committed_run_from(next, commit) else {
                break;
            };
            next = run.last_index().next();
            runs.push(run);
        }
        (!runs.is_empty()).then_some(runs)
    }

    /// True if another thread has the state machine.
    pub fn is_machine_away(&self) -> bool {
        self.machine.if_here().is_none()
    }

    /// Takes the state machine back, and completes the requests that waited for its results.
    ///
    /// # Errors
    ///
    /// Returns an error if the state machine refused the leader's snapshot, or failed to apply an entry.
    pub fn take_back<O: Observer>(
        &mut self,
        now: LocalTime,
        worked: Worked<M>,
        effects: &mut Effects<S>,
        observer: &mut O,
    ) -> Result<(), NodeError<S::Error>> {
        let Worked { machine, result } = worked;
        machine.check_not_failed()?;
        self.machine = StateMachineLocation::Here(machine);

        match result {
            MachineTaskResult::Applied(runs, executions) => {
                self.on_runs_applied(now, &runs, executions, effects, observer);
            }
            // The host gets these from `Worked::take_answers`.
            MachineTaskResult::Answers(_) => {}
            MachineTaskResult::Snapshot(in_progress) => self.snapshot_in_progress = Some(in_progress),
            MachineTaskResult::Restored(restored) => self.on_restored(now, restored?, effects, observer),
        }
        Ok(())
    }

    /// Completes the requests for the entries that another thread has applied, and informs the algorithm.
    /// `executions` has one result for each applied entry, in the order of `runs`.
    fn on_runs_applied(
        &mut self,
        now: LocalTime,
        runs: &[Entries],
        executions: Vec<Execution>,
        effects: &mut Effects<S>,
        observer: &mut impl Observer,
    ) {
        // The task may have run out of time before it applied all entries.
        let applied_entries = runs.iter().flat_map(Entries::iter).take(executions.len());
        let Some((last_applied, _)) = applied_entries.last() else {
            return;
        };

        let mut previous_term = self.applied_term();
        let is_observed = observer.is_enabled();
        let entries = runs.iter().flat_map(Entries::iter);
        for ((index, entry), execution) in entries.zip(executions) {
            self.on_entry_applied(
                (index, entry),
                execution,
                &mut previous_term,
                last_applied,
                is_observed,
                effects,
            );
        }

        // A snapshot from the leader may already include these entries.
        if last_applied > self.raft.state().volatile.applied {
            self.raft.absorb(now, Input::Applied(last_applied), observer);
        }
    }

    /// Returns the term of the last applied entry.
    pub(super) fn applied_term(&self) -> Option<Term> {
        let state = self.raft.state();
        state.persistent.log.term_at(state.volatile.applied)
    }
}
