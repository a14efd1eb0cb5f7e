//! The ambiguous lines of a stored lecture, such as `join 3`, and their translations.

use std::collections::BTreeMap;

use super::markdown::CommandBlockLine;

/// The compiler's treatment of an ambiguous line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AmbiguousLines {
    Refuse,
    Translate,
}

/// The lines that the compiler has translated, by their line numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TranslatedLines(BTreeMap<usize, TranslatedLine>);

#[derive(Clone, Debug, PartialEq, Eq)]
struct TranslatedLine {
    stored: String,
    explicit: String,
}

impl TranslatedLines {
    pub(super) fn insert(&mut self, line: &CommandBlockLine, explicit_line: &str) {
        let translated_line = TranslatedLine {
            stored: line.text.clone(),
            explicit: explicit_line.to_owned(),
        };
        self.0.insert(line.number, translated_line);
    }

    /// Returns the lecture's `text` with these translations, so that it also plays as a user's own file.
    pub fn apply_to(&self, text: &str) -> String {
        let mut new_text = String::new();
        for (source_line, number) in text.split_inclusive('\n').zip(1..) {
            let Some(translated_line) = self.0.get(&number) else {
                new_text += source_line;
                continue;
            };

            let (content, line_end) = source_line.split_at(source_line.trim_end().len());
            new_text += &translated_line.apply_to(content);
            new_text += line_end;
        }
        new_text
    }
}

impl TranslatedLine {
    /// Replaces the command in a line of the source, and keeps its indentation.
    fn apply_to(&self, source_line: &str) -> String {
        // The parser has turned each kind of white space in the command into a space.
        let (indentation, content) = source_line.split_at(source_line.len() - source_line.trim_start().len());
        let content = content.replace(char::is_whitespace, " ");
        let Some((prefix, comment)) = content.split_once(&self.stored) else {
            return source_line.to_owned();
        };

        // In a line with quotation marks, ` # ` would begin no comment.
        let comment = if self.explicit.contains('"') { "" } else { comment };
        format!("{indentation}{prefix}{}{comment}", self.explicit)
    }
}
