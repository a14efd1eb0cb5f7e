//! The handlers of actions that need the `Workspace` and the `UserActivity`.

pub(crate) mod hand_in;
pub(crate) mod lecture;
pub(crate) mod recovery;
pub(crate) mod refresh;
pub(crate) mod sharing;
pub(crate) mod slides;
pub(crate) mod time;
