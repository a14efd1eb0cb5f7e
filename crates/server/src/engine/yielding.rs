//! Waits for another thread by spinning, then yielding, then sleeping.
//!
//! The next input often comes within microseconds, and waking a thread costs more than a step. So a
//! thread yields before it sleeps. But beside a busy program, each yield gives a whole time slice away,
//! while a sleeping thread is woken at once. So after a slow yield, a thread pauses its yielding.

use std::cell::RefCell;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, never, select};

/// How often a thread yields before it sleeps.
const YIELDS: usize = 4;
/// How often a thread spins before it yields. The spins last 1, 2, 4 and more rounds.
const SPINS: u32 = 7;
/// A yield of this length has given away a time slice.
const SLOW_YIELD: Duration = Duration::from_millis(1);
/// After this number of quick yields, a slow one counts as an outlier, and gets the shortest pause.
const QUICK_YIELDS_TO_RESET: u32 = 64;
/// The first pause in yielding. Each further slow yield multiplies it by [`PAUSE_GROWTH`].
const PAUSE_MIN: Duration = Duration::from_millis(2);
const PAUSE_MAX: Duration = Duration::from_secs(1);
const PAUSE_GROWTH: u32 = 8;
/// The number of entries from which a write is large.
const LARGE_WRITE_ENTRIES: usize = 8;

/// The number of large writes in this process, whose threads share the cores.
static LARGE_WRITES: AtomicU32 = AtomicU32::new(0);

thread_local! {
    static HISTORY: RefCell<ThreadYieldHistory> = RefCell::default();
}

/// The recent yields of a thread. They decide whether it keeps yielding.
#[derive(Default)]
struct ThreadYieldHistory {
    /// The number of yields since the last slow one.
    quick_yields: u32,
    /// Length of the last pause.
    pause: Duration,
    paused_until: Option<Instant>,
    /// [`LARGE_WRITES`] when this history began.
    large_writes: u32,
}

impl ThreadYieldHistory {
    fn is_paused(&self, now: Instant) -> bool {
        self.paused_until.is_some_and(|until| now < until)
    }

    /// Counts a quick yield, or begins a pause after a slow one.
    fn record_yield(&mut self, begun: Instant, ended: Instant) {
        if ended - begun < SLOW_YIELD {
            self.quick_yields = self.quick_yields.saturating_add(1);
            return;
        }

        self.pause = if self.quick_yields < QUICK_YIELDS_TO_RESET {
            (self.pause * PAUSE_GROWTH).clamp(PAUSE_MIN, PAUSE_MAX)
        } else {
            PAUSE_MIN
        };
        self.paused_until = Some(ended + self.pause);
        self.quick_yields = 0;
    }
}

/// Yields a few times, until `try_take` returns a value. Returns `None` at once during a pause.
pub(crate) fn poll_with_yields<T>(mut try_take: impl FnMut() -> Option<T>) -> Option<T> {
    // After a large write by any thread, forget the slow yields. `record_write` says why.
    let large_writes = LARGE_WRITES.load(Ordering::Relaxed);
    if HISTORY.with_borrow(|history| history.large_writes != large_writes) {
        HISTORY.set(ThreadYieldHistory {
            large_writes,
            ..ThreadYieldHistory::default()
        });
    }

    let mut now = Instant::now();
    for _ in 0..YIELDS {
        if HISTORY.with_borrow(|history| history.is_paused(now)) {
            return None;
        }

        std::thread::yield_now();
        let begun = now;
        now = Instant::now();
        HISTORY.with_borrow_mut(|history| history.record_yield(begun, now));
        if let Some(value) = try_take() {
            return Some(value);
        }
    }
    None
}

/// Records a write of a server's own commands to a disk. A large write ends the pauses of all threads.
///
/// It shows that the time of slow yields went to the server's own clients. Yielding is then worth it, because
/// being woken for each input would make the batches small.
pub(crate) fn record_write(entries: usize) {
    if entries >= LARGE_WRITE_ENTRIES {
        LARGE_WRITES.fetch_add(1, Ordering::Relaxed);
    }
}

/// Replaces [`Receiver::recv_timeout`], which yields even while yields are slow.
pub(crate) fn recv_with_spin_and_yield<T>(
    channel: &Receiver<T>,
    timeout: Duration,
) -> Result<T, RecvTimeoutError> {
    // First spin, then yield, and only then sleep.
    let try_take = || channel.try_recv().ok();
    for spin in 0..SPINS {
        if let Some(message) = try_take() {
            return Ok(message);
        }
        for _ in 0..1 << spin {
            std::hint::spin_loop();
        }
    }

    if let Some(message) = poll_with_yields(try_take) {
        return Ok(message);
    }

    // With a single channel, `select!` would call `recv_timeout`.
    select! {
        recv(channel) -> message => message.map_err(|_| RecvTimeoutError::Disconnected),
        recv(never::<()>()) -> _ => Err(RecvTimeoutError::Timeout),
        default(timeout) => Err(RecvTimeoutError::Timeout),
    }
}

/// Returns the messages of a channel, until it is closed.
pub(crate) fn receive_until_closed<T>(channel: &Receiver<T>) -> impl Iterator<Item = T> {
    std::iter::from_fn(|| recv_with_spin_and_yield(channel, Duration::MAX).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    const SLICE: Duration = Duration::from_millis(4);

    /// Simulates a thread that tries to yield every 10 µs. Returns its shares of time in slow yields and in
    /// pauses.
    fn slow_and_paused_shares(is_slow: impl Fn(u32) -> bool) -> (f64, f64) {
        let step = Duration::from_micros(10);
        let begun = Instant::now();
        let mut now = begun;
        let mut history = ThreadYieldHistory::default();
        let mut slow_time = Duration::ZERO;
        let mut paused = Duration::ZERO;

        for round in 0..1_000_000 {
            now += step;
            if history.is_paused(now) {
                paused += step;
                continue;
            }
            let length = if is_slow(round) { SLICE } else { Duration::ZERO };
            history.record_yield(now, now + length);
            now += length;
            slow_time += length;
        }
        (
            slow_time.div_duration_f64(now - begun),
            paused.div_duration_f64(now - begun),
        )
    }

    #[test]
    fn yielding_pauses_on_busy_cores_but_hardly_after_rare_slow_yields() {
        assert!(slow_and_paused_shares(|_| true).0 < 0.01);
        assert!(slow_and_paused_shares(|round| round % 10 == 0).0 < 0.01);
        assert!(slow_and_paused_shares(|round| round % 10_000 == 0).1 < 0.03);
        assert!(
            slow_and_paused_shares(|round| round < 100_000).1 < 0.2,
            "the cores are free again"
        );
    }

    #[test]
    fn a_wait_ends_with_a_message_a_timeout_or_the_last_sender() {
        let (sender, channel) = crossbeam_channel::unbounded();
        assert_eq!(
            recv_with_spin_and_yield(&channel, SLICE),
            Err(RecvTimeoutError::Timeout)
        );
        let late = std::thread::Builder::new().spawn(move || {
            std::thread::sleep(SLICE);
            sender.send(7)
        });
        assert_eq!(receive_until_closed(&channel).collect::<Vec<_>>(), [7]);
        late.unwrap().join().unwrap().unwrap();
    }
}
