//! A user's program that calls `play`. This binary is that program, and the environment plants its mistake.

#![expect(clippy::disallowed_types, reason = "users have them in their states")]

use std::collections::{HashMap, HashSet};
use std::error::Error;
use std::path::Path;
use std::process::{Command, ExitCode};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use raft_play::machine::{Cache, EncodingError, Machine, StateMachine, Typed};
use raft_play::server::{Cluster, Server, SessionClient};
use raft_play_system::shell::Shell;
use serde::{Deserialize, Serialize};

use crate::common::program::{Ran, folder_with, isolated_environment, run};
use crate::terminal::person::Person;

const PROGRAM: &str = "machines::played::program";

fn has(mistake: &str) -> bool {
    static MISTAKE: LazyLock<String> = LazyLock::new(|| std::env::var("MISTAKE").unwrap_or_default());
    *MISTAKE == mistake
}

/// Gives tickets to guests. Its maps and sets have no fixed order, which is no mistake.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Desk {
    tickets: HashMap<String, u64>,
    served: HashSet<String>,
    #[serde(default, skip_serializing_if = "is_lacking")]
    last: Cache<u64>,
    #[serde(skip)]
    cache: Cache<u64>,
    #[serde(skip)]
    forgotten: u64,
}

fn is_lacking<T>(_: &T) -> bool {
    has("field")
}

#[derive(PartialEq, Serialize, Deserialize)]
enum Request {
    Come(String),
    Serve,
}

impl Machine for Desk {
    type Command = Request;
    type Answer = Option<u64>;

    const EXAMPLES: &[&str] = &["come ann", "come bob", "come eve", "come joe", "serve"];

    fn apply(&mut self, request: Request) -> Option<u64> {
        static SHARED: AtomicU64 = AtomicU64::new(1);
        static START: LazyLock<Instant> = LazyLock::new(Instant::now);

        *self.cache += 1;
        self.forgotten += u64::from(has("forgotten"));
        let Request::Come(name) = request else {
            assert!(!has("panic") || !self.tickets.is_empty(), "nobody waits");
            while has("loop") && self.tickets.len() > 1 {
                std::hint::spin_loop();
            }
            let first = self
                .tickets
                .iter()
                .min_by_key(|(_, ticket)| if has("order") { 0 } else { **ticket });
            let name = first?.0.clone();
            self.served.insert(name.clone());
            return self.tickets.remove(&name);
        };

        *self.last += 1;
        let ticket = match () {
            () if has("clock") => START.elapsed().as_nanos().try_into().unwrap(),
            () if has("random") => fastrand::u64(..),
            () if has("coin") => *self.last + fastrand::u64(..2),
            () if has("static") => SHARED.fetch_add(1, Ordering::Relaxed),
            () if has("cache") => *self.cache,
            () => *self.last,
        };
        if !has("invariant") {
            self.served.remove(&name);
        }
        self.tickets.insert(name, ticket);
        None
    }

    fn parse_command(line: &str) -> Result<Request, Box<dyn Error>> {
        match line.split_once(' ') {
            Some(("come", name)) => Ok(Request::Come(name.to_owned())),
            None if line == "serve" && !has("example") => Ok(Request::Serve),
            _ => Err("type `come NAME` or `serve`".into()),
        }
    }

    fn describe_answer(ticket: &Option<u64>) -> String {
        ticket.map_or("fine".to_owned(), |ticket| format!("ticket {ticket}"))
    }

    fn check_invariant(&self) -> Result<(), Box<dyn Error>> {
        match self.tickets.keys().find(|name| self.served.contains(*name)) {
            Some(name) => Err(format!("{name} waits and is served").into()),
            None => Ok(()),
        }
    }

    fn machine_name() -> &'static str {
        if has("name") { "Hall" } else { "Desk" }
    }
}

#[test]
#[ignore = "the other tests start it"]
fn program() {
    let Ok(line) = std::env::var("ARGUMENTS") else {
        return;
    };
    let words = Shell::Posix.split(&format!("desk {line}")).unwrap();
    let arguments: Vec<_> = words.into_iter().map(Into::into).collect();
    let code = raft_play::cli::play::play_with::<Typed<Desk>>(&arguments);
    std::process::exit((0..=2).find(|own| ExitCode::from(*own) == code).unwrap().into());
}

