//! Values and configurations, in a few characters.

use std::collections::BTreeSet;

use super::values::EMPTY_MAP;
use crate::explain::{Names, Played, by_position, configuration_with_names};
use crate::machine::plain;
use crate::playground::NodeView;
use crate::types::{Configuration, Entry, LogIndex, LogPosition, NodeId, Payload};

/// Maximum number of values of a server in the picture.
const VALUES: usize = 2;
/// Maximum length of one of them, in characters.
const LETTERS: usize = 12;
/// No card has room for more values of a user's state.
const VALUES_WHOLE: usize = 8;

/// Formats what a server has applied: `x=1 y=2 +3`. Empty if it has no values.
pub(crate) fn values(node: &NodeView) -> String {
    let pair = |(key, value): &(String, String)| {
        let letters = key.chars().chain(['=']).chain(value.chars());
        let letters: Vec<char> = letters.take(LETTERS + 1).collect();
        match letters.get(..LETTERS - 1).filter(|_| letters.len() > LETTERS) {
            Some(kept) => kept.iter().chain(&['…']).collect(),
            None => letters.iter().collect(),
        }
    };
    let mut pairs: Vec<String> = node.contents.iter().take(VALUES).map(pair).collect();
    if node.contents.len() > VALUES {
        pairs.push(format!("+{}", node.contents.len() - VALUES));
    }
    pairs.join(" ")
}

/// Formats a user's state for a card, with the longest form first. The state has a pane, so a card shows it
/// whole or not at all.
pub(crate) fn state_or_progress(node: &NodeView) -> Vec<String> {
    let mut forms = vec![format!("applied {}", node.applied), String::new()];
    let has_empty_map = node.contents.iter().any(|(_, value)| value == EMPTY_MAP);
    if (1..=VALUES_WHOLE).contains(&node.contents.len()) && !has_empty_map {
        let pairs = node.contents.iter().map(|(key, value)| format!("{key}={value}"));
        forms.insert(0, plain(&pairs.collect::<Vec<_>>().join(" ")));
    }
    forms
}

/// Formats the content of an entry: `x=1`, `no-op`, `{1-3}`.
pub(crate) fn entry(entry: &Entry, played: &Played, names: &Names) -> String {
    match &entry.payload {
        Payload::Configuration(configuration) => members(configuration, names),
        payload => payload.brief(|command| played.abbreviated((played.describe)(command))),
    }
}

/// Names an entry by its content, or else by its position: `x=1`, `entry 3 (term 4)`.
pub(crate) fn named(index: LogIndex, own: &Entry, played: &Played, names: &Names) -> String {
    let position = LogPosition::new(index, own.term);
    match own.payload {
        Payload::Noop => by_position(position, position),
        _ => entry(own, played, names),
    }
}

/// Formats a configuration: `{1-5}+6`, or `{1-3}>{3-5}` during joint consensus.
pub(crate) fn members(configuration: &Configuration, names: &Names) -> String {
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
pub(super) fn runs(nodes: &BTreeSet<NodeId>) -> String {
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
            members(&configuration, Names::usual())
        };
        assert_eq!(of(None, &[1, 2, 3, 4, 5], &[]), "{1-5}");
        assert_eq!(of(None, &[1, 2], &[6]), "{1 2}+6");
        assert_eq!(
            of(Some(&[1, 2, 3]), &[1, 4, 5, 6, 9], &[7, 8]),
            "{1-3}>{1 4-6 9}+7 8"
        );
    }
}
