//! The `past` field of a save: the run's start and commands, from which it can be replayed.

use std::collections::BTreeSet;

use raft_simulator::playground::{MachineVtable, Moment, TimedCommand};
use ron::value::RawValue;
use serde::{Deserialize, Serialize};

use super::super::joined::can_join_previous_command;
use super::super::past::{Begun, Past, PastBranch, Pose, Position};
use super::super::scalar::{List, Seconds, is_default, neutralised};
use super::super::script::{ScriptLineFile, needs_latest_version};
use super::super::to_file::required_save_version;
use super::super::{
    Fingerprint, JOINED_VERSION, PAST_VERSION, POSE_VERSION, SAVE_VERSION, SCENES, SaveError,
    parse_save_file, render_without_comments, validate_and_build_save,
};
use super::LIST_LENGTH_MAX;

/// The screen keeps up to 50 branches, plus any that other branches fork from.
const BRANCHES_MAX: usize = 10_000;

/// The stored form of a [`Past`] and its [`Pose`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Past", deny_unknown_fields)]
pub(in crate::save) struct PastFile {
    branches: List<BranchFile, BRANCHES_MAX>,
    /// The position on the screen. By default the end of the last branch.
    #[serde(default, skip_serializing_if = "is_default")]
    shown: Option<PositionFile>,
    #[serde(default, skip_serializing_if = "is_default")]
    undone: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    bookmarks: List<(String, PositionFile), LIST_LENGTH_MAX>,
    #[serde(default, skip_serializing_if = "is_default")]
    note: usize,
    #[serde(default, skip_serializing_if = "is_default")]
    answered: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    running: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    redo: List<PositionFile, LIST_LENGTH_MAX>,
    /// Commands that were typed on the same line as the previous command. Each is identified by its
    /// branch and by the number of commands before it.
    #[serde(default, skip_serializing_if = "is_default")]
    joined: List<(usize, usize), LIST_LENGTH_MAX>,
    start: StartFile,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Start", deny_unknown_fields)]
enum StartFile {
    New { nodes: u64, seed: u64 },
    Scene { name: String, revision: u32 },
    Save { state: Box<RawValue> },
    Task,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Branch", deny_unknown_fields)]
struct BranchFile {
    #[serde(default, skip_serializing_if = "is_default")]
    from: Option<PositionFile>,
    commands: List<ScriptLineFile, LIST_LENGTH_MAX>,
    until: Seconds,
    #[serde(default, skip_serializing_if = "is_default")]
    after: u32,
    #[serde(default, skip_serializing_if = "is_default")]
    reached: Option<Fingerprint>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Position", deny_unknown_fields)]
struct PositionFile {
    branch: usize,
    at: Seconds,
    /// Number of events at this time.
    after: u32,
    /// Number of commands since the start.
    commands: usize,
}

impl From<Position> for PositionFile {
    fn from(Position { branch, moment }: Position) -> Self {
        Self {
            branch,
            at: Seconds::from_time(moment.at),
            after: moment.after,
            commands: moment.commands,
        }
    }
}

impl PositionFile {
    /// Converts to a [`Position`]. Fails if the branch doesn't exist or ends before this moment.
    fn to_position(self, branches: &[PastBranch]) -> Result<Position, String> {
        let branch = self.branch;
        let moment = Moment {
            at: self.at.to_virtual_time(),
            after: self.after,
            commands: self.commands,
        };

        match branches.get(branch) {
            Some(PastBranch { end, .. }) if moment <= *end && moment.commands <= end.commands => {
                Ok(Position { branch, moment })
            }
            Some(_) | None => Err(format!("branch {branch} has no such moment at {} s", moment.at)),
        }
    }
}

fn end_of_last_branch(branches: &[PastBranch]) -> Option<Position> {
    let last_branch = branches.last()?;
    Some(Position {
        branch: branches.len() - 1,
        moment: last_branch.end,
    })
}

impl BranchFile {
    fn from_branch(branch: &PastBranch) -> Self {
        Self {
            from: branch.from.map(PositionFile::from),
            commands: branch
                .commands
                .iter()
                .cloned()
                .map(ScriptLineFile::from)
                .collect(),
            until: Seconds::from_time(branch.end.at),
            after: branch.end.after,
            reached: branch.reached,
        }
    }

    /// Converts to a [`PastBranch`]. Every branch but the first must fork from an earlier one.
    fn into_branch(self, earlier_branches: &[PastBranch]) -> Result<PastBranch, String> {
        let fork_point = match self.from {
            Some(position) => Some(position.to_position(earlier_branches)?),
            None if earlier_branches.is_empty() => None,
            None => return Err(format!("branch {} has no `from`", earlier_branches.len())),
        };

        // A moment counts commands from the start of the run, not from the fork.
        let commands: Vec<TimedCommand> = self.commands.into_iter().map(TimedCommand::from).collect();
        let commands_before_fork = fork_point.map_or(0, |position| position.moment.commands);
        let end = Moment {
            at: self.until.to_virtual_time(),
            after: self.after,
            commands: commands_before_fork + commands.len(),
        };

        Ok(PastBranch {
            from: fork_point,
            commands,
            end,
            reached: self.reached,
        })
    }
}

impl StartFile {
    /// Converts the starting point of a run. `None` means the start of the task being solved.
    fn from_start(start: Option<&Begun>, vtable: &MachineVtable) -> Result<Self, SaveError> {
        Ok(match start {
            None => Self::Task,
            Some(&Begun::Fresh { nodes, seed }) => Self::New { nodes, seed },
            Some(Begun::Shipped(name)) => {
                let (name, revision) = SCENES.split(name);
                Self::Scene {
                    name: name.to_owned(),
                    revision,
                }
            }
            Some(Begun::Save(save)) => {
                let text = render_without_comments(save, u64::MAX, vtable)?;
                let state = RawValue::from_boxed_ron(text.into())
                    .map_err(|error| SaveError::Unsavable(error.to_string()))?;
                Self::Save {
                    state: state.trim_boxed(),
                }
            }
        })
    }

