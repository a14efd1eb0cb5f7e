//! Tests for the commands that newcomers guess before they read the help.

use raft_play_files::language::{LineReading, parse_verb_and_arguments, verbs};
use raft_simulator::playground::ServerNames;

use super::super::lookup::build_vocabulary;
use super::*;

/// Returns five servers with S5 as their leader, after these lines.
fn cluster_after(lines: &[&str]) -> Keyboard {
    let mut keyboard = Keyboard::new(5, 42);
    for line in ["wait 300ms"].iter().chain(lines) {
        keyboard.app.update(Action::Words((*line).to_owned()));
        keyboard.wait(if line.starts_with("wait") { 20_000 } else { 0 });
    }

    let toast = keyboard.app.frame_input().view.toast.as_ref();
    assert_eq!(toast.filter(|toast| toast.is_error), None);
    keyboard
}

/// Describes what a line does. Commands for the selected server and for a named one look the same.
fn describe_effect(line: &str, scope: &CommandScope<'_>) -> Result<String, String> {
    let mut palette = palette_with_line(line, scope);
    match handle_enter(&mut palette, scope) {
        Some(typed_line) => Ok(format!("{:?}", typed_line.action)),
        None => Err(palette.error.unwrap_or_default()),
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn runs_unambiguous_guesses_and_rejects_all_others() {
    let fresh_cluster = cluster_after(&[]);
    let rows = include_str!("guesses.txt").lines();
    let mut failures = Vec::new();
    for row in rows.filter(|row| !row.is_empty() && !row.starts_with('#')) {
        // A row looks like `crash 2 >> resume 2 => restart 2`: setup lines, guess, expected line.
        let (lines, expected) = row.split_once(" => ").unwrap();
        let mut lines: Vec<&str> = lines.split(" >> ").collect();
        let guess = lines.pop().unwrap();
        let prepared_cluster = (!lines.is_empty()).then(|| cluster_after(&lines));
        let scope = prepared_cluster
            .as_ref()
            .unwrap_or(&fresh_cluster)
            .app
            .workspace
            .command_scope();

        let actual = describe_effect(guess, &scope);
        // `! TEXT` expects an error that contains `TEXT`.
        let is_right = match expected.strip_prefix("! ") {
            Some(error_part) => actual.as_ref().is_err_and(|error| error.contains(error_part)),
            None => actual.is_ok() && actual == describe_effect(expected, &scope),
        };
        if !is_right {
            failures.push(format!("{row}: {actual:?}"));
        }

        // Files must parse each cluster command as the screen does.
        let parse_as_file = |line| {
            let (verb, arguments) =
                parse_verb_and_arguments(line, scope.machine_vtable, LineReading::Current).ok()?;
            verb.parse(&arguments, &scope.parse_context()).ok()
        };
        if parse_as_file(expected).is_some_and(|commands| Some(commands) != parse_as_file(guess)) {
            failures.push(format!("{row}: a file reads {:?}", parse_as_file(guess)));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn feedback_shows_the_canonical_or_intended_command() {
    for (setup, line, feedback) in [
        ("crash 2", "revive 2", "That was :restart 2"),
        ("heal", "crash nodes 2 and 3", "That was :crash 2,3"),
        ("heal", "SET x 1", "That was :propose x=1"),
        ("isolate 1", "disconnect 2", "That was :partition 2|1|3,4,5"),
        ("heal", "reset", ":nodes 5 begins a new cluster"),
        ("heal", "restart 2", ":crash 2 stops it first"),
    ] {
        let mut keyboard = cluster_after(&[setup]);
        keyboard.type_text(&format!(":{line}")).press("Enter");
        assert!(
            keyboard.toast().ends_with(feedback),
            "{line}: {}",
            keyboard.toast()
        );
    }

    let mut keyboard = cluster_after(&[]);
    assert_eq!(keyboard.type_text(":crash 2").press("Enter").toast(), "");
}

#[test]
fn free_text_is_never_reworded() {
    let vocabulary = build_vocabulary(MachineVtable::key_value());
    for line in [
        "propose x=5;",
        "propose set x 1.",
        "read the leader",
        "save the disk.",
        "note = 5",
        "open session",
    ] {
        assert_eq!(vocabulary.resolve_line(line).unwrap().to_string(), line);
    }
    assert_eq!(
        vocabulary.resolve_line("cfg.x=1").unwrap().to_string(),
        "propose cfg.x=1"
    );
}

#[test]
fn custom_server_names_take_precedence_over_keywords() {
    let keyboard = cluster_after(&[]);
    for (names, line, expected) in [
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
        let default_scope = keyboard.app.workspace.command_scope();
        let custom_names_scope = CommandScope {
            names: &names,
            ..default_scope
        };
        assert_eq!(
            describe_effect(line, &custom_names_scope),
            Ok(describe_effect(expected, &default_scope).unwrap()),
            "{line}"
        );
    }
}

#[test]
fn each_verb_has_an_example_in_canonical_form() {
    let keyboard = cluster_after(&["break one-vote-per-term", "fire-timer 5"]);
    let unbroken = cluster_after(&[]);
    for verb in verbs() {
        // The example of `keep` needs a broken rule, and the example of `break` an intact one.
        let cluster = if verb.name == "break" {
            &unbroken
        } else {
            &keyboard
        };
        let (example_verb, arguments) =
            parse_verb_and_arguments(verb.example, MachineVtable::key_value(), LineReading::Current).unwrap();
        let parsed = example_verb
            .parse_and_normalize(&arguments, &cluster.app.workspace.command_scope().parse_context());
        assert_eq!(
            (example_verb.name, parsed.map(|parsed| parsed.reworded)),
            (verb.name, Ok(None))
        );
    }
}

proptest! {
    #[test]
    #[ignore = "slow; ./check runs it"]
    fn no_line_panics(line in "(crash|partition|cut|latency|heal|add|set|disconnect|drift)[ (]([ ,;.()\\[\"→>|#=%-]|é|[0-9]|n|s|a |to |and |node |followers ){0,12}") {
        with_scope(|scope| drop(parse_line(&line, scope)));
    }
}
