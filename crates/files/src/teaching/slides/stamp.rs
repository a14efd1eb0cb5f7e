//! The comment by which a recorded block notices that a later release plays it differently.
//!
//! A condition such as `until S2 leads` keeps its meaning if the simulator changes, but a time does not. So a
//! block that waits for a time names the state that it must reach. An author who edits the commands wants
//! another state, so the stamp is valid only for the recorded ones.

use std::fmt;

use raft_simulator::playground::ClusterView;

use super::markdown::CommandBlockLine;
use crate::save::Fingerprint;

const PREFIX: &str = "# recorded ";

/// A hash of all lines since a cluster began.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct CommandLinesHash(u64);

/// The commands up to the end of a block, and their result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CommandBlockChecksum {
    transcript: CommandLinesHash,
    state: u64,
}

impl CommandLinesHash {
    pub(super) fn add(&mut self, lines: &[CommandBlockLine]) {
        for line in lines {
            self.0 = Fingerprint::of_text(&format!("{} {}", self.0, line.text)).number();
        }
    }
}

impl CommandBlockChecksum {
    pub(super) fn new(transcript: CommandLinesHash, cluster: &ClusterView) -> Self {
        Self {
            transcript,
            state: Fingerprint::of(cluster).number(),
        }
    }

    /// Returns `None` for any other line.
    pub(super) fn in_line(line: &str) -> Option<Self> {
        let (transcript, state) = line.trim().strip_prefix(PREFIX)?.split_once('-')?;
        Some(Self {
            transcript: CommandLinesHash(u64::from_str_radix(transcript, 16).ok()?),
            state: u64::from_str_radix(state, 16).ok()?,
        })
    }

    /// True if the same commands have led to another state.
    pub(super) fn contradicts(self, other: Self) -> bool {
        self.transcript == other.transcript && self.state != other.state
    }
}

impl fmt::Display for CommandBlockChecksum {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{PREFIX}{:08x}-{:08x}", self.transcript.0, self.state)
    }
}
