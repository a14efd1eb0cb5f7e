//! A quiz question of any form with its choices, and its conversion to a chapter of a course.

use std::sync::Arc;

use raft_consensus::Rule;

use super::Exercise;
use crate::teaching::course::{Chapter, Choice, CourseStep, Start};
use crate::teaching::drill;
use crate::teaching::possible::{Answer, Question, Run, State, Verdict};
use crate::teaching::without::Counterexample;

const ELECTION_HINT: &str =
    "Who can win an election? Compare the last entries: first the terms, then the lengths.";

/// A question with its choices.
#[derive(Clone, Debug)]
pub struct Item {
    /// The question.
    pub text: String,
    /// The logs, and the question to `possible` that proves the answer.
    pub logs: Option<(State, Question)>,
    /// The rule that the question is about, instead of logs.
    pub rule: Option<Rule>,
    /// The possible answers.
    pub choices: Vec<String>,
    /// The index of the right answer in `choices`.
    pub right: usize,
    /// Explains the right answer.
    pub reason: String,
    /// For a yes-or-never question, the answer and the run that shows a yes.
    pub answer: Option<Answer>,
    pub(crate) drill: Option<Arc<drill::exercise::DrillExercise>>,
}

impl From<Exercise> for Item {
    fn from(exercise: Exercise) -> Self {
        let Exercise {
            state,
            question,
            answer,
        } = exercise;
        let right_index = match answer.answer {
            Verdict::Yes => 0,
            _ => 1,
        };

        // The answer also says how to repair the logs, which is no help to a student who didn't type them.
        let obstacle = (question == Question::Occurs)
            .then(|| state.find_obstacle())
            .flatten();

        Self {
            text: question.sentence(),
            logs: Some((state, question)),
            rule: None,
            choices: vec!["Yes".to_owned(), "No, never".to_owned()],
            right: right_index,
            reason: obstacle.as_ref().unwrap_or(&answer.reason).replace('`', ""),
            answer: Some(answer),
            drill: None,
        }
    }
}

impl CourseStep {
    /// Returns the drill exercise of a course step, or `None` for another kind of step.
    pub fn drill_exercise(&self) -> Option<&drill::exercise::DrillExercise> {
        self.drill.as_deref()
    }
}

impl Item {
    pub(super) fn from_drill_exercise(exercise: drill::exercise::DrillExercise) -> Self {
        // The right choice is the first one without a mistake.
        let choices = &exercise.choices;
        let right_index = choices
            .iter()
            .take_while(|choice| choice.mistake.is_some())
            .count();

        Self {
            text: exercise.text.clone(),
            logs: None,
            rule: None,
            choices: choices.iter().map(|choice| choice.value.to_string()).collect(),
            right: right_index,
            reason: exercise.lesson.to_owned(),
            answer: None,
            drill: Some(Arc::new(exercise)),
        }
    }

    /// Returns true if both questions are about the same logs, rule or drill case.
    pub(super) fn has_same_subject(&self, other: &Self) -> bool {
        let case = self.drill.as_ref().map(|exercise| &exercise.case);
        let other_case = other.drill.as_ref().map(|exercise| &exercise.case);
        self.logs == other.logs && self.rule == other.rule && case == other_case
    }

