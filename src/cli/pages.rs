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

/// Writes the completions for a shell.
pub(super) fn completions(shell: Shell, out: &mut impl Write) -> io::Result<()> {
    // The generator panics if the output is closed, so it writes to memory first.
    let mut text = Vec::new();
    clap_complete::generate(shell, &mut without_file(), "raft-play", &mut text);
    let text = String::from_utf8_lossy(&text);
    // clap #6421: if the program's name contains a hyphen, bash searches the options of subcommands
    // under a wrong name.
    let mut text = text.replace("raft__subcmd__play", "raft__play");
    for names in [values::scenes(), values::tasks()] {
        text = with_files(&text, &names);
    }
    if shell == Shell::Fish {
        // By default, fish completes nothing after an option without its value.
        text = text.replace("\n    or return\n", "\n    or return 0\n");
        let positional = [("run", values::scenes()), ("grade", values::tasks())];
        text.extend(positional.map(|(command, names)| {
            let names = names.join(" ");
            format!(
                "complete -c raft-play -n \"__fish_raft_play_using_subcommand {command}\" -a \"{names}\"\n"
            )
        }));
    }
    if let Shell::Elvish | Shell::PowerShell = shell {
        text = with_values(&text, shell);
    }
    out.write_all(text.as_bytes())
}

/// Returns the program without `FILE`. With it, shells would expect subcommands only after a file.
fn without_file() -> Command {
    let whole = CommandLine::command();
    let options = whole.get_arguments().filter(|argument| !argument.is_positional());
    Command::new("raft-play")
        .version(env!("CARGO_PKG_VERSION"))
        .args(options)
        .subcommands(whole.get_subcommands())
}

/// Adds the possible values of arguments. For these two shells, the generator leaves them out.
fn with_values(text: &str, shell: Shell) -> String {
    let places = [
        ("raft-play", Some("--load"), values::scenes()),
        ("raft-play", Some("--task"), values::tasks()),
        ("raft-play;run", None, values::scenes()),
        ("raft-play;grade", None, values::tasks()),
        ("raft-play;fuzz", Some("--break"), values::rules()),
    ];
    let mut text = text.to_owned();
    for (command, option, names) in places {
        let (block, suggestions) = if shell == Shell::Elvish {
            let names = names.join(" ");
            let names = format!("for name [{names}] {{ cand $name '' }}; edit:complete-filename $words[-1]");
            let after = |option| format!("if (eq $words[-2] {option}) {{ {names} }}");
            let suggestions = option.map_or_else(|| names.clone(), after);
            (format!("&'{command}'= {{"), suggestions)
        } else {
            let names = names.join("', '");
            let names = format!(
                "'{names}' | ForEach-Object {{ [CompletionResult]::new($_, $_, [CompletionResultType]::ParameterValue, $_) }}"
            );
            let after = |option| {
                format!(
                    "if (\"$($commandElements[-1])\", \"$($commandElements[-2])\" -eq '{option}') {{ {names} }}"
                )
            };
            let suggestions = option.map_or_else(|| names.clone(), after);
            (format!("'{command}' {{"), suggestions)
        };
        text = text.replacen(&block, &format!("{block}\n            {suggestions}"), 1);
    }
    text
}

/// Makes shells suggest files in addition to these names. bash does this by default if no name
/// matches.
fn with_files(text: &str, names: &[&str]) -> String {
    let zsh = names.join(" ");
    let fish = names.join("\\t''\n") + "\\t''";
    text.replace(&format!("({zsh})"), &format!("{{compadd -- {zsh}; _files}}"))
        .replace(&format!("-f -a \"{fish}\""), &format!("-F -a \"{fish}\""))
}

/// Writes the manual page of the program or of a subcommand.
pub(super) fn man(command: Option<&str>, out: &mut impl Write) -> Result<(), CliError> {
    let mut cli = CommandLine::command();
    cli.build();
    let page = match command {
        None => cli,
        Some(name) => of_command(&cli, name)?,
    };
    let mut text = Vec::new();
    Man::new(page).render(&mut text)?;
    if command.is_none() {
        text.extend(keys().into_bytes());
    }
    out.write_all(&text)?;
    Ok(())
}

fn of_command(cli: &Command, name: &str) -> Result<Command, CliError> {
    let found = cli.find_subcommand(name).ok_or_else(|| {
        let all: Vec<&str> = cli.get_subcommands().map(Command::get_name).collect();
        CliError::Usage(format!(
            "there is no command `{name}`. The commands are {}",
            all.join(", ")
        ))
    })?;
    Ok(found.clone())
}

/// Returns the section about the keys, generated from the key table.
#[cfg(feature = "tui")]
fn keys() -> String {
    use clap_mangen::roff::{Roff, bold, roman};
    let mut page = Roff::new();
    page.control("SH", ["KEYS"]);
    for hint in raft_play_screen::input::keymap::help() {
        page.control("TP", [])
            .text([bold(hint.keys)])
            .text([roman(hint.what)]);
    }
    page.to_roff()
}

#[cfg(not(feature = "tui"))]
fn keys() -> String {
    String::new()
}
