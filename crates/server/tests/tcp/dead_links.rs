//! Links whose sender has given them up during an outage, so that their end never arrived.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};

use raft_consensus::types::{Address, ClusterId, Configuration, Incarnation};
use raft_server::machine::KeyValue;
use raft_server::wire::{Hello, PROTOCOL_VERSION, Versions};
use raft_server::{Begin, PlainTcp, Server, StreamLayer, TcpLinks};

use super::{PATIENCE, id, options};

fn start_in_memory<L: StreamLayer>(number: u64, addresses: &[SocketAddr], links: TcpLinks<L>) -> Server {
    let founders = Configuration::of_voters((1..=addresses.len() as u64).map(id));
    let options = options(number, addresses);
    Server::start_in_memory(&options, Begin::Found(founders), KeyValue::default(), |mailbox| {
        links.open(mailbox)
    })
    .unwrap()
}

/// Starts S1 as the only member, and returns it with its address.
fn start_single<L: StreamLayer>(layer: L) -> (Server, SocketAddr) {
    let links = TcpLinks::with_layer("127.0.0.1:0", layer).unwrap();
    let address = links.local_address();
    (start_in_memory(1, &[address], links), address)
}

/// Opens a link to S1, and sends only its hello.
fn open_link(from: u64, cluster: u64, address: SocketAddr) -> TcpStream {
    send_hello(TcpStream::connect(address).unwrap(), from, cluster)
}

fn send_hello(mut link: TcpStream, from: u64, cluster: u64) -> TcpStream {
    let hello = Hello {
        version: PROTOCOL_VERSION,
        supported: Versions::SUPPORTED,
        cluster: ClusterId::new(cluster),
        from: id(from),
        incarnation: Incarnation::new(1),
        to: id(1),
    };
    link.set_read_timeout(Some(PATIENCE)).unwrap();
    link.write_all(&hello.encode()).unwrap();
    link
}

fn is_open(mut link: &TcpStream) -> bool {
    link.set_nonblocking(true).unwrap();
    let read = link.read(&mut [0]);
    read.is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
}

#[test]
fn a_new_link_replaces_only_the_older_link_of_the_same_server() {
    const FOREIGN_CLUSTER: u64 = 1 << 52;

    let (_server, address) = start_single(PlainTcp);
    let of_other_server = open_link(3, 0, address);
    let of_other_cluster = open_link(2, FOREIGN_CLUSTER, address);
    let mut older = open_link(2, 0, address);
    let newer = open_link(2, 0, address);

    assert_eq!(older.read(&mut [0]).unwrap(), 0);
    assert!([newer, of_other_server, of_other_cluster].iter().all(is_open));
}

/// Its handshake ends when the first byte arrives.
pub(super) struct FirstByteHandshake;

impl StreamLayer for FirstByteHandshake {
    type Stream = TcpStream;

    fn connect(&self, socket: TcpStream, _: &Address) -> io::Result<TcpStream> {
        Ok(socket)
    }

    fn accept(&self, socket: TcpStream) -> io::Result<TcpStream> {
        socket.peek(&mut [0])?;
        Ok(socket)
    }

    fn socket(stream: &TcpStream) -> &TcpStream {
        stream
    }
}

#[test]
fn a_slow_handshake_does_not_make_a_link_the_newer_one() {
    let (_server, address) = start_single(FirstByteHandshake);
    let older = TcpStream::connect(address).unwrap();
    let newer = open_link(2, 0, address);

    std::thread::sleep(std::time::Duration::from_millis(50));
    let mut older = send_hello(older, 2, 0);

    assert_eq!(older.read(&mut [0]).unwrap(), 0);
    assert!(is_open(&newer));
}

/// Reports for each accepted connection whether the system probes it.
struct KeepaliveReporter(crossbeam_channel::Sender<bool>);

impl StreamLayer for KeepaliveReporter {
    type Stream = TcpStream;

    fn connect(&self, socket: TcpStream, _: &Address) -> io::Result<TcpStream> {
        Ok(socket)
    }

    fn accept(&self, socket: TcpStream) -> io::Result<TcpStream> {
        let _ = self.0.send(socket2::SockRef::from(&socket).keepalive()?);
        Ok(socket)
    }

    fn socket(stream: &TcpStream) -> &TcpStream {
        stream
    }
}

