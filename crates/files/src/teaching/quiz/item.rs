//! A question of any form, with its choices, and as a chapter of a course.

use std::sync::Arc;

use raft_consensus::Rule;

use super::Exercise;
use crate::teaching::course::{Chapter, Choice, CourseStep, Start};
use crate::teaching::drill;
use crate::teaching::possible::{Answer, Question, State, Verdict};
use crate::teaching::without::Story;
use crate::teaching::without::any::story_of;
use crate::teaching::without::steps::story_as_course;

const HINT: &str = "Who can win an election? Compare the last entries: first the terms, then the lengths.";

/// A question with its choices.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Item {
    /// The question.
    pub text: String,
    /// The logs, and the question to `possible` that proves the answer.
    pub logs: Option<(State, Question)>,
    /// The rule that the question is about, instead of logs.
    pub rule: Option<Rule>,
    /// The possible answers.
    pub choices: Vec<String>,
    /// The right one, by index.
    pub right: usize,
    /// Why it is right.
    pub reason: String,
    /// For a question with yes and never, the answer with its run.
    pub answer: Option<Answer>,
    pub(crate) drill: Option<Arc<drill::exercise::DrillExercise>>,
}

impl From<Exercise> for Item {
    fn from(
        Exercise {
            state,
            question,
            answer,
        }: Exercise,
    ) -> Self {
        Self {
            text: question.sentence(),
            logs: Some((state, question)),
            rule: None,
            choices: vec!["Yes".to_owned(), "No, never".to_owned()],
            right: usize::from(answer.answer != Verdict::Yes),
            reason: answer.reason.replace('`', ""),
            answer: Some(answer),
            drill: None,
        }
    }
}

/// Returns the exercise, if a question of a quiz is one.
pub fn of_item(item: &Item) -> Option<&drill::exercise::DrillExercise> {
    item.drill.as_deref()
}

/// Returns the exercise, if a step asks one.
pub fn of_step(step: &CourseStep) -> Option<&drill::exercise::DrillExercise> {
    step.drill.as_deref()
}

impl Item {
    pub(super) fn of_drill(exercise: drill::exercise::DrillExercise) -> Self {
        Self {
            text: exercise.text.clone(),
            logs: None,
            rule: None,
            choices: exercise
                .choices
                .iter()
                .map(|choice| choice.value.to_string())
                .collect(),
            right: exercise
                .choices
                .iter()
                .take_while(|choice| choice.mistake.is_some())
                .count(),
            reason: exercise.lesson.to_owned(),
            answer: None,
            drill: Some(Arc::new(exercise)),
        }
    }

    pub(super) fn is_about_the_same(&self, other: &Self) -> bool {
        let cases = [self, other].map(|item| item.drill.as_ref().map(|exercise| &exercise.case));
        self.logs == other.logs && self.rule == other.rule && cases[0] == cases[1]
    }

    /// Returns the question, followed by the steps of its run.
    pub(super) fn chapter(&self, number: usize) -> Option<Chapter> {
        let mistake = match (&self.answer, self.right) {
            (None, _) => "",
            (Some(_), 0) => "A run shows that it can.",
            (Some(_), _) => "It can't happen.",
        };
        let choice = |(place, text): (usize, &String)| {
            if place == self.right {
                Choice::Right(text.clone())
            } else {
                Choice::Wrong(text.clone(), mistake.to_owned())
            }
        };
        let (setting, hint) = match self.logs {
            None if self.drill.is_some() => (
                "",
                "Each box is an entry, and shows its term. Compare the terms first.",
            ),
            None => (
                "",
                "What does the rule prevent? Does it concern votes, logs, or only answers?",
            ),
            Some((_, Question::Occurs)) => (
                "All servers are followers. ",
                "Each term had one leader. Which log did it have when it won, and who can have voted for that log?",
            ),
            Some((_, Question::WhileDown(_))) => ("No server leads. ", HINT),
            Some(_) => ("All servers are followers. ", HINT),
        };
        let mut steps = vec![CourseStep {
            text: format!("{setting}{}", self.text),
            choices: self.choices.iter().enumerate().map(choice).collect(),
            hint: Some(hint.to_owned()),
            then: Some(self.reason.clone()),
            drill: self.drill.clone(),
            ..CourseStep::default()
        }];
        let title = format!("Question {number}");
        if let Some(rule) = self.drill.as_ref().and_then(|exercise| exercise.story) {
            let story = story_as_course(&story_of(rule)).ok()?.chapters.pop()?;
            steps.extend(story.steps);
            return Some(Chapter { steps, ..story });
        }

        let mut start = match &self.logs {
            None if self.drill.is_some() => crate::save::parse("(nodes: 3)", &title).ok()?,
            Some((state, _)) => state.save().ok()?,
            None => Story::of(self.rule?).prepared().ok()?,
        };
        if let (Some(answer), Some((_, question))) = (&self.answer, &self.logs)
            && let (Some((_, run)), Some(save)) = (&answer.run, answer.save(*question))
        {
            if *question == Question::Occurs {
                let (text, start) = (
                    "The run begins with empty logs.".to_owned(),
                    Some(Start::Save(Box::new(save))),
                );
                steps.push(CourseStep {
                    text,
                    switches: true,
                    start,
                    ..CourseStep::default()
                });
            } else {
                start = save;
            }
            let mut before = 0;
            for (text, end) in &run.steps {
                let end = u32::try_from(end.nanos() / 1_000_000).ok()?;
                steps.push(CourseStep {
                    text: text.clone(),
                    for_ms: Some(end - before),
                    ..CourseStep::default()
                });
                before = end;
            }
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
}
