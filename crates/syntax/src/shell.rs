//! Formats the commands that we print, so that the user can paste them into a shell.
//!
//! On Windows, that shell is PowerShell 5.1, which comes with the system. Ordinary commands also work in
//! `cmd` and in later versions of PowerShell.
//!
//! This is not in `raft-play-system`, because the web page prints commands, too.

/// The characters that begin and end a literal string in PowerShell.
pub const POWERSHELL_SINGLE_QUOTES: &str = "'‘’‚‛";
/// The symbols that need no quotes on Windows.
const WINDOWS_SAFE_SYMBOLS: &str = r"\/.:-_=+";

/// The shell for which commands are formatted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShellDialect {
    /// `sh`, bash and zsh.
    Posix,
    /// Windows PowerShell 5.1.
    PowerShell,
}

impl ShellDialect {
    /// The usual shell of this system.
    pub const NATIVE: Self = if cfg!(windows) {
        Self::PowerShell
    } else {
        Self::Posix
    };

    /// Returns a whole command, e.g. `& "C:\my tools\raft-play.exe" --load "Week 5.ron"`.
    pub fn format_command(self, program: &str, arguments: &[&str]) -> String {
        let mut words = vec![self.format_program(program)];
        words.extend(arguments.iter().map(|argument| self.quote_argument(argument)));
        words.join(" ")
    }

    /// Joins a command that is itself an argument, e.g. `python 'my raft.py'` for `--program`. The
    /// result still needs the quotes of an argument.
    pub fn join_nested_command(self, words: &[impl AsRef<str>]) -> String {
        let quote_word = |word: &str| match self {
            Self::Posix => quote_for_posix(word),
            // The argument gets double quotes, and PowerShell can't nest those.
            Self::PowerShell if is_safe_on_windows(word) => word.to_owned(),
            Self::PowerShell => put_in_powershell_single_quotes(word),
        };
        let quoted_words: Vec<String> = words.iter().map(|word| quote_word(word.as_ref())).collect();
        quoted_words.join(" ")
    }

    /// Formats the first word of a command.
    fn format_program(self, program: &str) -> String {
        match self {
            Self::Posix => quote_for_posix(program),
            // Without its extension, this name is an alias of `Invoke-WebRequest`.
            Self::PowerShell if program == "curl" => "curl.exe".to_owned(),
            Self::PowerShell if is_safe_on_windows(program) => program.to_owned(),
            // Without the call operator, a quoted word is only a string.
            Self::PowerShell => format!("& {}", quote_for_windows(program)),
        }
    }

    fn quote_argument(self, argument: &str) -> String {
        match self {
            Self::Posix => quote_for_posix(argument),
            Self::PowerShell => quote_argument_for_powershell(argument),
        }
    }
}

/// Returns a whole command for this system's shell. See [`ShellDialect::format_command`].
pub fn format_command(program: &str, arguments: &[&str]) -> String {
    ShellDialect::NATIVE.format_command(program, arguments)
}

/// Joins a value of `--program` for this system. See [`ShellDialect::join_nested_command`].
pub fn join_nested_command(words: &[impl AsRef<str>]) -> String {
    ShellDialect::NATIVE.join_nested_command(words)
}

/// Quotes `word` if necessary, so that this system's shell passes it on unchanged, as one argument.
pub fn quote_for_shell(word: &str) -> String {
    ShellDialect::NATIVE.quote_argument(word)
}

/// Quotes an argument so that it survives two steps. PowerShell 5.1 removes its own quotes, and builds
/// a command line, which the program splits again. It puts an argument with spaces in double quotes,
/// but escapes nothing.
fn quote_argument_for_powershell(argument: &str) -> String {
    // PowerShell would drop an empty argument, and the program would consume a double quote.
    if argument.is_empty() || argument.contains('"') {
        let parts: Vec<String> = argument.split('"').map(double_trailing_backslashes).collect();
        return put_in_powershell_single_quotes(&format!("\"{}\"", parts.join("\"\"")));
    }

    if argument.contains(char::is_whitespace) {
        return quote_for_windows(&double_trailing_backslashes(argument));
    }

    // PowerShell would split an option such as `-Dlog.level=1` at its dot or colon.
    let is_short_option = argument.starts_with('-') && !argument.starts_with("--");
    let quoted_argument = quote_for_windows(argument);
    if is_short_option && argument.contains(['.', ':']) && quoted_argument == argument {
        return format!("\"{argument}\"");
    }
    quoted_argument
}

