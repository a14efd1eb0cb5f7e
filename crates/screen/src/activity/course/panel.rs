//! Builds the panel of a step: its texts and its buttons.

mod level;

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_play_files::teaching::course::CourseStep;

use super::lists::CourseListKind;
use super::{CourseActivity, CourseActivityKind, CourseStepPhase, required_tool};
use crate::activity::playback::SlidePosition;
use crate::describe::beginner::IntroducedVocabulary;
use crate::describe::word::CourseWord;
use crate::levels::attack::AttemptState;
use crate::state::course::{Button, Panel, Paragraph, ParagraphKind, Tool};

/// Builds the panel of the current level, exercise or ordinary step. `has_deviated` is true if the
/// learner has tried something that the step did not ask for.
pub(super) fn build_panel(
    activity: &CourseActivity,
    selected: Option<NodeId>,
    has_deviated: bool,
    is_paused: bool,
) -> Panel {
    let base_panel = build_base_panel(activity, is_paused);
    if let Some(attempt) = &activity.attempt {
        return level::build_level_panel(activity, attempt, selected, base_panel);
    }

    let step_panel = build_step_panel(activity, selected, has_deviated, base_panel);
    match activity.current_exercise() {
        Some(exercise) => activity.add_exercise_to_panel(exercise, step_panel),
        None => step_panel,
    }
}

/// Builds the part of the panel that levels and other steps have in common.
fn build_base_panel(activity: &CourseActivity, is_paused: bool) -> Panel {
    let position = activity.playback.position;
    let course = activity.course();
    let vocabulary = introduced_vocabulary(activity);

    // Only a question whose answer is yes has further steps, so their number would give it away.
    let is_unanswered_question = activity.is_quiz_question() && position.note == 0 && !position.is_played;
    let step_count = if is_unanswered_question {
        1
    } else {
        activity.current_chapter().steps.len()
    };

    Panel {
        title: format_panel_title(activity),
        quiz: course.quiz,
        chapter: (position.scene + 1, course.chapters.len()),
        step: (position.note + 1, step_count),
        buttons: build_buttons(activity, is_paused),
        list: activity.build_open_list(&vocabulary),
        knows: vocabulary,
        ..Panel::default()
    }
}

/// Returns the words that the learner has met so far. A story assumes all of them.
fn introduced_vocabulary(activity: &CourseActivity) -> IntroducedVocabulary {
    let course = activity.course();
    let position = activity.playback.position;
    let names = if activity.is_story() {
        course.words.iter().map(|word| word.name.clone()).collect()
    } else {
        course.known_at((position.scene, position.note), position.is_played)
    };

    IntroducedVocabulary {
        words: names
            .iter()
            .filter_map(|name| CourseWord::from_name(name))
            .collect(),
        has_only_terms: activity.is_quiz_question(),
    }
}

/// Returns the chapter's title. A quiz appends the score so far, e.g. ` · 2 of 3 right`.
fn format_panel_title(activity: &CourseActivity) -> String {
    let title = &activity.current_chapter().title;
    let results = &activity.first_answer_results;
    if !activity.is_quiz_question() || results.is_empty() {
        return title.clone();
    }

    let right_count = results.values().filter(|is_right| **is_right).count();
    format!("{title} · {right_count} of {} right", results.len())
}

