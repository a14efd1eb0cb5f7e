//! The output of a server. The server must keep running if the reader is slow or gone.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Sender, bounded};

/// Further lines are dropped while this many wait.
const LINES_MAX: usize = 16_384;

/// Maximum time to write the last lines after the server has stopped.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(500);

/// An output whose errors are ignored.
pub struct BestEffortOutput<W>(pub W);

impl<W: Write> Write for BestEffortOutput<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        drop(self.0.write_all(bytes));
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        drop(self.0.flush());
        Ok(())
    }
}

enum StderrQueueItem {
    Line(Vec<u8>),
    Flush(oneshot::Sender<()>),
}

/// The log on standard error. A thread writes it, so that a full pipe blocks nothing else.
pub struct StderrLog(StderrQueue);

#[derive(Clone)]
struct StderrQueue {
    items: Sender<StderrQueueItem>,
    dropped_lines: Arc<AtomicU64>,
}

impl StderrLog {
    /// Starts the writer thread, and installs the global `tracing` subscriber. Dropping the result flushes
    /// the log.
    pub fn start(level: tracing::Level) -> io::Result<Self> {
        let (items, receiver) = bounded(LINES_MAX);
        let dropped_lines = Arc::new(AtomicU64::new(0));
        let queue = StderrQueue {
            items,
            dropped_lines: Arc::clone(&dropped_lines),
        };

        let write_queued_lines = move || {
            for item in receiver {
                match item {
                    StderrQueueItem::Line(line) => drop(io::stderr().write_all(&line)),
                    StderrQueueItem::Flush(done) => drop(done.send(())),
                }

                let dropped_count = dropped_lines.swap(0, Ordering::Relaxed);
                if dropped_count > 0 {
                    drop(writeln!(
                        io::stderr(),
                        "{dropped_count} later lines are missing, because this log was read too slowly"
                    ));
                }
            }
        };
        thread::Builder::new()
            .name("log".to_owned())
            .spawn(write_queued_lines)?;

        let writer = queue.clone();
        tracing_subscriber::fmt()
            .with_writer(move || writer.clone())
            .with_max_level(level)
            .with_target(false)
            .init();
        Ok(Self(queue))
    }
}

impl Drop for StderrLog {
    fn drop(&mut self) {
        let (done, flushed) = oneshot::channel();
        drop(
            self.0
                .items
                .send_timeout(StderrQueueItem::Flush(done), FLUSH_TIMEOUT),
        );
        let _ = flushed.recv_timeout(FLUSH_TIMEOUT);
    }
}

impl Write for StderrQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let is_queued = self.items.try_send(StderrQueueItem::Line(line.to_vec())).is_ok();
        if !is_queued {
            self.dropped_lines.fetch_add(1, Ordering::Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
