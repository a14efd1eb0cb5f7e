//! Requests of clients, for a web page that draws them.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{BarEnd, ClientBar};
use serde::Serialize;

use super::Millis;
use crate::describe::request;

/// A request of a client.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Request {
    /// The request: `x=1`, `read x`.
    pub sent: String,
    /// The server that got the latest attempt.
    pub to: Option<NodeId>,
    /// The time of that attempt. Requests and answers take no virtual time to travel.
    pub at: Millis,
    /// `waiting`, `answered`, `failed` or `unanswered`.
    pub state: &'static str,
    /// The result, in a few words.
    pub outcome: String,
}

impl Request {
    pub(super) fn of(bar: &ClientBar) -> Self {
        Self {
            sent: request::sent(bar),
            to: request::receiver(bar),
            at: bar.tries.last().map_or(bar.called, |&(at, _)| at).into(),
            state: match bar.end {
                BarEnd::Waiting => "waiting",
                BarEnd::Answered { .. } => "answered",
                BarEnd::Refused(_) => "failed",
                BarEnd::Unknown(_) => "unanswered",
            },
            outcome: request::outcome(bar),
        }
    }
}
