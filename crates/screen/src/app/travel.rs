//! Moving through time: lines, marks, bookmarks, branches, undo and redo.

use raft_consensus::types::VirtualTime;

use super::App;
use crate::cluster::session::{Playable, Undone};
use crate::cluster::story::Step;
use crate::describe::why::subject;
use crate::state::action::Action;
use crate::state::overlay::Mode;
use crate::state::servers::Servers;
use crate::state::view::{Overlay, Pace, PaneInput};

/// The message for a moment that is no longer stored.
const MOMENT_NOT_STORED: &str = "This moment is too long ago. It is no longer stored";

/// Goes to a line of the story, and explains it.
pub fn visit<W: Playable>(app: &mut App<W>, line: usize) {
    app.go_to_line_and_explain(line);
}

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
fn find_story_cursor_target(input: &PaneInput<'_>, step: Step) -> Option<StoryCursorTarget> {
    let story = input.story;
    let journey = input.journey;
    let is_at_beginning = journey.here(story.len()).is_none();
    if step == Step::Back && is_at_beginning {
        return None;
    }

    // If the cursor is on an event, it visits the other events of that row before it leaves the
    // row.
    let mut current_row = story.chosen_row();
    if current_row.is_none()
        && let Some(cursor_line) = journey.cursor
    {
        let row = story.row_of_line(cursor_line);
        let mut lines = story.rows().all()[row].line_indices.iter().copied();
        let adjacent_line = match step {
            Step::Back => lines.rfind(|line| *line < cursor_line),
            Step::Forward => lines.find(|line| *line > cursor_line),
        };
        if let Some(line) = adjacent_line {
            return Some(StoryCursorTarget::Event(line));
        }
        current_row = Some(row);
    }

    // At the present, `↓` steps through new events, unless it can move on from a selected row.
    let target_row = find_adjacent_row(input, current_row, step);
    let moves_between_rows = story.chosen_row().is_some() && target_row.is_some();
    let is_at_present = journey.past.is_none();
    if step == Step::Forward && is_at_present && !moves_between_rows {
        return None;
    }
    Some(target_row.map_or(StoryCursorTarget::Edge, StoryCursorTarget::Row))
}

/// Returns the row of the Story before or after `current_row`, or `None` at either end.
///
/// Without a current row, the shown moment decides: back leads to the last row that has begun, and
/// forward to the first row that is not decided yet.
fn find_adjacent_row(input: &PaneInput<'_>, current_row: Option<usize>, step: Step) -> Option<usize> {
    let story = input.story;
    let row_count = story.rows().all().len();
    let passed_lines = input.journey.passed(story.len());

    let row = match (step, current_row) {
        (Step::Back, Some(row)) => row.checked_sub(1)?,
        (Step::Back, None) => story.history().count_begun_rows(passed_lines).checked_sub(1)?,
        (Step::Forward, Some(row)) => row + 1,
        (Step::Forward, None) => {
            (0..row_count).find(|row| subject::cursor_line_of_row(story, *row) >= passed_lines)?
        }
    };
    (row < row_count).then_some(row)
}

impl<W: Playable> App<W> {
    /// Pauses and updates the view after a jump in time. `has_arrived` is the session's result of
    /// the jump. If the jump failed or the user stopped it, shows that and returns false.
    pub(super) fn pause_and_report_jump(&mut self, has_arrived: bool) -> bool {
        self.workspace.view.pace = Pace::Paused;
        self.workspace.view.story_scroll = None;
        self.workspace.view.violation = self.workspace.session.violation();

        let was_stopped = self.workspace.session.take_stopped();
        if was_stopped {
            let now = self.workspace.session.snapshot().now;
            self.workspace.show_notice(format!("Stopped at {now} s"));
            return false;
        }

        let latest_error = self.workspace.session.drain_complaints().pop();
        if let Some(error) = latest_error {
            self.workspace.show_error(error);
        } else if !has_arrived {
            self.workspace.show_error(MOMENT_NOT_STORED);
        }
        has_arrived
    }

