//! Requests of a typed handle.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use super::typed::TypedError;
use super::waiting::{block_on, with_timeout};

/// A request made through a [`Handle`](crate::Handle). Await it with any runtime, or block with
/// [`wait`](Self::wait).
///
/// The request is not sent until you await the call or wait for it. If you drop the call after that, its
/// command may still take effect, but at most once.
#[must_use = "nothing happens until you await it or call `wait`"]
pub struct Call<R>(Pin<Box<dyn Future<Output = Result<R, TypedError>> + Send>>);

impl<R> Call<R> {
    pub(super) fn new(request: impl Future<Output = Result<R, TypedError>> + Send + 'static) -> Self {
        Self(Box::pin(request))
    }

    /// Blocks until the result arrives.
    pub fn wait(self) -> Result<R, TypedError> {
        block_on(self)
    }

    /// Blocks until the result arrives, for up to `timeout`. After that, returns the call in `Err`, so that
    /// you can wait again.
    pub fn wait_timeout(mut self, timeout: Duration) -> Result<Result<R, TypedError>, Self> {
        block_on(with_timeout(timeout, &mut self)).ok_or(self)
    }
}

impl<R> Future for Call<R> {
    type Output = Result<R, TypedError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        self.0.as_mut().poll(context)
    }
}

impl<R> fmt::Debug for Call<R> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Call").finish_non_exhaustive()
    }
}
