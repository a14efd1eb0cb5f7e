//! Starts and kills child processes, and queries resource usage and limits.

use std::io;
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus};

use sysinfo::{Pid, ProcessRefreshKind, ProcessesToUpdate, System};

/// A child process and all its descendants. Dropping the group kills them. Ctrl-C does not reach
/// them.
pub struct ProcessGroup {
    root_process: Child,
    /// `None` if Windows refuses to create a job object. Then only the root process is killed.
    #[cfg(windows)]
    _job: Option<win32job::Job>,
}

impl ProcessGroup {
    /// Starts a command in a new process group.
    pub fn spawn(mut command: Command) -> io::Result<Self> {
        detach(&mut command);
        let root_process = command.spawn()?;
        Ok(Self {
            #[cfg(windows)]
            _job: create_kill_on_close_job(&root_process).ok(),
            root_process,
        })
    }

    /// Takes the stdin and stdout pipes of the root process. Returns `None` unless both are piped.
    pub fn take_pipes(&mut self) -> Option<(ChildStdin, ChildStdout)> {
        let stdin = self.root_process.stdin.take();
        let stdout = self.root_process.stdout.take();
        stdin.zip(stdout)
    }

    /// Returns the resident memory of the root process in bytes.
    pub fn memory(&self) -> Option<u64> {
        memory_of(self.root_process.id())
    }

    /// Describes how the root process exited, e.g. `ended with exit code 1`. Returns `None` while
    /// it is running. This neither waits for the process nor kills it.
    pub fn end(&mut self) -> Option<String> {
        match self.root_process.try_wait() {
            Ok(Some(status)) => Some(describe_exit_status(status)),
            Ok(None) | Err(_) => None,
        }
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // Errors mean that the processes have ended already.
        #[cfg(unix)]
        {
            let group = rustix::process::Pid::from_child(&self.root_process);
            let _ = rustix::process::kill_process_group(group, rustix::process::Signal::KILL);
        }
        let _ = self.root_process.kill();
        let _ = self.root_process.wait();
    }
}

/// Puts a process into a Windows job object that kills it and its children when the job is closed.
/// That also happens if raft-play itself is killed.
#[cfg(windows)]
fn create_kill_on_close_job(child: &Child) -> Result<win32job::Job, win32job::JobError> {
    use std::os::windows::io::AsRawHandle as _;
    let job =
        win32job::Job::create_with_limit_info(win32job::ExtendedLimitInfo::new().limit_kill_on_job_close())?;
    job.assign_process(child.as_raw_handle() as isize)?;
    Ok(job)
}

/// Returns e.g. `ended with exit code 1` or `was ended by signal 9`.
fn describe_exit_status(status: ExitStatus) -> String {
    #[cfg(unix)]
    if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
        return format!("was ended by signal {signal}");
    }

    match status.code() {
        Some(code) => format!("ended with exit code {code}"),
        None => "ended".to_owned(),
    }
}

/// Makes a command start in a new process group, so that the terminal's Ctrl-C does not reach it.
pub fn detach(command: &mut Command) {
    #[cfg(windows)]
    const CREATE_NEW_PROCESS_GROUP: u32 = 0x200;
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(command, 0);
    #[cfg(windows)]
    std::os::windows::process::CommandExt::creation_flags(command, CREATE_NEW_PROCESS_GROUP);
}

/// Returns the resident memory of a process in bytes, or `None` if there is no such process.
pub fn memory_of(process_id: u32) -> Option<u64> {
    const REMOVE_DEAD_PROCESSES: bool = false;

    let pid = Pid::from_u32(process_id);
    let only_memory = ProcessRefreshKind::nothing().without_tasks().with_memory();

    let mut system = System::new().ok()?;
    system.refresh_processes_specifics(
        ProcessesToUpdate::Some(&[pid]),
        REMOVE_DEAD_PROCESSES,
        only_memory,
    );
    system.process(pid).map(sysinfo::Process::memory)
}

/// Raises the limit of open files as close to `desired_limit` as possible, and returns the new
/// limit. The default on macOS is only 256.
pub fn allow_open_files(desired_limit: u64) -> u64 {
    // If the limit is unknown, assume that it is enough. Otherwise, opening a file will fail later.
    rlimit::increase_nofile_limit(desired_limit).unwrap_or(desired_limit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_counts_written_bytes() {
        let buffer = std::hint::black_box(vec![1_u8; 32 << 20]);
        assert!(memory_of(std::process::id()).unwrap() >= buffer.len() as u64);
        assert_eq!(memory_of(0x7fff_fff0), None);
    }
}
