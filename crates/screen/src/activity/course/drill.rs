//! Questions about one server and one message. The story of the tempting mistake can follow each.

use raft_play_files::__private::drill::{DrillExercise, DrillGlossaryEntry, ExerciseKind, of_step};
use raft_play_files::__private::drill_plan;
use raft_play_files::quiz::Plan;

use super::{CourseActivity, CourseActivityKind, CourseStepPhase};
use crate::state::course::{Button, DrillPanel, Panel, ParagraphKind};
use crate::state::opening::Opening;

impl CourseActivity {
    pub(super) fn exercise(&self) -> Option<&DrillExercise> {
        of_step(self.step())
    }

    /// True in a story, also in one that follows an exercise.
    pub(super) fn is_story(&self) -> bool {
        let follows_exercise = self.playback.at.note > 0 && of_step(&self.chapter().steps[0]).is_some();
        follows_exercise || matches!(self.subject, CourseActivityKind::Story(_))
    }

    /// Returns the names of Figure 2 in the first questions, in the order in which they appear.
    pub(super) fn meanings(&self, questions: usize) -> Vec<DrillGlossaryEntry> {
        let chapters = self.course().chapters.iter().take(questions);
        let exercises = chapters.filter_map(|chapter| of_step(&chapter.steps[0]));

        let mut meanings = Vec::new();
        for meaning in exercises.flat_map(|exercise| exercise.case.definitions()) {
            if !meanings.contains(&meaning) {
                meanings.push(meaning);
            }
        }
        meanings
    }

    /// Returns the kinds whose first answer was wrong, or `None` if the quiz has other forms, too.
    fn missed(&self) -> Option<Vec<ExerciseKind>> {
        let mut missed = Vec::new();
        for (place, chapter) in self.course().chapters.iter().enumerate() {
            let kind = of_step(&chapter.steps[0])?.kind;
            if self.score.get(&place) != Some(&true) {
                missed.push(kind);
            }
        }
        Some(missed)
    }

    /// Returns the round after a drill: the missed kinds with other values, or else all kinds.
    pub(super) fn next_drill(&self, plan: Plan) -> Option<Opening> {
        Some(Opening::quiz(drill_plan(plan.next(), &self.missed()?)))
    }

    pub(super) fn drill_panel(&self, exercise: &DrillExercise, mut panel: Panel) -> Panel {
        let choices = &exercise.choices;
        let is_answered = self.phase() != CourseStepPhase::Predicting;
        let (number, count) = panel.chapter;
        panel.title = format!("Question {number} of {count}");
        panel.buttons = vec![Button::new("w", "Words"), Button::new("x", "Leave")];

        let names = self.meanings(number).split_off(self.meanings(number - 1).len());
        panel.drill = Some(DrillPanel {
            cards: exercise.case.cards(),
            question: exercise.text.clone(),
            choices: choices.iter().map(|choice| choice.value.clone()).collect(),
            right: choices
                .iter()
                .position(|choice| is_answered && choice.mistake.is_none()),
            chosen: self.prediction,
            steps: if is_answered {
                exercise.steps.clone()
            } else {
                Vec::new()
            },
            names: if is_answered { Vec::new() } else { names },
            results: (0..count).map(|place| self.score.get(&place).copied()).collect(),
        });
        if !is_answered {
            let hint = self.step().hint.iter().filter(|_| self.shows_hint || number == 1);
            panel.paragraphs = hint.map(|hint| ParagraphKind::Hint.with(hint)).collect();
            return panel;
        }

        let mistake = self.prediction.and_then(|place| choices[place].mistake);
        panel.paragraphs = vec![ParagraphKind::Text.with(mistake.unwrap_or(exercise.lesson))];
        if exercise.story.is_some() && mistake.is_none_or(|mistake| mistake == exercise.lesson) {
            panel.buttons.insert(0, Button::new("s", "See the harm"));
        }

        match self.missed().filter(|_| number == count).as_deref() {
            None => {}
            Some([]) => panel
                .paragraphs
                .push(ParagraphKind::Right.with("All right. Now write a server of your own: raft-play lab")),
            Some(missed) => {
                panel.next = Some(Button::new(
                    "Enter",
                    &format!("Practise the {} that you missed", missed.len()),
                ));
            }
        }
        panel
    }
}
