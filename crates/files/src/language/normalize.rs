//! Rewrites free-form arguments into the canonical syntax, e.g. `nodes 2 and 3` into `2,3`.
//!
//! Arguments are only rewritten after the verb's parser has rejected them as they were typed. So a
//! valid line never changes its meaning.

mod network;
mod words;

use std::time::Duration;

use raft_consensus::types::NodeId;

use self::words::{ArgumentWord, tokenize_arguments};
use super::arguments::ParseContext;
use super::command_kind::CommandKind;
use super::verbs::ClusterCommandSpec;
use crate::notation::typed_time::{DefaultTimeUnit, parse_time, parse_time_range, parse_unit_word};

/// The kind of arguments that a verb takes. It decides how they are normalized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ArgumentForm {
    /// Free text, which is never rewritten.
    Text,
    /// One or more servers.
    Servers,
    /// The server to isolate.
    IsolateTarget,
    /// A server, a link, or nothing.
    HealTarget,
    /// The server that joins.
    JoiningServer,
    /// The groups of a partition.
    Groups,
    /// A link between two servers.
    Link,
    /// A time, a percentage or a count, optionally after a link or a server.
    Amount,
    /// A time or a fault, optionally after a server.
    DiskSetting,
    /// The name of a Raft rule.
    Rule,
    /// `on` or `off`.
    Switch,
    /// Words that only need the common rewrites, such as lowercasing.
    Words,
}

/// Rewrites the arguments of `verb` into the canonical syntax. Returns the name of the verb to run
/// and its arguments, because the verb can change: `heal 1 to 2` becomes `("restore", "1-2")`.
pub(super) fn normalize_arguments(
    verb: &ClusterCommandSpec,
    text: &str,
    context: &ParseContext<'_>,
) -> Result<(&'static str, String), String> {
    let tokenize = || tokenize_arguments(text, verb.kind, context);
    // For forms in which a plain number need not be a server, `node 3` must become `S3`, not `3`.
    let tokenize_with_prefixes = || -> Result<Vec<ArgumentWord>, String> {
        Ok(tokenize()?
            .into_iter()
            .map(ArgumentWord::with_server_prefix)
            .collect())
    };

    let arguments = match verb.form {
        ArgumentForm::Text => text.to_owned(),
        ArgumentForm::Servers => normalize_servers(&tokenize()?),
        ArgumentForm::IsolateTarget => return network::normalize_isolate_command(&tokenize()?, context),
        ArgumentForm::HealTarget => return network::normalize_heal_command(&tokenize()?, context),
        ArgumentForm::JoiningServer => normalize_join_arguments(&tokenize()?, context)?,
        ArgumentForm::Groups => network::normalize_partition_groups(&tokenize()?, context)?,
        ArgumentForm::Link => network::normalize_link(&tokenize_with_prefixes()?),
        ArgumentForm::Amount => normalize_amount(&tokenize_with_prefixes()?),
        ArgumentForm::DiskSetting => normalize_disk_setting(&tokenize_with_prefixes()?),
        ArgumentForm::Rule => text.to_lowercase().replace([' ', '_'], "-"),
        ArgumentForm::Switch => normalize_switch(text).to_owned(),
        ArgumentForm::Words => join_words(&tokenize_with_prefixes()?),
    };
    Ok((verb.name, arguments))
}

/// Rewrites a list of servers into the canonical syntax: `nodes 2 and 3` becomes `2,3`.
pub(super) fn normalize_server_text(text: &str, context: &ParseContext<'_>) -> Result<String, String> {
    let words = tokenize_arguments(text, CommandKind::Crash, context)?;
    Ok(normalize_servers(&words))
}

/// Rewrites a link into the canonical syntax: `from 1 to 2` becomes `1>2`.
pub(super) fn normalize_link_text(text: &str, context: &ParseContext<'_>) -> Result<String, String> {
    let words = tokenize_arguments(text, CommandKind::Cut, context)?;
    Ok(network::normalize_link(&words))
}

