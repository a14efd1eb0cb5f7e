//! The short way to start servers can't found a cluster twice.

use std::fs;
use std::net::TcpListener;
use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_server::{Server, TcpCluster, TcpClusterError, Typed, TypedError};

use super::handle::Counter;
use super::handle_of;
use crate::common::ports::free_address;

fn free_addresses<const N: usize>() -> [String; N] {
    [(); N].map(|()| free_address().text().to_owned())
}

fn start(cluster: &TcpCluster, id: u64) -> Result<Server, TcpClusterError> {
    cluster.start(id, Typed::<Counter>::default())
}

fn count(server: &Server) -> u64 {
    handle_of::<Counter>(server).execute(()).wait().unwrap()
}

#[test]
fn only_a_new_directory_is_founded_and_only_a_founded_one_starts() {
    let home = tempfile::tempdir().unwrap();
    let cluster = TcpCluster::new(free_addresses::<3>(), home.path().join("data"));
    assert!(matches!(start(&cluster, 1), Err(TcpClusterError::NoData(_))));

    cluster.found().unwrap();
    assert!(matches!(cluster.found(), Err(TcpClusterError::Founded(_))));
    let _first = start(&cluster, 1).unwrap();
    assert!(matches!(start(&cluster, 1), Err(TcpClusterError::Listen(..))));
    for id in [0, 4] {
        assert!(matches!(
            start(&cluster, id),
            Err(TcpClusterError::NoSuchServer(_))
        ));
    }

    fs::remove_dir_all(home.path().join("data/s3")).unwrap();
    assert!(matches!(start(&cluster, 3), Err(TcpClusterError::NoData(_))));
    assert!(matches!(cluster.found(), Err(TcpClusterError::Founded(_))));
    assert!(!home.path().join("data/s3").exists());
}

#[test]
fn wrong_addresses_create_nothing() {
    let home = tempfile::tempdir().unwrap();
    for wrong in ["", "b", "b:", ":1", "b:0", "b:65536", "http://b:1", " b:1", "a:1"] {
        let error = TcpCluster::new(["a:1", wrong], home.path()).found().unwrap_err();
        assert!(error.to_string().contains(&format!("`{wrong}`")), "{error}");
    }
    assert!(TcpCluster::new([""; 0], home.path()).found().is_err());
    assert_eq!(fs::read_dir(home.path()).unwrap().count(), 0);
}

/// S3 and S1 have a write, and S2 lacks it. If S3 came back empty, it could elect S2, which would erase it.
#[test]
#[ignore = "slow; ./check runs it"]
fn a_second_founding_erases_nothing_and_a_new_server_replaces_the_lost_one() {
    let home = tempfile::tempdir().unwrap();
    let addresses = free_addresses::<3>();
    let cluster = TcpCluster::new(&addresses, home.path());
    cluster.found().unwrap();
    let servers = [1, 3].map(|id| start(&cluster, id).unwrap());
    assert_eq!(count(&servers[0]), 1);
    drop(servers);

    let again = TcpCluster::new(&addresses, home.path().join("again"));
    again.found().unwrap();
    let second = start(&cluster, 2).unwrap();
    let stranger = start(&again, 3).unwrap();
    let read = |server: &Server| {
        let counter = server.handle::<Counter>().unwrap();
        counter
            .with_timeout(Duration::from_secs(4))
            .read(|state| state.count)
            .wait()
    };
    assert!(read(&second).is_err());

    let first = start(&cluster, 1).unwrap();
    assert_eq!(count(&second), 2);
    let refused = read(&stranger);
    assert!(
        matches!(refused, Err(TypedError::OtherCluster { .. })),
        "{refused:?}"
    );
    drop(stranger);

    first.remove(NodeId::new(3)).wait().unwrap();
    assert_eq!(cluster.add(&second).unwrap(), 4);
    let longer = TcpCluster::new(addresses.iter().chain(&addresses[2..]), home.path());
    assert!(matches!(
        start(&longer, 3),
        Err(TcpClusterError::SharedAddress(_))
    ));
    let fourth = start(&longer, 4).unwrap();
    assert_eq!(count(&fourth), 3);

    // The new server votes, so the cluster survives the loss of an old one.
    let votes = |status: &raft_server::Status| {
        let members = &status.configuration;
        members.is_voter(fourth.id()) && !members.is_joint() && status.commit == status.last
    };
    assert!(fourth.watch().wait_for(votes, Duration::from_secs(60)).is_some());
    drop(first);
    assert_eq!(count(&second), 4);

    // The stranger is gone, so it is not the cause.
    drop(fourth);
    assert!(matches!(read(&second), Err(TypedError::Ask(_))));
}

