//! Other processes: how they start and end, and what they may use.

use std::io;
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus};

use sysinfo::{Pid, ProcessRefreshKind, ProcessesToUpdate, System};

/// A process and all processes that it starts. They end when this is dropped, and not by Ctrl-C.
pub struct ProcessGroup {
    first: Child,
    /// `None` if Windows refuses a job. Then only the first process is ended.
    #[cfg(windows)]
    _job: Option<win32job::Job>,
}

impl ProcessGroup {
    /// Starts a command in a group of its own.
    pub fn spawn(mut command: Command) -> io::Result<Self> {
        detach(&mut command);
        let first = command.spawn()?;
        Ok(Self {
            #[cfg(windows)]
            _job: job_of(&first).ok(),
            first,
        })
    }

    /// Takes the pipes of the first process, if the command has asked for both.
    pub fn take_pipes(&mut self) -> Option<(ChildStdin, ChildStdout)> {
        self.first.stdin.take().zip(self.first.stdout.take())
    }

    /// Returns the resident memory of the first process in bytes.
    pub fn memory(&self) -> Option<u64> {
        memory_of(self.first.id())
    }

    /// Says how the first process ended, without a subject. Returns `None` while it runs.
    pub fn end(&mut self) -> Option<String> {
        self.first.try_wait().ok()?.map(describe)
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // Errors mean that the processes have ended already.
        #[cfg(unix)]
        {
            let group = rustix::process::Pid::from_child(&self.first);
            let _ = rustix::process::kill_process_group(group, rustix::process::Signal::KILL);
        }
        let _ = self.first.kill();
        let _ = self.first.wait();
    }
}

/// Returns a job that ends a process and its children when it is closed, also if raft-play is killed.
#[cfg(windows)]
fn job_of(child: &Child) -> Result<win32job::Job, win32job::JobError> {
    use std::os::windows::io::AsRawHandle as _;
    let job =
        win32job::Job::create_with_limit_info(win32job::ExtendedLimitInfo::new().limit_kill_on_job_close())?;
    job.assign_process(child.as_raw_handle() as isize)?;
    Ok(job)
}

fn describe(status: ExitStatus) -> String {
    #[cfg(unix)]
    if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
        return format!("was ended by signal {signal}");
    }
    match status.code() {
        Some(code) => format!("ended with exit code {code}"),
        None => "ended".to_owned(),
    }
}

/// Gives a process a group of its own, which does not get the Ctrl-C of the terminal.
pub fn detach(command: &mut Command) {
    #[cfg(windows)]
    const CREATE_NEW_PROCESS_GROUP: u32 = 0x200;
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(command, 0);
    #[cfg(windows)]
    std::os::windows::process::CommandExt::creation_flags(command, CREATE_NEW_PROCESS_GROUP);
}

/// Returns the resident memory of a process in bytes, or `None` if there is no such process.
pub fn memory_of(process: u32) -> Option<u64> {
    let (mut system, process) = (System::new(), Pid::from_u32(process));
    let wanted = ProcessRefreshKind::nothing().without_tasks().with_memory();
    system.refresh_processes_specifics(ProcessesToUpdate::Some(&[process]), false, wanted);
    system.process(process).map(sysinfo::Process::memory)
}

/// Raises the limit of open files towards `wanted`, and returns the new limit. macOS begins at 256.
pub fn allow_open_files(wanted: u64) -> u64 {
    // If the limit is unknown, opening a file will tell.
    rlimit::increase_nofile_limit(wanted).unwrap_or(wanted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_counts_written_bytes() {
        let written = std::hint::black_box(vec![1_u8; 32 << 20]);
        assert!(memory_of(std::process::id()).unwrap() >= written.len() as u64);
        assert_eq!(memory_of(0x7fff_fff0), None);
    }
}
