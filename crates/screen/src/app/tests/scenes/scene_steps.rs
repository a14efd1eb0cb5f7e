//! `PgDn` and `PgUp` in a scene, after the user has played, disturbed, saved or scripted its cluster.

use crate::app::NextTurn;
use crate::app::line_runner::run_startup_lines;
use raft_play_files::lesson::{Condition as NoteCondition, Watch};

use crate::app::tests::*;
use crate::state::opening::Opening;
use crate::state::view::Pace;

/// A teacher's scene whose notes have conditions, but no commands.
const UNSCRIPTED_SCENE: &str = r#"(
    nodes: 3,
    notes: [
        (text: "Wait for a leader.", until: "a leader"),
        "There is a leader.",
        (text: "Crash S1.", until: "S1 is down"),
        "S1 is down.",
    ],
)"#;

impl Keyboard {
    /// Turns `count` notes or answers on, without watching their steps and their results.
    pub(crate) fn page_down(&mut self, count: usize) -> &mut Self {
        for _ in 0..count {
            self.skip_next_step().pass_result();
        }
        self
    }

    /// Presses `PgDn`, and skips to the end of the step if one begins to play.
    pub(crate) fn skip_next_step(&mut self) -> &mut Self {
        if self.press("PgDn").app.is_playing_note() {
            self.press("PgDn");
        }
        self
    }

    /// Goes on to the question, if the notes show the result before it.
    pub(crate) fn pass_result(&mut self) -> &mut Self {
        if self.app.frame_input().view.notes.show_result() {
            self.press("PgDn");
        }
        self
    }
}

fn shown_text(keyboard: &Keyboard) -> String {
    let notes = &keyboard.app.frame_input().view.notes;
    notes.steps[notes.current].shown(notes.is_answered).to_owned()
}

#[track_caller]
fn assert_shows(keyboard: &Keyboard, text: &str, condition: &str) {
    assert!(shown_text(keyboard).contains(text), "{}", shown_text(keyboard));

    let parsed: NoteCondition = condition.parse().unwrap();
    assert!(
        Watch::new(parsed).is_met(keyboard.app.cluster(), &[]),
        "not {condition}:\n{}",
        render_plain_text(keyboard, 100, 30)
    );
}

fn open_own_scene(text: &str) -> Keyboard {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.store.write_file("own", text);
    keyboard.run_command("open own");
    keyboard
}

fn run_lines(scene: &str, lines: &[&str]) -> Keyboard {
    let mut keyboard = Keyboard::open_by_name(scene);
    let lines: Vec<String> = lines.iter().map(ToString::to_string).collect();
    assert!(run_startup_lines(&mut keyboard.app, &lines).is_ok());
    keyboard
}

#[test]
fn note_stays_until_its_step_has_been_played() {
    let mut keyboard = Keyboard::open_by_name("lost-entry");

    keyboard.press("PgDn").wait(33);
    assert_shows(&keyboard, "Deliberate bug", "not entry x=1 committed");

    keyboard.wait(20_000).pass_result();
    assert_shows(&keyboard, "S1 told its client", "entry x=1 committed");
    assert_eq!(keyboard.app.frame_input().view.pace, Pace::Paused);
}

#[test]
fn banner_of_a_violation_waits_for_the_answer() {
    let mut keyboard = Keyboard::open_by_name("lost-entry");
    assert!(
        keyboard
            .skip_next_step()
            .app
            .frame_input()
            .visible_violation()
            .is_none()
    );
    assert!(keyboard.pass_result().app.frame_input().view.violation.is_none());
    assert!(keyboard.page_down(1).app.frame_input().view.violation.is_some());
}

#[test]
fn step_that_was_done_in_another_way_is_not_played_again() {
    let mut keyboard = Keyboard::open_by_name("one-node");
    keyboard.page_down(2);
    keyboard.run_commands(&["write x=1", "write y=2", "wait 100ms"]);
    let hash = trace_hash(&keyboard);

    keyboard.press("PgDn");
    assert_shows(&keyboard, "on its own disk", "entry y=2 committed");
    assert_eq!(trace_hash(&keyboard), hash);
}

