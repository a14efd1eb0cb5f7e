//! Nothing that the user did is lost, whatever is opened next, and however the program ends.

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

struct Home(tempfile::TempDir);

impl Default for Home {
    fn default() -> Self {
        // Most of the time would go into syncs.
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
        self.user().app
    }

    fn saves(&self) -> Vec<String> {
        let files = files_in(&self.0.path().join("state")).into_values();
        files
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
            .collect()
    }
}

impl Home {
    fn user(&self) -> Learner {
        Learner::new(self.0.path())
    }

    fn loads(&self, name: &str) -> Learner {
        Learner::opens(self.0.path(), Opening::Name(name.to_owned()), None)
    }

    fn in_data_folder(&self) -> Learner {
        Learner::opens(
            self.0.path(),
            Opening::New(None, Some(1)),
            Some(self.0.path().join("data")),
        )
    }

    fn data(&self) -> BTreeMap<PathBuf, Vec<u8>> {
        files_in(&self.0.path().join("data"))
    }

    fn data_has(&self, value: &str) -> bool {
        self.data()
            .values()
            .any(|bytes| String::from_utf8_lossy(bytes).contains(value))
    }

    fn has(&self, text: &str) -> bool {
        self.saves().iter().any(|save| save.contains(text))
    }
}

fn files_in(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = std::fs::read_dir(folder)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path());
    let read = |path: PathBuf| match std::fs::read(&path) {
        Ok(bytes) => BTreeMap::from([(path, bytes)]),
        Err(_) => files_in(&path),
    };
    paths.flat_map(read).collect()
}

impl Learner {
    /// Waits until an automatic save that is due has been written.
    fn waits(&mut self, seconds: u64) -> &mut Self {
        self.app.tick(Duration::from_secs(seconds));
        self.app.tick(Duration::ZERO);
        // The screen looks for the end of a save at this rate, and no other wait is equal to it.
        while self.app.scene().view.pace == Pace::Paused
            && self.app.rests_for() == Some(Duration::from_millis(50))
        {
            std::thread::yield_now();
            self.app.tick(Duration::ZERO);
        }
        self
    }

    fn hash(&self) -> u128 {
        self.app.scene().snapshot.trace_hash
    }

    /// Returns the names and descriptions of the automatic saves.
    fn history(&self) -> Vec<String> {
        let rows = self
            .app
            .saves()
            .into_iter()
            .filter(|row| row.origin.starts_with("20"));
        rows.map(|row| format!("{} {}", row.name, row.title)).collect()
    }

