//! The service's internal queries to its store, as opposed to reads of a key. They never leave the process.

use std::io::Read;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{SnapshotRecordEncoder, Store, Value};
use crate::service::tags::BASE_KEY;

/// No key from HTTP begins like this, because it is not UTF-8.
const PREFIX: &[u8] = b"\xffraft-play question\xff";
const BACKUP_PART_BYTES: u64 = 1 << 20;

/// All answers are JSON, except for the parts of a backup.
#[derive(Serialize, Deserialize)]
#[serde(rename = "Question")]
pub(in crate::service) enum InternalStoreQuery {
    /// The size of the store in bytes.
    Size,
    /// The size, and the [`ChangedKeyBuckets`](super::ChangedKeyBuckets) after this number of changes.
    News { seen: u64 },
    /// The mapping of tags if the cluster has drawn a base, and whether the store has any value.
    Tags,
    /// The [`LastDeletion`](super::LastDeletion) of a key.
    Deletion(Vec<u8>),
    /// Up to `count` [`ListedKey`]s with this prefix, in ascending order, from `start` on.
    List {
        prefix: String,
        start: String,
        count: usize,
    },
    /// Keeps the current state for a backup.
    BeginBackup,
    /// The next bytes of that state, or none at its end.
    BackupPart,
    /// Releases that state.
    EndBackup,
}

#[derive(Serialize, Deserialize)]
#[serde(rename = "Listed")]
pub(in crate::service) struct ListedKey {
    pub(in crate::service) key: String,
    etag: String,
    bytes: usize,
}

impl InternalStoreQuery {
    pub(in crate::service) fn encode(&self) -> Bytes {
        [PREFIX, &to_json(self)].concat().into()
    }

    pub(super) fn decode(query: &[u8]) -> Option<Self> {
        serde_json::from_slice(query.strip_prefix(PREFIX)?).ok()
    }

    pub(super) fn answer(self, store: &Store) -> Bytes {
        match self {
            Self::Size => to_json(&store.size),
            Self::News { seen } => to_json(&(store.size, store.recent.changes_since(seen))),
            Self::Tags => to_json(&(store.etags(), !store.values.is_empty())),
            Self::Deletion(key) => to_json(&store.recent.last_deletion(&key)),
            Self::List { prefix, start, count } => to_json(&list_keys(store, &prefix, start, count)),
            Self::BeginBackup => {
                store
                    .backup
                    .send_replace(SnapshotRecordEncoder::new(store.values.clone()));
                to_json(&())
            }
            Self::BackupPart => {
                let mut part = Vec::new();
                store.backup.send_modify(|records| {
                    records
                        .take(BACKUP_PART_BYTES)
                        .read_to_end(&mut part)
                        .expect("keys and values are shorter than 4 GiB");
                });
                part.into()
            }
            Self::EndBackup => {
                store.backup.send_replace(SnapshotRecordEncoder::default());
                to_json(&())
            }
        }
    }
}

/// Returns up to `count` keys with this prefix, in ascending order from `start` on. Hides [`BASE_KEY`].
fn list_keys(store: &Store, prefix: &str, start: String, count: usize) -> Vec<ListedKey> {
    // No key with the prefix sorts before the prefix itself.
    let first_key = Bytes::from(start.max(prefix.to_owned()));
    let pairs = store
        .values
        .range(first_key..)
        .take_while(|(key, _)| key.starts_with(prefix.as_bytes()))
        .filter(|(key, _)| **key != BASE_KEY)
        .take(count);

    let etags = store.etags().unwrap_or_default();
    let listed = pairs.filter_map(|(key, value)| {
        let value = Value::decode(value.clone())?;
        Some(ListedKey {
            key: String::from_utf8_lossy(key).into_owned(),
            etag: etags.etag(value.written),
            bytes: value.bytes.len(),
        })
    });
    listed.collect()
}

fn to_json(value: &impl Serialize) -> Bytes {
    serde_json::to_vec(value)
        .expect("these types have no maps")
        .into()
}
