//! Runs the fuzz targets without a fuzzer, on valid inputs with small random changes.
//!
//! `tests/fuzz_targets` contains the same targets for cargo-fuzz, which finds more but needs a
//! nightly compiler.
#[path = "../fuzz_targets/bodies.rs"]
mod bodies;

use raft_consensus::durable::{Metadata, Store, Write};
use raft_play::types::{
    Configuration, Entries, Entry, LogIndex, LogPosition, NodeId, Snapshot, Term, WriteSequence,
};
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::{Wal, WalOptions};
use random::Random;

use self::bodies::IDENTITY;
use crate::common::random;

const SAVES: &[&str] = &[
    include_str!("../../saves/figure-7.ron"),
    include_str!("../../saves/minority-leader.ron"),
    include_str!("../../saves/duplicate-command.ron"),
    include_str!("../../saves/split-vote.ron"),
    include_str!("../../saves/one-node.ron"),
];

const SNAPSHOTS: &[&str] = &["machine 4\nx 1\n", "configuration 3\nabc"];

const SCRIPT: &str = r#"(version: 1, answer: "S3 wins", commands: [
    (at: 0.5, do: Propose(to: 3, command: "x=1")),
    (at: 0.6, do: Partition([[1, 2], [3]])),
    (at: 0.7, after: 1, do: CutPower(2)), (at: 0.8, do: Restart(2)), (at: 0.9, do: Heal),
    (at: 1.0, do: Link(from: 1, to: 2, settings: (loss_ppm: 300000))), (at: 1.1, do: Freeze(1)), (at: 1.2, do: Thaw(1)),
])"#;

const TEXTS: &[&str] = &[
    "x=1",
    "set x \u{1b}[2J\u{1b}]0;owned\u{7}",
    "\u{202e}dlrow\u{202c} \u{2066}x\u{2069}",
    "a\u{200b}b\u{200d}c\u{feff}d\u{ad}e",
    "\u{9b}31mred\r\n\tand\u{0}more",
    "日本語のとても長い見出し e\u{301} 👩\u{200d}👩\u{200d}👧",
];

/// Texts that a change can insert: extreme numbers, brackets and escape sequences.
const PIECES: &[&str] = &[
    "18446744073709551615",
    "4611686018427387904",
    "0",
    "-1",
    "NaN",
    "1e9",
    "(",
    ")",
    "[",
    "]",
    "\"",
    "\\u{1b}",
    "\u{202e}",
    "\u{1b}[2J",
    "Some(",
    "()",
    ",",
    ": ",
    "1",
    "2",
    "3",
    "/*",
    "//",
    "r#\"",
    "'",
    "\n",
    "id: 1",
    "\u{0}",
];

/// Returns an input with a few random changes.
fn changed(seed: &[u8], other: &[u8], random: &mut Random) -> Vec<u8> {
    let mut bytes = seed.to_vec();
    for _ in 0..=random.below(4) {
        if bytes.is_empty() {
            return bytes;
        }
        let at = random.below(bytes.len());
        let end = (at + 1 + random.below(24)).min(bytes.len());
        match random.below(8) {
            0 => bytes[at] ^= 1 << random.below(8),
            1 => bytes[at] = u8::try_from(random.below(256)).expect("below 256"),
            2 => drop(bytes.drain(at..end)),
            3 => bytes.extend_from_within(at..end),
            4 => {
                let piece = random.one_of(PIECES);
                drop(bytes.splice(at..at, piece.bytes()));
            }
            5 if !other.is_empty() => {
                let start = random.below(other.len());
                let part = other[start..(start + 24).min(other.len())].to_vec();
                drop(bytes.splice(at..end, part));
            }
            6 => replace_number(&mut bytes, at, random),
            _ => bytes.truncate(at),
        }
    }
    bytes
}

/// Replaces the next number in a text.
fn replace_number(bytes: &mut Vec<u8>, at: usize, random: &mut Random) {
    let is_digit = |byte: &u8| byte.is_ascii_digit();
    let Some(start) = bytes[at..].iter().position(is_digit).map(|skipped| at + skipped) else {
        return;
    };
    let length = bytes[start..].iter().take_while(|byte| is_digit(byte)).count();
    let number = random.one_of(&[
        "0",
        "1",
        "2",
        "3",
        "7",
        "4611686018427387904",
        "18446744073709551615",
    ]);
    drop(bytes.splice(start..start + length, number.bytes()));
}

/// Runs a target on each seed, and on many changed versions.
fn drive(body: fn(&[u8]), seeds: &[Vec<u8>], count: u64) {
    for seed in seeds {
        body(seed);
    }
    for number in 0..count {
        let mut random = Random(number);
        let [seed, other] = [0, 1].map(|_| &seeds[random.below(seeds.len())]);
        let input = changed(seed, other, &mut random);
        let outcome = std::panic::catch_unwind(|| body(&input));
        assert!(
            outcome.is_ok(),
            "input {number}:\n{}",
            String::from_utf8_lossy(&input)
        );
    }
}

fn bytes_of(texts: &[&str]) -> Vec<Vec<u8>> {
    texts.iter().map(|text| text.as_bytes().to_vec()).collect()
}

