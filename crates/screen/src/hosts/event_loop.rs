//! The event loop of the terminal. It waits for keys, signals and the time of the next frame. It
//! handles everything that has arrived before it draws the next frame.
//!
//! While nothing moves, there is no next frame, and the program uses no CPU time.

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
use crate::app::search::takes_text;
use crate::app::{App, AppRequest};
use crate::cluster::clock::Clock;
use crate::cluster::progress::{Progress, Watcher};
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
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
    #[error("The screen needs a terminal, but standard {} is not one. Without a screen: {headless}", name(*missing))]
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

fn name(missing: Missing) -> &'static str {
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
pub fn play<W: Playable>(app: &mut App<W>, options: &ScreenOptions) -> Result<Exit, ScreenError> {
    if let Some(missing) = terminal::missing() {
        let headless = options.headless.clone();
        return Err(ScreenError::NoTerminal { missing, headless });
    }
    let log = options.log.as_ref().map(open_log).transpose()?;
    terminal::guard_panics();
    let ended = catch_unwind(AssertUnwindSafe(|| run(app, options, log)));
    terminal::give_back();
    // After a panic, saving can panic too. The first panic must still be reported.
    let saved = catch_unwind(AssertUnwindSafe(|| app.leave()));
    match ended {
        // The terminal can be closed while a frame is drawn, before SIGHUP is handled.
        Ok(Err(ScreenError::Terminal(error))) if terminal::is_gone(&error) => Ok(Exit::HangUp),
        Ok(ended) => {
            if let Ok(saved) = saved {
                say_goodbye(saved, app.shared());
            }
            ended
        }
        Err(panic) => resume_unwind(panic),
    }
}

/// Opens the log file. Appends to an existing file.
pub(super) fn open_log(path: &PathBuf) -> Result<File, ScreenError> {
    let failed = |source| ScreenError::Log {
        path: path.clone(),
        source,
    };
    let mut log = OpenOptions::new()
        .create(true)
        .append(true)
        .open(path)
        .map_err(failed)?;
    writeln!(log, "raft-play {} begins", env!("CARGO_PKG_VERSION")).map_err(failed)?;
    Ok(log)
}

/// Ignores errors, because the terminal may be closed.
fn say_goodbye(saved: Result<String, String>, shared: Option<&str>) {
    if let Some(code) = shared {
        let _ = writeln!(stdout(), "Your share code: raft-play --share {code}");
    }
    let _ = match saved {
        Ok(farewell) => writeln!(stdout(), "{farewell}"),
        Err(sentence) => writeln!(io::stderr(), "The cluster was not saved as `last`: {sentence}"),
    };
}

/// The channels that wake the loop.
struct WakeSources {
    input: Receiver<io::Result<Event>>,
    signals: Receiver<Signal>,
}

/// The terminal, and the input and signals from it. Used by the loop, and by long work to show its
/// progress.
struct TerminalIo {
    screen: Screen,
    sources: WakeSources,
    /// Input that arrived during long work, or that was left over when the next frame was due.
    waiting: VecDeque<io::Result<Event>>,
    signals: VecDeque<Signal>,
}

/// The state of the event loop.
struct EventLoop {
    io: Rc<RefCell<TerminalIo>>,
    last: Instant,
    has_focus: bool,
}

/// The operating system's monotonic clock.
pub(crate) const CLOCK: Clock = Clock(|| {
    static BEGUN: LazyLock<Instant> = LazyLock::new(Instant::now);
    BEGUN.elapsed()
});
/// Maximum time between two frames for running the cluster.
pub(super) const WORK_LIMIT: Duration = Duration::from_millis(20);
/// Maximum time between two frames for handling input. The last action can exceed it.
const INPUT_LIMIT: Duration = Duration::from_millis(50);
/// If an action takes longer than this, repeated presses of its key are dropped, because the user
/// holds the key down.
const SLOW_ACTION: Duration = Duration::from_millis(100);
/// Maximum duration of any work. Longer work is stopped, as if the user had pressed `Esc`.
pub(super) const LONGEST_WORK: Duration = Duration::from_secs(60);
/// Time between two frames that show the progress of long work.
const PROGRESS_FRAME: Duration = Duration::from_millis(100);
/// Time between two frames while the terminal doesn't have the focus.
const UNSEEN_FRAME: Duration = Duration::from_millis(200);
/// How long the loop may take to answer a signal that ends the program. After that, the program
/// exits without saving.
const SIGNAL_GRACE: Duration = Duration::from_secs(5);