    /// Converts to the starting point of a run, parsing the embedded save if there is one.
    /// Returns `None` for the start of the task being solved.
    fn into_start(self, vtable: &'static MachineVtable) -> Result<Option<Begun>, SaveError> {
        Ok(match self {
            Self::Task => None,
            Self::New { nodes, seed } => Some(Begun::Fresh { nodes, seed }),
            Self::Scene { name, revision } => {
                Some(Begun::Shipped(SCENES.name_of(&neutralised(&name), revision)))
            }
            Self::Save { state } => {
                let text = state.get_ron();
                let name_in_errors = "its start";
                let file = parse_save_file(text, name_in_errors)?;
                let save = validate_and_build_save(file, text, name_in_errors, vtable)?;
                Some(Begun::Save(Box::new(save)))
            }
        })
    }
}

impl PastFile {
    /// Converts a run's past and the screen's pose. Fails if the run started from a save that
    /// exceeds the format's limits.
    pub(in crate::save) fn from_past(
        past: &Past,
        pose: &Pose,
        vtable: &MachineVtable,
    ) -> Result<Self, SaveError> {
        let start = StartFile::from_start(past.start.as_ref(), vtable)?;

        let is_showing_end = Some(past.shown) == end_of_last_branch(&past.branches);
        let shown = if is_showing_end {
            None
        } else {
            Some(past.shown.into())
        };
        let bookmarks = past
            .bookmarks
            .iter()
            .map(|(name, position)| (name.clone(), PositionFile::from(*position)))
            .collect();

        // A program can replace a run's past but keep its pose, so drop commands that don't exist.
        let joined = pose
            .joined
            .iter()
            .copied()
            .filter(|command| can_join_previous_command(*command, past))
            .collect();

        Ok(Self {
            branches: past.branches.iter().map(BranchFile::from_branch).collect(),
            shown,
            undone: past.is_undone,
            bookmarks,
            note: past.note,
            answered: past.is_answered,
            running: pose.is_running,
            redo: pose.redo.iter().copied().map(PositionFile::from).collect(),
            joined,
            start,
        })
    }

    /// Returns the lowest format version that can express this past. `self` must have been created
    /// from `past`.
    pub(in crate::save) fn required_format_version(&self, past: &Past) -> u64 {
        let mut commands = past.branches.iter().flat_map(|branch| &branch.commands);
        let version = if commands.any(|timed| needs_latest_version(&timed.command)) {
            SAVE_VERSION
        } else if !self.joined.is_empty() {
            JOINED_VERSION
        } else if self.running || !self.redo.is_empty() {
            POSE_VERSION
        } else {
            PAST_VERSION
        };

        // A save that is embedded as the start may need a later version.
        match &past.start {
            Some(Begun::Save(start)) => version.max(required_save_version(start, MachineVtable::key_value())),
            Some(Begun::Fresh { .. } | Begun::Shipped(_)) | None => version,
        }
    }

    /// Converts to a [`Past`] and a [`Pose`]. Fails unless there is a first branch, every other
    /// branch forks from an earlier one, and every position lies within its branch.
    pub(in crate::save) fn into_past(self, vtable: &'static MachineVtable) -> Result<(Past, Pose), String> {
        let mut branches = Vec::new();
        for branch_file in self.branches {
            let branch = branch_file.into_branch(&branches)?;
            branches.push(branch);
        }
        let start = self.start.into_start(vtable).map_err(|error| error.to_string())?;

        // Check every position against the branches.
        let shown_position = match self.shown {
            Some(position) => Some(position.to_position(&branches)?),
            None => end_of_last_branch(&branches),
        };
        let mut redo = Vec::new();
        for position in self.redo {
            redo.push(position.to_position(&branches)?);
        }
        let shown = shown_position.ok_or("it has no branch")?;
        let mut bookmarks = Vec::new();
        for (name, position) in self.bookmarks {
            bookmarks.push((neutralised(&name), position.to_position(&branches)?));
        }

        let past = Past {
            start,
            branches,
            shown,
            is_undone: self.undone,
            bookmarks,
            note: self.note,
            is_answered: self.answered,
        };

        let joined: BTreeSet<(usize, usize)> = self.joined.into_iter().collect();
        if let Some(command) = joined
            .iter()
            .find(|command| !can_join_previous_command(**command, &past))
        {
            return Err(format!(
                "`joined` has {command:?}, which is not a command that continues a line"
            ));
        }

        let pose = Pose {
            is_running: self.running,
            redo,
            joined,
        };
        Ok((past, pose))
    }
}
