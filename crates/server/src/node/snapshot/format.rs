//! Encodes and decodes the sections of a snapshot. The parent module describes the format.

use std::io::{BufRead, BufReader, Read};

use bytes::{BufMut, Bytes, BytesMut};
use raft_consensus::types::{Snapshot, SnapshotData};

use super::PART_BYTES;
use crate::machine::{RestoreError, SessionTable, Sessions, StateMachine};

/// Section of the client sessions. Left out if there never was a session.
const SESSIONS_SECTION: &str = "sessions";
/// Section of the state machine.
pub(super) const MACHINE_SECTION: &str = "machine";

/// Stands for the length of a section that ends with the data.
pub(super) const TO_THE_END: &str = "*";
/// Maximum length of the first line of a section, in bytes.
const MAX_HEADER_BYTES: u64 = 64;

/// Encodes client sessions and the snapshot of a state machine as snapshot data.
pub fn encode(sessions: &SessionTable, machine: &[u8]) -> Bytes {
    let mut data = BytesMut::with_capacity(machine.len() + 32);
    write_sessions(&mut data, sessions);
    write_section(&mut data, MACHINE_SECTION, machine);
    data.freeze()
}

pub(super) fn write_sessions(data: &mut BytesMut, sessions: &SessionTable) {
    if *sessions != SessionTable::default() {
        write_section(data, SESSIONS_SECTION, &sessions.encode());
    }
}

fn write_section(data: &mut BytesMut, name: &str, bytes: &[u8]) {
    data.put_slice(format!("{name} {}\n", bytes.len()).as_bytes());
    data.put_slice(bytes);
}

/// Decodes snapshot data into client sessions and the snapshot of the state machine.
///
/// # Errors
///
/// Returns an error if the data does not have the format of [`encode`].
pub fn decode(data: &Bytes) -> Result<(SessionTable, Bytes), RestoreError> {
    let mut rest = &data[..];
    let sessions = read_session_table_section(&mut rest, data.len() as u64)?;
    Ok((sessions, data.slice_ref(rest)))
}

/// Reads everything before the bytes of the state machine. `length` is the length of the data.
fn read_session_table_section(data: &mut impl BufRead, length: u64) -> Result<SessionTable, RestoreError> {
    let malformed = || RestoreError::Malformed("the sections of the snapshot are invalid");

    // The section of the sessions is optional.
    let first = read_section_header(data, length)?;
    if first.name != SESSIONS_SECTION {
        if !first.is_final_machine_section() {
            return Err(malformed());
        }
        return Ok(SessionTable::default());
    }

    let mut encoded_table = Vec::new();
    data.take(first.length).read_to_end(&mut encoded_table)?;
    // The table must fill its section, with no bytes left over.
    let Some((table, [])) = SessionTable::decode(&encoded_table) else {
        return Err(malformed());
    };
    // Equal states must have equal bytes, and the default table has no section.
    let is_canonical = SessionTable::default().encode() != encoded_table;

    let second = read_section_header(data, first.remaining_bytes - first.length)?;
    if !is_canonical || !second.is_final_machine_section() {
        return Err(malformed());
    }
    Ok(table)
}

/// The first line of a section, such as `sessions 120`.
struct SectionHeader {
    name: String,
    /// Length of the section in bytes. Never more than `remaining_bytes`.
    length: u64,
    /// The number of bytes of the snapshot that follow this line.
    remaining_bytes: u64,
}

impl SectionHeader {
    /// True if this is the state machine's section, and nothing follows it.
    fn is_final_machine_section(&self) -> bool {
        self.name == MACHINE_SECTION && self.length == self.remaining_bytes
    }
}

/// Reads the first line of a section. `unread_bytes` is the length of `data`, including that line.
fn read_section_header(data: &mut impl BufRead, unread_bytes: u64) -> Result<SectionHeader, RestoreError> {
    let malformed = || RestoreError::Malformed("the sections of the snapshot can't be read");
    let mut line = Vec::new();
    data.take(MAX_HEADER_BYTES).read_until(b'\n', &mut line)?;
    let remaining_bytes = unread_bytes
        .checked_sub(line.len() as u64)
        .ok_or_else(malformed)?;

    let line = std::str::from_utf8(&line).map_err(|_| malformed())?;
    let line = line.strip_suffix('\n').ok_or_else(malformed)?;
    let (name, length_text) = line.split_once(' ').ok_or_else(malformed)?;

    let length = if length_text == TO_THE_END && name == MACHINE_SECTION {
        remaining_bytes
    } else {
        // Accept only the form that is written: `3`, but not `03` or `+3`.
        let length: u64 = length_text.parse().map_err(|_| malformed())?;
        if length.to_string() != length_text || length > remaining_bytes {
            return Err(malformed());
        }
        length
    };
    Ok(SectionHeader {
        name: name.to_owned(),
        length,
        remaining_bytes,
    })
}

/// Restores a state machine and its sessions from snapshot data.
///
/// # Errors
///
/// Returns an error if the data does not have the format of [`encode`], or if the state machine
/// can't restore its part. The state machine may be unusable then.
pub fn restore<M: StateMachine>(machine: &mut Sessions<M>, data: &SnapshotData) -> Result<(), RestoreError> {
    let mut reader = BufReader::with_capacity(PART_BYTES, data.reader());
    let sessions = read_session_table_section(&mut reader, data.len())?;
    machine.restore(sessions, &mut reader)
}

/// Restores a state machine from a snapshot. If its state already includes the snapshot, for example
/// from its own disk, only the sessions are restored.
pub(crate) fn restore_if_behind<M: StateMachine>(
    machine: &mut Sessions<M>,
    snapshot: &Snapshot,
) -> Result<(), RestoreError> {
    if machine.machine().applied() < snapshot.last.index {
        return restore(machine, &snapshot.data);
    }
    let mut reader = BufReader::new(snapshot.data.reader());
    machine.restore_table(read_session_table_section(&mut reader, snapshot.data.len())?);
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use raft_consensus::types::{LogIndex, Payload};

    use super::*;
    use crate::machine::{KeyValue, SerialCheck};

    fn sessions() -> SessionTable {
        let mut machine = Sessions::around(KeyValue::default());
        let open = Payload::OpenSession {
            timeout: Duration::from_secs(1),
        };
        machine.apply(LogIndex::new(1), &open, SerialCheck::Kept);
        machine.table().clone()
    }

    #[test]
    fn decode_returns_the_encoded_sections() {
        for machine in [&b""[..], b"x 1\n", b"machine 3\nabc"] {
            for sessions in [SessionTable::default(), sessions()] {
                let data = encode(&sessions, machine);
                assert_eq!(
                    decode(&data).unwrap(),
                    (sessions, Bytes::copy_from_slice(machine))
                );
            }
        }
    }

    #[test]
    fn invalid_snapshots_are_refused() {
        let cases = [
            "",
            "machine",
            "machine 3",
            "machine 3\nab",
            "machine 3\nabcd",
            "machine 03\nabc",
            "machine x\n",
            "another 3\nabc",
            "machine 18446744073709551615\nabc",
            "machine +3\nabc",
            "sessions 3\nabcmachine 0\n",
            "sessions 0\nmachine 0\n",
        ];
        for data in cases {
            assert!(decode(&Bytes::from(data)).is_err(), "{data:?}");
        }
        let whole = encode(&sessions(), b"x 1\n");
        for end in 0..whole.len() {
            assert!(decode(&whole.slice(..end)).is_err(), "cut at {end}");
        }
    }
}
