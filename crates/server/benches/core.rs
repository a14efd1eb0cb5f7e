//! Measures the parts of the code that every command passes through: `cargo bench --bench core`.
//!
//! These are the calculation of the commit index, appends to the log and truncations, one step of a
//! follower, and batches in the write-ahead log. `--bench wire` measures encoding, and `raft-play
//! bench` measures whole clusters.

use std::hint::black_box;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use divan::Bencher;
use raft_consensus::durable::{Driver, Inbound, Metadata, Store, Write};
use raft_consensus::memory::MemoryStore;
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{
    AppendEntries, ClusterId, Configuration, Entries, Entry, Envelope, Incarnation, LocalTime, LogIndex,
    LogPosition, Message, NodeId, Round, Term, WriteSequence,
};
use raft_consensus::{
    Input, Limits, Log, NoopObserver, Output, Protections, Raft, RuleSet, Settings, State, quorum,
};
use raft_server::storage::real::RealDisk;
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::{Identity, Wal, WalOptions};

const OWN: NodeId = NodeId::new(1);
const LEADER: NodeId = NodeId::new(2);
const TERM: Term = Term::new(1);
const COMMAND: [u8; 16] = [7; 16];

fn main() {
    divan::main();
}

#[divan::bench(args = [3, 5, 25])]
fn commit_index_of_voters(bencher: Bencher, voters: u64) {
    let configuration = Configuration::of_voters((1..=voters).map(NodeId::new));
    let mut number = 0;
    bencher.bench_local(|| {
        number += 1;
        let matched = |id: NodeId| LogIndex::new(id.number().wrapping_mul(number) % 97);
        quorum::committed(black_box(&configuration), quorum::Threshold::Majority, matched)
    });
}

#[divan::bench]
fn append_64_entries(bencher: Bencher) {
    bencher.with_inputs(empty_log).bench_refs(|log| {
        for _ in 0..64 {
            log.push(command());
        }
        log.seal();
    });
}

#[divan::bench(args = [1, 64])]
fn replace_the_last_of_10_000_entries(bencher: Bencher, tail: usize) {
    let mut log = empty_log();
    log.extend(Entries::new(LogIndex::new(1), vec![command(); 10_000]));
    let from = LogIndex::new(10_001);
    let others = Entries::new(from, vec![command(); tail]);
    bencher.bench_local(|| {
        log.truncate_from(from);
        log.extend(others.clone());
        log.seal();
    });
}

#[divan::bench]
fn follower_stores_2_000_entries(bencher: Bencher) {
    const COUNT: u64 = 2_000;
    let start = || (follower(), (0..COUNT).map(request).collect::<Vec<_>>());
    bencher
        .with_inputs(start)
        .bench_local_values(|((mut raft, mut driver, mut out), requests)| {
            let now = LocalTime::default();
            for envelope in requests {
                raft.step(
                    now,
                    Input::Receive(Inbound::received(envelope)),
                    &mut NoopObserver,
                    &mut out,
                );
                let write = out.write.take().expect("the request contains a new entry");
                let pending = driver.begin(&write).expect("memory does not fail");
                let proof = driver.complete(pending.sync()).expect("memory does not fail");
                let proof = proof.expect("all earlier writes are durable");
                raft.step(now, Input::Durable(proof), &mut NoopObserver, &mut out);
            }
            assert_eq!(raft.state().persistent.log.len(), COUNT);
        });
}

#[divan::bench(args = [1, 64])]
fn sync_entries_in_memory(bencher: Bencher, entries: usize) {
    let (wal, _) = Wal::open(SimulatedDisk::new(), identity(), WalOptions::default()).expect("an empty disk");
    append_to_wal(bencher, wal, entries);
}

#[divan::bench(args = [0, 1 << 20])]
fn sync_a_file_with_preallocated_bytes(bencher: Bencher, room_bytes: u64) {
    let directory = tempfile::tempdir_in(".").expect("the current directory is writable");
    let disk = RealDisk::open(directory.path()).expect("no other process uses a new directory");
    let options = WalOptions {
        segment_bytes: 64 << 20,
        room_bytes,
    };
    append_to_wal(
        bencher,
        Wal::open(disk, identity(), options).expect("an empty disk").0,
        1,
    );
}

fn command() -> Entry {
    Entry::command(TERM, Bytes::from_static(&COMMAND))
}

fn empty_log() -> Log {
    let voters = Configuration::of_voters((1..=3).map(NodeId::new));
    Log::of(Arc::new(voters), Entries::empty(LogIndex::new(1)))
}

fn follower() -> (Raft, Driver<MemoryStore>, Output) {
    let settings = Settings {
        id: OWN,
        incarnation: Incarnation::new(1),
        started: LocalTime::default(),
        election_timeout: Duration::from_millis(150),
        protections: Protections::default(),
        auto_promote: false,
        reroute: false,
        drift_ppm: 0,
        limits: Limits::default(),
        rules: RuleSet::sound(),
    };
    let metadata = Metadata {
        term: TERM,
        vote: None,
    };
    let state = State::recovered(metadata, empty_log(), None);
    let raft = Raft::start(settings, state).expect("the state is valid");
    let (driver, _) = Driver::new(MemoryStore, OWN, Incarnation::new(1));
    (raft, driver, Output::default())
}

fn request(number: u64) -> Envelope {
    let term = if number == 0 { Term::default() } else { TERM };
    let previous = LogPosition::new(LogIndex::new(number), term);
    let request = AppendEntries {
        previous,
        entries: Entries::new(LogIndex::new(number + 1), vec![command()]),
        commit: LogIndex::GENESIS,
        round: Round::default(),
    };
    Envelope {
        from: LEADER,
        to: OWN,
        term: TERM,
        message: Message::AppendEntries(request),
    }
}

fn identity() -> Identity {
    Identity {
        cluster: ClusterId::new(1),
        node: OWN,
    }
}

/// Appends batches to the log. Each is synced before the next one is written.
fn append_to_wal<D: Disk>(bencher: Bencher, mut wal: Wal<D>, entries: usize) {
    let (mut sequence, mut last) = (WriteSequence::default(), 0);
    let batch = vec![command(); entries];
    bencher.bench_local(|| {
        sequence = sequence.next();
        let write = Write {
            sequence,
            metadata: None,
            snapshot: None,
            compact: None,
            truncate: None,
            append: Entries::new(LogIndex::new(last + 1), batch.clone()),
        };
        last += entries as u64;
        let sync = wal.begin(&write).expect("the disk works");
        wal.settle(Wal::<D>::sync(sync).expect("the disk works"));
    });
}
