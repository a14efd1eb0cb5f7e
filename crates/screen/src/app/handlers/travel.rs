//! Moving through time: lines, marks, bookmarks, branches, undo and redo.

use raft_consensus::types::VirtualTime;

use crate::cluster::session::Undone;
use crate::cluster::story::TimeDirection;
use crate::describe::why::subject;
use crate::state::frame::FrameInput;
use crate::state::servers::Servers;
use crate::state::view::{Overlay, Pace};
use crate::workspace::Workspace;

/// The message for a moment that is no longer stored.
const MOMENT_NOT_STORED: &str = "This moment is too long ago. It is no longer stored";

/// The place to which `↑` or `↓` leads.
enum StoryCursorTarget {
    /// A row of the Story, by index.
    Row(usize),
    /// One event of an unfolded row, by its line in the story.
    Event(usize),
    /// The beginning or the end of the run.
    Edge,
}

/// Returns where `↑` or `↓` moves the cursor in the Story, or `None` if the key must step by a
/// single event instead.
fn find_story_cursor_target(input: &FrameInput<'_>, direction: TimeDirection) -> Option<StoryCursorTarget> {
    let story = input.story;
    let history_position = input.history_position;
    let is_at_beginning = history_position.here(story.len()).is_none();
    if direction == TimeDirection::Back && is_at_beginning {
        return None;
    }

    // If the cursor is on an event, it visits the other events of that row before it leaves the
    // row.
    let mut current_row = story.chosen_row();
    if current_row.is_none()
        && let Some(cursor_line) = history_position.cursor
    {
        let row = story.row_of_line(cursor_line);
        let mut lines = story.rows().all()[row].line_indices.iter().copied();
        let adjacent_line = match direction {
            TimeDirection::Back => lines.rfind(|line| *line < cursor_line),
            TimeDirection::Forward => lines.find(|line| *line > cursor_line),
        };
        if let Some(line) = adjacent_line {
            return Some(StoryCursorTarget::Event(line));
        }
        current_row = Some(row);
    }

    // At the present, `↓` steps through new events, unless it can move on from a selected row.
    let target_row = find_adjacent_row(input, current_row, direction);
    let moves_between_rows = story.chosen_row().is_some() && target_row.is_some();
    let is_at_present = history_position.past.is_none();
    if direction == TimeDirection::Forward && is_at_present && !moves_between_rows {
        return None;
    }
    Some(target_row.map_or(StoryCursorTarget::Edge, StoryCursorTarget::Row))
}

/// Returns the row of the Story before or after `current_row`, or `None` at either end.
///
/// Without a current row, the shown moment decides: back leads to the last row that has begun, and
/// forward to the first row that is not decided yet.
fn find_adjacent_row(
    input: &FrameInput<'_>,
    current_row: Option<usize>,
    direction: TimeDirection,
) -> Option<usize> {
    let story = input.story;
    let row_count = story.rows().all().len();
    let passed_lines = input.history_position.passed(story.len());

    let row = match (direction, current_row) {
        (TimeDirection::Back, Some(row)) => row.checked_sub(1)?,
        (TimeDirection::Back, None) => story.history().count_begun_rows(passed_lines).checked_sub(1)?,
        (TimeDirection::Forward, Some(row)) => row + 1,
        (TimeDirection::Forward, None) => {
            (0..row_count).find(|row| subject::cursor_line_of_row(story, *row) >= passed_lines)?
        }
    };
    (row < row_count).then_some(row)
}

/// Pauses and updates the view after a jump in time. `has_arrived` is the session's result of
/// the jump. If the jump failed or the user stopped it, shows that and returns false.
pub(crate) fn pause_and_report_jump(cx: &mut Workspace, has_arrived: bool) -> bool {
    cx.view.pace = Pace::Paused;
    cx.view.story_scroll = None;
    cx.view.violation = cx.run.violation();

    let was_stopped = cx.run.take_stopped();
    if was_stopped {
        let now = cx.run.cluster().now;
        cx.show_notice(format!("Stopped at {now} s"));
        return false;
    }

    let latest_error = cx.run.drain_complaints().pop();
    if let Some(error) = latest_error {
        cx.show_error(error);
    } else if !has_arrived {
        cx.show_error(MOMENT_NOT_STORED);
    }
    has_arrived
}

/// Goes back to the previous line that the filter shows, or else to the beginning of the run.
pub(crate) fn go_to_previous_line(cx: &mut Workspace) {
    let Some(current_line) = cx.run.here() else {
        return cx.show_notice("This is the beginning");
    };

    let has_arrived = match cx.run.story().shown_next(current_line, TimeDirection::Back) {
        Some(line) => cx.run.go_to_line(line),
        None => cx.run.go_home(),
    };
    pause_and_report_jump(cx, has_arrived);
}

