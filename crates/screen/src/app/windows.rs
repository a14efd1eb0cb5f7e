//! The state of the windows that [`Overlay`] has no room for, because that type is released and
//! can't grow.
//!
//! `view.overlay` alone says which window is open. The state of a closed window is stale. So it is
//! reset when the window opens, or read through a method that looks at the overlay first.

pub(crate) mod command_palette;
pub(crate) mod input;
pub(crate) mod open_dialog;
mod routing;
pub(crate) mod save_dialog;
pub(crate) mod search;
pub(crate) mod why;

use std::collections::BTreeMap;

use self::open_dialog::OpenDialogState;
use self::save_dialog::SaveDialogState;
use crate::describe::why::RowExplanation;
use crate::state::overlay::Mode;
use crate::state::prompt::History;
use crate::state::search::SearchSession;
use crate::state::view::Overlay;

/// The private state of each window.
#[derive(Default)]
pub(crate) struct WindowStates {
    open_dialog: OpenDialogState,
    pub(super) save_dialog: SaveDialogState,
    /// The chain of causes that goes with the latest [`Overlay::Why`], whose line is the chosen step.
    explanation: Option<RowExplanation>,
    /// The latest search of the help or of the open dialog. While it is shown, it handles the
    /// selection in place of its window.
    pub(super) search: Option<SearchSession>,
    /// The window that the palette has replaced. `:export` shows it again.
    pub(super) behind_palette: Option<Overlay>,
    /// True while the user types an answer after selecting its question in the task panel.
    is_answering_from_panel: bool,
    /// The lines that were entered in each prompt. They are kept when the prompt closes.
    pub(super) input_histories: BTreeMap<Mode, History>,
}

impl WindowStates {
    /// Prepares the window of `mode`, which an `Action::Ask` has just opened in place of
    /// `previous`.
    pub(super) fn prepare_prompt(&mut self, mode: Mode, previous: Option<Overlay>) {
        // `:export` restores the window behind the palette, but a text prompt isn't worth
        // exporting.
        self.behind_palette = previous.filter(|overlay| overlay.input().is_none());

        if let Some(history) = self.input_histories.get_mut(&mode) {
            history.restart();
        }
    }
}
