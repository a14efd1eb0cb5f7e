//! The HTTP interface.

use std::convert::Infallible;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use axum::extract::{Path, Query, Request, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::{delete, get, post};
use axum::{Json, Router};
use hyper::service::Service as _;
use hyper_util::service::TowerToHyperService;
use raft_consensus::RoleName;
use raft_consensus::types::{Address, LogIndex, NodeId};
use raft_server::{Client, Shortage};
use serde::Deserialize;
use serde_json::{Value as JsonValue, json};
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::sync::{Semaphore, watch};

use super::access::AccessControl;
use super::calls::ClientCallLog;
use super::downloads::DownloadMemoryLimiter;
use super::failure::{self, RequestError};
use super::keys::ReadConsistencyLevel;
use super::members::{
    add_member, demote, handle_list_members, promote_member, remove_member, step_down, transfer,
};
use super::metrics::Metrics;
use super::tags::{self, EtagMappingCache};
use super::waiters::{self, KeyWaiters};
use super::{alarm, backup, journal, keys, refusals};
use crate::http_server::{self, RequestBody};

/// The most open client sessions.
const SESSIONS_MAX: usize = 10_000;
/// The most bytes in all values that clients are writing at once.
const UPLOAD_BYTES_MAX: usize = 256 << 20;
/// The timeout of a session whose client names none.
const DEFAULT_SESSION_SECONDS: u64 = 600;
/// The longest timeout of a session: one day.
const LONGEST_SESSION_SECONDS: u64 = 86_400;
/// The default limit for the size of the store.
const DEFAULT_STORE_MIB: u64 = 2048;
/// A server that needs longer to catch up with its leader is not ready.
const READY_TIMEOUT: Duration = Duration::from_secs(1);

/// Options from the command line that are not part of the public [`ServiceOptions`].
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ServicePolicy {
    /// True if reads need no token although the server has one.
    pub(crate) are_reads_open: bool,
    /// True if the server dials only loopback addresses.
    pub(crate) is_loopback_only: bool,
    pub(crate) store_mib: Option<u64>,
    pub(crate) election_timeout_ms: Option<u64>,
}

/// Addresses, access control and metrics of a [`Service`].
#[derive(Clone, Debug)]
pub struct ServiceOptions {
    /// The address for HTTP, such as `127.0.0.1:8101`. Port 0 means any free port.
    pub address: String,
    /// If set, all requests except `/health` and `/ready` must contain `Authorization: Bearer TOKEN`.
    /// Without a token, only programs on this computer can change something.
    pub token: Option<String>,
    /// True if servers on other computers can join without a token. The links must then trust the
    /// network, too.
    pub is_open_to_join: bool,
    /// The address under which other servers reach this one. New servers get it.
    pub server_address: Address,
    /// True if the links between the servers are encrypted. New servers must know it.
    pub is_encrypted: bool,
    /// What `/metrics` shows, if the program does not report its metrics elsewhere.
    pub metrics: Option<Metrics>,
}

/// The HTTP interface of a running server.
#[derive(Debug)]
pub struct Service {
    address: SocketAddr,
    runtime: tokio::runtime::Runtime,
    /// Becomes true when the service must stop. The connections have the receivers.
    stop: watch::Sender<bool>,
}

/// State that all request handlers share.
pub(super) struct HandlerState {
    pub(super) server: Client,
    pub(super) calls: ClientCallLog,
    pub(super) access: AccessControl,
    pub(super) is_encrypted: bool,
    /// Where other servers reach this one.
    pub(super) address: Address,
    pub(super) waiters: KeyWaiters,
    pub(super) etag_cache: EtagMappingCache,
    /// One permit for each byte that clients may be uploading at once.
    pub(super) uploads: Semaphore,
    pub(super) downloads: DownloadMemoryLimiter,
    /// A single permit, because the server sends one backup at a time.
    pub(super) backups: Arc<Semaphore>,
    /// An upper estimate of the size of the store. A write that would pass the limit measures it again.
    pub(super) store_bytes: AtomicU64,
    pub(super) store_mib_max: u64,
    /// Reported to servers that join, which adopt it.
    pub(super) policy: ServicePolicy,
    metrics: Option<Metrics>,
}

impl Service {
    /// Starts to accept requests for a server with a [`Store`](super::Store), on a port from
    /// [`http_server::bind`].
    ///
    /// `applied` is the receiver for the sender that was passed to [`Store::new`](super::Store::new). The
    /// service does not keep the server running.
    ///
    /// `passed_on` delivers connections that other parts of the program have accepted for it, such as
    /// [`TcpLinks::pass_on_http`](raft_server::TcpLinks::pass_on_http).
    pub(crate) fn start(
        listener: TcpListener,
        server: Client,
        applied: watch::Receiver<LogIndex>,
        passed_on: UnboundedReceiver<std::net::TcpStream>,
        options: ServiceOptions,
        policy: ServicePolicy,
    ) -> io::Result<Self> {
        let etag_cache = EtagMappingCache::new(&server);
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()?;
        let listener = runtime.block_on(async { tokio::net::TcpListener::from_std(listener) })?;
        let address = listener.local_addr()?;

        let (stop, stopping) = watch::channel(false);
        let state = HandlerState {
            downloads: DownloadMemoryLimiter::new(server.clone()),
            server,
            calls: ClientCallLog::new(),
            access: AccessControl {
                token: options.token,
                is_open_to_join: options.is_open_to_join,
                are_reads_open: policy.are_reads_open,
                addresses: [options.address, options.server_address.text().to_owned()],
            },
            is_encrypted: options.is_encrypted,
            address: options.server_address,
            waiters: KeyWaiters::new(http_server::raise_fd_limit_for_connections() / 2, stop.clone()),
            etag_cache,
            uploads: Semaphore::new(UPLOAD_BYTES_MAX),
            backups: Arc::new(Semaphore::new(1)),
            store_bytes: AtomicU64::new(0),
            store_mib_max: policy.store_mib.unwrap_or(DEFAULT_STORE_MIB),
            policy,
            metrics: options.metrics.clone(),
        };

        if let Some(metrics) = options.metrics {
            runtime.spawn(metrics.run_upkeep_forever());
        }
        let state = Arc::new(state);
        runtime.spawn(waiters::wake_waiters_on_changes(Arc::clone(&state), applied));
        runtime.spawn(tags::init_etag_base_when_leader(Arc::clone(&state)));

        let router = router(Arc::clone(&state));
        let handler = move |request, is_local| {
            handle_request_with_no_cache(Arc::clone(&state), router.clone(), request, is_local)
        };
        runtime.spawn(http_server::serve(listener, passed_on, stopping, handler));
        Ok(Self {
            address,
            runtime,
            stop,
        })
    }

    /// Returns the address for HTTP, with the actual port.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Stops accepting requests, and waits for the open ones.
    ///
    /// Requests that wait for a change of a key get status 503. Requests that take longer than `timeout` are
    /// aborted.
    pub fn stop(self, timeout: Duration) {
        self.stop.send_replace(true);
        let connections_closed = async { tokio::time::timeout(timeout, self.stop.closed()).await };
        drop(self.runtime.block_on(connections_closed));
        self.runtime.shutdown_timeout(timeout);
    }
}

/// Answers any request, and forbids caching of the response.
async fn handle_request_with_no_cache(
    state: Arc<HandlerState>,
    router: Router,
    request: Request<RequestBody>,
    is_local: bool,
) -> Result<Response, Infallible> {
    let mut response = check_and_route(&state, router, request, is_local).await?;
    if failure::is_error_without_json(&response) {
        response = Box::pin(failure::convert_to_json_error(response)).await;
    }

    // A new cluster at this address uses the same tags again, and a cache can't know (RFC 9110, 8.8.1).
    let no_cache = HeaderValue::from_static("no-cache, no-store");
    response.headers_mut().insert(CACHE_CONTROL, no_cache);
    Ok(response)
}

/// Checks that a request is allowed and supported, and passes it to its handler.
async fn check_and_route(
    state: &HandlerState,
    router: Router,
    request: Request<RequestBody>,
    is_local: bool,
) -> Result<Response, Infallible> {
    let (head, body) = request.into_parts();
    let allowed = state
        .access
        .authorize_request(&head, is_local)
        .and_then(|()| refusals::reject_unsupported_write(&head, &body))
        .and_then(|()| alarm::reject_if_alarmed(&state.server, &head));
    if let Err(error) = allowed {
        return Ok(error.into_response());
    }

    // Nearly all requests are for one key, and need no router.
    match head.uri.path().strip_prefix("/kv/") {
        Some("") | None => {
            let response = TowerToHyperService::new(router)
                .call(Request::from_parts(head, body))
                .await?;
            Ok(Box::pin(state.downloads.reserve_memory_for_response(response))
                .await
                .into_response())
        }
        Some(key) => Ok(keys::handle_key_request(state, key, &head, body)
            .await
            .into_response()),
    }
}

fn router(state: Arc<HandlerState>) -> Router {
    Router::new()
        .route("/", get(help))
        .route("/kv", get(keys::handle_list_keys))
        .route("/kv/", get(keys::handle_list_keys))
        .route("/backup", get(backup::handle_backup_download))
        .route("/sessions", post(open_session))
        .route("/sessions/{session}", delete(close_session))
        .route("/status", get(handle_status))
        .route("/journal", get(journal::handle_journal_request))
        .route("/metrics", get(handle_metrics))
        .route("/health", get(health))
        .route("/ready", get(handle_readiness_probe))
        .route("/members", get(handle_list_members).post(add_member))
        .route("/members/{id}", delete(remove_member))
        .route("/members/{id}/promote", post(promote_member))
        .route("/members/{id}/demote", post(demote))
        .route("/leader/{id}", post(transfer))
        .route("/step-down", post(step_down))
        .route("/snapshot", post(snapshot))
        .with_state(state)
}

const HELP: &str = "\
A key-value store, replicated by Raft. Every server accepts every request.

GET    /kv/KEY                    read; ?read=linearizable, lease or local
GET    /kv/KEY?after=INDEX        wait until the key is changed after this log index; ?wait=SECONDS
PUT    /kv/KEY                    write the body; If-Match: \"ETAG\" or If-None-Match: * for a condition
DELETE /kv/KEY                    delete
GET    /kv?prefix=TEXT            list keys; ?limit=NUMBER, and ?start=KEY with the `next` of the last page
GET    /backup                    all keys and values, for `raft-play serve --found --restore FILE`
POST   /sessions                  open a session; ?timeout=SECONDS
GET    /status /metrics /members /health /ready
GET    /journal?after=NUMBER      what the server has done, for `raft-play watch`
POST   /members?token=NUMBER      add a server as a learner
POST   /members/ID/promote        make a learner a voter; ?force=true if it is behind
POST   /members/ID/demote         make a voter a learner; ?force=true as for a removal
DELETE /members/ID                remove a server; ?force=true if no running majority would be left
POST   /leader/ID                 transfer the leadership
POST   /step-down                 transfer it away from this server, for example before maintenance
POST   /snapshot                  take a snapshot now
";

async fn help() -> &'static str {
    HELP
}

