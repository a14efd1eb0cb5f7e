//! A refused line leads to a command that works at the same place, and never to a wrong guess.

use std::collections::BTreeSet;

use raft_play_files::language::LineReading;
use raft_play_screen::app::repl::Repl;
use raft_play_screen::input::palette;
use raft_play_screen::state::action::Action;
use raft_play_screen::state::view::Overlay;
use raft_play_screen::store::markdown::compile_shared_lecture;
use tempfile::tempdir;

use crate::common::learner::Learner;
use crate::common::program::{folder_with, piped, run};

/// A place at which a user can type a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Place {
    Palette,
    /// The web page and key bindings send a whole line.
    Page,
    Prompt,
    /// The prompt, in a task that permits only `propose`, `partition` and `heal`.
    Task,
    Lecture,
}

const PLACES: [Place; 5] = [
    Place::Palette,
    Place::Page,
    Place::Prompt,
    Place::Task,
    Place::Lecture,
];

impl Place {
    /// Runs `lines` in a new cluster, after the lines of `setup`. A refused line yields its error.
    fn try_lines(self, setup: &str, lines: &[&str]) -> Vec<Option<String>> {
        let folder = tempdir().unwrap();
        let mut screen = Learner::with_seed(folder.path(), 42);
        if self == Self::Task {
            screen.does("open task lost-value");
        }
        screen.does(setup);

        let try_line = |line: &&str| match self {
            Self::Palette => try_in_palette(&mut screen, line),
            Self::Page => {
                Some(screen.send_command(line).error().to_owned()).filter(|error| !error.is_empty())
            }
            Self::Prompt | Self::Task => try_at_prompt(&mut screen, line),
            Self::Lecture => try_in_lecture(setup, line),
        };
        lines.iter().map(try_line).collect()
    }

    /// True if `line` runs without an error, after the lines of `setup`.
    fn accepts(self, setup: &str, line: &str) -> bool {
        const FILE_COMMANDS: [&str; 6] = ["export", "hand-in", "lamport", "record", "script", "share"];

        // These write into the current folder, so they need their own process.
        if self != Self::Lecture && FILE_COMMANDS.iter().any(|name| line.starts_with(name)) {
            let mut arguments = vec!["--repl"];
            if self == Self::Task {
                arguments.extend(["--task", "lost-value", "--student", "ada"]);
            }
            return piped(tempdir().unwrap(), &arguments, format!("wait 3s\n{line}")).code == 0;
        }
        self.try_lines(setup, &[line]) == [None]
    }

    #[track_caller]
    fn refuse(self, line: &str) -> String {
        let error = self.try_lines(WITH_LEADER, &[line]).remove(0);
        error.unwrap_or_else(|| panic!("{self:?} accepts `{line}`"))
    }
}

fn try_in_palette(screen: &mut Learner, line: &str) -> Option<String> {
    screen.press(":").app.update(Action::Paste(line.to_owned()));
    let Some(Overlay::Palette(palette)) = &screen.press("Enter").app.frame_input().view.overlay else {
        return None;
    };

    let error = palette.error.clone();
    screen.press("Esc");
    error
}

fn try_at_prompt(screen: &mut Learner, line: &str) -> Option<String> {
    let mut repl = Repl::new(&mut screen.app, true, |_, _| String::new());
    repl.begin(&[]);
    let reply = repl.answer(line);

    // The prompt prints this refusal as an ordinary answer.
    let refusal = format!("`{line}` needs the full screen");
    if format!("{:?}", reply.printout).contains(&refusal) {
        return Some(refusal);
    }
    reply.mistake.map(|mistake| mistake.problem)
}

fn try_in_lecture(setup: &str, line: &str) -> Option<String> {
    // A line that begins a cluster must come first in its block. But the end of a block lets time
    // run, which would finish what any other setup has started.
    let separator = if setup == WITH_LEADER {
        "```\nTwo\n```raft\n"
    } else {
        ""
    };
    let setup = setup.replace("; ", "\n");
    let text = format!("One\n```raft\nseed 42\n{setup}\n{separator}{line}\n```\n");
    let lecture = compile_shared_lecture(&text, LineReading::Current);
    lecture.mistakes().next().map(|mistake| mistake.text.clone())
}

const WITH_LEADER: &str = "wait 400ms";

/// Returns the complete lines that an error suggests.
fn list_suggested_lines(error: &str) -> Vec<&str> {
    let markers = ["Example: `", "Did you mean `", "type `", "Try `"];
    let Some((marker, start)) = markers
        .iter()
        .find_map(|marker| Some((marker, error.find(marker)?)))
    else {
        return Vec::new();
    };

    let quoted = error[start..].split('`').skip(1).step_by(2);
    let count = if *marker == "Try `" { usize::MAX } else { 1 };
    quoted
        .take(count)
        .filter(|line| !line.starts_with("raft-play"))
        .collect()
}