#[test]
fn crash_of_another_server_does_not_count_as_the_step() {
    let mut keyboard = Keyboard::open_by_name("duplicate-command");
    keyboard.run_commands(&["crash 3", "wait 160ms"]);
    keyboard.page_down(1);
    assert_shows(
        &keyboard,
        "the next leader has the entry",
        "S2 is down and S1 leads",
    );
}

#[test]
fn typed_command_can_rely_on_the_condition_of_an_earlier_note() {
    let mut keyboard = open_own_scene(
        r#"(nodes: 3, notes: [
            (text: "Wait.", until: "a leader"),
            (text: "Crash it.", until: "a new leader", lecture: (show: "", do: ["crash leader"])),
            "There is a new one.",
        ])"#,
    );
    assert_shows(keyboard.page_down(2), "a new one", "term 2 and not all are up");

    keyboard.run_command("lecture own");
    assert_shows(&keyboard, "Wait.", "no leader");
}

#[test]
fn disturbed_scene_returns_to_its_plan_and_undo_returns_to_the_disturbance() {
    let mut planned = Keyboard::open_by_name("figure-8");
    planned.page_down(3);

    let mut keyboard = Keyboard::open_by_name("figure-8");
    keyboard.page_down(2).run_commands(&["crash 5", "wait 20ms"]);
    let own_hash = trace_hash(&keyboard);

    keyboard.press("PgDn");
    assert!(
        keyboard.toast().contains("u returns to your own run"),
        "{}",
        keyboard.toast()
    );
    keyboard.press("PgDn");
    assert_eq!(trace_hash(&keyboard), trace_hash(&planned));

    keyboard.press("u");
    assert_shows(&keyboard, "Figure 8 (d)", "S5 is down");
    assert_eq!(trace_hash(&keyboard), own_hash);
}

#[test]
fn page_up_shows_the_cluster_of_a_note_after_play_by_hand() {
    let mut keyboard = Keyboard::open_by_name("figure-8");
    keyboard
        .page_down(2)
        .press("5 g Space")
        .wait(30_000)
        .pass_result();
    keyboard.press("Space").wait(30_000).pass_result();
    assert_shows(&keyboard, "S2 and S3 deleted x=2", "not entry x=2 at S2");

    keyboard.press("PgUp PgUp PgUp");
    assert_shows(
        &keyboard,
        "on three of five disks",
        "entry x=2 at S2 and entry x=2 at S3",
    );
}

#[test]
fn advice_at_a_question_is_page_down_and_the_answer_survives_running_time() {
    let mut keyboard = Keyboard::open_by_name("lost-entry");
    keyboard.run_command("propose 1 x=1");
    keyboard.press("Space");
    while keyboard.app.frame_input().view.pace == Pace::Running {
        keyboard.wait(33);
    }
    assert_eq!(keyboard.toast(), "This is the result. PgDn continues");
    let time_of_question = current_time(keyboard.pass_result());

    keyboard.run_command("wait 1s");
    keyboard.press("PgDn");
    assert_shows(&keyboard, "not on any disk", "entry x=1 committed");
    assert_eq!(current_time(&keyboard), time_of_question);
}

#[test]
fn first_note_is_watched_before_any_key() {
    let keyboard = run_lines("election", &["wait 5s"]);
    assert!(keyboard.app.frame_input().view.notes.show_result());
}

#[test]
fn note_without_commands_runs_to_its_condition() {
    let mut keyboard = open_own_scene(UNSCRIPTED_SCENE);

    assert_shows(keyboard.page_down(1), "There is a leader", "a leader");
    assert_shows(keyboard.press("PgUp"), "Wait for a leader", "not term 1");
    assert_shows(keyboard.page_down(2), "Crash S1", "a leader");
}

