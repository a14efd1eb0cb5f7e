//! The narrator's sentences, and the formatting that they share.

mod causes;
pub(super) mod client;
pub(super) mod commands;
pub(crate) mod content;
pub(super) mod election;
pub(super) mod event;
pub(super) mod fault;
pub(super) mod forwarding;
pub(super) mod gossip;
pub(super) mod line_draft;
pub(super) mod manual_delivery;
mod membership;
pub(crate) mod naming;
mod protection;
mod reads;
pub(super) mod replication;
mod session;
pub(super) mod snapshots;
mod state_change;
pub(super) mod tutor;

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{Configuration, LogIndex, NodeId};
use raft_server::machine::readable;

use crate::playground::names::ServerNames;

/// Maximum width of the short form, in columns.
pub(super) const SHORT_WIDTH: usize = 37;
/// Maximum width of the long form, in columns. Only texts from outside can reach it.
pub(super) const LONG_WIDTH: usize = 1000;
/// Maximum width of a command within a sentence, in columns.
const LABEL_WIDTH: usize = 14;
/// The same for a user's state machine, whose commands have names and several values.
const WIDE_LABEL_WIDTH: usize = 26;
/// Maximum width of a response or a command at the end of a long form, in columns.
const LAST_LABEL_WIDTH: usize = 200;
/// Maximum width of a list of servers, in columns. Longer lists are replaced by their length.
const NODES_WIDTH: usize = 17;
/// Up to this number, servers are listed individually instead of as ranges.
const NODES_NAMED: usize = 5;

/// Returns the maximum width of a text on a terminal. All characters that may be wide count as two
/// columns.
pub(crate) fn columns(text: &str) -> usize {
    text.chars().map(columns_of).sum()
}

fn columns_of(character: char) -> usize {
    match u32::from(character) {
        0..0x1100 | 0x2000..0x2e80 => 1,
        _ => 2,
    }
}

/// Truncates a text to `width` columns. Truncated text ends with `…`.
pub(super) fn fit(text: String, width: usize) -> String {
    if columns(&text) <= width {
        return text;
    }
    let mut used = 1;
    let mut kept: String = text
        .chars()
        .take_while(|&character| {
            used += columns_of(character);
            used <= width
        })
        .collect();
    kept.truncate(kept.trim_end().len());
    kept.push('…');
    kept
}

/// Makes a text from outside printable, and short enough for a part of a sentence.
pub(super) fn label(text: &str) -> String {
    fit(readable(text.as_bytes()), LABEL_WIDTH)
}

/// Like [`label`], for a user's state machine.
pub(super) fn wide_label(text: &str) -> String {
    fit(readable(text.as_bytes()), WIDE_LABEL_WIDTH)
}

/// Like [`label`], but for the end of a long form, where a long text can't hide other words.
pub(super) fn last_label(text: &str) -> String {
    fit(readable(text.as_bytes()), LAST_LABEL_WIDTH)
}

/// Lists servers: `S1 S2 S5`. Longer lists contain ranges: `S1–S4 S6`.
pub fn node_names<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> String {
    list_of(ServerNames::usual(), nodes)
}

/// Like [`node_names`], with the names of the servers. An own name is never a part of a range.
pub fn list_of<'a>(names: &ServerNames, nodes: impl IntoIterator<Item = &'a NodeId>) -> String {
    let nodes: Vec<NodeId> = nodes.into_iter().copied().collect();
    match nodes.len() {
        0..=NODES_NAMED => joined(nodes.iter().map(|id| names.of(*id).to_string())),
        _ => joined(runs(names, &nodes).into_iter().map(|run| run_name(names, run))),
    }
}

/// Lists servers, or returns their number if the list is too long: `13 nodes`.
pub(super) fn nodes<'a>(names: &ServerNames, nodes: impl IntoIterator<Item = &'a NodeId>) -> String {
    let nodes: Vec<&NodeId> = nodes.into_iter().collect();
    if nodes.is_empty() {
        return "none".to_owned();
    }

    // The usual names decide, so that long names do not cost a line its facts.
    if columns(&node_names(nodes.iter().copied())) <= NODES_WIDTH {
        list_of(names, nodes)
    } else {
        format!("{} nodes", nodes.len())
    }
}

fn joined(names: impl Iterator<Item = String>) -> String {
    names.collect::<Vec<_>>().join(" ")
}