impl TerminalIo {
    /// Waits for input, a signal or the time of the next frame.
    fn wait(&mut self, frame: Option<Duration>) {
        if self.waiting.is_empty() && self.signals.is_empty() {
            let deadline = frame.map_or_else(never, after);
            select! {
                recv(self.sources.input) -> input => self.waiting.push_back(input.unwrap_or_else(|_| ended())),
                recv(self.sources.signals) -> number => self.signals.extend(number),
                recv(deadline) -> _ => {}
            }
        }
        self.collect();
    }

    /// Collects all input and signals that have arrived. Both channels are bounded.
    fn collect(&mut self) {
        self.waiting.extend(self.sources.input.try_iter());
        self.signals.extend(self.sources.signals.try_iter());
    }

    /// Drops repeated presses of the same key.
    fn skip_repeats(&mut self, key: &Event) {
        self.collect();
        while matches!(self.waiting.front(), Some(Ok(next)) if next == key) {
            self.waiting.pop_front();
        }
    }

    /// Shows the progress of long work. Returns false if the work must stop, because the user
    /// pressed `Esc` or the program has to exit.
    fn watch(&mut self, progress: Progress, shown: &mut Instant) -> bool {
        if shown.elapsed() >= PROGRESS_FRAME {
            *shown = Instant::now();
            // If the terminal is closed, reading from it reports the error.
            let _ = self.screen.draw_over(&progress.to_string());
        }
        self.collect();
        if let Some(stop) = self.waiting.iter().position(is_stop) {
            let is_leaving =
                !matches!(&self.waiting[stop], Ok(Event::Key(key)) if key.code == TerminalKey::Esc);
            // Drop everything that was typed before. Keep the key itself if it ends the program.
            self.waiting.drain(..stop + usize::from(!is_leaving));
            return false;
        }
        let is_ending = |signal: &Signal| signal.exit_code().is_some();
        progress.elapsed < LONGEST_WORK && !self.signals.iter().any(is_ending)
    }
}

/// A terminal sends the same bytes for `Alt` with a key, and for `Esc` and a key that follows at once,
/// as over ssh. They are two keys only if `Alt` has no meaning here, and if the second key can't change the
/// cluster.
fn apart(key: KeyPress, mode: Mode) -> Vec<KeyPress> {
    // A Mac sends these for Option with an arrow, or with Delete.
    let is_word_key = matches!(key.code, KeyCode::Char('b' | 'f' | 'd'));
    if !cfg!(unix) || key.modifiers != Modifiers::ALT || is_word_key || keymap::action(mode, key).is_some() {
        return vec![key];
    }

    // If a prompt did not open, the text that follows would act as keys.
    let second = KeyPress::plain(key.code);
    let behind = if mode == Mode::Course { mode } else { Mode::Main };
    let is_harmless = matches!(
        keymap::action(behind, second),
        Some(Action::Ask(_) | Action::Help | Action::Pick(_) | Action::ToggleRun | Action::Leave(_))
    );
    if is_harmless {
        return vec![KeyPress::plain(KeyCode::Esc), second];
    }
    vec![key]
}

/// Returns true for input that stops long work: `Esc`, `Ctrl-C`, or a closed terminal.
fn is_stop(input: &io::Result<Event>) -> bool {
    match input {
        Ok(Event::Key(key)) => {
            let is_interrupt =
                key.code == TerminalKey::Char('c') && key.modifiers.contains(KeyModifiers::CONTROL);
            key.code == TerminalKey::Esc || is_interrupt
        }
        Ok(_) => false,
        Err(_) => true,
    }
}

fn watcher(io: &Rc<RefCell<TerminalIo>>) -> Watcher {
    let io = Rc::clone(io);
    let mut shown = Instant::now();
    Watcher::new(CLOCK, move |progress| match io.try_borrow_mut() {
        Ok(mut io) => io.watch(progress, &mut shown),
        Err(_) => true,
    })
}

fn run<W: Playable>(
    app: &mut App<W>,
    options: &ScreenOptions,
    mut log: Option<File>,
) -> Result<Exit, ScreenError> {
    let signals = signals(&[
        Signal::Interrupt,
        Signal::Terminate,
        Signal::HangUp,
        Signal::Suspend,
        Signal::Continue,
        Signal::Resize,
    ])?;
    let screen = Screen::take(options.mouse)?;
    app.update(Action::Resize(screen.size()?));
    app.limit_work(WORK_LIMIT, CLOCK);
    app.save_automatically(CLOCK);
    let io = Rc::new(RefCell::new(TerminalIo {
        screen,
        sources: WakeSources {
            input: input()?,
            signals,
        },
        waiting: VecDeque::new(),
        signals: VecDeque::new(),
    }));
    app.watch(watcher(&io));
    let mut running = EventLoop {
        io,
        last: Instant::now(),
        has_focus: true,
    };
    let help = app.keys();
    running.draw(app, &help)?;
    app.catch_up();
    running.last = Instant::now();
    loop {
        running.draw(app, &help)?;
        running.wait(app)?;
        write_down(app, &mut log);
        if let Some(exit) = running.grant(app)? {
            return Ok(exit);
        }
    }
}

