//! Terminal setup and cleanup.
//!
//! The terminal is always restored: when the [`Screen`] is dropped, before a panic message is
//! printed, and when the program is suspended. Restoring it twice has no effect.

use std::io::{self, IsTerminal, Stdout, Write, stdin, stdout};
use std::mem::ManuallyDrop;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{panic, thread};

use crossterm::clipboard::CopyToClipboard;
use crossterm::event::{
    DisableBracketedPaste, DisableFocusChange, DisableMouseCapture, EnableBracketedPaste, EnableFocusChange,
    EnableMouseCapture,
};
use crossterm::terminal::{
    BeginSynchronizedUpdate, Clear, ClearType, EndSynchronizedUpdate, EnterAlternateScreen,
    LeaveAlternateScreen, disable_raw_mode, enable_raw_mode,
};
use crossterm::{cursor, execute, style};
use raft_play_system::job::{can_shell_resume_job, stop_job};
use raft_play_system::signals::SUSPEND;
use raft_simulator::playground::record_panic_if_caught;
use ratatui::backend::{Backend, CrosstermBackend};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Modifier;
use ratatui::{Frame, Terminal, TerminalOptions, Viewport};

use crate::state::action::Size;

/// True while the terminal is in raw mode and shows the program's screen.
static IS_SET_UP: AtomicBool = AtomicBool::new(false);

/// Who handles the mouse.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mouse {
    /// The program receives mouse events.
    Captured,
    /// The mouse is left to the terminal, so that the user can select text.
    Left,
}

/// Which standard stream is not a terminal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Missing {
    /// Standard input.
    Input,
    /// Standard output.
    Output,
}

/// Returns the standard stream that is not a terminal, or `None` if both are.
pub fn missing() -> Option<Missing> {
    if !stdout().is_terminal() {
        Some(Missing::Output)
    } else if !stdin().is_terminal() {
        Some(Missing::Input)
    } else {
        None
    }
}

/// Returns the width of the terminal, or `None` if standard output is not a terminal.
pub fn columns() -> Option<u16> {
    if !stdout().is_terminal() {
        return None;
    }
    let (columns, _rows) = crossterm::terminal::size().ok()?;
    Some(columns)
}

/// ratatui's `Terminal`. It remembers the last frame, and writes only the cells that have changed.
type Renderer = Terminal<CrosstermBackend<Stdout>>;

/// The terminal, in raw mode and with the alternate screen.
pub struct Screen {
    /// Must not be dropped with the screen. Its destructor writes to the terminal, and panics if
    /// the terminal is closed.
    renderer: ManuallyDrop<Renderer>,
    /// True if the terminal reports no size. The size is then assumed to be [`FALLBACK_SIZE`].
    has_no_size: bool,
    mouse: Mouse,
    last_frame: Buffer,
}

/// The assumed size of terminals that report none, such as some serial consoles and recorders.
const FALLBACK_SIZE: Size = Size {
    width: 80,
    height: 24,
};

impl Screen {
    /// Copies a text to the clipboard (OSC 52). Terminals without support for this ignore it.
    pub fn copy(&mut self, text: &str) -> io::Result<()> {
        execute!(stdout(), CopyToClipboard::to_clipboard_from(text))
    }

    /// Switches to raw mode and the alternate screen.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system. The terminal is restored then.
    pub fn take(mouse: Mouse) -> io::Result<Self> {
        set_up_terminal(mouse).inspect_err(|_| give_back())?;
        let (renderer, has_no_size) = create_renderer().inspect_err(|_| give_back())?;

        Ok(Self {
            renderer: ManuallyDrop::new(renderer),
            has_no_size,
            mouse,
            last_frame: Buffer::default(),
        })
    }

    /// Returns the size of the terminal, or 80×24 if it reports none.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system.
    pub fn size(&self) -> io::Result<Size> {
        let ratatui::layout::Size { width, height } = self.renderer.size()?;
        Ok(Size { width, height }.or_usual())
    }

