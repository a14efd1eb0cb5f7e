//! Lines with two likely meanings, of which releases up to 0.2.0 chose one. `join 3` added a server
//! through S3, although most users wanted to reconnect S3.
//!
//! New input with such a line is refused. Stored data keeps its meaning, because the line is
//! translated into one that spells that meaning out: `join via 3`.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, Condition, MachineVtable};

use super::arguments::{LEADER, ParseContext};
use super::client::parse_serialized_request;
use super::reading::LineReading;
use super::typed_request::{find_request_text, is_quoted_in, quote_request_text};
use super::unparse::{format_as_ron, format_request_with_text};
use super::verbs::{ClusterCommandSpec, ParsedCommands, parse_verb_and_arguments};
use super::vocabulary::{CanonicalLine, CommandLookupError};
use crate::notation::scalar::brief;

/// A line whose arguments have two meanings.
pub(super) struct AmbiguousLine {
    /// The message that names a line for each meaning.
    pub(super) refusal: String,
    /// The line for the meaning that stored data has.
    explicit_line: String,
}

/// Returns the line that means today what a stored `line` meant when it was written, e.g.
/// `join via 3` for `join 3`. Returns `None` if the line needs no translation, or is invalid.
///
/// The result depends on the cluster: `join 6` is a plain `join` until S6 exists.
pub fn translate_stored_line(line: &str, context: &ParseContext<'_>) -> Option<String> {
    if context.reading() == LineReading::Former {
        return None;
    }
    if let Some(explicit_line) = translate_stored_command_word(line) {
        return Some(explicit_line);
    }

    let (verb, arguments) =
        parse_verb_and_arguments(line, context.machine_vtable, LineReading::Current).ok()?;
    let parsed = verb.parse_in_any_wording(&arguments, context).ok()?;
    find_ambiguous_arguments(verb, &arguments, &parsed, context).map(|line| line.explicit_line)
}

/// The part of [`translate_stored_line`] that needs no cluster: `move 3` becomes `readdress 3`, and
/// a bare `stop` becomes `crash`.
pub(crate) fn translate_stored_command_word(line: &str) -> Option<String> {
    let resolve = |reading| parse_verb_and_arguments(line, MachineVtable::key_value(), reading);
    let Err(CommandLookupError::Doubtful(_)) = resolve(LineReading::Current) else {
        return None;
    };

    // The former reading has no doubts, and finds the same command. 0.2.0 already refused the
    // doubtful words of all other commands.
    let (verb, arguments) = resolve(LineReading::Former).ok()?;
    match (verb.name, arguments.as_str()) {
        ("readdress", _) | ("crash", "") => Some(format!("{} {arguments}", verb.name).trim_end().to_owned()),
        _ => None,
    }
}

/// Returns the refusal for `move` and for a bare `stop`. `word` is the first word, which can be
/// abbreviated.
pub(super) fn refuse_ambiguous_word(word: &str, line: &CanonicalLine) -> Option<String> {
    match (line.name, line.arguments.as_str()) {
        ("readdress", arguments) if "move".starts_with(word) => {
            // `transfer leader` would be no help.
            let server = match arguments {
                "" | LEADER => "3".to_owned(),
                server => brief(server),
            };
            Some(format!(
                "`move` has two meanings. `transfer {server}` hands the leadership to a server, \
                 and `readdress {server}` gives it a new address"
            ))
        }
        ("crash", "") if "stop".starts_with(word) => {
            Some("`stop` has two meanings. `pause` stops time, and `crash leader` stops a server".to_owned())
        }
        _ => None,
    }
}

/// Checks valid `arguments` of `verb` for a second meaning. `parsed` is their first meaning.
pub(super) fn find_ambiguous_arguments(
    verb: &ClusterCommandSpec,
    arguments: &str,
    parsed: &ParsedCommands,
    context: &ParseContext<'_>,
) -> Option<AmbiguousLine> {
    if context.reading() == LineReading::Former {
        return None;
    }

    let typed_line = format!("{} {arguments}", verb.name);
    let standard_line = parsed.reworded.as_deref().unwrap_or(&typed_line);
    if verb.usage.ends_with("SHARE") {
        return find_share_without_percent_sign(standard_line);
    }
    match &parsed.commands[..] {
        [Command::JoinVia(contact)] if !standard_line.starts_with("join via ") => {
            Some(describe_join_without_via(standard_line, *contact, context))
        }
        [request] => find_request_with_semicolon(request, arguments, context),
        _ => None,
    }
}

