//! Moving through time, with the keyboard.

use std::time::Duration;

use raft_simulator::playground::{Command, MachineVtable, Rewind as _, Simulation, StoryLine};

use crate::app::tests::{current_line_index, current_time, leader_id, render_screen, trace_hash};
use crate::cluster::backend::ClusterBackend;
use crate::cluster::progress::Watcher;
use crate::cluster::session::RewindableCluster;
use crate::cluster::speed::Speed;
use crate::state::action::{Action, Place};
use crate::state::view::{Overlay, Pace};
use crate::testing::Keyboard;

fn story_lines(keyboard: &Keyboard) -> Vec<StoryLine> {
    keyboard.app.frame_input().story.to_vec()
}

/// Presses `key` until the current line is `line`, and asserts that the trace hash is `expected`.
/// This can take several presses, because one event can produce several lines.
fn assert_key_reaches_line(keyboard: &mut Keyboard, key: &str, (line, expected): (Option<usize>, u128)) {
    for _ in 0..4 {
        keyboard.press(key);
        if current_line_index(keyboard) == line {
            break;
        }
    }
    assert_eq!(
        (current_line_index(keyboard), trace_hash(keyboard)),
        (line, expected)
    );
}

#[test]
fn k_and_j_step_back_and_forth_through_the_lines() {
    let mut keyboard = Keyboard::new(3, 1);
    let mut passed = Vec::new();
    // After 8 lines only heartbeats follow.
    for _ in 0..8 {
        keyboard.press("↓").wait(5_000);
        passed.push((current_line_index(&keyboard), trace_hash(&keyboard)));
    }
    let full_story = story_lines(&keyboard);
    for &expected in passed.iter().rev().skip(1) {
        assert_key_reaches_line(&mut keyboard, "k", expected);
        assert!(keyboard.app.frame_input().history_position.past.is_some());
        assert_eq!(story_lines(&keyboard), full_story);
    }
    for &expected in &passed[1..] {
        assert_key_reaches_line(&mut keyboard, "j", expected);
    }
    assert_eq!(keyboard.app.frame_input().history_position.past, None);
    keyboard.press("↓").wait(5_000);
    assert_eq!(
        story_lines(&keyboard).len(),
        full_story.len() + 1,
        "beyond the end it is searched for"
    );
}

#[test]
fn running_from_the_past_replays_the_run_and_continues_past_its_end() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard
        .press("n")
        .press("Space")
        .wait(2_000)
        .press("Space 0 c Space")
        .wait(3_000)
        .press("Space");
    let full_story = story_lines(&keyboard);
    let end = current_time(&keyboard);
    keyboard.press("Home");
    assert_eq!(
        current_line_index(&keyboard).map_or(0, |line| full_story[line].at.nanos()),
        0
    );
    assert!(keyboard.app.workspace.run.commands().is_empty());
    keyboard.press("Space").wait(200);
    assert!(keyboard.app.frame_input().history_position.past.is_some());
    keyboard.type_command("speed 10");
    keyboard.wait(3_000).press("Space");
    assert!(keyboard.app.cluster().now > end);
    assert_eq!(keyboard.app.workspace.run.commands().len(), 2);
    assert_eq!(story_lines(&keyboard)[..full_story.len()], full_story);
}

#[test]
fn a_command_in_the_past_starts_a_branch_and_keeps_the_old_one() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let lead = leader_id(&keyboard);
    keyboard.press("n Space").wait(2_000).press("Space");
    let full_story = story_lines(&keyboard);
    let end = trace_hash(&keyboard);
    keyboard.press("< <");
    let before = trace_hash(&keyboard);
    let line = current_line_index(&keyboard).unwrap();
    keyboard.press("c");
    let toast = "New branch b1. :branch main returns, :compare main shows both";
    assert_eq!(keyboard.toast(), toast);
    assert_eq!(keyboard.app.frame_input().history_position.past, None);
    assert_eq!(story_lines(&keyboard)[..=line], full_story[..=line]);
    assert_eq!(keyboard.last_story_line(), format!("you crash {lead}"));
    keyboard.press("Space").wait(8_000).press("Space");
    let other = story_lines(&keyboard);
    let other_end = trace_hash(&keyboard);
    keyboard.type_command("branch main");
    assert_eq!(
        (story_lines(&keyboard), trace_hash(&keyboard)),
        (full_story.clone(), end)
    );
    keyboard.type_command("branch b1");
    assert_eq!(
        (story_lines(&keyboard), trace_hash(&keyboard)),
        (other, other_end)
    );
    keyboard.press("u");
    assert_eq!(trace_hash(&keyboard), before);
    keyboard.type_command("branch nowhere");
    assert!(
        keyboard.toast().contains("There is no branch"),
        "{}",
        keyboard.toast()
    );
    // The second branch starts from the first one. Its story contains the lines of both.
    keyboard.press("Esc n");
    assert_eq!(
        keyboard.app.frame_input().history_position.branch.to_string(),
        "b2"
    );
    let third = story_lines(&keyboard);
    keyboard.type_command("branch main");
    keyboard.type_command("branch b2");
    assert_eq!(story_lines(&keyboard), third);
}

