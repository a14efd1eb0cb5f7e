//! `--repl` at a terminal, and `--do` on the screen.

use super::person::{Person, code_after_closing_the_window};
use crate::common::program::{ROOT, python_command, run};
use crate::common::tools::lacks_python;

const START: [&str; 3] = ["--repl", "--seed", "42"];
const DUMB: [(&str, &str); 1] = [("TERM", "dumb")];

#[test]
fn the_tour_works_at_a_dumb_terminal() {
    let mut person = Person::starts_with(&DUMB, &START);
    let tour = "write x=1; why; crash leader; restart 5; isolate leader; frobnicate; write 4 x=2; status; heal; why; \
                undo; node 3; crash 3; compare main; help";
    let shown = person.converses(tour.split("; "));
    person.types("\x04").leaves(0);

    assert!(shown.is_ascii() && !shown.contains('\x1b'));
    assert!(shown.lines().all(|line| line.len() <= 80));
    insta::assert_snapshot!(shown);
}

#[test]
fn homework_from_a_dumb_terminal_passes() {
    let mut person = Person::starts_with(&DUMB, &["lost-value", "--repl"]);
    let lines = "crash 1; isolate leader; write 3 x=lost; write x=kept; heal; answer 1 Entry # 2 was open; \
                 answer 2 3; hand-in";
    let shown = person.converses(lines.split("; "));
    assert!(shown.contains("does not allow `crash`"), "{shown}");

    let grade = run(person.folder(), "grade lost-value lost-value-solution.ron");
    assert_eq!(grade.code, 0, "{}", grade.out);
    assert!(grade.out.contains("Entry # 2 was open"), "{}", grade.out);
}

#[test]
fn the_editor_completes_recalls_and_clears_lines() {
    let mut person = Person::starts(&START);
    person.sees("raft>").types("wr\tx").sees("raft> write x");
    person
        .types("\x03")
        .sees("write x\nraft>")
        .types("crash 2\rcrash 3\r")
        .sees("You crash S3\nraft>");
    person.types("\x1b[A\r").sees("S3 is");
    person.types("quit\r").leaves(0);
}

#[test]
#[cfg(target_os = "linux")]
fn ctrl_c_stops_a_long_wait_and_the_prompt_goes_on() {
    let mut person = Person::starts_with(&DUMB, &["--repl", "--nodes", "25", "--seed", "42", "--paused"]);
    person.sees("raft>").types("wait 3600s\r");
    let idle = person.work_done();
    while person.work_done() < idle + 10 {
        std::thread::sleep(std::time::Duration::from_millis(10));
    }

    person.types("\x03").sees("Stopped at");
    person.types("crash 2\r").sees("You crash S2");
    person.types("quit\r").leaves(0);
}

#[test]
fn a_signal_saves_the_work_and_restores_the_terminal() {
    let mut person = Person::starts(&START);
    person
        .sees("raft>")
        .types("write x=7\r")
        .sees("copies\nraft>")
        .signals("TERM");
    person.leaves(143);

    person.starts_again(&["last", "--repl"]).sees("1:x=7");
}

#[test]
fn work_is_saved_while_the_prompt_is_idle() {
    let mut person = Person::starts(&START);
    person.sees("raft>").types("write x=7\r").sees("copies");

    person.waits_for_automatic_save("x=7");
    person.starts_again(&["last", "--repl"]).sees("1:x=7");
}

#[test]
fn a_closed_window_saves_the_work() {
    let home = tempfile::tempdir().unwrap();
    let arguments = [&START[..], &["--do", "write x=7"]].concat();
    let code = code_after_closing_the_window(&home, &arguments, "raft>");

    // The editor can see the end of its input before the signal arrives.
    assert!([0, 129].contains(&code), "{code}");
    let home = [("HOME", home.path().to_str().unwrap())];
    Person::starts_with(&home, &["last", "--repl"]).sees("1:x=7");
}

#[test]
fn do_option_runs_before_the_screen_starts() {
    let mut person = Person::starts(&["--seed", "42", "--do", "write x=7", "--do", "crash 2"]);
    person.sees("You crash S2").sees("x=7").sees("RUNNING");
    person.types("q").leaves(0);

    Person::starts(&["--do", "crash 9"])
        .sees("--do `crash 9`: There is no S9")
        .leaves(2);
}

