//! The layout gives the most room to the pane that matters, and panes and cells don't move.

use raft_consensus::Rule;
use ratatui::layout::Rect;

use crate::app::tests::*;
use crate::draw::layout::Layout;
use crate::state::action::Place;

const SIZES: [(u16, u16); 4] = [(80, 24), (100, 30), (120, 36), (200, 50)];

fn resize_and_lay_out(keyboard: &mut Keyboard, (width, height): (u16, u16)) -> Layout {
    keyboard.resize(width, height);
    Layout::from_frame(Rect::new(0, 0, width, height), &keyboard.app.frame_input()).unwrap()
}

fn run_and_clear_toast(keyboard: &mut Keyboard, lines: &[&str]) {
    keyboard.run_commands(lines);
    keyboard.app.workspace.view.toast = None;
}

/// Returns the column titles of the logs: indices, and `…` for folded entries.
fn log_column_titles(screen: &str) -> Vec<&str> {
    let titles = screen.lines().find_map(|line| line.split_once(" term commit "));
    let words = titles.unwrap().1.split_whitespace();
    words
        .filter(|word| word.contains(|character: char| character.is_ascii_digit() || character == '…'))
        .collect()
}

#[test]
fn typed_logs_are_the_largest_pane_and_an_empty_story_has_none() {
    for size in SIZES {
        let mut figure = Keyboard::open_by_name("figure-7");
        let mut typed = Keyboard::open_by_name("five-nodes");
        run_and_clear_toast(&mut typed, &["logs 1 1 2 / 1 / 1 3"]);
        for keyboard in [&mut figure, &mut typed] {
            let layout = resize_and_lay_out(keyboard, size);
            assert_eq!(layout.story, None, "{size:?}");
            assert!(
                layout.logs.unwrap().area() > layout.cluster.unwrap().area(),
                "{layout:?}"
            );
        }
    }
}

fn assert_panes_stay_in_place(size: (u16, u16)) {
    let mut keyboard = Keyboard::open_by_name("figure-7");
    let logs = resize_and_lay_out(&mut keyboard, size).logs;
    let panes = |layout: Layout| {
        // On a low screen, the headline of a step takes a row.
        let place = |pane: Rect| {
            if size.1 < 30 {
                Rect::new(pane.x, 0, pane.width, 0)
            } else {
                pane
            }
        };
        (layout.cluster.map(place), layout.story.map(place), layout.logs)
    };

    let begun = panes(resize_and_lay_out(keyboard.press("Space").wait(100), size));
    assert!(begun.1.is_some() && begun.2 == logs, "{begun:?}");
    for key in ["Space"; 6].into_iter().chain(["↓"; 12]).chain(["↑"; 60]) {
        keyboard.press(key).wait(700);
        assert_eq!(
            panes(resize_and_lay_out(&mut keyboard, size)),
            begun,
            "{size:?}, {key}"
        );
    }
}

