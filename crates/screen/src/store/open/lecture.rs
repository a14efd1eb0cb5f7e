//! Turns a list of scenes, a Markdown lecture or a save with bookmarks into slides.

use raft_play_files::language::LineReading;
use raft_play_files::teaching::lecture::{Lecture, LectureScene};
use raft_play_files::teaching::slides::{
    AuthorFinding, CompiledLecture, FirstSlideMoment, LecturePart, SlideContentProblem,
    export_run_as_lecture, has_exportable_bookmarks, lecture_names,
};

use super::{ActivityAfterOpen, LectureClusterOpener, ResolvedOpenRequest};
use crate::state::opening::Opening;
use crate::store::error::FileError;
use crate::store::files::{ClusterSource, OpenedCluster, ScreenFiles};
use crate::store::markdown::{self, LectureOrigin, OpenMarkdownLecture};

/// A lecture that is ready to begin.
pub(crate) struct PreparedLecture {
    pub(crate) lecture: Lecture,
    pub(crate) parts: Vec<LecturePart>,
    /// See [`CompiledLecture::is_deck`].
    pub(crate) is_deck: bool,
    /// The first part and slide to show, by index.
    pub(crate) start_indices: (usize, usize),
    pub(crate) markdown: Option<OpenMarkdownLecture>,
    /// The compiler's remarks on the Markdown, and the warnings about slides that are too long.
    pub(crate) warnings: Vec<AuthorFinding>,
}

/// Opens the cluster of the part at index `part`. If one of its first `played_count` slides restarts
/// the part, the latest such start is opened.
pub(crate) fn open_cluster_of_lecture_part(
    source: &impl LectureClusterOpener,
    files: &mut ScreenFiles,
    parts: &[LecturePart],
    (part, played_count): (usize, usize),
) -> Result<OpenedCluster, FileError> {
    // Compiled Markdown contains its clusters. For other parts, the source knows where they are.
    let Some(setup) = parts[part].find_latest_cluster_setup(played_count) else {
        return source.open_part_cluster(files, part, played_count);
    };

    let start = &setup.start;
    let mut opened = files.open_cluster(ClusterSource::from_state(
        start.save.clone(),
        start.labels.clone(),
    ))?;
    opened.title = Some(parts[part].title.clone());
    Ok(opened)
}

impl ScreenFiles {
    /// Opens a lecture that is a list of scenes. `first_slide` is the scene number and the note number
    /// to start at.
    pub(crate) fn open_scene_list_as_lecture(
        &mut self,
        lecture: Lecture,
        first_slide: (usize, usize),
    ) -> Result<ResolvedOpenRequest, FileError> {
        let mut parts = Vec::new();
        for scene in &lecture.scenes {
            parts.push(self.load_scene_as_part(&lecture, scene)?);
        }

        let opening = Opening::Lecture(lecture.name.clone(), first_slide);
        let prepared = PreparedLecture {
            parts,
            warnings: self.check_scene_files(&lecture),
            lecture,
            is_deck: false,
            start_indices: (0, 0),
            markdown: None,
        };
        self.open_prepared_lecture(prepared, opening)
    }

    /// Loads the save of a scene, and builds slides from its story, its bookmarks or its notes.
    fn load_scene_as_part(
        &mut self,
        lecture: &Lecture,
        scene: &LectureScene,
    ) -> Result<LecturePart, FileError> {
        // Fall back to the plain name, because an application's store may not know scene revisions.
        let mut opened = self
            .peek_save(&lecture.source_of(scene))
            .or_else(|_| self.peek_save(&scene.name))
            .map_err(|error| add_lecture_suggestions(error, lecture))?;
        let title = opened.title.unwrap_or_else(|| scene.name.clone());

        // The saved story of a rule gets the same slides as `without RULE` in Markdown.
        let first_note_waits = opened.notes.first().is_some_and(|note| note.until.is_some());
        if first_note_waits && let Some(rule) = self.find_story_rule(&scene.name) {
            let compiled = markdown::compile_shared_lecture(
                &format!("```raft\nwithout {rule}\n```"),
                LineReading::Current,
            );
            return Ok(LecturePart {
                title,
                ..into_first_part(compiled)
            });
        }

        // A run with bookmarks is exported as a Markdown lecture of one part.
        let past = opened.world.replace_past(None);
        if let Some(past) = past.filter(has_exportable_bookmarks) {
            let labels = opened.world.labels().cloned();
            let exported =
                export_run_as_lecture(&past, labels.as_ref(), &scene.name, FirstSlideMoment::Start)?;
            let compiled =
                markdown::compile_exported_lecture(&exported, &scene.name).map_err(FileError::Invalid)?;
            return Ok(into_first_part(compiled));
        }

        // Otherwise, the notes are the slides.
        Ok(LecturePart::from_scene(title, &opened.notes))
    }

    /// Compiles a Markdown lecture, and opens the cluster of the slide that `opening` names.
    pub(super) fn open_markdown_lecture(
        &mut self,
        file: OpenMarkdownLecture,
        opening: Opening,
    ) -> Result<ResolvedOpenRequest, FileError> {
        let prepared = self.prepare_markdown_lecture(file)?;
        self.open_prepared_lecture(prepared, opening)
    }

