//! A user's state machine and the key-value store, side by side in one process.

use std::path::Path;
use std::sync::LazyLock;

use raft_play_files::__private::language::{Rehearsal, WrittenScript};
use raft_play_files::__private::{machine_of, parse_run, played_by, playing, with_machine};
use raft_play_files::save::share::Begun;
use raft_play_files::save::{self, Origin, Overwrite, Past, SavedRun, Shelf};
use raft_server::machine::{Machine, Typed};
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{HostKind, World};
use serde::{Deserialize, Serialize};

#[derive(Debug, Default, Serialize, Deserialize)]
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

/// Returns a run of the key-value store. Its past begins with a save, which also names its state machine.
fn new_run() -> SavedRun {
    let save = save::parse("(nodes: 3)", "new").unwrap();
    let past = Past::new(Some(Begun::Save(Box::new(save.clone()))));
    SavedRun::new(save, Some(past))
}

fn shelves(folder: &Path) -> (Shelf, Shelf) {
    let usual = Shelf::new(folder, Some(folder.join("state/last.ron")));
    (playing(usual.clone(), *SUM), usual)
}

#[test]
fn a_save_is_read_only_for_its_state_machine() {
    let own = with_machine(new_run(), *SUM).text(u64::MAX).unwrap();
    let usual = new_run().text(u64::MAX).unwrap();

    let read = parse_run(&own, "own", *SUM).unwrap();
    assert_eq!(machine_of(&read), *SUM);
    assert!(!machine_of(&SavedRun::parse(&usual, "usual").unwrap()).is_custom_machine());

    let error = SavedRun::parse(&own, "own").unwrap_err().to_string();
    assert!(error.contains("belongs to the state machine"), "{error}");
    let error = parse_run(&usual, "usual", *SUM).unwrap_err().to_string();
    assert!(error.contains("belongs to the key-value store"), "{error}");
}

#[test]
fn each_state_machine_has_its_own_automatic_saves_and_list() {
    let folder = tempfile::tempdir().unwrap();
    let (own, usual) = shelves(folder.path());
    assert_eq!(
        (played_by(&own), played_by(&usual)),
        (*SUM, MachineVtable::key_value())
    );

    let own_path = own.write_last(&new_run().save).unwrap();
    let usual_path = usual.write_last(&new_run().save).unwrap();
    assert!(own_path.starts_with(folder.path().join("state/machines")));
    assert_eq!(usual_path, folder.path().join("state/last.ron"));

    assert_eq!(machine_of(&own.load_run("last").unwrap()), *SUM);
    assert!(!machine_of(&usual.load_run("last").unwrap()).is_custom_machine());

    let has_scenes = |shelf: &Shelf| shelf.list().iter().any(|save| save.origin == Origin::Shipped);
    assert_eq!((has_scenes(&own), has_scenes(&usual)), (false, true));
}

#[test]
fn a_shelf_writes_no_run_that_it_could_not_read() {
    let folder = tempfile::tempdir().unwrap();
    let (own, usual) = shelves(folder.path());
    let path = folder.path().join("run.ron");
    let run = with_machine(new_run(), *SUM);

    usual.write_run(&path, &run, Overwrite::Ask).unwrap_err();
    own.write_run(&path, &new_run(), Overwrite::Ask).unwrap_err();
    assert!(!path.exists());

    own.write_run(&path, &run, Overwrite::Ask).unwrap();
    assert!(own.load_run("run").unwrap().past.is_some());
}

#[test]
fn each_state_machine_checks_its_own_typed_proposals() {
    let script = |text: &str| WrittenScript::parse(&format!("(commands: [(at: 1, do: {text:?})])")).unwrap();
    let own = || {
        let world = World::<Typed<Sum>>::restore(new_run().save.image, HostKind::Inline, None);
        Rehearsal::new(world.unwrap(), &[]).playing(*SUM)
    };

    script("write 7").resolve(own()).unwrap();
    let error = script("write x=1").resolve(own()).unwrap_err();
    assert!(error.problem.contains("`x=1` is no command"), "{error}");

    let usual = Rehearsal::of(&new_run().save).unwrap();
    script("write x=1").resolve(usual).unwrap();
}

#[test]
fn another_state_machine_gets_no_synonym_of_the_key_value_store() {
    use raft_play_files::__private::language::{CommandLookupError, verb_in};

    let name = |line| verb_in(line, *SUM).map(|(verb, _)| verb.name);
    for line in ["set x 1", "put x 1", "get x", "del x", "add 6", "x = 5", "incr x"] {
        assert_eq!(name(line), Err(CommandLookupError::OtherMachine(line.to_owned())));
    }
    assert_eq!(name("add a server"), Ok("join"));
    assert_eq!(name("set loss 10"), Ok("loss"));
}
