//! The output of a server. The server must run on if the reader is slow or gone.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Sender, bounded};

/// Further lines are dropped while this many wait.
const LINES_MAX: usize = 16_384;

/// Maximum time for the last lines, when the server has stopped.
const PATIENCE: Duration = Duration::from_millis(500);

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

/// The log on standard error. A thread writes it, so that a full pipe stops nothing else.
pub struct StderrLog(StderrQueue);

#[derive(Clone)]
struct StderrQueue {
    items: Sender<StderrQueueItem>,
    dropped: Arc<AtomicU64>,
}

impl StderrLog {
    pub fn start(level: tracing::Level) -> io::Result<Self> {
        let (items, waiting) = bounded(LINES_MAX);
        let dropped = Arc::new(AtomicU64::new(0));
        let queue = StderrQueue {
            items,
            dropped: Arc::clone(&dropped),
        };
        let write_all = move || {
            for item in waiting {
                match item {
                    StderrQueueItem::Line(line) => drop(io::stderr().write_all(&line)),
                    StderrQueueItem::Flush(done) => drop(done.send(())),
                }
                if let count @ 1.. = dropped.swap(0, Ordering::Relaxed) {
                    drop(writeln!(
                        io::stderr(),
                        "{count} later lines are missing, because this log was read too slowly"
                    ));
                }
            }
        };
        thread::Builder::new().name("log".to_owned()).spawn(write_all)?;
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
        drop(self.0.items.send_timeout(StderrQueueItem::Flush(done), PATIENCE));
        let _ = flushed.recv_timeout(PATIENCE);
    }
}

impl Write for StderrQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if self.items.try_send(StderrQueueItem::Line(line.to_vec())).is_err() {
            self.dropped.fetch_add(1, Ordering::Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
