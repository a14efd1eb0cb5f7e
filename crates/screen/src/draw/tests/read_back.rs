//! The screen is true: what a reader recovers from its cells is what the simulator has.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use raft_consensus::types::LogIndex;
use raft_play_files::course::Course;
use raft_play_files::save::shipped_names;
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{ClusterView, Condition, NodeView, RoleView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::reader::{Row, Screen};
use super::screen;
use crate::describe::beginner::IntroducedVocabulary;
use crate::draw::theme::ascii;
use crate::export::picture;
use crate::state::action::Action;
use crate::state::course::Panel;
use crate::state::view::{PaneInput, ThemeName, View};
use crate::testing::Keyboard;

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 36), (200, 50)];

thread_local! {
    /// The cells that were drawn over, with what they had shown.
    static COVERED: RefCell<Vec<String>> = RefCell::default();
}

/// Notes the cells of an area that already show something. Only a horizontal line may get a title.
pub fn claim(buffer: &Buffer, area: Rect) {
    for place in area.intersection(buffer.area).positions() {
        let symbol = buffer[place].symbol();
        if !" ─━╌".contains(symbol) {
            COVERED.with_borrow_mut(|covered| covered.push(format!("{symbol} at {place}")));
        }
    }
}

/// Returns the sign of a role, from nothing but the server's own state.
fn role(node: &NodeView) -> char {
    match (node.condition, &node.role) {
        (Condition::Down, _) => '✗',
        (Condition::Frozen, _) => '‖',
        (_, RoleView::Leader { .. }) => '★',
        (_, RoleView::Candidate { .. }) => '◆',
        (_, RoleView::PreCandidate { .. }) => '◇',
        (_, RoleView::Follower { .. }) if node.log.configuration().is_voter(node.id) => '●',
        (_, RoleView::Follower { .. }) => '○',
    }
}

fn groups(cluster: &ClusterView) -> BTreeSet<BTreeSet<u64>> {
    let mut groups: BTreeMap<_, BTreeSet<u64>> = BTreeMap::new();
    for node in &cluster.nodes {
        let group = cluster
            .partition
            .iter()
            .position(|group| group.contains(&node.id));
        groups.entry(group).or_default().insert(node.id.number());
    }
    groups.into_values().collect()
}

/// True if the running voters among these servers can elect a leader and commit.
fn is_majority(group: &BTreeSet<u64>, cluster: &ClusterView) -> bool {
    let members = cluster
        .nodes
        .iter()
        .filter(|node| group.contains(&node.id.number()));
    let newest = members.max_by_key(|node| node.log.last_position()).unwrap();
    let configuration = cluster.configuration_of(newest).unwrap();
    let runs = |id: &&_| {
        cluster
            .node(**id)
            .is_some_and(|node| node.is_up() && group.contains(&node.id.number()))
    };
    let mut sets = [&configuration.voters].into_iter().chain(&configuration.outgoing);
    sets.all(|voters| 2 * voters.iter().filter(runs).count() > voters.len())
}

/// Returns the first index at which each two logs have different entries.
fn differences(cluster: &ClusterView) -> BTreeSet<u64> {
    let first = |one: &NodeView, other: &NodeView| {
        let differs =
            |(index, entry): &(LogIndex, _)| other.log.entry(*index).is_some_and(|own| own != *entry);
        one.log.iter().find(differs).map(|(index, _)| index.number())
    };
    let nodes = &cluster.nodes;
    nodes
        .iter()
        .flat_map(|one| nodes.iter().filter_map(|other| first(one, other)))
        .collect()
}

