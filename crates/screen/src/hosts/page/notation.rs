//! Formats configurations in the compact notation of the page's released JSON. The cluster diagram
//! describes them in words instead.

use std::collections::BTreeSet;

use raft_consensus::types::{Configuration, NodeId};
use raft_simulator::playground::ServerNames;

/// Returns e.g. `{1-5}+6` for five voters and a learner, or `{1-3}>{3-5}` during joint consensus.
pub(super) fn format_configuration(configuration: &Configuration, names: &ServerNames) -> String {
    // With custom names, e.g. starting at S0, the IDs would suggest the wrong servers.
    if !names.is_empty() {
        return names.format_configuration(configuration);
    }

    let old_voters = match &configuration.outgoing {
        Some(outgoing) => format!("{{{}}}>", format_id_ranges(outgoing)),
        None => String::new(),
    };
    let voters = format_id_ranges(&configuration.voters);
    let learners = if configuration.learners.is_empty() {
        String::new()
    } else {
        format!("+{}", format_id_ranges(&configuration.learners))
    };
    format!("{old_voters}{{{voters}}}{learners}")
}

/// Returns e.g. `1-3 5`. Three or more consecutive IDs are written as a range.
fn format_id_ranges(ids: &BTreeSet<NodeId>) -> String {
    // Group consecutive numbers into ranges, each with its first and last number.
    let mut ranges: Vec<(u64, u64)> = Vec::new();
    for number in ids.iter().map(|id| id.number()) {
        match ranges.last_mut() {
            Some((_, last)) if *last + 1 == number => *last = number,
            Some(_) | None => ranges.push((number, number)),
        }
    }

    let texts: Vec<String> = ranges
        .into_iter()
        .map(|(first, last)| match last - first {
            0 => first.to_string(),
            1 => format!("{first} {last}"),
            _ => format!("{first}-{last}"),
        })
        .collect();
    texts.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::fixture::ids;

    #[test]
    fn formats_voters_learners_and_joint_configurations() {
        let format_members = |outgoing: Option<&[u64]>, voters: &[u64], learners: &[u64]| {
            let ids = |numbers: &[u64]| ids(numbers.iter().copied());
            let configuration = Configuration {
                outgoing: outgoing.map(ids),
                learners: ids(learners),
                ..Configuration::of_voters(ids(voters))
            };
            format_configuration(&configuration, ServerNames::usual())
        };

        assert_eq!(format_members(None, &[1, 2, 3, 4, 5], &[]), "{1-5}");
        assert_eq!(format_members(None, &[1, 2], &[6]), "{1 2}+6");
        assert_eq!(
            format_members(Some(&[1, 2, 3]), &[1, 4, 5, 6, 9], &[7, 8]),
            "{1-3}>{1 4-6 9}+7 8"
        );
    }
}
