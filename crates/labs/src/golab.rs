//! The Go lab of MIT 6.5840, unchanged, on virtual time. `docs/GOLAB.md` describes it.
//!
//! A copy of the student's packages gets a few hooks (`solution`), and is built with the
//! student's Go installation and a patched runtime (`toolchain`). The Go files are in
//! `assets/golab`.
//!
//! `assets/golab/patches.ron` lists each patch with its reason. `testing/synctest` is not enough:
//! its clock stands still while a goroutine waits for a mutex whose holder sleeps.
//!
//! Most solutions encode their whole log at each change. So the overlay gives `encoding/gob` a fast
//! path for entries, which writes the same bytes.

mod error;
pub mod failure;
pub mod finding;
pub mod folders;
pub mod network;
pub mod output;
pub mod run;
mod solution;
mod toolchain;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use raft_play_files::save::text::escape_invalid_utf8;
use regex::Regex;
use serde::Deserialize;
use tempfile::TempDir;

pub use self::error::GoLabError;
use self::folders::GoLabFolderPool;
use self::run::{GoTestOutcome, TestRun};
use self::solution::{GoSolution, InstrumentedSolution};
use self::toolchain::GoToolchain;

/// The `go test` option for modes that run none of the course's tests.
const RUN_NO_TESTS: &str = "-test.run=^$";

/// A student's solution whose test binary has been compiled.
pub struct CompiledGoLab<'a> {
    build_folder: TempDir,
    toolchain: GoToolchain,
    solution: InstrumentedSolution,
    folder_pool: GoLabFolderPool,
    interrupted: &'a AtomicBool,
}

/// The meaning of a solution's struct fields, inferred from a trial run with three servers.
#[derive(Debug, Deserialize)]
#[serde(rename = "Probe")]
pub struct GoFieldProbeReport {
    /// A question that the student must answer first. Empty if all is understood.
    question: String,
    /// Why no program can be built, although the tests can be watched. Empty if one can.
    unfit: String,
    /// For each struct: `meaning=field`.
    pub fields: BTreeMap<String, Vec<String>>,
    pub remarks: Vec<String>,
    /// Parts that are not understood or not confirmed, although the rest works.
    pub warnings: Vec<String>,
    /// The checks that are off in all runs, each with the reason.
    pub unchecked: Vec<String>,
    /// The result of the probe, encoded for the Go hooks. Later runs pass it back to them.
    known: String,
}

impl<'a> CompiledGoLab<'a> {
    /// Builds the tests of the solution in or below a folder.
    pub fn build(folder: &Path, interrupted: &'a AtomicBool) -> Result<Self, GoLabError> {
        if cfg!(windows) {
            return Err(GoLabError::Windows);
        }

        let solution = GoSolution::find_and_read(folder)?;
        let build_folder = tempfile::tempdir().map_err(GoLabError::Temporary)?;
        let toolchain = GoToolchain::with_patched_library(build_folder.path(), &solution.tested_folder())?;
        let folder_pool = GoLabFolderPool::new(solution.lab_folder(), &solution.tested_folder());
        let solution = solution.write_instrumented_copy(&build_folder.path().join("src"))?;
        let lab = Self {
            build_folder,
            toolchain,
            solution,
            folder_pool,
            interrupted,
        };

        // A Go version that is newer than our patches must prove that it works: the patched library
        // must compile, and runs must be deterministic.
        if let Some(version) = &lab.toolchain.unsupported_version {
            lab.toolchain
                .compile_library(&lab.solution.tested_folder)
                .map_err(|_| version.to_error())?;
        }
        lab.toolchain
            .compile_tests(&lab.solution.tested_folder, &lab.test_binary_path(), "")?;
        if let Some(version) = &lab.toolchain.unsupported_version {
            let is_deterministic = lab.is_deterministic_in_self_test()?;
            if !is_deterministic {
                return Err(version.to_error());
            }
        }
        Ok(lab)
    }

    /// Runs a short self-test four times. Returns true if the same seed always gives the same
    /// output, and another seed gives different output.
    fn is_deterministic_in_self_test(&self) -> Result<bool, GoLabError> {
        let mut outputs = Vec::new();
        for seed in [1, 2, 2, 2] {
            let run = self.run_test_binary(RUN_NO_TESTS, seed, &[("RAFT_PLAY_MODE", "self-test")])?;
            if run.outcome != GoTestOutcome::Passed {
                return Ok(false);
            }
            let timed_lines: Vec<_> = run
                .output
                .collect_printed_lines()
                .into_iter()
                .map(|line| (line.at, line.text))
                .collect();
            outputs.push(timed_lines);
        }

        let seeds_differ = outputs[0] != outputs[1];
        let same_seed_repeats = outputs[2..].iter().all(|output| *output == outputs[1]);
        Ok(seeds_differ && same_seed_repeats)
    }

    /// True if the tested package is Raft itself. The later labs can have several groups of Raft
    /// servers, or none.
    pub fn is_raft(&self) -> bool {
        self.solution.is_raft
    }

