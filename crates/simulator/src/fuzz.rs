//! The fuzzer: runs random clusters with every kind of fault that the playground offers, until a
//! guarantee is violated.
//!
//! Each seed produces a [`Run`] with its own number of nodes and its own faults (swarm testing).
//! Some faults react to events, for example to a new leader. All commands are recorded with their
//! moments in a [`Plan`]. So a run can be repeated on any host, from a save in its middle, or with
//! fewer commands. Removing commands shrinks a failure until people can understand it.
//!
//! After the faults comes a recovery phase, which checks that the cluster makes progress. In
//! practice most failures are missing answers, not wrong ones.
//!
//! The fuzzer works with any state machine. Implement [`Workload`] for yours, and call [`run()`].

pub(crate) mod brink;
mod campaign;
pub(crate) mod coverage;
mod generator;
mod mutants;
pub(crate) mod plan;
mod profile;
mod random;
mod recovery;
mod run;
mod shrink;
mod twin;
mod watchdog;

pub use self::brink::{LastGoodState, brink};
pub use self::campaign::{Campaign, differs};
pub use self::coverage::{Counter, Coverage};
pub use self::mutants::{budget, is_of_its_kind, notice};
pub use self::plan::{Moment, Plan};
pub use self::random::Random;
pub use self::recovery::Demand;
pub use self::run::{Broken, Failure, Options, Run, run};
pub use self::shrink::{Small, shrink};
pub use self::twin::{RepeatMethod, twin};

use linearizability::{Limits, judge, tell};
use raft_server::machine::{Inspect, KeyValue, Machine, Typed};

use crate::playground::World;

/// A state machine with random commands and queries for the fuzzer.
pub trait Workload: Inspect + Default {
    /// Returns a random command as text.
    fn command(random: &mut Random) -> String;

    /// Returns a random query as text.
    fn question(random: &mut Random) -> String;

    /// Checks the history of the clients without knowledge of the cluster. The default checks
    /// nothing, and leaves it to the other checks.
    fn judge_clients(world: &World<Self>) -> Judgement {
        let _ = world;
        Judgement::default()
    }
}

/// Result of checking the clients' history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Judgement {
    /// Number of answered operations that were checked.
    pub operations: u64,
    /// Number of keys whose check was too expensive and was given up.
    pub undecided: u64,
    /// Description of the problem, in a sentence.
    pub wrong: Option<String>,
}

/// Limits for checking one key of a run. Hundreds of operations usually need only milliseconds.
const LIMITS: Limits = Limits {
    bytes: 64 << 20,
    steps: 2_000_000,
};

/// Sends the [examples](Machine::EXAMPLES), and reads the state.
impl<T: Machine> Workload for Typed<T> {
    fn command(random: &mut Random) -> String {
        assert!(
            !T::EXAMPLES.is_empty(),
            "give `Machine::EXAMPLES` some commands to try"
        );
        random.one_of(T::EXAMPLES).to_owned()
    }

    fn question(_: &mut Random) -> String {
        Self::sample_query(0).unwrap_or_default()
    }
}

impl Workload for KeyValue {
    fn command(random: &mut Random) -> String {
        // With few values, comparisons succeed. With many, each answer shows which command was
        // executed.
        let value_count = random.one_of(&[10, 10_000]);
        let key = random.one_of(&["x", "y", "z"]);
        let value = random.below(value_count);
        match random.below(8) {
            0 => format!("delete {key}"),
            1 => format!("cas {key} {} {value}", random.below(10)),
            2 => format!("append {key} {value}"),
            3.. => format!("{key}={value}"),
        }
    }

    fn question(random: &mut Random) -> String {
        random.one_of(&["x", "y", "z"]).to_owned()
    }

    fn judge_clients(world: &World<Self>) -> Judgement {
        let Some(history) = world.history() else {
            return Judgement::default();
        };
        let report = judge(&history, LIMITS);
        let first_failure = report.failures.first();
        Judgement {
            operations: (report.operations - report.unknown) as u64,
            undecided: report.undecided.len() as u64,
            wrong: first_failure
                .map(|failure| tell(&history, failure).lines().collect::<Vec<_>>().join("; ")),
        }
    }
}
