//! Commands in RON files. A command is either a typed line in quotation marks, e.g. `"crash 3"`, or
//! a serialized [`Command`] in the released file format, e.g. `Crash(3)`.

use raft_consensus::types::VirtualTime;
use raft_play_syntax::position;
use raft_simulator::playground::{Command, MachineVtable, TimedCommand};
use ron::error::{Position, Span, SpannedError};
use ron::value::RawValue;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{
    ClusterCommandSpec, CommandLookupError, LineReading, ParseContext, parse_verb_and_arguments,
    translate_stored_line,
};
use crate::language::command_kind::CommandKind;
use crate::notation::scalar::{brief, is_unsafe_to_print};
use crate::notation::{extract_with_position_padding, ron_options};

/// A command as written in a file. After deserializing, [`locate_and_check_commands`] must validate it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredCommand {
    spelling: CommandSpelling,
    /// Memory address of the command's source text. RON reports no positions for values, but it
    /// borrows slices of the file's text, so this address yields the offset in the file.
    address: usize,
    /// Line number in the file, from 1. It is 0 if unknown.
    line: usize,
    /// True if an ambiguous line is translated, instead of refused.
    keeps_ambiguous_meaning: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum CommandSpelling {
    /// A serialized command, e.g. `Crash(3)`.
    Released(Command),
    /// A line as a user would type it, e.g. `crash leader`.
    Typed(String),
    /// RON that is neither a string nor a command.
    Wrong(String),
}

/// A stored command and the time at which it runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimedStoredCommand {
    /// The virtual time.
    pub at: VirtualTime,
    /// Number of events at this time that run before the command.
    pub after: u32,
    /// The command.
    pub stored: StoredCommand,
}

/// An error for a stored command that is not valid in its cluster.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {problem}")]
pub struct StoredCommandError {
    /// The command's line number in the file, from 1.
    pub line: usize,
    /// The command and what is wrong with it.
    pub problem: String,
}

/// A syntax error in a RON text that has commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandSyntaxError {
    /// The mistake and its position.
    pub error: Box<SpannedError>,
    /// The typed line, if the mistake is that no command fits it. The screen can guess its meaning.
    pub unknown_line: Option<String>,
}

impl From<SpannedError> for CommandSyntaxError {
    fn from(error: SpannedError) -> Self {
        Self {
            error: Box::new(error),
            unknown_line: None,
        }
    }
}

impl From<Command> for StoredCommand {
    fn from(command: Command) -> Self {
        Self {
            spelling: CommandSpelling::Released(command),
            address: 0,
            line: 0,
            keeps_ambiguous_meaning: false,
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
    /// Returns the timed command if it is stored in serialized form. Returns `None` for a typed
    /// line, whose meaning depends on the cluster.
    pub fn to_timed_command(&self) -> Option<TimedCommand> {
        Some(TimedCommand {
            at: self.at,
            after: self.after,
            command: self.stored.as_serialized_command()?.clone(),
        })
    }
}

impl StoredCommand {
    /// Returns the command if it is stored in serialized form, e.g. `Crash(3)`. Returns `None` for
    /// a typed line, whose meaning depends on the cluster.
    pub const fn as_serialized_command(&self) -> Option<&Command> {
        match &self.spelling {
            CommandSpelling::Released(command) => Some(command),
            CommandSpelling::Typed(_) | CommandSpelling::Wrong(_) => None,
        }
    }

    /// Returns the kind of the command, or `None` if the text is not a command.
    pub fn kind(&self) -> Option<CommandKind> {
        match &self.spelling {
            CommandSpelling::Released(command) => Some(CommandKind::of(command)),
            CommandSpelling::Typed(line) => Some(find_verb(line).ok()?.kind),
            CommandSpelling::Wrong(_) => None,
        }
    }

    /// Returns the name of a typed line's verb, e.g. `crash` for `kill 2`.
    pub(crate) fn typed_verb_name(&self) -> Option<&'static str> {
        match &self.spelling {
            CommandSpelling::Typed(line) => Some(find_verb(line).ok()?.name),
            CommandSpelling::Released(_) | CommandSpelling::Wrong(_) => None,
        }
    }

    /// Returns the command as text, e.g. `crash leader` or `Crash(3)`.
    pub(crate) fn to_text(&self) -> String {
        match &self.spelling {
            CommandSpelling::Released(command) => super::unparse::format_as_ron(command),
            CommandSpelling::Typed(text) | CommandSpelling::Wrong(text) => text.clone(),
        }
    }

    /// Lets a line such as `join 3` keep the meaning that it had up to 0.2.0. This is for saves and
    /// solutions, which their readers can't be asked to correct.
    pub(crate) const fn keep_ambiguous_meaning(&mut self) {
        self.keeps_ambiguous_meaning = true;
    }

    /// Returns the line to parse in this cluster.
    pub(crate) fn to_line_in(&self, context: &ParseContext<'_>) -> String {
        let line = self.to_text();
        if !self.keeps_ambiguous_meaning {
            return line;
        }
        translate_stored_line(&line, context).unwrap_or(line)
    }

    /// Builds an error that quotes this command and gives its line number.
    pub(crate) fn build_error(&self, problem: impl std::fmt::Display) -> StoredCommandError {
        StoredCommandError {
            line: self.line,
            problem: format!("`{}`: {problem}", brief(&self.to_text())),
        }
    }

    /// Returns an error if the command could not be valid in any cluster. `offset` is the command's
    /// byte offset in `file_text`.
    fn check_syntax(&self, file_text: &str, offset: usize) -> Result<(), CommandSyntaxError> {
        match &self.spelling {
            CommandSpelling::Released(_) => Ok(()),
            CommandSpelling::Wrong(ron) => {
                // Parse the command again with the text before it blanked out. RON then reports
                // the error at its position in the file.
                let isolated_text = extract_with_position_padding(file_text, offset..offset + ron.len());
                ron_options().from_str::<Command>(&isolated_text)?;
                Ok(())
            }
            CommandSpelling::Typed(line) if line.contains(is_unsafe_to_print) || line.contains('\n') => {
                let message = "a command is one line without control characters".to_owned();
                Err(build_error_at_offset(message, file_text, offset).into())
            }
            CommandSpelling::Typed(line) => find_verb(line).map(drop).map_err(|error| {
                let is_unknown = matches!(
                    error,
                    CommandLookupError::Unknown { .. } | CommandLookupError::WrongArguments { .. }
                );
                CommandSyntaxError {
                    error: Box::new(build_error_at_offset(error.to_string(), file_text, offset)),
                    unknown_line: is_unknown.then(|| line.clone()),
                }
            }),
        }
    }
}

/// Returns the verb of a typed line in either reading. A doubtful line is refused when it is
/// resolved, because only then is its reading known.
fn find_verb(line: &str) -> Result<&'static ClusterCommandSpec, CommandLookupError> {
    let parse = |reading| parse_verb_and_arguments(line, MachineVtable::key_value(), reading);
    let (verb, _) = parse(LineReading::Current).or_else(|error| parse(LineReading::Former).or(Err(error)))?;
    Ok(verb)
}