#[test]
fn a_few_mutated_saves_and_snapshots_do_no_harm() {
    drive(bodies::save_bytes, &bytes_of(SAVES), 100);
    drive(bodies::save_round_trip, &bytes_of(SAVES), 40);
    drive(bodies::snapshot_install, &bytes_of(SNAPSHOTS), 100);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn mutated_saves_are_rejected_or_run() {
    drive(bodies::save_bytes, &bytes_of(SAVES), 1_500);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn mutated_saves_that_parse_survive_a_round_trip() {
    drive(bodies::save_round_trip, &bytes_of(SAVES), 400);
}

#[test]
fn mutated_logs_are_rejected_or_recovered() {
    drive(bodies::wal_recover, &logs(), 6_000);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn mutated_snapshots_are_rejected_or_start_a_node() {
    drive(bodies::snapshot_install, &bytes_of(SNAPSHOTS), 1_000);
}

#[test]
fn mutated_journals_are_rejected_or_replayed() {
    drive(bodies::replay_journal, &bytes_of(&[SCRIPT]), 600);
}

#[test]
fn mutated_messages_are_rejected_or_decoded() {
    drive(bodies::message_decode, &links(), 20_000);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn mutated_texts_do_not_corrupt_the_screen() {
    drive(bodies::text_on_screen, &bytes_of(TEXTS), 200);
}

/// Returns the wire format's examples and test vectors: unchanged, without their frame, and all together.
fn links() -> Vec<Vec<u8>> {
    let frames = include_str!("../../docs/WIRE.md").split("```frame ").skip(1);
    let frames = frames.filter(|frame| !frame.starts_with("hello"));
    let mut frames: Vec<Vec<u8>> = frames.map(frame_in).collect();
    for line in include_str!("../../crates/server/src/wire/tests/frames.txt").lines() {
        // An example has its name on a line of its own.
        frames.push(frame_in(&line.replace(": ", "\n")));
    }
    assert!(frames.len() > 10, "there is an example of each kind");
    let is_last = |byte: &u8| byte & 0x80 == 0;
    let bodies = frames.iter().map(|frame| {
        let length = 1 + frame.iter().position(is_last).expect("a length ends");
        let body = &frame[length..frame.len() - 4];
        let length = u16::try_from(body.len()).expect("examples are short");
        [&length.to_le_bytes()[..], body].concat()
    });
    let bodies: Vec<Vec<u8>> = bodies.collect();
    let links = [(0, &frames), (1, &bodies)];
    let links = links.into_iter().flat_map(|(how, parts)| {
        let whole = parts.concat();
        let each = parts.iter().chain(std::iter::once(&whole));
        each.map(|part| [&[how][..], part].concat()).collect::<Vec<_>>()
    });
    links.collect()
}

/// Returns the bytes of an example. Its lines contain hexadecimal digits, followed by explanations.
fn frame_in(example: &str) -> Vec<u8> {
    let lines = example
        .lines()
        .skip(1)
        .take_while(|line| !line.starts_with("```"));
    let digits = lines.flat_map(|line| {
        let (bytes, _) = line.split_once("  ").unwrap_or((line, ""));
        bytes.split(' ')
    });
    digits
        .map(|digits| u8::from_str_radix(digits, 16).unwrap_or_else(|_| panic!("{digits:?} in {example}")))
        .collect()
}

/// Returns the files of a few logs, in the format of the fuzz target.
fn logs() -> Vec<Vec<u8>> {
    let nothing = || Write {
        sequence: WriteSequence::new(1),
        metadata: None,
        snapshot: None,
        compact: None,
        truncate: None,
        append: Entries::empty(LogIndex::new(1)),
    };
    let append = |index, length| Write {
        metadata: Some(Metadata {
            term: Term::new(1),
            vote: Some(NodeId::new(2)),
        }),
        append: Entries::new(
            LogIndex::new(index),
            [Entry::command(Term::new(1), vec![b'x'; length].into())],
        ),
        ..nothing()
    };
    let last = LogPosition::new(LogIndex::new(2), Term::new(1));
    let snapshot = Snapshot {
        last,
        configuration: Configuration::of_voters([1, 2, 3].map(NodeId::new)).into(),
        data: b"machine 4\nx 1\n".to_vec().into(),
    };
    let compact = Write {
        snapshot: Some(snapshot),
        compact: Some(last),
        ..nothing()
    };
    let writes = [append(1, 20), append(2, 90), compact, append(3, 10)];
    let log = |count: usize, segment_bytes| {
        let (mut wal, _) = Wal::open(
            SimulatedDisk::new(),
            IDENTITY,
            WalOptions {
                segment_bytes,
                ..WalOptions::default()
            },
        )
        .unwrap();
        for write in &writes[..count] {
            let sync = wal.begin(write).unwrap();
            wal.settle(sync);
        }
        let files = wal.disk().contents();
        let names = [
            "wal-0000000001.log",
            "wal-0000000002.log",
            "snapshot-0000000001.snap",
        ];
        let file = |name| {
            let bytes = files.get(name).map_or(&[][..], Vec::as_slice);
            let length = u16::try_from(bytes.len()).unwrap();
            [&length.to_le_bytes()[..], bytes].concat()
        };
        names.map(file).concat()
    };
    let mut logs: Vec<_> = (0..=writes.len()).map(|count| log(count, 1 << 20)).collect();
    logs.extend((0..=2).map(|count| log(count, 200)));
    logs.push(Vec::new());
    logs
}
