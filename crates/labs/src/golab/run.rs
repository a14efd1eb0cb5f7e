//! Runs the test binary in a child process, with limits on time, output and memory.

#![expect(
    clippy::disallowed_types,
    reason = "a message for each print would take longer than the run"
)]

use std::io::{self, BufReader};
use std::process::{Child, Stdio};
use std::sync::Mutex;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, bounded};
use raft_play_system::process::memory_of;

use super::folders::TestRunFolders;
use super::output::{IncomingFrame, TestOutput};
use super::{CompiledGoLab, GoLabError};
use crate::environment::command_without_secrets;

/// Real time for which the virtual clock may stand still.
pub(super) const STANDSTILL_MAX: Duration = Duration::from_secs(10);
/// Real time of a run.
pub(super) const LENGTH_MAX: Duration = Duration::from_secs(120);
/// Maximum size of what a run prints, of its log, and of its memory, in bytes.
pub(super) const PRINTED_MAX: u64 = 128 << 20;
pub(super) const LOGGED_MAX: u64 = 256 << 20;
pub(super) const MEMORY_MAX: u64 = 2 << 30;
/// Time between two checks of the limits.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
const PIPE_BUFFER_BYTES: usize = 1 << 16;
/// Why the lock on the output can't be poisoned.
const NEVER_POISONED: &str = "neither thread panics with it";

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

/// The result of one execution of the test binary.
pub struct TestRun {
    pub outcome: GoTestOutcome,
    pub output: TestOutput,
    /// The run's folders, if the run has changed them.
    pub changed_folders: Option<TestRunFolders>,
}

impl CompiledGoLab<'_> {
    /// Runs the test binary with one command-line option, in a copy of the student's folders.
    pub(super) fn run_test_binary(
        &self,
        option: &str,
        seed: u64,
        environment: &[(&str, &str)],
    ) -> Result<TestRun, GoLabError> {
        let folders = self
            .folder_pool
            .acquire_copy(self.build_folder.path())
            .map_err(GoLabError::Run)?;
        let mut child = command_without_secrets(self.test_binary_path())
            .arg(option)
            .current_dir(self.folder_pool.tested_folder_in(&folders))
            .env("TMPDIR", folders.temp_folder())
            .env("VIS_ENABLE", "never")
            .env("RAFT_PLAY_SEED", seed.to_string())
            .env("RAFT_PLAY_OWN", &self.solution.student_file_list)
            .envs(environment.iter().copied())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .map_err(GoLabError::Run)?;

        let (outcome, output) = self
            .collect_output_within_limits(&mut child)
            .map_err(GoLabError::Run)?;
        Ok(TestRun {
            outcome,
            output,
            changed_folders: self.folder_pool.release_if_unchanged(folders),
        })
    }

    /// Reads the output of `child` until it exits, or is killed for exceeding a limit.
    fn collect_output_within_limits(&self, child: &mut Child) -> io::Result<(GoTestOutcome, TestOutput)> {
        let stdout = child.stdout.take().expect("it is piped");
        let mut pipe = BufReader::with_capacity(PIPE_BUFFER_BYTES, stdout);
        let output = Mutex::new(TestOutput::default());

        // Nothing is sent on this channel. The reader drops the sender to signal the end of output.
        let (end_sender, end_receiver) = bounded::<()>(0);
        let stop_reason = thread::scope(|scope| {
            scope.spawn(|| {
                // Read without the lock, so that a silent child can't block the limit checks.
                while let Ok(frame) = IncomingFrame::read_from(&mut pipe, PRINTED_MAX) {
                    output
                        .lock()
                        .expect(NEVER_POISONED)
                        .add_frame_and_limit_prints(frame, PRINTED_MAX);
                }
                drop(end_sender);
            });
            self.kill_child_if_over_limit(child, &output, &end_receiver)
        });

        let exit_status = child.wait()?;
        let outcome = match stop_reason {
            Some(outcome) => outcome,
            None if exit_status.success() => GoTestOutcome::Passed,
            None => GoTestOutcome::Failed,
        };
        Ok((outcome, output.into_inner().expect(NEVER_POISONED)))
    }

    /// Checks the limits periodically until `end_of_output` disconnects. If the child exceeds a
    /// limit or the user interrupts, kills the child and returns the reason.
    fn kill_child_if_over_limit(
        &self,
        child: &mut Child,
        output: &Mutex<TestOutput>,
        end_of_output: &Receiver<()>,
    ) -> Option<GoTestOutcome> {
        let started_at = Instant::now();
        let mut last_virtual_time = None;
        let mut clock_advanced_at = Instant::now();

        while end_of_output.recv_timeout(CHECK_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            let memory_bytes = memory_of(child.id()).unwrap_or_default();
            let output = output.lock().expect(NEVER_POISONED);
            if last_virtual_time != Some(output.now) {
                last_virtual_time = Some(output.now);
                clock_advanced_at = Instant::now();
            }

            let stop_reason = if self.interrupted.load(Ordering::Relaxed) {
                GoTestOutcome::Interrupted
            } else if output.printed_bytes > PRINTED_MAX {
                GoTestOutcome::Flooded
            } else if output.logged_bytes > LOGGED_MAX {
                GoTestOutcome::LogTooLong
            } else if memory_bytes > MEMORY_MAX {
                GoTestOutcome::TooLarge
            } else if clock_advanced_at.elapsed() > STANDSTILL_MAX {
                GoTestOutcome::Hung
            } else if started_at.elapsed() > LENGTH_MAX {
                GoTestOutcome::TooSlow
            } else {
                continue;
            };

            // An error means that the child has just exited.
            let _ = child.kill();
            return Some(stop_reason);
        }
        None
    }
}
