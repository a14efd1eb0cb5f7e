//! Splits text into words, and treats each bracketed group as a unit.

const OPENING_BRACKETS: [char; 3] = ['(', '[', '{'];
const CLOSING_BRACKETS: [char; 3] = [')', ']', '}'];

/// Returns each character that is outside all brackets, with its byte offset.
pub(super) fn chars_outside_brackets(text: &str) -> impl Iterator<Item = (usize, char)> {
    let mut depth = 0_usize;
    text.char_indices().filter(move |(_, character)| {
        // The brackets themselves count as inside.
        if OPENING_BRACKETS.contains(character) {
            depth += 1;
        }
        let is_outside = depth == 0;
        if CLOSING_BRACKETS.contains(character) {
            depth = depth.saturating_sub(1);
        }
        is_outside
    })
}

/// Splits a text at the separators outside brackets. A part can be empty.
pub(super) fn split_outside_brackets(text: &str, is_separator: impl Fn(char) -> bool) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut part_start = 0;
    for (offset, character) in chars_outside_brackets(text) {
        if is_separator(character) {
            parts.push(&text[part_start..offset]);
            part_start = offset + character.len_utf8();
        }
    }
    parts.push(&text[part_start..]);
    parts
}

/// Splits a text at whitespace and commas. A bracketed group is one word, so `1, (2, add)` becomes
/// `1` and `(2, add)`.
pub(super) fn split_words(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    for mut word in split_outside_brackets(text, |character| character.is_whitespace() || character == ',') {
        // Groups need no separator: `[1][2]` is two words.
        while let Some(group_len) = leading_group_len(word)
            && group_len < word.len()
        {
            words.push(&word[..group_len]);
            word = &word[group_len..];
        }
        if !word.is_empty() {
            words.push(word);
        }
    }
    words
}

/// Returns the length in bytes of the bracketed group at the start of a text, e.g. 3 for `[1][2]`.
/// Returns `None` if the text doesn't start with a bracket, or never closes it.
fn leading_group_len(text: &str) -> Option<usize> {
    if !text.starts_with(OPENING_BRACKETS) {
        return None;
    }

    let mut depth = 0_usize;
    for (offset, character) in text.char_indices() {
        if OPENING_BRACKETS.contains(&character) {
            depth += 1;
        } else if CLOSING_BRACKETS.contains(&character) {
            depth -= 1;
        }
        if depth == 0 {
            return Some(offset + 1);
        }
    }
    None
}

/// Returns `1, add` for `(1, add)`, or `None` unless the whole word is one bracketed group.
pub(super) fn strip_brackets(word: &str) -> Option<&str> {
    if leading_group_len(word)? != word.len() {
        return None;
    }
    Some(&word[1..word.len() - 1])
}

/// True if the brackets of a text are balanced, and not nested deeper than any real notation needs.
pub(super) fn has_balanced_brackets(text: &str) -> bool {
    const DEPTH_MAX: usize = 4;

    let mut depth = 0_usize;
    for character in text.chars() {
        if OPENING_BRACKETS.contains(&character) {
            depth += 1;
            if depth > DEPTH_MAX {
                return false;
            }
        } else if CLOSING_BRACKETS.contains(&character) {
            if depth == 0 {
                return false;
            }
            depth -= 1;
        }
    }
    depth == 0
}

pub(super) fn replace_brackets_with_spaces(text: &str) -> String {
    text.replace(OPENING_BRACKETS, " ").replace(CLOSING_BRACKETS, " ")
}

/// True if the word consists of one or more ASCII digits.
pub(super) fn is_number(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}

pub(super) fn starts_with_digit_or_bracket(word: &str) -> bool {
    word.starts_with(|first: char| first.is_ascii_digit() || OPENING_BRACKETS.contains(&first))
}

/// Splits `12:add` into `12` and `:add`. The first part is empty if there are no leading digits.
pub(super) fn split_leading_digits(text: &str) -> (&str, &str) {
    let rest = text.trim_start_matches(|character: char| character.is_ascii_digit());
    text.split_at(text.len() - rest.len())
}
