//! The text before a mistake in a RON text. It tells apart causes for which the parser has one error.

use super::{past, skip_blank};

/// The text before a position.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct PrecedingText<'a> {
    /// The last word, number, quoted text or sign. Empty at the beginning.
    pub(super) last: &'a str,
    /// The last bracket without its counterpart, or an empty text.
    pub(super) bracket: &'a str,
    /// The last field between these brackets.
    pub(super) field: Option<PrecedingField<'a>>,
}

/// A field before a position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PrecedingField<'a> {
    /// Its name.
    pub(super) name: &'a str,
    /// The text from its value on.
    pub(super) value: &'a str,
}

impl<'a> PrecedingText<'a> {
    /// Returns what precedes a position, in bytes.
    pub(super) fn before(text: &'a str, position: usize) -> Self {
        let (mut rest, mut last) = (text, "");
        let mut open = vec![("", None)];
        while let Some(letter) = rest.chars().next() {
            if text.len() - rest.len() >= position {
                break;
            }
            let after = after_token(rest, letter);
            let token = &rest[..rest.len() - after.len()];
            rest = after;
            if letter.is_whitespace() || token.starts_with("//") || token.starts_with("/*") {
                continue;
            }
            match letter {
                '(' | '[' | '{' => open.push((token, None)),
                ')' | ']' | '}' => {
                    open.pop();
                }
                ':' => {
                    if let Some((_, field)) = open.last_mut() {
                        let value = skip_blank(rest);
                        *field = Some(PrecedingField { name: last, value });
                    }
                }
                _ => {}
            }
            last = token;
        }
        let (bracket, field) = open.pop().unwrap_or_default();
        Self { last, bracket, field }
    }

    /// Returns the number that was meant if a field's value has a decimal comma: `0.15` for `0,15`.
    pub(super) fn decimal(self, rest: &str) -> Option<String> {
        let digits = |text: &str| text.chars().take_while(char::is_ascii_digit).collect::<String>();
        let value = self.field?.value;
        let whole = digits(value);
        let decimals = digits(value[whole.len()..].strip_prefix(',')?);
        // The parser stops at the decimals.
        let is_mistake = value.len().checked_sub(rest.len()) == Some(whole.len() + 1);
        (is_mistake && !whole.is_empty() && !decimals.is_empty()).then(|| format!("{whole}.{decimals}"))
    }

    /// Returns the name of the field before if its value begins like the text here. Then both are
    /// probably elements of a list without brackets.
    pub(super) fn list_without_brackets(self, rest: &str) -> Option<&'a str> {
        let field = self.field.filter(|_| self.last == ",")?;
        (field.value.chars().next() == rest.chars().next()).then_some(field.name)
    }
}

/// Returns the text after the token at its beginning.
fn after_token(rest: &str, letter: char) -> &str {
    let after = past(rest, letter);
    let is_sign = after.len() + letter.len_utf8() == rest.len() && !is_in_word(letter);
    let is_longer = after.len() + letter.len_utf8() < rest.len();
    if is_sign || is_longer {
        return after;
    }
    rest.trim_start_matches(is_in_word)
}

/// True for letters of names and numbers.
pub(super) fn is_in_word(letter: char) -> bool {
    letter.is_alphanumeric() || "_.-+".contains(letter)
}

/// True if a text begins with a name and a colon.
pub(super) fn is_field(text: &str) -> bool {
    let rest = text.trim_start_matches(is_in_word);
    rest.len() < text.len() && skip_blank(rest).starts_with(':')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_token_and_the_last_field_are_found() {
        let text = r#"(a: 1, /* b: */ c: (d: "x: (", 'y', r"(z" 2.5), "#;
        let before = |part: &str| {
            let context = PrecedingText::before(text, text.find(part).unwrap());
            let field = context.field.map(|field| field.name);
            (context.last, field)
        };
        assert_eq!(before("a:"), ("(", None));
        assert_eq!(before("1"), (":", Some("a")));
        assert_eq!(before("c:"), (",", Some("a")));
        assert_eq!(before("d:"), ("(", None));
        assert_eq!(before("2.5"), ("r\"(z\"", Some("d")));
        assert_eq!(PrecedingText::before(text, text.len()).last, ",");
        assert_eq!(PrecedingText::before(text, text.len()).field.unwrap().name, "c");
        assert_eq!(PrecedingText::before(text, text.len()).bracket, "(");
        assert_eq!(PrecedingText::before("", 0), PrecedingText::default());
        assert_eq!(PrecedingText::before(")))", 3).field, None);
    }
}
