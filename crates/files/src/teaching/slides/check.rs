//! Plays a scene or a script, to find what would fail in front of a class.

use raft_simulator::playground::ImageError;

use super::{AuthorFinding, CompiledLecture, REPORTED_MISTAKES_LIMIT, SlideContentProblem};
use crate::language::{StoredCommand, StoredCommandError, TimedStoredCommand, describe_ambiguous_claims};
use crate::lesson::{LectureNote, SceneNote};
use crate::rehearsal::{Rehearsal, RehearsalError};
use crate::save::locate::{SaveProblemLocation, find_line_and_column};
use crate::save::{Save, shipped, shipped_names};
use crate::teaching::lecture::{notes_of, split_shown_and_omitted_notes};

/// Returns the line number of a note in a scene's file, or 1 if the note is not found.
pub fn find_scene_note_line(scene_text: &str, note_index: usize) -> usize {
    find_line(scene_text, SaveProblemLocation::Element("notes", note_index))
}

/// Returns the line number of `location` in a scene's file, or 1 if it is not found.
fn find_line(scene_text: &str, location: SaveProblemLocation) -> usize {
    find_line_and_column(scene_text, location).map_or(1, |(line, _column)| line)
}

/// Plays the scheduled commands and the notes of a scene, and returns what fails.
///
/// `scene_text` is the scene's file, which gives the findings their line numbers.
pub fn rehearse_scene_for_findings(
    scene: &Save,
    scene_text: &str,
    is_in_lecture: bool,
) -> Result<Vec<AuthorFinding>, ImageError> {
    let mut findings = rehearse_scheduled_commands(scene, scene_text)?;
    findings.extend(find_ambiguous_conditions(scene, scene_text));
    findings.extend(rehearse_scene_notes(scene, scene_text, is_in_lecture)?);
    Ok(findings)
}

/// Returns a remark for each note at the end of a scene that a lecture leaves out for its lack of text.
pub fn find_notes_without_slides(scene: &Save, scene_text: &str) -> Vec<AuthorFinding> {
    const REMARK: &str = "A lecture leaves out this note and its commands, because `show` is empty and no \
        text follows. To present it, give `show` a text";

    let (_, omitted_notes) = split_shown_and_omitted_notes(&scene.notes);
    let lecture_note_indexes = (0..scene.notes.len()).filter(|index| scene.notes[*index].lecture.is_some());
    lecture_note_indexes
        .rev()
        .take(omitted_notes.len())
        .map(|index| AuthorFinding::remark(find_scene_note_line(scene_text, index), REMARK))
        .collect()
}

/// Returns a remark for each scene of the author whose last notes a lecture leaves out.
pub fn find_scenes_with_omitted_notes(lecture: &CompiledLecture) -> Vec<AuthorFinding> {
    const REMARK: &str = "The lecture leaves out the end of this scene and its commands, because `show` is \
        empty there. To present it, give `show` a text";

    // Some included scenes end with such notes on purpose, and their reader can't edit them.
    let is_included = |notes: &[LectureNote]| {
        let mut scenes = shipped_names().filter_map(|name| shipped(name)?.ok());
        scenes.any(|scene| split_shown_and_omitted_notes(&scene.notes).1 == notes)
    };
    let parts = lecture.parts.iter();
    parts
        .filter(|part| !part.omitted_notes.is_empty() && !is_included(&part.omitted_notes))
        .filter_map(|part| Some(AuthorFinding::remark(part.slides.last()?.line, REMARK)))
        .collect()
}

/// Plays a scene's `then` list as a script. Every finding gets the line of the `then` field.
fn rehearse_scheduled_commands(scene: &Save, scene_text: &str) -> Result<Vec<AuthorFinding>, ImageError> {
    let scene_without_schedule = Save {
        then: Vec::new(),
        ..scene.clone()
    };
    let scheduled: Vec<TimedStoredCommand> =
        scene.then.iter().cloned().map(TimedStoredCommand::from).collect();

    let mut findings = rehearse_script_for_findings(Rehearsal::of(&scene_without_schedule)?, &scheduled);
    for finding in &mut findings {
        finding.line = find_line(scene_text, SaveProblemLocation::Field("then"));
    }
    Ok(findings)
}

/// Returns a remark for each ambiguity in the `until` conditions of a scene's notes.
fn find_ambiguous_conditions(scene: &Save, scene_text: &str) -> Vec<AuthorFinding> {
    let mut findings = Vec::new();
    for (note_index, step) in scene.notes.iter().enumerate() {
        let lecture_conditions = step.lecture.iter().flat_map(|note| &note.until);
        let conditions = step.until.iter().chain(lecture_conditions);
        for ambiguity in conditions.flat_map(describe_ambiguous_claims) {
            findings.push(AuthorFinding::remark(
                find_scene_note_line(scene_text, note_index),
                ambiguity,
            ));
        }
    }
    findings
}

/// Returns what `PgDn` plays for a note outside of a lecture.
///
/// The commands are those of the note's `lecture` part. If the note has a condition of its own, the
/// step ends there, because the next note describes that moment.
pub fn step_of_note(note: &SceneNote) -> LectureNote {
    let mut step = note.lecture.as_deref().cloned().unwrap_or_default();
    if note.until.is_some() {
        step.until.clone_from(&note.until);
        step.for_ms = None;
    }
    step
}

