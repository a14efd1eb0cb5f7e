//! Servers whose state machine runs on its own thread. A slow command only delays its own answer.

use std::io::Read;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use crossbeam_channel::{Receiver, Sender, unbounded};
use raft_consensus::types::LogIndex;
use raft_consensus::{Compaction, ReadWay, RoleName};
use raft_server::machine::{KeyValue, MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine};
use raft_server::node::Applying;
use raft_server::{AskError, Begin, Cluster, Server, ServerFailure};

use crate::common::steady::{self, Network};

/// The election timeout of a test, and how long the test keeps a state machine busy.
#[derive(Clone, Copy)]
struct Timing {
    election_timeout: Duration,
    busy_time: Duration,
}

/// No stall can depose the leader.
const STEADY: Timing = Timing {
    election_timeout: steady::ELECTION_TIMEOUT,
    busy_time: Duration::from_millis(150),
};

/// If heartbeats were delayed, there would be another leader afterwards.
const LONGER_THAN_AN_ELECTION: Timing = Timing {
    election_timeout: Duration::from_secs(1),
    busy_time: Duration::from_millis(2_500),
};

/// A key-value store that can be slow. At the command `wait` it stops until the test opens its
/// gate.
struct Slow {
    store: KeyValue,
    gate: Receiver<()>,
    takes: Duration,
    restored: Arc<AtomicUsize>,
    /// True if the store also stops at its gate when a snapshot is restored.
    stops_at_restore: bool,
}

/// The test's side of the gates. The first store that waits continues. Also counts restored
/// snapshots.
struct Gate {
    open: Sender<()>,
    opened: Receiver<()>,
    restored: Arc<AtomicUsize>,
}

impl Gate {
    fn new() -> Self {
        let (open, opened) = unbounded();
        Self {
            open,
            opened,
            restored: Arc::default(),
        }
    }

    fn machine(&self, takes: Duration) -> Slow {
        Slow {
            store: KeyValue::default(),
            gate: self.opened.clone(),
            takes,
            restored: Arc::clone(&self.restored),
            stops_at_restore: false,
        }
    }
}

impl StateMachine for Slow {
    fn apply(&mut self, command: &[u8]) -> Bytes {
        match command {
            // The timeout is longer than the test, so that a failed test doesn't hang.
            b"wait" => drop(self.gate.recv_timeout(Duration::from_secs(30))),
            b"panic" => panic!("the test wants it so"),
            _ if self.takes.is_zero() => {}
            _ => std::thread::sleep(self.takes),
        }
        self.store.apply(command)
    }

    fn query(&self, query: &[u8]) -> Bytes {
        self.store.query(query)
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.store.snapshot()
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        self.restored.fetch_add(1, Ordering::Relaxed);
        if self.stops_at_restore {
            self.gate.recv_timeout(Duration::from_secs(30)).unwrap();
        }
        self.store.restore(reader)
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.store.perform_snapshot(index)
    }
}

/// Starts an in-memory cluster, and elects a leader.
fn start_cluster(
    servers: u64,
    applying: Applying,
    compaction: Compaction,
    timing: Timing,
    machine: impl Fn() -> Slow,
) -> (Cluster, Network) {
    steady::start(servers, |mut options, begin, network| {
        options.applying = applying;
        options.limits.compaction = compaction;
        options.election_timeout = timing.election_timeout;
        Server::start_in_memory(&options, begin, machine(), |mailbox| {
            network.connect(&options, mailbox)
        })
    })
}

fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    let started = Instant::now();
    while !holds() {
        assert!(started.elapsed() < Duration::from_secs(20), "never: {what}");
        std::thread::sleep(Duration::from_millis(2));
    }
}

