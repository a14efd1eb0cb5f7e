//! Formats events as JSON lines for a program, and parses the lines with which it answers.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::types::{Entry, LogIndex, LogPosition, NodeId, Term};
use raft_consensus::{RoleName, TimerChange, types};
use raft_simulator::playground::{
    MessageBody, ProgramAnswer, ProgramClock, ProgramEvent, ProgramMessage, ReportedState,
};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::fields::TypoCheckedObject;
use super::json::{JsonLineError, Number, deserialize_nullable, parse_json, to_json_string};
use super::message::{LogEntry, deserialize_entries_or_null, deserialize_rpc, format_rpc};

/// The log that a program has reported.
#[derive(Clone, Debug, Default)]
pub(super) struct ReportedLog {
    /// Last entry that the snapshot covers.
    base: LogPosition,
    /// The entries after it.
    entries: Vec<Entry>,
}

impl ReportedLog {
    /// Returns the approximate size in memory, without the entries' payloads, which are shared.
    pub(super) fn size_in_bytes(&self) -> u64 {
        size_of_val(&*self.entries) as u64
    }
}

/// Returns the name under which a program receives `event`, e.g. `election_timeout`. `now` is
/// `Some` if the program has its own clock.
pub(super) fn event_name(event: &ProgramEvent, now: Option<Duration>) -> &'static str {
    match (event, now) {
        // The simulator uses the heartbeat timer to wake a program that has a clock.
        (ProgramEvent::HeartbeatTimeout, Some(_)) => "wake",
        _ => event.name(),
    }
}

/// Formats an event as a line of JSON, e.g. `{"now": 2500, "event": "propose", "command": "x"}`.
/// `now` is `Some` if the program has its own clock.
pub(super) fn format_event(event: &ProgramEvent, now: Option<Duration>) -> String {
    let Some(now) = now else {
        return format_untimed_event(event);
    };

    let micros = now.as_micros();
    if matches!(event, ProgramEvent::HeartbeatTimeout) {
        return format!(r#"{{"event": "wake", "now": {micros}}}"#);
    }

    // Insert `now` as the first field of the object.
    let untimed_line = format_untimed_event(event);
    let after_opening_brace = &untimed_line[1..];
    format!(r#"{{"now": {micros}, {after_opening_brace}"#)
}

/// Formats an event as JSON, without a time or a line break, e.g. `{"event": "election_timeout"}`.
fn format_untimed_event(event: &ProgramEvent) -> String {
    match event {
        ProgramEvent::Start { id, servers, saved } => {
            let servers: Vec<String> = servers.iter().map(|server| server.number().to_string()).collect();
            format!(
                r#"{{"event": "start", "id": {}, "servers": [{}], "saved": {}}}"#,
                id.number(),
                servers.join(", "),
                saved.as_deref().unwrap_or("null")
            )
        }
        ProgramEvent::ElectionTimeout => r#"{"event": "election_timeout"}"#.to_owned(),
        ProgramEvent::HeartbeatTimeout => r#"{"event": "heartbeat_timeout"}"#.to_owned(),
        ProgramEvent::Propose { command } => {
            format!(
                r#"{{"event": "propose", "command": {}}}"#,
                to_json_string(command)
            )
        }
        ProgramEvent::Snapshot { last, data } => format!(
            r#"{{"event": "snapshot", "lastIncludedIndex": {last}, "data": {}}}"#,
            to_json_string(data)
        ),
        ProgramEvent::Request {
            from,
            request_id,
            message,
        } => format!(
            r#"{{"event": "receive", "from": {}, "request_id": {request_id}, "message": {}}}"#,
            from.number(),
            format_message_body(message)
        ),
        ProgramEvent::Response {
            from,
            message,
            request,
        } => format!(
            r#"{{"event": "receive", "from": {}, "message": {}, "request": {}}}"#,
            from.number(),
            format_message_body(message),
            format_message_body(request)
        ),
    }
}

/// Returns a message as JSON. A message from another program is passed on unchanged.
fn format_message_body(message: &MessageBody) -> Cow<'_, str> {
    match message {
        MessageBody::Text(text) => Cow::Borrowed(text),
        MessageBody::Rpc(rpc) => Cow::Owned(format_rpc(rpc)),
    }
}

#[derive(Deserialize)]
struct AnswerLine<'a> {
    #[serde(borrow)]
    send: Option<Vec<TypoCheckedObject<SentLine<'a>>>>,
    timers: Option<TypoCheckedObject<Timers>>,
    #[serde(borrow)]
    save: Option<&'a RawValue>,
    #[serde(borrow)]
    state: Option<&'a RawValue>,
    #[serde(borrow)]
    accepted: Option<&'a RawValue>,
    supports: Option<Vec<Feature>>,
    wake_at: Option<Number>,
}

