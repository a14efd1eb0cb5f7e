//! Runs many seeds on several threads.

use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;

use crossbeam_channel::Sender;
use raft_consensus::RuleSet;

use super::Workload;
use super::run::{Broken, Failure, Options, Run, run};
use super::twin::{RepeatMethod, twin_under};

/// The seeds to run, and their options.
#[derive(Clone, Debug)]
pub struct Campaign {
    /// First seed.
    pub first: u64,
    /// End of the seeds, exclusive. `None` means no end.
    pub end: Option<u64>,
    /// Options of all runs.
    pub options: Options,
    /// Number of threads.
    pub threads: NonZeroUsize,
    /// Every run whose seed is a multiple of this is checked for determinism. 0 turns these checks
    /// off.
    pub watch_every: u64,
}

impl Campaign {
    /// Runs the seeds and passes each finished run to `take`, until it returns `Break` or all seeds
    /// are done. Runs that are in progress are still completed and passed on.
    ///
    /// # Panics
    ///
    /// If the system can't start a thread.
    pub fn run<M: Workload>(&self, mut take: impl FnMut(Run) -> ControlFlow<()>) {
        let (next, is_over) = (AtomicU64::new(self.first), AtomicBool::new(false));
        let (sender, runs) = crossbeam_channel::bounded(64);
        thread::scope(|scope| {
            for number in 1..=self.threads.get() {
                let (sender, next, is_over) = (sender.clone(), &next, &is_over);
                let work = move || self.work::<M>(next, is_over, &sender);
                let thread = thread::Builder::new().name(format!("fuzz-{number}"));
                thread
                    .spawn_scoped(scope, work)
                    .expect("the system can start a thread");
            }
            drop(sender);
            for run in runs {
                if take(run).is_break() {
                    is_over.store(true, Ordering::Relaxed);
                }
            }
        });
    }

    fn work<M: Workload>(&self, next: &AtomicU64, is_over: &AtomicBool, runs: &Sender<Run>) {
        while !is_over.load(Ordering::Relaxed) {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if self.end.is_some_and(|end| seed >= end) {
                return;
            }
            let mut run = run::<M>(seed, &self.options);
            if self.watch_every > 0 && seed.is_multiple_of(self.watch_every) {
                run.failure = run
                    .failure
                    .take()
                    .or_else(|| differs_under::<M>(&run, self.options.rules));
            }
            if runs.send(run).is_err() {
                return;
            }
        }
    }
}

/// Repeats a run in every way that must produce the same trace. Returns a failure if one differs.
pub fn differs<M: Workload>(run: &Run) -> Option<Failure> {
    differs_under::<M>(run, RuleSet::sound())
}

fn differs_under<M: Workload>(run: &Run, rules: RuleSet) -> Option<Failure> {
    let ways = RepeatMethod::ALL.iter().copied();
    let different = ways
        .filter_map(|way| Some((way, twin_under::<M>(run, rules, way)?)))
        .find(|(_, hash)| *hash != run.trace_hash);
    different.map(|(way, hash)| Failure {
        broken: Broken::Determinism(way),
        at: run.end.at,
        detail: format!("its trace is {hash:032x}, and was {:032x}", run.trace_hash),
    })
}
