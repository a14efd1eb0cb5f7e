//! Normalizes the arguments of network commands: links, partitions, `isolate` and `heal`.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;

use super::words::ArgumentWord;
use super::{join_words, normalize_servers};
use crate::language::LineReading;
use crate::language::arguments::ParseContext;

/// Rewrites `1 to 2` and `1 -> 2` as the one-way link `1>2`. Rewrites `1 from 2`, `1 and 2` and
/// `1, 2` as the two-way link `1-2`.
pub(super) fn normalize_link(words: &[ArgumentWord]) -> String {
    let words = remove_words(words, "( )");
    let words = match &words[..] {
        [first, rest @ ..] if first.is_one_of("from on") && !rest.is_empty() => rest,
        words => words,
    };

    match words {
        [from, connector, to] if connector.is_one_of("to >") => format!("{}>{}", from.text, to.text),
        [from, connector, to] if connector.is_one_of("from and with & , - |") => {
            format!("{}-{}", from.text, to.text)
        }
        _ => join_words(words),
    }
}

/// Returns `words` without the ones in the space-separated list `unwanted`.
fn remove_words(words: &[ArgumentWord], unwanted: &str) -> Vec<ArgumentWord> {
    words
        .iter()
        .filter(|word| !word.is_one_of(unwanted))
        .cloned()
        .collect()
}

/// Rewrites the groups of a partition. With five servers, `1 2 / 3 4 5`, `{1,2} {3,4,5}`,
/// `1,2 from the rest` and `halves` all become `1,2|3,4,5`.
pub(super) fn normalize_partition_groups(
    words: &[ArgumentWord],
    context: &ParseContext<'_>,
) -> Result<String, String> {
    let all_servers: Vec<NodeId> = context.cluster.nodes.iter().map(|node| node.id).collect();
    let words = remove_words(words, "network cluster into in");
    if let [word] = &words[..]
        && word.is_one_of("halves half majority minority")
    {
        let (first_half, second_half) = all_servers.split_at(all_servers.len() / 2);
        return Ok(format_groups(
            &[first_half.to_vec(), second_half.to_vec()],
            context,
        ));
    }

    // A final `rest` or `others` means all servers that are in no other group.
    let mut groups = split_into_groups(&words)?;
    let ends_with_rest = groups
        .last()
        .is_some_and(|group| group == "rest" || group == "others");
    if ends_with_rest {
        groups.pop();
    }

    let mut listed_servers = BTreeSet::new();
    for group in &groups {
        listed_servers.extend(context.parse_node_list(group)?);
    }
    let unlisted_servers: Vec<NodeId> = all_servers
        .iter()
        .copied()
        .filter(|id| !listed_servers.contains(id))
        .collect();
    if ends_with_rest {
        groups.push(format_groups(&[unlisted_servers], context));
        return Ok(groups.join("|"));
    }

    // `partition 1 from 2` doesn't say what happens to the other servers, so it is rejected.
    let is_sentence = groups.len() > 1
        && words
            .iter()
            .any(|word| word.is_one_of("from and vs vs. versus against"));
    if is_sentence && let Some(unlisted) = unlisted_servers.first() {
        return Err(format!(
            "{} is in no group. Name all servers, or cut one link, as in `cut 1-2`",
            context.display_name(*unlisted)
        ));
    }

    // `partition 2/3` more likely gives the sizes of two groups than it cuts off two servers.
    if let [first, slash, second] = &words[..]
        && slash.is_one_of("/")
        && !unlisted_servers.is_empty()
        && context.reading() == LineReading::Current
    {
        let (first_half, second_half) = all_servers.split_at(all_servers.len() / 2);
        let halves = format_groups(&[first_half.to_vec(), second_half.to_vec()], context);
        return Err(format!(
            "List the servers of each group, as in `partition {halves}`. `cut {}-{}` cuts one link",
            first.text, second.text
        ));
    }
    Ok(groups.join("|"))
}

