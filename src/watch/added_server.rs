//! Servers that the user adds from the screen, as processes on this computer.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use raft_play_service::serve::LEAVE_TIMEOUT;

use crate::words::quote_for_shell;

/// Maximum time until a server has left the cluster and stopped.
const EXIT_TIMEOUT: Duration = LEAVE_TIMEOUT.saturating_add(Duration::from_secs(5));

/// Time between two checks whether the server has stopped.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The file in the server's folder that receives its standard error.
const LOG_FILE: &str = "log";

/// A server that leaves the cluster when its standard input is closed. That also happens if this
/// process is killed.
pub(super) struct SpawnedServerProcess {
    process: Child,
    folder: PathBuf,
}

impl SpawnedServerProcess {
    /// Starts a server in a temporary folder. It joins the cluster of the server at `member_url`.
    pub(super) fn spawn(member_url: &str, token_file: Option<&Path>) -> std::io::Result<Self> {
        let folder = tempfile::Builder::new().prefix("raft-play-").tempdir()?;

        let mut command = Command::new(std::env::current_exe()?);
        command.args([
            "serve",
            "--supervised",
            "--temporary",
            "--log",
            "error",
            "--join",
            member_url,
        ]);
        command.arg("--data-dir").arg(folder.path());
        if let Some(token_file) = token_file {
            command.arg("--token-file").arg(token_file);
        }
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(File::create(folder.path().join(LOG_FILE))?);
        // Signals from the terminal must not end the server before it has left the cluster.
        raft_play_system::process::detach(&mut command);

        let process = command.spawn()?;
        let folder = folder.keep();
        Ok(Self { process, folder })
    }

    /// Returns a message for the user if the server has exited, or `None` while it runs. The
    /// message is an `Err` if the server has failed.
    pub(super) fn poll_exit(&mut self) -> Option<Result<String, String>> {
        let Ok(Some(status)) = self.process.try_wait() else {
            return None;
        };
        if status.success() {
            return Some(Ok("The added server has left the cluster".to_owned()));
        }

        let reason = self.read_last_error().unwrap_or_else(|| status.to_string());
        let has_joined = self.folder.join("service.ron").exists();
        if has_joined {
            return Some(Err(format!("{reason}. {}", self.format_restart_advice())));
        }

        // The server has never been a member, so its folder is not needed.
        drop(fs::remove_dir_all(&self.folder));
        Some(Err(format!("Can't add a server: {reason}")))
    }

    /// Returns the last error in the server's log: the text after `raft-play: `.
    fn read_last_error(&self) -> Option<String> {
        let log = fs::read_to_string(self.folder.join(LOG_FILE)).ok()?;
        let error = log
            .lines()
            .rev()
            .find_map(|line| line.strip_prefix("raft-play: "))?;
        Some(error.to_owned())
    }

    /// Tells the user how to start the server again.
    fn format_restart_advice(&self) -> String {
        format!(
            "The cluster still counts on it. To continue it: raft-play serve --data-dir {}",
            quote_for_shell(&self.folder)
        )
    }

    /// Asks the server to leave the cluster and to stop, without waiting for it.
    pub(super) fn request_stop(&mut self) {
        drop(self.process.stdin.take());
    }

    /// Waits up to [`EXIT_TIMEOUT`] for the server to exit, and returns a message for the user.
    pub(super) fn wait_for_exit(mut self) -> String {
        let started_at = Instant::now();
        loop {
            if let Some(Ok(message) | Err(message)) = self.poll_exit() {
                return message;
            }
            if started_at.elapsed() > EXIT_TIMEOUT {
                return format!("The added server does not stop. {}", self.format_restart_advice());
            }
            thread::sleep(EXIT_POLL_INTERVAL);
        }
    }
}
