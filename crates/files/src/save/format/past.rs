//! The field `past` of a save.

use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{Moment, TimedCommand};
use ron::value::RawValue;
use serde::{Deserialize, Serialize};

use super::super::joined::fits;
use super::super::past::{Begun, Past, PastBranch, Pose, Position};
use super::super::scalar::{List, Seconds, is_default, neutralised};
use super::super::script::ScriptLineFile;
use super::super::to_file::version_of;
use super::super::{
    Fingerprint, PAST_VERSION, POSE_VERSION, SAVE_VERSION, SCENES, SaveError, bare_text, file_of, save_of,
};
use super::MANY;

/// The screen keeps up to 50 branches, and more only while other branches begin in them.
const BRANCHES_MOST: usize = 10_000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Past", deny_unknown_fields)]
pub(in crate::save) struct PastFile {
    branches: List<BranchFile, BRANCHES_MOST>,
    /// By default the end of the last branch.
    #[serde(default, skip_serializing_if = "is_default")]
    shown: Option<PositionFile>,
    #[serde(default, skip_serializing_if = "is_default")]
    undone: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    bookmarks: List<(String, PositionFile), MANY>,
    #[serde(default, skip_serializing_if = "is_default")]
    note: usize,
    #[serde(default, skip_serializing_if = "is_default")]
    answered: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    running: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    redo: List<PositionFile, MANY>,
    /// The commands that continue a line: their branch, and the number of commands before them.
    #[serde(default, skip_serializing_if = "is_default")]
    joined: List<(usize, usize), MANY>,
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
    commands: List<ScriptLineFile, MANY>,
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
            at: Seconds::at(moment.at),
            after: moment.after,
            commands: moment.commands,
        }
    }
}

impl PositionFile {
    fn within(self, branches: &[PastBranch]) -> Result<Position, String> {
        let Self {
            branch,
            at,
            after,
            commands,
        } = self;
        let moment = Moment {
            at: at.instant(),
            after,
            commands,
        };
        match branches.get(branch) {
            Some(PastBranch { end, .. }) if moment <= *end && commands <= end.commands => {
                Ok(Position { branch, moment })
            }
            Some(_) | None => Err(format!("branch {branch} has no such moment at {} s", moment.at)),
        }
    }
}

fn last_position(branches: &[PastBranch]) -> Option<Position> {
    branches.last().map(|last| Position {
        branch: branches.len() - 1,
        moment: last.end,
    })
}

impl PastFile {
    pub(in crate::save) fn of(past: &Past, pose: &Pose, vtable: &MachineVtable) -> Result<Self, SaveError> {
        let branch = |branch: &PastBranch| BranchFile {
            from: branch.from.map(PositionFile::from),
            commands: branch
                .commands
                .iter()
                .cloned()
                .map(ScriptLineFile::from)
                .collect(),
            until: Seconds::at(branch.end.at),
            after: branch.end.after,
            reached: branch.reached,
        };
        let start = match &past.start {
            None => StartFile::Task,
            &Some(Begun::Fresh { nodes, seed }) => StartFile::New { nodes, seed },
            Some(Begun::Shipped(name)) => {
                let (name, revision) = SCENES.split(name);
                StartFile::Scene {
                    name: name.to_owned(),
                    revision,
                }
            }
            Some(Begun::Save(save)) => {
                let state = RawValue::from_boxed_ron(bare_text(save, u64::MAX, vtable)?.into());
                StartFile::Save {
                    state: state
                        .map_err(|error| SaveError::Unsavable(error.to_string()))?
                        .trim_boxed(),
                }
            }
        };
        Ok(Self {
            branches: past.branches.iter().map(branch).collect(),
            shown: (Some(past.shown) != last_position(&past.branches)).then(|| past.shown.into()),
            undone: past.is_undone,
            bookmarks: past
                .bookmarks
                .iter()
                .map(|(name, position)| (name.clone(), (*position).into()))
                .collect(),
            note: past.note,
            answered: past.is_answered,
            running: pose.is_running,
            redo: pose.redo.iter().copied().map(PositionFile::from).collect(),
            // A program can replace the past of a run, and keep its pose.
            joined: pose
                .joined
                .iter()
                .copied()
                .filter(|place| fits(*place, past))
                .collect(),
            start,
        })
    }

    /// Returns the lowest version of the format that can express it. It must have been written from `past`.
    pub(in crate::save) fn version(&self, past: &Past) -> u64 {
        let own = if !self.joined.is_empty() {
            SAVE_VERSION
        } else if self.running || !self.redo.is_empty() {
            POSE_VERSION
        } else {
            PAST_VERSION
        };

        match &past.start {
            Some(Begun::Save(start)) => own.max(version_of(start, MachineVtable::key_value())),
            Some(Begun::Fresh { .. } | Begun::Shipped(_)) | None => own,
        }
    }

    /// Checks the invariant of [`Past`].
    pub(in crate::save) fn into_past(self, vtable: &MachineVtable) -> Result<(Past, Pose), String> {
        let mut branches = Vec::new();
        for file in self.branches {
            let from = file.from.map(|from| from.within(&branches)).transpose()?;
            if from.is_none() && !branches.is_empty() {
                return Err(format!("branch {} has no `from`", branches.len()));
            }
            let commands: Vec<TimedCommand> = file.commands.into_iter().map(TimedCommand::from).collect();
            let before = from.map_or(0, |from| from.moment.commands);
            let end = Moment {
                at: file.until.instant(),
                after: file.after,
                commands: before + commands.len(),
            };
            branches.push(PastBranch {
                from,
                commands,
                end,
                reached: file.reached,
            });
        }
        let start = match self.start {
            StartFile::Task => None,
            StartFile::New { nodes, seed } => Some(Begun::Fresh { nodes, seed }),
            StartFile::Scene { name, revision } => {
                Some(Begun::Shipped(SCENES.name_of(&neutralised(&name), revision)))
            }
            StartFile::Save { state } => {
                let (text, name) = (state.get_ron(), "its start");
                let save = file_of(text, name).and_then(|file| save_of(file, text, name, vtable));
                Some(Begun::Save(Box::new(save.map_err(|error| error.to_string())?)))
            }
        };
        let shown = self.shown.map(|shown| shown.within(&branches)).transpose()?;
        let bookmark =
            |(name, position): &(String, PositionFile)| Ok((neutralised(name), position.within(&branches)?));
        let redo = self.redo.iter().map(|position| position.within(&branches));
        let pose = Pose {
            is_running: self.running,
            redo: redo.collect::<Result<_, _>>()?,
            joined: self.joined.iter().copied().collect(),
            ..Pose::default()
        };
        let past = Past {
            start,
            shown: shown
                .or_else(|| last_position(&branches))
                .ok_or("it has no branch")?,
            is_undone: self.undone,
            bookmarks: self
                .bookmarks
                .iter()
                .map(bookmark)
                .collect::<Result<_, String>>()?,
            note: self.note,
            is_answered: self.answered,
            branches,
        };

        match pose.joined.iter().find(|place| !fits(**place, &past)) {
            Some(place) => Err(format!(
                "`joined` has {place:?}, which is no command that continues a line"
            )),
            None => Ok((past, pose)),
        }
    }
}
