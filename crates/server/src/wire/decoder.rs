//! The receiving end of a link.

use std::collections::VecDeque;

use bytes::Bytes;
use raft_consensus::durable::Inbound;
use raft_consensus::types::{ClusterId, Envelope, NodeId};

use super::code::{CLUSTER, HELLO, OneByteWireEnum};
use super::error::{Fault, HelloFault, WireError};
use super::frame::{self, FrameExtent, WireFrame};
use super::hello::{self, Hello, Versions};
use super::limits::Limits;
use super::message::{self, Kind};

/// Decodes the bytes of one link.
///
/// Pass the received bytes to [`feed`](Self::feed), in chunks of any size.
/// [`next_message`](Self::next_message) returns each complete message. The first frame must be a
/// hello for this server. [`hello`](Self::hello) returns it when it has arrived.
#[derive(Debug)]
pub struct Decoder {
    cluster: ClusterId,
    own_id: NodeId,
    versions: Versions,
    limits: Limits,
    /// True if the sender may announce another cluster ID. The caller then checks each message's cluster.
    allows_cluster_change: bool,
    state: LinkDecoderState,
    /// The latest cluster frame, if any.
    announced: Option<AnnouncedCluster>,
    /// Offset of the frame that was decoded last, or that is still incomplete.
    current_frame_offset: u64,
    /// Received chunks that are not decoded yet. No chunk is empty.
    chunks: VecDeque<Bytes>,
    /// Beginning of a frame. The rest is in `chunks`, or has not arrived yet.
    partial: Vec<u8>,
    /// Offset of the next frame in the link, in bytes.
    offset: u64,
}

/// The content of a cluster frame. It applies only to the message right after it.
#[derive(Clone, Copy, Debug)]
struct AnnouncedCluster {
    cluster: ClusterId,
    /// Offset of that message in the link.
    message_offset: u64,
}

/// State of a link.
#[derive(Debug)]
enum LinkDecoderState {
    /// The hello has not arrived yet.
    Opening,
    /// The hello was accepted. Messages come from its sender.
    Open(Hello),
    /// An error occurred. The hello is kept, if one was accepted.
    Closed(WireError, Option<Hello>),
}

impl Decoder {
    /// Creates the decoder of a new link to the server `own_id`.
    pub fn new(cluster: ClusterId, own_id: NodeId, limits: Limits) -> Self {
        Self {
            cluster,
            own_id,
            versions: Versions::SUPPORTED,
            limits,
            allows_cluster_change: false,
            state: LinkDecoderState::Opening,
            announced: None,
            current_frame_offset: 0,
            chunks: VecDeque::new(),
            partial: Vec::new(),
            offset: 0,
        }
    }

    /// Accepts links with these versions of the protocol, instead of all supported ones.
    #[must_use]
    pub fn with_versions(mut self, versions: Versions) -> Self {
        self.versions = versions;
        self
    }

    /// Also accepts senders that may not have agreed on their cluster's ID yet. They announce each new ID
    /// with another hello.
    pub(crate) fn allowing_cluster_change(mut self) -> Self {
        self.allows_cluster_change = true;
        self
    }

    /// Adds the next received bytes.
    ///
    /// Decoded messages share this memory. Frames that span several chunks are copied once, so
    /// large chunks are faster.
    pub fn feed(&mut self, chunk: Bytes) {
        let is_closed = matches!(self.state, LinkDecoderState::Closed(..));
        if !is_closed && !chunk.is_empty() {
            self.chunks.push_back(chunk);
        }
    }

    /// Returns the next complete message, or `None` if more bytes are needed.
    ///
    /// # Errors
    ///
    /// Returns an error if the bytes are invalid for a server of this cluster. Close the link then:
    /// every later call returns the same error.
    pub fn next_message(&mut self) -> Result<Option<Inbound<Envelope>>, WireError> {
        let result = self.decode_next_message();
        if let Err(error) = &result {
            self.state = LinkDecoderState::Closed(error.clone(), self.hello().copied());
            self.chunks.clear();
            self.partial = Vec::new();
        }
        result
    }

    /// Returns the accepted hello, even after an error.
    pub fn hello(&self) -> Option<&Hello> {
        match &self.state {
            LinkDecoderState::Open(hello) => Some(hello),
            LinkDecoderState::Closed(_, hello) => hello.as_ref(),
            LinkDecoderState::Opening => None,
        }
    }

