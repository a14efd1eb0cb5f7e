//! Parses log lines that use the field and event names of the JSON protocol for programs.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::RoleName;
use raft_consensus::types::{LogIndex, Term};
use raft_play_files::digest::digest;
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_json::value::RawValue;

use super::builder::{LoggedEntrySuffix, LoggedEvent, LoggedEventKind, LoggedMessage, PartialServerState};
use super::names::LoggedServerNames;
use super::time;
use crate::programs::{TypoCheckedObject, parse_log_json, parse_message_json};

/// A finite JSON number, or a string that contains one, e.g. `3` or `"3"`.
#[derive(Clone, Copy, Debug)]
struct LenientNumber(f64);

impl<'de> Deserialize<'de> for LenientNumber {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = Value::deserialize(deserializer)?;
        let number: Option<f64> = match &value {
            Value::Number(number) => number.as_f64(),
            Value::String(text) => text.trim().parse().ok(),
            _ => None,
        };

        match number {
            Some(number) if number.is_finite() => Ok(Self(number)),
            Some(_) | None => Err(serde::de::Error::custom(format!("{value} is not a number"))),
        }
    }
}

impl LenientNumber {
    /// Converts a server number, a term or an index. Fails unless it is a non-negative integer that
    /// an `f64` represents exactly.
    fn to_u64(self) -> Result<u64, String> {
        const LARGEST_SAFE_INTEGER: f64 = 9_007_199_254_740_991.0;
        if self.0.fract() != 0.0 || !(0.0..=LARGEST_SAFE_INTEGER).contains(&self.0) {
            return Err(format!(
                "{} is not the number of a server, a term or an index",
                self.0
            ));
        }
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "it is whole, positive and small"
        )]
        Ok(self.0 as u64)
    }
}

#[derive(Deserialize)]
struct Line<'a> {
    time: Option<LenientNumber>,
    time_ms: Option<LenientNumber>,
    time_us: Option<LenientNumber>,
    server: Option<LenientNumber>,
    /// The event `start` names the server in this way.
    id: Option<LenientNumber>,
    event: Option<String>,
    servers: Option<Vec<LenientNumber>>,
    command: Option<String>,
    from: Option<LenientNumber>,
    #[serde(borrow)]
    message: Option<&'a RawValue>,
    #[serde(borrow)]
    send: Option<Vec<TypoCheckedObject<SentLine<'a>>>>,
    #[serde(borrow)]
    state: Option<TypoCheckedObject<State<'a>>>,
    /// Programs include this field in their responses. It is not a misspelling of `time_ms`.
    #[serde(rename = "timers")]
    _timers: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct SentLine<'a> {
    to: LenientNumber,
    #[serde(borrow)]
    message: &'a RawValue,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct State<'a> {
    role: Option<String>,
    current_term: Option<LenientNumber>,
    /// The outer option is `None` if the field is missing, and the inner one if it is `null`.
    #[expect(clippy::option_option, reason = "missing, `null`, or a vote")]
    #[serde(default, deserialize_with = "deserialize_present_vote")]
    voted_for: Option<Option<LenientNumber>>,
    last_included_index: Option<LenientNumber>,
    last_included_term: Option<LenientNumber>,
    #[serde(rename = "log_from")]
    log_from: Option<LenientNumber>,
    #[serde(borrow)]
    log: Option<&'a RawValue>,
    commit_index: Option<LenientNumber>,
    next_index: Option<BTreeMap<u64, LenientNumber>>,
    match_index: Option<BTreeMap<u64, LenientNumber>>,
}

/// Deserializes a `votedFor` field that is present, so that `null` becomes `Some(None)`.
#[expect(clippy::option_option, reason = "missing, `null`, or a vote")]
fn deserialize_present_vote<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Option<LenientNumber>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}

/// True if a line seems to be meant as an event. Other programs also print JSON.
pub(super) fn looks_like_event(line: &str) -> bool {
    // A quoted word is a JSON key if a colon follows it.
    let has_key = |quoted_key: &str| {
        line.split(quoted_key)
            .skip(1)
            .any(|rest| rest.trim_start().starts_with(':'))
    };

    // A JSON logger can use one of these keys by chance, so its lines need two of them.
    let has_event_or_state = has_key("\"event\"") || has_key("\"state\"");
    if is_from_json_logger(line) {
        has_key("\"server\"") && (has_event_or_state || has_key("\"send\""))
    } else {
        has_key("\"server\"") || has_event_or_state
    }
}

/// True if a line has a log level, which means that a general-purpose JSON logger wrote it.
pub(super) fn is_from_json_logger(line: &str) -> bool {
    line.contains("\"level\"") || line.contains("\"@level\"")
}

