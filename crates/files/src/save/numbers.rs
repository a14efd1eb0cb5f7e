//! Finds numbers in the text of a save that are large enough to overflow later.

use raft_play_syntax::past;
use raft_simulator::playground::COUNT_MAX;

/// A number above [`COUNT_MAX`] in the text of a save.
pub(super) struct OversizedNumber {
    /// Position in the text, in bytes.
    pub(super) offset: usize,
    /// Message for the user.
    pub(super) problem: String,
}

/// Rejects numbers above [`COUNT_MAX`] in RON text, so that incrementing them can't overflow.
///
/// Seeds and the numbers in commands may be larger. The number of `nodes` has a separate limit.
pub(super) fn reject_oversized_numbers(text: &str) -> Result<(), OversizedNumber> {
    let is_word_character = |character: char| character.is_ascii_alphanumeric() || character == '_';

    let mut rest = text;
    let mut previous_word = "";
    let mut bracket_depth = 0_usize;
    // The bracket depth of the enclosing `then` or `do` field, while the scan is inside one.
    let mut command_field_depth: Option<usize> = None;

    while let Some(character) = rest.chars().next() {
        // Skip strings, comments and punctuation, but keep track of the nesting.
        let after_token = past(rest, character);
        let is_string_or_comment = after_token.len() + character.len_utf8() < rest.len();
        if is_string_or_comment || !is_word_character(character) {
            match character {
                '(' | '[' | '{' => bracket_depth += 1,
                ')' | ']' | '}' => bracket_depth = bracket_depth.saturating_sub(1),
                _ => {}
            }
            let ends_command_field = command_field_depth
                .is_some_and(|depth| bracket_depth < depth || bracket_depth == depth && character == ',');
            if ends_command_field {
                command_field_depth = None;
            }
            rest = after_token;
            continue;
        }

        // A word is an identifier or a number.
        let word_length = rest.find(|next| !is_word_character(next)).unwrap_or(rest.len());
        let (word, after_word) = rest.split_at(word_length);
        if command_field_depth.is_none() && ["then", "do"].contains(&word) {
            command_field_depth = Some(bracket_depth);
        }

        let is_exempt =
            command_field_depth.is_some() || ["seed", "nodes", "servers"].contains(&previous_word);
        if !is_exempt && parse_ron_integer(word).is_some_and(|number| number > COUNT_MAX) {
            return Err(OversizedNumber {
                offset: text.len() - rest.len(),
                problem: format!("{word} is too large. The maximum is {COUNT_MAX}"),
            });
        }
        previous_word = word;
        rest = after_word;
    }
    Ok(())
}

/// Parses an integer literal such as `12`, `0x1f` or `1_000u64`.
fn parse_ron_integer(literal: &str) -> Option<u64> {
    let (unprefixed, radix) = match literal.split_at_checked(2) {
        Some(("0x", rest)) => (rest, 16),
        Some(("0o", rest)) => (rest, 8),
        Some(("0b", rest)) => (rest, 2),
        _ => (literal, 10),
    };

    // Drop the separators, and a type suffix such as `u64`.
    let digits: String = unprefixed
        .chars()
        .filter(|character| *character != '_')
        .take_while(|character| character.is_digit(radix))
        .collect();
    u64::from_str_radix(&digits, radix).ok()
}
