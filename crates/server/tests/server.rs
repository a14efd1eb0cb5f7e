//! Real servers with threads and the real clock.

mod alarm;
mod cache;
mod client;
mod identity;
mod lost_answers;
mod lost_folder;
pub(crate) mod recovery;
mod snapshot_requests;
mod timers;

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::Path;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use bytes::Bytes;
use raft_consensus::types::{
    Address, Configuration, JoinToken, LogIndex, MembershipChange, NodeId, SerialNumber, SessionCommand,
};
use raft_consensus::{ChangeRefusal, ReadWay, RoleName};
use raft_server::machine::{KeyValue, MachineSnapshot, RestoreError, SnapshotTask, StateMachine};
use raft_server::node::{Applying, ClientAnswer};
use raft_server::{AskError, Begin, Changed, Cluster, LocalNetwork, Server, ServerOptions, SessionClient};

use self::identity::patiently;
use crate::common::steady::{self, Network};

/// Timeout for operations that should succeed.
const PATIENCE: Duration = Duration::from_secs(60);

fn follower(cluster: &Cluster) -> &Server {
    let follows = |server: &&Server| {
        let status = server.status().unwrap();
        status.role == RoleName::Follower && status.leader.is_some()
    };
    loop {
        if let Some(follower) = cluster.servers().iter().find(follows) {
            return follower;
        }
        std::thread::sleep(Duration::from_millis(5));
    }
}

#[test]
fn commands_are_applied_and_read_in_three_ways_at_every_server() {
    let cluster = steady::local(3, KeyValue::default);
    let leader = cluster.wait_for_leader();
    let tickets: Vec<_> = (0..100)
        .map(|number| leader.propose_command(format!("x={number}")))
        .collect();
    for ticket in tickets {
        ticket.wait().unwrap();
    }
    let at_follower = follower(&cluster);
    at_follower.propose_command("y=7").wait().unwrap();
    for server in cluster.servers() {
        for way in [ReadWay::Log, ReadWay::Index, ReadWay::Lease] {
            assert_eq!(&server.read_by(way, "x").wait().unwrap().answer[..], b"99");
            assert_eq!(&server.read_by(way, "y").wait().unwrap().answer[..], b"7");
        }
    }
    cluster.shutdown();
}

#[test]
fn a_stream_has_every_command_answered_in_order() {
    let cluster = steady::local(3, KeyValue::default);
    let mut stream = cluster.wait_for_leader().stream();
    let first = stream.propose("x=0");
    let batch = (1..1000).map(|number| format!("x={number}").into()).collect();
    assert_eq!((first, stream.propose_batch(batch)), (0, 1));
    let tokens: Vec<_> = stream
        .answers()
        .iter()
        .flatten()
        .take(1000)
        .map(|told| told.token)
        .collect();
    assert_eq!(tokens, (0..1000).collect::<Vec<_>>());
}

#[test]
fn a_command_of_a_session_is_applied_once() {
    let cluster = steady::local(3, KeyValue::default);
    let leader = cluster.wait_for_leader();
    let session = leader.open_session(Duration::from_secs(60)).wait().unwrap();
    let guarded = SessionCommand {
        session,
        serial: SerialNumber::new(1),
        acknowledged: SerialNumber::new(1),
        command: "append x a".into(),
    };
    let answers: Vec<_> = (0..3)
        .map(|_| leader.propose_in(guarded.clone()).wait().unwrap().answer)
        .collect();
    assert!(answers.windows(2).all(|pair| pair[0] == pair[1]), "{answers:?}");
}

#[test]
fn servers_join_lead_and_leave() {
    let cluster = steady::local(3, KeyValue::default);
    let leader = cluster.wait_for_leader();
    // A leader must commit an entry of its term before it can change the membership (thesis §4.1).
    leader.propose_command("x=1").wait().unwrap();
    let token = JoinToken::new(7);
    assert!(matches!(
        leader.add_learner(token).wait(),
        Ok(Changed::Committed { .. })
    ));
    assert_eq!(leader.add_server(token), Ok(NodeId::new(4)));
    leader.remove(NodeId::new(4)).wait().unwrap();
    let target = follower(&cluster);
    leader.transfer_leadership(target.id()).wait().unwrap();
    while target.status().unwrap().role != RoleName::Leader {
        std::thread::sleep(Duration::from_millis(5));
    }
}