fn join_words(words: &[ArgumentWord]) -> String {
    let texts: Vec<&str> = words.iter().map(|word| word.text.as_str()).collect();
    texts.join(" ")
}

/// Rewrites synonyms of `on` and `off`, such as `yes` and `disabled`. Any other text is unchanged.
fn normalize_switch(text: &str) -> &str {
    match text.to_lowercase().as_str() {
        "on" | "true" | "yes" | "enable" | "enabled" | "1" => "on",
        "off" | "false" | "no" | "disable" | "disabled" | "0" => "off",
        _ => text,
    }
}

/// Rewrites `2 and 3` and `[2, 3]` as `2,3`, and `2 to 4` as `2-4`. Other words stay, separated by
/// spaces.
fn normalize_servers(words: &[ArgumentWord]) -> String {
    let mut list = String::new();
    // The separator to write if the next word is a server. It is `,` directly after a server.
    let mut separator = "";

    for word in strip_surrounding_prepositions(words) {
        if word.is_one_of(", and & ( )") {
            continue;
        }
        let follows_server = separator == ",";
        if follows_server && word.is_one_of("to through - ..") {
            separator = "-";
            continue;
        }

        let is_first_word = separator.is_empty();
        if !is_first_word {
            list += if word.is_server { separator } else { " " };
        }
        if word.is_one_of("cluster") {
            list += "all";
        } else {
            list += &word.text.replace("..", "-");
        }
        separator = if word.is_server { "," } else { " " };
    }

    // Keep the dash of an unfinished range, so that `2 to` isn't accepted as `2`.
    if separator == "-" {
        list += "-";
    }
    list
}

/// Removes the words around the servers in `at 2`, `3 from the cluster` and `3 as voter`.
fn strip_surrounding_prepositions(mut words: &[ArgumentWord]) -> &[ArgumentWord] {
    if let [first, rest @ ..] = words
        && first.is_one_of("to on at of for in")
        && !rest.is_empty()
    {
        words = rest;
    }

    if let [rest @ .., preposition, noun] = words {
        let ends_with_cluster = preposition.is_one_of("from") && noun.is_one_of("cluster");
        let ends_with_role = preposition.is_one_of("to as") && noun.is_one_of("voter learner");
        if ends_with_cluster || ends_with_role {
            words = rest;
        }
    }
    words
}

/// Rewrites the arguments of `join`. A new server always gets the next ID, so `join 6` and
/// `join as 6` can only confirm that ID, and become a plain `join`.
fn normalize_join_arguments(words: &[ArgumentWord], context: &ParseContext<'_>) -> Result<String, String> {
    let highest_id = context.cluster.nodes.iter().map(|node| node.id.number()).max();
    let next_id = NodeId::new(highest_id.unwrap_or(0) + 1);
    let is_next_server = |word: &ArgumentWord| {
        super::parse_node_id(&word.text) == Some(next_id)
            || word.text.eq_ignore_ascii_case(&context.display_name(next_id))
    };

    match words {
        [server] if is_next_server(server) => Ok(String::new()),
        [first, server] if first.is_one_of("as") && is_next_server(server) => Ok(String::new()),
        [first, ..] if first.is_one_of("as") => Err(format!(
            "The next new server is {}, and `join` adds it. `restart` starts a stopped one",
            context.display_name(next_id)
        )),
        _ => Ok(join_words(words)),
    }
}

