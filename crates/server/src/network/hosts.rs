//! Checks of TCP addresses, for `TcpCluster` and the service.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs, UdpSocket};

/// True for an address such as `0.0.0.0:7101`. A server can listen on it, but another computer that
/// connects to it reaches only itself.
pub fn is_wildcard(address: &str) -> bool {
    loopback_for_wildcard(address).is_some()
}

/// Returns the loopback address for a wildcard, e.g. `127.0.0.1:7101` for `0.0.0.0:7101`. Returns `None` for
/// any other address.
pub(crate) fn loopback_for_wildcard(address: &str) -> Option<SocketAddr> {
    let address: SocketAddr = address.parse().ok()?;
    let loopback = match address {
        SocketAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
        SocketAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
    };
    address
        .ip()
        .is_unspecified()
        .then(|| SocketAddr::new(loopback, address.port()))
}

/// True if the host is this computer. Only then can a socket be bound to it.
pub(crate) fn is_on_this_computer(address: &str) -> bool {
    resolve(address).any(|socket| UdpSocket::bind((socket.ip(), 0)).is_ok())
}

/// True if both addresses lead to the same port of the same computer, possibly under different names.
pub fn is_same_socket(one: &str, other: &str) -> bool {
    if one == other {
        return true;
    }

    // Resolving a name can be slow, so compare the ports first.
    let has_same_port = one.rsplit(':').next() == other.rsplit(':').next();
    has_same_port && resolve(one).any(|socket| resolve(other).any(|other_socket| socket == other_socket))
}

/// Returns the socket addresses of `host:port`, or none if the name can't be resolved.
fn resolve(address: &str) -> impl Iterator<Item = SocketAddr> {
    address.to_socket_addrs().into_iter().flatten()
}
