//! A user's state machine and the key-value store, side by side in one process.

use std::path::Path;
use std::sync::LazyLock;

use raft_play_files::rehearsal::Rehearsal;
use raft_play_files::save::script::written::WrittenScript;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{self, Origin, Overwrite, Past, SaveFolders, SavedRun};
use raft_server::machine::{Machine, Typed};
use raft_simulator::playground::{HostKind, MachineVtable, Simulation};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Sum(u64);

impl Machine for Sum {
    type Command = u64;
    type Answer = u64;

    fn apply(&mut self, number: u64) -> u64 {
        self.0 += number;
        self.0
    }
}

static SUM: LazyLock<&MachineVtable> =
    LazyLock::new(|| MachineVtable::for_machine::<Typed<Sum>>("sum".to_owned(), |number| number.to_string()));

/// Returns a run of the key-value store. Its history starts from a nested save, which also names
/// its state machine.
fn new_run() -> SavedRun {
    let save = save::parse("(nodes: 3)", "new").unwrap();
    let past = Past::new(Some(Begun::Save(Box::new(save.clone()))));
    SavedRun::new(save, Some(past))
}

/// Returns two save stores in the same folder: one for `Sum`, and one for the key-value store.
fn new_shelves(folder: &Path) -> (SaveFolders, SaveFolders) {
    let key_value = SaveFolders::new(folder, Some(folder.join("state/last.ron")));
    (key_value.clone().with_machine_vtable(*SUM), key_value)
}

#[test]
fn a_save_is_read_only_for_its_state_machine() {
    let custom = new_run().with_machine_vtable(*SUM).text(u64::MAX).unwrap();
    let key_value = new_run().text(u64::MAX).unwrap();

    let read = SavedRun::parse(&custom, "own", *SUM).unwrap();
    assert_eq!(read.machine_vtable(), *SUM);
    assert!(
        !SavedRun::parse(&key_value, "usual", MachineVtable::key_value())
            .unwrap()
            .machine_vtable()
            .is_custom_machine()
    );

    let error = SavedRun::parse(&custom, "own", MachineVtable::key_value())
        .unwrap_err()
        .to_string();
    assert!(error.contains("belongs to the state machine"), "{error}");
    assert!(!error.contains("Delete"), "{error}");
    let error = SavedRun::parse(&key_value, "usual", *SUM)
        .unwrap_err()
        .to_string();
    assert!(error.contains("belongs to the key-value store"), "{error}");
}

#[test]
fn state_machines_have_separate_automatic_saves_and_lists() {
    let folder = tempfile::tempdir().unwrap();
    let (custom, key_value) = new_shelves(folder.path());
    assert_eq!(
        (custom.machine_vtable(), key_value.machine_vtable()),
        (*SUM, MachineVtable::key_value())
    );

    let custom_path = custom
        .write_automatic("last", &new_run().with_machine_vtable(*SUM))
        .unwrap();
    let key_value_path = key_value.write_automatic("last", &new_run()).unwrap();
    assert!(custom_path.starts_with(folder.path().join("state/machines")));
    assert_eq!(key_value_path, folder.path().join("state/last.ron"));

    assert_eq!(custom.load_run("last").unwrap().machine_vtable(), *SUM);
    assert!(
        !key_value
            .load_run("last")
            .unwrap()
            .machine_vtable()
            .is_custom_machine()
    );

    let has_scenes = |save_folders: &SaveFolders| {
        save_folders
            .list()
            .iter()
            .any(|save| save.origin == Origin::Shipped)
    };
    assert_eq!((has_scenes(&custom), has_scenes(&key_value)), (false, true));
}

#[test]
fn no_run_is_written_that_could_not_be_read() {
    let folder = tempfile::tempdir().unwrap();
    let (custom, key_value) = new_shelves(folder.path());
    let path = folder.path().join("run.ron");
    let run = new_run().with_machine_vtable(*SUM);

    key_value.write_run(&path, &run, Overwrite::Ask).unwrap_err();
    custom.write_run(&path, &new_run(), Overwrite::Ask).unwrap_err();
    assert!(!path.exists());

    custom.write_run(&path, &run, Overwrite::Ask).unwrap();
    assert!(custom.load_run("run").unwrap().past.is_some());
}

#[test]
fn each_state_machine_checks_its_own_typed_proposals() {
    let script = |text: &str| WrittenScript::parse(&format!("(commands: [(at: 1, do: {text:?})])")).unwrap();
    let custom = || {
        let world = Simulation::restore(*SUM, new_run().save.image, HostKind::Inline, None);
        Rehearsal::new(world.unwrap(), &[])
    };

    script("write 7").resolve(custom()).unwrap();
    let error = script("write x=1").resolve(custom()).unwrap_err();
    assert!(error.problem.contains("`x=1` is not a command"), "{error}");

    let key_value = Rehearsal::of(&new_run().save).unwrap();
    script("write x=1").resolve(key_value).unwrap();
}

#[test]
fn custom_state_machine_rejects_key_value_commands() {
    use raft_play_files::language::{CommandLookupError, LineReading, parse_verb_and_arguments};

    let name = |line| parse_verb_and_arguments(line, *SUM, LineReading::Current).map(|(verb, _)| verb.name);
    for line in ["set x 1", "put x 1", "get x", "del x", "add 6", "x = 5", "incr x"] {
        assert_eq!(name(line), Err(CommandLookupError::OtherMachine(line.to_owned())));
    }
    assert_eq!(name("add a server"), Ok("join"));
    assert_eq!(name("set loss 10"), Ok("loss"));
}
