//! Saves and share codes keep the whole past, and no work is lost.

use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use raft_play_files::save::{BYTES_MAX, SavedRun};
use raft_play_screen::cluster::clock::Clock;
use raft_play_screen::state::action::Action;
use raft_simulator::playground::MachineVtable;

use crate::common::learner::Learner;
use crate::common::program::run;
use crate::common::random::Random;

const ACTIONS: &[&str] = &[
    "3",
    "17",
    "250",
    "400",
    "propose x=1",
    "crash leader",
    "crash 2",
    "restart 2",
    "cut-power 3",
    "restart 3",
    "crash 4,5",
    "heal all",
    "freeze 1",
    "thaw 1",
    "partition 1,2|3,4,5",
    "heal",
    "previous",
    "previous",
    "undo",
    "redo",
    "home",
    "end",
    "branch main",
    "bookmark here",
    "join",
    "snapshot 4",
    "tie-timers",
    "break one-vote-per-term",
    "workload 20",
    "transfer 4",
    "read x",
    "manual on",
    "manual off",
    "fire-timer 5",
];

/// Returns everything that the user can see of the run.
fn seen(screen: &Learner) -> String {
    let input = screen.app.frame_input();
    let story: Vec<&str> = input.story.iter().map(|line| line.long.as_str()).collect();
    let history_position = input.history_position;
    format!(
        "{:#?}",
        (
            screen.trace_hash(),
            input.cluster.now,
            &history_position.branches,
            history_position.branch,
            &history_position.bookmarks,
            history_position.past,
            story
        )
    )
}

fn servers(screen: &Learner) -> String {
    let cluster = screen.app.cluster();
    let nodes = cluster.nodes.iter().map(|node| {
        (
            node.condition,
            node.term,
            node.vote,
            node.commit,
            node.log.iter().collect::<Vec<_>>(),
        )
    });
    format!(
        "{:?}",
        (
            cluster.now,
            &cluster.partition,
            cluster.current_leader().map(|node| node.id),
            nodes.collect::<Vec<_>>()
        )
    )
}

fn edit(path: &Path, old: &str, new: &str) -> String {
    let text = fs::read_to_string(path).unwrap();
    assert!(text.contains(old), "{old} in {text}");
    fs::write(path, text.replace(old, new)).unwrap();
    text.replace(old, new)
}

#[test]
#[ignore = "slow; ./check runs it"]
fn random_sessions_survive_saving_and_sharing() {
    for seed in 0..40 {
        let folder = tempfile::tempdir().unwrap();
        let mut random = Random(seed);
        let mut original = Learner::with_seed(folder.path(), seed);
        let start = random.one_of(&["500", "500", "open figure-8", "open task lost-value"]);
        // Without any command, undo would return to the cluster before.
        let lines: Vec<&str> = [start, "heal"]
            .into_iter()
            .chain((0..25).map(|_| random.one_of(ACTIONS)))
            .collect();
        println!("{seed}: {lines:?}");
        assert_eq!(original.does(&lines.join(";")).does("save mine").error(), "");
        let mut copies = vec![
            Learner::load(folder.path(), "mine"),
            Learner::shared(folder.path(), &original.code()),
        ];
        for copy in &copies {
            assert_eq!(copy.error(), "");
            assert_eq!(
                copy.app.frame_input().view.notes.current,
                original.app.frame_input().view.notes.current
            );
        }
        for next in ["pause", "undo", "branch main", "home"] {
            original.does(next);
            for copy in &mut copies {
                assert_eq!(seen(copy.does(next)), seen(&original), "after {next}");
            }
        }
    }
}

/// All timeouts and delays follow from the seed. So with another one, the past is repeated by a simulator
/// that behaves differently.
#[test]
fn diverging_replay_falls_back_to_the_stored_state_with_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let mut original = Learner::with_seed(folder.path(), 42);
    original.does("600; propose x=1; 100; crash leader; partition 1|2,3,4,5; 900; save mine");
    let path = folder.path().join("mine.ron");
    edit(&path, "trace: 18", "trace: 99");
    assert_eq!(seen(&Learner::load(folder.path(), "mine")), seen(&original));
    let text = edit(&path, "            seed: 42", "seed: 43");
    let code = SavedRun::parse(&text, "", MachineVtable::key_value())
        .unwrap()
        .code()
        .unwrap();
    assert!(code.len() < 450, "{code}");
    let copies = vec![
        Learner::load(folder.path(), "mine"),
        Learner::shared(folder.path(), &code),
    ];
    for mut copy in copies {
        assert!(copy.error().contains("without its past"), "{}", copy.error());
        assert_eq!(servers(&copy), servers(&original));
        copy.does("heal; 1000; propose x=2; 300");
        assert!(servers(&copy).contains("x=2") && copy.app.frame_input().view.violation.is_none());
        assert_eq!(seen(&Learner::shared(folder.path(), &copy.code())), seen(&copy));
    }
}

