//! Snapshots in the log store: which entries they replace, which entries stay, and which writes are
//! refused.

use raft_consensus::durable::{Store, Write};
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{LogIndex, LogPosition, NodeId, Snapshot, SnapshotData};
use raft_server::storage::real::RealDisk;
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::{
    Evidence, Identity, OpenError, OutOfPlace, SnapshotDamage, Wal, WalError, WalOptions,
};

use crate::common::storage::*;

const SNAPSHOT: &str = "snapshot-0000000001.snap";

/// Returns five writes. Their entries have the terms 1, 1, 2, 2 and 3.
fn five() -> Vec<Write> {
    let terms = [1, 1, 2, 2, 3];
    (1..)
        .zip(terms)
        .map(|(index, term)| append(index, term, 30))
        .collect()
}

/// Executes these writes, with a power failure and a restart after each. Checks the recovered
/// state.
fn comes_back<D: Disk>(mut disk: D, reopen: impl Fn(D) -> D, writes: &[Write], segment_bytes: u64) -> D {
    let options = WalOptions {
        segment_bytes,
        ..WalOptions::default()
    };
    let mut model = Model::default();
    for write in writes {
        let (mut wal, recovered) = Wal::open(disk, IDENTITY, options).unwrap();
        assert_eq!((Model::of(&recovered), recovered.cut), (model.clone(), None));
        write_through(&mut wal, write);
        model.apply(write);
        let seen = Wal::inspect(wal.disk(), IDENTITY).unwrap();
        assert_eq!(Model::of(&seen), model, "a reader sees it");
        disk = reopen(wal.into_disk());
    }
    assert_eq!(Model::of(&Wal::inspect(&disk, IDENTITY).unwrap()), model);
    disk
}

fn after_a_power_cut(mut disk: SimulatedDisk) -> SimulatedDisk {
    disk.power_cut_losing_everything();
    disk
}

#[test]
fn compaction_drops_what_the_snapshot_stands_for_and_keeps_what_follows() {
    let compactions = [
        (position(2, 1), 3, "within a run of one term's end"),
        (position(3, 2), 2, "inside a term"),
        (position(5, 3), 0, "at the end"),
        (position(9, 3), 0, "past the end"),
        (position(3, 1), 0, "where another term stands"),
        (position(0, 0), 5, "of nothing"),
    ];
    for (last, left, case) in compactions {
        for segment_bytes in [150, 1 << 20] {
            let mut writes = five();
            writes.push(compact(last, 70));
            let model = state_after(&writes);
            assert_eq!((model.entries.len(), model.base), (left, last), "{case}");
            writes.push(append(model.last_index().number() + 1, 4, 10));
            writes.push(nothing());
            comes_back(SimulatedDisk::new(), after_a_power_cut, &writes, segment_bytes);
        }
    }
}

#[test]
fn a_log_with_snapshots_comes_back_from_a_real_disk() {
    let directory = tempfile::tempdir().unwrap();
    let open = || RealDisk::open(directory.path()).unwrap();
    let reopen = |disk| {
        drop(disk);
        open()
    };
    let mut writes = five();
    writes.extend([
        compact(position(3, 2), 3000),
        append(6, 3, 9),
        compact(position(6, 3), 0),
        append(7, 4, 9),
    ]);
    let disk = comes_back(open(), reopen, &writes, 1 << 20);
    assert_eq!(
        disk.list().unwrap(),
        [MARK, "snapshot-0000000002.snap", "wal-0000000003.log"]
    );
}

#[test]
fn a_snapshot_without_a_compaction_takes_nothing_from_the_log() {
    let mut writes = five();
    for last in [position(3, 2), position(5, 3), position(4, 2)] {
        writes.push(Write {
            compact: None,
            ..compact(last, 50)
        });
    }
    writes.push(Write {
        snapshot: None,
        ..compact(position(2, 1), 0)
    });
    assert_eq!(state_after(&writes).entries.len(), 3);
    comes_back(SimulatedDisk::new(), after_a_power_cut, &writes, 1 << 20);
}

