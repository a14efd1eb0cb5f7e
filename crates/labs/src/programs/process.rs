//! The process of a program, with limits for time and memory.

use std::fmt::Write as _;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::process::{ChildStdin, ChildStdout, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded};
use raft_consensus::types::NodeId;
use raft_play_system::process::ProcessGroup;
use raft_play_system::shell::{PYTHONS, SHELL, python};
use raft_simulator::explain::phrases::shorten;

use super::Programs;
use crate::environment::command_without_secrets;

/// Real time that a program has for its first answer. Some languages start slowly.
const FIRST_ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
/// Real time that a program has for each later answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);
/// Time between two checks of a program that has not answered yet.
const ANSWER_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Real time that a program has to exit after it has closed its standard output.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);
/// Time between two checks whether a program has exited.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Maximum memory of a program, in bytes.
const MEMORY_MAX: u64 = 2 << 30;
/// Number of answers between two checks of the memory.
const ANSWERS_PER_MEMORY_CHECK: u64 = 256;
/// Number of answers that the I/O thread can read before they are needed.
const ANSWER_QUEUE_CAPACITY: usize = 64;
/// Maximum length of a line, in bytes.
const LINE_MAX: u64 = 64 << 20;
/// Maximum number of lines on standard error that are shown for each event.
const PRINTED_MAX: usize = 100;
/// Maximum size of what is read from standard error for each event, in bytes. The beginning is
/// skipped.
const PRINTED_BYTES_MAX: u64 = 1 << 20;
/// Size above which the file that receives standard error is emptied, in bytes.
const STDERR_TRUNCATION_BYTES: u64 = 16 << 20;

/// Starts the processes of a server's program.
#[derive(Clone, Debug)]
pub(super) struct ProgramLauncher {
    server: NodeId,
    /// The program and its arguments.
    command_line: Vec<String>,
    // The remaining fields are shared with `Programs`.
    interrupted: Arc<AtomicBool>,
    spawn_error: Arc<OnceLock<String>>,
    pub(super) failure_stderr: Arc<OnceLock<Vec<String>>>,
    pub(super) has_clock: Arc<AtomicBool>,
    pub(super) is_for_labrpc: Arc<AtomicBool>,
}

impl ProgramLauncher {
    /// Creates a launcher. `command_line` is the program and its arguments.
    pub(super) fn new(server: NodeId, command_line: Vec<String>, programs: &Programs) -> Self {
        Self {
            server,
            command_line,
            interrupted: Arc::clone(&programs.interrupted),
            spawn_error: Arc::clone(&programs.spawn_error),
            failure_stderr: Arc::clone(&programs.failure_stderr),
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
        let result = StderrFile::create().and_then(|stderr_file| {
            ProgramProcess::spawn(self, stderr_file).map_err(|error| self.describe_spawn_error(&error))
        });
        result.map_err(|reason| {
            let message = format!("can't start `{}`: {reason}", SHELL.join(&self.command_line));
            // Keep the first such message, so that callers can tell it from a program's mistake.
            self.spawn_error.get_or_init(|| message.clone());
            message
        })
    }

    /// Explains why the program can't start, e.g. `it is not executable`.
    fn describe_spawn_error(&self, error: &io::Error) -> String {
        match error.kind() {
            io::ErrorKind::NotFound => {
                let is_python = PYTHONS.contains(&self.command_line[0].as_str());
                if is_python && let Some(python) = python() {
                    format!("there is no such program. On this computer, Python is called `{python}`")
                } else {
                    "there is no such program".to_owned()
                }
            }
            io::ErrorKind::PermissionDenied => "it is not executable".to_owned(),
            _ => format!("the system refuses: {error}. If a limit is reached, raise it or use fewer servers"),
        }
    }
}

/// An unnamed temporary file that receives a program's standard error.
///
/// What the program prints before an answer must be readable when the answer arrives. A file
/// guarantees that, but a pipe that another thread reads does not.
struct StderrFile {
    /// The program's handle, opened for appending.
    writer: File,
    /// Our handle, which has a separate position.
    reader: File,
}

impl StderrFile {
    /// Creates the file in the temporary folder, or else in the current folder.
    fn create() -> Result<Self, String> {
        Self::create_in(&std::env::temp_dir()).or_else(|temp_dir_error| {
            Self::create_in(Path::new("."))
                .map_err(|_| format!("the system refuses a temporary file for its output: {temp_dir_error}"))
        })
    }

