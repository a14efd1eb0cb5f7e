//! Runs all trials of an experiment, and summarizes their results.

use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use raft_play_files::save::SaveError;
use rayon::ThreadPoolBuilder;
use rayon::iter::{IntoParallelIterator, ParallelIterator};

use super::{Case, Experiment, Sample, TrialError};

/// How to run an experiment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// Number of trials of each case. Cases can have a lower maximum.
    pub trials: u32,
    /// Seed of the first trial. The others follow.
    pub first_seed: u64,
    /// Number of threads. The results do not depend on it.
    pub threads: NonZeroUsize,
}

/// Results of an experiment.
#[derive(Clone, Debug, PartialEq)]
pub struct Results {
    /// Results of each case, in the order of [`Experiment::cases`].
    pub cases: Vec<CaseResult>,
}

/// Results of a case.
#[derive(Clone, Debug, PartialEq)]
pub struct CaseResult {
    /// Results of the trials, best first. Equal ones are ordered by their seeds.
    ///
    /// Invariant: there is at least one.
    samples: Vec<Sample>,
}

/// Reason why an experiment has no results.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The system can't start the threads.
    #[error("can't start the threads: {0}")]
    Threads(#[from] rayon::ThreadPoolBuildError),
    /// A trial can't start.
    #[error("trial {trial}: {source}")]
    Start {
        /// The case and the seed.
        trial: String,
        /// The reason.
        source: SaveError,
    },
    /// A trial failed.
    #[error("trial {trial}: {source}")]
    Trial {
        /// The case and the seed.
        trial: String,
        /// The reason.
        source: TrialError,
    },
    /// The callback of [`Experiment::run`] returned false.
    #[error("interrupted")]
    Interrupted,
}

impl Experiment {
    /// Runs all trials in parallel. After each one, calls `should_continue` with the number of
    /// finished trials and the total, from any thread. If that returns false, no more trials start.
    ///
    /// # Errors
    ///
    /// If a trial fails, or if `should_continue` returned false. If several trials fail, the error
    /// is about one of them.
    pub fn run(
        &self,
        options: Options,
        should_continue: &(dyn Fn(usize, usize) -> bool + Sync),
    ) -> Result<Results, RunError> {
        let mut trials: Vec<(&Case, u64)> = Vec::new();
        for case in &self.cases {
            for offset in 0..options.trial_count(case) {
                trials.push((case, options.first_seed.wrapping_add(offset)));
            }
        }

        let samples = self.run_trials_in_parallel(&trials, options.threads, should_continue)?;

        // The samples have the order of `trials`, so each case takes the next few.
        let mut samples = samples.into_iter();
        let mut cases = Vec::new();
        for case in &self.cases {
            let count = usize::try_from(options.trial_count(case)).unwrap_or(usize::MAX);
            let case_samples = samples.by_ref().take(count).collect();
            cases.push(CaseResult::new(case_samples, self.measure.prefers_less()));
        }
        Ok(Results { cases })
    }

    /// Runs a trial for each pair of case and seed, and returns the samples in the same order.
    /// Starts no more trials once one has failed, or `should_continue` has returned false.
    fn run_trials_in_parallel(
        &self,
        trials: &[(&Case, u64)],
        threads: NonZeroUsize,
        should_continue: &(dyn Fn(usize, usize) -> bool + Sync),
    ) -> Result<Vec<Sample>, RunError> {
        let finished_count = AtomicUsize::new(0);
        let is_cancelled = AtomicBool::new(false);
        let run_unless_cancelled = |&(case, seed): &(&Case, u64)| {
            if is_cancelled.load(Ordering::Relaxed) {
                return Err(RunError::Interrupted);
            }

            let outcome = self.run_trial(case, seed);
            let finished = finished_count.fetch_add(1, Ordering::Relaxed) + 1;
            if outcome.is_err() || !should_continue(finished, trials.len()) {
                is_cancelled.store(true, Ordering::Relaxed);
            }
            outcome
        };

        let pool = ThreadPoolBuilder::new().num_threads(threads.get()).build()?;
        let outcomes: Vec<Result<Sample, RunError>> =
            pool.install(|| trials.into_par_iter().map(run_unless_cancelled).collect());

        if is_cancelled.into_inner() {
            // Trials that never started are `Interrupted`. Prefer the error that cancelled them.
            let mut errors = outcomes.into_iter().filter_map(Result::err);
            let cause = errors.find(|error| !matches!(error, RunError::Interrupted));
            return Err(cause.unwrap_or(RunError::Interrupted));
        }
        outcomes.into_iter().collect()
    }

    /// Builds and measures one trial. An error names the trial, e.g. `150-155/17`.
    fn run_trial(&self, case: &Case, seed: u64) -> Result<Sample, RunError> {
        let trial_name = || format!("{}/{seed}", case.name());
        let save = self.trial(case, seed).map_err(|source| RunError::Start {
            trial: trial_name(),
            source,
        })?;
        self.measure(save).map_err(|source| RunError::Trial {
            trial: trial_name(),
            source,
        })
    }
}

impl Options {
    /// Returns `trials`, limited to the maximum of the case, but at least 1.
    fn trial_count(&self, case: &Case) -> u64 {
        let case_limit = case.trials_max.unwrap_or(u32::MAX);
        u64::from(self.trials.min(case_limit).max(1))
    }
}

impl CaseResult {
    /// Sorts the samples, best first. Samples with equal values are ordered by seed.
    fn new(mut samples: Vec<Sample>, is_lower_better: bool) -> Self {
        samples.sort_by(|left, right| {
            let ascending = left.value.total_cmp(&right.value);
            let best_first = if is_lower_better {
                ascending
            } else {
                ascending.reverse()
            };
            best_first.then(left.seed.cmp(&right.seed))
        });
        Self { samples }
    }

    /// Returns the results of the trials, best first.
    pub fn samples(&self) -> &[Sample] {
        &self.samples
    }

    /// Returns the values of the trials that did not reach their time limit, best first.
    pub fn complete(&self) -> impl Iterator<Item = f64> + '_ {
        let complete = self.samples.iter().filter(|sample| sample.is_complete);
        complete.map(|sample| sample.value)
    }

    /// Returns the share of all trials whose value meets a condition, from 0 to 1. A trial that
    /// reached its time limit never meets it.
    #[expect(clippy::cast_precision_loss, reason = "there are fewer than 2^32 trials")]
    pub fn share_where(&self, is_met: impl Fn(f64) -> bool) -> f64 {
        let matching_trials = self.complete().filter(|value| is_met(*value)).count();
        matching_trials as f64 / self.samples.len() as f64
    }

    /// Returns the middle value, or the mean of the two middle values.
    pub fn median(&self) -> f64 {
        let count = self.samples.len();
        // With an odd count, both are the same sample.
        let first_middle = self.samples[(count - 1) / 2];
        let second_middle = self.samples[count / 2];
        f64::midpoint(first_middle.value, second_middle.value)
    }

    /// Returns the mean.
    #[expect(clippy::cast_precision_loss, reason = "there are fewer than 2^32 trials")]
    pub fn mean(&self) -> f64 {
        let sum: f64 = self.samples.iter().map(|sample| sample.value).sum();
        sum / self.samples.len() as f64
    }

    /// Returns the worst trial.
    pub fn worst(&self) -> Sample {
        *self.samples.last().expect("there is at least one trial")
    }

    /// Returns the number of trials that reached their time limit. Their true values are unknown.
    pub fn incomplete(&self) -> usize {
        self.samples.iter().filter(|sample| !sample.is_complete).count()
    }
}
