//! Frames.
//!
//! A frame consists of its length (the number of bytes that follow), its kind (one byte), its body,
//! and a CRC-32C of all bytes before it (4 bytes, little-endian).

use bytes::Bytes;

use super::error::{EncodeError, Fault, WireError};
use super::limits::Limits;
use super::reader::{self, FrameReader};
use super::writer::{FrameWriter, digits};

/// Maximum length of the length field in bytes: a `u32` as a number.
const LENGTH_BYTES: usize = 5;
const KIND_BYTES: usize = 1;
const CHECKSUM_BYTES: usize = 4;

/// Writes a frame and returns its bytes. After an error the writer is empty.
pub(super) fn write(
    writer: &mut FrameWriter,
    kind: u8,
    limit: u32,
    write_body: impl FnOnce(&mut FrameWriter) -> Result<(), EncodeError>,
) -> Result<Bytes, EncodeError> {
    writer.bytes(&[0; LENGTH_BYTES]);
    writer.byte(kind);
    let written = write_body(writer).and_then(|()| close(writer, limit));
    match written {
        Ok(front) => {
            let mut frame = writer.take();
            Ok(frame.split_off(front))
        }
        Err(error) => {
            writer.discard();
            Err(error)
        }
    }
}

/// Writes the length in front of the body and the checksum after it. Returns the start of the frame
/// in the writer, because the length field has a variable size.
fn close(writer: &mut FrameWriter, limit: u32) -> Result<usize, EncodeError> {
    let written = writer.written();
    let length = (written.len() - LENGTH_BYTES + CHECKSUM_BYTES) as u64;
    if length > u64::from(limit) {
        return Err(EncodeError::TooLong { length, limit });
    }
    let (digits, count) = digits(length);
    let front = LENGTH_BYTES - count;
    written[front..LENGTH_BYTES].copy_from_slice(&digits[..count]);
    let checksum = crc32c::crc32c(&written[front..]);
    writer.bytes(&checksum.to_le_bytes());
    Ok(front)
}

/// Length of a frame, according to its first bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FrameExtent {
    /// Size of the length field in bytes, which is also the offset of the kind.
    pub(super) kind_at: usize,
    /// Length of the whole frame in bytes, including the length field.
    pub(super) total: usize,
}

/// Reads the length field at the front. Returns `None` if it is incomplete.
pub(super) fn extent(bytes: &[u8], limit: u32) -> Result<Option<FrameExtent>, Fault> {
    let Some((length, kind_at)) = reader::number(&bytes[..bytes.len().min(LENGTH_BYTES)])? else {
        return if bytes.len() < LENGTH_BYTES {
            Ok(None)
        } else {
            Err(Fault::Number)
        };
    };
    if length > u64::from(limit) {
        return Err(Fault::Oversized { length, limit });
    }
    let bytes = usize::try_from(length).map_err(|_| Fault::Oversized { length, limit })?;
    if bytes < KIND_BYTES + CHECKSUM_BYTES {
        return Err(Fault::Undersized { length });
    }
    let total = kind_at + bytes;
    Ok(Some(FrameExtent { kind_at, total }))
}

/// A complete frame.
#[derive(Debug)]
pub(super) struct WireFrame {
    pub(super) bytes: Bytes,
    pub(super) kind_at: usize,
    /// Offset of the frame in the link, in bytes.
    pub(super) offset: u64,
}

impl WireFrame {
    pub(super) fn kind(&self) -> u8 {
        self.bytes[self.kind_at]
    }

    fn body_end(&self) -> usize {
        self.bytes.len() - CHECKSUM_BYTES
    }

    /// Checks the checksum.
    pub(super) fn check(&self) -> Result<(), WireError> {
        let (content, checksum) = self.bytes.split_at(self.body_end());
        let mut stated = [0; CHECKSUM_BYTES];
        stated.copy_from_slice(checksum);
        let (stated, computed) = (u32::from_le_bytes(stated), crc32c::crc32c(content));
        if stated == computed {
            Ok(())
        } else {
            Err(self.fault(0, Fault::Checksum { stated, computed }))
        }
    }

    /// Returns an error for an offset in the frame.
    pub(super) fn fault(&self, place: usize, fault: Fault) -> WireError {
        WireError {
            offset: self.offset + place as u64,
            fault,
        }
    }

    /// Returns a reader for the body.
    pub(super) fn body(&self, limits: Limits) -> FrameReader<'_> {
        let from = self.kind_at + KIND_BYTES;
        FrameReader::new(&self.bytes, from, self.body_end(), self.offset, limits)
    }
}
