//! In each view and theme, an entry is filled exactly if its server knows that it is committed.
//!
//! Screenshots, animations and handouts are made from the same cells.

use std::collections::BTreeMap;

use raft_play_files::save::shipped_names;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::layout::Rect;

use crate::draw::layout::Layout;
use crate::draw::theme::Theme;
use crate::draw::{Hit, draw_frame, lay_out_log_table, logs};
use crate::state::action::Action;
use crate::state::frame::FrameInput;
use crate::state::view::{ThemeName, View};
use crate::testing::Keyboard;

/// The theme, the size, and whether the view is that of a presenter.
const VIEWS: [(ThemeName, (u16, u16), bool); 4] = [
    (ThemeName::Dark, (80, 24), false),
    (ThemeName::Light, (120, 36), false),
    (ThemeName::HighContrast, (200, 50), false),
    (ThemeName::Dark, (120, 36), true),
];

/// Asserts, in each of the `VIEWS`, that exactly the entries known to be committed are filled.
/// Returns the number of entries that were checked.
#[track_caller]
fn assert_only_committed_entries_are_filled(keyboard: &Keyboard, situation: &str) -> usize {
    let mut checked_count = 0;
    for (theme, (width, height), presents) in VIEWS {
        let app_frame = keyboard.app.frame_input();
        let view = View {
            theme,
            presents,
            toast: None,
            ..app_frame.view.clone()
        };
        let frame = FrameInput {
            view: &view,
            ..app_frame
        };

        let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
        terminal
            .draw(|canvas| draw_frame(&frame, &[], &[], canvas))
            .unwrap();
        let layout = Layout::from_frame(Rect::new(0, 0, width, height), &frame).unwrap();
        let Some(table) = lay_out_log_table(&frame, &layout) else {
            continue;
        };

        let colours = Theme::of(&view).with_distinct_term_colours(frame.cluster);
        // An entry has several cells. It is filled if any of them has the term's colour.
        let mut entries = BTreeMap::new();
        for position in layout.logs.unwrap().positions() {
            if let Hit::Entry { node, index } = logs::hit_test(&table, position) {
                let term = frame.cluster.node(node).unwrap().log.term_at(index).unwrap();
                let is_filled = Some(terminal.backend().buffer()[position].bg) == colours.term(term).fg;
                *entries.entry((node, index)).or_insert(false) |= is_filled;
            }
        }

        checked_count += entries.len();
        for ((id, index), is_filled) in entries {
            let node = frame.cluster.node(id).unwrap();
            let is_known_committed = frame.visible_commit_index(node).is_some() && index <= node.commit;
            assert_eq!(
                is_filled,
                is_known_committed,
                "{situation}: entry {index} of {id}\n{}",
                terminal.backend()
            );
        }
    }
    checked_count
}

#[test]
fn each_included_scene_fills_only_committed_entries() {
    let checked_count: usize = shipped_names()
        .map(|name| assert_only_committed_entries_are_filled(&Keyboard::open_by_name(name), name))
        .sum();
    assert!(checked_count > 500, "{checked_count}");
}

fn assert_explanation_fills_only_committed_entries(lines: &[&str]) {
    let mut keyboard = Keyboard::with_leader(5, 42);
    for line in lines {
        keyboard.app.update(Action::Words((*line).to_owned()));
    }
    for key in ["End", "Enter", "↑", "↑", "↑", "↑"] {
        assert!(assert_only_committed_entries_are_filled(keyboard.press(key), &lines.join(" / ")) > 0);
    }
}

#[test]
fn the_explanation_of_a_write_fills_only_committed_entries() {
    assert_explanation_fills_only_committed_entries(&["x=1", "wait 200ms"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_step_of_an_explanation_fills_only_committed_entries() {
    let runs: [&[&str]; 4] = [
        &["x=1", "wait 200ms"],
        &[
            "x=1",
            "wait 200ms",
            "isolate 5",
            "x=2",
            "wait 600ms",
            "heal",
            "wait 300ms",
        ],
        &["logs 7 7 c1 / 7 c1 / 7 c1"],
        &["logs 1 1 4 c2 / 1 1 2 2 c2 / 1 c1", "elect 1", "wait 200ms"],
    ];
    for lines in runs {
        assert_explanation_fills_only_committed_entries(lines);
    }
}
