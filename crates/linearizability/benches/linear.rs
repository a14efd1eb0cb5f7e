//! Measures the linearizability check with histories of 100,000 operations: `cargo bench --bench
//! linear`.
//!
//! The goals are less than 0.5 s with ten keys, and less than 1 s with one key.

use divan::Bencher;
use linearizability::{Action, Answer, History, Limits, Operation, Verdict, judge, shorten};

const OPERATIONS: usize = 100_000;

/// Random number generator: Knuth's MMIX linear congruential generator.
struct Random(u64);

impl Random {
    /// Returns a number from 0 up to, but not including, `bound`.
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % bound
    }
}

/// The operations of a history.
#[derive(Clone, Copy)]
struct Mix {
    keys: u64,
    clients: u64,
    /// Share of `set` operations in per cent. All that remain are `get` operations.
    sets: u64,
    /// Share of `append` operations in per cent.
    appends: u64,
    /// Share of `compare and set` operations in per cent.
    swaps: u64,
    /// Number of operations without an answer, per 10,000. Half of them take effect.
    lost: u64,
    /// True if there are only five different values, so that values occur again.
    has_few_values: bool,
}

/// An operation that was called and has not returned.
struct OpenOperation {
    operation: Operation,
    /// The answer, once the operation has taken effect.
    answer: Option<Answer>,
}

/// Returns a linearizable history. Clients call at random times, one operation after the other.
fn history(seed: u64, mix: Mix) -> History {
    let mut random = Random(seed);
    let keys = usize::try_from(mix.keys).expect("a small number");
    let mut values: Vec<Option<String>> = vec![None; keys];
    let mut open: Vec<Option<OpenOperation>> = (0..mix.clients).map(|_| None).collect();
    let mut history = History::default();
    let mut last_process: u64 = mix.clients;
    let mut now = 0;
    while history.operations.len() < OPERATIONS {
        now += 1;
        let client = usize::try_from(random.below(mix.clients)).expect("a small number");
        match open[client].take() {
            None => {
                let key = random.below(mix.keys);
                let action = action(
                    &mut random,
                    mix,
                    now,
                    values[usize::try_from(key).expect("a small number")].as_ref(),
                );
                let operation = Operation::of(client as u64, format!("k{key}"), action).called(now);
                open[client] = Some(OpenOperation {
                    operation,
                    answer: None,
                });
            }
            Some(OpenOperation {
                mut operation,
                answer: None,
            }) => {
                let key: usize = operation.key[1..].parse().expect("keys are `k` and a number");
                let is_lost = random.below(10_000) < mix.lost;
                if is_lost {
                    if random.below(2) == 0 {
                        apply(&mut values[key], &operation.action);
                    }
                    // A process has at most one open operation. This one stays open, so it gets a
                    // process of its own.
                    last_process += 1;
                    operation.process = last_process;
                    history.operations.push(operation);
                } else {
                    let answer = Some(apply(&mut values[key], &operation.action));
                    open[client] = Some(OpenOperation { operation, answer });
                }
            }
            Some(OpenOperation {
                operation,
                answer: Some(answer),
            }) => history.operations.push(operation.answered(now, answer)),
        }
    }
    let unanswered = open.into_iter().flatten().map(|open| open.operation);
    history.operations.extend(unanswered);
    history
}

/// Returns a random operation. `value` is the current value of its key.
fn action(random: &mut Random, mix: Mix, now: u64, value: Option<&String>) -> Action {
    let new_value = |random: &mut Random| {
        if mix.has_few_values {
            random.below(5).to_string()
        } else {
            format!("<{now}>")
        }
    };
    let drawn = random.below(100);
    if drawn < mix.sets {
        Action::Set(new_value(random))
    } else if drawn < mix.sets + mix.appends {
        Action::Append(new_value(random))
    } else if drawn < mix.sets + mix.appends + mix.swaps {
        let expected = value.cloned().unwrap_or_default();
        let new = new_value(random);
        Action::CompareAndSet { expected, new }
    } else {
        Action::Get
    }
}

fn apply(value: &mut Option<String>, action: &Action) -> Answer {
    match action {
        Action::Get => Answer::Value(value.clone()),
        Action::Set(new) => {
            *value = Some(new.clone());
            Answer::Done
        }
        Action::Append(piece) => {
            value.get_or_insert_default().push_str(piece);
            Answer::Done
        }
        Action::CompareAndSet { expected, new } if value.as_ref() == Some(expected) => {
            *value = Some(new.clone());
            Answer::Done
        }
        Action::CompareAndSet { .. } => Answer::Mismatch,
        Action::Delete => unreachable!("the histories contain no deletions"),
    }
}

