//! Sorts and verifies a snapshot on the thread that stores it. That takes longer than writing it, and
//! commands need not wait for it.

use std::io::{self, Read};
use std::sync::Arc;

use bytes::{Buf, Bytes};

use super::Machine;
use super::encoding::{Mismatch, unwritable};
use super::fingerprint::Fingerprint;
use super::round_trip::{Doubt, check_round_trip};
use super::unsorted::UnsortedText;
use super::writer::write_text_and_fingerprint;

/// An encoded state. It can be read only if it would come back equal.
#[derive(Clone, Debug)]
pub(super) struct VerifiedState {
    /// `None` after the verification. A server drops its own clone first, so the text is not copied.
    draft: Option<Arc<Draft>>,
    /// `None` until the verification has succeeded.
    bytes: Option<Bytes>,
}

/// An encoded state that is neither sorted nor verified.
#[derive(Clone, Debug)]
struct Draft {
    text: UnsortedText,
    fingerprint: Fingerprint,
    check_round_trip: fn(&str, &Fingerprint) -> Result<Option<Doubt>, Mismatch>,
}

impl VerifiedState {
    pub(super) fn encode<T: Machine>(state: &T) -> Result<Self, Mismatch> {
        let (text, fingerprint) = write_text_and_fingerprint(state).map_err(unwritable::<T>)?;
        let draft = Draft {
            text,
            fingerprint,
            check_round_trip: check_round_trip::<T>,
        };
        Ok(Self {
            draft: Some(Arc::new(draft)),
            bytes: None,
        })
    }

    /// Sorts and verifies the state. Only the first call does anything.
    pub(super) fn verify(&mut self) -> Result<Option<Doubt>, Mismatch> {
        let Some(draft) = self.draft.take() else {
            return Ok(None);
        };

        let draft = Arc::unwrap_or_clone(draft);
        let text = draft.text.into_sorted();
        let doubt = (draft.check_round_trip)(&text, &draft.fingerprint)?;
        self.bytes = Some(text.into());
        Ok(doubt)
    }
}

impl Read for VerifiedState {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if let Some(doubt) = self.verify().map_err(io::Error::other)? {
            doubt.warn_once();
        }

        match &mut self.bytes {
            Some(bytes) => bytes.reader().read(buffer),
            None => Err(io::Error::other("the state has failed its verification")),
        }
    }
}
