//! There is one Story: on the screen, in the page, in a comparison, in a diagram and in `run --story`.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use raft_simulator::fuzz::Random;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use serde_json::Value;

use crate::common::actions::action;
use crate::common::learner::Learner;
use crate::common::program::{folder_with, piped, run};

/// Returns the output of `run --story`, which must succeed.
fn run_story(folder: &Path, arguments: &str) -> String {
    let ran = run(folder, &format!("run --story {arguments}"));
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);
    ran.out
}

/// Returns the printed rows without their times and the summary.
fn rows(arguments: &str) -> Vec<String> {
    let text = run_story(
        Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cases")),
        arguments,
    );
    let rows = text.lines().map(|line| line[11..].to_owned());
    rows.filter(|row| !row.starts_with("end:")).collect()
}

#[test]
fn commit_is_listed_after_the_restarts_that_allow_it() {
    let mut rows = rows("--for 1s --commands minority-commits.ron");
    rows.retain(|row| !row.ends_with("catches up"));
    assert_eq!(
        rows,
        [
            "You make S5 time out",
            "S5 wins term 1",
            "You crash S1, S2 and S3",
            "You write x=1 at S5: pending, with 2 of the 3 copies it needs",
            "You restart S1, S2 and S3",
            "x=1 is committed, 5 copies",
        ]
    );
}

#[test]
fn forced_timeout_is_not_reported_as_silence() {
    let folder = tempfile::tempdir().unwrap();
    let told = |script: &str, time: &str| {
        fs::write(folder.path().join("script.txt"), script).unwrap();
        let command = format!("run --nodes 3 --seed 42 --commands script.txt --for {time}");
        let text = run(&folder, &command).out;
        ["was made to time out", "of silence"].map(|words| text.matches(words).count())
    };

    assert_eq!(told("wait 20ms\nelect 2", "25ms"), [1, 0]);
    assert_eq!(told("wait 20ms\ntie-timers 1,2", "25ms"), [2, 0]);
    assert_eq!(told("wait 20ms\ntie-timers", "25ms"), [3, 0]);

    // The leader has no election timer at the tie. Later, it times out by itself.
    let deposed = "elect 1\nwait 50ms\ntie-timers\nwait 20ms\ncrash 2,3";
    assert_eq!(told(deposed, "400ms"), [3, 1]);
}

#[test]
fn only_user_commands_are_attributed_to_you() {
    let folder = tempfile::tempdir().unwrap();
    let scene = r#"(nodes: 3, then: [(at: 0.1, do: Crash(1)), (at: 0.8, do: Propose(command: "x=1"))])"#;
    fs::write(folder.path().join("own.ron"), scene).unwrap();
    fs::write(
        folder.path().join("script.ron"),
        "(commands: [(at: 1, do: Restart(1))])",
    )
    .unwrap();
    let printed = run_story(
        folder.path(),
        "own.ron --for 1s --commands script.ron --lamport a.svg",
    );
    let diagram = fs::read_to_string(folder.path().join("a.svg")).unwrap();

    let mut screen = Learner::load(folder.path(), "own");
    screen.does("1000; restart 1; home; end");
    for text in [printed, diagram, drawn(&screen)] {
        for row in ["Script: crash S1", "A client writes x=1", "You restart S1"] {
            assert!(text.contains(row), "{row}: {text}");
        }
    }
}

fn drawn(screen: &Learner) -> String {
    let mut terminal = Terminal::new(TestBackend::new(240, 120)).unwrap();
    terminal.draw(|frame| screen.app.draw(&[], frame)).unwrap();
    terminal.backend().to_string()
}

fn sentences(rows: &Value) -> String {
    let pieces = |row: &Value| {
        let pieces = row["sentence"].as_array().unwrap().iter();
        pieces
            .map(|piece| piece["text"].as_str().unwrap())
            .chain(["\n"])
            .collect::<String>()
    };
    rows.as_array().unwrap().iter().map(pieces).collect()
}

/// Returns the last word about each write, as a reader finds it.
fn fates(text: &str) -> BTreeMap<u32, String> {
    let row = regex::Regex::new(
        r"(k\d+=1(?:(?:,| and| …) k\d+=1)*)(?:(?: at S\d+:| is| are| gets?)? (pending|committed|will be lost|can't be|can no longer|lost|refused|no answer)| at S)",
    );
    let mut fates: BTreeMap<u32, String> = BTreeMap::new();
    for found in row.unwrap().captures_iter(text) {
        let names = found[1].split('k').skip(1);
        let mut writes: Vec<u32> = names
            .map(|name| name.split('=').next().unwrap().parse().unwrap())
            .collect();
        if found[1].contains('…') {
            let is_open = |(_, fate): &(&u32, &String)| matches!(fate.as_str(), "pending" | "will be lost");
            let between = fates.range(writes[0]..writes[1]).filter(is_open);
            writes.extend(between.map(|(write, _)| *write));
        }

        // A closed row does not speak of the present.
        let fate = match found.get(2).map(|fate| fate.as_str()) {
            None => "pending",
            Some("can't be" | "can no longer") => "will be lost",
            Some(fate) => fate,
        };
        fates.extend(writes.into_iter().map(|write| (write, fate.to_owned())));
    }
    fates
}

