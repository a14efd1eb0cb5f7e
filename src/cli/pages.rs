//! Shell completions and manual pages.

use std::io::{self, Write};

use clap::{Command, CommandFactory};
use clap_complete::Shell;
use clap_mangen::Man;

use super::{CommandLine, values};
use crate::error::CliError;

pub(crate) const COMPLETIONS_EXAMPLES: &str = "\
Examples:
  raft-play completions bash > ~/.local/share/bash-completion/completions/raft-play
  raft-play completions zsh > ~/.zfunc/_raft-play
  raft-play completions fish > ~/.config/fish/completions/raft-play.fish";

pub(crate) const MAN_EXAMPLES: &str = "\
Examples:
  raft-play man > raft-play.1 && man ./raft-play.1
  raft-play man fuzz > raft-play-fuzz.1";

/// Writes the completion script for a shell: clap's script, with fixes and additions.
pub(super) fn write_completion_script(shell: Shell, out: &mut impl Write) -> io::Result<()> {
    // The generator panics if the output is closed, so it writes to memory first.
    let mut generated = Vec::new();
    clap_complete::generate(
        shell,
        &mut build_command_without_positionals(),
        "raft-play",
        &mut generated,
    );
    let mut script = String::from_utf8_lossy(&generated).into_owned();

    // This works around a bug in clap: if the program's name contains a hyphen, bash looks up the
    // options of subcommands under a wrong name.
    script = script.replace("raft__subcmd__play", "raft__play");

    for built_in_names in [values::list_scene_names(), values::list_task_names()] {
        script = add_file_completion(&script, &built_in_names);
    }
    if shell == Shell::Fish {
        script = patch_fish_script(&script);
    }
    if let Shell::Elvish | Shell::PowerShell = shell {
        script = add_value_completion(&script, shell);
    }

    out.write_all(script.as_bytes())
}

/// Returns the program without `FILE`. With it, shells would expect subcommands only after a file.
fn build_command_without_positionals() -> Command {
    let program = CommandLine::command();
    let options = program
        .get_arguments()
        .filter(|argument| !argument.is_positional());
    Command::new("raft-play")
        .version(env!("CARGO_PKG_VERSION"))
        .args(options)
        .subcommands(program.get_subcommands())
}

/// Makes fish complete the values of options, and the built-in names after `run` and `grade`.
fn patch_fish_script(script: &str) -> String {
    // By default, fish completes nothing after an option without its value.
    let mut script = script.replace("\n    or return\n", "\n    or return 0\n");

    for (subcommand, names) in [
        ("run", values::list_scene_names()),
        ("grade", values::list_task_names()),
    ] {
        let names = names.join(" ");
        let rule = format!(
            "complete -c raft-play -n \"__fish_raft_play_using_subcommand {subcommand}\" -a \"{names}\"\n"
        );
        script.push_str(&rule);
    }
    script
}

/// Adds the names of scenes, tasks and rules to a script for Elvish or `PowerShell`. For these two
/// shells, the generator leaves out the possible values of arguments.
fn add_value_completion(script: &str, shell: Shell) -> String {
    // Each row has a command, the option that the names follow, if any, and the names.
    let value_lists = [
        ("raft-play", Some("--load"), values::list_scene_names()),
        ("raft-play", Some("--task"), values::list_task_names()),
        ("raft-play;run", None, values::list_scene_names()),
        ("raft-play;grade", None, values::list_task_names()),
        ("raft-play;fuzz", Some("--break"), values::list_rule_names()),
    ];

    // The script has a block for each command. Insert the code at the start of that block.
    let mut script = script.to_owned();
    for (command, option, names) in value_lists {
        let (block_start, code) = if shell == Shell::Elvish {
            (
                format!("&'{command}'= {{"),
                format_elvish_suggestions(option, &names),
            )
        } else {
            (
                format!("'{command}' {{"),
                format_powershell_suggestions(option, &names),
            )
        };
        script = script.replacen(&block_start, &format!("{block_start}\n            {code}"), 1);
    }
    script
}

/// Returns Elvish code that suggests `names` and files. With an `option`, it does so only after it.
fn format_elvish_suggestions(option: Option<&str>, names: &[&str]) -> String {
    let names = names.join(" ");
    let code = format!("for name [{names}] {{ cand $name '' }}; edit:complete-filename $words[-1]");
    match option {
        Some(option) => format!("if (eq $words[-2] {option}) {{ {code} }}"),
        None => code,
    }
}

/// Returns `PowerShell` code that suggests `names`. With an `option`, it does so only after it.
fn format_powershell_suggestions(option: Option<&str>, names: &[&str]) -> String {
    let names = names.join("', '");
    let code = format!(
        "'{names}' | ForEach-Object {{ [CompletionResult]::new($_, $_, [CompletionResultType]::ParameterValue, $_) }}"
    );
    match option {
        Some(option) => format!(
            "if (\"$($commandElements[-1])\", \"$($commandElements[-2])\" -eq '{option}') {{ {code} }}"
        ),
        None => code,
    }
}

/// Makes zsh and fish suggest files wherever the script suggests exactly these `names`. bash does
/// this by default if no name matches.
fn add_file_completion(script: &str, names: &[&str]) -> String {
    // In zsh, `(a b)` is a fixed list, and `{compadd -- a b; _files}` adds files to it.
    let zsh_names = names.join(" ");
    let script = script.replace(
        &format!("({zsh_names})"),
        &format!("{{compadd -- {zsh_names}; _files}}"),
    );

    // In fish, `-f` forbids files, and `-F` forces them. Each name has an empty description.
    let fish_names = names.join("\\t''\n") + "\\t''";
    script.replace(
        &format!("-f -a \"{fish_names}\""),
        &format!("-F -a \"{fish_names}\""),
    )
}

/// Writes the manual page of a subcommand, or that of the program if `subcommand` is `None`.
pub(super) fn write_man_page(subcommand: Option<&str>, out: &mut impl Write) -> Result<(), CliError> {
    let mut program = CommandLine::command();
    program.build();
    let command = match subcommand {
        None => program,
        Some(name) => find_subcommand(&program, name)?,
    };

    let mut page = Vec::new();
    Man::new(command).render(&mut page)?;
    if subcommand.is_none() {
        page.extend(render_keys_section().into_bytes());
    }

    out.write_all(&page)?;
    Ok(())
}

/// Returns the subcommand with this name, or an error that lists all subcommands.
fn find_subcommand(program: &Command, name: &str) -> Result<Command, CliError> {
    if let Some(subcommand) = program.find_subcommand(name) {
        return Ok(subcommand.clone());
    }

    let all_names: Vec<&str> = program.get_subcommands().map(Command::get_name).collect();
    Err(CliError::Usage(format!(
        "there is no command `{name}`. The commands are {}",
        all_names.join(", ")
    )))
}

/// Returns the `KEYS` section of the manual page as roff, generated from the key table.
#[cfg(feature = "tui")]
fn render_keys_section() -> String {
    use clap_mangen::roff::{Roff, bold, roman};

    // In roff, `SH` is a section heading, and `TP` is a paragraph with a label.
    let mut section = Roff::new();
    section.control("SH", ["KEYS"]);
    for hint in raft_play_screen::input::keymap::help() {
        section
            .control("TP", [])
            .text([bold(hint.keys)])
            .text([roman(hint.what)]);
    }
    section.to_roff()
}

/// A build without a screen has no keys.
#[cfg(not(feature = "tui"))]
fn render_keys_section() -> String {
    String::new()
}
