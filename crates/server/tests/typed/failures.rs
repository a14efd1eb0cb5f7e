//! A `Machine` whose code is slow, wrong or panics, in a real server.

use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::thread;
use std::time::Duration;

use raft_server::{Machine, Typed, TypedError};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::handle_of;
use crate::common::steady;

const PATIENCE: Duration = Duration::from_secs(60);

static PASSES: AtomicU64 = AtomicU64::new(0);
static IS_READING: AtomicBool = AtomicBool::new(false);

/// Takes long to read, and comes back as another number.
#[derive(Clone, Debug, Default, PartialEq)]
struct Slow(u64);

impl Serialize for Slow {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        PASSES.fetch_add(1, SeqCst);
        self.0.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Slow {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        IS_READING.store(PASSES.load(SeqCst) == 1, SeqCst);
        for _ in (0..2 * PATIENCE.as_millis()).take_while(|_| IS_READING.load(SeqCst)) {
            thread::sleep(Duration::from_millis(1));
        }
        Ok(Self(u64::deserialize(deserializer)? + 1))
    }
}

impl Machine for Slow {
    type Command = ();
    type Answer = ();

    fn apply(&mut self, (): ()) {}
}

#[test]
fn commands_go_on_while_a_snapshot_is_verified_and_a_wrong_one_is_not_stored() {
    let cluster = steady::local(1, Typed::<Slow>::default);
    let server = &cluster.servers()[0];
    let slow = handle_of::<Slow>(server);
    slow.execute(()).wait().unwrap();

    server.take_snapshot();
    server
        .watch()
        .wait_for(|_| IS_READING.load(SeqCst), PATIENCE)
        .unwrap();
    slow.execute(()).wait().unwrap();
    IS_READING.store(false, SeqCst);

    let failure = || server.health().last_snapshot_failure;
    let status = server
        .watch()
        .wait_for(|_| failure().is_some(), PATIENCE)
        .unwrap();
    assert!(failure().unwrap().contains("Slow` would come back changed"));
    assert_eq!(status.snapshot.number(), 0);
}

/// Counts a division before it makes it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Divisions(u64);

impl Machine for Divisions {
    type Command = (u8, u8);
    type Answer = u8;

    fn apply(&mut self, (number, divisor): (u8, u8)) -> u8 {
        self.0 += 1;
        number / divisor
    }
}

#[test]
fn a_panic_names_its_entry_which_can_then_be_skipped_without_a_trace() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = steady::in_directory(1, folder.path(), Typed::<Divisions>::default);
    let server = cluster.wait_for_leader();
    let entry = server.propose_command("(6,3)").wait().unwrap().index.next();
    let waiting = handle_of::<Divisions>(server).until(|_| None::<()>);
    let waiting = waiting.wait_timeout(Duration::from_millis(50)).unwrap_err();

    server.propose_command("(6,0)").wait().unwrap_err();
    let Err(TypedError::Stopped(reason)) = waiting.wait() else {
        panic!("{:?}", server.ended());
    };
    for part in [
        "divide by zero",
        "`(6,0)`",
        &format!("skipping(LogIndex::new({entry}))"),
    ] {
        assert!(reason.to_string().contains(part), "{reason}");
    }
    cluster.shutdown();

    let skipping = || Typed::<Divisions>::default().skipping(entry);
    let cluster = steady::in_directory(1, folder.path(), skipping);
    let count = handle_of::<Divisions>(&cluster.servers()[0]).read(|state| state.0);
    assert_eq!(count.wait().unwrap(), 1);
}