#[test]
#[ignore = "slow; ./check runs it"]
fn unknown_line_gets_the_same_guess_everywhere() {
    for (line, meant) in [
        ("delete disk 2", "wipe 2"),
        ("damage 2", "wipe 2"),
        ("corrupt the disk of S3", "wipe S3"),
        ("figure 8", "open figure-8"),
        ("print status", "status"),
        ("add latency 100ms", "latency 100ms"),
        ("assert S5 leads", "until S5 leads"),
        ("expect x = 1", "until entry x=1 committed"),
        ("verify logs match", "until logs match"),
        ("store hello", "propose x=7"),
        ("leader?", "leader"),
        ("sleep 2", "wait 2"),
        ("crsh leader", "crash leader"),
        ("crsh 9", "crash 2"),
        ("disconect 2", "disconnect 2"),
        ("break majority rule", "majority"),
    ] {
        for place in PLACES.into_iter().filter(|place| *place != Place::Task) {
            let error = place.refuse(line);
            assert_eq!(list_suggested_lines(&error), [meant], "{place:?}: {error}");
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn line_without_a_clear_meaning_gets_the_common_commands() {
    for line in [
        "for i in 1..5: write x=i",
        "if S1 leads then crash 1",
        "print",
        "destroy node 2",
        "destroy a leader",
        "cancel partition 1",
        "frobnicate",
    ] {
        for place in PLACES {
            let error = place.refuse(line);
            assert!(
                !error.contains("Did you mean") && !error.contains("forget"),
                "{place:?}: {error}"
            );
            assert!(
                list_suggested_lines(&error).contains(&"status"),
                "{place:?}: {error}"
            );
        }
    }
}

#[test]
fn question_leads_to_the_help_only_where_there_is_one() {
    let [at_prompt, in_lecture] = [Place::Prompt, Place::Lecture].map(|place| place.refuse("what is a term"));
    assert_eq!(list_suggested_lines(&at_prompt), ["help what is a term"]);
    assert!(!in_lecture.contains("help"), "{in_lecture}");
}

#[test]
fn refused_abbreviation_names_its_command() {
    for place in PLACES {
        // The parser refuses the first line, and the cluster or the task the second.
        for (line, name) in [("cra 9", "crash"), ("resta 2", "restart")] {
            let error = place.refuse(line);
            assert!(
                error.contains(&format!("was taken for `{name}`")),
                "{place:?}: {error}"
            );
        }
        assert!(!place.refuse("kill 9").contains("taken for"), "{place:?}");
    }
}

#[test]
fn script_gets_advice_for_its_own_cluster_and_task() {
    let folder = folder_with(&[
        ("large", "nodes 7\ncrsh 7\n"),
        ("small", "wait 1s\ncrsh 2\n"),
        ("short", "print status"),
    ]);
    for (command, suggested) in [
        ("run large", &["crash 7"][..]),
        ("run short", &["status"]),
        ("run --commands small", &["crash 2"]),
        (
            "run --task lost-value --commands small",
            &["write x=1", "isolate leader", "until a leader", "status"],
        ),
    ] {
        let ran = run(&folder, command);
        assert_eq!(
            (ran.code, &list_suggested_lines(&ran.error)[..]),
            (2, suggested),
            "{}",
            ran.error
        );
    }
}

/// Returns unknown lines that lead to each command: a typo in its name, the longest word of its
/// description, and its example after another word.
fn list_unknown_lines() -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    let mut names = Vec::new();
    for [usage, description, _, aliases] in palette::reference().flat_map(|(_, rows)| rows) {
        let name = usage.split(' ').next().unwrap();
        let [_, example] = palette::find_syntax_and_example(name).unwrap();
        let words = description.split(|letter: char| !letter.is_ascii_alphabetic());
        lines.extend([
            format!("{name}{}", &name[name.len() - 1..]),
            format!("{} 2", words.max_by_key(|word| word.len()).unwrap()),
            format!("kindly {example}"),
        ]);
        names.extend(aliases.split(' ').chain([name]).map(str::to_owned));
    }

    let is_abbreviation = |line: &str| {
        names
            .iter()
            .any(|name| name.starts_with(line.trim_end_matches(" 2")))
    };
    lines.retain(|line| !palette::knows(line) && !is_abbreviation(line));
    lines
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_suggested_line_is_accepted_where_it_is_suggested() {
    // Some commands need an earlier one, as `restart 2` needs a crash.
    const SETUPS: [&str; 7] = [
        WITH_LEADER,
        "wait 400ms; crash 2; cut 1-2; break one-vote-per-term; checkquorum on; x=1",
        "wait 400ms; freeze 2",
        "wait 400ms; x=1; undo; x=2",
        "wait 400ms; x=0; x=0; open-session; wait 100ms; snapshot 2",
        "wait 400ms; autopromote off; demote 2; wait 200ms; x=1; hold 5>2",
        "wait 400ms; gossip on; x=1; deliver 5>2",
    ];

    let unknown_lines = list_unknown_lines();
    let unknown_lines: Vec<&str> = unknown_lines.iter().map(String::as_str).collect();

    let mut failures = Vec::new();
    // The page gets the same suggestions as the palette.
    for place in PLACES.into_iter().filter(|place| *place != Place::Page) {
        let errors: Vec<String> = place
            .try_lines(WITH_LEADER, &unknown_lines)
            .into_iter()
            .flatten()
            .collect();
        let mut suggested_lines = BTreeSet::new();
        for error in &errors {
            let lines = list_suggested_lines(error);
            assert!(
                !lines.is_empty() || !error.contains("Unknown command"),
                "{place:?}: {error}"
            );
            suggested_lines.extend(lines);
        }
        assert!(suggested_lines.len() > 30, "{place:?}: {suggested_lines:?}");

        for line in suggested_lines {
            if !SETUPS.iter().any(|setup| place.accepts(setup, line)) {
                failures.push(format!("{place:?}: {line}"));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn help_on_damage_names_the_wipe_and_the_real_files() {
    let ran = piped(tempdir().unwrap(), &["--repl"], "help damage");
    assert!(
        ran.out.contains("wipe 2") && ran.out.contains("--data-dir"),
        "{}",
        ran.out
    );
}

#[test]
fn mistyped_subcommand_gets_its_guess_first_and_another_word_gets_none() {
    let folder = tempdir().unwrap();
    for (command, subcommand) in [("lern", "'learn'"), ("exp", "'experiment'")] {
        let error = run(&folder, command).error;
        assert!(error.lines().next().unwrap().contains(subcommand), "{error}");
        assert!(!error.contains("figure-8"), "{error}");
    }
    for command in ["nosuch", "nosuch 3", "lunch"] {
        let error = run(&folder, command).error;
        assert!(!error.to_lowercase().contains("did you mean"), "{error}");
    }
}

#[test]
fn empty_script_has_no_command_and_empty_configuration_has_the_defaults() {
    let folder = folder_with(&[
        ("empty.txt", ""),
        ("empty.ron", "\n"),
        ("comments.txt", "# one\n# two\n"),
        ("comments.ron", "// theme: \"light\"\n"),
        ("unclosed.ron", "/* (theme: \"light\")"),
    ]);
    for file in ["empty.txt", "empty.ron", "comments.txt", "comments.ron"] {
        for command in ["run", "check", "run --commands"] {
            let ran = run(&folder, &format!("{command} {file}"));
            assert!(
                ran.code != 0 && ran.error.contains("no command"),
                "{command}: {}",
                ran.error
            );
        }
    }
    assert!(piped(&folder, &["run", "-"], "").error.contains("no command"));

    let print_settings = |option: &str| {
        let ran = run(&folder, &format!("config --print{option}"));
        ran.out.split_once('\n').map(|(_, settings)| settings.to_owned())
    };
    for option in [" --config empty.ron", " --config comments.ron"] {
        assert_eq!(print_settings(option), Some(print_settings("").unwrap()));
    }
    assert_eq!(print_settings(" --config unclosed.ron"), None);
}

#[test]
fn a_phrase_after_a_command_leads_to_its_help() {
    let output = super::lost_disks::output_of(3, "wipe S3's disk");
    assert!(output.contains("`help wipe` shows its forms"), "{output}");
}

#[test]
fn unknown_line_in_a_ron_file_gets_a_guess() {
    let commands = r#"[(at: 1, do: "delete disk 2")]"#;
    let folder = folder_with(&[
        ("scene.ron", format!("(nodes: 3, then: {commands})")),
        ("script.ron", format!("(commands: {commands})")),
    ]);
    for ran in [
        run(&folder, "run scene.ron"),
        run(&folder, "check scene.ron"),
        run(&folder, "run --commands script.ron"),
        piped(&folder, &["--repl"], "load scene.ron"),
    ] {
        let output = format!("{}{}", ran.out, ran.error);
        assert_eq!(list_suggested_lines(&output), ["wipe 2"], "{output}");
    }
}
