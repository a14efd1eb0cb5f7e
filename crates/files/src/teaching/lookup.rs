//! Decides what an ambiguous name opens, and builds the warnings about such names.
//!
//! The order of priority is: a file in the current folder, built-in content, and a recent file from
//! another folder. [`SaveFolders`] only knows saves and scenes, so this module adds the built-in
//! lectures and tasks.

use std::path::Path;

use super::homework::TaskText;
use super::lecture::{self, Lecture};
use super::slides::{AuthorFinding, LECTURE_BYTES_MAX, SlideContentProblem, find_included_lecture_text};
use crate::save::document::path_named;
use crate::save::folders::is_path;
use crate::save::locate::{SaveProblemLocation, find_line_and_column};
use crate::save::scalar::neutralised;
use crate::save::text::read_text;
use crate::save::{SaveFolders, shipped_text};

/// The prefix of a built-in task's name in the list of saves.
pub const TASK_NAME_PREFIX: &str = "task ";

/// Built-in content that [`SaveFolders`] doesn't know.
#[derive(Debug)]
pub enum Included {
    /// A piece of homework.
    Task(TaskText),
    /// A lecture in Markdown.
    Markdown,
    /// A lecture that is a list of scenes.
    SceneList,
}

/// Looks up a built-in task or lecture by its name, e.g. `two-down`, `task two-down` or
/// `raft-basics`. Ignores files that hide it: see [`is_included_lecture_or_task`].
pub fn find_included(name: &str) -> Option<Included> {
    if let Some(task) = TaskText::included(name.strip_prefix(TASK_NAME_PREFIX).unwrap_or(name)) {
        return Some(Included::Task(task));
    }
    if lecture::shipped_names().any(|scene_list| scene_list == name) {
        return Some(Included::SceneList);
    }
    find_included_lecture_text(name).map(|_| Included::Markdown)
}

/// Returns `"task"` or `"lecture"` if a built-in task or lecture has this name.
fn find_built_in_task_or_lecture_kind(save_folders: &SaveFolders, name: &str) -> Option<&'static str> {
    // An application with a custom state machine can't open either kind.
    if save_folders.machine_vtable().is_custom_machine() {
        return None;
    }

    match find_included(name)? {
        Included::Task(_) => Some("task"),
        Included::Markdown | Included::SceneList => Some("lecture"),
    }
}

/// True if a name opens a built-in lecture or task, even if a save in another folder has that name.
pub fn is_included_lecture_or_task(save_folders: &SaveFolders, name: &str) -> bool {
    find_built_in_task_or_lecture_kind(save_folders, name).is_some()
        && save_folders.find_local_file(name).is_none()
}

/// Returns a warning if the name of a save, scene, lecture or task may not open what the user
/// expects, e.g.
/// `` `grow` is the included task. For your save with that name, open /old/grow.ron ``.
pub fn find_ambiguous_name_warning(save_folders: &SaveFolders, name: &str) -> Option<String> {
    if let Some(kind) = find_built_in_task_or_lecture_kind(save_folders, name)
        && let Some(save_path) = save_folders.find_remembered_file(name)
    {
        return Some(neutralised(&format!(
            "`{name}` is the included {kind}. For your save with that name, open {}",
            save_path.display()
        )));
    }
    find_ambiguous_save_warning(save_folders, name)
}

/// Returns a warning if the save that `name` loads is in another folder, or hides something else
/// with that name, e.g. `` `mine` is not in this folder. Using /old/mine.ron ``.
pub fn find_ambiguous_save_warning(save_folders: &SaveFolders, name: &str) -> Option<String> {
    if let Some(path) = save_folders.find_remembered_file(name) {
        let warning = format!("`{name}` is not in this folder. Using {}", path.display());
        return Some(neutralised(&warning));
    }

    // An explicit path is never ambiguous.
    if is_path(name) {
        return None;
    }

    // If a file has this name but `save_folders` doesn't choose it, an automatic save hides the file.
    let mut files = save_folders.find_files_with_name(name);
    let path = files.next()?;
    if save_folders.find_local_file(name).is_none() {
        let warning = format!(
            "`{name}` is an automatic save. For your file, open {}",
            path.display()
        );
        return Some(neutralised(&warning));
    }

    // Otherwise, the file is loaded. It may hide built-in content, or a file of lower priority.
    let hidden = match describe_shadowed_built_in(save_folders, name, &path) {
        Some(description) => description,
        None => files.next()?.display().to_string(),
    };
    let warning = format!("{} hides {hidden}. To open that, rename the file", path.display());
    Some(neutralised(&warning))
}

