//! Tasks and experiments with scripts, and with a lecturer's names for the servers.

use std::fs;

use raft_play::experiment::Experiment;
use raft_play::playground::Command;
use raft_play::types::NodeId;
use raft_play_files::save::SavedRun;
use raft_play_screen::state::action::{Action, DialogKind};
use raft_play_screen::state::view::Overlay;
use raft_simulator::playground::MachineVtable;

use crate::common::learner::Learner;
use crate::common::program::{folder_with, piped, run};

const STRICT: &str =
    r#"(title: "T", start: (nodes: 3), permit: ["elect"], most: 2, time: 5, goals: ["S1 leads"])"#;
const NAMED: &str = r#"(title: "T", start: "index: 10 11 / Ann: 3 3 / Bob: 3 3 / Cy: 3",
    notes: [(text: "Elect Bob", until: "Bob leads")], goals: ["Bob leads", (end: "Cy is down")], time: 2)"#;

fn experiment(start: &str, rest: &str) -> String {
    format!("(title: \"E\", start: {start:?}, trials: 2, time: 3,\n{rest})")
}

#[test]
fn a_script_must_keep_the_limits_of_its_task() {
    for (script, problem) in [
        ("elect 1\ncrash 2", "`crash 2`: This task does not allow `crash`"),
        (
            "elect 1\nCrash(2)",
            "`Crash(2)`: This task does not allow `crash`",
        ),
        ("wait 6s\nelect 1", "`elect 1`: This task ends at 5.000 s"),
        (
            "(commands: [\n(at: 1.0, do: \"isolate 2\")])",
            "`isolate 2`: This task does not allow `isolate`",
        ),
        (
            "(commands: [\n(at: 1.0, do: Crash(2))])",
            "`Crash(2)`: This task does not allow `crash`",
        ),
        (
            "(commands: [(at: 1.0, do: \"elect 1\"), (at: 2.0, do: \"elect 2\"),\n(at: 3.0, do: \"elect 3\")])",
            "`elect 3`: This task allows no more commands",
        ),
    ] {
        let folder = folder_with(&[("task.ron", STRICT), ("script", script)]);
        for (command, code) in [("run", 2), ("check", 1)] {
            let ran = run(&folder, &format!("{command} --task task.ron --commands script"));
            let told = ran.out + &ran.error;
            assert!(told.contains(&format!("script: line 2: {problem}")), "{told}");
            assert_eq!(ran.code, code, "{told}");
        }
    }

    let folder = folder_with(&[("task.ron", STRICT), ("script", "elect 1\nelect 2")]);
    assert_eq!(run(&folder, "run --task task.ron --commands script").code, 0);
}

#[test]
fn goals_and_solutions_can_name_the_servers_of_the_start() {
    let solution = r#"(commands: [(at: 0.0, do: "elect Bob"), (at: 1.0, do: "crash Cy")])"#;
    let folder = folder_with(&[
        ("task.ron", NAMED),
        ("typed.ron", solution),
        ("lines", "elect Bob"),
    ]);

    let graded = run(&folder, "grade task.ron typed.ron");
    assert_eq!(graded.code, 0, "{}{}", graded.out, graded.error);
    assert!(
        graded.out.contains("Cy is down, in the end   (end: Cy is down)"),
        "{}",
        graded.out
    );

    let ran = run(&folder, "run --task task.ron --commands lines");
    assert!(ran.out.contains("end: Bob leads"), "{}{}", ran.out, ran.error);
}

#[test]
fn the_screen_and_the_saves_of_a_task_keep_its_labels() {
    let folder = folder_with(&[("task.ron", NAMED)]);
    let [work, solved] = ["work.ron", "solved.ron"].map(|name| folder.path().join(name));
    Learner::load(folder.path(), "task")
        .does("crash Cy")
        .does(&format!("save {}", work.display()));

    let text = fs::read_to_string(&work).unwrap();
    let saved = SavedRun::parse(&text, "work", MachineVtable::key_value()).unwrap();
    assert_eq!(saved.labels().map(|labels| labels.unwritten), Some(9));

    Learner::load(folder.path(), "work.ron")
        .does("crash Ann")
        .does(&format!("script {}", solved.display()));
    let solved = fs::read_to_string(solved).unwrap();
    let script = raft_play_files::save::script::Script::parse(&solved).unwrap();
    let commands: Vec<Command> = script.commands.into_iter().map(|timed| timed.command).collect();
    assert_eq!(commands, [3, 1].map(|id| Command::Crash(NodeId::new(id))));
}