#[test]
fn a_new_volume_counts_as_empty() {
    let home = tempfile::tempdir().unwrap();
    fs::create_dir_all(home.path().join("s1/lost+found")).unwrap();
    fs::write(home.path().join("s1/.gitkeep"), "").unwrap();

    let cluster = TcpCluster::new(free_addresses::<1>(), home.path());
    assert!(matches!(start(&cluster, 1), Err(TcpClusterError::NoData(_))));
    cluster.found().unwrap();
    start(&cluster, 1).unwrap();
}

#[test]
fn a_server_listens_beyond_loopback_only_after_a_choice() {
    let [address] = free_addresses();
    let wildcard = address.replace("127.0.0.1", "0.0.0.0");
    let home = tempfile::tempdir().unwrap();
    let listed = TcpCluster::new([&wildcard], home.path().join("listed"));
    let listening = TcpCluster::new([&address], home.path().join("listening")).listening_on(&wildcard);

    for cluster in [listening, listed] {
        cluster.found().unwrap();
        let error = start(&cluster, 1).unwrap_err().to_string();
        for word in [
            &wildcard,
            "TLS",
            "with_tls",
            "trusted network",
            "trusting_network",
        ] {
            assert!(error.contains(word), "{error}");
        }
        start(&cluster.trusting_network(), 1).unwrap();
    }
}

/// The server is the only member, so it has no reason to dial.
#[test]
fn a_server_announces_an_address_beyond_loopback_only_after_a_choice() {
    let home = tempfile::tempdir().unwrap();
    let cluster = TcpCluster::new(["192.0.2.1:7100"], home.path()).listening_on("127.0.0.1:0");
    cluster.found().unwrap();

    let refused = start(&cluster, 1);
    assert!(matches!(refused, Err(TcpClusterError::UnprotectedLink(address)) if address == "192.0.2.1:7100"));
    start(&cluster.trusting_network(), 1).unwrap();
}

#[cfg(feature = "tls")]
#[test]
fn servers_with_tls_listen_beyond_loopback_and_refuse_plain_links() {
    use std::io::{Read, Write};

    let read_tls = |certificate: &[u8], key: &[u8]| {
        raft_server::MutualTls::new(include_bytes!("../tls/authority.pem"), certificate, key).unwrap()
    };
    let member = read_tls(
        include_bytes!("../tls/server.pem"),
        include_bytes!("../tls/server.key"),
    );
    let stranger = read_tls(
        include_bytes!("../tls/stranger.pem"),
        include_bytes!("../tls/stranger.key"),
    );
    let home = tempfile::tempdir().unwrap();
    let addresses = free_addresses::<2>();
    let cluster = TcpCluster::new(&addresses, home.path());
    cluster.found().unwrap();

    let refused = start(&cluster.clone().with_tls(stranger), 1);
    assert!(matches!(refused, Err(TcpClusterError::Certificate(_))));

    let cluster = cluster.with_tls(member);
    let wildcard = addresses[0].replace("127.0.0.1", "0.0.0.0");
    let first = start(&cluster.clone().listening_on(wildcard), 1).unwrap();
    let _second = start(&cluster.trusting_network(), 2).unwrap();
    assert_eq!(count(&first), 1);

    for address in addresses {
        const TLS_ALERT: u8 = 21;

        let mut link = std::net::TcpStream::connect(address).unwrap();
        link.write_all(b"no handshake").unwrap();
        let mut answer = [0];
        link.read_exact(&mut answer).unwrap();
        assert_eq!(answer, [TLS_ALERT]);
    }
}

#[test]
fn a_wildcard_is_never_spread_as_an_address() {
    let home = tempfile::tempdir().unwrap();
    for wildcard in ["0.0.0.0:7100", "[::]:7100"] {
        let cluster = TcpCluster::new([wildcard, "192.0.2.1:7100"], home.path());
        assert!(matches!(cluster.found(), Err(TcpClusterError::Wildcard(_))));
        assert!(matches!(start(&cluster, 1), Err(TcpClusterError::Wildcard(_))));
    }

    // On one computer, it has a meaning.
    let [first, second, other] = free_addresses();
    let cluster =
        TcpCluster::new([first.replace("127.0.0.1", "0.0.0.0"), second], home.path()).trusting_network();
    cluster.found().unwrap();
    let servers = [1, 2].map(|id| start(&cluster, id).unwrap());
    assert_eq!(count(&servers[1]), 1);
    drop(servers);
    assert!(
        fs::read_to_string(home.path().join("s2/addresses"))
            .unwrap()
            .contains(&first)
    );

    let _server = start(&cluster.listening_on(&other), 2).unwrap();
    TcpListener::bind(other).unwrap_err();
}
