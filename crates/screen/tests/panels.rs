//! Clients, values, the panel of a task and the list of scenes, at 80×24.

use crate::learner::Learner;

impl Learner {
    /// Returns the values of `x` on the servers' cards, sorted, e.g. `["x=1", "x=2"]`.
    fn card_values(&self) -> Vec<String> {
        let screen = self.screen();
        let rows = screen.lines().take_while(|row| !row.contains("╭ Logs"));
        let cells = rows.flat_map(|row| row.split(['│', '┃']));
        let texts = cells.map(|text| text.trim_matches([' ', '★', '●']));

        let mut values: Vec<String> = texts
            .map(|text| text.trim_end_matches(" slow disk"))
            .filter(|text| text.starts_with("x=") && !text.contains(' '))
            .map(str::to_owned)
            .collect();
        values.sort();
        values
    }
}

#[test]
fn the_picture_shows_a_read_that_an_old_leader_cannot_answer() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("open stale-read")
        .run_frames(30)
        .send_command("propose 2 x=2")
        .assert_shows(&["client x=2 → S2: pending"]);
    learner
        .run_frames(20)
        .send_command("read 1 x")
        .run_frames(10)
        .assert_shows(&["client x=2 → S2: ok", "client read x → S1: pending"]);
    assert_eq!(
        learner.card_values(),
        ["x=1", "x=2", "x=2"],
        "{}",
        learner.screen()
    );
}

#[test]
fn the_picture_shows_a_command_that_is_applied_twice() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("open duplicate-command")
        .assert_shows(&["╭ client", "x+a", "pending"]);
    learner
        .send_command("crash 2")
        .run_frames(50)
        .send_command("retry")
        .run_frames(20)
        .assert_shows(&["x+a → S2: no answer", "x+a again → S1: aa"]);
    assert_eq!(learner.card_values(), ["x=aa", "x=aa"], "{}", learner.screen());
}

#[test]
fn five_servers_show_their_values_and_the_client() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .run_frames(40)
        .press("n")
        .run_frames(20)
        .assert_shows(&["client x=1", ": ok"]);
    assert_eq!(learner.card_values(), ["x=1"; 5], "{}", learner.screen());
}

#[test]
fn a_hidden_answer_hides_values_and_what_the_client_was_told() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("open lost-entry")
        .send_command("propose 1 x=1")
        .run_frames(6)
        .press("PgDn");
    assert!(learner.app.frame_input().view.notes.hide_answer());
    assert!(learner.card_values().is_empty());
    learner.assert_shows(&["client x=1 → S1: ?"]);
    learner.press("PgDn").assert_shows(&["client x=1 → S1: ok"]);
    assert_ne!(learner.card_values().len(), 0, "{}", learner.screen());
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_panel_follows_the_goals_and_the_answers() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.send_command("open task lost-value").assert_shows(&[
        "Task · no name yet",
        "✗ There are two leaders",
        "2 open questions",
    ]);
    learner.send_command("student Ada").assert_shows(&["Task · Ada"]);
    learner
        .run_frames(40)
        .press("p")
        .press("Enter")
        .run_frames(80)
        .assert_shows(&["✓ There are two leaders"]);
    learner
        .press("G")
        .press("2")
        .press("3")
        .press("Enter")
        .assert_shows(&["not checked here: 3"])
        .press("Esc")
        .assert_shows(&["1 open question"]);
    assert_eq!(learner.app.frame_input().view.notes.steps.len(), 3);
    let file = &learner.app.frame_input().view.assignment.as_ref().unwrap().file;
    assert_eq!(file, "lost-value-Ada.ron");
    assert!(
        learner
            .send_command("open five-nodes")
            .app
            .frame_input()
            .view
            .assignment
            .is_none()
    );
}

#[test]
fn scenes_are_found_by_what_they_show() {
    let folder = tempfile::tempdir().unwrap();
    for (query, scene, other) in [
        ("snapshot", "behind-compaction", "figure-7"),
        ("Snapshots", "behind-compaction", "figure-7"),
        ("old partition", "stale-read", "split-vote"),
        ("leader partition", "minority-leader", "slow-network"),
    ] {
        let mut learner = Learner::new(folder.path());
        learner.press("o");
        learner
            .app
            .update(raft_play_screen::state::action::Action::Paste(query.to_owned()));
        assert!(
            !learner.assert_shows(&[scene]).screen_words().contains(other),
            "{query}"
        );
    }
}

#[test]
fn the_buttons_of_a_clicker_turn_a_lecture_and_never_leave_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let notes = |learner: &mut Learner| learner.app.frame_input().view.notes.clone();
    let first = notes(learner.send_command("lecture election"));
    for (forward, back) in [("Right", "Left"), ("Down", "Up")] {
        assert_ne!(
            notes(learner.press(forward).press(forward).press(forward)),
            first,
            "{forward}"
        );
        assert_eq!(
            notes(learner.press(back).press(back).press(back)),
            first,
            "{back}"
        );
    }
    assert_eq!(
        notes(
            learner
                .press("F5")
                .press("Esc")
                .press("F5")
                .press("Esc")
                .press("Esc")
        ),
        first
    );
    assert!(learner.app.frame_input().view.presents);
    assert!(!learner.send_command("presenter").app.frame_input().view.presents);
}

#[test]
fn a_joint_configuration_has_words_and_only_the_copies_of_voters_count() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("open naive-swap")
        .send_command("voters 3,4,5 force")
        .assert_shows(&["old: S1 S2 S3, needs 2 has 0", "new: S3 S4 S5, needs 2 has 0"])
        .run_frames(40)
        .send_command("propose 3 x=1")
        .assert_shows(&["2 old + new", "2 new voters"]);
}

#[test]
fn a_confirmed_write_is_lost_only_when_another_entry_has_its_place() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("open lost-entry")
        .send_command("propose 1 x=1")
        .run_frames(6);
    learner.assert_shows(&["x=1 at S1: committed, 0 copies"]);

    learner
        .send_command("power-cut 1,2,3")
        .send_command("restart 2,3")
        .run_frames(200);
    let screen = learner.screen_at_size(120, 50);
    assert!(
        screen.contains("x=1 is lost, although the client got ok"),
        "{screen}"
    );
}
