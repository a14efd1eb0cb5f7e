//! Checks the links, paths and commands of all pages of the manual.

#[cfg(unix)]
mod blocks;
#[cfg(unix)]
mod examples;
#[cfg(unix)]
mod reader;

use std::fs;
use std::path::{Path, PathBuf};

use raft_play_screen::input::palette;

use crate::common::program::{ROOT, empty_folder, run};

const CONTENTS: &str = include_str!("../../docs/SUMMARY.md");

/// The pages for contributors, which the book leaves out, and its contents. Paths are relative to `docs`.
const OUTSIDE_THE_BOOK: [&str; 7] = [
    "../CONTRIBUTING.md",
    "../crates/README.md",
    "../tests/README.md",
    "ARCHITECTURE.md",
    "CHANGING.md",
    "SUMMARY.md",
    "WIRE.md",
];

/// Returns the path of each page in the repository, e.g. `docs/GUIDE.md`. They come from the book's
/// contents, because users keep their own Markdown files in these folders.
pub(super) fn page_names() -> impl Iterator<Item = String> {
    links(CONTENTS)
        .chain(OUTSIDE_THE_BOOK)
        .map(|link| match link.strip_prefix("../") {
            Some(name) => name.to_owned(),
            None => format!("docs/{link}"),
        })
}

fn pages() -> Vec<(PathBuf, String)> {
    page_names()
        .map(|name| Path::new(ROOT).join(name))
        .map(|page| (page.clone(), fs::read_to_string(page).unwrap()))
        .collect()
}

/// Returns the targets of the links and pictures in a text.
fn links(text: &str) -> impl Iterator<Item = &str> {
    text.split("](").skip(1).filter_map(|rest| rest.split(')').next())
}

/// Returns the name and the text of each chapter in `docs` that comes before the reference.
fn guides() -> impl Iterator<Item = (&'static str, String)> {
    let (guides, _) = CONTENTS.split_once("# Reference").unwrap();
    let names = links(guides).filter(|name| !name.starts_with("../"));
    names.map(|name| {
        (
            name,
            fs::read_to_string(Path::new(ROOT).join("docs").join(name)).unwrap(),
        )
    })
}

/// Checks that `faults` finds nothing in any page.
#[track_caller]
fn assert_none(faults: impl Fn(&Path, &str) -> Vec<String>) {
    let mut all = Vec::new();
    for (page, text) in pages() {
        all.extend(
            faults(&page, &text)
                .iter()
                .map(|fault| format!("{}: {fault}", page.display())),
        );
    }
    assert!(all.is_empty(), "\n{}", all.join("\n"));
}

/// Returns the code in the prose of a page.
fn spans(text: &str) -> impl Iterator<Item = &str> {
    text.split("```")
        .step_by(2)
        .flat_map(|prose| prose.split('`').skip(1).step_by(2))
}

fn has_anchor(text: &str, anchor: &str) -> bool {
    let headings = text.lines().filter(|line| line.starts_with('#'));
    headings
        .map(|line| line.trim_start_matches(['#', ' ']).to_lowercase())
        .any(|heading| {
            heading
                .replace(
                    |letter: char| !letter.is_alphanumeric() && !" -_".contains(letter),
                    "",
                )
                .replace(' ', "-")
                == anchor
        })
}

#[test]
fn links_lead_to_pages_and_headings_that_exist() {
    assert_none(|page, text| {
        let is_broken = |link: &&str| {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() {
                page.to_owned()
            } else {
                page.with_file_name(file)
            };
            !target.exists()
                || !anchor.is_empty() && !has_anchor(&fs::read_to_string(target).unwrap(), anchor)
        };
        links(text)
            .filter(|link| !link.contains("://"))
            .filter(is_broken)
            .map(str::to_owned)
            .collect()
    });
}

/// Help texts, errors and starters of the releases name these pages, and the heading "Snapshots".
#[test]
fn paths_that_releases_print_lead_to_their_subject() {
    for (name, subject) in [
        ("EXPERIMENTS.md", "## Write an experiment"),
        ("GOLAB.md", "`--map MEANING=FIELD`"),
        ("PROTOCOL.md", "### Snapshots"),
        ("REPLAY.md", "--mapping"),
        ("TEACHING.md", "(EXPERIMENTS.md)"),
    ] {
        let (_, text) = guides().find(|(guide, _)| *guide == name).expect(name);
        assert!(text.contains(subject), "{name} lacks {subject}");
    }
}

#[test]
fn paths_of_the_repository_exist() {
    const FOLDERS: [&str; 9] = [
        "assets/",
        "benches/",
        "crates/",
        "docs/",
        "examples/",
        "saves/",
        "src/",
        "tests/",
        "tools/",
    ];
    assert_none(|_, text| {
        let words = text.split(|letter: char| letter.is_whitespace() || "`\"()[],;:#".contains(letter));
        let paths = words
            .filter(|word| FOLDERS.iter().any(|folder| word.starts_with(folder)) && !word.contains("NAME"));
        let paths = paths.map(|path| path.trim_end_matches('.'));
        paths
            .filter(|path| !Path::new(ROOT).join(path).exists())
            .map(str::to_owned)
            .collect()
    });
}

#[test]
fn commands_of_the_palette_exist() {
    assert_none(|_, text| {
        let commands = spans(text)
            .filter_map(|span| span.strip_prefix(':'))
            .filter(|line| line.starts_with(char::is_alphabetic));
        commands
            .filter(|line| !palette::knows(line))
            .map(str::to_owned)
            .collect()
    });
}

/// Returns the arguments of each `$ raft-play` in a page, up to the first operator of the shell.
#[cfg(all(feature = "serve", feature = "web"))]
fn commands(text: &str) -> Vec<Vec<String>> {
    let text = text
        .replace("\\\n", "")
        .replace("$ sudo ", "$ ")
        .replace("$ time ", "$ ");
    let lines = text
        .lines()
        .filter_map(|line| line.trim().strip_prefix("$ raft-play"));
    let words = lines.map(|line| raft_play_system::shell::Shell::Posix.split(line).expect(line));
    words
        .map(|words| {
            words
                .into_iter()
                .take_while(|word| !["|", ">"].contains(&&**word))
                .collect()
        })
        .collect()
}

/// This includes the commands that no test can run.
#[cfg(all(feature = "serve", feature = "web"))]
#[test]
fn command_lines_in_the_manual_parse() {
    use clap::Parser as _;
    assert_none(|_, text| {
        let parsed = |words| {
            raft_play::cli::CommandLine::try_parse_from([vec!["raft-play".to_owned()], words].concat())
        };
        commands(text)
            .into_iter()
            .filter_map(|words| parsed(words).err())
            // clap reports `--version` as an error, too.
            .filter(clap::Error::use_stderr)
            .map(|error| error.to_string())
            .collect()
    });
}

#[test]
fn the_short_help_fits_on_one_screen_and_its_commands_exist() {
    use clap::Parser as _;
    let help = run(empty_folder(), "-h").out;
    assert!(
        help.lines().count() < 24 && help.lines().all(|line| line.len() <= 80),
        "{help}"
    );
    let commands: Vec<&str> = help
        .lines()
        .filter_map(|line| line.strip_prefix("  ")?.split("  ").next())
        .collect();
    assert!(commands.len() > 8, "{help}");
    for command in commands {
        assert!(
            raft_play::cli::CommandLine::try_parse_from(command.split(' ')).is_ok(),
            "{command}"
        );
    }
}
