//! Export and import of the types in [`durable`](super), for saves of a simulated cluster.
//!
//! These functions bypass the durability rule: they read messages that are still held, and create
//! proofs without a sync. Only a simulator may do that, because it also saves the disk.

use super::{Driver, DurabilityProof, Pending, PendingSend, Store};
use crate::types::{Incarnation, NodeId, WriteSequence};

/// Returns a held value for a save. A save stores it together with the write that it waits for.
pub fn peek_held_value<T>(held: &PendingSend<T>) -> &T {
    &held.value
}

/// Restores a held value from a save. Returns `None` if it waits for a write that this
/// incarnation has not started.
pub fn restore_held_value<T>(
    node: NodeId,
    incarnation: Incarnation,
    waits_for: WriteSequence,
    begun: WriteSequence,
    value: T,
) -> Option<PendingSend<T>> {
    (waits_for <= begun).then(|| PendingSend::new(node, incarnation, waits_for, value))
}

/// Returns what the store needs for the sync of a write, to be stored in a save.
pub fn peek_sync_handle<S: Store>(write: &Pending<S>) -> &S::Sync {
    &write.sync
}

/// Restores a driver from a save. `begun` is the last write that was started, and `proven` is
/// the last durable one.
pub fn restore_driver<S: Store>(
    store: S,
    node: NodeId,
    incarnation: Incarnation,
    begun: WriteSequence,
    proven: WriteSequence,
) -> (Driver<S>, DurabilityProof) {
    Driver::starting_at(store, node, incarnation, begun, proven)
}

/// Restores a write that was not synced yet, from a save.
pub fn restore_pending_write<S: Store>(
    driver: &Driver<S>,
    sequence: WriteSequence,
    sync: S::Sync,
) -> Pending<S> {
    driver.pending(sequence, sync)
}
