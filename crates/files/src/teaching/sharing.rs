//! Decides what a share code or a link contains: only what students may see.
//!
//! Every code that a user can pass on comes from [`encode_for_students`]. Saves stay whole.

use super::homework::TaskText;
use super::slides::{CompiledLecture, LecturePart, pack_lecture, redact_private_text};
use crate::language::LineReading;
use crate::save::script::Script;
use crate::save::share::{Begun, ShareError, Shared};
use crate::save::{Save, SavedRun};

/// Something that a user shares.
pub enum SharedMaterial<'a> {
    /// The user's own Markdown lecture.
    Lecture {
        /// Its text.
        text: &'a str,
        /// How its lines are read.
        reading: LineReading,
        /// Compiles a text as the recipient's program will.
        compile: fn(&str, LineReading) -> CompiledLecture,
    },
    /// A Markdown lecture from a share code. It can always be shared again.
    ReceivedLecture {
        /// Its text.
        text: &'a str,
        /// How its lines are read.
        reading: LineReading,
        /// Compiles a text as the recipient's program will.
        compile: fn(&str, LineReading) -> CompiledLecture,
    },
    /// A state with its past.
    Run(Box<SavedRun>),
    /// A start with its commands.
    Commands(Box<Shared>),
}

/// Returns the share code of `material`, without what only a teacher may see.
///
/// | material | left out |
/// |---|---|
/// | a lecture | speaker notes, comments and hidden text |
/// | a scene | `say` |
/// | a task without answers | comments |
/// | a task with answers | all but the handout, because the work on it is the teacher's solution |
pub fn encode_for_students(material: SharedMaterial<'_>) -> Result<String, ShareError> {
    match material {
        SharedMaterial::Lecture {
            text,
            reading,
            compile,
        } => {
            let lecture = compile(text, reading);
            if let Some(remark) = &lecture.hiding_stylesheet {
                return Err(ShareError::HidingStylesheet(remark.to_string()));
            }
            encode_redacted_lecture(text, lecture, reading, compile)
        }
        SharedMaterial::ReceivedLecture {
            text,
            reading,
            compile,
        } => {
            // The same text tells students nothing that the first code did not.
            encode_redacted_lecture(text, compile(text, reading), reading, compile)
                .or_else(|_| pack_lecture(text, reading))
        }
        SharedMaterial::Run(mut run) => {
            if let Some(task) = find_task_with_answers(&run.save) {
                return encode_handout(&task);
            }
            remove_private_text(&mut run.save);
            if let Some(Begun::Save(start)) = run.past.as_mut().and_then(|past| past.start.as_mut()) {
                remove_private_text(start);
            }
            run.code()
        }
        SharedMaterial::Commands(mut shared) => {
            if let Begun::Save(start) = &mut shared.begun {
                if let Some(task) = find_task_with_answers(start) {
                    return encode_handout(&task);
                }
                remove_private_text(start);
            }
            shared.code()
        }
    }
}

/// Returns the code of `text` without its private text. `lecture` is the compiled `text`.
fn encode_redacted_lecture(
    text: &str,
    lecture: CompiledLecture,
    reading: LineReading,
    compile: fn(&str, LineReading) -> CompiledLecture,
) -> Result<String, ShareError> {
    let redacted_text = redact_private_text(text);
    if redacted_text != text {
        check_slides_are_equal(lecture, compile(&redacted_text, reading))?;
    }
    pack_lecture(&redacted_text, reading)
}

/// Returns the teacher's own task that `save` is a solution of. A save only names an included task.
fn find_own_task(save: &Save) -> Option<TaskText> {
    let solution = save.solution.as_deref()?;
    let name = solution.task.as_deref().unwrap_or_default();
    Some(TaskText::of(solution.task_text.clone()?, name))
}

fn find_task_with_answers(save: &Save) -> Option<TaskText> {
    find_own_task(save).filter(TaskText::has_private_answers)
}

/// Removes the speaker notes from the notes of a save, and replaces its task by the handout.
fn remove_private_text(save: &mut Save) {
    for lecture_note in save.notes.iter_mut().filter_map(|note| note.lecture.as_mut()) {
        lecture_note.say.clear();
    }

    let handout = find_own_task(save).map(|task| task.handout());
    if let Some(solution) = &mut save.solution {
        solution.task_text = handout;
    }
}

/// Returns the code that opens a task's handout at its start, for any student.
fn encode_handout(task_text: &TaskText) -> Result<String, ShareError> {
    let handout = task_text.handout();
    let task = TaskText::of(handout.clone(), task_text.name())
        .task(None)
        .map_err(|error| ShareError::Begun(error.to_string()))?;

    let empty_solution = Script {
        task: Some(task_text.name().to_owned()),
        task_text: Some(handout),
        start: Some(task.start_hash()),
        until: Some(task.start.image.now),
        after: Some(0),
        ..Script::default()
    };
    let start = Save {
        title: Some(task.title),
        solution: Some(Box::new(empty_solution)),
        ..task.start
    };
    Shared {
        begun: Begun::Save(Box::new(start)),
        script: Script::default(),
    }
    .code()
}

/// Fails if the audience could tell the two lectures apart. Links would then open other slides than
/// the teacher sees.
fn check_slides_are_equal(original: CompiledLecture, redacted: CompiledLecture) -> Result<(), ShareError> {
    let is_playable = redacted.mistakes().next().is_none();
    let is_same_lecture =
        is_playable && original.title == redacted.title && original.is_deck == redacted.is_deck;

    let mut redacted_parts = redacted.parts.into_iter().map(to_audience_view);
    let mut line = 1;
    for part in original.parts {
        line = part.slides[0].line;
        if !is_same_lecture || redacted_parts.next() != Some(to_audience_view(part)) {
            return Err(ShareError::InseparableNotes { line });
        }
    }
    match redacted_parts.next() {
        Some(_) => Err(ShareError::InseparableNotes { line }),
        None => Ok(()),
    }
}

/// Removes what the audience can't see of a part.
fn to_audience_view(mut part: LecturePart) -> LecturePart {
    for slide in &mut part.slides {
        slide.note.say.clear();
        slide.line = 0;
    }
    part
}
