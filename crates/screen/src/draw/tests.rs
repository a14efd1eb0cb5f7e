//! Snapshots of screens at common sizes, mouse targets, and random sizes.

mod colours;
mod fill;
mod names;
mod read_back;
mod reader;

use proptest::prelude::*;
use raft_consensus::types::{Configuration, Entry, LogPosition, Message, TimeoutNow};
use raft_simulator::playground::{BranchId, ClusterView, Moment, RoleView};
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;

pub(super) use self::read_back::record_overdrawn_cells;
use super::*;
use crate::cluster::story::Story;
use crate::export::picture;
use crate::state::overlay::{HelpWindow, ProgressRow, TaskProgress, WhyWindow};
use crate::state::view::{
    OpenDialog, OpenRow, Overlay, Palette, PaletteRow, PartitionDraft, SaveDialog, ThemeName, Toast, View,
};
use crate::testing::fixture::{self, id, index, time_from_micros};

/// Draws the screen with the fixture's key hints. `size` is the width and the height.
fn render_screen(cluster: &ClusterView, story: &Story, view: &View, size: (u16, u16)) -> Buffer {
    let frame = FrameInput::new(cluster, story, view);
    render_frame(&frame, &fixture::help_hints(), &fixture::key_bar_hints(), size)
}

/// Draws a frame in a test terminal of this size, and returns its cells.
fn render_frame(
    frame: &FrameInput<'_>,
    help_hints: &[KeyHint],
    bar_hints: &[KeyHint],
    (width, height): (u16, u16),
) -> Buffer {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal
        .draw(|canvas| draw_frame(frame, help_hints, bar_hints, canvas))
        .unwrap();
    terminal.backend().buffer().clone()
}

/// Returns the view of the minority leader scene, with this overlay open.
fn view_with_overlay(overlay: Overlay) -> View {
    View {
        overlay: Some(overlay),
        ..fixture::paused_view()
    }
}

fn sample_palette() -> Palette {
    let row = |words: &str, explanation: &str, key: Option<&str>| PaletteRow {
        words: words.to_owned(),
        explanation: explanation.to_owned(),
        key: key.map(str::to_owned),
    };
    Palette {
        input: "cr".into(),
        candidates: vec![
            row("crash 3", "its process dies; what is on disk stays", Some("c")),
            row("crash 1", "its process dies; what is on disk stays", None),
            row("restart 3", "it starts again from its disk", Some("r")),
        ],
        selected: Some(1),
        is_exact: false,
        error: None,
        ..Palette::default()
    }
}

fn sample_open_dialog() -> OpenDialog {
    let row = |name: &str, title: &str, origin: &str| OpenRow {
        name: name.to_owned(),
        title: title.to_owned(),
        origin: origin.to_owned(),
    };
    OpenDialog {
        filter: "".into(),
        rows: vec![
            row("figure-7", "Six followers, six histories (Figure 7)", "included"),
            row("minority-leader", "Two leaders at once", "included"),
            row("before-the-crash", "line 3, column 9: no such term", "saves/"),
        ],
        chosen: 0,
        preview: Vec::new(),
        ..OpenDialog::default()
    }
}

fn sample_partition_draft() -> PartitionDraft {
    PartitionDraft {
        groups: vec![fixture::ids([3]), fixture::ids([1, 2, 4, 5])],
        target: 0,
    }
}

fn sample_progress() -> TaskProgress {
    let row = |is_done, text: &str, detail: &str| ProgressRow {
        is_done,
        text: text.to_owned(),
        detail: detail.to_owned(),
    };
    TaskProgress {
        summary: "1 of 2 goals met. Not yet: S2 has x=7".to_owned(),
        title: "Your task at 3.000 s · 2 of 8 commands".to_owned(),
        rows: vec![
            row(true, "x=7 is committed while S2 and S4 are down", ""),
            row(
                false,
                "In the end all servers are up, and S2 and S4 have executed x=7",
                "",
            ),
            row(true, "How many servers may be down?", "Your answer: two"),
            row(false, "Why?", ":answer 2 …"),
        ],
    }
}

