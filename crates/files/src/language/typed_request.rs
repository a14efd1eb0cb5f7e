//! Reads a request to the key-value store as its author meant it, or refuses it.
//!
//! The log accepts any text, so without this step `x = 1` or `x=1 at S3` would be committed, and
//! set no key. Any other text is a label for the entry. In quotes, every text is one.

use raft_consensus::types::NodeId;
use raft_server::machine::KeyValueCommand;
use raft_simulator::playground::{Command, begins_with_store_verb};

use super::ambiguity::reject_semicolon_in_dialog;
use super::arguments::{LEADER, ParseContext, parse_node_id, parse_server_word};
use super::reading::LineReading;
use super::verbs::parse_verb_and_arguments;
use super::vocabulary::CanonicalLine;
use crate::notation::scalar::brief;

/// The words that can stand between a request and its server.
const PREPOSITIONS: [&str; 5] = ["at", "on", "via", "to", "from"];
/// The number of words in the store's longest request, `cas x 1 2`.
const REQUEST_WORDS_MAX: usize = 4;
/// Straight quotes, and those that a word processor puts in their place.
const QUOTES: [(char, char); 4] = [('"', '"'), ('\'', '\''), ('“', '”'), ('‘', '’')];

/// Whether a request is a write or a read.
#[derive(Clone, Copy)]
enum RequestKind {
    Write,
    Read,
}

/// Corrects a request whose text the user has typed into a dialog, as the parser does for a line.
///
/// # Errors
///
/// If the store would do something else than the user probably means, or if the server is wrong.
pub fn correct_typed_request(command: &mut Command, context: &ParseContext<'_>) -> Result<(), String> {
    let typed_text = find_request_text(command).unwrap_or_default().to_owned();
    correct_request_text(command, context)?;

    let text = find_request_text(command).unwrap_or_default();
    reject_semicolon_in_dialog(text, &typed_text, context)
}

/// Returns the text of a write or a read, e.g. `x=1`. Returns `None` for any other command.
pub(super) fn find_request_text(command: &Command) -> Option<&str> {
    match command {
        Command::Propose { command: text, .. }
        | Command::ProposeIn { command: text, .. }
        | Command::Read { query: text, .. } => Some(text),
        _ => None,
    }
}

/// Removes the spaces around the `=` of a write and the quotes around a text, and sends a request
/// to the server at its end. Any other command stays as it is, and so does a label such as
/// `meet at 3`. A custom state machine gets its requests unchanged.
pub(super) fn correct_request_text(command: &mut Command, context: &ParseContext<'_>) -> Result<(), String> {
    if context.machine_vtable.is_custom_machine() || context.reading() == LineReading::Former {
        return Ok(());
    }
    let (receiver, text, kind) = match command {
        Command::Propose { to, command } | Command::ProposeIn { to, command, .. } => {
            (to, command, RequestKind::Write)
        }
        Command::Read { at, query, .. } => (at, query, RequestKind::Read),
        _ => return Ok(()),
    };

    if let Some(whole_request) = kind.accept(text)? {
        *text = whole_request;
        return Ok(());
    }
    for (request, ending) in split_at_prepositions(text) {
        if let Some(request) = kind.accept(request)?
            && let Some(server) = parse_ending(ending, context)?
        {
            if let Some(first_server) = receiver.filter(|first_server| *first_server != server) {
                return Err(format!(
                    "This line names both {} and {}. A request goes to one server, so delete the other",
                    context.display_name(first_server),
                    context.display_name(server)
                ));
            }

            *receiver = Some(server);
            *text = request;
            return Ok(());
        }
    }

    kind.reject_misplaced_server(text, context)?;
    match kind {
        RequestKind::Write => reject_doubtful_label(text, context),
        RequestKind::Read => Err(
            "A read names one key, as in `read x`. For another kind of read, end the line with `locally` or `by lease`"
                .to_owned(),
        ),
    }
}

