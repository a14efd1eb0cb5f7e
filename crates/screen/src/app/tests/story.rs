//! The rows of the Story.

use super::screen;
use crate::testing::Keyboard;

/// Returns the rows of the zoomed Story from the user's proposal on.
fn rows(keyboard: &mut Keyboard) -> Vec<String> {
    let screen = screen(keyboard, 120, 36);
    let rows = screen.lines().skip_while(|row| !row.contains("You propose"));
    let texts =
        rows.filter_map(|row| Some(row.split('│').nth(1)?.trim().split_once(' ')?.1.trim().to_owned()));
    texts.collect()
}

fn after_a_write() -> Keyboard {
    let mut keyboard = Keyboard::with_leader(5, 42);
    keyboard
        .type_in(":speed 1")
        .press("Enter z z n Space")
        .wait(200)
        .press("Space");
    keyboard
}

#[test]
fn a_write_fills_four_rows() {
    assert_eq!(
        rows(&mut after_a_write()),
        [
            "You propose x=1 at S5",
            "S1 S2 S3 S4 have entry 2 (x=1) on disk",
            "✓ S5 commits entry 2: 3 of 5 voters acknowledged it (§5.4.2)",
            "▸ S1 S2 S3 S4 learn from S5 that entry 2 (x=1) is committed",
        ]
    );
}

#[test]
fn the_arrows_reach_each_event_of_a_row() {
    let mut keyboard = after_a_write();
    for _ in 0..12 {
        let scene = keyboard.press("↑").app.scene();
        let line = scene.story[scene.journey.here(scene.story.len()).unwrap()].clone();
        let rows = rows(&mut keyboard);
        let here = rows.iter().find(|row| row.starts_with('▸')).unwrap();
        let end = line.long.rsplit(' ').next().unwrap();
        assert!(
            here.contains(&line.node.unwrap().to_string()) && here.ends_with(end),
            "{here}: {}",
            line.long
        );
    }
}
