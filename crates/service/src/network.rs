//! The address of this computer in its network.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};

/// An address that is reserved for documentation (RFC 5737). It represents the rest of the internet.
const ELSEWHERE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1)), 9);

/// Returns the address of this computer in its network, or `None` without a network. In a network
/// without a router, there is no way to the rest of the internet. Then it is the first address.
pub fn own_address() -> Option<IpAddr> {
    own_address_for(ELSEWHERE).or_else(|| {
        let interfaces = if_addrs::get_if_addrs().ok()?;
        let mut addresses = interfaces
            .iter()
            .filter(|interface| interface.is_oper_up() && !interface.is_loopback());
        // The virtual networks of containers come later in the list.
        addresses.find_map(|interface| Some(interface.ip()).filter(IpAddr::is_ipv4))
    })
}

/// Returns the address under which another computer reaches this one. No packet is sent, because
/// connecting a UDP socket only selects the network interface.
pub fn own_address_for(other: SocketAddr) -> Option<IpAddr> {
    let any: IpAddr = match other {
        SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        SocketAddr::V6(_) => std::net::Ipv6Addr::UNSPECIFIED.into(),
    };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect(other).ok()?;
    Some(socket.local_addr().ok()?.ip())
}
