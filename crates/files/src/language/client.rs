//! Client commands: proposals, sessions and reads. They go to the leader, unless another server is
//! named.

use raft_consensus::ReadWay;
use raft_consensus::types::{NodeId, SerialNumber, SessionId};
use raft_server::machine::KeyValueCommand;
use raft_simulator::playground::{Command, Load};

use super::arguments::{ParseContext, optional_argument, parse_time_as_millis, require_argument};
use super::reading::LineReading;
use super::typed_request::correct_request_text;
use crate::notation::ron_options;

/// Parses `x=7` (proposed to the leader) or `2 x=7` (proposed to S2).
pub(super) fn parse_propose(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let text = require_argument(text)?;
    let (to, command) = split_off_receiver(text, context)?;
    let command = validate_machine_command(command, context)?;
    correct_request(Command::Propose { to, command }, context)
}

/// Parses a request as saves write it, e.g. `Propose(to: None, command: "x=1")`. Also returns the
/// name of its verb.
pub(super) fn parse_serialized_request(line: &str) -> Option<(&'static str, Command)> {
    let request = ron_options().from_str(line).ok()?;
    let verb_name = match request {
        Command::Propose { .. } => "propose",
        Command::ProposeIn { .. } => "propose-in",
        Command::Read { .. } => "read",
        _ => return None,
    };
    Some((verb_name, request))
}

fn correct_request(mut request: Command, context: &ParseContext<'_>) -> Result<Command, String> {
    correct_request_text(&mut request, context)?;
    Ok(request)
}

/// Splits the optional receiving server from the payload of a request, e.g. `2 x=7` into S2 and
/// `x=7`. A single word is always the payload.
fn split_off_receiver<'t>(
    text: &'t str,
    context: &ParseContext<'_>,
) -> Result<(Option<NodeId>, &'t str), String> {
    let Some((first_word, payload)) = text.split_once(char::is_whitespace) else {
        return Ok((None, text));
    };
    let payload = payload.trim();

    // A server may be named `Set` or `(a)`, but `set x 1` and `a = 1` do not address that server.
    let is_store_command = KeyValueCommand::parse(text.as_bytes()).is_ok() || payload.starts_with('=');
    let is_name_clash = is_store_command && context.find_node_by_custom_name(first_word).is_some();
    if !context.is_node_name(first_word) || is_name_clash {
        return Ok((None, text));
    }

    let receiver = context.parse_node(first_word)?;
    Ok((Some(receiver), payload))
}

/// Returns a copy of `command` if the state machine accepts it.
fn validate_machine_command(command: &str, context: &ParseContext<'_>) -> Result<String, String> {
    context
        .machine_vtable
        .check_command(command)
        .map_err(|error| error.to_string())?;
    Ok(command.to_owned())
}

/// Parses `5` (requests per second), `5 keys 10 skew 80 reads 50 at 2` or `off`.
pub(super) fn parse_workload(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let text = require_argument(text)?;
    if text == "off" {
        return Ok(Command::Load(None));
    }

    // The rate comes first. Each option after it is a keyword and a value.
    let mut words = text.split_whitespace();
    let mut load = Load {
        per_second: parse_workload_number(words.next(), "times a second")?,
        ..Load::default()
    };
    while let Some(keyword) = words.next() {
        let value = words.next();
        match keyword {
            "keys" => load.keys = parse_workload_number(value, keyword)?,
            "skew" => load.skew = parse_workload_number(value, keyword)?,
            "reads" => load.reads = parse_workload_number(value, keyword)?,
            "at" => load.at = Some(context.parse_node(value.unwrap_or_default())?),
            _ => {
                return Err(format!(
                    "Unknown word `{keyword}`. Use keys, skew, reads and at, as in 5 keys 3 skew 80 reads 30 at 2"
                ));
            }
        }
    }

    load.check()?;
    Ok(Command::Load(Some(load)))
}

/// Parses `80` or `80%`. `label` names the value in error messages.
fn parse_workload_number(word: Option<&str>, label: &str) -> Result<u32, String> {
    let word = word.ok_or_else(|| format!("`{label}` needs a number"))?;
    let digits = word.trim_end_matches('%');
    digits
        .parse()
        .map_err(|_| format!("`{word}` is not a number of {label}"))
}

