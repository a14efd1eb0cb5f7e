//! The layer between a TCP connection and the link that it carries, such as TLS.

use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use raft_consensus::types::Address;

/// Turns TCP connections into the streams that carry the links. Implement it to encrypt and
/// authenticate them, for example with TLS. Its links stay on loopback addresses, unless you also implement
/// [`allows_other_computers`](Self::allows_other_computers).
///
/// The calls block, and run on a thread of the connection. The sockets have time limits, so an
/// operation on them fails with [`io::ErrorKind::WouldBlock`] or [`io::ErrorKind::TimedOut`] if the
/// other server does not answer.
pub trait StreamLayer: Send + Sync + 'static {
    /// The stream that wraps a connection.
    type Stream: Read + Write + Send;

    /// Prepares a connection that this server has opened to another one.
    ///
    /// # Errors
    ///
    /// If the other server fails the handshake.
    fn connect(&self, socket: TcpStream, to: &Address) -> io::Result<Self::Stream>;

    /// Prepares a connection that this server has accepted.
    ///
    /// # Errors
    ///
    /// If the other server fails the handshake.
    fn accept(&self, socket: TcpStream) -> io::Result<Self::Stream>;

    /// Returns the TCP connection that a stream wraps.
    fn socket(stream: &Self::Stream) -> &TcpStream;

    /// True if the links may use addresses beyond loopback. Return true only if the layer authenticates the
    /// other server, or if you trust every computer in the network.
    fn allows_other_computers(&self) -> bool {
        false
    }

    /// Returns when this server's certificate expires, as the time since 1970.
    #[doc(hidden)]
    fn certificate_expiry(&self) -> Option<Duration> {
        None
    }
}

/// Plain TCP between servers on one computer. It refuses all addresses beyond loopback.
#[derive(Clone, Copy, Debug, Default)]
pub struct PlainTcp;

impl StreamLayer for PlainTcp {
    type Stream = TcpStream;

    fn connect(&self, socket: TcpStream, _: &Address) -> io::Result<TcpStream> {
        Ok(socket)
    }

    fn accept(&self, socket: TcpStream) -> io::Result<TcpStream> {
        Ok(socket)
    }

    fn socket(stream: &TcpStream) -> &TcpStream {
        stream
    }
}

/// Plain TCP in a network whose computers you all trust, such as a VPN.
///
/// The links are neither encrypted nor authenticated. Any program that reaches a server's port can read and
/// change the data.
#[derive(Clone, Copy, Debug, Default)]
pub struct TrustedNetwork;

impl StreamLayer for TrustedNetwork {
    type Stream = TcpStream;

    fn connect(&self, socket: TcpStream, _: &Address) -> io::Result<TcpStream> {
        Ok(socket)
    }

    fn accept(&self, socket: TcpStream) -> io::Result<TcpStream> {
        Ok(socket)
    }

    fn socket(stream: &TcpStream) -> &TcpStream {
        stream
    }

    fn allows_other_computers(&self) -> bool {
        true
    }
}
