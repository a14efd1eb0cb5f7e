//! Runs the user's programs, written in any language, as Raft servers.
//!
//! Each program is a separate process that speaks the protocol of `docs/PROTOCOL.md`: one line of
//! JSON for each event, and one for each answer. A program starts only if the user named it on the
//! command line, never because of a save or a share code.

mod fields;
mod history;
mod json;
mod lines;
mod message;
pub mod observed;
pub mod open_files;
mod process;

use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use raft_consensus::types::NodeId;
use raft_play_syntax::shell::{join_nested_command, quote_for_shell};
use raft_play_system::shell::{SHELL, with_python};
use raft_play_system::signals;
use raft_play_system::signals::Signal;
use raft_simulator::playground::{Program, ProgramSource};

pub(crate) use self::fields::TypoCheckedObject;
use self::history::{ForwardOnlyProgram, RewindableProgram};
pub(crate) use self::message::{parse_log_json, parse_message_json};
use self::process::ProgramLauncher;

/// A program that the user named: `python3 raft.py` for all servers, or `3=./mine` for one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedProgram {
    /// The server that runs this program. `None` means all servers that have no other program.
    pub server: Option<NodeId>,
    /// The program and its arguments. There is at least one word.
    pub words: Vec<String>,
}

impl NamedProgram {
    /// Parses the value of `--program`, e.g. `python3 'my raft.py'` or `3=./mine`. Quotes work as
    /// in a shell.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if a quote is not closed, or if the command is empty.
    pub fn parse(text: &str) -> Result<Self, String> {
        // An `=` can also be part of an argument, as in `./mine x=1`.
        let (server, command) = if let Some((prefix, command)) = text.split_once('=')
            && let Ok(number) = prefix.trim().parse()
        {
            (Some(NodeId::new(number)), command)
        } else {
            (None, text)
        };

        let words = SHELL
            .split(command)
            .ok_or_else(|| format!("`{command}` lacks a closing quote"))?;
        if words.is_empty() {
            return Err(with_python("name a program, for example \"python3 raft.py\""));
        }
        Ok(Self { server, words })
    }

    /// Formats the program as a value of `--program`, e.g. `3=./mine`. This is the inverse of
    /// [`parse`](Self::parse).
    fn to_option_value(&self) -> String {
        let command = join_nested_command(&self.words);
        match self.server {
            Some(server) => format!("{}={command}", server.number()),
            None => command,
        }
    }
}

/// Whether the user can go back in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeTravel {
    /// The programs' answers are cached, so that a run can be rewound.
    Possible,
    /// Time only moves forward, and no answers are cached.
    Impossible,
}

/// Installs handlers that set `interrupted` on SIGINT and SIGTERM. The default handlers would leave
/// the programs' processes behind, and a program that hangs would run forever.
///
/// # Errors
///
/// If the signals can't be handled.
pub fn interrupt_on_signals(interrupted: &Arc<AtomicBool>) -> io::Result<()> {
    let interrupted = Arc::clone(interrupted);
    signals::listen(Signal::STOPPING, move |_| {
        interrupted.store(true, Ordering::Relaxed);
    })
}

/// All programs that the user named.
#[derive(Clone, Debug)]
pub struct Programs {
    named: Vec<NamedProgram>,
    time_travel: TimeTravel,
    interrupted: Arc<AtomicBool>,
    /// The first reason why a process could not start.
    spawn_error: Arc<OnceLock<String>>,
    /// The lines that the first program to fail had printed to standard error.
    failure_stderr: Arc<OnceLock<Vec<String>>>,
    /// True once a program has declared that it has its own clock.
    has_clock: Arc<AtomicBool>,
    /// True if such a program has also declared that it was written for the Go lab's network.
    is_for_labrpc: Arc<AtomicBool>,
}

impl Programs {
    /// Creates the list of programs, without starting them. After `interrupted` is set, the
    /// programs answer no more events.
    pub fn new(named: Vec<NamedProgram>, time_travel: TimeTravel, interrupted: Arc<AtomicBool>) -> Self {
        Self {
            named,
            time_travel,
            interrupted,
            spawn_error: Arc::default(),
            failure_stderr: Arc::default(),
            has_clock: Arc::default(),
            is_for_labrpc: Arc::default(),
        }
    }

