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

pub(crate) mod failure;
pub(crate) mod finding;
pub(crate) mod folders;
pub(crate) mod network;
pub(crate) mod output;
pub(crate) mod run;
mod solution;
mod toolchain;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use serde::Deserialize;
use tempfile::TempDir;

use self::folders::Folders;
use self::run::{End, Ran};
use self::solution::{Copied, Solution};
use self::toolchain::Toolchain;

/// A solution that is built. Each error is a sentence for the student.
pub(crate) struct Lab<'a> {
    folder: TempDir,
    toolchain: Toolchain,
    copy: Copied,
    folders: Folders,
    interrupted: &'a AtomicBool,
}

/// The student's hints about the solution.
#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct Hints {
    /// A field whose name is not a usual one: `log=history`, or with its value for yes: `success=Err=0`
    #[arg(long, value_name = "MEANING=FIELD")]
    pub(crate) map: Vec<String>,
}

/// The fields of a solution, as three servers have used them.
#[derive(Debug, Deserialize)]
pub(crate) struct Probe {
    /// A question that the student must answer first. Empty if all is understood.
    question: String,
    /// Why no program can be built, although the tests can be watched. Empty if one can.
    unfit: String,
    /// For each struct: `meaning=field`.
    pub(crate) fields: BTreeMap<String, Vec<String>>,
    pub(crate) remarks: Vec<String>,
    /// Parts that are not understood or not confirmed, although the rest works.
    pub(crate) warnings: Vec<String>,
    /// The checks that are off in all runs, each with the reason.
    pub(crate) unchecked: Vec<String>,
    /// The same for the Go side.
    known: String,
}

impl<'a> Lab<'a> {
    /// Builds the tests of the solution in or below a folder.
    pub(crate) fn build(folder: &Path, interrupted: &'a AtomicBool) -> Result<Self, String> {
        if cfg!(windows) {
            return Err("Go has no virtual time on Windows. Run raft-play and Go in WSL".to_owned());
        }
        let solution = Solution::find(folder)?;
        let folder =
            tempfile::tempdir().map_err(|error| format!("can't create a temporary folder: {error}"))?;
        let toolchain = Toolchain::patched(folder.path(), &solution.folder())?;
        let folders = Folders::of(solution.home(), &solution.folder());
        let copy = solution.copy_to(&folder.path().join("src"))?;
        let lab = Self {
            folder,
            toolchain,
            copy,
            folders,
            interrupted,
        };

        if let Some(doubt) = &lab.toolchain.doubt {
            lab.toolchain
                .compile_library(&lab.copy.package)
                .map_err(|_| doubt)?;
        }
        lab.toolchain.compile(&lab.copy.package, &lab.tests(), "")?;
        match &lab.toolchain.doubt {
            Some(doubt) if !lab.follows_seed()? => Err(doubt.clone()),
            Some(_) | None => Ok(lab),
        }
    }

    /// True if a short run repeats with the same seed, and differs with another.
    fn follows_seed(&self) -> Result<bool, String> {
        let mut runs = Vec::new();
        for seed in [1, 2, 2, 2] {
            let ran = self.execute("-test.run=^$", seed, &[("RAFT_PLAY_MODE", "self-test")])?;
            if ran.end != End::Passed {
                return Ok(false);
            }
            runs.push(
                ran.output
                    .lines()
                    .into_iter()
                    .map(|line| (line.at, line.text))
                    .collect::<Vec<_>>(),
            );
        }
        Ok(runs[0] != runs[1] && runs[2..].iter().all(|run| *run == runs[1]))
    }

    /// False for a later lab. It can have several groups of Raft servers, or none.
    pub(crate) fn is_raft(&self) -> bool {
        self.copy.is_raft
    }

    fn tests(&self) -> PathBuf {
        self.folder.path().join("tests")
    }

    /// Returns the names of the tests that match a pattern of `go test -run`.
    pub(crate) fn list(&self, pattern: &str) -> Result<Vec<String>, String> {
        let ran = self.execute(&format!("-test.list={pattern}"), 0, &[])?;
        if ran.end != End::Passed {
            return Err(format!("the tests can't be listed: {}", failure::sentence(&ran)));
        }
        let lines = ran.output.lines().into_iter().map(|print| print.text);
        let is_test = |line: &String| line.starts_with("Test") && !line.contains(' ');
        Ok(lines.filter(is_test).collect())
    }

    /// Runs a test with a seed. With a probe, it checks Figure 2.
    pub(crate) fn test(&self, test: &str, seed: u64, probe: Option<&Probe>) -> Result<Ran, String> {
        self.run_as(if self.is_raft() { "test" } else { "service" }, test, seed, probe)
    }

    /// Repeats the run of [`test`](Self::test), with a log. Without a probe, it has no states.
    pub(crate) fn log(&self, test: &str, seed: u64, probe: Option<&Probe>) -> Result<Ran, String> {
        let ran = self.run_as("log", test, seed, probe)?;
        if ran.output.has_unknown_snapshot() {
            return self.run_as("log without entries", test, seed, probe);
        }
        Ok(ran)
    }

    fn run_as(&self, mode: &str, test: &str, seed: u64, probe: Option<&Probe>) -> Result<Ran, String> {
        let known = probe.map_or("", |probe| &probe.known);
        let variables = [("RAFT_PLAY_MODE", mode), ("RAFT_PLAY_KNOWN", known)];
        self.execute(&format!("-test.run=^{test}$"), seed, &variables)
    }

    /// Learns the names of the fields. If `is_unsaved`, the Persister is ignored.
    pub(crate) fn probe(&self, hints: &Hints, is_unsaved: bool) -> Result<Probe, String> {
        if !self.is_raft() {
            return Err("this package is no Raft. Name the folder of your Raft package".to_owned());
        }

        let variables = [
            ("RAFT_PLAY_MODE", "probe"),
            ("RAFT_PLAY_MAP", &hints.map.join(" ")),
            ("RAFT_PLAY_UNSAVED", if is_unsaved { "yes" } else { "" }),
        ];
        let ran = self.execute("-test.run=^$", 0, &variables)?;
        let probe = serde_json::from_str::<Probe>(&ran.output.json());
        let probe = probe.map_err(|_| {
            format!(
                "three servers fail without any fault of the network: {}",
                failure::sentence(&ran)
            )
        })?;
        if probe.question.is_empty() {
            Ok(probe)
        } else {
            Err(probe.question)
        }
    }

    /// Writes the program for one server.
    pub(crate) fn write_program(&self, probe: &Probe, path: &Path) -> Result<(), String> {
        if !probe.unfit.is_empty() {
            return Err(format!(
                "{}. `golab test` and `golab show` work with your solution",
                probe.unfit
            ));
        }
        let path = std::path::absolute(path).map_err(|error| format!("{}: {error}", path.display()))?;
        let flags = format!("-X {}.built={}", self.copy.hooks, probe.known);
        self.toolchain.compile(&self.copy.package, &path, &flags)
    }

    /// Runs `go vet` on the copy, with the patched runtime.
    pub(crate) fn vet(&self) -> Result<(), String> {
        self.toolchain.vet(&self.folder.path().join("src"))
    }
}

/// Writes a file, and creates its folder.
fn write(path: &Path, text: &str) -> Result<(), String> {
    let written = path
        .parent()
        .map_or(Ok(()), fs::create_dir_all)
        .and_then(|()| fs::write(path, text));
    written.map_err(|error| format!("can't write {}: {error}", path.display()))
}

fn read(path: &Path) -> Result<String, String> {
    let bytes = fs::read(path).map_err(|error| format!("can't read {}: {error}", path.display()))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
