//! A voter loses its folder, and repeats its first start.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::{Duration, Instant};

use raft_consensus::Compaction;
use raft_consensus::types::{
    Address, ClusterId, Configuration, Gossip, JoinToken, LogIndex, Message, NodeId,
};
use raft_server::machine::{KeyValue, StateMachine};
use raft_server::{
    Begin, LocalNetwork, Recovery, ReplicationStatus, Sent, Server, ServerError, ServerOptions, Status,
    Transport,
};

use super::PATIENCE;
use super::identity::{founders, patiently};

const TIMEOUT: Duration = Duration::from_millis(200);

/// With 0, the first leader draws the number.
const CLUSTERS: [u64; 2] = [0, 7];

pub(super) struct Three {
    cluster: u64,
    links: Links,
    home: tempfile::TempDir,
}

#[derive(Clone, Default)]
struct Links {
    network: LocalNetwork,
    /// An emptied server then runs on, like one of an earlier release.
    loses_replies: bool,
    /// The number of a server that is cut off from the others, or 0.
    isolated: Arc<AtomicU64>,
}

impl Transport for Links {
    fn send(&mut self, cluster: ClusterId, sent: Sent) {
        let envelope = sent.message.get();
        let is_reply = matches!(envelope.message, Message::Gossip(Gossip::Reply(_)));
        let is_cut = [envelope.from, envelope.to].contains(&NodeId::new(self.isolated.load(SeqCst)));
        let is_lost = is_cut || (self.loses_replies && is_reply);
        if !is_lost {
            self.network.send(cluster, sent);
        }
    }
}

impl Three {
    pub(super) fn new(cluster: u64) -> Self {
        Self {
            cluster,
            links: Links::default(),
            home: tempfile::tempdir().unwrap(),
        }
    }

    pub(super) fn options(&self, id: NodeId) -> ServerOptions {
        let address = |id: NodeId| Address::new(&id.to_string()).unwrap();
        let mut options = ServerOptions::new(id, address(id));
        options.peers = (1..=3)
            .map(NodeId::new)
            .map(|peer| (peer, address(peer)))
            .collect();
        options.cluster = ClusterId::new(self.cluster);
        options.election_timeout = TIMEOUT;
        options.heartbeat_interval = TIMEOUT / 10;
        // Nothing may depend on the chance of gossip.
        options.gossip_interval = 100 * PATIENCE;
        options.limits.compaction = Compaction::of(None, None, 0);
        options.require_distinct_addresses();
        options
    }

    pub(super) fn folder(&self, id: NodeId) -> std::path::PathBuf {
        self.home.path().join(id.to_string())
    }

    pub(super) fn start(&self, id: NodeId, begin: Begin) -> Server {
        self.start_with(&self.options(id), begin)
    }

    fn start_with(&self, options: &ServerOptions, begin: Begin) -> Server {
        self.try_start(options, begin).unwrap()
    }

    /// Returns the reason why the server does not start.
    pub(super) fn refusal(&self, id: NodeId, begin: Begin) -> String {
        self.try_start(&self.options(id), begin).unwrap_err().to_string()
    }

    fn try_start(&self, options: &ServerOptions, begin: Begin) -> Result<Server, ServerError> {
        self.try_start_machine(options, begin, KeyValue::default())
    }

    pub(super) fn try_start_machine(
        &self,
        options: &ServerOptions,
        begin: Begin,
        machine: impl StateMachine,
    ) -> Result<Server, ServerError> {
        let connect = |mailbox| {
            self.links.network.connect(options.address.clone(), mailbox);
            self.links.clone()
        };
        Server::start(options, begin, &self.folder(options.id), machine, connect)
    }

    /// Cuts a server off from the others. `None` heals the network.
    pub(super) fn isolate(&self, id: Option<NodeId>) {
        self.links.isolated.store(id.map_or(0, NodeId::number), SeqCst);
    }

    fn found_again(&self, id: NodeId) -> Server {
        std::fs::remove_dir_all(self.folder(id)).unwrap();
        self.start(id, founders(3))
    }

