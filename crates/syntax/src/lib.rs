//! Explains errors in RON and JSON texts to the person who wrote them.
//!
//! A parser reports where it stopped and what it expected there. People need the mistake itself: a
//! missing comma, a bracket that is never closed, or a word processor's quotation marks.
//! [`Problem::in_ron`] finds it from the parser's error and the text.
//!
//! **This crate is internal to raft-play, and not meant for outside use.**

mod context;
pub mod nearest;
mod scanner;
mod shell;
mod spelling;
mod unit;

/// Items for the other crates of raft-play. They are not public API and can change in any release.
#[doc(hidden)]
pub mod __private {
    pub use crate::scanner::{is_comment, split_into_tokens};
    pub use crate::shell::{POWERSHELL_SINGLE_QUOTES, quote_for_posix, quote_for_shell, quote_for_windows};
    pub use crate::spelling::{is_same_name, name_begins_with, normalize_name};
}

use std::ops::Range;

use ron::error::{Error, Position, SpannedError};

use self::context::{PrecedingText, is_word_character, starts_with_field_name};
use self::nearest::nearest;
use self::scanner::skip_string_contents;
pub use self::scanner::{past, skip_blank};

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

    /// Returns the problem of a mismatched or unclosed bracket, if that can have caused the error.
    fn detect_unbalanced_bracket(code: &Error, text: &str, error_offset: usize) -> Option<Self> {
        // Returns e.g. "the `[` of line 2, column 9".
        let describe_opening = |opening: Bracket| {
            let (line, column) = position(text, opening.offset);
            format!("the `{}` of line {line}, column {column}", opening.symbol)
        };
        let is_error_at_end = error_offset == text.len();

        match find_bracket_problem(text, error_offset)? {
            BracketProblem::Mismatched { opening, closing } if can_be_bracket_error(code) => {
                let explanation = format!(
                    "`{}` can't close {}; add `{}` before it",
                    closing.symbol,
                    describe_opening(opening),
                    closing_bracket_for(opening.symbol)
                );
                Some(Self::at_offset(text, closing.offset, &explanation))
            }
            BracketProblem::Unclosed { opening } if is_error_at_end => {
                let explanation = format!(
                    "the text ends here, but {} is not closed; add `{}`",
                    describe_opening(opening),
                    closing_bracket_for(opening.symbol)
                );
                Some(Self::at_offset(text, text.len(), &explanation))
            }
            BracketProblem::Mismatched { .. } | BracketProblem::Unclosed { .. } => None,
        }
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

/// Explains the first character of `rest` if it is invisible, or resembles the correct one.
///
/// Returns e.g. "write a comma instead of `;`".
fn explain_suspicious_character(rest: &str) -> Option<String> {
    let character = rest.chars().next()?;
    let code_point = u32::from(character);

    let explanation = match character {
        '“' | '”' | '„' | '‟' | '«' | '»' | '‘' | '’' | '‚' | '‛' | '＂' => {
            format!("`{character}` is a typographic quotation mark; write a straight one: \"")
        }
        '–' | '—' | '−' => format!("`{character}` is a typographic dash; write a hyphen: -"),
        '#' => COMMENT_SYNTAX_HINT.to_owned(),
        ';' => "write a comma instead of `;`".to_owned(),
        '\'' => "write texts in double quotation marks: \"…\"".to_owned(),
        '\n' | '\r' | '\t' | ' ' => return None,
        // Zero-width characters, direction marks, the word joiner and the byte order mark.
        '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => {
            format!("an invisible character (U+{code_point:04X}) stands here; delete it")
        }
        _ if character.is_whitespace() => {
            format!("an unusual blank (U+{code_point:04X}) stands here; write a space")
        }
        _ if character.is_control() => {
            format!("a control character (U+{code_point:04X}) stands here; delete it")
        }
        _ => return None,
    };
    Some(explanation)
}

