//! The state of the screen that a command can depend on.

use raft_consensus::types::NodeId;
use raft_play_files::language::{DiskOverrides, ParseContext, ServerNameResolver};
use raft_simulator::playground::{ClusterView, MachineVtable, ServerNames};

use super::commands::{PaletteCommand, iter_commands};
use crate::cluster::position::HistoryPosition;
use crate::describe::command_prefix::CommandPrefix;
use crate::state::servers::{KEY_VALUE_COMMANDS, Servers};
use crate::state::view::Host;

/// Everything that a typed command can refer to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CommandScope<'a> {
    pub(crate) cluster: &'a ClusterView,
    /// The selected server.
    pub(crate) selected: Option<NodeId>,
    /// The position in time, with the bookmarks and the branches.
    pub(crate) history_position: &'a HistoryPosition,
    pub(crate) host: Host,
    pub(crate) servers: Servers,
    /// The names of the servers, as the screen shows them.
    pub(crate) names: &'a ServerNames,
    pub(crate) machine_vtable: &'static MachineVtable,
    pub(crate) command_prefix: CommandPrefix,
}

impl<'a> CommandScope<'a> {
    /// Returns the context for parsing cluster commands.
    ///
    /// It has no disk overrides. Only `heal all` needs them, and the application executes that.
    pub(crate) const fn parse_context(&self) -> ParseContext<'a> {
        static NO_DISK_OVERRIDES: DiskOverrides = DiskOverrides::new();
        ParseContext {
            cluster: self.cluster,
            selected: self.selected,
            disks: &NO_DISK_OVERRIDES,
            names: ServerNameResolver::new(self.names),
            machine_vtable: self.machine_vtable,
        }
    }

    /// Parses an existing server: `3`, `S3`, `node 3`, `leader` or its custom name.
    pub(super) fn parse_server(&self, text: &str) -> Result<NodeId, String> {
        self.parse_context().parse_node_leniently(text)
    }

    /// Formats a server as the argument of a command: its custom name, or else its number, e.g. `3`.
    pub(super) fn format_server_argument(&self, id: NodeId) -> String {
        self.parse_context().format_node_argument(id)
    }
}

/// Returns the commands that work with a state machine, in the order of the palette.
pub(super) fn commands_for_machine(
    vtable: &MachineVtable,
) -> impl Iterator<Item = &'static PaletteCommand> + use<> {
    let has_key_value_store = !vtable.is_custom_machine();
    iter_commands().filter(move |command| {
        let needs_key_value_store = KEY_VALUE_COMMANDS.contains(&command.name);
        has_key_value_store || !needs_key_value_store
    })
}
