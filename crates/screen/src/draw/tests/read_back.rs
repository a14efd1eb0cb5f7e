//! Parses the drawn screen, and checks that it matches the state of the simulator.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use raft_consensus::types::LogIndex;
use raft_play_files::save::shipped_names;
use raft_play_files::teaching::course::Course;
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{ClusterView, Condition, NodeView, RoleView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::reader::{LogRow, Screen};
use super::render_screen;
use crate::activity::course::CourseActivityKind;
use crate::activity::course::shown::choose_shown;
use crate::describe::beginner::IntroducedVocabulary;
use crate::describe::word::CourseWord;
use crate::draw::theme::ascii;
use crate::export::picture;
use crate::state::action::Action;
use crate::state::course::Panel;
use crate::state::frame::FrameInput;
use crate::state::view::{ThemeName, View};
use crate::testing::Keyboard;

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 36), (200, 50)];

thread_local! {
    /// The cells that were drawn over, with what they had shown.
    static OVERDRAWN_CELLS: RefCell<Vec<String>> = RefCell::default();
}

/// Records the cells of `area` that already show something. A horizontal line doesn't count,
/// because titles are drawn over it.
pub fn record_overdrawn_cells(buffer: &Buffer, area: Rect) {
    for position in area.intersection(buffer.area).positions() {
        let symbol = buffer[position].symbol();
        if !" ─━╌".contains(symbol) {
            OVERDRAWN_CELLS.with_borrow_mut(|covered| covered.push(format!("{symbol} at {position}")));
        }
    }
}