    /// Goes back to the previous line that the filter shows, or else to the beginning of the run.
    pub(super) fn go_to_previous_line(&mut self) {
        let Some(current_line) = self.workspace.session.here() else {
            return self.workspace.show_notice("This is the beginning");
        };

        let has_arrived = match self
            .workspace
            .session
            .story()
            .shown_next(current_line, Step::Back)
        {
            Some(line) => self.workspace.session.go_to_line(line),
            None => self.workspace.session.go_home(),
        };
        self.pause_and_report_jump(has_arrived);
    }

    /// Goes to the previous or the next row of the Story. In an unfolded row, steps through its
    /// events first.
    pub(super) fn go_to_adjacent_row(&mut self, step: Step) {
        if self.mode() == Mode::Why {
            return self.explain_adjacent_outcome(step);
        }

        let scene = self.scene();
        let target = if scene.steps_by_rows() {
            find_story_cursor_target(&scene, step)
        } else {
            None
        };
        let Some(target) = target else {
            // The next row is not known before it has happened, so time runs to the next event.
            let single_step = match step {
                Step::Back => Action::PreviousLine,
                Step::Forward => Action::NextLine,
            };
            return self.dispatch_if_supported(single_step);
        };

        let has_arrived = match (target, step) {
            (StoryCursorTarget::Row(row), _) => {
                let line = subject::cursor_line_of_row(self.workspace.session.story(), row);
                self.workspace.session.go_to_row(row, line)
            }
            (StoryCursorTarget::Event(line), _) => self.workspace.session.go_to_line(line),
            (StoryCursorTarget::Edge, Step::Back) => self.workspace.session.go_home(),
            (StoryCursorTarget::Edge, Step::Forward) => self.workspace.session.go_to_end(),
        };

        // This jump is no `Action`, so `count_action_unless_passive` has not counted it.
        self.navigation_history.action_count += 1;
        self.pause_and_report_jump(has_arrived);
    }

    /// Returns the next line that the filter shows, or `None` if it has not happened yet.
    pub(super) fn find_next_visible_story_line(&self) -> Option<usize> {
        let journey = self.workspace.session.journey();
        let is_at_present = journey.past.is_none() && journey.cursor.is_none();
        if is_at_present {
            return None;
        }

        let next_line = self.workspace.session.here().map_or(0, |line| line + 1);
        self.workspace
            .session
            .story()
            .shown_next(next_line, Step::Forward)
    }

    /// Goes to the previous or the next mark on the timeline. If there is none, goes to the
    /// beginning or the end of the run.
    pub(super) fn go_to_adjacent_mark(&mut self, step: Step) {
        let is_at_beginning = self.workspace.session.here().is_none();
        let is_in_past = self.workspace.session.journey().past.is_some();

        let has_arrived = match (self.find_adjacent_marked_line(step), step) {
            (Some(line), _) => self.workspace.session.go_to_line(line),
            (None, Step::Back) if is_at_beginning => {
                return self.workspace.show_notice("This is the beginning");
            }
            (None, Step::Back) => self.workspace.session.go_home(),
            (None, Step::Forward) if is_in_past => self.workspace.session.go_to_end(),
            (None, Step::Forward) => {
                let run_key = self.workspace.toast_state.key_or_command_for("run");
                return self.workspace.show_notice_with_keys(
                    format!("This is the last mark. {run_key} continues"),
                    "This is the last mark. ▶ continues",
                );
            }
        };
        self.pause_and_report_jump(has_arrived);
    }

    /// Returns the nearest line in this direction that has a mark and that the filter shows.
    fn find_adjacent_marked_line(&self, step: Step) -> Option<usize> {
        let story = self.workspace.session.story();
        let current_line = self.workspace.session.here();
        let has_visible_mark = |line: &usize| story[*line].mark.is_some() && story.is_shown(*line);

        match step {
            Step::Back => (0..current_line?).rfind(has_visible_mark),
            Step::Forward => {
                let next_line = current_line.map_or(0, |line| line + 1);
                (next_line..story.len()).find(has_visible_mark)
            }
        }
    }

