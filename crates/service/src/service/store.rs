//! The state machine: keys and values of any bytes.

mod question;
mod recent;

use std::io::{self, Cursor, ErrorKind, Read};
use std::ops::Bound;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use imbl::OrdMap;
use raft_consensus::types::LogIndex;
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotTask, StateMachine};
use tokio::sync::watch;

pub(super) use self::question::{InternalStoreQuery, ListedKey};
use self::recent::RecentKeyChanges;
pub(super) use self::recent::{BUCKETS, ChangedKeyBuckets, LastDeletion, bucket_of};
use super::tags::{BASE_KEY, EtagMapping};

/// A value, and the log entry that wrote it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Value {
    /// The index of the entry. A client can make a change depend on it.
    pub written: LogIndex,
    /// The value as the client wrote it.
    pub bytes: Bytes,
}

/// A change of one key. Its encoding is the command in the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The key.
    pub key: Bytes,
    /// What must be true of the key.
    pub condition: Condition,
    /// The new value, or `None` to delete the key.
    pub value: Option<Bytes>,
}

/// What must be true of a key before it is changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// The change is unconditional.
    None,
    /// The key has no value.
    Missing,
    /// The key has any value.
    Exists,
    /// The key's value was written by the entry at this index.
    Written(LogIndex),
}

/// Answer of the state machine to a change that is committed and applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The change was made.
    Changed {
        /// True if the key had a value before.
        existed: bool,
    },
    /// The condition was not met, so nothing was changed. The key's value was written by this
    /// entry, if it has one.
    Refused(Option<LogIndex>),
    /// The bytes are not a change. Servers of different versions in one cluster can cause this.
    Malformed,
}

impl Change {
    /// Returns the command for the log.
    pub fn encode(&self) -> Bytes {
        // Layout: 1 byte for the kind of condition and whether there is a value, 8 for the index of the
        // condition, 4 for the length of the key, then the key and the value. Numbers are big-endian.
        let value = self.value.as_deref();
        let mut command = BytesMut::with_capacity(14 + self.key.len() + value.map_or(0, <[u8]>::len));
        let (kind, index) = match self.condition {
            Condition::None => (0, 0),
            Condition::Missing => (1, 0),
            Condition::Exists => (2, 0),
            Condition::Written(index) => (3, index.number()),
        };

        command.put_u8(kind << 1 | u8::from(value.is_some()));
        command.put_u64(index);
        command.put_u32(u32::try_from(self.key.len()).expect("a key is much shorter than 4 GiB"));
        command.put_slice(&self.key);
        command.put_slice(value.unwrap_or_default());
        command.freeze()
    }

    /// Decodes a command. Returns `None` if it is not a change.
    pub fn decode(mut command: &[u8]) -> Option<Self> {
        // See `encode` for the layout.
        let kind = command.try_get_u8().ok()?;
        let index = LogIndex::new(command.try_get_u64().ok()?);
        let key_length = usize::try_from(command.try_get_u32().ok()?).ok()?;
        let (key, value) = command.split_at_checked(key_length)?;
        let condition = match kind >> 1 {
            0 => Condition::None,
            1 => Condition::Missing,
            2 => Condition::Exists,
            3 => Condition::Written(index),
            _ => return None,
        };
        let has_value = kind & 1 == 1;
        Some(Self {
            key: Bytes::copy_from_slice(key),
            condition,
            value: has_value.then(|| Bytes::copy_from_slice(value)),
        })
    }
}

impl Outcome {
    /// Encodes the answer to the entry at `entry_index`: 1 byte for the kind, and 8 for an index.
    fn encode(self, entry_index: LogIndex) -> Bytes {
        let (kind, index) = match self {
            Self::Changed { existed } => (u8::from(existed), entry_index.number()),
            Self::Refused(written) => (2, written.map_or(0, LogIndex::number)),
            Self::Malformed => (3, 0),
        };
        let mut answer = BytesMut::with_capacity(9);
        answer.put_u8(kind);
        answer.put_u64(index);
        answer.freeze()
    }

    /// Returns the index of the entry that made a change. For a repeated request, that is the first
    /// attempt. Answers in the snapshots of earlier releases have no index.
    pub(super) fn decode_index(answer: &[u8]) -> Option<LogIndex> {
        let index = answer.get(1..)?.try_get_u64().ok()?;
        (index > 0).then(|| LogIndex::new(index))
    }

