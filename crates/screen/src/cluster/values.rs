//! Finds the numbers that have been written to `x`, so that the next write has a new one.

use raft_consensus::types::LogIndex;
use raft_simulator::playground::{ClusterView, NodeView};

/// Returns the highest number in a proposal `x=…` of any log. New proposals continue from there.
pub(crate) fn highest_x_value_in_logs(cluster: &ClusterView) -> u64 {
    let mut highest = 0;
    for node in &cluster.nodes {
        for index in node.log.first_index().number()..=node.log.last_index().number() {
            if let Some(value) = x_value_in_log(node, LogIndex::new(index)) {
                highest = highest.max(value);
            }
        }
    }
    highest
}

/// Returns the number in the node's entry at `index`, if that entry is a proposal `x=…`.
fn x_value_in_log(node: &NodeView, index: LogIndex) -> Option<u64> {
    let command = node.log.entry(index)?.payload.command()?;
    parse_x_value(std::str::from_utf8(command).ok()?)
}

/// Parses a command such as `x=7`, and returns its number.
pub(crate) fn parse_x_value(command: &str) -> Option<u64> {
    let number = command.strip_prefix("x=")?.parse().ok()?;

    // The user can propose any number, but the next one must not overflow.
    if number >= u64::from(u32::MAX) {
        return None;
    }
    Some(number)
}
