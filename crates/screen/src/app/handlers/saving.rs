//! Lists the saves, and writes those that the user names, in the background if they are long.

use std::path::Path;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use crate::state::view::{OpenRow, Overlay, SaveDialog};
use crate::store::autosaver::SAVE_POLL_INTERVAL;
use crate::store::error::FileError;
use crate::store::files::UserNamedSave;
use crate::store::host::StoreError;
use crate::workspace::Workspace;
use crate::workspace::pending::BackgroundSave;
use raft_play_files::save::Overwrite;
use raft_play_files::save::folders::outputs::{KeptCopy, WrittenOutput};

/// Number of automatic saves that are listed right after the user's named saves. Older automatic
/// saves are listed after the included scenes.
const RECENT_AUTOSAVE_COUNT: usize = 6;
/// Time for which the screen waits for a save, before it lets the save finish in the background.
const MAX_BLOCKING_TIME: Duration = Duration::from_millis(200);

/// How a background save has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SaveOutcome {
    Written,
    /// The save has failed, or the user must first agree to overwrite a file.
    NotWritten,
}

/// True if the cluster was last saved or opened under `name`, and neither another window nor an
/// editor has changed that file since.
pub(crate) fn is_unmodified_named_save(cx: &Workspace, name: &str) -> bool {
    let stored_save = cx.files.find_user_save(name);
    stored_save.is_some() && stored_save == cx.autosave.user_named_save
}

/// Saves the cluster. If the file exists and must not be overwritten, asks the user first.
pub(crate) fn save_cluster_as(cx: &mut Workspace, name: &str, overwrite: Overwrite) {
    // Only one save is written at a time.
    wait_for_background_save(cx, Duration::MAX);

    let has_started = start_background_save(cx, name, overwrite);
    if !has_started {
        return save_on_current_thread(cx, name, overwrite);
    }

    match wait_for_background_save(cx, MAX_BLOCKING_TIME) {
        Some(SaveOutcome::Written) => close_save_dialog(cx),
        Some(SaveOutcome::NotWritten) => {}
        None => {
            cx.view.overlay = None;
            cx.show_notice(format!("Saving as {name}…"));
        }
    }
}

/// Saves the cluster without a background thread, and reports the result.
fn save_on_current_thread(cx: &mut Workspace, name: &str, overwrite: Overwrite) {
    let pose = cx.prepare_save();
    let save_result = cx
        .files
        .write_named_save(cx.run.world_mut(), pose, name, overwrite);

    if save_result.is_ok() {
        close_save_dialog(cx);
    }
    report_save(cx, name, Some(cx.run.user_action_count()), save_result);
}

pub(crate) fn close_save_dialog(cx: &mut Workspace) {
    if matches!(cx.view.overlay, Some(Overlay::Save(_))) {
        cx.view.overlay = None;
    }
}

/// Starts to write a save on another thread. Returns false if the host or the cluster does not
/// support that.
fn start_background_save(cx: &mut Workspace, name: &str, overwrite: Overwrite) -> bool {
    let Some(slots) = cx.autosave.saver.slots.clone() else {
        return false;
    };
    let Some(mut store) = slots.store() else {
        return false;
    };
    let Some(run) = cx.capture_run_for_save() else {
        return false;
    };

    let (sender, receiver) = channel();
    cx.background_save = Some(BackgroundSave {
        name: name.to_owned(),
        work: Some(cx.run.user_action_count()),
        result: receiver,
    });

    let name = name.to_owned();
    slots.spawn(Box::new(move || {
        let save_result = store.save_run(&name, &run, overwrite);
        drop(sender.send(save_result));
    }));
    true
}

/// Waits up to `timeout` for the background save, and reports its result to the user.
///
/// Returns `None` if there is no background save, or if it has not ended in time.
pub(crate) fn wait_for_background_save(cx: &mut Workspace, timeout: Duration) -> Option<SaveOutcome> {
    let receiver = &cx.background_save.as_ref()?.result;

    // Poll until the result arrives, or until the timeout has passed on the host's clock.
    let start_time = cx.autosave.saver.now();
    let has_time_left = || cx.autosave.saver.now().saturating_sub(start_time) < timeout;
    let save_result = loop {
        match receiver.recv_timeout(timeout.min(SAVE_POLL_INTERVAL)) {
            Ok(save_result) => break save_result,
            Err(RecvTimeoutError::Timeout) if has_time_left() => {}
            Err(RecvTimeoutError::Timeout) => return None,
            Err(RecvTimeoutError::Disconnected) => {
                break Err(StoreError::SaverPanicked);
            }
        }
    };

    let finished_save = cx.background_save.take()?;
    let outcome = match save_result {
        Ok(_) => SaveOutcome::Written,
        Err(_) => SaveOutcome::NotWritten,
    };
    let save_result = save_result.map_err(FileError::from);
    report_save(cx, &finished_save.name, finished_save.work, save_result);
    Some(outcome)
}

