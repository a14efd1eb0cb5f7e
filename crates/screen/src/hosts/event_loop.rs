//! The event loop of the terminal. It waits for keys, signals and the time of the next frame. It
//! handles everything that has arrived before it draws the next frame.
//!
//! While nothing moves, there is no next frame, and the program uses no CPU time.

#[cfg(any(test, not(unix)))]
mod alt_code;
#[cfg(unix)]
mod decoder;
#[cfg(any(test, not(unix)))]
mod paste;
mod stall;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::fs::{File, OpenOptions};
use std::io::{self, Write, stdout};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, after, bounded, never, select};
use crossterm::event::{
    Event, KeyCode as TerminalKey, KeyEvent, KeyModifiers, MouseButton, MouseEvent, MouseEventKind,
};
use raft_play_system::signals;
use raft_play_system::signals::Signal;

use self::stall::StallDetector;
use super::terminal::{self, Missing, Mouse, Screen};
use crate::app::{App, AppRequest};
use crate::cluster::clock::Clock;
use crate::cluster::progress::{Progress, WORK_TIMEOUT, Watcher};
use crate::cluster::story::TimeDirection;
use crate::input::key::{KeyCode, KeyPress, Modifiers};
use crate::input::keymap::{self, KeyHint, Mode};
use crate::state::action::{Action, Exit, Place, Size};

/// Options for the screen.
#[derive(Clone, Debug)]
pub struct ScreenOptions {
    /// Whether the program handles the mouse.
    pub mouse: Mouse,
    /// The log file. Lines are appended to it.
    pub log: Option<PathBuf>,
    /// The command that does the same without a screen. Shown if there is no terminal.
    pub headless: String,
}

