//! Tests of the wire format, with valid messages and invalid bytes.

mod document;
mod hostile;
mod round_trip;
mod sizes;
mod strategies;

use bytes::Bytes;
use raft_consensus::durable::simulation::restore_held_value;
use raft_consensus::durable::{Driver, Outbound};
use raft_consensus::memory::MemoryStore;
use raft_consensus::types::{ClusterId, Envelope, Incarnation, Message, NodeId, Term, WriteSequence};

use super::{Decoder, Encoder, Hello, Limits, PROTOCOL_VERSION, Versions, WireError};

const CLUSTER: ClusterId = ClusterId::new(7);
const SENDER: NodeId = NodeId::new(1);
const RECEIVER: NodeId = NodeId::new(2);
const HELLO: Hello = Hello {
    version: PROTOCOL_VERSION,
    supported: Versions::SUPPORTED,
    cluster: CLUSTER,
    from: SENDER,
    incarnation: Incarnation::new(3),
    to: RECEIVER,
};

/// Makes an envelope sendable. It depends on no write.
fn outbound(envelope: Envelope) -> Outbound<Envelope> {
    let (node, incarnation, nothing) = (SENDER, Incarnation::new(1), WriteSequence::default());
    let (_, proof) = Driver::new(MemoryStore, node, incarnation);
    let held = restore_held_value(node, incarnation, nothing, nothing, envelope).unwrap();
    held.release(&proof).unwrap()
}

fn envelope(term: u64, message: Message) -> Envelope {
    Envelope {
        from: SENDER,
        to: RECEIVER,
        term: Term::new(term),
        message,
    }
}

fn encoder() -> Encoder {
    Encoder::new(SENDER, Limits::default())
}

fn encode(envelope: &Envelope) -> Bytes {
    encoder().encode(&outbound(envelope.clone())).unwrap()
}

fn decoder() -> Decoder {
    Decoder::new(CLUSTER, RECEIVER, Limits::default())
}

/// Returns a decoder that has accepted a hello, and the length of the hello in bytes.
fn opened() -> (Decoder, u64) {
    let mut decoder = decoder();
    let hello = HELLO.encode();
    let length = hello.len() as u64;
    decoder.feed(hello);
    assert_eq!(decoder.next_message(), Ok(None));
    (decoder, length)
}

/// Takes all complete messages.
fn drain(decoder: &mut Decoder) -> Result<Vec<Envelope>, WireError> {
    let mut messages = Vec::new();
    while let Some(message) = decoder.next_message()? {
        messages.push(message.into_inner());
    }
    Ok(messages)
}

/// Decodes frames that follow a hello.
fn decode(frames: impl Into<Bytes>) -> Result<Vec<Envelope>, WireError> {
    let (mut decoder, _) = opened();
    decoder.feed(frames.into());
    drain(&mut decoder)
}
