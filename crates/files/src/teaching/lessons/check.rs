//! Plays a scene or a script, to find what would fail in front of a class.

use raft_simulator::playground::ImageError;

use super::{Finding, MISTAKES_TOLD};
use crate::language::{Order, OrderError, TimedOrder, ambiguities_in};
use crate::lesson::LectureNote;
use crate::rehearsal::{Mishap, Rehearsal};
use crate::save::Save;
use crate::save::locate::{Place, locate};
use crate::teaching::lecture::notes_of;

/// Returns the line of a note in the text of a scene, or 1 if it is not found. `note` is an index.
pub fn line_of_note(text: &str, note: usize) -> usize {
    line_of(text, "notes", note)
}

fn line_of(text: &str, list: &'static str, index: usize) -> usize {
    locate(text, Place::Element(list, index)).map_or(1, |(line, _)| line)
}

/// Plays the scheduled commands of a scene, and its notes as a lecture does. `text` is its file.
///
/// Outside a lecture, a note without the field `lecture` can wait for the user. So there it is only a remark
/// if its condition is never met.
pub fn check_scene(scene: &Save, text: &str, is_in_lecture: bool) -> Result<Vec<Finding>, ImageError> {
    let bare = Save {
        then: Vec::new(),
        ..scene.clone()
    };
    let scheduled: Vec<TimedOrder> = scene.then.iter().cloned().map(TimedOrder::from).collect();
    let mut findings = check_script(Rehearsal::of(&bare)?, &scheduled);
    for finding in &mut findings {
        finding.line = locate(text, Place::Field("then")).map_or(1, |(line, _)| line);
    }

    for (place, step) in scene.notes.iter().enumerate() {
        let in_lecture = step.lecture.iter().flat_map(|note| &note.until);
        let remarks = step.until.iter().chain(in_lecture).flat_map(ambiguities_in);
        findings.extend(remarks.map(|remark| Finding::remark(line_of_note(text, place), remark)));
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
            Finding::mistake(line, problem)
        } else {
            Finding::remark(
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
                .map_err(|mishap| format!("`{line}`: {mishap}"))
        })
    })?;
    met.map_err(|mishap| match &note.until {
        Some(until) => format!("`until {until}`: {mishap}"),
        None => mishap.to_string(),
    })
}

/// Gives the commands of a script at their times, and names each one that fails.
pub fn check_script(mut rehearsal: Rehearsal, orders: &[TimedOrder]) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut mistakes = 0;
    for TimedOrder { at, after, order } in orders {
        let now = rehearsal.moment().0;
        let ran = if *at < now {
            Err(Mishap::Unreadable(format!("The cluster begins at {now} s")))
        } else {
            rehearsal.run_into(*at, *after)
        };
        let is_lost = ran == Err(Mishap::TooLong);

        let given = ran
            .map_err(|mishap| order.error(mishap))
            .and_then(|()| give(&mut rehearsal, order));
        let told = |error: &OrderError| format!("at {at} s, {}", error.problem);
        if let Err(error) = given {
            findings.push(Finding::mistake(error.line, told(&error)));
            mistakes += 1;
        } else if let Some(refusal) = rehearsal.refusal().map(|refusal| order.error(refusal)) {
            findings.push(Finding::remark(refusal.line, told(&refusal)));
        }
        if is_lost || mistakes >= MISTAKES_TOLD {
            break;
        }
    }
    findings
}

fn give(rehearsal: &mut Rehearsal, order: &Order) -> Result<(), OrderError> {
    let mut commands = rehearsal.meaning(order)?.into_iter();
    commands.try_for_each(|command| rehearsal.give(command).map_err(|mishap| order.error(mishap)))
}