#[test]
fn edits_and_differences_in_other_branches_are_noticed() {
    for (old, new, reason) in [
        ("heartbeat_ms: 50", "heartbeat_ms: 60", "edited"),
        ("Crash(2)", "Crash(3)", "another state"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        Learner::with_seed(folder.path(), 1).does("500; crash 2; 100; undo; crash 1; save mine");
        edit(&folder.path().join("mine.ron"), old, new);
        assert!(
            Learner::load(folder.path(), "mine").error().contains(reason),
            "{old}"
        );
    }
}

#[test]
fn long_run_shows_its_state_before_its_past() {
    static LOOKS: AtomicU64 = AtomicU64::new(0);
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(run(&folder, "run --for 30s --save half.ron").code, 0);
    assert_eq!(run(&folder, "run half --for 30s --save long.ron").code, 0);
    let whole = Learner::load(folder.path(), "long");
    let mut screen = Learner::with_seed(folder.path(), 0);
    screen.app.limit_work(
        Duration::from_secs(1),
        Clock(|| Duration::from_millis(LOOKS.fetch_add(50, Ordering::Relaxed))),
    );
    assert_eq!(screen.does("open long").trace_hash(), whole.trace_hash());
    assert!(screen.app.frame_input().story.is_empty());
    assert!(
        screen
            .app
            .frame_input()
            .view
            .toast
            .as_ref()
            .unwrap()
            .text
            .contains("of 60.000 s")
    );
    screen.app.leave().unwrap();
    assert_eq!(seen(&Learner::load(folder.path(), "last")), seen(&whole));
    (0..100).for_each(|_| screen.app.tick(Duration::ZERO));
    assert_eq!(seen(&screen), seen(&whole));
    assert!(screen.app.frame_input().story[0].at.nanos() < 1_000_000_000);
    screen.does("open long").app.update(Action::Back);
    assert!(screen.error().contains("skipped"));
}

#[test]
fn unrepeatable_solution_is_not_failed_but_an_edited_one_is() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("solution.ron");
    Learner::with_seed(folder.path(), 0).does(&format!(
        "open task two-down; 900; crash 1; 200; save mine; script {}",
        path.display()
    ));
    assert_eq!(run(&folder, "grade two-down solution.ron mine.ron").code, 1);
    edit(&path, "),\n    answers", "1),\n    answers");
    let ran = run(&folder, "grade two-down solution.ron");
    let text = ran.out + &ran.error;
    assert!(
        ran.code == 3 && text.contains("can't be repeated") && text.contains("\nunknown:"),
        "{text}"
    );
    edit(&path, "Crash(1)", "Crash(2)");
    assert_eq!(run(&folder, "grade two-down solution.ron").code, 1);
}

#[test]
fn work_is_saved_without_quitting_and_other_windows_keep_it() {
    let folder = tempfile::tempdir().unwrap();
    let hash_of = |name| Learner::load(folder.path(), name).trace_hash();
    let mut first = Learner::with_seed(folder.path(), 1);
    first.does("500; crash 1").app.tick(Duration::from_secs(1));

    // Another thread writes the save.
    let has_file = |_| {
        std::thread::sleep(Duration::from_millis(10));
        folder.path().join("raft-play/last.ron").exists()
    };
    assert!((0..3_000).any(has_file));
    assert_eq!(hash_of("last"), first.trace_hash());
    Learner::with_seed(folder.path(), 2)
        .does("quit")
        .app
        .leave()
        .unwrap();
    assert_eq!(hash_of("last"), first.trace_hash());
    let mut second = Learner::with_seed(folder.path(), 3);
    second.does("crash 2; 3000; crash 3; 3000").app.leave().unwrap();
    assert_eq!(
        (hash_of("last"), hash_of("previous")),
        (second.trace_hash(), first.trace_hash())
    );
}

