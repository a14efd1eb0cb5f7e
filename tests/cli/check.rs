//! Typed commands in each kind of file, and `raft-play check`.

use std::fs;
use std::path::MAIN_SEPARATOR;

use tempfile::TempDir;

use crate::common::program::{folder_with, run};

/// Runs `check` on a file, and returns the name, the exit code and the output as a transcript.
fn check_transcript(folder: &TempDir, name: &str) -> String {
    let ran = run(folder, &format!("check {name}"));
    format!("$ {name}: {}\n{}{}", ran.code, ran.out, ran.error)
}

/// Typed commands, and the same in the released spelling. S1 leads when they are given.
const PAIRS: [(&str, &str); 4] = [
    ("\"isolate leader\"", "Partition([[1], [2, 3]])"),
    ("\":crash S2\"", "Crash(2)"),
    ("\"latency 20..30\"", "Link(settings: (latency: (20000, 30000)))"),
    ("\"x=1\"", "Propose(command: \"x=1\")"),
];
const LOGS: &str = "\"1 leader / 1 / 1\"";

#[test]
#[ignore = "slow; ./check runs it"]
fn a_typed_command_has_the_effect_of_its_released_spelling_in_every_file() {
    let outputs = |command: &str| {
        let timed = format!("[(at: 0.1, do: {command})]");
        let folder = folder_with(&[
            ("start.ron", &format!("(nodes: {LOGS})")),
            ("script.ron", &format!("(commands: {timed})")),
            ("then.ron", &format!("(nodes: {LOGS}, then: {timed})")),
            (
                "note.ron",
                &format!("(nodes: {LOGS}, notes: [(text: \"A\", lecture: (show: \"A\", do: [{command}]))])"),
            ),
            (
                "task.ron",
                &format!("(title: \"T\", start: {LOGS}, time: 1, goals: [\"2 leaders\", \"S2 is down\"])"),
            ),
            (
                "trials.ron",
                &format!(
                    "(title: \"T\", start: {LOGS}, trials: 2, time: 1, commands: {timed}, measure: Terms())"
                ),
            ),
        ]);

        let lines = [
            "run start.ron --for 1s --commands script.ron",
            "run then.ron --for 1s",
            "run note.ron --for 0s --save out.ron",
            "grade task.ron script.ron",
            "experiment trials.ron",
        ];
        let mut outputs = Vec::new();
        for line in lines {
            let ran = run(&folder, line);
            assert!(
                ran.code < 2 && !ran.out.is_empty(),
                "{line}, {command}: {}",
                ran.error
            );
            outputs.push(ran.out);
        }
        outputs.push(fs::read_to_string(folder.path().join("out.ron")).unwrap());
        outputs
    };

    for (typed, released) in PAIRS {
        assert_eq!(outputs(typed), outputs(released), "{typed}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_task_permits_the_verbs_of_the_screen() {
    let task =
        "(title: \"T\", start: \"nodes 3\", time: 1, permit: [\"elect\", \"write\"], goals: [\"2 leads\"])";
    let folder = folder_with(&[
        ("task.ron", task),
        ("good.ron", "(commands: [(at: 0, do: \"elect 2\")])"),
        ("bad.ron", "(commands: [(at: 0, do: \"crash 1\")])"),
    ]);
    assert_eq!(run(&folder, "grade task.ron good.ron").code, 0);
    assert!(
        run(&folder, "grade task.ron bad.ron")
            .out
            .contains("It allows elect, propose")
    );
    assert_eq!(
        run(&folder, "check task.ron").out,
        run(&folder, "grade --check task.ron").out
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn check_names_each_mistake_of_each_kind_of_file() {
    let long = "word ".repeat(70);
    let scene = format!(
        "(nodes: 3, notes: [
            (text: \"A\", lecture: (show: \"A\", do: \"elect 1\", until: \"S2 leads\")),
            (text: \"B\", lecture: (show: \"B\", do: [\"crash 2\", Crash(2)])),
            \"{long}\",
        ])"
    );
    let folder = folder_with(&[
        ("lesson.md", "A\n```raft\ncrash 9\nuntil 2 leaders\n```"),
        ("scene.ron", &scene),
        (
            "hands.ron",
            "(nodes: 3, notes: [(text: \"Crash S1.\", until: \"S1 is down\")])",
        ),
        ("lecture.ron", "(scenes: [\"election\", \"hands\"])"),
        (
            "script.ron",
            "(commands: [\n(at: 0, do: \"isolate leader\"),\n(at: 1, do: Restart(2)),\n(at: 2, do: \"promote 1\"),\n])",
        ),
        ("typo.ron", "(commands: [(at: 0, do: \"isloate 1\")])"),
        (
            "unit.ron",
            "(commands: [(at: 0, do: Link(settings: (latency_ms: (20, 30))))])",
        ),
        ("share.ron", "(nodes: 3, settings: (link: (loss: 30)))"),
        ("time.ron", "(commands: [(at_ms: 500, do: \"heal\")])"),
        ("minutes.ron", "(scenes: [(scene: \"election\", minutes: 7.5)])"),
        (
            "start.ron",
            "(title: \"T\",\nstart: \"1 x! / 1\", goals: [\"a leader\"])",
        ),
    ]);

    let names = "lesson.md scene.ron hands.ron lecture.ron script.ron typo.ron unit.ron share.ron time.ron \
        minutes.ron start.ron 15-minutes";
    let report = |name| check_transcript(&folder, name);
    let reports: String = names.split(' ').map(report).collect();

    // On macOS, the temporary folder is behind a link, and the program prints its real path.
    let [real_prefix, prefix] = [&folder.path().canonicalize().unwrap(), folder.path()]
        .map(|path| format!("{}{MAIN_SEPARATOR}", path.display()));
    insta::assert_snapshot!(reports.replace(&real_prefix, "").replace(&prefix, ""));

    assert!(report("missing.md").starts_with("$ missing.md: 2\nraft-play: missing.md: it can't be read"));
}

#[test]
fn check_lists_each_ending_and_sums_up_what_is_not_shown() {
    let lecture = "## A\n\nText $x$\n\n> A note\n\n```raft\nelect 1\nwrite x=1\n```\n\n## B\n\n- one\n";
    let folder = folder_with(&[("a.md", lecture), ("long.md", &"- item\n".repeat(30))]);
    let report = |name| check_transcript(&folder, name);
    insta::assert_snapshot!(report("a.md") + &report("long.md"));
}

#[test]
fn slides_become_pictures_and_a_page_with_links() {
    let deck = "# One\n\n---\n## Two\nText\n```raft\nelect 2\n```\n";
    let folder = folder_with(&[
        ("a.md", deck),
        ("b.md", "# Only\nText"),
        ("bad.md", "A\n```raft\ncrash 9\n```"),
    ]);
    let file = |name: &str| fs::read_to_string(folder.path().join("out").join(name));

    assert_eq!(run(&folder, "check bad.md --slides out").code, 1);
    assert!(file("index.html").is_err());

    assert_eq!(
        run(
            &folder,
            "check a.md --slides out --page https://example.org/raft/"
        )
        .code,
        0
    );
    let pictures = [1, 2, 3].map(|number| file(&format!("slide-00{number}.svg")).unwrap());
    assert_eq!(
        pictures.each_ref().map(|svg| svg.contains("leader")),
        [false, false, true]
    );

    let page = file("index.html").unwrap();
    let links = page
        .split("<a href=\"https://example.org/raft/#share=rp3.")
        .skip(1);
    let places: Vec<&str> = links.map(|rest| rest.split(['=', '"']).nth(1).unwrap()).collect();
    assert_eq!(places, ["1.1", "2.1", "2.1a"]);

    // A second export replaces the first, but no page of the user.
    assert_eq!(run(&folder, "check b.md --slides out").code, 0);
    assert!(file("slide-001.svg").unwrap().contains("Only") && file("slide-002.svg").is_err());
    fs::write(folder.path().join("out/index.html"), "Mine").unwrap();
    assert_eq!(run(&folder, "check b.md --slides out").code, 2);
    assert_eq!(file("index.html").unwrap(), "Mine");

    assert_eq!(run(&folder, "check 15-minutes --slides lecture").code, 0);
    let page = fs::read_to_string(folder.path().join("lecture/index.html")).unwrap();
    assert!(page.contains("raft-play.html#lecture=15-minutes&amp;from=2.1"));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn export_writes_a_playable_source_and_never_overwrites_edits() {
    let folder = tempfile::tempdir().unwrap();
    let hint = run(&folder, "export log-repair").error;
    let export = hint.split_once("Try: raft-play ").unwrap().1.trim();
    assert_eq!(run(&folder, export).code, 0);

    let copy = run(&folder, "check log-repair-slides/lecture.md");
    assert_eq!((copy.code, copy.out), (0, run(&folder, "check log-repair").out));

    let source = folder.path().join("log-repair-slides/lecture.md");
    fs::write(&source, "# Mine").unwrap();
    assert!(run(&folder, export).out.contains("stays as it is"));
    assert_eq!(fs::read_to_string(source).unwrap(), "# Mine");
}

#[test]
fn an_export_says_that_its_svg_files_lack_the_pictures() {
    let folder = folder_with(&[("a.md", "# A\n![A plot](a.png)"), ("b.md", "# B\nText")]);
    fs::write(folder.path().join("a.png"), b"\x89PNG\r\n\x1a\n").unwrap();

    let says_so = |line| run(&folder, line).out.contains("only the descriptions");
    assert!(says_so("check a.md --slides a") && !says_so("check b.md --slides b"));
}

#[test]
fn a_note_needs_only_one_text() {
    let scene = r#"(nodes: 3, notes: [
        (text: "Will `S1` lead?", answer: "Yes, at once.", lecture: (do: "elect 1", until: "S1 leads")),
        (text: "S1 fails.", until: "a new leader", lecture: (do: "crash 1")),
        (text: "Only for students.", lecture: (show: "", say: ["Only for the lecturer."])),
    ])"#;
    let folder = folder_with(&[("scene.ron", scene)]);
    let ran = run(&folder, "check scene.ron");
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);

    let notes = raft_play_files::save::parse(scene, "scene.ron").unwrap().notes;
    let slides = raft_play_files::teaching::lecture::notes_of(&notes);
    assert_eq!(slides[0].show, "Will S1 lead?");
    assert_eq!(slides[0].then.as_deref(), Some("Yes, at once."));
    assert_eq!(slides[1].until, notes[1].until);
    assert_eq!(slides[2].show, "");
}

#[test]
fn check_warns_about_a_condition_that_fails_only_outside_a_lecture() {
    let scene = r#"(nodes: "1 leader / 1 / 1", notes: [
        (text: "S1 crashes.", lecture: (show: "S1 crashes.", do: "crash S1")),
        (text: "Wait for S1.", until: "S1 leads"),
    ])"#;
    let ran = run(folder_with(&[("scene.ron", scene)]), "check scene.ron");

    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);
    assert!(ran.out.contains("line 3: remark"), "{}", ran.out);
    assert!(ran.out.contains("`until S1 leads`"), "{}", ran.out);
    assert!(!ran.out.contains("Everything plays"), "{}", ran.out);
}
