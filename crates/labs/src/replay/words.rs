//! Lines in the words of the protocol for programs.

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
use crate::programs::{TypoCheckedObject, read_log, read_message};

/// A number, or a text that contains one.
#[derive(Clone, Copy, Debug)]
struct LenientNumber(f64);

impl<'de> Deserialize<'de> for LenientNumber {
    fn deserialize<D: Deserializer<'de>>(value: D) -> Result<Self, D::Error> {
        let value = Value::deserialize(value)?;
        let number = match &value {
            Value::Number(number) => number.as_f64(),
            Value::String(text) => text.trim().parse().ok(),
            _ => None,
        };
        let number = number.filter(|number: &f64| number.is_finite());
        number
            .map(Self)
            .ok_or_else(|| serde::de::Error::custom(format!("{value} is not a number")))
    }
}

impl LenientNumber {
    /// Returns the number of a server, a term or an index.
    fn whole(self) -> Result<u64, String> {
        const MOST: f64 = 9_007_199_254_740_991.0;
        if self.0.fract() != 0.0 || !(0.0..=MOST).contains(&self.0) {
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
    /// Programs answer with it. It is no misspelling of `time_ms`.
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
    #[serde(default, deserialize_with = "present")]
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

#[expect(clippy::option_option, reason = "missing, `null`, or a vote")]
fn present<'de, D: Deserializer<'de>>(value: D) -> Result<Option<Option<LenientNumber>>, D::Error> {
    Option::deserialize(value).map(Some)
}

/// True if a line is meant as an event. Other programs print JSON, too.
pub(super) fn is_event(line: &str) -> bool {
    let has = |field: &str| {
        line.split(field)
            .skip(1)
            .any(|rest| rest.trim_start().starts_with(':'))
    };
    let has_facts = has("\"event\"") || has("\"state\"");
    if is_of_logger(line) {
        has("\"server\"") && (has_facts || has("\"send\""))
    } else {
        has("\"server\"") || has_facts
    }
}

/// True if a JSON logger wrote the line. Its fields can have our names by chance.
pub(super) fn is_of_logger(line: &str) -> bool {
    line.contains("\"level\"") || line.contains("\"@level\"")
}

/// Reads a line. `own` is its server if it names none.
///
/// # Errors
///
/// Says what is wrong with the line.
pub(super) fn read(
    text: &str,
    own: Option<u64>,
    names: &mut LoggedServerNames,
    unknown: &mut BTreeSet<String>,
) -> Result<LoggedEvent, String> {
    read_plain(text, own, unknown).or_else(|problem| {
        let mut line = serde_json::from_str(text).map_err(|_| problem)?;
        make_plain(&mut line, names);
        read_plain(&line.to_string(), own, unknown)
    })
}

/// Replaces names by numbers, dates by seconds, and commands that are no strings by their JSON.
fn make_plain(value: &mut Value, names: &mut LoggedServerNames) {
    let Value::Object(fields) = value else {
        return value
            .as_array_mut()
            .into_iter()
            .flatten()
            .for_each(|item| make_plain(item, names));
    };
    if let Some(seconds) = fields.get("time").and_then(Value::as_str).and_then(time::find) {
        fields.remove("time");
        fields.insert("time_ms".to_owned(), (seconds * 1e3).into());
    }
    for (field, value) in fields {
        let mut number = |server: &mut Value| match server {
            Value::String(name) if name.is_empty() => *server = Value::Null,
            Value::String(name) if name != "-1" => *server = names.number(name).into(),
            Value::Number(large) if large.is_u64() => *server = names.number(&large.to_string()).into(),
            _ => {}
        };
        match (&**field, value) {
            ("server" | "id" | "from" | "to" | "votedFor" | "candidateId" | "leaderId", server) => {
                number(server);
            }
            ("servers", Value::Array(servers)) => servers.iter_mut().for_each(number),
            ("nextIndex" | "matchIndex", Value::Object(indices)) => {
                let old = std::mem::take(indices).into_iter();
                *indices = old
                    .map(|(name, index)| (names.number(&name).to_string(), index))
                    .collect();
            }
            ("command", command) if !command.is_string() && !command.is_null() => {
                *command = command.to_string().into();
            }
            ("state" | "log" | "send" | "message" | "entries", inner) => make_plain(inner, names),
            _ => {}
        }
    }
}

fn read_plain(text: &str, own: Option<u64>, unknown: &mut BTreeSet<String>) -> Result<LoggedEvent, String> {
    // A log can have more fields than those of the protocol.
    let line: TypoCheckedObject<Line<'_>> = serde_json::from_str(text).map_err(|error| {
        let what = error.to_string();
        let position = format!(" at line {} column {}", error.line(), error.column());
        let what = what.strip_suffix(&position).unwrap_or(&what);
        if error.is_data() {
            what.to_owned()
        } else {
            format!("this is not JSON: {what}. --mapping translates other lines")
        }
    })?;
    let in_state = line.value.state.iter().flat_map(TypoCheckedObject::unknown);
    unknown.extend(line.unknown().iter().chain(in_state).cloned());
    let line = line.value;
    let server = line.server.or(line.id).map_or(
        own.ok_or_else(|| "there is no `server`".to_owned()),
        LenientNumber::whole,
    )?;
    let what = what_of(&line, server)?;
    let sent = line.send.as_deref().unwrap_or_default().iter().map(|sent| {
        let sent = &sent.value;
        Ok(LoggedMessage {
            from: server,
            to: sent.to.whole()?,
            key: key_of(sent.message)?,
            rpc: read_message(sent.message.get())?,
        })
    });
    let seconds = [(line.time, 1.0), (line.time_ms, 1e3), (line.time_us, 1e6)];
    let seconds = seconds.iter().find_map(|(time, unit)| Some((*time)?.0 / unit));
    let servers = line.servers.unwrap_or_default();
    Ok(LoggedEvent {
        details: None,
        group: None,
        source: None,
        seconds,
        has_own_unit: line.time.is_none(),
        server,
        voters: servers
            .into_iter()
            .map(LenientNumber::whole)
            .collect::<Result<_, _>>()?,
        outgoing: Vec::new(),
        kind: what,
        sent: sent.collect::<Result<_, String>>()?,
        state: line.state.map_or_else(
            || Ok(PartialServerState::default()),
            |state| state_of(state.value),
        )?,
    })
}

fn what_of(line: &Line<'_>, server: u64) -> Result<LoggedEventKind, String> {
    let Some(event) = &line.event else {
        return Ok(LoggedEventKind::Unknown);
    };
    Ok(match &**event {
        "start" => LoggedEventKind::Start,
        "crash" | "stop" => LoggedEventKind::Stop,
        "election_timeout" => LoggedEventKind::ElectionTimeout,
        "heartbeat_timeout" => LoggedEventKind::HeartbeatTimeout,
        "propose" => LoggedEventKind::Propose(line.command.clone().unwrap_or_else(|| "?".to_owned())),
        "state" => LoggedEventKind::Unknown,
        "receive" => {
            let (Some(from), Some(message)) = (line.from, line.message) else {
                return Err("`receive` needs `from` and `message`".to_owned());
            };
            LoggedEventKind::Receive(LoggedMessage {
                from: from.whole()?,
                to: server,
                key: key_of(message)?,
                rpc: read_message(message.get())?,
            })
        }
        "snapshot" => LoggedEventKind::Snapshot,
        other => {
            return Err(format!(
                "there is no event `{other}`. The events are start, crash, election_timeout, heartbeat_timeout, propose, snapshot, receive and state"
            ));
        }
    })
}

/// Returns a hash that is the same for the sender's and the receiver's line.
fn key_of(message: &RawValue) -> Result<u128, String> {
    let value: Value = serde_json::from_str(message.get()).map_err(|error| error.to_string())?;
    Ok(digest(&value.to_string()))
}

fn state_of(state: State<'_>) -> Result<PartialServerState, String> {
    let role = match state.role.as_deref().map(str::to_ascii_lowercase).as_deref() {
        None => None,
        Some("follower") => Some(RoleName::Follower),
        Some("candidate") => Some(RoleName::Candidate),
        Some("leader") => Some(RoleName::Leader),
        Some(other) => {
            return Err(format!(
                "`role` is {other}, but must be follower, candidate or leader"
            ));
        }
    };
    let whole = |number: Option<LenientNumber>| number.map(LenientNumber::whole).transpose();
    // Programs in Go often write -1 for `null`.
    let vote = state
        .voted_for
        .map(|vote| whole(vote.filter(|vote| vote.0 >= 0.0)));
    let log = state.log.map(|log| {
        let from = whole(state.log_from)?.map(LogIndex::new);
        if from == Some(LogIndex::GENESIS) {
            return Err("`log_from` is 0, but log indices start at 1".to_owned());
        }
        Ok(LoggedEntrySuffix {
            from,
            entries: read_log(log.get())?,
        })
    });
    let (next, matched) = (
        state.next_index.unwrap_or_default(),
        state.match_index.unwrap_or_default(),
    );
    let others = next.keys().chain(matched.keys()).copied();
    let progress = others.map(|id| {
        let index = |map: &BTreeMap<u64, LenientNumber>, missing| {
            map.get(&id).map_or(Ok(missing), |index| index.whole())
        };
        Ok((id, (index(&next, 1)?, index(&matched, 0)?)))
    });
    Ok(PartialServerState {
        role,
        term: whole(state.current_term)?,
        vote: vote.transpose()?,
        snapshot: whole(state.last_included_index)?.map(LogIndex::new),
        snapshot_term: whole(state.last_included_term)?.map(Term::new),
        log: log.transpose()?,
        commit: whole(state.commit_index)?,
        progress: progress.collect::<Result<_, String>>()?,
    })
}
