//! Links from other servers.

use std::fmt;
use std::io::{self, Read, Write};
use std::net::{IpAddr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use bytes::Bytes;

use super::socket::set_link_options;
use super::stream::StreamLayer;
use crate::engine::mailbox::{LinkId, Mailbox};
use crate::network::hosts::loopback_for_wildcard;

/// The most links to one server at once. Further connections are closed.
const LINKS_MAX: usize = 1024;

/// The most bytes that one read returns.
const READ_MAX: usize = 256 << 10;

/// While the server has not looked at more than this many bytes, nothing is read.
const UNREAD_MAX: usize = 64 << 20;

/// While nothing arrives on a link, its thread checks this often whether the server has refused the link, or
/// has a newer one. On Unix, the thread that accepts links checks as often whether it must stop.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Maximum time for each step of the handshake of a [`StreamLayer`].
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);

/// A link on which nothing arrives for this long is closed. Its sender opens a new one when it has
/// something to send.
const IDLE_MAX: Duration = Duration::from_secs(600);

/// Handles connections that begin with an HTTP request.
#[derive(Clone)]
pub(super) struct HttpHandler(Arc<dyn Fn(TcpStream) + Send + Sync>);

impl HttpHandler {
    pub(super) fn new(handler: impl Fn(TcpStream) + Send + Sync + 'static) -> Self {
        Self(Arc::new(handler))
    }

    /// Passes a connection to the handler if it begins with an HTTP request. Otherwise returns it.
    fn hand_off_if_http(&self, socket: TcpStream) -> Option<TcpStream> {
        if !is_http(&socket) {
            return Some(socket);
        }

        let has_cleared_timeouts =
            socket.set_read_timeout(None).is_ok() && socket.set_write_timeout(None).is_ok();
        if has_cleared_timeouts {
            (self.0)(socket);
            return None;
        }
        Some(socket)
    }
}

impl fmt::Debug for HttpHandler {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("HttpHandler")
    }
}

/// Returns true if the first bytes are the method of an HTTP request. A link begins with a length
/// and zeros.
fn is_http(socket: &TcpStream) -> bool {
    const METHODS: [&[u8; 4]; 5] = [b"GET ", b"HEAD", b"PUT ", b"POST", b"DELE"];
    let begun = Instant::now();
    let mut first_bytes = [0; 4];
    while begun.elapsed() < HANDSHAKE_TIMEOUT {
        match socket.peek(&mut first_bytes) {
            Ok(4) => return METHODS.contains(&&first_bytes),
            Ok(0) | Err(_) => return false,
            // The rest is still on its way.
            Ok(_) => thread::sleep(Duration::from_millis(1)),
        }
    }
    false
}