fn sample_overlays() -> Vec<(&'static str, Overlay)> {
    vec![
        ("help", Overlay::Help(HelpWindow::default())),
        (
            "why",
            Overlay::Why(WhyWindow {
                line: 8,
                chain: None,
                position: (BranchId::MAIN, Moment::default(), Moment::default()),
            }),
        ),
        ("palette", Overlay::Palette(sample_palette())),
        ("propose", Overlay::Propose("x=7".into())),
        ("filter", Overlay::Filter("S3 commit".into())),
        ("partition", Overlay::Partition(sample_partition_draft())),
        (
            "link",
            Overlay::Link {
                from: id(3),
                one_way: true,
            },
        ),
        ("open", Overlay::Open(sample_open_dialog())),
        ("task", Overlay::Task(Box::new(sample_progress()))),
        (
            "save",
            Overlay::Save(SaveDialog {
                name: "split".into(),
                overwrite: Some("saves/split.ron".to_owned()),
                ..SaveDialog::default()
            }),
        ),
    ]
}

/// Returns named examples of all cluster states that the screen must show well.
fn sample_clusters() -> Vec<(&'static str, ClusterView)> {
    vec![
        ("minority", fixture::minority_leader()),
        ("fresh", fixture::fresh_cluster(5)),
        ("election", fixture::cluster_in_election(5)),
        ("hurt", fixture::cluster_with_faults()),
        ("three-groups", fixture::cluster_in_three_groups()),
        ("one", fixture::stable_cluster(1)),
        ("two", fixture::stable_cluster(2)),
        ("nine", fixture::stable_cluster(9)),
        ("fifteen", fixture::stable_cluster(15)),
        ("twenty-five", fixture::stable_cluster(25)),
        ("long", fixture::cluster_with_long_logs(100)),
        ("busy", fixture::busy_cluster(5, 40)),
    ]
}

fn render_text(cluster: &ClusterView, view: &View, size: (u16, u16)) -> String {
    picture::text(&render_screen(
        cluster,
        &fixture::minority_leader_story(),
        view,
        size,
    ))
}

/// Returns the first position of a text on the screen.
fn find_text(buffer: &Buffer, text: &str) -> Option<Position> {
    let area = *buffer.area();
    area.positions().find(|position| {
        let rest_of_row: String = (position.x..area.right())
            .map(|x| buffer[(x, position.y)].symbol())
            .collect();
        rest_of_row.starts_with(text)
    })
}

#[test]
fn main_screen_matches_snapshot_at_three_sizes() {
    for size in [(80, 24), (120, 30), (200, 50)] {
        let name = format!("minority_leader_{}x{}", size.0, size.1);
        insta::assert_snapshot!(
            name,
            render_text(&fixture::minority_leader(), &fixture::paused_view(), size)
        );
    }
}

#[test]
fn every_sample_cluster_matches_snapshot_at_80x24() {
    for (name, cluster) in sample_clusters() {
        insta::assert_snapshot!(
            format!("world_{name}"),
            render_text(&cluster, &fixture::paused_view(), (80, 24))
        );
    }
}

#[test]
fn a_filtered_story_says_so() {
    let mut story = fixture::minority_leader_story();
    story.show_only(crate::cluster::filter::Filter::new("S3 leads"));
    let buffer = render_screen(
        &fixture::minority_leader(),
        &story,
        &fixture::paused_view(),
        (80, 24),
    );
    insta::assert_snapshot!(picture::text(&buffer));
}

#[test]
fn a_low_screen_shows_story_and_logs_side_by_side() {
    insta::assert_snapshot!(render_text(
        &fixture::minority_leader(),
        &fixture::paused_view(),
        (120, 15)
    ));
}

#[test]
fn every_overlay_matches_snapshot() {
    for (name, overlay) in sample_overlays() {
        let view = view_with_overlay(overlay);
        insta::assert_snapshot!(
            format!("over_{name}"),
            render_text(&fixture::minority_leader(), &view, (80, 24))
        );
    }
}

#[test]
fn a_broken_promise_and_a_broken_rule_are_seen() {
    let mut cluster = fixture::minority_leader();
    cluster.settings.rules = cluster
        .settings
        .rules
        .without(raft_consensus::Rule::CommitOwnTermOnly);
    insta::assert_snapshot!(render_text(&cluster, &fixture::view_with_violation(), (120, 30)));
}

