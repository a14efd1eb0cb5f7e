//! Explains errors in RON and JSON texts to the person who wrote them.
//!
//! A parser reports where it stopped and what it expected there. People need the mistake itself: a
//! missing comma, a bracket that is never closed, or a word processor's quotation marks.
//! [`Problem::in_ron`] finds it from the parser's error and the text.
//!
//! **This crate is internal to raft-play, and not meant for outside use.**

mod context;
pub mod nearest;
mod spelling;
mod unit;

/// Items for the other crates of raft-play. This module is no API: it can change in any release.
#[doc(hidden)]
pub mod __private {
    pub use crate::spelling::{is_same_name, name_begins_with, plain};
}

use ron::error::{Error, Position, SpannedError};

use self::context::{PrecedingText, is_field, is_in_word};
use self::nearest::nearest;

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
    /// Explains an error in a RON text. `example` is the shortest valid text.
    pub fn in_ron(error: &SpannedError, text: &str, example: &str) -> Self {
        if skip_blank(text).is_empty() && !matches!(error.code, Error::UnclosedBlockComment) {
            return Self::at(
                1,
                1,
                &format!("the text is empty; the shortest that would do is {example}"),
            );
        }
        let begins = &text[text.len() - skip_blank(text).len()..];
        if is_json(begins) {
            let (line, column) = position(text, text.len() - begins.len());
            return Self::at(
                line,
                column,
                &format!("this is JSON, but RON is expected here, which begins like {example}"),
            );
        }
        if begins.starts_with('#') && !begins.starts_with("#!") {
            let (line, column) = position(text, text.len() - begins.len());
            return Self::at(line, column, COMMENTS);
        }
        let start = if is_about_what_follows(&error.code) {
            let rest = skip_blank(&text[offset(text, error.span.end)..]);
            text.len() - rest.len()
        } else {
            offset(text, error.span.start)
        };
        let rest = &text[start..];
        let (mut line, mut column) = position(text, start);
        let what = explain_character(rest)
            .or_else(|| explain_text_end(&error.code, rest))
            .or_else(|| explain_decimal_comma(text, start));
        let what = match what {
            Some(what) => what,
            None => match unbalanced(text, start) {
                Some(BracketProblem::Wrong { open, at, letter }) if is_structural(&error.code) => {
                    (line, column) = position(text, at);
                    let (opened_line, opened_column) = position(text, open);
                    let opened = &text[open..=open];
                    format!(
                        "`{letter}` can't close the `{opened}` of line {opened_line}, column {opened_column}; add `{}` before it",
                        closing(opened)
                    )
                }
                Some(BracketProblem::Open { open }) if rest.is_empty() => {
                    (line, column) = position(text, text.len());
                    let (opened_line, opened_column) = position(text, open);
                    let opened = &text[open..=open];
                    format!(
                        "the text ends here, but the `{opened}` of line {opened_line}, column {opened_column} is not closed; add `{}`",
                        closing(opened)
                    )
                }
                Some(_) | None => explain_error(&error.code, text, start, example),
            },
        };
        Self::at(line, column, &what)
    }

    /// Explains an error in a JSON text.
    #[cfg(feature = "json")]
    pub fn in_json(error: &serde_json::Error, text: &str) -> Self {
        if text.trim().is_empty() {
            return Self::at(1, 1, "the text is empty");
        }
        let (line, column) = (error.line().max(1), error.column().max(1));
        let start = offset(text, Position { line, col: column });
        if let Some(what) = explain_character(&text[start..]) {
            return Self::at(line, column, &what);
        }
        let said = error.to_string();
        // The position is stored separately.
        let said = said
            .rsplit_once(" at line ")
            .map_or(said.as_str(), |(said, _)| said);
        let what = match said {
            said if error.is_eof() => format!("the text ends too early ({said}); close what is open"),
            "trailing comma" => "a comma stands before a closing bracket; delete it".to_owned(),
            "trailing characters" => "the text goes on after its end; delete what follows".to_owned(),
            "key must be a string" => "write names in quotation marks: {\"history\": 1}".to_owned(),
            said => said.to_owned(),
        };
        Self::at(line, column, &what)
    }

    fn at(line: usize, column: usize, what: &str) -> Self {
        // The message quotes parts of the text, which can contain control characters for the
        // terminal.
        let harmless = |letter: char| match letter {
            '"' | '\'' | '\\' => String::from(letter),
            '\n' => String::from(' '),
            letter => letter.escape_debug().collect(),
        };
        let what = what.chars().map(harmless).collect();
        Self { line, column, what }
    }
}

