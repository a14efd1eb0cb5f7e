//! Injects every disk fault and power failure while a save replaces a file or creates a new one.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::io::{self, ErrorKind};

use raft_consensus::types::disk::Disk;
use raft_play_files::save::Overwrite;
use raft_play_files::save::place::{Folder, put};
use raft_server::storage::simulated::SimulatedDisk;

use super::disk::{Fault, Op, TestDisk};
use super::mutants::Mutant;
use super::survivors::PowerCut;

const NAME: &str = "mine.ron";
const TEMPORARY: &str = "raft-play-1.tmp";

/// A folder on the test disk.
struct TestFolder<'a>(&'a mut TestDisk);

fn name_to_str(name: &OsStr) -> &str {
    name.to_str().expect("a plain name")
}

impl Folder for TestFolder<'_> {
    type Temporary = ();

    fn has(&self, name: &OsStr) -> bool {
        self.0.disk.contents().contains_key(name_to_str(name))
    }

    fn create(&mut self) -> io::Result<()> {
        (&mut *self.0).create(TEMPORARY)
    }

    fn write(&mut self, (): &mut (), bytes: &[u8]) -> io::Result<()> {
        (&mut *self.0).write_at(TEMPORARY, 0, bytes)
    }

    fn sync(&mut self, (): &mut ()) -> io::Result<()> {
        (&mut *self.0).sync_now(TEMPORARY)
    }

    fn rename(&mut self, (): (), name: &OsStr, overwrite: Overwrite) -> Result<(), (io::Error, ())> {
        if overwrite == Overwrite::Ask && self.has(name) {
            return Err((ErrorKind::AlreadyExists.into(), ()));
        }
        let renamed = (&mut *self.0).rename(TEMPORARY, name_to_str(name));
        renamed.map_err(|error| (error, ()))
    }

    fn sync_names(&mut self) -> io::Result<()> {
        (&mut *self.0).sync_directory()
    }

    fn discard(&mut self, (): ()) {
        let _ = (&mut *self.0).remove(TEMPORARY);
    }
}

/// The number of checked cases, or the first violation.
pub type CheckResult = Result<u64, String>;

/// Injects each fault at each disk operation of writing a save. `mutant` adds a deliberate bug.
pub fn check_all_faults(mutant: Option<Mutant>) -> CheckResult {
    let short = "(nodes: 3)";
    let long = format!("(nodes: 3, title: \"{}\")", "x".repeat(600));
    let mut cases = 0;
    for (old_text, text, overwrite) in [
        (None, long.as_str(), Overwrite::Ask),
        (Some(short), long.as_str(), Overwrite::Replace),
        (Some(long.as_str()), short, Overwrite::Replace),
    ] {
        // Record the disk operations of a write without faults.
        let mut disk = TestDisk::new(new_disk_with_save(old_text), mutant);
        disk.log = Some(Vec::new());
        put(&mut TestFolder(&mut disk), OsStr::new(NAME), text, overwrite).expect("nothing goes wrong");
        let operations = disk.log.unwrap_or_default();
        assert!(operations.len() >= 5 || mutant.is_some(), "only {operations:?}");

        for (position, op) in operations.iter().enumerate() {
            for fault in possible_faults(op) {
                let disk = TestDisk::new(new_disk_with_save(old_text), mutant).with_fault(position, fault);
                let result = check_faulty_write(disk, old_text, text, overwrite);
                cases += result
                    .map_err(|violation| format!("save, {fault:?} at {position} ({op}): {violation}"))?;
            }
        }
    }
    Ok(cases)
}

fn possible_faults(op: &Op) -> Vec<Fault> {
    let mut faults = vec![Fault::Before, Fault::After];
    match op {
        Op::Write(_, bytes) => faults.extend([0, 1, bytes / 2, bytes - 1].map(Fault::Full)),
        Op::Sync(_) | Op::SyncDirectory => faults.push(Fault::SyncError),
        Op::Create(_) | Op::SetLen(_) | Op::Rename(_) | Op::Remove(_) => {}
    }
    faults
}

fn new_disk_with_save(save: Option<&str>) -> SimulatedDisk {
    let files = save.map(|text| (NAME.to_owned(), text.as_bytes().to_vec()));
    SimulatedDisk::from_contents(files.into_iter().collect()).expect("plain names")
}

/// Writes a save to a disk with a fault, and then tries every power failure. The file must have
/// the complete new text. If the write reported an error, it may also have the complete old text.
fn check_faulty_write(
    mut disk: TestDisk,
    old_text: Option<&str>,
    text: &str,
    overwrite: Overwrite,
) -> CheckResult {
    let result = put(&mut TestFolder(&mut disk), OsStr::new(NAME), text, overwrite);
    let is_alive = disk.is_alive();
    let disk = disk.revived();

    let check_atomicity = |files: &BTreeMap<String, Vec<u8>>| {
        let contents = files.get(NAME).map(Vec::as_slice);
        let is_new = contents == Some(text.as_bytes());
        let is_old = contents == old_text.map(str::as_bytes);
        match (is_new, is_old, &result) {
            (true, _, _) | (false, true, Err(_)) => Ok(()),
            (false, true, Ok(())) => Err("it was said to be written, and the one before is there".to_owned()),
            (false, false, _) => Err(format!("there is a part of one: {contents:?}")),
        }
    };
    let files = disk.disk.contents();
    check_atomicity(&files)?;
    if result.is_err() && is_alive && files.contains_key(TEMPORARY) {
        return Err("it failed, and left something behind".to_owned());
    }

    let cuts = PowerCut::all(&disk.disk, |_| true);
    for cut in &cuts {
        check_atomicity(&cut.of(&disk.disk).contents()).map_err(|violation| format!("{cut}: {violation}"))?;
    }
    Ok(1 + cuts.len() as u64)
}

#[test]
fn writing_a_save_is_atomic_under_every_fault() {
    let result = check_all_faults(None);
    println!("save: {result:?}");
    assert!(result.is_ok_and(|cases| cases > 4_000));

    // The check must notice a missing sync.
    for mutant in [Mutant::TemporaryNotSynced, Mutant::DirectoryNotSynced] {
        let result = check_all_faults(Some(mutant));
        println!("save, {mutant:?}: {result:?}");
        assert!(result.is_err(), "{mutant:?}");
    }
}