/// Writes new events to the log file at once, so that the user can follow it while the program
/// runs.
pub(super) fn write_down<W: Playable>(app: &mut App<W>, log: &mut Option<File>) {
    let Some(file) = log else { return };
    let lines = app.drain_journal();
    if lines.is_empty() {
        return;
    }

    if let Err(error) = file.write_all(format!("{}\n", lines.join("\n")).as_bytes()) {
        app.warn(&format!("The log file can't be written any more: {error}"));
        *log = None;
    }
}

impl EventLoop {
    fn draw<W: Playable>(&mut self, app: &App<W>, help: &[KeyHint]) -> io::Result<()> {
        self.io.borrow_mut().screen.draw(|frame| app.draw(help, frame))
    }

    /// Waits for input, signals or the next frame. Handles input until the next frame is due,
    /// signals first.
    fn wait<W: Playable>(&mut self, app: &mut App<W>) -> io::Result<()> {
        let frame = app.rests_for().map(|rest| {
            if self.has_focus {
                rest
            } else {
                rest.max(UNSEEN_FRAME)
            }
        });
        self.io.borrow_mut().wait(frame);
        app.tick(self.last.elapsed());
        self.last = Instant::now();
        while let Some(number) = self.next_signal() {
            self.obey(app, number)?;
        }
        let begun = Instant::now();
        while !app.has_request()
            && begun.elapsed() < INPUT_LIMIT
            && let Some(input) = self.next_input()
        {
            let key = input
                .as_ref()
                .ok()
                .filter(|event| matches!(event, Event::Key(_)))
                .cloned();
            let handled = Instant::now();
            self.handle_event(app, input);
            if let Some(key) = key.filter(|_| handled.elapsed() >= SLOW_ACTION) {
                self.io.borrow_mut().skip_repeats(&key);
            }
        }
        Ok(())
    }

    fn next_signal(&mut self) -> Option<Signal> {
        self.io.borrow_mut().signals.pop_front()
    }

    fn next_input(&mut self) -> Option<io::Result<Event>> {
        self.io.borrow_mut().waiting.pop_front()
    }

    fn size(&self) -> io::Result<Size> {
        self.io.borrow().screen.size()
    }

