//! Hands in the solution of a task, unless that would leave out work by accident.

use crate::activity::UserActivity;
use crate::app::handlers::homework;
use crate::workspace::Workspace;

/// Writes the solution to its file. In the past, the user must ask twice.
pub(crate) fn hand_in_solution(cx: &mut Workspace, activity: &mut UserActivity) {
    // After an undo, the later part of the run is no longer wanted.
    let omits_work = cx.run.whole_run().until > cx.run.cluster().now
        || cx.run.whole_run().commands.len() > cx.run.commands().len();
    if let UserActivity::Task(task) = activity
        && omits_work
        && !cx.toast_state.is_in_script
    {
        let point = cx.run.current_point();
        if task.refused_hand_in_at.replace(point) != Some(point) {
            return ask_about_handing_in_past(cx);
        }
    }

    homework::export_solution(cx);
}

fn ask_about_handing_in_past(cx: &mut Workspace) {
    let now = cx.run.cluster().now;
    let problem = format!("This is the past, so the file would lack all that happens after {now} s.");
    let end_key = cx.toast_state.key_or_command_for("end");
    cx.show_lasting_error(format!(
        "{problem} {end_key} goes to the end. To hand in only this part, do it again"
    ));
    cx.set_toast_text_for_buttons(format!(
        "{problem} To hand in only this part, press “Hand in” again."
    ));
}

#[cfg(test)]
mod tests {
    use crate::testing::Keyboard;

    #[test]
    fn handing_in_the_past_asks_first() {
        let mut keyboard = Keyboard::open_by_name("task two-down");
        keyboard.run_commands(&["wait 1s", "crash 1", "wait 1s", "go 0.5", "hand-in"]);
        assert!(keyboard.toast().ends_with("do it again"), "{}", keyboard.toast());

        keyboard.run_command("hand-in");
        assert!(keyboard.toast().contains("The file is"), "{}", keyboard.toast());
    }
}
