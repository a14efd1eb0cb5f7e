//! Converts snapshots.

use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::Incoming;
use raft_consensus::types::{LogPosition, Snapshot};
use raft_server::machine::{KeyValue, SessionTable};
use raft_server::node::snapshot;
use raft_simulator::playground::WorldImage;

use super::entry::build_configuration;
use super::{SaveProblem, ensure};
use crate::save::format::{IncomingSnapshotFile, SnapshotFile};
use crate::save::scalar::TextOrBytes;

/// Validates and converts a snapshot. Without `members`, it has the founding configuration.
pub(super) fn build_snapshot(file: &SnapshotFile, image: &WorldImage) -> Result<Snapshot, SaveProblem> {
    let configuration = match &file.members {
        Some(members) => build_configuration(members)?,
        None => image.configuration(),
    };
    ensure_covers_an_entry(file.last)?;

    Ok(Snapshot {
        last: file.last,
        configuration: Arc::new(configuration),
        data: build_snapshot_data(file)?.into(),
    })
}

/// Checks that the position at which a snapshot ends can be that of a real entry.
fn ensure_covers_an_entry(snapshot_end: LogPosition) -> Result<(), SaveProblem> {
    ensure(
        snapshot_end.index.number() > 0 && snapshot_end.term.number() > 0,
        "a snapshot contains at least one entry, of term 1 or later",
    )
}

/// Returns a snapshot's bytes: either its raw `data`, or its key-value `state` encoded without any
/// client sessions. With neither field, the store is empty.
fn build_snapshot_data(file: &SnapshotFile) -> Result<Bytes, SaveProblem> {
    match (&file.data, &file.state) {
        (Some(TextOrBytes(data)), None) => Ok(data.clone()),
        (None, state) => {
            let key_values = state.clone().unwrap_or_default();
            let machine_data = KeyValue::snapshot_of(&key_values.0)
                .map_err(|error| SaveProblem(format!("a snapshot's `state`: {error}")))?;
            Ok(snapshot::encode(&SessionTable::default(), &machine_data))
        }
        (Some(_), Some(_)) => Err(SaveProblem::new("a snapshot has `data` or a `state`, not both")),
    }
}

/// Converts the part of a snapshot that a follower has received from the leader so far.
pub(super) fn build_incoming_snapshot(file: &IncomingSnapshotFile) -> Result<Incoming, SaveProblem> {
    ensure_covers_an_entry(file.last)?;
    Ok(Incoming {
        last: file.last,
        configuration: Arc::new(build_configuration(&file.members)?),
        total: file.total,
        data: file.data.0.to_vec(),
        kept: 0,
    })
}
