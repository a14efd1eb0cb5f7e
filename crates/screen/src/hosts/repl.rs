//! The prompt of `--repl`: connects a [`Repl`] to the standard streams and to signals.
//!
//! At a terminal, an invalid line prints an error and the session continues. Piped input is treated
//! as a script, so its first invalid line ends the run.

mod editor;
mod input;

use std::fs::File;
use std::io::{self, IsTerminal as _, Write as _, stderr, stdin, stdout};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::Instant;

use crossbeam_channel::{Receiver, after, never, select_biased};
use raft_play_files::save::scalar::neutralised;
use raft_play_system::signals::{Signal, is_hang_up_ignored};
use raft_play_system::terminal::TerminalModes;

use self::input::{LineReaderThread, PROMPT, ReplInput};
use super::event_loop::{
    CLOCK, IS_SIGNAL_HANDLED, ScreenError, WORK_TIME_PER_FRAME, append_events_to_log, listen_for_signals,
    open_log_and_mark_session_start,
};
use super::terminal;
use crate::app::line_runner::LineError;
use crate::app::repl::{JsonReportFn, Repl, ReplReply};
use crate::app::{App, AppRequest};
use crate::cluster::progress::{WORK_TIMEOUT, Watcher};
use crate::draw::plain::PlainPrintout;
use crate::state::action::Exit;

/// Options of the prompt.
pub struct ReplOptions<'a> {
    /// True if time passes only as in a script.
    pub is_paused: bool,
    /// The lines from `--do`, which run before any input is read.
    pub first_lines: &'a [String],
    /// The log file.
    pub log: Option<&'a PathBuf>,
    /// The file that keeps the typed lines for later sessions.
    pub history: Option<PathBuf>,
    /// Builds the output of `status json`.
    pub report: JsonReportFn,
}

/// The exit code after an invalid line in piped input or in `--do`.
const INVALID_LINE_EXIT_CODE: u8 = 2;

/// The reason why the prompt has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ReplEnding {
    /// The user quit, the input ended, or a signal arrived.
    Exited(Exit),
    /// A piped line or a line of `--do` failed.
    InvalidLine,
}

struct ReplLoop<'a> {
    repl: Repl<'a>,
    signals: Receiver<Signal>,
    log: Option<File>,
    /// True if standard input is a terminal.
    is_interactive: bool,
    /// The number of the current input line, from 1.
    line_number: u64,
    /// True if the cluster had violated a safety property after any reply so far.
    has_violation: bool,
    last_tick: Instant,
}

/// Reads and executes lines until the input ends, and returns the exit code. Always saves the
/// cluster as `last`, even after a panic.
pub fn run_repl(app: &mut App, options: &ReplOptions<'_>) -> Result<u8, ScreenError> {
    let log = options.log.map(open_log_and_mark_session_start).transpose()?;
    let signals = listen_for_signals(if is_hang_up_ignored() {
        Signal::STOPPING
    } else {
        &[Signal::Interrupt, Signal::Terminate, Signal::HangUp]
    })?;

    // A signal stops long work. It stays in the channel, so that the loop handles it afterwards.
    let pending_signals = signals.clone();
    app.watch(Watcher::new(CLOCK, move |progress| {
        pending_signals.is_empty() && progress.elapsed < WORK_TIMEOUT
    }));
    app.limit_work(WORK_TIME_PER_FRAME, CLOCK);
    app.save_automatically(CLOCK);
    terminal::guard_panics();

    let mut repl_loop = ReplLoop {
        repl: Repl::new(app, options.is_paused, options.report),
        signals,
        log,
        is_interactive: stdin().is_terminal(),
        line_number: 0,
        has_violation: false,
        last_tick: Instant::now(),
    };
    repl_loop.repl.set_piped(!repl_loop.is_interactive);
    let loop_result = catch_unwind(AssertUnwindSafe(|| repl_loop.run(options)));

    // A safety violation fails a piped script, but not an interactive session.
    let has_script_failed = repl_loop.has_violation && !repl_loop.is_interactive;

    save_on_exit(app);

    let ending = loop_result.unwrap_or_else(|panic| resume_unwind(panic));
    to_exit_code(ending, has_script_failed)
}

