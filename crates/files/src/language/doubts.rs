//! Refuses lines that are valid, but more likely mean something else: `log 3` would replace the
//! cluster, although the user wants to see the log of S3.
//!
//! Each refusal names the commands that the user may have meant. For requests, see `typed_request`.
//! `ambiguity` has the refused lines that stored data can contain.

use raft_play_syntax::spelling::normalize_name;

use super::ambiguity::refuse_ambiguous_word;
use super::arguments::{LEADER, ParseContext, parse_node_id, parse_server_word};
use super::reading::LineReading;
use super::vocabulary::CanonicalLine;
use crate::notation::scalar::brief;

/// Returns the refusal for a line whose first word suggests another command than `line` is.
pub(super) fn find_doubt_about_word(first_word: &str, line: &CanonicalLine) -> Option<String> {
    let word = normalize_name(first_word);
    let argument = line.arguments.strip_prefix("for ").unwrap_or(&line.arguments);
    let is_server = parse_server_word(argument).is_some() || argument == LEADER;
    let mut words = argument.split([' ', ':', '=']);
    let is_server_name =
        |word: &str| word.starts_with(char::is_alphabetic) && parse_server_word(word).is_some();
    let has_one_server =
        words.next().is_some_and(is_server_name) && !words.any(is_server_name) && !argument.contains('/');

    Some(match line.name {
        "logs" if argument.parse::<u64>().is_ok() => format!(
            "`node {argument}` shows the log of a server. To begin a new cluster with only this log, \
             type `logs {argument} t{argument}`"
        ),
        "logs" if is_server || (word == "log" && has_one_server) => {
            "`node 3` shows the log of a server. `logs 1 / 1 1 2 / -` begins a new cluster with all its logs"
                .to_owned()
        }
        "nodes" if word == "server" && is_server => {
            format!("`node {argument}` shows a server, and `nodes {argument}` begins a new cluster")
        }
        "reconfigure" if word == "voter" && is_server => format!(
            "`promote {argument}` adds a voter, and `reconfigure {argument}` removes all other voters"
        ),
        "reconfigure" if word.starts_with('v') && is_server => format!(
            "`elect {argument}` lets a server ask for votes, and `reconfigure {argument}` removes all other voters"
        ),
        "save" | "export" => {
            let ("as" | "to", name) = argument.split_once(' ')? else {
                return None;
            };
            format!(
                "The name comes right after the command: `{} {}`",
                line.name,
                brief(name.trim())
            )
        }
        _ => return refuse_ambiguous_word(&word, line),
    })
}

/// Refuses a time without a unit that is also the number of a server, as in `timeout 3`.
///
/// `verb` is the command with the time, and `server_verb` is the similar one for a server.
pub(super) fn reject_server_as_time(
    text: &str,
    (verb, server_verb): (&str, &str),
    context: &ParseContext<'_>,
) -> Result<(), String> {
    let is_number = text.parse::<u64>().is_ok();
    match parse_node_id(text).filter(|id| is_number && context.cluster.node(*id).is_some()) {
        Some(id) if context.reading() == LineReading::Current => Err(format!(
            "`{text}` can be a server or a time. For {}, type `{server_verb} {text}`. For all servers, type `{verb} {text}ms`",
            context.display_name(id)
        )),
        Some(_) | None => Ok(()),
    }
}

/// Returns each way to split a line into two commands, e.g. `crash 2` and `heal` for `crash 2; heal`.
pub(super) fn split_at_command_separators(line: &str) -> impl Iterator<Item = (&str, &str)> {
    [";", "&&", " and then ", " then "]
        .into_iter()
        .filter_map(|separator| line.split_once(separator))
        .map(|(first, second)| (first.trim_end_matches([',', ' ']), second.trim()))
}
