//! The rule that keeps unauthenticated links on this computer.
//!
//! Any program that reaches an unauthenticated link can read and change the data. So a server listens on,
//! announces and dials only loopback addresses, unless its [`StreamLayer`] allows other computers.

use std::io;
use std::net::{SocketAddr, ToSocketAddrs};

use super::stream::StreamLayer;

/// An address is beyond loopback, but the links have neither TLS nor a trusted network.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "`{address}` is not a loopback address, and unauthenticated links would let other computers read and \
     change the data. Use TLS, or declare a trusted network: pass `MutualTls` or `TrustedNetwork` to \
     `TcpLinks::with_layer`"
)]
#[non_exhaustive]
pub struct UnprotectedLinkError {
    /// The address, as the caller or another server has named it.
    pub address: String,
}

impl UnprotectedLinkError {
    fn new(address: &str) -> Self {
        Self {
            address: address.to_owned(),
        }
    }
}

/// Returns true if only programs on this computer can reach `address`, such as `localhost:7101`.
///
/// # Errors
///
/// If the address can't be resolved.
pub fn is_loopback(address: &str) -> io::Result<bool> {
    Ok(address.to_socket_addrs()?.all(is_loopback_socket))
}

fn is_loopback_socket(socket: SocketAddr) -> bool {
    // `::ffff:127.0.0.1` is `127.0.0.1`.
    socket.ip().to_canonical().is_loopback()
}

/// Resolves an address for a link with this layer. Listen on or dial only the result, because a second
/// lookup of a name can give other sockets.
pub(super) fn resolve_link_address(layer: &impl StreamLayer, address: &str) -> io::Result<Vec<SocketAddr>> {
    let sockets: Vec<SocketAddr> = address.to_socket_addrs()?.collect();
    if layer.allows_other_computers() || sockets.iter().copied().all(is_loopback_socket) {
        return Ok(sockets);
    }
    let refusal = UnprotectedLinkError::new(address);
    Err(io::Error::new(io::ErrorKind::PermissionDenied, refusal))
}

/// Checks in advance that links with this layer may use `address`. It opens no socket.
///
/// # Errors
///
/// If the layer allows only loopback, and the address is not known to be such a one.
pub fn check_link_address(layer: &impl StreamLayer, address: &str) -> Result<(), UnprotectedLinkError> {
    // Resolving a name can be slow.
    if layer.allows_other_computers() {
        return Ok(());
    }

    match resolve_link_address(layer, address) {
        Ok(_) => Ok(()),
        // A text without a port, such as `S1`, leads to no computer.
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => Ok(()),
        // This includes an unknown name, such as that of a container which has not started yet.
        Err(_) => Err(UnprotectedLinkError::new(address)),
    }
}
