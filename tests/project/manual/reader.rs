//! A reader of the manual, who types the commands of one page in an empty folder.

use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::time::{Duration, Instant};

use snapbox::Data;
use snapbox::filter::NormalizeToExpected;
use tempfile::TempDir;

use super::blocks::{Block, Ending, Example};
use crate::common::program::program;
use crate::common::tools::python;
use crate::terminal::person::Person;

/// Maximum time for one command.
const PATIENCE: Duration = Duration::from_secs(300);
/// Maximum time until a server has printed what the page shows.
const START: Duration = Duration::from_secs(30);

pub struct Reader {
    /// The first field, so that they stop before their folder is deleted.
    servers: Vec<Process>,
    folder: Rc<TempDir>,
    /// Has the commands `raft-play` and `python3`, and the output of each process.
    support_folder: TempDir,
    /// The source code that belongs to the page.
    source: PathBuf,
}

impl Reader {
    pub fn new(source: &Path) -> Self {
        let support_folder = tempfile::tempdir().unwrap();
        symlink(program(), support_folder.path().join("raft-play")).unwrap();
        if Path::new(python()).is_absolute() {
            symlink(python(), support_folder.path().join("python3")).unwrap();
        }
        Self {
            servers: Vec::new(),
            folder: Rc::new(tempfile::tempdir().unwrap()),
            support_folder,
            source: source.to_owned(),
        }
    }

    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Runs a console block, and returns it with the real output. That keeps each `…` that fits.
    pub fn runs(&mut self, block: &Block) -> String {
        for line in &block.given {
            self.start(line).ends_with(0);
        }

        let mut screens = Vec::new();
        let mut real = Vec::new();
        for example in block.examples() {
            println!("$ {}", example.command);
            let output = match example.ending {
                Ending::Code(code) => {
                    abridged(&self.start(&example.command).ends_with(code), &example.output)
                }
                Ending::Prompt => abridged(&self.converses(&example), &example.output),
                Ending::Server => self.starts_server(&example),
                Ending::Screen => {
                    screens.push(self.opens_screen(&example));
                    example.output
                }
            };
            real.push(format!("$ {}\n{output}", example.command));
        }

        for screen in screens.iter_mut().rev() {
            screen.types("q").leaves(0);
        }
        real.concat()
    }

    fn converses(&self, example: &Example) -> String {
        // This terminal has no line editor, but it has Unicode.
        let command = format!("env TERM=emacs {}", example.command);
        let mut person = Person::types_command(&self.folder, &self.path(), &command);
        let shown = person.converses(
            example
                .output
                .lines()
                .filter_map(|line| line.strip_prefix("raft> ")),
        );
        person.types("quit\r").leaves(0);
        shown
    }

    fn starts_server(&mut self, example: &Example) -> String {
        let server = self.start(&format!("exec {}", example.command));
        let begun = Instant::now();
        let mut output = String::new();
        while output != example.output && begun.elapsed() < START {
            std::thread::sleep(Duration::from_millis(50));
            output = abridged(&server.output(), &example.output);
        }
        self.servers.push(server);
        output
    }

    /// The output of such an example is a part of the screen.
    fn opens_screen(&self, example: &Example) -> Person {
        let mut person = Person::types_command(&self.folder, &self.path(), &example.command);
        person.waits_for_colours();
        for line in example.output.lines() {
            for part in line.split('…') {
                person.sees(part.trim());
            }
        }
        person
    }

    fn path(&self) -> String {
        format!(
            "{}:{}",
            self.support_folder.path().display(),
            std::env::var("PATH").unwrap()
        )
    }

    fn start(&self, line: &str) -> Process {
        let (file, output) = tempfile::NamedTempFile::new_in(&self.support_folder)
            .unwrap()
            .keep()
            .unwrap();
        let child = Command::new("sh")
            .args(["-c", line])
            .current_dir(self.folder())
            .env("PATH", self.path())
            .env("SOURCE", &self.source)
            .env("XDG_CONFIG_HOME", self.folder().join(".config"))
            .env("XDG_STATE_HOME", self.folder().join(".local/state"))
            .env("no_proxy", "127.0.0.1")
            .env_remove("COLUMNS")
            .stdin(Stdio::null())
            .stdout(File::try_clone(&file).unwrap())
            .stderr(file)
            .process_group(0)
            .spawn()
            .unwrap();
        Process { child, output }
    }
}

/// A command that is stopped when it is dropped, with the processes that it has started.
struct Process {
    child: Child,
    /// The file with both standard output and standard error, as a terminal shows them.
    output: PathBuf,
}

impl Process {
    fn output(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.output).unwrap()).into_owned()
    }

    /// Waits for this exit code, and returns the output.
    fn ends_with(mut self, code: i32) -> String {
        let begun = Instant::now();
        loop {
            if let Some(status) = self.child.try_wait().unwrap() {
                assert_eq!(status.code(), Some(code), "{}", self.output());
                return self.output();
            }
            assert!(begun.elapsed() < PATIENCE, "it does not end:\n{}", self.output());
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) {
            let group = format!("-{}", self.child.id());
            let _ = Command::new("kill").args(["-s", "TERM", "--", &group]).status();
            let _ = self.child.wait();
        }
    }
}

/// Returns the output with the omissions of the page: `…` stands for lines, or for a part of a line.
fn abridged(output: &str, shown: &str) -> String {
    let pattern = |line: &str| match line {
        "…" => "...\n".to_owned(),
        _ => line.replace('…', "[..]") + "\n",
    };
    let shown = Data::text(shown.lines().map(pattern).collect::<String>());
    let output: String = output
        .trim_end()
        .lines()
        .flat_map(|line| [line.trim_end(), "\n"])
        .collect();

    let found = NormalizeToExpected::new()
        .redact()
        .normalize(Data::text(output), &shown);
    let plain = |line: &str| match line {
        "..." => "…\n".to_owned(),
        _ => line.replace("[..]", "…") + "\n",
    };
    found.render().unwrap().lines().map(plain).collect()
}

#[test]
fn an_omission_hides_no_other_difference() {
    let output = "first \n2\n3\ntook 0.1 s\n\n";
    for shown in ["first\n…\ntook … s\n", "…\n3\n…\n", "first\n2\n3\ntook 0.1 s\n"] {
        assert_eq!(abridged(output, shown), shown);
    }
    for shown in [
        "",
        "first\n",
        "First\n…\n",
        "…\ntook … ms\n",
        "…\n3\n2\n…\n",
        "…\ntook … s\nmore\n",
    ] {
        assert_ne!(abridged(output, shown), shown);
    }
}
