//! A lecturer types in logs, and steps from event to event in presenter mode, at 80×24.

use std::path::Path;

use raft_play_files::save::SavedRun;
use raft_play_screen::input::key::{KeyCode, KeyPress};
use raft_play_screen::state::opening::Opening;
use raft_simulator::playground::MachineVtable;

use crate::learner::Learner;

const LOG_REPAIR: &str = "figure-2 / 10 11 12 / S0: 3 / S1: 3 3 4 / S2: 3 3 5 leader t6";

/// Starts a cluster with `logs`, enters presenter mode, and presses the space-separated `keys`.
fn present_logs(folder: &Path, logs: &str, keys: &str) -> Learner {
    let mut learner = Learner::new(folder);
    type_command(&mut learner, &format!("logs {logs}"))
        .press("F5")
        .press_keys(keys);
    learner
}

/// Opens the palette, types `line` key by key, and presses Enter.
fn type_command<'l>(learner: &'l mut Learner, line: &str) -> &'l mut Learner {
    learner.press(":");
    for character in line.chars() {
        learner.app.press_key(KeyPress::plain(KeyCode::Char(character)));
    }
    learner.press("Enter")
}

/// Returns the screen's second row, in which presenter mode describes the latest event.
fn headline(learner: &Learner) -> String {
    learner.screen().lines().nth(1).unwrap().trim().to_owned()
}

fn step_to_next_event(learner: &mut Learner) {
    learner.press("Down").wait_until_paused();
}

/// Steps from event to event until the headline contains `text`.
#[track_caller]
fn step_until_headline<'l>(learner: &'l mut Learner, text: &str) -> &'l mut Learner {
    let mut headlines = Vec::new();
    for _ in 0..120 {
        step_to_next_event(learner);
        headlines.push(headline(learner));
        if headline(learner).contains(text) {
            return learner;
        }
    }
    panic!("no `{text}` in {headlines:#?}");
}

/// Returns the headline and the logs.
fn board_text(learner: &Learner) -> String {
    let screen = learner.screen();
    let rows = screen
        .lines()
        .take(22)
        .skip_while(|row| !row.contains("term commit"));
    let rows: Vec<&str> = rows.filter(|row| !row.is_empty()).collect();
    format!("{}\n{}\n", headline(learner), rows.join("\n"))
}

#[test]
#[ignore = "slow; ./check runs it"]
fn examples_of_public_lectures_play_with_their_numbers() {
    let folder = tempfile::tempdir().unwrap();
    for example in include_str!("blackboard/examples.txt").split("\n\n") {
        let mut lines = example.lines().filter(|line| !line.starts_with('#'));
        let Some(line) = lines.next() else { continue };
        let (logs, keys) = line.split_once("  keys: ").unwrap_or((line, ""));

        let mut learner = present_logs(folder.path(), logs, keys);
        for expected_headline in lines {
            step_until_headline(&mut learner, expected_headline);
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_kind_of_decision_has_its_marks() {
    let folder = tempfile::tempdir().unwrap();
    let mut boards = Vec::new();
    for (logs, keys, headlines) in [
        (
            LOG_REPAIR,
            "n",
            &["S1 refuses", "for S1 to 12", "S1 accepts", "S2 commits"][..],
        ),
        ("4 5 5 / 4 6 6 6 leader", "", &["S1 refuses", "for S1 to 2"]),
        ("4 / 4 6 6 6 leader", "", &["for S1 to 2"]),
        ("1 2 leader / 1 2 / 1 t5", "", &["S3 refuses"]),
        ("1 1 1 1 / 1 2 / 1 2 down", "1 g", &["S2 denies"]),
        ("1 / 1 / 1 down", "1 g 2 g", &["already voted"]),
        (
            "figure-2 1 2 t4 leader / 1 2 / 1 / 1 down / 1 3 down",
            "",
            &["can't commit entry 2"],
        ),
    ] {
        let mut learner = present_logs(folder.path(), logs, keys);
        for expected_headline in headlines {
            boards.push(board_text(step_until_headline(&mut learner, expected_headline)));
        }
    }
    insta::assert_snapshot!(boards.join("\n"));
}

#[test]
fn nothing_is_marked_while_time_runs_or_a_note_asks() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = present_logs(folder.path(), LOG_REPAIR, "");
    assert!(board_text(step_until_headline(&mut learner, "refuses")).contains('['));
    assert!(!board_text(learner.press("Space")).contains('['));
    assert!(headline(&learner).starts_with("S2 leads term 6"));

    learner.send_command("open figure-8").send_command("fire-timer 5");
    for _ in 0..12 {
        step_to_next_event(&mut learner);
        assert!(learner.app.frame_input().view.notes.ask() && !board_text(&learner).contains(']'));
    }
}

#[test]
fn stepping_back_shows_the_same_boards() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = present_logs(folder.path(), LOG_REPAIR, "n");
    let mut boards = Vec::new();
    for _ in 0..10 {
        step_to_next_event(&mut learner);
        boards.push(board_text(&learner));
    }

    for _ in 0..30 {
        boards.retain(|earlier_board| *earlier_board != board_text(&learner));
        learner.press("Up");
    }
    assert_eq!(boards, Vec::<String>::new());
}

#[test]
fn saves_and_codes_keep_the_setting_and_the_labels() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = present_logs(folder.path(), LOG_REPAIR, "n");
    step_until_headline(&mut learner, "S1 refuses")
        .send_command("save mine")
        .press("y");
    learner.app.leave().unwrap();

    let code = learner.app.shared().unwrap().to_owned();
    for opening in [Opening::Name("mine".to_owned()), Opening::Code(code)] {
        let mut learner = Learner::from_opening(folder.path(), opening, None);
        step_until_headline(learner.press("F5"), "S2 lowers nextIndex for S1 to 12")
            .assert_shows(&["Figure 2", "S0 ● follower"]);
        assert!(!board_text(&learner).contains(" 9 "), "{}", board_text(&learner));
    }
}