#[test]
fn a_membership_change_waits_for_an_election() {
    let (cluster, network) = steady::start_without_leader(3, |options, begin, network| {
        Server::start_in_memory(&options, begin, KeyValue::default(), |mailbox| {
            network.connect(&options, mailbox)
        })
    });
    let removal = cluster.servers()[1].remove(NodeId::new(3));
    let removal = removal
        .wait_timeout(Duration::from_millis(100))
        .expect_err("it retries");

    network.elect_leader(cluster.servers());

    removal.wait().unwrap();
    let members = cluster
        .wait_for_leader()
        .status()
        .unwrap()
        .configuration
        .members();
    assert!(!members.contains(&NodeId::new(3)));
}

/// If the answer to a change was lost, the client must learn from the second one that the change
/// has succeeded.
#[test]
fn a_repeated_membership_change_succeeds() {
    let cluster = steady::local(4, KeyValue::default);
    let leader = cluster.wait_for_leader();
    let (first, second) = {
        let others = cluster.servers().iter().map(|server| server.id());
        let mut others = others.filter(|id| *id != leader.id());
        (others.next().unwrap(), others.next().unwrap())
    };
    let remains = |server: &&Server| ![first, second].contains(&server.id());
    let asked: Vec<&Server> = cluster.servers().iter().filter(remains).collect();
    let replace = MembershipChange::Replace {
        voters: asked.iter().map(|server| server.id()).collect(),
        learners: BTreeSet::new(),
    };
    for change in [
        MembershipChange::Demote(first),
        MembershipChange::Promote(first),
        MembershipChange::Remove(first),
        replace,
    ] {
        let changed = patiently(|| leader.reconfigure(change.clone()).wait());
        assert!(
            matches!(changed, Changed::Committed { .. }),
            "{change:?}: {changed:?}"
        );
        for server in &asked {
            // A follower knows the change only after the leader's next message.
            let again = patiently(|| server.reconfigure(change.clone()).wait());
            assert_eq!(again, Changed::Before, "{change:?} at {}", server.id());
        }
    }
    // Servers that never existed are mistakes.
    for unknown in [9, 0].map(NodeId::new) {
        let refused = Err(AskError::ChangeRefused(ChangeRefusal::NoSuchServer(unknown)));
        assert_eq!(leader.promote(unknown).wait(), refused);
        assert_eq!(leader.remove(unknown).wait(), refused);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_server_names_the_others_whose_addresses_it_does_not_know() {
    let network = LocalNetwork::new();
    let founders = Configuration::of_voters([1, 2].map(NodeId::new));
    let start = |id: u64, peers: &[u64]| {
        let address = |id: u64| Address::new(&format!("s{id}")).unwrap();
        let mut options = ServerOptions::new(NodeId::new(id), address(id));
        options.peers = peers
            .iter()
            .map(|peer| (NodeId::new(*peer), address(*peer)))
            .collect();
        let begin = Begin::Found(founders.clone());
        let started = Server::start_in_memory(&options, begin, KeyValue::default(), |mailbox| {
            network.connect(address(id), mailbox);
            network.clone()
        });
        started.unwrap()
    };
    let first = start(1, &[]);
    let unreachable = |server: &Server, count| {
        let status = server
            .watch()
            .wait_for(|status| status.unreachable.len() == count, PATIENCE);
        status.expect("the server finds out").unreachable
    };
    let expected = BTreeMap::from([(NodeId::new(2), "no address is known".to_owned())]);
    assert_eq!(unreachable(&first, 1), expected);
    // S1 learns the address of S2 by gossip.
    let second = start(2, &[1]);
    assert_eq!(unreachable(&first, 0), BTreeMap::new());
    assert_eq!(unreachable(&second, 0), BTreeMap::new());
}

#[test]
fn invalid_options_are_refused() {
    let mut options = ServerOptions::new(NodeId::new(1), Address::new("s1").unwrap());
    options.heartbeat_interval = Duration::from_secs(3);
    let founders = Configuration::of_voters([options.id]);
    let directory = tempfile::tempdir().unwrap();
    let begin = || Begin::Found(founders.clone());
    let (machine, connect) = (KeyValue::default, |_| LocalNetwork::new());
    let started = [
        Server::start(&options, begin(), directory.path(), machine(), connect),
        Server::start_in_memory(&options, begin(), machine(), connect),
    ];
    for started in started {
        let error = started.expect_err("the options are invalid").to_string();
        assert_eq!(
            error,
            "invalid options: `heartbeat_interval` is 3s, but it must not exceed a third of \
             `election_timeout`, which is 1s. Otherwise servers start elections although they have a leader"
        );
    }
}

/// Removes a follower and then the leader while clients send requests to them.
#[test]
fn callers_of_a_removed_server_get_an_answer() {
    let cluster = steady::local(5, KeyValue::default);
    let leader = cluster.wait_for_leader();
    leader.propose_command("x=1").wait().unwrap();
    for removed in [follower(&cluster), leader] {
        let change = leader.remove(removed.id());
        let mut tickets = Vec::new();
        for number in 0..300 {
            tickets.push(removed.propose_command(format!("x={number}")));
            thread::sleep(Duration::from_micros(100));
        }
        assert!(change.wait_timeout(PATIENCE).is_ok());
        for ticket in tickets {
            assert!(ticket.wait_timeout(PATIENCE).is_ok(), "a caller waits forever");
        }
        let refused = removed.propose_command("x=0").wait_timeout(PATIENCE);
        let Ok(refused) = refused.map(|answer| answer.map(|_| ())) else {
            panic!("no answer");
        };
        assert!(
            matches!(refused, Err(AskError::NotAMember)),
            "{refused:?} from {}",
            removed.id()
        );
    }
}

#[test]
fn what_was_acknowledged_is_there_after_one_restart() {
    write_and_restart(2, |directory| {
        steady::in_directory(3, directory, KeyValue::default)
    });
}

#[test]
#[ignore = "slow; ./check runs it"]
fn what_was_acknowledged_is_there_after_all_have_stopped() {
    write_and_restart(3, |directory| {
        Cluster::in_directory(3, directory, KeyValue::default).unwrap()
    });
}

/// Starts a cluster `rounds` times. Each round reads all earlier writes, and adds 500.
///
/// The leader can change. Each write has its own key, so it does no harm if a retry applies it twice.
fn write_and_restart(rounds: u64, start: fn(&Path) -> Cluster) {
    let directory = tempfile::tempdir().unwrap();
    for round in 0..rounds {
        let cluster = start(directory.path());
        for number in 0..round * 500 {
            let read = patiently(|| cluster.wait_for_leader().read(format!("x{number}")).wait());
            assert_eq!(read.answer, number.to_string());
        }

        let write = |number: u64| {
            cluster
                .wait_for_leader()
                .propose_command(format!("x{number}={number}"))
        };
        let numbers = round * 500..(round + 1) * 500;
        let tickets: Vec<_> = numbers.map(|number| (number, write(number))).collect();
        for (number, ticket) in tickets {
            if ticket.wait().is_err() {
                patiently(|| write(number).wait());
            }
        }
    }
}

#[test]
fn a_directory_has_one_server_at_a_time_and_who_waits_for_one_that_stops_is_told() {
    let directory = tempfile::tempdir().unwrap();
    let cluster = Cluster::in_directory(1, directory.path(), KeyValue::default).unwrap();
    assert!(Cluster::in_directory(1, directory.path(), KeyValue::default).is_err());
    let leader = cluster.wait_for_leader();
    patiently(|| leader.propose_command("x=1").wait());
    cluster.shutdown();

    // Each server has its own network, so the read can never succeed.
    let two = Cluster::start(2, |options, begin| {
        Server::start_in_memory(&options, begin, KeyValue::default(), |_| LocalNetwork::new())
    });
    let two = two.unwrap();
    let Ok([one, _]) = <[_; 2]>::try_from(two.servers().iter().collect::<Vec<_>>()) else {
        panic!("two servers");
    };
    let ticket = one.read("x");
    two.shutdown();
    assert!(matches!(
        ticket.wait(),
        Err(AskError::Stopped | AskError::NotLeader { .. })
    ));
}

/// A state machine that stops at the command `wait` until the test lets it continue.
struct Gated {
    machine: KeyValue,
    reached: mpsc::Sender<()>,
    open: mpsc::Receiver<()>,
}

impl StateMachine for Gated {
    fn apply(&mut self, command: &[u8]) -> Bytes {
        if command == b"wait" {
            self.reached.send(()).unwrap();
            self.open.recv().unwrap();
        }
        self.machine.apply(command)
    }

    fn query(&self, query: &[u8]) -> Bytes {
        self.machine.query(query)
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.machine.snapshot()
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        self.machine.restore(reader)
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.machine.perform_snapshot(index)
    }
}

/// The server processes up to 4096 inputs at once. The shutdown comes right before, at, and right
/// after that limit.
#[test]
fn every_command_before_a_shutdown_is_answered() {
    for applying in [Applying::Here, Applying::Apart] {
        for waiting in [4095, 4096, 4097, 3 * 4096] {
            shut_down_behind(waiting, applying);
        }
    }
}

/// Sends this many commands and a shutdown while the state machine is busy.
fn shut_down_behind(waiting: u64, applying: Applying) {
    let (reached, is_reached) = mpsc::channel();
    let (open, is_open) = mpsc::channel();
    let mut machine = Some(Gated {
        machine: KeyValue::default(),
        reached,
        open: is_open,
    });
    let (cluster, _) = steady::start(1, |mut options, begin, network| {
        options.applying = applying;
        let machine = machine.take().expect("one server");
        Server::start_in_memory(&options, begin, machine, |mailbox| {
            network.connect(&options, mailbox)
        })
    });
    let leader = cluster.wait_for_leader();
    let mut stream = leader.stream();
    let first = leader.propose_command("wait");
    is_reached.recv_timeout(PATIENCE).unwrap();
    let tickets: Vec<_> = (0..waiting / 2)
        .map(|number| leader.propose_command(format!("x={number}")))
        .collect();
    let streamed = waiting - waiting / 2;
    for number in 0..streamed {
        stream.propose(format!("y={number}"));
    }
    let (stopped, is_stopped) = mpsc::channel();
    let stop = move || {
        cluster.shutdown();
        stopped.send(()).unwrap();
    };
    let stopping = thread::Builder::new().spawn(stop).unwrap();
    // Wait until the shutdown is queued behind the commands.
    thread::sleep(Duration::from_millis(50));
    open.send(()).unwrap();
    let ended = is_stopped.recv_timeout(PATIENCE);
    assert!(
        ended.is_ok(),
        "the shutdown behind {waiting} commands never returns"
    );
    stopping.join().unwrap();
    first.wait().unwrap();
    for ticket in tickets {
        ticket.wait().unwrap();
    }
    let told: Vec<_> = stream.answers().iter().flatten().collect();
    assert!(
        told.iter()
            .all(|told| matches!(told.end, ClientAnswer::Done { .. }))
    );
    let tokens = told.iter().map(|told| told.token);
    assert!(
        tokens.eq(0..streamed),
        "{} answers to {streamed} commands",
        told.len()
    );
}

#[test]
fn each_of_many_commands_is_answered() {
    assert_each_command_is_answered(&steady::local(3, KeyValue::default), 5_000);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_of_very_many_commands_is_answered() {
    let directory = tempfile::tempdir().unwrap();
    let cluster = Cluster::in_directory(3, directory.path(), KeyValue::default).unwrap();
    assert_each_command_is_answered(&cluster, 150_000);
}

/// Sends `commands` commands with tickets, and as many in a stream.
fn assert_each_command_is_answered(cluster: &Cluster, commands: u64) {
    let leader = cluster.wait_for_leader();
    let mut stream = leader.stream();
    let mut tickets = Vec::new();
    for number in 0..commands {
        tickets.push(leader.propose_command(format!("x={number}")));
        stream.propose(format!("y={number}"));
    }
    for (number, ticket) in tickets.into_iter().enumerate() {
        // The leader can change under such a load, so an error is a valid answer too.
        let answer = ticket.wait_timeout(PATIENCE);
        let answer = answer.unwrap_or_else(|_| panic!("command {number} is never answered"));
        assert_ne!(answer, Err(AskError::Stopped), "command {number}");
    }
    let mut waiting: BTreeSet<_> = (0..commands).collect();
    while let Some(next) = waiting.first() {
        let told = stream.wait(PATIENCE);
        assert!(!told.is_empty(), "command {next} of the stream is never answered");
        for told in told {
            assert!(waiting.remove(&told.token), "two answers to {}", told.token);
        }
    }
}

/// Like [`founders`], and elects S1. No server times out during a test, however slow the machine is.
fn founders_without_timeouts(count: u64, heartbeat_interval: Duration) -> Vec<Server> {
    let (servers, network) = founders(count, 20 * PATIENCE, heartbeat_interval);
    network.elect_leader(&servers);
    servers
}

/// Starts the founders of a cluster. Each one can be stopped individually.
fn founders(count: u64, election_timeout: Duration, heartbeat_interval: Duration) -> (Vec<Server>, Network) {
    let mut network = Network::default();
    let ids = || (1..=count).map(NodeId::new);
    let address = |id: NodeId| Address::new(&format!("s{}", id.number())).unwrap();
    let servers = ids().map(|id| {
        let mut options = ServerOptions::new(id, address(id));
        options.peers = ids().map(|peer| (peer, address(peer))).collect();
        options.peers.retain(|(peer, _)| *peer != id);
        options.election_timeout = election_timeout;
        options.heartbeat_interval = heartbeat_interval;
        let begin = Begin::Found(Configuration::of_voters(ids()));
        let started = Server::start_in_memory(&options, begin, KeyValue::default(), |mailbox| {
            network.connect(&options, mailbox)
        });
        started.unwrap()
    });
    let servers = servers.collect();
    (servers, network)
}

fn take_leader(servers: &mut Vec<Server>) -> Server {
    let begun = Instant::now();
    loop {
        assert!(begun.elapsed() < 2 * PATIENCE, "there is no leader");
        let leads = |server: &Server| server.status().unwrap().role == RoleName::Leader;
        if let Some(place) = servers.iter().position(leads) {
            return servers.remove(place);
        }
        thread::sleep(Duration::from_millis(5));
    }
}

/// Without a transfer, the next election would start an election timeout later. With two servers,
/// the new leader needs the vote of the server that stops.
#[test]
fn a_leader_that_is_shut_down_transfers_its_leadership_first() {
    for count in [2, 3] {
        // The leader gives up on a successor that is silent for three heartbeat intervals.
        let mut servers = founders_without_timeouts(count, Duration::from_secs(1));
        let leader = take_leader(&mut servers);
        leader.propose_command("x=1").wait().unwrap();
        let term = leader.status().unwrap().term;
        leader.shutdown().unwrap();
        let next = take_leader(&mut servers);
        assert_eq!(next.status().unwrap().term, term.next());
    }
}

#[test]
fn commands_of_a_session_client_take_effect_once_while_a_leader_stops() {
    const COMMANDS: u64 = 1_000;
    let (mut servers, _) = founders(3, Duration::from_millis(200), Duration::from_millis(20));
    let mut client = SessionClient::new(servers.iter().map(Server::client).collect(), PATIENCE);
    let (half, is_half) = mpsc::channel();
    let append_all = move || {
        for number in 0..COMMANDS {
            client.propose(format!("append x {number},")).unwrap();
            if number == COMMANDS / 2 {
                half.send(()).unwrap();
            }
        }
        client
    };
    let appending = thread::Builder::new().spawn(append_all).unwrap();
    is_half.recv_timeout(PATIENCE).unwrap();
    take_leader(&mut servers).shutdown().unwrap();
    let mut client = appending.join().unwrap();
    let numbers: Vec<_> = (0..COMMANDS).map(|number| format!("{number},")).collect();
    assert_eq!(client.read("x").unwrap().answer, numbers.concat());

    // Without a majority, the client gives up.
    take_leader(&mut servers).shutdown().unwrap();
    let mut client = SessionClient::new(vec![servers[0].client()], Duration::from_millis(300));
    let begun = Instant::now();
    assert!(client.propose("x=1").is_err());
    assert!(client.read("x").is_err());
    assert!(begun.elapsed() < 2 * PATIENCE);
}

#[test]
fn a_leader_without_a_reachable_voter_stops_soon() {
    let mut servers = founders_without_timeouts(3, Duration::from_millis(20));
    let leader = take_leader(&mut servers);
    leader.propose_command("x=1").wait().unwrap();

    // A running follower could still send a late response, and would then count as reachable.
    drop(servers);
    let begun = Instant::now();
    leader.shutdown().unwrap();
    assert!(begun.elapsed() < 10 * PATIENCE);
}
