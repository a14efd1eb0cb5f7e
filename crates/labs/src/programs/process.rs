//! The process of a program, with limits for time and memory.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::process::{ChildStdin, ChildStdout, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded};
use raft_consensus::types::NodeId;
use raft_play_system::process::ProcessGroup;
use raft_play_system::shell::{PYTHONS, SHELL, python};

use super::Programs;

/// Real time that a program has for its first answer. Some languages start slowly.
const FIRST_ANSWER: Duration = Duration::from_secs(30);
/// Real time that a program has for each later answer.
const ANSWER: Duration = Duration::from_secs(5);
/// Time between two checks of a program that has not answered yet.
const CHECK: Duration = Duration::from_millis(50);
/// Maximum memory of a program, in bytes.
const MEMORY_MAX: u64 = 2 << 30;
/// Number of answers between two checks of the memory.
const ANSWERS_PER_CHECK: u64 = 256;
/// Number of answers that are read before they are needed.
const ANSWERS_AHEAD: usize = 64;
/// Maximum length of a line, in bytes.
const LINE_MAX: u64 = 64 << 20;
/// Maximum number of lines on standard error that are shown for each event.
const PRINTED_MAX: usize = 100;
/// Maximum size of what is read from standard error for each event, in bytes. The beginning is
/// skipped.
const PRINTED_BYTES_MAX: u64 = 1 << 20;
/// Size at which the file with the standard error is emptied, in bytes.
const ERRORS_EMPTIED_AT: u64 = 16 << 20;

/// Starts the processes of a server's program.
#[derive(Clone, Debug)]
pub(super) struct ProgramLauncher {
    server: NodeId,
    words: Vec<String>,
    interrupted: Arc<AtomicBool>,
    failed_start: Arc<OnceLock<String>>,
    pub(super) last_words: Arc<OnceLock<Vec<String>>>,
    pub(super) has_clock: Arc<AtomicBool>,
    pub(super) is_for_labrpc: Arc<AtomicBool>,
}

impl ProgramLauncher {
    /// Creates a launcher. `words` are the program and its arguments.
    pub(super) fn new(server: NodeId, words: Vec<String>, programs: &Programs) -> Self {
        Self {
            server,
            words,
            interrupted: Arc::clone(&programs.interrupted),
            failed_start: Arc::clone(&programs.failed_start),
            last_words: Arc::clone(&programs.last_words),
            has_clock: Arc::clone(&programs.has_clock),
            is_for_labrpc: Arc::clone(&programs.is_for_labrpc),
        }
    }

    /// Returns the server that the program runs.
    pub(super) fn server(&self) -> NodeId {
        self.server
    }

    /// Starts a process.
    ///
    /// # Errors
    ///
    /// Returns a sentence for the user if the program can't start.
    pub(super) fn launch(&self) -> Result<ProgramProcess, String> {
        let started = error_file()
            .and_then(|errors| ProgramProcess::start(self, errors).map_err(|error| self.reason(&error)));
        started.map_err(|reason| {
            let sentence = format!("can't start `{}`: {reason}", SHELL.join(&self.words));
            self.failed_start.get_or_init(|| sentence.clone());
            sentence
        })
    }

    /// Says why the program does not start, and what to do.
    fn reason(&self, error: &io::Error) -> String {
        let other_python = python().filter(|_| PYTHONS.contains(&self.words[0].as_str()));
        match (error.kind(), other_python) {
            (io::ErrorKind::NotFound, Some(python)) => {
                format!("there is no such program. On this computer, Python is called `{python}`")
            }
            (io::ErrorKind::NotFound, None) => "there is no such program".to_owned(),
            (io::ErrorKind::PermissionDenied, _) => "it is not executable".to_owned(),
            _ => format!("the system refuses: {error}. If a limit is reached, raise it or use fewer servers"),
        }
    }
}

/// Returns a nameless file for standard error, opened for appending and for reading. It is in the
/// temporary folder, or else in the current one.
///
/// What the program prints before an answer must be readable when the answer arrives. A file
/// guarantees that, a pipe with a thread does not.
fn error_file() -> Result<(File, File), String> {
    let create = |folder: &Path| -> io::Result<(File, File)> {
        let file = tempfile::Builder::new().append(true).tempfile_in(folder)?;
        let mut to_read = file.reopen()?;
        // On a full disk, the program would fail when it prints something.
        to_read.write_all(b"\n")?;
        to_read.set_len(0)?;
        Ok((file.into_file(), to_read))
    };
    create(&std::env::temp_dir()).or_else(|error| {
        create(Path::new("."))
            .map_err(|_| format!("the system refuses a temporary file for its output: {error}"))
    })
}

