//! The sessions in a snapshot. All numbers have eight bytes, little-endian.
//!
//! - Table: the cluster time in nanoseconds, the number of sessions, then the sessions.
//! - Session: its ID, timeout and last use in nanoseconds, the acknowledged serial number, the
//!   number of answers, then the answers.
//! - Answer: its serial number, its length in bytes, then the bytes.
//!
//! A lost answer keeps its place, with no bytes, because every server must know that its command was executed.
//! The table then begins with a [list of the lost answers](LOST_ANSWERS), which tells them from empty ones.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes};
use raft_consensus::types::{ClusterTime, SerialNumber, SessionId};

use super::{Session, SessionTable, WINDOW};

/// The ID of the list of lost answers. No session has it, because log indices begin at 1.
///
/// Release 0.2.0 refuses a snapshot with any other addition, so the list has the form of a session. That release
/// executes no command in it, never expires it, and copies it into its own snapshots. The only answer has a
/// session ID and a serial number for each lost answer.
const LOST_ANSWERS: SessionId = SessionId::new(0);

/// The serial number of that answer. All lower ones count as acknowledged.
const LAST_SERIAL: SerialNumber = SerialNumber::new(u64::MAX);

impl SessionTable {
    /// Serializes the table for a snapshot.
    pub fn encode(&self) -> Bytes {
        let lost_answers = self.list_lost_answers();
        let count = self.open.len() + usize::from(lost_answers.is_some());

        let mut bytes = Vec::new();
        bytes.put_u64_le(self.time.nanos());
        bytes.put_u64_le(count as u64);
        if let Some(list) = &lost_answers {
            write_session(&mut bytes, LOST_ANSWERS, list);
        }
        for (id, session) in &self.open {
            write_session(&mut bytes, *id, session);
        }
        Bytes::from(bytes)
    }

    /// Deserializes a table. Returns it with the remaining bytes, or `None` if the bytes are
    /// invalid.
    pub fn decode(mut bytes: &[u8]) -> Option<(Self, &[u8])> {
        let time = ClusterTime::from_nanos(read_number(&mut bytes)?);
        let count = read_number(&mut bytes)?;

        let mut open = BTreeMap::new();
        for _ in 0..count {
            let (id, session) = read_session(&mut bytes)?;
            let is_in_order = open.last_key_value().is_none_or(|(last, _)| *last < id);
            if !is_in_order || session.used > time {
                return None;
            }
            open.insert(id, session);
        }

        let mut table = Self { time, open };
        if let Some(list) = table.open.remove(&LOST_ANSWERS) {
            table.mark_lost_answers(&list)?;
        }
        Some((table, bytes))
    }

    /// Returns the [list of lost answers](LOST_ANSWERS), or `None` if no answer is lost.
    fn list_lost_answers(&self) -> Option<Session> {
        let mut list = Vec::new();
        for (id, session) in &self.open {
            for (serial, answer) in &session.answers {
                if answer.is_none() {
                    list.put_u64_le(id.number());
                    list.put_u64_le(serial.number());
                }
            }
        }
        if list.is_empty() {
            return None;
        }

        Some(Session {
            timeout: Duration::MAX,
            used: self.time,
            acknowledged: LAST_SERIAL,
            answers: BTreeMap::from([(LAST_SERIAL, Some(list.into()))]),
        })
    }

    /// Marks the answers in a [list](LOST_ANSWERS) as lost. Returns `None` if the list is invalid.
    fn mark_lost_answers(&mut self, list: &Session) -> Option<()> {
        let mut list = list.answers.get(&LAST_SERIAL)?.as_deref()?;
        while !list.is_empty() {
            let id = SessionId::new(read_number(&mut list)?);
            let serial = SerialNumber::new(read_number(&mut list)?);

            // Release 0.2.0 does not update the list when it discards an answer.
            if let Some(session) = self.open.get_mut(&id)
                && let Some(answer) = session.answers.get_mut(&serial)
            {
                *answer = None;
            }
        }
        Some(())
    }
}

fn write_session(bytes: &mut Vec<u8>, id: SessionId, session: &Session) {
    bytes.put_u64_le(id.number());
    bytes.put_u64_le(u64::try_from(session.timeout.as_nanos()).unwrap_or(u64::MAX));
    bytes.put_u64_le(session.used.nanos());
    bytes.put_u64_le(session.acknowledged.number());
    bytes.put_u64_le(session.answers.len() as u64);
    for (serial, answer) in &session.answers {
        let answer = answer.as_deref().unwrap_or_default();
        bytes.put_u64_le(serial.number());
        bytes.put_u64_le(answer.len() as u64);
        bytes.put_slice(answer);
    }
}

fn read_session(bytes: &mut &[u8]) -> Option<(SessionId, Session)> {
    let mut next_number = || read_number(bytes);
    let id = SessionId::new(next_number()?);
    let timeout = Duration::from_nanos(next_number()?);
    let used = ClusterTime::from_nanos(next_number()?);
    let acknowledged = SerialNumber::new(next_number()?);
    let answer_count = next_number()?;

    let mut answers = BTreeMap::new();
    for _ in 0..answer_count {
        let serial = SerialNumber::new(read_number(bytes)?);
        let length = usize::try_from(read_number(bytes)?).ok()?;
        let answer = bytes.split_off(..length)?;

        let is_in_order = answers.last_key_value().is_none_or(|(last, _)| *last < serial);
        if !is_in_order || serial < acknowledged || answers.len() >= WINDOW {
            return None;
        }
        answers.insert(serial, Some(Bytes::copy_from_slice(answer)));
    }
    let session = Session {
        timeout,
        used,
        acknowledged,
        answers,
    };
    Some((id, session))
}

fn read_number(bytes: &mut &[u8]) -> Option<u64> {
    bytes.try_get_u64_le().ok()
}
