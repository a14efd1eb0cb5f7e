//! Logs of other implementations: `raft-play replay`.

use std::path::Path;
use std::sync::Arc;

use raft_play::playground::{
    Command, HostKind, ProgramSource, Recording, ReportedState, Settings, World, WorldOptions,
};
use raft_play_labs::programs::{NamedProgram, Programs, TimeTravel};
use raft_play_labs::replay::logs::parse_log_texts;
use raft_play_labs::replay::{Mapping, ReplayError};

use super::run::run_with_arguments;
use crate::common::lab::{Lab, act, id, propose, run};
use crate::common::program::python_command;
use crate::common::tools::lacks_python;

/// Replays a file in `tests/replay`. Returns the exit code and the output.
fn replay(arguments: &[&str]) -> (Option<i32>, String, String) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/replay");
    run_with_arguments(&folder, &[&["replay"], arguments].concat())
}

fn parse_first_run(name: &str, text: &str) -> Result<Recording, ReplayError> {
    Ok(parse_log_texts(&[(name, text)], None)?.runs.remove(0).recording)
}

/// S2 votes twice. So there are two leaders, and the tutor knows why.
#[test]
fn replay_reports_a_double_vote_and_the_resulting_violation() {
    let (code, out, error) = replay(&["election.ndjson", "--format", "text"]);
    assert_eq!((code, &*error), (Some(1), ""), "{out}");
    assert!(
        out.contains("Wrong: S2 granted its vote to S3, but it had already voted for S1 in term 1 (§5.2)"),
        "{out}"
    );
    assert!(out.contains("violated"), "{out}");
    let (code, out, _) = replay(&["election.ndjson", "--format", "json"]);
    assert_eq!(code, Some(1));
    let report: serde_json::Value = serde_json::from_str(&out).expect("one JSON object");
    assert_eq!(report["wrong_steps"][0]["rule"], "VoteOnce");
}

/// The log does not contain entries and commit indices. Two leaders in a term are still found.
#[test]
fn mapping_lets_replay_check_a_plain_text_log() {
    let (code, out, error) = replay(&["dprintf.log", "--mapping", "dprintf.ron", "--format", "text"]);
    assert_eq!((code, &*error), (Some(1), ""), "{out}");
    assert!(out.contains("Violated: Election Safety"), "{out}");
    assert!(
        out.contains("not always known: votedFor, log, commitIndex"),
        "{out}"
    );
}

#[test]
fn etcd_traces_are_read() {
    let line = |name: &str, node: u64, rest: &str| {
        format!(
            r#"{{"level":"debug","ts":170000000{node}.5,"msg":"trace","tag":"trace","event":{{"name":"{name}","nid":"{node}",{rest}}}}}"#
        )
    };
    let text = [
        line(
            "InitState",
            1,
            r#""state":{"term":0,"vote":"0","commit":0},"role":"StateFollower","log":0,"conf":[["1","2"],[]]"#,
        ),
        line(
            "BecomeCandidate",
            1,
            r#""state":{"term":1,"vote":"1","commit":0},"role":"StateCandidate","log":0,"conf":[["1","2"],[]]"#,
        ),
        "{\"level\":\"info\",\"msg\":\"another line of the logger\"}".to_owned(),
    ];
    let recording = parse_first_run("trace", &text.join("\n")).expect("a trace");
    assert_eq!((recording.servers, recording.steps.len()), (2, 2));
    assert_eq!(recording.steps[1].state.term.number(), 1);
}

