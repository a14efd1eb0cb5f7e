//! A long Story drops routine events, and keeps its actions and outcomes.

use raft_simulator::explain::story::{LINES_MAX, RowContent};

use crate::app::tests::{play_script, render_screen, story_row_texts};
use crate::state::action::Action;

#[test]
#[ignore = "slow; ./check runs it"]
fn the_beginning_of_a_long_run_is_still_explained() {
    let mut keyboard = play_script("crash 5; wait 1s; workload 50; wait 110s");
    let story = keyboard.app.frame_input().story;
    assert!(story.len() <= LINES_MAX && story.history().run_line_count() > 30_000);

    let all = story_row_texts(&keyboard);
    assert_eq!(all[..3], ["S5 wins term 1", "You crash S5", "S4 wins term 2"]);
    assert_eq!(all.len(), 5, "{all:?}");

    keyboard.run_commands(&["go 1"]);
    assert!(render_screen(&mut keyboard, 80, 24).contains("routine events are left out"));
    let explained = render_screen(keyboard.press("Enter"), 200, 50);
    assert!(explained.contains("S5 has stopped"), "{explained}");

    keyboard.press("Esc End");
    assert_eq!(story_row_texts(&keyboard), all);
}

#[test]
fn a_branch_can_begin_in_the_shortened_part() {
    let mut keyboard = play_script("isolate 5; write 5 x=1; partition 1,2|3,4|5; timeout 30..60; wait 100s");
    assert!(keyboard.app.frame_input().story.history().summary().is_some());
    let main = story_row_texts(&keyboard);

    keyboard.run_commands(&[
        "go 10",
        "timeout 150..300",
        "partition 1,2,3,4|5",
        "wait 2s",
        "heal",
        "wait 2s",
    ]);
    let name = keyboard.app.frame_input().history_position.branch.to_string();
    let branch = story_row_texts(&keyboard);
    assert_eq!(branch[..5], main[..5]);
    assert!(branch.iter().any(|row| row == "x=1 is lost"), "{branch:#?}");

    keyboard.app.update(Action::Branch(
        raft_simulator::playground::BranchId::MAIN.to_string(),
    ));
    assert_eq!(story_row_texts(&keyboard), main);
    keyboard.app.update(Action::Branch(name));
    assert_eq!(story_row_texts(&keyboard), branch);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn rows_that_do_not_fit_are_counted() {
    let mut keyboard = play_script("heartbeat 400; wait 200s; crash 1; wait 800s");
    let story = keyboard.app.frame_input().story;
    assert!(story.len() <= LINES_MAX);
    assert!(
        story
            .rows()
            .all()
            .iter()
            .any(|row| matches!(row.latest_content(), RowContent::Omitted(100..)))
    );
    assert!(story_row_texts(&keyboard).iter().any(|row| row == "You crash S1"));

    keyboard.run_commands(&["go 100"]);
    assert!(render_screen(&mut keyboard, 80, 24).contains("rows are left out"));
    keyboard.press("Enter Esc ↓ ↓ Enter");
}
