//! The task that the user is solving, for the panel of both hosts.

use raft_play_files::homework::Question;
use serde::Serialize;

use super::overlay::{ProgressRow, TaskProgress};

/// A task and how far it is solved. It does not say if an answer is right, because the user could guess
/// the answer then.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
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
}

/// A question of a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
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
    /// Says what is amiss with the form of an answer. It never depends on the right answer.
    pub(crate) fn remark(&self, text: &str) -> Option<String> {
        self.question.check(text).err()
    }
}

impl Assignment {
    /// Returns the rows of the panel, and what to do next.
    pub(crate) fn progress(&self) -> TaskProgress {
        let open = self.goals.iter().find(|(_, is_met)| !is_met);
        let unanswered = self.questions.iter().position(|asked| asked.answer.is_empty());
        let next = match (self.problems.first(), open, unanswered.map(|place| place + 1)) {
            (Some(problem), ..) => format!("Problem: {problem}"),
            (None, Some((goal, _)), _) => format!("Not yet: {goal}"),
            (None, None, Some(number)) => format!("Question {number} has no answer: :answer {number} …"),
            (None, None, None) => format!(":hand-in saves your solution as {}", self.file),
        };
        let row = |is_done: bool, text: &str, detail: String| ProgressRow {
            is_done,
            text: text.to_owned(),
            detail,
        };
        let problems = self
            .problems
            .iter()
            .map(|problem| row(false, problem, String::new()));
        let goals = self
            .goals
            .iter()
            .map(|(goal, is_met)| row(*is_met, goal, String::new()));
        let questions = self.questions.iter().zip(1..).map(|(asked, number)| {
            // The sign before the row must not look like a verdict about the answer.
            let (state, detail) = match asked.answer.as_str() {
                "" => ("No answer yet", format!("{}: :answer {number} …", asked.expects)),
                answer => ("Answered", format!("Your answer, not checked here: {answer}")),
            };
            row(
                !asked.answer.is_empty(),
                &format!("{state}: {}", asked.text),
                detail,
            )
        });
        let met = self.goals.iter().filter(|(_, is_met)| *is_met).count();
        TaskProgress {
            summary: format!("{met} of {} goals met. {next}", self.goals.len()),
            title: format!("Your task at {}", self.used),
            rows: problems.chain(goals).chain(questions).collect(),
        }
    }
}
