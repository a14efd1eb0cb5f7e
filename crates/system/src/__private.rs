//! Items for the other crates of raft-play. They are not public API and can change in any release.

pub use raft_play_syntax::__private::{format_command, join_nested_command, quote_for_shell};

pub use crate::job::{can_shell_resume_job, stop_job};
pub use crate::terminal::{TerminalModes, disable_echo_and_line_buffering, set_resize_signal_accepted};