/// Why the screen can't be used.
#[derive(Debug, thiserror::Error)]
pub enum ScreenError {
    /// Standard input or output is not a terminal.
    #[error("The screen needs a terminal, but standard {} is not one. Without a screen: {headless}", stream_name(*missing))]
    NoTerminal {
        /// Which of them is not a terminal.
        missing: Missing,
        /// The command that works without a terminal.
        headless: String,
    },
    /// The log file can't be written.
    #[error("{path}: can't write the log file: {source}", path = path.display())]
    Log {
        /// The path of the log file.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// Reading from or writing to the terminal failed.
    #[error("the terminal failed: {0}")]
    Terminal(#[from] io::Error),
}

fn stream_name(missing: Missing) -> &'static str {
    match missing {
        Missing::Input => "input",
        Missing::Output => "output",
    }
}

impl ScreenError {
    /// Returns the exit code: 2 for wrong usage, 1 for other errors.
    pub const fn code(&self) -> u8 {
        match self {
            Self::NoTerminal { .. } | Self::Log { .. } => 2,
            Self::Terminal(_) => 1,
        }
    }
}

/// Runs the program until the user or a signal ends it, or the terminal is closed. In every case,
/// also after a panic, restores the terminal and saves the cluster as `last`.
///
/// # Errors
///
/// Returns an error if there is no terminal, or if it fails.
pub fn play(app: &mut App, options: &ScreenOptions) -> Result<Exit, ScreenError> {
    if let Some(missing) = terminal::missing() {
        let headless = options.headless.clone();
        return Err(ScreenError::NoTerminal { missing, headless });
    }
    let log = options
        .log
        .as_ref()
        .map(open_log_and_mark_session_start)
        .transpose()?;

    terminal::guard_panics();
    let loop_result = catch_unwind(AssertUnwindSafe(|| run_event_loop(app, options, log)));
    terminal::give_back();

    // After a panic, saving can panic too. The first panic must still be reported.
    let save_result = catch_unwind(AssertUnwindSafe(|| app.leave()));

    match loop_result {
        // The terminal can be closed while a frame is drawn, before SIGHUP is handled.
        Ok(Err(ScreenError::Terminal(error))) if terminal::is_gone(&error) => Ok(Exit::HangUp),
        Ok(result) => {
            if let Ok(save_result) = save_result {
                print_exit_messages(save_result, app.shared());
            }
            result
        }
        Err(panic) => resume_unwind(panic),
    }
}

/// Opens the log file for appending, and writes a line that marks the start of this session.
pub(super) fn open_log_and_mark_session_start(path: &PathBuf) -> Result<File, ScreenError> {
    let to_log_error = |source| ScreenError::Log {
        path: path.clone(),
        source,
    };

    let mut log = OpenOptions::new()
        .create(true)
        .append(true)
        .open(path)
        .map_err(to_log_error)?;
    writeln!(log, "raft-play {} begins", env!("CARGO_PKG_VERSION")).map_err(to_log_error)?;
    Ok(log)
}

/// Prints the share code, if any, and the result of saving the cluster. Ignores write errors,
/// because the terminal may be closed.
fn print_exit_messages(save_result: Result<String, String>, share_code: Option<&str>) {
    if let Some(code) = share_code {
        let _ = writeln!(stdout(), "Your share code: raft-play --share {code}");
    }

    let _ = match save_result {
        Ok(farewell) => writeln!(stdout(), "{farewell}"),
        Err(reason) => writeln!(io::stderr(), "The cluster was not saved as `last`: {reason}"),
    };
}

/// The channels that wake the loop.
struct WakeSources {
    input: Receiver<io::Result<Event>>,
    signals: Receiver<Signal>,
}

/// The terminal with its input and signals. It is shared between the event loop and the watcher
/// that shows the progress of long-running work.
struct TerminalIo {
    screen: Screen,
    sources: WakeSources,
    /// Input that arrived during long work, or that was left over when the next frame was due.
    pending_input: VecDeque<io::Result<Event>>,
    pending_signals: VecDeque<Signal>,
}

/// The state of the event loop.
struct EventLoop {
    io: Rc<RefCell<TerminalIo>>,
    /// The next tick advances the application by the time since this instant.
    last_tick: Instant,
    has_focus: bool,
    /// True if a signal has asked to suspend the program, and that is not done yet.
    has_suspend_signal: bool,
}

/// The operating system's monotonic clock.
pub const CLOCK: Clock = Clock(|| {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    START.elapsed()
});
/// Maximum time spent on running the cluster between two frames.
pub(super) const WORK_TIME_PER_FRAME: Duration = Duration::from_millis(20);
/// Maximum time spent on handling input between two frames. The last action can exceed it.
const INPUT_TIME_PER_FRAME: Duration = Duration::from_millis(50);
/// If an action takes longer than this, repeated presses of its key are dropped, because the user
/// holds the key down.
const SLOW_ACTION_THRESHOLD: Duration = Duration::from_millis(100);
/// Time between two frames that show the progress of long work.
const PROGRESS_FRAME_INTERVAL: Duration = Duration::from_millis(100);
/// Time between two frames while the terminal doesn't have the focus.
const UNFOCUSED_FRAME_INTERVAL: Duration = Duration::from_millis(200);
/// How long the loop may take to handle a signal that ends the program. After that, the program
/// exits without saving.
const SIGNAL_GRACE_PERIOD: Duration = Duration::from_secs(5);

/// Number of input events that can wait in the channel before the input thread blocks.
const INPUT_CHANNEL_CAPACITY: usize = 256;
/// Number of signals that can wait in the channel before further ones are dropped.
const SIGNAL_CHANNEL_CAPACITY: usize = 16;

impl TerminalIo {
    /// Blocks until input or a signal is pending, or until the timeout expires. `None` waits
    /// forever.
    fn wait_for_events(&mut self, timeout: Option<Duration>) {
        if self.pending_input.is_empty() && self.pending_signals.is_empty() {
            let deadline = timeout.map_or_else(never, after);
            select! {
                recv(self.sources.input) -> received => {
                    // The channel closes when the input thread ends, which means the end of input.
                    let input = received.unwrap_or_else(|_| Err(io::ErrorKind::UnexpectedEof.into()));
                    self.pending_input.push_back(input);
                }
                recv(self.sources.signals) -> received => {
                    if let Ok(signal) = received {
                        self.pending_signals.push_back(signal);
                    }
                }
                recv(deadline) -> _ => {}
            }
        }

        self.drain_channels();
    }

