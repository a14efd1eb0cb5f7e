//! Turns a script into commands with exact moments, before its run begins.

use std::path::{Path, PathBuf};

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::language::{Rehearsal, RunSegment, WrittenScript};
use raft_play_files::__private::slides::{
    AuthorFinding, ParsedCommandScript, PlayedScript, ScriptStatusRequest, has_block,
};
use raft_play_files::save::Shelf;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::script::{SCRIPT_BYTES_MAX, Script, ScriptError};
use raft_play_files::save::text::read_text;
use raft_server::machine::Inspect;
use raft_simulator::playground::TimedCommand;

use super::kind::is_ron;
use super::slides::around;
use crate::error::CliError;

/// The file of a script.
pub(super) struct ScriptText {
    pub(super) path: PathBuf,
    pub(super) text: String,
}

/// The commands that follow a start.
pub(crate) struct ScriptCommands {
    /// Their file, for messages.
    pub(crate) path: PathBuf,
    pub(crate) form: ScriptForm,
}

pub(crate) enum ScriptForm {
    /// A script in RON. It does not limit its run.
    Timed(WrittenScript),
    /// The same, for a run that ends where its recording did.
    Recorded(WrittenScript),
    /// The commands of a lesson or a share code, which have their moments and their end already.
    Exact(Script),
    Plain(ParsedCommandScript),
}

/// The commands of a run.
#[derive(Debug, Default)]
#[cfg_attr(
    not(feature = "tui"),
    expect(dead_code, reason = "only the screen reads some fields")
)]
pub(crate) struct RunSchedule {
    /// All commands in order, with those that the save has scheduled.
    pub(crate) commands: Vec<TimedCommand>,
    /// The script, with only its own commands.
    pub(crate) script: Script,
    /// The time at which the script ends the run, and the number of events at that time.
    pub(crate) end: Option<(VirtualTime, u32)>,
    /// The number of typed commands after the end. They have no moment at which they could get a meaning.
    pub(crate) unread: usize,
    /// The commands for the view.
    pub(crate) view: Vec<String>,
    pub(crate) statuses: Vec<ScriptStatusRequest>,
    pub(crate) remarks: Vec<String>,
}

impl ScriptText {
    pub(super) fn new(path: impl Into<PathBuf>, text: String) -> Self {
        let path = path.into();
        Self { path, text }
    }

    pub(super) fn read(path: &Path) -> Result<Self, ScriptError> {
        let text = read_text(path, SCRIPT_BYTES_MAX).map_err(|source| ScriptError::Read {
            path: path.to_owned(),
            source,
        })?;
        Ok(Self::new(path, text))
    }

    pub(super) fn timed(&self) -> Result<WrittenScript, ScriptError> {
        WrittenScript::parse(&self.text).map_err(|source| ScriptError::Format {
            path: self.path.clone(),
            source,
        })
    }

    pub(super) fn parse(self, saves: &Shelf) -> Result<ScriptCommands, CliError> {
        // A text without any command is more likely broken RON, whose reader knows its usual mistakes.
        let is_called_ron = self.path.extension() == Some("ron".as_ref());
        let name = self.path.display().to_string();
        if has_block(&self.text) && !is_ron(&self.text) {
            let name = neutralised(&name);
            return Err(CliError::Usage(format!(
                "{name} is a lecture, not a script. Leave out --commands"
            )));
        }

        let has_command = || {
            around(saves, &name, |around| {
                ParsedCommandScript::has_command(&self.text, around)
            })
        };

        let form = if is_ron(&self.text) || is_called_ron && !has_command().unwrap_or(false) {
            ScriptForm::Timed(self.timed()?)
        } else {
            ScriptForm::Plain(around(saves, &name, |around| {
                ParsedCommandScript::read(&self.text, around)
            })?)
        };
        Ok(ScriptCommands {
            path: self.path,
            form,
        })
    }
}