/// Plays the notes of a scene for a lecture and for a student, and returns what fails.
fn rehearse_scene_notes(
    scene: &Save,
    scene_text: &str,
    is_in_lecture: bool,
) -> Result<Vec<AuthorFinding>, ImageError> {
    // If any note has a `lecture` field, a lecture plays only the notes that have one.
    let has_lecture_notes = scene.notes.iter().any(|step| step.lecture.is_some());
    let played_indexes =
        (0..scene.notes.len()).filter(|index| !has_lecture_notes || scene.notes[*index].lecture.is_some());

    let lecture_notes = played_indexes.zip(notes_of(&scene.notes));
    let findings = rehearse_notes(scene, scene_text, lecture_notes, |line, problem| {
        if has_lecture_notes || is_in_lecture {
            return AuthorFinding::mistake(line, problem);
        }
        // Outside a lecture, a note can wait for the user, so an unmet condition is no mistake.
        AuthorFinding::remark(
            line,
            format!("{problem}. So this note needs an action of the user"),
        )
    })?;
    if !has_lecture_notes || !findings.is_empty() {
        return Ok(findings);
    }

    let student_notes = scene.notes.iter().map(step_of_note).enumerate();
    rehearse_notes(scene, scene_text, student_notes, |line, problem| {
        let remark = format!("{problem}. So `PgDn` can't play this note for students");
        AuthorFinding::from_content_problem(SlideContentProblem::Stuck, line, remark)
    })
}

/// Plays notes, which come with their indices. `report` gets the line and the problem of a failure.
fn rehearse_notes(
    scene: &Save,
    scene_text: &str,
    notes: impl Iterator<Item = (usize, LectureNote)>,
    report: impl Fn(usize, String) -> AuthorFinding,
) -> Result<Vec<AuthorFinding>, ImageError> {
    let mut findings = Vec::new();
    let mut rehearsal = Rehearsal::of(scene)?;
    for (note_index, note) in notes {
        if note.again {
            rehearsal = Rehearsal::of(scene)?.with_event_budget(rehearsal.remaining_event_budget());
        }
        if let Err(problem) = rehearse_note(&mut rehearsal, &note) {
            findings.push(report(find_scene_note_line(scene_text, note_index), problem));
        }
    }
    Ok(findings)
}

/// Executes a note's commands, and waits for its condition. An error quotes the part that failed.
fn rehearse_note(rehearsal: &mut Rehearsal, note: &LectureNote) -> Result<(), String> {
    let execute_commands = |rehearsal: &mut Rehearsal| -> Result<(), String> {
        for command in &note.commands {
            let line = rehearsal.format_command_line(command);
            rehearsal
                .resume_and_execute(command.clone())
                .map_err(|error| format!("`{line}`: {error}"))?;
        }
        Ok(())
    };

    let wait_result = rehearsal.play_lecture_note(note, execute_commands)?;
    wait_result.map_err(|error| match &note.until {
        Some(until) => format!("`until {until}`: {error}"),
        None => error.to_string(),
    })
}

/// Executes the commands of a script at their times.
///
/// Returns a mistake for each command that fails, and a remark for each that a server refuses.
pub fn rehearse_script_for_findings(
    mut rehearsal: Rehearsal,
    commands: &[TimedStoredCommand],
) -> Vec<AuthorFinding> {
    let mut findings = Vec::new();
    let mut mistake_count = 0;

    for TimedStoredCommand {
        at: time,
        after,
        stored,
    } in commands
    {
        // Run up to the command's moment.
        let (now, _) = rehearsal.current_moment();
        let run_result = if *time < now {
            Err(RehearsalError::Unreadable(format!(
                "The cluster begins at {now} s"
            )))
        } else {
            rehearsal.run_to_moment(*time, *after)
        };
        let is_out_of_events = run_result == Err(RehearsalError::TooLong);

        let command_result = match run_result {
            Ok(()) => execute_stored_command(&mut rehearsal, stored),
            Err(error) => Err(stored.build_error(error)),
        };

        let describe = |error: &StoredCommandError| format!("at {time} s, {}", error.problem);
        if let Err(error) = command_result {
            findings.push(AuthorFinding::mistake(error.line, describe(&error)));
            mistake_count += 1;
        } else if let Some(refusal) = rehearsal.describe_latest_refusal() {
            let error = stored.build_error(refusal);
            findings.push(AuthorFinding::remark(error.line, describe(&error)));
        }

        if is_out_of_events || mistake_count >= REPORTED_MISTAKES_LIMIT {
            break;
        }
    }
    findings
}

/// Resolves a stored command against the current cluster, and executes the resulting commands.
fn execute_stored_command(
    rehearsal: &mut Rehearsal,
    stored: &StoredCommand,
) -> Result<(), StoredCommandError> {
    for command in rehearsal.resolve_stored_command(stored)? {
        rehearsal
            .resume_and_execute(command)
            .map_err(|error| stored.build_error(error))?;
    }
    Ok(())
}