#[test]
fn note_stays_and_says_what_to_do_if_its_condition_does_not_come() {
    let mut keyboard = open_own_scene(UNSCRIPTED_SCENE);
    let hash = trace_hash(keyboard.page_down(2));

    assert_shows(keyboard.page_down(1), "Crash S1", "all are up");
    assert_eq!(
        keyboard.toast(),
        "This does not happen by itself: S1 is down. Do what the note says, or skip it with :notes 4"
    );
    assert_eq!(trace_hash(&keyboard), hash);

    assert_shows(keyboard.press("1 c"), "S1 is down.", "S1 is down");
}

#[test]
fn script_plays_the_notes_only_until_it_changes_the_cluster() {
    let keyboard = run_lines("figure-8", &["notes on"; 6]);
    assert_shows(&keyboard, "S2 and S3 deleted x=2", "not entry x=2 at S2");

    let keyboard = run_lines(
        "figure-8",
        &["crash 5", "notes on", "notes on", "notes on", "notes back"],
    );
    assert_shows(&keyboard, "Figure 8 (d)", "S5 is down");
    assert_eq!(recorded_commands(&keyboard), [Command::Crash(NodeId::new(5))]);
}

#[test]
fn save_keeps_its_cluster_and_its_notes_still_find_theirs() {
    let mut keyboard = Keyboard::open_by_name("figure-8");
    keyboard.page_down(3).run_commands(&["crash 4", "save monday"]);
    let hash = trace_hash(&keyboard);

    keyboard.run_commands(&["open election", "open monday"]);
    keyboard.app.catch_up();
    assert_shows(&keyboard, "S5 won", "S4 is down");
    assert_eq!(trace_hash(&keyboard), hash);

    assert_shows(
        keyboard.page_down(1),
        "S2 and S3 deleted x=2",
        "not entry x=2 at S2",
    );
    assert_shows(
        keyboard.press("PgUp PgUp PgUp"),
        "on three of five disks",
        "not term 5",
    );
}

#[test]
fn scene_opened_from_a_lecture_plays_its_notes_and_returns_to_the_same_slide() {
    for way_back in ["PgDn", "PgUp PgUp PgUp PgUp", "u"] {
        let mut keyboard = Keyboard::from_opening(Opening::Lecture("raft-basics".to_owned(), (3, 1)));
        let position = keyboard.app.position();
        keyboard.run_command("open one-node");

        assert_shows(keyboard.page_down(1), "As soon as its vote", "S1 leads");
        while keyboard.app.next_turn() != Some(NextTurn::Lecture) {
            keyboard.page_down(1);
        }
        assert_eq!(keyboard.app.frame_input().view.notes.current, 2);
        assert!(render_screen(&mut keyboard, 80, 24).contains("PgDn back to the lecture"));

        for key in way_back.split(' ') {
            if !matches!(keyboard.app.navigator.activity, UserActivity::Lecture(_)) {
                keyboard.press(key);
            }
        }
        assert!(
            matches!(keyboard.app.navigator.activity, UserActivity::Lecture(_)),
            "{way_back}"
        );
        assert_eq!(keyboard.app.position(), position, "{way_back}");
    }
}

#[test]
fn turning_back_to_a_question_hides_its_future() {
    let mut keyboard = Keyboard::open_by_name("figure-8");
    keyboard.run_command("notes 4");
    assert!(render_screen(&mut keyboard, 100, 30).contains("S5 wins term 5"));

    let screen = render_screen(keyboard.press("PgUp PgUp"), 100, 30);
    assert!(
        screen.contains("Can it win?") && !screen.contains("S5 wins"),
        "{screen}"
    );
}

#[test]
fn note_that_does_not_exist_is_refused() {
    let mut keyboard = Keyboard::open_by_name("one-node");
    keyboard.run_command("notes 4");
    assert_eq!(keyboard.toast(), "There is no note 4. The last one is 3");
}