/// Parses a line such as `{"time": 0.2, "server": "n1", "event": "election_timeout"}`.
///
/// A line that names no server belongs to `default_server`. Adds the names of ignored fields to
/// `unknown_fields`.
///
/// # Errors
///
/// Says what is wrong with the line.
pub(super) fn parse_event(
    text: &str,
    default_server: Option<u64>,
    names: &mut LoggedServerNames,
    unknown_fields: &mut BTreeSet<String>,
) -> Result<LoggedEvent, String> {
    let problem = match parse_normalized_event(text, default_server, unknown_fields) {
        Ok(event) => return Ok(event),
        Err(problem) => problem,
    };

    // The line may contain server names or dates. Convert them to numbers, and try again.
    let Ok(mut json) = serde_json::from_str::<Value>(text) else {
        return Err(problem);
    };
    normalize_json(&mut json, names);
    parse_normalized_event(&json.to_string(), default_server, unknown_fields)
}

/// Recursively replaces server names and dates with numbers, and non-string commands with their
/// JSON text.
fn normalize_json(json: &mut Value, names: &mut LoggedServerNames) {
    if let Value::Array(items) = json {
        for item in items {
            normalize_json(item, names);
        }
        return;
    }
    let Value::Object(fields) = json else {
        return;
    };

    if let Some(Value::String(timestamp)) = fields.get("time")
        && let Some(seconds) = time::parse_first_timestamp(timestamp)
    {
        fields.remove("time");
        fields.insert("time_ms".to_owned(), (seconds * 1e3).into());
    }

    for (key, value) in fields {
        match (key.as_str(), value) {
            ("server" | "id" | "from" | "to" | "votedFor" | "candidateId" | "leaderId", server) => {
                replace_server_name_with_number(server, names);
            }
            ("servers", Value::Array(servers)) => {
                for server in servers {
                    replace_server_name_with_number(server, names);
                }
            }
            ("nextIndex" | "matchIndex", Value::Object(indices)) => {
                for (name, index) in std::mem::take(indices) {
                    indices.insert(names.get_or_assign_number(&name).to_string(), index);
                }
            }
            ("command", command) if !command.is_string() && !command.is_null() => {
                *command = command.to_string().into();
            }
            ("state" | "log" | "send" | "message" | "entries", nested) => normalize_json(nested, names),
            _ => {}
        }
    }
}

/// Replaces a server's name, or its oversized numeric ID, with its assigned number. An empty name
/// becomes `null`, and `"-1"` stays, because both mean "no server".
fn replace_server_name_with_number(server: &mut Value, names: &mut LoggedServerNames) {
    match server {
        Value::String(name) if name.is_empty() => *server = Value::Null,
        Value::String(name) if name != "-1" => *server = names.get_or_assign_number(name).into(),
        Value::Number(id) if id.is_u64() => *server = names.get_or_assign_number(&id.to_string()).into(),
        _ => {}
    }
}

/// Parses a line whose servers and times are numbers, e.g. `{"time": 0.2, "server": 1}`.
fn parse_normalized_event(
    text: &str,
    default_server: Option<u64>,
    unknown_fields: &mut BTreeSet<String>,
) -> Result<LoggedEvent, String> {
    let checked_line: TypoCheckedObject<Line<'_>> =
        serde_json::from_str(text).map_err(|error| describe_json_error(&error))?;

    // A log can have more fields than the protocol.
    unknown_fields.extend(checked_line.unknown_field_names().iter().cloned());
    let line = checked_line.value;
    if let Some(state) = &line.state {
        unknown_fields.extend(state.unknown_field_names().iter().cloned());
    }

    let server = match line.server.or(line.id) {
        Some(number) => number.to_u64()?,
        None => default_server.ok_or_else(|| "there is no `server`".to_owned())?,
    };
    let kind = parse_event_kind(&line, server)?;

    let mut voters = Vec::new();
    for voter in line.servers.unwrap_or_default() {
        voters.push(voter.to_u64()?);
    }

    let mut sent = Vec::new();
    for sent_line in line.send.unwrap_or_default() {
        let SentLine { to, message } = sent_line.value;
        sent.push(parse_logged_message(server, to.to_u64()?, message)?);
    }

    let state = match line.state {
        Some(state) => parse_server_state(state.value)?,
        None => PartialServerState::default(),
    };

    // The unit of `time` is decided later, because it can depend on the mapping.
    let time = line
        .time
        .map(|time| time.0)
        .or(line.time_ms.map(|millis| millis.0 / 1e3))
        .or(line.time_us.map(|micros| micros.0 / 1e6));

    Ok(LoggedEvent {
        description: None,
        group: None,
        provenance: None,
        time,
        is_time_in_seconds: line.time.is_none(),
        server,
        voters,
        outgoing_voters: Vec::new(),
        kind,
        sent,
        state,
    })
}

/// Describes a JSON error without its position, which is relative to the line and not to the file.
/// Returns e.g. `true is not a number`.
fn describe_json_error(error: &serde_json::Error) -> String {
    let full_message = error.to_string();
    let position = format!(" at line {} column {}", error.line(), error.column());
    let message = full_message.strip_suffix(&position).unwrap_or(&full_message);

    if error.is_data() {
        message.to_owned()
    } else {
        format!("this is not JSON: {message}. --mapping translates other lines")
    }
}

