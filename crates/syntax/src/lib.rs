//! Explains errors in RON and JSON texts to the person who wrote them.
//!
//! A parser reports where it stopped and what it expected there. People need the mistake itself: a
//! missing comma, a bracket that is never closed, or a word processor's quotation marks.
//! [`Problem::in_ron`] finds it from the parser's error and the text.
//!
//! **This crate is internal to raft-play, and not meant for outside use.**

mod advice;
mod brackets;
mod context;
pub mod nearest;
pub mod scanner;
pub mod shell;
pub mod spelling;
mod typos;
mod unit;

use ron::error::{Error, Position, SpannedError};

use self::advice::explain_error_code;
pub use self::scanner::{past, skip_blank};
use self::typos::{explain_decimal_comma, explain_suspicious_character, explain_unterminated_string};

/// A mistake in a text, and its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Line, from 1.
    pub line: usize,
    /// Column in characters, from 1.
    pub column: usize,
    /// The mistake and its correction, on one line that is safe to print.
    pub what: String,
}

impl Problem {
    /// Explains a parser error in a RON text, e.g. with `a comma is missing before this`.
    ///
    /// `example` is the shortest valid text, which some explanations quote.
    pub fn in_ron(error: &SpannedError, text: &str, example: &str) -> Self {
        if let Some(problem) = Self::detect_non_ron_text(&error.code, text, example) {
            return problem;
        }

        let error_offset = locate_error(error, text);
        let rest = &text[error_offset..];

        // Try the most specific explanations first.
        let typo_explanation = explain_suspicious_character(rest)
            .or_else(|| explain_unterminated_string(&error.code, rest))
            .or_else(|| explain_decimal_comma(text, error_offset));
        if let Some(explanation) = typo_explanation {
            return Self::at_offset(text, error_offset, &explanation);
        }
        if let Some(problem) = Self::detect_unbalanced_bracket(&error.code, text, error_offset) {
            return problem;
        }

        let explanation = explain_error_code(&error.code, text, error_offset, example);
        Self::at_offset(text, error_offset, &explanation)
    }

    /// Returns the problem of a text that is empty, is JSON, or starts with a `#` comment.
    fn detect_non_ron_text(code: &Error, text: &str, example: &str) -> Option<Self> {
        let content = skip_blank(text);
        let content_offset = text.len() - content.len();

        // An unclosed comment hides the rest of the text, but has a better explanation.
        if content.is_empty() && !matches!(code, Error::UnclosedBlockComment) {
            let explanation = format!("the text is empty; the shortest that would do is {example}");
            return Some(Self::new(1, 1, &explanation));
        }

        if looks_like_json(content) {
            let explanation = format!("this is JSON, but RON is expected here, which begins like {example}");
            return Some(Self::at_offset(text, content_offset, &explanation));
        }

        // `#!` starts a RON attribute, which is valid.
        if content.starts_with('#') && !content.starts_with("#!") {
            return Some(Self::at_offset(text, content_offset, COMMENT_SYNTAX_HINT));
        }
        None
    }

    /// Explains a parser error in a JSON text, e.g. with
    /// `a comma stands before a closing bracket; delete it`.
    #[cfg(feature = "json")]
    pub fn in_json(error: &serde_json::Error, text: &str) -> Self {
        if text.trim().is_empty() {
            return Self::new(1, 1, "the text is empty");
        }

        let line = error.line().max(1);
        let column = error.column().max(1);
        let error_offset = to_byte_offset(text, Position { line, col: column });
        if let Some(explanation) = explain_suspicious_character(&text[error_offset..]) {
            return Self::new(line, column, &explanation);
        }

        // `serde_json` appends the position to its message, but a `Problem` stores it separately.
        let full_message = error.to_string();
        let message = match full_message.rsplit_once(" at line ") {
            Some((message, _position)) => message,
            None => &full_message,
        };

        let explanation = match message {
            _ if error.is_eof() => format!("the text ends too early ({message}); close what is open"),
            "trailing comma" => "a comma stands before a closing bracket; delete it".to_owned(),
            "trailing characters" => "the text goes on after its end; delete what follows".to_owned(),
            "key must be a string" => "write names in quotation marks: {\"history\": 1}".to_owned(),
            _ => message.to_owned(),
        };
        Self::new(line, column, &explanation)
    }

