//! Reports of a server to observers such as `raft-play watch`.

use std::sync::Arc;

use axum::extract::{Query, State};
use bytes::Bytes;
use raft_consensus::Event;
use raft_consensus::types::{ClientRequest, Entry, Payload, SessionCommand};
use raft_play_files::recording::Report;
use serde::Deserialize;

use super::calls;
use super::failure::RequestError;
use super::http::HandlerState;
use super::store::Change;
use super::tags::BASE_KEY;

/// End of the last report.
#[derive(Deserialize)]
#[serde(rename = "After")]
pub(super) struct JournalCursor {
    #[serde(default)]
    after: u64,
    #[serde(default)]
    calls: u64,
}

/// The report is text in RON, like a recording.
pub(super) async fn journal(
    State(handler_state): State<Arc<HandlerState>>,
    Query(last): Query<JournalCursor>,
) -> Result<String, RequestError> {
    let mut journal = handler_state.server.journal(last.after).await?;
    if let Some(state) = &mut journal.state {
        state.log.iter_mut().for_each(put_into_words);
    }
    for step in &mut journal.steps {
        let entries = step.write.iter_mut().flat_map(|write| &mut write.append);
        entries.for_each(put_into_words);
        for event in &mut step.events {
            if let Event::PassedOn { request, .. } = event {
                match request {
                    ClientRequest::Propose(command)
                    | ClientRequest::ProposeIn(SessionCommand { command, .. }) => *command = words(command),
                    ClientRequest::OpenSession { .. }
                    | ClientRequest::CloseSession(_)
                    | ClientRequest::Read(_)
                    | ClientRequest::Reconfigure(_)
                    | ClientRequest::Transfer(_) => {}
                }
            }
        }
    }
    let (calls, next_call) = handler_state.calls.read(last.calls);
    let report = Report {
        journal,
        calls,
        next_call,
    };
    ron::to_string(&report).map_err(|error| {
        let status = axum::http::StatusCode::INTERNAL_SERVER_ERROR;
        RequestError::new(status, format!("internal error: {error}"))
    })
}

/// Replaces the bytes of a command by text such as `x=1`.
fn put_into_words(entry: &mut Entry) {
    // No client has sent this, and it changes no key that a client can see.
    if let Payload::Command(command) = &entry.payload
        && Change::decode(command).is_some_and(|change| change.key == BASE_KEY)
    {
        entry.payload = Payload::Noop;
    }

    if let Payload::Command(command) | Payload::SessionCommand(SessionCommand { command, .. }) =
        &mut entry.payload
    {
        *command = words(command);
    }
}

/// The end of a long value is missing, because the journal has only the beginning of a command.
fn words(command: &Bytes) -> Bytes {
    let Some(Change { key, value, .. }) = Change::decode(command) else {
        return Bytes::from_static("…".as_bytes());
    };
    if key == BASE_KEY {
        return Bytes::from_static(b"no-op");
    }
    let key = calls::text(&key);
    match value {
        Some(value) => format!("{key}={}", calls::text(&value)).into(),
        None => format!("delete {key}").into(),
    }
}
