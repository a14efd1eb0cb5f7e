//! The texts and buttons of a step.

use std::collections::BTreeSet;

use super::{Learning, ListKind, Phase, tool_of};
use crate::course::{Choice, CourseStep};
use crate::describe::beginner::Vocabulary;
use crate::state::course::{Button, List, Panel, Paragraph, ParagraphKind, Tool};

/// Returns the panel. `is_disturbed` is true if the learner has tried something else.
pub(super) fn of(learning: &Learning, is_disturbed: bool) -> Panel {
    let (at, course) = (learning.playback.at, learning.course());
    let (chapter, step, phase) = (&course.chapters[at.scene], learning.step(), learning.phase());
    let played = at.note + usize::from(at.is_played || phase == Phase::Playing);
    let knows = Vocabulary {
        words: course.known_at((at.scene, at.note), at.is_played),
        has_only_terms: course.quiz.is_some(),
    };
    let (is_last_step, is_quiz) = (learning.ends_chapter(), course.quiz.is_some());
    let is_last_chapter = at.scene + 1 == course.chapters.len();
    let next = match phase {
        _ if is_disturbed => Some("Return to the step"),
        Phase::Predicting | Phase::Acting(..) => None,
        Phase::Starting => step.task.as_deref(),
        Phase::Playing => Some("Skip"),
        Phase::Reading if learning.playback.is_to_play() => Some("Watch"),
        Phase::Reading | Phase::Done => Some(match (is_last_step, is_last_chapter, is_quiz) {
            (false, _, false) => "Next",
            (false, _, true) => "See the run",
            (true, false, false) => "Next chapter",
            (true, false, true) => "Next question",
            (true, true, false) => "To the playground",
            (true, true, true) => "New questions",
        }),
    };
    let mut paragraphs = paragraphs(step, phase, learning.prediction);
    if is_quiz && phase == Phase::Done && at.note == 0 {
        paragraphs.insert(0, ParagraphKind::Hint.with(&step.text));
    }
    if is_disturbed {
        paragraphs.push(
            ParagraphKind::Hint.with("You are trying something of your own. You can return at any time."),
        );
    }
    if learning.shows_hint {
        paragraphs.push(hint(step, phase, next));
    }
    let buttons = [
        ("b", "Back"),
        ("?", "Hint"),
        ("s", "Show me"),
        ("w", "Words"),
        ("o", "Chapters"),
        ("x", "Leave"),
    ];
    let choices = step.choices.iter().filter(|_| phase == Phase::Predicting);
    Panel {
        title: match learning.score.values().filter(|is_right| **is_right).count() {
            right if is_quiz && !learning.score.is_empty() => {
                format!("{} · {right} of {} right", chapter.title, learning.score.len())
            }
            _ => chapter.title.clone(),
        },
        quiz: course.quiz,
        chapter: (at.scene + 1, course.chapters.len()),
        // Only a yes has further steps, so their number would give the answer away.
        step: (
            at.note + 1,
            if is_quiz && at.note == 0 && !at.is_played {
                1
            } else {
                chapter.steps.len()
            },
        ),
        lacks_rule: !is_quiz && chapter.steps[played..].iter().any(|step| step.switches),
        paragraphs,
        choices: choices.map(|choice| choice.text().to_owned()).collect(),
        tools: tools(learning).into_iter().map(Tool::button).collect(),
        next: next.map(|label| Button::new("Enter", label)),
        buttons: buttons
            .into_iter()
            .filter(|(key, _)| !is_quiz || *key != "o")
            .map(|(key, label)| Button::new(key, label))
            .collect(),
        list: learning.list.map(|list| self::list(list, learning, &knows)),
        knows,
    }
}

fn paragraphs(step: &CourseStep, phase: Phase, prediction: Option<usize>) -> Vec<Paragraph> {
    let prediction = prediction.and_then(|place| step.choices.get(place));
    if phase == Phase::Done {
        let right = step.choices.iter().find(|choice| choice.mistake().is_none());
        let verdict = match prediction.map(|choice| (choice.text(), choice.mistake())) {
            Some((text, None)) => Some(ParagraphKind::Right.with(format!("Right: {text}."))),
            Some((text, Some(why))) => {
                Some(ParagraphKind::Wrong.with(format!("Not quite. You said: {text}. {why}")))
            }
            None => right.map(|right| ParagraphKind::Hint.with(format!("The answer: {}.", right.text()))),
        };
        let then = step.then.iter().map(|then| ParagraphKind::Text.with(then));
        return verdict.into_iter().chain(then).collect();
    }
    let predicted = prediction
        .map(Choice::text)
        .map(|text| ParagraphKind::Hint.with(format!("You predict: {text}.")));
    let task = step
        .task
        .as_ref()
        .filter(|_| matches!(phase, Phase::Acting(..) | Phase::Starting));
    let task = task.map(|task| ParagraphKind::Task.with(format!("Your turn: {task}.")));
    [Some(ParagraphKind::Text.with(&step.text)), predicted, task]
        .into_iter()
        .flatten()
        .collect()
}

fn hint(step: &CourseStep, phase: Phase, next: Option<&str>) -> Paragraph {
    let (for_keys, for_buttons) = match (phase, next) {
        (_, Some(next)) => (format!("Press Enter: {next}."), format!("Press “{next}”.")),
        (Phase::Acting(tool, id), None) => {
            let Button { key, label } = tool.button();
            match id {
                Some(id) => (
                    format!("Press {} to select {id}. Then press {key}.", id.number()),
                    format!("Select {id} in the picture. Then press “{label}”."),
                ),
                None => (format!("Press {key}."), format!("Press “{label}”.")),
            }
        }
        (_, None) => {
            let hint = step.hint.as_deref().unwrap_or_default();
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
fn tools(learning: &Learning) -> BTreeSet<Tool> {
    let (at, chapters) = (learning.playback.at, &learning.course().chapters);
    let earlier = chapters[..at.scene].iter().flat_map(|chapter| &chapter.steps);
    let steps = earlier.chain(&chapters[at.scene].steps[..=at.note]);
    let with_repair = |(tool, _)| match tool {
        Tool::Crash | Tool::CutPower => [tool, Tool::Restart],
        Tool::CutOff => [tool, Tool::Repair],
        _ => [tool, tool],
    };
    steps.filter_map(tool_of).flat_map(with_repair).collect()
}

fn list((kind, chosen): (ListKind, usize), learning: &Learning, knows: &Vocabulary) -> List {
    let rows = match kind {
        ListKind::Words => {
            let words = learning
                .course()
                .words
                .iter()
                .rev()
                .filter(|word| knows.has(&word.name));
            words
                .map(|word| (word.name.clone(), word.means.clone()))
                .collect()
        }
        ListKind::Chapters => {
            let chapters = learning.course().chapters.iter().zip(1..);
            let row = |(chapter, number): (&crate::course::Chapter, usize)| {
                let is_finished = learning.progress.finished.contains(&chapter.name);
                (
                    format!("{number}. {}", chapter.title),
                    if is_finished { "✓ finished" } else { "" }.to_owned(),
                )
            };
            chapters.map(row).collect()
        }
    };
    List {
        has_chapters: kind == ListKind::Chapters,
        rows,
        chosen,
    }
}
