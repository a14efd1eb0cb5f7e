//! A command in a RON file: a typed line in quotation marks, or a released spelling such as `Crash(3)`.

use raft_consensus::types::VirtualTime;
use raft_play_syntax::position;
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{Command, TimedCommand};
use ron::error::{Position, Span, SpannedError};
use ron::value::RawValue;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::verb_in;
use crate::language::command_kind::CommandKind;
use crate::notation::scalar::{brief, is_unsafe};
use crate::notation::{only_part, ron_options};

/// A command as a file has it. After reading, [`locate_orders`] must check it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredCommand {
    spelling: CommandSpelling,
    /// Address of its text in memory. RON tells no positions, but lends parts of the text.
    address: usize,
    /// Its line in the file, from 1. It is 0 if that is unknown.
    line: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum CommandSpelling {
    Released(Command),
    Typed(String),
    /// RON that is neither.
    Wrong(String),
}

/// An order with its moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimedStoredCommand {
    /// The virtual time.
    pub at: VirtualTime,
    /// Number of events at this time that come first.
    pub after: u32,
    /// The order.
    pub stored: StoredCommand,
}

/// An order that means nothing in its cluster.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {problem}")]
pub struct StoredCommandError {
    /// Its line, from 1.
    pub line: usize,
    /// The reason.
    pub problem: String,
}

impl From<Command> for StoredCommand {
    fn from(command: Command) -> Self {
        Self {
            spelling: CommandSpelling::Released(command),
            address: 0,
            line: 0,
        }
    }
}

impl From<TimedCommand> for TimedStoredCommand {
    fn from(TimedCommand { at, after, command }: TimedCommand) -> Self {
        let stored = command.into();
        Self { at, after, stored }
    }
}

impl TimedStoredCommand {
    /// Returns the command, or `None` if it depends on the cluster.
    pub fn released(&self) -> Option<TimedCommand> {
        Some(TimedCommand {
            at: self.at,
            after: self.after,
            command: self.stored.released()?.clone(),
        })
    }
}

impl StoredCommand {
    /// Returns the command, or `None` if it depends on the cluster.
    pub const fn released(&self) -> Option<&Command> {
        match &self.spelling {
            CommandSpelling::Released(command) => Some(command),
            CommandSpelling::Typed(_) | CommandSpelling::Wrong(_) => None,
        }
    }

    /// Returns its kind, or `None` if it is no command.
    pub fn kind(&self) -> Option<CommandKind> {
        match &self.spelling {
            CommandSpelling::Released(command) => Some(CommandKind::of(command)),
            CommandSpelling::Typed(line) => Some(verb_in(line, MachineVtable::key_value()).ok()?.0.kind),
            CommandSpelling::Wrong(_) => None,
        }
    }

    /// Returns the name of its verb, if it is a typed line.
    pub(crate) fn verb(&self) -> Option<&'static str> {
        match &self.spelling {
            CommandSpelling::Typed(line) => Some(verb_in(line, MachineVtable::key_value()).ok()?.0.name),
            CommandSpelling::Released(_) | CommandSpelling::Wrong(_) => None,
        }
    }

    /// Returns the order as a person has written it.
    pub(crate) fn text(&self) -> String {
        match &self.spelling {
            CommandSpelling::Released(command) => super::unparse::released(command),
            CommandSpelling::Typed(text) | CommandSpelling::Wrong(text) => text.clone(),
        }
    }

    /// Returns an error about this order.
    pub(crate) fn error(&self, problem: impl std::fmt::Display) -> StoredCommandError {
        StoredCommandError {
            line: self.line,
            problem: format!("`{}`: {problem}", brief(&self.text())),
        }
    }

    /// Returns an error if this is no command in any cluster. `start` is its place in `text`.
    fn check(&self, text: &str, start: usize) -> Result<(), SpannedError> {
        let problem = match &self.spelling {
            CommandSpelling::Released(_) => return Ok(()),
            // In its place, the same text gives the error with its position.
            CommandSpelling::Wrong(ron) => {
                let alone = only_part(text, start..start + ron.len());
                return ron_options().from_str::<Command>(&alone).map(drop);
            }
            CommandSpelling::Typed(line) if line.contains(is_unsafe) || line.contains('\n') => {
                "a command is one line without control characters".to_owned()
            }
            CommandSpelling::Typed(line) => match verb_in(line, MachineVtable::key_value()) {
                Ok(_) => return Ok(()),
                Err(problem) => problem.to_string(),
            },
        };

        let (line, col) = position(text, start);
        let start = Position { line, col };
        Err(SpannedError {
            code: ron::Error::Message(problem),
            span: Span { start, end: start },
        })
    }
}

/// Checks the orders that were read from `text`, and notes their lines.
pub fn locate_orders<'a>(
    stored_commands: impl IntoIterator<Item = &'a mut StoredCommand>,
    text: &str,
) -> Result<(), SpannedError> {
    let line_ends: Vec<usize> = text.match_indices('\n').map(|(place, _)| place).collect();
    for stored in stored_commands {
        let start = stored.address.saturating_sub(text.as_ptr().addr());
        stored.line = line_ends.partition_point(|end| *end < start) + 1;
        stored.check(text, start)?;
    }
    Ok(())
}

impl<'de> Deserialize<'de> for StoredCommand {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let ron = <&RawValue>::deserialize(deserializer)?.trim().get_ron();
        let spelling = if let Ok(line) = ron::from_str::<String>(ron) {
            let line = line.trim();
            CommandSpelling::Typed(line.strip_prefix(':').unwrap_or(line).to_owned())
        } else {
            let command = ron_options().from_str(ron);
            command.map_or_else(
                |_| CommandSpelling::Wrong(ron.to_owned()),
                CommandSpelling::Released,
            )
        };

        Ok(Self {
            spelling,
            address: ron.as_ptr().addr(),
            line: 0,
        })
    }
}

impl Serialize for StoredCommand {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.spelling {
            CommandSpelling::Released(command) => command.serialize(serializer),
            CommandSpelling::Typed(text) | CommandSpelling::Wrong(text) => text.serialize(serializer),
        }
    }
}

/// A list of orders. A single one needs no brackets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct StoredCommands(pub Vec<StoredCommand>);

impl StoredCommands {
    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<'de> Deserialize<'de> for StoredCommands {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let ron = <&RawValue>::deserialize(deserializer)?.trim().get_ron();
        let stored_commands = if ron.starts_with('[') {
            ron_options().from_str(ron)
        } else {
            ron_options().from_str(ron).map(|stored| vec![stored])
        };
        stored_commands
            .map(Self)
            .map_err(|error| D::Error::custom(error.code))
    }
}
