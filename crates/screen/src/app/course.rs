//! Opens the course, a quiz or a drill, and passes the learner's actions to it.

use raft_play_files::__private::{plan_with_latest_generator, to_drill_plan};
use raft_play_files::quiz;

use super::App;
use crate::activity::UserActivity;
use crate::activity::course::CourseAppRequest;
use crate::cluster::session::Playable;
use crate::state::course::Learn;
use crate::state::opening::Opening;

impl<W: Playable> App<W> {
    /// Opens the course, a quiz or a drill, or passes the action to the one that is open.
    pub(super) fn handle_learn_action(&mut self, action: Learn) {
        match action {
            Learn::Drill => {
                let seed = self.session.snapshot().seed;
                let plan = to_drill_plan(plan_with_latest_generator(seed), &[]);
                self.open_or_show_error(Opening::quiz_with_default_length(plan));
            }
            Learn::Begin(position) => {
                let step_name = position.map(|(chapter, step)| format!("{chapter}.{step}"));
                self.open_or_show_error(Opening::Course(step_name));
            }
            Learn::Quiz(seed) => {
                let plan = seed.map(quiz::Plan::first);
                self.open_or_show_error(Opening::Quiz(plan, quiz::EXERCISES));
            }
            action => self.forward_to_course(action),
        }
    }

    /// Passes an action to the open course, quiz or story, and executes the resulting request.
    fn forward_to_course(&mut self, action: Learn) {
        let (activity, mut cx) = self.activity_and_context();
        let (UserActivity::Course(course) | UserActivity::Quiz(course) | UserActivity::Story(course)) =
            activity
        else {
            return self.show_error("The course is not open. :learn opens it");
        };

        match course.handle_action(&mut cx, action) {
            Ok(Some(CourseAppRequest::SelectServer(id))) => self.select_server(id),
            Ok(Some(CourseAppRequest::Open(opening))) => self.open_or_show_error(opening),
            Ok(Some(CourseAppRequest::Leave)) => self.leave_course_quiz_or_story(),
            Ok(None) => {}
            Err(message) => self.show_error(message),
        }
    }
}
