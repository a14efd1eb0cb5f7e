//! Resolves the server names in a typed case, which may be custom names such as `P1` or `alice`.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{NODES_MAX, ServerNames, is_name};

use crate::language::typed_logs::parse_number_in_name;

/// Infers the names of the cluster's servers from the names that a case mentions.
///
/// `P1`, `S0` and `b` belong to a series, which also names the servers that are not mentioned.
/// Other names get their IDs in order of appearance.
pub(super) fn infer_server_names(mentioned_names: &[&str]) -> ServerNames {
    if mentioned_names
        .iter()
        .all(|name| parse_default_name(name).is_some())
    {
        return ServerNames::default();
    }

    let names = infer_numbered_series(mentioned_names)
        .or_else(|| infer_letter_series(mentioned_names))
        .unwrap_or_else(|| collect_distinct_names(mentioned_names));

    // Keep only the first `NODES_MAX` names.
    names
        .into_iter()
        .zip(0..NODES_MAX)
        .map(|(name, _)| Some(name))
        .collect()
}

/// Returns the ID of the server called `name`. Without custom names, that is e.g. `S3` or `3`.
pub(super) fn find_server_by_name(custom_names: &ServerNames, name: &str) -> Option<NodeId> {
    if custom_names.is_empty() {
        parse_default_name(name)
    } else {
        custom_names.find(name)
    }
}

/// Parses `S3`, `s3` or `3`.
fn parse_default_name(name: &str) -> Option<NodeId> {
    let digits = name.strip_prefix(['S', 's']).unwrap_or(name);
    let number: u64 = digits.parse().ok()?;
    (1..=NODES_MAX).contains(&number).then(|| NodeId::new(number))
}

/// Returns a series such as `P1`, `P2`, … if each name is the same prefix followed by a number.
/// The series starts at 0 if one of the names has that number.
fn infer_numbered_series(mentioned_names: &[&str]) -> Option<Vec<String>> {
    let prefix = strip_trailing_digits(mentioned_names.first()?);

    let mut first_number = 1;
    for name in mentioned_names {
        if !strip_trailing_digits(name).eq_ignore_ascii_case(prefix) {
            return None;
        }
        let number = parse_number_in_name(name)?;
        if number == 0 {
            first_number = 0;
        }
    }

    let numbers = first_number..first_number + NODES_MAX;
    Some(numbers.map(|number| format!("{prefix}{number}")).collect())
}

fn strip_trailing_digits(name: &str) -> &str {
    name.trim_end_matches(|character: char| character.is_ascii_digit())
}

/// Returns the alphabet if each name is a single letter. The first name decides its case.
fn infer_letter_series(mentioned_names: &[&str]) -> Option<Vec<String>> {
    let is_single_letter = |name: &&str| matches!(name.as_bytes(), [byte] if byte.is_ascii_alphabetic());
    if !mentioned_names.iter().all(is_single_letter) {
        return None;
    }

    let is_uppercase = mentioned_names.first()?.starts_with(char::is_uppercase);
    let alphabet = if is_uppercase { 'A'..='Z' } else { 'a'..='z' };
    Some(alphabet.map(String::from).collect())
}

/// Returns the valid names in order of appearance, without duplicates. Ignores ASCII case.
fn collect_distinct_names(mentioned_names: &[&str]) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for &name in mentioned_names {
        let is_duplicate = names.iter().any(|earlier| earlier.eq_ignore_ascii_case(name));
        if is_name(name) && !is_duplicate {
            names.push(name.to_owned());
        }
    }
    names
}
