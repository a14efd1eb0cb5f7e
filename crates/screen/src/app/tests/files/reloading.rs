//! A loaded run continues as if it had never been saved.

use std::sync::atomic::{AtomicU32, Ordering};

use raft_simulator::fuzz::Random;

use crate::app::activity_handlers::recovery;
use crate::cluster::clock::Clock;
use crate::cluster::progress::{WORK_TIMEOUT, Watcher};
use crate::testing::Keyboard;

/// Plays moves. Each move has the keys to press, and the milliseconds to wait afterwards.
fn play_moves(keyboard: &mut Keyboard, moves: &[(&str, u64)]) {
    for (keys, millis) in moves {
        keyboard.press(keys);
        keyboard.run_command(&format!("wait {millis}ms"));
    }
}

fn timed_story_rows(keyboard: &Keyboard) -> Vec<String> {
    let rows = keyboard.app.frame_input().story.rows().all();
    rows.iter()
        .map(|row| format!("{} {}", row.head_line.at, row.describe_final_state()))
        .collect()
}

/// Plays the moves twice, once with a save and a reload between `before` and `after`, and asserts
/// that both runs have the same Story.
#[track_caller]
fn assert_reload_keeps_story(seed: u64, before: &[(&str, u64)], after: &[(&str, u64)]) {
    let [unsaved, reloaded] = [false, true].map(|reloads| {
        let mut keyboard = Keyboard::new(5, seed);
        keyboard.run_command("wait 500ms");
        play_moves(&mut keyboard, before);
        // The selection isn't saved, so reset it to the leader in both runs.
        keyboard.press("Esc");
        if reloads {
            keyboard.type_text(":save middle").press("Enter");
            keyboard.type_text(":open middle").press("Enter");
            assert_eq!(keyboard.app.frame_input().view.title.as_deref(), Some("middle"));
        }
        play_moves(&mut keyboard, after);
        timed_story_rows(&keyboard)
    });
    assert_eq!(unsaved, reloaded, "seed {seed}: {before:?}, then {after:?}");
}

#[test]
fn a_recovery_that_runs_out_of_time_names_the_limit() {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.run_commands(&["wait 500ms", "crash 1", "save middle"]);

    // Each reading of this clock is a whole limit later, so no frame has time for the past.
    let hasty_clock = Clock(|| {
        static READ_COUNT: AtomicU32 = AtomicU32::new(0);
        WORK_TIMEOUT * READ_COUNT.fetch_add(1, Ordering::Relaxed)
    });
    keyboard.app.limit_work(WORK_TIMEOUT, hasty_clock);
    keyboard.run_command("open middle");

    let watcher = Watcher::new(hasty_clock, |progress| progress.elapsed < WORK_TIMEOUT);
    keyboard.app.watch(watcher);
    recovery::block_until_past_recovered(&mut keyboard.app.workspace, &mut keyboard.app.navigator.activity);

    let toast = keyboard.toast();
    assert!(toast.contains("longer than the limit of 60 s"), "{toast}");
}

#[test]
fn the_next_value_after_the_tour_is_a_new_one() {
    let tour = [
        ("n", 200),
        ("c", 1000),
        ("r", 500),
        ("p Enter n", 1000),
        ("h", 1000),
    ];
    assert_reload_keeps_story(42, &tour, &[("n", 200)]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_same_keys_give_the_same_story_with_a_save_in_the_middle() {
    let keys = [
        "n",
        "n",
        "c",
        "r",
        "r",
        "p Enter",
        "p Enter n",
        "h",
        "g",
        "t",
        "2",
        "4 c",
        "0 n",
    ];
    for seed in 0..24 {
        let mut random = Random::new(seed, 7);
        let mut next_move = |_| (random.one_of(&keys), random.one_of(&[5, 60, 500]));
        let moves: Vec<(&str, u64)> = (0..12).map(&mut next_move).collect();
        assert_reload_keeps_story(seed, &moves[..6], &moves[6..]);
    }
}
