//! From an [`Opening`] to a cluster, with its notes and what the user does with it.

pub(crate) mod lecture;

use std::ops::{Deref, DerefMut};
use std::path::PathBuf;

use self::lecture::Talk;
use super::lesson::{LessonFile, Origin};
use super::library::{Library, Opened, Overwrite, Refusal};
use crate::cluster::session::Playable;
use crate::course::{Course, Progress};
use crate::homework::TaskText;
use crate::lecture::Lecture;
use crate::lessons::{Lesson, Written, unpack_lesson};
use crate::playground::{ImageError, WorldError};
use crate::save::SavedRun;
use crate::save::past::Pose;
use crate::save::script::Script;
use crate::save::share::{Begun, Code, Shared};
use crate::state::opening::Opening;
use crate::state::servers::ONLY_KEY_VALUE;
use crate::teaching::story_as_course;
use crate::teaching::typed::{for_screen, labels_of};
use crate::teaching::{any_rule_named, story_of};
use crate::{played, possible, quiz};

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

/// The program's own library. [`Library`] is released, so new abilities go here.
pub(crate) trait Opener<W>: Library<W> {
    fn open_start(&mut self, begun: Begun) -> Result<Opened<W>, String>;

    /// Like [`Library::open`]. A save with a past also says how it was left.
    fn open_named(&mut self, name: &str) -> Result<(Opened<W>, Option<Pose>), String>;

    fn open_unnamed(&mut self, run: SavedRun) -> Result<Opened<W>, String>;

    fn open_text(&mut self, task: TaskText) -> Result<Opened<W>, String>;

    /// Like [`Library::save`], with the state of the screen.
    fn save_posed(
        &mut self,
        world: &mut W,
        pose: Pose,
        target: (&str, Overwrite),
    ) -> Result<PathBuf, Refusal>;

    /// Returns the text of the lesson with this name, or `None` if the name means something else.
    fn lesson_text(&self, name: &str) -> Option<Result<String, String>>;

    /// Rehearses the text of a file.
    fn read_lesson(&self, name: &str, text: &str) -> Lesson;

    fn save_lesson(
        &mut self,
        written: &Written,
        name: &str,
        overwrite: Overwrite,
    ) -> Result<PathBuf, Refusal>;

    /// Returns a random seed.
    fn seed(&self) -> u64;
}

/// The library of a screen.
pub(crate) enum Files<W> {
    Own(Box<dyn Opener<W>>),
    /// It can do only what the releases asked of it.
    Released(Box<dyn Library<W>>),
}

impl<W> Deref for Files<W> {
    type Target = dyn Library<W>;

    fn deref(&self) -> &Self::Target {
        match self {
            Self::Own(library) => &**library,
            Self::Released(library) => &**library,
        }
    }
}

impl<W> DerefMut for Files<W> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        match self {
            Self::Own(library) => &mut **library,
            Self::Released(library) => &mut **library,
        }
    }
}

/// An opened cluster.
pub(crate) struct Found<W> {
    pub(crate) opened: Opened<W>,
    /// The opening, with its seed and its true kind.
    pub(crate) opening: Opening,
    /// How a saved run was left.
    pub(crate) pose: Option<Pose>,
    pub(crate) purpose: Purpose,
}

/// The activity that follows after a cluster is opened.
pub(crate) enum Purpose {
    /// The user acts, freely or in the library's task.
    Play,
    /// The commands of a share code are repeated.
    Repeat(Box<Script>),
    Lecture(Box<Talk>),
    /// The course, a quiz or a story goes on at a chapter and a step, by index. The progress is an error if it can't
    /// be read.
    Course(Course, (usize, usize), Result<Progress, String>),
}

/// The clusters of a lecture or a course.
pub(crate) trait Starts {
    /// Opens a part, as it last began within its first `played` notes. It has a title, and no past.
    fn open<W: Playable>(
        &self,
        library: &mut dyn Library<W>,
        part: usize,
        played: usize,
    ) -> Result<Opened<W>, String>;
}

impl Starts for Lecture {
    fn open<W: Playable>(
        &self,
        library: &mut dyn Library<W>,
        part: usize,
        _: usize,
    ) -> Result<Opened<W>, String> {
        let scene = &self.scenes[part];
        // The store of an application may know no revisions.
        let mut opened = library
            .open(&self.source_of(scene))
            .or_else(|_| library.open(&scene.name))?;
        opened.world.replace_past(None);
        opened.title.get_or_insert_with(|| scene.name.clone());
        Ok(opened)
    }
}

impl Starts for Course {
    fn open<W: Playable>(
        &self,
        library: &mut dyn Library<W>,
        part: usize,
        played: usize,
    ) -> Result<Opened<W>, String> {
        let chapter = &self.chapters[part];
        let mut opened =
            library.open_state(chapter.start_after(played).map_err(|error| error.to_string())?)?;
        opened.title.get_or_insert_with(|| chapter.title.clone());
        Ok(opened)
    }
}

impl<W> Found<W> {
    pub(crate) fn plain(opened: Opened<W>, opening: Opening) -> Self {
        Self {
            opened,
            opening,
            pose: None,
            purpose: Purpose::Play,
        }
    }
}

