//! The texts and buttons of a step.

mod level;

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_play_files::course::CourseStep;

use super::super::playback::SlidePosition;
use super::attack::AttemptState;
use super::lists::CourseListKind;
use super::{CourseActivity, CourseActivityKind, CourseStepPhase, tool_of};
use crate::describe::beginner::IntroducedVocabulary;
use crate::state::course::{Button, Panel, Paragraph, ParagraphKind, Tool};

/// Returns the panel. `is_disturbed` is true if the learner has tried something else.
pub(super) fn of(
    course: &CourseActivity,
    selected: Option<NodeId>,
    is_disturbed: bool,
    is_paused: bool,
) -> Panel {
    let frame = frame(course, is_paused);
    if let Some(attempt) = &course.attempt {
        return level::of(course, attempt, selected, frame);
    }
    let panel = of_step(course, selected, is_disturbed, frame);
    match course.exercise() {
        Some(exercise) => course.drill_panel(exercise, panel),
        None => panel,
    }
}

/// Returns what is the same for levels and other steps.
fn frame(course_activity: &CourseActivity, is_paused: bool) -> Panel {
    let at = course_activity.playback.at;
    let course = course_activity.course();
    let chapter = course_activity.chapter();
    let is_quiz = course.quiz.is_some() && !course_activity.is_story();

    let words = if course_activity.is_story() {
        course.words.iter().map(|word| word.name.clone()).collect()
    } else {
        course.known_at((at.scene, at.note), at.is_played)
    };
    let knows = IntroducedVocabulary {
        words,
        has_only_terms: is_quiz,
    };

    let right = course_activity
        .score
        .values()
        .filter(|is_right| **is_right)
        .count();
    let title = match course_activity.score.len() {
        asked @ 1.. if is_quiz => format!("{} · {right} of {asked} right", chapter.title),
        _ => chapter.title.clone(),
    };
    // Only a yes has further steps, so their number would give the answer away.
    let is_asking = is_quiz && at.note == 0 && !at.is_played;

    Panel {
        title,
        quiz: course.quiz,
        chapter: (at.scene + 1, course.chapters.len()),
        step: (at.note + 1, if is_asking { 1 } else { chapter.steps.len() }),
        buttons: buttons(course_activity, is_paused),
        list: course_activity.shown_list(&knows),
        knows,
        ..Panel::default()
    }
}

fn of_step(course: &CourseActivity, selected: Option<NodeId>, is_disturbed: bool, frame: Panel) -> Panel {
    let at = course.playback.at;
    let step = course.step();
    let phase = course.phase();
    let next = if is_disturbed {
        Some("Return to the step")
    } else {
        next(course)
    };

    let mut paragraphs = paragraphs(course);
    if is_disturbed {
        paragraphs = vec![
            ParagraphKind::Hint.with("You are trying something of your own. You can return at any time."),
        ];
    }
    if course.shows_hint {
        paragraphs.push(hint(step, phase, next, selected));
    }

    let played = at.note + usize::from(at.is_played || phase == CourseStepPhase::Playing);
    let (earlier, future) = course.chapter().steps.split_at(played);
    let shown = earlier
        .last()
        .filter(|_| !is_disturbed && phase != CourseStepPhase::Playing);
    let choices = step
        .choices
        .iter()
        .filter(|_| phase == CourseStepPhase::Predicting);
    let wanted = match phase {
        CourseStepPhase::Acting(tool, id) if !is_disturbed && (id.is_none() || id == selected) => {
            Some(tool.button().key)
        }
        _ => None,
    };
    let is_acting = matches!(phase, CourseStepPhase::Acting(..)) && !is_disturbed;
    let task = step.task.as_deref().filter(|_| is_acting);
    let (heading, part) = match (course.lesson(), course.subject) {
        (Some(lesson), _) => {
            let part = at.scene + 1 - lesson.chapters.start;
            (lesson.title.as_str(), Some((part, lesson.chapters.len())))
        }
        (None, CourseActivityKind::Quiz(_)) if !course.is_story() => ("Quiz", None),
        (None, _) => ("What goes wrong", Some(frame.step)),
    };

    Panel {
        heading: heading.to_owned(),
        part,
        lacks_rule: (frame.quiz.is_none() || course.is_story()) && future.iter().any(|step| step.switches),
        paragraphs,
        choices: choices.map(|choice| choice.text().to_owned()).collect(),
        tools: tools(course).into_iter().map(Tool::button).collect(),
        wanted,
        task: task.map(|task| Button::new("s", task)),
        wrong: shown.map(|step| step.wrong.clone()).unwrap_or_default(),
        next: next.map(|label| Button::new("Enter", label)),
        ..frame
    }
}