/// For comments of other languages.
const COMMENTS: &str = "comments begin with `//`";

/// True if a text without leading blanks is clearly JSON.
fn is_json(begins: &str) -> bool {
    let mut letters = begins.chars().filter(|letter| !letter.is_whitespace());
    match (letters.next(), letters.next()) {
        (Some('{'), Some('"' | '}')) | (Some('['), Some('{')) => true,
        (Some(_) | None, _) => false,
    }
}

/// Explains a character that is invisible, or that looks like the correct one.
fn explain_character(rest: &str) -> Option<String> {
    let letter = rest.chars().next()?;
    let code = u32::from(letter);
    match letter {
        '“' | '”' | '„' | '‟' | '«' | '»' | '‘' | '’' | '‚' | '‛' | '＂' => Some(format!(
            "`{letter}` is a typographic quotation mark; write a straight one: \""
        )),
        '–' | '—' | '−' => Some(format!("`{letter}` is a typographic dash; write a hyphen: -")),
        '#' => Some(COMMENTS.to_owned()),
        ';' => Some("write a comma instead of `;`".to_owned()),
        '\'' => Some("write texts in double quotation marks: \"…\"".to_owned()),
        '\n' | '\r' | '\t' | ' ' => None,
        '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => Some(format!(
            "an invisible character (U+{code:04X}) stands here; delete it"
        )),
        letter if letter.is_whitespace() => Some(format!(
            "an unusual blank (U+{code:04X}) stands here; write a space"
        )),
        letter if letter.is_control() => Some(format!(
            "a control character (U+{code:04X}) stands here; delete it"
        )),
        _ => None,
    }
}

/// Explains a quoted text that never ends, or that ends with a wrong quotation mark.
fn explain_text_end(code: &Error, rest: &str) -> Option<String> {
    if !matches!(code, Error::ExpectedStringEnd) {
        return None;
    }
    let line = rest.lines().next().unwrap_or_default();
    let odd = line.chars().find(|letter| "“”„‟«»".contains(*letter));
    Some(match odd {
        Some(odd) => {
            format!("the text that begins here ends with a typographic `{odd}`; write a straight one: \"")
        }
        None => "the text that begins here never ends; add a quotation mark: \"".to_owned(),
    })
}

/// Explains a number such as `0,15`, which the parser takes for two values.
fn explain_decimal_comma(text: &str, start: usize) -> Option<String> {
    let meant = PrecedingText::before(text, start).decimal(&text[start..])?;
    Some(format!("decimals follow a point, not a comma; write {meant}"))
}

/// True if the tuple before a position contains something like `1,5`.
fn has_decimal_comma(text: &str, position: usize) -> bool {
    let begin = text[..position].rfind('(').unwrap_or_default();
    let threes = text.as_bytes()[begin..].windows(3);
    let mut threes = threes.take_while(|three| three[2] != b')');
    threes.any(|three| matches!(three, [b'0'..=b'9', b',', b'0'..=b'9']))
}