/// Parses the time after which an unused session expires: `10s`, `500ms`. The argument is optional.
pub(super) fn parse_open_session(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let timeout_ms = match optional_argument(text) {
        None => Command::SESSION_TIMEOUT_MS,
        Some(text) if text.parse::<f64>().is_ok() && context.reading() == LineReading::Current => {
            return Err(format!(
                "Give the session's timeout a unit, as in `open-session {text}s`, or type only `open-session`"
            ));
        }
        Some(text) => parse_time_as_millis(text)?,
    };
    Ok(Command::OpenSession { to: None, timeout_ms })
}

/// Parses `4` or `s4` (session s4), or `4 2` (session s4, sent to S2).
pub(super) fn parse_close_session(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let syntax_error = || format!("`{text}` is not a session. Write 4 for the session that entry 4 opened");

    let mut words = require_argument(text)?.split_whitespace();
    let session_text = words.next().ok_or_else(syntax_error)?;
    let to = match words.next() {
        Some(receiver) => Some(context.parse_node(receiver)?),
        None => None,
    };
    if words.next().is_some() {
        return Err(syntax_error());
    }

    let session = parse_session_id(session_text).ok_or_else(syntax_error)?;
    Ok(Command::CloseSession { to, session })
}

/// Parses `4` or `s4`.
fn parse_session_id(text: &str) -> Option<SessionId> {
    let number = text.strip_prefix('s').unwrap_or(text);
    number.parse().ok().map(SessionId::new)
}

/// Parses `4 x=1` (session s4), `4 2 x=1` (sent to S2) or `4#1 x=1` (with an explicit serial
/// number).
pub(super) fn parse_propose_in(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let syntax_error = || format!("`{text}` needs a session and a command, as in 4 x=1");
    let (session_and_serial, request) = require_argument(text)?
        .split_once(char::is_whitespace)
        .ok_or_else(syntax_error)?;

    let (session_text, serial) = match session_and_serial.split_once('#') {
        Some((session_text, serial_text)) => {
            let number = serial_text.parse().map_err(|_| syntax_error())?;
            (session_text, Some(SerialNumber::new(number)))
        }
        None => (session_and_serial, None),
    };
    let session = parse_session_id(session_text).ok_or_else(syntax_error)?;

    let (to, command) = split_off_receiver(request.trim(), context)?;
    let request = Command::ProposeIn {
        to,
        session,
        serial,
        command: validate_machine_command(command, context)?,
    };
    correct_request(request, context)
}

/// Parses `x` (read from the leader), `3 x` (read from S3), `x by lease` or `3 x locally`.
pub(super) fn parse_read(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let (request, way) = split_off_read_way(require_argument(text)?, context)?;
    let (receiver, query) = split_off_receiver(request, context)?;
    let request = Command::Read {
        at: receiver,
        query: query.to_owned(),
        way,
    };
    correct_request(request, context)
}

/// Splits `x by lease` into the request and the way to read it.
fn split_off_read_way<'a>(text: &'a str, context: &ParseContext<'_>) -> Result<(&'a str, ReadWay), String> {
    // In the former reading, `locally` is a part of the query.
    if context.reading() == LineReading::Current
        && let Some(request) = text.strip_suffix(" locally")
    {
        let request = request.trim_end();
        return match context.parse_node(request) {
            Ok(_) => Err(format!("Name a key, as in `read {request} x locally`")),
            Err(_) => Ok((request, ReadWay::Local)),
        };
    }

    match text.rsplit_once(" by ") {
        Some((request, "log")) => Ok((request, ReadWay::Log)),
        Some((request, "index")) => Ok((request, ReadWay::Index)),
        Some((request, "lease")) => Ok((request, ReadWay::Lease)),
        Some((_, other)) => Err(format!(
            "`{other}` is not a kind of read. End the line with by log, by index, by lease or locally"
        )),
        None => Ok((text, ReadWay::Index)),
    }
}
