//! Rewrites the ways in which people name servers, lists, links and amounts into our own.
//!
//! A verb comes here only after its parser has refused the text as it was typed. So no valid line can change
//! its meaning.

mod network;
mod words;

use raft_consensus::types::NodeId;

use self::words::{ArgumentWord, words_of};
use super::arguments::ParseContext;
use super::verbs::ClusterCommandSpec;

/// The shape of a verb's arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ArgumentForm {
    /// The user's own text, which is never rewritten.
    Text,
    /// One server or several.
    Servers,
    /// The server to isolate.
    Isolated,
    /// A server, a link, or nothing.
    Healed,
    /// The server that joins.
    Newcomer,
    Groups,
    Link,
    /// A time, a percentage or a count, which a link or a server can precede.
    Amount,
    Rule,
    Switch,
    /// Words that need no more than small letters.
    Words,
}

/// Returns the name and the arguments of our line for these arguments.
pub(super) fn reworded(
    verb: &ClusterCommandSpec,
    text: &str,
    context: &ParseContext<'_>,
) -> Result<(&'static str, String), String> {
    let words = || words_of(text, verb.kind, context);
    // In these forms, a plain number can be something other than a server.
    let among_numbers = || {
        words().map(|words| {
            words
                .into_iter()
                .map(ArgumentWord::unmistakable)
                .collect::<Vec<_>>()
        })
    };

    let arguments = match verb.form {
        ArgumentForm::Text => text.to_owned(),
        ArgumentForm::Servers => servers(&words()?),
        ArgumentForm::Isolated => return network::isolated(&words()?, context),
        ArgumentForm::Healed => return network::healed(&words()?, context),
        ArgumentForm::Newcomer => newcomer(&words()?, context)?,
        ArgumentForm::Groups => network::groups(&words()?, context)?,
        ArgumentForm::Link => network::link(&among_numbers()?),
        ArgumentForm::Amount => amount(&among_numbers()?),
        ArgumentForm::Rule => text
            .to_lowercase()
            .split([' ', '_'])
            .collect::<Vec<_>>()
            .join("-"),
        ArgumentForm::Switch => match text.to_lowercase().as_str() {
            "on" | "true" | "yes" | "enable" | "enabled" | "1" => "on".to_owned(),
            "off" | "false" | "no" | "disable" | "disabled" | "0" => "off".to_owned(),
            _ => text.to_owned(),
        },
        ArgumentForm::Words => joined(&among_numbers()?, " "),
    };
    Ok((verb.name, arguments))
}

/// Returns a list of servers in our words.
pub(super) fn servers_in(text: &str, context: &ParseContext<'_>) -> Result<String, String> {
    Ok(servers(&words_of(
        text,
        crate::language::command_kind::CommandKind::Crash,
        context,
    )?))
}

/// Returns a link in our words.
pub(super) fn link_in(text: &str, context: &ParseContext<'_>) -> Result<String, String> {
    Ok(network::link(&words_of(
        text,
        crate::language::command_kind::CommandKind::Cut,
        context,
    )?))
}

fn joined(words: &[ArgumentWord], gap: &str) -> String {
    let texts: Vec<&str> = words.iter().map(|word| word.text.as_str()).collect();
    texts.join(gap)
}

/// Rewrites `2 and 3`, `[2, 3]`, `2 to 4`, `at 2` and `3 from the cluster`.
fn servers(words: &[ArgumentWord]) -> String {
    let mut words = words;
    if let [first, rest @ ..] = words
        && first.is("to on at of for in")
        && !rest.is_empty()
    {
        words = rest;
    }
    if let [rest @ .., preposition, last] = words
        && (preposition.is("from") && last.is("cluster")
            || preposition.is("to as") && last.is("voter learner"))
    {
        words = rest;
    }

    let mut text = String::new();
    let mut gap = "";
    for word in words.iter().filter(|word| !word.is(", and & ( )")) {
        if word.is("to through - ..") && gap == "," {
            gap = "-";
            continue;
        }

        text += if word.is_server || gap.is_empty() {
            gap
        } else {
            " "
        };
        text += &if word.is("cluster") {
            "all".to_owned()
        } else {
            word.text.replace("..", "-")
        };
        gap = if word.is_server { "," } else { " " };
    }
    // `2 to` is no list.
    if gap == "-" { text + "-" } else { text }
}

/// A new server gets the next number, so `join as 6` can only confirm it.
fn newcomer(words: &[ArgumentWord], context: &ParseContext<'_>) -> Result<String, String> {
    let highest = context.cluster.nodes.iter().map(|node| node.id.number()).max();
    let next = NodeId::new(highest.unwrap_or(0) + 1);
    let is_next = |word: &ArgumentWord| {
        super::number_of_node(&word.text) == Some(next) || word.text.eq_ignore_ascii_case(&context.name(next))
    };

    match words {
        [server] | [_, server] if is_next(server) && (words.len() == 1 || words[0].is("as")) => {
            Ok(String::new())
        }
        [first, ..] if first.is("as") => Err(format!(
            "The next new server is {}, and `join` adds it. `restart` starts a stopped one",
            context.name(next)
        )),
        _ => Ok(joined(words, " ")),
    }
}

/// Rewrites `100 ms`, `1.5s`, `20-30`, `10 percent` and `off`, and a link or a server before them.
fn amount(words: &[ArgumentWord]) -> String {
    let mut texts: Vec<String> = Vec::new();
    for word in words.iter().filter(|word| !word.is("by = of every")) {
        let unit = match word.text.as_str() {
            "%" | "percent" => "%",
            "ms" | "millisecond" | "milliseconds" => "ms",
            "s" | "sec" | "second" | "seconds" => "s",
            _ => "",
        };
        match texts.last_mut() {
            Some(number) if !unit.is_empty() => *number += unit,
            _ if word.is("off none") => texts.push("0".to_owned()),
            _ => texts.push(word.text.clone()),
        }
    }
    if texts.first().is_some_and(|first| first == "to") {
        texts.remove(0);
    }

    // The amount is last. Two numbers with a dash before it are a link.
    let (place, amount) = match &texts[..] {
        [place @ .., min, dash, max] if place.len() != 1 && ["-", "to", ".."].contains(&dash.as_str()) => {
            (place, format!("{min}..{max}"))
        }
        [place @ .., last] if !last.starts_with('-') => (place, last.replacen('-', "..", 1)),
        [place @ .., last] => (place, last.clone()),
        [] => return String::new(),
    };
    let is_in_seconds = |time: &str| time.ends_with('s') && !time.ends_with("ms");
    let in_millis = |time: &str| match time.trim_end_matches('s').parse::<f64>() {
        Ok(seconds) if is_in_seconds(&amount) => (seconds * 1_000.0).round().to_string(),
        _ => time.to_owned(),
    };
    let times: Vec<String> = amount.split("..").map(in_millis).collect();

    let place: Vec<ArgumentWord> = place.iter().map(|text| ArgumentWord::of(text, words)).collect();
    format!("{} {}", network::link(&place), times.join(".."))
        .trim()
        .to_owned()
}
