//! The help of the program, with its subcommands in groups.

use std::fmt::Write as _;

use clap::builder::StyledStr;
use clap::{Arg, ArgAction, Command};

/// The subcommands, grouped by audience. Man pages and completions have this order, too.
const SUBCOMMAND_GROUPS: [(&str, &[&str]); 5] = [
    (
        "for students",
        &["learn", "without", "possible", "drill", "quiz", "run"],
    ),
    ("for teachers", &["check", "notes", "grade", "experiment", "web"]),
    (
        "for your own Raft",
        &["lab", "golab", "fuzz", "replay", "check-history"],
    ),
    ("for real servers", &["serve", "watch", "bench"]),
    ("for setup", &["config", "completions", "man", "help"]),
];

const USAGE: &str = "\
raft-play [FILE] [OPTIONS]   open the playground
       raft-play COMMAND [--help]   run a command, or explain it";

const PLAYGROUND_EXAMPLES: &str =
    "  raft-play --nodes 5          five servers on the full screen; ? shows the keys
  raft-play --nodes 5 --repl   the same at a prompt";

pub(super) trait GroupedHelp {
    /// Replaces the help with one that lists the subcommands in groups. Call it after all
    /// subcommands and options have been added.
    fn with_grouped_help(self) -> Self;
}

impl GroupedHelp for Command {
    fn with_grouped_help(self) -> Self {
        let program = self.mut_subcommands(|subcommand| {
            let mut names = SUBCOMMAND_GROUPS.iter().flat_map(|(_, names)| *names);
            let position = names.position(|name| *name == subcommand.get_name());
            subcommand.display_order(position)
        });

        let help_flag = Arg::new("help")
            .short('h')
            .long("help")
            .action(ArgAction::Help)
            .help("Print this help (-h prints a summary)")
            .help_heading(None);

        // clap has only one heading for subcommands. So we format the groups ourselves, and let a
        // copy of the program with hidden subcommands render the rest.
        let playground_section = format_playground_section(&program);
        let subcommand_groups = format_subcommand_groups(&program);
        let help = program
            .clone()
            .before_help(format!("{playground_section}\n\n{}", subcommand_groups.ansi()))
            .mut_subcommands(|subcommand| subcommand.hide(true))
            .disable_help_subcommand(true)
            .disable_help_flag(true)
            .arg(help_flag)
            .override_usage(USAGE)
            .help_template("{about}\n\n{usage-heading} {usage}\n\n{before-help}{all-args}{after-help}")
            .render_help();
        program.override_help(help)
    }
}

/// Returns the section on how to start the playground, which is what most readers look for.
fn format_playground_section(program: &Command) -> String {
    // A style prints its escape code with `{style}`, and the reset with `{style:#}`.
    let heading = program.get_styles().get_header();
    format!("{heading}The playground:{heading:#}\n{PLAYGROUND_EXAMPLES}")
}

/// Returns a section for each group, e.g. `Commands for students:`, with the subcommands that this
/// build has.
fn format_subcommand_groups(program: &Command) -> StyledStr {
    // A style prints its escape code with `{style}`, and the reset with `{style:#}`.
    let heading = program.get_styles().get_header();
    let literal = program.get_styles().get_literal();

    let sections = SUBCOMMAND_GROUPS.map(|(audience, names)| {
        let mut section = format!("{heading}Commands {audience}:{heading:#}");
        for name in names {
            if let Some(description) = describe_subcommand(program, name) {
                let _ = write!(section, "\n  {literal}{name:13}{literal:#}  {description}");
            }
        }
        section
    });
    sections.join("\n\n").into()
}

/// Returns the one-line description of a subcommand, or `None` if this build lacks or hides it.
fn describe_subcommand(program: &Command, name: &str) -> Option<String> {
    // clap adds the `help` subcommand only when it parses, so it can't be looked up yet.
    if name == "help" {
        return Some("Print this help, or a command's help".to_owned());
    }

    let subcommand = program.find_subcommand(name)?;
    if subcommand.is_hide_set() {
        return None;
    }
    subcommand.get_about().map(ToString::to_string)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::cli::CommandLine;

    #[test]
    fn the_help_lists_each_subcommand_once_in_a_line_of_80_columns() {
        let program = CommandLine::command();
        let list = format_subcommand_groups(&program).to_string();
        for command in program.get_subcommands().filter(|command| !command.is_hide_set()) {
            let start = format!("  {} ", command.get_name());
            let lines: Vec<&str> = list.lines().filter(|line| line.starts_with(&start)).collect();
            assert!(
                matches!(lines[..], [line] if line.len() <= 80),
                "{start}: {lines:?}"
            );
        }
    }

    #[test]
    fn each_screen_option_has_a_help_heading() {
        for option in CommandLine::command().get_arguments() {
            assert!(option.get_help_heading().is_some(), "{}", option.get_id());
        }
    }
}
