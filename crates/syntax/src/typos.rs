//! Explains errors that a single character causes, such as a typographic quotation mark.

use ron::error::Error;

use super::COMMENT_SYNTAX_HINT;
use super::context::PrecedingText;

/// Explains the first character of `rest` if it is invisible, or resembles the correct one.
///
/// Returns e.g. "write a comma instead of `;`".
pub(super) fn explain_suspicious_character(rest: &str) -> Option<String> {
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
pub(super) fn explain_unterminated_string(code: &Error, rest: &str) -> Option<String> {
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
pub(super) fn explain_decimal_comma(text: &str, error_offset: usize) -> Option<String> {
    let preceding = PrecedingText::scan(text, error_offset);
    let intended_number = preceding.correct_decimal_comma(&text[error_offset..])?;
    Some(format!(
        "decimals follow a point, not a comma; write {intended_number}"
    ))
}
