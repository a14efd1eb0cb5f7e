//! Compiles the simulator for [`KeyValue`] once, in this crate.
//!
//! A crate usually compiles the generic functions that it calls, at its own level of optimisation. But if a
//! dependency has already compiled a function with `#[inline(never)]`, the crate reuses that code.

use std::hint::black_box;

use raft_server::machine::KeyValue;

use crate::fuzz;
use crate::playground::World;

/// Names the functions to compile. It is public so that the compiler keeps it, and is never called.
#[inline(never)]
pub fn compile_for_key_value() {
    type Lab = World<KeyValue>;
    black_box([
        Lab::step as *const (),
        Lab::run_until as *const (),
        Lab::run_into as *const (),
        Lab::sync_mirrors as *const (),
        Lab::run_on as *const (),
        Lab::snapshot as *const (),
        Lab::disk_records as *const (),
        Lab::command as *const (),
        Lab::new as *const (),
        Lab::with_programs as *const (),
        Lab::image as *const (),
        Lab::checkpoint as *const (),
        Lab::return_to as *const (),
        Lab::restore as *const (),
        Lab::mirror_to_temporary as *const (),
        Lab::start_with_programs as *const (),
        Lab::restore_with_vtable as *const (),
        Lab::take_files_from as *const (),
        Lab::never_possible as *const (),
        fuzz::run::<KeyValue> as *const (),
        fuzz::shrink::<KeyValue> as *const (),
        fuzz::twin::<KeyValue> as *const (),
    ]);
}
