//! Sorts and verifies a snapshot on the thread that stores it. That takes longer than writing it, and
//! commands need not wait for it. With [a copy of the state](Machine::copy_for_snapshot), that thread also
//! does the writing.

use std::io::{self, Read};
use std::panic::{AssertUnwindSafe, UnwindSafe};
use std::sync::{Arc, LazyLock};

use super::Machine;
use super::error::RoundTripError;
use super::round_trip::UncheckedState;

/// A state that is verified on its first read. Reading fails if it would come back changed.
///
/// Clones share the work and its result, and each has its own position.
#[derive(Clone, Debug)]
pub(super) struct LazilyVerifiedSnapshot {
    result: Arc<LazyLock<Verification, PendingVerification>>,
    /// The number of bytes that were read.
    position: usize,
}

type Verification = Result<String, RoundTripError>;
type PendingVerification = Box<dyn FnOnce() -> Verification + Send + UnwindSafe>;

impl LazilyVerifiedSnapshot {
    /// Copies a state, or writes it if it has no copy. Later changes of the state do not affect the result.
    pub(super) fn capture<T: Machine>(state: &T) -> Result<Self, RoundTripError> {
        let pending: PendingVerification = if let Some(copy) = state.copy_for_snapshot() {
            // A panic drops the copy, so no code sees it afterwards.
            let copy = AssertUnwindSafe(copy);
            Box::new(move || {
                let written = UncheckedState::write::<T>(&copy)?;
                // While the copy exists, each command may have to clone what it changes.
                drop(copy);
                written.check::<T>()
            })
        } else {
            let written = UncheckedState::write(state)?;
            Box::new(move || written.check::<T>())
        };

        Ok(Self {
            result: Arc::new(LazyLock::new(pending)),
            position: 0,
        })
    }

    /// Returns the verified text. Only the first call does the work.
    pub(super) fn verify(&self) -> io::Result<&str> {
        let verification = LazyLock::force(&self.result).as_deref();
        verification.map_err(|mismatch| io::Error::other(mismatch.to_string()))
    }
}

impl Read for LazilyVerifiedSnapshot {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut unread = &self.verify()?.as_bytes()[self.position..];
        let count = unread.read(buffer)?;
        self.position += count;
        Ok(count)
    }
}