    /// Decodes the answer of the state machine to a change. Returns [`Outcome::Malformed`] for unknown bytes.
    pub fn decode(mut answer: &[u8]) -> Self {
        let kind = answer.try_get_u8();
        let index = answer.try_get_u64().unwrap_or_default();
        match kind {
            Ok(0) => Self::Changed { existed: false },
            Ok(1) => Self::Changed { existed: true },
            Ok(2) => Self::Refused((index > 0).then(|| LogIndex::new(index))),
            Ok(_) | Err(_) => Self::Malformed,
        }
    }
}

impl Value {
    fn encode(&self) -> Bytes {
        [&self.written.number().to_be_bytes(), &self.bytes[..]]
            .concat()
            .into()
    }

    /// Decodes the answer to a query for a key. Returns `None` if the key has no value.
    pub fn decode(mut answer: Bytes) -> Option<Self> {
        let written = LogIndex::new(answer.try_get_u64().ok()?);
        Some(Self {
            written,
            bytes: answer,
        })
    }
}

/// Each [`Value`] is encoded, so that all its readers share one copy. Clones share the map until it
/// changes, so a snapshot or a backup begins at once.
type EncodedValues = OrdMap<Bytes, Bytes>;

/// Length of the index before the bytes of a value.
const INDEX_BYTES: usize = 8;

/// Returns the bytes that a key and its value add to the size of the store, including the map's overhead.
pub(super) fn accounted_size(key: &[u8], value: &[u8]) -> u64 {
    const OVERHEAD_PER_KEY: usize = 128;

    // The service's own key does not count against the limit.
    if key == BASE_KEY {
        return 0;
    }
    (OVERHEAD_PER_KEY + key.len() + value.len()) as u64
}

/// The service's state machine: an in-memory map from keys to values, which can contain any bytes.
///
/// A command is an encoded [`Change`], and [`Outcome::decode`] decodes its answer. A query is a key, and
/// [`Value::decode`] decodes its answer.
#[derive(Debug)]
pub struct Store {
    values: EncodedValues,
    /// Sum of [`accounted_size`] over all keys.
    size: u64,
    recent: RecentKeyChanges,
    /// The rest of the backup that a client is reading. Queries advance it.
    backup: watch::Sender<SnapshotRecordEncoder>,
    snapshot: Option<(LogIndex, EncodedValues)>,
    applied: watch::Sender<LogIndex>,
}

impl Store {
    /// Creates an empty store. It sends the index of each applied command to `applied`, so that others can
    /// wait for changes.
    pub fn new(applied: watch::Sender<LogIndex>) -> Self {
        Self {
            values: EncodedValues::new(),
            size: 0,
            recent: RecentKeyChanges::default(),
            backup: watch::Sender::default(),
            snapshot: None,
            applied,
        }
    }

    /// Returns the cluster's mapping of tags, or `None` if it has drawn no base (see [`tags`](super::tags)).
    fn etags(&self) -> Option<EtagMapping> {
        EtagMapping::from_base_value(&Value::decode(self.values.get(BASE_KEY)?.clone())?)
    }

    /// Returns the index beyond which a new cluster with these values must begin, so that its tags rise.
    pub(crate) fn end_of_tags(&self) -> LogIndex {
        self.etags().unwrap_or_default().end_of_tags()
    }

    /// Applies the change in the entry at `index`, if its condition is met.
    fn apply_change(&mut self, index: LogIndex, change: Change) -> Outcome {
        let old_value = self.values.get(&change.key).cloned().and_then(Value::decode);
        let written = old_value.as_ref().map(|value| value.written);
        let is_met = match change.condition {
            Condition::None => true,
            Condition::Missing => written.is_none(),
            Condition::Exists => written.is_some(),
            Condition::Written(expected) => written == Some(expected),
        };
        if !is_met {
            return Outcome::Refused(written);
        }

        self.recent.record_change(index, &change.key);
        self.size -= old_value.map_or(0, |value| accounted_size(&change.key, &value.bytes));
        if let Some(bytes) = change.value {
            self.size += accounted_size(&change.key, &bytes);
            let value = Value {
                written: index,
                bytes,
            };
            self.values.insert(change.key, value.encode());
        } else if self.values.remove(&change.key).is_some() {
            self.recent.record_deletion(index, change.key);
        }
        let existed = written.is_some();
        Outcome::Changed { existed }
    }
}

