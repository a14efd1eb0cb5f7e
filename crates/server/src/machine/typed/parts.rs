//! Splits the text of a value, as `Debug` or RON print it. A user's own `Debug` can print anything, so no
//! text is an error.

/// A value that has others inside: `Lease { owner: "ann" }`, `Some(3)`, `[1, 2]`.
#[derive(Debug, PartialEq, Eq)]
pub struct CompoundValueText<'a> {
    /// The text before the first part: `Lease { `.
    pub opening: &'a str,
    /// Never empty.
    pub parts: Vec<CompoundValuePart<'a>>,
    /// The text after the last part: ` }`.
    pub closing: &'a str,
}

/// A field, an entry of a map, or an item.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompoundValuePart<'a> {
    /// Its name with the colon, such as `owner: `. Empty for an item.
    pub label: &'a str,
    /// The text of its value.
    pub value: &'a str,
}

impl<'a> CompoundValueText<'a> {
    /// Returns `None` if the text is not one pair of brackets with something inside.
    pub fn of(text: &'a str) -> Option<Self> {
        let [(open, '(' | '[' | '{'), (close, _)] = outermost(text)[..] else {
            return None;
        };
        let inside = &text[open + 1..close];
        if close + 1 != text.len() || inside.trim().is_empty() {
            return None;
        }

        Some(Self {
            opening: &text[..close - inside.trim_start().len()],
            parts: items(inside).into_iter().map(CompoundValuePart::of).collect(),
            closing: &text[open + 1 + inside.trim_end().len()..],
        })
    }
}

impl<'a> CompoundValuePart<'a> {
    fn of(item: &'a str) -> Self {
        let colon = outermost(item).into_iter().find(|(_, sign)| *sign == ':');
        let value = colon.map_or(item, |(colon, _)| item[colon + 1..].trim_start());
        Self {
            label: &item[..item.len() - value.len()],
            value,
        }
    }
}

/// Leaves out the names of the fields: `Acquire(name:"a",seconds:3)` becomes `Acquire(a,3)`.
pub fn without_field_names(text: String) -> String {
    let has_name = |part: &CompoundValuePart<'_>| part.label.starts_with(char::is_alphabetic);
    let Some(nested) = CompoundValueText::of(&text).filter(|nested| nested.parts.iter().all(has_name)) else {
        return text;
    };

    let values: Vec<String> = nested.parts.iter().map(|part| unquoted(part.value)).collect();
    [nested.opening, &values.join(","), nested.closing].concat()
}

/// Removes the quotes from a single word.
pub(super) fn unquoted(text: &str) -> String {
    let word = text.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    let word = word.filter(|word| !word.is_empty() && word.chars().all(char::is_alphanumeric));
    word.unwrap_or(text).to_owned()
}

pub(super) fn items(text: &str) -> Vec<&str> {
    let commas = outermost(text).into_iter().filter(|(_, sign)| *sign == ',');
    let mut begin = 0;
    let item = |end: usize| text[std::mem::replace(&mut begin, end + 1)..end].trim();
    commas.map(|(at, _)| at).chain([text.len()]).map(item).collect()
}

/// Finds the brackets, commas and colons that are neither within brackets nor within quotes.
pub(super) fn outermost(text: &str) -> Vec<(usize, char)> {
    let mut found = Vec::new();
    let mut depth = 0_usize;
    let mut quote = None;

    let mut signs = text.char_indices();
    while let Some((at, sign)) = signs.next() {
        match (quote, sign) {
            (Some(_), '\\') => drop(signs.next()),
            (Some(open), _) => quote = (sign != open).then_some(open),
            (None, '"' | '\'') => quote = Some(sign),
            (None, '(' | '[' | '{') => {
                found.extend((depth == 0).then_some((at, sign)));
                depth += 1;
            }
            (None, ')' | ']' | '}') if depth > 0 => {
                depth -= 1;
                found.extend((depth == 0).then_some((at, sign)));
            }
            (None, ',' | ':') if depth == 0 => found.push((at, sign)),
            (None, _) => {}
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn only_the_names_of_fields_are_left_out() {
        for (text, short) in [
            (
                r#"Acquire(name:"a",owner:"b: c",seconds:3)"#,
                r#"Acquire(a,"b: c",3)"#,
            ),
            (r#"Book(3,"ann")"#, r#"Book(3,"ann")"#),
            ("at(12:30)", "at(12:30)"),
            ("Serve", "Serve"),
        ] {
            assert_eq!(without_field_names(text.to_owned()), short);
        }
    }

    proptest! {
        #[test]
        fn the_parts_of_any_text_give_that_text_again(text in r#"a?[({\[][ ä1:,'"\\(){}]{0,12}[)}\]]"#) {
            if let Some(nested) = CompoundValueText::of(&text) {
                let whole = |part: &CompoundValuePart<'_>| [part.label, part.value].concat();
                let parts: Vec<String> = nested.parts.iter().map(whole).collect();
                let again = [nested.opening, &parts.join(","), nested.closing].concat();
                prop_assert_eq!(again.replace(' ', ""), text.replace(' ', ""));
            }
        }
    }
}
