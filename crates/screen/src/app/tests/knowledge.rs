//! A card says only what its owner knows, and a picture has one count of an entry's copies.

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::playground::{ClusterView, NodeView};
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Modifier;

use super::screen;
use crate::state::action::{Action, Size};
use crate::state::view::ThemeName;
use crate::testing::Keyboard;

/// Runs commands at a cluster that S5 leads.
fn after(lines: &[&str]) -> Keyboard {
    let mut keyboard = Keyboard::with_leader(5, 42);
    assert_eq!(super::leader(&keyboard), NodeId::new(5));
    does(&mut keyboard, &["notes hide"]);
    does(&mut keyboard, lines);
    keyboard
}

pub(super) fn does(keyboard: &mut Keyboard, lines: &[&str]) {
    for line in lines {
        keyboard.app.update(Action::Words((*line).to_owned()));
        // Time can need several frames for a wait.
        keyboard.wait(if line.starts_with("wait") { 100 } else { 0 });
        let toast = keyboard.app.view.toast.take();
        assert!(
            !toast.as_ref().is_some_and(|toast| toast.is_error),
            "{line}: {toast:?}"
        );
    }
}

pub(super) fn cells(keyboard: &mut Keyboard, (width, height): (u16, u16)) -> Buffer {
    keyboard.app.update(Action::Resize(Size { width, height }));
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal.draw(|frame| keyboard.app.draw(&[], frame)).unwrap();
    terminal.backend().buffer().clone()
}

