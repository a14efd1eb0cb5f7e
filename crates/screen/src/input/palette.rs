//! The palette: every command by name, with completion. Commands for the selected server come
//! first.
//!
//! Enter runs exactly what was typed: a name, an alias, a unique prefix or a synonym, with all
//! of its arguments. A fuzzy match runs only after the user has selected it. Each row shows the key
//! that has the same effect.

use nucleo_matcher::pattern::{CaseMatching, Normalization, Pattern};
use nucleo_matcher::{Config, Matcher, Utf32Str};
use tui_input::Input;

mod answer;
mod commands;
mod guess;
mod lookup;
mod place;
mod refusal;
mod scope;
mod search;

pub(crate) use self::answer::{CommandFeedback, prepare_command_feedback, preview_surprising_line};
pub(crate) use self::lookup::{canonicalize_line, canonicalize_line_without_scope};
pub(crate) use self::place::CommandPlace;
pub(crate) use self::refusal::explain_refusal;
pub(crate) use self::scope::CommandScope;
pub(crate) use self::search::{
    describe_misspelled_query_words, is_command_list_query, list_commands_by_topic, search_help,
};

use raft_play_files::language::{CanonicalLine, split_command_and_arguments};
use raft_simulator::playground::MachineVtable;

use self::commands::{NOTE, PaletteCommand, STORY_SUFFIX, iter_commands};
use self::lookup::{build_vocabulary, find_command_by_name, find_command_by_prefix, identify_command};
use self::scope::commands_for_machine;
use super::keymap;
use crate::cluster::story::TimeDirection;
use crate::state::action::{Action, DialogKind, TypedLine};
use crate::state::prompt::{LINE_BREAK_MARK, SEVERAL_LINES_ERROR};
use crate::state::servers::Servers;
use crate::state::view::{Host, Palette, PaletteRow};

/// Parses a typed line such as `crash 3` into an action. The command may be an alias or a unique
/// prefix, but its arguments are never completed.
///
/// # Errors
///
/// Says what is wrong, and what to type instead.
pub(crate) fn parse_action(line: &str, scope: &CommandScope<'_>) -> Result<Action, String> {
    parse_line(line, scope).map(|line| line.action)
}

/// Like [`parse_action`], but keeps the text and the name of the command for later messages.
pub(crate) fn parse_line(line: &str, scope: &CommandScope<'_>) -> Result<TypedLine, String> {
    let (verb, action) = match identify_command(line, scope) {
        Ok((command, canonical_line)) => (
            Some(command.name),
            parse_arguments(command, &canonical_line.arguments, scope)?,
        ),
        // Some names, such as `palette`, exist only in the key table.
        Err(error) => (None, keymap::action_for(line.trim()).ok_or(error)?),
    };
    let text = line.to_owned();
    Ok(TypedLine { text, verb, action })
}

/// Parses the text after a command's name, e.g. the `3` of `crash 3`.
fn parse_arguments(
    command: &PaletteCommand,
    arguments: &str,
    scope: &CommandScope<'_>,
) -> Result<Action, String> {
    // `LINE_BREAK_MARK` marks the line breaks of pasted text. Only a few commands accept them.
    let text = match command.name {
        "logs" => arguments.replace(LINE_BREAK_MARK, "\n"),
        "answer" | NOTE => arguments.replace(LINE_BREAK_MARK, " "),
        _ if arguments.contains(LINE_BREAK_MARK) => return Err(SEVERAL_LINES_ERROR.to_owned()),
        _ => arguments.to_owned(),
    };

    let error = match command.parse(&text, scope) {
        Ok(action) => return Ok(action),
        Err(error) => error,
    };

    // Fall back to the action of the command's key: a bare `crash` crashes the selected server.
    if let Some(action) = keymap::action_for(&join_command_line(command.name, arguments)) {
        return Ok(action);
    }

    let needs_arguments = command.usage != command.name;
    if needs_arguments && arguments.is_empty() {
        return Err(command.format_missing_argument_error(scope.machine_vtable));
    }
    Err(error)
}