#[test]
fn only_new_content_raises_the_version_of_a_save() {
    for (text, version) in [
        ("(nodes: 3)", 2),
        ("(nodes: 3, settings: (figure_2: On))", 5),
        ("(nodes: \"A: 1 / B: 1\")", 5),
    ] {
        let run = SavedRun::parse(text, "", MachineVtable::key_value()).unwrap();
        let written = run.text(1 << 20).unwrap();
        assert!(written.contains(&format!("version: {version},")), "{written}");
        assert_eq!(
            SavedRun::parse(&written, "", MachineVtable::key_value()).unwrap(),
            run
        );
    }
}

#[test]
fn a_scene_file_accepts_the_notation_of_the_logs_command() {
    let folder = tempfile::tempdir().unwrap();
    let write =
        |logs: &str| std::fs::write(folder.path().join("mine.ron"), format!("(nodes: {logs:?})")).unwrap();
    let path = folder.path().join("mine.ron").display().to_string();

    write(LOG_REPAIR);
    let mut learner = Learner::from_opening(folder.path(), Opening::Name(path.clone()), None);
    step_until_headline(
        learner.send_command("pause").press("F5"),
        "S1 refuses: its entry 12 has term 4",
    );

    write("slot: 1 2 3 / Ada: 1 1 2");
    assert!(
        learner
            .send_command(&format!("open {path}"))
            .toast()
            .contains("Write `index:`")
    );
}

#[test]
fn commands_and_questions_use_the_names_on_the_screen() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = present_logs(folder.path(), "S0: 1 1 / S1: 1 / S2: 1 1", "");
    type_command(&mut learner, "crash S1").assert_shows(&["S1 ✗ down", "S0 ● follower", "S2 ● follower"]);
    type_command(&mut learner, "possible S1 leads next")
        .assert_shows(&["Can S1 be the next leader? Never. S0 S2 have"]);

    type_command(&mut learner, "logs (a) 1 1 / (b) 1 / (c) 1 1");
    type_command(&mut learner, "possible c leads next").assert_shows(&["Yes. (c) wins", "(c) times out"]);
    type_command(&mut learner, "possible which entries are safe?")
        .assert_shows(&["not understood", "(b) can't lead next"]);
}

#[test]
fn a_filter_limits_stepping_to_one_follower() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = present_logs(folder.path(), LOG_REPAIR, "/ S 0 Enter");
    for _ in 0..3 {
        step_to_next_event(&mut learner);
        let event = headline(&learner);
        assert!(
            event.contains("S0") && !event.contains("S1"),
            "{}",
            learner.screen()
        );
    }
}

