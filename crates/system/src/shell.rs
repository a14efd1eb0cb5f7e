//! Splits and quotes command lines and paths by the rules of each system's shell.

use std::iter::Peekable;
use std::str::Chars;
use std::sync::LazyLock;

use raft_play_syntax::shell::{POWERSHELL_SINGLE_QUOTES, quote_for_posix, quote_for_windows};

/// Rules for quotes and backslashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shell {
    /// The rules of `sh`.
    Posix,
    /// The common rules of `cmd` and PowerShell. A backslash is an ordinary character.
    Windows,
}

/// The rules of this system.
pub const SHELL: Shell = if cfg!(windows) {
    Shell::Windows
} else {
    Shell::Posix
};

impl Shell {
    /// Splits a command line into words, e.g. `python "my raft.py"` into `python` and `my raft.py`.
    /// Returns `None` if a closing quote is missing.
    pub fn split(self, command: &str) -> Option<Vec<String>> {
        match self {
            Self::Posix => shlex::split(command),
            Self::Windows => split_for_windows(command),
        }
    }

    /// Returns the command that [`split`](Self::split) turns into these words.
    pub fn join(self, words: &[String]) -> String {
        let quoted_words: Vec<String> = words.iter().map(|word| self.quote(word)).collect();
        quoted_words.join(" ")
    }

    /// Quotes a text if necessary, so that the shell reads it as one word.
    pub fn quote(self, word: &str) -> String {
        match self {
            Self::Posix => quote_for_posix(word),
            Self::Windows => quote_for_windows(word),
        }
    }

    /// Decodes the text that a terminal pastes when a file is dropped on it, e.g. `'/a b/c.ron'` or
    /// `file:///a%20b/c.ron`, into a path. Other texts are only trimmed.
    pub fn dropped_path(self, pasted_text: &str) -> String {
        // For PowerShell, editors put its call operator in front.
        let text = pasted_text.strip_prefix("& ").unwrap_or(pasted_text).trim();

        let path = self.unquote_single_word(text).unwrap_or_else(|| text.to_owned());
        match path.strip_prefix("file://") {
            Some(host_and_path) => self.decode_file_url(host_and_path),
            None => path,
        }
    }

    /// Removes the quotes or escapes from a text such as `'a b'`. Returns `None` unless the text is
    /// exactly one quoted or escaped word.
    fn unquote_single_word(self, text: &str) -> Option<String> {
        let is_quoted = text.starts_with(['\'', '"']);
        let is_escaped = self == Self::Posix && text.contains('\\');
        if !is_quoted && !is_escaped {
            return None;
        }

        let mut words = self.split(text)?;
        if words.len() != 1 {
            return None;
        }
        words.pop()
    }

    /// Converts the part of a URL after `file://`, e.g. `/a%20b.ron`, to a path.
    fn decode_file_url(self, host_and_path: &str) -> String {
        let encoded_path = host_and_path.strip_prefix("localhost").unwrap_or(host_and_path);
        let path = percent_encoding::percent_decode_str(encoded_path).decode_utf8_lossy();

        match (self, path.strip_prefix('/')) {
            (Self::Posix, _) => path.into_owned(),
            // `/C:/a.ron` is on a local drive.
            (Self::Windows, Some(path_with_drive)) => path_with_drive.to_owned(),
            // `host/share/a.ron` is on a network share.
            (Self::Windows, None) => format!("//{path}"),
        }
    }
}

/// Splits a Windows command line, e.g. `"C:\Program Files\py.exe" raft.py`, into words. Returns
/// `None` if a closing quote is missing.
fn split_for_windows(command: &str) -> Option<Vec<String>> {
    let mut words = Vec::new();
    // `None` between words. That differs from an empty word, which is written `""`.
    let mut current_word: Option<String> = None;

    let mut characters = command.chars().peekable();
    while let Some(character) = characters.next() {
        if character.is_whitespace() {
            if let Some(word) = current_word.take() {
                words.push(word);
            }
            continue;
        }

        // An apostrophe quotes only at the start of a word, so `C:\Users\O'Brien` needs no quotes.
        let is_opening_quote = character == '"' || (character == '\'' && current_word.is_none());
        let word = current_word.get_or_insert_default();
        if is_opening_quote {
            append_until_closing_quote(word, &mut characters, character)?;
        } else {
            word.push(character);
        }
    }

    if let Some(word) = current_word {
        words.push(word);
    }
    Some(words)
}

