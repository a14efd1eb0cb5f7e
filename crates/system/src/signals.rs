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
    /// The terminal has another size.
    Resize,
}

impl Signal {
    /// The signals with which a user stops a command. `HangUp` is missing, so that `nohup` works.
    pub const STOPPING: &[Self] = &[Self::Interrupt, Self::Terminate];

    /// Returns the exit code of a process that this signal ends: 128 plus its number, as in shells.
    /// Returns `None` if it ends no process.
    pub const fn exit_code(self) -> Option<i32> {
        match self {
            Self::HangUp => Some(129),
            Self::Interrupt => Some(130),
            Self::Terminate => Some(143),
            Self::Suspend | Self::Continue | Self::Resize => None,
        }
    }

    /// Ends the process at once.
    pub fn exit(self) -> ! {
        std::process::exit(self.exit_code().unwrap_or(1))
    }

    #[cfg(unix)]
    const fn number(self) -> i32 {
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
    let mut numbers = signal_hook::iterator::Signals::new(signals.iter().map(|signal| signal.number()))?;
    let signal_of = |number| signals.iter().copied().find(|signal| signal.number() == number);
    let listen = move || numbers.forever().filter_map(signal_of).for_each(&mut handler);
    std::thread::Builder::new()
        .name("signals".to_owned())
        .spawn(listen)
        .map(drop)
}

/// Replaces the default reaction to these signals with `handler`, which runs on another thread.
///
/// When its window is closed, Windows ends a process as soon as the system's own handler returns. That of
/// Tokio never returns, which leaves about five seconds to save and to clean up.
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

    let runtime = tokio::runtime::Builder::new_current_thread().build()?;
    let entered = runtime.enter();
    let mut interrupts = ctrl_c()?;
    let mut breaks = ctrl_break()?;
    let mut closes = ctrl_close()?;
    drop(entered);

    let forever = std::future::poll_fn(move |context| {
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
        .spawn(move || runtime.block_on(forever))
        .map(drop)
}

/// True under `nohup`. Only Linux tells. Elsewhere, this goes by whether the output is a terminal, which
/// `nohup` redirects.
pub fn is_hang_up_ignored() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    match mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()) {
        Some(mask) => mask & 1 == 1,
        None => !io::IsTerminal::is_terminal(&io::stdout()),
    }
}

/// Stops the process until the shell resumes it.
#[cfg(unix)]
pub const SUSPEND: Option<fn() -> io::Result<()>> =
    Some(|| signal_hook::low_level::emulate_default_handler(Signal::Suspend.number()));
/// Windows has no job control.
#[cfg(windows)]
pub const SUSPEND: Option<fn() -> io::Result<()>> = None;
