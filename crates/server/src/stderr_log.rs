//! Reports persistent problems on standard error, if the application has no `tracing` subscriber.
//!
//! Without this, an application that never asks for its server's health would learn of failing snapshots
//! only from a full disk.

use std::fmt::Display;
use std::io::{self, Write};
use std::panic::catch_unwind;

/// Writes one line, unless the application collects the events of `tracing`.
pub(crate) fn print_unless_traced(message: impl Display) {
    if has_subscriber() {
        return;
    }

    // One write keeps the lines of several servers apart.
    let line = format!("raft-server: {message}\n");

    // A test harness captures only `eprint!`. But that panics on a closed pipe, which must not stop a server.
    if cfg!(panic = "unwind") {
        drop(catch_unwind(|| eprint!("{line}")));
    } else {
        drop(io::stderr().write_all(line.as_bytes()));
    }
}

#[cfg(feature = "tracing")]
fn has_subscriber() -> bool {
    !tracing::dispatcher::get_default(tracing::Dispatch::is::<tracing::subscriber::NoSubscriber>)
}

#[cfg(not(feature = "tracing"))]
fn has_subscriber() -> bool {
    false
}
