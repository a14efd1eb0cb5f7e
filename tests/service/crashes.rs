//! Servers crash under load. The answers that clients got must be linearizable, and no acknowledged
//! write may be missing.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use raft_play::linear::{Action, Answer, History, Limits, Operation, Verdict, judge, ron_text};

use super::cluster::{Cluster, SERVERS};
use super::{Answer as Response, PATIENCE, agent, ask, ask_with, patiently, patiently_with};
use crate::common::random::Random;

const CLIENTS: u64 = 6;

/// Clients use a new set of keys after this many operations, so that the history of each key stays
/// short.
const OPERATIONS_PER_KEY: u64 = 300;

/// Time for a server to restart before the next fault.
const RECOVERY: Duration = Duration::from_millis(500);

/// What happens to a server.
#[derive(Clone, Copy, Debug)]
enum Fault {
    /// `kill -9`, and a restart.
    Crash,
    /// The process stands still.
    Pause,
    /// All links to and from the server are cut.
    Partition,
    /// Writes fail. The server ends, and starts again when there is room.
    FullDisk,
}

/// What the clients share.
struct Load {
    addresses: Vec<String>,
    begun: Instant,
    is_over: AtomicBool,
    written: AtomicU64,
    /// The index of the last acknowledged write of the counter.
    counted: AtomicU64,
}

impl Load {
    fn now(&self) -> u64 {
        u64::try_from(self.begun.elapsed().as_nanos()).expect("a short test")
    }

    /// Blocks until clients can write again.
    #[track_caller]
    fn wait_for_progress(&self, fault: Fault) {
        let (begun, before) = (Instant::now(), self.written.load(Ordering::Relaxed));
        // One write per client may have been acknowledged before.
        while self.written.load(Ordering::Relaxed) <= before + CLIENTS {
            assert!(begun.elapsed() < PATIENCE, "no write succeeds after {fault:?}");
            thread::sleep(Duration::from_millis(5));
        }
    }
}

/// What a client has seen.
#[derive(Default)]
struct Report {
    operations: Vec<Operation>,
    /// Keys that were written once, with the acknowledged values.
    acknowledged: BTreeMap<String, String>,
}

/// A client that reads and writes until the load ends. Each request goes to a random server.
fn client(number: u64, load: &Load) -> Report {
    let (agent, mut random, mut report) = (agent(), Random(number), Report::default());
    for count in 0.. {
        if load.is_over.load(Ordering::Relaxed) {
            break;
        }
        let server = &load.addresses[random.below(SERVERS)];
        let value = format!("{number}-{count}");
        if random.one_in(8) {
            let key = format!("once-{value}");
            let written = ask_with(&agent, "PUT", &format!("{server}/kv/{key}"), &[], &value);
            if is_written(written.as_ref()) {
                report.acknowledged.insert(key, value);
            }
            continue;
        }
        let key = format!("key-{}-{}", count / OPERATIONS_PER_KEY, random.below(2));
        let url = format!("{server}/kv/{key}");
        let called = load.now();
        if random.one_in(2) {
            // A failed read says nothing.
            if let Ok((status @ (200 | 404), _, body)) = ask_with(&agent, "GET", &url, &[], "") {
                let value = (status == 200).then_some(body);
                let read = Operation::of(number, key, Action::Get).called(called);
                report
                    .operations
                    .push(read.answered(load.now(), Answer::Value(value)));
            }
            continue;
        }
        let written = ask_with(&agent, "PUT", &url, &[], &value);
        let write = Operation::of(number, key, Action::Set(value)).called(called);
        if is_written(written.as_ref()) {
            report.operations.push(write.answered(load.now(), Answer::Done));
            load.written.fetch_add(1, Ordering::Relaxed);
        } else if !is_without_effect(written.as_ref()) {
            report.operations.push(write);
        }
        if written.is_err() {
            // The server is down.
            thread::sleep(Duration::from_millis(10));
        }
    }
    report
}

fn index_in(tag: Option<&String>) -> u64 {
    tag.expect("an ETag").trim_matches('"').parse().unwrap()
}