/// Returns lines of JSON in ASCII. On Windows, most languages do not read pipes as UTF-8.
fn ascii_lines(lines: &[impl AsRef<str>]) -> String {
    let mut text = String::new();
    for line in lines {
        // In JSON, other characters occur only inside strings.
        for letter in line.as_ref().chars() {
            if letter.is_ascii() {
                text.push(letter);
            } else {
                text.extend(
                    letter
                        .encode_utf16(&mut [0; 2])
                        .iter()
                        .map(|unit| format!("\\u{unit:04x}")),
                );
            }
        }
        text.push('\n');
    }
    text
}

/// Lines of events that a program gets at once.
struct EventBatch {
    lines: String,
    count: usize,
}

/// What a program wrote to standard output after an event.
enum ProgramOutput {
    /// A line, without the line break.
    Line(String),
    /// A line that is not the answer, because there is another line.
    Surplus(String),
    /// A line longer than [`LINE_MAX`].
    TooLong,
    /// Nothing more: the program has ended, or closed its standard output.
    End,
}

/// A running program.
pub(super) struct ProgramProcess {
    child: ProcessGroup,
    events: Sender<EventBatch>,
    outputs: Receiver<ProgramOutput>,
    /// File that receives the standard error.
    errors: File,
    /// The end of what was read from this file, in bytes.
    errors_read: u64,
    answers: u64,
    interrupted: Arc<AtomicBool>,
}

impl ProgramProcess {
    fn start(launcher: &ProgramLauncher, (errors, to_read): (File, File)) -> io::Result<Self> {
        let mut command = Command::new(&launcher.words[0]);
        command
            .args(&launcher.words[1..])
            // Without it, the order of sets of strings differs from process to process.
            .env("PYTHONHASHSEED", "0")
            .env("PYTHONIOENCODING", "utf-8")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(errors);
        let mut child = ProcessGroup::spawn(command)?;
        let (input, output) = child.take_pipes().expect("they were requested above");
        let (events, to_write) = bounded(1);
        let (answers, outputs) = bounded(ANSWERS_AHEAD);
        let talk = thread::Builder::new()
            .name(format!("program of {}", launcher.server))
            .spawn(move || talk(input, output, &to_write, &answers));
        let process = Self {
            child,
            events,
            outputs,
            errors: to_read,
            errors_read: 0,
            answers: 0,
            interrupted: Arc::clone(&launcher.interrupted),
        };
        // If there is no thread, dropping the process ends the program.
        talk.map(|_| process)
    }

    /// Sends the line of an event, and returns the line of the answer.
    ///
    /// # Errors
    ///
    /// Says what the program did instead. The subject of the sentence is missing. The process is
    /// then of no use any more.
    pub(super) fn ask(&mut self, event: &str, line: &str) -> Result<String, String> {
        self.send(event, &[line])?;
        self.answer(event)
    }

    /// Sends the lines of several events, so that the program need not wait for the next one. A call of
    /// [`answer`](Self::answer) must follow for each event. All lines together must fit into a pipe.
    ///
    /// # Errors
    ///
    /// As for [`ask`](Self::ask). `event` is the first event.
    pub(super) fn send(&mut self, event: &str, lines: &[impl AsRef<str>]) -> Result<(), String> {
        let batch = EventBatch {
            lines: ascii_lines(lines),
            count: lines.len(),
        };
        // The thread takes the next events after the answers to these, unless the program has ended.
        self.events.send(batch).map_err(|_| self.describe_end(event))
    }

    /// Returns the line of the next answer.
    ///
    /// # Errors
    ///
    /// As for [`ask`](Self::ask).
    pub(super) fn answer(&mut self, event: &str) -> Result<String, String> {
        let limit = if self.answers == 0 { FIRST_ANSWER } else { ANSWER };
        match self.wait(event, limit)? {
            ProgramOutput::Line(line) => {
                self.answers += 1;
                if self.answers.is_multiple_of(ANSWERS_PER_CHECK) {
                    self.check_memory()?;
                }
                Ok(line)
            }
            ProgramOutput::Surplus(line) => Err(format!(
                "printed more than its answer to `{event}`. Print everything else to standard error. The line: {}",
                shortened(&line)
            )),
            ProgramOutput::TooLong => Err(format!(
                "answered `{event}` with a line of more than {} MiB",
                LINE_MAX >> 20
            )),
            ProgramOutput::End => Err(self.describe_end(event)),
        }
    }

