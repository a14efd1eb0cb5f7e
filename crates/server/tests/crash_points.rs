//! Crashes at every disk operation, and checks of what is recovered afterwards.
//!
//! Each row of `families` is a sequence of writes of the log store.
//! Each row runs with one pending write at a time, with three, and with three that complete
//! in reverse order. At each disk operation, the test tries a crash before it, a crash after it, a
//! failed sync and a full disk. `survivors` lists what can then be left on the disk. The test
//! recovers from each of these states, recovers again, crashes during the recovery, and continues
//! the log. `matrix::Promise` lists what must hold.
//!
//! The long version tries every state that the disk model allows: `tools/long-tests crash_points::`.

mod disk;
mod families;
mod flips;
mod founding;
mod matrix;
mod mutants;
mod survivors;

use std::time::Instant;

use std::fs;

use crate::common::storage::{IDENTITY, Model, write_through};
use families::{Row, rows};
use flips::{Class, Image};
use matrix::{Broken, Effort, Flow, Promise, Tally, Walk};
use mutants::{Label, Mutant};
use raft_server::storage::contents;
use raft_server::storage::real::RealDisk;
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::Wal;

fn walked(row: &Row, efforts: [Effort; 3]) -> Tally {
    let mut sum = Tally::default();
    for (flow, effort) in Flow::ALL.into_iter().zip(efforts) {
        let mut walk = Walk::new(row, flow, None, effort);
        if let Err(broken) = walk.everything() {
            panic!("{broken}");
        }
        sum.points += walk.tally.points;
        sum.cases += walk.tally.cases;
        sum.recoveries += walk.tally.recoveries;
        sum.errors += walk.tally.errors;
        sum.torn += walk.tally.torn;
    }
    sum
}

/// Crashes in every `step`th row.
fn assert_promises_hold(step: usize) {
    for row in rows().into_iter().step_by(step) {
        let begun = Instant::now();
        let tally = walked(&row, [Effort::Quick, Effort::Quick, Effort::Glance]);
        println!("{:22} {tally:?} {:?}", row.name, begun.elapsed());
        let is_whole = tally.cases >= row.floor && tally.recoveries > 1_000 && tally.errors > 50;
        assert!(is_whole && tally.torn > 1_000, "{}: only {tally:?}", row.name);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_crash_in_some_rows_breaks_a_promise() {
    assert_promises_hold(4);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_crash_breaks_a_promise() {
    assert_promises_hold(1);
}

#[test]
#[ignore = "minutes; see the top of this file"]
fn no_crash_of_all_that_there_can_be_breaks_a_promise() {
    for row in rows() {
        let begun = Instant::now();
        let tally = walked(&row, [Effort::Thorough; 3]);
        println!("{:22} {tally:?} {:?}", row.name, begun.elapsed());
    }
}

/// Flips the chosen bits in the files of all rows, one at a time, and prints the effects.
fn flip(chosen: impl Fn(usize) -> bool) -> u64 {
    let mut total = 0;
    for row in rows() {
        for flow in [Flow::OneByOne, Flow::ThreeAtOnce] {
            let mut like_a_tear = 0;
            for ((file, class), (count, first, last)) in Image::of(&row, flow).flip(&chosen) {
                println!(
                    "{:22} {flow:?}: {file}: {count} {class:?}, bytes {first} to {last}",
                    row.name
                );
                // An unreadable mark is ignored, and the previous one is still valid.
                let is_needless = file.starts_with("snapshot-") || file == "newest-segment";
                let is_old = class == Class::Harmless && is_needless;
                assert!(is_old || class != Class::Harmless, "{}: {file}", row.name);
                like_a_tear += u64::from(class == Class::LikeATear);
                total += count;
            }
            assert_eq!(
                like_a_tear, 1,
                "{}: the end of the last segment, and nothing else",
                row.name
            );
        }
    }
    total
}

/// A flipped bit must be detected, with two exceptions. It can be in a snapshot that is no longer
/// needed. Or it can look like an incomplete write, which is only possible in the last batches.
/// Synced data before the last mark is never lost unnoticed.
#[test]
#[ignore = "slow; ./check runs it"]
fn a_flipped_bit_never_loses_in_silence_what_is_marked_as_synced() {
    assert!(flip(|bit| bit % 8 == bit / 8 % 8) > 10_000);
}

/// The same for one bit of every fifth byte.
#[test]
fn some_flipped_bits_never_lose_in_silence_what_is_marked_as_synced() {
    assert!(flip(|bit| bit % 8 == bit / 8 % 8 && (bit / 8).is_multiple_of(5)) > 2_000);
}

#[test]
#[ignore = "a minute; every bit of every row"]
fn no_flipped_bit_at_all_loses_in_silence_what_is_marked_as_synced() {
    assert!(flip(|_| true) > 80_000);
}

/// Returns the first guarantee that a mutant violates, and the name of the row that detects it.
fn found(mutant: Mutant) -> Option<(&'static str, Broken)> {
    for row in rows() {
        for flow in Flow::ALL {
            if let Err(broken) = Walk::new(&row, flow, Some(mutant), Effort::Glance).everything() {
                return Some((row.name, broken));
            }
        }
    }
    None
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_fault_of_a_store_is_found_and_is_what_its_label_says() {
    for mutant in Mutant::ALL {
        let begun = Instant::now();
        let found = found(mutant);
        let told = found.as_ref().map(|(row, broken)| format!("{row}: {broken}"));
        println!("{mutant:?}, {:?}: {told:?} {:?}", mutant.label(), begun.elapsed());
        let promise = found.map(|(_, broken)| broken.promise);
        let is_as_labelled = match mutant.label() {
            Label::Safety => promise.is_some_and(|promise| promise != Promise::Room),
            Label::Liveness => promise == Some(Promise::Room),
            Label::Equivalent => promise.is_none(),
        };
        assert!(
            is_as_labelled,
            "{mutant:?} is labelled {:?}, and breaks {promise:?}",
            mutant.label()
        );
    }
}

/// The real disk must contain the same bytes as the simulated one.
#[test]
fn the_same_writes_leave_the_same_files_on_a_real_disk() {
    for row in rows() {
        let directory = tempfile::tempdir().unwrap();
        let mut real = RealDisk::open(directory.path()).unwrap();
        let mut simulated = SimulatedDisk::new();
        for (write, state) in row.writes.iter().zip(row.states().into_iter().skip(1)) {
            // Reopen the log for each write, as a restarted process would.
            let mut wal = Wal::open(real, IDENTITY, row.options).unwrap().0;
            let mut model = Wal::open(simulated, IDENTITY, row.options).unwrap().0;
            write_through(&mut wal, write);
            write_through(&mut model, write);
            (real, simulated) = (wal.into_disk(), model.into_disk());
            assert_eq!(contents(&real).unwrap(), simulated.contents(), "{}", row.name);
            assert_eq!(
                Model::of(&Wal::inspect(&real, IDENTITY).unwrap()),
                state,
                "{}",
                row.name
            );
        }
        for (name, bytes) in simulated.contents() {
            assert_eq!(fs::read(directory.path().join(&name)).unwrap(), bytes, "{name}");
        }
    }
}
