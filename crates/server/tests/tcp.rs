//! Servers that are connected by TCP, as in separate processes.

mod beyond_loopback;
mod dead_links;

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use raft_consensus::RoleName;
use raft_consensus::types::{Address, ClusterId, Configuration, NodeId};
use raft_server::machine::KeyValue;
use raft_server::{Begin, Server, ServerOptions, Status, TcpLinks};

use crate::common::ports::free_address;

/// Timeout for operations that should succeed.
const PATIENCE: Duration = Duration::from_secs(60);

fn id(number: u64) -> NodeId {
    NodeId::new(number)
}

/// Returns options with short timeouts for a server that listens on this address.
fn options(number: u64, addresses: &[SocketAddr]) -> ServerOptions {
    let address = |at: usize| Address::new(&addresses[at].to_string()).unwrap();
    let own = usize::try_from(number - 1).unwrap();
    let mut options = ServerOptions::new(id(number), address(own));
    options.election_timeout = Duration::from_millis(300);
    options.heartbeat_interval = Duration::from_millis(30);
    let others = (0..addresses.len()).filter(|&other| other != own);
    options.peers = others
        .map(|other| (id(u64::try_from(other + 1).unwrap()), address(other)))
        .collect();
    options
}

fn start(options: &ServerOptions, begin: Begin, directory: &Path, links: TcpLinks) -> Server {
    let directory = directory.join(options.id.to_string());
    Server::start(options, begin, &directory, KeyValue::default(), |mailbox| {
        links.open(mailbox)
    })
    .unwrap()
}

#[track_caller]
fn wait_until<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(seen) = look() {
            return seen;
        }
        assert!(begun.elapsed() < PATIENCE, "still waiting until {what}");
        std::thread::sleep(Duration::from_millis(5));
    }
}

fn write(servers: &[Server], command: &str) {
    wait_until(&format!("{command} is committed"), || {
        let mut servers = servers.iter();
        let leads = |server: &&Server| server.status().unwrap().role == RoleName::Leader;
        let leader = servers.find(leads)?;
        leader.propose_command(command.to_owned()).wait().ok()
    });
}

/// While another test starts a process, that process briefly keeps all sockets open. So this retries.
fn bind(address: &str) -> TcpLinks {
    wait_until("the port is free", || TcpLinks::bind(address).ok())
}

fn listen(count: usize) -> (Vec<TcpLinks>, Vec<SocketAddr>) {
    let links: Vec<_> = (0..count).map(|_| bind(free_address().text())).collect();
    let addresses = links.iter().map(TcpLinks::local_address).collect();
    (links, addresses)
}

