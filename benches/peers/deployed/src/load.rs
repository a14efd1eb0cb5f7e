//! The commands, reads and pauses of the callers.

use std::time::{Duration, Instant};

use peers_common::{Args, Hist, Outcome, die};

use crate::{Caller, Command};

const KEYS: u64 = 10_000;
const LARGE_VALUE_BYTES: usize = 1024;

/// The value of each command. Its key has 16 bytes.
#[derive(Clone, Copy)]
enum ValueKind {
    /// 100 digits.
    Digits,
    /// A string with 1 KiB of JSON, so it has many quotes.
    Json,
    /// A `Vec<u8>` of 1 KiB, which serde treats as a list of numbers.
    List,
    /// The same bytes, marked with `serde_bytes`.
    Bytes,
    /// The same bytes, as a string in Base64.
    Base64,
}

impl ValueKind {
    fn build_command(self, number: u64) -> Command {
        let key = format!("key-{:012}", number % KEYS);
        let draw_bytes = || {
            let mut bytes = vec![0; LARGE_VALUE_BYTES];
            fastrand::Rng::with_seed(number).fill(&mut bytes);
            bytes
        };
        match self {
            Self::Digits => Command::Put {
                key,
                value: format!("{number:020}").repeat(5),
            },
            Self::Json => {
                let item = format!(r#"{{"id":"{number:012}","name":"pen","tags":["red","new"],"n":12}},"#);
                let value = format!("[{}null]", item.repeat(LARGE_VALUE_BYTES / item.len()));
                Command::Put { key, value }
            }
            Self::List => Command::PutList {
                key,
                value: draw_bytes(),
            },
            Self::Base64 => Command::PutBase64 {
                key,
                value: draw_bytes(),
            },
            Self::Bytes => Command::PutBytes {
                key,
                value: draw_bytes(),
            },
        }
    }
}

#[derive(Clone, Copy)]
pub struct Load {
    callers: u64,
    value: ValueKind,
    reads_per_write: u64,
    /// Before each request, a caller pauses for a random time up to this.
    pause_max: Duration,
}

/// The requests of all callers during some time.
#[derive(Default)]
pub struct Tally {
    pub reads: u64,
    pub writes: u64,
    /// The sum of the answers to all writes.
    pub answer_sum: u64,
    latencies: Hist,
}

impl Tally {
    fn add_tally(&mut self, other: &Self) {
        self.reads += other.reads;
        self.writes += other.writes;
        self.answer_sum += other.answer_sum;
        self.latencies.merge(&other.latencies);
    }

    pub fn into_outcome(self, elapsed: Duration) -> Outcome {
        Outcome {
            proposals: self.reads + self.writes,
            elapsed,
            hist: self.latencies,
        }
    }
}

impl Load {
    pub fn from_args(args: &Args) -> Self {
        let value = match args.opt("value", "digits").as_str() {
            "digits" => ValueKind::Digits,
            "json" => ValueKind::Json,
            "list" => ValueKind::List,
            "bytes" => ValueKind::Bytes,
            "base64" => ValueKind::Base64,
            _ => die("--value is digits, json, list, bytes or base64"),
        };
        Self {
            callers: args.inflight as u64,
            value,
            reads_per_write: args.opt_u64("reads", 0),
            pause_max: Duration::from_micros(args.opt_u64("pause-us", 0)),
        }
    }

    /// Starts requests for `time`, and waits for the last of them.
    pub async fn run_callers(self, caller: &impl Caller, time: Duration) -> Tally {
        let deadline = Instant::now() + time;
        let tasks: Vec<_> = (0..self.callers)
            .map(|number| tokio::spawn(self.run_caller(caller.clone(), number, deadline)))
            .collect();

        let mut tally = Tally::default();
        for task in tasks {
            tally.add_tally(&task.await.unwrap());
        }
        tally
    }

    async fn run_caller(self, caller: impl Caller, number: u64, deadline: Instant) -> Tally {
        let mut random = fastrand::Rng::with_seed(number);
        let mut tally = Tally::default();
        let mut now = Instant::now();
        while now < deadline {
            if !self.pause_max.is_zero() {
                // Tokio's timer would wake the callers in groups, once in a millisecond.
                let pause = self.pause_max.mul_f64(random.f64());
                let sleep = tokio::task::spawn_blocking(move || std::thread::sleep(pause));
                sleep.await.unwrap();
                now = Instant::now();
            }

            if random.u64(0..=self.reads_per_write) == 0 {
                let command = self.value.build_command(number + self.callers * tally.writes);
                tally.answer_sum += caller.write(command).await;
                tally.writes += 1;
            } else {
                let revision = caller.read_revision().await;
                assert!(revision >= tally.writes, "a read has missed a write");
                tally.reads += 1;
            }

            let sent = std::mem::replace(&mut now, Instant::now());
            tally.latencies.record(now - sent);
        }
        tally
    }
}
