//! The `# recorded` comment, or stamp, which detects that a later release plays a block differently.
//!
//! A condition such as `until S2 leads` keeps its meaning if the simulator changes, but a time does
//! not. So each recorded block has the state that it must reach. An author who edits the commands
//! wants another state, so the stamp is valid only for the recorded commands.

use std::fmt;

use raft_simulator::playground::ClusterView;

use super::markdown::CommandBlockLine;
use crate::save::Fingerprint;

const STAMP_PREFIX: &str = "# recorded ";
/// The end of a new stamp. It tells new recordings from old ones, so that a doubtful line that an
/// author adds to a new recording is refused.
const SUFFIX: &str = "-3";
/// The end of a stamp of 0.2.0. Earlier stamps have no suffix.
const SUFFIX_OF_0_2_0: &str = "-2";

/// True if `text` has a stamp that 0.1.10 or an earlier release has written.
pub(super) fn has_former_stamp(text: &str) -> bool {
    list_stamp_lines(text).any(|line| !line.ends_with(SUFFIX) && !line.ends_with(SUFFIX_OF_0_2_0))
}

/// True if `text` has a stamp of a release that accepted ambiguous lines, such as `write a=1;`.
pub(super) fn may_have_recorded_ambiguous_lines(text: &str) -> bool {
    list_stamp_lines(text).any(|line| !line.ends_with(SUFFIX))
}

fn list_stamp_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines()
        .map(str::trim_end)
        .filter(|line| CommandBlockChecksum::parse(line).is_some())
}

/// A running hash of all command lines since a cluster started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct CommandLinesHash(u64);

/// The content of a stamp: hashes of the commands up to the end of a block, and of their result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CommandBlockChecksum {
    lines_hash: CommandLinesHash,
    state_hash: u64,
}

impl CommandLinesHash {
    /// Mixes the text of each line into the hash.
    pub(super) fn add_lines(&mut self, lines: &[CommandBlockLine]) {
        for line in lines {
            let hash_and_line = format!("{} {}", self.0, line.text);
            self.0 = Fingerprint::from_text(&hash_and_line).number();
        }
    }
}

impl CommandBlockChecksum {
    pub(super) fn new(lines_hash: CommandLinesHash, cluster: &ClusterView) -> Self {
        Self {
            lines_hash,
            state_hash: Fingerprint::of(cluster).number(),
        }
    }

    /// Parses a line such as `# recorded 1a2b3c4d-5e6f7a8b`. Returns `None` for any other line.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let hashes = line.trim().strip_prefix(STAMP_PREFIX)?;
        let hashes = [SUFFIX, SUFFIX_OF_0_2_0]
            .into_iter()
            .find_map(|suffix| hashes.strip_suffix(suffix))
            .unwrap_or(hashes);
        let (lines_hex, state_hex) = hashes.split_once('-')?;
        Some(Self {
            lines_hash: CommandLinesHash(u64::from_str_radix(lines_hex, 16).ok()?),
            state_hash: u64::from_str_radix(state_hex, 16).ok()?,
        })
    }

    /// True if the same commands have led to a different state.
    pub(super) fn contradicts(self, other: Self) -> bool {
        self.lines_hash == other.lines_hash && self.state_hash != other.state_hash
    }
}

impl fmt::Display for CommandBlockChecksum {
    /// Writes e.g. `# recorded 1a2b3c4d-5e6f7a8b-3`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{STAMP_PREFIX}{:08x}-{:08x}{SUFFIX}",
            self.lines_hash.0, self.state_hash
        )
    }
}
