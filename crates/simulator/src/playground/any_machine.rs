//! A state machine whose type is known only at run time, so that the simulator needs no type parameter.

use std::error::Error;
use std::io::{self, Read};

use bytes::Bytes;
use raft_consensus::types::{ClusterTime, LogIndex};
use raft_server::machine::{Inspect, MachineSnapshot, RestoreError, SnapshotTask, StateMachine};

use super::machine_vtable::MachineVtable;

/// The methods of [`Inspect`] that take a state machine. The [`MachineVtable`] has the others, which
/// keep `Inspect` itself from being a trait object.
pub(super) trait InspectState: StateMachine {
    fn contents(&self) -> Vec<(String, String)>;
    fn check_invariant(&self) -> Result<(), Box<dyn Error>>;
}

impl<M: Inspect> InspectState for M {
    fn contents(&self) -> Vec<(String, String)> {
        Inspect::contents(self)
    }

    fn check_invariant(&self) -> Result<(), Box<dyn Error>> {
        Inspect::check_invariant(self)
    }
}

/// A state machine, and the vtable that has created it.
pub(super) struct AnyMachine {
    state: Box<dyn InspectState>,
    vtable: &'static MachineVtable,
}

impl AnyMachine {
    pub(super) const fn new(state: Box<dyn InspectState>, vtable: &'static MachineVtable) -> Self {
        Self { state, vtable }
    }

    pub(super) const fn vtable(&self) -> &'static MachineVtable {
        self.vtable
    }

    /// See [`Inspect::contents`].
    pub(super) fn contents(&self) -> Vec<(String, String)> {
        self.state.contents()
    }

    /// See [`Inspect::check_invariant`].
    pub(super) fn check_invariant(&self) -> Result<(), Box<dyn Error>> {
        self.state.check_invariant()
    }
}

// A method that is missing here would use the trait's default, instead of the user's code.
#[deny(clippy::missing_trait_methods)]
impl StateMachine for AnyMachine {
    fn apply(&mut self, command: &[u8]) -> Bytes {
        self.state.apply(command)
    }

    fn apply_at(&mut self, index: LogIndex, command: &[u8]) -> Bytes {
        self.state.apply_at(index, command)
    }

    fn try_apply(&mut self, index: LogIndex, command: &[u8]) -> io::Result<Bytes> {
        self.state.try_apply(index, command)
    }

    fn substitute_for(_: &[u8]) -> Option<Bytes> {
        unreachable!(
            "a simulated node never lends its state machine to another thread, so it calls `find_substitute`"
        )
    }

    fn applied(&self) -> LogIndex {
        self.state.applied()
    }

    fn stored_answer(&self, index: LogIndex, command: &[u8]) -> io::Result<Option<Bytes>> {
        self.state.stored_answer(index, command)
    }

    fn query(&self, query: &[u8]) -> Bytes {
        self.state.query(query)
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.state.snapshot()
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        self.state.restore(reader)
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.state.perform_snapshot(index)
    }

    fn release_snapshot(&mut self) {
        self.state.release_snapshot();
    }

    fn uses_cluster_time(&self) -> bool {
        self.state.uses_cluster_time()
    }

    fn apply_at_time(&mut self, index: LogIndex, time: ClusterTime, command: &[u8]) -> io::Result<Bytes> {
        self.state.apply_at_time(index, time, command)
    }

    fn advance_cluster_time(&mut self, index: LogIndex, time: ClusterTime) {
        self.state.advance_cluster_time(index, time);
    }

    fn mark_as_hosted(&mut self) {
        self.state.mark_as_hosted();
    }

    fn find_substitute(&self, command: &[u8]) -> Option<Bytes> {
        (self.vtable.substitute_for)(command)
    }
}
