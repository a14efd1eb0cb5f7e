//! Tasks on the screen, with saves in a real folder: an unfinished task is never lost.

use std::path::Path;
use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::homework::TaskText;
use raft_play_files::save::share::Shared;
use raft_play_files::save::{Shelf, UNFINISHED};
use raft_server::machine::KeyValue;
use raft_simulator::playground::Command;

use super::homework::briefing;
use super::*;
use crate::app::{App, Start};
use crate::cluster::speed::Speed;
use crate::state::action::Action;
use crate::state::opening::Opening;
use crate::state::overlay::{Overlay, TaskProgress};
use crate::state::view::Pace;
use crate::store::begin::blank_desk;

type Screen = App<NarratedWorld<KeyValue>>;

/// A student's folder, with the automatic saves in another one.
struct Home(tempfile::TempDir);

impl Home {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("state")).unwrap();
        Self(folder)
    }

    fn shelf(&self) -> Shelf {
        let last = self.0.path().join("state").join("last.ron");
        Shelf::new(self.0.path(), Some(last))
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    /// Starts a screen without a history of work, so that the desk makes the automatic saves.
    fn starts(&self, opening: Opening, student: Option<&str>) -> Screen {
        let desk = Desk {
            student: student.map(str::to_owned),
            ..blank_desk(self.shelf(), HostKind::Inline)
        };
        let start = Start {
            is_paused: true,
            speed: Some(Speed::Times {
                numerator: 1,
                denominator: 1,
            }),
            ..Start::default()
        };
        let mut app = App::showing(opening, (desk, None), None, start).unwrap();
        app.catch_up();
        app
    }

    /// Starts the program like `raft-play --task NAME`.
    fn begins(&self, task: &str, student: Option<&str>) -> Screen {
        self.starts(Opening::Task(TaskText::named(task).unwrap()), student)
    }

    /// Starts the program like `raft-play --load NAME`.
    fn loads(&self, name: &str) -> Screen {
        self.starts(Opening::Name(name.to_owned()), None)
    }
}

/// Lets time run, until something pauses it.
fn run(app: &mut Screen, seconds: u64) {
    app.update(Action::Run);
    for _ in 0..seconds * 10 {
        app.tick(Duration::from_millis(100));
    }
    app.update(Action::Pause);
}

fn hash(app: &Screen) -> u128 {
    app.scene().snapshot.trace_hash
}

fn toast(app: &Screen) -> String {
    let toast = app.scene().view.toast.as_ref();
    toast.map_or_else(String::new, |toast| toast.text.clone())
}

fn progress(app: &mut Screen) -> TaskProgress {
    app.update(Action::Grade);
    match &app.scene().view.overlay {
        Some(Overlay::Task(progress)) => (**progress).clone(),
        _ => panic!("{}", toast(app)),
    }
}

/// Two commands of the task `two-down`, with time between them, and an answer.
fn work(app: &mut Screen) {
    run(app, 1);
    app.update(Action::Do(Command::Crash(NodeId::new(1))));
    run(app, 1);
    app.update(Action::Do(Command::Crash(NodeId::new(4))));
    run(app, 1);
    app.update(Action::Answer(1, "four".to_owned()));
}

/// Checks that the user continues the task where it was left, and can go back to its start.
fn check_continued(app: &mut Screen, left: u128) {
    assert_eq!(hash(app), left);
    let progress = progress(app);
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
    assert_eq!(app.scene().snapshot.now, VirtualTime::default());
    app.update(Action::End);
    assert_eq!(hash(app), left);
}