    fn create_in(folder: &Path) -> io::Result<Self> {
        let file = tempfile::Builder::new().append(true).tempfile_in(folder)?;
        let mut reader = file.reopen()?;

        // Try a write. On a full disk, the program would fail as soon as it prints something.
        reader.write_all(b"\n")?;
        reader.set_len(0)?;

        Ok(Self {
            writer: file.into_file(),
            reader,
        })
    }
}

/// Joins lines of JSON, and escapes non-ASCII characters, e.g. `é` as `\u00e9`. On Windows, most
/// languages do not read pipes as UTF-8.
fn join_lines_as_ascii(json_lines: &[impl AsRef<str>]) -> String {
    let mut text = String::new();
    for line in json_lines {
        for character in line.as_ref().chars() {
            if character.is_ascii() {
                text.push(character);
                continue;
            }

            // In JSON, non-ASCII characters occur only inside strings, where escapes are valid.
            for code_unit in character.encode_utf16(&mut [0; 2]) {
                let _ = write!(text, "\\u{code_unit:04x}");
            }
        }
        text.push('\n');
    }
    text
}

/// Events that are written to a program at once.
struct EventBatch {
    /// One line for each event.
    lines: String,
    event_count: usize,
}

/// What a program wrote to standard output after an event.
enum ProgramOutput {
    /// The answer, without the line break.
    Line(String),
    /// Text that the program printed in addition to its answer.
    Surplus(String),
    /// An answer with bytes that are not UTF-8. They have become `U+FFFD`.
    NotUtf8(String),
    /// A line longer than [`LINE_MAX`].
    TooLong,
    /// The program has exited, or closed its standard output.
    Closed,
}

/// A running program.
///
/// Errors are texts that continue a sentence such as "S1's program", e.g. `was interrupted`. After
/// an error, the process can't be used again. The `event_name` parameters are for these texts.
pub(super) struct ProgramProcess {
    child: ProcessGroup,
    /// Channel to the I/O thread.
    event_sender: Sender<EventBatch>,
    /// Channel from the I/O thread.
    output_receiver: Receiver<ProgramOutput>,
    /// File that receives the program's standard error.
    stderr_reader: File,
    /// Offset in bytes up to which `stderr_reader` was read.
    stderr_offset: u64,
    /// Number of answers received so far.
    answer_count: u64,
    interrupted: Arc<AtomicBool>,
}

impl ProgramProcess {
    /// Spawns the process, and a thread that handles its standard input and output.
    fn spawn(launcher: &ProgramLauncher, stderr_file: StderrFile) -> io::Result<Self> {
        let mut command = command_without_secrets(&launcher.command_line[0]);
        command
            .args(&launcher.command_line[1..])
            // Without a fixed seed, Python orders sets of strings differently in each process.
            .env("PYTHONHASHSEED", "0")
            .env("PYTHONIOENCODING", "utf-8")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(stderr_file.writer);
        let mut child = ProcessGroup::spawn(command)?;
        let (stdin, stdout) = child.take_pipes().expect("they were requested above");

        // If the thread can't start, `child` is dropped, which kills the program.
        let (event_sender, event_receiver) = bounded(1);
        let (output_sender, output_receiver) = bounded(ANSWER_QUEUE_CAPACITY);
        thread::Builder::new()
            .name(format!("program of {}", launcher.server))
            .spawn(move || relay_events_and_answers(stdin, stdout, &event_receiver, &output_sender))?;

        Ok(Self {
            child,
            event_sender,
            output_receiver,
            stderr_reader: stderr_file.reader,
            stderr_offset: 0,
            answer_count: 0,
            interrupted: Arc::clone(&launcher.interrupted),
        })
    }

    /// Sends the line of an event, and returns the line of the answer.
    ///
    /// # Errors
    ///
    /// Says what the program did instead of answering.
    pub(super) fn send_and_receive(&mut self, event_name: &str, event_line: &str) -> Result<String, String> {
        self.send_events(event_name, &[event_line])?;
        self.receive_answer(event_name)
    }

