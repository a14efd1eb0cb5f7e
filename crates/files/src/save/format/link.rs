//! The links of the network, with the number of messages sent.

use std::collections::BTreeMap;

use raft_consensus::types::{MessageKind, NodeId, VirtualTime};
use serde::{Deserialize, Serialize};

use super::LinkSettingsFile;
use crate::save::scalar::is_default;

/// A directed link.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Link", deny_unknown_fields)]
pub(in crate::save) struct LinkFile {
    /// The sender.
    pub(in crate::save) from: NodeId,
    /// The receiver.
    pub(in crate::save) to: NodeId,
    /// True if the link loses all messages.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) cut: bool,
    /// Settings of this link. By default the cluster's link settings.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) settings: Option<LinkSettingsFile>,
    /// Arrival time of the last message.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) last_due: VirtualTime,
    /// Number of messages sent, by kind.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) sent: BTreeMap<MessageKind, u64>,
}