/// True if a line begins with the name, an alias or a synonym of a command.
pub fn knows(line: &str) -> bool {
    let vtable = MachineVtable::key_value();
    let (name, _) = split_command_and_arguments(line);
    if find_command_by_name(name, vtable).is_some() {
        return true;
    }

    // A line is translated if it uses a synonym.
    let canonical_line = build_vocabulary(vtable).resolve_line(line);
    canonical_line.is_ok_and(|line| line.is_translated)
}

/// Replaces an alias by the main name of its command, e.g. `kill 2` by `crash 2`.
pub(crate) fn replace_alias_with_name(line: &str) -> String {
    let (typed_name, arguments) = split_command_line(line.trim());
    let command = find_command_by_name(typed_name, MachineVtable::key_value());
    let main_name = command.map_or(typed_name, |command| command.name);
    join_command_line(main_name, arguments)
}

/// Returns a palette with this text typed already.
pub(crate) fn open_with_text(text: &str, scope: &CommandScope<'_>) -> Palette {
    let mut palette = Palette {
        input: Input::new(text.to_owned()),
        ..Palette::default()
    };
    refresh_candidates(&mut palette, scope);
    palette
}

/// Recomputes the candidates for the typed line, and clears the selection and the error.
pub(crate) fn refresh_candidates(palette: &mut Palette, scope: &CommandScope<'_>) {
    let line = palette.input.value();

    // The typed command comes first, except after a space, where the user wants to see what can
    // follow it.
    let exact_row = match resolve_and_complete_line(line, scope) {
        _ if line.ends_with(char::is_whitespace) => None,
        ResolvedPaletteLine::Runnable(row, _) | ResolvedPaletteLine::Incomplete(row) => Some(row),
        ResolvedPaletteLine::Invalid(_) => None,
    };
    palette.is_exact = exact_row.is_some();
    palette.candidates = exact_row.into_iter().collect();

    for row in find_candidates(line, scope) {
        let is_listed = palette
            .candidates
            .iter()
            .any(|candidate| candidate.words == row.words);
        if !is_listed {
            palette.candidates.push(row);
        }
    }

    palette.selected = None;
    palette.error = None;
}

/// Moves the selection up or down by one candidate.
///
/// Returns false for a step up without a selection. The caller then recalls earlier input.
pub fn select(palette: &mut Palette, direction: TimeDirection) -> bool {
    // An exact match in row 0 is highlighted without a selection, so selecting starts at row 1.
    let first_selectable = usize::from(palette.is_exact);
    let row_count = palette.candidates.len();

    palette.selected = match (palette.selected, direction) {
        (None, TimeDirection::Back) => return false,
        (None, TimeDirection::Forward) if first_selectable < row_count => Some(first_selectable),
        (Some(index), TimeDirection::Back) if index > first_selectable => Some(index - 1),
        (Some(index), TimeDirection::Forward) if row_count > 0 => Some((index + 1).min(row_count - 1)),
        // The selection has left the top of the list, or there is nothing to select.
        _ => None,
    };
    true
}

fn selected_row(palette: &Palette) -> Option<&PaletteRow> {
    palette.candidates.get(palette.selected?)
}

fn highlighted_or_first_row(palette: &Palette) -> Option<&PaletteRow> {
    palette.candidates.get(palette.highlighted().unwrap_or(0))
}

/// Replaces the typed line by the highlighted candidate, or else the first, without placeholders.
pub(crate) fn complete_typed_line(palette: &mut Palette, scope: &CommandScope<'_>) {
    if let Some(row) = highlighted_or_first_row(palette) {
        palette.input = Input::new(strip_placeholders(&row.words).to_owned());
        refresh_candidates(palette, scope);
    }
}

/// Handles Enter: returns the selected candidate to run, or else the typed line, but never a guess.
/// Returns `None` if the palette stays open, because its line is incomplete or wrong.
pub(crate) fn handle_enter(palette: &mut Palette, scope: &CommandScope<'_>) -> Option<TypedLine> {
    let Some(row) = selected_row(palette) else {
        return confirm_typed_line(palette, scope);
    };

    // A usage text such as `read KEY` can't run. The user must type its arguments first.
    let has_placeholders = strip_placeholders(&row.words) != row.words;
    if has_placeholders {
        complete_typed_line(palette, scope);
        return None;
    }

    match parse_line(&row.words, scope) {
        Ok(typed_line) => Some(typed_line),
        Err(error) => stay_with_error(palette, error),
    }
}

