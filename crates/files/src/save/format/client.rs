//! Client state in a save.

use std::collections::BTreeMap;

use raft_consensus::types::{ProposalId, SerialNumber, SessionId, VirtualTime};
use raft_simulator::playground::ClientSession;
use serde::{Deserialize, Serialize};

use crate::save::scalar::{TextOrBytes, is_default};

/// State that the clients keep between requests.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Clients", deny_unknown_fields, default)]
pub(in crate::save) struct ClientsFile {
    /// The latest command, which can be repeated.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) last: Option<LastCommandFile>,
    /// The open sessions.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) sessions: BTreeMap<SessionId, ClientSession>,
    /// Pending commands in sessions.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) asked: BTreeMap<ProposalId, (SessionId, SerialNumber)>,
    /// Time and order of the next request of the workload. By default after a random pause.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) next: Option<(VirtualTime, u64)>,
    /// Number of workload requests scheduled so far.
    #[serde(skip_serializing_if = "is_default")]
    pub(in crate::save) times: u64,
}

/// The latest command of a client.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Last", deny_unknown_fields)]
pub(in crate::save) struct LastCommandFile {
    /// The command.
    pub(in crate::save) command: TextOrBytes,
    /// Session and serial number, if it was proposed in a session.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) place: Option<(SessionId, SerialNumber)>,
}
