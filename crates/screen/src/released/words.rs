//! Deprecated functions whose texts call the servers `S1`, `S2` and so on, even if a lecturer has
//! named them.

use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{ClusterView, Command, MessageView, StoryLine};

use crate::describe::message::{describe_delivery_status, format_kind_and_route};
use crate::state::explanation::{Because, Explainable, explain_cause_of_subject};
use crate::state::message_list::MessageList;
use crate::state::prompt::{format_missing_server_error, toggle_link_command};

/// Describes the kind, the sender and the receiver: `append S3→S1`.
#[deprecated = "it does not know the names of the servers; `App` does"]
pub fn label(message: &MessageView) -> String {
    format_kind_and_route(message, ServerNames::usual())
}

/// Describes where a message is: `in 3.2 ms`, `held, 3.2 ms left`, `at S2, frozen`.
#[deprecated = "it does not know the names of the servers; `App` does"]
pub fn state(message: &MessageView, now: VirtualTime) -> String {
    describe_delivery_status(message, now, ServerNames::usual())
}

/// Finds the event in the story that explains the current state of `subject`.
///
/// # Errors
///
/// Returns a message for the user if `subject` doesn't exist.
#[deprecated = "it does not know the names of the servers; `App` does"]
pub fn find(
    subject: Explainable,
    cluster: &ClusterView,
    story_so_far: &[StoryLine],
) -> Result<Because, String> {
    explain_cause_of_subject(subject, cluster, ServerNames::usual(), story_so_far)
}

/// Returns the command that toggles a link: cuts it, or restores it if it is cut.
///
/// # Errors
///
/// Returns a message for the user if there is no such link, or if a partition separates the servers.
#[deprecated = "it does not know the names of the servers; `App` does"]
pub fn link(cluster: &ClusterView, from: NodeId, to: NodeId, one_way: bool) -> Result<Command, String> {
    toggle_link_command(cluster, ServerNames::usual(), from, to, one_way)
}

/// Returns the message for a server that doesn't exist.
#[deprecated = "it does not know the names of the servers; `App` does"]
pub fn no_such_node(cluster: &ClusterView, id: NodeId) -> String {
    format_missing_server_error(cluster, ServerNames::usual(), id)
}

impl MessageList {
    /// Describes the filter of the list. Returns an empty text if everything is listed.
    #[deprecated = "it does not know the names of the servers; `App` does"]
    pub fn filter(&self) -> String {
        self.describe_filters(ServerNames::usual())
    }
}