    /// Moves all input and signals that have arrived into the pending queues. Both channels are
    /// bounded.
    fn drain_channels(&mut self) {
        self.pending_input.extend(self.sources.input.try_iter());
        self.pending_signals.extend(self.sources.signals.try_iter());
    }

    /// Drops presses of `key` from the front of the pending input.
    fn drop_key_repeats(&mut self, key: &Event) {
        self.drain_channels();
        while matches!(self.pending_input.front(), Some(Ok(next)) if next == key) {
            self.pending_input.pop_front();
        }
    }

    /// Draws the progress of long work, unless it was drawn only a moment ago.
    fn draw_progress_if_due(&mut self, progress: Progress, last_drawn: &mut Instant) {
        if last_drawn.elapsed() >= PROGRESS_FRAME_INTERVAL {
            *last_drawn = Instant::now();
            // If the terminal is closed, reading from it reports the error.
            let _ = self.screen.draw_over(&progress.to_string());
        }
    }

    /// Checks the input and signals that have arrived during long work. Returns true if the work
    /// must stop, because the user pressed `Esc` or the program has to exit.
    fn poll_for_cancellation(&mut self) -> bool {
        self.drain_channels();

        if let Some(position) = self.pending_input.iter().position(is_cancelling_input) {
            // Drop everything that was typed before it.
            self.pending_input.drain(..position);

            // `Esc` has done its job. Other input stays pending, because it ends the program.
            let is_escape = matches!(
                self.pending_input.front(),
                Some(Ok(Event::Key(key))) if key.code == TerminalKey::Esc
            );
            if is_escape {
                self.pending_input.pop_front();
            }
            return true;
        }

        self.pending_signals
            .iter()
            .any(|signal| signal.exit_code().is_some())
    }
}

/// Splits `Alt` plus a key into `Esc` followed by that key, if that is what the user probably
/// typed. Returns any other key unchanged.
///
/// A terminal sends the same bytes for both when the two keys arrive together, as they can over
/// ssh. The key is split only if it has no binding with `Alt`, and the second key can't change the
/// cluster.
fn split_ambiguous_alt_key(key: KeyPress, mode: Mode) -> Vec<KeyPress> {
    let is_ambiguous = cfg!(unix) && key.modifiers == Modifiers::ALT;
    // A Mac sends these for Option with an arrow, or with Delete.
    let is_word_editing_key = matches!(key.code, KeyCode::Char('b' | 'f' | 'd'));
    if !is_ambiguous || is_word_editing_key || keymap::action(mode, key).is_some() {
        return vec![key];
    }

    // Keys that open a prompt must get through. Otherwise the text after them would act as keys.
    let second_key = KeyPress::plain(key.code);
    let mode_after_escape = if mode == Mode::Course { mode } else { Mode::Main };
    let is_harmless = matches!(
        keymap::action(mode_after_escape, second_key),
        Some(Action::Ask(_) | Action::Help(_) | Action::Pick(_) | Action::ToggleRun | Action::Leave(_))
    );
    if is_harmless {
        vec![KeyPress::plain(KeyCode::Esc), second_key]
    } else {
        vec![key]
    }
}

/// Returns true for input that cancels long work: `Esc`, `Ctrl-C`, or a closed terminal.
fn is_cancelling_input(input: &io::Result<Event>) -> bool {
    match input {
        Ok(Event::Key(key)) => {
            let is_ctrl_c =
                key.code == TerminalKey::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL);
            key.code == TerminalKey::Esc || is_ctrl_c
        }
        Ok(_) => false,
        Err(_) => true,
    }
}

