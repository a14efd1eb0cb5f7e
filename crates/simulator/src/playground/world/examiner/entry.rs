//! The entries that reach a state machine.

use std::io;

use bytes::Bytes;
use raft_consensus::types::{ClusterTime, LogIndex, Payload};
use raft_server::machine::{StateMachine, advance_time, apply_command};

use crate::playground::machine_vtable::MachineVtable;

/// A command that a server executes, or an advance of the cluster's time.
#[derive(Clone, Debug)]
pub(in crate::playground::world) struct StateMachineInputEntry {
    pub index: LogIndex,
    /// The cluster's time after this entry.
    pub time: ClusterTime,
    pub payload: Payload,
}

impl StateMachineInputEntry {
    /// Applies the entry, and returns the answer. It is empty for an advance of the time, and for a command
    /// that the state already contains.
    pub(super) fn apply_to(&self, machine: &mut impl StateMachine) -> io::Result<Bytes> {
        let Some(command) = self.payload.command() else {
            advance_time(machine, self.index, self.time);
            return Ok(Bytes::new());
        };
        Ok(apply_command(machine, self.index, self.time, command)?.unwrap_or_default())
    }
}

/// Describes an entry without its session: `x=1`, `cluster time @3.0s`.
pub(in crate::playground::world) fn describe(vtable: &MachineVtable, payload: &Payload) -> String {
    match payload.command() {
        Some(command) => (vtable.describe)(command),
        None => format!("cluster time {}", payload.brief(vtable.describe)),
    }
}