    fn wait(&mut self, event: &str, limit: Duration) -> Result<ProgramOutput, String> {
        let begun = Instant::now();
        loop {
            if self.interrupted.load(Ordering::Relaxed) {
                return Err("was interrupted".to_owned());
            }
            match self.outputs.recv_timeout(CHECK) {
                Ok(output) => return Ok(output),
                Err(RecvTimeoutError::Disconnected) => return Ok(ProgramOutput::End),
                Err(RecvTimeoutError::Timeout) => self.check_memory()?,
            }
            if begun.elapsed() >= limit {
                return Err(format!(
                    "did not answer `{event}` within {} s. Does it flush standard output after each line?",
                    limit.as_secs()
                ));
            }
        }
    }

    fn check_memory(&self) -> Result<(), String> {
        match self.child.memory() {
            Some(bytes) if bytes > MEMORY_MAX => {
                Err(format!("uses more than {} GiB of memory", MEMORY_MAX >> 30))
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Says how the program ended.
    fn describe_end(&mut self, event: &str) -> String {
        let begun = Instant::now();
        while begun.elapsed() < Duration::from_secs(1) {
            if let Some(end) = self.child.end() {
                return format!("{end} instead of answering `{event}`");
            }
            thread::sleep(Duration::from_millis(5));
        }
        format!("closed its standard output instead of answering `{event}`")
    }

    /// Returns the lines that the program printed to standard error since the last call.
    pub(super) fn printed(&mut self) -> Vec<String> {
        // An unreadable file must not stop the run.
        let bytes = self.read_errors().unwrap_or_default();
        if self.errors_read > ERRORS_EMPTIED_AT && self.errors.set_len(0).is_ok() {
            self.errors_read = 0;
        }
        let text = String::from_utf8_lossy(&bytes);
        let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
        let surplus = lines.len().saturating_sub(PRINTED_MAX);
        if surplus > 0 {
            // The last lines of an error message are the most important ones.
            lines.drain(..surplus);
            lines.insert(0, "(earlier lines are not shown)".to_owned());
        }
        lines
    }

    /// Returns the end of what the program printed to standard error since the last call.
    fn read_errors(&mut self) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let length = self.errors.metadata()?.len();
        if length > self.errors_read {
            let begin = length.saturating_sub(PRINTED_BYTES_MAX).max(self.errors_read);
            self.errors.seek(SeekFrom::Start(begin))?;
            let read = (&self.errors).take(PRINTED_BYTES_MAX).read_to_end(&mut bytes)?;
            self.errors_read = begin + read as u64;
        }
        Ok(bytes)
    }
}

/// Writes the lines of events to a program, and reads a line for each. A thread of its own does this,
/// because both can block.
fn talk(
    mut input: ChildStdin,
    output: ChildStdout,
    events: &Receiver<EventBatch>,
    outputs: &Sender<ProgramOutput>,
) {
    let mut output = BufReader::new(output);
    for EventBatch { lines, count } in events {
        // If the program has ended, reading shows it.
        let _ = input.write_all(lines.as_bytes());
        for others in (0..count).rev() {
            let found = read_line(&mut output, others);
            let is_last = !matches!(found, ProgramOutput::Line(_));
            if outputs.send(found).is_err() || is_last {
                return;
            }
        }
    }
}

/// Reads an answer. The program can already have written `others` more.
fn read_line(output: &mut BufReader<ChildStdout>, others: usize) -> ProgramOutput {
    let mut line = Vec::new();
    let read = output.by_ref().take(LINE_MAX).read_until(b'\n', &mut line);
    if read.is_err() || line.is_empty() {
        return ProgramOutput::End;
    }
    if line.last() != Some(&b'\n') && line.len() as u64 == LINE_MAX {
        return ProgramOutput::TooLong;
    }
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end().to_owned();
    match output.buffer() {
        [] => ProgramOutput::Line(text(&line)),
        _ if others > 0 => ProgramOutput::Line(text(&line)),
        rest if line.starts_with(b"{") => ProgramOutput::Surplus(text(rest)),
        _ => ProgramOutput::Surplus(text(&line)),
    }
}

/// Returns the beginning of a line, for a message.
pub(super) fn shortened(line: &str) -> String {
    const CHARACTERS: usize = 300;
    match line.char_indices().nth(CHARACTERS) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.to_owned(),
    }
}
