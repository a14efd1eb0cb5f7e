//! Commands and paths, as the shells and terminals of each system write them.

use std::sync::LazyLock;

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
    /// Splits a command into words. Returns `None` if a closing quote is missing.
    pub fn split(self, command: &str) -> Option<Vec<String>> {
        match self {
            Self::Posix => shell_words::split(command).ok(),
            Self::Windows => split_for_windows(command),
        }
    }

    /// Returns the command that [`split`](Self::split) turns into these words.
    pub fn join(self, words: &[String]) -> String {
        let words: Vec<String> = words.iter().map(|word| self.quote(word)).collect();
        words.join(" ")
    }

    /// Returns a text as one word of a command.
    pub fn quote(self, word: &str) -> String {
        let is_plain = |letter: char| letter.is_alphanumeric() || r"\/.:-_=+".contains(letter);
        match self {
            Self::Posix => shell_words::quote(word).into_owned(),
            Self::Windows if !word.is_empty() && word.chars().all(is_plain) => word.to_owned(),
            Self::Windows => format!("\"{}\"", word.replace('"', "\"\"")),
        }
    }

    /// Returns the path that a terminal means if it pastes this text after drag and drop. Other
    /// texts stay as they are.
    pub fn dropped_path(self, text: &str) -> String {
        // For PowerShell, editors put its call operator in front.
        let text = text.strip_prefix("& ").unwrap_or(text).trim();
        let is_quoted = text.starts_with(['\'', '"']) || self == Self::Posix && text.contains('\\');
        let words = self.split(text).filter(|words| is_quoted && words.len() == 1);
        let path = words.as_ref().map_or(text, |words| &words[0]);
        let Some(address) = path.strip_prefix("file://") else {
            return path.to_owned();
        };
        let address = address.strip_prefix("localhost").unwrap_or(address);
        let path = percent_encoding::percent_decode_str(address).decode_utf8_lossy();
        match (self, path.strip_prefix('/')) {
            (Self::Posix, _) => path.into_owned(),
            (Self::Windows, Some(with_drive)) => with_drive.to_owned(),
            (Self::Windows, None) => format!("//{path}"),
        }
    }
}

/// An apostrophe quotes only at the beginning of a word, so that `C:\Users\O'Brien` needs no quotes.
/// Inside quotes, a doubled quote stands for itself.
fn split_for_windows(command: &str) -> Option<Vec<String>> {
    let (mut words, mut word) = (Vec::new(), None::<String>);
    let mut letters = command.chars().peekable();
    while let Some(letter) = letters.next() {
        if letter.is_whitespace() {
            words.extend(word.take());
        } else if letter == '"' || letter == '\'' && word.is_none() {
            let word = word.get_or_insert_default();
            loop {
                let quoted = letters.next()?;
                if quoted == letter && letters.next_if_eq(&letter).is_none() {
                    break;
                }
                word.push(quoted);
            }
        } else {
            word.get_or_insert_default().push(letter);
        }
    }
    words.extend(word);
    Some(words)
}

/// Names of Python 3, the best first. Windows has a `python` and a `python3` that only open its store.
pub const PYTHONS: [&str; 3] = if cfg!(windows) {
    ["py", "python", "python3"]
} else {
    ["python3", "python", "py"]
};

/// Returns the command that starts Python on this computer, if there is one.
pub fn python() -> Option<&'static str> {
    static FOUND: LazyLock<Option<&str>> =
        LazyLock::new(|| PYTHONS.into_iter().find(|name| which::which(name).is_ok()));
    *FOUND
}

/// Replaces `python3` in a hint with the command of this computer.
pub fn with_python(hint: &str) -> String {
    let usual = if cfg!(windows) { "python" } else { "python3" };
    hint.replace("python3", python().unwrap_or(usual))
}

#[cfg(test)]
mod tests {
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
        let letters: Vec<char> = "aü \t'\"\\#$&".chars().collect();
        for _ in 0..2_000 {
            let word = |_| {
                (0..random.usize(..5))
                    .filter_map(|_| random.choice(&letters))
                    .collect()
            };
            let words: Vec<String> = (0..3).map(word).collect();
            for shell in [Shell::Posix, Shell::Windows] {
                assert_eq!(shell.split(&shell.join(&words)).as_ref(), Some(&words));
            }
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
