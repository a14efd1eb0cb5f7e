//! From a lecture, a lesson or a save with bookmarks to slides.

use raft_play_files::__private::slides::{
    AuthorFinding, CompiledLecture, FirstSlideMoment, LecturePart, SlideContentProblem, has_marks,
    lecture_names, write_lesson,
};
use raft_play_files::lecture::{Lecture, LectureScene, notes_of};
use raft_play_files::lesson::LectureNote;

use super::{ActivityAfterOpen, LectureClusterOpener, ResolvedOpenRequest};
use crate::cluster::details::labels_of;
use crate::cluster::session::Playable;
use crate::state::opening::Opening;
use crate::store::error::FileError;
use crate::store::files::{ClusterSource, OpenedCluster, ScreenFiles};
use crate::store::lesson::{self, LessonOrigin, OpenLessonFile};

/// A lecture or a lesson that is ready to begin.
pub(crate) struct PreparedLecture {
    pub(crate) lecture: Lecture,
    pub(crate) parts: Vec<LecturePart>,
    /// See [`CompiledLecture::is_deck`].
    pub(crate) is_deck: bool,
    /// The first part and slide to show, by index.
    pub(crate) at: (usize, usize),
    pub(crate) lesson: Option<OpenLessonFile>,
    /// The remarks on a lesson, and its texts that do not fit.
    pub(crate) warnings: Vec<AuthorFinding>,
}

/// Opens a part, as it last began within its first `played` slides.
pub(crate) fn open_part<W: Playable>(
    source: &impl LectureClusterOpener,
    files: &mut dyn ScreenFiles<W>,
    parts: &[LecturePart],
    (part, played): (usize, usize),
) -> Result<OpenedCluster<W>, FileError> {
    let Some(setup) = parts[part].beginning_after(played) else {
        return source.open(files, part, played);
    };

    let start = &setup.start;
    let mut opened = files.open(ClusterSource::state(start.save.clone(), start.labels.clone()))?;
    opened.title = Some(parts[part].title.clone());
    Ok(opened)
}

