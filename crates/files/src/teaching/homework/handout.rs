//! Removes the answers from the text of a task.

use raft_play_syntax::{past, skip_blank};

use super::answer;
use super::variant::{Variant, placeholder_in};

/// The fields of a note that students must not see.
const HIDDEN: [&str; 2] = ["answer", "lecture"];

/// Returns the text without comments and hidden fields. Each `right: "…"` only says whether it was a number.
pub(super) fn of(text: &str, variant: &Variant) -> String {
    let (mut handout, mut rest, mut removed) = (String::new(), text, String::new());
    while let Some(letter) = rest.chars().next() {
        let mut after = past(rest, letter);
        if let Some(value) = HIDDEN.iter().find_map(|name| value_of(name, rest)) {
            after = past_value(value);
            removed += &value[..value.len() - after.len()];
            after = after.strip_prefix(',').unwrap_or(after);
            handout.truncate(handout.trim_end().len());
        } else if let Some(value) = value_of("right", rest) {
            after = if value.starts_with("Some") {
                past_value(value)
            } else {
                value.chars().next().map_or("", |first| past(value, first))
            };
            let right = &value[..value.len() - after.len()];
            handout += if answer::is_number(
                variant
                    .fill(right)
                    .trim_start_matches("Some")
                    .trim_matches(['(', ')', ' '])
                    .trim_start_matches('r')
                    .trim_matches(['#', '"']),
            ) {
                "number: true"
            } else {
                "number: false"
            };
            removed += right;
        } else if rest.starts_with("//") || rest.starts_with("/*") {
            handout.truncate(handout.trim_end_matches(' ').len());
            handout.push('\n');
        } else {
            handout += &rest[..rest.len() - after.len()];
        }
        rest = after;
    }
    // A task must contain each of its placeholders.
    let unused = removed
        .split_inclusive('}')
        .filter_map(placeholder_in)
        .filter(|name| !handout.contains(name));
    let unused: String = unused.flat_map(|name| ["// ", name, "\n"]).collect();
    handout.trim_start().to_owned() + &unused
}

/// Returns the text from the value on, if it begins with this field.
fn value_of<'t>(field: &str, text: &'t str) -> Option<&'t str> {
    skip_blank(text.strip_prefix(field)?)
        .strip_prefix(':')
        .map(skip_blank)
}

/// Returns the text from the comma or the bracket that ends its first value.
fn past_value(mut text: &str) -> &str {
    let mut depth = 0;
    while let Some(letter) = text.chars().next() {
        match letter {
            ',' | ')' | ']' | '}' if depth == 0 => break,
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            _ => {}
        }
        text = past(text, letter);
    }
    text
}
