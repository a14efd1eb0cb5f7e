//! Programs of the user as servers, in any language.
//!
//! Each program is a process of its own. It speaks the protocol of `docs/PROTOCOL.md`: one line of
//! JSON for each event, and one for each answer. Programs start only because the user named them on
//! the command line, never because of a save or a share code.

mod fields;
mod history;
mod json;
mod lines;
mod message;
pub(crate) mod observed;
pub(crate) mod open_files;
mod process;

use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use raft_consensus::types::NodeId;
use raft_play_system::shell::{SHELL, with_python};
use raft_play_system::signals;
use raft_play_system::signals::Signal;
use raft_simulator::playground::{Program, ProgramSource};

pub(crate) use self::fields::TypoCheckedObject;
use self::history::{ForwardOnlyProgram, RewindableProgram};
pub(crate) use self::message::{read_log, read_message};
use self::process::ProgramLauncher;

/// A program that the user named: `python3 raft.py` for all servers, or `3=./mine` for one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedProgram {
    /// The server that it runs. `None` stands for all servers without a program of their own.
    pub server: Option<NodeId>,
    /// The program and its arguments. There is at least one word.
    pub words: Vec<String>,
}

impl NamedProgram {
    /// Reads the value of `--program`. Quotes work as in a shell.
    ///
    /// # Errors
    ///
    /// Describes the mistake in the text.
    pub fn parse(text: &str) -> Result<Self, String> {
        let numbered = text.split_once('=');
        let numbered = numbered.and_then(|(number, rest)| Some((number.trim().parse().ok()?, rest)));
        let (server, command) = match numbered {
            Some((number, rest)) => (Some(NodeId::new(number)), rest),
            None => (None, text),
        };
        let words = SHELL
            .split(command)
            .ok_or_else(|| format!("`{command}` lacks a closing quote"))?;
        if words.is_empty() {
            return Err(with_python("name a program, for example \"python3 raft.py\""));
        }
        Ok(Self { server, words })
    }

    /// Returns the text that [`parse`](Self::parse) reads.
    fn text(&self) -> String {
        let command = SHELL.join(&self.words);
        match self.server {
            Some(server) => format!("{}={command}", server.number()),
            None => command,
        }
    }
}

/// Whether the user can go back in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeTravel {
    /// All answers of the programs are remembered.
    Possible,
    /// Time only moves forward, and nothing is remembered.
    Impossible,
}

/// Sets the flag on SIGINT and SIGTERM. The default reaction to these signals would leave the
/// programs behind, and one that hangs would run forever.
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
    failed_start: Arc<OnceLock<String>>,
    /// What the first program that failed had printed to standard error.
    last_words: Arc<OnceLock<Vec<String>>>,
    /// The optional parts of the protocol that the programs support.
    has_clock: Arc<AtomicBool>,
    is_for_labrpc: Arc<AtomicBool>,
}

impl Programs {
    /// Creates the list. After `interrupted` is set, the programs answer no more events.
    pub fn new(named: Vec<NamedProgram>, time_travel: TimeTravel, interrupted: Arc<AtomicBool>) -> Self {
        Self {
            named,
            time_travel,
            interrupted,
            failed_start: Arc::default(),
            last_words: Arc::default(),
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
        (!self.is_empty()).then(|| Arc::new(self) as Arc<dyn ProgramSource>)
    }
}

impl ProgramSource for Programs {
    fn options(&self) -> String {
        let options = self.named.iter().map(|program| {
            let text = program.text();
            format!(" --program {}", SHELL.quote(&text))
        });
        options.collect()
    }

    fn start(&self, nodes: u64) -> Result<BTreeMap<NodeId, Box<dyn Program>>, String> {
        let mut chosen: BTreeMap<NodeId, &NamedProgram> = BTreeMap::new();
        for program in self.named.iter().filter(|program| program.server.is_none()) {
            chosen.extend((1..=nodes).map(|number| (NodeId::new(number), program)));
        }
        for program in &self.named {
            let Some(server) = program.server else { continue };
            if !(1..=nodes).contains(&server.number()) {
                return Err(format!(
                    "there is no server {} for `{}`. The servers are 1 to {nodes}",
                    server.number(),
                    program.text()
                ));
            }
            chosen.insert(server, program);
        }
        if nodes == 1 && !chosen.is_empty() {
            // It could lead and commit before its disk has saved its vote, because it needs no
            // messages.
            return Err("a program needs at least one other server. Use --nodes 2 or more".to_owned());
        }
        let started = chosen.into_iter().map(|(id, program)| {
            let launcher = ProgramLauncher::new(id, program.words.clone(), self);
            let program: Box<dyn Program> = match self.time_travel {
                TimeTravel::Possible => Box::new(RewindableProgram::start(launcher)?),
                TimeTravel::Impossible => Box::new(ForwardOnlyProgram::start(launcher)?),
            };
            Ok((id, program))
        });
        started.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_are_named_as_in_a_shell() {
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
            assert_eq!(NamedProgram::parse(&program.text()), Ok(program));
        }
    }

    #[test]
    fn a_program_needs_its_server() {
        let named = vec![NamedProgram::parse("3=./mine").unwrap()];
        let programs = Programs::new(named, TimeTravel::Impossible, Arc::default());
        let error = programs.start(2).err();
        assert_eq!(
            error.as_deref(),
            Some("there is no server 3 for `3=./mine`. The servers are 1 to 2")
        );
        let alone = vec![NamedProgram::parse("./mine").unwrap()];
        let programs = Programs::new(alone, TimeTravel::Impossible, Arc::default());
        let error = programs.start(1).err().unwrap();
        assert!(error.contains("at least one other server"), "{error}");
    }
}