/// Prepares a text such as `my class\` for a closing quote, which a single backslash would escape.
fn double_trailing_backslashes(text: &str) -> String {
    let backslashes = &text[text.trim_end_matches('\\').len()..];
    format!("{text}{backslashes}")
}

/// Returns e.g. `'a b'` for `a b`, but leaves a word such as `saves/a.ron` unquoted.
pub fn quote_for_posix(word: &str) -> String {
    let quoted = shlex::Quoter::new().allow_nul(true).quote(word);
    quoted.expect("only NUL can be an error").into_owned()
}

/// Returns e.g. `"a b"` for `a b`, but leaves a word such as `C:\raft.py` unquoted.
pub fn quote_for_windows(word: &str) -> String {
    if is_safe_on_windows(word) {
        return word.to_owned();
    }

    // Both `cmd` and PowerShell know double quotes, and escape a quote by doubling it. But inside
    // them, PowerShell runs `$(…)`, obeys backticks, and stops at a typographic quote.
    if !word.contains(['$', '`', '“', '”', '„']) {
        return format!("\"{}\"", word.replace('"', "\"\""));
    }

    // No form of such a word suits both shells, so prefer PowerShell, which is the default.
    put_in_powershell_single_quotes(word)
}

/// Returns e.g. `'it''s'` for `it's`.
fn put_in_powershell_single_quotes(word: &str) -> String {
    let mut quoted = String::from('\'');
    for character in word.chars() {
        if POWERSHELL_SINGLE_QUOTES.contains(character) {
            quoted.push(character);
        }
        quoted.push(character);
    }
    quoted + "'"
}

/// True if `word` is not empty, and has only letters, digits and [`WINDOWS_SAFE_SYMBOLS`].
fn is_safe_on_windows(word: &str) -> bool {
    let is_safe = |character: char| character.is_alphanumeric() || WINDOWS_SAFE_SYMBOLS.contains(character);
    !word.is_empty() && word.chars().all(is_safe)
}

#[cfg(test)]
mod tests {
    use super::ShellDialect::{Posix, PowerShell};

    #[test]
    fn powershell_gets_a_first_word_that_it_can_run() {
        for (program, command) in [
            (r".\raft-play.exe", r".\raft-play.exe run"),
            (
                r"C:\my tools\raft-play.exe",
                r#"& "C:\my tools\raft-play.exe" run"#,
            ),
            (r"C:\$5\raft-play.exe", r"& 'C:\$5\raft-play.exe' run"),
            ("curl", "curl.exe run"),
        ] {
            assert_eq!(PowerShell.format_command(program, &["run"]), command);
        }

        assert_eq!(Posix.format_command("curl", &["a b"]), "curl 'a b'");
        assert_eq!(Posix.format_command("/my tools/a", &[]), "'/my tools/a'");
    }

    #[test]
    fn powershell_passes_each_argument_whole() {
        for (argument, quoted) in [
            ("Week 5.md", r#""Week 5.md""#),
            ("", r#"'""'"#),
            (r#"1:"a b""#, r#"'"1:""a b"""'"#),
            (r#"it's \""#, r#"'"it''s \\"""'"#),
            (r"my class\", r#""my class\\""#),
            (r"class\", r"class\"),
            ("-Dlog.level=1", r#""-Dlog.level=1""#),
            ("--save=a.ron", "--save=a.ron"),
        ] {
            assert_eq!(PowerShell.format_command("a", &[argument]), format!("a {quoted}"));
        }
    }

    #[test]
    fn nested_command_has_single_quotes_inside_double_ones() {
        let program = PowerShell.join_nested_command(&["python", "my raft.py"]);
        assert_eq!(
            PowerShell.format_command("raft-play", &["--program", &program]),
            r#"raft-play --program "python 'my raft.py'""#
        );
    }
}