#[test]
fn rejects_output_files_with_the_extension_of_another_format() {
    let folder = tempfile::tempdir().unwrap();
    let mut screen = Learner::with_seed(folder.path(), 1);
    assert_eq!(run(&folder, "run --history h.ron").code, 0);
    for (command, file, format) in [
        (":export", "a.png", ".svg"),
        (":lamport", "a.PDF", ".svg"),
        (":script", "a.pdf", ".ron"),
        (":share", "a.png", ".txt"),
        ("run --history", "a.csv", ".ron"),
        ("possible figure-7 S1 leads next --save", "a.svg", ".ron"),
        ("run --lamport", "a.png", ".svg"),
        ("run --lamport", "lesson.md", ".svg"),
        ("check-history h.ron --picture", "a.jpg", ".svg"),
        ("experiment split-votes --trials 1 --svg", "a.pdf", ".svg"),
        ("experiment split-votes --trials 1 --csv", "a.xlsx", ".csv"),
        ("quiz --seed 7 --questions 2 --sheet", "exam.pdf", ".html"),
        ("grade two-down h.ron --answers", "a.xlsx", ".csv"),
    ] {
        let path = folder.path().join(file);
        let refusal = if let Some(command) = command.strip_prefix(':') {
            let line = format!("500; {command} {}", path.display());
            screen.does(&line).error().to_owned()
        } else {
            let ran = run(&folder, &format!("{command} {file}"));
            assert_eq!(ran.code, 2, "{command}");
            ran.error
        };
        assert!(refusal.contains(format) && !path.exists(), "{command}: {refusal}");
    }

    for name in ["week-1.2", "A.SVG", "plain"] {
        assert_eq!(run(&folder, &format!("run --lamport {name}")).code, 0);
    }
}

#[test]
fn wrong_but_usable_extension_gets_only_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    for (command, file, format) in [
        ("run --for 1s --lamport", "a.html", ".svg"),
        ("experiment split-votes --trials 1 --svg", "a.HTM", ".svg"),
        ("experiment split-votes --trials 1 --csv", "a.xls", ".csv"),
        ("quiz --seed 7 --questions 2 --sheet", "exam.doc", ".html"),
    ] {
        let ran = run(&folder, &format!("{command} {file}"));
        assert_eq!(ran.code, 0, "{}", ran.error);
        assert!(
            ran.error.contains("warning") && ran.error.contains(format),
            "{}",
            ran.error
        );
        assert!(folder.path().join(file).exists());
    }

    let path = folder.path().join("b.html");
    let mut screen = Learner::with_seed(folder.path(), 1);
    screen.does(&format!("500; lamport {}", path.display()));
    assert!(
        screen
            .app
            .frame_input()
            .view
            .toast
            .as_ref()
            .unwrap()
            .text
            .contains(".svg")
    );
    assert!(fs::read_to_string(path).unwrap().contains("<svg"));
}

/// 0.1.6 wrote this save. It lacks "Elected by a majority", which the replay of its past finds.
#[test]
fn a_save_keeps_its_past_if_its_release_has_missed_a_violation() {
    let folder = tempfile::tempdir().unwrap();
    let save = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cases/missed-violation.ron");
    let mut screen = Learner::load(folder.path(), save);
    assert_eq!(screen.error(), "");
    assert_eq!(screen.app.cluster().now.nanos(), 100_000_000);

    screen.does("go 0");
    assert_eq!((screen.error(), screen.app.cluster().now.nanos()), ("", 0));
}

#[test]
fn unreadable_files_and_inputs_are_never_replaced() {
    let folder = tempfile::tempdir().unwrap();
    let newer = "(version: 99, nodes: 3)";
    fs::create_dir(folder.path().join("raft-play")).unwrap();
    let paths = ["last", "previous", "unfinished-two-down-student-1"]
        .map(|name| folder.path().join(format!("raft-play/{name}.ron")));
    for path in &paths {
        fs::write(path, newer).unwrap();
    }
    let mut screen = Learner::load(folder.path(), "last");
    assert!(screen.error().contains("version 99"));
    let farewell = screen
        .does("open task two-down; crash 1; nodes 3; crash 2")
        .app
        .leave()
        .unwrap();
    assert_eq!(
        Learner::load(folder.path(), farewell.rsplit(' ').next().unwrap()).trace_hash(),
        screen.trace_hash()
    );
    assert_eq!(run(&folder, "run --for 0s --save raft-play/last.ron").code, 2);

    // `previous` has moved on in the history, as any earlier work does.
    for name in ["last", "previous-2", "unfinished-two-down-student-1"] {
        let path = folder.path().join(format!("raft-play/{name}.ron"));
        assert_eq!(fs::read_to_string(path).unwrap(), newer, "{name}");
    }

    fs::write(folder.path().join("own.ron"), "(nodes: 3)").unwrap();
    for option in ["save", "history", "lamport"] {
        assert_eq!(run(&folder, &format!("run own --{option} ./own.ron")).code, 2);
    }
}

#[cfg(unix)]
#[test]
fn replaced_file_keeps_its_mode() {
    use std::os::unix::fs::PermissionsExt as _;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("own.ron");
    assert_eq!(run(&folder, "run --for 0s --save own.ron").code, 0);
    fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).unwrap();
    assert_eq!(run(&folder, "run --for 0s --save own.ron").code, 0);
    assert_eq!(fs::metadata(path).unwrap().permissions().mode() & 0o777, 0o640);
}