/// Includes the styles: colours of terms, highlighted leaders and struck-out text.
#[test]
fn the_colours_of_the_main_screen() {
    let view = fixture::paused_view();
    let buffer = render_screen(
        &fixture::minority_leader(),
        &fixture::minority_leader_story(),
        &view,
        (80, 24),
    );
    insta::assert_debug_snapshot!(buffer);
}

#[test]
fn ascii_draws_the_same_screen() {
    let view = View {
        ascii: true,
        ..fixture::paused_view()
    };
    insta::assert_snapshot!(render_text(&fixture::minority_leader(), &view, (80, 24)));
}

#[test]
fn toast_replaces_timeline_above_key_bar() {
    let view = View {
        toast: Some(Toast {
            for_buttons: None,
            text: "saved to /home/ada/saves/split.ron".to_owned(),
            is_error: false,
        }),
        ..fixture::paused_view()
    };
    let screen_text = render_text(&fixture::minority_leader(), &view, (80, 24));
    let lines: Vec<&str> = screen_text.lines().collect();
    assert_eq!(
        lines[22].trim_end(),
        " saved to /home/ada/saves/split.ron",
        "no half time line beside it: {screen_text}"
    );
}

#[test]
fn leadership_transfer_shows_its_target() {
    let mut cluster = fixture::stable_cluster(5);
    for node in &mut cluster.nodes {
        if let RoleView::Leader { transfer, .. } = &mut node.role {
            *transfer = Some(id(4));
        }
    }
    for size in [(80, 24), (120, 30), (200, 50)] {
        let screen_text = render_text(&cluster, &fixture::paused_view(), size);
        let names_successor = ["transfers to S4", "transfer: S4", "★ to S4"]
            .iter()
            .any(|words| screen_text.contains(words));
        assert!(names_successor, "{screen_text}");
    }
}

/// During joint consensus, the entry needs two majorities. The screen shows both counts.
#[test]
fn while_the_configuration_is_joint_both_majorities_are_counted() {
    let mut cluster = fixture::stable_cluster(5);
    let leader = cluster.leaders()[0].id;
    let joint = Configuration {
        outgoing: Some(fixture::ids([1, 2, 3])),
        learners: fixture::ids([2]),
        ..Configuration::of_voters(fixture::ids([3, 4, 5]))
    };
    let node = cluster.nodes.iter_mut().find(|node| node.id == leader).unwrap();
    node.log.push(Entry::configuration(node.term, joint));
    node.durable = node.log.last_index();

    // Only the leader has the entry. It counts in each configuration that it belongs to.
    let old_copies = usize::from(leader.number() <= 3);
    let new_copies = usize::from(leader.number() >= 3);
    let counts = format!("{old_copies} of 3 old and {new_copies} of 3 new");

    let screen_text = render_text(&cluster, &fixture::paused_view(), (200, 50));
    assert!(screen_text.contains(&counts), "{screen_text}");
    assert!(screen_text.contains("old + new"), "{screen_text}");
}

#[test]
fn timeout_now_message_is_labelled_take_over() {
    let timeout_now = Message::TimeoutNow(TimeoutNow {
        last: LogPosition::GENESIS,
    });
    let mut cluster = fixture::stable_cluster(5);
    fixture::add_message_in_flight(&mut cluster, 1, 4, 1, timeout_now, 500);
    for size in [(80, 24), (120, 36), (200, 50)] {
        let screen_text = render_text(&cluster, &View::default(), size);
        assert!(screen_text.contains("take over"), "{screen_text}");
    }
}

#[test]
fn a_cut_link_has_a_cross_and_an_arrow_if_it_is_cut_one_way() {
    for (cut, sign) in [
        (vec![(5, 2)], "→✗"),
        (vec![(2, 5)], "✗←"),
        (vec![(2, 5), (5, 2)], "⠤✗⠤"),
    ] {
        let mut cluster = fixture::fresh_cluster(5);
        cluster.cut = cut.into_iter().map(|(from, to)| (id(from), id(to))).collect();
        let screen_text = render_text(&cluster, &View::default(), (120, 36));
        let screen_text = screen_text.replace(|sign| ('\u{2800}'..='\u{28ff}').contains(&sign), "⠤");
        assert!(screen_text.contains(sign), "{screen_text}");
    }
}

