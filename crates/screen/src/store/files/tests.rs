//! Tasks on the screen, with saves in a real folder: an unfinished task is never lost.

use std::path::Path;
use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::save::share::Shared;
use raft_play_files::save::{SaveFolders, UNFINISHED};
use raft_play_files::teaching::homework::TaskText;
use raft_simulator::playground::Command;

use super::homework::build_task_notes;
use super::*;
use crate::app::{App, Start};
use crate::cluster::speed::Speed;
use crate::state::action::Action;
use crate::state::opening::Opening;
use crate::state::overlay::{Overlay, TaskProgress};
use crate::state::view::Pace;
use crate::testing::Keyboard;

type Screen = App;

/// A student's folder, with the automatic saves in another one.
struct Home(tempfile::TempDir);

impl Home {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("state")).unwrap();
        Self(folder)
    }

    fn save_folders(&self) -> SaveFolders {
        let last = self.0.path().join("state").join("last.ron");
        SaveFolders::new(self.0.path(), Some(last))
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    /// Starts a screen without a history of work, so that `ScreenFiles` makes the automatic saves.
    fn start_screen(&self, opening: Opening, student: Option<&str>) -> Screen {
        let files = ScreenFiles {
            student: student.map(str::to_owned),
            ..ScreenFiles::blank(self.save_folders(), HostKind::Inline)
        };
        let start = Start {
            is_paused: true,
            speed: Some(Speed::Times {
                numerator: 1,
                denominator: 1,
            }),
            ..Start::default()
        };
        let mut app = App::showing(opening, files, None, None, start).unwrap();
        app.catch_up();
        app
    }

    /// Starts the program like `raft-play --task NAME`.
    fn start_task(&self, task: &str, student: Option<&str>) -> Screen {
        self.start_screen(Opening::Task(TaskText::named(task).unwrap()), student)
    }

    /// Starts the program like `raft-play --load NAME`.
    fn load_save(&self, name: &str) -> Screen {
        self.start_screen(Opening::Name(name.to_owned()), None)
    }
}

/// Lets time run, until something pauses it.
fn run_for_seconds(app: &mut Screen, seconds: u64) {
    app.update(Action::Run);
    for _ in 0..seconds * 10 {
        app.tick(Duration::from_millis(100));
    }
    app.update(Action::Pause);
}

fn trace_hash(app: &Screen) -> u128 {
    app.cluster().trace_hash
}

fn toast_text(app: &Screen) -> String {
    let toast = app.frame_input().view.toast.as_ref();
    toast.map_or_else(String::new, |toast| toast.text.clone())
}

/// Asks for the grade, and returns the content of the task's dialog.
fn request_grade(app: &mut Screen) -> TaskProgress {
    app.update(Action::Grade);
    match &app.frame_input().view.overlay {
        Some(Overlay::Task(progress)) => (**progress).clone(),
        _ => panic!("{}", toast_text(app)),
    }
}

/// Gives two commands of the task `two-down`, with time between them, and answers its question.
fn work_on_two_down(app: &mut Screen) {
    run_for_seconds(app, 1);
    app.update(Action::Do(Command::Crash(NodeId::new(1))));
    run_for_seconds(app, 1);
    app.update(Action::Do(Command::Crash(NodeId::new(4))));
    run_for_seconds(app, 1);
    app.update(Action::Answer(1, "four".to_owned()));
}

/// Checks that the user continues the task where it was left, and can go back to its start.
fn assert_task_continues(app: &mut Screen, saved_hash: u128) {
    assert_eq!(trace_hash(app), saved_hash);
    let progress = request_grade(app);
    assert!(progress.title.contains("2 of 8 commands"), "{}", progress.title);
    assert!(
        progress
            .rows
            .iter()
            .any(|row| row.detail == "Your answer, not checked here: four"),
        "{progress:?}"
    );

    app.update(Action::Back);
    app.update(Action::Home);
    assert_eq!(app.cluster().now, VirtualTime::default());
    app.update(Action::End);
    assert_eq!(trace_hash(app), saved_hash);
}

#[test]
fn unfinished_task_survives_quitting_and_other_clusters() {
    let home = Home::new();
    let mut app = home.start_task("two-down", None);
    work_on_two_down(&mut app);
    let saved_hash = trace_hash(&app);
    app.save_last().unwrap();
    assert!(
        app.farewell().ends_with("--load unfinished-two-down"),
        "{}",
        app.farewell()
    );
    assert_task_continues(&mut home.load_save("last"), saved_hash);

    let mut other = home.start_screen(Opening::New(Some(3), Some(1)), None);
    run_for_seconds(&mut other, 1);
    other.save_last().unwrap();
    assert_eq!(home.load_save("last").cluster().nodes.len(), 3);
    assert_task_continues(&mut home.load_save("unfinished-two-down"), saved_hash);

    // Another attempt does not replace the first one. Continuing it does.
    let mut second_attempt = home.start_task("two-down", None);
    run_for_seconds(&mut second_attempt, 2);
    second_attempt.update(Action::Do(Command::Crash(NodeId::new(2))));
    second_attempt.save_last().unwrap();
    assert!(
        second_attempt
            .farewell()
            .ends_with("--load unfinished-two-down-2"),
        "{}",
        second_attempt.farewell()
    );

    let mut first = home.load_save("unfinished-two-down");
    assert_eq!(trace_hash(&first), saved_hash);
    first.update(Action::Do(Command::Restart(NodeId::new(1))));
    first.save_last().unwrap();
    assert_eq!(
        trace_hash(&home.load_save("unfinished-two-down")),
        trace_hash(&first)
    );
    assert_eq!(
        trace_hash(&home.load_save("unfinished-two-down-2")),
        trace_hash(&second_attempt)
    );

    let rows = home.save_folders().list();
    let unfinished_rows = rows.iter().filter(|row| row.name.starts_with(UNFINISHED));
    assert_eq!(unfinished_rows.count(), 2);
}

