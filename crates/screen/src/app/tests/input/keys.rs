//! Input handling: pasted text, the key bar, two-digit servers and keyboard layouts.

use crate::app::tests::*;
use crate::state::action::Place;
use crate::state::overlay::HelpWindow;

#[test]
fn pasted_text_goes_into_prompts_and_never_triggers_keys() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.app.update(Action::Paste("q".to_owned()));
    assert!(recorded_commands(&keyboard).is_empty());
    keyboard.press("N");
    keyboard.app.update(Action::Paste("x=\u{1b}9\nq".to_owned()));
    assert!(keyboard.press("Enter").toast().contains("takes one line"));
    keyboard.app.update(Action::Paste("9".repeat(25_000)));
    assert!(keyboard.toast().starts_with("Nothing is pasted"));
    keyboard.press("Backspace Backspace Enter");
    assert!(
        matches!(&recorded_commands(&keyboard)[..], [Command::Propose { command, .. }] if command == "x=9")
    );
}

#[test]
fn a_click_on_the_key_bar_presses_the_key() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let click = |keyboard: &mut Keyboard, text: &str| {
        let screen = render_screen(keyboard, 80, 24);
        let bar = screen.lines().last().unwrap().trim_matches('"').to_owned();
        let place = bar.find(text).unwrap_or_else(|| panic!("no `{text}` in {bar}"));
        let column = u16::try_from(bar[..place].chars().count()).unwrap();
        keyboard.app.update(Action::Press(Place { column, row: 23 }));
    };
    let leads = leader_id(&keyboard);
    click(&mut keyboard, "crash");
    assert_eq!(recorded_commands(&keyboard), [Command::Crash(leads)]);
    click(&mut keyboard, "?");
    assert!(matches!(
        keyboard.app.workspace.view.overlay,
        Some(Overlay::Help(HelpWindow { page: 0, .. }))
    ));
    click(&mut keyboard, "Esc");
    assert!(keyboard.app.workspace.view.overlay.is_none());
}

#[test]
fn two_digits_name_a_server_if_it_exists() {
    let mut keyboard = Keyboard::with_leader(20, 1);
    let selected =
        |keyboard: &mut Keyboard| keyboard.app.workspace.command_scope().selected.unwrap().number();
    assert_eq!(selected(keyboard.press("1 2")), 12);
    assert_eq!(selected(keyboard.press("2 0")), 20);
    assert_eq!(selected(keyboard.press("2 1")), 1, "there is no S21");
    assert_eq!(selected(keyboard.wait(1_100).press("3")), 3, "too late for S13");
    keyboard.press("p 1 5 Enter");
    assert_eq!(
        keyboard.app.cluster().partition[0],
        crate::testing::fixture::ids([3, 15])
    );
}

#[test]
fn the_help_can_be_searched() {
    let mut keyboard = Keyboard::new(3, 1);
    let screen = render_screen(keyboard.press("? /").type_text("quix").press("Backspace"), 80, 24);
    assert!(
        screen.contains("quit (saved") && !screen.contains("run or pause"),
        "{screen}"
    );
    assert!(render_screen(keyboard.press("Esc"), 80, 24).contains("run or pause"));
    assert!(keyboard.press("Esc").app.frame_input().view.overlay.is_none());
}

#[test]
fn a_link_waits_for_the_second_digit_of_its_other_end() {
    let mut keyboard = Keyboard::with_leader(12, 1);
    let waiting = render_screen(keyboard.press("3 x 1"), 80, 24);
    assert!(waiting.contains("Enter for S1, or a second digit"), "{waiting}");
    assert!(recorded_commands(&keyboard).is_empty());
    // No server begins with 2, and a colon leaves the dialog.
    keyboard
        .press("2 x 1 Enter x 2 p :")
        .type_text("cut 4-5")
        .press("Enter");
    let cluster = keyboard.app.cluster();
    let cut = cluster.cut.iter().map(|(from, to)| (from.number(), to.number()));
    let cut: Vec<_> = cut.filter(|(from, to)| from < to).collect();
    assert_eq!(cut, [(1, 3), (2, 3), (3, 12), (4, 5)]);
    assert!(cluster.partition.len() < 2);
}

#[test]
fn the_letters_of_a_russian_layout_are_keys_but_stay_letters_in_a_text() {
    let mut russian = Keyboard::with_leader(5, 42);
    let mut latin = Keyboard::with_leader(5, 42);
    russian.type_text("т1с1к2СЖ").type_text("x=да").press("Enter");
    latin.type_text("n1c1r2C:").type_text("x=да").press("Enter");

    assert_eq!(recorded_commands(&russian), recorded_commands(&latin));
    assert!(
        matches!(&recorded_commands(&russian)[..], [_, _, _, _, Command::Propose { command, .. }] if command == "x=да")
    );
}