impl ScriptCommands {
    /// True if the script says how long its run lasts.
    pub(crate) fn has_end(&self) -> bool {
        match &self.form {
            ScriptForm::Timed(_) => false,
            ScriptForm::Recorded(written) => written.script.until.is_some(),
            ScriptForm::Exact(script) => script.until.is_some(),
            ScriptForm::Plain(_) => true,
        }
    }

    /// Returns the commands for a cluster that has scheduled `then`. Typed ones need a rehearsal on a second
    /// cluster, which `rehearse` starts. Those after `limit` are left out.
    pub(super) fn schedule<M: Inspect + Default>(
        self,
        saves: &Shelf,
        then: &[TimedCommand],
        limit: Option<VirtualTime>,
        rehearse: impl FnOnce() -> Result<Rehearsal<M>, CliError>,
    ) -> Result<RunSchedule, CliError> {
        let (has_end, name) = (self.has_end(), self.path.display().to_string());
        let mut unread = 0;
        let script = match self.form {
            ScriptForm::Plain(plain) => {
                let rehearsal = rehearse()?;
                let played = around(saves, &name, |around| plain.play(rehearsal, around))?;
                return of_performance(played, then, &name);
            }
            ScriptForm::Exact(script) => script,
            ScriptForm::Timed(mut written) | ScriptForm::Recorded(mut written) => {
                let is_late = |at| limit.is_some_and(|limit| at > limit);
                let late = written
                    .orders
                    .extract_if(.., |timed| is_late(timed.at) && timed.released().is_none());
                unread = late.count();

                if written.is_typed() {
                    let script = written.resolve(rehearse()?);
                    script.map_err(|error| CliError::Usage(format!("{name}: {error}")))?
                } else {
                    written.script
                }
            }
        };

        // The sort is stable, so scheduled commands come first within a moment.
        let mut commands = [then, &script.commands].concat();
        commands.sort_by_key(|timed| (timed.at, timed.after));
        let end = script.until.filter(|_| has_end);
        Ok(RunSchedule {
            commands,
            end: end.map(|until| (until, script.after.unwrap_or(u32::MAX))),
            script,
            unread,
            ..RunSchedule::default()
        })
    }
}

fn of_performance(played: PlayedScript, then: &[TimedCommand], name: &str) -> Result<RunSchedule, CliError> {
    let PlayedScript {
        run,
        scheduled,
        view,
        statuses,
        findings,
    } = played;
    let remarks = remarks_in(&findings, name)?;

    let (commands, end) = ([&run.commands[..], &scheduled].concat(), (run.until, run.events));
    let mut script = script_of(run);
    script.commands.retain(|timed| !is_scheduled(timed, then));
    Ok(RunSchedule {
        commands,
        script,
        end: Some(end),
        unread: 0,
        view,
        statuses,
        remarks,
    })
}

/// True if a command is one that a save has scheduled. A rehearsal can have changed its count of events.
pub(crate) fn is_scheduled(timed: &TimedCommand, then: &[TimedCommand]) -> bool {
    then.iter()
        .any(|own| own.at == timed.at && own.command == timed.command)
}

pub(super) fn script_of(run: RunSegment) -> Script {
    Script {
        commands: run.commands,
        until: Some(run.until),
        after: Some(run.events),
        ..Script::default()
    }
}

/// Returns the remarks on a file, each with its line. Fails if it has mistakes.
pub(super) fn remarks_in(findings: &[AuthorFinding], name: &str) -> Result<Vec<String>, CliError> {
    let told = |is_mistake: bool| -> Vec<String> {
        let chosen = findings.iter().filter(|finding| finding.is_mistake == is_mistake);
        chosen
            .map(|finding| match finding.line {
                ParsedCommandScript::ADDED_LINE => format!("--do {}", finding.text),
                _ => format!("{}: {finding}", neutralised(name)),
            })
            .collect()
    };

    let mistakes = told(true);
    if mistakes.is_empty() {
        Ok(told(false))
    } else {
        Err(CliError::Usage(mistakes.join("\n")))
    }
}
