//! The input that a window gets, and the requests that it returns.

use raft_consensus::types::NodeId;
use raft_play_files::save::Overwrite;
use tui_input::{Input, InputRequest};

use crate::cluster::story::TimeDirection;
use crate::input::palette::CommandFeedback;
use crate::state::action::{Action, TypedLine};
use crate::state::opening::Opening;
use crate::state::prompt;
use crate::state::view::Palette;

/// Input for an overlay.
pub(crate) enum OverlayInput<'a> {
    /// Moves the selection.
    MoveSelection(TimeDirection),
    /// Changes the typed line.
    EditLine(LineEdit<'a>),
    /// A click on a server.
    ClickServer(NodeId),
    /// A click on a row.
    ClickRow(usize),
    /// Confirms the overlay.
    Confirm,
}

/// A change of the typed line.
pub(crate) enum LineEdit<'a> {
    /// A key press.
    Key(InputRequest),
    /// Pasted text.
    Paste(&'a str),
}

impl LineEdit<'_> {
    /// Applies this edit to the typed line.
    pub(super) fn apply_to(self, line: &mut Input) {
        match self {
            Self::Key(request) => {
                line.handle(request);
            }
            Self::Paste(text) => prompt::paste(line, text),
        }
    }
}

/// A request from a window or the mouse to the dispatcher.
#[must_use]
pub(crate) enum FollowUp {
    /// Dispatches the action of a clicked key.
    Dispatch(Action),
    /// Executes the line of the palette.
    RunLine(TypedLine, Box<ClosedPalette>),
    Open(Opening),
    /// Opens a search result by executing this line.
    VisitSearchResult(String),
    /// Saves the cluster under this name.
    Save(String, Overwrite),
}

/// The palette while its line is being executed. It opens again if the line is refused.
pub(crate) struct ClosedPalette {
    pub(super) palette: Palette,
    pub(super) feedback: CommandFeedback,
}
