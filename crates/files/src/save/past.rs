//! The past of a saved cluster: its start, and the commands of all branches.
//!
//! A run depends only on these, so replaying it restores the Story panel and time travel. A later
//! simulator may produce another run. So a past is always stored with the state that it led to.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{MachineVtable, Moment, TimedCommand};

use super::joined::JoinedCommandPositions;
use super::script::Script;
use super::{Fingerprint, Save, shipped};
use crate::language::typed_logs::LogTableLabels;

/// A cluster state and its history. Saves, share codes and unfinished homework all contain one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedRun {
    /// The state at the shown moment.
    pub save: Save,
    /// `None` for scenes, and for saves before version 3.
    pub past: Option<Past>,
    /// How the user left the screen. It is stored only together with a past.
    pub pose: Pose,
    /// The labels of typed logs.
    pub(crate) labels: Option<LogTableLabels>,
    /// The servers whose disks were rebuilt, because their text was edited.
    pub(crate) edited_servers: Vec<NodeId>,
    /// The state machine of `save` and of the start of `past`.
    pub(crate) machine_vtable: &'static MachineVtable,
}

/// The state of the screen that is not part of the run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Pose {
    /// True if time was running.
    pub is_running: bool,
    /// The positions that redo returns to, newest last.
    pub redo: Vec<Position>,
    /// The commands that are undone together with the command before them.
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
    /// A built-in scene, by its name. An earlier revision has a name such as `figure-8@1`.
    Shipped(String),
    /// Any other save.
    Save(Box<Save>),
}

/// A run with all its branches.
///
/// Invariant: there is at least one branch. Every later branch forks from a branch with a lower
/// index, and every position refers to an existing branch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Past {
    /// `None` for the start of the task that the save is a solution of.
    pub start: Option<Begun>,
    /// All branches, oldest first.
    pub branches: Vec<PastBranch>,
    /// The moment on the screen.
    pub shown: Position,
    /// True if the user has undone the next command, so that time continues without it.
    pub is_undone: bool,
    /// The named moments.
    pub bookmarks: Vec<(String, Position)>,
    /// The shown note, from 0.
    pub note: usize,
    /// True if the note shows its answer.
    pub is_answered: bool,
}

/// A moment of a branch. Branches are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    /// An index into [`Past::branches`].
    pub branch: usize,
    /// The moment within that branch.
    pub moment: Moment,
}

/// One course of a run, from its fork to its end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PastBranch {
    /// `None` for the first branch.
    pub from: Option<Position>,
    /// The commands after `from`.
    pub commands: Vec<TimedCommand>,
    /// The latest moment that the branch has reached.
    pub end: Moment,
    /// The state at the end, if that is not the stored state.
    pub reached: Option<Fingerprint>,
}

impl Begun {
    /// Returns the starting point for a save that was loaded as `name`. If the save equals the
    /// built-in scene with that name, only the name is stored.
    pub fn of(name: &str, save: &Save) -> Self {
        match shipped(name) {
            Some(Ok(scene)) if scene == *save => Self::Shipped(name.to_owned()),
            Some(_) | None => Self::Save(Box::new(save.clone())),
        }
    }
}

impl SavedRun {
    /// Creates a paused run of the key-value store from a state and the past that led to it.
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
            edited_servers: Vec::new(),
            labels: None,
            machine_vtable: MachineVtable::key_value(),
        }
    }

    /// Replaces the labels. `None` removes them.
    #[must_use]
    pub fn with_labels(self, labels: Option<LogTableLabels>) -> Self {
        Self { labels, ..self }
    }

    /// Returns the labels of a run that began with typed logs.
    pub const fn labels(&self) -> Option<&LogTableLabels> {
        self.labels.as_ref()
    }

    /// Returns the state machine of the run.
    pub const fn machine_vtable(&self) -> &'static MachineVtable {
        self.machine_vtable
    }

    /// Replaces the state machine.
    #[must_use]
    pub fn with_machine_vtable(self, vtable: &'static MachineVtable) -> Self {
        Self {
            machine_vtable: vtable,
            ..self
        }
    }
}

impl From<Save> for SavedRun {
    /// If the save has a solution that ends at the saved moment, that solution becomes the past.
    fn from(save: Save) -> Self {
        if let Some(solution) = &save.solution
            && solution.until == Some(save.image.now)
        {
            // A script without `after` includes all events at its end time.
            let event_count = solution.after.unwrap_or(u32::MAX);
            let mut past = Past::new(None);
            past.extend(solution.commands.clone(), save.image.now, event_count);
            return Self::new(save, Some(past));
        }
        Self::new(save, None)
    }
}

