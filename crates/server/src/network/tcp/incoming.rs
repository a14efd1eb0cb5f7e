//! Links from other servers.

use std::fmt;
use std::io::{self, Read, Write};
use std::net::{IpAddr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use bytes::Bytes;

use super::stream::StreamLayer;
use crate::engine::mailbox::{LinkId, Mailbox};
use crate::network::hosts::loopback_for_wildcard;

/// The most links to one server at once. Further connections are closed.
const LINKS_MAX: usize = 1024;

/// The most bytes that one read returns.
const READ_MAX: usize = 256 << 10;

/// While the server has not looked at more than this many bytes, nothing is read.
const UNREAD_MAX: usize = 64 << 20;

/// Time between two looks at whether the server has refused a link on which nothing arrives.
const LOOK: Duration = Duration::from_millis(500);

/// Maximum time for each step of the handshake of a [`StreamLayer`].
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);

/// A link on which nothing arrives for this long is closed. Its sender opens a new one when it has
/// something to send.
const IDLE_MAX: Duration = Duration::from_secs(600);

/// Takes connections that begin with an HTTP request.
#[derive(Clone)]
pub(super) struct HttpHandler(Arc<dyn Fn(TcpStream) + Send + Sync>);

impl HttpHandler {
    pub(super) fn new(handler: impl Fn(TcpStream) + Send + Sync + 'static) -> Self {
        Self(Arc::new(handler))
    }

