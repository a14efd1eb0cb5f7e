//! A lecturer types the logs of a slide, and goes from event to event in presenter mode, at 80×24.

use std::path::Path;

use raft_play_files::save::SavedRun;
use raft_play_screen::input::key::{KeyCode, KeyPress};
use raft_play_screen::state::opening::Opening;

use crate::learner::Learner;

const REPAIR: &str = "figure-2 / 10 11 12 / S0: 3 / S1: 3 3 4 / S2: 3 3 5 leader t6";

fn presents(folder: &Path, logs: &str, keys: &str) -> Learner {
    let mut learner = Learner::new(folder);
    types(&mut learner, &format!("logs {logs}")).press("F5");
    for key in keys.split_whitespace() {
        learner.press(key);
    }
    learner
}

fn types<'l>(learner: &'l mut Learner, line: &str) -> &'l mut Learner {
    learner.press(":");
    for key in line.chars() {
        learner.app.press_key(KeyPress::plain(KeyCode::Char(key)));
    }
    learner.press("Enter")
}

fn headline(learner: &Learner) -> String {
    learner.screen().lines().nth(1).unwrap().trim().to_owned()
}

fn step(learner: &mut Learner) {
    learner.press("Down");
    while learner.app.runs() {
        learner.frame();
    }
}

#[track_caller]
fn steps_to<'l>(learner: &'l mut Learner, words: &str) -> &'l mut Learner {
    let mut told = Vec::new();
    for _ in 0..120 {
        step(learner);
        told.push(headline(learner));
        if headline(learner).contains(words) {
            return learner;
        }
    }
    panic!("no `{words}` in {told:#?}");
}

/// Returns the headline and the logs.
fn board(learner: &Learner) -> String {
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

        let mut learner = presents(folder.path(), logs, keys);
        for words in lines {
            steps_to(&mut learner, words);
        }
    }
}

#[test]
fn each_kind_of_decision_has_its_marks() {
    let folder = tempfile::tempdir().unwrap();
    let mut boards = Vec::new();
    for (logs, keys, moments) in [
        (
            REPAIR,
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
        let mut learner = presents(folder.path(), logs, keys);
        for words in moments {
            boards.push(board(steps_to(&mut learner, words)));
        }
    }
    insta::assert_snapshot!(boards.join("\n"));
}

#[test]
fn nothing_is_marked_while_time_runs_or_a_note_asks() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = presents(folder.path(), REPAIR, "");
    assert!(board(steps_to(&mut learner, "refuses")).contains('['));
    assert!(!board(learner.press("Space")).contains('['));
    assert!(headline(&learner).starts_with("S2 leads term 6"));

    learner.command("open figure-8").command("fire-timer 5");
    for _ in 0..12 {
        step(&mut learner);
        assert!(learner.app.scene().view.notes.ask() && !board(&learner).contains(']'));
    }
}

#[test]
fn the_way_back_shows_the_same_boards() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = presents(folder.path(), REPAIR, "n");
    let mut boards = Vec::new();
    for _ in 0..10 {
        step(&mut learner);
        boards.push(board(&learner));
    }

    for _ in 0..30 {
        boards.retain(|seen| *seen != board(&learner));
        learner.press("Up");
    }
    assert_eq!(boards, Vec::<String>::new());
}

#[test]
fn saves_and_codes_keep_the_setting_and_the_labels() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = presents(folder.path(), REPAIR, "n");
    steps_to(&mut learner, "S1 refuses")
        .command("save mine")
        .press("y");
    learner.app.leave().unwrap();

    let code = learner.app.shared().unwrap().to_owned();
    for opening in [Opening::Name("mine".to_owned()), Opening::Code(code)] {
        let mut learner = Learner::opens(folder.path(), opening, None);
        steps_to(learner.press("F5"), "S2 lowers nextIndex for S1 to 12")
            .sees(&["Figure 2", "S0 ● follower"]);
        assert!(!board(&learner).contains(" 9 "), "{}", board(&learner));
    }
}

#[test]
fn only_new_content_raises_the_version_of_a_save() {
    for (text, version) in [
        ("(nodes: 3)", 2),
        ("(nodes: 3, settings: (figure_2: On))", 5),
        ("(nodes: \"A: 1 / B: 1\")", 5),
    ] {
        let run = SavedRun::parse(text, "").unwrap();
        let written = run.text(1 << 20).unwrap();
        assert!(written.contains(&format!("version: {version},")), "{written}");
        assert_eq!(SavedRun::parse(&written, "").unwrap(), run);
    }
}

#[test]
fn a_file_takes_the_logs_of_a_board() {
    let folder = tempfile::tempdir().unwrap();
    let write =
        |logs: &str| std::fs::write(folder.path().join("mine.ron"), format!("(nodes: {logs:?})")).unwrap();
    let path = folder.path().join("mine.ron").display().to_string();

    write(REPAIR);
    let mut learner = Learner::opens(folder.path(), Opening::Name(path.clone()), None);
    steps_to(
        learner.command("pause").press("F5"),
        "S1 refuses: its entry 12 has term 4",
    );

    write("slot: 1 2 3 / Ada: 1 1 2");
    assert!(
        learner
            .command(&format!("open {path}"))
            .toast()
            .contains("Write `index:`")
    );
}

