//! The lines of the protocol: events as JSON, and JSON as answers.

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
use super::json::{JsonLineError, Number, null_or, quoted, read};
use super::message::{LogEntry, list_or_null, message_of, text_of_rpc};

/// The log that a program has reported.
#[derive(Clone, Debug, Default)]
pub(super) struct ReportedLog {
    /// Last entry that the snapshot covers.
    base: LogPosition,
    /// The entries after it.
    entries: Vec<Entry>,
}

impl ReportedLog {
    /// Returns the approximate size in memory, in bytes. The contents of entries are shared.
    pub(super) fn weight(&self) -> u64 {
        size_of_val(&*self.entries) as u64
    }
}

/// Returns the name of an event. `now` is the time, if the program has a clock.
pub(super) fn name_of(event: &ProgramEvent, now: Option<Duration>) -> &'static str {
    match (event, now) {
        (ProgramEvent::HeartbeatTimeout, Some(_)) => "wake",
        _ => event.name(),
    }
}

/// Returns the line for an event. `now` is the time, if the program has a clock.
pub(super) fn line_at(event: &ProgramEvent, now: Option<Duration>) -> String {
    let Some(now) = now.map(|now| now.as_micros()) else {
        return line_of(event);
    };
    match event {
        ProgramEvent::HeartbeatTimeout => format!(r#"{{"event": "wake", "now": {now}}}"#),
        _ => format!(r#"{{"now": {now}, {}"#, &line_of(event)[1..]),
    }
}

/// Returns the line for an event, without a line break.
fn line_of(event: &ProgramEvent) -> String {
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
            format!(r#"{{"event": "propose", "command": {}}}"#, quoted(command))
        }
        ProgramEvent::Snapshot { last, data } => format!(
            r#"{{"event": "snapshot", "lastIncludedIndex": {last}, "data": {}}}"#,
            quoted(data)
        ),
        ProgramEvent::Request {
            from,
            request_id,
            message,
        } => format!(
            r#"{{"event": "receive", "from": {}, "request_id": {request_id}, "message": {}}}"#,
            from.number(),
            text_of(message)
        ),
        ProgramEvent::Response {
            from,
            message,
            request,
        } => format!(
            r#"{{"event": "receive", "from": {}, "message": {}, "request": {}}}"#,
            from.number(),
            text_of(message),
            text_of(request)
        ),
    }
}

fn text_of(message: &MessageBody) -> Cow<'_, str> {
    match message {
        MessageBody::Text(text) => Cow::Borrowed(text),
        MessageBody::Rpc(rpc) => Cow::Owned(text_of_rpc(rpc)),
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

/// Asks a program for its complete state.
pub(super) const DUMP: &str = r#"{"event": "dump"}"#;

/// Returns the line that returns a program to the state of a dump.
pub(super) fn restoring(dump: &str) -> String {
    format!(r#"{{"event": "restore", "dump": {dump}}}"#)
}

/// Reads the line that answers [`DUMP`].
///
/// # Errors
///
/// Says what is wrong with the line. The subject of the sentence is missing.
pub(super) fn dump_of(line: &str) -> Result<Arc<str>, String> {
    #[derive(Deserialize)]
    struct DumpLine<'a> {
        #[serde(borrow)]
        dump: &'a RawValue,
    }
    let answer: TypoCheckedObject<DumpLine<'_>> =
        read(line, "").map_err(|error| error.explain("dump", line))?;
    Ok(Arc::from(answer.value.dump.get()))
}

/// Checks the line that answers `restore`. It can be any JSON object.
///
/// # Errors
///
/// Says what is wrong with the line. The subject of the sentence is missing.
pub(super) fn check_restored(line: &str) -> Result<(), String> {
    #[derive(Deserialize)]
    struct RestoreLine {}
    let RestoreLine {} = read(line, "").map_err(|error| error.explain("restore", line))?;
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
    #[serde(deserialize_with = "null_or")]
    voted_for: Option<Number>,
    last_included_index: Option<Number>,
    last_included_term: Option<Number>,
    #[serde(rename = "log_from")]
    log_from: Option<Number>,
    #[serde(deserialize_with = "list_or_null")]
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
    /// Forgets the entries that a new snapshot covers. If the log differs from the snapshot, it
    /// forgets all entries.
    fn begin_after(&mut self, base: LogPosition) -> Result<(), JsonLineError> {
        if base.index < self.base.index {
            return Err(JsonLineError::wrong(format!(
                "`lastIncludedIndex` is {}, but was {} in the last answer. Report it in every answer",
                base.index, self.base.index
            )));
        }
        let covered = usize::try_from(base.index.since(self.base.index)).unwrap_or(usize::MAX);
        if let Some(last) = covered.checked_sub(1) {
            match self.entries.get(last) {
                Some(entry) if entry.term == base.term => drop(self.entries.drain(..covered)),
                _ => self.entries.clear(),
            }
        }
        self.base = base;
        Ok(())
    }
}

/// Reads the line that answers an event. `log` is the log of the previous answer, and becomes that
/// of this answer.
///
/// # Errors
///
/// Says what is wrong with the line. The subject of the sentence is missing.
pub(super) fn answer_at(
    (event, now): (&ProgramEvent, Option<Duration>),
    line: &str,
    log: &mut ReportedLog,
) -> Result<ParsedProgramAnswer, String> {
    let explain = |error: JsonLineError| error.explain(name_of(event, now), line);
    let answer: TypoCheckedObject<AnswerLine<'_>> = read(line, "").map_err(explain)?;
    let state = answer.value.state;
    let state = state.ok_or_else(|| explain(JsonLineError::wrong("there is no `state`")))?;
    // A state can have more fields, for example the program's other variables.
    let state: TypoCheckedObject<State> = read(state.get(), " in `state`").map_err(explain)?;
    let answer = only_known(answer).map_err(explain)?;
    let messages = answer.send.unwrap_or_default().into_iter().map(|sent| {
        let sent = only_known(sent)?;
        Ok(ProgramMessage {
            to: sent.to.into(),
            reply_to: sent.reply_to,
            rpc: message_of(sent.message.get())?,
            text: Arc::from(sent.message.get()),
        })
    });
    let send = messages.collect::<Result<_, _>>().map_err(explain)?;
    let is_start = matches!(event, ProgramEvent::Start { .. });
    let state = reported(state.value, log, is_start).map_err(explain)?;
    let supports = answer.supports.unwrap_or_default();
    let has_clock = now.is_some() || is_start && supports.contains(&Feature::Clock);
    if has_clock && answer.timers.is_some() || !has_clock && answer.wake_at.is_some() {
        let what =
            "a program has `wake_at` if its answer to `start` supports \"clock\", and otherwise `timers`";
        return Err(explain(JsonLineError::wrong(what)));
    }
    let timers = answer.timers.map(only_known).transpose().map_err(explain)?;
    let Timers { election, heartbeat } = timers.unwrap_or_default();
    let mut clock = ProgramClock::default();
    clock.wake_at = answer.wake_at.map(|at| Duration::from_micros(at.0));
    clock.accepts_later = has_clock && answer.accepted.is_some_and(|text| text.get() == r#""later""#);
    let accepted = answer.accepted.filter(|_| !clock.accepts_later);
    let accepted = accepted.map(|text| read(text.get(), " in `accepted`").and_then(only_known::<Accepted>));
    let accepted = accepted.transpose().map_err(explain)?;
    let answer = ProgramAnswer {
        send,
        election: election.map(TimerChange::from),
        heartbeat: heartbeat.map(TimerChange::from),
        save: answer.save.map(|value| Arc::from(value.get())),
        state,
        accepted: accepted.map(|Accepted { index, term }| LogPosition::new(index.into(), term.into())),
        takes_snapshots: supports.contains(&Feature::Snapshots),
        can_dump: supports.contains(&Feature::Dump),
        printed: Vec::new(),
    };
    Ok(ParsedProgramAnswer {
        answer,
        clock: has_clock.then_some(clock),
        is_for_labrpc: supports.contains(&Feature::Labrpc),
    })
}

/// Returns a part of an answer that has no unknown fields. They would have no effect.
fn only_known<T>(part: TypoCheckedObject<T>) -> Result<T, JsonLineError> {
    let field = part.unknown().first().map(|name| format!("\"{name}\""));
    part.only_known()
        .map_err(|what| JsonLineError::Wrong(what, field))
}

/// Converts a reported state. Only the changed end of the log is kept, because most programs report
/// the whole log every time.
fn reported(state: State, log: &mut ReportedLog, is_start: bool) -> Result<ReportedState, JsonLineError> {
    if is_start {
        *log = ReportedLog::default();
    }
    let index = state.last_included_index.map(LogIndex::from);
    let term = state.last_included_term.map(Term::from);
    log.begin_after(LogPosition::new(
        index.unwrap_or_default(),
        term.unwrap_or_default(),
    ))?;
    let (entries, first) = (&mut log.entries, log.base.index.next());
    let from = state.log_from.map_or(first, LogIndex::from);
    let known = from.number().checked_sub(first.number());
    let known = known.and_then(|known| usize::try_from(known).ok());
    let Some(known) = known.filter(|known| *known <= entries.len()) else {
        return Err(JsonLineError::wrong(if is_start {
            "the answer to `start` must contain the whole log, so leave out `log_from`".to_owned()
        } else {
            format!(
                "`log_from` is {from}, but the log of the last answer ends with entry {}",
                log.base.index.number() + entries.len() as u64
            )
        }));
    };
    let mut end: Vec<Entry> = state.log.into_iter().map(Entry::from).collect();
    let same = end.iter().zip(&entries[known..]);
    let same = same.take_while(|(new, old)| new == old).count();
    end.drain(..same);
    entries.truncate(known + same);
    entries.extend(end.iter().cloned());
    let first = LogIndex::new(first.number() + (known + same) as u64);
    let (next, matched) = (
        state.next_index.unwrap_or_default(),
        state.match_index.unwrap_or_default(),
    );
    let others = next.keys().chain(matched.keys());
    let progress = others.map(|id| {
        let index = |map: &BTreeMap<u64, Number>, missing| map.get(id).map_or(missing, |index| index.0);
        let progress = (LogIndex::new(index(&next, 1)), LogIndex::new(index(&matched, 0)));
        (NodeId::new(*id), progress)
    });
    Ok(ReportedState {
        role: match state.role {
            Role::Follower => RoleName::Follower,
            Role::Candidate => RoleName::Candidate,
            Role::Leader => RoleName::Leader,
        },
        term: state.current_term.into(),
        vote: state.voted_for.map(NodeId::from),
        base: log.base,
        log_end: types::Entries::new(first, end),
        commit: state.commit_index.into(),
        progress: progress.collect(),
    })
}

#[cfg(test)]
mod tests;
