//! Removes the answers from the text of a task.

use raft_play_syntax::scanner::{is_comment, split_into_tokens};
use raft_play_syntax::{past, skip_blank};

use super::answer;
use super::variant::Variant;

/// The fields that give answers away, apart from `right`: two of a note, and one of a start that was
/// saved during another task.
const ANSWER_FIELDS: [&str; 3] = ["answer", "lecture", "solution"];
/// The field of a saved start that has the teacher's commands.
const PAST_FIELD: &str = "past";

/// True if a task's text has a right answer, or a field that gives one away.
pub(super) fn has_answers(task_text: &str) -> bool {
    let mut offset = 0;
    split_into_tokens(task_text).any(|token| {
        let rest = &task_text[offset..];
        offset += token.len();
        let mut fields = ANSWER_FIELDS.iter().chain(&["right"]);
        fields.any(|field| strip_field_name(field, rest).is_some())
    })
}

/// Returns a task's text without comments, hidden fields and right answers.
///
/// `right: "3"` becomes `number: true`, and `right: "PreVote"` becomes `number: false`, so that the
/// question can still check the format of an answer.
pub(super) fn strip_answers_and_comments(task_text: &str, variant: &Variant) -> String {
    let task_text = strip_comments(task_text);
    let mut handout = String::new();

    let mut rest = task_text.as_str();
    while !rest.is_empty() {
        if let Some(field_body) = ANSWER_FIELDS
            .iter()
            .chain(&[PAST_FIELD])
            .find_map(|field| strip_field_name(field, rest))
        {
            // Drop the field, the whitespace before it and the comma after it.
            let (_, after_value) = split_first_value(field_body);
            handout.truncate(handout.trim_end().len());
            rest = after_value.strip_prefix(',').unwrap_or(after_value);
        } else if let Some(field_body) = strip_field_name("right", rest) {
            // Replace the right answer with its type.
            let is_option = field_body.starts_with("Some") || field_body.starts_with("None");
            let (right_answer, after_value) = if is_option {
                split_first_value(field_body)
            } else {
                split_first_token(field_body)
            };
            let is_number = answer::is_number(unquote(&variant.fill(right_answer)));
            handout += if is_number {
                "number: true"
            } else {
                "number: false"
            };
            rest = after_value;
        } else {
            let (token, after_token) = split_first_token(rest);
            handout += token;
            rest = after_token;
        }
    }

    // The values of a placeholder that only the answers use are answers too.
    let mut handout = handout.trim_start().to_owned();
    for name in variant.values_by_name().keys() {
        if !handout.contains(&format!("{{{name}}}")) {
            handout = strip_placeholder_values(&handout, name);
        }
    }
    handout
}

/// Removes an entry such as `"n": ["1", "2"],` from the `variants` in a task's text.
fn strip_placeholder_values(task_text: &str, name: &str) -> String {
    let mut offset = 0;
    for token in split_into_tokens(task_text) {
        if let Some(values) = strip_field_name(token, &task_text[offset..])
            && token.ends_with(['"', '#'])
            && unquote(token) == name
            && values.starts_with('[')
        {
            let (_, rest) = split_first_value(values);
            return [&task_text[..offset], rest.strip_prefix(',').unwrap_or(rest)].concat();
        }
        offset += token.len();
    }
    task_text.to_owned()
}

/// Replaces each comment, and the spaces before it, with a line break.
fn strip_comments(text: &str) -> String {
    let mut stripped = String::new();
    for token in split_into_tokens(text) {
        if is_comment(token) {
            stripped.truncate(stripped.trim_end_matches(' ').len());
            stripped.push('\n');
        } else {
            stripped += token;
        }
    }
    stripped
}

/// Returns the content of a RON string literal, e.g. `3` for `"3"`, `r#"3"#` or `Some("3")`.
fn unquote(literal: &str) -> &str {
    let without_some = literal
        .trim_start_matches("Some")
        .trim_matches(['(', ')', ' ', '\n']);
    without_some.trim_start_matches('r').trim_matches(['#', '"'])
}

/// If `text` starts with `field:`, returns the rest of the text, beginning at the field's value.
fn strip_field_name<'t>(field: &str, text: &'t str) -> Option<&'t str> {
    let after_name = skip_blank(text.strip_prefix(field)?);
    let after_colon = after_name.strip_prefix(':')?;
    Some(skip_blank(after_colon))
}

/// Splits RON text after its first token: a string or a single character.
fn split_first_token(text: &str) -> (&str, &str) {
    let Some(first_char) = text.chars().next() else {
        return ("", "");
    };
    let rest = past(text, first_char);
    text.split_at(text.len() - rest.len())
}

/// Splits RON text before the comma or closing bracket that ends its first value.
///
/// For example, `[1, 2], most: 8` gives `[1, 2]` and `, most: 8`.
fn split_first_value(text: &str) -> (&str, &str) {
    let mut depth = 0;
    let mut rest = text;
    while let Some(character) = rest.chars().next() {
        match character {
            ',' | ')' | ']' | '}' if depth == 0 => break,
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            _ => {}
        }
        // This skips a string as a whole, so brackets inside it don't count.
        rest = past(rest, character);
    }
    text.split_at(text.len() - rest.len())
}
