//! The windows, and their state that [`Overlay`] has no room for, because that type is released and
//! can't grow.
//!
//! `view.overlay` alone says which window is open. The state of a closed window is stale. So it is
//! reset when the window opens, or read through a method that looks at the overlay first.

pub(crate) mod command_palette;
pub(crate) mod input;
mod open_dialog;
mod routing;
mod save_dialog;
mod search;
pub(crate) mod why;

use std::collections::BTreeMap;

use self::open_dialog::OpenDialogState;
use crate::describe::why::RowExplanation;
use crate::state::overlay::Mode;
use crate::state::prompt::History;
use crate::state::search::SearchSession;
use crate::state::view::Overlay;

/// The private state of each window.
#[derive(Default)]
pub(crate) struct WindowStates {
    open_dialog: OpenDialogState,
    /// True while the save dialog suggests the earlier save's name, and the user hasn't edited it.
    is_name_offered: bool,
    /// The chain of causes that goes with the latest [`Overlay::Why`], whose line is the chosen step.
    explanation: Option<RowExplanation>,
    /// The latest search of the help or of the open dialog. While it is shown, it handles the
    /// selection in place of its window.
    pub(super) search: Option<SearchSession>,
    /// The window that the palette has replaced. `:export` shows it again.
    behind_palette: Option<Overlay>,
    /// True while the user types an answer after selecting its question in the task panel.
    is_answering_from_panel: bool,
    /// The lines that were entered in each prompt. They are kept when the prompt closes.
    input_histories: BTreeMap<Mode, History>,
}
