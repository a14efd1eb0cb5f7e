//! A user who presses random keys and uses the mouse at random. Nothing may panic.

use raft_play_files::teaching::slides::INCLUDED_MARKDOWN_LECTURES;
use raft_play_files::teaching::{homework, lecture};
use raft_simulator::fuzz::Random;

use crate::app::tests::*;
use crate::state::opening::Opening;

/// A key that is listed twice is pressed twice as often.
const KEYS: &str = "Space Enter Enter Esc Esc Tab Backspace ↑ ↓ ← → PgUp PgDn 0 1 2 3 4 5 6 9 n N c C f r r g t \
                    T p | x X h h s o b z [ ] a - + . j : ? e ü m M l w d u u U < > Home End F5 y /";

/// Returns a cell of the screen. Some are on its edges, or outside, as during a drag.
fn choose_place(random: &mut Random, width: u16, height: u16) -> Place {
    let mut choose_coordinate = |limit: u16| match random.below(12) {
        0 => 0,
        1 => limit - 1,
        2 => limit,
        3 => u16::MAX,
        _ => u16::try_from(random.below(limit.into())).unwrap(),
    };
    Place {
        column: choose_coordinate(width),
        row: choose_coordinate(height),
    }
}

fn use_mouse(keyboard: &mut Keyboard, random: &mut Random, width: u16, height: u16) {
    let place = choose_place(random, width, height);
    match random.below(6) {
        0 => keyboard.app.update(Action::Wheel(place, TimeDirection::Back)),
        1 => keyboard.app.update(Action::Wheel(place, TimeDirection::Forward)),
        2 => {
            let end = choose_place(random, width, height);
            for action in [Action::Press(place), Action::Drag(end), Action::Release(end)] {
                keyboard.app.update(action);
            }
        }
        // The release can be lost, for example if the window loses the focus.
        3 => keyboard.app.update(Action::Press(place)),
        _ => keyboard.click(place),
    }
}

/// Gives random inputs, and lets time pass between them. Returns the greatest length of the Story.
fn play_at_random(keyboard: &mut Keyboard, seed: u64, input_count: usize) -> usize {
    let keys: Vec<&str> = KEYS.split(' ').collect();
    let mut random = Random::new(seed, 0);
    let (mut width, mut height) = (80, 24);
    keyboard.resize(width, height);

    let mut longest_story = 0;
    for _ in 0..input_count {
        if random.below(4) == 0 {
            use_mouse(keyboard, &mut random, width, height);
        } else {
            let key_index = usize::try_from(random.below(keys.len() as u64)).unwrap();
            keyboard.press(keys[key_index]);
        }
        if random.below(7) == 0 {
            keyboard.app.tick(Duration::from_millis(33));
        }

        let input = keyboard.app.frame_input();
        longest_story = longest_story.max(input.story.len());
        assert!(input.view.selected(input.cluster).is_some());
        let _ = keymap::bar(&input, 80);
        let _ = keyboard.app.rests_for();

        if random.below(50) == 0 {
            // Try all sizes, including the smallest.
            width = u16::try_from(1 + random.below(211)).unwrap();
            height = u16::try_from(1 + random.below(61)).unwrap();
            keyboard.resize(width, height);
            render_screen(keyboard, width, height);
        }
    }
    longest_story
}

#[test]
#[ignore = "slow; ./check runs it"]
fn random_inputs_do_no_harm_in_the_playground() {
    let longest_story = play_at_random(&mut Keyboard::new(5, 7), 1, 12_000);
    assert!(longest_story > 20, "{longest_story} lines");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn random_inputs_do_no_harm_in_lectures() {
    let markdown_lectures = INCLUDED_MARKDOWN_LECTURES.map(|(name, _)| name);
    for (seed, name) in (1..).zip(lecture::shipped_names().chain(markdown_lectures)) {
        println!("{name}");
        let mut keyboard = Keyboard::from_opening(Opening::Lecture(name.to_owned(), (1, 1)));
        play_at_random(&mut keyboard, seed, 600);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn random_inputs_do_no_harm_in_tasks() {
    for (seed, name) in (1..).zip(homework::shipped_names()) {
        println!("{name}");
        play_at_random(&mut Keyboard::open_by_name(&format!("task {name}")), seed, 600);
    }
}
