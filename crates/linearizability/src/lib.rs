//! Linearizability: checks whether the answers that clients got could come from a single copy of
//! the state that executes one operation after the other.
//!
//! This crate can be used alone and knows nothing of Raft. The input is a [`History`]: the
//! operations of all clients, with the times of calls and answers. The output is a [`Report`]. A
//! history is linearizable if each operation can be assigned one moment between its call and its
//! answer, so that a store that executes the operations at these moments gives the same answers
//! (Herlihy and Wing, "Linearizability: a correctness condition for concurrent objects", 1990).
//!
//! ```
//! use linearizability::{Action, Answer, History, Limits, Operation, Verdict, judge};
//! let client = |process, called, action, until, answer| {
//!     Operation::of(process, "x", action).called(called).answered(until, answer)
//! };
//! let mut history = History::default();
//! history.operations.push(client(1, 0, Action::Set("1".into()), 10, Answer::Done));
//! history.operations.push(client(2, 20, Action::Get, 30, Answer::Value(Some("1".into()))));
//! assert_eq!(judge(&history, Limits::default()).verdict(), Verdict::Linearizable);
//! history.operations.push(client(2, 40, Action::Get, 50, Answer::Value(None)));
//! assert_eq!(judge(&history, Limits::default()).verdict(), Verdict::NotLinearizable);
//! ```
//!
//! [`search()`] works with any data type that implements [`Model`]. An operation with an unknown
//! outcome can take effect once at any time after its call, or never. An operation that is known to
//! have had no effect does not belong in the history.

mod blame;
mod depth_first;
mod explain;
mod future_needs;
mod history;
mod judge;
mod key_value;
mod list;
mod memo;
mod model;
mod outlook;
mod picture;
mod pieces;
mod read;
mod replay;
mod search;
mod shrink;
#[cfg(test)]
mod tests;
mod unknown_sets;
mod window;
mod words;

pub use explain::{tell, tell_briefly, tell_stretch};
pub use history::{Action, Answer, AnswerMismatch, History, Moment, Operation, Outcome};
pub use judge::{Failure, Report, Undecided, Verdict, judge};
pub use model::{Certainty, Model, Part};
pub use picture::svg;
#[cfg(feature = "json")]
pub use read::json_text;
pub use read::{Form, HISTORY_VERSION, ReadError, read, read_listing_skipped, ron_text};
pub use search::{Call, Finding, Limits, Stuck, search};
pub use shrink::{Stretch, shorten};
