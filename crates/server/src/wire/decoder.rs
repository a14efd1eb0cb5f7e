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
    own: NodeId,
    versions: Versions,
    limits: Limits,
    /// True if the caller checks the cluster of each message.
    follows_cluster: bool,
    link: LinkDecoderState,
    /// The cluster that a frame has named for the message at this offset.
    announced: Option<(ClusterId, u64)>,
    /// Offset of the last frame that was looked at.
    last_start: u64,
    /// Received chunks that are not decoded yet. None is empty.
    chunks: VecDeque<Bytes>,
    /// Beginning of a frame. The rest is in `chunks`, or has not arrived yet.
    partial: Vec<u8>,
    /// Offset of the next frame in the link, in bytes.
    offset: u64,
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
    /// Creates the decoder of a new link to the server `own`.
    pub fn new(cluster: ClusterId, own: NodeId, limits: Limits) -> Self {
        Self {
            cluster,
            own,
            versions: Versions::SUPPORTED,
            limits,
            follows_cluster: false,
            link: LinkDecoderState::Opening,
            announced: None,
            last_start: 0,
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

    /// Also accepts senders that may still have to agree on the number of their cluster. They announce
    /// each new number with another hello.
    pub(crate) fn following_cluster(mut self) -> Self {
        self.follows_cluster = true;
        self
    }

    /// Adds the next received bytes.
    ///
    /// Decoded messages share this memory. Frames that span several chunks are copied once, so
    /// large chunks are faster.
    pub fn feed(&mut self, chunk: Bytes) {
        let is_over = matches!(self.link, LinkDecoderState::Closed(..));
        if !is_over && !chunk.is_empty() {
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
        let message = self.advance();
        if let Err(error) = &message {
            self.link = LinkDecoderState::Closed(error.clone(), self.hello().copied());
            self.chunks.clear();
            self.partial = Vec::new();
        }
        message
    }

    /// Returns the accepted hello, even after an error.
    pub fn hello(&self) -> Option<&Hello> {
        match &self.link {
            LinkDecoderState::Open(hello) => Some(hello),
            LinkDecoderState::Closed(_, hello) => hello.as_ref(),
            LinkDecoderState::Opening => None,
        }
    }

    /// Returns the sender's cluster for the message that has just been decoded, or is incomplete.
    pub(crate) fn senders_cluster(&self) -> Option<ClusterId> {
        let announced = self.announced.filter(|(_, start)| *start == self.last_start);
        announced
            .map(|(cluster, _)| cluster)
            .or(self.hello().map(|hello| hello.cluster))
    }

    /// Returns how many bytes of an incomplete frame have arrived.
    pub(crate) fn incomplete_bytes(&self) -> usize {
        self.partial.len()
    }

    /// Returns the offset of an incomplete frame in the link, and its length in bytes, or 0 if the
    /// length has not arrived yet. Returns `None` if the last bytes ended a frame. Call it after
    /// all complete messages were taken.
    pub fn incomplete(&self) -> Option<(u64, u64)> {
        let extent = self.extent(&self.partial).ok().flatten();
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
        let left = self.partial.len() + self.chunks.iter().map(Bytes::len).sum::<usize>();
        match &self.link {
            LinkDecoderState::Closed(error, _) => Err(error.clone()),
            LinkDecoderState::Opening | LinkDecoderState::Open(_) if left == 0 => Ok(()),
            LinkDecoderState::Opening | LinkDecoderState::Open(_) => Err(WireError {
                offset: self.offset + left as u64,
                fault: Fault::EndsEarly,
            }),
        }
    }

    fn advance(&mut self) -> Result<Option<Inbound<Envelope>>, WireError> {
        loop {
            match &self.link {
                LinkDecoderState::Closed(error, _) => return Err(error.clone()),
                LinkDecoderState::Opening => {
                    let Some(frame) = self.next_frame()? else {
                        return Ok(None);
                    };
                    self.link = LinkDecoderState::Open(self.accept(&frame)?);
                }
                LinkDecoderState::Open(hello) => {
                    let before = *hello;
                    self.last_start = self.offset;
                    let Some(frame) = self.next_frame()? else {
                        return Ok(None);
                    };
                    if frame.kind() == CLUSTER {
                        self.announced = Some((self.read_cluster(&frame)?, self.offset));
                        continue;
                    }
                    if !self.follows_cluster || frame.kind() != HELLO {
                        return self.message(before.from, &frame).map(Some);
                    }
                    let hello = self.accept(&frame)?;
                    let cluster = hello.cluster;
                    if hello == before || hello != (Hello { cluster, ..before }) {
                        return Err(frame.fault(0, Fault::SecondHello));
                    }
                    self.link = LinkDecoderState::Open(hello);
                }
            }
        }
    }

    fn accept(&self, frame: &WireFrame) -> Result<Hello, WireError> {
        let hello = Hello::decode(frame, self.versions)?;
        let is_open = self.follows_cluster && hello::may_be_one_cluster(hello.cluster, self.cluster);
        let checked = hello.check(if is_open { hello.cluster } else { self.cluster }, self.own);
        checked
            .map(|()| hello)
            .map_err(|fault| frame.fault(0, fault.into()))
    }

    fn read_cluster(&self, frame: &WireFrame) -> Result<ClusterId, WireError> {
        frame.check()?;
        let mut body = frame.body(self.limits);
        let cluster = ClusterId::new(body.number()?);
        body.finish()?;
        Ok(cluster)
    }

    fn message(&self, from: NodeId, frame: &WireFrame) -> Result<Inbound<Envelope>, WireError> {
        frame.check()?;
        let kind = match frame.kind() {
            HELLO => return Err(frame.fault(0, Fault::SecondHello)),
            byte => Kind::of_byte(byte).ok_or_else(|| frame.fault(frame.kind_at, Fault::Kind(byte)))?,
        };
        let (term, message) = message::read(kind, &mut frame.body(self.limits))?;
        Ok(Inbound::received(Envelope {
            from,
            to: self.own,
            term,
            message,
        }))
    }

    /// Returns the next complete frame. It shares the memory of its chunk, or is a copy if it spans
    /// several chunks.
    fn next_frame(&mut self) -> Result<Option<WireFrame>, WireError> {
        while let Some(chunk) = self.chunks.front() {
            let is_partial = !self.partial.is_empty();
            let start = if is_partial { &self.partial } else { &chunk[..] };
            let Some(extent) = self.extent(start)? else {
                // The length itself is incomplete, so one more byte is needed.
                self.collect_partial(self.partial.len() + 1);
                continue;
            };
            let whole = if !is_partial && extent.total <= chunk.len() {
                self.take(extent.total)
            } else if self.collect_partial(extent.total) {
                Bytes::from(std::mem::take(&mut self.partial))
            } else {
                continue;
            };
            let offset = self.offset;
            self.offset += extent.total as u64;
            return Ok(Some(WireFrame {
                bytes: whole,
                kind_at: extent.kind_at,
                offset,
            }));
        }
        Ok(None)
    }

    fn extent(&self, start: &[u8]) -> Result<Option<FrameExtent>, WireError> {
        let extent = match self.link {
            LinkDecoderState::Opening if !Hello::may_begin(start) => Err(HelloFault::Missing.into()),
            LinkDecoderState::Opening => frame::extent(start, hello::LONGEST),
            LinkDecoderState::Open(_) | LinkDecoderState::Closed(..) => {
                frame::extent(start, self.limits.frame_bytes)
            }
        };
        let offset = self.offset;
        extent.map_err(|fault| WireError { offset, fault })
    }

    /// Takes `count` bytes from the first chunk, or the whole chunk if it is shorter.
    fn take(&mut self, count: usize) -> Bytes {
        match self.chunks.front_mut() {
            Some(chunk) if count < chunk.len() => chunk.split_to(count),
            Some(_) | None => self.chunks.pop_front().unwrap_or_default(),
        }
    }

    /// Moves bytes of the first chunk to the incomplete frame, up to `total` bytes. Returns true if
    /// it then has `total` bytes.
    fn collect_partial(&mut self, total: usize) -> bool {
        let chunk = self.chunks.front().map_or(0, Bytes::len);
        let part = self.take(chunk.min(total - self.partial.len()));
        let length = self.partial.len() + part.len();
        if length > self.partial.capacity() {
            // The claimed length can be wrong. So allocate at most twice the received bytes, and
            // never more than the claimed length.
            let room = (2 * length).min(total);
            self.partial.reserve_exact(room - self.partial.len());
        }
        self.partial.extend_from_slice(&part);
        length == total
    }

    /// Returns the memory that an incomplete frame takes, in bytes.
    #[cfg(test)]
    pub(super) fn room(&self) -> usize {
        self.partial.capacity()
    }
}
