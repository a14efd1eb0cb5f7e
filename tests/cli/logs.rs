//! `replay` and `check-history` with logs as other programs write them.

use serde_json::{Value, json};

use crate::common::program::{ROOT, folder_with, run, utf16};

const ELECTION: &str = include_str!("../replay/election.ndjson");

fn replayed(log: impl AsRef<[u8]>) -> Vec<Value> {
    run(folder_with(&[("log", log)]), "replay log --format json").json()
}

fn violated(report: &Value) -> Vec<&str> {
    let violations = report["violations"].as_array().unwrap().iter();
    violations
        .map(|violation| violation["property"].as_str().unwrap())
        .collect()
}

#[test]
fn check_runs_exactly_when_its_facts_are_known() {
    let report = &replayed(include_str!("../cases/leaders-without-terms.ndjson"))[0];
    assert_eq!(
        (violated(report).len(), &report["disabled_checks"][0]),
        (0, &json!("ElectionSafety"))
    );
    assert_eq!(
        violated(&replayed(include_str!("../cases/double-vote-without-log.ndjson"))[0]),
        ["VoteUnique"]
    );
    let log = |states: &[(u8, &str)]| {
        states
            .iter()
            .map(|(id, state)| format!("{{\"server\": {id}, \"state\": {{{state}}}}}\n"))
            .collect::<Vec<_>>()
            .concat()
    };
    let leader = r#""role": "leader", "currentTerm": 2"#;
    let entry = r#""log": [{"term": 1, "command": "a"}]"#;
    let committed = format!(r#""currentTerm": 1, {entry}, "commitIndex": 1"#);
    for (states, expected) in [
        (
            &[(1, ""), (2, ""), (1, leader), (2, leader)][..],
            &["ElectionSafety"][..],
        ),
        (
            &[(1, r#""currentTerm": 3"#), (1, r#""currentTerm": 2"#)],
            &["TermMonotonic"],
        ),
        (
            &[(1, entry), (2, ""), (2, &entry.replace("\"a\"", "\"b\""))],
            &["LogMatching"],
        ),
        (&[(1, ""), (2, leader), (1, &committed)], &[]),
        (&[(1, &committed), (2, leader)], &[]),
        (
            &[(1, &committed), (2, &format!("{leader}, \"log\": []"))],
            &["LeaderCompleteness"],
        ),
        (&[(1, r#""votedFor": 1"#), (1, r#""votedFor": 2"#)], &[]),
        (&[(1, r#""commitIndex": 1"#), (1, r#""commitIndex": 5"#)], &[]),
    ] {
        assert_eq!(violated(&replayed(log(states))[0]), expected, "{states:?}");
    }
}

#[test]
fn untidy_log_gives_the_result_of_the_clean_one() {
    let each =
        |change: &dyn Fn(&str) -> String| ELECTION.lines().map(change).collect::<String>().into_bytes();
    let clean = &replayed(ELECTION)[0];
    for (log, skipped) in [
        (utf16(ELECTION), 0),
        (each(&|line| format!("\x1b[32mnode | {line}\x1b[0m\r")), 0),
        (each(&|line| format!("{}\n", line.replace("\":", "\":\u{a0}"))), 0),
        (
            [
                b"starting\n{\"level\": \"info\"}\n\xc3\xbc\xff\0\n",
                ELECTION.as_bytes(),
                b"{\"server\": 1, \"sta",
            ]
            .concat(),
            4,
        ),
    ] {
        let report = &replayed(log)[0];
        assert_eq!(
            (&report["nodes"], &report["violations"]),
            (&clean["nodes"], &clean["violations"])
        );
        assert_eq!(
            report["skipped_lines"]["log"].as_array().map_or(0, Vec::len),
            skipped
        );
    }
}

#[test]
fn replay_accepts_free_form_server_names_times_and_commands() {
    let log = r#"{"time": "2026-03-01T10:00:00Z", "server": "n10", "host": 1, "state": {"role": "leader", "currentTerm": 1, "log": [{"term": 1, "command": {"op": 7}}]}}
{"server": "n2", "state": {"currentTerm": 1, "votedFor": "n10"}}
{"time": 1772359202500, "server": "n2", "state": {"role": "leader"}}
"#;
    let report = &replayed(log)[0];
    assert_eq!(
        json!([report["names"], report["time_s"], report["unknown_fields"]]),
        json!([["n2", "n10"], 2.5, ["host"]])
    );
    let text = run(folder_with(&[("log", log)]), "replay log --format text").out;
    assert!(
        text.contains("n2 and n10 were both") && text.contains("ignored fields: host"),
        "{text}"
    );
}

#[test]
fn command_is_not_called_a_no_op() {
    let log = r#"{"server": 1, "state": {"role": "follower", "currentTerm": 0, "log": []}}
{"server": 1, "state": {"role": "leader", "currentTerm": 1, "votedFor": 1, "log": [{"term": 1, "command": null}]}}
{"server": 1, "state": {"log_from": 2, "log": [{"term": 1, "command": "x=1"}]}}
"#;
    let text = run(folder_with(&[("log", log)]), "replay log --format text").out;
    assert!(text.contains("appends entry 1 (no-op"), "{text}");
    assert!(
        text.contains("appends entry 2") && !text.contains("entry 2 (no-op"),
        "{text}"
    );
}

#[test]
fn each_run_of_a_test_suite_has_its_own_verdict() {
    let sound = ELECTION.lines().take(4).collect::<Vec<_>>().join("\n");
    let reports = replayed(format!(
        "=== RUN   TestA\n{sound}\n--- PASS\n=== RUN   TestB\n{ELECTION}"
    ));
    let verdicts: Vec<_> = reports
        .iter()
        .map(|report| (&report["title"], violated(report).is_empty()))
        .collect();
    assert_eq!(
        verdicts,
        [
            (&json!("=== RUN   TestA"), true),
            (&json!("=== RUN   TestB"), false)
        ]
    );
}

/// etcd 3.4.23 wrote these with each of its loggers. The leader of term 2 was killed and started again.
#[test]
#[ignore = "slow; ./check runs it"]
fn logs_of_a_real_etcd_cluster_open() {
    for logger in ["plain", "zap"] {
        let folder = format!("{ROOT}/tests/replay/etcd-{logger}");
        let ran = run(&folder, "replay n1.log n2.log n3.log --format json");
        let report = &ran.json()[0];
        assert_eq!(
            json!([ran.code, report["runs"], report["term"]]),
            json!([0, 1, 3]),
            "{report}"
        );
        assert_eq!(
            report["names"],
            json!(["5cae315174de75b1", "71a84c8821a8935d", "f4a457008d1441f2"])
        );
        let roles = report["nodes"].as_array().unwrap().iter();
        assert_eq!(roles.filter(|node| node["role"] == "leader").count(), 1);
    }
}

#[test]
fn detects_two_leaders_in_the_log_format_of_each_library() {
    let libraries = [
        "2026-03-01 10:00:0#.000000 I | raft: @ became candidate at term 4\n2026-03-01 10:00:0#.100000 I | raft: @ became leader at term 4\n",
        "Mar 01 10:00:0#.000 INFO became candidate at term 4, raft_id: @, term: 4\nMar 01 10:00:0#.100 became leader at term 4, term: 4\n",
        "2026-03-01T10:00:0#.000Z [INFO]  raft: entering candidate state: node=\"Node at s@:80 [Candidate]\" term=4\n\
         2026-03-01T10:00:0#.100Z [INFO]  raft: entering leader state: leader=\"Node at s@:80 [Leader]\"\n",
        "{\"@message\":\"election won\",\"@timestamp\":\"2026-03-01T10:00:0#Z\",\"term\":4}\n{\"@message\":\"entering leader state\",\"leader\":{}}\n",
    ];
    for lines in libraries {
        let file = |id: &str| {
            lines
                .replace('#', &id[..1])
                .replace(" @", &format!(" {id}"))
                .replace("s@", id)
        };
        for (term, expected) in [("4", &["ElectionSafety"][..]), ("5", &[])] {
            let second = file("27781260778219341078")
                .replace("term 4", &format!("term {term}"))
                .replace("=4", &format!("={term}"))
                .replace(":4", &format!(":{term}"));
            let report = &run(
                folder_with(&[("a", file("1")), ("b", second)]),
                "replay b a --format json",
            )
            .json()[0];
            assert_eq!(
                (violated(report), report["nodes"].as_array().unwrap().len()),
                (expected.to_vec(), 2),
                "{lines}"
            );
        }
    }
}

#[test]
fn history_has_one_verdict_in_all_forms_of_jepsen() {
    let events = [
        (0, "invoke", "write", "1"),
        (0, "fail", "write", "1"),
        (1, "invoke", "read", "nil"),
        (1, "ok", "read", "READ"),
    ];
    let forms = [
        "INFO  jepsen.util - P\t:T\t:F\tV\t[:error \"not leader - try n2\"]\n",
        "\x1b[32mINFO [2026-03-01 10:00:00,123] jepsen worker P - jepsen.util P\t:T\t:F\tV\x1b[0m\r\n",
        "P\t:T\t:F\t[7 V]\n",
        "{:index 3, :time 17, :type :T, :process P, :f :F, :value V, :error [:a {:b \"}\"}]}\n",
        "#jepsen.history.Op{:type :T,\n :process P, :f :F, :value [7 V]}\n{:process :nemesis, :type :info, :f :start}\n",
    ];
    for form in forms {
        for (read, code) in [("1", 1), ("nil", 0)] {
            let line = |(process, kind, function, value): (u8, &str, &str, &str)| {
                form.replace('P', &process.to_string())
                    .replace(":T", &format!(":{kind}"))
                    .replace(":F", &format!(":{function}"))
                    .replace('V', &value.replace("READ", read))
            };
            let ran = run(
                folder_with(&[("h", events.map(line).concat() + "Analysis complete\n")]),
                "check-history h",
            );
            assert!(
                ran.code == code && ran.out.contains("skipped"),
                "{form}: {}{}",
                ran.out,
                ran.error
            );
        }
    }
    assert_eq!(run(ROOT, "check-history tests/cases/dash-in-error.txt").code, 1);
}

/// Returns the exit code and the Story of lines of etcd, each with its second.
fn story(lines: &[(u32, &str)]) -> (i32, String) {
    let line = |(second, text): &(u32, &str)| format!("2026/03/01 10:00:{second:02} INFO: {text}\n");
    let log = lines.iter().map(line).collect::<Vec<_>>().concat();
    let ran = run(folder_with(&[("log", log)]), "replay log --format text");
    (ran.code, ran.out + &ran.error)
}

#[test]
fn lower_term_after_restart_is_a_violation_for_a_leader_but_not_a_follower() {
    for (role, code) in [("leader", 1), ("follower", 0)] {
        let acted = format!("a1 became {role} at term 4");
        let (found, text) = story(&[
            (0, "a1 became follower at term 2"),
            (1, &acted),
            (5, "a1 became follower at term 3"),
            (5, "newRaft a1 [peers: []]"),
        ]);
        assert_eq!(found, code, "{text}");
        assert!(
            text.contains("facts were known: ") && text.contains("Terms never decrease"),
            "{text}"
        );
    }
}

#[test]
fn concatenated_logs_form_one_run_unless_repeated_or_from_other_groups() {
    let first = [
        (1, "a1 became follower at term 3"),
        (2, "a1 lost leader b2 at term 3"),
        (9, "a1 became leader at term 4"),
    ];
    let (code, text) = story(&[first[0], first[1], first[2], (2, "b2 became leader at term 4")]);
    assert!(code == 1 && !text.contains("run 1 of"), "{text}");
    let (code, text) = story(&[first, first].concat());
    assert!(code == 0 && text.contains("run 2 of 2"), "{text}");
    for (region, expected) in [(20, 1), (24, 3)] {
        let second = format!("[\"became leader at term 6\"] [raft_id=25] [region_id={region}]");
        let (code, text) = story(&[
            (1, "[\"became leader at term 6\"] [raft_id=21] [region_id=20]"),
            (2, &second),
        ]);
        assert_eq!(code, expected, "{text}");
    }
}

#[test]
fn story_reports_logged_events_and_invents_no_vote_count() {
    let (code, text) = story(&[
        (1, "a1 became candidate at term 2"),
        (1, "a1 became leader at term 2"),
        (
            2,
            "a1 [logterm: 2, index: 5, vote: a1] rejected MsgVote from b2 [logterm: 1, index: 3] at term 2",
        ),
        (3, "a1 became follower at term 2"),
        (3, "raft.node: a1 lost leader a1 at term 2"),
        (4, "a1 became pre-candidate at term 2"),
        (6, "a1 became pre-candidate at term 2"),
        (7, "panic: tocommit(9) is out of range in raft@v3"),
    ]);
    for told in [
        "a1 leads term 2\n",
        "refuses its vote to b2",
        "steps down",
        "has lost its leader",
        "not got enough pre-votes",
        "ends with: tocommit(9) is out of range in raft@v3",
    ] {
        assert!(text.contains(told), "{told}: {text}");
    }
    assert!(code == 0 && !text.contains("1 of 1"), "{text}");
}

#[test]
fn foreign_fields_and_wrappers_do_not_hide_a_log() {
    let line = r#"{"@level": "info", "@message": "entering candidate state", "term": 2}"#;
    let foreign = r#"{"@level": "info", "@message": "no answer", "server": "n2.global", "state": "gone"}"#;
    let wrapped = json!({"log": line, "stream": "stderr"}).to_string();
    for log in [format!("{foreign}\n{line}\n{foreign}\n"), wrapped] {
        assert_eq!(replayed(&log)[0]["term"], 2, "{log}");
    }
    let ran = run(
        folder_with(&[("log", "{\"server\": 1, \"role\": \"leader\"}")]),
        "replay log --format json",
    );
    assert_eq!(json!([ran.code, ran.json()[0]["verdict"]]), json!([3, "unknown"]));
}

#[test]
fn story_names_the_peer_behind_a_vote_or_step_down() {
    let tikv = "[region 7] 12 [logterm: 5, index: 5, vote: 0] cast MsgRequestVote for 11 [logterm: 5, index: 5] at term 6";
    let node = "n-1 2021-05-13T19:39:24Z raft: entering candidate state: node=\"Node at a:1 [Candidate]\" term=3\n\
        n-2 2021-05-13T19:39:24Z raft: entering candidate state: node=\"Node at b:1 [Candidate]\" term=3\n\
        n-2 2021-05-13T19:39:25Z raft:";
    for (log, told) in [
        (tikv.to_owned(), "peer 12 votes for peer 11 in term 6"),
        (
            format!("{node} peer a:1 has newer term, stopping replication"),
            "b:1 stops leading, because a:1 has",
        ),
        (
            format!("{node} rejecting vote request since our last term is greater: candidate=a:1"),
            "b:1 refuses a vote to a:1",
        ),
        (
            format!("{node} heartbeat timeout reached, starting election: last-leader=c:1"),
            "its leader c:1 in time",
        ),
        (
            format!("{node} Heartbeat timeout from \"\" reached, starting election"),
            "from a leader in time",
        ),
        (
            format!("{node} entering follower state: leader-address=a:1 leader-id=a"),
            "b:1 is a follower, and names a:1",
        ),
        (
            format!("{node} duplicate requestVote for same term: term=3"),
            "b:1 is asked for its vote",
        ),
    ] {
        let text = run(folder_with(&[("log", &log)]), "replay log --format text").out;
        assert!(text.contains(told), "{log}\n{text}");
    }
}

#[test]
fn line_without_a_server_belongs_to_its_host() {
    let log = "Apr 24 23:22:24 a consul[1]: raft: Heartbeat timeout reached, starting election\n\
        Apr 24 23:22:24 a consul[1]: raft: Node at 10.0.0.1:80 [Candidate] entering Candidate state in term 7\n\
        Apr 24 23:22:24 b consul[2]: raft: Rejecting vote request from 10.0.0.1:80 since we have a leader: x\n";
    let text = run(folder_with(&[("log", log)]), "replay log --format text").out;
    assert!(
        text.contains("10.0.0.1:80 has not heard") && text.contains(" b refuses a vote"),
        "{text}"
    );
}

#[test]
fn first_value_of_a_register_is_suggested_and_accepted() {
    let read = |value| format!("0\t:invoke\t:read\tnil\n0\t:ok\t:read\t{value}\n");
    let folder = folder_with(&[("zero", read(0)), ("both", read(0) + &read(1))]);
    let has_hint = |file| {
        run(&folder, &format!("check-history {file}"))
            .out
            .contains("--first-value 0")
    };
    assert!(has_hint("zero") && !has_hint("both"));
    let codes = ["zero", "zero --first-value 0", "zero --first-value 1"]
        .map(|words| run(&folder, &format!("check-history {words}")).code);
    assert_eq!(codes, [1, 0, 1]);
}

#[test]
fn pasted_log_keeps_its_own_nameless_lines_and_times() {
    let won = |server| {
        format!(
            "2026/03/01 10:00:03 raft: heartbeat timeout reached, starting election\n\
             2026/03/01 10:00:03 raft: entering candidate state: node=\"Node at {server}:80 [Candidate]\" term=2\n\
             2026/03/01 10:00:05 raft: entering leader state: leader=\"Node at {server}:80 [Leader]\"\n"
        )
    };
    let ran = run(
        folder_with(&[("log", won("a") + &won("b"))]),
        "replay log --format text",
    );
    assert!(
        ran.code == 3 && ran.out.contains("0.000  b:80 has not heard"),
        "{}",
        ran.out
    );
    let short = "2026/03/01 10:00:00.000 a1 became candidate at term 2\n2026/03/01 10:00:00.500 a1 became leader at term 2\n\
        2026/03/01 10:00:00.100 b2 became follower at term 2\n";
    let text = run(folder_with(&[("log", short)]), "replay log --format text").out;
    assert!(text.contains("0.100  b2 is a follower"), "{text}");
}

#[test]
fn violation_is_reported_only_if_order_and_cluster_are_certain() {
    let high = "a1 became follower at term 5";
    let low = "a1 became follower at term 4";
    let one = "a1 became leader at term 4";
    let other = "b2 became leader at term 4";
    let link = (0, "b2 lost leader a1 at term 3");
    let anew = [(2, "a1 became follower at term 0"), (2, "newRaft a1 [peers")];
    for (lines, expected, told) in [
        (&[(1, high), (2, low)][..], 1, "Violated"),
        (&[(2, high), (1, low)], 3, "the order"),
        (&[(1, high), (1, low)], 3, "the order"),
        (
            &[(1, &format!("{high} tablet:7")), (2, &format!("{low} tablet:8"))],
            3,
            "different clusters",
        ),
        (&[link, (1, one), (2, other)], 1, "Violated"),
        (&[(1, one), (2, other)], 3, "line 2: 2026/03/01 10:00:02 INFO: b2"),
        (
            &[link, (1, one), (2, &format!("events: {other}"))],
            3,
            "different clusters",
        ),
        (&[(1, one), anew[0], anew[1]], 3, "different clusters"),
        (&[(1, low), (2, high)], 3, "fewer than 3"),
        (&[(1, low), (2, high), (3, high)], 0, "0 violated"),
    ] {
        let (code, text) = story(lines);
        assert!(code == expected && text.contains(told), "{lines:?}\n{text}");
        assert_eq!(text.contains("Violated"), code == 1, "{text}");
    }
}

#[test]
fn story_invents_no_term_and_reports_failed_requests() {
    let candidate = (1, "Node at a:1 [Candidate] entering Candidate state");
    let (_, text) = story(&[
        candidate,
        (1, "Failed to make RequestVote RPC to b:1: connection refused"),
        (1, "Failed to make RequestVote RPC to {Voter c c:1}: EOF"),
        (
            1,
            "failed to make requestVote RPC: target=\"{Voter d d:1}\" error=EOF",
        ),
        (2, "Node at a:1 [Leader] entering Leader state"),
    ]);
    for told in [
        "reach b:1 with",
        "reach c:1 with",
        "reach d:1 with",
        "a:1 leads\n",
    ] {
        assert!(text.contains(told), "{text}");
    }
    let (_, text) = story(&[candidate, (2, "election won: term=2")]);
    assert!(text.contains("term 2") && !text.contains("again"), "{text}");
}

#[test]
fn a_cas_from_nil_succeeds_once() {
    let cas = "0\t:invoke\t:cas\t[nil 1]\n0\t:ok\t:cas\t[nil 1]\n";
    let read = "0\t:invoke\t:read\tnil\n0\t:ok\t:read\tnil\n";
    for (history, code) in [([read, cas], 0), ([cas, read], 1), ([cas, cas], 1)] {
        let ran = run(folder_with(&[("h", history.concat())]), "check-history h");
        assert_eq!(ran.code, code, "{}{}", ran.out, ran.error);
    }
}

#[test]
fn a_comment_does_not_change_the_format_of_a_history() {
    let history = "{:process 0, :type :invoke, :f :read, :value nil}\n\
                   {:process 0, :type :ok, :f :read, :value 2}\n\
                   ; 3 :invoke :write 1\n";
    assert_eq!(
        run(folder_with(&[("a.edn", history)]), "check-history a.edn").code,
        1
    );
}

/// Encodes a text in Latin-1.
fn latin_1(text: &str) -> Vec<u8> {
    text.chars()
        .map(|character| u8::try_from(character).unwrap())
        .collect()
}

#[test]
fn values_of_a_history_in_latin_1_stay_different() {
    let native = r#"(history: 1, operations: [
        (client: 1, at: 1, do: Set("x", "Müller"), until: 2, answer: Done),
        (client: 1, at: 3, do: Get("x"), until: 4, answer: Value("READ")),
    ])"#;
    let jepsen = "{:process 0, :type :invoke, :f :write, :value \"Müller\"}\n\
                  {:process 0, :type :ok, :f :write, :value \"Müller\"}\n\
                  {:process 0, :type :invoke, :f :read, :value nil}\n\
                  {:process 0, :type :ok, :f :read, :value \"READ\"}\n";
    for history in [native, jepsen] {
        for (read_value, code) in [("Müller", 0), ("Möller", 1)] {
            let folder = folder_with(&[("history", latin_1(&history.replace("READ", read_value)))]);
            let ran = run(folder, "check-history history");
            assert_eq!(ran.code, code, "{read_value}: {}{}", ran.out, ran.error);
        }
    }
}

#[test]
fn damaged_utf_16_is_refused_unless_only_its_end_is_cut() {
    let whole = utf16(ELECTION);
    assert_eq!(
        replayed([&whole[..], b"{"].concat())[0]["nodes"],
        replayed(ELECTION)[0]["nodes"]
    );

    let with_lone_surrogate = [&whole[..4], b"\x00\xd8", &whole[4..]].concat();
    let ran = run(folder_with(&[("log", with_lone_surrogate)]), "replay log");
    assert!(
        ran.code == 2 && ran.error.contains("line 1 is not text"),
        "{}",
        ran.error
    );
}

#[test]
fn commands_and_servers_of_a_log_in_latin_1_stay_different() {
    let committed = |server: &str, command: &str| {
        let state =
            format!(r#""currentTerm": 1, "log": [{{"term": 1, "command": "{command}"}}], "commitIndex": 1"#);
        format!("ÿ{{\"server\": \"{server}\", \"state\": {{{state}}}}}ÿ\n")
    };
    let replay =
        |command| replayed(latin_1(&(committed("Kö", "Müller") + &committed("Kü", command)))).remove(0);

    let same = replay("Müller");
    assert_eq!(
        (violated(&same).len(), same["names"].as_array().unwrap().len()),
        (0, 2)
    );
    assert_eq!(violated(&replay("Möller")).first(), Some(&"LogMatching"));
}
