//! The output of a run: frames with a source, a time and a text. `SimFrame` in the runtime makes them.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::sync::LazyLock;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::playground::RecordedPrint;
use regex::Regex;
use serde::Deserialize;

use super::finding::GoLabViolation;

/// Sources of frames, as in `watch.go`. The others are servers, and 0 for the test.
const NOTE: u8 = 252;
const ALIVE: u8 = 254;
const JSON: u8 = 255;

/// The date and time with which the package `log` begins a line. The Story has the time.
static CLOCK: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^(2009/11/1\d )?\d\d:\d\d:\d\d(\.\d+)? +").expect("a valid pattern"));

/// An observation of our hooks.
#[derive(Deserialize)]
#[serde(rename = "Note")]
pub enum GoHookObservation {
    /// A line for the Story.
    Seen(String),
    Broken(GoLabViolation),
    /// The goroutines that have waited for long at this moment.
    Hang(Vec<String>),
    /// The facts of a stall in the seconds before this moment.
    Stall(Vec<String>),
    /// The lines of the loops that a goroutine runs without a wait.
    Loops(Vec<String>),
    /// A check that is off, with the reason.
    Unchecked(String),
    /// For each running server, those that it reaches, with itself. A `NodeId` can't be a key in JSON.
    Network(BTreeMap<u64, BTreeSet<NodeId>>),
    /// The run has ended, because its log would be wrong after a snapshot.
    UnknownSnapshot,
}

struct OutputLine {
    source: u8,
    at: VirtualTime,
    text: Vec<u8>,
}

#[derive(Default)]
pub struct TestOutput {
    lines: Vec<OutputLine>,
    /// Time of the last frame.
    pub now: VirtualTime,
    /// The time at which earlier prints were last dropped.
    dropped: VirtualTime,
    /// Size of the prints that are kept, and of the log, in bytes.
    pub(super) printed: u64,
    pub(super) logged: u64,
}