/// Creates the callback that long work calls regularly. It draws the progress, and returns whether
/// the work may continue.
fn create_progress_watcher(io: &Rc<RefCell<TerminalIo>>) -> Watcher {
    let io = Rc::clone(io);
    let mut last_drawn = Instant::now();

    Watcher::new(CLOCK, move |progress| {
        // While the event loop is using the terminal, the work continues unwatched.
        let Ok(mut io) = io.try_borrow_mut() else {
            return true;
        };

        io.draw_progress_if_due(progress, &mut last_drawn);
        let is_cancelled = io.poll_for_cancellation();
        !is_cancelled && progress.elapsed < WORK_TIMEOUT
    })
}

/// Sets up the terminal, then draws frames and handles events until the application asks to exit.
fn run_event_loop(
    app: &mut App,
    options: &ScreenOptions,
    mut log: Option<File>,
) -> Result<Exit, ScreenError> {
    let signals = listen_for_signals(&[
        Signal::Interrupt,
        Signal::Terminate,
        Signal::HangUp,
        Signal::Suspend,
        Signal::Continue,
        Signal::Resize,
    ])?;
    let screen = Screen::take(options.mouse)?;

    app.update(Action::Resize(screen.size()?));
    app.limit_work(WORK_TIME_PER_FRAME, CLOCK);
    app.save_automatically(CLOCK);

    let input = spawn_input_thread()?;
    let io = Rc::new(RefCell::new(TerminalIo {
        screen,
        sources: WakeSources { input, signals },
        pending_input: VecDeque::new(),
        pending_signals: VecDeque::new(),
    }));
    app.watch(create_progress_watcher(&io));
    let mut event_loop = EventLoop {
        io,
        last_tick: Instant::now(),
        has_focus: true,
        has_suspend_signal: false,
    };

    // Replaying a saved run can take long. Draw a frame first, and don't count that time in the
    // first tick.
    let key_hints = app.keys();
    event_loop.draw_frame(app, &key_hints)?;
    app.catch_up();
    event_loop.last_tick = Instant::now();

    loop {
        event_loop.draw_frame(app, &key_hints)?;
        event_loop.wait_then_tick_and_handle_events(app)?;
        append_events_to_log(app, &mut log);
        if let Some(exit) = event_loop.execute_app_request(app)? {
            return Ok(exit);
        }
    }
}

/// Writes new events to the log file at once, so that the user can follow it while the program
/// runs. If that fails, warns the user and closes the log.
pub(super) fn append_events_to_log(app: &mut App, log: &mut Option<File>) {
    let Some(file) = log else { return };
    let lines = app.drain_journal();
    if lines.is_empty() {
        return;
    }

    let text = format!("{}\n", lines.join("\n"));
    if let Err(error) = file.write_all(text.as_bytes()) {
        app.warn(&format!("The log file can't be written any more: {error}"));
        *log = None;
    }
}

impl EventLoop {
    fn draw_frame(&mut self, app: &App, key_hints: &[KeyHint]) -> io::Result<()> {
        self.io
            .borrow_mut()
            .screen
            .draw(|frame| app.draw(key_hints, frame))
    }

    /// Waits for input, a signal or the next frame. Then advances the application's time, and
    /// handles the signals and the input, in that order.
    fn wait_then_tick_and_handle_events(&mut self, app: &mut App) -> io::Result<()> {
        let mut time_to_next_frame = app.rests_for();
        if !self.has_focus {
            time_to_next_frame = time_to_next_frame.map(|time| time.max(UNFOCUSED_FRAME_INTERVAL));
        }
        self.io.borrow_mut().wait_for_events(time_to_next_frame);

        app.tick(self.last_tick.elapsed());
        self.last_tick = Instant::now();

        while let Some(signal) = self.pop_signal() {
            self.handle_signal(app, signal)?;
        }
        self.handle_pending_input(app);
        Ok(())
    }