#[test]
fn a_log_that_began_anew_is_read_without_the_segments_before() {
    let options = WalOptions {
        segment_bytes: 1 << 20,
        ..WalOptions::default()
    };
    let (mut wal, _) = Wal::open(SimulatedDisk::new(), IDENTITY, options).unwrap();
    let mut writes = five();
    writes.extend([
        Write {
            compact: None,
            ..compact(position(9, 9), 10)
        },
        // This is in the second segment. Its header still refers to five earlier entries.
        Write {
            snapshot: None,
            ..compact(position(3, 9), 0)
        },
    ]);
    writes.extend((4..=8).map(|index| append(index, 9, 10)));
    writes.extend([compact(position(6, 9), 10), nothing()]);
    for write in &writes {
        write_through(&mut wal, write);
    }
    let names: Vec<_> = wal.disk().contents().into_keys().collect();
    assert_eq!(
        names,
        [MARK, "snapshot-0000000002.snap", SECOND, "wal-0000000003.log"]
    );
    assert_eq!(Model::of(&open(wal.into_disk()).1), state_after(&writes));
}

#[test]
fn all_parts_of_a_write_take_effect_in_order() {
    let mut writes = five();
    writes.push(Write {
        metadata: Some(metadata(7, Some(1))),
        truncate: Some(LogIndex::new(4)),
        append: append(4, 7, 20).append,
        ..compact(position(2, 1), 10)
    });
    assert_eq!(state_after(&writes).entries.len(), 2);
    comes_back(SimulatedDisk::new(), after_a_power_cut, &writes, 1 << 20);
}

#[test]
fn what_no_snapshot_stands_for_is_not_dropped() {
    let only = |through| Write {
        snapshot: None,
        ..compact(through, 0)
    };
    let refused = |writes: &[Write], write: &Write| {
        let (disk, _) = disk_with(writes);
        let (mut wal, _) = open(disk);
        // The first write after a snapshot starts a new segment.
        write_through(&mut wal, &nothing());
        let before = wal.disk().contents();
        let Err(WalError::OutOfPlace(reason)) = wal.begin(write) else {
            panic!("{write:?} was accepted");
        };
        assert_eq!(wal.disk().contents(), before);
        assert_eq!(wal.image(), None);
        reason
    };
    let mut writes = five();
    let without = refused(&writes, &only(position(2, 1)));
    let (through, snapshot) = (position(2, 1), None);
    assert_eq!(without, OutOfPlace::Compact { through, snapshot });
    assert_eq!(
        without.to_string(),
        "compaction up to index 2 (term 1) without a snapshot"
    );
    writes.push(compact(position(2, 1), 9));
    let past = refused(&writes, &only(position(3, 2)));
    assert_eq!(
        past.to_string(),
        "compaction up to index 3 (term 2), but the current snapshot ends at 2"
    );
    let back = refused(&writes, &compact(position(1, 1), 9));
    let (last, base) = (position(1, 1), position(2, 1));
    assert_eq!(back, OutOfPlace::Snapshot { last, base });
    let from = LogIndex::new(2);
    assert!(matches!(
        refused(&writes, &replace(2, 9, 1)),
        OutOfPlace::Truncate { from: found, .. } if found == from
    ));
    // Entries that were removed before must not reappear.
    writes.push(only(position(1, 1)));
    comes_back(SimulatedDisk::new(), after_a_power_cut, &writes, 1 << 20);
}

#[test]
fn files_that_are_no_longer_needed_go() {
    for (trailing, every, segment_bytes) in [(0, 1, 300), (2, 3, 300), (5, 4, 1 << 20), (30, 10, 200)] {
        let options = WalOptions {
            segment_bytes,
            ..WalOptions::default()
        };
        let (mut wal, _) = Wal::open(SimulatedDisk::new(), IDENTITY, options).unwrap();
        let mut most = 0;
        for index in 1..=300 {
            write_through(&mut wal, &append(index, 1, 50));
            if index % every == 0 && index > trailing {
                let write = Write {
                    snapshot: Some(snapshot(position(index, 1), 100)),
                    compact: Some(position(index - trailing, 1)),
                    ..nothing()
                };
                write_through(&mut wal, &write);
            }
            let files = wal.disk().contents();
            let snapshots = files.keys().filter(|name| name.starts_with("snapshot")).count();
            assert!(snapshots <= 2, "{files:?}");
            most = most.max(files.len() - snapshots);
        }
        // One segment for every few entries, and a few that are deleted when the next one starts.
        let bound = (usize::try_from(trailing + every).unwrap() * 2 + 4).min(50);
        assert!(most <= bound, "{most} segments, {trailing} trailing entries");
        let numbers = wal.segment().number();
        assert!(numbers > 30, "only {numbers} segments were ever made");
    }
}