#[test]
fn figure_2_command_restarts_the_run_without_extensions() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = present_logs(folder.path(), "A: 1 1 1 1 2 leader / B: 1", "");
    step_until_headline(&mut learner, "nextIndex for B to 2");

    type_command(&mut learner, "figure-2");
    step_until_headline(&mut learner, "nextIndex for B to 5").assert_shows(&["plain Figure 2"]);
    type_command(&mut learner, "figure-2 off");
    step_until_headline(&mut learner, "A lowers").assert_shows(&["nextIndex for B to 2"]);

    // `nodes 3` would draw a random seed, and some seeds elect no leader in time.
    learner.app.open(Opening::New(Some(3), Some(1))).unwrap();
    learner.send_command("figure-2").run_frames(80);
    let cluster = learner.app.cluster();
    assert!(cluster.leaders().len() == 1 && cluster.nodes.iter().all(|node| node.log.is_empty()));
}

#[test]
fn cards_show_votes_and_the_client_appears_with_its_first_request() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = present_logs(folder.path(), "1 / 1 / 1 / 1 / 1", "2 g");
    step_until_headline(&mut learner, "votes for S2").assert_shows(&["voted for S2"]);
    assert!(
        !step_until_headline(&mut learner, "commits")
            .screen_words()
            .contains("client")
    );
    assert!(!learner.screen_words().contains("voted for"));
    learner.press("n").assert_shows(&["client"]);
}

#[test]
fn the_story_names_entries_without_commands_by_their_position() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = present_logs(folder.path(), "1 1 4 leader / 1 1 2 2 3 / 1 1", "F5");
    step_until_headline(&mut learner, "It deletes entries 3–5");

    let screen = learner.screen_at_size(140, 24);
    assert!(screen.contains("S2 deletes entries 3–5 (terms 2 to 3)") && !screen.contains("no-op"));
}

#[test]
fn stepping_stops_at_an_election_win() {
    let folder = tempfile::tempdir().unwrap();
    step_until_headline(
        &mut present_logs(folder.path(), "1 / 1 / 1", "2 g"),
        "S2 leads term 2, elected by",
    );
}

#[test]
fn stepping_stops_at_a_late_append_request() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = present_logs(folder.path(), "figure-2 1 1 1 leader / 1 / 1 1 1 down", "");
    step_until_headline(&mut learner, "for S2 to 2");
    learner.press("m").press("f").press("Esc").press("n").press("n");
    step_until_headline(&mut learner, "commits entry 5")
        .press("m")
        .press("r")
        .press("Esc");
    step_until_headline(
        &mut learner,
        "S2 accepts a late request that ends at entry 3. It keeps entries 4–5.",
    )
    .assert_shows(&["sent with nextIndex 2"]);
}

#[test]
fn a_board_can_leave_servers_out() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    type_command(&mut learner, "logs 1 1 3 3 leader / 1 1 2 2");
    assert!(
        learner
            .toast()
            .starts_with("These logs occur only in a larger cluster.")
    );

    type_command(&mut learner, "logs 1 1 3 3 leader / 1 1 2 2 / ?");
    learner.assert_shows(&["This state is possible.", "S3 ● follower"]);
    type_command(&mut learner, "possible").assert_shows(&["Can this state occur? Yes."]);

    type_command(&mut learner, "logs 1 2 c2 / 1 3 c2");
    assert!(learner.toast().starts_with("Raft can't reach this state."));
}

#[test]
fn copies_are_not_counted_for_entries_before_the_first_column() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    type_command(&mut learner, "logs index: 10 / 3 3 t4 leader / 3 / 3");
    assert!(
        !step_until_headline(&mut learner, "refuses")
            .screen_words()
            .contains("knows of")
    );
}

#[test]
fn a_restarted_run_says_that_the_data_folder_is_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let mut learner = Learner::from_opening(folder.path(), Opening::New(Some(3), Some(1)), Some(data));
    type_command(&mut learner, "figure-2")
        .assert_shows(&["plain Figure 2", "your data folder stays as it is"]);
}
