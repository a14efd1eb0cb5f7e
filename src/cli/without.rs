//! `raft-play without`: shows what goes wrong if a rule of Raft is left out.

use std::io::{IsTerminal as _, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use raft_consensus::Rule;
use raft_play_files::language::parse_rule;
use raft_play_files::save::{BYTES_MAX, Overwrite};
use raft_play_files::teaching::without::Counterexample;
use raft_simulator::playground::MachineVtable;
use serde_json::json;

use super::{Format, start};
use crate::error::CliError;

pub(super) const EXAMPLES: &str = "\
Examples:
  raft-play without                                     all rules, each with its harm
  raft-play without commit-own-term-only                Figure 8, on the screen
  raft-play without up-to-date-check --format text      the same as text
  raft-play without one-vote-per-term --save vote.ron   as a scene, with both branches";

/// Options of a story.
#[derive(Clone, Debug, Args)]
pub(crate) struct WithoutArgs {
    /// The rule to break [default: list all rules]
    #[arg(value_parser = parse_rule)]
    rule: Option<Rule>,
    /// Print the counterexample instead of opening the screen
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// Write the counterexample as a scene instead of opening the screen
    #[arg(long, value_name = "OUT.ron", requires = "rule")]
    pub(super) save: Option<PathBuf>,
    #[cfg(feature = "tui")]
    #[command(flatten)]
    look: super::screen::AppearanceArgs,
}

/// Shows the counterexample for a rule, on the screen or as text. Without a rule, lists all rules.
pub(super) fn run_without_command(args: &WithoutArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let wants_screen = args.format.is_none() && args.save.is_none() && std::io::stdout().is_terminal();
    let stories = match (args.rule, wants_screen) {
        #[cfg(feature = "tui")]
        (Some(rule), true) => {
            let opening = raft_play_screen::state::opening::Opening::Without(rule);
            return super::screen::open_screen_on(&args.look, opening);
        }
        (Some(rule), _) => vec![Counterexample::of(rule)],
        (None, _) => Counterexample::all(),
    };

    for story in &stories {
        // `--save` requires a rule, so there is only one story to save.
        if let Some(path) = &args.save {
            let scene = story.scene().map_err(CliError::Usage)?;
            let save_limit_mib = BYTES_MAX >> 20;
            let save_folders = start::open_save_folders(MachineVtable::key_value(), save_limit_mib);
            let written = save_folders.write_run(path, &scene, Overwrite::Replace)?;
            super::outputs::warn_about_kept_copies(written.kept_copies);
        }

        let rule = story.rule;
        let harm = story.harm.words();
        if args.format == Some(Format::Json) {
            let report = json!({"rule": rule.word(), "harm": harm, "actions": story.actions()});
            writeln!(out, "{report}")?;
        } else if args.rule.is_some() {
            let notes = story.notes().join("\n");
            writeln!(out, "Without {rule} ({}): {harm}.\n\n{notes}", rule.section())?;
        } else {
            writeln!(out, "{:<38}{harm}", rule.word())?;
        }
    }
    Ok(ExitCode::SUCCESS)
}