/// Builds a RON error that points at a byte offset in `file_text`.
fn build_error_at_offset(message: String, file_text: &str, offset: usize) -> SpannedError {
    let (line, col) = position(file_text, offset);
    let start = Position { line, col };
    SpannedError {
        code: ron::Error::Message(message),
        span: Span { start, end: start },
    }
}

/// Sets the line number of each command, and checks its syntax.
///
/// `file_text` must be the very string that the commands were deserialized from, not a copy,
/// because they are located by their memory addresses.
pub fn locate_and_check_commands<'a>(
    stored_commands: impl IntoIterator<Item = &'a mut StoredCommand>,
    file_text: &str,
) -> Result<(), CommandSyntaxError> {
    let newline_offsets: Vec<usize> = file_text.match_indices('\n').map(|(offset, _)| offset).collect();

    for command in stored_commands {
        let offset = command.address.saturating_sub(file_text.as_ptr().addr());
        let lines_before = newline_offsets.partition_point(|newline| *newline < offset);
        command.line = lines_before + 1;
        command.check_syntax(file_text, offset)?;
    }
    Ok(())
}

impl<'de> Deserialize<'de> for StoredCommand {
    /// Reads `"crash 3"`, `":crash 3"` or `Crash(3)`. Any other RON value is kept as text, so that
    /// [`locate_and_check_commands`] can report it with its position.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let source = <&RawValue>::deserialize(deserializer)?.trim().get_ron();

        let spelling = if let Ok(line) = ron::from_str::<String>(source) {
            let line = line.trim();
            let line = line.strip_prefix(':').unwrap_or(line);
            CommandSpelling::Typed(line.to_owned())
        } else if let Ok(command) = ron_options().from_str::<Command>(source) {
            CommandSpelling::Released(command)
        } else {
            CommandSpelling::Wrong(source.to_owned())
        };

        Ok(Self {
            spelling,
            address: source.as_ptr().addr(),
            line: 0,
            keeps_ambiguous_meaning: false,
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

/// A list of stored commands. In a file, a single command needs no brackets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct StoredCommands(pub Vec<StoredCommand>);

impl StoredCommands {
    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<'de> Deserialize<'de> for StoredCommands {
    /// Reads a list, e.g. `["crash 3", "heal"]`, or a single command, e.g. `"crash 3"`.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let source = <&RawValue>::deserialize(deserializer)?.trim().get_ron();
        let stored_commands = if source.starts_with('[') {
            ron_options().from_str(source)
        } else {
            ron_options().from_str(source).map(|command| vec![command])
        };
        stored_commands
            .map(Self)
            .map_err(|error| D::Error::custom(error.code))
    }
}
