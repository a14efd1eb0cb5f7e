//! Filled means committed: in each view and theme, the fill of an entry follows its server's commit index.
//!
//! Screenshots, animations and handouts are made from the same cells.

use std::collections::BTreeMap;

use raft_play_files::save::shipped_names;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::layout::Rect;

use crate::draw::layout::Layout;
use crate::draw::theme::Theme;
use crate::draw::{Hit, draw_frame, logs, table};
use crate::state::action::Action;
use crate::state::frame::FrameInput;
use crate::state::view::{PaneInput, ThemeName, View};
use crate::testing::Keyboard;

/// The theme, the size, and whether the view is that of a presenter.
const VIEWS: [(ThemeName, (u16, u16), bool); 4] = [
    (ThemeName::Dark, (80, 24), false),
    (ThemeName::Light, (120, 36), false),
    (ThemeName::HighContrast, (200, 50), false),
    (ThemeName::Dark, (120, 36), true),
];

/// Returns the number of entries that were compared.
#[track_caller]
fn assert_fill_is_true(keyboard: &Keyboard, situation: &str) -> usize {
    let mut compared = 0;
    for (theme, (width, height), presents) in VIEWS {
        let shown = keyboard.app.frame();
        let view = View {
            theme,
            presents,
            toast: None,
            ..shown.pane_input.view.clone()
        };
        let input = PaneInput {
            view: &view,
            ..shown.pane_input
        };
        let frame = FrameInput {
            pane_input: input,
            ..shown
        };

        let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
        terminal
            .draw(|canvas| draw_frame(&frame, &[], &[], canvas))
            .unwrap();
        let layout = Layout::of_frame(Rect::new(0, 0, width, height), &frame).unwrap();
        let Some(table) = table(&input, &layout) else {
            continue;
        };

        let colours = Theme::of(&view).for_terms_of(input.snapshot);
        let mut entries = BTreeMap::new();
        for position in layout.logs.unwrap().positions() {
            if let Hit::Entry { node, index } = logs::hit(&table, position) {
                let term = input.snapshot.node(node).unwrap().log.term_at(index).unwrap();
                let is_filled = Some(terminal.backend().buffer()[position].bg) == colours.term(term).fg;
                *entries.entry((node, index)).or_insert(false) |= is_filled;
            }
        }

        compared += entries.len();
        for ((id, index), is_filled) in entries {
            let node = input.snapshot.node(id).unwrap();
            let is_known = input.commit(node).is_some() && index <= node.commit;
            assert_eq!(
                is_filled,
                is_known,
                "{situation}: entry {index} of {id}\n{}",
                terminal.backend()
            );
        }
    }
    compared
}

#[test]
fn each_included_scene_fills_only_committed_entries() {
    let compared: usize = shipped_names()
        .map(|name| assert_fill_is_true(&Keyboard::opens(name), name))
        .sum();
    assert!(compared > 500, "{compared}");
}

#[test]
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
        let mut keyboard = Keyboard::with_leader(5, 42);
        for line in lines {
            keyboard.app.update(Action::Words((*line).to_owned()));
        }
        for key in ["End", "Enter", "↑", "↑", "↑", "↑"] {
            assert!(assert_fill_is_true(keyboard.press(key), &lines.join(" / ")) > 0);
        }
    }
}
