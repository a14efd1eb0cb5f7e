//! Opens the course, a quiz or a drill, and passes the learner's actions to it.

use raft_play_files::__private::{drill_plan, latest_plan};
use raft_play_files::quiz;

use super::App;
use crate::activity::UserActivity;
use crate::activity::course::CourseAppRequest;
use crate::cluster::session::Playable;
use crate::state::course::Learn;
use crate::state::opening::Opening;

impl<W: Playable> App<W> {
    /// Opens the course, a quiz or a drill, or passes the action to the one that is open.
    pub(super) fn learn(&mut self, action: Learn) {
        match action {
            Learn::Drill => {
                let seed = self.session.snapshot().seed;
                let plan = drill_plan(latest_plan(seed), &[]);
                self.try_open(Opening::quiz(plan));
            }
            Learn::Begin(position) => {
                let step_name = position.map(|(chapter, step)| format!("{chapter}.{step}"));
                self.try_open(Opening::Course(step_name));
            }
            Learn::Quiz(seed) => {
                let plan = seed.map(quiz::Plan::first);
                self.try_open(Opening::Quiz(plan, quiz::EXERCISES));
            }
            action => self.forward_to_course(action),
        }
    }

    /// Passes an action to the open course, quiz or story, and executes the resulting request.
    fn forward_to_course(&mut self, action: Learn) {
        let (activity, mut cx) = self.parts();
        let (UserActivity::Course(course) | UserActivity::Quiz(course) | UserActivity::Story(course)) =
            activity
        else {
            return self.complain("The course is not open. :learn opens it");
        };

        match course.act(&mut cx, action) {
            Ok(Some(CourseAppRequest::Pick(id))) => self.pick(id),
            Ok(Some(CourseAppRequest::Open(opening))) => self.try_open(opening),
            Ok(Some(CourseAppRequest::Leave)) => self.leave_course(),
            Ok(None) => {}
            Err(message) => self.complain(message),
        }
    }
}
