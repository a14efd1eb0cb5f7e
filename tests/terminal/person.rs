//! A simulated user at a terminal, who types, reads the screen and waits.

use std::io::{Read, Write};
use std::num::NonZeroU16;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use portable_pty::{Child, CommandBuilder, ExitStatus, MasterPty, PtySize, SlavePty, native_pty_system};
use raft_play::playground::HostKind;
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::{Overwrite, SavedRun};
use raft_play_screen::app::{App, Start};
use raft_play_screen::cluster::progress::Watcher;
use raft_play_screen::hosts::event_loop::{ScreenOptions, play};
use raft_play_screen::hosts::terminal::Mouse;
use raft_play_screen::state::opening::Opening;
use raft_play_screen::state::view::OpenRow;
use raft_play_screen::store::files::ScreenFiles;
use raft_play_screen::store::host::{Store, StoreError};
use tempfile::TempDir;
use vt100::{MouseProtocolMode, Parser};

use crate::common::program::program;

/// Maximum time that the user waits for a text. It is long, because the test machine can be busy.
const PATIENCE: Duration = Duration::from_secs(30);

/// A simulated user at a terminal.
pub struct Person {
    home: Rc<TempDir>,
    parser: Parser,
    output: Receiver<Vec<u8>>,
    keyboard: Box<dyn Write + Send>,
    child: Box<dyn Child + Send + Sync>,
    master: Box<dyn MasterPty + Send>,
    /// Kept open, so that the terminal's state can be checked after the program has ended.
    _slave: Box<dyn SlavePty + Send>,
    modes_before: String,
    printed: String,
}

impl Person {
    /// Starts the program in an empty folder, which is also the home directory.
    pub fn starts(arguments: &[&str]) -> Self {
        Self::starts_with(&[], arguments)
    }

    pub fn starts_with(environment: &[(&str, &str)], arguments: &[&str]) -> Self {
        let home = Rc::new(tempfile::tempdir().unwrap());
        Self::at(home, program().as_ref(), environment, arguments)
    }

    /// Starts the program again in the same folder.
    pub fn starts_again(&self, arguments: &[&str]) -> Self {
        let home = Rc::clone(&self.home);
        Self::at(home, program().as_ref(), &[], arguments)
    }

    /// Types a line into a shell, in a folder that is also the home directory.
    pub fn types_command(home: &Rc<TempDir>, path: &str, line: &str) -> Self {
        let arguments = ["-c", &format!("exec {line}")];

        // With an empty cache, Go would need most of our patience to compile its library.
        let go = std::process::Command::new("go").args(["env", "GOCACHE"]).output();
        let cache = go
            .map(|go| String::from_utf8(go.stdout).unwrap())
            .unwrap_or_default();
        let environment = [("PATH", path), ("GOCACHE", cache.trim())];
        Self::at(Rc::clone(home), "/bin/sh".as_ref(), &environment, &arguments)
    }

    /// Runs an ignored test of this binary.
    pub fn runs_test(name: &str) -> Self {
        Self::runs_test_with(name, &[])
    }

    pub fn runs_test_with(name: &str, environment: &[(&str, &str)]) -> Self {
        let binary = std::env::current_exe().unwrap();
        let home = Rc::new(tempfile::tempdir().unwrap());
        Self::at(
            home,
            &binary,
            environment,
            &["--exact", name, "--ignored", "--nocapture"],
        )
    }

    fn at(home: Rc<TempDir>, binary: &Path, environment: &[(&str, &str)], arguments: &[&str]) -> Self {
        let pair = native_pty_system().openpty(size(80, 24)).unwrap();
        let modes_before = modes(&*pair.master);
        let mut command = CommandBuilder::new(binary);
        command.args(arguments);
        command.cwd(home.path());
        command.env_clear();
        command.env("HOME", home.path());
        command.env("TERM", "xterm-256color");
        for (name, value) in environment {
            command.env(name, value);
        }
        let child = pair.slave.spawn_command(command).unwrap();
        let reader = pair.master.try_clone_reader().unwrap();
        let (sender, output) = channel();
        thread::Builder::new()
            .spawn(move || pass_on_frames(reader, &sender))
            .unwrap();
        Self {
            home,
            parser: Parser::new(cells(24), cells(80), 0),
            output,
            keyboard: pair.master.take_writer().unwrap(),
            child,
            master: pair.master,
            _slave: pair.slave,
            modes_before,
            printed: String::new(),
        }
    }

    /// Waits for the next prompt of `--repl` after this number of bytes, and returns the text before it.
    fn reads_up_to_prompt(&mut self, from: usize) -> String {
        let begun = Instant::now();
        loop {
            if let Some(text) = self.printed[from..].strip_suffix("raft> ") {
                return text.replace('\r', "");
            }
            assert!(begun.elapsed() < PATIENCE, "no prompt:\n{}", self.screen());
            self.looks(Duration::from_millis(5));
        }
    }

