//! Steps through a RON text without parsing it. Strings, characters and comments must end where
//! they end for the `ron` crate.

/// Returns a RON text without its first character, which must be `first_char`. If that character
/// starts a string, a character or a comment, skips all of it.
///
/// For example, `(1)` becomes `1)`, and `"a(", 2` becomes `, 2`. The result is empty if the string
/// or comment never ends.
pub fn past(text: &str, first_char: char) -> &str {
    let rest = &text[first_char.len_utf8()..];
    match first_char {
        '"' => skip_string_contents(rest),
        'r' if rest.starts_with(['"', '#']) => skip_raw_string(rest),
        '\'' => skip_character_contents(rest),
        '/' if rest.starts_with('/') => skip_through(rest, "\n"),
        '/' if rest.starts_with('*') => skip_block_comment_contents(&rest[1..]),
        _ => rest,
    }
}

/// Splits a RON text into whole strings, characters and comments, and single other characters.
pub fn split_into_tokens(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let rest = past(text, text.chars().next()?);
        let token = &text[..text.len() - rest.len()];
        text = rest;
        Some(token)
    })
}

/// True if a token, or the start of a text, is a comment.
pub fn is_comment(token: &str) -> bool {
    token.starts_with("//") || token.starts_with("/*")
}

/// Skips the part of a block comment after its `/*`. Such comments nest.
fn skip_block_comment_contents(mut rest: &str) -> &str {
    let mut depth = 1_usize;
    while let Some(index) = rest.find(['/', '*']) {
        rest = &rest[index..];
        if let Some(after_opener) = rest.strip_prefix("/*") {
            depth += 1;
            rest = after_opener;
        } else if let Some(after_closer) = rest.strip_prefix("*/") {
            depth -= 1;
            rest = after_closer;
        } else {
            rest = &rest[1..];
        }

        if depth == 0 {
            return rest;
        }
    }
    ""
}

/// Skips the part of a character such as `'"'` or `'\n'` after its opening quote. Returns
/// `after_quote` unchanged if that quote is only an apostrophe.
fn skip_character_contents(after_quote: &str) -> &str {
    let mut characters = after_quote.chars();
    if characters.next() == Some('\\') {
        // The escaped character may be a quote. More can follow it, as in `'\u{e9}'`.
        characters.next();
        return skip_through(characters.as_str(), "'");
    }
    characters.as_str().strip_prefix('\'').unwrap_or(after_quote)
}

/// Returns the text after the first `terminator`, or an empty text if there is none.
fn skip_through<'a>(text: &'a str, terminator: &str) -> &'a str {
    text.split_once(terminator).map_or("", |(_, rest)| rest)
}

/// Skips the part of a raw string after its `r`, e.g. `#"a "b""#`. Returns `after_r` unchanged if
/// no quotation mark follows the hashes.
fn skip_raw_string(after_r: &str) -> &str {
    let after_hashes = after_r.trim_start_matches('#');
    let Some(contents) = after_hashes.strip_prefix('"') else {
        return after_r;
    };

    // The string ends with a quotation mark and as many hashes as it began with.
    let hash_count = after_r.len() - after_hashes.len();
    let terminator = format!("\"{}", "#".repeat(hash_count));
    skip_through(contents, &terminator)
}

/// Skips the part of a string after its opening quotation mark, including the closing one. Returns
/// an empty text if the string never ends.
pub(super) fn skip_string_contents(mut rest: &str) -> &str {
    while let Some(index) = rest.find(['"', '\\']) {
        let is_closing_quote = rest[index..].starts_with('"');
        rest = &rest[index + 1..];
        if is_closing_quote {
            return rest;
        }

        // Skip the character after a backslash, because it may be a quotation mark.
        let escaped_length = rest.chars().next().map_or(0, char::len_utf8);
        rest = &rest[escaped_length..];
    }
    ""
}

/// Returns a RON text without its leading whitespace and comments.
pub fn skip_blank(text: &str) -> &str {
    // RON accepts no other whitespace, such as U+00A0.
    let is_blank = |character: char| {
        character.is_ascii_whitespace() || "\u{b}\u{85}\u{200e}\u{200f}\u{2028}\u{2029}".contains(character)
    };

    let mut rest = text.trim_start_matches(is_blank);
    while is_comment(rest) {
        let after_comment = past(rest, '/');
        rest = after_comment.trim_start_matches(is_blank);
    }
    rest
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns texts that join random `pieces`, of which many are valid RON by chance.
    fn generate_texts(pieces: &[&str]) -> impl Iterator<Item = String> {
        let mut random = fastrand::Rng::with_seed(1);
        (0..30_000).map(move |_| {
            (0..random.usize(1..8))
                .map(|_| pieces[random.usize(..pieces.len())])
                .collect()
        })
    }

    #[test]
    fn comments_and_blanks_end_where_they_end_for_ron() {
        let pieces = [
            "/*", "/*", "*/", "*/", "/", "*", "//", "\n", "\"", "'", "é", "\u{b}", "\u{a0}", "\u{2028}",
        ];
        let mut blank_count = 0;
        for prefix in generate_texts(&pieces) {
            let text = format!("{prefix}7");
            let is_blank_for_ron = ron::from_str(&text) == Ok(7);
            assert_eq!(skip_blank(&text) == "7", is_blank_for_ron, "{text:?}");
            blank_count += usize::from(is_blank_for_ron);
        }
        assert!(blank_count > 1_000, "{blank_count}");
    }

    #[test]
    fn strings_and_characters_end_where_they_end_for_ron() {
        let pieces = [
            "'", "'", "\"", "\"", "\\", "r", "r#\"", "\"#", "n", "u{e9}", "/*", "é",
        ];
        let mut literal_count = 0;
        for literal in generate_texts(&pieces) {
            let is_literal =
                ron::from_str::<char>(&literal).is_ok() || ron::from_str::<String>(&literal).is_ok();
            if is_literal {
                let text = format!("{literal},'\"'");
                let tokens: Vec<&str> = split_into_tokens(&text).collect();
                assert_eq!(tokens, [&literal, ",", "'\"'"]);
                literal_count += 1;
            }
        }
        assert!(literal_count > 200, "{literal_count}");
    }
}
