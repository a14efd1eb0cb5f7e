//! The past of a saved cluster: its start, and the commands of all branches.
//!
//! A run depends only on these, so repeating it brings back the Story and time travel. A later
//! simulator can lead to another run. So a past is always stored with the state that it led to.

use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{Moment, TimedCommand};

use super::joined::JoinedCommandPositions;
use super::script::Script;
use super::{Fingerprint, Save, shipped};
use crate::language::typed_logs::LogTableLabels;

/// The content of saves, share codes and unfinished homework: a state, and the way to it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SavedRun {
    /// The state at the shown moment.
    pub save: Save,
    /// `None` for scenes, and for saves before version 3.
    pub past: Option<Past>,
    /// How the user left the screen. It is stored only together with a past.
    pub pose: Pose,
    /// The labels of typed logs.
    pub(crate) labels: Option<LogTableLabels>,
    /// The state machine of `save` and of the start of `past`.
    pub(crate) machine_vtable: &'static MachineVtable,
}

/// The state of the screen that is no part of the run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Pose {
    /// True if time was running.
    pub is_running: bool,
    /// The positions that redo returns to, newest last.
    pub redo: Vec<Position>,
    /// The commands that undo takes back together with the one before.
    pub(crate) joined: JoinedCommandPositions,
}

/// Starting point of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Begun {
    /// A new cluster with the default settings.
    Fresh {
        /// Number of nodes.
        nodes: u64,
        /// Seed of all random values.
        seed: u64,
    },
    /// A save that is part of the program, by its name. An earlier revision is named as `figure-8@1`.
    Shipped(String),
    /// Any other save.
    Save(Box<Save>),
}

/// A run with all its branches.
///
/// Invariant: there is a first branch, each other one begins in an earlier one, and each position
/// names one of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Past {
    /// `None` for the start of the task that the save is a solution of.
    #[doc(hidden)]
    pub start: Option<Begun>,
    #[doc(hidden)]
    pub branches: Vec<PastBranch>,
    #[doc(hidden)]
    pub shown: Position,
    /// True if the user has undone the next command, so that time continues without it.
    #[doc(hidden)]
    pub is_undone: bool,
    #[doc(hidden)]
    pub bookmarks: Vec<(String, Position)>,
    /// The shown note, from 0.
    #[doc(hidden)]
    pub note: usize,
    /// True if the note shows its answer.
    #[doc(hidden)]
    pub is_answered: bool,
}

/// A moment of a branch. Branches are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct Position {
    #[doc(hidden)]
    pub branch: usize,
    #[doc(hidden)]
    pub moment: Moment,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct PastBranch {
    /// `None` for the first branch.
    #[doc(hidden)]
    pub from: Option<Position>,
    /// The commands after `from`.
    #[doc(hidden)]
    pub commands: Vec<TimedCommand>,
    #[doc(hidden)]
    pub end: Moment,
    /// The state at the end, if that is not the stored state.
    #[doc(hidden)]
    pub reached: Option<Fingerprint>,
}

impl Begun {
    /// Returns the starting point for a save that was loaded by a name.
    pub fn of(name: &str, save: &Save) -> Self {
        match shipped(name) {
            Some(Ok(known)) if known == *save => Self::Shipped(name.to_owned()),
            Some(_) | None => Self::Save(Box::new(save.clone())),
        }
    }
}

impl SavedRun {
    /// Returns a state with the past that led to it.
    pub const fn new(save: Save, past: Option<Past>) -> Self {
        let pose = Pose {
            is_running: false,
            redo: Vec::new(),
            joined: JoinedCommandPositions::new(),
        };
        Self {
            save,
            past,
            pose,
            labels: None,
            machine_vtable: MachineVtable::key_value(),
        }
    }
}

impl From<Save> for SavedRun {
    /// A solution that ends at the saved moment is the past of its save.
    fn from(save: Save) -> Self {
        let solution = save
            .solution
            .as_deref()
            .filter(|solution| solution.until == Some(save.image.now));
        let past = solution.map(|solution| {
            let mut past = Past::new(None);
            past.extend(
                solution.commands.clone(),
                save.image.now,
                solution.after.unwrap_or(u32::MAX),
            );
            past
        });
        Self::new(save, past)
    }
}

impl SavedRun {
    /// True if replacing `other` with this run loses no command and no answer.
    #[doc(hidden)]
    pub fn contains(&self, other: &Self) -> bool {
        let task = |run: &Self| {
            run.save
                .solution
                .as_deref()
                .map(|solution| (solution.task.clone(), solution.student.clone()))
        };
        match (&self.past, &other.past) {
            (Some(own), Some(past)) => {
                let mut pairs = own.branches.iter().zip(&past.branches);
                (&own.start, task(self)) == (&past.start, task(other))
                    && own.branches.len() >= past.branches.len()
                    && pairs.all(|(own, other)| {
                        own.from == other.from && own.commands.starts_with(&other.commands)
                    })
            }
            (
                Some(Past {
                    start: Some(Begun::Save(start)),
                    ..
                }),
                None,
            ) => **start == other.save,
            (_, _) => self == other,
        }
    }

    /// True if the run is only a new cluster, a scene or a task, without a command.
    #[doc(hidden)]
    pub fn is_unchanged(&self) -> bool {
        self.past.as_ref().is_some_and(|past| {
            !matches!(past.start, Some(Begun::Save(_)))
                && past.branches.iter().all(|branch| branch.commands.is_empty())
        })
    }
}

impl Past {
    /// Returns a run in which nothing has happened yet.
    #[doc(hidden)]
    pub fn new(start: Option<Begun>) -> Self {
        let moment = Moment::default();
        Self {
            start,
            branches: vec![PastBranch {
                from: None,
                commands: Vec::new(),
                end: moment,
                reached: None,
            }],
            shown: Position { branch: 0, moment },
            is_undone: false,
            bookmarks: Vec::new(),
            note: 0,
            is_answered: false,
        }
    }

    /// Continues from the shown moment with these commands, up to `after` events at the time `at`. Events
    /// count from the shown moment, as in a world that was restored there.
    #[doc(hidden)]
    pub fn extend(
        &mut self,
        commands: Vec<TimedCommand>,
        at: raft_consensus::types::VirtualTime,
        after: u32,
    ) {
        let here = self.shown.moment;
        let counted = |at, after: u32| after.saturating_add(if at == here.at { here.after } else { 0 });
        let end = Moment {
            at,
            after: counted(at, after),
            commands: here.commands + commands.len(),
        };
        if here < self.branches[self.shown.branch].end {
            self.branches.push(PastBranch {
                from: Some(self.shown),
                commands: Vec::new(),
                end,
                reached: None,
            });
            self.shown.branch = self.branches.len() - 1;
        }
        let branch = &mut self.branches[self.shown.branch];
        branch
            .commands
            .extend(commands.into_iter().map(|timed| TimedCommand {
                after: counted(timed.at, timed.after),
                ..timed
            }));
        (branch.end, branch.reached, self.shown.moment, self.is_undone) = (end, None, end, false);
    }

    /// Returns the way to the shown moment.
    #[doc(hidden)]
    pub fn script(&self) -> Script {
        let mut line: Vec<Position> =
            std::iter::successors(Some(self.shown), |position| self.branches[position.branch].from).collect();
        let mut commands = Vec::new();
        while let Some(Position { branch, moment }) = line.pop() {
            commands.extend_from_slice(&self.branches[branch].commands);
            commands.truncate(moment.commands);
        }
        Script {
            until: Some(self.shown.moment.at),
            after: Some(self.shown.moment.after),
            commands,
            ..Script::default()
        }
    }
}
