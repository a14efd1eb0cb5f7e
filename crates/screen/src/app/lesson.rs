//! Slides that the user makes while playing, and the file and the link of a lesson.

use std::path::PathBuf;

use raft_play_files::__private::slides::{
    ExportedLecture, FirstSlideMoment, SlideAddress, pack_lesson, write_lesson,
};
use raft_play_files::save::scalar::brief;
use raft_play_files::save::share::ShareError;

use super::App;
use crate::activity::UserActivity;
use crate::activity::lecture::LectureActivity;
use crate::cluster::session::Playable;
use crate::state::view::{Host, Notes};
use crate::store::error::{FileError, TaskActionError, UnsupportedError};
use crate::store::host::Overwrite;
use crate::store::lesson::{OpenLessonFile, read_written};

impl<W: Playable> App<W> {
    /// Puts a slide at this moment. Without a text, deletes the last one.
    pub(super) fn note(&mut self, text: Option<&str>) {
        let Some(text) = text else {
            return match self.session.delete_note() {
                Some(text) => self.tell(format!("Deleted: {text}")),
                None => self.complain("There is no slide up to this moment"),
            };
        };

        self.pause();
        self.session.note(text);
        // The hints for a first cluster would look like the slide.
        if let UserActivity::Free(free) = &mut self.activity
            && free.first_steps.take().is_some()
        {
            self.view.notes = Notes::default();
        }

        // A recorded lesson has one part.
        let number = self.session.journey().bookmarks.len();
        self.tell(format!(
            "Slide 1.{number}: {} · :save NAME.md writes the lecture",
            brief(text)
        ));
    }

    /// Returns the open lesson, unless the user has made something else of its cluster.
    pub(super) fn shown_lesson(&self) -> Option<&OpenLessonFile> {
        match &self.activity {
            UserActivity::Lecture(lecture) if self.session.work_done() == 0 => lecture.lesson(),
            _ => None,
        }
    }

    /// Returns the slide at which the code of the open lesson should begin.
    pub(super) fn shared_place(&self) -> Option<SlideAddress> {
        self.shown_lesson()
            .and(self.activity.lecture())
            .map(LectureActivity::slide_address)
    }

    /// Writes the open lesson, or else the current branch as a lesson.
    pub(super) fn save_lesson(&mut self, name: &str, overwrite: Overwrite) -> Result<PathBuf, FileError> {
        if self.machine_vtable().is_custom_machine() {
            return Err(UnsupportedError::OwnMachine.into());
        }

        let written = match self.shown_lesson() {
            Some(lesson) => ExportedLecture {
                text: lesson.text.clone(),
                start: None,
            },
            None => self.run_as_lesson(name)?,
        };
        self.files.get_mut().lesson(name, &written, overwrite)
    }

    fn run_as_lesson(&mut self, name: &str) -> Result<ExportedLecture, FileError> {
        if self.view.assignment.is_some() {
            return Err(TaskActionError::NoLesson.into());
        }

        let past = self.cx().current_run().and_then(|run| run.past);
        let past = past.ok_or(UnsupportedError::LessonOfPrograms)?;
        let written = write_lesson(
            &past,
            self.session.story().labels(),
            name,
            FirstSlideMoment::Bookmark,
        )?;

        // A run beyond the limits of a lesson must fail now, and not in front of the class.
        read_written(&written, name).map_err(FileError::Invalid)?;
        Ok(written)
    }

    /// Returns the share code of the open lesson, or `None` outside a lesson.
    pub(super) fn lesson_code(&self) -> Option<Result<String, String>> {
        let lesson = self.shown_lesson()?;
        if let Some(line) = lesson.opens_file {
            return Some(Err(format!(
                "Line {line} opens a file of yours, which a link can't contain. Share the files instead"
            )));
        }

        let what = if self.view.host == Host::Page {
            "link"
        } else {
            "share code"
        };
        Some(pack_lesson(&lesson.text).map_err(|error| match error {
            ShareError::NoRoom(_) => {
                format!("This lecture is too large for a {what}. Share its file instead")
            }
            error => error.to_string(),
        }))
    }
}