/// Handles Enter while no candidate is selected.
fn confirm_typed_line(palette: &mut Palette, scope: &CommandScope<'_>) -> Option<TypedLine> {
    let line = palette.input.value().to_owned();
    match resolve_and_complete_line(&line, scope) {
        ResolvedPaletteLine::Runnable(_, typed_line) => match typed_line.action {
            // This action would only reopen the palette with the same text, e.g. `break `.
            Action::Ask(DialogKind::Palette(prefix)) if prefix == line => {
                stay_with_error(palette, format_missing_argument_error(line.trim(), scope))
            }
            _ => Some(typed_line),
        },
        ResolvedPaletteLine::Invalid(error) => stay_with_error(palette, error),
        ResolvedPaletteLine::Incomplete(row) => {
            // Expand an abbreviation first, e.g. `timeo` to `election-timeout `.
            let expanded_line = strip_placeholders(&row.words);
            if line.trim() != expanded_line.trim() {
                palette.input = Input::new(expanded_line.to_owned());
                refresh_candidates(palette, scope);
                return None;
            }

            // The name is complete, so report what is missing.
            let error = parse_line(&line, scope).err();
            stay_with_error(palette, error.unwrap_or_default())
        }
    }
}

fn stay_with_error(palette: &mut Palette, error: String) -> Option<TypedLine> {
    palette.error = Some(error);
    None
}

/// The meaning of a typed line.
enum ResolvedPaletteLine {
    /// A complete command, with the row that shows it.
    Runnable(PaletteRow, TypedLine),
    /// A command whose arguments are missing.
    Incomplete(PaletteRow),
    /// An unknown or ambiguous command, or invalid arguments. Holds the error message.
    Invalid(String),
}

/// Decides what Enter would do with a typed line. Unambiguous arguments are completed, so
/// `theme li` resolves to `theme light`.
fn resolve_and_complete_line(line: &str, scope: &CommandScope<'_>) -> ResolvedPaletteLine {
    let (command, CanonicalLine { arguments, .. }) = match identify_command(line, scope) {
        Ok(identified) => identified,
        Err(error) => return ResolvedPaletteLine::Invalid(error),
    };
    if arguments.is_empty() {
        return resolve_without_arguments(command, scope);
    }

    let error = match resolve_with_arguments(command, &arguments, scope) {
        Ok(resolved) => return resolved,
        Err(error) => error,
    };

    // The arguments may be the start of a completion. A rule's story is never chosen that way,
    // because it replaces the cluster.
    if let Some(completion) = find_unique_completion(command, &arguments, scope)
        && !completion.ends_with(STORY_SUFFIX)
        && let Ok(resolved) = resolve_with_arguments(command, &completion, scope)
    {
        return resolved;
    }
    ResolvedPaletteLine::Invalid(error)
}

/// Resolves a bare command name. `crash` becomes `crash 3` if S3 is selected.
fn resolve_without_arguments(command: &PaletteCommand, scope: &CommandScope<'_>) -> ResolvedPaletteLine {
    let server_row = commands::rows_for_selected_server(scope)
        .into_iter()
        .find(|row| command_name(&row.words) == command.name);

    let (parse_result, row) = match server_row {
        Some(row) => (parse_line(&row.words, scope), row),
        // The usage text has placeholders, so it is only shown. The name alone is parsed.
        None => (
            parse_line(command.name, scope),
            usage_row(command, scope.machine_vtable),
        ),
    };
    match parse_result {
        Ok(typed_line) => ResolvedPaletteLine::Runnable(row, typed_line),
        Err(_) => ResolvedPaletteLine::Incomplete(row),
    }
}