    pub(super) fn go_to_beginning(&mut self) {
        let has_arrived = self.workspace.session.go_home();
        self.pause_and_report_jump(has_arrived);
    }

    /// Goes to the end of the known run. For a real cluster, the screen then follows it again.
    pub(super) fn go_to_end(&mut self) {
        let has_arrived = self.workspace.session.go_to_end();
        self.pause_and_report_jump(has_arrived);

        if self.workspace.session.is_live() {
            self.workspace.view.pace = Pace::Running;
        }
    }

    /// Goes to a time. If the run ends earlier, goes to its end and tells the user.
    pub(super) fn go_to_time(&mut self, time: VirtualTime) {
        if self
            .workspace
            .view
            .overlay
            .as_ref()
            .is_some_and(Overlay::explains)
        {
            self.workspace.view.overlay = None;
        }

        let has_arrived = self.workspace.session.go_to_time(time);
        self.pause_and_report_jump(has_arrived);

        if has_arrived && self.workspace.session.snapshot().now < time {
            self.announce_end_of_run();
        }
    }

    /// Shows e.g. `The run ends at 2.500 s`, and how to continue unless the run is a recording.
    fn announce_end_of_run(&mut self) {
        let now = self.workspace.session.snapshot().now;
        let notice = format!("The run ends at {now} s");

        match self.workspace.view.servers {
            Servers::Recorded => self.workspace.show_notice(notice),
            Servers::Simulated | Servers::Live => {
                let run_key = self.workspace.toast_state.key_or_command_for("run");
                self.workspace.show_notice_with_keys(
                    format!("{notice}. {run_key} continues"),
                    format!("{notice}. ▶ continues"),
                );
            }
        }
    }

    fn go_to_line_and_explain(&mut self, line: usize) {
        // An open chain of causes stays open, because the line may be one of its steps.
        if !matches!(self.workspace.view.overlay, Some(Overlay::Why(_))) {
            self.workspace.view.overlay = None;
        }
        self.workspace.view.toast = None;

        let has_arrived = self.workspace.session.go_to_line(line);
        let has_succeeded = self.pause_and_report_jump(has_arrived);
        if has_succeeded {
            self.update(Action::WhyLine(line));
        }
    }

    /// Goes back to the moment before the user's last command.
    pub(super) fn undo_command(&mut self) {
        match self.workspace.session.undo() {
            Undone::Nothing => self.workspace.show_notice("There is nothing to undo"),
            Undone::Lost => {
                self.pause_and_report_jump(false);
            }
            Undone::Back(undone_command) => {
                self.pause_and_report_jump(true);

                let now = self.workspace.session.snapshot().now;
                let notice = format!("back to {now} s, before: {undone_command}");
                let redo_key = self.workspace.toast_state.key_or_command_for("redo");
                self.workspace
                    .show_notice_with_keys(format!("{notice} · {redo_key} returns"), notice);
            }
        }
    }

    /// Returns to the moment that the last undo has left.
    pub(super) fn redo_command(&mut self) {
        let Some(has_arrived) = self.workspace.session.redo() else {
            return self.workspace.show_notice("There is nothing to redo");
        };

        let has_succeeded = self.pause_and_report_jump(has_arrived);
        if has_succeeded {
            self.workspace
                .show_notice(format!("back at {} s", self.workspace.session.snapshot().now));
        }
    }

    /// Goes to the end of the branch with this name.
    pub(super) fn switch_to_branch(&mut self, name: &str) {
        let Some(has_arrived) = self.workspace.session.switch(name) else {
            return self.report_unknown_branch(name);
        };

        let has_succeeded = self.pause_and_report_jump(has_arrived);
        if has_succeeded {
            self.workspace.show_notice(format!("Branch {name}, at its end"));
        }
    }

