//! Encodes and verifies a snapshot on the thread that stores it, so that commands wait only for a clone of the
//! state.

use std::io::{self, Read};
use std::panic::{AssertUnwindSafe, UnwindSafe};
use std::sync::{Arc, LazyLock};

use super::Machine;
use super::error::RoundTripError;
use super::round_trip::encode_state;

/// A state that is encoded and verified on its first read. Reading fails if it would come back changed.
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
    /// Clones a state. Later changes of the state do not affect the result.
    pub(super) fn capture<T: Machine>(state: &T) -> Self {
        // A panic drops the clone, so no code sees it afterwards.
        let clone = AssertUnwindSafe(state.clone());
        Self {
            result: Arc::new(LazyLock::new(Box::new(move || encode_state::<T>(&clone)))),
            position: 0,
        }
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