    /// Compiles a Markdown lecture into slides, and collects its warnings. Fails if it has mistakes.
    pub(crate) fn prepare_markdown_lecture(
        &self,
        mut file: OpenMarkdownLecture,
    ) -> Result<PreparedLecture, FileError> {
        let (name, compiled) = match &file.origin {
            LectureOrigin::Name(name) => (name.clone(), self.compile_markdown(name, &file.text)),
            LectureOrigin::Code(code) => (
                "this lecture".to_owned(),
                markdown::compile_lecture_of_code(code, &file.text, file.reading),
            ),
        };
        markdown::require_no_mistakes(&compiled, &name)?;

        // The user can save the text of a code as a file, in which an ambiguous line would be refused.
        if matches!(file.origin, LectureOrigin::Code(_)) {
            file.text = compiled.translated_lines.apply_to(&file.text);
        }

        let warnings = [
            compiled.findings.clone(),
            markdown::find_overflowing_slides(&compiled),
        ]
        .concat();
        file.first_line_opening_file = compiled.first_file_opening_line;
        file.hiding_stylesheet = compiled.hiding_stylesheet;
        // Each picture causes a warning, because a terminal shows only its description.
        file.reads_pictures = warnings
            .iter()
            .any(|warning| warning.content_problem == Some(SlideContentProblem::Picture));

        // The playback needs a `Lecture` with one scene per part.
        let scene = LectureScene {
            name: name.clone(),
            minutes: None,
        };
        let lecture = Lecture {
            name,
            title: compiled.title,
            scenes: vec![scene; compiled.parts.len()],
        };

        Ok(PreparedLecture {
            lecture,
            parts: compiled.parts,
            is_deck: compiled.is_deck,
            start_indices: (0, 0),
            markdown: Some(file),
            warnings,
        })
    }

    /// Opens the cluster of the slide that `opening` names, or else that of the first slide.
    fn open_prepared_lecture(
        &mut self,
        mut prepared: PreparedLecture,
        opening: Opening,
    ) -> Result<ResolvedOpenRequest, FileError> {
        if let Opening::Lecture(_, first_slide) = opening {
            prepared.start_indices = resolve_slide_link(&prepared.lecture, &mut prepared.parts, first_slide)?;
        }

        let opened =
            open_cluster_of_lecture_part(&prepared.lecture, self, &prepared.parts, prepared.start_indices)?;
        Ok(ResolvedOpenRequest {
            opened,
            opening,
            activity: ActivityAfterOpen::Lecture(Box::new(prepared)),
        })
    }
}

/// Converts the scene number and the note number of a link to the indices of a part and its slide.
/// Adds that slide if [only links](LecturePart::add_slides_for_link) can reach it.
pub(crate) fn resolve_slide_link(
    lecture: &Lecture,
    parts: &mut [LecturePart],
    link_numbers: (usize, usize),
) -> Result<(usize, usize), FileError> {
    let (scene, note) = lecture.position_of(link_numbers);

    // The numbers of the parts can have gaps. An unused number means the next part.
    let part_index = parts
        .iter()
        .zip(1..)
        .take_while(|(part, position)| part.number_in_links(*position) < scene)
        .count();
    let count = parts.len();
    let Some(part) = parts.get_mut(part_index) else {
        // No part follows the hidden ones at the end, so their numbers mean the last slide.
        let last_part = parts.last();
        return match last_part.filter(|part| scene <= part.number_in_links(count) + part.unused_numbers_after)
        {
            Some(part) => Ok((count - 1, part.slides.len() - 1)),
            None => Err(FileError::NoSuchPart {
                slide: link_numbers,
                last_part: last_part.map_or(0, |part| part.number_in_links(count)),
            }),
        };
    };
    if part.number_in_links(part_index + 1) > scene.max(1) {
        return Ok((part_index, 0));
    }

    let slide_index = note.saturating_sub(1);
    part.add_slides_for_link(slide_index);
    if slide_index >= part.slides.len() {
        return Err(FileError::NoSuchSlide {
            slide: link_numbers,
            title: part.title.clone(),
            count: part.slides.len(),
        });
    }
    Ok((part_index, slide_index))
}

fn into_first_part(lecture: CompiledLecture) -> LecturePart {
    let first_part = lecture.parts.into_iter().next();
    first_part.expect("a lecture without mistakes has a part")
}

/// Improves the error for a scene that can't be opened. If the user typed only that one name, it may
/// be a mistyped lecture, so the error suggests the nearest included lecture, or lists them all.
fn add_lecture_suggestions(error: FileError, lecture: &Lecture) -> FileError {
    let [scene] = &lecture.scenes[..] else {
        return error;
    };
    if scene.name != lecture.name {
        return error;
    }

    let included_names: Vec<&str> = lecture_names().collect();
    match raft_play_syntax::nearest::nearest(&scene.name, included_names.iter().copied()) {
        Some(nearest_name) => FileError::MistypedLecture(nearest_name.to_owned()),
        None => FileError::UnknownLecture {
            cause: Box::new(error),
            lecture_names: included_names,
        },
    }
}
