//! The facts that our own clusters know beyond [`Playable`], which is released and can't require them.

use raft_play_files::__private::Labels;
use raft_play_files::__private::language::Disks;
use raft_simulator::__private::Played;
use raft_simulator::__private::explain::{Account, Meaning};
use raft_simulator::__private::story::Told;
use raft_simulator::playground::{Requests, Snapshot};

use super::machine::MachineFacts;
use super::session::Playable;

/// A cluster that explains itself. The defaults are those of real servers.
pub trait Details {
    /// Returns the lines of the story since the last call, with the meaning of each.
    fn drain_told(&mut self) -> Vec<Told>;

    /// Returns what the record adds to the current snapshot.
    fn account(&mut self) -> Option<Account> {
        None
    }

    /// Returns the servers whose disks have their own settings.
    fn own_disks(&self) -> Disks {
        Disks::new()
    }

    /// Counts the requests of clients.
    fn request_counts(&self) -> Requests {
        Requests::default()
    }

    /// True if the latest violation only leads to the first harm, or follows it.
    fn is_side_effect(&self) -> bool {
        false
    }

    /// Returns a sentence about a scheduled command that was refused since the last call.
    fn take_refusal(&mut self) -> Option<String> {
        None
    }

    /// Returns the state machine.
    fn played(&self) -> &'static Played {
        Played::key_value()
    }

    /// Returns the facts about a user's state machine. `snapshot` must be the current one.
    fn machine_facts(&mut self, _snapshot: &Snapshot) -> MachineFacts {
        MachineFacts::none()
    }

    /// Returns the labels of the typed logs with which the run began.
    fn labels(&self) -> Option<&Labels> {
        None
    }

    /// Sets those labels. Later lines of the story use their names.
    fn label(&mut self, _labels: Option<Labels>) {}
}

/// Returns `None` for the cluster of another program.
pub(crate) fn details<W: Playable>(world: &mut W) -> Option<&mut dyn Details> {
    world.__private_details()
}

/// Returns the new lines of any cluster. Those of another program have no meanings.
pub fn drain_told<W: Playable>(world: &mut W) -> Vec<Told> {
    if let Some(details) = details(world) {
        return details.drain_told();
    }

    let lines = world.drain_story().into_iter();
    lines.map(|line| (line, Meaning::default())).collect()
}

/// Returns the labels of any cluster.
pub(crate) fn labels_of<W: Playable>(world: &mut W) -> Option<Labels> {
    details(world)?.labels().cloned()
}

/// Sets the labels of a cluster, if it can have any.
pub fn label<W: Playable>(world: &mut W, labels: Option<Labels>) {
    if let Some(details) = details(world) {
        details.label(labels);
    }
}