/// Draws a picture, and checks all that can be read. Returns true if the cards are on the screen.
#[track_caller]
fn assert_true(input: &PaneInput<'_>, view: &View, size: (u16, u16)) -> bool {
    COVERED.take();
    let buffer = screen(input.snapshot, input.story, view, size);
    let (cluster, text, read) = (input.snapshot, picture::text(&buffer), Screen::of(&buffer));
    assert_eq!(COVERED.take(), [""; 0], "\n{text}");
    let sign = |sign| if view.ascii { ascii(sign) } else { sign };
    let is_course = view.course.is_some();

    let (cards, islands) = (read.cards(), read.islands());
    if !cards.is_empty() {
        let mut seen: BTreeMap<_, BTreeSet<u64>> = BTreeMap::new();
        for node in &cluster.nodes {
            let card = cards
                .get(&node.id.number())
                .unwrap_or_else(|| panic!("no {}\n{text}", node.id));
            let role = match role(node) {
                '‖' if is_course => '✗',
                role => sign(role),
            };
            let expected = match node.vote.filter(|_| card.shows_vote) {
                Some(vote) => vote.number(),
                None => node.term.number(),
            };
            assert_eq!(
                (card.role, &card.number),
                (role, &expected.to_string()),
                "{}\n{text}",
                node.id
            );
            seen.entry(card.island).or_default().insert(node.id.number());
        }
        for (island, group) in seen
            .iter()
            .filter_map(|(island, group)| Some(((*island)?, group)))
        {
            let title = &islands[island].0;
            if title.contains("majority") {
                let claims = !title.contains("no majority") && !title.contains("too few");
                assert_eq!(claims, is_majority(group, cluster), "{title}\n{text}");
            }
        }
        assert_eq!(
            seen.into_values().collect::<BTreeSet<_>>(),
            groups(cluster),
            "\n{text}"
        );
    }

    if is_course {
        let (seen, commits) = read.course_logs();
        assert_eq!(BTreeSet::from_iter(seen), groups(cluster), "\n{text}");
        for (id, commit) in commits {
            let node = cluster.nodes.iter().find(|node| node.id.number() == id).unwrap();
            assert_eq!(commit, node.commit.number(), "S{id}\n{text}");
        }
        return !cards.is_empty();
    }
    let logs = read.logs();

    // Without the last index, the end of each log must be in a title.
    let has_last = logs.rows.values().any(|row| row.last.is_some());
    let ends = cluster.nodes.iter().map(|node| node.log.last_index().number());
    let is_seen = |end: u64| has_last || end == 0 || logs.columns.contains(&end) || logs.folds.contains(&end);
    assert!(ends.into_iter().all(is_seen), "\n{text}");

    let row = |node: &NodeView| Row {
        role: sign(role(node)),
        term: node.term.to_string(),
        commit: if node.condition == Condition::Down {
            "-".to_owned()
        } else {
            node.commit.to_string()
        },
        last: has_last.then(|| node.log.last_index().to_string()),
    };
    let rows: BTreeMap<u64, Row> = cluster
        .nodes
        .iter()
        .map(|node| (node.id.number(), row(node)))
        .collect();
    assert_eq!(logs.rows, rows, "\n{text}");
    assert_eq!(BTreeSet::from_iter(logs.groups), groups(cluster), "\n{text}");
    assert!(
        logs.columns.is_superset(&differences(cluster)),
        "{:?}\n{text}",
        differences(cluster)
    );
    !cards.is_empty()
}

/// Returns a line for the palette. Not every line is possible at every moment.
fn command(random: &mut Random, nodes: u64) -> String {
    let [one, other] = [(); 2].map(|()| 1 + random.below(nodes));
    match random.below(20) {
        0..=3 => {
            let most = random.one_of(&[2, 2, 2, 3, nodes]);
            let mut groups: BTreeMap<u64, Vec<String>> = BTreeMap::new();
            for id in 1..=nodes {
                groups.entry(random.below(most)).or_default().push(id.to_string());
            }
            let groups: Vec<String> = groups.values().map(|group| group.join(",")).collect();
            format!("partition {}", groups.join("|"))
        }
        4 => "heal".to_owned(),
        5 => format!("crash {one}"),
        6 => "restart all".to_owned(),
        7 => format!("freeze {one}"),
        8 => format!("cut {one}{}{other}", random.one_of(&['-', '>'])),
        9 | 10 => format!("snapshot {one}"),
        11 => "join".to_owned(),
        12 => format!("remove {one}"),
        13 => random
            .one_of(&["prevote on", "workload 50", "isolate leader"])
            .to_owned(),
        14 => format!("elect {one}"),
        _ => format!("propose {one} x={other}"),
    }
}

fn course() -> Box<Panel> {
    let words = Course::included()
        .words
        .iter()
        .map(|word| word.name.clone())
        .collect();
    Box::new(Panel {
        knows: IntroducedVocabulary {
            words,
            has_only_terms: false,
        },
        ..Panel::default()
    })
}

