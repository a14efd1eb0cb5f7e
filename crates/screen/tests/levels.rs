//! The moves, reports and hints of the levels. All screens are 80×24.

use std::fmt::Write as _;
use std::time::Duration;

use raft_play_files::teaching::course::Course;
use raft_play_files::teaching::course::level::CourseLevel;
use raft_play_screen::state::course::ParagraphKind;

use crate::course::{levels, play_moves};
use crate::learner::Learner;

/// Attacks that don't win, by level. They are unfinished, or have the right idea with the wrong
/// order, timing, server or tool.
const FAILED_ATTACKS: &[(&str, &[&str])] = &[
    (
        "majority",
        &[
            "p1 n1",
            "n1 c1",
            "p2 n1 c1",
            "p1 n1 h c1",
            "c2 c3 n1 c1 r2",
            "n1 p1 c1",
        ],
    ),
    (
        "one-server",
        &[
            "n1",
            "n1 C2 r2",
            "n1 C2 r2 c1",
            "n1 c1 C2",
            "n1 c1 C2 r2",
            "n1 c2 c1 r2",
            "C2 n1",
            "n1 C2 c1",
            "n1 h C2 c1 r2",
            "n1 c2 c1",
        ],
    ),
    (
        "elections",
        &[
            "r2 c1",
            "c1 r2 r3",
            "r2 r3 c2",
            "r2 r3 g2",
            "r2 r3 p2",
            "c1 r2 r3 c2 r2",
            "r2 c1 r3 c2 r2",
            "r2 r3 g2 c1",
        ],
    ),
    (
        "partition",
        &["p1 n1", "g2 n1", "c1 g2", "c2 c3 n1", "g2 n1 c3", "p1 g2 h n1"],
    ),
    (
        "who-may-win",
        &[
            "p3 n1 c1 g2",
            "n1 p3 g3",
            "p3 n1 h g3",
            "p3 n1 g3",
            "p3 n1 p1 g2",
            "p1 n1 g2",
            "c3 n1 r3 c1",
        ],
    ),
    (
        "one-vote",
        &["g1", "g1 g2", "g1 h g2", "g1 c1 g2", "g3 g1", "g1 p3 g2"],
    ),
    (
        "log",
        &[
            "d",
            "d n1",
            "n1 d",
            "n1 d r3",
            "p2 n1 h n1",
            "n1 c1 r3",
            "n1 d c1",
            "n1 d r3 n1",
        ],
    ),
    ("repair", &["n1 h", "h", "g3 h", "n1 g3", "n1 h g3", "n1 n2 h"]),
    (
        "disk",
        &[
            "g1",
            "g1 g2",
            "g1 c3 r3 g2",
            "g1 p1 C3 r3 g2",
            "g1 c1 C3",
            "g1 C3 g2",
            "C3 r3 g1 g2",
        ],
    ),
    (
        "figure-8",
        &[
            "r2 c1",
            "r3",
            "r2",
            "r2 r3",
            "r2 c1 r3 g3",
            "r2 p1 r3 g2",
            "r3 p1 r2 g2",
            "c1 r2 r3 g3",
            "r2 p1 g2",
            "r3 c1 r2 g2",
            "r2 c2 c1",
        ],
    ),
    (
        "reads",
        &[
            "p1 e1 g2 n2",
            "g2 n2 e2",
            "p1 g2 e1",
            "p1 g2 n2 h",
            "p3 n1 e1",
            "p1 n1 e1",
        ],
    ),
    (
        "retries",
        &["n1", "n1 p2 n1", "p1 n1 g2 n2", "n1 c1 g2", "n1 p1 n1", "n1 c1"],
    ),
    ("snapshots", &["r3 n1", "c2 n1", "r3 c2", "r3 p1 n1", "c1 r3 g2"]),
    (
        "membership",
        &[
            "r1 g1",
            "r1 r2",
            "r1 r2 g4",
            "r1 r2 p1 g1",
            "c3 g4",
            "r1 r2 c3 g4",
        ],
    ),
];

/// Returns each failed attack as a level's name and its moves.
fn failed_attacks() -> impl Iterator<Item = (&'static str, &'static str)> {
    FAILED_ATTACKS
        .iter()
        .flat_map(|(level, attacks)| attacks.iter().map(move |attack| (*level, *attack)))
}

