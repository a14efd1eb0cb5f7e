//! Finds the words of a condition that name servers. Its keys and values can look like names, too.

use raft_simulator::__private::ServerNames;

use super::Condition;
use crate::language::{number_of_node, server_number};

/// The words that can follow a server at the beginning of a fact.
const PREDICATES: &str = "accepts becomes candidate catches caught denies elected follower has is leader \
                          leads matches refuses rejects sends steps times votes wins";

/// Returns the text of a condition with these names for its servers.
pub fn condition_with_names(condition: &Condition, names: &ServerNames) -> String {
    let own_name = |word: &str| {
        let id = number_of_node(word).filter(|_| !names.is_empty())?;
        Some(names.of(id).to_string())
    };
    renamed(&condition.to_string(), own_name)
}

/// Writes each server such as `node 2` as one word.
pub(super) fn in_one_word(text: &str) -> String {
    let mut words: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match words.last_mut() {
            Some(noun) if noun.len() > 1 && server_number(&format!("{noun}#{word}")).is_some() => {
                *noun += word;
            }
            _ => words.push(word.to_owned()),
        }
    }
    words.join(" ")
}

/// Returns a condition in which `rename` has replaced each server for which it returns a word.
pub(super) fn renamed(text: &str, mut rename: impl FnMut(&str) -> Option<String>) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    let word_at = |place: usize| {
        if !is_server(&words[..place], words[place], &words[place + 1..]) {
            return words[place].to_owned();
        }

        // A comma separates voters, and the facts from their timing.
        let parts = words[place].split(',');
        let parts = parts.map(|part| rename(part).unwrap_or_else(|| part.to_owned()));
        parts.collect::<Vec<_>>().join(",")
    };
    (0..words.len()).map(word_at).collect::<Vec<_>>().join(" ")
}

fn is_server(before: &[&str], word: &str, after: &[&str]) -> bool {
    let ends_fact = word.ends_with(',') || matches!(after, [] | ["and" | "or" | "earlier" | "for", ..]);
    match before {
        [] | [.., "and" | "or" | "not"] => is_subject(word, after),
        [.., "at" | "matches" | "voters"] | [.., "votes", "for"] | [.., "sends", "to"] => ends_fact,
        [.., "when"] => matches!(after, ["deposes", ..]),
        _ => false,
    }
}

/// True if the first word of a fact names a server.
fn is_subject(word: &str, after: &[&str]) -> bool {
    // `x is 1 at S2` begins with a key.
    let is_key = matches!(after, ["is", _, "at", ..]);
    // `a leader` is any leader, even if a server is called `a`.
    let is_article =
        matches!(after, ["leader" | "candidate", ..]) && ["a", "the", "no", "new", "1"].contains(&word);

    match after {
        _ if is_key || is_article => false,
        [next, ..] => word != "entry" && PREDICATES.split(' ').any(|it| it == next.trim_end_matches(',')),
        [] => false,
    }
}
