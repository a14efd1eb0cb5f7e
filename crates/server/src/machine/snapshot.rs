//! Snapshots of a state machine (§7).

use std::fmt;
use std::future::{Future, ready};
use std::io::{self, Cursor, Read};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};

use bytes::Bytes;
use raft_consensus::types::LogIndex;

/// A finished snapshot.
pub struct MachineSnapshot {
    /// Last log index that is contained in the state.
    pub last_applied: LogIndex,
    /// The serialized state. [`restore`](super::StateMachine::restore) of the same state machine
    /// must accept it.
    pub reader: Box<dyn Read + Send>,
}

impl MachineSnapshot {
    /// Reads the whole state into memory.
    pub fn into_bytes(mut self) -> io::Result<Bytes> {
        read_all(&mut self.reader)
    }
}

impl fmt::Debug for MachineSnapshot {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "MachineSnapshot(through {})", self.last_applied)
    }
}

/// Why a state machine could not take a snapshot. It continues without one.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// The snapshot could not be written or read.
    #[error("the snapshot can't be written: {0}")]
    Io(#[from] io::Error),
    /// The state machine can't take a snapshot now.
    #[error("no snapshot: {0}")]
    Refused(&'static str),
}

/// Why a state machine could not restore a snapshot. The state may be unusable then, so the server
/// stops.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The snapshot could not be read.
    #[error("the snapshot can't be read: {0}")]
    Io(#[from] io::Error),
    /// The contents are not a snapshot of this state machine.
    #[error("the snapshot makes no sense: {0}")]
    Malformed(&'static str),
}

/// A snapshot in progress. The future resolves when the snapshot is complete and
/// [available](super::StateMachine::snapshot).
///
/// Without an async executor, call [`wait`](Self::wait).
#[must_use = "the snapshot is complete only when the task has finished"]
pub struct SnapshotTask {
    work: Pin<Box<dyn Future<Output = Result<(), SnapshotError>> + Send>>,
}

impl SnapshotTask {
    /// Creates a task from the future that takes the snapshot.
    pub fn new(work: impl Future<Output = Result<(), SnapshotError>> + Send + 'static) -> Self {
        Self { work: Box::pin(work) }
    }

    /// Creates a task that has already finished or failed.
    pub fn ready(result: Result<(), SnapshotError>) -> Self {
        Self::new(ready(result))
    }

    /// Blocks until the snapshot is complete.
    pub fn wait(mut self) -> Result<(), SnapshotError> {
        let waker = Waker::from(Arc::new(SnapshotThreadWaker(thread::current())));
        let mut context = Context::from_waker(&waker);
        loop {
            match Pin::new(&mut self).poll(&mut context) {
                Poll::Ready(result) => return result,
                Poll::Pending => thread::park(),
            }
        }
    }
}

impl Future for SnapshotTask {
    type Output = Result<(), SnapshotError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        self.work.as_mut().poll(context)
    }
}

impl fmt::Debug for SnapshotTask {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("SnapshotTask")
    }
}

/// Wakes the thread that waits for a snapshot.
struct SnapshotThreadWaker(Thread);

impl Wake for SnapshotThreadWaker {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

/// Keeps the latest snapshot in memory, for a state machine that can serialize its state quickly.
///
/// ```
/// # use raft_server::{machine::Snapshots, types::LogIndex};
/// let mut snapshots = Snapshots::default();
/// snapshots.keep(LogIndex::new(7), "the state").wait().expect("memory does not fail");
/// let latest = snapshots.latest().expect("a snapshot was taken");
/// assert_eq!(latest.last_applied, LogIndex::new(7));
/// assert_eq!(latest.into_bytes().expect("memory does not fail"), "the state");
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Snapshots {
    latest: Option<(LogIndex, Bytes)>,
}

impl Snapshots {
    /// Returns the latest snapshot.
    pub fn latest(&self) -> Option<MachineSnapshot> {
        let (last_applied, state) = self.latest.clone()?;
        let reader = Box::new(Cursor::new(state));
        Some(MachineSnapshot { last_applied, reader })
    }

    /// Frees the latest snapshot. Call it from
    /// [`release_snapshot`](super::StateMachine::release_snapshot).
    pub fn release(&mut self) {
        self.latest = None;
    }

    /// Stores the serialized state after the entry at `index` was applied.
    pub fn keep(&mut self, index: LogIndex, state: impl Into<Bytes>) -> SnapshotTask {
        self.latest = Some((index, state.into()));
        SnapshotTask::ready(Ok(()))
    }
}

/// Reads all bytes, for a state machine that restores its state from a single buffer.
///
/// # Errors
///
/// Returns the error of the reader.
pub fn read_all(reader: &mut dyn Read) -> io::Result<Bytes> {
    let mut bytes = Vec::new();
    reader.read_to_end(&mut bytes)?;
    Ok(bytes.into())
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn wait_returns_when_the_snapshot_is_complete() {
        let (done, is_done) = mpsc::channel();
        let mut is_started = false;
        let task = SnapshotTask::new(std::future::poll_fn(move |context| {
            if !std::mem::replace(&mut is_started, true) {
                let (done, waker) = (done.clone(), context.waker().clone());
                let work = move || {
                    done.send(()).unwrap();
                    waker.wake();
                };
                thread::Builder::new().spawn(work).unwrap();
            }
            match is_done.try_recv() {
                Ok(()) => Poll::Ready(Ok(())),
                Err(_) => Poll::Pending,
            }
        }));
        assert!(task.wait().is_ok());
    }

    #[test]
    fn a_failed_snapshot_returns_its_error() {
        let task = SnapshotTask::ready(Err(SnapshotError::Refused("not now")));
        assert_eq!(task.wait().unwrap_err().to_string(), "no snapshot: not now");
        assert!(Snapshots::default().latest().is_none());
    }
}
