//! Formats operations for people.

use super::history::{Action, Answer, Operation, Outcome};

/// Maximum number of characters shown of a text.
const SHOWN_LIMIT: usize = 40;
/// Number of these characters from the beginning of a long text. The others are from its end, where
/// appends change it.
const SHOWN_AT_START: usize = 12;

/// Escapes a character that could disturb a line or a terminal.
pub(super) fn escape_for_terminal(character: char) -> impl Iterator<Item = char> {
    let is_plain = character == ' ' || character.is_alphanumeric() || character.is_ascii_graphic();
    let plain = is_plain.then_some(character);
    let escape = (!is_plain).then(|| character.escape_unicode());
    plain.into_iter().chain(escape.into_iter().flatten())
}

/// Returns a text for display. It is quoted if it is empty or contains spaces, and long texts are
/// shortened in the middle.
pub(super) fn shorten_and_quote_if_needed(text: &str) -> String {
    let count = text.chars().count();
    let shown: String = if count > SHOWN_LIMIT {
        let first = text.chars().take(SHOWN_AT_START);
        let last = text.chars().skip(count - (SHOWN_LIMIT - SHOWN_AT_START));
        let [first, last]: [String; 2] = [
            first.flat_map(escape_for_terminal).collect(),
            last.flat_map(escape_for_terminal).collect(),
        ];
        format!("{first}…{last}")
    } else {
        text.chars().flat_map(escape_for_terminal).collect()
    };
    if shown.is_empty() || shown.contains([' ', '"']) {
        format!("\"{shown}\"")
    } else {
        shown
    }
}

/// Returns a value for display, or `nothing`.
pub(super) fn describe_value(value: Option<&str>) -> String {
    value.map_or_else(|| "nothing".to_owned(), shorten_and_quote_if_needed)
}

/// Returns an operation without its key, for example `cas 1 2`.
pub(super) fn describe_action(action: &Action) -> String {
    match action {
        Action::Get => "get".to_owned(),
        Action::Set(value) => format!("set {}", shorten_and_quote_if_needed(value)),
        Action::Append(piece) => format!("append {}", shorten_and_quote_if_needed(piece)),
        Action::CompareAndSet { expected, new } => format!(
            "cas {} {}",
            shorten_and_quote_if_needed(expected),
            shorten_and_quote_if_needed(new)
        ),
        Action::Delete => "delete".to_owned(),
    }
}

/// Returns the outcome, for example `-> 3`. Empty if the operation just succeeded.
pub(super) fn describe_outcome(operation: &Operation) -> String {
    match &operation.outcome {
        Outcome::Unknown => " -> ?".to_owned(),
        Outcome::Answered { answer, .. } => match (&operation.action, answer) {
            (_, Answer::Mismatch) => " -> not so".to_owned(),
            (Action::CompareAndSet { .. }, Answer::Value(found)) => {
                format!(" -> no, it is {}", describe_value(found.as_deref()))
            }
            (_, Answer::Value(found)) => format!(" -> {}", describe_value(found.as_deref())),
            (_, Answer::Done) => String::new(),
        },
    }
}
