//! Stores and undoes the answers of a homework task, and restarts it for a student.

use super::Navigator;
use crate::app::handlers::homework;
use crate::state::opening::Opening;
use crate::workspace::Workspace;

/// An answer that the user has replaced, kept for undo.
pub(super) struct ReplacedAnswer {
    question_number: usize,
    /// Empty if the question had no answer.
    answer: String,
    /// The number of commands in the run when the answer was replaced.
    command_count: usize,
}

impl Navigator {
    /// Stores the user's answer to a question, and remembers the previous answer for undo.
    pub(crate) fn answer_question(&mut self, cx: &mut Workspace, question_number: usize, answer: &str) {
        let previous_answer = current_answer(cx, question_number);
        match cx.files.store_answer(question_number, answer) {
            Ok(confirmation) => {
                self.replaced_answers.push(ReplacedAnswer {
                    question_number,
                    answer: previous_answer,
                    command_count: cx.run.commands().len(),
                });
                cx.run.count_user_action();
                cx.show_notice(confirmation);
            }
            Err(message) => cx.show_error(message),
        }
    }

    /// True if the user has answered a question after the last command.
    pub(super) fn can_undo_answer(&self, cx: &Workspace) -> bool {
        let Some(replaced) = self.replaced_answers.last() else {
            return false;
        };
        replaced.command_count == cx.run.commands().len()
    }

    /// Restores the answer that the user has replaced most recently.
    pub(super) fn undo_answer(&mut self, cx: &mut Workspace) {
        let Some(replaced) = self.replaced_answers.pop() else {
            return;
        };
        let question_number = replaced.question_number;

        let undone_answer = current_answer(cx, question_number);
        match cx.files.store_answer(question_number, &replaced.answer) {
            Ok(_) => {
                cx.run.count_user_action();
                cx.show_notice(format!("Took back: answer {question_number} {undone_answer}"));
            }
            Err(message) => cx.show_error(message),
        }
    }

    /// Restarts the task in the variant that belongs to this student. Answers are kept.
    pub(crate) fn restart_task_for_student(&mut self, cx: &mut Workspace, student_name: String) {
        let open_result = self.open(cx, Opening::Student(student_name));
        if let Err(message) = open_result {
            return cx.show_error(message);
        }

        let Some(assignment) = &cx.view.assignment else {
            return;
        };
        let has_answers = assignment
            .questions
            .iter()
            .any(|question| !question.answer.is_empty());
        if has_answers {
            cx.run.count_user_action();
            cx.show_notice("The cluster has begun again, in your variant. Your answers are kept: check that they still fit");
        }
    }
}

/// Returns the user's answer to a question, or an empty string if it is unanswered.
fn current_answer(cx: &Workspace, question_number: usize) -> String {
    match homework::find_question(cx, question_number) {
        Some(question) => question.answer.clone(),
        None => String::new(),
    }
}
