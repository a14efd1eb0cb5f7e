//! A rolling upgrade: for a while, the servers of a cluster run different releases.

use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use raft_consensus::types::{Address, Configuration, NodeId};

use crate::machine::KeyValue;
use crate::wire::{PROTOCOL_VERSION, Versions};
use crate::{Begin, Mailbox, Server, ServerOptions, TcpLinks};

/// Longer than anything takes that does not hang.
const TIMEOUT: Duration = Duration::from_secs(60);

const NEW: u16 = PROTOCOL_VERSION + 1;

/// The release after this one, and the one after that, which no longer supports this version.
const NEXT_RELEASE: Versions = Versions {
    oldest: PROTOCOL_VERSION,
    newest: NEW,
};
const LATER_RELEASE: Versions = Versions {
    oldest: NEW,
    newest: NEW,
};

struct UpgradeTestServer {
    server: Server,
    mailbox: Mailbox,
}

impl UpgradeTestServer {
    fn start(
        at: usize,
        versions: Versions,
        begin: Begin,
        links: TcpLinks,
        addresses: &[SocketAddr],
        directory: &Path,
    ) -> Self {
        let id = |at: usize| NodeId::new(at as u64 + 1);
        let address = |at: usize| Address::new(&addresses[at].to_string()).unwrap();
        let mut options = ServerOptions::new(id(at), address(at));
        options.election_timeout = Duration::from_millis(300);
        options.heartbeat_interval = Duration::from_millis(30);
        options.gossip_interval = Duration::from_millis(50);
        options.versions = versions;
        let others = (0..addresses.len()).filter(|other| *other != at);
        options.peers = others.map(|other| (id(other), address(other))).collect();
        let directory = directory.join(at.to_string());
        let mut own = None;
        let server = Server::start(&options, begin, &directory, KeyValue::default(), |mailbox| {
            own = Some(mailbox.clone());
            links.open(mailbox)
        });
        Self {
            server: server.unwrap(),
            mailbox: own.unwrap(),
        }
    }
}

#[track_caller]
fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !condition() {
        assert!(begun.elapsed() < TIMEOUT, "still waiting until {what}");
        std::thread::sleep(Duration::from_millis(5));
    }
}

#[test]
fn the_servers_of_a_cluster_can_be_upgraded_one_after_the_other() {
    let directory = tempfile::tempdir().unwrap();
    let links: Vec<_> = (0..3).map(|_| TcpLinks::bind("127.0.0.1:0").unwrap()).collect();
    let addresses: Vec<_> = links.iter().map(TcpLinks::local_address).collect();
    let start = |at, versions, begin, links| {
        UpgradeTestServer::start(at, versions, begin, links, &addresses, directory.path())
    };
    let founders = Begin::Found(Configuration::of_voters([1, 2, 3].map(NodeId::new)));
    let mut members: Vec<UpgradeTestServer> = links
        .into_iter()
        .enumerate()
        .map(|(at, links)| start(at, Versions::SUPPORTED, founders.clone(), links))
        .collect();
    for (release, versions) in [NEXT_RELEASE, LATER_RELEASE].into_iter().enumerate() {
        for at in 0..3 {
            let old = members.remove(at);
            old.server.shutdown().unwrap();
            let links = TcpLinks::bind(&addresses[at].to_string()).unwrap();
            members.insert(at, start(at, versions, Begin::Continue, links));
            let value = format!("{release}{at}");
            let new = &members[at].server;
            wait_until("the upgraded server can write", || {
                new.propose_command(format!("x={value}")).wait().is_ok()
            });
            for member in &members {
                wait_until("every server can read", || {
                    let read = member.server.read("x").wait();
                    read.is_ok_and(|read| read.answer == value)
                });
            }
        }
        wait_until("all links use the new version", || {
            let ids = members.iter().map(|member| member.mailbox.node);
            let pairs = ids.flat_map(|to| members.iter().map(move |from| (from, to)));
            let mut pairs = pairs.filter(|(from, to)| from.mailbox.node != *to);
            pairs.all(|(from, to)| from.mailbox.hello(to).version == NEW)
        });
        wait_until("no link is reported as failed", || {
            let mut statuses = members.iter().map(|member| member.server.status().unwrap());
            statuses.all(|status| status.unreachable.is_empty())
        });
    }
}
