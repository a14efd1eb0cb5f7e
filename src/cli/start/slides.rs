//! The clusters of a lesson or a lecture. Their commands are those of the screen, so only a build with a
//! screen can read them.

use std::sync::Arc;

use raft_play_files::__private::labelled;
use raft_play_files::__private::slides::{CompiledLecture, SlideClusterSetup};
use raft_play_files::save::SavedRun;

#[cfg(feature = "tui")]
pub(super) use self::with_screen::{around, lesson_in_code, lessons_named};
#[cfg(not(feature = "tui"))]
pub(super) use self::without_screen::{around, lesson_in_code, lessons_named};
use super::WorldSource;
use super::cluster::PreparedCluster;
use super::script::{ScriptCommands, ScriptForm, remarks_in, script_of};
use crate::error::CliError;

/// Returns each cluster that a lesson begins, with all that its slides play on it.
pub(super) fn clusters_of(lecture: CompiledLecture, name: &str) -> Result<Vec<PreparedCluster>, CliError> {
    // The remarks are for its author, who gets them from `check`.
    remarks_in(&lecture.findings, name)?;

    let mut stages: Vec<(String, SlideClusterSetup)> = Vec::new();
    for part in lecture.parts {
        let steps = part.slides.into_iter().map(|slide| (slide.setup, slide.run));
        for (setup, run) in [(part.setup, None)].into_iter().chain(steps) {
            match (setup, stages.last_mut()) {
                // A part can go on with the cluster of the last one. Its run then contains the earlier one.
                (Some(new), Some((_, last))) if Arc::ptr_eq(&new.start, &last.start) => *last = new,
                (Some(new), _) => stages.push((part.title.clone(), new)),
                (None, _) => {}
            }
            if let (Some(mut run), Some((_, last))) = (run, stages.last_mut()) {
                last.run.commands.append(&mut run.commands);
                run.commands = std::mem::take(&mut last.run.commands);
                last.run = run;
            }
        }
    }

    // A counterexample ends with a second look at the same run.
    stages.dedup();

    // Slides that only talk, such as an introduction, show a cluster on which nothing happens.
    let plays = |(_, it): &(String, SlideClusterSetup)| {
        !it.run.commands.is_empty() || it.run.until > it.start.save.image.now
    };
    if stages.iter().any(plays) {
        stages.retain(plays);
    }

    let cluster = |stage: (String, SlideClusterSetup)| {
        let has_run = plays(&stage);
        let (title, SlideClusterSetup { start, run, .. }) = stage;
        let mut saved = labelled(SavedRun::from(start.save.clone()), start.labels.clone());
        saved.save.title = Some(title);
        PreparedCluster {
            commands: has_run.then(|| ScriptCommands {
                path: name.into(),
                form: ScriptForm::Exact(script_of(run)),
            }),
            ..WorldSource::of(saved).into()
        }
    };
    Ok(stages.into_iter().map(cluster).collect())
}

#[cfg(feature = "tui")]
mod with_screen {
    use raft_play_files::__private::labels_in;
    use raft_play_files::__private::lookup::check_scene_files;
    use raft_play_files::__private::slides::{
        CompiledLecture, ExportedLecture, FirstSlideMoment, LectureCompileHost, has_marks, write_lesson,
    };
    use raft_play_files::lecture::Lecture;
    use raft_play_files::save::Shelf;
    use raft_play_screen::__private::lesson;

    use crate::error::CliError;

    /// Lends the surroundings of a script.
    #[expect(clippy::unnecessary_wraps, reason = "a build without a screen fails")]
    pub(crate) fn around<T>(
        shelf: &Shelf,
        name: &str,
        work: impl FnOnce(&dyn LectureCompileHost) -> T,
    ) -> Result<T, CliError> {
        Ok(lesson::around_file(shelf, name, work))
    }

    #[expect(clippy::unnecessary_wraps, reason = "a build without a screen fails")]
    pub(crate) fn lesson_in_code(text: &str) -> Result<CompiledLecture, CliError> {
        Ok(lesson::read_shared(text))
    }

    /// Returns a lesson, or a lesson for each scene of a lecture.
    pub(crate) fn lessons_named(shelf: &Shelf, name: &str) -> Result<Vec<CompiledLecture>, CliError> {
        if let Some(text) = lesson::text_of(shelf, name) {
            return Ok(vec![lesson::read_file(
                shelf,
                name,
                &text.map_err(CliError::Usage)?,
            )]);
        }

        let lecture = Lecture::named(name)?;
        let names = lecture.scenes.iter().map(|scene| lecture.source_of(scene));
        let lectures = names.map(|scene| lesson_of_scene(shelf, &scene));
        let mut lectures: Vec<CompiledLecture> = lectures.collect::<Result<_, _>>()?;
        if let Some(first) = lectures.first_mut() {
            first.findings.extend(check_scene_files(shelf, &lecture));
        }
        Ok(lectures)
    }

    fn lesson_of_scene(shelf: &Shelf, name: &str) -> Result<CompiledLecture, CliError> {
        let run = shelf.load_run(name)?;
        let title = run.save.title.clone().unwrap_or_else(|| name.to_owned());
        let wrong = |problem: String| CliError::Usage(format!("{name}: {problem}"));

        // A lecture shows the bookmarks in place of the notes.
        let written = match run.past.as_ref().filter(|past| has_marks(past)) {
            Some(past) => write_lesson(past, labels_in(&run), name, FirstSlideMoment::Start)
                .map_err(|error| wrong(error.to_string()))?,
            None => ExportedLecture {
                text: "## Scene\n```raft\nopen scene.ron\n```\n".to_owned(),
                start: Some((String::new(), run)),
            },
        };
        let mut lecture = lesson::read_written(&written, name).map_err(wrong)?;
        for part in &mut lecture.parts {
            part.title.clone_from(&title);
        }
        Ok(lecture)
    }
}

#[cfg(not(feature = "tui"))]
mod without_screen {
    use raft_play_files::__private::slides::{CompiledLecture, LectureCompileHost};
    use raft_play_files::save::Shelf;

    use crate::error::CliError;

    fn missing() -> CliError {
        CliError::Usage("lectures and plain scripts need a build with the feature `tui`".to_owned())
    }

    pub(crate) fn around<T>(
        _: &Shelf,
        _: &str,
        _: impl FnOnce(&dyn LectureCompileHost) -> T,
    ) -> Result<T, CliError> {
        Err(missing())
    }

    pub(crate) fn lesson_in_code(_: &str) -> Result<CompiledLecture, CliError> {
        Err(missing())
    }

    pub(crate) fn lessons_named(_: &Shelf, _: &str) -> Result<Vec<CompiledLecture>, CliError> {
        Err(missing())
    }
}
