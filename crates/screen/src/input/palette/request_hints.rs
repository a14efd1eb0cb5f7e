//! Hints for requests that the key-value store reads in another way than the user probably meant.
//!
//! The log accepts any text, so these requests still run. The hint follows their result.

use raft_play_files::language::{compact_spaced_assignment, split_at_prepositions};
use raft_server::machine::KeyValueCommand;
use raft_simulator::playground::{Command, begins_with_store_verb};

use super::{CommandScope, parse_action};
use crate::state::action::Action;

/// Straight quotes, and those that a word processor puts in their place.
const QUOTES: [char; 6] = ['"', '\'', '“', '”', '‘', '’'];

/// Returns e.g. `To send it to S3, type :read x at S3` for `read x S3`.
pub(super) fn explain_surprising_request(action: &Action, scope: &CommandScope<'_>) -> Option<String> {
    if scope.machine_vtable.is_custom_machine() {
        return None;
    }

    match action {
        Action::Propose { command: text, .. } | Action::Do(Command::Read { query: text, .. })
            if text.starts_with(QUOTES) && text.ends_with(QUOTES) && text.contains(char::is_alphanumeric) =>
        {
            Some("Quotes are part of the text. If you did not mean that, leave them out".to_owned())
        }
        Action::Propose { command: text, .. } => match KeyValueCommand::parse(text.as_bytes()) {
            Ok(KeyValueCommand::Set(key, value)) => explain_surprising_assignment(&key, &value, scope),
            Ok(_) => None,
            Err(_) => suggest_preposition("write", text, is_store_command, scope)
                .or_else(|| suggest_assignment(text, scope))
                .or_else(|| explain_server_in_text(text, scope)),
        },
        Action::Do(Command::Read { query, .. }) => {
            let is_key = |text: &str| text != "get" && !text.contains(char::is_whitespace);
            suggest_preposition("read", query, is_key, scope)
        }
        _ => None,
    }
}

/// Explains `x+=1`, which sets the key `x+`, `x==1`, which sets `x` to `=1`, and `x=1,y=2`, which
/// only sets `x`.
fn explain_surprising_assignment(key: &str, value: &str, scope: &CommandScope<'_>) -> Option<String> {
    let colon = scope.command_prefix;

    if let Some(name) = key.strip_suffix(['+', '-', '*', '/', ':'])
        && name.ends_with(char::is_alphanumeric)
    {
        return Some(format!(
            "That set the key `{key}`. To set {name}, type {colon}{name}={value}"
        ));
    }

    if let Some(later_text) = value.strip_prefix('=')
        && later_text.starts_with(char::is_alphanumeric)
    {
        return Some(format!(
            "That set {key} to `{value}`. To set it to {later_text}, type {colon}{key}={later_text}"
        ));
    }

    let (_, later_text) = value.split_once([',', ';'])?;
    is_store_command(later_text)
        .then(|| format!("That set {key} to `{value}`. Type each write on a line of its own"))
}

/// Suggests `write x=1 at S3` for `write x=1 S3` and `write x=1 on S3`, whose server has become part
/// of the text.
fn suggest_preposition(
    verb: &str,
    text: &str,
    is_request: fn(&str) -> bool,
    scope: &CommandScope<'_>,
) -> Option<String> {
    let (request, last_word) = text.rsplit_once(' ')?;
    let request = request.strip_suffix(" on").unwrap_or(request);
    let server = scope.names.of(scope.parse_server(last_word).ok()?);

    // In `cas 5 x 1 2`, the number at the end is a value, and another word is the server.
    if request.contains(' ') && last_word.parse::<u64>().is_ok() {
        return None;
    }

    let colon = scope.command_prefix;
    is_request(request).then(|| format!("To send it to {server}, type {colon}{verb} {request} at {server}"))
}

/// Suggests `x=5` if the user has proposed `x 5`, which sets no key.
fn suggest_assignment(text: &str, scope: &CommandScope<'_>) -> Option<String> {
    let words: Vec<&str> = text.split([' ', '=']).filter(|word| !word.is_empty()).collect();
    let [key, value] = words[..] else {
        return None;
    };

    // The first word of `del x` or `append x` is a verb, and was not meant as a key.
    let is_request = matches!(
        parse_action(text, scope),
        Ok(Action::Propose { .. } | Action::Do(Command::Read { .. }))
    );
    if !text.contains('=') && (is_request || begins_with_store_verb(text)) {
        return None;
    }

    let key = key.trim_end_matches(':');
    Some(format!(
        "That wrote the text `{text}`, which sets no key. To set {key}, type {}{key}={value}",
        scope.command_prefix
    ))
}

/// Explains a proposal such as `hello at S3`, whose server has become part of its text.
fn explain_server_in_text(text: &str, scope: &CommandScope<'_>) -> Option<String> {
    let (request, server) = split_at_prepositions(text).pop()?;

    // A bare number, as in `meet at 3`, is rarely meant as a server.
    let ends_with_server = scope.parse_server(server).is_ok() && server.parse::<u64>().is_err();
    (ends_with_server && !is_store_command(request)).then(|| {
        format!(
            "That wrote the whole text `{text}`. \
             A server can only follow x=1, delete x, append x 1 or cas x 1 2"
        )
    })
}

fn is_store_command(text: &str) -> bool {
    KeyValueCommand::parse(text.as_bytes()).is_ok() || compact_spaced_assignment(text).is_some()
}