#[test]
fn an_action_can_be_undone_and_redone() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("u");
    assert_eq!(keyboard.toast(), "There is nothing to undo");
    let before = trace_hash(&keyboard);
    keyboard.press("c Space").wait(3_000).press("Space");
    let after = trace_hash(&keyboard);
    keyboard.press("u");
    assert_eq!(trace_hash(&keyboard), before);
    assert!(keyboard.toast().starts_with("back to "), "{}", keyboard.toast());
    assert!(keyboard.toast().ends_with(" · U returns"), "{}", keyboard.toast());
    assert!(
        keyboard.toast().contains("before: you crash S"),
        "{}",
        keyboard.toast()
    );
    keyboard.press("U");
    assert_eq!(trace_hash(&keyboard), after);
    assert_eq!(keyboard.app.frame_input().history_position.past, None);
    keyboard.press("U");
    assert_eq!(keyboard.toast(), "There is nothing to redo");
}

/// After an undo, time continues without the command. The old run is kept as a branch.
#[test]
fn running_after_undo_continues_without_the_command() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("c Space").wait(3_000).press("Space");
    let crashed = trace_hash(&keyboard);
    keyboard.press("u Space").wait(100);
    assert!(
        keyboard.toast().starts_with("New branch b1"),
        "{}",
        keyboard.toast()
    );
    keyboard.wait(3_000).press("Space");
    assert!(keyboard.app.workspace.run.commands().is_empty());
    assert!(
        keyboard
            .app
            .cluster()
            .nodes
            .iter()
            .all(raft_simulator::playground::NodeView::is_up)
    );
    assert_eq!(keyboard.app.frame_input().history_position.branches.len(), 2);
    keyboard.type_command("branch main");
    assert_eq!(trace_hash(&keyboard), crashed);
    // If the user goes to another moment after the undo, running replays the known future instead.
    keyboard.press("u Home Space").wait(100).press("Space");
    assert_eq!(
        keyboard.app.frame_input().history_position.branch.to_string(),
        "main"
    );
    assert!(keyboard.app.frame_input().history_position.past.is_some());
}

#[test]
fn keys_jump_to_marks_and_to_both_ends() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let end = trace_hash(&keyboard);
    keyboard.press("<");
    let marked = current_line_index(&keyboard).unwrap();
    assert!(keyboard.app.frame_input().story[marked].mark.is_some());
    keyboard.press("< < < < < < <");
    assert_eq!(keyboard.app.cluster().now.nanos(), 0);
    let mut marks = 0;
    while keyboard.app.frame_input().history_position.past.is_some() {
        keyboard.press(">");
        marks += 1;
        assert!(marks < 20);
    }
    assert_eq!(trace_hash(&keyboard), end);
    keyboard.press("Home End");
    assert_eq!(trace_hash(&keyboard), end);
}

#[test]
fn go_prefers_a_bookmark_whose_name_looks_like_a_time() {
    for name in ["5", "inf", "0.1s", "20ms"] {
        let mut keyboard = Keyboard::with_leader(3, 1);
        keyboard.type_command("go 0.5");
        keyboard.type_command(&format!("bookmark {name}"));
        keyboard.press("End");

        keyboard.type_command(&format!("go {name}"));
        assert_eq!(keyboard.app.cluster().now.nanos(), 500_000_000, "{name}");
    }
}

#[test]
fn go_jumps_to_a_bookmark_or_a_time() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let end = (trace_hash(&keyboard), keyboard.app.cluster().now);
    keyboard.type_command("go 0.5");
    assert_eq!(keyboard.app.cluster().now.nanos(), 500_000_000);
    let half = trace_hash(&keyboard);
    keyboard.type_command("bookmark half");
    keyboard.press("n End");
    keyboard.type_command("go half");
    assert_eq!(trace_hash(&keyboard), half);
    keyboard.type_command("go 1000");
    assert_eq!((trace_hash(&keyboard), keyboard.app.cluster().now), end);
    keyboard.type_command("go nowhere");
    assert!(keyboard.toast().contains("neither"), "{}", keyboard.toast());
}

