//! Converts snapshots.

use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::Incoming;
use raft_consensus::types::{LogPosition, Snapshot};
use raft_server::machine::{KeyValue, SessionTable};
use raft_server::node::snapshot;
use raft_simulator::playground::WorldImage;

use super::entry::configuration_of;
use super::{SaveProblem, ensure};
use crate::save::format::{IncomingSnapshotFile, SnapshotFile};
use crate::save::scalar::TextOrBytes;

/// Converts a snapshot. It contains its data or the state, but not both.
pub(super) fn snapshot_of(file: &SnapshotFile, image: &WorldImage) -> Result<Snapshot, SaveProblem> {
    let members = file.members.as_ref().map(configuration_of).transpose()?;
    Ok(Snapshot {
        last: last_of(file.last)?,
        configuration: Arc::new(members.unwrap_or_else(|| image.configuration())),
        data: data_of(file)?.into(),
    })
}

fn last_of(last: LogPosition) -> Result<LogPosition, SaveProblem> {
    ensure(
        last.index.number() > 0 && last.term.number() > 0,
        "a snapshot contains at least one entry, of term 1 or later",
    )?;
    Ok(last)
}

fn data_of(file: &SnapshotFile) -> Result<Bytes, SaveProblem> {
    match (&file.data, &file.state) {
        (Some(TextOrBytes(data)), None) => Ok(data.clone()),
        (None, state) => {
            let state = state.clone().unwrap_or_default();
            let state = KeyValue::snapshot_of(&state.0);
            let state = state.map_err(|error| SaveProblem(format!("a snapshot's `state`: {error}")))?;
            Ok(snapshot::encode(&SessionTable::default(), &state))
        }
        (Some(_), Some(_)) => Err(SaveProblem::new("a snapshot has `data` or a `state`, not both")),
    }
}

pub(super) fn incoming_of(file: &IncomingSnapshotFile) -> Result<Incoming, SaveProblem> {
    Ok(Incoming {
        last: last_of(file.last)?,
        configuration: Arc::new(configuration_of(&file.members)?),
        total: file.total,
        data: file.data.0.to_vec(),
        kept: 0,
    })
}
