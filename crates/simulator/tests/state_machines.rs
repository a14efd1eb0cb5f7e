//! State machines of users: a correct one whose snapshots have no fixed order, and two with typical
//! mistakes.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::Read;
use std::marker::PhantomData;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use raft_consensus::types::LogIndex;
use raft_server::machine::{
    Inspect, MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine, read_all,
};
use raft_simulator::check::Property;
use raft_simulator::fuzz::{Broken, Demand, Options, Random, Run, Workload, run, shrink};
use raft_simulator::playground::Command;

const WORDS: [&str; 3] = ["ann", "bob", "eve"];

/// Different after each command.
static NEXT: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    /// Seed for the order of the next snapshot. Each test has its own thread, so its orders are repeatable.
    static SHUFFLE_SEED: Cell<u64> = const { Cell::new(0) };
}

trait Variant: Send + 'static {
    /// Each snapshot has another order of words, like that of a `HashMap`.
    const SHUFFLES: bool = false;
    /// Snapshots lack the total, which no answer shows.
    const FORGETS_TOTAL: bool = false;
    /// A part of the state differs between servers. Only snapshots show it.
    const DIFFERS: bool = false;
}

struct Shuffles;

impl Variant for Shuffles {
    const SHUFFLES: bool = true;
}

struct ForgetsTotal;

impl Variant for ForgetsTotal {
    const FORGETS_TOTAL: bool = true;
}

struct Differs;

impl Variant for Differs {
    const DIFFERS: bool = true;
}

/// Counts how often each word was proposed.
struct Words<V> {
    counts: BTreeMap<String, u64>,
    total: u64,
    hidden: usize,
    snapshots: Snapshots,
    variant: PhantomData<V>,
}

impl<V: Variant> Default for Words<V> {
    fn default() -> Self {
        Self {
            counts: BTreeMap::new(),
            total: 0,
            hidden: 0,
            snapshots: Snapshots::default(),
            variant: PhantomData,
        }
    }
}

impl<V: Variant> StateMachine for Words<V> {
    fn apply(&mut self, word: &[u8]) -> Bytes {
        *self
            .counts
            .entry(String::from_utf8_lossy(word).into_owned())
            .or_default() += 1;
        self.total += 1;
        if V::DIFFERS {
            self.hidden = NEXT.fetch_add(1, Ordering::Relaxed);
        }
        Bytes::from("counted")
    }

    fn query(&self, word: &[u8]) -> Bytes {
        let count = self.counts.get(&*String::from_utf8_lossy(word));
        Bytes::from(count.copied().unwrap_or_default().to_string())
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.snapshots.latest()
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        let total = if V::FORGETS_TOTAL { 0 } else { self.total };
        let mut lines: Vec<String> = self
            .counts
            .iter()
            .map(|(word, count)| format!("{word} {count}"))
            .collect();
        if V::SHUFFLES && !lines.is_empty() {
            let seed = SHUFFLE_SEED.replace(SHUFFLE_SEED.get() + 1);
            let offset = Random::new(seed, 0).below(lines.len() as u64);
            lines.rotate_left(usize::try_from(offset).unwrap());
        }
        lines.insert(0, format!("{total} {}", self.hidden));
        self.snapshots.keep(index, lines.join("\n"))
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        let text = String::from_utf8_lossy(&read_all(reader)?).into_owned();
        let pairs: Option<Vec<(&str, u64)>> = text
            .lines()
            .map(|line| {
                line.split_once(' ')
                    .and_then(|(name, number)| Some((name, number.parse().ok()?)))
            })
            .collect();
        let malformed = || RestoreError::Malformed("a line is not a word and its count");
        let pairs = pairs.ok_or_else(malformed)?;
        let ((total, hidden), counts) = pairs.split_first().ok_or_else(malformed)?;
        self.total = total.parse().map_err(|_| malformed())?;
        self.hidden = usize::try_from(*hidden).map_err(|_| malformed())?;
        self.counts = counts
            .iter()
            .map(|(word, count)| ((*word).to_owned(), *count))
            .collect();
        Ok(())
    }
}

impl<V: Variant> Inspect for Words<V> {
    fn describe(command: &[u8]) -> String {
        String::from_utf8_lossy(command).into_owned()
    }

    fn contents(&self) -> Vec<(String, String)> {
        let counts = self
            .counts
            .iter()
            .map(|(word, count)| (word.clone(), count.to_string()));
        counts
            .chain([("total".to_owned(), self.total.to_string())])
            .collect()
    }
}

impl<V: Variant> Workload for Words<V> {
    fn command(random: &mut Random) -> String {
        random.one_of(&WORDS).to_owned()
    }

    fn question(random: &mut Random) -> String {
        random.one_of(&WORDS).to_owned()
    }
}

/// Returns the first run with a failure.
fn first_failure<V: Variant>() -> Run {
    let mut runs = (1..=30).map(|seed| run::<Words<V>>(seed, &Options::default()));
    runs.find(|run| run.failure.is_some())
        .expect("the mistake is found")
}

fn assert_shuffled_snapshots_are_accepted(seeds: RangeInclusive<u64>) {
    for seed in seeds {
        let run = run::<Words<Shuffles>>(seed, &Options::default());
        assert_eq!(run.failure, None, "seed {seed}");
    }
}

#[test]
fn shuffled_snapshots_are_accepted_in_a_few_runs() {
    assert_shuffled_snapshots_are_accepted(1..=4);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn equal_states_may_have_different_snapshots() {
    assert_shuffled_snapshots_are_accepted(1..=30);
}

#[test]
fn a_difference_that_only_snapshots_show_is_found() {
    let failure = first_failure::<Differs>().failure.expect("a failure");
    let expected = Broken::Property(Property::SnapshotEqualsPrefix);
    assert_eq!(failure.broken, expected, "{}", failure.detail);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_forgotten_part_of_the_state_is_named_and_the_failure_keeps_its_commands() {
    let run = first_failure::<ForgetsTotal>();
    let failure = run.failure.as_ref().expect("a failure");
    assert_eq!(failure.broken, Broken::Liveness(Demand::Converged));
    println!("{}", failure.detail);
    assert!(
        failure.detail.starts_with("the states differ: `total` is `"),
        "{}",
        failure.detail
    );
    let small = shrink::<Words<ForgetsTotal>>(&run, &Options::default(), &|| true).expect("it is repeatable");
    for timed in &small.plan.commands {
        if let Command::Propose { command, .. } = &timed.command {
            assert!(
                WORDS.contains(&command.as_str()),
                "{command} is no command of this state machine"
            );
        }
    }
}

/// The first two saves are between two events of one moment. The third has requests, but no entry yet.
#[test]
fn a_save_in_the_middle_continues_the_same_run() {
    use raft_server::machine::KeyValue;
    use raft_simulator::fuzz::{Options, RepeatMethod, run, twin};

    for seed in [44, 383, 447] {
        let run = run::<KeyValue>(seed, &Options::default());
        assert_eq!(
            twin::<KeyValue>(&run, RepeatMethod::Restored),
            Some(run.trace_hash),
            "{seed}"
        );
    }
}
