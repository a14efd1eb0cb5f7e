//! Typed commands and typed logs in a save.

use raft_server::machine::KeyValue;
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{HostKind, ImageError, TimedCommand, World, WorldImage};
use ron::error::SpannedError;

use super::format::SaveFile;
use super::scalar::neutralised;
use super::{Save, SaveError, from_ron};
use crate::language::{
    ServerNameResolver, StoredCommandError, TimedStoredCommand, command_in, locate_orders,
};
use crate::lesson::{ConditionError, Step, StepFile};
use crate::rehearsal::Rehearsal;

impl Rehearsal {
    /// Begins with a save.
    pub fn of(save: &Save) -> Result<Self, ImageError> {
        let world = World::restore(save.image.clone(), HostKind::Inline, None)?;
        Ok(Self::new(world, &save.then))
    }
}

/// Reads the structure of a save, and checks the spelling of its commands.
pub(super) fn read(text: &str) -> Result<SaveFile, SpannedError> {
    let mut file: SaveFile = from_ron(text)?;
    let of_notes = file.notes.iter_mut().flat_map(|note| &mut note.orders);
    let scheduled = file.then.iter_mut().map(|line| &mut line.command);
    locate_orders(of_notes.chain(scheduled), text)?;
    Ok(file)
}

/// The parts of a save that can have typed commands.
pub(super) struct UnresolvedSaveParts {
    notes: Vec<StepFile>,
    then: Vec<TimedStoredCommand>,
    names: ServerNames,
}

impl UnresolvedSaveParts {
    pub(super) fn of(file: &SaveFile) -> Self {
        let mut then: Vec<TimedStoredCommand> =
            file.then.iter().cloned().map(TimedStoredCommand::from).collect();
        // The sort is stable, so commands of the same moment keep their order.
        then.sort_by_key(|timed| (timed.at, timed.after));

        let labels = file.labels.clone().or_else(|| file.nodes.labels());
        Self {
            notes: file.notes.to_vec(),
            then,
            names: labels.unwrap_or_default().names,
        }
    }

    /// Reads the conditions that have own names. An error comes with the position of its note, from 0.
    pub(super) fn name_servers(&mut self) -> Result<(), (usize, ConditionError)> {
        let names = ServerNameResolver::in_file(&self.names);
        let mut notes = self.notes.iter_mut().enumerate();
        notes.try_for_each(|(place, note)| note.name_servers(names).map_err(|error| (place, error)))
    }

    pub(super) fn is_typed(&self) -> bool {
        self.notes.iter().any(StepFile::is_typed) || self.then.iter().any(|timed| timed.released().is_none())
    }

    /// Returns the notes and the scheduled commands. A world must have been created from `image` before.
    pub(super) fn resolve(
        self,
        image: &WorldImage,
    ) -> Result<(Vec<Step>, Vec<TimedCommand>), StoredCommandError> {
        let begin = |scheduled: &[TimedCommand]| {
            let world = World::<KeyValue>::restore(image.clone(), HostKind::Inline, None);
            Rehearsal::new(world.expect("the image was restored before"), scheduled).named(self.names.clone())
        };

        let then = match self.then.iter().map(TimedStoredCommand::released).collect() {
            Some(then) => then,
            None => begin(&[]).resolve(&self.then)?,
        };

        let mut notes: Vec<Step> = self
            .notes
            .iter()
            .map(|note| note.step.reworded(neutralised))
            .collect();
        let Some(last_typed) = self.notes.iter().rposition(StepFile::is_typed) else {
            return Ok((notes, then));
        };

        let mut rehearsal = begin(&then);
        for (step, file) in notes.iter_mut().zip(&self.notes[..=last_typed]) {
            let Some(note) = &mut step.lecture else { continue };
            if note.again {
                rehearsal = begin(&then).up_to(rehearsal.budget());
            }

            // A lecture goes on after a refusal or a goal that is not met, and `check` reports both.
            let mut commands = Vec::new();
            drop(rehearsal.play_note(note, |rehearsal| {
                for order in &file.orders {
                    for command in rehearsal.meaning(order)? {
                        drop(rehearsal.give(command.clone()));
                        commands.push(command);
                    }
                }
                Ok(())
            })?);
            note.commands = commands;
        }
        Ok((notes, then))
    }
}

/// Returns the text of a save for a start such as `1 1 2 / 1`, `logs 1 1 2 / 1` or `nodes 5`. Returns `None`
/// for a text that can be the name of a scene.
pub(super) fn start_of(text: &str) -> Option<String> {
    let text = text.trim().trim_start_matches(':');
    let is_logs =
        text.contains(['/', '\n']) && text.contains(|letter: char| letter.is_ascii_digit() || letter == '-');
    match command_in(text) {
        ("nodes", count) => Some(format!("(nodes: {})", count.trim().parse::<u64>().ok()?)),
        ("logs", logs) => Some(format!("(nodes: {logs:?})")),
        _ => is_logs.then(|| format!("(nodes: {text:?})")),
    }
}

/// Moves an error in the result of [`start_of`] to the place of the start.
pub(super) fn at_start(error: SaveError, place: String) -> SaveError {
    match error {
        SaveError::Syntax(super::SyntaxError { name, problem, .. })
        | SaveError::Scene { name, problem, .. } => SaveError::Scene { name, place, problem },
        SaveError::Image { name, source, .. } => SaveError::Image { name, place, source },
        error => error,
    }
}