/// Resolves a command with its arguments to a runnable line, or returns the parse error.
fn resolve_with_arguments(
    command: &PaletteCommand,
    arguments: &str,
    scope: &CommandScope<'_>,
) -> Result<ResolvedPaletteLine, String> {
    let action = parse_arguments(command, arguments, scope)?;
    let line = command
        .canonical_line_if_different(arguments, scope)
        .unwrap_or_else(|| join_command_line(command.name, arguments));
    let typed_line = TypedLine {
        text: line.clone(),
        verb: Some(command.name),
        action,
    };

    // A reworded line can name another command. The row then describes that command.
    let final_command = find_command_by_prefix(command_name(&line), scope.machine_vtable).unwrap_or(command);
    let row = new_row(line, final_command.description.to_owned());
    Ok(ResolvedPaletteLine::Runnable(row, typed_line))
}

/// Returns the command's only completion that starts with `prefix`, e.g. `light` for `theme li`.
fn find_unique_completion(
    command: &PaletteCommand,
    prefix: &str,
    scope: &CommandScope<'_>,
) -> Option<String> {
    // Numbers are never completed: a `1` that is invalid must not run as `12`.
    if prefix.ends_with(|character: char| character.is_ascii_digit()) {
        return None;
    }

    let mut completions = (command.list_completions)(scope);
    completions.retain(|completion| completion.argument.starts_with(prefix));
    if completions.len() != 1 {
        return None;
    }
    completions.pop().map(|completion| completion.argument)
}

/// Returns the rows to list for a typed line, best first.
fn find_candidates(line: &str, scope: &CommandScope<'_>) -> Vec<PaletteRow> {
    let line = line.trim_start();
    let (name, arguments) = split_command_line(line);
    let has_space_after_name = line.len() > name.len();

    match find_command_by_prefix(name, scope.machine_vtable) {
        Ok(command) if has_space_after_name => find_argument_candidates(command, arguments.trim(), scope),
        Ok(_) => filter_and_rank_rows(line.trim_end(), list_command_rows(scope)),
        Err(_) if name.is_empty() && scope.servers == Servers::Simulated => {
            commands::rows_for_empty_palette(scope)
        }
        Err(_) => {
            // The word may be part of a synonym. Its commands come before the fuzzy matches.
            let command_rows = list_command_rows(scope);
            let mut rows = Vec::new();
            for meant_name in build_vocabulary(scope.machine_vtable).find_commands_by_keyword(name) {
                if let Some(row) = command_rows
                    .iter()
                    .find(|row| command_name(&row.words) == meant_name)
                {
                    rows.push(row.clone());
                }
            }
            rows.extend(filter_and_rank_rows(line.trim_end(), command_rows));
            rows
        }
    }
}

/// Returns the command's completions and usage text that match the typed arguments, best first.
fn find_argument_candidates(
    command: &PaletteCommand,
    arguments: &str,
    scope: &CommandScope<'_>,
) -> Vec<PaletteRow> {
    let mut rows = Vec::new();
    for completion in (command.list_completions)(scope) {
        let line = format!("{} {}", command.name, completion.argument);
        rows.push(new_row(line, completion.explanation));
    }

    // The list of rules is long enough without a usage text.
    if command.name != "break" {
        rows.push(usage_row(command, scope.machine_vtable));
    }

    if arguments.is_empty() {
        return rows;
    }
    filter_and_rank_rows(&join_command_line(command.name, arguments), rows)
}

/// The commands that do nothing at the prompt.
const FULL_SCREEN_COMMANDS: [&str; 15] = [
    "cut-one-way",
    "drill",
    "faster",
    "learn",
    "motion",
    "point",
    "presenter",
    "quiz",
    "scroll",
    "sliders",
    "slower",
    "speed",
    "theme",
    "type-proposal",
    "without",
];

/// True if a line begins with the main name of a command that needs the full screen.
pub(crate) fn needs_full_screen(line: &str) -> bool {
    let name = command_name(line.trim_start_matches(':'));
    FULL_SCREEN_COMMANDS.contains(&name)
}

