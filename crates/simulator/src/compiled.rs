//! Compiles the fuzzer for [`KeyValue`] once, in this crate.
//!
//! A crate usually compiles the generic functions that it calls, at its own level of optimisation. But if a
//! dependency has already compiled a function with `#[inline(never)]`, the crate reuses that code.

use std::hint::black_box;

use raft_server::machine::KeyValue;

use crate::fuzz;

/// Names the functions to compile. It is public so that the compiler keeps it, and is never called.
#[inline(never)]
pub fn compile_for_key_value() {
    black_box([
        fuzz::run::<KeyValue> as *const (),
        fuzz::shrink::<KeyValue> as *const (),
        fuzz::twin::<KeyValue> as *const (),
    ]);
}
