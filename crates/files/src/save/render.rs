//! Renders a save as RON text. Each link, each message and each field of a node gets a separate
//! line, so that people can read a save and diff two of them.

use ron::ser::PrettyConfig;
use serde::Serialize;

use super::format::SaveFile;
use super::ron_options;
use super::scalar::is_default;
use super::script::{Script, format_timed_command};

const HEADER: &str = "// A save of raft-play: open it with `raft-play --load` and this file's name.\n";
const EDITING_ADVICE: &str = "\
This comment only describes the save, so changing it has no effect. The data follow.
Times are in seconds, or without a point in nanoseconds. An entry of a log is its term, or
(term, \"command\"). If you change a server's term, vote or log, it gets a new disk with that content.";
const INDENT: &str = "    ";

// Numbers of nesting levels that `append_field` expands to one line per item.
const LINE_PER_ITEM: usize = 1;
/// The list of nodes, and each node.
const LINE_PER_NODE_FIELD: usize = 2;
/// The past, its list of branches, each branch, and its list of commands.
const LINE_PER_PAST_COMMAND: usize = 4;

/// Renders a save, with `overview` as a comment after the title. Without an overview, the text has
/// no comments at all. Fails if a field exceeds the limits that the parser enforces.
pub(super) fn render_save_file(file: &SaveFile, overview: Option<&str>) -> Result<String, String> {
    let SaveFile {
        version,
        trace,
        machine,
        title,
        notes,
        labels,
        seed,
        now,
        settings,
        partition,
        counters,
        trace_hash,
        clients,
        violations,
        stopped,
        links,
        messages,
        founders,
        joining,
        then,
        solution,
        nodes,
        past,
    } = file;

    let header = if overview.is_some() { HEADER } else { "" };
    let mut text = format!("{header}(\n");
    append_inline_field(&mut text, "title", title)?;
    if let Some(overview) = overview {
        append_overview_comment(&mut text, overview);
    }

    append_inline_field(&mut text, "version", version)?;
    append_inline_field(&mut text, "trace", trace)?;
    append_inline_field(&mut text, "machine", machine)?;
    append_field(&mut text, "notes", notes, LINE_PER_ITEM)?;
    append_inline_field(&mut text, "labels", labels)?;
    append_inline_field(&mut text, "seed", seed)?;
    append_inline_field(&mut text, "now", now)?;

    // A save without a trace is an outline. It omits default settings, the counters and the hash.
    let is_exact = trace.is_some();
    let needs_settings = is_exact || !is_default(settings);
    append_field(
        &mut text,
        "settings",
        &needs_settings.then_some(settings),
        LINE_PER_ITEM,
    )?;
    append_inline_field(&mut text, "partition", partition)?;
    append_inline_field(&mut text, "counters", &is_exact.then_some(counters))?;
    append_inline_field(&mut text, "trace_hash", &is_exact.then_some(trace_hash))?;

    append_field(&mut text, "clients", clients, LINE_PER_ITEM)?;
    append_field(&mut text, "violations", violations, LINE_PER_ITEM)?;
    if *stopped {
        append_inline_field(&mut text, "stopped", stopped)?;
    }
    append_field(&mut text, "links", links, LINE_PER_ITEM)?;
    append_field(&mut text, "messages", messages, LINE_PER_ITEM)?;
    append_inline_field(&mut text, "founders", founders)?;
    append_inline_field(&mut text, "joining", joining)?;

    // Scheduled commands and the solution are formatted like scripts.
    then.check_length()?;
    if !then.is_empty() {
        let options = ron_options();
        let lines: String = then
            .iter()
            .map(|line| format_timed_command(line, &options))
            .collect();
        text.extend([INDENT, "then: [\n", &lines, INDENT, "],\n"]);
    }
    if let Some(solution) = solution {
        append_solution(&mut text, solution)?;
    }

    append_field(&mut text, "nodes", nodes, LINE_PER_NODE_FIELD)?;
    if let Some(past) = past {
        append_field(&mut text, "past", past, LINE_PER_PAST_COMMAND)?;
    }
    text.push_str(")\n");
    Ok(text)
}

/// Appends the overview, an empty line and the editing advice, all as `//` comments.
fn append_overview_comment(text: &mut String, overview: &str) {
    for line in overview.lines().chain([""]).chain(EDITING_ADVICE.lines()) {
        let comment = format!("// {line}");
        text.extend([INDENT, comment.trim_end(), "\n"]);
    }
}

/// Appends the `solution` field. Fails if the script exceeds the format's limits.
fn append_solution(text: &mut String, solution: &Script) -> Result<(), String> {
    solution.check().map_err(|error| error.to_string())?;

    let script_text = solution.render_ron(None, &ron_options());
    let indented_script = indent_continuation_lines(script_text.trim_end());
    text.extend([INDENT, "solution: ", &indented_script, ",\n"]);
    Ok(())
}

/// Appends a field on a single line, e.g. `seed: 7,`, unless its value is empty.
fn append_inline_field(text: &mut String, name: &str, value: &impl Serialize) -> Result<(), String> {
    append_field(text, name, value, 0)
}

/// Appends a field unless its value is empty. The outer `expanded_levels` nesting levels of the
/// value get one line per item.
fn append_field(
    text: &mut String,
    name: &str,
    value: &impl Serialize,
    expanded_levels: usize,
) -> Result<(), String> {
    let value_text =
        format_value(value, expanded_levels).map_err(|problem| format!("`{name}`: {problem}"))?;

    let is_empty = matches!(value_text.as_str(), "None" | "[]" | "()");
    if !is_empty {
        let indented_value = indent_continuation_lines(&value_text);
        text.extend([INDENT, name, ": ", &indented_value, ",\n"]);
    }
    Ok(())
}

/// Indents every line but the first by one level.
fn indent_continuation_lines(text: &str) -> String {
    text.replace('\n', &format!("\n{INDENT}"))
}

/// Serializes a value as RON. Its outer `expanded_levels` nesting levels get one line per item.
fn format_value(value: &impl Serialize, expanded_levels: usize) -> Result<String, String> {
    let config = PrettyConfig::new()
        .depth_limit(expanded_levels)
        .new_line("\n")
        .compact_arrays(false);
    let text = ron_options()
        .to_string_pretty(value, config)
        .map_err(|error| error.to_string())?;
    Ok(unescape_apostrophes(&text))
}

/// Replaces `\'` with `'`, because an apostrophe needs no escape in a double-quoted string.
fn unescape_apostrophes(text: &str) -> String {
    let mut output = String::with_capacity(text.len());
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        if character != '\\' {
            output.push(character);
            continue;
        }

        // Consume the escaped character too, so that `\\'` keeps both of its backslashes.
        match characters.next() {
            Some('\'') => output.push('\''),
            Some(escaped) => output.extend(['\\', escaped]),
            None => output.push('\\'),
        }
    }
    output
}