#[test]
fn user_saves_do_not_change_included_lectures() {
    let folder = tempfile::tempdir().unwrap();
    let expected = Learner::with_seed(folder.path(), 1)
        .does("lecture 15-minutes")
        .trace_hash();
    assert_eq!(
        Learner::with_seed(folder.path(), 1)
            .does("500; save election; lecture 15-minutes")
            .trace_hash(),
        expected
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn damaged_past_never_panics() {
    assert_damaged_digits_cause_no_panic(1);
}

#[test]
fn a_few_damaged_digits_in_the_past_cause_no_panic() {
    assert_damaged_digits_cause_no_panic(7);
}

/// Changes one digit of a saved past at a time. `step` is the distance between the tested digits.
fn assert_damaged_digits_cause_no_panic(step: usize) {
    let folder = tempfile::tempdir().unwrap();
    let mut random = Random(1);
    Learner::with_nodes(folder.path(), 2, 1)
        .does("300; crash 2; bookmark a; 100; undo; crash 1; 50; undo; save mine");
    let text = fs::read_to_string(folder.path().join("mine.ron")).unwrap();
    assert_eq!(
        SavedRun::parse(&text, "", MachineVtable::key_value())
            .unwrap()
            .text(BYTES_MAX)
            .unwrap(),
        text
    );
    let past = text.find("past:").unwrap();
    for (place, _) in text
        .match_indices(char::is_numeric)
        .filter(|(place, _)| *place > past)
        .step_by(step)
    {
        let mut damaged = text.clone();
        damaged.replace_range(place..=place, random.one_of(&["0", "1", "2", "9"]));
        fs::write(folder.path().join("damaged.ron"), damaged).unwrap();
        let mut screen = Learner::load(folder.path(), "damaged");
        assert!(!screen.does("undo; end; branch main; go a").code().is_empty());
    }
}

#[test]
fn one_undo_takes_back_one_line_after_reopening() {
    let folder = tempfile::tempdir().unwrap();
    let mut original = Learner::with_seed(folder.path(), 3);
    // Time stands still between the lines, so only the save can tell where they end.
    original.does("600; crash 1,2; freeze 3,4; undo; crash 3; crash 4; loss 10%; heal all; save mine");
    let code = original.code();
    original.app.leave().unwrap();

    let down = |screen: &mut Learner, lines: &str| {
        let nodes = screen.does(lines).app.cluster().nodes.iter();
        nodes.filter(|node| !node.is_up()).count()
    };
    for name in [Some("last"), Some("mine"), None] {
        let mut copy = match name {
            Some(name) => Learner::load(folder.path(), name),
            None => Learner::shared(folder.path(), &code),
        };
        let lines = [
            "pause; undo",
            "undo",
            "undo",
            "undo",
            "undo",
            "redo",
            "branch main",
            "undo",
            "undo",
        ];
        assert_eq!(
            lines.map(|line| down(&mut copy, line)),
            [4, 4, 3, 2, 0, 2, 4, 2, 0]
        );
    }

    let text = edit(&folder.path().join("mine.ron"), "(0, 1),", "(0, 9),");
    assert!(text.contains("version: 6,"));
    let error = Learner::load(folder.path(), "mine").error().to_owned();
    assert!(error.contains("`joined` has (0, 9)"), "{error}");
}

#[test]
fn a_save_gets_the_lowest_version_that_can_express_it() {
    let folder = tempfile::tempdir().unwrap();
    for (until, line, version) in [
        ("a leader", "crash 1", 3),
        ("a leader", "crash 1,2", 6),
        ("logs match and term 9", "crash 1", 6),
    ] {
        let scene = format!("(nodes: 3, notes: [(text: \"A\", until: {until:?})])");
        std::fs::write(folder.path().join("scene.ron"), scene).unwrap();
        let copy = folder.path().join("copy.ron");
        Learner::load(folder.path(), "scene").does(&format!("{line}; save {}", copy.display()));

        let text = std::fs::read_to_string(&copy).unwrap();
        let first = text.lines().find(|line| line.contains("version:"));
        assert_eq!(
            first.unwrap().trim(),
            format!("version: {version},"),
            "{until}, {line}"
        );
        std::fs::remove_file(copy).unwrap();
    }
}

#[test]
fn counts_of_requests_survive_time_travel() {
    for (lines, asked) in [
        ("write y=2\ncompare main", 2),
        ("write y=2\nwrite z=3\nundo", 2),
        ("redo", 2),
        ("", 1),
    ] {
        let lines = format!("write x=1\nwrite y=1\nundo\n{lines}\nstatus json\n");
        let folder = tempfile::tempdir().unwrap();
        let ran = crate::common::program::piped(&folder, &["--repl", "--seed", "42"], &lines);
        assert_eq!(
            ran.status()["clients"],
            serde_json::json!({"asked": asked, "answered": asked, "unknown": 0, "waiting": 0}),
            "{lines}"
        );
    }
}
