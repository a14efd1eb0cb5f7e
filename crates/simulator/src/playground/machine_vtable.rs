//! The state machine of a run, without its type.
//!
//! Simulations, saves, data folders and pictures each carry a [`MachineVtable`]. A function that takes none
//! means the key-value store.

use std::error::Error;
use std::io;
use std::path::Path;

use bytes::Bytes;
use raft_consensus::types::SnapshotData;
use raft_server::machine::{Inspect, KeyValue, Sessions, plain, without_field_names};
use raft_server::node::snapshot;

use super::any_machine::{AnyMachine, InspectState};

type BoxedState = Box<dyn InspectState>;

/// The functions of a state machine's type. Most are those of [`Inspect`] with the same names.
#[derive(Debug)]
pub struct MachineVtable {
    /// The command that starts this program in a shell.
    pub program: &'static str,
    /// Describes a command.
    pub describe: fn(&[u8]) -> String,
    /// Returns the example command with this number. Numbers start at 1.
    pub example: fn(u64) -> String,
    pub(super) parse_command: fn(&str) -> Result<Bytes, Box<dyn Error>>,
    pub(super) describe_answer: fn(&[u8]) -> String,
    pub(super) sample_command: fn(u64, u64) -> Option<String>,
    pub(super) sample_query: fn(u64) -> Option<String>,
    pub(super) substitute_for: fn(&[u8]) -> Option<Bytes>,
    machine_name: fn() -> Option<&'static str>,
    create: fn() -> BoxedState,
    open_in: fn(&Path) -> Option<io::Result<BoxedState>>,
    /// See [`for_data_folder`](Self::for_data_folder).
    is_named_in_data_folders: bool,
}

/// A typed line is not a command of the state machine.
#[derive(Debug, thiserror::Error)]
#[error("`{line}` is not a command: {reason}")]
pub struct InvalidCommandError {
    line: String,
    reason: String,
}

/// A file belongs to another state machine.
#[derive(Debug, thiserror::Error)]
#[error("it belongs to {}, but this program plays {}", machine_label(.found.as_deref()), machine_label(*.own))]
pub struct WrongMachineError {
    found: Option<String>,
    own: Option<&'static str>,
}

fn machine_label(name: Option<&str>) -> String {
    name.map_or_else(
        || "the key-value store of raft-play".to_owned(),
        |name| format!("the state machine `{}`", plain(name)),
    )
}

/// Functions can't be compared, so the names decide.
impl PartialEq for MachineVtable {
    fn eq(&self, other: &Self) -> bool {
        (self.name(), self.program) == (other.name(), other.program)
    }
}

impl Eq for MachineVtable {}

impl Default for &'static MachineVtable {
    fn default() -> Self {
        MachineVtable::key_value()
    }
}

impl MachineVtable {
    /// Returns the key-value store of raft-play.
    pub const fn key_value() -> &'static Self {
        static KEY_VALUE: MachineVtable = MachineVtable::new::<KeyValue>();
        &KEY_VALUE
    }

    /// Returns the vtable of a state machine that is simulated through the library.
    pub(crate) const fn of<M: Inspect + Default>() -> &'static Self {
        const { &Self::new::<M>() }
    }

    /// Returns the vtable of a user's state machine in its own playground. A program does this once, so the
    /// result is never freed.
    pub fn for_machine<M: Inspect + Default>(program: String, example: fn(u64) -> String) -> &'static Self {
        Box::leak(Box::new(Self {
            program: program.leak(),
            example,
            is_named_in_data_folders: true,
            ..Self::new::<M>()
        }))
    }

    const fn new<M: Inspect + Default>() -> Self {
        Self {
            program: "raft-play",
            describe: M::describe,
            example: |number| M::sample_command(0, number).unwrap_or_default(),
            parse_command: M::parse_command,
            describe_answer: M::describe_answer,
            sample_command: M::sample_command,
            sample_query: M::sample_query,
            substitute_for: M::substitute_for,
            machine_name: M::machine_name,
            create: || Box::new(M::default()),
            open_in: |folder| Some(M::open_in(folder)?.map(|machine| Box::new(machine) as BoxedState)),
            is_named_in_data_folders: false,
        }
    }

    /// Returns the name in saves. The key-value store has none.
    pub fn name(&self) -> Option<&'static str> {
        (self.machine_name)()
    }

    /// Returns the vtable whose name a data folder has. Only a playground names its state machine there,
    /// so a user of the library can rename their type, and keep their folders.
    pub(super) const fn for_data_folder(&'static self) -> &'static Self {
        if self.is_named_in_data_folders {
            self
        } else {
            Self::key_value()
        }
    }

    /// Creates a state machine in its initial state.
    pub(super) fn create_machine(&'static self) -> AnyMachine {
        AnyMachine::new((self.create)(), self)
    }

    /// See [`Inspect::open_in`].
    pub(super) fn open_machine_in(&'static self, folder: &Path) -> Option<io::Result<AnyMachine>> {
        Some((self.open_in)(folder)?.map(|state| AnyMachine::new(state, self)))
    }

    /// Returns the state machine and the sessions in a node's snapshot, or `None` if the data is invalid.
    pub(super) fn restore_sessions(&'static self, data: &SnapshotData) -> Option<Sessions<AnyMachine>> {
        let mut sessions = Sessions::around(self.create_machine());
        snapshot::restore(&mut sessions, data).ok()?;
        Some(sessions)
    }

    /// True if the state machine has commands and queries for a workload.
    pub(super) fn has_samples(&self) -> bool {
        (self.sample_query)(0).is_some() && (self.sample_command)(0, 1).is_some()
    }

    /// True for a user's state machine. Scenes, lectures, tasks and the course need the key-value store
    /// instead.
    pub fn is_custom_machine(&self) -> bool {
        self.name().is_some()
    }

    /// Shortens the description of a command for a sentence or a cell.
    pub fn abbreviated(&self, command: String) -> String {
        if self.is_custom_machine() {
            without_field_names(command)
        } else {
            command
        }
    }

    /// Checks that a typed line is a command of the state machine.
    pub fn check_command(&self, line: &str) -> Result<(), InvalidCommandError> {
        (self.parse_command)(line)
            .map(drop)
            .map_err(|reason| InvalidCommandError {
                line: plain(line),
                reason: plain(&reason.to_string()),
            })
    }

    /// Checks that a file belongs to this state machine. `found` is the name that the file contains.
    pub fn check_name(&self, found: Option<&str>) -> Result<(), WrongMachineError> {
        if found == self.name() {
            return Ok(());
        }
        Err(WrongMachineError {
            found: found.map(str::to_owned),
            own: self.name(),
        })
    }

    /// Encodes a typed line as a command. If the line can't be parsed, its bytes are the command.
    pub(crate) fn encode_command(&self, line: &str) -> Bytes {
        (self.parse_command)(line).unwrap_or_else(|_| Bytes::copy_from_slice(line.as_bytes()))
    }

    /// Describes an answer of the state machine as plain text.
    pub(crate) fn answer_text(&self, answer: &[u8]) -> String {
        plain(&(self.describe_answer)(answer))
    }
}
