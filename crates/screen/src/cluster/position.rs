//! The position in time: the current moment, the known future, and the branches of the run.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::BranchId;

/// The position of the view in the history of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Journey {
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
pub static PRESENT: Journey = Journey::present(BranchId::MAIN);

impl Journey {
    /// Returns the branch that the current one left. For the first run, returns the newest branch.
    /// Returns `None` if there is only one.
    pub fn other_branch(&self) -> Option<BranchId> {
        let current = self.branches.iter().find(|row| row.id == self.branch)?;
        let left = current.from.map(|(branch, _)| branch);
        left.or_else(|| self.branches.last().map(|row| row.id))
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

    /// Returns how many of the `lines` lines of the story are in the past.
    pub fn passed(&self, lines: usize) -> usize {
        self.past.map_or(lines, |past| past.passed.min(lines))
    }

    /// Returns the index of the current line of the story, or `None` before the first line.
    pub fn here(&self, lines: usize) -> Option<usize> {
        self.cursor
            .filter(|line| *line < lines)
            .or_else(|| self.passed(lines).checked_sub(1))
    }
}

impl BranchRow {
    /// Describes where the branch begins and ends.
    pub fn words(&self) -> String {
        match self.from {
            None => format!("the first run, ends at {} s", self.end),
            Some((from, at)) => format!("leaves {from} at {at} s, ends at {} s", self.end),
        }
    }
}
