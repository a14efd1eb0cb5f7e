//! Decoding of single values. Each method of [`FrameReader`] that is named after a value reads that value.

use std::time::Duration;

use bytes::Bytes;
use raft_consensus::types::{LogIndex, LogPosition, NodeId, Term};

use super::code::{OneByteWireEnum, Presence};
use super::error::{Fault, WireError};
use super::limits::Limits;
use super::writer::MAX_VARINT_BYTES;

/// The unread part of a frame.
#[derive(Debug)]
pub(super) struct FrameReader<'a> {
    frame: &'a Bytes,
    /// The unread bytes, up to the end of the body.
    rest: &'a [u8],
    /// Offset of the end of the body in the frame.
    body_end: usize,
    /// Offset of the frame in the link.
    frame_offset: u64,
    limits: Limits,
}

impl<'a> FrameReader<'a> {
    /// Creates a reader for the bytes `from..to` of a frame. `frame_offset` is the offset of the frame in
    /// the link.
    pub(super) fn new(frame: &'a Bytes, from: usize, to: usize, frame_offset: u64, limits: Limits) -> Self {
        Self {
            frame,
            rest: &frame[from..to],
            body_end: to,
            frame_offset,
            limits,
        }
    }

    /// Returns the number of unread bytes.
    pub(super) fn remaining_bytes(&self) -> usize {
        self.rest.len()
    }

    /// Returns the offset of the next value in the frame.
    pub(super) fn position_in_frame(&self) -> usize {
        self.body_end - self.rest.len()
    }

    /// Returns an error for the next value.
    #[cold]
    pub(super) fn fault(&self, fault: Fault) -> WireError {
        self.fault_at(self.position_in_frame(), fault)
    }

    /// Returns an error for an offset in the frame.
    #[cold]
    pub(super) fn fault_at(&self, position: usize, fault: Fault) -> WireError {
        WireError {
            offset: self.frame_offset + position as u64,
            fault,
        }
    }

    /// Checks that everything was read.
    pub(super) fn finish(&self) -> Result<(), WireError> {
        match self.remaining_bytes() {
            0 => Ok(()),
            remaining => Err(self.fault(Fault::TooManyBytes(remaining))),
        }
    }

    /// Reads a number of variable length. A number below 128 is a single byte.
    #[inline]
    pub(super) fn read_varint(&mut self) -> Result<u64, WireError> {
        match self.rest {
            [byte @ ..0x80, rest @ ..] => {
                self.rest = rest;
                Ok(u64::from(*byte))
            }
            _ => self.multi_byte_number(),
        }
    }

