//! Crashes while a server is founded or joins a cluster.

use raft_consensus::types::disk::Disk;
use raft_consensus::types::{Configuration, NodeId};
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::{Wal, WalOptions};
use raft_server::{Begin, BeginError};

use super::disk::{Fault, TestDisk};
use super::survivors::PowerCut;
use crate::common::storage::{IDENTITY, append, write_through};

fn founders(count: u64) -> Begin {
    Begin::Found(Configuration::of_voters((1..=count).map(NodeId::new)))
}

fn prepare(begin: &Begin, disk: &mut TestDisk) -> Result<Configuration, BeginError> {
    let prepared = begin.clone().prepare(disk, IDENTITY, WalOptions::default());
    prepared.map(|(_, configuration)| configuration)
}

/// Founding and joining can be repeated after any crash, and then the server can continue.
#[test]
fn founding_and_joining_can_be_repeated_after_any_crash() {
    for begin in [founders(3), Begin::Join] {
        let mut cases = 0;
        let mut disk = TestDisk::new(SimulatedDisk::new(), None);
        disk.log = Some(Vec::new());
        let configuration = prepare(&begin, &mut disk).unwrap();
        for at in 0..disk.log.unwrap().len() {
            for fault in [Fault::Before, Fault::After, Fault::SyncError, Fault::Full(7)] {
                let mut disk = TestDisk::new(SimulatedDisk::new(), None).with_fault(at, fault);
                let is_done = prepare(&begin, &mut disk).is_ok();
                let disk = disk.revived();
                let cuts = PowerCut::all(&disk.disk, |_| true);
                let cuts = cuts.iter().map(|cut| disk.after_power_cut(cut.of(&disk.disk)));
                for mut left in cuts.chain([disk.clone()]) {
                    cases += 1;
                    if is_done {
                        assert_eq!(prepare(&Begin::Continue, &mut left).unwrap(), configuration);
                    }
                    assert_eq!(
                        prepare(&begin, &mut left).unwrap(),
                        configuration,
                        "{fault:?} at {at}"
                    );
                    assert_eq!(prepare(&Begin::Continue, &mut left).unwrap(), configuration);
                }
            }
        }
        assert!(cases > 500, "only {cases}");
    }
}

/// A server that has written anything can't be founded again, and can't join as a new one.
#[test]
fn a_server_that_has_run_only_continues() {
    let mut disk = TestDisk::new(SimulatedDisk::new(), None);
    assert!(matches!(
        prepare(&Begin::Continue, &mut disk),
        Err(BeginError::Empty(_))
    ));
    prepare(&founders(3), &mut disk).unwrap();
    let mut wal = Wal::open(&mut disk, IDENTITY, WalOptions::default()).unwrap().0;
    write_through(&mut wal, &append(1, 1, 8));
    drop(wal);
    assert!(matches!(
        prepare(&founders(3), &mut disk),
        Err(BeginError::Exists(_))
    ));
    let refused = prepare(&founders(5), &mut disk).unwrap_err().to_string();
    assert!(
        refused.contains("{1 2 3}") && refused.contains("{1 2 3 4 5}"),
        "{refused}"
    );
    assert!(matches!(
        prepare(&Begin::Join, &mut disk),
        Err(BeginError::OtherOrigin { .. })
    ));
    prepare(&Begin::Continue, &mut disk).unwrap();
    // If only the mark is missing, the log looks like one of an earlier version.
    let names = disk.disk.contents().into_keys();
    for name in names.filter(|name| name != "newest-segment") {
        let mut left = disk.clone();
        left.disk.remove(&name).unwrap();
        for begin in [founders(3), Begin::Continue, Begin::Join] {
            assert!(prepare(&begin, &mut left).is_err(), "{begin:?} without {name}");
        }
    }
}
