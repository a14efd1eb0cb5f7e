//! Messages and log entries as JSON, in the words of Figure 2.

use std::fmt::Write as _;

use bytes::Bytes;
use raft_consensus::types;
use raft_consensus::types::{Entry, LogIndex, LogPosition, Payload};
use raft_simulator::playground::Rpc;
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};

use super::fields::TypoCheckedObject;
use super::json::{JsonLineError, Number, null_or, quoted, read};

pub(super) fn text_of_rpc(rpc: &Rpc) -> String {
    let name = rpc.name();
    match rpc {
        Rpc::RequestVote {
            term,
            candidate,
            last,
        } => format!(
            r#"{{"type": "{name}", "term": {term}, "candidateId": {}, "lastLogIndex": {}, "lastLogTerm": {}}}"#,
            candidate.number(),
            last.index,
            last.term
        ),
        Rpc::RequestVoteResponse { term, vote_granted } => {
            format!(r#"{{"type": "{name}", "term": {term}, "voteGranted": {vote_granted}}}"#)
        }
        Rpc::AppendEntries {
            term,
            leader,
            previous,
            entries,
            commit,
        } => {
            let mut list = String::new();
            for entry in entries.as_slice() {
                let command = match &entry.payload {
                    Payload::Command(command) => quoted(&String::from_utf8_lossy(command)),
                    _ => "null".to_owned(),
                };
                let comma = if list.is_empty() { "" } else { ", " };
                let _ = write!(list, r#"{comma}{{"term": {}, "command": {command}}}"#, entry.term);
            }
            format!(
                r#"{{"type": "{name}", "term": {term}, "leaderId": {}, "prevLogIndex": {}, "prevLogTerm": {}, "entries": [{list}], "leaderCommit": {commit}}}"#,
                leader.number(),
                previous.index,
                previous.term
            )
        }
        Rpc::AppendEntriesResponse {
            term,
            success,
            conflict,
        } => {
            let conflict =
                conflict.map(|index| format!(r#", "conflictIndex": {index}, "conflictTerm": null"#));
            let conflict = conflict.unwrap_or_default();
            format!(r#"{{"type": "{name}", "term": {term}, "success": {success}{conflict}}}"#)
        }
        Rpc::InstallSnapshot {
            term,
            leader,
            last,
            data,
        } => format!(
            r#"{{"type": "{name}", "term": {term}, "leaderId": {}, "lastIncludedIndex": {}, "lastIncludedTerm": {}, "data": {}}}"#,
            leader.number(),
            last.index,
            last.term,
            quoted(data)
        ),
        Rpc::InstallSnapshotResponse { term } => format!(r#"{{"type": "{name}", "term": {term}}}"#),
    }
}

/// Reads a message.
///
/// # Errors
///
/// Says what is wrong with it.
pub(crate) fn read_message(text: &str) -> Result<Rpc, String> {
    message_of(text).map_err(JsonLineError::into_text)
}

/// Reads the entries of a log.
///
/// # Errors
///
/// Says what is wrong with them.
pub(crate) fn read_log(text: &str) -> Result<Vec<Entry>, String> {
    let entries: Vec<TypoCheckedObject<LogEntry>> =
        read(text, " in `log`").map_err(JsonLineError::into_text)?;
    Ok(entries.into_iter().map(Entry::from).collect())
}

/// Reads a message. Programs can add fields for each other.
pub(super) fn message_of(text: &str) -> Result<Rpc, JsonLineError> {
    fn fields<'a, T: Deserialize<'a>>(text: &'a str) -> Result<T, JsonLineError> {
        read(text, " in `message`").map(|message: TypoCheckedObject<T>| message.value)
    }
    let MessageType { r#type } = fields(text)?;
    Ok(match r#type {
        MessageName::RequestVote => {
            let request: RequestVote = fields(text)?;
            Rpc::RequestVote {
                term: request.term.into(),
                candidate: request.candidate_id.into(),
                last: LogPosition::new(request.last_log_index.into(), request.last_log_term.into()),
            }
        }
        MessageName::RequestVoteResponse => {
            let RequestVoteResponse { term, vote_granted } = fields(text)?;
            let term = term.into();
            Rpc::RequestVoteResponse { term, vote_granted }
        }
        MessageName::AppendEntries => {
            let request: AppendEntries = fields(text)?;
            let previous = LogPosition::new(request.prev_log_index.into(), request.prev_log_term.into());
            let entries: Vec<Entry> = request.entries.into_iter().map(Entry::from).collect();
            Rpc::AppendEntries {
                term: request.term.into(),
                leader: request.leader_id.into(),
                previous,
                entries: types::Entries::new(previous.index.next(), entries),
                commit: request.leader_commit.into(),
            }
        }
        MessageName::AppendEntriesResponse => {
            let response: AppendEntriesResponse = fields(text)?;
            Rpc::AppendEntriesResponse {
                term: response.term.into(),
                success: response.success,
                conflict: response.conflict_index.map(LogIndex::from),
            }
        }
        MessageName::InstallSnapshot => {
            let request: InstallSnapshot = fields(text)?;
            let last = LogPosition::new(
                request.last_included_index.into(),
                request.last_included_term.into(),
            );
            Rpc::InstallSnapshot {
                term: request.term.into(),
                leader: request.leader_id.into(),
                last,
                data: request.data.unwrap_or_default().into(),
            }
        }
        MessageName::InstallSnapshotResponse => {
            let InstallSnapshotResponse { term } = fields(text)?;
            Rpc::InstallSnapshotResponse { term: term.into() }
        }
    })
}

#[derive(Deserialize)]
struct MessageType {
    r#type: MessageName,
}

#[derive(Deserialize)]
enum MessageName {
    RequestVote,
    RequestVoteResponse,
    AppendEntries,
    AppendEntriesResponse,
    InstallSnapshot,
    InstallSnapshotResponse,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct RequestVote {
    term: Number,
    candidate_id: Number,
    last_log_index: Number,
    last_log_term: Number,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct RequestVoteResponse {
    term: Number,
    vote_granted: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct AppendEntries {
    term: Number,
    leader_id: Number,
    prev_log_index: Number,
    prev_log_term: Number,
    #[serde(deserialize_with = "list_or_null")]
    entries: Vec<TypoCheckedObject<LogEntry>>,
    leader_commit: Number,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct AppendEntriesResponse {
    term: Number,
    success: bool,
    conflict_index: Option<Number>,
    /// Only programs use it.
    #[serde(rename = "conflictTerm")]
    _conflict_term: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct InstallSnapshot {
    term: Number,
    leader_id: Number,
    last_included_index: Number,
    last_included_term: Number,
    /// Logs of other implementations do not contain it.
    data: Option<String>,
}

#[derive(Deserialize)]
struct InstallSnapshotResponse {
    term: Number,
}

#[derive(Deserialize)]
pub(super) struct LogEntry {
    term: Number,
    #[serde(deserialize_with = "null_or")]
    command: Option<String>,
}

impl From<TypoCheckedObject<LogEntry>> for Entry {
    fn from(entry: TypoCheckedObject<LogEntry>) -> Self {
        let LogEntry { term, command } = entry.value;
        Self {
            term: term.into(),
            payload: match command {
                Some(command) => Payload::Command(Bytes::from(command)),
                None => Payload::Noop,
            },
        }
    }
}

/// Reads a list. Some languages, such as Go, write an empty one as `null`.
pub(super) fn list_or_null<'de, D: Deserializer<'de>>(
    value: D,
) -> Result<Vec<TypoCheckedObject<LogEntry>>, D::Error> {
    Ok(Option::deserialize(value)?.unwrap_or_default())
}
