//! Analyzes the RON text before an error, to tell apart mistakes for which the parser reports the
//! same error.

use super::{past, skip_blank};

/// The syntactic context of a position in a RON text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct PrecedingText<'a> {
    /// The last word, number, string or punctuation mark. Empty at the start of the text.
    pub(super) last_token: &'a str,
    /// The innermost bracket that is still open. Empty outside all brackets.
    pub(super) open_bracket: &'a str,
    /// The last field directly inside that bracket.
    pub(super) last_field: Option<PrecedingField<'a>>,
}

/// A field that begins before the position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PrecedingField<'a> {
    pub(super) name: &'a str,
    /// The text from the start of the field's value to the end of the input.
    pub(super) text_from_value: &'a str,
}

/// An open bracket, and the last field directly inside it.
#[derive(Default)]
struct BracketScope<'a> {
    bracket: &'a str,
    last_field: Option<PrecedingField<'a>>,
}

impl<'a> PrecedingText<'a> {
    /// Scans the tokens of `text` that begin before the byte offset `end_offset`.
    pub(super) fn scan(text: &'a str, end_offset: usize) -> Self {
        let mut rest = text;
        let mut last_token = "";
        // The first scope stands for the top level, outside all brackets.
        let mut scopes = vec![BracketScope::default()];

        while let Some(first_char) = rest.chars().next() {
            let offset = text.len() - rest.len();
            if offset >= end_offset {
                break;
            }

            let after_token = skip_token(rest, first_char);
            let token = &rest[..rest.len() - after_token.len()];
            rest = after_token;

            let is_comment = token.starts_with("//") || token.starts_with("/*");
            if first_char.is_whitespace() || is_comment {
                continue;
            }

            match first_char {
                '(' | '[' | '{' => scopes.push(BracketScope {
                    bracket: token,
                    last_field: None,
                }),
                ')' | ']' | '}' => {
                    scopes.pop();
                }
                // The token before a colon is the name of a field.
                ':' => {
                    if let Some(scope) = scopes.last_mut() {
                        scope.last_field = Some(PrecedingField {
                            name: last_token,
                            text_from_value: skip_blank(rest),
                        });
                    }
                }
                _ => {}
            }
            last_token = token;
        }

        let innermost_scope = scopes.pop().unwrap_or_default();
        Self {
            last_token,
            open_bracket: innermost_scope.bracket,
            last_field: innermost_scope.last_field,
        }
    }

    /// Returns the intended number if the last field has a decimal comma, e.g. `0.15` for `0,15`.
    ///
    /// `rest` is the text from the parser's error on.
    pub(super) fn correct_decimal_comma(self, rest: &str) -> Option<String> {
        let leading_digits = |text: &str| text.chars().take_while(char::is_ascii_digit).collect::<String>();

        let value = self.last_field?.text_from_value;
        let integer_part = leading_digits(value);
        let after_comma = value[integer_part.len()..].strip_prefix(',')?;
        let decimals = leading_digits(after_comma);
        if integer_part.is_empty() || decimals.is_empty() {
            return None;
        }

        // The comma caused the error only if the parser stopped right after it.
        let is_error_after_comma = rest.len() == after_comma.len();
        if !is_error_after_comma {
            return None;
        }
        Some(format!("{integer_part}.{decimals}"))
    }

    /// Returns the name of the last field if its value looks like a list without brackets, as in
    /// `say: "a", "b"`.
    ///
    /// `rest` is the text from the parser's error on.
    pub(super) fn find_field_missing_list_brackets(self, rest: &str) -> Option<&'a str> {
        if self.last_token != "," {
            return None;
        }
        let field = self.last_field?;

        // Two values that start with the same character are probably elements of one list.
        let values_start_alike = field.text_from_value.chars().next() == rest.chars().next();
        values_start_alike.then_some(field.name)
    }
}

/// Returns `text` without its first token, which starts with `first_char`.
fn skip_token(text: &str, first_char: char) -> &str {
    // `past` skips a whole string or comment, but only one character of anything else.
    let rest = past(text, first_char);
    let is_string_or_comment = text.len() - rest.len() > first_char.len_utf8();
    if is_string_or_comment || !is_word_character(first_char) {
        return rest;
    }

    text.trim_start_matches(is_word_character)
}

/// True for the characters of names and numbers.
pub(super) fn is_word_character(character: char) -> bool {
    character.is_alphanumeric() || "_.-+".contains(character)
}

/// True if a text begins with a name and a colon, e.g. `term: 3`.
pub(super) fn starts_with_field_name(text: &str) -> bool {
    let after_name = text.trim_start_matches(is_word_character);
    let has_name = after_name.len() < text.len();
    has_name && skip_blank(after_name).starts_with(':')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_token_and_the_last_field_are_found() {
        let text = r#"(a: 1, /* b: */ c: (d: "x: (", 'y', r"(z" 2.5), "#;
        let before = |part: &str| {
            let context = PrecedingText::scan(text, text.find(part).unwrap());
            let field_name = context.last_field.map(|field| field.name);
            (context.last_token, field_name)
        };
        assert_eq!(before("a:"), ("(", None));
        assert_eq!(before("1"), (":", Some("a")));
        assert_eq!(before("c:"), (",", Some("a")));
        assert_eq!(before("d:"), ("(", None));
        assert_eq!(before("2.5"), ("r\"(z\"", Some("d")));

        let at_end = PrecedingText::scan(text, text.len());
        assert_eq!(at_end.last_token, ",");
        assert_eq!(at_end.last_field.unwrap().name, "c");
        assert_eq!(at_end.open_bracket, "(");

        assert_eq!(PrecedingText::scan("", 0), PrecedingText::default());
        assert_eq!(PrecedingText::scan(")))", 3).last_field, None);
    }
}
