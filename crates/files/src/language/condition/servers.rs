//! Finds and renames the servers in the text of a condition. Keys and values can look like server
//! names, so the neighbouring words decide.

use raft_simulator::playground::ServerNames;

use super::Condition;
use crate::language::{parse_node_id, parse_server_word};

/// The words that can follow a server at the start of a claim.
const WORDS_AFTER_SERVER: &str = "accepts becomes candidate catches caught denies elected follower has is leader \
                                  leads matches refuses rejects sends steps times votes wins";

/// Formats a condition with custom server names. Returns e.g. `Bob leads` for `S2 leads`.
pub fn format_condition_with_names(condition: &Condition, names: &ServerNames) -> String {
    rename_servers(&condition.to_string(), |word| {
        if names.is_empty() {
            return None;
        }
        let id = parse_node_id(word)?;
        Some(names.of(id).to_string())
    })
}

/// Joins each two-word server name into one word: `node 2 leads` becomes `node2 leads`.
pub(super) fn join_two_word_server_names(text: &str) -> String {
    // `parse_server_word` accepts `node#2`. A single letter such as `n` doesn't count as a noun.
    let is_server_name =
        |noun: &str, number: &str| noun.len() > 1 && parse_server_word(&format!("{noun}#{number}")).is_some();

    let mut words: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match words.last_mut() {
            Some(previous) if is_server_name(previous, word) => previous.push_str(word),
            _ => words.push(word.to_owned()),
        }
    }
    words.join(" ")
}

/// Replaces each server in the text of a condition with the name that `rename` returns for it. If
/// `rename` returns `None`, the name stays.
pub(super) fn rename_servers(text: &str, mut rename: impl FnMut(&str) -> Option<String>) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();

    let mut renamed_words = Vec::new();
    for (position, &word) in words.iter().enumerate() {
        if !is_server_in_context(&words[..position], word, &words[position + 1..]) {
            renamed_words.push(word.to_owned());
            continue;
        }

        // The word can contain commas: between voters, and before the timing.
        let names: Vec<String> = word
            .split(',')
            .map(|name| rename(name).unwrap_or_else(|| name.to_owned()))
            .collect();
        renamed_words.push(names.join(","));
    }
    renamed_words.join(" ")
}

/// True if the surrounding words of a condition show that `word` names a server.
fn is_server_in_context(words_before: &[&str], word: &str, words_after: &[&str]) -> bool {
    let ends_claim =
        word.ends_with(',') || matches!(words_after, [] | ["and" | "or" | "earlier" | "for", ..]);
    match words_before {
        // The subject of a claim: `Bob leads`.
        [] | [.., "and" | "or" | "not"] => is_subject_a_server(word, words_after),
        // The object of a claim: `snapshot at Bob`.
        [.., "at" | "matches" | "voters"] | [.., "votes", "for"] | [.., "sends", "to"] => ends_claim,
        // The timing: `when Bob deposes the leader`.
        [.., "when"] => matches!(words_after, ["deposes", ..]),
        _ => false,
    }
}

/// True if `subject`, the first word of a claim, names a server.
fn is_subject_a_server(subject: &str, words_after: &[&str]) -> bool {
    // `x is 1 at S2` begins with a key.
    let is_key = matches!(words_after, ["is", _, "at", ..]);
    // `a leader` is any leader, even if a server is called `a`.
    let is_article = matches!(words_after, ["leader" | "candidate", ..])
        && ["a", "the", "no", "new", "1"].contains(&subject);
    if is_key || is_article || subject == "entry" {
        return false;
    }

    let Some(next_word) = words_after.first() else {
        return false;
    };
    let next_word = next_word.trim_end_matches(',');
    WORDS_AFTER_SERVER.split(' ').any(|keyword| keyword == next_word)
}