#[test]
fn a_server_that_was_down_once_gets_what_it_missed() {
    restart_servers_in_turn(1, 100 << 10);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_server_that_was_down_gets_what_it_missed() {
    restart_servers_in_turn(3, 3 << 20);
}

/// In each round, another server is down and misses a command of more than `missed_bytes`.
fn restart_servers_in_turn(rounds: u64, missed_bytes: usize) {
    let directory = tempfile::tempdir().unwrap();
    let (links, addresses) = listen(3);
    let begin = Begin::Found(Configuration::of_voters([1, 2, 3].map(id)));
    let started = links.into_iter().zip(1..).map(|(links, number)| {
        let options = options(number, &addresses);
        start(&options, begin.clone(), directory.path(), links)
    });
    let mut servers: Vec<Server> = started.collect();
    write(&servers, "x=1");
    for round in 0..rounds {
        let gone = servers.remove(0);
        let number = gone.id().number();
        gone.shutdown().unwrap();
        let long = "l".repeat(missed_bytes);
        write(&servers, &format!("long={long}{round}"));
        write(&servers, &format!("x={round}"));
        let unreachable = |status: &Status| status.unreachable.contains_key(&id(number));
        wait_until("the others notice that it is down", || {
            servers
                .iter()
                .any(|server| unreachable(&server.status().unwrap()))
                .then_some(())
        });

        let own = addresses[usize::try_from(number - 1).unwrap()];
        let links = bind(&own.to_string());
        let back = start(
            &options(number, &addresses),
            Begin::Continue,
            directory.path(),
            links,
        );
        let read = wait_until("it can read", || back.read("x").wait().ok());
        assert_eq!(read.answer, round.to_string());
        servers.push(back);
        wait_until("the leader can reach everybody", || {
            let statuses = servers.iter().map(|server| server.status().unwrap());
            let mut leaders = statuses.filter(|status| status.role == RoleName::Leader);
            leaders.any(|leader| leader.unreachable.is_empty()).then_some(())
        });
    }
}

/// Passes on one connection after the other, and cuts the first ones in the middle of a frame.
fn cutting(listener: &TcpListener, to: SocketAddr, cuts: &crossbeam_channel::Receiver<u64>) {
    for from in listener.incoming() {
        let Ok(mut to) = TcpStream::connect(to) else {
            return;
        };
        let length = cuts.try_recv().unwrap_or(u64::MAX);
        drop(std::io::copy(&mut from.unwrap().take(length), &mut to));
    }
}

/// More bytes pass, and more are lost, than the buffer of a link holds. So a count that leaks would block it.
#[test]
#[ignore = "slow; ./check runs it"]
fn a_link_survives_many_failures_under_load() {
    let (links, mut addresses) = listen(2);
    let proxy = TcpListener::bind("127.0.0.1:0").unwrap();
    let behind = std::mem::replace(&mut addresses[1], proxy.local_addr().unwrap());
    let (plan, cuts) = crossbeam_channel::unbounded();
    let mut random = fastrand::Rng::with_seed(1);
    (0..50).for_each(|_| plan.send(random.u64(..4 << 20)).unwrap());
    std::thread::Builder::new()
        .spawn(move || cutting(&proxy, behind, &cuts))
        .unwrap();

    // The leader needs no other server, so its load never pauses.
    let mut members = Configuration::of_voters([1, 2].map(id));
    members.learners = members.voters.split_off(&id(2));
    let started = links.into_iter().zip(1..).map(|(links, number)| {
        let (options, begin) = (options(number, &addresses), Begin::Found(members.clone()));
        Server::start_in_memory(&options, begin, KeyValue::default(), |mailbox| {
            links.open(mailbox)
        })
        .unwrap()
    });
    let servers: Vec<Server> = started.collect();

    let long = bytes::Bytes::from(format!("long={}", "l".repeat(200 << 10)));
    wait_until("all cuts are made", || {
        drop(servers[0].propose_command(long.clone()).wait());
        plan.is_empty().then_some(())
    });

    let longer = "l".repeat(5 << 20);
    write(&servers, &format!("x={longer}"));
    let read = wait_until("the learner has caught up", || servers[1].read("x").wait().ok());
    assert!(read.answer == longer);
    assert!(servers[1].status().unwrap().link_errors > 10);
}

/// Both servers report why the connection fails.
#[test]
fn a_server_of_another_cluster_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let (links, addresses) = listen(2);
    let begin = Begin::Found(Configuration::of_voters([1, 2].map(id)));
    let started = links.into_iter().zip(1..).map(|(links, number)| {
        let mut options = options(number, &addresses);
        options.cluster = ClusterId::new(number);
        start(&options, begin.clone(), directory.path(), links)
    });
    let servers: Vec<Server> = started.collect();
    let (sender, receiver) = (&servers[0], &servers[1]);
    let reason = wait_until("the sender knows why", || {
        let reason = sender.status().unwrap().unreachable.remove(&id(2))?;
        reason.contains("refused the link").then_some(reason)
    });
    let error = wait_until("the receiver knows why", || {
        receiver.status().unwrap().last_link_error
    });
    assert!(reason.contains(&error.error.to_string()), "{reason}: {error:?}");
    assert_eq!(error.host, Some(addresses[0].ip()));
}

/// A dead machine that was replaced must not be reported as unreachable for ever. If a removed
/// server runs on, it learns the reason.
#[test]
fn a_removed_server_loses_its_connections() {
    let directory = tempfile::tempdir().unwrap();
    let (links, addresses) = listen(4);
    let begin = Begin::Found(Configuration::of_voters([1, 2, 3, 4].map(id)));
    let start = |number: u64, begin: Begin, links| {
        let mut options = options(number, &addresses);
        options.gossip_interval = Duration::from_millis(50);
        start(&options, begin, directory.path(), links)
    };
    let started = links.into_iter().zip(1..);
    let mut servers: Vec<Server> = started
        .map(|(links, number)| start(number, begin.clone(), links))
        .collect();
    write(&servers, "x=1");
    let removed = id(4);
    servers.pop().unwrap().shutdown().unwrap();
    let is_unreachable = |server: &Server| server.status().unwrap().unreachable.contains_key(&removed);
    wait_until("a server notices that it is down", || {
        servers.iter().any(is_unreachable).then_some(())
    });
    wait_until("it is removed", || servers[0].remove(removed).wait().ok());
    wait_until("no server tries to reach it", || {
        (!servers.iter().any(is_unreachable)).then_some(())
    });

    let links = bind(&addresses[3].to_string());
    let back = start(4, Begin::Continue, links);
    wait_until("it learns that it was removed", || {
        let reasons = back.status().unwrap().unreachable.into_values();
        let mut reasons = reasons.filter(|reason| reason.contains("S4 was removed from the cluster"));
        reasons.next()
    });
    assert!(!servers.iter().any(is_unreachable));
}

