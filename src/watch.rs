//! Follows a cluster of real servers, and sends it the requests of the user.
//!
//! While an observer reads it, a server keeps a journal (`crates/server/src/reporting/journal.rs`): each
//! batch of inputs with its write and its events. Without an observer, no event is created. The journal is
//! bounded. An observer that is too slow gets the whole state again.
//!
//! The checks get the same facts as in the simulator. If the screen loses a server, they forget it until
//! its state is known again. If the servers have different clocks, only those checks run that don't need
//! the order of events on different servers.

mod added_server;
pub(crate) mod collector;
mod requests;

use std::collections::BTreeSet;

use raft_consensus::types::{NodeId, Payload};
use raft_play_files::recording::{Observation, Observed};

/// Returns true if all members of the cluster have answered, or can't be reached.
pub(crate) fn covers_cluster(observations: &[Observation]) -> bool {
    let heard: BTreeSet<NodeId> = observations
        .iter()
        .filter_map(|observation| match &observation.what {
            Observed::State(id, ..) | Observed::Unreachable(id, _) => Some(*id),
            _ => None,
        })
        .collect();
    let configurations = observations
        .iter()
        .filter_map(|observation| match &observation.what {
            Observed::State(_, _, state) => Some(state),
            _ => None,
        });
    let mut members = configurations
        .flat_map(|state| {
            let changes = state.log.iter().filter_map(|entry| match &entry.payload {
                Payload::Configuration(configuration) => Some(configuration),
                _ => None,
            });
            changes.last().unwrap_or(&state.configuration).members()
        })
        .peekable();
    members.peek().is_some() && members.all(|id| heard.contains(&id))
}