/// Rewrites an amount and the optional link or server before it. For example, `1.5 seconds` becomes
/// `1500`, `20-30` becomes `20..30`, and `1 to 2 10 percent` becomes `1>2 10%`.
fn normalize_amount(words: &[ArgumentWord]) -> String {
    let mut tokens = attach_units(words);
    if tokens.first().is_some_and(|first| first == "to") {
        tokens.remove(0);
    }

    // The amount comes last. The tokens before it are its target: a link or a server. So in
    // `1 - 2 30`, the two numbers with a dash are a link.
    let (target, amount) = match &tokens[..] {
        // A range in words, such as `20 to 30` or `from 20 to 30`.
        [target @ .., min, separator, max] if is_range_separator(separator) => {
            let target = target.strip_suffix(&["from".to_owned()]).unwrap_or(target);
            (target, format!("{min}..{max}"))
        }
        // A leading dash is a minus sign. Any other dash makes a range.
        [target @ .., amount] if amount.starts_with('-') => (target, amount.clone()),
        [target @ .., amount] => (target, amount.replacen('-', "..", 1)),
        [] => return String::new(),
    };

    let target_words: Vec<ArgumentWord> = target
        .iter()
        .map(|token| ArgumentWord::find_or_plain(token, words))
        .collect();
    let target = network::normalize_link(&target_words);
    let amount = convert_seconds_to_millis(&amount);
    format!("{target} {amount}").trim().to_owned()
}

/// Rewrites the time in the arguments of `disk`: `2 20 to 30` becomes `2 20..30`, and `20 ms` becomes `20ms`.
fn normalize_disk_setting(words: &[ArgumentWord]) -> String {
    // Anything else may be a fault. As an amount, `disk 2 off` would mean a disk without latency.
    let has_range = words
        .iter()
        .any(|word| is_range_separator(&word.text) || word.text.contains('-'));
    let has_unit = words.iter().any(|word| find_unit_symbol(word).is_some());
    if has_range || has_unit {
        normalize_amount(words)
    } else {
        join_words(words)
    }
}

fn is_range_separator(token: &str) -> bool {
    ["-", "to", ".."].contains(&token)
}

/// Returns e.g. `ms` for the word `milliseconds`.
fn find_unit_symbol(word: &ArgumentWord) -> Option<&str> {
    if ["%", "percent"].contains(&word.text.as_str()) {
        return Some("%");
    }

    Some(match parse_unit_word(&word.text)?.as_nanos() {
        1 => "nanoseconds",
        1_000 => "microseconds",
        1_000_000 => "ms",
        1_000_000_000 => "s",
        _ => &word.text,
    })
}

/// Appends each unit to the token before it: `100 milliseconds` becomes `100ms`. Also drops filler
/// words, and replaces `off` and `none` with `0`.
fn attach_units(words: &[ArgumentWord]) -> Vec<String> {
    let mut tokens: Vec<String> = Vec::new();
    for word in words {
        if word.is_one_of("by = of every") {
            continue;
        }

        if let Some(unit) = find_unit_symbol(word)
            && let Some(number) = tokens.last_mut()
        {
            number.push_str(unit);
        } else if word.is_one_of("off none") {
            tokens.push("0".to_owned());
        } else {
            tokens.push(word.text.clone());
        }
    }
    tokens
}

/// Rounds a time or a range in seconds to milliseconds: `1..2s` becomes `1000..2000`. Any other amount
/// is unchanged.
fn convert_seconds_to_millis(amount: &str) -> String {
    // Stored lines rely on this rounding for `us` and `ns` too, but not for the spelled-out units.
    let is_spelled_fraction = ["millisec", "microsec", "nanosec"]
        .iter()
        .any(|unit| amount.contains(unit));
    let is_in_seconds = amount.ends_with('s') && !amount.ends_with("ms") && !is_spelled_fraction;
    if !is_in_seconds {
        return amount.to_owned();
    }

    let to_millis = |time: Duration| (time.as_micros() + 500) / 1_000;
    if let Some((first, last)) = parse_time_range(amount, DefaultTimeUnit::Seconds) {
        return format!("{}..{}", to_millis(first), to_millis(last));
    }
    match parse_time(amount, DefaultTimeUnit::Seconds) {
        Some(time) => to_millis(time).to_string(),
        None => amount.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::convert_seconds_to_millis;

    #[test]
    fn unit_of_a_range_applies_to_both_bounds() {
        assert_eq!(convert_seconds_to_millis("1..2s"), "1000..2000");
        assert_eq!(convert_seconds_to_millis("1..2mins"), "60000..120000");
        assert_eq!(convert_seconds_to_millis("1000..2000us"), "1..2");
    }
}
