//! Removes the spaces from commands such as `1:x = 3`, so that the value is not read as a term.

use super::label::is_attribute;

/// The characters that end a word in typed logs, besides white space.
const WORD_ENDS: &str = "/;|,()[]{}=:";

/// Rewrites `1:x = 3` as `1:x=3`, and `(1, x = 3)` as `(1, x=3)`. Any other `=` stays, as in
/// `S1 = 1 2` and `term = 4`.
pub(super) fn compact_assignments(text: &str) -> String {
    let mut parts = text.split('=');
    let mut compacted = parts.next().unwrap_or_default().to_owned();

    for after_sign in parts {
        let before_sign = compacted.trim_end_matches(is_inline_space);
        let value_and_rest = after_sign.trim_start_matches(is_inline_space);

        if ends_with_term_and_key(before_sign) && starts_with_value(value_and_rest) {
            compacted.truncate(before_sign.len());
            compacted.push('=');
            compacted.push_str(value_and_rest);
        } else {
            compacted.push('=');
            compacted.push_str(after_sign);
        }
    }
    compacted
}

/// True for a text that ends with `1:x`, `1(x`, `(1, x` or `[1 x`.
fn ends_with_term_and_key(text: &str) -> bool {
    let before_key = text.trim_end_matches(is_word_character);
    let key = &text[before_key.len()..];
    if !key.starts_with(char::is_alphabetic) || is_attribute(key) {
        return false;
    }

    // Without a colon, the entry needs brackets, because `1, B = 2` can also begin the log of B.
    let up_to_term =
        before_key.trim_end_matches(|character| ":(,".contains(character) || is_inline_space(character));
    let before_term = up_to_term.trim_end_matches(is_word_character);
    let is_joined_to_term = matches!(&before_key[up_to_term.len()..], ":" | "(");
    let is_in_brackets = before_term.ends_with(['(', '[', '{']);
    super::pieces::is_number(&up_to_term[before_term.len()..]) && (is_joined_to_term || is_in_brackets)
}

/// True if a text begins with a word that is not the term of the next entry, as in `2:y`.
fn starts_with_value(text: &str) -> bool {
    let after_value = text.trim_start_matches(is_word_character);
    after_value.len() < text.len() && !after_value.starts_with([':', '('])
}

fn is_word_character(character: char) -> bool {
    !character.is_whitespace() && !WORD_ENDS.contains(character)
}

/// True for white space that doesn't end a row.
fn is_inline_space(character: char) -> bool {
    character.is_whitespace() && !"\n\r".contains(character)
}
