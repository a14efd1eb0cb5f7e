//! Requests for keys: read, list, write and delete.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, RawQuery, State};
use axum::http::header::{ALLOW, CONTENT_LENGTH, CONTENT_TYPE, ETAG};
use axum::http::{HeaderMap, Method, StatusCode, request};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::body::Body;
use raft_consensus::ReadWay;
use raft_consensus::types::{LogIndex, SerialNumber, SessionCommand};
use raft_play_files::recording::{CallAction, CallEnd};
use raft_server::{AskError, Done, ReadDone, Shortage};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use tokio::sync::SemaphorePermit;

use super::calls;
use super::conditions::EtagPreconditions;
use super::failure::RequestError;
use super::http::HandlerState;
use super::store::{Change, InternalStoreQuery, ListedKey, Outcome, Value, accounted_size};
use super::tags::EtagMapping;
use super::waiters::{self, KeyWaitResult};
use crate::http_server::RequestBody;

/// The longest value that a client may write.
const VALUE_MAX: usize = 16 << 20;

/// The longest key, in bytes.
const KEY_MAX: usize = 4096;

/// The longest time that a client may wait for a change.
const WAIT_MAX: Duration = Duration::from_secs(300);

/// The longest time that a client may take to send a value.
const UPLOAD_TIME_MAX: Duration = Duration::from_secs(120);

/// The time that a client waits for a change if it names none.
const DEFAULT_WAIT_SECONDS: u64 = 60;

/// The most keys on a page of a list.
const PAGE_MAX: usize = 1000;

#[derive(Deserialize)]
struct ReadOptions {
    #[serde(default)]
    read: ReadConsistencyLevel,
    after: Option<u64>,
    wait: Option<u64>,
}

/// How old the answer to a read can be.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
#[serde(rename = "ReadLevel")]
pub(super) enum ReadConsistencyLevel {
    /// It contains everything that was acknowledged before the request.
    #[default]
    Linearizable,
    /// Like `Linearizable`, provided that no clock runs much too fast.
    Lease,
    /// It comes from this server's store, and can be stale.
    Local,
}

impl HandlerState {
    /// Sends a raw query to the state machine.
    pub(super) async fn query(
        &self,
        query: Bytes,
        level: ReadConsistencyLevel,
    ) -> Result<ReadDone, RequestError> {
        let ticket = match level {
            ReadConsistencyLevel::Linearizable => self.server.read_by(ReadWay::Index, query),
            ReadConsistencyLevel::Lease => self.server.read_by(ReadWay::Lease, query),
            ReadConsistencyLevel::Local => self.server.read_local(query),
        };
        Ok(ticket.await?)
    }

    /// Returns the applied index, and the value of a key at that index.
    pub(super) async fn read_key(
        &self,
        key: &Bytes,
        level: ReadConsistencyLevel,
    ) -> Result<(LogIndex, Option<Value>), RequestError> {
        let done = self.query(key.clone(), level).await?;
        Ok((done.applied, Value::decode(done.answer)))
    }

    /// Returns the applied index, and the parsed answer to an internal query.
    pub(super) async fn run_internal_query<T: DeserializeOwned>(
        &self,
        query: InternalStoreQuery,
        level: ReadConsistencyLevel,
    ) -> Result<(LogIndex, T), RequestError> {
        let done = self.query(query.encode(), level).await?;
        let unknown_query = |_| {
            RequestError::new(
                StatusCode::NOT_IMPLEMENTED,
                "the server has another state machine",
            )
        };
        let answer = serde_json::from_slice(&done.answer).map_err(unknown_query)?;
        Ok((done.applied, answer))
    }
}

