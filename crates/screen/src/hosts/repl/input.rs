//! Reads lines on a separate thread, so that saves and signals need not wait for the user.

use std::io::{self, BufRead as _, IsTerminal as _, Read as _, Write as _};
use std::path::PathBuf;
use std::thread;

use crossbeam_channel::{Receiver, Sender, bounded};
use raft_play_files::save::text::decode_text;

use super::editor::{LineEditor, disable_terminal_echo};
use crate::state::prompt::PASTE_LIMIT;

pub(super) const PROMPT: &str = "raft> ";

/// A message from the reader thread to the REPL loop.
pub(super) enum ReplInput {
    Line(String),
    Unreadable(UnreadableLine),
    /// The user has pressed Tab after this text. The reader waits for its completions.
    CompletionRequest(String, Sender<Vec<String>>),
    /// The user has edited the line to this text. The reader waits for a preview of its effect, or
    /// for `None` if it needs no preview.
    PreviewRequest(String, Sender<Option<String>>),
    /// The end of a pipe, or `Ctrl-D`.
    End,
    Failed(io::Error),
}

#[derive(Debug, thiserror::Error)]
pub(super) enum UnreadableLine {
    #[error("A line can have up to {PASTE_LIMIT} bytes")]
    TooLong,
    #[error("This line is not UTF-8. Convert the input to that encoding")]
    Encoding,
}

/// A thread that reads one line per request, so that its prompt always follows the last reply.
pub(super) struct LineReaderThread {
    requests: Sender<()>,
    pub(super) inputs: Receiver<ReplInput>,
}

impl LineReaderThread {
    /// Starts the thread. It shows a prompt only in an interactive session.
    pub(super) fn start(is_interactive: bool, history_file: Option<PathBuf>) -> io::Result<Self> {
        let (requests, request_receiver) = bounded(1);
        let (input_sender, inputs) = bounded(1);

        // If the output is redirected, the editor would write its control sequences into that file.
        let can_edit = is_interactive && io::stdout().is_terminal();
        if can_edit {
            disable_terminal_echo();
        }

        let serve_requests = move || {
            let mut editor = if can_edit {
                LineEditor::new(input_sender.clone(), history_file).ok()
            } else {
                None
            };

            for () in request_receiver {
                let input = if let Some(editor) = &mut editor {
                    editor.read_line()
                } else {
                    if is_interactive {
                        let _ = write!(io::stderr(), "{PROMPT}");
                    }
                    read_line_without_editor()
                };

                // Sending fails once the REPL loop has ended.
                let Ok(()) = input_sender.send(input) else { return };
            }
        };
        thread::Builder::new()
            .name("input".to_owned())
            .spawn(serve_requests)?;
        Ok(Self { requests, inputs })
    }

    /// Asks the thread to read the next line, which then arrives in `inputs`.
    pub(super) fn request_line(&self) {
        // If the thread has ended, receiving from `inputs` reports that.
        let _ = self.requests.send(());
    }
}

/// Reads a line of up to [`PASTE_LIMIT`] bytes from standard input.
fn read_line_without_editor() -> ReplInput {
    // Read one byte more than the limit, to detect a line that is too long.
    let mut limited_stdin = io::stdin().lock().take(PASTE_LIMIT as u64 + 1);
    let mut bytes = Vec::new();

    match limited_stdin.read_until(b'\n', &mut bytes) {
        Ok(0) => ReplInput::End,
        Ok(length) if length > PASTE_LIMIT => ReplInput::Unreadable(UnreadableLine::TooLong),
        Ok(_) => match decode_text(&bytes) {
            Ok(line) => ReplInput::Line(line),
            Err(_) => ReplInput::Unreadable(UnreadableLine::Encoding),
        },
        Err(error) => ReplInput::Failed(error),
    }
}
