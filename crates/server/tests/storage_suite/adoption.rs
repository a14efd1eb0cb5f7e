//! Directories of the first release, and directories that have lost a part of their data.

use raft_consensus::types::Configuration;
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::{Begin, BeginError};

use super::dying::Dying;
use crate::common::storage::{
    IDENTITY, MARK, Model, ONE_SEGMENT, append, disk_with, every_power_cut, open, state_after,
};

#[test]
fn adoption_survives_a_crash_at_any_step() {
    let writes = [append(1, 1, 10), append(2, 1, 10)];
    let found = || Begin::Found(Configuration::of_voters([IDENTITY.node]));
    let mut files = disk_with(&writes).0.contents();
    files.insert("starts".to_owned(), b"1".to_vec());
    let damaged = found().prepare(
        SimulatedDisk::from_contents(files.clone()).unwrap(),
        IDENTITY,
        ONE_SEGMENT,
    );
    assert!(matches!(damaged, Err(BeginError::Lost { .. })));
    files.remove(MARK);
    let is_enough = |left| {
        let mut dying = Dying {
            disk: SimulatedDisk::from_contents(files.clone()).unwrap(),
            left,
        };
        let is_adopted = found().prepare(&mut dying, IDENTITY, ONE_SEGMENT).is_ok();
        every_power_cut(&dying.disk, |disk| {
            let begin = if is_adopted || disk.contents().contains_key("origin") {
                Begin::Continue
            } else {
                found()
            };
            let (disk, founders) = begin.prepare(disk, IDENTITY, ONE_SEGMENT).unwrap();
            assert_eq!(Begin::Found(founders), found());
            assert_eq!(Model::of(&open(disk).1), state_after(&writes));
        });
        is_adopted
    };
    assert!((0..20).position(is_enough) > Some(2));
}

#[test]
fn a_log_without_its_header_is_lost() {
    let found = Begin::Found(Configuration::of_voters([IDENTITY.node]));
    let (disk, _) = found
        .prepare(SimulatedDisk::new(), IDENTITY, ONE_SEGMENT)
        .unwrap();

    for content in ["", "junk"] {
        let mut files = disk.contents();
        files.insert("wal-0000000001.log".to_owned(), content.into());
        files.insert(MARK.to_owned(), content.into());
        let damaged_disk = SimulatedDisk::from_contents(files).unwrap();

        let result = Begin::Continue.prepare(damaged_disk, IDENTITY, ONE_SEGMENT);
        assert!(matches!(result, Err(BeginError::Lost { .. })), "{content:?}");
    }
}
