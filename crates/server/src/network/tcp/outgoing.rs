//! Links to other servers.

use std::io::{self, BufWriter, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use bytes::Bytes;
use crossbeam_channel::{Receiver, Sender, unbounded};
use raft_consensus::types::{Address, ClusterId};

use super::protection::resolve_link_address;
use super::socket::{IO_TIMEOUT, set_link_options};
use super::stream::StreamLayer;
use crate::engine::mailbox::Mailbox;
use crate::engine::yielding;
use crate::wire::Hello;

/// The most bytes that wait for one receiver. Further messages are lost; Raft sends them again.
const QUEUED_MAX: usize = 64 << 20;

/// A connection attempt fails after this. The operating system would wait longer and longer between
/// its own attempts, so a server whose cable is plugged in again would come back late.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The pause after the first failed attempt to connect. It doubles with each further one.
const PAUSE_MIN: Duration = Duration::from_millis(10);
/// The longest pause. It is well below an election timeout, so that a server which comes back gets
/// its votes.
const PAUSE_MAX: Duration = Duration::from_millis(250);

/// Limits the exponent of the backoff, so that its shift can't overflow.
const PAUSE_DOUBLINGS_LIMIT: u32 = 10;

/// A connection that lasts this long counts as working. A server that refuses a link needs a moment
/// to do so.
const SETTLING_TIME: Duration = Duration::from_secs(2);

/// First byte of an alert (RFC 8446, section 5.1). A server with TLS answers a plain link with it.
const TLS_ALERT: u8 = 21;

/// The link to one other server. A thread connects and writes.
#[derive(Debug)]
pub(super) struct OutgoingLink {
    pub(super) address: Address,
    /// Version of the protocol.
    pub(super) version: u16,
    /// Frames for the next flush.
    frames: Vec<Bytes>,
    /// The cluster of the sender for these frames.
    cluster: ClusterId,
    /// `None` if the operating system has no thread for this link.
    queue: Option<Sender<(ClusterId, Vec<Bytes>)>>,
    /// Number of bytes that were pushed, and neither written nor discarded yet.
    queued: Arc<AtomicUsize>,
}

impl OutgoingLink {
    /// Starts a link, without waiting for the connection.
    pub(super) fn start<L: StreamLayer>(
        mailbox: &Mailbox,
        hello: Hello,
        address: Address,
        layer: Arc<L>,
    ) -> Self {
        let (queue, frames) = unbounded();
        let queued = Arc::new(AtomicUsize::new(0));
        let writer = LinkWriter {
            hello,
            address: address.clone(),
            layer,
            mailbox: mailbox.clone(),
            connection: None,
            connected_at: Instant::now(),
            is_settled: false,
            failures: 0,
            next_attempt: Instant::now(),
        };

        let write = {
            let queued = Arc::clone(&queued);
            move || writer.run(&frames, &queued)
        };
        let name = format!("raft-link-{}", hello.to.number());
        let thread = thread::Builder::new().name(name).spawn(write);
        if let Err(error) = &thread {
            mailbox.report_link(hello.to, Some(format!("no thread for the link: {error}")));
        }

        Self {
            address,
            version: hello.version,
            frames: Vec::new(),
            cluster: hello.cluster,
            queue: thread.is_ok().then_some(queue),
            queued,
        }
    }

    /// Adds a frame to the next flush. Drops it if the queue is full.
    pub(super) fn buffer_frame_unless_full(&mut self, cluster: ClusterId, frame: Bytes) {
        if cluster != self.cluster {
            self.flush();
            self.cluster = cluster;
        }

        let queued = self.queued.load(Ordering::Relaxed);
        // An empty queue takes any frame, even one that exceeds the limit.
        if queued == 0 || queued + frame.len() <= QUEUED_MAX {
            self.queued.fetch_add(frame.len(), Ordering::Relaxed);
            self.frames.push(frame);
        }
    }

    /// Passes the pushed frames to the link's thread.
    pub(super) fn flush(&mut self) {
        if self.frames.is_empty() {
            return;
        }
        let frames = std::mem::take(&mut self.frames);
        if let Some(queue) = &self.queue {
            drop(queue.send((self.cluster, frames)));
        }
    }
}

/// The thread's side of a link.
struct LinkWriter<L: StreamLayer> {
    hello: Hello,
    address: Address,
    layer: Arc<L>,
    /// The server that the link belongs to.
    mailbox: Mailbox,
    connection: Option<BufWriter<L::Stream>>,
    /// When the last connection was opened.
    connected_at: Instant,
    /// True if the connection has lasted for [`SETTLING_TIME`], and this was reported to the server.
    is_settled: bool,
    /// Number of failures since a connection has worked.
    failures: u32,
    /// Earliest time of the next attempt to connect.
    next_attempt: Instant,
}

impl<L: StreamLayer> LinkWriter<L> {
    /// Writes the queued frames until the [`OutgoingLink`] is dropped.
    fn run(mut self, queue: &Receiver<(ClusterId, Vec<Bytes>)>, queued: &AtomicUsize) {
        for (cluster, frames) in yielding::receive_until_closed(queue) {
            let byte_count: usize = frames.iter().map(Bytes::len).sum();
            if let Err(error) = self.write_frames(cluster, &frames) {
                self.disconnect_and_back_off(error);
                // Discard the frames that were queued while the write was failing. They are stale.
                for (_, frames) in queue.try_iter() {
                    queued.fetch_sub(frames.iter().map(Bytes::len).sum(), Ordering::Relaxed);
                }
            }
            queued.fetch_sub(byte_count, Ordering::Relaxed);
        }
    }

    /// Writes frames, on a new connection if necessary. During the pause after a failure, they are
    /// discarded.
    fn write_frames(&mut self, cluster: ClusterId, frames: &[Bytes]) -> io::Result<()> {
        let previous_cluster = std::mem::replace(&mut self.hello.cluster, cluster);
        let connection = if let Some(connection) = &mut self.connection {
            check_still_open::<L>(connection.get_mut())?;

            // The cluster ID can change at the founding. The receiver learns that from another hello.
            if cluster != previous_cluster {
                connection.write_all(&self.hello.encode())?;
            }

            // Report once that the link works, when the receiver has had time to refuse it.
            if !self.is_settled && self.connected_at.elapsed() > SETTLING_TIME {
                self.is_settled = true;
                self.failures = 0;
                self.mailbox.report_link(self.hello.to, None);
            }
            connection
        } else if Instant::now() < self.next_attempt {
            return Ok(());
        } else {
            // Gossip can bring an address that the start of the server has not checked.
            let hosts = resolve_link_address(&*self.layer, self.address.text())?;
            let stream = self.layer.connect(connect(&hosts)?, &self.address)?;
            self.connected_at = Instant::now();
            let connection = self.connection.insert(BufWriter::new(stream));
            connection.write_all(&self.hello.encode())?;
            connection
        };

        for frame in frames {
            connection.write_all(frame)?;
        }
        connection.flush()
    }

    /// Closes the connection, schedules the next attempt, and reports the failure to the server.
    fn disconnect_and_back_off(&mut self, mut error: io::Error) {
        if let Some(connection) = self.connection.take() {
            // Bytes that are still in the buffer are discarded.
            let (mut stream, _) = connection.into_parts();
            // If the other server has refused the link during a write, its reason says more than a
            // broken pipe.
            if let Err(refusal) = check_still_open::<L>(&mut stream)
                && refusal.kind() == io::ErrorKind::ConnectionRefused
            {
                error = refusal;
            }
        }
        self.is_settled = false;

        // Exponential backoff, with a random factor between 0.5 and 1.
        let pause = PAUSE_MIN
            .saturating_mul(1 << self.failures.min(PAUSE_DOUBLINGS_LIMIT))
            .min(PAUSE_MAX);
        self.failures += 1;
        self.next_attempt = Instant::now() + pause.mul_f64(0.5 + fastrand::f64() / 2.0);
        self.mailbox
            .report_link(self.hello.to, Some(describe_failure(&error)));
    }
}

/// Describes why a link fails. If a computer does not answer, the operating system alternates between
/// several errors. They all get the same text, because each change of the text is logged.
fn describe_failure(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::HostUnreachable
        | io::ErrorKind::NetworkUnreachable
        | io::ErrorKind::TimedOut
        | io::ErrorKind::WouldBlock => "it does not answer".to_owned(),
        _ => error.to_string(),
    }
}