/// Returns the symbol of a server's role, derived only from that server's state.
fn expected_role_symbol(node: &NodeView) -> char {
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

/// Returns the server numbers in each group of the partition.
fn partition_groups(cluster: &ClusterView) -> BTreeSet<BTreeSet<u64>> {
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

    let is_running_member = |id: &&_| {
        cluster
            .node(**id)
            .is_some_and(|node| node.is_up() && group.contains(&node.id.number()))
    };
    let mut voter_sets = [&configuration.voters].into_iter().chain(&configuration.outgoing);
    voter_sets.all(|voters| 2 * voters.iter().filter(is_running_member).count() > voters.len())
}

/// Returns, for each pair of logs, the first index at which they have different entries.
fn first_conflict_indices(cluster: &ClusterView) -> BTreeSet<u64> {
    let mut indices = BTreeSet::new();
    for node in &cluster.nodes {
        for other in &cluster.nodes {
            let conflicts = |(index, entry): &(LogIndex, _)| {
                other
                    .log
                    .entry(*index)
                    .is_some_and(|other_entry| other_entry != *entry)
            };
            if let Some((index, _)) = node.log.iter().find(conflicts) {
                indices.insert(index.number());
            }
        }
    }
    indices
}

/// Draws the screen, and asserts that everything readable on it matches the cluster. Returns true if
/// the screen has cards.
#[track_caller]
fn assert_screen_matches_cluster(input: &FrameInput<'_>, view: &View, size: (u16, u16)) -> bool {
    let cluster = input.cluster;

    // Nothing may be drawn over other content.
    OVERDRAWN_CELLS.take();
    let buffer = render_screen(cluster, input.story, view, size);
    let text = picture::text(&buffer);
    assert_eq!(OVERDRAWN_CELLS.take(), [""; 0], "\n{text}");

    let screen = Screen::from_buffer(&buffer);
    let has_cards = !screen.read_cards().is_empty();
    if has_cards {
        assert_cards_match(&screen, cluster, view, &text);
    }
    if view.course.is_some() {
        assert_course_logs_match(&screen, cluster, &text);
    } else {
        assert_logs_match(&screen, cluster, view, &text);
    }
    has_cards
}

/// Returns the character that stands for `symbol` in this view.
fn displayed_symbol(symbol: char, view: &View) -> char {
    if view.ascii { ascii(symbol) } else { symbol }
}

/// Checks each server's card, and the frames of the partition groups. `text` is printed on failure.
#[track_caller]
fn assert_cards_match(screen: &Screen, cluster: &ClusterView, view: &View, text: &str) {
    let cards = screen.read_cards();
    let mut servers_by_island: BTreeMap<_, BTreeSet<u64>> = BTreeMap::new();
    for node in &cluster.nodes {
        let card = cards
            .get(&node.id.number())
            .unwrap_or_else(|| panic!("no {}\n{text}", node.id));

        // The course shows a frozen server as down.
        let expected_role = match expected_role_symbol(node) {
            '‖' if view.course.is_some() => '✗',
            symbol => displayed_symbol(symbol, view),
        };
        let expected_number = match node.vote {
            Some(vote) if card.shows_vote => vote.number(),
            _ => node.term.number(),
        };
        assert_eq!(
            (card.role, &card.number),
            (expected_role, &expected_number.to_string()),
            "{}\n{text}",
            node.id
        );
        servers_by_island
            .entry(card.island)
            .or_default()
            .insert(node.id.number());
    }

    let islands = screen.read_islands();
    for (island, group) in &servers_by_island {
        let Some(island) = island else { continue };
        let title = &islands[*island].title;
        if title.contains("majority") {
            let claims_majority = !title.contains("no majority") && !title.contains("too few");
            assert_eq!(claims_majority, is_majority(group, cluster), "{title}\n{text}");
        }
    }

    let drawn_groups: BTreeSet<_> = servers_by_island.into_values().collect();
    assert_eq!(drawn_groups, partition_groups(cluster), "\n{text}");
}

/// Checks the groups and the commit marks in the course's logs. `text` is printed on failure.
#[track_caller]
fn assert_course_logs_match(screen: &Screen, cluster: &ClusterView, text: &str) {
    let (drawn_groups, commit_indices) = screen.read_course_logs();
    assert_eq!(
        BTreeSet::from_iter(drawn_groups),
        partition_groups(cluster),
        "\n{text}"
    );

    for (id, commit) in commit_indices {
        let node = cluster.nodes.iter().find(|node| node.id.number() == id).unwrap();
        assert_eq!(commit, node.commit.number(), "S{id}\n{text}");
    }
}

/// Checks the rows, the groups and the columns of the logs. `text` is printed on failure.
#[track_caller]
fn assert_logs_match(screen: &Screen, cluster: &ClusterView, view: &View, text: &str) {
    let logs = screen.read_logs();

    // Without a `last` column, the last index of each log must be in a column's title.
    let has_last_column = logs.rows.values().any(|row| row.last.is_some());
    for node in &cluster.nodes {
        let last_index = node.log.last_index().number();
        let is_in_title = logs.columns.contains(&last_index) || logs.folds.contains(&last_index);
        assert!(has_last_column || last_index == 0 || is_in_title, "\n{text}");
    }

    let expected_row = |node: &NodeView| LogRow {
        role: displayed_symbol(expected_role_symbol(node), view),
        term: node.term.to_string(),
        commit: if node.condition == Condition::Down {
            "-".to_owned()
        } else {
            node.commit.to_string()
        },
        last: has_last_column.then(|| node.log.last_index().to_string()),
    };
    let expected_rows: BTreeMap<u64, LogRow> = cluster
        .nodes
        .iter()
        .map(|node| (node.id.number(), expected_row(node)))
        .collect();
    assert_eq!(logs.rows, expected_rows, "\n{text}");
    assert_eq!(
        BTreeSet::from_iter(logs.groups),
        partition_groups(cluster),
        "\n{text}"
    );

    // An index at which logs begin to differ must never be folded.
    let conflicts = first_conflict_indices(cluster);
    assert!(logs.columns.is_superset(&conflicts), "{conflicts:?}\n{text}");
}

/// Returns a random command for the palette. It may be impossible at the current moment.
fn random_command(random: &mut Random, nodes: u64) -> String {
    let server = 1 + random.below(nodes);
    let other = 1 + random.below(nodes);

    match random.below(20) {
        0..=3 => {
            let max_groups = random.one_of(&[2, 2, 2, 3, nodes]);
            let mut groups: BTreeMap<u64, Vec<String>> = BTreeMap::new();
            for id in 1..=nodes {
                groups
                    .entry(random.below(max_groups))
                    .or_default()
                    .push(id.to_string());
            }
            let groups: Vec<String> = groups.values().map(|group| group.join(",")).collect();
            format!("partition {}", groups.join("|"))
        }
        4 => "heal".to_owned(),
        5 => format!("crash {server}"),
        6 => "restart all".to_owned(),
        7 => format!("freeze {server}"),
        8 => format!("cut {server}{}{other}", random.one_of(&['-', '>'])),
        9 | 10 => format!("snapshot {server}"),
        11 => "join".to_owned(),
        12 => format!("remove {server}"),
        13 => random
            .one_of(&["prevote on", "workload 50", "isolate leader"])
            .to_owned(),
        14 => format!("elect {server}"),
        _ => format!("propose {server} x={other}"),
    }
}

/// Returns a course panel in which all words have been introduced.
fn course_panel_with_all_words(input: &FrameInput<'_>) -> Box<Panel> {
    let words = Course::included()
        .words
        .iter()
        .map(|word| CourseWord::from_name(&word.name).unwrap())
        .collect();
    let mut panel = Box::new(Panel {
        knows: IntroducedVocabulary {
            words,
            has_only_terms: false,
        },
        ..Panel::default()
    });
    panel.shown = choose_shown(
        CourseActivityKind::Course,
        &panel,
        &input.view.notes,
        input.cluster,
    );
    panel
}

/// Runs four random commands, each followed by a random wait.
fn run_random_commands(keyboard: &mut Keyboard, random: &mut Random) {
    for _ in 0..4 {
        let nodes = keyboard.app.cluster().nodes.len() as u64;
        keyboard.app.update(Action::Words(random_command(random, nodes)));
        keyboard.app.update(Action::Run);
        keyboard
            .app
            .tick(std::time::Duration::from_millis(random.below(100)));
    }

    if random.one_in(3) {
        keyboard.press("→");
    }
}

/// Plays a random run for each seed, and checks the screen at twelve moments, in two views each.
fn assert_random_runs_read_back(seeds: Range<u64>) {
    let mut screens_with_cards = 0;
    let mut moments_with_conflicts = 0;
    for seed in seeds {
        let mut random = Random::new(seed, 0);
        let cluster_sizes = [5, 25, 3, 9, 1, 7, 2, 1 + random.below(25)];
        let mut keyboard = Keyboard::with_leader(cluster_sizes[usize::try_from(seed % 8).unwrap()], seed);
        keyboard.app.update(Action::Words("speed 1".to_owned()));

        for moment in 0..12 {
            run_random_commands(&mut keyboard, &mut random);

            let input = keyboard.app.frame_input();
            let plain_view = View {
                toast: None,
                ..input.view.clone()
            };
            let mut random_view = View {
                presents: random.one_in(2),
                ascii: random.one_in(3),
                theme: random.one_of(&[ThemeName::Dark, ThemeName::Mono]),
                ..plain_view.clone()
            };
            if input.cluster.nodes.len() <= 5 && random.one_in(3) {
                random_view.course = Some(course_panel_with_all_words(&input));
                random_view.ascii = false;
            }

            println!("seed {seed}, moment {moment}");
            let has_cards = assert_screen_matches_cluster(&input, &plain_view, SIZES[moment % 3]);
            assert_screen_matches_cluster(&input, &random_view, random.one_of(&SIZES));

            if has_cards {
                screens_with_cards += 1;
            }
            if !first_conflict_indices(input.cluster).is_empty() {
                moments_with_conflicts += 1;
            }
        }
    }

    // The runs must have reached the interesting cases.
    assert!(
        screens_with_cards > 40 && moments_with_conflicts > 0,
        "{screens_with_cards} {moments_with_conflicts}"
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn random_runs_are_read_back() {
    assert_random_runs_read_back(0..8);
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn more_random_runs_are_read_back() {
    assert_random_runs_read_back(8..88);
}

#[test]
fn each_split_of_five_servers_has_its_islands() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let pairs = (1..=5).flat_map(|server| (1..server).map(move |other| (server, other)));
    for (server, other) in pairs {
        keyboard
            .app
            .update(Action::Words(format!("partition {server},{other}")));
        let input = keyboard.app.frame_input();
        for size in &SIZES[..2] {
            assert!(assert_screen_matches_cluster(&input, input.view, *size));

            let buffer = render_screen(input.cluster, input.story, input.view, *size);
            let islands = Screen::from_buffer(&buffer).read_islands();
            assert!(
                islands[0].title.starts_with('2') && islands[1].title == "3 of 5: a majority",
                "{islands:?}"
            );
        }
    }
}

#[test]
fn log_ends_and_conflicts_are_never_folded() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    let mut run_and_wait = |lines: &[&str], millis| {
        for line in lines {
            keyboard.app.update(Action::Words((*line).to_owned()));
        }
        keyboard.wait(millis);
    };
    run_and_wait(&["speed 1", "workload 100", "run"], 1_000);
    run_and_wait(&["workload off", "isolate leader", "x=lost"], 1_000);
    run_and_wait(&["workload 100"], 2_000);

    let input = keyboard.app.frame_input();
    let view = View {
        toast: None,
        ..input.view.clone()
    };
    let last_indices: BTreeSet<u64> = input
        .cluster
        .nodes
        .iter()
        .map(|node| node.log.last_index().number())
        .collect();
    assert!(
        !first_conflict_indices(input.cluster).is_empty() && last_indices.last() > Some(&100),
        "{last_indices:?}"
    );
    for size in SIZES {
        assert_screen_matches_cluster(&input, &view, size);
        let buffer = render_screen(input.cluster, input.story, &view, size);
        let columns = Screen::from_buffer(&buffer).read_logs().columns;
        assert!(columns.is_superset(&last_indices), "{columns:?} {last_indices:?}");
    }
}

#[test]
fn each_included_scene_is_read_back() {
    for (index, name) in shipped_names().enumerate() {
        let keyboard = Keyboard::open_by_name(name);
        let input = keyboard.app.frame_input();
        for (presents, size) in [(false, SIZES[index % 2]), (true, SIZES[0])] {
            let view = View {
                presents,
                toast: None,
                // A note can hide the commit index.
                notes: crate::state::view::Notes::default(),
                ..input.view.clone()
            };
            let has_cards = assert_screen_matches_cluster(&input, &view, size);
            assert!(has_cards || presents && input.cluster.nodes.len() > 5, "{name}");
        }
    }
}