/// Returns the effect of `Enter`.
fn next(course: &CourseActivity) -> Option<&str> {
    let is_last = course.is_last_chapter();
    Some(match course.phase() {
        CourseStepPhase::Predicting | CourseStepPhase::Acting(..) => return None,
        CourseStepPhase::Starting => return course.step().task.as_deref(),
        CourseStepPhase::Playing => "Skip",
        CourseStepPhase::Reading if course.playback.is_to_play() => "Watch",
        CourseStepPhase::Reading | CourseStepPhase::Done => match (course.subject, course.ends_chapter()) {
            (CourseActivityKind::Course | CourseActivityKind::Story(_), false) => "Next",
            (CourseActivityKind::Course, true) if is_last => "To the map",
            (CourseActivityKind::Course, true) => "Next part: a new run",
            (CourseActivityKind::Story(_), true) if course.lecture.is_some() => "Back to the lecture",
            (CourseActivityKind::Story(_), true) => "Open it in the playground",
            (CourseActivityKind::Quiz(_), false) if course.is_story() => "Next",
            (CourseActivityKind::Quiz(_), false) => "See the run",
            (CourseActivityKind::Quiz(_), true) if is_last => "New questions",
            (CourseActivityKind::Quiz(_), true) => "Next question",
        },
    })
}

fn buttons(course: &CourseActivity, is_paused: bool) -> Vec<Button> {
    let is_quiz = course.course().quiz.is_some() && !course.is_story();
    let list = course.list.map(|(kind, _)| kind);
    let mut buttons = match &course.attempt {
        _ if list == Some(CourseListKind::Reset) => {
            return vec![Button::new("X", "Yes, reset"), Button::new("Esc", "No")];
        }
        _ if list.is_some() && course.is_course() => {
            let others = [
                ("R", "Rules"),
                ("D", "Be the server"),
                ("Q", "Quiz"),
                ("T", "Homework"),
            ];
            let reset = (list == Some(CourseListKind::Map)).then_some(("X", "Reset"));
            others.into_iter().chain(reset).collect()
        }
        Some(_) if course.step().defends => vec![("b", "Back"), ("s", "Replay")],
        Some(attempt) if attempt.state == AttemptState::Won => vec![("u", "Undo")],
        Some(_) if course.advised.is_some() => {
            vec![("u", "Undo"), ("?", "Hint"), ("s", "Show me")]
        }
        Some(_) => vec![("u", "Undo"), ("?", "Hint")],
        None if course.is_playing() => {
            vec![("b", "Back"), ("t", if is_paused { "Go on" } else { "Pause" })]
        }
        None if is_quiz => vec![("b", "Back"), ("?", "Hint"), ("s", "Show me")],
        None if course.is_course() && course.playback.at == SlidePosition::default() => Vec::new(),
        None if course.is_course() && course.is_last_chapter() && course.is_at_end() => {
            vec![("b", "Back"), ("D", "Be the server")]
        }
        None => vec![("b", "Back")],
    };

    buttons.push(("w", "Words"));
    buttons.extend(course.is_course().then_some(("o", "Map")));
    let is_aside = course.is_story() && course.course().quiz.is_some();
    buttons.push(("x", if is_aside { "Skip this" } else { "Leave" }));
    buttons
        .into_iter()
        .map(|(key, label)| Button::new(key, label))
        .collect()
}

