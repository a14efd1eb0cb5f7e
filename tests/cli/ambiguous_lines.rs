//! A line with two meanings is refused in new input, and keeps its meaning in stored data.

use std::fs;

use raft_play_screen::input::key::{KeyCode, KeyPress};
use serde_json::Value;
use tempfile::tempdir;

use crate::common::learner::Learner;
use crate::common::program::{Ran, folder_with, piped, run};

const LOGS: &str = "1 leader / 1 / 1";

/// Each ambiguous line, the line for the meaning that it had in 0.2.0, and that for the other one.
const AMBIGUOUS_LINES: [(&str, &str, &str); 16] = [
    ("move 3", "readdress 3", "transfer 3"),
    ("MOV S3.", "readdress S3", "transfer S3"),
    ("join 3", "join via 3", "heal 3"),
    ("join node 2", "join via 2", "heal 2"),
    ("loss 0.1", "loss 0.1%", "loss 10%"),
    ("loss 1", "loss 1%", "loss 100%"),
    ("set loss to 0.25", "loss 0.25%", "loss 25%"),
    ("loss from 1 to 2 0.5", "loss 1>2 0.5%", "loss 1>2 50%"),
    ("duplication 0.005", "duplication 0.005%", "duplication 0.5%"),
    ("drift 2 -0.3", "drift 2 -0.3%", "drift 2 -30%"),
    ("write a=1;", "write \"a=1;\"", "write a=1"),
    ("write a = 1; at S1", "write S1 \"a=1;\"", "write S1 a=1"),
    ("a=1;", "write \"a=1;\"", "write a=1"),
    ("write a=\"1\";", "write 'a=\"1\";'", "write a=\"1\""),
    ("write append a 1;", "write \"append a 1;\"", "write append a 1"),
    ("read 1 a; locally", "read S1 \"a;\" locally", "read S1 a locally"),
];

/// The commands of the lecture in [`CODE_OF_0_2_0`], in lines that have one meaning.
const EXPLICIT_SCRIPT: &str = r#"logs Al: 1 leader / Bo: 1 / Cy: 1
write "a=1;"
write Al "b=2;"
write Al "append a 3;"
read "a;"
readdress Bo
loss 0.5%
duplication Al>Bo 1%
join
join via leader
"#;

/// Release 0.2.0 has made this code. Its lecture has `write a=1;`, `write Al b = 2;`,
/// `write append a 3; at Al`, `read a;`, `mov Bo`, `loss 0.5`, `duplication Al>Bo 1`, `join 4` and
/// `join leader`.
const CODE_OF_0_2_0: &str = "rp3.eNpFjs0OgjAQhO_7FJN4R_HnIsEETDx58wVYacWa0iVtlfj2lqDxNDvZ2f1mgbNxOmA08Y44CnrNzrguEDVN4_kWyUoXUNk9cljNSnssUctklzi-k05JopPxIWb_s9GbqMFlXnzHyuKKEuuf52HQToGxKcAxrcmn9-CCenklQgKHgFW2I_UcrGk5GnEpdqglMR9iHLazzLXmGhfdilMZfQB-gUKU";

/// Release 0.2.0 has recorded this lecture.
const RECORDING_OF_0_2_0: &str = "\
# rec

```raft
nodes 3
wait 400ms
write a=1;
wait 160ms
# recorded e15b7118-d6ca24b0-2
```

Look.
";

#[track_caller]
fn read_trace_hash(ran: &Ran) -> Value {
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);
    ran.status()["trace_hash"].clone()
}

#[track_caller]
fn assert_refusal_names(ran: &Ran, lines: [&str; 2]) {
    let output = format!("{}{}", ran.out, ran.error);
    let output = output.split_whitespace().collect::<Vec<_>>().join(" ");
    assert_ne!(ran.code, 0, "{lines:?}: {output}");
    for line in lines {
        assert!(output.contains(&format!("`{line}`")), "{line}: {output}");
    }
}