    /// Returns the sender's cluster for the message that has just been decoded, or is incomplete.
    pub(crate) fn sender_cluster(&self) -> Option<ClusterId> {
        match self.announced {
            Some(announced) if announced.message_offset == self.current_frame_offset => {
                Some(announced.cluster)
            }
            Some(_) | None => self.hello().map(|hello| hello.cluster),
        }
    }

    /// Returns how many bytes of an incomplete frame have arrived.
    pub(crate) fn incomplete_bytes(&self) -> usize {
        self.partial.len()
    }

    /// Returns the offset of an incomplete frame in the link, and its length in bytes, or 0 if the
    /// length has not arrived yet. Returns `None` if the last bytes ended a frame. Call it after
    /// all complete messages were taken.
    pub fn incomplete(&self) -> Option<(u64, u64)> {
        let extent = self.read_extent(&self.partial).ok().flatten();
        let length = extent.map_or(0, |extent| extent.total as u64);
        (!self.partial.is_empty()).then_some((self.offset, length))
    }

    /// Checks that the link ended after a complete frame. Call it when the sender has closed the
    /// link and all messages were taken.
    ///
    /// # Errors
    ///
    /// Returns an error if the last frame is incomplete, or the earlier error of the link.
    pub fn end(&self) -> Result<(), WireError> {
        let undecoded_bytes = self.partial.len() + self.chunks.iter().map(Bytes::len).sum::<usize>();
        match &self.state {
            LinkDecoderState::Closed(error, _) => Err(error.clone()),
            LinkDecoderState::Opening | LinkDecoderState::Open(_) if undecoded_bytes == 0 => Ok(()),
            LinkDecoderState::Opening | LinkDecoderState::Open(_) => Err(WireError {
                offset: self.offset + undecoded_bytes as u64,
                fault: Fault::EndsEarly,
            }),
        }
    }

    /// Consumes frames until one holds a message. Hellos and cluster frames only update the decoder.
    fn decode_next_message(&mut self) -> Result<Option<Inbound<Envelope>>, WireError> {
        loop {
            match &self.state {
                LinkDecoderState::Closed(error, _) => return Err(error.clone()),
                LinkDecoderState::Opening => {
                    let Some(frame) = self.next_frame()? else {
                        return Ok(None);
                    };
                    self.state = LinkDecoderState::Open(self.decode_and_check_hello(&frame)?);
                }
                LinkDecoderState::Open(hello) => {
                    let current_hello = *hello;
                    self.current_frame_offset = self.offset;
                    let Some(frame) = self.next_frame()? else {
                        return Ok(None);
                    };

                    match frame.kind() {
                        CLUSTER => {
                            self.announced = Some(AnnouncedCluster {
                                cluster: self.read_cluster(&frame)?,
                                message_offset: self.offset,
                            });
                        }
                        HELLO if self.allows_cluster_change => {
                            let new_hello = self.decode_cluster_change_hello(&frame, current_hello)?;
                            self.state = LinkDecoderState::Open(new_hello);
                        }
                        _ => return self.decode_message(current_hello.from, &frame).map(Some),
                    }
                }
            }
        }
    }

    /// Decodes a hello, and checks that it is meant for this server.
    fn decode_and_check_hello(&self, frame: &WireFrame) -> Result<Hello, WireError> {
        let hello = Hello::decode(frame, self.versions)?;

        // Servers of a new cluster can have different cluster IDs until they agree on one.
        let may_differ = self.allows_cluster_change && hello::may_be_one_cluster(hello.cluster, self.cluster);
        let expected_cluster = if may_differ { hello.cluster } else { self.cluster };
        hello
            .check_addressing(expected_cluster, self.own_id)
            .map_err(|fault| frame.fault_at(0, fault.into()))?;
        Ok(hello)
    }

    /// Decodes a hello on an open link. It must change the cluster ID of `current`, and nothing else.
    fn decode_cluster_change_hello(&self, frame: &WireFrame, current: Hello) -> Result<Hello, WireError> {
        let hello = self.decode_and_check_hello(frame)?;
        let expected = Hello {
            cluster: hello.cluster,
            ..current
        };
        let changes_nothing = hello == current;
        let changes_other_fields = hello != expected;
        if changes_nothing || changes_other_fields {
            return Err(frame.fault_at(0, Fault::SecondHello));
        }
        Ok(hello)
    }

