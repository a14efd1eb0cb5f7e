//! Keys. The host of the screen (a terminal or a web page) converts its own key events into these.

use std::fmt;

use tui_input::InputRequest;

/// A key, without the modifiers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyCode {
    /// A key that types this character. Shift is part of the character: `C`, not Shift and `c`.
    Char(char),
    /// A function key, from F1.
    F(u8),
    /// Enter.
    Enter,
    /// Escape.
    Esc,
    /// Tab.
    Tab,
    /// Shift and Tab.
    BackTab,
    /// Deletes to the left.
    Backspace,
    /// Deletes to the right.
    Delete,
    /// Insert.
    Insert,
    /// Arrow up.
    Up,
    /// Arrow down.
    Down,
    /// Arrow left.
    Left,
    /// Arrow right.
    Right,
    /// Home.
    Home,
    /// End.
    End,
    /// Page up.
    PageUp,
    /// Page down.
    PageDown,
}

/// The modifiers that change what a key does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Modifiers {
    /// Ctrl.
    pub control: bool,
    /// Alt, or Option.
    pub alt: bool,
    /// Windows, Command or Super.
    pub command: bool,
}

impl Modifiers {
    /// No modifier.
    pub const NONE: Self = Self {
        control: false,
        alt: false,
        command: false,
    };
    /// Ctrl.
    pub const CONTROL: Self = Self {
        control: true,
        ..Self::NONE
    };
    /// Alt.
    pub const ALT: Self = Self {
        alt: true,
        ..Self::NONE
    };
    /// `AltGr`, which some hosts report as Ctrl and Alt. Many keyboards need it for `|`, `>` and
    /// other characters.
    pub const ALT_GR: Self = Self {
        control: true,
        alt: true,
        command: false,
    };
}

/// A key press.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyPress {
    /// The key.
    pub code: KeyCode,
    /// The modifiers that are held down.
    pub modifiers: Modifiers,
}

impl KeyPress {
    /// Returns a key press without modifiers.
    pub const fn plain(code: KeyCode) -> Self {
        Self {
            code,
            modifiers: Modifiers::NONE,
        }
    }
}

impl fmt::Display for KeyCode {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Char(' ') => "Space",
            Self::Char(character) => return write!(formatter, "{character}"),
            Self::F(number) => return write!(formatter, "F{number}"),
            Self::Enter => "Enter",
            Self::Esc => "Esc",
            Self::Tab => "Tab",
            Self::BackTab => "Back Tab",
            Self::Backspace => "Backspace",
            Self::Delete => "Del",
            Self::Insert => "Insert",
            Self::Up => "↑",
            Self::Down => "↓",
            Self::Left => "←",
            Self::Right => "→",
            Self::Home => "Home",
            Self::End => "End",
            Self::PageUp => "PgUp",
            Self::PageDown => "PgDn",
        })
    }
}

/// Formats a key as `c`, `Space` or `Ctrl-z`.
impl fmt::Display for KeyPress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.modifiers.control {
            formatter.write_str("Ctrl-")?;
        }
        if self.modifiers.alt {
            formatter.write_str("Alt-")?;
        }
        if self.modifiers.command {
            formatter.write_str("Super-")?;
        }
        self.code.fmt(formatter)
    }
}

/// Maps a key press to an edit of a text input, with readline-style shortcuts such as Ctrl-W.
/// Returns `None` if the key does not edit text.
pub fn edit(key: KeyPress) -> Option<InputRequest> {
    const NONE: Modifiers = Modifiers::NONE;
    const CONTROL: Modifiers = Modifiers::CONTROL;
    const ALT: Modifiers = Modifiers::ALT;

    Some(match (key.code, key.modifiers) {
        (KeyCode::Backspace, NONE) | (KeyCode::Char('h'), CONTROL) => InputRequest::DeletePrevChar,
        (KeyCode::Delete, NONE) => InputRequest::DeleteNextChar,
        (KeyCode::Left, NONE) | (KeyCode::Char('b'), CONTROL) => InputRequest::GoToPrevChar,
        (KeyCode::Left, CONTROL | ALT) | (KeyCode::Char('b'), ALT) => InputRequest::GoToPrevWord,
        (KeyCode::Right, NONE) | (KeyCode::Char('f'), CONTROL) => InputRequest::GoToNextChar,
        (KeyCode::Right, CONTROL | ALT) | (KeyCode::Char('f'), ALT) => InputRequest::GoToNextWord,
        (KeyCode::Char('u'), CONTROL) => InputRequest::DeleteLine,
        (KeyCode::Char('w'), CONTROL) | (KeyCode::Backspace, CONTROL | ALT) => InputRequest::DeletePrevWord,
        (KeyCode::Delete, CONTROL | ALT) | (KeyCode::Char('d'), ALT) => InputRequest::DeleteNextWord,
        (KeyCode::Char('k'), CONTROL) => InputRequest::DeleteTillEnd,
        (KeyCode::Char('y'), CONTROL) => InputRequest::Yank,
        (KeyCode::Char('a'), CONTROL) | (KeyCode::Home, NONE) => InputRequest::GoToStart,
        (KeyCode::Char('e'), CONTROL) | (KeyCode::End, NONE) => InputRequest::GoToEnd,
        (KeyCode::Char(character), NONE | Modifiers::ALT_GR) => InputRequest::InsertChar(character),
        _ => return None,
    })
}