/// Completes `base_panel` for a step that is not a level.
fn build_step_panel(
    activity: &CourseActivity,
    selected: Option<NodeId>,
    has_deviated: bool,
    base_panel: Panel,
) -> Panel {
    let position = activity.playback.position;
    let step = activity.current_step();
    let phase = activity.step_phase();
    let mut panel = base_panel;
    set_heading_and_part_number(activity, &mut panel);

    // The text, and the effect of `Enter`.
    let enter_label = if has_deviated {
        let notice = "You are trying something of your own. You can return at any time.";
        panel.paragraphs = vec![ParagraphKind::Hint.paragraph(notice)];
        Some("Return to the step")
    } else {
        panel.paragraphs = build_step_paragraphs(activity);
        enter_button_label(activity)
    };
    if activity.shows_hint {
        panel
            .paragraphs
            .push(build_what_to_press_paragraph(step, phase, enter_label, selected));
    }
    panel.next = enter_label.map(|label| Button::new("Enter", label));

    // What the learner can or must do.
    panel.tools = introduced_tools(activity).into_iter().map(Tool::button).collect();
    if phase == CourseStepPhase::Predicting {
        panel.choices = step
            .choices
            .iter()
            .map(|choice| choice.text().to_owned())
            .collect();
    }
    if !has_deviated && let CourseStepPhase::Acting(tool, server) = phase {
        panel.task = step.task.as_deref().map(|task| Button::new("s", task));
        if server.is_none() || server == selected {
            panel.wanted = Some(tool.button().key);
        }
    }

    // A rule is missing until the step that switches it on has started.
    let is_playing = phase == CourseStepPhase::Playing;
    let has_step_started = position.is_played || is_playing;
    let started_count = if has_step_started {
        position.note + 1
    } else {
        position.note
    };
    let (started_steps, future_steps) = activity.current_chapter().steps.split_at(started_count);
    panel.lacks_rule = !activity.is_quiz_question() && future_steps.iter().any(|step| step.switches);

    // A step's wrong answers are labelled only while the cluster is as that step left it.
    if !has_deviated
        && !is_playing
        && let Some(last_played_step) = started_steps.last()
    {
        panel.wrong.clone_from(&last_played_step.wrong);
    }
    panel
}

/// Sets the name of the lesson, quiz or story, and the learner's position in it.
fn set_heading_and_part_number(activity: &CourseActivity, panel: &mut Panel) {
    if let Some(lesson) = activity.current_lesson() {
        let part_number = activity.playback.position.scene + 1 - lesson.chapters.start;
        panel.heading.clone_from(&lesson.title);
        panel.part = Some((part_number, lesson.chapters.len()));
    } else if matches!(activity.kind, CourseActivityKind::Quiz(_)) && !activity.is_story() {
        panel.heading = String::from("Quiz");
    } else {
        panel.heading = String::from("What goes wrong");
        panel.part = Some(panel.step);
    }
}

/// Returns the label of `Enter`, or `None` if the learner must predict or use a tool instead.
fn enter_button_label(activity: &CourseActivity) -> Option<&str> {
    match activity.step_phase() {
        CourseStepPhase::Predicting | CourseStepPhase::Acting(..) => None,
        CourseStepPhase::Starting => activity.current_step().task.as_deref(),
        CourseStepPhase::Playing => Some("Skip"),
        CourseStepPhase::Reading if activity.playback.has_unplayed_note() => Some("Watch"),
        CourseStepPhase::Reading | CourseStepPhase::Done => Some(label_for_next_step(activity)),
    }
}

/// Names what follows a step that has nothing left to play, e.g. `Next question`.
fn label_for_next_step(activity: &CourseActivity) -> &'static str {
    if !activity.is_final_step() {
        return match activity.kind {
            CourseActivityKind::Quiz(_) if !activity.is_story() => "See the run",
            CourseActivityKind::Course | CourseActivityKind::Quiz(_) | CourseActivityKind::Story(_) => "Next",
        };
    }

    match activity.kind {
        CourseActivityKind::Course if activity.is_last_chapter() => "To the map",
        CourseActivityKind::Course => "Next part: a new run",
        CourseActivityKind::Story(_) if activity.lecture.is_some() => "Back to the lecture",
        CourseActivityKind::Story(_) => "Open it in the playground",
        CourseActivityKind::Quiz(_) if activity.is_last_chapter() => "New questions",
        CourseActivityKind::Quiz(_) => "Next question",
    }
}

