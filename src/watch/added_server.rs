//! Servers that the user adds from the screen, as processes on this computer.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use raft_play_service::__private::serve::LEAVE_TIMEOUT;

use crate::words::shell_word;

/// Maximum time until a server has left the cluster and stopped.
const END_TIMEOUT: Duration = LEAVE_TIMEOUT.saturating_add(Duration::from_secs(5));

/// Time between two looks at whether it has stopped.
const LOOK: Duration = Duration::from_millis(20);

/// The output of the server, in its folder.
const LOG: &str = "log";

/// A server that leaves the cluster when its standard input is closed. That happens also if this
/// process is killed.
pub(super) struct SpawnedServerProcess {
    process: Child,
    folder: PathBuf,
}

impl SpawnedServerProcess {
    /// Starts a server that joins the cluster of this one.
    pub(super) fn start(url: &str, token: Option<&Path>) -> std::io::Result<Self> {
        let folder = tempfile::Builder::new().prefix("raft-play-").tempdir()?;
        let mut command = Command::new(std::env::current_exe()?);
        command.args([
            "serve",
            "--supervised",
            "--temporary",
            "--log",
            "error",
            "--join",
            url,
        ]);
        command.arg("--data-dir").arg(folder.path());
        if let Some(token) = token {
            command.arg("--token-file").arg(token);
        }
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(File::create(folder.path().join(LOG))?);
        // Signals from the terminal must not end it before it has left the cluster.
        raft_play_system::process::detach(&mut command);
        let process = command.spawn()?;
        let folder = folder.keep();
        Ok(Self { process, folder })
    }

    /// Returns what has become of the server, or `None` while it runs. It is an error if the server has
    /// failed.
    pub(super) fn end(&mut self) -> Option<Result<String, String>> {
        let status = self.process.try_wait().ok()??;
        if status.success() {
            return Some(Ok("The added server has left the cluster".to_owned()));
        }
        let log = fs::read_to_string(self.folder.join(LOG)).unwrap_or_default();
        let reason = log
            .lines()
            .rev()
            .find_map(|line| line.strip_prefix("raft-play: "));
        let reason = reason.map_or_else(|| status.to_string(), str::to_owned);
        if self.folder.join("service.ron").exists() {
            return Some(Err(format!("{reason}. {}", self.advice())));
        }
        // It has never been a member.
        drop(fs::remove_dir_all(&self.folder));
        Some(Err(format!("Can't add a server: {reason}")))
    }

    /// Says how the user can start the server again.
    fn advice(&self) -> String {
        format!(
            "The cluster still counts on it. To continue it: raft-play serve --data-dir {}",
            shell_word(&self.folder)
        )
    }

    /// Asks the server to leave the cluster and to stop, without waiting for it.
    pub(super) fn begin_end(&mut self) {
        drop(self.process.stdin.take());
    }

    /// Waits until the server has stopped, and returns what has become of it.
    pub(super) fn wait(mut self) -> String {
        let begun = Instant::now();
        loop {
            if let Some(Ok(end) | Err(end)) = self.end() {
                return end;
            }
            if begun.elapsed() > END_TIMEOUT {
                return format!("The added server does not stop. {}", self.advice());
            }
            thread::sleep(LOOK);
        }
    }
}
