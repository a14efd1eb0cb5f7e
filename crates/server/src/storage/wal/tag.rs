//! Marks the real files of a simulated server with the data folder that they belong to.
//!
//! All simulated clusters have the same ID, because a seed must always give the same bytes. So a random
//! tag is added when a segment is copied to a real file, and removed when the file is read.
//!
//! The tag is in each segment's header, so it stays with a file that is copied alone. A snapshot needs no
//! tag, because a segment names it with its checksum.

use super::header::{CHECKSUM_OFFSET, MAGIC, SegmentHeader, TAG_OFFSET, TAIL_CHECKSUM_OFFSET};
use super::segment::SegmentNumber;

/// The identity of a data folder. The tag 0 changes no byte, and belongs to folders without an identity.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClusterTag(pub u32);

impl ClusterTag {
    /// Number of bytes at the start of a file that a tag can change.
    pub const PREFIX_BYTES: usize = TAIL_CHECKSUM_OFFSET;

    /// Turns the content of a simulated file into the content of a real file.
    pub fn add_to(self, name: &str, content: &mut [u8]) {
        self.toggle_in_segment(name, content, Self(0));
    }

    /// Reverts [`add_to`](Self::add_to), even if the file was damaged since. The file of another folder
    /// [remains tagged](Self::is_in).
    pub fn remove_from(self, name: &str, content: &mut [u8]) {
        self.toggle_in_segment(name, content, self);
    }

    /// True if a file is a segment whose header is intact and has a tag.
    pub fn is_in(name: &str, content: &[u8]) -> bool {
        SegmentNumber::from_file_name(name).is_some()
            && SegmentHeader::decode(content).is_ok()
            && !Self(0).is_stored_in(content)
    }

    fn is_stored_in(self, content: &[u8]) -> bool {
        let field = content.get(TAG_OFFSET..).unwrap_or_default();
        field.starts_with(&self.0.to_le_bytes())
    }

    /// Flips the bits of the tag, and those that the tag changes in the header's checksum. So an intact
    /// header stays intact, and a damaged one keeps exactly its damage.
    fn toggle_in_segment(self, name: &str, content: &mut [u8], current_tag: Self) {
        // A file that was overwritten with something else has no tag, and must not depend on it.
        let has_header = content.starts_with(&MAGIC) || current_tag.is_stored_in(content);
        if !has_header || SegmentNumber::from_file_name(name).is_none() {
            return;
        }

        // The checksum is linear, so its change does not depend on the other bytes.
        let mut mask = [0; Self::PREFIX_BYTES];
        let checksum_of_zeros = crc32c::crc32c(&mask[..CHECKSUM_OFFSET]);
        mask[TAG_OFFSET..][..size_of::<u32>()].copy_from_slice(&self.0.to_le_bytes());
        let checksum_change = crc32c::crc32c(&mask[..CHECKSUM_OFFSET]) ^ checksum_of_zeros;
        mask[CHECKSUM_OFFSET..].copy_from_slice(&checksum_change.to_le_bytes());

        for (byte, flipped_bits) in content.iter_mut().zip(mask) {
            *byte ^= flipped_bits;
        }
    }
}
