use std::fs;
use std::path::Path;

use raft_play::experiment::Experiment;
use raft_play::machine::KeyValue;
use raft_play::playground::{Command, HostKind, TimedCommand, World};
use raft_play_files::language::verbs;
use raft_play_files::save;
use raft_play_files::save::{Save, SaveFolders, SavedRun};
use raft_play_screen::app::repl::Repl;
use raft_play_screen::input::palette;
use raft_play_screen::store::markdown::read_file;
use raft_simulator::playground::MachineVtable;

use crate::common::learner::Learner;
use crate::common::program::{piped, run};

/// Returns what must happen before a command is possible. S5 leads then, and a write is on its way to S2.
fn preparation(verb: &str) -> &'static str {
    match verb {
        "restart" => "crash 2; x=1",
        "thaw" => "freeze 2; x=1",
        "propose-in" | "close-session" => "x=0; x=0; open-session; wait 100ms",
        "restore" | "heal" => "cut 1-2",
        "release" => "x=1; hold 5>2",
        "finish-write" => "x=1; deliver 5>2",
        "finish-snapshot" => "snapshot 2",
        "gossip-now" => "gossip on",
        "lease" => "checkquorum on",
        "promote" => "autopromote off; demote 2; wait 200ms",
        "keep" => "break one-vote-per-term",
        _ => "x=1",
    }
}

/// A line, and the cluster that gets it.
struct Case<'a> {
    line: &'a str,
    start: Save,
    /// Contains that cluster as `start.ron`.
    folder: &'a Path,
}

impl Case<'_> {
    fn timed(&self) -> String {
        format!("[(at: {}, do: {:?})]", self.now(), self.line)
    }

    fn now(&self) -> String {
        let nanos = self.start.image.now.nanos();
        format!("{}.{:09}", nanos / 1_000_000_000, nanos % 1_000_000_000)
    }

    /// Returns the text of the cluster, with a further field.
    fn scene(&self, field: &str) -> String {
        let text = save::render(&self.start);
        format!("{}{field})", text.trim_end().strip_suffix(')').unwrap())
    }

    fn after(&self, commands: impl IntoIterator<Item = Command>) -> World<KeyValue> {
        let mut world = World::restore(self.start.image.clone(), HostKind::Inline, None).unwrap();
        for command in commands {
            world.command(command).unwrap();
        }
        world
    }

    /// Returns the commands that `run` gives for a script.
    fn run(&self, name: &str, script: &str) -> Vec<Command> {
        fs::write(self.folder.join(name), script).unwrap();
        let ran = run(
            self.folder,
            &format!("run start.ron --commands {name} --for 1ms --save end.ron"),
        );
        assert_eq!(ran.code, 0, "{}", ran.error);

        let end = fs::read_to_string(self.folder.join("end.ron")).unwrap();
        untimed(
            &SavedRun::parse(&end, "end", MachineVtable::key_value())
                .unwrap()
                .past
                .unwrap()
                .branches[0]
                .commands,
        )
    }
}

fn untimed(commands: &[TimedCommand]) -> Vec<Command> {
    commands.iter().map(|timed| timed.command.clone()).collect()
}

fn in_a_markdown_lecture(case: &Case<'_>) -> Vec<Command> {
    let text = format!("A\n```raft\nopen start.ron\n{}\nwait 0ms\n```\nB", case.line);
    let name = case.folder.join("case.md");
    let lecture = read_file(
        &SaveFolders::new(case.folder, None),
        name.to_str().unwrap(),
        &text,
    );

    assert_eq!(lecture.mistakes().next(), None);
    untimed(&lecture.parts[0].slides[0].run.as_ref().unwrap().commands)
}

fn in_plain_lines(case: &Case<'_>) -> Vec<Command> {
    case.run("lines.txt", &format!("{}\nwait 0ms\n", case.line))
}

fn in_a_script(case: &Case<'_>) -> Vec<Command> {
    case.run("script.ron", &format!("(commands: {})", case.timed()))
}

fn in_a_scene(case: &Case<'_>) -> Vec<Command> {
    let scene = case.scene(&format!("then: {}", case.timed()));
    untimed(&save::parse(&scene, "scene").unwrap().then)
}

fn in_a_lecture(case: &Case<'_>) -> Vec<Command> {
    let notes = format!(
        "notes: [(text: \"A\", lecture: (show: \"A\", do: {:?}))]",
        case.line
    );
    let mut scene = save::parse(&case.scene(&notes), "scene").unwrap();
    scene.notes.remove(0).lecture.unwrap().commands
}

fn in_an_experiment(case: &Case<'_>) -> Vec<Command> {
    let text = format!(
        "(title: \"E\", start: {}, commands: {}, measure: Terms())",
        case.scene(""),
        case.timed()
    );
    let experiment = Experiment::parse(&text, "experiment").unwrap();
    let trial = experiment.trial(&experiment.cases[0], case.start.image.seed);
    untimed(&trial.unwrap().then)
}

