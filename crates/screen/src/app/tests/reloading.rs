//! A loaded run continues as if it had never been saved.

use raft_simulator::fuzz::Random;

use crate::state::action::Action;
use crate::testing::Keyboard;

/// Presses each group of keys, and lets some time pass after it.
fn play(keyboard: &mut Keyboard, moves: &[(&str, u64)]) {
    for (keys, millis) in moves {
        keyboard.press(keys);
        keyboard.app.update(Action::Words(format!("wait {millis}ms")));
    }
}

fn story_of(keyboard: &Keyboard) -> Vec<String> {
    let rows = keyboard.app.scene().story.rows().all();
    rows.iter()
        .map(|row| format!("{} {}", row.head.at, row.text()))
        .collect()
}

#[track_caller]
fn assert_a_save_changes_nothing(seed: u64, before: &[(&str, u64)], after: &[(&str, u64)]) {
    let [unsaved, reloaded] = [false, true].map(|reloads| {
        let mut keyboard = Keyboard::new(5, seed);
        keyboard.app.update(Action::Words("wait 500ms".to_owned()));
        play(&mut keyboard, before);
        // The selection belongs to the screen, not to the run. Both continue with the marker on the leader.
        keyboard.press("Esc");
        if reloads {
            keyboard.type_in(":save middle").press("Enter");
            keyboard.type_in(":open middle").press("Enter");
            assert_eq!(keyboard.app.scene().view.title.as_deref(), Some("middle"));
        }
        play(&mut keyboard, after);
        story_of(&keyboard)
    });
    assert_eq!(unsaved, reloaded, "seed {seed}: {before:?}, then {after:?}");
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
    assert_a_save_changes_nothing(42, &tour, &[("n", 200)]);
}

#[test]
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
        assert_a_save_changes_nothing(seed, &moves[..6], &moves[6..]);
    }
}