/// Returns the words inside the card with this title.
pub(super) fn card(buffer: &Buffer, title: &str) -> String {
    let is_among = |x, y, signs: &str| {
        buffer
            .cell((x, y))
            .is_some_and(|cell| signs.contains(cell.symbol()))
    };
    let row = |area: Rect| {
        area.positions()
            .map(|cell| buffer[cell].symbol())
            .collect::<String>()
    };

    let corners = buffer
        .area
        .positions()
        .filter(|cell| is_among(cell.x, cell.y, "╭┏+#"));
    let mut cards = corners.filter_map(|corner| {
        let (x, y) = (corner.x, corner.y);
        let right = (x + 1..buffer.area.width).find(|x| is_among(*x, y, "╮┓+#"))?;
        let bottom = (y + 1..buffer.area.height).find(|y| !is_among(x, *y, "│┃|"))?;
        let edge = row(Rect::new(x + 1, y, right - x - 1, 1));
        let is_named = edge
            .trim_start_matches([' ', '▸', '>'])
            .starts_with(&format!("{title} "));
        is_named.then(|| row(Rect::new(x + 1, y + 1, right - x - 1, bottom - y - 1)))
    });
    let inside = cards.next();
    let inside = inside.unwrap_or_else(|| panic!("no {title}\n{}", crate::export::picture::text(buffer)));
    inside.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns the texts in italics.
fn verdicts(buffer: &Buffer) -> Vec<String> {
    let is_italic = |cell: &ratatui::buffer::Cell| cell.modifier.contains(Modifier::ITALIC);
    let runs = buffer.content.split(|cell| !is_italic(cell));
    let texts = runs.map(|run| run.iter().map(ratatui::buffer::Cell::symbol).collect::<String>());
    texts
        .map(|text| text.trim().to_owned())
        .filter(|text| !text.is_empty())
        .collect()
}

/// Commands, the title of a card, its words, and the verdict outside it.
const IGNORANCE: [(&[&str], &str, &str, &str); 7] = [
    (&["isolate 5", "wait 1s"], "S5", "leader", "(S5 is stale)"),
    (
        &["isolate 5", "wait 1s", "propose 5 x=2", "wait 50ms"],
        "client",
        "x=2 pending",
        "(x=2 will be lost)",
    ),
    (
        &["x=2", "wait 16ms", "crash 5", "wait 1s"],
        "client",
        "x=2 no answer",
        "(x=2 is committed)",
    ),
    (
        &["isolate 2", "remove 2", "wait 100ms"],
        "S2",
        "follower",
        "(S2 was removed)",
    ),
    (&["drift 3 -50%"], "S3", "follower", "slow clock)"),
    (&["freeze 5", "wait 1s"], "S5", "frozen as leader", "stale)"),
    (&["freeze 2", "wait 100ms"], "S2", "frozen", " waiting)"),
];

#[test]
fn a_verdict_stands_outside_its_card_in_one_style() {
    for (lines, title, words, verdict) in IGNORANCE {
        let mut keyboard = after(lines);
        for (is_ascii, theme) in [(false, ThemeName::Dark), (true, ThemeName::Mono)] {
            (keyboard.app.view.ascii, keyboard.app.view.theme) = (is_ascii, theme);
            let buffer = cells(&mut keyboard, (160, 40));
            let text = crate::export::picture::text(&buffer);

            // The sign of a role comes before its word.
            let inside = card(&buffer, title);
            assert!(
                inside.ends_with(words) && inside.chars().count() <= words.len() + 2,
                "{inside}\n{text}"
            );
            let verdicts = verdicts(&buffer);
            assert!(
                verdicts.iter().any(|own| own.ends_with(verdict)),
                "{verdicts:?}\n{text}"
            );
            assert!(
                verdicts
                    .iter()
                    .all(|own| own.starts_with('(') && own.ends_with(')')),
                "{verdicts:?}"
            );
        }
    }
}

#[test]
fn a_healthy_cluster_has_no_verdict() {
    let mut keyboard = after(&["x=1", "wait 200ms", "join", "wait 1s", "remove 2", "wait 1s"]);
    assert_eq!(verdicts(&cells(&mut keyboard, (160, 40))), [""; 0]);
}

#[test]
fn a_small_screen_keeps_the_verdicts() {
    let mut keyboard = after(&["isolate 5", "wait 1s", "propose 5 x=2", "wait 50ms"]);
    let screen = screen(&mut keyboard, 80, 24);
    for words in [
        "(S5: stale)",
        "x=2 → S5: pending (will be lost)",
        "S5's copies (needs 3)",
    ] {
        assert!(screen.contains(words), "{screen}");
    }
}

#[test]
fn a_new_server_does_not_know_that_it_was_added() {
    let mut keyboard = after(&["join"]);
    for _ in 0..100 {
        if keyboard.app.scene().snapshot.nodes.len() == 5 {
            does(&mut keyboard, &["wait 1ms"]);
        }
    }
    does(&mut keyboard, &["isolate 6", "wait 100ms"]);

    let buffer = cells(&mut keyboard, (200, 50));
    assert_eq!(card(&buffer, "S6"), "○ not a member");
    assert!(verdicts(&buffer).contains(&"(S6 was added)".to_owned()));
}

/// Counts the voters of a leader that have its entry on disk: first the old ones, then the new ones.
fn copies(leader: &NodeView, index: LogIndex, cluster: &ClusterView) -> Vec<usize> {
    let has_it = |id: &&NodeId| {
        let node = cluster.node(**id).unwrap();
        node.durable >= index && node.log.term_at(index) == leader.log.term_at(index)
    };
    let configuration = leader.log.configuration();
    let sets = configuration.outgoing.iter().chain([&configuration.voters]);
    sets.map(|voters| voters.iter().filter(has_it).count()).collect()
}

/// Returns the numbers of copies in a text: `3 copies`, `2/3>1/2` or `2/3 of old, 1/2 of new`.
fn numbers(text: &str) -> Vec<usize> {
    let text = text.replace(" of ", "/");
    let words = text.split(' ');
    let numbers = words.filter_map(|word| word.replace("no", "0").split('/').next()?.parse().ok());
    numbers.collect()
}

#[test]
fn the_remark_and_the_row_below_the_logs_have_one_count_of_voters() {
    let runs: [&[&str]; 5] = [
        &["x=1"],
        &["cut 1>5", "cut 2>5", "cut 3>5", "x=1"],
        &["join", "wait 1s", "demote 6", "wait 1s", "crash 1,2,3", "x=1"],
        &[
            "x=0",
            "wait 1s",
            "snapshot 5",
            "snapshot 4",
            "remove 1",
            "wait 1s",
            "crash 2,3",
            "x=1",
        ],
        &["crash 1,2", "voters 1,2,5 force"],
    ];
    let mut seen = BTreeSet::new();
    for lines in runs {
        let mut keyboard = after(lines);
        for _ in 0..8 {
            // A follower can have another configuration than its leader.
            for selected in ["node 5", "node 4"] {
                does(&mut keyboard, &[selected]);
                let screen = screen(&mut keyboard, 200, 50);
                let cluster = keyboard.app.scene().snapshot;
                let leader = cluster.node(NodeId::new(5)).unwrap();
                let last = leader.log.last_index();
                let node = cluster
                    .node(keyboard.app.view.selected(cluster).unwrap())
                    .unwrap();
                if leader.commit.next() != last || node.log.last_index() != last {
                    continue;
                }

                let expected = copies(leader, last, cluster);
                let labels: &[&str] = if expected.len() == 2 {
                    &["│ old: ", "│ new: "]
                } else {
                    &["'s copies"]
                };
                let cells = labels.iter().map(|label| {
                    let (_, row) = screen.split_once(label).expect(&screen);
                    numbers(row.split('│').next().unwrap()).pop().unwrap()
                });
                assert_eq!(cells.collect::<Vec<_>>(), expected, "{screen}");

                let mut panes = screen.lines().filter_map(|line| line.split('│').nth(1));
                let remark = panes
                    .find(|pane| pane.contains(" has ") && pane.contains(" cop"))
                    .expect(&screen);
                let (_, fact) = remark.split_once(" has ").unwrap();
                let fact = fact.split(", but").next().unwrap().split(", and").next().unwrap();
                assert_eq!(numbers(fact), expected, "{screen}");
                seen.insert((expected.len(), remark.contains(", but S5 knows of")));
            }
            does(&mut keyboard, &["wait 4ms"]);
        }
    }
    assert_eq!(seen.len(), 4, "plain and joint, known and unknown: {seen:?}");
}

#[test]
fn a_joint_configuration_is_committed_by_old_and_new_voters() {
    let mut keyboard = after(&["voters 1,2,5 force"]);
    let commits = (0..60).find_map(|_| {
        keyboard.app.update(Action::NextLine);
        let decision_annotations = keyboard.wait(1_000).app.scene().decision_annotations()?;
        decision_annotations.sentences[0]
            .contains("commits")
            .then_some(decision_annotations)
    });
    let pointer = commits.unwrap().pointer.unwrap().text;
    assert!(
        pointer.contains(" of 5 old and ") && pointer.contains(" of 3 new confirmed"),
        "{pointer}"
    );
}
