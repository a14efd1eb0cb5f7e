//! The two calls that change a state machine. Servers and the simulator's copies make them only from here.

use std::io;

use bytes::Bytes;
use raft_consensus::types::{ClusterTime, LogIndex};

use super::StateMachine;
#[cfg(feature = "simulation")]
use super::progress::{is_monitored, run_monitored};

/// Applies the command of an entry, and returns its answer. `time` is the latest cluster time before it.
///
/// Skips the command and returns `None` if the state already contains the entry.
#[inline]
pub fn apply_command<M: StateMachine>(
    machine: &mut M,
    index: LogIndex,
    time: ClusterTime,
    command: &Bytes,
) -> io::Result<Option<Bytes>> {
    if index <= machine.applied() {
        return Ok(None);
    }

    #[cfg(feature = "simulation")]
    if is_monitored() {
        return run_monitored(index, Some(command), || {
            machine.apply_at_time(index, time, command).map(Some)
        });
    }
    machine.apply_at_time(index, time, command).map(Some)
}

/// Applies an entry that advances the cluster time, if the state machine uses the time.
pub fn advance_time<M: StateMachine>(machine: &mut M, index: LogIndex, time: ClusterTime) {
    if machine.uses_cluster_time() {
        #[cfg(feature = "simulation")]
        if is_monitored() {
            return run_monitored(index, None, || machine.advance_cluster_time(index, time));
        }
        machine.advance_cluster_time(index, time);
    }
}
