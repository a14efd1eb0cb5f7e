//! Waits for futures without a runtime.

use std::cell::RefCell;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

use event_listener::Event;
use futures_timer::Delay;

/// A longer wait could overflow an `Instant`.
pub(super) const LONGEST_WAIT: Duration = Duration::from_secs(10 * 365 * 24 * 3600);

/// A timeout can be late by a hundredth of its length, up to this time.
const SLACK_MAX: Duration = Duration::from_millis(20);

thread_local! {
    static LAST_TIMER: RefCell<Option<Arc<SharedTimer>>> = const { RefCell::new(None) };
}

/// One timer for all waits that end at nearly the same time. Each new timer wakes the timer thread
/// twice, which costs more than a command.
struct SharedTimer {
    due: Instant,
    signal: Arc<TimerSignal>,
    _timer: Delay,
}

/// Wakes all waits of a [`SharedTimer`] when it expires.
#[derive(Default)]
struct TimerSignal {
    has_expired: AtomicBool,
    event: Event,
}

impl Wake for TimerSignal {
    fn wake(self: Arc<Self>) {
        self.has_expired.store(true, Ordering::SeqCst);
        self.event.notify(usize::MAX);
    }
}

impl SharedTimer {
    fn new(now: Instant, duration: Duration) -> Arc<Self> {
        let signal = Arc::<TimerSignal>::default();
        let waker = Waker::from(Arc::clone(&signal));
        let mut timer = Delay::new(duration);

        // The first poll registers the waker.
        let first_poll = Pin::new(&mut timer).poll(&mut Context::from_waker(&waker));
        if first_poll.is_ready() {
            waker.wake();
        }

        Arc::new(Self {
            due: now + duration,
            signal,
            _timer: timer,
        })
    }

    /// Returns this thread's last timer if it expires within the allowed slack, and a new timer otherwise.
    fn reuse_or_new(now: Instant, duration: Duration) -> Arc<Self> {
        let slack = (duration / 100).min(SLACK_MAX);
        let longest = duration + slack;
        let shared = LAST_TIMER.try_with(|last| {
            let mut last = last.borrow_mut();
            let allowed_expiry = now + duration..=now + longest;
            last.take_if(|timer| !allowed_expiry.contains(&timer.due));

            // A new timer expires as late as allowed, so that the following waits can share it.
            Arc::clone(last.get_or_insert_with(|| Self::new(now, longest)))
        });

        // The thread-local may be gone, because a destructor can send a request while its thread ends.
        shared.unwrap_or_else(|_| Self::new(now, duration))
    }
}

struct ThreadWaker(Thread);

impl Wake for ThreadWaker {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

/// Returns a waker that unblocks this thread.
pub(super) fn current_thread_waker() -> Waker {
    Waker::from(Arc::new(ThreadWaker(thread::current())))
}

/// Runs a future on this thread.
pub(super) fn block_on<T>(future: impl Future<Output = T>) -> T {
    let waker = current_thread_waker();
    let mut future = std::pin::pin!(future);
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(result) => return result,
            Poll::Pending => thread::park(),
        }
    }
}

/// Returns the result of a future, or `None` if it takes longer than `timeout`.
pub(super) async fn with_timeout<F: Future + Unpin>(timeout: Duration, mut future: F) -> Option<F::Output> {
    let timer = SharedTimer::reuse_or_new(Instant::now(), timeout.min(LONGEST_WAIT));
    let mut expiry = timer.signal.event.listen();
    std::future::poll_fn(|context| match Pin::new(&mut future).poll(context) {
        Poll::Ready(result) => Poll::Ready(Some(result)),
        Poll::Pending if timer.signal.has_expired.load(Ordering::SeqCst) => Poll::Ready(None),
        Poll::Pending => Pin::new(&mut expiry).poll(context).map(|()| None),
    })
    .await
}
