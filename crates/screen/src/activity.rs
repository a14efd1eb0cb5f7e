//! The user's activity, and its rules.
//!
//! | | free | task | lecture | course, quiz, story |
//! |---|---|---|---|---|
//! | `PgDn` | plays the note | turns the note | next position | next step |
//! | "Can this happen?" | unless a note asks | no | unless a note asks | no |
//! | after another cluster | ends | ends | waits at its slide | ends |
//!
//! In all of them, the user's own work is saved, and what a script plays is not.

pub(crate) mod course;
pub(crate) mod free;
pub(crate) mod lecture;
pub(crate) mod notes;
mod pace;
pub(crate) mod place;
pub(crate) mod playback;
pub(crate) mod task;

use std::time::Duration;

use raft_play_files::lesson::Guide;

use self::course::CourseActivity;
use self::free::FreePlay;
use self::lecture::LectureActivity;
use self::playback::NextTurn;
use self::task::TaskActivity;
use crate::cluster::session::{RewindableCluster, Ticked};
use crate::cluster::story::TimeDirection;
use crate::state::opening::Opening;
use crate::state::slide::ShownSlide;
use crate::state::view::View;
use crate::store::markdown::OpenMarkdownLecture;
use crate::workspace::Workspace;

/// What the user is doing. It decides which note comes next, and who controls the cluster.
#[derive(Clone)]
pub(crate) enum UserActivity {
    Free(Box<FreePlay>),
    Task(Box<TaskActivity>),
    Lecture(Box<LectureActivity>),
    Course(Box<CourseActivity>),
    Quiz(Box<CourseActivity>),
    Story(Box<CourseActivity>),
}

impl Default for UserActivity {
    fn default() -> Self {
        Self::Free(Box::default())
    }
}

