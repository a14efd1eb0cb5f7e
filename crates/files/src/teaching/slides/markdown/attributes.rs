//! Parses the attributes of Pandoc and Quarto, such as `{.callout title="The hidden cost"}`.

use super::html::is_in_word_list;

/// Classes that hide an element in at least one tool.
const HIDING_CLASSES: &str = "content-hidden d-none hidden hide invisible notes speaker-notes";
/// The formats that Quarto's conditions take these slides for.
const SLIDE_FORMATS: &str = "beamer html html:js pptx revealjs";

/// The attributes between a pair of braces.
#[derive(Default)]
pub(super) struct PandocAttributes<'a> {
    /// The classes, without their dots.
    classes: Vec<&'a str>,
    /// The names of the settings, with their unquoted values.
    settings: Vec<(&'a str, &'a str)>,
    /// The words that are neither, such as the `notes` of `::: notes`.
    bare_words: Vec<&'a str>,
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

    /// True if the attributes hide their element from the audience, as `.notes .small` does.
    pub(super) fn is_hiding(&self) -> bool {
        let has_hiding_setting = self.settings.iter().any(|(name, value)| match *name {
            "style" => has_hiding_style(value),
            name => name.ends_with("visibility") && value.eq_ignore_ascii_case("hidden"),
        });

        let classes = self.classes.iter().chain(&self.bare_words).copied();
        if self.classes.contains(&"content-visible") {
            !self.meets_conditions()
        } else {
            has_hiding_setting || (has_hiding_class(classes) && self.meets_conditions())
        }
    }

    /// True if the attributes give speaker notes to reveal.js.
    pub(super) fn has_speaker_notes(&self) -> bool {
        self.settings.iter().any(|(name, _)| *name == "data-notes")
    }

    /// Evaluates conditions such as `when-format="pdf"` for slides, without a profile or metadata.
    fn meets_conditions(&self) -> bool {
        self.settings.iter().all(|(name, value)| {
            let is_true = name.ends_with("-format") && is_in_word_list(value, SLIDE_FORMATS);
            match name.split_once('-') {
                Some(("when", _)) => is_true,
                Some(("unless", _)) => !is_true,
                _ => true,
            }
        })
    }
}

/// True if any of the classes hides its element.
pub(super) fn has_hiding_class<'a>(mut classes: impl Iterator<Item = &'a str>) -> bool {
    classes.any(|class| is_in_word_list(&class.to_ascii_lowercase(), HIDING_CLASSES))
}

/// True for CSS that hides an element, such as `display: none`.
pub(super) fn has_hiding_style(css: &str) -> bool {
    let css: String = css.to_ascii_lowercase().split_whitespace().collect();
    css.contains("display:none") || css.contains("visibility:hidden")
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
