//! Typed writes and ranges get the expected result, and the hints of the prompt can be typed.

use tempfile::tempdir;

use crate::common::learner::Learner;
use crate::common::program::{Ran, folder_with, piped, run};

const PROMPT: [&str; 5] = ["--repl", "--nodes", "3", "--seed", "1"];

/// Runs the prompt with the lines between `;`.
pub(super) fn type_lines(lines: &str) -> Ran {
    piped(tempdir().unwrap(), &PROMPT, lines.replace("; ", "\n"))
}

#[track_caller]
pub(super) fn assert_same_run(lines: &str, canonical_lines: &str) {
    let [typed, canonical] =
        [lines, canonical_lines].map(|lines| type_lines(&format!("{lines}; status json")));
    assert_eq!(typed.code, 0, "{lines}: {}", typed.error);
    assert_eq!(
        typed.status()["trace_hash"],
        canonical.status()["trace_hash"],
        "{lines}"
    );
}

#[test]
fn spaces_around_the_equals_sign_do_not_change_a_typed_write() {
    for line in ["write x = 1", "write x =1", "x= 1", "propose  x  =  1"] {
        assert_eq!(type_lines(line).out, type_lines("write x=1").out, "{line}");
    }
    assert_same_run("write 2 x = 1", "write 2 x=1");
    assert_same_run(
        "open-session; propose-in 2 x = 1",
        "open-session; propose-in 2 x=1",
    );
}

#[test]
fn screen_corrects_a_write_in_the_palette_and_in_the_dialog() {
    use raft_play_screen::input::key::{KeyCode, KeyPress};

    let play = |write: &dyn Fn(&mut Learner)| {
        let folder = tempdir().unwrap();
        let mut screen = Learner::with_nodes(folder.path(), 3, 1);
        write(screen.does("wait 500ms"));
        screen.does("wait 200ms").trace_hash()
    };
    let type_in_dialog = |screen: &mut Learner, text: &str| {
        screen.does("type-proposal");
        for code in text.chars().map(KeyCode::Char).chain([KeyCode::Enter]) {
            screen.app.press_key(KeyPress::plain(code));
        }
    };

    let expected = play(&|screen| _ = screen.does("write x=1"));
    assert_eq!(play(&|screen| _ = screen.does("write x = 1")), expected);
    assert_eq!(play(&|screen| type_in_dialog(screen, "x = 1")), expected);

    let at_follower = play(&|screen| _ = screen.does("write 3 x=1"));
    assert_ne!(at_follower, expected);
    assert_eq!(play(&|screen| _ = screen.does("write x=1 at S3")), at_follower);
    assert_eq!(play(&|screen| type_in_dialog(screen, "x = 1 at S3")), at_follower);
}

#[test]
fn a_request_may_end_with_its_server() {
    let pairs = [
        ("write x=2 at S3", "write 3 x=2"),
        ("write x=2 on S3", "write 3 x=2"),
        ("x = 2 via 3", "write 3 x=2"),
        ("write x=2 to the leader", "write leader x=2"),
        ("write 3 x=2 at node 3", "write 3 x=2"),
        ("write cas x 1 2 at S2", "write 2 cas x 1 2"),
        ("append x a AT s2", "write 2 append x a"),
        ("delete x from S2", "write 2 delete x"),
        ("read x from S3", "read 3 x"),
        ("read x at S3 by log", "read 3 x by log"),
        ("propose-in 2 x=1 at S3", "propose-in 2 3 x=1"),
    ];
    let (typed, canonical): (Vec<_>, Vec<_>) = pairs.into_iter().unzip();
    assert_same_run(
        &format!("open-session; {}", typed.join("; ")),
        &format!("open-session; {}", canonical.join("; ")),
    );
}

#[test]
fn a_request_can_be_typed_again_as_the_story_shows_it() {
    let lines = "set x 1; append x a; cas x 1a 2; write get x; read x; read x by log; delete x";
    let out = type_lines(lines).out;

    let rows = out.lines().filter_map(|line| line.split_once("  You "));
    let requests: Vec<&str> = rows.map(|(_, row)| row.split_once(": ").unwrap().0).collect();
    assert_eq!(requests.len(), 7, "{out}");

    let [first_run, second_run] = [lines, &requests.join("; ")].map(|lines| {
        let status = type_lines(&format!("{lines}; status json")).status();
        status["nodes"][0]["log"].clone()
    });
    assert_eq!(first_run, second_run);
}

#[test]
fn an_unusual_key_or_value_is_not_refused() {
    let ran = type_lines("x=1,2; c++=fast; x=YQ==; write 2 x=S3; read 2 S3; write set x S3");
    assert_eq!(ran.code, 0, "{}", ran.error);
}

#[test]
fn a_request_needs_exactly_one_existing_server() {
    for (line, problem) in [
        ("write 2 x=1 at S3", "names both S2 and S3"),
        ("read 2 x from 3", "names both S2 and S3"),
        ("write x=2 at S3 at S1", "must end with one server"),
        ("write x=2 at S2 and S3", "must end with one server"),
        ("write x=2 at S3: committed, 3 copies", "must end with one server"),
        ("write x=2 at S9", "There is no S9"),
    ] {
        let ran = type_lines(line);
        assert!(
            ran.code == 2 && ran.error.contains(problem),
            "{line}: {}",
            ran.error
        );
    }
}