impl<W: Playable> dyn ScreenFiles<W> + '_ {
    /// Opens a lecture at the numbers of a scene and a note.
    pub(crate) fn find_lecture(
        &mut self,
        lecture: Lecture,
        from: (usize, usize),
    ) -> Result<ResolvedOpenRequest<W>, FileError> {
        let parts = lecture.scenes.iter().map(|scene| self.part_of(&lecture, scene));
        let prepared = PreparedLecture {
            parts: parts.collect::<Result<_, _>>()?,
            warnings: self.check_scene_files(&lecture),
            lecture,
            is_deck: false,
            at: (0, 0),
            lesson: None,
        };
        let opening = Opening::Lecture(prepared.lecture.name.clone(), from);
        self.find_talk(prepared, opening)
    }

    fn part_of(&mut self, lecture: &Lecture, scene: &LectureScene) -> Result<LecturePart, FileError> {
        let opened = self
            .peek(&lecture.source_of(scene))
            .or_else(|_| self.peek(&scene.name));
        let mut opened = opened.map_err(|reason| with_lectures(reason, lecture))?;
        let title = opened.title.unwrap_or_else(|| scene.name.clone());

        // A counterexample has the same slides as in a lesson.
        let waits = opened.notes.first().is_some_and(|note| note.until.is_some());
        if let Some(rule) = waits.then(|| self.story_in(&scene.name)).flatten() {
            let compiled_lecture = lesson::read_shared(&format!("```raft\nwithout {rule}\n```"));
            return Ok(LecturePart {
                title,
                ..only_part(compiled_lecture)
            });
        }

        // A run with bookmarks is a lesson of one part.
        if let Some(past) = opened.world.replace_past(None).filter(has_marks) {
            let labels = labels_of(&mut opened.world);
            let written = write_lesson(&past, labels.as_ref(), &scene.name, FirstSlideMoment::Start);
            let compiled_lecture =
                lesson::read_written(&written?, &scene.name).map_err(FileError::Invalid)?;
            return Ok(only_part(compiled_lecture));
        }

        let mut notes = notes_of(&opened.notes);
        if notes.is_empty() {
            notes.push(LectureNote {
                show: title.clone(),
                ..LectureNote::default()
            });
        }
        Ok(LecturePart::of(title, notes))
    }

    pub(super) fn find_lesson(
        &mut self,
        file: OpenLessonFile,
        opening: Opening,
    ) -> Result<ResolvedOpenRequest<W>, FileError> {
        let prepared = self.talk_of(file)?;
        self.find_talk(prepared, opening)
    }

    /// Rehearses a lesson.
    pub(crate) fn talk_of(&self, file: OpenLessonFile) -> Result<PreparedLecture, FileError> {
        let (name, lecture) = match &file.origin {
            LessonOrigin::Name(name) => (name.clone(), self.read_lesson(name, &file.text)),
            LessonOrigin::Code(_) => ("this lecture".to_owned(), lesson::read_shared(&file.text)),
        };
        lesson::check(&lecture, &name)?;

        let warnings = [lecture.findings.clone(), lesson::overflows(&lecture)].concat();
        let CompiledLecture {
            title,
            is_deck,
            parts,
            opens_file,
            ..
        } = lecture;
        let scene = LectureScene {
            name: name.clone(),
            minutes: None,
        };
        Ok(PreparedLecture {
            lecture: Lecture {
                name,
                title,
                scenes: vec![scene; parts.len()],
            },
            parts,
            is_deck,
            at: (0, 0),
            lesson: Some(OpenLessonFile {
                opens_file,
                reads_pictures: warnings
                    .iter()
                    .any(|it| it.loss == Some(SlideContentProblem::Picture)),
                ..file
            }),
            warnings,
        })
    }

    fn find_talk(
        &mut self,
        mut prepared: PreparedLecture,
        opening: Opening,
    ) -> Result<ResolvedOpenRequest<W>, FileError> {
        if let Opening::Lecture(_, from) = opening {
            prepared.at = position_in(&prepared.lecture, &prepared.parts, from)?;
        }

        let opened = open_part(&prepared.lecture, self, &prepared.parts, prepared.at)?;
        Ok(ResolvedOpenRequest {
            purpose: ActivityAfterOpen::Lecture(Box::new(prepared)),
            ..ResolvedOpenRequest::plain(opened, opening)
        })
    }
}

/// Returns the indices of the part and the slide that have these numbers in a link.
pub(crate) fn position_in(
    lecture: &Lecture,
    parts: &[LecturePart],
    numbers: (usize, usize),
) -> Result<(usize, usize), FileError> {
    let (scene, note) = lecture.position_of(numbers);

    // An unused number means the part after it.
    let earlier = parts
        .iter()
        .zip(1..)
        .take_while(|(part, place)| part.number_at(*place) < scene);
    let at = (earlier.count(), note.saturating_sub(1));

    let Some(LecturePart { title, slides, .. }) = parts.get(at.0) else {
        let count = parts.len();
        return Err(FileError::NoSuchScene { scene, count });
    };
    if at.1 >= slides.len() {
        return Err(FileError::NoSuchNote {
            scene,
            title: title.clone(),
            note,
            count: slides.len(),
        });
    }
    Ok(at)
}

fn only_part(lecture: CompiledLecture) -> LecturePart {
    let first = lecture.parts.into_iter().next();
    first.expect("a lesson without mistakes has a part")
}

/// A name that is no scene can be a mistyped lecture.
fn with_lectures(error: FileError, lecture: &Lecture) -> FileError {
    let [scene] = &lecture.scenes[..] else {
        return error;
    };
    if scene.name != lecture.name {
        return error;
    }

    let known: Vec<&str> = lecture_names().collect();
    match raft_play_syntax::nearest::nearest(&scene.name, known.iter().copied()) {
        Some(near) => FileError::MistypedLecture(near.to_owned()),
        None => FileError::UnknownLecture {
            cause: Box::new(error),
            known,
        },
    }
}