    /// True if the user named no program.
    pub fn is_empty(&self) -> bool {
        self.named.is_empty()
    }

    /// Returns the source for new clusters, or `None` if the user named no program.
    pub fn into_source(self) -> Option<Arc<dyn ProgramSource>> {
        if self.is_empty() {
            return None;
        }
        Some(Arc::new(self))
    }

    /// Returns the program of each server in a cluster of `nodes` servers. Servers without a
    /// program are left out.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if a program is meant for a server that does not exist.
    fn assign_to_servers(&self, nodes: u64) -> Result<BTreeMap<NodeId, &NamedProgram>, String> {
        let mut assignments = BTreeMap::new();
        for program in self.named.iter().filter(|program| program.server.is_none()) {
            assignments.extend((1..=nodes).map(|number| (NodeId::new(number), program)));
        }

        // A program for one server overrides a program for all servers.
        for program in &self.named {
            let Some(server) = program.server else { continue };
            if !(1..=nodes).contains(&server.number()) {
                return Err(format!(
                    "there is no server {} for `{}`. The servers are 1 to {nodes}",
                    server.number(),
                    program.to_option_value()
                ));
            }
            assignments.insert(server, program);
        }
        Ok(assignments)
    }
}

impl ProgramSource for Programs {
    /// Returns the command-line options that name the programs, each after a space.
    fn options(&self) -> String {
        let options = self.named.iter().map(|program| {
            let value = program.to_option_value();
            format!(" --program {}", quote_for_shell(&value))
        });
        options.collect()
    }

    fn start(&self, nodes: u64) -> Result<BTreeMap<NodeId, Box<dyn Program>>, String> {
        let assignments = self.assign_to_servers(nodes)?;
        if nodes == 1 && !assignments.is_empty() {
            // A single server needs no messages, so it could lead and commit before its vote is on
            // disk.
            return Err("a program needs at least one other server. Use --nodes 2 or more".to_owned());
        }

        let mut running_programs = BTreeMap::new();
        for (server, named_program) in assignments {
            let launcher = ProgramLauncher::new(server, named_program.words.clone(), self);
            let program: Box<dyn Program> = match self.time_travel {
                TimeTravel::Possible => Box::new(RewindableProgram::start(launcher)?),
                TimeTravel::Impossible => Box::new(ForwardOnlyProgram::start(launcher)?),
            };
            running_programs.insert(server, program);
        }
        Ok(running_programs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_program_option_with_shell_quoting() {
        let parsed = |text| NamedProgram::parse(text).map(|program| (program.server, program.words));
        let words = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>();
        assert_eq!(
            parsed("python3 'my raft.py' x=1"),
            Ok((None, words(&["python3", "my raft.py", "x=1"])))
        );
        assert_eq!(parsed("3=./mine"), Ok((Some(NodeId::new(3)), words(&["./mine"]))));
        assert!(parsed("").is_err());
        assert!(parsed("3=").is_err());
        assert!(parsed("python3 'raft.py").is_err());
        for text in ["python3 'my raft.py'", "3=./mine"] {
            let program = NamedProgram::parse(text).unwrap();
            assert_eq!(NamedProgram::parse(&program.to_option_value()), Ok(program));
        }
    }

    #[test]
    fn start_rejects_missing_server_and_single_server_cluster() {
        let named = vec![NamedProgram::parse("3=./mine").unwrap()];
        let programs = Programs::new(named, TimeTravel::Impossible, Arc::default());
        let error = programs.start(2).err();
        assert_eq!(
            error.as_deref(),
            Some("there is no server 3 for `3=./mine`. The servers are 1 to 2")
        );

        let named = vec![NamedProgram::parse("./mine").unwrap()];
        let programs = Programs::new(named, TimeTravel::Impossible, Arc::default());
        let error = programs.start(1).err().unwrap();
        assert!(error.contains("at least one other server"), "{error}");
    }
}