/// Groups consecutive servers with usual names into ranges, each with its first and last ID.
fn runs(names: &ServerNames, nodes: &[NodeId]) -> Vec<(NodeId, NodeId)> {
    let is_usual = |id| names.custom_name(id).is_none();
    let mut runs: Vec<(NodeId, NodeId)> = Vec::new();
    for &node in nodes {
        match runs.last_mut() {
            Some((_, last)) if last.next() == node && is_usual(*last) && is_usual(node) => *last = node,
            Some(_) | None => runs.push((node, node)),
        }
    }
    runs
}

fn run_name(names: &ServerNames, (first, last): (NodeId, NodeId)) -> String {
    if first == last {
        names.of(first).to_string()
    } else if first.next() == last {
        format!("{first} {last}")
    } else {
        format!("{first}–{last}")
    }
}

/// Counts the voters among `servers`: `3 of 5`, or `2 of 3 old and 1 of 3 new` during joint
/// consensus.
pub(super) fn share(configuration: &Configuration, servers: &BTreeSet<NodeId>) -> String {
    let count = |voters: &BTreeSet<NodeId>| (voters.intersection(servers).count(), voters.len());
    let (new, new_all) = count(&configuration.voters);
    match configuration.outgoing.as_ref().map(count) {
        None => format!("{new} of {new_all}"),
        Some((old, old_all)) => format!("{old} of {old_all} old and {new} of {new_all} new"),
    }
}

/// Formats a range of entries: `entry 5`, or `entries 3–5`.
pub(super) fn entries(first: LogIndex, last: LogIndex) -> String {
    let noun = if first == last { "entry" } else { "entries" };
    format!("{noun} {}", indices(first, last))
}

/// Formats a range of log indices: `5`, or `3–5`.
fn indices(first: LogIndex, last: LogIndex) -> String {
    if first == last {
        last.to_string()
    } else {
        format!("{first}–{last}")
    }
}

/// Formats a duration: `187 ms`, `0.6 ms`, `2.5 s`.
pub(super) fn duration(duration: Duration) -> String {
    let micros = duration.as_micros();
    if micros < 10_000_000 {
        format!("{} ms", decimal(micros, 3))
    } else {
        format!("{} s", decimal(micros / 1000, 3))
    }
}

/// Formats parts per million as a percentage: `30 %`, `0.5 %`.
pub(super) fn percent(ppm: u32) -> String {
    format!("{} %", decimal(u128::from(ppm), 4))
}

/// Formats `number / 10^places` without trailing zeros.
fn decimal(number: u128, places: u32) -> String {
    let unit = 10u128.pow(places);
    let width = places as usize;
    let fraction = format!("{:0width$}", number % unit);
    let fraction = fraction.trim_end_matches('0');
    if fraction.is_empty() {
        (number / unit).to_string()
    } else {
        format!("{}.{fraction}", number / unit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_of_nodes_stay_short() {
        let list = |numbers: &[u64]| {
            let ids: Vec<NodeId> = numbers.iter().copied().map(NodeId::new).collect();
            nodes(ServerNames::usual(), &ids)
        };
        assert_eq!(list(&[]), "none");
        assert_eq!(list(&[1, 2, 3, 5]), "S1 S2 S3 S5");
        assert_eq!(list(&[1, 2, 3, 5, 6, 8]), "S1–S3 S5 S6 S8");
        assert_eq!(list(&(1..=25).collect::<Vec<_>>()), "S1–S25");
        assert_eq!(list(&[1, 3, 5, 7, 9, 11, 13]), "7 nodes");
    }

    #[test]
    fn numbers_carry_no_noise() {
        assert_eq!(duration(Duration::from_millis(187)), "187 ms");
        assert_eq!(duration(Duration::from_micros(600)), "0.6 ms");
        assert_eq!(duration(Duration::from_millis(12_500)), "12.5 s");
        assert_eq!(percent(300_000), "30 %");
        assert_eq!(percent(5_000), "0.5 %");
    }

    #[test]
    fn what_is_too_wide_is_cut_and_says_so() {
        assert_eq!(fit("S3 leads".to_owned(), 8), "S3 leads");
        assert_eq!(fit("S3 leads".to_owned(), 4), "S3…");
        assert_eq!(fit("日本語".to_owned(), 5), "日本…");
        assert_eq!(columns(&fit("日本語日本語".to_owned(), 6)), 5);
    }
}