/// Appends characters to `word` up to the closing `quote`, and consumes that quote. Returns `None`
/// if it is missing.
fn append_until_closing_quote(
    word: &mut String,
    characters: &mut Peekable<Chars<'_>>,
    quote: char,
) -> Option<()> {
    loop {
        let character = characters.next()?;

        // A doubled quote means one literal quote.
        let is_quote = character == quote || (quote == '\'' && POWERSHELL_SINGLE_QUOTES.contains(character));
        let is_doubled = is_quote && characters.peek() == Some(&character);
        if is_doubled {
            characters.next();
        } else if character == quote {
            return Some(());
        }
        word.push(character);
    }
}

/// Command names for Python 3, in order of preference. On Windows, `python` and `python3` may be
/// stubs that only open the Microsoft Store.
pub const PYTHONS: [&str; 3] = if cfg!(windows) {
    ["py", "python", "python3"]
} else {
    ["python3", "python", "py"]
};

/// Returns the command that starts Python on this computer, if there is one.
pub fn python() -> Option<&'static str> {
    static PYTHON_ON_PATH: LazyLock<Option<&str>> =
        LazyLock::new(|| PYTHONS.into_iter().find(|name| which::which(name).is_ok()));
    *PYTHON_ON_PATH
}

/// Replaces `python3` in a hint with the command that starts Python on this computer.
pub fn with_python(hint: &str) -> String {
    let default_command = if cfg!(windows) { "python" } else { "python3" };
    let python_command = python().unwrap_or(default_command);
    hint.replace("python3", python_command)
}

#[cfg(test)]
mod tests {
    use raft_play_syntax::shell::ShellDialect;

    use super::*;

    #[test]
    fn windows_keeps_backslashes_and_apostrophes() {
        let table: &[(&str, &[&str])] = &[
            (r"python .\raft.py", &["python", r".\raft.py"]),
            (
                r#""C:\Program Files\py.exe" 'a b\'"#,
                &[r"C:\Program Files\py.exe", r"a b\"],
            ),
            (r"py  \\host\O'Brien\#1.py", &["py", r"\\host\O'Brien\#1.py"]),
        ];
        for (command, words) in table {
            assert_eq!(Shell::Windows.split(command).unwrap(), *words);
        }
        assert_eq!(Shell::Windows.split("py \"a"), None);
    }

    #[test]
    fn split_undoes_join() {
        let mut random = fastrand::Rng::with_seed(1);
        let alphabet: Vec<char> = "aü \t'\"\\#$&`’”".chars().collect();
        for _ in 0..2_000 {
            let random_word = |_| {
                (0..random.usize(..5))
                    .filter_map(|_| random.choice(&alphabet))
                    .collect()
            };
            let words: Vec<String> = (0..3).map(random_word).collect();
            for shell in [Shell::Posix, Shell::Windows] {
                assert_eq!(shell.split(&shell.join(&words)).as_ref(), Some(&words));
            }

            let nested_command = ShellDialect::PowerShell.join_nested_command(&words);
            assert_eq!(Shell::Windows.split(&nested_command), Some(words));
        }
    }

    #[test]
    fn powershell_expands_nothing_in_a_quoted_word() {
        for (word, quoted) in [
            ("Week 5.md", r#""Week 5.md""#),
            ("$(calc).md", "'$(calc).md'"),
            ("a`n b", "'a`n b'"),
            ("a”; calc", "'a”; calc'"),
            ("it's $5, it’s", "'it''s $5, it’’s'"),
        ] {
            assert_eq!(Shell::Windows.quote(word), quoted);
        }
    }

    #[test]
    fn dropped_paths_lose_their_quoting() {
        for (shell, text, path) in [
            (Shell::Posix, r"'/a b/it'\''s.ron' ", "/a b/it's.ron"),
            (Shell::Posix, r"/a\ b/c\ \(1\).ron ", "/a b/c (1).ron"),
            (Shell::Posix, "file:///a%20b/gr%C3%BCn.ron", "/a b/grün.ron"),
            (Shell::Posix, "/a b/it's 5%20.ron", "/a b/it's 5%20.ron"),
            (Shell::Windows, r#""C:\a b\c.ron""#, r"C:\a b\c.ron"),
            (Shell::Windows, r"& 'C:\it''s\c.ron'", r"C:\it's\c.ron"),
            (Shell::Windows, "file:///C:/a%20b.ron", "C:/a b.ron"),
            (Shell::Windows, r"C:\a b\c.ron", r"C:\a b\c.ron"),
        ] {
            assert_eq!(shell.dropped_path(text), path);
        }
    }
}
