//! The first frame on a link.

use std::fmt;

use bytes::Bytes;
use raft_consensus::types::{ClusterId, Incarnation, NodeId};

use super::code::HELLO;
use super::error::{HelloFault, WireError};
use super::frame::{self, WireFrame};
use super::limits::Limits;
use super::writer::FrameWriter;

/// Newest version of the protocol that this program supports.
pub const PROTOCOL_VERSION: u16 = 4;

/// Versions of the protocol that a server supports.
///
/// The sender of a link chooses the version, and the hello contains it. A server learns what
/// another one supports from its hello, because two servers have a link in each direction. Until
/// then it uses the oldest version that it supports itself. So a release must support the version
/// of the release before it. Then the servers of a cluster can be upgraded one after the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Versions {
    /// The oldest version.
    pub oldest: u16,
    /// The newest version. At least `oldest`.
    pub newest: u16,
}

impl Versions {
    /// Versions that this program supports.
    pub const SUPPORTED: Self = Self {
        oldest: 4,
        newest: PROTOCOL_VERSION,
    };

    /// Returns the version to use for messages to a server. `theirs` is what it supports, or `None`
    /// if that is unknown.
    pub fn choose(self, theirs: Option<Self>) -> u16 {
        let newest_common = theirs.map(|theirs| self.newest.min(theirs.newest));
        // If no version is common, the other server refuses the link and says why.
        newest_common.unwrap_or(self.oldest).max(self.oldest)
    }

    fn contains(self, version: u16) -> bool {
        (self.oldest..=self.newest).contains(&version)
    }
}

impl fmt::Display for Versions {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { oldest, newest } = self;
        if oldest == newest {
            write!(formatter, "version {newest}")
        } else {
            write!(formatter, "versions {oldest} to {newest}")
        }
    }
}

/// The range from which leaders draw random IDs for new clusters. JavaScript numbers hold these exactly.
pub(crate) const DRAWN_CLUSTERS: std::ops::Range<u64> = 1 << 52..1 << 53;

/// True if both IDs can belong to servers of one new cluster that have not agreed on its ID yet.
pub(crate) fn may_be_one_cluster(first: ClusterId, second: ClusterId) -> bool {
    [first.number(), second.number()]
        .iter()
        .all(|number| *number == 0 || DRAWN_CLUSTERS.contains(number))
}

/// First bytes of the body, in every version. The version follows as two little-endian bytes.
const MAGIC: &[u8; 8] = b"raftplay";

/// Maximum length of the frame in bytes, without its length field. The same in every version.
pub(super) const MAX_HELLO_BYTES: u32 = 255;

/// The first frame on a link. It names the sender and the receiver, so that later frames need not.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Hello {
    /// Version of the protocol for the rest of the link.
    pub version: u16,
    /// Versions that the sender supports on links to it.
    pub supported: Versions,
    /// Cluster of the sender.
    pub cluster: ClusterId,
    /// ID of the sender.
    pub from: NodeId,
    /// Incarnation of the sender: a number that increases with each start.
    pub incarnation: Incarnation,
    /// Server that the sender wants to reach. Another server may have taken over its address.
    pub to: NodeId,
}

impl Hello {
    /// Returns the frame. It must be the first on the link.
    pub fn encode(&self) -> Bytes {
        let mut writer = FrameWriter::new(Limits::default());
        let frame = frame::write(&mut writer, HELLO, MAX_HELLO_BYTES, |writer| {
            writer.bytes(MAGIC);
            for version in [self.version, self.supported.oldest, self.supported.newest] {
                writer.bytes(&version.to_le_bytes());
            }
            writer.number(self.cluster.number());
            writer.node(self.from);
            writer.number(self.incarnation.number());
            writer.node(self.to);
            Ok(())
        });
        frame.expect("a hello is shorter than the limit")
    }

    /// Reads the first frame of a link. The version is checked first, even
    /// before the checksum, because other versions can have another format.
    pub(super) fn decode(frame: &WireFrame, versions: Versions) -> Result<Self, WireError> {
        let refuse = |fault: HelloFault| frame.fault_at(0, fault.into());
        let mut body = frame.body(Limits::default());
        let has_magic = body.bytes(MAGIC.len() as u64)? == MAGIC.as_slice();
        if frame.kind() != HELLO || !has_magic {
            return Err(refuse(HelloFault::Missing));
        }

        let mut read_version = || {
            let bytes = body.bytes(size_of::<u16>() as u64)?;
            Ok::<u16, WireError>(u16::from_le_bytes([bytes[0], bytes[1]]))
        };
        let version = read_version()?;
        if !versions.contains(version) {
            return Err(refuse(HelloFault::Version {
                found: version,
                supported: versions,
            }));
        }

        frame.verify_checksum()?;
        let oldest = read_version()?;
        let newest = read_version()?;
        let hello = Self {
            version,
            supported: Versions { oldest, newest },
            cluster: ClusterId::new(body.read_varint()?),
            from: body.node()?,
            incarnation: Incarnation::new(body.read_varint()?),
            to: body.node()?,
        };
        body.finish()?;
        Ok(hello)
    }

    /// Checks that the hello comes from another server of `cluster`, and is meant for the server `own_id`.
    pub(super) fn check_addressing(&self, cluster: ClusterId, own_id: NodeId) -> Result<(), HelloFault> {
        if self.cluster != cluster {
            return Err(HelloFault::Cluster {
                found: self.cluster,
                expected: cluster,
            });
        }
        if self.to != own_id {
            return Err(HelloFault::Receiver {
                found: self.to,
                expected: own_id,
            });
        }
        if self.from == own_id {
            return Err(HelloFault::Ourselves(own_id));
        }
        Ok(())
    }

    /// True if `bytes` can be the beginning of a hello. Detects other protocols after a few bytes.
    pub(super) fn is_possible_prefix(bytes: &[u8]) -> bool {
        match frame::read_extent(bytes, MAX_HELLO_BYTES) {
            Err(_) => false,
            // Even the length is incomplete.
            Ok(None) => true,
            Ok(Some(extent)) => {
                // After the length come the kind and the magic number. Compare as much of them as has arrived.
                let received = bytes[extent.kind_offset..].iter();
                let expected = std::iter::once(&HELLO).chain(MAGIC);
                received.zip(expected).all(|(found, expected)| found == expected)
            }
        }
    }
}