/// Describes the built-in scene, lecture or task that the file at `path` hides, because both are
/// called `name`. Returns e.g. `` the included scene `figure-8` ``.
fn describe_shadowed_built_in(save_folders: &SaveFolders, name: &str, path: &Path) -> Option<String> {
    let kind = match shipped_text(name) {
        Some(_) if save_folders.machine_vtable().is_custom_machine() => return None,
        // An exact copy hides nothing. The program's source tree has a copy of each scene.
        Some(scene_text) if has_file_content(path, scene_text) => return None,
        Some(_) => "scene",
        None => find_built_in_task_or_lecture_kind(save_folders, name)?,
    };
    Some(format!("the included {kind} `{name}`"))
}

/// True if the file at `path` contains exactly `expected_text`.
fn has_file_content(path: &Path, expected_text: &str) -> bool {
    let byte_limit = 2 * expected_text.len() as u64;
    read_text(path, byte_limit).is_ok_and(|text| text == expected_text)
}

/// Returns a warning if a save that a lecture or a script needs is only found in the list of recent
/// files. Other computers don't have that list.
pub fn find_distant_save_warning(save_folders: &SaveFolders, name: &str) -> Option<String> {
    let path = save_folders.find_remembered_file(name)?;
    Some(format_missing_save_warning(name, &path))
}

/// Returns e.g. `` `mine` is not beside this file, so /old/mine.ron is used. Copy it here, … ``.
fn format_missing_save_warning(name: &str, used_path: &Path) -> String {
    format!(
        "`{name}` is not beside this file, so {} is used. Copy it here, or it will be missing on another computer",
        used_path.display()
    )
}

/// Returns a finding for each scene of a lecture that comes from another folder, or hides something
/// else with the same name.
pub fn find_ambiguous_scene_files(save_folders: &SaveFolders, lecture: &Lecture) -> Vec<AuthorFinding> {
    // Loading has replaced the names of scenes next to the lecture file with paths. Parse the file
    // again to get the names that the author wrote.
    let lecture_file = path_named(&lecture.name, Path::is_file).filter(|file| file.is_file());
    let text = match &lecture_file {
        Some(file) => read_text(file, LECTURE_BYTES_MAX).unwrap_or_default(),
        None => String::new(),
    };
    let original_scenes = match Lecture::in_text(&text, &lecture.name) {
        Some(Ok(original_lecture)) => original_lecture.scenes,
        Some(Err(_)) | None => Vec::new(),
    };

    let mut findings = Vec::new();
    for (index, scene) in lecture.scenes.iter().enumerate() {
        let source = lecture.source_of(scene);
        let warning = match (&lecture_file, original_scenes.get(index)) {
            (Some(file), Some(original_scene)) => {
                find_scene_file_warning(save_folders, file, &original_scene.name, &source)
            }
            _ => find_ambiguous_save_warning(save_folders, &source),
        };
        let Some(warning) = warning else {
            continue;
        };

        let location = find_line_and_column(&text, SaveProblemLocation::Element("scenes", index));
        let line = location.map_or(1, |(line, _column)| line);
        findings.push(AuthorFinding::from_content_problem(
            SlideContentProblem::OtherFile,
            line,
            warning,
        ));
    }
    findings
}

/// Returns a warning if a scene's file hides built-in content, or would be missing when the
/// lecture's folder is copied to another computer.
///
/// `name` is what the lecture file calls the scene, and `source` is what `save_folders` loads for it.
fn find_scene_file_warning(
    save_folders: &SaveFolders,
    lecture_file: &Path,
    name: &str,
    source: &str,
) -> Option<String> {
    if save_folders.find_remembered_file(source).is_some() {
        return find_distant_save_warning(save_folders, source);
    }

    let path = save_folders.find_local_file(source)?;
    if let Some(hidden) = describe_shadowed_built_in(save_folders, name, &path) {
        return Some(format!(
            "{} hides {hidden}. To show that, rename the file",
            path.display()
        ));
    }

    // A file outside the lecture's folder is fine if it was found relative to that folder: a path
    // such as `../week-8/a.ron` leaves the folder on purpose.
    let folder = lecture_file.canonicalize().ok()?.parent()?.to_owned();
    let is_in_folder = path.canonicalize().ok()?.starts_with(&folder);
    let is_found_from_folder = source != name || folder.join(name).is_file();
    if is_in_folder || is_found_from_folder || shipped_text(name).is_some() {
        return None;
    }
    Some(format_missing_save_warning(name, &path))
}