    /// Types lines at the first prompt of a dumb terminal, and returns all that it then shows.
    pub fn converses<'a>(&mut self, lines: impl IntoIterator<Item = &'a str>) -> String {
        self.reads_up_to_prompt(0);
        for line in lines {
            let from = self.printed.len();
            self.types(&format!("{line}\r")).reads_up_to_prompt(from);
        }
        self.reads_up_to_prompt(0)
    }

    /// Like [`presses`](Self::presses), but can be chained.
    pub fn types(&mut self, keys: &str) -> &mut Self {
        self.presses(keys);
        self
    }

    /// Presses keys.
    pub fn presses(&mut self, keys: &str) {
        self.keyboard.write_all(keys.as_bytes()).unwrap();
        self.keyboard.flush().unwrap();
        // The program waits after an Esc byte, because it can be the start of a longer sequence.
        thread::sleep(Duration::from_millis(60));
    }

    /// Waits until the screen shows this text.
    pub fn sees(&mut self, text: &str) -> &mut Self {
        self.looks_for(&format!("`{text}`"), |screen| screen.contains(text))
    }

    /// Waits until the screen shows a part of a path. The length of the temporary folder decides where
    /// the path wraps, so line breaks don't count.
    pub fn sees_in_path(&mut self, text: &str) -> &mut Self {
        self.looks_for(&format!("`{text}`"), |screen| {
            screen.lines().map(str::trim).collect::<String>().contains(text)
        })
    }

    /// Waits until the screen shows one of these texts.
    pub fn sees_any(&mut self, texts: &[&str]) -> &mut Self {
        self.looks_for(&format!("one of {texts:?}"), |screen| {
            texts.iter().any(|text| screen.contains(text))
        })
    }

    /// Waits until the screen doesn't show this text any more.
    pub fn sees_not(&mut self, text: &str) -> &mut Self {
        self.looks_for(&format!("no `{text}`"), |screen| !screen.contains(text))
    }

    fn looks_for(&mut self, what: &str, is_there: impl Fn(&str) -> bool) -> &mut Self {
        let begun = Instant::now();
        while !is_there(&self.screen()) {
            assert!(
                begun.elapsed() < PATIENCE,
                "never saw {what} in\n{}",
                self.screen()
            );
            self.looks(Duration::from_millis(50));
        }
        self
    }

    /// Processes the output so far. If there is none, waits up to this time.
    fn looks(&mut self, wait: Duration) {
        if let Ok(bytes) = self.output.recv_timeout(wait) {
            self.takes_in(&bytes);
        }
        while let Ok(bytes) = self.output.try_recv() {
            self.takes_in(&bytes);
        }
    }

    fn takes_in(&mut self, bytes: &[u8]) {
        self.parser.process(bytes);
        self.printed.push_str(&String::from_utf8_lossy(bytes));
    }

    /// Returns the text on the screen.
    pub fn screen(&self) -> String {
        self.parser.screen().contents()
    }

    /// Returns the time in the header.
    pub fn clock(&self) -> String {
        let screen = self.screen();
        let words: Vec<_> = screen.split_whitespace().collect();
        let unit = words.iter().position(|word| *word == "s").expect("a clock");
        words[unit - 1].to_owned()
    }

    /// Returns the output after the program has left the alternate screen.
    pub fn printed(&self) -> &str {
        const LEAVE: &str = "\x1b[?1049l";
        self.printed.rsplit(LEAVE).next().unwrap_or_default()
    }

    /// Returns the text that the program has copied to the clipboard last (OSC 52).
    pub fn copied(&self) -> String {
        let begin = self.printed.rfind("\x1b]52;").expect("something was copied");
        let coded = self.printed[begin..].split(';').nth(2).unwrap_or_default();
        let coded = coded.split(['\x07', '\x1b']).next().unwrap_or_default();
        let bytes = BASE64_STANDARD.decode(coded).unwrap();
        String::from_utf8(bytes).unwrap()
    }

    /// Waits until the program exits with this code. Checks that the terminal is restored.
    pub fn leaves(&mut self, code: u32) {
        let status = self.waits_for_the_end();
        self.reads_the_rest();
        assert_eq!(status.exit_code(), code, "{}", self.printed());
        assert!(self.has_terminal_back());
    }

    /// Processes all output of a program that has ended.
    fn reads_the_rest(&mut self) {
        // The terminal echoes this after the program's last byte. macOS ends the output instead.
        const MARK: &str = "<end>";
        let _ = self.keyboard.write_all(MARK.as_bytes());

        while !self.printed.ends_with(MARK) {
            let Ok(bytes) = self.output.recv_timeout(PATIENCE) else {
                return;
            };
            self.takes_in(&bytes);
        }
        self.printed.truncate(self.printed.len() - MARK.len());
    }

    fn waits_for_the_end(&mut self) -> ExitStatus {
        let begun = Instant::now();
        loop {
            if let Some(status) = self.child.try_wait().unwrap() {
                return status;
            }
            assert!(begun.elapsed() < PATIENCE, "it does not end:\n{}", self.screen());
            self.looks(Duration::from_millis(20));
        }
    }

    /// Returns true if the terminal is in the same state as before the start of the program.
    pub fn has_terminal_back(&self) -> bool {
        let screen = self.parser.screen();
        modes(&*self.master) == self.modes_before
            && !screen.alternate_screen()
            && !screen.hide_cursor()
            && !screen.bracketed_paste()
            && screen.mouse_protocol_mode() == MouseProtocolMode::None
    }

    pub fn waits_for_colours(&mut self) {
        let begun = Instant::now();
        while !self.sees_colours() {
            assert!(begun.elapsed() < PATIENCE, "no colours");
            self.looks(Duration::from_millis(50));
        }
    }

    pub fn sees_colours(&self) -> bool {
        let screen = self.parser.screen();
        let (rows, columns) = screen.size();
        let is_coloured = |row, column| {
            screen.cell(row, column).is_some_and(|cell| {
                [cell.fgcolor(), cell.bgcolor()]
                    .iter()
                    .any(|colour| *colour != vt100::Color::Default)
            })
        };
        (0..rows.get()).any(|row| (0..columns.get()).any(|column| is_coloured(row, column)))
    }

    pub fn signals(&mut self, signal: &str) {
        let status = Command::new("kill")
            .args([format!("-{signal}"), self.process().to_string()])
            .stdin(Stdio::null())
            .status();
        assert!(status.unwrap().success());
    }

    fn process(&self) -> u32 {
        self.child.process_id().expect("it runs")
    }

    pub fn waits_until_it_sleeps(&mut self) {
        let begun = Instant::now();
        while !self.state().starts_with('T') {
            assert!(begun.elapsed() < PATIENCE, "it does not sleep: {}", self.state());
            self.looks(Duration::from_millis(20));
        }
    }

    fn state(&self) -> String {
        let process = self.process().to_string();
        let output = Command::new("ps").args(["-o", "state=", "-p", &process]).output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    }

    /// Waits until no thread of the program has run, or waited for a core or a disk, for a moment.
    #[cfg(target_os = "linux")]
    pub fn waits_until_it_rests(&mut self) {
        let begun = Instant::now();
        loop {
            let before = self.work_done();
            thread::sleep(Duration::from_millis(300));

            let arguments = ["-L", "-o", "state=", "-p", &self.process().to_string()];
            let states = Command::new("ps").args(arguments).output().unwrap().stdout;
            if self.work_done() == before && !states.contains(&b'R') && !states.contains(&b'D') {
                return;
            }
            assert!(begun.elapsed() < PATIENCE, "it never rests");
        }
    }

    /// Returns the CPU time of the program, in ticks.
    #[cfg(target_os = "linux")]
    pub fn work_done(&self) -> u64 {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.process())).unwrap();
        let fields: Vec<_> = stat.rsplit(')').next().unwrap().split_whitespace().collect();
        let ticks = |field: usize| fields[field].parse::<u64>().unwrap();
        ticks(11) + ticks(12)
    }

    pub fn resizes(&mut self, columns: u16, rows: u16) {
        self.parser.screen_mut().set_size(cells(rows), cells(columns));
        self.master.resize(size(columns, rows)).unwrap();
    }

    /// Makes the terminal report a size of zero. It still shows the output.
    pub fn reports_no_size(&mut self) {
        self.master.resize(size(0, 0)).unwrap();
    }

    /// Clears the screen, as another program could.
    pub fn has_the_screen_cleared(&mut self) {
        self.looks(Duration::from_millis(100));
        self.parser.process(b"\x1b[2J");
    }

    /// Returns the folder in which the program runs.
    pub fn folder(&self) -> &Path {
        self.home.path()
    }

    /// Waits until the save `last` contains this text. An earlier automatic save can lack it.
    pub fn waits_for_automatic_save(&mut self, text: &str) {
        let begun = Instant::now();
        while !std::fs::read_to_string(self.last_save()).is_ok_and(|save| save.contains(text)) {
            assert!(
                begun.elapsed() < PATIENCE,
                "`{text}` is never saved:\n{}",
                self.screen()
            );
            self.looks(Duration::from_millis(50));
        }
    }

    /// Returns the path of the save `last`.
    pub fn last_save(&self) -> PathBuf {
        let mut folders = vec![self.folder().to_owned()];
        while let Some(folder) = folders.pop() {
            for entry in std::fs::read_dir(folder).unwrap() {
                let path = entry.unwrap().path();
                if path.is_dir() {
                    folders.push(path);
                } else if path.file_stem().is_some_and(|stem| stem == "last") {
                    return path;
                }
            }
        }
        self.folder().join("last.ron")
    }
}

