//! Errors of encoding and decoding.

use std::time::Duration;

use raft_consensus::types::{ClusterId, NodeId};

use super::hello::Versions;

/// Received bytes are not valid for a server of this cluster and version.
///
/// Close the link, because the next frame can't be found. The sender can open a new one.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{fault}", offset_prefix(.fault, *.offset))]
pub struct WireError {
    /// Offset of the fault in the link, in bytes.
    pub offset: u64,
    /// Kind of fault.
    pub fault: Fault,
}

/// Returns the start of the error message: the offset, or nothing if the link was refused as a whole.
fn offset_prefix(fault: &Fault, offset: u64) -> String {
    if matches!(fault, Fault::Hello(_) | Fault::Insecure(_)) {
        String::new()
    } else {
        format!("byte {offset} of the link: ")
    }
}

/// Reason why received bytes are invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// The link was refused because of its first frame.
    #[error("{0}")]
    Hello(#[from] HelloFault),
    /// The connection was closed before the first byte of the link, for example because of an
    /// unknown certificate.
    #[error("the connection can't be secured: {0}")]
    Insecure(String),
    /// A hello after the beginning of the link.
    #[error("a second hello")]
    SecondHello,
    /// The frame is longer than the limit.
    #[error("a frame of {length} bytes exceeds the limit of {limit}")]
    Oversized {
        /// Claimed length in bytes.
        length: u64,
        /// The limit in bytes.
        limit: u32,
    },
    /// The claimed length is too short for any frame.
    #[error("a frame of {length} bytes is too short")]
    Undersized {
        /// Claimed length in bytes.
        length: u64,
    },
    /// The frame was damaged on the way.
    #[error("the frame is damaged: its checksum is {computed:08x}, not {stated:08x}")]
    Checksum {
        /// Checksum in the frame.
        stated: u32,
        /// Checksum of the received bytes.
        computed: u32,
    },
    /// This version does not know the kind of the frame.
    #[error("unknown kind of frame {0:#04x}")]
    Kind(u8),
    /// The rest of a frame did not arrive in time. The length may be wrong, or bytes were lost.
    #[error("the frame is still incomplete after {0:.1?}")]
    Stalled(Duration),
    /// The frame, or the link, ends within a value.
    #[error("the data ends within a value")]
    EndsEarly,
    /// The frame continues after its last value.
    #[error("{0} bytes too many at the end of the frame")]
    TooManyBytes(usize),
    /// A number of more than 64 bits, or one that is not encoded as short as possible.
    #[error("invalid encoding of a number")]
    Number,
    /// A code has an unknown value.
    #[error("expected {what}, found {found}")]
    Code {
        /// Kind of the expected value.
        what: &'static str,
        /// Received value.
        found: u64,
    },
    /// A list has more elements than the limit allows, or than fit into the rest of the frame.
    #[error("{found} elements exceed the limit of {most}")]
    Count {
        /// Claimed number of elements.
        found: u64,
        /// Largest possible number.
        most: u64,
    },
    /// A run without entries, or an append request without runs.
    #[error("no entries where at least one is required")]
    NoEntries,
    /// The elements of a set are not in ascending order.
    #[error("the elements of a set are not in ascending order")]
    Order,
    /// The entries exceed the largest index.
    #[error("the entries exceed the largest index")]
    PastTheEnd,
    /// A text is not a valid address.
    #[error("invalid address")]
    Address,
    /// The nanoseconds of a duration are a second or more.
    #[error("a duration has {0} nanoseconds, but must have less than a second of them")]
    Nanos(u64),
}

/// Reason why a link was refused at its beginning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HelloFault {
    /// The first bytes are not a hello. The sender uses another protocol.
    #[error("the link does not begin with a hello of raft-play")]
    Missing,
    /// The sender uses a version of the protocol that this server does not support.
    #[error(
        "the sender uses protocol version {found}, but this server supports {supported}; upgrade one \
         release at a time"
    )]
    Version {
        /// Version of the sender.
        found: u16,
        /// Versions that this server supports.
        supported: Versions,
    },
    /// The sender belongs to another cluster.
    #[error("the sender belongs to cluster {found}, this server to cluster {expected}")]
    Cluster {
        /// Cluster of the sender.
        found: ClusterId,
        /// Cluster of this server.
        expected: ClusterId,
    },
    /// The sender wanted to reach another server. It has an outdated address.
    #[error("the sender wants to reach {found}, but this is {expected}")]
    Receiver {
        /// Server that the sender wanted to reach.
        found: NodeId,
        /// This server.
        expected: NodeId,
    },
    /// The sender uses the ID of this server.
    #[error("the sender uses the ID of this server, {0}")]
    Ourselves(NodeId),
    /// The sender was removed from the cluster.
    #[error("{0} was removed from the cluster")]
    Removed(NodeId),
}

/// Reason why a message can't be encoded. The message is dropped. The link can still be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EncodeError {
    /// The frame would exceed the limit.
    #[error("a frame of {length} bytes exceeds the limit of {limit}")]
    TooLong {
        /// Length of the frame in bytes.
        length: u64,
        /// The limit in bytes.
        limit: u32,
    },
    /// A list has more elements than the limit allows.
    #[error("{found} elements exceed the limit of {limit}")]
    TooMany {
        /// Number of elements.
        found: u64,
        /// The limit.
        limit: u32,
    },
    /// The entries do not follow the previous position, or exceed the largest index.
    #[error("the entries do not follow the previous position")]
    NotContiguous,
}
