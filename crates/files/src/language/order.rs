//! A command in a RON file: a typed line in quotation marks, or a released spelling such as `Crash(3)`.

use raft_consensus::types::VirtualTime;
use raft_play_syntax::position;
use raft_simulator::__private::Played;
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
pub struct Order {
    spelling: Spelling,
    /// Address of its text in memory. RON tells no positions, but lends parts of the text.
    address: usize,
    /// Its line in the file, from 1. It is 0 if that is unknown.
    line: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Spelling {
    Released(Command),
    Typed(String),
    /// RON that is neither.
    Wrong(String),
}

/// An order with its moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimedOrder {
    /// The virtual time.
    pub at: VirtualTime,
    /// Number of events at this time that come first.
    pub after: u32,
    /// The order.
    pub order: Order,
}

/// An order that means nothing in its cluster.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {problem}")]
pub struct OrderError {
    /// Its line, from 1.
    pub line: usize,
    /// The reason.
    pub problem: String,
}

impl From<Command> for Order {
    fn from(command: Command) -> Self {
        Self {
            spelling: Spelling::Released(command),
            address: 0,
            line: 0,
        }
    }
}

impl From<TimedCommand> for TimedOrder {
    fn from(TimedCommand { at, after, command }: TimedCommand) -> Self {
        let order = command.into();
        Self { at, after, order }
    }
}

impl TimedOrder {
    /// Returns the command, or `None` if it depends on the cluster.
    pub fn released(&self) -> Option<TimedCommand> {
        Some(TimedCommand {
            at: self.at,
            after: self.after,
            command: self.order.released()?.clone(),
        })
    }
}

impl Order {
    /// Returns the command, or `None` if it depends on the cluster.
    pub const fn released(&self) -> Option<&Command> {
        match &self.spelling {
            Spelling::Released(command) => Some(command),
            Spelling::Typed(_) | Spelling::Wrong(_) => None,
        }
    }

    /// Returns its kind, or `None` if it is no command.
    pub fn kind(&self) -> Option<CommandKind> {
        match &self.spelling {
            Spelling::Released(command) => Some(CommandKind::of(command)),
            Spelling::Typed(line) => Some(verb_in(line, Played::key_value()).ok()?.0.kind),
            Spelling::Wrong(_) => None,
        }
    }

    /// Returns the name of its verb, if it is a typed line.
    pub(crate) fn verb(&self) -> Option<&'static str> {
        match &self.spelling {
            Spelling::Typed(line) => Some(verb_in(line, Played::key_value()).ok()?.0.name),
            Spelling::Released(_) | Spelling::Wrong(_) => None,
        }
    }

    /// Returns the order as a person has written it.
    pub(crate) fn text(&self) -> String {
        match &self.spelling {
            Spelling::Released(command) => super::spelling::released(command),
            Spelling::Typed(text) | Spelling::Wrong(text) => text.clone(),
        }
    }

    /// Returns an error about this order.
    pub(crate) fn error(&self, problem: impl std::fmt::Display) -> OrderError {
        OrderError {
            line: self.line,
            problem: format!("`{}`: {problem}", brief(&self.text())),
        }
    }

    /// Returns an error if this is no command in any cluster. `start` is its place in `text`.
    fn check(&self, text: &str, start: usize) -> Result<(), SpannedError> {
        let problem = match &self.spelling {
            Spelling::Released(_) => return Ok(()),
            // In its place, the same text gives the error with its position.
            Spelling::Wrong(ron) => {
                let alone = only_part(text, start..start + ron.len());
                return ron_options().from_str::<Command>(&alone).map(drop);
            }
            Spelling::Typed(line) if line.contains(is_unsafe) || line.contains('\n') => {
                "a command is one line without control characters".to_owned()
            }
            Spelling::Typed(line) => match verb_in(line, Played::key_value()) {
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
    orders: impl IntoIterator<Item = &'a mut Order>,
    text: &str,
) -> Result<(), SpannedError> {
    let line_ends: Vec<usize> = text.match_indices('\n').map(|(place, _)| place).collect();
    for order in orders {
        let start = order.address.saturating_sub(text.as_ptr().addr());
        order.line = line_ends.partition_point(|end| *end < start) + 1;
        order.check(text, start)?;
    }
    Ok(())
}

impl<'de> Deserialize<'de> for Order {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let ron = <&RawValue>::deserialize(deserializer)?.trim().get_ron();
        let spelling = if let Ok(line) = ron::from_str::<String>(ron) {
            let line = line.trim();
            Spelling::Typed(line.strip_prefix(':').unwrap_or(line).to_owned())
        } else {
            let command = ron_options().from_str(ron);
            command.map_or_else(|_| Spelling::Wrong(ron.to_owned()), Spelling::Released)
        };

        Ok(Self {
            spelling,
            address: ron.as_ptr().addr(),
            line: 0,
        })
    }
}

impl Serialize for Order {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.spelling {
            Spelling::Released(command) => command.serialize(serializer),
            Spelling::Typed(text) | Spelling::Wrong(text) => text.serialize(serializer),
        }
    }
}

/// A list of orders. A single one needs no brackets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Orders(pub Vec<Order>);

impl Orders {
    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<'de> Deserialize<'de> for Orders {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let ron = <&RawValue>::deserialize(deserializer)?.trim().get_ron();
        let orders = if ron.starts_with('[') {
            ron_options().from_str(ron)
        } else {
            ron_options().from_str(ron).map(|order| vec![order])
        };
        orders.map(Self).map_err(|error| D::Error::custom(error.code))
    }
}
