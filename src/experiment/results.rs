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
    /// `goes_on` returned false.
    #[error("interrupted")]
    Interrupted,
}

impl Experiment {
    /// Runs all trials. Calls `goes_on` after each with the number of finished trials and the number
    /// of all trials, from any thread. If it returns false, no further trial begins.
    ///
    /// # Errors
    ///
    /// If a trial fails, or if `goes_on` returned false. If several trials fail, the error is about
    /// one of them.
    pub fn run(
        &self,
        options: Options,
        goes_on: &(dyn Fn(usize, usize) -> bool + Sync),
    ) -> Result<Results, RunError> {
        let trials_of =
            |case: &Case| u64::from(case.trials_max.unwrap_or(u32::MAX).min(options.trials).max(1));
        let plan: Vec<(&Case, u64)> = self
            .cases
            .iter()
            .flat_map(|case| {
                (0..trials_of(case)).map(move |trial| (case, options.first_seed.wrapping_add(trial)))
            })
            .collect();
        let (finished, is_over) = (AtomicUsize::new(0), AtomicBool::new(false));
        let threads = ThreadPoolBuilder::new()
            .num_threads(options.threads.get())
            .build()?;
        let work = |&(case, seed): &(&Case, u64)| {
            if is_over.load(Ordering::Relaxed) {
                return Err(RunError::Interrupted);
            }
            let sample = self.sample(case, seed);
            let finished = finished.fetch_add(1, Ordering::Relaxed) + 1;
            if sample.is_err() || !goes_on(finished, plan.len()) {
                is_over.store(true, Ordering::Relaxed);
            }
            sample
        };
        let samples: Vec<Result<Sample, RunError>> = threads.install(|| {
            (0..plan.len())
                .into_par_iter()
                .map(|place| work(&plan[place]))
                .collect()
        });
        if is_over.into_inner() {
            // Trials that did not begin are also errors, but they are not the reason.
            let mut errors = samples.into_iter().filter_map(Result::err);
            let reason = errors.find(|error| !matches!(error, RunError::Interrupted));
            return Err(reason.unwrap_or(RunError::Interrupted));
        }
        let mut samples = samples.into_iter().filter_map(Result::ok);
        let cases = self.cases.iter().map(|case| {
            let count = usize::try_from(trials_of(case)).unwrap_or(usize::MAX);
            CaseResult::new(
                samples.by_ref().take(count).collect(),
                self.measure.prefers_less(),
            )
        });
        Ok(Results {
            cases: cases.collect(),
        })
    }

    fn sample(&self, case: &Case, seed: u64) -> Result<Sample, RunError> {
        let trial = || format!("{}/{seed}", case.name());
        let save = self.trial(case, seed);
        let save = save.map_err(|source| RunError::Start {
            trial: trial(),
            source,
        })?;
        self.measure(save).map_err(|source| RunError::Trial {
            trial: trial(),
            source,
        })
    }
}

impl CaseResult {
    fn new(mut samples: Vec<Sample>, prefers_less: bool) -> Self {
        samples.sort_by(|one, other| {
            let order = one.value.total_cmp(&other.value);
            let order = if prefers_less { order } else { order.reverse() };
            order.then(one.seed.cmp(&other.seed))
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

    /// Returns the share of the trials whose value meets a condition, from 0 to 1. Trials that
    /// reached their time limit do not count.
    #[expect(clippy::cast_precision_loss, reason = "there are fewer than 2^32 trials")]
    pub fn share_where(&self, is_met: impl Fn(f64) -> bool) -> f64 {
        let met = self.complete().filter(|value| is_met(*value)).count();
        met as f64 / self.samples.len() as f64
    }

    /// Returns the middle value, or the mean of the two middle values.
    pub fn median(&self) -> f64 {
        let (count, at) = (self.samples.len(), |place: usize| self.samples[place].value);
        f64::midpoint(at((count - 1) / 2), at(count / 2))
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
