//! A state machine with nested values and with the cluster's time, in the fuzzer and on the screen.

#[path = "../../examples/locks/src/locks.rs"]
mod locks;

use raft_play::Typed;
use raft_play::fuzz::{self, Options};
use raft_play::playground::{HostKind, Settings, World, WorldOptions, stored_nodes};

use self::locks::Locks;

#[test]
fn leases_are_equal_on_all_servers_through_snapshots_and_restarts() {
    for seed in 1..=3 {
        assert_eq!(fuzz::run::<Typed<Locks>>(seed, &Options::default()).failure, None);
    }
}

#[test]
fn a_world_reopens_its_data_folder_which_names_no_machine() {
    let folder = tempfile::tempdir().unwrap();
    let open_world = || {
        let options = WorldOptions {
            nodes: 3,
            seed: 1,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: Some(folder.path().to_owned()),
        };
        World::<Typed<Locks>>::new(options).unwrap()
    };

    let mut world = open_world();
    world.run_until(world.now().after(std::time::Duration::from_secs(1)));
    let last_entry = world.snapshot().nodes[0].log.last_position();
    assert_ne!(last_entry.index.number(), 0);
    drop(world);

    let description = std::fs::read_to_string(folder.path().join("cluster.ron")).unwrap();
    assert!(!description.contains("machine"), "{description}");
    assert_eq!(stored_nodes(folder.path()).unwrap(), Some(3));
    assert_eq!(open_world().snapshot().nodes[0].log.last_position(), last_entry);
}

#[cfg(all(unix, feature = "tui"))]
mod screen {
    use raft_play_system::shell::Shell;

    use super::*;
    use crate::terminal::person::Person;

    #[test]
    #[ignore = "the other tests start it"]
    fn program() {
        let Ok(line) = std::env::var("ARGUMENTS") else {
            return;
        };
        let words = Shell::Posix.split(&format!("locks {line}")).unwrap();
        let arguments: Vec<_> = words.into_iter().map(Into::into).collect();
        let code = raft_play::cli::play::play_with::<Typed<Locks>>(&arguments);
        std::process::exit((code != std::process::ExitCode::SUCCESS).into());
    }

    fn open(line: &str) -> Person {
        Person::runs_test_with("machines::leases::screen::program", &[("ARGUMENTS", line)])
    }

    #[test]
    fn the_prompt_takes_its_commands_and_prints_its_state() {
        let mut person = open("--nodes 3 --seed 42 --repl");
        person
            .sees("raft>")
            .types("write Acquire(name: \"db\", owner: \"ann\", seconds: 60)\r");
        person
            .sees("committed, 3 copies")
            .types("node 1\r")
            .sees("Lease { owner: \"ann\"");
    }

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn the_pane_marks_each_change_also_in_the_past_and_after_a_save() {
        let mut person = open("--nodes 3 --seed 42 --paused");
        person.sees("PAUSED").resizes(120, 36);
        person
            .types(":wait 600ms\r")
            .sees("State of S2")
            .sees("applied 2");

        let acquire = |name: &str, seconds: u32| {
            format!(":write Acquire(name: \"{name}\", owner: \"ann\", seconds: {seconds})\r:wait 100ms\r")
        };
        person
            .types(&acquire("db", 2))
            .sees("You write Acquire(db,ann,2)");
        person.sees("+ db  Lease { owner: \"ann\", token: 3, until: 2s }");
        person.types(&acquire("db", 9)).sees("token: 3, until: 2s → 9s }");
        person.sees("changed by entry 4: Acquire(name:\"db\"");

        person.types(&acquire("mail", 1)).sees("+ mail").sees_not("→ 9s");
        person.types(&acquire("web", 9)).types(&acquire("dns", 9));
        for value in [
            "db    Lease {",
            "mail  Lease {",
            "web   Lease {",
            "+ dns   Lease {",
        ] {
            person.sees(value);
        }

        person.types(":wait 2s\r").sees("− mail").sees(": cluster time @");
        person.types(":save one\r").sees_in_path("one.ron");
        person.types("u").sees("back to").sees("+ web").types("q");
        person.leaves(0);

        let save = person.folder().join("one.ron");
        let mut again = open(&format!("--load {}", Shell::Posix.quote(save.to_str().unwrap())));
        again
            .sees("− mail")
            .types(":crash leader\r")
            .sees("The server is down")
            .types("q");
        again.leaves(0);
    }
}
