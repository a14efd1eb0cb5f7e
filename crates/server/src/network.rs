//! How messages reach other servers.
//!
//! A *link* carries the messages of one server to one other server. `transport` defines how a server sends,
//! `tcp` implements that over sockets, and `links` decodes what arrives.
//!
//! If the bytes of a link are invalid, the server closes it. It logs the reason and reports it in
//! `status()`. `Mailbox::deliver_bytes` returns the reason to the transport, which then closes the
//! connection, so that the sender opens a new link. A frame that stays incomplete for too long counts as
//! invalid too: with a wrong length it could swallow the next messages for minutes.
//!
//! A connection on which nothing is acknowledged for three seconds is closed, too. TCP alone would wait up
//! to two minutes between its attempts, so a server would miss its leader long after the network works
//! again.

pub(crate) mod hosts;
pub(crate) mod links;
pub(crate) mod tcp;
pub(crate) mod transport;