/// Goes to the previous or the next row of the Story. In an unfolded row, steps through its
/// events first. Returns false if there is no row to go to, and the caller must step by an event.
pub(crate) fn go_to_adjacent_row(cx: &mut Workspace, direction: TimeDirection) -> bool {
    let scene = cx.current_frame();
    let target = if scene.steps_by_rows() {
        find_story_cursor_target(&scene, direction)
    } else {
        None
    };
    let Some(target) = target else {
        return false;
    };

    let has_arrived = match (target, direction) {
        (StoryCursorTarget::Row(row), _) => {
            let line = subject::cursor_line_of_row(cx.run.story(), row);
            cx.run.go_to_row(row, line)
        }
        (StoryCursorTarget::Event(line), _) => cx.run.go_to_line(line),
        (StoryCursorTarget::Edge, TimeDirection::Back) => cx.run.go_home(),
        (StoryCursorTarget::Edge, TimeDirection::Forward) => cx.run.go_to_end(),
    };
    pause_and_report_jump(cx, has_arrived);
    true
}

/// Returns the next line that the filter shows, or `None` if it has not happened yet.
pub(crate) fn find_next_visible_story_line(cx: &Workspace) -> Option<usize> {
    let history_position = cx.run.history_position();
    let is_at_present = history_position.past.is_none() && history_position.cursor.is_none();
    if is_at_present {
        return None;
    }

    let next_line = cx.run.here().map_or(0, |line| line + 1);
    cx.run.story().shown_next(next_line, TimeDirection::Forward)
}

/// Goes to the previous or the next mark on the timeline. Without such a mark, goes to the
/// beginning or the end of the run.
pub(crate) fn go_to_adjacent_mark(cx: &mut Workspace, direction: TimeDirection) {
    let is_at_beginning = cx.run.here().is_none();
    let is_in_past = cx.run.history_position().past.is_some();

    let has_arrived = match (find_adjacent_marked_line(cx, direction), direction) {
        (Some(line), _) => cx.run.go_to_line(line),
        (None, TimeDirection::Back) if is_at_beginning => return cx.show_notice("This is the beginning"),
        (None, TimeDirection::Back) => cx.run.go_home(),
        (None, TimeDirection::Forward) if is_in_past => cx.run.go_to_end(),
        (None, TimeDirection::Forward) => {
            let run_key = cx.toast_state.key_or_command_for("run");
            return cx.show_notice_with_keys(
                format!("This is the last mark. {run_key} continues"),
                "This is the last mark. ▶ continues",
            );
        }
    };
    pause_and_report_jump(cx, has_arrived);
}

/// Returns the nearest line in this direction that has a mark and that the filter shows.
fn find_adjacent_marked_line(cx: &Workspace, direction: TimeDirection) -> Option<usize> {
    let story = cx.run.story();
    let current_line = cx.run.here();
    let has_visible_mark = |line: &usize| story[*line].mark.is_some() && story.is_shown(*line);

    match direction {
        TimeDirection::Back => (0..current_line?).rfind(has_visible_mark),
        TimeDirection::Forward => {
            let next_line = current_line.map_or(0, |line| line + 1);
            (next_line..story.len()).find(has_visible_mark)
        }
    }
}

pub(crate) fn go_to_beginning(cx: &mut Workspace) {
    let has_arrived = cx.run.go_home();
    pause_and_report_jump(cx, has_arrived);
}

/// Goes to the end of the known run. For a real cluster, the screen then follows it again.
pub(crate) fn go_to_end(cx: &mut Workspace) {
    let has_arrived = cx.run.go_to_end();
    pause_and_report_jump(cx, has_arrived);

    if cx.run.is_live() {
        cx.view.pace = Pace::Running;
    }
}

/// Goes to a time. If the run ends earlier, goes to its end and tells the user.
pub(crate) fn go_to_time(cx: &mut Workspace, time: VirtualTime) {
    if cx.view.overlay.as_ref().is_some_and(Overlay::explains) {
        cx.view.overlay = None;
    }

    let has_arrived = cx.run.go_to_time(time);
    pause_and_report_jump(cx, has_arrived);

    if has_arrived && cx.run.cluster().now < time {
        announce_end_of_run(cx);
    }
}

/// Shows e.g. `The run ends at 2.500 s`, and how to continue if that is possible.
fn announce_end_of_run(cx: &mut Workspace) {
    let now = cx.run.cluster().now;
    let notice = format!("The run ends at {now} s");

    match cx.view.servers {
        Servers::Recorded => cx.show_notice(notice),
        Servers::Simulated if cx.is_task_over() => cx.show_notice(notice),
        Servers::Simulated | Servers::Live => {
            let run_key = cx.toast_state.key_or_command_for("run");
            cx.show_notice_with_keys(
                format!("{notice}. {run_key} continues"),
                format!("{notice}. ▶ continues"),
            );
        }
    }
}

/// Goes back to the moment before the user's last command.
pub(crate) fn undo_command(cx: &mut Workspace) {
    match cx.run.undo() {
        Undone::Nothing => cx.show_notice("There is nothing to undo"),
        Undone::Lost => {
            pause_and_report_jump(cx, false);
        }
        Undone::Back(undone_command) => {
            pause_and_report_jump(cx, true);

            let now = cx.run.cluster().now;
            let notice = format!("back to {now} s, before: {undone_command}");
            let redo_key = cx.toast_state.key_or_command_for("redo");
            cx.show_notice_with_keys(format!("{notice} · {redo_key} returns"), notice);
        }
    }
}

