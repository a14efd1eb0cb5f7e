//! Links that other computers can use need TLS or a trusted network. No test here dials such an address.

use std::fmt::Display;
use std::path::Path;

use raft_consensus::types::{Address, ClusterId, Configuration};
use raft_server::machine::KeyValue;
use raft_server::{
    Begin, PlainTcp, Sent, Server, ServerError, ServerOptions, StreamLayer, TcpLinks, TcpTransport,
    Transport, TrustedNetwork, UnprotectedLinkError, check_link_address,
};

use super::dead_links::FirstByteHandshake;
use super::{id, wait_until};

/// Reserved for documentation (RFC 5737).
const REMOTE: &str = "192.0.2.1:7100";
const LOCAL: &str = "127.0.0.1:7100";

/// TCP links that drop all messages, so they never dial.
struct MutedLinks<L>(TcpTransport<L>);

impl<L: StreamLayer> Transport for MutedLinks<L> {
    fn send(&mut self, _: ClusterId, _: Sent) {}

    fn check_address(&self, address: &Address) -> Result<(), UnprotectedLinkError> {
        self.0.check_address(address)
    }
}

/// Starts S1, which listens on loopback. `addresses` has the one that it announces, and then those of its peers.
fn start_muted(
    layer: impl StreamLayer,
    addresses: &[&str],
    begin: Begin,
    folder: &Path,
) -> Result<Server, ServerError> {
    let mut addresses = addresses.iter().map(|text| Address::new(text).unwrap());
    let mut options = ServerOptions::new(id(1), addresses.next().unwrap());
    options.peers = (2..).map(id).zip(addresses).collect();

    let links = TcpLinks::with_layer("127.0.0.1:0", layer).unwrap();
    Server::start(&options, begin, folder, KeyValue::default(), |mailbox| {
        MutedLinks(links.open(mailbox))
    })
}

fn found_with_two_voters() -> Begin {
    Begin::Found(Configuration::of_voters([1, 2].map(id)))
}

#[track_caller]
fn assert_refused<T>(result: Result<T, impl Display>, address: &str) {
    let error = result.err().expect(address).to_string();
    for word in [address, "TLS", "trusted network"] {
        assert!(error.contains(word), "{error}");
    }
}

#[test]
fn links_without_authentication_listen_only_on_loopback() {
    for address in ["0.0.0.0:0", "[::]:0", REMOTE, "[::ffff:192.0.2.1]:7100"] {
        assert_refused(TcpLinks::bind(address), address);
        assert_refused(TcpLinks::with_layer(address, PlainTcp), address);
        assert_refused(TcpLinks::with_layer(address, FirstByteHandshake), address);
    }
    TcpLinks::bind("localhost:0").unwrap();
    TcpLinks::with_layer("0.0.0.0:0", TrustedNetwork).unwrap();
}

/// A link makes the same decision each time before it dials.
#[test]
fn only_loopback_addresses_are_dialed_without_a_choice() {
    for address in [
        LOCAL,
        "127.9.9.9:1",
        "localhost:1",
        "[::1]:1",
        "[::ffff:127.0.0.1]:1",
    ] {
        check_link_address(&PlainTcp, address).unwrap();
    }
    for address in [
        REMOTE,
        "0.0.0.0:1",
        "[::]:1",
        "[2001:db8::1]:1",
        "[::ffff:192.0.2.1]:1",
    ] {
        assert_refused(check_link_address(&PlainTcp, address), address);
        check_link_address(&TrustedNetwork, address).unwrap();
    }
}

#[test]
fn a_server_with_an_address_beyond_loopback_starts_only_after_a_choice() {
    for addresses in [[LOCAL, REMOTE], [REMOTE, LOCAL]] {
        let folder = tempfile::tempdir().unwrap();
        let refused = start_muted(PlainTcp, &addresses, found_with_two_voters(), folder.path());
        assert_refused(refused, REMOTE);

        // The refused start does not count as a run.
        start_muted(TrustedNetwork, &addresses, found_with_two_voters(), folder.path()).unwrap();
    }
}

#[test]
fn a_stored_address_beyond_loopback_needs_a_choice_until_the_options_replace_it() {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path();
    let server = start_muted(TrustedNetwork, &[LOCAL, REMOTE], found_with_two_voters(), folder).unwrap();
    wait_until("the address is stored", || {
        std::fs::read(folder.join("addresses")).ok()
    });
    drop(server);

    assert_refused(start_muted(PlainTcp, &[LOCAL], Begin::Continue, folder), REMOTE);
    start_muted(PlainTcp, &[LOCAL, "127.0.0.1:7102"], Begin::Continue, folder).unwrap();
}
