//! Handles the actions of a homework task: grading, answering questions and handing in.

use super::App;
use crate::app::handlers::exports;
use crate::cluster::session::Playable;
use crate::describe::command_prefix::CommandPrefix;
use crate::input::palette;
use crate::state::action::Action;
use crate::state::assignment::{Asked, Assignment};
use crate::state::opening::Opening;
use crate::state::view::{Overlay, Palette, PaletteRow};
use crate::store::error::TaskActionError;

/// An answer that the user has replaced, kept for undo.
pub(super) struct ReplacedAnswer {
    question_number: usize,
    /// Empty if the question had no answer.
    answer: String,
    /// The number of commands in the run when the answer was replaced.
    command_count: usize,
}

impl<W: Playable> App<W> {
    /// Grades the run so far, and shows the result in the task panel.
    pub(super) fn grade_task(&mut self) {
        let colon = self.workspace.toast_state.command_prefix();
        match self
            .workspace
            .files
            .get_mut()
            .grade_run(self.workspace.session.run_so_far(), colon)
        {
            Ok(progress) => {
                self.workspace.show_notice(progress.summary.clone());
                self.workspace.view.overlay = Some(Overlay::Task(Box::new(progress)));
            }
            Err(error) => self.workspace.show_file_error(&error),
        }
    }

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

    /// Returns a question of the open task. Questions are numbered from 1.
    fn find_question(&self, question_number: usize) -> Option<&Asked> {
        let assignment = self.workspace.view.assignment.as_ref()?;
        let index = question_number.checked_sub(1)?;
        assignment.questions.get(index)
    }

    /// Returns the user's answer to a question, or an empty string if there is none.
    fn current_answer(&self, question_number: usize) -> String {
        match self.find_question(question_number) {
            Some(question) => question.answer.clone(),
            None => String::new(),
        }
    }

    /// Returns what is wrong with the format of an answer that the user is typing, if anything.
    ///
    /// It never reveals whether the answer is correct.
    pub fn remark_on(&self, question_number: usize, answer: &str) -> Option<String> {
        self.find_question(question_number)?.find_format_error(answer)
    }

    /// Helps with an `answer` command in the palette. For `answer 2`, lists the possible answers.
    /// For `answer 2 xyz`, shows what is wrong with the format of `xyz`, if anything.
    pub(super) fn add_answer_hints(&self, palette: &mut Palette) {
        let line = palette.input.value();

        // Until the answer has its first character, the line does not parse as a command.
        if let Some(arguments) = line.strip_prefix("answer ")
            && let Ok(question_number) = arguments.trim().parse()
            && let Some(question) = self.find_question(question_number)
        {
            palette.candidates = list_answer_candidates(question_number, question);
            return;
        }

        if let Ok(Action::Answer(question_number, answer)) =
            palette::parse_action(line, &self.workspace.command_scope())
            && let Some(format_problem) = self.remark_on(question_number, &answer)
            && let Some(first_row) = palette.candidates.first_mut()
        {
            first_row.explanation = format_problem;
        }
    }

    /// Opens the palette with the current answer to a question.
    pub(super) fn edit_answer(&mut self, question_number: usize) {
        let Some(question) = self.find_question(question_number) else {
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

    /// Writes the solution to the file that the task names, and says what it still lacks.
    pub(super) fn export_solution(&mut self) {
        let Some(assignment) = &self.workspace.view.assignment else {
            return self
                .workspace
                .show_file_error(&TaskActionError::NothingToGrade.into());
        };
        let file = assignment.file.clone();
        let advice = format_hand_in_advice(assignment, self.workspace.toast_state.command_prefix());

        exports::export_script(&mut self.workspace, &file);

        // If the file was written, the toast has its path.
        if let Some(toast) = &mut self.workspace.view.toast
            && !toast.is_error
        {
            toast.text = format!("{}. {advice}", toast.text);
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

/// Says whether a solution is complete, e.g. `Question 2 has no answer yet. Hand this file in`.
fn format_hand_in_advice(assignment: &Assignment, colon: CommandPrefix) -> String {
    let first_unanswered = assignment
        .questions
        .iter()
        .position(|question| question.answer.is_empty());
    let answer_status = match first_unanswered {
        Some(index) => format!("Question {} has no answer yet", index + 1),
        None => "It has your answers, too".to_owned(),
    };

    let has_unmet_goal = assignment.goals.iter().any(|(_, is_met)| !is_met);
    let next_step = if has_unmet_goal {
        "A goal is not met yet"
    } else if assignment.student.is_none() {
        &format!("Hand this file in. It has no name: {colon}student NAME adds one, but restarts the cluster")
    } else {
        "Hand this file in"
    };
    format!("{answer_status}. {next_step}")
}