impl RequestKind {
    /// Returns `text` in a form that the store executes, or the text within its quotes. Returns
    /// `None` if it has no such form.
    fn accept(self, text: &str) -> Result<Option<String>, String> {
        if let Some(quoted_text) = strip_quotes(text) {
            return Ok(Some(quoted_text.to_owned()));
        }

        match self {
            Self::Write => {
                let write = compact_spaced_assignment(text).unwrap_or_else(|| text.to_owned());
                match KeyValueCommand::parse(write.as_bytes()) {
                    Ok(KeyValueCommand::Set(key, value)) => reject_doubtful_assignment(&key, &value)?,
                    Ok(_) => {}
                    Err(_) => return Ok(None),
                }
                Ok(Some(write))
            }
            Self::Read => {
                let words: Vec<&str> = text.split_whitespace().collect();
                let is_query =
                    matches!(words[..], [key] | ["get", key] if !key.ends_with('?') && !key.contains('='));
                Ok(is_query.then(|| text.to_owned()))
            }
        }
    }

    /// Refuses a text that names a server in the wrong place, as `x=1 S3` and `at S3 x=1` do.
    fn reject_misplaced_server(self, text: &str, context: &ParseContext<'_>) -> Result<(), String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let (request_words, server_word) = match words[..] {
            [preposition, server, ref request @ ..] if is_preposition(preposition) => (request, server),
            [ref request @ .., preposition, server] if is_preposition(preposition) => (request, server),
            [ref request @ .., server] => (request, server),
            [] => return Ok(()),
        };
        let request = request_words.join(" ");
        let Ok(server) = context.parse_node(server_word) else {
            return Ok(());
        };

        // A bare number is rarely a server in a label (`meet at 3`), or after a value (`cas 5 x 1 2`).
        let is_number = server_word.parse::<u64>().is_ok();
        let has_preposition = request_words.len() + 2 == words.len();
        let is_server = if self.accept(&request)?.is_some() {
            has_preposition || !is_number || request_words.len() == 1
        } else {
            has_preposition && !is_number
        };
        if request.is_empty() || !is_server {
            return Ok(());
        }

        let verb = match self {
            Self::Write => "write",
            Self::Read => "read",
        };
        Err(format!(
            "To send this to {}, type `{verb} {} {}`",
            context.display_name(server),
            context.format_node_argument(server),
            brief(&request)
        ))
    }
}

/// Refuses `x+=1`, which sets the key `x+`, `x==1`, which sets `x` to `=1`, and `x=1,y=2`, which
/// only sets `x`.
fn reject_doubtful_assignment(key: &str, value: &str) -> Result<(), String> {
    let (key, shown_value) = (brief(key), brief(value));
    if let Some(name) = key.strip_suffix(['+', '-', '*', '/', ':'])
        && name.ends_with(char::is_alphanumeric)
    {
        return Err(format!(
            "The store can't calculate, and this would set the key `{key}`. To set {name}, type `{name}={shown_value}`"
        ));
    }

    if let Some(later_text) = shown_value.strip_prefix('=')
        && later_text.starts_with(char::is_alphanumeric)
    {
        return Err(format!(
            "This would set {key} to `{shown_value}`. To set it to {later_text}, type `{key}={later_text}`"
        ));
    }

    match value.split_once([',', ';']) {
        Some((_, later_text)) if KeyValueCommand::parse(later_text.as_bytes()).is_ok() => Err(format!(
            "This would set {key} to `{shown_value}`. Type each write on a line of its own"
        )),
        Some(_) | None => Ok(()),
    }
}