/// Port scanners, browsers and closed connections cause no harm.
#[test]
#[ignore = "slow; ./check runs it"]
fn strangers_are_refused() {
    let directory = tempfile::tempdir().unwrap();
    let (mut links, addresses) = listen(1);
    let begin = Begin::Found(Configuration::of_voters([id(1)]));
    let server = start(&options(1, &addresses), begin, directory.path(), links.remove(0));
    drop(TcpStream::connect(addresses[0]).unwrap());
    for stranger in [&b"GET / HTTP/1.1\r\n\r\n"[..], &[0; 10_000], &[0xff; 10]] {
        let mut stream = TcpStream::connect(addresses[0]).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        stream.write_all(stranger).unwrap();
        let mut answer = Vec::new();
        // The server can close the connection before it has read everything.
        drop(stream.read_to_end(&mut answer));
    }
    write(std::slice::from_ref(&server), "x=1");
    assert!(server.status().unwrap().link_errors >= 3);
    server.shutdown().unwrap();
    drop(bind(&addresses[0].to_string()));
}

#[test]
fn closed_connections_do_not_count_for_the_limit_of_links() {
    let directory = tempfile::tempdir().unwrap();
    let (mut links, addresses) = listen(1);
    let begin = Begin::Found(Configuration::of_voters([id(1)]));
    let server = start(&options(1, &addresses), begin, directory.path(), links.remove(0));
    for count in 1..=1100 {
        TcpStream::connect(addresses[0])
            .unwrap()
            .write_all(b"no hello")
            .unwrap();
        let is_read = server
            .watch()
            .wait_for(|status| status.link_errors >= count, PATIENCE);
        assert!(is_read.is_some(), "connection {count}");
    }
}

#[test]
fn an_address_that_is_in_use_is_refused_before_the_server_starts() {
    let first = TcpLinks::bind("127.0.0.1:0").unwrap();
    let error = TcpLinks::bind(&first.local_address().to_string()).unwrap_err();
    assert_eq!(error.kind(), std::io::ErrorKind::AddrInUse);
}

/// Mutual TLS: a server whose certificate comes from another authority is refused, and both servers
/// say why.
#[cfg(feature = "tls")]
#[test]
fn a_server_can_check_its_own_certificate() {
    let authority = include_bytes!("tls/authority.pem");
    let (certificate, key) = (include_bytes!("tls/server.pem"), include_bytes!("tls/server.key"));
    let member = raft_server::MutualTls::new(authority, certificate, key).unwrap();
    let check = |address| member.check(&Address::new(address).unwrap());
    check("127.0.0.1:7101").unwrap();
    let error = check("10.0.0.9:7101").unwrap_err().to_string();
    assert!(error.contains("not valid for name"), "{error}");

    let (certificate, key) = (
        include_bytes!("tls/stranger.pem"),
        include_bytes!("tls/stranger.key"),
    );
    let stranger = raft_server::MutualTls::new(authority, certificate, key).unwrap();
    let own = Address::new("127.0.0.1:7101").unwrap();
    assert!(stranger.check(&own).is_err());
}

#[cfg(feature = "tls")]
#[test]
fn only_servers_with_a_certificate_of_the_cluster_are_accepted() {
    use raft_server::MutualTls;

    let layer = |certificate: &[u8], key: &[u8]| {
        MutualTls::new(include_bytes!("tls/authority.pem"), certificate, key).unwrap()
    };
    let member = || layer(include_bytes!("tls/server.pem"), include_bytes!("tls/server.key"));
    let stranger = layer(
        include_bytes!("tls/stranger.pem"),
        include_bytes!("tls/stranger.key"),
    );
    let layers = [member(), member(), stranger];
    let links = layers.map(|layer| TcpLinks::with_layer("127.0.0.1:0", layer).unwrap());
    let addresses = links.each_ref().map(TcpLinks::local_address);
    let directory = tempfile::tempdir().unwrap();
    let begin = Begin::Found(Configuration::of_voters([1, 2, 3].map(id)));
    let started = links.into_iter().zip(1..).map(|(links, number)| {
        let options = options(number, &addresses);
        let directory = directory.path().join(options.id.to_string());
        let machine = KeyValue::default();
        Server::start(&options, begin.clone(), &directory, machine, |mailbox| {
            links.open(mailbox)
        })
        .unwrap()
    });
    let servers: Vec<Server> = started.collect();
    write(&servers[..2], "x=1");
    let read = wait_until("it can read", || servers[0].read("x").wait().ok());
    assert_eq!(read.answer, "1");
    for (server, other) in [(&servers[0], id(3)), (&servers[2], id(1))] {
        wait_until("a server knows why the link fails", || {
            let reason = server.status().unwrap().unreachable.remove(&other)?;
            (reason.contains("certificate") || reason.contains("UnknownCA")).then_some(())
        });
    }
    let error = wait_until("a connection is refused", || {
        servers[0].status().unwrap().last_link_error
    });
    assert!(error.error.to_string().contains("can't be secured"), "{error:?}");
}
