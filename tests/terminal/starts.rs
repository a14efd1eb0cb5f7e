//! Every way to begin a run, on the screen and in `run`.

use std::path::Path;
use std::process::Command;
use std::rc::Rc;
use std::thread;

use super::person::Person;
use crate::common::program::{Ran, folder_with, program, quoted_program};

const FILES: [(&str, &str); 12] = [
    (
        "faults.txt",
        "# A comment\nelect S2\nwrite x=1\nisolate leader\nwait 300ms\n",
    ),
    (
        "own.txt",
        "\u{feff}nodes 3\r\nseed 7\r\n:write x=1   # with its colon\r\nCrash(3)\r\nfields\r\n",
    ),
    (
        "board.txt",
        "logs Ann: 1 1 / Bob: 1 / Cy: 1 2\nfigure-2\nelect Cy\n",
    ),
    ("story.txt", "without one-vote-per-term\n"),
    (
        "timed.ron",
        "(commands: [(at: 1.0, do: \"isolate leader\")], until: 1.5)",
    ),
    ("logs.txt", "(a) 1 1 2\n(b) 1\n(c) 1 3\n"),
    (
        "later.ron",
        "(nodes: 3, then: [(at: 0.0, do: \"crash 3\"), (at: 0.9, do: \"restart 3\")])",
    ),
    (
        "lesson.md",
        "## One\n```raft\nnodes 3\nelect S3\n```\nS3 leads.\n",
    ),
    ("monday.ron", "(scenes: [\"saves/plain.ron\"])"),
    ("saves/plain.ron", "(nodes: 4, seed: 11)"),
    (
        "solved.ron",
        "(task: \"lost-value\", commands: [(at: 0.1, do: \"isolate 1\")], until: 0.2)",
    ),
    ("first.txt", "write x=1\nwait 1 event\n"),
];

/// The arguments, and the arguments of `run` that end at the moment which the screen shows first.
///
/// Each row is another run, unless it begins with `=`. Then it is that of the row before. `past.ron` is a save
/// with a past, `code.txt` has its share code, and `used` is a data folder.
const STARTS: &[(&str, &str)] = &[
    ("--nodes 3 --seed 7", NOW),
    ("--nodes 3 --seed 7 --figure-2", NOW),
    ("= --nodes 3 --seed 7 --figure-2 --data-dir new", NOW),
    (
        "--nodes 3 --seed 7 --break one-vote-per-term --break keep-vote-in-term",
        NOW,
    ),
    ("--logs '(a) 1 1 2 / (b) 1 / (c) 1 3'", NOW),
    ("= logs.txt", NOW),
    ("= logs.txt --data-dir new", NOW),
    ("logs.txt --seed 7", NOW),
    ("logs.txt --figure-2", NOW),
    ("logs.txt --seed 7 --figure-2 --break last-term-first", NOW),
    ("logs.txt --commands faults.txt", ""),
    ("figure-7", NOW),
    ("= --load figure-7", NOW),
    ("figure-7 --seed 5", NOW),
    ("figure-7 --figure-2 --break up-to-date-check", NOW),
    ("--load figure-7 --commands first.txt", ""),
    ("= first.txt --load figure-7 --data-dir new", ""),
    ("plain", NOW),
    ("= monday.ron", NOW),
    ("= plain,", NOW),
    ("past.ron", NOW),
    ("= code.txt", ""),
    ("= \"$(cat code.txt)\"", ""),
    ("= --share \"$(cat code.txt)\"", ""),
    ("= \"index.html#share=$(cat code.txt)&note=1\"", ""),
    ("past.ron --seed 8 --break commit-own-term-only", NOW),
    ("past.ron --commands first.txt", ""),
    ("later.ron --commands faults.txt", ""),
    ("faults.txt", ""),
    ("= --commands faults.txt --nodes 5 --seed 1 --data-dir new", ""),
    ("faults.txt --seed 2 --break refuse-old-terms", ""),
    ("faults.txt --data-dir used --figure-2", ""),
    ("own.txt", ""),
    ("own.txt --seed 8", ""),
    ("board.txt", ""),
    ("story.txt", NOW),
    ("timed.ron --seed 3", "--for 1.5s"),
    ("logs.txt --commands timed.ron", "--for 1.5s"),
    ("lesson.md", ""),
    ("= --lecture lesson.md", ""),
    ("lost-value", NOW),
    ("= --task lost-value", NOW),
    ("solved.ron", ""),
    ("= --task lost-value --commands solved.ron", ""),
];
const NOW: &str = "--for 0s";

/// Runs the program in a shell. The folder is also the home directory.
fn shell(folder: &Path, arguments: &str) -> Ran {
    let output = Command::new("/bin/sh")
        .args(["-c", &format!("{} {arguments}", quoted_program())])
        .current_dir(folder)
        .env_clear()
        .env("HOME", folder)
        .env("PATH", "/usr/bin:/bin")
        .output()
        .unwrap();
    Ran {
        code: output.status.code().unwrap(),
        out: String::from_utf8(output.stdout).unwrap(),
        error: String::from_utf8(output.stderr).unwrap(),
    }
}

fn prepared() -> tempfile::TempDir {
    let folder = folder_with(&FILES);
    assert_eq!(
        shell(folder.path(), "run --seed 4 faults.txt --save past.ron").code,
        0
    );
    assert_eq!(
        shell(folder.path(), "run --nodes 3 first.txt --for 1s --data-dir used").code,
        0
    );

    let past = raft_play_files::save::SaveFolders::new(folder.path(), None)
        .load_run("past")
        .unwrap();
    std::fs::write(folder.path().join("code.txt"), past.code().unwrap()).unwrap();
    folder
}

