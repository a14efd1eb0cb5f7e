//! Verifies a snapshot on the thread that stores it. That takes longer than writing it, and commands need not
//! wait for it.

use std::io::{self, Read};

use bytes::{Buf, Bytes};

use super::Machine;
use super::encoding::{Mismatch, encoded_unverified, verify};
use super::fingerprint::Fingerprint;

/// An encoded state. It can be read only if it would come back equal.
#[derive(Clone, Debug)]
pub(super) struct VerifiedState {
    bytes: Bytes,
    /// `None` once the bytes are verified.
    original: Option<Fingerprint>,
    verify: fn(&[u8], &Fingerprint) -> Result<(), Mismatch>,
}

impl VerifiedState {
    pub(super) fn of<T: Machine>(state: &T) -> io::Result<Self> {
        let (bytes, original) = encoded_unverified(state).map_err(io::Error::other)?;
        Ok(Self {
            bytes,
            original: Some(original),
            verify: verify::<T>,
        })
    }

    pub(super) fn verify(&mut self) -> io::Result<()> {
        if let Some(original) = &self.original {
            (self.verify)(&self.bytes, original).map_err(io::Error::other)?;
            self.original = None;
        }
        Ok(())
    }
}

impl Read for VerifiedState {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.verify()?;
        (&mut self.bytes).reader().read(buffer)
    }
}
