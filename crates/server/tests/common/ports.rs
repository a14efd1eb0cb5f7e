//! Ports for servers that stop and start again.

use std::net::TcpListener;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;

use raft_consensus::types::Address;

/// Systems hand out higher ports by themselves, so other tests can't get that of a stopped server.
const FIRST_PORT: u64 = 20_000;
const PORT_COUNT: u64 = 9_000;

/// Returns a free address on this computer. Each call returns another one.
pub fn free_address() -> Address {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let try_next_port = |_| {
        let offset = u64::from(std::process::id()) * 300 + NEXT.fetch_add(1, SeqCst);
        let address = format!("127.0.0.1:{}", FIRST_PORT + offset % PORT_COUNT);
        TcpListener::bind(&address).ok().and(Address::new(&address))
    };
    (0..PORT_COUNT).find_map(try_next_port).expect("a port is free")
}