/// A trace contains no entries, but their terms must fit to those of the leader.
#[test]
fn a_snapshot_in_an_etcd_trace_has_the_entries_that_it_covers() {
    let line = |name: &str, node: u64, (role, term, log): (&str, u64, u64), message: &str| {
        format!(
            r#"{{"ts":1.5,"event":{{"name":"{name}","nid":"{node}","state":{{"term":{term},"vote":"1","commit":0}},"role":"State{role}","log":{log},"conf":[["1","2","3"],[]]{message}}}}}"#
        )
    };
    let message = |kind: &str, from: u64, to: u64, entries: u64| {
        format!(
            r#","msg":{{"type":"{kind}","term":2,"from":"{from}","to":"{to}","entries":{entries},"logTerm":0,"index":0,"commit":3,"vote":"0","reject":false,"rejectHint":0}}"#
        )
    };
    let snapshot = message("MsgSnap", 1, 2, 3);
    let text = [
        line("InitState", 2, ("Follower", 0, 0), ""),
        line("BecomeCandidate", 1, ("Candidate", 1, 0), ""),
        line("Replicate", 1, ("Leader", 1, 1), ""),
        line("Replicate", 1, ("Leader", 1, 2), ""),
        line("BecomeCandidate", 1, ("Candidate", 2, 2), ""),
        line("Replicate", 1, ("Leader", 2, 3), ""),
        line("SendAppendEntriesRequest", 1, ("Leader", 2, 3), &snapshot),
        line("ReceiveAppendEntriesRequest", 2, ("Follower", 2, 0), &snapshot),
        line(
            "SendAppendEntriesResponse",
            2,
            ("Follower", 2, 3),
            &message("MsgAppResp", 2, 1, 0),
        ),
    ];
    let recording = parse_first_run("trace", &text.join("\n")).expect("a trace");
    let last = recording.steps.iter().rfind(|step| step.node == id(2));
    let log = &last.expect("steps of S2").state.log_end;
    let terms: Vec<u64> = log.iter().map(|(_, entry)| entry.term.number()).collect();
    assert_eq!(terms, [1, 1, 2]);
}