impl UserActivity {
    /// Returns the name by which the web page identifies the activity, e.g. `lecture`.
    pub(crate) const fn kind_name(&self) -> &'static str {
        match self {
            Self::Free(_) => "free",
            Self::Task(_) => "task",
            Self::Lecture(_) => "lecture",
            Self::Course(_) => "course",
            Self::Quiz(_) => "quiz",
            Self::Story(_) => "story",
        }
    }

    /// Returns the lecture that is running, or the one that free play or a story has interrupted.
    pub(crate) fn ongoing_lecture(&self) -> Option<&LectureActivity> {
        match self {
            Self::Free(free) => free.lecture.as_deref(),
            Self::Lecture(lecture) => Some(lecture),
            Self::Story(course) => course.lecture.as_deref(),
            Self::Task(_) | Self::Course(_) | Self::Quiz(_) => None,
        }
    }

    /// Returns the time until the lecture file must be polled for edits, or `None` if no file is
    /// watched.
    pub(crate) fn time_until_file_poll(&self) -> Option<Duration> {
        match self {
            Self::Lecture(lecture) => lecture.time_until_file_poll(),
            Self::Free(_) | Self::Task(_) | Self::Course(_) | Self::Quiz(_) | Self::Story(_) => None,
        }
    }

    /// True if a script opens the clusters, so that they are not the user's.
    pub(crate) const fn is_scripted(&self) -> bool {
        match self {
            Self::Free(_) | Self::Task(_) => false,
            Self::Lecture(_) | Self::Course(_) | Self::Quiz(_) | Self::Story(_) => true,
        }
    }

    /// Returns the request that reopens the lecture, course, quiz or story at its current position.
    pub(crate) fn opening_at_current_position(&self) -> Option<Opening> {
        if let Some(lecture) = self.ongoing_lecture() {
            return Some(lecture.opening_at_current_slide());
        }

        match self {
            Self::Free(_) | Self::Lecture(_) | Self::Task(_) => None,
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => {
                Some(course.opening_to_resume())
            }
        }
    }

    /// Returns what `PgDn` does next in a script.
    pub(crate) fn next_page_down_effect(&self, view: &View) -> Option<NextTurn> {
        match self {
            Self::Free(free) => free.next_page_down_effect(view),
            Self::Lecture(lecture) => Some(lecture.playback.next_page_down_action()),
            Self::Task(_) => None,
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => {
                Some(course.playback.next_page_down_action())
            }
        }
    }

    /// True while the step of a note or of a slide is being played.
    pub(crate) const fn is_playing_note(&self) -> bool {
        match self {
            Self::Free(free) => free.playback.is_playing(),
            Self::Task(_) => false,
            Self::Lecture(lecture) => lecture.playback.is_playing(),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => course.playback.is_playing(),
        }
    }

    /// Refuses "Can this happen?" while the user must find the answer without help: during a task,
    /// or while a question is open.
    pub(crate) fn check_may_ask_possibility(&self, view: &View) -> Result<(), String> {
        match self {
            Self::Task(_) => Err("This is off during a task".to_owned()),
            Self::Free(_) | Self::Lecture(_) if !view.notes.ask() => Ok(()),
            _ => Err("This is off while a question is open. Answer the note, or hide it".to_owned()),
        }
    }

    /// Plays one frame of a scene's step or a lecture's slide, at a pace that follows its news. Returns
    /// `None` if neither is being played.
    pub(crate) fn play_frame(&mut self, cx: &mut Workspace, wall_time: Duration) -> Option<Ticked> {
        let pace = match self {
            Self::Free(free) => free.playback.pace_mut()?,
            Self::Lecture(lecture) if lecture.playback.is_playing() => &mut lecture.pace,
            _ => return None,
        };
        Some(pace.advance_cluster_for_frame(cx, wall_time))
    }

    /// Stops playing the current note. Must be called before another cluster is shown.
    pub(crate) fn stop_playback(&mut self) {
        match self {
            Self::Free(free) => free.playback.stop_playing(),
            Self::Task(_) => {}
            Self::Lecture(lecture) => lecture.playback.stop_playing(),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => course.playback.stop_playing(),
        }
    }

    /// True if turning the notes by `direction` returns to an interrupted lecture.
    pub(crate) fn resumes_lecture(&self, view: &View, direction: TimeDirection) -> bool {
        matches!(self, Self::Free(free) if free.should_resume_lecture(view, direction))
    }

    /// Goes to the next or the previous note.
    pub(crate) fn go_to_adjacent_note_or_slide(&mut self, cx: &mut Workspace, direction: TimeDirection) {
        match self {
            Self::Free(free) => free.go_to_adjacent_note(cx, direction),
            Self::Task(task) => notes::turn_note(&task.guide, cx, direction),
            Self::Lecture(lecture) => lecture.go_to_adjacent_slide(cx, direction),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => {
                course.step_playback(cx, direction);
            }
        }
    }

    /// Updates the activity's notes, panels and timers. Must be called after each tick with the
    /// tick's `wall_time`, and after each user action with `None`.
    pub(crate) fn update(&mut self, cx: &mut Workspace, wall_time: Option<Duration>) {
        match self {
            Self::Free(free) => free.update(cx, wall_time),
            Self::Task(task) => task.advance_notes_and_regrade(cx, wall_time),
            Self::Lecture(lecture) => lecture.update(cx, wall_time),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => {
                course.refresh_step_and_panel(cx);
            }
        }
    }

    /// Lets the activity react to the reason why a tick stopped, such as a violation. Returns false
    /// if the activity leaves that to the application.
    pub(crate) fn handle_tick_result(&mut self, cx: &mut Workspace, ticked: Ticked) -> bool {
        // A step that is being played shows a violation, but doesn't stop for it.
        if ticked == Ticked::Violation && self.is_playing_note() {
            cx.view.violation = cx.run.violation();
            cx.run.go_on();
            return true;
        }

        match self {
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => {
                course.handle_tick_outcome(cx, ticked)
            }
            Self::Free(_) | Self::Task(_) | Self::Lecture(_) => false,
        }
    }

    /// Moves on if the current note's condition or goal is met. Must be called after the cluster's
    /// time has advanced.
    pub(crate) fn advance_if_note_or_goal_is_done(&mut self, cx: &mut Workspace, ticked: Ticked) {
        let is_goal_met = ticked == Ticked::Goal;
        match self {
            Self::Free(free) => free.follow_time(cx, is_goal_met),
            Self::Task(task) => {
                notes::advance_note_if_condition_met(&mut task.guide, cx, true);
            }
            Self::Lecture(lecture) => lecture.finish_slide_if_over(cx, is_goal_met),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => {
                course.playback.finish_note_if_over(cx, is_goal_met);
            }
        }
    }

    /// Returns the guide that tracks the conditions of the notes. Scripted activities have none.
    pub(crate) fn guide_mut(&mut self) -> Option<&mut Guide> {
        match self {
            Self::Free(free) => free.playback.guide_mut(),
            Self::Task(task) => Some(&mut task.guide),
            Self::Lecture(_) | Self::Course(_) | Self::Quiz(_) | Self::Story(_) => None,
        }
    }

    /// Starts to watch the current note, if it is new. Must be called before the cluster can change.
    pub(crate) fn watch_current_note(&mut self, cx: &Workspace) {
        match self {
            Self::Free(free) if free.first_steps.is_none() => free.playback.watch_current_note(cx),
            Self::Task(task) => notes::watch_current_note(&mut task.guide, cx),
            Self::Free(_) | Self::Lecture(_) | Self::Course(_) | Self::Quiz(_) | Self::Story(_) => {}
        }
    }

    /// Passes the cluster's state to the guide. Must be called whenever the cluster has changed.
    pub(crate) fn observe_cluster(&mut self, cluster: &raft_simulator::playground::ClusterView) {
        if let Some(guide) = self.guide_mut() {
            guide.look(cluster);
        }
    }

    /// True if the cluster began with logs that the user typed or edited.
    pub(crate) fn has_typed_logs(&self) -> bool {
        matches!(self, Self::Free(free) if free.typed_logs.is_some())
    }

    /// True if the cluster is nothing but typed logs: it has no commands, branches or bookmarks.
    pub(crate) fn is_editing_logs(&self, session: &RewindableCluster) -> bool {
        let history_position = session.history_position();
        let (_, _, end_of_branch) = session.position_and_branch_end();
        let is_untouched = end_of_branch.commands == 0
            && history_position.branches.is_empty()
            && history_position.bookmarks.is_empty();
        is_untouched && self.has_typed_logs()
    }

    /// Returns the slide of a lecture, unless the user has hidden it.
    pub(crate) const fn shown_slide(&self, view: &View) -> Option<&ShownSlide> {
        match self {
            Self::Lecture(lecture) if !view.notes.hidden => Some(lecture.shown_slide()),
            _ => None,
        }
    }

    /// Fails with a message if the screen shows a slide that must not be exported.
    pub(crate) fn check_slide_exportable(&self, view: &View) -> Result<(), String> {
        match self {
            Self::Lecture(lecture) if !view.notes.hidden => lecture
                .markdown()
                .map_or(Ok(()), OpenMarkdownLecture::check_exportable),
            _ => Ok(()),
        }
    }

    /// Returns the open Markdown lecture, unless the user has changed its cluster.
    pub(crate) fn unchanged_markdown_lecture(
        &self,
        session: &RewindableCluster,
    ) -> Option<&OpenMarkdownLecture> {
        match self {
            Self::Lecture(lecture) if session.user_action_count() == 0 => lecture.markdown(),
            _ => None,
        }
    }

    /// True if the notes are the hints for a user's first cluster.
    pub(crate) fn has_first_steps(&self) -> bool {
        matches!(self, Self::Free(free) if free.first_steps.is_some())
    }
}
