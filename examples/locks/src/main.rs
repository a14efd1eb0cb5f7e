//! A lock service with expiring leases, as three processes.
//!
//! Run `cargo run -- found` once. Then run `cargo run -- 1`, and the same with 2 and 3 in two other
//! terminals. `curl -X PUT 'localhost:8001/db?owner=ann&seconds=30'` takes a lock. The variables `PEERS` and
//! `HTTP` choose other addresses. Peers on other computers also need `TRUST_NETWORK=1`, because this example has
//! no certificates.

mod locks;

use std::env;
use std::error::Error;
use std::process::ExitCode;

use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::{Json, Router, routing::get};
use raft_server::{Handle, TcpCluster, Typed, TypedError};
use serde::Deserialize;

use self::locks::{Command, Lease, Locks};

type Service = State<Handle<Locks>>;
type Response = Result<Json<Lease>, (StatusCode, String)>;

#[derive(Deserialize)]
struct Request {
    owner: String,
    seconds: Option<u32>,
}

async fn acquire(locks: Service, Path(name): Path<String>, Query(request): Query<Request>) -> Response {
    let Request { owner, seconds } = request;
    let seconds = seconds.unwrap_or(10);
    let lease = locks.execute(Command::Acquire { name, owner, seconds }).await;
    respond(lease, StatusCode::CONFLICT)
}

async fn release(locks: Service, Path(name): Path<String>, Query(request): Query<Request>) -> Response {
    let owner = request.owner;
    respond(
        locks.execute(Command::Release { name, owner }).await,
        StatusCode::CONFLICT,
    )
}

async fn show(locks: Service, Path(name): Path<String>) -> Response {
    let lease = locks.read(move |state| state.leases.get(&name).cloned()).await;
    respond(lease, StatusCode::NOT_FOUND)
}

async fn wait_until_free(locks: Service, Path(name): Path<String>) -> Result<(), (StatusCode, String)> {
    let free = locks.until(move |state| (!state.leases.contains_key(&name)).then_some(()));
    free.await.map_err(|error| unavailable(&error))
}

fn respond(lease: Result<Option<Lease>, TypedError>, without_lease: StatusCode) -> Response {
    let lease = lease.map_err(|error| unavailable(&error))?;
    lease.map(Json).ok_or((without_lease, String::new()))
}

fn unavailable(error: &TypedError) -> (StatusCode, String) {
    (StatusCode::SERVICE_UNAVAILABLE, error.to_string())
}

/// Returns only when the server has stopped, has an alarm, or was removed.
async fn report_leadership(locks: &Handle<Locks>) -> Result<(), TypedError> {
    loop {
        let term = locks.until_leader().await?;
        println!("leader of term {term}");
        locks.until_deposed(term).await?;
        println!("no longer the leader");
    }
}

async fn run() -> Result<(), Box<dyn Error>> {
    let peers = env::var("PEERS").unwrap_or("127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103".to_owned());
    let mut cluster = TcpCluster::new(peers.split(','), "data");
    if env::var("TRUST_NETWORK").is_ok_and(|value| value == "1") {
        cluster = cluster.trusting_network();
    }
    let id: u64 = match env::args().nth(1).unwrap_or_default().as_str() {
        "found" => return Ok(cluster.found()?),
        id => id.parse().or(Err("type `found`, or the number of a server"))?,
    };

    let server = cluster.start(id, Typed::<Locks>::default())?;
    let locks = server.handle::<Locks>()?;
    let routes = Router::new()
        .route("/{name}", get(show).put(acquire).delete(release))
        .route("/{name}/free", get(wait_until_free))
        .with_state(locks.clone());

    let address = env::var("HTTP").unwrap_or(format!("127.0.0.1:{}", 8000 + id));
    let listener = tokio::net::TcpListener::bind(address).await?;

    // The process exits when its server can no longer serve. Otherwise it would answer 503 forever.
    tokio::select! {
        ended = axum::serve(listener, routes) => Ok(ended?),
        ended = report_leadership(&locks) => Ok(ended?),
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    let result = run().await.inspect_err(|error| eprintln!("error: {error}"));
    ExitCode::from(u8::from(result.is_err()))
}
