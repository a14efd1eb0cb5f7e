//! Opens the course, a quiz or a drill, passes the learner's actions to it, and leaves it.

use raft_play_files::teaching::quiz::Plan;

use super::{Navigator, excursion};
use crate::activity::UserActivity;
use crate::activity::course::{CourseAppRequest, restore_default_rules_and_timers};
use crate::app::handlers::panes;
use crate::describe::word::CourseWord;
use crate::state::course::Learn;
use crate::state::opening::Opening;
use crate::state::view::{Host, Notes};
use crate::workspace::Workspace;

/// Size of the new cluster that opens if the playground can't continue with the course's cluster.
const SERVERS_AFTER_COURSE: u64 = 3;

impl Navigator {
    /// Opens the course, a quiz or a drill, or passes the action to the one that is open.
    pub(crate) fn handle_learn_action(&mut self, cx: &mut Workspace, action: Learn) {
        match action {
            Learn::Drill => {
                let seed = cx.run.cluster().seed;
                let plan = Plan::with_latest_generator(seed).to_drill(&[]);
                self.open_or_show_error(cx, Opening::quiz_with_default_length(plan));
            }
            action => self.forward_to_course(cx, action),
        }
    }

    /// Passes an action to the open course, quiz or story, and executes the resulting request.
    fn forward_to_course(&mut self, cx: &mut Workspace, action: Learn) {
        let (UserActivity::Course(course) | UserActivity::Quiz(course) | UserActivity::Story(course)) =
            &mut self.activity
        else {
            return cx.show_error("The course is not open. :learn opens it");
        };

        match course.handle_action(cx, action) {
            Ok(Some(CourseAppRequest::SelectServer(id))) => panes::select_server(cx, id),
            Ok(Some(CourseAppRequest::Open(opening))) => self.open_or_show_error(cx, opening),
            Ok(Some(CourseAppRequest::Leave)) => self.leave_course_quiz_or_story(cx),
            Ok(None) => {}
            Err(message) => cx.show_error(message),
        }
    }

    /// Leaves the course, a quiz or a story, and continues with its cluster in the playground.
    ///
    /// A story that has interrupted a lecture returns to that lecture instead.
    fn leave_course_quiz_or_story(&mut self, cx: &mut Workspace) {
        cx.run.forget_goal();

        if self.activity.ongoing_lecture().is_some() {
            return excursion::resume_interrupted_lecture(self, cx);
        }

        let was_story = matches!(self.activity, UserActivity::Story(_));
        // The playground would contradict the course by showing these servers as learners.
        let needs_new_cluster = shows_learners_as_followers(cx);

        if matches!(self.activity, UserActivity::Course(_)) {
            restore_default_rules_and_timers(cx);
        }
        cx.pause();
        self.activity = UserActivity::default();
        cx.view.course = None;
        cx.view.notes = Notes::default();
        cx.view.violation = cx.run.violation();

        if self.is_unchanged_search_result(cx) && cx.view.host == Host::Terminal && !needs_new_cluster {
            let undo_key = cx.toast_state.key_or_command_for("undo");
            return cx.show_notice(format!(
                "This is the playground. {undo_key} returns to where you were"
            ));
        }
        if was_story {
            return cx.show_notice("This is the playground, with the cluster of the counterexample.");
        }

        if needs_new_cluster {
            self.open_or_show_error(cx, Opening::New(Some(SERVERS_AFTER_COURSE), None));
        }
        cx.show_notice_with_keys(
            "The playground, with ordinary timers. ? lists its keys. H returns to the course",
            "This is the playground, with ordinary timers. “Learn” returns to the course.",
        );
    }
}

/// True if the cluster has learners that the course shows as followers. The level without
/// majorities does so, because it has not introduced voters yet.
fn shows_learners_as_followers(cx: &Workspace) -> bool {
    let nodes = &cx.run.cluster().nodes;
    let has_learners = nodes
        .iter()
        .any(|node| !node.log.configuration().learners.is_empty());
    has_learners
        && cx
            .view
            .course_vocabulary()
            .is_some_and(|vocabulary| !vocabulary.has(CourseWord::Voter))
}
