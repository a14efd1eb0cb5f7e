//! Turns a script into commands with exact moments, before its run begins.

use std::path::{Path, PathBuf};

use raft_consensus::types::VirtualTime;
use raft_play_files::rehearsal::{Rehearsal, RunSegment};
use raft_play_files::save::SaveFolders;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::script::written::WrittenScript;
use raft_play_files::save::script::{SCRIPT_BYTES_MAX, Script, ScriptError};
use raft_play_files::save::text::read_text;
use raft_play_files::teaching::slides::{
    AuthorFinding, ParsedCommandScript, PlayedScript, ScriptViewRequest, has_raft_code_block,
};
use raft_simulator::playground::TimedCommand;

use super::kind::{has_only_comments, has_plain_command, is_ron};
use super::slides::with_compile_host;
use crate::error::CliError;

/// A script file that is not parsed yet.
pub(super) struct ScriptText {
    pub(super) path: PathBuf,
    pub(super) text: String,
}

/// The commands that are played after a cluster has started.
pub(crate) struct ScriptCommands {
    /// Their file, for messages.
    pub(crate) path: PathBuf,
    pub(crate) form: ScriptForm,
}

pub(crate) enum ScriptForm {
    /// A script in RON. Its `until` does not end the run.
    Timed(WrittenScript),
    /// A script in RON, for a run that ends where its recording did.
    Recorded(WrittenScript),
    /// The commands of a lecture or a share code, which already have their moments and their end.
    Exact(Script),
    /// A script with one command per line, such as `isolate leader`.
    Plain(ParsedCommandScript),
}

/// The commands of a run, with their exact moments.
#[derive(Debug, Default)]
#[cfg_attr(
    not(feature = "tui"),
    expect(dead_code, reason = "only the screen reads some fields")
)]
pub(crate) struct RunSchedule {
    /// All commands in order, including those that the save has scheduled.
    pub(crate) commands: Vec<TimedCommand>,
    /// The script, without the commands that the save has scheduled.
    pub(crate) script: Script,
    /// The time at which the script ends the run, and the number of events at that time.
    pub(crate) end: Option<(VirtualTime, u32)>,
    /// The number of typed commands after the end. They are dropped, because their meaning depends
    /// on a state that the run never reaches.
    pub(crate) dropped_command_count: usize,
    /// The lines that change the view instead of the cluster.
    pub(crate) view_requests: Vec<ScriptViewRequest>,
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

    /// Parses the text as a script in RON, whose commands have times.
    pub(super) fn parse_timed(&self) -> Result<WrittenScript, ScriptError> {
        WrittenScript::parse(&self.text).map_err(|source| ScriptError::Format {
            path: self.path.clone(),
            source,
        })
    }

    /// Parses the text as a script in RON, or as plain lines such as `isolate leader`.
    pub(super) fn parse(self, save_store: &SaveFolders) -> Result<ScriptCommands, CliError> {
        let name = self.path.display().to_string();
        let begins_like_ron = is_ron(&self.text);
        if has_raft_code_block(&self.text) && !begins_like_ron {
            let name = neutralised(&name);
            return Err(CliError::Usage(format!(
                "{name} is a lecture, not a script. Leave out --commands"
            )));
        }

        // A `.ron` file without any plain command is probably broken RON, and the RON parser
        // explains the usual mistakes.
        let has_ron_extension = self.path.extension() == Some("ron".as_ref());
        let has_other_content =
            || !has_only_comments(&self.text) && !has_plain_command(save_store, &name, &self.text);
        let is_meant_as_ron = begins_like_ron || (has_ron_extension && has_other_content());

        let form = if is_meant_as_ron {
            ScriptForm::Timed(self.parse_timed()?)
        } else {
            let script = with_compile_host(save_store, &name, |host| {
                ParsedCommandScript::parse(&self.text, host)
            })?;
            ScriptForm::Plain(script)
        };
        Ok(ScriptCommands {
            path: self.path,
            form,
        })
    }
}

impl ScriptCommands {
    /// Returns true if the script says how long its run lasts.
    pub(crate) fn has_end(&self) -> bool {
        match &self.form {
            ScriptForm::Timed(_) => false,
            ScriptForm::Recorded(timed) => timed.script.until.is_some(),
            ScriptForm::Exact(script) => script.until.is_some(),
            ScriptForm::Plain(_) => true,
        }
    }

    /// Returns the time of the last command, or `None` if the script names no times.
    pub(crate) fn last_command_time(&self) -> Option<VirtualTime> {
        match &self.form {
            ScriptForm::Timed(timed) | ScriptForm::Recorded(timed) => {
                timed.orders.iter().map(|command| command.at).max()
            }
            ScriptForm::Exact(script) => script.commands.iter().map(|command| command.at).max(),
            ScriptForm::Plain(_) => None,
        }
    }