    fn test_binary_path(&self) -> PathBuf {
        self.build_folder.path().join("tests")
    }

    /// Returns the names of the tests that match a pattern of `go test -run`.
    pub fn list_tests(&self, pattern: &str) -> Result<Vec<String>, GoLabError> {
        let run = self.run_test_binary(&format!("-test.list={pattern}"), 0, &[])?;
        if run.outcome != GoTestOutcome::Passed {
            return Err(GoLabError::List(failure::describe_outcome(&run)));
        }

        let lines = run
            .output
            .collect_printed_lines()
            .into_iter()
            .map(|print| print.text);
        let is_test_name = |line: &String| line.starts_with("Test") && !line.contains(' ');
        Ok(lines.filter(is_test_name).collect())
    }

    /// Runs a test with a seed. If `probe` is given, also checks each step against Figure 2.
    pub fn run_test(
        &self,
        test: &str,
        seed: u64,
        probe: Option<&GoFieldProbeReport>,
    ) -> Result<TestRun, GoLabError> {
        let mode = if self.is_raft() { "test" } else { "service" };
        self.run_test_in_mode(mode, test, seed, probe)
    }

    /// Repeats the run of [`run_test`](Self::run_test), and records a log for the replay. The log contains
    /// server states only if `probe` is given.
    pub fn run_test_with_log(
        &self,
        test: &str,
        seed: u64,
        probe: Option<&GoFieldProbeReport>,
    ) -> Result<TestRun, GoLabError> {
        let run = self.run_test_in_mode("log", test, seed, probe)?;

        // The logged entries would be wrong after a snapshot that the hooks don't understand.
        if run.output.has_unknown_snapshot() {
            return self.run_test_in_mode("log without entries", test, seed, probe);
        }
        Ok(run)
    }

    /// Runs one test. `mode` tells the Go hooks what to check and record.
    fn run_test_in_mode(
        &self,
        mode: &str,
        test: &str,
        seed: u64,
        probe: Option<&GoFieldProbeReport>,
    ) -> Result<TestRun, GoLabError> {
        let known_fields = probe.map_or("", |probe| &probe.known);
        let environment = [("RAFT_PLAY_MODE", mode), ("RAFT_PLAY_KNOWN", known_fields)];
        self.run_test_binary(&format!("-test.run=^{test}$"), seed, &environment)
    }

    /// Runs three servers to infer what the solution's struct fields mean. `hints` are the values
    /// of `--map`.
    pub fn run_probe_to_infer_fields(
        &self,
        hints: &[String],
        ignore_persister: bool,
    ) -> Result<GoFieldProbeReport, GoLabError> {
        if !self.is_raft() {
            return Err(GoLabError::NoRaft);
        }

        let environment = [
            ("RAFT_PLAY_MODE", "probe"),
            ("RAFT_PLAY_MAP", &hints.join(" ")),
            ("RAFT_PLAY_UNSAVED", if ignore_persister { "yes" } else { "" }),
        ];
        let run = self.run_test_binary(RUN_NO_TESTS, 0, &environment)?;

        let report: GoFieldProbeReport = serde_json::from_str(&run.output.collect_json_lines())
            .map_err(|_| GoLabError::Probe(failure::describe_outcome(&run)))?;
        if report.question.is_empty() {
            Ok(report)
        } else {
            Err(GoLabError::Question(report.question))
        }
    }

    /// Compiles a standalone program that runs one server of the solution, and writes it to `path`.
    pub fn compile_server_program(&self, probe: &GoFieldProbeReport, path: &Path) -> Result<(), GoLabError> {
        if !probe.unfit.is_empty() {
            return Err(GoLabError::Unfit(probe.unfit.clone()));
        }

        // Go runs in the package's folder, so a relative path would point to the wrong place.
        let path = std::path::absolute(path).map_err(|source| GoLabError::Path {
            path: path.to_owned(),
            source,
        })?;

        // The linker embeds the probe's result in the variable `built` of the hooks package.
        let linker_flags = format!("-X {}.built={}", self.solution.hooks_import_path, probe.known);
        self.toolchain
            .compile_tests(&self.solution.tested_folder, &path, &linker_flags)
    }

    /// Runs `go vet` on the instrumented copy, with the patched runtime.
    pub fn run_go_vet(&self) -> Result<(), GoLabError> {
        self.toolchain.run_vet(&self.build_folder.path().join("src"))
    }
}

fn compile_regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the patterns are constants")
}

/// Writes a file, and creates its parent folders if necessary.
fn write_file(path: &Path, text: &str) -> Result<(), GoLabError> {
    let to_error = |source| GoLabError::Write {
        path: path.to_owned(),
        source,
    };

    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder).map_err(to_error)?;
    }
    fs::write(path, text).map_err(to_error)
}

/// Reads a text file, and escapes invalid UTF-8.
fn read_file(path: &Path) -> Result<String, GoLabError> {
    let bytes = fs::read(path).map_err(|source| GoLabError::Read {
        path: path.to_owned(),
        source,
    })?;
    Ok(escape_invalid_utf8(&bytes))
}
