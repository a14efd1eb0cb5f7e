//! Resolves the parts of a save that are written as a user would type them.
//!
//! A typed command such as `"isolate leader"` depends on the state of the cluster. It is resolved
//! to concrete commands by simulating the run up to that point.

use raft_simulator::playground::{
    Command, HostKind, ImageError, MachineVtable, ServerNames, Simulation, TimedCommand, WorldImage,
};

use super::format::SaveFile;
use super::scalar::neutralised;
use super::{Save, SaveError, from_ron};
use crate::language::{
    CommandSyntaxError, ServerNameResolver, StoredCommand, StoredCommandError, TimedStoredCommand,
    locate_and_check_commands, split_command_and_arguments,
};
use crate::lesson::{ConditionError, LectureNote, SceneNote, StepFile};
use crate::rehearsal::Rehearsal;

impl Rehearsal {
    /// Starts a rehearsal from a save's cluster, with the save's scheduled commands.
    pub fn of(save: &Save) -> Result<Self, ImageError> {
        let world = Simulation::restore(
            MachineVtable::key_value(),
            save.image.clone(),
            HostKind::Inline,
            None,
        )?;
        Ok(Self::new(world, &save.then))
    }
}

/// Deserializes a save, e.g. `(nodes: 5)`. Also checks the syntax of its commands, and records
/// their line numbers for error messages.
pub(super) fn deserialize_save_file(text: &str) -> Result<SaveFile, CommandSyntaxError> {
    let mut file: SaveFile = from_ron(text)?;

    let note_commands = file.notes.iter_mut().flat_map(|note| &mut note.orders);
    let scheduled_commands = file.then.iter_mut().map(|line| &mut line.command);
    let mut commands: Vec<&mut StoredCommand> = note_commands.chain(scheduled_commands).collect();
    for command in &mut commands {
        command.keep_ambiguous_meaning();
    }
    locate_and_check_commands(commands, text)?;
    Ok(file)
}

/// The notes that are played to resolve the typed commands of later ones.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PlayedNotes {
    /// Only the notes with a `lecture` part.
    OfLecture,
    /// Also the notes that only have a condition.
    All,
}

/// The notes and scheduled commands of a save, before their typed commands are resolved.
pub(super) struct UnresolvedSaveParts {
    notes: Vec<StepFile>,
    /// The save's `then` field, sorted by time.
    scheduled_commands: Vec<TimedStoredCommand>,
    server_names: ServerNames,
}

impl UnresolvedSaveParts {
    /// Copies the notes, the scheduled commands and the server names out of a parsed save.
    pub(super) fn from_save_file(file: &SaveFile) -> Self {
        let mut scheduled_commands: Vec<TimedStoredCommand> =
            file.then.iter().cloned().map(TimedStoredCommand::from).collect();
        // The sort is stable, so commands of the same moment keep their order.
        scheduled_commands.sort_by_key(|command| (command.at, command.after));

        let labels = file.labels.clone().or_else(|| file.nodes.labels());
        Self {
            notes: file.notes.to_vec(),
            scheduled_commands,
            server_names: labels.unwrap_or_default().names,
        }
    }

    /// Resolves custom server names in the notes' conditions. An error includes its note's index.
    pub(super) fn resolve_server_names(&mut self) -> Result<(), (usize, ConditionError)> {
        let resolver = ServerNameResolver::new(&self.server_names);
        for (index, note) in self.notes.iter_mut().enumerate() {
            note.resolve_server_names(resolver)
                .map_err(|error| (index, error))?;
        }
        Ok(())
    }

    /// Returns true if a note or the schedule has a typed command, such as `"isolate leader"`.
    pub(super) fn has_typed_commands(&self) -> bool {
        // The meaning of a typed command can depend on the cluster.
        self.notes.iter().any(StepFile::has_typed_commands)
            || self
                .scheduled_commands
                .iter()
                .any(|command| command.to_timed_command().is_none())
    }

    /// Returns the notes and the scheduled commands, with all typed commands resolved.
    ///
    /// The caller must have checked that a world can be restored from `image`.
    pub(super) fn resolve_typed_commands(
        self,
        image: &WorldImage,
    ) -> Result<(Vec<SceneNote>, Vec<TimedCommand>), StoredCommandError> {
        let schedule = self.resolve_schedule(image)?;

        // A command can also rely on a note that only has a condition.
        let notes = self
            .resolve_notes(image, &schedule, PlayedNotes::OfLecture)
            .or_else(|error| {
                self.resolve_notes(image, &schedule, PlayedNotes::All)
                    .or(Err(error))
            })?;
        Ok((notes, schedule))
    }