#[test]
fn a_task_survives_a_break_and_other_clusters() {
    let home = Home::new();
    let mut app = home.begins("two-down", None);
    work(&mut app);
    let left = hash(&app);
    app.save_last().unwrap();
    assert!(
        app.farewell().ends_with("--load unfinished-two-down"),
        "{}",
        app.farewell()
    );
    check_continued(&mut home.loads("last"), left);

    let mut other = home.starts(Opening::New(Some(3), Some(1)), None);
    run(&mut other, 1);
    other.save_last().unwrap();
    assert!(home.loads("last").scene().snapshot.nodes.len() == 3);
    check_continued(&mut home.loads("unfinished-two-down"), left);

    // Another attempt does not replace the first one. Continuing it does.
    let mut again = home.begins("two-down", None);
    run(&mut again, 2);
    again.update(Action::Do(Command::Crash(NodeId::new(2))));
    again.save_last().unwrap();
    assert!(
        again.farewell().ends_with("--load unfinished-two-down-2"),
        "{}",
        again.farewell()
    );
    let mut first = home.loads("unfinished-two-down");
    assert_eq!(hash(&first), left);
    first.update(Action::Do(Command::Restart(NodeId::new(1))));
    first.save_last().unwrap();
    assert_eq!(hash(&home.loads("unfinished-two-down")), hash(&first));
    assert_eq!(hash(&home.loads("unfinished-two-down-2")), hash(&again));
    let listed = home.shelf().list();
    assert_eq!(
        listed
            .iter()
            .filter(|save| save.name.starts_with(UNFINISHED))
            .count(),
        2
    );
}

#[test]
fn every_save_of_a_task_is_a_task() {
    let home = Home::new();
    let mut app = home.begins("two-down", None);
    work(&mut app);
    let left = hash(&app);
    app.update(Action::Save("pause".to_owned()));
    check_continued(&mut home.loads("pause"), left);

    app.update(Action::Open("figure-8".to_owned()));
    app.update(Action::Grade);
    assert!(toast(&app).contains("not a task"), "{}", toast(&app));
    app.update(Action::Open("previous".to_owned()));
    check_continued(&mut app, left);
    app.update(Action::NewCluster(3));
    app.update(Action::Open("pause".to_owned()));
    check_continued(&mut app, left);
    app.update(Action::Open("task two-down".to_owned()));
    let note = &app.scene().view.notes.steps[0].text;
    assert!(note.contains("`:open unfinished-two-down`"), "{note}");
    app.update(Action::Open("unfinished-two-down".to_owned()));
    check_continued(&mut app, left);

    // A save of an earlier moment opens at that moment, and its future is still there.
    app.update(Action::GoTo(VirtualTime::from_nanos(1_500_000_000)));
    let middle = hash(&app);
    assert_ne!(middle, left);
    app.update(Action::Save("middle".to_owned()));
    let mut middle_again = home.loads("middle");
    assert_eq!(hash(&middle_again), middle);
    middle_again.update(Action::End);
    assert_eq!(hash(&middle_again), left);
}

#[test]
fn a_save_opens_at_the_note_at_which_it_was_made() {
    let home = Home::new();
    let mut app = home.begins("two-down", None);
    app.update(Action::Open("figure-8".to_owned()));
    let shown = |app: &Screen| app.scene().view.notes.current;
    let count = app.scene().view.notes.steps.len();
    for note in [0, 1, count - 1] {
        while shown(&app) < note {
            app.update(Action::TurnNotes(crate::cluster::story::Step::Forward));
        }
        app.update(Action::Save(format!("note-{note}")));
        assert_eq!(shown(&home.loads(&format!("note-{note}"))), note);
    }
    app.update(Action::Open("note-1".to_owned()));
    assert_eq!(shown(&app), 1);
}

/// A task that only the teacher has is part of the save. So it can be moved.
#[test]
fn a_save_contains_the_task_of_a_teacher() {
    let home = Home::new();
    let task = "(title: \"Mine\", start: (nodes: 3), goals: [\"S2 is down\"])";
    std::fs::write(home.path("mine.ron"), task).unwrap();
    let mut app = home.begins(&home.path("mine.ron"), Some("anna"));
    app.update(Action::Do(Command::Crash(NodeId::new(2))));
    app.update(Action::Save("pause".to_owned()));
    std::fs::remove_file(home.path("mine.ron")).unwrap();
    let mut app = home.loads("pause");
    assert!(
        progress(&mut app)
            .summary
            .starts_with("1 of 1 goals met. :hand-in saves your solution as mine-anna.ron")
    );

    app.update(Action::Share(None));
    let code = app.shared().expect("a code").to_owned();
    let Begun::Save(save) = Shared::parse(&code).unwrap().begun else {
        panic!("a save")
    };
    let task = Homework::saved_in(&save).unwrap().expect("a task");
    assert_eq!((task.student(), task.task.title.as_str()), (Some("anna"), "Mine"));
    assert_eq!(hash(&home.starts(Opening::Code(code), None)), hash(&app));
}

