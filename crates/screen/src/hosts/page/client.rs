//! Requests of clients, for a web page that draws them.

use raft_consensus::types::NodeId;
use raft_simulator::explain::story::SentenceTone;
use raft_simulator::playground::{BarEnd, ClientBar};
use serde::Serialize;

use super::Millis;
use crate::describe::request;
use crate::state::frame::FrameInput;

/// A request of a client.
#[derive(Clone, Debug, Serialize)]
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
    /// The style of an answer.
    #[serde(flatten)]
    pub tone: SentenceTone,
}

impl Request {
    pub(super) fn from_client_bar(bar: &ClientBar, frame: &FrameInput<'_>) -> Self {
        let latest_attempt_time = match bar.tries.last() {
            Some(&(time, _)) => time,
            None => bar.called,
        };

        Self {
            sent: request::describe_request(bar),
            to: request::last_receiver(bar),
            at: latest_attempt_time.into(),
            state: match bar.end {
                BarEnd::Waiting => "waiting",
                BarEnd::Answered { .. } => "answered",
                BarEnd::Refused(_) => "failed",
                BarEnd::Unknown(_) => "unanswered",
            },
            outcome: request::describe_outcome(bar),
            tone: frame.choose_answer_tone(bar),
        }
    }
}