/// Returns a log without its first segments. It has a snapshot up to entry 3 of 5, and one more
/// entry.
fn compacted() -> (SimulatedDisk, Model) {
    let mut writes = five();
    writes.extend([compact(position(3, 2), 40), append(6, 3, 9)]);
    let options = WalOptions {
        segment_bytes: 150,
        ..WalOptions::default()
    };
    let (mut wal, _) = Wal::open(SimulatedDisk::new(), IDENTITY, options).unwrap();
    for write in &writes {
        write_through(&mut wal, write);
    }
    (wal.into_disk(), state_after(&writes))
}

#[test]
fn a_log_begins_where_its_first_segment_does() {
    let (disk, model) = compacted();
    let names: Vec<_> = disk.contents().into_keys().collect();
    let expected = [
        "wal-0000000004.log",
        "wal-0000000005.log",
        "wal-0000000006.log",
        "wal-0000000007.log",
    ];
    assert_eq!(names, [&[MARK, SNAPSHOT], &expected[..]].concat());
    assert_eq!(Model::of(&Wal::inspect(&disk, IDENTITY).unwrap()), model);
    // Later segments must not be missing.
    for gone in 0..expected.len() - 1 {
        let mut files = disk.contents();
        files.retain(|name, _| !expected[..=gone].contains(&name.as_str()));
        let error = Wal::inspect(&SimulatedDisk::from_contents(files).unwrap(), IDENTITY).unwrap_err();
        assert!(
            matches!(&error, OpenError::Missing { file } if file == expected[gone]),
            "{error}"
        );
    }
    for gap in &expected[1..3] {
        let mut files = disk.contents();
        files.remove(*gap);
        let error = Wal::inspect(&SimulatedDisk::from_contents(files).unwrap(), IDENTITY).unwrap_err();
        assert!(
            matches!(&error, OpenError::Missing { file } if file == gap),
            "{error}"
        );
    }
    let only_the_snapshot = [(SNAPSHOT.into(), disk.contents()[SNAPSHOT].clone())];
    let only_the_snapshot = SimulatedDisk::from_contents(only_the_snapshot.into()).unwrap();
    let error = Wal::open(only_the_snapshot, IDENTITY, ONE_SEGMENT).unwrap_err();
    assert!(
        matches!(&error, OpenError::Missing { file } if file == FIRST),
        "{error}"
    );
}

#[test]
fn the_header_of_the_first_segment_must_be_sound_even_where_nothing_follows_it() {
    let (disk, _) = disk_with(&[append(1, 1, 9), compact(position(1, 1), 9), nothing()]);
    let header = usize::try_from(open(disk.clone()).0.end()).unwrap() - 32;
    let mut files = disk.contents();
    files.get_mut(SECOND).unwrap().truncate(header);
    let shortened = SimulatedDisk::from_contents(files).unwrap();
    assert!(
        Wal::inspect(&shortened, IDENTITY).is_ok(),
        "the header alone says it all"
    );
    for bit in 0..header as u64 * 8 {
        let error =
            Wal::inspect(&flipped(&shortened, SECOND, bit / 8, 1 << (bit % 8)), IDENTITY).unwrap_err();
        assert!(
            matches!(
                &error,
                OpenError::Damaged {
                    evidence: Evidence::First,
                    ..
                }
            ),
            "bit {bit}: {error}"
        );
    }
}

#[test]
fn what_is_left_over_is_ignored_and_removed() {
    let (disk, model) = compacted();
    let clean = disk.contents();
    let mut littered = clean.clone();
    let old = clean["wal-0000000004.log"].clone();
    for name in ["wal-0000000001.log", "wal-0000000002.log"] {
        littered.insert(name.into(), old.clone());
    }
    for name in [
        "snapshot-0000000002.snap",
        "snapshot-0000000002.tmp",
        "snapshot-0000000001.tmp",
    ] {
        littered.insert(name.into(), b"half of it".to_vec());
    }
    littered.insert("notes".into(), b"somebody else's".to_vec());
    let littered = SimulatedDisk::from_contents(littered).unwrap();
    assert_eq!(Model::of(&Wal::inspect(&littered, IDENTITY).unwrap()), model);
    let (mut wal, recovered) = open(littered);
    assert_eq!(Model::of(&recovered), model);
    let mut left = wal.disk().contents();
    left.remove("notes").expect("what belongs to others stays");
    assert_eq!(left, clean);
    write_through(&mut wal, &compact(position(6, 3), 12));
    assert_eq!(Model::of(&open(wal.into_disk()).1).base, position(6, 3));
}

