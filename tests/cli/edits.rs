//! Logs that the user pastes or edits.

use std::fs;

use raft_play_screen::cluster::story::TimeDirection;
use raft_play_screen::state::action::{Action, DialogKind, LogEdit};
use raft_simulator::fuzz::Random;

use crate::common::actions::action;
use crate::common::learner::Learner;

#[test]
fn pasted_logs_keep_their_lines() {
    let folder = tempfile::tempdir().unwrap();
    for text in [
        "S1: 5 6 7\nS2: 5 8\nS3: 5 8",
        "5 6 7\r5 8\r5 8\r",
        "\r\n\t1\t2\t3\r\nS1:\t5\t6\t7\r\n\r\nS2:\t5\t8\r\nS3:\t5\t8\r\n",
    ] {
        let mut app = Learner::with_seed(folder.path(), 1).app;
        app.update(Action::Ask(DialogKind::Palette("logs ")));
        app.update(Action::Paste(text.to_owned()));
        app.update(Action::Confirm);

        let nodes = app.cluster().nodes.iter();
        let logs: Vec<Vec<u64>> = nodes
            .map(|node| node.log.iter().map(|(_, entry)| entry.term.number()).collect())
            .collect();
        assert_eq!(logs, [vec![5, 6, 7], vec![5, 8], vec![5, 8]], "{text:?}");
    }
}

#[test]
fn an_edited_scene_is_saved_with_its_title_and_notes() {
    let folder = tempfile::tempdir().unwrap();
    let scene = r#"(title: "Mine", notes: ["First", "Second"], then: [(at: 1, do: Crash(1))],
        nodes: [(log: [(1, "x=7")]), (term: 1), (term: 1)])"#;
    fs::write(folder.path().join("own.ron"), scene).unwrap();

    let mut screen = Learner::load(folder.path(), "own");
    screen
        .does("notes on; node 2; point")
        .app
        .update(Action::EditLogs(LogEdit::Append));
    assert_eq!(screen.app.frame_input().view.notes.current, 1);
    screen.does("save edited");

    let mut screen = Learner::load(folder.path(), "edited");
    let input = screen.app.frame_input();
    assert_eq!(
        (input.view.title.as_deref(), input.view.notes.steps.len()),
        (Some("Mine"), 2)
    );
    assert_eq!(input.cluster.nodes[1].log, input.cluster.nodes[0].log);
    assert!(!screen.does("1100").app.cluster().nodes[0].is_up());
}

#[test]
#[ignore = "slow; ./check runs it"]
fn an_edit_at_any_moment_changes_only_its_server() {
    let mut edits = 0;
    for seed in 0..60 {
        let folder = tempfile::tempdir().unwrap();
        let mut random = Random::new(seed, 0);
        let mut screen = Learner::with_seed(folder.path(), seed);
        screen.does("400");
        for turn in 0..5 {
            screen.does(&format!(
                "{}; {}",
                action(&mut random, 5, turn),
                random.one_of(&[0, 13, 200])
            ));
        }

        let before = screen.app.cluster().clone();
        let id = 1 + random.below(5);
        let edit = random.one_of(&[
            LogEdit::Append,
            LogEdit::Delete,
            LogEdit::Term(TimeDirection::Forward),
        ]);
        screen
            .does(&format!("node {id}"))
            .app
            .update(Action::EditLogs(edit));
        if screen.error().starts_with("Only logs without") {
            continue;
        }
        edits += 1;

        let after = screen.app.cluster();
        assert_ne!(
            after.trace_hash,
            before.trace_hash,
            "seed {seed}: {}",
            screen.error()
        );
        assert_eq!((&after.settings, &after.cut), (&before.settings, &before.cut));
        for (old, new) in before.nodes.iter().zip(&after.nodes) {
            assert_eq!(old.condition, new.condition);
            assert_eq!(
                std::mem::discriminant(&old.role),
                std::mem::discriminant(&new.role)
            );
            assert!(old.log.iter().zip(new.log.iter()).all(|(old, new)| old == new));
            if old.id.number() != id {
                assert_eq!(
                    (&old.log, old.term, old.vote, old.commit),
                    (&new.log, new.term, new.vote, new.commit)
                );
            }
        }

        // The cluster goes on from there.
        screen.does("300");
        let failures = screen
            .app
            .cluster()
            .nodes
            .iter()
            .filter_map(|node| node.failure.as_ref());
        assert_eq!(
            failures
                .filter(|text| text.contains("internal"))
                .collect::<Vec<_>>(),
            [""; 0],
            "seed {seed}"
        );
    }
    assert!(edits > 20, "{edits}");
}