#[test]
fn why_in_the_past_explains_the_current_line() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press(", ,");
    let line = current_line_index(&keyboard).unwrap();
    keyboard.press("Enter");
    assert!(
        matches!(keyboard.app.frame_input().view.overlay, Some(Overlay::Why(ref why)) if why.line == line)
    );
}

#[test]
fn going_back_pauses_time() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("Space").wait(200).press("↑");
    assert_eq!(keyboard.app.frame_input().view.pace, Pace::Paused);
}

#[test]
fn replaying_a_run_repeats_its_violation() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let rule = raft_consensus::Rule::OneVotePerTerm;
    keyboard.app.update(Action::Do(Command::Break(rule)));
    keyboard.press("c");
    keyboard.app.update(Action::Do(Command::TieTimers(Vec::new())));
    keyboard.type_command("speed 10");
    keyboard.press("Space").wait(4_000);
    assert!(
        keyboard.app.frame_input().view.violation.is_some(),
        "both that are left vote for each other"
    );
    let broken = trace_hash(&keyboard);
    let banner = keyboard.app.frame_input().view.violation.clone();
    keyboard.press("Home");
    assert_eq!(keyboard.app.frame_input().view.violation, None);
    keyboard.press("Space").wait(4_000);
    assert_eq!(trace_hash(&keyboard), broken);
    assert_eq!(keyboard.app.frame_input().view.violation, banner);
}

#[test]
fn the_screen_marks_the_past_and_a_new_branch() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    keyboard
        .press("Esc Esc n Space")
        .wait(2_000)
        .press("Space < < , Esc");
    insta::assert_snapshot!("the_past_80x24", render_screen(&mut keyboard, 80, 24));
    insta::assert_snapshot!("the_past_120x34", render_screen(&mut keyboard, 120, 34));
    keyboard.press("f");
    insta::assert_snapshot!("a_branch_begins_80x24", render_screen(&mut keyboard, 80, 24));
    keyboard.press("u :").type_text("branches").press("Enter");
    insta::assert_snapshot!("the_branches_80x24", render_screen(&mut keyboard, 80, 24));
}

fn shown_comparison(keyboard: &Keyboard) -> &crate::cluster::compare::Comparison {
    match &keyboard.app.frame_input().view.overlay {
        Some(Overlay::Compare(comparison)) => comparison,
        _ => panic!("two branches are compared: {}", keyboard.toast()),
    }
}

/// Compares two branches that differ in one crash. The session itself must not change.
#[test]
#[ignore = "slow; ./check runs it"]
fn two_branches_are_compared_side_by_side() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    keyboard.press("Esc Esc n Space").wait(6_000).press("Space");
    let end = keyboard.app.cluster().now;
    keyboard.press("< <");
    let parted = keyboard.app.cluster().now;
    keyboard.press("c");
    keyboard.type_command("speed 10");
    keyboard.press("Space").wait(3_000).press("Space u U");
    let before = (
        story_lines(&keyboard),
        trace_hash(&keyboard),
        current_line_index(&keyboard),
    );
    assert!(keyboard.app.cluster().now > end, "main is run on for as long");
    keyboard.type_command("compare main");
    insta::assert_snapshot!("compared_80x24", render_screen(&mut keyboard, 80, 24));
    insta::assert_snapshot!("compared_120x34", render_screen(&mut keyboard, 120, 34));
    let comparison = shown_comparison(&keyboard);
    let [branch, main] = &comparison.sides;
    assert_eq!(
        (branch.branch.to_string(), main.branch.to_string()),
        ("b1".to_owned(), "main".to_owned())
    );
    assert_eq!(branch.cluster.now, main.cluster.now);
    assert_eq!(branch.cluster.trace_hash, before.1);
    assert_eq!(
        comparison.parted_at(),
        Some(parted),
        "the crash is the first difference"
    );
    // Go back to the moment at which the crash is the only difference, then forward again.
    for _ in 0..200 {
        keyboard.press("↑");
    }
    let comparison = shown_comparison(&keyboard);
    assert!(comparison.at() < parted);
    let [left, right] = &comparison.sides;
    assert!((0..left.story.rows().all().len()).all(|row| left.is_row_shared_with(row, right)));
    assert_eq!(
        comparison.sides[0].cluster.trace_hash,
        comparison.sides[1].cluster.trace_hash
    );
    while shown_comparison(&keyboard).at() < parted {
        keyboard.press("↓");
    }
    assert_ne!(
        shown_comparison(&keyboard).sides[0].cluster.trace_hash,
        shown_comparison(&keyboard).sides[1].cluster.trace_hash
    );
    keyboard.press("Esc");
    assert_eq!(
        (
            story_lines(&keyboard),
            trace_hash(&keyboard),
            current_line_index(&keyboard)
        ),
        before
    );
    keyboard.type_command("compare main");
    keyboard.press("Enter");
    assert_eq!(
        keyboard.app.frame_input().history_position.branch.to_string(),
        "main"
    );
    keyboard.type_command("compare main");
    assert!(
        keyboard.toast().contains("is the current branch"),
        "{}",
        keyboard.toast()
    );
    keyboard.press("Esc");
    keyboard.type_command("compare b7");
    assert!(
        keyboard.toast().contains("no branch `b7`"),
        "{}",
        keyboard.toast()
    );
}

