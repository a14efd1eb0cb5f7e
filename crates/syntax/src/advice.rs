//! Translates the parser's error codes into advice, with the help of the surrounding text.

use std::ops::Range;

use ron::error::Error;

use super::context::{PrecedingText, is_word_character, starts_with_field_name};
use super::nearest::nearest;
use super::scanner::skip_string_contents;
use super::{past, position, skip_blank, unit};

/// Translates a parser error into advice, e.g. `a whole number belongs here`. This is the fallback
/// if no typo or unbalanced bracket explains the error.
pub(super) fn explain_error_code(code: &Error, text: &str, error_offset: usize, example: &str) -> String {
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