/// Saves the cluster as `last`, and reports the result on standard error. A program that reads the
/// replies from standard output must not get that message.
fn save_on_exit(app: &mut App) {
    match catch_unwind(AssertUnwindSafe(|| app.leave())) {
        Ok(Ok(farewell)) => print_to_stderr(&farewell),
        Ok(Err(reason)) => print_to_stderr(&format!("The cluster was not saved as `last`: {reason}")),
        // Saving has panicked. That must not hide how the loop ended.
        Err(_) => {}
    }
}

fn to_exit_code(ending: io::Result<ReplEnding>, has_script_failed: bool) -> Result<u8, ScreenError> {
    // 1 after a failed script, otherwise 0.
    let normal_exit_code = u8::from(has_script_failed);

    match ending {
        Ok(ReplEnding::InvalidLine) => Ok(INVALID_LINE_EXIT_CODE),
        Ok(ReplEnding::Exited(Exit::Quit)) => Ok(normal_exit_code),
        Ok(ReplEnding::Exited(exit)) => Ok(exit.code()),
        // The program that reads the output has exited, as `head` does.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(normal_exit_code),
        Err(error) if terminal::is_gone(&error) => Ok(Exit::HangUp.code()),
        Err(error) => Err(error.into()),
    }
}

/// Prints a line to standard error. The text is lost if that stream is closed.
fn print_to_stderr(text: &str) {
    let _ = writeln!(stderr(), "{}", neutralised(text));
}

