//! The environment of a student's program and of its build.
//!
//! A teacher's shell or an autograder often has secrets in its variables, and whatever a program
//! prints ends up in the student's report. So a program inherits only the variables that it needs
//! to start.

use std::ffi::OsStr;
use std::process::Command;

/// The inherited variables, in groups. `docs/PROTOCOL.md` has the same list.
///
/// Proxies, package indexes and options such as `NODE_OPTIONS` are left out, because they can
/// contain passwords.
const INHERITED_VARIABLES: [&str; 11] = [
    "PATH HOME USER TMPDIR TZ XDG_CACHE_HOME XDG_CONFIG_HOME XDG_DATA_HOME",
    "LANG LC_ALL LC_COLLATE LC_CTYPE LC_MESSAGES LC_NUMERIC LC_TIME",
    // Students' logging often depends on these, and `golab test` has no place for `env`.
    "DEBUG VERBOSE",
    "SYSTEMROOT SYSTEMDRIVE WINDIR COMSPEC PATHEXT TEMP TMP PROCESSOR_ARCHITECTURE",
    "USERNAME USERPROFILE APPDATA LOCALAPPDATA PROGRAMDATA PROGRAMFILES PROGRAMFILES(X86)",
    "PYTHONHOME PYTHONPATH PYTHONUNBUFFERED PYTHONDONTWRITEBYTECODE",
    "VIRTUAL_ENV CONDA_PREFIX PYENV_ROOT PYENV_VERSION",
    "GOROOT GOPATH GOCACHE GOMODCACHE GOTOOLCHAIN",
    "JAVA_HOME CLASSPATH NODE_PATH",
    "CARGO_HOME CARGO_TARGET_DIR RUSTUP_HOME RUSTUP_TOOLCHAIN RUST_BACKTRACE",
    "CC CXX LD_LIBRARY_PATH DYLD_LIBRARY_PATH SDKROOT DEVELOPER_DIR INCLUDE LIB",
];

/// Prepares a command that runs or builds a student's code.
pub(crate) fn command_without_secrets(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);

    // After `env_clear`, the standard library would start each program with the slower `fork`.
    for (name, _) in std::env::vars_os() {
        if !is_inherited(&name) {
            command.env_remove(name);
        }
    }
    command
}

fn is_inherited(name: &OsStr) -> bool {
    // Windows ignores the case of names, and spells them like `Path` and `SystemRoot`.
    let mut inherited_names = INHERITED_VARIABLES.iter().flat_map(|group| group.split(' '));
    inherited_names
        .any(|inherited| name == inherited || (cfg!(windows) && name.eq_ignore_ascii_case(inherited)))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_manual_lists_the_inherited_variables() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/PROTOCOL.md");
        let manual = std::fs::read_to_string(path).unwrap();
        let (_, section) = manual.split_once("## Environment variables").unwrap();
        let (section, _) = section.split_once("\n## ").unwrap();

        let rows = section.lines().filter(|line| line.starts_with('|'));
        let listed: BTreeSet<_> = rows.flat_map(|row| row.split('`').skip(1).step_by(2)).collect();
        let inherited = INHERITED_VARIABLES.iter().flat_map(|group| group.split(' '));
        assert_eq!(listed, inherited.collect());
    }
}
