//! Sorts and verifies a snapshot on the thread that stores it. That takes longer than writing it, and
//! commands need not wait for it.

use std::io::{self, Read};
use std::sync::Arc;

use bytes::{Buf, Bytes};

use super::Machine;
use super::encoding::{RoundTripError, to_write_error};
use super::fingerprint::ValueFingerprint;
use super::round_trip::{RoundTripWarning, check_round_trip};
use super::unsorted::UnsortedRonText;
use super::writer::write_text_and_fingerprint;

/// An encoded state that is verified on its first read. Reading fails if it would come back changed.
#[derive(Clone, Debug)]
pub(super) struct LazilyVerifiedSnapshot {
    /// `None` after the verification. A server drops its own clone first, so the text is not copied.
    unverified: Option<Arc<UnverifiedSnapshot>>,
    /// `None` until the verification has succeeded.
    bytes: Option<Bytes>,
}

/// An encoded state that is neither sorted nor verified.
#[derive(Clone, Debug)]
struct UnverifiedSnapshot {
    text: UnsortedRonText,
    fingerprint: ValueFingerprint,
    check_round_trip: fn(&str, &ValueFingerprint) -> Result<Option<RoundTripWarning>, RoundTripError>,
}

impl LazilyVerifiedSnapshot {
    pub(super) fn encode<T: Machine>(state: &T) -> Result<Self, RoundTripError> {
        let (text, fingerprint) = write_text_and_fingerprint(state).map_err(to_write_error::<T>)?;
        let unverified = UnverifiedSnapshot {
            text,
            fingerprint,
            check_round_trip: check_round_trip::<T>,
        };
        Ok(Self {
            unverified: Some(Arc::new(unverified)),
            bytes: None,
        })
    }

    /// Sorts and verifies the state. Only the first call does anything.
    pub(super) fn verify(&mut self) -> Result<Option<RoundTripWarning>, RoundTripError> {
        let Some(unverified) = self.unverified.take() else {
            return Ok(None);
        };

        let unverified = Arc::unwrap_or_clone(unverified);
        let text = unverified.text.into_sorted();
        let warning = (unverified.check_round_trip)(&text, &unverified.fingerprint)?;
        self.bytes = Some(text.into());
        Ok(warning)
    }
}

impl Read for LazilyVerifiedSnapshot {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if let Some(warning) = self.verify().map_err(io::Error::other)? {
            warning.warn_once();
        }

        match &mut self.bytes {
            Some(bytes) => bytes.reader().read(buffer),
            None => Err(io::Error::other("the state has failed its verification")),
        }
    }
}