    /// Sends several events at once, so that the program need not wait for the next one.
    ///
    /// The caller must then call [`receive_answer`](Self::receive_answer) once for each event. All
    /// lines together must fit into a pipe.
    ///
    /// # Errors
    ///
    /// If the program has exited.
    pub(super) fn send_events(
        &mut self,
        first_event_name: &str,
        event_lines: &[impl AsRef<str>],
    ) -> Result<(), String> {
        let batch = EventBatch {
            lines: join_lines_as_ascii(event_lines),
            event_count: event_lines.len(),
        };
        // The I/O thread keeps accepting batches, unless the program has exited.
        self.event_sender
            .send(batch)
            .map_err(|_| self.wait_for_exit_and_describe(first_event_name))
    }

    /// Waits for the next answer, and returns its line.
    ///
    /// # Errors
    ///
    /// Says what the program did instead of answering.
    pub(super) fn receive_answer(&mut self, event_name: &str) -> Result<String, String> {
        let timeout = if self.answer_count == 0 {
            FIRST_ANSWER_TIMEOUT
        } else {
            ANSWER_TIMEOUT
        };
        match self.wait_for_output(event_name, timeout)? {
            ProgramOutput::Line(line) => {
                self.answer_count += 1;
                if self.answer_count.is_multiple_of(ANSWERS_PER_MEMORY_CHECK) {
                    self.check_memory_limit()?;
                }
                Ok(line)
            }
            ProgramOutput::Surplus(line) => Err(format!(
                "printed more than its answer to `{event_name}`. Print everything else to standard error. The line: {}",
                shorten_line(&line)
            )),
            ProgramOutput::NotUtf8(line) => Err(format!(
                "answered `{event_name}` with a line that is not UTF-8. Set the encoding of its standard output. The line: {}",
                shorten_line(&line)
            )),
            ProgramOutput::TooLong => Err(format!(
                "answered `{event_name}` with a line of more than {} MiB",
                LINE_MAX >> 20
            )),
            ProgramOutput::Closed => Err(self.wait_for_exit_and_describe(event_name)),
        }
    }

    /// Waits up to `timeout` for the program's next output. Fails earlier if the user interrupts,
    /// or if the program uses too much memory.
    fn wait_for_output(&mut self, event_name: &str, timeout: Duration) -> Result<ProgramOutput, String> {
        let start_time = Instant::now();
        loop {
            if self.interrupted.load(Ordering::Relaxed) {
                return Err("was interrupted".to_owned());
            }

            match self.output_receiver.recv_timeout(ANSWER_POLL_INTERVAL) {
                Ok(output) => return Ok(output),
                Err(RecvTimeoutError::Disconnected) => return Ok(ProgramOutput::Closed),
                Err(RecvTimeoutError::Timeout) => self.check_memory_limit()?,
            }

            if start_time.elapsed() >= timeout {
                return Err(format!(
                    "did not answer `{event_name}` within {} s. Does it flush standard output after each line?",
                    timeout.as_secs()
                ));
            }
        }
    }

    /// Fails if the program uses more than [`MEMORY_MAX`]. Unknown usage is accepted.
    fn check_memory_limit(&self) -> Result<(), String> {
        if self.child.memory().is_some_and(|bytes| bytes > MEMORY_MAX) {
            return Err(format!("uses more than {} GiB of memory", MEMORY_MAX >> 30));
        }
        Ok(())
    }

    /// Waits briefly for the program to exit, and describes what happened, e.g.
    /// ``ended with exit code 1 instead of answering `start` ``.
    fn wait_for_exit_and_describe(&mut self, event_name: &str) -> String {
        let start_time = Instant::now();
        while start_time.elapsed() < EXIT_TIMEOUT {
            if let Some(exit_description) = self.child.end() {
                return format!("{exit_description} instead of answering `{event_name}`");
            }
            thread::sleep(EXIT_POLL_INTERVAL);
        }
        format!("closed its standard output instead of answering `{event_name}`")
    }

