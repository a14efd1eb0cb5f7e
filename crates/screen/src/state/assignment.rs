//! The homework task that the user is solving. The terminal and the web page show it in a panel.

use raft_play_files::teaching::homework::Question;
use serde::Serialize;

use super::overlay::{ProgressRow, TaskProgress};
use crate::describe::command_prefix::CommandPrefix;

/// A task and the user's progress in it. It never says whether an answer is right, because the user
/// could then find the answer by guessing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Assignment {
    /// The student's name. It decides the variant of the task.
    pub student: Option<String>,
    /// The time and the commands that are used up.
    pub used: String,
    /// Why the solution would be refused.
    pub problems: Vec<String>,
    /// The goals, each with true if it is met.
    pub goals: Vec<(String, bool)>,
    /// The questions.
    pub questions: Vec<Asked>,
    /// The name of the file to hand in.
    pub file: String,
    /// True if a goal is about a particular value.
    #[serde(skip)]
    pub(crate) names_value: bool,
}

/// A question of a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Asked {
    /// The question.
    pub text: String,
    /// The kind of answer that it needs.
    pub expects: String,
    /// The possible answers. They have the letters `a`, `b` and so on, unless one is itself a letter. Empty
    /// for a free answer.
    pub choices: Vec<String>,
    /// The user's answer. It can be empty.
    pub answer: String,
    /// True if the answer must be a number.
    pub(crate) is_number: bool,
    /// True if the user names a choice by its letter, and not by its text.
    pub(crate) has_letters: bool,
    #[serde(skip)]
    pub(crate) question: Question,
}

impl Asked {
    /// Returns a message if `answer` has the wrong format. It never depends on the right answer.
    pub(crate) fn find_format_error(&self, answer: &str) -> Option<String> {
        self.question.check(answer).err()
    }

    /// Returns the question's row in the task panel. Questions are numbered from 1.
    fn to_progress_row(&self, number: usize, colon: CommandPrefix) -> ProgressRow {
        let is_answered = !self.answer.is_empty();

        // The row spells out its status, so that its sign is not mistaken for a verdict.
        let status = if is_answered { "Answered" } else { "No answer yet" };
        let detail = if is_answered {
            format!("Your answer, not checked here: {}", self.answer)
        } else {
            format!("{}: {colon}answer {number} …", self.expects)
        };

        ProgressRow {
            is_done: is_answered,
            text: format!("{status}: {}", self.text),
            detail,
        }
    }
}

impl Assignment {
    /// Builds the task panel: a summary, and a row for each problem, goal and question.
    pub(crate) fn to_task_progress(&self, colon: CommandPrefix) -> TaskProgress {
        let row_without_detail = |text: &str, is_done: bool| ProgressRow {
            is_done,
            text: text.to_owned(),
            detail: String::new(),
        };

        let mut rows = Vec::new();
        for problem in &self.problems {
            rows.push(row_without_detail(problem, false));
        }
        for (goal, is_met) in &self.goals {
            rows.push(row_without_detail(goal, *is_met));
        }
        for (question, number) in self.questions.iter().zip(1..) {
            rows.push(question.to_progress_row(number, colon));
        }

        let met_count = self.goals.iter().filter(|(_, is_met)| *is_met).count();
        let next_step = self.describe_next_step(colon);
        TaskProgress {
            summary: format!("{met_count} of {} goals met. {next_step}", self.goals.len()),
            title: format!("Your task at {}", self.used),
            rows,
        }
    }

    /// Tells the user what to do next. Returns e.g. `Question 2 has no answer: :answer 2 …`.
    fn describe_next_step(&self, colon: CommandPrefix) -> String {
        if let Some(problem) = self.problems.first() {
            return format!("Problem: {problem}");
        }
        if let Some((goal, _)) = self.goals.iter().find(|(_, is_met)| !is_met) {
            return format!("Not yet: {goal}");
        }
        if let Some(index) = self
            .questions
            .iter()
            .position(|question| question.answer.is_empty())
        {
            let number = index + 1;
            return format!("Question {number} has no answer: {colon}answer {number} …");
        }
        format!("{colon}hand-in saves your solution as {}", self.file)
    }
}