    /// Draws a frame. Terminals with synchronized updates show it at once, without flickering.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system.
    pub fn draw(&mut self, render: impl FnOnce(&mut Frame<'_>)) -> io::Result<()> {
        // The viewport depends on whether the terminal reports a size, and that can change.
        let has_no_size = is_empty_size(self.renderer.size()?);
        if has_no_size != self.has_no_size {
            self.reset_renderer()?;
        }

        execute!(stdout(), BeginSynchronizedUpdate)?;
        let completed_frame = self.renderer.draw(render)?;
        self.last_frame.clone_from(completed_frame.buffer);
        execute!(stdout(), EndSynchronizedUpdate)
    }

    /// Draws the last frame again, with `status_line` in reverse video over its bottom row.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system.
    pub fn draw_over(&mut self, status_line: &str) -> io::Result<()> {
        let last_frame = &self.last_frame;
        self.renderer.draw(|frame| {
            // After a resize the last frame doesn't fit, so the rest of the screen stays blank.
            let buffer = frame.buffer_mut();
            if buffer.area == last_frame.area {
                buffer.clone_from(last_frame);
            }

            let Some(bottom_row) = buffer.area.rows().next_back() else {
                return;
            };
            let width = usize::from(bottom_row.width);
            let padded_line = format!(" {status_line:<width$}");
            buffer.set_stringn(bottom_row.x, bottom_row.y, padded_line, width, Modifier::REVERSED);
        })?;
        Ok(())
    }

    /// Sets the terminal up again after another program has used it. The next frame is painted in
    /// full.
    ///
    /// `Terminal::clear` can't be used for this: it asks the terminal for the cursor position, and
    /// the input thread would read the answer. A new `Terminal` assumes an empty screen.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system.
    pub fn take_again(&mut self) -> io::Result<()> {
        give_back();
        set_up_terminal(self.mouse)?;
        self.reset_renderer()
    }

    /// Replaces the renderer, so that the next frame is painted in full.
    fn reset_renderer(&mut self) -> io::Result<()> {
        let (renderer, has_no_size) = create_renderer()?;
        let old_renderer = std::mem::replace(&mut self.renderer, ManuallyDrop::new(renderer));

        // The destructor shows the cursor, and the next frame hides it again. It can't panic,
        // because the terminal has just reported its size.
        drop(ManuallyDrop::into_inner(old_renderer));
        self.has_no_size = has_no_size;
        Ok(())
    }

    /// Clears the screen, so that the next frame is painted in full.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system.
    pub fn repaint(&mut self) -> io::Result<()> {
        execute!(stdout(), Clear(ClearType::All))?;
        self.reset_renderer()
    }

    /// Restores the terminal and suspends the program until the shell resumes it. Does nothing on
    /// Windows.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system.
    pub fn sleep(&mut self) -> io::Result<()> {
        match SUSPEND {
            Some(stop_process) => self.suspend_with(stop_process),
            None => Ok(()),
        }
    }

    /// Like [`sleep`](Self::sleep), for the key Ctrl-Z. It also stops a script that has started the
    /// program, and does nothing if no shell could resume them.
    pub(crate) fn suspend_job(&mut self) -> io::Result<()> {
        if !can_shell_resume_job() {
            return Ok(());
        }
        self.suspend_with(stop_job)
    }

    /// Restores the terminal, calls `stop`, and sets the terminal up again.
    fn suspend_with(&mut self, stop: fn() -> io::Result<()>) -> io::Result<()> {
        give_back();
        // Ignore errors: the program must be suspended in any case.
        let _ = writeln!(stdout(), "raft-play is suspended. Type fg to continue");

        // This call returns when the shell resumes the program.
        stop()?;
        self.take_again()
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        give_back();
    }
}

/// Returns a renderer that assumes an empty screen, and whether the terminal reports no size.
fn create_renderer() -> io::Result<(Renderer, bool)> {
    let backend = CrosstermBackend::new(stdout());
    let has_no_size = is_empty_size(backend.size()?);
    let viewport = if has_no_size {
        Viewport::Fixed(Rect::new(0, 0, FALLBACK_SIZE.width, FALLBACK_SIZE.height))
    } else {
        Viewport::Fullscreen
    };

    let renderer = Terminal::with_options(backend, TerminalOptions { viewport })?;
    Ok((renderer, has_no_size))
}

fn is_empty_size(size: ratatui::layout::Size) -> bool {
    size.width == 0 || size.height == 0
}

impl Size {
    /// Returns this size, or 80×24 if it is zero.
    #[must_use]
    pub fn or_usual(self) -> Self {
        if self.width == 0 || self.height == 0 {
            FALLBACK_SIZE
        } else {
            self
        }
    }
}

/// Returns true if the error means that the terminal was closed.
pub fn is_gone(error: &io::Error) -> bool {
    /// `EIO`. Unix reports it if the other end of the terminal is closed.
    const EIO: i32 = 5;
    error.raw_os_error() == Some(EIO) || error.kind() == io::ErrorKind::BrokenPipe
}

/// Enters raw mode and the alternate screen, and enables focus, paste and mouse events.
fn set_up_terminal(mouse: Mouse) -> io::Result<()> {
    // Set the flag first, so that `give_back` also undoes a setup that fails halfway.
    IS_SET_UP.store(true, Ordering::SeqCst);

    // `NO_COLOR` has already selected the theme. If crossterm obeyed it too, it would replace the
    // colours of an explicitly selected theme with resets, which also clear bold and reverse.
    style::force_color_output(true);

    enable_raw_mode()?;
    execute!(
        stdout(),
        EnterAlternateScreen,
        Clear(ClearType::All),
        cursor::Hide
    )?;

    // Old Windows consoles reject these modes, and the screen works without them.
    let _ = execute!(stdout(), EnableFocusChange, EnableBracketedPaste);
    if mouse == Mouse::Captured {
        let _ = execute!(stdout(), EnableMouseCapture);
    }
    Ok(())
}

/// Restores the terminal if it was set up.
///
/// Ignores errors, so that the remaining steps are still executed.
pub fn give_back() {
    let was_set_up = IS_SET_UP.swap(false, Ordering::SeqCst);
    if !was_set_up {
        return;
    }

    let mut out = stdout();
    let _ = execute!(out, EndSynchronizedUpdate, DisableMouseCapture);
    let _ = execute!(out, DisableFocusChange, DisableBracketedPaste);
    let _ = execute!(out, LeaveAlternateScreen, cursor::Show);
    let _ = disable_raw_mode();
}

/// Installs a panic hook that restores the terminal before the message is printed. Panics of
/// servers print nothing, because the simulator reports them as failures of the server.
pub fn guard_panics() {
    let previous_hook = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        let is_server_thread = thread::current()
            .name()
            .is_some_and(|name| name.starts_with("node-"));
        let is_caught_by_simulator = record_panic_if_caught(panic);

        if !is_caught_by_simulator && !is_server_thread {
            give_back();
            previous_hook(panic);
        }
    }));
}
