//! The drill: exercises about one server and one message. After each exercise, the learner can
//! watch a story about the harm of its most tempting mistake.

use raft_play_files::teaching::drill::exercise::DrillExercise;
use raft_play_files::teaching::drill::glossary::DrillGlossaryEntry;
use raft_play_files::teaching::drill::kind::ExerciseKind;
use raft_play_files::teaching::quiz::Plan;

use super::{CourseActivity, CourseActivityKind, CourseStepPhase};
use crate::state::course::{Button, DrillPanel, Panel, Paragraph, ParagraphKind};
use crate::state::opening::Opening;

impl CourseActivity {
    pub(super) fn current_exercise(&self) -> Option<&DrillExercise> {
        self.current_step().drill_exercise()
    }

    /// True in a story, including one that follows an exercise.
    pub(super) fn is_story(&self) -> bool {
        let follows_exercise =
            self.playback.position.note > 0 && self.current_chapter().steps[0].drill_exercise().is_some();
        follows_exercise || matches!(self.kind, CourseActivityKind::Story(_))
    }

    /// Returns the names from Figure 2 that the first `question_count` questions use, with their
    /// meanings, in order of first appearance.
    pub(super) fn collect_drill_glossary(&self, question_count: usize) -> Vec<DrillGlossaryEntry> {
        let chapters = self.course().chapters.iter().take(question_count);
        let exercises = chapters.filter_map(|chapter| chapter.steps[0].drill_exercise());

        let mut glossary = Vec::new();
        for entry in exercises.flat_map(|exercise| exercise.case.list_glossary_entries()) {
            if !glossary.contains(&entry) {
                glossary.push(entry);
            }
        }
        glossary
    }

    /// Returns the kinds of the exercises that were not answered correctly at the first try.
    /// Returns `None` if the quiz also has questions that are not exercises.
    fn missed_exercise_kinds(&self) -> Option<Vec<ExerciseKind>> {
        let mut missed_kinds = Vec::new();
        for (chapter_index, chapter) in self.course().chapters.iter().enumerate() {
            let exercise = chapter.steps[0].drill_exercise()?;
            let was_right = self.first_answer_results.get(&chapter_index) == Some(&true);
            if !was_right {
                missed_kinds.push(exercise.kind);
            }
        }
        Some(missed_kinds)
    }

    /// Returns the next round of a drill: the missed kinds with new values, or all kinds if none
    /// was missed. Returns `None` if the quiz is not a drill.
    pub(super) fn next_drill_round(&self, plan: Plan) -> Option<Opening> {
        let missed_kinds = self.missed_exercise_kinds()?;
        Some(Opening::quiz_with_default_length(
            plan.next().to_drill(&missed_kinds),
        ))
    }

    /// Turns the ordinary panel of a step into the panel of its exercise.
    pub(super) fn add_exercise_to_panel(&self, exercise: &DrillExercise, mut panel: Panel) -> Panel {
        let (question_number, question_count) = panel.chapter;
        let is_answered = self.step_phase() != CourseStepPhase::Predicting;
        panel.title = format!("Question {question_number} of {question_count}");
        panel.buttons = vec![Button::new("W", "Words"), Button::new("x", "Leave")];

        let first_answer_result = |index| self.first_answer_results.get(&index).copied();
        let mut drill = DrillPanel {
            cards: exercise.case.build_server_and_message_cards(),
            question: exercise.text.clone(),
            choices: exercise
                .choices
                .iter()
                .map(|choice| choice.value.clone())
                .collect(),
            right: None,
            chosen: self.prediction,
            steps: Vec::new(),
            names: Vec::new(),
            results: (0..question_count).map(first_answer_result).collect(),
        };

        if is_answered {
            drill.right = exercise
                .choices
                .iter()
                .position(|choice| choice.mistake.is_none());
            drill.steps.clone_from(&exercise.steps);
            self.add_exercise_feedback(exercise, &mut panel);
        } else {
            // Explain only the names that no earlier question has used.
            let earlier_name_count = self.collect_drill_glossary(question_number - 1).len();
            drill.names = self
                .collect_drill_glossary(question_number)
                .split_off(earlier_name_count);

            // The first question shows its hint without being asked.
            let shows_hint = self.shows_hint || question_number == 1;
            panel.paragraphs = match &self.current_step().hint {
                Some(hint) if shows_hint => vec![ParagraphKind::Hint.paragraph(hint)],
                _ => Vec::new(),
            };
        }

        panel.drill = Some(drill);
        panel
    }

    /// Explains the learner's answer. After the last question, also says what to do next.
    fn add_exercise_feedback(&self, exercise: &DrillExercise, panel: &mut Panel) {
        let mistake = self.prediction.and_then(|index| exercise.choices[index].mistake);
        let explanation = mistake.unwrap_or(exercise.lesson);
        panel.paragraphs = vec![ParagraphKind::Text.paragraph(explanation)];

        // The story shows the harm of the most tempting mistake, so it fits no other explanation.
        if exercise.story.is_some() && explanation == exercise.lesson {
            panel.buttons.insert(0, Button::new("s", "See the harm"));
        }

        let (question_number, question_count) = panel.chapter;
        if question_number == question_count
            && let Some(missed_kinds) = self.missed_exercise_kinds()
        {
            if missed_kinds.is_empty() {
                let praise = "All right. Now write a server of your own: raft-play lab";
                panel.paragraphs.push(Paragraph {
                    for_buttons: Some("All your answers were right.".to_owned()),
                    ..ParagraphKind::Right.paragraph(praise)
                });
            } else {
                let label = format!("Practise the {} that you missed", missed_kinds.len());
                panel.next = Some(Button::new("Enter", &label));
            }
        }
    }
}
