//! The narrator's sentences, and the formatting that they share.
//!
//! Most functions in the submodules turn one event into a `LineDraft`, which has a short form for
//! narrow panes, a long form, and an explanation. The examples in their comments show the short
//! form, unless they say otherwise.

mod causes;
pub(super) mod client;
pub(super) mod commands;
mod commit;
pub(crate) mod content;
pub(super) mod election;
pub(super) mod event;
pub(super) mod fault;
pub(super) mod forwarding;
pub(super) mod gossip;
mod ignored;
pub(super) mod line_draft;
pub(super) mod loss;
pub(super) mod manual_delivery;
mod membership;
pub(crate) mod naming;
mod protection;
mod reads;
mod refusals;
pub(super) mod replication;
mod session;
pub(super) mod snapshots;
mod state_change;
pub(super) mod tutor;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{Configuration, NodeId};
use raft_server::machine::readable;
use unicode_ellipsis::{str_width, truncate_str};

use crate::playground::names::ServerNames;

/// Maximum width of a line's short form, in columns.
pub(super) const SHORT_WIDTH: usize = 37;
/// Maximum width of a line's long form, in columns. Only lines that quote external text reach it.
pub(super) const LONG_WIDTH: usize = 1000;
/// Maximum width of a command within a sentence, in columns.
const LABEL_WIDTH: usize = 14;
/// Replaces `LABEL_WIDTH` for a custom state machine, whose commands have names and several values.
const WIDE_LABEL_WIDTH: usize = 26;
/// Maximum width of a response or a command at the end of a long form, in columns.
const TRAILING_LABEL_WIDTH: usize = 200;
/// Maximum width of a list of servers, in columns. Longer lists are replaced by their length.
const SERVER_LIST_WIDTH: usize = 17;
/// Lists of up to this many servers name each server. Longer lists use ranges.
const MAX_SERVERS_WITHOUT_RANGES: usize = 5;

/// Truncates `text` to `width` columns. Truncated text ends with `…`, and has no space before it.
pub(super) fn truncate_to_width(text: String, width: usize) -> String {
    match truncate_str(&text, width) {
        Cow::Borrowed(_) => text,
        Cow::Owned(truncated) => format!("{}…", truncated.trim_end_matches('…').trim_end()),
    }
}

/// Makes external text, such as a command, printable and short enough to quote within a sentence.
pub(super) fn format_label(text: &str) -> String {
    truncate_to_width(readable(text.as_bytes()), LABEL_WIDTH)
}

/// Like [`format_label`], but with more room, for the commands and answers of a custom state machine.
pub(super) fn format_wide_label(text: &str) -> String {
    truncate_to_width(readable(text.as_bytes()), WIDE_LABEL_WIDTH)
}

/// Like [`format_label`], but for the end of a long form, where a long text can't hide other words.
pub(super) fn format_trailing_label(text: &str) -> String {
    truncate_to_width(readable(text.as_bytes()), TRAILING_LABEL_WIDTH)
}

/// Lists servers: `S1 S2 S5`. Longer lists contain ranges: `S1–S4 S6`.
pub fn node_names<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> String {
    ServerNames::usual().format_list(nodes)
}

impl ServerNames {
    /// Like [`node_names`], but with these names. A custom name is never part of a range.
    #[doc(hidden)]
    pub fn format_list<'a>(&self, nodes: impl IntoIterator<Item = &'a NodeId>) -> String {
        let nodes: Vec<NodeId> = nodes.into_iter().copied().collect();
        if nodes.len() <= MAX_SERVERS_WITHOUT_RANGES {
            return join_with_spaces(nodes.iter().map(|id| self.of(*id).to_string()));
        }

        let ranges = group_into_ranges(self, &nodes);
        join_with_spaces(ranges.into_iter().map(|range| format_server_range(self, range)))
    }
}

/// Returns a list such as `S1 S2 S5`, or a count such as `13 nodes` if the list is too wide.
/// Returns `none` for an empty list.
pub(super) fn format_servers_or_count<'a>(
    names: &ServerNames,
    nodes: impl IntoIterator<Item = &'a NodeId>,
) -> String {
    let nodes: Vec<&NodeId> = nodes.into_iter().collect();
    if nodes.is_empty() {
        return "none".to_owned();
    }

    // Measure the default names, so that long custom names don't turn the list into a mere count.
    let default_list = node_names(nodes.iter().copied());
    if str_width(&default_list) <= SERVER_LIST_WIDTH {
        names.format_list(nodes)
    } else {
        format!("{} servers", nodes.len())
    }
}

fn join_with_spaces(names: impl Iterator<Item = String>) -> String {
    names.collect::<Vec<_>>().join(" ")
}