/// Accepts links on a thread of its own, until it is dropped.
#[derive(Debug)]
pub(super) struct LinkAcceptor {
    /// The address on which it listens.
    pub(super) address: SocketAddr,
    /// Passes the server's mailbox to the thread. `None` after [`open`](Self::open).
    mailbox_sender: Option<oneshot::Sender<(Mailbox, Option<HttpHandler>)>>,
    should_stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl LinkAcceptor {
    /// Starts the thread. Connections wait until [`open`](Self::open) is called.
    pub(super) fn start<L: StreamLayer>(listener: TcpListener, layer: Arc<L>) -> io::Result<Self> {
        let address = listener.local_addr()?;
        let (mailbox_sender, mailbox_receiver) = oneshot::channel::<(Mailbox, Option<HttpHandler>)>();
        let should_stop = Arc::new(AtomicBool::new(false));
        let accept = {
            let should_stop = Arc::clone(&should_stop);
            move || {
                // Without a mailbox, the server was never started.
                if let Ok((mailbox, http)) = mailbox_receiver.recv() {
                    accept_links(&listener, &layer, http.as_ref(), &mailbox, &should_stop);
                }
            }
        };
        let name = format!("raft-accept-{}", address.port());
        Ok(Self {
            address,
            mailbox_sender: Some(mailbox_sender),
            should_stop,
            thread: Some(thread::Builder::new().name(name).spawn(accept)?),
        })
    }

    /// Starts accepting links. They deliver their messages to this mailbox.
    pub(super) fn open(&mut self, mailbox: Mailbox, http: Option<HttpHandler>) {
        if let Some(sender) = self.mailbox_sender.take() {
            drop(sender.send((mailbox, http)));
        }
    }
}

impl Drop for LinkAcceptor {
    fn drop(&mut self) {
        self.should_stop.store(true, Ordering::Release);

        // A thread that still waits for the mailbox ends when the sender is dropped.
        let was_opened = self.mailbox_sender.take().is_none();
        if was_opened {
            // The thread waits for a connection, so wake it with one. That fails if the process has too many
            // open files, or if the computer has lost this address.
            let address = loopback_for_wildcard(&self.address.to_string()).unwrap_or(self.address);
            let is_woken = TcpStream::connect_timeout(&address, POLL_INTERVAL).is_ok();
            let wakes_by_itself = cfg!(unix);
            if !is_woken && !wakes_by_itself {
                // The thread ends with the next connection.
                return;
            }
        }

        if let Some(thread) = self.thread.take() {
            drop(thread.join());
        }
    }
}

/// Each link needs two open files. All links get a quarter of the limit, so that the disk keeps working.
#[cfg(unix)]
fn links_max() -> usize {
    const FILES_PER_LINK: u64 = 2;

    let file_limit = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
    file_limit
        .and_then(|file_limit| usize::try_from(file_limit / 4 / FILES_PER_LINK).ok())
        .map_or(LINKS_MAX, |links| links.min(LINKS_MAX))
}

#[cfg(not(unix))]
fn links_max() -> usize {
    LINKS_MAX
}

/// Accepts a connection. Returns `None` if none arrives within [`POLL_INTERVAL`].
#[cfg(unix)]
fn accept_connection(listener: &TcpListener) -> io::Result<Option<(TcpStream, SocketAddr)>> {
    use rustix::event::{PollFd, PollFlags, Timespec, poll};

    let timeout = Timespec::try_from(POLL_INTERVAL).expect("the interval is short");
    if poll(&mut [PollFd::new(listener, PollFlags::IN)], Some(&timeout))? == 0 {
        return Ok(None);
    }

    // The connection can be gone again. On macOS, the new socket inherits the listener's mode.
    listener.set_nonblocking(true)?;
    let (socket, from) = listener.accept()?;
    socket.set_nonblocking(false)?;
    Ok(Some((socket, from)))
}

#[cfg(not(unix))]
fn accept_connection(listener: &TcpListener) -> io::Result<Option<(TcpStream, SocketAddr)>> {
    listener.accept().map(Some)
}

/// Closes a connection beyond the limit on links, and tells both servers why.
fn refuse_link(mut socket: TcpStream, limit: usize, mailbox: &Mailbox) {
    mailbox.report_link_limit(limit);

    // The buffer of a new connection has room for this, so the write does not block.
    let reason = format!("{limit} links are open already");
    drop(socket.write_all(reason.as_bytes()));
}

/// An accepted connection and the thread that reads from it.
struct ReaderThread {
    /// A second handle of the connection. Shutting it down ends a read of the thread.
    socket: TcpStream,
    thread: JoinHandle<()>,
}

/// Accepts connections until `should_stop` is set. Then closes all links, and waits for their threads.
fn accept_links<L: StreamLayer>(
    listener: &TcpListener,
    layer: &Arc<L>,
    http: Option<&HttpHandler>,
    mailbox: &Mailbox,
    should_stop: &Arc<AtomicBool>,
) {
    let mut links: Vec<ReaderThread> = Vec::new();
    while !should_stop.load(Ordering::Acquire) {
        let accepted = accept_connection(listener);
        links.retain(|link| !link.thread.is_finished());
        match accepted {
            Ok(None) => {}
            // Dropping the socket closes it.
            Ok(Some(_)) if should_stop.load(Ordering::Acquire) => {}
            Ok(Some((socket, _))) if links.len() >= links_max() => refuse_link(socket, links_max(), mailbox),
            Ok(Some((socket, from))) => {
                links.extend(spawn_reader_thread(
                    socket,
                    from.ip(),
                    layer,
                    http,
                    mailbox,
                    should_stop,
                ));
            }
            // For example, the process has too many open files. Closing links can help.
            Err(_) => thread::sleep(Duration::from_millis(10)),
        }
    }

    for link in &links {
        drop(link.socket.shutdown(Shutdown::Both));
    }
    for link in links {
        drop(link.thread.join());
    }
}

/// Starts the thread that reads from a connection. Returns `None` if the operating system refuses. The
/// sender then tries again.
fn spawn_reader_thread<L: StreamLayer>(
    socket: TcpStream,
    host: IpAddr,
    layer: &Arc<L>,
    http: Option<&HttpHandler>,
    mailbox: &Mailbox,
    should_stop: &Arc<AtomicBool>,
) -> Option<ReaderThread> {
    socket.set_read_timeout(Some(HANDSHAKE_TIMEOUT)).ok()?;
    socket.set_write_timeout(Some(HANDSHAKE_TIMEOUT)).ok()?;
    let second_handle = socket.try_clone().ok()?;

    // The IDs say which link of a sender is newer. Threads and handshakes can finish in any order.
    let link = LinkId::unique();

    let layer = Arc::clone(layer);
    let mailbox = mailbox.clone();
    let should_stop = Arc::clone(should_stop);
    let http = http.cloned();
    let serve = move || {
        let socket = match http {
            Some(http) => match http.hand_off_if_http(socket) {
                Some(socket) => socket,
                None => return,
            },
            None => socket,
        };
        serve_link(link, socket, host, &*layer, &mailbox, &should_stop);
    };

    let thread = thread::Builder::new()
        .name("raft-link-in".to_owned())
        .spawn(serve);
    Some(ReaderThread {
        socket: second_handle,
        thread: thread.ok()?,
    })
}

/// Secures a connection, and passes its bytes to the server until it is closed. If the server refuses the
/// link, sends the reason to the other end.
fn serve_link<L: StreamLayer>(
    link: LinkId,
    socket: TcpStream,
    host: IpAddr,
    layer: &L,
    mailbox: &Mailbox,
    should_stop: &AtomicBool,
) {
    set_link_options(&socket);
    let accepted = layer.accept(socket).and_then(|stream| {
        L::socket(&stream).set_read_timeout(Some(POLL_INTERVAL))?;
        Ok(stream)
    });
    let mut stream = match accepted {
        Ok(stream) => stream,
        Err(error) => return mailbox.report_insecure(host, error.to_string()),
    };

    mailbox.open(link, host);
    if let Err(reason) = forward_link_bytes_to_mailbox(&mut stream, link, mailbox, should_stop) {
        drop(stream.write_all(reason.as_bytes()).and_then(|()| stream.flush()));
    }
    drop(L::socket(&stream).shutdown(Shutdown::Both));
    mailbox.close(link);
}

/// Reads from a link until it is closed.
///
/// # Errors
///
/// If the server has refused the link. The error is the reason, which the caller sends to the other server.
fn forward_link_bytes_to_mailbox(
    stream: &mut impl Read,
    link: LinkId,
    mailbox: &Mailbox,
    should_stop: &AtomicBool,
) -> Result<(), String> {
    let mut buffer = vec![0; READ_MAX];
    // A server sends its hello at once.
    let mut deadline = Instant::now() + HANDSHAKE_TIMEOUT;
    while !should_stop.load(Ordering::Acquire) {
        match stream.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(count) => {
                deadline = Instant::now() + IDLE_MAX;

                // Stop reading until the server has caught up.
                while mailbox.unread_bytes() > UNREAD_MAX && !should_stop.load(Ordering::Acquire) {
                    thread::sleep(Duration::from_millis(1));
                }

                // Log entries keep the chunk that they arrived in alive. So copy only the bytes that
                // were read, instead of sharing the whole buffer.
                let chunk = Bytes::copy_from_slice(&buffer[..count]);
                mailbox
                    .deliver_bytes(link, vec![chunk])
                    .map_err(|error| error.to_string())?;
            }
            Err(error) => match error.kind() {
                io::ErrorKind::Interrupted => {}
                // Nothing has arrived for `POLL_INTERVAL`.
                io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => {
                    if let Some(error) = mailbox.link_error(link) {
                        return Err(error.to_string());
                    }
                    if Instant::now() > deadline || mailbox.replaced_links.contains(link) {
                        return Ok(());
                    }
                }
                _ => return Ok(()),
            },
        }
    }
    Ok(())
}