#[test]
fn every_kind_of_save_continues_the_task() {
    let home = Home::new();
    let mut app = home.start_task("two-down", None);
    work_on_two_down(&mut app);
    let saved_hash = trace_hash(&app);
    app.update(Action::Save("pause".to_owned()));
    assert_task_continues(&mut home.load_save("pause"), saved_hash);

    app.update(Action::open("figure-8"));
    app.update(Action::Grade);
    assert!(toast_text(&app).contains("not a task"), "{}", toast_text(&app));
    app.update(Action::open("previous"));
    assert_task_continues(&mut app, saved_hash);

    app.update(Action::Open(Opening::New(Some(3), None)));
    app.update(Action::open("pause"));
    assert_task_continues(&mut app, saved_hash);

    app.update(Action::open("task two-down"));
    let note = &app.frame_input().view.notes.steps[0].text;
    assert!(note.contains("`:open unfinished-two-down`"), "{note}");
    app.update(Action::open("unfinished-two-down"));
    assert_task_continues(&mut app, saved_hash);

    // A save of an earlier moment opens at that moment, and its future is still there.
    app.update(Action::GoTo(VirtualTime::from_nanos(1_500_000_000)));
    let middle = trace_hash(&app);
    assert_ne!(middle, saved_hash);
    app.update(Action::Save("middle".to_owned()));
    let mut middle_again = home.load_save("middle");
    assert_eq!(trace_hash(&middle_again), middle);
    middle_again.update(Action::End);
    assert_eq!(trace_hash(&middle_again), saved_hash);
}

#[test]
fn a_save_opens_at_the_note_at_which_it_was_made() {
    let home = Home::new();
    let mut app = home.start_task("two-down", None);
    app.update(Action::open("figure-8"));
    let current_note = |app: &Screen| app.frame_input().view.notes.current;
    let note_count = app.frame_input().view.notes.steps.len();

    for note in [0, 1, note_count - 1] {
        while current_note(&app) < note {
            app.update(Action::TurnNotes(crate::cluster::story::TimeDirection::Forward));
        }
        app.update(Action::Save(format!("note-{note}")));
        assert_eq!(current_note(&home.load_save(&format!("note-{note}"))), note);
    }

    app.update(Action::open("note-1"));
    assert_eq!(current_note(&app), 1);
}

/// A task from a teacher's file is stored in the save, so the save opens without that file.
#[test]
fn a_save_contains_the_task_of_a_teacher() {
    let home = Home::new();
    let task = "(title: \"Mine\", start: (nodes: 3), goals: [\"S2 is down\"])";
    std::fs::write(home.path("mine.ron"), task).unwrap();
    let mut app = home.start_task(&home.path("mine.ron"), Some("anna"));
    app.update(Action::Do(Command::Crash(NodeId::new(2))));
    app.update(Action::Save("pause".to_owned()));

    std::fs::remove_file(home.path("mine.ron")).unwrap();
    let mut app = home.load_save("pause");
    assert!(
        request_grade(&mut app)
            .summary
            .starts_with("1 of 1 goals met. :hand-in saves your solution as mine-anna.ron")
    );

    app.update(Action::Share(None));
    let code = app.shared().expect("a code").to_owned();
    let Begun::Save(save) = Shared::parse(&code).unwrap().begun else {
        panic!("a save")
    };
    let homework = Homework::saved_in(&save).unwrap().expect("a task");
    assert_eq!(homework.student(), Some("anna"));
    assert_eq!(homework.task.title, "Mine");
    assert_eq!(
        trace_hash(&home.start_screen(Opening::Code(code), None)),
        trace_hash(&app)
    );
}