    /// Returns the last [`PRINTED_MAX`] lines that the program has printed to standard error since
    /// the previous call.
    pub(super) fn take_stderr_lines(&mut self) -> Vec<String> {
        // An unreadable file must not stop the run.
        let bytes = self.read_new_stderr().unwrap_or_default();

        // Keep the file from growing forever.
        if self.stderr_offset > STDERR_TRUNCATION_BYTES {
            let truncation = self.stderr_reader.set_len(0);
            if truncation.is_ok() {
                self.stderr_offset = 0;
            }
        }

        let text = String::from_utf8_lossy(&bytes);
        let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
        let excess_count = lines.len().saturating_sub(PRINTED_MAX);
        if excess_count > 0 {
            // The last lines of an error message are the most important ones.
            lines.drain(..excess_count);
            lines.insert(0, "(earlier lines are not shown)".to_owned());
        }
        lines
    }

    /// Reads what the program has printed to standard error since the previous call, up to the last
    /// [`PRINTED_BYTES_MAX`] bytes.
    fn read_new_stderr(&mut self) -> io::Result<Vec<u8>> {
        let file_length = self.stderr_reader.metadata()?.len();
        if file_length <= self.stderr_offset {
            return Ok(Vec::new());
        }

        let start_offset = file_length
            .saturating_sub(PRINTED_BYTES_MAX)
            .max(self.stderr_offset);
        self.stderr_reader.seek(SeekFrom::Start(start_offset))?;

        let mut bytes = Vec::new();
        let byte_count = (&self.stderr_reader)
            .take(PRINTED_BYTES_MAX)
            .read_to_end(&mut bytes)?;
        self.stderr_offset = start_offset + byte_count as u64;
        Ok(bytes)
    }
}

/// Writes each batch of events to a program, and reads one answer per event. Runs on a separate
/// thread, because both writing and reading can block.
fn relay_events_and_answers(
    mut stdin: ChildStdin,
    stdout: ChildStdout,
    event_receiver: &Receiver<EventBatch>,
    output_sender: &Sender<ProgramOutput>,
) {
    let mut stdout = BufReader::new(stdout);
    for batch in event_receiver {
        // Ignore write errors. If the program has exited, the next read shows it.
        let _ = stdin.write_all(batch.lines.as_bytes());

        for answer_number in 1..=batch.event_count {
            let expects_more_answers = answer_number < batch.event_count;
            let output = read_answer_line(&mut stdout, expects_more_answers);
            let is_answer = matches!(output, ProgramOutput::Line(_));

            // Stop if the `ProgramProcess` was dropped, or if the program has failed.
            let send_result = output_sender.send(output);
            if send_result.is_err() || !is_answer {
                return;
            }
        }
    }
}

/// Reads one answer from a program. Any output that is buffered after it is an error, unless
/// `expects_more_answers` is true.
fn read_answer_line(stdout: &mut BufReader<ChildStdout>, expects_more_answers: bool) -> ProgramOutput {
    let mut line = Vec::new();
    let read_result = stdout.by_ref().take(LINE_MAX).read_until(b'\n', &mut line);
    if read_result.is_err() || line.is_empty() {
        return ProgramOutput::Closed;
    }
    if !line.ends_with(b"\n") && line.len() as u64 == LINE_MAX {
        return ProgramOutput::TooLong;
    }

    let to_text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end().to_owned();
    let following_output = stdout.buffer();
    if following_output.is_empty() || expects_more_answers {
        // Replacing the invalid bytes could make two different commands equal.
        return match str::from_utf8(&line) {
            Ok(text) => ProgramOutput::Line(text.trim_end().to_owned()),
            Err(_) => ProgramOutput::NotUtf8(to_text(&line)),
        };
    }

    // The program printed too much. Report the part that does not look like the answer.
    if line.starts_with(b"{") {
        ProgramOutput::Surplus(to_text(following_output))
    } else {
        ProgramOutput::Surplus(to_text(&line))
    }
}

/// Shortens a long line for an error message, and marks the cut with `…`.
pub(super) fn shorten_line(line: &str) -> String {
    const VISIBLE_CHARS: usize = 300;
    shorten(line, VISIBLE_CHARS)
}