/// An answer, with the parts of the protocol that [`ProgramAnswer`] does not have.
#[derive(Debug)]
pub(super) struct ParsedProgramAnswer {
    pub(super) answer: ProgramAnswer,
    pub(super) clock: Option<ProgramClock>,
    /// True if the program was written for the network of the Go lab.
    pub(super) is_for_labrpc: bool,
}

/// An optional part of the protocol.
#[derive(PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Feature {
    Snapshots,
    Dump,
    Clock,
    Labrpc,
}

/// The line that asks a program for its complete state.
pub(super) const DUMP_EVENT: &str = r#"{"event": "dump"}"#;

/// Formats the line that resets a program to the state in `dump`, e.g.
/// `{"event": "restore", "dump": {"role": "leader"}}`.
pub(super) fn format_restore_event(dump: &str) -> String {
    format!(r#"{{"event": "restore", "dump": {dump}}}"#)
}

/// Parses the answer to [`DUMP_EVENT`], e.g. `{"dump": {"role": "leader"}}`, and returns the JSON
/// text of the dump.
///
/// # Errors
///
/// As for [`parse_answer`].
pub(super) fn parse_dump_answer(line: &str) -> Result<Arc<str>, String> {
    #[derive(Deserialize)]
    struct DumpLine<'a> {
        #[serde(borrow)]
        dump: &'a RawValue,
    }

    let answer: TypoCheckedObject<DumpLine<'_>> =
        parse_json(line, "").map_err(|error| error.describe_invalid_answer("dump", line))?;
    Ok(Arc::from(answer.value.dump.get()))
}

/// Checks the answer to `restore`. It can be any JSON object, e.g. `{}`.
///
/// # Errors
///
/// As for [`parse_answer`].
pub(super) fn check_restore_answer(line: &str) -> Result<(), String> {
    #[derive(Deserialize)]
    struct RestoreLine {}

    let RestoreLine {} =
        parse_json(line, "").map_err(|error| error.describe_invalid_answer("restore", line))?;
    Ok(())
}

#[derive(Deserialize)]
struct SentLine<'a> {
    to: Number,
    reply_to: Option<u64>,
    #[serde(borrow)]
    message: &'a RawValue,
}

