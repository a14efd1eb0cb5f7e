//! The result of a request for a snapshot.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use raft_consensus::types::LogIndex;

use super::waiting::{block_on, block_with_timeout};

pub(crate) type TakeSnapshotResult = Result<LogIndex, TakeSnapshotError>;

/// The future result of [`take_snapshot`](crate::Client::take_snapshot): the index of the snapshot's last entry.
///
/// Await it, or block with [`wait`](Self::wait). Dropping it does not cancel the snapshot.
#[derive(Debug)]
pub struct SnapshotTicket(pub(super) oneshot::AsyncReceiver<TakeSnapshotResult>);

/// Reason why a server has not taken a requested snapshot.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TakeSnapshotError {
    /// The snapshot has failed for this reason. The server keeps its log, and tries again later.
    #[error("the snapshot has failed: {0}")]
    Failed(String),
    /// The server has stopped.
    #[error("the server has stopped")]
    Stopped,
}

impl SnapshotTicket {
    /// Blocks until the snapshot is written or has failed.
    pub fn wait(self) -> Result<LogIndex, TakeSnapshotError> {
        block_on(self)
    }

    /// Like [`wait`](Self::wait), for up to `timeout`. After that, returns the ticket in `Err`, so that you can
    /// wait again.
    pub fn wait_timeout(mut self, timeout: Duration) -> Result<Result<LogIndex, TakeSnapshotError>, Self> {
        block_with_timeout(timeout, &mut self).ok_or(self)
    }
}

impl Future for SnapshotTicket {
    type Output = Result<LogIndex, TakeSnapshotError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let received = Pin::new(&mut self.0).poll(context);
        received.map(|result| result.unwrap_or(Err(TakeSnapshotError::Stopped)))
    }
}
