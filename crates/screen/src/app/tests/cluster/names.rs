//! Custom server names work in commands, in messages to the user, and in all files.

use crate::app::tests::*;

/// Starts a cluster from logs that name their servers, e.g. `Alice: 1 1 / Bob: 1`.
fn start_with_logs(logs: &str) -> Keyboard {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.type_command(&format!("logs {logs}"));
    keyboard
}

fn start_with_alice_bob_carol() -> Keyboard {
    start_with_logs("Alice: 1 1 / Bob: 1 1 / Carol: 1")
}

/// Returns true if `text` has a default server name, except in the written value `owner=S1`.
fn has_default_name(text: &str) -> bool {
    let text = text.replace("=S1", "");
    ["S1", "S2", "S3"].iter().any(|name| text.contains(name))
}

fn assert_name_finds_bob(name: &str) {
    let mut keyboard = start_with_alice_bob_carol();
    keyboard.type_command(&format!("crash {name}"));
    assert_eq!(
        recorded_commands(&keyboard),
        [Command::Crash(NodeId::new(2))],
        "{name}"
    );
}

#[test]
fn a_command_finds_a_server_by_its_name_in_lower_case() {
    assert_name_finds_bob("bob");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_command_finds_a_server_by_each_of_its_names() {
    for name in ["Bob", "bob", "Bo", "2", "S2"] {
        assert_name_finds_bob(name);
    }
}

#[test]
fn a_refusal_uses_the_custom_name() {
    let mut keyboard = start_with_alice_bob_carol();
    keyboard.type_command("restart Carol");
    assert!(keyboard.toast().starts_with("Carol is"), "{}", keyboard.toast());
}

#[test]
fn a_value_is_never_taken_for_a_name() {
    let mut keyboard = start_with_alice_bob_carol();
    for line in ["elect Bob", "wait 100ms", "write Alice=Carol"] {
        keyboard.type_command(line);
    }

    let last = recorded_commands(&keyboard).pop();
    assert!(
        matches!(&last, Some(Command::Propose { command, .. }) if command == "Alice=Carol"),
        "{last:?}"
    );
}

#[test]
fn the_possible_command_resolves_custom_names() {
    for (logs, name, answer) in [
        (
            "S0: 1 / S1: 1 2 / S2: 1 2",
            "S1",
            "Can S1 be the next leader? Yes",
        ),
        (
            "S0: 1 / S1: 1 2 / S2: 1 2",
            "S0",
            "Can S0 be the next leader? Never",
        ),
        (
            "Alice: 1 / Bob: 1 2 / Carol: 1 2",
            "Alice",
            "Can Alice be the next leader? Never",
        ),
        (
            "Alice: 1 / Bob: 1 2 / Carol: 1 2",
            "Bo",
            "Can Bob be the next leader? Yes",
        ),
    ] {
        let mut keyboard = start_with_logs(logs);
        keyboard.type_command(&format!("possible {name} leads next"));
        assert!(keyboard.toast().starts_with(answer), "{}", keyboard.toast());
    }
}

#[test]
fn the_names_stay_through_saves_time_travel_and_exports() {
    let mut keyboard = start_with_alice_bob_carol();
    let lines = "elect Bob; wait 100ms; write owner=S1; wait 100ms; save mine; new 3; open mine; home; end; \
        lamport diagram.svg 0..1; record film.cast 0..0.2 steps; export picture.svg";
    for line in lines.split("; ") {
        keyboard.resize(120, 36);
        keyboard.type_command(line);
        assert_eq!(keyboard.app.mode(), Mode::Main, "{line}: {}", keyboard.toast());
    }

    let story: String = keyboard
        .app
        .frame_input()
        .story
        .iter()
        .map(|line| &*line.long)
        .collect();
    let files =
        ["diagram.svg", "film.cast", "picture.svg"].map(|name| keyboard.store.read_file(name).unwrap());
    for text in files.iter().chain([&story]) {
        assert!(text.contains("Bob") && text.contains("owner=S1"), "{text}");
        assert!(!has_default_name(text), "{text}");
    }
}

#[test]
fn a_default_name_is_refused_if_the_servers_are_numbered_differently() {
    let mut keyboard = start_with_logs("S0: 1 / S1: 1 / S2: 1");
    keyboard.type_command("crash S3");
    assert_eq!(keyboard.toast(), "There is no S3. The servers are S0, S1, S2");
}

#[test]
fn a_new_server_gets_an_unused_name() {
    let mut keyboard = start_with_logs("S2: 1 / S3: 1 / S4: 1");
    for line in ["elect S2", "wait 200ms", "join", "wait 200ms", "crash S5"] {
        keyboard.type_command(line);
    }

    assert_eq!(
        recorded_commands(&keyboard).pop(),
        Some(Command::Crash(NodeId::new(4)))
    );
    assert_eq!(keyboard.last_story_line(), "you crash S5");
}

#[test]
fn long_names_stay_distinct() {
    let mut keyboard =
        start_with_logs("Frankfurt-am-Main-1: 1 / Frankfurt-am-Main-2: 1 / Ann: 1 / Bob: 1 / Eve: 1");
    let picture = render_screen(&mut keyboard, 80, 24);
    assert!(picture.contains("…1") && picture.contains("…2"), "{picture}");
}

#[test]
fn an_error_quotes_the_typed_name_and_lists_a_new_server() {
    let mut keyboard = start_with_alice_bob_carol();
    for line in ["elect Bob", "wait 200ms", "join", "wait 200ms", "crash Dave"] {
        keyboard.type_command(line);
    }
    assert!(keyboard.toast().contains("Carol, S4 or"), "{}", keyboard.toast());

    let mut keyboard = start_with_alice_bob_carol();
    keyboard.type_command("until Alice leads and Bob is 1");
    assert!(keyboard.toast().starts_with("`Bob is 1`"), "{}", keyboard.toast());
}

#[test]
fn a_configuration_entry_uses_the_custom_names() {
    let mut keyboard = start_with_logs("S0: 1 / S1: 1 / S2: 1");
    for line in ["elect S1", "wait 200ms", "remove S0", "wait 200ms"] {
        keyboard.type_command(line);
    }

    let picture = render_screen(&mut keyboard, 200, 50);
    assert!(
        picture.contains("│remove S0") && !picture.contains("{2 3}"),
        "{picture}"
    );

    let story = keyboard.app.frame_input().story;
    let lines: String = story.iter().map(|line| &*line.long).collect();
    assert!(
        lines.contains("commits entry 3 (remove S0)") && !lines.contains("{2 3}"),
        "{lines}"
    );
}