/// Returns all buttons other than `Enter` and the tools.
fn build_buttons(activity: &CourseActivity, is_paused: bool) -> Vec<Button> {
    let list_kind = activity.open_list.map(|(kind, _)| kind);
    if list_kind == Some(CourseListKind::ConfirmReset) {
        return vec![Button::new("X", "Yes, reset"), Button::new("Esc", "No")];
    }

    let mut buttons = match (list_kind, &activity.attempt) {
        (Some(list_kind), _) if activity.is_course() => buttons_for_list(list_kind),
        (_, Some(attempt)) => buttons_for_level(activity, attempt.state),
        (_, None) => buttons_for_step(activity, is_paused),
    };

    buttons.push(Button::new("W", "Words"));
    if activity.is_course() {
        buttons.push(Button::new("o", "Map"));
    }

    let is_story_in_quiz = activity.is_story() && activity.course().quiz.is_some();
    let leave_label = if is_story_in_quiz { "Skip this" } else { "Leave" };
    buttons.push(Button::new("x", leave_label));
    buttons
}

fn buttons_for_list(list_kind: CourseListKind) -> Vec<Button> {
    let mut buttons = vec![
        Button::new("R", "Rules"),
        Button::new("D", "Be the server"),
        Button::new("Q", "Quiz"),
        Button::new("T", "Homework"),
    ];
    if list_kind == CourseListKind::Map {
        buttons.push(Button::new("X", "Reset"));
    }
    buttons
}

fn buttons_for_level(activity: &CourseActivity, state: AttemptState) -> Vec<Button> {
    let is_replay = activity.current_step().defends;
    if is_replay {
        return vec![Button::new("b", "Back"), Button::new("s", "Replay")];
    }

    let mut buttons = vec![Button::new("u", "Undo")];
    if state != AttemptState::Won {
        buttons.push(Button::new("?", "Hint"));
        // The solution is offered only after a hint has named a move.
        if activity.hinted_win.is_some() {
            buttons.push(Button::new("s", "Show me"));
        }
    }
    buttons
}

fn buttons_for_step(activity: &CourseActivity, is_paused: bool) -> Vec<Button> {
    let back = Button::new("b", "Back");
    if activity.is_playing() {
        let pause_label = if is_paused { "Go on" } else { "Pause" };
        vec![back, Button::new("P", pause_label)]
    } else if activity.is_quiz_question() {
        vec![back, Button::new("?", "Hint"), Button::new("s", "Show me")]
    } else if activity.is_course() && activity.playback.position == SlidePosition::default() {
        // There is nothing before the first step.
        Vec::new()
    } else if activity.is_course() && activity.is_last_chapter() && activity.is_at_chapter_end() {
        vec![back, Button::new("D", "Be the server")]
    } else {
        vec![back]
    }
}

/// Returns the step's text and task, or its result once the step is done.
fn build_step_paragraphs(activity: &CourseActivity) -> Vec<Paragraph> {
    let phase = activity.step_phase();
    if phase == CourseStepPhase::Done {
        return build_result_paragraphs(activity);
    }

    let step = activity.current_step();
    let mut paragraphs: Vec<Paragraph> = step
        .text
        .lines()
        .map(|line| ParagraphKind::Text.paragraph(line))
        .collect();
    if matches!(phase, CourseStepPhase::Acting(..))
        && let Some(task) = &step.task
    {
        paragraphs.push(ParagraphKind::Task.paragraph(format!("{task}.")));
    }
    paragraphs
}