    /// Handles input until none is left, the next frame is due, or the application has a request
    /// for the host.
    fn handle_pending_input(&mut self, app: &mut App) {
        let batch_start = Instant::now();
        while !app.has_request() && batch_start.elapsed() < INPUT_TIME_PER_FRAME {
            let Some(input) = self.pop_input() else {
                return;
            };
            let repeatable_key = match &input {
                // In a text such as `600`, a repeated character is intended.
                Ok(Event::Key(key)) if key.code.as_char().is_some() && app.takes_text() => None,
                Ok(event @ Event::Key(_)) => Some(event.clone()),
                _ => None,
            };

            let action_start = Instant::now();
            self.handle_event(app, input);

            // If the user holds the key down, its repeats pile up faster than a slow action runs.
            if let Some(key_event) = repeatable_key
                && action_start.elapsed() >= SLOW_ACTION_THRESHOLD
            {
                self.io.borrow_mut().drop_key_repeats(&key_event);
            }
        }
    }

    fn pop_signal(&mut self) -> Option<Signal> {
        self.io.borrow_mut().pending_signals.pop_front()
    }

    fn pop_input(&mut self) -> Option<io::Result<Event>> {
        self.io.borrow_mut().pending_input.pop_front()
    }

    fn screen_size(&self) -> io::Result<Size> {
        self.io.borrow().screen.size()
    }

    /// Passes a key, pasted text, a mouse event or a new size to the application.
    fn handle_event(&mut self, app: &mut App, input: io::Result<Event>) {
        match input {
            Ok(Event::FocusGained) => self.has_focus = true,
            Ok(Event::FocusLost) => self.has_focus = false,
            Ok(Event::Key(event)) => {
                let Some(key_press) = to_key_press(event) else {
                    return;
                };
                for key in split_ambiguous_alt_key(key_press, app.mode()) {
                    app.press_key(key);
                }
            }
            // Pasted text is never interpreted as keys.
            Ok(Event::Paste(text)) => {
                if app.takes_text() {
                    app.update(Action::Paste(text));
                }
            }
            Ok(Event::Mouse(mouse)) => {
                if let Some(action) = to_mouse_action(mouse) {
                    app.update(action);
                }
            }
            Ok(Event::Resize(width, height)) => {
                app.update(Action::Resize(Size { width, height }.or_usual()));
            }
            // The terminal is closed.
            Err(_) => app.update(Action::Leave(Exit::HangUp)),
        }
    }

    fn handle_signal(&mut self, app: &mut App, signal: Signal) -> io::Result<()> {
        // This keeps the guard thread from forcing an exit.
        IS_SIGNAL_HANDLED.store(true, Ordering::SeqCst);

        match signal {
            // Unlike the key, the signal exits without asking about unsaved work.
            Signal::Interrupt => app.workspace.request_exit(Exit::Interrupt),
            Signal::Terminate => app.update(Action::Leave(Exit::Terminate)),
            Signal::HangUp => app.update(Action::Leave(Exit::HangUp)),
            Signal::Suspend => {
                self.has_suspend_signal = true;
                app.update(Action::Suspend);
            }
            // The program may have been stopped by SIGSTOP, which can't be caught. The shell may
            // have changed the terminal meanwhile, so set it up again.
            Signal::Continue => {
                self.io.borrow_mut().screen.take_again()?;
                self.resume_after_suspension(app)?;
            }
            Signal::Resize => app.update(Action::Resize(self.screen_size()?)),
        }
        Ok(())
    }

    /// Picks up the current terminal size, and leaves the time spent suspended out of the next
    /// tick.
    fn resume_after_suspension(&mut self, app: &mut App) -> io::Result<()> {
        app.update(Action::Resize(self.screen_size()?));
        self.last_tick = Instant::now();
        Ok(())
    }