#[test]
fn the_panes_of_a_small_window_stay_in_place() {
    assert_panes_stay_in_place((80, 24));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_logs_never_move_and_the_other_panes_only_when_the_user_begins() {
    for size in SIZES {
        assert_panes_stay_in_place(size);
    }
}

fn assert_cells_of_figure_7_stay_in_place(width: u16, height: u16) {
    let mut keyboard = Keyboard::open_by_name("figure-7");
    let mut place_of_tenth = |line| {
        run_and_clear_toast(&mut keyboard, &[line]);
        let screen = render_screen(&mut keyboard, width, height);
        let titles = screen.lines().find(|line| line.contains(" term commit "));
        titles.unwrap().find(" 10 ").expect(&screen)
    };

    let first = place_of_tenth("pause");
    assert!((0..20).all(|_| place_of_tenth("wait 20ms") == first), "{width}");
}

#[test]
fn the_cells_of_a_small_window_stay_in_place() {
    assert_cells_of_figure_7_stay_in_place(80, 24);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_cell_moves_while_figure_7_is_repaired() {
    for (width, height) in SIZES {
        assert_cells_of_figure_7_stay_in_place(width, height);
    }
}

#[test]
fn typed_entries_are_not_folded_while_they_fit() {
    let mut keyboard = Keyboard::open_by_name("figure-7");
    run_and_clear_toast(&mut keyboard, &["wait 1s"]);
    for value in 0..20 {
        run_and_clear_toast(&mut keyboard, &[&format!("x={value}"), "wait 200ms"]);
        let screen = render_screen(&mut keyboard, 100, 30);
        let typed: Vec<String> = (1..=12).map(|index| index.to_string()).collect();
        assert_eq!(log_column_titles(&screen)[..12], typed, "{screen}");
    }

    // The role names are dropped, too, to make room for entries.
    run_and_clear_toast(&mut keyboard, &[&format!("logs {} / 1 / 1", "1 ".repeat(25))]);
    let screen = render_screen(&mut keyboard, 100, 30);
    assert_eq!(log_column_titles(&screen).len(), 25, "{screen}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_large_window_has_larger_cards_and_cells() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    run_and_clear_toast(&mut keyboard, &["x=1", "wait 1s"]);
    let mut cells_of = |size: (u16, u16)| {
        let layout = resize_and_lay_out(&mut keyboard, size);
        let hits = |pane: Rect| {
            let hit = |place| {
                crate::draw::hit_test_screen(
                    &keyboard.app.frame_input(),
                    Rect::new(0, 0, size.0, size.1),
                    place,
                )
            };
            let is_hit = |place: &_| !matches!(hit(*place), crate::draw::Hit::Pane(_));
            pane.positions().filter(is_hit).count()
        };
        [layout.cluster, layout.logs].map(|pane| hits(pane.unwrap()))
    };

    let usual = cells_of((120, 36));
    let large = cells_of((200, 50));
    assert!(
        large[0] >= 2 * usual[0] && large[1] >= 2 * usual[1],
        "{usual:?} {large:?}"
    );
}

#[test]
fn a_cell_separates_its_term_command_and_symbol() {
    let mut keyboard = Keyboard::open_by_name("figure-8");
    keyboard.app.workspace.view.notes.is_answered = true;
    for (width, height) in SIZES {
        let screen = render_screen(&mut keyboard, width, height);
        assert!(screen.contains(" 3│x=3 ≠"), "{screen}");
    }

    keyboard.app.workspace.view.ascii = true;
    let screen = render_screen(&mut keyboard, 80, 24);
    assert!(screen.contains(" 3:x=3 !"), "{screen}");
}

#[test]
fn a_click_that_opens_the_pane_of_a_server_cuts_no_link() {
    for (column, row) in (0..120)
        .step_by(4)
        .flat_map(|column| [(column, 8), (column, 12), (column, 18)])
    {
        let mut keyboard = Keyboard::open_by_name("five-nodes");
        resize_and_lay_out(&mut keyboard, (120, 36));
        keyboard.click(Place { column, row });
        assert_eq!(recorded_commands(&keyboard), [], "{column}, {row}");
    }
}

#[test]
fn an_open_window_hides_the_panes_beside_it() {
    for key in ["?", "o", ":", "b"] {
        let mut keyboard = Keyboard::open_by_name("figure-7");
        keyboard.press(key);
        for (width, height) in SIZES {
            let screen = render_screen(&mut keyboard, width, height);
            let rows: Vec<&str> = screen.lines().map(|row| row.trim_matches(['"', ' '])).collect();
            let top = rows.iter().position(|row| {
                ["╭ Keys", "╭ Open", "╭ Commands", "╭ Rules"]
                    .iter()
                    .any(|name| row.starts_with(name))
            });
            let inside = rows[top.expect(&screen) + 1..]
                .iter()
                .take_while(|row| !row.starts_with('╰'));
            for row in inside {
                assert!(
                    row.starts_with('│') && row.ends_with('│') && row.matches('│').count() == 2,
                    "{screen}"
                );
            }
        }
    }
}

fn assert_rules_show_their_full_texts(width: u16, height: u16) {
    let mut keyboard = Keyboard::open_by_name("five-nodes");
    keyboard.press("b");
    for place in 0..Rule::whole_rules().count() {
        let screen = render_screen(keyboard.press("↓"), width, height).replace(['"', '│'], " ");
        let Some(Overlay::Palette(palette)) = &keyboard.app.workspace.view.overlay else {
            panic!("{screen}");
        };
        let rule = &palette.candidates[place];
        let words = screen.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(
            words.contains(&format!("{} {}", rule.words, rule.explanation)),
            "{screen}"
        );
    }
}

#[test]
fn a_small_window_shows_the_full_text_of_each_rule() {
    assert_rules_show_their_full_texts(60, 20);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_list_of_rules_shows_their_full_texts() {
    for (width, height) in [(60, 20), (80, 24), (200, 50)] {
        assert_rules_show_their_full_texts(width, height);
    }
}

#[test]
fn the_list_of_messages_has_the_names_of_the_paper() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    run_and_clear_toast(&mut keyboard, &["pause", "x=1", "wait 18ms"]);
    let screen = render_screen(keyboard.press("m"), 80, 24);
    assert!(screen.contains("AppendEntries accepted (message "), "{screen}");
}

#[test]
fn figure_8_begins_with_cards_on_the_usual_screen() {
    let screen = render_screen(&mut Keyboard::open_by_name("figure-8"), 80, 24);
    for card in ["S1 ━ t4", "S2 ─ t4", "S3 ─ t4", "S4 ─ t4", "S5 ─ t4"] {
        assert!(screen.contains(card), "{screen}");
    }
}

#[test]
fn the_fields_of_a_leader_fit_on_the_usual_screen() {
    let clusters = [1, 3, 5].map(|nodes| Keyboard::with_leader(nodes, 7));
    for mut keyboard in clusters.into_iter().chain([Keyboard::open_by_name("figure-8")]) {
        let screen = render_screen(keyboard.press("i"), 80, 24);
        assert!(screen.contains("matchIndex[]"), "{screen}");
    }
}
