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

/// Where the observer's previous report ended: `after` in the journal, and `calls` in the client calls.
#[derive(Deserialize)]
#[serde(rename = "After")]
pub(super) struct JournalCursor {
    #[serde(default)]
    after: u64,
    #[serde(default)]
    calls: u64,
}

/// Handles `GET /journal`. The report is text in RON, like a recording.
pub(super) async fn handle_journal_request(
    State(handler_state): State<Arc<HandlerState>>,
    Query(cursor): Query<JournalCursor>,
) -> Result<String, RequestError> {
    let mut journal = handler_state.server.journal(cursor.after).await?;

    if let Some(state) = &mut journal.state {
        state.log.iter_mut().for_each(make_entry_readable);
    }
    for step in &mut journal.steps {
        let entries = step.write.iter_mut().flat_map(|write| &mut write.append);
        entries.for_each(make_entry_readable);
        step.events.iter_mut().for_each(make_event_readable);
    }

    let (calls, next_call) = handler_state.calls.read_calls_and_keep_recording(cursor.calls);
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

/// Replaces the bytes of a forwarded command by text such as `x=1`.
fn make_event_readable(event: &mut Event) {
    let Event::PassedOn { request, .. } = event else {
        return;
    };
    match request {
        ClientRequest::Propose(command) | ClientRequest::ProposeIn(SessionCommand { command, .. }) => {
            *command = describe_command(command);
        }
        ClientRequest::OpenSession { .. }
        | ClientRequest::CloseSession(_)
        | ClientRequest::Read(_)
        | ClientRequest::Reconfigure(_)
        | ClientRequest::Transfer(_) => {}
    }
}

/// Replaces the bytes of a command by text such as `x=1`.
fn make_entry_readable(entry: &mut Entry) {
    // The service itself writes `BASE_KEY`, and no client can see that key. So show the write as a no-op.
    if let Payload::Command(command) = &entry.payload
        && Change::decode(command).is_some_and(|change| change.key == BASE_KEY)
    {
        entry.payload = Payload::Noop;
    }

    if let Payload::Command(command) | Payload::SessionCommand(SessionCommand { command, .. }) =
        &mut entry.payload
    {
        *command = describe_command(command);
    }
}

/// Returns a command as text. The end of a long value is missing, because the journal has only the
/// beginning of a command.
fn describe_command(command: &Bytes) -> Bytes {
    let Some(Change { key, value, .. }) = Change::decode(command) else {
        return Bytes::from_static("…".as_bytes());
    };
    if key == BASE_KEY {
        return Bytes::from_static(b"no-op");
    }
    let key = calls::shortened_text(&key);
    match value {
        Some(value) => format!("{key}={}", calls::shortened_text(&value)).into(),
        None => format!("delete {key}").into(),
    }
}
