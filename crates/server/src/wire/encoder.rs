//! The sending end of links.

use bytes::{Bytes, BytesMut};
use raft_consensus::durable::{Outbound, Stamp};
use raft_consensus::types::{Envelope, Message, NodeId};

use super::code::CLUSTER;
use super::error::EncodeError;
use super::frame;
use super::limits::Limits;
use super::message::{self, Kind};
use super::recent::AppendFrameCache;
use super::writer::FrameWriter;

/// Encodes the messages of one server, for all its links.
///
/// A frame does not name its receiver. Send it only on the link whose [`Hello`](super::Hello) names
/// the receiver of the envelope. Frames can be sent back to back in one write.
#[derive(Debug)]
pub struct Encoder {
    own_id: NodeId,
    limits: Limits,
    writer: FrameWriter,
    cache: AppendFrameCache,
}

impl Encoder {
    /// Creates the encoder of the server `own_id`.
    pub fn new(own_id: NodeId, limits: Limits) -> Self {
        Self {
            own_id,
            limits,
            writer: FrameWriter::new(limits),
            cache: AppendFrameCache::default(),
        }
    }

    /// Returns the frame of a message. If a recent message for another receiver had the same
    /// content, its frame is shared.
    ///
    /// # Errors
    ///
    /// Returns an error if the message exceeds the [`Limits`]. Drop the message. The link can still
    /// be used.
    ///
    /// # Panics
    ///
    /// Panics if the message is from another server than `own_id`.
    pub fn encode(&mut self, outbound: &Outbound<Envelope>) -> Result<Bytes, EncodeError> {
        let message_frame = self.get_or_encode_frame(outbound)?;
        let Some(Stamp::InFrame(cluster)) = outbound.stamp() else {
            return Ok(message_frame);
        };

        // The link's hello may name an earlier cluster ID, so a cluster frame precedes the message.
        let cluster_frame = frame::write(&mut self.writer, CLUSTER, self.limits.frame_bytes, |writer| {
            writer.number(cluster.number());
            Ok(())
        })?;
        Ok([cluster_frame, message_frame].concat().into())
    }

    fn get_or_encode_frame(&mut self, outbound: &Outbound<Envelope>) -> Result<Bytes, EncodeError> {
        let Envelope {
            from,
            to: _,
            term,
            message,
        } = outbound.get();
        assert!(*from == self.own_id, "the message is from another server");

        // Only requests with entries are cached.
        let request = match message {
            Message::AppendEntries(request) if !request.entries.is_empty() => request,
            _ => return self.write_frame(outbound.get()),
        };
        if let Some(frame) = self.cache.find(*term, request) {
            return Ok(frame);
        }
        let frame = self.write_frame(outbound.get())?;
        self.cache.insert(*term, request, &frame);
        Ok(frame)
    }

    /// Appends the frame of a message to other frames for the same link.
    ///
    /// # Errors
    ///
    /// The same as for [`encode`](Self::encode). Then nothing is appended.
    pub fn encode_onto(
        &mut self,
        outbound: &Outbound<Envelope>,
        chunk: &mut BytesMut,
    ) -> Result<(), EncodeError> {
        let frame = self.encode(outbound)?;
        chunk.extend_from_slice(&frame);
        Ok(())
    }

    /// Drops the recent frames and their entries. Call it when the server is idle, to free memory.
    pub fn forget(&mut self) {
        self.cache.clear();
    }

    fn write_frame(&mut self, envelope: &Envelope) -> Result<Bytes, EncodeError> {
        let kind = Kind::for_message(&envelope.message).byte();
        let limit = self.limits.frame_bytes;
        frame::write(&mut self.writer, kind, limit, |writer| {
            message::write(writer, envelope.term, &envelope.message)
        })
    }
}
