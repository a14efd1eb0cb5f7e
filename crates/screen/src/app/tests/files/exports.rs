//! An exported picture and a recording show what the screen shows.

use crate::app::tests::*;
use crate::export::screenshot;
use crate::state::action::Size;

const SIZE: Size = Size {
    width: 120,
    height: 36,
};

fn resize_and_run_script(keyboard: &mut Keyboard, script: &str) {
    keyboard.resize(SIZE.width, SIZE.height);
    run_script(keyboard, script);
}

/// Exports the screen, asserts that the file matches what the terminal shows, and returns the SVG.
fn export_svg(keyboard: &mut Keyboard) -> String {
    keyboard.type_text(":export picture.svg").press("Enter");
    keyboard.app.workspace.view.toast = None;

    let app = &keyboard.app;
    let svg = screenshot::render_to_svg(SIZE, app.workspace.view.theme, |canvas| {
        app.draw(&app.keys(), canvas);
    });
    assert_eq!(keyboard.store.read_file("picture.svg").as_ref(), Some(&svg));
    svg
}

/// Records the run, plays the recording in a terminal emulator, and returns the last frame.
fn record_last_frame(keyboard: &mut Keyboard) -> String {
    let now = keyboard.app.cluster().now;
    resize_and_run_script(keyboard, &format!("record film.cast 0..{now} steps"));

    let mut player = vt100::Parser::new(SIZE.height.try_into().unwrap(), SIZE.width.try_into().unwrap(), 0);
    for line in keyboard.store.read_file("film.cast").unwrap().lines().skip(1) {
        let event: serde_json::Value = serde_json::from_str(line).unwrap();
        player.process(event[2].as_str().unwrap().as_bytes());
    }
    player.screen().contents()
}

#[test]
fn pictures_show_the_fault_of_one_disk() {
    let mut keyboard = Keyboard::new(3, 1);
    resize_and_run_script(&mut keyboard, "disk 2 50..80; elect 1; wait 100ms");

    assert!(export_svg(&mut keyboard).contains("S2 disk 80 ms"));
    assert!(record_last_frame(&mut keyboard).contains("S2 disk 80 ms"));
}

#[test]
fn pictures_show_the_heading_of_a_lecture() {
    let mut keyboard = Keyboard::new(3, 1);
    let lecture = "# Raft\n\n## Quorums\n\n```raft\nnodes 3\nelect 1\nwait 50ms\n```\n\nLook.\n";
    keyboard.store.write_file("talk.md", lecture);
    resize_and_run_script(&mut keyboard, "open talk.md");
    keyboard.press("PgDn").wait(5_000);

    assert!(export_svg(&mut keyboard).contains("Quorums"));
    assert!(record_last_frame(&mut keyboard).contains("Quorums"));
}

#[test]
fn a_picture_of_a_comparison_shows_the_requests_of_both_branches() {
    let mut keyboard = Keyboard::new(3, 1);
    resize_and_run_script(
        &mut keyboard,
        "elect 1; wait 100ms; write first=1; wait 100ms; undo; write second=2; wait 100ms",
    );
    resize_and_run_script(&mut keyboard, "compare main");

    let picture = export_svg(&mut keyboard);
    assert!(picture.contains("Comparison") && picture.contains("first=1") && picture.contains("second=2"));
}
