//! Client commands: proposals, sessions and reads. They go to the leader, unless another server is
//! named.

use raft_consensus::ReadWay;
use raft_consensus::types::{NodeId, SerialNumber, SessionId};
use raft_server::machine::KeyValueCommand;
use raft_simulator::playground::{Command, Load};

use super::arguments::{ParseContext, optional, required, time_in_millis};

/// Parses `x=7` (proposed to the leader) or `2 x=7` (proposed to S2).
pub(super) fn propose(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let text = required(text)?;
    let (to, command) = addressed(text, context)?;
    Ok(Command::Propose {
        to,
        command: known(command, context)?,
    })
}

/// Splits a server from the beginning of a user's text. A single word is always the user's text.
fn addressed<'t>(text: &'t str, context: &ParseContext<'_>) -> Result<(Option<NodeId>, &'t str), String> {
    let Some((first, rest)) = text.split_once(char::is_whitespace) else {
        return Ok((None, text));
    };
    let rest = rest.trim();

    // A server can be called `Set` or `(a)`, but `set x 1` and `a = 1` do not name it.
    let is_command = KeyValueCommand::parse(text.as_bytes()).is_ok() || rest.starts_with('=');
    let is_coincidence = is_command && context.node_called(first).is_some();
    if !context.names_node(first) || is_coincidence {
        return Ok((None, text));
    }
    Ok((Some(context.node(first)?), rest))
}

fn known(command: &str, context: &ParseContext<'_>) -> Result<String, String> {
    context
        .machine_vtable
        .check_command(command)
        .map_err(|error| error.to_string())?;
    Ok(command.to_owned())
}

/// Parses `5` (requests per second), `5 keys 10 skew 80 reads 50 at 2` or `off`.
pub(super) fn workload(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let text = required(text)?;
    if text == "off" {
        return Ok(Command::Load(None));
    }
    let number = |word: Option<&str>, of: &str| {
        let word = word.ok_or_else(|| format!("`{of}` needs a number"))?;
        let number = word.trim_end_matches('%').parse::<u32>();
        number.map_err(|_| format!("`{word}` is not a number of {of}"))
    };
    let mut words = text.split_whitespace();
    let mut load = Load {
        per_second: number(words.next(), "times a second")?,
        ..Load::default()
    };
    while let Some(word) = words.next() {
        match word {
            "keys" => load.keys = number(words.next(), word)?,
            "skew" => load.skew = number(words.next(), word)?,
            "reads" => load.reads = number(words.next(), word)?,
            "at" => load.at = Some(context.node(words.next().unwrap_or_default())?),
            other => {
                return Err(format!(
                    "Unknown word `{other}`. Use keys, skew, reads and at, as in 5 keys 3 skew 80 reads 30 at 2"
                ));
            }
        }
    }
    load.check()?;
    Ok(Command::Load(Some(load)))
}

/// Parses the time after which an unused session expires: `10s`, `500ms`. The argument is optional.
pub(super) fn session(text: &str, _: &ParseContext<'_>) -> Result<Command, String> {
    let timeout_ms = match optional(text) {
        None => Command::SESSION_TIMEOUT_MS,
        Some(text) => time_in_millis(text)?,
    };
    Ok(Command::OpenSession { to: None, timeout_ms })
}

/// Parses `4` or `s4` (session s4), or `4 2` (session s4, sent to S2).
pub(super) fn close_session(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let unreadable = || format!("`{text}` is not a session. Write 4 for the session that entry 4 opened");
    let mut words = required(text)?.split_whitespace();
    let session = words.next().ok_or_else(unreadable)?;
    let to = words.next().map(|node| context.node(node)).transpose()?;
    if words.next().is_some() {
        return Err(unreadable());
    }
    let session = session_of(session).ok_or_else(unreadable)?;
    Ok(Command::CloseSession { to, session })
}

fn session_of(text: &str) -> Option<SessionId> {
    let number = text.strip_prefix('s').unwrap_or(text);
    number.parse().ok().map(SessionId::new)
}

/// Parses `4 x=1` (session s4), `4 2 x=1` (sent to S2) or `4#1 x=1` (with an explicit serial
/// number).
pub(super) fn propose_in(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let unreadable = || format!("`{text}` needs a session and a command, as in 4 x=1");
    let (place, rest) = required(text)?
        .split_once(char::is_whitespace)
        .ok_or_else(unreadable)?;
    let (session, serial) = match place.split_once('#') {
        Some((session, serial)) => (session, Some(serial.parse().map_err(|_| unreadable())?)),
        None => (place, None),
    };
    let session = session_of(session).ok_or_else(unreadable)?;
    let (to, command) = addressed(rest.trim(), context)?;
    Ok(Command::ProposeIn {
        to,
        session,
        serial: serial.map(SerialNumber::new),
        command: known(command, context)?,
    })
}

/// Parses `x` (read from the leader), `3 x` (read from S3) or `x by lease`.
pub(super) fn read(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let text = required(text)?;
    let (rest, way) = match text.rsplit_once(" by ") {
        Some((rest, "log")) => (rest, ReadWay::Log),
        Some((rest, "index")) => (rest, ReadWay::Index),
        Some((rest, "lease")) => (rest, ReadWay::Lease),
        Some((_, other)) => {
            return Err(format!(
                "`{other}` is not a kind of read. Use log, index or lease"
            ));
        }
        None => (text, ReadWay::Index),
    };
    let (at, query) = addressed(rest, context)?;
    let query = query.to_owned();
    Ok(Command::Read { at, query, way })
}
