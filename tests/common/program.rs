//! Runs the program in a folder with files.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use raft_play_syntax::shell::join_nested_command;
use serde_json::Value;

use super::tools::python;

pub const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// Returns the path of the program to test. By default, it is the one that `cargo run` starts.
/// `tools/acceptance` sets `RAFT_PLAY` to an installed one.
pub fn program() -> &'static str {
    static PATH: LazyLock<String> = LazyLock::new(|| {
        std::env::var("RAFT_PLAY").unwrap_or_else(|_| env!("CARGO_BIN_EXE_raft-play").to_owned())
    });
    &PATH
}

/// Returns [`program`] as a word for `sh`.
#[cfg(unix)]
pub fn quoted_program() -> String {
    raft_play_system::shell::Shell::Posix.quote(program())
}

/// Returns the value of `--program` that runs a Python script. Its path can have spaces and apostrophes.
pub fn python_command(script: impl AsRef<Path>) -> String {
    join_nested_command(&[python(), script.as_ref().to_str().unwrap()])
}

/// Returns a folder for commands that write no file. In the checkout, a user's file such as
/// `two-down.ron` would take the place of the included one.
pub fn empty_folder() -> &'static Path {
    static FOLDER: LazyLock<PathBuf> = LazyLock::new(|| {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("empty");
        std::fs::create_dir_all(&folder).unwrap();
        folder
    });
    &FOLDER
}

/// Returns the variables that hide the user's automatic saves and settings from a program.
pub fn isolated_environment() -> [(&'static str, PathBuf); 3] {
    let home = Path::new(env!("CARGO_TARGET_TMPDIR")).join("home");
    ["XDG_CONFIG_HOME", "XDG_STATE_HOME", "APPDATA"].map(|name| (name, home.clone()))
}

/// Returns a command for [`program`] that sees none of the user's saves or settings.
pub fn isolated_program() -> Command {
    let mut command = Command::new(program());
    command.current_dir(empty_folder()).envs(isolated_environment());
    command
}

/// Returns the folder with the source of the previous release. `tools/previous-release` has the options.
#[cfg(all(unix, any(feature = "tui", feature = "serve")))]
#[expect(clippy::disallowed_types, reason = "tests take turns, and share no data")]
pub fn previous_release(options: &[&str]) -> PathBuf {
    // Otherwise one test could copy the program again while another already runs it.
    static FOLDER: std::sync::Mutex<()> = std::sync::Mutex::new(());
    let _turn = FOLDER.lock().unwrap_or_else(std::sync::PoisonError::into_inner);

    let made = Command::new(format!("{ROOT}/tools/previous-release"))
        .args(options)
        .output()
        .unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    String::from_utf8(made.stdout).unwrap().trim_end().into()
}

/// Reserves the ports that servers use by default. A test needs this if it depends on getting them,
/// or if it starts `serve --demo`, which takes them if they are free.
#[cfg(all(unix, any(feature = "tui", feature = "serve")))]
#[expect(clippy::disallowed_types, reason = "tests take turns, and share no data")]
pub fn usual_ports() -> std::sync::MutexGuard<'static, ()> {
    static PORTS: std::sync::Mutex<()> = std::sync::Mutex::new(());
    PORTS.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}

pub struct Ran {
    pub code: i32,
    pub out: String,
    pub error: String,
}

impl Ran {
    /// Returns the last JSON object among the lines of text.
    #[cfg(feature = "tui")]
    #[track_caller]
    pub fn status(&self) -> Value {
        let line = self.out.lines().rfind(|line| line.starts_with('{'));
        serde_json::from_str(line.expect(&self.error)).unwrap()
    }

    /// Returns the object in each line of the output.
    #[track_caller]
    pub fn json(&self) -> Vec<Value> {
        assert!(!self.out.is_empty(), "{}", self.error);
        self.out
            .lines()
            .map(|line| serde_json::from_str(line).expect(line))
            .collect()
    }
}

/// Runs a command whose words are separated by spaces.
pub fn run(folder: impl AsRef<Path>, command: &str) -> Ran {
    finish(isolated_program().args(command.split(' ')).current_dir(&folder))
}

/// Returns the program, with a folder as its home. So its automatic saves stay there.
#[cfg(feature = "tui")]
pub fn at_home(folder: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(program());
    command
        .args(arguments)
        .current_dir(folder)
        .env("LC_ALL", "C.UTF-8")
        .env_remove("TERM");
    for name in [
        "HOME",
        "XDG_CONFIG_HOME",
        "XDG_DATA_HOME",
        "XDG_STATE_HOME",
        "APPDATA",
        "LOCALAPPDATA",
    ] {
        command.env(name, folder);
    }
    command
}

/// Runs the program [`at_home`], with this standard input.
#[cfg(feature = "tui")]
pub fn piped(folder: impl AsRef<Path>, arguments: &[&str], input: impl AsRef<[u8]>) -> Ran {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, input).unwrap();
    finish(at_home(folder.as_ref(), arguments).stdin(file.reopen().unwrap()))
}

fn finish(command: &mut Command) -> Ran {
    let output = command.output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    Ran {
        code: output.status.code().unwrap(),
        out: text(output.stdout),
        error: text(output.stderr),
    }
}

/// Returns a new folder with these files.
pub fn folder_with(files: &[(impl AsRef<Path>, impl AsRef<[u8]>)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, content) in files {
        let path = folder.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content).unwrap();
    }
    folder
}

/// Returns a text as Windows `PowerShell` writes it.
pub fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{}", text.replace('\n', "\r\n"))
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect()
}
