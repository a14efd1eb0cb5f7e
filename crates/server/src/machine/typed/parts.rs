//! Splits the text of a value, as `Debug` or RON print it. A user's own `Debug` can print anything, so no
//! text may cause an error.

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
    pub fn parse(text: &'a str) -> Option<Self> {
        // An opening bracket and its closing one must be the only top-level delimiters.
        let [(open, '(' | '[' | '{'), (close, _)] = top_level_delimiters(text)[..] else {
            return None;
        };
        let inside = &text[open + 1..close];
        let has_trailing_text = close + 1 != text.len();
        if has_trailing_text || inside.trim().is_empty() {
            return None;
        }

        // Spaces just inside the brackets belong to the opening and the closing.
        let parts_start = close - inside.trim_start().len();
        let parts_end = open + 1 + inside.trim_end().len();
        Some(Self {
            opening: &text[..parts_start],
            parts: split_items(inside)
                .into_iter()
                .map(CompoundValuePart::parse)
                .collect(),
            closing: &text[parts_end..],
        })
    }
}

impl<'a> CompoundValuePart<'a> {
    fn parse(item: &'a str) -> Self {
        let value = match find_top_level_colon(item) {
            Some(colon) => item[colon + 1..].trim_start(),
            None => item,
        };
        Self {
            label: &item[..item.len() - value.len()],
            value,
        }
    }
}

/// Leaves out the names of the fields: `Acquire(name:"a",seconds:3)` becomes `Acquire(a,3)`.
pub fn without_field_names(text: String) -> String {
    let has_name = |part: &CompoundValuePart<'_>| part.label.starts_with(char::is_alphabetic);
    let Some(compound) =
        CompoundValueText::parse(&text).filter(|compound| compound.parts.iter().all(has_name))
    else {
        return text;
    };

    let values: Vec<String> = compound
        .parts
        .iter()
        .map(|part| unquote_word(part.value))
        .collect();
    [compound.opening, &values.join(","), compound.closing].concat()
}

/// Removes the quotes from a single word.
pub(super) fn unquote_word(text: &str) -> String {
    let word = text.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    let word = word.filter(|word| !word.is_empty() && word.chars().all(char::is_alphanumeric));
    word.unwrap_or(text).to_owned()
}

/// Splits `a, (b, c)` at its top-level commas, into `a` and `(b, c)`.
pub(super) fn split_items(text: &str) -> Vec<&str> {
    let mut items = Vec::new();
    let mut item_start = 0;
    for (offset, delimiter) in top_level_delimiters(text) {
        if delimiter == ',' {
            items.push(text[item_start..offset].trim());
            item_start = offset + 1;
        }
    }
    items.push(text[item_start..].trim());
    items
}

/// Returns the offset of the first colon that is neither within brackets nor within quotes.
pub(super) fn find_top_level_colon(text: &str) -> Option<usize> {
    let mut delimiters = top_level_delimiters(text).into_iter();
    let (offset, _) = delimiters.find(|(_, delimiter)| *delimiter == ':')?;
    Some(offset)
}

/// Returns the brackets, commas and colons that are neither within brackets nor within quotes, with their
/// byte offsets.
pub(super) fn top_level_delimiters(text: &str) -> Vec<(usize, char)> {
    let mut delimiters = Vec::new();
    let mut depth = 0_usize;
    let mut quote = None;

    let mut characters = text.char_indices();
    while let Some((offset, character)) = characters.next() {
        match (quote, character) {
            // Skip the escaped character, which can be a quote.
            (Some(_), '\\') => drop(characters.next()),
            (Some(opening_quote), _) => {
                if character == opening_quote {
                    quote = None;
                }
            }
            (None, '"' | '\'') => quote = Some(character),
            (None, '(' | '[' | '{') => {
                if depth == 0 {
                    delimiters.push((offset, character));
                }
                depth += 1;
            }
            (None, ')' | ']' | '}') if depth > 0 => {
                depth -= 1;
                if depth == 0 {
                    delimiters.push((offset, character));
                }
            }
            (None, ',' | ':') if depth == 0 => delimiters.push((offset, character)),
            (None, _) => {}
        }
    }
    delimiters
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
            if let Some(nested) = CompoundValueText::parse(&text) {
                let whole = |part: &CompoundValuePart<'_>| [part.label, part.value].concat();
                let parts: Vec<String> = nested.parts.iter().map(whole).collect();
                let again = [nested.opening, &parts.join(","), nested.closing].concat();
                prop_assert_eq!(again.replace(' ', ""), text.replace(' ', ""));
            }
        }
    }
}
