//! Recordings of real clusters: what an observer saw, in chronological order.
//!
//! A recording is a text file with one value in RON per line: first a header, and then the
//! [observations](Observation). So it can be written while the cluster runs, and nothing is lost if
//! the program ends. `raft-play watch --record` writes one.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::Path;

use raft_consensus::types::{Incarnation, NodeId, VirtualTime};
use raft_server::{JournalPage, NodeState, Step};
use raft_simulator::playground::Command;
use serde::{Deserialize, Serialize};

/// Version of the format.
const VERSION: u32 = 1;

/// Beginning of every recording.
const MAGIC: &str = "(recording:";

/// Reason why a server is [unreachable](Observed::Unreachable), if only its computer answers.
pub const CONNECTION_REFUSED: &str = "connection refused";

/// The longest line of a recording, in bytes. One step can contain thousands of log entries.
const LINE_MAX: usize = 16 << 20;

/// The first line of a recording.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "Header")]
struct RecordingHeader {
    /// Version of the format.
    recording: u32,
    /// Version of the program that wrote the recording. The error about a newer format names it.
    program: String,
}

/// Something that an observer saw.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Observation {
    /// Time since the beginning of the recording.
    pub at: VirtualTime,
    /// The event.
    pub what: Observed,
}

/// Content of an observation.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Observed {
    /// The complete state of a server. What it did before is unknown.
    State(NodeId, Incarnation, Box<NodeState>),
    /// The observer missed what this server did from now on, until it knows its state again.
    Gap(NodeId),
    /// A server did something.
    Step(NodeId, Box<Step>),
    /// A server stopped answering the observer, for this reason. It may still be running.
    Unreachable(NodeId, String),
    /// A client got an answer from a server, or gave up.
    Called(NodeId, ClientCall),
    /// The user entered a command.
    Commanded(Command),
    /// The cluster did not execute a user's command, or its result is unknown.
    Failed {
        /// The command.
        command: Command,
        /// The outcome, such as `x=1 was refused`.
        outcome: String,
        /// The reason.
        reason: String,
    },
    /// The clocks of the servers differ, so the order of events on different servers can be wrong.
    ClocksDiffer,
}

/// Report of a server to an observer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// Steps since the last report.
    pub journal: JournalPage,
    /// The client requests that have ended since then.
    pub calls: Vec<ClientCall>,
    /// Number of the next client request.
    pub next_call: u64,
}

/// A client request that has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientCall {
    /// Time of the request, in nanoseconds. In a recording, it counts from the beginning.
    pub called: u64,
    /// Time of its end.
    pub ended: u64,
    /// The key.
    pub key: String,
    /// The request.
    pub action: CallAction,
    /// How the request ended.
    pub end: CallEnd,
}

/// Kind of a client request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallAction {
    /// Reads the value, and sees everything that was acknowledged before.
    Read,
    /// Reads the value of one server, which can be old.
    ReadLocal,
    /// Writes a value.
    Write(String),
    /// Deletes the value.
    Delete,
}

/// How a client request ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallEnd {
    /// The write took effect.
    Done,
    /// The key has this value, or none.
    Value(Option<String>),
    /// The request has no effect.
    Refused,
    /// The client can't know if the request takes effect.
    Unknown,
}

/// Why a recording can't be read.
#[derive(Debug, thiserror::Error)]
pub enum RecordingError {
    /// An I/O error.
    #[error("it can't be read: {0}")]
    Read(#[from] io::Error),
    /// This version of the program wrote the recording in a newer format.
    #[error(
        "raft-play {0} has written this recording in a newer format. Open it with that version or a later one"
    )]
    Version(String),
    /// A line is not valid.
    #[error("line {line}: {reason}")]
    Line {
        /// Number of the line, from 1.
        line: usize,
        /// Description of the problem.
        reason: String,
    },
}

/// Writes a recording, one observation after the other.
#[derive(Debug)]
pub struct Recorder<W>(W);

impl<W: Write> Recorder<W> {
    /// Writes the header.
    ///
    /// # Errors
    ///
    /// If the file can't be written.
    pub fn new(mut writer: W) -> io::Result<Self> {
        let header = RecordingHeader {
            recording: VERSION,
            program: env!("CARGO_PKG_VERSION").to_owned(),
        };
        writeln!(writer, "{}", serialize_line(&header)?)?;
        Ok(Self(writer))
    }

    /// Appends observations, one per line, and flushes the writer.
    ///
    /// # Errors
    ///
    /// If the file can't be written.
    pub fn write<'a>(&mut self, observations: impl IntoIterator<Item = &'a Observation>) -> io::Result<()> {
        for observation in observations {
            writeln!(self.0, "{}", serialize_line(observation)?)?;
        }
        self.0.flush()
    }
}

fn serialize_line(value: &impl Serialize) -> io::Result<String> {
    ron::to_string(value).map_err(io::Error::other)
}

/// Returns true if the path is a regular file that starts like a recording.
pub fn is_recording(path: &Path) -> bool {
    // Never inspect a pipe: that would consume bytes that the real reader needs.
    if !path.is_file() {
        return false;
    }
    let Ok(file) = File::open(path) else {
        return false;
    };

    let mut first_bytes = Vec::new();
    let read_result = file.take(MAGIC.len() as u64).read_to_end(&mut first_bytes);
    read_result.is_ok() && first_bytes == MAGIC.as_bytes()
}

/// Reads a recording. An incomplete last line is ignored, because the program that wrote it may have
/// been killed.
///
/// # Errors
///
/// If the file can't be read, has a newer format, or has an invalid line.
pub fn read(path: &Path) -> Result<Vec<Observation>, RecordingError> {
    let mut reader = BufReader::new(File::open(path)?);
    let mut observations = Vec::new();
    let mut previous_time = VirtualTime::default();

    for line_number in 1.. {
        let Some(line) = read_complete_line(&mut reader)? else {
            break;
        };
        let line_error = |reason: String| RecordingError::Line {
            line: line_number,
            reason,
        };

        if line_number == 1 {
            let header: RecordingHeader = parse_line(&line).map_err(line_error)?;
            if header.recording > VERSION {
                return Err(RecordingError::Version(header.program));
            }
            continue;
        }

        let observation: Observation = parse_line(&line).map_err(line_error)?;
        if observation.at < previous_time {
            return Err(line_error("it is earlier than the line before".to_owned()));
        }
        previous_time = observation.at;
        observations.push(observation);
    }
    Ok(observations)
}

/// Reads the next line. Returns `None` if the file ends before the next line break.
///
/// A line that is too long is cut at [`LINE_MAX`] and returned, so that it isn't mistaken for the
/// end of the file.
fn read_complete_line(reader: &mut impl BufRead) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    reader.take(LINE_MAX as u64).read_until(b'\n', &mut line)?;

    let has_reached_end_of_file = !line.ends_with(b"\n") && line.len() < LINE_MAX;
    if has_reached_end_of_file {
        return Ok(None);
    }
    Ok(Some(line))
}

/// Parses one line of RON, e.g. the header `(recording:1,program:"0.1.7")`.
fn parse_line<T: serde::de::DeserializeOwned>(line: &[u8]) -> Result<T, String> {
    ron::de::from_bytes(line).map_err(|error| error.to_string())
}