fn assert_runs_are_true(seeds: Range<u64>) {
    let (mut with_cards, mut with_differences) = (0, 0);
    for seed in seeds {
        let mut random = Random::new(seed, 0);
        let nodes = [5, 25, 3, 9, 1, 7, 2, 1 + random.below(25)][usize::try_from(seed % 8).unwrap()];
        let mut keyboard = Keyboard::with_leader(nodes, seed);
        keyboard.app.update(Action::Words("speed 1".to_owned()));
        for moment in 0..12 {
            for _ in 0..4 {
                let nodes = keyboard.app.scene().snapshot.nodes.len() as u64;
                keyboard.app.update(Action::Words(command(&mut random, nodes)));
                keyboard.app.update(Action::Run);
                keyboard
                    .app
                    .tick(std::time::Duration::from_millis(random.below(100)));
            }
            if random.one_in(3) {
                keyboard.press("→");
            }
            let input = keyboard.app.scene();
            let plain = View {
                toast: None,
                ..input.view.clone()
            };
            let mut other = View {
                presents: random.one_in(2),
                ascii: random.one_in(3),
                theme: random.one_of(&[ThemeName::Dark, ThemeName::Mono]),
                ..plain.clone()
            };
            if input.snapshot.nodes.len() <= 5 && random.one_in(3) {
                (other.course, other.ascii) = (Some(course()), false);
            }
            println!("seed {seed}, moment {moment}");
            with_cards += u32::from(assert_true(&input, &plain, SIZES[moment % 3]));
            assert_true(&input, &other, random.one_of(&SIZES));
            with_differences += u32::from(!differences(input.snapshot).is_empty());
        }
    }
    assert!(
        with_cards > 40 && with_differences > 0,
        "{with_cards} {with_differences}"
    );
}

#[test]
fn random_runs_are_read_back() {
    assert_runs_are_true(0..8);
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn more_random_runs_are_read_back() {
    assert_runs_are_true(8..88);
}

#[test]
fn each_split_of_five_servers_has_its_islands() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    for (one, other) in (1..=5).flat_map(|one| (1..one).map(move |other| (one, other))) {
        keyboard
            .app
            .update(Action::Words(format!("partition {one},{other}")));
        let input = keyboard.app.scene();
        for size in &SIZES[..2] {
            assert!(assert_true(&input, input.view, *size));
            let islands = Screen::of(&screen(input.snapshot, input.story, input.view, *size)).islands();
            assert!(
                islands[0].0.starts_with('2') && islands[1].0 == "3 of 5: a majority",
                "{islands:?}"
            );
        }
    }
}

#[test]
fn a_lagging_server_keeps_its_entries_and_a_difference_its_column() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    let mut does = |lines: &[&str], millis| {
        for line in lines {
            keyboard.app.update(Action::Words((*line).to_owned()));
        }
        keyboard.wait(millis);
    };
    does(&["speed 1", "workload 100", "run"], 1_000);
    does(&["workload off", "isolate leader", "x=lost"], 1_000);
    does(&["workload 100"], 2_000);
    let input = keyboard.app.scene();
    let view = View {
        toast: None,
        ..input.view.clone()
    };
    let ends: BTreeSet<u64> = input
        .snapshot
        .nodes
        .iter()
        .map(|node| node.log.last_index().number())
        .collect();
    assert!(
        !differences(input.snapshot).is_empty() && ends.last() > Some(&100),
        "{ends:?}"
    );
    for size in SIZES {
        assert_true(&input, &view, size);
        let columns = Screen::of(&screen(input.snapshot, input.story, &view, size))
            .logs()
            .columns;
        assert!(columns.is_superset(&ends), "{columns:?} {ends:?}");
    }
}

#[test]
fn each_included_scene_is_read_back() {
    for (place, name) in shipped_names().enumerate() {
        let keyboard = Keyboard::opens(name);
        let input = keyboard.app.scene();
        for (presents, size) in [(false, SIZES[place % 2]), (true, SIZES[0])] {
            let view = View {
                presents,
                toast: None,
                // A note can hide the commit index.
                notes: crate::state::view::Notes::default(),
                ..input.view.clone()
            };
            let has_cards = assert_true(&input, &view, size);
            assert!(has_cards || presents && input.snapshot.nodes.len() > 5, "{name}");
        }
    }
}
