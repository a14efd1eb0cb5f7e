//! Prompts: typed text is kept, and errors are visible.

use super::*;

fn typed(keyboard: &Keyboard) -> &str {
    let overlay = keyboard.app.scene().view.overlay.as_ref();
    overlay.and_then(Overlay::input).map_or("", |input| input.value())
}

#[test]
fn a_refused_command_stays_in_its_prompt_to_be_corrected() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.type_in(":restart 2").press("Enter");
    assert_eq!(typed(&keyboard), "restart 2");
    assert!(keyboard.toast().contains("S2 is"), "{}", keyboard.toast());

    // Without a running server, a write is refused.
    keyboard.press("Backspace Backspace Esc").type_in(":crash all");
    keyboard.press("Enter N").type_in("x=1").press("Enter");
    assert_eq!(typed(&keyboard), "x=1");
    keyboard.press("Esc").type_in(":restart 4").press("Enter");
    assert_eq!(typed(&keyboard), "restart 4");
    keyboard.press("Backspace").type_in("all").press("Enter");
    assert_eq!(keyboard.app.mode(), Mode::Main);
}

#[test]
fn earlier_input_comes_back() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.type_in(":speed 2").press("Enter");
    keyboard.type_in(":tab disk").press("Enter");
    keyboard.press(": ↑");
    assert_eq!(typed(&keyboard), "tab disk");
    keyboard.press("↑");
    assert_eq!(typed(&keyboard), "speed 2");
    keyboard.press("↓ ↓");
    assert_eq!(typed(&keyboard), "", "back at the new line");
    keyboard.press("↑ Enter");
    assert_eq!(keyboard.app.scene().view.tab, Tab::Disk);
    keyboard.press("N").type_in("x=7").press("Enter N ↑");
    assert_eq!(typed(&keyboard), "x=7");
    keyboard.press("Esc s ↑");
    assert_eq!(typed(&keyboard), "", "each prompt has its own");
}

/// The prompt uses the two bottom rows. Errors appear above them.
#[test]
fn refusals_are_seen_in_every_prompt() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("s Enter");
    let shown = screen(&mut keyboard, 80, 24);
    assert!(shown.contains("Type a name for the save."), "{shown}");
    assert!(shown.contains("Save as:"), "{shown}");
    keyboard.press("Esc 1 p 1 Enter");
    let shown = screen(&mut keyboard, 80, 24);
    assert!(shown.contains("All servers are in one group"), "{shown}");
    assert!(shown.contains("{S1 S2 S3}"), "{shown}");
    keyboard.press("Esc N Enter");
    let shown = screen(&mut keyboard, 80, 24);
    assert!(shown.contains("Type a value to propose"), "{shown}");
}

#[test]
fn a_key_without_a_function_says_so() {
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
fn a_new_cluster_takes_the_place_of_the_old_one() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.type_in(":nodes 7").press("Enter");
    assert_eq!(keyboard.app.scene().snapshot.nodes.len(), 7);
    assert_eq!(keyboard.app.scene().snapshot.now.nanos(), 0);
}

#[test]
fn leaving_works_by_name_too() {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.type_in(":quit").press("Enter");
    assert_eq!(keyboard.app.take_request(), Some(AppRequest::Leave(Exit::Quit)));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_rule_that_cannot_be_broken_now_leaves_the_cluster_as_it_is() {
    for rule in raft_consensus::__private::AnyRule::all() {
        let mut keyboard = Keyboard::with_leader(3, 42);
        let line = format!("break {rule}");
        keyboard.app.update(Action::Words(line.clone()));
        let before = keyboard.app.scene().snapshot.trace_hash;

        keyboard.press(":").type_in(&line).press("Enter");
        assert_eq!(keyboard.app.scene().snapshot.trace_hash, before, "{rule}");
        let screen = super::screen(&mut keyboard, 120, 36);
        assert!(
            screen.contains("already broken") || screen.contains("only from the start"),
            "{screen}"
        );
    }
}
