//! `raft-play without`: the story of what goes wrong without a rule.

use std::io::{IsTerminal as _, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use raft_consensus::__private::AnyRule;
use raft_play_files::__private::language::any_rule_named;
use raft_play_files::__private::{all_stories, rule_of, story_of};
use raft_play_files::save::{BYTES_MAX, Overwrite};
use raft_simulator::__private::MachineVtable;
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
    #[arg(value_parser = any_rule_named)]
    rule: Option<AnyRule>,
    /// Print the counterexample instead of opening the screen
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// Write the counterexample as a scene instead of opening the screen
    #[arg(long, value_name = "OUT.ron", requires = "rule")]
    save: Option<PathBuf>,
    #[cfg(feature = "tui")]
    #[command(flatten)]
    look: super::screen::AppearanceArgs,
}

pub(super) fn without(args: &WithoutArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let prints = args.format.is_some() || args.save.is_some() || !std::io::stdout().is_terminal();
    if let Some(path) = &args.save {
        super::outputs::check_format(path, raft_play_files::__private::ExportKind::Text)?;
    }
    let stories = match (args.rule, prints) {
        #[cfg(feature = "tui")]
        (Some(rule), false) => {
            return super::screen::show_opening(
                &args.look,
                raft_play_screen::state::opening::Opening::Story(rule.to_string()),
            );
        }
        (Some(rule), _) => vec![story_of(rule)],
        (None, _) => all_stories(),
    };
    for story in &stories {
        let (rule, harm) = (rule_of(story), story.harm.words());
        if let Some(path) = &args.save {
            let scene = story.scene().map_err(CliError::Usage)?;
            start::shelf(MachineVtable::key_value(), BYTES_MAX >> 20).write_run(
                path,
                &scene,
                Overwrite::Replace,
            )?;
        }
        match (args.format, args.rule) {
            (Some(Format::Json), _) => {
                writeln!(
                    out,
                    "{}",
                    json!({"rule": rule.word(), "harm": harm, "actions": story.actions()})
                )?;
            }
            (_, Some(_)) => writeln!(
                out,
                "Without {rule} ({}): {harm}.\n\n{}",
                rule.section(),
                story.notes().join("\n")
            )?,
            (_, None) => writeln!(out, "{:<38}{harm}", rule.word())?,
        }
    }
    Ok(ExitCode::SUCCESS)
}