#[test]
fn a_snapshot_that_is_not_there_or_not_sound_is_refused() {
    let (disk, _) = compacted();
    let last = position(3, 2);
    let error_after = |change: &dyn Fn(&mut Vec<u8>)| {
        let mut files = disk.contents();
        change(files.get_mut(SNAPSHOT).unwrap());
        Wal::inspect(&SimulatedDisk::from_contents(files).unwrap(), IDENTITY).unwrap_err()
    };
    assert_eq!(
        error_after(&|bytes| bytes[90] ^= 1).to_string(),
        format!(
            "{SNAPSHOT}: damaged at byte 12, the snapshot up to index 3 (term 2): the checksum does not match; {LOST}"
        )
    );
    assert_eq!(
        error_after(&|bytes| bytes.truncate(10)).to_string(),
        format!(
            "{SNAPSHOT}: damaged at byte 10, the snapshot up to index 3 (term 2): it has 10 bytes and must have {}; {LOST}",
            disk.contents()[SNAPSHOT].len()
        )
    );
    let mut files = disk.contents();
    files.remove(SNAPSHOT);
    let error = Wal::inspect(&SimulatedDisk::from_contents(files).unwrap(), IDENTITY).unwrap_err();
    assert!(
        matches!(&error, OpenError::SnapshotMissing { file, last: found } if file == SNAPSHOT && *found == last),
        "{error}"
    );
    // Snapshots that are valid, but not the one in the log: with another state, and of another
    // server.
    let of = |identity: Identity, fill: LogPosition| {
        let (mut wal, _) = Wal::open(SimulatedDisk::new(), identity, ONE_SEGMENT).unwrap();
        write_through(&mut wal, &append(1, 1, 1));
        let mut write = compact(last, 0);
        write.snapshot = Some(Snapshot {
            last,
            ..snapshot(fill, 40)
        });
        write_through(&mut wal, &write);
        wal.disk().contents()[SNAPSHOT].clone()
    };
    let node = NodeId::new(4);
    for other in [
        of(IDENTITY, position(9, 9)),
        of(Identity { node, ..IDENTITY }, last),
    ] {
        assert!(matches!(
            error_after(&|bytes| bytes.clone_from(&other)),
            OpenError::SnapshotDamaged {
                damage: SnapshotDamage::Another,
                ..
            }
        ));
    }
}

#[test]
fn a_snapshot_that_another_thread_wrote_is_the_same_file_and_counts_once_it_is_named() {
    const PART: usize = 1 << 20;
    for length in [0, 1, PART - 1, PART, PART + 1, 2 * PART, 9 * PART + 5] {
        let last = position(1, 1);
        let (mut simulated, _) = open(SimulatedDisk::new());
        write_through(&mut simulated, &append(1, 1, 9));
        write_through(&mut simulated, &compact(last, length));
        let expected = &simulated.disk().contents()[SNAPSHOT];

        let directory = tempfile::tempdir().unwrap();
        let disk = || RealDisk::open(directory.path()).unwrap();
        let (mut wal, _) = open(disk());
        write_through(&mut wal, &append(1, 1, 9));
        let snapshot = snapshot(last, length);
        let data = snapshot.data.read_all().unwrap();
        let mut writer = wal.begin_snapshot(last, &snapshot.configuration).unwrap();
        for part in data.chunks(PART / 3) {
            writer.write(part).unwrap();
        }
        let stored = writer.finish().unwrap();
        assert!(matches!(stored, SnapshotData::Stored(_)));
        assert!(
            stored == snapshot.data,
            "{length} bytes are read back as they were written"
        );
        assert!(
            wal.disk().read(SNAPSHOT).unwrap() == *expected,
            "the log store writes another file of {length} bytes"
        );
        assert_eq!(Wal::inspect(wal.disk(), IDENTITY).unwrap().snapshot, None);
        let write = Write {
            snapshot: Some(Snapshot {
                data: stored,
                ..snapshot.clone()
            }),
            ..compact(last, 0)
        };
        write_through(&mut wal, &write);
        drop(wal);
        let (_, recovered) = open(disk());
        assert!(recovered.snapshot == Some(snapshot), "{length} bytes");
    }
}