#[test]
fn a_solution_can_be_corrected_under_the_same_name() {
    let home = Home::new();
    let mut app = home.begins("two-down", Some("anna"));
    let path = home.path("two-down-anna.ron");
    app.update(Action::Script(path.clone()));
    app.update(Action::Answer(1, "4".to_owned()));
    app.update(Action::Script(path.clone()));
    assert!(
        toast(&app).starts_with("Your commands are saved"),
        "{}",
        toast(&app)
    );
    let script = Script::read(Path::new(&path)).unwrap();
    assert_eq!(script.answers[0], "4");
    let text = std::fs::read_to_string(&path).unwrap();
    assert!(
        text.contains("raft-play grade two-down two-down-anna.ron"),
        "{text}"
    );

    // A new attempt replaces it only if the user insists.
    let mut again = home.begins("two-down", Some("anna"));
    for is_replaced in [false, true] {
        again.update(Action::Script(path.clone()));
        assert_eq!(
            std::fs::read_to_string(&path).unwrap() != text,
            is_replaced,
            "{}",
            toast(&again)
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
        assert!(toast(&app).contains("already exists"), "{}", toast(&app));
        assert_eq!(std::fs::read_to_string(&path).unwrap(), other);
    }
}

#[test]
fn every_task_that_a_student_opens_is_the_own_variant() {
    let home = Home::new();
    let mut app = home.begins("two-down", Some("anna"));
    app.update(Action::Open("task grow".to_owned()));
    let own = TaskText::named("grow").unwrap().task(Some("anna")).unwrap();
    assert_eq!(app.scene().view.notes.steps, briefing(&own));
    assert_eq!(
        app.scene().snapshot.trace_hash,
        hash(&home.begins("grow", Some("anna")))
    );
}

#[test]
fn time_stops_when_the_task_is_over() {
    let home = Home::new();
    let mut app = home.begins("choose-leader", None);
    app.update(Action::Run);
    for _ in 0..200 {
        app.tick(Duration::from_millis(100));
    }
    assert_eq!(app.scene().snapshot.now, VirtualTime::from_nanos(10_000_000_000));
    assert_eq!(app.scene().view.pace, Pace::Paused);
    app.update(Action::Run);
    assert!(
        toast(&app).contains("time of this task is over"),
        "{}",
        toast(&app)
    );
    app.update(Action::NextLine);
    assert_eq!(app.scene().snapshot.now, VirtualTime::from_nanos(10_000_000_000));
    app.update(Action::PreviousLine);
    assert!(app.scene().snapshot.now < VirtualTime::from_nanos(10_000_000_000));
    // Another cluster has no such limit.
    app.update(Action::NewCluster(3));
    run(&mut app, 11);
    assert!(app.scene().snapshot.now > VirtualTime::from_nanos(10_000_000_000));
}

#[test]
fn no_command_is_given_in_vain() {
    let home = Home::new();
    let mut app = home.begins("choose-leader", None);
    for _ in 0..4 {
        app.update(Action::Do(Command::SpreadTimers));
    }
    assert_eq!(progress(&mut app).title, "Your task at 0.000 s · 4 of 4 commands");
    app.update(Action::Do(Command::SpreadTimers));
    assert!(toast(&app).contains("allows 4 commands"), "{}", toast(&app));
    app.update(Action::Undo);
    app.update(Action::Do(Command::SpreadTimers));
    assert!(!toast(&app).contains("allows 4 commands"), "{}", toast(&app));
}

#[test]
fn the_panel_returns_after_a_stored_or_refused_answer() {
    let home = Home::new();
    let mut app = home.begins("two-down", Some("anna"));
    for (answer, shown) in [("9 servers, so 4", "A number"), ("4", "here: 4")] {
        app.update(Action::EditAnswer(1));
        app.update(Action::Answer(1, answer.to_owned()));
        let Some(Overlay::Task(panel)) = &app.scene().view.overlay else {
            panic!("the panel is closed after `{answer}`");
        };
        assert!(panel.rows[3].detail.contains(shown), "{panel:?}");
    }
}