impl<W: Playable> Files<W> {
    /// Opens a cluster. If that fails, the current one stays the one that is saved and shared.
    pub(crate) fn find(&mut self, opening: Opening) -> Result<Found<W>, String> {
        let lesson = self.lesson_in(&opening);
        let is_cluster = matches!(opening, Opening::New(..) | Opening::Name(_) | Opening::Run(_));
        if played().is_own() && (lesson.is_some() || !is_cluster) {
            return Err(ONLY_KEY_VALUE.to_owned());
        }
        if let Some(file) = lesson {
            return self.find_lesson(file?, opening);
        }

        let opened = match (&opening, &mut *self) {
            (&Opening::New(nodes, seed), Self::Own(library)) => {
                let (nodes, seed) = (nodes.unwrap_or(NODES), seed.unwrap_or_else(|| library.seed()));
                let opened = library.open_start(Begun::Fresh { nodes, seed })?;
                return Ok(Found::plain(opened, Opening::New(Some(nodes), Some(seed))));
            }
            (&Opening::New(nodes, _), Self::Released(library)) => {
                let mut opened = library.new_cluster(nodes.unwrap_or(NODES))?;
                let seed = opened.world.snapshot().seed;
                return Ok(Found::plain(opened, Opening::New(nodes, Some(seed))));
            }
            (Opening::Name(name), _) => return self.find_named(name),
            (Opening::Run(run), _) => return self.find_run(SavedRun::clone(run), opening),
            (Opening::Code(code), Self::Own(library)) => {
                match Code::parse(code).map_err(|error| error.to_string())? {
                    Code::Run(run) => return self.find_run(*run, opening),
                    Code::Commands(shared) => {
                        let Shared { begun, script } = *shared;
                        let found = Found::plain(library.open_start(begun)?, opening);
                        return Ok(Found {
                            purpose: Purpose::Repeat(Box::new(script)),
                            ..found
                        });
                    }
                    _ => return Err("This program can't open this kind of code".to_owned()),
                }
            }
            (Opening::Task(text), Self::Own(library)) => library.open_text(text.clone())?,
            (Opening::Code(_) | Opening::Task(_), Self::Released(_)) => {
                return Err("This library has saved clusters only.".to_owned());
            }
            (Opening::Student(name), _) => self.open_for(name)?,
            (Opening::Lecture(name, from), _) => {
                let listed = || Lecture::listed(name).map_err(|error| error.to_string());
                let lecture = self.lecture(name).unwrap_or_else(listed)?;
                return self.find_lecture(lecture, *from);
            }
            (Opening::Course(place), _) => {
                let course = Course::included();
                let progress = self
                    .course_progress()
                    .map_or(Ok(Progress::default()), |text| Progress::parse(&text?));
                let place = match (place, &progress) {
                    (Some(place), _) => course.find(place)?,
                    (None, Ok(progress)) => progress.place(&course),
                    (None, Err(_)) => (1, 1),
                };
                return self.find_chapter((course, progress), place, opening);
            }
            (&Opening::Quiz(seed, count), _) => {
                let course = seed.unwrap_or(quiz::Plan::new(0)).course(count);
                return self.find_chapter((course, Ok(Progress::default())), (1, 1), opening);
            }
            (Opening::Without(rule), _) => return self.find(Opening::Story(rule.to_string())),
            (Opening::Story(name), _) => {
                let course = story_as_course(&story_of(any_rule_named(name)?))?;
                return self.find_chapter((course, Ok(Progress::default())), (1, 1), opening);
            }
            (Opening::Logs(state, _), _) => {
                state
                    .servers
                    .iter()
                    .find_map(possible::wrong_alone)
                    .map_or(Ok(()), Err)?;
                let save = for_screen(state).save().map_err(|error| error.to_string())?;
                let mut opened = self.open_state(save)?;
                crate::cluster::details::label(&mut opened.world, Some(labels_of(state)));
                opened
            }
        };
        Ok(Found::plain(opened, opening))
    }

    /// Returns the lesson that an opening names, or `None` if it names something else.
    fn lesson_in(&self, opening: &Opening) -> Option<Result<LessonFile, String>> {
        let Self::Own(library) = self else { return None };
        let (origin, text) = match opening {
            Opening::Name(name) | Opening::Lecture(name, _) => {
                (Origin::Name(name.clone()), library.lesson_text(name)?)
            }
            Opening::Code(code) => (
                Origin::Code(code.clone()),
                unpack_lesson(code)?.map_err(|error| error.to_string()),
            ),
            _ => return None,
        };
        Some(text.map(|text| LessonFile {
            origin,
            text,
            is_alone: !matches!(opening, Opening::Lecture(..)),
            opens_file: None,
        }))
    }

    fn find_named(&mut self, name: &str) -> Result<Found<W>, String> {
        if let Some(lecture) = self.lecture(name) {
            return self.find_lecture(lecture?, (1, 1));
        }
        let (opened, pose) = match self {
            Self::Own(library) => library.open_named(name)?,
            Self::Released(library) => (library.open(name)?, None),
        };
        Ok(Found {
            pose,
            ..Found::plain(opened, Opening::Name(name.to_owned()))
        })
    }

    fn find_run(&mut self, run: SavedRun, opening: Opening) -> Result<Found<W>, String> {
        let pose = run.past.is_some().then(|| run.pose.clone());
        let opened = match self {
            Self::Own(library) => library.open_unnamed(run)?,
            Self::Released(library) => {
                let mut opened = library.open_state(run.save)?;
                opened.world.replace_past(run.past);
                opened
            }
        };
        Ok(Found {
            pose,
            ..Found::plain(opened, opening)
        })
    }

    fn find_chapter(
        &mut self,
        (course, progress): (Course, Result<Progress, String>),
        (chapter, step): (usize, usize),
        opening: Opening,
    ) -> Result<Found<W>, String> {
        if course.chapters.is_empty() {
            return Err("A quiz needs at least one question".to_owned());
        }
        let at = (chapter - 1, step - 1);
        let found = Found::plain(course.open(&mut **self, at.0, at.1)?, opening);
        Ok(Found {
            purpose: Purpose::Course(course, at, progress),
            ..found
        })
    }
}
