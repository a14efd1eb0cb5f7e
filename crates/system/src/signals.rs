//! Signals. Windows has only [`Signal::Interrupt`], for Ctrl-C, Ctrl-Break and a closed window.

use std::io;

/// A request of the user or the system to this process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// Ctrl-C.
    Interrupt,
    /// The default of `kill`.
    Terminate,
    /// The terminal was closed.
    HangUp,
    /// Ctrl-Z.
    Suspend,
    /// The shell resumes the process.
    Continue,
    /// The terminal was resized.
    Resize,
}

impl Signal {
    /// The signals with which a user stops a command. `HangUp` is missing, so that `nohup` works.
    pub const STOPPING: &[Self] = &[Self::Interrupt, Self::Terminate];

    /// Returns the exit code of a process that this signal ends: 128 plus its number, as in shells.
    /// Returns `None` for signals that don't end a process.
    pub const fn exit_code(self) -> Option<i32> {
        match self {
            Self::HangUp => Some(129),
            Self::Interrupt => Some(130),
            Self::Terminate => Some(143),
            Self::Suspend | Self::Continue | Self::Resize => None,
        }
    }

    /// Exits the process immediately, with this signal's exit code.
    pub fn exit(self) -> ! {
        std::process::exit(self.exit_code().unwrap_or(1))
    }

    #[cfg(unix)]
    const fn unix_number(self) -> i32 {
        use signal_hook::consts::{SIGCONT, SIGHUP, SIGINT, SIGTERM, SIGTSTP, SIGWINCH};
        match self {
            Self::Interrupt => SIGINT,
            Self::Terminate => SIGTERM,
            Self::HangUp => SIGHUP,
            Self::Suspend => SIGTSTP,
            Self::Continue => SIGCONT,
            Self::Resize => SIGWINCH,
        }
    }
}

/// Replaces the default reaction to these signals with `handler`, which runs on another thread.
#[cfg(unix)]
pub fn listen(
    signals: &'static [Signal],
    mut handler: impl FnMut(Signal) + Send + 'static,
) -> io::Result<()> {
    let signal_numbers = signals.iter().map(|signal| signal.unix_number());
    let mut incoming_signals = signal_hook::iterator::Signals::new(signal_numbers)?;

    let handle_signals_forever = move || {
        for number in incoming_signals.forever() {
            if let Some(signal) = signals.iter().find(|signal| signal.unix_number() == number) {
                handler(*signal);
            }
        }
    };

    std::thread::Builder::new()
        .name("signals".to_owned())
        .spawn(handle_signals_forever)
        .map(drop)
}

/// Replaces the default reaction to these signals with `handler`, which runs on another thread.
///
/// When the window is closed, Windows ends the process as soon as its console handler returns.
/// Tokio's handler never returns, which leaves about five seconds to save and to clean up.
#[cfg(windows)]
pub fn listen(
    signals: &'static [Signal],
    mut handler: impl FnMut(Signal) + Send + 'static,
) -> io::Result<()> {
    use std::task::Poll;
    use tokio::signal::windows::{ctrl_break, ctrl_c, ctrl_close};

    if !signals.contains(&Signal::Interrupt) {
        return Ok(());
    }

    // Tokio's listeners must be created inside a runtime.
    let runtime = tokio::runtime::Builder::new_current_thread().build()?;
    let runtime_guard = runtime.enter();
    let mut interrupts = ctrl_c()?;
    let mut breaks = ctrl_break()?;
    let mut closes = ctrl_close()?;
    drop(runtime_guard);

    // All three console events count as an interrupt.
    let handle_signals_forever = std::future::poll_fn(move |context| {
        while interrupts.poll_recv(context).is_ready()
            || breaks.poll_recv(context).is_ready()
            || closes.poll_recv(context).is_ready()
        {
            handler(Signal::Interrupt);
        }
        Poll::<()>::Pending
    });

    std::thread::Builder::new()
        .name("signals".to_owned())
        .spawn(move || runtime.block_on(handle_signals_forever))
        .map(drop)
}

/// True if the process ignores `SIGHUP`, as it does under `nohup`. The result is exact on Linux,
/// and a guess elsewhere.
pub fn is_hang_up_ignored() -> bool {
    const SIGHUP_BIT: u64 = 1;

    match read_ignored_signal_mask() {
        Some(mask) => mask & SIGHUP_BIT != 0,
        // `nohup` redirects the output, so assume it if stdout is not a terminal.
        None => !io::IsTerminal::is_terminal(&io::stdout()),
    }
}

/// Returns the bit mask of the signals that this process ignores, or `None` outside Linux.
fn read_ignored_signal_mask() -> Option<u64> {
    // The line looks like `SigIgn: 0000000000001001`.
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let hex_mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"))?;
    u64::from_str_radix(hex_mask.trim(), 16).ok()
}

/// Stops the process until the shell resumes it.
#[cfg(unix)]
pub const SUSPEND: Option<fn() -> io::Result<()>> =
    Some(|| signal_hook::low_level::emulate_default_handler(Signal::Suspend.unix_number()));
/// Windows has no job control.
#[cfg(windows)]
pub const SUSPEND: Option<fn() -> io::Result<()>> = None;
