//! The user solves a task. The solution is not stored here, but in `ScreenFiles`.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::lesson::Guide;

use super::notes;
use crate::cluster::session::TimelinePoint;
use crate::state::view::{Overlay, Pace};
use crate::workspace::Workspace;

/// Wall time between two gradings while time runs. Each grading replays the whole run.
const GRADING_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone, Default)]
pub(crate) struct TaskActivity {
    pub(super) guide: Guide,
    /// The moment of the past at which the user was asked whether to hand in an incomplete run.
    pub(crate) refused_hand_in_at: Option<TimelinePoint>,
    last_graded: Option<GradedState>,
    /// Wall time since the last grading.
    time_since_grading: Duration,
}

/// The state of the run at a grading. While it stays the same, so does the grade.
#[derive(Clone, Copy, PartialEq, Eq)]
struct GradedState {
    trace_hash: u128,
    now: VirtualTime,
    work_done: u64,
}

impl TaskActivity {
    /// Advances the notes, and grades the run again if it has changed. `wall_time` is the duration
    /// of a tick, or `None` after a user action.
    pub(super) fn advance_notes_and_regrade(&mut self, cx: &mut Workspace, wall_time: Option<Duration>) {
        match wall_time {
            Some(wall_time) => self.time_since_grading += wall_time,
            None => {
                notes::advance_note_if_condition_met(&mut self.guide, cx, false);
            }
        }

        let cluster = cx.run.cluster();
        let state = GradedState {
            trace_hash: cluster.trace_hash,
            now: cluster.now,
            work_done: cx.run.user_action_count(),
        };
        let is_running = wall_time.is_some() && cx.view.pace != Pace::Paused;
        let is_throttled = is_running && self.time_since_grading < GRADING_INTERVAL;
        if self.last_graded == Some(state) || is_throttled || cx.recovery.is_some() {
            return;
        }

        self.last_graded = Some(state);
        self.time_since_grading = Duration::ZERO;
        cx.view.assignment = cx.files.grade_for_task_panel(cx.run.run_so_far()).map(Box::new);

        // If the task's dialog is open, it shows the new grade, too.
        if let Some(Overlay::Task(progress)) = &mut cx.view.overlay
            && let Some(assignment) = &cx.view.assignment
        {
            **progress = assignment.to_task_progress(cx.toast_state.command_prefix());
        }
    }
}
