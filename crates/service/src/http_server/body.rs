//! Tracks whether a handler has read the whole body of its request.
//!
//! If not, hyper may close the connection silently, and the client's next request on it would fail. So the
//! server discards the rest of a short body, and otherwise answers with `Connection: close`.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use hyper::Request;
use hyper::body::{Body, Bytes, Frame, Incoming, SizeHint};
use hyper::header::EXPECT;
use tokio::sync::oneshot::error::TryRecvError;
use tokio::sync::oneshot::{self, Receiver, Sender};

/// The most bytes of a body that are discarded to keep its connection.
const DISCARDED_BYTES_MAX: u64 = 64 << 10;
/// The longest time that an answer waits for those bytes.
const DISCARD_TIME_MAX: Duration = Duration::from_millis(500);

/// hyper's body. If it is dropped before its end, the rest goes back to the server.
pub struct RequestBody {
    /// `None` after the end.
    unread: Option<(Incoming, Sender<UnreadBody>)>,
}

/// What is left of a body that a handler has not read to its end.
enum UnreadBody {
    Rest(Incoming),
    /// The body is malformed or truncated, so hyper can't find the next request.
    Broken,
}

/// Receives what the handler has left of a body.
pub(super) struct BodyRest {
    /// `None` if the request has no body.
    receiver: Option<Receiver<UnreadBody>>,
    /// True if the client sends the body only when it is asked to. Reading would ask for it.
    awaits_permission: bool,
}

/// Returns the request for the handler, and the receiver for the rest of its body.
pub(super) fn track_body(request: Request<Incoming>) -> (Request<RequestBody>, BodyRest) {
    let has_body = !request.body().is_end_stream();
    let (sender, receiver) = has_body.then(oneshot::channel).unzip();
    let rest = BodyRest {
        receiver,
        awaits_permission: has_body && request.headers().contains_key(EXPECT),
    };

    let request = request.map(|incoming| RequestBody {
        unread: sender.map(|sender| (incoming, sender)),
    });
    (request, rest)
}

impl BodyRest {
    /// Discards the rest if that is quick. Returns true if nothing of the body is left on the connection.
    pub(super) async fn try_finish(self) -> bool {
        match self.receiver.map(|mut receiver| receiver.try_recv()) {
            None | Some(Err(TryRecvError::Closed)) => true,
            // `Empty` means that the handler still has the body.
            Some(Err(TryRecvError::Empty) | Ok(UnreadBody::Broken)) => false,
            Some(Ok(UnreadBody::Rest(_))) if self.awaits_permission => false,
            Some(Ok(UnreadBody::Rest(rest))) => {
                // This is rare. Without the box, its timer would enlarge the future of every request.
                let discarding = Box::pin(tokio::time::timeout(DISCARD_TIME_MAX, discard_if_short(rest)));
                discarding.await.unwrap_or(false)
            }
        }
    }
}

/// Returns true if the body has ended within [`DISCARDED_BYTES_MAX`].
async fn discard_if_short(mut body: Incoming) -> bool {
    let mut discarded_bytes = 0;
    while body.size_hint().lower().saturating_add(discarded_bytes) <= DISCARDED_BYTES_MAX {
        match std::future::poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await {
            Some(Ok(frame)) => discarded_bytes += frame.data_ref().map_or(0, Bytes::len) as u64,
            Some(Err(_)) => return false,
            None => return true,
        }
    }
    false
}

impl Body for RequestBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        let Some((incoming, _)) = &mut self.unread else {
            return Poll::Ready(None);
        };

        let frame = ready!(Pin::new(&mut *incoming).poll_frame(context));
        if let Some(Err(_)) = frame {
            // After an error, hyper's body looks like one that has ended.
            if let Some((_, sender)) = self.unread.take() {
                drop(sender.send(UnreadBody::Broken));
            }
        } else if frame.is_none() || incoming.is_end_stream() {
            self.unread = None;
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.unread.is_none()
    }

    fn size_hint(&self) -> SizeHint {
        let unread = self.unread.as_ref();
        unread.map_or(SizeHint::with_exact(0), |(incoming, _)| incoming.size_hint())
    }
}

impl Drop for RequestBody {
    fn drop(&mut self) {
        if let Some((rest, sender)) = self.unread.take() {
            drop(sender.send(UnreadBody::Rest(rest)));
        }
    }
}