    /// Finds the exact moment of each command, and merges the commands with `scheduled_by_save`.
    ///
    /// Typed commands, such as `isolate leader`, depend on the state of the cluster. They are
    /// resolved on a copy, which `start_rehearsal` starts.
    pub(super) fn into_schedule(
        self,
        save_store: &SaveFolders,
        scheduled_by_save: &[TimedCommand],
        time_limit: Option<VirtualTime>,
        start_rehearsal: impl FnOnce() -> Result<Rehearsal, CliError>,
    ) -> Result<RunSchedule, CliError> {
        let has_end = self.has_end();
        let name = self.path.display().to_string();

        let mut dropped_command_count = 0;
        let script = match self.form {
            ScriptForm::Plain(plain_script) => {
                let rehearsal = start_rehearsal()?;
                let played = with_compile_host(save_store, &name, |host| plain_script.play(rehearsal, host))?;
                return RunSchedule::from_played_script(played, scheduled_by_save, &name);
            }
            ScriptForm::Exact(script) => script,
            ScriptForm::Timed(mut timed) | ScriptForm::Recorded(mut timed) => {
                if let Some(time_limit) = time_limit {
                    dropped_command_count = drop_typed_commands_after(&mut timed, time_limit);
                }

                if timed.is_typed() {
                    let resolved = timed.resolve(start_rehearsal()?);
                    resolved.map_err(|error| CliError::Usage(format!("{name}: {error}")))?
                } else {
                    timed.script
                }
            }
        };

        // The sort is stable, so the save's commands come first within a moment.
        let mut commands = [scheduled_by_save, &script.commands].concat();
        commands.sort_by_key(|command| (command.at, command.after));

        let end = match script.until {
            Some(end_time) if has_end => Some((end_time, script.after.unwrap_or(u32::MAX))),
            _ => None,
        };
        Ok(RunSchedule {
            commands,
            script,
            end,
            dropped_command_count,
            ..RunSchedule::default()
        })
    }
}

/// Removes the commands after `time_limit` that depend on the cluster's state. Returns their
/// number.
fn drop_typed_commands_after(script: &mut WrittenScript, time_limit: VirtualTime) -> usize {
    let dropped = script.orders.extract_if(.., |command| {
        command.at > time_limit && command.to_timed_command().is_none()
    });
    dropped.count()
}

impl RunSchedule {
    /// Builds the schedule of a plain script from its rehearsal. Fails if the script has mistakes.
    fn from_played_script(
        played: PlayedScript,
        scheduled_by_save: &[TimedCommand],
        script_name: &str,
    ) -> Result<Self, CliError> {
        let remarks = fail_on_mistakes_or_get_remarks(&played.findings, script_name)?;

        let commands = [&played.run.commands[..], &played.scheduled].concat();
        let end = (played.run.until, played.run.events);

        let mut script = segment_to_script(played.run);
        script
            .commands
            .retain(|command| !is_scheduled(command, scheduled_by_save));
        Ok(Self {
            commands,
            script,
            end: Some(end),
            dropped_command_count: 0,
            view_requests: played.view_requests,
            remarks,
        })
    }
}

/// Returns true if `command` is in `scheduled_by_save`. Ignores its event count, which a rehearsal
/// may have changed.
pub(crate) fn is_scheduled(command: &TimedCommand, scheduled_by_save: &[TimedCommand]) -> bool {
    scheduled_by_save
        .iter()
        .any(|scheduled| scheduled.at == command.at && scheduled.command == command.command)
}

pub(super) fn segment_to_script(segment: RunSegment) -> Script {
    Script {
        commands: segment.commands,
        until: Some(segment.until),
        after: Some(segment.events),
        ..Script::default()
    }
}

/// Fails with a list of the mistakes among `findings`. If there are none, returns the findings as
/// remarks for the user.
pub(super) fn fail_on_mistakes_or_get_remarks(
    findings: &[AuthorFinding],
    file_name: &str,
) -> Result<Vec<String>, CliError> {
    let mut mistakes = Vec::new();
    let mut remarks = Vec::new();
    for finding in findings {
        let message = match finding.line {
            ParsedCommandScript::ADDED_LINE => format!("--do {}", finding.text),
            _ => format!("{}: {finding}", neutralised(file_name)),
        };
        if finding.is_mistake {
            mistakes.push(message);
        } else {
            remarks.push(message);
        }
    }

    if !mistakes.is_empty() {
        return Err(CliError::Usage(mistakes.join("\n")));
    }
    Ok(remarks)
}