/// Increments a counter with conditions in a session, and sends each write at least twice. Returns the
/// values that it has written.
fn counter(number: u64, load: &Load) -> Vec<u64> {
    let (agent, mut random, mut written) = (agent(), Random(number), Vec::new());
    let mut answered = |method: &str, path: &str, headers: &[(&str, &str)], body: &str| {
        let begun = Instant::now();
        loop {
            let url = format!("{}{path}", load.addresses[random.below(SERVERS)]);
            match ask_with(&agent, method, &url, headers, body) {
                Ok(answer) if answer.0 < 500 => return answer,
                problem => assert!(begun.elapsed() < PATIENCE, "{method} {url}: {problem:?}"),
            }
            thread::sleep(Duration::from_millis(10));
        }
    };
    let session: serde_json::Value = serde_json::from_str(&answered("POST", "/sessions", &[], "").2).unwrap();
    let session = session["session"].to_string();
    for serial in (1_u64..).take_while(|_| !load.is_over.load(Ordering::Relaxed)) {
        let (_, tag, text) = answered("GET", "/kv/counter", &[], "");
        let condition = tag
            .as_deref()
            .map_or(("If-None-Match", "*"), |tag| ("If-Match", tag));
        let (next, serial) = (text.parse().unwrap_or(0) + 1, serial.to_string());
        let headers = [
            condition,
            ("Raft-Session", &session),
            ("Raft-Serial", &serial),
            ("Raft-Acknowledged", &serial),
        ];
        let first = answered("PUT", "/kv/counter", &headers, &next.to_string());
        if first.0 != 412 {
            load.counted
                .fetch_max(index_in(first.1.as_ref()), Ordering::SeqCst);
            written.push(next);
        }
        assert_eq!(answered("PUT", "/kv/counter", &headers, &next.to_string()), first);
    }
    written
}

/// Waits for the counter, which is never deleted.
fn waiter(number: u64, load: &Load) {
    let (agent, mut random) = (agent(), Random(number));
    while !load.is_over.load(Ordering::Relaxed) {
        let counted = load.counted.load(Ordering::SeqCst);
        let after = counted.saturating_sub(random.next() % 2);
        let server = &load.addresses[random.below(SERVERS)];
        match ask_with(
            &agent,
            "GET",
            &format!("{server}/kv/counter?after={after}&wait=0"),
            &[],
            "",
        ) {
            Ok((200, tag, _)) => assert!(index_in(tag.as_ref()) > after),
            Ok((304, ..)) => assert_eq!(after, counted, "a change was acknowledged before"),
            Ok((404, ..)) => panic!("after {after}, the counter is missing"),
            Ok(_) | Err(_) => {}
        }
        thread::sleep(Duration::from_millis(5));
    }
}

fn is_written(response: Result<&Response, &ureq::Error>) -> bool {
    matches!(response, Ok((201 | 204, ..)))
}