fn desk(folder: impl AsRef<Path>, mistake: &str, line: &str) -> Ran {
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", PROGRAM, "--ignored", "--nocapture"])
        .envs([("MISTAKE", mistake), ("ARGUMENTS", line)])
        // A state machine in memory needs no temporary folder.
        .env("TMPDIR", folder.as_ref().join("missing"))
        .envs(isolated_environment())
        .current_dir(folder)
        .output()
        .unwrap();
    Ran {
        code: output.status.code().unwrap(),
        out: String::from_utf8(output.stdout).unwrap(),
        error: String::from_utf8(output.stderr).unwrap(),
    }
}

fn on_screen(mistake: &str, line: &str) -> Person {
    Person::runs_test_with(PROGRAM, &[("MISTAKE", mistake), ("ARGUMENTS", line)])
}

fn load_on_screen(mistake: &str, save: &Path) -> Person {
    on_screen(
        mistake,
        &format!("--load {}", Shell::Posix.quote(save.to_str().unwrap())),
    )
}

#[test]
fn a_plain_script_plays_on_a_custom_state_machine() {
    let folder = crate::common::program::folder_with(&[
        ("faults.txt", "nodes 3\nelect S2\ncrash leader\n"),
        ("scene.txt", "open figure-7\n"),
    ]);
    let ran = desk(
        &folder,
        "",
        "run faults.txt --break up-to-date-check --save end.ron",
    );
    assert!(
        ran.code == 0 && ran.out.contains("you crash S2"),
        "{}{}",
        ran.out,
        ran.error
    );
    assert!(desk(&folder, "", "run --load end").out.contains("leads term 2"));
    assert!(
        desk(&folder, "", "run scene.txt")
            .error
            .contains("only raft-play itself")
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn fuzz_names_each_mistake_and_opens_it_on_the_screen() {
    assert_found_and_shown(&[
        ("clock", "two servers would differ: tickets[", 1),
        ("random", "two servers would differ: tickets[", 1),
        ("static", "two servers would differ: tickets[", 1),
        ("field", "The snapshot lacks a field", 2),
        ("cache", "The snapshot lacks a field", 2),
        ("invariant", "waits and is served. Before: ", 3),
        (
            "panic",
            "(Serve), the state machine panics: nobody waits (tests/",
            1,
        ),
    ]);
}

#[test]
fn fuzz_names_a_field_that_the_snapshot_lacks_and_opens_it_on_the_screen() {
    assert_found_and_shown(&[("field", "The snapshot lacks a field", 2)]);
}

#[test]
fn fuzz_names_a_cache_that_would_block_snapshots() {
    let folder = tempfile::tempdir().unwrap();
    let ran = desk(&folder, "forgotten", "fuzz --threads 1 --seeds 1..20");
    assert_eq!(ran.code, 1, "{}", ran.error);
    assert!(
        ran.out.contains("field `forgotten`") && ran.out.contains("`Cache`"),
        "{}",
        ran.out
    );
}

/// Each case has a mistake, a part of its report, and the maximum number of commands after shrinking.
fn assert_found_and_shown(cases: &[(&str, &str, usize)]) {
    for &(mistake, told, most) in cases {
        let folder = tempfile::tempdir().unwrap();
        let ran = desk(&folder, mistake, "fuzz --threads 1 --seeds 1..20");
        let small = ran
            .out
            .lines()
            .find(|line| line.contains("small, after"))
            .unwrap_or(&ran.out);
        assert_eq!((ran.code, &*ran.error), (1, ""), "{mistake}: {}", ran.out);
        assert!(small.contains(told), "{mistake}: {}", ran.out);

        let is_irregular = ran.out.contains("gave another result");
        assert_eq!(is_irregular, ["clock", "random", "static"].contains(&mistake));

        let save = save_of_finding(&ran.out);
        let script = std::fs::read_to_string(folder.path().join(save.replace(".ron", ".commands.ron")));
        assert!(
            script.unwrap().matches("command: ").count() <= most,
            "{mistake}: {}",
            ran.out
        );

        let mut person = load_on_screen(mistake, &folder.path().join(save));
        person
            .sees("VIOLATION")
            .sees("At entry ")
            .sees_any(&[" against ", "After: ", "nobody waits"]);
        match mistake {
            "panic" => person.sees_not("The two states"),
            "invariant" => person.sees("before the entry").sees("≠ tickets["),
            "field" | "cache" => person.sees("after restoring a snapshot").sees("≠ "),
            _ => person.sees("another server").sees("≠ tickets["),
        };
        person.types("q");
        person.leaves(0);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn fuzz_names_a_command_that_never_returns() {
    let folder = tempfile::tempdir().unwrap();
    let ran = desk(&folder, "loop", "fuzz --threads 1 --seeds 1..20");
    assert_eq!(ran.code, 1);
    for told in [
        "seed ",
        "(Serve), `apply` has not returned after 5 s",
        "before it: ",
        "Come(",
    ] {
        assert!(ran.error.contains(told), "{}", ran.error);
    }
}

/// Chance decides which check sees it first, and whether it repeats.
#[test]
fn fuzz_finds_the_order_of_a_hash_map() {
    let folder = tempfile::tempdir().unwrap();
    let ran = desk(&folder, "order", "fuzz --threads 1 --seeds 1..20 --shrink 1s");
    assert_eq!(ran.code, 1, "{}", ran.error);
    assert!(ran.out.contains("on the screen: desk --load"), "{}", ran.out);
}

fn save_of_finding(output: &str) -> &str {
    let mut saves = output
        .lines()
        .filter_map(|line| line.split_once("on the screen: desk --load "));
    saves.next_back().unwrap().1
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_mistake_that_occurs_in_half_of_the_runs_opens_with_its_two_states() {
    let folder = tempfile::tempdir().unwrap();
    let ran = desk(&folder, "coin", "fuzz --threads 1 --seeds 1..20 --shrink 1s");
    let save = save_of_finding(&ran.out);

    let save = folder.path().join(save);
    for _ in 0..8 {
        let mut person = load_on_screen("coin", &save);
        // The key waits until the past is repeated, which can end without the mistake.
        person
            .sees("The two states")
            .types("\x1b[F?")
            .sees("Keys")
            .types("\x1b")
            .sees_not("Keys");
        person.sees("VIOLATION").types("q");
        person.leaves(0);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_second_ctrl_c_ends_a_screen_whose_apply_hangs() {
    let mut person = on_screen("loop", "--nodes 1 --seed 42 --speed 5");
    person
        .sees("leads term 1")
        .types("n")
        .sees("tickets[")
        .types("n")
        .sees("tickets[bob]");
    person.presses(":write serve\r");

    // An earlier press would still quit in the usual way.
    std::thread::sleep(Duration::from_secs(2));
    person.presses("\x03");
    std::thread::sleep(Duration::from_secs(7));
    person.presses("\x03");
    person.leaves(130);
    assert!(person.has_terminal_back() && person.printed().contains("was busy"));
}

#[test]
fn fuzz_accepts_maps_sets_and_a_cache() {
    let folder = tempfile::tempdir().unwrap();
    let ran = desk(&folder, "", "fuzz --seeds 1..5 --for 8s");
    assert!(
        ran.code == 0 && ran.out.ends_with("no guarantee was violated\n"),
        "{}",
        ran.out
    );
    for checked in [
        "commands reached `apply`",
        "snapshots",
        "not checked: restarts",
        "fields in a `Cache`",
    ] {
        assert!(ran.out.contains(checked), "{}", ran.out);
    }
}

#[test]
fn fuzz_does_not_pass_without_a_command() {
    let folder = tempfile::tempdir().unwrap();
    let ran = desk(&folder, "", "fuzz --seed 1 --for 0s");
    assert_eq!(ran.code, 1, "{}", ran.out);
    assert!(ran.out.contains("no command reached `apply`"), "{}", ran.out);
    assert!(!ran.out.contains("no guarantee was violated"), "{}", ran.out);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_screen_writes_crashes_goes_back_and_saves() {
    let mut person = on_screen("", "--nodes 3 --seed 42 --paused");
    person.sees("PAUSED").types(":wait 600ms\r").sees("leads term 1");
    person.types(":snapshot leader\r");
    person
        .types("n:wait 100ms\r")
        .sees("Come(\"ann\")")
        .types("N")
        .sees("come ann · come bob");
    person
        .types("x=1\r")
        .sees("`x=1` is not a command: type")
        .types("\x1b")
        .sees_not("Propose at");
    for _ in 0..3 {
        person.types("n:wait 100ms\r");
    }
    person
        .types(":write serve\r:wait 100ms\r")
        .sees("ticket 1")
        .types(":snapshot leader\r");
    person
        .types(":wait 100ms\r")
        .types("c")
        .sees("You crash")
        .types("u")
        .sees("back to");
    person.types("H").sees("Only raft-play itself");
    person
        .types(":quiz\r")
        .sees("Unknown command")
        .types("\x1b")
        .sees_not("Unknown command");
    person.types(":save one\r").sees_in_path("one.ron").types("q");
    person.leaves(0);
    assert!(
        person.printed().contains("desk --load last"),
        "{}",
        person.printed()
    );
    assert!(person.last_save().ends_with("machines/Desk/last.ron"));

    let save = person.folder().join("one.ron");
    let mut again = load_on_screen("", &save);
    again.sees("You crash").types(":zoom story\r");
    again.sees("You write Serve").types("q");
    again.leaves(0);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_panic_on_the_screen_names_its_entry() {
    let mut person = on_screen("panic", "--nodes 3 --seed 42 --paused");
    person.sees("PAUSED").types(":wait 600ms\r").sees("leads term 1");
    person.types(":write serve\r ").sees("At entry 2 (Serve)");

    // Going back runs the servers on the screen's own thread.
    person
        .types("\x1b[H")
        .sees("0.000")
        .types("\x1b[F")
        .sees("VIOLATION");
    assert!(!person.has_terminal_back());
    person.types("q");
    person.leaves(0);
    assert!(!person.printed().contains("panicked"), "{}", person.printed());
}

#[test]
fn files_belong_to_one_state_machine() {
    let script = "(commands: [(at: 1, do: \"write come ann\"), (at: 1.5, do: \"snapshot leader\")])";
    let later = "(commands: [(at: 3, do: \"write serve\")])";
    let folder = folder_with(&[("first.ron", script), ("later.ron", later)]);
    let own = |line: &str| desk(&folder, "", line);
    assert_eq!(
        own("run --for 2s --commands first.ron --save own.ron --data-dir own").code,
        0
    );
    assert_eq!(
        run(&folder, "run --for 1s --save usual.ron --data-dir usual").code,
        0
    );

    for (name, names_machine) in [("usual", false), ("own", true)] {
        let note = std::fs::read_to_string(folder.path().join(name).join("cluster.ron")).unwrap();
        assert_eq!(note.contains("machine:"), names_machine, "{note}");
    }

    for start in ["own.ron", "--data-dir own"] {
        let ran = own(&format!("run {start} --for 4s --commands later.ron"));
        assert!(
            ran.code == 0 && ran.out.contains("ticket 1"),
            "{}{}",
            ran.out,
            ran.error
        );

        let line = format!("run {start}");
        let (usual, desk_name) = ("the key-value store of raft-play", "the state machine `Desk`");
        for (ran, found, played) in [
            (run(&folder, &line), desk_name, usual),
            (
                desk(&folder, "name", &line),
                desk_name,
                "the state machine `Hall`",
            ),
            (own(&line.replace("own", "usual")), usual, desk_name),
        ] {
            let told = format!("it belongs to {found}, but this program plays {played}");
            assert!(ran.code != 0 && ran.error.contains(&told), "{}", ran.error);
        }
    }
}

#[test]
fn wrong_examples_commands_and_options_are_refused() {
    let folder = folder_with(&[("typo.ron", "(commands: [(at: 1, do: \"write com ann\")])")]);
    for (mistake, line, told) in [
        ("example", "fuzz", "its example `serve` is not a command: type"),
        ("", "run --commands typo.ron", "`com ann` is not a command: type"),
        ("", "--task lost-value", "only raft-play itself has --task"),
        ("", "run --history out.ron", "only raft-play itself has --history"),
        (
            "",
            "fuzz --break up-to-date-check",
            "only raft-play itself has --break",
        ),
        ("", "--load figure-8", "it belongs to the key-value store"),
    ] {
        let ran = desk(&folder, mistake, line);
        assert!(ran.code == 2 && ran.error.contains(told), "{line}: {}", ran.error);
    }
}

#[test]
fn real_servers_give_typed_answers_and_survive_other_bytes() {
    let cluster = Cluster::local(3, Typed::<Desk>::default).unwrap();
    let servers = cluster.servers().iter().map(Server::client).collect();
    let mut client = SessionClient::new(servers, Duration::from_secs(30));
    let desk = cluster.servers()[0].handle::<Desk>().unwrap();
    let desk = desk.with_timeout(Duration::from_secs(30));
    assert_eq!(
        desk.execute(Request::Come("\"ä\"\n".to_owned())).wait().unwrap(),
        None
    );

    for bytes in [b"\xff".to_vec(), Vec::new(), "Come(".repeat(10_000).into_bytes()] {
        let answer = Typed::<Desk>::decode(&client.propose(bytes.clone()).unwrap().answer);
        assert!(matches!(answer, Err(EncodingError::Refused(_))), "{answer:?}");
        assert!(Typed::<Desk>::default().restore(&mut &bytes[..]).is_err());
    }
    assert_eq!(desk.execute(Request::Serve).wait().unwrap(), Some(1));
    assert!(
        desk.read(|state| state.served.contains("\"ä\"\n"))
            .wait()
            .unwrap()
    );
}
