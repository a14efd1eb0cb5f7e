//! Writes the text of a save. Each link, each message and each field of a node has its own line. So
//! people can read it, and a comparison of two saves shows the changes.

use ron::ser::PrettyConfig;
use serde::Serialize;

use super::format::SaveFile;
use super::ron_options;
use super::scalar::is_default;
use super::script::line_of;

const HEADER: &str = "// A save of raft-play: open it with `raft-play --load` and this file's name.\n";
const ADVICE: &str = "\
This comment only describes the save, so changing it has no effect. The data follow.
Times are in seconds, or without a point in nanoseconds. An entry of a log is its term, or
(term, \"command\"). If you change a node's term, vote or log, delete its `disk`, `writes` and `held`.";
const INDENT: &str = "    ";

/// Returns the text of a save. Without an overview, it has no comments. Fails if a part exceeds the limits
/// that the reader checks.
pub(super) fn text_of(file: &SaveFile, overview: Option<&str>) -> Result<String, String> {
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
    let mut text = format!("{}(\n", overview.map_or("", |_| HEADER));
    push(&mut text, "title", title, 0)?;
    if let Some(overview) = overview {
        for line in overview.lines().chain([""]).chain(ADVICE.lines()) {
            text.extend([INDENT, format!("// {line}").trim_end(), "\n"]);
        }
    }
    push(&mut text, "version", version, 0)?;
    push(&mut text, "trace", trace, 0)?;
    push(&mut text, "machine", machine, 0)?;
    push(&mut text, "notes", notes, 1)?;
    push(&mut text, "labels", labels, 0)?;
    push(&mut text, "seed", seed, 0)?;
    push(&mut text, "now", now, 0)?;
    // A save without a trace is an outline, which leaves out default values.
    let is_exact = trace.is_some();
    push(
        &mut text,
        "settings",
        &(is_exact || !is_default(settings)).then_some(settings),
        1,
    )?;
    push(&mut text, "partition", partition, 0)?;
    push(&mut text, "counters", &is_exact.then_some(counters), 0)?;
    push(&mut text, "trace_hash", &is_exact.then_some(trace_hash), 0)?;
    push(&mut text, "clients", clients, 1)?;
    push(&mut text, "violations", violations, 1)?;
    push(&mut text, "stopped", &stopped.then_some(true), 0)?;
    push(&mut text, "links", links, 1)?;
    push(&mut text, "messages", messages, 1)?;
    push(&mut text, "founders", founders, 0)?;
    push(&mut text, "joining", joining, 0)?;
    then.check()?;
    if !then.is_empty() {
        let options = ron_options();
        let lines: String = then.iter().map(|line| line_of(line, &options)).collect();
        text.extend([INDENT, "then: [\n", &lines, INDENT, "],\n"]);
    }
    if let Some(solution) = solution {
        solution.check().map_err(|error| error.to_string())?;
        let value = solution.ron(None, &ron_options());
        let value = value.trim_end().replace('\n', &format!("\n{INDENT}"));
        text.extend([INDENT, "solution: ", &value, ",\n"]);
    }
    push(&mut text, "nodes", nodes, 2)?;
    if let Some(past) = past {
        push(&mut text, "past", past, 4)?;
    }
    text.push_str(")\n");
    Ok(text)
}

/// Adds a field unless it is empty. The outer `levels` of its value have their own lines.
fn push(text: &mut String, name: &str, value: &impl Serialize, levels: usize) -> Result<(), String> {
    let value = pretty(value, levels).map_err(|problem| format!("`{name}`: {problem}"))?;
    let value = value.replace('\n', &format!("\n{INDENT}"));
    if !["None", "[]", "()"].contains(&value.as_str()) {
        text.extend([INDENT, name, ": ", &value, ",\n"]);
    }
    Ok(())
}

/// Formats a value. Its outer `levels` have their own lines.
fn pretty(value: &impl Serialize, levels: usize) -> Result<String, String> {
    let config = PrettyConfig::new()
        .depth_limit(levels)
        .new_line("\n")
        .compact_arrays(false);
    let text = super::ron_options().to_string_pretty(value, config);
    let text = text.map_err(|error| error.to_string())?;
    Ok(without_needless_escapes(&text))
}

/// Removes escapes before apostrophes, which are unnecessary in quotation marks.
fn without_needless_escapes(text: &str) -> String {
    let mut kept = String::with_capacity(text.len());
    let mut rest = text.chars();
    while let Some(character) = rest.next() {
        let escaped = if character == '\\' { rest.next() } else { None };
        match escaped {
            Some('\'') => kept.push('\''),
            Some(escaped) => kept.extend([character, escaped]),
            None => kept.push(character),
        }
    }
    kept
}
