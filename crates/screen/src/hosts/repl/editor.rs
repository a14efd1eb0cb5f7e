//! The line editor of the prompt, with its history, completions and hints.

use std::borrow::Cow;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use crossbeam_channel::{Sender, bounded};
use raft_play_files::save::scalar::neutralised;
use raft_play_system::terminal::{disable_echo_and_line_buffering, set_resize_signal_accepted};
use rustyline::completion::Completer;
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::{Hint, Hinter};
use rustyline::history::FileHistory;
use rustyline::validate::Validator;
use rustyline::{CompletionType, Config, Context, Editor, Helper};

use super::input::{PROMPT, ReplInput, UnreadableLine};
use crate::draw::text::width;
use crate::hosts::terminal;
use crate::state::prompt::PASTE_LIMIT;

/// Number of earlier lines that the user can recall with `↑`.
const HISTORY_LINES: usize = 1000;
/// The values of `TERM` for which rustyline reads plain lines, and leaves the echo to the terminal.
const PLAIN_TERMINALS: [&str; 3] = ["dumb", "cons25", "emacs"];
/// Separates a line from its hint. It starts a comment, so the line still works if the user copies
/// it together with the hint.
const HINT_START: &str = "  # ";

pub(super) struct LineEditor {
    editor: Editor<EditorHelper, FileHistory>,
    /// `None` if the lines can't be kept for later sessions.
    history_file: Option<PathBuf>,
}

impl LineEditor {
    /// Creates an editor for the current thread. It requests completions and hints through
    /// `inputs`.
    pub(super) fn new(
        inputs: Sender<ReplInput>,
        mut history_file: Option<PathBuf>,
    ) -> rustyline::Result<Self> {
        // Without bracketed paste, each pasted line gets its own prompt and its own answer.
        let config = Config::builder()
            .auto_add_history(true)
            .max_history_size(HISTORY_LINES)?
            .completion_type(CompletionType::List)
            .bracketed_paste(false)
            .build();
        let mut editor = Editor::with_config(config)?;
        editor.set_helper(Some(EditorHelper { inputs }));

        if let Some(path) = &history_file {
            let is_loaded = create_file_if_missing(path).is_ok() && editor.load_history(path).is_ok();
            // Never write to a file that can't be read.
            if !is_loaded {
                history_file = None;
            }
        }

        set_resize_signal_accepted(true);
        Ok(Self { editor, history_file })
    }

    /// Shows the prompt and lets the user edit a line. Ctrl-C yields an empty line.
    pub(super) fn read_line(&mut self) -> ReplInput {
        let result = self.editor.readline(PROMPT);

        // A signal can end the program at any time, so store each line at once. Errors can be
        // ignored, because the automatic save in the same folder then fails too and warns the user.
        if let Some(path) = &self.history_file {
            let _ = self.editor.append_history(path);
        }

        match result {
            Ok(line) if line.len() > PASTE_LIMIT => ReplInput::Unreadable(UnreadableLine::TooLong),
            Ok(line) => ReplInput::Line(line),
            Err(ReadlineError::Interrupted | ReadlineError::Signal(_)) => ReplInput::Line(String::new()),
            Err(ReadlineError::Eof) => ReplInput::End,
            Err(ReadlineError::Io(error)) if error.kind() == io::ErrorKind::InvalidData => {
                ReplInput::Unreadable(UnreadableLine::Encoding)
            }
            Err(ReadlineError::Io(error)) => ReplInput::Failed(error),
            #[cfg(unix)]
            Err(ReadlineError::Errno(number)) => ReplInput::Failed(number.into()),
            Err(error) => ReplInput::Failed(io::Error::other(error)),
        }
    }
}

/// Turns off the terminal's echo, so that only the editor shows typed characters. Does nothing on
/// terminals that the editor doesn't support.
///
/// Call this on the thread that restores the terminal. On another thread, it could run after a
/// quick exit has already restored the terminal.
pub(super) fn disable_terminal_echo() {
    let terminal_type = std::env::var("TERM").unwrap_or_default().to_lowercase();
    if !PLAIN_TERMINALS.contains(&terminal_type.as_str()) {
        disable_echo_and_line_buffering();
    }
}

/// Creates an empty file and its folders, unless the file exists.
///
/// If rustyline created the history file, it would change the process's umask. That would also
/// affect a save on another thread.
fn create_file_if_missing(path: &Path) -> io::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    File::options().create(true).append(true).open(path)?;
    Ok(())
}

/// Asks the application for completions and hints, because they depend on the cluster.
struct EditorHelper {
    inputs: Sender<ReplInput>,
}

impl EditorHelper {
    /// Sends a request to the application's thread and waits for the reply. Returns the default
    /// value if the application has ended. `build_request` gets the channel for the reply.
    fn query_app<T: Default>(&self, build_request: impl FnOnce(Sender<T>) -> ReplInput) -> T {
        let (reply_sender, reply_receiver) = bounded(1);
        let _ = self.inputs.send(build_request(reply_sender));
        reply_receiver.recv().unwrap_or_default()
    }
}

impl Completer for EditorHelper {
    type Candidate = String;

    /// Returns the offset at which the command starts, and the completions that can replace it.
    fn complete(
        &self,
        line: &str,
        cursor: usize,
        _: &Context<'_>,
    ) -> rustyline::Result<(usize, Vec<String>)> {
        let prefix = line[..cursor].trim_start_matches([' ', ':']);
        let prefix_start = cursor - prefix.len();

        let completions =
            self.query_app(|reply_sender| ReplInput::CompletionRequest(prefix.to_owned(), reply_sender));

        // A pasted tab arrives as this key too. It must still separate two words.
        if completions.is_empty() && !prefix.is_empty() && !prefix.ends_with(' ') {
            return Ok((cursor, vec![" ".to_owned()]));
        }
        Ok((prefix_start, completions))
    }
}

/// A hint that previews the effect of a line. Unlike a `String` hint, `→` does not insert it.
struct EffectPreview(String);

impl Hint for EffectPreview {
    fn display(&self) -> &str {
        &self.0
    }

    fn completion(&self) -> Option<&str> {
        None
    }
}

impl Hinter for EditorHelper {
    type Hint = EffectPreview;

    fn hint(&self, line: &str, _: usize, _: &Context<'_>) -> Option<EffectPreview> {
        // Skip lines wider than the terminal. Each hint redraws the whole line, which would make a
        // long paste slow.
        if width(line) > terminal::columns()? {
            return None;
        }

        let command = line.trim_start_matches([' ', ':']).trim_end();
        let preview =
            self.query_app(|reply_sender| ReplInput::PreviewRequest(command.to_owned(), reply_sender))?;
        Some(EffectPreview(format!("{HINT_START}{}", neutralised(&preview))))
    }
}

impl Highlighter for EditorHelper {
    fn highlight_hint<'h>(&self, hint: &'h str) -> Cow<'h, str> {
        // These codes make the text faint.
        format!("\x1b[2m{hint}\x1b[22m").into()
    }
}

impl Helper for EditorHelper {}
impl Validator for EditorHelper {}