impl TestOutput {
    /// Reads one frame, or `limit` bytes of it. It is added by the returned function, which never waits.
    pub(super) fn read(from: &mut impl Read, limit: u64) -> io::Result<impl FnOnce(&mut Self) + 'static> {
        let (mut source, mut at, mut length) = ([0], [0; 8], [0; 4]);
        for part in [&mut source[..], &mut at, &mut length] {
            from.read_exact(part)?;
        }
        let (length, mut text) = (u64::from(u32::from_le_bytes(length)), Vec::new());
        from.take(length.min(limit)).read_to_end(&mut text)?;
        let ([source], at) = (source, VirtualTime::from_nanos(u64::from_le_bytes(at)));
        Ok(move |output: &mut Self| {
            output.now = at;
            match source {
                ALIVE => return,
                JSON | NOTE => output.logged += length,
                _ => output.printed += length + size_of::<OutputLine>() as u64,
            }
            output.lines.push(OutputLine { source, at, text });

            // A correct server can print much in a long test. Only a flood within a second is stopped.
            if output.printed > limit && at.since(output.dropped).as_secs() >= 1 {
                output.drop_earlier_prints();
            }
        })
    }

    /// Keeps the last frame, which can say why the test has failed.
    fn drop_earlier_prints(&mut self) {
        let last = self.lines.pop();
        self.lines.retain(|line| matches!(line.source, JSON | NOTE));
        let text = b"(The earlier prints are left out, because there were too many.)\n".to_vec();
        self.lines.push(OutputLine {
            source: 0,
            at: self.now,
            text,
        });
        self.lines.extend(last);
        self.printed = 0;
        self.dropped = self.now;
    }

    /// Returns the lines of JSON.
    pub fn json(&self) -> String {
        let lines = self.lines.iter().filter(|line| line.source == JSON);
        lines
            .map(|line| String::from_utf8_lossy(&line.text) + "\n")
            .collect()
    }

    /// Returns each note with its time, and the number of lines of JSON before it.
    pub fn go_hook_observations(&self) -> Vec<(VirtualTime, usize, GoHookObservation)> {
        let mut steps = 0;
        let mut go_hook_observations = Vec::new();
        for line in &self.lines {
            steps += usize::from(line.source == JSON);
            if line.source == NOTE {
                // The last frame of a killed process can be incomplete.
                go_hook_observations.extend(
                    serde_json::from_slice(&line.text)
                        .map(|go_hook_observation| (line.at, steps, go_hook_observation)),
                );
            }
        }
        go_hook_observations
    }

    /// Returns what `pick` takes from the notes, in order.
    fn picked<T>(&self, pick: impl Fn(VirtualTime, GoHookObservation) -> Option<T>) -> Vec<T> {
        self.go_hook_observations()
            .into_iter()
            .filter_map(|(at, _, go_hook_observation)| pick(at, go_hook_observation))
            .collect()
    }

    /// Returns the first step against each rule, and the first harm of each kind, in order.
    pub fn broken(&self) -> Vec<GoLabViolation> {
        self.picked(|_, go_hook_observation| match go_hook_observation {
            GoHookObservation::Broken(broken) => Some(broken),
            _ => None,
        })
    }

    /// Describes the goroutines that had waited for long at the end.
    pub(crate) fn hang(&self) -> Vec<String> {
        let mut all = self.picked(|_, go_hook_observation| match go_hook_observation {
            GoHookObservation::Hang(lines) => Some(lines),
            _ => None,
        });
        all.pop().unwrap_or_default()
    }

    /// Describes what had not moved at the end.
    pub(crate) fn stall(&self) -> Vec<String> {
        let mut all = self.picked(|_, go_hook_observation| match go_hook_observation {
            GoHookObservation::Stall(lines) => Some(lines),
            _ => None,
        });
        all.pop().unwrap_or_default()
    }

    /// Returns the lines of the loops that have run since the clock last moved.
    pub(crate) fn loops(&self) -> Vec<String> {
        let mut all = self.picked(|at, go_hook_observation| match go_hook_observation {
            GoHookObservation::Loops(lines) if at == self.now => Some(lines),
            _ => None,
        });
        all.pop().unwrap_or_default()
    }

    pub fn unchecked(&self) -> Vec<String> {
        self.picked(|_, go_hook_observation| match go_hook_observation {
            GoHookObservation::Unchecked(what) => Some(what),
            _ => None,
        })
    }

    pub(super) fn has_unknown_snapshot(&self) -> bool {
        matches!(
            self.go_hook_observations().last(),
            Some((.., GoHookObservation::UnknownSnapshot))
        )
    }

    /// Returns the printed lines. A line can be printed in pieces.
    pub fn lines(&self) -> Vec<RecordedPrint> {
        let (mut lines, mut steps, mut begun) = (Vec::new(), 0, BTreeMap::<u8, Vec<u8>>::new());
        let mut add = |at, steps, source: u8, text: &[u8]| {
            let node = (source != 0).then(|| NodeId::new(source.into()));
            let text = String::from_utf8_lossy(text).replace('\t', " ");
            let text = anstream::adapter::strip_str(&text).to_string();
            let text = CLOCK.replace(text.trim(), "").into_owned();
            lines.extend((!text.is_empty()).then(|| RecordedPrint::new(at, steps, node, text)));
        };
        for OutputLine { source, at, text } in &self.lines {
            match *source {
                JSON => steps += 1,
                NOTE => {}
                _ => {
                    let line = begun.entry(*source).or_default();
                    for piece in text.split_inclusive(|byte| *byte == b'\n') {
                        line.extend(piece);
                        if piece.ends_with(b"\n") {
                            add(*at, steps, *source, &std::mem::take(line));
                        }
                    }
                }
            }
        }
        for (source, rest) in begun {
            add(self.now, steps, source, &rest);
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_quick_flood_passes_the_limit() {
        for (pause_ms, is_flood) in [(1, true), (300, false)] {
            let mut output = TestOutput::default();
            for number in 0..100_u64 {
                let at = number * pause_ms * 1_000_000;
                let frame = [&[1][..], &at.to_le_bytes(), &100_u32.to_le_bytes(), &[b'x'; 100]].concat();
                TestOutput::read(&mut io::Cursor::new(frame), 1_000).unwrap()(&mut output);
            }
            assert_eq!(output.printed > 1_000, is_flood);
            assert_eq!(output.lines.len() > 10, is_flood);
        }
    }
}
