//! Deprecated functions of the command palette. They assume the default server names and the
//! key-value store, because a [`Context`] has neither.

use raft_consensus::types::NodeId;
use raft_simulator::__private::{MachineVtable, ServerNames};
use raft_simulator::playground::ClusterView;

use crate::cluster::position::Journey;
use crate::describe::command_prefix::CommandPrefix;
use crate::input::palette::{self, CommandScope};
use crate::state::action::Action;
use crate::state::servers::Servers;
use crate::state::view::{Host, Palette};

/// The context in which commands are parsed.
#[derive(Clone, Copy, Debug)]
#[deprecated = "give `Action::Words` to `App::update`"]
pub struct Context<'a> {
    /// The state of the cluster.
    pub snapshot: &'a ClusterView,
    /// The selected server.
    pub selected: Option<NodeId>,
    /// The position in time.
    pub journey: &'a Journey,
    /// The program that shows the screen.
    pub host: Host,
    /// The servers on the screen.
    pub servers: Servers,
}

impl<'a> From<&Context<'a>> for CommandScope<'a> {
    fn from(context: &Context<'a>) -> Self {
        Self {
            cluster: context.snapshot,
            selected: context.selected,
            journey: context.journey,
            host: context.host,
            servers: context.servers,
            names: ServerNames::usual(),
            machine_vtable: MachineVtable::key_value(),
            keeps_text_of_writes: false,
            command_prefix: CommandPrefix::Colon,
        }
    }
}

/// Parses a command, e.g. `crash 3`. Its name may be an alias or a unique prefix. Its arguments are
/// not completed.
///
/// # Errors
///
/// Returns a message for the user that says what is wrong, and what to type instead.
#[deprecated = "give `Action::Words` to `App::update`"]
pub fn parse(line: &str, context: &Context<'_>) -> Result<Action, String> {
    palette::parse_action(line, &context.into())
}

/// Creates a palette whose input line already contains `prefix`.
#[deprecated = "give `Action::Ask` to `App::update`"]
pub fn open(prefix: &str, context: &Context<'_>) -> Palette {
    palette::open_with_text(prefix, &context.into())
}

/// Recomputes the completion candidates for the typed line, and clears the selection.
#[deprecated = "`App::update` does this after each edit"]
pub fn refresh(palette: &mut Palette, context: &Context<'_>) {
    palette::refresh_candidates(palette, &context.into());
}

/// Puts the highlighted candidate, or else the first, into the line, up to its first placeholder.
#[deprecated = "give `Action::Complete` to `App::update`"]
pub fn complete(palette: &mut Palette, context: &Context<'_>) {
    palette::complete_typed_line(palette, &context.into());
}

/// What Enter does.
#[derive(Clone, Debug, PartialEq, Eq)]
#[deprecated = "give `Action::Confirm` to `App::update`"]
pub enum Entered {
    /// Runs this action.
    Run(Action),
    /// Nothing yet: the line is incomplete or wrong.
    Stay,
}

/// Runs the selected candidate, or else the typed line. Never runs a guess.
#[deprecated = "give `Action::Confirm` to `App::update`"]
pub fn enter(palette: &mut Palette, context: &Context<'_>) -> Entered {
    match palette::handle_enter(palette, &context.into()) {
        Some(typed_line) => Entered::Run(typed_line.into_action()),
        None => Entered::Stay,
    }
}
