//! The address of this computer in its network.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};

/// An address that is reserved for documentation (RFC 5737). It represents the rest of the internet.
const INTERNET_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1)), 9);

/// Returns the address of this computer in its network, or `None` without a network.
///
/// It is the address of the interface that leads to the internet. In a network without a router, it is the
/// first IPv4 address of an active interface.
pub fn own_address() -> Option<IpAddr> {
    own_address_towards_peer(INTERNET_ADDRESS).or_else(|| {
        let interfaces = if_addrs::get_if_addrs().ok()?;
        let mut active_interfaces = interfaces
            .iter()
            .filter(|interface| interface.is_oper_up() && !interface.is_loopback());
        // The virtual networks of containers come later in the list.
        active_interfaces.find_map(|interface| Some(interface.ip()).filter(IpAddr::is_ipv4))
    })
}

/// Returns the address at which the computer `peer` reaches this one. No packet is sent, because
/// connecting a UDP socket only selects the network interface.
pub fn own_address_towards_peer(peer: SocketAddr) -> Option<IpAddr> {
    let unspecified: IpAddr = match peer {
        SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        SocketAddr::V6(_) => std::net::Ipv6Addr::UNSPECIFIED.into(),
    };
    let socket = UdpSocket::bind((unspecified, 0)).ok()?;
    socket.connect(peer).ok()?;
    Some(socket.local_addr().ok()?.ip())
}
