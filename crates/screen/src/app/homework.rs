//! Handles the actions of a homework task: grading, answering questions and handing in.

use super::App;
use crate::app::handlers::homework;
use crate::cluster::session::Playable;
use crate::state::opening::Opening;

/// An answer that the user has replaced, kept for undo.
pub(super) struct ReplacedAnswer {
    question_number: usize,
    /// Empty if the question had no answer.
    answer: String,
    /// The number of commands in the run when the answer was replaced.
    command_count: usize,
}

impl<W: Playable> App<W> {
    /// Stores the user's answer to a question, and remembers the previous answer for undo.
    pub(super) fn answer_question(&mut self, question_number: usize, answer: &str) {
        let previous_answer = self.current_answer(question_number);
        match self
            .workspace
            .files
            .get_mut()
            .store_answer(question_number, answer)
        {
            Ok(confirmation) => {
                self.navigation_history.replaced_answers.push(ReplacedAnswer {
                    question_number,
                    answer: previous_answer,
                    command_count: self.workspace.session.commands().len(),
                });
                self.workspace.session.count_user_action();
                self.workspace.show_notice(confirmation);
            }
            Err(message) => self.workspace.show_error(message),
        }
    }

    /// True if the user has answered a question after the last command.
    pub(super) fn can_undo_answer(&self) -> bool {
        let Some(replaced) = self.navigation_history.replaced_answers.last() else {
            return false;
        };
        replaced.command_count == self.workspace.session.commands().len()
    }

    /// Restores the answer that the user has replaced most recently.
    pub(super) fn undo_answer(&mut self) {
        let Some(replaced) = self.navigation_history.replaced_answers.pop() else {
            return;
        };
        let question_number = replaced.question_number;

        let undone_answer = self.current_answer(question_number);
        match self
            .workspace
            .files
            .get_mut()
            .store_answer(question_number, &replaced.answer)
        {
            Ok(_) => {
                self.workspace.session.count_user_action();
                self.workspace
                    .show_notice(format!("Took back: answer {question_number} {undone_answer}"));
            }
            Err(message) => self.workspace.show_error(message),
        }
    }

    /// Returns the user's answer to a question, or an empty string if there is none.
    fn current_answer(&self, question_number: usize) -> String {
        match homework::find_question(&self.workspace, question_number) {
            Some(question) => question.answer.clone(),
            None => String::new(),
        }
    }

    /// Restarts the task in the variant that belongs to this student. Answers are kept.
    pub(super) fn restart_task_for_student(&mut self, student_name: String) {
        let open_result = self.open(Opening::Student(student_name));
        if let Err(message) = open_result {
            return self.workspace.show_error(message);
        }

        let Some(assignment) = &self.workspace.view.assignment else {
            return;
        };
        let has_answers = assignment
            .questions
            .iter()
            .any(|question| !question.answer.is_empty());
        if has_answers {
            self.workspace.session.count_user_action();
            self.workspace.show_notice("The cluster has begun again, in your variant. Your answers are kept: check that they still fit");
        }
    }
}
