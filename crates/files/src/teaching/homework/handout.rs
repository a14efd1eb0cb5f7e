//! Removes the answers from the text of a task.

use raft_play_syntax::{past, skip_blank};

use super::answer;
use super::variant::{Variant, find_placeholder};

/// The fields of a note that students must not see.
const HIDDEN_FIELDS: [&str; 2] = ["answer", "lecture"];

/// Returns a task's text without comments, hidden fields and right answers.
///
/// `right: "3"` becomes `number: true`, and `right: "PreVote"` becomes `number: false`, so that the
/// question can still check the format of an answer.
pub(super) fn strip_answers_and_comments(task_text: &str, variant: &Variant) -> String {
    let mut handout = String::new();
    let mut removed_text = String::new();

    let mut rest = task_text;
    while !rest.is_empty() {
        if let Some(field_body) = HIDDEN_FIELDS
            .iter()
            .find_map(|field| strip_field_name(field, rest))
        {
            // Drop the field, the whitespace before it and the comma after it.
            let (value, after_value) = split_first_value(field_body);
            removed_text += value;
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
            removed_text += right_answer;
            rest = after_value;
        } else {
            // Copy any other token, but replace a comment with a line break.
            let (token, after_token) = split_first_token(rest);
            if rest.starts_with("//") || rest.starts_with("/*") {
                handout.truncate(handout.trim_end_matches(' ').len());
                handout.push('\n');
            } else {
                handout += token;
            }
            rest = after_token;
        }
    }

    handout.trim_start().to_owned() + &format_lost_placeholder_comments(&removed_text, &handout)
}

/// Returns a comment line, e.g. `// {n}`, for each placeholder that only `removed_text` contains.
///
/// A task is invalid unless its text contains all of its placeholders.
fn format_lost_placeholder_comments(removed_text: &str, handout: &str) -> String {
    let mut comments = String::new();
    for placeholder in removed_text.split_inclusive('}').filter_map(find_placeholder) {
        if !handout.contains(placeholder) {
            comments.extend(["// ", placeholder, "\n"]);
        }
    }
    comments
}

/// Returns the content of a RON string literal, e.g. `3` for `"3"`, `r#"3"#` or `Some("3")`.
fn unquote(literal: &str) -> &str {
    let without_some = literal.trim_start_matches("Some").trim_matches(['(', ')', ' ']);
    without_some.trim_start_matches('r').trim_matches(['#', '"'])
}

/// If `text` starts with `field:`, returns the rest of the text, beginning at the field's value.
fn strip_field_name<'t>(field: &str, text: &'t str) -> Option<&'t str> {
    let after_name = skip_blank(text.strip_prefix(field)?);
    let after_colon = after_name.strip_prefix(':')?;
    Some(skip_blank(after_colon))
}

/// Splits RON text after its first token: a string, a comment or a single character.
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
        // This skips a string or a comment as a whole, so brackets inside it don't count.
        rest = past(rest, character);
    }
    text.split_at(text.len() - rest.len())
}