impl Drop for Person {
    fn drop(&mut self) {
        // The program has already ended, unless the test has failed.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Passes the output on, but no unfinished frame, as a terminal with synchronized updates does.
fn pass_on_frames(mut reader: impl Read, sender: &Sender<Vec<u8>>) {
    const FRAME_START: &[u8] = b"\x1b[?2026h";
    const FRAME_END: &[u8] = b"\x1b[?2026l";

    let mut buffer = [0; 8_192];
    let mut pending = Vec::new();
    while let Ok(count @ 1..) = reader.read(&mut buffer) {
        pending.extend_from_slice(&buffer[..count]);

        let last = |mark: &[u8]| pending.windows(mark.len()).rposition(|bytes| bytes == mark);
        let finished = match last(FRAME_START) {
            Some(start) if Some(start) > last(FRAME_END) => start,
            _ => pending.len(),
        };
        if sender.send(pending.drain(..finished).collect()).is_err() {
            return;
        }
    }
}

fn cells(count: u16) -> NonZeroU16 {
    NonZeroU16::new(count).unwrap()
}

fn size(columns: u16, rows: u16) -> PtySize {
    PtySize {
        rows,
        cols: columns,
        pixel_width: 0,
        pixel_height: 0,
    }
}

/// Returns the input modes of the terminal.
fn modes(master: &dyn MasterPty) -> String {
    format!("{:?}", master.get_termios())
}

/// A store that panics when the program asks for the saves.
struct Collapsing;

impl Store for Collapsing {
    fn list(&self) -> Vec<OpenRow> {
        let node = thread::Builder::new().name("node-1".to_owned());
        let fallen = node.spawn(|| panic!("a node fell over")).unwrap();
        assert!(fallen.join().is_err());
        panic!("the shelf collapsed");
    }

    fn load_run(&self, name: &str, _: &Watcher) -> Result<SavedRun, StoreError> {
        Err(StoreError::Host(name.to_owned()))
    }

    fn save_run(&mut self, name: &str, _: &SavedRun, _: Overwrite) -> Result<WrittenOutput, StoreError> {
        Err(StoreError::Host(name.to_owned()))
    }

    fn save_automatic(&mut self, _: &str, _: &SavedRun) -> Result<PathBuf, StoreError> {
        println!("saved before the end");
        Ok(PathBuf::new())
    }

    fn load_automatic(&self, _: &str) -> Option<Result<SavedRun, StoreError>> {
        None
    }

    fn path(&self, name: &str, _: &str) -> PathBuf {
        name.into()
    }

    fn write(&mut self, path: &Path, _: &str, _: Overwrite) -> Result<PathBuf, StoreError> {
        Err(StoreError::Exists(path.to_owned()))
    }

    fn seed(&self) -> u64 {
        1
    }
}

/// Starts the program, closes its window when it shows a text, and returns the exit code.
pub fn code_after_closing_the_window(home: &TempDir, arguments: &[&str], text: &str) -> u32 {
    let pair = native_pty_system().openpty(size(80, 24)).unwrap();
    let mut command = CommandBuilder::new(program());
    command.args(arguments);
    command.cwd(home.path());
    command.env_clear();
    command.env("HOME", home.path());
    command.env("TERM", "xterm-256color");
    let mut child = pair.slave.spawn_command(command).unwrap();
    let mut reader = pair.master.try_clone_reader().unwrap();
    let mut printed = Vec::new();
    let mut buffer = [0; 8_192];
    while !String::from_utf8_lossy(&printed).contains(text) {
        let count = reader.read(&mut buffer).unwrap();
        printed.extend_from_slice(&buffer[..count]);
    }
    drop((reader, pair));
    let begun = Instant::now();
    loop {
        if let Some(status) = child.try_wait().unwrap() {
            return status.exit_code();
        }
        assert!(begun.elapsed() < PATIENCE, "it runs on without a terminal");
        thread::sleep(Duration::from_millis(20));
    }
}

/// Runs the real event loop with a store that panics.
pub fn play_until_panic() {
    let files = ScreenFiles::blank(Collapsing, HostKind::Threads);
    let start = Start {
        is_paused: true,
        ..Start::default()
    };
    let mut app = App::showing(Opening::New(Some(3), None), files, None, None, start).unwrap();
    let options = ScreenOptions {
        log: None,
        mouse: Mouse::Captured,
        headless: String::new(),
    };
    play(&mut app, &options).unwrap();
}
