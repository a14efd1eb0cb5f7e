//! Programs of the user as servers. `tests/lab/raft.py` is a complete solution in Python.

use std::collections::BTreeSet;
use std::net::TcpStream;
use std::path::{MAIN_SEPARATOR, Path};
use std::process::Command as Process;
use std::sync::Arc;

use lab::{Lab, act, id, isolate, propose, run};
use raft_play::playground::{
    Command, DiskSettings, HostKind, LinkSettings, ProgramSource, Settings, Span, Switch, TraceEvent, World,
    WorldOptions,
};
use raft_play::types::NodeId;
use raft_play_labs::programs::{NamedProgram, Programs, TimeTravel};
use raft_simulator::check::Property;
use random::Random;

use super::wrong_programs;
use crate::common::program::python_command;
use crate::common::tools::{lacks_python, python};
use crate::common::{lab, random};

pub(super) const NODES: u64 = 3;

/// Returns the source code of a program in `tests/lab`, e.g. `raft.py`.
pub(super) fn read_program(name: &str) -> String {
    let path = format!("{}/tests/lab/{name}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(path).expect("the program")
}

fn solution() -> String {
    python_command(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/lab/raft.py"))
}

/// Starts three servers. `named` are values of `--program`.
fn cluster(seed: u64, named: &[String]) -> Lab {
    let named = named
        .iter()
        .map(|text| NamedProgram::parse(text).expect("a program"));
    start_cluster(seed, named.collect(), TimeTravel::Possible)
}

/// Starts three servers. Those without a program run the built-in Raft.
pub(super) fn start_cluster(seed: u64, programs: Vec<NamedProgram>, time_travel: TimeTravel) -> Lab {
    let programs = Programs::new(programs, time_travel, Arc::default());
    let programs = programs.start(NODES).expect("Python 3 is installed");
    let options = WorldOptions {
        nodes: NODES,
        seed,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    World::with_programs(options, programs).expect("three servers")
}

/// Returns the command that applies `settings` to every link.
pub(super) fn configure_all_links(settings: LinkSettings) -> Command {
    Command::Link {
        from: None,
        to: None,
        settings,
    }
}

fn written(folder: &Path, text: &str) -> String {
    let path = folder.join("program.py");
    std::fs::write(&path, text).expect("a file in a temporary folder");
    python_command(path)
}

/// Runs a cluster with random faults, and then without. Returns all servers that led.
fn survive(seed: u64, named: &[String]) -> BTreeSet<NodeId> {
    let mut world = cluster(seed, named);
    let mut random = Random(seed);
    let mut leaders = BTreeSet::new();
    let faulty = LinkSettings {
        latency: Span::of_millis(1, random.one_of(&[5, 30])),
        loss_ppm: random.one_of(&[0, 100_000]),
        duplication_ppm: random.one_of(&[0, 200_000]),
        reordering_ppm: random.one_of(&[0, 200_000]),
        straggling_ppm: random.one_of(&[0, 20_000]),
    };
    act(&mut world, configure_all_links(faulty));
    for round in 0..40 {
        let server = id(1 + random.next() % NODES);
        let fault = match random.below(8) {
            0 => Command::Crash(server),
            1 => Command::CutPower(server),
            2 => Command::Tear(server),
            3 | 4 => Command::Restart(server),
            5 => isolate(server, NODES),
            6 => Command::FireTimer(server),
            _ => Command::Heal,
        };
        // Not every command is possible at every moment.
        let _ = world.command(fault);
        let _ = world.command(propose(None, format!("x={round}")));
        run(&mut world, 50 + random.next() % 200);
        leaders.extend(world.leaders());
    }
    act(&mut world, Command::Heal);
    act(&mut world, configure_all_links(LinkSettings::default()));
    for server in 1..=NODES {
        let _ = world.command(Command::Restart(id(server)));
    }
    run(&mut world, 3_000);
    act(&mut world, propose(None, "x=end"));
    run(&mut world, 500);
    assert_eq!(world.violations(), [], "seed {seed}");
    let snapshot = world.snapshot();
    let expected = [("x".to_owned(), "end".to_owned())];
    for node in &snapshot.nodes {
        assert_eq!(node.contents, expected, "seed {seed}, {}", node.id);
        assert!(node.log == snapshot.nodes[0].log, "seed {seed}, {}", node.id);
    }
    leaders
}

#[test]
#[ignore = "slow; ./check runs it"]
fn copies_of_a_program_survive_faults() {
    if lacks_python() {
        return;
    }
    for seed in 1..=6 {
        survive(seed, &[solution()]);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_program_works_together_with_our_servers() {
    if lacks_python() {
        return;
    }
    let program = id(2);
    let mut leaders = BTreeSet::new();
    for seed in 1..=6 {
        leaders.extend(survive(seed, &[format!("2={}", solution())]));
    }
    assert!(leaders.contains(&program), "{leaders:?}");
    assert!(leaders.iter().any(|leader| *leader != program), "{leaders:?}");
}

#[test]
fn a_program_among_our_servers_survives_one_run_with_faults() {
    if lacks_python() {
        return;
    }
    survive(1, &[format!("2={}", solution())]);
}

/// The protocol has no PreVote, so the simulator answers it. The answer contains the program's
/// term, which must be on disk before.
#[test]
fn pre_votes_wait_for_the_disk_of_a_program() {
    if lacks_python() {
        return;
    }
    for seed in 1..=6 {
        let mut world = cluster(seed, &[format!("2={}", solution())]);
        let latency = Span::of_millis(5, 150);
        let settings = DiskSettings { latency };
        act(&mut world, Command::Disk { node: None, settings });
        act(&mut world, Command::PreVote(Switch::On));
        run(&mut world, 2_000);
        assert_eq!(world.violations(), [], "seed {seed}");
    }
}

#[test]
fn a_checkpoint_with_programs_can_be_replayed_and_branched() {
    if lacks_python() {
        return;
    }
    let mut world = cluster(1, &[solution()]);
    run(&mut world, 1_000);
    act(&mut world, propose(None, "x=1"));
    run(&mut world, 20);
    assert!(!world.snapshot().messages.is_empty());
    let checkpoint = world.checkpoint().expect("a checkpoint");
    let go_on = |world: &mut Lab| {
        let leader = world.leader().expect("a leader");
        act(world, Command::CutPower(leader));
        run(world, 1_000);
        act(world, Command::Restart(leader));
        run(world, 500);
        world.trace_hash()
    };
    let first = go_on(&mut world);
    world.return_to(&checkpoint).expect("its own checkpoint");
    assert_eq!(go_on(&mut world), first);

    // These events are new, so the programs start again.
    world.return_to(&checkpoint).expect("its own checkpoint");
    act(&mut world, propose(None, "x=2"));
    run(&mut world, 500);
    assert_eq!(world.violations(), []);
    let contents = &world.snapshot().nodes[0].contents;
    assert_eq!(contents, &[("x".to_owned(), "2".to_owned())]);
}

const RESTORE: &str = "server = pickle.loads(base64.b64decode(event[\"dump\"]))";

/// Writes a changed solution. Returns the value of `--program`.
fn changed(folder: &Path, name: &str, right: &str, other: &str) -> String {
    let text = wrong_programs::changed(&[(right, other)]);
    let path = folder.join(name);
    std::fs::write(&path, text).expect("a file in a temporary folder");
    python_command(path)
}

/// If a leader answers each response with a request, duplicates multiply. That must not go on for ever.
#[test]
#[ignore = "slow; ./check runs it"]
fn a_message_storm_is_reported_as_a_violation() {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let advance = "self.advance_match_index(follower, previous + len(request[\"entries\"]))\n";
    let more = format!("{advance}            self.send_entries(follower)\n");
    let program = changed(folder.path(), "eager.py", advance, &more);
    let mut world = cluster(1, &[program]);
    let settings = LinkSettings {
        duplication_ppm: 1_000_000,
        ..LinkSettings::default()
    };
    act(&mut world, configure_all_links(settings));
    run(&mut world, 2_000);
    let violation = world.violation().expect("time stops");
    assert_eq!(violation.property, Property::ProgramAnswers);
    assert!(
        violation.detail.contains("Ignore responses that say nothing new"),
        "{}",
        violation.detail
    );
}

/// Gives each server more events than there are between two dumps.
fn long_run(program: &str) -> Lab {
    let mut world = cluster(1, &[program.to_owned()]);
    for second in 0..15 {
        run(&mut world, 1_000);
        let _ = world.command(propose(None, format!("x={second}")));
    }
    world
}

/// A program that can dump its variables, one that can't, and one that never goes back in time.
#[test]
#[ignore = "slow; ./check runs it"]
fn time_travel_gives_the_same_runs_with_and_without_dumps() {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let used = folder.path().join("used");
    let noted = format!(
        "open({:?}, \"a\").write(\"x\"); {RESTORE}",
        used.display().to_string()
    );
    let with = changed(folder.path(), "with.py", RESTORE, &noted);
    let without = changed(
        folder.path(),
        "without.py",
        "[\"snapshots\", \"dump\"]",
        "[\"snapshots\"]",
    );
    let branch = |world: &mut Lab, value: &str| {
        let leader = world.leader().expect("a leader");
        act(world, propose(None, format!("y={value}")));
        run(world, 300);
        act(world, Command::CutPower(leader));
        run(world, 1_500);
        act(world, Command::Restart(leader));
        run(world, 500);
        assert_eq!(world.violations(), []);
        (world.trace_hash(), format!("{:?}", world.snapshot().nodes))
    };
    let jumps = |program: &str| {
        let mut world = long_run(program);
        let early = world.checkpoint().expect("a checkpoint");
        run(&mut world, 5_000);
        let late = world.checkpoint().expect("a checkpoint");
        let mut ends = Vec::new();
        for (moment, value) in [(&early, "1"), (&late, "2"), (&early, "3")] {
            world.return_to(moment).expect("its own checkpoint");
            ends.push(branch(&mut world, value));
        }
        ends
    };
    let ends = jumps(&with);
    assert!(used.exists(), "no program was restored");
    std::fs::remove_file(&used).expect("it exists");
    assert_eq!(ends, jumps(&without));
    assert!(!used.exists());
    assert_eq!(ends[0], branch(&mut long_run(&with), "1"));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_faulty_dump_or_restore_is_reported_as_a_violation() {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let incomplete = format!("{RESTORE}; server.votedFor = None");
    let table = [
        (
            RESTORE,
            &*incomplete,
            "after `restore` than before. `dump` must contain all variables",
        ),
        (RESTORE, "pass", "after `restore` than before"),
        (
            RESTORE,
            "raise KeyError('role')",
            "ended with exit code 1 instead of answering `restore`: KeyError: 'role'",
        ),
        (
            RESTORE,
            "print('done')",
            // The answer may follow at once or later. That decides the rest of the sentence.
            "to standard error. The line: done",
        ),
        (
            "{\"dump\": base64.b64encode(pickle.dumps(server)).decode()}",
            "{\"Dump\": 1}",
            "gave a wrong answer to `dump`: there is no field `Dump`. Write `dump`",
        ),
        (
            "answer[\"save\"] = self.saved()",
            "answer[\"save\"] = [self.saved(), __import__(\"time\").time()]",
            "when the same events were repeated",
        ),
    ];
    for (place, (right, wrong, expected)) in table.into_iter().enumerate() {
        let program = changed(folder.path(), &format!("{place}.py"), right, wrong);
        let mut world = long_run(&program);
        if world.violation().is_none() {
            let checkpoint = world.checkpoint().expect("a checkpoint");
            act(&mut world, propose(None, "x=later"));
            run(&mut world, 1_000);
            world.return_to(&checkpoint).expect("its own checkpoint");
            act(&mut world, propose(None, "y=1"));
        }
        let violation = world.violation().expect(wrong);
        assert_eq!(violation.property, Property::ProgramAnswers);
        assert!(violation.detail.contains(expected), "{}", violation.detail);
    }
}

/// Starts with a correct answer, and then makes a mistake.
fn mistaken(mistake: &str) -> String {
    format!(
        r#"
import json
import sys

state = {{"role": "follower", "currentTerm": 0, "votedFor": None, "log": [], "commitIndex": 0}}
for line in sys.stdin:
    event = json.loads(line)
    answer = {{"state": state, "timers": {{"election": "restart"}}}}
    if event["event"] == "election_timeout":
        {mistake}
    print(json.dumps(answer), flush=True)
"#
    )
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_protocol_error_stops_the_run_with_an_explanation() {
    if lacks_python() {
        return;
    }
    let table = [
        (
            "raise KeyError('entries')",
            "S1's program ended with exit code 1 instead of answering `election_timeout`: KeyError: 'entries'",
        ),
        ("print('now', flush=True)", "Print everything"),
        (
            "del state['log']",
            "missing field `log` in `state`. The line: {\"state\"",
        ),
        (
            "answer['send'] = [{'to': 7, 'message': {'type': 'RequestVoteResponse', 'term': 0, 'voteGranted': True}}]",
            "S1 sent a message to server 7",
        ),
        (
            "while True: pass",
            "S1's program did not answer `election_timeout` within 5 s",
        ),
    ];
    let folder = tempfile::tempdir().expect("a temporary folder");
    for (mistake, expected) in table {
        let program = format!("1={}", written(folder.path(), &mistaken(mistake)));
        let mut world = cluster(1, &[program]);
        act(&mut world, Command::FireTimer(id(1)));
        let violation = world.violation().expect(mistake);
        assert_eq!(violation.property, Property::ProgramAnswers);
        assert!(violation.detail.contains(expected), "{}", violation.detail);
        assert!(!world.step(), "{mistake}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_checks_find_mistakes_in_the_algorithm() {
    assert_checks_find(&[
        (
            "is_free = self.votedFor in (None, candidate)",
            "is_free = True",
            Property::VoteUnique,
        ),
        (
            "self.votedFor = candidate\n            self.must_save = True",
            "self.votedFor = candidate\n            self.must_save = False",
            Property::DurableBeforeSent,
        ),
        (
            "self.votedFor = saved[\"votedFor\"]",
            "self.votedFor = None",
            Property::SyncedSurvives,
        ),
    ]);
}

#[test]
fn the_checks_find_a_double_vote() {
    assert_checks_find(&[(
        "is_free = self.votedFor in (None, candidate)",
        "is_free = True",
        Property::VoteUnique,
    )]);
}

/// Each mistake has a part of the solution, its replacement, and the property that it violates.
fn assert_checks_find(mistakes: &[(&str, &str, Property)]) {
    if lacks_python() {
        return;
    }
    let text = read_program("raft.py");
    let folder = tempfile::tempdir().expect("a temporary folder");
    for &(right, wrong, expected) in mistakes {
        assert!(text.contains(right), "{right}");
        let program = written(folder.path(), &text.replace(right, wrong));
        let mut world = cluster(1, &[program]);
        // Two candidates in the same term ask the third server.
        act(&mut world, Command::TieTimers(vec![id(1), id(2)]));
        run(&mut world, 100);
        if world.violation().is_none() {
            act(&mut world, Command::Crash(id(3)));
            act(&mut world, Command::Restart(id(3)));
        }
        let found = world.violation().map(|violation| violation.property);
        assert_eq!(found, Some(expected), "{wrong}");
    }
}

/// The program listens on a port for as long as it runs, and prints its number.
#[test]
fn a_program_ends_with_its_cluster() {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let text = mistaken("pass").replace(
        "for line",
        "import socket\nlistener = socket.create_server(('127.0.0.1', 0))\n\
         print(listener.getsockname()[1], file=sys.stderr, flush=True)\nfor line",
    );
    let mut world = cluster(1, &[format!("1={}", written(folder.path(), &text))]);
    let printed = world
        .drain_records()
        .into_iter()
        .find_map(|record| match record.what {
            TraceEvent::Printed { node, text } if node == id(1) => Some(text),
            _ => None,
        });
    let address = format!("127.0.0.1:{}", printed.expect("a line on standard error").trim());
    assert!(TcpStream::connect(&address).is_ok());
    drop(world);
    assert!(TcpStream::connect(&address).is_err());
}

/// Runs `raft-play` in a folder. Returns its exit code and its output.
fn raft_play(folder: &Path, arguments: &[&str]) -> (Option<i32>, String, String) {
    let mut process = crate::common::program::isolated_program();
    let output = process.args(arguments).current_dir(folder).output();
    let output = output.expect("the program can be started");
    let text = |bytes| String::from_utf8(bytes).expect("text");
    (output.status.code(), text(output.stdout), text(output.stderr))
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_solution_passes_the_first_stage_of_the_lab() {
    assert_solution_passes(1);
}

#[test]
#[ignore = "minutes; tools/long-tests lab::"]
fn the_solution_passes_all_stages_of_the_lab() {
    assert_solution_passes(8);
}

fn assert_solution_passes(stages: usize) {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let solution = format!("{}/tests/lab/raft.py", env!("CARGO_MANIFEST_DIR"));
    for (stage, situations) in [
        ("1", 4),
        ("2", 8),
        ("3", 10),
        ("4", 8),
        ("5", 7),
        ("6", 7),
        ("7", 5),
        ("8", 8),
    ]
    .into_iter()
    .take(stages)
    {
        let (code, out, error) = raft_play(folder.path(), &["lab", stage, "--", python(), &solution]);
        assert_eq!((code, &*error), (Some(0), ""), "{out}");
        assert_eq!(out.matches("pass  ").count(), situations, "{out}");
    }
}

/// A program that hangs must not outlive the lab.
#[cfg(unix)]
#[test]
fn ctrl_c_ends_the_lab_and_its_programs() {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    // Several copies can start at once, so each writes its own file before it renames it.
    let text = "import os\npid = str(os.getpid())\nopen(pid, 'w').write(pid)\nos.rename(pid, 'id')\nwhile True: pass\n";
    std::fs::write(folder.path().join("hangs.py"), text).expect("the folder can be written");
    let mut lab = crate::common::program::isolated_program();
    lab.args(["lab", "1", "--", python(), "hangs.py"])
        .current_dir(folder.path())
        .stdout(std::process::Stdio::null());
    let mut lab = lab.spawn().expect("the program can be started");
    let begun = std::time::Instant::now();
    let program = loop {
        if let Ok(id) = std::fs::read_to_string(folder.path().join("id")) {
            break id;
        }
        assert!(begun.elapsed().as_secs() < 30, "the program does not start");
        std::thread::sleep(std::time::Duration::from_millis(10));
    };
    let signal = |arguments: &[&str]| {
        let kill = Process::new("kill")
            .args(arguments)
            .stderr(std::process::Stdio::null())
            .status();
        kill.expect("kill").success()
    };
    assert!(signal(&["-0", &program]));
    assert!(signal(&["-INT", &lab.id().to_string()]));
    assert_eq!(lab.wait().expect("it ends").code(), Some(130));
    assert!(!signal(&["-0", &program]), "the program still runs");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_stage_of_the_lab_finds_its_mistakes() {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    for (stage, right, failed) in [
        ("1", "self.votedFor = None", "S3 votes again in a later term"),
        (
            "5",
            "self.nextIndex[follower] = max(self.matchIndex[follower] + 1, min(conflict, previous), 1)",
            "A new leader finds out where another log ends, and sends the rest",
        ),
    ] {
        let wrong = wrong_programs::changed(&[(right, "pass")]);
        std::fs::write(folder.path().join("wrong.py"), wrong).expect("the folder can be written");
        let graded = [
            "lab",
            stage,
            "--seed",
            "700",
            "--format",
            "json",
            "--",
            python(),
            "wrong.py",
        ];
        let (code, out, _) = raft_play(folder.path(), &graded);
        assert_eq!(code, Some(1), "{out}");
        let report: serde_json::Value = serde_json::from_str(&out).expect("one JSON object");
        assert_eq!(report["failed"], failed);
        assert_eq!(report["passed"], false);
    }
    // The last seeds would leave nothing to test.
    let graded = [
        "lab",
        "1",
        "--seed",
        "18446744073709551606",
        "--",
        python(),
        "wrong.py",
    ];
    assert_eq!(raft_play(folder.path(), &graded).0, Some(2));
}

#[test]
fn the_lab_shows_what_the_starter_lacks() {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let starter = format!("{}/assets/lab/raft.py", env!("CARGO_MANIFEST_DIR"));
    let (code, out, error) = raft_play(folder.path(), &["lab", "1", "--", python(), &starter]);
    assert_eq!((code, &*error), (Some(1), ""), "{out}");
    assert!(out.contains("FAIL  S3 votes for the only candidate"), "{out}");
    assert!(
        out.contains("Expected: S1 leads term 1. Instead, no server leads, S1 campaigns in term 1"),
        "{out}"
    );
    assert!(
        out.contains(&format!(
            "--commands lab-failures{MAIN_SEPARATOR}stage-1.ron --program "
        )),
        "{out}"
    );
    assert!(folder.path().join("lab-failures/stage-1.ron").exists());
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_fuzzer_passes_the_solution_and_catches_a_double_vote() {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let fuzz = ["fuzz", "--for", "6s", "--shrink", "2s", "--threads", "1"];
    let program = solution();
    let right = [&fuzz[..], &["--seeds", "1..5", "--program", &program]].concat();
    let (code, out, error) = raft_play(folder.path(), &right);
    assert_eq!((code, &*error), (Some(0), ""), "{out}");

    let text = read_program("raft.py").replace(
        "granted = request[\"term\"] == self.currentTerm and is_free and is_up_to_date",
        "granted = request[\"term\"] == self.currentTerm",
    );
    let program = written(folder.path(), &text);
    let wrong = [&fuzz[..], &["--seeds", "1..20", "--program", &program]].concat();
    let (code, out, _) = raft_play(folder.path(), &wrong);
    assert_eq!(code, Some(1), "{out}");
    assert!(out.contains("VoteUnique"), "{out}");
    assert!(out.contains("on the screen: raft-play --nodes"), "{out}");
}

#[test]
fn the_smallest_program_of_the_documentation_runs() {
    if lacks_python() {
        return;
    }
    let page = include_str!("../../docs/PROTOCOL.md");
    let text = page
        .split("```python\n")
        .nth(1)
        .and_then(|rest| rest.split("```").next());
    let folder = tempfile::tempdir().expect("a temporary folder");
    let program = written(folder.path(), text.expect("a program"));
    let run = |program: &str| {
        let arguments = ["run", "--nodes", "3", "--for", "1s", "--program", program];
        raft_play(folder.path(), &arguments)
    };
    let (code, out, error) = run(&format!("3={program}"));
    assert_eq!((code, &*error), (Some(0), ""));
    assert!(out.contains("leads term 1, committed up to 1"), "{out}");

    let (code, _, error) = run("no-such-program");
    assert_eq!(code, Some(2));
    assert_eq!(
        error,
        "raft-play: can't start `no-such-program`: there is no such program\n"
    );
}

#[test]
fn error_about_a_repeated_event_calls_it_wake() {
    use raft_play::playground::ProgramEvent;

    // Its answer to `wake` differs in each process.
    const PROGRAM: &str = r#"
import json, os, sys
state = {"role": "follower", "currentTerm": 0, "votedFor": None, "log": [], "commitIndex": 0}
for line in sys.stdin:
    answers = {"start": {"supports": ["clock"]}, "wake": {"save": os.getpid()}}
    print(json.dumps({"state": state, **answers.get(json.loads(line)["event"], {})}), flush=True)
"#;
    if lacks_python() {
        return;
    }
    let folder = crate::common::program::folder_with(&[("clock.py", PROGRAM)]);
    let command = python_command(folder.path().join("clock.py"));
    let named = vec![NamedProgram::parse(&command).unwrap()];
    let mut programs = Programs::new(named, TimeTravel::Possible, Arc::default())
        .start(NODES)
        .unwrap();
    let program = programs.get_mut(&id(1)).unwrap();

    let start = ProgramEvent::Start {
        id: id(1),
        servers: (1..=NODES).map(id).collect(),
        saved: None,
    };
    let propose = |command: &str| ProgramEvent::Propose {
        command: command.to_owned(),
    };
    let (started, _) = program.handle(None, &start).unwrap();
    let (woken, _) = program
        .handle(Some(started), &ProgramEvent::HeartbeatTimeout)
        .unwrap();
    program.handle(Some(woken), &propose("x=1")).unwrap();

    // Another branch needs a new process, which repeats the first two events.
    let failure = program.handle(Some(woken), &propose("x=2")).unwrap_err();
    assert!(format!("{failure:?}").contains("to `wake`"), "{failure:?}");
}

#[test]
fn answer_that_is_not_utf_8_is_a_mistake() {
    if lacks_python() {
        return;
    }
    let script = r#"import sys
sys.stdin.readline()
sys.stdout.buffer.write(b'{"note": "M\xfcller"}\n')
"#;
    let folder = crate::common::program::folder_with(&[("latin.py", script)]);
    let ran = crate::common::program::run(folder, &format!("lab 1 -- {} latin.py", python()));
    assert!(
        ran.out.contains("a line that is not UTF-8"),
        "{}{}",
        ran.out,
        ran.error
    );
}
