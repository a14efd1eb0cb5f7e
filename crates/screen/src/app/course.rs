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
    pub(super) fn learn(&mut self, action: Learn) {
        let seed = self.session.snapshot().seed;
        let done = match (action, self.parts()) {
            (Learn::Drill, _) => Ok(Some(CourseAppRequest::Open(Opening::quiz(drill_plan(
                latest_plan(seed),
                &[],
            ))))),
            (Learn::Begin(place), _) => {
                let place = place.map(|(chapter, step)| format!("{chapter}.{step}"));
                Ok(Some(CourseAppRequest::Open(Opening::Course(place))))
            }
            (Learn::Quiz(seed), _) => Ok(Some(CourseAppRequest::Open(Opening::Quiz(
                seed.map(quiz::Plan::first),
                quiz::EXERCISES,
            )))),
            (
                action,
                (
                    UserActivity::Course(course) | UserActivity::Quiz(course) | UserActivity::Story(course),
                    mut cx,
                ),
            ) => course.act(&mut cx, action),
            _ => Err("The course is not open. :learn opens it".to_owned()),
        };
        match done {
            Ok(Some(CourseAppRequest::Pick(id))) => self.pick(id),
            Ok(Some(CourseAppRequest::Open(opening))) => self.try_open(opening),
            Ok(Some(CourseAppRequest::Leave)) => self.leave_course(),
            Ok(None) => {}
            Err(sentence) => self.complain(sentence),
        }
    }
}