/// A click on the timeline goes to the time at that position. A click at its end goes to the end of
/// the run.
#[test]
fn a_click_on_the_timeline_jumps_to_that_time() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    render_screen(&mut keyboard, 120, 34);
    let end = keyboard.app.cluster().now;
    let click = |keyboard: &mut Keyboard, column| keyboard.click(Place { column, row: 32 });
    click(&mut keyboard, 1);
    assert_eq!(keyboard.app.cluster().now.nanos(), 0);
    click(&mut keyboard, 30);
    let between = keyboard.app.cluster().now;
    assert!(between.nanos() > 0 && between < end);
    for column in 3..200 {
        click(&mut keyboard, column);
    }
    assert_eq!(keyboard.app.cluster().now, end);
    click(&mut keyboard, 0);
    assert_eq!(keyboard.app.cluster().now, end);
}

/// The comparison is slow, because the shorter branch has to run for a long time first.
#[test]
fn stopping_a_comparison_leaves_the_session_unchanged() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("n");
    keyboard.wait(33);
    keyboard.press("u c");
    keyboard.type_command("branch main");
    keyboard.type_command("speed 100");
    keyboard.press("Space").wait(330).press("Space");
    let state = |keyboard: &Keyboard| {
        let input = keyboard.app.frame_input();
        (
            input.cluster.trace_hash,
            input.cluster.now,
            input.story.to_vec(),
            input.history_position.branch,
        )
    };
    let before = state(&keyboard);
    let asked = std::rc::Rc::new(std::cell::Cell::new(0));
    let counter = std::rc::Rc::clone(&asked);
    keyboard
        .app
        .watch(Watcher::new(crate::cluster::clock::Clock::STOPPED, move |_| {
            counter.set(counter.get() + 1);
            false
        }));
    keyboard.type_command("compare b1");
    assert!(
        keyboard.toast().contains("The comparison was stopped"),
        "{}",
        keyboard.toast()
    );
    assert_eq!(asked.get(), 1, "what is stopped does not ask again");
    assert_eq!(state(&keyboard), before);
    keyboard.app.watch(Watcher::default());
    keyboard.type_command("compare b1");
    assert_eq!(shown_comparison(&keyboard).at(), before.1);
}

/// With such short heartbeat intervals, a single virtual millisecond takes too long for one frame.
#[test]
#[ignore = "slow; ./check runs it"]
fn a_frame_does_not_wait_for_a_busy_cluster() {
    let save = raft_play_files::save::parse("(nodes: 5, settings: (heartbeat_ms: 0.001))", "busy").unwrap();
    let world = Simulation::restore(
        MachineVtable::key_value(),
        save.image,
        raft_simulator::playground::HostKind::Inline,
        None,
    );
    let world = crate::cluster::simulated::NarratedWorld::from_here(world.unwrap());
    let mut session = RewindableCluster::new(ClusterBackend::from(world));
    // This clock advances by a millisecond each time that it is read.
    let clock = crate::cluster::clock::Clock(|| {
        static READ_COUNT: std::sync::atomic::AtomicU64 = std::sync::atomic::AtomicU64::new(0);
        Duration::from_millis(READ_COUNT.fetch_add(1, std::sync::atomic::Ordering::Relaxed))
    });
    session.limit_work(Duration::from_millis(20), clock);
    for speed in [
        Speed::Max,
        Speed::Times {
            numerator: 100,
            denominator: 1,
        },
        Speed::Auto,
    ] {
        for _ in 0..5 {
            let before = session.world_mut().happened();
            session.runner().tick(Duration::from_millis(100), speed);
            let records = session.world_mut().happened() - before;
            // A virtual second has more than ten million records.
            assert!(records < 200_000, "{speed:?}: {records}");
        }
    }
}

#[test]
fn undo_says_that_it_takes_back_several_commands() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    keyboard.type_text(":crash 1,2,3").press("Enter u");
    let toast = keyboard.toast();
    assert!(toast.contains("before: you crash S1, and 2 more"), "{toast}");
}