impl ReplLoop<'_> {
    /// Executes the lines of `--do`, and then the input lines until something ends the session.
    fn run(&mut self, options: &ReplOptions<'_>) -> io::Result<ReplEnding> {
        // This guard restores the terminal on return. A signal can end the program while the editor
        // has the terminal in raw mode.
        let _modes = TerminalModes::save_current();
        let reader = LineReaderThread::start(self.is_interactive, options.history.clone())?;

        self.repl.set_columns(terminal::columns());
        let greeting = self.repl.begin(options.first_lines);
        let line_error = self.print_reply_and_return_line_error(greeting)?;
        if let Some(error) = line_error {
            print_to_stderr(&format!("--do {error}"));
            return Ok(ReplEnding::InvalidLine);
        }

        loop {
            if let Some(AppRequest::Leave(exit)) = self.repl.app().take_request() {
                return Ok(ReplEnding::Exited(exit));
            }
            for signal in self.signals.try_iter() {
                if let Some(ending) = self.handle_signal(signal) {
                    return Ok(ending);
                }
            }

            reader.request_line();
            self.line_number += 1;
            if let Some(ending) = self.wait_and_execute_line(&reader)? {
                return Ok(ending);
            }
        }
    }

    /// Waits for the requested line and executes it. Meanwhile, handles signals, automatic saves
    /// and the editor's requests for completions and hints. Returns `Some` if the session ends.
    fn wait_and_execute_line(&mut self, reader: &LineReaderThread) -> io::Result<Option<ReplEnding>> {
        loop {
            self.advance_clock();

            let next_save = self.repl.app().rests_for().map_or_else(never, after);
            let input = select_biased! {
                recv(self.signals) -> signal => {
                    if let Some(ending) = self.handle_signal(signal.unwrap_or(Signal::Terminate)) {
                        return Ok(Some(ending));
                    }
                    // Without a line editor, the terminal itself drops the line on Ctrl-C.
                    write!(stderr(), "\n{PROMPT}")?;
                    continue;
                }
                recv(reader.inputs) -> input => input.map_err(io::Error::other)?,
                recv(next_save) -> _ => continue,
            };

            match input {
                ReplInput::CompletionRequest(prefix, reply_sender) => {
                    let _ = reply_sender.send(self.repl.complete_line(&prefix));
                }
                ReplInput::PreviewRequest(line, reply_sender) => {
                    let _ = reply_sender.send(self.repl.preview_line(&line));
                }
                ReplInput::Line(line) => return self.execute_line(&line),
                ReplInput::Unreadable(problem) => return Ok(self.report_invalid_line(&problem.to_string())),
                // Treat Ctrl-D as `quit`, which asks first if work would be lost.
                ReplInput::End if self.is_interactive => return self.execute_line("quit"),
                ReplInput::End => {
                    let reply = self.repl.end();
                    self.print_reply_and_return_line_error(reply)?;
                    return Ok(Some(ReplEnding::Exited(Exit::Quit)));
                }
                ReplInput::Failed(error) => return Err(error),
            }
        }
    }

    /// Tells the REPL how much real time has passed since the last call.
    fn advance_clock(&mut self) {
        self.repl.tick(self.last_tick.elapsed());
        self.last_tick = Instant::now();
    }

    /// Executes a line and prints the reply. Returns `Some` if the line fails and that ends the
    /// session.
    fn execute_line(&mut self, line: &str) -> io::Result<Option<ReplEnding>> {
        self.repl.set_columns(terminal::columns());
        let reply = self.repl.answer(line);
        if !self.is_interactive {
            self.repl.postpone_autosave();
        }

        let line_error = self.print_reply_and_return_line_error(reply)?;
        let Some(error) = line_error else {
            return Ok(None);
        };

        // If a signal has interrupted the line, the line itself is not at fault.
        if !self.signals.is_empty() {
            print_to_stderr(&format!("Stopped at {} s", self.repl.app().cluster().now));
            return Ok(None);
        }

        if self.is_interactive {
            Ok(self.report_invalid_line(&error.problem))
        } else {
            Ok(self.report_invalid_line(&error.to_string()))
        }
    }

    /// Prints the problem with the current line. Returns `Some` if that ends the session, as it
    /// does for piped input.
    fn report_invalid_line(&self, problem: &str) -> Option<ReplEnding> {
        if self.is_interactive {
            // The terminal would break a long line in the middle of a word.
            let mut printout = PlainPrintout::default();
            printout.push_text(problem);
            print_to_stderr(printout.text(terminal::columns(), false).trim_end());
            return None;
        }

        print_to_stderr(&format!("line {}: {problem}", self.line_number));
        print_to_stderr("A mistake ends a piped run, so no later line was executed.");
        Some(ReplEnding::InvalidLine)
    }

    /// Marks a signal as handled, and returns `Some` if it ends the session. At a terminal,
    /// `Ctrl-C` only stops a wait or clears the line.
    fn handle_signal(&self, signal: Signal) -> Option<ReplEnding> {
        IS_SIGNAL_HANDLED.store(true, Ordering::SeqCst);

        let exit = match signal {
            Signal::Interrupt if !self.is_interactive => Exit::Interrupt,
            Signal::Terminate => Exit::Terminate,
            Signal::HangUp => Exit::HangUp,
            Signal::Interrupt | Signal::Suspend | Signal::Continue | Signal::Resize => return None,
        };
        Some(ReplEnding::Exited(exit))
    }

    /// Prints a reply and its warnings, logs new events, and records any safety violation. Returns
    /// the reply's error, which the caller must report.
    fn print_reply_and_return_line_error(&mut self, reply: ReplReply) -> io::Result<Option<LineError>> {
        let app = self.repl.app();
        append_events_to_log(app, &mut self.log);
        if !app.workspace.current_frame().cluster.broken.is_empty() {
            self.has_violation = true;
        }

        let text = reply
            .printout
            .text(terminal::columns(), app.workspace.current_frame().view.ascii);
        stdout().write_all(text.as_bytes())?;
        stdout().flush()?;

        for warning in reply.warnings {
            print_to_stderr(&format!("warning: {warning}"));
        }
        Ok(reply.mistake)
    }
}
