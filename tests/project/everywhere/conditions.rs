use std::fs;
use std::path::Path;
use std::time::Duration;

use raft_play::experiment::Experiment;
use raft_play::types::VirtualTime;
use raft_play_files::rehearsal::Rehearsal;
use raft_play_files::save::SaveFolders;
use raft_play_files::save::script::Script;
use raft_play_files::save::script::written::WrittenScript;
use raft_play_files::teaching::homework::{COMBINED, CONDITIONS, Task, grade};
use raft_play_screen::state::action::Action;
use raft_play_screen::store::markdown::read_file;

use crate::common::learner::Learner;

/// No server leads, and only S3 has x=4.
const OPEN: &str = r#"[
    (term: 3, log: [(1, "x=1"), (1, "x=2")], commit: 2),
    (term: 3, log: [(1, "x=1"), (1, "x=2")], commit: 2),
    (term: 3, log: [(1, "x=1"), (1, "x=2"), (3, "x=4")], commit: 2),
    (term: 3, log: [(1, "x=1"), (1, "x=2")], commit: 2),
    (term: 3, log: [(1, "x=1"), (1, "x=2")], commit: 2),
]"#;

/// S1 leads, and has committed x=3, which S2 and S5 lack.
const LED: &str = r#"[
    (term: 3, role: Leader, log: [(1, "x=1"), (3, "x=3")], commit: 2),
    (term: 3, log: [(1, "x=1")], commit: 1),
    (term: 3, log: [(1, "x=1"), (3, "x=3")], commit: 2),
    (term: 3, log: [(1, "x=1"), (3, "x=3")], commit: 2),
    (term: 3, log: [(1, "x=1")], commit: 1),
]"#;

/// The conditions that need no event: they are about the start, or about what a command does.
const AT_ONCE: [&str; 13] = [
    "no leader",
    "a leader before term 4",
    "2 candidates",
    "S2 is a follower",
    "term 4",
    "term 4 at S3",
    "entry x=4 at S3",
    "all are up",
    "S3 is up",
    "the leader is down",
    "no violation",
    "you crash",
    "not S3 leads",
];

/// A cluster, and the commands at its beginning that lead to a condition.
struct Case {
    nodes: &'static str,
    commands: &'static [&'static str],
    condition: &'static str,
}

impl Case {
    fn of(condition: &'static str) -> Self {
        let (nodes, commands): (_, &[&str]) = match condition {
            "a new leader" | "2 leaders" => (LED, &["isolate 1"]),
            "no leader" | "the leader is down" | "you crash" => (LED, &["crash 1"]),
            "no leader for 2 s" | "no leader and S3 is down, for 2 s" => (LED, &["crash 1,2,3"]),
            "no leader for 2 s while 3 of 5 are up" => (LED, &["crash 1,2", "isolate 3"]),
            "a leader before term 4" | "S2 matches S1" => (LED, &["crash 5"]),
            "term 4, when S3 deposes the leader" => (LED, &["elect 3"]),
            "voters 1,2,3" => (LED, &["reconfigure 1,2,3"]),
            "violation LeaderCompleteness" => (LED, &["break up-to-date-check", "isolate 1", "elect 2"]),
            "2 candidates" | "S2 refuses" => (OPEN, &["tie 1,2"]),
            "S1 has 2 votes"
            | "S1 sends to S2"
            | "entry x=4 nowhere"
            | "S1 leads or S2 leads"
            | "S1 leads and S2 is up or term 9" => (OPEN, &["elect 1"]),
            "a leader and S3 is down" => (OPEN, &["crash 3"]),
            "entry x=1 everywhere" => ("[(log: [(1, \"x=1\")]), (), ()]", &["elect 1"]),
            "snapshot at S3" => (OPEN, &["snapshot 3"]),
            _ => (OPEN, &["elect 3"]),
        };
        Self {
            nodes,
            commands,
            condition,
        }
    }

    /// Returns the scene, with these further fields.
    fn scene(&self, fields: &str) -> String {
        format!("(nodes: {}, {fields})", self.nodes)
    }

    fn lines(&self) -> String {
        format!("{}\nuntil {}", self.commands.join("\n"), self.condition)
    }

    fn timed(&self) -> String {
        let timed = self
            .commands
            .iter()
            .map(|line| format!("(at: 0.0, do: {line:?})"));
        format!("[{}]", timed.collect::<Vec<_>>().join(", "))
    }
}

fn now(screen: &Learner) -> VirtualTime {
    assert_eq!(screen.error(), "");
    screen.app.cluster().now
}

fn opened(folder: &Path, scene: &str) -> Learner {
    fs::write(folder.join("case.ron"), scene).unwrap();
    Learner::load(folder, folder.join("case.ron").to_str().unwrap())
}

fn on_the_screen(case: &Case, folder: &Path) -> VirtualTime {
    let mut screen = opened(folder, &case.scene(""));
    now(screen.does(&case.lines().replace('\n', ";")))
}

fn in_a_note(case: &Case, folder: &Path) -> VirtualTime {
    let notes = format!("notes: [(text: \"A\", until: {:?}), \"B\"]", case.condition);
    let mut screen = opened(folder, &case.scene(&notes));
    screen.does(&case.commands.join(";")).app.update(Action::Run);

    for _ in 0..100 {
        if screen.app.frame_input().view.notes.current == 0 {
            screen.app.tick(Duration::from_millis(33));
        }
    }
    now(&screen)
}