/// Returns the lines that Tab can complete a typed line to at the prompt, e.g. `crash 1` and
/// `crash 2` for `crash `.
pub(crate) fn list_prompt_completions(typed: &str, scope: &CommandScope<'_>) -> Vec<String> {
    let mut lines = match typed.split_once(' ') {
        None => list_prompt_command_names(scope.machine_vtable),
        Some((name, _)) => {
            let Ok(command) = find_command_by_prefix(name, scope.machine_vtable) else {
                return Vec::new();
            };
            (command.list_completions)(scope)
                .iter()
                .map(|completion| join_command_line(name, &completion.argument))
                .collect()
        }
    };

    lines.retain(|line| line.starts_with(typed) && !line.ends_with(STORY_SUFFIX));
    lines
}

/// Returns the names and aliases of the commands that work at the prompt, each followed by a space.
fn list_prompt_command_names(vtable: &MachineVtable) -> Vec<String> {
    let commands: Vec<&PaletteCommand> = commands_for_machine(vtable)
        .filter(|command| !needs_full_screen(command.name))
        .collect();
    let names = commands.iter().map(|command| &command.name);

    // Skip hyphenated aliases: `write-done` would keep `write` from being completed with its space.
    let aliases = commands
        .iter()
        .flat_map(|command| command.aliases)
        .filter(|alias| !alias.contains('-'));

    names.chain(aliases).map(|name| format!("{name} ")).collect()
}

/// Returns e.g. `` `speed` needs an argument. Usage: … ``, or the lookup error if `name` is no
/// command.
pub(crate) fn format_missing_argument_error(name: &str, scope: &CommandScope<'_>) -> String {
    match find_command_by_prefix(name, scope.machine_vtable) {
        Ok(command) => command.format_missing_argument_error(scope.machine_vtable),
        Err(error) => error,
    }
}

/// True if a command's argument is free text, in which `#` does not start a comment.
pub(crate) fn has_free_text_argument(line: &CanonicalLine) -> bool {
    let is_question = line.name == "help" && !line.arguments.is_empty();
    is_question || ["answer", NOTE].contains(&line.name)
}

/// Returns a row for each available command. The commands for the selected server come first.
fn list_command_rows(scope: &CommandScope<'_>) -> Vec<PaletteRow> {
    if scope.servers != Servers::Simulated {
        return commands::rows_for_real_servers(scope.servers);
    }

    let can_quit = scope.host == Host::Terminal;
    let mut rows = commands::rows_for_selected_server(scope);
    for command in commands_for_machine(scope.machine_vtable) {
        if can_quit || command.name != "quit" {
            rows.push(usage_row(command, scope.machine_vtable));
        }
    }
    rows
}

/// True if the palette lists the rules to break.
pub(crate) fn is_listing_rules(palette: &Palette) -> bool {
    palette.input.value().starts_with("break ") && !palette.candidates.is_empty()
}

/// Replaces the typed line by `break RULE ?`, which shows what goes wrong without the selected
/// rule. Returns false if no rule is selected.
pub(crate) fn type_story_command_for_selected_rule(palette: &mut Palette) -> bool {
    if !is_listing_rules(palette) {
        return false;
    }
    // The rule is the second word of a row such as `break one-vote-per-term`.
    let Some(rule) = selected_row(palette).and_then(|row| row.words.split(' ').nth(1)) else {
        return false;
    };

    palette.input = Input::new(format!("break {rule}{STORY_SUFFIX}"));
    palette.selected = None;
    true
}

/// Returns the row that shows a command's usage text, e.g. `read KEY`, its description and its key.
fn usage_row(command: &PaletteCommand, vtable: &MachineVtable) -> PaletteRow {
    // Some default descriptions are about the key-value store, so a custom machine gets others.
    let description = match command.name {
        _ if !vtable.is_custom_machine() => command.description,
        "propose" => "send a command; a server's number can come first",
        "propose-in" => "send a command in the session with this number",
        "read" => "send a query; a server's number can come first",
        "save" => "save the cluster",
        _ => command.description,
    };

    PaletteRow {
        words: command.usage.to_owned(),
        explanation: description.to_owned(),
        key: keymap::key_for(command.name),
    }
}

/// Returns a row for a command line, with the key that is bound to exactly that line, if any.
fn new_row(line: String, explanation: String) -> PaletteRow {
    PaletteRow {
        key: keymap::key_for(&line),
        words: line,
        explanation,
    }
}

