//! The released notation for members in the JSON of the page. The picture has words for them.

use std::collections::BTreeSet;

use raft_consensus::types::{Configuration, NodeId};
use raft_simulator::__private::{ServerNames, configuration_with_names};

/// Formats a configuration: `{1-5}+6`, or `{1-3}>{3-5}` during joint consensus.
pub(super) fn members(configuration: &Configuration, names: &ServerNames) -> String {
    // Among servers from S0 on, the numbers would point at the wrong ones.
    if !names.is_empty() {
        return configuration_with_names(configuration, names);
    }

    let outgoing = configuration.outgoing.as_ref();
    let outgoing = outgoing.map_or_else(String::new, |old| format!("{{{}}}>", runs(old)));
    let learners = if configuration.learners.is_empty() {
        String::new()
    } else {
        format!("+{}", runs(&configuration.learners))
    };
    format!("{outgoing}{{{}}}{learners}", runs(&configuration.voters))
}

/// Formats server numbers: `1-3 5`. Three or more consecutive numbers are written as a range.
fn runs(nodes: &BTreeSet<NodeId>) -> String {
    let mut runs: Vec<(u64, u64)> = Vec::new();
    for number in nodes.iter().map(|id| id.number()) {
        match runs.last_mut() {
            Some((_, last)) if *last + 1 == number => *last = number,
            Some(_) | None => runs.push((number, number)),
        }
    }
    let texts: Vec<String> = runs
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
    fn a_configuration_is_members() {
        let of = |outgoing: Option<&[u64]>, voters: &[u64], learners: &[u64]| {
            let ids = |numbers: &[u64]| ids(numbers.iter().copied());
            let configuration = Configuration {
                outgoing: outgoing.map(ids),
                learners: ids(learners),
                ..Configuration::of_voters(ids(voters))
            };
            members(&configuration, ServerNames::usual())
        };
        assert_eq!(of(None, &[1, 2, 3, 4, 5], &[]), "{1-5}");
        assert_eq!(of(None, &[1, 2], &[6]), "{1 2}+6");
        assert_eq!(
            of(Some(&[1, 2, 3]), &[1, 4, 5, 6, 9], &[7, 8]),
            "{1-3}>{1 4-6 9}+7 8"
        );
    }
}
