//! Plays a scene or a script, to find what would fail in front of a class.

use raft_simulator::playground::ImageError;

use super::{AuthorFinding, MISTAKES_TOLD};
use crate::language::{StoredCommand, StoredCommandError, TimedStoredCommand, ambiguities_in};
use crate::lesson::LectureNote;
use crate::rehearsal::{Rehearsal, RehearsalError};
use crate::save::Save;
use crate::save::locate::{SaveProblemLocation, locate};
use crate::teaching::lecture::notes_of;

/// Returns the line of a note in the text of a scene, or 1 if it is not found. `note` is an index.
pub fn line_of_note(text: &str, note: usize) -> usize {
    line_of(text, "notes", note)
}

fn line_of(text: &str, list: &'static str, index: usize) -> usize {
    locate(text, SaveProblemLocation::Element(list, index)).map_or(1, |(line, _)| line)
}

/// Plays the scheduled commands of a scene, and its notes as a lecture does. `text` is its file.
///
/// Outside a lecture, a note without the field `lecture` can wait for the user. So there it is only a remark
/// if its condition is never met.
pub fn check_scene(scene: &Save, text: &str, is_in_lecture: bool) -> Result<Vec<AuthorFinding>, ImageError> {
    let bare = Save {
        then: Vec::new(),
        ..scene.clone()
    };
    let scheduled: Vec<TimedStoredCommand> =
        scene.then.iter().cloned().map(TimedStoredCommand::from).collect();
    let mut findings = check_script(Rehearsal::of(&bare)?, &scheduled);
    for finding in &mut findings {
        finding.line = locate(text, SaveProblemLocation::Field("then")).map_or(1, |(line, _)| line);
    }

    for (place, step) in scene.notes.iter().enumerate() {
        let in_lecture = step.lecture.iter().flat_map(|note| &note.until);
        let remarks = step.until.iter().chain(in_lecture).flat_map(ambiguities_in);
        findings.extend(remarks.map(|remark| AuthorFinding::remark(line_of_note(text, place), remark)));
    }

    let is_scripted = scene.notes.iter().any(|step| step.lecture.is_some());
    let places = (0..scene.notes.len()).filter(|place| !is_scripted || scene.notes[*place].lecture.is_some());

    let mut rehearsal = Rehearsal::of(scene)?;
    for (place, note) in places.zip(notes_of(&scene.notes)) {
        if note.again {
            rehearsal = Rehearsal::of(scene)?.up_to(rehearsal.budget());
        }
        let Err(problem) = play(&mut rehearsal, &note) else {
            continue;
        };

        let line = line_of_note(text, place);
        findings.push(if is_scripted || is_in_lecture {
            AuthorFinding::mistake(line, problem)
        } else {
            AuthorFinding::remark(
                line,
                format!("{problem}. So this note needs an action of the user"),
            )
        });
    }
    Ok(findings)
}

fn play(rehearsal: &mut Rehearsal, note: &LectureNote) -> Result<(), String> {
    let met = rehearsal.play_note(note, |rehearsal| {
        note.commands.iter().try_for_each(|command| {
            let line = rehearsal.spell(command);
            rehearsal
                .give(command.clone())
                .map_err(|error| format!("`{line}`: {error}"))
        })
    })?;
    met.map_err(|error| match &note.until {
        Some(until) => format!("`until {until}`: {error}"),
        None => error.to_string(),
    })
}

/// Gives the commands of a script at their times, and names each one that fails.
pub fn check_script(mut rehearsal: Rehearsal, orders: &[TimedStoredCommand]) -> Vec<AuthorFinding> {
    let mut findings = Vec::new();
    let mut mistakes = 0;
    for TimedStoredCommand { at, after, stored } in orders {
        let now = rehearsal.moment().0;
        let ran = if *at < now {
            Err(RehearsalError::Unreadable(format!(
                "The cluster begins at {now} s"
            )))
        } else {
            rehearsal.run_into(*at, *after)
        };
        let is_lost = ran == Err(RehearsalError::TooLong);

        let given = ran
            .map_err(|rehearsal_error| stored.error(rehearsal_error))
            .and_then(|()| give(&mut rehearsal, stored));
        let told = |error: &StoredCommandError| format!("at {at} s, {}", error.problem);
        if let Err(error) = given {
            findings.push(AuthorFinding::mistake(error.line, told(&error)));
            mistakes += 1;
        } else if let Some(refusal) = rehearsal.refusal().map(|refusal| stored.error(refusal)) {
            findings.push(AuthorFinding::remark(refusal.line, told(&refusal)));
        }
        if is_lost || mistakes >= MISTAKES_TOLD {
            break;
        }
    }
    findings
}

fn give(rehearsal: &mut Rehearsal, stored: &StoredCommand) -> Result<(), StoredCommandError> {
    let mut commands = rehearsal.meaning(stored)?.into_iter();
    commands.try_for_each(|command| rehearsal.give(command).map_err(|error| stored.error(error)))
}