/// Returns the text after a step, and its harm.
fn result(step: &CourseStep) -> Vec<Paragraph> {
    let lines = step.then.iter().flat_map(|then| then.lines());
    let then = lines.map(|line| ParagraphKind::Text.with(line));
    then.chain(step.breaks.iter().map(|harm| ParagraphKind::Harm.with(harm)))
        .collect()
}

fn paragraphs(course: &CourseActivity) -> Vec<Paragraph> {
    let step = course.step();
    let phase = course.phase();
    if phase != CourseStepPhase::Done {
        let text = step.text.lines().map(|line| ParagraphKind::Text.with(line));
        let task = step
            .task
            .iter()
            .filter(|_| matches!(phase, CourseStepPhase::Acting(..)));
        return text
            .chain(task.map(|task| ParagraphKind::Task.with(format!("{task}."))))
            .collect();
    }

    // In a lesson, the lines before the question give the rule, which the answer now explains.
    let asked = match step.text.rsplit_once('\n') {
        Some((_, question)) if course.is_course() => question,
        _ => &step.text,
    };
    let question = (!step.choices.is_empty()).then(|| ParagraphKind::Hint.with(asked));
    question
        .into_iter()
        .chain(verdict(course))
        .chain(result(step))
        .collect()
}

/// Says whether the prediction was right. In a lesson, the text after it names the answer.
fn verdict(course: &CourseActivity) -> Option<Paragraph> {
    let step = course.step();
    let right = step
        .choices
        .iter()
        .find(|choice| choice.mistake().is_none())?
        .text();
    let prediction = course.prediction.and_then(|place| step.choices.get(place));

    let Some(prediction) = prediction else {
        return (!course.is_course()).then(|| ParagraphKind::Hint.with(format!("The answer: {right}.")));
    };

    let wrong = format!("Not quite: you said “{}”.", prediction.text());
    Some(match prediction.mistake() {
        None => ParagraphKind::Right.with(format!("Right: {right}.")),
        Some(_) if course.is_course() => ParagraphKind::Wrong.with(wrong),
        Some("") => ParagraphKind::Wrong.with(format!("{wrong} The answer: {right}.")),
        Some(why) => ParagraphKind::Wrong.with(format!("{wrong} {why} The answer: {right}.")),
    })
}

fn hint(
    step: &CourseStep,
    phase: CourseStepPhase,
    next: Option<&str>,
    selected: Option<NodeId>,
) -> Paragraph {
    let (for_keys, for_buttons) = match (phase, next) {
        (_, Some(next)) => (format!("Press Enter: {next}."), format!("Press “{next}”.")),
        (CourseStepPhase::Acting(tool, id), None) => {
            let Button { key, label } = tool.button();
            match id.filter(|_| id != selected) {
                Some(id) => (
                    format!("Press {} to select {id}. Then press {key}.", id.number()),
                    format!("Select {id} in the picture. Then press “{label}”."),
                ),
                None => (format!("Press {key}."), format!("Press “{label}”.")),
            }
        }
        (_, None) => {
            let hint = step.hint.as_deref().unwrap_or("A guess is fine.");
            (
                format!("{hint} Press the number of your answer."),
                hint.to_owned(),
            )
        }
    };
    Paragraph {
        for_buttons: Some(for_buttons),
        ..ParagraphKind::Hint.with(for_keys)
    }
}

/// Returns the tools of all steps so far. With a way to break something comes the way to repair it.
fn tools(course: &CourseActivity) -> BTreeSet<Tool> {
    let at = course.playback.at;
    let earlier = course.course().chapters[..at.scene]
        .iter()
        .flat_map(|chapter| &chapter.steps);
    let steps = earlier.chain(&course.chapter().steps[..=at.note]);
    let with_repair = |(tool, _)| match tool {
        Tool::Crash => [tool, Tool::Restart],
        Tool::CutOff => [tool, Tool::Repair],
        _ => [tool, tool],
    };
    steps.filter_map(tool_of).flat_map(with_repair).collect()
}
