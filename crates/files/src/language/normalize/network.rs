//! Rewrites links and the groups of a partition.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;

use super::words::ArgumentWord;
use super::{joined, servers};
use crate::language::arguments::ParseContext;

/// Rewrites `1 to 2` and `1 -> 2` as one direction, and `1 from 2`, `1 and 2` and `1, 2` as both.
pub(super) fn link(words: &[ArgumentWord]) -> String {
    let words: Vec<ArgumentWord> = words.iter().filter(|word| !word.is("( )")).cloned().collect();
    let words = match &words[..] {
        [first, rest @ ..] if first.is("from on") && !rest.is_empty() => rest,
        all => all,
    };

    match words {
        [from, way, to] if way.is("to >") => format!("{}>{}", from.text, to.text),
        [from, way, to] if way.is("from and with & , - |") => format!("{}-{}", from.text, to.text),
        _ => joined(words, " "),
    }
}

/// Rewrites `1 2 / 3 4 5`, `{1,2} {3,4,5}`, `1,2 from the rest` and `halves`.
pub(super) fn groups(words: &[ArgumentWord], context: &ParseContext<'_>) -> Result<String, String> {
    let ids: Vec<NodeId> = context.cluster.nodes.iter().map(|node| node.id).collect();
    let words: Vec<ArgumentWord> = words
        .iter()
        .filter(|word| !word.is("network cluster into in"))
        .cloned()
        .collect();
    if matches!(&words[..], [only] if only.is("halves half majority minority")) {
        let (few, most) = ids.split_at(ids.len() / 2);
        return Ok(spelled(&[few.to_vec(), most.to_vec()], context));
    }

    // In `1,2 and 3,4,5`, nothing else separates the groups.
    let separates = |word: &ArgumentWord| word.is("| / ; ) from vs vs. versus against");
    let and = words.iter().position(|word| word.is("and"));
    let and = and.filter(|_| !words.iter().any(separates));
    let is_between_lists = and.is_some_and(|place| words.len() - place > 2);
    if and.is_some() && words.len() == 3 {
        return Err(ambiguous_pair(&words[0], &words[2]));
    }

    let parts = words.split(|word| separates(word) || is_between_lists && word.is("and"));
    let mut lists: Vec<String> = parts.map(servers).filter(|list| !list.is_empty()).collect();
    let has_rest = lists
        .pop_if(|last| ["rest", "others"].contains(&last.as_str()))
        .is_some();

    let is_in_words = lists.len() > 1 && words.iter().any(|word| word.is("from and vs vs. versus against"));
    let mut named = BTreeSet::new();
    for list in &lists {
        named.extend(context.nodes(list)?);
    }
    let others: Vec<NodeId> = ids.into_iter().filter(|id| !named.contains(id)).collect();
    if has_rest {
        lists.push(spelled(&[others], context));
    } else if let Some(missing) = others.first().filter(|_| is_in_words) {
        // `partition 1 from 2` does not say that each other server is alone.
        return Err(format!(
            "{} is in no group. Name all servers, or cut one link, as in `cut 1-2`",
            context.name(*missing)
        ));
    }
    Ok(lists.join("|"))
}

fn ambiguous_pair(first: &ArgumentWord, second: &ArgumentWord) -> String {
    let (first, second) = (&first.text, &second.text);
    format!(
        "`partition {first},{second}` separates both from the rest, and `cut {first}-{second}` from each other"
    )
}

fn spelled(groups: &[Vec<NodeId>], context: &ParseContext<'_>) -> String {
    let list = |group: &Vec<NodeId>| {
        let servers: Vec<String> = group.iter().map(|id| context.argument(*id)).collect();
        servers.join(",")
    };
    groups.iter().map(list).collect::<Vec<_>>().join("|")
}

/// Rewrites the server of `isolate`. With `too`, an earlier partition stays, as it does in MIT's tester.
pub(super) fn isolated(
    words: &[ArgumentWord],
    context: &ParseContext<'_>,
) -> Result<(&'static str, String), String> {
    let (words, keeps_partition) = match words {
        [rest @ .., last] if last.is("too") => (rest, true),
        all => (all, false),
    };
    let named: Vec<&ArgumentWord> = words.iter().filter(|word| word.is_server).collect();
    if let [first, second] = named[..] {
        return Err(ambiguous_pair(first, second));
    }

    let server = servers(words);
    if !keeps_partition || context.cluster.partition.is_empty() {
        return Ok(("isolate", server));
    }

    let id = context.node_or_selected(&server)?;
    let without_it = |group: &BTreeSet<NodeId>| group.iter().copied().filter(|other| *other != id).collect();
    let mut groups: Vec<Vec<NodeId>> = vec![vec![id]];
    groups.extend(context.cluster.partition.iter().map(without_it));
    groups.retain(|group| !group.is_empty());
    Ok(("partition", spelled(&groups, context)))
}

/// Rewrites what `heal` is about: the network, a server or a link.
pub(super) fn healed(
    words: &[ArgumentWord],
    context: &ParseContext<'_>,
) -> Result<(&'static str, String), String> {
    let words: Vec<ArgumentWord> = words
        .iter()
        .filter(|word| !word.is("network partition cluster"))
        .cloned()
        .collect();
    let words = match &words[..] {
        [rest @ .., last] if last.is("to with") => rest,
        all => all,
    };

    // To connect 1 to 2 is to connect both ways.
    let link = match words {
        [from, way, to] if way.is("to") => format!("{}-{}", from.text, to.text),
        _ => link(words),
    };
    let Some(ends) = context.link(&link).ok().filter(|_| !context.names_node(&link)) else {
        return Ok(("heal", servers(words)));
    };

    let mut groups = context.cluster.partition.iter();
    if groups.any(|group| group.contains(&ends.from) != group.contains(&ends.to)) {
        return Err(format!(
            "A partition separates {} and {}. `heal` ends it",
            context.name(ends.from),
            context.name(ends.to)
        ));
    }
    Ok(("restore", link))
}