    /// Creates a problem at a byte offset of `text`.
    fn at_offset(text: &str, offset: usize, explanation: &str) -> Self {
        let (line, column) = position(text, offset);
        Self::new(line, column, explanation)
    }

    fn new(line: usize, column: usize, explanation: &str) -> Self {
        // The explanation quotes the input, which may contain terminal control characters.
        let escape_for_terminal = |character: char| match character {
            // These are safe to print, but `escape_debug` would add a backslash.
            '"' | '\'' | '\\' => String::from(character),
            '\n' => String::from(' '),
            _ => character.escape_debug().collect(),
        };

        let what = explanation.chars().map(escape_for_terminal).collect();
        Self { line, column, what }
    }
}

/// The advice for a comment that starts with `#`, as in other languages.
const COMMENT_SYNTAX_HINT: &str = "comments begin with `//`";

/// Returns the byte offset of the token that caused a parser error.
fn locate_error(error: &SpannedError, text: &str) -> usize {
    if !is_about_next_token(&error.code) {
        return to_byte_offset(text, error.span.start);
    }

    // The offending token is the first one after the error's span.
    let span_end = to_byte_offset(text, error.span.end);
    let from_next_token = skip_blank(&text[span_end..]);
    text.len() - from_next_token.len()
}

/// True if a text starts with `{"`, `{}` or `[{`, ignoring whitespace.
fn looks_like_json(text: &str) -> bool {
    let mut characters = text.chars().filter(|character| !character.is_whitespace());
    let first = characters.next();
    let second = characters.next();
    matches!(
        (first, second),
        (Some('{'), Some('"' | '}')) | (Some('['), Some('{'))
    )
}

/// True for errors that the parser reports before it consumes the offending token.
fn is_about_next_token(code: &Error) -> bool {
    matches!(
        code,
        Error::Eof
            | Error::ExpectedArray
            | Error::ExpectedArrayEnd
            | Error::ExpectedBoolean
            | Error::ExpectedComma
            | Error::ExpectedIdentifier
            | Error::ExpectedInteger
            | Error::ExpectedMap
            | Error::ExpectedMapColon
            | Error::ExpectedMapEnd
            | Error::ExpectedNamedStructLike(_)
            | Error::ExpectedOptionEnd
            | Error::ExpectedString
            | Error::ExpectedStructLike
            | Error::ExpectedStructLikeEnd
            | Error::TrailingCharacters
    )
}

/// Converts a line and a column, both from 1, to a byte offset. Returns the length of the text if
/// the position is beyond its end.
fn to_byte_offset(text: &str, position: Position) -> usize {
    let earlier_lines = text.split_inclusive('\n').take(position.line.saturating_sub(1));
    let line_start: usize = earlier_lines.map(str::len).sum();

    // Columns count characters, not bytes.
    let char_index = position.col.saturating_sub(1);
    match text[line_start..].char_indices().nth(char_index) {
        Some((offset_in_line, _)) => line_start + offset_in_line,
        None => text.len(),
    }
}

/// Converts a byte offset to a line and a column, both from 1. Columns count characters.
pub fn position(text: &str, offset: usize) -> (usize, usize) {
    let preceding_text = text.get(..offset).unwrap_or(text);
    let line_start = preceding_text.rfind('\n').map_or(0, |line_break| line_break + 1);

    let line = preceding_text.matches('\n').count() + 1;
    let column = preceding_text[line_start..].chars().count() + 1;
    (line, column)
}
