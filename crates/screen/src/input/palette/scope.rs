//! The state of the screen that a command can depend on.

use raft_consensus::types::NodeId;
use raft_play_files::__private::language::{Cluster, Disks, Naming};
use raft_simulator::__private::{Names, Played};
use raft_simulator::playground::Snapshot;

use super::words::{Word, words};
use crate::cluster::position::Journey;
use crate::state::servers::{KEY_VALUE_WORDS, Servers};
use crate::state::view::Host;

/// Everything that a typed command can refer to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Scope<'a> {
    pub(crate) snapshot: &'a Snapshot,
    pub(crate) selected: Option<NodeId>,
    pub(crate) journey: &'a Journey,
    pub(crate) host: Host,
    pub(crate) servers: Servers,
    /// The names of the servers, as the screen shows them.
    pub(crate) names: &'a Names,
    pub(crate) played: &'static Played,
}

impl<'a> Scope<'a> {
    /// Returns the cluster without its disks. Only `heal all` needs them, and the application executes that.
    pub(crate) const fn cluster(&self) -> Cluster<'a> {
        static UNKNOWN: Disks = Disks::new();
        Cluster {
            snapshot: self.snapshot,
            selected: self.selected,
            disks: &UNKNOWN,
            names: Naming::on_screen(self.names),
            played: self.played,
        }
    }

    /// Parses an existing server: `3`, `S3`, `node 3`, `leader` or its own name.
    pub(super) fn node(&self, text: &str) -> Result<NodeId, String> {
        self.cluster().server(text)
    }

    /// Returns a server as the argument of a command: its own name, or its number.
    pub(super) fn argument(&self, id: NodeId) -> String {
        self.cluster().argument(id)
    }
}

/// Returns the commands that work with a state machine, in the order of the palette.
pub(super) fn words_for(played: &Played) -> impl Iterator<Item = &'static Word> + use<> {
    let has_all = !played.is_own();
    words().filter(move |word| has_all || !KEY_VALUE_WORDS.contains(&word.name))
}
