//! The servers of a typed case, which can have a lecturer's own names.

use raft_consensus::types::NodeId;
use raft_simulator::__private::{ServerNames, is_name};
use raft_simulator::playground::NODES_MAX;

use crate::language::typed_logs::number_in;

/// Returns the names of all servers, as far as they follow from those that a case mentions.
///
/// `P1`, `S0` and `(b)` belong to a series, which also names the servers that are not mentioned.
pub(super) fn of(mentioned: &[&str]) -> ServerNames {
    if mentioned.iter().all(|name| usual(name).is_some()) {
        return ServerNames::default();
    }

    let mut names = numbered(mentioned)
        .or_else(|| lettered(mentioned))
        .unwrap_or_default();
    if names.is_empty() {
        for name in mentioned.iter().filter(|name| is_name(name)) {
            if !names.iter().any(|known| known.eq_ignore_ascii_case(name)) {
                names.push((*name).to_owned());
            }
        }
    }
    names
        .into_iter()
        .zip(0..NODES_MAX)
        .map(|(name, _)| Some(name))
        .collect()
}

/// Returns the server with a name.
pub(super) fn find(names: &ServerNames, name: &str) -> Option<NodeId> {
    if names.is_empty() {
        usual(name)
    } else {
        names.find(name)
    }
}

/// Reads `S3` or `3`.
fn usual(name: &str) -> Option<NodeId> {
    let number: u64 = name.strip_prefix(['S', 's']).unwrap_or(name).parse().ok()?;
    (1..=NODES_MAX).contains(&number).then(|| NodeId::new(number))
}

fn numbered(mentioned: &[&str]) -> Option<Vec<String>> {
    let prefix_of = |name: &&str| {
        name.trim_end_matches(|sign: char| sign.is_ascii_digit())
            .to_owned()
    };
    let prefix = prefix_of(mentioned.first()?);
    if !mentioned
        .iter()
        .all(|name| prefix_of(name).eq_ignore_ascii_case(&prefix))
    {
        return None;
    }

    let numbers: Vec<u64> = mentioned
        .iter()
        .map(|name| number_in(name))
        .collect::<Option<_>>()?;
    let first = u64::from(!numbers.contains(&0));
    Some(
        (first..first + NODES_MAX)
            .map(|number| format!("{prefix}{number}"))
            .collect(),
    )
}

fn lettered(mentioned: &[&str]) -> Option<Vec<String>> {
    let is_letter = |name: &&str| matches!(name.as_bytes(), [letter] if letter.is_ascii_alphabetic());
    let is_capital = mentioned.first()?.starts_with(char::is_uppercase);

    let letters = if is_capital { 'A'..='Z' } else { 'a'..='z' };
    mentioned
        .iter()
        .all(is_letter)
        .then(|| letters.map(String::from).collect())
}