/// At least this many reads follow the last wrong one.
const READS_AFTER_ERROR: usize = 50;

/// Changes the answer of a read near the end to a value from the beginning.
fn with_a_stale_read(mut history: History) -> History {
    let is_read = |operation: &&mut Operation| {
        operation.action == Action::Get && operation.answer() != Some(&Answer::Value(None))
    };
    let mut reads = history.operations.iter_mut().filter(is_read);
    let early = reads.nth(READS_AFTER_ERROR).map(|read| read.clone());
    let early = early.expect("there are more reads");
    let late = history.operations.iter_mut().rev().filter(is_read);
    let late = late
        .filter(|read| read.key == early.key && read.answer() != early.answer())
        .nth(READS_AFTER_ERROR);
    let late = late.expect("later reads have other values");
    let answer = early.answer().cloned().expect("the read has an answer");
    *late = late
        .clone()
        .answered(late.answered_at().expect("the read has an answer"), answer);
    history
}

/// Changes the answers of some reads near the end, in a history with the values 0 to 4.
///
/// If operations were lost, any of the five values can be correct, because a lost operation can
/// take effect at any later time. So one read gets the value 9, which was never written.
fn with_wrong_reads(mut history: History, has_lost: bool) -> History {
    let count = if has_lost { 1 } else { 5 };
    let is_read = |operation: &&mut Operation| operation.action == Action::Get;
    let reads = history.operations.iter_mut().rev().filter(is_read);
    for read in reads.skip(READS_AFTER_ERROR).take(count) {
        let Some(Answer::Value(Some(value))) = read.answer() else {
            continue;
        };
        let value: u32 = value.parse().expect("values are numbers");
        let wrong = if has_lost { 9 } else { (value + 1) % 5 };
        let answered = read.answered_at().expect("the read has an answer");
        *read = read
            .clone()
            .answered(answered, Answer::Value(Some(wrong.to_string())));
    }
    history
}

fn cases() -> [(&'static str, Mix); 10] {
    let kv = Mix {
        keys: 10,
        clients: 10,
        sets: 10,
        appends: 40,
        swaps: 0,
        lost: 0,
        has_few_values: false,
    };
    let one = Mix { keys: 1, ..kv };
    let register = Mix {
        sets: 35,
        appends: 0,
        swaps: 30,
        has_few_values: true,
        ..one
    };
    let appends = Mix {
        sets: 0,
        appends: 99,
        ..one
    };
    [
        ("10 keys", kv),
        ("10 keys, 50 clients", Mix { clients: 50, ..kv }),
        ("10 keys, 1 in 100 lost", Mix { lost: 100, ..kv }),
        ("1 key", one),
        ("1 key, 30 clients", Mix { clients: 30, ..one }),
        ("1 key, 1 in 100 lost", Mix { lost: 100, ..one }),
        ("1 register of 5 values", register),
        (
            "1 register, 1 in 100 lost",
            Mix {
                lost: 100,
                ..register
            },
        ),
        (
            "1 register of all values, 30 clients",
            Mix {
                clients: 30,
                has_few_values: false,
                ..register
            },
        ),
        ("1 key of appends, 1 read in 100", appends),
    ]
}

fn names() -> [&'static str; 10] {
    cases().map(|(name, _)| name)
}

fn mix_of(name: &str) -> Mix {
    cases()
        .into_iter()
        .find(|case| case.0 == name)
        .expect("one of `names`")
        .1
}

fn wrong_history(name: &str) -> History {
    let mix = mix_of(name);
    if mix.has_few_values {
        with_wrong_reads(history(7, mix), mix.lost > 0)
    } else {
        with_a_stale_read(history(7, mix))
    }
}

#[divan::bench(args = names(), sample_count = 3)]
fn linearizable(bencher: Bencher, name: &str) {
    let good = history(7, mix_of(name));
    bencher.bench(|| assert_eq!(judge(&good, Limits::default()).verdict(), Verdict::Linearizable));
}

#[divan::bench(args = names(), sample_count = 3)]
fn with_a_wrong_read(bencher: Bencher, name: &str) {
    let bad = wrong_history(name);
    bencher.bench(|| assert_eq!(judge(&bad, Limits::default()).verdict(), Verdict::NotLinearizable));
}

#[divan::bench(args = names(), sample_count = 3)]
fn shortened(bencher: Bencher, name: &str) {
    let bad = wrong_history(name);
    let report = judge(&bad, Limits::default());
    bencher.bench(|| shorten(&bad, &report.failures[0]));
}

fn main() {
    divan::main();
}
