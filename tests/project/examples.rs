//! Runs the examples and checks their output.

use raft_consensus::types::{Configuration, LogIndex, NodeId};
use raft_server::machine::StateMachine;

#[expect(dead_code, reason = "an example's `main` prints what its test reads")]
#[path = "../../examples/bank.rs"]
mod bank;
#[expect(dead_code, reason = "an example's `main` prints what its test reads")]
#[path = "../../examples/kv_server.rs"]
mod kv_server;
#[expect(dead_code, reason = "the test needs only the store")]
#[path = "../../examples/own_store.rs"]
pub mod own_store;

#[test]
fn the_bank_example_keeps_its_total_balance() {
    let story = bank::story().expect("three nodes can be started");
    assert_eq!(
        story,
        [
            "open ann 100: ann has 100",
            "open bob 20: bob has 20",
            "move ann bob 30: ann has 70, bob has 50",
            "move bob eve 10: refused: no such receiver",
            "sum by Log: 120",
            "sum by Index: 120",
            "sum by Lease: 120",
            "a session: s7",
            "move ann bob 10: ann has 60, bob has 60",
            "the same again: ann has 60, bob has 60",
            "move bob ann 5: bob has 55, ann has 65",
            "sum by Index: 120",
        ]
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_kv_example_keeps_its_data_across_a_restart() {
    let story = kv_server::story().expect("three servers can be started");
    assert_eq!(
        story,
        [
            "100 commands are on the disks of a majority",
            "S1 is down, and the others go on",
            "S1 is back: key-7=without-S1",
            "S1 is back: key-9=99",
        ]
    );
}

#[test]
fn the_bank_snapshot_survives_odd_names_and_large_balances() {
    let mut bank = bank::Bank::default();
    for command in ["open a\nb 1", "open x 18446744073709551615", "open y 1"] {
        bank.apply(command.as_bytes());
    }
    bank.perform_snapshot(LogIndex::new(3)).wait().unwrap();

    let mut restored = bank::Bank::default();
    restored.restore(&mut bank.snapshot().unwrap().reader).unwrap();
    assert_eq!(restored.query(b""), "18446744073709551616");
}

#[test]
fn the_example_store_truncates_a_torn_write() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("log"), b"(None,No\xc3").unwrap();
    let founders = Configuration::of_voters([NodeId::new(1)]);
    own_store::open(folder.path(), &founders).unwrap();
    assert_eq!(std::fs::read(folder.path().join("log")).unwrap(), b"");
}

#[test]
fn the_manual_quotes_the_seats_example_verbatim() {
    let example = include_str!("../../examples/seats.rs");
    let (_, code) = example.split_once("\n\n").expect("a comment comes first");
    assert!(include_str!("../../docs/LIBRARY.md").contains(code));
    assert!(example.lines().count() <= 80);
}
