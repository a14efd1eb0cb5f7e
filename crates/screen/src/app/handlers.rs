//! The handlers of actions that need only the `Workspace`. They are functions, so their signatures
//! show that none can change the activity or dispatch an action.

pub(crate) mod commands;
pub(crate) mod dialogs;
pub(crate) mod exports;
pub(crate) mod homework;
pub(crate) mod links;
pub(crate) mod log_cursor;
pub(crate) mod messages;
pub(crate) mod panes;
pub(crate) mod quitting;
pub(crate) mod reachability;
pub(crate) mod refusal;
pub(crate) mod saving;
pub(crate) mod travel;
