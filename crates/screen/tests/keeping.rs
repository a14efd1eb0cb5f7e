//! The user's work is never lost, no matter what is opened next or how the program ends.

mod pairs;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use raft_play_screen::app::AppRequest;
use raft_play_screen::cluster::clock::Clock;
use raft_play_screen::state::action::{Action, Exit};
use raft_play_screen::state::opening::Opening;
use raft_play_screen::state::view::Pace;
use raft_simulator::fuzz::Random;

use self::pairs::Host as _;
use crate::learner::Learner;

/// A temporary folder for saves and data, which outlives several starts of the program.
struct Home(tempfile::TempDir);

impl Default for Home {
    fn default() -> Self {
        // Prefer a RAM disk. On a real disk, the tests would spend most of their time in syncs.
        let in_memory = tempfile::tempdir_in("/dev/shm");
        Self(
            in_memory
                .or_else(|_| tempfile::tempdir())
                .expect("a folder can be made"),
        )
    }
}

impl pairs::Host for Home {
    fn start(&self) -> pairs::Screen {
        self.start_user().app
    }

    fn saves(&self) -> Vec<String> {
        let files = read_files_recursively(&self.0.path().join("state")).into_values();
        files
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
            .collect()
    }
}

impl Home {
    /// Starts the program with a new cluster.
    fn start_user(&self) -> Learner {
        Learner::new(self.0.path())
    }

    /// Starts the program with the save or scene `name`.
    fn start_with_save(&self, name: &str) -> Learner {
        Learner::from_opening(self.0.path(), Opening::Name(name.to_owned()), None)
    }

    /// Starts the program with a cluster that keeps its files in the data folder.
    fn start_with_data_folder(&self) -> Learner {
        Learner::from_opening(
            self.0.path(),
            Opening::New(None, Some(1)),
            Some(self.0.path().join("data")),
        )
    }

    fn read_data_folder(&self) -> BTreeMap<PathBuf, Vec<u8>> {
        read_files_recursively(&self.0.path().join("data"))
    }

    fn data_folder_contains(&self, value: &str) -> bool {
        self.read_data_folder()
            .values()
            .any(|bytes| String::from_utf8_lossy(bytes).contains(value))
    }

    fn any_save_contains(&self, text: &str) -> bool {
        self.saves().iter().any(|save| save.contains(text))
    }
}

/// Returns the contents of all files in `folder` and its subfolders. A missing folder has no files.
fn read_files_recursively(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = std::fs::read_dir(folder)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path());

    let mut files = BTreeMap::new();
    for path in paths {
        if let Ok(bytes) = std::fs::read(&path) {
            files.insert(path, bytes);
        } else {
            files.extend(read_files_recursively(&path));
        }
    }
    files
}

impl Learner {
    /// Lets `seconds` pass, and waits until any automatic save that became due has been written.
    fn wait_for_autosave(&mut self, seconds: u64) -> &mut Self {
        self.app.tick(Duration::from_secs(seconds));
        self.app.tick(Duration::ZERO);

        // The app polls a running save every 50 ms. No other timeout has that length.
        while self.app.frame_input().view.pace == Pace::Paused
            && self.app.rests_for() == Some(Duration::from_millis(50))
        {
            std::thread::yield_now();
            self.app.tick(Duration::ZERO);
        }
        self
    }

    /// Returns the names and descriptions of the automatic saves.
    fn list_autosaves(&self) -> Vec<String> {
        let rows = self
            .app
            .saves()
            .into_iter()
            .filter(|row| row.origin.starts_with("20"));
        rows.map(|row| format!("{} {}", row.name, row.title)).collect()
    }

