//! Encoding of single values.
//!
//! Numbers are varints: seven bits per byte, low bits first. The top bit of a byte is
//! set if another byte follows. The shortest encoding is mandatory.

use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use raft_consensus::types::{LogPosition, NodeId, Term};

use super::code::Presence;
use super::error::EncodeError;
use super::limits::Limits;

/// Maximum length of a number in bytes.
pub(super) const MAX_VARINT_BYTES: usize = 10;

/// Frames share buffers of this many bytes. Longer frames get a buffer of their own.
const CHUNK_BYTES: usize = 64 << 10;

/// Buffer for frames. [`take`](Self::take) returns the written bytes without a copy, and the next
/// frame uses the rest of the memory.
#[derive(Debug)]
pub(super) struct FrameWriter {
    bytes: BytesMut,
    limits: Limits,
}

impl FrameWriter {
    pub(super) fn new(limits: Limits) -> Self {
        Self {
            bytes: BytesMut::new(),
            limits,
        }
    }

    /// Reserves memory, so that the following writes need no reallocation.
    pub(super) fn reserve(&mut self, bytes: usize) {
        if self.bytes.capacity() - self.bytes.len() < bytes {
            self.bytes.reserve(bytes.max(CHUNK_BYTES));
        }
    }

    /// Returns the bytes written since the last [`take`](Self::take).
    pub(super) fn written(&mut self) -> &mut [u8] {
        &mut self.bytes
    }

    /// Takes the written bytes.
    pub(super) fn take(&mut self) -> Bytes {
        self.bytes.split().freeze()
    }

    /// Drops the bytes written since the last [`take`](Self::take).
    pub(super) fn discard(&mut self) {
        self.bytes.clear();
    }

    pub(super) fn byte(&mut self, byte: u8) {
        self.bytes.put_u8(byte);
    }

    /// Writes bytes without a length. The reader must know how many there are.
    pub(super) fn bytes(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Writes the length and the bytes.
    pub(super) fn blob(&mut self, bytes: &[u8]) {
        self.number(bytes.len() as u64);
        self.bytes(bytes);
    }

    /// Writes a number of variable length.
    pub(super) fn number(&mut self, number: u64) {
        if number < 0x80 {
            self.byte(number.to_le_bytes()[0]);
        } else {
            let (encoded, length) = encode_varint(number);
            self.bytes(&encoded[..length]);
        }
    }

    /// Writes the number of elements in a list.
    pub(super) fn count(&mut self, count: usize) -> Result<(), EncodeError> {
        self.check_count(count)?;
        self.number(count as u64);
        Ok(())
    }

    /// Checks that a list of `count` elements is allowed.
    pub(super) fn check_count(&self, count: usize) -> Result<(), EncodeError> {
        let found = count as u64;
        let limit = self.limits.items;
        if found > u64::from(limit) {
            return Err(EncodeError::TooMany { found, limit });
        }
        Ok(())
    }

    /// Writes a number as its signed distance from `reference`.
    pub(super) fn relative_number(&mut self, number: u64, reference: u64) {
        let distance = number.wrapping_sub(reference).cast_signed();
        // Zigzag encoding keeps small negative distances short: 0, -1, 1, -2 become 0, 1, 2, 3.
        self.number((distance << 1 ^ distance >> 63).cast_unsigned());
    }

    /// Writes a term as its distance below the term of the sender.
    pub(super) fn term(&mut self, term: Term, sender_term: Term) {
        self.number(sender_term.number().wrapping_sub(term.number()));
    }

    /// Writes a term as its distance above the term of the sender.
    pub(super) fn later_term(&mut self, term: Term, sender_term: Term) {
        self.number(term.number().wrapping_sub(sender_term.number()));
    }

    pub(super) fn position(&mut self, position: LogPosition, sender_term: Term) {
        self.number(position.index.number());
        self.term(position.term, sender_term);
    }

    pub(super) fn node(&mut self, node: NodeId) {
        self.number(node.number());
    }

    pub(super) fn optional_node(&mut self, node: Option<NodeId>) {
        match node {
            None => self.byte(Presence::Absent.byte()),
            Some(node) => {
                self.byte(Presence::Present.byte());
                self.node(node);
            }
        }
    }

    /// Writes seconds and nanoseconds.
    pub(super) fn duration(&mut self, duration: Duration) {
        self.number(duration.as_secs());
        self.number(u64::from(duration.subsec_nanos()));
    }
}

/// Encodes a number. Returns the bytes, and how many of them are used.
///
/// Each byte holds seven bits of the number, low bits first. The top bit is set if another byte follows.
pub(super) fn encode_varint(mut number: u64) -> ([u8; MAX_VARINT_BYTES], usize) {
    let mut encoded = [0; MAX_VARINT_BYTES];
    let mut length = 0;
    while number >= 0x80 {
        encoded[length] = number.to_le_bytes()[0] | 0x80;
        number >>= 7;
        length += 1;
    }
    encoded[length] = number.to_le_bytes()[0];
    (encoded, length + 1)
}
