//! Many calls of handles at a time. They share messages, but each keeps its guarantees.

use std::collections::BTreeMap;
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Context, Poll, Wake, Waker};
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded, unbounded};
use raft_consensus::types::{Address, Configuration, NodeId};
use raft_server::{Begin, Call, Handle, LocalNetwork, Machine, Server, ServerOptions, Typed};
use serde::{Deserialize, Serialize, Serializer, ser};

use super::handle_of;
use crate::common::steady;

const PATIENCE: Duration = Duration::from_secs(30);

/// Records its commands in their order. The answer is the number of earlier ones.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Ledger(Vec<u64>);

impl Machine for Ledger {
    type Command = u64;
    type Answer = usize;

    fn apply(&mut self, number: u64) -> usize {
        self.0.push(number);
        self.0.len() - 1
    }
}

fn read_ledger(handle: &Handle<Ledger>) -> Vec<u64> {
    handle.read(|ledger| ledger.0.clone()).wait().unwrap()
}

/// Sends a command without waiting for its answer.
fn send<R>(mut call: Call<R>) {
    let _ = Pin::new(&mut call).poll(&mut Context::from_waker(Waker::noop()));
}

/// Blocks the main thread of a server until the result is dropped. All calls meanwhile share a message.
fn block_server<T: Machine>(handle: &Handle<T>) -> Sender<()> {
    let (entered, has_entered) = bounded(1);
    let (release, released) = bounded(0);
    let read = handle.read(move |_| {
        entered.send(()).unwrap();
        let _ = released.recv();
    });
    thread::Builder::new().spawn(|| read.wait()).unwrap();
    has_entered.recv_timeout(PATIENCE).unwrap();
    release
}

#[test]
fn requests_of_one_caller_take_effect_in_their_order() {
    let cluster = steady::local(3, Typed::<Ledger>::default);
    let leader = cluster.wait_for_leader();
    let ledger = handle_of::<Ledger>(leader);
    ledger.execute(0).wait().unwrap();

    for first in (1..400).step_by(4) {
        // The leader holds the later calls while the first one is uncommitted.
        send(ledger.execute(first));
        send(ledger.execute(first + 1));
        let raw = leader.propose_command(Typed::<Ledger>::encode(&(first + 2)).unwrap());
        ledger.execute(first + 3).wait().unwrap();
        raw.wait().unwrap();
    }

    assert_eq!(read_ledger(&ledger), (0..=400).collect::<Vec<_>>());
}

/// A server acknowledges such a batch before it applies it.
#[test]
fn read_at_any_server_sees_a_whole_acknowledged_batch() {
    let cluster = steady::local(3, Typed::<Ledger>::default);
    let ledger = handle_of::<Ledger>(cluster.wait_for_leader());
    let mut count = ledger.execute(0).wait().unwrap() + 1;

    for server in cluster.servers().iter().cycle().take(30) {
        for number in 0..50 {
            send(ledger.execute(number));
        }
        server.take_snapshot();
        count += 51;
        assert_eq!(ledger.execute(50).wait().unwrap() + 1, count);

        assert_eq!(read_ledger(&handle_of(server)).len(), count);
    }
}

/// Takes no snapshots, so its log only grows.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
struct Unsaved;

impl Serialize for Unsaved {
    fn serialize<S: Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        Err(ser::Error::custom("simulated fault"))
    }
}

impl Machine for Unsaved {
    type Command = String;
    type Answer = ();

    fn apply(&mut self, _: String) {}
}

#[test]
fn batch_exceeds_the_share_of_the_log_by_at_most_one_command() {
    const MEMORY_LIMIT: u64 = 1 << 20;
    const LOG_SHARE: u64 = MEMORY_LIMIT / 8 * 3;
    let command = "x".repeat(2000);
    let (cluster, _) = steady::start(1, |mut options, begin, network| {
        options.memory_limit = Some(MEMORY_LIMIT);
        Server::start_in_memory(&options, begin, Typed::<Unsaved>::default(), |mailbox| {
            network.connect(&options, mailbox)
        })
    });
    let server = &cluster.servers()[0];
    let handle = handle_of::<Unsaved>(server);
    handle.execute(String::new()).wait().unwrap();

    for _ in 0..5 {
        let release = block_server(&handle);
        for _ in 0..55 {
            send(handle.execute(command.clone()));
        }
        drop(release);
        handle.read(|_| ()).wait().unwrap();
    }

    let weight = server.status().unwrap().log_weight;
    assert!(
        (LOG_SHARE * 9 / 10..LOG_SHARE + 2100).contains(&weight),
        "{weight}"
    );
}

/// Wakes one of the callers of a thread.
struct CallerWaker(usize, Sender<usize>);

impl Wake for CallerWaker {
    fn wake(self: Arc<Self>) {
        let _ = self.1.send(self.0);
    }
}

/// The result of a command, as its caller knows it.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcome {
    At(usize),
    NoEffect,
    Unknown,
}