#[test]
fn commands_and_questions_use_the_names_on_the_screen() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = presents(folder.path(), "S0: 1 1 / S1: 1 / S2: 1 1", "");
    types(&mut learner, "crash S1").sees(&["S1 ✗ down", "S0 ● follower", "S2 ● follower"]);
    types(&mut learner, "possible S1 leads next").sees(&["Can S1 be the next leader? Never. S0 S2 have"]);

    types(&mut learner, "logs (a) 1 1 / (b) 1 / (c) 1 1");
    types(&mut learner, "possible c leads next").sees(&["Yes. (c) wins", "(c) times out"]);
    types(&mut learner, "possible which entries are safe?").sees(&["not understood", "(b) can't lead next"]);
}

#[test]
fn a_filter_follows_one_follower() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = presents(folder.path(), REPAIR, "/ S 0 Enter");
    for _ in 0..3 {
        step(&mut learner);
        let told = headline(&learner);
        assert!(
            told.contains("S0") && !told.contains("S1"),
            "{}",
            learner.screen()
        );
    }
}

#[test]
fn a_run_begins_again_as_plain_figure_2() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = presents(folder.path(), "A: 1 1 1 1 2 leader / B: 1", "");
    steps_to(&mut learner, "nextIndex for B to 2");

    types(&mut learner, "figure-2");
    steps_to(&mut learner, "nextIndex for B to 5").sees(&["plain Figure 2"]);
    types(&mut learner, "figure-2 off");
    steps_to(&mut learner, "A lowers").sees(&["nextIndex for B to 2"]);

    learner.command("nodes 3").command("figure-2").run(80);
    let cluster = learner.app.scene().snapshot;
    assert!(cluster.leaders().len() == 1 && cluster.nodes.iter().all(|node| node.log.is_empty()));
}

#[test]
fn cards_show_votes_and_the_client_comes_with_its_request() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = presents(folder.path(), "1 / 1 / 1 / 1 / 1", "2 g");
    steps_to(&mut learner, "votes for S2").sees(&["voted for S2"]);
    assert!(!steps_to(&mut learner, "commits").words().contains("client"));
    assert!(!learner.words().contains("voted for"));
    learner.press("n").sees(&["client"]);
}

#[test]
fn the_story_names_entries_without_commands_by_their_position() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = presents(folder.path(), "1 1 4 leader / 1 1 2 2 3 / 1 1", "F5");
    steps_to(&mut learner, "It deletes entries 3–5");

    let told = learner
        .draw(140, 24)
        .content
        .iter()
        .map(|cell| cell.symbol().to_owned())
        .collect::<String>();
    assert!(told.contains("S2 deletes entries 3–5 (terms 2 to 3)") && !told.contains("no-op"));
}

#[test]
fn a_win_is_a_step() {
    let folder = tempfile::tempdir().unwrap();
    steps_to(
        &mut presents(folder.path(), "1 / 1 / 1", "2 g"),
        "S2 leads term 2, elected by",
    );
}

#[test]
fn a_late_request_is_a_step() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = presents(folder.path(), "figure-2 1 1 1 leader / 1 / 1 1 1 down", "");
    steps_to(&mut learner, "for S2 to 2");
    learner.press("m").press("f").press("Esc").press("n").press("n");
    steps_to(&mut learner, "commits entry 5")
        .press("m")
        .press("r")
        .press("Esc");
    steps_to(
        &mut learner,
        "S2 accepts a late request that ends at entry 3. It keeps entries 4–5.",
    )
    .sees(&["sent with nextIndex 2"]);
}

#[test]
fn a_board_can_leave_servers_out() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    types(&mut learner, "logs 1 1 3 3 leader / 1 1 2 2");
    assert!(
        learner
            .toast()
            .starts_with("These logs occur only in a larger cluster.")
    );

    types(&mut learner, "logs 1 1 3 3 leader / 1 1 2 2 / ?");
    learner.sees(&["This state is possible.", "S3 ● follower"]);
    types(&mut learner, "possible").sees(&["Can this state occur? Yes."]);

    types(&mut learner, "logs 1 2 c2 / 1 3 c2");
    assert!(learner.toast().starts_with("Raft can't reach this state."));
}

#[test]
fn no_count_is_about_an_entry_before_the_first_column() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    types(&mut learner, "logs index: 10 / 3 3 t4 leader / 3 / 3");
    assert!(!steps_to(&mut learner, "refuses").words().contains("knows of"));
}

#[test]
fn a_run_that_begins_again_says_that_it_leaves_the_data_folder() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let mut learner = Learner::opens(folder.path(), Opening::New(Some(3), Some(1)), Some(data));
    types(&mut learner, "figure-2").sees(&["plain Figure 2", "your data folder stays as it is"]);
}
