//! Job control for a program that reads Ctrl-Z as a key, so that the terminal sends no signal.

use std::io;

#[cfg(unix)]
use nix::unistd::{Pid, getpgid, getpgrp, getppid, getsid};
#[cfg(unix)]
use rustix::process::{Signal, kill_current_process_group};

/// True if a shell could resume our process group after a stop.
///
/// That is false if we are the terminal's only program, as under `ssh -t`. POSIX calls such a group
/// orphaned: no member has a parent in another group of the same session.
#[cfg(unix)]
pub fn can_shell_resume_job() -> bool {
    // Skip the ancestors that belong to the job, such as a script that has started us. A group or a
    // session has the number 0 if it began outside our container, or if `init` has never set it.
    let mut ancestor = Some(getppid());
    while let Some(process) = ancestor {
        if getpgid(Some(process)) != Ok(getpgrp()) {
            return getsid(Some(process)).is_ok_and(|session| getsid(None) == Ok(session));
        }
        ancestor = find_parent(process);
    }
    false
}

/// Windows has no job control.
#[cfg(windows)]
pub fn can_shell_resume_job() -> bool {
    false
}

/// Returns the parent of a process, or `None` if it has none or has ended.
#[cfg(unix)]
fn find_parent(process: Pid) -> Option<Pid> {
    use sysinfo::{ProcessRefreshKind, ProcessesToUpdate, System};
    const REMOVE_DEAD_PROCESSES: bool = false;

    let child = sysinfo::Pid::from_u32(process.as_raw().try_into().ok()?);
    let mut system = System::new().ok()?;
    system.refresh_processes_specifics(
        ProcessesToUpdate::Some(&[child]),
        REMOVE_DEAD_PROCESSES,
        ProcessRefreshKind::nothing().without_tasks(),
    );

    let parent = system.process(child)?.parent()?;
    parent.as_u32().try_into().ok().map(Pid::from_raw)
}

/// Stops our whole process group, and returns when the shell resumes it. The shell only takes the
/// terminal back when the process that it has started stops, and that may be a script around us.
pub fn stop_job() -> io::Result<()> {
    // We catch `SIGTSTP`. With that signal, we would have to stop ourselves in a second step, which
    // could come after the user's `fg`.
    #[cfg(unix)]
    kill_current_process_group(Signal::STOP)?;
    Ok(())
}
