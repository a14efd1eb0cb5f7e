//! The help, its search, and the initial lists that `:` and `b` show.

use raft_consensus::Rule;

use crate::app::tests::render_screen;
use crate::input::palette;
use crate::state::view::Overlay;
use crate::testing::Keyboard;

fn render_help_for(subject: &str) -> String {
    let mut keyboard = Keyboard::new(5, 1);
    keyboard.type_text(&format!(":help {subject}")).press("Enter");
    render_screen(&mut keyboard, 80, 24)
}

fn palette_candidates(keyboard: &Keyboard) -> Vec<String> {
    let Some(Overlay::Palette(palette)) = &keyboard.app.workspace.view.overlay else {
        panic!("the palette is not open");
    };
    palette.candidates.iter().map(|row| row.words.clone()).collect()
}

fn assert_help_answers(subject: &str, answer: &str) {
    let screen = render_help_for(subject);
    assert!(screen.contains(answer), "{subject}\n{screen}");
}

#[test]
fn help_for_a_synonym_shows_its_command() {
    assert_help_answers("revive", ":restart SERVERS");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn help_answers_for_a_command_a_synonym_a_key_and_a_topic() {
    for (subject, answer) in [
        ("partition", "example: partition 1,2|3,4,5"),
        ("revive", ":restart SERVERS"),
        ("put", ":propose [N] TEXT"),
        ("member add", ":join"),
        ("C", "cut its power"),
        ("space", "run or pause"),
        ("add a member", ":join [via N]"),
        ("snapshots", ":snapshot SERVERS"),
        ("how do I crash a server?", ":crash SERVERS"),
        ("one-vote", "one-vote-per-term"),
        ("parittion", ":partition GROUPS"),
        ("▣", "▣ snapshot"),
        ("commands", ":previous-mark"),
        ("zzz", "Nothing mentions “zzz”"),
    ] {
        assert_help_answers(subject, answer);
    }
}

fn assert_command_is_first_result(keyboard: &Keyboard, name: &str) {
    let results = palette::search_help(name, &[], &keyboard.app.workspace.command_scope());
    let [syntax, _] = palette::find_syntax_and_example(name).unwrap();
    assert_eq!(results[0].title, format!(":{syntax}"));
}

#[test]
fn the_search_finds_crash_first_by_its_name() {
    assert_command_is_first_result(&Keyboard::new(5, 1), "crash");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_search_finds_each_command_first_by_its_name() {
    let keyboard = Keyboard::new(5, 1);
    for [usage, ..] in palette::reference().flat_map(|(_, rows)| rows) {
        assert_command_is_first_result(&keyboard, usage.split(' ').next().unwrap());
    }
}

#[test]
fn esc_returns_to_where_the_search_began() {
    let mut keyboard = Keyboard::new(5, 1);
    keyboard.type_text("?/snapshot");
    assert!(render_screen(&mut keyboard, 80, 24).contains(":snapshot SERVERS"));
    assert!(keyboard.press("Esc").app.workspace.view.overlay.is_some());

    keyboard.press("Esc").type_text(":help commands").press("Enter");
    keyboard.press("↓ ↓ ↓ ↓ ↓ ↓ ↓ ↓ ↓ ↓ ↓ ↓");
    assert!(render_screen(&mut keyboard, 80, 24).contains(":quit"));
    assert!(keyboard.press("Esc").app.workspace.view.overlay.is_none());
}

#[test]
fn the_initial_palette_leads_to_the_list_of_all_commands() {
    let mut keyboard = Keyboard::new(5, 1);
    let rows = palette_candidates(keyboard.press(":"));
    assert!(rows.len() <= 10, "{rows:?}");

    for _ in &rows {
        keyboard.press("↓");
    }
    assert!(render_screen(keyboard.press("Enter"), 80, 24).contains(":previous-mark"));
}

#[test]
fn b_lists_each_rule_once_and_opens_its_counterexample() {
    let mut keyboard = Keyboard::new(5, 1);
    keyboard.type_text(":break one-vote-per-term").press("Enter");
    let rows = palette_candidates(keyboard.press("b"));
    assert_eq!(rows.len(), Rule::ALL.len());
    for &rule in Rule::ALL {
        let is_its_row = |row: &&String| row.split(' ').nth(1) == Some(rule.word());
        assert_eq!(rows.iter().filter(is_its_row).count(), 1, "{rule}");
    }

    let mut typed = Keyboard::new(5, 1);
    typed.type_text(":without commit-own-term-only").press("Enter");
    keyboard.press("↓ ?");
    assert!(keyboard.app.workspace.view.course.is_some());
    assert_eq!(keyboard.app.workspace.view.title, typed.app.workspace.view.title);
}