#[derive(Deserialize)]
struct SessionOptions {
    timeout: Option<u64>,
}

async fn open_session(
    State(state): State<Arc<HandlerState>>,
    Query(options): Query<SessionOptions>,
) -> Result<Json<JsonValue>, RequestError> {
    if state.server.health().sessions >= SESSIONS_MAX {
        return Err(RequestError::unavailable(format!(
            "the limit of {SESSIONS_MAX} sessions is reached; close some"
        )));
    }

    let timeout = options
        .timeout
        .unwrap_or(DEFAULT_SESSION_SECONDS)
        .clamp(1, LONGEST_SESSION_SECONDS);
    let etags = state.get_or_init_etag_mapping().await?;
    let session = state.server.open_session(Duration::from_secs(timeout)).await?;
    Ok(Json(
        json!({"session": etags.number_of_session(session), "timeout": timeout}),
    ))
}

async fn close_session(
    State(state): State<Arc<HandlerState>>,
    Path(session): Path<u64>,
) -> Result<StatusCode, RequestError> {
    let etags = state.etag_mapping(ReadConsistencyLevel::Linearizable).await?;
    state
        .server
        .close_session(etags.session_for_number(session))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn handle_status(State(state): State<Arc<HandlerState>>) -> Result<Json<JsonValue>, RequestError> {
    let status = state.server.status()?;
    let ids = |ids: &std::collections::BTreeSet<NodeId>| ids.iter().map(|id| id.number()).collect::<Vec<_>>();
    let configuration = &status.configuration;
    let health = state.server.health();
    let peers = status.peers.iter().map(|peer| {
        json!({
            "id": peer.id.number(),
            "match_index": peer.matched.number(),
            "lag": peer.lag,
            "bytes_in_flight": peer.in_flight,
            "last_answer_ms": u64::try_from(peer.heard.as_millis()).unwrap_or(u64::MAX),
            "lost_data_after": peer.lost_data.map(LogIndex::number),
        })
    });
    let unreachable = status.unreachable.iter();
    let unreachable = unreachable.map(|(id, reason)| (id.number().to_string(), json!(reason)));
    Ok(Json(json!({
        "id": status.id.number(),
        "role": role_name(status.role),
        "term": status.term.number(),
        "leader": status.leader.map(NodeId::number),
        "voters": ids(&configuration.voters),
        "outgoing_voters": configuration.outgoing.as_ref().map(ids),
        "learners": ids(&configuration.learners),
        "last_index": status.last.number(),
        "durable_index": status.durable.number(),
        "commit_index": status.commit.number(),
        "applied_index": status.applied.number(),
        "snapshot_index": status.snapshot.number(),
        "log_bytes": status.log_weight,
        "open_requests": status.open,
        "peers": peers.collect::<Vec<_>>(),
        "unreachable": unreachable.collect::<serde_json::Map<_, _>>(),
        "sessions": health.sessions,
        "snapshot_failures": health.snapshot_failures,
        "last_snapshot_failure": health.last_snapshot_failure,
        "shortage": health.shortage.map(shortage_name),
        "contradicting_leader": health.contradicting_leader.map(NodeId::number),
        "link_errors": status.link_errors,
        "last_link_error": status.last_link_error.map(|error| error.error.to_string()),
    })))
}

fn shortage_name(shortage: Shortage) -> &'static str {
    match shortage {
        Shortage::Disk => "disk",
        Shortage::Memory => "memory",
        Shortage::Majority => "majority",
        _ => "other",
    }
}