/// Returns the panel's last paragraph. Asserts that the panel takes no rows from the picture.
#[track_caller]
fn last_paragraph(learner: &Learner) -> String {
    let screen = learner.screen();
    let panel_top = screen
        .lines()
        .position(|line| line.starts_with("╭ Goal") || line.contains("You won"));
    assert_eq!(panel_top, Some(13), "{screen}");
    learner.panel().paragraphs.pop().expect("a level has a text").text
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_screen_tells_why_an_attack_has_failed() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let mut screens = String::new();
    for (level, attack) in failed_attacks() {
        play_moves(learner.send_command(&format!("learn {level}")), attack);
        writeln!(screens, "{level}: {attack}\n{}\n", learner.screen()).unwrap();

        let reason = last_paragraph(&learner);
        assert!(
            reason.starts_with("Not yet: ") && learner.toast().is_empty(),
            "{}",
            learner.screen()
        );
        let report = &learner.panel().paragraphs[0].text;
        assert!(*report != reason, "no room for a report:\n{}", learner.screen());
    }
    insta::assert_snapshot!(screens);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_hint_after_a_failed_attack_gives_its_reason() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let mut hints = String::new();
    for (level, attack) in failed_attacks() {
        play_moves(learner.send_command(&format!("learn {level}")), attack);
        writeln!(hints, "{level}: {attack}").unwrap();
        learner.press("?");
        while learner.panel().next.is_none() {
            let hint = last_paragraph(learner.press("?"));
            writeln!(hints, "    {hint}").unwrap();
            let key = learner.panel().wanted.expect("the hint names a key");
            learner.press(key).watch_step();
            if key == "u" {
                break;
            }
        }
    }
    insta::assert_snapshot!(hints);
}

#[test]
fn the_first_hint_gives_the_idea_and_the_introduction_and_the_second_a_move() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    for chapter in &Course::included().chapters {
        let Some(level) = CourseLevel::from_chapter(chapter) else {
            continue;
        };
        let introduction = chapter.steps[0].text.replace('*', "");
        let (first, _) = chapter.steps[0]
            .puzzle
            .as_ref()
            .unwrap()
            .solution
            .split_once(' ')
            .unwrap();
        play_moves(learner.send_command(&format!("learn {}", chapter.name)), first);
        assert!(!learner.screen_words().contains(&introduction));

        learner.press("?").assert_shows(&[&introduction, &level.idea]);
        assert!(!last_paragraph(&learner).contains("Hint: use") && learner.panel().wanted.is_none());
        let hint = last_paragraph(learner.press("?"));
        assert!(
            hint.starts_with("Hint: use") && hint.matches('.').count() >= 2,
            "{hint}"
        );

        learner.press("?").assert_shows(&[&introduction, &level.idea]);
        learner.press("u").assert_shows(&[&introduction]);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_hint_to_undo_names_the_move_that_spoiled_the_attack() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    for (level, attack, expected) in [
        (
            "figure-8",
            "r2 c1 r3",
            ["undo 2 moves", "since move 2, “Crash” on S1", "still reached S2"],
        ),
        (
            "log",
            "d n1",
            [
                "start afresh",
                "since move 1, “Deliver”",
                "need the stuck message",
            ],
        ),
    ] {
        play_moves(learner.send_command(&format!("learn {level}")), attack)
            .press("?")
            .press("?")
            .assert_shows(&expected);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn an_undo_hint_counts_only_the_remaining_moves() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    play_moves(learner.send_command("learn log"), "d n1 n1")
        .press("?")
        .press("?")
        .assert_shows(&["undo all 3 moves"]);
    learner.press("u").press("?").assert_shows(&["undo both moves"]);
}

#[test]
fn a_move_goes_to_the_selected_server_or_says_why_it_cannot() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    for (level, moves, refused, reason) in [
        (
            "reads",
            "p3 n1",
            "e3",
            "S3 is not the leader, so it refuses reads. Select S1",
        ),
        (
            "who-may-win",
            "p3",
            "n3",
            "S3 is not the leader, so it refuses writes. Select S1",
        ),
        (
            "partition",
            "c1 g2",
            "n3",
            "S3 is a follower, which never takes a write",
        ),
        ("who-may-win", "c3", "n3", "S3 is down. Select S1"),
        ("who-may-win", "c3", "r1", "S1 is running already. Select S3"),
    ] {
        let before = play_moves(learner.send_command(&format!("learn {level}")), moves).trace_hash();
        let toast = play_moves(&mut learner, refused).toast();
        assert!(toast.starts_with(reason), "{toast}");
        assert_eq!(learner.trace_hash(), before);
    }
}

