//! A clock that also runs while the computer sleeps.
//!
//! A lease relies on the other servers to refuse votes for a while, and their clocks keep running. On Linux
//! and macOS, [`Instant`](std::time::Instant) stands still during sleep, so a lease would outlast that time.

use std::time::Duration;

/// Returns the time since a fixed moment.
pub(crate) type MonotonicClock = fn() -> Duration;

/// Reads a clock of the operating system that counts sleep.
#[cfg(unix)]
pub(crate) fn system() -> Duration {
    use rustix::time::{ClockId, clock_gettime};

    #[cfg(any(target_os = "linux", target_os = "android", target_os = "openbsd"))]
    let clock = ClockId::Boottime;
    #[cfg(not(any(target_os = "linux", target_os = "android", target_os = "openbsd")))]
    let clock = ClockId::Monotonic;
    Duration::try_from(clock_gettime(clock)).expect("these clocks are never negative")
}

/// On Windows, `Instant` counts sleep.
#[cfg(not(unix))]
pub(crate) fn system() -> Duration {
    static FIRST: std::sync::LazyLock<std::time::Instant> = std::sync::LazyLock::new(std::time::Instant::now);
    FIRST.elapsed()
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::sync::atomic::Ordering::SeqCst;
    use std::sync::atomic::{AtomicBool, AtomicU64};
    use std::time::Instant;

    use raft_consensus::ReadWay;
    use raft_consensus::types::Address;

    use super::*;
    use crate::machine::KeyValue;
    use crate::{Cluster, LocalNetwork, Server};

    static WILL_SLEEP: AtomicBool = AtomicBool::new(false);
    static SLEEP_BARRIER: Barrier = Barrier::new(2);
    static SECONDS_SLEPT: AtomicU64 = AtomicU64::new(0);

    /// Can sleep for an hour between reading the time and returning it.
    fn sleepy_clock() -> Duration {
        let time = system() + Duration::from_secs(SECONDS_SLEPT.load(SeqCst));
        if WILL_SLEEP.swap(false, SeqCst) {
            SLEEP_BARRIER.wait();
            SECONDS_SLEPT.fetch_add(3600, SeqCst);
            SLEEP_BARRIER.wait();
        }
        time
    }

    #[test]
    fn read_after_a_sleep_gets_no_lease() {
        let network = LocalNetwork::new();
        let cluster = Cluster::start(2, |mut options, begin| {
            options.protections.lease = true;
            if options.id.number() == 1 {
                options.clock = sleepy_clock;
            } else {
                options.election_timeout *= 1000;
                options.protections = raft_consensus::Protections::default();
            }
            Server::start_in_memory(&options, begin, KeyValue::default(), |mailbox| {
                network.connect(options.address.clone(), mailbox);
                network.clone()
            })
        })
        .unwrap();
        let leader = cluster.wait_for_leader();
        // A stall can depose S1. Only S1 times out, so it then wins the next election.
        let begun = Instant::now();
        while let Err(error) = leader.read("x").wait() {
            assert!(begun.elapsed() < Duration::from_secs(60), "{error}");
            std::thread::sleep(Duration::from_millis(20));
        }
        network.disconnect(&Address::new("s2").unwrap());
        WILL_SLEEP.store(true, SeqCst);
        // This input begins a batch, and the read becomes a part of it.
        drop(leader.read_local("x"));
        SLEEP_BARRIER.wait();
        let read = leader.read_by(ReadWay::Lease, "x");
        SLEEP_BARRIER.wait();
        read.wait()
            .expect_err("another leader could have acknowledged a write");
    }
}