/// Finds a share that can be a fraction or a percentage, as in `loss 0.1`.
fn find_share_without_percent_sign(line: &str) -> Option<AmbiguousLine> {
    let (verb_and_target, share) = line.rsplit_once(char::is_whitespace)?;
    let number: f64 = share.parse().ok()?;

    // Zero means the same either way, and a fraction is never above 1.
    if number == 0.0 || number.abs() > 1.0 {
        return None;
    }

    // A share has up to three decimals, so one decimal of the percentage is exact.
    let percentage = (number * 1_000.0).round() / 10.0;
    let explicit_line = format!("{line}%");
    Some(AmbiguousLine {
        refusal: format!(
            "`{share}` can be a fraction or a percentage. Type `{verb_and_target} {percentage}%` or `{explicit_line}`"
        ),
        explicit_line,
    })
}

/// Describes `join 3`, in which S3 is an existing server.
fn describe_join_without_via(line: &str, contact: NodeId, context: &ParseContext<'_>) -> AmbiguousLine {
    let name = context.display_name(contact);
    let server = context.format_node_argument(contact);
    let other_meaning = match context.cluster.node(contact).map(|node| node.condition) {
        Some(Condition::Down | Condition::Frozen) => format!("`restart {server}` brings {name} back"),
        Some(Condition::Up) | None => format!("`heal {server}` reconnects {name}"),
    };

    let explicit_line = line.replacen("join", "join via", 1);
    AmbiguousLine {
        refusal: format!(
            "{name} exists already. {other_meaning}, and `{explicit_line}` adds a new server through it"
        ),
        explicit_line,
    }
}

/// Finds a request whose `;` can be a part of its text or the end of the line, as in `write a=1;`.
fn find_request_with_semicolon(
    request: &Command,
    arguments: &str,
    context: &ParseContext<'_>,
) -> Option<AmbiguousLine> {
    let text = find_request_text(request)?;
    if !has_ambiguous_semicolon(text, arguments, context) || parse_serialized_request(arguments).is_some() {
        return None;
    }

    let format_line = |text: &str| format_request_with_text(request, text, context);
    let explicit_line = match quote_request_text(text) {
        Some(quoted_text) => format_line(&quoted_text)?,
        None => format_as_ron(request),
    };
    Some(AmbiguousLine {
        refusal: format_semicolon_refusal(&format_line(text.trim_end_matches(';'))?, &explicit_line),
        explicit_line,
    })
}

/// Refuses the `;` at the end of a request's `text`, which the user has typed into a dialog as
/// `typed_text`.
pub(super) fn reject_semicolon_in_dialog(
    text: &str,
    typed_text: &str,
    context: &ParseContext<'_>,
) -> Result<(), String> {
    if !has_ambiguous_semicolon(text, typed_text, context) {
        return Ok(());
    }

    let quoted_text = quote_request_text(text).unwrap_or_default();
    Err(format_semicolon_refusal(text.trim_end_matches(';'), &quoted_text))
}

/// True if a request's `text` ends in `;`, and has no quotes in `typed_text`.
fn has_ambiguous_semicolon(text: &str, typed_text: &str, context: &ParseContext<'_>) -> bool {
    // A custom state machine gets its requests unchanged, and may need the `;`, as SQL does.
    text.ends_with(';') && !is_quoted_in(text, typed_text) && !context.machine_vtable.is_custom_machine()
}

fn format_semicolon_refusal(without_semicolon: &str, quoted: &str) -> String {
    format!(
        "The `;` would be a part of the text. Type `{}`, or `{}` to keep it",
        brief(without_semicolon),
        brief(quoted)
    )
}
