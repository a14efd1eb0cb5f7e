//! Opens the windows, and handles their input.
//!
//! A window's state is in its [`Overlay`](crate::state::overlay::Overlay), so a closed window leaves nothing
//! behind.

pub(crate) mod command_palette;
pub(crate) mod input;
mod open_dialog;
pub(crate) mod routing;
mod save_dialog;
pub(crate) mod search;
pub(crate) mod why;

use std::collections::BTreeMap;

use crate::state::overlay::Mode;
use crate::state::prompt::History;

/// The lines that were entered in each prompt. They are kept when the prompt closes.
pub(crate) type InputHistories = BTreeMap<Mode, History>;