    /// Executes the application's pending request. Returns the reason if the program must exit.
    fn execute_app_request(&mut self, app: &mut App) -> io::Result<Option<Exit>> {
        let has_suspend_signal = std::mem::take(&mut self.has_suspend_signal);
        match app.take_request() {
            Some(AppRequest::Leave(exit)) => return Ok(Some(exit)),
            Some(AppRequest::Copy(text)) => {
                // The screen has already said what to do if the text does not reach the clipboard.
                let _ = self.io.borrow_mut().screen.copy(&text);
            }
            Some(AppRequest::Repaint) => self.io.borrow_mut().screen.repaint()?,
            Some(AppRequest::Suspend) => {
                // The sender of a signal has chosen its receivers, but the key means the whole job.
                if has_suspend_signal {
                    self.io.borrow_mut().screen.sleep()?;
                } else {
                    self.io.borrow_mut().screen.suspend_job()?;
                }
                self.resume_after_suspension(app)?;
            }
            // Only a web page has links.
            Some(AppRequest::CopyLink(_)) | None => {}
        }
        Ok(None)
    }
}

/// Starts a thread that reads keys and mouse events, because reading blocks. The thread ends after
/// it has sent an error, or when the receiver is dropped.
fn spawn_input_thread() -> io::Result<Receiver<io::Result<Event>>> {
    let (sender, receiver) = bounded(INPUT_CHANNEL_CAPACITY);

    #[cfg(unix)]
    let mut reader = decoder::InputEventReader::start()?;
    #[cfg(unix)]
    let mut next_events = move || reader.next_events();
    #[cfg(not(unix))]
    let mut held_keys = alt_code::HeldKeys::default();
    #[cfg(not(unix))]
    let mut next_events = move || paste::next_events(&mut held_keys);

    thread::Builder::new().name("input".to_owned()).spawn(move || {
        let mut stall_detector = StallDetector::default();
        loop {
            let events = match next_events() {
                Ok(events) => events,
                Err(error) => {
                    let _ = sender.send(Err(error));
                    return;
                }
            };

            for event in events.into_iter().filter(is_relevant_event) {
                let must_force_exit = stall_detector.record_event_and_check_forced_exit(&event, sender.len());
                if must_force_exit {
                    exit_without_saving(Signal::Interrupt);
                }

                let Ok(()) = sender.send(Ok(event)) else {
                    return;
                };
            }
        }
    })?;
    Ok(receiver)
}

/// False for events that the application ignores: key releases, and mouse events without an action.
fn is_relevant_event(event: &Event) -> bool {
    match event {
        Event::Mouse(mouse) => to_mouse_action(*mouse).is_some(),
        other => !other.is_key_release(),
    }
}

/// Returns a channel that receives the given signals.
///
/// After a signal that ends the program, the receiver must set [`IS_SIGNAL_HANDLED`] within
/// [`SIGNAL_GRACE_PERIOD`]. Otherwise a guard thread exits without saving.
pub(super) fn listen_for_signals(wanted_signals: &'static [Signal]) -> io::Result<Receiver<Signal>> {
    let (sender, receiver) = bounded(SIGNAL_CHANNEL_CAPACITY);
    signals::listen(wanted_signals, move |signal| {
        let ends_program = signal.exit_code().is_some();
        if ends_program {
            IS_SIGNAL_HANDLED.store(false, Ordering::SeqCst);
            let guard_thread = thread::Builder::new().name("signal-guard".to_owned());
            // If the thread can't be started, the loop still handles signals unless it is busy.
            let _ = guard_thread.spawn(move || exit_if_signal_is_ignored(signal));
        }

        // If the channel is full, the loop will wake up anyway.
        let _ = sender.try_send(signal);
    })?;
    Ok(receiver)
}

/// True if the loop has handled the last signal.
pub(super) static IS_SIGNAL_HANDLED: AtomicBool = AtomicBool::new(true);

