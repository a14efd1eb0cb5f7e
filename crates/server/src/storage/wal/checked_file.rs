//! A file whose later reads must return the same bytes as the first one.
//!
//! A snapshot has one checksum, but a leader reads it in pieces, perhaps weeks after it was checked.

use std::io::{self, ErrorKind};
use std::sync::Arc;

use raft_consensus::types::disk::ReadAt;

/// Each block of this many bytes has a checksum in memory.
const BLOCK_BYTES: usize = 64 << 10;

/// A file that verifies each read against the checksums from its first reading.
pub(super) struct RereadVerifiedFile {
    name: String,
    file: Arc<dyn ReadAt>,
    length: usize,
    block_checksums: Vec<u32>,
}

impl RereadVerifiedFile {
    /// Reads the whole file. `on_block` gets each block with its offset.
    pub(super) fn scan_and_checksum_blocks(
        name: &str,
        file: Arc<dyn ReadAt>,
        mut on_block: impl FnMut(usize, &[u8]),
    ) -> io::Result<Self> {
        let length = usize::try_from(file.len()?).map_err(io::Error::other)?;
        let mut buffer = vec![0; BLOCK_BYTES];
        let mut block_checksums = Vec::new();
        for start in (0..length).step_by(BLOCK_BYTES) {
            let block = &mut buffer[..BLOCK_BYTES.min(length - start)];
            file.read_exact_at(start as u64, block)?;
            on_block(start, block);
            block_checksums.push(crc32c::crc32c(block));
        }
        Ok(Self {
            name: name.to_owned(),
            file,
            length,
            block_checksums,
        })
    }
}

impl ReadAt for RereadVerifiedFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.length as u64)
    }

    fn read_exact_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let offset = usize::try_from(offset).map_err(io::Error::other)?;
        let end = offset
            .checked_add(buffer.len())
            .filter(|end| *end <= self.length)
            .ok_or(ErrorKind::UnexpectedEof)?;

        // Only whole blocks can be verified, so read all blocks that the range touches.
        let start = offset - offset % BLOCK_BYTES;
        let mut blocks = vec![0; end.next_multiple_of(BLOCK_BYTES).min(self.length) - start];
        self.file.read_exact_at(start as u64, &mut blocks)?;
        for (block_number, block) in (start / BLOCK_BYTES..).zip(blocks.chunks(BLOCK_BYTES)) {
            if crc32c::crc32c(block) != self.block_checksums[block_number] {
                let message = format!(
                    "{}: damaged after byte {}; check the disk",
                    self.name,
                    block_number * BLOCK_BYTES
                );
                return Err(io::Error::new(ErrorKind::InvalidData, message));
            }
        }

        buffer.copy_from_slice(&blocks[offset - start..end - start]);
        Ok(())
    }
}