/// Returns the settings of `end.ron`, and its next second. That ends with the hash of the whole run.
fn future(folder: &Path) -> String {
    let save = raft_play_files::save::SaveFolders::new(folder, None)
        .load("end")
        .unwrap();
    let ran = shell(folder, "run end.ron --for 1s");
    assert!(ran.out.contains("trace"), "{}", ran.error);
    format!("{:?}\n{}", save.image.settings, ran.out)
}

/// Returns the run of a row, which must be the same in both places.
fn run_of((arguments, limit): (&str, &str)) -> String {
    let arguments = arguments.trim_start_matches("= ");
    let folder = prepared();
    let ran = shell(folder.path(), &format!("run {arguments} {limit} --save end.ron"));
    assert_eq!(ran.code, 0, "run {arguments}: {}", ran.error);
    let headless = future(folder.path());

    let home = Rc::new(prepared());
    let mut person = Person::types_command(
        &home,
        "/usr/bin:/bin",
        &format!("{} {arguments} --paused", quoted_program()),
    );
    person.sees("S").types(":save end.ron\r").sees("Saved");
    assert_eq!(future(home.path()), headless, "{arguments}");
    headless
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_start_gives_the_same_run_on_the_screen_and_without_one() {
    let runs: Vec<String> = thread::scope(|scope| {
        let rows = STARTS.chunks(STARTS.len().div_ceil(4));
        let threads: Vec<_> = rows
            .map(|rows| scope.spawn(|| rows.iter().copied().map(run_of).collect::<Vec<_>>()))
            .collect();
        threads
            .into_iter()
            .flat_map(|thread| thread.join().unwrap())
            .collect()
    });

    for (row, (arguments, _)) in STARTS.iter().enumerate() {
        if arguments.starts_with('=') {
            assert_eq!(runs[row], runs[row - 1], "{arguments}");
        } else {
            assert!(!runs[..row].contains(&runs[row]), "{arguments} changes nothing");
        }
    }
}

#[test]
fn a_script_continues_a_save_with_a_past_as_run_does() {
    run_of(("past.ron --commands first.txt", ""));
}

#[test]
fn a_save_is_found_by_its_name_from_another_folder() {
    let home = Rc::new(folder_with(&[("other/empty.txt", "")]));
    // With some seeds, two servers split their votes for more than a second.
    let line = format!("{} --nodes 2 --seed 42 --paused", quoted_program());
    Person::types_command(&home, "/usr/bin:/bin", &line)
        .sees("S2")
        .types(":save other/mine.ron\r")
        .sees("Saved");

    assert!(shell(home.path(), "run mine --for 1s").out.contains("leads term"));
    let line = format!("{} mine", quoted_program());
    Person::types_command(&home, "/usr/bin:/bin", &line).sees("S2");

    for arguments in ["mien", "--load mien", "run mien", "check mien"] {
        let error = shell(home.path(), arguments).error;
        assert!(
            error.contains("Did you mean `mine`? Your saves:"),
            "{arguments}: {error}"
        );
    }
    for arguments in ["--load", "run --load"] {
        let error = shell(home.path(), arguments).error;
        assert!(
            error.contains("mine") && error.contains("figure-8"),
            "{arguments}: {error}"
        );
    }
}

#[test]
fn a_data_folder_keeps_the_names_of_typed_logs() {
    let home = Rc::new(folder_with(&FILES));
    let line = format!(
        "'{}' --logs 'index: 10 / Ann: 3 / Bob: 3 3 / Cy: 3' --data-dir kept",
        program()
    );
    let mut person = Person::types_command(&home, "/usr/bin:/bin", &line);
    person.sees("Bob").types("q").leaves(0);

    assert!(
        shell(home.path(), "run --data-dir kept --for 1s")
            .out
            .contains("Bob")
    );
    let line = format!("{} --data-dir kept", quoted_program());
    Person::types_command(&home, "/usr/bin:/bin", &line).sees("Bob");
}

fn opens(files: &[(&str, &str)], arguments: &str) -> Person {
    let line = format!("{} {arguments}", quoted_program());
    Person::types_command(
        &Rc::new(folder_with(files)),
        &std::env::var("PATH").unwrap(),
        &line,
    )
}

#[test]
fn a_solution_opens_with_its_goals_met() {
    let files = [
        (
            "task.ron",
            "(title: \"T\", start: (nodes: 3), goals: [\"S2 is down\"])",
        ),
        (
            "solved.ron",
            "(task: \"task.ron\", commands: [(at: 0.1, do: Crash(2))], until: 0.2)",
        ),
    ];
    opens(&files, "solved.ron")
        .sees("✓ S2 is down")
        .types("q")
        .leaves(0);
}

#[test]
fn from_option_accepts_the_slide_numbers_that_check_prints() {
    let lecture = "## One\nFirst.\n\nSecond.\n## Two\nThird?\n- [x] Yes\n- [ ] No\n```raft\nelect S3\n```\n";
    let files = [("a.md", lecture)];
    assert!(
        crate::common::program::run(folder_with(&files), "check a.md")
            .out
            .contains("\n2.1a ")
    );

    for start in ["a.md", "--lecture a.md"] {
        let mut person = opens(&files, &format!("{start} --from 2.1a"));
        person.sees("✓").sees("2.1 · part 2 of 2").types("q").leaves(0);
    }
    opens(&files, "a.md --from 1.2")
        .sees("Second.")
        .sees("1.2 · part 1 of 2")
        .types("q")
        .leaves(0);
}