/// Users of small screens need the keys too.
#[test]
fn help_pages_list_every_key_at_every_size() {
    let keys = crate::input::keymap::help();
    let cluster = fixture::fresh_cluster(3);
    for size in [(60, 20), (72, 20), (80, 24), (120, 15), (120, 30), (200, 50)] {
        let area = Rect::new(0, 0, size.0, size.1);
        let help = HelpContent {
            rows: &keys,
            lecture_keys: &[],
            lists_commands: false,
        };
        let pages = help.count_pages(area);
        let screen_text: String = (0..pages)
            .map(|page| {
                let view = view_with_overlay(Overlay::Help(HelpWindow { page, search: None }));
                let input = FrameInput::new(&cluster, &fixture::EMPTY_STORY, &view);
                picture::text(&render_frame(&input, &keys, &[], size))
            })
            .collect();

        assert!(pages <= 3 || size.1 < 24, "{size:?}: {pages} pages");
        for hint in &keys {
            let shows_hint = |line: &str| line.contains(&hint.keys) && line.contains(&hint.what);
            assert!(
                screen_text.lines().any(shows_hint),
                "{size:?}: {hint:?}\n{screen_text}"
            );
        }
        for sign in [
            "pre-candidate",
            "frozen",
            "heartbeat",
            "differs from the leader's",
        ] {
            assert!(screen_text.contains(sign), "{size:?}: {sign}\n{screen_text}");
        }
    }
}

#[test]
fn hit_test_returns_what_is_drawn_at_position() {
    let cluster = fixture::minority_leader();
    let story = fixture::minority_leader_story();
    let view = fixture::paused_view();
    let input = FrameInput::new(&cluster, &story, &view);
    let area = Rect::new(0, 0, 120, 30);
    let buffer = render_screen(&cluster, &story, &view, (120, 30));

    let hit_on = |text: &str| hit_test_screen(&input, area, find_text(&buffer, text).unwrap());
    assert_eq!(hit_on("S2 ─"), Hit::Node(id(2)));
    assert_eq!(hit_on("S4 ● follower"), Hit::Node(id(4)));
    assert_eq!(
        hit_on("3│x=3"),
        Hit::Entry {
            node: id(1),
            index: index(5)
        }
    );
    assert_eq!(
        hit_on("4│x=4"),
        Hit::Entry {
            node: id(3),
            index: index(6)
        }
    );
    assert_eq!(hit_on("12.357"), Hit::Line(8));
    assert_eq!(hit_on("╭ Cluster"), Hit::Pane(Pane::Cluster));
    assert_eq!(hit_on("PAUSED"), Hit::Nothing);
}

#[test]
fn the_mouse_finds_rows_of_lists() {
    let cluster = fixture::minority_leader();
    let story = fixture::minority_leader_story();
    let area = Rect::new(0, 0, 80, 24);
    let lists = [
        (Overlay::Palette(sample_palette()), "restart 3"),
        (Overlay::Open(sample_open_dialog()), "before-the-crash"),
    ];
    for (overlay, third_row) in lists {
        let view = view_with_overlay(overlay);
        let buffer = render_screen(&cluster, &story, &view, (80, 24));
        let position = find_text(&buffer, third_row).unwrap();
        let input = FrameInput::new(&cluster, &story, &view);
        assert_eq!(hit_test_screen(&input, area, position), Hit::Row(2));
    }
}

#[test]
fn a_message_moves_from_its_sender_to_its_receiver() {
    let mut cluster_view = fixture::minority_leader();
    cluster_view.messages.truncate(1);
    let area = Rect::new(0, 0, 200, 50);
    let view = View {
        notes: crate::state::view::Notes::default(),
        ..fixture::paused_view()
    };

    let mut distances_from_sender = Vec::new();
    for permille in [0, 250, 500, 750, 1000] {
        let message = &mut cluster_view.messages[0];
        message.sent = time_from_micros(12_402_000 - permille * 10);
        message.due = time_from_micros(12_402_000 + (1000 - permille) * 10);
        let buffer = render_screen(&cluster_view, &fixture::EMPTY_STORY, &view, (200, 50));
        let input = FrameInput::new(&cluster_view, &fixture::EMPTY_STORY, &view);
        let cluster = pane::area_inside_frame(Layout::from_frame(area, &input).unwrap().cluster.unwrap());

        // A message is an arrow on a coloured background.
        let is_message = |position: &Position| {
            "▸◂▾▴".contains(buffer[*position].symbol()) && buffer[*position].bg != buffer[(0, 2)].bg
        };
        let arrow = cluster.positions().find(is_message).unwrap();
        let card = find_text(&buffer, "S3 ━").unwrap();
        distances_from_sender.push(arrow.x.abs_diff(card.x) + 2 * arrow.y.abs_diff(card.y));
    }

    assert!(
        distances_from_sender.is_sorted() && distances_from_sender[0] < distances_from_sender[4],
        "{distances_from_sender:?}"
    );
}