/// Connects to the first host that accepts.
fn connect(hosts: &[SocketAddr]) -> io::Result<TcpStream> {
    let mut last_error = None;
    for host in hosts {
        match TcpStream::connect_timeout(host, CONNECT_TIMEOUT) {
            Ok(socket) => {
                set_link_options(&socket);
                socket.set_read_timeout(Some(IO_TIMEOUT))?;
                socket.set_write_timeout(Some(IO_TIMEOUT))?;
                return Ok(socket);
            }
            Err(error) => last_error = Some(error),
        }
    }
    Err(last_error.unwrap_or_else(|| io::Error::new(io::ErrorKind::NotFound, "the name has no address")))
}

/// Checks without blocking that the receiver has not closed the connection.
///
/// The receiver sends nothing unless it closes the connection. Checking before each write keeps messages
/// from getting lost on a connection that is already closed.
///
/// # Errors
///
/// If the connection is closed, with the receiver's reason if it gave one.
fn check_still_open<L: StreamLayer>(stream: &mut L::Stream) -> io::Result<()> {
    let mut reason = [0; 512];
    L::socket(stream).set_nonblocking(true)?;
    let read = stream.read(&mut reason);
    L::socket(stream).set_nonblocking(false)?;

    match read {
        Ok(0) => Err(io::Error::new(
            io::ErrorKind::ConnectionAborted,
            "the other server closed the connection",
        )),
        Ok(length) => {
            let reason = if reason[0] == TLS_ALERT {
                "it accepts only links with TLS".to_owned()
            } else {
                let reason = String::from_utf8_lossy(&reason[..length]);
                reason.escape_debug().to_string()
            };
            Err(io::Error::new(
                io::ErrorKind::ConnectionRefused,
                format!("the other server refused the link: {reason}"),
            ))
        }
        Err(error)
            if matches!(
                error.kind(),
                io::ErrorKind::WouldBlock | io::ErrorKind::Interrupted
            ) =>
        {
            Ok(())
        }
        Err(error) => Err(error),
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::TcpListener;

    use raft_consensus::types::NodeId;

    use super::*;
    use crate::machine::KeyValue;
    use crate::{Cluster, LocalNetwork, PlainTcp, Server};

    #[test]
    fn frames_that_a_failing_link_discards_leave_its_queue() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = Address::new(&listener.local_addr().unwrap().to_string()).unwrap();
        let mut link = None;
        let _cluster = Cluster::start(1, |options, begin| {
            Server::start_in_memory(&options, begin, KeyValue::default(), |mailbox| {
                link = Some(OutgoingLink::start(
                    &mailbox,
                    mailbox.hello(NodeId::new(2)),
                    address.clone(),
                    Arc::new(PlainTcp),
                ));
                LocalNetwork::new()
            })
        });

        // The listener never reads, so the queue overflows before the connection fails.
        let mut link = link.unwrap();
        let frame = Bytes::from(vec![0; QUEUED_MAX / 50]);
        for _ in 0..100 {
            link.buffer_frame_unless_full(link.cluster, frame.clone());
            link.flush();
        }
        assert!(link.queued.load(Ordering::Relaxed) <= QUEUED_MAX);
        drop(listener);

        let begun = Instant::now();
        while link.queued.load(Ordering::Relaxed) > 0 {
            assert!(begun.elapsed() < 10 * IO_TIMEOUT, "{:?} bytes stay", link.queued);
            thread::sleep(Duration::from_millis(10));
        }
    }

    /// The same happens if a cable is unplugged: the other computer acknowledges nothing more.
    #[test]
    #[ignore = "slow; ./check runs it"]
    fn a_connection_on_which_nothing_is_acknowledged_ends() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut socket = connect(&[listener.local_addr().unwrap()]).unwrap();
        // The other end never reads, so its memory is full soon.
        let _silent = listener.accept().unwrap();
        socket.set_nonblocking(true).unwrap();
        let begun = Instant::now();
        let error = loop {
            match socket.write(&[0; 4 << 10]) {
                Ok(_) => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    assert!(begun.elapsed() < 10 * IO_TIMEOUT, "the connection stays open");
                    thread::sleep(Duration::from_millis(10));
                }
                Err(error) => break error,
            }
        };
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }
}
