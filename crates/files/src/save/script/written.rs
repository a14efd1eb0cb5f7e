//! A script as a person has written it. Its typed commands get their meaning from a cluster.

use std::path::Path;

use raft_play_syntax::Problem;
use raft_server::machine::Inspect;

use super::{
    FormatError, SCRIPT_BYTES_MAX, SCRIPT_COMMANDS_MAX, SCRIPT_VERSION, Script, ScriptError, ScriptFile,
    ScriptVersionHeader, SolvedTaskFingerprints,
};
use crate::language::{StoredCommandError, TimedStoredCommand, locate_orders};
use crate::rehearsal::Rehearsal;
use crate::save::ron_options;
use crate::save::scalar::{Seconds, TraceHash};
use crate::save::text::read_text;

/// A script that can contain typed commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenScript {
    /// The script, without its typed commands.
    pub script: Script,
    /// All commands, in the order of execution.
    pub orders: Vec<TimedStoredCommand>,
    pub(crate) basis: Option<SolvedTaskFingerprints>,
}

impl WrittenScript {
    /// Reads a file.
    pub fn read(path: &Path) -> Result<Self, ScriptError> {
        let text = read_text(path, SCRIPT_BYTES_MAX).map_err(|source| ScriptError::Read {
            path: path.to_owned(),
            source,
        })?;
        Self::parse(&text).map_err(|source| ScriptError::Format {
            path: path.to_owned(),
            source,
        })
    }

    /// Reads a text.
    pub fn parse(text: &str) -> Result<Self, FormatError> {
        if text.len() as u64 > SCRIPT_BYTES_MAX {
            return Err(FormatError::Large(SCRIPT_BYTES_MAX));
        }
        // A later version can contain unknown fields, so the version is checked first.
        if let Ok(ScriptVersionHeader { version: Some(found) }) = ron_options().from_str(text)
            && !(1..=SCRIPT_VERSION).contains(&found)
        {
            return Err(FormatError::Version { found });
        }

        let file = ron_options().from_str(text).and_then(|mut file: ScriptFile| {
            locate_orders(file.commands.iter_mut().map(|line| &mut line.command), text)?;
            Ok(file)
        });
        Self::try_from(file.map_err(|error| {
            let Problem { line, column, what } = Problem::in_ron(&error, text, "(commands: [])");
            FormatError::Syntax {
                line,
                column,
                reason: what,
            }
        })?)
    }

    /// True if a command depends on the cluster.
    pub fn is_typed(&self) -> bool {
        self.orders.iter().any(|timed| timed.stored.released().is_none())
    }

    /// Returns the script for a rehearsal of its cluster.
    pub fn resolve<M: Inspect + Default>(
        self,
        rehearsal: Rehearsal<M>,
    ) -> Result<Script, StoredCommandError> {
        let commands = rehearsal.resolve(&self.orders)?;
        Ok(Script {
            commands,
            ..self.script
        })
    }

    /// Returns the script, unless it needs a cluster.
    pub(crate) fn released(self) -> Result<Script, FormatError> {
        let Some(typed) = self.orders.iter().find(|timed| timed.stored.released().is_none()) else {
            return Ok(self.script);
        };
        let StoredCommandError { line, problem } = typed
            .stored
            .error("a typed command needs a cluster, which is unknown here");
        Err(FormatError::Syntax {
            line: line.max(1),
            column: 1,
            reason: problem,
        })
    }
}

impl TryFrom<ScriptFile> for WrittenScript {
    type Error = FormatError;

    fn try_from(file: ScriptFile) -> Result<Self, FormatError> {
        if file.commands.len() > SCRIPT_COMMANDS_MAX {
            return Err(FormatError::Commands(file.commands.len()));
        }

        let mut orders: Vec<TimedStoredCommand> =
            file.commands.into_iter().map(TimedStoredCommand::from).collect();
        // The sort is stable, so commands of the same moment keep their order.
        orders.sort_by_key(|timed| (timed.at, timed.after));

        let script = Script {
            answer: file.answer,
            answers: file.answers,
            task: file.task,
            task_text: file.task_text,
            student: file.student,
            trace: file.trace,
            start: file.start.map(|TraceHash(hash)| hash),
            until: file.until.map(Seconds::instant),
            after: file.after,
            revision: file.revision,
            variant: file.variant,
            result: file.result,
            commands: orders.iter().filter_map(TimedStoredCommand::released).collect(),
        };
        script.check()?;
        Ok(Self {
            script,
            orders,
            basis: file.basis,
        })
    }
}
