//! The prompt's answers must make sense without a picture.

use tempfile::tempdir;

use crate::common::program::{Ran, piped, run};

/// Runs the prompt with further options, and with the lines between `;`.
fn given(options: &str, lines: &str) -> Ran {
    let mut arguments = vec!["--repl", "--seed", "42"];
    arguments.extend(options.split_whitespace());
    piped(tempdir().unwrap(), &arguments, lines.replace(';', "\n"))
}

#[track_caller]
fn assert_says(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        (_, rest) = rest
            .split_once(part)
            .unwrap_or_else(|| panic!("no `{part}` in\n{text}"));
    }
}

#[test]
fn a_step_prints_its_decision_and_a_refusal_is_no_vote() {
    let steps = "elect 1; elect 2; finish-write 1; finish-write 2; drop 2>1; deliver 1>2; deliver 2>1";
    for start in ["manual on", "pause"] {
        let out = given("--nodes 3 --paused", &format!("{start}; {steps}")).out;
        assert_says(
            &out,
            &[
                "S2 denies S1 its vote: it already voted for itself",
                "You deliver S2's refusal to S1",
            ],
        );
        assert!(!out.contains("S2's vote to"), "{out}");
    }
}

#[test]
fn a_step_says_which_messages_are_sent_and_lost() {
    let election = "manual on; elect 1; finish-write 1; deliver 1>2; finish-write 2; deliver 2>1";
    let replication = "write x=1; deliver 1>2; finish-write 2; crash 3; deliver 1>3";
    let out = given("--nodes 3 --paused", &format!("{election}; {replication}")).out;

    // The leader waits for the replies to its no-op, so it must not claim to send x=1.
    assert_says(
        &out,
        &["S1 appends x=1 as entry 2. It is not on disk yet\n    0.000  You deliver"],
    );
    assert_says(
        &out,
        &[
            "S2 sends “AppendEntries accepted” to S1",
            "You deliver S1's vote request to S3",
            "the receiver is down",
        ],
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn nothing_is_announced_twice_and_times_never_go_back() {
    assert_random_sessions_print_in_order(12);
}

#[test]
fn one_random_session_prints_each_command_once_and_in_order() {
    assert_random_sessions_print_in_order(1);
}

fn assert_random_sessions_print_in_order(session_count: usize) {
    let commands = [
        "write x=1",
        "read x",
        "wait 20ms",
        "wait 7ms",
        "wait 300ms",
        "wait 3 events",
        "next",
        "crash 2",
        "crash 3",
        "restart 2",
        "restart 3",
        "isolate 1",
        "heal",
        "elect 1",
        "write 1 y=2",
        "status",
        "pause",
        "run",
    ];
    let mut random = fastrand::Rng::with_seed(130);

    for _ in 0..session_count {
        let mut lines = vec!["pause"];
        let mut is_down = [false; 2];
        while lines.len() < 30 {
            // A line that the cluster refuses would end the pipe.
            let line = commands[random.usize(..commands.len())];
            let server = usize::from(line.ends_with('3'));
            if line.starts_with("crash") || line.starts_with("restart") {
                if is_down[server] == line.starts_with("crash") {
                    continue;
                }
                is_down[server] ^= true;
            }
            lines.push(line);
        }

        let out = given("", &lines.join(";")).out;
        let times: Vec<f64> = out
            .lines()
            .filter_map(|line| line.split_whitespace().next()?.parse().ok())
            .collect();
        assert!(times.len() > 5 && times.is_sorted(), "{lines:?}\n{out}");

        for (line, announcement) in [
            ("write x=1", "You write x=1"),
            ("crash 2", "You crash S2"),
            ("read x", "You read x"),
        ] {
            let count = lines.iter().filter(|typed| **typed == line).count();
            assert!(out.matches(announcement).count() <= count, "{lines:?}\n{out}");
        }
    }
}

#[test]
fn delayed_result_is_printed_when_it_happens() {
    let out = given("--nodes 3", "pause; write x=1; wait 20ms; wait 20ms").out;
    assert_eq!(out.matches("You write").count(), 1, "{out}");
    assert_says(&out, &["0.420  Now:", "x=1 is committed", "0.440  Now:"]);
}

#[test]
fn status_shows_where_the_logs_differ() {
    let writes = "write x=1;".repeat(8);
    let out = given("", &format!("isolate 5; write 5 y=9; {writes} status")).out;
    let (_, table) = out.split_once("  id  role").unwrap();

    assert_says(table, &["S4", "2:no-op", "S5", "1:y=9*"]);
    assert!(table.lines().take(6).all(|line| line.len() <= 80), "{table}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn status_names_each_changed_setting() {
    assert!(!given("", "status").out.contains("Settings"));

    for line in [
        "prevote on",
        "checkquorum on",
        "lease on",
        "autopromote on",
        "reroute on",
        "gossip on",
        "manual on",
        "heartbeat 40",
        "election-timeout 200..400",
        "batch 1",
        "uncommitted-limit 4096",
        "chunk 16",
        "compact 8 keep 2",
        "workload 20",
        "latency 5..8",
        "latency S1>S2 5..8",
        "disk 2..4",
        "disk S2 2..4",
        "figure-2",
    ] {
        let out = given("--paused", &format!("{line}; status")).out;
        assert_says(&out, &["  Settings: ", line]);
    }
}

#[test]
fn node_has_all_fields_of_figure_2() {
    let fields = [
        "currentTerm",
        "votedFor",
        "commitIndex",
        "nextIndex[]",
        "matchIndex[]",
        "lastApplied",
        "log[1]",
    ];
    assert_says(&given("", "node 5").out, &fields);
    assert_says(&given("--paused", "node 5").out, &["lastApplied", "log[]"]);
}

#[test]
fn the_state_is_current_after_a_series_of_writes() {
    assert_says(
        &given("", "x=1; y=2; node 1").out,
        &["state        x=1", "state        y=2"],
    );
}

#[test]
fn request_without_a_leader_suggests_addressing_a_server() {
    for (request, offer) in [("write x=1", "write S1 x=1"), ("read x", "read S1 x")] {
        let ran = given("", &format!("crash 3,4,5; {request}; status"));
        assert_eq!(ran.code, 2);
        assert_says(&ran.error, &["There is no leader", &format!("`{offer}`")]);

        let ran = given("", &format!("crash 3,4,5; {offer}; status"));
        assert!(ran.code == 0 && ran.out.contains("refused"), "{}", ran.out);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_help_lists_exactly_the_commands_that_work_here() {
    let usages: Vec<String> = raft_play_screen::input::palette::reference()
        .flat_map(|(_, commands)| commands)
        .map(|[usage, ..]| usage)
        .collect();
    let names: Vec<&str> = usages
        .iter()
        .map(|usage| usage.split(' ').next().unwrap())
        .collect();
    assert_listed_unless_screen_is_needed(&names);
}

#[test]
fn the_help_lists_crash_but_not_quiz() {
    assert_listed_unless_screen_is_needed(&["crash", "quiz"]);
}

fn assert_listed_unless_screen_is_needed(names: &[&str]) {
    let listed = given("", "help commands").out;
    let (rows, specialist_names) = listed.split_once("For specialists").unwrap();
    let is_listed = |name: &str| {
        rows.lines()
            .any(|line| line.split_whitespace().next() == Some(name))
            || specialist_names.split([' ', ',', '\n']).any(|word| word == name)
    };
    assert!(rows.contains("Begin with these\n  propose"), "{listed}");

    for &name in names {
        let [_, example] = raft_play_screen::input::palette::find_syntax_and_example(name).unwrap();
        let needs_screen = given("--paused", example).out.contains("needs the full screen");
        assert_ne!(is_listed(name), needs_screen, "{example}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn help_search_finds_topics_and_reports_unknown_words() {
    assert_help_finds(&[
        ("naive-swap", "open naive-swap"),
        ("2 nodes", "a majority needs both"),
        ("liveness", "makes progress while"),
        ("how do I change the number of nodes", "nodes COUNT"),
        ("What is a witness node?", "Nothing mentions “witness”."),
        ("quiz", "It needs the full screen"),
        ("elction", "Searched for “election” instead of “elction”."),
    ]);
}

#[test]
fn help_search_finds_a_scene() {
    assert_help_finds(&[("naive-swap", "open naive-swap")]);
}

fn assert_help_finds(cases: &[(&str, &str)]) {
    for &(words, found) in cases {
        assert_says(&given("", &format!("help {words}")).out, &[found]);
    }
}

#[test]
fn help_fuzz_and_possible_print_the_essentials_first() {
    let folder = tempdir().unwrap();
    assert_says(
        &run(&folder, "--help").out,
        &["The playground", "--nodes", "Commands for students"],
    );

    let finding = run(&folder, "fuzz --seed 11 --break up-to-date-check --shrink 0s").out;
    assert!(
        finding.starts_with("seed 11: ") && finding.ends_with("1 run failed\n"),
        "{finding}"
    );
    assert!(!run(&folder, "fuzz --seed 1 --for 1s").out.contains(" 0  "));

    for logs in [&["1 1 2 / 1 1"][..], &["1", "1", "2", "/", "1", "1"]] {
        let ran = piped(&folder, &[&["possible"], logs].concat(), "");
        assert_eq!(ran.code, 2);
        assert_says(&ran.error, &["--logs \"1 1 2 / 1 1\""]);
    }
}
