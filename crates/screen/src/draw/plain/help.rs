//! The greeting and the help of the prompt.

use super::PlainPrintout;
use crate::describe::situation::format_server_count;
use crate::draw::search::NOTHING_FOUND;
use crate::input::palette::{self, CommandScope};
use crate::state::action::Action;
use crate::state::frame::FrameInput;
use crate::state::opening::Opening;
use crate::state::search::{SearchResult, SearchResultAction};

/// The number of results that fit on a small terminal.
const MAX_SEARCH_RESULTS: usize = 3;

/// The commands that a first session needs besides `write`, each with its effect.
const BASIC_COMMANDS: [(&str, &str); 15] = [
    ("read x", "ask the leader for a value"),
    (
        "crash 3, restart 3",
        "stop or start a server; `leader` names the leader",
    ),
    ("partition 4,5", "separate these servers from the others"),
    ("heal", "end the partition"),
    ("status, node 3", "print all servers, or one in detail"),
    ("why", "explain the last outcome"),
    ("zoom story", "print all that has happened"),
    ("undo, redo", "take back the last command, or give it again"),
    ("wait 1s", "let more time pass"),
    (
        "pause, next, run",
        "stop time, go on by one event, or end the pause",
    ),
    (
        "messages, manual on",
        "list the messages, or choose each event yourself",
    ),
    (
        "save NAME, open NAME",
        "save or open a cluster; `open` alone lists them",
    ),
    ("help commands", "list all commands"),
    ("help WORDS", "search the glossary, the commands and the lectures"),
    ("quit", "save as `last` and leave, as Ctrl-D does"),
];

/// The additional help for a homework task.
pub(crate) const TASK_HELP: &str = "`grade` lists your goals, `answer 1 TEXT` answers a question, and `hand-in` saves \
    your solution. Unless you `pause`, each command uses up to 2 s of the task's time.";

/// Introduces a cluster that has just been opened, e.g. `5 servers, seed 1.` The first cluster of a
/// session also gets advice on what to type.
pub(crate) fn print_greeting(frame: &FrameInput<'_>, is_first_cluster: bool, out: &mut PlainPrintout) {
    let size_and_seed = format!(
        "{}, seed {}",
        format_server_count(frame.cluster.nodes.len()),
        frame.cluster.seed
    );
    let introduction = match &frame.view.title {
        Some(title) if frame.shows_only_text() => format!("{title}:"),
        Some(title) => format!("{title}: {size_and_seed}."),
        None => format!("{size_and_seed}."),
    };

    let advice = if !is_first_cluster {
        String::new()
    } else if frame.view.title.is_some() {
        "`help` lists the commands.".to_owned()
    } else {
        let example = (frame.story.machine_vtable().example)(1);
        format!("Try `write {example}`, `crash leader`, `status` or `help`.")
    };
    out.push_text(&format!("{introduction} {advice}"));
}

/// Prints the response to the `help` command. `query` is the text after `help`, if there is any.
pub(crate) fn print_help(query: Option<&str>, scope: &CommandScope<'_>, out: &mut PlainPrintout) {
    match query {
        None => print_basic_commands(scope, out),
        Some(query) if palette::is_command_list_query(query) => print_all_commands(scope, out),
        Some(query) => print_search_results(query, scope, out),
    }
}

/// Prints a table of the commands that a first session needs.
fn print_basic_commands(scope: &CommandScope<'_>, out: &mut PlainPrintout) {
    out.push_text("Time runs after each line, for up to 2 s. After `pause`, it runs as in a script.");

    // The example of a write depends on the state machine.
    let write_command = format!("write {}", (scope.machine_vtable.example)(1));
    let write_effect = "send it to the leader; a server's number can come first";
    let mut rows = vec![vec![write_command, write_effect.to_owned()]];
    for (command, effect) in BASIC_COMMANDS {
        rows.push(vec![command.to_owned(), effect.to_owned()]);
    }
    out.push_table(rows);
}

/// Prints a table of all commands that work without the full screen.
fn print_all_commands(scope: &CommandScope<'_>, out: &mut PlainPrintout) {
    let mut rows = Vec::new();
    for hint in palette::list_commands_by_topic(scope) {
        if !palette::needs_full_screen(&hint.keys) {
            rows.push(vec![hint.keys.trim_start_matches(':').to_owned(), hint.what]);
        }
    }
    out.push_table(rows);
}

/// Prints the best matches for `query` among the glossary, the commands and the lectures.
fn print_search_results(query: &str, scope: &CommandScope<'_>, out: &mut PlainPrintout) {
    if let Some(notice) = palette::describe_misspelled_query_words(query, &[]) {
        out.push_text(&notice);
    }

    // A command that needs the full screen is worth naming only if it is the best match.
    let mut results = palette::search_help(query, &[], scope);
    let best_match = results.first().cloned();
    results.retain(|result| !is_full_screen_command(result) || Some(result) == best_match.as_ref());

    if results.is_empty() {
        out.push_text(NOTHING_FOUND);
    }
    for result in results.iter().take(MAX_SEARCH_RESULTS) {
        print_search_result(result, scope, out);
    }
}

/// True if the result is a command that doesn't work at the prompt.
fn is_full_screen_command(result: &SearchResult) -> bool {
    matches!(&result.link, Some(SearchResultAction::Types(line)) if palette::needs_full_screen(line))
}

/// Prints a result's title and text, followed by its source or the way to open it.
fn print_search_result(result: &SearchResult, scope: &CommandScope<'_>, out: &mut PlainPrintout) {
    out.push_text(result.title.trim_start_matches(':'));
    out.push_indented(&result.text);
    for detail in &result.details {
        out.push_indented(detail);
    }

    if is_full_screen_command(result) {
        out.push_indented("It needs the full screen. For that, start without --repl");
    } else if result.is_only_text {
        out.push_indented(&format!("From the lecture {}", result.source));
    } else if let Some(SearchResultAction::Opens(command)) = &result.link {
        let opens_at_prompt = matches!(
            palette::parse_action(command, scope),
            Ok(Action::Open(Opening::Name(_) | Opening::Lecture(..)))
        );
        if opens_at_prompt {
            out.push_indented(&format!("To see it, type: {command}"));
        } else {
            let program = scope.machine_vtable.program;
            out.push_indented(&format!("To see it, start: {program} {command}"));
        }
    }
}