#[test]
fn a_replay_says_that_it_sends_a_write_to_another_server() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    play_moves(learner.send_command("learn partition"), "g2 c3 n1")
        .press("Enter")
        .press("Enter");
    learner.assert_shows(&[
        "Your attack fails",
        "Move 3: S1 does not lead now, so your write goes to S2.",
    ]);
}

#[test]
fn each_true_stall_wins_the_level_of_the_stubborn_leader() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    for attack in [
        "g2 c3 n1", "g2 g3 n1", "p1 g2 n1", "p1 n1 g2", "c1 g2 n2", "g2 c1 n2",
    ] {
        play_moves(learner.send_command("learn partition"), attack).assert_shows(&["★ You won"]);
    }
}

#[test]
fn a_full_disk_blocks_a_write_forever_but_not_with_snapshots() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    play_moves(learner.send_command("learn snapshots"), "c2 r3 n1")
        .assert_shows(&["★ You won", "x=17 → S1: pending"]);
    learner
        .press("Enter")
        .watch_step()
        .assert_shows(&["x=17 → S1: ok"]);

    // Neither time nor a restart helps.
    play_moves(learner.send_command("learn snapshots"), "c2 r3 n1")
        .press("x")
        .send_command("restart 3")
        .run_frames(200);
    let cluster = learner.app.cluster();
    assert!(cluster.now.nanos() > 2_000_000_000 && cluster.nodes[2].failure.is_some());
    assert_eq!(cluster.nodes[0].commit.number(), 16);
}

#[test]
fn the_story_of_figure_8_names_the_lost_write() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    play_moves(learner.send_command("learn figure-8"), "r2 p1 r3 g3")
        .press("x")
        .assert_shows(&["S1 commits x=2: unsafe", "S3 wins term 4"]);
}

#[test]
fn a_win_marks_and_names_the_entries_of_its_harm() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    for (level, name) in [
        ("majority", "x=2"),
        ("one-server", "x=2"),
        ("partition", "x=2"),
        ("who-may-win", "x=2"),
        ("log", "x=3"),
        ("repair", "x=2"),
        ("figure-8", "x=2"),
        ("reads", "x=2"),
        ("retries", "#1 x+b"),
        ("snapshots", "x=17"),
        ("membership", "old + new"),
    ] {
        learner
            .send_command(&format!("learn {level}"))
            .press("s")
            .watch_step();
        let harm = learner.panel().paragraphs.pop().unwrap();
        assert!(
            harm.kind == ParagraphKind::Harm && harm.text.contains(name),
            "{}",
            harm.text
        );

        let screen = learner.screen();
        let mut marked = screen.lines().take(13).flat_map(|line| line.split('[').skip(1));
        assert!(
            marked.any(|cell| cell.split(']').next().unwrap().contains(name)),
            "{screen}"
        );
    }
}

#[test]
fn a_delivered_message_travels_before_it_does_its_harm() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    play_moves(learner.send_command("learn log"), "n1").assert_shows(&["x=2 stuck"]);

    let length = |learner: &Learner| learner.app.cluster().nodes[1].log.last_index().number();
    assert_eq!(length(learner.press("d").assert_shows(&["x=2 ▾"])), 3);
    assert_eq!(length(learner.watch_step()), 2);
    assert!(learner.app.cluster().messages.is_empty());
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_replay_shows_the_events_that_its_result_mentions() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    for (level, sign) in [
        ("one-server", "disk is busy"),
        ("snapshots", "snapshot x=16"),
        ("repair", "logs differ"),
        ("figure-8", "I have x=2"),
        ("log", "Replaying “Deliver”."),
        ("membership", "“Timer” on S1. S1 is removed"),
        ("disk", "★ leader"),
    ] {
        learner.send_command(&format!("learn {level}.same-attack"));
        while learner.app.runs() && !learner.screen_words().contains(sign) {
            // A message can come and go within an ordinary frame of these tests.
            learner.app.tick(Duration::from_millis(5));
        }
        learner.assert_shows(&[sign]);
    }
}

#[test]
fn a_replay_says_why_it_ends_without_a_leader() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    play_moves(learner.send_command("learn membership"), "r1 r2 g2");

    learner.press("Enter").watch_step().assert_shows(&[
        "S2 has too few votes",
        "S3 heard of term 2 from S2, and stepped down",
    ]);
    assert!(learner.app.cluster().leaders().is_empty());
}

