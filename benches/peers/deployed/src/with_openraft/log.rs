//! openraft's log: all entries in memory, and an append-only file with group commit on a thread.
//!
//! A record has a length, a CRC-32C and bincode. Nothing reads the file back, because no server restarts.

use std::fmt::Debug;
use std::fs::{self, File};
use std::io;
use std::ops::{Bound, RangeBounds};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::{Arc, RwLock, mpsc};

use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{LogId, LogState, RaftLogReader, Vote};
use serde::Serialize;
use tokio::sync::oneshot;

use super::{Entry, Stored, Types};

/// The file grows by zeros in such steps, as ours does. So most syncs need not write a new length.
const ROOM_BYTES: u64 = 512 << 10;

#[derive(Serialize)]
enum Record<'a> {
    Entries(&'a [Entry]),
    Vote(&'a Vote<u64>),
    Truncate(u64),
}

enum Waiter {
    Append(LogFlushed<Types>),
    Other(oneshot::Sender<()>),
}

/// The position of an entry is its index.
#[derive(Clone, Default)]
pub struct Entries(Arc<RwLock<Vec<Entry>>>);

pub struct Log {
    entries: Entries,
    vote: Option<Vote<u64>>,
    writes: mpsc::Sender<(Vec<u8>, Waiter)>,
}

impl Log {
    pub fn create(folder: &Path) -> io::Result<Self> {
        fs::create_dir_all(folder)?;
        let file = File::create_new(folder.join("log"))?;
        File::open(folder)?.sync_all()?;

        let (writes, queue) = mpsc::channel();
        std::thread::spawn(move || write_groups(&file, &queue).unwrap());
        Ok(Self {
            entries: Entries::default(),
            vote: None,
            writes,
        })
    }

    fn write(&self, record: &Record, waiter: Waiter) {
        let mut bytes = vec![0; 8];
        bincode::serialize_into(&mut bytes, record).unwrap();
        let (header, body) = bytes.split_at_mut(8);
        header[..4].copy_from_slice(&u32::try_from(body.len()).unwrap().to_le_bytes());
        header[4..].copy_from_slice(&crc32c::crc32c(body).to_le_bytes());
        self.writes.send((bytes, waiter)).unwrap();
    }

    async fn write_and_wait(&self, record: &Record<'_>) {
        let (sender, synced) = oneshot::channel();
        self.write(record, Waiter::Other(sender));
        synced.await.unwrap();
    }
}

/// Stores all waiting records with one write and one sync, and only then tells their waiters.
fn write_groups(file: &File, queue: &mpsc::Receiver<(Vec<u8>, Waiter)>) -> io::Result<()> {
    let (mut end, mut file_bytes) = (0, 0);
    for (mut bytes, first) in queue {
        let mut waiters = vec![first];
        for (more, waiter) in queue.try_iter() {
            bytes.extend(more);
            waiters.push(waiter);
        }

        let start = end;
        end += bytes.len() as u64;
        if end > file_bytes {
            file_bytes = end.next_multiple_of(ROOM_BYTES);
            bytes.resize((file_bytes - start) as usize, 0);
        }
        file.write_all_at(&bytes, start)?;
        file.sync_data()?;

        for waiter in waiters {
            match waiter {
                Waiter::Append(callback) => callback.log_io_completed(Ok(())),
                Waiter::Other(sender) => _ = sender.send(()),
            }
        }
    }
    Ok(())
}

impl RaftLogReader<Types> for Entries {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Stored<Vec<Entry>> {
        let start = match range.start_bound() {
            Bound::Included(&index) => index,
            Bound::Excluded(&index) => index + 1,
            Bound::Unbounded => 0,
        };
        let entries = self.0.read().unwrap();
        let tail = entries.get(start as usize..).unwrap_or_default();
        Ok(tail
            .iter()
            .take_while(|entry| range.contains(&entry.log_id.index))
            .cloned()
            .collect())
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Stored<Vec<Entry>> {
        self.entries.try_get_log_entries(range).await
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Entries;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let last_log_id = self.entries.0.read().unwrap().last().map(|entry| entry.log_id);
        Ok(LogState {
            last_purged_log_id: None,
            last_log_id,
        })
    }

    async fn get_log_reader(&mut self) -> Entries {
        self.entries.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.write_and_wait(&Record::Vote(vote)).await;
        self.vote = Some(*vote);
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.vote)
    }

    async fn append<I: IntoIterator<Item = Entry> + Send>(
        &mut self,
        new: I,
        callback: LogFlushed<Types>,
    ) -> Stored<()> {
        let new: Vec<Entry> = new.into_iter().collect();
        self.write(&Record::Entries(&new), Waiter::Append(callback));

        let mut entries = self.entries.0.write().unwrap();
        assert!(
            new.first()
                .is_none_or(|first| first.log_id.index == entries.len() as u64),
            "a hole in the log"
        );
        entries.extend(new);
        Ok(())
    }

    async fn truncate(&mut self, since: LogId<u64>) -> Stored<()> {
        self.write_and_wait(&Record::Truncate(since.index)).await;
        self.entries.0.write().unwrap().truncate(since.index as usize);
        Ok(())
    }

    async fn purge(&mut self, _: LogId<u64>) -> Stored<()> {
        unreachable!("snapshots are off")
    }
}
