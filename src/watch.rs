//! Observes a cluster of real servers, and sends it the user's requests.
//!
//! While an observer reads from a server, the server keeps a journal
//! (`crates/server/src/reporting/journal.rs`): each batch of inputs with its write and its events.
//! Without an observer, no event is created. The journal is bounded, so an observer that falls
//! behind gets the whole state again.
//!
//! The checks get the same facts as in the simulator. If the screen loses contact with a server,
//! they forget that server until its state is known again. If the servers have different clocks,
//! only those checks run that don't need the order of events on different servers.

mod added_server;
pub(crate) mod collector;
mod requests;

use std::collections::BTreeSet;

use raft_consensus::types::{NodeId, Payload};
use raft_play_files::recording::{Observation, Observed};

/// True if each member of the cluster has reported its state, or is known to be unreachable.
pub(crate) fn is_each_member_accounted_for(observations: &[Observation]) -> bool {
    let mut members: BTreeSet<NodeId> = BTreeSet::new();
    let mut covered_servers = BTreeSet::new();
    for observation in observations {
        match &observation.what {
            Observed::State(id, _, state) => {
                covered_servers.insert(*id);

                // A server uses the last configuration in its log, if there is one.
                let configurations = state.log.iter().filter_map(|entry| match &entry.payload {
                    Payload::Configuration(configuration) => Some(configuration),
                    _ => None,
                });
                members.extend(configurations.last().unwrap_or(&state.configuration).members());
            }
            Observed::Unreachable(id, _) => {
                covered_servers.insert(*id);
            }
            _ => {}
        }
    }
    !members.is_empty() && members.is_subset(&covered_servers)
}
