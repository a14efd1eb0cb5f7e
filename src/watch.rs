//! Follows a cluster of real servers, and sends it the requests of the user.

mod added;
pub(crate) mod collector;
mod requests;

use std::collections::BTreeSet;

use crate::recording::{Observation, Observed};
use crate::types::{NodeId, Payload};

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
