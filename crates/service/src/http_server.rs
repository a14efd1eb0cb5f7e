//! The HTTP server of the service and of the web page: hyper, with a connection limit and timeouts.

mod body;
mod closing;
mod socket;

use std::convert::Infallible;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use hyper::body::{Body, Incoming};
use hyper::header::{CONNECTION, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response, Version};
use hyper_util::rt::{TokioIo, TokioTimer};
use raft_play_system::process::allow_open_files;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::sync::{Semaphore, watch};
use tokio_io_timeout::TimeoutWriter;

pub use self::body::RequestBody;
use self::body::track_body;
use self::closing::{REFUSALS_MAX, close_after_client, refuse_connection};
pub(crate) use self::socket::ClientSocket;

/// The most connections at once.
const CONNECTIONS_MAX: u16 = 4096;
/// The longest time to wait for the head of a request.
const IDLE_MAX: Duration = Duration::from_secs(30);
/// The longest time to wait for a client that seems to read nothing. The systems buffer megabytes, so a
/// slow reader is noticed only after minutes.
const STALLED_MAX: Duration = Duration::from_secs(300);
/// The size of a connection's buffer, and so of the longest head.
const BUFFER_BYTES: usize = 64 << 10;
/// Pause after a failed connection, for example because the system has too many open files.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// Returns the limit for connections. It leaves file descriptors for the disk and for other servers.
pub(crate) fn raise_fd_limit_for_connections() -> usize {
    const RESERVED_FILES: u64 = 32;

    // Connections get five eighths of the files that the process may open, less a fixed reserve.
    let open_files_limit = allow_open_files(2 * u64::from(CONNECTIONS_MAX));
    let share = (open_files_limit / 8 * 5).saturating_sub(RESERVED_FILES);
    u16::try_from(share)
        .unwrap_or(u16::MAX)
        .clamp(1, CONNECTIONS_MAX)
        .into()
}

/// Listens on the first usable address that `address` resolves to. The backlog is large enough for a whole
/// lecture hall to connect at once.
pub fn bind(address: impl ToSocketAddrs) -> io::Result<std::net::TcpListener> {
    // `listen_on` sets the backlog with a Tokio socket, which needs a runtime.
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_io()
        .build()?;
    let _context = runtime.enter();

    let mut result = Err(io::Error::other("the name has no address"));
    for address in address.to_socket_addrs()? {
        result = listen_on(address);
        if result.is_ok() {
            break;
        }
    }
    result
}

/// Must be called inside a Tokio runtime.
fn listen_on(address: SocketAddr) -> io::Result<std::net::TcpListener> {
    let socket = if address.is_ipv4() {
        TcpSocket::new_v4()?
    } else {
        TcpSocket::new_v6()?
    };
    // On Windows, this would let two programs use the same port.
    socket.set_reuseaddr(cfg!(unix))?;
    socket.bind(address)?;
    socket.listen(CONNECTIONS_MAX.into())?.into_std()
}

/// Answers requests with `handler` until `stop` changes.
///
/// - `passed_on` delivers connections that were accepted on other ports.
/// - Each connection keeps a clone of `stop` until its open request is complete, so the sender can wait
///   for all of them.
/// - The second argument of `handler` is true if the client runs on this computer. A request with a query
///   string has its `ClientSocket` as an extension.
pub async fn serve<A, F, B>(
    listener: TcpListener,
    mut passed_on: UnboundedReceiver<std::net::TcpStream>,
    mut stop: watch::Receiver<bool>,
    handler: A,
) where
    A: Fn(Request<RequestBody>, bool) -> F + Clone + Send + 'static,
    F: Future<Output = Result<Response<B>, Infallible>> + Send + 'static,
    B: Body<Data: Send, Error: std::error::Error + Send + Sync> + Send + 'static,
{
    let connection_slots = Arc::new(Semaphore::new(raise_fd_limit_for_connections()));
    let refusal_slots = Arc::new(Semaphore::new(REFUSALS_MAX));
    let mut builder = http1::Builder::new();
    builder
        .timer(TokioTimer::new())
        .header_read_timeout(IDLE_MAX)
        .half_close(true)
        .max_buf_size(BUFFER_BYTES);

    loop {
        let accepted = tokio::select! {
            biased;
            _ = stop.changed() => return,
            Some(stream) = passed_on.recv() => stream.set_nonblocking(true).and_then(|()| TcpStream::from_std(stream)),
            accepted = listener.accept() => accepted.map(|(stream, _)| stream),
        };
        let Ok(stream) = accepted else {
            tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };

        // Errors of a connection are ignored from here on, because its client sees them.
        let Ok(slot) = Arc::clone(&connection_slots).try_acquire_owned() else {
            drop(refuse_connection(stream, &refusal_slots));
            continue;
        };

        // Otherwise the end of a long answer could wait for an acknowledgement.
        drop(stream.set_nodelay(true));
        let is_local = is_local_client(&stream).unwrap_or(false);

        let handler = handler.clone();
        let builder = builder.clone();
        let mut stop = stop.clone();
        // The wait for the request below must not hide the stop from the wait for the client.
        let mut stop_while_closing = stop.clone();
        let socket = ClientSocket::new(stream);
        tokio::spawn(async move {
            // This block drops hyper's connection before the socket is shut down.
            {
                let mut timed_socket = TimeoutWriter::new(socket.clone());
                timed_socket.set_timeout(Some(STALLED_MAX));
                let request_socket = socket.clone();
                let service = service_fn(move |request: Request<Incoming>| {
                    let (mut request, rest) = track_body(request);
                    // A request that waits for a change has a query. It needs the socket to notice that its
                    // client has left.
                    if request.uri().query().is_some() {
                        request.extensions_mut().insert(request_socket.clone());
                    }

                    let version = request.version();
                    let is_last_request = version == Version::HTTP_10 && !asks_to_keep_alive(&request);
                    let response = handler(request, is_local);
                    async move {
                        let Ok(mut response) = response.await;
                        if is_last_request || !rest.try_finish().await {
                            // Hyper would add `keep-alive` if it had to convert the response to HTTP/1.0.
                            *response.version_mut() = version;
                            response
                                .headers_mut()
                                .insert(CONNECTION, HeaderValue::from_static("close"));
                        }
                        Ok::<_, Infallible>(response)
                    }
                });
                let mut connection =
                    pin!(builder.serve_connection(TokioIo::new(Box::pin(timed_socket)), service));

                // Serve until the connection ends. On a stop, finish only the open request.
                tokio::select! {
                    biased;
                    _ = connection.as_mut() => {}
                    _ = stop.changed() => {
                        connection.as_mut().graceful_shutdown();
                        drop(connection.await);
                    }
                }
            }
            tokio::select! {
                biased;
                () = close_after_client(socket) => {}
                _ = stop_while_closing.changed() => {}
            }
            drop(slot);
        });
    }
}

/// True for a request with `Connection: keep-alive`. Without that, HTTP/1.0 closes the connection.
fn asks_to_keep_alive<B>(request: &Request<B>) -> bool {
    let headers = request.headers().get_all(CONNECTION).iter();
    let mut options = headers.flat_map(|header| header.as_bytes().split(|byte| *byte == b','));
    options.any(|option| option.trim_ascii().eq_ignore_ascii_case(b"keep-alive"))
}

/// True if the client runs on this computer. If a local client connects to the computer's network address,
/// both ends of the connection have that address.
fn is_local_client(stream: &TcpStream) -> io::Result<bool> {
    let client = stream.peer_addr()?.ip().to_canonical();
    Ok(client.is_loopback() || client == stream.local_addr()?.ip().to_canonical())
}