/// Returns the paragraphs of a finished step: its question, the verdict on the prediction, the
/// closing text and the harm.
fn build_result_paragraphs(activity: &CourseActivity) -> Vec<Paragraph> {
    let step = activity.current_step();
    let mut paragraphs = Vec::new();

    if !step.choices.is_empty() {
        // In a lesson, the lines before the question state the rule. The answer explains that rule,
        // so only the last line is repeated.
        let question = match step.text.rsplit_once('\n') {
            Some((_, last_line)) if activity.is_course() => last_line,
            _ => &step.text,
        };
        paragraphs.push(ParagraphKind::Hint.paragraph(question));
    }
    if let Some(verdict) = build_prediction_verdict(activity) {
        paragraphs.push(verdict);
    }

    if let Some(closing_text) = &step.then {
        paragraphs.extend(
            closing_text
                .lines()
                .map(|line| ParagraphKind::Text.paragraph(line)),
        );
    }
    if let Some(harm) = &step.breaks {
        paragraphs.push(ParagraphKind::Harm.paragraph(harm));
    }
    paragraphs
}

/// Says whether the prediction was right, e.g. `Not quite: you said “Yes”.`
///
/// A lesson's closing text names the right answer, so only quizzes and stories add it here.
fn build_prediction_verdict(activity: &CourseActivity) -> Option<Paragraph> {
    let choices = &activity.current_step().choices;
    let right_answer = choices.iter().find(|choice| choice.mistake().is_none())?.text();

    let Some(prediction) = activity.prediction.and_then(|index| choices.get(index)) else {
        if activity.is_course() {
            return None;
        }
        return Some(ParagraphKind::Hint.paragraph(format!("The answer: {right_answer}.")));
    };
    let Some(mistake) = prediction.mistake() else {
        return Some(ParagraphKind::Right.paragraph(format!("Right: {right_answer}.")));
    };

    let verdict = format!("Not quite: you said “{}”.", prediction.text());
    let text = if activity.is_course() {
        verdict
    } else if mistake.is_empty() {
        format!("{verdict} The answer: {right_answer}.")
    } else {
        format!("{verdict} {mistake} The answer: {right_answer}.")
    };
    Some(ParagraphKind::Wrong.paragraph(text))
}

/// Says what to press next, e.g. `Press 2 to select S2. Then press c.` The paragraph has a second
/// wording for hosts with buttons.
fn build_what_to_press_paragraph(
    step: &CourseStep,
    phase: CourseStepPhase,
    enter_label: Option<&str>,
    selected: Option<NodeId>,
) -> Paragraph {
    let hint_paragraph = |for_keys: String, for_buttons: String| Paragraph {
        for_buttons: Some(for_buttons),
        ..ParagraphKind::Hint.paragraph(for_keys)
    };

    if let Some(label) = enter_label {
        return hint_paragraph(format!("Press Enter: {label}."), format!("Press “{label}”."));
    }

    if let CourseStepPhase::Acting(tool, task_server) = phase {
        let Button { key, label } = tool.button();
        return match task_server {
            Some(server) if task_server != selected => hint_paragraph(
                format!("Press {} to select {server}. Then press {key}.", server.number()),
                format!("Select {server} in the picture. Then press “{label}”."),
            ),
            _ => hint_paragraph(format!("Press {key}."), format!("Press “{label}”.")),
        };
    }

    // The learner must choose a prediction.
    let hint = step.hint.as_deref().unwrap_or("A guess is fine.");
    hint_paragraph(
        format!("{hint} Press the number of your answer."),
        hint.to_owned(),
    )
}

/// Returns the tools that the steps up to the current one ask for. A tool that breaks something
/// comes with the tool that repairs it.
fn introduced_tools(activity: &CourseActivity) -> BTreeSet<Tool> {
    let position = activity.playback.position;
    let earlier_chapters = &activity.course().chapters[..position.scene];
    let steps_so_far = earlier_chapters
        .iter()
        .flat_map(|chapter| &chapter.steps)
        .chain(&activity.current_chapter().steps[..=position.note]);

    let mut tools: BTreeSet<Tool> = steps_so_far
        .filter_map(required_tool)
        .map(|(tool, _)| tool)
        .collect();
    if tools.contains(&Tool::Crash) {
        tools.insert(Tool::Restart);
    }
    if tools.contains(&Tool::CutOff) {
        tools.insert(Tool::Repair);
    }
    tools
}