/// Parses the `event` field of a line from `server`, e.g. `election_timeout` or `receive`.
fn parse_event_kind(line: &Line<'_>, server: u64) -> Result<LoggedEventKind, String> {
    let Some(event_name) = &line.event else {
        return Ok(LoggedEventKind::Unknown);
    };

    Ok(match event_name.as_str() {
        "start" => LoggedEventKind::Start,
        "crash" | "stop" => LoggedEventKind::Stop,
        "election_timeout" => LoggedEventKind::ElectionTimeout,
        "heartbeat_timeout" => LoggedEventKind::HeartbeatTimeout,
        "propose" => LoggedEventKind::Propose(line.command.clone().unwrap_or_else(|| "?".to_owned())),
        "state" => LoggedEventKind::Unknown,
        "receive" => {
            let (Some(sender), Some(message)) = (line.from, line.message) else {
                return Err("`receive` needs `from` and `message`".to_owned());
            };
            LoggedEventKind::Receive(parse_logged_message(sender.to_u64()?, server, message)?)
        }
        "snapshot" => LoggedEventKind::Snapshot,
        other => {
            return Err(format!(
                "there is no event `{other}`. The events are start, crash, election_timeout, heartbeat_timeout, propose, snapshot, receive and state"
            ));
        }
    })
}

/// Parses a message of the form `{"type": "RequestVote", "term": 1, …}`.
fn parse_logged_message(from: u64, to: u64, json: &RawValue) -> Result<LoggedMessage, String> {
    // Hash the re-serialized JSON, so that the sender and the receiver can format it differently.
    let value: Value = serde_json::from_str(json.get()).map_err(|error| error.to_string())?;
    Ok(LoggedMessage {
        from,
        to,
        content_hash: digest(&value.to_string()),
        rpc: parse_message_json(json.get())?,
    })
}

/// Validates and converts a `state` object, e.g. `{"role": "candidate", "currentTerm": 1}`.
fn parse_server_state(state: State<'_>) -> Result<PartialServerState, String> {
    let role = state.role.as_deref().map(parse_role).transpose()?;
    let term = to_optional_u64(state.current_term)?;
    let vote = match state.voted_for {
        None => None,
        Some(Some(candidate)) if candidate.0 >= 0.0 => Some(Some(candidate.to_u64()?)),
        // Programs in Go often write -1 for `null`.
        Some(_) => Some(None),
    };

    let snapshot_index = to_optional_u64(state.last_included_index)?.map(LogIndex::new);
    let snapshot_term = to_optional_u64(state.last_included_term)?.map(Term::new);
    let log = match state.log {
        Some(entries) => Some(parse_log_suffix(state.log_from, entries)?),
        None => None,
    };
    let commit = to_optional_u64(state.commit_index)?;

    let next_indices = state.next_index.unwrap_or_default();
    let match_indices = state.match_index.unwrap_or_default();
    let progress = merge_follower_indices(&next_indices, &match_indices)?;

    Ok(PartialServerState {
        role,
        term,
        vote,
        snapshot_index,
        snapshot_term,
        log,
        commit,
        progress,
    })
}

/// Parses `follower`, `candidate` or `leader`, ignoring case.
fn parse_role(name: &str) -> Result<RoleName, String> {
    match name.to_ascii_lowercase().as_str() {
        "follower" => Ok(RoleName::Follower),
        "candidate" => Ok(RoleName::Candidate),
        "leader" => Ok(RoleName::Leader),
        other => Err(format!(
            "`role` is {other}, but must be follower, candidate or leader"
        )),
    }
}

/// Parses the fields `log_from` and `log` of a state.
fn parse_log_suffix(
    log_from: Option<LenientNumber>,
    entries: &RawValue,
) -> Result<LoggedEntrySuffix, String> {
    let first_index = to_optional_u64(log_from)?.map(LogIndex::new);
    if first_index == Some(LogIndex::GENESIS) {
        return Err("`log_from` is 0, but log indices start at 1".to_owned());
    }

    Ok(LoggedEntrySuffix {
        first_index,
        entries: parse_log_json(entries.get())?,
    })
}

/// Returns `nextIndex` and `matchIndex` for each follower in either map. A missing `nextIndex`
/// defaults to 1, and a missing `matchIndex` to 0.
fn merge_follower_indices(
    next_indices: &BTreeMap<u64, LenientNumber>,
    match_indices: &BTreeMap<u64, LenientNumber>,
) -> Result<BTreeMap<u64, (u64, u64)>, String> {
    let mut progress = BTreeMap::new();
    for follower in next_indices.keys().chain(match_indices.keys()) {
        let next_index = to_optional_u64(next_indices.get(follower).copied())?.unwrap_or(1);
        let match_index = to_optional_u64(match_indices.get(follower).copied())?.unwrap_or(0);
        progress.insert(*follower, (next_index, match_index));
    }
    Ok(progress)
}

/// Converts an optional field with [`LenientNumber::to_u64`].
fn to_optional_u64(number: Option<LenientNumber>) -> Result<Option<u64>, String> {
    number.map(LenientNumber::to_u64).transpose()
}
