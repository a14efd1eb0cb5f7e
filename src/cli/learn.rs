//! `raft-play learn`: the course for beginners.

use std::process::ExitCode;

use clap::Args;
use raft_play_screen::state::opening::Opening;

use super::screen::{AppearanceArgs, open_screen_on};
use crate::error::CliError;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play learn                            begin, or continue where you left off
  raft-play learn core                       Raft in 15 minutes, from the start
  raft-play learn hard-cases                 the second lesson
  raft-play learn who-may-win                a level";

/// Options of the course.
#[derive(Clone, Debug, Args)]
pub struct LearnArgs {
    /// The lesson (`core`), level (`who-may-win`) or step (`core-log.committed`) to open [default: the step at
    /// which you left off]
    #[arg(value_name = "CHAPTER")]
    place: Option<String>,
    #[command(flatten)]
    look: AppearanceArgs,
}

/// Opens the course on the screen, at the requested chapter or where the user left off.
pub(super) fn open_course(args: &LearnArgs) -> Result<ExitCode, CliError> {
    open_screen_on(&args.look, Opening::Course(args.place.clone()))
}