impl StateMachine for Store {
    /// The server calls [`apply_at`](StateMachine::apply_at).
    fn apply(&mut self, command: &[u8]) -> Bytes {
        let next = self.applied.borrow().next();
        self.apply_at(next, command)
    }

    fn apply_at(&mut self, index: LogIndex, command: &[u8]) -> Bytes {
        let change = Change::decode(command);
        let outcome = change.map_or(Outcome::Malformed, |change| self.apply_change(index, change));
        self.applied.send_replace(index);
        outcome.encode(index)
    }

    fn query(&self, key: &[u8]) -> Bytes {
        match InternalStoreQuery::decode(key) {
            Some(query) => query.answer(self),
            None => self.values.get(key).cloned().unwrap_or_default(),
        }
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        let (last_applied, values) = self.snapshot.clone()?;
        let reader = Box::new(SnapshotRecordEncoder::new(values));
        Some(MachineSnapshot { last_applied, reader })
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        self.values = read_snapshot_records(reader)?;
        self.size = self
            .values
            .iter()
            .map(|(key, value)| accounted_size(key, &value[INDEX_BYTES..]))
            .sum();
        self.recent.record_restore();

        // The store does not learn the index of the snapshot, so it reports that of the latest value.
        let last_written = self
            .values
            .values()
            .cloned()
            .filter_map(Value::decode)
            .map(|value| value.written)
            .max();
        self.applied.send_replace(last_written.unwrap_or_default());
        Ok(())
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.snapshot = Some((index, self.values.clone()));
        SnapshotTask::ready(Ok(()))
    }

    fn release_snapshot(&mut self) {
        self.snapshot = None;
    }
}

/// Writes the values of a snapshot one after the other. A record consists of the length of the key,
/// the length of the encoded value, the key, and the encoded value.
#[derive(Debug, Default)]
struct SnapshotRecordEncoder {
    values: EncodedValues,
    /// The last key in `encoded`.
    last_key: Option<Bytes>,
    encoded: Cursor<Vec<u8>>,
}

impl SnapshotRecordEncoder {
    fn new(values: EncodedValues) -> Self {
        Self {
            values,
            ..Self::default()
        }
    }

    /// Replaces `encoded` by the next batch of records, which is empty after the last key.
    fn encode_next_batch(&mut self) -> io::Result<()> {
        const BATCH_BYTES: usize = 64 << 10;

        let mut records = Vec::new();
        let mut last_key = None;
        let start = self.last_key.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
        for (key, value) in self.values.range::<_, Bytes>((start, Bound::Unbounded)) {
            records.put_u32(u32::try_from(key.len()).map_err(io::Error::other)?);
            records.put_u32(u32::try_from(value.len()).map_err(io::Error::other)?);
            records.put_slice(key);
            records.put_slice(value);
            last_key = Some(key);
            if records.len() >= BATCH_BYTES {
                break;
            }
        }
        // After an empty batch, keep the old key. `None` would start again from the first one.
        self.last_key = last_key.or(self.last_key.as_ref()).cloned();
        self.encoded = Cursor::new(records);
        Ok(())
    }
}

impl Read for SnapshotRecordEncoder {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if !self.encoded.has_remaining() {
            self.encode_next_batch()?;
        }
        self.encoded.read(buffer)
    }
}

/// The longest key and value that a snapshot may contain: more than fits into a log entry.
const RECORD_PART_LIMIT: u32 = 64 << 20;

/// Decodes what a [`SnapshotRecordEncoder`] has written.
fn read_snapshot_records(reader: &mut dyn Read) -> Result<EncodedValues, RestoreError> {
    let mut values = EncodedValues::new();
    loop {
        // Read the first byte alone: the snapshot may end between records, but not within one.
        let mut lengths = [0; 8];
        match reader.read_exact(&mut lengths[..1]) {
            Ok(()) => reader.read_exact(&mut lengths[1..])?,
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => return Ok(values),
            Err(error) => return Err(error.into()),
        }

        let mut lengths = &lengths[..];
        let key = read_bytes(reader, lengths.get_u32())?;
        let value = read_bytes(reader, lengths.get_u32())?;
        if value.len() < INDEX_BYTES {
            return Err(RestoreError::Malformed("a value begins with its index"));
        }
        let is_ascending = values.get_max().is_none_or(|(last_key, _)| *last_key < key);
        if !is_ascending {
            return Err(RestoreError::Malformed("the keys are in ascending order"));
        }
        values.insert(key, value);
    }
}