/// Refuses a text that sets no key, but looks as if it should: `x=a b`, `append x` or `x 5`.
fn reject_doubtful_label(text: &str, context: &ParseContext<'_>) -> Result<(), String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let advice = match words[..] {
        _ if text.contains('=') => "A write has one key and one value, without spaces: `x=1`".to_owned(),
        _ if begins_with_store_verb(text) => {
            "The store has `set x 1`, `delete x`, `append x 1` and `cas x 1 2`, in lower case".to_owned()
        }
        [_, _] if is_request(text, context) => {
            return Err(format!(
                "`{}` is a command itself. Type it without `write`",
                brief(text)
            ));
        }
        [key, value] => {
            let key = brief(key.trim_end_matches(':'));
            format!("To set {key}, type `{key}={}`", brief(value))
        }
        _ => return Ok(()),
    };
    Err(format!(
        "`{}` sets no key. {advice}. To write it as a label, put it in quotes",
        brief(text)
    ))
}

/// True for `del x` and `read x`, whose first word was not meant as a key.
fn is_request(line: &str, context: &ParseContext<'_>) -> bool {
    parse_verb_and_arguments(line, context.machine_vtable, LineReading::Current)
        .is_ok_and(|(verb, _)| ["propose", "read"].contains(&verb.name))
}

/// Returns the text between a pair of quotes, e.g. `a b` for `"a b"`.
fn strip_quotes(text: &str) -> Option<&str> {
    QUOTES.iter().find_map(|&(opening, closing)| {
        let quoted_text = text.strip_prefix(opening)?.strip_suffix(closing)?;
        // `"x"="1"` has two pairs.
        (!quoted_text.trim().is_empty() && !quoted_text.contains(closing)).then_some(quoted_text)
    })
}

/// Puts a text in the first kind of quotes that it doesn't contain. Returns `None` if it has all.
pub(super) fn quote_request_text(text: &str) -> Option<String> {
    let (opening, closing) = QUOTES.into_iter().find(|(_, closing)| !text.contains(*closing))?;
    Some(format!("{opening}{text}{closing}"))
}

/// True if `typed_text` has `text` between a pair of quotes.
pub(super) fn is_quoted_in(text: &str, typed_text: &str) -> bool {
    QUOTES
        .iter()
        .any(|(opening, closing)| typed_text.contains(&format!("{opening}{text}{closing}")))
}

/// Quotes the request that a synonym has made of `typed_line`, if it ends in a quoted `;`.
///
/// A synonym drops the quotes of `set a "1;"`. Without them, its `a=1;` would be refused.
pub(super) fn restore_quotes_around_semicolon(request: &mut CanonicalLine, typed_line: &str) {
    let has_quoted_semicolon = typed_line.contains(";\"") || typed_line.contains(";'");
    let is_request = ["propose", "read"].contains(&request.name);
    if !is_request || !has_quoted_semicolon || !request.arguments.ends_with(';') {
        return;
    }

    let text_start = match request.arguments.split_once(' ') {
        Some((receiver, _)) if receiver == LEADER || parse_node_id(receiver).is_some() => receiver.len() + 1,
        Some(_) | None => 0,
    };
    if let Some(quoted_text) = quote_request_text(&request.arguments[text_start..]) {
        request.arguments.replace_range(text_start.., &quoted_text);
    }
}

fn is_preposition(word: &str) -> bool {
    PREPOSITIONS
        .iter()
        .any(|preposition| preposition.eq_ignore_ascii_case(word))
}

/// Returns each way to split a text into a request and a server, e.g. `x=1` and `S3` for `x=1 at S3`.
pub(super) fn split_at_prepositions(text: &str) -> Vec<(&str, &str)> {
    let mut splits = Vec::new();
    let mut rest = text.trim_start();
    for _ in 0..=REQUEST_WORDS_MAX {
        let Some((word, later_words)) = rest.split_once(char::is_whitespace) else {
            break;
        };
        if is_preposition(word) {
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

/// Returns `x=1` for `x = 1`, `x =1` and `x= 1`, which the key-value store rejects. Returns `None`
/// for any other text, such as `x=1`, `x == 1` or `x = two words`.
pub(super) fn compact_spaced_assignment(text: &str) -> Option<String> {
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