/// Groups consecutive IDs into `(first, last)` ranges. A server with a custom name stays alone.
fn group_into_ranges(names: &ServerNames, nodes: &[NodeId]) -> Vec<(NodeId, NodeId)> {
    let has_default_name = |id| names.custom_name(id).is_none();

    let mut ranges: Vec<(NodeId, NodeId)> = Vec::new();
    for &node in nodes {
        if let Some((_, range_end)) = ranges.last_mut()
            && range_end.next() == node
            && has_default_name(*range_end)
            && has_default_name(node)
        {
            *range_end = node;
        } else {
            ranges.push((node, node));
        }
    }
    ranges
}

/// Returns e.g. `S1`, `S1 S2` or `S1–S4`.
fn format_server_range(names: &ServerNames, (first, last): (NodeId, NodeId)) -> String {
    if first == last {
        names.of(first).to_string()
    } else if first.next() == last {
        format!("{first} {last}")
    } else {
        format!("{first}–{last}")
    }
}

/// Counts the voters among `servers`. Returns e.g. `3 of 5`, or `2 of 3 old and 1 of 3 new` during
/// joint consensus.
pub(super) fn format_voter_count(configuration: &Configuration, servers: &BTreeSet<NodeId>) -> String {
    let count_among = |voters: &BTreeSet<NodeId>| {
        let count = voters.intersection(servers).count();
        format!("{count} of {}", voters.len())
    };

    let current_count = count_among(&configuration.voters);
    match &configuration.outgoing {
        None => current_count,
        Some(old_voters) => format!("{} old and {current_count} new", count_among(old_voters)),
    }
}

/// Formats a duration: `187 ms`, `0.6 ms`, `12.5 s`.
pub(super) fn format_duration(duration: Duration) -> String {
    let (amount, unit) = to_amount_and_unit(duration);
    format!("{amount} {unit}")
}

/// Chooses the unit for a duration. Returns e.g. `("187", "ms")` or `("12.5", "s")`.
fn to_amount_and_unit(duration: Duration) -> (String, &'static str) {
    if duration < Duration::from_secs(10) {
        (format_fixed_point(duration.as_micros(), 3), "ms")
    } else {
        (format_fixed_point(duration.as_millis(), 3), "s")
    }
}

/// Formats nanoseconds, rounded down to whole milliseconds: `187 ms` for 187,600,000.
fn format_nanos(nanos: u64) -> String {
    const NANOS_PER_MILLI: u64 = 1_000_000;
    format_duration(Duration::from_millis(nanos / NANOS_PER_MILLI))
}

/// Formats `number / 10^places` without trailing zeros: `12.5` for 12,500 with 3 places.
fn format_fixed_point(number: u128, places: u32) -> String {
    let divisor = 10u128.pow(places);
    let integer_part = number / divisor;

    let width = places as usize;
    let padded_fraction = format!("{:0width$}", number % divisor);
    let fraction = padded_fraction.trim_end_matches('0');
    if fraction.is_empty() {
        integer_part.to_string()
    } else {
        format!("{integer_part}.{fraction}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shortens_long_server_lists_to_ranges_or_a_count() {
        let list = |numbers: &[u64]| {
            let ids: Vec<NodeId> = numbers.iter().copied().map(NodeId::new).collect();
            format_servers_or_count(ServerNames::usual(), &ids)
        };
        assert_eq!(list(&[]), "none");
        assert_eq!(list(&[1, 2, 3, 5]), "S1 S2 S3 S5");
        assert_eq!(list(&[1, 2, 3, 5, 6, 8]), "S1–S3 S5 S6 S8");
        assert_eq!(list(&(1..=25).collect::<Vec<_>>()), "S1–S25");
        assert_eq!(list(&[1, 3, 5, 7, 9, 11, 13]), "7 servers");
    }

    #[test]
    fn formats_durations_without_trailing_zeros() {
        assert_eq!(format_duration(Duration::from_millis(187)), "187 ms");
        assert_eq!(format_duration(Duration::from_micros(600)), "0.6 ms");
        assert_eq!(format_duration(Duration::from_millis(12_500)), "12.5 s");
    }

    #[test]
    fn truncates_wide_text_with_an_ellipsis() {
        assert_eq!(truncate_to_width("S3 leads".to_owned(), 8), "S3 leads");
        assert_eq!(truncate_to_width("S3 leads".to_owned(), 4), "S3…");
        assert_eq!(truncate_to_width("日本語".to_owned(), 5), "日本…");
        assert_eq!(truncate_to_width("⚡⚡⚡⚡".to_owned(), 5), "⚡⚡…");
        assert_eq!(truncate_to_width("Nguyễn".to_owned(), 6), "Nguyễn");
        assert_eq!(str_width(&truncate_to_width("日本語日本語".to_owned(), 6)), 5);
    }
}