    /// Returns three servers with x=old, the leader first.
    pub(super) fn found(&self) -> [Server; 3] {
        let mut servers = [1, 2, 3].map(|id| self.start(NodeId::new(id), founders(3)));
        for server in servers.iter().chain(&servers) {
            write(server, "x=old");
        }
        servers.sort_by_cached_key(|server| server.status().unwrap().leader != Some(server.id()));
        servers
    }

    /// Leaves x=new on the last two servers only, and stops all.
    fn write_without_first(&self, rotation: usize) -> [NodeId; 3] {
        let mut servers = self.found();
        servers.rotate_left(rotation);
        let ids = servers.each_ref().map(|server| server.id());
        let [behind, second, _third] = servers;
        drop(behind);
        write(&second, "x=new");
        ids
    }
}

pub(super) fn write(server: &Server, command: &'static str) {
    patiently(|| server.propose_command(command).wait());
}

pub(super) fn read(server: &Server) -> bytes::Bytes {
    patiently(|| server.read("x").wait()).answer
}

#[track_caller]
fn assert_stops(server: Server) {
    let advice = format!("Remove {} from the cluster", server.id());
    server.watch().wait_for(|_| false, PATIENCE);
    let reason = server.shutdown().unwrap_err().to_string();
    assert!(reason.contains(&advice), "{reason}");
}

