//! Overlays: prompts, lists and explanations on top of the main screen.
//!
//! To add an overlay, add:
//!
//! - a variant of [`Overlay`] and its [`Mode`] here
//! - its reactions to input in `app/windows/routing.rs`
//! - its drawing code and its mouse targets in `draw/overlays.rs`
//! - its keys in the key table, under its mode

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::playground::{BranchId, Moment};
use tui_input::Input;

use super::explanation::Because;
use super::message_list::MessageList;
use super::search::SearchSession;
use super::sliders::Slider;
use super::view::{LinkChoice, OpenDialog, Palette, PartitionDraft, SaveDialog};
use crate::cluster::compare::Comparison;
use crate::describe::why::RowExplanation;

/// An overlay. Time is paused while one is open, except for the sliders and the task.
#[derive(Clone, Debug)]
pub enum Overlay {
    /// The list of all keys, or a search.
    Help(HelpWindow),
    /// The explanation of a line of the story.
    Why(WhyWindow),
    /// The explanation of something on the screen.
    Because(Box<Because>),
    /// The palette.
    Palette(Palette),
    /// The prompt for a value to propose.
    Propose(Input),
    /// The prompt for a story filter.
    Filter(Input),
    /// The dialog for a partition. The ring previews the partition.
    Partition(PartitionDraft),
    /// The prompt for the other end of a link to cut or restore. The next digit selects it.
    Link {
        /// The first end of the link.
        from: NodeId,
        /// True if only messages from `from` are affected.
        one_way: bool,
    },
    /// The dialog that opens a save.
    Open(OpenDialog),
    /// The list of messages in flight. In manual mode it lists all events that can happen next.
    Messages(MessageList),
    /// The prompt for the name of a save.
    Save(SaveDialog),
    /// The goals and questions of the task. Time can run meanwhile.
    Task(Box<TaskProgress>),
    /// Two branches next to each other.
    Compare(Box<Comparison>),
    /// The table of links, with this link selected.
    Links(LinkChoice),
    /// The sliders for the network and the timers, with this one selected.
    Sliders(Slider),
    /// The cursor in the logs, on this entry of the selected server. `None` means the server
    /// itself.
    Point(Option<LogIndex>),
}

/// The help.
#[derive(Clone, Debug, Default)]
pub struct HelpWindow {
    /// The shown page, from 0.
    pub(crate) page: usize,
    /// The search that replaces the list of keys.
    pub(crate) search: Option<SearchSession>,
}

/// The explanation of a line of the story.
#[derive(Clone, Debug)]
pub struct WhyWindow {
    /// The explained line, by index.
    pub(crate) line: usize,
    /// The chain of causes that has this line as a step. `None` if the line is explained alone.
    pub(crate) chain: Option<RowExplanation>,
    /// The position in the run when the user chose the line. The window closes if that changes.
    pub(crate) position: (BranchId, Moment, Moment),
}

impl Overlay {
    /// Returns the search of the help or of the open dialog. It handles the selection in place of its window.
    pub(crate) const fn search(&self) -> Option<&SearchSession> {
        match self {
            Self::Help(help) => help.search.as_ref(),
            Self::Open(dialog) => dialog.search.as_ref(),
            _ => None,
        }
    }

    /// Returns the typed line, or `None` if this overlay has none.
    pub fn input(&self) -> Option<&Input> {
        match self {
            Self::Palette(palette) => Some(&palette.input),
            Self::Propose(input) | Self::Filter(input) => Some(input),
            Self::Open(dialog) => Some(&dialog.filter),
            Self::Save(dialog) => Some(&dialog.name),
            _ => None,
        }
    }

    /// Returns true if time is paused while this overlay is open.
    pub const fn pauses_time(&self) -> bool {
        !matches!(self, Self::Sliders(_) | Self::Task(_))
    }

    /// Returns true if this overlay explains the current moment.
    pub const fn explains(&self) -> bool {
        matches!(self, Self::Why(_) | Self::Because(_) | Self::Point(_))
    }
}

/// The active key bindings: those of the main screen or of an overlay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mode {
    /// The main screen.
    Main,
    /// [`Overlay::Help`].
    Help,
    /// [`Overlay::Why`].
    Why,
    /// [`Overlay::Palette`].
    Palette,
    /// [`Overlay::Propose`].
    Propose,
    /// [`Overlay::Filter`].
    Filter,
    /// [`Overlay::Partition`].
    Partition,
    /// [`Overlay::Link`].
    Link,
    /// [`Overlay::Open`].
    Open,
    /// [`Overlay::Messages`].
    Messages,
    /// [`Overlay::Save`].
    Save,
    /// [`Overlay::Task`].
    Task,
    /// [`Overlay::Compare`].
    Compare,
    /// [`Overlay::Links`].
    Links,
    /// [`Overlay::Sliders`].
    Sliders,
    /// [`Overlay::Point`].
    Point,
    /// The course, without an overlay.
    Course,
}

impl Mode {
    /// Returns the mode for the open overlay, or `Main` if none is open.
    pub const fn of(overlay: Option<&Overlay>) -> Self {
        match overlay {
            None => Self::Main,
            Some(Overlay::Help(_)) => Self::Help,
            Some(Overlay::Why(_) | Overlay::Because(_)) => Self::Why,
            Some(Overlay::Palette(_)) => Self::Palette,
            Some(Overlay::Propose(_)) => Self::Propose,
            Some(Overlay::Filter(_)) => Self::Filter,
            Some(Overlay::Partition(_)) => Self::Partition,
            Some(Overlay::Link { .. }) => Self::Link,
            Some(Overlay::Open(_)) => Self::Open,
            Some(Overlay::Messages(_)) => Self::Messages,
            Some(Overlay::Save(_)) => Self::Save,
            Some(Overlay::Task(_)) => Self::Task,
            Some(Overlay::Compare(_)) => Self::Compare,
            Some(Overlay::Links(_)) => Self::Links,
            Some(Overlay::Sliders(_)) => Self::Sliders,
            Some(Overlay::Point(_)) => Self::Point,
        }
    }

    /// Returns true if this mode has a text field, which receives the typed characters.
    pub const fn types(self) -> bool {
        matches!(
            self,
            Self::Palette | Self::Propose | Self::Filter | Self::Open | Self::Save
        )
    }
}

/// The user's progress in a task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TaskProgress {
    /// The number of goals that are met, and what to do next.
    pub summary: String,
    /// The title of the list.
    pub title: String,
    /// Problems, goals and questions.
    pub rows: Vec<ProgressRow>,
}

/// A problem, a goal or a question of a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProgressRow {
    /// True if the goal is met, or if the question has an answer.
    pub is_done: bool,
    /// The problem, the goal or the question.
    pub text: String,
    /// The user's answer, or how to answer. Empty for goals.
    pub detail: String,
}
