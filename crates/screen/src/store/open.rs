//! Resolves an [`Opening`] to a cluster with its notes, and to the activity that follows.

pub(crate) mod lecture;

use raft_play_files::language::LineReading;
use raft_play_files::save::script::Script;
use raft_play_files::save::share::{Code, Shared};
use raft_play_files::teaching::course::{Course, Progress};
use raft_play_files::teaching::lecture::Lecture;
use raft_play_files::teaching::slides::unpack_lecture;
use raft_play_files::teaching::without::Counterexample;
use raft_play_files::teaching::{possible, quiz};
use raft_simulator::playground::{ImageError, WorldError};

use self::lecture::PreparedLecture;
use super::error::{FileError, UnsupportedError};
use super::files::{ClusterSource, OpenedCluster, ScreenFiles};
use super::markdown::{LectureOrigin, OpenMarkdownLecture};
use crate::state::opening::Opening;

/// Default number of servers.
pub(crate) const DEFAULT_NODE_COUNT: u64 = 5;
/// The numbers of the first chapter and its first step, or of the first scene and its first note.
const FIRST_STEP: (usize, usize) = (1, 1);

/// Why the first cluster of a screen can't be opened.
#[derive(Debug, thiserror::Error)]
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
pub(crate) struct ResolvedOpenRequest {
    pub(crate) opened: OpenedCluster,
    /// The request in resolved form: a random seed is filled in, and e.g. the name of a lecture has
    /// become `Opening::Lecture`.
    pub(crate) opening: Opening,
    pub(crate) activity: ActivityAfterOpen,
}

/// The activity that follows after a cluster is opened.
pub(crate) enum ActivityAfterOpen {
    /// The user acts, freely or in a task.
    Play,
    /// The commands of a share code are repeated.
    Repeat(Box<Script>),
    Lecture(Box<PreparedLecture>),
    /// The course, a quiz or a story continues at a chapter and a step, by index. The progress is an
    /// error if it can't be read.
    Course(Box<Course>, (usize, usize), Result<Progress, String>),
}

/// Opens the clusters of a lecture or a course.
pub(crate) trait LectureClusterOpener {
    /// Opens the cluster of the scene or chapter at index `part`, with a title and without a past. If
    /// one of its first `played_count` notes restarts the part, the latest such start is opened.
    fn open_part_cluster(
        &self,
        files: &mut ScreenFiles,
        part: usize,
        played_count: usize,
    ) -> Result<OpenedCluster, FileError>;
}

impl LectureClusterOpener for Lecture {
    fn open_part_cluster(
        &self,
        files: &mut ScreenFiles,
        part: usize,
        _played_count: usize,
    ) -> Result<OpenedCluster, FileError> {
        let scene = &self.scenes[part];

        // Fall back to the plain name, because an application's store may not know scene revisions.
        let mut opened = files
            .open_cluster(ClusterSource::Name(self.source_of(scene)))
            .or_else(|_| files.open_cluster(ClusterSource::Name(scene.name.clone())))?;

        opened.world.replace_past(None);
        opened.pose = None;
        opened.title.get_or_insert_with(|| scene.name.clone());
        Ok(opened)
    }
}

impl LectureClusterOpener for Course {
    fn open_part_cluster(
        &self,
        files: &mut ScreenFiles,
        part: usize,
        played_count: usize,
    ) -> Result<OpenedCluster, FileError> {
        let chapter = &self.chapters[part];
        let start = chapter.start_after(played_count)?;

        let mut opened = files.open_cluster(ClusterSource::from_state(start, None))?;
        opened.title.get_or_insert_with(|| chapter.title.clone());
        Ok(opened)
    }
}

impl ResolvedOpenRequest {
    /// Creates the result for a cluster with which the user plays, freely or in a task.
    pub(crate) const fn for_play(opened: OpenedCluster, opening: Opening) -> Self {
        Self {
            opened,
            opening,
            activity: ActivityAfterOpen::Play,
        }
    }
}

