//! The output of a run: a sequence of frames, each with a source, a time and a text. `SimFrame` in
//! the patched Go runtime writes them.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::sync::LazyLock;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::playground::RecordedPrint;
use regex::Regex;
use serde::Deserialize;

use super::finding::GoLabViolation;

// Sources of frames, as in `watch.go`. Any other value is the ID of a server.
const TESTER_SOURCE: u8 = 0;
const OBSERVATION_SOURCE: u8 = 252;
const KEEPALIVE_SOURCE: u8 = 254;
const JSON_SOURCE: u8 = 255;

/// Matches the timestamp that Go's `log` package puts before a line. The Story has the time.
static LOG_TIMESTAMP: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^(2009/11/1\d )?\d\d:\d\d:\d\d(\.\d+)? +").expect("a valid pattern"));

/// An observation of our hooks.
#[derive(Deserialize)]
#[serde(rename = "Note")]
pub enum GoHookObservation {
    /// A line for the Story.
    Seen(String),
    Broken(GoLabViolation),
    /// The goroutines that have been blocked for a long time at this moment.
    Hang(Vec<String>),
    /// The facts of a stall in the seconds before this moment.
    Stall(Vec<String>),
    /// The source locations of loops that a goroutine runs without ever waiting.
    Loops(Vec<String>),
    /// A check that is off, with the reason.
    Unchecked(String),
    /// The servers that each running server can reach, including itself. The key is a `u64`,
    /// because a `NodeId` can't be a key in JSON.
    Network(BTreeMap<u64, BTreeSet<NodeId>>),
    /// The run has ended, because its log would be wrong after a snapshot.
    UnknownSnapshot,
}

struct OutputFrame {
    source: u8,
    time: VirtualTime,
    text: Vec<u8>,
}

/// A frame that has been read from the pipe, but not yet added to a [`TestOutput`].
pub(super) struct IncomingFrame {
    frame: OutputFrame,
    /// The length in the frame's header. The text is shorter if it was cut off.
    declared_length: u64,
}

impl IncomingFrame {
    /// Blocks until a frame has arrived. Reads up to `max_bytes` of its text.
    pub(super) fn read_from(reader: &mut impl Read, max_bytes: u64) -> io::Result<Self> {
        let mut source = [0];
        let mut nanos = [0; 8];
        let mut length = [0; 4];
        reader.read_exact(&mut source)?;
        reader.read_exact(&mut nanos)?;
        reader.read_exact(&mut length)?;

        let declared_length = u64::from(u32::from_le_bytes(length));
        let mut text = Vec::new();
        reader
            .take(declared_length.min(max_bytes))
            .read_to_end(&mut text)?;

        let frame = OutputFrame {
            source: source[0],
            time: VirtualTime::from_nanos(u64::from_le_bytes(nanos)),
            text,
        };
        Ok(Self {
            frame,
            declared_length,
        })
    }
}

/// Everything that a run has written: prints, its JSON log, and the observations of our hooks.
#[derive(Default)]
pub struct TestOutput {
    frames: Vec<OutputFrame>,
    /// Time of the last frame.
    pub now: VirtualTime,
    /// The time at which earlier prints were last dropped.
    last_drop_time: VirtualTime,
    /// Size of the prints that have not been dropped.
    pub(super) printed_bytes: u64,
    /// Size of the JSON log and the observations.
    pub(super) logged_bytes: u64,
}

impl TestOutput {
    /// Appends a frame. If the prints exceed `max_printed_bytes`, drops the earlier ones.
    pub(super) fn add_frame_and_limit_prints(&mut self, incoming: IncomingFrame, max_printed_bytes: u64) {
        let IncomingFrame {
            frame,
            declared_length,
        } = incoming;
        self.now = frame.time;
        match frame.source {
            KEEPALIVE_SOURCE => return,
            JSON_SOURCE | OBSERVATION_SOURCE => self.logged_bytes += declared_length,
            _ => self.printed_bytes += declared_length + size_of::<OutputFrame>() as u64,
        }
        self.frames.push(frame);

        // A correct server can print a lot in a long test, so that must not stop the run. Only a
        // flood within one second stays above the limit.
        if self.printed_bytes > max_printed_bytes && self.now.since(self.last_drop_time).as_secs() >= 1 {
            self.drop_earlier_prints();
        }
    }

    /// Replaces the prints with a notice. Keeps the last frame, which can say why the test failed.
    fn drop_earlier_prints(&mut self) {
        let last_frame = self.frames.pop();
        self.frames
            .retain(|frame| matches!(frame.source, JSON_SOURCE | OBSERVATION_SOURCE));

        let notice = b"(The earlier prints are left out, because there were too many.)\n";
        self.frames.push(OutputFrame {
            source: TESTER_SOURCE,
            time: self.now,
            text: notice.to_vec(),
        });
        if let Some(last_frame) = last_frame {
            self.frames.push(last_frame);
        }

        self.printed_bytes = 0;
        self.last_drop_time = self.now;
    }

    /// Returns the text of all JSON frames, one per line.
    pub fn collect_json_lines(&self) -> String {
        self.frames
            .iter()
            .filter(|frame| frame.source == JSON_SOURCE)
            .map(|frame| String::from_utf8_lossy(&frame.text) + "\n")
            .collect()
    }

