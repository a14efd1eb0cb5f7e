//! Corrects requests that a user types, and that the key-value store would reject: `x = 1` and
//! `x=1 at S3`. Files keep the bytes of their requests, so they never get here.

use raft_consensus::types::NodeId;
use raft_server::machine::KeyValueCommand;
use raft_simulator::playground::Command;

use super::arguments::{ParseContext, parse_server_word};

/// The words that can stand between a request and its server.
const PREPOSITIONS: [&str; 4] = ["at", "via", "to", "from"];
/// The number of words in the store's longest request, `cas x 1 2`.
const REQUEST_WORDS_MAX: usize = 4;

/// Removes the spaces around the `=` of a write, and sends a request to the server at its end. Any
/// other command stays as it is, and so does a text such as `meet at 3`.
///
/// # Errors
///
/// If the server does not exist, or if the line names two servers.
pub fn correct_typed_request(command: &mut Command, context: &ParseContext<'_>) -> Result<(), String> {
    let (receiver, text, accept): (_, _, fn(&str) -> Option<String>) = match command {
        Command::Propose { to, command } | Command::ProposeIn { to, command, .. } => {
            (to, command, accept_write)
        }
        Command::Read { at, query, .. } => (at, query, accept_query),
        _ => return Ok(()),
    };
    if let Some(whole_request) = accept(text) {
        *text = whole_request;
        return Ok(());
    }

    for (request, ending) in split_at_prepositions(text) {
        if let Some(request) = accept(request)
            && let Some(server) = parse_ending(ending, context)?
        {
            if let Some(first_server) = *receiver
                && first_server != server
            {
                return Err(format!(
                    "This line names both {} and {}. A request goes to one server, so delete the other",
                    context.display_name(first_server),
                    context.display_name(server)
                ));
            }

            *receiver = Some(server);
            *text = request;
            break;
        }
    }
    Ok(())
}

/// Returns each way to split a text into a request and a server, e.g. `x=1` and `S3` for `x=1 at S3`.
pub fn split_at_prepositions(text: &str) -> Vec<(&str, &str)> {
    let mut splits = Vec::new();
    let mut rest = text.trim_start();
    for _ in 0..=REQUEST_WORDS_MAX {
        let Some((word, later_words)) = rest.split_once(char::is_whitespace) else {
            break;
        };
        if PREPOSITIONS
            .iter()
            .any(|preposition| preposition.eq_ignore_ascii_case(word))
        {
            let request = &text[..text.len() - rest.len()];
            splits.push((request.trim(), later_words.trim()));
        }
        rest = later_words.trim_start();
    }
    splits
}

/// Parses the words after a preposition, e.g. `S3` or `the leader`. Returns `None` if they don't
/// begin with a server.
fn parse_ending(ending: &str, context: &ParseContext<'_>) -> Result<Option<NodeId>, String> {
    let error = match context.parse_node_leniently(ending) {
        Ok(server) => return Ok(Some(server)),
        Err(error) => error,
    };

    let names_server = |word: &&str| context.is_node_name(word) || parse_server_word(word).is_some();
    let words = ending.split(|character: char| character.is_whitespace() || ",:".contains(character));
    match words.filter(names_server).count() {
        0 => Ok(None),
        1 => Err(error),
        _ => Err(
            "A request must end with one server, as in x=1 at S3. Delete what follows the first one"
                .to_owned(),
        ),
    }
}

/// Returns `text` in a form that the store executes, or `None` if it has no such form.
fn accept_write(text: &str) -> Option<String> {
    match KeyValueCommand::parse(text.as_bytes()) {
        Ok(_) => Some(text.to_owned()),
        Err(_) => compact_spaced_assignment(text),
    }
}

/// Returns `text` if the store answers it as a query, as it does `x` and `get x`.
fn accept_query(text: &str) -> Option<String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    matches!(words[..], [_] | ["get", _]).then(|| text.to_owned())
}

/// Returns `x=1` for `x = 1`, `x =1` and `x= 1`, which the key-value store rejects. Returns `None`
/// for any other text, such as `x=1`, `x == 1` or `x = two words`.
pub fn compact_spaced_assignment(text: &str) -> Option<String> {
    let (key, value) = text.split_once('=')?;
    let (key, value) = (key.trim(), value.trim());
    let is_word = |part: &str| !part.is_empty() && !part.contains(char::is_whitespace);
    if !is_word(key) || !is_word(value) || value.starts_with('=') {
        return None;
    }

    // `get =1` has the same shape, but reads the key `=1`.
    let is_store_command = KeyValueCommand::parse(text.as_bytes()).is_ok();
    (!is_store_command).then(|| format!("{key}={value}"))
}