/// Exits if the loop doesn't handle a signal in time, so that long work can't prevent the exit.
fn exit_if_signal_is_ignored(signal: Signal) {
    thread::sleep(SIGNAL_GRACE_PERIOD);
    if !IS_SIGNAL_HANDLED.load(Ordering::SeqCst) {
        exit_without_saving(signal);
    }
}

/// Restores the terminal, warns the user, and exits with the exit code of `signal`.
fn exit_without_saving(signal: Signal) -> ! {
    terminal::give_back();
    let _ = writeln!(io::stderr(), "raft-play was busy and ended without saving `last`");
    signal.exit()
}

/// Converts a key event. Returns `None` for released keys, and for keys that have no character and
/// no name.
fn to_key_press(event: KeyEvent) -> Option<KeyPress> {
    if event.is_release() {
        return None;
    }

    let code = match event.code {
        TerminalKey::Char(character) => KeyCode::Char(character),
        TerminalKey::F(number) => KeyCode::F(number),
        TerminalKey::Enter => KeyCode::Enter,
        TerminalKey::Esc => KeyCode::Esc,
        TerminalKey::Tab => KeyCode::Tab,
        TerminalKey::BackTab => KeyCode::BackTab,
        TerminalKey::Backspace => KeyCode::Backspace,
        TerminalKey::Delete => KeyCode::Delete,
        TerminalKey::Insert => KeyCode::Insert,
        TerminalKey::Up => KeyCode::Up,
        TerminalKey::Down => KeyCode::Down,
        TerminalKey::Left => KeyCode::Left,
        TerminalKey::Right => KeyCode::Right,
        TerminalKey::Home => KeyCode::Home,
        TerminalKey::End => KeyCode::End,
        TerminalKey::PageUp => KeyCode::PageUp,
        TerminalKey::PageDown => KeyCode::PageDown,
        _ => return None,
    };

    let is_held = |modifiers| event.modifiers.intersects(modifiers);
    let modifiers = Modifiers {
        control: is_held(KeyModifiers::CONTROL),
        alt: is_held(KeyModifiers::ALT),
        command: is_held(KeyModifiers::SUPER | KeyModifiers::HYPER | KeyModifiers::META),
    };
    Some(KeyPress { code, modifiers })
}

/// Converts an event of the left button or the vertical wheel. Returns `None` for all others.
fn to_mouse_action(mouse: MouseEvent) -> Option<Action> {
    // Terminals count from 1, but some report 0 at the edge. The parser's subtraction wraps around then.
    let undo_wraparound = |coordinate| if coordinate == u16::MAX { 0 } else { coordinate };
    let place = Place {
        column: undo_wraparound(mouse.column),
        row: undo_wraparound(mouse.row),
    };
    match mouse.kind {
        MouseEventKind::Down(MouseButton::Left) => Some(Action::Press(place)),
        MouseEventKind::Up(MouseButton::Left) => Some(Action::Release(place)),
        MouseEventKind::Drag(MouseButton::Left) => Some(Action::Drag(place)),
        MouseEventKind::ScrollUp => Some(Action::Wheel(place, TimeDirection::Back)),
        MouseEventKind::ScrollDown => Some(Action::Wheel(place, TimeDirection::Forward)),
        MouseEventKind::Down(_)
        | MouseEventKind::Up(_)
        | MouseEventKind::Drag(_)
        | MouseEventKind::Moved
        | MouseEventKind::ScrollLeft
        | MouseEventKind::ScrollRight => None,
    }
}

#[cfg(test)]
mod tests {
    use crossterm::event::KeyEventKind;

    use super::*;

    #[test]
    fn key_conversion_ignores_releases_and_folds_shift_into_the_character() {
        let mut event = KeyEvent::new(TerminalKey::Char('C'), KeyModifiers::SHIFT);
        assert_eq!(to_key_press(event), Some(KeyPress::plain(KeyCode::Char('C'))));
        event.kind = KeyEventKind::Release;
        assert_eq!(to_key_press(event), None);
    }
}
