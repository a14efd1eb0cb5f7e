//! Parses the attributes of Pandoc and Quarto, such as `{.callout title="The hidden cost"}`.

/// The attributes between a pair of braces.
#[derive(Default)]
pub(super) struct PandocAttributes<'a> {
    /// The classes, without their dots.
    pub(super) classes: Vec<&'a str>,
    /// The names of the settings, with their unquoted values.
    pub(super) settings: Vec<(&'a str, &'a str)>,
    /// The words that are neither, such as the `notes` of `::: notes`.
    pub(super) bare_words: Vec<&'a str>,
}

impl<'a> PandocAttributes<'a> {
    /// Parses a text such as `.notes #id title="Two words"`, which has no braces.
    pub(super) fn parse(text: &'a str) -> Self {
        let mut attributes = Self::default();
        for word in split_outside_quotes(text) {
            if let Some((name, quoted_value)) = word.split_once('=') {
                let value = quoted_value.trim_matches(['"', '\'']);
                if name == "class" {
                    attributes.classes.extend(value.split_whitespace());
                }
                attributes.settings.push((name, value));
            } else if let Some(class) = word.strip_prefix('.') {
                attributes.classes.push(class);
            } else {
                attributes.bare_words.push(word);
            }
        }
        attributes
    }
}

/// Splits a text at white space, except within a quoted value: `a b="c d"` has two words.
fn split_outside_quotes(text: &str) -> impl Iterator<Item = &str> {
    let mut open_quote = None;
    let mut previous = ' ';
    let is_separator = move |character: char| {
        match open_quote {
            None if previous == '=' && "\"'".contains(character) => open_quote = Some(character),
            Some(quote) if character == quote && previous != '\\' => open_quote = None,
            None | Some(_) => {}
        }
        previous = character;
        open_quote.is_none() && character.is_whitespace()
    };
    text.split(is_separator).filter(|word| !word.is_empty())
}
