//! The state machine of a run, without its type.
//!
//! Worlds are generic over their state machine. Saves, data folders and pictures are not, so their users pass
//! a [`MachineVtable`]. A function that takes none means the key-value store.

use std::error::Error;

use bytes::Bytes;
use raft_server::machine::{Inspect, KeyValue, plain, without_field_names};

use super::{Command, CommandError, HostKind, ImageError, World, WorldImage};

/// Returns why a command can never be executed in a cluster, or `None` if it can be.
type CommandValidator = Box<dyn Fn(&Command) -> Option<CommandError>>;

/// The functions of a state machine, without its type.
#[derive(Debug)]
pub struct MachineVtable {
    /// The name in saves. The key-value store has none.
    pub name: Option<&'static str>,
    /// The command that starts this program in a shell.
    pub program: &'static str,
    /// Describes a command.
    pub describe: fn(&[u8]) -> String,
    /// Returns the example command with this number. Numbers start at 1.
    pub example: fn(u64) -> String,
    /// Checks that a cluster can continue from an image, and returns a validator for its commands.
    pub try_image: fn(WorldImage) -> Result<CommandValidator, ImageError>,
    parse_command: fn(&str) -> Result<Bytes, Box<dyn Error>>,
    describe_answer: fn(&[u8]) -> String,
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
        (self.name, self.program) == (other.name, other.program)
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
        static KEY_VALUE: MachineVtable = MachineVtable::new::<KeyValue>(None, "raft-play", |number| {
            KeyValue::sample_command(0, number).unwrap_or_default()
        });
        &KEY_VALUE
    }

    /// Collects the functions of a user's state machine. A program does this once, so the result is never freed.
    pub fn for_machine<M: Inspect + Default>(program: String, example: fn(u64) -> String) -> &'static Self {
        Box::leak(Box::new(Self::new::<M>(
            M::machine_name(),
            program.leak(),
            example,
        )))
    }

    /// Returns the key-value store under the name of a user's state machine.
    #[cfg(test)]
    pub(super) fn named(name: &'static str) -> &'static Self {
        Box::leak(Box::new(Self::new::<KeyValue>(Some(name), name, |_| {
            String::new()
        })))
    }

    const fn new<M: Inspect + Default>(
        name: Option<&'static str>,
        program: &'static str,
        example: fn(u64) -> String,
    ) -> Self {
        Self {
            name,
            program,
            describe: M::describe,
            example,
            try_image: |image| {
                let world = World::<M>::restore(image, HostKind::Inline, None)?;
                Ok(Box::new(move |command| world.never_possible(command)))
            },
            parse_command: M::parse_command,
            describe_answer: M::describe_answer,
        }
    }

    /// True for a user's state machine. Scenes, lectures, tasks and the course need the key-value store
    /// instead.
    pub fn is_custom_machine(&self) -> bool {
        self.name.is_some()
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
        if found == self.name {
            return Ok(());
        }
        Err(WrongMachineError {
            found: found.map(str::to_owned),
            own: self.name,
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