fn read_bytes(reader: &mut dyn Read, length: u32) -> Result<Bytes, RestoreError> {
    if length > RECORD_PART_LIMIT {
        return Err(RestoreError::Malformed("keys and values have at most 64 MiB"));
    }
    let mut bytes = Vec::new();
    // Don't allocate `length` bytes in advance: the memory grows only with the bytes that really follow.
    let count = reader.take(u64::from(length)).read_to_end(&mut bytes)?;
    if count as u64 != u64::from(length) {
        return Err(RestoreError::Malformed("it ends within a record"));
    }
    Ok(bytes.into())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn store() -> Store {
        Store::new(watch::Sender::default())
    }

    fn change(store: &mut Store, at: u64, key: &str, condition: Condition, value: Option<&str>) -> Outcome {
        let change = Change {
            key: Bytes::copy_from_slice(key.as_bytes()),
            condition,
            value: value.map(|value| Bytes::copy_from_slice(value.as_bytes())),
        };
        Outcome::decode(&store.apply_at(LogIndex::new(at), &change.encode()))
    }

    #[test]
    fn a_change_happens_only_if_its_condition_is_met() {
        let (mut store, index) = (store(), LogIndex::new);
        let missing = Outcome::Refused(None);
        assert_eq!(change(&mut store, 1, "x", Condition::Exists, Some("1")), missing);
        assert_eq!(
            change(&mut store, 2, "x", Condition::Written(index(1)), Some("1")),
            missing
        );
        let created = Outcome::Changed { existed: false };
        assert_eq!(change(&mut store, 3, "x", Condition::Missing, Some("1")), created);
        let refused = Outcome::Refused(Some(index(3)));
        assert_eq!(change(&mut store, 4, "x", Condition::Missing, Some("2")), refused);
        assert_eq!(
            change(&mut store, 5, "x", Condition::Written(index(4)), None),
            refused
        );
        let changed = Outcome::Changed { existed: true };
        assert_eq!(
            change(&mut store, 6, "x", Condition::Written(index(3)), Some("2")),
            changed
        );
        let value = Value::decode(store.query(b"x")).unwrap();
        assert_eq!((value.written, &value.bytes[..]), (index(6), &b"2"[..]));
        assert_eq!(change(&mut store, 7, "x", Condition::None, None), changed);
        assert_eq!(
            change(&mut store, 8, "x", Condition::None, None),
            created,
            "there was nothing to delete"
        );
        assert_eq!(Value::decode(store.query(b"x")), None);
    }

    proptest! {
        #[test]
        fn a_change_is_read_as_it_was_written(
            key: Vec<u8>,
            value: Option<Vec<u8>>,
            condition in prop_oneof![
                Just(Condition::None),
                Just(Condition::Missing),
                Just(Condition::Exists),
                any::<u64>().prop_map(|index| Condition::Written(LogIndex::new(index))),
            ],
        ) {
            let change = Change { key: key.into(), condition, value: value.map(Bytes::from) };
            prop_assert_eq!(Change::decode(&change.encode()), Some(change));
        }

        #[test]
        fn a_snapshot_restores_the_state(pairs: BTreeMap<Vec<u8>, Vec<u8>>) {
            let mut store = store();
            for (at, (key, value)) in (1..).zip(&pairs) {
                let change = Change { key: key.clone().into(), condition: Condition::None, value: Some(value.clone().into()) };
                store.apply_at(LogIndex::new(at), &change.encode());
            }
            store.perform_snapshot(LogIndex::new(99)).wait().unwrap();
            let bytes = store.snapshot().unwrap().into_bytes().unwrap();
            let mut restored = self::store();
            restored.restore(&mut &bytes[..]).unwrap();
            prop_assert_eq!((&restored.values, restored.size), (&store.values, store.size));
            if let Some(cut) = bytes.len().checked_sub(1) {
                prop_assert!(restored.restore(&mut &bytes[..cut]).is_err());
            }
        }

        #[test]
        fn malformed_commands_and_snapshots_are_refused(bytes: Vec<u8>) {
            let mut store = store();
            drop(Change::decode(&bytes));
            drop(store.restore(&mut &bytes[..]));
            prop_assert_eq!(Outcome::decode(&store.apply_at(LogIndex::new(1), &bytes[..bytes.len().min(12)])), Outcome::Malformed);
        }
    }
}