    /// Builds a course chapter that asks this question, and then plays the run that proves the
    /// answer, if there is one. Returns `None` if the chapter's cluster can't be built.
    pub(super) fn to_chapter(&self, question_number: usize) -> Option<Chapter> {
        let mut steps = vec![self.to_question_step()];

        // A drill exercise continues with the counterexample for its most tempting mistake.
        if let Some(rule) = self.drill.as_ref().and_then(|exercise| exercise.story) {
            let mut counterexample_course = Counterexample::of(rule).to_course().ok()?;
            let counterexample = counterexample_course.chapters.pop()?;
            steps.extend(counterexample.steps);
            return Some(Chapter {
                steps,
                ..counterexample
            });
        }

        let title = format!("Question {question_number}");
        let mut start = match &self.logs {
            Some((state, _)) => state.save().ok()?,
            None if self.drill.is_some() => crate::save::parse("(nodes: 3)", &title).ok()?,
            None => Counterexample::of(self.rule?)
                .build_start_with_broken_rule()
                .ok()?,
        };

        // A yes continues with the run that proves it.
        if let Some((_, question)) = &self.logs
            && let Some(answer) = &self.answer
            && let Some((_, run)) = &answer.run
            && let Some(run_save) = answer.save(*question)
        {
            if *question == Question::Occurs {
                // This run ends in the state of the question, so it needs another cluster.
                steps.push(CourseStep {
                    text: "The run begins with empty logs.".to_owned(),
                    switches: true,
                    start: Some(Start::Save(Box::new(run_save))),
                    ..CourseStep::default()
                });
            } else {
                start = run_save;
            }

            steps.extend(run_to_course_steps(run)?);
            steps.push(CourseStep {
                text: format!("{} Yes, as you have seen.", self.text),
                ..CourseStep::default()
            });
        }

        Some(Chapter {
            name: String::new(),
            title,
            rule: String::new(),
            start: Start::Save(Box::new(start)),
            steps,
        })
    }

    /// Builds the course step that asks this question, with its choices, hint and explanation.
    fn to_question_step(&self) -> CourseStep {
        // Only a yes-or-never question comments on a wrong choice. Its first choice is yes.
        let wrong_choice_feedback = match self.answer {
            None => "",
            Some(_) if self.right == 0 => "A run shows that it can.",
            Some(_) => "It can't happen.",
        };
        let mut choices = Vec::new();
        for (index, text) in self.choices.iter().enumerate() {
            if index == self.right {
                choices.push(Choice::Right(text.clone()));
            } else {
                choices.push(Choice::Wrong(text.clone(), wrong_choice_feedback.to_owned()));
            }
        }

        let premise = match self.logs {
            None => "",
            Some((_, Question::WhileDown(_))) => "No server leads. ",
            Some(_) => "All servers are followers. ",
        };
        let explanation = match self.rule {
            Some(rule) => format!("{} To see how, search for “{rule}”.", self.reason),
            None => self.reason.clone(),
        };
        CourseStep {
            text: format!("{premise}{}", self.text),
            choices,
            hint: Some(self.hint_text().to_owned()),
            then: Some(explanation),
            drill: self.drill.clone(),
            ..CourseStep::default()
        }
    }

    /// Returns the hint for this question's subject: a drill case, a rule, or logs.
    fn hint_text(&self) -> &'static str {
        match self.logs {
            None if self.drill.is_some() => {
                "Each box is an entry, and shows its term. Compare the terms first."
            }
            None => "What does the rule prevent? Does it concern votes, logs, or only answers?",
            Some((_, Question::Occurs)) => {
                "Each term had one leader. Which log did it have when it won, and who can have voted for that log?"
            }
            Some(_) => ELECTION_HINT,
        }
    }

    /// Returns the drill exercise behind a quiz question, if the question has the form `Server`.
    pub fn drill_exercise(&self) -> Option<&drill::exercise::DrillExercise> {
        self.drill.as_deref()
    }
}

/// Returns one course step for each step of `run`, which plays until that step ends. Returns `None`
/// if a time in milliseconds doesn't fit in a `u32`.
fn run_to_course_steps(run: &Run) -> Option<Vec<CourseStep>> {
    let mut steps = Vec::new();
    let mut previous_end_ms = 0;
    for (description, end_time) in &run.steps {
        let end_ms = u32::try_from(end_time.nanos() / 1_000_000).ok()?;
        steps.push(CourseStep {
            text: description.clone(),
            for_ms: Some(end_ms - previous_end_ms),
            ..CourseStep::default()
        });
        previous_end_ms = end_ms;
    }
    Some(steps)
}