#[test]
fn a_log_that_is_only_short_is_never_said_to_differ() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.send_command("learn snapshots.same-attack");

    let mut screen_text = String::new();
    while learner.app.runs() {
        learner.app.tick(Duration::from_millis(20));
        screen_text += &learner.screen_words();
    }
    assert!(screen_text.contains("I'm behind") && !screen_text.contains("logs differ"));
}

#[test]
fn both_leaders_of_a_term_name_the_server_that_voted_twice() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    for (level, moves) in [("one-vote", "g2 p2 g1"), ("disk", "g2 C3 r3 g1")] {
        let screen = play_moves(learner.send_command(&format!("learn {level}")), moves).screen();
        assert_eq!(screen.matches("elected by S3").count(), 2, "{screen}");
    }
}

#[test]
fn undo_restores_the_run_that_the_learner_has_watched() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    for (chapter, _) in levels(&Course::included()) {
        learner.send_command(&format!("learn {}", chapter.name));
        let mut before = Vec::new();
        for word in chapter.steps[0].puzzle.as_ref().unwrap().solution.split(' ') {
            before.push(learner.trace_hash());
            play_moves(&mut learner, word);
        }
        while let Some(hash) = before.pop() {
            assert_eq!(learner.press("u").trace_hash(), hash, "{}", chapter.name);
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_quick_learner_wins_like_a_patient_one() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    for (chapter, _) in levels(&Course::included()) {
        let solution = &chapter.steps[0].puzzle.as_ref().unwrap().solution;
        let open = format!("learn {}", chapter.name);
        let patient = play_moves(learner.send_command(&open), solution).trace_hash();

        // The learner selects the server while the previous move is still playing, and presses the
        // tool's key before or after that move ends.
        for frames in [0, 1, 100] {
            learner.send_command(&open);
            for (key, server) in solution.split(' ').map(|word| word.split_at(1)) {
                if !server.is_empty() {
                    learner.press(server);
                }
                learner.advance_frames(frames);
                learner.press(key);
            }
            let quick = learner.watch_step().assert_shows(&["★ You won"]).trace_hash();
            assert_eq!(quick, patient, "{}", chapter.name);
        }
    }
}

#[test]
fn only_an_unaided_win_in_the_fewest_moves_gets_a_star() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("learn majority")
        .press("s")
        .watch_step()
        .assert_shows(&["This is one solution"]);
    play_moves(learner.press("u"), "c1")
        .press("o")
        .assert_shows(&["○ Three copies"]);

    play_moves(learner.press("Enter"), "n1 p1 n1 c1").assert_shows(&["You won in 4 moves"]);
    learner
        .press("Enter")
        .watch_step()
        .assert_shows(&["moves: 4", "Your attack fails"]);
    learner.press("o").assert_shows(&["✓ Three copies"]);

    play_moves(learner.press("Enter"), "p1 n1 c1")
        .press("o")
        .assert_shows(&["★ Three copies"]);
    learner
        .press("R")
        .assert_shows(&["1 of 14", "log replication, §5.3"]);
}

#[test]
fn the_playground_does_not_contradict_the_first_level() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    play_moves(learner.send_command("learn majority"), "p1 n1 c1")
        .press("x")
        .assert_shows(&["S3", "H returns"]);
    assert!(
        !learner.screen_words().contains("learner"),
        "{}",
        learner.screen()
    );
}

#[test]
fn a_learner_can_pause_and_step_through_a_turn() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.send_command("learn majority").press("n").press("t");
    let now = learner.app.cluster().now;
    assert!(!learner.app.runs() && learner.press(".").app.runs());
    assert!(learner.watch_step().assert_shows(&["Skip"]).app.cluster().now > now);
}

#[test]
fn a_failed_try_says_what_has_happened() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    for (level, moves, reason) in [
        ("figure-8", "c1 r2 r3 g2", "S3's log is more up-to-date"),
        ("snapshots", "c1 g2", "S1 and S3 are down"),
        ("disk", "g1 C3 r3", "knows no vote"),
        ("disk", "g1 g2", "S3 has voted for S1"),
        ("partition", "p1 g2", "S3 ignores that higher term"),
        ("who-may-win", "c3 n1 r3", "S1 sent x=2 to S3"),
        ("majority", "g2", "In this level, S2 can't start an election"),
        ("retries", "n1 c1", "only “Timer” starts an election"),
        ("retries", "n1 n1", "too early to retry"),
        ("majority", &["p1 h"; 25].join(" "), "A try ends after 50 moves"),
    ] {
        play_moves(learner.send_command(&format!("learn {level}")), moves).assert_shows(&[reason]);
    }
}
