//! `raft-play`: see the library's [`cli`](raft_play::cli).

use std::io::Write as _;
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _};
use raft_play::cli::CommandLine;

#[cfg(feature = "mimalloc")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The commit is read here and not in the library, which would be compiled again after each commit.
const COMMIT: &str = git_version::git_version!(
    args = ["--always", "--abbrev=8", "--exclude=*"],
    fallback = "unknown commit"
);

fn main() -> ExitCode {
    let version: &str = format!("{} ({COMMIT})", env!("CARGO_PKG_VERSION")).leak();
    let matches = CommandLine::command().version(version).get_matches();
    let command_line = CommandLine::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    match command_line.perform() {
        Ok(code) => code,
        Err(error) if error.is_broken_pipe() => ExitCode::SUCCESS,
        Err(error) => {
            // Where standard error is gone too, the exit code must do.
            let _ = writeln!(std::io::stderr(), "raft-play: {error}");
            ExitCode::from(error.code())
        }
    }
}