fn in_a_lecture(case: &Case, folder: &Path) -> VirtualTime {
    let note = format!(
        "(show: \"A\", do: {:?}, until: {:?}, then: \"B\")",
        case.commands, case.condition
    );
    let mut screen = opened(
        folder,
        &case.scene(&format!("notes: [(text: \"A\", lecture: {note})]")),
    );
    screen.does(&format!(
        "lecture {}; notes on",
        folder.join("case.ron").display()
    ));

    for _ in 0..100 {
        screen.app.tick(Duration::from_millis(33));
    }
    if screen.app.is_playing_note() {
        screen.does("notes on");
    }
    now(&screen)
}

fn in_a_markdown_lecture(case: &Case, folder: &Path) -> VirtualTime {
    fs::write(folder.join("case.ron"), case.scene("")).unwrap();
    let text = format!("A\n```raft\nopen case.ron\n{}\n```\nB", case.lines());
    let name = folder.join("case.md");
    let lecture = read_file(&SaveFolders::new(folder, None), name.to_str().unwrap(), &text);

    assert_eq!(lecture.mistakes().next(), None);
    lecture.parts[0].slides[0].run.as_ref().unwrap().until
}

fn in_a_task(case: &Case, _: &Path) -> VirtualTime {
    let text = format!(
        "(title: \"T\", start: {}, rules: [UpToDateCheck], time: 3.0, goals: [{:?}])",
        case.scene(""),
        case.condition
    );
    let task = Task::parse(&text, "task").unwrap();
    let written = WrittenScript::parse(&format!("(commands: {})", case.timed())).unwrap();
    let script: Script = written.resolve(Rehearsal::of(&task.start).unwrap()).unwrap();

    let grade = grade(&task, &script).unwrap();
    assert_eq!(grade.faults, [""; 0]);
    grade.goals[0].at.expect("the goal is met")
}

fn in_an_experiment(case: &Case, _: &Path) -> VirtualTime {
    let text = format!(
        "(title: \"E\", start: {}, commands: {}, measure: Time(until: {:?}))",
        case.scene(""),
        case.timed(),
        case.condition
    );
    let experiment = Experiment::parse(&text, "experiment").unwrap();
    let sample = experiment.measure(experiment.trial(&experiment.cases[0], 0).unwrap());

    let millis = Duration::from_secs_f64(sample.unwrap().value / 1e3);
    VirtualTime::default().after(millis)
}

type Place = fn(&Case, &Path) -> VirtualTime;

const PLACES: [(&str, Place); 5] = [
    ("a note", in_a_note),
    ("a lecture", in_a_lecture),
    ("a Markdown lecture", in_a_markdown_lecture),
    ("a task", in_a_task),
    ("an experiment", in_an_experiment),
];

#[test]
#[ignore = "slow; ./check runs it"]
fn each_condition_is_met_at_the_same_time_everywhere() {
    let folder = tempfile::tempdir().unwrap();
    let examples = CONDITIONS.iter().chain(COMBINED).map(|(example, _)| *example);

    let mut wrong = Vec::new();
    for condition in examples.chain([
        "entry 3 committed",
        "entry 3 at S2",
        "S2 votes earlier and logs match",
    ]) {
        let case = Case::of(condition);
        println!("{condition}");
        let expected = on_the_screen(&case, folder.path());
        if (expected.nanos() == 0) != AT_ONCE.contains(&condition) {
            wrong.push(format!("`{condition}` is met at {expected}"));
        }

        for (name, place) in PLACES {
            let met = place(&case, folder.path());
            // Grading does not stop at a time. It notes the first event from then on.
            let is_next_event = (condition, name) == ("time 250 ms", "a task") && met > expected;
            if met != expected && !is_next_event {
                wrong.push(format!("`{condition}` in {name}: at {met}, not at {expected}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_note_can_wait_for_a_server_by_its_custom_name() {
    let folder = tempfile::tempdir().unwrap();
    let scene = |name: &str| {
        format!(
            "(nodes: \"Ann: 1 / Bob: 1 / Cy: 1\",\nnotes: [(text: \"A\", until: \"{name} votes for Bob\"), \"B\"])"
        )
    };

    let mut screen = opened(folder.path(), &scene("Cy"));
    screen.does("elect Bob; 100");
    assert_eq!(
        (screen.error(), screen.app.frame_input().view.notes.current),
        ("", 1)
    );

    // `S1` is the second server here, as in a command.
    let numbered = "(nodes: \"S0: 1 / S1: 1 / S2: 1\", notes: [(text: \"A\", until: \"S1 leads\"), \"B\"])";
    let mut screen = opened(folder.path(), numbered);
    assert_eq!(
        screen.does("elect S1; 100").app.frame_input().view.notes.current,
        1
    );

    let error = opened(folder.path(), &scene("Dan")).error().to_owned();
    assert!(
        error.contains("line 2") && error.contains("`Dan votes for Bob` is not a condition"),
        "{error}"
    );
}

#[test]
fn the_screen_reports_a_scheduled_command_that_the_user_has_made_impossible() {
    let folder = tempfile::tempdir().unwrap();
    let mut screen = opened(folder.path(), "(nodes: 3, then: [(at: 0.05, do: Crash(2))])");
    screen.does("crash 2; wait 100ms");
    assert_eq!(
        screen.error(),
        "The scene's command at 0.050 s has no effect: S2 is down. Restart it first"
    );
}