#[test]
fn a_request_keeps_an_ending_that_is_not_its_server() {
    let status = type_lines("write meet at 3; status json").status();
    assert_eq!(status["nodes"][0]["log"][1][1], "meet at 3");

    for (text, command) in [("cas x at 3", "x:at>3"), ("set at 3", "at=3")] {
        let status = type_lines(&format!("write {text}; status json")).status();
        assert_eq!(status["nodes"][0]["log"][1][1], command);
    }
}

#[test]
fn a_label_sets_no_key_and_is_not_an_error() {
    let out = type_lines("open-session; propose hello; propose-in 2 hi; retry; why; tab clients").out;
    assert!(
        out.contains("hello at S1: committed, 3 copies. Answer: this text sets no key"),
        "{out}"
    );
    assert!(!out.contains("error"), "{out}");

    for text in ["x == 1", "set x", "GET x"] {
        let out = type_lines(&format!("propose '{text}'")).out;
        assert!(
            out.contains(&format!("error: `{text}` is not a command")),
            "{out}"
        );
    }

    let folder = folder_with(&[("script.txt", "write hello\n")]);
    let script = run(&folder, "run script.txt");
    assert!(!script.out.contains("error"), "{}", script.out);
}

#[test]
fn a_known_word_is_never_unknown_and_an_unknown_one_gets_no_wild_guess() {
    for (line, error) in [
        ("PING", "Unknown command `PING`. Try"),
        ("get x 3", "Did you mean `read`"),
        ("shutdown", "Did you mean `crash`"),
        ("turn x", "`turn` has missing or wrong arguments"),
    ] {
        let ran = type_lines(line);
        assert!(ran.error.contains(error), "{line}: {}", ran.error);
    }
}

#[test]
fn condition_with_spaces_matches_a_corrected_write() {
    for place in ["committed", "at S2", "everywhere"] {
        assert_same_run(
            &format!("pause; write x = 1; until x = 1 {place}"),
            &format!("pause; write x=1; until x=1 {place}"),
        );
    }
}

#[test]
fn range_in_words_works_after_a_link_or_a_server() {
    for (line, canonical_line) in [
        ("latency 1-2 20 to 30", "latency 1-2 20..30"),
        ("latency S1-S2 from 20 to 30 ms", "latency 1-2 20..30"),
        ("disk 20 to 30", "disk 20..30"),
        ("disk 2 20 to 30ms", "disk 2 20..30"),
        ("disk node 2 20-30", "disk 2 20..30"),
    ] {
        assert_same_run(&format!("{line}; x=1"), &format!("{canonical_line}; x=1"));
    }
    assert_ne!(type_lines("disk 2 off").code, 0);
}

#[test]
fn range_in_words_selects_the_part_of_an_export() {
    let folder = tempdir().unwrap();
    let lines = "lamport a.svg 0.1 to 0.2\nlamport b.svg 0.1..0.2\nrecord 0.1 to 0.2 c.svg\nrecord 0.1..0.2 d.svg\n\
                 lamport week 1 to 2 notes.svg\n";
    let ran = piped(&folder, &PROMPT, lines);
    assert_eq!(ran.code, 0, "{}", ran.error);

    let read = |name: &str| std::fs::read_to_string(folder.path().join(name)).unwrap();
    assert_eq!(read("a.svg"), read("b.svg"));
    assert_eq!(read("c.svg"), read("d.svg"));
    assert!(folder.path().join("week 1 to 2 notes.svg").exists());
}

#[test]
fn hints_at_the_prompt_have_no_colon() {
    let ran = type_lines("shut down 2; wait 1; bookmark here; undo; go nowhere");
    for hint in [
        "That was crash 2",
        "type wait 1ms",
        "`go here` returns",
        "`redo` returns",
    ] {
        assert!(ran.out.contains(hint), "{hint}: {}", ran.out);
    }
    assert!(ran.error.contains("`bookmark NAME` creates one"), "{}", ran.error);

    let task = piped(
        tempdir().unwrap(),
        &["--repl", "--task", "two-down"],
        "grade\nnotes on\nnotes on\n",
    );
    assert!(
        !task.out.contains(" :") && !task.out.contains("`:"),
        "{}",
        task.out
    );
}

#[test]
fn slide_at_the_prompt_keeps_its_colons() {
    let folder = folder_with(&[("talk.md", "Jepsen logs :invoke :read nil\n")]);
    let out = piped(&folder, &["--repl", "talk.md"], "").out;
    assert!(out.contains(":invoke :read nil"), "{out}");
}

#[test]
fn values_and_choices_at_the_prompt_keep_their_colons() {
    let out = type_lines("write x=:read; read x; bookmark :crash").out;
    assert!(out.contains("x is :read") && out.contains("go :crash"), "{out}");

    let task = r#"(
        title: "Jepsen",
        start: (nodes: 3),
        notes: ["Look for :write in the log."],
        questions: [(text: "Which one?", choices: [":write", ":cas"], right: ":cas")],
        goals: [(reach: "a leader")],
    )"#;
    let folder = folder_with(&[("task.ron", task)]);
    let ran = piped(&folder, &["--repl", "--task", "task.ron"], "grade\n");
    assert!(ran.out.contains("Look for :write"), "{}{}", ran.out, ran.error);
    assert_eq!(
        ran.out.matches(":cas").count() + 1,
        ran.out.matches(":write").count()
    );
}
