//! A card shows only what its server or client knows. Facts that only an observer knows appear
//! outside the card, as verdicts in italics. All counts of an entry's copies on one screen agree.

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::playground::{ClusterView, NodeView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Modifier;

use crate::app::tests::{draw_in_terminal, leader_id, render_screen, run_without_toasts};
use crate::state::action::Action;
use crate::state::view::ThemeName;
use crate::testing::Keyboard;

/// Starts five servers with S5 as the leader, hides the notes, and runs the commands.
fn play_without_notes(lines: &[&str]) -> Keyboard {
    let mut keyboard = Keyboard::with_leader(5, 42);
    assert_eq!(leader_id(&keyboard), NodeId::new(5));
    run_without_toasts(&mut keyboard, &["notes hide"]);
    run_without_toasts(&mut keyboard, lines);
    keyboard
}

/// Resizes the application, draws it, and returns the cells with their styles.
pub(crate) fn render_buffer(keyboard: &mut Keyboard, (width, height): (u16, u16)) -> Buffer {
    keyboard.resize(width, height);
    let terminal = draw_in_terminal(keyboard, &[], width, height);
    terminal.backend().buffer().clone()
}

/// Returns the text inside the card with this title, as one line with single spaces.
pub(crate) fn card_text(buffer: &Buffer, title: &str) -> String {
    let cell_is_one_of = |x, y, symbols: &str| {
        buffer
            .cell((x, y))
            .is_some_and(|cell| symbols.contains(cell.symbol()))
    };
    let text_in = |area: Rect| {
        area.positions()
            .map(|cell| buffer[cell].symbol())
            .collect::<String>()
    };

    // Follow the border from each top left corner. The title is part of the top edge.
    let corners = buffer
        .area
        .positions()
        .filter(|cell| cell_is_one_of(cell.x, cell.y, "╭┏+#"));
    let mut matching_cards = corners.filter_map(|corner| {
        let left = corner.x;
        let top = corner.y;
        let right = (left + 1..buffer.area.width).find(|x| cell_is_one_of(*x, top, "╮┓+#"))?;
        let bottom = (top + 1..buffer.area.height).find(|y| !cell_is_one_of(left, *y, "│┃|"))?;
        let top_edge = text_in(Rect::new(left + 1, top, right - left - 1, 1));
        let has_title = top_edge
            .trim_start_matches([' ', '▸', '>'])
            .starts_with(&format!("{title} "));
        has_title.then(|| text_in(Rect::new(left + 1, top + 1, right - left - 1, bottom - top - 1)))
    });

    let Some(text) = matching_cards.next() else {
        panic!("no {title}\n{}", crate::export::picture::text(buffer));
    };
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns the verdicts on the screen, which are the texts in italics, e.g. `(S5 is stale)`.
fn find_verdicts(buffer: &Buffer) -> Vec<String> {
    let is_italic = |cell: &ratatui::buffer::Cell| cell.modifier.contains(Modifier::ITALIC);
    let runs = buffer.content.split(|cell| !is_italic(cell));
    let texts = runs.map(|run| run.iter().map(ratatui::buffer::Cell::symbol).collect::<String>());
    texts
        .map(|text| text.trim().to_owned())
        .filter(|text| !text.is_empty())
        .collect()
}

/// Each case has the commands, the title of a card, the text inside it, and the verdict outside it.
const VERDICT_CASES: [(&[&str], &str, &str, &str); 7] = [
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

fn assert_verdicts_are_outside_cards(cases: &[(&[&str], &str, &str, &str)]) {
    for &(lines, title, words, verdict) in cases {
        let mut keyboard = play_without_notes(lines);
        for (is_ascii, theme) in [(false, ThemeName::Dark), (true, ThemeName::Mono)] {
            keyboard.app.workspace.view.ascii = is_ascii;
            keyboard.app.workspace.view.theme = theme;
            let buffer = render_buffer(&mut keyboard, (160, 40));
            let text = crate::export::picture::text(&buffer);

            // The role's symbol and a space may precede the text.
            let inside = card_text(&buffer, title);
            assert!(
                inside.ends_with(words) && inside.chars().count() <= words.len() + 2,
                "{inside}\n{text}"
            );

            // The reason beneath a row of the Story is in italics, too.
            let mut verdicts = find_verdicts(&buffer);
            verdicts.retain(|italic| italic != "S4 is the newer leader");
            assert!(
                verdicts.iter().any(|italic| italic.ends_with(verdict)),
                "{verdicts:?}\n{text}"
            );
            assert!(
                verdicts
                    .iter()
                    .all(|italic| italic.starts_with('(') && italic.ends_with(')')),
                "{verdicts:?}"
            );
        }
    }
}

#[test]
fn the_verdict_on_a_stale_leader_appears_outside_its_card() {
    assert_verdicts_are_outside_cards(&VERDICT_CASES[..1]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_verdict_appears_outside_its_card_in_italics_and_parentheses() {
    assert_verdicts_are_outside_cards(&VERDICT_CASES);
}

#[test]
fn a_healthy_cluster_has_no_verdict() {
    let mut keyboard = play_without_notes(&["x=1", "wait 200ms", "join", "wait 1s", "remove 2", "wait 1s"]);
    assert_eq!(find_verdicts(&render_buffer(&mut keyboard, (160, 40))), [""; 0]);
}

#[test]
fn a_small_screen_keeps_the_verdicts() {
    let mut keyboard = play_without_notes(&["isolate 5", "wait 1s", "propose 5 x=2", "wait 50ms"]);
    let screen = render_screen(&mut keyboard, 80, 24);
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
    let mut keyboard = play_without_notes(&["join"]);
    for _ in 0..100 {
        if keyboard.app.cluster().nodes.len() == 5 {
            run_without_toasts(&mut keyboard, &["wait 1ms"]);
        }
    }
    run_without_toasts(&mut keyboard, &["isolate 6", "wait 100ms"]);

    let buffer = render_buffer(&mut keyboard, (200, 50));
    assert_eq!(card_text(&buffer, "S6"), "○ not a member");
    assert!(find_verdicts(&buffer).contains(&"(S6 was added)".to_owned()));
}

/// Counts the voters that have the leader's entry at `index` on disk. For a joint configuration,
/// returns two counts: first of the old voters, then of the new ones.
fn count_durable_copies(leader: &NodeView, index: LogIndex, cluster: &ClusterView) -> Vec<usize> {
    let has_entry = |id: &&NodeId| {
        let node = cluster.node(**id).unwrap();
        node.durable >= index && node.log.term_at(index) == leader.log.term_at(index)
    };
    let configuration = leader.log.configuration();
    let sets = configuration.outgoing.iter().chain([&configuration.voters]);
    sets.map(|voters| voters.iter().filter(has_entry).count())
        .collect()
}

/// Parses the numbers of copies in a text such as `3 copies` or `2/3 of old, 1/2 of new`.
fn parse_copy_counts(text: &str) -> Vec<usize> {
    let text = text.replace(" of ", "/");
    let words = text.split(' ');
    let numbers = words.filter_map(|word| word.replace("no", "0").split('/').next()?.parse().ok());
    numbers.collect()
}

/// Runs the commands, and checks the counts of the last entry's copies until it is committed.
/// Returns the cases seen: the number of voter sets, and whether the leader knows of fewer copies.
fn assert_copy_counts_agree(lines: &[&str]) -> BTreeSet<(usize, bool)> {
    let mut covered_cases = BTreeSet::new();
    let mut keyboard = play_without_notes(lines);
    for _ in 0..8 {
        // A follower's configuration can differ from its leader's.
        for selected in ["node 5", "node 4"] {
            run_without_toasts(&mut keyboard, &[selected]);
            let screen = render_screen(&mut keyboard, 200, 50);
            let cluster = keyboard.app.cluster();
            let leader = cluster.node(NodeId::new(5)).unwrap();
            let last = leader.log.last_index();
            let node = cluster
                .node(keyboard.app.workspace.view.selected(cluster).unwrap())
                .unwrap();
            if leader.commit.next() != last || node.log.last_index() != last {
                continue;
            }

            let expected = count_durable_copies(leader, last, cluster);
            let labels: &[&str] = if expected.len() == 2 {
                &["│ old: ", "│ new: "]
            } else {
                &["'s copies"]
            };
            let cells = labels.iter().map(|label| {
                let (_, row) = screen.split_once(label).expect(&screen);
                parse_copy_counts(row.split('│').next().unwrap()).pop().unwrap()
            });
            assert_eq!(cells.collect::<Vec<_>>(), expected, "{screen}");

            let mut panes = screen.lines().filter_map(|line| line.split('│').nth(1));
            let remark = panes
                .find(|pane| pane.contains(" has ") && pane.contains(" cop"))
                .expect(&screen);
            let (_, fact) = remark.split_once(" has ").unwrap();
            let fact = fact.split(", but").next().unwrap().split(", and").next().unwrap();
            assert_eq!(parse_copy_counts(fact), expected, "{screen}");
            covered_cases.insert((expected.len(), remark.contains(", but S5 knows of")));
        }
        run_without_toasts(&mut keyboard, &["wait 4ms"]);
    }
    covered_cases
}

#[test]
fn the_copies_of_a_plain_write_are_counted_alike() {
    assert!(!assert_copy_counts_agree(&["x=1"]).is_empty());
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_remark_and_the_row_below_the_logs_count_the_same_copies() {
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
    let mut covered_cases = BTreeSet::new();
    for lines in runs {
        covered_cases.extend(assert_copy_counts_agree(lines));
    }
    assert_eq!(
        covered_cases.len(),
        4,
        "plain and joint, known and unknown: {covered_cases:?}"
    );
}

#[test]
fn a_joint_configuration_is_committed_by_old_and_new_voters() {
    let mut keyboard = play_without_notes(&["voters 1,2,5 force"]);
    let commits = (0..60).find_map(|_| {
        keyboard.app.update(Action::NextLine);
        let decision_annotations = keyboard.wait(1_000).app.frame_input().decision_annotations()?;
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