    /// Shows the branch with this name next to the current one, both at `time`.
    pub(super) fn compare_with_branch(&mut self, name: &str, time: VirtualTime) {
        if self.workspace.session.journey().branches.is_empty() {
            return self
                .workspace
                .show_error("There is only one branch. Go back and do something else to begin another one");
        }
        if self.workspace.session.journey().branch.to_string() == name {
            return self
                .workspace
                .show_error(format!("{name} is the current branch. Name another one"));
        }

        if let Some(comparison) = self.workspace.session.compare(name, time) {
            self.workspace.view.pace = Pace::Paused;
            self.workspace.view.overlay = Some(Overlay::Compare(Box::new(comparison)));
            return;
        }

        // Tell the user why there is no comparison.
        let was_stopped = self.workspace.session.take_stopped();
        if was_stopped {
            let colon = self.workspace.toast_state.command_prefix();
            self.workspace.show_notice(format!(
                "The comparison was stopped. {colon}compare starts it again"
            ));
        } else if self.workspace.session.has_branch(name) {
            self.workspace
                .show_error(format!("Branch `{name}` is no longer stored at {time} s"));
        } else {
            self.report_unknown_branch(name);
        }
    }

    fn report_unknown_branch(&mut self, name: &str) {
        let branches = self.workspace.toast_state.format_command("branches");
        self.workspace
            .show_error(format!("There is no branch `{name}`. {branches} lists them"));
    }

    /// Moves the comparison to the next or the previous line of either branch.
    pub(super) fn step_comparison(&mut self, step: Step) {
        let Some(Overlay::Compare(comparison)) = &self.workspace.view.overlay else {
            return;
        };
        let [_, other_side] = &comparison.sides;
        let other_branch = other_side.branch.to_string();

        let target_time = match step {
            Step::Back => comparison.previous_line(),
            Step::Forward => comparison.next_line(),
        };
        match (target_time, step) {
            (Some(time), _) => self.compare_with_branch(&other_branch, time),
            (None, Step::Back) => self.workspace.show_notice("The branches are equal before this"),
            (None, Step::Forward) => self
                .workspace
                .show_notice("Both branches end here. Esc closes the comparison"),
        }
    }

    /// Closes the comparison, and switches to its other branch at the compared time.
    pub(super) fn switch_to_compared_branch(&mut self) {
        let Some(Overlay::Compare(comparison)) = self.workspace.view.overlay.take() else {
            return;
        };
        let [_, other_side] = &comparison.sides;
        let branch = other_side.branch;

        let has_arrived = self.workspace.session.switch_at(branch, comparison.at());
        let has_succeeded = self.pause_and_report_jump(has_arrived);
        if has_succeeded {
            let now = self.workspace.session.snapshot().now;
            self.workspace.show_notice(format!("Branch {branch}, at {now} s"));
        }
    }

    /// Bookmarks the current moment under this name.
    pub(super) fn add_bookmark(&mut self, name: &str) {
        let now = self.workspace.session.snapshot().now;
        self.workspace.session.bookmark(name);
        let go = self.workspace.toast_state.format_command(&format!("go {name}"));
        self.workspace
            .show_notice(format!("Bookmark {name} is at {now} s. {go} returns to it"));
    }

    pub(super) fn go_to_bookmark(&mut self, name: &str) {
        let Some(has_arrived) = self.workspace.session.go_to_bookmark(name) else {
            let bookmark = self.workspace.toast_state.format_command("bookmark NAME");
            return self.workspace.show_error(format!(
                "`{name}` is neither a time in seconds nor a bookmark. {bookmark} creates one"
            ));
        };
        self.pause_and_report_jump(has_arrived);
    }

    /// Tells the user if the last command has started a branch.
    pub(super) fn announce_new_branch(&mut self) {
        let Some(old_branch) = self.workspace.session.take_left() else {
            return;
        };

        let new_branch = self.workspace.session.journey().branch;
        let branch = self
            .workspace
            .toast_state
            .format_command(&format!("branch {old_branch}"));
        let compare = self
            .workspace
            .toast_state
            .format_command(&format!("compare {old_branch}"));
        self.workspace.show_notice_with_keys(
            format!("New branch {new_branch}. {branch} returns, {compare} shows both"),
            "You changed the past, so a new run begins. “Compare runs” under “More” shows both.",
        );
    }
}
