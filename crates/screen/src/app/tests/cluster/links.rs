//! The table of links, and the tabs of the inspector.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, LinkSettings};

use crate::app::tests::render_screen;
use crate::state::action::{Action, Place};
use crate::state::servers::Servers;
use crate::state::view::{LinkChoice, Overlay, Pane, Tab};
use crate::testing::Keyboard;

/// Returns the sender and the receiver of the link that is selected in the table.
fn selected_link(keyboard: &Keyboard) -> (u64, u64) {
    match keyboard.app.frame_input().view.overlay {
        Some(Overlay::Links(LinkChoice { from, to })) => (from.number(), to.number()),
        _ => panic!("the table of links is open"),
    }
}

fn link_settings(keyboard: &Keyboard, from: u64, to: u64) -> LinkSettings {
    keyboard.app.cluster().link(NodeId::new(from), NodeId::new(to))
}

fn is_cut(keyboard: &Keyboard, from: u64, to: u64) -> bool {
    let ends = (NodeId::new(from), NodeId::new(to));
    keyboard.app.cluster().cut.contains(&ends)
}

#[test]
fn links_are_changed_by_keys() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    keyboard.press("2 l");
    assert_eq!(selected_link(&keyboard), (2, 1));
    keyboard.press("→ → →");
    assert_eq!(selected_link(&keyboard), (2, 4));
    let before = link_settings(&keyboard, 2, 4);
    keyboard.press("- ] ]");
    let after = link_settings(&keyboard, 2, 4);
    assert_eq!(after.latency.min(), before.latency.min() * 2);
    assert_eq!(after.loss_ppm, 200_000);
    assert_eq!(
        link_settings(&keyboard, 4, 2),
        before,
        "the way back is as it was"
    );
    keyboard.press("+ [ [ [");
    assert_eq!(link_settings(&keyboard, 2, 4), before);
    keyboard.press("x");
    assert!(is_cut(&keyboard, 2, 4) && !is_cut(&keyboard, 4, 2));
    keyboard.press("X");
    assert!(is_cut(&keyboard, 2, 4) && is_cut(&keyboard, 4, 2));
    insta::assert_snapshot!("links_80x24", render_screen(&mut keyboard, 80, 24));
    keyboard.press("h ← ← x");
    assert_eq!(keyboard.toast(), "S2 has no link to itself");
    keyboard.press("Esc");
    assert!(keyboard.app.frame_input().view.overlay.is_none());
    assert!(!is_cut(&keyboard, 2, 4));
}

/// A click selects the link that is displayed at that position.
#[test]
fn links_are_changed_by_mouse() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    render_screen(&mut keyboard, 80, 24);
    keyboard.press("3 l");
    let before = selected_link(&keyboard);
    keyboard.click(Place { column: 40, row: 20 });
    assert_eq!(
        selected_link(&keyboard),
        before,
        "below the table nothing is chosen"
    );
    let cell = Place {
        column: 2 + 5 + 20 + 1,
        row: 2,
    };
    keyboard.click(cell);
    assert_eq!(selected_link(&keyboard), (1, 2));
    assert!(!is_cut(&keyboard, 1, 2));
    keyboard.click(cell);
    assert!(is_cut(&keyboard, 1, 2));
}

#[test]
fn the_link_table_fits_twenty_five_nodes() {
    let mut keyboard = Keyboard::with_leader(25, 1);
    keyboard.app.update(Action::Do(Command::CutOnly(vec![
        (NodeId::new(3), NodeId::new(24)),
        (NodeId::new(24), NodeId::new(3)),
    ])));
    keyboard.press("l");
    for _ in 0..30 {
        keyboard.press("↓ →");
    }
    assert_eq!(selected_link(&keyboard), (25, 25));
    keyboard.press("←");
    insta::assert_snapshot!("links_of_25_80x24", render_screen(&mut keyboard, 80, 24));
}

#[test]
fn the_inspector_cycles_through_its_tabs_and_fills_a_small_screen() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    render_screen(&mut keyboard, 120, 34);
    assert!(!keyboard.app.is_inspector_visible() && keyboard.press("Tab").app.is_inspector_visible());
    keyboard.press("Tab");
    assert_eq!(
        (
            keyboard.app.frame_input().view.tab,
            keyboard.app.frame_input().view.zoom
        ),
        (Tab::Branches, None)
    );
    keyboard.press("n < < f < < c");
    insta::assert_snapshot!("branches_120x34", render_screen(&mut keyboard, 120, 34));
    render_screen(&mut keyboard, 80, 24);
    keyboard.press("Tab");
    let view = keyboard.app.frame_input().view;
    assert_eq!((view.tab, view.zoom), (Tab::Branches, Some(Pane::Inspector)));
    insta::assert_snapshot!("branches_80x24", render_screen(&mut keyboard, 80, 24));
    keyboard.press("Esc");
    assert_eq!(keyboard.app.frame_input().view.zoom, None);
    keyboard.press("Tab");
    assert_eq!(
        keyboard.app.frame_input().view.tab,
        Tab::Branches,
        "where one was"
    );
    keyboard.press("Tab");
    assert_eq!(
        keyboard.app.frame_input().view.tab,
        Tab::Branches.next(Servers::Simulated)
    );
}

/// On a small screen the inspector is zoomed. Answers then get as many rows as they need.
#[test]
fn the_node_tab_truncates_no_answer_on_a_small_screen() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    render_screen(&mut keyboard, 80, 24);
    keyboard.press("n Tab");
    assert_eq!(keyboard.app.frame_input().view.tab, Tab::Node);
    let screen = render_screen(&mut keyboard, 80, 24);
    let inside: Vec<&str> = screen.lines().filter(|line| line.contains("│ ")).collect();
    assert!(inside.iter().all(|line| !line.contains('…')), "{screen}");
    let questions = inside.iter().filter(|line| line.contains("? "));
    assert!(questions.count() >= 5, "{screen}");
    insta::assert_snapshot!("node_80x24", screen);
}

#[test]
fn the_palette_and_the_help_open_from_other_overlays() {
    for over in ["m", "l", "e", "Enter"] {
        for (key, name) in [(":", "Palette"), ("?", "Help")] {
            let mut keyboard = Keyboard::with_leader(5, 42);
            render_screen(&mut keyboard, 80, 24);
            keyboard.press(over).press(key);
            let overlay = format!("{:?}", keyboard.app.frame_input().view.overlay);
            assert!(overlay.contains(name), "{over} {key}: {overlay}");
        }
    }
}

#[test]
fn if_half_of_the_links_are_cut_only_the_others_are_drawn() {
    let mut keyboard = Keyboard::new(5, 1);
    let mut cut = |link: &str| {
        keyboard.run_command(&format!("cut {link}"));
        let screen = render_screen(&mut keyboard, 120, 36);
        let cluster = screen.lines().filter_map(|line| line.split_once("││"));
        let signs: usize = cluster.map(|(cluster, _)| cluster.matches('✗').count()).sum();
        (signs, screen.contains("only these links work"))
    };
    let results = ["1-2", "1-4", "1-5", "2-4", "2-5", "4-5"].map(&mut cut);
    assert_eq!(results[3..], [(4, false), (0, true), (0, true)]);
}