impl ScreenFiles {
    /// Opens the cluster that `opening` asks for, and decides which activity follows. After a failure,
    /// the current cluster is still the one that is saved and shared.
    pub(crate) fn open_cluster_and_choose_activity(
        &mut self,
        opening: Opening,
    ) -> Result<ResolvedOpenRequest, FileError> {
        let markdown = self.load_markdown_lecture(&opening);

        // Lectures, tasks, share codes and the course only work with the key-value store.
        let is_plain_cluster =
            markdown.is_none() && matches!(opening, Opening::New(..) | Opening::Name(_) | Opening::Run(_));
        if self.machine_vtable().is_custom_machine() && !is_plain_cluster {
            return Err(UnsupportedError::CustomMachine.into());
        }
        if let Some(file) = markdown {
            return self.open_markdown_lecture(file?, opening);
        }

        // Requests for a plain cluster or a task yield its source. All others return early.
        let source = match &opening {
            &Opening::New(nodes, seed) => {
                return self.open_new_cluster(nodes.unwrap_or(DEFAULT_NODE_COUNT), seed);
            }
            Opening::Name(name) => {
                if let Some(lecture) = self.load_lecture(name) {
                    return self.open_scene_list_as_lecture(lecture?, FIRST_STEP);
                }
                if let Some(resolved) = self.resolve_name(name) {
                    return self.open_cluster_and_choose_activity(resolved);
                }
                ClusterSource::Name(name.clone())
            }
            Opening::Run(run) => ClusterSource::Run(run.clone()),
            Opening::Code(code) => match Code::parse(code)? {
                Code::Run(run) => ClusterSource::Run(run),
                Code::Commands(shared) => return self.open_start_of_shared_run(*shared, opening),
            },
            Opening::Task(text) => ClusterSource::Task(text.clone()),
            Opening::Student(name) => ClusterSource::Student(name.clone()),
            Opening::Logs(state, _) => {
                // Refuse a server whose state is impossible, whatever the other servers have.
                if let Some(reason) = state.servers.iter().find_map(possible::wrong_alone) {
                    return Err(FileError::Invalid(reason));
                }
                let save = state.fill_unknown_logs().with_implied_votes().save()?;
                ClusterSource::from_state(save, Some(state.table_labels()))
            }
            Opening::Lecture(name, first_slide) => {
                let lecture = match self.load_lecture(name) {
                    Some(lecture_from_file) => lecture_from_file?,
                    None => Lecture::listed(name)?,
                };
                return self.open_scene_list_as_lecture(lecture, *first_slide);
            }
            Opening::Course(place) => return self.open_course(place.clone()),
            &Opening::Quiz(plan, question_count) => {
                let course = plan.unwrap_or(quiz::Plan::new(0)).course(question_count);
                return self.open_chapter(course, Ok(Progress::default()), FIRST_STEP, opening);
            }
            Opening::Without(rule) => {
                let course = Counterexample::of(*rule)
                    .to_course()
                    .map_err(FileError::Invalid)?;
                return self.open_chapter(course, Ok(Progress::default()), FIRST_STEP, opening);
            }
        };
        Ok(ResolvedOpenRequest::for_play(self.open_cluster(source)?, opening))
    }

    /// Loads the Markdown lecture that `opening` names or contains. Returns `None` for anything else.
    fn load_markdown_lecture(&self, opening: &Opening) -> Option<Result<OpenMarkdownLecture, FileError>> {
        let (origin, text) = match opening {
            Opening::Name(name) | Opening::Lecture(name, _) => {
                let text = self.load_markdown_text(name)?;
                (
                    LectureOrigin::Name(name.clone()),
                    text.map(|text| (text, LineReading::Current)),
                )
            }
            Opening::Code(code) => {
                let text = unpack_lecture(code)?.map_err(FileError::from);
                (LectureOrigin::Code(code.clone()), text)
            }
            _ => return None,
        };
        let is_presented = matches!(opening, Opening::Lecture(..));

        // The use of files and pictures is only known after the lecture is compiled.
        Some(text.map(|(text, reading)| OpenMarkdownLecture {
            origin,
            text,
            reading,
            is_self_study: !is_presented,
            first_line_opening_file: None,
            hiding_stylesheet: None,
            reads_pictures: false,
        }))
    }

    /// Opens a new cluster. Without a seed, it gets a random one.
    fn open_new_cluster(&mut self, nodes: u64, seed: Option<u64>) -> Result<ResolvedOpenRequest, FileError> {
        let mut opened = self.open_cluster(ClusterSource::New { nodes, seed })?;

        // The URL of the web page must name the seed that was drawn.
        let actual_seed = opened.world.snapshot().seed;
        let opening = Opening::New(Some(nodes), Some(actual_seed));
        Ok(ResolvedOpenRequest::for_play(opened, opening))
    }

    /// Opens the start of a shared run. Its commands are replayed afterwards.
    fn open_start_of_shared_run(
        &mut self,
        shared: Shared,
        opening: Opening,
    ) -> Result<ResolvedOpenRequest, FileError> {
        Ok(ResolvedOpenRequest {
            opened: self.open_cluster(ClusterSource::Start(shared.begun))?,
            opening,
            activity: ActivityAfterOpen::Repeat(Box::new(shared.script)),
        })
    }

    /// Opens the course at the chapter or step `place_name`, or else where the user has stopped.
    fn open_course(&mut self, place_name: Option<String>) -> Result<ResolvedOpenRequest, FileError> {
        let course = Course::included();
        let progress = match self.load_course_progress() {
            Some(Ok(text)) => Progress::parse(&text),
            Some(Err(error)) => Err(String::from(error)),
            None => Ok(Progress::default()),
        };

        let place = match (&place_name, &progress) {
            (Some(name), _) => course.find(name).map_err(FileError::Invalid)?,
            (None, Ok(progress)) => progress.place(&course),
            (None, Err(_)) => FIRST_STEP,
        };
        self.open_chapter(course, progress, place, Opening::Course(place_name))
    }

    /// Opens a course, a quiz or a story at a chapter and a step. Both count from 1.
    fn open_chapter(
        &mut self,
        course: Course,
        progress: Result<Progress, String>,
        (chapter, step): (usize, usize),
        opening: Opening,
    ) -> Result<ResolvedOpenRequest, FileError> {
        if course.chapters.is_empty() {
            return Err(FileError::EmptyQuiz);
        }

        let chapter_index = chapter - 1;
        let step_index = step - 1;
        Ok(ResolvedOpenRequest {
            opened: course.open_part_cluster(self, chapter_index, step_index)?,
            opening,
            activity: ActivityAfterOpen::Course(Box::new(course), (chapter_index, step_index), progress),
        })
    }
}
