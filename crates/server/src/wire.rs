//! The wire format: encodes messages between servers, and decodes them.
//!
//! A **link** carries bytes from one server to another, in order and without gaps, like a TCP
//! connection. It begins with a [`Hello`], which names the sender and the receiver. One frame per
//! message follows. `docs/WIRE.md` specifies the layout byte by byte.
//!
//! # Guarantees
//!
//! - **Durability first.** [`Encoder`] takes only an
//!   [`Outbound`](raft_consensus::durable::Outbound) message, which proves that the data it
//!   depends on is durable. [`Decoder`] returns an [`Inbound`](raft_consensus::durable::Inbound)
//!   message.
//! - **One frame for all receivers.** Frames name neither sender nor receiver. So a leader encodes
//!   equal requests for several followers only once, and each link gets the same shared
//!   [`Bytes`](bytes::Bytes).
//! - **No copies on receipt.** A decoded command refers to the chunk that was passed to the
//!   decoder. The encoder copies each command once, into the frame.
//! - **No panics.** Invalid bytes lead to a [`WireError`] that names the fault and its position.
//!   Afterwards the decoder returns no more messages. Its memory is limited by the received bytes
//!   and by [`Limits`], never by a length in the data.
//!
//! ```
//! use bytes::Bytes;
//! use raft_server::types::{ClusterId, Incarnation, NodeId};
//! use raft_server::wire::{Decoder, Hello, Limits, PROTOCOL_VERSION, Versions};
//!
//! let hello = Hello {
//!     version: PROTOCOL_VERSION,
//!     supported: Versions::SUPPORTED,
//!     cluster: ClusterId::new(7),
//!     from: NodeId::new(1),
//!     incarnation: Incarnation::new(3),
//!     to: NodeId::new(2),
//! };
//! let mut decoder = Decoder::new(ClusterId::new(7), NodeId::new(2), Limits::default());
//! let (front, back) = (hello.encode().slice(..5), hello.encode().slice(5..));
//! decoder.feed(front);
//! assert_eq!(decoder.next_message(), Ok(None), "the hello is incomplete");
//! decoder.feed(back);
//! assert_eq!(decoder.next_message(), Ok(None));
//! assert_eq!(decoder.hello(), Some(&hello));
//!
//! let mut other_cluster = Decoder::new(ClusterId::new(8), NodeId::new(2), Limits::default());
//! other_cluster.feed(hello.encode());
//! assert_eq!(
//!     other_cluster.next_message().unwrap_err().to_string(),
//!     "the sender belongs to cluster 7, this server to cluster 8"
//! );
//! other_cluster.feed(Bytes::from_static(b"more"));
//! assert!(other_cluster.next_message().is_err(), "the link stays closed");
//! ```

mod client_request;
mod code;
mod configuration;
mod decoder;
mod encoder;
mod entries;
mod error;
mod frame;
mod gossip;
mod hello;
mod limits;
mod message;
mod reader;
mod recent;
#[cfg(test)]
mod tests;
mod writer;

pub use self::decoder::Decoder;
pub use self::encoder::Encoder;
pub use self::error::{EncodeError, Fault, HelloFault, WireError};
pub(crate) use self::hello::{DRAWN_CLUSTERS, may_be_one_cluster};
pub use self::hello::{Hello, PROTOCOL_VERSION, Versions};
pub use self::limits::Limits;