    /// Returns the scheduled commands. Simulates the run only if one of them is typed.
    fn resolve_schedule(&self, image: &WorldImage) -> Result<Vec<TimedCommand>, StoredCommandError> {
        let concrete_commands: Option<Vec<TimedCommand>> = self
            .scheduled_commands
            .iter()
            .map(TimedStoredCommand::to_timed_command)
            .collect();
        match concrete_commands {
            Some(commands) => Ok(commands),
            None => self
                .start_rehearsal(image, &[])
                .resolve_script_lines(&self.scheduled_commands),
        }
    }

    /// Returns the notes, with terminal control characters replaced and typed commands resolved.
    /// Plays the notes up to the last one that has a typed command.
    fn resolve_notes(
        &self,
        image: &WorldImage,
        schedule: &[TimedCommand],
        played_notes: PlayedNotes,
    ) -> Result<Vec<SceneNote>, StoredCommandError> {
        let mut steps: Vec<SceneNote> = self
            .notes
            .iter()
            .map(|note| note.step.reworded(neutralised))
            .collect();
        let Some(last_typed_index) = self.notes.iter().rposition(StepFile::has_typed_commands) else {
            return Ok(steps);
        };

        let mut rehearsal = self.start_rehearsal(image, schedule);
        for (step, step_file) in steps.iter_mut().zip(&self.notes[..=last_typed_index]) {
            // The commands rely on this step, so a lecture must play it too.
            if played_notes == PlayedNotes::All && step.lecture.is_none() && step.until.is_some() {
                step.lecture = Some(Box::new(LectureNote::of(step)));
            }

            let Some(note) = &mut step.lecture else { continue };
            if note.again {
                // The scene restarts, but the event budget carries over.
                let remaining_budget = rehearsal.remaining_event_budget();
                rehearsal = self
                    .start_rehearsal(image, schedule)
                    .with_event_budget(remaining_budget);
            }

            // A lecture continues if a note's goal is not met, so the outcome is ignored here.
            // `raft-play check` reports it.
            let mut commands = Vec::new();
            let outcome = rehearsal.play_lecture_note(note, |rehearsal| {
                commands = resolve_and_execute_commands(rehearsal, &step_file.orders)?;
                Ok(())
            })?;
            drop(outcome);
            note.commands = commands;
        }
        Ok(steps)
    }

    /// Starts a simulation of the saved cluster that knows the save's server names.
    fn start_rehearsal(&self, image: &WorldImage, schedule: &[TimedCommand]) -> Rehearsal {
        let world = Simulation::restore(MachineVtable::key_value(), image.clone(), HostKind::Inline, None)
            .expect("the image was restored before");
        Rehearsal::new(world, schedule).with_server_names(self.server_names.clone())
    }
}

/// Resolves and executes stored commands one by one, so that each sees the effects of the previous
/// ones. Returns the concrete commands, including those that the cluster refused.
fn resolve_and_execute_commands(
    rehearsal: &mut Rehearsal,
    stored_commands: &[StoredCommand],
) -> Result<Vec<Command>, StoredCommandError> {
    let mut commands = Vec::new();
    for stored_command in stored_commands {
        for command in rehearsal.resolve_stored_command(stored_command)? {
            // A lecture continues after a refused command, and `raft-play check` reports it.
            drop(rehearsal.resume_and_execute(command.clone()));
            commands.push(command);
        }
    }
    Ok(commands)
}

/// Expands a shorthand for a starting state, such as `1 1 2 / 1`, `logs 1 1 2 / 1` or `nodes 5`, to
/// the text of a save, e.g. `(nodes: 5)`. Returns `None` if the text may be the name of a scene.
pub(super) fn shorthand_to_save_text(shorthand: &str) -> Option<String> {
    let shorthand = shorthand.trim().trim_start_matches(':');
    match split_command_and_arguments(shorthand) {
        ("nodes", argument) => {
            let count: u64 = argument.trim().parse().ok()?;
            Some(format!("(nodes: {count})"))
        }
        ("logs", logs) => Some(format!("(nodes: {logs:?})")),
        _ if looks_like_typed_logs(shorthand) => Some(format!("(nodes: {shorthand:?})")),
        _ => None,
    }
}

/// Returns true if the text has several rows, and a term or a `-` for an empty log, e.g. `1 2 / -`.
fn looks_like_typed_logs(text: &str) -> bool {
    let has_several_rows = text.contains(['/', '\n']);
    let has_log = text.contains(|character: char| character.is_ascii_digit() || character == '-');
    has_several_rows && has_log
}

/// Replaces an error's position with `place`, e.g. `line 3, column 5: `.
///
/// Used for errors in a save text that was generated from a `start` field, because positions in
/// that text mean nothing to the user.
pub(super) fn replace_error_position(error: SaveError, place: String) -> SaveError {
    match error {
        SaveError::Syntax(super::SyntaxError { name, problem, .. })
        | SaveError::Scene { name, problem, .. } => SaveError::Scene { name, place, problem },
        SaveError::Image { name, source, .. } => SaveError::Image { name, place, source },
        error => error,
    }
}
