//! The keys `n` and `N`, which propose values.

use crate::app::tests::*;

#[test]
fn n_proposes_consecutive_values_to_the_leader() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let leader = leader_id(&keyboard);
    keyboard.press("0 n n");
    assert_eq!(keyboard.toast(), "");
    let propose = |command| propose_command(Some(leader), command);
    assert_eq!(recorded_commands(&keyboard), [propose("x=1"), propose("x=2")]);
}

#[test]
fn n_at_a_follower_goes_to_the_leader_and_says_so() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let leader = leader_id(&keyboard);
    let follower = if leader == NodeId::new(1) { "2" } else { "1" };
    keyboard.press(follower).press("n");
    let term = keyboard.app.cluster().leaders()[0].term;
    assert_eq!(
        keyboard.toast(),
        format!("Sent x=1 to {leader}, which is in term {term}")
    );
}

#[test]
fn a_story_row_shows_that_a_write_without_a_leader_is_refused() {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.press("n");

    let rows = keyboard.app.frame_input().story.rows().all();
    assert_eq!(
        rows[0].describe_final_state(),
        "You write x=1 at S1: refused (S1 knows of no leader)"
    );
}

#[test]
fn n_continues_after_the_values_in_a_loaded_log() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard
        .press("n n n")
        .press("s")
        .type_text("three")
        .press("Enter");
    assert_eq!(keyboard.toast(), "Saved as three");
    keyboard.press("o Enter n");
    let last = recorded_commands(&keyboard).pop();
    assert!(
        matches!(&last, Some(Command::Propose { command, .. }) if command == "x=4"),
        "{last:?}"
    );
}

#[test]
fn shift_n_proposes_a_typed_value() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("N").type_text("set y 7").press("Enter");
    assert!(
        matches!(&recorded_commands(&keyboard)[..], [Command::Propose { command, .. }] if command == "set y 7")
    );
    keyboard.press("N Enter");
    assert_eq!(keyboard.toast(), "Type a value to propose, for example x=7");
}
