//! Converts messages and log entries to and from JSON, with the field names of Figure 2.

use std::fmt::Write as _;

use bytes::Bytes;
use raft_consensus::types;
use raft_consensus::types::{Entry, LogIndex, LogPosition, Payload};
use raft_simulator::playground::Rpc;
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};

use super::fields::TypoCheckedObject;
use super::json::{JsonLineError, Number, deserialize_nullable, parse_json, to_json_string};

/// Formats a message as JSON, e.g. `{"type": "InstallSnapshotResponse", "term": 3}`.
pub(super) fn format_rpc(rpc: &Rpc) -> String {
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
            let entry_list = format_entries(entries.as_slice());
            format!(
                r#"{{"type": "{name}", "term": {term}, "leaderId": {}, "prevLogIndex": {}, "prevLogTerm": {}, "entries": [{entry_list}], "leaderCommit": {commit}}}"#,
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
            let conflict_fields = match conflict {
                Some(index) => format!(r#", "conflictIndex": {index}, "conflictTerm": null"#),
                None => String::new(),
            };
            format!(r#"{{"type": "{name}", "term": {term}, "success": {success}{conflict_fields}}}"#)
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
            to_json_string(data)
        ),
        Rpc::InstallSnapshotResponse { term } => format!(r#"{{"type": "{name}", "term": {term}}}"#),
    }
}

/// Formats entries as the contents of a JSON array, e.g.
/// `{"term": 1, "command": null}, {"term": 1, "command": "x=1"}`.
fn format_entries(entries: &[Entry]) -> String {
    let mut list = String::new();
    for entry in entries {
        let command = match &entry.payload {
            Payload::Command(command) => to_json_string(&String::from_utf8_lossy(command)),
            _ => "null".to_owned(),
        };
        let separator = if list.is_empty() { "" } else { ", " };
        let _ = write!(
            list,
            r#"{separator}{{"term": {}, "command": {command}}}"#,
            entry.term
        );
    }
    list
}

/// Parses a message, e.g. `{"type": "RequestVoteResponse", "term": 3, "voteGranted": true}`.
///
/// # Errors
///
/// Returns a description of what is wrong with the message.
pub(crate) fn parse_message_json(text: &str) -> Result<Rpc, String> {
    deserialize_rpc(text).map_err(JsonLineError::into_description)
}

/// Parses the entries of a log, e.g. `[{"term": 1, "command": "x=1"}]`.
///
/// # Errors
///
/// Returns a description of what is wrong with the entries.
pub(crate) fn parse_log_json(text: &str) -> Result<Vec<Entry>, String> {
    let entries: Vec<TypoCheckedObject<LogEntry>> =
        parse_json(text, " in `log`").map_err(JsonLineError::into_description)?;
    Ok(entries.into_iter().map(Entry::from).collect())
}

/// Parses the fields of a message that `T` has. Other fields are allowed, because programs can add
/// fields for each other.
fn parse_fields<'a, T: Deserialize<'a>>(text: &'a str) -> Result<T, JsonLineError> {
    let message: TypoCheckedObject<T> = parse_json(text, " in `message`")?;
    Ok(message.value)
}

/// Parses a message, e.g. `{"type": "RequestVoteResponse", "term": 3, "voteGranted": true}`.
pub(super) fn deserialize_rpc(text: &str) -> Result<Rpc, JsonLineError> {
    // Parse the text twice: first for the type, and then for the fields of that type.
    let MessageType { r#type: message_name } = parse_fields(text)?;
    Ok(match message_name {
        MessageName::RequestVote => {
            let request: RequestVote = parse_fields(text)?;
            Rpc::RequestVote {
                term: request.term.into(),
                candidate: request.candidate_id.into(),
                last: LogPosition::new(request.last_log_index.into(), request.last_log_term.into()),
            }
        }
        MessageName::RequestVoteResponse => {
            let RequestVoteResponse { term, vote_granted } = parse_fields(text)?;
            let term = term.into();
            Rpc::RequestVoteResponse { term, vote_granted }
        }
        MessageName::AppendEntries => {
            let request: AppendEntries = parse_fields(text)?;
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
            let response: AppendEntriesResponse = parse_fields(text)?;
            Rpc::AppendEntriesResponse {
                term: response.term.into(),
                success: response.success,
                conflict: response.conflict_index.map(LogIndex::from),
            }
        }
        MessageName::InstallSnapshot => {
            let request: InstallSnapshot = parse_fields(text)?;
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
            let InstallSnapshotResponse { term } = parse_fields(text)?;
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
    #[serde(deserialize_with = "deserialize_entries_or_null")]
    entries: Vec<TypoCheckedObject<LogEntry>>,
    leader_commit: Number,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct AppendEntriesResponse {
    term: Number,
    success: bool,
    conflict_index: Option<Number>,
    /// Only other programs use the value. The field is listed for the typo check.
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
    /// Optional, because the logs of other implementations do not contain the snapshot's data.
    data: Option<String>,
}

#[derive(Deserialize)]
struct InstallSnapshotResponse {
    term: Number,
}

#[derive(Deserialize)]
pub(super) struct LogEntry {
    term: Number,
    #[serde(deserialize_with = "deserialize_nullable")]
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

/// Deserializes a list of entries. Some languages, such as Go, write an empty list as `null`.
pub(super) fn deserialize_entries_or_null<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<TypoCheckedObject<LogEntry>>, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}