/// Three copies of a program log their events and answers, with snapshots, crashes and a server that
/// needs a snapshot. The replay of the log ends like the run.
#[test]
#[ignore = "slow; ./check runs it"]
fn a_log_of_a_program_with_snapshots_leads_to_the_same_state() {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let log = folder.path().join("trace.ndjson").display().to_string();
    let solution = format!("{}/tests/lab/raft.py", env!("CARGO_MANIFEST_DIR"));
    let answer = "        print(json.dumps(answer), flush=True)\n";
    let text = std::fs::read_to_string(solution).expect("the solution");
    assert_eq!(text.matches(answer).count(), 1);
    let line = "json.dumps({\"server\": server.id, **event, **answer})";
    let logged = format!("        open({log:?}, \"a\").write({line} + \"\\n\")\n{answer}");
    let program = folder.path().join("raft.py");
    std::fs::write(&program, text.replace(answer, &logged)).expect("the folder can be written");

    let named = NamedProgram::parse(&python_command(&program)).expect("a program");
    let programs = Programs::new(vec![named], TimeTravel::Impossible, Arc::default());
    let options = WorldOptions {
        nodes: 3,
        seed: 1,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    let programs = programs.start(3).expect("Python 3 is installed");
    let mut world: Lab = World::with_programs(options, programs).expect("three servers");
    run(&mut world, 1_000);
    let leader = world.leader().expect("a leader");
    let follower = id(1 + leader.number() % 3);
    act(&mut world, Command::Crash(follower));
    for value in 0..6 {
        act(&mut world, propose(None, format!("append x {value}")));
        run(&mut world, 200);
    }
    act(&mut world, Command::Snapshot(leader));
    act(&mut world, Command::Restart(follower));
    run(&mut world, 1_000);
    act(&mut world, Command::Crash(leader));
    run(&mut world, 1_000);
    act(&mut world, propose(None, "append x 6"));
    act(&mut world, Command::Restart(leader));
    run(&mut world, 1_000);
    assert_eq!(world.violations(), []);
    let expected = world.snapshot().nodes;
    assert!(expected.iter().filter(|node| node.snapshot.is_some()).count() >= 2);

    let (code, out, error) = replay(&[&log, "--format", "json"]);
    assert_eq!((code, &*error), (Some(0), ""), "{out}");
    let report: serde_json::Value = serde_json::from_str(&out).expect("one JSON object");
    assert!(
        report["wrong_steps"].as_array().is_none_or(Vec::is_empty),
        "{out}"
    );
    for (node, replayed) in expected.iter().zip(report["nodes"].as_array().expect("a list")) {
        assert_eq!(replayed["commit"], node.commit.number());
        assert_eq!(replayed["first"], node.log.first_index().number());
        assert_eq!(replayed["last"], node.log.last_index().number());
    }
    let (_, out, _) = replay(&[&log, "--format", "text", "--all"]);
    assert!(out.contains("snapshot"), "{out}");
}

/// Logs of other implementations do not contain the state in a snapshot, and can begin after one.
#[test]
fn parses_logs_with_compacted_entries() {
    let lines = |rest: &[&str]| {
        let start = r#"{"server": 1, "state": {"role": "leader", "currentTerm": 2, "log": [{"term": 1, "command": "x=1"}, {"term": 2, "command": "x=2"}], "commitIndex": 2}}"#;
        let lines = [&[start], rest].concat().join("\n");
        parse_first_run("trace", &lines).map_err(|error| error.to_string())
    };
    let recording = lines(&[
        r#"{"server": 1, "event": "snapshot", "state": {"lastIncludedIndex": 1}}"#,
        r#"{"server": 1, "state": {"log": [{"term": 2, "command": "x=2"}, {"term": 2, "command": "x=3"}]}}"#,
        r#"{"server": 1, "state": {"log_from": 3, "log": []}}"#,
        r#"{"server": 1, "state": {"lastIncludedIndex": 9, "lastIncludedTerm": 3}}"#,
    ]);
    let ends: Vec<_> = recording
        .expect("a log")
        .steps
        .iter()
        .map(|step| {
            let ReportedState { base, log_end, .. } = &step.state;
            let first = log_end.first_index().number();
            (base.index.number(), base.term.number(), first, log_end.len())
        })
        .collect();
    assert_eq!(
        ends,
        [
            (0, 0, 1, 2),
            (1, 1, 3, 0),
            (1, 1, 3, 1),
            (1, 1, 3, 0),
            (9, 3, 10, 0)
        ]
    );
    for (line, expected) in [
        (
            r#"{"server": 1, "state": {"lastIncludedIndex": 5}}"#,
            "`lastIncludedTerm` is missing",
        ),
        (
            r#"{"server": 1, "state": {"lastIncludedIndex": 2, "log_from": 2, "log": []}}"#,
            "`log_from` is 2, but the snapshot covers the entries up to 2",
        ),
    ] {
        let error = lines(&[line]).expect_err(line);
        assert!(error.contains("line 2") && error.contains(expected), "{error}");
    }
}

/// S4 is no voter. So two of three servers are enough, although the log has four.
#[test]
fn commit_needs_a_majority_of_voters_not_of_all_servers() {
    let start = (1..=4).map(|server| {
        format!(
            r#"{{"time": 0, "server": {server}, "event": "start", "servers": [1, 2, 3], "state": {{"role": "follower", "currentTerm": 0, "votedFor": null, "log": [], "commitIndex": 0}}}}"#
        )
    });
    let rest = [
        r#"{"time": 0.1, "server": 1, "event": "election_timeout", "state": {"role": "candidate", "currentTerm": 1, "votedFor": 1}}"#,
        r#"{"time": 0.2, "server": 2, "state": {"currentTerm": 1, "votedFor": 1}}"#,
        r#"{"time": 0.3, "server": 1, "state": {"role": "leader"}}"#,
        r#"{"time": 0.4, "server": 1, "event": "propose", "command": "x=1", "state": {"log": [{"term": 1, "command": "x=1"}]}}"#,
        r#"{"time": 0.5, "server": 2, "state": {"log": [{"term": 1, "command": "x=1"}]}}"#,
        r#"{"time": 0.6, "server": 1, "state": {"commitIndex": 1}}"#,
    ];
    let rest = rest.iter().map(|line| (*line).to_owned());
    let text: Vec<String> = start.chain(rest).collect();
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("trace.ndjson");
    std::fs::write(&path, text.join("\n")).expect("a file");
    let path = path.to_str().expect("a name");
    let (code, out, error) = replay(&[path, "--format", "text"]);
    assert_eq!((code, &*error), (Some(0), ""), "{out}");
    // The log does not contain the votes and the acknowledgements, so nothing is counted.
    assert!(out.contains("S1 leads term 1\n"), "{out}");
    assert!(out.contains("S1 appends entry 1 (x=1)"), "{out}");
    assert!(out.contains("S1 commits entry 1 (x=1)\n"), "{out}");
    // Without S2's copy it is a violation.
    let missing = text.iter().filter(|line| !line.contains("0.5"));
    let missing: Vec<&str> = missing.map(String::as_str).collect();
    std::fs::write(path, missing.join("\n")).expect("a file");
    let (code, out, _) = replay(&[path, "--format", "text"]);
    assert_eq!(code, Some(1));
    assert!(out.contains("only 1 of 3 voters have on disk"), "{out}");
}

#[test]
fn invalid_log_lines_and_mappings_are_rejected_with_a_reason() {
    let table = [
        (r#"{"server": 1, "event": "vote"}"#, "there is no event `vote`"),
        (
            r#"{"server": 1, "event": "receive"}"#,
            "`receive` needs `from` and `message`",
        ),
        (r#"{"server": 1, "state": {"role": "boss"}}"#, "`role` is boss"),
        (
            r#"{"server": 1, "state": {"log_from": 3, "log": []}}"#,
            "entries only up to 0",
        ),
        (
            r#"{"server": 1, "state": {"log": [{"term": 2, "command": null}, {"term": 1, "command": null}]}}"#,
            "Terms never decrease in a log",
        ),
        (
            r#"{"server": 1, "stat": {"role": "leader"}}"#,
            "line 2: there is no field `stat`. Write `state`",
        ),
        (
            r#"{"server": 1, "state": {"commit_index": 1}}"#,
            "line 2: there is no field `commit_index`. Write `commitIndex`",
        ),
    ];
    for (line, expected) in table {
        let text = format!("{{\"server\": 1, \"time\": 9}}\n{line}\n");
        let error = parse_first_run("trace.ndjson", &text)
            .expect_err(line)
            .to_string();
        assert!(error.contains(expected), "{line}: {error}");
    }
    let error = parse_first_run("trace.ndjson", "")
        .expect_err("no events")
        .to_string();
    assert!(error.contains("no events"), "{error}");
    for (mapping, expected) in [
        (r#"(lines: [(find: "(", line: "")])"#, "unclosed group"),
        (
            r#"(lines: [(fnd: "", line: "")])"#,
            "line 1, column 11: there is no field `fnd` here",
        ),
        (
            r#"(lines: [(find: "S(?<s>.)", line: "$t")])"#,
            "`find` has no group (?<t>…)",
        ),
        (
            r#"(lines: [(find: "S(?<s>.)", line: "$s0")])"#,
            "If letters follow the name, write ${name}",
        ),
    ] {
        let error = Mapping::parse(mapping).expect_err(mapping);
        assert!(error.contains(expected), "{mapping}: {error}");
    }
    for line in ["$s", "$1", "${s}0", "$$t"] {
        let mapping = format!(r#"(lines: [(find: "S(?<s>.)", line: "{line}")])"#);
        assert!(Mapping::parse(&mapping).is_ok(), "{line}");
    }
    let (code, _, error) = replay(&["missing.ndjson"]);
    assert_eq!(code, Some(2));
    assert!(error.contains("missing.ndjson"), "{error}");
}
