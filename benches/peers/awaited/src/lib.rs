//! The clients of the libraries whose writes are awaited: a task for each command in flight.

use std::cell::RefCell;
use std::future::Future;
use std::rc::Rc;
use std::time::{Duration, Instant};

use peers_common::{Args, Hist, Outcome, Storage, die, report_extra};
use rustix::time::{ClockId, clock_gettime};
use tokio::task::{LocalSet, spawn_local};

/// Runs all tasks on this thread. On two cores, more workers make neither library faster.
pub fn block_on<T>(work: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .build();
    LocalSet::new().block_on(&runtime.unwrap(), work)
}

/// Warms up, measures, and prints the result. Returns the number of all writes.
pub async fn measure(name: &str, args: &Args, write: impl AsyncFn(u64) + Clone + 'static) -> u64 {
    let (Some(time), Storage::Mem) = (args.deadline(), args.storage) else {
        die("this driver needs --seconds and --storage mem");
    };
    let warm_up = write_for(args.warmup().1, args.inflight, &write).await;

    let before = cpu_time();
    let outcome = write_for(time, args.inflight, &write).await;
    let rate = outcome.proposals as f64 / (cpu_time() - before).as_secs_f64();

    let extra = format!(",\"commits_per_cpu_s\":{rate:.0}");
    report_extra(name, "tasks", args, &outcome, &extra);
    warm_up.proposals + outcome.proposals
}

async fn write_for(time: Duration, tasks: usize, write: &(impl AsyncFn(u64) + Clone + 'static)) -> Outcome {
    let begun = Instant::now();
    let latencies = Rc::new(RefCell::new(Hist::default()));
    let start = |_| {
        let (write, latencies) = (write.clone(), Rc::clone(&latencies));
        spawn_local(async move {
            let mut count = 0;
            let mut now = Instant::now();
            while now - begun < time {
                write(count).await;
                let sent = std::mem::replace(&mut now, Instant::now());
                latencies.borrow_mut().record(now - sent);
                count += 1;
            }
            count
        })
    };

    let mut proposals = 0;
    for task in (0..tasks).map(start).collect::<Vec<_>>() {
        proposals += task.await.unwrap();
    }
    Outcome {
        proposals,
        elapsed: begun.elapsed(),
        hist: latencies.take(),
    }
}

fn cpu_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap()
}
