//! Sorts and verifies a snapshot on the thread that stores it. That takes longer than writing it, and
//! commands need not wait for it. With [a copy of the state](Machine::copy_for_snapshot), that thread also
//! does the writing.

use std::io::{self, Read};
use std::panic::{AssertUnwindSafe, UnwindSafe};
use std::sync::{Arc, LazyLock};

use super::Machine;
use super::encoding::{RoundTripError, to_write_error};
use super::fingerprint::ValueFingerprint;
use super::round_trip::check_round_trip;
use super::unsorted::UnsortedRonText;
use super::writer::write_text_and_fingerprint;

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
    pub(super) fn capture<T: Machine>(state: &T, may_warn: bool) -> Result<Self, RoundTripError> {
        let pending: PendingVerification = if let Some(copy) = state.copy_for_snapshot() {
            // A panic drops the copy, so no code sees it afterwards.
            let copy = AssertUnwindSafe(copy);
            Box::new(move || {
                let (text, fingerprint) = write_state::<T>(&copy)?;
                // While the copy exists, each command may have to clone what it changes.
                drop(copy);
                sort_and_verify::<T>(text, &fingerprint, may_warn)
            })
        } else {
            let (text, fingerprint) = write_state(state)?;
            Box::new(move || sort_and_verify::<T>(text, &fingerprint, may_warn))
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

fn write_state<T: Machine>(state: &T) -> Result<(UnsortedRonText, ValueFingerprint), RoundTripError> {
    write_text_and_fingerprint(state).map_err(to_write_error::<T>)
}

fn sort_and_verify<T: Machine>(
    text: UnsortedRonText,
    fingerprint: &ValueFingerprint,
    may_warn: bool,
) -> Verification {
    let text = text.into_sorted();
    let warning = check_round_trip::<T>(&text, fingerprint)?;
    if may_warn && let Some(warning) = warning {
        warning.warn_once();
    }
    Ok(text)
}

impl Read for LazilyVerifiedSnapshot {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut unread = &self.verify()?.as_bytes()[self.position..];
        let count = unread.read(buffer)?;
        self.position += count;
        Ok(count)
    }
}
