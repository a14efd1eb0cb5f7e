//! Quotes the names in the commands that we print, so that the user can paste them into a shell.
//!
//! This is not in `raft-play-system`, because the web page prints commands, too.

/// The characters that begin and end a literal string in PowerShell.
pub const POWERSHELL_SINGLE_QUOTES: &str = "'‘’‚‛";

/// Quotes `word` if necessary, so that this system's shell passes it on unchanged, as one argument.
pub fn quote_for_shell(word: &str) -> String {
    if cfg!(windows) {
        quote_for_windows(word)
    } else {
        quote_for_posix(word)
    }
}

/// Returns e.g. `'a b'` for `a b`, but leaves a word such as `saves/a.ron` unquoted.
pub fn quote_for_posix(word: &str) -> String {
    // `sh` needs fewer quotes, but bash and zsh also expand `{a,b}`, `!` and `^`.
    if has_only_safe_characters(word, "/.:-_+,@") {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

/// Returns e.g. `"a b"` for `a b`, but leaves a word such as `C:\raft.py` unquoted.
pub fn quote_for_windows(word: &str) -> String {
    if has_only_safe_characters(word, r"\/.:-_=+") {
        return word.to_owned();
    }

    // Both `cmd` and PowerShell know double quotes, and escape a quote by doubling it. But inside
    // them, PowerShell runs `$(…)`, obeys backticks, and stops at a typographic quote.
    if !word.contains(['$', '`', '“', '”', '„']) {
        return format!("\"{}\"", word.replace('"', "\"\""));
    }

    // No form of such a word suits both shells, so prefer PowerShell, which is the default.
    let mut quoted = String::from('\'');
    for character in word.chars() {
        if POWERSHELL_SINGLE_QUOTES.contains(character) {
            quoted.push(character);
        }
        quoted.push(character);
    }
    quoted + "'"
}

/// True if `word` is not empty, and has only letters, digits and `safe_symbols`.
fn has_only_safe_characters(word: &str, safe_symbols: &str) -> bool {
    let is_safe = |character: char| character.is_alphanumeric() || safe_symbols.contains(character);
    !word.is_empty() && word.chars().all(is_safe)
}
