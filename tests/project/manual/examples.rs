//! Runs the console blocks of the manual, and compares their output and their pictures.

use std::fs;
use std::path::Path;
use std::process::Command;

use clap::CommandFactory as _;

use super::blocks::{Block, blocks};
use super::reader::Reader;
use super::{guides, pages};
use crate::common::program::{ROOT, previous_release, usual_ports};
use crate::common::tools::skip;

/// Maximum number of console blocks that no test runs.
const NOT_RUN_MAX: usize = 8;

/// Defines a test for each page, so that they run in parallel, and the list of the pages.
macro_rules! pages {
    ($($(#[$mark:meta])* fn $test:ident() reads $page:literal;)*) => {
        const TESTED: &[&str] = &[$($page),*];
        $(
            #[test]
            $(#[$mark])*
            fn $test() {
                follow($page);
            }
        )*
    };
}

pages! {
    fn examples_in_readme_are_current() reads "README.md";
    fn examples_in_contributing_are_current() reads "CONTRIBUTING.md";
    fn examples_in_course_are_current() reads "docs/COURSE.md";
    fn examples_in_files_are_current() reads "docs/reference/files.md";
    fn examples_in_guide_are_current() reads "docs/GUIDE.md";
    fn examples_in_install_are_current() reads "docs/INSTALL.md";
    fn examples_in_operations_are_current() reads "docs/OPERATIONS.md";
    fn examples_in_possible_are_current() reads "docs/POSSIBLE.md";
    #[ignore = "slow; ./check runs it"]
    fn examples_in_prompt_are_current() reads "docs/reference/prompt.md";
    #[ignore = "slow; ./check runs it"]
    fn examples_in_replay_are_current() reads "docs/REPLAY.md";
    #[ignore = "slow; ./check runs it"]
    fn examples_in_teaching_are_current() reads "docs/TEACHING.md";
    #[ignore = "slow; ./check runs it"]
    fn examples_in_experiments_are_current() reads "docs/EXPERIMENTS.md";
    #[ignore = "slow; ./check runs it"]
    fn examples_in_go_lab_are_current() reads "docs/GOLAB.md";
    #[ignore = "slow; ./check runs it"]
    fn examples_in_homework_are_current() reads "docs/HOMEWORK.md";
    #[ignore = "slow; ./check runs it"]
    fn examples_in_performance_are_current() reads "docs/PERFORMANCE.md";
    #[ignore = "slow; ./check runs it"]
    fn examples_in_protocol_are_current() reads "docs/PROTOCOL.md";
    #[ignore = "slow; ./check runs it"]
    fn examples_in_scenes_are_current() reads "docs/SCENES.md";
    #[ignore = "slow; ./check runs it"]
    fn examples_in_ron_are_current() reads "docs/reference/ron.md";
}

/// Does what a page says, from top to bottom. Returns the page with the real output.
fn followed(page: &str, reader: &mut Reader) -> String {
    let blocks = blocks(page);
    let mut real = String::new();
    let mut copied = 0;
    for block in &blocks {
        if let Some(file) = &block.file {
            fs::write(reader.folder().join(file), &block.text).unwrap();
        }
        if block.is_console() && block.not_run.is_none() && block.needs.iter().all(|need| has(need)) {
            real += &page[copied..block.range.start];
            real += &reader.runs(block);
            copied = block.range.end;
        }
    }
    real + &page[copied..]
}

fn has_servers(page: &str) -> bool {
    blocks(page)
        .iter()
        .flat_map(|block| &block.needs)
        .any(|need| need == "serve")
}

/// Checks a page of today's manual.
fn follow(name: &str) {
    let path = Path::new(ROOT).join(name);
    let page = fs::read_to_string(&path).unwrap();

    let _ports = has_servers(&page).then(usual_ports);
    let mut reader = Reader::new(Path::new(ROOT));
    assert_current(&path, &followed(&page, &mut reader));

    // A picture in `assets/manual` is the one that a command of the page has drawn under the same name.
    for file in fs::read_dir(reader.folder()).unwrap() {
        let drawn = file.unwrap().path();
        let shown = format!("assets/manual/{}", drawn.file_name().unwrap().display());
        if page.contains(&format!("{shown})")) {
            assert_current(&Path::new(ROOT).join(shown), &fs::read_to_string(drawn).unwrap());
        }
    }
}

/// The commands in the previous release's manual whose output differs on purpose. Their exit codes stay.
const REWORDED: &[&str] = &["raft-play lab 1 -- python3 raft.py", "raft-play --seed 42 --repl"];

#[test]
#[ignore = "it needs the history of the repository; tools/long-tests runs it"]
fn the_manual_of_the_previous_release_still_holds() {
    let source = previous_release(&[]);
    let examples = |page: &str| {
        console_blocks(page)
            .flat_map(|block| block.examples())
            .collect::<Vec<_>>()
    };

    let folders = ["", "docs", "docs/reference"].map(|folder| fs::read_dir(source.join(folder)).unwrap());
    let mut paths: Vec<_> = folders
        .into_iter()
        .flatten()
        .map(|file| file.unwrap().path())
        .collect();
    paths.retain(|path| path.extension().is_some_and(|ending| ending == "md"));
    paths.sort();

    let mut changed = Vec::new();
    for path in paths {
        let page = fs::read_to_string(path).unwrap();
        let _ports = has_servers(&page).then(usual_ports);
        let real = followed(&page, &mut Reader::new(&source));

        for (printed, real) in examples(&page).into_iter().zip(examples(&real)) {
            if printed.output != real.output && !printed.command.ends_with("--version") {
                println!(
                    "$ {}\n{}is now:\n{}",
                    printed.command, printed.output, real.output
                );
                changed.push(printed.command);
            }
        }
    }
    assert_eq!(changed, REWORDED);
}

fn assert_current(path: &Path, real: &str) {
    let stored = fs::read_to_string(path).unwrap_or_default();
    if stored != real && std::env::var_os("RAFT_PLAY_MANUAL").is_some() {
        return fs::write(path, real).unwrap();
    }

    let mut difference = String::new();
    let palette = snapbox::report::Palette::plain();
    let texts = [stored.as_str(), real].map(snapbox::Data::text);
    snapbox::report::write_diff(&mut difference, &texts[0], &texts[1], None, None, palette).unwrap();
    assert!(
        stored == real,
        "{} differs from what the program prints. If that is intended, run tools/manual.\n{difference}",
        path.display()
    );
}

/// True if this build has a feature, or this computer a program.
fn has(need: &str) -> bool {
    let features = [("serve", cfg!(feature = "serve")), ("web", cfg!(feature = "web"))];
    if let Some((_, is_on)) = features.into_iter().find(|(name, _)| *name == need) {
        return is_on;
    }

    let search = Command::new("sh")
        .args(["-c", &format!("command -v {need}")])
        .output();
    let is_installed = match need {
        // Another version can turn a seed into another run.
        "go1.26" => crate::lab::golab::go_version() == Some(26),
        _ => search.unwrap().status.success(),
    };
    if !is_installed {
        skip(&format!("`{need}` is not installed"));
    }
    is_installed
}

fn console_blocks(page: &str) -> impl Iterator<Item = Block> {
    blocks(page).into_iter().filter(Block::is_console)
}

#[test]
fn each_console_block_runs_except_for_a_few() {
    let mut not_run = Vec::new();
    for (path, page) in pages() {
        let is_tested = TESTED.iter().any(|name| path == Path::new(ROOT).join(name));
        for block in console_blocks(&page) {
            assert!(is_tested || block.not_run.is_some(), "add {path:?} to `pages!`");
            not_run.extend(block.not_run);
        }

        let is_hidden = |block: &Block| !block.is_console() && block.text.starts_with("$ ");
        assert!(
            !blocks(&page).iter().any(is_hidden),
            "{path:?}: mark commands as `console`"
        );
    }
    assert!(not_run.len() <= NOT_RUN_MAX, "{not_run:#?}");
}

#[test]
fn each_subcommand_has_an_example_that_runs() {
    let pages = pages();
    let blocks = pages.iter().flat_map(|(_, page)| console_blocks(page));
    let examples: Vec<_> = blocks
        .filter(|block| block.not_run.is_none())
        .flat_map(|block| block.examples())
        .collect();

    for command in raft_play::cli::CommandLine::command().get_subcommands() {
        let start = ["raft-play", command.get_name()];
        let is_shown = examples
            .iter()
            .any(|example| example.command.split(' ').take(2).eq(start));
        assert!(is_shown, "{start:?}");
    }
}

#[test]
fn each_guide_begins_with_an_output_or_a_picture() {
    for (name, page) in guides() {
        let beginning = page.split("\n## ").next().unwrap();
        let mut examples = console_blocks(beginning).flat_map(|block| block.examples());
        let shows = beginning.contains("![") || examples.any(|example| !example.output.is_empty());
        assert!(shows, "{name}");
    }
}
