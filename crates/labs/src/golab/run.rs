//! One process of the tests, with limits.

#![expect(
    clippy::disallowed_types,
    reason = "a message for each print would take longer than the run"
)]

use std::io::{self, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{RecvTimeoutError, bounded};
use raft_play_system::process::memory_of;

use super::folders::TestRunFolders;
use super::output::TestOutput;
use super::{CompiledGoLab, GoLabError};

/// Real time for which the virtual clock may stand still.
pub(super) const STANDSTILL_MAX: Duration = Duration::from_secs(10);
/// Real time of a run.
pub(super) const LENGTH_MAX: Duration = Duration::from_secs(120);
/// Maximum size of what a run prints, of its log, and of its memory, in bytes.
pub(super) const PRINTED_MAX: u64 = 128 << 20;
pub(super) const LOGGED_MAX: u64 = 256 << 20;
pub(super) const MEMORY_MAX: u64 = 2 << 30;
/// Time between two checks of the limits.
const CHECK: Duration = Duration::from_millis(100);

/// How a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GoTestOutcome {
    Passed,
    Failed,
    Hung,
    TooSlow,
    Flooded,
    LogTooLong,
    TooLarge,
    Interrupted,
}

impl GoTestOutcome {
    /// True if the run was stopped at a limit.
    pub fn is_stopped(self) -> bool {
        !matches!(self, Self::Passed | Self::Failed)
    }
}

pub struct TestRun {
    pub end: GoTestOutcome,
    pub output: TestOutput,
    /// Its folders, if it has changed them.
    pub changed: Option<TestRunFolders>,
}

impl CompiledGoLab<'_> {
    pub(super) fn execute(
        &self,
        option: &str,
        seed: u64,
        variables: &[(&str, &str)],
    ) -> Result<TestRun, GoLabError> {
        let run = || {
            let folders = self.folders.take(self.folder.path())?;
            let mut child = Command::new(self.tests())
                .arg(option)
                .current_dir(self.folders.package_in(&folders))
                .env("TMPDIR", folders.temporary())
                .env("VIS_ENABLE", "never")
                .env("RAFT_PLAY_SEED", seed.to_string())
                .env("RAFT_PLAY_OWN", &self.copy.own_files)
                .envs(variables.iter().copied())
                .stdin(Stdio::null())
                .stdout(Stdio::piped())
                .stderr(Stdio::null())
                .spawn()?;
            let (end, output) = self.watch(&mut child)?;
            Ok(TestRun {
                end,
                output,
                changed: self.folders.give_back(folders),
            })
        };
        run().map_err(GoLabError::Run)
    }

    /// Reads the output until the process ends, or passes a limit.
    fn watch(&self, child: &mut Child) -> io::Result<(GoTestOutcome, TestOutput)> {
        const LOCK: &str = "neither thread panics with it";
        let mut pipe = BufReader::with_capacity(1 << 16, child.stdout.take().expect("it is piped"));
        let (output, (reading, ended)) = (Mutex::new(TestOutput::default()), bounded::<()>(0));
        let stopped = thread::scope(|scope| {
            scope.spawn(|| {
                while let Ok(add) = TestOutput::read(&mut pipe, PRINTED_MAX) {
                    add(&mut output.lock().expect(LOCK));
                }
                drop(reading);
            });
            let (begun, mut moved) = (Instant::now(), (None, Instant::now()));
            while ended.recv_timeout(CHECK) == Err(RecvTimeoutError::Timeout) {
                let memory = memory_of(child.id()).unwrap_or_default();
                let output = output.lock().expect(LOCK);
                if moved.0 != Some(output.now) {
                    moved = (Some(output.now), Instant::now());
                }
                let limits = [
                    (
                        self.interrupted.load(Ordering::Relaxed),
                        GoTestOutcome::Interrupted,
                    ),
                    (output.printed > PRINTED_MAX, GoTestOutcome::Flooded),
                    (output.logged > LOGGED_MAX, GoTestOutcome::LogTooLong),
                    (memory > MEMORY_MAX, GoTestOutcome::TooLarge),
                    (moved.1.elapsed() > STANDSTILL_MAX, GoTestOutcome::Hung),
                    (begun.elapsed() > LENGTH_MAX, GoTestOutcome::TooSlow),
                ];
                if let Some((_, end)) = limits.into_iter().find(|(is_passed, _)| *is_passed) {
                    // An error means that it has just ended.
                    let _ = child.kill();
                    return Some(end);
                }
            }
            None
        });
        let own = if child.wait()?.success() {
            GoTestOutcome::Passed
        } else {
            GoTestOutcome::Failed
        };
        let output = output.into_inner().expect(LOCK);
        Ok((stopped.unwrap_or(own), output))
    }
}