#[test]
fn a_snapshot_that_is_being_written_survives_the_removal_of_old_files() {
    let directory = tempfile::tempdir().unwrap();
    let (mut wal, _) = open(RealDisk::open(directory.path()).unwrap());
    let names = |wal: &Wal<RealDisk>| {
        let names = wal.disk().list().unwrap();
        let names = names.into_iter().filter(|name| name.starts_with("snapshot-"));
        names.collect::<Vec<_>>()
    };
    write_through(&mut wal, &append(1, 1, 9));
    write_through(&mut wal, &compact(position(1, 1), 9));
    let configuration = snapshot(position(2, 1), 0).configuration;
    let mut writer = wal.begin_snapshot(position(2, 1), &configuration).unwrap();
    let given_up = wal.begin_snapshot(position(2, 1), &configuration).unwrap();
    // The first write after a snapshot starts a new segment and deletes old files.
    write_through(&mut wal, &append(2, 1, 9));
    assert_eq!(
        names(&wal),
        [SNAPSHOT, "snapshot-0000000002.tmp", "snapshot-0000000003.tmp"]
    );
    drop(given_up);
    writer.write(b"state").unwrap();
    let data = writer.finish().unwrap();
    assert_eq!(names(&wal), [SNAPSHOT, "snapshot-0000000002.snap"]);
    let mut write = compact(position(2, 1), 0);
    write.snapshot = Some(Snapshot {
        last: position(2, 1),
        configuration,
        data,
    });
    write_through(&mut wal, &write);
    write_through(&mut wal, &append(3, 1, 9));
    assert_eq!(names(&wal), ["snapshot-0000000002.snap"]);
}

/// A server can take its own snapshot while it receives or restores a later one of the leader.
#[test]
fn a_received_snapshot_outlasts_an_own_one_with_a_higher_number() {
    let folder = tempfile::tempdir().unwrap();
    let options = WalOptions::default();
    let (mut wal, _) = Wal::open(RealDisk::open(folder.path()).unwrap(), IDENTITY, options).unwrap();
    for write in five() {
        write_through(&mut wal, &write);
    }

    let [received, own] = [position(9, 3), position(4, 2)].map(|last| {
        let mut write = compact(last, 10);
        let snapshot = write.snapshot.as_mut().unwrap();
        let mut writer = wal.begin_snapshot(last, &snapshot.configuration).unwrap();
        writer.write(b"state").unwrap();
        snapshot.data = writer.finish().unwrap();
        write
    });
    write_through(&mut wal, &own);
    write_through(&mut wal, &received);

    let recovered = Wal::inspect(wal.disk(), IDENTITY).unwrap();
    assert_eq!(recovered.snapshot.unwrap().last, position(9, 3));
}

/// Another thread may still be removing the old file. It would then remove the new one.
#[test]
fn a_new_snapshot_never_gets_the_name_of_an_old_one() {
    let folder = tempfile::tempdir().unwrap();
    let (mut wal, _) = open(RealDisk::open(folder.path()).unwrap());
    for write in five() {
        write_through(&mut wal, &write);
    }

    // The second snapshot of the log is begun first, and so has the lower number.
    let mut second = compact(position(2, 1), 10);
    let snapshot = second.snapshot.as_mut().unwrap();
    let writer = wal.begin_snapshot(snapshot.last, &snapshot.configuration);
    snapshot.data = writer.unwrap().finish().unwrap();

    for write in [compact(position(1, 1), 10), second, compact(position(3, 2), 10)] {
        write_through(&mut wal, &write);
    }
    write_through(&mut wal, &append(6, 3, 9));

    let mut names = wal.disk().list().unwrap();
    names.retain(|name| name.starts_with("snapshot-"));
    assert_eq!(names, ["snapshot-0000000003.snap"]);
}
