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

const NEW_VERSION: u16 = PROTOCOL_VERSION + 1;

/// The release after this one, and the one after that, which no longer supports this version.
const NEXT_RELEASE: Versions = Versions {
    oldest: PROTOCOL_VERSION,
    newest: NEW_VERSION,
};
const LATER_RELEASE: Versions = Versions {
    oldest: NEW_VERSION,
    newest: NEW_VERSION,
};

struct UpgradeTestServer {
    server: Server,
    mailbox: Mailbox,
}

impl UpgradeTestServer {
    fn start(
        place: usize,
        versions: Versions,
        begin: Begin,
        links: TcpLinks,
        addresses: &[SocketAddr],
        directory: &Path,
    ) -> Self {
        let id = |place: usize| NodeId::new(place as u64 + 1);
        let address = |place: usize| Address::new(&addresses[place].to_string()).unwrap();
        let mut options = ServerOptions::new(id(place), address(place));
        options.election_timeout = Duration::from_millis(300);
        options.heartbeat_interval = Duration::from_millis(30);
        options.gossip_interval = Duration::from_millis(50);
        options.versions = versions;
        let others = (0..addresses.len()).filter(|other| *other != place);
        options.peers = others.map(|other| (id(other), address(other))).collect();
        let directory = directory.join(place.to_string());
        let mut own_mailbox = None;
        let server = Server::start(&options, begin, &directory, KeyValue::default(), |mailbox| {
            own_mailbox = Some(mailbox.clone());
            links.open(mailbox)
        });
        Self {
            server: server.unwrap(),
            mailbox: own_mailbox.unwrap(),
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
#[ignore = "slow; ./check runs it"]
fn the_servers_of_a_cluster_can_be_upgraded_one_after_the_other() {
    let directory = tempfile::tempdir().unwrap();
    let links: Vec<_> = (0..3).map(|_| TcpLinks::bind("127.0.0.1:0").unwrap()).collect();
    let addresses: Vec<_> = links.iter().map(TcpLinks::local_address).collect();
    let start = |place, versions, begin, links| {
        UpgradeTestServer::start(place, versions, begin, links, &addresses, directory.path())
    };
    let founders = Begin::Found(Configuration::of_voters([1, 2, 3].map(NodeId::new)));
    let mut members: Vec<UpgradeTestServer> = links
        .into_iter()
        .enumerate()
        .map(|(place, links)| start(place, Versions::SUPPORTED, founders.clone(), links))
        .collect();
    for (release, versions) in [NEXT_RELEASE, LATER_RELEASE].into_iter().enumerate() {
        for place in 0..3 {
            let old = members.remove(place);
            old.server.shutdown().unwrap();
            let links = TcpLinks::bind(&addresses[place].to_string()).unwrap();
            members.insert(place, start(place, versions, Begin::Continue, links));
            let value = format!("{release}{place}");
            let new = &members[place].server;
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
            pairs.all(|(from, to)| from.mailbox.hello(to).version == NEW_VERSION)
        });
        wait_until("no link is reported as failed", || {
            let mut statuses = members.iter().map(|member| member.server.status().unwrap());
            statuses.all(|status| status.unreachable.is_empty())
        });
    }
}
