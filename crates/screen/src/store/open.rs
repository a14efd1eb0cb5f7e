//! From an [`Opening`] to a cluster, with its notes and what the user does with it.

pub(crate) mod lecture;

use raft_play_files::__private::language::any_rule_named;
use raft_play_files::__private::slides::unpack_lesson;
use raft_play_files::__private::typed::{for_screen, labels_of};
use raft_play_files::__private::{story_as_course, story_of};
use raft_play_files::course::{Course, Progress};
use raft_play_files::lecture::Lecture;
use raft_play_files::save::script::Script;
use raft_play_files::save::share::{Code, Shared};
use raft_play_files::{possible, quiz};
use raft_simulator::playground::{ImageError, WorldError};

use self::lecture::PreparedLecture;
use super::error::{FileError, UnsupportedError};
use super::files::{ClusterSource, OpenedCluster, ScreenFiles};
use super::lesson::{LessonOrigin, OpenLessonFile};
use crate::cluster::session::Playable;
use crate::state::opening::Opening;

/// Default number of servers.
pub(crate) const NODES: u64 = 5;

/// Why the first cluster of a screen can't be opened.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OpenError {
    /// A name, a file or a code is wrong.
    #[error("{0}")]
    Invalid(String),
    /// The cluster of a data folder can't start.
    #[error(transparent)]
    World(#[from] WorldError),
    /// A save can't be written to a data folder.
    #[error(transparent)]
    Image(#[from] ImageError),
}

impl From<String> for OpenError {
    fn from(reason: String) -> Self {
        Self::Invalid(reason)
    }
}

/// The user has named the cluster, so each failure to open it is a wrong argument.
impl From<FileError> for OpenError {
    fn from(error: FileError) -> Self {
        Self::Invalid(error.to_string())
    }
}

/// An opened cluster, and what the user does with it.
pub(crate) struct ResolvedOpenRequest<W> {
    pub(crate) opened: OpenedCluster<W>,
    /// The opening, with its seed and its true kind.
    pub(crate) opening: Opening,
    pub(crate) purpose: ActivityAfterOpen,
}

/// The activity that follows after a cluster is opened.
pub(crate) enum ActivityAfterOpen {
    /// The user acts, freely or in a task.
    Play,
    /// The commands of a share code are repeated.
    Repeat(Box<Script>),
    Lecture(Box<PreparedLecture>),
    /// The course, a quiz or a story goes on at a chapter and a step, by index. The progress is an error if it can't
    /// be read.
    Course(Box<Course>, (usize, usize), Result<Progress, String>),
}

/// The clusters of a lecture or a course.
pub(crate) trait LectureClusterOpener {
    /// Opens a part, as it last began within its first `played` notes. It has a title, and no past.
    fn open<W: Playable>(
        &self,
        files: &mut dyn ScreenFiles<W>,
        part: usize,
        played: usize,
    ) -> Result<OpenedCluster<W>, FileError>;
}

impl LectureClusterOpener for Lecture {
    fn open<W: Playable>(
        &self,
        files: &mut dyn ScreenFiles<W>,
        part: usize,
        _: usize,
    ) -> Result<OpenedCluster<W>, FileError> {
        let scene = &self.scenes[part];
        // The store of an application may know no revisions.
        let mut opened = files
            .open(ClusterSource::Name(self.source_of(scene)))
            .or_else(|_| files.open(ClusterSource::Name(scene.name.clone())))?;

        opened.world.replace_past(None);
        opened.pose = None;
        opened.title.get_or_insert_with(|| scene.name.clone());
        Ok(opened)
    }
}

impl LectureClusterOpener for Course {
    fn open<W: Playable>(
        &self,
        files: &mut dyn ScreenFiles<W>,
        part: usize,
        played: usize,
    ) -> Result<OpenedCluster<W>, FileError> {
        let chapter = &self.chapters[part];
        let mut opened = files.open(ClusterSource::state(chapter.start_after(played)?, None))?;
        opened.title.get_or_insert_with(|| chapter.title.clone());
        Ok(opened)
    }
}

impl<W> ResolvedOpenRequest<W> {
    pub(crate) const fn plain(opened: OpenedCluster<W>, opening: Opening) -> Self {
        Self {
            opened,
            opening,
            purpose: ActivityAfterOpen::Play,
        }
    }
}

impl<W: Playable> dyn ScreenFiles<W> + '_ {
    /// Opens a cluster. If that fails, the current one stays the one that is saved and shared.
    pub(crate) fn find(&mut self, opening: Opening) -> Result<ResolvedOpenRequest<W>, FileError> {
        let lesson = self.lesson_in(&opening);
        let is_cluster = matches!(opening, Opening::New(..) | Opening::Name(_) | Opening::Run(_));
        if self.played().is_custom_machine() && (lesson.is_some() || !is_cluster) {
            return Err(UnsupportedError::OwnMachine.into());
        }
        if let Some(file) = lesson {
            return self.find_lesson(file?, opening);
        }

        let source = match &opening {
            &Opening::New(nodes, seed) => return self.find_new(nodes.unwrap_or(NODES), seed),
            Opening::Name(name) => {
                if let Some(lecture) = self.lecture(name) {
                    return self.find_lecture(lecture?, (1, 1));
                }
                if let Some(resolved) = self.resolve_name(name) {
                    return self.find(resolved);
                }
                ClusterSource::Name(name.clone())
            }
            Opening::Run(run) => ClusterSource::Run(run.clone()),
            Opening::Code(code) => match Code::parse(code)? {
                Code::Run(run) => ClusterSource::Run(run),
                Code::Commands(shared) => return self.find_commands(*shared, opening),
                _ => return Err(FileError::UnknownCode),
            },
            Opening::Task(text) => ClusterSource::Task(text.clone()),
            Opening::Student(name) => ClusterSource::Student(name.clone()),
            Opening::Logs(state, _) => {
                if let Some(reason) = state.servers.iter().find_map(possible::wrong_alone) {
                    return Err(FileError::Invalid(reason));
                }
                ClusterSource::state(for_screen(state).save()?, Some(labels_of(state)))
            }
            Opening::Lecture(name, from) => {
                let lecture = self.lecture(name).unwrap_or_else(|| Ok(Lecture::listed(name)?))?;
                return self.find_lecture(lecture, *from);
            }
            Opening::Course(place) => return self.find_course(place.clone()),
            &Opening::Quiz(seed, count) => {
                let course = seed.unwrap_or(quiz::Plan::new(0)).course(count);
                return self.find_chapter((course, Ok(Progress::default())), (1, 1), opening);
            }
            Opening::Without(rule) => return self.find(Opening::Story(rule.to_string())),
            Opening::Story(name) => {
                let rule = any_rule_named(name).map_err(FileError::Invalid)?;
                let course = story_as_course(&story_of(rule)).map_err(FileError::Invalid)?;
                return self.find_chapter((course, Ok(Progress::default())), (1, 1), opening);
            }
        };
        Ok(ResolvedOpenRequest::plain(self.open(source)?, opening))
    }

    /// Returns the lesson that an opening names, or `None` if it names something else.
    fn lesson_in(&self, opening: &Opening) -> Option<Result<OpenLessonFile, FileError>> {
        let (origin, text) = match opening {
            Opening::Name(name) | Opening::Lecture(name, _) => {
                (LessonOrigin::Name(name.clone()), self.lesson_text(name)?)
            }
            Opening::Code(code) => (
                LessonOrigin::Code(code.clone()),
                unpack_lesson(code)?.map_err(FileError::from),
            ),
            _ => return None,
        };
        Some(text.map(|text| OpenLessonFile {
            origin,
            text,
            is_alone: !matches!(opening, Opening::Lecture(..)),
            opens_file: None,
            reads_pictures: false,
        }))
    }

    fn find_new(&mut self, nodes: u64, seed: Option<u64>) -> Result<ResolvedOpenRequest<W>, FileError> {
        let mut opened = self.open(ClusterSource::New { nodes, seed })?;

        // The address of the page must name the seed that was drawn.
        let seed = opened.world.snapshot().seed;
        Ok(ResolvedOpenRequest::plain(
            opened,
            Opening::New(Some(nodes), Some(seed)),
        ))
    }

    fn find_commands(
        &mut self,
        Shared { begun, script }: Shared,
        opening: Opening,
    ) -> Result<ResolvedOpenRequest<W>, FileError> {
        Ok(ResolvedOpenRequest {
            opened: self.open(ClusterSource::Start(begun))?,
            opening,
            purpose: ActivityAfterOpen::Repeat(Box::new(script)),
        })
    }

    /// Opens the course at a chapter or a step, or else where the user has stopped.
    fn find_course(&mut self, named: Option<String>) -> Result<ResolvedOpenRequest<W>, FileError> {
        let course = Course::included();
        let progress = match self.course_progress() {
            Some(text) => text.map_err(String::from).and_then(|text| Progress::parse(&text)),
            None => Ok(Progress::default()),
        };

        let place = match (&named, &progress) {
            (Some(place), _) => course.find(place).map_err(FileError::Invalid)?,
            (None, Ok(progress)) => progress.place(&course),
            (None, Err(_)) => (1, 1),
        };
        self.find_chapter((course, progress), place, Opening::Course(named))
    }

    fn find_chapter(
        &mut self,
        (course, progress): (Course, Result<Progress, String>),
        (chapter, step): (usize, usize),
        opening: Opening,
    ) -> Result<ResolvedOpenRequest<W>, FileError> {
        if course.chapters.is_empty() {
            return Err(FileError::EmptyQuiz);
        }

        let at = (chapter - 1, step - 1);
        Ok(ResolvedOpenRequest {
            opened: course.open(self, at.0, at.1)?,
            opening,
            purpose: ActivityAfterOpen::Course(Box::new(course), at, progress),
        })
    }
}
