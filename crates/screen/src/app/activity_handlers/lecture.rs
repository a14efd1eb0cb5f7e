//! Adds slides to a run while the user plays, and saves a Markdown lecture.

use std::time::Duration;

use raft_play_files::save::Overwrite;
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::scalar::brief;
use raft_play_files::teaching::slides::{
    ExportedLecture, FirstSlideMoment, export_run_as_lecture, is_saved_as_lecture,
};

use crate::activity::UserActivity;
use crate::app::handlers::saving;
use crate::state::view::Notes;
use crate::store::error::{FileError, TaskActionError, UnsupportedError};
use crate::store::markdown::compile_exported_lecture;
use crate::workspace::Workspace;

pub(crate) fn delete_latest_slide(cx: &mut Workspace) {
    match cx.run.delete_latest_bookmark() {
        Some(text) => cx.show_notice(format!("Deleted: {text}")),
        None => cx.show_error("There is no slide up to this moment"),
    }
}

/// Pauses, and adds a slide with this text at the shown moment.
pub(crate) fn add_slide(cx: &mut Workspace, activity: &mut UserActivity, text: &str) {
    cx.pause();
    cx.run
        .add_slide_bookmark(text, cx.files.task_end_time().is_some());

    // Remove the hints for a first cluster, which could be mistaken for the slide.
    if let UserActivity::Free(free_play) = activity
        && free_play.first_steps.is_some()
    {
        free_play.first_steps = None;
        cx.view.notes = Notes::default();
    }

    // A recorded lecture has only one part, so all its slides are numbered `1.N`.
    let number = cx.run.history_position().bookmarks.len();
    let colon = cx.toast_state.command_prefix();
    cx.show_notice(format!(
        "Slide 1.{number}: {} · {colon}save NAME.md writes the lecture",
        brief(text)
    ));
}

/// Writes the open Markdown lecture to a file. If none is open, converts the current branch.
fn save_lecture(
    cx: &mut Workspace,
    activity: &UserActivity,
    name: &str,
    overwrite: Overwrite,
) -> Result<WrittenOutput, FileError> {
    if cx.machine_vtable().is_custom_machine() {
        return Err(UnsupportedError::CustomMachine.into());
    }

    let exported = match activity.unchanged_markdown_lecture(&cx.run) {
        Some(markdown) => ExportedLecture {
            text: markdown.text.clone(),
            start_save: None,
        },
        None => convert_run_to_lecture(cx, name)?,
    };
    cx.files.write_lecture(name, &exported, overwrite)
}

/// Converts the current branch and its slides to a lecture, and checks that it can be read back.
fn convert_run_to_lecture(cx: &mut Workspace, name: &str) -> Result<ExportedLecture, FileError> {
    if cx.view.assignment.is_some() {
        return Err(TaskActionError::NoLecture.into());
    }

    let past = cx.capture_run_for_save().and_then(|run| run.past);
    let past = past.ok_or(UnsupportedError::LectureOfPrograms)?;
    let labels = cx.run.story().labels();
    let exported = export_run_as_lecture(&past, labels, name, FirstSlideMoment::Bookmark)?;

    // A run that exceeds the limits of a lecture must fail here, and not in front of the class.
    compile_exported_lecture(&exported, name).map_err(FileError::Invalid)?;
    Ok(exported)
}

/// Saves the cluster, or writes a Markdown lecture if `name` has the extension of one.
pub(crate) fn save_cluster_or_lecture(
    cx: &mut Workspace,
    activity: &UserActivity,
    name: &str,
    overwrite: Overwrite,
) {
    if !is_saved_as_lecture(name) {
        return saving::save_cluster_as(cx, name, overwrite);
    }

    saving::wait_for_background_save(cx, Duration::MAX);
    let save_result = save_lecture(cx, activity, name, overwrite);
    let written = save_result.as_ref().ok().cloned();
    saving::report_save(cx, name, None, save_result);

    if let Some(written) = written {
        saving::close_save_dialog(cx);
        let notice = format!("Saved as {}", written.path.display());
        let colon = cx.toast_state.command_prefix();
        cx.show_notice_with_keys(format!("{notice}. {colon}lecture {name} presents it"), notice);
        saving::mention_kept_copies(cx, &written.kept_copies);
    }
}