    fn quits(mut self) -> String {
        self.app.leave().expect("it saves")
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_pair_of_openings_loses_work() {
    pairs::no_pair_loses_work::<Home>();
}

#[test]
fn a_series_of_edits_is_one_piece_of_work() {
    let home = Home::default();
    let mut user = home.user();
    user.run(40).command("partition 1,2|3,4,5");
    let work = user.hash();
    user.press("e");
    for _ in 0..4 {
        user.press("a").waits(2);
    }
    assert_eq!(
        user.history(),
        [
            "last Your logs: 5 servers, partitioned",
            "previous 5 servers, 1 action, partitioned"
        ]
    );
    let entries = |user: &Learner| {
        user.app
            .scene()
            .snapshot
            .nodes
            .iter()
            .map(|node| node.log.last_index().number())
            .sum::<u64>()
    };
    let edited = entries(&user);
    for undone in 1..4 {
        assert_eq!(entries(user.command("undo")), edited - undone);
    }
    assert_eq!(entries(user.command("redo").command("redo")), edited - 1);
    assert_eq!(entries(user.command("undo").command("undo")), edited - 3);
    assert_eq!(user.command("undo").hash(), work);
    assert_eq!(home.loads("previous-2").hash(), work);
}

#[test]
fn a_data_folder_changes_only_with_its_own_cluster() {
    let home = Home::default();
    let mut user = home.in_data_folder();
    user.run(40).command("propose x=mine").run(10);
    let present = home.data();
    assert!(home.data_has("x=mine"));
    for look in [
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
        user.command(look);
        assert!(home.data() == present, "{look}");
    }
    drop(user);

    let mut user = home.in_data_folder();
    user.run(40)
        .command("open figure-8")
        .command("undo")
        .command("propose x=again")
        .run(10);
    assert!(
        home.data_has("x=mine") && home.data_has("x=again"),
        "`u` returns to the folder"
    );
    user.command("undo").command("propose x=other").run(10);
    assert!(
        home.data_has("x=other") && !home.data_has("x=again"),
        "the user has acted in the past"
    );
    user.command("branch main").run(10);
    assert!(home.data_has("x=other"), "watching another branch is no action");
}

#[test]
fn a_task_ends_a_lecture() {
    let home = Home::default();
    let mut user = home.user();
    user.command("lecture election")
        .command("open task lost-value")
        .sees(&["--lecture election"]);
    let homework = user.command("partition 1|2,3,4,5").hash();
    assert_eq!(user.press("PgDn").waits(2).hash(), homework);
    assert_eq!(
        (user.app.next_turn(), home.loads("unfinished-lost-value").hash()),
        (None, homework)
    );
}

#[test]
fn a_lecture_saves_the_lecturer_s_actions_and_not_its_scenes() {
    let home = Home::default();
    let mut user = home.user();
    user.command("lecture election");
    for _ in 0..4 {
        user.press("PgDn").waits(9);
    }
    assert_eq!(user.history(), [""; 0]);
    user.command("propose 5 x=mine").waits(2);
    assert!(home.has("x=mine"));
    user.command("open figure-7")
        .command("crash 6")
        .press("PgDn")
        .press("PgDn");
    assert_eq!(
        user.app.scene().view.title.as_deref(),
        Some("Elections and commits")
    );
    assert!(home.has("x=mine") && home.has("Crash(6)"));
}

#[test]
fn an_answer_leaves_the_notes_of_a_scene_alone() {
    let home = Home::default();
    std::fs::write(
        home.0.path().join("mine.ron"),
        "(notes: [\"First of mine\", \"Second of mine\"], nodes: 3)",
    )
    .expect("it is written");
    let mut user = home.loads("mine");
    user.press("PgDn")
        .command("possible S1 leads next")
        .command("save during");
    assert!(!user.words().contains("of mine"), "{}", user.screen());
    user.command("branch main")
        .sees(&["Second of mine"])
        .command("save after");
    for name in ["during", "after"] {
        home.loads(name).sees(&["Second of mine"]);
    }
}

#[test]
fn work_that_can_not_be_saved_is_dropped_only_after_a_question() {
    let home = Home::default();
    let state = home.0.path().join("state");
    std::fs::write(&state, "no folder").expect("it is written");
    let mut user = home.user();
    let work = user
        .command("crash 2")
        .waits(2)
        .waits(9)
        .press("Esc")
        .sees(&["NOT SAVED"])
        .hash();
    for words in [
        "open figure-8",
        "lecture election",
        "learn",
        "nodes 3",
        "logs 1 / 1",
        "quit",
    ] {
        assert_eq!(user.command(words).sees(&["Your work is not saved"]).hash(), work);
        assert_eq!(user.press("Esc").app.take_request(), None);
    }
    user.press("q").press("q");
    assert_eq!(user.app.take_request(), Some(AppRequest::Leave(Exit::Quit)));
    assert!(user.app.leave().is_err() && user.app.unsaved().is_some());

    user.press("Esc").command("save elsewhere").press("q");
    assert!(user.app.take_request().is_some() && user.app.unsaved().is_none());

    std::fs::remove_file(state).expect("it is removed");
    assert!(!user.command("crash 3").waits(9).words().contains("NOT SAVED"));
    assert!(home.has("Crash(3)"));
}

#[test]
fn watching_pushes_no_work_out() {
    let home = Home::default();
    let mut user = home.user();
    let work = user.command("crash 2").hash();
    user.quits();
    for scene in ["figure-7", "figure-8", "last"] {
        let mut user = home.loads("election");
        user.run(3)
            .press("PgDn")
            .command(&format!("open {scene}"))
            .waits(9)
            .command("open split-vote")
            .run(3);
        assert!(user.quits().starts_with("You changed nothing"));
    }
    assert_eq!(home.loads("last").hash(), work);
}

#[test]
fn work_that_goes_on_replaces_its_own_save() {
    let home = Home::default();
    let mut user = home.user();
    user.command("crash 1")
        .command("open figure-8")
        .command("crash 2");
    for server in [3, 4] {
        user.command("open previous").command(&format!("crash {server}"));
    }
    user.quits();
    let mut user = home.loads("last");
    user.command("bookmark here").waits(2);
    assert_eq!(
        user.history(),
        [
            "last Figure 8: 5 servers, 2 actions, 1 bookmark, partitioned, 2 down",
            "previous 5 servers, 2 actions, 2 down"
        ]
    );
}

#[test]
fn undo_returns_to_each_activity() {
    for first in [
        "nodes 3",
        "open task two-down",
        "lecture election",
        "learn 2.2",
        "quiz 3",
    ] {
        let home = Home::default();
        let mut user = home.user();
        user.command(first).command("crash 2").press("Esc");
        let (before, hash) = (user.screen(), user.hash());
        user.command("open figure-7")
            .command("undo")
            .waits(9)
            .press("Esc");
        assert_eq!((user.screen(), user.hash()), (before, hash), "{first}");
        assert_ne!(
            user.command("undo").hash(),
            hash,
            "the next one undoes the command"
        );
    }
}

#[test]
fn a_save_opens_as_it_was_left() {
    let home = Home::default();
    let mut user = home.user();
    let crashed = user.run(5).command("crash 2").hash();
    user.command("undo")
        .command("save undone")
        .command("redo")
        .command("run")
        .command("save running");
    for _ in 0..125 {
        user.frame();
    }
    drop(user);
    assert_eq!(home.loads("undone").app.scene().view.pace, Pace::Paused);
    assert_eq!(home.loads("undone").command("redo").hash(), crashed);
    assert_eq!(home.loads("running").app.scene().view.pace, Pace::Running);
    assert_eq!(
        home.user().command("open running").app.scene().view.pace,
        Pace::Running
    );
    let mut user = home.loads("last");
    let killed = user.app.scene().snapshot.now;
    user.run(4).waits(9);
    drop(user);
    assert!(
        home.loads("last").app.scene().snapshot.now > killed,
        "time alone is saved, too"
    );
}

/// Each marker that the player has set some seconds before it is killed must be in a save.
fn play(seed: u64) {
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
    let (home, mut random) = (Home::default(), Random::new(seed, 0));
    let (mut due, mut number) = (Vec::new(), 0);
    for _ in 0..3 {
        let mut user = if random.one_in(2) {
            home.in_data_folder()
        } else {
            home.user()
        };
        let mut recent = Vec::new();
        for _ in 0..random.between((10, 70)) {
            number += 1;
            let marker = format!("m{number}m");
            match random.below(10) {
                0 | 1 => drop(user.command(random.one_of(&OPENINGS))),
                2 | 3 => {
                    let words = random.one_of(&["bookmark ", "propose 1 x=", "propose 2 y="]);
                    user.press("Esc").command(&format!("{words}{marker}"));
                    let is_refused = user
                        .app
                        .scene()
                        .view
                        .toast
                        .as_ref()
                        .is_some_and(|toast| toast.is_error);
                    recent.extend((!is_refused).then_some(marker));
                }
                4 => {
                    user.command("pause").waits(2).waits(2);
                    due.append(&mut recent);
                }
                _ => user.press(random.one_of(&KEYS)).frame(),
            }
        }
        drop(user);
        let saves = home.saves().concat();
        let lost: Vec<_> = due.iter().filter(|marker| !saves.contains(*marker)).collect();
        assert!(lost.is_empty(), "seed {seed} loses {lost:?}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_random_player_loses_nothing() {
    play(0);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn more_random_players_lose_nothing() {
    (1..6).for_each(play);
}

#[test]
#[ignore = "takes minutes"]
fn many_random_players_lose_nothing() {
    (6..150).for_each(play);
}

#[test]
fn undo_takes_back_answers_and_commands_in_their_order() {
    let home = Home::default();
    let mut user = home.user();
    let answer = |user: &Learner| {
        let task = user.app.scene().view.assignment.as_ref();
        task.expect("a task is open").questions[0].answer.clone()
    };
    user.command("open task two-down");
    user.command("answer 1 2")
        .command("crash 1")
        .command("answer 1 3");
    let is_up = |user: &Learner| user.app.scene().snapshot.nodes[0].is_up();
    let mut states = vec![(answer(&user), is_up(&user))];
    for _ in 0..3 {
        user.press("u");
        states.push((answer(&user), is_up(&user)));
    }
    let expected = [("3", false), ("2", false), ("2", true), ("", true)];
    assert_eq!(states, expected.map(|(answer, is_up)| (answer.to_owned(), is_up)));
}

#[test]
fn an_unclear_number_gets_its_remark_while_it_is_typed() {
    let home = Home::default();
    let mut user = home.user();
    user.command("open task two-down").press(":");
    let mut is_remarked = |text: &str| {
        for letter in text.chars() {
            user.press(&letter.to_string().replace(' ', "Space"));
        }
        user.words().contains("asks for one number")
    };
    assert_eq!(
        [is_remarked("answer 1 2"), is_remarked(" plus its own")],
        [false, true]
    );
}

#[test]
fn the_screen_goes_on_while_a_named_save_is_written() {
    static HOURS: AtomicU64 = AtomicU64::new(0);
    let home = Home::default();
    let mut user = home.user();
    // On this clock every save is a long one.
    user.app.save_automatically(Clock(|| {
        Duration::from_secs(3600 * HOURS.fetch_add(1, Ordering::Relaxed))
    }));
    user.run(20).command("propose before=1");
    let path = home.0.path().join("named.ron");
    user.command(&format!("save {}", path.display()));
    user.command("propose after=1").press("q");
    let text = std::fs::read_to_string(path).expect("quitting waits for the save");
    assert!(text.contains("before=1") && !text.contains("after=1"));
    assert!(home.has("after=1"));
}

#[test]
fn the_list_shows_all_of_a_long_description() {
    let home = Home::default();
    let mut user = home.loads("figure-8");
    user.command("pause").command("partition 1 2 | 3 4 5").waits(2);
    user.press("o")
        .sees(&["Figure 8: 5 servers, 1 action, partitioned"]);
}

#[test]
fn work_whose_save_was_deleted_is_saved_again_before_it_leaves() {
    let home = Home::default();
    let mut user = home.user();
    user.run(40).command("propose x=mine").command("pause").waits(60);
    assert!(home.has("x=mine"));

    for save in files_in(&home.0.path().join("state")).keys() {
        std::fs::remove_file(save).expect("it can be deleted");
    }
    user.command("open figure-7");

    assert!(home.has("x=mine"), "{}", user.toast());
}

#[test]
fn work_is_saved_before_the_program_is_suspended() {
    let home = Home::default();
    let mut user = home.user();
    user.run(40).command("propose x=mine");

    user.app.update(Action::Suspend);

    assert!(home.has("x=mine"));
    assert!(matches!(user.app.take_request(), Some(AppRequest::Suspend)));
}

#[test]
fn the_name_of_a_save_can_have_spaces() {
    let home = Home::default();
    let mut user = home.user();
    let work = user.run(40).command("pause").command("save week 4").hash();

    assert!(user.app.saves().iter().any(|row| row.name == "week 4"));
    assert_eq!(home.loads("week 4").hash(), work);
}