/// Returns to the moment that the last undo has left.
pub(crate) fn redo_command(cx: &mut Workspace) {
    let Some(has_arrived) = cx.run.redo() else {
        return cx.show_notice("There is nothing to redo");
    };

    let has_succeeded = pause_and_report_jump(cx, has_arrived);
    if has_succeeded {
        cx.show_notice(format!("back at {} s", cx.run.cluster().now));
    }
}

/// Goes to the end of the branch with this name.
pub(crate) fn switch_to_branch(cx: &mut Workspace, name: &str) {
    let Some(has_arrived) = cx.run.switch(name) else {
        return report_unknown_branch(cx, name);
    };

    let has_succeeded = pause_and_report_jump(cx, has_arrived);
    if has_succeeded {
        cx.show_notice(format!("Branch {name}, at its end"));
    }
}

/// Shows the branch with this name next to the current one, both at `time`.
pub(crate) fn compare_with_branch(cx: &mut Workspace, name: &str, time: VirtualTime) {
    if cx.run.history_position().branches.is_empty() {
        return cx.show_error("There is only one branch. Go back and do something else to begin another one");
    }
    if cx.run.history_position().branch.to_string() == name {
        return cx.show_error(format!("{name} is the current branch. Name another one"));
    }

    if let Some(comparison) = cx.run.compare(name, time) {
        cx.view.pace = Pace::Paused;
        cx.view.overlay = Some(Overlay::Compare(Box::new(comparison)));
        return;
    }

    // Tell the user why there is no comparison.
    let was_stopped = cx.run.take_stopped();
    if was_stopped {
        let colon = cx.toast_state.command_prefix();
        cx.show_notice(format!(
            "The comparison was stopped. {colon}compare starts it again"
        ));
    } else if cx.run.has_branch(name) {
        cx.show_error(format!("Branch `{name}` is no longer stored at {time} s"));
    } else {
        report_unknown_branch(cx, name);
    }
}

fn report_unknown_branch(cx: &mut Workspace, name: &str) {
    let branches = cx.toast_state.format_command("branches");
    cx.show_error(format!("There is no branch `{name}`. {branches} lists them"));
}

/// Moves the comparison to the next or the previous line of either branch.
pub(crate) fn step_comparison(cx: &mut Workspace, direction: TimeDirection) {
    let Some(Overlay::Compare(comparison)) = &cx.view.overlay else {
        return;
    };
    let [_, other_side] = &comparison.sides;
    let other_branch = other_side.branch.to_string();

    let target_time = match direction {
        TimeDirection::Back => comparison.previous_line(),
        TimeDirection::Forward => comparison.next_line(),
    };
    match (target_time, direction) {
        (Some(time), _) => compare_with_branch(cx, &other_branch, time),
        (None, TimeDirection::Back) => cx.show_notice("The branches are equal before this"),
        (None, TimeDirection::Forward) => cx.show_notice("Both branches end here. Esc closes the comparison"),
    }
}

/// Closes the comparison, and switches to its other branch at the compared time.
pub(crate) fn switch_to_compared_branch(cx: &mut Workspace) {
    let Some(Overlay::Compare(comparison)) = cx.view.overlay.take() else {
        return;
    };
    let [_, other_side] = &comparison.sides;
    let branch = other_side.branch;

    let has_arrived = cx.run.switch_at(branch, comparison.at());
    let has_succeeded = pause_and_report_jump(cx, has_arrived);
    if has_succeeded {
        let now = cx.run.cluster().now;
        cx.show_notice(format!("Branch {branch}, at {now} s"));
    }
}

/// Bookmarks the current moment under this name.
pub(crate) fn add_bookmark(cx: &mut Workspace, name: &str) {
    let now = cx.run.cluster().now;
    cx.run.bookmark(name);
    let go = cx.toast_state.format_command(&format!("go {name}"));
    cx.show_notice(format!("Bookmark {name} is at {now} s. {go} returns to it"));
}

pub(crate) fn go_to_bookmark(cx: &mut Workspace, name: &str) {
    let Some(has_arrived) = cx.run.go_to_bookmark(name) else {
        let bookmark = cx.toast_state.format_command("bookmark NAME");
        return cx.show_error(format!(
            "`{name}` is neither a time in seconds nor a bookmark. {bookmark} creates one"
        ));
    };
    pause_and_report_jump(cx, has_arrived);
}

/// Tells the user if the last command has started a branch.
pub(crate) fn announce_new_branch(cx: &mut Workspace) {
    let Some(old_branch) = cx.run.take_left() else {
        return;
    };

    let new_branch = cx.run.history_position().branch;
    let branch = cx.toast_state.format_command(&format!("branch {old_branch}"));
    let compare = cx.toast_state.format_command(&format!("compare {old_branch}"));
    cx.show_notice_with_keys(
        format!("New branch {new_branch}. {branch} returns, {compare} shows both"),
        "You changed the past, so a new run begins. “Compare runs” under “More” shows both.",
    );
}
