//! The position in time: the current moment, the known future, and the branches of the run.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::BranchId;

/// The position of the view in the history of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryPosition {
    /// The line of the story that the user went to, by index. `None` means the last line up to now.
    pub cursor: Option<usize>,
    /// The known future. `None` at the end of the branch.
    pub past: Option<Past>,
    /// The current branch.
    pub branch: BranchId,
    /// All branches, the first run first. Empty if there is only one.
    pub branches: Vec<BranchRow>,
    /// The bookmarks, in order of time.
    pub bookmarks: Vec<(String, VirtualTime)>,
}

/// A position before the end of the branch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Past {
    /// The number of story lines up to now.
    pub passed: usize,
    /// The end of the branch.
    pub end: VirtualTime,
}

/// A row in the list of branches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BranchRow {
    /// The name of the branch.
    pub id: BranchId,
    /// The branch and the time at which this branch begins. `None` for the first run.
    pub from: Option<(BranchId, VirtualTime)>,
    /// The time at which the branch ends.
    pub end: VirtualTime,
}

/// The position in a run without branches, at its end.
pub static PRESENT: HistoryPosition = HistoryPosition::present(BranchId::MAIN);

impl HistoryPosition {
    /// Returns the parent of the current branch. For the first run, returns the newest branch.
    /// Returns `None` if there is only one branch.
    pub fn other_branch(&self) -> Option<BranchId> {
        let current = self.branches.iter().find(|row| row.id == self.branch)?;
        match current.from {
            Some((parent, _)) => Some(parent),
            None => self.branches.last().map(|newest| newest.id),
        }
    }

    /// Returns the position at the end of a branch, without other branches and bookmarks.
    pub const fn present(branch: BranchId) -> Self {
        Self {
            cursor: None,
            past: None,
            branch,
            branches: Vec::new(),
            bookmarks: Vec::new(),
        }
    }

    /// Returns how many of the story's `line_count` lines have happened by the current moment.
    pub fn passed(&self, line_count: usize) -> usize {
        match self.past {
            Some(past) => past.passed.min(line_count),
            None => line_count,
        }
    }

    /// Returns the index of the current line in a story with `line_count` lines: the line under the
    /// cursor, or else the last one that has happened. Returns `None` before the first line.
    pub fn here(&self, line_count: usize) -> Option<usize> {
        match self.cursor {
            Some(line) if line < line_count => Some(line),
            _ => self.passed(line_count).checked_sub(1),
        }
    }
}

impl BranchRow {
    /// Describes where the branch begins and ends, e.g. `the first run, ends at 2.500 s`.
    pub fn words(&self) -> String {
        match self.from {
            None => format!("the first run, ends at {} s", self.end),
            Some((parent, fork_time)) => format!("leaves {parent} at {fork_time} s, ends at {} s", self.end),
        }
    }
}
