//! Everything that a user can ask for.
//!
//! [`Action`] is released and exhaustive, so it can't grow. A new kind of action becomes a variant
//! of [`PaletteIntent`] and a palette command. Keys and other programs reach it through
//! [`Action::Words`].

use raft_play_files::__private::language::WaitCommand;
use raft_play_files::__private::slides::SlideAddress;
use raft_simulator::playground::Command;

use super::action::Action;
use super::opening::Opening;
use crate::cluster::story::Step;

/// The meaning of a line of the palette.
#[derive(Clone, Debug)]
pub(crate) enum PaletteIntent {
    /// An action that a key can have, too.
    Action(Action),
    /// Executes commands at the same moment. A task allows all of them, or none.
    Each(Vec<Command>),
    /// Ends all faults, restores all links, and starts all servers.
    EndFaults,
    /// Opens something that no [`Action`] can name.
    Open(Opening),
    /// Restarts the run. If the value is true, the servers follow plain Figure 2.
    Figure2(bool),
    /// Asks if something can happen. The question is kept as text, because it may use a lecturer's
    /// server names, or may not parse.
    Possible(String),
    /// Opens the help with the results of this search.
    Help(String),
    /// Lets time run.
    Wait(WaitCommand),
    /// Restarts the run with this seed.
    Seed(u64),
    /// Adds a slide with this text at the current moment. `None` deletes the last slide.
    Note(Option<String>),
    /// Goes to this slide of a lecture.
    Slide(SlideAddress),
    /// Goes to the previous or the next row of the Story.
    Row(Step),
    /// Prints the cluster as JSON.
    Report,
}

impl PaletteIntent {
    /// Converts the intent to an action. If no action expresses it, the result reruns `line`, the
    /// palette line from which the intent was parsed.
    pub(crate) fn into_action(self, line: &str) -> Action {
        match self {
            Self::Action(action) => action,
            Self::Each(_)
            | Self::EndFaults
            | Self::Open(_)
            | Self::Figure2(_)
            | Self::Possible(_)
            | Self::Help(_)
            | Self::Wait(_)
            | Self::Seed(_)
            | Self::Note(_)
            | Self::Slide(_)
            | Self::Report
            | Self::Row(_) => Action::Words(line.to_owned()),
        }
    }
}
