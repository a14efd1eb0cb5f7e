//! Requests that show or change the members and the leader.
//!
//! Like a write, a change is proposed only once. After a temporary error, its HTTP client gets 503 and retries.

use std::sync::Arc;

use axum::Json;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use raft_consensus::types::{JoinToken, MembershipChange, NodeId};
use raft_consensus::{ChangeRefusal, TransferRefusal};
use raft_server::{AskError, Changed};
use serde::Deserialize;
use serde_json::{Value as JsonValue, json};

use super::failure::RequestError;
use super::http::HandlerState;

/// The most voters and learners together.
const MEMBERS_MAX: usize = 128;

/// Handles `GET /members`. The response also has the settings that a new server needs to join.
pub(super) async fn handle_list_members(
    State(state): State<Arc<HandlerState>>,
) -> Result<Json<JsonValue>, RequestError> {
    let status = state.server.status()?;
    let members = status.configuration.members().into_iter().map(|id| {
        let is_voter = status.configuration.is_voter(id);
        json!({"id": id.number(), "role": if is_voter { "voter" } else { "learner" }})
    });
    Ok(Json(json!({
        "cluster": state.server.health().cluster.number(),
        "members": members.collect::<Vec<_>>(),
        "leader": status.leader.map(NodeId::number),
        "id": status.id.number(),
        "address": state.address.text(),
        "encrypted": state.is_encrypted,
        "loopback_only": state.policy.is_loopback_only,
        "open_reads": state.access.token.is_some() && state.access.are_reads_open,
        "store_limit_mib": state.policy.store_mib,
        "election_timeout_ms": state.policy.election_timeout_ms,
        "trusts_network": state.access.is_open_to_join,
    })))
}

#[derive(Deserialize)]
pub(super) struct JoinOptions {
    token: u64,
}

/// Adds a learner. Answers with its ID, and with a server that it can ask for everything else.
///
/// The caller chooses a random token. If it repeats the request, it gets the same id.
pub(super) async fn add_member(
    State(state): State<Arc<HandlerState>>,
    options: Result<Query<JoinOptions>, axum::extract::rejection::QueryRejection>,
) -> Result<Json<JsonValue>, RequestError> {
    let Query(options) = options.map_err(|_| {
        RequestError::bad_request("the new server's request must contain `?token=` and a random number")
    })?;

    let token = JoinToken::new(options.token);
    let configuration = state.server.status()?.configuration;
    let is_full = configuration.members().len() >= MEMBERS_MAX;
    let has_joined_before = configuration.joined.contains_key(&token);
    if is_full && !has_joined_before {
        return Err(RequestError::new(
            StatusCode::CONFLICT,
            format!("a cluster has at most {MEMBERS_MAX} members; remove one first"),
        ));
    }

    // The first proposal adds the learner, but only the answer to a repeated one contains its ID.
    loop {
        let changed = state
            .server
            .reconfigure_once(MembershipChange::Join(token))
            .await?;
        if let Changed::JoinedBefore(id) = changed {
            let peer = json!({"id": state.server.id().number(), "address": state.address.text()});
            return Ok(Json(json!({
                "id": id.number(),
                "cluster": state.server.health().cluster.number(),
                "peer": peer,
                "trusts_network": state.access.is_open_to_join,
            })));
        }
    }
}

pub(super) async fn remove_member(
    State(state): State<Arc<HandlerState>>,
    Path(id): Path<u64>,
    Query(options): Query<MemberChangeOptions>,
) -> Result<StatusCode, RequestError> {
    remove_or_demote(&state, NodeId::new(id), MembershipChange::Remove, options.force).await
}

/// Removes or demotes a server. If that would leave no running majority, it needs `is_forced`.
async fn remove_or_demote(
    state: &HandlerState,
    id: NodeId,
    change: fn(NodeId) -> MembershipChange,
    is_forced: bool,
) -> Result<StatusCode, RequestError> {
    // Try the safe change first. Only these two refusals can be overridden.
    let changed = state.server.reconfigure_once(change(id)).await;
    let (server, problem) = match changed {
        Err(AskError::ChangeRefused(ChangeRefusal::NotAnswering { server, .. })) => {
            (server, "does not answer")
        }
        Err(AskError::ChangeRefused(ChangeRefusal::LagsBehind { server, .. })) => {
            (server, "stores no entries")
        }
        changed => return Ok(changed.map(|_| StatusCode::NO_CONTENT)?),
    };
    if !is_forced {
        let reason = format!(
            "{server} {problem}, so the cluster would have no running majority without {id}. \
             Start or remove {server} first, or add ?force=true"
        );
        return Err(RequestError::new(StatusCode::CONFLICT, reason));
    }

    // Force the change by replacing the whole configuration. After a read, this server knows the current one.
    state.server.read("").await?;
    let configuration = state.server.status()?.configuration;
    let mut voters = configuration.voters.clone();
    let mut learners = configuration.learners.clone();
    let was_voter = voters.remove(&id);
    let is_demotion = change(id) == MembershipChange::Demote(id);
    if was_voter && is_demotion {
        learners.insert(id);
    }
    state
        .server
        .reconfigure_once(MembershipChange::ForceReplace { voters, learners })
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

#[derive(Deserialize)]
#[serde(rename = "ChangeOptions")]
pub(super) struct MemberChangeOptions {
    #[serde(default)]
    force: bool,
}

pub(super) async fn promote_member(
    State(state): State<Arc<HandlerState>>,
    Path(id): Path<u64>,
    Query(options): Query<MemberChangeOptions>,
) -> Result<StatusCode, RequestError> {
    let id = NodeId::new(id);
    let change = if options.force {
        MembershipChange::ForcePromote(id)
    } else {
        MembershipChange::Promote(id)
    };
    state.server.reconfigure_once(change).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn demote(
    State(state): State<Arc<HandlerState>>,
    Path(id): Path<u64>,
    Query(options): Query<MemberChangeOptions>,
) -> Result<StatusCode, RequestError> {
    remove_or_demote(&state, NodeId::new(id), MembershipChange::Demote, options.force).await
}

pub(super) async fn transfer(
    State(state): State<Arc<HandlerState>>,
    Path(id): Path<u64>,
) -> Result<StatusCode, RequestError> {
    state.server.transfer_leadership(NodeId::new(id)).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Transfers the leadership away from this server. Also succeeds if it is not the leader.
pub(super) async fn step_down(State(state): State<Arc<HandlerState>>) -> Result<StatusCode, RequestError> {
    match state.server.step_down().await {
        Err(AskError::TransferRefused(TransferRefusal::NotLeader { .. })) => Ok(StatusCode::NO_CONTENT),
        started => {
            started?;
            Ok(StatusCode::ACCEPTED)
        }
    }
}
