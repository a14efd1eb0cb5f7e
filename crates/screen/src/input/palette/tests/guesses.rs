//! The first guesses of newcomers.

use raft_play_files::__private::language::{verb_in, verbs};
use raft_simulator::__private::ServerNames;

use super::super::lookup::vocabulary;
use super::*;

/// Returns five servers with S5 as their leader, after these lines.
fn after(lines: &[&str]) -> Keyboard {
    let mut keyboard = Keyboard::new(5, 42);
    for line in ["wait 300ms"].iter().chain(lines) {
        keyboard.app.update(Action::Words((*line).to_owned()));
        keyboard.wait(if line.starts_with("wait") { 20_000 } else { 0 });
    }
    assert_eq!(
        keyboard
            .app
            .scene()
            .view
            .toast
            .as_ref()
            .filter(|toast| toast.is_error),
        None
    );
    keyboard
}

/// Describes what a line does. Commands for the selected server and for a named one look the same.
fn meaning(line: &str, scope: &CommandScope<'_>) -> Result<String, String> {
    let mut palette = open_with(line, scope);
    match confirm(&mut palette, scope) {
        Entered::Run(Action::Words(words)) => intent(&words, scope).map(|intent| format!("{intent:?}")),
        Entered::Run(action) => Ok(format!("{:?}", PaletteIntent::Action(action))),
        Entered::Stay => Err(palette.error.unwrap_or_default()),
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_guess_with_one_meaning_runs_and_no_other_does() {
    let fresh = after(&[]);
    let rows = include_str!("guesses.txt").lines();
    let mut wrong = Vec::new();
    for row in rows.filter(|row| !row.is_empty() && !row.starts_with('#')) {
        let (lines, ours) = row.split_once(" => ").unwrap();
        let mut lines: Vec<&str> = lines.split(" >> ").collect();
        let guess = lines.pop().unwrap();
        let prepared = (!lines.is_empty()).then(|| after(&lines));
        let scope = prepared.as_ref().unwrap_or(&fresh).app.scope();

        let found = meaning(guess, &scope);
        let is_right = match ours.strip_prefix("! ") {
            Some(part) => found.as_ref().is_err_and(|error| error.contains(part)),
            None => found.is_ok() && found == meaning(ours, &scope),
        };
        if !is_right {
            wrong.push(format!("{row}: {found:?}"));
        }

        // A file reads each command for the cluster as the screen does.
        let in_file = |line| {
            let (verb, arguments) = verb_in(line, scope.machine_vtable).ok()?;
            verb.parse(&arguments, &scope.context()).ok()
        };
        if in_file(ours).is_some_and(|commands| Some(commands) != in_file(guess)) {
            wrong.push(format!("{row}: a file reads {:?}", in_file(guess)));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_screen_answers_in_its_own_words() {
    for (before, line, answer) in [
        ("crash 2", "revive 2", "That was :restart 2"),
        ("heal", "crash nodes 2 and 3", "That was :crash 2,3"),
        ("heal", "SET x 1", "That was :propose x=1"),
        ("isolate 1", "disconnect 2", "That was :partition 2|1|3,4,5"),
        ("heal", "timeout 3", ":elect 3"),
        ("heal", "stop", ":pause stops time"),
        ("heal", "server 2", ":node 2"),
        ("heal", "write x 5", "To set x, type :x=5"),
        ("heal", "restart 2", ":crash 2 stops it first"),
    ] {
        let mut keyboard = after(&[before]);
        keyboard.type_in(&format!(":{line}")).press("Enter");
        assert!(keyboard.toast().ends_with(answer), "{line}: {}", keyboard.toast());
    }

    let mut keyboard = after(&[]);
    assert_eq!(keyboard.type_in(":crash 2").press("Enter").toast(), "");
}

#[test]
fn a_users_text_is_never_reworded() {
    let vocabulary = vocabulary(MachineVtable::key_value());
    for line in [
        "propose x=5;",
        "propose set x 1.",
        "read the leader",
        "save to disk.",
        "note = 5",
        "open session",
    ] {
        assert_eq!(vocabulary.read(line).unwrap().to_string(), line);
    }
    assert_eq!(vocabulary.read("cfg.x=1").unwrap().to_string(), "propose cfg.x=1");
}

#[test]
fn own_names_come_before_other_words() {
    let keyboard = after(&[]);
    for (names, line, ours) in [
        (
            ["And", "Node", "The", "n1", "Eve"],
            "crash And and Eve",
            "crash 1,5",
        ),
        (
            ["And", "Node", "The", "n1", "Eve"],
            "crash [Node, The, n1]",
            "crash 2,3,4",
        ),
        (["S0", "S1", "S2", "S3", "S4"], "crash node 2", "crash 3"),
        (["S0", "S1", "S2", "S3", "S4"], "kill n0", "crash 1"),
        (["(a)", "(b)", "(c)", "(d)", "(e)"], "cut (a) to (b)", "cut 1>2"),
        (["(a)", "(b)", "(c)", "(d)", "(e)"], "crash a follower", "crash 1"),
        (
            ["Al", "Bo", "Cy", "Di", "Ed"],
            "partition {Al,Bo} {Cy,Di,Ed}",
            "partition 1,2|3,4,5",
        ),
        (["Al", "Bo", "Cy", "Di", "Ed"], "make Bo the leader", "transfer 2"),
    ] {
        let names = ServerNames::try_from(names.map(str::to_owned).to_vec()).unwrap();
        let usual = keyboard.app.scope();
        let own = CommandScope {
            names: &names,
            ..usual
        };
        assert_eq!(meaning(line, &own), Ok(meaning(ours, &usual).unwrap()), "{line}");
    }
}

#[test]
fn each_verb_has_an_example_in_its_own_words() {
    let keyboard = after(&["break one-vote-per-term", "fire-timer 5"]);
    let unbroken = after(&[]);
    for verb in verbs() {
        let cluster = if verb.name == "break" {
            &unbroken
        } else {
            &keyboard
        };
        let (found, arguments) = verb_in(verb.example, MachineVtable::key_value()).unwrap();
        let parsed = found.read(&arguments, &cluster.app.scope().context());
        assert_eq!(
            (found.name, parsed.map(|parsed| parsed.reworded)),
            (verb.name, Ok(None))
        );
    }
}

proptest! {
    #[test]
    fn no_line_panics(line in "(crash|partition|cut|latency|heal|add|set|disconnect|drift)[ (]([ ,;.()\\[\"→>|#=%-]|é|[0-9]|n|s|a |to |and |node |followers ){0,12}") {
        with_scope(|scope| drop(intent(&line, scope)));
    }
}