#[test]
fn student_program_keeps_running_after_an_explanation() {
    if lacks_python() {
        return;
    }
    let program = format!("1={}", python_command(format!("{ROOT}/tests/lab/raft.py")));
    let path = std::env::var("PATH").unwrap();
    let arguments = ["--repl", "--nodes", "3", "--seed", "1", "--program", &program];
    let mut person = Person::starts_with(&[DUMB[0], ("PATH", &path)], &arguments);

    let shown = person.converses(["write x=1", "why", "write x=2"]);
    assert_eq!(shown.matches(": committed, 3 copies").count(), 3, "{shown}");

    // The picture of an explanation needs the cluster at an earlier moment.
    let arguments = [
        &arguments[1..],
        &["--paused", "--do", "write x=1", "--do", "crash 2"],
    ]
    .concat();
    let mut person = Person::starts_with(&[("PATH", &path)], &arguments);
    person
        .sees("You crash S2")
        .types("\r")
        .sees("Esc back")
        .types("qq")
        .leaves(0);
}

#[test]
fn undo_returns_from_a_scene_or_a_slide_after_a_command() {
    for opening in ["open figure-8", "lecture raft-basics --from 17.1"] {
        let mut person = Person::starts_with(&DUMB, &START);
        let before = person.converses(["write mine=1", opening, "crash 2", "undo"]);
        assert!(!before.contains("Back at what you left"), "{before}");

        let after = person.converses(["undo"]);
        assert!(after.contains("Back at what you left"), "{after}");
        person.types("\x04").leaves(0);
    }
}

#[test]
fn hash_sign_in_a_help_question_starts_no_comment() {
    let mut person = Person::starts_with(&DUMB, &START);
    let shown = person.converses(["help What is the # of servers in a quorum?"]);
    person.types("\x04").leaves(0);

    assert!(shown.contains("More than half of the voters"), "{shown}");
}

#[test]
fn bare_question_suggests_the_help_command() {
    let mut person = Person::starts_with(&DUMB, &START);
    for question in [
        "what is a term",
        "is x=1 safe?",
        "why does a leader append a no-op?",
    ] {
        let shown = person.converses([question]);
        let (_, answer) = shown
            .rsplit_once(&format!("> {question}"))
            .unwrap_or(("", &shown));
        assert!(answer.contains("`help"), "{shown}");
    }
    person.types("\x04").leaves(0);
}

#[test]
fn a_hint_shows_a_surprising_meaning_before_enter() {
    let mut person = Person::starts(&START);
    for (line, hint) in [
        ("log 1 2", "# logs 1 2: begin a cluster"),
        ("kill", "# crash 5: "),
        ("quiz", "# quiz needs the full screen"),
    ] {
        person.sees("raft>").types(line).sees(hint).types("\x03");
    }

    // The arrow would insert an ordinary hint.
    person
        .types("kill")
        .sees("raft> kill  #")
        .types("\x1b[C 2\r")
        .sees("raft> kill 2\n")
        .sees("You crash S2");
    person.types("quit\r").leaves(0);
}

#[test]
fn a_pasted_tab_separates_a_write_from_its_comment() {
    let mut person = Person::starts(&START);
    person
        .sees("raft>")
        .types("write d=1\t# note\r")
        .sees("You write d=1 at S5");
    person.types("quit\r").leaves(0);
}

#[test]
fn the_history_survives_a_restart() {
    let mut person = Person::starts(&START);
    person
        .sees("raft>")
        .types("write old=7\r")
        .sees("copies\nraft>")
        .signals("TERM");
    person.leaves(143);

    person
        .starts_again(&START)
        .sees("raft>")
        .types("\x1b[A")
        .sees("raft> write old=7");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn figure_8_can_be_played_and_explained_message_by_message() {
    let start = [&START[..], &["--paused", "--figure-2", "--logs", "1/1/1/1/1"]].concat();
    let mut person = Person::starts_with(&DUMB, &start);
    let lines = include_str!("figure-8.txt")
        .lines()
        .filter(|line| !line.starts_with('#'));
    let shown = person.converses(lines);

    // A step that a server takes says more than its command.
    for step in shown
        .split("raft> ")
        .filter(|step| step.starts_with("deliver") || step.starts_with("finish"))
    {
        assert!(step.matches("    0.000  ").count() > 1, "{step}");
    }

    let words = shown.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut rest = words.as_str();
    for reason in [
        "S2 denies S5 its vote: S5's last entry 1 (term 1) is older than S2's entry 2 (term 2)",
        "S1 can't commit entry 2 (x=2) yet: it is from term 2, not 4",
        "S3 votes for S5: S5's last entry 2 (term 3) is newer than S3's entry 2 (term 2)",
        "S3 deletes entry 2 (x=2): its entry 2 has term 2, but S5's has term 3",
    ] {
        (_, rest) = rest
            .split_once(reason)
            .unwrap_or_else(|| panic!("no {reason} in\n{shown}"));
    }
}
