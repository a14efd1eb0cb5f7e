//! A line means the same at each entrance, and a doubtful one is refused before it runs.

use raft_play_screen::state::action::Action;
use raft_simulator::fuzz::Random;
use serde_json::json;

use super::typed_writes::type_lines;
use crate::common::learner::Learner;
use crate::common::program::{Ran, folder_with, piped, run};

const LOGS: &str = "1 leader / 1 / 1";

/// Gives a line to the prompt, `--do`, a script, a lecture and a scene. Each begins with `logs`.
fn run_at_each_entrance(logs: &str, line: &str) -> [(&'static str, Ran); 5] {
    let folder = folder_with(&[
        ("script.txt", format!("logs {logs}\n{line}\n")),
        (
            "talk.md",
            format!("```raft\nlogs {logs}\n```\n\nLook.\n\n```raft\n{line}\n```\n\nDone.\n"),
        ),
        (
            "scene.ron",
            format!("(nodes: {logs:?}, then: [(at: 0, do: {line:?})])"),
        ),
    ]);
    let startup = ["run", "--logs", logs, "--do", line, "--story", "--for", "1s"];
    [
        ("prompt", piped(&folder, &["--repl", "--logs", logs], line)),
        ("--do", piped(&folder, &startup, "")),
        ("script", run(&folder, "run script.txt --story --for 1s")),
        ("lecture", run(&folder, "run talk.md --story")),
        ("scene", run(&folder, "run scene.ron --story --for 1s")),
    ]
}

/// Returns the commands that the Story names, without their outcomes, e.g. `write x=1 at S2`.
fn list_story_commands(ran: &Ran) -> Vec<String> {
    // A scene's commands come from a client or a script, and not from the user.
    let story = ran
        .out
        .replace("A client writes", "You write")
        .replace("A client reads", "You read")
        .replace("Script: ", "You ");
    let rows = story.lines().filter_map(|line| line.split_once("  You "));
    rows.filter_map(|(_, row)| row.split(": ").next().map(str::to_owned))
        .collect()
}

fn join_words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Asserts that each entrance gives the screen's refusal, or else the same commands. Returns the refusal.
#[track_caller]
fn assert_has_one_meaning(logs: &str, line: &str) -> Option<String> {
    let folder = tempfile::tempdir().unwrap();
    let mut screen = Learner::with_seed(folder.path(), 1);
    screen.does(&format!("logs {logs}"));
    screen.app.update(Action::Words(line.to_owned()));
    let refusal = screen.error().to_string();

    let runs = run_at_each_entrance(logs, line);
    let expected_commands = list_story_commands(&runs[0].1);
    for (entrance, ran) in &runs {
        let context = format!("{entrance}: {line}\n{}{}", ran.out, ran.error);
        if refusal.is_empty() {
            assert!(ran.code == 0 && !expected_commands.is_empty(), "{context}");
            assert_eq!(list_story_commands(ran), expected_commands, "{context}");
        } else {
            assert_eq!(ran.code, 2, "{context}");

            // A file has no `help`.
            let help = refusal
                .rsplit_once(". ")
                .filter(|(_, advice)| advice.contains("`help "));
            let problem = help.map_or(refusal.as_str(), |(problem, _)| problem);
            assert!(join_words(&ran.error).contains(problem), "{refusal}\n{context}");
        }
    }
    (!refusal.is_empty()).then_some(refusal)
}

fn generate_line(random: &mut Random) -> String {
    let server = random.one_of(&["2", "S3", "s1", "leader", "S7"]);
    let ending = match random.below(5) {
        0 | 1 => String::new(),
        2 => random
            .one_of(&[" now", "; heal", " then crash 2", "?"])
            .to_owned(),
        _ => format!(" {}{server}", random.one_of(&["at ", "on ", "via ", ""])),
    };

    let writes = [
        "x=1",
        "x = 1",
        "x+=1",
        "x==1",
        "x=1,y=2",
        "x 5",
        "hello",
        "\"a = b\"",
        "append x 1",
    ];
    let reads = ["x", "get x", "x y", "'x'"];
    let verbs = [
        "crash",
        "timeout",
        "vote",
        "heartbeat",
        "disk",
        "isolate",
        "open-session",
    ];
    match random.below(5) {
        0 | 1 => format!("write {}{ending}", random.one_of(&writes)),
        2 => format!(
            "{}{ending}",
            random.one_of(&["x=1", "set x 1", "append x 1", "get x"])
        ),
        3 => format!("read {}{ending}", random.one_of(&reads)),
        _ => format!("{} {}", random.one_of(&verbs), random.one_of(&["2", "3"])),
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn generated_lines_have_one_meaning() {
    let mut random = Random::new(162, 0);
    let line_count = 60;
    let refusals = (0..line_count).filter_map(|_| assert_has_one_meaning(LOGS, &generate_line(&mut random)));

    let refusal_count = refusals.count();
    assert!((10..line_count - 10).contains(&refusal_count), "{refusal_count}");
}

#[test]
fn a_request_with_its_server_has_one_meaning() {
    assert_eq!(assert_has_one_meaning(LOGS, "write x = 7 at S1"), None);
}

#[test]
fn a_server_name_means_the_server_that_shows_it() {
    let refusal = assert_has_one_meaning("S0: 1 leader / S1: 1 / S2: 1", "crash S3").unwrap();
    assert!(refusal.contains("There is no S3"), "{refusal}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_doubtful_line_is_refused_with_the_likely_lines() {
    for (line, advice) in [
        ("write y=2 S3", "`write 3 y=2`"),
        ("write at S3 x=2", "`write 3 x=2`"),
        ("write hello to leader", "`write 1 hello`"),
        ("write x+=1", "the key `x+`"),
        ("write x==2", "`x=2`"),
        ("write 2 x=2,y=3", "a line of its own"),
        ("write x = two words", "one key and one value"),
        ("write x 5", "`x=5`"),
        ("write del x", "`del x` is a command itself"),
        ("write cas 5 x 1 2", "`cas x 1 2`"),
        ("read x 3", "`read 3 x`"),
        ("read x?", "`by lease`"),
        ("read x stale", "`by lease`"),
        ("write x=2; crash leader", "two commands"),
        ("crash 2, then heal", "`crash 2`, and then `heal`"),
        ("log 3", "`node 3`"),
        ("log S1", "`node 3`"),
        ("log S2 = 1 1 2", "all its logs"),
        ("server 3", "`nodes 3`"),
        ("vote for S3", "`elect"),
        ("voter 3", "`promote 3`"),
        ("timeout 3", "`election-timeout 3ms`"),
        ("heartbeat 3", "`fire-timer 3`"),
        ("disk 3", "`disk 3ms`"),
        ("open-session 5", "`open-session 5s`"),
        ("partition 2/3", "`partition 1|2,3`"),
        ("save as demo", "`save demo`"),
        ("logs 1,1,1 1,1 1", "with /"),
        ("crash all but the leader", "List the servers"),
        ("show S3's log", "`node 3`"),
        ("format 3", "`format`. Try"),
        ("cause a split vote", "`cause`. Try"),
        ("reboot 3", "crash 3 stops it first"),
        ("elect 1", "`elect 2`"),
        ("break the network", "`break` lists"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let ran = piped(&folder, &["--repl", "--nodes", "3", "--seed", "1"], line);
        assert!(
            ran.code == 2 && ran.error.contains(advice),
            "{line}: {}",
            ran.error
        );
    }
}

#[test]
fn a_file_with_one_wrong_line_gets_its_refusal() {
    for (line, advice) in [
        ("write x=2; crash leader", "two commands"),
        ("log 3", "`node 3`"),
        ("crahs leader", "Did you mean `crash leader`?"),
        ("share", "--repl"),
    ] {
        let ran = run(folder_with(&[("script.txt", line)]), "run script.txt");
        assert!(
            ran.code == 2 && ran.error.contains(advice),
            "{line}: {}",
            ran.error
        );
    }
}

#[test]
fn quotes_make_any_text_a_label() {
    let lines =
        r#"write "x = 1"; write 'a then crash 2' at S1; Propose(to: None, command: "x 5"); status json"#;
    let log = &type_lines(lines).status()["nodes"][0]["log"];
    assert_eq!(
        log,
        &json!([[1, null], [1, "x = 1"], [1, "a then crash 2"], [1, "x 5"]])
    );
}

#[test]
fn logs_of_a_file_get_the_spaces_and_terms_of_typed_logs() {
    for logs in ["1:x = 3 / 1:x = 3 / -", "1 2 / 1 2 / 1 3"] {
        let folder = folder_with(&[("scene.ron", format!("(nodes: {logs:?})"))]);
        let typed = piped(
            &folder,
            &["run", "--logs", logs, "--for", "1ms", "--format", "json"],
            "",
        );
        let from_file = run(&folder, "run scene.ron --for 1ms --format json");
        assert_eq!(from_file.status()["nodes"], typed.status()["nodes"], "{logs}");
    }
}

#[test]
fn a_task_whose_logs_are_possible_only_in_the_former_reading_is_graded() {
    let task = r#"(title: "T", start: "1:x = 3 c2 / 1:x = 3 / 1:x = 3", goals: ["a leader"])"#;
    let folder = folder_with(&[("task.ron", task), ("solution.ron", "(until: 1, commands: [])")]);
    let graded = run(&folder, "grade task.ron solution.ron");
    assert_eq!(graded.code, 0, "{}{}", graded.out, graded.error);
}

#[test]
fn a_doubtful_line_in_a_new_recording_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let lines = "write \"x+=1\"\nnote Look.\nsave talk.md\n";
    piped(&folder, &["--repl", "--nodes", "3", "--seed", "1"], lines);
    assert_eq!(run(&folder, "check talk.md").code, 0);

    let path = folder.path().join("talk.md");
    let recording = std::fs::read_to_string(&path).unwrap();
    std::fs::write(&path, recording + "\n```raft\nwrite x+=1\n```\n").unwrap();
    let checked = run(&folder, "check talk.md");
    assert_ne!(checked.code, 0);
    assert!(checked.out.contains("can't calculate"), "{}", checked.out);
}
