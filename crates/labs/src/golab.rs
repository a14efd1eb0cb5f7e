//! The Go lab of MIT 6.5840, unchanged, on virtual time. `docs/GOLAB.md` describes it.
//!
//! A copy of the student's packages gets a few hooks ([`solution`]), and is built with the student's own
//! Go and a patched runtime ([`toolchain`]). The Go files are in `assets/golab`.
//!
//! `assets/golab/patches.ron` has each patch with its reason. `testing/synctest` would not do: its time
//! stands still while a goroutine waits for a mutex whose holder sleeps.
//!
//! Most solutions encode their whole log at each change. So the overlay gives `encoding/gob` a shortcut for
//! entries, which writes the same bytes.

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

use serde::Deserialize;
use tempfile::TempDir;

pub use self::error::GoLabError;
use self::folders::GoLabFolderPool;
use self::run::{GoTestOutcome, TestRun};
use self::solution::{GoSolution, InstrumentedSolution};
use self::toolchain::GoToolchain;

/// A solution that is built.
pub struct CompiledGoLab<'a> {
    folder: TempDir,
    toolchain: GoToolchain,
    copy: InstrumentedSolution,
    folders: GoLabFolderPool,
    interrupted: &'a AtomicBool,
}

/// The fields of a solution, as three servers have used them.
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
    /// The same for the Go side.
    known: String,
}

impl<'a> CompiledGoLab<'a> {
    /// Builds the tests of the solution in or below a folder.
    pub fn build(folder: &Path, interrupted: &'a AtomicBool) -> Result<Self, GoLabError> {
        if cfg!(windows) {
            return Err(GoLabError::Windows);
        }
        let solution = GoSolution::find(folder)?;
        let folder = tempfile::tempdir().map_err(GoLabError::Temporary)?;
        let toolchain = GoToolchain::patched(folder.path(), &solution.folder())?;
        let folders = GoLabFolderPool::of(solution.home(), &solution.folder());
        let copy = solution.copy_to(&folder.path().join("src"))?;
        let lab = Self {
            folder,
            toolchain,
            copy,
            folders,
            interrupted,
        };

        if let Some(unsupported) = &lab.toolchain.unsupported {
            lab.toolchain
                .compile_library(&lab.copy.package)
                .map_err(|_| unsupported.error())?;
        }
        lab.toolchain.compile(&lab.copy.package, &lab.tests(), "")?;
        match &lab.toolchain.unsupported {
            Some(unsupported) if !lab.follows_seed()? => Err(unsupported.error()),
            Some(_) | None => Ok(lab),
        }
    }

    /// True if a short run repeats with the same seed, and differs with another.
    fn follows_seed(&self) -> Result<bool, GoLabError> {
        let mut runs = Vec::new();
        for seed in [1, 2, 2, 2] {
            let test_run = self.execute("-test.run=^$", seed, &[("RAFT_PLAY_MODE", "self-test")])?;
            if test_run.end != GoTestOutcome::Passed {
                return Ok(false);
            }
            runs.push(
                test_run
                    .output
                    .lines()
                    .into_iter()
                    .map(|line| (line.at, line.text))
                    .collect::<Vec<_>>(),
            );
        }
        Ok(runs[0] != runs[1] && runs[2..].iter().all(|run| *run == runs[1]))
    }

    /// False for a later lab. It can have several groups of Raft servers, or none.
    pub fn is_raft(&self) -> bool {
        self.copy.is_raft
    }

    fn tests(&self) -> PathBuf {
        self.folder.path().join("tests")
    }

    /// Returns the names of the tests that match a pattern of `go test -run`.
    pub fn list(&self, pattern: &str) -> Result<Vec<String>, GoLabError> {
        let run = self.execute(&format!("-test.list={pattern}"), 0, &[])?;
        if run.end != GoTestOutcome::Passed {
            return Err(GoLabError::List(failure::sentence(&run)));
        }
        let lines = run.output.lines().into_iter().map(|print| print.text);
        let is_test = |line: &String| line.starts_with("Test") && !line.contains(' ');
        Ok(lines.filter(is_test).collect())
    }

    /// Runs a test with a seed. With a probe, it checks Figure 2.
    pub fn test(
        &self,
        test: &str,
        seed: u64,
        probe: Option<&GoFieldProbeReport>,
    ) -> Result<TestRun, GoLabError> {
        self.run_as(if self.is_raft() { "test" } else { "service" }, test, seed, probe)
    }

    /// Repeats the run of [`test`](Self::test), with a log. Without a probe, it has no states.
    pub fn log(
        &self,
        test: &str,
        seed: u64,
        probe: Option<&GoFieldProbeReport>,
    ) -> Result<TestRun, GoLabError> {
        let run = self.run_as("log", test, seed, probe)?;
        if run.output.has_unknown_snapshot() {
            return self.run_as("log without entries", test, seed, probe);
        }
        Ok(run)
    }

    fn run_as(
        &self,
        mode: &str,
        test: &str,
        seed: u64,
        probe: Option<&GoFieldProbeReport>,
    ) -> Result<TestRun, GoLabError> {
        let known = probe.map_or("", |probe| &probe.known);
        let variables = [("RAFT_PLAY_MODE", mode), ("RAFT_PLAY_KNOWN", known)];
        self.execute(&format!("-test.run=^{test}$"), seed, &variables)
    }

    /// Learns the names of the fields. `hints` are the values of `--map`.
    /// If `is_unsaved`, the Persister is ignored.
    pub fn probe(&self, hints: &[String], is_unsaved: bool) -> Result<GoFieldProbeReport, GoLabError> {
        if !self.is_raft() {
            return Err(GoLabError::NoRaft);
        }

        let variables = [
            ("RAFT_PLAY_MODE", "probe"),
            ("RAFT_PLAY_MAP", &hints.join(" ")),
            ("RAFT_PLAY_UNSAVED", if is_unsaved { "yes" } else { "" }),
        ];
        let run = self.execute("-test.run=^$", 0, &variables)?;
        let probe = serde_json::from_str::<GoFieldProbeReport>(&run.output.json());
        let probe = probe.map_err(|_| GoLabError::Probe(failure::sentence(&run)))?;
        if probe.question.is_empty() {
            Ok(probe)
        } else {
            Err(GoLabError::Question(probe.question))
        }
    }

    /// Writes the program for one server.
    pub fn write_program(&self, probe: &GoFieldProbeReport, path: &Path) -> Result<(), GoLabError> {
        if !probe.unfit.is_empty() {
            return Err(GoLabError::Unfit(probe.unfit.clone()));
        }
        let path = std::path::absolute(path).map_err(|source| GoLabError::Path {
            path: path.to_owned(),
            source,
        })?;
        let flags = format!("-X {}.built={}", self.copy.hooks, probe.known);
        self.toolchain.compile(&self.copy.package, &path, &flags)
    }

    /// Runs `go vet` on the copy, with the patched runtime.
    pub fn vet(&self) -> Result<(), GoLabError> {
        self.toolchain.vet(&self.folder.path().join("src"))
    }
}

/// Writes a file, and creates its folder.
fn write(path: &Path, text: &str) -> Result<(), GoLabError> {
    let written = path
        .parent()
        .map_or(Ok(()), fs::create_dir_all)
        .and_then(|()| fs::write(path, text));
    written.map_err(|source| GoLabError::Write {
        path: path.to_owned(),
        source,
    })
}

fn read(path: &Path) -> Result<String, GoLabError> {
    let bytes = fs::read(path).map_err(|source| GoLabError::Read {
        path: path.to_owned(),
        source,
    })?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
