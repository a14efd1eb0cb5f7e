//! Typed writes and ranges get the expected result, and the hints of the prompt can be typed.

use tempfile::tempdir;

use crate::common::program::{Ran, folder_with, piped, run};
use crate::common::screen::Screen;

const PROMPT: [&str; 5] = ["--repl", "--nodes", "3", "--seed", "1"];

/// Runs the prompt with the lines between `;`.
fn type_lines(lines: &str) -> Ran {
    piped(tempdir().unwrap(), &PROMPT, lines.replace("; ", "\n"))
}

#[track_caller]
fn assert_same_run(lines: &str, canonical_lines: &str) {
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

    let play = |write: &dyn Fn(&mut Screen)| {
        let folder = tempdir().unwrap();
        let mut screen = Screen::with_nodes(folder.path(), 3, 1);
        write(screen.does("wait 500ms"));
        screen.does("wait 200ms").hash()
    };
    let type_in_dialog = |screen: &mut Screen| {
        screen.does("type-proposal");
        for code in "x = 1".chars().map(KeyCode::Char).chain([KeyCode::Enter]) {
            screen.0.press_key(KeyPress::plain(code));
        }
    };

    let expected = play(&|screen| _ = screen.does("write x=1"));
    assert_eq!(play(&|screen| _ = screen.does("write x = 1")), expected);
    assert_eq!(play(&type_in_dialog), expected);
}

#[test]
fn other_free_text_stays_a_label() {
    for text in ["x == 1", "x = two words", "x >= 1", "x ="] {
        let out = type_lines(&format!("write {text}")).out;
        assert!(out.contains(&format!("You write {text} at S1")), "{out}");
    }
}

#[test]
fn script_and_startup_line_keep_the_spaces_of_a_write() {
    let folder = folder_with(&[("script.txt", "write x = 1\nuntil x = 1 committed\n")]);
    let script = run(&folder, "run script.txt");
    assert!(script.out.contains("commits entry 2 (x = 1)"), "{}", script.out);
    assert!(
        script.error.contains("`x = 1` is not a command"),
        "{}",
        script.error
    );

    let startup = piped(&folder, &[&PROMPT[..], &["--do", "write x = 1"]].concat(), "");
    assert!(
        startup.out.contains("`x = 1` is not a command"),
        "{}",
        startup.out
    );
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
    let ran = type_lines("shut down 2; write x 5; bookmark here; undo; go nowhere");
    for hint in [
        "That was crash 2",
        "type x=5",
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
