//! The plan of a scene: the run that results if each note's step is played after the one before.
//!
//! The plan shares the timeline with the user's own runs, so returning to it loses none of them.

use std::collections::BTreeMap;

use raft_play_files::lesson::{LectureNote, SceneNote};
use raft_play_files::teaching::slides::step_of_note;

use crate::activity::playback::execute_note_and_set_goal;
use crate::cluster::session::TimelinePoint;
use crate::workspace::Workspace;

/// The points of the timeline that the notes of a scene describe.
#[derive(Clone, Debug, Default)]
pub(super) struct ScenePlan {
    /// The known points, by the number of steps that lead to them.
    points: BTreeMap<usize, TimelinePoint>,
    /// True if a step could not be played, for example because its note lacks a command.
    has_failed: bool,
}

impl ScenePlan {
    /// True if the notes say which commands to give, so that their clusters can be computed.
    /// Otherwise the plan is the user's own run.
    pub(super) fn is_scripted(&self, notes: &[SceneNote]) -> bool {
        !self.has_failed && notes.iter().any(|note| note.lecture.is_some())
    }

    /// Makes the user's run the plan from now on.
    pub(super) const fn abandon_script(&mut self) {
        self.has_failed = true;
    }

    /// Returns the point after `step_count` steps, if it is known.
    pub(super) fn point_after(&self, step_count: usize) -> Option<TimelinePoint> {
        self.points.get(&step_count).copied()
    }

    /// Records the point after `step_count` steps. If it has changed, the later points are void.
    pub(super) fn record_point(&mut self, step_count: usize, point: TimelinePoint) {
        if self.point_after(step_count) != Some(point) {
            self.points.split_off(&step_count);
            self.points.insert(step_count, point);
        }
    }

    /// Goes to the cluster after `step_count` steps, without animation. If that cluster is unknown
    /// and can't be computed, stays where it is and returns false.
    pub(super) fn go_to_cluster(&mut self, cx: &mut Workspace, step_count: usize) -> bool {
        let origin = cx.run.current_point();

        let has_arrived = if self.is_scripted(&cx.view.notes.steps) {
            self.play_steps_from_known_point(cx, step_count)
        } else {
            self.point_after(step_count)
                .is_some_and(|point| cx.run.go_to_point(point))
        };

        if !has_arrived {
            cx.run.go_to_point(origin);
        }
        has_arrived
    }

    /// Goes to the last known point up to `step_count`, and plays the remaining steps from there.
    fn play_steps_from_known_point(&mut self, cx: &mut Workspace, step_count: usize) -> bool {
        // A point is lost if the timeline has removed its branch.
        let mut known_points = self.points.range(..=step_count).rev();
        let Some((&known_count, _)) = known_points.find(|(_, point)| cx.run.go_to_point(**point)) else {
            return false;
        };

        for index in known_count..step_count {
            let step = step_of_note(&cx.view.notes.steps[index]);
            let has_begun = self.begin_step(cx, &step).is_ok();
            let is_played =
                has_begun && !cx.run.would_goal_time_out() && cx.run.finish_goal(cx.run.goal_deadline());
            cx.run.forget_goal();

            if !is_played {
                self.abandon_script();
                return false;
            }
            self.record_point(index + 1, cx.run.current_point());
        }
        true
    }

    /// Gives the commands of `step`, and sets its goal. Commands that the user has recorded at a
    /// later time stay behind on their branch.
    pub(super) fn begin_step(&self, cx: &mut Workspace, step: &LectureNote) -> Result<(), String> {
        if step.again {
            let is_at_start = self.point_after(0).is_some_and(|start| cx.run.go_to_point(start));
            if !is_at_start {
                return Err("This run does not have the start of its scene".to_owned());
            }
        }

        if step.until.is_some() || step.for_ms.is_some() {
            cx.run.leave_recorded_commands();
        }
        execute_note_and_set_goal(cx, step).map_err(|error| format!("This note can't be played: {error}"))
    }
}