/// True if the parser expected something else than the next token, and has not read that token.
fn is_about_what_follows(code: &Error) -> bool {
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

/// True if a missing or superfluous bracket can be the reason.
fn is_structural(code: &Error) -> bool {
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

/// Returns the parser's error in words, if the text around it does not explain more.
fn explain_error(code: &Error, text: &str, start: usize, example: &str) -> String {
    let found = text[start..].chars().next();
    match code {
        Error::Eof => "the text ends too early".to_owned(),
        Error::ExpectedComma => match text_over_lines(text, start) {
            Some(line) => format!(
                "a comma is missing before this, or the closing quotation mark of a text that begins in line {line}"
            ),
            None => explain_missing_comma(text, start),
        },
        Error::ExpectedMapColon if found == Some('=') => "write `:` instead of `=`".to_owned(),
        Error::ExpectedMapColon => "a colon is missing between a name and its value".to_owned(),
        Error::ExpectedIdentifier => explain_missing_name(text, start),
        Error::SuggestRawIdentifier(found) => {
            format!("the name of a field belongs here, not `{}`", brief(found))
        }
        Error::TrailingCharacters => {
            "the text goes on after its last bracket; delete what follows, or a closing bracket before it"
                .to_owned()
        }
        Error::ExpectedStructLike
        | Error::ExpectedNamedStructLike(_)
        | Error::ExpectedDifferentStructName { .. }
            if skip_blank(&text[..start]).is_empty() =>
        {
            format!("it should begin with `(`, like {example}")
        }
        Error::ExpectedStructLike | Error::ExpectedNamedStructLike(_) => {
            "an opening bracket belongs here: (…)".to_owned()
        }
        Error::ExpectedStructLikeEnd if found == Some('.') => explain_point(&text[start..]),
        Error::ExpectedStructLikeEnd if has_decimal_comma(text, start) => {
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
        Error::IntegerOutOfBounds if found == Some('-') => "this number can't be negative".to_owned(),
        Error::IntegerOutOfBounds => "this number is too large, or negative".to_owned(),
        Error::InvalidEscape(_) => "no such escape; a backslash in a text is written twice: \\\\".to_owned(),
        Error::UnclosedBlockComment => "the comment that begins here never ends; add `*/`".to_owned(),
        Error::ExceededRecursionLimit => "the brackets are nested too deeply".to_owned(),
        Error::UnexpectedChar(letter) => format!("`{letter}` can't stand here"),
        Error::NoSuchStructField { expected, found, .. } => {
            let place = format!("there is no field `{}` here", brief(found));
            suggested(&place, found, expected, "the fields are")
        }
        Error::NoSuchEnumVariant { expected, found, .. } => {
            let place = format!("`{}` is unknown here", brief(found));
            suggested(&place, found, expected, "possible are")
        }
        Error::MissingStructField { field, .. } => format!("the field `{field}` is missing"),
        Error::DuplicateStructField { field, .. } => {
            format!("the field `{field}` is given twice; delete one of them")
        }
        Error::InvalidValueForType { expected, found } => {
            let found = match found.as_str() {
                "a unit value" => "a word or nothing",
                found => found,
            };
            format!("{expected} belongs here, not {found}")
        }
        code => code.to_string(),
    }
}

/// Explains two values without a comma between them.
fn explain_missing_comma(text: &str, start: usize) -> String {
    let (rest, before) = (&text[start..], PrecedingText::before(text, start));
    if before.bracket == "[" && (rest.starts_with(':') || is_field(rest)) {
        return "a list has no fields; is a `]` missing before this?".to_owned();
    }
    if text[..start].ends_with(|letter: char| letter.is_ascii_digit()) {
        if rest.starts_with('.') {
            return explain_point(rest);
        }
        if rest.starts_with(|letter: char| letter.is_alphabetic() || letter == '%') {
            let name = before.field.map_or("", |field| field.name);
            return unit::without_unit(name);
        }
    }
    let is_value = rest.starts_with(['"', '(', '[', '{']) || is_field(rest);
    if before.last.ends_with('"') && !is_value {
        return "the text ends at the quotation mark before this; inside a text, write \\\" instead of \""
            .to_owned();
    }
    if before.last.starts_with(char::is_alphabetic) && !is_value {
        let end = rest.find([',', ')', ']', '}', '"', '\n']).unwrap_or(rest.len());
        let begin = text[..start].rfind(before.last).unwrap_or(start);
        let meant = brief(text[begin..start + end].trim_end());
        if meant.starts_with(char::is_uppercase) && rest[..end].trim_end().parse::<u64>().is_ok() {
            return format!(
                "an argument needs brackets: {}({})",
                before.last,
                rest[..end].trim_end()
            );
        }
        return format!("a text needs quotation marks: \"{meant}\"");
    }
    "a comma is missing before this".to_owned()
}

/// Explains a point after a whole number.
fn explain_point(rest: &str) -> String {
    if rest.starts_with("..") {
        return "a range is written as two numbers here: (10, 15)".to_owned();
    }
    "a whole number belongs here, without decimals".to_owned()
}

/// Explains another token in the place of a name: that of a field, or a word such as `Leader`.
fn explain_missing_name(text: &str, start: usize) -> String {
    let (rest, before) = (&text[start..], PrecedingText::before(text, start));
    if let Some(field) = before.list_without_brackets(rest) {
        return format!(
            "the name of a field belongs here; if `{field}` has several values, write {field}: […]"
        );
    }
    match rest.chars().next() {
        Some('(') => "the name of a field belongs here; is a `)` missing before this?".to_owned(),
        Some('"') if !skip_blank(past(rest, '"')).starts_with(':') && before.last != "," => {
            let word: String = rest[1..]
                .chars()
                .take_while(|letter| is_in_word(*letter))
                .collect();
            format!("a word without quotation marks belongs here: {}", brief(&word))
        }
        Some('"') => "the name of a field belongs here, without quotation marks".to_owned(),
        _ if before.last == ":" => "a word belongs here".to_owned(),
        _ => "the name of a field belongs here".to_owned(),
    }
}

/// Adds the name that was probably meant, or all possible names.
fn suggested(problem: &str, found: &str, names: &[&'static str], introduction: &str) -> String {
    /// Two names with this number of equal first letters can be confused, such as `timeout` and
    /// `timer`.
    const ALIKE: usize = 4;
    let begins_alike = |name: &&&str| {
        let letters = found.chars().zip(name.chars());
        letters.take_while(|(one, other)| one == other).count() >= ALIKE
    };
    let alike = || {
        names
            .iter()
            .filter(begins_alike)
            .min_by_key(|name| name.len())
            .copied()
    };
    let without_unit = || {
        names
            .iter()
            .copied()
            .find(|name| Some(*name) == found.rsplit_once('_').map(|(name, _)| name))
    };
    match nearest(found, names.iter().copied())
        .or_else(alike)
        .or_else(without_unit)
    {
        Some(near) => format!("{problem}; did you mean `{near}`?{}", unit::warning(found, near)),
        None => format!("{problem}; {introduction} {}", listed(names)),
    }
}

fn listed(names: &[&str]) -> String {
    let names: Vec<String> = names.iter().map(|name| format!("`{name}`")).collect();
    names.join(", ")
}

fn brief(text: &str) -> String {
    text.chars().take(40).collect()
}

/// A problem with the brackets before an error.
enum BracketProblem {
    /// A closing bracket does not match the open one.
    Wrong { open: usize, at: usize, letter: char },
    /// A bracket is never closed.
    Open { open: usize },
}

/// Checks all brackets up to and including the position of the error.
fn unbalanced(text: &str, error: usize) -> Option<BracketProblem> {
    let (mut open, mut rest) = (Vec::new(), text);
    while let Some(letter) = rest.chars().next() {
        let at = text.len() - rest.len();
        if at > error {
            break;
        }
        match letter {
            '(' | '[' | '{' => open.push(at),
            ')' | ']' | '}' => {
                let before = open.pop()?;
                if closing(&text[before..=before]) != letter {
                    return Some(BracketProblem::Wrong {
                        open: before,
                        at,
                        letter,
                    });
                }
            }
            _ => {}
        }
        rest = past(rest, letter);
    }
    open.pop().map(|open| BracketProblem::Open { open })
}

fn closing(open: &str) -> char {
    match open {
        "(" => ')',
        "[" => ']',
        _ => '}',
    }
}

/// Returns the first line of the quoted text right before a position, if that text has several
/// lines.
///
/// Such a text often lacks its closing quotation mark and ends where the next one begins.
fn text_over_lines(text: &str, place: usize) -> Option<usize> {
    let (mut rest, mut last) = (text, None);
    while let Some(letter) = rest.chars().next() {
        let at = text.len() - rest.len();
        if at >= place {
            break;
        }
        rest = past(rest, letter);
        let end = text.len() - rest.len();
        if letter == '"' {
            last = Some((at, end));
        }
    }
    let (at, end) = last?;
    let is_next = text
        .get(end..place)
        .is_some_and(|between| between.trim().is_empty());
    let has_lines = text[at..end].contains('\n');
    (is_next && has_lines).then(|| position(text, at).0)
}

/// Returns the byte offset of a line and column, or the end of the text if there is no such
/// position.
fn offset(text: &str, Position { line, col }: Position) -> usize {
    let before: usize = text
        .split_inclusive('\n')
        .take(line.saturating_sub(1))
        .map(str::len)
        .sum();
    let within = text[before..].char_indices().nth(col.saturating_sub(1));
    within.map_or(text.len(), |(at, _)| before + at)
}

/// Returns the line and column of a byte offset, from 1.
pub fn position(text: &str, at: usize) -> (usize, usize) {
    let before = text.get(..at).unwrap_or(text);
    let line = before.rsplit_once('\n').map_or(before, |(_, line)| line);
    (before.matches('\n').count() + 1, line.chars().count() + 1)
}

/// Returns the rest after a character, or after the quoted text or comment that begins with it.
pub fn past(rest: &str, letter: char) -> &str {
    let after = &rest[letter.len_utf8()..];
    let skipping = |end: Option<usize>, bytes: usize| end.map_or("", |end| &after[end + bytes..]);
    match letter {
        '"' => past_text(after),
        'r' if after.starts_with(['"', '#']) => {
            let hashes = after.len() - after.trim_start_matches('#').len();
            match after[hashes..].strip_prefix('"') {
                Some(text) => {
                    let close = format!("\"{}", "#".repeat(hashes));
                    text.find(&close).map_or("", |end| &text[end + close.len()..])
                }
                None => after,
            }
        }
        '\'' => after.strip_prefix('\\').map_or(after, |escaped| {
            escaped.find('\'').map_or("", |end| &escaped[end + 1..])
        }),
        '/' if after.starts_with('/') => skipping(after.find('\n'), 1),
        '/' if after.starts_with('*') => skipping(after.find("*/"), 2),
        _ => after,
    }
}

fn past_text(mut rest: &str) -> &str {
    while let Some(end) = rest.find(['"', '\\']) {
        let is_end = rest[end..].starts_with('"');
        rest = &rest[end + 1..];
        if is_end {
            return rest;
        }
        let escaped = rest.chars().next().map_or(0, char::len_utf8);
        rest = &rest[escaped..];
    }
    ""
}

/// Removes blanks and comments at the beginning.
pub fn skip_blank(text: &str) -> &str {
    // RON accepts no other blanks, such as U+00A0.
    let is_blank = |letter: char| letter.is_ascii_whitespace();
    let mut rest = text.trim_start_matches(is_blank);
    while rest.starts_with("//") || rest.starts_with("/*") {
        rest = past(rest, '/').trim_start_matches(is_blank);
    }
    rest
}
