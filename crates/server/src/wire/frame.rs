//! Frames.
//!
//! A frame consists of its length (the number of bytes that follow), its kind (one byte), its body,
//! and a CRC-32C of all bytes before it (4 bytes, little-endian).

use bytes::Bytes;

use super::error::{EncodeError, Fault, WireError};
use super::limits::Limits;
use super::reader::{self, FrameReader};
use super::writer::{FrameWriter, encode_varint};

/// Maximum length of the length field in bytes: a `u32` as a varint.
const MAX_LENGTH_FIELD_BYTES: usize = 5;
const KIND_BYTES: usize = 1;
const CHECKSUM_BYTES: usize = 4;

/// Writes a frame and returns its bytes. After an error the writer is empty.
pub(super) fn write(
    writer: &mut FrameWriter,
    kind: u8,
    limit: u32,
    write_body: impl FnOnce(&mut FrameWriter) -> Result<(), EncodeError>,
) -> Result<Bytes, EncodeError> {
    // The length is not known yet, so reserve the longest possible field for it.
    writer.bytes(&[0; MAX_LENGTH_FIELD_BYTES]);
    writer.byte(kind);

    let written = write_body(writer).and_then(|()| write_length_and_checksum(writer, limit));
    match written {
        Ok(frame_start) => {
            let mut frame = writer.take();
            Ok(frame.split_off(frame_start))
        }
        Err(error) => {
            writer.discard();
            Err(error)
        }
    }
}

/// Writes the length in front of the body and the checksum after it. Returns the start of the frame
/// in the writer, because the length field has a variable size.
fn write_length_and_checksum(writer: &mut FrameWriter, limit: u32) -> Result<usize, EncodeError> {
    let written = writer.written();
    let length = (written.len() - MAX_LENGTH_FIELD_BYTES + CHECKSUM_BYTES) as u64;
    if length > u64::from(limit) {
        return Err(EncodeError::TooLong { length, limit });
    }

    // The length field ends right before the kind. Reserved bytes in front of it are not part of the frame.
    let (length_field, field_len) = encode_varint(length);
    let frame_start = MAX_LENGTH_FIELD_BYTES - field_len;
    written[frame_start..MAX_LENGTH_FIELD_BYTES].copy_from_slice(&length_field[..field_len]);

    let checksum = crc32c::crc32c(&written[frame_start..]);
    writer.bytes(&checksum.to_le_bytes());
    Ok(frame_start)
}

/// Length of a frame, according to its first bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FrameExtent {
    /// Size of the length field in bytes, which is also the offset of the kind.
    pub(super) kind_offset: usize,
    /// Length of the whole frame in bytes, including the length field.
    pub(super) total: usize,
}

/// Reads the length field at the front. Returns `None` if it is incomplete.
pub(super) fn read_extent(bytes: &[u8], limit: u32) -> Result<Option<FrameExtent>, Fault> {
    let length_field = &bytes[..bytes.len().min(MAX_LENGTH_FIELD_BYTES)];
    let (length, kind_offset) = match reader::decode_varint(length_field)? {
        Some(decoded) => decoded,
        None if bytes.len() < MAX_LENGTH_FIELD_BYTES => return Ok(None),
        None => return Err(Fault::Number),
    };

    if length > u64::from(limit) {
        return Err(Fault::Oversized { length, limit });
    }
    let content_bytes = usize::try_from(length).map_err(|_| Fault::Oversized { length, limit })?;
    if content_bytes < KIND_BYTES + CHECKSUM_BYTES {
        return Err(Fault::Undersized { length });
    }
    let total = kind_offset + content_bytes;
    Ok(Some(FrameExtent { kind_offset, total }))
}

/// A complete frame.
#[derive(Debug)]
pub(super) struct WireFrame {
    pub(super) bytes: Bytes,
    pub(super) kind_offset: usize,
    /// Offset of the frame in the link, in bytes.
    pub(super) offset: u64,
}

impl WireFrame {
    pub(super) fn kind(&self) -> u8 {
        self.bytes[self.kind_offset]
    }

    fn body_end(&self) -> usize {
        self.bytes.len() - CHECKSUM_BYTES
    }

    pub(super) fn verify_checksum(&self) -> Result<(), WireError> {
        let (content, checksum) = self.bytes.split_at(self.body_end());
        let mut stated = [0; CHECKSUM_BYTES];
        stated.copy_from_slice(checksum);
        let stated = u32::from_le_bytes(stated);
        let computed = crc32c::crc32c(content);
        if stated == computed {
            Ok(())
        } else {
            Err(self.fault_at(0, Fault::Checksum { stated, computed }))
        }
    }

    /// Returns an error for an offset in the frame.
    pub(super) fn fault_at(&self, position: usize, fault: Fault) -> WireError {
        WireError {
            offset: self.offset + position as u64,
            fault,
        }
    }

    /// Returns a reader for the body.
    pub(super) fn body(&self, limits: Limits) -> FrameReader<'_> {
        let from = self.kind_offset + KIND_BYTES;
        FrameReader::new(&self.bytes, from, self.body_end(), self.offset, limits)
    }
}