#[test]
fn an_unknown_name_in_a_goal_has_its_line() {
    let folder = folder_with(&[("task.ron", NAMED.replace("Cy is down", "Di is down"))]);
    let error = run(&folder, "check task.ron").error;
    assert!(
        error.contains("line 2, ") && error.contains("`Di is down` is not a condition"),
        "{error}"
    );
}

/// A task whose second server is called `S1`.
const FROM_ZERO: &str =
    r#"(title: "T", start: "S0: 1 / S1: 1 1 / S2: 1", time: 1, goals: [(end: "S1 is down")])"#;

/// Returns the servers that the script in a file crashes.
fn crashed_servers(folder: &tempfile::TempDir, name: &str) -> Vec<Command> {
    let script = raft_play_files::save::script::Script::read(&folder.path().join(name)).unwrap();
    script.commands.into_iter().map(|timed| timed.command).collect()
}

#[test]
fn servers_of_a_task_keep_the_numbers_of_its_start() {
    let folder = folder_with(&[
        ("task.ron", FROM_ZERO),
        ("first.ron", "(commands: [(at: 0.0, do: Crash(1))])"),
        ("typed.ron", r#"(commands: [(at: 0.0, do: "crash S1")])"#),
    ]);
    let lines = "share code.txt\ncrash S1\nscript solved.ron\nsave work.ron\n";
    let ran = piped(&folder, &["--repl", "--task", "task.ron"], lines);
    assert!(ran.out.contains("You crash S1"), "{}{}", ran.out, ran.error);
    assert_eq!(
        crashed_servers(&folder, "solved.ron"),
        [Command::Crash(NodeId::new(2))]
    );

    piped(
        &folder,
        &["--repl", "code.txt", "--student", "Al"],
        "crash S1\nscript al.ron\n",
    );
    assert_eq!(
        crashed_servers(&folder, "al.ron"),
        [Command::Crash(NodeId::new(2))]
    );
    piped(&folder, &["--repl", "work.ron"], "crash S0\nscript more.ron\n");
    assert_eq!(
        crashed_servers(&folder, "more.ron")[1],
        Command::Crash(NodeId::new(1))
    );

    for (solution, code) in [("solved", 0), ("al", 0), ("work", 0), ("typed", 0), ("first", 1)] {
        let graded = run(&folder, &format!("grade task.ron {solution}.ron"));
        assert_eq!(graded.code, code, "{solution}: {}{}", graded.out, graded.error);
        assert!(graded.out.contains("S1 is down, in the end"), "{}", graded.out);
    }
}

#[test]
fn solutions_and_codes_of_0_2_0_keep_their_numbering() {
    // That release showed the first server of `FROM_ZERO` as S1.
    let solution = r#"(version: 3, task: "task", trace: 18, start: "20bd7244ccbb8c5323fb295b745fbe05",
        basis: (program: "0.2.0", seed: None, values: {}, state: 1714454570, goals: 1941933486, questions: []),
        until: 0.4, after: 0, result: (262274273, 2017128343), commands: [(at: 0.0, do: Crash(1))])"#;
    let code = "rp1.eNplUF1vhCAQfO-vIDxJsmkB9fT2b9y9qWlA8Wqq0ACe_flFL-lH-gLDMDu7s0HdDSk4f8ruxofJWcwhGDMgB-s25M8cgpvXuP98\
        SyREFd6R7ic98Gs0nxFpFqc4GyQtvbYUSIjKx_114UgEeSEXsd8HkgntmjgtqUAAuTk1ByRNZuxw1AgyBTK4zbaUday1qZNXvUFRw8OYSq6HShZF3\
        2td92Uu81HLc6mrohy14SWF1cZpPlKoMRqfUnkT1jlilp9zKXkpihpEXQpZnU68ZqBs2JKOUujdsig7BGw6lnYxmISy5LGggNndsBGJ_0vAf6pjHX\
        yokBpqr2z_drj8sv6ZMAkfsa5pn4x9AYNsfUs";
    let folder = folder_with(&[("task.ron", FROM_ZERO), ("old.ron", solution), ("code.txt", code)]);

    piped(&folder, &["--repl", "code.txt"], "crash S1\nscript new.ron\n");
    piped(
        &folder,
        &["--repl", "code.txt", "--student", "Al"],
        "crash S1\nscript al.ron\n",
    );
    piped(
        &folder,
        &["--repl", "code.txt"],
        "student Bo\ncrash S1\nscript bo.ron\n",
    );
    for name in ["old.ron", "new.ron", "al.ron", "bo.ron"] {
        assert_eq!(
            crashed_servers(&folder, name),
            [Command::Crash(NodeId::new(1))],
            "{name}"
        );
        let graded = run(&folder, &format!("grade task.ron {name}"));
        assert_eq!(graded.code, 0, "{name}: {}{}", graded.out, graded.error);
    }
}