#[test]
fn a_server_commits_and_answers_during_a_short_command() {
    commit_behind_a_blocked_command(STEADY);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_server_commits_and_answers_while_its_machine_is_at_work() {
    commit_behind_a_blocked_command(LONGER_THAN_AN_ELECTION);
}

fn commit_behind_a_blocked_command(timing: Timing) {
    let gate = Gate::new();
    let machine = || gate.machine(Duration::ZERO);
    let (cluster, _) = start_cluster(3, Applying::Apart, Compaction::default(), timing, machine);
    let leader = cluster.wait_for_leader();
    let held_up = leader.propose_command("wait");
    let behind: Vec<_> = (0..10)
        .map(|number| leader.propose_command(format!("x={number}")))
        .collect();
    let status = || leader.status().unwrap();
    std::thread::sleep(timing.busy_time);
    wait_until("all is committed", || {
        let status = status();
        status.open == 11 && status.commit == status.last
    });
    let read = leader.read("x");
    wait_until("the read is counted", || status().open == 12);
    assert_eq!(status().role, RoleName::Leader);
    assert!(status().applied < status().commit);
    (0..3).for_each(|_| gate.open.send(()).unwrap());
    assert!(held_up.wait().is_ok());
    for ticket in behind {
        assert_eq!(&ticket.wait().unwrap().answer[..], b"ok");
    }
    assert_eq!(&read.wait().unwrap().answer[..], b"9");
    assert_eq!(status().applied, status().commit);
    wait_until("no request is open", || status().open == 0);
}

#[test]
fn reads_see_what_was_acknowledged_and_a_snapshot_finds_a_machine_that_is_away() {
    let gate = Gate::new();
    let compaction = Compaction::of(Some(40), None, 0);
    let machine = || gate.machine(Duration::from_micros(300));
    let (cluster, network) = start_cluster(3, Applying::Apart, compaction, STEADY, machine);
    let leader = cluster.wait_for_leader();
    let late = cluster
        .servers()
        .iter()
        .find(|server| server.id() != leader.id())
        .unwrap();
    for round in 0..3 {
        // When the slow server is disconnected, it has not applied all of these yet. Later it gets
        // a snapshot.
        let burst = |from: u64, to: u64| {
            (from..to)
                .map(|number| leader.propose_command(format!("append x{number} {round}")))
                .collect::<Vec<_>>()
        };
        let mut tickets = burst(0, 200);
        network.deafen(late.id());
        tickets.extend(burst(200, 400));
        for ticket in tickets {
            ticket.wait().unwrap();
        }
        let reached = late.status().unwrap().last;
        wait_until("the leader drops what the late one lacks", || {
            leader.status().unwrap().snapshot > reached
        });
        network.heal(late.id());
        for way in [ReadWay::Log, ReadWay::Index] {
            let read = leader.read_by(way, "x399").wait().unwrap();
            assert_eq!(read.answer.len(), round + 1, "{way:?}");
        }
        wait_until("the late one has it all", || {
            late.status().unwrap().applied == leader.status().unwrap().applied
        });
        assert_eq!(late.read("x399").wait().unwrap().answer.len(), round + 1);
    }
    assert!(gate.restored.load(Ordering::Relaxed) > 0, "no snapshot went over");
}

#[test]
fn nobody_waits_during_a_short_restore() {
    write_during_a_blocked_restore(STEADY);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn nobody_waits_for_a_machine_that_is_restored() {
    write_during_a_blocked_restore(LONGER_THAN_AN_ELECTION);
}

fn write_during_a_blocked_restore(timing: Timing) {
    for applying in [Applying::Here, Applying::Apart] {
        let gate = Gate::new();
        let machine = || Slow {
            stops_at_restore: true,
            ..gate.machine(Duration::ZERO)
        };
        let compaction = Compaction::of(Some(40), None, 0);
        let (cluster, network) = start_cluster(3, applying, compaction, timing, machine);
        let leader = cluster.wait_for_leader();
        let others = cluster.servers().iter();
        let late = others.clone().find(|server| server.id() != leader.id()).unwrap();
        let write = |numbers: std::ops::Range<u64>| {
            for number in numbers {
                leader.propose_command(format!("x{number}=1")).wait().unwrap();
            }
        };
        network.deafen(late.id());
        write(0..200);
        network.heal(late.id());
        wait_until("the machine is being restored", || {
            gate.restored.load(Ordering::Relaxed) > 0
        });
        let term = leader.status().unwrap().term;
        let started = Instant::now();
        while started.elapsed() < timing.busy_time {
            write(200..210);
            std::thread::sleep(Duration::from_millis(10));
            let status = late.status().unwrap();
            assert_eq!(
                (status.term, status.role),
                (term, RoleName::Follower),
                "{applying:?}"
            );
            assert!(status.snapshot < leader.status().unwrap().snapshot);
        }
        gate.open.send(()).unwrap();
        wait_until("the late one has it all", || {
            late.status().unwrap().applied == leader.status().unwrap().applied
        });
        assert_eq!(&late.read("x0").wait().unwrap().answer[..], b"1");
        assert_eq!(leader.status().unwrap().term, term, "{applying:?}");
    }
}

#[test]
fn a_machine_that_panics_takes_its_server_with_it_and_who_waits_is_told() {
    for applying in [Applying::Here, Applying::Apart] {
        let gate = Gate::new();
        let machine = || gate.machine(Duration::ZERO);
        let (cluster, _) = start_cluster(1, applying, Compaction::default(), STEADY, machine);
        let leader = cluster.wait_for_leader();
        leader.propose_command("x=1").wait().unwrap();
        let told = leader.propose_command("panic").wait();
        assert!(matches!(told, Err(AskError::Stopped)), "{told:?}");
        // The caller is told first.
        let watch = leader.watch();
        assert_eq!(watch.wait_for(|_| false, Duration::from_secs(30)), None);
        assert!(matches!(leader.status(), Err(AskError::Stopped)));
        let panicked = ServerFailure::Panicked("the test wants it so".to_owned());
        assert_eq!(watch.ended(), Some(Err(panicked)), "{applying:?}");
    }
}

/// A state machine that stores its state in a file: the index of the last entry, and one line per
/// command.
struct OnDisk {
    path: PathBuf,
    applied: LogIndex,
    commands: Vec<String>,
    snapshots: Snapshots,
    restored: Arc<AtomicUsize>,
}

impl OnDisk {
    fn open(path: PathBuf, restored: &Arc<AtomicUsize>) -> Self {
        let mut machine = Self {
            path,
            applied: LogIndex::GENESIS,
            commands: Vec::new(),
            snapshots: Snapshots::default(),
            restored: Arc::clone(restored),
        };
        if let Ok(text) = std::fs::read_to_string(&machine.path) {
            machine.read(&text);
        }
        machine
    }

    fn read(&mut self, text: &str) {
        let mut lines = text.lines().map(str::to_owned);
        self.applied = LogIndex::new(lines.next().unwrap().parse().unwrap());
        self.commands = lines.collect();
    }

    fn text(&self, index: LogIndex) -> String {
        format!("{}\n{}", index.number(), self.commands.join("\n"))
    }

    fn save(&self) {
        std::fs::write(&self.path, self.text(self.applied)).unwrap();
    }
}

impl StateMachine for OnDisk {
    fn apply(&mut self, _: &[u8]) -> Bytes {
        unreachable!("the server says which entry it is")
    }

    fn apply_at(&mut self, index: LogIndex, command: &[u8]) -> Bytes {
        self.applied = index;
        self.commands.push(String::from_utf8(command.to_vec()).unwrap());
        self.save();
        Bytes::new()
    }

    fn applied(&self) -> LogIndex {
        self.applied
    }

    fn query(&self, _: &[u8]) -> Bytes {
        self.commands.join(" ").into()
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.snapshots.latest()
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        self.restored.fetch_add(1, Ordering::Relaxed);
        let mut text = String::new();
        reader.read_to_string(&mut text)?;
        self.read(&text);
        self.save();
        Ok(())
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        let text = self.text(index);
        self.snapshots.keep(index, text)
    }
}

#[test]
fn a_machine_that_keeps_its_state_on_disk_applies_each_command_once() {
    let directory = tempfile::tempdir().unwrap();
    let (log, state) = (directory.path().join("log"), directory.path().join("state"));
    let restored = Arc::new(AtomicUsize::new(0));
    let mut expected = Vec::new();
    for round in 0..4 {
        if round == 3 {
            // Delete the state. The snapshot and the log must be enough to restore it.
            std::fs::remove_file(&state).unwrap();
        }
        let (cluster, _) = steady::start(1, |mut options, founding, network| {
            options.limits.compaction = Compaction::of(Some(5), None, 2);
            let begin = if round == 0 { founding } else { Begin::Continue };
            let machine = OnDisk::open(state.clone(), &restored);
            Server::start(&options, begin, &log, machine, |mailbox| {
                network.connect(&options, mailbox)
            })
        });
        let server = cluster.wait_for_leader();
        for number in 0..8 {
            let command = format!("{round}.{number}");
            server.propose_command(command.clone()).wait().unwrap();
            expected.push(command);
        }
        wait_until("a snapshot is taken", || {
            server.status().unwrap().snapshot > LogIndex::new(round * 8)
        });
        assert_eq!(server.read("").wait().unwrap().answer, expected.join(" "));
        let watch = server.watch();
        cluster.shutdown();
        assert_eq!(watch.ended(), Some(Ok(())));
        assert_eq!(
            restored.load(Ordering::Relaxed),
            usize::from(round == 3),
            "round {round}"
        );
    }
}