    /// Returns each observation with its time and the number of JSON lines (steps) before it.
    pub fn parse_hook_observations(&self) -> Vec<(VirtualTime, usize, GoHookObservation)> {
        let mut steps_before = 0;
        let mut observations = Vec::new();
        for frame in &self.frames {
            if frame.source == JSON_SOURCE {
                steps_before += 1;
            } else if frame.source == OBSERVATION_SOURCE {
                // Ignore parse errors: the last frame of a killed process can be incomplete.
                if let Ok(observation) = serde_json::from_slice(&frame.text) {
                    observations.push((frame.time, steps_before, observation));
                }
            }
        }
        observations
    }

    /// Returns the first violation of each rule, in the order in which they occurred.
    pub fn collect_violations(&self) -> Vec<GoLabViolation> {
        let mut violations = Vec::new();
        for (_, _, observation) in self.parse_hook_observations() {
            if let GoHookObservation::Broken(violation) = observation {
                violations.push(violation);
            }
        }
        violations
    }

    /// Returns lines that describe the goroutines that had been blocked for a long time at the end.
    pub(crate) fn last_hang_report(&self) -> Vec<String> {
        for (_, _, observation) in self.parse_hook_observations().into_iter().rev() {
            if let GoHookObservation::Hang(lines) = observation {
                return lines;
            }
        }
        Vec::new()
    }

    /// Returns lines that describe what had made no progress at the end.
    pub(crate) fn last_stall_report(&self) -> Vec<String> {
        for (_, _, observation) in self.parse_hook_observations().into_iter().rev() {
            if let GoHookObservation::Stall(lines) = observation {
                return lines;
            }
        }
        Vec::new()
    }

    /// Returns the source locations of the loops that have run since the clock last advanced.
    pub(crate) fn busy_loop_locations(&self) -> Vec<String> {
        for (time, _, observation) in self.parse_hook_observations().into_iter().rev() {
            if time == self.now
                && let GoHookObservation::Loops(locations) = observation
            {
                return locations;
            }
        }
        Vec::new()
    }

    /// Returns the checks that were disabled in this run, each with the reason.
    pub fn collect_disabled_checks(&self) -> Vec<String> {
        let mut disabled_checks = Vec::new();
        for (_, _, observation) in self.parse_hook_observations() {
            if let GoHookObservation::Unchecked(check) = observation {
                disabled_checks.push(check);
            }
        }
        disabled_checks
    }

    /// True if the hooks ended the run at a snapshot that they don't understand.
    pub(super) fn has_unknown_snapshot(&self) -> bool {
        matches!(
            self.parse_hook_observations().last(),
            Some((.., GoHookObservation::UnknownSnapshot))
        )
    }

    /// Returns the non-empty lines that the servers and the tester have printed.
    pub fn collect_printed_lines(&self) -> Vec<RecordedPrint> {
        let mut prints = Vec::new();
        let mut add_print = |time, steps_before, source: u8, raw_line: &[u8]| {
            let text = clean_printed_line(raw_line);
            if !text.is_empty() {
                let node = (source != TESTER_SOURCE).then(|| NodeId::new(source.into()));
                prints.push(RecordedPrint::new(time, steps_before, node, text));
            }
        };

        // A line can span several frames, so each source has a buffer for its unfinished line.
        let mut line_buffers = BTreeMap::<u8, Vec<u8>>::new();
        let mut steps_before = 0;
        for frame in &self.frames {
            match frame.source {
                JSON_SOURCE => steps_before += 1,
                OBSERVATION_SOURCE => {}
                source => {
                    let buffer = line_buffers.entry(source).or_default();
                    for piece in frame.text.split_inclusive(|byte| *byte == b'\n') {
                        buffer.extend(piece);
                        if piece.ends_with(b"\n") {
                            add_print(frame.time, steps_before, source, buffer);
                            buffer.clear();
                        }
                    }
                }
            }
        }

        for (source, unfinished_line) in line_buffers {
            add_print(self.now, steps_before, source, &unfinished_line);
        }
        prints
    }
}

/// Replaces tabs with spaces, and strips colour codes, surrounding whitespace and the timestamp.
fn clean_printed_line(raw_line: &[u8]) -> String {
    let text = String::from_utf8_lossy(raw_line).replace('\t', " ");
    let text = anstream::adapter::strip_str(&text).to_string();
    LOG_TIMESTAMP.replace(text.trim(), "").into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_quick_flood_exceeds_the_print_limit() {
        for (pause_ms, is_flood) in [(1, true), (300, false)] {
            let mut output = TestOutput::default();
            for number in 0..100_u64 {
                let nanos = number * pause_ms * 1_000_000;
                let bytes = [
                    &[1][..],
                    &nanos.to_le_bytes(),
                    &100_u32.to_le_bytes(),
                    &[b'x'; 100],
                ]
                .concat();
                let frame = IncomingFrame::read_from(&mut io::Cursor::new(bytes), 1_000).unwrap();
                output.add_frame_and_limit_prints(frame, 1_000);
            }
            assert_eq!(output.printed_bytes > 1_000, is_flood);
            assert_eq!(output.frames.len() > 10, is_flood);
        }
    }
}
