//! Handles the actions of a homework task: grading, answering questions and handing in.

use super::App;
use crate::app::handlers::homework;
use crate::cluster::session::Playable;
use crate::describe::command_prefix::CommandPrefix;
use crate::input::palette;
use crate::state::action::Action;
use crate::state::assignment::Asked;
use crate::state::opening::Opening;
use crate::state::view::{Overlay, Palette, PaletteRow};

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
        // Reopen the task panel. Without it, the letters of the next answer would run as keys.
        let is_from_panel = std::mem::take(&mut self.navigation_history.is_answering_from_panel);
        if is_from_panel && let Some(assignment) = &self.workspace.view.assignment {
            self.workspace.view.overlay = Some(Overlay::Task(Box::new(
                assignment.to_task_progress(CommandPrefix::Colon),
            )));
        }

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

    /// Helps with an `answer` command in the palette. For `answer 2`, lists the possible answers.
    /// For `answer 2 xyz`, shows what is wrong with the format of `xyz`, if anything.
    pub(super) fn add_answer_hints(&self, palette: &mut Palette) {
        let line = palette.input.value();

        // Until the answer has its first character, the line does not parse as a command.
        if let Some(arguments) = line.strip_prefix("answer ")
            && let Ok(question_number) = arguments.trim().parse()
            && let Some(question) = homework::find_question(&self.workspace, question_number)
        {
            palette.candidates = list_answer_candidates(question_number, question);
            return;
        }

        if let Ok(Action::Answer(question_number, answer)) =
            palette::parse_action(line, &self.workspace.command_scope())
            && let Some(format_problem) =
                homework::find_answer_format_error(&self.workspace, question_number, &answer)
            && let Some(first_row) = palette.candidates.first_mut()
        {
            first_row.explanation = format_problem;
        }
    }

    /// Opens the palette with the current answer to a question.
    pub(super) fn edit_answer(&mut self, question_number: usize) {
        let Some(question) = homework::find_question(&self.workspace, question_number) else {
            return self
                .workspace
                .show_error(format!("There is no question {question_number}"));
        };
        let question_text = question.text.clone();

        let line = format!("answer {question_number} {}", question.answer);
        let mut palette = palette::open_with_text(&line, &self.workspace.command_scope());
        self.add_answer_hints(&mut palette);

        self.windows.behind_palette = self.workspace.view.overlay.replace(Overlay::Palette(palette));
        self.navigation_history.is_answering_from_panel = true;
        self.workspace.show_notice(question_text);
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

/// Returns one palette row per choice, e.g. `answer 2 a`, or `answer 2 ANSWER` for a free answer.
fn list_answer_candidates(question_number: usize, question: &Asked) -> Vec<PaletteRow> {
    let new_row = |answer: &str, explanation: &str| PaletteRow {
        words: format!("answer {question_number} {answer}"),
        explanation: explanation.to_owned(),
        key: None,
    };
    if question.choices.is_empty() {
        return vec![new_row("ANSWER", &question.expects)];
    }

    let mut rows = Vec::new();
    for (letter, choice) in ('a'..='z').zip(&question.choices) {
        if question.has_letters {
            rows.push(new_row(&letter.to_string(), choice));
        } else {
            rows.push(new_row(choice, choice));
        }
    }
    rows
}