#[test]
fn reduced_motion_keeps_message_still_in_flight() {
    let mut cluster = fixture::minority_leader();
    cluster.messages.truncate(1);
    let view = View {
        notes: crate::state::view::Notes::default(),
        motion: crate::state::view::Motion::Reduced,
        ..fixture::paused_view()
    };
    let screens = [0, 500, 1000].map(|permille| {
        let message = &mut cluster.messages[0];
        message.sent = time_from_micros(12_402_000 - permille * 10);
        message.due = time_from_micros(12_402_000 + (1000 - permille) * 10);
        render_screen(&cluster, &fixture::EMPTY_STORY, &view, (120, 30))
    });

    let cluster_rows = |buffer: &Buffer| {
        picture::text(buffer)
            .lines()
            .take(14)
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    assert_eq!(cluster_rows(&screens[0]), cluster_rows(&screens[1]));
    assert_eq!(cluster_rows(&screens[0]), cluster_rows(&screens[2]));

    cluster.messages.clear();
    let without_message = render_screen(&cluster, &fixture::EMPTY_STORY, &view, (120, 30));
    assert_ne!(
        cluster_rows(&screens[0]),
        cluster_rows(&without_message),
        "it is seen"
    );
}

#[test]
fn scrolled_logs_start_at_requested_index() {
    let cluster = fixture::cluster_with_long_logs(100);
    for (first, expected) in [(Some(1), 1), (Some(42), 42), (Some(1000), 100), (Some(0), 1)] {
        let view = View {
            log_scroll: first,
            ..View::default()
        };
        let input = FrameInput::new(&cluster, &fixture::EMPTY_STORY, &view);
        let indices = visible_log_indices(&input, Rect::new(0, 0, 120, 30)).unwrap();
        assert_eq!(*indices.start(), expected);
    }

    // Without scrolling, the logs end at the newest entry.
    let view = View::default();
    let input = FrameInput::new(&cluster, &fixture::EMPTY_STORY, &view);
    let indices = visible_log_indices(&input, Rect::new(0, 0, 120, 30)).unwrap();
    assert_eq!(*indices.end(), 100);
}

/// Returns the relative luminance of a colour `#rrggbb`, as defined by the Web Content
/// Accessibility Guidelines.
fn luminance(colour: &str) -> f64 {
    let channel = |offset: usize| {
        let value = f64::from(u8::from_str_radix(&colour[offset..offset + 2], 16).unwrap()) / 255.0;
        if value <= 0.04045 {
            value / 12.92
        } else {
            ((value + 0.055) / 1.055).powf(2.4)
        }
    };
    0.2126 * channel(1) + 0.7152 * channel(3) + 0.0722 * channel(5)
}

/// Text must be readable from the last row of a lecture hall. Its contrast must reach the ratio
/// that the guidelines require.
fn assert_enough_contrast(views: &[View], clusters: &[(&str, ClusterView)]) {
    let min_ratios = [
        (ThemeName::Dark, 4.0),
        (ThemeName::Light, 4.0),
        (ThemeName::HighContrast, 5.0),
    ];
    for (theme, min_ratio) in min_ratios {
        for view in views {
            for (name, cluster) in clusters {
                let view = View {
                    theme,
                    ..view.clone()
                };
                let buffer = render_screen(cluster, &fixture::minority_leader_story(), &view, (120, 34));

                // Spaces and half blocks only show a background.
                let text_cells = buffer
                    .content()
                    .iter()
                    .filter(|cell| !" ▄▀".contains(cell.symbol()));
                for cell in text_cells {
                    let foreground = luminance(&picture::to_css_colour(cell.fg, "#none"));
                    let background = luminance(&picture::to_css_colour(cell.bg, "#none"));
                    let ratio = (foreground.max(background) + 0.05) / (foreground.min(background) + 0.05);
                    assert!(
                        ratio >= min_ratio,
                        "{theme:?}, {name}: {cell:?} has only {ratio:.1}"
                    );
                }
            }
        }
    }
}

#[test]
fn the_common_screens_have_enough_contrast() {
    let views = [fixture::paused_view(), fixture::view_with_violation()];
    assert_enough_contrast(&views, &sample_clusters()[..4]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_character_has_enough_contrast() {
    let mut views: Vec<View> = sample_overlays()
        .into_iter()
        .map(|(_, overlay)| view_with_overlay(overlay))
        .collect();
    views.extend([fixture::paused_view(), fixture::view_with_violation()]);
    assert_enough_contrast(&views, &sample_clusters());
}

fn any_view() -> impl Strategy<Value = View> {
    // The index past the end means no overlay.
    let overlay = (0..=sample_overlays().len()).prop_map(|index| {
        sample_overlays()
            .into_iter()
            .nth(index)
            .map(|(_, overlay)| overlay)
    });
    let zoom = prop::option::of(prop::sample::select(vec![Pane::Cluster, Pane::Story, Pane::Logs]));
    let theme = prop::sample::select(vec![
        ThemeName::Dark,
        ThemeName::Light,
        ThemeName::HighContrast,
        ThemeName::Mono,
    ]);
    let log_scroll = prop::option::of(0_u64..200);
    let story_scroll = prop::option::of(0_usize..20);

    (overlay, zoom, theme, log_scroll, story_scroll, any::<[bool; 3]>()).prop_map(
        |(overlay, zoom, theme, log_scroll, story_scroll, [ascii, toast, violated])| View {
            overlay,
            zoom,
            theme,
            log_scroll,
            story_scroll,
            ascii,
            toast: toast.then(|| Toast {
                for_buttons: None,
                text: "a message that goes on and on ".repeat(6),
                is_error: true,
            }),
            ..if violated {
                fixture::view_with_violation()
            } else {
                fixture::paused_view()
            }
        },
    )
}

proptest! {
    /// Drawing and mouse handling never panic, whatever the size, the state and the view are.
    /// Disabled features are never drawn.
    #[test]
    #[ignore = "slow; ./check runs it"]
    fn every_screen_can_be_drawn(
        width in 1_u16..250,
        height in 1_u16..80,
        world in 0..sample_clusters().len(),
        has_story in any::<bool>(),
        view in any_view(),
        position in (0_u16..250, 0_u16..80),
    ) {
        let snapshot = &sample_clusters()[world].1;
        let story = if has_story { fixture::minority_leader_story() } else { Story::default() };
        let buffer = render_screen(snapshot, &story, &view, (width, height));
        let scene = FrameInput::new(snapshot, &story, &view);
        hit_test_screen(&scene, *buffer.area(), position.into());
        for cell in buffer.content() {
            prop_assert!(!view.ascii || cell.symbol().is_ascii(), "{:?}", cell.symbol());
            let is_plain = [cell.fg, cell.bg].iter().all(|&colour| colour == ratatui::style::Color::Reset);
            prop_assert!(view.theme != ThemeName::Mono || is_plain, "{cell:?}");
        }
    }

    /// Small screens, on which nothing has enough room.
    #[test]
    fn every_small_screen_can_be_drawn(
        width in 1_u16..90,
        height in 1_u16..26,
        world in 0..sample_clusters().len(),
        view in any_view(),
    ) {
        render_screen(&sample_clusters()[world].1, &fixture::minority_leader_story(), &view, (width, height));
    }
}

#[test]
fn draws_empty_cluster_and_empty_help_without_panic() {
    let cluster = fixture::fresh_cluster(0);
    for size in [(1, 1), (40, 12), (80, 24), (120, 34)] {
        render_screen(&cluster, &fixture::EMPTY_STORY, &View::default(), size);
        let view = View {
            overlay: Some(Overlay::Help(HelpWindow::default())),
            ..View::default()
        };
        let input = FrameInput::new(&cluster, &fixture::EMPTY_STORY, &view);
        render_frame(&input, &[], &[], size);
    }
}