fn assert_views_agree(seeds: impl Iterator<Item = u64>) {
    for seed in seeds {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name).display().to_string();
        let mut random = Random::new(seed, 0);
        let mut screen = Learner::with_seed(folder.path(), seed);

        // The run is a second branch, so that it can be compared.
        screen.does("10; home; elect 1; 300");
        for turn in 0..16 {
            screen.does(&format!(
                "{}; {}",
                action(&mut random, 5, turn),
                random.below(400)
            ));
        }
        let end = screen.does("1").app.cluster().now;
        screen.does(&format!(
            "script {}; lamport {} 0..{end}",
            path("own.ron"),
            path("screen.svg")
        ));

        let printed = run_story(
            folder.path(),
            &format!("--seed {seed} --for {end}s --commands own.ron --lamport run.svg"),
        );
        let expected = fates(&printed);
        assert_eq!(
            expected.len(),
            screen
                .app
                .frame_input()
                .story
                .iter()
                .filter(|line| line.long.starts_with("you propose"))
                .count()
        );

        let story = drawn(screen.does("zoom story; run"));
        let comparison = drawn(screen.does("compare main"));
        let page = serde_json::to_value(screen.app.stage(None)).unwrap();
        let below_title = |text: &str| text.split_once("Story").unwrap().1.to_owned();
        for view in [
            below_title(&story),
            below_title(&comparison),
            sentences(&page["outcomes"]["rows"]),
            sentences(&page["outcomes"]["compared"][0]),
            fs::read_to_string(path("screen.svg")).unwrap(),
            fs::read_to_string(path("run.svg")).unwrap(),
        ] {
            assert_eq!(fates(&view), expected, "seed {seed}:\n{printed}");
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn all_views_give_each_write_the_same_outcome() {
    assert_views_agree((0..8).chain([14]));
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn all_views_agree_in_more_runs() {
    assert_views_agree(8..200);
}

#[test]
fn a_write_from_before_a_restart_of_the_program_is_shown_as_deleted() {
    let folder = tempfile::tempdir().unwrap();
    let options = [
        "--repl",
        "--paused",
        "--seed",
        "11",
        "--nodes",
        "3",
        "--data-dir",
        "d",
    ];
    piped(
        &folder,
        &options,
        "wait 500ms\nisolate 2\nwrite 2 x=1\nwait 20ms\n",
    );

    let resumed = piped(&folder, &options, "crash 2\nwait 1s\nrestart 2\nwait 500ms\n");
    assert!(resumed.out.contains("S2 deletes x=1"), "{}", resumed.out);
}

#[test]
fn the_command_in_a_saved_script_runs_to_the_same_end() {
    let folder = tempfile::tempdir().unwrap();
    let lines = "wait 900ms\ncrash 2\nwait 1s\nscript s.ron\n";
    piped(&folder, &["--repl", "--paused", "--seed", "11"], lines);

    let script = fs::read_to_string(folder.path().join("s.ron")).unwrap();
    let (_, command) = script.lines().next().unwrap().split_once("raft-play ").unwrap();
    let replay = run(&folder, command).out;
    assert!(replay.contains("1.900  end: S3 leads term 3"), "{replay}");

    // A run can begin at a save, and end at an event between two milliseconds.
    run(&folder, "run --for 700ms --save start.ron");
    let lines = "crash leader\nuntil leader\nscript t.ron\n";
    piped(&folder, &["--repl", "--paused", "start.ron"], lines);

    let script = fs::read_to_string(folder.path().join("t.ron")).unwrap();
    let (_, command) = script.lines().next().unwrap().split_once("raft-play ").unwrap();
    let replay = run(&folder, command).out;
    let win = replay.lines().rfind(|line| line.contains("elected by")).unwrap();
    assert_eq!(win[..11], replay.lines().last().unwrap()[..11], "{replay}");
}

#[test]
fn rows_are_printed_in_the_order_of_their_times() {
    let folder = folder_with(&[("script.txt", "write x=1\npartition 4,5\nwrite 5 x=2\nheal\n")]);
    let story = run_story(folder.path(), "--seed 42 --commands script.txt");
    assert!(story.contains("catches up"), "{story}");

    let times = story
        .lines()
        .map(|line| line.split_whitespace().next().unwrap().parse::<f64>().unwrap());
    assert!(times.is_sorted(), "{story}");
}
