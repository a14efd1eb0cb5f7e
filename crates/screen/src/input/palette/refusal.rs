//! Adds advice to the error for a refused line, so that the user knows what to type next.
//!
//! The palette, the prompt, scripts, lectures and the web page all share this. They differ only in
//! their [`CommandPlace`], which every suggested line must pass.

use raft_play_files::language::{CommandLookupError, split_command_and_arguments};
use raft_play_files::save::scalar::brief;

use super::guess::{Guess, guess_command, guess_unknown_line, is_one_of};
use super::lookup::build_vocabulary;
use super::parse_line;
use super::place::CommandPlace;

/// The first words of loops and conditionals in other languages. The command inside such a line is
/// only a part of what its author wants, so it would be a wrong guess.
const CONTROL_WORDS: [&str; 7] = ["for", "foreach", "if", "loop", "repeat", "unless", "while"];

/// The number of lines that change the cluster among the common commands.
const COMMON_CHANGES_MAX: usize = 2;

/// Returns `problem`, the error for the line `typed`, with advice.
///
/// An unknown line gets one guess, or else the most common commands. An abbreviation gets the name
/// of the command that it was taken for. A phrase after a command gets a pointer to its help.
pub(crate) fn explain_refusal(typed: &str, problem: &str, place: &CommandPlace<'_>) -> String {
    let typed = typed.trim().trim_start_matches(':');
    let (first_word, rest) = split_command_and_arguments(typed);
    let vocabulary = build_vocabulary(place.scope.machine_vtable);

    let abbreviated_name = match vocabulary.resolve_line(typed) {
        _ if first_word.is_empty() => return problem.to_owned(),
        Err(CommandLookupError::Unknown { .. } | CommandLookupError::WrongArguments { .. }) => None,
        Ok(line) if !line.is_translated && vocabulary.is_abbreviation(first_word) => Some(line.name),
        Ok(line) => return point_to_help_if_phrase(typed, line.name, problem, place),
        Err(_) => return problem.to_owned(),
    };
    let is_valid_syntax = parse_line(typed, &place.scope).is_ok();

    // `for` also abbreviates `forget`, whose error would only confuse.
    let is_control_flow = !rest.is_empty() && is_one_of(first_word, &CONTROL_WORDS);
    if is_control_flow && !is_valid_syntax {
        let common_commands = list_common_commands(place);
        return format!("There is no `{first_word}`: each line is one command. {common_commands}");
    }

    let Some(name) = abbreviated_name else {
        let advice = match guess_unknown_line(typed, place) {
            Some(guess) => guess.to_string(),
            None => list_common_commands(place),
        };
        return append_sentence(problem, &advice);
    };

    // The word may be no abbreviation at all, as in `figure 8`.
    let explanation = format!("`{}` was taken for `{name}`. {problem}", brief(first_word));
    if !is_valid_syntax
        && !rest.is_empty()
        && let Some(guess) = guess_command(typed, place)
        && !matches!(guess, Guess::Command { command, .. } if command.name == name)
    {
        return append_sentence(&explanation, &guess.to_string());
    }
    explanation
}

/// Adds the line that shows a command's forms, if its invalid arguments are a phrase, as in
/// `wipe S3's disk`. An error about one word of a phrase does not say what to type instead.
fn point_to_help_if_phrase(typed: &str, name: &str, problem: &str, place: &CommandPlace<'_>) -> String {
    let is_word = |word: &str| word.len() > 2 && word.chars().all(char::is_alphabetic);
    let (_, arguments) = split_command_and_arguments(typed);
    let is_phrase = arguments.contains(' ') && arguments.split(' ').any(is_word);

    let help_line = format!("help {name}");
    if is_phrase && parse_line(typed, &place.scope).is_err() && place.accepts(&help_line) {
        return append_sentence(problem, &format!("`{help_line}` shows its forms"));
    }
    problem.to_owned()
}

/// Returns e.g. ``Try `write x=1`, `crash leader`, `status` or `help commands` ``.
fn list_common_commands(place: &CommandPlace<'_>) -> String {
    // A task may permit only the later ones.
    let write = format!("write {}", (place.scope.machine_vtable.example)(1));
    let changes = [&write, "crash leader", "isolate leader", "elect 1", "heal"];
    let changes = changes.into_iter().filter(|line| place.accepts(line));

    let has_help = place.accepts("help commands");
    let others = if has_help {
        ["status", "help commands"]
    } else {
        ["until a leader", "status"]
    };
    let others = others.into_iter().filter(|line| place.accepts(line));

    let lines = changes.take(COMMON_CHANGES_MAX).chain(others);
    let quoted_lines: Vec<String> = lines.map(|line| format!("`{line}`")).collect();
    let list = match &quoted_lines[..] {
        [earlier @ .., last] if !earlier.is_empty() => format!("{} or {last}", earlier.join(", ")),
        _ => quoted_lines.concat(),
    };

    if has_help {
        format!("Try {list}")
    } else {
        format!("Try {list}. `raft-play grade --words` lists all commands")
    }
}

fn append_sentence(text: &str, sentence: &str) -> String {
    let separator = if text.ends_with(['.', '?']) { " " } else { ". " };
    format!("{text}{separator}{sentence}")
}
