//! The user's activity, and its rules.
//!
//! | | free | task | lecture | course, quiz, story |
//! |---|---|---|---|---|
//! | `PgDn` | next note | next note | next position | next step |
//! | "Can this happen?" | unless a note asks | no | unless a note asks | no |
//! | after another cluster | ends | ends | goes on at `PgDn` | ends |
//!
//! In all of them, the user's own work is saved, and what a script plays is not.

pub(crate) mod autosave;
pub(crate) mod context;
pub(crate) mod course;
pub(crate) mod free;
pub(crate) mod lecture;
pub(crate) mod notes;
pub(crate) mod playback;
pub(crate) mod task;

use std::time::Duration;

use raft_play_files::lesson::Guide;

use self::context::ActivityContext;
use self::course::CourseActivity;
use self::free::FreePlay;
use self::lecture::LectureActivity;
use self::playback::NextTurn;
use self::task::TaskActivity;
use crate::cluster::session::{Playable, Ticked};
use crate::cluster::story::Step;
use crate::state::opening::Opening;
use crate::state::view::View;

/// The user's activity.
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
    /// Returns its name for a page.
    pub(crate) const fn kind(&self) -> &'static str {
        match self {
            Self::Free(_) => "free",
            Self::Task(_) => "task",
            Self::Lecture(_) => "lecture",
            Self::Course(_) => "course",
            Self::Quiz(_) => "quiz",
            Self::Story(_) => "story",
        }
    }

    /// Returns the lecture that `PgDn` continues.
    pub(crate) fn lecture(&self) -> Option<&LectureActivity> {
        match self {
            Self::Free(free) => free.lecture.as_deref(),
            Self::Lecture(lecture) => Some(lecture),
            Self::Story(course) => course.lecture.as_deref(),
            Self::Task(_) | Self::Course(_) | Self::Quiz(_) => None,
        }
    }

    /// Returns the time until it must look at a file again.
    pub(crate) fn rests_for(&self) -> Option<Duration> {
        match self {
            Self::Lecture(lecture) => lecture.rests_for(),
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

    /// Returns the way back to the current position of a script.
    pub(crate) fn position(&self) -> Option<Opening> {
        match self {
            _ if self.lecture().is_some() => self.lecture().map(LectureActivity::position),
            Self::Free(_) | Self::Lecture(_) | Self::Task(_) => None,
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => Some(course.position()),
        }
    }

    /// Returns what `PgDn` does next in a script.
    pub(crate) fn next_turn(&self) -> Option<NextTurn> {
        match self {
            Self::Free(_) | Self::Lecture(_) => self.lecture().map(|lecture| lecture.playback.next_turn()),
            Self::Task(_) => None,
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => {
                Some(course.playback.next_turn())
            }
        }
    }

    /// Returns an error while the user must find answers alone.
    pub(crate) fn check_may_ask(&self, view: &View) -> Result<(), String> {
        match self {
            Self::Task(_) => Err("This is off during a task".to_owned()),
            Self::Free(_) | Self::Lecture(_) if !view.notes.ask() => Ok(()),
            _ => Err("This is off while a question is open. Answer the note, or hide it".to_owned()),
        }
    }

    /// Must be called before another cluster is shown.
    pub(crate) fn interrupt(&mut self) {
        match self {
            Self::Free(_) | Self::Task(_) => {}
            Self::Lecture(lecture) => lecture.playback.stop(),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => course.playback.stop(),
        }
    }

    /// Goes to the next or the previous note.
    pub(crate) fn turn<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, step: Step) {
        if let Self::Free(free) = self
            && free.lecture.is_some()
            && !(step == Step::Forward && free.has_more_of_answer(cx.view))
        {
            if let Err(sentence) = cx.keep_before_opening() {
                return cx.complain(sentence);
            }
            *self = free.lecture.take().map(Self::Lecture).unwrap_or_default();
        }
        match self {
            Self::Free(free) => notes::turn(&mut free.guide, cx, step),
            Self::Task(task) => notes::turn(&mut task.guide, cx, step),
            Self::Lecture(lecture) => lecture.turn(cx, step),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => course.turn(cx, step),
        }
    }

    /// Must be called after each action, and after each tick with its wall time.
    pub(crate) fn follow<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, wall: Option<Duration>) {
        match self {
            Self::Free(free) => free.follow(cx, wall),
            Self::Task(task) => task.follow(cx, wall),
            Self::Lecture(lecture) => lecture.follow(cx, wall),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => course.follow(cx),
        }
    }

    /// Handles why the cluster's time has stopped. Returns false if the screen must do so.
    pub(crate) fn handles<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, ticked: Ticked) -> bool {
        match self {
            Self::Free(_) | Self::Task(_) => false,
            Self::Lecture(lecture) => lecture.playback.handles(cx, ticked),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => course.handles(cx, ticked),
        }
    }

    /// Must be called after the cluster's time has passed.
    pub(crate) fn has_run<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, ticked: Ticked) {
        let is_met = ticked == Ticked::Goal;
        match self {
            Self::Free(free) => free.follow_notes(cx, true),
            Self::Task(task) => notes::follow(&mut task.guide, cx, true),
            Self::Lecture(lecture) => lecture.has_run(cx, is_met),
            Self::Course(course) | Self::Quiz(course) | Self::Story(course) => {
                course.playback.has_run(cx, is_met);
            }
        }
    }

    /// Returns the guide of the notes, if the user decides what happens in them.
    pub(crate) fn guide(&mut self) -> Option<&mut Guide> {
        match self {
            Self::Free(free) => Some(&mut free.guide),
            Self::Task(task) => Some(&mut task.guide),
            Self::Lecture(_) | Self::Course(_) | Self::Quiz(_) | Self::Story(_) => None,
        }
    }

    /// Must be called whenever the cluster has changed.
    pub(crate) fn look(&mut self, cluster: &raft_simulator::playground::ClusterView) {
        if let Some(guide) = self.guide() {
            guide.look(cluster);
        }
    }
}