fn role_name(role: RoleName) -> &'static str {
    match role {
        RoleName::Follower => "follower",
        RoleName::PreCandidate => "pre-candidate",
        RoleName::Candidate => "candidate",
        RoleName::Leader => "leader",
    }
}

/// Returns the metrics in the text format of Prometheus.
async fn handle_metrics(State(state): State<Arc<HandlerState>>) -> Result<Response, RequestError> {
    let not_found = || {
        RequestError::new(
            StatusCode::NOT_FOUND,
            "this program reports its metrics elsewhere",
        )
    };
    let text = state.metrics.as_ref().ok_or_else(not_found)?.render();
    Ok(([(CONTENT_TYPE, "text/plain; version=0.0.4")], text).into_response())
}

async fn health(State(state): State<Arc<HandlerState>>) -> Result<&'static str, RequestError> {
    state.server.status()?;
    Ok("ok\n")
}

/// Ready means that the server is a member, has caught up with a leader, and that its disk keeps up. A
/// read proves that it has caught up. The disk needs a check of its own, because a read does not use it.
async fn handle_readiness_probe(State(state): State<Arc<HandlerState>>) -> Result<String, RequestError> {
    match (check_ready(&state).await, state.server.health().shortage) {
        (Ok(()), None) => Ok("ready\n".to_owned()),
        // A load balancer must still send it the reads, and the deletions that end the shortage.
        (Ok(()), Some(shortage)) => Ok(format!("ready, but {shortage}\n")),
        (Err(error), None) => Err(error),
        (Err(error), Some(shortage)) => Err(error.with_cause(shortage)),
    }
}

async fn check_ready(state: &HandlerState) -> Result<(), RequestError> {
    let status = state.server.status()?;
    if !status.configuration.is_member(status.id) {
        return Err(RequestError::unavailable(
            "the server is not a member of the cluster",
        ));
    }
    if status.leader.is_none() {
        return Err(RequestError::unavailable("the server knows no leader"));
    }

    // A linearizable read of any key succeeds only after this server has caught up with its leader.
    let Ok(Ok(_)) = tokio::time::timeout(READY_TIMEOUT, state.server.read("")).await else {
        return Err(RequestError::unavailable(
            "the server is behind its leader, or can't reach it",
        ));
    };

    // Wait until the entries that are in the log now are on disk. The log can become shorter meanwhile.
    let last = state.server.status()?.last;
    let watch = state.server.watch();
    let flushed = watch.until(|status| status.durable >= last.min(status.last));
    let Ok(Some(_)) = tokio::time::timeout(READY_TIMEOUT, flushed).await else {
        return Err(RequestError::unavailable(
            "the disk of the server does not finish its writes",
        ));
    };
    Ok(())
}

async fn snapshot(State(state): State<Arc<HandlerState>>) -> StatusCode {
    state.server.take_snapshot();
    StatusCode::ACCEPTED
}