/// Returns the hash of a typed solution at the time of its line.
fn in_a_solution(case: &Case<'_>) -> String {
    // A task permits `wipe` only if it names it.
    let permit = if case.line.starts_with("wipe") {
        "permit: [\"wipe\"], "
    } else {
        ""
    };
    let task = format!(
        "(title: \"T\", start: {}, {permit}rules: [OneVotePerTerm], goals: [\"a leader\"])",
        case.scene("")
    );
    let now = case.now();
    fs::write(case.folder.join("task.ron"), task).unwrap();
    fs::write(
        case.folder.join("mine.ron"),
        format!("(until: {now}, commands: {})", case.timed()),
    )
    .unwrap();

    let grade = run(case.folder, "grade task.ron mine.ron --format json")
        .json()
        .remove(0);
    grade["trace_hash"]
        .as_str()
        .unwrap_or_else(|| panic!("{grade}"))
        .to_owned()
}

type Place = fn(&Case<'_>) -> Vec<Command>;

const PLACES: [(&str, Place); 5] = [
    ("plain lines", in_plain_lines),
    ("a script", in_a_script),
    ("a scene", in_a_scene),
    ("a lecture", in_a_lecture),
    ("an experiment", in_an_experiment),
];

fn try_everywhere(verb: &str, line: &str) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("start.ron");
    let mut screen = Learner::with_seed(folder.path(), 42);
    screen.does(&format!(
        "wait 407ms; {}; save {}",
        preparation(verb),
        path.display()
    ));

    let start = save::parse(&fs::read_to_string(&path).unwrap(), "start").unwrap();
    fs::write(&path, save::render(&start)).unwrap();
    let case = Case {
        line,
        start,
        folder: folder.path(),
    };

    let commands = in_a_markdown_lecture(&case);
    assert!(!commands.is_empty(), "`{line}` does nothing");
    for (name, place) in PLACES {
        assert_eq!(place(&case), commands, "`{line}` in {name}");
    }

    let mut world = case.after(commands);
    screen.does(line);
    assert_eq!(
        (screen.error(), screen.trace_hash()),
        ("", world.trace_hash()),
        "`{line}` on the screen"
    );

    let at_prompt = piped(
        &folder,
        &["start.ron", "--repl", "--paused"],
        format!("{line}\nstatus json"),
    );
    assert_eq!(
        at_prompt.status()["trace_hash"],
        format!("{:032x}", world.trace_hash()),
        "`{line}` at the prompt"
    );

    world.run_until(world.now());
    assert_eq!(
        in_a_solution(&case),
        format!("{:032x}", world.trace_hash()),
        "`{line}` in a task"
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_command_means_the_same_everywhere() {
    for verb in verbs() {
        println!("{}", verb.example);
        try_everywhere(verb.name, verb.example);
    }
}

#[test]
fn a_synonym_means_the_same_everywhere() {
    try_everywhere("propose", "set x 1");
    try_everywhere("restart", "revive node 2");
    try_everywhere("crash", "kill 2 and 3");
}

/// Returns a line for a command of the screen.
fn example_of(usage: &str) -> String {
    let name = usage.split(' ').next().unwrap();
    let arguments = match name {
        "go" => "0.1",
        "until" => "a leader",
        "wait" => "10ms",
        "branch" | "compare" => "main",
        "speed" | "node" | "nodes" | "seed" => "2",
        "without" => "up-to-date-check",
        "filter" => "commit",
        "lecture" | "open" => "election",
        "zoom" => "story",
        "tab" => "disk",
        "scroll" | "notes" => "on",
        "motion" => "reduced",
        "theme" => "light",
        "bookmark" | "note" | "student" => "mine",
        "save" | "script" => "FOLDER/mine.ron",
        "lamport" | "export" => "FOLDER/a.svg",
        "record" => "0..0.01 FOLDER/a.svg",
        "answer" => "2 3",
        "logs" => "1 / 1",
        _ => "",
    };
    format!("{name} {arguments}")
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_command_of_the_screen_has_an_answer_at_the_prompt() {
    for [usage, ..] in palette::reference().flat_map(|(_, rows)| rows) {
        // `hand-in` writes into the current folder, so a test with a terminal tries it.
        if usage == "hand-in" || verbs().any(|verb| verb.usage == usage) {
            continue;
        }
        let folder = tempfile::tempdir().unwrap();
        let line = example_of(&usage).replace("FOLDER", folder.path().to_str().unwrap());
        let mut screen = Learner::with_seed(folder.path(), 42);
        if ["grade", "answer", "student"]
            .iter()
            .any(|name| line.starts_with(name))
        {
            screen.does("open task lost-value");
        }
        screen.does("wait 400ms; x=1; undo; x=2");

        let mut repl = Repl::new(&mut screen.app, false, |_, _| String::new());
        repl.begin(&[]);
        let reply = repl.answer(&line);

        assert_eq!((reply.mistake, reply.warnings), (None, Vec::new()), "{line}");
        assert_eq!(reply.printout.is_empty(), usage == "quit", "{line}");
        assert!(
            !screen.app.runs() && screen.app.frame_input().view.overlay.is_none(),
            "{line}"
        );
    }
}