#[test]
fn task_whose_goal_needs_the_former_numbering_keeps_it() {
    let folder = folder_with(&[
        (
            "task.ron",
            &*FROM_ZERO.replace("S1 is down", "S3 is down and S1 is down"),
        ),
        (
            "solved.ron",
            "(commands: [(at: 0.0, do: Crash(3)), (at: 0.0, do: Crash(1))])",
        ),
    ]);
    assert_eq!(run(&folder, "grade task.ron solved.ron").code, 0);
}

#[test]
fn servers_of_an_experiment_keep_the_numbers_of_its_start() {
    let start = "S0: 1 / S1: 1 / S2: 1";
    let trial = experiment(
        start,
        r#"commands: [(at: 0.0, do: "crash S1")], measure: Time(until: "S0 leads")"#,
    );
    let parsed = Experiment::parse(&trial, "trial").unwrap();
    let first = parsed.trial(&parsed.cases[0], 1).unwrap();
    assert_eq!(first.then[0].command, Command::Crash(NodeId::new(2)));

    let error = Experiment::parse(&trial.replace("S0 leads", "S3 leads"), "trial").unwrap_err();
    assert!(error.to_string().contains("No server is called `S3`"), "{error}");
}

#[test]
fn custom_names_do_not_change_experiment_results() {
    let rest = r#"commands: [(at: 0.0, do: "elect Bob"), (at: 1.0, do: "write Bob x=2")],
        measure: Time(until: "entry x=2 at Cy")"#;
    let named = experiment("Ann: 1 1 / Bob: 1 1 / Cy: 1", rest);
    let usual = experiment("1 1 / 1 1 / 1", &rest.replace("Bob", "S2").replace("Cy", "S3"));
    let folder = folder_with(&[("named.ron", named), ("usual.ron", usual)]);

    let [named, usual] =
        ["named", "usual"].map(|name| run(&folder, &format!("experiment {name}.ron --format json")).out);
    assert!(named.contains("\"reached_limit\":0"), "{named}");
    assert_eq!(named, usual);
}

#[test]
fn a_measure_must_mean_the_same_server_in_all_cases() {
    let rest = r#"vary: [(name: "order", values: [(name: "a"), (name: "b", start: "Bob: 1 / Ann: 1")])],
        measure: Time(until: "Ann leads")"#;
    let error = Experiment::parse(&experiment("Ann: 1 / Bob: 1", rest), "e").unwrap_err();
    assert!(
        error
            .to_string()
            .contains("different servers in the cases a and b"),
        "{error}"
    );
}

#[test]
fn a_failed_trial_is_named_once_with_its_file() {
    let rest = r#"commands: [(at: 0.0, do: "crash Di")], measure: Time(until: "a leader")"#;
    let folder = folder_with(&[("mine.ron", experiment("Ann: 1 / Bob: 1", rest))]);
    for command in ["experiment mine.ron --trials 1", "check mine.ron"] {
        let error = run(&folder, command).error;
        assert!(
            error.contains("trial all/1: mine.ron: line 2: `crash Di`"),
            "{error}"
        );
    }
}

#[test]
fn grade_says_how_plain_lines_become_a_solution() {
    let folder = folder_with(&[("task.ron", STRICT), ("lines.txt", "# mine\nelect 1\n")]);
    let error = run(&folder, "grade task.ron lines.txt").error;
    assert!(error.contains("raft-play --task TASK --commands FILE"), "{error}");
}

