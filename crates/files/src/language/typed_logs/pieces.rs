//! Splits a text outside of its brackets.

const OPENING: [char; 3] = ['(', '[', '{'];
const CLOSING: [char; 3] = [')', ']', '}'];

/// Returns each character that is outside of all brackets, with its position in bytes.
pub(super) fn outside_brackets(text: &str) -> impl Iterator<Item = (usize, char)> {
    let mut depth = 0_usize;
    text.char_indices().filter(move |(_, sign)| {
        if OPENING.contains(sign) {
            depth += 1;
        }
        let is_outside = depth == 0;
        if CLOSING.contains(sign) {
            depth = depth.saturating_sub(1);
        }
        is_outside
    })
}

/// Splits a text at the separators outside of brackets. A part can be empty.
pub(super) fn split(text: &str, is_separator: impl Fn(char) -> bool) -> Vec<&str> {
    let (mut parts, mut start) = (Vec::new(), 0);
    for (at, sign) in outside_brackets(text).filter(|(_, sign)| is_separator(*sign)) {
        parts.push(&text[start..at]);
        start = at + sign.len_utf8();
    }
    parts.push(&text[start..]);
    parts
}

/// Returns the words of a text. A bracket is one word with its content.
pub(super) fn words(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    for mut word in split(text, |sign| sign.is_whitespace() || sign == ',') {
        // Nothing needs to separate `[1][2]`.
        while let Some(end) = end_of_bracket(word).filter(|end| *end < word.len()) {
            words.push(&word[..end]);
            word = &word[end..];
        }
        words.extend((!word.is_empty()).then_some(word));
    }
    words
}

/// Returns the position after the bracket with which a text begins.
fn end_of_bracket(text: &str) -> Option<usize> {
    let mut depth = 0_usize;
    for (at, sign) in text.char_indices() {
        if OPENING.contains(&sign) {
            depth += 1;
        } else if CLOSING.contains(&sign) {
            depth = depth.checked_sub(1)?;
        }
        if depth == 0 {
            return (at > 0).then_some(at + 1);
        }
    }
    None
}

/// Returns the content of a word that is one bracket.
pub(super) fn inside(word: &str) -> Option<&str> {
    (end_of_bracket(word)? == word.len()).then(|| &word[1..word.len() - 1])
}

/// True if each bracket of a text is closed, and if they are not nested deeper than any board has them.
pub(super) fn has_sound_brackets(text: &str) -> bool {
    const DEPTH_MAX: usize = 4;

    let mut depth = 0_usize;
    for sign in text.chars() {
        if OPENING.contains(&sign) {
            depth += 1;
        } else if CLOSING.contains(&sign) {
            let Some(outer) = depth.checked_sub(1) else {
                return false;
            };
            depth = outer;
        }
        if depth > DEPTH_MAX {
            return false;
        }
    }
    depth == 0
}

pub(super) fn without_brackets(text: &str) -> String {
    text.replace(OPENING, " ").replace(CLOSING, " ")
}

pub(super) fn is_number(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}
