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

/// Number of finished runs that can wait for the caller before the threads block.
const RUN_QUEUE_CAPACITY: usize = 64;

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
    /// Runs the seeds and passes each finished run to `on_run`, until it returns `Break` or all seeds
    /// are done. Runs that are in progress are still completed and passed on.
    ///
    /// # Panics
    ///
    /// If the system can't start a thread.
    pub fn run<M: Workload>(&self, mut on_run: impl FnMut(Run) -> ControlFlow<()>) {
        let next_seed = &AtomicU64::new(self.first);
        let should_stop = &AtomicBool::new(false);
        let (sender, runs) = crossbeam_channel::bounded(RUN_QUEUE_CAPACITY);
        thread::scope(|scope| {
            for number in 1..=self.threads.get() {
                let sender = sender.clone();
                let work = move || self.run_seeds::<M>(next_seed, should_stop, &sender);
                let thread = thread::Builder::new().name(format!("fuzz-{number}"));
                thread
                    .spawn_scoped(scope, work)
                    .expect("the system can start a thread");
            }

            // The loop ends when all threads have dropped their senders.
            drop(sender);
            for run in runs {
                if on_run(run).is_break() {
                    should_stop.store(true, Ordering::Relaxed);
                }
            }
        });
    }

    /// Runs one seed after the other on this thread, until none is left or the campaign stops.
    fn run_seeds<M: Workload>(&self, next_seed: &AtomicU64, should_stop: &AtomicBool, runs: &Sender<Run>) {
        while !should_stop.load(Ordering::Relaxed) {
            let seed = next_seed.fetch_add(1, Ordering::Relaxed);
            if self.end.is_some_and(|end| seed >= end) {
                return;
            }

            let mut run = run::<M>(seed, &self.options);
            let checks_determinism = self.watch_every > 0 && seed.is_multiple_of(self.watch_every);
            if checks_determinism && run.failure.is_none() {
                run.failure = find_nondeterminism_with_rules::<M>(&run, self.options.rules);
            }
            if runs.send(run).is_err() {
                return;
            }
        }
    }
}

/// Repeats a run in every way that must produce the same trace. Returns a failure if one differs.
pub fn differs<M: Workload>(run: &Run) -> Option<Failure> {
    find_nondeterminism_with_rules::<M>(run, RuleSet::sound())
}

/// Like [`differs`], for a run that can have begun without a rule. Skips methods that can't repeat the run.
fn find_nondeterminism_with_rules<M: Workload>(run: &Run, rules: RuleSet) -> Option<Failure> {
    let (method, hash) = RepeatMethod::ALL
        .iter()
        .filter_map(|&method| Some((method, twin_under::<M>(run, rules, method)?)))
        .find(|(_, hash)| *hash != run.trace_hash)?;
    Some(Failure {
        broken: Broken::Determinism(method),
        at: run.end.at,
        detail: format!("its trace is {hash:032x}, and was {:032x}", run.trace_hash),
    })
}
