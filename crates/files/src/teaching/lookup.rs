//! Decides what a name opens if several things have it, and words the warnings about that.
//!
//! A file in the current folder comes first, then what is included, and then a recent file of another folder.
//! A [`Shelf`] knows only saves and scenes, so this module adds the included lectures and tasks.

use std::path::Path;

use super::homework::TaskText;
use super::lecture::Lecture;
use super::slides::{AuthorFinding, LESSON_BYTES_MAX, SlideContentProblem, lecture_names};
use crate::save::document::path_named;
use crate::save::locate::{SaveProblemLocation, locate};
use crate::save::run::played_by;
use crate::save::scalar::neutralised;
use crate::save::shelf::is_path;
use crate::save::text::read_text;
use crate::save::{Shelf, shipped_text};

/// Returns the included task with this name. The list of saves writes `task ` before the name.
pub fn find_included_task(name: &str) -> Option<TaskText> {
    TaskText::included(name.strip_prefix("task ").unwrap_or(name))
}

/// Returns "lecture" or "task" if an included one has this name.
fn included_kind(shelf: &Shelf, name: &str) -> Option<&'static str> {
    if played_by(shelf).is_custom_machine() {
        // An application with its own state machine can open neither.
        None
    } else if find_included_task(name).is_some() {
        Some("task")
    } else {
        lecture_names()
            .any(|lecture| lecture == name)
            .then_some("lecture")
    }
}

/// True if a name opens an included lecture or task, even if a save in another folder has that name.
pub fn means_included(shelf: &Shelf, name: &str) -> bool {
    included_kind(shelf, name).is_some() && shelf.nearby_file(name).is_none()
}

/// Returns a warning if a name, which can mean anything, may not open what the user expects.
pub fn warning_about_name(shelf: &Shelf, name: &str) -> Option<String> {
    if let Some(kind) = included_kind(shelf, name)
        && let Some(save) = shelf.distant_file(name)
    {
        return Some(neutralised(&format!(
            "`{name}` is the included {kind}. For your save with that name, open {}",
            save.display()
        )));
    }
    warning_about_save(shelf, name)
}

/// Returns a warning if the file that the shelf loads is in another folder, or hides something with its name.
pub fn warning_about_save(shelf: &Shelf, name: &str) -> Option<String> {
    if let Some(path) = shelf.distant_file(name) {
        let warning = format!("`{name}` is not in this folder. Using {}", path.display());
        return Some(neutralised(&warning));
    }
    if is_path(name) {
        return None;
    }

    let mut files = shelf.files_named(name);
    let path = files.next()?;
    let warning = if shelf.nearby_file(name).is_none() {
        format!(
            "`{name}` is an automatic save. For your file, open {}",
            path.display()
        )
    } else {
        let hidden = describe_hidden_included(shelf, name, &path)
            .or_else(|| Some(files.next()?.display().to_string()))?;
        format!("{} hides {hidden}. To open that, rename the file", path.display())
    };
    Some(neutralised(&warning))
}

/// Names the included scene, lecture or task that the file at `path` hides, because both are called `name`.
fn describe_hidden_included(shelf: &Shelf, name: &str, path: &Path) -> Option<String> {
    let kind = match shipped_text(name) {
        Some(_) if played_by(shelf).is_custom_machine() => return None,
        // An exact copy hides nothing. The program's sources have one of each scene.
        Some(scene) if read_text(path, 2 * scene.len() as u64).is_ok_and(|text| text == scene) => {
            return None;
        }
        Some(_) => "scene",
        None => included_kind(shelf, name)?,
    };
    Some(format!("the included {kind} `{name}`"))
}

/// Returns a warning if a lecture or a script finds a save only in the list of recent files. Other computers
/// don't have that list.
pub fn warning_about_distant_save(shelf: &Shelf, name: &str) -> Option<String> {
    let path = shelf.distant_file(name)?;
    Some(describe_missing_neighbour(name, &path))
}

fn describe_missing_neighbour(name: &str, path: &Path) -> String {
    format!(
        "`{name}` is not beside this file, so {} is used. Copy it here, or it will be missing on another computer",
        path.display()
    )
}

/// Returns a remark for each scene of a lecture that comes from another folder, or hides something.
pub fn check_scene_files(shelf: &Shelf, lecture: &Lecture) -> Vec<AuthorFinding> {
    // A scene beside the lecture's file has a path by now, so only the text still has its name.
    let file = path_named(&lecture.name, Path::is_file).filter(|file| file.is_file());
    let text = file
        .as_ref()
        .and_then(|file| read_text(file, LESSON_BYTES_MAX).ok());
    let text = text.unwrap_or_default();
    let written = Lecture::in_text(&text, &lecture.name).and_then(Result::ok);

    let mut findings = Vec::new();
    for (index, scene) in lecture.scenes.iter().enumerate() {
        let source = lecture.source_of(scene);
        let name = written.as_ref().and_then(|written| written.scenes.get(index));
        let warning = match (&file, name) {
            (Some(file), Some(written)) => warning_about_scene(shelf, file, &written.name, &source),
            _ => warning_about_save(shelf, &source),
        };

        let line = locate(&text, SaveProblemLocation::Element("scenes", index)).map_or(1, |(line, _)| line);
        findings.extend(
            warning.map(|warning| AuthorFinding::of_loss(SlideContentProblem::OtherFile, line, warning)),
        );
    }
    findings
}

/// `name` is what the lecture's file calls the scene, and `source` is what the shelf loads for it.
fn warning_about_scene(shelf: &Shelf, lecture_file: &Path, name: &str, source: &str) -> Option<String> {
    if shelf.distant_file(source).is_some() {
        return warning_about_distant_save(shelf, source);
    }

    let path = shelf.nearby_file(source)?;
    if let Some(hidden) = describe_hidden_included(shelf, name, &path) {
        return Some(format!(
            "{} hides {hidden}. To show that, rename the file",
            path.display()
        ));
    }

    // A path such as `../week-8/a.ron` leaves the folder on purpose, and was found from the lecture's folder.
    let folder = lecture_file.canonicalize().ok()?.parent()?.to_owned();
    let is_in_folder = path.canonicalize().ok()?.starts_with(&folder);
    let is_found_from_folder = source != name || folder.join(name).is_file();
    if is_in_folder || is_found_from_folder || shipped_text(name).is_some() {
        return None;
    }
    Some(describe_missing_neighbour(name, &path))
}
