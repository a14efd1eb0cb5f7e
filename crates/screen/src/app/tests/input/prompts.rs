//! Prompts: typed text is kept, and errors are visible.

use crate::app::tests::*;

fn prompt_text(keyboard: &Keyboard) -> &str {
    let overlay = keyboard.app.frame_input().view.overlay.as_ref();
    overlay.and_then(Overlay::input).map_or("", |input| input.value())
}

#[test]
fn a_refused_command_stays_in_its_prompt_to_be_corrected() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.type_text(":restart 2").press("Enter");
    assert_eq!(prompt_text(&keyboard), "restart 2");
    assert!(keyboard.toast().contains("S2 is"), "{}", keyboard.toast());

    // Without a running server, a write is refused.
    keyboard.press("Backspace Backspace Esc").type_text(":crash all");
    keyboard.press("Enter N").type_text("x=1").press("Enter");
    assert_eq!(prompt_text(&keyboard), "x=1");
    keyboard.press("Esc").type_text(":restart 4").press("Enter");
    assert_eq!(prompt_text(&keyboard), "restart 4");
    keyboard.press("Backspace").type_text("all").press("Enter");
    assert_eq!(keyboard.app.mode(), Mode::Main);
}

#[test]
fn each_prompt_recalls_its_earlier_input() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.type_text(":speed 2").press("Enter");
    keyboard.type_text(":tab disk").press("Enter");
    keyboard.press(": ↑");
    assert_eq!(prompt_text(&keyboard), "tab disk");
    keyboard.press("↑");
    assert_eq!(prompt_text(&keyboard), "speed 2");
    keyboard.press("↓ ↓");
    assert_eq!(prompt_text(&keyboard), "", "back at the new line");
    keyboard.press("↑ Enter");
    assert_eq!(keyboard.app.frame_input().view.tab, Tab::Disk);
    keyboard.press("N").type_text("x=7").press("Enter N ↑");
    assert_eq!(prompt_text(&keyboard), "x=7");
    keyboard.press("Esc s ↑");
    assert_eq!(prompt_text(&keyboard), "", "each prompt has its own");
}

/// The prompt uses the two bottom rows. Errors appear above them.
#[test]
fn every_prompt_shows_its_errors() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("s Enter");
    let screen = render_screen(&mut keyboard, 80, 24);
    assert!(screen.contains("Type a name for the save."), "{screen}");
    assert!(screen.contains("Save as:"), "{screen}");
    keyboard.press("Esc 1 p 1 Enter");
    let screen = render_screen(&mut keyboard, 80, 24);
    assert!(screen.contains("All servers are in one group"), "{screen}");
    assert!(screen.contains("{S1 S2 S3}"), "{screen}");
    keyboard.press("Esc N Enter");
    let screen = render_screen(&mut keyboard, 80, 24);
    assert!(screen.contains("Type a value to propose"), "{screen}");
}

#[test]
fn an_unbound_key_shows_a_hint() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("v");
    assert!(
        keyboard.toast().starts_with("v has no function"),
        "{}",
        keyboard.toast()
    );
    keyboard.press("Enter n");
    assert!(keyboard.toast().contains("Esc closes"), "{}", keyboard.toast());
}

#[test]
fn the_nodes_command_replaces_the_cluster() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.type_text(":nodes 7").press("Enter");
    assert_eq!(keyboard.app.cluster().nodes.len(), 7);
    assert_eq!(keyboard.app.cluster().now.nanos(), 0);
}

#[test]
fn the_quit_command_requests_an_exit() {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.type_text(":quit").press("Enter");
    assert_eq!(keyboard.app.take_request(), Some(AppRequest::Leave(Exit::Quit)));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_rule_that_cannot_be_broken_now_leaves_the_cluster_as_it_is() {
    for &rule in raft_consensus::Rule::ALL {
        let mut keyboard = Keyboard::with_leader(3, 42);
        let line = format!("break {rule}");
        keyboard.run_command(&line);
        let before = keyboard.app.cluster().trace_hash;

        keyboard.press(":").type_text(&line).press("Enter");
        assert_eq!(keyboard.app.cluster().trace_hash, before, "{rule}");
        let screen = render_screen(&mut keyboard, 120, 36);
        assert!(
            screen.contains("already broken") || screen.contains("only from the start"),
            "{screen}"
        );
    }
}
