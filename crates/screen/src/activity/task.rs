//! The user solves a task. Its solution is kept by the files.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::lesson::Guide;

use super::context::ActivityContext;
use super::notes;
use crate::cluster::session::Playable;
use crate::state::view::{Overlay, Pace};

/// Wall time between two gradings while time runs. Each repeats the whole run.
const INTERVAL: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct TaskActivity {
    pub(super) guide: Guide,
    /// The trace, the time and the work at the last grading.
    graded: Option<(u128, VirtualTime, u64)>,
    /// Wall time since then.
    age: Duration,
}

impl TaskActivity {
    /// Updates the panel if the run has changed. `wall` is the time of a tick, or `None` after an action.
    pub(super) fn follow<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, wall: Option<Duration>) {
        match wall {
            Some(wall) => self.age += wall,
            None => notes::follow(&mut self.guide, cx, false),
        }
        let cluster = cx.session.snapshot();
        let moment = Some((cluster.trace_hash, cluster.now, cx.session.work_done()));
        let can_wait = wall.is_some() && cx.view.pace != Pace::Paused && self.age < INTERVAL;
        if self.graded == moment || can_wait || cx.recovery.is_some() {
            return;
        }
        (self.graded, self.age) = (moment, Duration::ZERO);
        cx.view.assignment = cx.files.assignment(cx.session.run_so_far()).map(Box::new);
        if let (Some(Overlay::Task(progress)), Some(assignment)) = (&mut cx.view.overlay, &cx.view.assignment)
        {
            **progress = assignment.progress();
        }
    }
}