/// True if the request can't have had an effect, so that it does not belong in the history.
fn is_without_effect(response: Result<&Response, &ureq::Error>) -> bool {
    match response {
        Ok((_, _, body)) => body.contains(r#""effect":"none""#),
        Err(ureq::Error::ConnectionFailed) => true,
        Err(ureq::Error::Io(error)) => error.kind() == std::io::ErrorKind::ConnectionRefused,
        Err(_) => false,
    }
}

fn cause(fault: Fault, server: usize, cluster: &mut Cluster, random: &mut Random) {
    // Shorter and longer than an election timeout.
    let pause = Duration::from_millis(200 + random.next() % 3000);
    match fault {
        Fault::Crash => {
            cluster.kill(server);
            if random.one_in(2) {
                thread::sleep(pause);
            }
            cluster.run(server);
        }
        Fault::Pause => {
            cluster.pause(server);
            thread::sleep(pause);
            cluster.resume(server);
        }
        Fault::Partition => {
            cluster.isolate(server);
            thread::sleep(pause);
            cluster.heal();
        }
        Fault::FullDisk => {
            cluster.fill_disk(server, random.next() % 4096);
            cluster.wait_for_end(server);
            cluster.run(server);
        }
    }
}

fn check(faults: impl Iterator<Item = Fault>, seed: u64) {
    let directory = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(directory.path());
    let load = Load {
        addresses: (0..SERVERS).map(|server| cluster.http(server)).collect(),
        begun: Instant::now(),
        is_over: AtomicBool::new(false),
        written: AtomicU64::new(0),
        counted: AtomicU64::new(0),
    };
    let mut random = Random(seed);
    let reports: Vec<Report> = thread::scope(|scope| {
        let clients: Vec<_> = (0..CLIENTS)
            .map(|number| {
                let load = &load;
                scope.spawn(move || client(number, load))
            })
            .collect();
        let load = &load;
        let counters = [CLIENTS, CLIENTS + 1].map(|number| scope.spawn(move || counter(number, load)));
        scope.spawn(move || waiter(CLIENTS + 2, load));
        // If an assertion fails, the clients must end, too.
        let end = EndOfLoad(load);
        for (number, fault) in faults.enumerate() {
            load.wait_for_progress(fault);
            let server = random.below(SERVERS);
            println!(
                "{:.1?}: {number}: {fault:?} of S{}",
                load.begun.elapsed(),
                server + 1
            );
            cause(fault, server, &mut cluster, &mut random);
            thread::sleep(RECOVERY);
            load.wait_for_progress(fault);
        }
        drop(end);
        let mut counted = counters.map(|counter| counter.join().unwrap()).concat();
        counted.sort_unstable();
        assert!(
            counted.iter().copied().eq(1..=counted.len() as u64),
            "{counted:?}"
        );
        clients.into_iter().map(|client| client.join().unwrap()).collect()
    });
    let (agent, acknowledged) = (agent(), reports.iter().flat_map(|report| &report.acknowledged));
    for (key, value) in acknowledged {
        let url = format!("{}/kv/{key}", load.addresses[random.below(SERVERS)]);
        let (_, _, found) = patiently_with(&agent, "GET", &url, &[], "");
        assert_eq!(found, *value, "{key} was acknowledged");
    }
    let history = History {
        operations: reports.into_iter().flat_map(|report| report.operations).collect(),
        ..History::default()
    };
    println!("{} operations", history.operations.len());
    if judge(&history, Limits::default()).verdict() != Verdict::Linearizable {
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("crashes.ron");
        std::fs::write(&file, ron_text(&history)).unwrap();
        panic!("not linearizable: raft-play check-history {}", file.display());
    }
}

struct EndOfLoad<'a>(&'a Load);

impl Drop for EndOfLoad<'_> {
    fn drop(&mut self) {
        self.0.is_over.store(true, Ordering::Relaxed);
    }
}

/// Its server sees that the connection is closed, so it need not wait for the next leader.
#[test]
fn a_forwarded_write_fails_as_soon_as_the_leader_has_crashed() {
    let directory = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start(directory.path());
    assert_eq!(patiently("PUT", &(cluster.http(0) + "/kv/x"), &[], "1").0, 201);
    let status = |address: &str| -> serde_json::Value {
        let (_, _, text) = patiently("GET", &format!("{address}/status"), &[], "");
        serde_json::from_str(&text).unwrap()
    };
    let leader = status(&cluster.http(0))["leader"].as_u64().expect("a leader");
    let leader = usize::try_from(leader).unwrap() - 1;
    let follower = cluster.http((leader + 1) % SERVERS);
    let term = status(&follower)["term"].clone();

    cluster.pause(leader);
    let (code, _, body) = thread::scope(|scope| {
        let write = scope.spawn(|| ask("PUT", &format!("{follower}/kv/x"), &[], "2").unwrap());
        while status(&follower)["open_requests"] == 0 && !write.is_finished() {
            thread::sleep(Duration::from_millis(5));
        }
        cluster.kill(leader);
        write.join().unwrap()
    });
    assert_eq!(code, 504, "{body}");
    assert!(body.contains(r#""effect":"unknown""#), "{body}");
    assert_eq!(status(&follower)["term"], term, "it has waited for an election");
    assert_eq!(patiently("PUT", &format!("{follower}/kv/x"), &[], "3").0, 204);
}

#[test]
fn no_acknowledged_write_is_lost_when_servers_crash() {
    check([Fault::Crash; 4].into_iter(), 1);
}

/// Takes ten minutes. `RAFT_PLAY_SEED` chooses other faults.
#[test]
#[ignore = "takes ten minutes"]
fn no_acknowledged_write_is_lost_in_a_hundred_faults() {
    let seed = std::env::var("RAFT_PLAY_SEED").map_or(1, |seed| seed.parse().expect("a number"));
    let mut random = Random(seed);
    let faults = [Fault::Crash, Fault::Pause, Fault::Partition, Fault::FullDisk];
    check((0..100).map(|_| random.one_of(&faults)), seed + 1);
}
