//! Each command of the palette works when it is typed key by key.

use std::fs;
use std::path::Path;

use raft_play_screen::input::key::{KeyCode, KeyPress};
use raft_play_screen::input::palette;
use raft_play_screen::state::view::{Overlay, View};

use crate::common::learner::Learner;
use crate::common::stored::{RELEASED, files};

/// S5 leads, and its messages with a write are on their way.
const START: &str = "300; x=1; 5";

/// Returns what must happen before a command can have an effect, and its arguments.
fn example(name: &str, usage: &str, message: u64) -> (String, String) {
    let (before, arguments) = match (name, usage.split_once(' ').map_or("", |(_, rest)| rest)) {
        ("pause", _) => ("run", ""),
        ("end" | "next-mark", _) => ("home", ""),
        ("redo", _) => ("undo", ""),
        ("branch" | "compare", _) => ("home; crash 1", "main"),
        ("leader" | "follow", _) => ("node 2", ""),
        ("restart", _) => ("crash 2", "2"),
        ("thaw", _) => ("freeze 2", "2"),
        ("propose-in", _) => ("open-session; 100", "3 x=2"),
        ("close-session", _) => ("open-session; 100", "3"),
        ("restore", _) => ("cut 1-2", "1-2"),
        ("heal", _) => ("isolate 2", ""),
        ("release", _) => ("hold ID", "ID"),
        ("finish-write", _) => ("x=2", "5"),
        ("finish-snapshot", _) => ("snapshot 5", "5"),
        ("gossip-now", _) => ("gossip on", "2"),
        ("lease", _) => ("checkquorum on", "on"),
        ("keep", _) => ("break one-vote-per-term", "one-vote-per-term"),
        ("scroll", _) => ("workload 200; 500", "back"),
        ("notes", _) => ("open figure-8", "hide"),
        ("grade", _) => ("open task two-down", ""),
        ("answer", _) => ("open task two-down", "1 3"),
        ("student", _) => ("open task two-down", "student-2"),
        ("possible", _) => ("logs 1 / 1 / 1", ""),
        ("go", _) => ("", "0.1"),
        ("until", _) => ("", "entry x=1 committed"),
        ("wait", _) => ("", "64ms"),
        ("drift", _) => ("", "2 30%"),
        ("lose-route", _) => ("", "2 of 5"),
        ("lecture", _) => ("", "45-minutes"),
        ("theme", _) => ("", "light"),
        ("open", _) => ("", "figure-8"),
        ("record", _) => ("", "0.2..0.21 FOLDER/own"),
        (_, "N" | "SERVER" | "NUMBER" | "COUNT" | "SPEED" | "RATE") => ("", "2"),
        (_, "TIME" | "BYTES" | "ENTRIES") => ("", "64"),
        (_, "NAME" | "KEY") => ("", "own"),
        (_, "FILE") => ("", "FOLDER/own"),
        (_, "SPAN") => ("", "200..400"),
        (_, "TEXT") => ("", "set Y Z"),
        (_, "GROUPS" | "SERVERS") => ("", "1,2,5"),
        (_, "LINK") => ("", "1-2"),
        (_, "FORM") => ("", "ring"),
        (_, "SHARE") => ("", "30%"),
        (_, "SWITCH") => ("", "on"),
        (_, "RULE") => ("", "one-vote-per-term"),
        (_, "VIEW") => ("", "logs"),
        (_, "HOW") => ("", "reduced"),
        (_, "LOGS") => ("", "1 1 / 1 / 1"),
        (_, same @ ("" | "ID")) => ("", same),
        _ => panic!("`{usage}` needs an example"),
    };
    [before, arguments]
        .map(|text| text.replace("ID", &message.to_string()))
        .into()
}

fn types(screen: &mut Learner, line: &str) {
    let keys = format!(":{line}");
    for code in keys.chars().map(KeyCode::Char).chain([KeyCode::Enter]) {
        screen.app.press_key(KeyPress::plain(code));
    }
}

fn started(folder: &Path, before: &str) -> Learner {
    let mut screen = Learner::with_seed(folder, 42);
    screen.does(format!("{START};{before}").trim_end_matches(';'));
    screen
}

