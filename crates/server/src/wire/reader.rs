//! Decoding of single values.

use std::time::Duration;

use bytes::Bytes;
use raft_consensus::types::{LogIndex, LogPosition, NodeId, Term};

use super::code::{OneByteWireEnum, Presence};
use super::error::{Fault, WireError};
use super::limits::Limits;
use super::writer::NUMBER_BYTES;

/// The unread part of a frame.
#[derive(Debug)]
pub(super) struct FrameReader<'a> {
    frame: &'a Bytes,
    /// The unread bytes, up to the end of the body.
    rest: &'a [u8],
    /// Offset of the end of the body in the frame.
    end: usize,
    /// Offset of the frame in the link.
    offset: u64,
    limits: Limits,
}

impl<'a> FrameReader<'a> {
    /// Creates a reader for the bytes `from..to` of a frame. `offset` is the offset of the frame in
    /// the link.
    pub(super) fn new(frame: &'a Bytes, from: usize, to: usize, offset: u64, limits: Limits) -> Self {
        Self {
            frame,
            rest: &frame[from..to],
            end: to,
            offset,
            limits,
        }
    }

    /// Returns the number of unread bytes.
    pub(super) fn left(&self) -> usize {
        self.rest.len()
    }

    /// Returns the offset of the next value in the frame.
    pub(super) fn place(&self) -> usize {
        self.end - self.rest.len()
    }

    /// Returns an error for the next value.
    #[cold]
    pub(super) fn fault(&self, fault: Fault) -> WireError {
        self.fault_at(self.place(), fault)
    }

    /// Returns an error for an offset in the frame.
    #[cold]
    pub(super) fn fault_at(&self, place: usize, fault: Fault) -> WireError {
        WireError {
            offset: self.offset + place as u64,
            fault,
        }
    }

    /// Checks that everything was read.
    pub(super) fn finish(&self) -> Result<(), WireError> {
        match self.left() {
            0 => Ok(()),
            left => Err(self.fault(Fault::TooManyBytes(left))),
        }
    }

    #[inline]
    pub(super) fn number(&mut self) -> Result<u64, WireError> {
        match self.rest {
            [byte @ ..0x80, rest @ ..] => {
                self.rest = rest;
                Ok(u64::from(*byte))
            }
            _ => self.long_number(),
        }
    }

    fn long_number(&mut self) -> Result<u64, WireError> {
        let (number, length) = match number(self.rest) {
            Ok(Some(found)) => found,
            Ok(None) => return Err(self.fault(Fault::EndsEarly)),
            Err(fault) => return Err(self.fault(fault)),
        };
        self.rest = &self.rest[length..];
        Ok(number)
    }

    /// Reads `count` bytes. They share the memory of the frame.
    pub(super) fn bytes(&mut self, count: u64) -> Result<Bytes, WireError> {
        let count = usize::try_from(count)
            .ok()
            .filter(|count| *count <= self.left())
            .ok_or_else(|| self.fault(Fault::EndsEarly))?;
        let place = self.place();
        self.rest = &self.rest[count..];
        Ok(self.frame.slice(place..place + count))
    }

    /// Reads a length and that many bytes. They share the memory of the frame.
    pub(super) fn blob(&mut self) -> Result<Bytes, WireError> {
        let count = self.number()?;
        self.bytes(count)
    }

    /// Reads the number of elements in a list. Each element must take at least one byte.
    pub(super) fn count(&mut self) -> Result<usize, WireError> {
        let found = self.number()?;
        self.check_count(found, 0)
    }

    /// Checks that `found` more elements are allowed after `before` others. Each element must take
    /// at least one byte.
    pub(super) fn check_count(&self, found: u64, before: usize) -> Result<usize, WireError> {
        let most = self.most_items(before).min(self.left() as u64);
        usize::try_from(found)
            .ok()
            .filter(|_| found <= most)
            .ok_or_else(|| self.fault(Fault::Count { found, most }))
    }

    /// Returns how many more elements are allowed after `before` others.
    pub(super) fn most_items(&self, before: usize) -> u64 {
        u64::from(self.limits.items).saturating_sub(before as u64)
    }

    /// Reads a one-byte code.
    pub(super) fn code<T: OneByteWireEnum>(&mut self) -> Result<T, WireError> {
        let (byte, rest) = self
            .rest
            .split_first()
            .ok_or_else(|| self.fault(Fault::EndsEarly))?;
        let code = T::of_byte(*byte).ok_or_else(|| {
            self.fault(Fault::Code {
                what: T::WHAT,
                found: u64::from(*byte),
            })
        })?;
        self.rest = rest;
        Ok(code)
    }

    /// Reads a number that is encoded as its distance from `other`.
    pub(super) fn near(&mut self, other: u64) -> Result<u64, WireError> {
        let number = self.number()?;
        let distance = number >> 1 ^ (number & 1).wrapping_neg();
        Ok(other.wrapping_add(distance))
    }

    /// Reads a term that is encoded as its distance below the term of the sender.
    pub(super) fn term(&mut self, senders: Term) -> Result<Term, WireError> {
        let before = self.number()?;
        Ok(Term::new(senders.number().wrapping_sub(before)))
    }

    /// Reads a term that is encoded as its distance above the term of the sender.
    pub(super) fn later_term(&mut self, senders: Term) -> Result<Term, WireError> {
        let after = self.number()?;
        Ok(Term::new(senders.number().wrapping_add(after)))
    }

    pub(super) fn index(&mut self) -> Result<LogIndex, WireError> {
        self.number().map(LogIndex::new)
    }

    pub(super) fn position(&mut self, senders: Term) -> Result<LogPosition, WireError> {
        Ok(LogPosition::new(self.index()?, self.term(senders)?))
    }

    pub(super) fn node(&mut self) -> Result<NodeId, WireError> {
        self.number().map(NodeId::new)
    }

    pub(super) fn optional_node(&mut self) -> Result<Option<NodeId>, WireError> {
        match self.code()? {
            Presence::Absent => Ok(None),
            Presence::Present => self.node().map(Some),
        }
    }

    pub(super) fn duration(&mut self) -> Result<Duration, WireError> {
        let seconds = self.number()?;
        let place = self.place();
        let found = self.number()?;
        match u32::try_from(found) {
            Ok(nanos @ ..1_000_000_000) => Ok(Duration::new(seconds, nanos)),
            Ok(_) | Err(_) => Err(self.fault_at(place, Fault::Nanos(found))),
        }
    }
}

/// Decodes the number at the front of `bytes`. Returns it with its length, or `None` if it is
/// incomplete.
pub(super) fn number(bytes: &[u8]) -> Result<Option<(u64, usize)>, Fault> {
    let mut number = 0;
    for (place, byte) in bytes.iter().enumerate().take(NUMBER_BYTES) {
        let bits = u64::from(byte & 0x7f);
        let shift = 7 * place;
        if bits << shift >> shift != bits {
            return Err(Fault::Number);
        }
        number |= bits << shift;
        if byte & 0x80 == 0 {
            let is_padded = bits == 0 && place > 0;
            return if is_padded {
                Err(Fault::Number)
            } else {
                Ok(Some((number, place + 1)))
            };
        }
    }
    if bytes.len() < NUMBER_BYTES {
        Ok(None)
    } else {
        Err(Fault::Number)
    }
}
