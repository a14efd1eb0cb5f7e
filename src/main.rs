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

/// The help for `-h` alone. It fits on a screen of 80×24.
const SHORT_HELP: &str = "\
See how Raft works, and break it: crash servers, partition the network,
go back in time, and ask why each step happened.

Learn:
  raft-play learn              a course, if Raft is new to you
  raft-play                    five servers; ? shows the keys
  raft-play --nodes 3          another number of servers, 1 to 25
  raft-play --seed 42          the same run every time
  raft-play --load figure-8    a scene; `last` continues where you left
  raft-play --task lost-value  an exercise
  raft-play quiz               questions about logs
  raft-play lab                test your own Raft server

Teach:
  raft-play --lecture 45-minutes
  raft-play grade TASK FILES   grade homework
  raft-play run --for 5s       print the events, without a screen

Colours and signs: --theme light, --theme mono, --ascii

raft-play --help lists everything. Each command has a --help of its own.
Manual: manual/index.html in the archive, or docs/SUMMARY.md in the source.
";

fn main() -> ExitCode {
    let version: &str = format!("{} ({COMMIT})", env!("CARGO_PKG_VERSION")).leak();
    let mut command = CommandLine::command().version(version);
    if std::env::args_os().skip(1).eq(["-h"]) {
        command = command.override_help(SHORT_HELP);
    }
    let matches = command.get_matches();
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
