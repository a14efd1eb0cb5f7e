//! Handwritten scripts. Their typed commands, such as `"isolate leader"`, must be resolved against
//! a cluster.

use raft_play_syntax::Problem;

use super::{
    FormatError, SCRIPT_BYTES_MAX, SCRIPT_COMMANDS_MAX, SCRIPT_VERSION, Script, ScriptFile,
    ScriptVersionHeader, SolvedTaskFingerprints,
};
use crate::language::{
    CommandSyntaxError, StoredCommandError, TimedStoredCommand, locate_and_check_commands,
};
use crate::rehearsal::Rehearsal;
use crate::save::ron_options;
use crate::save::scalar::{Seconds, TraceHash};
use crate::save::wrong_kind::{RonFileKind, WrongFileKind};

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
    /// Parses a script, e.g. `(commands: [(at: 1.5, do: "isolate leader")])`.
    pub fn parse(text: &str) -> Result<Self, FormatError> {
        if text.len() as u64 > SCRIPT_BYTES_MAX {
            return Err(FormatError::Large(SCRIPT_BYTES_MAX));
        }

        let prefer_wrong_kind_error = |error| match RonFileKind::Script.diagnose_other_kind(text) {
            Some(WrongFileKind {
                line,
                column,
                problem,
            }) => FormatError::Syntax {
                line,
                column,
                reason: problem,
                unknown_line: None,
            },
            None => error,
        };

        // A later version can contain unknown fields, so the version is checked first.
        if let Ok(ScriptVersionHeader {
            version: Some(version),
        }) = ron_options().from_str(text)
            && !(1..=SCRIPT_VERSION).contains(&version)
        {
            return Err(prefer_wrong_kind_error(FormatError::Version { found: version }));
        }

        let to_format_error = |CommandSyntaxError { error, unknown_line }| {
            let problem = Problem::in_ron(&error, text, "(commands: [])");
            FormatError::Syntax {
                line: problem.line,
                column: problem.column,
                reason: problem.what,
                unknown_line,
            }
        };
        let mut file: ScriptFile = ron_options()
            .from_str(text)
            .map_err(|error| to_format_error(error.into()))
            .map_err(prefer_wrong_kind_error)?;
        let commands = file.commands.iter_mut().map(|line| &mut line.command);
        locate_and_check_commands(commands, text).map_err(to_format_error)?;

        let mut written = Self::try_from(file)?;
        if written.script.task.is_some() {
            written.keep_ambiguous_meanings();
        }
        Ok(written)
    }

    /// Lets lines such as `join 3` keep their meaning, because the script is a solution.
    pub(crate) fn keep_ambiguous_meanings(&mut self) {
        for timed in &mut self.orders {
            timed.stored.keep_ambiguous_meaning();
        }
    }

    /// True if the script has a typed command, whose meaning depends on the cluster.
    pub fn is_typed(&self) -> bool {
        self.find_first_typed_command().is_some()
    }

    fn find_first_typed_command(&self) -> Option<&TimedStoredCommand> {
        self.orders
            .iter()
            .find(|timed| timed.stored.as_serialized_command().is_none())
    }

    /// Replaces the typed commands with exact ones, by playing the script in `rehearsal`.
    pub fn resolve(self, rehearsal: Rehearsal) -> Result<Script, StoredCommandError> {
        let commands = rehearsal.resolve_script_lines(&self.orders)?;
        Ok(Script {
            commands,
            ..self.script
        })
    }

    /// Converts to a [`Script`] without a cluster. Fails if there is a typed command.
    pub(crate) fn into_script_if_no_typed_commands(self) -> Result<Script, FormatError> {
        let Some(typed_command) = self.find_first_typed_command() else {
            return Ok(self.script);
        };

        let StoredCommandError { line, problem } = typed_command
            .stored
            .build_error("a typed command needs a cluster, which is unknown here");
        Err(FormatError::Syntax {
            line: line.max(1),
            column: 1,
            reason: problem,
            unknown_line: None,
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
            until: file.until.map(Seconds::to_virtual_time),
            after: file.after,
            revision: file.revision,
            variant: file.variant,
            result: file.result,
            commands: orders
                .iter()
                .filter_map(TimedStoredCommand::to_timed_command)
                .collect(),
        };
        script.check()?;
        Ok(Self {
            script,
            orders,
            basis: file.basis,
        })
    }
}
