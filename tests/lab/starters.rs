//! The starters of the lab, in all languages whose tools are installed.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command as Process;

use crate::common::listing::list_visible;
use crate::common::program::program;
use crate::common::tools::{skip, works};

/// Maximum number of lines of a file.
const LINES_MAX: usize = 80;

struct Starter {
    /// Its language, as in `raft-play lab --starter python`.
    language: &'static str,
    /// Builds the program.
    build: Option<&'static [&'static str]>,
    /// Runs the program.
    run: &'static str,
    /// Output of the build if a package is missing.
    missing: &'static str,
}

const STARTERS: &[Starter] = &[
    Starter {
        language: "python",
        build: None,
        run: "python3 raft.py",
        missing: "",
    },
    Starter {
        language: "javascript",
        build: None,
        run: "node raft.js",
        missing: "",
    },
    Starter {
        language: "cpp",
        build: Some(&["g++", "-std=c++17", "raft.cpp", "-o", "raft"]),
        run: "./raft",
        missing: "nlohmann/json.hpp",
    },
    Starter {
        language: "go",
        build: Some(&["go", "build", "-o", "raft", "."]),
        run: "./raft",
        missing: "",
    },
    Starter {
        language: "java",
        build: Some(&["javac", "Raft.java", "Protocol.java", "Json.java"]),
        run: "java Raft",
        missing: "",
    },
    Starter {
        language: "rust",
        build: Some(&["cargo", "build", "--offline"]),
        run: "target/debug/raft",
        missing: "--offline",
    },
];

/// Returns all files in a folder and its subfolders.
pub(super) fn files_in(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        return vec![path.to_owned()];
    }
    list_visible(path)
        .iter()
        .flat_map(|entry| files_in(entry))
        .collect()
}

/// Writes a starter to a folder.
fn write(starter: &Starter, folder: &Path) {
    let mut lab = Process::new(program());
    lab.args(["lab", "--starter", starter.language])
        .current_dir(folder);
    let output = lab.output().expect("the program can be started");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{text}");
    // The name of Python depends on the computer.
    assert!(
        text.trim_end()
            .ends_with(starter.run.trim_start_matches("python3")),
        "{text}"
    );
    // It never replaces a file.
    let again = lab.output().expect("the program can be started");
    assert_eq!(again.status.code(), Some(2));
}

/// Builds a starter. Returns why it can't be tested.
fn build(starter: &Starter, folder: &Path) -> Result<(), String> {
    let tool = starter.build.map_or(starter.run, |build| build[0]);
    let tool = tool.split(' ').next().unwrap_or(tool);
    if !works(tool) {
        return Err(format!("`{tool}` is not installed"));
    }
    let Some([tool, arguments @ ..]) = starter.build else {
        return Ok(());
    };
    let mut build = Process::new(tool);
    build.args(arguments).current_dir(folder);
    // The starter has its own target folder and its own cache.
    build
        .env_remove("CARGO_TARGET_DIR")
        .env("GOCACHE", folder.join("cache"));
    let output = build.output().expect("the tool can be started");
    let error = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() && !starter.missing.is_empty() && error.contains(starter.missing) {
        return Err("a package is not installed".to_owned());
    }
    assert!(output.status.success(), "{}: {error}", starter.language);
    Ok(())
}

#[test]
fn the_interpreted_starters_run_in_the_lab() {
    assert_run(|starter| starter.build.is_none());
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_compiled_starters_run_in_the_lab() {
    assert_run(|starter| starter.build.is_some());
}

/// Each starter speaks the protocol, and lacks only the algorithm.
fn assert_run(is_tested: fn(&&Starter) -> bool) {
    for starter in STARTERS.iter().filter(is_tested) {
        let folder = tempfile::tempdir().expect("a temporary folder");
        write(starter, folder.path());
        if let Err(reason) = build(starter, folder.path()) {
            skip(&format!("for {}, {reason}", starter.language));
            continue;
        }
        let mut lab = Process::new(program());
        lab.args(["lab", "1", "--"]).args(starter.run.split(' '));
        let output = lab
            .current_dir(folder.path())
            .output()
            .expect("the program can be started");
        let text = String::from_utf8_lossy(&output.stdout);
        let expected = "Expected: S1 leads term 1. Instead, no server leads, S1 campaigns in term 1";
        assert!(
            text.contains(expected),
            "{}: {text}{}",
            starter.language,
            String::from_utf8_lossy(&output.stderr)
        );
        println!("tested {}", starter.language);
    }
}

#[test]
fn the_starters_are_short() {
    for file in files_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("assets/lab")) {
        let text = fs::read_to_string(&file).expect("a text");
        let lines = text.lines().count();
        assert!(lines <= LINES_MAX, "{} has {lines} lines", file.display());
    }
}
