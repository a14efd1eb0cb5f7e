//! The handlers that also need the [`UserActivity`](crate::activity::UserActivity).
//!
//! They are functions like those in `handlers`, and may call these.

pub(crate) mod lecture;
pub(crate) mod recovery;
pub(crate) mod refresh;
pub(crate) mod sharing;
pub(crate) mod slides;
pub(crate) mod time;