/// A computer that is switched off never opens a newer link.
#[test]
fn the_system_probes_accepted_links() {
    let (sender, reports) = crossbeam_channel::unbounded();
    let (_server, address) = start_single(KeepaliveReporter(sender));

    let _link = open_link(2, 0, address);
    assert_eq!(reports.recv_timeout(PATIENCE), Ok(true));
}

/// These tests lower the limit on open files, which also limits the links.
#[cfg(unix)]
mod with_few_files {
    use std::fs::File;
    use std::net::{Shutdown, TcpListener};

    use rustix::process::{Resource, Rlimit, setrlimit};

    use super::*;
    use crate::common::alone::run_alone;
    use crate::tcp::{listen, write};

    const FILE_LIMIT: u64 = 256;
    const LINK_LIMIT: u64 = FILE_LIMIT / 8;

    fn run_with_few_files(test: impl FnOnce()) {
        run_alone(|| {
            let limit = Rlimit {
                current: Some(FILE_LIMIT),
                maximum: Some(FILE_LIMIT),
            };
            setrlimit(Resource::Nofile, limit).unwrap();
            test();
        });
    }

    /// Forwards the connections to `target`, and passes on both ends of each.
    fn run_proxy(
        listener: &TcpListener,
        target: SocketAddr,
        ends: &crossbeam_channel::Sender<[TcpStream; 2]>,
    ) {
        for sender_end in listener.incoming().flatten() {
            let receiver_end = TcpStream::connect(target).unwrap();
            let copies = [&sender_end, &receiver_end].map(|end| end.try_clone().unwrap());
            ends.send(copies).unwrap();
            drop(io::copy(&mut &sender_end, &mut &receiver_end));
        }
    }

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn writes_succeed_after_more_outages_than_the_limit_on_links() {
        run_with_few_files(|| {
            let (links, mut addresses) = listen(2);
            let proxy = TcpListener::bind("127.0.0.1:0").unwrap();
            let target = std::mem::replace(&mut addresses[1], proxy.local_addr().unwrap());
            let (sender, connections) = crossbeam_channel::unbounded();
            let forward = move || run_proxy(&proxy, target, &sender);
            std::thread::Builder::new().spawn(forward).unwrap();

            let start = |(links, number)| start_in_memory(number, &addresses, links);
            let servers: Vec<Server> = links.into_iter().zip(1..).map(start).collect();

            // In each outage, the sender's end fails, and the receiver's end notices nothing.
            let mut dead_links = Vec::new();
            for outage in 0..2 * LINK_LIMIT {
                write(&servers, &format!("x={outage}"));
                for [sender_end, receiver_end] in connections.try_iter() {
                    drop(sender_end.shutdown(Shutdown::Both));
                    dead_links.push(receiver_end);
                }
            }
            assert!(dead_links.len() as u64 > LINK_LIMIT);
        });
    }

    #[test]
    fn links_that_have_ended_do_not_count_towards_the_limit() {
        run_with_few_files(|| {
            let (server, address) = start_single(PlainTcp);

            for _ in 0..2 * LINK_LIMIT {
                let mut link = open_link(2, 0, address);
                link.shutdown(Shutdown::Write).unwrap();

                // A refusal would have a reason.
                assert_eq!(link.read(&mut [0]).unwrap(), 0);
            }
            assert_eq!(server.status().unwrap().link_errors, 0);
        });
    }

    #[test]
    fn both_servers_report_a_link_beyond_the_limit() {
        run_with_few_files(|| {
            let (server, address) = start_single(PlainTcp);
            let senders = 2..2 + LINK_LIMIT;
            let _accepted: Vec<_> = senders.map(|from| open_link(from, 0, address)).collect();

            let mut reason = [0; 200];
            let length = open_link(100, 0, address).read(&mut reason).unwrap();
            let reason = String::from_utf8_lossy(&reason[..length]);
            assert!(reason.contains(&format!("{LINK_LIMIT} links")), "{reason}");

            let reported = server.watch().wait_for(|status| status.link_errors > 0, PATIENCE);
            assert_eq!(reported.unwrap().link_errors, 1);
        });
    }

    #[test]
    fn a_server_that_stops_without_a_free_file_releases_its_port() {
        run_with_few_files(|| {
            let (server, address) = start_single(PlainTcp);
            write(std::slice::from_ref(&server), "x=1");

            let all_files: Vec<File> = std::iter::from_fn(|| File::open("/dev/null").ok()).collect();
            server.shutdown().unwrap();
            drop(all_files);

            TcpLinks::bind(&address.to_string()).unwrap();
        });
    }
}