    fn read_cluster(&self, frame: &WireFrame) -> Result<ClusterId, WireError> {
        frame.verify_checksum()?;
        let mut body = frame.body(self.limits);
        let cluster = ClusterId::new(body.read_varint()?);
        body.finish()?;
        Ok(cluster)
    }

    fn decode_message(&self, from: NodeId, frame: &WireFrame) -> Result<Inbound<Envelope>, WireError> {
        frame.verify_checksum()?;
        let kind = match frame.kind() {
            HELLO => return Err(frame.fault_at(0, Fault::SecondHello)),
            byte => {
                Kind::from_byte(byte).ok_or_else(|| frame.fault_at(frame.kind_offset, Fault::Kind(byte)))?
            }
        };
        let (term, message) = message::read(kind, &mut frame.body(self.limits))?;
        Ok(Inbound::received(Envelope {
            from,
            to: self.own_id,
            term,
            message,
        }))
    }

    /// Returns the next complete frame. It shares the memory of its chunk, or is a copy if it spans
    /// several chunks.
    fn next_frame(&mut self) -> Result<Option<WireFrame>, WireError> {
        while let Some(chunk) = self.chunks.front() {
            // The frame begins in `partial` if earlier chunks held a part of it, and otherwise in this chunk.
            let is_partial = !self.partial.is_empty();
            let frame_prefix = if is_partial { &self.partial } else { &chunk[..] };
            let Some(extent) = self.read_extent(frame_prefix)? else {
                // The length itself is incomplete, so one more byte is needed.
                self.fill_partial_frame(self.partial.len() + 1);
                continue;
            };

            let is_within_chunk = !is_partial && extent.total <= chunk.len();
            let bytes = if is_within_chunk {
                self.take_from_first_chunk(extent.total)
            } else {
                let is_complete = self.fill_partial_frame(extent.total);
                if !is_complete {
                    continue;
                }
                Bytes::from(std::mem::take(&mut self.partial))
            };

            let offset = self.offset;
            self.offset += extent.total as u64;
            return Ok(Some(WireFrame {
                bytes,
                kind_offset: extent.kind_offset,
                offset,
            }));
        }
        Ok(None)
    }

    /// Reads the length field of the frame that begins with `start`. Returns `None` if it is incomplete.
    fn read_extent(&self, start: &[u8]) -> Result<Option<FrameExtent>, WireError> {
        // The first frame must be a hello, which has a length limit of its own.
        let extent = match self.state {
            LinkDecoderState::Opening if !Hello::is_possible_prefix(start) => Err(HelloFault::Missing.into()),
            LinkDecoderState::Opening => frame::read_extent(start, hello::MAX_HELLO_BYTES),
            LinkDecoderState::Open(_) | LinkDecoderState::Closed(..) => {
                frame::read_extent(start, self.limits.frame_bytes)
            }
        };
        let offset = self.offset;
        extent.map_err(|fault| WireError { offset, fault })
    }

    /// Takes `count` bytes from the first chunk, or the whole chunk if it is shorter.
    fn take_from_first_chunk(&mut self, count: usize) -> Bytes {
        match self.chunks.front_mut() {
            Some(chunk) if count < chunk.len() => chunk.split_to(count),
            Some(_) | None => self.chunks.pop_front().unwrap_or_default(),
        }
    }

    /// Moves bytes of the first chunk to the incomplete frame, up to `total` bytes. Returns true if
    /// it then has `total` bytes.
    fn fill_partial_frame(&mut self, total: usize) -> bool {
        let chunk_len = self.chunks.front().map_or(0, Bytes::len);
        let part = self.take_from_first_chunk(chunk_len.min(total - self.partial.len()));
        let length = self.partial.len() + part.len();
        if length > self.partial.capacity() {
            // The claimed length can be wrong. So allocate at most twice the received bytes, and
            // never more than the claimed length.
            let capacity = (2 * length).min(total);
            self.partial.reserve_exact(capacity - self.partial.len());
        }
        self.partial.extend_from_slice(&part);
        length == total
    }

    /// Returns the memory that an incomplete frame takes, in bytes.
    #[cfg(test)]
    pub(super) fn partial_capacity(&self) -> usize {
        self.partial.capacity()
    }
}