/// Explains a string that never ends, e.g. `"abc`, or that ends with a typographic quotation mark,
/// e.g. `"abc”`. Returns `None` for any other error.
fn explain_unterminated_string(code: &Error, rest: &str) -> Option<String> {
    if !matches!(code, Error::ExpectedStringEnd) {
        return None;
    }

    let first_line = rest.lines().next().unwrap_or_default();
    let typographic_quote = first_line.chars().find(|character| "“”„‟«»".contains(*character));
    let explanation = match typographic_quote {
        Some(quote) => {
            format!("the text that begins here ends with a typographic `{quote}`; write a straight one: \"")
        }
        None => "the text that begins here never ends; add a quotation mark: \"".to_owned(),
    };
    Some(explanation)
}

/// Explains a number such as `0,15`, which the parser takes for two values.
fn explain_decimal_comma(text: &str, error_offset: usize) -> Option<String> {
    let preceding = PrecedingText::scan(text, error_offset);
    let intended_number = preceding.correct_decimal_comma(&text[error_offset..])?;
    Some(format!(
        "decimals follow a point, not a comma; write {intended_number}"
    ))
}

/// True if the last tuple that opens before the error has a comma between digits: `(1,5, 2)`.
fn tuple_has_decimal_comma(text: &str, error_offset: usize) -> bool {
    let tuple_start = text[..error_offset].rfind('(').unwrap_or(0);

    for window in text.as_bytes()[tuple_start..].windows(3) {
        match window {
            [_, _, b')'] => return false,
            [b'0'..=b'9', b',', b'0'..=b'9'] => return true,
            _ => {}
        }
    }
    false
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

/// True for errors that a missing or extra bracket can cause.
fn can_be_bracket_error(code: &Error) -> bool {
    matches!(
        code,
        Error::Eof
            | Error::ExpectedArrayEnd
            | Error::ExpectedComma
            | Error::ExpectedIdentifier
            | Error::ExpectedMapColon
            | Error::ExpectedMapEnd
            | Error::ExpectedOptionEnd
            | Error::ExpectedStructLikeEnd
            | Error::UnexpectedChar(_)
    )
}

/// Translates a parser error into advice, e.g. `a whole number belongs here`. This is the fallback
/// if no typo or unbalanced bracket explains the error.
fn explain_error_code(code: &Error, text: &str, error_offset: usize, example: &str) -> String {
    let next_char = text[error_offset..].chars().next();

    match code {
        Error::Eof => "the text ends too early".to_owned(),
        Error::ExpectedComma => match find_preceding_multiline_string(text, error_offset) {
            Some(line) => format!(
                "a comma is missing before this, or the closing quotation mark of a text that begins in line {line}"
            ),
            None => explain_missing_comma(text, error_offset),
        },
        Error::ExpectedMapColon if next_char == Some('=') => "write `:` instead of `=`".to_owned(),
        Error::ExpectedMapColon => "a colon is missing between a name and its value".to_owned(),
        Error::ExpectedIdentifier => explain_missing_name(text, error_offset),
        Error::SuggestRawIdentifier(word) => {
            format!("the name of a field belongs here, not `{}`", brief(word))
        }
        Error::TrailingCharacters => {
            "the text goes on after its last bracket; delete what follows, or a closing bracket before it"
                .to_owned()
        }
        // The error is at the first token of the text.
        Error::ExpectedStructLike
        | Error::ExpectedNamedStructLike(_)
        | Error::ExpectedDifferentStructName { .. }
            if skip_blank(&text[..error_offset]).is_empty() =>
        {
            format!("it should begin with `(`, like {example}")
        }
        Error::ExpectedStructLike | Error::ExpectedNamedStructLike(_) => {
            "an opening bracket belongs here: (…)".to_owned()
        }
        Error::ExpectedStructLikeEnd if next_char == Some('.') => {
            explain_dot_after_integer(&text[error_offset..])
        }
        Error::ExpectedStructLikeEnd if tuple_has_decimal_comma(text, error_offset) => {
            "a `)` belongs here; or do you mean decimals? They follow a point, not a comma: 1.5".to_owned()
        }
        Error::ExpectedStructLikeEnd | Error::ExpectedOptionEnd => "a `)` belongs here".to_owned(),
        Error::ExpectedArray => "a list belongs here: […]".to_owned(),
        Error::ExpectedArrayEnd => "a comma or the `]` of the list belongs here".to_owned(),
        Error::ExpectedMap => "names and values belong here: {\"name\": …}".to_owned(),
        Error::ExpectedMapEnd => "a comma or a `}` belongs here".to_owned(),
        Error::ExpectedString => "a text in quotation marks belongs here: \"…\"".to_owned(),
        Error::ExpectedInteger => "a whole number belongs here".to_owned(),
        Error::ExpectedBoolean => "`true` or `false` belongs here".to_owned(),
        Error::IntegerOutOfBounds if next_char == Some('-') => "this number can't be negative".to_owned(),
        Error::IntegerOutOfBounds => "this number is too large, or negative".to_owned(),
        Error::InvalidEscape(_) => "no such escape; a backslash in a text is written twice: \\\\".to_owned(),
        Error::UnclosedBlockComment => "the comment that begins here never ends; add `*/`".to_owned(),
        Error::ExceededRecursionLimit => "the brackets are nested too deeply".to_owned(),
        Error::UnexpectedChar(character) => format!("`{character}` can't stand here"),
        Error::NoSuchStructField { expected, found, .. } => {
            let problem = format!("there is no field `{}` here", brief(found));
            format_with_suggestion(&problem, found, expected, "the fields are")
        }
        Error::NoSuchEnumVariant { expected, found, .. } => {
            let problem = format!("`{}` is unknown here", brief(found));
            format_with_suggestion(&problem, found, expected, "possible are")
        }
        Error::MissingStructField { field, .. } => format!("the field `{field}` is missing"),
        Error::DuplicateStructField { field, .. } => {
            format!("the field `{field}` is given twice; delete one of them")
        }
        Error::InvalidValueForType { expected, found } => {
            let actual = match found.as_str() {
                "a unit value" => "a word or nothing",
                description => description,
            };
            format!("{expected} belongs here, not {actual}")
        }
        code => code.to_string(),
    }
}

/// Explains why the parser expected a comma. The result is `a comma is missing before this`, unless
/// the context suggests another mistake.
fn explain_missing_comma(text: &str, error_offset: usize) -> String {
    let rest = &text[error_offset..];
    let preceding = PrecedingText::scan(text, error_offset);

    // A field inside a list: `log: [1, 2, term: 3`.
    if preceding.open_bracket == "[" && (rest.starts_with(':') || starts_with_field_name(rest)) {
        return "a list has no fields; is a `]` missing before this?".to_owned();
    }

    // An integer with a suffix: `1.5` or `10ms`.
    let follows_digit = text[..error_offset].ends_with(|character: char| character.is_ascii_digit());
    if follows_digit && rest.starts_with('.') {
        return explain_dot_after_integer(rest);
    }
    let starts_with_unit = rest.starts_with(|character: char| character.is_alphabetic() || character == '%');
    if follows_digit && starts_with_unit {
        let field_name = preceding.last_field.map_or("", |field| field.name);
        return unit::advise_removing_unit(field_name);
    }

    let starts_new_item = rest.starts_with(['"', '(', '[', '{']) || starts_with_field_name(rest);

    // An unescaped quotation mark inside a string: `"say "hi""`.
    if preceding.last_token.ends_with('"') && !starts_new_item {
        return "the text ends at the quotation mark before this; inside a text, write \\\" instead of \""
            .to_owned();
    }

    // Several bare words: `Crash 1`.
    if preceding.last_token.starts_with(char::is_alphabetic) && !starts_new_item {
        return explain_bare_words(text, error_offset, preceding.last_token);
    }

    "a comma is missing before this".to_owned()
}

/// Explains a value of several unquoted words, where `first_word` precedes the error.
///
/// Returns e.g. `an argument needs brackets: Crash(1)` for `Crash 1`.
fn explain_bare_words(text: &str, error_offset: usize, first_word: &str) -> String {
    // The value extends from the first word to the next delimiter.
    let rest = &text[error_offset..];
    let length_to_delimiter = rest.find([',', ')', ']', '}', '"', '\n']).unwrap_or(rest.len());
    let value_start = text[..error_offset].rfind(first_word).unwrap_or(error_offset);
    let value_end = error_offset + length_to_delimiter;
    let value = brief(text[value_start..value_end].trim_end());

    // A capitalized word and a number are probably an enum variant and its argument.
    let argument = text[error_offset..value_end].trim_end();
    if value.starts_with(char::is_uppercase) && argument.parse::<u64>().is_ok() {
        return format!("an argument needs brackets: {first_word}({argument})");
    }

    format!("a text needs quotation marks: \"{value}\"")
}

/// Explains a dot after an integer, as in `10..15` or `1.5`. `rest` starts at the dot.
fn explain_dot_after_integer(rest: &str) -> String {
    if rest.starts_with("..") {
        return "a range is written as two numbers here: (10, 15)".to_owned();
    }
    "a whole number belongs here, without decimals".to_owned()
}

/// Explains a token where the parser expected a field name, or an enum variant such as `Leader`.
///
/// Returns e.g. `a word without quotation marks belongs here: Leader` for `role: "Leader"`.
fn explain_missing_name(text: &str, error_offset: usize) -> String {
    let rest = &text[error_offset..];
    let preceding = PrecedingText::scan(text, error_offset);

    if let Some(field) = preceding.find_field_missing_list_brackets(rest) {
        return format!(
            "the name of a field belongs here; if `{field}` has several values, write {field}: […]"
        );
    }

    if rest.starts_with('(') {
        return "the name of a field belongs here; is a `)` missing before this?".to_owned();
    }

    if let Some(after_quote) = rest.strip_prefix('"') {
        // A string before a colon or after a comma is probably a field name, otherwise a variant.
        let precedes_colon = skip_blank(skip_string_contents(after_quote)).starts_with(':');
        if precedes_colon || preceding.last_token == "," {
            return "the name of a field belongs here, without quotation marks".to_owned();
        }

        let word: String = after_quote
            .chars()
            .take_while(|character| is_word_character(*character))
            .collect();
        return format!("a word without quotation marks belongs here: {}", brief(&word));
    }

    if preceding.last_token == ":" {
        return "a word belongs here".to_owned();
    }
    "the name of a field belongs here".to_owned()
}

/// Appends a suggestion to `problem`. Returns e.g.
/// "there is no field `timeout` here; did you mean `timer`?".
///
/// If no valid name is similar, appends `list_introduction` and all valid names instead.
fn format_with_suggestion(
    problem: &str,
    unknown_name: &str,
    valid_names: &[&'static str],
    list_introduction: &str,
) -> String {
    match guess_intended_name(unknown_name, valid_names) {
        Some(suggestion) => {
            let unit_warning = unit::format_unit_change_warning(unknown_name, suggestion);
            format!("{problem}; did you mean `{suggestion}`?{unit_warning}")
        }
        None => format!("{problem}; {list_introduction} {}", listed(valid_names)),
    }
}

/// Returns the valid name that the author probably meant by `unknown_name`.
fn guess_intended_name(unknown_name: &str, valid_names: &[&'static str]) -> Option<&'static str> {
    /// Names with a common prefix of this length are easily confused, e.g. `timeout` and `timer`.
    const MIN_COMMON_PREFIX: usize = 4;

    // A typo.
    if let Some(name) = nearest(unknown_name, valid_names.iter().copied()) {
        return Some(name);
    }

    // A name that starts alike. The shortest one wins.
    let starts_alike = |name: &&str| {
        let char_pairs = unknown_name.chars().zip(name.chars());
        char_pairs.take_while(|(left, right)| left == right).count() >= MIN_COMMON_PREFIX
    };
    let similar_names = valid_names.iter().copied().filter(starts_alike);
    if let Some(name) = similar_names.min_by_key(|name| name.len()) {
        return Some(name);
    }

    // A valid name with an added unit, e.g. `at_ms` for `at`.
    let (name_without_unit, _unit) = unknown_name.rsplit_once('_')?;
    valid_names
        .iter()
        .copied()
        .find(|name| *name == name_without_unit)
}

/// Returns the names in backticks, separated by commas.
fn listed(names: &[&str]) -> String {
    let quoted_names: Vec<String> = names.iter().map(|name| format!("`{name}`")).collect();
    quoted_names.join(", ")
}

/// Truncates a piece of the input, so that an explanation can quote it.
fn brief(text: &str) -> String {
    const EXCERPT_CHARS: usize = 40;

    text.chars().take(EXCERPT_CHARS).collect()
}

/// A bracket and its byte offset in the text.
#[derive(Clone, Copy)]
struct Bracket {
    symbol: char,
    offset: usize,
}

/// A problem with the brackets before an error.
enum BracketProblem {
    /// A closing bracket does not match the open one, as in `[1, 2)`.
    Mismatched { opening: Bracket, closing: Bracket },
    /// A bracket is still open at the error.
    Unclosed { opening: Bracket },
}

/// Returns the first mismatched bracket up to and including `error_offset`, or else the innermost
/// unclosed one. Returns `None` if all are balanced, or if a closing bracket has no opening one.
fn find_bracket_problem(text: &str, error_offset: usize) -> Option<BracketProblem> {
    let mut open_brackets = Vec::new();
    let mut rest = text;

    while let Some(symbol) = rest.chars().next() {
        let offset = text.len() - rest.len();
        if offset > error_offset {
            break;
        }

        match symbol {
            '(' | '[' | '{' => open_brackets.push(Bracket { symbol, offset }),
            ')' | ']' | '}' => {
                let opening = open_brackets.pop()?;
                if closing_bracket_for(opening.symbol) != symbol {
                    let closing = Bracket { symbol, offset };
                    return Some(BracketProblem::Mismatched { opening, closing });
                }
            }
            _ => {}
        }

        // This skips strings and comments whole, so the brackets inside them don't count.
        rest = past(rest, symbol);
    }

    let opening = open_brackets.pop()?;
    Some(BracketProblem::Unclosed { opening })
}

fn closing_bracket_for(opening: char) -> char {
    match opening {
        '(' => ')',
        '[' => ']',
        _ => '}',
    }
}

/// If a string of several lines ends right before the error, returns the line on which it begins.
///
/// Such a string often lacks its closing quotation mark, and so ends where the next one begins.
fn find_preceding_multiline_string(text: &str, error_offset: usize) -> Option<usize> {
    let string_range = find_last_string_before(text, error_offset)?;

    let text_before_error = text.get(string_range.end..error_offset)?;
    let ends_at_error = text_before_error.trim().is_empty();
    let is_multiline = text[string_range.clone()].contains('\n');
    if !ends_at_error || !is_multiline {
        return None;
    }

    let (line, _column) = position(text, string_range.start);
    Some(line)
}

/// Returns the byte range of the last string that begins before `end_offset`, with its quotes.
fn find_last_string_before(text: &str, end_offset: usize) -> Option<Range<usize>> {
    let mut last_string = None;
    let mut rest = text;

    while let Some(character) = rest.chars().next() {
        let token_start = text.len() - rest.len();
        if token_start >= end_offset {
            break;
        }

        rest = past(rest, character);
        if character == '"' {
            let token_end = text.len() - rest.len();
            last_string = Some(token_start..token_end);
        }
    }
    last_string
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