#[test]
fn a_solution_can_be_corrected_under_the_same_name() {
    let home = Home::new();
    let mut app = home.start_task("two-down", Some("anna"));
    let path = home.path("two-down-anna.ron");
    app.update(Action::Script(path.clone()));
    app.update(Action::Answer(1, "4".to_owned()));
    app.update(Action::Script(path.clone()));
    assert!(
        toast_text(&app).starts_with("Your commands are saved"),
        "{}",
        toast_text(&app)
    );
    let script = Script::read(Path::new(&path)).unwrap();
    assert_eq!(script.answers[0], "4");
    let text = std::fs::read_to_string(&path).unwrap();
    assert!(
        text.contains("raft-play grade two-down two-down-anna.ron"),
        "{text}"
    );

    // A new attempt replaces it only if the user insists.
    let mut second_attempt = home.start_task("two-down", Some("anna"));
    for is_replaced in [false, true] {
        second_attempt.update(Action::Script(path.clone()));
        assert_eq!(
            std::fs::read_to_string(&path).unwrap() != text,
            is_replaced,
            "{}",
            toast_text(&second_attempt)
        );
    }

    // Solutions of other students and other files are safe.
    for other in [
        text.replace("anna", "ben"),
        text.replace("\"two-down\"", "\"grow\""),
        "notes".to_owned(),
    ] {
        std::fs::write(&path, &other).unwrap();
        app.update(Action::Script(path.clone()));
        assert!(
            toast_text(&app).contains("already exists"),
            "{}",
            toast_text(&app)
        );
        assert_eq!(std::fs::read_to_string(&path).unwrap(), other);
    }
}

#[test]
fn opens_further_tasks_in_the_variant_of_the_student() {
    let home = Home::new();
    let mut app = home.start_task("two-down", Some("anna"));
    app.update(Action::open("task grow"));

    let annas_variant = TaskText::named("grow").unwrap().task(Some("anna")).unwrap();
    assert_eq!(
        app.frame_input().view.notes.steps,
        build_task_notes(&annas_variant)
    );
    assert_eq!(
        app.cluster().trace_hash,
        trace_hash(&home.start_task("grow", Some("anna")))
    );
}

#[test]
fn time_stops_when_the_task_is_over() {
    let home = Home::new();
    let mut app = home.start_task("choose-leader", None);
    app.update(Action::Run);
    for _ in 0..200 {
        app.tick(Duration::from_millis(100));
    }
    assert_eq!(app.cluster().now, VirtualTime::from_nanos(10_000_000_000));
    assert_eq!(app.frame_input().view.pace, Pace::Paused);

    app.update(Action::Run);
    assert!(
        toast_text(&app).contains("time of this task is over"),
        "{}",
        toast_text(&app)
    );
    app.update(Action::NextLine);
    assert_eq!(app.cluster().now, VirtualTime::from_nanos(10_000_000_000));
    app.update(Action::PreviousLine);
    assert!(app.cluster().now < VirtualTime::from_nanos(10_000_000_000));

    // Another cluster has no such limit.
    app.update(Action::Open(Opening::New(Some(3), None)));
    run_for_seconds(&mut app, 11);
    assert!(app.cluster().now > VirtualTime::from_nanos(10_000_000_000));
}

#[test]
fn messages_promise_no_time_after_the_end_of_the_task() {
    let mut keyboard = Keyboard::from_opening(Opening::Task(TaskText::named("choose-leader").unwrap()));
    keyboard.run_commands(&["wait 9s", "until 3 leaders"]);
    let toast = keyboard.toast();
    assert!(toast.contains("before the task ends at 10.000 s"), "{toast}");

    keyboard.run_commands(&["wait 1s", "go 0", "go 50"]);
    assert_eq!(keyboard.toast(), "The run ends at 10.000 s");
}

#[test]
fn refuses_commands_beyond_the_limit_until_undo() {
    let home = Home::new();
    let mut app = home.start_task("choose-leader", None);
    for _ in 0..4 {
        app.update(Action::Do(Command::SpreadTimers));
    }
    assert_eq!(
        request_grade(&mut app).title,
        "Your task at 0.000 s · 4 of 4 commands"
    );

    app.update(Action::Do(Command::SpreadTimers));
    assert!(
        toast_text(&app).contains("allows 4 commands"),
        "{}",
        toast_text(&app)
    );

    app.update(Action::Undo);
    app.update(Action::Do(Command::SpreadTimers));
    assert!(
        !toast_text(&app).contains("allows 4 commands"),
        "{}",
        toast_text(&app)
    );
}

#[test]
fn the_panel_returns_after_a_stored_or_refused_answer() {
    let home = Home::new();
    let mut app = home.start_task("two-down", Some("anna"));
    for (answer, expected_detail) in [("9 servers, so 4", "A number"), ("4", "here: 4")] {
        app.update(Action::EditAnswer(1));
        app.update(Action::Paste(answer.to_owned()));
        app.update(Action::Confirm);
        let Some(Overlay::Task(panel)) = &app.frame_input().view.overlay else {
            panic!("the panel is closed after `{answer}`");
        };
        assert!(panel.rows[3].detail.contains(expected_detail), "{panel:?}");
    }
}

#[test]
fn an_abandoned_answer_does_not_bring_the_panel_back_later() {
    let home = Home::new();
    let mut app = home.start_task("two-down", Some("anna"));
    app.update(Action::EditAnswer(1));
    app.update(Action::Back);

    app.update(Action::Words("answer 1 4".to_owned()));
    assert!(app.frame_input().view.overlay.is_none());
}