#[test]
fn it_stops_if_its_witness_has_followed() {
    assert_emptied_voter_stops(0, 1);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn it_stops_whether_its_witness_has_led_or_followed() {
    for (cluster, rotation) in CLUSTERS
        .into_iter()
        .flat_map(|cluster| [(cluster, 0), (cluster, 1)])
    {
        assert_emptied_voter_stops(cluster, rotation);
    }
}

fn assert_emptied_voter_stops(cluster: u64, rotation: usize) {
    let three = Three::new(cluster);
    let [behind, emptied, complete] = three.write_without_first(rotation);

    let behind = three.start(behind, Begin::Continue);
    assert_stops(three.found_again(emptied));
    let refusal = three.refusal(emptied, Begin::Continue);
    assert!(
        refusal.contains(&format!("Remove {emptied} from the cluster")),
        "{refusal}"
    );

    let complete = three.start(complete, Begin::Continue);
    assert_eq!([read(&behind), read(&complete)], ["new", "new"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn its_vote_does_not_count_even_if_it_runs_on() {
    for cluster in CLUSTERS {
        let mut three = Three::new(cluster);
        let [behind, emptied, _] = three.write_without_first(0);

        three.links.loses_replies = true;
        let behind = three.start(behind, Begin::Continue);
        let emptied = three.found_again(emptied);
        assert_eq!(
            behind
                .watch()
                .wait_for(|status| status.leader.is_some(), 7 * TIMEOUT),
            None
        );
        assert!(emptied.is_running());
    }
}

#[test]
fn a_running_leader_does_not_fill_it_with_a_snapshot_and_reports_it() {
    for cluster in CLUSTERS {
        let three = Three::new(cluster);
        let [leader, follower, other] = three.found();
        let emptied = follower.id();
        drop(follower);
        write(&leader, "x=new");
        leader.take_snapshot();
        leader
            .watch()
            .wait_for(|status| status.snapshot.number() > 0, PATIENCE)
            .unwrap();

        assert_stops(three.found_again(emptied));
        let reports = |server: &&Server| {
            let Status { peers, .. } = server.status().unwrap();
            peers
                .iter()
                .any(|peer| peer.id == emptied && peer.lost_data.is_some())
        };
        leader
            .watch()
            .wait_for(|_| [&leader, &other].iter().any(reports), PATIENCE)
            .unwrap();
    }
}

#[test]
fn a_late_founder_of_a_cluster_with_a_drawn_number_votes() {
    assert_late_founder_votes(0);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_late_founder_votes() {
    for cluster in CLUSTERS {
        assert_late_founder_votes(cluster);
    }
}

fn assert_late_founder_votes(cluster: u64) {
    let three = Three::new(cluster);
    let [first, second, late] = [1, 2, 3].map(NodeId::new);
    let early = [first, second].map(|id| three.start(id, founders(3)));
    write(&early[0], "x=1");
    drop(early);

    let _first = three.start(first, Begin::Continue);
    assert_eq!(read(&three.start(late, founders(3))), "1");
}

#[test]
fn emptied_founders_do_not_start_after_their_witness_has_stopped() {
    for cluster in CLUSTERS {
        let three = Three::new(cluster);
        let [witness, second, third] = three.found().map(|server| server.id());

        let running = three.start(witness, Begin::Continue);
        for emptied in [second, third] {
            assert_stops(three.found_again(emptied));
        }
        drop(running);

        for emptied in [second, third] {
            for begin in [Begin::Continue, founders(3), Begin::Join] {
                let refusal = three.refusal(emptied, begin);
                assert!(
                    refusal.contains(&format!("{witness} has seen {emptied}")),
                    "{refusal}"
                );
            }
        }
    }
}

/// Returns a server with x=new, and a running leader that lacks this committed write.
fn contradict_a_commit(three: &Three) -> [Server; 2] {
    let [complete, behind, other] = three.found();
    let id = behind.id();
    drop(behind);
    for _ in 0..30 {
        write(&complete, "x=new");
    }
    drop(other);
    assert_eq!(complete.health().contradicting_leader, None);

    // The operator recovers the wrong server. Each time raises its term.
    let mut members = Configuration::of_voters([id]);
    members.learners.insert(complete.id());
    for _ in 0..10 {
        let recovery = Recovery::open(&three.options(id), &three.folder(id)).unwrap();
        recovery.continue_with(members.clone()).unwrap();
    }
    let behind = three.start(id, Begin::Continue);
    let is_reported = |_: &Status| complete.health().contradicting_leader == Some(id);
    assert!(complete.watch().wait_for(is_reported, PATIENCE).is_some());
    [complete, behind]
}

#[test]
fn a_contradicted_server_starts_only_after_a_recovery() {
    let three = Three::new(0);
    let [complete, leader] = contradict_a_commit(&three);
    let id = complete.id();
    drop(complete);

    let open_recovery = || Recovery::open(&three.options(id), &three.folder(id)).unwrap();
    for _ in 0..3 {
        let refusal = three.refusal(id, Begin::Continue);
        let cause = format!("the leader {} has contradicted", leader.id());
        assert!(
            refusal.contains(&cause) && refusal.contains("--recover"),
            "{refusal}"
        );

        // A look at the folder is no recovery.
        drop(open_recovery());
    }

    let recovery = open_recovery();
    recovery
        .found_new_cluster(KeyValue::default(), LogIndex::GENESIS)
        .unwrap();
    assert_eq!(read(&three.start(id, Begin::Continue)), "new");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_contradicted_server_takes_no_snapshot_from_the_leader() {
    let three = Three::new(0);
    let [complete, leader] = contradict_a_commit(&three);
    for _ in 0..50 {
        write(&leader, "x=other");
    }

    // The leader keeps entries only for a follower that answers.
    let last = leader.status().unwrap().last;
    let is_sending = |status: &Status| matches!(status.peers[0].flow, ReplicationStatus::Snapshot { .. });
    let has_installed = |status: &Status| status.snapshot >= last;
    let start = Instant::now();
    while !is_sending(&leader.status().unwrap()) && !has_installed(&complete.status().unwrap()) {
        assert!(start.elapsed() < PATIENCE, "{:?}", leader.status());
        write(&leader, "x=other");
        leader.take_snapshot();
    }

    assert_eq!(complete.watch().wait_for(has_installed, 5 * TIMEOUT), None);
    assert_eq!(complete.read_local("x").wait().unwrap().answer, "new");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_learner_at_the_address_of_a_voter_waits_for_its_removal() {
    let three = Three::new(0);
    let [leader, lost, _other] = three.found();
    let mut options = three.options(lost.id());
    drop(lost);

    let new = patiently(|| leader.add_server(JoinToken::new(1)));
    let lost = std::mem::replace(&mut options.id, new);
    let twin = three.start_with(&options, Begin::Join);
    let has_entries = |status: &Status| status.last.number() > 0;
    assert_eq!(twin.watch().wait_for(has_entries, 5 * TIMEOUT), None);

    patiently(|| leader.remove(lost).wait());
    assert_eq!(read(&twin), "old");
}