/// Runs a hundred callers, and polls each only when it is woken. So a lost wake-up fails the test.
fn run_callers(
    seed: u64,
    mut handles: Vec<Handle<Ledger>>,
    new_handles: &Receiver<Vec<Handle<Ledger>>>,
    is_over: &AtomicBool,
) -> BTreeMap<u64, Outcome> {
    let mut random = fastrand::Rng::with_seed(seed);
    let mut outcomes = BTreeMap::new();
    let mut next_number = seed << 32;
    let (wake, woken) = unbounded();
    let mut calls: BTreeMap<usize, (u64, Call<usize>)> = BTreeMap::new();
    for caller in 0..100 {
        wake.send(caller).unwrap();
    }

    while !(is_over.load(SeqCst) && calls.is_empty()) {
        let caller = woken.recv_timeout(PATIENCE).expect("each call is woken");
        handles = new_handles.try_iter().last().unwrap_or(handles);
        let (number, mut call) = match calls.remove(&caller) {
            Some(open) => open,
            None if is_over.load(SeqCst) => continue,
            None => {
                next_number += 1;
                (next_number, random.choice(&handles).unwrap().execute(next_number))
            }
        };

        let waker = Waker::from(Arc::new(CallerWaker(caller, wake.clone())));
        let outcome = match Pin::new(&mut call).poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(Ok(position)) => Outcome::At(position),
            Poll::Ready(Err(error)) if error.had_no_effect() => Outcome::NoEffect,
            Poll::Ready(Err(_)) => Outcome::Unknown,
            // The caller cancels its call.
            Poll::Pending if random.u8(..10) == 0 => Outcome::Unknown,
            Poll::Pending => {
                calls.insert(caller, (number, call));
                continue;
            }
        };
        outcomes.insert(number, outcome);
        waker.wake();
    }
    outcomes
}

fn start_with_files(number: u64, directory: &Path, network: &LocalNetwork) -> Server {
    let ids = [1, 2, 3].map(NodeId::new);
    let address_of = |id: NodeId| Address::new(&format!("s{}", id.number())).unwrap();
    let id = NodeId::new(number);
    let mut options = ServerOptions::new(id, address_of(id));
    options.peers = ids.into_iter().map(|peer| (peer, address_of(peer))).collect();
    options.peers.retain(|(peer, _)| *peer != id);
    options.election_timeout = Duration::from_millis(150);
    options.heartbeat_interval = Duration::from_millis(15);

    let folder = directory.join(options.address.text());
    let begin = if folder.exists() {
        Begin::Continue
    } else {
        Begin::Found(Configuration::of_voters(ids))
    };
    let connect = |mailbox| {
        network.connect(options.address.clone(), mailbox);
        network.clone()
    };
    Server::start(&options, begin, &folder, Typed::<Ledger>::default(), connect).unwrap()
}

/// With a disk, leaders and followers hold a batch for callers that may never return.
#[test]
fn calls_at_any_server_keep_their_order_while_their_number_changes() {
    let directory = tempfile::tempdir().unwrap();
    let cluster = steady::in_directory(3, directory.path(), Typed::<Ledger>::default);
    let servers = cluster.servers();
    let mut numbers = 0..;

    for server in servers {
        let ledger = handle_of::<Ledger>(server);
        ledger.execute(numbers.next().unwrap()).wait().unwrap();
        for count in [8, 1, 3, 2, 1] {
            let mut calls = numbers.by_ref().take(count).map(|number| ledger.execute(number));
            calls.by_ref().take(count - 1).for_each(send);
            calls.next().unwrap().wait().unwrap();
        }
    }

    let expected: Vec<_> = (0..numbers.start).collect();
    assert_eq!(read_ledger(&handle_of(&servers[0])), expected);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_command_is_lost_or_repeated_amid_cancellations_transfers_and_restarts() {
    let directory = tempfile::tempdir().unwrap();
    let network = LocalNetwork::default();
    let start = |number| start_with_files(number, directory.path(), &network);
    let mut servers = Vec::from([1, 2, 3].map(start));
    let mut handles: Vec<Handle<Ledger>> = servers.iter().map(handle_of).collect();
    let is_over = &AtomicBool::new(false);

    let outcomes: Vec<_> = thread::scope(|scope| {
        let spawn_callers = |seed| {
            let (sender, new_handles) = unbounded();
            let handles = handles.clone();
            (
                sender,
                scope.spawn(move || run_callers(seed, handles, &new_handles, is_over)),
            )
        };
        let threads = [1, 2, 3].map(spawn_callers);

        for round in 0..12 {
            thread::sleep(Duration::from_millis(150));
            // Only the leader accepts this.
            for server in &servers {
                drop(server.step_down());
            }

            thread::sleep(Duration::from_millis(100));
            let stopped = servers.remove(0);
            let number = stopped.id().number();
            if round % 2 == 0 {
                stopped.take_snapshot();
            }
            stopped.shutdown().unwrap();
            servers.push(start(number));

            handles.remove(0);
            handles.push(handle_of(&servers[2]));
            for (sender, _) in &threads {
                let _ = sender.send(handles.clone());
            }
        }
        is_over.store(true, SeqCst);
        threads
            .into_iter()
            .flat_map(|(_, thread)| thread.join().unwrap())
            .collect()
    });

    // A cancelled command may still be under way, but the first ledger has every acknowledged one.
    let ledgers: Vec<_> = handles.iter().map(read_ledger).collect();
    assert!(ledgers.windows(2).all(|pair| pair[1].starts_with(&pair[0])));
    let positions: BTreeMap<u64, usize> = ledgers[0].iter().copied().zip(0..).collect();
    assert_eq!(positions.len(), ledgers[0].len(), "a command was repeated");

    let mut acknowledged = 0;
    for (number, outcome) in outcomes {
        match outcome {
            Outcome::At(position) => assert_eq!(positions.get(&number), Some(&position)),
            Outcome::NoEffect => assert_eq!(positions.get(&number), None),
            Outcome::Unknown => {}
        }
        acknowledged += usize::from(matches!(outcome, Outcome::At(_)));
    }
    assert!(acknowledged >= 300, "{acknowledged}");
}