    /// Returns the connection if it does not begin with an HTTP request.
    fn take(&self, socket: TcpStream) -> Option<TcpStream> {
        let is_taken = is_http(&socket)
            && socket.set_read_timeout(None).is_ok()
            && socket.set_write_timeout(None).is_ok();
        if is_taken {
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
    let mut first = [0; 4];
    while begun.elapsed() < HANDSHAKE_TIMEOUT {
        match socket.peek(&mut first) {
            Ok(4) => return METHODS.contains(&&first),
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
    /// Receives the mailbox of the server when that runs.
    mailbox: Option<oneshot::Sender<(Mailbox, Option<HttpHandler>)>>,
    is_over: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl LinkAcceptor {
    /// Connections wait until [`open`](Self::open) is called.
    pub(super) fn start<L: StreamLayer>(listener: TcpListener, layer: Arc<L>) -> io::Result<Self> {
        let address = listener.local_addr()?;
        let (mailbox, opened) = oneshot::channel::<(Mailbox, Option<HttpHandler>)>();
        let is_over = Arc::new(AtomicBool::new(false));
        let accept = {
            let is_over = Arc::clone(&is_over);
            move || {
                // Without a mailbox, the server was never started.
                if let Ok((mailbox, http)) = opened.recv() {
                    accept(&listener, (&layer, http.as_ref()), &mailbox, &is_over);
                }
            }
        };
        let name = format!("raft-accept-{}", address.port());
        Ok(Self {
            address,
            mailbox: Some(mailbox),
            is_over,
            thread: Some(thread::Builder::new().name(name).spawn(accept)?),
        })
    }

    /// From now on, links bring their messages to this mailbox.
    pub(super) fn open(&mut self, mailbox: Mailbox, http: Option<HttpHandler>) {
        if let Some(sender) = self.mailbox.take() {
            drop(sender.send((mailbox, http)));
        }
    }
}

impl Drop for LinkAcceptor {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::Release);
        if self.mailbox.take().is_none() {
            // The thread waits for a connection, so it gets one.
            let address = loopback_for_wildcard(&self.address.to_string()).unwrap_or(self.address);
            if TcpStream::connect_timeout(&address, LOOK).is_err() {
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
    let files = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
    files
        .and_then(|files| usize::try_from(files / 8).ok())
        .map_or(LINKS_MAX, |most| most.min(LINKS_MAX))
}

#[cfg(not(unix))]
fn links_max() -> usize {
    LINKS_MAX
}

/// An accepted connection and the thread that reads from it.
type ReaderThread = (TcpStream, JoinHandle<()>);

fn accept<L: StreamLayer>(
    listener: &TcpListener,
    layer: (&Arc<L>, Option<&HttpHandler>),
    mailbox: &Mailbox,
    is_over: &Arc<AtomicBool>,
) {
    let mut links: Vec<ReaderThread> = Vec::new();
    while !is_over.load(Ordering::Acquire) {
        let accepted = listener.accept();
        links.retain(|(_, thread)| !thread.is_finished());
        match accepted {
            Ok((socket, from)) if links.len() < links_max() && !is_over.load(Ordering::Acquire) => {
                links.extend(start_reading(socket, from.ip(), layer, mailbox, is_over));
            }
            Ok(_) => {}
            // For example, the process has too many open files. Closing links can help.
            Err(_) => thread::sleep(Duration::from_millis(10)),
        }
    }
    for (socket, _) in &links {
        drop(socket.shutdown(Shutdown::Both));
    }
    for (_, thread) in links {
        drop(thread.join());
    }
}

/// Returns `None` if the operating system refuses. The sender then tries again.
fn start_reading<L: StreamLayer>(
    socket: TcpStream,
    host: IpAddr,
    (layer, http): (&Arc<L>, Option<&HttpHandler>),
    mailbox: &Mailbox,
    is_over: &Arc<AtomicBool>,
) -> Option<ReaderThread> {
    socket.set_read_timeout(Some(HANDSHAKE_TIMEOUT)).ok()?;
    socket.set_write_timeout(Some(HANDSHAKE_TIMEOUT)).ok()?;
    let same = socket.try_clone().ok()?;
    let (layer, mailbox, is_over) = (Arc::clone(layer), mailbox.clone(), Arc::clone(is_over));
    let http = http.cloned();
    let read = move || {
        let socket = match http {
            Some(http) => match http.take(socket) {
                Some(socket) => socket,
                None => return,
            },
            None => socket,
        };
        let accepted = layer.accept(socket).and_then(|stream| {
            L::socket(&stream).set_read_timeout(Some(LOOK))?;
            Ok(stream)
        });
        let mut stream = match accepted {
            Ok(stream) => stream,
            Err(error) => return mailbox.report_insecure(host, error.to_string()),
        };
        let link = LinkId::unique();
        mailbox.open(link, host);
        if let Err(reason) = read(&mut stream, link, &mailbox, &is_over) {
            drop(stream.write_all(reason.as_bytes()).and_then(|()| stream.flush()));
        }
        drop(L::socket(&stream).shutdown(Shutdown::Both));
        mailbox.close(link);
    };
    let thread = thread::Builder::new().name("raft-link-in".to_owned()).spawn(read);
    Some((same, thread.ok()?))
}

/// Reads from a link until it is closed.
///
/// # Errors
///
/// If the server has refused the link: the reason, for its sender.
fn read(stream: &mut impl Read, link: LinkId, mailbox: &Mailbox, is_over: &AtomicBool) -> Result<(), String> {
    let mut buffer = vec![0; READ_MAX];
    // A server sends its hello at once.
    let mut deadline = Instant::now() + HANDSHAKE_TIMEOUT;
    while !is_over.load(Ordering::Acquire) {
        match stream.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(count) => {
                deadline = Instant::now() + IDLE_MAX;
                while mailbox.unread_bytes() > UNREAD_MAX && !is_over.load(Ordering::Acquire) {
                    thread::sleep(Duration::from_millis(1));
                }
                // The log keeps the memory of its entries. A copy of the right size does not keep
                // the whole buffer.
                let chunk = Bytes::copy_from_slice(&buffer[..count]);
                mailbox
                    .deliver_bytes(link, vec![chunk])
                    .map_err(|error| error.to_string())?;
            }
            Err(error) => match error.kind() {
                io::ErrorKind::Interrupted => {}
                io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => {
                    if let Some(error) = mailbox.link_error(link) {
                        return Err(error.to_string());
                    }
                    if Instant::now() > deadline {
                        return Ok(());
                    }
                }
                _ => return Ok(()),
            },
        }
    }
    Ok(())
}
