//! Logs of other implementations of Raft, for `raft-play replay`. `docs/REPLAY.md` describes them.
//!
//! A log has one line per event, either in the JSON protocol for programs or in the format of a
//! known library. With a [`Mapping`], regular expressions translate the lines of any other log.

mod builder;
mod etcd;
mod file;
mod libraries;
pub mod logs;
mod mapping;
mod names;
mod order;
mod outline;
mod pairing;
#[expect(missing_docs, reason = "only the command line uses it")]
pub mod suspicion;
mod time;
mod words;

pub use self::mapping::Mapping;

use raft_simulator::explain::phrases::shorten;

/// Maximum length of a line that an error quotes, in characters.
const QUOTED_LENGTH: usize = 200;

/// Why a log can't be read.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// The file can't be read.
    #[error("{path}: {problem}")]
    File {
        /// The path of the file.
        path: String,
        /// The reason.
        problem: String,
    },
    /// A line is wrong.
    #[error("{path}, line {line}: {problem}\n  {text}")]
    Line {
        /// The path of the file.
        path: String,
        /// Number of the line, from 1.
        line: usize,
        /// Description of the problem, and a remedy.
        problem: String,
        /// The beginning of the line.
        text: String,
    },
}

/// Cuts a line off with `…` after `QUOTED_LENGTH` characters, and removes control characters.
fn shorten_for_quoting(line: &str) -> String {
    let mut text = shorten(line, QUOTED_LENGTH);
    text.retain(|character| !character.is_control());
    text
}
