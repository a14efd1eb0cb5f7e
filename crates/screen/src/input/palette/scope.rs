//! The state of the screen that a command can depend on.

use raft_consensus::types::NodeId;
use raft_play_files::__private::language::{DiskOverrides, ParseContext, ServerNameResolver};
use raft_simulator::__private::{MachineVtable, ServerNames};
use raft_simulator::playground::ClusterView;

use super::commands::{PaletteCommand, words};
use crate::cluster::position::Journey;
use crate::state::servers::{KEY_VALUE_WORDS, Servers};
use crate::state::view::Host;

/// Everything that a typed command can refer to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CommandScope<'a> {
    pub(crate) cluster: &'a ClusterView,
    pub(crate) selected: Option<NodeId>,
    pub(crate) journey: &'a Journey,
    pub(crate) host: Host,
    pub(crate) servers: Servers,
    /// The names of the servers, as the screen shows them.
    pub(crate) names: &'a ServerNames,
    pub(crate) machine_vtable: &'static MachineVtable,
}

impl<'a> CommandScope<'a> {
    /// Returns the cluster without its disks. Only `heal all` needs them, and the application executes that.
    pub(crate) const fn context(&self) -> ParseContext<'a> {
        static UNKNOWN: DiskOverrides = DiskOverrides::new();
        ParseContext {
            cluster: self.cluster,
            selected: self.selected,
            disks: &UNKNOWN,
            names: ServerNameResolver::on_screen(self.names),
            machine_vtable: self.machine_vtable,
        }
    }

    /// Parses an existing server: `3`, `S3`, `node 3`, `leader` or its own name.
    pub(super) fn node(&self, text: &str) -> Result<NodeId, String> {
        self.context().server(text)
    }

    /// Returns a server as the argument of a command: its own name, or its number.
    pub(super) fn argument(&self, id: NodeId) -> String {
        self.context().argument(id)
    }
}

/// Returns the commands that work with a state machine, in the order of the palette.
pub(super) fn words_for(vtable: &MachineVtable) -> impl Iterator<Item = &'static PaletteCommand> + use<> {
    let has_all = !vtable.is_custom_machine();
    words().filter(move |command| has_all || !KEY_VALUE_WORDS.contains(&command.name))
}