impl SavedRun {
    /// True if replacing `other` with this run loses no command and no answer.
    pub fn contains(&self, other: &Self) -> bool {
        let Some(past) = &self.past else {
            return self == other;
        };
        let Some(other_past) = &other.past else {
            // `other` is only a state. This run contains it if it started from that state.
            return matches!(&past.start, Some(Begun::Save(start)) if **start == other.save);
        };

        past.start == other_past.start
            && self.task_and_student() == other.task_and_student()
            && past.has_all_commands_of(other_past)
    }

    /// Returns the names of the task and of the student, if the run is a solution.
    fn task_and_student(&self) -> Option<(Option<&str>, Option<&str>)> {
        let solution = self.save.solution.as_deref()?;
        Some((solution.task.as_deref(), solution.student.as_deref()))
    }

    /// True if the run is only a new cluster, a built-in scene or a task, without any command.
    pub fn is_unchanged(&self) -> bool {
        let Some(past) = &self.past else {
            return false;
        };
        let starts_from_custom_save = matches!(past.start, Some(Begun::Save(_)));
        !starts_from_custom_save && past.branches.iter().all(|branch| branch.commands.is_empty())
    }
}

impl Past {
    /// Returns a run in which nothing has happened yet.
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

    /// Appends `commands` at the shown moment, and shows the new end: `end_time`, after
    /// `events_at_end` events of that time. Forks a new branch if the shown moment is in the
    /// middle of a branch.
    ///
    /// The event counts in the arguments start at the shown moment, as in a world that was restored
    /// there.
    pub fn extend(
        &mut self,
        commands: Vec<TimedCommand>,
        end_time: raft_consensus::types::VirtualTime,
        events_at_end: u32,
    ) {
        // A past counts all events of an instant, including those before the shown moment.
        let shown_moment = self.shown.moment;
        let to_absolute_event_count = |time, event_count: u32| {
            if time == shown_moment.at {
                event_count.saturating_add(shown_moment.after)
            } else {
                event_count
            }
        };
        let end = Moment {
            at: end_time,
            after: to_absolute_event_count(end_time, events_at_end),
            commands: shown_moment.commands + commands.len(),
        };

        let is_before_branch_end = shown_moment < self.branches[self.shown.branch].end;
        if is_before_branch_end {
            self.branches.push(PastBranch {
                from: Some(self.shown),
                commands: Vec::new(),
                end,
                reached: None,
            });
            self.shown.branch = self.branches.len() - 1;
        }

        let branch = &mut self.branches[self.shown.branch];
        for timed in commands {
            let after = to_absolute_event_count(timed.at, timed.after);
            branch.commands.push(TimedCommand { after, ..timed });
        }
        branch.end = end;
        branch.reached = None;

        self.shown.moment = end;
        self.is_undone = false;
    }

    /// True if each branch of `other` is a prefix of the branch with the same index in this past.
    fn has_all_commands_of(&self, other: &Self) -> bool {
        if self.branches.len() < other.branches.len() {
            return false;
        }
        let mut branch_pairs = self.branches.iter().zip(&other.branches);
        branch_pairs.all(|(branch, other_branch)| {
            branch.from == other_branch.from && branch.commands.starts_with(&other_branch.commands)
        })
    }

    /// Returns a script that replays the run from its start to the shown moment.
    pub fn script(&self) -> Script {
        // The shown position, then the fork in each ancestor branch.
        let ancestry: Vec<Position> =
            std::iter::successors(Some(self.shown), |position| self.branches[position.branch].from).collect();

        // Start at the root, and follow each branch up to its position.
        let mut commands = Vec::new();
        for position in ancestry.iter().rev() {
            commands.extend_from_slice(&self.branches[position.branch].commands);
            commands.truncate(position.moment.commands);
        }

        Script {
            until: Some(self.shown.moment.at),
            after: Some(self.shown.moment.after),
            commands,
            ..Script::default()
        }
    }
}

impl Pose {
    /// Returns the commands that belong to the same typed line as the command before them.
    pub const fn joined_commands(&self) -> &JoinedCommandPositions {
        &self.joined
    }

    /// Replaces the joined commands.
    #[must_use]
    pub fn with_joined_commands(self, joined: JoinedCommandPositions) -> Self {
        Self { joined, ..self }
    }
}