fn type_at_prompt(lines: &str) -> Ran {
    piped(tempdir().unwrap(), &["--repl", "--logs", LOGS], lines)
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_prompt_refuses_an_ambiguous_line_with_two_lines_that_work() {
    let stop = ("stop", "crash leader", "pause");
    for (line, former, other) in AMBIGUOUS_LINES.into_iter().chain([stop]) {
        assert_refusal_names(&type_at_prompt(line), [former, other]);

        for advice in [former, other] {
            let ran = type_at_prompt(&format!("pause\ncut 2-3\n{advice}"));
            assert_eq!(ran.code, 0, "{advice}: {}", ran.error);
        }
    }
    assert_refusal_names(&type_at_prompt("crash 3\njoin 3"), ["join via 3", "restart 3"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_handwritten_script_or_lecture_refuses_an_ambiguous_line() {
    for (line, former, other) in AMBIGUOUS_LINES {
        let lecture = format!("```raft\nlogs {LOGS}\n```\n\nLook.\n\n```raft\n{line}\n```\n");
        let folder = folder_with(&[
            ("script.txt", format!("logs {LOGS}\n{line}\n")),
            ("script.ron", format!("(commands: [(at: 0, do: {line:?})])")),
            ("talk.md", lecture.clone()),
        ]);
        for ran in [
            run(&folder, "run script.txt"),
            piped(&folder, &["run", "--logs", LOGS, "--commands", "script.ron"], ""),
            run(&folder, "check talk.md"),
            piped(&folder, &["run", "-"], &lecture),
        ] {
            assert_refusal_names(&ran, [former, other]);
        }
    }
}

#[test]
fn similar_lines_with_one_meaning_still_run() {
    let lines = "pause\njoin 4\nloss 0\nloss 1.5\nloss 10\nloss 0.1 percent\nloss 0%\nstop 3\n\
                 write a=1;b\nwait 2\nmove leader to 2\nreset";
    let ran = type_at_prompt(lines);
    assert_eq!(ran.code, 0, "{}", ran.error);
}

#[test]
fn quotes_keep_a_semicolon_also_after_a_synonym() {
    let ran = type_at_prompt("write \"a=1;\"\nset b \"2;\"\n1 'c=3;'\nset d 4;\nstatus json");
    let log = ran.status()["nodes"][0]["log"].to_string();
    assert!(
        log.ends_with(r#"[1,"a=1;"],[1,"b=2;"],[1,"c=3;"],[1,"d=4"]]"#),
        "{log}"
    );
}

#[test]
fn the_dialog_refuses_a_value_that_ends_in_a_semicolon() {
    let type_in_dialog = |text: &str| {
        let folder = tempdir().unwrap();
        let mut screen = Learner::with_nodes(folder.path(), 3, 1);
        screen.does("wait 500ms; type-proposal");
        for code in text.chars().map(KeyCode::Char).chain([KeyCode::Enter]) {
            screen.app.press_key(KeyPress::plain(code));
        }
        screen.error().to_owned()
    };

    let refusal = type_in_dialog("a=1;");
    assert!(refusal.contains("`a=1`, or `\"a=1;\"`"), "{refusal}");
    assert_eq!(type_in_dialog("\"a=1;\""), "");
}

#[test]
fn hints_and_recordings_keep_the_quotes_around_a_semicolon() {
    let without_leader = type_at_prompt("crash 1,2\nwrite \"a=1;\"");
    assert!(
        without_leader.error.contains("`write S3 \"a=1;\"`"),
        "{}",
        without_leader.error
    );
    let two_leaders = type_at_prompt("isolate 1\nwrite \"a=1;\"");
    assert!(
        two_leaders.out.contains("`write S1 \"a=1;\"`"),
        "{}",
        two_leaders.out
    );

    let folder = tempdir().unwrap();
    let lines = "write \"a=1;\"\nloss 0.5%\njoin via 2\nnote Look.\nsave talk.md\n";
    piped(&folder, &["--repl", "--nodes", "3", "--seed", "1"], lines);
    assert_eq!(run(&folder, "check talk.md").code, 0);

    // A line that the author adds to a new recording is new input.
    let path = folder.path().join("talk.md");
    let recording = fs::read_to_string(&path).unwrap();
    fs::write(&path, recording + "\n```raft\nloss 0.1\n```\n").unwrap();
    assert_refusal_names(&run(&folder, "check talk.md"), ["loss 0.1%", "loss 10%"]);
}

#[test]
fn a_lecture_code_keeps_its_run_also_when_it_is_saved_as_a_file() {
    let folder = folder_with(&[("explicit.txt", EXPLICIT_SCRIPT)]);
    let expected = read_trace_hash(&run(&folder, "run explicit.txt --format json"));

    let from_code = run(&folder, &format!("run --share {CODE_OF_0_2_0} --format json"));
    assert_eq!(read_trace_hash(&from_code), expected);

    piped(&folder, &["--repl", "--share", CODE_OF_0_2_0], "save talk.md");
    assert_eq!(
        read_trace_hash(&run(&folder, "run talk.md --format json")),
        expected
    );
}

#[test]
fn a_recorded_lecture_keeps_its_run() {
    let folder = folder_with(&[("talk.md", RECORDING_OF_0_2_0)]);
    let checked = run(&folder, "check talk.md");
    assert!(
        checked.code == 0 && !checked.out.contains("remark"),
        "{}",
        checked.out
    );

    let status = run(&folder, "run talk.md --format json").status();
    assert_eq!(status["nodes"][0]["log"][1][1], "a=1;");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_save_keeps_the_meaning_of_its_lines() {
    let run_scene = |line: &str| {
        let scene = format!("(nodes: {LOGS:?}, then: [(at: 0, do: {line:?})])");
        let folder = folder_with(&[("scene.ron", scene)]);
        read_trace_hash(&run(&folder, "run scene.ron --for 1s --format json"))
    };

    for (line, former, _) in AMBIGUOUS_LINES {
        assert_eq!(run_scene(line), run_scene(former), "{line}");
    }
    assert_eq!(run_scene("join 4"), run_scene("join"));
}

#[test]
fn a_solution_keeps_its_grade() {
    // The former reading, which is the fallback for a refused line, would not set x here.
    let task = format!(r#"(title: "T", start: {LOGS:?}, goals: ["x is 1 at S2 and a is 1; at S2"])"#);
    let commands =
        r#"commands: [(at: 0, do: "write x = 1"), (at: 0, do: "write a=1;"), (at: 0.5, do: "move 3")]"#;
    let folder = folder_with(&[
        ("task.ron", task),
        ("solution.ron", format!("(until: 1, {commands})")),
    ]);

    let graded = run(&folder, "grade task.ron solution.ron");
    assert_eq!(graded.code, 0, "{}{}", graded.out, graded.error);
}