    /// Passes a key, pasted text, a mouse event or a new size to the application.
    fn handle_event<W: Playable>(&mut self, app: &mut App<W>, input: io::Result<Event>) {
        match input {
            Ok(Event::FocusGained) => self.has_focus = true,
            Ok(Event::FocusLost) => self.has_focus = false,
            Ok(Event::Key(key)) => {
                for key in pressed(key).map(|key| apart(key, app.mode())).unwrap_or_default() {
                    app.press_key(key);
                }
            }
            // Pasted text is never interpreted as keys.
            Ok(Event::Paste(text)) => {
                if takes_text(app) {
                    app.update(Action::Paste(text));
                }
            }
            Ok(Event::Mouse(mouse)) => {
                if let Some(action) = pointed(mouse) {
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

    fn obey<W: Playable>(&mut self, app: &mut App<W>, signal: Signal) -> io::Result<()> {
        HAS_ANSWERED.store(true, Ordering::SeqCst);
        match signal {
            // A signal gets no question about unsaved work.
            Signal::Interrupt => app.end(Exit::Interrupt),
            Signal::Terminate => app.update(Action::Leave(Exit::Terminate)),
            Signal::HangUp => app.update(Action::Leave(Exit::HangUp)),
            Signal::Suspend => app.update(Action::Suspend),
            // The program continues after a stop, and possibly after a SIGSTOP, which can't be
            // caught. The shell may have changed the terminal meanwhile.
            Signal::Continue => self.wake(app)?,
            Signal::Resize => app.update(Action::Resize(self.size()?)),
        }
        Ok(())
    }

    fn wake<W: Playable>(&mut self, app: &mut App<W>) -> io::Result<()> {
        self.io.borrow_mut().screen.take_again()?;
        app.update(Action::Resize(self.size()?));
        self.last = Instant::now();
        Ok(())
    }

    /// Executes the application's pending request. Returns the reason if the program must exit.
    fn grant<W: Playable>(&mut self, app: &mut App<W>) -> io::Result<Option<Exit>> {
        match app.take_request() {
            Some(AppRequest::Leave(exit)) => Ok(Some(exit)),
            Some(AppRequest::Copy(text)) => {
                // The screen has already said what to do if the text does not reach the clipboard.
                let _ = self.io.borrow_mut().screen.copy(&text);
                Ok(None)
            }
            Some(AppRequest::Repaint) => {
                self.io.borrow_mut().screen.repaint()?;
                Ok(None)
            }
            Some(AppRequest::Suspend) => {
                self.io.borrow_mut().screen.sleep()?;
                app.update(Action::Resize(self.size()?));
                self.last = Instant::now();
                Ok(None)
            }
            None => Ok(None),
        }
    }
}

/// Starts a thread that reads keys and mouse events, because reading blocks.
fn input() -> io::Result<Receiver<io::Result<Event>>> {
    let (sender, receiver) = bounded(256);
    #[cfg(unix)]
    let mut reader = decoder::InputEventReader::start()?;
    #[cfg(unix)]
    let mut next_events = move || reader.next_events();
    #[cfg(not(unix))]
    let next_events = paste::next_events;

    thread::Builder::new().name("input".to_owned()).spawn(move || {
        let mut stall = StallDetector::default();
        loop {
            let events = match next_events() {
                Ok(events) => events,
                Err(error) => return drop(sender.send(Err(error))),
            };
            for event in events.into_iter().filter(has_meaning) {
                if stall.is_given_up_by(&event, sender.len()) {
                    end_unsaved(Signal::Interrupt);
                }
                if sender.send(Ok(event)).is_err() {
                    return;
                }
            }
        }
    })?;
    Ok(receiver)
}

fn has_meaning(event: &Event) -> bool {
    match event {
        Event::Mouse(mouse) => pointed(*mouse).is_some(),
        other => !other.is_key_release(),
    }
}

/// Returns the error that stands for a reader thread that has ended.
fn ended() -> io::Result<Event> {
    Err(io::ErrorKind::UnexpectedEof.into())
}

/// Listens to these signals. The program exits by force if it does not set [`HAS_ANSWERED`] in time.
pub(super) fn signals(all: &'static [Signal]) -> io::Result<Receiver<Signal>> {
    let (sender, receiver) = bounded(16);
    signals::listen(all, move |signal| {
        if signal.exit_code().is_some() {
            HAS_ANSWERED.store(false, Ordering::SeqCst);
            let guard = thread::Builder::new().name("signal-guard".to_owned());
            // If the thread can't be started, the loop still answers signals unless it is busy.
            let _ = guard.spawn(move || end_without_answer(signal));
        }
        // If the channel is full, the loop will wake up anyway.
        let _ = sender.try_send(signal);
    })?;
    Ok(receiver)
}

/// True if the loop has answered the last signal.
pub(super) static HAS_ANSWERED: AtomicBool = AtomicBool::new(true);

/// Exits if the loop doesn't answer a signal in time, so that long work can't prevent the exit.
fn end_without_answer(signal: Signal) {
    thread::sleep(SIGNAL_GRACE);
    if !HAS_ANSWERED.load(Ordering::SeqCst) {
        end_unsaved(signal);
    }
}

fn end_unsaved(signal: Signal) -> ! {
    terminal::give_back();
    let _ = writeln!(io::stderr(), "raft-play was busy and ended without saving `last`");
    signal.exit()
}

/// Converts a key event. Returns `None` for released keys, and for keys that have no character and
/// no name.
fn pressed(event: KeyEvent) -> Option<KeyPress> {
    if event.is_release() {
        return None;
    }
    let code = match event.code {
        TerminalKey::Char(letter) => KeyCode::Char(letter),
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
    let holds = |modifiers| event.modifiers.intersects(modifiers);
    let modifiers = Modifiers {
        control: holds(KeyModifiers::CONTROL),
        alt: holds(KeyModifiers::ALT),
        command: holds(KeyModifiers::SUPER | KeyModifiers::HYPER | KeyModifiers::META),
    };
    Some(KeyPress { code, modifiers })
}

fn pointed(mouse: MouseEvent) -> Option<Action> {
    let place = Place {
        column: mouse.column,
        row: mouse.row,
    };
    match mouse.kind {
        MouseEventKind::Down(MouseButton::Left) => Some(Action::Press(place)),
        MouseEventKind::Up(MouseButton::Left) => Some(Action::Release(place)),
        MouseEventKind::Drag(MouseButton::Left) => Some(Action::Drag(place)),
        MouseEventKind::ScrollUp => Some(Action::Wheel(place, Step::Back)),
        MouseEventKind::ScrollDown => Some(Action::Wheel(place, Step::Forward)),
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
    fn a_released_key_does_nothing_and_shift_is_part_of_the_character() {
        let mut event = KeyEvent::new(TerminalKey::Char('C'), KeyModifiers::SHIFT);
        assert_eq!(pressed(event), Some(KeyPress::plain(KeyCode::Char('C'))));
        event.kind = KeyEventKind::Release;
        assert_eq!(pressed(event), None);
    }
}
