//! A connection that hyper shares with the handler of its request.
//!
//! A client may close its sending half, and still wait for the answer. Hyper allows that only by not
//! looking at the connection at all. So a handler that waits for a long time must itself notice a client that
//! has left.

#![expect(clippy::disallowed_types, reason = "all users of this lock run in one task")]

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

#[derive(Clone)]
pub(crate) struct ClientSocket(Arc<Mutex<TcpStream>>);

impl ClientSocket {
    pub(super) fn new(stream: TcpStream) -> Self {
        Self(Arc::new(Mutex::new(stream)))
    }

    fn with_stream<T>(&self, operation: impl FnOnce(Pin<&mut TcpStream>) -> T) -> T {
        let mut stream = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        operation(Pin::new(&mut stream))
    }

    /// Waits until the client has left, or has closed its sending half. TCP does not tell these apart.
    #[cfg(feature = "serve")]
    pub(crate) async fn closed(&self) {
        let peek = |context: &mut Context<'_>| {
            self.with_stream(|stream| stream.poll_peek(context, &mut ReadBuf::new(&mut [0])))
        };
        // If the client has sent another request, its bytes hide the end of the stream. Then this
        // never returns.
        if let Ok(1..) = std::future::poll_fn(peek).await {
            std::future::pending::<()>().await;
        }
    }
}

impl AsyncRead for ClientSocket {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.with_stream(|stream| stream.poll_read(context, buffer))
    }
}

impl AsyncWrite for ClientSocket {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.with_stream(|stream| stream.poll_write(context, bytes))
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.with_stream(|stream| stream.poll_write_vectored(context, parts))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.with_stream(|stream| stream.poll_flush(context))
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.with_stream(|stream| stream.poll_shutdown(context))
    }
}
