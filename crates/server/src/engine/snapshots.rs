//! The snapshot thread. It writes snapshot files, so that clients and heartbeats do not wait for
//! them.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, unbounded};

use crate::engine::mailbox::MailboxMessage;
use crate::node::snapshot::{PieceJob, PieceKeeper, SnapshotJob};

/// The thread pauses after this many bytes of a snapshot, however the state machine divides them.
const PACE_BYTES: usize = 256 << 10;

/// Longest pause.
const MAX_PAUSE: Duration = Duration::from_millis(100);

/// A job for the thread.
enum SnapshotThreadJob {
    /// Write a snapshot of the state machine.
    WriteSnapshot(SnapshotJob),
    /// Write a piece of the leader's snapshot.
    WritePiece(PieceJob),
}

/// Handle of the snapshot thread. When it is dropped, the thread ends after the current part.
pub(crate) struct SnapshotThread {
    jobs: Sender<SnapshotThreadJob>,
    is_stopping: Arc<AtomicBool>,
}

impl SnapshotThread {
    /// Starts the thread. It sends its results to `messages`.
    pub(crate) fn start(
        name: String,
        messages: Sender<MailboxMessage>,
    ) -> io::Result<(Self, JoinHandle<()>)> {
        let (jobs, job_receiver) = unbounded();
        let is_stopping = Arc::new(AtomicBool::new(false));
        let stop_flag = Arc::clone(&is_stopping);
        let work = move || run_jobs(&job_receiver, &messages, &stop_flag);
        let thread = thread::Builder::new().name(name).spawn(work)?;
        Ok((Self { jobs, is_stopping }, thread))
    }

    /// Writes a snapshot of the state machine. If the thread has panicked, the job is dropped. The
    /// server reports the panic when it stops.
    pub(crate) fn write_snapshot(&self, job: SnapshotJob) {
        drop(self.jobs.send(SnapshotThreadJob::WriteSnapshot(job)));
    }

    /// Writes a piece of the leader's snapshot. Pieces must come in order.
    pub(crate) fn write_piece(&self, piece: PieceJob) {
        drop(self.jobs.send(SnapshotThreadJob::WritePiece(piece)));
    }
}

impl Drop for SnapshotThread {
    fn drop(&mut self) {
        self.is_stopping.store(true, Ordering::Relaxed);
    }
}

/// Limits the load on the disk: after [`PACE_BYTES`], the thread sleeps as long as they took.
struct DiskPacer<'a> {
    is_stopping: &'a AtomicBool,
    /// When the last pause ended, or the job began.
    last_pause: Instant,
    bytes_since_pause: usize,
}

impl DiskPacer<'_> {
    /// Counts written bytes, and sleeps if a pause is due. Returns true if the thread must stop.
    fn pace(&mut self, bytes: usize) -> bool {
        self.bytes_since_pause += bytes;
        if self.bytes_since_pause >= PACE_BYTES {
            thread::sleep(self.last_pause.elapsed().min(MAX_PAUSE));
            self.last_pause = Instant::now();
            self.bytes_since_pause = 0;
        }
        self.is_stopping.load(Ordering::Relaxed)
    }
}

/// Runs jobs until the [`SnapshotThread`] is dropped, and sends their results to `messages`.
fn run_jobs(jobs: &Receiver<SnapshotThreadJob>, messages: &Sender<MailboxMessage>, is_stopping: &AtomicBool) {
    let mut keeper = PieceKeeper::default();
    for job in jobs {
        if is_stopping.load(Ordering::Relaxed) {
            return;
        }

        let mut pacer = DiskPacer {
            is_stopping,
            last_pause: Instant::now(),
            bytes_since_pause: 0,
        };
        let result = match job {
            SnapshotThreadJob::WriteSnapshot(job) => {
                let written = job.run_counting(|bytes| pacer.pace(bytes));
                Some(MailboxMessage::SnapshotWritten(Box::new(written)))
            }
            SnapshotThreadJob::WritePiece(piece) => keeper
                .keep(piece)
                .map(|received| MailboxMessage::SnapshotReceived(Box::new(received))),
        };
        if let Some(message) = result {
            drop(messages.send(message));
        }
    }
}