/// Tells the user how a save has ended, and records that the work is saved.
///
/// `saved_work` is the session's work counter at the time of the save. It is `None` for a
/// Markdown lecture, and for a cluster that has been replaced since.
///
/// This closes no dialog: when a slow save ends, an open dialog belongs to the next save.
pub(crate) fn report_save(
    cx: &mut Workspace,
    name: &str,
    saved_work: Option<u64>,
    save_result: Result<WrittenOutput, FileError>,
) {
    match save_result {
        Ok(written) => {
            if saved_work.is_some() {
                cx.autosave.saver.settled_work = saved_work;
                let stored_save = cx.files.find_user_save(name);
                let named_save = stored_save.unwrap_or_else(|| UserNamedSave {
                    name: name.to_owned(),
                    stamp: None,
                });
                cx.autosave.user_named_save = Some(named_save);
            }
            cx.show_notice(format!("Saved as {}", written.path.display()));
            mention_kept_copies(cx, &written.kept_copies);
        }
        Err(FileError::Exists(path)) => ask_to_overwrite(cx, name, &path),
        Err(error) => cx.show_file_error(&error),
    }
}

/// Says where the replaced files are kept, before the current notice. A narrow screen cuts off the end.
pub(crate) fn mention_kept_copies(cx: &mut Workspace, kept_copies: &[KeptCopy]) {
    if kept_copies.is_empty() {
        return;
    }

    let mut sentences: Vec<String> = kept_copies.iter().map(KeptCopy::to_string).collect();
    sentences.extend(cx.view.toast.take().map(|toast| toast.text));
    cx.show_notice(sentences.join(". "));
    cx.prolong_toast();
}

/// Opens the save dialog to ask whether the save may replace the file at `path`.
fn ask_to_overwrite(cx: &mut Workspace, name: &str, path: &Path) {
    cx.view.overlay = Some(Overlay::Save(SaveDialog {
        name: name.to_owned().into(),
        overwrite: Some(path.display().to_string()),
        is_name_offered: false,
    }));
}

/// Lists the saves in display order: the user's named saves, recent automatic saves, the
/// included scenes, and older automatic saves.
pub(crate) fn list_saves(cx: &Workspace) -> Vec<OpenRow> {
    let mut file_rows = cx.files.list_saves();
    let mut autosaves = match &cx.autosave.saver.slots {
        Some(slots) => slots.list_autosaves_as_open_dialog_rows(),
        None => Vec::new(),
    };

    // An automatic save can also be in the list of files. List it only once.
    for autosave in &mut autosaves {
        let Some(index) = file_rows.iter().position(|row| row.name == autosave.name) else {
            continue;
        };
        let file_row = file_rows.remove(index);

        // For a save without a label, the file's row has the title, or why it can't be read.
        if autosave.title.is_empty() {
            *autosave = file_row;
        }
    }

    let older_autosaves = autosaves.split_off(autosaves.len().min(RECENT_AUTOSAVE_COUNT));
    let (named_saves, included_scenes) = file_rows.into_iter().partition(OpenRow::is_user_save);
    [named_saves, autosaves, included_scenes, older_autosaves].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Keyboard;

    #[test]
    fn finished_background_save_leaves_newer_dialog_open() {
        let mut keyboard = Keyboard::new(3, 1);
        let (sender, result) = channel();
        keyboard.app.workspace.background_save = Some(BackgroundSave {
            name: "slow".to_owned(),
            work: None,
            result,
        });
        keyboard.press("s");

        sender.send(Ok(Path::new("slow").to_owned().into())).unwrap();
        drop(sender);
        keyboard.wait(33);

        assert_eq!(keyboard.toast(), "Saved as slow");
        assert!(matches!(
            keyboard.app.workspace.view.overlay,
            Some(Overlay::Save(_))
        ));
    }
}
