//! The disk tab of the inspector.

use crate::app::tests::{leader_id, render_screen};
use crate::state::action::Action;
use crate::state::view::Tab;
use crate::testing::Keyboard;

fn assert_screen_shows(keyboard: &mut Keyboard, (width, height): (u16, u16), texts: &[&str]) {
    let screen = render_screen(keyboard, width, height);
    for text in texts {
        assert!(screen.contains(text), "{text} in\n{screen}");
    }
}

/// The tab predicts what a power failure loses. The prediction must match what is lost.
#[test]
fn the_disk_tab_predicts_what_a_power_failure_loses() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let lead = leader_id(&keyboard);
    keyboard.app.update(Action::ShowTab(Tab::Disk));
    keyboard.press("0");
    for size in [(120, 34), (80, 24)] {
        keyboard.app.update(Action::ShowTab(Tab::Disk));
        assert_screen_shows(
            &mut keyboard,
            size,
            &[
                "nothing: all entries up to 1 are synced",
                "nothing: every write is synced",
            ],
        );
    }
    keyboard.press("n");
    let title = format!("Disk of {lead}");
    let wanted = ["entry 2: not synced yet", "Answers wait for it", title.as_str()];
    for size in [(120, 34), (80, 24)] {
        assert_screen_shows(&mut keyboard, size, &wanted);
    }
    let below = ["A power failure now can lose", "entry 2: x=1 (term 1)"];
    assert_screen_shows(&mut keyboard, (80, 24), &below);
    insta::assert_snapshot!("disk_80x24", render_screen(&mut keyboard, 80, 24));
    insta::assert_snapshot!("disk_200x50", render_screen(&mut keyboard, 200, 50));
    keyboard.press("C");
    let input = keyboard.app.frame_input();
    let node = input.cluster.node(lead).unwrap();
    assert_eq!((node.log.last_index().number(), node.disk.unsynced), (1, 0));
    assert_screen_shows(
        &mut keyboard,
        (80, 24),
        &[
            "nothing: all entries up to 1 are synced",
            "nothing: the server is down",
        ],
    );
}

#[test]
fn a_disk_fault_is_shown_in_the_cluster_and_in_the_disk_tab() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let lead = leader_id(&keyboard);
    let other = if lead.number() == 2 { 3 } else { 2 };
    render_screen(&mut keyboard, 200, 50);
    for (fault, word, sentence) in [
        ("fails", "disk fails", "syncs fail: the next write stops"),
        ("repaired", "", "yes. Try :disk"),
        ("full", "disk full", "the disk is full: the next write stops"),
    ] {
        keyboard.press(&format!("{other} :"));
        keyboard
            .type_text(&format!("disk {other} {fault}"))
            .press("Enter");
        keyboard.app.update(Action::ShowTab(Tab::Disk));
        assert_screen_shows(&mut keyboard, (200, 50), &[word, sentence]);
    }
}

/// A power failure loses exactly the records below the mark, byte for byte.
#[test]
fn synced_records_survive_a_power_failure() {
    let mut keyboard = Keyboard::with_leader(3, 4);
    let lead = leader_id(&keyboard);
    for _ in 0..3 {
        keyboard
            .press("n")
            .type_text(":speed 1")
            .press("Enter")
            .press("Space");
        keyboard.wait(200);
        keyboard.press("Space");
    }
    keyboard.app.update(Action::ShowTab(Tab::Disk));
    keyboard.press("0 n n");
    let records = |keyboard: &Keyboard| keyboard.app.frame_input().disk.expect("the tab is shown").clone();
    let before = records(&keyboard);
    let safe = before.safe();
    assert!(0 < safe && safe < before.writes.len(), "{before:?}");
    assert_eq!(before.writes.len() - safe, 2, "each proposal is a write");
    let sequences: Vec<u64> = before
        .writes
        .iter()
        .map(|write| write.sequence.unwrap().number())
        .collect();
    assert!(
        sequences.windows(2).all(|pair| pair[0] + 1 == pair[1]),
        "{sequences:?}"
    );
    let node = keyboard.app.cluster().node(lead).unwrap();
    let under_way: Vec<u64> = node
        .writes
        .iter()
        .map(|(sequence, _)| sequence.number())
        .collect();
    assert_eq!(under_way, sequences[safe..]);
    assert_eq!(before.bytes_at_risk(), node.disk.unsynced);
    keyboard.press("C");
    let after = records(&keyboard);
    assert!(after.writes.len() >= safe, "{after:?}");
    for (after, before) in after.writes.iter().zip(&before.writes[..safe]) {
        assert_eq!((&after.records, &after.place), (&before.records, &before.place));
    }
    assert_eq!(after.safe(), after.writes.len(), "what survives is durable");
}

/// The newest records are visible at first. `[` scrolls to the first ones, `]` back to the newest.
#[test]
fn records_scroll_to_the_first_and_back() {
    let mut keyboard = Keyboard::with_leader(3, 4);
    keyboard.type_text(":speed 1").press("Enter");
    for _ in 0..12 {
        keyboard.press("n Space");
        keyboard.wait(100);
        keyboard.press("Space");
    }
    for size in [(80, 24), (120, 15), (120, 34), (200, 50)] {
        render_screen(&mut keyboard, size.0, size.1);
        keyboard.app.update(Action::ShowTab(Tab::Disk));
        keyboard.press("0");
        assert_screen_shows(&mut keyboard, size, &["x=12", "everything above is synced"]);
        let mut turns = 0;
        while !render_screen(&mut keyboard, size.0, size.1).contains("term 1, vote for") {
            keyboard.press("[");
            turns += 1;
            assert!(turns < 20, "the vote of term 1 is the first record");
        }
        for _ in 0..turns {
            keyboard.press("]");
        }
        assert_screen_shows(&mut keyboard, size, &["x=12", "everything above is synced"]);
        keyboard.press("Esc");
        keyboard.app.update(Action::Zoom(None));
    }
}
