//! Accessors for fields that the released API of [`SavedRun`] and [`Shelf`] does not expose: the
//! state machine, and the labels of typed logs.
//!
//! A parsed run has the state machine that its parser was given. A run from a released constructor
//! has the key-value store. Writers take the state machine from the run.

use raft_simulator::playground::MachineVtable;

use super::{BYTES_MAX, SaveError, SavedRun, Shelf, check_text_size};
use crate::language::typed_logs::LogTableLabels;

/// Like [`SavedRun::parse`], for a save of any state machine.
pub fn parse_run(text: &str, name: &str, vtable: &'static MachineVtable) -> Result<SavedRun, SaveError> {
    check_text_size(text, name, BYTES_MAX)?;
    SavedRun::parse_without_size_limit(text, name, vtable)
}

/// Returns `run` with its state machine replaced.
#[must_use]
pub fn run_with_machine(run: SavedRun, vtable: &'static MachineVtable) -> SavedRun {
    SavedRun {
        machine_vtable: vtable,
        ..run
    }
}

/// Returns the state machine of a run.
pub const fn machine_of_run(run: &SavedRun) -> &'static MachineVtable {
    run.machine_vtable
}

/// Returns `run` with its labels replaced. `None` removes them.
#[must_use]
pub fn labelled(run: SavedRun, labels: Option<LogTableLabels>) -> SavedRun {
    SavedRun { labels, ..run }
}

/// Returns the labels of a run that began with typed logs.
pub const fn labels_in(run: &SavedRun) -> Option<&LogTableLabels> {
    run.labels.as_ref()
}

/// Returns `shelf`, configured to read and write the saves of this state machine.
#[must_use]
pub fn playing(mut shelf: Shelf, vtable: &'static MachineVtable) -> Shelf {
    shelf.machine_vtable = vtable;
    shelf
}

/// Returns the state machine of a shelf.
pub const fn machine_of_shelf(shelf: &Shelf) -> &'static MachineVtable {
    shelf.machine_vtable
}