/// Describes everything that a command can change.
fn state(screen: &Learner, folder: &Path) -> String {
    let input = screen.app.frame_input();
    // The palette explains `reset`, which means something else in other programs.
    let toast = input.view.toast.clone();
    let view = View {
        last_key: None,
        toast: toast.filter(|toast| !toast.text.starts_with("That ")),
        ..input.view.clone()
    };
    let state = (
        screen.trace_hash(),
        input.history_position,
        view,
        screen.app.has_request(),
    );
    let name = folder.file_name().unwrap().to_str().unwrap();
    format!("{state:?}").replace(name, "")
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_palette_command_and_alias_works_when_typed() {
    let folder = tempfile::tempdir().unwrap();
    let message = started(folder.path(), "").app.cluster().messages[0].id.0;

    let mut wrong = Vec::new();
    for [usage, _, _, aliases] in palette::reference().flat_map(|(_, rows)| rows) {
        let name = usage.split(' ').next().unwrap();
        // It would write into the checkout. `terminal::homework` types it in a folder of its own.
        if name == "hand-in" {
            continue;
        }

        let (before, arguments) = example(name, &usage, message);
        let after = |word: &str, enter: fn(&mut Learner, &str)| {
            let folder = tempfile::tempdir().unwrap();
            let mut screen = started(folder.path(), &before);
            let line = format!("{word} {arguments}").replace("FOLDER", folder.path().to_str().unwrap());
            enter(&mut screen, line.trim());
            (state(&screen, folder.path()), screen.error().to_owned())
        };

        let expected = after(name, |screen, line| _ = screen.does(line));
        if !expected.1.is_empty() || expected == after(name, |_, _| {}) {
            wrong.push(format!("`{name}` has no effect. {}", expected.1));
        }
        for word in aliases.split_whitespace().chain([name]) {
            if after(word, types) != expected {
                wrong.push(format!("`{word}` has another effect if it is typed"));
            }
        }
    }
    assert_eq!(wrong, [""; 0]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_new_commands_of_each_release_can_be_typed() {
    // The lists of the first releases also have names without their arguments.
    let is_whole = |path: &Path| {
        let first_releases = ["47f7401", "5a0c5e7f", "e7408841"];
        let is_in_release = |release: &&str| path.starts_with(Path::new(RELEASED).join(release));
        path.ends_with("palette.txt") && !first_releases.iter().any(is_in_release)
    };
    // The name of a file is relative to the current folder, which is the checkout.
    let in_folder = |line: &str, folder: &Path| match line.split_once(' ') {
        Some((verb @ ("save" | "screenshot"), name)) => format!("{verb} {}", folder.join(name).display()),
        Some(("open", name @ "logs.txt")) => {
            fs::write(folder.join(name), "S1: 1 1\nS2: 1\nS3: 1\n").unwrap();
            format!("open {}", folder.join(name).display())
        }
        _ => line.to_owned(),
    };

    for file in files("help").iter().filter(|path| is_whole(path)) {
        for line in fs::read_to_string(file).unwrap().lines() {
            let before = match line {
                "revive 2" => "crash 2",
                "notes 3.1" => "lecture raft-basics",
                _ => "",
            };
            let folder = tempfile::tempdir().unwrap();
            let mut typed = started(folder.path(), before);
            types(&mut typed, &in_folder(line, folder.path()));
            let error = match &typed.app.frame_input().view.overlay {
                Some(Overlay::Palette(palette)) => palette.error.clone().unwrap_or_default(),
                _ => typed.error().to_owned(),
            };

            let folder = tempfile::tempdir().unwrap();
            let mut called = started(folder.path(), before);
            called.does(&in_folder(line, folder.path()));
            assert_eq!(
                (typed.trace_hash(), &*error),
                (called.trace_hash(), called.error()),
                "{line}"
            );
        }
    }
}

#[test]
fn one_undo_takes_back_one_line() {
    let folder = tempfile::tempdir().unwrap();
    let mut screen = started(folder.path(), "");

    // The second round begins a branch, whose commands have the same indices in other lines.
    for lines in [
        ["crash 1,2,3", "isolate 4", "heal all"],
        ["crash 1", "crash 2", "restart all"],
    ] {
        let mut hashes = Vec::new();
        for line in lines {
            hashes.push(screen.trace_hash());
            types(&mut screen, line);
        }

        let end = screen.trace_hash();
        assert_eq!(screen.does("undo; redo").trace_hash(), end);
        for hash in hashes.into_iter().rev() {
            assert_eq!(screen.does("undo").trace_hash(), hash);
        }
    }
}

#[test]
fn rewind_goes_back_by_a_time() {
    let folder = tempfile::tempdir().unwrap();
    let mut screen = Learner::with_seed(folder.path(), 42);
    screen.does("wait 3s");

    for (line, millis) in [
        ("rewind 1s", 2_000),
        ("back 100 ms", 1_900),
        ("go 250ms", 250),
        ("go back 9s", 0),
        ("rewind to 1", 1_000),
    ] {
        types(&mut screen, line);
        assert_eq!(screen.app.cluster().now.nanos(), millis * 1_000_000, "{line}");
    }
}
