//! Everything that a user can ask for.
//!
//! [`Action`] is released and exhaustive, so it can't grow. A new kind of action becomes a variant
//! of [`PaletteIntent`] and a palette command. Keys and other programs reach it through
//! [`Action::Words`].

use raft_play_files::language::WaitCommand;
use raft_play_files::teaching::slides::SlideAddress;
use raft_simulator::playground::Command;

use super::action::Action;
use super::opening::Opening;
use crate::cluster::story::Step;

/// The meaning of a key, a click or a typed line.
#[derive(Clone, Debug)]
pub(crate) enum PaletteIntent {
    /// One of the released actions.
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

impl From<Action> for PaletteIntent {
    fn from(action: Action) -> Self {
        Self::Action(action)
    }
}

/// A typed line and its meaning.
#[derive(Clone, Debug)]
pub(crate) struct TypedLine {
    pub(crate) text: String,
    /// The main name of its command, e.g. `crash` for `kill 2`. `None` if only a key has that name.
    pub(crate) verb: Option<&'static str>,
    pub(crate) intent: PaletteIntent,
}

impl TypedLine {
    /// Converts the line to an action. If no action expresses its intent, the result holds its text.
    pub(crate) fn into_action(self) -> Action {
        match self.intent {
            PaletteIntent::Action(action) => action,
            _ => Action::Words(self.text),
        }
    }
}
