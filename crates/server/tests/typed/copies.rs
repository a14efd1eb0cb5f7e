//! Another thread encodes a clone of the state.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use raft_consensus::types::LogIndex;
use raft_server::machine::StateMachine;
use raft_server::{Machine, Typed};
use serde::{Deserialize, Serialize, Serializer};

use super::encoding::{Value, snapshot_of};
use super::handle_of;
use crate::common::steady;

const PATIENCE: Duration = Duration::from_secs(60);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Copied<V> {
    numbers: Arc<Vec<u8>>,
    other: V,
}

impl<V: Value + Default> Machine for Copied<V> {
    type Command = u8;
    type Answer = ();

    fn apply(&mut self, number: u8) {
        Arc::make_mut(&mut self.numbers).push(number);
    }
}

/// Each serialization of a [`Gate`] takes two messages: one when it begins, and one before it ends.
static GATE: LazyLock<(Sender<()>, Receiver<()>)> = LazyLock::new(|| bounded(0));

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
struct Gate;

impl Serialize for Gate {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        for _ in 0..2 {
            GATE.1.recv_timeout(PATIENCE).unwrap();
        }
        serializer.serialize_unit()
    }
}

#[test]
fn commands_run_while_the_copy_is_encoded_and_stay_out_of_the_snapshot() {
    let advance_gate = || GATE.0.send_timeout((), PATIENCE).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let start = || steady::in_directory(1, folder.path(), Typed::<Copied<Gate>>::default);
    let cluster = start();
    let server = &cluster.servers()[0];
    let handle = handle_of::<Copied<Gate>>(server);
    handle.execute(1).wait().unwrap();

    server.take_snapshot();
    advance_gate();
    handle.execute(2).wait_timeout(PATIENCE / 6).unwrap().unwrap();

    // The check serializes a decoded copy, too.
    (0..3).for_each(|_| advance_gate());
    let watch = server.watch();
    let status = watch.wait_for(|status| status.snapshot > LogIndex::GENESIS, PATIENCE);
    assert!(status.is_some());
    cluster.shutdown();

    // If the snapshot had the second command, the replay would repeat it.
    let cluster = start();
    let handle = handle_of::<Copied<Gate>>(&cluster.servers()[0]);
    let numbers = handle.read(|state| state.numbers.to_vec());
    assert_eq!(numbers.wait().unwrap(), [1, 2]);
}

#[test]
fn each_reader_of_a_snapshot_gets_all_of_it() {
    let mut machine = Typed::<Copied<()>>::default();
    machine.apply(b"7");

    let first = snapshot_of(&mut machine).unwrap();
    machine.apply(b"8");

    assert_eq!(first, b"(numbers:[7],other:())");
    assert_eq!(machine.snapshot().unwrap().into_bytes().unwrap(), first);
}

#[test]
fn copy_that_cannot_be_restored_gets_no_snapshot() {
    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
    struct Forgetful {
        #[serde(skip_serializing_if = "Vec::is_empty")]
        list: Vec<u8>,
    }

    let cluster = steady::local(1, Typed::<Copied<Forgetful>>::default);
    let server = &cluster.servers()[0];
    let handle = handle_of::<Copied<Forgetful>>(server);
    handle.execute(1).wait().unwrap();

    server.take_snapshot();

    let has_failed = |_: &_| server.health().snapshot_failures > 0;
    assert!(server.watch().wait_for(has_failed, PATIENCE).is_some());
    let reason = server.health().last_snapshot_failure.unwrap();
    assert!(reason.contains("`list`"), "{reason}");
    handle.execute(2).wait().unwrap();
}
