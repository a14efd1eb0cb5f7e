//! The state machine of a [`SavedRun`] or a [`Shelf`], and the labels of typed logs. Their released methods
//! know neither.
//!
//! A run that was read has the state machine of its reader. A run from a released constructor has the
//! key-value store. Writers take the state machine from the run.

use raft_simulator::__private::MachineVtable;

use super::{BYTES_MAX, SaveError, SavedRun, Shelf, check_length};
use crate::language::typed_logs::LogTableLabels;

/// Like [`SavedRun::parse`], for a save of this state machine.
pub fn parse_run(text: &str, name: &str, vtable: &'static MachineVtable) -> Result<SavedRun, SaveError> {
    check_length(text.len() as u64, name, BYTES_MAX)?;
    SavedRun::parse_any(text, name, vtable)
}

/// Returns a run as one of this state machine.
#[must_use]
pub fn with_machine(run: SavedRun, vtable: &'static MachineVtable) -> SavedRun {
    SavedRun {
        machine_vtable: vtable,
        ..run
    }
}

/// Returns the state machine of a run.
pub const fn machine_of(run: &SavedRun) -> &'static MachineVtable {
    run.machine_vtable
}

/// Returns a run with the labels of typed logs, or without any.
#[must_use]
pub fn labelled(run: SavedRun, labels: Option<LogTableLabels>) -> SavedRun {
    SavedRun { labels, ..run }
}

/// Returns the labels of a run that began with typed logs.
pub const fn labels_in(run: &SavedRun) -> Option<&LogTableLabels> {
    run.labels.as_ref()
}

/// Returns a shelf for the saves of this state machine.
#[must_use]
pub fn playing(mut shelf: Shelf, vtable: &'static MachineVtable) -> Shelf {
    shelf.machine_vtable = vtable;
    shelf
}

/// Returns the state machine of a shelf.
pub const fn played_by(shelf: &Shelf) -> &'static MachineVtable {
    shelf.machine_vtable
}