#[derive(Default, Deserialize)]
struct Timers {
    election: Option<Change>,
    heartbeat: Option<Change>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Change {
    Restart,
    Stop,
}

impl From<Change> for TimerChange {
    fn from(change: Change) -> Self {
        match change {
            Change::Restart => Self::Restart,
            Change::Stop => Self::Stop,
        }
    }
}

#[derive(Deserialize)]
struct Accepted {
    index: Number,
    term: Number,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct State {
    role: Role,
    current_term: Number,
    #[serde(deserialize_with = "deserialize_nullable")]
    voted_for: Option<Number>,
    last_included_index: Option<Number>,
    last_included_term: Option<Number>,
    #[serde(rename = "log_from")]
    log_from: Option<Number>,
    #[serde(deserialize_with = "deserialize_entries_or_null")]
    log: Vec<TypoCheckedObject<LogEntry>>,
    commit_index: Number,
    next_index: Option<BTreeMap<u64, Number>>,
    match_index: Option<BTreeMap<u64, Number>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Role {
    Follower,
    Candidate,
    Leader,
}

impl ReportedLog {
    /// Discards the entries that a snapshot covers. `base` is the snapshot's last entry. If the log
    /// lacks that entry, all entries are discarded (Figure 13).
    fn compact_through(&mut self, base: LogPosition) -> Result<(), JsonLineError> {
        if base.index < self.base.index {
            return Err(JsonLineError::from_description(format!(
                "`lastIncludedIndex` is {}, but was {} in the last answer. Report it in every answer",
                base.index, self.base.index
            )));
        }

        let covered_count = usize::try_from(base.index.since(self.base.index)).unwrap_or(usize::MAX);
        if covered_count > 0 {
            let last_covered = self.entries.get(covered_count - 1);
            if last_covered.is_some_and(|entry| entry.term == base.term) {
                self.entries.drain(..covered_count);
            } else {
                self.entries.clear();
            }
        }

        self.base = base;
        Ok(())
    }

    /// Returns the number of entries between the snapshot and `index`. Returns `None` if `index` is
    /// in the snapshot, or if an entry at `index` would leave a gap in the log.
    fn count_entries_before(&self, index: LogIndex) -> Option<usize> {
        let first_index = self.base.index.next();
        let count = index.number().checked_sub(first_index.number())?;
        usize::try_from(count)
            .ok()
            .filter(|count| *count <= self.entries.len())
    }

    /// Keeps the first `kept_count` entries, and replaces the rest with `new_entries`. Returns the
    /// new end of the log, starting at the first entry that has changed.
    fn replace_suffix(&mut self, kept_count: usize, mut new_entries: Vec<Entry>) -> types::Entries {
        let matching_count = new_entries
            .iter()
            .zip(&self.entries[kept_count..])
            .take_while(|(new, old)| new == old)
            .count();
        new_entries.drain(..matching_count);

        let unchanged_count = kept_count + matching_count;
        self.entries.truncate(unchanged_count);
        self.entries.extend(new_entries.iter().cloned());

        let first_changed = LogIndex::new(self.base.index.next().number() + unchanged_count as u64);
        types::Entries::new(first_changed, new_entries)
    }
}

/// Parses a program's answer to `event`, e.g. `{"timers": {"election": "restart"}, "state": {…}}`.
///
/// `now` is `Some` if the program has its own clock. `log` holds the log of the previous answer,
/// and is updated to the log of this answer.
///
/// # Errors
///
/// Returns what is wrong with the line, as the continuation of a sentence such as "S1's program".
pub(super) fn parse_answer(
    event: &ProgramEvent,
    now: Option<Duration>,
    line: &str,
    log: &mut ReportedLog,
) -> Result<ParsedProgramAnswer, String> {
    let is_start = matches!(event, ProgramEvent::Start { .. });
    deserialize_answer(line, log, is_start, now.is_some())
        .map_err(|error| error.describe_invalid_answer(event_name(event, now), line))
}

/// Parses and validates the line of an answer, and updates `log`. `is_start` is true if the line
/// answers `start`. `event_has_time` is true if the program has already declared a clock.
fn deserialize_answer(
    line: &str,
    log: &mut ReportedLog,
    is_start: bool,
    event_has_time: bool,
) -> Result<ParsedProgramAnswer, JsonLineError> {
    let answer: TypoCheckedObject<AnswerLine<'_>> = parse_json(line, "")?;
    let Some(state_json) = answer.value.state else {
        return Err(JsonLineError::from_description("there is no `state`"));
    };
    // Unlike the answer, the state can have unknown fields, e.g. the program's other variables.
    let state: TypoCheckedObject<State> = parse_json(state_json.get(), " in `state`")?;
    let answer = reject_unknown_fields(answer)?;

    let sent_lines = answer.send.unwrap_or_default().into_iter();
    let messages = sent_lines.map(parse_sent_message).collect::<Result<_, _>>()?;
    let state = apply_reported_state(state.value, log, is_start)?;

    // A program either has its own clock or uses the simulator's timers.
    let features = answer.supports.unwrap_or_default();
    let has_clock = event_has_time || (is_start && features.contains(&Feature::Clock));
    let has_wrong_timing_field = if has_clock {
        answer.timers.is_some()
    } else {
        answer.wake_at.is_some()
    };
    if has_wrong_timing_field {
        return Err(JsonLineError::from_description(
            "a program has `wake_at` if its answer to `start` supports \"clock\", and otherwise `timers`",
        ));
    }
    let timers = match answer.timers {
        Some(timers) => reject_unknown_fields(timers)?,
        None => Timers::default(),
    };

    // Only a program with a clock may postpone its decision about a proposal.
    let accepts_later = has_clock && answer.accepted.is_some_and(|json| json.get() == r#""later""#);
    let accepted = match answer.accepted {
        Some(json) if !accepts_later => Some(parse_accepted_position(json.get())?),
        _ => None,
    };

    let mut clock = ProgramClock::default();
    clock.wake_at = answer.wake_at.map(|Number(micros)| Duration::from_micros(micros));
    clock.accepts_later = accepts_later;

    Ok(ParsedProgramAnswer {
        answer: ProgramAnswer {
            send: messages,
            election: timers.election.map(TimerChange::from),
            heartbeat: timers.heartbeat.map(TimerChange::from),
            save: answer.save.map(|json| Arc::from(json.get())),
            state,
            accepted,
            takes_snapshots: features.contains(&Feature::Snapshots),
            can_dump: features.contains(&Feature::Dump),
            printed: Vec::new(),
        },
        clock: has_clock.then_some(clock),
        is_for_labrpc: features.contains(&Feature::Labrpc),
    })
}

/// Parses the message in an element of an answer's `send`, e.g. `{"to": 2, "message": {…}}`.
fn parse_sent_message(sent_line: TypoCheckedObject<SentLine<'_>>) -> Result<ProgramMessage, JsonLineError> {
    let SentLine {
        to,
        reply_to,
        message,
    } = reject_unknown_fields(sent_line)?;
    Ok(ProgramMessage {
        to: to.into(),
        reply_to,
        rpc: deserialize_rpc(message.get())?,
        text: Arc::from(message.get()),
    })
}

/// Parses the `accepted` field of an answer, e.g. `{"index": 4, "term": 3}`.
fn parse_accepted_position(text: &str) -> Result<LogPosition, JsonLineError> {
    let object = parse_json(text, " in `accepted`")?;
    let Accepted { index, term } = reject_unknown_fields(object)?;
    Ok(LogPosition::new(index.into(), term.into()))
}

/// Returns the value of `object`, or an error if it has an unknown field. Such a field would
/// silently have no effect.
fn reject_unknown_fields<T>(object: TypoCheckedObject<T>) -> Result<T, JsonLineError> {
    let quoted_field_name = object
        .unknown_field_names()
        .first()
        .map(|name| format!("\"{name}\""));
    object
        .require_no_unknown_fields()
        .map_err(|description| JsonLineError::InvalidContent {
            description,
            text_up_to_error: quoted_field_name,
        })
}

/// Updates `log` from the `state` of an answer, and converts the state for the simulator.
///
/// The result contains only the changed end of the log, because most programs report their whole
/// log in every answer.
fn apply_reported_state(
    state: State,
    log: &mut ReportedLog,
    is_start: bool,
) -> Result<ReportedState, JsonLineError> {
    if is_start {
        *log = ReportedLog::default();
    }

    let snapshot_index = state.last_included_index.map(LogIndex::from).unwrap_or_default();
    let snapshot_term = state.last_included_term.map(Term::from).unwrap_or_default();
    log.compact_through(LogPosition::new(snapshot_index, snapshot_term))?;

    // The entries before `log_from` are unchanged since the previous answer.
    let log_from = state.log_from.map_or(log.base.index.next(), LogIndex::from);
    let Some(kept_count) = log.count_entries_before(log_from) else {
        let description = if log_from.number() == 0 {
            "`log_from` is 0, but log indices start at 1".to_owned()
        } else if log_from <= log.base.index {
            format!(
                "`log_from` is {log_from}, but the snapshot covers the entries up to {}",
                log.base.index
            )
        } else if is_start {
            "the answer to `start` must contain the whole log, so leave out `log_from`".to_owned()
        } else {
            let last_index = log.base.index.number() + log.entries.len() as u64;
            format!("`log_from` is {log_from}, but the log of the last answer ends with entry {last_index}")
        };
        return Err(JsonLineError::from_description(description));
    };
    let new_entries = state.log.into_iter().map(Entry::from).collect();
    let log_end = log.replace_suffix(kept_count, new_entries);

    let next_indices = state.next_index.unwrap_or_default();
    let match_indices = state.match_index.unwrap_or_default();
    Ok(ReportedState {
        role: match state.role {
            Role::Follower => RoleName::Follower,
            Role::Candidate => RoleName::Candidate,
            Role::Leader => RoleName::Leader,
        },
        term: state.current_term.into(),
        vote: state.voted_for.map(NodeId::from),
        base: log.base,
        log_end,
        commit: state.commit_index.into(),
        progress: pair_next_and_match_indices(&next_indices, &match_indices),
    })
}

/// Returns `(nextIndex, matchIndex)` for each server that is in either map. A missing index gets
/// the value for an empty log.
fn pair_next_and_match_indices(
    next_indices: &BTreeMap<u64, Number>,
    match_indices: &BTreeMap<u64, Number>,
) -> BTreeMap<NodeId, (LogIndex, LogIndex)> {
    let mut progress = BTreeMap::new();
    for server in next_indices.keys().chain(match_indices.keys()) {
        let next_index = next_indices.get(server).copied().unwrap_or(Number(1));
        let match_index = match_indices.get(server).copied().unwrap_or(Number(0));
        progress.insert(NodeId::new(*server), (next_index.into(), match_index.into()));
    }
    progress
}

#[cfg(test)]
mod tests;
