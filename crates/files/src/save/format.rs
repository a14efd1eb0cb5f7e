//! The serde types of the save format.
//!
//! A `*File` type exists only if the text that people write has a different shape from the
//! program's type. All other fields use the program's types directly. Their field names are part of
//! the format, and `tests/project/released.rs` fails if one changes.
//!
//! A missing field gets the default that its comment states. Human-readable fields come first.
//! Fields that are only needed to resume a run exactly come last, with `disk` at the very end.
//!
//! `docs/reference/scene.md` is generated from the comments of the fields that people write.

mod client;
mod entry;
mod leader;
mod link;
mod message;
mod node;
mod past;
mod settings;
mod snapshot;

use raft_consensus::types::{JoinToken, NodeId, ProposalId};
use raft_simulator::check::Violation;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

pub(super) use self::client::{ClientsFile, LastCommandFile};
pub(super) use self::entry::{ConfigurationFile, EntryFile, PayloadFile, SessionCommandFile};
pub(super) use self::leader::{FollowerProgressFile, ReplicationStateFile};
pub(super) use self::link::LinkFile;
pub(super) use self::message::{MessageContentFile, MessageFile};
pub(super) use self::node::{HeldMessageFile, NodeCountersFile, NodeFile, NodesFile, ProposalFile};
pub(super) use self::past::PastFile;
pub(super) use self::settings::{DiskSettingsFile, LimitsFile, LinkSettingsFile, SettingsFile};
pub(super) use self::snapshot::{IncomingSnapshotFile, SnapshotFile};
use super::scalar::{List, Seconds, TraceHash};
use super::script::{Script, ScriptLineFile};
use crate::language::StoredCommand;
use crate::language::typed_logs::LogTableLabels;
use crate::lesson::StepFile;

// Maximum lengths of the lists in a save.
pub(super) const NODES_MAX: usize = 25;
pub(super) const LINKS_MAX: usize = NODES_MAX * (NODES_MAX - 1);
pub(super) const ENTRIES_MAX: usize = 1_000_000;
pub(super) const NOTES_MAX: usize = 100;
pub(super) const VIOLATIONS_MAX: usize = 64;
/// Maximum length of a list that has no more specific limit.
pub(super) const LIST_LENGTH_MAX: usize = 100_000;

/// The fields that are read first, so that the version is checked before the rest is parsed.
#[derive(Debug, Default, Deserialize)]
#[serde(rename = "Save", default)]
pub(super) struct SaveHeader {
    pub(super) version: Option<u64>,
    pub(super) trace: Option<u64>,
    pub(super) title: Option<String>,
    #[serde(alias = "servers")]
    pub(super) nodes: Option<IgnoredAny>,
}

/// A complete save. Only `nodes` is required.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename = "Save", deny_unknown_fields, default)]
pub(super) struct SaveFile {
    /// Version of the format.
    pub(super) version: Option<u64>,
    /// Version of the trace, if the save continues one.
    pub(super) trace: Option<u64>,
    /// The name of the state machine, unless it is the key-value store.
    pub(super) machine: Option<String>,
    /// Title on the screen.
    pub(super) title: Option<String>,
    /// Notes, which the screen shows step by step.
    pub(super) notes: List<StepFile, NOTES_MAX>,
    /// The names of the servers on the screen, and the number of entries that it leaves out.
    pub(super) labels: Option<LogTableLabels>,
    /// Seed of all random values.
    pub(super) seed: u64,
    /// The current time.
    pub(super) now: Seconds,
    /// Timeouts, links, disks and extensions.
    pub(super) settings: SettingsFile,
    /// Groups of the partition. A server that is in no group is alone.
    pub(super) partition: List<List<NodeId, NODES_MAX>, NODES_MAX>,
    /// Counters that are needed to resume the run exactly.
    pub(super) counters: WorldCountersFile,
    /// Hash of all events so far.
    pub(super) trace_hash: TraceHash,
    /// State that the clients keep between requests.
    pub(super) clients: ClientsFile,
    /// Violations found so far.
    pub(super) violations: List<Violation, VIOLATIONS_MAX>,
    /// True if the last violation has stopped time.
    pub(super) stopped: bool,
    /// Links that are cut, or that override the cluster's settings.
    pub(super) links: List<LinkFile, LINKS_MAX>,
    /// Messages in flight.
    pub(super) messages: List<MessageFile, LIST_LENGTH_MAX>,
    /// Number of servers that the cluster started with. By default all servers.
    pub(super) founders: Option<u64>,
    /// Joining servers: their tokens, and the servers that they asked.
    pub(super) joining: List<(JoinToken, NodeId), LIST_LENGTH_MAX>,
    /// Commands to execute later.
    pub(super) then: List<ScriptLineFile<StoredCommand>, LIST_LENGTH_MAX>,
    /// The solution of a task, up to this moment.
    pub(super) solution: Option<Box<Script>>,
    /// The number of new servers, a list of servers, or their logs as a text.
    #[serde(alias = "servers")]
    pub(super) nodes: NodesFile,
    /// The run that led to this state.
    pub(super) past: Option<PastFile>,
}

/// Counters of the world. By default each continues after the largest number in the save.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Counters", deny_unknown_fields, default)]
pub(super) struct WorldCountersFile {
    /// Records in the trace.
    pub(super) records: u64,
    /// Messages delivered.
    pub(super) delivered: u64,
    /// Number of the next message.
    pub(super) message: u64,
    /// ID of the next client request.
    pub(super) proposal: ProposalId,
    /// Order of the next scheduled event.
    pub(super) order: u64,
}
