//! Decides whether attributes hide their element, in HTML or in the braces of Pandoc and Quarto.

use std::collections::BTreeMap;

use super::conditions::{DeckConditions, Visibility};
use super::css::has_hiding_style;
use super::html::is_in_word_list;

/// Classes that hide an element in at least one tool, or in the stylesheet that it comes with.
const HIDING_CLASSES: &str = "\
    content-hidden d-none hidden hide invisible notes op-0 op0 opacity-0 speaker-notes sr-only \
    text-transparent visually-hidden";

/// The attributes of a tag, or those between a pair of braces.
#[derive(Default)]
pub(super) struct ElementAttributes<'a> {
    /// The classes, without their dots. A bare word, such as the `notes` of `::: notes`, is one too.
    classes: Vec<&'a str>,
    /// The names of the settings, with their unquoted values.
    settings: Vec<(&'a str, &'a str)>,
}

impl<'a> ElementAttributes<'a> {
    /// Parses a text such as `.notes #id title="Two words"`, which has no braces.
    pub(super) fn parse(text: &'a str) -> Self {
        let mut attributes = Self::default();
        for word in split_outside_quotes(text).map(|word| word.trim_end_matches(',')) {
            match word.split_once('=') {
                // In `{r echo = TRUE}`, the `=` has no name before it. Only `{=latex}` means a format.
                Some(("", _)) if !text.trim_start().starts_with('=') => {}
                None if word.is_empty() => {}
                Some((name, value)) => attributes.add_setting(name, value.trim_matches(['"', '\''])),
                None if word.starts_with(['.', '#']) => attributes.classes.extend(word.split('.').skip(1)),
                None => attributes.add_setting(word, ""),
            }
        }
        attributes
    }

    pub(super) fn add_setting(&mut self, name: &'a str, value: &'a str) {
        if name == "class" {
            self.classes.extend(value.split_whitespace());
        } else if value.is_empty() {
            self.classes.push(name);
        }
        self.settings.push((name, value));
    }

    pub(super) fn evaluate(&self, conditions: &DeckConditions) -> Visibility {
        let mut visibility = Visibility::Shown;
        for (name, value) in &self.settings {
            visibility = visibility.max(evaluate_setting(name, value, conditions));
        }

        let is_met = self.evaluate_quarto_conditions(conditions);
        for class in &self.classes {
            let is_hiding = match *class {
                "content-hidden" => is_met,
                "content-visible" => is_met.map(|is_met| !is_met),
                _ => Some(has_hiding_class([*class].into_iter())),
            };
            visibility = visibility.max(Visibility::hidden_if(is_hiding));
        }
        visibility
    }

    /// True if the attributes give speaker notes to reveal.js.
    pub(super) fn has_speaker_notes(&self) -> bool {
        self.settings.iter().any(|(name, _)| *name == "data-notes")
    }

    /// Tells whether all conditions such as `when-format="pdf"` are met. Returns `None` if in doubt.
    fn evaluate_quarto_conditions(&self, conditions: &DeckConditions) -> Option<bool> {
        // A condition can be repeated. Then any of its values can match.
        let mut matches_by_condition: BTreeMap<(bool, &str), Vec<Option<bool>>> = BTreeMap::new();
        for (name, value) in &self.settings {
            if let Some((kind @ ("when" | "unless"), subject)) =
                name.trim_start_matches("data-").split_once('-')
            {
                let matches = matches_by_condition.entry((kind == "when", subject)).or_default();
                matches.push(conditions.evaluate(subject, value));
            }
        }

        let mut is_met = Some(true);
        for ((must_match, _), matches) in matches_by_condition {
            let has_match = matches.contains(&Some(true));
            if !has_match && matches.contains(&None) {
                is_met = None;
            } else if has_match != must_match {
                return Some(false);
            }
        }
        is_met
    }
}

/// Evaluates an attribute of HTML, of Pandoc, or of Vue, which Slidev uses.
fn evaluate_setting(name: &str, value: &str, conditions: &DeckConditions) -> Visibility {
    let value = value.trim();
    let is_hiding = match name.trim_start_matches("v-bind") {
        "hidden" => Some(true),
        "style" => Some(has_hiding_style(value)),
        "type" => Some(value.eq_ignore_ascii_case("hidden")),
        "visibility" | "data-visibility" => match value.to_ascii_lowercase().as_str() {
            "uncounted" | "visible" => Some(false),
            "hidden" => Some(true),
            _ => None,
        },
        // `{=latex}` is text for only one format.
        "" => conditions.evaluate("format", value).map(|is_match| !is_match),

        // These values are JavaScript.
        "v-if" | "v-show" => value.parse().ok().map(|is_shown: bool| !is_shown),
        ":hidden" => value.parse().ok(),
        "v-else" | "v-else-if" | ":visibility" => None,
        ":class" if has_hiding_class(value.split(|character| " ,:?'`[]{}".contains(character))) => None,
        ":style" if has_hiding_style(&value.replace(',', ";").replace(['\'', '`', '{', '}'], "")) => None,
        _ => Some(false),
    };
    Visibility::hidden_if(is_hiding)
}

/// True if any of the classes hides its element. Slidev can vary a class, as in `md:!hidden`.
pub(super) fn has_hiding_class<'a>(mut classes: impl Iterator<Item = &'a str>) -> bool {
    classes.any(|class| {
        let name = class.rsplit(':').next().unwrap_or_default().trim_matches('!');
        is_in_word_list(&name.to_ascii_lowercase(), HIDING_CLASSES)
    })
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