/// Returns the rows whose command or explanation matches `query`, best first.
fn filter_and_rank_rows(query: &str, rows: Vec<PaletteRow>) -> Vec<PaletteRow> {
    if query.is_empty() {
        return rows;
    }

    let mut fuzzy_matches = find_fuzzy_matches(query, &rows);
    let is_best_match_literal = fuzzy_matches.first().is_some_and(|row| row.words.contains(query));
    if is_best_match_literal {
        return fuzzy_matches;
    }

    // A word in the explanation is a better match than letters that are scattered over the name.
    let mut ranked_rows = rows;
    ranked_rows.retain(|row| row.explanation.contains(query));
    fuzzy_matches.retain(|row| !row.explanation.contains(query));
    ranked_rows.extend(fuzzy_matches);
    ranked_rows
}

/// Returns the rows whose command matches `query` fuzzily, as `cut-power` matches `ctpwr`, best
/// first.
fn find_fuzzy_matches(query: &str, rows: &[PaletteRow]) -> Vec<PaletteRow> {
    let mut matcher = Matcher::new(Config::DEFAULT);
    let pattern = Pattern::parse(query, CaseMatching::Ignore, Normalization::Smart);

    let mut char_buffer = Vec::new();
    let mut scored_rows = Vec::new();
    for row in rows {
        let haystack = Utf32Str::new(&row.words, &mut char_buffer);
        if let Some(score) = pattern.score(haystack, &mut matcher) {
            scored_rows.push((score, row));
        }
    }

    // The sort is stable, so that commands for the selected server stay first among equal scores.
    scored_rows.sort_by_key(|(score, _)| std::cmp::Reverse(*score));
    scored_rows.into_iter().map(|(_, row)| row.clone()).collect()
}

/// Cuts a usage text after its name and the space: `read KEY` becomes `read `. Any other line is
/// returned unchanged.
fn strip_placeholders(line: &str) -> &str {
    match iter_commands().find(|command| command.usage == line && command.name != line) {
        Some(command) => &line[..=command.name.len()],
        None => line,
    }
}

/// Splits a line into its command and its arguments, e.g. `crash 3` into `crash` and `3`.
fn split_command_line(line: &str) -> (&str, &str) {
    line.split_once(char::is_whitespace).unwrap_or((line, ""))
}

/// Returns the first word of a line, e.g. `crash` for `crash 3`.
fn command_name(line: &str) -> &str {
    let (name, _) = split_command_line(line);
    name
}

/// Returns e.g. `crash 3`, or only the name if there are no arguments.
fn join_command_line(name: &str, arguments: &str) -> String {
    if arguments.is_empty() {
        name.to_owned()
    } else {
        format!("{name} {arguments}")
    }
}

/// Returns the usage of the highlighted command, or else of the first, e.g.
/// `Usage: save NAME. Example: save monday`. Returns `None` if the command takes no argument.
pub(crate) fn format_highlighted_usage(palette: &Palette, vtable: &'static MachineVtable) -> Option<String> {
    let line = match highlighted_or_first_row(palette) {
        Some(row) => row.words.as_str(),
        None => palette.input.value(),
    };

    let command = find_command_by_name(command_name(line), vtable)?;
    let takes_arguments = command.syntax != command.name;
    takes_arguments.then(|| command.format_usage(vtable))
}

/// Returns all commands by topic, for the manual: usage, explanation, key and aliases.
pub fn reference() -> impl Iterator<Item = (&'static str, Vec<[String; 4]>)> {
    let to_columns = |command: &PaletteCommand| {
        let row = usage_row(command, MachineVtable::key_value());
        let key = row.key.unwrap_or_default();
        [row.words, row.explanation, key, command.aliases.join(" ")]
    };

    commands::TOPICS
        .iter()
        .map(move |(topic, commands)| (*topic, commands.iter().map(to_columns).collect()))
}

/// Returns the syntax and the example of the command with this name.
pub fn find_syntax_and_example(name: &str) -> Option<[&'static str; 2]> {
    let command = find_command_by_name(name, MachineVtable::key_value())?;
    Some([command.syntax, command.example])
}

#[cfg(test)]
mod tests;