    /// Quits the program, and returns its parting message.
    fn quit(mut self) -> String {
        self.app.leave().expect("it saves")
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_pair_of_openings_loses_work() {
    pairs::no_pair_loses_work::<Home>();
}

#[test]
fn other_files_in_a_servers_folder_survive_undo() {
    let home = Home::default();
    let mut user = home.start_with_data_folder();
    user.send_command("wait 1s")
        .send_command("write x=1")
        .send_command("wait 100ms");
    user.send_command("write x=2").send_command("wait 100ms");
    let notes = home.0.path().join("data/S1/notes.txt");
    std::fs::write(&notes, "mine").unwrap();

    user.send_command("undo")
        .send_command("write x=3")
        .send_command("wait 100ms");
    user.quit();
    assert!(home.data_folder_contains("x=3"));
    assert_eq!(std::fs::read_to_string(notes).unwrap(), "mine");
}

#[test]
fn work_is_saved_during_a_long_wait_and_the_run_stays_the_same() {
    /// Each reading takes 5 ms, so a wait with hundreds of events takes seconds.
    const SLOW_CLOCK: Clock = Clock(|| {
        static READINGS: AtomicU64 = AtomicU64::new(0);
        Duration::from_millis(5 * READINGS.fetch_add(1, Ordering::Relaxed))
    });

    for wait in ["wait 3s", "until time 4 s"] {
        let play = |clock| {
            let home = Home::default();
            let mut user = home.start_user();
            user.send_command("wait 1s").app.save_automatically(clock);
            user.send_command("write marker=7").send_command(wait);
            let trace_hash = user.trace_hash();

            // The program ends without a tick, and without saving on exit.
            drop(user);
            (trace_hash, home.any_save_contains("marker=7"))
        };
        let (trace_hash, _) = play(Clock::STOPPED);
        assert_eq!(play(SLOW_CLOCK), (trace_hash, true), "{wait}");
    }
}

#[test]
fn a_series_of_log_edits_makes_one_autosave() {
    let home = Home::default();
    let mut user = home.start_user();
    user.run_frames(40).send_command("partition 1,2|3,4,5");
    let work_hash = user.trace_hash();
    user.press("e");
    for _ in 0..4 {
        user.press("a").wait_for_autosave(2);
    }
    assert_eq!(
        user.list_autosaves(),
        [
            "last Your logs: 5 servers, partitioned",
            "previous 5 servers, 1 action, partitioned"
        ]
    );
    let count_entries = |user: &Learner| {
        user.app
            .cluster()
            .nodes
            .iter()
            .map(|node| node.log.last_index().number())
            .sum::<u64>()
    };
    let edited = count_entries(&user);
    for undone in 1..4 {
        assert_eq!(count_entries(user.send_command("undo")), edited - undone);
    }
    assert_eq!(
        count_entries(user.send_command("redo").send_command("redo")),
        edited - 1
    );
    assert_eq!(
        count_entries(user.send_command("undo").send_command("undo")),
        edited - 3
    );
    assert_eq!(user.send_command("undo").trace_hash(), work_hash);
    assert_eq!(home.start_with_save("previous-2").trace_hash(), work_hash);
}

#[test]
fn a_data_folder_is_not_changed_by_other_clusters() {
    let home = Home::default();
    let mut user = home.start_with_data_folder();
    user.run_frames(40).send_command("propose x=mine").run_frames(10);
    let original_files = home.read_data_folder();
    assert!(home.data_folder_contains("x=mine"));
    for command in [
        "undo",
        "redo",
        "go 0.1",
        "possible S1 leads next",
        "branch main",
        "open figure-8",
        "crash 2",
        "lecture election",
        "nodes 3",
    ] {
        user.send_command(command);
        assert!(home.read_data_folder() == original_files, "{command}");
    }
    drop(user);

    let mut user = home.start_with_data_folder();
    user.run_frames(40)
        .send_command("open figure-8")
        .send_command("undo")
        .send_command("propose x=again")
        .run_frames(10);
    assert!(
        home.data_folder_contains("x=mine") && home.data_folder_contains("x=again"),
        "`u` returns to the folder"
    );
    user.send_command("undo")
        .send_command("propose x=other")
        .run_frames(10);
    assert!(
        home.data_folder_contains("x=other") && !home.data_folder_contains("x=again"),
        "the user has acted in the past"
    );
    user.send_command("branch main").run_frames(10);
    assert!(
        home.data_folder_contains("x=other"),
        "watching another branch is no action"
    );
}

#[test]
fn a_task_ends_a_lecture() {
    let home = Home::default();
    let mut user = home.start_user();
    user.send_command("lecture election")
        .send_command("open task lost-value")
        .assert_shows(&["--lecture election"]);
    let homework = user.send_command("partition 1|2,3,4,5").trace_hash();
    assert_eq!(user.press("PgDn").wait_for_autosave(2).trace_hash(), homework);
    assert_eq!(
        (
            user.app.next_turn(),
            home.start_with_save("unfinished-lost-value").trace_hash()
        ),
        (None, homework)
    );
}

#[test]
fn a_lecture_saves_the_lecturer_s_actions_and_not_its_scenes() {
    let home = Home::default();
    let mut user = home.start_user();
    user.send_command("lecture election");
    for _ in 0..4 {
        user.press("PgDn").wait_for_autosave(9);
    }
    assert_eq!(user.list_autosaves(), [""; 0]);
    user.send_command("propose 5 x=mine").wait_for_autosave(2);
    assert!(home.any_save_contains("x=mine"));
    user.send_command("open figure-7")
        .send_command("crash 6")
        .press("PgUp");
    assert_eq!(
        user.app.frame_input().view.title.as_deref(),
        Some("Elections and commits")
    );
    assert!(home.any_save_contains("x=mine") && home.any_save_contains("Crash(6)"));
}

#[test]
fn notes_of_a_task_neither_play_a_solution_nor_undo_work() {
    let home = Home::default();
    let task = r#"(
        title: "A task",
        start: (nodes: 3),
        notes: [(text: "Elect one.", until: "a leader", lecture: (show: "", do: [FireTimer(1)])), "Done?"],
        goals: ["a leader"],
    )"#;
    std::fs::write(home.0.path().join("mine.ron"), task).expect("it is written");

    let mut user = home.start_user();
    let work = user
        .send_command("open mine")
        .send_command("crash 3")
        .trace_hash();

    user.press("PgDn").wait_for_autosave(1).assert_shows(&["Done?"]);
    assert_eq!(user.trace_hash(), work);
    user.press("PgUp").assert_shows(&["Elect one."]);
    assert_eq!(user.trace_hash(), work);
}

#[test]
fn an_answer_leaves_the_notes_of_a_scene_alone() {
    let home = Home::default();
    std::fs::write(
        home.0.path().join("mine.ron"),
        "(notes: [\"First of mine\", \"Second of mine\"], nodes: 3)",
    )
    .expect("it is written");
    let mut user = home.start_with_save("mine");
    user.press("PgDn")
        .send_command("possible S1 leads next")
        .send_command("save during");
    assert!(!user.screen_words().contains("of mine"), "{}", user.screen());
    user.send_command("branch main")
        .assert_shows(&["Second of mine"])
        .send_command("save after");
    for name in ["during", "after"] {
        home.start_with_save(name).assert_shows(&["Second of mine"]);
    }
}

#[test]
fn work_that_can_not_be_saved_is_dropped_only_after_a_question() {
    let home = Home::default();
    let state = home.0.path().join("state");
    std::fs::write(&state, "no folder").expect("it is written");
    let mut user = home.start_user();
    let work_hash = user
        .send_command("crash 2")
        .wait_for_autosave(2)
        .wait_for_autosave(9)
        .press("Esc")
        .assert_shows(&["NOT SAVED"])
        .trace_hash();
    for command in [
        "open figure-8",
        "lecture election",
        "learn",
        "nodes 3",
        "logs 1 / 1",
        "quit",
    ] {
        assert_eq!(
            user.send_command(command)
                .assert_shows(&["Your work is not saved"])
                .trace_hash(),
            work_hash
        );
        assert_eq!(user.press("Esc").app.take_request(), None);
    }
    user.press("q").press("q");
    assert_eq!(user.app.take_request(), Some(AppRequest::Leave(Exit::Quit)));
    assert!(user.app.leave().is_err() && user.app.unsaved().is_some());

    user.press("Esc").send_command("save elsewhere").press("q");
    assert!(user.app.take_request().is_some() && user.app.unsaved().is_none());

    std::fs::remove_file(state).expect("it is removed");
    assert!(
        !user
            .send_command("crash 3")
            .wait_for_autosave(9)
            .screen_words()
            .contains("NOT SAVED")
    );
    assert!(home.any_save_contains("Crash(3)"));
}

#[test]
fn watching_scenes_does_not_displace_saved_work() {
    let home = Home::default();
    let mut user = home.start_user();
    let work_hash = user.send_command("crash 2").trace_hash();
    user.quit();
    for scene in ["figure-7", "figure-8", "last"] {
        let mut user = home.start_with_save("election");
        user.run_frames(3)
            .press("PgDn")
            .send_command(&format!("open {scene}"))
            .wait_for_autosave(9)
            .send_command("open split-vote")
            .run_frames(3);
        assert!(user.quit().starts_with("You changed nothing"));
    }
    assert_eq!(home.start_with_save("last").trace_hash(), work_hash);
}

#[test]
fn continued_work_replaces_its_earlier_autosave() {
    let home = Home::default();
    let mut user = home.start_user();
    user.send_command("crash 1")
        .send_command("open figure-8")
        .send_command("crash 2");
    for server in [3, 4] {
        user.send_command("open previous")
            .send_command(&format!("crash {server}"));
    }
    user.quit();
    let mut user = home.start_with_save("last");
    user.send_command("bookmark here").wait_for_autosave(2);
    assert_eq!(
        user.list_autosaves(),
        [
            "last Figure 8: 5 servers, 2 actions, 1 bookmark, partitioned, 2 down",
            "previous 5 servers, 2 actions, 2 down"
        ]
    );
}

/// Starts an activity with the command `first`, opens a scene, and asserts that `undo` returns.
fn assert_undo_returns_to_activity(first: &str) {
    let home = Home::default();
    let mut user = home.start_user();
    user.send_command(first).send_command("crash 2").press("Esc");
    let before = user.screen();
    let hash = user.trace_hash();
    user.send_command("open figure-7")
        .send_command("undo")
        .wait_for_autosave(9)
        .press("Esc");
    assert_eq!((user.screen(), user.trace_hash()), (before, hash), "{first}");
    assert_ne!(
        user.send_command("undo").trace_hash(),
        hash,
        "the next one undoes the command"
    );
}

#[test]
fn undo_returns_to_a_lecture() {
    assert_undo_returns_to_activity("lecture election");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn undo_returns_to_each_activity() {
    for first in [
        "nodes 3",
        "open task two-down",
        "lecture election",
        "learn 2.2",
        "quiz 3",
    ] {
        assert_undo_returns_to_activity(first);
    }
}

#[test]
fn a_save_opens_as_it_was_left() {
    let home = Home::default();
    let mut user = home.start_user();
    let crashed = user.run_frames(5).send_command("crash 2").trace_hash();
    user.send_command("undo")
        .send_command("save undone")
        .send_command("redo")
        .send_command("run")
        .send_command("save running");
    user.advance_frames(125);
    drop(user);
    assert_eq!(
        home.start_with_save("undone").app.frame_input().view.pace,
        Pace::Paused
    );
    assert_eq!(
        home.start_with_save("undone").send_command("redo").trace_hash(),
        crashed
    );
    assert_eq!(
        home.start_with_save("running").app.frame_input().view.pace,
        Pace::Running
    );
    assert_eq!(
        home.start_user()
            .send_command("open running")
            .app
            .frame_input()
            .view
            .pace,
        Pace::Running
    );
    let mut user = home.start_with_save("last");
    let killed = user.app.cluster().now;
    user.run_frames(4).wait_for_autosave(9);
    drop(user);
    assert!(
        home.start_with_save("last").app.cluster().now > killed,
        "time alone is saved, too"
    );
}

/// Starts the program three times, acts at random, and drops it without quitting.
///
/// Bookmarks and writes carry unique markers. Asserts that each marker is in a save, if the program
/// had a few seconds to save it.
fn assert_random_play_loses_nothing(seed: u64) {
    const OPENINGS: [&str; 12] = [
        "lecture 15-minutes",
        "open task lost-value",
        "open task two-down",
        "learn",
        "learn 4.2",
        "quiz 1",
        "nodes 3",
        "open figure-7",
        "open previous",
        "open last",
        "logs 1 1 / 1 / -",
        "student Ada",
    ];
    const KEYS: [&str; 22] = [
        "PgDn", "PgDn", "PgUp", "Enter", "Enter", "Esc", "Esc", "Space", "n", "c", "r", "u", "U", "e", "a",
        "x", "1", "2", "o", "b", "Home", "End",
    ];

    let home = Home::default();
    let mut random = Random::new(seed, 0);
    let mut must_be_saved = Vec::new();
    let mut number = 0;
    for _ in 0..3 {
        let mut user = if random.one_in(2) {
            home.start_with_data_folder()
        } else {
            home.start_user()
        };

        let mut recent_markers = Vec::new();
        for _ in 0..random.between((10, 70)) {
            number += 1;
            let marker = format!("m{number}m");
            match random.below(10) {
                0 | 1 => drop(user.send_command(random.one_of(&OPENINGS))),
                2 | 3 => {
                    let prefix = random.one_of(&["bookmark ", "propose 1 x=", "propose 2 y="]);
                    user.press("Esc").send_command(&format!("{prefix}{marker}"));

                    let toast = user.app.frame_input().view.toast.as_ref();
                    let is_refused = toast.is_some_and(|toast| toast.is_error);
                    if !is_refused {
                        recent_markers.push(marker);
                    }
                }
                4 => {
                    user.send_command("pause")
                        .wait_for_autosave(2)
                        .wait_for_autosave(2);
                    must_be_saved.append(&mut recent_markers);
                }
                _ => user.press(random.one_of(&KEYS)).advance_frame(),
            }
        }
        drop(user);

        let saves = home.saves().concat();
        let lost: Vec<_> = must_be_saved
            .iter()
            .filter(|marker| !saves.contains(*marker))
            .collect();
        assert!(lost.is_empty(), "seed {seed} loses {lost:?}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_random_player_loses_nothing() {
    assert_random_play_loses_nothing(0);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn more_random_players_lose_nothing() {
    (1..6).for_each(assert_random_play_loses_nothing);
}

#[test]
#[ignore = "takes minutes"]
fn many_random_players_lose_nothing() {
    (6..150).for_each(assert_random_play_loses_nothing);
}

#[test]
fn undo_takes_back_answers_and_commands_in_their_order() {
    let home = Home::default();
    let mut user = home.start_user();
    let answer = |user: &Learner| {
        let task = user.app.frame_input().view.assignment.as_ref();
        task.expect("a task is open").questions[0].answer.clone()
    };
    user.send_command("open task two-down");
    user.send_command("answer 1 2")
        .send_command("crash 1")
        .send_command("answer 1 3");
    let is_up = |user: &Learner| user.app.cluster().nodes[0].is_up();
    let mut states = vec![(answer(&user), is_up(&user))];
    for _ in 0..3 {
        user.press("u");
        states.push((answer(&user), is_up(&user)));
    }
    let expected = [("3", false), ("2", false), ("2", true), ("", true)];
    assert_eq!(states, expected.map(|(answer, is_up)| (answer.to_owned(), is_up)));
}

#[test]
fn an_ambiguous_numeric_answer_gets_a_remark_while_it_is_typed() {
    let home = Home::default();
    let mut user = home.start_user();
    user.send_command("open task two-down").press(":");
    let mut shows_remark_after_typing = |text: &str| {
        for character in text.chars() {
            user.press(&character.to_string().replace(' ', "Space"));
        }
        user.screen_words().contains("asks for one number")
    };
    assert_eq!(
        [
            shows_remark_after_typing("answer 1 2"),
            shows_remark_after_typing(" plus its own")
        ],
        [false, true]
    );
}

#[test]
fn the_screen_stays_responsive_while_a_named_save_is_written() {
    static HOURS: AtomicU64 = AtomicU64::new(0);
    let home = Home::default();
    let mut user = home.start_user();
    // This clock advances an hour whenever it is read, so every save seems slow.
    user.app.save_automatically(Clock(|| {
        Duration::from_secs(3600 * HOURS.fetch_add(1, Ordering::Relaxed))
    }));
    user.run_frames(20).send_command("propose before=1");
    let path = home.0.path().join("named.ron");
    user.send_command(&format!("save {}", path.display()));
    user.send_command("propose after=1").press("q");
    let text = std::fs::read_to_string(path).expect("quitting waits for the save");
    assert!(text.contains("before=1") && !text.contains("after=1"));
    assert!(home.any_save_contains("after=1"));
}

#[test]
fn the_list_shows_all_of_a_long_description() {
    let home = Home::default();
    let mut user = home.start_with_save("figure-8");
    user.send_command("pause")
        .send_command("partition 1 2 | 3 4 5")
        .wait_for_autosave(2);
    user.press("o")
        .assert_shows(&["Figure 8: 5 servers, 1 action, partitioned"]);
}

#[test]
fn work_whose_save_was_deleted_is_saved_again_before_another_scene_opens() {
    let home = Home::default();
    let mut user = home.start_user();
    user.run_frames(40)
        .send_command("propose x=mine")
        .send_command("pause")
        .wait_for_autosave(60);
    assert!(home.any_save_contains("x=mine"));

    for save in read_files_recursively(&home.0.path().join("state")).keys() {
        std::fs::remove_file(save).expect("it can be deleted");
    }
    user.send_command("open figure-7");

    assert!(home.any_save_contains("x=mine"), "{}", user.toast());
}

#[test]
fn work_is_saved_before_the_program_is_suspended() {
    let home = Home::default();
    let mut user = home.start_user();
    user.run_frames(40).send_command("propose x=mine");

    user.app.update(Action::Suspend);

    assert!(home.any_save_contains("x=mine"));
    assert!(matches!(user.app.take_request(), Some(AppRequest::Suspend)));
}

#[test]
fn the_name_of_a_save_can_have_spaces() {
    let home = Home::default();
    let mut user = home.start_user();
    let work_hash = user
        .run_frames(40)
        .send_command("pause")
        .send_command("save week 4")
        .trace_hash();

    assert!(user.app.saves().iter().any(|row| row.name == "week 4"));
    assert_eq!(home.start_with_save("week 4").trace_hash(), work_hash);
}
