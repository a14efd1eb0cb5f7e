//! Other programs that some tests need.

use std::io::Write as _;
use std::process::Command;
use std::sync::LazyLock;

/// Returns the command that starts Python 3. With pyenv, `python3` is a script that takes longer to
/// start than most tests run. So this is the interpreter itself, if its path needs no quotes.
pub fn python() -> &'static str {
    static COMMAND: LazyLock<String> = LazyLock::new(|| {
        let name = if cfg!(windows) { "python" } else { "python3" };
        let asked = Command::new(name)
            .args(["-c", "import sys; print(sys.executable)"])
            .output();
        let path = asked.map(|output| String::from_utf8_lossy(&output.stdout).trim().to_owned());
        let is_plain = |path: &String| path.starts_with('/') && !path.contains([' ', '\'', '"', '\\']);
        path.ok().filter(is_plain).unwrap_or_else(|| name.to_owned())
    });
    &COMMAND
}

/// Says that the current test leaves something out. In CI, that is a failure.
pub fn skip(reason: &str) {
    let is_ci = std::env::var_os("CI").is_some_and(|value| !value.is_empty());
    assert!(!is_ci, "CI must run all tests, but {reason}");

    // `eprintln!` is hidden if the test passes.
    let mut stderr = std::io::stderr();
    let thread = std::thread::current();
    writeln!(stderr, "SKIPPED {}: {reason}", thread.name().unwrap_or_default()).unwrap();
}

/// True if a program works. Windows and macOS have placeholders for programs that are not installed.
pub fn works(program: &str) -> bool {
    let argument = if program == "go" { "version" } else { "--version" };
    Command::new(program)
        .arg(argument)
        .output()
        .is_ok_and(|output| output.status.success())
}

/// True if the current test must be [skipped](skip), because Python is missing.
pub fn lacks_python() -> bool {
    static WORKS: LazyLock<bool> = LazyLock::new(|| works(python()));
    if !*WORKS {
        skip(&format!("`{}` is not installed", python()));
    }
    !*WORKS
}
