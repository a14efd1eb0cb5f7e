//! Grades a homework task, looks up its questions, and writes the solution to hand in.

use raft_play_files::lesson::CommandKind;

use super::exports;
use crate::describe::command_prefix::CommandPrefix;
use crate::state::assignment::{Asked, Assignment};
use crate::state::view::Overlay;
use crate::store::error::TaskActionError;
use crate::workspace::Workspace;

/// Grades the run so far, and shows the result in the task panel.
pub(crate) fn grade_task(cx: &mut Workspace) {
    let colon = cx.toast_state.command_prefix();
    match cx.files.grade_run(cx.run.run_so_far(), colon) {
        Ok(progress) => {
            cx.show_notice(progress.summary.clone());
            cx.view.overlay = Some(Overlay::Task(Box::new(progress)));
        }
        Err(error) => cx.show_file_error(&error),
    }
}

/// Returns a question of the open task. Questions are numbered from 1.
pub(crate) fn find_question(cx: &Workspace, question_number: usize) -> Option<&Asked> {
    let assignment = cx.view.assignment.as_ref()?;
    let index = question_number.checked_sub(1)?;
    assignment.questions.get(index)
}

/// True if a write must ask for its value. One that the program chooses would use up a command of the
/// task, and miss its goal.
pub(crate) fn needs_chosen_value(cx: &Workspace) -> bool {
    let names_value = cx
        .view
        .assignment
        .as_ref()
        .is_some_and(|assignment| assignment.names_value);
    names_value && cx.view.permits(CommandKind::Propose) && !cx.toast_state.is_at_prompt
}

/// Writes the solution to the file that the task names, and says what it still lacks.
pub(crate) fn export_solution(cx: &mut Workspace) {
    let Some(assignment) = &cx.view.assignment else {
        return cx.show_file_error(&TaskActionError::NothingToGrade.into());
    };
    let file = assignment.file.clone();
    let advice = format_hand_in_advice(assignment, cx.toast_state.command_prefix());

    exports::export_script(cx, &file);

    // If the file was written, the toast has its path.
    if let Some(toast) = &mut cx.view.toast
        && !toast.is_error
    {
        toast.text = format!("{}. {advice}", toast.text);
    }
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

#[cfg(test)]
mod tests {
    use crate::state::overlay::Mode;
    use crate::testing::Keyboard;

    #[test]
    fn a_write_asks_for_the_value_that_a_goal_names() {
        let mut keyboard = Keyboard::open_by_name("task two-down");
        keyboard.run_command("wait 1s");
        assert_eq!(keyboard.press("n").app.mode(), Mode::Propose);
    }
}