/// Splits the arguments of `partition` into lists of servers: `1 2 / 3 4` becomes `1,2` and `3,4`.
/// Fails for `1 and 2`, which is ambiguous.
fn split_into_groups(words: &[ArgumentWord]) -> Result<Vec<String>, String> {
    let is_separator = |word: &ArgumentWord| word.is_one_of("| / ; ) from vs vs. versus against");

    // If nothing else separates the groups, `and` may: it does in `1,2 and 3,4,5`, but in
    // `1, 2 and 3` it only adds the last server to a list.
    let mut splits_at_and = false;
    if !words.iter().any(is_separator)
        && let Some(and_position) = words.iter().position(|word| word.is_one_of("and"))
    {
        if let [first, _, second] = words {
            return Err(format_ambiguous_pair_error(first, second));
        }
        let words_after_and = &words[and_position + 1..];
        splits_at_and = words_after_and.len() > 1;
    }

    let groups = words.split(|word| is_separator(word) || (splits_at_and && word.is_one_of("and")));
    Ok(groups
        .map(normalize_servers)
        .filter(|group| !group.is_empty())
        .collect())
}

/// Returns e.g. "`partition 1,2` separates both from the rest, and `cut 1-2` from each other".
fn format_ambiguous_pair_error(first: &ArgumentWord, second: &ArgumentWord) -> String {
    let first = &first.text;
    let second = &second.text;
    format!(
        "`partition {first},{second}` separates both from the rest, and `cut {first}-{second}` from each other"
    )
}

/// Formats groups as the argument of `partition`, e.g. `1,2|3,4,5`.
fn format_groups(groups: &[Vec<NodeId>], context: &ParseContext<'_>) -> String {
    let format_group = |group: &Vec<NodeId>| {
        let servers: Vec<String> = group.iter().map(|id| context.format_node_argument(*id)).collect();
        servers.join(",")
    };
    groups.iter().map(format_group).collect::<Vec<_>>().join("|")
}

/// Rewrites the arguments of `isolate`. Returns the verb to run and its arguments.
///
/// With `too`, the current partition stays, as it does in MIT's tester. During the partition
/// `1,2|3,4,5`, `isolate 3 too` becomes `partition 3|1,2|4,5`.
pub(super) fn normalize_isolate_command(
    words: &[ArgumentWord],
    context: &ParseContext<'_>,
) -> Result<(&'static str, String), String> {
    let (words, keeps_partition) = match words {
        [rest @ .., last] if last.is_one_of("too") => (rest, true),
        _ => (words, false),
    };
    let server_words: Vec<&ArgumentWord> = words.iter().filter(|word| word.is_server).collect();
    if let [first, second] = server_words[..] {
        return Err(format_ambiguous_pair_error(first, second));
    }

    let server = normalize_servers(words);
    if !keeps_partition || context.cluster.partition.is_empty() {
        return Ok(("isolate", server));
    }

    // Move the server out of its current group into a new one.
    let isolated_id = context.parse_node_or_selected(&server)?;
    let mut groups = vec![vec![isolated_id]];
    for group in &context.cluster.partition {
        let remaining: Vec<NodeId> = group.iter().copied().filter(|id| *id != isolated_id).collect();
        if !remaining.is_empty() {
            groups.push(remaining);
        }
    }
    Ok(("partition", format_groups(&groups, context)))
}

/// Rewrites the arguments of `heal`, which can name the network, a server or a link. Returns the
/// verb to run and its arguments. For a link, `heal 1 to 2` becomes `restore 1-2`.
pub(super) fn normalize_heal_command(
    words: &[ArgumentWord],
    context: &ParseContext<'_>,
) -> Result<(&'static str, String), String> {
    // Reduce `3 to the network` to `3`.
    let words = remove_words(words, "network partition cluster");
    let words = match &words[..] {
        [rest @ .., last] if last.is_one_of("to with") => rest,
        words => words,
    };

    // Here, `1 to 2` means both directions.
    let link = match words {
        [from, connector, to] if connector.is_one_of("to") => format!("{}-{}", from.text, to.text),
        _ => normalize_link(words),
    };
    // The name of a server can contain a dash, and so look like a link.
    let endpoints = match context.parse_link(&link) {
        Ok(endpoints) if !context.is_node_name(&link) => endpoints,
        Ok(_) | Err(_) => return Ok(("heal", normalize_servers(words))),
    };

    let separates_endpoints =
        |group: &BTreeSet<NodeId>| group.contains(&endpoints.from) != group.contains(&endpoints.to);
    if context.cluster.partition.iter().any(separates_endpoints) {
        return Err(format!(
            "A partition separates {} and {}. `heal` ends it",
            context.display_name(endpoints.from),
            context.display_name(endpoints.to)
        ));
    }
    Ok(("restore", link))
}