#[test]
fn a_refusal_recommends_only_what_the_task_allows() {
    let folder = folder_with(&[("task.ron", STRICT)]);
    let mut screen = Learner::load(folder.path(), "task");
    for (line, refusal) in [
        ("start 2", "This task does not allow `restart`. It allows elect"),
        (
            "break one-vote-per-term",
            "This task does not allow you to break one-vote-per-term",
        ),
        (
            "save mine.md",
            "A task can't become a lecture. Leave out `.md` to save your work, or type :hand-in",
        ),
    ] {
        screen.app.update(Action::Ask(DialogKind::Palette("")));
        screen.app.update(Action::Paste(line.to_owned()));
        screen.app.update(Action::Confirm);
        let Some(Overlay::Palette(palette)) = &screen.app.frame_input().view.overlay else {
            panic!("{line} was not refused");
        };
        assert_eq!(palette.error.as_deref(), Some(refusal));
        screen.app.update(Action::Back);
    }
}

#[test]
fn number_in_a_goal_is_an_index_unless_that_value_was_written() {
    let is_met = |goal: &str, lines: &[&str]| {
        let task = format!("(title: \"T\", start: \"1 leader / 1 / 1\", time: 9, goals: [(end: {goal:?})])");
        let timed = lines
            .iter()
            .zip(1..)
            .map(|(line, at)| format!("(at: {at}.0, do: {line:?})"));
        let timed = timed.collect::<Vec<_>>().join(", ");
        let solution = format!("(commands: [{timed}], until: {}.0)", lines.len() + 1);

        let folder = folder_with(&[("task.ron", task), ("solution.ron", solution)]);
        let graded = run(&folder, "grade task.ron solution.ron");
        assert!(graded.code < 2, "{}", graded.error);
        graded.code == 0
    };

    for other in ["write S1 x=1", "write S1 42"] {
        for goal in ["entry 3 committed", "entry 3 at S2"] {
            assert!(
                is_met(goal, &[other, "write x=2", "write x=3"]),
                "{goal}, {other}"
            );
            assert!(!is_met(goal, &[other]), "{goal}, {other}");
        }
    }
    assert!(is_met("entry 42 committed", &["write S1 42"]));

    // The goal is still about the value when another entry has replaced it.
    let lost = ["isolate S1", "write S1 2", "write x=1", "heal"];
    assert!(is_met("entry 2 nowhere and index 2 committed", &lost));
    assert!(!is_met("entry 2 committed", &lost));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn check_recommends_the_clear_form_of_a_condition() {
    assert_clear_form_is_recommended(&[
        "(title: \"T\", start: (nodes: 3), time: 0.01,\ngoals: [\"@\"])",
        "(title: \"T\", start: (nodes: 3), time: 0.01, goals: [\"2 leaders\"], notes: [(text: \"A\", until: \"@\")])",
        "(title: \"E\", start: (nodes: 3), measure: Time(until: \"@\"))",
        "(nodes: 3, notes: [(text: \"A\", until: \"@\")])",
        "(nodes: 3, notes: [(text: \"A\", lecture: (show: \"A\", until: \"@\"))])",
    ]);
}

#[test]
fn check_recommends_the_clear_form_in_a_note() {
    assert_clear_form_is_recommended(&["(nodes: 3, notes: [(text: \"A\", until: \"@\")])"]);
}

/// Each form is the text of a file, with `@` in place of the condition.
fn assert_clear_form_is_recommended(forms: &[&str]) {
    for form in forms {
        for (condition, is_unclear) in [("entry 1 committed earlier", true), ("index 1 committed", false)] {
            let checked = run(
                folder_with(&[("a.ron", form.replace('@', condition))]),
                "check a.ron",
            );
            assert_eq!(checked.code, 0, "{}{}", checked.out, checked.error);
            assert_eq!(checked.out.contains("`index 1 committed`"), is_unclear, "{form}");
        }
    }
}

#[test]
fn a_value_that_inherits_a_setting_gets_a_remark() {
    for (common, value_start, is_inherited) in [
        ("(300, 600)", "(nodes: 5)", true),
        ("(300, 600)", "\"1 / 1\"", true),
        (
            "(300, 600)",
            "(nodes: 5, settings: (election_timeout_ms: (200, 400)))",
            false,
        ),
        ("(150, 300)", "(nodes: 5)", false),
    ] {
        let text = format!(
            "(title: \"E\", start: (nodes: 3, settings: (election_timeout_ms: {common})), trials: 1,
            vary: [(name: \"size\", values: [(name: \"own\", start: {value_start})])], measure: Time(until: \"a leader\"))"
        );
        let folder = folder_with(&[("a.ron", text)]);
        let ran = run(&folder, "experiment a.ron --format json");
        assert_eq!(ran.json().len(), 1);

        for remarks in [ran.error, run(&folder, "check a.ron").out] {
            assert_eq!(
                remarks.contains("`election_timeout_ms`"),
                is_inherited,
                "{common} {value_start}"
            );
        }
    }
}

/// Returns the output of the prompt for some lines, in a task with one question.
fn answer_question(question: &str, lines: &str) -> String {
    let task = format!("(title: \"T\", start: (nodes: 3), goals: [\"a leader\"], questions: [{question}])");
    let folder = folder_with(&[("t.ron", task)]);
    let ran = piped(&folder, &["--repl", "t.ron", "--student", "ada"], lines);
    ran.out + &ran.error
}

#[test]
fn choices_have_no_letters_if_one_is_a_letter() {
    for (choices, offered) in [
        (r#"["B", "C", "A"]"#, "one of B, C, A"),
        (r#"["none", "(a)"]"#, "one of none, (a)"),
        (r#"["S1", "S2"]"#, "one of a) S1, b) S2"),
    ] {
        let output = answer_question(
            &format!("(text: \"Who?\", choices: {choices})"),
            "answer 1 nobody",
        );
        assert!(output.contains(offered), "{output}");
    }
}

#[test]
fn letter_that_was_not_offered_names_the_choice_that_it_selects() {
    let question = r#"(text: "Which?", choices: ["c", "d", "e"])"#;
    let output = answer_question(question, "answer 1 b");
    assert!(output.contains("stored as `d`"), "{output}");
    assert!(!answer_question(question, "answer 1 D").contains("stored as"));
}

#[test]
fn choices_that_differ_only_in_signs_are_told_apart() {
    let question = r#"(text: "Which?", choices: ["<", ">"], right: ">")"#;
    let grade = |letter: &str| {
        let task =
            format!("(title: \"T\", start: (nodes: 3), goals: [\"a leader\"], questions: [{question}])");
        let solution = format!("(answers: [\"{letter}\"], until: 1.0, commands: [])");
        let folder = folder_with(&[("t.ron", task), ("s.ron", solution)]);
        run(&folder, "grade t.ron s.ron").code
    };
    assert_eq!([grade("a"), grade("b")], [1, 0]);
}

#[test]
fn handout_hides_every_comment_and_opens() {
    for comment in [
        "/* old /* easy */ the secret is S3 */",
        "/*/ secret */",
        "// secret {n}\n",
        "/* secret, or {other} */",
    ] {
        let title = if comment.contains("{n}") {
            "Elect"
        } else {
            "Elect {n}"
        };
        let task = format!(
            r#"({comment} title: "{title}", variants: {{"n": ["1", "2"]}}, start: (nodes: 3), goals: ["a leader"],
                questions: [(text: "How many?", right: Some({comment} "3"))])"#
        );
        let folder = folder_with(&[("task.ron", task)]);

        let handout = run(&folder, "grade task.ron --handout");
        assert!(!handout.out.contains("secret"), "{}", handout.out);
        assert!(
            handout.out.contains("number: true"),
            "{}{}",
            handout.out,
            handout.error
        );

        std::fs::write(folder.path().join("handout.ron"), &handout.out).unwrap();
        let opened = piped(&folder, &["--repl", "--task", "handout.ron"], "");
        assert_eq!(opened.code, 0, "{}{}", handout.out, opened.error);
    }
}

#[test]
fn missing_placeholder_is_reported_at_its_use() {
    for (above, line) in [
        ("// Uses {n}", 3),
        ("/* Uses\n{n} */", 4),
        ("start: (nodes: 3), // {n}", 3),
    ] {
        let task = format!("(title: \"Elect\",\n{above}\ngoals: [\"S{{n}} leads\"])");
        let error = piped(folder_with(&[("task.ron", task)]), &["--task", "task.ron"], "").error;
        assert!(
            error.contains(&format!("line {line}: `variants` contains no values")),
            "{error}"
        );
    }
}