    fn multi_byte_number(&mut self) -> Result<u64, WireError> {
        let (number, length) = match decode_varint(self.rest) {
            Ok(Some(decoded)) => decoded,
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
            .filter(|count| *count <= self.remaining_bytes())
            .ok_or_else(|| self.fault(Fault::EndsEarly))?;
        let start = self.position_in_frame();
        self.rest = &self.rest[count..];
        Ok(self.frame.slice(start..start + count))
    }

    /// Reads a length and that many bytes. They share the memory of the frame.
    pub(super) fn blob(&mut self) -> Result<Bytes, WireError> {
        let count = self.read_varint()?;
        self.bytes(count)
    }

    /// Reads the number of elements in a list. Each element must take at least one byte.
    pub(super) fn count(&mut self) -> Result<usize, WireError> {
        let count = self.read_varint()?;
        self.check_count(count, 0)
    }

    /// Checks that `count` more elements are allowed after `previous_count` others. Each element must take
    /// at least one byte.
    pub(super) fn check_count(&self, count: u64, previous_count: usize) -> Result<usize, WireError> {
        let most = self
            .remaining_items(previous_count)
            .min(self.remaining_bytes() as u64);
        match usize::try_from(count) {
            Ok(allowed) if count <= most => Ok(allowed),
            Ok(_) | Err(_) => Err(self.fault(Fault::Count { found: count, most })),
        }
    }

    /// Returns how many more elements are allowed after `previous_count` others.
    pub(super) fn remaining_items(&self, previous_count: usize) -> u64 {
        u64::from(self.limits.items).saturating_sub(previous_count as u64)
    }

    /// Reads a one-byte code.
    pub(super) fn read_one_byte_enum<T: OneByteWireEnum>(&mut self) -> Result<T, WireError> {
        let (byte, rest) = self
            .rest
            .split_first()
            .ok_or_else(|| self.fault(Fault::EndsEarly))?;
        let code = T::from_byte(*byte).ok_or_else(|| {
            self.fault(Fault::Code {
                what: T::DESCRIPTION,
                found: u64::from(*byte),
            })
        })?;
        self.rest = rest;
        Ok(code)
    }

    /// Reads a number that is encoded as its distance from `reference`.
    pub(super) fn relative_number(&mut self, reference: u64) -> Result<u64, WireError> {
        let number = self.read_varint()?;
        // Undo the zigzag encoding: the low bit is the sign.
        let distance = number >> 1 ^ (number & 1).wrapping_neg();
        Ok(reference.wrapping_add(distance))
    }

    /// Reads a term that is encoded as its distance below the term of the sender.
    pub(super) fn term(&mut self, sender_term: Term) -> Result<Term, WireError> {
        let distance = self.read_varint()?;
        Ok(Term::new(sender_term.number().wrapping_sub(distance)))
    }

    /// Reads a term that is encoded as its distance above the term of the sender.
    pub(super) fn later_term(&mut self, sender_term: Term) -> Result<Term, WireError> {
        let distance = self.read_varint()?;
        Ok(Term::new(sender_term.number().wrapping_add(distance)))
    }

    pub(super) fn index(&mut self) -> Result<LogIndex, WireError> {
        self.read_varint().map(LogIndex::new)
    }

    pub(super) fn position(&mut self, sender_term: Term) -> Result<LogPosition, WireError> {
        Ok(LogPosition::new(self.index()?, self.term(sender_term)?))
    }

    pub(super) fn node(&mut self) -> Result<NodeId, WireError> {
        self.read_varint().map(NodeId::new)
    }

    pub(super) fn optional_node(&mut self) -> Result<Option<NodeId>, WireError> {
        match self.read_one_byte_enum()? {
            Presence::Absent => Ok(None),
            Presence::Present => self.node().map(Some),
        }
    }

    /// Reads seconds and nanoseconds.
    pub(super) fn duration(&mut self) -> Result<Duration, WireError> {
        let seconds = self.read_varint()?;
        let start = self.position_in_frame();
        let nanos = self.read_varint()?;
        match u32::try_from(nanos) {
            Ok(nanos @ ..1_000_000_000) => Ok(Duration::new(seconds, nanos)),
            Ok(_) | Err(_) => Err(self.fault_at(start, Fault::Nanos(nanos))),
        }
    }
}

/// Decodes the number at the front of `bytes`. Returns it with its length, or `None` if it is
/// incomplete.
///
/// Each byte holds seven bits of the number, low bits first. The top bit is set if another byte follows.
pub(super) fn decode_varint(bytes: &[u8]) -> Result<Option<(u64, usize)>, Fault> {
    let mut number = 0;
    for (byte_index, byte) in bytes.iter().enumerate().take(MAX_VARINT_BYTES) {
        let bits = u64::from(byte & 0x7f);
        let shift = 7 * byte_index;
        // Shifting there and back loses the bits that don't fit into 64.
        let overflows = bits << shift >> shift != bits;
        if overflows {
            return Err(Fault::Number);
        }
        number |= bits << shift;

        let is_last_byte = byte & 0x80 == 0;
        if is_last_byte {
            // The shortest encoding is mandatory, so only the number 0 may end in a zero byte.
            let is_padded = bits == 0 && byte_index > 0;
            return if is_padded {
                Err(Fault::Number)
            } else {
                Ok(Some((number, byte_index + 1)))
            };
        }
    }

    // No byte ended the number: either more must arrive, or it is too long.
    if bytes.len() < MAX_VARINT_BYTES {
        Ok(None)
    } else {
        Err(Fault::Number)
    }
}
