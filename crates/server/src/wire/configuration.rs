//! Encoding of configurations.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{Configuration, JoinToken, NodeId};

use super::code::Presence;
use super::error::{EncodeError, Fault, WireError};
use super::reader::FrameReader;
use super::writer::FrameWriter;

pub(super) fn write(writer: &mut FrameWriter, configuration: &Configuration) -> Result<(), EncodeError> {
    let Configuration {
        voters,
        outgoing,
        learners,
        last_id,
        joined,
    } = configuration;
    write_ids(writer, voters)?;
    match outgoing {
        None => writer.byte(Presence::Absent.byte()),
        Some(outgoing) => {
            writer.byte(Presence::Present.byte());
            write_ids(writer, outgoing)?;
        }
    }
    write_ids(writer, learners)?;
    writer.node(*last_id);
    writer.count(joined.len())?;
    for (token, id) in joined {
        writer.number(token.number());
        writer.node(*id);
    }
    Ok(())
}

pub(super) fn read(reader: &mut FrameReader<'_>) -> Result<Configuration, WireError> {
    Ok(Configuration {
        voters: read_ids(reader)?,
        outgoing: match reader.read_one_byte_enum()? {
            Presence::Absent => None,
            Presence::Present => Some(read_ids(reader)?),
        },
        learners: read_ids(reader)?,
        last_id: reader.node()?,
        joined: read_joined(reader)?,
    })
}

/// Writes the number of IDs, and then the IDs in ascending order.
pub(super) fn write_ids(writer: &mut FrameWriter, ids: &BTreeSet<NodeId>) -> Result<(), EncodeError> {
    writer.count(ids.len())?;
    for id in ids {
        writer.node(*id);
    }
    Ok(())
}

/// Reads what [`write_ids`] wrote. The IDs must be strictly ascending.
pub(super) fn read_ids(reader: &mut FrameReader<'_>) -> Result<BTreeSet<NodeId>, WireError> {
    let count = reader.count()?;
    let mut ids = BTreeSet::new();
    for _ in 0..count {
        let start = reader.position_in_frame();
        let id = reader.node()?;
        if ids.last().is_some_and(|last| *last >= id) {
            return Err(reader.fault_at(start, Fault::Order));
        }
        ids.insert(id);
    }
    Ok(ids)
}

/// Reads pairs of a join token and a node ID. The tokens must be strictly ascending.
fn read_joined(reader: &mut FrameReader<'_>) -> Result<BTreeMap<JoinToken, NodeId>, WireError> {
    let count = reader.count()?;
    let mut joined = BTreeMap::new();
    for _ in 0..count {
        let start = reader.position_in_frame();
        let token = JoinToken::new(reader.read_varint()?);
        if joined.last_key_value().is_some_and(|(last, _)| *last >= token) {
            return Err(reader.fault_at(start, Fault::Order));
        }
        joined.insert(token, reader.node()?);
    }
    Ok(joined)
}