/// Answers a request for one key. `key` is its part of the path.
pub(super) async fn handle_key_request(
    state: &HandlerState,
    key: &str,
    head: &request::Parts,
    body: RequestBody,
) -> Result<Response, RequestError> {
    let key = percent_encoding::percent_decode_str(key).decode_utf8();
    let key = key.map_err(|_| RequestError::bad_request("a key must be UTF-8"))?;
    let key = check_key_length(key.into_owned().into())?;

    match head.method {
        Method::GET | Method::HEAD => {
            // Without the box, the future of every request would be as large as that of a wait.
            let response = Box::pin(handle_read(state, key, head)).await?;
            Ok(([(CLUSTER, state.server.health().cluster.number())], response).into_response())
        }
        Method::PUT => {
            let timed_out = |_| {
                RequestError::new(
                    StatusCode::REQUEST_TIMEOUT,
                    format!("a value must arrive within {UPLOAD_TIME_MAX:?}"),
                )
            };
            let (value, _memory) = tokio::time::timeout(UPLOAD_TIME_MAX, receive_value(state, body))
                .await
                .map_err(timed_out)??;
            handle_put_or_delete(state, key, &head.headers, Some(value)).await
        }
        Method::DELETE => handle_put_or_delete(state, key, &head.headers, None).await,
        _ => Ok((StatusCode::METHOD_NOT_ALLOWED, [(ALLOW, "GET,HEAD,PUT,DELETE")]).into_response()),
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ListOptions {
    #[serde(default)]
    prefix: String,
    #[serde(default)]
    start: String,
    #[serde(default)]
    read: ReadConsistencyLevel,
    limit: Option<usize>,
}

/// Handles `GET /kv`: returns one page of keys.
pub(super) async fn handle_list_keys(
    State(state): State<Arc<HandlerState>>,
    RawQuery(raw_options): RawQuery,
    options: Result<Query<ListOptions>, QueryRejection>,
) -> Result<Response, RequestError> {
    // `Query` replaces invalid bytes, so `%FF` would find the keys that begin with `U+FFFD`.
    percent_encoding::percent_decode_str(&raw_options.unwrap_or_default())
        .decode_utf8()
        .map_err(|_| RequestError::bad_request("`prefix` and `start` must be UTF-8"))?;

    let Query(ListOptions {
        prefix,
        start,
        read,
        limit,
    }) = options?;
    let limit @ 1..=PAGE_MAX = limit.unwrap_or(PAGE_MAX) else {
        return Err(RequestError::bad_request(format!(
            "`limit` must be between 1 and {PAGE_MAX}"
        )));
    };

    // One key more than the limit shows where the next page starts.
    let query = InternalStoreQuery::List {
        prefix,
        start,
        count: limit + 1,
    };
    let (applied, mut keys): (_, Vec<ListedKey>) = state.run_internal_query(query, read).await?;
    let next = keys.get(limit).map(|next| next.key.clone());
    keys.truncate(limit);
    Ok((
        [(APPLIED, applied.to_string())],
        Json(json!({"keys": keys, "next": next})),
    )
        .into_response())
}

/// Reads a key. With `?after=`, first waits for a change.
async fn handle_read(
    state: &HandlerState,
    key: Bytes,
    head: &request::Parts,
) -> Result<Response, RequestError> {
    let Query(options) = Query::<ReadOptions>::try_from_uri(&head.uri)?;
    let conditions = EtagPreconditions::from_headers(&head.headers)?;
    let wait = Duration::from_secs(options.wait.unwrap_or(DEFAULT_WAIT_SECONDS)).min(WAIT_MAX);
    let after = match options.after {
        Some(after) => state.index_to_wait_after(after, options.read).await?,
        None => None,
    };
    let Some(after) = after else {
        // The client did not ask to wait, or its `after` is an ETag of another cluster.
        let (applied, value) = read_key_and_record_call(state, key.clone(), options.read).await?;
        return build_read_response(state, key, applied, value, &conditions).await;
    };

    match waiters::wait_for_key_change_or_abort(state, &key, after, options.read, wait, head.extensions.get())
        .await?
    {
        KeyWaitResult::Changed(applied, value) => {
            build_read_response(state, key, applied, value, &conditions).await
        }
        KeyWaitResult::Unchanged(applied) => {
            Ok((StatusCode::NOT_MODIFIED, [(APPLIED, applied.to_string())]).into_response())
        }
    }
}

/// Reads a key without waiting for a change.
async fn read_key_and_record_call(
    state: &HandlerState,
    key: Bytes,
    level: ReadConsistencyLevel,
) -> Result<(LogIndex, Option<Value>), RequestError> {
    let pending_call = state.calls.begin(&key, || match level {
        ReadConsistencyLevel::Linearizable | ReadConsistencyLevel::Lease => CallAction::Read,
        ReadConsistencyLevel::Local => CallAction::ReadLocal,
    });
    let result = state.read_key(&key, level).await;
    if let Some(pending_call) = pending_call {
        pending_call.end(match &result {
            Ok((_, value)) => CallEnd::Value(value.as_ref().map(|value| calls::shortened_text(&value.bytes))),
            // A read has no effect in any case.
            Err(_) => CallEnd::Refused,
        });
    }
    result
}

/// Header with the last log index that was applied to the state that was read.
const APPLIED: &str = "raft-applied";
/// Header with the number of the cluster to whose log that index belongs.
const CLUSTER: &str = "raft-cluster";

/// Returns the response to a read: the value, or a status if it is missing or a condition fails.
async fn build_read_response(
    state: &HandlerState,
    key: Bytes,
    applied: LogIndex,
    value: Option<Value>,
    conditions: &EtagPreconditions,
) -> Result<Response, RequestError> {
    let applied = (APPLIED, applied.to_string());
    let Some(value) = value else {
        let error = RequestError::new(StatusCode::NOT_FOUND, "the key has no value");
        return Ok(([applied], error).into_response());
    };

    // A local read is enough: this server has applied the value, and so also any earlier entry that
    // decides its ETag.
    let etags = state.etag_mapping(ReadConsistencyLevel::Local).await?;
    let tag = (ETAG, etags.etag(value.written));
    if !conditions.passes_if_match(etags, value.written) {
        return Ok(([applied], [tag], precondition_failed(Some(value.written))).into_response());
    }
    if !conditions.passes_if_none_match(etags, value.written) {
        return Ok((StatusCode::NOT_MODIFIED, [applied], [tag]).into_response());
    }

    let content = (CONTENT_TYPE, "application/octet-stream");
    let length = (CONTENT_LENGTH, value.bytes.len());
    let body = state.downloads.stream_value(key, value);
    Ok(([applied], [tag], [content], [length], body).into_response())
}

fn check_key_length(key: Bytes) -> Result<Bytes, RequestError> {
    match key.len() {
        ..=KEY_MAX => Ok(key),
        length => Err(RequestError::bad_request(format!(
            "a key has at most {KEY_MAX} bytes, and this one has {length}"
        ))),
    }
}

fn precondition_failed(written: Option<LogIndex>) -> RequestError {
    let reason = match written {
        Some(index) => format!("the value was written at index {index}"),
        None => "the key has no value".to_owned(),
    };
    RequestError::new(StatusCode::PRECONDITION_FAILED, reason)
}

/// Reads the body of a write. Returns the value, and its share of the memory for uploads.
async fn receive_value(
    state: &HandlerState,
    mut body: RequestBody,
) -> Result<(Bytes, SemaphorePermit<'_>), RequestError> {
    let reserve = |bytes: usize| {
        let permit = state
            .uploads
            .try_acquire_many(u32::try_from(bytes).unwrap_or(u32::MAX));
        permit.map_err(|_| RequestError::unavailable("too many large values arrive at once; try again later"))
    };
    let mut value = Vec::new();
    let mut memory = reserve(0)?;

    // If the client has announced the length, a value that is too long is refused before it is read.
    while value.len() <= VALUE_MAX && body.size_hint().lower() <= VALUE_MAX as u64 {
        let Some(frame) = body.frame().await else {
            return Ok((value.into(), memory));
        };
        let part = frame
            .map_err(|error| RequestError::bad_request(error.to_string()))?
            .into_data()
            .unwrap_or_default();
        memory.merge(reserve(part.len())?);
        value.extend_from_slice(&part);
    }
    Err(RequestError::new(
        StatusCode::PAYLOAD_TOO_LARGE,
        format!("a value has at most {VALUE_MAX} bytes"),
    ))
}

/// True if the value may be written. False if it would make a full store grow, or if the remaining disk
/// space is reserved for deletions.
///
/// The state machine must not decide this, because servers can have different limits.
async fn has_space_for_write(state: &HandlerState, key: &Bytes, value: &Bytes) -> Result<bool, RequestError> {
    const BYTES_PER_MIB: u64 = 1 << 20;

    if is_disk_short(state) {
        return Ok(false);
    }

    let size = accounted_size(key, value);
    let fits = |total: u64| total.div_ceil(BYTES_PER_MIB) <= state.store_mib_max;
    let estimate = state.store_bytes.fetch_add(size, Ordering::Relaxed) + size;
    if fits(estimate) {
        return Ok(true);
    }

    // The estimate is an upper bound. Measure the store, and subtract the value that this write replaces.
    let (_, total): (_, u64) = state
        .run_internal_query(InternalStoreQuery::Size, ReadConsistencyLevel::Linearizable)
        .await?;
    state.store_bytes.store(total + size, Ordering::Relaxed);
    let (_, old_value) = state.read_key(key, ReadConsistencyLevel::Local).await?;
    let old_size = old_value.map_or(0, |old_value| accounted_size(key, &old_value.bytes));
    Ok(size <= old_size || fits(total + size - old_size))
}

fn is_disk_short(state: &HandlerState) -> bool {
    state.server.health().shortage == Some(Shortage::Disk)
}

/// Says why there is no room for a write, and how to make some.
fn explain_missing_space(state: &HandlerState) -> String {
    if is_disk_short(state) {
        let id = state.server.id();
        return format!(
            "at {id}, {}; if that lasts, enlarge it or delete keys",
            Shortage::Disk
        );
    }

    let limit_mib = state.store_mib_max;
    format!("the store is limited to {limit_mib} MiB; delete keys, or raise --store-limit")
}

/// Returns the error for a write whose session has stored the answer to [`NO_ROOM`]. `has_space` is true if the
/// write would fit by now.
fn no_space_in_session_error(state: &HandlerState, has_space: bool) -> RequestError {
    let cause = if has_space {
        "there was no room for this write when it first arrived".to_owned()
    } else {
        explain_missing_space(state)
    };
    let reason = format!("{cause}. The session repeats this answer, so use the next serial to try again");
    RequestError::new(StatusCode::INSUFFICIENT_STORAGE, reason)
}

/// Command that replaces a session's write if the store has no room for it.
///
/// If the write is a retry, the session returns its earlier answer. Otherwise it stores the refusal as the
/// answer. These bytes are not a [`Change`], so every release answers [`Outcome::Malformed`].
const NO_ROOM: &[u8] = b"no room";

/// Changes a key. `value` is `None` to delete it.
async fn handle_put_or_delete(
    state: &HandlerState,
    key: Bytes,
    headers: &HeaderMap,
    value: Option<Bytes>,
) -> Result<Response, RequestError> {
    let is_write = value.is_some();
    let conditions = EtagPreconditions::from_headers(headers)?;
    let session = parse_session_headers(headers)?;

    let has_space = match &value {
        Some(value) => has_space_for_write(state, &key, value).await?,
        None => true,
    };
    // In a session, this can be the retry of a write that succeeded. So it is proposed anyway, as `NO_ROOM`.
    if !has_space && session.is_none() {
        return Err(RequestError::new(
            StatusCode::INSUFFICIENT_STORAGE,
            explain_missing_space(state),
        ));
    }

    // Translate `If-Match` and `If-None-Match` into a condition that the store checks atomically.
    let etags = if is_write && has_space {
        state.get_or_init_etag_mapping().await?
    } else {
        state.etag_mapping(ReadConsistencyLevel::Linearizable).await?
    };
    let condition = if let Some(condition) = conditions.to_condition_without_read(etags) {
        condition
    } else {
        let (_, value) = state.read_key(&key, ReadConsistencyLevel::Linearizable).await?;
        conditions.to_condition_after_read(etags, value.map(|value| value.written))
    };
    let change = Change {
        key,
        condition,
        value,
    };
    let pending_call = state.calls.begin(&change.key, || match &change.value {
        Some(value) => CallAction::Write(calls::shortened_text(value)),
        None => CallAction::Delete,
    });

    let command = if has_space {
        change.encode()
    } else {
        NO_ROOM.into()
    };
    // The command has a copy of the value, and can wait for seconds.
    drop(change);
    let done = propose_and_await_apply(state, command, session, etags).await;
    if let Some(pending_call) = pending_call {
        pending_call.end(match &done {
            Ok(done) if matches!(Outcome::decode(&done.answer), Outcome::Changed { .. }) => CallEnd::Done,
            Err(error) if error.has_unknown_effect => CallEnd::Unknown,
            Ok(_) | Err(_) => CallEnd::Refused,
        });
    }
    let done = done?;

    // This is the answer to `NO_ROOM`, from this attempt or an earlier one.
    if session.is_some() && matches!(Outcome::decode(&done.answer), Outcome::Malformed) {
        return Err(no_space_in_session_error(state, has_space));
    }

    // Get the mapping again. If the store was empty, a server of release 0.1.6 can have chosen a base for
    // the ETags just before this write (see `tags`).
    let etags = state
        .etag_mapping(ReadConsistencyLevel::Linearizable)
        .await
        .unwrap_or(etags);
    build_put_or_delete_response(&done.answer, etags, is_write)
}

/// Converts the store's answer to a write or a deletion into the HTTP response.
fn build_put_or_delete_response(
    answer: &[u8],
    etags: EtagMapping,
    is_write: bool,
) -> Result<Response, RequestError> {
    let written_index = if is_write {
        Outcome::decode_index(answer)
    } else {
        None
    };
    let etag_header = written_index.map(|index| (ETAG, etags.etag(index)));
    match Outcome::decode(answer) {
        Outcome::Changed { existed } if is_write || existed => {
            let status = if existed {
                StatusCode::NO_CONTENT
            } else {
                StatusCode::CREATED
            };
            Ok((status, axum::response::AppendHeaders(etag_header)).into_response())
        }
        // The deletion of a key without a value.
        Outcome::Changed { .. } => Err(RequestError::new(StatusCode::NOT_FOUND, "the key has no value")),
        Outcome::Refused(written) => Err(precondition_failed(written)),
        Outcome::Malformed => {
            let reason = "the servers of this cluster have different versions";
            Err(RequestError::new(StatusCode::INTERNAL_SERVER_ERROR, reason))
        }
    }
}

/// Proposes a command, in the session if there is one, and waits until it is applied.
async fn propose_and_await_apply(
    state: &HandlerState,
    command: Bytes,
    session: Option<SessionNumbers>,
    etags: EtagMapping,
) -> Result<Done, RequestError> {
    let ticket = match session {
        None => state.server.propose_command(command),
        Some(SessionNumbers {
            session,
            serial,
            acknowledged,
        }) => state.server.propose_in(SessionCommand {
            session: etags.session_for_number(session),
            serial,
            acknowledged,
            command,
        }),
    };
    ticket.await.map_err(|error| {
        // A shortage at this server can be the cause of these errors, so the response mentions it.
        let may_be_shortage = matches!(error, AskError::Overloaded { .. } | AskError::Unknown);
        match state.server.health().shortage {
            Some(shortage) if may_be_shortage => {
                RequestError::from(error).with_cause(format_args!("at {}, {shortage}", state.server.id()))
            }
            Some(_) | None => error.into(),
        }
    })
}

pub(super) const SESSION: &str = "raft-session";
pub(super) const SERIAL: &str = "raft-serial";
pub(super) const ACKNOWLEDGED: &str = "raft-acknowledged";

/// The session headers of a request.
#[derive(Clone, Copy)]
struct SessionNumbers {
    /// The number under which the client knows its session.
    session: u64,
    serial: SerialNumber,
    /// The lowest serial number whose answer the client lacks.
    acknowledged: SerialNumber,
}

/// Returns the number in a header, or `None` if the header is missing. Repetitions must have the same value.
fn parse_number_header(headers: &HeaderMap, name: &str) -> Result<Option<u64>, RequestError> {
    let Some(value) = headers.get(name) else {
        return Ok(None);
    };
    if headers.get_all(name).iter().any(|other| other != value) {
        return Err(RequestError::bad_request(format!(
            "the header `{name}` has two different values"
        )));
    }

    match value.to_str().ok().and_then(|text| text.trim().parse().ok()) {
        Some(number) => Ok(Some(number)),
        None => Err(RequestError::bad_request(format!(
            "the header `{name}` must be a number"
        ))),
    }
}

/// Returns `None` if the request is not in a session.
fn parse_session_headers(headers: &HeaderMap) -> Result<Option<SessionNumbers>, RequestError> {
    let session = parse_number_header(headers, SESSION)?;
    let serial = parse_number_header(headers, SERIAL)?;
    match (session, serial) {
        (None, None) if !headers.contains_key(ACKNOWLEDGED) => Ok(None),
        (Some(session), Some(serial @ 1..)) => {
            // Without the header, the client may lack all answers.
            let acknowledged = parse_number_header(headers, ACKNOWLEDGED)?.unwrap_or(1);
            Ok(Some(SessionNumbers {
                session,
                serial: SerialNumber::new(serial),
                acknowledged: SerialNumber::new(acknowledged),
            }))
        }
        _ => Err(RequestError::bad_request(format!(
            "a request in a session has the headers `{SESSION}` and `{SERIAL}`; serial numbers begin with 1"
        ))),
    }
}
