//! Runs a caller's closure on the server's state, and passes its result back. So a read copies nothing that
//! it does not return.

#![expect(
    clippy::disallowed_types,
    reason = "the closure runs on a thread of the server, but stays with its caller for further attempts"
)]

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

use crate::machine::{Machine, Typed};
use crate::node::QueryClosure;

/// A closure that the server runs until it returns `Some`.
pub(super) struct ClosureQuery<R> {
    /// Wraps the caller's closure. Returns true once `outcome` was set.
    closure: Arc<QueryClosure>,
    /// The result or the panic of the caller's closure.
    outcome: Arc<Mutex<Option<thread::Result<R>>>>,
}

impl<R: Send + 'static> ClosureQuery<R> {
    pub(super) fn new<T: Machine>(closure: impl FnMut(&T) -> Option<R> + Send + 'static) -> Self {
        let outcome = Arc::new(Mutex::new(None));
        let shared_outcome = Arc::clone(&outcome);
        // This holds the caller's closure until it has returned `Some` or panicked.
        let unfinished = Mutex::new(Some(closure));

        let attempt = move |machine: &dyn Any| {
            let machine: &Typed<T> = machine
                .downcast_ref()
                .expect("`Client::handle` has checked the type");

            // A slow query can be sent again, and arrive after the closure has found its result.
            let mut unfinished = unfinished.lock().unwrap_or_else(PoisonError::into_inner);
            let Some(closure) = unfinished.as_mut() else {
                return true;
            };

            // The closure can't change the state, so its panic need not stop the server.
            let result = catch_unwind(AssertUnwindSafe(|| closure(machine.state())));
            let result = match result {
                Ok(None) => return false,
                Ok(Some(value)) => Ok(value),
                Err(panic) => Err(panic),
            };
            *shared_outcome.lock().unwrap_or_else(PoisonError::into_inner) = Some(result);
            *unfinished = None;
            true
        };
        Self {
            closure: Arc::new(attempt),
            outcome,
        }
    }

    pub(super) fn closure(&self) -> Arc<QueryClosure> {
        Arc::clone(&self.closure)
    }

    /// Returns the result, if the closure has found one. A panic of the closure continues here.
    pub(super) fn take_result(&self) -> Option<R> {
        let outcome = self.outcome.lock().unwrap_or_else(PoisonError::into_inner).take();
        Some(outcome?.unwrap_or_else(|panic| resume_unwind(panic)))
    }
}
