//! Snapshots in a save. The program writes `(last: (index: 8, term: 2), data: "machine 4\nx 1\n")`.
//! People can write the state instead of the data:
//! `(last: (index: 8, term: 2), state: {"x": "1"})`.

use raft_consensus::types::LogPosition;
use serde::{Deserialize, Serialize};

use super::super::scalar::{BoundedMap, TextOrBytes, is_default};
use super::{ConfigurationFile, LIST_LENGTH_MAX};

/// A server's current snapshot.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Snapshot", deny_unknown_fields)]
pub(in crate::save) struct SnapshotFile {
    /// Last entry that the snapshot covers.
    pub(in crate::save) last: LogPosition,
    /// Configuration at this entry. By default the founding one.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) members: Option<ConfigurationFile>,
    /// Data of the snapshot.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) data: Option<TextOrBytes>,
    /// Keys and values of the key-value store, instead of the data.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(in crate::save) state: Option<BoundedMap<LIST_LENGTH_MAX>>,
}

/// The received part of a snapshot from the leader.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Incoming", deny_unknown_fields)]
pub(in crate::save) struct IncomingSnapshotFile {
    /// Last entry that the snapshot covers.
    pub(in crate::save) last: LogPosition,
    /// Configuration at this entry.
    pub(in crate::save) members: ConfigurationFile,
    /// Size of the whole snapshot, in bytes.
    pub(in crate::save) total: u64,
    /// The received bytes, from the beginning.
    pub(in crate::save) data: TextOrBytes,
}
